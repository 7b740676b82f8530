/** Where an index scan reads: its index, and what the plan's bounds come to in one execution. */

import type { Key } from '../../../storage/keys/brand.ts'
import { invariant } from '../../../storage/keys/invariant.ts'
import { type BoundValues, clusteredIndex, entryPrefix, keyColumn, pointWriter, rowPrefix } from '../../access/keys.ts'
import type { RelationRow } from '../../catalog/catalog.ts'
import type { Plan, RangeBound } from '../../plan/plan.ts'
import { equalTimes } from '../../types/datetime/equal-times.ts'
import { timeBound } from '../../types/datetime/time-bound.ts'
import { OID } from '../../types/oids.ts'
import type { Value } from '../../types/value.ts'
import type { CompileEnv } from '../env.ts'
import { asArray } from '../expression/runtime.ts'
import type { Execution } from '../operator.ts'
import { boundValue } from './bound-value.ts'
import type { IndexSource } from './index-pages.ts'

export type IndexScan = Extract<Plan, { kind: 'index-scan' }>

/** The index a scan reads. */
export function indexOf(plan: IndexScan, env: CompileEnv): IndexSource {
  const table = env.catalog.relation(plan.table)
  invariant(table !== undefined, `relation ${plan.table}`)
  return indexSource(plan, table, env)
}

export function indexSource(plan: IndexScan, table: RelationRow, env: CompileEnv): IndexSource {
  const { catalog } = env
  const row = catalog.relation(plan.index)
  invariant(row?.index !== undefined, `index ${plan.index}`)
  const { index } = row
  const clustered = index.clustered && clusteredIndex(catalog, table)?.oid === row.oid
  return {
    clustered,
    unique: clustered || (index.unique && index.immediate),
    prefix: clustered ? rowPrefix(catalog.databaseOid, table) : entryPrefix(catalog.databaseOid, row),
    columns: index.keys.map((key) => keyColumn(key, catalog)),
  }
}

/** The key of the one row (or entry) that the plan's bounds name; undefined when they name a range. */
export function pointKey(
  plan: IndexScan,
  index: IndexSource,
  env: CompileEnv,
): ((x: Execution) => Key | undefined) | undefined {
  return index.unique && plan.bounds.equal.length === index.columns.length ? prefixKey(plan, index, env) : undefined
}

/** What the keys between the plan's bounds begin with, where these are values of the first columns and no more. */
export function prefixKey(
  plan: IndexScan,
  index: IndexSource,
  env: CompileEnv,
): ((x: Execution) => Key | undefined) | undefined {
  const { equal, lower, upper, notNull } = plan.bounds
  const hasRange = lower !== undefined || upper !== undefined || (notNull && equal.length < index.columns.length)
  if (equal.length === 0 || hasRange) return undefined
  const values = equal.map((each) => (each.kind === 'value' ? boundValue(each.expression, env) : undefined))
  if (!values.every((value) => value !== undefined)) return undefined
  return pointOf({ ...index, columns: index.columns.slice(0, equal.length) }, values)
}

function pointOf(index: IndexSource, values: readonly ((x: Execution) => Value)[]): (x: Execution) => Key | undefined {
  const write = pointWriter(index)
  if (values.length === 1) {
    const value = values[0]!
    const row: Value[] = [null]
    return (x) => {
      row[0] = value(x)
      return write(row)
    }
  }
  // A row for each call: a value may come from a function that runs this plan again.
  return (x) => write(values.map((value) => value(x)))
}

/** The plan's values for one execution. */
export function boundsOf(plan: IndexScan, env: CompileEnv): (x: Execution) => BoundValues {
  const { equal, lower, upper } = plan.bounds
  const none = () => null
  const equals = equal.map((each): ((x: Execution) => Value) => {
    if (each.kind !== 'any') return each.kind === 'value' ? boundValue(each.expression, env) : none
    const { times } = each
    const list = boundValue(each.array, env)
    if (times === undefined) return list
    return (x) => {
      const array = list(x)
      return array === null ? null : equalTimes(asArray(array), times, x.context.settings)
    }
  })
  const endOf = (bound: RangeBound | undefined, side: 'lower' | 'upper'): ((x: Execution) => Value) => {
    if (bound === undefined) return none
    const { expression, as } = bound
    const value = boundValue(expression, env)
    if (as === OID.float4) return (x) => nearestReal(value(x))
    return as === undefined ? value : (x) => timeBound(value(x), expression.type, as, side, x.context.settings)
  }
  const [low, high] = [endOf(lower, 'lower'), endOf(upper, 'upper')]
  const values = (x: Execution): BoundValues => ({
    equal: equals.map((value) => value(x)),
    lower: low(x),
    upper: high(x),
  })
  if (lower?.further === undefined && upper?.further === undefined) return values
  const further = [lower, upper].map((bound) => (bound?.further ?? []).map((e) => boundValue(e, env)))
  return (x) => ({ ...values(x), further: further.map((end) => end.map((value) => value(x))) })
}

/** No real lies between a double and this. */
const nearestReal = (double: Value): Value => (double === null ? null : Math.fround(double as number))
