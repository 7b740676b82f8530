/**
 * Whether a condition that holds makes another one hold: what lets a partial index serve a query or ON CONFLICT (PostgreSQL's
 * predicate_implied_by, its common part).
 *
 *     a = 5            a > 3, a is not null, a in (4, 5), a <> 4
 *     a > 5 and b      a >= 5
 */
import type { Oid } from '../../storage/keys/brand.ts'
import { commonCollation } from '../plan/collation.ts'
import type { Expression } from '../plan/expression.ts'
import { sameExpression, stripRelabel } from '../plan/walk.ts'
import { OID } from '../types/oids.ts'
import type { ArrayValue, Value } from '../types/value.ts'
import type { Catalog } from './catalog.ts'
import { BYTE_FAMILIES, collatedType, hasByteEquality, isLooseRow } from './types/collations.ts'

/** Both have their constants computed. */
export function impliedBy(catalog: Catalog, condition: Expression, predicate: Expression): boolean {
  const [given, wanted] = [normalized(catalog, condition), normalized(catalog, predicate)]
  if (sameExpression(given, wanted)) return true
  if (wanted.kind === 'and') return wanted.args.every((arg) => impliedBy(catalog, given, arg))
  if (given.kind === 'or') return given.args.every((arg) => impliedBy(catalog, arg, wanted))
  if (wanted.kind === 'or' && wanted.args.some((arg) => impliedBy(catalog, given, arg))) return true
  if (given.kind === 'and') return given.args.some((arg) => impliedBy(catalog, arg, wanted))
  if (wanted.kind === 'is-null' && wanted.negated && !wanted.argIsRow) return needsValue(catalog, given, wanted.arg)
  if (wanted.kind === 'boolean-test' && wanted.test === 'true' && !wanted.negated)
    return impliedBy(catalog, given, wanted.arg)
  const [have, need] = [comparison(catalog, given), comparison(catalog, wanted)]
  if (have === undefined || need === undefined) return false
  if (have.family !== need.family || have.type !== need.type || !sameExpression(have.column, need.column)) return false
  const collation = collationIn(given)
  if (collation !== collationIn(wanted) || !hasByteEquality(catalog, collation) || isLooseRow(catalog, have.column))
    return false
  const compare = collatedType(catalog, have.type, BYTE_FAMILIES.has(have.family) ? undefined : collation).compare
  if (compare === undefined) return false
  const holds = (value: Value, bound: Value) => follows(have.strategy, need.strategy, compare(value!, bound!))
  if (have.strategy === UNEQUAL) return need.values.every((bound) => have.values.some((value) => holds(value, bound)))
  const ofBounds = need.strategy === UNEQUAL ? 'every' : 'some'
  return have.values.every((value) => need.values[ofBounds]((bound) => holds(value, bound)))
}

const [BOOLEAN_EQUAL, BOOLEAN_UNEQUAL] = [91, 85]

/** One spelling of its top: `x = true` is `x`, `x = false` is `NOT x`, and NOT goes inside where it can. */
export function normalized(catalog: Catalog, e: Expression): Expression {
  const not = (arg: Expression): Expression => ({ kind: 'not', arg, type: OID.bool, typmod: -1 })
  if (e.kind === 'call' && (e.operator === BOOLEAN_EQUAL || e.operator === BOOLEAN_UNEQUAL)) {
    const [arg, other] = e.args[0]!.kind === 'const' ? e.args.toReversed() : e.args
    if (other!.kind !== 'const' || other!.value === null) return e
    return normalized(catalog, other!.value === (e.operator === BOOLEAN_EQUAL) ? arg! : not(arg!))
  }
  if (e.kind !== 'not') return e
  const arg = normalized(catalog, e.arg)
  if (arg.kind === 'not') return arg.arg
  if (arg.kind === 'and' || arg.kind === 'or')
    return { ...arg, kind: arg.kind === 'and' ? 'or' : 'and', args: arg.args.map(not) }
  if (arg.kind === 'boolean-test' || (arg.kind === 'is-null' && !arg.argIsRow)) return { ...arg, negated: !arg.negated }
  if (arg.kind !== 'call' && arg.kind !== 'any-array') return not(arg)
  const negator = negatorOf(catalog, arg.operator)
  if (negator === undefined) return not(arg)
  const opposite = { operator: negator.oid, function: negator.function }
  return arg.kind === 'call' ? { ...arg, ...opposite } : { ...arg, ...opposite, all: !arg.all }
}

function negatorOf(catalog: Catalog, operator: Oid | undefined) {
  const negator = operator && catalog.operator(operator)?.negator
  return negator ? catalog.operator(negator) : undefined
}

const collationIn = (e: Expression) =>
  commonCollation(e.kind === 'any-array' ? [e.left, e.right] : e.kind === 'call' ? e.args : [])

/** True only when `arg` is not NULL. ANY is false for an empty array, so it says nothing from under a NOT or a function. */
function needsValue(catalog: Catalog, e: Expression, arg: Expression): boolean {
  if (e.kind !== 'any-array' || e.all || sameExpression(e, arg)) return isStrictIn(catalog, e, arg)
  return catalog.function(e.function)?.strict === true && isStrictIn(catalog, e.left, arg)
}

const hasElements = (e: Expression): boolean =>
  e.kind === 'const' && e.value !== null && (e.value as ArrayValue).elements.length > 0

/** NULL whenever `arg` is. */
function isStrictIn(catalog: Catalog, e: Expression, arg: Expression): boolean {
  if (sameExpression(e, arg)) return true
  switch (e.kind) {
    case 'call':
      return catalog.function(e.function)?.strict === true && e.args.some((each) => isStrictIn(catalog, each, arg))
    case 'relabel':
    case 'not':
      return isStrictIn(catalog, e.arg, arg)
    case 'any-array':
      return hasElements(e.right) && needsValue(catalog, { ...e, all: false }, arg)
    default:
      return false
  }
}

/** A b-tree's, from < to >, and one more. */
type Strategy = 1 | 2 | 3 | 4 | 5 | typeof UNEQUAL
const UNEQUAL = 6

interface Comparison {
  readonly column: Expression
  readonly strategy: Strategy
  readonly family: number
  readonly type: Oid
  /** One, or the elements of a list after IN or NOT IN. */
  readonly values: readonly Value[]
}

const LISTED_MAX = 100
const TURNED = { 1: 5, 2: 4, 3: 3, 4: 2, 5: 1, 6: 6 } as const

function strategyOf(catalog: Catalog, operator: Oid): Pick<Comparison, 'strategy' | 'family'> | undefined {
  const negator = negatorOf(catalog, operator)
  const opposite = negator && catalog.btreeStrategy(negator.oid)
  return opposite?.strategy === 3 ? { family: opposite.family, strategy: UNEQUAL } : catalog.btreeStrategy(operator)
}

/** Integers of all widths compare with one another. */
const widened = (type: Oid): Oid => (type === OID.int2 || type === OID.int4 ? OID.int8 : type)

/** `column op constant`, or the reverse, `column = any (constants)` or `column <> all (constants)`. */
function comparison(catalog: Catalog, e: Expression): Comparison | undefined {
  if (e.kind === 'any-array' && e.right.kind === 'const' && hasElements(e.right)) {
    const found = strategyOf(catalog, e.operator)
    const values = (e.right.value as ArrayValue).elements
    const type = catalog.typeRow(e.right.type)?.element
    if (found?.strategy !== (e.all ? UNEQUAL : 3) || !type || values.length > LISTED_MAX || values.includes(null))
      return undefined
    return { column: stripRelabel(e.left), ...found, type: widened(type), values }
  }
  if (e.kind !== 'call' || e.operator === undefined || e.args.length !== 2) return undefined
  const isTurned = e.args[1]!.kind !== 'const'
  const [column, bound] = isTurned ? e.args.toReversed() : e.args
  const found = strategyOf(catalog, e.operator)
  if (found === undefined || bound!.kind !== 'const' || bound!.value === null) return undefined
  const strategy = isTurned ? TURNED[found.strategy] : found.strategy
  return {
    column: stripRelabel(column!),
    strategy,
    family: found.family,
    type: widened(bound!.type),
    values: [bound!.value],
  }
}

/** x `have` a makes x `need` b. `order`: where a lies from b. */
function follows(have: Strategy, need: Strategy, order: number): boolean {
  if (have === UNEQUAL) return need === UNEQUAL && order === 0
  switch (need) {
    case 1:
      return have === 1 ? order <= 0 : have <= 3 && order < 0
    case 2:
      return have <= 3 && order <= 0
    case 3:
      return have === 3 && order === 0
    case 4:
      return have >= 3 && order >= 0
    case 5:
      return have === 5 ? order >= 0 : have >= 3 && order > 0
    case UNEQUAL:
      return follows(have, 1, order) || follows(have, 5, order)
  }
}
