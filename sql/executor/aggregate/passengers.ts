/** Columns that a window only carries along wait in a file once its partitions are too heavy for the heap. */
import { some } from '../../plan/walk.ts'
import { isFull } from '../memory/memory.ts'
import { eachRow, SpillFile } from '../memory/spill.ts'
import { BATCH_ROWS, type Execution, type MutableRow, type RowBatch, SLICE_OVER, type Steps } from '../operator.ts'
import { expressionsOf } from '../plan-walk.ts'
import type { WindowPlan } from './frame.ts'

export const passengerColumns = (plan: WindowPlan): number[] =>
  [...plan.input.columns.keys()].filter(
    (index) => !expressionsOf(plan).some((whole) => some(whole, (e) => e.kind === 'column' && e.index === index)),
  )

/** Rows get them back in the order in which they have left them. It has to be closed. */
export class Passengers {
  readonly #x: Execution
  readonly #columns: readonly number[]
  readonly #file: SpillFile
  readonly #waiting: Iterator<MutableRow, void>

  constructor(x: Execution, columns: readonly number[]) {
    this.#x = x
    this.#columns = columns
    this.#file = new SpillFile(x, this)
    this.#waiting = eachRow(this.#file.read())
  }

  /** Leaves NULLs in their places. */
  *takeFrom(rows: readonly MutableRow[]): Steps {
    for (const row of rows) {
      this.#file.write(this.#columns.map((at) => row[at]!))
      for (const at of this.#columns) row[at] = null
      if (this.#x.sliceOver()) yield SLICE_OVER
    }
  }

  /** Whole copies of the rows. */
  *restore(rows: RowBatch): Steps {
    let out: RowBatch = []
    for (const bare of rows) {
      const [row, values] = [bare.slice(), this.#waiting.next().value!]
      for (const [i, at] of this.#columns.entries()) row[at] = values[i]!
      out.push(row)
      if (!isFull(out, BATCH_ROWS)) continue
      yield out
      out = []
      if (this.#x.sliceOver()) yield SLICE_OVER
    }
    if (out.length > 0) yield out
  }

  close(): void {
    this.#file.close()
  }
}
