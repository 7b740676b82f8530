/**
 * The entries of a vector index in one range of this node's store, as a store that a LiveIndex can follow.
 *
 * What a range applies is not committed yet: a round may be taken back, and only the coordinator knows. So applied writes are no more
 * than hints, a key and a time. When the coordinator names a snapshot, and the copy has come as far as its route asks, all that the
 * store shows up to then is committed: the hints are looked up there, and told in order.
 *
 *     hints     a@11  b@12  c@12  d@15      advance(13)
 *     store     a@11        c@12  d@15      commit 11: a      commit 12: c, and there is no b      d waits
 *
 * Garbage may be collected meanwhile. That takes only what no snapshot in use sees, and the write that replaced it has its hint.
 */
import type { EntryStore, OwnReading, Reading } from '../../../sql/vector/reading.ts'
import { PAGE_ROWS_MAX, Slices } from '../../../sql/vector/slices.ts'
import type { Engine } from '../../../storage/engine/engine.ts'
import { nextRow, rowKey, rowTimestamp } from '../../../storage/engine/page.ts'
import { type Key, type Timestamp, timestamp } from '../../../storage/keys/brand.ts'
import { type KeySpan, overlap } from '../../../storage/keys/map.ts'
import type { Changes, Follower, KeptChanges } from '../../../storage/kv/kv.ts'
import { NEWEST } from '../../../storage/router/far/reads.ts'

/** Hints lie in the heap, and those of one commit are sorted in one stretch. */
export const HINTS_MAX = 250_000

export class HeldEntries implements EntryStore {
  readonly span: KeySpan
  readonly #engine: Engine
  readonly #followers = new Set<{ readonly prefix: Key; readonly follower: Follower }>()
  readonly #hints = new Map<Timestamp, Set<Key>>()
  #hintCount = 0
  #now = timestamp(0)
  /** The newest snapshot that was named; `#now` may be on its way there. Undefined: it is not open yet. */
  #named: Timestamp | undefined
  #work: Promise<void> = Promise.resolve()
  #isClosed = false

  constructor(engine: Engine, span: KeySpan) {
    this.#engine = engine
    this.span = span
  }

  /** Of every version that is applied in the span. False: that time is past, or too much waits; it cannot be followed any further. */
  heard(key: Key, at: Timestamp): boolean {
    if (this.#named === undefined || this.#isClosed) return true
    if (at <= this.#named) return false
    const keys = this.#hints.get(at) ?? new Set<Key>()
    if (!keys.has(key)) this.#hintCount++
    this.#hints.set(at, keys.add(key))
    return this.#hintCount <= HINTS_MAX
  }

  /** At its first snapshot. Later versions may have been applied before it was listening. False: too many, or it was closed. */
  async open(at: Timestamp): Promise<boolean> {
    this.#now = this.#named = at
    const slices = new Slices()
    const scanner = this.#engine.scan({ ...this.span, at: NEWEST, versions: true })
    try {
      for (let page = scanner.next(PAGE_ROWS_MAX); page !== undefined; page = scanner.next(PAGE_ROWS_MAX)) {
        const { buffer, bytes } = page
        for (let o = 0; o < bytes; o = nextRow(buffer, o))
          if (rowTimestamp(buffer, o) > at && !this.heard(rowKey(buffer, o), rowTimestamp(buffer, o))) return false
        if (slices.isOver) await slices.next()
        if (this.#isClosed) return false
      }
      return true
    } finally {
      scanner.close()
    }
  }

  /** When it is open, and the store shows the span as a route of that snapshot asks. */
  advance(to: Timestamp): Promise<void> {
    if (this.#named === undefined || to > this.#named) this.#named = to
    this.#work = this.#work.then(() => this.#tellUpTo(to))
    return this.#work
  }

  async #tellUpTo(to: Timestamp): Promise<void> {
    const slices = new Slices()
    for (const at of [...this.#hints.keys()].filter((each) => each <= to).sort((a, b) => a - b)) {
      if (slices.isOver) await slices.next()
      if (this.#isClosed) return
      const keys = [...this.#hints.get(at)!].sort()
      this.#hints.delete(at)
      this.#hintCount -= keys.length
      for (const { prefix, follower } of this.#followers) {
        const under = keys.filter((key) => key.startsWith(prefix))
        if (under.length > 0) follower(at, changesOf(this.#engine, under, at))
      }
      this.#now = at
    }
    if (to > this.#now) this.#now = to
  }

  now(): Timestamp {
    return this.#now
  }

  follow(prefix: Key, follower: Follower): () => void {
    const following = { prefix, follower }
    this.#followers.add(following)
    return () => void this.#followers.delete(following)
  }

  begin(): OwnReading {
    return { ...readingOf(this.#engine, this.span, this.#now), beginStatement() {}, rollback() {} }
  }

  close(): void {
    this.#isClosed = true
    this.#hints.clear()
  }
}

/** Of the plain store. The transaction that it reads for lies with the coordinator, which merges its writes in and notes its reads. */
export const readingOf = (engine: Engine, span: KeySpan, snapshot: Timestamp): Reading => ({
  snapshot,
  isolation: 'repeatable-read',
  scan: (wanted) => engine.scan({ ...overlap(wanted, span), at: snapshot }),
  getMany: (keys) => engine.getMany(keys, snapshot),
  eachOwn: () => false,
  noteRead() {},
})

/** A key that has an older version at that time was not written then. */
function changesOf(engine: Engine, keys: readonly Key[], at: Timestamp): Changes {
  const keep = (): KeptChanges => {
    let told = 0
    return {
      next(count, visit) {
        for (const key of keys.slice(told, (told += count))) {
          const found = engine.get(key, at)
          if (found === undefined) visit(key, undefined)
          else if (found.timestamp === at) visit(key, found.buffer.subarray(found.start, found.end))
        }
        return told < keys.length
      },
    }
  }
  return { most: keys.length, each: (visit) => void keep().next(keys.length, visit), isAsAt: () => false, keep }
}
