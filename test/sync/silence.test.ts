/** A line that has gone silent is replaced. One that is idle, held up, or to an earlier release is kept. */
import { once } from 'node:events'
import { connect } from 'node:net'
import { setTimeout as sleep } from 'node:timers/promises'
import { afterEach, beforeEach, expect, test, vi } from 'vitest'
import { Peer } from '../../server/sync/sync.ts'
import { Line } from '../../server/sync/transport.ts'
import { silence, startProxy } from '../support/proxy.ts'
import { inSync, type Node, ok, startNode } from './nodes.ts'

beforeEach(() => void vi.useFakeTimers({ toFake: ['setInterval', 'clearInterval'] }))
afterEach(() => void vi.useRealTimers())

async function passMinutes(): Promise<void> {
  for (let beats = 0; beats < 12; beats++) {
    vi.advanceTimersByTime(10_000)
    await sleep(20)
  }
}

const peerOf = async (node: Node) => (await ok(node.peers()))[0]

async function throughProxy() {
  const [a, b] = [await startNode('a'), await startNode('b')]
  const { port, passages } = await startProxy(b.peer.port)
  await ok(a.connect(new Peer('b', '127.0.0.1', port)))
  await inSync(a)
  await passMinutes()
  expect(await peerOf(a)).toMatchObject({ isConnected: true })
  return { a, b, passages }
}

test('a silent line is replaced, also under a wait that has begun', async () => {
  const { a, b, passages } = await throughProxy()
  silence(passages[0]!)
  await ok(b.put('key', 'value'))
  const waited = ok(a.wait({ timeoutMs: 20_000 }))
  await passMinutes()
  await waited
  await ok(a.get('key'))
  await passMinutes()
  for (const node of [a, b]) expect(await peerOf(node)).toMatchObject({ isConnected: true, error: null })
  expect(passages).toHaveLength(2)
})

test('a line that was only held up goes on', async () => {
  const { a, passages } = await throughProxy()
  const { near, far } = passages[0]!
  silence({ near, far })
  await passMinutes()
  expect(await peerOf(a)).toMatchObject({ isConnected: false, error: 'the connection has gone silent' })
  near.pipe(far).pipe(near)
  await passMinutes()
  await inSync(a)
  expect(await peerOf(a)).toMatchObject({ isConnected: true, error: null })
  expect(passages).toHaveLength(1)
})

test('an earlier release gets no beats, and owes none', async () => {
  const a = await startNode('a')
  const socket = connect(a.peer.port, a.peer.host)
  await once(socket, 'connect')
  const line = new Line(socket)
  line.send({ type: 'hello', versions: [1], node: 'old', writer: 'old/1' })
  await line.read()
  await passMinutes()
  expect(await peerOf(a)).toMatchObject({ isConnected: true })
  line.send({ type: 'ask' })
  expect(await line.read()).toMatchObject({ type: 'level' })
  line.cut()
})
