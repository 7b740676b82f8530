/**
 * A set in which an addition wins over a removal that did not know of it ("observed remove"). Each addition is an event of its
 * node; a removal takes away the events that it has seen:
 *
 *     a: add x (a1) ──────────────▶ merge: x stays, by b1
 *     b:   └─▶ remove x (a1), add x (b1)
 *
 * What was removed is not kept: who has seen an event and lacks it has removed it (Bieniusa et al. 2012).
 */
import { type Counts, mergeCounts } from './vector-clock.ts'

export interface SetState<T> {
  readonly seen: Counts
  readonly items: readonly (readonly [T, Counts])[]
}

export class ORSet<T> {
  readonly #node: string
  /** The newest event of each node that is known here. */
  readonly #seen: Map<string, number>
  /** The additions that hold an item, by node. */
  readonly #items: Map<T, Map<string, number>>

  /** `state`: what `toJSON` gave. Two nodes with one name would take each other's items away. */
  constructor(node: string | number, { seen, items }: SetState<T> = { seen: {}, items: [] }) {
    this.#node = String(node)
    this.#seen = new Map(Object.entries(seen))
    this.#items = new Map(items.map(([item, events]) => [item, new Map(Object.entries(events))]))
  }

  add(item: T): void {
    const event = (this.#seen.get(this.#node) ?? 0) + 1
    this.#seen.set(this.#node, event)
    this.#items.set(item, new Map([[this.#node, event]]))
  }
  /** False: it is not there. */
  remove(item: T): boolean {
    return this.#items.delete(item)
  }
  has(item: T): boolean {
    return this.#items.has(item)
  }
  values(): T[] {
    return [...this.#items.keys()]
  }
  get size(): number {
    return this.#items.size
  }

  /** By events, not by items: an object that has travelled as JSON is another object. */
  merge(other: ORSet<T>): void {
    const held = new Set([...other.#items.values()].flatMap((events) => Array.from(events, nameOf)))
    for (const events of this.#items.values())
      for (const event of events) if (other.#hasSeen(event) && !held.has(nameOf(event))) events.delete(event[0])
    for (const [item, events] of other.#items)
      for (const event of events)
        if (!this.#hasSeen(event)) this.#items.set(item, new Map(this.#items.get(item)).set(...event))
    for (const [item, events] of this.#items) if (events.size === 0) this.#items.delete(item)
    mergeCounts(this.#seen, other.#seen)
  }

  #hasSeen([node, count]: Event): boolean {
    return count <= (this.#seen.get(node) ?? 0)
  }

  toJSON(): SetState<T> {
    const items = [...this.#items].map(([item, events]) => [item, Object.fromEntries(events)] as const)
    return { seen: Object.fromEntries(this.#seen), items }
  }
}

type Event = readonly [node: string, count: number]

const nameOf = ([node, count]: Event): string => `${count} ${node}`
