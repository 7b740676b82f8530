/** UPDATE and DELETE: the target, joined with what FROM or USING names, and filtered by WHERE. */
import type { DeleteStmt, UpdateStmt } from '@pgsql/types'
import { EMPTY_QUERY, type Query } from '../../plan/query.ts'
import { type BindContext, wantAccess } from '../context.ts'
import { coerceToBoolean } from '../expression/coerce.ts'
import { bindExpression } from '../expression/expression.ts'
import { locationOf } from '../expression/syntax.ts'
import { throughViews } from '../rewrite/updatable.ts'
import { createScope, type Scope, within } from '../scope.ts'
import { bindFrom, type FromBinders } from '../select/from.ts'
import { WITH_BINDERS } from '../select/select.ts'
import { bindWith, finishCte } from '../select/with.ts'
import { bindAssignments } from './assignment.ts'
import { binders, bindReturning, readsTarget, targetItem, targetRelation } from './target.ts'

export function bindUpdate(
  b: BindContext,
  parent: Scope | undefined,
  node: UpdateStmt,
  view: FromBinders['view'],
): Query {
  const scope = createScope(parent)
  const ctes = bindWith(b, scope, node.withClause, WITH_BINDERS)
  const row = targetRelation(b, scope, node, 'update')
  wantAccess(b, row.oid, 'w')
  scope.items = [{ ...targetItem(b, scope, row), target: true, lateralOnly: true, lateralOk: false }]
  const from = within(scope, 'from', () => bindFrom(b, scope, node.fromClause ?? [], binders(b, view)))
  const where =
    node.whereClause &&
    within(scope, 'where', () => coerceToBoolean(b, bindExpression(b, scope, node.whereClause!), 'WHERE'))
  const returning = bindReturning(b, scope, node)
  const assignments = bindAssignments(b, scope, row, node.targetList ?? [])
  if (readsTarget([where, returning, assignments])) wantAccess(b, row.oid, 'r')
  return throughViews(b, {
    ...EMPTY_QUERY,
    command: 'update',
    ctes: ctes.map(finishCte),
    recursive: node.withClause?.recursive === true,
    relations: scope.relations,
    from: [{ kind: 'relation', relation: 0 }, ...from],
    where,
    modify: { relation: 0, insertColumns: [], overriding: 'none', assignments, onConflict: undefined, returning },
  })
}

export function bindDelete(
  b: BindContext,
  parent: Scope | undefined,
  node: DeleteStmt,
  view: FromBinders['view'],
): Query {
  const scope = createScope(parent)
  const ctes = bindWith(b, scope, node.withClause, WITH_BINDERS)
  const row = targetRelation(b, scope, node, 'delete')
  wantAccess(b, row.oid, 'd')
  scope.items = [{ ...targetItem(b, scope, row), target: true, lateralOnly: true, lateralOk: false }]
  const from = within(scope, 'from', () => bindFrom(b, scope, node.usingClause ?? [], binders(b, view)))
  const where =
    node.whereClause &&
    within(scope, 'where', () =>
      coerceToBoolean(b, bindExpression(b, scope, node.whereClause!), 'WHERE', locationOf(node.whereClause!)),
    )
  const returning = bindReturning(b, scope, node)
  if (readsTarget([where, returning])) wantAccess(b, row.oid, 'r')
  return throughViews(b, {
    ...EMPTY_QUERY,
    command: 'delete',
    ctes: ctes.map(finishCte),
    recursive: node.withClause?.recursive === true,
    relations: scope.relations,
    from: [{ kind: 'relation', relation: 0 }, ...from],
    where,
    modify: { relation: 0, insertColumns: [], overriding: 'none', assignments: [], onConflict: undefined, returning },
  })
}
