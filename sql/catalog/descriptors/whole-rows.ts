/**
 * A check or index that came from another table takes its whole row as of that table's type, whose columns may be fewer or in another
 * order. That lasts while the one follows the other. In a dump, a copy or a table that has left, it stands by itself:
 *
 *     (t).b  →  b        t IS NULL, to_jsonb(t)  →  the same of the table's own row        takes_t(t)  →  takes_t(ROW(a, b)::t)
 *
 * PostgreSQL refuses to hand such definitions on.
 */
import type { Oid } from '../../../storage/keys/brand.ts'
import type { Expression } from '../../plan/expression.ts'
import { mapChildren, replaceVars, type TreeNode } from '../../plan/walk.ts'
import type { Catalog, ColumnRow, ConstraintRow, RelationRow } from '../catalog.ts'
import { fieldsOfType } from '../types/collations.ts'

type Var = Extract<Expression, { kind: 'var' }>

export const isWholeRow = (node: TreeNode): node is Var => node.kind === 'var' && node.column === 0
const liveColumns = ({ columns }: RelationRow): ColumnRow[] => columns.filter(({ dropped }) => !dropped)
const read = (whole: Var, { number, type, typmod }: ColumnRow): Var => ({ ...whole, column: number, type, typmod })

/** The row of `whole`'s type that the table's columns make. Undefined: it lacks one, or the type is gone. */
export function rowOfColumns(
  catalog: Catalog,
  table: RelationRow,
  whole: Var,
): Extract<Expression, { kind: 'row' }> | undefined {
  const names = fieldsOfType(catalog, whole.type).map(({ name }) => name)
  const live = liveColumns(table)
  const own = names.flatMap((name) => live.find((each) => each.name === name) ?? [])
  if (own.length === 0 || own.length < names.length) return undefined
  return { kind: 'row', fields: own.map((column) => read(whole, column)), names, type: whole.type, typmod: -1 }
}

/** The condition as it is asked of this table's rows. */
export function checkOver(catalog: Catalog, table: RelationRow, { check, inheritance }: ConstraintRow): Expression {
  return replaceVars(check!, (_, column, whole): Expression | undefined => {
    if (column !== 0 || whole.type === table.rowType) return undefined
    const row = rowOfColumns(catalog, table, whole)
    // Earlier releases left the other's type after LIKE or DETACH, and the two tables may have gone their own ways.
    const isApart = row === undefined || (inheritance === undefined && row.fields.length < liveColumns(table).length)
    if (!isApart) return row
    return catalog.typeRow(whole.type) === undefined ? { ...whole, type: table.rowType } : undefined
  })
}

/** The same meaning without another table's whole row. */
export function withOwnRows(catalog: Catalog, table: RelationRow, e: Expression): Expression {
  const live = liveColumns(table)
  const isOthers = (node: Expression): boolean => isWholeRow(node) && node.type !== table.rowType
  const own = (node: Expression, takesAny: boolean): Expression => {
    if (node.kind === 'field' && isOthers(node.arg)) {
      const column = live.find(({ name }) => name === node.name)
      if (column !== undefined) return read(node.arg as Var, column)
    }
    if (!isOthers(node))
      return mapChildren(node, (child) => own(child, isOthers(child) && takesAnyRow(catalog, node, child)))
    const row = rowOfColumns(catalog, table, node as Var)
    const isAlike = JSON.stringify(row?.names) === JSON.stringify(live.map(({ name }) => name))
    return row === undefined || (takesAny && isAlike) ? { ...node, type: table.rowType } : row
  }
  return own(e, true)
}

/** Whether `node` means the same for a `child` of another composite type. */
function takesAnyRow(catalog: Catalog, node: Expression, child: Expression): boolean {
  if (node.kind !== 'call') return node.kind === 'is-null' || node.kind === 'coerce-io'
  const { argTypes, returnType } = catalog.function(node.function)!
  const isPseudo = (type: Oid): boolean => catalog.typeRow(type)?.kind === 'p'
  const isAlone = node.args.every((arg) => arg === child || arg.type !== child.type)
  return isAlone && !isPseudo(returnType) && isPseudo(argTypes[node.args.indexOf(child)] ?? argTypes.at(-1)!)
}
