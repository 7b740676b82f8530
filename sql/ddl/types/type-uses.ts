/**
 * What is stored of a type inside other values. Values of composite types lie in rows as their type was when they were
 * written, and a domain's rules were asked then: what would make them wrong is refused (find_composite_type_dependencies).
 */

import type { Oid } from '../../../storage/keys/brand.ts'
import type { ColumnRow, RelationRow } from '../../catalog/catalog.ts'
import { sqlError } from '../../types/error.ts'
import { OID } from '../../types/oids.ts'
import type { RecordValue } from '../../types/value.ts'
import { CLASS, type Ddl, describe } from '../context.ts'
import { HOLDERS, inBound, inTree, type Remaking } from './kept-values.ts'
import { isAnyUsed } from './row-shapes.ts'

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
  refuseUses(ddl, row.rowType, (column) => refusal(row, `column "${column}"`))

const refusal = ({ kind, name }: RelationRow, user: string): string =>
  kind === 'c'
    ? `cannot alter type "${name}" because ${user} uses it`
    : `cannot alter table "${name}" because ${user} uses its row type`

/** In each list, a value of one type is also a value of those behind it. */
const WIDENINGS: readonly (readonly Oid[])[] = [
  [OID.int2, OID.int4, OID.int8],
  [OID.float4, OID.float8],
  [OID.text, OID.varchar, OID.text],
]
const widens = (from: Oid, to: Oid): boolean =>
  from === to || WIDENINGS.some((types) => types.includes(from) && types.indexOf(from) < types.lastIndexOf(to))

/** Before a column gets another type: 0A000 where a definition makes rows of its relation, by a constant or ROW(…), with the old one. */
export function refuseKeptRows(ddl: Ddl, row: RelationRow, column: ColumnRow, type: Oid): void {
  const { editor } = ddl
  if (widens(editor.baseType(column.type), editor.baseType(type))) return
  if (!isAnyUsed(ddl, new Set([row.rowType]))) return
  const at = row.columns.filter(({ dropped, number }) => !dropped && number < column.number).length
  let isKept = false
  const finding: Remaking = {
    ddl,
    value(of, value) {
      isKept ||= of.oid === row.rowType && (value as RecordValue).values[at] !== null
      return value
    },
    node(node) {
      const field = node.kind === 'row' && editor.baseType(node.type) === row.rowType ? node.fields[at] : undefined
      isKept ||= field !== undefined && !(field.kind === 'const' && field.value === null)
      return node
    },
  }
  for (const kind of HOLDERS)
    for (const holder of editor.ownAll(kind)) {
      inTree(finding, holder)
      if (kind === 'relation') inBound(finding, holder as RelationRow)
      if (isKept) throw sqlError('0A000', refusal(row, describe(ddl, CLASS[kind], holder.oid)))
    }
}
