/** Privileges can be granted on a table's own columns and on its system columns, of which it keeps only those that have some. */
import { oid } from '../../../storage/keys/brand.ts'
import { SYSTEM_COLUMNS } from '../builtin/system-columns.ts'
import type { ColumnRow, RelationRow } from '../catalog.ts'

const UNGRANTED = SYSTEM_COLUMNS.map(
  (column): ColumnRow => ({ ...column, collation: oid(0), notNull: true, dropped: false }),
)

/** The relation's own columns, then its system columns. */
export function grantableColumns(row: RelationRow): readonly ColumnRow[] {
  if (row.kind !== 'r' && row.kind !== 'm' && row.kind !== 'S') return row.columns
  const granted = row.grantedSystemColumns ?? []
  return [
    ...row.columns,
    ...UNGRANTED.map((column) => granted.find(({ number }) => number === column.number) ?? column),
  ]
}

export const grantableColumn = (row: RelationRow, number: number): ColumnRow | undefined =>
  number > 0 ? row.columns[number - 1] : grantableColumns(row).find((column) => column.number === number)

/** The relation with the privileges that `aclOf` gives each column. */
export function withColumnGrants(
  row: RelationRow,
  aclOf: (column: ColumnRow) => readonly string[] | undefined,
): RelationRow {
  const all = grantableColumns(row).map((column): ColumnRow => {
    const acl = aclOf(column)
    if (acl === column.acl) return column
    const { acl: _, ...rest } = column
    return acl === undefined || acl.length === 0 ? rest : { ...rest, acl }
  })
  const granted = all.filter(({ number, acl }) => number < 0 && acl !== undefined)
  const { grantedSystemColumns: _, ...rest } = row
  const columns = all.slice(0, row.columns.length)
  return { ...rest, columns, ...(granted.length === 0 ? {} : { grantedSystemColumns: granted }) }
}
