/** The first rows in an order, without sorting all: a heap whose top is the last of them. */
import type { Catalog } from '../../catalog/catalog.ts'
import { hasKeyOrder } from '../../catalog/types/collations.ts'
import { collationPart } from '../../plan/collation.ts'
import type { Expression } from '../../plan/expression.ts'
import type { Plan, PlanSortKey } from '../../plan/plan.ts'
import { OID } from '../../types/oids.ts'
import type { Value } from '../../types/value.ts'
import type { CodeWriter } from '../expression/generate.ts'
import { sampled, unsharedBytes } from '../memory/memory.ts'
import type { MutableRow } from '../operator.ts'
import { cut, isOrderedByNumber, type RowOrder, type SortColumns } from './order.ts'

/** A row, and how many were offered before it. */
interface Offered {
  row: MutableRow
  number: number
  /** Its first key, negated for a descending order; NaN if that is no number. Most often it decides without a look at the row. */
  lead: number
}

/** The best rows so far. Of equal ones the earlier is the better, as in a whole sort: so it does not matter in what pieces they come. */
export class Top {
  readonly #keys: SortColumns
  readonly #order: RowOrder
  readonly #wanted: number
  readonly #heap: Offered[] = []
  /** What makes a lead of the first key. */
  readonly #sign: number
  readonly #column: number
  #offered = 0
  /**
   * No row whose first key lies beyond it is wanted, nor one with this very key when there is no other: what that key, a
   * number or a text, is compared with. NaN, which no comparison holds with, while every row is.
   */
  bound: Value = Number.NaN

  constructor(keys: SortColumns, order: RowOrder, wanted: number) {
    this.#keys = keys
    this.#order = order
    this.#wanted = wanted
    const [first] = keys.columns
    this.#column = first?.column ?? 0
    this.#sign = first === undefined || !isOrderedByNumber(first.type) ? Number.NaN : first.descending ? -1 : 1
  }

  /** The row that a better one would push out. Undefined while there is room. */
  get last(): MutableRow | undefined {
    return this.#heap.length === this.#wanted ? this.#heap[0]?.row : undefined
  }

  /** Whether `offer` would pass it over. Only its keys are looked at. */
  refuses(row: MutableRow): boolean {
    const { last } = this
    return last !== undefined && this.#order(row, last) >= 0
  }

  /** Takes the row if it is among the best; answers the new bound. */
  offer(row: MutableRow): Value {
    const heap = this.#heap
    const key = row[this.#column]
    const lead = typeof key === 'number' ? this.#sign * key : Number.NaN
    if (heap.length < this.#wanted) {
      heap.push({ row, number: this.#offered++, lead })
      if (heap.length < this.#wanted) return this.bound
      for (let i = (heap.length >> 1) - 1; i >= 0; i--) sink(heap, i, this.#order)
    } else {
      const last = heap[0]!
      if ((lead - last.lead || this.#order(row, last.row)) >= 0) return this.bound
      last.row = row
      last.lead = lead
      last.number = this.#offered++
      sink(heap, 0, this.#order)
    }
    const worst = heap[0]!
    this.bound = Number.isNaN(worst.lead) ? (worst.row[this.#column] ?? Number.NaN) : this.#sign * worst.lead
    return this.bound
  }

  get bytes(): number {
    return sampled(this.#heap, ({ row }, at) => unsharedBytes(row, this.#heap[at === 0 ? 1 : at - 1]?.row))
  }

  /** In order, with their computed keys. The bound holds on. */
  takeAll(): MutableRow[] {
    return this.#heap
      .splice(0)
      .sort((a, b) => placed(a, b, this.#order))
      .map(({ row }) => row)
  }

  sorted(): MutableRow[] {
    const rows = this.#heap.sort((a, b) => placed(a, b, this.#order)).map(({ row }) => row)
    cut(rows, this.#keys.width)
    return rows
  }
}

/** In a scan's loop, where `top` and its `bound` are in sight: passes over a row that it would not take. Gives the source of the row to offer. */
export function writeCandidate(
  w: CodeWriter,
  keys: readonly PlanSortKey[],
  columns: Plan['columns'],
  catalog: Catalog,
): string {
  // All keys are computed for every row, and once: one may fail, or answer differently the next time.
  const computed = keys.flatMap(({ expression }) => (expression.kind === 'column' ? [] : [w.value(expression)]))
  const [first] = keys
  if (first !== undefined && isOrderedByNumber(first.expression.type)) {
    const key = first.expression.kind === 'column' ? w.value(first.expression) : computed[0]!
    const beyond = `${key} ${first.descending ? '<' : '>'}${keys.length === 1 ? '=' : ''} bound`
    w.lines.push(`if (${key} !== null && ${beyond}) continue`)
  }
  const text = first && isOrderedByBytes(first.expression, catalog) ? w.stored(first.expression) : undefined
  if (text !== undefined) {
    const order = `${w.bind(storedOrder)}(b, ${text.start}, ${text.end}, bound)`
    w.lines.push(`if (!(${text.isNull ?? false}) && ${order} ${first!.descending ? '<' : '>'} 0) continue`)
  }
  const read = columns.map(({ type, typmod }, index): Expression => ({ kind: 'column', index, type, typmod }))
  const isKey = (index: number) => keys.some(({ expression: e }) => e.kind === 'column' && e.index === index)
  // Other keys than numbers, ties and NULLs are compared before texts and documents are decoded.
  if (columns.some(({ type }, index) => !isKey(index) && !isOrderedByNumber(type))) {
    const bare = w.row([...read.map((each, index) => (isKey(index) ? w.value(each) : 'null')), ...computed])
    w.lines.push(`if (top.refuses(${bare})) continue`)
  }
  return w.row([...read.map((each) => w.value(each)), ...computed])
}

const isOrderedByBytes = (e: Expression, catalog: Catalog): boolean =>
  (e.type === OID.text || e.type === OID.varchar) && hasKeyOrder(catalog, e.type, collationPart(e).collation)

/** Of a stored text and the bound, as far as the bound's leading ASCII characters tell; otherwise 0. */
function storedOrder(bytes: Buffer, start: number, end: number, bound: Value): number {
  if (typeof bound !== 'string') return 0
  for (let i = 0, common = Math.min(bound.length, end - start); i < common; i++) {
    const code = bound.charCodeAt(i)
    if (code > 0x7f) return bytes[start + i]! > 0x7f ? 0 : -1
    if (code !== bytes[start + i]) return bytes[start + i]! - code
  }
  return end - start - bound.length
}

const placed = (a: Offered, b: Offered, order: RowOrder): number =>
  a.lead - b.lead || order(a.row, b.row) || a.number - b.number

function sink(heap: Offered[], from: number, order: RowOrder): void {
  const row = heap[from]!
  let at = from
  for (;;) {
    let child = 2 * at + 1
    if (child >= heap.length) break
    if (child + 1 < heap.length && placed(heap[child + 1]!, heap[child]!, order) > 0) child++
    if (placed(heap[child]!, row, order) <= 0) break
    heap[at] = heap[child]!
    at = child
  }
  heap[at] = row
}
