/**
 * SELECT, stage above stage, each in a file of its own but the targets:
 *
 *     with   source → join   grouping   window   targets   DISTINCT, ORDER BY, LIMIT (order)   row locks
 *
 * Set operations have trees of queries in the place of all that (set-operation).
 */

import { invariant } from '../../../storage/keys/invariant.ts'
import { membersOf } from '../../catalog/partitions/partitions.ts'
import type { Expression } from '../../plan/expression.ts'
import type { Plan } from '../../plan/plan.ts'
import type { FromItem, Query, Relation, Target } from '../../plan/query.ts'
import { forEachChild, sameExpression, some } from '../../plan/walk.ts'
import { sqlError } from '../../types/error.ts'
import { OID } from '../../types/oids.ts'
import {
  aheadOfGuards,
  callsVolatile,
  conjuncts,
  guardsFirst,
  isVolatile,
  rejectsNulls,
  relationsIn,
} from '../conditions.ts'
import { COST, createEstimator } from '../estimate.ts'
import { planFrom } from '../join/join.ts'
import { cheapest, filtered, isKept, type JoinContext } from '../join/join-pair.ts'
import { planInBestOrder } from '../join/outer-order.ts'
import { splitByPartition } from '../join/partition-wise.ts'
import { partsOf } from '../join/semijoin.ts'
import { withoutUnusedJoins } from '../join/unused-joins.ts'
import { infoOf, layoutOf, ROW_KEY } from '../layout.ts'
import type { Level, OuterParam, OutputKey, QueryPlanner } from '../level.ts'
import { passSlots } from '../outer.ts'
import { costOf, type Order, type Path, pathOf, rowsOf, satisfies, type WantedOrder } from '../path.ts'
import { plainCondition } from '../plain-conditions.ts'
import { partnersOf, planRecheck, relationsUnder } from '../recheck.ts'
import { isRepeatable } from '../repeatable.ts'
import { unitedPath } from '../scan/family.ts'
import { functionRows, scanPaths, spellRow, wholeRowType } from '../scan/source.ts'
import { Subqueries } from '../scan/subquery.ts'
import { columnsUsed } from '../scan/used.ts'
import { semisWithAnswers, withAnswers } from '../subqueries/answers.ts'
import { groupSubqueries } from '../subqueries/group-subqueries.ts'
import { hashingPays } from '../subqueries/hash-or-probe.ts'
import { limitInside } from '../subqueries/limit-inside.ts'
import { pullUpLaterals } from '../subqueries/plain-laterals.ts'
import { hashExists, hashExistsIn, pullUpSublinks, pullUpSubqueries } from '../subqueries/pull-up.ts'
import { havingAsWhere } from '../subqueries/pushdown.ts'
import { withoutSingleRows } from '../subqueries/single-rows.ts'
import { isLongKey } from './computed-below.ts'
import { withoutConstantKeys } from './constant-keys.ts'
import { withoutDeadAggregates } from './dead-aggregates.ts'
import { distinctOrder, distinctPath, distinctWays, orderOfFirstDistinct, withDistinctByKey } from './distinct.ts'
import {
  addOnce,
  aggregatePath,
  groupedPaths,
  groupKeys,
  groupOrder,
  orderOfFirstGroups,
  withDependentOrder,
  withKeysApart,
} from './grouping.ts'
import { sortLateRows } from './late-rows.ts'
import { cheapestFor, limitOf, limitPlan, lowerLimit, offsetBelowJoins, ordersOf, sortKeys, sortPath } from './order.ts'
import { planSetQuery } from './set-operation.ts'
import { numberVolatileCalls } from './volatile-calls.ts'
import { windowPath } from './window.ts'
import { firstRowsPath, rowsForWindows, withRankAsLimit } from './window-limit.ts'
import { planCtes, withCtes } from './with.ts'

export function planSelect(level: Level, given: Query, planQuery: QueryPlanner): Plan {
  const ctes = planCtes(level, given, planQuery)
  // Sorts, windows and vector scans ask for the limits too: volatile ones are computed first, once for all of them.
  const counts: OuterParam[] = []
  const once = (e: Expression | undefined): Expression | undefined => {
    if (e === undefined || !callsVolatile(level, e)) return e
    const slot = level.newSlot()
    counts.push({ slot, expression: level.lower(level.shared.fold(e), layoutOf([])) })
    return { kind: 'outer', slot, type: e.type, typmod: e.typmod }
  }
  const [offset, limit] = [once(given.offset), once(given.limit)]
  const query = counts.length === 0 ? given : { ...given, offset, limit }
  const body =
    query.setOperation !== undefined ? planSetQuery(level, query, planQuery) : planPlain(level, query, planQuery)
  return withCtes(ctes, counts.length === 0 ? body : passSlots(body, counts))
}

export interface Planned {
  readonly query: Query
  readonly context: JoinContext
  readonly paths: Path[]
  /** The same rows by partition, when each partition is to be grouped by itself. */
  readonly parts?: readonly Path[]
  /** The joins planned anew, also by ways whose first rows come soon. */
  streamed?(): Path[]
}

/** FROM and WHERE: the paths to the rows that everything above works on. `extra`: pseudo-columns wanted (row keys). */
export function planRows(
  level: Level,
  given: Query,
  extraOf: (query: Query) => readonly Expression[],
  planQuery: QueryPlanner,
): Planned {
  const estimator = createEstimator(level.shared.catalog, level.shared.sizes, level.shared.peek, level.shared.tester)
  const pulled = pullUpLaterals(level, withoutSingleRows(level, pullUpSubqueries(level, given)))
  const flat = groupSubqueries(level, estimator, withoutUnusedJoins(level, havingAsWhere(level, pulled)))
  const folded = flat.where === undefined ? flat : { ...flat, where: plainCondition(level.shared, flat.where) }
  const joined = pullUpSublinks(level, withAnswers(level, folded))
  const pays = hashingPays(level, estimator, joined)
  const query = hashExists(level, joined.query, pays)
  const semis = semisWithAnswers(level, joined.semis)
  const conditions = joined.conditions.map((e) => hashExistsIn(level, e, pays))
  const extra = extraOf(query)
  const usedBut = (but: Expression | undefined, without: readonly Expression[]) => {
    const asked = conditions.flatMap(splitAnd).filter((e) => !without.includes(e))
    const below = [extra, asked, partsOf(semis, without)]
    if (but === undefined) return columnsUsed({ ...query, where: undefined }, below)
    // Only what lies above the joins finds its value in the row: a join hands bare columns to its other side.
    const above = columnsUsed(undefined, [query.targets, query.windows], but)
    const found = columnsUsed({ ...query, where: undefined, targets: [], windows: [] }, below)
    for (const [relation, columns] of above) found.set(relation, new Set([...(found.get(relation) ?? []), ...columns]))
    return found
  }
  const used = usedBut(undefined, [])
  const showsRows = semis.length === 0 && !isGrouped(query) && isPlainRows(query)
  const subqueries = showsRows
    ? new Subqueries(query, planQuery, firstRowsOfOne(level, query), limitInside(level, query, conditions))
    : new Subqueries(query, planQuery)
  const rows = new Map<Expression, Expression>()
  const isInOrder = preferredOrder(level, query)
  const prefers = isInOrder && ((order: readonly Order[]) => order.length > 0 && isInOrder(order))
  const contextOf = (scanned: Query, order = wantedOrder(level, query)): JoinContext => ({
    level,
    estimator,
    relations: query.relations,
    ...(prefers === undefined ? {} : { prefers, firstRows: limitOf(level, query) }),
    scan: (relation, written, available, slotOf, guards) => {
      const ahead = aheadOfGuards(level.shared.catalog, written, guards)
      const own = guardsFirst(
        level.shared.catalog,
        written.filter((e) => !ahead.includes(e)),
      )
      const spell = (list: readonly Expression[]): readonly Expression[] =>
        used.get(relation)?.has(0) ? list.map((e) => spellRow(level, query, relation, e, rows)) : list
      const first = spell([...ahead, ...guards])
      return scanPaths(
        level,
        estimator,
        scanned,
        relation,
        used,
        (e, without) => usedBut(e, without).get(relation) ?? new Set(),
        first.length === 0 ? spell(own) : [...first, ...spell(own)],
        new Set(first),
        available,
        slotOf,
        subqueries,
        order !== undefined && isMadeOfPadding(level, query, conditions, relation, order) ? undefined : order,
      )
    },
  })
  const split = conditions.flatMap((e) => splitAnd(e)).filter((e) => !(e.kind === 'const' && e.value === true))
  const firstBy = (key: Order, condition: Expression): Path[] => {
    const first = { order: [key], rows: 1, limit: undefined, offset: undefined, withTies: false }
    return planFrom(contextOf(query, first), query.from, [...split, condition], semis)
  }
  const context = { ...contextOf(query), firstBy }
  if (split.some((e) => e.kind === 'const'))
    return { query, context: contextOf(query), paths: [nothing(level, query, used)] }
  const paths = planInBestOrder(context, query.from, split, semis)
  const byPartition = semis.length > 0 ? undefined : splitByPartition(level, query, split)
  const streamed = (): Path[] => planFrom({ ...context, prefers: () => true }, query.from, split, semis)
  if (byPartition === undefined) return { query, context, paths, streamed }
  const parts = byPartition.queries.map((each) => cheapest(planFrom(contextOf(each), query.from, split, [])))
  const ordered = paths.filter((path) => isKept(context, path))
  return {
    query,
    context: contextOf(query),
    paths: [unitedPath(parts), ...ordered],
    ...(byPartition.groupsApart ? { parts } : {}),
  }
}

/** WHERE is false: no rows, of the columns that are asked for. */
function nothing(level: Level, query: Query, used: ReadonlyMap<number, ReadonlySet<number>>): Path {
  const entries = [...used].flatMap(([at, columns]) =>
    [...columns].map((column): Expression => {
      const relation = query.relations[at]!
      const info = relation.columns[column - 1]
      const type =
        column === 0 ? wholeRowType(level, relation) : column === ROW_KEY ? OID.internal : (info?.type ?? OID.oid)
      const rest = {
        typmod: info?.typmod ?? -1,
        ...(info?.collation === undefined ? {} : { collation: info.collation }),
      }
      return { kind: 'var', level: 0, relation: at, column, type, ...rest }
    }),
  )
  const targets = entries.map((e): Expression => ({ kind: 'const', value: null, type: e.type, typmod: e.typmod }))
  const filter: Expression = { kind: 'const', value: false, type: OID.bool, typmod: -1 }
  return pathOf({ kind: 'result', targets, filter }, entries, 1, 0, COST.row, new Set(used.keys()))
}

const splitAnd = (e: Expression): Expression[] => (e.kind === 'and' ? e.args.flatMap(splitAnd) : [e])

/** An AND that is a key of the groups stays whole. */
const partsOver = (path: Path, e: Expression): Expression[] =>
  e.kind === 'and' && path.layout.find(e) < 0 ? e.args.flatMap((arg) => partsOver(path, arg)) : [e]

/** A scan that sorts may give its key as a column, which an outer join pads with NULL. `coalesce(v, …)` is something else there. */
function isMadeOfPadding(
  level: Level,
  query: Query,
  where: readonly Expression[],
  relation: number,
  { order: [first] }: WantedOrder,
): boolean {
  if (first === undefined || query.relations.length === 1 || !relationsIn(first.expression).has(relation)) return false
  if (rejectsNulls(level, first.expression, (column) => column.relation === relation)) return false
  return paddedRelations(level, query, where).has(relation)
}

/** Those of which an outer join may make up rows. It makes none where a condition above it rejects their NULLs. */
function paddedRelations(level: Level, query: Query, where: readonly Expression[]): ReadonlySet<number> {
  const nullable = new Set<number>()
  const visit = (item: FromItem, above: readonly Expression[]): void => {
    if (item.kind === 'relation') return
    for (const [side, padding] of [
      [item.left, 'right'],
      [item.right, 'left'],
    ] as const) {
      const relations = relationsUnder(side)
      const isPadded =
        (item.type === padding || item.type === 'full') &&
        !above.some((e) => rejectsNulls(level, e, ({ relation }) => relations.includes(relation)))
      if (isPadded) for (const relation of relations) nullable.add(relation)
      else visit(side, item.type === 'inner' ? [...above, ...conjuncts(item.on)] : above)
    }
  }
  for (const item of query.from) visit(item, where)
  return nullable
}

/** A row that an outer join made up cannot be locked. */
function refuseNullableLocks(level: Level, query: Query): void {
  const nullable = paddedRelations(level, query, conjuncts(query.where))
  const lock = query.rowLocks.find(({ relation }) => nullable.has(relation))
  if (lock === undefined) return
  const name = { 'key-share': 'KEY SHARE', share: 'SHARE', 'no-key-update': 'NO KEY UPDATE', update: 'UPDATE' }[
    lock.strength
  ]
  throw sqlError('0A000', `FOR ${name} cannot be applied to the nullable side of an outer join`)
}

/** The keys of the rows that are locked. */
const lockKeys = (query: Query): Expression[] =>
  query.rowLocks.map(({ relation }) => ({
    kind: 'var',
    level: 0,
    relation,
    column: ROW_KEY,
    type: OID.internal,
    typmod: -1,
  }))

function planPlain(level: Level, written: Query, planQuery: QueryPlanner): Plan {
  const given = withoutDeadAggregates(level, written)
  const sorted = isGrouped(given) || !isPlainRows(given) ? given : withoutConstantKeys(level, given)
  const { query, context, paths, parts, streamed } = planRows(
    level,
    withKeysApart(level, numberVolatileCalls(level, withRankAsLimit(level, withDistinctByKey(level, sorted)))),
    (flat) => [...lockKeys(flat), ...partnersOf(flat)],
    planQuery,
  )
  const keys = lockKeys(query)
  if (keys.length > 0) refuseNullableLocks(level, query)
  const { limit, offset } = lowerLimit(level, query)
  const grouped = isGrouped(query)
  const visible = query.targets.filter((target) => !target.junk)
  const order = ordersOf(query)

  const simple = !grouped && isPlainRows(query)
  const ranked = grouped ? undefined : rowsForWindows(level, query)
  const spreadsLast = spreadsFirstRows(level, query)
  const first = ranked?.order ?? (simple || spreadsLast ? order : [])
  const count = limitOf(level, query)
  let path =
    first.length > 0 ? cheapestFor(level, paths, first, count && count + (ranked?.ahead ?? 0)) : cheapest(paths)
  if (
    simple &&
    order.length === 0 &&
    count !== undefined &&
    streamed !== undefined &&
    isLongJoin(level, query, path, count)
  )
    path = cheapestFor(level, [path, ...streamed().filter((each) => hasLookupsOnly(each.plan))], [], count)
  if (ranked !== undefined) path = firstRowsPath(level, path, ranked)
  if (grouped && query.hasSetReturning) {
    path = expandSets(
      level,
      path,
      query.groupBy.map((key) => query.targets[key.target]!.expression),
    )
  }
  if (grouped) {
    const groups = query.hasSetReturning
      ? [aggregatePath(context, path, query)]
      : parts === undefined
        ? groupedPaths(context, paths, query)
        : [unitedPath(parts.map((part) => cheapest(groupedPaths(context, [part], query))))]
    const kept = groups.map((each) =>
      filtered(context, each, query.having === undefined ? [] : partsOver(each, query.having)),
    )
    path = isPlainRows(query) ? cheapestFor(level, kept, order, count) : cheapest(kept)
  }
  if (query.windows.length > 0) {
    if (query.hasSetReturning) path = expandSets(level, path, windowInputs(query))
    path = windowPath(context, path, query)
  }

  const ties = query.withTies
  const late = afterDistinct(level, query)
  if (late.length > 0) {
    const before = [
      ...query.targets.map(({ expression: e }): Expression => (late.includes(e) ? { ...NO_VALUE, type: e.type } : e)),
      ...path.layout.entries,
    ].map((expression) => ({ ...query.targets[0]!, expression }))
    path = sortPath(
      level,
      distinctPath(context, targetPath(level, path, before, false), query),
      order,
      undefined,
      undefined,
    )
    path = targetPath(level, path, query.targets, query.hasSetReturning)
    path = { ...path, plan: limitPlan(path.plan, limit, offset, ties ? sortKeys(level, path, order) : undefined) }
    return named(targetPath(level, path, visible, false).plan, visible)
  }
  const sortedBy = order.map((key) => key.expression)
  // Side effects come in the rows' order, and not for those that LIMIT leaves out.
  if (
    query.hasSetReturning &&
    query.distinct.kind === 'none' &&
    !sortedBy.some(containsSet) &&
    (spreadsLast || callsVolatile(level, visible))
  )
    path = sortPath(level, withKeys(level, path, order), order, undefined, undefined, spreadsLast)
  if (query.hasSetReturning || query.distinct.kind !== 'none') {
    // Sets and DISTINCT work on the targets' values; what is sorted by is among them. A key of GROUP BY that is not
    // selected must not tell rows apart.
    const compared = query.distinct.kind === 'all' ? visible : query.targets
    const distinct = (from: Path): Path =>
      distinctPath(context, targetPath(level, from, compared, query.hasSetReturning), query)
    const ways = grouped || query.windows.length > 0 || query.hasSetReturning ? [] : distinctWays(level, paths, query)
    path = cheapestFor(level, [path, ...ways].map(distinct), order, count)
    path = sortPath(level, path, order, ties ? undefined : limit, offset, count !== undefined)
    path = { ...path, plan: limitPlan(path.plan, limit, offset, ties ? sortKeys(level, path, order) : undefined) }
    if (compared.length > visible.length) path = targetPath(level, path, visible, false)
    level.outputOrder = outputOrder(path, visible)
    return named(path.plan, visible)
  }
  if (query.rowLocks.length === 0) path = withKeys(level, path, order)
  path = sortPath(
    level,
    path,
    order,
    ties || query.rowLocks.length > 0 ? undefined : limit,
    offset,
    count !== undefined,
  )
  if (query.rowLocks.length > 0) {
    const locks = query.rowLocks.map((lock, i) => {
      const relation = query.relations[lock.relation]!
      invariant(relation.kind === 'table', 'locks are on tables')
      noteRowLock(level, relation)
      return { table: relation.oid, key: path.layout.find(keys[i]!), strength: lock.strength, policy: lock.policy }
    })
    const tables = locks.map(({ table }) => level.shared.catalog.relation(table)!)
    const recheck = planRecheck(level, query, path.layout.entries, tables)
    // A cursor's rows show their keys.
    const keep = visible.some(({ expression }) => expression.kind === 'var' && expression.column === ROW_KEY)
    const kept = keep
      ? path.layout.entries
      : path.layout.entries.filter((e) => !keys.some((key) => sameExpression(key, e)))
    path = pathOf(
      { kind: 'lock-rows', input: path.plan, locks, recheck, ...(keep ? { keep } : {}) },
      kept,
      rowsOf(path),
      path.plan.estimate.startupCost,
      costOf(path),
      path.relations,
      path.order,
    )
  }
  path = sortLateRows(level, path, { order, limit, offset, withTies: ties })
  // The rows that OFFSET skips are computed too, where that can be noticed.
  if (offset !== undefined && !ties && visible.some(({ expression }) => callsVolatile(level, expression)))
    path = targetPath(level, path, visible, false)
  const limited = limitPlan(path.plan, limit, offset, ties ? sortKeys(level, path, order) : undefined)
  path = targetPath(level, { ...path, plan: offsetBelowJoins(level, limited) }, visible, false)
  // A locked row may be another by now.
  if (query.rowLocks.length === 0) level.outputOrder = outputOrder(path, visible)
  return named(path.plan, visible)
}

function noteRowLock({ shared }: Level, { oid, only }: Relation & { kind: 'table' }): void {
  const { catalog, writes, rowLocks, memberLocks } = shared
  if (!writes.has(oid)) rowLocks.add(oid)
  writes.add(oid)
  for (const { table } of only ? [] : membersOf(catalog, catalog.relation(oid)!))
    if (!memberLocks.has(table.oid)) memberLocks.set(table.oid, 'row-share')
}

/** Of more rows than are wanted. Where a lock or a volatile function could tell, they come as they would without a limit. */
const isLongJoin = (level: Level, query: Query, path: Path, wanted: number): boolean =>
  (path.relations.size > 1 || path.plan.kind === 'hash-join') &&
  rowsOf(path) > wanted &&
  level.shared.applies('first-rows-of-joins') &&
  isRepeatable(level.shared.catalog, query) &&
  level.mayPlanAgain(path.plan)

/** Where the first rows are not found as soon as expected, it must not come to comparing every pair. */
function hasLookupsOnly(plan: Plan): boolean {
  if (plan.kind === 'filter' || plan.kind === 'project') return hasLookupsOnly(plan.input)
  return plan.kind !== 'nested-loop' || (plan.params.length > 0 && hasLookupsOnly(plan.outer))
}

/** As far as the targets show it. */
function outputOrder({ order }: Path, targets: readonly Target[]): OutputKey[] {
  const keys: OutputKey[] = []
  for (const { expression, descending, nullsFirst, isFixed } of order) {
    const column = targets.findIndex((target) => sameExpression(target.expression, expression))
    if (column >= 0) keys.push({ column, descending, nullsFirst })
    else if (!isFixed) break
  }
  return keys
}

/** The order that FROM's rows themselves are to have; undefined when something else is made of them first, or there is none. */
function wantedOrder(level: Level, query: Query): WantedOrder | undefined {
  if (
    (query.orderBy.length === 0 && query.windows.length === 0) ||
    query.command !== 'select' ||
    query.setOperation !== undefined
  )
    return undefined
  const wanted = { order: ordersOf(query), withTies: query.withTies, rows: limitOf(level, query) }
  const open = { limit: undefined, offset: undefined }
  if (isGrouped(query) || query.distinct.kind !== 'none') {
    // A table offers its indexes' orders unasked; partitions are merged only on request.
    const isOfTable = ({ expression: e }: Order): boolean =>
      e.kind === 'var' && e.level === 0 && query.relations[e.relation]?.kind === 'table'
    return wanted.rows !== undefined && query.having === undefined && wanted.order.every(isOfTable)
      ? { ...wanted, ...open }
      : undefined
  }
  if (isPlainRows(query)) return { ...wanted, ...lowerLimit(level, query) }
  if (spreadsFirstRows(level, query)) return { ...wanted, ...open }
  const first = rowsForWindows(level, query)
  if (first === undefined) return undefined
  const limits = first.ahead || first.isByPartition ? open : lowerLimit(level, query)
  return { ...wanted, order: first.order, withTies: first.ties !== undefined, ...limits }
}

/** `SELECT … FROM sorted_view LIMIT 10`. Without scans, a vector index serves the view's order as it is. */
function firstRowsOfOne(level: Level, query: Query): number | undefined {
  const { applies, enabled } = level.shared
  if (query.from.length !== 1 || query.from[0]!.kind !== 'relation' || query.orderBy.length > 0) return undefined
  if (!enabled('enable_seqscan')) return undefined
  return applies('order-into-subqueries') ? limitOf(level, query) : undefined
}

/** With LIMIT: the order of FROM's rows in which the first of them are enough. */
function preferredOrder(level: Level, query: Query): JoinContext['prefers'] {
  if (query.command !== 'select' || query.setOperation !== undefined || limitOf(level, query) === undefined)
    return undefined
  if (query.windows.length > 0 || !level.shared.applies('order-below-joins')) return undefined
  if (query.hasSetReturning && !spreadsFirstRows(level, query)) return undefined
  const order = ordersOf(query)
  const sortsTies = level.shared.applies('sort-ties-only')
  if (isGrouped(query)) {
    const keys = groupKeys(level.shared, query)
    if (keys.length === 0 || query.groupingSets !== undefined || query.distinct.kind !== 'none') return undefined
    if (sortsTies && orderOfFirstGroups(level, query, withDependentOrder(level.shared, query, keys)) !== undefined)
      return (given) => satisfies(given, order.slice(0, 1))
    return (given) => {
      const groups = groupOrder(given, keys)
      return groups !== undefined && satisfies(groups, order)
    }
  }
  if (query.distinct.kind !== 'none' && !(sortsTies && orderOfFirstDistinct(level, query)))
    return (given) => distinctOrder(given, query) !== undefined
  const needed = sortsTies ? order.slice(0, 1) : order
  return order.length === 0 ? undefined : (given) => satisfies(given, needed)
}

const isGrouped = (query: Query): boolean =>
  query.hasAggregates || query.groupBy.length > 0 || query.groupingSets !== undefined

const isPlainRows = (query: Query): boolean =>
  query.windows.length === 0 && query.distinct.kind === 'none' && !query.hasSetReturning

/** Keys that are volatile or subqueries join the row, so that each has one value for sorting, comparing and showing. So do long ones. */
function withKeys(level: Level, path: Path, order: readonly Order[]): Path {
  const added: Expression[] = []
  const isLong = (key: Expression): boolean => isLongKey(level, key) && !satisfies(path.order, order)
  for (const { expression: key } of order)
    if (path.layout.find(key) < 0 && (isVolatile(level, key) || isLong(key))) addOnce(added, key)
  const targets = [...path.layout.entries, ...added].map((expression) => ({ expression }))
  return added.length === 0 ? path : targetPath(level, path, targets, false)
}

const named = (plan: Plan, targets: readonly Target[]): Plan => ({
  ...plan,
  columns: targets.map((target) => infoOf(target.expression, target.name)),
})

const isSet = (e: Expression): boolean => e.kind === 'call' && e.setReturning

const containsSet = (e: Expression): boolean => some(e, isSet)

/** With LIMIT, rows are put in order before their sets are spread out. The limit itself stays above: a set may be empty. */
const spreadsFirstRows = (level: Level, query: Query): boolean =>
  query.hasSetReturning &&
  query.windows.length === 0 &&
  query.distinct.kind === 'none' &&
  !isGrouped(query) &&
  limitOf(level, query) !== undefined &&
  !ordersOf(query).some((key) => containsSet(key.expression)) &&
  level.shared.applies('order-below-sets')

/** As in PostgreSQL: with ORDER BY, and no set among the keys, DISTINCT ON chooses its rows before sets and side effects come of them. */
function afterDistinct(level: Level, { distinct, orderBy, groupBy, targets }: Query): Expression[] {
  if (distinct.kind !== 'on' || orderBy.length === 0) return []
  const keys = [...distinct.targets, ...[...orderBy, ...groupBy].map((key) => key.target)]
  if (keys.some((target) => containsSet(targets[target]!.expression))) return []
  return targets.flatMap(({ expression: e }, at) =>
    !keys.includes(at) && (containsSet(e) || callsVolatile(level, e)) ? e : [],
  )
}

/** Keeps a target's place until it is computed. */
const NO_VALUE = { kind: 'const', value: null, typmod: -1 } as const

/** Set-returning calls in `expressions` whose arguments hold no others, and are not in the row yet. */
function innermostSets(expressions: readonly Expression[], path: Path): Expression[] {
  const found: Expression[] = []
  const visit = (e: Expression): void => {
    if (path.layout.find(e) >= 0) return
    let deeper = false
    forEachChild(e, (child) => {
      if (containsSet(child) && path.layout.find(child) < 0) deeper = true
      visit(child)
    })
    if (isSet(e) && !(deeper && innermostSets(childrenOf(e), path).length > 0)) addOnce(found, e)
  }
  for (const e of expressions) visit(e)
  return found
}

function childrenOf(e: Expression): Expression[] {
  const children: Expression[] = []
  forEachChild(e, (child) => {
    children.push(child)
  })
  return children
}

/**
 * Rows with the sets in `expressions` spread out: the innermost ones first, all of one depth in lockstep; above, each is a
 * column of the row.
 */
export function expandSets(level: Level, input: Path, expressions: readonly Expression[]): Path {
  let path = input
  for (;;) {
    const sets = innermostSets(expressions, path)
    if (sets.length === 0) return path
    const before = path
    const keep = before.layout.entries.map((e): Expression => level.lower(e, before.layout))
    const lowered = sets.map((e) => level.shared.fold(level.lower(e, before.layout)))
    const rows = rowsOf(before) * functionRows(level, sets)
    const node = { kind: 'project-set', input: before.plan, targets: [...keep, ...lowered] } as const
    const entries = [...before.layout.entries, ...sets]
    const { startupCost } = before.plan.estimate
    path = pathOf(
      node,
      entries,
      rows,
      startupCost,
      costOf(before) + rows * COST.operator,
      before.relations,
      before.order,
    )
  }
}

function windowInputs(query: Query): Expression[] {
  const inputs = query.windows.flatMap((window) => [
    ...window.partitionBy,
    ...window.orderBy.map((key) => key.expression),
  ])
  const visit = (e: Expression): void => {
    if (e.kind === 'window') inputs.push(...e.args)
    else forEachChild(e, visit)
  }
  for (const target of query.targets) visit(target.expression)
  return inputs
}

/** Computes the targets; afterwards they, as expressions, are the row. */
function targetPath(level: Level, given: Path, targets: readonly Pick<Target, 'expression'>[], sets: boolean): Path {
  const entries = targets.map((target) => target.expression)
  // A set at the top of a target is ProjectSet's own work when no other is inside or beside it in an expression.
  const plain = sets && entries.every((e) => !containsSet(e) || (isSet(e) && !childrenOf(e).some(containsSet)))
  const path = sets && !plain ? expandSets(level, given, entries) : given
  const lowered = targets.map((target) => level.shared.fold(level.lower(target.expression, path.layout)))
  const rows = plain ? rowsOf(path) * functionRows(level, entries) : rowsOf(path)
  const spread = plain && lowered.some(isSet)
  if (
    !spread &&
    lowered.length === path.layout.entries.length &&
    lowered.every((e, i) => e.kind === 'column' && e.index === i)
  )
    return { ...path, layout: layoutOf(entries) }
  // One row of nothing: the targets alone.
  if (!spread && path.plan.kind === 'result' && path.plan.targets.length === 0) {
    return pathOf({ ...path.plan, targets: lowered }, entries, 1, 0, COST.row, path.relations)
  }
  return pathOf(
    { kind: spread ? 'project-set' : 'project', input: path.plan, targets: lowered },
    entries,
    rows,
    path.plan.estimate.startupCost,
    costOf(path) + rows * COST.operator,
    path.relations,
    path.order,
  )
}
