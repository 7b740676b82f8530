/** What the planner knows of the system catalogs, which have neither indexes nor statistics. */
import type { RelationRow } from '../../catalog/catalog.ts'
import { OID } from '../../types/oids.ts'

/** Columns that rows are looked up by, and how many rows a value has, about. Their equal values are one number or text. */
const LOOKUPS: readonly (readonly [rows: number, columns: string])[] = [
  [1, 'oid indexrelid seqrelid aggfnoid rngtypid rngmultitypid partrelid typrelid typarray'],
  [1.1, 'relname typname collname nspname rolname datname amname lanname extname spcname conname inhrelid ev_class'],
  [2, 'indrelid conrelid contypid conindid confrelid adrelid polrelid stxrelid objoid objid typelem proname opcname'],
  [4, 'tgrelid inhparent enumtypid refobjid opcfamily amopopr castsource casttarget roleid member'],
  [10, 'attrelid starelid amopfamily amprocfamily mapcfg oprname'],
]
const ROWS_OF_VALUE = new Map(LOOKUPS.flatMap(([rows, columns]) => columns.split(' ').map((name) => [name, rows])))

/** Of a kind's letter, a schema or a class of objects. */
const FEW_VALUES = 4
const HAS_FEW_VALUES = /namespace$|classid$|^classoid$/

/** Undefined: rows are not looked up by this column. */
export const rowsOfLookup = (table: RelationRow, column: number): number | undefined =>
  ROWS_OF_VALUE.get(table.columns[column - 1]?.name ?? '')

/** How many values a column has in a catalog of so many rows. Undefined: not known. */
export function valuesInCatalog(table: RelationRow, column: number, rows: number): number | undefined {
  const found = rowsOfLookup(table, column)
  if (found !== undefined) return Math.max(1, rows / found)
  const { name = '', type } = table.columns[column - 1] ?? {}
  return type === OID.char || HAS_FEW_VALUES.test(name) ? FEW_VALUES : undefined
}
