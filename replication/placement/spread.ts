/**
 * Which nodes suit a range together. A set of holders has a cost: most for a copy outside the regions that its table names, then for
 * two copies on one host, then for two in one region. Hash partitions take the nodes that follow their place on a ring, as far as
 * these cost no more than others further on.
 */
import { HashRing } from '../hash/ring.ts'
import { type Board, least, type Seat } from './board.ts'
import type { Wish } from './picture.ts'

export const OUTSIDE = 10_000
export const SAME_HOST = 100
const SAME_REGION = 1

const NOBODY: readonly Seat[] = []

const PLACES_ON_RING = 100
/** So many nodes behind a partition's place are looked at. */
const RING_CHOICES = 32

/** Of a copy on `seat` beside those on `others`; it is not counted against itself, nor against `leaving`. */
export function costOf({ regions }: Wish, seat: Seat, others: readonly Seat[], leaving?: Seat): number {
  let cost = regions.length === 0 || regions.includes(seat.region) ? 0 : OUTSIDE
  for (const other of others) {
    if (other === seat || other === leaving) continue
    if (other.host === seat.host) cost += SAME_HOST
    if (other.region === seat.region) cost += SAME_REGION
  }
  return cost
}

export function costOfAll(wish: Wish, seats: readonly Seat[]): number {
  let twice = 0
  for (const seat of seats) twice += costOf(wish, seat, seats) + costOf(wish, seat, NOBODY)
  return twice / 2
}

/** One after the other the cheapest, and of equals the first. */
export function cheapest(wish: Wish, choices: readonly Seat[], count: number): Seat[] {
  const chosen: Seat[] = []
  while (chosen.length < Math.min(count, choices.length)) {
    const others = choices.filter((seat) => !chosen.includes(seat))
    chosen.push(least(others, (a, b) => costOf(wish, a, chosen) - costOf(wish, b, chosen))!)
  }
  return chosen
}

/** Rings are dear to make and to walk: they and their answers are kept for as long as the nodes stay the same. */
export class Rings {
  #nodes = ''
  #seats = new Map<string, Seat>()
  readonly #byRegions = new Map<string, HashRing>()
  readonly #answers = new Map<string, readonly string[]>()

  /** Before each plan. */
  follow({ usable }: Board): void {
    this.#seats = new Map(usable.map((seat) => [seat.name, seat]))
    const nodes = JSON.stringify(usable.map(({ name, host, region }) => [name, host, region]))
    if (nodes === this.#nodes) return
    this.#nodes = nodes
    this.#byRegions.clear()
    this.#answers.clear()
  }

  holdersOf(wish: Wish, count: number): Seat[] {
    const seatsOf = (names: readonly string[]): Seat[] => names.map((name) => this.#seats.get(name)!)
    const question = `${wish.ringKey} ${count} ${wish.regions.join()}`
    if (!this.#answers.has(question)) {
      const choices = seatsOf(this.#ringOf(wish.regions, count).getNodes(wish.ringKey!, RING_CHOICES))
      const names = cheapest(wish, choices, count).map(({ name }) => name)
      this.#answers.set(question, names)
    }
    return seatsOf(this.#answers.get(question)!)
  }

  /** Of all nodes where those regions have too few. */
  #ringOf(regions: readonly string[], count: number): HashRing {
    const name = regions.length === 0 ? '' : `${count} ${regions.join()}`
    let ring = this.#byRegions.get(name)
    if (ring === undefined) {
      const all = [...this.#seats.values()]
      const inside = all.filter(({ region }) => regions.includes(region))
      ring = new HashRing(PLACES_ON_RING)
      for (const seat of inside.length >= count ? inside : all) ring.addNode(seat.name)
      this.#byRegions.set(name, ring)
    }
    return ring
  }
}
