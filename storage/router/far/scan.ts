/**
 * A scan over ranges wherever they lie. It goes in legs: a run of ranges that this node holds is one scan of its store, and any
 * other range is fetched in growing pieces, the next one while this one is read.
 *
 * A copy may go in the middle of a leg. The page at hand is then dropped, and another leg begins behind the last row that was
 * given. Local rows of a snapshot are only counted for that, as they may come without keys: it has the same rows on every node.
 */
import type { Engine, Itinerary, Page, Scanner, ScanOptions } from '../../engine/engine.ts'
import { nextRow } from '../../engine/page.ts'
import type { Key } from '../../keys/brand.ts'
import type { KeySpan } from '../../keys/map.ts'
import type { Route, Whereabouts } from '../whereabouts.ts'
import {
  type Answer,
  type Answers,
  type Ask,
  type Asked,
  asBuffer,
  atMost,
  keyBehind,
  lastOf,
  type Position,
  type ScanRead,
  scanAfter,
  withoutFirst,
} from './reads.ts'

export interface ScanHost {
  readonly local: Engine
  readonly whereabouts: Whereabouts
  readonly ask: Ask
  /** As `ask`, and waits; a short scan may be answered from what was read before. */
  fetchScan(read: ScanRead, itinerary: Itinerary | undefined): Answer | string
  /** Throws where the routes are not known. */
  checkRouted(span: KeySpan): void
  /** Returns where it is worth trying again. */
  failed(route: Route, why: string): void
}

/** Many scans want one row: the first piece is small. */
const FIRST_ROWS_MIN = 16
export const GROWTH = 8
export const PIECE_ROWS_MAX: number = 1 << 16
const PAGE_BYTES = 256 << 10

export class FarScan implements Scanner {
  readonly #host: ScanHost
  readonly #options: ScanOptions
  /** What is left: the rows of this span behind `#after`, less the first `#skipped` of them. */
  #from: Key
  #to: Key
  #after: Position | undefined
  #skipped = 0
  #local: (KeySpan & { readonly scanner: Scanner; readonly losses: number; counted: number }) | undefined
  /** Fetched, and not given yet. */
  #fetched: Page | undefined
  #ahead: { readonly read: ScanRead; readonly asked: Asked } | undefined
  #pieceRows = 0

  constructor(host: ScanHost, options: ScanOptions) {
    this.#host = host
    this.#options = options
    this.#from = options.from
    this.#to = options.to
  }

  /** After an error it may be called again. */
  next(rows: number): Page | undefined {
    while (this.#fetched !== undefined || this.#from < this.#to) {
      const page = this.#step(rows)
      if (page === undefined) continue
      const skipped = Math.min(this.#skipped, page.count)
      this.#skipped -= skipped
      if (skipped < page.count) return withoutFirst(page, skipped)
    }
    return undefined
  }

  #step(rows: number): Page | undefined {
    if (this.#fetched !== undefined) return this.#giveFetched(this.#fetched, rows)
    if (this.#local !== undefined) return this.#readLocal(rows)
    if (this.#ahead === undefined) this.#beginLeg(rows)
    else this.#takeAhead(this.#ahead.read, this.#ahead.asked)
    return undefined
  }

  #beginLeg(rows: number): void {
    const { whereabouts, local } = this.#host
    const { reverse, at } = this.#options
    const { losses } = whereabouts
    const rest = { from: this.#from, to: this.#to }
    const routes = whereabouts.isAllHere(rest) ? [] : whereabouts.routesIn(rest)
    this.#host.checkRouted(rest)
    const isApart = (route: Route): boolean => route.upTo !== undefined || !whereabouts.has(route)
    const apart = reverse ? routes.findLast(isApart) : routes.find(isApart)
    const open = ({ from, to }: KeySpan, upTo = at): void => {
      const scanner = scanAfter(local, { ...this.#options, from, to, at: upTo }, this.#after)
      this.#local = { from, to, scanner, losses, counted: 0 }
    }
    if (apart === undefined) open(rest)
    else if (reverse && apart.to < rest.to) open({ from: apart.to, to: rest.to })
    else if (!reverse && apart.from > rest.from) open({ from: rest.from, to: apart.from })
    else if (whereabouts.has(apart)) open(apart, atMost(apart, at))
    else {
      this.#pieceRows = Math.max(this.#pieceRows, rows * Math.ceil(FIRST_ROWS_MIN / rows))
      const read = this.#readOf(apart)
      const answer = this.#host.fetchScan(read, this.#options.itinerary)
      if (typeof answer === 'string') this.#host.failed(apart, answer)
      else this.#take(read, answer as Answers['scan'])
    }
  }

  #readLocal(rows: number): Page | undefined {
    const leg = this.#local!
    const page = leg.scanner.next(rows)
    const isLost = this.#host.whereabouts.losses !== leg.losses
    if (isLost || page === undefined) {
      leg.scanner.close()
      this.#local = undefined
      if (isLost) this.#skipped += leg.counted
      else this.#passed(leg)
      return undefined
    }
    const { ahead, countOnly, valueBytes, tombstones, versions } = this.#options
    if ((ahead || countOnly || valueBytes !== undefined) && !tombstones && !versions) leg.counted += page.count
    else this.#reached(lastOf(page))
    return page
  }

  #readOf(route: Route): ScanRead {
    const { at, reverse = false, tombstones = false, versions = false } = this.#options
    const countOnly = this.#options.countOnly === true && !tombstones && !versions
    const manner = { at, reverse, tombstones, versions, countOnly }
    return { kind: 'scan', route, manner, after: this.#after, rows: this.#pieceRows }
  }

  /** Where that has failed, a new leg asks again, by the routes as they are now. */
  #takeAhead(read: ScanRead, asked: Asked): void {
    this.#ahead = undefined
    const answer = asked.wait()
    if (typeof answer !== 'string') this.#take(read, answer as Answers['scan'])
  }

  #take(read: ScanRead, { rows, count, last }: Answers['scan']): void {
    if (count > 0) this.#fetched = { buffer: asBuffer(rows), bytes: rows.length, count }
    if (last === undefined) {
      this.#passed(read.route)
      return
    }
    this.#reached(last)
    this.#pieceRows = Math.min(this.#pieceRows * GROWTH, PIECE_ROWS_MAX)
    // Who has not come back for a second piece may never do so.
    if (read.after === undefined) return
    const next = this.#readOf(read.route)
    this.#ahead = { read: next, asked: this.#host.ask(next) }
  }

  #giveFetched(fetched: Page, rows: number): Page {
    const { buffer, bytes } = fetched
    let [end, count] = [0, 0]
    for (; count < rows && end < bytes && end < PAGE_BYTES; count++) end = nextRow(buffer, end)
    const isLast = end === bytes
    this.#fetched = isLast
      ? undefined
      : { buffer: buffer.subarray(end), bytes: bytes - end, count: fetched.count - count }
    return isLast ? fetched : { buffer, bytes: end, count }
  }

  #reached(last: Position): void {
    this.#after = last
    if (this.#options.reverse) this.#to = keyBehind(last.key)
    else this.#from = last.key
  }

  #passed({ from, to }: KeySpan): void {
    if (this.#options.reverse) this.#to = from
    else this.#from = to
  }

  close(): void {
    this.#local?.scanner.close()
    this.#ahead?.asked.forget()
    this.#local = this.#ahead = this.#fetched = undefined
    this.#from = this.#to
  }
}
