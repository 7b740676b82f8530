/**
 * `EXISTS (… b.key = a.key AND b.x <> a.x)` needs little of b's rows: for each key its one value of x, or the fact that it has several.
 * A hash join whose rows outgrow work_mem keeps that much, for as many keys as fit. Only the rows of other keys go to files.
 */
import type { Catalog } from '../../catalog/catalog.ts'
import { hasByteEquality } from '../../catalog/types/collations.ts'
import { commonCollation } from '../../plan/collation.ts'
import type { Plan } from '../../plan/plan.ts'
import { withoutTextLabel } from '../../plan/walk.ts'
import type { Row, Value } from '../../types/value.ts'
import { isIdentical, type KeyTable, sameHash } from '../hashing.ts'
import { rowBytes, valueBytes } from '../memory/memory.ts'

/** The places of the two values that must differ, each in its own side's rows. */
interface Columns {
  readonly outer: number
  readonly inner: number
}

/** Undefined: the join asks something else. */
export function differingColumns(
  { join, on, nullAware, outer }: Extract<Plan, { kind: 'hash-join' | 'merge-join' }>,
  catalog: Catalog,
): Columns | undefined {
  if ((join !== 'semi' && join !== 'anti') || nullAware || on?.kind !== 'call') return undefined
  const operator = on.operator === undefined ? undefined : catalog.operator(on.operator)
  if (operator?.name !== '<>' || operator.owner !== undefined) return undefined
  const [left, right] = on.args.map(withoutTextLabel)
  if (left?.kind !== 'column' || right?.kind !== 'column') return undefined
  if (!isIdentical(operator.left) || sameHash(catalog, operator.left, operator.right) === undefined) return undefined
  if (!hasByteEquality(catalog, commonCollation(on.args))) return undefined
  const width = outer.columns.length
  const [first, last] = [Math.min(left.index, right.index), Math.max(left.index, right.index)]
  return first < width && last >= width ? { outer: first, inner: last - width } : undefined
}

/** Differs from every value. */
const SEVERAL = Symbol('several values')
/** A key's share of the table. */
const KEY_BYTES = 32

/** A key is a bare value or a row of them; an inner one holds no NULL. */
export class DifferingValues {
  readonly #columns: Columns
  readonly #table: KeyTable
  readonly #values: (Value | typeof SEVERAL)[] = []
  #roomBytes: number

  constructor(columns: Columns, table: KeyTable, roomBytes: number) {
    this.#columns = columns
    this.#table = table
    this.#roomBytes = roomBytes
  }

  /** Takes an inner row. False: there is no room for its key, now or later. */
  add(key: Value | Row, row: Row): boolean {
    const value = row[this.#columns.inner]!
    if (value === null) return true
    const id = this.#find(key)
    if (id >= 0) {
      if (this.#values[id] !== value) this.#values[id] = SEVERAL
      return true
    }
    if (this.#roomBytes <= 0) return false
    this.#values[isRow(key) ? this.#table.add(key) : this.#table.addOne(key)] = value
    this.#roomBytes -= KEY_BYTES + valueBytes(value) + (isRow(key) ? rowBytes(key) : valueBytes(key))
    return true
  }

  /** Undefined: the outer row's key may be among those that had no room. */
  hasPartner(key: Value | Row, row: Row): boolean | undefined {
    const value = row[this.#columns.outer]!
    if (value === null || key === null || (isRow(key) && key.includes(null))) return false
    const id = this.#find(key)
    if (id >= 0) return this.#values[id] !== value
    return this.#roomBytes > 0 ? false : undefined
  }

  #find(key: Value | Row): number {
    return isRow(key) ? this.#table.find(key) : this.#table.findOne(key)
  }
}

const isRow = (key: Value | Row): key is Row => Array.isArray(key)
