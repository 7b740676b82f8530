/** The first rows in an order, also where they are too wide for memory: a heap that has grown too heavy becomes a run in a file. */
import { outgrowsHeap } from '../memory/memory.ts'
import { BATCH_ROWS, type Execution, type Steps } from '../operator.ts'
import { inBatches } from '../simple.ts'
import { Merge, mergedRows, readerOf } from './merge.ts'
import type { RowOrder, SortColumns } from './order.ts'
import { Runs } from './sort-runs.ts'
import { Top } from './top.ts'

export class FirstRows {
  /** Rows are offered to it. */
  readonly top: Top
  readonly #x: Execution
  readonly #width: number | undefined
  readonly #order: RowOrder
  readonly #wanted: number
  #runs: Runs | undefined

  constructor(x: Execution, keys: SortColumns, order: RowOrder, wanted: number) {
    this.top = new Top(keys, order, wanted)
    this.#x = x
    this.#width = keys.width
    this.#order = order
    this.#wanted = wanted
  }

  /** Asked between batches; then `spill`. */
  get isHeavy(): boolean {
    return outgrowsHeap(this.#x, this.top.bytes)
  }

  spill(): Steps {
    this.#runs ??= new Runs(this.#x, BATCH_ROWS, (sources) => new Merge(sources, this.#order))
    return this.#runs.add(readerOf(this.top.takeAll()))
  }

  *sorted(): Steps {
    const [x, runs] = [this.#x, this.#runs]
    try {
      yield* runs === undefined
        ? inBatches(this.top.sorted(), () => x.sliceOver())
        : mergedRows(x, runs, this.top.takeAll(), this.#width, this.#wanted)
    } finally {
      runs?.close()
    }
  }
}
