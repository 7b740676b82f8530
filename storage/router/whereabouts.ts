/**
 * Where the rows of a distributed cluster can be read, as one node knows it. Raft's host writes it; readers only ask.
 *
 *     holdings    what this node's own store has whole, and how far each range's log is applied to it
 *     routes      on the node that coordinates: who has each range, and how far a copy must be to show every answered commit
 *
 * A copy may be read for a route when `has` says so. A holding keeps its span when its range is split, and so speaks for the new
 * range's rows until that has begun.
 */
import type { NodeId, RangeId, Timestamp } from '../keys/brand.ts'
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
  /** A range with a higher id was made later than this route: it has begun with all that the route asks for. */
  readonly lastId: number
  /** Versions above it may lie in a copy, and were never committed: no read is to see them. */
  readonly upTo?: Timestamp | undefined
}

export class Whereabouts {
  #holdings: readonly Holding[] = []
  readonly #applied = new Map<RangeId, number>()
  #listed: readonly Listed[] = []
  #lastId = 0
  readonly #needed = new Map<RangeId, Pick<Route, 'index' | 'upTo'>>()

  /** In place of those before; they may overlap. Called before rows of one that is left out are removed. */
  setHoldings(holdings: readonly Holding[]): void {
    this.#holdings = holdings
    for (const id of this.#applied.keys()) if (!holdings.some((each) => each.id === id)) this.#applied.delete(id)
  }

  /** Only of a holding. Called for every batch of entries. */
  setApplied(id: RangeId, index: number): void {
    this.#applied.set(id, index)
  }

  /** In the order of their keys, without the system range, which every node has. None: this node does not coordinate. */
  setRoutes(listed: readonly Listed[], lastId: number): void {
    this.#listed = listed
    this.#lastId = lastId
    for (const id of this.#needed.keys())
      if (id <= lastId && !listed.some((each) => each.id === id)) this.#needed.delete(id)
  }

  /** Called before the range is among the routes, and before each of its commits is visible. */
  setNeeded(id: RangeId, index: number, upTo?: Timestamp): void {
    this.#needed.set(id, { index, upTo })
  }

  /** Each cut to the span. They serve every snapshot that is in use when they are asked for. */
  routesIn({ from, to }: KeySpan): readonly Route[] {
    return this.#listed
      .filter((range) => range.from < to && range.to > from)
      .map((range) => ({
        ...range,
        ...this.#needed.get(range.id)!,
        from: range.from > from ? range.from : from,
        to: range.to < to ? range.to : to,
        lastId: this.#lastId,
      }))
  }

  /** This node's store shows the route's span as the route asks. That may end at any time: ask again after reading. */
  has(route: Route): boolean {
    const serves = ({ id }: Holding): boolean =>
      id === route.id ? (this.#applied.get(id) ?? 0) >= route.index : id > route.lastId
    for (let from = route.from; from < route.to; ) {
      const next = this.#holdings.find((each) => each.from <= from && each.to > from && serves(each))
      if (next === undefined) return false
      from = next.to
    }
    return true
  }
}
