/**
 * One store with the product's transactions, router and range services, over logs that know nothing of each other: each takes its
 * own time, refuses when the disk is full, and can lose its leader, who is then left in doubt about what was under way. Power fails,
 * clocks jump, and coordinators are replaced while the old ones go on. Meanwhile clients write, read, split and merge.
 */
import { WriteBatch } from '../../storage/engine/batch.ts'
import { type Engine, EngineError } from '../../storage/engine/engine.ts'
import { openMemoryEngine } from '../../storage/engine/memory.ts'
import { logIndex, term } from '../../storage/keys/brand.ts'
import type { Clock } from '../../storage/keys/clock.ts'
import { rangeSpan } from '../../storage/keys/map.ts'
import { loadRouter } from '../../storage/kv/cuts.ts'
import { openKv } from '../../storage/kv/open-kv.ts'
import { KvError } from '../../storage/range/errors.ts'
import type { RangeLog } from '../../storage/range/log.ts'
import { isWhole, readDirectory } from '../../storage/router/directory.ts'
import { noteKeyOf } from '../../storage/router/service.ts'
import { World } from '../sim/world.ts'
import { Clients, type Opened } from './clients.ts'

export interface Course {
  readonly events: number
  readonly acknowledged: number
  readonly reshapes: number
  readonly broken: readonly string[]
}

const STORM_MS = 2500
const HEALED_MS = 20_000
const CLIENTS = 5

const notLeader = (): KvError => new KvError({ kind: 'not-leader', leader: undefined })

/** A range's log, whoever leads it. */
interface Lane {
  term: number
  /** When the last entry will be written, or dropped. */
  busyUntil: number
  /** Entries that are under way. Some of the first are written even when their leader is gone. */
  waiting: { isLost: boolean; readonly makesRoom: boolean }[]
}

/** `roundsPercent`: how often commits may go in one step; the others go as beside an older node. */
export async function storm(seed: number, roundsPercent = 80): Promise<Course> {
  await loadRouter()
  const world = new World(seed)
  const { chance } = world
  const clients = new Clients(world)
  let engine = openMemoryEngine({ crashable: true, schedule: (run) => void world.after(0, run) })
  let lanes = new Map<number, Lane>()
  let isStormy = true
  let fullUntil = 0
  /** Grows when power fails: nothing of an earlier life goes on. */
  let life = 0
  /** The newest last. */
  let coordinators: Opened[] = []
  let isOpening = false
  let failure: unknown
  const fail = (error: unknown): void => {
    failure ??= error
  }

  function depose(lane: Lane): void {
    lane.term++
    for (const entry of lane.waiting.slice(chance.below(lane.waiting.length + 1))) entry.isLost = true
  }

  async function lead(id: number): Promise<RangeLog> {
    const lane = lanes.get(id) ?? lanes.set(id, { term: 0, busyUntil: 0, waiting: [] }).get(id)!
    const born = life
    const inOrder = (run: () => void): void => {
      const delay = chance.below(isStormy && chance.percent(5) ? 150 : 4)
      lane.busyUntil = Math.max(lane.busyUntil + 0.01, world.now + delay)
      world.after(lane.busyUntil - world.now, () => born === life && run())
    }
    depose(lane)
    const own = lane.term
    await new Promise<void>(inOrder)
    return {
      isReplicated: false,
      takesRounds: () => chance.percent(roundsPercent),
      role: () => (lane.term === own ? { kind: 'leader', term: term(own) } : { kind: 'follower', leader: undefined }),
      append(batch, done) {
        if (lane.term !== own) return done(notLeader(), logIndex(0))
        const copy = WriteBatch.from(batch.serialize())
        const { makesRoom } = batch
        const entry = { isLost: false, makesRoom }
        const answer = (error: Error | undefined): void =>
          done(lane.term === own ? error : new KvError({ kind: 'commit-unknown' }), logIndex(0))
        lane.waiting.push(entry)
        inOrder(() => {
          lane.waiting.shift()
          const isFull = world.now < fullUntil && (!makesRoom || chance.percent(20))
          // As the engine: what was given before the refusal was heard of is refused too.
          if (isFull) for (const behind of lane.waiting) behind.isLost ||= !behind.makesRoom
          if (entry.isLost || isFull) answer(new EngineError('disk-full', 'the disk is full'))
          else engine.writeThen(copy, 'synced', (error) => born === life && answer(error))
        })
      },
      readBarrier: () => undefined,
      changeReplicas: () => Promise.reject(notLeader()),
      close: async () => {},
    }
  }

  async function open(): Promise<void> {
    const born = life
    const clock: Clock = {
      now: world.wall,
      after: (milliseconds, then) => world.after(milliseconds, () => born === life && then()),
      random: world.random,
    }
    isOpening = true
    try {
      // As a node does: it leads the system range before it looks at the store. A whole store keeps its log when it is cut.
      const system = await lead(1)
      const kv = await openKv(engine, { clock, openLog: async (id) => (id === 1 ? system : await lead(id)) })
      const confirm = async (): Promise<void> => {
        if (system.role().kind !== 'leader') throw notLeader()
      }
      coordinators = [...coordinators.slice(-1), { kv, confirm }]
      isOpening = false
    } catch (error) {
      if (!(error instanceof KvError || error instanceof EngineError)) throw error
      world.after(20, () => born === life && void open().catch(fail))
    }
  }

  function powerCut(): void {
    life++
    engine = engine.crash()
    lanes = new Map()
    coordinators = []
    open().catch(fail)
  }

  function strike(): void {
    if (!isStormy) return
    const replace = (): void => void (isOpening || open().catch(fail))
    chance.pick([
      powerCut,
      powerCut,
      replace,
      () => {
        depose(chance.pick([...lanes.values()]))
        world.after(chance.below(100), replace)
      },
      () => {
        fullUntil = world.now + chance.below(150)
      },
      () => world.setClock(0, chance.below(20_000) - 10_000),
    ])()
    world.after(20 + chance.below(300), strike)
  }

  function client(): void {
    if (!isStormy) return
    const opened = chance.percent(80) ? coordinators.at(-1) : coordinators[0]
    let isWaiting = true
    const next = (): void => {
      if (isWaiting) world.after(1 + chance.below(30), client)
      isWaiting = false
    }
    // Who dies never answers.
    const born = life
    const watch = (): void => void (born === life ? isWaiting && world.after(50, watch) : next())
    watch()
    if (opened === undefined) next()
    else clients.act(opened).then(next, fail)
  }

  world.after(0, () => {
    open().catch(fail)
    for (let number = 0; number < CLIENTS; number++) client()
    world.after(100, strike)
  })
  await world.run(() => failure !== undefined, STORM_MS)
  isStormy = false
  fullUntil = 0
  let broken: readonly string[] | undefined
  world.after(2000, () => {
    open()
      .then(() => clients.judge(coordinators.at(-1)!))
      .then((found) => {
        broken = found
      }, fail)
  })
  await world.run(() => broken !== undefined || failure !== undefined, HEALED_MS)
  await world.run(() => failure !== undefined, 1000)
  const left = hasLeftovers(engine) ? ['something is left of a commit'] : []
  const { acknowledged, reshapes } = clients
  const found =
    failure === undefined ? [...(broken ?? ['somebody waits for ever']), ...left] : [String((failure as Error).stack)]
  return { events: world.events, acknowledged, reshapes, broken: found }
}

/** Anything but a note for each range that there is. */
export function hasLeftovers(engine: Engine): boolean {
  const directory = readDirectory(engine)
  const notes = isWhole(directory) ? [] : directory.ranges.map(({ id }) => noteKeyOf(id))
  const { from, to } = rangeSpan('')
  return [...engine.scanRaw('raft', from, to)].some(([key]) => !notes.includes(key))
}
