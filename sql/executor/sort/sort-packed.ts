/**
 * Sorting many rows by numbers. Rows that are kept cost more in the collector of garbage than in comparisons, so each is taken apart
 * as it comes and made anew when it is its turn:
 *
 *     (7, 'web', 12.50) ORDER BY 3 DESC        numbers  … -1250 7 …        the keys first (doubles.ts)
 *                                              others   … 'web' …
 *
 * The numbers go to files and come back as they lie. The first rows decide which columns are numbers; if a later one does not fit,
 * the ordinary sort takes over, beginning with what is there.
 */
import { ArrayValue, type Row, type Value } from '../../types/value.ts'
import { rowWidener } from '../join/join-row.ts'
import { nulls } from '../join/nested-loop.ts'
import { batchBytes, isTooHeavy, ownBytes, valueBytes } from '../memory/memory.ts'
import type { BatchReader } from '../memory/spill.ts'
import { BATCH_ROWS, type Execution, Pause, type RowBatch, SLICE_OVER, type Step, type Steps } from '../operator.ts'
import { Doubles, hasDoubles } from './doubles.ts'
import type { SortColumns } from './order.ts'
import { orderOfNumbers, RADIX_MIN, type Slices, type Stretches } from './radix.ts'
import { moveBack, Runs } from './sort-runs.ts'

/** `ordinary` sorts rows that have their computed keys already. */
export type PackedSort = (
  steps: Steps,
  x: Execution,
  note: (method: string) => void,
  ordinary: (steps: Iterable<Step>) => Steps,
) => Steps

/** Fewer rows are gone before the collector comes. */
const ROWS_MIN = 2 * BATCH_ROWS
/** A block of rows is written as one: with larger values it would take too much memory. */
const VALUE_BYTES_MAX = 4096
/** What sorting takes for each row besides: its key, and its position before and after a pass. */
const SORTING_BYTES = 24
const NOTHING: Row = []

/** Undefined: a key is no number. */
export function compilePackedSort(keys: SortColumns): PackedSort | undefined {
  if (keys.columns.length === 0 || !keys.columns.every(({ type }) => hasDoubles(type))) return undefined
  return (steps, x, note, ordinary) => sortPacked(steps, keys, x, note, ordinary)
}

function* sortPacked(
  input: Steps,
  keys: SortColumns,
  x: Execution,
  note: (method: string) => void,
  ordinary: (steps: Iterable<Step>) => Steps,
): Steps {
  const steps = extended(input, keys.extend(x))
  let runs: Runs | undefined
  try {
    const first = yield* firstRows(steps, x)
    const layout = first.areFew ? undefined : layoutOf(first.rows, keys)
    if (layout === undefined) return yield* ordinary(chained(emptiedAfter(first.rows), steps))
    runs = new Runs(x, 1, (sources) => new Merge(sources, layout))
    const records = new Records(layout)
    let step: Step | undefined = first.rows
    for (; step !== undefined; step = steps.next().value as Step | undefined) {
      if (step instanceof Pause) yield step
      else if (ownBytes(step) > step.length * layout.width * VALUE_BYTES_MAX || !records.add(step)) break
      else if (records.bytes > x.workMemBytes && records.count > BATCH_ROWS) {
        yield* runs.add(yield* records.sorted(x))
        records.clear()
      }
    }
    const sorted = runs.mergedWith(yield* records.sorted(x))
    // Of equal rows these still come first.
    if (step !== undefined) return yield* ordinary(chained(unpacked(sorted, layout, layout.width, x), [step], steps))
    note(runs.method)
    yield* unpacked(sorted, layout, keys.width ?? layout.width, x)
  } finally {
    runs?.close()
    steps.return(undefined)
  }
}

function* extended(steps: Steps, extend: (batch: RowBatch) => void): Steps {
  for (const step of steps) {
    if (!(step instanceof Pause)) extend(step)
    yield step
  }
}

/** Rows that the ordinary sort has written to a file must not stay in memory for this one. */
function* emptiedAfter(rows: RowBatch): Steps {
  if (rows.length > 0) yield rows
  rows.length = 0
}

function* chained(...parts: Iterable<Step>[]): Steps {
  for (const part of parts) yield* part
}

/** Enough to decide on, and no more than memory allows. The steps go on behind them. */
function* firstRows(steps: Steps, x: Execution): Stretches<{ readonly rows: RowBatch; readonly areFew: boolean }> {
  const rows: RowBatch = []
  for (let bytes = 0, own = 0; rows.length < ROWS_MIN && (bytes <= x.workMemBytes || rows.length <= BATCH_ROWS);) {
    const step = steps.next().value as Step | undefined
    if (step === undefined) return { rows, areFew: true }
    if (step instanceof Pause) yield step
    else {
      bytes += batchBytes(step)
      own += ownBytes(step, rows.at(-1))
      for (const row of step) rows.push(row)
      if (isTooHeavy(x, own)) return { rows, areFew: true }
    }
  }
  return { rows, areFew: false }
}

interface Layout {
  readonly width: number
  /** So many of the numbers are the keys. */
  readonly keyCount: number
  readonly numbers: readonly { readonly column: number; readonly doubles: Doubles }[]
  readonly others: readonly number[]
}

/** Undefined: one of these rows' keys has no double. */
function layoutOf(rows: RowBatch, { columns }: SortColumns): Layout | undefined {
  const width = rows[0]!.length
  const keyColumns = new Set(columns.map(({ column }) => column))
  const numbers: Layout['numbers'][number][] = []
  const others: number[] = []
  for (const column of new Set([...keyColumns, ...rows[0]!.keys()])) {
    const key = columns.find((each) => each.column === column)
    const example = rows.find((row) => row[column] !== null)?.[column] ?? null
    const doubles = new Doubles(example, key)
    const fits = rows.every((row) => !Number.isNaN(doubles.of(row[column]!)))
    if (fits && (example !== null || key !== undefined)) numbers.push({ column, doubles })
    else if (key === undefined) others.push(column)
    else return undefined
  }
  return { width, keyCount: keyColumns.size, numbers, others }
}

/** Rows one behind the other. */
interface Block {
  readonly numbers: Float64Array
  readonly others: readonly Value[]
}

/** To runs and files a block is a batch of one row. */
const batchOf = ({ numbers, others }: Block): RowBatch => [
  [new Uint8Array(numbers.buffer, 0, numbers.byteLength), new ArrayValue(others, [], [])],
]
function nextBlock(source: BatchReader): Block | undefined {
  const row = source.next()?.[0] as [Uint8Array, ArrayValue] | undefined
  return row && { numbers: new Float64Array(row[0].buffer, 0, row[0].length / 8), others: row[1].elements }
}

/** The rows in memory. */
class Records implements Block {
  numbers = new Float64Array(0)
  others: Value[] = []
  count = 0
  bytes = 0
  readonly #layout: Layout

  constructor(layout: Layout) {
    this.#layout = layout
  }

  /** False: a value does not fit, and none of the rows is added. */
  add(rows: RowBatch): boolean {
    const { numbers, others } = this.#layout
    const stride = numbers.length
    const end = (this.count + rows.length) * stride
    if (end > this.numbers.length) {
      const larger = new Float64Array(2 * end)
      larger.set(this.numbers)
      this.numbers = larger
    }
    const to = this.numbers
    for (let k = 0; k < stride; k++) {
      const { column, doubles } = numbers[k]!
      for (let i = 0, at = this.count * stride + k; i < rows.length; i++, at += stride) {
        const double = doubles.of(rows[i]![column]!)
        if (Number.isNaN(double)) return false
        to[at] = double
      }
    }
    for (let i = 0; i < rows.length; i++) {
      for (let k = 0; k < others.length; k++) {
        const value = rows[i]![others[k]!]!
        const bytes = valueBytes(value)
        if (bytes > VALUE_BYTES_MAX) return false
        this.bytes += bytes
        this.others.push(value)
      }
    }
    this.count += rows.length
    this.bytes += rows.length * (8 * stride + SORTING_BYTES)
    return true
  }

  clear(): void {
    this.others = []
    this.count = 0
    this.bytes = 0
  }

  /** Blocks in order; stable. */
  *sorted(x: Slices): Stretches<BatchReader> {
    const ids = new Uint32Array(this.count)
    for (let i = 0; i < ids.length; i++) ids[i] = i
    yield* this.#sortMany(ids, 0, x)
    let at = 0
    return { next: () => (at < ids.length ? batchOf(this.#blockOf(ids.subarray(at, (at += BATCH_ROWS)))) : undefined) }
  }

  #blockOf(ids: Uint32Array): Block {
    const block = new BlockWriter(this.#layout, ids.length)
    for (let i = 0; i < ids.length; i++) block.copy(this, ids[i]!)
    return block
  }

  /** Rows that agree in the keys before this one: by it, and those that agree in it, too, by the next. */
  *#sortMany(ids: Uint32Array, key: number, x: Slices): Stretches<void> {
    const order = yield* orderOfNumbers(this.#keysOf(ids, key), x)
    rearrange(ids, order)
    if (key + 1 === this.#layout.keyCount) return
    for (let from = 0, looked = 0; from < ids.length;) {
      const to = this.#endOfTies(ids, from, key)
      if (to - from >= RADIX_MIN) yield* this.#sortMany(ids.subarray(from, to), key + 1, x)
      else this.#sortFew(ids, from, to, key + 1)
      from = to
      if (from - looked < BATCH_ROWS) continue
      looked = from
      if (x.sliceOver()) yield SLICE_OVER
    }
  }

  #keysOf(ids: Uint32Array, key: number): Float64Array {
    const stride = this.#layout.numbers.length
    const keys = new Float64Array(ids.length)
    for (let i = 0; i < ids.length; i++) keys[i] = this.numbers[ids[i]! * stride + key]!
    return keys
  }

  #endOfTies(ids: Uint32Array, from: number, key: number): number {
    const stride = this.#layout.numbers.length
    const value = this.numbers[ids[from]! * stride + key]
    let to = from + 1
    while (to < ids.length && this.numbers[ids[to]! * stride + key] === value) to++
    return to
  }

  /** By inserting each where a binary search finds its place. */
  #sortFew(ids: Uint32Array, from: number, to: number, key: number): void {
    const { numbers } = this
    const stride = this.#layout.numbers.length
    const count = this.#layout.keyCount - key
    for (let i = from + 1; i < to; i++) {
      const id = ids[i]!
      let low = from
      for (let high = i, probe = i - 1; low < high; probe = (low + high) >>> 1) {
        if (compare(numbers, id * stride + key, numbers, ids[probe]! * stride + key, count) < 0) high = probe
        else low = probe + 1
      }
      for (let at = i; at > low; at--) ids[at] = ids[at - 1]!
      ids[low] = id
    }
  }
}

function rearrange(ids: Uint32Array, order: Uint32Array): void {
  for (let i = 0; i < order.length; i++) order[i] = ids[order[i]!]!
  ids.set(order)
}

function compare(a: Float64Array, atA: number, b: Float64Array, atB: number, count: number): number {
  for (let k = 0; k < count; k++) if (a[atA + k] !== b[atB + k]) return a[atA + k]! < b[atB + k]! ? -1 : 1
  return 0
}

class BlockWriter implements Block {
  readonly numbers: Float64Array
  readonly others: Value[] = []
  count = 0
  readonly #stride: number
  readonly #otherStride: number

  constructor({ numbers, others }: Layout, rows: number) {
    this.numbers = new Float64Array(rows * numbers.length)
    this.#stride = numbers.length
    this.#otherStride = others.length
  }

  copy({ numbers, others }: Block, row: number): void {
    const stride = this.#stride
    for (let k = 0; k < stride; k++) this.numbers[this.count * stride + k] = numbers[row * stride + k]!
    for (let k = 0; k < this.#otherStride; k++) this.others.push(others[row * this.#otherStride + k]!)
    this.count++
  }
}

/** A sorted source, at its next row. */
interface Head {
  readonly source: BatchReader
  readonly number: number
  block: Block
  at: number
}

class Merge implements BatchReader {
  readonly #layout: Layout
  readonly #compare: (a: Head, b: Head) => number
  /** In the order of their next rows. */
  readonly #heads: Head[] = []

  constructor(sources: readonly BatchReader[], layout: Layout) {
    const stride = layout.numbers.length
    this.#layout = layout
    this.#compare = (a, b) =>
      compare(a.block.numbers, a.at * stride, b.block.numbers, b.at * stride, layout.keyCount) || a.number - b.number
    for (const [number, source] of sources.entries()) {
      const block = nextBlock(source)
      if (block !== undefined) this.#heads.push({ source, number, block, at: 0 })
    }
    this.#heads.sort(this.#compare)
  }

  next(): RowBatch | undefined {
    const heads = this.#heads
    if (heads.length === 0) return undefined
    const stride = this.#layout.numbers.length
    const out = new BlockWriter(this.#layout, BATCH_ROWS)
    while (heads.length > 0 && out.count < BATCH_ROWS) {
      const head = heads[0]!
      out.copy(head.block, head.at++)
      if (head.at * stride === head.block.numbers.length && !advance(head)) heads.shift()
      else if (heads.length > 1 && this.#compare(head, heads[1]!) > 0) moveBack(heads, this.#compare)
    }
    return batchOf({ numbers: out.numbers.subarray(0, out.count * stride), others: out.others })
  }
}

/** False: the source has no further block. */
function advance(head: Head): boolean {
  const block = nextBlock(head.source)
  if (block === undefined) return false
  head.block = block
  head.at = 0
  return true
}

/** Rows of the first `width` columns. */
function* unpacked(sorted: BatchReader, layout: Layout, width: number, x: Slices): Steps {
  for (let block = nextBlock(sorted); block !== undefined; block = nextBlock(sorted)) {
    yield rowsOf(block, layout, width)
    if (x.sliceOver()) yield SLICE_OVER
  }
}

function rowsOf(block: Block, { numbers, others }: Layout, width: number): RowBatch {
  const count = block.numbers.length / numbers.length
  const columns = Array.from({ length: width }, () => nulls(count))
  for (let k = 0; k < numbers.length; k++) {
    const { column, doubles } = numbers[k]!
    const values = columns[column]
    if (values === undefined) continue
    for (let i = 0; i < count; i++) values[i] = doubles.value(block.numbers[i * numbers.length + k]!)
  }
  for (let k = 0; k < others.length; k++) {
    const values = columns[others[k]!]!
    for (let i = 0; i < count; i++) values[i] = block.others[i * others.length + k]!
  }
  const rowAt = rowWidener(0, width)
  const rows: RowBatch = []
  for (let i = 0; i < count; i++) rows.push(rowAt(NOTHING, columns, i))
  return rows
}
