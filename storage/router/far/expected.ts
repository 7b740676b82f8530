/**
 * Keys that statements have said they are about to look up, one by one: the uuids of a batch of new rows, the parents of many
 * children. They lie scattered, so stretches (kept.ts) do not help. When one of them has to be fetched, those that follow it in its
 * list and lie in its range come along.
 *
 * Keys that ascend may be neighbours, for which stretches are cheaper: those are tried first.
 * A commit in the range ends what was fetched. Where that has cut a fetch's use short, the next one asks for twice what was used.
 */
import type { Key, RangeId } from '../../keys/brand.ts'
import { type KeySpan, overlap } from '../../keys/map.ts'
import type { Route } from '../whereabouts.ts'
import { SINGLES } from './kept.ts'

const LISTS_MAX = 16
/** Of one read. Each may cost its holder a seek on a cold disk, and a late answer fails the statement. */
const SPANS = { least: 4, most: 64 }
/** A stretch has failed if it has served fewer. */
const SERVED_MIN = 16

interface List {
  readonly spans: readonly KeySpan[]
  /** By where they begin. */
  readonly places: ReadonlyMap<Key, number>
  /** The last ones of each range. */
  readonly fetched: Map<RangeId, readonly KeySpan[]>
  /** How often single reads and stretches may yet fail, and the place for which one was made last. */
  chances: number
  lastPlace: number
}

export class Expected {
  /** The one that was used last comes first. */
  readonly #lists: List[] = []

  add(given: readonly KeySpan[]): void {
    const spans = [...new Map(given.map((span) => [span.from, span])).values()]
    const places = new Map(spans.map(({ from }, place) => [from, place]))
    const ascends = spans.every(({ from }, place) => place === 0 || spans[place - 1]!.from < from)
    this.#lists.unshift({ spans, places, fetched: new Map(), chances: ascends ? SINGLES + 2 : 0, lastPlace: 0 })
    this.#lists.splice(LISTS_MAX)
  }

  /** The span that begins with the key, and those that are to come with it, each cut to the range. None: it is fetched as any other. */
  from(key: Key, range: Route): readonly KeySpan[] {
    const found = this.#lists.findIndex(({ places }) => places.has(key))
    if (found < 0) return []
    this.#lists.unshift(...this.#lists.splice(found, 1))
    const list = this.#lists[0]!
    const { spans, places, fetched } = list
    const first = places.get(key)!
    if (list.chances > 0) {
      if (first - list.lastPlace < SERVED_MIN) list.chances--
      list.lastPlace = first
      return []
    }
    const last = fetched.get(range.id)
    const used = last?.findIndex(({ from }) => from === key) ?? SPANS.most
    const most = Math.min(SPANS.most, Math.max(SPANS.least, 2 * (used < 0 ? last!.length : used)))
    const coming: KeySpan[] = []
    for (let place = first; place < spans.length && coming.length < most; place++) {
      const span = spans[place]!
      if (span.from >= range.from && span.from < range.to) coming.push(overlap(span, range))
    }
    fetched.set(range.id, coming)
    return coming
  }
}
