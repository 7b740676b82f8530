/** A check that came from another table takes its whole row as of that table's type, whose columns may be fewer or in another order. */
import type { Expression } from '../../plan/expression.ts'
import { replaceVars } from '../../plan/walk.ts'
import type { Catalog, ConstraintRow, RelationRow } from '../catalog.ts'
import { fieldsOfType } from '../types/collations.ts'

/** The condition as it is asked of this table's rows. */
export function checkOver(catalog: Catalog, table: RelationRow, { check, inheritance }: ConstraintRow): Expression {
  return replaceVars(check!, (_, column, whole): Expression | undefined => {
    if (column !== 0 || whole.type === table.rowType) return undefined
    const names = fieldsOfType(catalog, whole.type).map(({ name }) => name)
    const live = table.columns.filter(({ dropped }) => !dropped)
    const own = names.flatMap((name) => live.find((each) => each.name === name) ?? [])
    // After LIKE or DETACH the two tables may have gone their own ways.
    if (own.length < names.length || (inheritance === undefined && own.length < live.length)) return undefined
    const fields = own.map(({ number, type, typmod }) => ({ ...whole, column: number, type, typmod }))
    return { kind: 'row', fields, names, type: whole.type, typmod: -1 }
  })
}
