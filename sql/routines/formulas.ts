/**
 * A function in SQL that only computes with its arguments, and that no plan could take in: an aggregate's step, an index's expression.
 * Once it has been called often, it is an expression over those values, without a statement, locks or a snapshot.
 *
 *     SELECT coalesce($1, $2)        (values) => values[0] ?? values[1]
 */
import { FIRST_USER_OID } from '../catalog/builtin/bootstrap.ts'
import type { Catalog, FunctionRow } from '../catalog/catalog.ts'
import type { Expression } from '../plan/expression.ts'
import type { Plan } from '../plan/plan.ts'
import { some } from '../plan/walk.ts'
import { runsRoutine } from './plpgsql/expressions.ts'

/** The plan's only value, if nothing that it calls can wait, write, or be a user's. */
export function formulaOf({ volatility }: FunctionRow, plan: Plan, catalog: Catalog): Expression | undefined {
  if (plan.kind !== 'result' || plan.filter !== undefined || plan.targets.length !== 1) return undefined
  const needsStatement = (node: Expression): boolean => {
    if (node.kind === 'subplan') return true
    // A domain's check may call anything.
    if (node.type >= FIRST_USER_OID && !PASSING.has(node.kind)) return true
    if (!('function' in node)) return false
    const row = catalog.function(node.function)!
    // A volatile function has a snapshot of its own to show, and callers differ in their privileges.
    if (row.volatility === 'v' || (row.volatility === 's' && volatility === 'v')) return true
    // It would take the argument for a stored value.
    if (row.name === 'pg_column_size') return true
    return row.oid >= FIRST_USER_OID || row.acl !== undefined || runsRoutine(catalog, row)
  }
  return some(plan.targets[0]!, needsStatement) ? undefined : plan.targets[0]
}

/** They hand a value on as it is. */
const PASSING: ReadonlySet<Expression['kind']> = new Set(['param', 'const', 'coalesce', 'case'])
