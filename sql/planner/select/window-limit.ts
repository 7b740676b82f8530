/**
 * Windows that only look back need no more rows than the LIMIT above them takes.
 *
 *     SELECT id, rank() OVER (ORDER BY v <=> $1) … ORDER BY v <=> $1 LIMIT 20
 *     SELECT at, sum(amount) OVER (ORDER BY at) … LIMIT 20                        and the last one's peers
 */
import type { Expression } from '../../plan/expression.ts'
import type { Query } from '../../plan/query.ts'
import { OID } from '../../types/oids.ts'
import { isVolatile } from '../conditions.ts'
import type { Level } from '../level.ts'
import { type Order, satisfies } from '../path.ts'
import { isRepeatable } from '../repeatable.ts'
import { ordersOf } from './order.ts'
import { callsOf, RANKS, type WindowExpression } from './window.ts'

export interface FirstRows {
  readonly order: readonly Order[]
  readonly limit: Expression
  readonly withTies: boolean
}

/** Undefined: the windows may need all rows. */
export function rowsForWindows(level: Level, query: Query): FirstRows | undefined {
  const { windows } = query
  if (windows.length === 0 || query.withTies || !level.shared.applies('limit-below-windows')) return undefined
  if (query.distinct.kind !== 'none' || query.hasSetReturning || query.rowLocks.length > 0) return undefined
  const limit = withOffset(level, query)
  const orders = [ordersOf(query), ...windows.map(keysOf)]
  const order = orders.reduce((longest, each) => (each.length > longest.length ? each : longest))
  // Without ORDER BY the limit may stand for a rank (below), which holds in each partition.
  if (limit === undefined || (query.orderBy.length === 0 && windows.some(({ partitionBy }) => partitionBy.length > 0)))
    return undefined
  if (!orders.every((each) => satisfies(order, each)) || order.some((key) => isVolatile(level, key.expression)))
    return undefined
  // An unordered window takes the rows as they come, before ORDER BY.
  if (order.length > 0 && windows.some(({ orderBy }) => orderBy.length === 0)) return undefined
  const reaches = callsOf(query).map((call) => reachOf(level, query, call, order))
  return reaches.includes('further') ? undefined : { order, limit, withTies: reaches.includes('peers') }
}

const keysOf = ({ partitionBy, orderBy }: Query['windows'][number]): readonly Order[] => [
  ...partitionBy.map((expression) => ({ expression, descending: false, nullsFirst: false })),
  ...orderBy,
]

/** The enclosing query's `row_number <= 10` is a LIMIT, where that spares rows. */
export function withRankAsLimit(level: Level, query: Query): Query {
  const { rankBound, shared } = level
  if (rankBound === undefined || query.limit !== undefined || query.offset !== undefined) return query
  const bounded = query.targets[rankBound.column]!.expression
  const isNumber = bounded.kind === 'window' && sourceOf(level, bounded) === 'window_row_number'
  if (!isNumber || query.windows.length > 1 || query.orderBy.length > 0) return query
  const limited = { ...query, limit: countOf(rankBound.count) }
  if (rowsForWindows(level, limited) === undefined || !isRepeatable(shared.catalog, query.targets)) return query
  level.rowsWanted = rankBound.count
  return limited
}

function withOffset({ shared }: Level, { limit, offset }: Query): Expression | undefined {
  if (limit === undefined || offset === undefined) return limit
  const sum = numberIn(shared.fold(limit)) + numberIn(shared.fold(offset))
  return Number.isSafeInteger(sum) ? countOf(sum) : undefined
}

/** The last row that a call looks at. `order`: that of the rows, whose ties have to be its peers. */
function reachOf(level: Level, query: Query, call: WindowExpression, order: readonly Order[]) {
  const source = sourceOf(level, call)
  const [, distance] = call.args
  if (RANKS.has(source)) return 'row'
  if (source.startsWith('window_lag'))
    return distance === undefined || numberIn(level.shared.fold(distance)) >= 0 ? 'row' : 'further'
  const window = query.windows[call.window]!
  const { mode, end } = window
  if (!call.aggregate || end.kind !== 'current-row') return 'further'
  return mode === 'rows' ? 'row' : order.length > 0 && keysOf(window).length === order.length ? 'peers' : 'further'
}

const sourceOf = ({ shared }: Level, call: WindowExpression): string =>
  shared.catalog.function(call.function)?.source ?? ''
const countOf = (value: number): Expression => ({ kind: 'const', value, type: OID.int8, typmod: -1 })
/** NaN: it is no constant, or a negative one. */
const numberIn = (e: Expression): number =>
  e.kind === 'const' && typeof e.value === 'number' && e.value >= 0 ? e.value : Number.NaN
