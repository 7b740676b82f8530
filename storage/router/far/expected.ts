/**
 * Keys that statements have said they are about to look up, one by one: the uuids of a batch of new rows, the parents of many
 * children. When one of them has to be fetched, those that follow it in its list and lie in its range come along.
 *
 * Stretches (kept.ts) are cheaper where keys are neighbours or the table is small, so each list begins with those. It is only read
 * forwards: nobody says when a statement is over, and later ones should not pay for it. A commit in the range ends what was fetched;
 * where that has cut a fetch's use short, the next one asks for twice what was used.
 */
import type { Key, RangeId } from '../../keys/brand.ts'
import { type KeySpan, overlap } from '../../keys/map.ts'
import type { Route } from '../whereabouts.ts'
import { SINGLES } from './kept.ts'

const LISTS_MAX = 16
/** Of one read. Each may cost its holder a seek on a cold disk, and a late answer fails the statement. */
const SPANS = { least: 4, most: 64 }
const KEY_BYTES_MAX = 1024
/** Single reads and stretches go on while each serves so many keys on average. */
const SERVED_MIN = 16
/** So many may serve none at first. */
const CHANCES = SINGLES + 3

class List {
  readonly #given: readonly KeySpan[]
  /** Each once, and their places by where they begin. Many lists are never looked into. */
  #spans: KeySpan[] = []
  #places: Map<Key, number> | undefined
  /** The last ones of each range. */
  readonly #fetched = new Map<RangeId, readonly KeySpan[]>()
  #chances = CHANCES
  /** Of the last key that had to be fetched. */
  #place = 0

  constructor(spans: readonly KeySpan[]) {
    this.#given = spans
  }

  hasAhead(key: Key): boolean {
    if (this.#places === undefined) {
      const places = (this.#places = new Map())
      this.#spans = this.#given.filter(({ from }) => !places.has(from) && places.set(from, places.size))
    }
    return (this.#places.get(key) ?? -1) >= this.#place
  }

  from(key: Key, range: Route): readonly KeySpan[] {
    const before = this.#place
    this.#place = this.#places!.get(key)!
    if (this.#fetched.size === 0) this.#chances += Math.floor((this.#place - before) / SERVED_MIN) - 1
    if (this.#chances >= 0) return []
    const last = this.#fetched.get(range.id)
    const used = last?.findIndex(({ from }) => from === key) ?? SPANS.most
    const most = Math.min(SPANS.most, Math.max(SPANS.least, 2 * (used < 0 ? last!.length : used)))
    const coming: KeySpan[] = []
    for (let place = this.#place; place < this.#spans.length && coming.length < most; place++) {
      const span = this.#spans[place]!
      if (span.from >= range.from && span.from < range.to) coming.push(overlap(span, range))
    }
    this.#fetched.set(range.id, coming)
    return coming
  }
}

export class Expected {
  /** The one that was used last comes first. */
  readonly #lists: List[] = []

  add(spans: readonly KeySpan[]): void {
    const short = spans.filter(({ from }) => from.length <= KEY_BYTES_MAX)
    if (short.length <= CHANCES + 1) return
    this.#lists.unshift(new List(short))
    this.#lists.splice(LISTS_MAX)
  }

  /** The span that begins with the key, and those that are to come with it, each cut to the range. None: it is fetched as any other. */
  from(key: Key, range: Route): readonly KeySpan[] {
    const found = this.#lists.findIndex((list) => list.hasAhead(key))
    if (found < 0) return []
    this.#lists.unshift(...this.#lists.splice(found, 1))
    return this.#lists[0]!.from(key, range)
  }

  /** The last fetch has brought no span but the first: they are too large, or the holder is of an earlier release. */
  giveUp(): void {
    this.#lists.shift()
  }
}
