/**
 * CREATE RULE "_RETURN" AS ON SELECT: the older way to give a view its query, which dumps use for views in a circle of dependencies.
 * It replaces a view's query, or makes a view of an empty table.
 */
import type { RuleStmt } from '@pgsql/types'
import { bind, outputColumns, typeName } from '../../binder/binder.ts'
import type { RelationRow } from '../../catalog/catalog.ts'
import type { ColumnInfo } from '../../plan/query.ts'
import { sqlError } from '../../types/error.ts'
import { binder, bindLocked, type Ddl } from '../context.ts'
import { requireUsageIn } from '../privileges/type-usage.ts'
import { firstRow, fullName, ownQuery } from '../query.ts'
import { removeStorage } from '../tables/storage.ts'
import { redefineView, settled } from './views.ts'

export async function createViewRule(ddl: Ddl, row: RelationRow, node: RuleStmt): Promise<void> {
  const [select, ...more] = node.actions ?? []
  if (more.length > 0) throw sqlError('0A000', 'multiple actions for rules on SELECT are not implemented')
  if (
    node.instead !== true ||
    select === undefined ||
    !('SelectStmt' in select) ||
    select.SelectStmt.intoClause !== undefined
  )
    throw sqlError('0A000', 'rules on SELECT must have action INSTEAD SELECT')
  const query = settled(ddl, (await bindLocked(ddl, (b) => bind(b, select)))[0])
  requireUsageIn(ddl, query)
  if (query.ctes.some((cte) => cte.query.command !== 'select'))
    throw sqlError('0A000', 'rules on SELECT must not contain data-modifying statements in WITH')
  if (node.whereClause !== undefined)
    throw sqlError('0A000', 'event qualifications are not implemented for rules on SELECT')
  checkColumns(ddl, row, outputColumns(query))
  if (row.kind === 'v' && node.replace !== true) throw sqlError('55000', `"${row.name}" is already a view`)
  if (node.rulename !== '_RETURN') throw sqlError('42P17', `view rule for "${row.name}" must be named "_RETURN"`)
  redefineView(ddl, row.kind === 'v' ? row : await asView(ddl, row), query)
}

function checkColumns(ddl: Ddl, { columns }: RelationRow, given: readonly ColumnInfo[]): void {
  const b = binder(ddl)
  given.forEach(({ name, type, typmod }, i) => {
    const column = columns[i]
    if (column === undefined) throw sqlError('42P17', "SELECT rule's target list has too many entries")
    if (column.dropped) throw sqlError('0A000', 'cannot convert relation containing dropped columns to view')
    const differs = (what: string, detail: string) =>
      sqlError('42P17', `SELECT rule's target entry ${i + 1} has different ${what} from column "${column.name}"`, {
        detail,
      })
    const types = (a: string, other: string) => `SELECT target entry has type ${a}, but column has type ${other}.`
    if (name !== column.name) throw differs('column name', `SELECT target entry is named "${name}".`)
    if (type !== column.type) throw differs('type', types(typeName(b, type), typeName(b, column.type)))
    if (typmod !== column.typmod && typmod !== -1 && column.typmod !== -1)
      throw differs('size', types(typeName(b, type, typmod), typeName(b, type, column.typmod)))
  })
  if (given.length < columns.length) throw sqlError('42P17', "SELECT rule's target list has too few entries")
}

/** The table without its storage. Throws 42809 and 55000 where something would be lost. */
async function asView(ddl: Ddl, table: RelationRow): Promise<RelationRow> {
  const { editor } = ddl
  const { name } = table
  if (table.foreign !== undefined) throw sqlError('42809', `relation "${name}" cannot have rules`)
  if (table.partitioning !== undefined) throw sqlError('42809', `cannot convert partitioned table "${name}" to a view`)
  if (table.bound !== undefined) throw sqlError('42809', `cannot convert partition "${name}" to a view`)
  const refuse = (why: string, hint?: string) =>
    sqlError('55000', `could not convert table "${name}" to a view because it ${why}`, { hint })
  ddl.session.transaction.ensure().beginStatement()
  if ((await firstRow(ddl, ownQuery(ddl, `SELECT FROM ONLY ${fullName(ddl, table)}`))) !== undefined)
    throw refuse('is not empty')
  const hasKeys = table.constraints.some(({ type }) => type === 'f') || editor.referencing(table.oid).length > 0
  if (table.triggers !== undefined || hasKeys)
    throw refuse('has triggers', 'In particular, the table cannot be involved in any foreign key relationships.')
  if (table.indexes.length > 0) throw refuse('has indexes')
  if (editor.children(table.oid).length > 0) throw refuse('has child tables')
  if (table.parents !== undefined) throw refuse('has parent tables')
  if (table.rowSecurity === true) throw refuse('has row security enabled')
  if ((table.policies?.length ?? 0) > 0) throw refuse('has row security policies')
  removeStorage(ddl, table)
  const { options: _, replicaIdentity: __, ...rest } = table
  return { ...rest, kind: 'v', storageId: 0 }
}
