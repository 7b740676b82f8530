/**
 * Which partitions can have rows that a query asks for: its conditions on partition keys against the partitions' bounds.
 *
 *     day >= '2024-06-01' and day < '2025-02-01'      m_2024 ✓   m_2025 ✓   m_2026 –   m_other –
 *
 * Asked while planning, of constants, and again when the plan runs, of parameters and of what a join's outer side gives.
 */
import type { Oid } from '../../../storage/keys/brand.ts'
import type { Expression } from '../../plan/expression.ts'
import type { PartitionTest } from '../../plan/plan.ts'
import { timeBound } from '../../types/datetime/time-bound.ts'
import type { CallContext } from '../../types/function.ts'
import { OID } from '../../types/oids.ts'
import type { ArrayValue, Row, Value } from '../../types/value.ts'
import type { Catalog, PartitionBound, RangeEnd, RelationRow } from '../catalog.ts'
import { hasKeyOrder } from '../types/collations.ts'
import { keepsEqualsTogether, partitionHash } from './partition-hash.ts'
import { columnsIn, compareEnds, type Partitions, partitionsOf } from './partitions.ts'

/** undefined: not known yet. `needsZone`: what it means depends on the session's time zone. */
export type ValueOf = (e: Expression, needsZone?: boolean) => Value | undefined

/** The tables with rows that may pass all tests. */
export function survivors(
  catalog: Catalog,
  table: RelationRow,
  tests: readonly PartitionTest[],
  valueFor: ValueOf,
  context: CallContext,
): ReadonlySet<Oid> {
  const kept = new Set<Oid>()
  const visit = (each: RelationRow): void => {
    if (each.partitioning === undefined) {
      kept.add(each.oid)
      return
    }
    const partitions = partitionsOf(catalog, each)
    const ask: Question = {
      catalog,
      partitions,
      columns: columnsIn(table, each),
      isNamed: each === table,
      valueFor,
      context,
    }
    const found = passing(ask, tests)
    for (const partition of partitions.all) if (found === undefined || found.has(partition)) visit(partition)
  }
  visit(table)
  return kept
}

interface Question {
  readonly catalog: Catalog
  readonly partitions: Partitions
  /** By attribute number of the named table: this one's. */
  readonly columns: readonly number[]
  readonly isNamed: boolean
  readonly valueFor: ValueOf
  readonly context: CallContext
}
type Found = ReadonlySet<RelationRow> | undefined

const NONE: ReadonlySet<RelationRow> = new Set()
const both = (a: Found, b: Found): Found =>
  a === undefined ? b : b === undefined ? a : new Set([...a].filter((each) => b.has(each)))

/** The partitions that may pass all of the tests; undefined: any. */
function passing(ask: Question, tests: readonly PartitionTest[]): Found {
  const simple: Simple[] = []
  const alternatives: (readonly PartitionTest[])[] = []
  let found: Found
  const take = (test: PartitionTest): void => {
    if (test.kind === 'and') test.tests.forEach(take)
    else if (test.kind === 'or') alternatives.push(test.tests)
    else if (test.kind === 'any') found = both(found, anyOf(ask, test))
    else simple.push(test)
  }
  tests.forEach(take)
  // A key of several columns may have some of them outside the OR.
  const beside = ask.partitions.partitioning.keys.length > 1 ? simple : []
  for (const arms of alternatives) found = both(found, either(arms.map((arm) => passing(ask, [...beside, arm]))))
  return both(found, byKeys(ask, simple))
}

function either(parts: readonly Found[]): Found {
  const all = new Set<RelationRow>()
  for (const part of parts) {
    if (part === undefined) return undefined
    for (const each of part) all.add(each)
  }
  return all
}

function anyOf(ask: Question, { column, array }: PartitionTest & { readonly kind: 'any' }): Found {
  const value = ask.valueFor(array)
  if (value === undefined) return undefined
  if (value === null) return NONE
  return either(
    (value as ArrayValue).elements.map((element) =>
      passing({ ...ask, valueFor: () => element }, [{ kind: 'compare', column, strategy: 3, value: array }]),
    ),
  )
}

type Simple = Extract<PartitionTest, { kind: 'compare' | 'null' }>
type Strategy = Extract<PartitionTest, { kind: 'compare' }>['strategy']

/** What is asked of one column of the partition key. */
interface Wanted {
  readonly limits: { readonly strategy: Strategy; readonly value: NonNullable<Value> }[]
  isNull: boolean
  isPresent: boolean
}

function byKeys(ask: Question, tests: readonly Simple[]): Found {
  const { partitions, columns, valueFor } = ask
  const wanted = partitions.partitioning.keys.map((): Wanted => ({ limits: [], isNull: false, isPresent: false }))
  let isAsked = false
  for (const test of tests) {
    const own = columns[test.column]!
    partitions.partitioning.keys.forEach((key, i) => {
      if (key.column === 0 ? !ask.isNamed || test.column !== -1 - i : key.column !== own) return
      const at = wanted[i]!
      if (test.kind === 'null') {
        if (test.negated) at.isPresent = true
        else at.isNull = true
        isAsked = true
        return
      }
      // Tests compare by bytes.
      if (test.strategy !== 3 && !hasKeyOrder(ask.catalog, key.type, key.collation || undefined)) return
      const given = valueFor(test.value, test.as !== undefined)
      if (given === undefined) return
      const side = test.strategy < 3 ? 'upper' : 'lower'
      const value =
        test.as === undefined ? given : timeBound(given, test.value.type, test.as, side, ask.context.settings)
      isAsked = true
      at.isPresent = true
      // Nothing is equal to NULL, or less.
      if (value === null) at.isNull = true
      else at.limits.push({ strategy: test.strategy, value })
    })
  }
  if (!isAsked) return undefined
  if (wanted.some((each) => each.isNull && each.isPresent)) return NONE
  switch (partitions.partitioning.strategy) {
    case 'hash':
      return byHash(ask, wanted)
    case 'list':
      return byList(partitions, wanted[0]!)
    case 'range':
      return byRange(partitions, wanted)
  }
}

const equalTo = ({ limits }: Wanted): NonNullable<Value> | undefined =>
  limits.find(({ strategy }) => strategy === 3)?.value

const only = (found: RelationRow | undefined): Found => (found === undefined ? NONE : new Set([found]))

function byHash({ catalog, partitions, context }: Question, wanted: readonly Wanted[]): Found {
  if (!keepsEqualsTogether(catalog, partitions.partitioning)) return undefined
  const values: Value[] = []
  for (const [i, each] of wanted.entries()) {
    const value = each.isNull ? null : equalTo(each)
    if (value === undefined) return undefined
    const type = catalog.baseType(partitions.partitioning.keys[i]!.type)
    // No narrower integer is equal to it, and their hash functions do not take it.
    if (typeof value === 'bigint' && (type === OID.int2 || type === OID.int4)) return NONE
    values.push(value)
  }
  return only(partitions.find(values as Row, partitionHash(catalog, partitions.partitioning, context)))
}

type Order = Partitions['orders'][number]
const HOLDS: Readonly<Record<Strategy, (order: number) => boolean>> = {
  1: (order) => order < 0,
  2: (order) => order <= 0,
  3: (order) => order === 0,
  4: (order) => order >= 0,
  5: (order) => order > 0,
}
const passes = (order: Order, { limits }: Wanted, value: NonNullable<Value>): boolean =>
  limits.every((limit) => HOLDS[limit.strategy](order(value, limit.value)))

function byList(partitions: Partitions, wanted: Wanted): Found {
  const order = partitions.orders[0]!
  const { all, fallback } = partitions
  if (wanted.isNull) return only(partitions.find([null], undefined))
  const value = equalTo(wanted)
  if (value !== undefined) return passes(order, wanted, value) ? only(partitions.find([value], undefined)) : NONE
  return new Set(
    all.filter(
      (each) =>
        each === fallback ||
        (each.bound as PartitionBound & { kind: 'list' }).values.some(
          (own) => own !== null && passes(order, wanted, own),
        ),
    ),
  )
}

/** The end of what is asked for, over the first columns of the key: all those that are fixed, and one that has a limit. */
interface End {
  readonly at: readonly RangeEnd[]
  /** Keys that are equal to it are asked for. */
  readonly isInside: boolean
}

function byRange(partitions: Partitions, wanted: readonly Wanted[]): Found {
  const { all, fallback, orders } = partitions
  // Only the default partition has NULLs in its key.
  if (wanted.some((each) => each.isNull)) return only(fallback)
  const fixed: RangeEnd[] = []
  for (let i = 0; i < wanted.length; i++) {
    const value = equalTo(wanted[i]!)
    if (value === undefined) break
    if (!passes(orders[i]!, wanted[i]!, value)) return NONE
    fixed.push({ value })
  }
  if (fixed.length === wanted.length)
    return only(
      partitions.find(
        fixed.map((each) => (each as { readonly value: Value }).value),
        undefined,
      ),
    )
  const next = wanted[fixed.length]!
  const order = orders[fixed.length]!
  const from = endOf(fixed, next, order, orders.length, 'min')
  const to = endOf(fixed, next, order, orders.length, 'max')
  if (from === undefined && to === undefined) return undefined
  const found = new Set<RelationRow>()
  // As far as partitions without a gap reach, from the beginning of what is asked for.
  let reached: readonly RangeEnd[] = from?.at ?? orders.map(() => 'min')
  let hasGap = false
  const isPast = (end: readonly RangeEnd[]): boolean => {
    const compared = to === undefined ? -1 : compareEnds(orders, end, to.at)
    return compared > 0 || (compared === 0 && !to!.isInside)
  }
  for (const each of all) {
    if (each === fallback) continue
    const bound = each.bound as PartitionBound & { kind: 'range' }
    if (from !== undefined && compareEnds(orders, bound.to, from.at) <= 0) continue
    if (isPast(bound.from)) break
    hasGap ||= compareEnds(orders, bound.from, reached) > 0
    reached = bound.to
    found.add(each)
  }
  hasGap ||=
    !isPast(reached) &&
    compareEnds(
      orders,
      reached,
      orders.map(() => 'max'),
    ) < 0
  // A key with a NULL in a later column lies in no range, however its first ones compare.
  if (fallback !== undefined && (hasGap || wanted.some((each) => !each.isPresent))) found.add(fallback)
  return found
}

/** The narrowest limit on one side, as an end of a range; undefined: there is none. */
function endOf(
  fixed: readonly RangeEnd[],
  { limits }: Wanted,
  order: Order,
  width: number,
  side: 'min' | 'max',
): End | undefined {
  const [open, closed] = side === 'min' ? [5, 4] : [1, 2]
  let best: { readonly value: NonNullable<Value>; readonly isOpen: boolean } | undefined
  for (const { strategy, value } of limits) {
    if (strategy !== open && strategy !== closed) continue
    const compared = best === undefined ? 0 : order(value, best.value) * (side === 'min' ? 1 : -1)
    if (best === undefined || compared > 0 || (compared === 0 && strategy === open))
      best = { value, isOpen: strategy === open }
  }
  if (best === undefined && fixed.length === 0) return undefined
  const at: RangeEnd[] = [...fixed]
  if (best !== undefined) at.push({ value: best.value })
  const isClosed = best === undefined || !best.isOpen
  // Behind an open limit come the keys after all, or before all, that begin with it.
  const rest = isClosed === (side === 'min') ? 'min' : 'max'
  while (at.length < width) at.push(rest)
  return { at, isInside: isClosed }
}

/** What the tests compare with. */
export const valuesIn = (test: PartitionTest): readonly Expression[] =>
  test.kind === 'and' || test.kind === 'or'
    ? test.tests.flatMap(valuesIn)
    : test.kind === 'null'
      ? []
      : [test.kind === 'any' ? test.array : test.value]
