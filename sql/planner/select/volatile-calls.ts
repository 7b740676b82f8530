/**
 * Equal expressions are computed once: the planner finds them in the row by what they are. But `sum(random()), sum(random())` are
 * two sums, and `nextval('s'), nextval('s')` two numbers. So each repetition of a volatile call among the targets gets a number,
 * which tells it, and all that is around it, from the first.
 */
import type { Expression } from '../../plan/expression.ts'
import type { Query } from '../../plan/query.ts'
import { ExpressionList, mapChildren, sameExpression, some } from '../../plan/walk.ts'
import type { Level } from '../level.ts'

export function numberVolatileCalls(level: Level, query: Query): Query {
  const isVolatile = (e: Expression): boolean =>
    e.kind === 'call' && level.shared.catalog.function(e.function)?.volatility === 'v'
  if (!query.targets.some(({ expression }) => some(expression, isVolatile))) return query
  // As in PostgreSQL, a key of GROUP BY or ORDER BY is the same value wherever else it stands.
  const byKeys = [...query.groupBy, ...(query.distinct.kind === 'none' ? query.orderBy : [])]
  const keys = new ExpressionList(byKeys.map(({ target }) => query.targets[target]!.expression))
  const seen = new ExpressionList(keys.all)
  let repetitions = 0
  const visit = (e: Expression, isAbove: boolean): Expression => {
    // Equal sets run once, as in PostgreSQL: (next_jobs()).* names its call for each column.
    if ((isAbove && keys.find(e) >= 0) || (e.kind === 'call' && e.setReturning)) return e
    const node = mapChildren(e, (child) => visit(child, isAbove && e.kind !== 'aggregate'))
    if (e.kind === 'aggregate' && node.kind === 'aggregate') return orderedByArguments(e, node)
    if (node.kind !== 'call' || !isVolatile(node)) return node
    if (seen.find(node) >= 0) return { ...node, repetition: ++repetitions }
    seen.add(node)
    return node
  }
  const targets = query.targets.map((target) => ({ ...target, expression: visit(target.expression, true) }))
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
