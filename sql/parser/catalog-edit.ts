/** Tells the few changes of system catalogs that applications' migrations make from other writes (ddl/catalog-edits.ts). */
import type { InsertStmt, Node, RangeVar } from '@pgsql/types'

const EDITS = [
  'pg_index.indisready',
  'pg_index.indisvalid',
  'pg_attribute.atttypmod',
  'pg_attribute.attidentity',
  'pg_database.datistemplate',
  'pg_depend.deptype',
  'pg_enum.enumlabel',
  'pg_enum',
  '+pg_description',
] as const
/** The column that an UPDATE sets, the catalog that a DELETE takes rows from, or with `+` the one that an INSERT gives some. */
export type CatalogEdit = (typeof EDITS)[number]

export function catalogEditOf(node: Node): CatalogEdit | undefined {
  if ('DeleteStmt' in node) return editOf(node.DeleteStmt, '')
  if ('InsertStmt' in node) return isCommenting(node.InsertStmt) ? '+pg_description' : undefined
  if (!('UpdateStmt' in node)) return undefined
  const { targetList = [] } = node.UpdateStmt
  const [only] = targetList
  if (targetList.length !== 1 || !('ResTarget' in only!) || only.ResTarget.indirection !== undefined) return undefined
  return editOf(node.UpdateStmt, `.${only.ResTarget.name}`)
}

const isCommenting = ({ relation, selectStmt, onConflictClause, returningClause, withClause }: InsertStmt): boolean =>
  relation?.relname === 'pg_description' &&
  relation.schemaname === 'pg_catalog' &&
  selectStmt !== undefined &&
  (onConflictClause ?? returningClause ?? withClause) === undefined

function editOf(statement: { readonly relation?: RangeVar }, column: string): CatalogEdit | undefined {
  const { schemaname = 'pg_catalog', relname = '' } = statement.relation ?? {}
  if (!relname.startsWith('pg_') || schemaname !== 'pg_catalog') return undefined
  if ('returningClause' in statement || 'withClause' in statement) return undefined
  return EDITS.find((edit) => edit === relname + column)
}
