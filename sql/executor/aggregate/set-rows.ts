/** What an ordered-set aggregate collects of a group. Many values of one column are kept as doubles, as long as all have one. */
import type { Catalog } from '../../catalog/catalog.ts'
import type { Row, Value } from '../../types/value.ts'
import { Doubles, hasDoubles } from '../sort/doubles.ts'
import type { ColumnOrder, RowOrder } from '../sort/order.ts'
import { atOnce, orderOfNumbers, RADIX_MIN } from '../sort/radix.ts'
import { sortNow } from '../sort/sort-rows.ts'
import type { Sorted } from './ordered-set.ts'

export class SetRows {
  readonly #columns: readonly ColumnOrder[]
  #rows: Row[] = []
  /** While the numbers stand for the rows. */
  #doubles: Doubles | undefined
  #numbers: number[] = []

  constructor(columns: readonly ColumnOrder[]) {
    this.#columns = columns
  }

  add(row: Row): void {
    this.#rows.push(row)
  }

  /** Where there is one column. */
  addOne(value: Value): void {
    if (this.#doubles !== undefined) {
      const number = this.#doubles.of(value)
      if (!Number.isNaN(number)) {
        this.#numbers.push(number)
        return
      }
      this.#unpack(this.#doubles)
    }
    if (this.#rows.push([value]) === RADIX_MIN) this.#pack()
  }

  sorted(order: RowOrder, catalog: Catalog): Sorted {
    const doubles = this.#doubles
    if (doubles === undefined) return sortNow(this.#rows, this.#columns, order, catalog)
    const numbers = new Float64Array(this.#numbers)
    const ids = atOnce((x) => orderOfNumbers(numbers, x))
    return { length: ids.length, at: (index) => [doubles.value(numbers[ids[index]!]!)] }
  }

  #pack(): void {
    const column = this.#columns[0]!
    if (!hasDoubles(column.type)) return
    const doubles = new Doubles(this.#rows[0]![0]!, column)
    const numbers = this.#rows.map((row) => doubles.of(row[0]!))
    if (numbers.some(Number.isNaN)) return
    this.#doubles = doubles
    this.#numbers = numbers
    this.#rows = []
  }

  #unpack(doubles: Doubles): void {
    this.#rows = this.#numbers.map((number) => [doubles.value(number)])
    this.#numbers = []
    this.#doubles = undefined
  }
}
