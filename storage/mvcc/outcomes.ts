/**
 * How transactions ended, by their numbers. Kept in memory, a bit a transaction: of those from before the start, and of those
 * long ago, nothing is known.
 *
 *     number  …  65,536 … 131,071   131,072 …           a page of bits each, the oldest one goes
 *     recent     those that are over, but were running when a snapshot in use was taken
 */
import type { Timestamp, TxnId } from '../keys/brand.ts'
import type { Snapshots } from './snapshots.ts'

const PAGE_BITS = 1 << 16
/** Some 67 million transactions in 8 MiB. */
const PAGES_MAX = 1024
const RECENT_MIN = 1024 // less is not worth looking through

export class Outcomes {
  /** Of those before it nothing is known. */
  #first: number
  readonly #pages = new Map<number, Uint8Array>()
  #recent: { readonly id: TxnId; readonly at: Timestamp }[] = []
  #recentMax = RECENT_MIN
  readonly #inDoubt = new Set<TxnId>()

  constructor(first: number) {
    this.#first = first
  }

  committed(id: TxnId, at: Timestamp, snapshots: Snapshots): void {
    const page = this.#pageOf(id)
    page[(id % PAGE_BITS) >> 3]! |= 1 << (id & 7)
    this.#recent.push({ id, at })
    if (this.#recent.length < this.#recentMax) return
    this.#recent = this.#recent.filter((each) => snapshots.anyDuring(each.id, each.at))
    this.#recentMax = Math.max(RECENT_MIN, this.#recent.length * 2)
  }

  leftInDoubt(id: TxnId): void {
    this.#inDoubt.add(id)
  }

  #pageOf(id: number): Uint8Array {
    const number = Math.floor(id / PAGE_BITS)
    const known = this.#pages.get(number)
    if (known !== undefined) return known
    const page = new Uint8Array(PAGE_BITS / 8)
    this.#pages.set(number, page)
    if (this.#pages.size > PAGES_MAX) {
      const oldest = Math.min(...this.#pages.keys())
      this.#pages.delete(oldest)
      this.#first = Math.max(this.#first, (oldest + 1) * PAGE_BITS)
    }
    return page
  }

  /** Of a transaction that is over; undefined when nothing is known of it. */
  isCommitted(id: number): boolean | undefined {
    if (id < this.#first || this.#inDoubt.has(id as TxnId)) return undefined
    const page = this.#pages.get(Math.floor(id / PAGE_BITS))
    return page !== undefined && (page[(id % PAGE_BITS) >> 3]! & (1 << (id & 7))) !== 0
  }

  /** Those that a snapshot in use does not see although they began before it, and perhaps some later ones. */
  *after(at: Timestamp): Iterable<TxnId> {
    for (const each of this.#recent) if (each.at > at) yield each.id
    // The next leader may yet show their rows.
    yield* this.#inDoubt
  }
}
