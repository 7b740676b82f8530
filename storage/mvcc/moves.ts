/**
 * Rows that were given another key, and rows that took the key of a deleted one. A row is found by its key: who has waited for
 * one that was moved meanwhile must hear where it went, and who has waited for one that was replaced must not take the new one
 * for it.
 *
 *     update t set id = 2 where id = 1      commit 17:  1 → 2
 *     delete 5, insert 5                    commit 18:  5 → nowhere
 *     at a snapshot before 17               follow(1) = 2, follow(5) = undefined, follow(9) = 9
 *
 * A dump or an idle transaction may keep its snapshot for hours, and must neither slow commits down nor fill the heap. So commits
 * are gathered in periods, each indexed by key. A period goes when no snapshot is older, or when too much has come after it.
 */
import type { Key, Timestamp } from '../keys/brand.ts'
import { type Moved, OTHER_PARTITION, tableOf } from './own-moves.ts'

/** A period ends with so many moves. */
const PERIOD_MOVES = 4096
/** So many moves are kept after the oldest period, about 150 bytes each. */
export const MOVES_MAX = 250_000
/** So many of a large commit count as one: a table that is loaded anew must not push out all that came before. */
const LARGE_MOVES = { replaced: 40, moved: 10 }
const LARGE_SIZE_MIN = 256

interface Move {
  readonly at: Timestamp
  readonly to: Key | undefined
  /** Of the row that had the key before. */
  readonly earlier?: Move | undefined
}

interface Period {
  readonly until: Timestamp
  readonly size: number
  /** What happened first to the key after `since`. */
  first(key: Key, since: Timestamp): Move | undefined
  /** The keys that rows have left for others. */
  left(): Iterable<Key>
}

class SmallCommits implements Period {
  until = 0 as Timestamp
  size = 0
  readonly #newest = new Map<Key, Move>()

  add(at: Timestamp, places: Moved['places']): void {
    for (const [from, to] of places) this.#newest.set(from, { at, to, earlier: this.#newest.get(from) })
    this.size += places.size
    if (at > this.until) this.until = at
  }

  first(key: Key, since: Timestamp): Move | undefined {
    let first: Move | undefined
    for (let move = this.#newest.get(key); move !== undefined && move.at > since; move = move.earlier) first = move
    return first
  }

  *left(): Iterable<Key> {
    for (const [key, newest] of this.#newest)
      for (let move: Move | undefined = newest; move !== undefined; move = move.earlier)
        if (move.to !== undefined) yield key
  }
}

const largeCommit = (at: Timestamp, { places, replaced }: Moved): Period => ({
  until: at,
  size: Math.max(
    LARGE_SIZE_MIN,
    Math.ceil(places.size / LARGE_MOVES.moved + (replaced?.count ?? 0) / LARGE_MOVES.replaced),
  ),
  first(key) {
    if (replaced?.has(key) === true) return { at, to: undefined }
    return places.has(key) ? { at, to: places.get(key) } : undefined
  },
  *left() {
    for (const [from, to] of places) if (to !== undefined) yield from
  },
})

/** When something last happened to each table. */
class TableTimes {
  readonly #times = new Map<Key, Timestamp>()
  #newest = 0

  note(table: Key, at: Timestamp): void {
    if (at > (this.#times.get(table) ?? 0)) this.#times.set(table, at)
    this.#newest = Math.max(this.#newest, at)
  }

  isAfter(row: Key, since: Timestamp): boolean {
    return this.#newest > since && (this.#times.get(tableOf(row)) ?? 0) > since
  }

  /** The first entry is looked at, so that tables that were dropped go in time. */
  trim(watermark: Timestamp): void {
    for (const [table, at] of this.#times) {
      this.#times.delete(table)
      if (at <= watermark) continue
      this.#times.set(table, at)
      return
    }
  }
}

export class Moves {
  /** A key was given up: a new row may have it next. */
  readonly vacated = new TableTimes()
  /** A row got another key, which `follow` no longer knows. */
  readonly forgotten = new TableTimes()
  readonly #periods: Period[] = []
  #size = 0

  add(at: Timestamp, moved: Moved): void {
    for (const table of moved.unlisted ?? []) this.forgotten.note(table, at)
    let period = this.#periods.at(-1)
    if (moved.replaced !== undefined || moved.places.size >= PERIOD_MOVES) {
      this.#periods.push((period = largeCommit(at, moved)))
      this.#size += period.size
      return
    }
    const small = period instanceof SmallCommits && period.size < PERIOD_MOVES ? period : new SmallCommits()
    if (small !== period) this.#periods.push(small)
    small.add(at, moved.places)
    this.#size += moved.places.size
  }

  /** `watermark`: the oldest snapshot in use. */
  trim(watermark: Timestamp): void {
    this.vacated.trim(watermark)
    this.forgotten.trim(watermark)
    for (let oldest = this.#periods[0]; oldest !== undefined; oldest = this.#periods[0]) {
      if (oldest.until > watermark) {
        if (this.#size - oldest.size <= MOVES_MAX) return
        for (const key of oldest.left()) this.forgotten.note(tableOf(key), oldest.until)
      }
      this.#size -= oldest.size
      this.#periods.shift()
    }
  }

  /** Where the row is now that had this key at the snapshot; undefined when another has its place. */
  follow(key: Key, snapshot: Timestamp): Key | undefined {
    let place = key
    let since = snapshot
    for (const period of this.#periods)
      while (period.until > since) {
        const move = period.first(place, since)
        if (move === undefined) break
        if (move.to === undefined || move.to === OTHER_PARTITION) return move.to
        place = move.to
        since = move.at
      }
    return place
  }
}
