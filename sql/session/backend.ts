/**
 * A session as whatever runs in it sees it: its identity, settings, transaction, prepared statements and portals, and what
 * surrounds each statement (timers, interrupts, activity, errors). What speaks to the client and runs statements stands above
 * it, in client-session.ts.
 *
 * One statement at a time; whatever has to wait (locks, commits, slow clients, the end of a time slice) makes the running
 * method return a promise, everything else is done in one synchronous stretch.
 */

import { type Oid, oid } from '../../storage/keys/brand.ts'
import type { Kv } from '../../storage/kv/kv.ts'
import { rowSpan } from '../access/keys.ts'
import type { Catalog, RelationRow, RoleRow } from '../catalog/catalog.ts'
import { relationLock } from '../catalog/lock-names.ts'
import { qualifiedConfiguration } from '../catalog/lookup.ts'
import { FEATURE, untrustedPart } from '../catalog/own-routines/owners.ts'
import { Counters, RowChanges } from '../executor/counters.ts'
import type { Attempt } from '../executor/exchange/attempt.ts'
import { DeferredChecks } from '../executor/modify/deferred.ts'
import type { Pause } from '../executor/operator.ts'
import { Suspend, unlessSuspend, type Wait } from '../executor/suspend.ts'
import { longNamesOf } from '../parser/long-names.ts'
import type { TableSizes } from '../planner/level.ts'
import { canceled, clearDeadline, isTimeout, setDeadline, withInterludes } from '../types/deadline.ts'
import { type Notice, SqlError, sqlError } from '../types/error.ts'
import type { CallInfo } from '../types/function.ts'
import { quoteAs } from '../types/text/quote.ts'
import type { TriggerEvent } from '../types/trigger.ts'
import type { TypeContext } from '../types/type.ts'
import type { Int64, Row, Value } from '../types/value.ts'
import { type ContextHost, clockMicros, microsAt, SessionContext } from './call-context.ts'
import type { DdlEvent } from './ddl-event.ts'
import { Interrupts, termination } from './interrupts.ts'
import type { KeptLocks } from './kept-locks.ts'
import type { Cluster } from './nodes/cluster.ts'
import { checkCommit, checkSequenceChange, type SequenceChange } from './nodes/commit-gate.ts'
import { Leftovers } from './nodes/leftovers.ts'
import { Passage } from './nodes/passage.ts'
import { Portals } from './portal.ts'
import type { Named, NamedQueries, Runs } from './runs.ts'
import { startStatement } from './scheduler.ts'
import { type Path, SearchPaths } from './search-path.ts'
import { SequenceCache } from './sequences.ts'
import type { ConnectOptions, LoggedSession, MaybePromise, Sink } from './session.ts'
import { ChangeReports } from './settings/change-reports.ts'
import { AGREED_PARAMETER, SESSION_TOKEN, SHARDING_NAMES } from './settings/cluster.ts'
import type { SettingContext } from './settings/definitions.ts'
import type { Layer, SessionSettings } from './settings/settings.ts'
import type { SharedBy } from './shared.ts'
import { COMMITTING, commitText, toSqlError } from './sqlstate-of.ts'
import type { PreparedQuery, Statement } from './statement.ts'
import { FunctionCalls } from './statistics/function-calls.ts'
import type { Progress } from './statistics/progress.ts'
import { StatementLog } from './statistics/statement-log.ts'
import { rowsOfTag } from './statistics/statement-statistics.ts'
import { StatisticsSeen } from './statistics/statistics-seen.ts'
import { Strings } from './strings.ts'
import { TablesInUse } from './tables-in-use.ts'
import { aborted, Transaction } from './transaction.ts'
import type { UtilityCall } from './utility-call.ts'
import { Waits } from './waits.ts'

export type Server = SharedBy<Backend>

export interface Identity {
  readonly pid: number
  readonly secret: number
  readonly databaseOid: Oid
  readonly authenticatedUser: RoleRow
  readonly options: ConnectOptions
  /** What it is when no client has it: pg_stat_activity.backend_type. */
  readonly worker?: string
}

export type ActivityState = 'active' | 'idle' | 'idle in transaction' | 'idle in transaction (aborted)'

/** Nobody reads them. */
const UNTRACKED = new Counters(() => false)

export abstract class Backend implements ContextHost {
  readonly pid: number
  readonly secret: number
  readonly server: Server
  readonly databaseOid: Oid
  confirm: (() => Promise<void> | undefined) | undefined
  passage: Passage | undefined
  /** PREPARE has run, maybe inside a function. */
  mayHoldStatements = false
  #leftovers: Leftovers | undefined
  readonly identity: Identity
  readonly settings: SessionSettings
  readonly transaction: Transaction
  readonly context: SessionContext
  readonly deferred = new DeferredChecks()
  /** The process whose transaction has to end before an index that is made beside its table can go on. */
  awaitedEnd: number | undefined
  readonly changes: RowChanges
  readonly counters: Counters
  readonly functionCalls: FunctionCalls
  readonly statistics: StatisticsSeen
  readonly waits = new Waits(this)
  readonly log = new StatementLog(this)
  abstract readonly runner: Runs
  abstract readonly extended: NamedQueries
  readonly sequences: SequenceCache
  readonly prepared = new Map<string, Named>()
  readonly portals = new Portals()
  /** For pg_stat_activity. */
  readonly startedAt = clockMicros()
  queryText = ''
  readonly strings: Strings = new Strings(this)
  queryStart = 0
  stateChange = 0
  /** The last query that it has run. */
  lastQuery: PreparedQuery | undefined
  /** The thread that has its connection, if that is not this one. */
  lentTo: number | undefined
  /** That thread's. */
  attempt: Attempt | undefined
  /** While it is lent: what the session sends is held until the connection is back. */
  isWantedBack = false
  transactionStart = 0
  statementStart = 0
  sessionUser: Oid
  userOid: Oid
  /** Within a function with SECURITY DEFINER: it cannot become somebody else. */
  isDefiner = false
  /** Fills something for its owner (asOwner): nothing may be left to run later. */
  isRestricted = false
  tempNamespace: Oid = oid(0)
  /** What a long command tells of itself while it runs. */
  progress: Progress | undefined
  /** How many triggers run, one inside of another. */
  triggerDepth = 0
  /** The extension whose script is running. */
  runningExtension: Oid | undefined
  /** While it does: after each DDL statement, with where its changes of the catalog begin. */
  afterDdl: ((statement: Statement, mark: number) => void) | undefined
  /** What the event trigger that is running is told. */
  ddlEvent: DdlEvent | undefined
  /** What runs inside what, the innermost last: for errors' CONTEXT. */
  readonly callers: { readonly context: string | undefined }[] = []
  get mustAnswer(): boolean {
    return this.context.mustAnswer
  }
  /** A function's utility statement runs on when its callers have left the list: their lines, and who they were. */
  aroundUtility:
    | {
        readonly lines: readonly string[]
        readonly callers: readonly object[]
        /** It runs inside of a statement or block, whose transaction it may not end. */
        readonly isAtomic: boolean
      }
    | undefined
  readonly tablesInUse = new TablesInUse()
  /** Functions that stopped inside an expression, which is to be evaluated again. */
  readonly stopped = new Set<Generator<unknown, unknown, undefined>>()
  /** Done at the end of the transaction: temporary tables, notifications. `everyCommit` stays for the whole session. */
  readonly hooks: {
    beforeCommit: (() => Promise<void> | undefined)[]
    ended: ((committed: boolean) => void)[]
    readonly everyCommit: Set<() => Promise<void>>
  } = { beforeCommit: [], ended: [], everyCommit: new Set() }

  sink: Sink | undefined
  readonly #interrupts = new Interrupts(() => this.waits.wake())
  readonly #feature: string | undefined
  /** No client's: the server has opened it for itself. */
  readonly #isServers: boolean
  #ownersVersion: number | undefined
  #idleTimer: NodeJS.Timeout | undefined
  #running = false
  /** A long parameter is being read, and others are served meanwhile. */
  #isReading = false
  #closed = false
  /** Its last transaction has committed writes, though it had been told to end. */
  #hasCommittedLate = false
  readonly #paths = new SearchPaths(this)
  readonly #reports: ChangeReports
  /** From an Execute to its Sync. As in PostgreSQL, it is not idle, and only what is different by then is reported. */
  awaitsSync = false
  /** Inside a simple Query with several statements: they share one implicit transaction. */
  severalStatements = false
  /** Inside an Execute that is not known to be the last before its Sync. */
  isInPipeline = false
  keptLocks: KeptLocks | undefined

  constructor(server: Server, identity: Identity, settings: SessionSettings) {
    this.server = server
    this.identity = identity
    this.#feature = identity.options.parameters.get(FEATURE)
    this.#isServers = identity.worker !== undefined || identity.options.isSteering === true
    this.pid = identity.pid
    this.secret = identity.secret
    this.databaseOid = identity.databaseOid
    this.settings = settings
    this.sessionUser = identity.authenticatedUser.oid
    this.userOid = identity.authenticatedUser.oid
    this.context = new SessionContext(this)
    this.counters = server.counters(identity.databaseOid)
    this.counters.sessions++
    this.functionCalls = new FunctionCalls(this.counters)
    this.statistics = new StatisticsSeen(this)
    this.sequences = new SequenceCache(server.kv, this.databaseOid, server.cluster?.isReplica === true)
    this.transaction = new Transaction({
      pid: this.pid,
      kv: server.kv,
      catalogs: server.catalogs,
      young: server.young,
      replaced: server.replaced,
      databaseOid: this.databaseOid,
      settings,
      isReadOnly: server.isSnapshot || server.cluster?.isReplica === true,
      beforeCommit: () => this.#beforeCommit(),
      unconfirmed: () => (this.#isServers ? undefined : server.cluster?.unconfirmed()),
      ended: (committed, hasWritten) => this.#transactionEnded(committed, hasWritten),
      onLongWait: (wait) => this.log.waits(wait),
      onCommitting:
        identity.options.callerPid === undefined
          ? undefined
          : (mark) => identity.options.idleSink?.parameterStatus(COMMITTING, commitText(mark)),
    })
    this.changes = new RowChanges(() => server.kv.cleanings)
    this.transaction.marked.push(this.deferred, this.changes)
    settings.identityChanged = () => this.#become()
    settings.resolveSearchConfig = (name) => qualifiedConfiguration(this.context, name)
    this.#reports = new ChangeReports(settings)
    settings.computed.set('transaction_isolation', {
      get: () =>
        this.transaction.block === 'idle'
          ? settings.get('default_transaction_isolation')
          : this.transaction.isolationName,
      set: (value) => this.transaction.setIsolation(value),
    })
    if (server.cluster !== undefined) this.enterCluster(server.cluster)
    settings.computed.set('transaction_read_only', {
      // Outside of a block, what writes is passed on.
      get: () => (this.transaction.readOnly && !this.#passesWrites ? 'on' : 'off'),
      set: (value) => this.setReadOnly(value === 'on'),
    })
    settings.computed.set('seed', {
      get: () => 'unavailable',
      set: (value, isReset) => {
        if (!isReset) this.context.setSeed(Number(value))
      },
    })
    settings.computed.set('transaction_deferrable', {
      get: () => (this.transaction.deferrable ? 'on' : 'off'),
      set: (value) => {
        this.transaction.deferrable = value === 'on'
      },
    })
  }

  get #passesWrites(): boolean {
    const { inBlock, isSetReadOnly } = this.transaction
    return this.passage?.passesWrites === true && !inBlock && !isSetReadOnly && !this.settings.quick.defaultReadOnly
  }

  /** At its start, or when the server gets its first replica. */
  enterCluster(cluster: Cluster): void {
    if (!cluster.isReplica) this.confirm = cluster.confirm
    if (cluster.isReplica || this.identity.options.isPassedOn !== true) this.passage = new Passage(this, cluster)
    else if (this.identity.options.callerPid !== undefined) this.#leftovers = new Leftovers(this)
    const { settings } = this
    settings.computed.set(AGREED_PARAMETER, { get: () => cluster.wantedPolicy, set: () => {} })
    const sharding = cluster.distribution?.sharding
    if (sharding !== undefined)
      for (const name of SHARDING_NAMES)
        settings.computed.set(name, { get: () => sharding.setting(name), set: () => {} })
    // The newest commit that this session may have seen: a session of another node that is given it sees no less.
    settings.computed.set(SESSION_TOKEN, {
      get: () => String(this.kv.now()),
      set: (token) => {
        if (!/^\d*$/.test(token)) throw sqlError('22023', `invalid value for parameter "${SESSION_TOKEN}": "${token}"`)
        if (this.passage !== undefined && !(Number(token) <= this.kv.now())) this.passage.heardOfCommit()
      },
    })
    for (const [name, token] of settings.ofStart())
      if (name === SESSION_TOKEN && !(Number(token) <= this.kv.now())) this.passage?.heardOfCommit()
  }

  // ── What contexts and functions ask ──────────────────────────────────────────────────────────────────────────

  get kv(): Kv {
    return this.server.kv
  }
  get catalog(): Catalog {
    return this.transaction.catalog
  }
  refreshCatalog(): void {
    this.transaction.refreshCatalog()
  }
  /** Where statements count the rows they read and change. */
  get tracked(): Counters {
    return this.settings.quick.tracksCounts ? this.counters : UNTRACKED
  }
  /** What the transaction has written counts too. */
  readonly sizes: TableSizes = {
    rows: (table) => {
      const rows = this.server.sizes(this.databaseOid).rows(table)
      const txn = this.transaction.txn
      const row = txn?.hasWrites === true ? this.catalog.relation(table) : undefined
      if (txn === undefined || row === undefined || row.storageId === 0) return rows
      return Math.max(rows, txn.countOwn(rowSpan(this.databaseOid, row)))
    },
    firstLook: (table, column) => this.server.sizes(this.databaseOid).firstLook?.(table, column),
  }
  get typeContext(): TypeContext {
    return this.context
  }
  /** By `setting=name`, the roles that it was allowed to become. A RESET or rollback goes back to the role, whoever has its name by then. */
  readonly allowedRoles = new Map<string, Oid>()
  /** Takes on who the settings say it is. */
  #become(): void {
    const named = (name: string): Oid | undefined => {
      const [value, login] = [this.settings.get(name), this.identity.authenticatedUser]
      return (
        this.allowedRoles.get(`${name}=${value}`) ??
        (value === login.name ? login : this.catalog.roleByName(value))?.oid
      )
    }
    this.sessionUser = named('session_authorization') ?? this.identity.authenticatedUser.oid
    this.userOid = named('role') ?? this.sessionUser
    this.settings.force('is_superuser', this.isSuperuser ? 'on' : 'off')
  }
  get isSuperuser(): boolean {
    return this.catalog.role(this.userOid)?.superuser === true
  }
  get searchPath(): readonly Oid[] {
    return this.path().path
  }

  path(): Path {
    return this.#paths.now()
  }
  listedNamespaces(): readonly Oid[] {
    return this.#paths.listed()
  }
  creationNamespace(): Oid | 'pg_temp' | undefined {
    return this.#paths.forCreation()
  }

  get logged(): LoggedSession {
    return this.log.session
  }

  /** What runs inside what, a line each, the innermost first. */
  contextNow(): string[] {
    const { lines = [], callers = [] } = this.aroundUtility ?? {}
    const inner = this.callers.filter((caller) => !callers.includes(caller)).reverse()
    return [...inner.flatMap(({ context }) => context ?? []), ...lines]
  }

  notice(notice: Notice): void {
    this.noticesSent++
    const { severity } = notice
    const isTold =
      severity === 'INFO' ||
      LEVELS.indexOf(severity.toLowerCase()) >= LEVELS.indexOf(this.settings.get('client_min_messages'))
    if (!isTold && !this.log.hears(severity)) return
    const context = this.contextNow().join('\n')
    const placed = context === '' ? notice : { ...notice, fields: { ...notice.fields, context } }
    this.log.said(severity, placed)
    if (!isTold) return
    const sink = this.sink ?? this.identity.options.idleSink
    sink?.notice(placed)
    this.#noticedSink = sink
  }
  #noticedSink: Sink | undefined

  noticesFlow(): Promise<void> | undefined {
    const sink = this.#noticedSink
    this.#noticedSink = undefined
    return sink === this.sink ? sink?.flow() : undefined
  }

  tellOfLongNames(sql: string): void {
    for (const { name, kept } of longNamesOf(sql))
      this.context.notice('NOTICE', '42622', `identifier "${name}" will be truncated to "${kept}"`)
  }

  get isInterrupted(): boolean {
    return this.#interrupts.any
  }
  get deadline(): number {
    return this.#interrupts.deadline
  }
  readonly #checkInterrupts = (): void => this.checkInterrupts()
  /** Others may have changed the catalog since this session last had the thread. Ends it where it would now run their code. */
  checkOwners(): void {
    if (this.#feature === undefined) return
    const catalog = this.server.catalogs.catalog(this.databaseOid)
    if (catalog.version === this.#ownersVersion) return
    const part = untrustedPart(catalog, this.#feature)
    if (part !== undefined && catalog.role(this.identity.authenticatedUser.oid)?.superuser === true)
      throw (this.#interrupts.terminated ??= sqlError('42501', `this is not run as a superuser, because ${part}`, {
        severity: 'FATAL',
        hint: 'Ask as another role, or look at it and give it to a superuser.',
      }))
    this.#ownersVersion = catalog.version
  }
  checkInterrupts(): void {
    this.checkOwners()
    this.#interrupts.check()
  }
  sequenceLastValue(sequence: Oid): Int64 | null {
    const row = this.catalog.relation(sequence)
    return row?.sequence === undefined ? null : this.sequences.lastValueOf(this.#withState(row))
  }
  sequenceState(sequence: RelationRow): ReturnType<SequenceCache['peek']> {
    return this.sequences.peek(this.#withState(sequence))
  }
  /** Who only reads a sequence does not keep ALTER SEQUENCE away, which moves its state to new storage. */
  #withState(sequence: RelationRow): RelationRow {
    if (this.sequences.hasState(sequence)) return sequence
    return this.server.catalogs.catalog(this.databaseOid).relation(sequence.oid) ?? sequence
  }
  runFunction(fn: Oid, call: CallInfo, args: readonly Value[]): Iterable<Value> {
    return this.server.routines.run(this, fn, call, args)
  }
  callTrigger(fn: Oid, event: TriggerEvent): Generator<Pause, Row | undefined, undefined> {
    return this.server.routines.callTrigger(this, fn, event)
  }
  callFunction(fn: Oid, call: CallInfo, args: readonly Value[]): Value {
    return this.server.routines.call(this, fn, call, args)
  }
  /** The statement has done what no rollback takes back; should it begin anew, `opposite` does. */
  undoAtRestart(opposite: () => void): void {
    this.transaction.lasting.note(this.queryStart, this.transaction.txn?.id, opposite)
  }
  suspend(start: () => unknown, wait: Wait, subject?: string): unknown {
    return this.runner.suspend(start, wait, subject)
  }

  setReadOnly(readOnly: boolean): void {
    if (!readOnly && this.server.isSnapshot)
      throw sqlError('25006', 'cannot set transaction read-write mode: this is a snapshot')
    if (!readOnly && this.server.cluster?.isReplica === true)
      throw sqlError('0A000', 'cannot set transaction read-write mode during recovery', {
        hint: 'This node is a replica: write on the primary (select address from alopex_nodes).',
      })
    const opens = !readOnly && this.transaction.readOnly
    if (opens && this.transaction.isInSavepoint)
      throw sqlError('25001', 'cannot set transaction read-write mode inside a read-only transaction')
    const { txn } = this.transaction
    // DO counts as a query, though it leaves the snapshot to its first one.
    if (opens && txn !== undefined && (txn.hasBegun || this.aroundUtility !== undefined || this.callers.length > 0))
      throw sqlError('25001', 'transaction read-write mode must be set before any query')
    if (opens) txn?.allowWrites()
    this.transaction.readOnly = this.transaction.isSetReadOnly = readOnly
  }
  /** 25006 inside a read-only transaction. */
  requireWritable(command: string): void {
    if (this.transaction.readOnly) throw sqlError('25006', `cannot execute ${command} in a read-only transaction`)
  }

  get reportedParameters(): ReadonlyMap<string, string> {
    return this.settings.reported()
  }
  get transactionStatus(): 'I' | 'T' | 'E' {
    return this.transaction.status
  }
  get state(): ActivityState {
    const isActive = this.#running || this.#isReading || this.awaitsSync || this.attempt?.isUnderWay === true
    return isActive ? 'active' : IDLE_STATES[this.transaction.status]
  }

  fail(): void {
    this.transaction.fail()
    this.idle()
  }

  // ── Transactions ─────────────────────────────────────────────────────────────────────────────────────────────

  ensureTransaction(tag = ''): void {
    if (this.transaction.block !== 'idle' || tag === 'TransactionStmt') return
    // Bind and Describe come before the statement begins.
    this.beginImplicit(this.#running ? this.queryStart : clockMicros())
  }
  beginImplicit(at: number): void {
    this.transactionStart = at
    this.transaction.start('implicit', at)
  }
  beginBlock(): void {
    if (this.transaction.block === 'idle') {
      this.transactionStart = this.queryStart
      this.transaction.start('block', this.transactionStart)
    } else this.transaction.block = 'block'
  }

  /** The block goes on on another node, with its settings: the client is not told that they are undone here. */
  giveUpBlock(): void {
    this.transaction.rollback()
    this.#reports.forget()
  }

  checkFailed(statement: Statement): void {
    if (this.transaction.block !== 'failed') return
    if (statement.tag === 'TransactionStmt') {
      const { node } = statement
      const kind = 'TransactionStmt' in node ? node.TransactionStmt.kind : undefined
      if (
        kind === 'TRANS_STMT_ROLLBACK' ||
        kind === 'TRANS_STMT_COMMIT' ||
        kind === 'TRANS_STMT_ROLLBACK_TO' ||
        kind === 'TRANS_STMT_PREPARE'
      )
        return
    }
    throw aborted()
  }

  #beforeCommit(): Promise<void> | undefined {
    const checks = this.runDeferred()
    const last = (): void => {
      if (this.transaction.txn?.hasWrites === true) this.#checkCommit()
      this.#closePortals()
    }
    if (checks === undefined && this.hooks.beforeCommit.length === 0 && this.hooks.everyCommit.size === 0) {
      last()
      return undefined
    }
    return (async () => {
      if (checks !== undefined) await checks
      // No cursor is to keep a table from its ON COMMIT DROP.
      this.#closePortals('hold')
      for (const hook of this.hooks.beforeCommit) {
        await hook()
        // A held cursor's functions may have written.
        await this.runDeferred()
      }
      for (const hook of this.hooks.everyCommit) await hook()
      last()
    })()
  }

  #checkCommit(): void {
    const { steering, cluster } = this.server
    if (this.#isServers) return
    cluster?.checkCommit(this.transaction.txn!.makesRoom)
    if (steering !== undefined) checkCommit(steering, this.transaction)
  }

  /** Of a sequence that is not temporary. */
  requireSequenceWritable(change: SequenceChange): void {
    this.requireWritable(change)
    const { steering } = this.server
    if (steering !== undefined && !this.#isServers) checkSequenceChange(steering, change)
  }

  /** Runs the deferred constraint checks that are due. */
  runDeferred(onlyDue = false): Promise<void> | undefined {
    if (this.deferred.empty) return undefined
    const txn = this.transaction.ensure()
    txn.beginStatement()
    const x = this.runner.newExecution(txn, 0, [])
    const steps = onlyDue ? this.deferred.runDue(x) : this.deferred.run(x)
    const done = this.waits.drive<void>(steps)
    return done instanceof Promise ? done : undefined
  }

  #closePortals(unless: 'hold' | 'held' = 'held'): void {
    for (const portal of this.portals.values())
      if (portal.cursor?.[unless] !== true) this.extended.closePortalNow(portal)
  }

  /** Between the statements of one Query: the connection writes the next one's rows by it. */
  reportEncoding(): void {
    this.#reports.tell(this.sink, true)
  }

  /** After a commit of this session's. */
  reportToken(): void {
    if (this.server.cluster !== undefined) this.#reports.add(SESSION_TOKEN)
  }

  #transactionEnded(committed: boolean, hasWritten: boolean): void {
    this.#hasCommittedLate = committed && hasWritten && this.#interrupts.terminated !== undefined
    if (committed && hasWritten) this.reportToken()
    if (committed) this.counters.commits++
    else this.counters.rollbacks++
    this.functionCalls.transactionEnded()
    if (!committed) this.#closePortals()
    const { ended, beforeCommit } = this.hooks
    if (ended.length > 0) for (const hook of ended.splice(0)) hook(committed)
    if (beforeCommit.length > 0) beforeCommit.length = 0
  }

  // ── Around a statement ───────────────────────────────────────────────────────────────────────────────────────

  begin(text: string, sink: Sink | undefined): void {
    this.sink = sink
    this.awaitsSync = false
    this.queryText = text
    this.log.begin()
    const now = performance.now()
    startStatement(now, this)
    this.queryStart = microsAt(now)
    if (this.transaction.inBlock) this.counters.idleInTransactionMs += (this.queryStart - this.stateChange) / 1000
    this.stateChange = this.queryStart
    this.statementStart = this.queryStart
    this.#running = true
    if (this.#idleTimer !== undefined) {
      clearTimeout(this.#idleTimer)
      this.#idleTimer = undefined
    }
    this.startTimeout()
  }

  /** The time that it is idle counts from the end of each Sync. */
  reachSync(sink: Sink): void {
    this.sink = sink
    this.awaitsSync = false
    this.#isAtSync = !this.#running
  }

  /** The commit of statements without BEGIN, which have ended, takes its time: the session runs again, and nobody rolls back under it. */
  beginSync(): void {
    if (this.#running) return
    this.#running = true
    clearTimeout(this.#idleTimer)
  }
  #isAtSync = false
  noticesSent = 0

  takeTurn(): void {
    setDeadline(this.deadline, this.#checkInterrupts, this)
    quoteAs(this.settings.quick)
  }

  awaitAlterations(relations: Iterable<Oid>): void {
    for (const relation of relations) {
      const target = relationLock(this, relation)
      if (!this.kv.excludesReader(target, this.pid)) continue
      const granted = this.transaction.beforeWaiting().lockTarget(target, 'access-share', 'wait')
      if (granted instanceof Promise) throw new Suspend(granted, 'Lock')
    }
  }

  /** Each statement of a query string has the whole time. */
  startTimeout(): void {
    this.#interrupts.setTimeout(this.settings.quick.statementTimeoutMs)
    this.takeTurn()
  }

  /** A function has caught this error. */
  caught(error: SqlError): void {
    if (!isTimeout(error)) return
    this.#interrupts.timeoutCaught()
    setDeadline(this.deadline, this.#checkInterrupts, this)
  }

  /** Errors put the transaction in order; the session is idle again when the work is done. */
  guard<T>(work: () => MaybePromise<T>): MaybePromise<T> {
    if (this.#interrupts.terminated !== undefined) throw this.#interrupts.terminated
    this.checkOwners()
    this.takeTurn()
    let result: MaybePromise<T>
    try {
      result = work()
    } catch (error) {
      throw this.#failed(error)
    }
    if (!(result instanceof Promise)) {
      this.idle()
      return result
    }
    return result.then(
      (value) => {
        this.idle()
        return value
      },
      (error: unknown) => {
        throw this.#failed(error)
      },
    )
  }

  #failed(error: unknown): unknown {
    let known = toSqlError(unlessSuspend(error))
    // A function's wait for a lock is ended by cancelling it, whatever the reason.
    if (known instanceof SqlError && known.code === '57014') known = this.#interrupts.terminated ?? known
    if (known instanceof SqlError && known.code === '40P01') this.counters.deadlocks++
    this.#interrupts.forget()
    this.strings.place(known)
    if (this.passage?.isRepeatedAfter?.(known) !== true) this.log.failed(known)
    this.transaction.fail()
    this.idle()
    return known
  }

  /** A statement that ended well, for pg_stat_statements. */
  count(text: string, began: number, tag: string): void {
    this.transaction.statementEnded()
    this.server.statements.record(text, this.userOid, this.databaseOid, performance.now() - began, rowsOfTag(tag))
  }

  /** As PostgreSQL does it: between statements. */
  reloadSettings(layers: Iterable<Layer>): void {
    this.#reloads = this.#running ? layers : undefined
    if (!this.#running) this.settings.reload(layers, ({ context }) => !OF_CONNECTION.has(context))
  }
  #reloads: Iterable<Layer> | undefined

  idle(): void {
    const now = this.#running
    const wasAtSync = this.#isAtSync
    this.#running = this.#isAtSync = false
    clearDeadline()
    this.strings.answered()
    // A cancel that came too late for a commit is not meant for the next statement.
    if (now && this.transaction.block === 'idle') this.#interrupts.forget()
    this.transaction.statementEnded()
    if (this.#reloads !== undefined) this.reloadSettings(this.#reloads)
    this.tablesInUse.release()
    this.keptLocks?.settle(this.kv, this.pid)
    this.keptLocks = undefined
    if (this.stopped.size > 0) {
      for (const each of this.stopped) each.return(undefined)
      this.stopped.clear()
      // They have ended after their callers, and may have put those back.
      this.aroundUtility = undefined
    }
    this.#reports.tell(this.sink, this.awaitsSync)
    if (this.#leftovers !== undefined && this.transaction.block === 'idle') this.#leftovers.tell(this.sink)
    if (this.#whenIdle.length > 0 && this.transaction.block === 'idle') {
      for (const work of this.#whenIdle.splice(0)) work(this.sink ?? this.identity.options.idleSink)
    }
    this.severalStatements = this.isInPipeline = false
    this.#interrupts.setTimeout(0)
    if (!now) {
      if (wasAtSync) this.watchIdling(true)
      return
    }
    // Told to end while it ran, and it came to its end first: there is no next statement to say so.
    if (this.#interrupts.terminated !== undefined) {
      const hasCommitted = this.#hasCommittedLate && this.transaction.block === 'idle'
      this.transaction.rollback()
      this.identity.options.onTerminate(this.#interrupts.terminated, hasCommitted)
      return
    }
    const since = wasAtSync ? this.stateChange : this.queryStart
    this.stateChange = clockMicros()
    const tookMs = (this.stateChange - since) / 1000
    this.counters.activeMs += tookMs
    const { quick } = this.settings
    if (!wasAtSync && (quick.logMinDurationMs >= 0 || quick.logsDurations)) this.log.ended(tookMs)
    if (!this.awaitsSync) this.watchIdling(true)
  }

  /** Starts the timeouts of an idle session, or stops them while another node works for it. */
  watchIdling(isIdle: boolean): void {
    if (!isIdle || this.passage?.idlesThere === true) {
      clearTimeout(this.#idleTimer)
      return
    }
    const { quick } = this.settings
    const idle = this.transaction.status === 'I' ? quick.idleSessionMs : quick.idleInTransactionMs
    if (idle > 0) {
      const reason = this.transaction.status === 'I' ? 'idle' : 'idle in transaction'
      clearTimeout(this.#idleTimer)
      this.#idleTimer = setTimeout(() => this.terminateWith(termination(reason)), idle)
      this.#idleTimer.unref()
    }
  }

  // ── From outside ─────────────────────────────────────────────────────────────────────────────────────────────

  cancel(): void {
    if (this.#running || this.#isReading) this.#interrupts.interrupt(canceled())
    else {
      this.attempt?.cancel()
      this.passage?.cancel()
    }
  }
  /** Long work before a statement runs: others are answered from its middle, and may cancel it. */
  whileReading<T>(work: () => T): T {
    this.#isReading = true
    try {
      return withInterludes(work)
    } finally {
      this.#isReading = false
    }
  }
  /** At the start of a statement that another thread may have tried first. */
  takeOver(): void {
    if (this.attempt?.takeOver() === true) throw canceled()
  }

  endReader(): void {
    this.terminateWith(termination('old snapshot'))
  }
  terminate(): void {
    this.terminateWith(termination('command'))
  }
  /** On a replica, where DROP DATABASE cannot wait for the sessions. */
  loseDatabase(): void {
    this.terminateWith(termination('dropped database'))
  }
  terminateWith(error: SqlError): void {
    if (this.#interrupts.terminated !== undefined) return
    this.#interrupts.terminated = error
    this.waits.wake()
    if (!this.#running) {
      // One that is closing may be dropping its temporary objects.
      if (!this.#closed) this.transaction.rollback()
      this.identity.options.onTerminate(error)
    }
  }
  get running(): boolean {
    return this.#running
  }
  /** Does it now, or as soon as no statement runs and no transaction is open: asynchronous messages to the client. */
  whenIdle(work: (sink: Sink | undefined) => void): void {
    if (this.#running || this.transaction.block !== 'idle') this.#whenIdle.push(work)
    else work(this.identity.options.idleSink)
  }
  readonly #whenIdle: ((sink: Sink | undefined) => void)[] = []

  close(): MaybePromise<void> {
    if (this.#closed) return undefined
    const { committing } = this.transaction
    // Its client hears how it has ended.
    if (committing !== undefined) return Promise.allSettled([committing]).then(() => this.close())
    this.#closed = true
    this.#interrupts.setTimeout(0)
    clearTimeout(this.#idleTimer)
    for (const portal of this.portals.values()) this.extended.closePortalNow(portal)
    if (this.transaction.block !== 'idle' || this.transaction.txn !== undefined) this.transaction.rollback()
    this.counters.sessionMs += (clockMicros() - this.startedAt) / 1000
    if (this.#interrupts.terminated !== undefined) this.counters.killed++
    for (const hook of this.onEnd) hook()
    // Whoever waits for an advisory lock of the session finds its temporary objects gone, unless a door has freed it before (`renew`).
    const finish = (): void => {
      this.kv.unlockSessionAll(this.pid)
      this.server.ended(this)
    }
    const dropped = this.onClose?.()
    if (dropped instanceof Promise) return dropped.then(finish, finish)
    finish()
    return undefined
  }
  /** Called when the session ends. */
  onClose: (() => Promise<void> | undefined) | undefined
  /** Drops temporary objects; set by what made some. */
  dropTemporary: ((call: UtilityCall, statement: Statement) => Promise<void>) | undefined
  /** Forgets what others registered for this session (LISTEN): DISCARD ALL. */
  readonly onDiscard: (() => void)[] = []
  /** False: it has no advisory lock outside of transactions. */
  mayHoldLocks = false
  readonly onEnd: (() => void)[] = []
  discardHooks(): void {
    for (const hook of this.onDiscard) hook()
  }
}

/** What a session keeps for life. */
const OF_CONNECTION: ReadonlySet<SettingContext> = new Set(['backend', 'superuser-backend'])

const IDLE_STATES = { I: 'idle', T: 'idle in transaction', E: 'idle in transaction (aborted)' } as const
const LEVELS = ['debug5', 'debug4', 'debug3', 'debug2', 'debug1', 'debug', 'log', 'info', 'notice', 'warning', 'error']
