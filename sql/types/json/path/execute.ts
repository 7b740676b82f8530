/**
 * Runs a jsonpath over a tree. Each step takes one item and hands on those it leads to, until the taker has enough:
 * `exists` stops at the first. In lax mode arrays open and close by themselves and missing things are empty; in strict
 * mode they are errors. Inside predicates errors become "unknown". https://www.postgresql.org/docs/15/functions-json.html#STRICT-AND-LAX-MODES
 */

import {
  compareMoments,
  ISO_TEMPLATES,
  MOMENT_NAMES,
  Moment,
  momentOfText,
  momentText,
} from '../../datetime/standard.ts'
import { passNode } from '../../deadline.ts'
import { SqlError, sqlError } from '../../error.ts'
import { float8ToText, parseFloat8 } from '../../number/float-text.ts'
import * as numeric from '../../number/numeric.ts'
import { compareText } from '../../text/chars.ts'
import type { TypeContext } from '../../type.ts'
import { type Jsonb, type JsonNode, Numeric } from '../../value.ts'
import { isArray, isObject, isScalar, makeObject, nodeKind } from '../node.ts'
import { compilePattern } from './parse.ts'
import {
  type Arithmetic,
  type Comparison,
  type JsonPath,
  LAST_LEVEL,
  type Method,
  type PathNode,
  type Predicate,
  type Step,
} from './syntax.ts'

type Truth = true | false | null
export type Variables = Pick<ReadonlyMap<string, JsonNode>, 'get'>
/** What is between two steps: JSON, or a moment that .datetime() has read. */
type Item = JsonNode | Moment

/** What the steps see beside the item. */
interface Scope {
  readonly document: Jsonb
  readonly variables: Variables
  readonly lax: boolean
  /** Below `**` missing members are no errors even in strict mode. */
  readonly forgiving: boolean
  readonly current: Item | undefined
  /** For comparisons that depend on the session's time zone; undefined where they are refused. */
  readonly context: TypeContext | undefined
  /** Elements of the innermost array being subscripted, for `last`. */
  readonly size: number
  /** Of objects, in a path with .keyvalue(). */
  readonly ids: Map<JsonNode, number> | undefined
}

/** Is given each item; true: no more are wanted. Whatever hands items on answers the same. */
type Take = (item: Item) => boolean

const ARITHMETIC: Readonly<Record<Arithmetic, (a: Numeric, b: Numeric) => Numeric>> = {
  '+': numeric.add,
  '-': numeric.subtract,
  '*': numeric.multiply,
  '/': numeric.divide,
  '%': numeric.modulo,
}

function scopeOf(path: JsonPath, document: Jsonb, variables: Variables, context: TypeContext | undefined): Scope {
  const lax = !path.strict
  const ids = path.numbersObjects ? new Map<JsonNode, number>() : undefined
  return { document, variables, lax, forgiving: lax, current: undefined, context, size: -1, ids }
}

/**
 * Adds the items that a path yields to `items`. Throws what PostgreSQL throws, as they are reached. `context` is given by the
 * functions named _tz: they may use the session's time zone.
 */
export function runPath(
  path: JsonPath,
  document: Jsonb,
  variables: Variables,
  items: JsonNode[],
  context?: TypeContext,
): void {
  evaluate(path.expression, scopeOf(path, document, variables, context), (item) => {
    items.push(item instanceof Moment ? momentText(item) : item)
    return false
  })
}

/** Whether a path in lax mode yields anything: it stops at the first item. */
export const yieldsAny = (path: JsonPath, document: Jsonb, variables: Variables, context?: TypeContext): boolean =>
  anyItem(path.expression, scopeOf(path, document, variables, context))

/** Of a sign's operands those that are no numbers are passed over here, where elsewhere they are errors. */
function anyItem(node: PathNode, scope: Scope): boolean {
  if (node.kind !== 'sign') return evaluate(node, scope, () => true)
  return evaluate(node.arg, scope, (item) => (isList(item) ? item : [item]).some((each) => each instanceof Numeric))
}

const isList = (item: Item): item is readonly JsonNode[] => !(item instanceof Moment) && isArray(item)
const isMembers = (item: Item): item is ReadonlyMap<string, JsonNode> => !(item instanceof Moment) && isObject(item)
const kindOf = (item: Item): string => (item instanceof Moment ? MOMENT_NAMES[item.kind] : nodeKind(item))

function evaluate(node: PathNode, scope: Scope, take: Take): boolean {
  switch (node.kind) {
    case 'root':
      return take(scope.document.root)
    case 'current':
      return take(scope.current!)
    case 'last':
      return take(numeric.fromInteger(scope.size - 1))
    case 'literal':
      return take(node.value)
    case 'variable': {
      const value = scope.variables.get(node.name)
      if (value === undefined) throw sqlError('42704', `could not find jsonpath variable "${node.name}"`)
      return take(value)
    }
    case 'path': {
      const { head, steps } = node
      const first = steps[0]
      // A stored document gives one member without making its tree. Objects are numbered by their place in that.
      if (head.kind === 'root' && first?.kind === 'key' && scope.ids === undefined) {
        let [inner, name, taken] = [scope.document, first.name, 1]
        for (let next = steps[taken]; next?.kind === 'key'; next = steps[++taken]) {
          const field = inner.field(name)
          if (field?.isObject !== true) break
          inner = field
          name = next.name
        }
        const member = inner.member(name)
        if (member !== undefined) return follow(steps, taken, member, scope, take)
        if (scope.forgiving && inner.isObject) return false
      }
      return evaluate(head, scope, (item) => follow(steps, 0, item, scope, take))
    }
    case 'arithmetic': {
      const left = single(node.left, scope, `left operand of jsonpath operator ${node.op}`)
      const right = single(node.right, scope, `right operand of jsonpath operator ${node.op}`)
      return take(ARITHMETIC[node.op](left, right))
    }
    case 'sign':
      return itemsOf(node.arg, scope, scope.lax).some((item) => {
        if (!(item instanceof Numeric))
          throw sqlError('2203B', `operand of unary jsonpath operator ${node.op} is not a numeric value`)
        return take(node.op === '-' ? numeric.negate(item) : item)
      })
    default:
      return take(truth(node, scope))
  }
}

/** `unwrap`: arrays among the items give their elements. */
function itemsOf(node: PathNode, scope: Scope, unwrap = false): Item[] {
  if (node.kind === 'literal') return [node.value]
  const items: Item[] = []
  evaluate(node, scope, (item) => {
    if (unwrap && isList(item)) for (const element of item) items.push(element)
    else items.push(item)
    return false
  })
  return items
}

function single(node: PathNode, scope: Scope, what: string): Numeric {
  const items = itemsOf(node, scope, scope.lax)
  const [item] = items
  if (items.length !== 1 || !(item instanceof Numeric)) throw sqlError('22038', `${what} is not a single numeric value`)
  return item
}

const takesArrays = (step: Step): boolean =>
  step.kind === 'any-element' ||
  step.kind === 'elements' ||
  step.kind === 'any' ||
  (step.kind === 'method' && (step.name === 'type' || step.name === 'size'))

/** No item where the document has another shape than the path expects, or else an error. */
function mismatch(scope: Scope, code: string, message: string): false {
  if (!scope.forgiving) throw sqlError(code, message)
  return false
}

/** The items that the steps from `at` lead to. `unwrap`: an array that the step cannot take is opened (once). */
function follow(steps: readonly Step[], at: number, item: Item, scope: Scope, take: Take, unwrap = scope.lax): boolean {
  passNode()
  if (at === steps.length) return take(item)
  const step = steps[at]!
  if (unwrap && isList(item) && !takesArrays(step))
    return item.some((element) => follow(steps, at, element, scope, take, false))
  const after = step.kind === 'any' ? { ...scope, forgiving: true } : scope
  const next: Take = (value) => follow(steps, at + 1, value, after, take)
  switch (step.kind) {
    case 'key': {
      if (!isMembers(item)) return mismatch(scope, '2203A', 'jsonpath member accessor can only be applied to an object')
      const value = item.get(step.name)
      if (value === undefined) return mismatch(scope, '2203A', `JSON object does not contain key "${step.name}"`)
      return next(value)
    }
    case 'any-key':
      if (isMembers(item)) return [...item.values()].some(next)
      return mismatch(scope, '2203C', 'jsonpath wildcard member accessor can only be applied to an object')
    case 'any-element':
      if (isList(item)) return item.some(next)
      if (scope.lax) return next(item)
      return mismatch(scope, '22039', 'jsonpath wildcard array accessor can only be applied to an array')
    case 'elements':
      return subscripted(step, item, scope, next)
    case 'any':
      return (step.first === 0 && next(item)) || descendants(item, 1, step, next)
    case 'filter':
      return truth(step.predicate, { ...scope, current: item }) === true && next(item)
    case 'method':
      return METHODS[step.name](item, scope).some(next)
    case 'datetime':
      return next(readMoment(item, step.template))
  }
}

function readMoment(item: Item, template: string | undefined): Moment {
  if (typeof item !== 'string')
    throw sqlError('22031', 'jsonpath item method .datetime() can only be applied to a string')
  if (template !== undefined) return momentOfText(item, template)
  for (const iso of ISO_TEMPLATES) {
    try {
      return momentOfText(item, iso)
    } catch (error) {
      if (!isSuppressed(error)) throw error
    }
  }
  throw sqlError('22031', `datetime format is not recognized: "${item}"`, {
    hint: 'Use a datetime template argument to specify the input data format.',
  })
}

function subscripted(step: Step & { kind: 'elements' }, item: Item, scope: Scope, take: Take): boolean {
  if (!isList(item) && !scope.lax)
    return mismatch(scope, '22039', 'jsonpath array accessor can only be applied to an array')
  const array = isList(item) ? item : [item]
  const inside = { ...scope, size: array.length }
  const index = (node: PathNode): number => {
    const items = itemsOf(node, inside)
    const [found] = items
    if (items.length !== 1 || !(found instanceof Numeric))
      throw sqlError('22033', 'jsonpath array subscript is not a single numeric value')
    const whole = Number(numeric.toText(numeric.trunc(found, 0)))
    if (!(whole >= -0x8000_0000 && whole <= 0x7fff_ffff))
      throw sqlError('22033', 'jsonpath array subscript is out of integer range')
    return whole
  }
  for (const range of step.ranges) {
    const from = index(range.from)
    const to = range.to === undefined ? from : index(range.to)
    if (!scope.forgiving && (from < 0 || from > to || to >= array.length))
      throw sqlError('22033', 'jsonpath array subscript is out of bounds')
    for (let i = Math.max(from, 0); i <= Math.min(to, array.length - 1); i++) if (take(array[i]!)) return true
  }
  return false
}

/** Members of members between two levels, each before its own; both bounds LAST_LEVEL: the leaves only. */
function descendants(node: Item, level: number, step: Step & { kind: 'any' }, take: Take): boolean {
  const { first, last } = step
  if (level > last || node instanceof Moment || isScalar(node)) return false
  for (const value of isArray(node) ? node : (node as ReadonlyMap<string, JsonNode>).values()) {
    const isAsked = level >= first || (first === LAST_LEVEL && last === LAST_LEVEL && isScalar(value))
    if ((isAsked && take(value)) || descendants(value, level + 1, step, take)) return true
  }
  return false
}

const method = (name: string, what: string, code: string) => sqlError(code, `jsonpath item method .${name}() ${what}`)

const onNumber =
  (name: string, apply: (n: Numeric) => Numeric) =>
  (item: Item): JsonNode[] => {
    if (!(item instanceof Numeric)) throw method(name, 'can only be applied to a numeric value', '22036')
    return [apply(item)]
  }

function toDouble(item: Item): JsonNode {
  if (typeof item !== 'string' && !(item instanceof Numeric))
    throw method('double', 'can only be applied to a string or numeric value', '22036')
  let n: number
  try {
    n = parseFloat8(typeof item === 'string' ? item : numeric.toText(item))
  } catch (error) {
    if (!(error instanceof SqlError)) throw error
    n = Number.NaN
  }
  if (!Number.isFinite(n))
    throw sqlError(
      '22036',
      typeof item === 'string'
        ? 'string argument of jsonpath item method .double() is not a valid representation of a double precision number'
        : 'numeric argument of jsonpath item method .double() is out of range for type double precision',
    )
  // A number is only checked; a string gets the 15 digits of a cast from double precision.
  return typeof item === 'string' ? numeric.parseDecimal(float8ToText(n, 0))! : item
}

/** A number for each object of the document, the same whenever it is met. */
function idOf(node: JsonNode, scope: Scope): Numeric {
  const ids = scope.ids!
  if (ids.size === 0) {
    let next = 0
    const visit = (at: JsonNode): void => {
      if (isScalar(at)) return
      if (!ids.has(at)) ids.set(at, next++)
      for (const value of isArray(at) ? at : (at as ReadonlyMap<string, JsonNode>).values()) visit(value)
    }
    visit(scope.document.root)
  }
  let id = ids.get(node)
  if (id === undefined) ids.set(node, (id = ids.size))
  return numeric.fromInteger(id)
}

const METHODS: Readonly<Record<Method, (item: Item, scope: Scope) => JsonNode[]>> = {
  type: (item) => [kindOf(item)],
  size: (item, scope) => {
    if (isList(item)) return [numeric.fromInteger(item.length)]
    if (scope.lax) return [numeric.fromInteger(1)]
    if (scope.forgiving) return []
    throw method('size', 'can only be applied to an array', '22039')
  },
  abs: onNumber('abs', (n) => (numeric.sign(n) < 0 ? numeric.negate(n) : n)),
  floor: onNumber('floor', numeric.floor),
  ceiling: onNumber('ceiling', numeric.ceil),
  double: (item) => [toDouble(item)],
  keyvalue: (item, scope) => {
    if (!isMembers(item)) throw method('keyvalue', 'can only be applied to an object', '2203C')
    const id = idOf(item, scope)
    return [...item].map(([key, value]) =>
      makeObject([
        ['key', key],
        ['value', value],
        ['id', id],
      ]),
    )
  },
}

/** An error inside a predicate makes it unknown; what is not PostgreSQL's own error is one still. */
function orUnknown(run: () => Truth): Truth {
  try {
    return run()
  } catch (error) {
    if (isSuppressed(error)) return null
    throw error
  }
}

/** Errors that `silent` and predicates swallow: of data and of numbers, not of missing features or variables. */
export const isSuppressed = (error: unknown): boolean => error instanceof SqlError && /^22/.test(error.code)

function truth(node: Predicate, scope: Scope): Truth {
  switch (node.kind) {
    case 'and': {
      const left = truth(node.left, scope)
      if (left === false) return false
      const right = truth(node.right, scope)
      return right === true ? left : right
    }
    case 'or': {
      const left = truth(node.left, scope)
      if (left === true) return true
      const right = truth(node.right, scope)
      return right === false ? left : right
    }
    case 'not': {
      const arg = truth(node.arg, scope)
      return arg === null ? null : !arg
    }
    case 'unknown':
      return truth(node.arg, scope) === null
    case 'exists':
      return orUnknown(() => {
        if (!scope.lax) return itemsOf(node.arg, scope).length > 0
        return anyItem(node.arg, scope)
      })
    case 'compare':
      return overPairs(
        node.left,
        scope,
        () => itemsOf(node.right, scope, scope.lax),
        (a, b) => compareItems(node.op, a, b!, scope.context),
      )
    case 'starts-with':
      return overPairs(
        node.arg,
        scope,
        () => itemsOf(node.initial, scope),
        (a, b) => (typeof a === 'string' && typeof b === 'string' ? a.startsWith(b) : null),
      )
    case 'like-regex': {
      const pattern = compilePattern(node.pattern, node.flags)
      return overPairs(
        node.arg,
        scope,
        () => [undefined],
        (a) => (typeof a === 'string' ? pattern.test(a) : null),
      )
    }
  }
}

/** Lax: true as soon as one pair is, though another is unknown. Strict: every pair must be known. */
function overPairs(
  left: PathNode,
  scope: Scope,
  right: () => (Item | undefined)[],
  test: (a: Item, b: Item | undefined) => Truth,
): Truth {
  return orUnknown(() => {
    const lefts = itemsOf(left, scope, scope.lax)
    const rights = right()
    let found = false
    let unknown = false
    for (const a of lefts) {
      passNode()
      for (const b of rights) {
        const result = test(a, b)
        if (result === null) {
          if (!scope.lax) return null
          unknown = true
        } else if (result) {
          if (scope.lax) return true
          found = true
        }
      }
    }
    return found ? true : unknown ? null : false
  })
}

const ORDER: Readonly<Record<Comparison, (order: number) => boolean>> = {
  '==': (order) => order === 0,
  '!=': (order) => order !== 0,
  '<': (order) => order < 0,
  '<=': (order) => order <= 0,
  '>': (order) => order > 0,
  '>=': (order) => order >= 0,
}

function compareItems(op: Comparison, a: Item, b: Item, context: TypeContext | undefined): Truth {
  if (a instanceof Moment || b instanceof Moment) {
    if (a === null || b === null) return op === '!='
    if (!(a instanceof Moment && b instanceof Moment)) return null
    const order = compareMoments(a, b, context)
    return order === undefined ? null : ORDER[op](order)
  }
  if (nodeKind(a) !== nodeKind(b)) return a === null || b === null ? op === '!=' : null
  const test = ORDER[op]
  if (a === null) return test(0)
  if (typeof a === 'boolean') return test(Number(a) - Number(b))
  if (typeof a === 'string') return test(compareText(a, b as string))
  return a instanceof Numeric ? test(numeric.compare(a, b as Numeric)) : null
}
