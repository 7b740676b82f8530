/** DISTINCT and DISTINCT ON: rows are hashed or sorted, unless they come in an order that brings equal ones together. */
import { collationPart } from '../../plan/collation.ts'
import type { Expression } from '../../plan/expression.ts'
import type { Query } from '../../plan/query.ts'
import { sameExpression } from '../../plan/walk.ts'
import { COST } from '../estimate.ts'
import type { JoinContext } from '../join/join-pair.ts'
import type { Level, Shared } from '../level.ts'
import { costOf, type Order, type Path, pathOf, rowsOf, satisfies } from '../path.ts'
import { groupTop } from './group-top.ts'
import { groupCount, groupKeys, groupOrder, orderOfFirstGroups, primaryKeyAmong } from './grouping.ts'
import { sortPath, withTiesSorted } from './order.ts'

/** ORMs ask for the DISTINCT of whole rows, which their primary key tells apart: the other columns need not be compared. */
export function withDistinctByKey({ shared }: Level, query: Query): Query {
  const made = query.distinct.kind === 'all' && shared.applies('distinct-by-key') ? byKey(shared, query) : query
  shared.isDistinctByKey ||= made !== query
  return made
}

function byKey(shared: Shared, query: Query): Query {
  const { targets, from, groupBy, groupingSets, hasAggregates, having, windows } = query
  if (groupBy.length + windows.length > 0 || hasAggregates || groupingSets || having) return query
  const columns = targets.map(({ expression }) => expression)
  if (!columns.every((e) => e.kind === 'var' && e.level === 0)) return query
  const plain: Query = { ...query, distinct: { kind: 'none' } }
  if (from.length === 1 && from[0]!.kind === 'relation')
    return primaryKeyAmong(shared.catalog, query, from[0]!.relation, columns) === undefined ? query : plain
  const keys = columns.flatMap((e, target) =>
    columns.findIndex((other) => sameExpression(e, other)) < target ? [] : [{ target }],
  )
  const grouped = { ...plain, groupBy: keys }
  return groupKeys(shared, grouped).length < keys.length ? grouped : query
}

export function distinctPath(c: JoinContext, path: Path, query: Query): Path {
  if (query.distinct.kind === 'none') return path
  const { level } = c
  const entries = path.layout.entries
  if (query.distinct.kind === 'all') {
    const keys = entries.map(
      (e, index): Expression => ({
        kind: 'column',
        index,
        type: e.type,
        typmod: e.typmod,
        ...collationPart(e),
      }),
    )
    const order = level.shared.applies('groups-in-order') ? groupOrder(path.order, entries) : undefined
    const strategy = order === undefined ? 'hash' : 'sorted'
    const work = rowsOf(path) * COST.operator * (order === undefined ? 2 : 1)
    const rows = groupCount(c, entries, rowsOf(path))
    return pathOf(
      { kind: 'aggregate', strategy, input: path.plan, keys, sets: undefined, aggregates: [], groupings: [] },
      entries,
      rows,
      order === undefined ? costOf(path) + work : path.plan.estimate.startupCost,
      costOf(path) + work + rows * COST.row,
      path.relations,
      order ?? [],
    )
  }
  const on = query.distinct.targets
  const order = distinctOnOrder(query, on)
  const group = on.map((target) => query.targets[target]!.expression)
  const within = order.filter((key) => !group.includes(key.expression))
  const firsts = groupTop(c, path, group, within, 1, false)
  const sorted = sortPath(level, firsts, order, undefined, undefined)
  return pathOf(
    { kind: 'unique', input: sorted.plan, by: on },
    entries,
    groupCount(c, group, rowsOf(path)),
    sorted.plan.estimate.startupCost,
    costOf(sorted) + rowsOf(path) * COST.operator,
    path.relations,
    order,
  )
}

/** DISTINCT ON: by its expressions, as ORDER BY has them, then the rest of ORDER BY; the first row of each counts. */
function distinctOnOrder(query: Query, on: readonly number[]): Order[] {
  const leading = query.orderBy.filter((key) => on.includes(key.target))
  const missing = on
    .filter((target) => !leading.some((key) => key.target === target))
    .map((target) => ({ target, descending: false, nullsFirst: false }))
  const rest = query.orderBy.filter((key) => !on.includes(key.target))
  return [...leading, ...missing, ...rest].map(
    (key): Order => ({
      expression: query.targets[key.target]!.expression,
      descending: key.descending,
      nullsFirst: key.nullsFirst,
    }),
  )
}

/** Of rows that come in this order, that of the different ones; undefined: it does not bring equal ones together. */
export function distinctOrder(given: readonly Order[], query: Query): readonly Order[] | undefined {
  if (query.distinct.kind === 'on') {
    const order = distinctOnOrder(query, query.distinct.targets)
    return satisfies(given, order) ? order : undefined
  }
  const visible = query.targets.filter((target) => !target.junk)
  return groupOrder(
    given,
    visible.map((target) => target.expression),
  )
}

/** With LIMIT: the order that brings equal rows together, and the first of them first. */
export function orderOfFirstDistinct(level: Level, query: Query): readonly Order[] | undefined {
  const targets = query.targets.map(({ expression }) => expression)
  if (query.distinct.kind !== 'on') return orderOfFirstGroups(level, query, targets)
  return orderOfFirstGroups(
    level,
    query,
    distinctOnOrder(query, query.distinct.targets).map((key) => key.expression),
  )
}

export function distinctWays(level: Level, paths: readonly Path[], query: Query): Path[] {
  const first = orderOfFirstDistinct(level, query)
  return paths.flatMap((path) =>
    distinctOrder(path.order, query) === undefined ? ((first && withTiesSorted(level, path, first)) ?? []) : path,
  )
}
