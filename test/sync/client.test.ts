/** A client: keys, the outbox and its counters, peers, lines, discovery. Other ends that misbehave are played by the test. */

import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { cpSync, rmSync, writeFileSync } from 'node:fs'
import { connect } from 'node:net'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import type { Message } from '../../replication/sync/message.ts'
import { Database } from '../../server/library/alopex.ts'
import { Client, ClientOptions, Peer } from '../../server/sync/sync.ts'
import { Line, requireLoopback, Transport } from '../../server/sync/transport.ts'
import { freePort, startAlopex } from '../support/server.ts'
import { failure, inSync, type Node, ok, pair, startNode, temporaryFolder } from './nodes.ts'

/** outbox, queued, in flight, acknowledged, failed, retries */
const counters = async (node: Client): Promise<string> => Object.values(await ok(node.syncState())).join(' ')
const HELLO = { type: 'hello', versions: [1], node: 'played', writer: 'played/1' } as const

function socketTo(node: Node) {
  const socket = connect(node.peer.port, '127.0.0.1')
  onTestFinished(() => void socket.destroy())
  return socket
}
async function playedPeer(node: Node): Promise<Line> {
  const line = new Line(socketTo(node))
  line.send(HELLO)
  expect(await line.read()).toMatchObject({ type: 'hello', node: node.peer.id })
  return line
}

test('the defaults', () => {
  expect(ClientOptions.persistent('a', 'data/a.wal')).toMatchObject({
    ...{ autoFlush: true, enableTransport: false, transportHost: '127.0.0.1', transportPort: 4041 },
    ...{ enableDiscovery: false, discoveryHost: '127.0.0.1', discoveryTargets: ['127.0.0.1'] },
    ...{ batchSize: 64, maxRetries: 5, retryIntervalMs: 5000, ackTimeoutMs: 10_000 },
  })
})

test('writes wait in the outbox, reach a peer that comes later, and pruning takes no value away', async () => {
  const a = await startNode('a', { retryIntervalMs: 0 })
  const port = await freePort()
  expect(await failure(a.connect(new Peer('b', '127.0.0.1', port)))).toBe('ECONNREFUSED: connection refused')
  for (let i = 0; i < 70; i++) await ok(a.put(`key/${i}`, `value ${i}`))
  expect(await ok(a.tick({ prune: true }))).toEqual({ retriedCount: 0, prunedCount: 0, batchSize: 64 })
  expect(await counters(a)).toBe('70 70 0 0 0 0')
  expect(await failure(a.wait({ timeoutMs: 1 }))).toBe('timeout: not in sync after 1 ms with b (connection refused)')

  const b = await startNode('b', { transportPort: port })
  await inSync(a)
  expect(await ok(b.get('key/69'))).toBe('value 69')
  expect(await ok(b.remove('key/0'))).toBe(true)
  await ok(a.put('key/1', 'not yet acknowledged'))
  expect(await ok(a.tick(true))).toEqual({ retriedCount: 0, prunedCount: 70, batchSize: 1 })
  expect(await counters(a)).toBe('1 1 1 0 0 0')
  await inSync(b)
  expect(await counters(a)).toBe('0 0 0 1 0 0')
  expect(await failure(a.get('key/0'))).toBe('not_found: key not found')
  expect(await ok(a.peers())).toEqual([{ ...b.peer, isConnected: true, behind: 0, error: null }])

  const c = await startNode('c')
  await ok(c.connect(a.peer))
  await inSync(c)
  expect(await c.sql('SELECT count(*)::int FROM alopex_sync.store')).toEqual([{ count: 69 }])
})

test('what is not answered is sent again, fails visibly, and is not given up', async () => {
  const a = await startNode('a', { ackTimeoutMs: 0, retryIntervalMs: 0, maxRetries: 2 })
  const line = await playedPeer(a)
  await ok(a.put('k', 'v'))
  const ticks = []
  for (let i = 0; i < 4; i++) ticks.push(`${(await ok(a.tick())).retriedCount}: ${await counters(a)}`)
  expect(ticks).toEqual(['0: 1 1 1 0 0 0', '1: 1 1 1 0 0 1', '1: 1 1 1 0 0 2', '1: 1 0 0 0 1 3'])
  await ok(a.retryFailed())
  expect(await counters(a)).toBe('1 1 0 0 0 3')
  await ok(a.tick())
  const { upTo } = (await line.read()) as Extract<Message, { type: 'batch' }>
  line.send({ type: 'ack', upTo })
  await expect.poll(() => counters(a)).toBe('0 0 0 1 0 3')
})

test('a peer that is forgotten is not waited for', async () => {
  const [a] = await pair('')
  await a.connect(new Peer('gone', '127.0.0.1', await freePort()))
  await ok(a.put('k', 'v'))
  await ok(a.wait({ peer: 'b', timeoutMs: 100_000 }))
  expect(await counters(a)).toBe('1 1 0 0 0 0')
  expect(await ok(a.forget('gone'))).toBe(true)
  expect(await counters(a)).toBe('0 0 0 1 0 0')
})

test('a row that is too large is a dead letter, and holds up no other', async () => {
  const [a, b] = await pair('')
  await ok(a.put('large', 'x'.repeat(8 << 20)))
  await ok(a.put('small', 'x'))
  expect(await failure(a.wait())).toBe(
    'unapplied: everything was exchanged, but there are dead letters: 1 on this node',
  )
  expect(await ok(b.get('small'))).toBe('x')
  expect(await counters(a)).toBe('1 0 0 1 1 0')
  await ok(a.put('large', 'x'.repeat(200_000)))
  await inSync(a)
  expect(await ok(b.get('large'))).toHaveLength(200_000)
  expect(await counters(a)).toBe('0 0 0 3 0 0')
})

test('a client keeps its folder when the program that had the store ends, and when a server takes it over', async () => {
  const path = temporaryFolder()
  const host = await Database.open(path)
  const a = await startNode('a', { path })
  const isLocked = async (): Promise<void> => {
    const locks = "SELECT FROM pg_locks WHERE locktype = 'advisory'"
    await expect.poll(() => a.sql(locks).catch(() => [])).toHaveLength(1)
    expect(await failure(new Client(ClientOptions.persistent('a', path)).open())).toMatch(/^locked/)
  }
  await host.close()
  await isLocked()
  const server = await startAlopex({ folder: path })
  onTestFinished(() => server.dispose())
  await isLocked()
})

test('a client whose folder another one has taken meanwhile does not sync until that has closed', async () => {
  const a = await startNode('a')
  const other = await a.database.pool.connect()
  await other.query(`SELECT pg_terminate_backend(pid) FROM pg_locks WHERE locktype = 'advisory';
    SELECT pg_advisory_lock(hashtext('alopex_sync'), 1)`)
  expect(await failure(a.tick())).toMatch(/^locked/)
  await other.query('SELECT pg_advisory_unlock_all()')
  other.release()
  await expect.poll(async () => (await a.tick()).isOk()).toBe(true)
})

test('mistakes are errors, not exceptions', async () => {
  const path = join(temporaryFolder(), 'data', 'a.wal')
  const opened = (id: string, said: Partial<ClientOptions> = {}) =>
    failure(new Client(Object.assign(ClientOptions.persistent(id, path), said)).open())
  const a = await startNode('a', { path })
  expect(await opened('b')).toMatch(/^locked: .*a.wal is locked by another client/)
  expect(await opened('a b')).toMatch(/^invalid_argument: a node id/)
  expect(await opened('b', { batchSize: 0 })).toMatch(/^invalid_argument: batchSize/)
  expect(await opened('b', { secret: 'short' })).toMatch(/^invalid_argument: the secret/)
  const warned = once(process, 'warning')
  await opened('misspelt', { auto_flush: true } as never)
  expect(String(await warned)).toContain('a sync client has no option auto_flush')
  expect(await failure(a.connect(undefined as never))).toMatch(/^invalid_argument: a peer is/)
  writeFileSync(`${path}.file`, '')
  expect(await opened('b', { path: `${path}.file` })).toContain('a.wal.file')
  expect(await failure(a.put('k', 1 as never))).toMatch(/^invalid_argument: the value/)
  expect(await failure(a.put('k\0', ''))).toMatch(/^invalid_argument: the key/)
  expect(await failure(a.wait())).toBe('no_peers: no peers found')

  const twin = await startNode('a')
  expect(await failure(a.connect(new Peer('b', '127.0.0.1', twin.peer.port)))).toBe('refused: two nodes have the id a')
  const b = await startNode('b')
  expect(await failure(a.connect(new Peer('c', '127.0.0.1', b.peer.port)))).toBe('refused: b answers there, not c')
  expect(await ok(a.peers())).toEqual([])
  await ok(a.connect(b.peer))
  expect(await failure(twin.connect(b.peer))).toBe('refused: two nodes have the id a')

  const options = ClientOptions.memory('d')
  const d = new Client(options)
  onTestFinished(() => ok(d.close()))
  await ok(d.open())
  expect(await failure(d.startTransport())).toMatch(/^transport_disabled/)
  await ok(d.close())
  Object.assign(options, { enableTransport: true, transportPort: b.peer.port })
  await ok(d.open())
  expect(await failure(d.startTransport())).toBe(
    `EADDRINUSE: cannot listen on 127.0.0.1:${b.peer.port}: the port is already in use`,
  )

  for (let i = 0; i < 2; i++) await ok(a.close())
  expect(await failure(a.get('k'))).toBe('closed: the client is not open')
  expect(await opened('b')).toMatch(/^wrong_node: .* belongs to node a/)
})

test('a folder that is put back from a copy gets what it had lost, and its new writes count', async () => {
  const folder = temporaryFolder()
  const [path, copy] = [join(folder, 'a'), join(folder, 'copy')]
  const schema = 'CREATE TABLE t (id int PRIMARY KEY, n int) WITH (alopex.sync = on, alopex.sync_counters = n)'
  const b = await startNode('b', {}, schema)
  const session = async (text: string): Promise<void> => {
    const a = await startNode('a', { path }, text)
    await expect.poll(async () => (await ok(b.peers())).some((peer) => peer.isConnected)).toBe(false)
    await ok(a.connect(b.peer))
    await inSync(a)
    await ok(a.close())
  }
  await session(`${schema}; INSERT INTO t VALUES (1, 1)`)
  cpSync(path, copy, { recursive: true, preserveTimestamps: true })
  await session('UPDATE t SET n = n + 10; INSERT INTO t VALUES (2, 0)')
  rmSync(path, { recursive: true })
  cpSync(copy, path, { recursive: true, preserveTimestamps: true })
  await session('UPDATE t SET n = n + 100')
  await session('UPDATE t SET n = 5 WHERE id = 2')
  expect(await b.sql('SELECT n FROM t ORDER BY id')).toEqual([{ n: 111 }, { n: 5 }])
})

test('with a secret, only those who have it get in', async () => {
  const secret = 'a secret that all peers know'
  const [a, b] = await pair('', '', { secret })
  await ok(a.put('k', 'v'))
  await inSync(a)
  expect(await ok(b.get('k'))).toBe('v')
  const [other, plain] = [await startNode('c', { secret: `${secret}?` }), await startNode('d')]
  expect(await failure(other.connect(b.peer))).toBe('wrong_secret: the peer does not have the same secret')
  expect(await failure(a.connect(plain.peer))).toBe('wrong_secret: the peer does not have the same secret')
  expect((await plain.connect(b.peer)).isErr()).toBe(true)
  expect((await ok(b.peers())).map(({ id }) => id)).toEqual(['a'])
})

test('a message that is wrong ends its line with the reason, and changes nothing', async () => {
  const a = await startNode('a')
  const refusalOf = async (line: Line, message: object): Promise<unknown> => {
    line.send(message as Message)
    return ((await line.read()) as { reason?: string }).reason
  }
  const fresh = () => new Line(socketTo(a))
  expect(await refusalOf(fresh(), { ...HELLO, versions: [2] })).toBe('a speaks version 1 of sync, and played does not')
  expect(await refusalOf(fresh(), { type: 'ask' })).toBe('a line begins with hello')
  expect(await refusalOf(fresh(), { ...HELLO, padding: ' '.repeat(5000) })).toMatch(/^the message is too long/)
  const history = (...writes: unknown[]) => [[['played/1', 2]], [['', 'value', 'there', 0, 1, 0, 1], ...writes]]
  const batch = (row: object) => ({
    ...{ type: 'batch', upTo: 1, isLast: true },
    rows: [{ table: 'alopex_sync.store', key: '["k"]', history: history(['value', 'value', 'v', 0, 2, 0, 1]), ...row }],
  })
  for (const wrong of [
    { type: 'toString' },
    batch({ key: 'k' }),
    batch({ history: history(['value', 'count', 'many', 0, 2, 0, 1]) }),
    batch({ history: history(['value', 'value', '\0', 0, 2, 0, 1]) }),
    batch({ history: history(['value', 'value', 'v', 0, 3, 0, 1]) }),
  ])
    expect(await refusalOf(await playedPeer(a), wrong)).toMatch(/^malformed/)
  expect(await a.sql('TABLE alopex_sync.rows')).toEqual([])

  const line = await playedPeer(a)
  const odd = `x"; DROP TABLE alopex_sync.store; --'`
  for (const row of [
    { table: odd },
    { table: 'alopex_sync.peers' },
    { key: '["k", "l"]' },
    { key: '[ "k" ]' },
    {},
    {},
  ]) {
    line.send(batch(row) as Message)
    expect(await line.read()).toEqual({ type: 'ack', upTo: 1 })
  }
  expect(await a.sql('TABLE alopex_sync.store')).toEqual([{ key: 'k', value: 'v' }])
  expect((await ok(a.deadLetters())).map(({ code }) => code)).toEqual(['42P01', '22000', '22000', '42P01'])

  const socket = socketTo(a).end(Buffer.from([0, 0, 0, 9, 1]))
  await once(socket.resume(), 'close')
  expect(await ok(a.get('k'))).toBe('v')
})

test('nodes find each other on loopback; those with another secret stay apart', async () => {
  const said = { enableDiscovery: true, discoveryPort: await freeUdpPort(), discoveryIntervalMs: 20 }
  const [a, b] = [await startNode('a', said), await startNode('b', said)]
  await startNode('stranger', { ...said, secret: 'of another application' })
  await expect.poll(async () => (await ok(b.peers()))[0]).toMatchObject({ id: 'a', isConnected: true })
  await ok(a.put('k', 'v'))
  await inSync(b)
  expect(await ok(b.get('k'))).toBe('v')
  expect((await ok(a.peers())).map(({ id }) => id)).toEqual(['b'])
})

test('beyond loopback a secret is required', () => {
  for (const host of ['0.0.0.0', '::', '192.0.2.1', '127.0.0.1.example', 'example']) {
    expect(() => requireLoopback(host, undefined)).toThrow('give all peers the same secret')
    expect(() => requireLoopback(host, Buffer.alloc(32))).not.toThrow()
  }
})

async function freeUdpPort(): Promise<number> {
  const socket = createSocket('udp4').bind(0, '127.0.0.1')
  await once(socket, 'listening')
  const { port } = socket.address()
  await once(socket.close(), 'close')
  return port
}

test('what was counted before a folder was closed and copied counts once, also without a tick', async () => {
  const folder = temporaryFolder()
  const [path, copy] = [join(folder, 'a'), join(folder, 'copy')]
  const schema = 'CREATE TABLE t (id int PRIMARY KEY, n int) WITH (alopex.sync = on, alopex.sync_counters = n)'
  await ok((await startNode('a', { path }, `${schema}; INSERT INTO t VALUES (1, 1)`)).close())
  cpSync(path, copy, { recursive: true })
  const a = await startNode('a', { path }, 'UPDATE t SET n = n + 10')
  const b = await startNode('b', { path: copy }, 'UPDATE t SET n = n + 100')
  await ok(a.connect(b.peer))
  await inSync(a)
  for (const node of [a, b]) expect(await node.sql('SELECT n FROM t')).toEqual([{ n: 111 }])
})

test('the delete of a row that is too large reaches its peers', async () => {
  const [a, b] = await pair('')
  await ok(a.put('grown', 'x'))
  await inSync(a)
  await ok(a.put('grown', 'x'.repeat(8 << 20)))
  await ok(a.tick())
  await ok(a.remove('grown'))
  await inSync(a)
  expect(await failure(b.get('grown'))).toBe('not_found: key not found')
  await ok(b.put('grown', 'again'))
  await inSync(a)
  expect(await ok(a.get('grown'))).toBe('again')
})

test('a copy that takes the place of a peer does not wait for itself', async () => {
  const folder = temporaryFolder()
  const [path, copy] = [join(folder, 'a'), join(folder, 'copy')]
  const [a, lost] = [await startNode('a', { path }), await startNode('b')]
  await ok(a.connect(lost.peer))
  for (const node of [a, lost]) await ok(node.close())
  cpSync(path, copy, { recursive: true })
  const [b, c] = [await startNode('b', { path: copy }), await startNode('c')]
  await ok(b.connect(c.peer))
  await ok(b.put('k', 'v'))
  await ok(b.wait({ timeoutMs: 20_000 }))
  expect(await counters(b)).toBe('0 0 0 1 0 0')
})

test('closing ends a wait that has only just begun', async () => {
  const [a, b] = await pair('')
  await ok(b.close())
  const waiting = a.wait({ timeoutMs: 5000 })
  await ok(a.close())
  expect(await failure(waiting)).toBe('closed: the client was closed')
})

test('connecting again leaves no earlier line open', async () => {
  const a = await startNode('a')
  const lines: Line[] = []
  const played = new Transport(undefined)
  onTestFinished(() => played.close())
  const answer = (line: Line): void => {
    lines.push(line)
    line.send(HELLO)
  }
  const peer = new Peer('played', '127.0.0.1', await played.listen('127.0.0.1', 0, answer, () => {}))
  await ok(a.connect(peer))
  await ok(a.connect(peer))
  for (const line of lines) {
    await line.read()
    line.send({ type: 'ask' })
  }
  await expect(lines[0]!.read()).rejects.toThrow('connection closed')
  expect(await lines[1]!.read()).toMatchObject({ type: 'level' })
})
