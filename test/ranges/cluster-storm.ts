/**
 * Three or five nodes with the product's transactions, router, and a Raft group for each range. They begin as one node, which the others join.
 * Messages are lost, doubled and late, networks are cut, nodes stand still or lose power, and single ranges get other leaders.
 * Meanwhile clients write, read, split and merge. Among five nodes ranges move too, and logs are so short that members need copies.
 * When all has healed, a range's holders must have the same versions, and nobody else any, nor a log too many.
 */
import { EntryStore } from '../../replication/log/entry-store.ts'
import { Group, type GroupMessage } from '../../replication/log/group.ts'
import { NO_MEMBERS } from '../../replication/raft/members.ts'
import { foundRanges, RangeGroups, type RangeMessage } from '../../replication/ranges/ranges.ts'
import { decodeFrame, encodeFrame } from '../../replication/transport/frames.ts'
import { VERSION } from '../../replication/transport/version.ts'
import { type MemoryEngine, openMemoryEngine } from '../../storage/engine/memory.ts'
import { rowsOf } from '../../storage/engine/page.ts'
import { key, logIndex, type NodeId, nodeId, timestamp } from '../../storage/keys/brand.ts'
import type { Clock } from '../../storage/keys/clock.ts'
import { type KeySpan, rangeSpan } from '../../storage/keys/map.ts'
import { loadRouter } from '../../storage/kv/cuts.ts'
import { openKv } from '../../storage/kv/open-kv.ts'
import { KvError } from '../../storage/range/errors.ts'
import { openMachine } from '../../storage/range/machine.ts'
import { readDirectory, readEntries } from '../../storage/router/directory.ts'
import { withFarRanges } from '../../storage/router/far/far.ts'
import { answerRead, askInTurn, type Read } from '../../storage/router/far/reads.ts'
import { Whereabouts } from '../../storage/router/whereabouts.ts'
import { World } from '../sim/world.ts'
import { Clients, type Opened } from './clients.ts'
import { type Course, hasLeftovers } from './storm.ts'

const STORM_MS = 10_000
const HEALED_MS = 30_000
const CLIENTS = 4
const TIMING = { electionMinMs: 600, electionMaxMs: 1200, heartbeatMs: 150 }

interface Node {
  readonly id: NodeId
  engine: MemoryEngine
  /** Undefined while it is down. */
  life:
    | {
        readonly system: Group
        readonly ranges: RangeGroups
        readonly whereabouts: Whereabouts
        opened: Opened | undefined
      }
    | undefined
}

export async function clusterStorm(seed: number): Promise<Course & { readonly moves: number }> {
  await loadRouter()
  const world = new World(seed)
  const { chance } = world
  const clients = new Clients(world)
  const movesRanges = seed % 2 === 0
  const ids = (movesRanges ? [1, 2, 3, 4, 5] : [1, 2, 3]).map(nodeId)
  let isStormy = false
  let moves = 0
  let isCut: (from: NodeId, to: NodeId) => boolean = () => false
  let failure: unknown
  const fail = (error: unknown): void => {
    failure ??= error
  }
  const nodes = ids.map((id): Node => {
    const schedule = (run: () => void) =>
      void world.after(chance.below(isStormy && chance.percent(1) ? 300 : 2), run, id)
    return { id, engine: openMemoryEngine({ crashable: true, schedule }), life: undefined }
  })

  function send(from: NodeId, to: NodeId, message: GroupMessage | RangeMessage): void {
    if (isCut(from, to) || (isStormy && chance.percent(1))) return
    const bytes = Buffer.concat(encodeFrame(message)).subarray(4)
    const arrive = (): void => {
      const { life } = nodes[to - 1]!
      const arrived = decodeFrame(bytes) as typeof message
      if ('range' in arrived) life?.ranges.receive(arrived, from)
      else life?.system.receive(arrived)
    }
    for (let copies = isStormy && chance.percent(1) ? 2 : 1; copies > 0; copies--)
      world.after(1 + chance.below(isStormy && chance.percent(1) ? 500 : 2), arrive, to)
  }

  /** As server/cluster/node.ts puts them together. */
  function start(node: Node): void {
    const { id, engine } = node
    const isAlive = (): boolean => node.life === life
    const clock: Clock = {
      now: world.wall,
      after: (milliseconds, then) => world.after(milliseconds, () => isAlive() && then(), id),
      random: world.random,
    }
    const whereabouts = new Whereabouts()
    const readAt = (to: NodeId, read: Read) => {
      const holder = nodes[to - 1]!
      const isReached = holder.life !== undefined && !isCut(id, to) && !isCut(to, id)
      return isReached ? answerRead(holder.engine, holder.life!.whereabouts, read) : undefined
    }
    let turn = Promise.resolve()
    let wanted = 0
    const reopen = (): void => {
      const own = ++wanted
      const closing = life.opened
      life.opened = undefined
      const open = async (): Promise<void> => {
        await closing?.kv.close()
        if (!isAlive() || own !== wanted || system.logRole.kind !== 'leader') return
        const far = withFarRanges(engine, { whereabouts, ask: askInTurn(readAt), clock })
        const kv = await openKv(far, { clock, openLog: life.ranges.openLog })
        const confirm = async (): Promise<void> => {
          if (!system.surelyLeads) await system.readBarrier()
          if (own !== wanted) throw new KvError({ kind: 'not-leader', leader: undefined })
        }
        if (own === wanted) life.opened = { kv, confirm }
        else await kv.close()
      }
      turn = turn.then(open).catch((error: unknown) => {
        if (error instanceof KvError) clock.after(100, () => own === wanted && reopen())
        else if (isAlive()) fail(error)
      })
    }
    const unexpected = (): void => fail(new Error('no store is copied whole here'))
    const machine = openMachine(engine, 'range/1', () => {})
    const common = { id, engine, clock, timing: TIMING, copyNeeded: unexpected, failed: fail }
    const store = EntryStore.open(engine, machine.appliedIndex())!
    if (seed % 4 === 0) store.keptBytes = 2000
    const system: Group = new Group(
      {
        ...common,
        machine,
        version: () => VERSION,
        send: (message) => isAlive() && send(id, message.to, message),
        roleChanged() {
          life.ranges.systemChanged()
          reopen()
        },
        applied: () => life.ranges.systemApplied(),
        copyNeeded: (from) => void life.ranges.fetchSystem(from),
        replaced: unexpected,
      },
      store,
    )
    const ranges = new RangeGroups({
      ...common,
      system,
      whereabouts,
      ...(seed % 4 === 0 && { keptBytes: 2000 }),
      send: (to, message) => isAlive() && send(id, to, message),
      awaited: () => new Set(),
      version: () => VERSION,
      waitMs: () => (movesRanges ? 1500 : 3000),
      resign: reopen,
      beginAnew(write) {
        node.life = undefined
        system.close()
        life.ranges.close()
        write().then(() => world.after(0, () => start(node), id), fail)
      },
    })
    const life: NonNullable<Node['life']> = { system, ranges, whereabouts, opened: undefined }
    node.life = life
  }

  function crash(node: Node): void {
    const { life } = node
    if (life === undefined) return
    node.life = undefined
    life.system.close()
    life.ranges.close()
    // Once those who waited there have heard that their groups are closed.
    const losePower = (): void => {
      const dead = node.engine
      node.engine = dead.crash()
      // Its clients are still refused here, and hand their locks on.
      dead.newest = () => undefined
    }
    world.after(0, losePower, 0)
    for (const other of nodes)
      world.after(1, () => [other.life?.system, other.life?.ranges].map((each) => each?.lost(node.id)), other.id)
    world.after(1 + chance.below(movesRanges && chance.percent(30) ? 5000 : 1500), () => start(node), node.id)
  }

  const coordinating = (): readonly Node[] => nodes.filter(({ life }) => life?.opened !== undefined)

  function strike(): void {
    if (!isStormy) return
    const node = (chance.percent(40) ? coordinating()[0] : undefined) ?? chance.pick(nodes)
    const cut = (how: typeof isCut) => () => {
      isCut = how
      world.after(chance.below(1500), () => (isCut = () => false), 0)
    }
    chance.pick([
      () => crash(node),
      () => crash(node),
      () => world.standStill(node.id, chance.below(2000)),
      cut((from, to) => from === node.id || to === node.id),
      cut((from) => from === node.id),
      () => world.setClock(node.id, chance.below(20_000) - 10_000),
      () => node.life?.system.transfer(chance.pick(ids)),
      () => node.life?.ranges.groupOf(chance.pick(readDirectory(node.engine).ranges).id)?.transfer(chance.pick(ids)),
    ])()
    world.after(200 + chance.below(1500), strike, 0)
  }

  function move(): void {
    if (!isStormy) return
    for (const { id, life } of coordinating()) {
      const { cuts } = life!.opened!.kv
      const holders = ids.toSorted(() => chance.below(3) - 1).slice(0, chance.pick([1, 2, 3, 3, 3, 3, 4]))
      const wish = { holders, leader: chance.percent(60) ? holders[0] : undefined }
      const place = (): void =>
        void cuts.place(chance.pick(cuts.ranges().slice(1)).id, wish).then(
          (isNew) => (moves += Number(isNew)),
          (error: unknown) => error instanceof KvError || fail(error),
        )
      world.after(0, place, id)
    }
    world.after(100 + chance.below(1500), move, 0)
  }

  function client(): void {
    if (!isStormy) return
    let isWaiting = true
    const next = (): void => {
      if (isWaiting) world.after(20 + chance.below(150), client, 0)
      isWaiting = false
    }
    // Who dies never answers.
    world.after(1500, next, 0)
    const node = chance.pick(coordinating()) as Node | undefined
    const act = (): void =>
      void (node?.life?.opened === undefined ? next() : clients.act(node.life.opened).then(next, fail))
    world.after(1, act, node?.id ?? 0)
  }

  // Each begins with a copy of the first node's store. All vote in the system range; in the tables' they have yet to join.
  let founded = 0
  for (const { engine } of nodes) {
    const batch = engine.createBatch()
    foundRanges(batch, engine, { ...NO_MEMBERS, voters: new Set([ids[0]!]) })
    EntryStore.found(batch, { ...NO_MEMBERS, voters: new Set(ids) }, new Map())
    openMachine(engine, 'range/1', () => {}).apply(logIndex(1), [batch], () => {
      void engine.write(engine.createBatch(), 'synced').then(() => founded++)
    })
  }
  await world.run(() => founded === nodes.length, 1000)
  for (const node of nodes) world.after(0, () => start(node), node.id)
  world.after(
    1,
    () => {
      isStormy = true
      for (let number = 0; number < CLIENTS; number++) client()
      world.after(1000 + chance.below(1500), strike, 0)
      if (movesRanges) move()
    },
    0,
  )
  await world.run(() => failure !== undefined, STORM_MS)

  isStormy = false
  isCut = () => false
  let broken: readonly string[] | undefined
  const judge = (): void => {
    const [node] = coordinating()
    const again = (error?: unknown): void =>
      error === undefined || error instanceof KvError ? void world.after(200, judge, 0) : fail(error)
    if (node === undefined) again()
    else clients.judge(node.life!.opened!).then((found) => (broken = found), again)
  }
  world.after(3000, judge, 0)
  await world.run(() => broken !== undefined || failure !== undefined, HEALED_MS)
  let unrest = 'somebody waits for ever' as string | undefined
  for (let tries = 0; tries < 40 && broken !== undefined && unrest !== undefined; tries++) {
    await world.run(() => failure !== undefined, 500)
    unrest = unrestOf(nodes)
  }
  for (const { life } of nodes) for (const each of [life?.system, life?.ranges]) each?.close()
  const { acknowledged, reshapes } = clients
  const found =
    failure === undefined
      ? [...(broken ?? []), ...(unrest === undefined ? [] : [unrest])]
      : [String((failure as Error).stack)]
  return { events: world.events, acknowledged, reshapes, moves, broken: found }
}

/** What is not as it must be when all has come to rest. */
function unrestOf(nodes: readonly Node[]): string | undefined {
  const { ranges } = readDirectory(nodes[0]!.engine)
  const holds = ({ id }: Node, { placement }: (typeof ranges)[number]) => placement?.holders.includes(id) ?? true
  for (const range of ranges) {
    if (range.placement !== undefined && range.placement.settledAt === undefined) return 'a range is still moving'
    const copies = nodes.filter((node) => holds(node, range)).map(({ engine }) => versionsOf(engine, range))
    if (new Set(copies).size > 1) return 'the nodes differ'
    if (nodes.some((node) => !holds(node, range) && versionsOf(node.engine, range) !== '')) return 'rows are left'
  }
  for (const node of nodes) {
    const { engine, life } = node
    const debts = rangeSpan('debt/')
    if (hasLeftovers(engine) || [...engine.scanRaw('state', debts.from, debts.to)].length > 0)
      return 'something is left of a commit'
    if (readEntries(engine).length > ranges.length) return 'a merged range is still there'
    const logs = new Set(Array.from(engine.scanRaw('raft', key('g1'), key('h')), ([name]) => name.split('/')[0]))
    if (logs.size !== ranges.slice(1).filter((range) => holds(node, range)).length) return 'a log too many'
    if (!nodes.every(({ id }) => life?.ranges.votes(id))) return 'a range lacks a voter'
  }
  return undefined
}

function versionsOf(engine: MemoryEngine, { from, to }: KeySpan): string {
  const scanner = engine.scan({ from, to, at: timestamp(Number.MAX_SAFE_INTEGER), versions: true })
  const versions: string[] = []
  for (let page = scanner.next(1024); page !== undefined; page = scanner.next(1024))
    for (const row of rowsOf(page)) versions.push(`${row.key}@${row.timestamp}`)
  return versions.join()
}
