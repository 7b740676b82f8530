/**
 * Functions and procedures written in SQL (PostgreSQL 15 manual, 38.5). Their statements are bound and planned at the
 * first call and kept while the catalog stays the same.
 *
 *     function    inside an expression or in FROM: a plan in the calling statement's own snapshot, one step after the other; what
 *                 has to wait is handed up among the rows
 *     procedure   CALL: statements like those of a client, each with a snapshot of its own
 *
 * A volatile function sees what the transaction has written before, its own statements' included; the statement that calls it
 * does not see what it writes.
 */

import type { Node } from '@pgsql/types'
import type { Oid } from '../../storage/keys/brand.ts'
import { type BindContext, bind, bindRoutineResult, type RoutineResult } from '../binder/binder.ts'
import { lookupsIn, namesIn, statementsOf, withOwnLookups } from '../binder/routine-body.ts'
import type { FunctionRow } from '../catalog/catalog.ts'
import { carriedRow, originOf } from '../catalog/types/carried.ts'
import { hasEffects } from '../executor/effects.ts'
import { runPlan } from '../executor/executor.ts'
import { RowStore } from '../executor/memory/row-store.ts'
import { Pause, type Steps } from '../executor/operator.ts'
import type { Query } from '../plan/query.ts'
import type { Backend } from '../session/backend.ts'
import type { Sink } from '../session/session.ts'
import {
  bindContext,
  carriedOver,
  fittedTo,
  hasSamePolicies,
  locksOf,
  makeStatement,
  type PreparedQuery,
  planQuery,
  type Reading,
  refuseReadOnly,
  refuseUnpopulated,
  type Statement,
  toLast,
} from '../session/statement.ts'
import { forFirstRows } from '../session/utilities/cursor-plans.ts'
import { withInterludes } from '../types/deadline.ts'
import { sqlError } from '../types/error.ts'
import type { CallInfo } from '../types/function.ts'
import { OID } from '../types/oids.ts'
import { RecordValue, type Row, type Value } from '../types/value.ts'
import { type Caller, inside } from './context.ts'
import { formulaOf } from './formulas.ts'
import { argumentsUnder, resultFrom } from './passing.ts'
import { overValues } from './plpgsql/expressions.ts'
import { generationOf } from './plpgsql/generation.ts'
import { utilityRows } from './plpgsql/queries.ts'
import { checkExecute, keepingScope, scopeOf } from './rights.ts'
import { silentSink } from './silent-sink.ts'

/** A function for one choice of argument types. */
interface Routine {
  readonly row: FunctionRow
  readonly catalogVersion: number
  readonly settingsEpoch: number
  /** Where literals such as 'today' have read the clock: what it said. */
  readonly readAt: Reading['transactionTimestamp'] | undefined
  readonly path: readonly Oid[]
  /** Without a plan: a statement that is no query. */
  readonly statements: readonly { readonly statement: Statement; readonly prepared: PreparedQuery | undefined }[]
  readonly result: RoutineResult
  /** Its last statement is a SELECT with side effects. In FROM it runs to its end before the caller gets a row, as in PostgreSQL. */
  readonly actsForRows: boolean
  runs: number
  /** From the run after which it pays, where there is one (formulas.ts). */
  formula: ((values: Row) => Value) | undefined
}

const kept = new WeakMap<Backend, Map<string, Routine>>()
const KEPT_MAX = 500
/** After so many new ones, those of other catalogs go: each holds its own alive. */
const SWEPT_EVERY = 16
const FORMULA_AFTER_RUNS = 30
/** Where one has a formula: what was called there last. */
const lastCalled = new WeakMap<CallInfo, { readonly session: Backend; readonly routine: Routine }>()

// ── The body ───────────────────────────────────────────────────────────────────────────────────────────────────

/** Parameters by position and by name. */
export function routineContext(
  session: Backend,
  row: FunctionRow,
  source: string,
  types: readonly Oid[],
  collation?: Oid,
): BindContext {
  return {
    ...bindContext(session, source, types, true),
    ...lookupsIn(row),
    routine: { ...namesIn(row), collation },
  }
}

const statementOf = (row: FunctionRow, node: Node, source: string, types: readonly Oid[]): Statement => ({
  ...makeStatement(node, source, source, types),
  routine: namesIn(row),
})

/** Refuses what no function's statement may be. */
function checkStatement(node: Node): void {
  if ('TransactionStmt' in node) {
    const { kind } = node.TransactionStmt
    const word = kind?.replace('TRANS_STMT_', '').replace('ROLLBACK_TO', 'ROLLBACK TO SAVEPOINT') ?? 'TRANSACTION'
    throw sqlError('0A000', `${word} is not allowed in an SQL function`)
  }
  if ('CopyStmt' in node && node.CopyStmt.filename === undefined)
    throw sqlError('0A000', 'cannot COPY to/from client in an SQL function')
}

/** Plans one statement; the last one's columns as the function returns them. */
function prepareStatement(
  session: Backend,
  row: FunctionRow,
  statement: Statement,
  types: readonly Oid[],
  returns: Oid | undefined,
  call?: CallInfo,
): { readonly prepared: PreparedQuery; readonly result: RoutineResult } {
  const b = withOwnLookups(routineContext(session, row, statement.source, types, call?.collation), row)
  let result: RoutineResult = { kind: 'void' }
  const prepared = toLast(session, () => {
    let query: Query = bind(b, statement.node)
    if (returns !== undefined) {
      const final = bindRoutineResult(b, row, types, returns, query, call?.columns)
      query = final.query ?? query
      result = final.result
    }
    return planQuery(session, b, query, true)
  })
  return { prepared, result }
}

function holds(known: Routine, session: Backend, row: FunctionRow): boolean {
  const { catalog } = session
  return (
    known.catalogVersion === catalog.version &&
    known.settingsEpoch === session.settings.epoch &&
    (known.readAt === undefined || known.readAt === session.context.transactionTimestamp) &&
    known.path === session.searchPath &&
    known.row === row &&
    (!catalog.hasRowSecurity ||
      known.statements.every(({ prepared }) => prepared === undefined || hasSamePolicies(prepared, session)))
  )
}

function routineOf(session: Backend, row: FunctionRow, types: readonly Oid[], returns: Oid, call: CallInfo): Routine {
  const { columns: listed, collation = '' } = call
  let all = kept.get(session)
  if (all === undefined) kept.set(session, (all = new Map()))
  const key = `${row.oid} ${types.join(',')} ${returns} ${collation} ${listed?.flatMap(({ type, typmod }) => [type, typmod]).join(',')}`
  const known = all.get(key)
  const { catalog, searchPath } = session
  if (known !== undefined && holds(known, session, row)) return known
  const { nodes, source } = statementsOf(session.strings, session.catalog, row)
  let result: RoutineResult = { kind: 'void' }
  const statements = nodes.map((node, i) => {
    checkStatement(node)
    const statement = statementOf(row, node, source, types)
    const isLast = i === nodes.length - 1
    if (!statement.isQuery) {
      if (isLast) bindRoutineResult(routineContext(session, row, source, types), row, types, returns, undefined)
      return { statement, prepared: undefined }
    }
    const before = known?.row === row ? known.statements[i] : undefined
    const carried = before?.statement.source === source && before.prepared && carriedOver(session, before.prepared)
    const ready = carried
      ? { prepared: carried, result: known!.result }
      : prepareStatement(session, row, statement, types, isLast ? returns : undefined, call)
    const { query } = ready.prepared
    if (row.volatility !== 'v' && (query.command !== 'select' || ready.prepared.planned.writes.length > 0))
      throw sqlError(
        '0A000',
        `${query.command === 'select' ? 'SELECT FOR UPDATE/SHARE' : query.command.toUpperCase()} is not allowed in a non-volatile function`,
      )
    if (isLast) ({ result } = ready)
    return { statement, prepared: ready.prepared }
  })
  if (nodes.length === 0) bindRoutineResult(routineContext(session, row, source, types), row, types, returns, undefined)
  const last = statements.at(-1)?.prepared?.planned
  const routine: Routine = {
    row,
    catalogVersion: catalog.version,
    settingsEpoch: session.settings.epoch,
    readAt: statements.some(({ prepared }) => prepared?.once) ? session.context.transactionTimestamp : undefined,
    path: searchPath,
    statements,
    result,
    actsForRows:
      row.returnsSet && row.volatility === 'v' && last?.command === 'select' && hasEffects(last.plan, catalog),
    runs: 0,
    formula: undefined,
  }
  if (all.size >= KEPT_MAX) all.clear()
  if (!all.has(key) && all.size % SWEPT_EVERY === 0)
    for (const [name, each] of all) if (each.catalogVersion !== catalog.version) all.delete(name)
  all.set(key, routine)
  return routine
}

// ── Functions ──────────────────────────────────────────────────────────────────────────────────────────────────

/** The value by the function's formula, if an earlier call at this place has found one. */
export function byFormula(
  session: Backend,
  row: FunctionRow,
  call: CallInfo,
  given: readonly Value[],
): Iterable<Value> | undefined {
  const last = lastCalled.get(call)
  if (last?.session !== session || !holds(last.routine, session, row)) return undefined
  if (session.settings.quick.trackFunctions === 'all') return undefined
  return computed(session, last.routine, call, given)
}

function* computed(session: Backend, { row, formula }: Routine, call: CallInfo, given: readonly Value[]) {
  checkExecute(session, row)
  const { catalog } = session
  const args = argumentsUnder(catalog, call, given)
  yield inside(session, new SqlCaller(row, 1), () => resultFrom(catalog, call, formula!(args)))
}

function compileFormula(session: Backend, { row, statements, result }: Routine, returns: Oid): Routine['formula'] {
  const prepared = statements.length === 1 ? statements[0]!.prepared : undefined
  const hasOwnScope = row.securityDefiner || (row.config?.length ?? 0) > 0
  if (prepared === undefined || hasOwnScope || row.returnsSet || result.kind !== 'value' || returns === RECORD)
    return undefined
  // The plan may have left a table out, whose lock and privileges count all the same.
  if (prepared.relationsUsed.size > 0) return undefined
  const formula = formulaOf(row, prepared.planned.plan, session.catalog)
  return formula && overValues(session, formula)('often')
}

/** The function's values, and what it waits for. */
export function* runSqlFunction(
  session: Backend,
  row: FunctionRow,
  call: CallInfo,
  given: readonly Value[],
): Generator<Value | Pause, void, undefined> {
  const declared = row.argTypes
  const types = declared.map((type, i) => (isConcrete(session, type) ? type : (call.argTypes[i] ?? type)))
  const returns = isConcrete(session, row.returnType) ? row.returnType : call.returnType
  const caller = new SqlCaller(row)
  const routine = inside(session, caller, () => routineOf(session, row, types, returns, call))
  if (++routine.runs === FORMULA_AFTER_RUNS) routine.formula = compileFormula(session, routine, returns)
  if (routine.formula !== undefined) lastCalled.set(call, { session, routine })
  const { statements } = routine
  let { result } = routine
  while (caller.at < statements.length) {
    const { statement, prepared: planned } = statements[caller.at++]!
    const isLast = caller.at === statements.length
    if (planned === undefined) {
      yield* utilitySteps(session, row, caller, statement, argumentsUnder(session.catalog, call, given))
      continue
    }
    let prepared = planned
    for (;;) {
      const locks = lockTables(session, prepared, argumentsUnder(prepared.catalog, call, given))
      const lock = () => inside(session, caller, () => locks.next())
      for (let step = lock(); !step.done; step = lock()) yield step.value
      // Until it had their locks, others could change its tables: also while the statements before it ran.
      session.transaction.refreshCatalog()
      if (prepared.catalogVersion === session.catalog.version) break
      const anew = () => prepareStatement(session, row, statement, types, isLast ? returns : undefined, call)
      const ready = inside(session, caller, anew)
      prepared = ready.prepared
      if (isLast) result = ready.result
    }
    const { catalog } = prepared
    const args = argumentsUnder(catalog, call, given)
    const fitted = fittedTo(session, prepared, args)
    const takesOne = isLast && !row.returnsSet && result.kind !== 'void'
    let steps = statementSteps(session, row, takesOne ? forFirstRows(session, fitted, args) : fitted, args)
    if (isLast && routine.actsForRows && call.columns !== undefined) steps = readAhead(session, steps)
    const next = () => steps.next()
    // The caller may stop at the first row, but what writes must end, with its checks and triggers: so the rows wait.
    const { query } = prepared
    const held: Row[] | undefined = query.command !== 'select' || query.ctes.some(writes) ? [] : undefined
    try {
      for (let step = inside(session, caller, next); !step.done; step = inside(session, caller, next)) {
        if (step.value instanceof Pause) {
          yield step.value
          continue
        }
        if (!isLast || result.kind === 'void') continue
        for (const values of step.value) {
          if (held !== undefined) {
            if (row.returnsSet || held.length === 0) held.push([...values])
            continue
          }
          yield inside(session, caller, () => resultFrom(catalog, call, resultOf(result, values, call)))
          if (!row.returnsSet) return
        }
      }
    } finally {
      steps.return(undefined)
    }
    if (held !== undefined)
      for (const values of held)
        yield inside(session, caller, () => resultFrom(catalog, call, resultOf(result, values, call)))
  }
  if (result.kind === 'void' && !row.returnsSet) yield VOID
}

const writes = ({ query }: Query['ctes'][number]): boolean => query.command !== 'select' || query.ctes.some(writes)

/** What is no query: its own statement, which the others were planned before. */
function* utilitySteps(
  session: Backend,
  { volatility }: FunctionRow,
  caller: Caller,
  utility: Statement,
  args: readonly Value[],
): Generator<Pause, void, undefined> {
  const asking = {
    session,
    isVolatile: volatility === 'v',
    generation: generationOf(session),
    transitions: undefined,
  }
  const steps = utilityRows(asking, { utility, fragment: undefined }, args)
  const next = () => steps.next()
  for (let step = inside(session, caller, next); !step.done; step = inside(session, caller, next)) yield step.value
}

/** SQL function "f" statement 2 */
class SqlCaller implements Caller {
  at: number
  readonly #row: FunctionRow
  constructor(row: FunctionRow, at = 0) {
    this.at = at
    this.#row = row
  }
  get context(): string {
    return `SQL function "${this.#row.name}" ${this.at === 0 ? 'during startup' : `statement ${this.at}`}`
  }
}
/** What a function that returns void gives when it is asked for a value. */
const VOID = null

const isConcrete = (session: Backend, type: Oid): boolean =>
  session.catalog.typeRow(type)?.kind !== 'p' || type === RECORD || type === VOID_TYPE
const RECORD = 2249
const VOID_TYPE = 2278

function resultOf(result: RoutineResult, values: Row, call: CallInfo): Value {
  if (result.kind !== 'row') {
    const [value = null] = values
    if (call.returnType === RECORD && call.columns !== undefined && value instanceof RecordValue)
      checkRecord(call.columns, value)
    return value
  }
  return new RecordValue(values, result.types, result.names)
}
/** A record that comes as one value is read by the columns that the query expects. */
function checkRecord(columns: NonNullable<CallInfo['columns']>, { types }: RecordValue): void {
  const isText = (type: Oid): boolean => type === OID.text || type === OID.varchar || type === OID.unknown
  const fits = (type: Oid, i: number): boolean =>
    type === columns[i]!.type || (isText(type) && isText(columns[i]!.type))
  if (types.length !== columns.length || !types.every(fits))
    throw sqlError('42804', 'function return row and query-specified return row do not match')
}

/** The locks of a statement's tables; yields what it has to wait for. */
function* lockTables(
  session: Backend,
  prepared: PreparedQuery,
  args: readonly Value[],
): Generator<Pause, void, undefined> {
  const txn = session.transaction.ensure()
  if (session.transaction.readOnly) refuseReadOnly(session.catalog, prepared.query, prepared.planned.writes)
  for (const { target, mode } of locksOf(session, prepared, args)) {
    const granted = txn.lockTarget(target, mode, 'wait')
    if (granted instanceof Promise) yield new Pause(granted)
  }
}

/** One statement of a function, in steps; each runs inside the calling statement, and sees what was committed before it. */
function* statementSteps(session: Backend, row: FunctionRow, prepared: PreparedQuery, args: readonly Value[]): Steps {
  const { planned, operator } = prepared
  refuseUnpopulated(prepared)
  const txn = session.transaction.ensure()
  if (row.volatility === 'v' || !txn.hasBegun) txn.beginStatement()
  session.transaction.refuseReplaced(prepared.relationsUsed)
  if (planned.writes.length > 0) session.runner.beforeWrite(session.transaction.statementMark())
  const x = session.runner.newExecution(txn, planned.outerSlots, args)
  const steps = runPlan(operator, x, session.tablesInUse.begin(planned))
  try {
    for (;;) {
      const step = withInterludes(() => steps.next(), false)
      if (step.done) return
      yield step.value
    }
  } finally {
    steps.return(undefined)
  }
}

function* readAhead(session: Backend, steps: Steps): Steps {
  const store = new RowStore(session.runner.newExecution(session.transaction.ensure(), 0, []))
  try {
    for (const step of steps) {
      if (step instanceof Pause) yield step
      else store.add(step)
    }
    yield* store.batches()
  } finally {
    store.close()
  }
}

// ── Procedures ─────────────────────────────────────────────────────────────────────────────────────────────────

/** Runs a procedure's statements; gives the values of its OUT parameters. */
export async function runSqlProcedure(
  session: Backend,
  row: FunctionRow,
  given: readonly Value[],
): Promise<Row | undefined> {
  const { runner } = session
  const types = row.argTypes
  const origin = originOf(session.catalog, types)
  const scope = scopeOf(session, row)
  const { nodes, source } = statementsOf(session.strings, session.catalog, row)
  let out: Row | undefined
  const caller = new SqlCaller(row)
  try {
    for (const node of nodes) {
      const at = ++caller.at
      checkStatement(node)
      const isLast = at === nodes.length
      const statement = statementOf(row, node, source, types)
      const rows: Row[] = []
      const sink: Sink = { ...silentSink(session), row: (values) => void rows.push([...values]) }
      session.transaction.refreshCatalog()
      if (!statement.isQuery) {
        const start = () =>
          runner.runStatement(statement, carriedRow(origin, session.catalog, given, session.context), sink, true, true)
        await runner.apart(() => scope(() => keepingScope(session, start)))
        continue
      }
      const prepare = () => prepareStatement(session, row, statement, types, isLast ? row.returnType : undefined)
      const binding = runner.apart(() => runner.restartable(() => scope(prepare)))
      const ready = binding instanceof Promise ? await binding : binding
      const again = (): PreparedQuery => ({ ...scope(prepare).prepared, again })
      const args = carriedRow(origin, ready.prepared.catalog, given, session.context)
      const run = () =>
        runner.runQuery(statement, { ...fittedTo(session, ready.prepared, args), again }, args, sink, false)
      await runner.apart(() => scope(() => keepingScope(session, run)))
      if (isLast && ready.result.kind === 'row') out = rows[0] ?? ready.result.types.map(() => null)
      else if (isLast && ready.result.kind === 'value') out = rows[0] ?? [null]
    }
  } catch (error) {
    throw inside(session, caller, () => {
      throw error
    })
  }
  return out
}
