/**
 * The part of an index that conditions pin down: values for its leading columns, and a range of the next.
 *
 *   conditions   a = $1 and b > t.x and c like 'q%'      index (a, b)
 *   bounds       equal [ $1 ], lower t.x                  filter  c like 'q%'
 */

import type { Oid } from '../../../storage/keys/brand.ts'
import type { Catalog, IndexKey, PartitionKey, RelationRow } from '../../catalog/catalog.ts'
import { impliedBy } from '../../catalog/implies.ts'
import {
  BYTE_FAMILIES,
  hasByteEquality,
  hasKeyOrder,
  isLooseRow,
  keyHasEquality,
  namedRow,
  withResultCollation,
} from '../../catalog/types/collations.ts'
import { comparison } from '../../plan/calls.ts'
import { CONFLICT, commonCollation } from '../../plan/collation.ts'
import type { Call, Expression } from '../../plan/expression.ts'
import type { IndexBounds, RangeBound } from '../../plan/plan.ts'
import { sameExpression, stripRelabel } from '../../plan/walk.ts'
import { isOtherTime } from '../../types/datetime/equal-times.ts'
import { OID } from '../../types/oids.ts'
import { conjunction, isVolatile, rebase, relationsIn } from '../conditions.ts'
import { elementsIn, INTEGERS } from '../estimate.ts'
import { layoutOf } from '../layout.ts'
import { plainConjuncts } from '../plain-conditions.ts'
import { isAnswerForRow } from '../subqueries/answers.ts'
import { impliedBounds } from './implied-bounds.ts'
import type { ScanRequest } from './scan.ts'

export interface KeyRange {
  readonly bounds: IndexBounds
  /** The comparisons that the bounds are made of, each with the condition that it is or follows from. */
  readonly used: ReadonlyMap<Expression, Expression>
  /** The conditions that need not be asked any more. */
  readonly settled: ReadonlySet<Expression>
  /** How many times the index is gone into. */
  readonly multiple: number
  /** Of the table's rows: those in the index, and those between the bounds. */
  readonly held: number
  readonly share: number
}

/** A hash index holds the same entries as a b-tree. As in PostgreSQL it answers equality alone, and has no order. */
export const indexesByKey = (catalog: Catalog, table: RelationRow): RelationRow[] =>
  table.indexes.flatMap((oid) => {
    const row = catalog.relation(oid)
    const index = row?.index
    return index?.valid && !index.unread && (index.method === 'btree' || index.method === 'hash') ? [row!] : []
  })

/** The parts of an index's predicate; undefined: the conditions may want rows that it does not have. */
export function predicateOf(r: ScanRequest, { index }: RelationRow, conditions: readonly Expression[]) {
  const { shared } = r.level
  if (index!.predicate === undefined) return []
  const parts = plainConjuncts(shared, rebase(index!.predicate, r.relation))
  const all = conjunction(conditions)
  return parts.every((part) => all !== undefined && impliedBy(shared.catalog, all, part)) ? parts : undefined
}

/** Conditions come with their constants computed; the catalog has an expression as it was written. */
export function isKeyOf(r: ScanRequest, key: IndexKey | PartitionKey, e: Expression): boolean {
  const bare = stripRelabel(e)
  if (key.expression === undefined)
    return bare.kind === 'var' && bare.level === 0 && bare.relation === r.relation && bare.column === key.column
  const { shared } = r.level
  const indexed = stripRelabel(rebase(key.expression, r.relation))
  // Either may be of an earlier release: the condition can come from a view.
  const isSame = (own: Expression): boolean =>
    sameExpression(withResultCollation(shared.catalog, own), withResultCollation(shared.catalog, bare))
  return isSame(indexed) || (bare.kind !== 'var' && isSame(shared.fold(indexed)))
}

const byEntries = (family: number | undefined): number | undefined => BYTE_FAMILIES.get(family ?? 0) ?? family

/** Of lists for several columns. */
const COMBINATIONS_MAX = 10_000
/** IS NOT NULL is a bound where fewer rows have a value. */
const PRESENT_MAX = 0.9
const hasLength = ({ kind }: Expression): boolean => kind === 'const' || kind === 'array'

/** undefined: the index cannot serve them. */
export function keyRange(r: ScanRequest, index: RelationRow, conditions: readonly Expression[]): KeyRange | undefined {
  const predicate = predicateOf(r, index, conditions)
  if (predicate === undefined) return undefined
  const { keys, method } = index.index!
  const { catalog, applies } = r.level.shared
  const isHash = method === 'hash'
  const origins = new Map(conditions.map((e) => [e, e]))
  for (const e of applies('implied-bounds') ? conditions : []) {
    const implied = impliedBounds(catalog, e)
    if (implied.length > 0 && !isVolatile(r.level, e)) for (const each of implied) origins.set(each, e)
  }
  const matchesOf = (key?: IndexKey) => [...origins.keys()].flatMap((e) => columnCondition(r, e, key, true) ?? [])
  const byBytes = matchesOf()
  const used = new Map<Expression, Expression>()
  const settled = new Set<Expression>()
  const use = (e: Expression, isExact = true): void => {
    used.set(e, origins.get(e)!)
    if (isExact && origins.get(e) === e) settled.add(e)
  }
  const equal: IndexBounds['equal'][number][] = []
  let lower: IndexBounds['lower']
  let upper: IndexBounds['upper']
  const outerOnly = (e: Expression): Expression => r.level.lower(e, layoutOf([]), r.slotOf)
  let multiple = 1
  /** Else `multiple` is a guess. */
  let isCounted = true
  // Operators are known by the families of b-trees.
  const isOfFamilyOf = (key: IndexKey, family: Oid | undefined): boolean =>
    isHash || byEntries(family) === byEntries(catalog.opclass(key.opclass)?.family)
  /** What a comparison of rows says of the keys behind the one at which it begins. `when`: else the range begins elsewhere. */
  const furtherOf = ({ source, strategy }: ColumnCondition, when?: Expression): Pick<RangeBound, 'further'> => {
    const row = origins.get(source)!
    const further: Expression[] = []
    for (let i = 1; row.kind === 'row-compare' && i < row.left.length; i++) {
      const key = keys[equal.length + i]
      const match = columnCondition(r, comparison(catalog.operator(row.operators[i]!)!, row.left[i]!, row.right[i]!))
      if (key === undefined || match === undefined || key.folded === true) break
      if (key.descending !== keys[equal.length]!.descending || match.strategy > 3 !== strategy > 3) break
      if (!isKeyOf(r, key, match.column) || !isOfFamilyOf(key, match.family)) break
      if (!isComparable(catalog.baseType(key.type), catalog.baseType(match.value.type))) break
      further.push(outerOnly(nullUnless(when, match.value)))
    }
    return further.length === 0 ? {} : { further }
  }
  let skipsNulls = false
  for (const key of keys) {
    const isKey = (e: Expression): boolean => isKeyOf(r, key, e)
    const isOfFamily = (family: Oid | undefined): boolean => isOfFamilyOf(key, family)
    const matches = (key.folded === true ? matchesOf(key) : byBytes).filter(
      (match) => isOfFamily(match.family) && isKey(match.column),
    )
    const type = catalog.baseType(key.type)
    const exact = matches.filter(({ value }) => isComparable(type, catalog.baseType(value.type)))
    const equality = exact.find(({ strategy }) => strategy === 3)
    if (equality !== undefined) {
      equal.push({ kind: 'value', expression: outerOnly(equality.value) })
      use(equality.source)
      continue
    }
    const isNull = conditions.find((e) => !isHash && e.kind === 'is-null' && !e.negated && !e.argIsRow && isKey(e.arg))
    if (isNull !== undefined) {
      equal.push({ kind: 'null' })
      use(isNull)
      continue
    }
    const any = conditions.find(
      (e) =>
        e.kind === 'any-array' &&
        !e.all &&
        !isLooseRow(catalog, e.left) &&
        keyHasEquality(catalog, key, commonCollation([e.left, e.right])) &&
        isKey(stripRelabel(e.left)) &&
        catalog.btreeStrategy(e.operator)?.strategy === 3 &&
        isOfFamily(catalog.btreeStrategy(e.operator)?.family) &&
        [...relationsIn(e.right)].every((each) => each !== r.relation && r.available.has(each)),
    )
    const listed =
      any?.kind === 'any-array' ? catalog.baseType(catalog.typeRow(any.right.type)?.element ?? any.right.type) : type
    const times = isOtherTime(type, listed) ? { from: listed, to: type } : undefined
    if (
      any?.kind === 'any-array' &&
      (isComparable(type, listed) || times !== undefined) &&
      (multiple === 1 || (isCounted && hasLength(any.right) && multiple * elementsIn(any.right) <= COMBINATIONS_MAX))
    ) {
      equal.push({ kind: 'any', array: outerOnly(any.right), ...(times && { times }) })
      // The condition stays, for those who ask whether a plan depends on the settings.
      use(any, times === undefined)
      isCounted &&= hasLength(any.right)
      multiple *= Math.max(2, elementsIn(any.right))
      continue
    }
    if (isHash) return undefined
    const near = matches.filter(({ value }) => comesNear(type, value.type) && !isVolatile(r.level, value))
    // What follows from a bound is no rival of it.
    const isEcho = ({ source }: ColumnCondition) =>
      exact.some((other) => other.source !== source && other.source === origins.get(source))
    const rivals = exact.length > 1 && applies('tightest-bound') ? exact.filter((each) => !isEcho(each)) : []
    const [ofLower, ofUpper] = [rivals.filter((each) => each.strategy > 3), rivals.filter((each) => each.strategy < 3)]
    const together = (list: readonly ColumnCondition[]): RangeBound | undefined => {
      const tightest = tightestAtRunTime(list)
      if (tightest === undefined) return undefined
      const inclusive = list.some(isInclusive)
      if (inclusive && !isInclusive(list[0]!) && rowsPerValue(r, list[0]!.column) > TIES_MAX) return undefined
      for (const { source } of list) use(source, false)
      const row = list.find(({ source }) => origins.get(source)!.kind === 'row-compare')
      const equals = row && catalog.btree(tightest.type)?.eq
      return {
        expression: outerOnly(nullUnless(allPresent(list), tightest)),
        inclusive,
        ...(equals && furtherOf(row, comparison(catalog.operator(equals)!, row.value, tightest))),
      }
    }
    lower = together(ofLower)
    upper = together(ofUpper)
    const loose = [...looserConstants(catalog, ofLower), ...looserConstants(catalog, ofUpper)]
    for (const match of [...exact, ...near]) {
      if (loose.includes(match)) continue
      const { strategy, value, source } = match
      const [isLower, isUpper] = [strategy >= 3 && lower === undefined, strategy <= 3 && upper === undefined]
      if (!isLower && !isUpper) continue
      const isExact = exact.includes(match)
      const bound = isExact
        ? { expression: outerOnly(value), inclusive: isInclusive(match), ...furtherOf(match) }
        : { expression: outerOnly(value), inclusive: true, as: type }
      if (isLower) lower = bound
      if (isUpper) upper = bound
      use(source, isExact)
    }
    const notNull = conditions.find(
      (e) => e.kind === 'is-null' && e.negated && !e.argIsRow && isKey(stripRelabel(e.arg)),
    )
    // By itself it does not make the index one for a join.
    const isAlone = used.size === 0 && conditions.some((e) => [...relationsIn(e)].some((each) => each !== r.relation))
    if (
      notNull !== undefined &&
      !lower &&
      !upper &&
      !isAlone &&
      r.estimator.selectivity(notNull, r.relations) < PRESENT_MAX
    ) {
      skipsNulls = true
      use(notNull)
    }
    break
  }
  const asked = [...used.keys()]
  const beside = predicate.filter((part) => !asked.some((e) => impliedBy(catalog, e, part)))
  return {
    bounds: { equal, lower, upper, notNull: skipsNulls || lower !== undefined || upper !== undefined },
    used,
    settled,
    multiple,
    held: r.estimator.share(predicate, r.relations),
    share: r.estimator.share([...asked, ...beside], r.relations),
  }
}

const isInclusive = ({ strategy }: ColumnCondition): boolean => strategy === 2 || strategy === 4

/** One bound for `a > $1 AND a >= $2` reads the rows with $1 in vain. With more of them, the first stays alone. */
const TIES_MAX = 1000

function rowsPerValue({ estimator, relations, relation }: ScanRequest, column: Expression): number {
  const table = relations[relation]
  const rows = table?.kind === 'table' ? estimator.rowsOf(table.oid) : 1
  return rows / estimator.distinct(column, relations, rows)
}

/** GREATEST and LEAST ignore a NULL, but such a bound leaves nothing to read. */
const allPresent = (bounds: readonly ColumnCondition[]): Expression | undefined =>
  conjunction(
    bounds
      .filter(({ value }) => value.kind !== 'const')
      .map(({ value }) => ({
        kind: 'is-null',
        arg: value,
        negated: true,
        argIsRow: false,
        type: OID.bool,
        typmod: -1,
      })),
  )

function nullUnless(when: Expression | undefined, then: Expression): Expression {
  if (when === undefined) return then
  const typed = { type: then.type, typmod: -1 }
  const otherwise: Expression = { kind: 'const', value: null, ...typed }
  return { kind: 'case', arg: undefined, whens: [{ when, then }], otherwise, ...typed }
}

/** These two are of the bounds at one end of a column: a filter by date and a page's cursor, say. Any of them is a right one. */
function tightestAtRunTime(bounds: readonly ColumnCondition[]): Expression | undefined {
  const args = bounds.map(({ value }) => value)
  if (args.every((e) => e.kind === 'const') || args.every((e) => sameExpression(e, args[0]))) return undefined
  const type = typeOfAll(args)
  return type && { kind: 'min-max', op: bounds[0]!.strategy > 3 ? 'greatest' : 'least', args, type, typmod: -1 }
}

function looserConstants(catalog: Catalog, bounds: readonly ColumnCondition[]): readonly ColumnCondition[] {
  const values = bounds.flatMap(({ value: e }) => (e.kind === 'const' && e.value !== null ? [e.value] : []))
  const type = values.length > 1 && values.length === bounds.length && typeOfAll(bounds.map(({ value }) => value))
  const compare = type ? catalog.type(type).compare : undefined
  if (compare === undefined) return []
  const sign = bounds[0]!.strategy > 3 ? 1 : -1
  const tightest = values.reduce((best, value) => (sign * compare(value, best) > 0 ? value : best))
  return bounds.filter((_, i) => compare(values[i]!, tightest) !== 0)
}

function typeOfAll(values: readonly Expression[]): Oid | undefined {
  if (commonCollation(values) === CONFLICT) return undefined
  if (values.every(({ type }) => type === values[0]!.type)) return values[0]!.type
  return values.every(({ type }) => INTEGERS.has(type)) ? OID.int8 : undefined
}

export interface ColumnCondition {
  readonly column: Expression
  readonly strategy: 1 | 2 | 3 | 4 | 5
  readonly value: Expression
  readonly family: Oid
  readonly source: Expression
}

/** `column op value` (either way round) where value does not read this relation. `mayAsk`: or `column = (SELECT …)` of an outer row. */
export function columnCondition(
  r: ScanRequest,
  e: Expression,
  key?: IndexKey,
  mayAsk = false,
): ColumnCondition | undefined {
  if (e.kind !== 'call' || e.operator === undefined || e.args.length !== 2) return undefined
  const catalog = r.level.shared.catalog
  const isEquality = catalog.btreeStrategy(e.operator)?.strategy === 3
  if (!followsEntries(catalog, e, isEquality, key)) return undefined
  const usable = (value: Expression): boolean =>
    [...relationsIn(value)].every((each) => each !== r.relation && r.available.has(each)) &&
    (!isVolatile(r.level, value) || (mayAsk && isEquality && isAnswerForRow(r.level, value)))
  const [left, right] = [e.args[0]!, e.args[1]!]
  if (relationsIn(left).has(r.relation) && usable(right)) {
    const strategy = catalog.btreeStrategy(e.operator)
    return (
      strategy && {
        column: stripRelabel(left),
        strategy: strategy.strategy,
        family: strategy.family,
        value: right,
        source: e,
      }
    )
  }
  if (relationsIn(right).has(r.relation) && usable(left)) {
    const commutator = catalog.operator(e.operator)?.commutator
    const strategy = commutator === undefined || commutator === 0 ? undefined : catalog.btreeStrategy(commutator)
    return (
      strategy && {
        column: stripRelabel(right),
        strategy: strategy.strategy,
        family: strategy.family,
        value: left,
        source: e,
      }
    )
  }
  return undefined
}

/** The index's bounds read values of the column's own type; integers of other widths are clamped by the scan. */
export function isComparable(columnType: Oid, valueType: Oid): boolean {
  return (
    columnType === valueType ||
    (columnType === OID.cidr && valueType === OID.inet) ||
    (INTEGERS.has(columnType) && INTEGERS.has(valueType)) ||
    (TEXTS.has(columnType) === TEXTS.has(valueType) && TEXTS.has(columnType))
  )
}
const comesNear = (columnType: Oid, valueType: Oid): boolean =>
  isOtherTime(columnType, valueType) || (columnType === OID.float4 && valueType === OID.float8)
const TEXTS = new Set<Oid>([OID.text, OID.varchar, OID.name])

/**
 * Index entries lie in the order of their bytes, whatever the collation: under one that has another order they serve `=`
 * alone. A folded key serves the `=` of its own collation, and nothing else.
 */
function followsEntries(catalog: Catalog, e: Call, isEquality: boolean, key?: IndexKey): boolean {
  const collation = commonCollation(e.args)
  if (key?.folded === true)
    return isEquality && key.collation === collation && e.args.every((arg) => arg.type !== OID.name)
  if (isEquality) return hasByteEquality(catalog, collation) && !e.args.some((arg) => isLooseRow(catalog, arg))
  if (BYTE_FAMILIES.has(catalog.btreeStrategy(e.operator!)?.family ?? 0)) return true
  return e.args.every((arg) => hasKeyOrder(catalog, namedRow(arg).type, collation))
}
