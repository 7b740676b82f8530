/** Three nodes in one process, over stores in memory: what one commits, the others show, whoever leads. */
import { afterEach, expect, test, vi } from 'vitest'
import { EntryStore } from '../../replication/log/entry-store.ts'
import { Group, type GroupMessage } from '../../replication/log/group.ts'
import { NO_MEMBERS } from '../../replication/raft/members.ts'
import { decodeFrame, encodeFrame } from '../../replication/transport/frames.ts'
import { VERSION } from '../../replication/transport/version.ts'
import type { Engine } from '../../storage/engine/engine.ts'
import { openMemoryEngine } from '../../storage/engine/memory.ts'
import { type Key, logIndex, type NodeId, nodeId } from '../../storage/keys/brand.ts'
import { systemClock } from '../../storage/keys/clock.ts'
import { rowKeyPrefix } from '../../storage/keys/map.ts'
import type { Kv } from '../../storage/kv/kv.ts'
import { openKv } from '../../storage/kv/open-kv.ts'
import type { CommitMark } from '../../storage/range/errors.ts'
import { openMachine } from '../../storage/range/machine.ts'

/** Sees each message before it is sent; false: it is lost. */
let isSent: (message: GroupMessage, from: Node) => boolean = () => true

interface Node {
  readonly id: NodeId
  readonly engine: Engine
  group: Group
  kv: Kv | undefined
  isUp: boolean
}

let nodes: Node[] = []
/** What all of them understand. */
let version = VERSION
let readMs = 10_000
let failed: (error: Error, node: Node) => void = (error) => expect.fail(error.message)
let replaced: (from: NodeId, node: Node) => void = () => expect.fail('nobody ran ahead')
afterEach(() => {
  replaced = () => expect.fail('nobody ran ahead')
  isSent = () => true
  version = VERSION
  readMs = 10_000
  failed = (error) => expect.fail(error.message)
  for (const { group } of nodes) group.close()
})

function start(node: Node): void {
  const machine = openMachine(node.engine, 'range/1', () => {})
  const store = EntryStore.open(node.engine, machine.appliedIndex())!
  node.isUp = true
  node.kv = undefined
  node.group = new Group(
    {
      id: node.id,
      engine: node.engine,
      clock: systemClock,
      machine,
      send(message) {
        if (!node.isUp || !isSent(message, node)) return
        const to = nodes.find(({ id }) => id === message.to)
        // As bytes, as over a wire.
        const received = decodeFrame(Buffer.concat(encodeFrame(message)).subarray(4)) as typeof message
        setImmediate(() => node.isUp && to?.isUp && to.group.receive(received))
      },
      // The kv over a store is opened anew when the node begins or stops to lead.
      roleChanged() {
        node.kv = undefined
      },
      copyNeeded: () => expect.fail('nobody lags so far'),
      replaced: (from) => replaced(from, node),
      readMs: () => readMs,
      aloneMs: () => 60_000,
      failed: (error) => failed(error, node),
      version: () => version,
    },
    store,
  )
}

async function three(ids = [1, 2, 3]): Promise<void> {
  nodes = ids.map(
    (id) => ({ id: nodeId(id), engine: openMemoryEngine(), kv: undefined, isUp: true }) as unknown as Node,
  )
  for (const { engine } of nodes) {
    const batch = engine.createBatch()
    EntryStore.found(batch, { ...NO_MEMBERS, voters: new Set(nodes.map(({ id }) => id)) }, new Map())
    const machine = openMachine(engine, 'range/1', () => {})
    await new Promise<void>((resolve) => machine.apply(logIndex(1), [batch], () => resolve()))
  }
  for (const node of nodes) start(node)
}

async function until<T>(find: () => T | undefined): Promise<T> {
  for (;;) {
    const found = find()
    if (found !== undefined) return found
    await new Promise((resolve) => setTimeout(resolve, 5))
  }
}
const leader = (): Promise<Node> =>
  until(() => nodes.find(({ group, isUp }) => isUp && group.logRole.kind === 'leader'))
const kvOf = async (node: Node): Promise<Kv> =>
  (node.kv ??= await openKv(node.engine, { clock: systemClock, openLog: node.group.openLog }))

const rowKey = (name: string): Key => `${rowKeyPrefix(5, 1)}${name}` as Key
async function put(kv: Kv, name: string, value: string): Promise<void> {
  const txn = kv.begin({ isolation: 'read-committed', readOnly: false, pid: 1, lockTimeoutMs: () => 0 })
  txn.beginStatement()
  await txn.lock(rowKey(name), 'update', 'wait')
  txn.put(rowKey(name), Buffer.from(value))
  await txn.commit()
}
const read = (kv: Kv, name: string): string | undefined => {
  const found = kv.get(rowKey(name))
  return found?.buffer.toString('latin1', found.start, found.end)
}

/** Whoever leads may change on a busy machine, and with it the kv to ask. */
async function shows(node: Node, name: string, value: string): Promise<void> {
  while (read(await kvOf(node), name) !== value) await new Promise((resolve) => setTimeout(resolve, 5))
}

test('followers show what the leader commits, and one of them goes on when it dies', async () => {
  await three()
  const first = await leader()
  const followers = nodes.filter((node) => node !== first)
  await put(await kvOf(first), 'a', 'one')
  for (const node of followers) {
    await shows(node, 'a', 'one')
    // A follower takes no writes itself.
    await expect(put(await kvOf(node), 'b', 'lost')).rejects.toMatchObject({ reason: { kind: 'not-leader' } })
  }

  first.isUp = false
  first.group.close()
  const second = await leader()
  expect(second).not.toBe(first)
  const kv = await kvOf(second)
  expect(read(kv, 'a')).toBe('one')
  await put(kv, 'a', 'two')

  // The dead one comes back with what its disk has, and catches up.
  start(first)
  await until(() => first.group.leader)
  await first.group.readBarrier()
  const back = await kvOf(first)
  expect(read(back, 'a')).toBe('two')
})

test('a leader that is cut off stops answering before another one begins', async () => {
  await three()
  const first = await leader()
  await until(() => first.group.surelyLeads || undefined)
  isSent = (message) => message.from !== first.id && message.to !== first.id
  let isSure = true
  const second = await until(() => {
    // Looked at first: time goes on in between.
    const found = nodes.find((node) => node !== first && node.group.logRole.kind === 'leader')
    isSure = first.group.surelyLeads
    return found
  })
  expect(isSure).toBe(false)
  // It may not know of its end yet, and asks in vain.
  const asked = first.group.readBarrier()
  await until(() => second.group.surelyLeads || undefined)
  await expect(asked).rejects.toMatchObject({ reason: { kind: 'not-leader' } })
})

/** The leader, the other voters, and a learner. */
async function threeAndLearner(): Promise<[Node, Node, Node, Node]> {
  await three([1, 2, 3, 4])
  nodes[0]!.group.campaign()
  const first = await leader()
  const [second, third, learner] = nodes.filter((node) => node !== first) as [Node, Node, Node]
  first.group.changeMembers({ steps: [{ kind: 'learner', node: learner.id }], transition: 'auto' }, Buffer.alloc(0))
  await until(() => nodes.every(({ group }) => group.members.learners.has(learner.id)) || undefined)
  await put(await kvOf(first), 'a', 'old')
  for (const node of nodes) await shows(node, 'a', 'old')
  await until(() => first.group.surelyLeads || undefined)
  return [first, second, third, learner]
}

test("the next leader shows the last one's unanswered commit only when that one's lease is over", {
  tags: 'slow',
}, async () => {
  const [first, second, third, learner] = await threeAndLearner()
  isSent = ({ kind }) => kind !== 'appended'
  const { index } = first.group.last
  const unanswered = expect(put(await kvOf(first), 'a', 'new')).rejects.toThrow()
  await until(() => [second, third].every(({ group }) => group.last.index > index) || undefined)
  const staysBehind = (id: NodeId): boolean => id === first.id || id === learner.id
  isSent = ({ from, to }) => staysBehind(from) === staysBehind(to)
  for (const { group } of [second, third]) group.lost(first.id)
  await until(() => [second, third].find(({ group }) => group.commit > index))
  expect(first.group.surelyLeads).toBe(false)
  await shows(second, 'a', 'new')
  readMs = 300
  await expect(learner.group.readBarrier()).rejects.toThrow()
  await unanswered
})

test('who is promoted by force keeps its promise to the leader before', async () => {
  const [first, second, third] = await threeAndLearner()
  third.isUp = false
  third.group.close()
  isSent = ({ from, to }) => from !== second.id && to !== second.id
  await second.group.promote(Buffer.alloc(0))
  expect(first.group.surelyLeads).toBe(false)
})

test("a follower catches up by its leader's lease, and not once that is over", async () => {
  await three()
  nodes[0]!.group.campaign()
  const first = await leader()
  const follower = nodes.find((node) => node !== first)!
  const kv = await kvOf(first)
  // No round of heartbeats can end.
  isSent = ({ kind }) => kind !== 'heartbeat-answer'
  for (let round = 0; round < 10; round++) {
    await put(kv, 'a', `${round}`)
    const { index } = first.group.last
    await follower.group.readBarrier()
    expect(follower.group.applied).toBeGreaterThanOrEqual(index)
  }
  isSent = ({ kind }) => kind !== 'heartbeat-answer' && kind !== 'lease-answer'
  await until(() => !first.group.surelyLeads || undefined)
  const answers = vi.fn()
  isSent = ({ kind }) => {
    if (kind === 'read-answer') answers()
    return kind === 'read'
  }
  readMs = 300
  await expect(follower.group.readBarrier()).rejects.toThrow('no leader has answered')
  expect(answers).not.toHaveBeenCalled()
})

test('a learner that is catching up for a read gives up when its leader falls silent', async () => {
  await three()
  nodes[0]!.group.campaign()
  const first = await leader()
  const { id, group } = nodes.find((node) => node !== first)!
  first.group.changeMembers({ steps: [{ kind: 'learner', node: id }], transition: 'auto' }, Buffer.alloc(0))
  await until(() => group.members.learners.has(id) || undefined)
  isSent = ({ kind, to }) => {
    if (kind === 'read-answer') {
      isSent = () => false
      readMs = 300
    }
    return kind !== 'append' || to !== id
  }
  await put(await kvOf(first), 'a', 'one')
  await expect(group.readBarrier()).rejects.toThrow('no leader has answered')
})

/** What was answered there before anybody else had it. */
async function runAhead(node: Node): Promise<void> {
  for (const { group } of nodes) group.awaits(new Set(), true)
  isSent = (message) => message.from !== node.id && message.to !== node.id
  await put(await kvOf(node), 'a', 'alone')
  expect(read(await kvOf(node), 'a')).toBe('alone')
}

test('a leader that runs ahead answers alone, and learns that it was replaced', async () => {
  await three()
  const first = await leader()
  await put(await kvOf(first), 'a', 'shared')
  await runAhead(first)
  const second = await until(() => nodes.find((node) => node !== first && node.group.logRole.kind === 'leader'))
  expect(read(await kvOf(second), 'a')).toBe('shared')
  expect(first.group.isAhead).toBe(true)

  const told = new Promise<void>((resolve) => {
    replaced = (_from, node) => node === first && resolve()
  })
  isSent = () => true
  await told
})

test('what a leader ran ahead with is agreed when nobody took its place, also after a restart', {
  tags: 'slow',
}, async () => {
  await three()
  const first = await leader()
  await put(await kvOf(first), 'a', 'shared')
  const [second, third] = nodes.filter((node) => node !== first) as [Node, Node]
  stop(second)
  stop(third)
  await runAhead(first)
  stop(first)
  start(first)
  expect(first.group.isAhead).toBe(true)
  // Of these two it alone can be elected: its log is the longer one.
  isSent = () => true
  start(second)
  expect(await leader()).toBe(first)
  start(third)
  for (const node of nodes) await shows(node, 'a', 'alone')
})

test('a leader that is replaced while its disk is busy does not run ahead with what the disk then has', async () => {
  await three()
  nodes[0]!.group.campaign()
  const first = await leader()
  await put(await kvOf(first), 'a', 'shared')
  for (const node of nodes) await shows(node, 'a', 'shared')
  first.group.awaits(new Set(), true)
  let replacing: GroupMessage | undefined
  isSent = (message) => {
    if (message.kind === 'append' && message.to === first.id) replacing ??= message
    return message.from !== first.id && message.to !== first.id
  }
  const writeThen = first.engine.writeThen.bind(first.engine)
  const slowWrites: (() => void)[] = []
  const disk = vi.spyOn(first.engine, 'writeThen').mockImplementation((batch, durability, done) => {
    writeThen(batch, durability, (error) => slowWrites.push(() => done(error)))
  })
  const refused = expect(put(await kvOf(first), 'a', 'alone')).rejects.toThrow()
  await until(() => slowWrites[0])
  for (const node of nodes) if (node !== first) node.group.lost(first.id)

  // Both in one turn of the event loop, as when a process wakes up.
  first.group.receive(await until(() => replacing))
  disk.mockRestore()
  for (const finish of slowWrites) finish()
  isSent = () => true
  await refused
  await first.group.readBarrier()
  expect(read(await kvOf(first), 'a')).toBe('shared')
})

test('a commit that was being applied ahead when that ended is answered once it is agreed', async () => {
  await three()
  nodes[0]!.group.campaign()
  const { group, engine } = await leader()
  group.awaits(new Set(), true)
  isSent = ({ kind }) => kind !== 'appended'
  const writeThen = engine.writeThen.bind(engine)
  vi.spyOn(engine, 'writeThen').mockImplementation((batch, durability, done) => {
    if (group.isAhead) group.awaits(new Set(), false)
    writeThen(batch, durability, done)
  })
  const [index, done] = [group.last.index + 1, vi.fn()]
  group.append(engine.createBatch(), done)
  await until(() => group.applied === index || undefined)
  expect(done).not.toHaveBeenCalled()
  isSent = () => true
  await until(() => group.commit === index || undefined)
  await group.readBarrier()
  expect(done).toHaveBeenCalledWith(undefined, index)
})

// ── Large commits ────────────────────────────────────────────────────────────────────────────────────────────────

const ROWS = 40
const ROW_BYTES = 100_000
/** Some MB in one commit, each row with the same letter. */
async function putMany(kv: Kv, letter: string): Promise<void> {
  const txn = kv.begin({ isolation: 'read-committed', readOnly: false, pid: 1, lockTimeoutMs: () => 0 })
  txn.beginStatement()
  for (let row = 0; row < ROWS; row++) {
    await txn.lock(rowKey(`many${row}`), 'update', 'wait')
    txn.put(rowKey(`many${row}`), Buffer.alloc(ROW_BYTES, letter))
  }
  await txn.commit()
}
/** The letters of all rows: one for each row that is there. */
const readMany = (kv: Kv): string =>
  Array.from({ length: ROWS }, (_, row) => {
    const value = read(kv, `many${row}`)
    expect(value?.length ?? ROW_BYTES).toBe(ROW_BYTES)
    return value?.[0] ?? ''
  }).join('')
const partsIn = (message: GroupMessage): number =>
  message.kind === 'append' ? message.entries.filter(({ goesOn }) => goesOn).length : 0

function stop(node: Node): void {
  node.isUp = false
  node.group.close()
}

test('a large commit goes out in parts and arrives as one', async () => {
  await three()
  const first = await leader()
  let parts = 0
  let largest = 0
  isSent = (message) => {
    parts += partsIn(message)
    if (message.kind === 'append') largest = Math.max(largest, ...message.entries.map(({ data }) => data.length))
    return true
  }
  await putMany(await kvOf(first), 'a')
  await put(await kvOf(first), 'behind', 'it')
  expect(parts).toBeGreaterThanOrEqual(2 * 3)
  expect(largest).toBeLessThanOrEqual(1 << 20)
  for (const node of nodes) {
    await shows(node, 'behind', 'it')
    expect(readMany(await kvOf(node))).toBe('a'.repeat(ROWS))
  }
})

test('of a large commit whose leader dies between its parts nothing is left', async () => {
  await three()
  const first = await leader()
  await putMany(await kvOf(first), 'a')
  // Two parts get through to each, and are agreed; nothing that the leader says later does.
  const others = nodes.filter((node) => node !== first)
  const before = first.group.commit
  const last = before + 2
  isSent = (message, from) => {
    if (from !== first || message.kind !== 'append') return true
    return message.previous.index + message.entries.length <= last
  }
  const lost = putMany(await kvOf(first), 'b')
  lost.catch(() => {}) // nobody hears of it: its node is dead
  await until(() => (others.every(({ group }) => group.commit === last) ? true : undefined))
  // They are not noted as applied: a restart hands them out again.
  for (const node of others) {
    await until(() => (node.group.applied >= before ? true : undefined))
    expect(node.group.applied).toBe(before)
    stop(node)
    start(node)
  }
  stop(first)
  isSent = () => true

  const second = await leader()
  const kv = await kvOf(second)
  await put(kv, 'behind', 'it')
  expect(readMany(kv)).toBe('a'.repeat(ROWS))
  start(first)
  for (const node of nodes) {
    const other = await kvOf(node)
    await until(() => (read(other, 'behind') === 'it' ? true : undefined))
    expect(readMany(other)).toBe('a'.repeat(ROWS))
  }
})

test('a follower that restarts between the parts of a large commit has all of it', async () => {
  await three()
  const first = await leader()
  const kv = await kvOf(first)
  const follower = nodes.find((node) => node !== first)!
  const last = first.group.commit + 2
  isSent = (message) => message.kind !== 'append' || message.previous.index + message.entries.length <= last
  const written = putMany(kv, 'a')
  await until(() => (follower.group.commit === last ? true : undefined))
  stop(follower)
  start(follower)
  await until(() => (follower.group.commit === last ? true : undefined))
  expect(readMany(await kvOf(follower))).toBe('')
  isSent = () => true
  await written
  await follower.group.readBarrier()
  expect(readMany(await kvOf(follower))).toBe('a'.repeat(ROWS))
})

/** What nodes of the first version said to each other. */
const FIRST_KINDS =
  'append appended heartbeat heartbeat-answer vote vote-answer snapshot propose transfer stand read read-answer'

test('while one node is older, nothing is said that it does not know, and reads are right', async () => {
  version = 1
  const kinds = new Set<string>()
  isSent = (message) => {
    kinds.add(message.kind)
    return true
  }
  await three()
  const first = await leader()
  await put(await kvOf(first), 'a', 'one')
  await new Promise((resolve) => setTimeout(resolve, 500))
  await first.group.readBarrier()
  expect(first.group.surelyLeads).toBe(false)
  expect([...kinds].filter((kind) => !FIRST_KINDS.split(' ').includes(kind))).toEqual([])
  // The last one is upgraded.
  version = VERSION
  await until(() => (first.group.surelyLeads ? true : undefined))
  expect(kinds).toContain('lease')
})

test('a node that meets an entry of a later release stops, and applies nothing of it', async () => {
  await three()
  const first = await leader()
  const older = nodes.find((node) => node !== first)!
  isSent = (message) => {
    if (message.kind !== 'append' || message.to !== older.id) return true
    const entries = message.entries.map((entry) => (entry.data.length > 0 ? { ...entry, version: VERSION + 1 } : entry))
    Object.assign(message, { entries })
    return true
  }
  const stopped = new Promise<string>((resolve) => {
    failed = ({ message }, node) => (node === older ? resolve(message) : expect.fail(message))
  })
  const before = older.group.applied
  await put(await kvOf(first), 'a', 'one')
  expect(await stopped).toMatch(/^entry \d+ was written by a later release: upgrade this node$/)
  expect(older.group.applied - before).toBeLessThan(2)
  expect(read(await kvOf(older), 'a')).toBeUndefined()
})

test('a commit that may still arrive is not said to be aborted', async () => {
  await three()
  const first = await leader()
  const other = nodes.find((node) => node !== first)!
  const both = [await kvOf(first), await kvOf(other)] as const
  let mark!: CommitMark
  const onCommitting = (given: CommitMark): void => void (mark = given)
  const txn = both[0].begin({
    isolation: 'read-committed',
    readOnly: false,
    pid: 1,
    lockTimeoutMs: () => 0,
    onCommitting,
  })
  txn.beginStatement()
  txn.put(rowKey('a'), Buffer.from('one'))
  const committed = txn.commit()
  const meanwhile = both.map((kv) => kv.isCommitted(mark))
  await committed
  await shows(other, 'a', 'one')
  expect(meanwhile).toEqual([undefined, undefined])
  for (const node of [first, other]) {
    const kv = await kvOf(node)
    expect([kv.isCommitted(mark), kv.isCommitted({ ...mark, key: rowKey('b') })]).toEqual([true, false])
  }
})

test('a late answer to a member that has started again since serves none of its reads', async () => {
  await three()
  nodes[0]!.group.campaign()
  const first = await leader()
  const follower = nodes.find((node) => node !== first)!
  await put(await kvOf(first), 'a', 'one')
  await shows(follower, 'a', 'one')
  let late: GroupMessage | undefined
  isSent = (message) => {
    if (message.kind === 'read-answer') late ??= message
    return message.to !== follower.id
  }
  follower.group.readBarrier().catch(() => {})
  await until(() => late)
  await put(await kvOf(first), 'a', 'two')
  follower.group.close()
  start(follower)
  const seen = follower.group.readBarrier().then(async () => read(await kvOf(follower), 'a'))
  // The leader is known before the answer comes.
  isSent = ({ kind, to }) => to !== follower.id || kind === 'heartbeat'
  await until(() => follower.group.leader)
  follower.group.receive(late!)
  await new Promise((resolve) => setTimeout(resolve, 50))
  isSent = () => true
  expect(await seen).toBe('two')
})
