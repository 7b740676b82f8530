/** A folder has one owner in a process: whoever else opens it there joins that one, and an attempt that fails leaves it free. */
import { once } from 'node:events'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Worker } from 'node:worker_threads'
import { expect, onTestFinished, test } from 'vitest'
import { Database } from '../../server/library/alopex.ts'
import { following, nodeStarter } from '../support/cluster.ts'
import { sql } from '../support/doors.ts'
import { startAlopex } from '../support/server.ts'

async function open(folder: string): Promise<Database> {
  const db = await Database.open(folder)
  onTestFinished(() => db.close())
  return db
}
function temporaryFolder(): string {
  const folder = mkdtempSync(join(tmpdir(), 'alopex-library-'))
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }))
  return folder
}

test('a folder that one program opens twice is one database', async () => {
  const folder = join(temporaryFolder(), 'data')
  const [first, second] = await Promise.all([open(folder), open(`${folder}/../data/`)])
  await first.execute('CREATE TABLE t (id int); INSERT INTO t VALUES (1)')
  expect(await second.query('TABLE t')).toEqual([{ id: 1 }])
})

test.each(['closes', 'is terminated'])(
  'threads that open one folder lose nothing, also when the first one %s',
  async (end) => {
    const folder = temporaryFolder()
    const program = join(temporaryFolder(), 'thread.mjs')
    writeFileSync(
      program,
      `import { parentPort } from 'node:worker_threads'
    import { Database } from ${JSON.stringify(new URL('../../server/library/alopex.ts', import.meta.url).href)}
    const db = await Database.open(${JSON.stringify(folder)})
    parentPort.on('message', async (text) => {
      for (let i = 0; i < 50; i++) await (text === 'close' ? db.close() : db.execute(text))
      parentPort.postMessage('done')
    })
    parentPort.postMessage('open')`,
    )
    const thread = new Worker(program)
    onTestFinished(async () => void (await thread.terminate()))
    await once(thread, 'message')
    const db = await open(folder)
    await db.execute('CREATE TABLE log (n int); CREATE TABLE counter AS SELECT 0 AS n')
    const text = 'INSERT INTO log VALUES (1); UPDATE counter SET n = n + 1'
    const done = once(thread, 'message')
    thread.postMessage(text)
    for (let i = 0; i < 50; i++) await db.execute(text)
    await done
    if (end === 'closes') {
      thread.postMessage('close')
      await once(thread, 'message')
    } else await thread.terminate()
    await expect
      .poll(() => db.query('SELECT (SELECT count(*)::int FROM log) AS rows, n FROM counter').catch(() => undefined))
      .toEqual([{ rows: 100, n: 100 }])
  },
)

test.each(['cp', 'ap'])("a node's folder opens after an attempt that has failed: %s", async (consistency) => {
  const folder = temporaryFolder()
  const server = await startAlopex({ folder, args: ['--mode', 'primary', '--consistency', consistency] })
  if (consistency === 'ap') await nodeStarter()('b', '--mode', 'replica', ...following(server))
  const identity = () => JSON.parse(readFileSync(join(folder, 'node.json'), 'utf8'))
  await expect.poll(() => identity().apart !== undefined).toBe(consistency === 'ap')
  await expect.poll(() => sql(server, 'SELECT 1').catch(() => undefined)).toEqual([[1]])
  await server.stop()
  const { port } = identity()
  const other = createServer().listen(port, '127.0.0.1')
  await once(other, 'listening')
  await expect(Database.open(folder)).rejects.toThrow(/could not listen|already in use/)
  await other[Symbol.asyncDispose]()
  expect(await (await open(folder)).query('SELECT 1 AS n')).toEqual([{ n: 1 }])
})
