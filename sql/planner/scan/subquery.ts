/**
 * A subquery in FROM that is planned by itself: a view with groups or a UNION ALL. Its own conditions go inside (pushdown.ts). Where
 * it is long, it is planned once more for what the query around it could make use of:
 *
 *     … t JOIN v ON v.k = t.k            with k = t.k inside, to be run for each row of t
 *     … v ORDER BY v.at LIMIT 10         in that order, and for its first rows
 */
import { hasByteEquality } from '../../catalog/types/collations.ts'
import { collationOf } from '../../plan/collation.ts'
import type { Expression } from '../../plan/expression.ts'
import type { Plan } from '../../plan/plan.ts'
import type { OrderKey, Query, Relation } from '../../plan/query.ts'
import { withoutTextLabel } from '../../plan/walk.ts'
import { cannotFail, isByValue, isVolatile, relationsIn } from '../conditions.ts'
import { filtered } from '../join/join-pair.ts'
import { infoOf, layoutOf } from '../layout.ts'
import type { Level, QueryPlanner } from '../level.ts'
import { passSlots } from '../outer.ts'
import type { Path } from '../path.ts'
import { isRepeatable } from '../repeatable.ts'
import { rankBoundOf } from '../select/group-top.ts'
import type { LimitInside } from '../subqueries/limit-inside.ts'
import { inOrder, pushConditions, withoutUnused } from '../subqueries/pushdown.ts'
import { entriesOf, type ScanRequest } from './scan.ts'

/** One plan of a subquery. */
interface Derived {
  /** The conditions and keys of an order that it was made for. */
  readonly asked: readonly Expression[]
  readonly order: string
  readonly child: Level
  readonly plan: Plan
  /** The conditions that did not go inside. */
  readonly rest: readonly Expression[]
  /** Of these, what the plan's estimate has counted already. */
  readonly partly: readonly Expression[]
}

/** A group is made anew for each row that asks for it, and large groups are asked for most. */
const UNEVEN_GROUPS = 2

/** Those of one query. Each plan is made once, however many join orders try it. */
export class Subqueries {
  readonly #planned = new Map<number, Derived[]>()
  readonly #planQuery: QueryPlanner
  readonly #dropsColumns: boolean
  readonly #limited: LimitInside | undefined
  readonly #firstRows: number | undefined

  /** `firstRows`: the query has one relation, and wants so many of its rows as they come. */
  constructor(query: Query, planQuery: QueryPlanner, firstRows?: number, limited?: LimitInside) {
    this.#limited = limited
    this.#firstRows = firstRows
    this.#planQuery = planQuery
    // What a statement changes or locks may be asked for more than its query shows.
    this.#dropsColumns = query.command === 'select' && query.rowLocks.length === 0
  }

  paths(r: ScanRequest): Path[] {
    const own = r.conditions.filter((e) => readsOnly(e, r.relation))
    const whole = this.#known(r, own, []) ?? this.#plan(r, own, [])
    const paths = [pathOf(r, whole)]
    const again = (conditions: readonly Expression[], order: readonly OrderKey[]): Derived | undefined =>
      this.#known(r, conditions, order) ??
      (isRepeatable(r.level.shared.catalog, queryOf(r)) && r.level.mayPlanAgain(whole.plan)
        ? this.#plan(r, conditions, order)
        : undefined)
    const keys = r.conditions.filter((e) => !own.includes(e) && isLookup(r, e))
    const order = keys.length === 0 ? wantedKeys(r) : []
    const ordered = order.length === 0 ? undefined : again(own, order)
    if (ordered !== undefined) paths.push(pathOf(r, ordered))
    const looked = keys.length === 0 ? undefined : again([...own, ...keys], [])
    if (looked === undefined) return paths
    const { estimate } = looked.plan
    const totalCost = estimate.totalCost * (queryOf(r).groupBy.length > 0 ? UNEVEN_GROUPS : 1)
    const plan = { ...looked.plan, estimate: { ...estimate, totalCost } }
    return [...paths, pathOf(r, { ...looked, plan })]
  }

  #known({ relation }: ScanRequest, conditions: readonly Expression[], order: readonly OrderKey[]) {
    const name = JSON.stringify(order)
    return this.#planned
      .get(relation)
      ?.find(
        ({ asked, order }) =>
          order === name && asked.length === conditions.length && asked.every((e, i) => e === conditions[i]),
      )
  }

  #plan(r: ScanRequest, conditions: readonly Expression[], order: readonly OrderKey[]): Derived {
    const { level, relation } = r
    const child = level.child()
    const { query: pushed, rest, partly = [] } = pushConditions(level, queryOf(r), relation, conditions)
    const limited = this.#limited?.relation === relation && rest.length + order.length === 0 ? this.#limited : undefined
    const query = limited?.conditions.every((e) => conditions.includes(e))
      ? { ...pushed, limit: limited.limit }
      : pushed
    const ownRest = rest.filter((e) => readsOnly(e, relation))
    child.rankBound = rankBoundOf(level, query, ownRest)
    if (order.length > 0) child.rowsWanted = r.order?.rows
    else if (rest.length === 0 && query.limit === undefined) child.rowsWanted = this.#firstRows
    const sorted = order.length === 0 ? query : inOrder(query, order)!
    const plan = this.#planQuery(child, this.#dropsColumns ? withoutUnused(level, sorted, r.wanted) : sorted)
    const derived = { asked: conditions, order: JSON.stringify(order), child, plan, rest, partly }
    this.#planned.set(relation, [...(this.#planned.get(relation) ?? []), derived])
    return derived
  }
}

const relationOf = (r: ScanRequest) => r.relations[r.relation] as Extract<Relation, { kind: 'subquery' }>
const queryOf = (r: ScanRequest): Query => relationOf(r).query

function readsOnly(e: Expression, relation: number): boolean {
  const reads = relationsIn(e)
  return reads.size === 1 && reads.has(relation)
}

/** From 0; undefined: it is no column of the subquery. */
const placeOf = (r: ScanRequest, e: Expression): number | undefined =>
  e.kind === 'var' && e.level === 0 && e.relation === r.relation && e.column > 0 ? e.column - 1 : undefined

/** Comparisons of a column, or of its `lower`, with other relations' values, which answer alike for all rows of a group. */
function isLookup(r: ScanRequest, e: Expression): boolean {
  const { catalog, applies } = r.level.shared
  if (e.kind === 'or' || e.kind === 'and') return cannotFail(catalog, e) && e.args.every((arg) => isLookup(r, arg))
  const isKey = (side: Expression): boolean =>
    placeOf(r, withoutTextLabel(side)) !== undefined ||
    (side.kind === 'call' && readsOnly(side, r.relation) && cannotFail(catalog, side))
  const sides = e.kind === 'call' ? e.args : e.kind === 'any-array' && !e.all ? [e.left, e.right] : []
  const operator = 'operator' in e ? e.operator : undefined
  if (sides.length !== 2 || operator === undefined || !applies('keys-into-subqueries')) return false
  return (
    isByValue(catalog.operator(operator)) &&
    catalog.btreeStrategy(operator) !== undefined &&
    !isVolatile(r.level, e) &&
    sides.some(isKey) &&
    sides.some((side) => !relationsIn(side).has(r.relation)) &&
    [...sides, ...sides.map(withoutTextLabel)].every((side) => hasByteEquality(catalog, collationOf(side)))
  )
}

/** The order of which only the first rows are wanted, as the subquery would say it; none where it cannot. */
function wantedKeys(r: ScanRequest): OrderKey[] {
  if (r.order?.rows === undefined || !r.level.shared.applies('order-into-subqueries')) return []
  const query = queryOf(r)
  const keys: OrderKey[] = []
  for (const { expression, descending, nullsFirst } of r.order.order) {
    const target = placeOf(r, expression)
    if (target === undefined || collationOf(query.targets[target]!.expression) !== collationOf(expression)) break
    keys.push({ target, descending, nullsFirst })
  }
  return inOrder(query, keys) === undefined ? [] : keys
}

function pathOf(r: ScanRequest, { asked, child, plan, rest, partly }: Derived): Path {
  const { level, estimator, relations, slotOf } = r
  const relation = relationOf(r)
  const columns = relation.columns.map((_, i) => i + 1)
  const entries = entriesOf(relation, r.relation, columns, false)
  const outside = child.params.map((param) => ({
    slot: param.slot,
    expression: level.lower(param.expression, layoutOf([]), slotOf),
  }))
  const inner: Plan = outside.length === 0 ? plan : passSlots(plan, outside)
  const path: Path = {
    plan: { ...inner, columns: entries.map((e) => infoOf(e)) },
    layout: layoutOf(entries),
    order: level.shared.applies('order-from-subquery')
      ? child.outputOrder.map(({ column, ...direction }) => ({ expression: entries[column]!, ...direction }))
      : [],
    relations: new Set([r.relation]),
  }
  const above = r.conditions.filter((e) => !asked.includes(e) || rest.includes(e))
  const result = filtered({ level, estimator, relations, scan: () => [] }, path, above, slotOf)
  const { rankedRows } = child
  if (rankedRows === undefined && partly.length === 0) return result
  const isRank = (e: Expression) => readsOnly(e, r.relation) && rankBoundOf(level, relation.query, [e]) !== undefined
  const others = above.filter((e) => !isRank(e) && !partly.includes(e))
  const rows = Math.ceil(Math.min(rankedRows ?? Infinity, plan.estimate.rows) * estimator.share(others, relations)) || 1
  return { ...result, plan: { ...result.plan, estimate: { ...result.plan.estimate, rows } } }
}
