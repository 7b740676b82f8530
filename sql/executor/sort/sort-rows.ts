/**
 * Sorting rows in memory. The leading keys become one double for each row, and a radix sort orders by it:
 *
 *     integers, dates, times    as many keys as fit into 53 bits together, each counted from its least value
 *     another number            itself
 *     a string                  the characters after the beginning that all share
 *
 * Rows with equal doubles are sorted by the remaining keys, or by comparisons where the double holds only a part of its key.
 */
import type { Oid } from '../../../storage/keys/brand.ts'
import type { Catalog } from '../../catalog/catalog.ts'
import { hasKeyOrder } from '../../catalog/types/collations.ts'
import { quickDouble } from '../../types/number/numeric.ts'
import { OID } from '../../types/oids.ts'
import type { Numeric, Row, Value } from '../../types/value.ts'
import { type MutableRow, SLICE_OVER } from '../operator.ts'
import { type ColumnOrder, type RowOrder, rowOrder } from './order.ts'
import { atOnce, orderOfDoubles, orderOfIntegers, RADIX_MIN, type Slices, type Stretches } from './radix.ts'

const NUMERIC: ReadonlySet<Oid> = new Set([
  OID.int2,
  OID.int4,
  OID.int8,
  OID.oid,
  OID.float4,
  OID.float8,
  OID.date,
  OID.time,
  OID.timestamp,
  OID.timestamptz,
]) // prettier-ignore
const TEXTUAL: ReadonlySet<Oid> = new Set([OID.text, OID.varchar, OID.name, OID.uuid])

/** The rows in order; stable. The array given may be reused. */
export function* sortRows(
  rows: MutableRow[],
  columns: readonly ColumnOrder[],
  order: RowOrder,
  catalog: Catalog,
  x: Slices,
): Stretches<MutableRow[]> {
  const [first] = columns
  if (first === undefined) return rows
  if (rows.length < RADIX_MIN) return rows.sort(order)
  const numeric = NUMERIC.has(first.type) || (first.type === OID.numeric && (yield* areShort(rows, first.column, x)))
  const byBytes = TEXTUAL.has(first.type) && hasKeyOrder(catalog, first.type, first.collation)
  if (!numeric && !byBytes) return yield* mergeSort(rows, order, x)
  const packed = new PackedKeys(rows)
  while (packed.count < columns.length && packed.add(columns[packed.count]!)) if (x.sliceOver()) yield SLICE_OVER
  if (packed.count > 0) {
    const ids = yield* orderOfIntegers(packed.doubles, 0, packed.range, x)
    const sorted = inOrder(rows, ids)
    yield* sortByRest(sorted, packed.doubles, ids, columns.slice(packed.count), catalog, x)
    return sorted
  }
  const present: MutableRow[] = []
  const absent: MutableRow[] = []
  yield* inStretches(rows.length, x, (from, to) => {
    for (let i = from; i < to; i++) (rows[i]![first.column] === null ? absent : present).push(rows[i]!)
  })
  const { doubles, exact } = yield* numeric ? numberKeys(present, first, x) : textKeys(present, first.column, x)
  if (x.sliceOver()) yield SLICE_OVER
  const ids = yield* orderOfDoubles(doubles, first.descending, x)
  const sorted = inOrder(present, ids)
  const rest = columns.slice(1)
  if (exact) yield* sortByRest(sorted, doubles, ids, rest, catalog, x)
  else yield* sortTies(sorted, doubles, ids, order, (run) => mergeSort(run, order, x), x)
  if (absent.length === 0) return sorted
  const nulls = yield* sortRows(absent, rest, rowOrder(catalog, rest), catalog, x)
  return first.nullsFirst ? nulls.concat(sorted) : sorted.concat(nulls)
}

/** A pass over many rows waits for memory at each of them: a millisecond for a few thousand. */
function* inStretches(count: number, x: Slices, pass: (from: number, to: number) => void): Stretches<void> {
  for (let from = 0; from < count; from += STRETCH_ROWS) {
    if (from > 0 && x.sliceOver()) yield SLICE_OVER
    pass(from, Math.min(from + STRETCH_ROWS, count))
  }
}

function inOrder(rows: readonly MutableRow[], ids: Uint32Array): MutableRow[] {
  const sorted = new Array<MutableRow>(ids.length)
  for (let i = 0; i < ids.length; i++) sorted[i] = rows[ids[i]!]!
  return sorted
}

/** Where the doubles hold their keys whole, rows with equal ones differ in the remaining keys only. */
function* sortByRest(
  sorted: MutableRow[],
  doubles: Float64Array,
  ids: Uint32Array,
  rest: readonly ColumnOrder[],
  catalog: Catalog,
  x: Slices,
): Stretches<void> {
  if (rest.length === 0) return
  const order = rowOrder(catalog, rest)
  yield* sortTies(sorted, doubles, ids, order, (run) => sortRows(run, rest, order, catalog, x), x)
}

/** Keys that are whole numbers, as the digits of one number that ascends with the rows' order. */
class PackedKeys {
  readonly #rows: readonly MutableRow[]
  doubles = new Float64Array(0)
  /** All doubles are below it. */
  range = 1
  /** Keys that were added. */
  count = 0

  constructor(rows: readonly MutableRow[]) {
    this.#rows = rows
  }

  /** False when the key has other values than whole numbers, or they do not fit. */
  add({ column, type, descending, nullsFirst }: ColumnOrder): boolean {
    const rows = this.#rows
    const bounds = NUMERIC.has(type) ? integerBounds(rows, column) : undefined
    if (bounds === undefined) return false
    const [least, greatest] = bounds
    // The lowest and the highest digit are for NULL.
    const base = greatest - least + 3
    if (this.range * base > Number.MAX_SAFE_INTEGER) return false
    if (this.count++ === 0) this.doubles = new Float64Array(rows.length)
    this.range *= base
    const { doubles } = this
    const ofNull = nullsFirst ? 0 : base - 1
    for (let i = 0; i < rows.length; i++) {
      const value = rows[i]![column] as number | null
      const digit = value === null ? ofNull : 1 + (descending ? greatest - value : value - least)
      doubles[i] = doubles[i]! * base + digit
    }
    return true
  }
}

function integerBounds(rows: readonly MutableRow[], column: number): readonly [number, number] | undefined {
  let least = Number.POSITIVE_INFINITY
  let greatest = Number.NEGATIVE_INFINITY
  for (let i = 0; i < rows.length; i++) {
    const value = rows[i]![column]
    if (value === null) continue
    if (typeof value !== 'number' || !Number.isSafeInteger(value)) return undefined
    if (value < least) least = value
    if (value > greatest) greatest = value
  }
  return least > greatest ? [0, 0] : [least, greatest]
}

/** A copy of the rows in order, at once. */
export function sortNow<R extends Row>(
  rows: readonly R[],
  columns: readonly ColumnOrder[],
  order: RowOrder,
  catalog: Catalog,
): R[] {
  return atOnce((x) => sortRows(rows.slice() as unknown as MutableRow[], columns, order, catalog, x)) as unknown as R[]
}

interface RadixKeys {
  readonly doubles: Float64Array
  /** Equal doubles are equal keys. */
  readonly exact: boolean
}

const wide = (rows: readonly MutableRow[], { column, type }: ColumnOrder): boolean =>
  (type === OID.int8 || type === OID.timestamp || type === OID.timestamptz) &&
  rows.some((row) => typeof row[column] === 'bigint')

/** Decimals of at most 15 digits differ as doubles too. */
const isShort = (value: Value): boolean =>
  value === null ||
  (!Number.isNaN(quickDouble(value as Numeric)) && Math.abs((value as Numeric).units as number) < 1e15)

function* areShort(rows: readonly MutableRow[], column: number, x: Slices): Stretches<boolean> {
  let are = true
  yield* inStretches(rows.length, x, (from, to) => {
    for (let i = from; i < to && are; i++) are = isShort(rows[i]![column]!)
  })
  return are
}

function* numberKeys(rows: readonly MutableRow[], first: ColumnOrder, x: Slices): Stretches<RadixKeys> {
  const doubles = new Float64Array(rows.length)
  const { column, type } = first
  yield* inStretches(rows.length, x, (from, to) => {
    if (type === OID.numeric) for (let i = from; i < to; i++) doubles[i] = quickDouble(rows[i]![column] as Numeric)
    else for (let i = from; i < to; i++) doubles[i] = Number(rows[i]![column]) + 0
  })
  return { doubles, exact: !wide(rows, first) }
}

/** Characters in a double: seven of ASCII, or three UTF-16 units. */
const ASCII_CHARACTERS = 7
const UNITS = 3

/** What follows the beginning that all strings share. */
function* textKeys(rows: readonly MutableRow[], column: number, x: Slices): Stretches<RadixKeys> {
  const textAt = (i: number) => rows[i]![column] as string
  const first = rows.length === 0 ? '' : textAt(0)
  let shared = first.length
  yield* inStretches(rows.length, x, (from, to) => {
    for (let i = from; i < to && shared > 0; i++) {
      const here = textAt(i)
      let same = 0
      while (same < shared && here.charCodeAt(same) === first.charCodeAt(same)) same++
      shared = same
    }
  })
  let ascii = true
  let longest = 0
  yield* inStretches(rows.length, x, (from, to) => {
    for (let i = from; i < to; i++) {
      const s = textAt(i)
      if (s.length > longest) longest = s.length
      const end = Math.min(s.length, shared + ASCII_CHARACTERS)
      for (let at = shared; at < end; at++) if (s.charCodeAt(at) > 127) ascii = false
    }
  })
  const doubles = new Float64Array(rows.length)
  yield* inStretches(rows.length, x, (from, to) => {
    for (let i = from; i < to; i++) doubles[i] = ascii ? asciiPrefix(textAt(i), shared) : unitPrefix(textAt(i), shared)
  })
  return { doubles, exact: longest <= shared + (ascii ? ASCII_CHARACTERS : UNITS) }
}

function asciiPrefix(s: string, from: number): number {
  let prefix = 0
  for (let at = from; at < from + ASCII_CHARACTERS; at++)
    prefix = prefix * 129 + (at < s.length ? s.charCodeAt(at) + 1 : 0)
  return prefix
}

/** Units moved so that they order as code points do: surrogates stand for what lies above U+FFFF. */
function unitPrefix(s: string, from: number): number {
  let prefix = 0
  for (let at = from; at < from + UNITS; at++) {
    let unit = at < s.length ? s.charCodeAt(at) + 1 : 0
    if (unit > 0xd800) unit += unit > 0xe000 ? -0x800 : 0x2000
    prefix = prefix * 0x1_0001 + unit
  }
  return prefix
}

/** Rows that are looked at, or sorted by comparisons, in one stretch. */
const STRETCH_ROWS = 4096

/** By comparisons: stretches are sorted, then merged pair by pair. */
function* mergeSort(rows: MutableRow[], order: RowOrder, x: Slices): Stretches<MutableRow[]> {
  const { length } = rows
  if (length <= STRETCH_ROWS) return rows.sort(order)
  let from: MutableRow[] = []
  for (let at = 0; at < length; at += STRETCH_ROWS) {
    for (const row of rows.slice(at, at + STRETCH_ROWS).sort(order)) from.push(row)
    if (x.sliceOver()) yield SLICE_OVER
  }
  let to: MutableRow[] = rows
  for (let width = STRETCH_ROWS; width < length; width *= 2) {
    for (let start = 0; start < length; start += 2 * width) {
      const middle = Math.min(start + width, length)
      const end = Math.min(start + 2 * width, length)
      let i = start
      let j = middle
      for (let at = start; at < end; at++) {
        const takesLeft = i < middle && (j >= end || order(from[i]!, from[j]!) <= 0)
        to[at] = takesLeft ? from[i++]! : from[j++]!
        if (at % STRETCH_ROWS === 0 && x.sliceOver()) yield SLICE_OVER
      }
    }
    ;[from, to] = [to, from]
  }
  return from
}

function* sortTies(
  sorted: MutableRow[],
  doubles: Float64Array,
  ids: Uint32Array,
  order: RowOrder,
  sort: (run: MutableRow[]) => Stretches<MutableRow[]>,
  x: Slices,
): Stretches<void> {
  let work = 0
  for (let from = 0; from < ids.length;) {
    const value = doubles[ids[from]!]!
    let to = from + 1
    while (to < ids.length && Object.is(doubles[ids[to]!]!, value)) to++
    if (to - from > 1) {
      const ties = sorted.slice(from, to)
      const run = ties.length < RADIX_MIN ? ties.sort(order) : yield* sort(ties)
      work += to - from
      if (work > STRETCH_ROWS) {
        work = 0
        if (x.sliceOver()) yield SLICE_OVER
      }
      for (let i = 0; i < run.length; i++) sorted[from + i] = run[i]!
    }
    from = to
  }
}
