/**
 * SQL inside PL/pgSQL: each statement is bound and planned when it is first run, with the variables in sight as parameters, and
 * kept while what it rests on stays. It runs inside the statement that called the function, with a snapshot of its own when
 * the function is volatile.
 *
 *     prepare → lock the tables → snapshot → rows, and what they wait for
 *                    ↑
 *                    └─ others have changed the catalog
 */

import type { Node } from '@pgsql/types'
import type { Oid } from '../../../storage/keys/brand.ts'
import { bind } from '../../binder/binder.ts'
import type { Catalog } from '../../catalog/catalog.ts'
import { carriedRow } from '../../catalog/types/carried.ts'
import { modifies } from '../../executor/effects.ts'
import { runPlan } from '../../executor/executor.ts'
import { OwnWork, Pause, type RowBatch, SLICE_OVER } from '../../executor/operator.ts'
import { cannotWait, Suspend, unlessSuspend } from '../../executor/suspend.ts'
import { parse } from '../../parser/parser.ts'
import type { Backend } from '../../session/backend.ts'
import { crowded } from '../../session/scheduler.ts'
import type { Field } from '../../session/session.ts'
import { toSqlError } from '../../session/sqlstate-of.ts'
import {
  bindContext,
  carriedOver,
  fittedTo,
  hasSamePolicies,
  isQueryNode,
  locksOf,
  makeStatement,
  type PreparedQuery,
  planQuery,
  refuseReadOnly,
  refuseUnpopulated,
  type Statement,
  toLast,
} from '../../session/statement.ts'
import { forFirstRows } from '../../session/utilities/cursor-plans.ts'
import { executeParameters, preparedStatement } from '../../session/utilities/prepare.ts'
import { sqlError } from '../../types/error.ts'
import { OID } from '../../types/oids.ts'
import type { Row, Value } from '../../types/value.ts'
import { inside, keepCallers } from '../context.ts'
import { keepingScope } from '../rights.ts'
import { silentSink } from '../silent-sink.ts'
import { type Generation, generationOf } from './generation.ts'
import { comesAgain, keepPlan, keptPlan, noteShape } from './kept-plans.ts'
import { type Frame, waitFor } from './machine.ts'
import { isAsBefore, type Mention, parameterTypes, recordsAmong, type Scope, type Watched } from './scope.ts'
import { contextIn, contextOf, inQuery, type Surroundings } from './texts.ts'
import type { Fragment } from './tree.ts'

/** What runs a statement: a call of a function in PL/pgSQL, or a built-in function that was given a query's text. */
export type Asking = Pick<Frame, 'session' | 'isVolatile' | 'generation' | 'transitions'> & { readonly isTop?: boolean }

export interface Planned<F extends Asking = Frame> {
  readonly prepared: PreparedQuery
  readonly fragment: Fragment
  /** Under the catalog as it is now, when others have changed it meanwhile. */
  readonly again: (frame: F) => Planned<F>
  /** Of EXECUTE's list, for a query that was prepared by name. */
  readonly parameters?: readonly Value[]
  /** The variables that it names; a text that was put together has none. */
  readonly mentions?: readonly Mention[]
}

/** A statement that is no query. */
export interface UtilityText {
  readonly utility: Statement
  /** Undefined: errors do not show it. */
  readonly fragment: Fragment | undefined
}

export type Ready<F extends Asking = Frame> = Planned<F> | UtilityText
/** A statement's parameters under the call's catalog, which may be another one after each wait. */
export type Given = () => readonly Value[]
export type Steps = Generator<Pause | RowBatch, number, undefined>

/** Runs after which generated code pays for itself. */
const OFTEN = 4

/** What others have changed holds from the next statement on. */
export function renew(frame: Asking): void {
  const { session } = frame
  session.transaction.refreshCatalog()
  frame.generation = generationOf(session)
}

const trees = new WeakMap<Fragment, Node>()
export function treeOf(fragment: Fragment): Node {
  let node = trees.get(fragment)
  if (node === undefined) trees.set(fragment, (node = onlyStatement(fragment.text)))
  return node
}

/** A statement of the body, ready to run: planned at its first run, and kept. */
export function statement(around: Surroundings, scope: Scope, fragment: Fragment): (frame: Frame) => Ready {
  let ready: Ready | undefined
  let generation: Generation | undefined
  let watched: readonly Watched[] = []
  let runs = 0
  const make = (frame: Frame): Ready => {
    renew(frame)
    const known = ready !== undefined && 'prepared' in ready ? ready : undefined
    const fits =
      known !== undefined &&
      hasSamePolicies(known.prepared, frame.session) &&
      (watched.length === 0 || isAsBefore(watched, frame.values))
    if (fits && generation === frame.generation && ++runs !== OFTEN) return known
    try {
      const carried = fits && generation !== frame.generation ? carriedOver(frame.session, known.prepared) : undefined
      if (carried !== undefined) {
        generation = frame.generation
        ready = { ...known!, prepared: carried }
        return ready
      }
      const node = treeOf(fragment)
      if (!isQueryNode(node)) {
        const types = parameterTypes(around.variables, frame.values.length)
        const { variables } = contextIn(frame, around, scope, fragment.text)
        const utility = { ...makeStatement(node, fragment.text, fragment.text, types), variables }
        ready = { utility, fragment }
        return ready
      }
      const { b, variables } = contextIn(frame, around, scope, fragment.text)
      const made = makeStatement(node, fragment.text, fragment.text, b.parameters)
      const prepared = toLast(frame.session, () => planQuery(frame.session, b, bind(b, made.node), runs >= OFTEN))
      watched = variables.watched
      generation = frame.generation
      ready = { prepared, fragment, mentions: variables.mentions, again: make as (frame: Frame) => Planned }
      return ready
    } catch (error) {
      throw inQuery(error, fragment)
    }
  }
  return make
}

export function onlyStatement(text: string): Node {
  const parsed = parse(text)
  if (parsed instanceof Promise || parsed.length !== 1) throw sqlError('42601', 'syntax error at end of input')
  return parsed[0]!.node
}

/** The statements of a text that was put together at run time; its parameters are those of USING: `types` and `values`. */
export function* dynamic<F extends Asking>(
  frame: F,
  written: string,
  types: readonly Oid[],
  values: readonly Value[],
  mayLift = types.length === 0,
): Generator<Ready<F>, void, undefined> {
  const text = frame.session.strings.ofRoutine(written)
  const fragment: Fragment = { text, at: 0, kind: 'statement' }
  // Records and transition tables are other ones in each call.
  const isShareable = !types.includes(OID.record) && !frame.transitions?.size
  renew(frame)
  const kept = isShareable ? inText(fragment, () => keptPlan(frame.session, text, types, mayLift)) : undefined
  if (kept !== undefined) {
    frame.session.tellOfLongNames(text)
    // A run keeps its parameters: the text as it is written asks for none of the lifted ones.
    yield { fragment, again: () => [...dynamic(frame, written, types, values, false)][0] as Planned<F>, ...kept }
    return
  }
  const parsed = inText(fragment, () => parse(text))
  frame.session.tellOfLongNames(text)
  if (parsed instanceof Promise) throw sqlError('54001', 'stack depth limit exceeded')
  if (isShareable && mayLift && parsed.length === 1) noteShape(frame.session, text, parsed[0]!.node)
  const records = types.includes(OID.record) ? { variables: recordsAmong(values) } : {}
  for (const { node, text: own } of parsed) {
    renew(frame)
    const made = { ...inText(fragment, () => makeStatement(node, own, text, types)), ...records }
    const make = (): Planned<F> => {
      const b = { ...bindContext(frame.session, text, types, true), transitions: frame.transitions, ...records }
      const isKept = isShareable && parsed.length === 1 && comesAgain(text)
      const plan = () => planQuery(frame.session, b, bind(b, made.node), isKept)
      const prepared = isKept ? toLast(frame.session, plan) : plan()
      if (isKept) keepPlan(frame.session, text, { ...made, prepared })
      return { prepared, fragment, again: make }
    }
    yield inText(
      fragment,
      (): Ready<F> =>
        made.isQuery ? make() : (executed(frame, made, fragment, values) ?? { utility: made, fragment }),
    )
  }
}

/** EXECUTE of a query that the session has prepared gives rows as that query does. */
function executed<F extends Asking>(
  { session }: F,
  statement: Statement,
  fragment: Fragment,
  values: readonly Value[],
): Planned<F> | undefined {
  const { node } = statement
  if (!('ExecuteStmt' in node)) return undefined
  const name = node.ExecuteStmt.name!
  if (!preparedStatement(session, name).isQuery) return undefined
  const make = (): Planned<F> => {
    const prepared = session.extended.preparedQuery(name)
    const parameters = executeParameters(session, node.ExecuteStmt, prepared.parameterTypes, statement, values)
    return { prepared, fragment, again: make, parameters }
  }
  return make()
}
function inText<T>(fragment: Fragment, work: () => T): T {
  try {
    return work()
  } catch (error) {
    throw inQuery(error, fragment)
  }
}

// ── Running ────────────────────────────────────────────────────────────────────────────────────────────────────

/** The row of a look-up by a whole key, at once; 'more': the query is no such thing, or has to wait. */
export function quickRow(frame: Frame, { prepared }: Planned, parameters: readonly Value[]): Row | undefined | 'more' {
  const { session } = frame
  const { point, unpopulated } = prepared
  if (point === undefined || unpopulated !== undefined) return 'more'
  const txn = session.transaction.ensure()
  if (txn.hasBeneath) return 'more'
  for (const { target, mode } of locksOf(session, prepared, parameters))
    if (txn.lockTarget(target, mode, 'skip') === false) return 'more'
  if (frame.isVolatile || !txn.hasBegun) txn.beginStatement()
  session.transaction.refuseReplaced(prepared.relationsUsed)
  return session.runner.lookUp(point, txn, parameters)
}

/** How a query's rows are taken. */
export interface Demand {
  /** PostgreSQL fetches from it, and errors do not show its text. */
  readonly isCursor?: boolean
  /** It never has to start over (`runsOnDemand`), so even rows that it locks are not held back. */
  readonly isLazy?: boolean
  /** A query that changes no rows stops after this many. */
  readonly wanted?: number
  /** The first rows may be all that is taken. */
  readonly mayStop?: boolean
}

/**
 * Rows, and what they wait for; returns how many rows were given or changed. `given`, its parameters, may change while it runs.
 * `planned` is what `locked` has given.
 */
export function* queryRows<F extends Asking>(
  frame: F,
  planned: Planned<F>,
  given: readonly Value[],
  {
    isCursor = false,
    isLazy = false,
    wanted = Number.POSITIVE_INFINITY,
    mayStop = Number.isFinite(wanted),
  }: Demand = {},
): Steps {
  const { session } = frame
  const parameters = planned.parameters ?? given
  let prepared = fittedTo(session, planned.prepared, parameters)
  if (mayStop) prepared = forFirstRows(session, prepared, parameters)
  const { writes, command, outerSlots } = prepared.planned
  refuseUnpopulated(prepared)
  const txn = session.transaction.ensure()
  if (frame.isVolatile || !txn.hasBegun) txn.beginStatement()
  else if (writes.length > 0 || command !== 'select') throw inQuery(notVolatile(command), planned.fragment)
  session.transaction.refuseReplaced(prepared.relationsUsed)
  if (writes.length > 0 && session.transaction.readOnly) refuseReadOnly(session.catalog, prepared.query, writes)
  const mark = (writes.length > 0 && !isLazy) || prepared.suspends ? session.transaction.statementMark() : undefined
  const caller = { context: isCursor ? undefined : contextOf(planned.fragment) }
  const { suspensions, nextWrite } = session.runner
  const settings = session.settings.mark()
  const outset = session.runner.outset()
  if (mark !== undefined) session.runner.beforeWrite(mark)
  const { position } = suspensions
  for (;;) {
    const x = session.runner.newExecution(txn, outerSlots, parameters)
    const steps = runPlan(prepared.operator, x, session.tablesInUse.begin(prepared.planned))
    const go = () => inside(session, caller, () => steps.next())
    const held: RowBatch[] = []
    let count = 0
    try {
      for (let step = go(); !step.done; step = go()) {
        if (step.value instanceof Pause) {
          const { promise } = step.value
          if (promise === undefined) yield step.value
          else yield* waitFor(session, promise)
        } else {
          count += step.value.length
          // What writes may have to be run again: its rows wait.
          if (mark === undefined) yield step.value
          else held.push(step.value)
          if (count >= wanted && !modifies(prepared.planned.plan)) break
        }
      }
      if (mark !== undefined) {
        // Any other reads by the view of its caller, which goes on hiding what it has written.
        if (frame.isVolatile) txn.hideFrom(undefined)
        yield* held
      }
      return prepared.fields === undefined ? x.affected : count
    } catch (thrown) {
      if (!(thrown instanceof Suspend) || (mark === undefined && count > 0)) throw thrown
      if (!session.runner.returnTo(outset)) throw unlessSuspend(thrown)
      // Something waits where nothing can: the statement runs again afterwards.
      yield* waitFor(session, thrown.promise)
      if (nextWrite.before !== undefined) session.transaction.restart({ ...nextWrite.before, settings })
      suspensions.rewind(position)
    } finally {
      steps.return(undefined)
    }
  }
}

const notVolatile = (command: string) =>
  sqlError(
    '0A000',
    `${command === 'select' ? 'SELECT FOR UPDATE/SHARE' : command.toUpperCase()} is not allowed in a non-volatile function`,
  )

/** Locks a query's tables as for any statement. After a wait it is planned again, and may have other columns than before. */
export function* locked<F extends Asking>(
  frame: F,
  planned: Planned<F>,
  given: readonly Value[],
): Generator<Pause, Planned<F>, undefined> {
  const { session } = frame
  const { prepared, parameters = given } = planned
  const txn = session.transaction.ensure()
  let waited = false
  for (const { target, mode } of locksOf(session, prepared, parameters)) {
    const granted = txn.lockTarget(target, mode, 'wait')
    if (granted instanceof Promise) yield* waitFor(session, granted)
    waited ||= granted instanceof Promise
  }
  if (!waited) return planned
  renew(frame)
  const anew = { ...planned, prepared: planned.again(frame).prepared }
  // A new plan may reach other tables, which have to be locked in their turn.
  return anew.prepared.catalogVersion === prepared.catalogVersion ? anew : yield* locked(frame, anew, given)
}

/** Utilities that can end without a wait. */
const AT_ONCE: ReadonlySet<string> = new Set([
  ...[
    'VariableSetStmt',
    'VariableShowStmt',
    'ConstraintsSetStmt',
    'DiscardStmt',
    'CheckPointStmt',
    'DropTableSpaceStmt',
  ],
  ...['NotifyStmt', 'ListenStmt', 'UnlistenStmt', 'ClosePortalStmt', 'ExecuteStmt', 'DeallocateStmt'],
])

/** Runs a utility statement; gives its rows, those of EXPLAIN, SHOW and EXECUTE. */
export function* utilityRows(
  frame: Asking,
  { utility, fragment }: UtilityText,
  parameters: readonly Value[],
): Generator<
  Pause,
  { readonly rows: readonly Row[]; readonly fields: readonly Field[]; readonly tag: string },
  undefined
> {
  const { session } = frame
  if (utility.tag === 'TransactionStmt') throw sqlError('0A000', 'unsupported transaction command in PL/pgSQL')
  if (!frame.isVolatile && utility.readsAsCaller !== true) throw notVolatile(commandOf(utility.tag))
  const { node } = utility
  if ('CopyStmt' in node && node.CopyStmt.filename === undefined)
    throw sqlError('0A000', 'cannot COPY to/from client in PL/pgSQL')
  // Once begun, it would go on after its statement has failed.
  if (session.mustAnswer && !AT_ONCE.has(utility.tag)) yield* refuseToWait()
  const rows: Row[] = []
  const catalogs: Catalog[] = []
  let fields: readonly Field[] = []
  let tag: string
  const sink = {
    ...silentSink(session, 'PL/pgSQL'),
    fields: (given: readonly Field[]) => void (fields = given),
    row: (row: Row) => {
      rows.push([...row])
      catalogs.push(session.catalog.steady())
    },
  }
  const leave = keepCallers(session, frame.isTop === true, fragment === undefined ? [] : [contextOf(fragment)])
  try {
    const running = keepingScope(session, () =>
      session.runner.runInside({ ...utility, transitions: frame.transitions }, parameters, sink),
    )
    tag = running instanceof Promise ? yield* ownWork(session, running) : running
    // It has a fresh slice now, though it may have waited for nothing: a loop of DDL would never let others in.
    if (running instanceof Promise && crowded()) yield SLICE_OVER
  } catch (thrown) {
    throw fragment === undefined ? toSqlError(thrown) : inQuery(toSqlError(thrown), fragment)
  } finally {
    leave()
    renew(frame)
  }
  // Others have had their turns since the rows were given.
  const types = fields.map(({ type }) => type.oid)
  const asNow = (row: Row, i: number): Row =>
    carriedRow({ catalog: catalogs[i]!, types }, frame.generation.catalog, row, session.context)
  return { rows: rows.map(asNow), fields, tag }
}

export const commandOf = (tag: string): string =>
  tag
    .replace(/^CreateStmt$/, 'CreateTableStmt')
    .replace(/^VariableShowStmt$/, 'ShowStmt')
    .replace(/Stmt$/, '')
    .replaceAll(/(?<=[a-z])(?=[A-Z])/g, ' ')
    .toUpperCase()

export function* ownWork<T>(session: Backend, promise: Promise<T>): Generator<Pause, T, undefined> {
  for (const steps = waitFor(session, promise); ;) {
    const { value, done } = steps.next()
    if (done) return value
    yield new OwnWork(value.promise)
  }
}

/** The caller refuses the pause, so that no EXCEPTION clause takes it for a failure of the statement itself. */
export function* refuseToWait(): Generator<Pause, never, undefined> {
  yield new OwnWork(Promise.resolve())
  throw cannotWait()
}
