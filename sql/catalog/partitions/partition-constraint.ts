/**
 * What a partition's bound and those of its parents say of its rows, as a condition over its columns: what attaching a
 * table checks, what the planner may rely on, and what pg_get_partition_constraintdef shows. In PostgreSQL's form:
 *
 *     FROM (1, 'a') TO (3, MINVALUE)     a IS NOT NULL AND b IS NOT NULL AND (a > 1 OR a = 1 AND b >= 'a') AND a < 3
 */

import { type Oid, oid } from '../../../storage/keys/brand.ts'
import { invariant } from '../../../storage/keys/invariant.ts'
import { comparison, functionCall } from '../../plan/calls.ts'
import { collationOf, DEFAULT_COLLATION } from '../../plan/collation.ts'
import type { Expression } from '../../plan/expression.ts'
import { replaceVars } from '../../plan/walk.ts'
import { OID } from '../../types/oids.ts'
import type { Value } from '../../types/value.ts'
import type { Catalog, OrderOperators, PartitionBound, PartitionKey, RangeEnd, RelationRow } from '../catalog.ts'
import { rowOfColumns } from '../descriptors/whole-rows.ts'
import { columnsIn, partitionsOf } from './partitions.ts'

type BoundOf<K extends PartitionBound['kind']> = Extract<PartitionBound, { kind: K }>
type Strategy = 'lt' | 'le' | 'eq' | 'ge' | 'gt'

const BOOLEAN = { type: OID.bool, typmod: -1 } as const
const and = (args: readonly Expression[]): Expression =>
  args.length === 1 ? args[0]! : { kind: 'and', args, ...BOOLEAN }
const or = (args: readonly Expression[]): Expression =>
  args.length === 1 ? args[0]! : { kind: 'or', args, ...BOOLEAN }
const not = (arg: Expression): Expression => ({ kind: 'not', arg, ...BOOLEAN })

/** undefined: every row will do. `bound`: of a table that is not yet a partition of `parent`. */
export function partitionConstraint(
  catalog: Catalog,
  table: RelationRow,
  parent = table.bound === undefined ? undefined : catalog.relation(table.parents![0]!),
  bound = table.bound,
): Expression | undefined {
  if (parent === undefined || bound === undefined) return undefined
  const above = partitionConstraint(catalog, parent)
  const own = conditionsOf(catalog, parent, bound)
  const all = [...(above === undefined ? [] : above.kind === 'and' ? above.args : [above]), ...own]
  if (all.length === 0) return undefined
  const columns = columnsIn(parent, table)
  return replaceVars(and(all), (_, column, original) =>
    column > 0
      ? { ...original, column: columns[column]! }
      : column === 0
        ? rowOfColumns(catalog, table, original)
        : undefined,
  )
}

/** Over the parent's columns; all must hold. */
function conditionsOf(catalog: Catalog, parent: RelationRow, bound: PartitionBound): Expression[] {
  const { keys, strategy } = parent.partitioning!
  const values = keys.map((key) => keyValue(parent, key))
  if (strategy === 'hash') {
    const { modulus, remainder } = bound as BoundOf<'hash'>
    return [hashTest(catalog, parent, modulus, remainder, values)]
  }
  const others = () =>
    partitionsOf(catalog, parent).all.flatMap((each) => (each.bound!.kind === 'default' ? [] : [each.bound!]))
  if (strategy === 'list') {
    if (bound.kind !== 'default')
      return listConditions(catalog, keys[0]!, values[0]!, (bound as BoundOf<'list'>).values)
    const taken = others().flatMap((each) => (each as BoundOf<'list'>).values)
    if (taken.length === 0) return []
    const [order] = partitionsOf(catalog, parent).orders
    const sorted = [...taken].sort((a, b) => (a === null ? 1 : b === null ? -1 : order!(a, b)))
    return [not(and(listConditions(catalog, keys[0]!, values[0]!, sorted)))]
  }
  const present = values.map((value): Expression => isNull(value, true))
  if (bound.kind === 'range') return [...present, ...rangeConditions(catalog, parent, values, bound)]
  const ranges = others().map((each) => and(rangeConditions(catalog, parent, values, each as BoundOf<'range'>)))
  return ranges.length === 0 ? [] : [not(and([...present, or(ranges)]))]
}

const keyValue = (table: RelationRow, key: PartitionKey): Expression => {
  if (key.expression !== undefined) return key.expression
  const { collation } = table.columns[key.column - 1]!
  return {
    kind: 'var',
    level: 0,
    relation: 0,
    column: key.column,
    type: key.type,
    typmod: key.typmod,
    ...(collation === 0 ? {} : { collation }),
  }
}

const isNull = (arg: Expression, negated: boolean): Expression => ({
  kind: 'is-null',
  arg,
  negated,
  argIsRow: false,
  ...BOOLEAN,
})

const constant = ({ type, typmod }: PartitionKey, value: Value): Expression => ({ kind: 'const', value, type, typmod })

/** Bounds are compared as rows are routed: by the key's collation, which need not be the column's. */
function collated({ collation, type, typmod }: PartitionKey, value: Expression): Expression {
  if (collation === 0 || collation === (collationOf(value) ?? DEFAULT_COLLATION)) return value
  return { kind: 'relabel', arg: value, display: 'implicit', type, typmod, collation }
}

/** The operator takes text where the key is varchar. */
function operands(catalog: Catalog, operator: Oid, ...args: Expression[]): Expression[] {
  const row = catalog.operator(operator)!
  const wanted = [row.left, row.right]
  return args.map((arg, i): Expression => {
    const type = wanted[i]!
    if (type === arg.type || catalog.typeRow(type)?.kind === 'p') return arg
    if (arg.kind === 'const') return { ...arg, type, typmod: -1 }
    return { kind: 'relabel', arg, display: 'implicit', type, typmod: -1 }
  })
}

function compared(catalog: Catalog, key: PartitionKey, strategy: Strategy, left: Expression, value: Value): Expression {
  const operator = operatorsOf(catalog, key)[strategy]
  return comparison(
    catalog.operator(operator)!,
    ...operands(catalog, operator, collated(key, left), constant(key, value)),
  )
}

function operatorsOf(catalog: Catalog, key: PartitionKey): OrderOperators {
  const found = catalog.btree(key.type)
  invariant(found !== undefined, `type ${key.type} has an order`)
  return found
}

function listConditions(
  catalog: Catalog,
  key: PartitionKey,
  value: Expression,
  values: readonly Value[],
): Expression[] {
  const present = values.filter((each) => each !== null)
  const isAny = present.length === 0 ? [] : [anyOf(catalog, key, value, present)]
  return values.length > present.length ? [or([isNull(value, false), ...isAny])] : [isNull(value, true), ...isAny]
}

function anyOf(catalog: Catalog, key: PartitionKey, value: Expression, values: readonly Value[]): Expression {
  if (values.length === 1) return compared(catalog, key, 'eq', value, values[0]!)
  if (catalog.typeRow(key.type)?.isArray === true)
    return or(values.map((each) => compared(catalog, key, 'eq', value, each)))
  const operator = operatorsOf(catalog, key).eq
  const [left] = operands(catalog, operator, collated(key, value))
  const elements = values.map((each) => operands(catalog, operator, value, constant(key, each))[1]!)
  const elementType = elements[0]!.type
  const array: Expression = {
    kind: 'array',
    elements,
    elementType,
    nested: false,
    type: catalog.typeRow(elementType)!.array,
    typmod: -1,
  }
  const { function: fn } = catalog.operator(operator)!
  return { kind: 'any-array', function: fn, operator, all: false, left: left!, right: array, ...BOOLEAN }
}

/** Both ends, without the test for NULLs. Never empty. */
function rangeConditions(
  catalog: Catalog,
  parent: RelationRow,
  values: readonly Expression[],
  { from, to }: BoundOf<'range'>,
): Expression[] {
  const { keys } = parent.partitioning!
  const { orders } = partitionsOf(catalog, parent)
  const test = (i: number, strategy: Strategy, end: { readonly value: Value }) =>
    compared(catalog, keys[i]!, strategy, values[i]!, end.value)
  const conditions: Expression[] = []
  // Columns in which the range has one value.
  let first = 0
  for (; first < keys.length - 1; first++) {
    const [low, high] = [from[first]!, to[first]!]
    if (typeof low !== 'object' || typeof high !== 'object' || orders[first]!(low.value, high.value) !== 0) break
    conditions.push(test(first, 'eq', low))
  }
  const side = (ends: readonly RangeEnd[], beyond: 'gt' | 'lt', withEnd: 'ge' | 'le', open: 'min' | 'max') => {
    const arms: Expression[] = []
    for (let last = first; last < keys.length && typeof ends[last] === 'object'; last++) {
      const next = ends[last + 1]
      const isClosed = next === open || (last === keys.length - 1 && withEnd === 'ge')
      const arm = []
      for (let i = first; i < last; i++) arm.push(test(i, 'eq', ends[i] as { readonly value: Value }))
      arm.push(test(last, isClosed ? withEnd : beyond, ends[last] as { readonly value: Value }))
      arms.push(and(arm))
    }
    if (arms.length > 0) conditions.push(or(arms))
  }
  side(from, 'gt', 'ge', 'min')
  side(to, 'lt', 'le', 'max')
  return conditions.length > 0 ? conditions : [{ kind: 'const', value: true, ...BOOLEAN }]
}

const SATISFIES_HASH = oid(5028)

function hashTest(
  catalog: Catalog,
  parent: RelationRow,
  modulus: number,
  remainder: number,
  values: readonly Expression[],
): Expression {
  const number = (value: number, type: Oid): Expression => ({ kind: 'const', value, type, typmod: -1 })
  invariant(catalog.function(SATISFIES_HASH) !== undefined, 'satisfies_hash_partition')
  const bound = [number(parent.oid, OID.oid), number(modulus, OID.int4), number(remainder, OID.int4)]
  return functionCall(SATISFIES_HASH, OID.bool, ...bound, ...values)
}
