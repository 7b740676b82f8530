/**
 * The meaning of an expression: one walk over its tree for one row. The generated code of compile.ts must agree with it,
 * values and errors alike; test/property/expression.test.ts says so.
 */

import type { Oid } from '../../../storage/keys/brand.ts'
import type { Catalog } from '../../catalog/catalog.ts'
import { collatedType } from '../../catalog/types/collations.ts'
import { collationOf, collationPart, fieldCollations, hasDomainCollation, standingFor } from '../../plan/collation.ts'
import type { Expression } from '../../plan/expression.ts'
import { inputsOf } from '../../plan/inputs.ts'
import type { Plan, PlanNode } from '../../plan/plan.ts'
import { withOperandOnce } from '../../plan/unless-null.ts'
import { forEachChild, mapChildren, some } from '../../plan/walk.ts'
import { isOrderToStop, passNode } from '../../types/deadline.ts'
import { SqlError, sqlError } from '../../types/error.ts'
import type { CallContext } from '../../types/function.ts'
import { signChange } from '../../types/number/oid-casts.ts'
import { OID } from '../../types/oids.ts'
import { RecordValue, type Row, type Value } from '../../types/value.ts'
import type { ExpressionEnv } from '../env.ts'
import { valueBytes } from '../memory/memory.ts'
import type { Execution } from '../operator.ts'
import { ArrayTest, arraySite } from './any-array.ts'
import { domainRules, obey } from './domain.ts'
import { fieldTypes } from './field-types.ts'
import { bindNullSafe, type Callable, callSite, siteOfCall } from './functions.ts'
import {
  convertIo,
  fetchSubscript,
  fieldAs,
  fieldOf,
  greatest,
  KEY_SUBSCRIPTS,
  makeArray,
  mapArray,
  rowIsNull,
  storeSubscript,
} from './runtime.ts'
import { sqlValue } from './sql-value.ts'
import { bindSubplan, type SubplanSite, subplanSite } from './subplan.ts'

/** What a walk has at hand besides the tree. */
interface Walk {
  readonly row: Row
  readonly x: Execution
  readonly env: ExpressionEnv
  caseTest: Value
}

export const evaluate = (e: Expression, row: Row, x: Execution, env: ExpressionEnv): Value =>
  walk(e, { row, x, env, caseTest: null })

type Of<K extends Expression['kind']> = Extract<Expression, { kind: K }>

function walk(e: Expression, w: Walk): Value {
  switch (e.kind) {
    case 'const':
      return e.value
    case 'param':
      return w.x.parameters[e.index - 1] ?? null
    case 'column':
      return w.row[e.index]!
    case 'outer':
      return w.x.outer[e.slot] ?? null
    case 'case-test':
      return w.caseTest
    case 'call':
      return walkCall(e, w)
    case 'relabel': {
      const value = walk(e.arg, w)
      const change = signChange(e.arg.type, e.type)
      if (change !== undefined) return change(value)
      const rules = domainRules(w.env.catalog, e.type)
      if (rules === undefined) return value
      return obey(rules, value, w.x, (i) => evaluate(rules.checks[i]!.check, [value], w.x, w.env))
    }
    case 'coerce-io': {
      const value = walk(e.arg, w)
      return value === null
        ? null
        : convertIo(value, w.env.catalog.type(e.arg.type), w.env.catalog.type(e.type), w.x.context)
    }
    case 'array-coerce':
      return mapArray(walk(e.arg, w), (element) => withCaseTest(w, element, () => walk(e.element, w)))
    case 'and':
    case 'or': {
      const decided = e.kind === 'or'
      let unknown = false
      for (const arg of e.args) {
        const value = walk(arg, w)
        if (value === decided) return decided
        if (value === null) unknown = true
      }
      return unknown ? null : !decided
    }
    case 'not': {
      const value = walk(e.arg, w)
      return value === null ? null : !value
    }
    case 'is-null': {
      const value = walk(e.arg, w)
      return e.argIsRow ? rowIsNull(value, e.negated) : (value === null) !== e.negated
    }
    case 'boolean-test': {
      const value = walk(e.arg, w)
      const holds = e.test === 'unknown' ? value === null : value === (e.test === 'true')
      return holds !== e.negated
    }
    case 'distinct': {
      const left = walk(e.left, w)
      const right = walk(e.right, w)
      if (left === null || right === null) return left !== right
      return callWith(e, e.function, [e.left, e.right], OID.bool, w)(left, right) !== true
    }
    case 'nullif': {
      const left = walk(e.left, w)
      const right = walk(e.right, w)
      if (left === null || right === null) return left
      return callWith(e, e.function, [e.left, e.right], OID.bool, w)(left, right) === true ? null : left
    }
    case 'case':
      return e.arg === undefined ? walkCase(e, w) : withCaseTest(w, walk(e.arg, w), () => walkCase(e, w))
    case 'coalesce': {
      for (const arg of e.args) {
        const value = walk(arg, w)
        if (value !== null) return value
      }
      return null
    }
    case 'min-max':
      return greatest(
        e.op === 'least',
        collatedType(w.env.catalog, e.type, collationOf(e)),
        e.args.map((arg) => walk(arg, w)),
      )
    case 'any-array': {
      const left = walk(e.left, w)
      const test = arrayTest(e, w)
      return test.test(left, test.steady ? test.array(() => walk(e.right, w)) : walk(e.right, w))
    }
    case 'array':
      return makeArray(
        e.elements.map((element) => walk(element, w)),
        e.nested,
      )
    case 'row':
      return new RecordValue(
        e.fields.map((field) => walk(field, w)),
        fieldTypes(w.env.catalog, e),
        e.names,
        fieldCollations(e),
      )
    case 'row-compare':
      return walkRowCompare(e, w)
    case 'field':
      if (e.arg.type === OID.record) return fieldAs(w.x, walk(e.arg, w), e.index, { type: e.type, typmod: -1 })
      return fieldOf(walk(e.arg, w), e.index)
    case 'subscript':
      return walkSubscript(e, w)
    case 'subplan':
      return walkSubplan(e, w)
    case 'sql-value':
      return sqlValue(e.op, e.typmod, w.x.context)
    default:
      throw unplanned(e)
  }
}

/** What the planner should have replaced. */
export const unplanned = (e: Expression) => sqlError('XX000', `unexpected expression of kind ${e.kind} in the executor`)

function withCaseTest<T>(w: Walk, value: Value, inside: () => T): T {
  const before = w.caseTest
  w.caseTest = value
  try {
    return inside()
  } finally {
    w.caseTest = before
  }
}

/** A function of this expression as this execution calls it; found once. `part` tells a node's functions apart. */
function callWith(
  e: Expression,
  fn: Oid,
  args: readonly { type: Oid; typmod: number }[],
  returnType: Oid,
  w: Walk,
  part = 0,
): Callable {
  let found = w.x.kept.get(e) as Map<number, Callable> | undefined
  if (found === undefined) w.x.kept.set(e, (found = new Map()))
  let call = found.get(part)
  if (call === undefined) {
    const site = e.kind === 'call' ? siteOfCall(w.env.catalog, e) : callSite(w.env.catalog, fn, args, returnType)
    call = bindNullSafe(site, w.x.context)
    found.set(part, call)
  }
  return call
}

function walkCall(e: Of<'call'>, w: Walk): Value {
  const args = e.args.map((arg) => walk(arg, w))
  // Before the body is looked for: a strict call with a NULL is never made.
  if (w.env.catalog.function(e.function)?.strict && args.includes(null)) return null
  return callWith(e, e.function, e.args, e.type, w)(...args)
}

/** The comparison of this execution. */
function arrayTest(e: Of<'any-array'>, w: Walk): ArrayTest {
  let test = w.x.kept.get(e) as ArrayTest | undefined
  if (test === undefined) w.x.kept.set(e, (test = new ArrayTest(arraySite(w.env.catalog, e), w.x)))
  return test
}

function walkCase(e: Of<'case'>, w: Walk): Value {
  for (const { when, then } of e.whens) if (walk(when, w) === true) return walk(then, w)
  return walk(e.otherwise, w)
}

function walkRowCompare(e: Of<'row-compare'>, w: Walk): Value {
  const last = e.left.length - 1
  for (let i = 0; i <= last; i++) {
    const left = walk(e.left[i]!, w)
    const right = walk(e.right[i]!, w)
    if (left === null || right === null) return null
    const args = [e.left[i]!, e.right[i]!]
    const equal = i < last && callWith(e, e.equals[i]!, args, OID.bool, w, 2 * i)(left, right) === true
    if (!equal) return callWith(e, e.functions[i]!, args, OID.bool, w, 2 * i + 1)(left, right)
  }
  return null
}

function walkSubscript(e: Of<'subscript'>, w: Walk): Value {
  const container = walk(e.container, w)
  if (container === null && e.assign === undefined) return null
  const bound = (b: Expression | undefined) => (b === undefined ? undefined : walk(b, w))
  const upper = e.upper.map(bound)
  const lower = e.lower.map(bound)
  const byKey = KEY_SUBSCRIPTS.get(e.containerType)
  if (e.assign === undefined)
    return byKey ? byKey.fetch(container, upper, w.x.context) : fetchSubscript(container, e.slice, lower, upper)
  const { assign } = e
  const value = e.readsPart
    ? withCaseTest(w, container && fetchSubscript(container, e.slice, lower, upper), () => walk(assign, w))
    : walk(assign, w)
  return byKey ? byKey.store(container, upper, value) : storeSubscript(container, e.slice, lower, upper, value)
}

/** A plan that is kept walks its expressions in each run; their subqueries are compiled once. */
const sites = new WeakMap<Of<'subplan'>, { readonly env: Walk['env']; readonly site: SubplanSite }>()

function siteOf(e: Of<'subplan'>, env: Walk['env']): SubplanSite {
  let known = sites.get(e)
  if (known?.env !== env) sites.set(e, (known = { env, site: subplanSite(e, env) }))
  return known.site
}

function walkSubplan(e: Of<'subplan'>, w: Walk): Value {
  let run = w.x.kept.get(e) as ReturnType<typeof bindSubplan> | undefined
  if (run === undefined) w.x.kept.set(e, (run = bindSubplan(siteOf(e, w.env), w.x)))
  for (const param of e.params) w.x.outer[param.slot] = walk(param.expression, w)
  const left = e.link.kind === 'any' || e.link.kind === 'all' ? e.link.left.map((part) => walk(part, w)) : []
  return run(left)
}

const NEVER = (): never => {
  throw sqlError('XX000', 'a constant expression reached for its execution')
}

export interface FoldNotes {
  hasError: boolean
  /** Of the values that were computed, about. */
  bytes: number
}

/**
 * The expression with immutable calls on constants replaced by their values, for the planner. What throws is left as it
 * is, and noted: whether it is still there in the plan, `constantError` finds. Lazy branches are folded only as
 * far as their conditions are constant. `parameters`: for a plan that runs only with these; undefined stands for any value but NULL.
 */
export function constantFold(
  e: Expression,
  catalog: Catalog,
  context: CallContext,
  notes?: FoldNotes,
  parameters?: readonly (Value | undefined)[],
): Expression {
  const isVolatile = (operand: Expression): boolean =>
    some(operand, (node) => node.kind === 'call' && catalog.function(node.function)?.volatility === 'v')
  const fold = (node: Expression): Expression => {
    // A constant's collation would count as a stated one.
    if (node.kind === 'param' && node.collation === undefined && node.type !== OID.record) {
      const value = parameters?.[node.index - 1]
      if (value !== undefined) return { kind: 'const', value, type: node.type, typmod: node.typmod }
    }
    if (
      node.kind === 'is-null' &&
      !node.argIsRow &&
      node.arg.kind === 'param' &&
      node.arg.index <= (parameters?.length ?? 0)
    ) {
      const isNull = parameters![node.arg.index - 1] === null
      return { kind: 'const', value: isNull !== node.negated, type: OID.bool, typmod: -1 }
    }
    // Defaults and PL/pgSQL's expressions come here without having been part of a query.
    const whole = mapChildren(node.kind === 'case' ? withOperandOnce(node, isVolatile) : node, fold)
    const simple = simplify(whole, catalog)
    const folded = simple === whole || catalog.typeRow(node.type)?.collation === 0 ? simple : standingFor(whole, simple)
    const value = isFoldable(folded, catalog) ? constantValue(folded, catalog, context) : undefined
    if (value === undefined) return folded
    if (value instanceof SqlError) {
      if (notes !== undefined) notes.hasError = true
      return folded
    }
    if (notes !== undefined) notes.bytes += valueBytes(value)
    const { type, typmod } = folded
    return standingFor(folded, { kind: 'const', value, type, typmod, ...collationPart(folded) })
  }
  return fold(e)
}

const BOOLEAN_EQUAL = 60
const TIMES: ReadonlySet<Oid> = new Set([OID.date, OID.timestamp, OID.timestamptz, OID.interval])

/** For estimates: what it gives now, where that takes only constants, these parameters, the clock and the time zone. */
export function presentValue(
  e: Expression,
  catalog: Catalog,
  context: CallContext,
  parameters: readonly Value[] = [],
): Value | undefined {
  const isAtHand = (node: Expression): boolean => {
    if (node.kind === 'const') return true
    if (node.kind === 'param') return node.index <= parameters.length
    if (node.kind === 'sql-value') return TIMES.has(node.type)
    if (node.kind !== 'call' || node.setReturning || !node.args.every(isAtHand)) return false
    const row = catalog.function(node.function)
    if (row === undefined || row.oid >= 16384 || row.body !== undefined) return false
    return row.volatility === 'i' || (row.volatility === 's' && TIMES.has(node.type) && !row.name.startsWith('pg_'))
  }
  const value = isAtHand(e) ? constantValue(e, catalog, context, parameters) : undefined
  return value instanceof SqlError ? undefined : value
}

/** Answers a call over column 0 and constants for that column's values; undefined where `constantFold` would not. */
export function constantTester(
  call: Expression,
  catalog: Catalog,
  context: CallContext,
): (value: Value) => boolean | undefined {
  const asConstant = (arg: Expression): Expression =>
    arg.kind === 'column' ? { kind: 'const', value: null, type: arg.type, typmod: arg.typmod } : arg
  if (!isFoldable(mapChildren(call, asConstant), catalog)) return () => undefined
  return (value) => {
    const answer = constantValue(call, catalog, context, [], [value])
    return answer instanceof SqlError ? undefined : answer === true
  }
}

function constantValue(
  e: Expression,
  catalog: Catalog,
  context: CallContext,
  parameters: readonly Value[] = [],
  row: Row = [],
): Value | SqlError {
  const x = { catalog, context, parameters, outer: [], kept: new Map() } as unknown as Execution
  try {
    return evaluate(e, row, x, { catalog, mode: 'once', compilePlan: NEVER })
  } catch (error) {
    if (error instanceof SqlError && !isOrderToStop(error)) return error
    throw error
  }
}

/**
 * The error of a constant part that a plan holds, wherever it stands: PostgreSQL computes it before anything runs, so that
 * `select * from t where 1/0 = 1` fails for an empty table too.
 */
export function constantError(plan: unknown, catalog: Catalog, context: CallContext): SqlError | undefined {
  if (typeof plan !== 'object' || plan === null) return undefined
  if (!Array.isArray(plan) && Object.getPrototypeOf(plan) !== Object.prototype) return undefined
  passNode()
  const node = plan as Expression | PlanNode
  // Whether a row of constants passes a filter is known before it runs, too.
  if (node.kind === 'filter' && isOfConstants(node.input)) return constantError(node.input, catalog, context)
  if (node.kind === 'filter' && node.predicate.kind !== 'const' && mayBeDecided(node.predicate, catalog))
    return constantError(node.predicate, catalog, context)
  if ('type' in node && typeof node.type === 'number' && isFoldable(node as Expression, catalog)) {
    const value = constantValue(node, catalog, context)
    return value instanceof SqlError ? value : undefined
  }
  for (const each of unguardedParts(node, catalog) ?? Object.values(plan)) {
    const error = constantError(each, catalog, context)
    if (error !== undefined) return error
  }
  return undefined
}

/**
 * Of an expression that computes only some of its parts: those up to the first test that may be decided before any row is read.
 * What follows may never be computed: `case when $2 <> 0 then $1 / $2 end`. undefined: there is no such test.
 */
export function unguardedParts(node: Expression | PlanNode, catalog: Catalog): readonly Expression[] | undefined {
  // Bitmaps and the tests of partitions have AND and OR too.
  if (!('type' in node)) return undefined
  if (node.kind === 'case') {
    if (node.arg !== undefined) return mayBeDecided(node.arg, catalog) ? [node.arg] : undefined
    const at = node.whens.findIndex(({ when }) => mayBeDecided(when, catalog))
    return at < 0 ? undefined : node.whens.flatMap(({ when, then }) => [when, then]).slice(0, 2 * at + 1)
  }
  if (node.kind !== 'and' && node.kind !== 'or' && node.kind !== 'coalesce') return undefined
  const at = node.args.findIndex((arg) => mayBeDecided(arg, catalog))
  return at < 0 ? undefined : node.args.slice(0, at + 1)
}

/** PostgreSQL computes more while planning than `constantFold` does: parameters, users' functions, subscripts, rows. */
function mayBeDecided(e: Expression, catalog: Catalog): boolean {
  if (e.kind === 'and' || e.kind === 'or') return e.args.some((arg) => mayBeDecided(arg, catalog))
  if (e.kind === 'not') return mayBeDecided(e.arg, catalog)
  return !some(e, (node) =>
    node.kind === 'call' ? catalog.function(node.function)?.volatility !== 'i' : KNOWN_LATER.has(node.kind),
  )
}
const KNOWN_LATER: ReadonlySet<Expression['kind']> = new Set(['column', 'outer', 'subplan', 'sql-value'])

/**
 * What is constant in the values that a plan assigns once its parameters are given, and may fail: PostgreSQL plans with the
 * parameters, so that `update t set name = $1` refuses a name that is too long whether it finds a row or not.
 */
export function givenConstants(plan: Plan, catalog: Catalog): Expression[] {
  const assignments =
    plan.kind === 'update'
      ? plan.assignments
      : plan.kind === 'insert' && plan.conflict.kind === 'update'
        ? plan.conflict.assignments
        : []
  return [
    ...assignments.flatMap(({ value }) => givenParts(value, catalog)),
    ...inputsOf(plan).flatMap((input) => givenConstants(input, catalog)),
  ]
}

export function givenParts(e: Expression, catalog: Catalog): Expression[] {
  if (e.kind === 'const' || e.kind === 'param') return []
  if (isGiven(e, catalog)) return [e]
  const unguarded = unguardedParts(e, catalog)
  if (unguarded !== undefined) return unguarded.flatMap((part) => givenParts(part, catalog))
  const parts: Expression[] = []
  forEachChild(e, (child) => parts.push(...givenParts(child, catalog)))
  return parts
}

/** It follows from constants and parameters alone. */
export function isGiven(e: Expression, catalog: Catalog): boolean {
  if (e.kind === 'const' || e.kind === 'param') return true
  const { type, typmod } = e
  const given = mapChildren(e, (child) =>
    isGiven(child, catalog) ? { kind: 'const', value: null, type, typmod } : child,
  )
  return isFoldable(given, catalog)
}

/** The error of one of `givenConstants`. */
export function givenError(
  parts: readonly Expression[],
  catalog: Catalog,
  context: CallContext,
  parameters: readonly Value[],
): SqlError | undefined {
  for (const part of parts) {
    const value = constantValue(part, catalog, context, parameters)
    if (value instanceof SqlError) return value
  }
  return undefined
}

const isOfConstants = (plan: PlanNode): boolean =>
  plan.kind === 'result' ||
  plan.kind === 'values' ||
  ((plan.kind === 'filter' || plan.kind === 'project') && isOfConstants(plan.input))

const isConst = (e: Expression | undefined): boolean => e === undefined || e.kind === 'const'

function isFoldable(e: Expression, catalog: Catalog): boolean {
  switch (e.kind) {
    case 'call': {
      const row = catalog.function(e.function)
      // A user's function may read tables, whatever it says, for which there is no snapshot yet.
      const own = row?.body !== undefined && row.oid >= 16384
      return !e.setReturning && row?.volatility === 'i' && !own && e.args.every(isConst)
    }
    case 'relabel':
      // A constant's collation would count as a stated one.
      if (hasDomainCollation(e)) return false
      // A row as any record: the function that is given it may ask what type it has.
      return isConst(e.arg) && e.type !== OID.record && domainRules(catalog, e.type) === undefined
    case 'not':
    case 'is-null':
    case 'boolean-test':
      return isConst(e.arg)
    case 'coerce-io':
      return isConst(e.arg) && isImmutableByText(e.arg.type, e.type)
    case 'and':
    case 'or':
    case 'min-max':
      return e.args.every(isConst)
    case 'distinct':
    case 'nullif':
      return isConst(e.left) && isConst(e.right) && catalog.function(e.function)?.volatility === 'i'
    case 'any-array':
      return isConst(e.left) && isConst(e.right) && catalog.function(e.function)?.volatility === 'i'
    case 'array':
      return e.elements.every(isConst)
    case 'array-coerce': {
      // Dumps write the lists of varchar columns so.
      const { element } = e
      return (
        isConst(e.arg) && element.kind === 'relabel' && element.type === OID.text && element.arg.kind === 'case-test'
      )
    }
    default:
      return false
  }
}

/** Text forms of times depend on settings: only plain types' conversions are immutable. */
export const isImmutableByText = (from: Oid, to: Oid): boolean => STABLE_TEXT.has(from) && STABLE_TEXT.has(to)
const STABLE_TEXT: ReadonlySet<Oid> = new Set([
  OID.bool,
  OID.int2,
  OID.int4,
  OID.int8,
  OID.numeric,
  OID.text,
  OID.varchar,
  OID.bpchar,
  OID.name,
  OID.uuid,
  OID.jsonb,
  OID.json,
]) // prettier-ignore

/** Drops what constants decide in AND, OR, CASE and COALESCE. */
function simplify(e: Expression, catalog: Catalog): Expression {
  // A strict function with a NULL argument is never called, whatever the other arguments are.
  if (e.kind === 'call' && !e.setReturning && e.args.some((arg) => arg.kind === 'const' && arg.value === null))
    if (catalog.function(e.function)?.strict) return { kind: 'const', value: null, type: e.type, typmod: e.typmod }
  if (e.kind === 'call' && e.function === BOOLEAN_EQUAL) {
    const [condition, other] = e.args[0]!.kind === 'const' ? e.args.toReversed() : e.args
    if (other!.kind === 'const' && other!.value === true && condition!.kind === 'call') return condition!
  }
  if (e.kind === 'and' || e.kind === 'or') {
    const decided = e.kind === 'or'
    const args: Expression[] = []
    for (const arg of e.args) {
      if (arg.kind !== 'const' || arg.value === null) args.push(arg)
      else if (arg.value === decided) return arg
    }
    if (args.length === 0) return { kind: 'const', value: !decided, type: e.type, typmod: e.typmod }
    return args.length === 1 ? args[0]! : { ...e, args }
  }
  if (e.kind === 'case' && e.arg === undefined) {
    const whens: { when: Expression; then: Expression }[] = []
    for (const each of e.whens) {
      if (each.when.kind !== 'const') whens.push(each)
      else if (each.when.value === true) return whens.length === 0 ? each.then : { ...e, whens, otherwise: each.then }
    }
    return whens.length === 0 ? e.otherwise : { ...e, whens }
  }
  if (e.kind === 'coalesce') {
    const args: Expression[] = []
    for (const arg of e.args) {
      if (arg.kind === 'const' && arg.value === null) continue
      args.push(arg)
      if (arg.kind === 'const') break
    }
    if (args.length === 0) return { kind: 'const', value: null, type: e.type, typmod: e.typmod }
    return args.length === 1 ? args[0]! : { ...e, args }
  }
  return e
}
