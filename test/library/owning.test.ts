/** A folder has one owner in a process: whoever else opens it there joins that one, and an attempt that fails leaves it free. */

import { execFile, fork } from 'node:child_process'
import { once } from 'node:events'
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  renameSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs'
import { createServer } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { promisify } from 'node:util'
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
  { tags: 'slow' },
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

test.each(['cp', 'ap'])(
  "a node's folder opens after an attempt that has failed: %s",
  { tags: 'slow' },
  async (consistency) => {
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
  },
)

const LIBRARY = JSON.stringify(new URL('../../server/library/alopex.ts', import.meta.url).href)

test('a folder opens after attempts that found no file descriptor', { tags: 'slow' }, async () => {
  const program = join(temporaryFolder(), 'program.mjs')
  writeFileSync(
    program,
    `import { closeSync, openSync } from 'node:fs'
    import { Database } from ${LIBRARY}
    const open = () => Database.open(${JSON.stringify(temporaryFolder())})
    await (await open()).close()
    for (let free = 0; free < 6; free++) {
      const taken = []
      try { for (;;) taken.push(openSync('/dev/null')) } catch {}
      for (const file of taken.splice(0, free)) closeSync(file)
      console.log(await open().then((db) => db.close(), ({ message }) => /too many open|descriptor/i.test(message) || message))
      for (const file of taken) closeSync(file)
      await (await open()).close()
    }`,
  )
  const limited = ['-c', 'ulimit -n 256; exec "$0" "$1"', process.execPath, program]
  expect((await promisify(execFile)('sh', limited)).stdout).toBe('true\n'.repeat(6))
})

test('a program whose folder was replaced leaves the new one to its owner', async () => {
  const folder = join(temporaryFolder(), 'data')
  const [first, guest] = [await open(folder), await open(folder)]
  await guest.execute('CREATE TABLE old ()')
  renameSync(folder, `${folder}.old`)
  const server = await startAlopex({ folder })
  onTestFinished(async () => void (await server.stop()))
  await sql(server, 'CREATE TABLE new ()')
  await expect(Database.open(folder)).rejects.toThrow('close it first')
  await guest.close()
  await first.close()
  const tables = "SELECT tablename FROM pg_tables WHERE schemaname = 'public'"
  expect(await (await open(folder)).query(tables)).toEqual([{ tablename: 'new' }])
  expect(await (await open(`${folder}.old`)).query(tables)).toEqual([{ tablename: 'old' }])
})

test('a guest is let in after the socket for guests was removed', async () => {
  const folder = temporaryFolder()
  await open(folder)
  const earlier = await open(folder)
  rmSync(join(readFileSync(join(folder, 'visitors', 'door'), 'utf8'), '.s.PGSQL.5432'))
  for (const db of [await open(folder), earlier]) expect(await db.query('SELECT 1 AS n')).toEqual([{ n: 1 }])
})

test("somebody's folder that is called visitors is set aside, and files that come into the store's own stay", async () => {
  const folder = temporaryFolder()
  const file = (name: string) => join(folder, name, '2026.csv')
  mkdirSync(join(folder, 'visitors'))
  writeFileSync(file('visitors'), 'before')
  const db = await open(folder)
  writeFileSync(file('visitors'), 'meanwhile')
  await db.close()
  await open(folder)
  expect(await (await open(folder)).query('SELECT 1 AS n')).toEqual([{ n: 1 }])
  expect(['visitors.aside', 'visitors.aside-2'].map((name) => readFileSync(file(name), 'utf8'))).toEqual([
    'before',
    'meanwhile',
  ])
})

test('a guest takes over the folder that it has opened, or none', async () => {
  const [link, one, other] = [join(temporaryFolder(), 'current'), temporaryFolder(), temporaryFolder()]
  symlinkSync(one, link)
  const folder = join(link, 'data')
  const [host, guest, late] = [await open(folder), await open(folder), await open(folder)]
  await host.execute('CREATE TABLE t AS SELECT 1 AS n')
  rmSync(link)
  symlinkSync(other, link)
  await host.close()
  expect(await guest.query('TABLE t')).toEqual([{ n: 1 }])
  await guest.close()
  renameSync(join(one, 'data'), join(one, 'moved'))
  await expect(late.query('TABLE t')).rejects.toMatchObject({ code: '58P01' })
  expect([one, other].map((each) => existsSync(join(each, 'data')))).toEqual([false, false])
})

test.each(['execute', 'pool.query'])(
  "a host that waits for a guest's lock does not end meanwhile: %s",
  { tags: 'slow' },
  async (call) => {
    const [folder, program] = [temporaryFolder(), join(temporaryFolder(), 'host.mjs')]
    writeFileSync(
      program,
      `import { once } from 'node:events'
    import { Database } from ${LIBRARY}
    const db = await Database.open(${JSON.stringify(folder)})
    await db.execute('CREATE TABLE t AS SELECT 0 AS n; SET deadlock_timeout = 10')
    process.send('open')
    await once(process, 'message')
    process.disconnect()
    await db.${call}('UPDATE t SET n = n + 1')`,
    )
    const host = fork(program, { execArgv: [] })
    onTestFinished(() => void host.kill())
    const ended = once(host, 'exit')
    await once(host, 'message')
    const guest = await open(folder)
    await guest.transaction(async (tx) => {
      await tx.execute('UPDATE t SET n = n + 1')
      host.send('go')
      await expect.poll(() => tx.query('SELECT FROM pg_locks WHERE NOT granted'), { timeout: 10_000 }).toHaveLength(1)
      await sleep(600)
    })
    expect(await ended).toEqual([0, null])
    await expect.poll(() => guest.query('TABLE t')).toEqual([{ n: 2 }])
  },
)

test('a host stays for a guest that comes while it waits', { tags: 'slow' }, async () => {
  const [folder, program] = [temporaryFolder(), join(temporaryFolder(), 'host.mjs')]
  writeFileSync(
    program,
    `import { once } from 'node:events'
    import { setTimeout as sleep } from 'node:timers/promises'
    import { Database } from ${LIBRARY}
    const db = await Database.open(${JSON.stringify(folder)})
    await db.execute('CREATE TABLE t AS SELECT 0 AS n; SELECT pg_advisory_lock(1)')
    const waiting = db.pool.query('SELECT pg_advisory_xact_lock(1); UPDATE t SET n = 1')
    await sleep(500)
    process.send('waits')
    await once(process, 'message')
    process.disconnect()
    await waiting`,
  )
  const host = fork(program, { execArgv: [] })
  onTestFinished(() => void host.kill())
  const ended = once(host, 'exit')
  await once(host, 'message')
  const guest = await open(folder)
  await guest.query('SELECT')
  host.send('go')
  await sleep(600)
  await guest.query(`SELECT pg_terminate_backend(pid) FROM pg_locks WHERE locktype = 'advisory' AND granted`)
  expect(await ended).toEqual([0, null])
  await expect.poll(() => guest.query('TABLE t')).toEqual([{ n: 1 }])
})

test('a guest uses a store that has replaced its own only when that one is closed', async () => {
  const [folder, restored] = [join(temporaryFolder(), 'data'), temporaryFolder()]
  const other = await open(restored)
  await other.execute("CREATE TABLE t AS SELECT 'restored' AS store")
  await other.close()
  const [host, guest] = [await open(folder), await open(folder)]
  await guest.execute("CREATE TABLE t AS SELECT 'first' AS store")
  renameSync(folder, `${folder}.old`)
  renameSync(restored, folder)
  const ask = () => guest.query('TABLE t').catch(({ code }) => code)
  expect(await Promise.all([ask(), ask()])).toEqual([[{ store: 'first' }], '58P01'])
  await host.close()
  await expect.poll(ask).toEqual([{ store: 'restored' }])
})
