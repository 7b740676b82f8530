/**
 * Windows need only the rows that the LIMIT above them takes, and those that their calls look at.
 *
 *     SELECT id, rank() OVER (ORDER BY v <=> $1) … ORDER BY v <=> $1 LIMIT 20
 *     SELECT at, sum(amount) OVER (ORDER BY at) … LIMIT 20                        and the last one's peers
 *     SELECT at, lead(amount, 2) OVER (ORDER BY at) … LIMIT 20                    and two more
 *     SELECT shop, count(*) OVER (PARTITION BY shop) … LIMIT 20                   and the rest of the last one's partition
 */
import type { Expression } from '../../plan/expression.ts'
import type { Query } from '../../plan/query.ts'
import { sameExpression, some } from '../../plan/walk.ts'
import { OID } from '../../types/oids.ts'
import { isVolatile } from '../conditions.ts'
import { layoutOf } from '../layout.ts'
import type { Level } from '../level.ts'
import { type Order, type Path, satisfies } from '../path.ts'
import { isRepeatable } from '../repeatable.ts'
import { sortLateRows } from './late-rows.ts'
import { limitPlan, ordersOf, sortKeys, sortPath } from './order.ts'
import { callsOf, RANKS, type WindowExpression } from './window.ts'

export interface FirstRows {
  readonly order: readonly Order[]
  readonly limit: Expression
  /** So many rows follow those of the limit. Their own results may be wrong: the LIMIT above leaves them out. */
  readonly ahead?: number
  /** The rows that equal the last one in these keys follow it. */
  readonly ties: readonly Order[] | undefined
  readonly isByPartition?: true
}

/** Undefined: the windows may need all rows. */
export function rowsForWindows(level: Level, query: Query): FirstRows | undefined {
  const { windows } = query
  if (windows.length === 0 || query.withTies || !level.shared.applies('limit-below-windows')) return undefined
  if (query.distinct.kind !== 'none' || query.hasSetReturning || query.rowLocks.length > 0) return undefined
  const limit = withOffset(level, query)
  if (limit === undefined) return undefined
  const first = nearRows(level, query, limit) ?? wholePartitions(query, limit)
  return first?.order.some((key) => isVolatile(level, key.expression)) ? undefined : first
}

/** Where one order serves all windows and ORDER BY, and no call looks further than a known distance. */
function nearRows(level: Level, query: Query, limit: Expression): FirstRows | undefined {
  const { windows } = query
  const isByRank = isSortedByRank(level, query)
  const orders = [isByRank ? [] : ordersOf(query), ...windows.map(keysOf)]
  const order = orders.reduce((longest, each) => (each.length > longest.length ? each : longest))
  if (!orders.every((each) => satisfies(order, each))) return undefined
  if (order.some((key) => some(key.expression, (e) => e.kind === 'window'))) return undefined
  // An unordered window takes the rows as they come, before ORDER BY.
  if (order.length > 0 && windows.some(({ orderBy }) => orderBy.length === 0)) return undefined
  const reaches = callsOf(query).map((call) => reachOf(level, query, call, order))
  const ahead = Math.max(0, ...reaches.filter((reach) => reach !== 'peers'))
  const first = { order, limit, ties: reaches.includes('peers') ? order : undefined }
  if (ahead === 0) return first
  // With a constant or repeated key the rows are sorted again, which could move one of those ahead before its peers.
  const isSortedOnce = order.every(
    ({ expression: e }, at) => e.kind !== 'const' && order.findIndex((key) => sameExpression(key.expression, e)) === at,
  )
  return ahead > 0 && isSortedOnce && !isByRank ? { ...first, ahead } : undefined
}

/** ORDER BY the rank among all rows is the window's own order. */
function isSortedByRank(level: Level, query: Query): boolean {
  const [key, further] = ordersOf(query)
  if (key?.expression.kind !== 'window' || key.descending || further !== undefined) return false
  return (
    RANKS.has(sourceOf(level, key.expression)) &&
    query.windows.length === 1 &&
    query.windows[0]!.partitionBy.length === 0
  )
}

/** No call looks beyond its partition: by the keys with which every PARTITION BY begins, and ORDER BY too. */
function wholePartitions(query: Query, limit: Expression): FirstRows | undefined {
  const order = keysOf(query.windows[0]!)
  const ties = order.filter((_, at) => {
    const keys = order.slice(0, at + 1)
    const isShared = query.windows.every((window) => at < window.partitionBy.length && satisfies(keysOf(window), keys))
    return isShared && satisfies(keys, ordersOf(query).slice(0, at + 1))
  })
  return ties.length === 0 ? undefined : { order, limit, ties, isByPartition: true }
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
  // The bound holds in each partition.
  if (query.windows[0]!.partitionBy.length > 0) return query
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

/** How many rows a call looks ahead; NaN: unknown. `order`: that of the rows, whose ties have to be its peers. */
function reachOf(level: Level, query: Query, call: WindowExpression, order: readonly Order[]): number | 'peers' {
  const source = sourceOf(level, call)
  const { fold } = level.shared
  const [, distance = countOf(1), otherwise] = call.args
  if (RANKS.has(source) || (source.startsWith('window_lag') && numberIn(fold(distance)) >= 0)) return 0
  // The default is computed for the rows ahead, where it must not fail.
  if (source.startsWith('window_lead') && (!otherwise || ['const', 'var', 'param'].includes(fold(otherwise).kind)))
    return numberIn(fold(distance))
  if (!call.aggregate && !/^window_(first|last|nth)_value$/.test(source)) return Number.NaN
  const window = query.windows[call.window]!
  const { mode, end } = window
  if (mode === 'rows' && end.kind !== 'unbounded-following')
    return end.kind === 'following' ? numberIn(fold(end.offset)) : 0
  return end.kind === 'current-row' && order.length > 0 && keysOf(window).length === order.length ? 'peers' : Number.NaN
}

/** The windows' input. */
export function firstRowsPath(level: Level, path: Path, first: FirstRows): Path {
  const { order, ties } = first
  const ahead = first.ahead === undefined ? undefined : countOf(first.ahead)
  const limit = level.lower(level.shared.fold(first.limit), layoutOf([]))
  const sorted = sortPath(level, path, order, ties ? undefined : limit, ahead, true)
  const taken = sortLateRows(level, sorted, { order, limit, offset: ahead, withTies: ties !== undefined })
  if (sorted.plan !== path.plan && ties === undefined) return taken
  const plan = limitPlan(taken.plan, limit, undefined, ties && sortKeys(level, sorted, ties))
  return { ...taken, plan: ahead && plan.kind === 'limit' ? { ...plan, offset: ahead, keepsOffset: true } : plan }
}

const sourceOf = ({ shared }: Level, call: WindowExpression): string =>
  shared.catalog.function(call.function)?.source ?? ''
const countOf = (value: number): Expression => ({ kind: 'const', value, type: OID.int8, typmod: -1 })
/** NaN: it is no constant, or a negative one. */
const numberIn = (e: Expression): number =>
  e.kind === 'const' && typeof e.value === 'number' && e.value >= 0 ? e.value : Number.NaN
