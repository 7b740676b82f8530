/**
 * ORDER BY and LIMIT: which order is wanted, whether a path has it, and what is put above a path that does
 * not. A limit that is known makes paths that begin soon the better ones.
 */
import { collationPart } from '../../plan/collation.ts'
import type { Expression } from '../../plan/expression.ts'
import type { Plan, PlanSortKey } from '../../plan/plan.ts'
import type { Query } from '../../plan/query.ts'
import { COST, DISABLED } from '../estimate.ts'
import { isNearest } from '../join/join-pair.ts'
import { layoutOf } from '../layout.ts'
import type { Level } from '../level.ts'
import { costOf, isFixedIn, type Order, type Path, rowsOf, satisfies } from '../path.ts'
import { isRepeatable } from '../repeatable.ts'

export const ordersOf = (query: Query): Order[] =>
  query.orderBy.map(
    (key): Order => ({
      expression: query.targets[key.target]!.expression,
      descending: key.descending,
      nullsFirst: key.nullsFirst,
    }),
  )

/** LIMIT and OFFSET together, about; undefined: all rows. */
export const limitOf = (level: Level, query: Query): number | undefined => {
  if (query.limit === undefined) return level.rowsWanted
  const limit = level.shared.fold(query.limit)
  const offset = query.offset && level.shared.fold(query.offset)
  if (limit.kind === 'const' && limit.value === null) return undefined
  const count = limit.kind === 'const' ? Number(limit.value) : LIMIT_UNKNOWN
  return count + (offset?.kind === 'const' && offset.value !== null ? Number(offset.value) : 0)
}

const LIMIT_UNKNOWN = 100

/** The cheapest when its rows must also be sorted, unless they come in order; with LIMIT only a part has to be read. */
export function cheapestFor(
  level: Level,
  paths: readonly Path[],
  order: readonly Order[],
  limit: number | undefined,
): Path {
  const sorting = level.shared.enabled('enable_sort') ? 0 : DISABLED
  const costWith = (path: Path): number => {
    const rows = Math.max(1, rowsOf(path))
    const isSorted = satisfies(path.order, order)
    const tied = isSorted ? 0 : tiedRows(level, path, order, limit !== undefined)
    const share = limit === undefined ? 1 : Math.min(1, (limit + (tied ?? 0)) / rows)
    if (tied !== undefined)
      return path.plan.estimate.startupCost + (costOf(path) - path.plan.estimate.startupCost) * share
    return sorting + costOf(path) + rows * COST.operator * 2 * Math.log2(Math.max(2, Math.min(rows, limit ?? rows)))
  }
  return paths.reduce((best, path) => (costWith(path) < costWith(best) ? path : best))
}

/** Rows that agree in the first keys are all read before the first of them is given. */
const TIED_ROWS_MAX = 10_000

/** How many of the order's keys the rows come by already. */
const presortedKeys = (path: Path, order: readonly Order[]): number =>
  order.findIndex((_, at) => !satisfies(path.order, order.slice(0, at + 1)))

/**
 * Where rows come by the order's first keys, and what is left to do is sorting those that agree in them: how many these are at most,
 * about. Undefined: all have to be sorted.
 */
function tiedRows(level: Level, path: Path, order: readonly Order[], isLimited: boolean): number | undefined {
  const presorted = order.slice(0, Math.max(0, presortedKeys(path, order)))
  const varying = presorted.filter((key) => !isFixedIn(path.order, key.expression)).length
  if (varying === 0) return undefined
  if (isNearest(path)) return 0
  const keys = path.order.filter((key) => !key.isFixed).slice(0, varying)
  const tied = Math.min(...keys.map((key) => key.tied ?? Number.POSITIVE_INFINITY))
  return isLimited && tied <= TIED_ROWS_MAX && level.shared.applies('sort-ties-only') ? tied : undefined
}

export function lowerLimit(
  level: Level,
  query: Query,
): { readonly limit: Expression | undefined; readonly offset: Expression | undefined } {
  const none = layoutOf([])
  return {
    limit: query.limit && level.lower(level.shared.fold(query.limit), none),
    offset: query.offset && level.lower(level.shared.fold(query.offset), none),
  }
}

export function sortKeys(level: Level, path: Path, order: readonly Order[]): PlanSortKey[] {
  return order.map((key) => ({
    expression: level.lower(key.expression, path.layout),
    descending: key.descending,
    nullsFirst: key.nullsFirst,
    ...collationPart(key.expression),
  }))
}

export function sortPath(
  level: Level,
  path: Path,
  order: readonly Order[],
  limit: Expression | undefined,
  offset: Expression | undefined,
  /** Only the first rows will be read, also where the sort cannot be told how many. */
  isLimited = limit !== undefined,
): Path {
  if (order.length === 0 || satisfies(path.order, order)) return path
  const needed = order.filter((key) => key.expression.kind !== 'const')
  if (needed.length === 0) return path
  if (tiedRows(level, path, needed, isLimited) !== undefined) {
    const { startupCost, totalCost } = path.plan.estimate
    const plan = sortPlan(path.plan, sortKeys(level, path, needed), limit, offset, presortedKeys(path, needed))
    const estimate = { ...plan.estimate, startupCost, totalCost: totalCost + rowsOf(path) * COST.operator }
    return { ...path, plan: { ...plan, estimate }, order: needed }
  }
  const plan = sortPlan(path.plan, sortKeys(level, path, needed), limit, offset, 0)
  if (level.shared.enabled('enable_sort')) return { ...path, plan, order: needed }
  const { startupCost, totalCost } = plan.estimate
  const estimate = { ...plan.estimate, startupCost: startupCost + DISABLED, totalCost: totalCost + DISABLED }
  return { ...path, plan: { ...plan, estimate }, order: needed }
}

/** The same for a reader of the first rows, where only ties have to be sorted. Undefined: all rows would. */
export function withTiesSorted(level: Level, path: Path, order: readonly Order[]): Path | undefined {
  const tied = tiedRows(level, path, order, true)
  if (tied === undefined || isNearest(path) || comparesManyPairs(path.plan)) return undefined
  const { plan } = sortPath(level, path, order, undefined, undefined, true)
  const { startupCost, totalCost, rows } = plan.estimate
  const estimate = { ...plan.estimate, startupCost: startupCost + (totalCost - startupCost) * Math.min(1, tied / rows) }
  const last = presortedKeys(path, order) - 1
  return { ...path, plan: { ...plan, estimate }, order: order.with(last, { ...order[last]!, tied }) }
}

/** Comparing a row with so many others takes about as long as looking it up. */
const COMPARED_ROWS_MAX = 200

/** Such a join keeps an order, but where the first rows come later than expected it takes minutes for a hash join's second. */
function comparesManyPairs(plan: Plan): boolean {
  if (plan.kind === 'filter' || plan.kind === 'project') return comparesManyPairs(plan.input)
  if (plan.kind !== 'nested-loop') return false
  return (plan.on !== undefined && plan.inner.estimate.rows > COMPARED_ROWS_MAX) || comparesManyPairs(plan.outer)
}

export function sortPlan(
  input: Plan,
  keys: readonly PlanSortKey[],
  limit: Expression | undefined,
  offset: Expression | undefined,
  presorted: number,
): Plan {
  const rows = input.estimate.rows
  const cost = input.estimate.totalCost + rows * COST.operator * 2 * Math.log2(Math.max(2, rows))
  return {
    kind: 'sort',
    input,
    keys,
    limit,
    offset,
    presorted,
    columns: input.columns,
    estimate: { ...input.estimate, startupCost: cost, totalCost: cost + rows * COST.operator },
  }
}

export function limitPlan(
  input: Plan,
  limit: Expression | undefined,
  offset: Expression | undefined,
  ties: readonly PlanSortKey[] | undefined,
): Plan {
  if (limit === undefined && offset === undefined) return input
  const total = input.estimate.rows
  const skip = offset?.kind === 'const' ? Number(offset.value ?? 0) : 0
  const rows = Math.max(
    1,
    Math.min(
      total - skip,
      limit?.kind === 'const' && limit.value !== null ? Number(limit.value) : limit === undefined ? total : total / 10,
    ),
  )
  const share = Math.min(1, (rows + skip) / Math.max(1, total))
  const { startupCost, totalCost } = input.estimate
  return {
    kind: 'limit',
    input,
    limit,
    offset,
    ties,
    columns: input.columns,
    estimate: { ...input.estimate, rows, totalCost: startupCost + (totalCost - startupCost) * share },
  }
}

/** A left join that looks up one row at most gives as many rows as it is given: those that OFFSET skips need not be joined. */
export function offsetBelowJoins(level: Level, plan: Plan): Plan {
  if (plan.kind !== 'limit' || plan.offset === undefined || plan.ties !== undefined) return plan
  const { input, limit, offset } = plan
  const isKnown = (e: Expression | undefined): boolean => e === undefined || e.kind === 'const' || e.kind === 'param'
  if (!isKnown(limit) || !isKnown(offset) || !keepsCount(level, input) || !level.shared.applies('offset-below-joins'))
    return plan
  const below = (each: Plan): Plan => {
    if (!keepsCount(level, each)) return limitPlan(each, limit, offset, undefined)
    const outer = below(each.outer)
    const totalCost = outer.estimate.totalCost + outer.estimate.rows * each.inner.estimate.totalCost
    return { ...each, outer, estimate: { ...outer.estimate, totalCost, width: each.estimate.width } }
  }
  return below(input)
}

function keepsCount({ shared: { catalog } }: Level, plan: Plan): plan is Extract<Plan, { kind: 'nested-loop' }> {
  if (plan.kind !== 'nested-loop' || plan.join !== 'left' || plan.inner.kind !== 'index-scan') return false
  const { inner, params, on } = plan
  const isOne = inner.unique && catalog.relation(inner.index)?.index?.immediate === true
  return isOne && isRepeatable(catalog, [inner.filter, inner.bounds, params, on])
}
