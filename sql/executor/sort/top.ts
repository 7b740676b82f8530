/** The first rows in an order, without sorting all: a heap whose top is the last of them. */
import type { Expression } from '../../plan/expression.ts'
import type { Plan, PlanSortKey } from '../../plan/plan.ts'
import type { Value } from '../../types/value.ts'
import type { CodeWriter } from '../expression/generate.ts'
import type { MutableRow } from '../operator.ts'
import { cut, isOrderedByNumber, type RowOrder, type SortColumns } from './order.ts'

/** A row, and how many were offered before it. */
interface Offered {
  row: MutableRow
  number: number
}
type OfferedOrder = (a: Offered, b: Offered) => number

/** The best rows so far. Of equal ones the earlier is the better, as in a whole sort: so it does not matter in what pieces they come. */
export class Top {
  readonly #keys: SortColumns
  readonly #order: RowOrder
  readonly #wanted: number
  readonly #heap: Offered[] = []
  readonly #placed: OfferedOrder
  #offered = 0
  /**
   * No row whose first key lies beyond it is wanted, nor one with this very key when there is no other: what that key, a
   * number, is compared with. NaN, which no comparison holds with, while every row is.
   */
  bound: Value = Number.NaN

  constructor(keys: SortColumns, order: RowOrder, wanted: number) {
    this.#keys = keys
    this.#order = order
    this.#wanted = wanted
    this.#placed = (a, b) => order(a.row, b.row) || a.number - b.number
  }

  /** The row that a better one would push out. Undefined while there is room. */
  get last(): MutableRow | undefined {
    return this.#heap.length === this.#wanted ? this.#heap[0]?.row : undefined
  }

  /** Takes the row if it is among the best; answers the new bound. */
  offer(row: MutableRow): Value {
    const heap = this.#heap
    if (heap.length < this.#wanted) {
      heap.push({ row, number: this.#offered++ })
      if (heap.length < this.#wanted) return this.bound
      for (let i = (heap.length >> 1) - 1; i >= 0; i--) sink(heap, i, this.#placed)
    } else {
      const last = heap[0]!
      if (this.#order(row, last.row) >= 0) return this.bound
      last.row = row
      last.number = this.#offered++
      sink(heap, 0, this.#placed)
    }
    this.bound = heap[0]!.row[this.#keys.columns[0]!.column] ?? Number.NaN
    return this.bound
  }

  sorted(): MutableRow[] {
    const rows = this.#heap.sort(this.#placed).map(({ row }) => row)
    cut(rows, this.#keys.width)
    return rows
  }
}

/** In a scan's loop, where `bound` is a Top's: passes over a row that lies beyond it. Gives the source of the row to offer. */
export function writeCandidate(w: CodeWriter, keys: readonly PlanSortKey[], columns: Plan['columns']): string {
  // All keys are computed for every row, and once: one may fail, or answer differently the next time.
  const computed = keys.flatMap(({ expression }) => (expression.kind === 'column' ? [] : [w.value(expression)]))
  const [first] = keys
  if (first !== undefined && isOrderedByNumber(first.expression.type)) {
    const key = first.expression.kind === 'column' ? w.value(first.expression) : computed[0]!
    const beyond = `${key} ${first.descending ? '<' : '>'}${keys.length === 1 ? '=' : ''} bound`
    w.lines.push(`if (${key} !== null && ${beyond}) continue`)
  }
  const read = columns.map(({ type, typmod }, index): Expression => ({ kind: 'column', index, type, typmod }))
  return `[${[...read.map((each) => w.value(each)), ...computed].join(', ')}]`
}

function sink(heap: Offered[], from: number, order: OfferedOrder): void {
  const row = heap[from]!
  let at = from
  for (;;) {
    let child = 2 * at + 1
    if (child >= heap.length) break
    if (child + 1 < heap.length && order(heap[child + 1]!, heap[child]!) > 0) child++
    if (order(heap[child]!, row) <= 0) break
    heap[at] = heap[child]!
    at = child
  }
  heap[at] = row
}
