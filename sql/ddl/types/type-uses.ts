/**
 * What is stored of a type inside other values. Values of composite types lie in rows as their type was when they were
 * written, and a domain's rules were asked then: what would make them wrong is refused (find_composite_type_dependencies).
 */
import type { Oid } from '../../../storage/keys/brand.ts'
import type { ColumnRow, RelationRow } from '../../catalog/catalog.ts'
import { sqlError } from '../../types/error.ts'
import type { Ddl } from '../context.ts'

/**
 * 0A000 when a column of a table holds the type, or an array, domain, range or composite type of it. `words` makes the
 * message of the column's name, 'table.column'.
 */
export function refuseUses(ddl: Ddl, type: Oid, words: (column: string) => string): void {
  const [use] = columnsHolding(ddl, type)
  if (use !== undefined) throw sqlError('0A000', words(`${use.table.name}.${use.column.name}`))
}

export interface StoredColumn {
  readonly table: RelationRow
  readonly column: ColumnRow
}

/** Those columns: of each table the first one of each such type. */
function* columnsHolding(ddl: Ddl, type: Oid): Generator<StoredColumn> {
  const { editor } = ddl
  const row = editor.typeRow(type)
  if (row === undefined) return
  if (row.array !== 0) yield* columnsHolding(ddl, row.array)
  if (row.range !== undefined) yield* columnsHolding(ddl, row.range.multirange)
  for (const other of [...editor.ownAll('type')]) {
    if ((other.kind === 'd' && other.baseType === type) || other.range?.subtype === type)
      yield* columnsHolding(ddl, other.oid)
  }
  for (const relation of [...editor.ownAll('relation')]) {
    if (relation.kind === 'i') continue
    const column = relation.columns.find((each) => !each.dropped && each.type === type)
    if (column === undefined) continue
    if (relation.kind === 'r' || relation.kind === 'm') yield { table: relation, column }
    if (relation.rowType !== 0) yield* columnsHolding(ddl, relation.rowType)
  }
}

/** The same of a composite type or table whose columns are to change. */
export const refuseRowUses = (ddl: Ddl, row: RelationRow): void =>
  refuseUses(ddl, row.rowType, (column) =>
    row.kind === 'c'
      ? `cannot alter type "${row.name}" because column "${column}" uses it`
      : `cannot alter table "${row.name}" because column "${column}" uses its row type`,
  )
