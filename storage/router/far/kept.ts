/**
 * What was read of one range on another node, for as long as its route's index stays: until then no commit of the range has become
 * visible. A key's newest version then answers every snapshot that sees it, and an answer holds for its own snapshot anyway.
 *
 * A statement that asks for key after key, or one short span after another (a nested loop, the checks of a large INSERT), gets
 * whole stretches, with the gaps between their rows. They grow while that pays.
 */
import { nextRow, rowKey, rowTimestamp, rowValue, valueBytes } from '../../engine/page.ts'
import type { Key, Timestamp } from '../../keys/brand.ts'
import type { KeySpan } from '../../keys/map.ts'
import type { Route } from '../whereabouts.ts'
import { type Answers, asBuffer, keyBehind, type ScanManner } from './reads.ts'

type Answer = Answers['key']

/** So many keys, or short spans, are fetched one by one before the first stretch. */
export const SINGLES = 4
const SHORT_ROWS = 8
const STRETCH_ROWS = { least: 8, first: 64, most: 2048 }
/** To fetch so many rows more takes about as long as to ask once more. */
const ROWS_FOR_A_READ = 128
const DESCENTS = 3
const STRETCHES_MAX = 64
/** What a kept key takes beside its value. */
const KEY_BYTES = 128
const EXPECTED_BYTES = 3 * KEY_BYTES

interface Stretch extends KeySpan {
  readonly rows: Buffer
  /** Of each row in `rows`, by ascending keys. */
  readonly places: readonly number[]
}

export interface Wanted extends KeySpan {
  readonly rows: number
  readonly reverse: boolean
}

export class KeptRange {
  /** Since it was made; what has gone is not taken off. */
  bytes = 0
  readonly #route: Route
  readonly #singles = new Map<Key, Answer & { readonly at: Timestamp }>()
  /** The newest first. */
  readonly #stretches: Stretch[] = []
  /** Those that were expected (expected.ts), by where they begin. */
  readonly #expected = new Map<Key, Stretch>()
  #stretchRows = STRETCH_ROWS.first
  /** Since the last stretch was fetched. */
  #hits = 0
  /** In a row. */
  #shortScans = 0
  /** The last key that was not here, and how many before it have each been greater than the next. */
  #missed: Key | undefined
  #descents = 0

  constructor(route: Route) {
    this.#route = route
  }

  isOf({ index, upTo }: Route): boolean {
    return index === this.#route.index && upTo === this.#route.upTo
  }

  find(key: Key, at: Timestamp): Answer | undefined {
    const single = this.#singles.get(key)
    if (single !== undefined && (single.at === at || (single.newest?.timestamp ?? 0) <= Math.min(single.at, at)))
      return single
    const stretch = this.#stretchOf(key)
    const answer = stretch && newestIn(stretch, key)
    if (answer === undefined || (answer.newest?.timestamp ?? 0) > at) return undefined
    if (!this.hasExpected(key)) this.#hits++
    return answer
  }

  /** For a key that `find` has no answer to: of which rows around it to fetch the newest versions. Undefined: none. */
  wantedAround(key: Key, range: KeySpan): Wanted | undefined {
    if (this.#singles.size < SINGLES || this.#stretchOf(key) !== undefined) return undefined
    this.#descents = this.#missed !== undefined && key < this.#missed ? this.#descents + 1 : 0
    this.#missed = key
    const rows = this.#nextRows
    if (this.#descents >= DESCENTS) return { from: range.from, to: keyBehind(key), rows, reverse: true }
    const last = this.#stretches[0]
    if (last === undefined || key >= last.from || last.from > range.to)
      return { from: key, to: range.to, rows, reverse: false }
    // A straggler among keys that ascend says nothing against the last stretch.
    return { from: key, to: last.from, rows: Math.max(rows, this.#stretchRows), reverse: false }
  }

  /** The whole of a forward scan that wants no old versions. */
  findSpan({ from, to }: KeySpan, { at, tombstones }: ScanManner): Answers['scan'] | undefined {
    const stretch = this.#stretchOver({ from, to })
    if (stretch === undefined) return undefined
    const { rows, places } = stretch
    const within = places.slice(firstFrom(stretch, from), firstFrom(stretch, to))
    if (within.some((place) => rowTimestamp(rows, place) > at)) return undefined
    const shown = within.filter((place) => tombstones || valueBytes(rows, place) > 0)
    if (stretch !== this.#expected.get(from)) this.#hits++
    return {
      rows: Buffer.concat(shown.map((place) => rows.subarray(place, nextRow(rows, place)))),
      count: shown.length,
    }
  }

  /** Likewise how many rows, from the start of a span that `findSpan` has no answer to. */
  wantedRowsFor(span: KeySpan): number | undefined {
    return this.#shortScans < SINGLES || this.hasSpan(span) ? undefined : this.#nextRows
  }

  /** What a scan has begun with that was not answered from here. */
  scanned({ count, last }: Answers['scan']): void {
    this.#shortScans = last === undefined && count < SHORT_ROWS ? this.#shortScans + 1 : 0
  }

  get #nextRows(): number {
    if (this.#stretches.length === 0) return this.#stretchRows
    // The key that it was fetched for is no gain.
    const pays = (this.#hits - 1) * ROWS_FOR_A_READ >= this.#stretchRows
    return pays
      ? Math.min(this.#stretchRows * 2, STRETCH_ROWS.most)
      : Math.max(this.#stretchRows / 2, STRETCH_ROWS.least)
  }

  addSingle(key: Key, at: Timestamp, answer: Answer): void {
    this.#singles.set(key, { ...answer, at })
    this.bytes += KEY_BYTES + (answer.found?.value.length ?? 0)
  }

  hasSpan(span: KeySpan): boolean {
    return this.#stretchOver(span) !== undefined
  }

  hasExpected(from: Key): boolean {
    return this.#expected.has(from)
  }

  /** The answer to a scan of the first span, with the others as its further ones. */
  addExpected([first, ...others]: readonly KeySpan[], answer: Answers['scan']): void {
    this.#expected.set(first!.from, stretchOf(first!, answer))
    this.bytes += EXPECTED_BYTES + answer.rows.length
    const { rows, sizes = [] } = answer.further ?? {}
    let start = 0
    for (const [place, [count, bytes]] of sizes.entries()) {
      const span = others[place]!
      this.#expected.set(span.from, stretchOf(span, { count, rows: rows!.subarray(start, (start += bytes)) }))
      this.bytes += EXPECTED_BYTES + bytes
    }
  }

  addStretch(wanted: Wanted, answer: Answers['scan']): void {
    this.#stretches.unshift(stretchOf(wanted, answer, wanted.reverse))
    this.#stretches.splice(STRETCHES_MAX)
    this.bytes += KEY_BYTES + answer.rows.length
    this.#stretchRows = wanted.rows
    this.#hits = 0
  }

  #stretchOf(key: Key): Stretch | undefined {
    return this.#expected.get(key) ?? this.#stretches.find(({ from, to }) => from <= key && key < to)
  }

  #stretchOver({ from, to }: KeySpan): Stretch | undefined {
    const covers = (each: Stretch | undefined): boolean => each !== undefined && each.from <= from && to <= each.to
    return covers(this.#expected.get(from)) ? this.#expected.get(from) : this.#stretches.find(covers)
  }
}

function stretchOf({ from, to }: KeySpan, answer: Answers['scan'], reverse = false): Stretch {
  const rows = asBuffer(answer.rows)
  const places: number[] = []
  for (let o = 0; o < rows.length; o = nextRow(rows, o)) places.push(o)
  if (reverse) return { from: answer.last?.key ?? from, to, rows, places: places.reverse() }
  return { from, to: answer.last === undefined ? to : keyBehind(answer.last.key), rows, places }
}

/** The number of its first row that is not before the key. */
function firstFrom({ rows, places }: Stretch, key: Key): number {
  let low = 0
  for (let high = places.length; low < high;) {
    const middle = (low + high) >> 1
    if (rowKey(rows, places[middle]!) < key) low = middle + 1
    else high = middle
  }
  return low
}

function newestIn(stretch: Stretch, key: Key): Answer {
  const { rows, places } = stretch
  const place = places[firstFrom(stretch, key)]
  if (place === undefined || rowKey(rows, place) !== key) return { newest: undefined }
  const [value, at] = [rowValue(rows, place), rowTimestamp(rows, place)]
  const newest = { timestamp: at, deleted: value.length === 0 }
  return newest.deleted ? { newest } : { newest, found: { value, at } }
}
