/**
 * Ordered-set and hypothetical-set aggregates (PostgreSQL 15 manual, tables 9.61 and 9.62): functions of the group's rows in
 * order and the direct arguments. A hypothetical row stands before the rows that are equal to it.
 */
import type { Oid } from '../../../storage/keys/brand.ts'
import { passNode } from '../../types/deadline.ts'
import { notSupported, sqlError } from '../../types/error.ts'
import { type CallContext, functionBodies } from '../../types/function.ts'
import { OID } from '../../types/oids.ts'
import { ArrayValue, type Row, type Value } from '../../types/value.ts'
import type { Callable } from '../expression/functions.ts'
import type { RowOrder } from '../sort/order.ts'

export interface OrderedSetInfo {
  readonly context: CallContext
  readonly order: RowOrder
  readonly returnType: Oid
}
/** Rows in order, which need not be there until they are asked for. */
export interface Sorted {
  readonly length: number
  at(index: number): Row | undefined
}
/** Rows with a NULL are left out before for all but the hypothetical ones. */
export type OrderedSet = (rows: Sorted, direct: readonly Value[], info: OrderedSetInfo) => Value

/** By the signature's name and its arguments. */
export function orderedSet(signature: string): OrderedSet | undefined {
  return BODIES[signature] ?? BODIES[signature.slice(0, signature.indexOf('('))]
}

const BODIES: Readonly<Record<string, OrderedSet>> = {
  'percentile_disc(float8,anyelement)': (rows, [fraction]) =>
    rows.length === 0 || fraction === null ? null : discrete(rows, checked(fraction as number)),
  'percentile_disc(_float8,anyelement)': (rows, [fractions]) =>
    each(rows, fractions!, (fraction) => discrete(rows, fraction)),
  'percentile_cont(float8,float8)': (rows, [fraction]) =>
    rows.length === 0 || fraction === null ? null : continuous(rows, checked(fraction as number), betweenNumbers),
  'percentile_cont(_float8,float8)': (rows, [fractions]) =>
    each(rows, fractions!, (fraction) => continuous(rows, fraction, betweenNumbers)),
  'percentile_cont(float8,interval)': (rows, [fraction], { context }) =>
    rows.length === 0 || fraction === null
      ? null
      : continuous(rows, checked(fraction as number), betweenIntervals(context)),
  'percentile_cont(_float8,interval)': (rows, [fractions], { context }) =>
    each(rows, fractions!, (fraction) => continuous(rows, fraction, betweenIntervals(context))),
  mode,
  rank: (rows, direct, { order }) => before(rows, direct, order) + 1,
  dense_rank: (rows, direct, { order }) => {
    const count = before(rows, direct, order)
    let groups = 0
    for (let i = 0; i < count; i++) {
      passNode()
      if (i === 0 || order(rows.at(i - 1)!, rows.at(i)!) !== 0) groups++
    }
    return groups + 1
  },
  percent_rank: (rows, direct, { order }) => (rows.length === 0 ? 0 : before(rows, direct, order) / rows.length),
  cume_dist: (rows, direct, { order }) => (leading(rows, (row) => order(row, direct) <= 0) + 1) / (rows.length + 1),
}

const before = (rows: Sorted, direct: Row, order: RowOrder): number => leading(rows, (row) => order(row, direct) < 0)

/** How many rows pass the test, which holds up to some place in their order. */
function leading(rows: Sorted, test: (row: Row) => boolean): number {
  let low = 0
  for (let high = rows.length; low < high;) {
    const middle = (low + high) >>> 1
    if (test(rows.at(middle)!)) low = middle + 1
    else high = middle
  }
  return low
}

function checked(fraction: number): number {
  if (fraction < 0 || fraction > 1 || Number.isNaN(fraction))
    throw sqlError('22003', `percentile value ${fraction} is not between 0 and 1`)
  return fraction
}

function each(rows: Sorted, fractions: Value, one: (fraction: number) => Value): Value {
  if (rows.length === 0 || fractions === null) return null
  const { elements, dimensions, lower } = fractions as ArrayValue
  return new ArrayValue(
    elements.map((f) => (f === null ? null : one(checked(f as number)))),
    dimensions,
    lower,
  )
}

function discrete(rows: Sorted, fraction: number): Value {
  return rows.at(Math.max(Math.ceil(fraction * rows.length), 1) - 1)![0]!
}

function continuous(rows: Sorted, fraction: number, between: (low: Value, high: Value, part: number) => Value): Value {
  const position = fraction * (rows.length - 1)
  const first = Math.floor(position)
  const second = Math.ceil(position)
  const low = rows.at(first)![0]!
  return first === second ? low : between(low, rows.at(second)![0]!, position - first)
}
const betweenNumbers = (low: Value, high: Value, part: number): Value =>
  (low as number) + part * ((high as number) - (low as number))

function betweenIntervals(context: CallContext) {
  const call = (prosrc: string, argTypes: readonly Oid[]): Callable => {
    const body = functionBodies.get(prosrc)
    if (body === undefined || body.kind === 'set') throw notSupported(`percentile_cont of intervals (${prosrc})`)
    if (body.kind === 'scalar') return body.run as unknown as Callable
    return body.bind({
      argTypes,
      argTypmods: argTypes.map(() => -1),
      returnType: OID.interval,
      variadic: false,
      context,
    }) as unknown as Callable
  }
  const minus = call('interval_mi', [OID.interval, OID.interval])
  const times = call('interval_mul', [OID.interval, OID.float8])
  const plus = call('interval_pl', [OID.interval, OID.interval])
  return (low: Value, high: Value, part: number): Value => plus(times(minus(high, low), part), low)
}

/** The most frequent value; the first of them in order when several are. */
function mode(rows: Sorted, _direct: readonly Value[], { order }: OrderedSetInfo): Value {
  let best: Value = null
  let bestCount = 0
  for (let from = 0; from < rows.length;) {
    const first = rows.at(from)!
    passNode()
    let to = from + 1
    for (; to < rows.length && order(first, rows.at(to)!) === 0; to++) passNode()
    if (to - from > bestCount) {
      best = first[0]!
      bestCount = to - from
    }
    from = to
  }
  return best
}
