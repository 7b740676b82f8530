/**
 * Columns that a foreign key joins need types that fit each other. A column's own definition does not always say which: `bigint unsigned` may be
 * bigint or numeric, each enum has a type of its own, and `tinyint(1)` is boolean only if its values allow. So each follows the column
 * that it refers to in the end, its origin.
 */
import type { MysqlColumn, MysqlTable } from './tables.ts'

export interface Origin {
  readonly table: string
  readonly column: MysqlColumn
}

/** Of any column of these tables; one that refers to nothing is its own. `added`: what ALTER TABLE has added to them. */
export function originsIn(
  tables: readonly MysqlTable[],
  added: readonly MysqlTable[],
): (table: string, column: MysqlColumn) => Origin {
  const keyOf = (table: string, column: string): string => `${table}\0${column.toLowerCase()}`
  const columns = new Map(
    tables.flatMap(({ name, columns }) => columns.map((column) => [keyOf(name, column.name), { table: name, column }])),
  )
  const referred = new Map<string, string>()
  for (const { name, links } of [...tables, ...added])
    for (const { own, table, theirs } of links.flatMap(({ joins }) => joins ?? []))
      if (columns.has(keyOf(table, theirs))) referred.set(keyOf(name, own), keyOf(table, theirs))
  return (table, column) => {
    const path = [keyOf(table, column.name)]
    for (let next = referred.get(path[0]!); next !== undefined; next = referred.get(next)) {
      // All of a circle have the same.
      if (path.includes(next)) return columns.get(path.slice(path.indexOf(next)).sort()[0]!)!
      path.push(next)
    }
    return columns.get(path.at(-1)!) ?? { table, column }
  }
}
