/**
 * Running statements. What only reads streams its rows; what writes runs to its end first, since it may have to be run again:
 *
 *     lock tables → snapshot → steps ─┬─ rows                → sink, as the client takes them
 *                                     ├─ Pause               → wait for its promise, go on
 *                                     └─ Suspend             → wait, take the statement back, run again
 *
 * Binding and utility statements call functions too (a domain's check, an index's expression): `restartable` does the same for them.
 */

import type { Oid } from '../../storage/keys/brand.ts'
import type { ReadView, TableLockMode, Txn } from '../../storage/kv/kv.ts'
import { relationLock } from '../catalog/lock-names.ts'
import { refuseRestricted } from '../catalog/privileges/privileges.ts'
import { carriedRow, originOf } from '../catalog/types/carried.ts'
import { hasEffects, modifies } from '../executor/effects.ts'
import { runPlan } from '../executor/executor.ts'
import { outgrowsHeap, ownBytes } from '../executor/memory/memory.ts'
import { RowStore } from '../executor/memory/row-store.ts'
import {
  type Execution,
  type Instruments,
  type MutableRow,
  Pause,
  SLICE_OVER,
  type Step,
  type Steps,
} from '../executor/operator.ts'
import { Suspend, unlessSuspend, type Wait } from '../executor/suspend.ts'
import { shownBy } from '../executor/with.ts'
import type { TableLock } from '../plan/plan.ts'
import { Calls } from '../types/calls.ts'
import { withInterludes } from '../types/deadline.ts'
import { SqlError, sqlError } from '../types/error.ts'
import { checkHeapOften } from '../types/heap.ts'
import type { Value } from '../types/value.ts'
import type { Backend } from './backend.ts'
import { currentRow } from './current-row.ts'
import { PointExecution, type PointRead } from './point.ts'
import { commandTag, newPortal, type Portal, whileActive } from './portal.ts'
import type { Outset, Runs } from './runs.ts'
import { crowded, sliceOver } from './scheduler.ts'
import type { Format, MaybePromise, Sink } from './session.ts'
import {
  changedResult,
  fieldOf,
  fittedTo,
  isCurrent,
  locksOf,
  type PreparedQuery,
  prepareQuery,
  refuseFailed,
  refuseGiven,
  refuseReadOnly,
  refuseUnpopulated,
  type Statement,
  sameFields,
  waitsInPlace,
  withParameterTypes,
} from './statement.ts'
import { Suspensions } from './suspend.ts'
import { overThreads } from './threads/parallel.ts'
import type { Level } from './transaction.ts'
import { utilityFor } from './utility.ts'
import { WrittenAhead } from './written-ahead.ts'

const NO_FORMATS: readonly Format[] = []

/** What changes the session beyond the statement that a restricted operation belongs to. */
const UNRESTRICTED: Readonly<Record<string, string>> = {
  PrepareStmt: 'PREPARE',
  DeallocateStmt: 'DEALLOCATE',
  ListenStmt: 'LISTEN',
  UnlistenStmt: 'UNLISTEN',
  DiscardStmt: 'DISCARD',
  ClosePortalStmt: 'CLOSE',
}

/**
 * Utility statements that evaluate expressions, besides DDL (ddl/context.ts) and COPY FROM, which see to it themselves. True: it writes
 * by itself, and not only through the functions that it calls.
 */
const RESTARTABLE: Readonly<Record<string, boolean>> = {
  CallStmt: true,
  DoStmt: true,
  VacuumStmt: true,
  DeclareCursorStmt: false,
  ExecuteStmt: false,
  ExplainStmt: false,
  PrepareStmt: false,
}

/** Class 57: cancelled, or the session ends. */
const isInterrupt = (error: unknown): boolean => error instanceof SqlError && error.code.startsWith('57')

/** What is kept, then the error that it ended with. */
function* keptRows(store: RowStore, failure: { readonly error: unknown } | undefined): Steps {
  const reader = store.reader(true)
  for (let batch = reader.next(); batch !== undefined; batch = reader.next()) yield batch
  store.close()
  if (failure !== undefined) throw failure.error
}

/** Statements whose rows must be held back until they are complete. */
const mayRestart = ({ prepared, cursor }: Portal, session: Backend): boolean =>
  prepared!.suspends && (cursor === undefined || session.mustAnswer || !waitsInPlace(prepared!, session.catalog))

/** Statements that change nothing of what a portal reads. */
const LEAVE_PORTALS: ReadonlySet<string> = new Set([
  'TransactionStmt',
  'VariableSetStmt',
  'VariableShowStmt',
  'FetchStmt',
  'ClosePortalStmt',
  'DeallocateStmt',
])

const mayWrite = ({ planned, suspends }: PreparedQuery): boolean => planned.writes.length > 0 || suspends

export class Runner implements Runs {
  readonly #session: Backend
  /** nextval() locks its sequence for every row: the name is made and hashed once. */
  #lastLocked: { readonly relation: Oid; readonly target: string } | undefined
  #suspensions = new Suspensions()
  #pointExecution: PointExecution | undefined
  #writtenAhead: WrittenAhead | undefined
  doneOutside = 0
  objectPlaces: readonly number[] = []
  outsets = 0
  /** How many statements of functions run inside others. */
  #inside = 0
  /** The transaction before the first call of a function that cannot wait where it stands. */
  #beforeCalls: Level | undefined

  constructor(session: Backend) {
    this.#session = session
  }

  get suspensions(): Suspensions {
    return this.#suspensions
  }
  get hasCalled(): boolean {
    return this.#beforeCalls !== undefined
  }
  beforeCall(): void {
    this.#beforeCalls ??= this.#session.transaction.statementMark()
  }

  nextWrite: { before?: Level } = {}
  beforeWrite(mark: Level): void {
    this.nextWrite.before = mark
    this.nextWrite = {}
  }

  outset(): Outset {
    const { doneOutside, objectPlaces } = this
    return { number: ++this.outsets, doneOutside, objectPlaces, drawn: this.#session.sequences.drawn.head }
  }
  returnTo({ number, doneOutside, drawn, objectPlaces }: Outset): boolean {
    const { transaction, sequences } = this.#session
    if (doneOutside !== this.doneOutside || transaction.marked.some((each) => each.hasMovedSince?.(number)))
      return false
    sequences.drawn.returnTo(drawn)
    this.objectPlaces = objectPlaces
    return true
  }

  restartable<T>(work: () => MaybePromise<T>, writes = false): MaybePromise<T> {
    const { transaction, mustAnswer } = this.#session
    // The statement around it is the one to run again.
    if (mustAnswer) return work()
    const mark = writes ? transaction.statementMark() : undefined
    return this.#attempt(work, new Suspensions(), transaction.txn, mark)
  }

  #attempt<T>(
    work: () => MaybePromise<T>,
    suspensions: Suspensions,
    txn: Txn | undefined,
    mark: Level | undefined,
  ): MaybePromise<T> {
    this.#suspensions = suspensions
    this.#beforeCalls = undefined
    const outset = this.outset()
    const again = (error: unknown): Promise<T> => {
      const { transaction, waits } = this.#session
      // What has committed on its way cannot begin anew.
      const isPast = txn !== undefined && transaction.txn !== txn
      if (!(error instanceof Suspend) || isPast || !this.returnTo(outset)) throw unlessSuspend(error)
      const before = mark ?? this.#beforeCalls
      // At Parse or Bind: from now on it shows as active, and can be cancelled.
      if (!this.#session.running) this.#session.begin(this.#session.queryText, this.#session.sink)
      return waits.interruptible(error.promise, error.wait).then(() => {
        if (before !== undefined) transaction.restart(before)
        transaction.refreshCatalog()
        suspensions.rewind()
        return this.#attempt(work, suspensions, txn, mark)
      })
    }
    try {
      const result = work()
      return result instanceof Promise ? result.catch(again) : result
    } catch (error) {
      return again(error)
    }
  }

  suspend(start: () => unknown, wait: Wait, subject?: string): unknown {
    const { retry } = this.#session.context
    if (retry === undefined || this.#session.mustAnswer) return this.#suspensions.call(start, wait, subject)
    const calls = (retry.calls ??= new Calls())
    if (calls.knows('wait')) return calls.take()
    const { failure } = calls
    calls.failure = undefined
    if (failure !== undefined) throw failure.error
    const value = start()
    if (!(value instanceof Promise)) {
      calls.add(value)
      return value
    }
    this.#session.waits.await(
      value.then((result) => calls.record(result)),
      wait,
      (error) => {
        calls.failure = { error }
      },
    )
    throw SLICE_OVER
  }

  lockNow(relation: Oid, mode: TableLockMode): void {
    const { context, waits, transaction } = this.#session
    const retry = this.#session.mustAnswer ? undefined : context.retry
    const failure = retry?.calls?.failure
    if (failure !== undefined) {
      retry!.calls!.failure = undefined
      throw failure.error
    }
    if (this.#lastLocked?.relation !== relation)
      this.#lastLocked = { relation, target: relationLock(this.#session, relation) }
    const granted = transaction.ensure().lockTarget(this.#lastLocked.target, mode, 'wait')
    if (!(granted instanceof Promise)) return
    const ready = granted.then(() => transaction.refreshCatalog())
    if (retry === undefined) throw new Suspend(ready, 'Lock')
    const calls = (retry.calls ??= new Calls())
    waits.await(ready, 'Lock', (error) => {
      calls.failure = { error }
    })
    throw SLICE_OVER
  }

  runStatement(
    statement: Statement,
    parameters: readonly Value[],
    sink: Sink,
    simple: boolean,
    nested = false,
  ): MaybePromise<string> {
    this.#session.checkFailed(statement)
    const origin =
      statement.isQuery || parameters.length === 0 ? undefined : originOf(this.#session.catalog, statement.givenTypes)
    this.#session.ensureTransaction(statement.tag)
    this.#session.transaction.refreshCatalog()
    if (statement.isQuery) {
      const known = statement.prepared
      const prepared =
        known !== undefined && isCurrent(this.#session, statement, known)
          ? prepareQuery(this.#session, statement, parameters.length > 0)
          : this.restartable(() => prepareQuery(this.#session, statement, parameters.length > 0))
      return prepared instanceof Promise
        ? prepared.then((ready) => this.#runGiven(statement, ready, parameters, sink, simple))
        : this.#runGiven(statement, prepared, parameters, sink, simple)
    }
    const utility = utilityFor(statement.tag)
    if (utility === undefined)
      throw sqlError(
        '0A000',
        `${statement.tag
          .replace(/Stmt$/, '')
          .replaceAll(/(?<=[a-z])(?=[A-Z])/g, ' ')
          .toUpperCase()} is not supported`,
      )
    const unrestricted = UNRESTRICTED[statement.tag]
    if (unrestricted !== undefined) refuseRestricted(this.#session, `execute ${unrestricted}`)
    const { txn, hasCatalogChanges } = this.#session.transaction
    const followsWrites = txn?.hasWrites === true || hasCatalogChanges
    const session = this.#session
    const call = {
      // After a wait the statement is bound anew, under the catalog of then.
      get parameters() {
        return carriedRow(origin, session.catalog, parameters, session.context)
      },
      sink,
      simple,
      several: session.severalStatements && simple,
      nested,
      followsWrites,
    }
    const writes = RESTARTABLE[statement.tag]
    const run = () => utility.run(this.#session, statement, call)
    const start = writes === undefined ? run : () => this.restartable(run, writes)
    const waiting = nested || LEAVE_PORTALS.has(statement.tag) ? undefined : this.#keepSuspended(undefined)
    return waiting === undefined ? start() : waiting.then(start)
  }

  #runGiven(
    statement: Statement,
    prepared: PreparedQuery,
    parameters: readonly Value[],
    sink: Sink,
    simple: boolean,
  ): MaybePromise<string> {
    if (prepared.parameterTypes.length > parameters.length)
      throw sqlError('42P02', `there is no parameter $${parameters.length + 1}`)
    return this.runQuery(statement, prepared, parameters, sink, simple)
  }

  runInside(statement: Statement, parameters: readonly Value[], sink: Sink): MaybePromise<string> {
    return this.apart(() => this.runStatement(statement, parameters, sink, true, true), 1)
  }

  apart<T>(work: () => MaybePromise<T>, inside = 0): MaybePromise<T> {
    const suspensions = this.#suspensions
    const beforeCalls = this.#beforeCalls
    this.#inside += inside
    const done = (): void => {
      this.#suspensions = suspensions
      this.#beforeCalls = beforeCalls
      this.#inside -= inside
    }
    let result: MaybePromise<T>
    try {
      result = work()
    } catch (error) {
      done()
      throw error
    }
    if (result instanceof Promise) return result.finally(done)
    done()
    return result
  }

  runQuery(
    statement: Statement,
    prepared: PreparedQuery,
    parameters: readonly Value[],
    sink: Sink,
    simple: boolean,
  ): MaybePromise<string> {
    const portal: Portal = newPortal('', statement, parameters, NO_FORMATS, prepared)
    const result = this.runPortal(portal, 0, sink, simple)
    return result as MaybePromise<string>
  }

  runPortal(portal: Portal, maxRows: number, sink: Sink, announce = false): MaybePromise<string | undefined> {
    if (portal.name === '') return this.#runPortal(portal, maxRows, sink, announce)
    return whileActive(portal, this.#runPortal.bind(this, portal, maxRows, sink, announce))
  }

  #runPortal(portal: Portal, maxRows: number, sink: Sink, announce: boolean): MaybePromise<string | undefined> {
    if (portal.execution !== undefined || portal.done) return this.#rows(portal, maxRows, sink)
    return this.#whenLocked(portal, announce, () => {
      refuseFailed(portal.prepared!)
      refuseGiven(this.#session, portal.prepared!, portal.parameters)
      const { fields } = portal
      const tell = announce && fields !== undefined ? () => sink.fields(fields, NO_FORMATS) : undefined
      if (portal.prepared!.planned.command !== 'select') {
        const tag = this.#startPortal(portal, maxRows, sink, tell)
        const mayShow = announce && fields === undefined && portal.prepared!.query.ctes.length > 0 && this.#inside === 0
        if (!mayShow) return tag
        return tag instanceof Promise
          ? tag.then((done) => this.#show(portal, sink, done))
          : this.#show(portal, sink, tag)
      }
      tell?.()
      return this.#startPortal(portal, maxRows, sink)
    })
  }

  /** The rows of rules' SELECT actions come before the tag. As in PostgreSQL, only where no result was described beforehand. */
  #show({ execution }: Portal, sink: Sink, tag: string | undefined): string | undefined {
    for (const { columns, rows } of shownBy(execution!)) {
      sink.fields(
        columns.map((column) => fieldOf(this.#session.catalog, column)),
        NO_FORMATS,
      )
      for (const row of rows) sink.row(row)
    }
    return tag
  }

  openPortal(portal: Portal): MaybePromise<ReadView> {
    const open = (): ReadView => {
      const txn = this.#open(portal)
      const view = txn.switchView()
      view.hiddenFrom ??= txn.written
      return view
    }
    return this.#whenLocked(
      portal,
      false,
      () => (this.#keepSuspended(portal) ?? this.#safeSnapshot())?.then(open) ?? open(),
    )
  }

  /** It has its snapshot, and has read nothing yet. */
  #open(portal: Portal): Txn {
    const txn = this.#withSnapshot(portal)
    portal.execution = this.newExecution(txn, portal.prepared!.planned.outerSlots, portal.parameters)
    portal.steps = runPlan(portal.prepared!.operator, portal.execution)
    return txn
  }

  #withSnapshot({ statement, prepared }: Portal): Txn {
    const txn = this.#session.transaction.ensure()
    if (statement.readsAsCaller !== true || !txn.hasBegun) txn.beginStatement()
    this.#session.transaction.refuseReplaced(prepared!.relationsUsed)
    return txn
  }

  /** Locks its tables, then starts it; planned again when others have changed something. */
  #whenLocked<T>(portal: Portal, announce: boolean, start: () => MaybePromise<T>): MaybePromise<T> {
    const { transaction } = this.#session
    // A snapshot that will be kept is older than what is waited for.
    if (transaction.isolation !== 'read-committed' && !transaction.deferrable) this.#withSnapshot(portal)
    // The catalog may have changed between Bind and Execute.
    const isStale = portal.prepared!.catalogVersion !== this.#session.catalog.version
    const waiting = isStale ? this.#lockAnew(portal, announce) : this.#lockTables(portal)
    if (waiting === undefined) return start()
    const waited = (): MaybePromise<T> => {
      this.#session.transaction.refreshCatalog()
      if (portal.prepared!.catalogVersion === this.#session.catalog.version) return start()
      // Whoever held the lock has changed something: perhaps other tables are meant now, or other columns.
      const more = this.#lockAnew(portal, announce)
      return more === undefined ? start() : more.then(waited)
    }
    return waiting.then(waited)
  }

  #lockAnew(portal: Portal, announce: boolean): Promise<void> | undefined {
    // A utility has made this plan, and perhaps a table for its rows: all of that begins anew.
    if (portal.prepared!.again === undefined && portal.statement.prepared === undefined)
      throw new Suspend(Promise.resolve(), 'Lock')
    const binding = this.restartable(() => this.#underPathOf(portal, () => this.#prepareAgain(portal, announce)))
    const lock = () => this.#lockTables(portal)
    return binding instanceof Promise ? binding.then(lock) : lock()
  }

  /** Its names mean what they meant at Bind, whatever was set since. */
  #underPathOf({ searchPath }: Portal, work: () => void): void {
    const { settings } = this.#session
    const mark = settings.mark()
    if (searchPath !== undefined && searchPath !== settings.quick.searchPath)
      settings.set('search_path', searchPath, true, true)
    try {
      work()
    } finally {
      settings.undoTo(mark)
    }
  }

  #prepareAgain(portal: Portal, announce: boolean): void {
    const { again, fields, parameterTypes, catalog } = portal.prepared!
    const prepared = again?.() ?? withParameterTypes(this.#session, portal.statement, parameterTypes).prepared!
    if (!announce && again === undefined && !sameFields(prepared.fields, fields)) throw changedResult()
    const given = originOf(catalog, parameterTypes)
    portal.parameters = carriedRow(given, prepared.catalog, portal.parameters, this.#session.context)
    portal.prepared = prepared
    portal.fields = prepared.fields
  }

  /**
   * A suspended portal goes on with what it would have read when it was begun: the rest of its rows is read before another
   * statement takes a snapshot, or writes. One that is only bound is read before a write. Cursors of DECLARE see to that themselves.
   * `next`: undefined for a utility.
   */
  #keepSuspended(next: Portal | undefined): Promise<void> | undefined {
    // The one that calls the function is not suspended: it runs.
    if (this.#inside > 0) return undefined
    for (const portal of this.#session.portals.values()) {
      const { steps, done, kept, cursor, prepared } = portal
      if (portal === next || done || portal.isBroken) continue
      if (kept !== undefined || cursor !== undefined || prepared === undefined) continue
      if (steps !== undefined) return this.#keepRest(portal, steps).then(() => this.#keepSuspended(next))
      const onlyReads =
        !mayWrite(prepared) &&
        prepared.unpopulated === undefined &&
        !hasEffects(prepared.planned.plan, this.#session.catalog)
      if (onlyReads && (next === undefined || mayWrite(next.prepared!)))
        return Promise.resolve(this.#whenLocked(portal, false, () => this.#open(portal))).then(() =>
          this.#keepSuspended(next),
        )
    }
    return undefined
  }

  async #keepRest(portal: Portal, steps: Steps): Promise<void> {
    // The query closes its own files when it ends.
    const store = (portal.kept = new RowStore({ ...portal.execution!, kept: new Map() }))
    let failure: { readonly error: unknown } | undefined
    try {
      for (let step = steps.next(); !step.done; step = steps.next()) {
        if (step.value instanceof Pause) await this.#session.waits.pause(step.value)
        else store.add(step.value)
      }
    } catch (error) {
      steps.return(undefined)
      if (isInterrupt(error)) throw error
      failure = { error }
    }
    portal.steps = keptRows(store, failure)
  }

  #startPortal(portal: Portal, maxRows: number, sink: Sink, ended?: () => void): MaybePromise<string | undefined> {
    const waiting = this.#keepSuspended(portal) ?? this.#safeSnapshot()
    return waiting === undefined
      ? this.#beginPortal(portal, maxRows, sink, ended)
      : waiting.then(() => this.#beginPortal(portal, maxRows, sink, ended))
  }

  /** A SERIALIZABLE READ ONLY DEFERRABLE transaction waits before it begins, and then neither fails nor makes others fail. */
  #safeSnapshot(): Promise<void> | undefined {
    const { transaction, waits } = this.#session
    if (!transaction.deferrable || !transaction.readOnly || transaction.isolation !== 'serializable') return undefined
    const waiting = transaction.ensure().beginSafely()
    return waiting === undefined ? undefined : waits.interruptible(waiting, 'IPC')
  }

  #beginPortal(portal: Portal, maxRows: number, sink: Sink, ended?: () => void): MaybePromise<string | undefined> {
    portal.prepared = fittedTo(this.#session, portal.prepared!, portal.parameters)
    const { planned } = portal.prepared
    refuseUnpopulated(portal.prepared)
    if (planned.writes.length > 0 && this.#session.transaction.readOnly)
      refuseReadOnly(this.#session.catalog, portal.prepared.query, planned.writes)
    const { transaction } = this.#session
    this.#session.statementStart = this.#session.queryStart
    this.#session.lastQuery = portal.prepared
    const { point } = portal.prepared!
    if (
      point !== undefined &&
      maxRows === 0 &&
      this.#hasOnlyLocks &&
      transaction.block === 'implicit' &&
      transaction.isolation === 'read-committed' &&
      portal.instruments === undefined
    ) {
      return this.#point(portal, point, sink)
    }
    const txn = this.#withSnapshot(portal)
    this.#suspensions = new Suspensions()
    if (planned.writes.length > 0 || mayRestart(portal, this.#session)) return this.#toEnd(portal, maxRows, sink, ended)
    portal.execution = this.newExecution(txn, planned.outerSlots, portal.parameters, portal.instruments)
    // Who takes rows in portions may do anything in between, and a function cannot always wait for another thread.
    const isAlone = maxRows === 0 && portal.cursor === undefined && this.#inside === 0
    portal.steps = this.#steps(portal, isAlone ? overThreads(this.#session, portal.prepared!) : undefined)
    return this.#rows(portal, maxRows, sink)
  }

  /** At most: so it is in a pipeline of look-ups. */
  get #hasOnlyLocks(): boolean {
    const { txn, hasCatalogChanges } = this.#session.transaction
    return txn === undefined || (!txn.hasBegun && !txn.hasWrites && !hasCatalogChanges && this.#inside === 0)
  }

  #steps({ prepared, execution }: Portal, operator = prepared!.operator): Steps {
    return runPlan(operator, execution!, this.#session.tablesInUse.begin(prepared!.planned))
  }

  #point(portal: Portal, point: PointRead, sink: Sink): string {
    const x = (this.#pointExecution ??= new PointExecution(this.#session))
    x.parameters = portal.parameters
    portal.done = true
    const row = point(x, x.get)
    if (row === undefined) return 'SELECT 0'
    sink.row(row)
    portal.sent = 1
    return 'SELECT 1'
  }

  lookUp(point: PointRead, txn: Txn, parameters: readonly Value[]): MutableRow | undefined {
    const x = (this.#pointExecution ??= new PointExecution(this.#session))
    const outer = x.parameters
    x.parameters = parameters
    try {
      return point(x, (key) => txn.get(key))
    } finally {
      x.parameters = outer
    }
  }

  newExecution(txn: Txn, outerSlots: number, parameters: readonly Value[], instruments?: Instruments): Execution {
    const session = this.#session
    session.takeTurn()
    return {
      txn,
      catalog: this.#session.catalog,
      shownCatalog: session.transaction.shownCatalog,
      context: this.#session.context,
      parameters,
      outer: new Array<Value>(outerSlots).fill(null),
      kept: new Map(),
      affected: 0,
      workMemBytes: this.#session.settings.quick.workMemBytes,
      spillBytesMax: this.#session.settings.quick.spillBytesMax,
      spilled: this.#spilled,
      sliceOver: this.#sliceOver,
      crowded,
      mayPause: false,
      stoppedBy: undefined,
      instruments,
      deferred: this.#session.deferred,
      currentOf: (cursor, table) => currentRow(session.portals, cursor, table, session.catalog, txn),
      vectors: this.#session.server.vectors,
      vectorSettings: this.#session.settings.vector,
      counters: this.#session.tracked,
      changes: this.#session.changes,
      refuseMoved: session.transaction.refuseMoved,
      moved: session.transaction.moved,
    }
  }

  readonly #spilled = (path: string, bytes: number): void => {
    if (bytes >= this.#session.settings.quick.logSpilledBytes) this.#session.log.spilled(path, bytes)
  }

  readonly #sliceOver = (): boolean => {
    if (!sliceOver()) return false
    this.#session.checkInterrupts()
    checkHeapOften()
    return true
  }

  /** Streams rows of a statement that only reads. */
  #rows(portal: Portal, maxRows: number, sink: Sink): MaybePromise<string | undefined> {
    let left = maxRows === 0 ? Number.POSITIVE_INFINITY : maxRows
    const before = portal.sent
    const { nextWrite } = this
    const settings = this.#session.settings.mark()
    const outset = this.outset()
    // A cursor goes on among another statement's waits.
    const suspensions = this.#suspensions
    const { position } = suspensions
    const lasting = this.#session.transaction.lasting.count
    // A client is shown labels and rows as their types are by now. A utility that takes the rows goes by the query's catalog.
    const origin = sink === this.#session.sink ? portal.prepared?.origin : undefined
    const emit = (): void =>
      withInterludes(() => {
        const now = origin && this.#session.catalog
        while (portal.pendingAt < portal.pending.length && left > 0) {
          const row = portal.pending[portal.pendingAt++]!
          sink.row(now === undefined ? row : carriedRow(origin, now, row, this.#session.context))
          portal.sent++
          left--
        }
      })
    // A statement that is ended while it waits leaves no scan and no file open.
    const broken = (error: unknown): never => {
      portal.steps?.return(undefined)
      throw error
    }
    // Without a row sent it begins anew.
    const again = (error: unknown): MaybePromise<string | undefined> => {
      if (!(error instanceof Suspend) || portal.sent > 0 || !this.returnTo(outset)) return broken(unlessSuspend(error))
      return this.#session.waits.interruptible(error.promise, error.wait).then(() => {
        if (nextWrite.before !== undefined) this.#session.transaction.restart({ ...nextWrite.before, settings })
        this.#session.transaction.lasting.undoTo(lasting)
        suspensions.rewind(position)
        // Subqueries' answers would spare calls that have been taken back.
        portal.execution!.kept.clear()
        portal.steps = this.#steps(portal)
        return go()
      })
    }
    const go = (): MaybePromise<string | undefined> => {
      for (;;) {
        emit()
        if (portal.pendingAt < portal.pending.length) return undefined
        if (left <= 0 && maxRows > 0) return undefined
        if (portal.done) return this.#tag(portal, before)
        let step: IteratorResult<Step, void>
        try {
          step = portal.steps!.next()
        } catch (error) {
          return again(error)
        }
        if (step.done) {
          portal.done = true
          return this.#tag(portal, before)
        }
        if (step.value instanceof Pause) return this.#session.waits.pause(step.value).then(go, broken)
        portal.pending = step.value
        portal.pendingAt = 0
        emit()
        const slow = sink.flow()
        if (slow !== undefined) return this.#session.waits.interruptible(slow, 'Client').then(go, broken)
      }
    }
    return go()
  }

  /** Runs a statement that may have to be run again to its end, then gives its rows. */
  #toEnd(portal: Portal, maxRows: number, sink: Sink, ended?: () => void): MaybePromise<string | undefined> {
    const mark = this.#session.transaction.statementMark()
    const outset = this.outset()
    let rows: Portal['pending']
    let bytes: number
    /** What the heap cannot hold, where all rows are taken at once. Its file outlives the plan's. */
    let rest: RowStore | undefined
    const start = (): void => {
      rows = []
      bytes = 0
      portal.instruments?.clear()
      portal.execution = this.newExecution(
        this.#session.transaction.ensure(),
        portal.prepared!.planned.outerSlots,
        portal.parameters,
        portal.instruments,
      )
      portal.steps = this.#steps(portal)
      this.#suspensions.rewind()
    }
    const done = (): MaybePromise<string | undefined> => {
      ended?.()
      if (
        maxRows > 0 &&
        rows.length > maxRows &&
        portal.execution!.txn.savepoint().writes > mark.kv.writes &&
        !modifies(portal.prepared!.planned.plan)
      )
        (this.#writtenAhead ??= new WrittenAhead(this.#session)).note(portal)
      portal.pending = rows
      portal.pendingAt = 0
      portal.done = rest === undefined
      return rest === undefined ? this.#rows(portal, maxRows, sink) : this.#withRest(portal, rest, sink)
    }
    const go = (): MaybePromise<string | undefined> => {
      try {
        for (;;) {
          const step = portal.steps!.next()
          if (step.done) return done()
          if (step.value instanceof Pause) return this.#session.waits.pause(step.value).then(go, again)
          if (
            maxRows === 0 &&
            rows.length > 0 &&
            outgrowsHeap(portal.execution!, (bytes += ownBytes(step.value, rows.at(-1))))
          )
            rest ??= new RowStore({ ...portal.execution!, kept: new Map() })
          if (rest === undefined) for (const row of step.value) rows.push(row)
          else rest.add(step.value)
        }
      } catch (error) {
        return again(error)
      }
    }
    const again = (error: unknown): MaybePromise<string | undefined> => {
      portal.steps?.return(undefined)
      rest?.close()
      rest = undefined
      if (error instanceof Suspend && this.returnTo(outset)) {
        return this.#session.waits.interruptible(error.promise, error.wait).then(() => {
          this.#session.transaction.restart(mark)
          start()
          return go()
        })
      }
      throw unlessSuspend(error)
    }
    start()
    return go()
  }

  /** Gives the pending rows, then those of the store, which is closed whatever happens. */
  #withRest(portal: Portal, rest: RowStore, sink: Sink): MaybePromise<string | undefined> {
    portal.kept = rest
    portal.steps = keptRows(rest, undefined)
    try {
      const tag = this.#rows(portal, 0, sink)
      return tag instanceof Promise ? tag.finally(() => rest.close()) : tag
    } catch (error) {
      rest.close()
      throw error
    }
  }

  /** Counts the rows changed, or those given since `before`: a portal that is read in portions says the last one's. */
  #tag(portal: Portal, before: number): string {
    if (this.#session.transaction.block === 'block') portal.execution?.txn.checkSerializable()
    // Rows that a rule gives by a command of another kind are not counted.
    const isUncounted = portal.fields === undefined || portal.prepared!.query.replaces !== undefined
    return commandTag(portal, isUncounted ? portal.execution!.affected : portal.sent - before)
  }

  /** Shared locks on the tables of a statement, so that DDL waits for open transactions and they for it. */
  #lockTables({ prepared, parameters }: Portal): Promise<void> | undefined {
    if (this.#isLoneRead(prepared!) && this.#session.kv.lockedObjects === 0) return undefined
    return this.#lockFrom(locksOf(this.#session, prepared!, parameters), 0)
  }

  /**
   * A transaction that is one query under one catalog is in nobody's way; it only waits for who has locked a table. Whatever else
   * ran in it, a function's query or a next statement, might find the tables emptied or replaced.
   */
  #isLoneRead({ planned, callsRoutine }: PreparedQuery): boolean {
    const { transaction, severalStatements, isInPipeline } = this.#session
    const hasCompany = transaction.block === 'block' || severalStatements || isInPipeline || this.#inside > 0
    return planned.writes.length === 0 && !callsRoutine && !hasCompany
  }

  /** One after the other: who waits for a table does not stand in the way of others at the next one. */
  #lockFrom(locks: readonly TableLock[], first: number): Promise<void> | undefined {
    const txn = this.#session.transaction.ensure()
    for (let i = first; i < locks.length; i++) {
      const { target, mode } = locks[i]!
      const granted = txn.lockTarget(target, mode, 'wait')
      if (granted instanceof Promise) return this.#lockAfter(granted, locks, i + 1)
    }
    return undefined
  }

  #lockAfter(granted: Promise<unknown>, locks: readonly TableLock[], next: number): Promise<void> {
    return this.#session.waits.interruptible(granted, 'Lock').then(() => this.#lockFrom(locks, next))
  }
}
