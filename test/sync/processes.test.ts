/** Sync from outside: the commands, nodes that are killed, and a server's database through pg_dump and back. */
import { execFile, spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { promisify } from 'node:util'
import { expect, onTestFinished, test } from 'vitest'
import { psql } from '../support/psql.ts'
import { clientProgram, freePort, startAlopex } from '../support/server.ts'
import { agreed, inSync, ok, startNode, temporaryFolder } from './nodes.ts'

const ROOT = join(import.meta.dirname, '../..')
const run = promisify(execFile)
const TABLE = `CREATE TABLE t (id text PRIMARY KEY, n int) WITH (alopex.sync = on, alopex.sync_counters = n)`

test('the commands', { tags: 'slow' }, async () => {
  const cwd = temporaryFolder()
  const cli = (line: string): Promise<string> =>
    run(process.execPath, [join(ROOT, 'cluster-cli/bin/alopex-cli.js'), ...line.split(' ')], { cwd }).then(
      ({ stdout }) => stdout,
      ({ code, stdout, stderr }) => `${code}: ${stdout}${stderr}`,
    )
  expect(await cli('peers')).toBe('Peers\n\n  no peers found\n')
  expect(existsSync(join(cwd, 'data'))).toBe(false)
  expect(await cli('store put message/1 hello')).toBe('')
  expect(await cli('sync tick')).toBe('Sync tick\n\n  retried : 0\n  pruned  : 0\n  batch   : 1\n')
  expect(await cli('sync status')).toBe(`Sync status

  outbox       : 1
  queued       : 1
  in flight    : 0
  acknowledged : 0
  failed       : 0
  retries      : 0
`)
  const port = await freePort()
  expect(await cli(`peers add node-b 127.0.0.1 ${port} --node node-a`)).toBe(
    `1: peer connection failed\n  peer    : node-b\n  address : 127.0.0.1:${port}\n  error   : connection refused\n`,
  )
  const b = await startNode('node-b', { transportPort: port, path: join(cwd, 'b') })
  await ok(b.put('message/1', 'later\u001b[2J'))
  expect(await cli('sync tick')).toContain('batch   : 1')
  expect(await cli('sync wait --timeout 100')).toContain('acknowledged : 1')
  expect(await cli('sync tick --prune')).toContain('pruned  : 1')
  const [conflict] = await ok(b.conflicts())
  expect(await cli('sync conflicts')).toBe(
    `Conflicts\n\n  ${conflict!.id}  alopex_sync.store ["message/1"] value: kept "later\\u001b[2J" of node-b, lost "hello" of local\n`,
  )
  // Beside the program that has the folder open.
  expect(await cli(`sync decide ${conflict!.id} lost --data b`)).toBe('')
  expect(await ok(b.get('message/1'))).toBe('hello')
})

test('two nodes that are killed again and again lose no write that was answered, and count none twice', async () => {
  const folder = temporaryFolder()
  const script = join(folder, 'writer.cjs')
  // Joined as the package is: each of its lives starts quickly.
  const { joined } = await import(join(ROOT, 'server/packaging/join.js'))
  const { text } = await joined('test/sync/writer.ts', { root: JSON.stringify(ROOT) })
  writeFileSync(script, text)
  const ports = [await freePort(), await freePort()]
  const answered: string[] = []
  const life = async (node: number, writes: number): Promise<void> => {
    const args = [script, folder, 'ab'[node]!, String(ports[node]), 'ba'[node]!, String(ports[1 - node])]
    const env = { NODE_PATH: join(ROOT, 'node_modules') }
    const child = spawn(process.execPath, args, { env, stdio: ['ignore', 'pipe', 'inherit'] })
    onTestFinished(() => void child.kill('SIGKILL'))
    const ended = once(child, 'exit')
    let left = writes
    for await (const id of createInterface({ input: child.stdout })) {
      answered.push(id)
      if (--left === 0) child.kill('SIGKILL')
    }
    expect(await ended).toEqual([null, 'SIGKILL'])
  }
  const lives = async (node: number, ...lengths: number[]): Promise<void> => {
    for (const writes of lengths) await life(node, writes)
  }
  await Promise.all([lives(0, 17, 5, 23), lives(1, 9, 25, 11)])

  const nodes = [await startNode('a', { path: join(folder, 'a') }), await startNode('b', { path: join(folder, 'b') })]
  await ok(nodes[0]!.connect(nodes[1]!.peer))
  await inSync(nodes[0]!)
  const rows = new Map((await agreed(nodes, 'SELECT * FROM t ORDER BY id')) as [string, number][])
  expect(answered.filter((id) => !rows.has(id))).toEqual([])
  expect(rows.get('total')).toBe(rows.size - 1)
})

test.skipIf(clientProgram('pg_dump') === undefined)(
  "a server's table syncs, also by COPY and after a restore",
  { tags: 'slow' },
  async () => {
    const [first, second] = await Promise.all([startAlopex(), startAlopex()])
    for (const server of [first, second]) onTestFinished(() => server.dispose())
    const feed = async (server: typeof first, input: string): Promise<void> =>
      expect(await psql(server, ['-q', '-v', 'ON_ERROR_STOP=1'], { input })).toMatchObject({ code: 0, err: '' })
    const b = await startNode('b', {}, TABLE)
    await feed(first, `${TABLE};\nCOPY t FROM STDIN;\nx\t1\ny\t2\n\\.\n`)
    const a = await startNode('a', { path: first.folder })
    await ok(a.connect(b.peer))
    await inSync(a)
    await feed(first, `UPDATE t SET n = n + 10 WHERE id = 'x'`)
    const at = ['-h', first.host, '-p', String(first.port), '-U', 'postgres', 'alopex']
    const { stdout: dump } = await run(clientProgram('pg_dump')!, at)
    await feed(first, `UPDATE t SET n = n + 100 WHERE id = 'y'`)
    await ok(a.close())

    await feed(second, dump)
    await feed(second, `INSERT INTO t VALUES ('z', 3)`)
    await b.sql(`UPDATE t SET n = n + 1000`)
    const restored = await startNode('a', { path: second.folder })
    expect(await ok(restored.syncState())).toMatchObject({ outboxSize: 2, acknowledgedCount: 2 })
    await inSync(restored)
    expect((await agreed([restored, b], 'SELECT * FROM t ORDER BY id')).join(' ')).toBe('x,1011 y,1002 z,3')
  },
)

test.skipIf(clientProgram('pg_dump') === undefined)(
  'a restore under an open client loses no later write',
  { tags: 'slow' },
  async () => {
    const server = await startAlopex()
    onTestFinished(() => server.dispose())
    const [a, b] = [
      await startNode('a', { path: server.folder, onError: () => {} }, TABLE),
      await startNode('b', {}, TABLE),
    ]
    await ok(a.connect(b.peer))
    await a.sql(`INSERT INTO t VALUES ('x', 1)`)
    await inSync(a)
    const at = ['-h', server.host, '-p', String(server.port), '-U', 'postgres', 'alopex']
    const { stdout: input } = await run(clientProgram('pg_dump')!, ['--clean', ...at])
    await a.sql('UPDATE t SET n = n + 10')
    await inSync(a)
    expect(await psql(server, ['-q', '-v', 'ON_ERROR_STOP=1'], { input })).toMatchObject({ code: 0 })
    await a.sql('UPDATE t SET n = n + 100')
    const ticked = await a.tick()
    await ok(a.close())
    const again = await startNode('a', { path: server.folder })
    await inSync(again)
    expect(await agreed([again, b], 'SELECT n FROM t')).toEqual([[111]])
    expect(ticked.error().code).toBe('restored')
  },
)
