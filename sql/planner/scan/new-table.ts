/**
 * How many rows a table is taken to have while nobody has analyzed it: those of ten pages, PostgreSQL's rule. It may be empty
 * when a statement is planned and full when the plan is used again; a plan for some thousand rows is never far wrong.
 *
 *     (id int, name text)      24 + 4 bytes a row in PostgreSQL's pages, 4 + 32 its columns      1,270 rows
 */
import type { Catalog, ColumnRow, RelationRow } from '../../catalog/catalog.ts'
import { OID } from '../../types/oids.ts'

const PAGES = 10
const PAGE_BYTES = 8192 - 24
const ROW_BYTES = 24 + 4

export function rowsWhenNew(catalog: Catalog, table: RelationRow): number {
  let bytes = ROW_BYTES
  for (const column of table.columns) if (!column.dropped) bytes += expectedBytes(catalog, column)
  return PAGES * Math.max(1, Math.floor(PAGE_BYTES / bytes))
}

/** PostgreSQL's get_typavgwidth. */
function expectedBytes(catalog: Catalog, { type, typmod }: ColumnRow): number {
  const length = catalog.typeRow(type)?.length ?? -1
  if (length > 0) return length
  const most = mostBytes(type, typmod)
  if (most === undefined) return 32
  if (type === OID.bpchar || most <= 32) return most
  return 32 + Math.floor((Math.min(most, 1000) - 32) / 2)
}

/** Of values of a type with a length; undefined when it has none. */
function mostBytes(type: number, typmod: number): number | undefined {
  if (typmod < 4) return undefined
  if (type === OID.bpchar || type === OID.varchar) return (typmod - 4) * 4 + 4
  if (type === OID.numeric) return 8 + 2 * Math.floor((((typmod - 4) >>> 16) + 6) / 4)
  return undefined
}
