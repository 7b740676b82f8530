/** What a sort cannot keep in memory: sorted runs in files, merged into longer ones when there are many, and all into one at the end. */

import { type BatchReader, SpillFile } from '../memory/spill.ts'
import { type Execution, SLICE_OVER } from '../operator.ts'
import type { Stretches } from './radix.ts'

/** Sorted sources as one; equal rows in the order of their sources. */
type MergeOf = (sources: readonly BatchReader[]) => BatchReader

/** Sorted rows in a file: as they came (level 0), or merged of so many runs of the level below. */
interface Run {
  readonly file: SpillFile
  readonly level: number
}
/** So many of a level are merged into one of the next: each that is read takes memory. */
const RUNS_MAX = 64
/** Fewer where one row of each takes so many bytes. */
const HEADS_BYTES_MAX = 32 << 20
const RUNS_MIN = 4

const areMany = (runs: readonly Run[]): boolean =>
  runs.length >= RUNS_MAX ||
  (runs.length >= RUNS_MIN && runs.reduce((sum, { file }) => sum + file.widest, 0) > HEADS_BYTES_MAX)

/** It has to be closed. */
export class Runs {
  readonly #x: Execution
  readonly #batchRows: number
  readonly #merge: MergeOf
  readonly #runs: Run[] = []

  /** `batchRows`: how many are read of a run at once. */
  constructor(x: Execution, batchRows: number, merge: MergeOf) {
    this.#x = x
    this.#batchRows = batchRows
    this.#merge = merge
  }

  get isEmpty(): boolean {
    return this.#runs.length === 0
  }

  /** In the words of PostgreSQL's EXPLAIN. */
  get method(): string {
    return this.isEmpty ? 'quicksort' : 'external merge'
  }

  *add(sorted: BatchReader): Stretches<void> {
    const runs = this.#runs
    yield* this.#write(sorted, 0)
    for (let level = 0; ; level++) {
      const last = runs.filter((run) => run.level === level)
      if (!areMany(last)) return
      yield* this.#write(this.#merge(this.#readersOf(last)), level + 1)
      runs.splice(-last.length - 1, last.length)
      for (const run of last) run.file.close()
    }
  }

  /** `last`: the sorted rows that have stayed in memory. */
  mergedWith(last: BatchReader): BatchReader {
    return this.isEmpty ? last : this.#merge([...this.#readersOf(this.#runs), last])
  }

  close(): void {
    for (const run of this.#runs) run.file.close()
  }

  #readersOf(runs: readonly Run[]): BatchReader[] {
    return runs.map((run) => run.file.reader(this.#batchRows))
  }

  *#write(rows: BatchReader, level: number): Stretches<void> {
    const file = new SpillFile(this.#x, this)
    this.#runs.push({ file, level })
    for (let batch = rows.next(); batch !== undefined; batch = rows.next()) {
      file.writeAll(batch)
      if (this.#x.sliceOver()) yield SLICE_OVER
    }
    file.seal()
  }
}

/** Of a merge's sources, which are in the order of their next rows, the first belongs somewhere behind the second. */
export function moveBack<H>(heads: H[], compare: (a: H, b: H) => number): void {
  const head = heads[0]!
  let low = 2
  for (let high = heads.length; low < high;) {
    const middle = (low + high) >>> 1
    if (compare(head, heads[middle]!) > 0) low = middle + 1
    else high = middle
  }
  for (let i = 1; i < low; i++) heads[i - 1] = heads[i]!
  heads[low - 1] = head
}
