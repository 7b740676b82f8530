/**
 * Equal expressions are computed once: the planner finds them in the row by what they are. But `sum(random()), sum(random())` are
 * two sums, and `nextval('s'), nextval('s')` two numbers. So each repetition of a volatile call or subquery among the targets gets a number,
 * which tells it, and all that is around it, from the first.
 */

import type { Expression } from '../../plan/expression.ts'
import type { Query } from '../../plan/query.ts'
import { ExpressionList, mapChildren, sameExpression, some } from '../../plan/walk.ts'
import { callsVolatile } from '../conditions.ts'
import type { Level } from '../level.ts'

export function numberVolatileCalls(level: Level, query: Query): Query {
  const isDraw = (e: Expression): boolean => e.kind === 'subquery' && callsVolatile(level, e.query)
  const isVolatile = (e: Expression): e is Extract<Expression, { kind: 'call' | 'subquery' }> =>
    e.kind === 'call' ? level.shared.catalog.function(e.function)?.volatility === 'v' : isDraw(e)
  if (!query.targets.some(({ expression }) => some(expression, isVolatile))) return query
  // As in PostgreSQL, a key of GROUP BY or ORDER BY is the same value wherever else it stands, unless a subquery draws it.
  const byKeys = [...query.groupBy, ...(query.distinct.kind === 'none' ? query.orderBy : [])].map((key) => key.target)
  const keys = new ExpressionList(byKeys.map((at) => query.targets[at]!.expression))
  const seen = new ExpressionList(keys.all)
  let repetitions = 0
  const visit = (e: Expression, isAbove: boolean, isRepeated = false): Expression => {
    const isKey = isAbove && keys.find(e) >= 0
    // Equal sets run once, as in PostgreSQL: (next_jobs()).* names its call for each column.
    if ((isKey && (query.groupingSets !== undefined || !some(e, isDraw))) || (e.kind === 'call' && e.setReturning))
      return e
    const node = mapChildren(e, (child) => visit(child, isAbove && e.kind !== 'aggregate', isRepeated || isKey))
    if (e.kind === 'aggregate' && node.kind === 'aggregate') return orderedByArguments(e, node)
    if (!isVolatile(node)) return node
    if (isRepeated || seen.find(node) >= 0) return { ...node, repetition: ++repetitions }
    seen.add(node)
    return node
  }
  const numbered = (e: Expression, at: number): Expression => {
    if (!byKeys.includes(at)) return visit(e, true)
    // GROUP BY 1, 2 of two dice.
    const isOfRows = query.groupBy.length === 0 || byKeys.indexOf(at) < query.groupBy.length
    return isOfRows && byKeys[keys.find(e)] !== at ? visit(e, false, true) : e
  }
  const targets = query.targets.map((target, at) => ({ ...target, expression: numbered(target.expression, at) }))
  const having = query.having && visit(query.having, true)
  return repetitions === 0 ? query : { ...query, targets, having }
}

type Aggregate = Extract<Expression, { kind: 'aggregate' }>

/** A key of an aggregate's ORDER BY that is written as one of its arguments stays that argument. */
function orderedByArguments(written: Aggregate, numbered: Aggregate): Aggregate {
  const orderBy = numbered.orderBy.map((key, i) => {
    const at = written.args.findIndex((arg) => sameExpression(arg, written.orderBy[i]!.expression))
    return at < 0 ? key : { ...key, expression: numbered.args[at]! }
  })
  return { ...numbered, orderBy }
}
