/**
 * Where the rows of a distributed cluster can be read, as one node knows it. Raft's host writes it; readers only ask.
 *
 *     holdings    what this node's own store has whole, and how far each range's log is applied to it
 *     routes      on the node that coordinates: who has each range, and how far a copy must be to show every answered commit
 *
 * A copy may be read for a route when `has` says so. A holding keeps its span when its range is split, and so speaks for the new
 * range's rows until that has begun.
 *
 * Other threads ask through memory that they share with the one that writes. Spans change seldom, and each thread keeps a copy of
 * them; how far logs have come changes with every commit, and is read where it lies.
 */
import { deserialize, serialize } from 'node:v8'
import type { Key, NodeId, RangeId, Timestamp } from '../keys/brand.ts'
import { invariant } from '../keys/invariant.ts'
import type { KeySpan } from '../keys/map.ts'

export interface Holding extends KeySpan {
  readonly id: RangeId
}

export interface Listed extends Holding {
  /** Who has a copy; the leader first, where one is known. */
  readonly nodes: readonly NodeId[]
}

/** Plain data: it travels with reads and fragments. */
export interface Route extends Listed {
  /** Of the range's log. */
  readonly index: number
  /** Of the entry there, or of a later one. A copy that has an entry of that index and term may take it as committed. */
  readonly entryTerm?: number
  /** A range with a higher id was made later than this route: it has begun with all that the route asks for. */
  readonly lastId: number
  /** Of the coordinator that gave it. A later one knows nothing of its snapshots, and collects what they need. */
  readonly term?: number
  /** Versions above it may lie in a copy, and were never committed: no read is to see them. */
  readonly upTo?: Timestamp | undefined
}

/** As a route's index: no copy will do. */
export const NEVER = Number.MAX_SAFE_INTEGER

/** Node has these since version 20. */
type GrowingBuffer = SharedArrayBuffer & { grow?(bytes: number): void }
const GrowingBuffer = SharedArrayBuffer as new (bytes: number, options: { maxByteLength: number }) => GrowingBuffer

/** What another thread needs to ask: `new Whereabouts(memory)`. */
export interface WhereaboutsMemory {
  readonly counters: Int32Array
  readonly numbers: Float64Array
  readonly spans: GrowingBuffer
}

interface Spans {
  readonly holdings: readonly Holding[]
  readonly listed: readonly Listed[]
  readonly lastId: number
  readonly term: number
  /** The term of the last coordinator that has had versions removed here. */
  readonly purgedIn: number
  readonly isFollower?: boolean
}

// Places among the counters. The version is odd while spans and numbers are being laid out anew.
const VERSION = 0
const LOSSES = 1
const SPANS_BYTES = 2
/** One for each holding (applied), then three for each route (index, upTo, entryTerm). */
const NUMBERS_MAX = 1 << 15
const ROUTE_NUMBERS = 3
/** Only what is used takes memory. */
const SPANS_BYTES_MAX = 64 << 20
const NO_LIMIT = Number.POSITIVE_INFINITY

export class Whereabouts {
  #spans: Spans = { holdings: [], listed: [], lastId: 0, term: 0, purgedIn: 0 }
  /** For each route, the place of the holding of its own range where that covers it; else -1. */
  #own: readonly number[] = []
  #counters: Int32Array = new Int32Array(3)
  #numbers: Float64Array = new Float64Array(0)
  #memory: WhereaboutsMemory | undefined
  /** The version of `#spans`. */
  #seen = 0
  // Only on the thread that writes. `place`: among the numbers.
  readonly #applied = new Map<RangeId, { index: number; place?: number | undefined }>()
  readonly #needed = new Map<RangeId, { index: number; upTo: number; entryTerm: number; place?: number | undefined }>()

  /** With `memory` it shows what another thread writes. */
  constructor(memory?: WhereaboutsMemory) {
    if (memory !== undefined) this.#use(memory)
  }

  share(): WhereaboutsMemory {
    if (this.#memory !== undefined) return this.#memory
    const counters = new Int32Array(new SharedArrayBuffer(this.#counters.byteLength))
    counters.set(this.#counters)
    const numbers = new Float64Array(new SharedArrayBuffer(NUMBERS_MAX * 8))
    const memory = { counters, numbers, spans: new GrowingBuffer(0, { maxByteLength: SPANS_BYTES_MAX }) }
    this.#use(memory)
    this.#layOut(this.#spans)
    return memory
  }

  #use(memory: WhereaboutsMemory): void {
    this.#memory = memory
    this.#counters = memory.counters
    this.#numbers = memory.numbers
  }

  // ---- writing

  /** In place of those before; they may overlap. Called before rows of one that is left out are removed. */
  setHoldings(holdings: readonly Holding[]): void {
    const spans = new Map(holdings.map(({ id, from, to }) => [id, { id, from, to }]))
    const isLost = this.#spans.holdings.some(({ id, from, to }) => !covers(spans.get(id), { from, to }))
    for (const id of this.#applied.keys()) if (!spans.has(id)) this.#applied.delete(id)
    this.#layOut({ ...this.#spans, holdings: [...spans.values()] })
    if (isLost) Atomics.add(this.#counters, LOSSES, 1)
  }

  /** Before versions are removed here by order of the coordinator of that term. */
  setPurgedIn(term: number): void {
    if (term <= this.#spans.purgedIn) return
    this.#layOut({ ...this.#spans, purgedIn: term })
    Atomics.add(this.#counters, LOSSES, 1)
  }

  /** Only of a holding. Called for every batch of entries. */
  setApplied(id: RangeId, index: number): void {
    const applied = this.#applied.get(id)
    if (applied === undefined) {
      this.#applied.set(id, { index })
      return
    }
    const isLost = index < applied.index
    applied.index = index
    if (applied.place !== undefined) this.#numbers[applied.place] = index
    if (isLost) Atomics.add(this.#counters, LOSSES, 1)
  }

  /** In the order of their keys, without the system range, which every node has. None: this node does not coordinate. */
  setRoutes(listed: readonly Listed[], lastId: number, term = 0): void {
    const ids = new Set(listed.map(({ id }) => id))
    for (const id of this.#needed.keys()) if (id <= lastId && !ids.has(id)) this.#needed.delete(id)
    this.#layOut({
      ...this.#spans,
      listed: listed.map(({ id, from, to, nodes }) => ({ id, from, to, nodes })),
      lastId,
      term,
    })
  }

  /** True: this node's database is open while another one coordinates. A coordinator may be without routes too, for a moment. */
  setFollower(isFollower: boolean): void {
    this.#layOut({ ...this.#spans, isFollower })
  }

  /** Called before the range is among the routes, and before each of its commits is visible. */
  setNeeded(id: RangeId, index: number, upTo?: Timestamp, entryTerm = 0): void {
    const place = this.#needed.get(id)?.place
    this.#needed.set(id, { index, upTo: upTo ?? NO_LIMIT, entryTerm, place })
    if (place === undefined) return
    // Read in the other order: whoever finds a limit lifted finds the index from which that holds, and no term older than its entry's.
    this.#numbers[place + 2] = entryTerm
    this.#numbers[place] = index
    this.#numbers[place + 1] = upTo ?? NO_LIMIT
  }

  #layOut(spans: Spans): void {
    const count = spans.holdings.length + ROUTE_NUMBERS * spans.listed.length
    invariant(count <= NUMBERS_MAX, 'there are too many ranges')
    if (count > this.#numbers.length) this.#numbers = new Float64Array(count)
    Atomics.add(this.#counters, VERSION, 1)
    for (const each of [...this.#applied.values(), ...this.#needed.values()]) each.place = undefined
    let place = 0
    for (const { id } of spans.holdings) {
      const index = this.#applied.get(id)?.index ?? 0
      this.#applied.set(id, { index, place })
      this.#numbers[place++] = index
    }
    for (const { id } of spans.listed) {
      // Of a range whose log is not known yet, no copy will do.
      const { index = NEVER, upTo = NO_LIMIT, entryTerm = 0 } = this.#needed.get(id) ?? {}
      this.#needed.set(id, { index, upTo, entryTerm, place })
      this.#numbers[place++] = index
      this.#numbers[place++] = upTo
      this.#numbers[place++] = entryTerm
    }
    if (this.#memory !== undefined) {
      const bytes = serialize(spans)
      if (bytes.length > this.#memory.spans.byteLength) this.#memory.spans.grow!(bytes.length)
      new Uint8Array(this.#memory.spans).set(bytes)
      Atomics.store(this.#counters, SPANS_BYTES, bytes.length)
    }
    this.#take(spans, (Atomics.add(this.#counters, VERSION, 1) + 1) | 0)
  }

  #take(spans: Spans, version: number): void {
    const places = new Map(spans.holdings.map(({ id }, place) => [id, place]))
    this.#own = spans.listed.map((range) => {
      const place = places.get(range.id) ?? -1
      return spans.term >= spans.purgedIn && covers(spans.holdings[place], range) ? place : -1
    })
    this.#spans = spans
    this.#seen = version
  }

  // ---- asking

  /** Each cut to the span. They serve every snapshot that is in use when they are asked for. */
  routesIn({ from, to }: KeySpan): readonly Route[] {
    for (;;) {
      const { listed } = this.#spans
      const routes: Route[] = []
      for (let place = this.#firstBehind(from); place < listed.length && listed[place]!.from < to; place++)
        routes.push(this.#route(place, { from, to }))
      if (this.#isCurrent()) return routes
    }
  }

  /** The whole route. Undefined: the key is in the system range. */
  routeOf(key: Key): Route | undefined {
    for (;;) {
      const place = this.#firstBehind(key)
      const range = this.#spans.listed[place]
      const route = range !== undefined && range.from <= key ? this.#route(place, range) : undefined
      if (this.#isCurrent()) return route
    }
  }

  /** This node's store shows the route's span as the route asks. That may end at any time: ask again after reading. */
  has(route: Route): boolean {
    for (;;) {
      const { holdings, purgedIn } = this.#spans
      const serves = ({ id }: Holding, place: number): boolean =>
        id === route.id ? this.#numbers[place]! >= route.index : id > route.lastId && route.index !== NEVER
      let from: Key | undefined = (route.term ?? 0) < purgedIn ? undefined : route.from
      while (from !== undefined && from < route.to) {
        const next: Key = from
        from = holdings.find((each, place) => each.from <= next && each.to > next && serves(each, place))?.to
      }
      if (this.#isCurrent()) return from !== undefined
    }
  }

  /** The quick way: true only where the store shows the key as it lies. */
  isHere(key: Key): boolean {
    const place = this.#firstBehind(key)
    const range = this.#spans.listed[place]
    return (range === undefined || range.from > key || this.#isPlain(place)) && this.#isCurrent()
  }

  /** The same of every key of a span. */
  isAllHere({ from, to }: KeySpan): boolean {
    const { listed } = this.#spans
    for (let place = this.#firstBehind(from); place < listed.length && listed[place]!.from < to; place++)
      if (!this.#isPlain(place)) return false
    return this.#isCurrent()
  }

  /** Changes before rows of a holding go. Taken before `has`, and the same after reading: what was read is whole. */
  get losses(): number {
    return Atomics.load(this.#counters, LOSSES)
  }

  /** As of the last question. */
  get hasRoutes(): boolean {
    return this.#spans.listed.length > 0
  }

  /** As of the last question. */
  get isFollower(): boolean {
    return this.#spans.isFollower === true
  }

  /** The place of the first route that ends behind the key. */
  #firstBehind(key: Key): number {
    const { listed } = this.#spans
    let low = 0
    for (let high = listed.length; low < high;) {
      const middle = (low + high) >> 1
      if (listed[middle]!.to > key) high = middle
      else low = middle + 1
    }
    return low
  }

  #route(place: number, span: KeySpan): Route {
    const { holdings, listed, lastId, term } = this.#spans
    const { id, from, to, nodes } = listed[place]!
    const [isCutBelow, isCutAbove] = [from < span.from, to > span.to]
    const needed = holdings.length + ROUTE_NUMBERS * place
    const upTo = this.#numbers[needed + 1]!
    return {
      id,
      from: isCutBelow ? span.from : from,
      to: isCutAbove ? span.to : to,
      nodes,
      index: this.#numbers[needed]!,
      entryTerm: this.#numbers[needed + 2]!,
      lastId,
      term,
      upTo: upTo === NO_LIMIT ? undefined : (upTo as Timestamp),
    }
  }

  #isPlain(place: number): boolean {
    const numbers = this.#numbers
    const own = this.#own[place]!
    const needed = this.#spans.holdings.length + ROUTE_NUMBERS * place
    return own >= 0 && numbers[needed + 1] === NO_LIMIT && numbers[own]! >= numbers[needed]!
  }

  /** False: what was just read went by old spans, and this has fetched the new ones. */
  #isCurrent(): boolean {
    if (Atomics.load(this.#counters, VERSION) === this.#seen) return true
    for (;;) {
      const version = Atomics.load(this.#counters, VERSION)
      if (version % 2 !== 0) continue
      const bytes = new Uint8Array(this.#memory!.spans, 0, Atomics.load(this.#counters, SPANS_BYTES)).slice()
      if (Atomics.load(this.#counters, VERSION) !== version) continue
      this.#take(deserialize(bytes) as Spans, version)
      return false
    }
  }
}

const covers = (outer: KeySpan | undefined, { from, to }: KeySpan): boolean =>
  outer !== undefined && outer.from <= from && outer.to >= to
