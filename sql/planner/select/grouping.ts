/** GROUP BY, grouping sets and aggregates: what is computed below the groups, and how groups are found. */

import { hasByteEquality, isLooseRow } from '../../catalog/types/collations.ts'
import { collationOf } from '../../plan/collation.ts'
import type { AggregateCall, Expression } from '../../plan/expression.ts'
import type { Query, Relation } from '../../plan/query.ts'
import { ExpressionList, raiseExpression, sameExpression } from '../../plan/walk.ts'
import { isVolatile, relationsIn } from '../conditions.ts'
import { COST } from '../estimate.ts'
import { cheapest, type JoinContext } from '../join/join-pair.ts'
import type { Level, Shared } from '../level.ts'
import { costOf, type Order, type Path, pathOf, rowsOf } from '../path.ts'
import { isRepeatable } from '../repeatable.ts'
import { extremeRows } from '../scan/extremes.ts'
import { ComputedBelow } from './computed-below.ts'
import { limitOf, ordersOf, withTiesSorted } from './order.ts'

type Aggregate = Expression & { kind: 'aggregate' }

interface Above {
  readonly aggregates: ExpressionList
  readonly groupings: (Expression & { kind: 'grouping' })[]
  /** Columns that stand outside of aggregates and keys: they depend on the keys, and are carried along. */
  readonly carried: ExpressionList
}

function aboveGroups(query: Query, keys: readonly Expression[]): Above {
  const found: Above = { aggregates: new ExpressionList(), groupings: [], carried: new ExpressionList() }
  const windows = query.windows.map((window) => [window.partitionBy, window.orderBy, window.start, window.end])
  collectAbove(
    [query.targets.map((target) => target.expression), query.having, windows],
    0,
    new ExpressionList(keys),
    found,
  )
  return found
}

/** What stands above the grouping: aggregates, GROUPING calls and columns of this level, also inside subqueries. */
function collectAbove(tree: unknown, depth: number, keys: ExpressionList, found: Above): void {
  if (typeof tree !== 'object' || tree === null) return
  if (Array.isArray(tree)) {
    for (const each of tree) collectAbove(each, depth, keys, found)
    return
  }
  if (Object.getPrototypeOf(tree) !== Object.prototype) return
  const node = tree as Expression & { command?: unknown; relations?: unknown }
  if (node.kind === 'const' || node.kind === 'param') return
  if (node.kind === 'aggregate' && node.level === depth) {
    found.aggregates.addOnce(raiseExpression(node, -depth))
    return
  }
  if (node.kind === 'grouping' && node.level === depth) {
    addOnce(found.groupings, raiseExpression(node, -depth) as Expression & { kind: 'grouping' })
    return
  }
  if (node.kind === 'var') {
    if (node.level !== depth) return
    const own = depth === 0 ? node : { ...node, level: 0 }
    if (keys.find(own) < 0) found.carried.addOnce(own)
    return
  }
  if (depth === 0 && node.kind !== undefined && keys.find(node) >= 0) return
  const here = node.command !== undefined && node.relations !== undefined ? depth + 1 : depth
  for (const value of Object.values(tree)) collectAbove(value, here, keys, found)
}

export function addOnce<E extends Expression>(list: E[], e: E): void {
  if (!list.some((other) => sameExpression(other, e))) list.push(e)
}

/** The order that rows of one group lie together in, when `order` begins with all keys; undefined: they may lie anywhere. */
export function groupOrder(order: readonly Order[], keys: readonly Expression[]): readonly Order[] | undefined {
  let left = keys.filter((key) => key.kind !== 'const')
  let length = 0
  for (; left.length > 0; length++) {
    const next = order[length]
    if (next === undefined) return undefined
    const others = left.filter((key) => !sameExpression(key, next.expression))
    if (others.length === left.length && !next.isFixed) return undefined
    left = others
  }
  return length === 0 ? undefined : order.slice(0, length)
}

/**
 * The keys that tell groups apart. Where a table's primary key is among them, its other columns say nothing more: they are not
 * compared, and the primary key's order is enough to bring groups together.
 */
export function groupKeys({ catalog, applies }: Shared, query: Query): Expression[] {
  const keys = query.groupBy.map((key) => query.targets[key.target]!.expression)
  if (!applies('drop-dependent-keys')) return keys
  if (keys.length < 2 || query.groupingSets !== undefined || asksGrouping([query.targets, query.having, query.windows]))
    return keys
  const relations = new Set(keys.flatMap((key) => (key.kind === 'var' && key.level === 0 ? [key.relation] : [])))
  const primaries = new Map(Array.from(relations, (at) => [at, primaryKeyAmong(catalog, query, at, keys)]))
  return keys.filter(
    (key) => key.kind !== 'var' || key.level > 0 || primaries.get(key.relation)?.includes(key.column) !== false,
  )
}

/** The columns of the relation's primary key, if no two of its rows are equal in these keys because of it. */
export function primaryKeyAmong(
  catalog: Shared['catalog'],
  query: Query,
  relation: number,
  keys: readonly Expression[],
): readonly number[] | undefined {
  const isExact = (key: Expression) => hasByteEquality(catalog, collationOf(key)) && !isLooseRow(catalog, key)
  const isKey = (column: number): boolean =>
    keys.some(
      (key) =>
        key.kind === 'var' && key.level === 0 && key.relation === relation && key.column === column && isExact(key),
    )
  const primary = primaryKeyOf(catalog, query.relations[relation])
  return primary?.every(isKey) === true ? primary : undefined
}

function primaryKeyOf(catalog: Shared['catalog'], relation: Relation | undefined): readonly number[] | undefined {
  if (relation?.kind !== 'table') return undefined
  const table = catalog.relation(relation.oid)
  if (table?.virtual === true) return undefined
  // A key does not hold for the rows of those that inherit from its table.
  if (!relation.only && table?.partitioning === undefined && catalog.children(relation.oid).length > 0) return undefined
  const key = table?.constraints.find((each) => each.type === 'p' && !each.deferrable)
  // Nor for partitions that have not been given it yet.
  return key?.index !== undefined && catalog.relation(key.index)?.index?.valid === false ? undefined : key?.columns
}

/** The keys, and the columns of ORDER BY that a primary key among them decides: sorting by these too keeps a group together. */
export function withDependentOrder(
  { catalog, applies }: Shared,
  query: Query,
  keys: readonly Expression[],
): Expression[] {
  const all = [...keys]
  for (const { expression: e } of applies('groups-by-dependent-order') ? ordersOf(query) : []) {
    if (e.kind !== 'var' || e.level > 0) continue
    if (primaryKeyAmong(catalog, query, e.relation, keys) !== undefined) addOnce(all, e)
  }
  return all
}

/**
 * Two outputs of one expression are two keys in `GROUPING SETS ((1), (2))`, each NULL in the other's set. Keys are found by their
 * expressions, so a later one is given another form of the same value. So is a constant, which is NULL only where it is the key.
 */
export function withKeysApart({ shared }: Level, query: Query): Query {
  if (query.groupingSets === undefined) return query
  const keys = new ExpressionList()
  const isTaken = (e: Expression, written: Expression): boolean =>
    keys.find(e) >= 0 || (e === written && relationsIn(e).size === 0 && shared.fold(e).kind === 'const')
  const targets = query.targets.map((target, at) => {
    if (!query.groupBy.some((key) => key.target === at)) return target
    let { expression } = target
    const { type, typmod } = expression
    while (isTaken(expression, target.expression)) expression = { kind: 'coalesce', args: [expression], type, typmod }
    keys.add(expression)
    return { ...target, expression }
  })
  // A window's key is the first output that is written like it.
  const asOutput = (e: Expression): Expression =>
    targets[query.targets.findIndex(({ expression }) => sameExpression(expression, e))]?.expression ?? e
  const windows = query.windows.map((window) => ({
    ...window,
    partitionBy: window.partitionBy.map(asOutput),
    orderBy: window.orderBy.map((key) => ({ ...key, expression: asOutput(key.expression) })),
  }))
  return { ...query, targets, windows }
}

/** GROUPING(…) names keys by their places. */
const asksGrouping = (tree: unknown): boolean =>
  typeof tree === 'object' &&
  tree !== null &&
  (tree as { kind?: unknown }).kind !== 'const' &&
  ((tree as { kind?: unknown }).kind === 'grouping' || Object.values(tree).some(asksGrouping))

/**
 * The groups of the cheapest way to their rows, hashed, and of each way that brings the rows of a group together. That
 * needs no table of groups, and the first groups come before all rows are read.
 */
export function groupedPaths(c: JoinContext, paths: readonly Path[], query: Query): Path[] {
  const keys = groupKeys(c.level.shared, query)
  if (keys.length === 0 && query.groupingSets === undefined) {
    const ends = extremeRows(c, paths, query, aboveGroups(query, keys).aggregates.all as Aggregate[])
    return [aggregatePath(c, cheapest([...paths, ...ends]), query)]
  }
  const sortedBy = withDependentOrder(c.level.shared, query, keys)
  const first = orderOfFirstGroups(c.level, query, sortedBy)
  const orderOf = ({ order }: Path) => groupOrder(order, sortedBy) ?? groupOrder(order, keys)
  const together = (path: Path): Path | undefined =>
    orderOf(path) ? path : first && withTiesSorted(c.level, path, first)
  const inOrder =
    query.groupingSets !== undefined || !c.level.shared.applies('groups-in-order')
      ? []
      : paths.flatMap((path) => together(path) ?? [])
  return [
    aggregatePath(c, cheapest(paths), query, undefined),
    ...inOrder.map((path) => aggregatePath(c, path, query, orderOf(path))),
  ]
}

/** Some types can be grouped but not sorted, and a row may hold one. */
function hasOrder(catalog: Shared['catalog'], type: Expression['type']): boolean {
  const { isArray, element, kind } = catalog.typeRow(catalog.baseType(type))!
  return isArray ? hasOrder(catalog, element) : kind !== 'c' && kind !== 'p' && catalog.btree(type) !== undefined
}

/** With LIMIT, and an ORDER BY that begins with keys: those, and then the other keys. */
export function orderOfFirstGroups(level: Level, query: Query, keys: readonly Expression[]): Order[] | undefined {
  const { catalog } = level.shared
  if (limitOf(level, query) === undefined) return undefined
  const order = ordersOf(query)
  const end = order.findIndex(({ expression }) => !keys.some((key) => sameExpression(key, expression)))
  const leading = end < 0 ? order : order.slice(0, end)
  const canSort = (key: Expression): boolean => hasOrder(catalog, key.type) && !isVolatile(level, key)
  if (leading.length === 0 || !keys.every(canSort)) return undefined
  const others = keys.filter((key) => !leading.some(({ expression }) => sameExpression(key, expression)))
  const all = [...leading, ...others.map((expression) => ({ expression, descending: false, nullsFirst: false }))]
  return all.filter(({ expression }) => expression.kind !== 'const')
}

/** `order`: of the groups, when rows of one lie together; undefined: they are hashed. */
export function aggregatePath(
  c: JoinContext,
  path: Path,
  query: Query,
  order: readonly Order[] | undefined = undefined,
): Path {
  const { level } = c
  const sets = query.groupingSets
  const keys = groupKeys(level.shared, query)
  const found = aboveGroups(query, keys)
  const { groupings } = found
  const aggregates = found.aggregates.all as Aggregate[]
  const carried = found.carried.all
  if (
    keys.length + aggregates.length + carried.length === 0 &&
    sets === undefined &&
    isRepeatable(level.shared.catalog, query.relations)
  ) {
    // Nothing of the input is asked for, and reading it has no effect: one group, whatever there is.
    return pathOf({ kind: 'result', targets: [], filter: undefined }, [], 1, 0, COST.row, path.relations)
  }
  const below = new ComputedBelow(level, path)
  const lower = (e: Expression): Expression => below.lower(e)
  const lowerKey = (e: Expression): Expression => below.lowerKey(e)
  const calls = aggregates.map((e): AggregateCall & { type: Expression['type']; typmod: number } => ({
    function: e.function,
    directArgs: e.directArgs.map((arg) => level.lower(arg, path.layout)),
    args: e.args.map((arg) => (e.orderBy.length > 0 ? level.lower(arg, path.layout) : below.lower(arg, e.filter))),
    star: e.star,
    distinct: e.distinct,
    orderBy: e.orderBy.map((key) => ({ ...key, expression: level.lower(key.expression, path.layout) })),
    filter: e.filter && lower(e.filter),
    variadic: e.variadic,
    level: 0,
    type: e.type,
    typmod: e.typmod,
  }))
  const carriedAt = carried.map((_, i) => keys.length + i)
  const groups = keys.length === 0 && sets === undefined ? 1 : groupCount(c, keys, rowsOf(path))
  const strategy = keys.length === 0 && sets === undefined ? 'plain' : order === undefined ? 'hash' : 'sorted'
  // Finding a row's group in a table takes longer than comparing it with the one before.
  const work = rowsOf(path) * COST.operator * (1 + calls.length + (strategy === 'hash' ? 1 : 0))
  const entries: Expression[] = [...keys, ...carried, ...aggregates, ...groupings]
  return pathOf(
    {
      kind: 'aggregate',
      strategy,
      ...(sets === undefined
        ? { keys: keys.map(lowerKey), carried: carried.map(lower), sets }
        : { keys: [...keys, ...carried].map(lowerKey), sets: sets.map((set) => [...set, ...carriedAt]) }),
      input: below.plan,
      aggregates: calls,
      groupings: groupings.map((e) => placesOf(e, keys)),
    },
    entries,
    groups,
    strategy === 'sorted' ? path.plan.estimate.startupCost : costOf(path) + work,
    costOf(path) + work + groups * COST.row,
    path.relations,
    strategy === 'sorted' ? order : [],
  )
}

/** Of GROUPING's arguments among the keys. Earlier releases stored views without them where it stands in a window's definition. */
const placesOf = ({ refs, args }: Expression & { kind: 'grouping' }, keys: readonly Expression[]): readonly number[] =>
  refs.length > 0 ? refs : args.map((arg) => keys.findIndex((key) => sameExpression(key, arg)))

/** How many different rows these columns make. */
export const groupCount = (c: JoinContext, keys: readonly Expression[], rows: number): number =>
  Math.min(
    rows,
    keys.reduce((product, key) => product * c.estimator.distinct(key, c.relations, rows), 1),
  )
