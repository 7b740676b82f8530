/**
 * `(a, b) IN (SELECT …)` without an equal row is NULL if some row agrees wherever neither side has a NULL. Rows are grouped by the
 * places of their values; a group is hashed by those places that a question has values in too.
 */
import type { Row } from '../../types/value.ts'
import type { KeyTable } from '../hashing.ts'

/** Fewer rows are compared one by one. */
const HASHED_ROWS_MIN = 32
/** Of one group: wide rows could ask for thousands. */
const TABLES_MAX = 8

interface Group {
  readonly places: readonly number[]
  readonly rows: Row[]
  readonly tables: Map<string, KeyTable>
}

/** `tableOf` makes an empty table for some columns; `anyAgrees` tells the same by comparing. */
export function nullMatches(
  rows: readonly Row[],
  tableOf: (places: readonly number[]) => KeyTable,
  anyAgrees: (left: Row, rows: readonly Row[]) => boolean,
): (left: Row) => boolean {
  const groups = new Map<string, Group>()
  for (const row of rows) {
    const places = [...row.keys()].filter((at) => row[at] !== null)
    const name = places.join()
    if (!groups.has(name)) groups.set(name, { places, rows: [], tables: new Map() })
    groups.get(name)!.rows.push(row)
  }
  const agrees = (left: Row, { places, rows, tables }: Group): boolean => {
    const shared = places.filter((at) => left[at] !== null)
    if (shared.length === 0) return true
    const keyOf = (row: Row): Row => shared.map((at) => row[at]!)
    let table = tables.get(shared.join())
    if (table === undefined) {
      if (rows.length < HASHED_ROWS_MIN || tables.size >= TABLES_MAX) return anyAgrees(left, rows)
      tables.set(shared.join(), (table = tableOf(shared)))
      for (const row of rows) table.add(keyOf(row))
    }
    return table.find(keyOf(left)) >= 0
  }
  const all = [...groups.values()]
  return (left) => all.some((group) => agrees(left, group))
}
