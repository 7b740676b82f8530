/**
 * Three nodes with the product's log, ranges and transactions in a storm: messages are lost, doubled and late, networks are cut one
 * way, disks are slow, nodes stand still or lose power with all that was not synced, clocks jump, and voters change. Meanwhile clients write and
 * read registers on whoever says that it leads, and what they saw must be linearizable. Then everything heals: the nodes must
 * serve within seconds, and have the same in the end.
 */

import { EntryStore } from '../../replication/log/entry-store.ts'
import { Group, type GroupMessage } from '../../replication/log/group.ts'
import { NO_MEMBERS } from '../../replication/raft/members.ts'
import { NO_DATA } from '../../replication/raft/message.ts'
import { decodeFrame, encodeFrame } from '../../replication/transport/frames.ts'
import { VERSION } from '../../replication/transport/version.ts'
import { type MemoryEngine, openMemoryEngine } from '../../storage/engine/memory.ts'
import { type Key, logIndex, type NodeId, nodeId, timestamp } from '../../storage/keys/brand.ts'
import type { Clock } from '../../storage/keys/clock.ts'
import { rowKeyPrefix } from '../../storage/keys/map.ts'
import type { Kv } from '../../storage/kv/kv.ts'
import { openKv } from '../../storage/kv/open-kv.ts'
import { openMachine } from '../../storage/range/machine.ts'
import { findWrongKey, type Operation } from '../check/linearizable.ts'
import { World } from './world.ts'

/** Mistakes that a storm has to find, or it would find nothing. */
export type Mistake =
  'a disk that forgets what it has synced' | 'reads that nobody confirms' | 'a vote that is not kept'

export interface Course {
  readonly events: number
  readonly operations: number
  readonly answered: number
  /** What must not be. */
  readonly wrong: string | undefined
}

const STORM_MS = 10_000
const CLIENTS = 4
/** Then clients turn to new ones, so that a register's history stays short. */
const REGISTER_MS = 4000
/** "It must serve again", after everything has healed. */
const HEALED_MS = 20_000

interface Node {
  readonly id: NodeId
  engine: MemoryEngine
  group: Group
  kv: Promise<Kv> | undefined
  isUp: boolean
}
type Seen = Operation<number> & { readonly key: string }

export async function storm(seed: number, mistake?: Mistake): Promise<Course> {
  const world = new World(seed)
  const { chance } = world
  const nodes: Node[] = []
  let isStormy = false
  let cut: (from: NodeId, to: NodeId) => boolean = () => false
  let failure: string | undefined
  const seen: Seen[] = []
  /** For whom a node has voted, by node and term. */
  const votes = new Map<string, NodeId>()

  const clock: Clock = {
    now: world.wall,
    after: (milliseconds, then) => world.after(milliseconds, then),
    random: world.random,
  }
  const engineOf = (id: NodeId): MemoryEngine => {
    const schedule = (run: () => void) => {
      const isSlow = isStormy && chance.percent(1)
      world.after(isSlow ? chance.below(2000) : chance.below(3), run, id)
    }
    return openMemoryEngine({ crashable: true, schedule })
  }

  function start(node: Node): void {
    const { id, engine } = node
    const machine = openMachine(engine, 'range/1', () => {})
    const store = EntryStore.open(engine, machine.appliedIndex())!
    if (mistake === 'a vote that is not kept') Object.assign(store.state, { votedFor: undefined })
    node.isUp = true
    node.kv = undefined
    const group = new Group(
      {
        id,
        engine,
        clock,
        machine,
        timing: { electionMinMs: 1000, electionMaxMs: 2000, heartbeatMs: 150 },
        version: () => VERSION,
        send: (message) => node.group === group && send(node, message),
        roleChanged() {
          node.kv = undefined
        },
        copyNeeded: () => {},
        replaced: () => {},
        failed(error) {
          failure = `node ${id} failed: ${error.message}`
        },
      },
      store,
    )
    node.group = group
  }

  function send(from: Node, message: GroupMessage): void {
    if (from.isUp && message.kind === 'vote-answer' && message.isGranted && !message.isTrial) voted(from, message)
    if (!from.isUp || cut(from.id, message.to) || (isStormy && chance.percent(2))) return
    // As bytes, as over a wire.
    const bytes = Buffer.concat(encodeFrame(message)).subarray(4)
    const isDoubled = isStormy && chance.percent(1)
    for (let copy = 0; copy <= (isDoubled ? 1 : 0); copy++) {
      const isLate = isStormy && chance.percent(3)
      const arrive = () => {
        const to = nodes.find(({ id }) => id === message.to)!
        if (to.isUp) to.group.receive(decodeFrame(bytes) as GroupMessage)
      }
      world.after(1 + chance.below(isLate ? 1500 : 4), arrive, message.to)
    }
  }

  /** Power is likely to fail just then, briefly: chance alone would seldom find that moment. */
  function voted(node: Node, { term, to }: GroupMessage): void {
    const ballot = `node ${node.id} in term ${term}`
    if ((votes.get(ballot) ?? to) !== to) failure = `${ballot} has voted twice`
    votes.set(ballot, to)
    if (isStormy && chance.percent(30)) world.after(0, () => node.isUp && crash(node, 0), node.id)
  }

  /** Power fails: only what an fsync covered is left. */
  function crash(node: Node, down = chance.below(3000)): void {
    node.isUp = false
    node.group.close()
    node.engine = node.engine.crash()
    if (mistake === 'a disk that forgets what it has synced') forget(node.engine)
    world.after(down, () => start(node), node.id)
  }

  function strike(): void {
    if (!isStormy) return
    const node = chance.percent(50)
      ? (nodes.find(({ group }) => group.role === 'leader') ?? nodes[0]!)
      : chance.pick(nodes)
    const faults = [
      () => node.isUp && crash(node),
      () => world.standStill(node.id, chance.below(4000)),
      () => {
        cut = (from, to) => from === node.id || to === node.id
      },
      () => {
        cut = (from) => from === node.id
      },
      () => {
        cut = (_, to) => to === node.id
      },
      () => world.setClock(node.id, chance.below(20_000) - 10_000),
      () => node.group.transfer(chance.pick(nodes).id),
      // Two stand for election at once.
      () => {
        const others = nodes.filter((other) => other !== node && other.isUp)
        for (const { id, group } of others) world.after(0, () => group.lost(node.id), id)
        if (node.isUp) crash(node, 0)
        for (const { id, group } of others) world.after(1, () => group.campaign(), id)
      },
      // A voter loses its vote, or gets it back.
      () => {
        const { id } = chance.pick(nodes)
        const kind = node.group.members.voters.has(id) ? 'learner' : 'voter'
        if (node.group.role === 'leader')
          node.group.changeMembers({ steps: [{ kind, node: id }], transition: 'auto' }, NO_DATA)
      },
    ]
    chance.pick(faults)()
    world.after(
      chance.below(3000),
      () => {
        cut = () => false
      },
      0,
    )
    world.after(300 + chance.below(2500), strike, 0)
  }

  // ── Clients ──────────────────────────────────────────────────────────────────────────────────────────────────────

  /** What follows happens there, by that node's clock, once it does not stand still. */
  const reach = ({ id }: Node): Promise<void> => new Promise((resolve) => void world.after(1, resolve, id))

  /** Opened anew when the node begins to lead. */
  function kvOf(node: Node): Promise<Kv> {
    const kv = (node.kv ??= openKv(node.engine, { clock, openLog: node.group.openLog }))
    kv.catch(() => {
      if (node.kv === kv) node.kv = undefined
    })
    return kv
  }

  let value = 0
  async function ask(client: number): Promise<void> {
    const node = chance.pick(nodes.filter(({ group, isUp }) => isUp && group.role === 'leader'))
    if (node === undefined) return
    const name = `${Math.floor(world.now / REGISTER_MS)}.${client % 2}`
    const called = world.now
    const { group } = node
    await reach(node)
    if (group.logRole.kind !== 'leader') return
    const kv = await kvOf(node)
    if (chance.percent(50)) {
      const written = ++value
      const operation = { key: name, called, answered: Number.POSITIVE_INFINITY, step: (_: number): number => written }
      seen.push(operation)
      await put(kv, name, written)
      operation.answered = world.now
    } else {
      if (mistake !== 'reads that nobody confirms' && !group.surelyLeads) await group.readBarrier()
      const found = read(kv, name)
      seen.push({ key: name, called, answered: world.now, step: (state) => (state === found ? state : undefined) })
    }
  }
  function client(number: number): void {
    if (!isStormy) return
    const again = () => {
      world.after(20 + chance.below(100), () => client(number), 0)
    }
    // A node that dies never answers: the client turns to another one.
    let isWaiting = true
    const next = () => {
      if (isWaiting) again()
      isWaiting = false
    }
    world.after(3000, next, 0)
    ask(number).then(next, next)
  }

  // ── The run ──────────────────────────────────────────────────────────────────────────────────────────────────────

  for (const id of [1, 2, 3].map(nodeId)) nodes.push({ id, engine: engineOf(id), isUp: false } as unknown as Node)
  let founded = 0
  for (const { engine } of nodes) {
    const batch = engine.createBatch()
    EntryStore.found(batch, { ...NO_MEMBERS, voters: new Set(nodes.map((node) => node.id)) }, new Map())
    openMachine(engine, 'range/1', () => {}).apply(logIndex(1), [batch], () => {
      void engine.write(engine.createBatch(), 'synced').then(() => founded++)
    })
  }
  await world.run(() => founded === 3, 1000)
  world.after(
    0,
    () => {
      if (mistake === 'a disk that forgets what it has synced') for (const { engine } of nodes) forget(engine)
      isStormy = true
      for (const node of nodes) start(node)
      for (let number = 0; number < CLIENTS; number++) client(number)
      world.after(2000, strike, 0)
    },
    0,
  )
  await world.run(() => failure !== undefined, STORM_MS)

  isStormy = false
  cut = () => false
  for (const { id } of nodes) world.standStill(id, 0)
  let healed: boolean | undefined
  const tryAgain = (): void => {
    const leader = nodes.find(({ group }) => group.logRole.kind === 'leader')
    const again = () => {
      world.after(100, tryAgain, 0)
    }
    if (leader === undefined) {
      again()
      return
    }
    kvOf(leader)
      .then((kv) => put(kv, 'healed', 1))
      .then(() => {
        healed = true
      }, again)
  }
  world.after(0, tryAgain, 0)
  await world.run(() => healed === true || failure !== undefined, HEALED_MS)
  if (healed !== true) failure ??= 'the nodes do not serve again'
  else {
    const applied = () => new Set(nodes.map(({ group, isUp }) => (isUp ? group.applied : -1)))
    if (!(await world.run(() => applied().size === 1 && !applied().has(-1), HEALED_MS)))
      failure = 'a node lags for ever'
  }
  if (failure === undefined) {
    const names = [...new Set(seen.map(({ key }) => key))]
    const states = nodes.map(({ engine }) => names.map((name) => newest(engine, name)).join())
    if (new Set(states).size > 1) failure = `the nodes differ: ${states.join(' | ')}`
  }
  const wrongKey = findWrongKey(seen, 0)
  if (wrongKey !== undefined) {
    const story = seen.filter(({ key }) => key === wrongKey)
    failure ??= `register ${wrongKey} is not linearizable:\n${story.map(tell).join('\n')}`
  }
  for (const { group } of nodes) group.close()
  const answered = seen.filter((operation) => operation.answered < Number.POSITIVE_INFINITY).length
  return { events: world.events, operations: seen.length, answered, wrong: failure }
}

const tell = ({ called, answered, step }: Seen): string => {
  const [fromNothing, fromOther] = [step(0), step(-1)]
  return `  ${called} to ${answered}: ${fromNothing !== undefined && fromNothing === fromOther ? `write ${fromNothing}` : 'read'}`
}

const rowKey = (name: string): Key => `${rowKeyPrefix(5, 1)}${name}` as Key

async function put(kv: Kv, name: string, value: number): Promise<void> {
  const txn = kv.begin({ isolation: 'read-committed', readOnly: false, pid: 1, lockTimeoutMs: () => 0 })
  txn.beginStatement()
  await txn.lock(rowKey(name), 'update', 'wait')
  txn.put(rowKey(name), Buffer.from(`${value}`))
  await txn.commit()
}
/** 0: never written. */
function read(kv: Kv, name: string): number {
  const found = kv.get(rowKey(name))
  return found === undefined ? 0 : Number(found.buffer.toString('latin1', found.start, found.end))
}
const newest = (engine: MemoryEngine, name: string): string => {
  const found = engine.get(rowKey(name), timestamp(Number.MAX_SAFE_INTEGER))
  return found === undefined ? '' : found.buffer.toString('latin1', found.start, found.end)
}

function forget(engine: MemoryEngine): void {
  const writeThen = engine.writeThen.bind(engine)
  engine.writeThen = (batch, _, done) => writeThen(batch, 'buffered', done)
}
