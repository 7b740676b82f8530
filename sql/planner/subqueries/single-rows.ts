/**
 * A SELECT without FROM, or VALUES of one row, only gives names to values. Written where they are read, they bound indexes and decide
 * conditions as they would have there.
 *
 *     WITH p AS (SELECT 5 AS k) SELECT * FROM t, p WHERE p.k IS NULL OR t.k = p.k    →    SELECT * FROM t WHERE t.k = 5
 *     FROM t, LATERAL (SELECT lower(t.name) AS n) z WHERE n = 'a'                    →    FROM t WHERE lower(t.name) = 'a'
 */
import { FIRST_USER_OID } from '../../catalog/builtin/bootstrap.ts'
import { collationOf } from '../../plan/collation.ts'
import type { Expression } from '../../plan/expression.ts'
import { EMPTY_QUERY, type FromItem, NO_RELATION, type Query } from '../../plan/query.ts'
import { sameExpression, some } from '../../plan/walk.ts'
import { OID } from '../../types/oids.ts'
import { isVolatile, relationsIn } from '../conditions.ts'
import type { Level } from '../level.ts'
import { emptied, isLarge, joinAll, lowerOuter, rewriteQuery, wholeRowsUsed } from './pull-up.ts'

export function withoutSingleRows(level: Level, given: Query): Query {
  const isPlain = given.command !== 'insert' && given.command !== 'merge' && given.groupingSets === undefined
  if (given.relations.length < 2 || !isPlain || !level.shared.applies('inline-single-rows')) return given
  return given.relations.reduce((query, _, at) => withoutRow(level, query, at) ?? query, given)
}

function withoutRow(level: Level, query: Query, at: number): Query | undefined {
  const values = valuesOf(query, at)?.map(level.shared.fold)
  if (values === undefined || !values.every((e) => mayRepeat(level, e)) || wholeRowsUsed(query).has(at))
    return undefined
  // What is computed from a row that may change under a lock is locked-laterals.ts's.
  const isLocking = query.command !== 'select' || query.rowLocks.length > 0
  if (at === query.modify?.relation || (isLocking && values.some((e) => relationsIn(e).size > 0))) return undefined
  const from = withoutItem(query.from, at)
  if (from === undefined) return undefined
  const relations = query.relations.with(at, emptied(query.relations[at]!))
  return rewriteQuery({ ...query, from, relations }, (relation, column) =>
    relation === at ? values[column - 1] : undefined,
  )
}

function valuesOf({ relations }: Query, at: number): readonly Expression[] | undefined {
  const relation = relations[at]!
  if (relation.kind === 'values') return relation.rows.length === 1 ? relation.rows[0] : undefined
  if (relation.kind !== 'subquery' || relation.query.relations.length > 0) return undefined
  if (!sameExpression({ ...relation.query, targets: [] }, EMPTY_QUERY)) return undefined
  return lowerOuter(relation.query, 0).targets.map(({ expression }) => expression)
}

/** It costs little more for each use, and means the same there: a collation would count as a stated one. */
function mayRepeat(level: Level, e: Expression): boolean {
  if (collationOf(e) !== undefined || e.type === OID.record) return false
  if (relationsIn(e).size === 0) return e.kind === 'const' || e.kind === 'param'
  return (
    !isVolatile(level, e) && !isLarge(e) && !some(e, (node) => node.kind === 'call' && node.function >= FIRST_USER_OID)
  )
}

/** undefined: an outer join needs its row, or nothing else stands beside it. */
function withoutItem(items: readonly FromItem[], at: number): FromItem[] | undefined {
  const is = (item: FromItem, relation: number): boolean => item.kind === 'relation' && item.relation === relation
  const others = items.filter((item) => !is(item, at))
  if (others.length < items.length) return others.some((item) => !is(item, NO_RELATION)) ? others : undefined
  for (const [i, item] of items.entries()) {
    if (item.kind === 'relation' || item.security === true) continue
    const sides = item.type === 'inner' ? [item.left, item.right] : item.type === 'left' ? [item.left] : []
    const rest = withoutItem(sides, at)
    if (rest === undefined) continue
    const [left, right = item.right] = rest
    return items.with(i, rest.length < sides.length ? joinAll(rest, item.on) : { ...item, left: left!, right })
  }
  return undefined
}
