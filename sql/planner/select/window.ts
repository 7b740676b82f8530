/**
 * Window functions: the calls over one window share a sort and a pass, one window above the other in the order of the
 * query.
 */
import type { Expression } from '../../plan/expression.ts'
import type { Query, Window } from '../../plan/query.ts'
import { forEachChild, sameExpression } from '../../plan/walk.ts'
import { COST } from '../estimate.ts'
import type { JoinContext } from '../join/join-pair.ts'
import { costOf, type Order, type Path, pathOf, rowsOf } from '../path.ts'
import { isRepeatable } from '../repeatable.ts'
import { ComputedBelow, isLongKey } from './computed-below.ts'
import { groupTop } from './group-top.ts'
import { groupCount } from './grouping.ts'
import { sortPath } from './order.ts'

export type WindowExpression = Expression & { kind: 'window' }

export function callsOf(query: Query): WindowExpression[] {
  const calls: WindowExpression[] = []
  const visit = (e: Expression): void => {
    if (e.kind === 'window') {
      if (!calls.some((other) => sameExpression(other, e))) calls.push(e)
      return
    }
    forEachChild(e, visit)
  }
  for (const target of query.targets) visit(target.expression)
  return calls
}

/** What a row's value depends on is what stands before it. */
export const RANKS: ReadonlySet<string> = new Set(['window_row_number', 'window_rank', 'window_dense_rank'])

export function windowPath(c: JoinContext, input: Path, query: Query): Path {
  const calls = callsOf(query)
  let path = firstRanks(c, input, query, calls)
  query.windows.forEach((window, at) => {
    const own = calls.filter((call) => call.window === at)
    if (own.length > 0) path = oneWindow(c, path, window, own)
  })
  return path
}

/** Without rows that the enclosing query will leave out for their rank, where no other row's values depend on them. */
function firstRanks(c: JoinContext, path: Path, query: Query, calls: readonly WindowExpression[]): Path {
  const { rankBound, shared } = c.level
  const bounded = rankBound && query.targets[rankBound.column]!.expression
  if (rankBound === undefined || bounded?.kind !== 'window') return path
  if (query.distinct.kind !== 'none' || query.limit !== undefined || query.offset !== undefined) return path
  const sourceOf = (call: WindowExpression): string => shared.catalog.function(call.function)?.source ?? ''
  const { partitionBy, orderBy } = query.windows[bounded.window]!
  if (RANKS.has(sourceOf(bounded))) c.level.rankedRows = groupCount(c, partitionBy, rowsOf(path)) * rankBound.count
  if (!calls.every((call) => call.window === bounded.window && RANKS.has(sourceOf(call)))) return path
  if (sourceOf(bounded) === 'window_dense_rank' || !isRepeatable(shared.catalog, query.targets)) return path
  return groupTop(c, path, partitionBy, orderBy, rankBound.count, sourceOf(bounded) === 'window_rank')
}

function oneWindow(c: JoinContext, input: Path, window: Window, calls: readonly WindowExpression[]): Path {
  const { level } = c
  const order: Order[] = [
    ...window.partitionBy.map((expression): Order => ({ expression, descending: false, nullsFirst: false })),
    ...window.orderBy.filter((key) => !window.partitionBy.some((e) => sameExpression(e, key.expression))),
  ]
  const path = sortPath(level, withVolatileKeys(c, input, order), order, undefined, undefined)
  const lower = (e: Expression): Expression => level.lower(e, path.layout)
  const below = new ComputedBelow(level, path)
  const bound = (side: Window['start']): Window['start'] =>
    side.kind === 'preceding' || side.kind === 'following' ? { ...side, offset: lower(side.offset) } : side
  return pathOf(
    {
      kind: 'window',
      partition: window.partitionBy.map(lower),
      order: window.orderBy.map((key) => ({ ...key, expression: lower(key.expression) })),
      mode: window.mode,
      start: bound(window.start),
      end: bound(window.end),
      exclude: window.exclude,
      inRange: window.inRange,
      calls: calls.map((call) => ({
        function: call.function,
        args: call.args.map((arg) => (call.aggregate ? below.lower(arg, call.filter) : lower(arg))),
        star: call.star,
        filter: call.filter && lower(call.filter),
        aggregate: call.aggregate,
        type: call.type,
        typmod: call.typmod,
      })),
      input: below.plan,
    },
    [...path.layout.entries, ...below.entries, ...calls],
    rowsOf(path),
    path.plan.estimate.startupCost,
    costOf(path) + rowsOf(path) * COST.operator * calls.length * 2,
    path.relations,
    path.order,
  )
}

/** The sort and the window must see the same value of a key such as random(): it becomes a column. So does a long one. */
function withVolatileKeys({ level }: JoinContext, path: Path, order: readonly Order[]): Path {
  const { plan, layout } = path
  const keys = order
    .map((key) => key.expression)
    .filter((e) => layout.find(e) < 0 && (!isRepeatable(level.shared.catalog, e) || isLongKey(level, e)))
  if (keys.length === 0) return path
  const entries = [...layout.entries, ...keys]
  const node = { kind: 'project', input: plan, targets: entries.map((e) => level.lower(e, layout)) } as const
  return pathOf(node, entries, rowsOf(path), plan.estimate.startupCost, costOf(path), path.relations, path.order)
}
