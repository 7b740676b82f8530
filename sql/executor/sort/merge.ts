/** Sorted runs of whole rows as one. */
import { isFull } from '../memory/memory.ts'
import type { BatchReader } from '../memory/spill.ts'
import { BATCH_ROWS, type Execution, type MutableRow, type RowBatch, SLICE_OVER, type Steps } from '../operator.ts'
import { cut, type RowOrder } from './order.ts'
import { moveBack, type Runs } from './sort-runs.ts'

/** `last`: the sorted rows that have stayed in memory. `width`: without computed keys. */
export function* mergedRows(
  x: Execution,
  runs: Runs,
  last: RowBatch,
  width: number | undefined,
  wanted = Number.POSITIVE_INFINITY,
): Steps {
  const merged = runs.mergedWith(readerOf(last))
  for (let left = wanted; left > 0;) {
    const batch = merged.next()
    if (batch === undefined) return
    if (batch.length > left) batch.length = left
    left -= batch.length
    cut(batch, width)
    yield batch
    if (x.sliceOver()) yield SLICE_OVER
  }
}

/** A sorted source, at its next row. */
interface Head {
  readonly source: BatchReader
  readonly number: number
  batch: RowBatch
  at: number
}

/** Sorted sources as one; equal rows in the order of their sources. */
export class Merge implements BatchReader {
  readonly #compare: (a: Head, b: Head) => number
  /** In the order of their next rows: a source that stays the first costs one comparison a row. */
  readonly #heads: Head[] = []

  constructor(sources: readonly BatchReader[], order: RowOrder) {
    this.#compare = (a, b) => order(a.batch[a.at]!, b.batch[b.at]!) || a.number - b.number
    for (const [number, source] of sources.entries()) {
      const batch = source.next()
      if (batch !== undefined) this.#heads.push({ source, number, batch, at: 0 })
    }
    this.#heads.sort(this.#compare)
  }

  next(): RowBatch | undefined {
    const heads = this.#heads
    const out: RowBatch = []
    while (heads.length > 0 && !isFull(out, BATCH_ROWS)) {
      const head = heads[0]!
      out.push(head.batch[head.at++]!)
      if (head.at === head.batch.length) {
        head.batch = head.source.next() ?? []
        head.at = 0
      }
      if (head.batch.length === 0) heads.shift()
      else if (heads.length > 1 && this.#compare(head, heads[1]!) > 0) moveBack(heads, this.#compare)
    }
    return out.length > 0 ? out : undefined
  }
}

export function readerOf(rows: readonly MutableRow[]): BatchReader {
  let at = 0
  return { next: () => (at < rows.length ? rows.slice(at, (at += BATCH_ROWS)) : undefined) }
}
