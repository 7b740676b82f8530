/**
 * Whole rows in the checks and indexes that LIKE copies. The new table's rows are of a type of their own, and each of the two tables may
 * get other columns later, so neither's rows may be read as the other's. PostgreSQL refuses all of this.
 *
 *     (t).b  →  b        t IS NULL, to_jsonb(t)  →  the same of the new table        takes_t(t)  →  takes_t(ROW(a, b)::t)
 */
import type { Catalog, ColumnRow, RelationRow } from '../../catalog/catalog.ts'
import type { Expression } from '../../plan/expression.ts'
import { mapChildren, nodesOf, type TreeNode } from '../../plan/walk.ts'
import { sqlError } from '../../types/error.ts'

type Var = Extract<Expression, { kind: 'var' }>

const isWholeRow = (node: TreeNode): node is Var => node.kind === 'var' && node.column === 0
const liveColumns = ({ columns }: RelationRow): ColumnRow[] => columns.filter(({ dropped }) => !dropped)
const shapeOf = (table: RelationRow): string => JSON.stringify(liveColumns(table).map(({ name, type }) => [name, type]))

/** Throws 0A000 where the new table has other columns. */
export function requireSameRows(from: RelationRow, table: RelationRow, tree: unknown, detail: string): void {
  if (shapeOf(from) !== shapeOf(table) && nodesOf(tree).some(isWholeRow))
    throw sqlError('0A000', 'cannot convert whole-row table reference', { detail })
}

/** Columns keep the numbers that they have in `from`. */
export function withOwnRows(catalog: Catalog, from: RelationRow, table: RelationRow, e: Expression): Expression {
  const columns = liveColumns(from)
  const read = (row: Var, { number, type, typmod }: ColumnRow): Var => ({ ...row, column: number, type, typmod })
  const own = (node: Expression, isAnyRow: boolean): Expression => {
    if (node.kind === 'field' && isWholeRow(node.arg))
      return read(node.arg, columns.find(({ name }) => name === node.name)!)
    if (!isWholeRow(node)) return mapChildren(node, (child) => own(child, takesAnyRow(catalog, node, child)))
    if (isAnyRow) return { ...node, type: table.rowType }
    const fields = columns.map((column) => read(node, column))
    return { kind: 'row', fields, names: columns.map(({ name }) => name), type: node.type, typmod: -1 }
  }
  return own(e, true)
}

/** Whether `node` means the same for a `child` of another composite type. */
function takesAnyRow(catalog: Catalog, node: Expression, child: Expression): boolean {
  if (node.kind !== 'call') return node.kind === 'is-null' || node.kind === 'coerce-io'
  const { argTypes, returnType } = catalog.function(node.function)!
  const isPseudo = (type: typeof returnType): boolean => catalog.typeRow(type)?.kind === 'p'
  const isAlone = node.args.every((arg) => arg === child || arg.type !== child.type)
  return isAlone && !isPseudo(returnType) && isPseudo(argTypes[node.args.indexOf(child)] ?? argTypes.at(-1)!)
}
