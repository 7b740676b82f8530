/**
 * How much an operator holds: estimates of rows' bytes against the execution's work_mem.
 *
 * Many rows may share one wide value, and a file would hold it for each. So while the heap has room, a document counts little, as in
 * PostgreSQL, and a batch is a number of rows. Once it is tight, both go by the bytes that a row does not share with its neighbour.
 */
import { sqlError } from '../../types/error.ts'
import { isHeapScarce, isHeapTight } from '../../types/heap.ts'
import { ArrayValue, Jsonb, RecordValue, type Row, SparseVector, TsVector, type Value } from '../../types/value.ts'
import type { Execution, RowBatch } from '../operator.ts'

/** What a hash table may hold: twice work_mem, as with PostgreSQL's default hash_mem_multiplier. */
export const hashMemoryBytes = (x: Execution): number => 2 * x.workMemBytes

/** A row's fixed part: the array and its header. */
const ROW_BYTES = 40

export function valueBytes(value: Value): number {
  if (typeof value === 'string') return 24 + value.length
  if (value === null || typeof value !== 'object') return 8
  if (ArrayBuffer.isView(value)) return 120 + value.byteLength
  if (value instanceof ArrayValue) return 80 + ROW_BYTES + sampled(value.elements, valueBytes)
  if (value instanceof RecordValue) return 60 + rowBytes(value.values)
  if (value instanceof Jsonb) return 400
  if (value instanceof SparseVector) return 300 + 8 * value.indices.length
  return 56
}
export function rowBytes(row: Row): number {
  let bytes = ROW_BYTES
  for (let i = 0; i < row.length; i++) bytes += valueBytes(row[i]!)
  return bytes
}
/** Rows looked at in each batch, and elements in each array; the others are taken to be alike. */
const SAMPLE = 16
export function sampled<T>(items: readonly T[], bytesOf: (item: T, at: number) => number): number {
  const stride = Math.max(1, Math.floor(items.length / SAMPLE))
  let bytes = 0
  let seen = 0
  for (let i = 0; i < items.length; i += stride) {
    bytes += bytesOf(items[i]!, i)
    seen++
  }
  return seen === 0 ? 0 : (bytes / seen) * items.length
}

/** Of a value that is nobody else's. */
export const heldBytes = (value: Value): number =>
  typeof value === 'object' && isHeapTight() ? wholeBytes(value) : valueBytes(value)

/** With its documents, however much room the heap has. */
function wholeBytes(value: Value): number {
  if (value instanceof ArrayValue) return 80 + ROW_BYTES + sampled(value.elements, wholeBytes)
  if (value instanceof RecordValue) return 60 + wholeRowBytes(value.values)
  return value instanceof Jsonb || value instanceof TsVector ? value.weight : valueBytes(value)
}
export const wholeRowBytes = (row: Row): number =>
  row.reduce<number>((sum, value) => sum + wholeBytes(value), ROW_BYTES)
export const heldRowBytes = (row: Row): number => ROW_BYTES + unsharedBytes(row, undefined)

export function unsharedBytes(row: Row, neighbour: Row | undefined): number {
  let bytes = 0
  for (let i = 0; i < row.length; i++) {
    // Nothing tells one string from an equal copy.
    if ((isHeapScarce() && typeof row[i] === 'string') || row[i] !== neighbour?.[i]) bytes += heldBytes(row[i]!)
  }
  return bytes
}

/** `before`: the row before the batch. */
export const ownBytes = (batch: RowBatch, before?: Row): number =>
  sampled(batch, (row, at) => unsharedBytes(row, at > 0 ? batch[at - 1] : (batch[1] ?? before)))

/** In a shorter batch, what all rows share is still much for each. */
const SHARING_ROWS_MIN = 128

/** What `rowBytes` counts in each row for an array that all of them have. */
function commonBytes(batch: RowBatch): number {
  if (batch.length < SHARING_ROWS_MIN) return 0
  let bytes = 0
  batch[0]!.forEach((value, i) => {
    if (value instanceof ArrayValue && batch.every((row) => row[i] === value)) bytes += valueBytes(value)
  })
  return bytes * (batch.length - 1)
}

/** Of a single row it is not known what it shares. */
export const batchBytes = (batch: RowBatch): number =>
  Math.max(
    sampled(batch, rowBytes) - commonBytes(batch),
    (batch.length > 1 ? isHeapTight() : isHeapScarce()) ? ownBytes(batch) : 0,
  )

export const BATCH_BYTES = 4 << 20
/** Whether a batch in the making is to be handed on: it has `rows`, or too many that are as wide as its last. */
export const isFull = (batch: RowBatch, rows: number): boolean =>
  batch.length >= rows ||
  (isHeapTight() && batch.length > 1 && batch.length * unsharedBytes(batch.at(-1)!, batch.at(-2)) > BATCH_BYTES)

/** So many rows like this one fit a batch in any heap. */
export const rowsAtOnce = (row: Row | undefined, neighbour?: Row): number =>
  Math.max(2, Math.floor((4 * BATCH_BYTES) / (ROW_BYTES + unsharedBytes(row ?? [], neighbour))))

/** Binary values and the longest texts lie outside the heap. */
const FEW_ROWS_BYTES_MAX = 256 << 20
/** Whether rows with so many `ownBytes` belong in a file, however few they are. */
export const isTooHeavy = (x: Execution, bytes: number): boolean =>
  bytes > Math.max(x.workMemBytes, isHeapTight() ? BATCH_BYTES : FEW_ROWS_BYTES_MAX)

const HELD_BYTES_MIN = 32 << 20
/** The same for rows that PostgreSQL would not count against work_mem, as it keeps only where they or their wide values lie. */
export const outgrowsHeap = (x: Execution, bytes: number): boolean => bytes > HELD_BYTES_MIN && isTooHeavy(x, bytes)

/** What one operator of one execution holds. */
export class Memory {
  bytes = 0
  readonly #limit: number
  readonly #what: string
  constructor(limitBytes: number, what: string) {
    this.#limit = limitBytes
    this.#what = what
  }
  get full(): boolean {
    return this.bytes > this.#limit
  }
  add(bytes: number): void {
    this.bytes += bytes
  }
  /** For operators that cannot spill: throws 53200. */
  addRows(batch: RowBatch): void {
    this.bytes += sampled(batch, rowBytes)
    if (this.full)
      throw sqlError('53200', 'out of memory', {
        detail: `A ${this.#what} needs more than ${Math.round(this.#limit / 1024)} kB.`,
        hint: 'Set work_mem above that, or leave wide columns out.',
      })
  }
}
