/**
 * Aggregates and window functions are computed below the expressions that use them, so no CASE guards them. PostgreSQL leaves out those
 * that constants rule out, and generated queries count on it:
 *
 *     CASE WHEN 'text' = 'number' THEN sum(x::int)::text ELSE max(x) END
 *
 * Their branches become NULL. All else keeps its form, by which the keys of groups are found.
 */
import { standingFor } from '../../plan/collation.ts'
import type { Expression } from '../../plan/expression.ts'
import type { Query } from '../../plan/query.ts'
import { mapChildren, some } from '../../plan/walk.ts'
import type { Level } from '../level.ts'

const isOverRows = (e: Expression): boolean => (e.kind === 'aggregate' && e.level === 0) || e.kind === 'window'
const dead = (e: Expression): Expression =>
  some(e, isOverRows) ? standingFor(e, { kind: 'const', value: null, type: e.type, typmod: e.typmod }) : e
/** Through the comparison and its casts. Other kinds of expressions have operands of their own. */
const withOperand = (e: Expression, operand: Expression): Expression =>
  e.kind === 'case-test'
    ? operand
    : e.kind === 'call' || e.kind === 'relabel'
      ? mapChildren(e, (child) => withOperand(child, operand))
      : e

export function withoutDeadAggregates({ shared }: Level, query: Query): Query {
  if (!query.hasAggregates && query.windows.length === 0) return query
  /** undefined: it is no constant. */
  const constantOf = (e: Expression): unknown => {
    const folded = some(e, isOverRows) ? e : shared.fold(e)
    return folded.kind === 'const' ? folded.value : undefined
  }
  const pruned = (given: Expression): Expression => {
    if (isOverRows(given) || !some(given, isOverRows)) return given
    const e = mapChildren(given, pruned)
    if (e.kind === 'coalesce') {
      const last = e.args.findIndex((arg) => (constantOf(arg) ?? null) !== null)
      return last < 0 ? e : { ...e, args: e.args.map((arg, at) => (at > last ? dead(arg) : arg)) }
    }
    if (e.kind === 'and' || e.kind === 'or') {
      const value = e.kind === 'or'
      return e.args.some((arg) => constantOf(arg) === value) ? { kind: 'const', value, type: e.type, typmod: -1 } : e
    }
    if (e.kind !== 'case') return e
    let isDecided = false
    const whens = e.whens.map(({ when, then }) => {
      if (isDecided) return { when: dead(when), then: dead(then) }
      const value = constantOf(e.arg === undefined ? when : withOperand(when, e.arg))
      isDecided = value === true
      return { when, then: value === false || value === null ? dead(then) : then }
    })
    return { ...e, whens, otherwise: isDecided ? dead(e.otherwise) : e.otherwise }
  }
  const targets = query.targets.map((each) => ({ ...each, expression: pruned(each.expression) }))
  return { ...query, targets, having: query.having && pruned(query.having) }
}
