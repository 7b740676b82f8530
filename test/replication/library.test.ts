/** What `alopex/replication` offers: where data lies, data that merges, and a group of nodes that agree. */
import { appendFileSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setImmediate as nextTurn } from 'node:timers/promises'
import * as fc from 'fast-check'
import { expect, onTestFinished, test, vi } from 'vitest'
import {
  FileStorage,
  GCounter,
  GrpcTransport,
  HashPartitioner,
  HashRing,
  JumpHash,
  LWWRegister,
  MemoryStorage,
  MemoryTransport,
  NotLeaderError,
  ORSet,
  Ordering,
  PNCounter,
  RaftNode,
  RangePartitioner,
  Rendezvous,
  ShardRouter,
  TcpTransport,
  type Transport,
  VectorClock,
} from '../../replication/replication.ts'
import { freePort } from '../support/server.ts'

// ── Where data lies ──────────────────────────────────────────────────────────────────────────────────────────────

const KEYS = Array.from({ length: 5000 }, (_, number) => `user:${number}`)
const NODES = ['node-1', 'node-2', 'node-3', 'node-4', 'node-5']

test.each([
  ['HashRing', () => new HashRing(150), 0.35],
  ['HashRing by SHA-256', () => new HashRing(150, { hash: 'sha256' }), 0.35],
  ['Rendezvous', () => new Rendezvous(), 0.1],
] as const)('%s shares evenly, and moves only what has to', (_, make, unevenness) => {
  const placement = make()
  expect(placement.getNode('a')).toBeUndefined()
  expect(placement.getNodes('a', 3)).toEqual([])
  for (const node of NODES) placement.addNode(node)
  const before = KEYS.map((key) => placement.getNodes(key, 3))
  for (const nodes of before) expect(new Set(nodes).size).toBe(3)
  for (const node of NODES) {
    const share = (before.filter(([first]) => first === node).length / KEYS.length) * NODES.length
    expect(Math.abs(share - 1)).toBeLessThan(unevenness)
  }
  placement.removeNode('node-3')
  KEYS.forEach((key, number) => {
    const [first, second] = before[number]!
    expect(placement.getNode(key)).toBe(first === 'node-3' ? second : first)
  })
  placement.addNode('node-3')
  expect(KEYS.map((key) => placement.getNodes(key, 3))).toEqual(before)
  expect(placement.getNodes('a', 9)).toHaveLength(5)
})

test('places stay where they are in every release', () => {
  const ring = new HashRing()
  for (const node of [...NODES].reverse()) ring.addNode(node)
  expect(ring.size).toBe(5 * 150)
  const rendezvous = new Rendezvous(NODES)
  const placed = ['user:123', 'ß', ''].map((key) => [
    ring.getNode(key),
    rendezvous.getNode(key),
    JumpHash.hash(key, 100),
  ])
  expect(placed).toMatchInlineSnapshot(`
    [
      [
        "node-1",
        "node-3",
        97,
      ],
      [
        "node-3",
        "node-1",
        29,
      ],
      [
        "node-5",
        "node-4",
        37,
      ],
    ]
  `)
})

test.each(['cyrb53', 'sha256'] as const)(
  'one bit of a key turns half of its place, and spans tell its node: %s',
  (hash) => {
    const ring = new HashRing(3, { hash })
    for (const node of NODES) ring.addNode(node)
    const turned = KEYS.map((key) => BigInt(ring.placeOf(`${key}0`)) ^ BigInt(ring.placeOf(`${key}1`)))
    for (let bit = 0n; bit < 53n; bit++)
      expect(Math.abs(turned.filter((bits) => (bits >> bit) & 1n).length / KEYS.length - 0.5)).toBeLessThan(0.05)
    const spans = ring.spans()
    for (const key of KEYS) {
      const around = spans.filter(({ from, to }) => from <= ring.placeOf(key) && ring.placeOf(key) <= to)
      expect(around.map(({ node }) => node)).toEqual([ring.getNode(key)])
    }
  },
)

test('SHA-256 is the published one', () => {
  expect(new HashRing(1, { hash: 'sha256' }).placeOf('abc')).toBe(Number(0xba7816bf8f01cfean >> 11n))
})

test('ranges are split and merged, and keep their numbers', () => {
  const ranges = new RangePartitioner(['g', 'p'])
  expect([ranges.split('k'), ranges.split('k'), ranges.shards]).toEqual([3, 3, [0, 1, 3, 2]])
  expect(['', 'f', 'g', 'kit', 'zz'].map((key) => ranges.shardOf(key))).toEqual([0, 0, 1, 3, 2])
  expect([ranges.shardsBetween('h', 'p'), ranges.shardsBetween('i', 'h')]).toEqual([[1, 3], []])
  expect(['k', 'k', ''].map((key) => ranges.merge(key))).toEqual([true, false, false])
  expect([ranges.shardOf('kit'), ranges.split('k')]).toEqual([1, 4])
})

test('a router moves only the shards of the node that comes or goes', () => {
  const partitioner = new HashPartitioner(64)
  const router = new ShardRouter({ partitioner, nodes: NODES })
  const before = router.assignments()
  expect(new Set(KEYS.map((key) => router.route(key).shard)).size).toBe(64)
  expect(new ShardRouter({ partitioner, nodes: NODES.toReversed() }).assignments()).toEqual(before)
  const moves = router.addNode('node-6')
  expect(moves.map(({ shard }) => shard)).toEqual(
    router.assignments().flatMap(({ shard, nodes }) => (nodes.includes('node-6') ? shard : [])),
  )
  expect(Math.abs(moves.length - 32)).toBeLessThan(12)
  for (const move of moves) expect(move.nodes.filter((node) => node !== 'node-6')).toEqual(move.before.slice(0, 2))
  expect(router.removeNode('node-6')).toHaveLength(moves.length)
  expect(router.assignments()).toEqual(before)
  expect(() => new ShardRouter({ replicationFactor: 0 })).toThrow(RangeError)
})

test('JumpHash is the one of the paper', async () => {
  // Go's and Guava's implementations test themselves with these.
  const known: readonly (readonly [bigint, number, number])[] = [
    [1n, 1, 0],
    [42n, 57, 43],
    [0xdead10ccn, 1, 0],
    [0xdead10ccn, 666, 361],
    [256n, 1024, 520],
    [10863919174838991n, 11, 6],
    [2016238256797177309n, 11, 3],
    [1673758223894951030n, 11, 5],
  ]
  for (const [key, buckets, bucket] of known) expect(JumpHash.hash(key, buckets)).toBe(bucket)
  expect(() => JumpHash.hash('a', 0)).toThrow(RangeError)
  await fc.assert(
    fc.property(fc.string(), fc.integer({ min: 1, max: 500 }), (key, buckets) => {
      const [before, after] = [JumpHash.hash(key, buckets), JumpHash.hash(key, buckets + 1)]
      expect(after === before || after === buckets).toBe(true)
    }),
  )
})

// ── Data that merges ─────────────────────────────────────────────────────────────────────────────────────────────

interface Mergeable<T> {
  merge(other: T): void
  toJSON(): unknown
}

/** Three nodes change their copies and merge some of them; then all are merged, in any order and as often as you like. */
async function converges<T extends Mergeable<T>, C>(
  make: (node: string, saved?: ReturnType<T['toJSON']>) => T,
  change: fc.Arbitrary<C>,
  apply: (copy: T, change: C) => void,
  shown: (copy: T) => unknown,
): Promise<void> {
  const node = fc.integer({ min: 0, max: 2 })
  const step = fc.oneof(fc.record({ node, change }), fc.record({ node, from: node }))
  await fc.assert(
    fc.property(fc.array(step, { maxLength: 30 }), (steps) => {
      const copies = ['a', 'b', 'c'].map((name) => make(name))
      for (const each of steps) {
        if ('from' in each) copies[each.node]!.merge(copies[each.from]!)
        else apply(copies[each.node]!, each.change)
      }
      const merged = (order: readonly number[]): unknown => {
        // Saved and read again on the way.
        const all = make('d')
        for (const number of order)
          all.merge(make('x', JSON.parse(JSON.stringify(copies[number]!) ?? 'null') ?? undefined))
        return shown(all)
      }
      const value = merged([0, 1, 2])
      for (const order of [
        [2, 1, 0],
        [1, 0, 2, 1],
        [0, 0, 2, 2, 1, 0],
      ])
        expect(merged(order)).toEqual(value)
    }),
  )
}

const amount = fc.integer({ min: 0, max: 100 })
const letter = fc.constantFrom('p', 'q', 'r')

test('copies that have heard of the same changes are the same', async () => {
  await converges<GCounter, number>(
    (node, saved) => new GCounter(node, saved),
    amount,
    (copy, by) => copy.increment(by),
    (copy) => copy.value(),
  )
  await converges<PNCounter, [boolean, number]>(
    (node, saved) => new PNCounter(node, saved),
    fc.tuple(fc.boolean(), amount),
    (copy, [isUp, by]) => (isUp ? copy.increment(by) : copy.decrement(by)),
    (copy) => copy.value(),
  )
  await converges<LWWRegister<string>, [string, number]>(
    (node, saved) => new LWWRegister(node, saved),
    fc.tuple(letter, fc.integer({ min: 0, max: 5 })),
    (copy, [value, timestamp]) => void copy.set(value, timestamp),
    (copy) => copy.toJSON(),
  )
  await converges<ORSet<string>, [boolean, string]>(
    (node, saved) => new ORSet(node, saved),
    fc.tuple(fc.boolean(), letter),
    (copy, [isAdded, item]) => (isAdded ? copy.add(item) : void copy.remove(item)),
    (copy) => copy.values().sort(),
  )
  await converges<VectorClock, null>(
    (_, saved) => new VectorClock(saved),
    fc.constant(null),
    (copy) => copy.increment('n'),
    (copy) => copy.get('n'),
  )
})

test('counters count what every node has', () => {
  const [one, two] = [new GCounter(1), new GCounter(2)]
  one.increment(5)
  two.increment()
  one.merge(two)
  one.merge(two)
  expect(one.value()).toBe(6)
  expect(() => one.increment(-1)).toThrow(RangeError)
  const both = new PNCounter('a')
  both.increment(2)
  both.decrement(5)
  expect(both.value()).toBe(-3)
})

test('the last writer wins, and an older value changes nothing', () => {
  const [one, two] = [new LWWRegister<string>('a'), new LWWRegister<string>('b')]
  expect(one.value()).toBeUndefined()
  expect(one.set('new', 2)).toBe(true)
  expect(one.set('old', 1)).toBe(false)
  two.set('same time', 2)
  one.merge(two)
  two.merge(one)
  expect([one.value(), two.value()]).toEqual(['same time', 'same time'])
})

test('an addition wins over a removal that did not know of it', () => {
  const [one, two] = [new ORSet<string>('a'), new ORSet<string>('b')]
  one.add('item')
  two.merge(one)
  two.add('item')
  one.remove('item')
  expect(one.has('item')).toBe(false)
  one.merge(two)
  expect(one.values()).toEqual(['item'])
  // One that knew of it wins.
  expect(one.remove('item')).toBe(true)
  expect(one.remove('item')).toBe(false)
  two.merge(one)
  expect(two.size).toBe(0)
})

test('vector clocks tell what came first', () => {
  const [one, two] = [new VectorClock(), new VectorClock()]
  expect(one.compare(two)).toBe(Ordering.Equal)
  one.increment('a')
  expect([one.compare(two), two.compare(one)]).toEqual([Ordering.After, Ordering.Before])
  two.increment('b')
  expect([one.compare(two), two.compare(one)]).toEqual([Ordering.Concurrent, Ordering.Concurrent])
  two.merge(one)
  expect(one.compare(two)).toBe(Ordering.Before)
  expect(two.toJSON()).toEqual({ a: 1, b: 1 })
})

// ── Nodes that agree ─────────────────────────────────────────────────────────────────────────────────────────────

async function until<T>(find: () => T | undefined): Promise<T> {
  for (;;) {
    const found = find()
    if (found !== undefined) return found
    await new Promise((resolve) => setTimeout(resolve, 5))
  }
}

async function over(Kind: typeof TcpTransport | typeof GrpcTransport): Promise<Transport> {
  const ports = [await freePort(), await freePort(), await freePort()]
  const addresses = Object.fromEntries(ports.map((port, number) => [number + 1, { host: '127.0.0.1', port }]))
  return new Kind({ secret: 'ours', addresses })
}

test.each([
  ['in one process', async () => new MemoryTransport()],
  ['over TCP', () => over(TcpTransport)],
  ['over gRPC', () => over(GrpcTransport)],
] as const)('three nodes agree, also when the leader stops: %s', async (_, make) => {
  const transport = await make()
  const applied = new Map<number, string[]>()
  const storages = new Map([1, 2, 3].map((id) => [id, new MemoryStorage()]))
  const start = async (id: number): Promise<RaftNode> => {
    applied.set(id, [])
    const config = {
      nodeId: id,
      peers: [1, 2, 3].filter((other) => other !== id),
      // Longer than a busy machine holds a process up.
      electionTimeout: { min: 2000, max: 4000 },
      heartbeatInterval: 50,
      transport,
      apply: (command: Uint8Array) => void applied.get(id)!.push(Buffer.from(command).toString()),
    }
    const node = new RaftNode(config, storages.get(id))
    await node.start()
    onTestFinished(() => node.stop())
    return node
  }
  const nodes = await Promise.all([1, 2, 3].map(start))
  const leader = (): Promise<RaftNode> => until(() => nodes.find((node) => node.isLeader()))
  /** Leaders may change under load. */
  const propose = async (command: string): Promise<void> => {
    while (
      !(await (await leader()).propose(command).then(
        () => true,
        () => false,
      ))
    );
  }
  await propose('one')
  const first = await leader()
  const other = nodes.find((node) => node !== first)!
  await expect(other.propose('x')).rejects.toBeInstanceOf(NotLeaderError)
  await expect(first.propose('')).rejects.toThrow(RangeError)
  await first.stop()
  await expect(first.propose('x')).rejects.toThrow('stopped')
  await propose('two')
  // It comes back with what it had saved, and hears of the rest.
  const back = nodes.indexOf(first) + 1
  nodes[back - 1] = await start(back)
  for (const id of [1, 2, 3]) await until(() => (new Set(applied.get(id)).size === 2 ? true : undefined))
  expect(new Set([...applied.values()].map((commands) => commands.join())).size).toBe(1)
  expect([...new Set(applied.get(1))]).toEqual(['one', 'two'])
})

function newFolder(): string {
  const folder = mkdtempSync(join(tmpdir(), 'alopex-raft-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  return folder
}

test('a group is handed to other nodes, which keep its log in their files', async () => {
  const [transport, folder] = [new MemoryTransport(), newFolder()]
  const start = async (nodeId: number): Promise<RaftNode> => {
    const config = { nodeId, peers: [], joins: nodeId > 1, transport, electionTimeout: { min: 1000, max: 1500 } }
    const node = new RaftNode(config, new FileStorage(join(folder, `${nodeId}`, 'log')))
    await node.start()
    onTestFinished(() => node.stop())
    return node
  }
  const idsAt = (node: RaftNode): number[] => node.cluster.members().map(({ nodeId }) => nodeId)
  const [first, second] = [await start(1), await start(2)]
  const followed = (async () => {
    const commands: string[] = []
    for await (const { command } of second.log.follow()) commands.push(`${command}`)
    return commands
  })()
  await until(() => first.isLeader() || undefined)
  await first.propose('one')
  await expect(first.cluster.removeNode(1)).rejects.toThrow('the last member')
  await expect(second.cluster.addNode(2)).rejects.toBeInstanceOf(NotLeaderError)
  await Promise.all([first.cluster.addNode(2), first.cluster.addNode(2), first.cluster.removeNode(1)])
  await until(() => second.isLeader() || undefined)
  await first.stop()
  const index = await second.propose('two')
  await second.stop()
  expect(await followed).toEqual(['one', 'two'])

  const [again, third] = [await start(2), await start(3)]
  await until(() => again.isLeader() || undefined)
  await again.cluster.addNode(3)
  await until(() => idsAt(third).includes(3) || undefined)
  expect([idsAt(again), idsAt(third)]).toEqual([
    [2, 3],
    [2, 3],
  ])
  expect(third.log.read(index).map(({ command }) => `${command}`)).toEqual(['two'])
  expect(third.log.lastIndex).toBe(index)
})

function lone(storage = new MemoryStorage()): RaftNode {
  const node = new RaftNode({ nodeId: 1, peers: [], transport: new MemoryTransport() }, storage)
  onTestFinished(() => node.stop())
  return node
}
const lead = (node: RaftNode): Promise<true> => node.start().then(() => until(() => node.isLeader() || undefined))
const commandsOf = (node: RaftNode): string[] => node.log.read().map(({ command }) => `${command}`)
const savedIn = async (storage: MemoryStorage): Promise<string[]> =>
  (await storage.load())!.entries.map(({ data }) => `${data}`).filter((command) => command !== '')

/** The save of that command begins when `before` is done. */
function holdSave(storage: MemoryStorage, command: string, before: () => Promise<unknown>): void {
  const save = storage.save.bind(storage)
  storage.save = async (state, entries) => {
    if (entries.some(({ data }) => `${data}` === command)) await before()
    await save(state, entries)
  }
}

test('a lone node keeps commands whose buffer is used again', async () => {
  const node = lone()
  await lead(node)
  const buffer = Buffer.alloc(1)
  for (const letter of 'abc') await node.propose(buffer.fill(letter))
  expect(commandsOf(node)).toEqual(['a', 'b', 'c'])
})

test('a lone node saves nothing behind a save that has failed', async () => {
  const storage = new MemoryStorage()
  const node = lone(storage)
  let behind: Promise<unknown> | undefined
  holdSave(storage, 'b', async () => {
    behind = expect(node.propose('c')).rejects.toThrow('no room')
    await nextTurn()
    throw new Error('no room')
  })
  await lead(node)
  await node.propose('a')
  await expect(node.propose('b')).rejects.toThrow('no room')
  await behind
  await node.stop()
  expect(await savedIn(storage)).toEqual(['a'])
  await lead(node)
  await node.propose('d')
  expect(commandsOf(node)).toEqual(['a', 'd'])
})

test('a lone node that is stopped while it starts is stopped', async () => {
  const node = lone()
  await Promise.all([node.start(), node.stop()])
  await expect(node.propose('a')).rejects.toThrow('stopped')
  await lead(node)
})

test('a lone node that is started while it stops waits for its last save', async () => {
  const storage = new MemoryStorage()
  const node = lone(storage)
  const load = vi.spyOn(storage, 'load')
  await lead(node)
  let again: Promise<unknown> | undefined
  holdSave(storage, 'a', async () => {
    again = Promise.all([node.stop(), lead(node)])
    await nextTurn()
  })
  await expect(node.propose('a')).rejects.toThrow('stopped')
  await again
  expect(`${(await load.mock.results[1]!.value).entries.at(-1)?.data}`).toBe('a')
})

test('a node that comes back without its log ends, and the others go on', async () => {
  const warned = vi.spyOn(process, 'emitWarning').mockImplementation(() => {})
  const transport = new MemoryTransport()
  const make = (nodeId: number) => new RaftNode({ nodeId, peers: [1, 2, 3].filter((id) => id !== nodeId), transport })
  const nodes = [1, 2, 3].map(make)
  onTestFinished(async () => {
    warned.mockRestore()
    await Promise.all(nodes.map((node) => node.stop()))
  })
  await Promise.all(nodes.map((node) => node.start()))
  const leader = await until(() => nodes.find((node) => node.isLeader()))
  const index = await leader.propose('a')
  const at = nodes.findIndex((node) => node !== leader)
  await until(() => nodes[at]!.log.lastIndex === index || undefined)
  await nodes[at]!.stop()
  await (nodes[at] = make(at + 1)).start()
  expect((await until(() => warned.mock.calls[0]))[0]).toMatch(/has the log been lost/)
  await expect(nodes[at].propose('b')).rejects.toThrow('has the log been lost')
  expect(await leader.propose('b')).toBeGreaterThan(index)
})

test('a file loses its torn end, and nothing else', async () => {
  const path = join(newFolder(), 'log')
  const storage = new FileStorage(path)
  const entry = (index: number, term: number) => ({ index, term, data: Buffer.from(`${term}`), change: undefined })
  expect(await storage.load()).toBeUndefined()
  await storage.save({ term: 1, votedFor: undefined, commit: 0 }, [entry(1, 1), entry(2, 1), entry(3, 1)])
  await storage.save({ term: 2, votedFor: undefined, commit: 1 }, [entry(2, 2)])
  const whole = readFileSync(path)
  await storage.save(undefined, [entry(3, 2)])
  const last = readFileSync(path).subarray(whole.length)
  for (const torn of [last.subarray(0, 5), last.subarray(0, -1), Buffer.alloc(last.length)]) {
    writeFileSync(path, whole)
    appendFileSync(path, torn)
    expect(await storage.load()).toEqual({ state: { term: 2, commit: 1 }, entries: [entry(1, 1), entry(2, 2)] })
    expect(readFileSync(path)).toEqual(whole)
  }
  for (const at of [8, 20]) {
    writeFileSync(path, whole.with(at, whole[at]! ^ 1))
    await expect(storage.load()).rejects.toThrow('damaged at byte 0')
  }
})

test('times that cannot work are refused', () => {
  const node = (min: number, max: number, heartbeatInterval: number): RaftNode =>
    new RaftNode({ nodeId: 1, peers: [], electionTimeout: { min, max }, heartbeatInterval })
  expect(() => node(50, 100, 50)).toThrow('must be longer than the heartbeat interval')
  expect(() => node(300, 150, 50)).toThrow('must be above the shortest')
  expect(() => node(150, 300, 0)).toThrow('at least 1 ms')
})

test('a set keeps objects that have travelled as JSON', () => {
  const sent = (set: ORSet<object>) => new ORSet<object>('sent', JSON.parse(JSON.stringify(set)))
  const [one, two] = [new ORSet<object>('a'), new ORSet<object>('b')]
  one.add({ id: 1 })
  two.merge(sent(one))
  two.merge(sent(one))
  one.merge(sent(two))
  expect([one.values(), two.values()]).toEqual([[{ id: 1 }], [{ id: 1 }]])
  two.remove(two.values()[0]!)
  one.merge(sent(two))
  expect(one.size).toBe(0)
})
