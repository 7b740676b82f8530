/**
 * Expressions of PL/pgSQL. Each is an SQL expression over the variables in sight, bound when it is first evaluated and then kept.
 * One without a subquery becomes a function over the call's values and needs no plan; any other is a query of one row.
 *
 *     n * 2 + 1            (values) => …          nanoseconds
 *     (SELECT max(a) …)    a plan, run each time
 */

import type { Node } from '@pgsql/types'
import { type Oid, oid } from '../../../storage/keys/brand.ts'
import {
  type BindContext,
  baseType,
  bind,
  bindConstantExpression,
  bindPart,
  canCoerce,
  coerceTo,
  overSubquery,
} from '../../binder/binder.ts'
import type { Catalog, FunctionRow } from '../../catalog/catalog.ts'
import { carried } from '../../catalog/types/carried.ts'
import { jsonCastsBehind } from '../../catalog/types/json-casts.ts'
import { compileEnv } from '../../executor/executor.ts'
import { compileValue } from '../../executor/expression/compile.ts'
import { constantFold } from '../../executor/expression/evaluate.ts'
import { isRunBySession, readsTables } from '../../executor/expression/functions.ts'
import type { Execution } from '../../executor/operator.ts'
import { parse } from '../../parser/parser.ts'
import { collationOfColumn } from '../../plan/collation.ts'
import type { Expression } from '../../plan/expression.ts'
import { EMPTY_QUERY, type Query } from '../../plan/query.ts'
import { rewrite, some } from '../../plan/walk.ts'
import type { Backend } from '../../session/backend.ts'
import { type Grounded, grounded } from '../../session/grounds.ts'
import { compiledAnew, hasSamePolicies, planQuery, tablesWeighed } from '../../session/statement.ts'
import { SqlError, sqlError } from '../../types/error.ts'
import { OID } from '../../types/oids.ts'
import type { Row, Value } from '../../types/value.ts'
import { answered } from '../call.ts'
import { Result } from '../passing.ts'
import { type Generation, generationOf } from './generation.ts'
import type { Frame } from './machine.ts'
import { locked, type Planned, queryRows, renew } from './queries.ts'
import { isAsBefore, type Scope, type Watched } from './scope.ts'
import { contextIn, inQuery, type Surroundings } from './texts.ts'
import type { Fragment } from './tree.ts'

export type Evaluate = (frame: Frame) => Value

/** A type that a value is brought to, as an assignment does. */
export interface Wanted {
  readonly type: Oid
  readonly typmod: number
}

const SELECT = 'SELECT '
const FIRST_USER_OID = 16384
/** Runs after which generated code pays for itself. */
const OFTEN = 30

interface Ready {
  readonly generation: Generation
  readonly watched: readonly Watched[]
  /** Of all variables: that of a CASE takes the type of its value. */
  readonly variableTypes: readonly Oid[]
  readonly type: Oid
  readonly typmod: number
  readonly evaluate: Evaluate
  /** Of an expression that is a query. */
  readonly planned?: Planned
  /** Of any other, unless it has read the clock. */
  readonly bound?: Expression | undefined
  /** Makes code for it; absent: it needs more than the values. */
  readonly often?: (() => OverValues) | undefined
  runs: number
}
type OverValues = (values: readonly Value[]) => Value

/**
 * The value of an expression. `wanted`: brought to this type. `type`, when it is given, is told the type that was found.
 */
export function expression(
  around: Surroundings,
  scope: Scope,
  fragment: Fragment,
  wanted?: Wanted,
  type?: (found: Wanted) => void,
): Evaluate {
  return evaluator(around, scope, fragment, type, (b, e) =>
    wanted === undefined
      ? settled(b, e)
      : // Only an assignment reads a literal as what it is assigned to; elsewhere it is a text first.
        assigned(b, fragment.kind === 'assignment' ? e : settled(b, e), wanted),
  )
}

/** The value as its type shows it: what messages and EXECUTE take. */
export function asText(around: Surroundings, scope: Scope, fragment: Fragment): (frame: Frame) => string | null {
  let type: Oid = OID.text
  const evaluate = expression(around, scope, fragment, undefined, (found) => {
    type = found.type
  })
  return (frame) => {
    const value = evaluate(frame)
    if (value === null || (typeof value === 'string' && type === OID.text)) return value
    return frame.session.catalog.type(type).output(value, frame.session.context)
  }
}

/** `x[1].f := value`: x, or its field, with that part replaced. */
export function partAssigned(
  around: Surroundings,
  scope: Scope,
  path: readonly string[],
  subscripts: string,
  fragment: Fragment,
): Evaluate {
  const node = parseExpression({ ...fragment, text: `(x)${subscripts}` })
  const target = 'SelectStmt' in node ? node.SelectStmt.targetList?.[0] : undefined
  const part = target !== undefined && 'ResTarget' in target ? target.ResTarget.val : undefined
  const steps = part !== undefined && 'A_Indirection' in part ? (part.A_Indirection.indirection ?? []) : []
  return evaluator(around, scope, fragment, undefined, (b, e) =>
    bindPart(b, path[0]!, b.variables!.find(path, true)!, steps, (wanted) => assigned(b, e, wanted)),
  )
}

/** Where the value of an expression comes from: what `finish` makes of the query of one column. */
type Finish = (b: BindContext, found: Expression) => Expression

function evaluator(
  around: Surroundings,
  scope: Scope,
  fragment: Fragment,
  type: ((found: Wanted) => void) | undefined,
  finish: Finish,
): Evaluate {
  let ready: Ready | undefined
  let holds: Grounded<Ready>['holds'] | undefined
  // Generated code over nothing but the call's values, and the generation that it was made in: the way of long loops.
  let quick: OverValues | undefined
  let quickIn: Generation | undefined
  return (frame) => {
    if (quickIn === frame.generation) return quick!(frame.values)
    if (ready === undefined || ready.planned !== undefined) renew(frame)
    if (
      ready === undefined ||
      ready.generation !== frame.generation ||
      (ready.planned !== undefined && !hasSamePolicies(ready.planned.prepared, frame.session)) ||
      (ready.watched.length > 0 && !isAsBefore(ready.watched, frame.values))
    ) {
      const known =
        ready !== undefined && hasSameVariables(frame, around, ready) && holds!(frame.session) ? ready : undefined
      const before = ready
      ready = known && carriedOver(frame, fragment, known)
      if (ready === undefined) ({ made: ready, holds } = toLast(frame, around, scope, fragment, finish))
      // The quick way tells no type, and its generation comes back with its search path.
      if (ready.type !== before?.type || ready.typmod !== before.typmod) quickIn = undefined
      type?.(ready)
    }
    if (ready.often !== undefined && ++ready.runs > OFTEN) {
      quick = ready.often()
      quickIn = ready.generation
    }
    return ready.evaluate(frame)
  }
}

const toLast = (
  frame: Frame,
  around: Surroundings,
  scope: Scope,
  fragment: Fragment,
  finish: Finish,
): Grounded<Ready> =>
  grounded(
    frame.session,
    () => prepare(frame, around, scope, fragment, finish),
    ({ planned }) => (planned === undefined ? [] : tablesWeighed(planned.prepared)),
  )

const hasSameVariables = ({ values }: Frame, { variables }: Surroundings, { watched, variableTypes }: Ready): boolean =>
  isAsBefore(watched, values) && variables.every(({ type }, slot) => type === variableTypes[slot])

function carriedOver(frame: Frame, fragment: Fragment, known: Ready): Ready | undefined {
  const { session, generation } = frame
  const { planned, bound } = known
  const made = preparing(frame, fragment, () => {
    const prepared = planned && compiledAnew(session, planned.prepared)
    return prepared === undefined ? bound && simple(session, bound) : running({ ...planned!, prepared })
  })
  return made && { ...known, ...made, often: known.often && made.often, generation, runs: 0 }
}

function preparing<T>({ session }: Frame, fragment: Fragment, work: () => T): T {
  // An evaluation that is repeated is not prepared again: the answers that it finds must be those of its own calls alone.
  const { retry } = session.context
  session.context.retry = undefined
  try {
    return work()
  } catch (error) {
    throw inQuery(error, fragment, SELECT.length)
  } finally {
    session.context.retry = retry
  }
}

function prepare(frame: Frame, around: Surroundings, scope: Scope, fragment: Fragment, finish: Finish): Ready {
  const { session, generation } = frame
  const source = `${SELECT}${fragment.text}`
  const variableTypes = around.variables.map(({ type }) => type)
  const again = planAgain(around, scope, fragment, finish)
  return preparing(frame, fragment, () => {
    const node = parseExpression(fragment)
    const plain = plainExpression(node)
    const first = contextIn(frame, around, scope, source)
    const alone = plain === undefined ? undefined : boundAlone(first.b, plain)
    if (alone !== undefined) {
      const e = finish(first.b, alone)
      const { type, typmod } = e
      const { watched } = first.variables
      const hasSubquery = some(e, (each) => each.kind === 'subquery')
      const ready = hasSubquery ? asQuery(frame, first.b, selecting(e), fragment, again) : simple(session, e)
      // What depends on a record's fields has to look at them each time.
      const often = watched.length === 0 ? ready.often : undefined
      const bound = hasSubquery || first.b.dependsOnClock ? undefined : e
      return { ...ready, bound, generation, watched, variableTypes, type, typmod, often, runs: 0 }
    }
    // Aggregates, FROM and the like: a query of one column.
    const { b, variables } = contextIn(frame, around, scope, source)
    const query = bind(b, node)
    const columns = query.targets.filter((target) => !target.junk)
    if (columns.length !== 1) throw sqlError('42601', `query "${fragment.text}" returned ${columns.length} columns`)
    // PostgreSQL's assignment does convert first.
    const whole = fragment.kind !== 'assignment' && comparesRows(query) ? overSubquery(query) : query
    const e = finish(b, whole.targets[0]!.expression)
    const targets = whole.targets.map((target) => (target.junk ? target : { ...target, expression: e }))
    const { type, typmod } = e
    return {
      generation,
      watched: variables.watched,
      variableTypes,
      type,
      typmod,
      ...asQuery(frame, b, { ...whole, targets }, fragment, again),
      runs: 0,
    }
  })
}

/** Apart, so that a plan does not keep its first call's values alive. */
const planAgain =
  (around: Surroundings, scope: Scope, fragment: Fragment, finish: Finish) =>
  (frame: Frame): Planned =>
    prepare(frame, around, scope, fragment, finish).planned!

/** The expression itself, when there is nothing beside it: no FROM, no WHERE. */
function plainExpression(node: Node): Node | undefined {
  if (!('SelectStmt' in node)) return undefined
  const { targetList = [], limitOption: _, op, ...more } = node.SelectStmt
  const [target] = targetList
  const isPlain = op === 'SETOP_NONE' && targetList.length === 1 && Object.keys(more).length === 0
  return isPlain && target !== undefined && 'ResTarget' in target ? target.ResTarget.val : undefined
}

/** Undefined: it can only be part of a query (an aggregate, a set), or not be at all. */
function boundAlone(b: BindContext, node: Node): Expression | undefined {
  try {
    const e = bindConstantExpression(b, node)
    return some(e, (each) => each.kind === 'aggregate' || each.kind === 'window' || isSet(each)) ? undefined : e
  } catch (error) {
    if (error instanceof SqlError) return undefined
    throw error
  }
}
const isSet = (e: Expression): boolean => e.kind === 'call' && e.setReturning

const selecting = (e: Expression): Query => ({
  ...EMPTY_QUERY,
  targets: [{ name: '?column?', expression: e, junk: false, tableOid: oid(0), columnNumber: 0 }],
})

/** It has to do that before its column gets the variable's type: as texts, 10 comes before 9. */
const comparesRows = ({ orderBy, groupBy, distinct }: Query): boolean =>
  distinct.kind !== 'none' || [...orderBy, ...groupBy].some(({ target }) => target === 0)

/** The tree of SELECT and the expression. Throws 42601 for what is more than that. */
function parseExpression(fragment: Fragment): Node {
  const known = trees.get(fragment)
  if (known !== undefined) return known
  const parsed = parse(SELECT + fragment.text)
  if (parsed instanceof Promise) throw sqlError('54001', 'stack depth limit exceeded')
  if (parsed.length !== 1) throw sqlError('42601', `syntax error at or near ";"`)
  trees.set(fragment, parsed[0]!.node)
  return parsed[0]!.node
}
const trees = new WeakMap<Fragment, Node>()

const settled = (b: BindContext, e: Expression): Expression =>
  e.type === OID.unknown ? coerceTo(b, e, OID.text, -1, 'implicit', 'implicit') : e

/** As PL/pgSQL assigns: by an assignment cast, or through the text where there is none. */
export function assigned(b: BindContext, e: Expression, { type, typmod }: Wanted): Expression {
  if (e.type === type && (typmod === -1 || e.typmod === typmod) && !isDomain(b, type)) return e
  if (type === OID.record) return e
  // Only ROW(…) can be cast field by field: the fields of another record are not known before it is there.
  const isOpaque = e.type === OID.record && e.kind !== 'row'
  if (e.type === OID.unknown || (!isOpaque && canCoerce(b, [e.type], [type], 'assignment')))
    return coerceTo(b, e, type, typmod, 'assignment', 'implicit')
  const text: Expression = { kind: 'coerce-io', arg: e, display: 'implicit', type: OID.text, typmod: -1 }
  const read: Expression = { kind: 'coerce-io', arg: text, display: 'implicit', type: baseType(b, type), typmod: -1 }
  return coerceTo(b, read, type, typmod, 'assignment', 'implicit')
}
const isDomain = (b: BindContext, type: Oid): boolean => b.catalog.typeRow(type)?.kind === 'd'

/** A function over the call's values. */
function simple(session: Backend, e: Expression): Pick<Ready, 'evaluate' | 'often'> {
  const { context } = session
  const catalog = session.catalog.steady()
  const folded = constantFold(e, catalog, context)
  failEarly(folded, session)
  const compile = overValues(session, folded)
  if (
    some(
      folded,
      (node) =>
        'function' in node &&
        (node.function >= FIRST_USER_OID || runsRoutine(catalog, catalog.function(node.function)!)),
    )
  ) {
    let run = compile('once')
    let left = OFTEN
    const evaluate: Evaluate = (frame) => {
      if (left > 0 && --left === 0) run = compile('often')
      beforeCalls(frame)
      return afterCalls(frame, catalog, e.type, run(frame.values))
    }
    return { evaluate, often: undefined }
  }
  const run = compile('once')
  return { evaluate: (frame) => run(frame.values), often: () => compile('often') }
}

/** Its parameters are read from a row. */
export function overValues(session: Backend, e: Expression): (mode: 'once' | 'often') => (values: Row) => Value {
  const [catalog, x] = [session.catalog.steady(), executionOf(session)]
  const overColumns = rewrite(e, (node) => {
    if (node.kind !== 'param') return node
    const { index, type, typmod } = node
    return { kind: 'column', index: index - 1, type, typmod, ...collationOfColumn(node) }
  })
  return (mode) => compileValue(overColumns, compileEnv(catalog, mode)).bind(x)
}

/** A function that reads tables sees what has been written until now. One that has stopped goes on with the snapshot that it had. */
export function beforeCalls({ isVolatile, calls, session }: Frame): void {
  if (isVolatile && calls?.running === undefined && calls?.isKnown !== true)
    session.transaction.ensure().beginStatement()
}

/** A function may have changed the catalog or the search path: what was prepared before would read a table that is gone. */
function afterCalls(frame: Frame, madeUnder: Catalog, type: Oid, value: Value): Value {
  frame.generation = generationOf(frame.session)
  return carried(madeUnder, frame.generation.catalog, type, value, frame.session.context)
}

export const runsRoutine = (catalog: Catalog, row: FunctionRow): boolean =>
  isRunBySession(row) || readsTables(row) || row.name === 'set_config' || jsonCastsBehind(catalog, row).length > 0

/** A part that is constant and fails (1/0) fails when the expression is prepared, as it does while PostgreSQL plans. */
function failEarly(e: Expression, session: Backend): void {
  const { catalog } = session
  some(e, (node) => {
    const isConstant = node.kind === 'call' && node.args.length > 0 && node.args.every((arg) => arg.kind === 'const')
    if (isConstant && node.function < FIRST_USER_OID && catalog.function(node.function)?.volatility === 'i')
      compileValue(node, compileEnv(catalog, 'once')).bind(executionOf(session))([])
    return false
  })
}

const executions = new WeakMap<Backend, { readonly version: number; readonly x: Execution }>()
/** What simple expressions run in: they ask for nothing that one statement has and another has not. */
export function executionOf(session: Backend): Execution {
  const known = executions.get(session)
  const { catalog } = session
  // It keeps the calls that it has bound, and those their catalog.
  if (known !== undefined && known.x.catalog === catalog && known.version === catalog.version) return known.x
  const x = session.runner.newExecution(session.transaction.ensure(), 0, [])
  executions.set(session, { version: catalog.version, x })
  return x
}

/** The value of the only row; NULL when there is none. */
function asQuery(
  frame: Frame,
  b: BindContext,
  query: Query,
  fragment: Fragment,
  again: (frame: Frame) => Planned,
): Pick<Ready, 'evaluate' | 'planned' | 'often'> {
  return running({ prepared: planQuery(frame.session, b, query, false), fragment, again })
}

function running(planned: Planned): Pick<Ready, 'evaluate' | 'planned' | 'often'> {
  const type = planned.prepared.origin?.types[0] ?? OID.text
  const evaluate: Evaluate = (frame) => {
    const { catalog, value } = answered(frame.session, () => oneValue(frame, planned)) as Result
    return afterCalls(frame, catalog, type, value)
  }
  return { evaluate, planned }
}

function* oneValue(frame: Frame, planned: Planned) {
  let found: Row | undefined
  const ready = yield* locked(frame, planned, frame.values)
  for (const step of queryRows(frame, ready, frame.values)) {
    if (!Array.isArray(step)) {
      yield step
      continue
    }
    for (const row of step) {
      if (found !== undefined)
        throw sqlError('21000', 'query returned more than one row', { context: `query: ${planned.fragment.text}` })
      found = row
    }
  }
  return new Result(ready.prepared.catalog, found?.[0] ?? null)
}
