/**
 * `left op ANY (array)` and `left op ALL (array)`; IN and NOT IN lists are these too. An array that rows ask for again is
 * hashed at the second question, so that a list of thousands of values costs a row one look-up:
 *
 *     id IN ($1, $2, … $6000)      row 1: compared one by one      row 2: hashed      rows 3 …: looked up
 */
import type { Catalog } from '../../catalog/catalog.ts'
import { hasByteEquality, isLooseRow } from '../../catalog/types/collations.ts'
import { collationOf, commonCollation, DEFAULT_COLLATION } from '../../plan/collation.ts'
import type { Expression } from '../../plan/expression.ts'
import { forEachChild, some } from '../../plan/walk.ts'
import { equalTimes, isOtherTime, type TimeTypes } from '../../types/datetime/equal-times.ts'
import { OID } from '../../types/oids.ts'
import type { Type } from '../../types/type.ts'
import type { ArrayValue, Value } from '../../types/value.ts'
import { NumberTable, sameHash } from '../hashing.ts'
import type { Execution } from '../operator.ts'
import { domainRules } from './domain.ts'
import { alone, bindCall, type Callable, type CallSite, callSite } from './functions.ts'
import { asArray } from './runtime.ts'

type AnyArray = Extract<Expression, { kind: 'any-array' }>
type HashKey = NonNullable<Type['hashKey']>

/** Arrays with fewer elements are compared one by one (PostgreSQL: MIN_ARRAY_SIZE_FOR_HASHED_SAOP). */
const HASHED_MIN = 9

/** Where the comparison stands in a plan. */
export interface ArraySite {
  readonly compare: CallSite
  readonly all: boolean
  /** How values may be hashed for this operator; undefined: it is not plain equality (for ALL, inequality). */
  readonly hashKey: HashKey | undefined
  /** The elements are another kind of time than the left side: their set holds for one time zone. */
  readonly times: TimeTypes | undefined
  /** The array is the same for all rows of an execution: it needs to be computed once. */
  readonly steady: boolean
  /** It calls a stable function, and so is steady only while the settings are. */
  readonly isStable: boolean
  /** The set of a constant array, which all executions share. */
  readonly constant: { readonly array: ArrayValue; set: ArraySet | undefined } | undefined
}

export function arraySite(catalog: Catalog, e: AnyArray): ArraySite {
  const { right } = e
  const type = catalog.typeRow(right.type)?.element ?? OID.unknown
  const collation =
    commonCollation([e.left, right]) ?? (collationOf(e.left) === undefined ? undefined : DEFAULT_COLLATION)
  const each: Expression = { kind: 'case-test', type, typmod: -1 }
  // As if by COLLATE: the array's may have been written, and win over the column's.
  const element: Expression =
    collation === undefined ? each : { kind: 'relabel', arg: each, display: 'implicit', type, typmod: -1, collation }
  const times = isOtherTime(e.left.type, type) ? { from: type, to: e.left.type } : undefined
  return {
    compare: callSite(catalog, e.function, [e.left, element], OID.bool),
    all: e.all,
    hashKey: hashKeyFor(catalog, e),
    times,
    steady: right.kind !== 'const' && right.kind !== 'param' && isSteady(catalog, right),
    isStable: some(right, (node) => node.kind === 'call' && catalog.function(node.function)?.volatility === 's'),
    constant:
      right.kind === 'const' && right.value !== null && times === undefined
        ? { array: asArray(right.value), set: undefined }
        : undefined,
  }
}

function hashKeyFor(catalog: Catalog, e: AnyArray): HashKey | undefined {
  const operator = catalog.operator(e.operator)
  if (operator === undefined) return undefined
  const equality = e.all ? operator.negator : operator.oid
  const elementType = catalog.typeRow(e.right.type)?.element
  if (elementType === undefined || catalog.btreeStrategy(equality)?.strategy !== 3) return undefined
  if (!hasByteEquality(catalog, commonCollation([e.left, e.right])) || isLooseRow(catalog, e.left)) return undefined
  if (isOtherTime(e.left.type, elementType))
    return operator.owner === undefined ? catalog.type(e.left.type).hashKey : undefined
  // Records may differ in their columns' types, which is an error of the comparison.
  return e.left.type === OID.record ? undefined : sameHash(catalog, e.left.type, elementType)
}

/** Neither the row, nor what stands around it, nor chance has a part in the value. */
function isSteady(catalog: Catalog, e: Expression, inArray = false): boolean {
  switch (e.kind) {
    case 'const':
    case 'param':
      return true
    case 'case-test':
      return inArray
    case 'call': {
      const row = catalog.function(e.function)
      if (e.setReturning || row === undefined || row.volatility === 'v' || row.body !== undefined) return false
      break
    }
    case 'relabel':
      if (domainRules(catalog, e.type) !== undefined) return false
      break
    case 'array-coerce':
      return isSteady(catalog, e.arg, inArray) && isSteady(catalog, e.element, true)
    case 'coerce-io':
    case 'array':
      break
    default:
      return false
  }
  let steady = true
  forEachChild(e, (child) => {
    steady &&= isSteady(catalog, child, inArray)
  })
  return steady
}

const isWhole = (key: unknown): key is number => Number.isSafeInteger(key)

/** An array's elements for look-ups by equality. */
class ArraySet {
  /** A Set of many numbers takes far longer to fill, and nobody is served meanwhile. */
  readonly #wholeKeys = new NumberTable()
  readonly #keys = new Set<unknown>()
  readonly #hasNull: boolean
  readonly #hashKey: HashKey
  constructor({ elements }: ArrayValue, hashKey: HashKey) {
    this.#hashKey = hashKey
    let hasNull = false
    for (const element of elements) {
      const key = element === null ? null : hashKey(element)
      if (element === null) hasNull = true
      else if (isWhole(key)) this.#wholeKeys.add(key)
      else this.#keys.add(key)
    }
    this.#hasNull = hasNull
  }
  test(left: Value, all: boolean): boolean | null {
    if (left === null) return null
    const key = this.#hashKey(left)
    if (isWhole(key) ? this.#wholeKeys.find(key) >= 0 : this.#keys.has(key)) return !all
    return this.#hasNull ? null : all
  }
}

/** The comparison as one execution makes it, with the three-valued result. */
export class ArrayTest {
  readonly #site: ArraySite
  readonly #x: Execution
  #compare: Callable | undefined
  #last: ArrayValue | undefined
  #set: ArraySet | undefined
  #timeZone: string | undefined
  #steady: Value | undefined
  #settingChanges: number | undefined
  constructor(site: ArraySite, x: Execution) {
    this.#site = site
    this.#x = x
  }
  get steady(): boolean {
    return this.#site.steady
  }

  /** The array of a site that is `steady`: `make` computes it at the first row. */
  array(make: () => Value): Value {
    if (this.#site.isStable && this.#settingChanges !== this.#x.context.settingChanges) {
      this.#settingChanges = this.#x.context.settingChanges
      this.#steady = undefined
    }
    // It serves later rows too, and so must not be made of what this one read before a pause.
    return (this.#steady ??= alone(this.#x.context, make)())
  }

  test(left: Value, right: Value): boolean | null {
    if (right === null) return null
    const array = asArray(right)
    const { hashKey, all } = this.#site
    if (hashKey !== undefined && array.elements.length >= HASHED_MIN) {
      const set = this.#setOf(array, hashKey)
      if (set !== undefined) return set.test(left, all)
    }
    return this.#each(left, array.elements)
  }

  /** undefined: the array was not asked for before. */
  #setOf(array: ArrayValue, hashKey: HashKey): ArraySet | undefined {
    const { constant, times } = this.#site
    if (constant !== undefined) return (constant.set ??= new ArraySet(array, hashKey))
    const { settings } = this.#x.context
    if (this.#last === array && (times === undefined || this.#timeZone === settings.timeZone))
      return (this.#set ??= new ArraySet(times === undefined ? array : equalTimes(array, times, settings), hashKey))
    this.#last = array
    this.#timeZone = times && settings.timeZone
    this.#set = undefined
    return undefined
  }

  #each(left: Value, elements: readonly Value[]): boolean | null {
    const { all, compare } = this.#site
    if (elements.length === 0) return all
    if (compare.strict && left === null) return null
    this.#compare ??= bindCall(compare, this.#x.context)
    let unknown = false
    for (const element of elements) {
      const result = element === null && compare.strict ? null : this.#compare(left, element)
      if (result === null) unknown = true
      else if (result !== all) return !all
    }
    return unknown ? null : all
  }
}
