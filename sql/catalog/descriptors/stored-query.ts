/**
 * A view's stored query knows the columns that its tables had when it was made. Tables gain and lose columns afterwards:
 * before the query is bound into another, or printed, its relations are brought to what the catalog says now.
 *
 *     create view v as select a from t;  alter table t add b int;     t's columns in the query: a  →  a, b
 */
import { oid } from '../../../storage/keys/brand.ts'
import type { Expression } from '../../plan/expression.ts'
import type { ColumnInfo, Query, Relation } from '../../plan/query.ts'
import type { Catalog, ColumnRow } from '../catalog.ts'

type Relations = Pick<Catalog, 'relation'>

/** The same object when nothing has changed. */
export const withPresentColumns = (catalog: Relations, query: Query): Query => refresh(catalog, query) as Query
/** The same of an expression with subqueries: a policy's. */
export const presentExpression = (catalog: Relations, e: Expression): Expression => refresh(catalog, e) as Expression

function refresh(catalog: Relations, tree: unknown): unknown {
  if (typeof tree !== 'object' || tree === null) return tree
  if (Array.isArray(tree)) {
    const items = tree.map((each) => refresh(catalog, each))
    return items.some((each, i) => each !== tree[i]) ? items : tree
  }
  if (Object.getPrototypeOf(tree) !== Object.prototype) return tree
  let copy: Record<string, unknown> | undefined
  for (const [key, value] of Object.entries(tree)) {
    const next = key === 'columns' ? presentColumns(catalog, tree as Relation) : refresh(catalog, value)
    if (next !== value) (copy ??= { ...tree })[key] = next
  }
  return copy ?? tree
}

function presentColumns(catalog: Relations, relation: Relation): readonly ColumnInfo[] {
  const { columns } = relation
  const named = relation.kind === 'table' ? relation.oid : relation.kind === 'subquery' ? relation.viewOid : undefined
  const row = named === undefined ? undefined : catalog.relation(named)
  // System catalogs never change.
  if (row === undefined || row.virtual === true) return columns
  if (row.columns.length === columns.length && row.columns.every((column, i) => isSame(column, columns[i]!)))
    return columns
  return row.columns.map((column, i) => columnInfo(column, columns[i]?.name))
}

const typeOf = (column: ColumnRow) => (column.dropped ? oid(0) : column.type)
const isSame = (column: ColumnRow, info: ColumnInfo): boolean =>
  typeOf(column) === info.type && column.typmod === info.typmod

/** A column as FROM shows it: a dropped one keeps its place, with type 0. */
export const columnInfo = (column: ColumnRow, name = column.name): ColumnInfo => ({
  name,
  type: typeOf(column),
  typmod: column.typmod,
  ...(column.collation !== 0 && column.collation !== 100 ? { collation: column.collation } : {}),
})
