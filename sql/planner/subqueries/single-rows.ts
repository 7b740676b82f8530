/**
 * A SELECT without FROM, or VALUES of one row, may only give names to constants. Written where they are read, they bound indexes and decide
 * conditions as they would have there.
 *
 *     WITH p AS (SELECT 5 AS k) SELECT * FROM t, p WHERE p.k IS NULL OR t.k = p.k    →    SELECT * FROM t WHERE t.k = 5
 *
 * So are computed values that a CASE of the select list reads, which may be there to keep them from failing.
 *
 *     SELECT CASE WHEN is_number THEN n END FROM t, LATERAL (SELECT value::int AS n) s
 *
 * And cheap ones that cannot fail: `LATERAL (SELECT lower(email) AS mail) m WHERE mail = $1` is served by an index on `lower(email)`.
 */
import type { Expression } from '../../plan/expression.ts'
import { EMPTY_QUERY, type FromItem, NO_RELATION, type Query } from '../../plan/query.ts'
import { forEachChild, nodesOf, replaceVars, sameExpression, some, type TreeNode } from '../../plan/walk.ts'
import { OID } from '../../types/oids.ts'
import {
  callsVolatile,
  cannotFail,
  conditionsIn,
  conjuncts,
  isVolatile,
  relationsIn,
  takesAllRows,
  workOf,
} from '../conditions.ts'
import type { Level } from '../level.ts'
import { emptied, isLarge, joinAll, lowerOuter, rewriteQuery, wholeRowsUsed } from './pull-up.ts'

export function withoutSingleRows(level: Level, given: Query): Query {
  const isPlain = given.command !== 'insert' && given.command !== 'merge' && given.groupingSets === undefined
  if (given.relations.length < 2 || !isPlain || !level.shared.applies('inline-single-rows')) return given
  return given.relations.reduce((query, _, at) => withoutRow(level, query, at) ?? query, given)
}

const COPIED_WORK_MAX = 3

function withoutRow(level: Level, query: Query, at: number): Query | undefined {
  if (at === query.modify?.relation) return undefined
  const values = valuesOf(query, at)?.map(level.shared.fold)
  if (values === undefined || wholeRowsUsed(query).has(at)) return undefined
  // A user's function is put there to be called once.
  const isUsers = (e: Expression): boolean =>
    e.kind === 'call' && level.shared.catalog.function(e.function)?.body !== undefined
  const mayMove = (e: Expression): boolean =>
    e.type !== OID.record && !isVolatile(level, e) && !isLarge(e) && !some(e, isUsers)
  const isCheap = (e: Expression): boolean =>
    relationsIn(e).size > 0 && workOf(e) <= COPIED_WORK_MAX && cannotFail(level.shared.catalog, e) && mayMove(e)
  const onlyReads = query.command === 'select' && query.rowLocks.length === 0
  const isFree = isUnnoticed(level, query, at)
  if (
    !values.every((e) => isConstant(e) || (onlyReads && isFree && isCheap(e))) &&
    !(isGuarded(query, at) && values.every(mayMove))
  )
    return undefined
  const from = withoutItem(query.from, at, isFree)
  if (from === undefined) return undefined
  const relations = query.relations.with(at, emptied(query.relations[at]!))
  const inlined = rewriteQuery({ ...query, from, relations }, (relation, column) =>
    relation === at ? values[column - 1] : undefined,
  )
  return nodesOf(inlined).some((node) => failsAsConstant(level, node)) ? undefined : inlined
}

/** No condition on it could fail for the rows that joins leave out, and no volatile subquery runs for each row because of it. */
const isUnnoticed = (level: Level, query: Query, at: number): boolean =>
  [...conjuncts(query.where), ...query.from.flatMap(conditionsIn)].every(
    (e) => !relationsIn(e).has(at) || takesAllRows(level.shared.catalog, e),
  ) && !callsVolatile(level, query)

/** `1 / k` with 0 for k would fail before any row has come to it. */
function failsAsConstant({ shared }: Level, node: TreeNode): boolean {
  if (
    node.kind !== 'coerce-io' &&
    (node.kind !== 'call' || node.setReturning || shared.catalog.function(node.function)?.volatility !== 'i')
  )
    return false
  const args = node.kind === 'call' ? node.args : [node.arg]
  return (
    args.every((arg) => relationsIn(arg).size === 0 && shared.fold(arg).kind === 'const') &&
    shared.fold(node).kind !== 'const'
  )
}

/** Only the select list reads the lateral relation, and some column only in the branches of a CASE. */
function isGuarded(query: Query, at: number): boolean {
  const relation = query.relations[at]!
  if (relation.kind !== 'subquery' || !relation.lateral || query.command !== 'select' || query.rowLocks.length > 0)
    return false
  let isReadElsewhere = false
  replaceVars({ ...query, targets: [] }, (of) => void (isReadElsewhere ||= of === at), -1)
  const [guarded, bare] = [new Set<number>(), new Set<number>()]
  const visit = (e: Expression, read: Set<number>): void => {
    if (e.kind === 'var' && e.level === 0 && e.relation === at) read.add(e.column)
    if (e.kind === 'subquery') isReadElsewhere ||= relationsIn(e).has(at)
    forEachChild(e, (part) =>
      visit(part, e.kind === 'case' && part !== e.arg && part !== e.whens[0]?.when ? guarded : read),
    )
  }
  for (const { expression } of query.targets) visit(expression, bare)
  return !isReadElsewhere && [...guarded].some((column) => !bare.has(column))
}

function valuesOf({ relations }: Query, at: number): readonly Expression[] | undefined {
  const relation = relations[at]!
  if (relation.kind === 'values') return relation.rows.length === 1 ? relation.rows[0] : undefined
  if (relation.kind !== 'subquery' || relation.query.relations.length > 0) return undefined
  if (!sameExpression({ ...relation.query, targets: [] }, EMPTY_QUERY)) return undefined
  return lowerOuter(relation.query, 0).targets.map(({ expression }) => expression)
}

/** What is computed stays where it is computed once. A collation would count as a stated one. */
const isConstant = (e: Expression): boolean =>
  (e.kind === 'const' || e.kind === 'param') && e.collation === undefined && e.type !== OID.record

/** undefined: an outer join needs its row, or nothing else stands beside it. */
function withoutItem(items: readonly FromItem[], at: number, alsoLeftJoined: boolean): FromItem[] | undefined {
  const is = (item: FromItem, relation: number): boolean => item.kind === 'relation' && item.relation === relation
  const others = items.filter((item) => !is(item, at))
  if (others.length < items.length) return others.some((item) => !is(item, NO_RELATION)) ? others : undefined
  for (const [i, item] of items.entries()) {
    if (item.kind === 'relation' || item.security === true) continue
    if (
      alsoLeftJoined &&
      item.type === 'left' &&
      is(item.right, at) &&
      item.on?.kind === 'const' &&
      item.on.value === true
    )
      return items.with(i, item.left)
    const sides = item.type === 'inner' ? [item.left, item.right] : item.type === 'left' ? [item.left] : []
    const rest = withoutItem(sides, at, alsoLeftJoined)
    if (rest === undefined) continue
    const [left, right = item.right] = rest
    return items.with(i, rest.length < sides.length ? joinAll(rest, item.on) : { ...item, left: left!, right })
  }
  return undefined
}
