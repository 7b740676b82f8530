/** A table's columns as expressions of a query, one by one or together as its row. */

import { isVersionColumn, VERSION_COLUMNS } from '../catalog/builtin/system-columns.ts'
import type { RelationRow } from '../catalog/catalog.ts'
import type { Expression } from '../plan/expression.ts'
import { replaceVars } from '../plan/walk.ts'
import { OID } from '../types/oids.ts'

export const liveColumns = (row: RelationRow) => row.columns.filter((column) => !column.dropped)

export const varOf = (
  relation: number,
  column: { readonly number: number; readonly type: Expression['type']; readonly typmod: number },
): Expression => ({ kind: 'var', level: 0, relation, column: column.number, type: column.type, typmod: column.typmod })

/** The column that says which table a row lies in. */
export const tableOidOf = (relation: number): Expression => varOf(relation, { number: -6, type: OID.oid, typmod: -1 })

/** A whole-row reference to the table (or to EXCLUDED) becomes a record of its columns; tableoid a constant, unless rows of others come too. */
export function wholeRows<T>(tree: T, relation: number, row: RelationRow, several = false): T {
  return replaceVars(tree, (at, column, original): Expression | undefined => {
    if (at !== relation) return undefined
    if (column === -6 && several) return undefined
    if (column === -6) return { kind: 'const', value: row.oid, type: OID.oid, typmod: -1 }
    if (column !== 0) return undefined
    const live = liveColumns(row)
    const fields = live.map((each) => varOf(relation, each))
    return { kind: 'row', fields, names: live.map((each) => each.name), type: original.type, typmod: -1 }
  })
}

/** ctid, xmin and their kin. */
export const versionOf = (relation: number): Expression[] => VERSION_COLUMNS.map((column) => varOf(relation, column))

export function readsVersion(tree: unknown, relation: number): boolean {
  let reads = false
  replaceVars(tree, (at, column) => {
    reads ||= at === relation && isVersionColumn(column)
    return undefined
  })
  return reads
}
