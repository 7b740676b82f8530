/**
 * What the coordinator knows of its cluster, as the planner wants it: nodes from the roster, holders from the directory and the ranges'
 * groups, wishes from the catalog, sizes from the holders, and rates from counters that are read again and again.
 *
 * Writes are counted for each range. Reads are counted for each table, and shared out evenly among its ranges: no read pays for this.
 */
import { contentsOf } from '../../../replication/placement/extents.ts'
import type { Limits, NodeFacts, Picture, RangeFacts } from '../../../replication/placement/picture.ts'
import { everyone } from '../../../replication/raft/members.ts'
import type { EmbeddedDatabase } from '../../../sql/embedded/database.ts'
import type { TableExtent } from '../../../sql/embedded/extents.ts'
import type { Job } from '../../../sql/session/nodes/sharding.ts'
import type { Key, NodeId, RangeId } from '../../../storage/keys/brand.ts'
import { type KeySpan, overlap } from '../../../storage/keys/map.ts'
import type { Kv, RangeState } from '../../../storage/kv/kv.ts'
import type { Wish } from '../../../storage/router/reshaping.ts'
import type { Roster } from '../members/roster.ts'
import type { Survey } from './survey.ts'

/** A rate has forgotten two thirds of its past after so long. */
const RATE_MS = 10_000
/** For so long a range stays where a person has put it, unless it comes to want more copies. */
const PINNED_MS = 3_600_000

export interface Settings {
  readonly isBalancing: boolean
  readonly limits: Limits
  readonly deadMs: number
  readonly youngMs: number
  /** Of a table that does not say. */
  readonly replicas: number
}

export interface CountedRange extends RangeFacts, KeySpan {
  readonly state: RangeState
  readonly tables: readonly string[]
  readonly border: Key | undefined
  /** Milliseconds a second that its writes have waited for its log. */
  readonly waitedMs: number
}
export interface Counted extends Picture {
  readonly ranges: readonly CountedRange[]
}

export interface InHand {
  readonly kind: Job['kind']
  /** Where it is to go. That counts before the directory has it, or the next plan would make up for the same lack again. */
  readonly wish?: Wish
}

/** Of a counter that may begin anew. */
class Rate {
  perSecond = 0
  #last: number | undefined

  /** Gives by how much it has grown. */
  read(count: number, ms: number): number {
    const grown = Math.max(0, count - (this.#last ?? count))
    this.#last = count
    this.perSecond += ((1000 * grown) / ms - this.perSecond) * (1 - Math.exp(-ms / RATE_MS))
    return grown
  }
}

interface Known {
  /** The left part of a split keeps its number, and is counted anew. */
  readonly to: Key
  /** Both by performance.now(). */
  changedAt: number
  wholeUntil: number
  bytes: number | undefined
  /** How many copies it wanted when last seen, and when that last grew, by Date.now(). */
  replicas?: number
  raisedAt?: number
  reads: number
  readonly writes: Rate
  readonly waited: Rate
}

export interface CensusOptions {
  readonly roster: Roster
  readonly survey: Survey
  readonly kv: Kv
  readonly database: EmbeddedDatabase
  settings(): Settings
  /** Called with what the ranges that a node leads have taken since the last count. */
  written(leader: NodeId, writes: number, waitedMs: number): void
}

export class Census {
  readonly #options: CensusOptions
  readonly #known = new Map<RangeId, Known>()
  #scans = new Map<Key, Rate>()
  #countedAt = performance.now()

  constructor(options: CensusOptions) {
    this.#options = options
  }

  /** Without the system range. */
  get #ranges(): readonly RangeState[] {
    return this.#options.kv.cuts.ranges().slice(1)
  }

  /** Its rates say little for a while. */
  changed(range: RangeState): void {
    this.#knownOf(range).changedAt = performance.now()
  }
  /** No key was found at which to halve it. */
  leaveWhole(range: RangeState, ms: number): void {
    this.#knownOf(range).wholeUntil = performance.now() + ms
  }

  #knownOf({ id, to }: RangeState): Known {
    const known = this.#known.get(id)
    if (known !== undefined && known.to <= to) return known
    const rates = { reads: 0, writes: new Rate(), waited: new Rate() }
    return this.#known.set(id, { to, changedAt: performance.now(), wholeUntil: 0, bytes: undefined, ...rates }).get(id)!
  }

  countRequests(): void {
    const { roster, database, written } = this.#options
    const ms = Math.max(1, performance.now() - this.#countedAt)
    this.#countedAt += ms
    const ranges = this.#ranges
    const extents = database.extents(this.#options.settings().replicas)
    const rates = new Map(extents.map(({ from }) => [from, this.#scans.get(from) ?? new Rate()]))
    this.#scans = rates
    for (const extent of extents) rates.get(extent.from)!.read(extent.scans(), ms)
    const contents = contentsOf(ranges, extents)
    const parts = new Map<TableExtent, number>()
    for (const extent of contents.flatMap((each) => each.extents)) parts.set(extent, (parts.get(extent) ?? 0) + 1)
    for (const [place, range] of ranges.entries()) {
      const known = this.#knownOf(range)
      const shares = contents[place]!.extents.map((extent) => rates.get(extent.from)!.perSecond / parts.get(extent)!)
      known.reads = shares.reduce((sum, share) => sum + share, 0)
      const [writes, waitedMs] = [
        known.writes.read(range.requests ?? 0, ms),
        known.waited.read(range.waitedMs ?? 0, ms),
      ]
      written(roster.placeOf(range).leader ?? roster.self, writes, waitedMs)
    }
    for (const id of this.#known.keys()) if (!ranges.some((range) => range.id === id)) this.#known.delete(id)
  }

  async measureRanges(): Promise<void> {
    const ranges = this.#ranges
    const known = ranges.map((range) => this.#knownOf(range))
    const sizes = await this.measure(ranges.map((range) => [range, range]))
    for (const [place, each] of known.entries()) each.bytes = sizes[place] ?? each.bytes
  }

  /** Undefined: no holder has answered. */
  async measure(parts: readonly (readonly [RangeState, KeySpan])[]): Promise<readonly (number | undefined)[]> {
    const holders = parts.map(([range]) => this.holderOf(range))
    const sizes: (number | undefined)[] = parts.map(() => undefined)
    const ask = async (node: NodeId): Promise<void> => {
      const places = [...parts.keys()].filter((place) => holders[place] === node)
      const spans = places.map((place) => parts[place]![1])
      const bytes = await this.#options.survey.bytes(node, spans)
      for (const [at, place] of places.entries()) sizes[place] = bytes?.[at]
    }
    await Promise.all([...new Set(holders)].filter((node) => node !== undefined).map(ask))
    return sizes
  }

  /** From its first table to its last, if it has any. What lies around that was dropped, and stays only for a snapshot or a backup. */
  inUse(range: RangeState): KeySpan | undefined {
    // No table has fewer copies than one: so the room for new tables, where dropped ones lie too, is left out.
    const { extents } = contentsOf([range], this.#options.database.extents(1))[0]!
    return extents[0] && overlap(range, { from: extents[0].from, to: extents.at(-1)!.to })
  }

  /** One that has all of it, and can be asked. */
  holderOf(range: RangeState): NodeId | undefined {
    const { roster } = this.#options
    const { members, leader } = roster.placeOf(range)
    return [roster.self, leader, ...members].find(
      (node) => node !== undefined && members.includes(node) && roster.isReady(node),
    )
  }

  /** `steps`: by the range that each has in hand. */
  picture(
    { isBalancing, limits, deadMs, youngMs, replicas: usual }: Settings,
    steps: ReadonlyMap<RangeId, InHand>,
  ): Counted {
    const { roster } = this.#options
    const nodes = this.#nodes(deadMs)
    const isAlive = (node: NodeId): boolean => nodes.some(({ id, state }) => id === node && state !== 'dead')
    const states = this.#ranges
    const contents = contentsOf(states, this.#extents(states))
    const now = performance.now()
    const ranges = states.map((state, place): CountedRange => {
      const { id, from, to, isAutomatic } = state
      const placement = steps.get(id)?.wish ?? state.placement
      const { extents, wish, border } = contents[place]!
      const known = this.#knownOf(state)
      const replicas = wish?.replicas ?? usual
      if (replicas > (known.replicas ?? replicas)) known.raisedAt = Date.now()
      known.replicas = replicas
      const byHandAt = placement?.byHandAt ?? Number.NEGATIVE_INFINITY
      const { members, leader, isSettled } = roster.placeOf(state)
      const holders = placement?.holders ?? everyone(roster.group.members)
      const meant = placement?.leader ?? roster.self
      return {
        id,
        from,
        to,
        state,
        tables: extents.flatMap(({ name }) => name ?? []),
        holders,
        leader: holders.includes(meant) && isAlive(meant) ? meant : leader,
        isPlaced: placement !== undefined,
        isLed: leader !== undefined,
        arriving: holders.filter((node) => !members.includes(node)),
        isBusy: !isSettled || steps.has(id) || state.isAwaited === true || known.bytes === undefined,
        isSplitting: steps.get(id)?.kind === 'split',
        isPinned: Date.now() < byHandAt + PINNED_MS && byHandAt >= (known.raisedAt ?? 0),
        isYoung: now - known.changedAt < youngMs,
        bytes: known.bytes ?? 0,
        writes: known.writes.perSecond,
        reads: known.reads,
        waitedMs: known.waited.perSecond,
        wish,
        border,
        hasBorder: border !== undefined,
        canBeHalved: now >= known.wholeUntil,
        // One that lies in no table is what a dropped one has left.
        isCutByHand: isAutomatic !== true && extents[0]?.name !== undefined && extents[0].from <= from,
      }
    })
    return { nodes, ranges, coordinator: roster.self, isBalancing, limits, replicas: usual }
  }

  #nodes(deadMs: number): readonly NodeFacts[] {
    const { roster } = this.#options
    const { draining = [] } = roster.agreement
    return [...roster.contacts()].map(([id, { name, host = '', region = '' }]) => {
      const state = roster.absentMs(id) >= deadMs ? 'dead' : roster.isReady(id) ? 'ready' : 'away'
      return { id, name, host, region, state, isDraining: draining.includes(id) }
    })
  }

  /** A table that is cut at the empty text, as alopex.kv_place() does it, begins there: no row lies before that. */
  #extents(ranges: readonly RangeState[]): readonly TableExtent[] {
    const starts = ranges.filter(({ label }) => label === '').map(({ from }) => from)
    return this.#options.database.extents(this.#options.settings().replicas).map((extent) => {
      const from = starts.find((key) => key > extent.from && key < extent.to)
      return from === undefined ? extent : { ...extent, from }
    })
  }
}
