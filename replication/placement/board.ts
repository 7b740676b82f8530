/**
 * The planner's working copy of a cluster. Each step is entered here as it is chosen, so that the next one sees the shares that the
 * nodes will have. A range takes part in one step of a plan at most.
 */
import type { NodeId } from '../../storage/keys/brand.ts'
import { copiesWanted, type NodeFacts, type Picture, type Placing, type RangeFacts, type Step } from './picture.ts'

/** A node copies so many ranges at a time. */
export const ARRIVING_MAX = 3
/** A plan has so many steps, or one for each node. */
const STEPS_MIN = 8
/** With fewer copies a range does not outlive a node. */
export const COPIES_SAFE = 3

export interface Seat extends NodeFacts {
  /** It may be given ranges: now, or when it is back. */
  readonly isUsable: boolean
  /** As the picture has them. */
  readonly held: RangeFacts[]
  copies: number
  bytes: number
  leads: number
  arriving: number
}

export const takesCopy = (seat: Seat): boolean => takesLead(seat) && seat.arriving < ARRIVING_MAX
export const takesLead = (seat: Seat): boolean => seat.state === 'ready' && !seat.isDraining

export class Board {
  readonly picture: Picture
  readonly steps: Step[] = []
  readonly seats: readonly Seat[]
  readonly usable: readonly Seat[]
  readonly coordinator: Seat
  readonly #byId = new Map<NodeId, Seat>()
  readonly #taken = new Set<RangeFacts>()
  #left: number

  constructor(picture: Picture) {
    this.picture = picture
    this.seats = picture.nodes.map(({ id, name, host, region, state, isDraining }) => {
      const isUsable = state !== 'dead' && !isDraining
      return {
        id,
        name,
        host,
        region,
        state,
        isDraining,
        isUsable,
        held: [],
        copies: 0,
        bytes: 0,
        leads: 0,
        arriving: 0,
      }
    })
    for (const seat of this.seats) this.#byId.set(seat.id, seat)
    this.usable = this.seats.filter(({ isUsable }) => isUsable)
    this.coordinator = this.#byId.get(picture.coordinator)!
    this.#left = Math.max(STEPS_MIN, this.seats.length)
    for (const range of picture.ranges) {
      this.#count(range, range.holders, range.leader, 1)
      for (const node of range.holders) this.#byId.get(node)?.held.push(range)
      for (const seat of this.seatsOf(range.arriving)) seat.arriving++
    }
  }

  /** Undefined: it was removed. */
  seat(node: NodeId | undefined): Seat | undefined {
    return node === undefined ? undefined : this.#byId.get(node)
  }
  /** Without those that were removed. */
  seatsOf(nodes: readonly NodeId[]): Seat[] {
    const seats: Seat[] = []
    for (const node of nodes) {
      const seat = this.#byId.get(node)
      if (seat !== undefined) seats.push(seat)
    }
    return seats
  }

  get isFull(): boolean {
    return this.#left <= 0
  }

  /** Steps that belong together are taken all or none. */
  hasRoomFor(steps: number): boolean {
    return this.#left >= steps
  }

  isTaken(range: RangeFacts): boolean {
    return this.#taken.has(range)
  }
  isFree(range: RangeFacts): boolean {
    return range.isLed && !range.isBusy && !this.#taken.has(range)
  }
  /** It may be moved for no better reason than balance. Two nodes have one voter, and placing a range would make them two. */
  isCalm(range: RangeFacts): boolean {
    if (range.isPinned || !this.isFree(range) || (!range.isPlaced && range.holders.length < COPIES_SAFE)) return false
    return range.holders.every((node) => this.#byId.get(node)?.state === 'ready')
  }

  /** Where nodes are few it makes do with fewer than its wish, but gives up no copy that keeps it safe. */
  copiesFor(range: RangeFacts): number {
    return Math.min(copiesWanted(range, this.picture), Math.max(this.usable.length, COPIES_SAFE))
  }

  /**
   * Without a leader: the present one where it may stay, or the holder that leads least. A step whose new holder is busy copying is
   * put off, and still uses up its place: the search for others would have no bound.
   */
  place(kind: Placing['kind'], range: RangeFacts, seats: readonly Seat[], reason: string, leader?: Seat): void {
    const newcomers = seats.filter(({ id }) => !range.holders.includes(id))
    if (this.isFull || !newcomers.every(takesCopy)) {
      this.#left--
      return
    }
    const holders = seats.map(({ id }) => id)
    const { id } = leader ?? this.#leaderAmong(range, seats)
    this.#count(range, range.holders, range.leader, -1)
    this.#count(range, holders, id, 1)
    for (const seat of newcomers) seat.arriving++
    this.add({ kind, range: range.id, holders, leader: id, reason }, range)
  }

  add(step: Step, ...ranges: readonly RangeFacts[]): void {
    this.steps.push(step)
    for (const range of ranges) this.#taken.add(range)
    this.#left--
  }

  #leaderAmong(range: RangeFacts, seats: readonly Seat[]): Seat {
    const rank = (seat: Seat): number => {
      if (!takesLead(seat)) return seat.state === 'ready' ? 3 : 4
      return seat.id === range.leader ? 0 : range.holders.includes(seat.id) ? 1 : 2
    }
    return least(seats, (a, b) => rank(a) - rank(b) || a.leads - b.leads)!
  }

  #count(range: RangeFacts, holders: readonly NodeId[], leader: NodeId | undefined, sign: 1 | -1): void {
    for (const node of holders) {
      const seat = this.#byId.get(node)
      if (seat === undefined) continue
      seat.copies += sign
      seat.bytes += sign * range.bytes
      if (node === leader) seat.leads += sign
    }
  }
}

/** The first of those that are equal. */
export function least<T>(items: Iterable<T>, compare: (a: T, b: T) => number): T | undefined {
  let best: T | undefined
  for (const item of items) if (best === undefined || compare(item, best) < 0) best = item
  return best
}

export const counted = (count: number, one: string, many = `${one}s`): string =>
  `${Math.round(count)} ${Math.round(count) === 1 ? one : many}`
