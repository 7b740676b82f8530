/**
 * UNION, INTERSECT and EXCEPT: a tree of queries whose columns are brought to common types (PostgreSQL manual, 7.4).
 * Where only the first rows of a UNION ALL in some order are wanted, its branches may each give that order, and are merged.
 */
import { invariant } from '../../../storage/keys/invariant.ts'
import { collationOf } from '../../plan/collation.ts'
import type { Expression } from '../../plan/expression.ts'
import type { Plan, PlanSortKey } from '../../plan/plan.ts'
import type { Query, SetOperation } from '../../plan/query.ts'
import { COST } from '../estimate.ts'
import { infoOf } from '../layout.ts'
import type { Level, QueryPlanner } from '../level.ts'
import { passOuter } from '../outer.ts'
import { isRepeatable } from '../repeatable.ts'
import { inOrder } from '../subqueries/pushdown.ts'
import { limitOf, limitPlan, lowerLimit, sortPlan } from './order.ts'

export function cast(plan: Plan, casts: readonly Expression[] | undefined, columns: Plan['columns']): Plan {
  if (casts === undefined) return plan
  return { kind: 'project', input: plan, targets: casts, columns, estimate: plan.estimate }
}

/** The branches come in this order, and so many rows of all will be read. */
interface Merging {
  readonly keys: readonly PlanSortKey[]
  readonly rows: number
}

export function planSetTree(
  level: Level,
  query: Query,
  tree: SetOperation,
  planQuery: QueryPlanner,
  merging?: Merging,
): Plan {
  if (tree.kind === 'leaf') {
    const relation = query.relations[tree.relation]!
    invariant(relation.kind === 'subquery', 'a set operation over subqueries')
    const child = level.child()
    child.rowsWanted = merging?.rows
    const plan = planQuery(child, relation.query)
    invariant(
      child.params.every((param) => param.expression.kind !== 'var' || param.expression.level > 0),
      'a leaf of a set operation reads no sibling',
    )
    return passOuter(level, child, plan)
  }
  const first = tree.kind === 'union' && !tree.all ? withDuplicates(tree) : tree.left
  const left = cast(planSetTree(level, query, first, planQuery, merging), tree.leftCasts, tree.columns)
  const right = cast(planSetTree(level, query, tree.right, planQuery, merging), tree.rightCasts, tree.columns)
  const total = left.estimate.totalCost + right.estimate.totalCost
  if (tree.kind === 'union') {
    const inputs = [...(first.kind === 'union' && first.all && left.kind === 'append' ? left.inputs : [left]), right]
    const rows = left.estimate.rows + right.estimate.rows
    const append: Plan = {
      kind: 'append',
      inputs,
      columns: tree.columns,
      estimate: { rows, startupCost: 0, totalCost: total, width: tree.columns.length * 8 },
    }
    if (merging !== undefined) {
      const startupCost = left.estimate.startupCost + right.estimate.startupCost
      const totalCost = total + rows * 2 * COST.operator
      return { ...append, keys: merging.keys, estimate: { ...append.estimate, startupCost, totalCost } }
    }
    return tree.all ? append : distinctPlan(append)
  }
  const rows = Math.max(
    1,
    tree.kind === 'intersect' ? Math.min(left.estimate.rows, right.estimate.rows) : left.estimate.rows,
  )
  return {
    kind: 'set-op',
    op: tree.kind,
    all: tree.all,
    left,
    right,
    columns: tree.columns,
    estimate: {
      rows,
      startupCost: total,
      totalCost: total + (left.estimate.rows + right.estimate.rows) * COST.row,
      width: tree.columns.length * 8,
    },
  }
}

/** The left branch of a UNION. A chain of them drops its duplicates once, at the end, as far as the same rows are equal all along. */
function withDuplicates({ left, leftCasts, columns }: Exclude<SetOperation, { kind: 'leaf' }>): SetOperation {
  if (left.kind !== 'union' || leftCasts !== undefined) return left
  const isAlike = left.columns.every((column, i) => column.collation === columns[i]!.collation)
  return isAlike ? { ...left, all: true, left: withDuplicates(left) } : left
}

const distinctPlan = (input: Plan): Plan => ({
  kind: 'aggregate',
  strategy: 'hash',
  input,
  keys: input.columns.map((column, index): Expression => ({ kind: 'column', index, ...typed(column) })),
  sets: undefined,
  aggregates: [],
  groupings: [],
  columns: input.columns,
  estimate: {
    ...input.estimate,
    rows: Math.max(1, Math.round(input.estimate.rows / 2)),
    startupCost: input.estimate.totalCost,
    totalCost: input.estimate.totalCost + input.estimate.rows * COST.row,
  },
})

const typed = (column: {
  readonly type: Expression['type']
  readonly typmod: number
  readonly collation?: Expression['type']
}) => ({
  type: column.type,
  typmod: column.typmod,
  ...(column.collation === undefined ? {} : { collation: column.collation }),
})

export function planSetQuery(level: Level, query: Query, planQuery: QueryPlanner): Plan {
  const keys = query.orderBy.map(
    (key): PlanSortKey => ({
      expression: query.targets[key.target]!.expression,
      descending: key.descending,
      nullsFirst: key.nullsFirst,
      ...(query.targets[key.target]!.expression.collation === undefined
        ? {}
        : { collation: query.targets[key.target]!.expression.collation! }),
    }),
  )
  const { limit, offset } = lowerLimit(level, query)
  const limited = (plan: Plan): Plan => limitPlan(plan, limit, offset, query.withTies ? keys : undefined)
  const rows = keys.length > 0 && level.shared.applies('order-into-subqueries') ? limitOf(level, query) : undefined
  const ordered = rows === undefined ? undefined : withOrderedBranches(level, query)
  const merged = (): Plan => planSetTree(level, ordered!, query.setOperation!, planQuery, { keys, rows: rows! })
  const cheaper = (): Plan => {
    const all = planSetTree(level, query, query.setOperation!, planQuery)
    if (keys.length === 0) return all
    const sorted = sortPlan(all, keys, query.withTies ? undefined : limit, offset, 0)
    const other = ordered !== undefined && level.mayPlanAgain(all) ? merged() : undefined
    return other !== undefined && costOfFirst(other, rows!) < all.estimate.totalCost ? other : sorted
  }
  // The enclosing query has the other way already.
  const plan = limited(ordered !== undefined && level.rowsWanted !== undefined ? merged() : cheaper())
  level.outputOrder = query.orderBy.map(({ target, ...direction }) => ({ column: target, ...direction }))
  const columns = query.targets.map((target) => infoOf(target.expression, target.name))
  return { ...plan, columns }
}

const costOfFirst = ({ estimate: { startupCost, totalCost, rows } }: Plan, first: number): number =>
  startupCost + (totalCost - startupCost) * Math.min(1, first / rows)

/** With the query's ORDER BY in each branch; undefined: they could not be merged by it. */
function withOrderedBranches({ shared: { catalog } }: Level, query: Query): Query | undefined {
  const relations = [...query.relations]
  const keepsKeys = (casts: readonly Expression[] | undefined): boolean =>
    casts === undefined || query.orderBy.every(({ target }) => casts[target]!.kind === 'column')
  const visit = (tree: SetOperation): boolean => {
    if (tree.kind !== 'leaf')
      return (
        tree.kind === 'union' &&
        tree.all &&
        [tree.leftCasts, tree.rightCasts].every(keepsKeys) &&
        visit(tree.left) &&
        visit(tree.right)
      )
    const branch = relations[tree.relation]!
    invariant(branch.kind === 'subquery', 'a set operation over subqueries')
    const shown = (of: Query, target: number): Expression => of.targets[target]!.expression
    const keys = query.orderBy.filter(({ target }) => shown(branch.query, target).kind !== 'const')
    const sorted = inOrder(branch.query, keys)
    // Grouping sets may show NULL for a constant.
    if (sorted === undefined || sorted.groupingSets !== undefined) return false
    relations[tree.relation] = { ...branch, query: sorted }
    return keys.every(({ target }) => collationOf(shown(sorted, target)) === collationOf(shown(query, target)))
  }
  return visit(query.setOperation!) && isRepeatable(catalog, relations) ? { ...query, relations } : undefined
}
