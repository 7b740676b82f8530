/** What all statements that change rows share: the table or view that they change, whether they read it too, and RETURNING. */
import type { InsertStmt, Node, ReturningClause } from '@pgsql/types'
import type { RelationRow } from '../../catalog/catalog.ts'
import type { Assignment, Query, Target } from '../../plan/query.ts'
import { notSupported } from '../../types/error.ts'
import { type BindContext, errorAt, ownersPolicies } from '../context.ts'
import { withBaseColumns } from '../rewrite/updatable.ts'
import { itemOf, type Scope, within } from '../scope.ts'
import { columnsOf, type FromBinders, requireRelation } from '../select/from.ts'
import { bindQuery, TargetList, viewQuery } from '../select/select.ts'
import { readFor } from './assignment.ts'

/** Whether something reads the rows that are there, inside subqueries too: it needs SELECT on the target as well. */
export function readsTarget(tree: unknown, depth = 0, target = 0): boolean {
  if (typeof tree !== 'object' || tree === null) return false
  if (Array.isArray(tree)) return tree.some((each) => readsTarget(each, depth, target))
  if (Object.getPrototypeOf(tree) !== Object.prototype) return false
  const { kind, level, relation } = tree as Record<string, unknown>
  if (kind === 'var') return level === depth && relation === target
  if ('onlyKeeps' in tree) return readsTarget(readFor(tree as Assignment), depth, target)
  const inside = 'command' in tree && 'relations' in tree ? depth + 1 : depth
  return Object.values(tree).some((value) => readsTarget(value, inside, target))
}

/** The table, or the view, that is changed: relation 0 of the query. */
export function targetRelation(
  b: BindContext,
  scope: Scope,
  node: { relation?: InsertStmt['relation'] },
  command: Query['command'],
): RelationRow {
  const { schemaname: schema, relname: name } = node.relation!
  if (schema === undefined && b.transitions?.has(name!) === true)
    throw errorAt(b, '0A000', `relation "${name}" cannot be the target of a modifying statement`)
  const row = requireRelation(b, node.relation!)
  if (row.kind === 'S') throw errorAt(b, '42809', `cannot change sequence "${row.name}"`, node.relation!.location)
  if (row.kind === 'm') throw errorAt(b, '42809', `cannot change materialized view "${row.name}"`)
  if (row.kind === 'i') throw errorAt(b, '42809', `"${row.name}" is an index`, node.relation!.location)
  if (row.kind === 'c') throw errorAt(b, '42809', `"${row.name}" is a composite type`, node.relation!.location)
  if (row.virtual && row.kind !== 'v')
    throw errorAt(b, '42501', `permission denied: "${row.name}" is a system catalog`, node.relation!.location)
  const alias = node.relation!.alias?.aliasname
  const own = { alias: alias ?? row.name, aliased: alias !== undefined, columns: columnsOf(row), lateral: false }
  if (row.kind !== 'v') {
    scope.relations.push({
      kind: 'table',
      oid: row.oid,
      only: node.relation!.inh !== true,
      ...own,
      ...ownersPolicies(b),
    })
    return row
  }
  const query = viewQuery(b, row)
  scope.relations.push({ kind: 'subquery', query, viewOid: row.oid, ...own })
  return withBaseColumns(b, row, query, command)
}

export const targetItem = (b: BindContext, scope: Scope, row: Pick<RelationRow, 'rowType'> & Partial<RelationRow>) => {
  const relation = scope.relations[0]!
  const schema = relation.aliased || row.namespace === undefined ? undefined : b.catalog.namespace(row.namespace)?.name
  return itemOf(0, relation, { rowType: row.rowType, ...(schema === undefined ? {} : { schema }) })
}

export const binders = (b: BindContext, view: FromBinders['view']): FromBinders => ({
  query: bindQuery,
  view: (context, row) => view(context ?? b, row),
})

export function bindReturning(
  b: BindContext,
  scope: Scope,
  node: { returningClause?: ReturningClause; returningList?: Node[] },
): Target[] {
  const nodes = node.returningClause?.exprs ?? node.returningList ?? []
  if ((node.returningClause?.options?.length ?? 0) > 0) throw notSupported('RETURNING WITH')
  if (nodes.length === 0) return []
  const targets = new TargetList(b, scope)
  within(scope, 'returning', () => {
    for (const target of nodes) targets.add(target)
  })
  targets.settle()
  return targets.list
}
