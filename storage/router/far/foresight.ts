/**
 * The spans of one list, as `key = ANY (…)` makes them, in ranges on other nodes. With the first span of a range go those that are
 * to follow there: its holder looks them all up, and only the rows that it finds travel.
 *
 *     a  c  d │ k  m │ x        three ranges, three round trips
 *
 * What has come is what a scan of each span would have got, so a transaction merges its own writes in and notes its reads as ever.
 */
import type { Itinerary } from '../../engine/engine.ts'
import type { Key } from '../../keys/brand.ts'
import type { KeySpan } from '../../keys/map.ts'
import type { Route } from '../whereabouts.ts'
import type { Answers, Further, ScanManner, ScanRead } from './reads.ts'
import { GROWTH, PIECE_ROWS_MAX, type ScanHost } from './scan.ts'

/** Of one read: its holder has to answer before the next one is asked as well. */
const SPANS_MAX = 1024
/** What is asked for at first; a LIMIT may want no more. */
export const ROWS_FOR_A_SPAN = 16

export class Foresight {
  readonly #host: Pick<ScanHost, 'whereabouts' | 'ask'>
  readonly #itinerary: Itinerary
  /** Of the last read, by where their spans begin. */
  readonly #fetched = new Map<Key, Answers['scan'] & Pick<KeySpan, 'to'>>()
  #manner: ScanManner | undefined
  #rows = 0
  /** A holder is of an earlier release. */
  #isInVain = false

  constructor(host: Pick<ScanHost, 'whereabouts' | 'ask'>, itinerary: Itinerary) {
    this.#host = host
    this.#itinerary = itinerary
  }

  /** The first piece of a span. Text: why no holder has answered. Undefined: it has to be asked for by itself. */
  fetch(read: ScanRead): Answers['scan'] | string | undefined {
    const { route, manner } = read
    const known = this.#fetched.get(route.from)
    if (known?.to === route.to && manner.at === this.#manner!.at && manner.countOnly === this.#manner!.countOnly)
      return known
    const whole = this.#host.whereabouts.routeOf(route.from)
    if (this.#isInVain || whole?.id !== route.id) return undefined
    const spans = this.#comingIn(whole)
    const rows = Math.max(this.#rows, read.rows, spans.length * ROWS_FOR_A_SPAN)
    const answer = this.#host.ask({ ...read, rows, further: { route: whole, spans } }).wait() as
      | Answers['scan']
      | string
    if (typeof answer === 'string') return answer
    const { further } = answer
    if (further === undefined) this.#isInVain = true
    else {
      this.#keep(spans, further, manner)
      if (further.sizes.length < spans.length) this.#rows = Math.min(rows * GROWTH, PIECE_ROWS_MAX)
    }
    return answer
  }

  #comingIn(range: Route): readonly KeySpan[] {
    const spans: KeySpan[] = []
    for (const { from, to } of this.#itinerary.coming()) {
      if (from >= range.to || to <= range.from || spans.length === SPANS_MAX) break
      const [isCutBelow, isCutAbove] = [from < range.from, to > range.to]
      spans.push({ from: isCutBelow ? range.from : from, to: isCutAbove ? range.to : to })
    }
    return spans
  }

  #keep(spans: readonly KeySpan[], { rows, sizes }: Further, manner: ScanManner): void {
    this.#fetched.clear()
    this.#manner = manner
    let start = 0
    for (const [place, [count, bytes]] of sizes.entries()) {
      const { from, to } = spans[place]!
      this.#fetched.set(from, { to, count, rows: rows.subarray(start, start + bytes) })
      start += bytes
    }
  }
}
