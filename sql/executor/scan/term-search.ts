/**
 * A search over the lists of an index's terms. The rows of one term come in the table's order, so lists are combined by going
 * through them side by side:
 *
 *     red    2 5 7 9          red and blue   5 9
 *     blue   1 5 9            red or blue    1 2 5 7 9
 *
 * The lists of an `and` are read in turns. Once the shortest has ended, the others are read only as long as that is cheaper
 * than checking its rows: a term that nearly every row has costs little.
 */
import type { Key } from '../../../storage/keys/brand.ts'
import { prefixSpan } from '../../../storage/keys/map.ts'
import { PAGE_HEADER_BYTES, type Page, type Span, type Txn } from '../../../storage/kv/kv.ts'
import type { Search } from '../../access/methods/terms.ts'
import { unpack } from '../../access/packs.ts'
import { viewOf } from '../../access/row.ts'
import { everyLevel, inUse } from './levels.ts'

/** A row's key without the table's prefix, or its number in the packs. */
type RowName = string | number

/** Yields how many rows it has read since it last did. Returns rows in order; undefined: every row of the table. */
export type Searching<T> = Generator<number, readonly T[] | undefined, undefined>

/** How the loose or the packed part of an index is read. */
export interface Part<T extends RowName> {
  readonly pageRecords: number
  /** Rows of a list that are read before the next list of an `and` has its turn. */
  readonly turnRows: number
  /** Reading so many rows of a list costs as much as fetching and checking one. */
  readonly checkCost: number
  /** Answers how many the page has. It may leave out those that are not `among` these. */
  addRows(page: Page, rows: T[], among: readonly T[] | undefined, prefixLength: number): number
  sorted(rows: T[]): ArrayLike<T>
  /** Each part has a loop of its own: one that compares both strings and numbers is several times slower. */
  inBoth(short: readonly T[], long: readonly T[]): T[]
}

export const LOOSE: Part<string> = {
  pageRecords: 256,
  turnRows: 256,
  checkCost: 4,
  addRows({ buffer, bytes, count }, rows, _, prefixLength) {
    const view = viewOf(buffer)
    for (let o = 0; o < bytes;) {
      const from = o + PAGE_HEADER_BYTES
      const at = from + view.getUint32(o, true)
      o = at + view.getUint32(o + 4, true)
      rows.push(buffer.latin1Slice(from + prefixLength + buffer[at]!, at))
    }
    return count
  },
  sorted: (rows) => rows.sort(),
  inBoth(short, long) {
    let at = 0
    return short.filter((row) => {
      while (at < long.length && long[at]! < row) at++
      return long[at] === row
    })
  },
}

/** Rows of the longer list that are passed at once. */
const LEAP = 8

export const PACKED: Part<number> = {
  pageRecords: 4,
  turnRows: 8192,
  checkCost: 128,
  addRows: unpack,
  sorted: (rows) => new Float64Array(rows).sort(),
  inBoth(short, long) {
    const both: number[] = []
    const end = long.length
    for (let i = 0, at = 0; i < short.length && at < end; i++) {
      const row = short[i]!
      while (at + LEAP < end && long[at + LEAP]! < row) at += LEAP
      while (at < end && long[at]! < row) at++
      if (at < end && long[at] === row) both.push(row)
    }
    return both
  },
}

/** What the lists of an `and` that have ended have in common. */
interface Common<T> {
  rows: readonly T[] | undefined
}

/** `column`: the prefix of one column's terms in that part. `common`: of the `and` that the search is a part of. */
export function* searchTerms<T extends RowName>(
  txn: Txn,
  part: Part<T>,
  column: string,
  search: Search,
  common?: Common<T>,
): Searching<T> {
  const each = (parts: readonly Search[], of?: Common<T>) => parts.map((one) => searchTerms(txn, part, column, one, of))
  switch (search.kind) {
    case 'all':
      return undefined
    case 'none':
      return []
    case 'term':
      return yield* rowsIn(txn, part, prefixSpan((column + search.term) as Key), column.length, common)
    case 'span': {
      const span = { from: (column + search.from) as Key, to: (column + search.to) as Key }
      return span.from < span.to ? repeated(part.sorted(yield* rowsIn(txn, part, span, column.length)), 1) : []
    }
    case 'levels': {
      // A look at whole levels would step over all own removals, and count as a read of them.
      const look = (span: Span) => txn.scan(span, { versions: true, ahead: false })
      return yield* inSome(part, each(txn.isPlain ? [...inUse(column, search, look)] : everyLevel(search)), 1)
    }
    case 'some':
      return yield* inSome(part, each(search.parts), search.count)
    case 'or':
      return yield* inSome(part, each(search.parts), 1)
    case 'and': {
      const own: Common<T> = { rows: undefined }
      return yield* inAll(part, each(search.parts, own), own)
    }
  }
}

function* rowsIn<T extends RowName>(
  txn: Txn,
  part: Part<T>,
  span: Span,
  prefixLength: number,
  common?: Common<T>,
): Generator<number, T[], undefined> {
  const rows: T[] = []
  const scanner = txn.scan(span)
  let read = 0
  try {
    for (let page = scanner.next(part.pageRecords); page !== undefined; page = scanner.next(part.pageRecords)) {
      read += part.addRows(page, rows, common?.rows, prefixLength)
      // A short list of an `and` ends in one turn: the next ones need keep only its rows.
      if (common !== undefined && read < part.turnRows) continue
      yield read
      read = 0
    }
  } finally {
    scanner.close()
  }
  return rows
}

/** Searches that are read in turns, each with a scanner open; further ones wait for a place. */
const OPEN_MAX = 32

/** The rows that all searches find, and perhaps more. */
export function* inAll<T extends RowName>(
  part: Part<T>,
  searches: readonly Searching<T>[],
  common: Common<T> = { rows: undefined },
): Searching<T> {
  const waiting = searches.map((steps) => ({ steps, read: 0 }))
  const open = waiting.splice(0, OPEN_MAX)
  let found: readonly T[] | undefined
  try {
    while (open.length > 0) {
      const least = open.reduce((a, b) => (b.read < a.read ? b : a))
      if (found !== undefined && least.read >= found.length * part.checkCost) break
      const { done, value } = least.steps.next()
      if (done) {
        open.splice(open.indexOf(least), 1, ...waiting.splice(-1))
        if (value !== undefined) found = found === undefined ? value : part.inBoth(found, value)
        common.rows = found
        yield value?.length ?? 0
      } else {
        least.read += value
        yield value
      }
    }
  } finally {
    for (const { steps } of open) steps.return(undefined)
  }
  return found
}

/** The rows that at least `count` of the searches find. */
export function* inSome<T extends RowName>(
  part: Part<T>,
  searches: readonly Searching<T>[],
  count: number,
): Searching<T> {
  const lists: (readonly T[])[] = []
  for (const search of searches) {
    const rows = yield* search
    if (rows === undefined) return undefined
    if (rows.length > 0) lists.push(rows)
  }
  if (lists.length < count) return []
  if (lists.length === 1) return lists[0]
  const all: T[] = []
  for (const rows of lists) for (const row of rows) all.push(row)
  return repeated(part.sorted(all), count)
}

/** Those that come at least `count` times, once each. */
function repeated<T>(sorted: ArrayLike<T>, count: number): T[] {
  const rows: T[] = []
  for (let i = 0, times = 0; i < sorted.length; i++) {
    times = i > 0 && sorted[i] === sorted[i - 1] ? times + 1 : 1
    if (times === count) rows.push(sorted[i]!)
  }
  return rows
}
