/**
 * A database server without sockets: opens the catalogs over a kv, keeps the sessions, answers what a listener asks before
 * there is a session. An embedding program uses it directly:
 *
 *     const database = await openDatabase(kv, { osUser: 'me', settings: new Map(), log })
 *     const session = await database.connect({ user: 'alopex', database: 'alopex', … })
 *     await session.query('select 1', sink)
 */

import { randomInt } from 'node:crypto'
import { type Oid, oid } from '../../storage/keys/brand.ts'
import { invariant } from '../../storage/keys/invariant.ts'
import { CATALOG_PREFIXES, databaseSpan } from '../../storage/keys/map.ts'
import type { Follower, Kv } from '../../storage/kv/kv.ts'
import type { CountedSizes } from '../session/shared.ts'
import { hasFollowed } from '../session/utilities/follow.ts'
import '../binder/binder.ts'
import { objectsSpan } from '../access/large-objects.ts'
import { lastRowNumber } from '../access/row-numbers.ts'
import { hasIndex, vectorSpecs } from '../access/vector-spec.ts'
import { FIRST_USER_OID, NO_DATABASE } from '../catalog/builtin/bootstrap.ts'
import { readCommonObjects } from '../catalog/builtin/builtin.ts'
import type { DatabaseRow, RoleRow } from '../catalog/catalog.ts'
import { installCatalogFunctions } from '../catalog/functions/functions.ts'
import { allows, maySet } from '../catalog/privileges/privileges.ts'
import { type CatalogStore, openCatalogStore } from '../catalog/store/store.ts'
import { registerDdl } from '../ddl/ddl.ts'
import { Counters } from '../executor/counters.ts'
import { type ThreadOptions, Threads } from '../executor/exchange/threads.ts'
import { spillTo } from '../executor/memory/spill.ts'
import { registerTableOperators } from '../executor/modify/modify.ts'
import { parserReady, warmGrammar } from '../parser/parser.ts'
import { registerDo } from '../routines/do.ts'
import { runProcedure } from '../routines/procedures.ts'
import { callEventTrigger, callFunction, callTrigger, runFunction } from '../routines/routines.ts'
import { SEARCH_QUERY_FUNCTIONS } from '../routines/search-queries.ts'
import { TABLEFUNC_FUNCTIONS } from '../routines/tablefunc.ts'
import { XML_QUERY_FUNCTIONS } from '../routines/xml-queries.ts'
import type { Backend, Identity, Server } from '../session/backend.ts'
import { type BackupPlace, Backups } from '../session/backups.ts'
import { clockMicros } from '../session/call-context.ts'
import { ClientSession } from '../session/client-session.ts'
import { registerControl, setByName } from '../session/control.ts'
import { activityOf, obey } from '../session/functions/activity-functions.ts'
import { installSessionFunctions } from '../session/functions/functions.ts'
import { giveIdentifier } from '../session/functions/store-functions.ts'
import {
  type Activity,
  alone,
  type Cluster,
  type ClusterFigures,
  type Signal,
  type Steering,
} from '../session/nodes/cluster.ts'
import { PreparedTransactions } from '../session/prepared-transactions.ts'
import { ReplacedTables } from '../session/replaced-tables.ts'
import { watchArrivals } from '../session/scheduler.ts'
import { makeScramVerifier } from '../session/scram-verifier.ts'
import { settleSequences } from '../session/sequences.ts'
import type { ConnectOptions, Database, DatabaseFigures, MaybePromise, Role, Session } from '../session/session.ts'
import type { Configuration } from '../session/settings/configuration.ts'
import { settingDefinition } from '../session/settings/definitions.ts'
import { checkContext, type Layer, type Place, SessionSettings } from '../session/settings/settings.ts'
import { shown } from '../session/settings/values.ts'
import { StatementStatistics } from '../session/statistics/statement-statistics.ts'
import { Lending } from '../session/threads/lending.ts'
import { hearFromElsewhere } from '../session/utilities/notify.ts'
import { registerSessionUtilities } from '../session/utilities/utilities.ts'
import { YoungIndexes } from '../session/young-indexes.ts'
import { registerCopy } from '../transfer/copy.ts'
import { SqlError, sqlError } from '../types/error.ts'
import { install } from '../types/function.ts'
import { registerTypes } from '../types/types.ts'
import { openGraphs } from '../vector/graphs.ts'
import type { Graphs } from '../vector/index-graph.ts'
import type { VectorIndexes } from '../vector/vector-index.ts'
import { openVectorIndexes } from '../vector/vector-indexes.ts'
import { type Autoanalyze, startAutoanalyze } from './autoanalyze.ts'
import { mendCopiedIndexes } from './copied-indexes.ts'
import { extentsOf, type TableExtent } from './extents.ts'
import { endIfMoved, refuseMoved } from './moved.ts'
import { followRules } from './rules.ts'
import { tableSizes } from './table-sizes.ts'

export interface DatabaseLog {
  info(fields: object, message: string): void
  warn(fields: object, message: string): void
  error(fields: object, message: string): void
  /** What ends a session. */
  fatal?(fields: object, message: string): void
}

export interface DatabaseOptions {
  /** A superuser of this name is made in a new store. */
  readonly osUser: string
  /** Given to superusers that have no password. */
  readonly firstPassword?: string | undefined
  /** Where statements spill what exceeds work_mem. Default: the system's folder for temporary files. */
  readonly spillFolder?: string
  /** Server-level settings (flags, configuration file): name and value as SET takes them. */
  readonly settings: Iterable<Layer>
  /** Where they are written, to be read again and by ALTER SYSTEM; `settings` then gives what it holds. */
  readonly configuration?: Configuration
  readonly log: DatabaseLog
  /**
   * Other work that waits for this thread, clients' messages: whether there is some, and doing it at once, from the middle of
   * a statement. Long statements then give way sooner.
   */
  readonly arrivals?: { waiting(): boolean; serve(): void }
  /** Where checkpoints of vector indexes' graphs lie; without it graphs are built anew after each start. */
  readonly vectorFolder?: string
  /** The nodes around this one, of which one may write. */
  readonly cluster?: Cluster
  /** Without one: makes one around this database, and calls its `enterCluster`. */
  readonly foundCluster?: (() => Promise<Cluster>) | undefined
  readonly steering?: Steering | undefined
  /** Nothing can be written: the store is a snapshot. */
  readonly readOnly?: boolean
  /** Without it there are no backups. */
  readonly backups?: BackupPlace
  /** Threads beside this one, for long queries. */
  readonly threads?: ThreadOptions | undefined
  /** For vector indexes; without them the graphs have a thread for each core, four at most. */
  readonly vectorGraphs?: Graphs
}

let registered = false
function register(): void {
  if (registered) return
  registered = true
  registerTypes()
  registerTableOperators()
  installCatalogFunctions()
  installSessionFunctions()
  registerControl()
  registerSessionUtilities()
  registerDo()
  install(TABLEFUNC_FUNCTIONS)
  install(SEARCH_QUERY_FUNCTIONS)
  install(XML_QUERY_FUNCTIONS)
  registerCopy()
  registerDdl()
}

/** What the first query would wait for, and what needs no store: V8 compiles the grammar, and PostgreSQL's own objects are read. */
export function prepareForQueries(): void {
  register()
  warmGrammar()
  readCommonObjects()
}

const FIRST_PID = 1000
const BOOTSTRAP_SUPERUSER = oid(10)
const OVERRIDE: Place = { source: 'override' }
/** Whatever the server's own settings say: as PostgreSQL's autovacuum workers. */
const WORKER_SETTINGS: readonly Layer[] = [
  ['role', 'none', OVERRIDE],
  ['is_superuser', 'on', OVERRIDE],
  ['statement_timeout', '0', OVERRIDE],
  ['lock_timeout', '0', OVERRIDE],
  ['idle_in_transaction_session_timeout', '0', OVERRIDE],
  ['default_transaction_isolation', 'read committed', OVERRIDE],
  ['default_transaction_read_only', 'off', OVERRIDE],
]

export interface EmbeddedDatabase extends Database {
  /** Ends a session with FATAL 40001: what it reads is about to go. */
  endReader(pid: number): void
  /** No database, table, function or large object was made. */
  isEmpty(): boolean
  /** Of all databases, in the order of their keys. */
  extents(replicas: number): readonly TableExtent[]
  /** A database on its own has become a primary. */
  enterCluster(cluster: Cluster): void
  /** The cluster has become distributed. On a replica: transactions that are still open here after so long are ended. */
  stopAnswering(graceMs: number): Promise<void>
  /** On its primary: threads that know nothing of rows on other nodes make room for new ones. */
  renewThreads(): void
  /** From now on no other thread answers a client. */
  recallConnections(): void
  /** For other nodes: what this one's sessions do, and signals to them. */
  activity(): readonly Activity[]
  signal(signal: Signal): void
  /** Ends the sessions that work for another node's, whose process ids lie in [from, to). */
  endPassedOn(from: number, to: number): void
}

export async function openDatabase(kv: Kv, options: DatabaseOptions): Promise<EmbeddedDatabase> {
  register()
  if (options.arrivals !== undefined) watchArrivals(options.arrivals.waiting, options.arrivals.serve)
  await parserReady
  // What is wrong in the settings is found now, not at the first connection.
  const settings = new SessionSettings(options.settings)
  const isReplica = options.cluster?.isReplica === true
  kv.beginAbove(lastRowNumber)
  const readOnly = isReplica || options.readOnly === true
  if (!readOnly) giveIdentifier(kv)
  const catalogs = await openCatalogStore(kv, { osUser: options.osUser, readOnly })
  if (options.firstPassword !== undefined && !isReplica) await giveFirstPassword(kv, catalogs, options)
  const node = new Node(kv, catalogs, settings, options)
  if (options.spillFolder !== undefined) node.stopSpilling = spillTo(options.spillFolder)
  // What the primary has changed is read anew, before anybody can see rows that need it.
  const reload: Follower = (at, changes) => {
    for (const { transaction, running } of node.backends.values()) transaction.keepCatalog(running)
    if (passesAll(options.cluster)) catalogs.reload()
    else catalogs.written(at, changes)
    node.sweepSoon()
  }
  if (isReplica) for (const prefix of CATALOG_PREFIXES) kv.follow(prefix, reload)
  if (node.isSnapshot || passesAll(options.cluster)) return node
  node.vectors.start(vectorSpecs(catalogs))
  // A replica cannot write. It gets the result from its primary, or is opened again to become one.
  if (isReplica) return node
  await mendCopiedIndexes(node)
  await followRules(node)
  return node
}

/** Such a node only lets clients in: its tables are at no one moment, and nothing may be derived from them. */
/** So long after a replica has answered a write, new sessions wait for it. Then its primary is gone, and may be for long. */
const OWED_MS = 5000

const passesAll = (cluster: Cluster | undefined): boolean =>
  cluster?.isReplica === true && cluster.distribution !== undefined

async function giveFirstPassword(kv: Kv, catalogs: CatalogStore, options: DatabaseOptions): Promise<void> {
  const txn = kv.begin({ isolation: 'read-committed', readOnly: false, pid: 0, lockTimeoutMs: () => 0 })
  txn.beginStatement()
  const editor = catalogs.edit(NO_DATABASE, txn)
  const without = [...editor.roles()].filter(({ superuser, password }) => superuser && password === undefined)
  if (without.length === 0) {
    txn.rollback()
    return
  }
  for (const role of without) editor.put('role', { ...role, password: makeScramVerifier(options.firstPassword!) })
  await txn.commit()
  catalogs.publish(editor)
  options.log.info({}, `the first password was given to ${without.map(({ name }) => name).join(', ')}`)
}

class Node implements EmbeddedDatabase, Server {
  stopSpilling: (() => void) | undefined
  readonly kv: Kv
  readonly catalogs: CatalogStore
  readonly vectors: VectorIndexes
  readonly young = new YoungIndexes()
  readonly replaced = new ReplacedTables()
  readonly threads: Threads | undefined
  readonly lender: Lending | undefined
  reloadedAt: number | undefined
  readonly startedAt = clockMicros()
  readonly routines = {
    run: runFunction,
    call: callFunction,
    callProcedure: runProcedure,
    callTrigger,
    callEventTrigger,
  }
  readonly backends = new Map<number, Backend>()
  readonly #settings: SessionSettings
  readonly #options: DatabaseOptions
  readonly statements = new StatementStatistics()
  readonly backups: Backups
  readonly prepared: PreparedTransactions
  cluster: Cluster | undefined
  readonly steering: Steering | undefined
  readonly isSnapshot: boolean
  readonly configuration: Configuration | undefined
  readonly #unfollow: (() => void) | undefined
  readonly #sizes = new Map<Oid, CountedSizes>()
  readonly #counters = new Map<Oid, Counters>()
  readonly notified = { bytes: 0 }
  readonly sharedResets = new Map<string, number>()
  readonly #autoanalyze: Autoanalyze | undefined
  #nextPid = FIRST_PID
  #closing = false
  #catalogAt = 0
  #sweeping: NodeJS.Timeout | undefined
  #extents: { readonly version: number; readonly replicas: number; readonly all: readonly TableExtent[] } | undefined

  constructor(kv: Kv, catalogs: CatalogStore, settings: SessionSettings, options: DatabaseOptions) {
    this.kv = kv
    this.catalogs = catalogs
    this.#settings = settings
    this.#options = options
    // No table has fewer copies than one: so the room for new tables is left out.
    kv.tableSpans = () => this.extents(1)
    this.backups = new Backups(kv, options.backups)
    // A primary that is deposed calls itself a replica before its database is closed.
    const isOfReplica = options.cluster?.isReplica === true
    this.prepared = new PreparedTransactions(kv, isOfReplica)
    this.threads = options.threads && new Threads(options.threads, (message) => options.log.warn({}, message))
    this.lender =
      this.threads &&
      new Lending(this.threads, kv, catalogs, () => (isOfReplica ? undefined : this.cluster?.leadsForMs))
    this.cluster = options.cluster
    this.steering = options.steering
    this.isSnapshot = options.readOnly === true
    this.configuration = options.configuration
    this.#unfollow = this.configuration?.follow(() => {
      this.lender?.recall()
      this.reloadedAt = clockMicros()
      settings.reload(options.settings, () => true)
      this.#autoanalyze?.reloaded()
      for (const backend of this.backends.values()) backend.reloadSettings(options.settings)
    })
    this.vectors = openVectorIndexes({
      kv,
      graphs: this.isSnapshot ? undefined : (options.vectorGraphs ?? openGraphs()),
      folder: passesAll(options.cluster) ? undefined : options.vectorFolder,
      holders: () => this.cluster?.fragments,
      warn: (message, fields = {}) => options.log.warn(fields, message),
    })
    this.#autoanalyze = this.isSnapshot ? undefined : startAutoanalyze(this, settings)
  }

  get sessions(): number {
    return this.backends.size
  }

  #role(name: string): RoleRow | undefined {
    return this.catalogs.catalog(NO_DATABASE).roleByName(name)
  }

  figures(): readonly DatabaseFigures[] {
    const shared = this.catalogs.catalog(NO_DATABASE)
    return [...shared.databases()].map(({ oid, name }) => {
      const counters = this.counters(oid)
      const { commits, rollbacks, deadlocks, temporaryBytes, activeMs } = counters
      const sessions = new Map<string, number>()
      for (const backend of this.backends.values())
        if (backend.databaseOid === oid) sessions.set(backend.state, (sessions.get(backend.state) ?? 0) + 1)
      const bytes = this.kv.approximateBytes(databaseSpan(oid))
      return { name, bytes, commits, rollbacks, deadlocks, temporaryBytes, activeMs, ...counters.totals(), sessions }
    })
  }

  clusterFigures(): ClusterFigures | undefined {
    const { cluster } = this
    if (cluster === undefined || cluster.isReplica) return undefined
    const { distribution } = cluster
    return {
      nodes: cluster.nodes(),
      overview: distribution?.sharding.overview(),
      remoteReads: distribution?.remoteReads(),
    }
  }

  extents(replicas: number): readonly TableExtent[] {
    const { version } = this.catalogs
    if (this.#extents?.version !== version || this.#extents.replicas !== replicas)
      this.#extents = {
        version,
        replicas,
        all: extentsOf(this.catalogs, (database) => this.counters(database), replicas),
      }
    return this.#extents.all
  }

  trustedTables(schema: string, name: string): readonly { readonly database: string; readonly owner: string }[] {
    if (this.#closing || this.cluster?.isReplica === true || (this.steering?.writes ?? 'all') !== 'all') return []
    return [...this.catalogs.catalog(NO_DATABASE).databases()].flatMap((row) => {
      if (!row.allowConnections) return []
      const catalog = this.catalogs.catalog(row.oid)
      const namespace = catalog.namespaceByName(schema)
      const table = namespace && catalog.relationByName(namespace.oid, name)
      const owner = table && catalog.role(table.owner)
      const isTrusted = owner?.superuser === true && catalog.role(namespace!.owner)?.superuser === true
      return isTrusted ? [{ database: row.name, owner: owner.name }] : []
    })
  }

  expect(user: string, database: string): Promise<void> | undefined {
    const { cluster } = this
    if (cluster?.isReplica !== true) return undefined
    if (passesAll(cluster)) return cluster.catchUp().then(() => this.#followCatalog())
    const role = this.#role(user)
    const row = this.catalogs.catalog(NO_DATABASE).databaseByName(database)
    const isOwed = cluster.toldAt >= cluster.caughtUpAt && performance.now() - cluster.toldAt < OWED_MS
    const isHere = role !== undefined && row !== undefined && this.#mayConnect(role, row) && !isOwed
    if (isHere) return undefined
    return cluster.catchUp()
  }

  #mayConnect(role: RoleRow, { owner, acl }: DatabaseRow): boolean {
    return allows(this.catalogs.catalog(NO_DATABASE), role.oid, { kind: 'database', owner, acl }, 'c')
  }

  /** In a distributed cluster descriptors arrive before the word that they may be shown. */
  #followCatalog(): void {
    if (this.#closing || this.#catalogAt === this.kv.now()) return
    this.#catalogAt = this.kv.now()
    this.catalogs.reload()
  }

  /**
   * On a replica no statement ends the sessions of databases that are gone or have moved, or drops the graphs of indexes that are gone.
   * Those stay while a transaction's older catalog has them.
   */
  sweepSoon(): void {
    this.#sweeping ??= setTimeout(() => {
      this.#sweeping = undefined
      if (this.#closing) return
      for (const backend of passesAll(this.cluster) ? [] : [...this.backends.values()]) {
        const row = this.catalogs.catalog(NO_DATABASE).database(backend.databaseOid)
        if (row === undefined) backend.loseDatabase()
        else endIfMoved(row, backend)
      }
      const kept = [...this.backends.values()].flatMap(({ transaction }) => transaction.kept ?? [])
      if (kept.length > 0) this.sweepSoon()
      const open = this.vectors.specs()
      if (open.length === 0) return
      const present = new Set(Array.from(vectorSpecs(this.catalogs), ({ prefix }) => prefix))
      for (const spec of open)
        if (!present.has(spec.prefix) && !kept.some((catalog) => hasIndex(catalog, spec)))
          this.vectors.drop(spec.prefix)
    }, SWEEP_MS).unref()
  }

  role(name: string): Role | undefined {
    const row = this.#role(name)
    return row === undefined ? undefined : roleOf(row)
  }

  superusers(): readonly Role[] {
    const roles = [...this.catalogs.catalog(NO_DATABASE).roles()]
    return roles.filter((role) => role.superuser).map(roleOf)
  }

  setting(name: string): string {
    const definition = settingDefinition(name)
    return definition === undefined ? this.#settings.get(name) : shown(definition, this.#settings.get(name))
  }

  connect(options: ConnectOptions): MaybePromise<Session> {
    if (this.#closing) throw sqlError('57P03', 'the database system is shutting down', { severity: 'FATAL' })
    const role = this.#role(options.user)
    if (role === undefined) throw sqlError('28000', `role "${options.user}" does not exist`, { severity: 'FATAL' })
    if ((options.callerLogin ?? role.oid) !== role.oid)
      throw sqlError('28000', `role "${options.user}" was renamed or dropped`, { severity: 'FATAL' })
    if (!role.canLogin)
      throw sqlError('28000', `role "${options.user}" is not permitted to log in`, { severity: 'FATAL' })
    const shared = this.catalogs.catalog(NO_DATABASE)
    if (options.callerDatabase !== undefined && shared.database(options.callerDatabase) === undefined)
      throw sqlError('57P04', `database "${options.database}" was dropped`, { severity: 'FATAL' })
    const row = shared.databaseByName(options.database)
    if (row === undefined)
      throw sqlError('3D000', `database "${options.database}" does not exist`, { severity: 'FATAL' })
    if ((options.callerDatabase ?? row.oid) !== row.oid)
      throw sqlError('3D000', `database "${options.database}" was renamed`, { severity: 'FATAL' })
    // It is being dropped or renamed.
    if (options.isSteering !== true && this.kv.excludesReader(`database ${row.oid}`, 0))
      return new Promise((resolve) => setTimeout(resolve, LOGIN_AGAIN_MS)).then(() => this.connect(options))
    if (!row.allowConnections)
      throw sqlError('55000', `database "${options.database}" is not currently accepting connections`, {
        severity: 'FATAL',
      })
    // The node that the client has connected to has asked already, and a REVOKE does not end open sessions.
    if (options.isPassedOn !== true && !this.#mayConnect(role, row))
      throw sqlError('42501', `permission denied for database "${options.database}"`, {
        severity: 'FATAL',
        detail: 'User does not have CONNECT privilege.',
      })
    this.#checkLimit(
      row.connectionLimit,
      (backend) => backend.databaseOid === row.oid,
      `too many connections for database "${options.database}"`,
      role.superuser,
    )
    this.#checkLimit(
      role.connectionLimit,
      (backend) => backend.identity.authenticatedUser.oid === role.oid,
      `too many connections for role "${options.user}"`,
      role.superuser,
    )

    const layers: Layer[] = [...this.#options.settings]
    const add = (source: Place['source'], settings: readonly string[] = []): void => {
      for (const setting of settings) layers.push([...cut(setting), { source }])
    }
    if (options.defaults === undefined) {
      add('database', row.settings)
      add('user', role.settings?.['0'])
      add('database user', role.settings?.[row.oid])
    } else layers.push(...options.defaults)
    // What sync does not note would reach no other node, and be gone when they have one history again.
    if (this.steering?.consistency === 'ap') layers.push(['alopex.replica_syncs', 'on', OVERRIDE])
    if (row.locale?.provider === 'c')
      for (const name of ['lc_collate', 'lc_ctype']) layers.push([name, row.locale.name, OVERRIDE])
    for (const [name, value] of options.parameters) {
      const definition = settingDefinition(name)
      if (definition !== undefined) checkContext(definition, maySet(shared, role.oid, name), 'connecting')
      layers.push([definition?.name ?? name, value, { source: 'client' }])
    }
    refuseMoved(row, options)
    const identity = new Set(['role', 'session_authorization'])
    const backend = this.#newBackend({ databaseOid: row.oid, authenticatedUser: role, options }, [
      ...layers.filter(([name]) => !identity.has(name)),
      ['session_authorization', role.name, OVERRIDE],
      ['is_superuser', role.superuser ? 'on' : 'off', OVERRIDE],
    ])
    // What is asked of them they are asked as SET does: whoever connects must be a member of the role.
    for (const [name, value, place] of layers) {
      try {
        if (identity.has(name)) setByName(backend, name, value, false)
        if (name === 'role') backend.settings.adopt(name, place)
      } catch (error) {
        // A stored default may name a role that has been dropped or revoked since.
        if (!(error instanceof SqlError) || place?.source === 'client') throw error
        this.log('warn', `the default ${name} of "${role.name}" is ignored: ${error.message}`)
      }
    }
    backend.settings.commit()
    this.backends.set(backend.pid, backend)
    return backend
  }

  #newBackend(identity: Omit<Identity, 'pid' | 'secret'>, settings: readonly Layer[]): ClientSession {
    const [pid, secret] = [this.#newPid(identity.options.callerPid), randomInt(-(2 ** 31), 2 ** 31)]
    return new ClientSession(this, { pid, secret, ...identity }, new SessionSettings(settings))
  }

  openRebuilder(database: Oid): ClientSession {
    const { settings = [] } = [...this.catalogs.catalog(NO_DATABASE).databases()].find(({ oid }) => oid === database)!
    const defaults = settings.map((setting): Layer => [...cut(setting), { source: 'database' }])
    return this.openWorker(database, 'index rebuilder', defaults)
  }

  /** For work that the server does by itself, with everybody's rights and no limits. */
  openWorker(database: Oid, worker: string, defaults: readonly Layer[] = []): ClientSession {
    const role = this.catalogs.catalog(NO_DATABASE).role(BOOTSTRAP_SUPERUSER)
    invariant(role !== undefined, 'the first superuser is always there')
    const options: ConnectOptions = {
      user: role.name,
      database: this.catalogs.catalog(database).databaseName,
      parameters: new Map(),
      clientAddress: undefined,
      clientPort: undefined,
      idleSink: undefined,
      onTerminate: () => {},
    }
    const settings = [
      ...this.#options.settings,
      ...defaults,
      ...WORKER_SETTINGS,
      ['session_authorization', role.name, OVERRIDE] as const,
    ]
    const backend = this.#newBackend({ databaseOid: database, authenticatedUser: role, options, worker }, settings)
    this.backends.set(backend.pid, backend)
    return backend
  }

  #checkLimit(limit: number, mine: (backend: Backend) => boolean, message: string, superuser: boolean): void {
    if (limit < 0 || superuser) return
    let count = 0
    for (const backend of this.backends.values()) if (backend.identity.worker === undefined && mine(backend)) count++
    if (count >= limit) throw sqlError('53300', message, { severity: 'FATAL' })
  }

  #newPid(wanted: number | undefined): number {
    if (wanted !== undefined && !this.backends.has(wanted)) return wanted
    const base = this.cluster?.firstPid ?? 0
    do {
      this.#nextPid = this.#nextPid >= 4_000_000 ? FIRST_PID : this.#nextPid + 1
    } while (this.backends.has(base + this.#nextPid))
    return base + this.#nextPid
  }

  ended(backend: Backend): void {
    this.backends.delete(backend.pid)
    this.backups.left(backend.pid).catch((error: unknown) => {
      this.#options.log.warn({ err: error }, 'could not take away the checkpoint of a backup')
    })
  }

  cancel(pid: number, secret: number): boolean {
    const signal: Signal = { kind: 'request', pid, secret }
    if (obey(this, signal)) return true
    // Behind a load balancer it may have come to any node.
    this.cluster?.signalElsewhere(signal)
    return false
  }

  async foundCluster(): Promise<Cluster> {
    const cluster = this.cluster ?? (await this.#options.foundCluster?.())
    if (cluster === undefined) throw alone()
    return cluster
  }

  isEmpty(): boolean {
    const txn = this.kv.begin({ isolation: 'read-committed', readOnly: true, pid: 0, lockTimeoutMs: () => 0 })
    try {
      txn.beginStatement()
      return [...this.catalogs.catalog(NO_DATABASE).databases()].every(({ oid, name }) => {
        const catalog = this.catalogs.catalog(oid)
        const made = [...catalog.ownAll('relation'), ...catalog.ownAll('function')].some(
          (each) => each.oid >= FIRST_USER_OID,
        )
        return /^(?:postgres|alopex|template[01])$/.test(name) && !made && !txn.anyIn(objectsSpan(oid))
      })
    } finally {
      txn.rollback()
    }
  }

  recallConnections(): void {
    this.lender?.recall()
  }

  async stopAnswering(graceMs: number): Promise<void> {
    const isReading = ({ pid, running, transaction }: Backend): boolean =>
      this.backends.has(pid) && (running || transaction.block !== 'idle')
    let readers = [...this.backends.values()].filter(isReading)
    for (const end = performance.now() + graceMs; readers.length > 0 && performance.now() < end;) {
      await new Promise((resolve) => setTimeout(resolve, 2))
      readers = readers.filter(isReading)
    }
    // They would wait for commits that no longer come here.
    for (const backend of this.backends.values()) if (hasFollowed(backend)) backend.terminate()
    for (const reader of readers) if (!hasFollowed(reader)) reader.endReader()
    await this.vectors.close()
  }

  renewThreads(): void {
    this.lender?.recall()
    for (const thread of this.threads?.all ?? []) thread.renew()
  }

  enterCluster(cluster: Cluster): void {
    this.cluster = cluster
    this.lender?.recall()
    for (const backend of this.backends.values()) backend.enterCluster(cluster)
  }

  activity(): readonly Activity[] {
    return [...this.backends.values()].map(activityOf)
  }

  signal(signal: Signal): void {
    if (signal.kind === 'notified') hearFromElsewhere(this, signal)
    else obey(this, signal)
  }

  endPassedOn(from: number, to: number): void {
    for (const backend of [...this.backends.values()]) {
      const { callerPid } = backend.identity.options
      if (callerPid !== undefined && callerPid >= from && callerPid < to) backend.terminate()
    }
  }

  endReader(pid: number): void {
    this.backends.get(pid)?.endReader()
  }

  sizes(database: Oid): CountedSizes {
    let sizes = this.#sizes.get(database)
    if (sizes === undefined) {
      sizes = tableSizes(
        this.kv,
        () => this.catalogs.catalog(database),
        this.counters(database),
        !this.isSnapshot && this.cluster?.isReplica !== true,
        this.isSnapshot,
      )
      this.#sizes.set(database, sizes)
    }
    return sizes
  }

  counters(database: Oid): Counters {
    let counters = this.#counters.get(database)
    if (counters === undefined) {
      counters = new Counters((relation) => this.catalogs.catalog(database).relation(relation) !== undefined)
      this.#counters.set(database, counters)
    }
    return counters
  }

  log(level: 'info' | 'warn' | 'error' | 'fatal', message: string, fields: Record<string, unknown> = {}): void {
    const { log } = this.#options
    if (level === 'fatal' && log.fatal !== undefined) log.fatal(fields, message)
    else log[level === 'fatal' ? 'error' : level](fields, message)
  }

  async close(graceMs: number): Promise<void> {
    this.#closing = true
    this.#unfollow?.()
    await this.#autoanalyze?.close()
    await this.#untilNoneRuns(graceMs)
    for (const backend of [...this.backends.values()]) backend.terminate()
    await this.#untilNoneRuns(ENDING_MS)
    for (const backend of [...this.backends.values()]) {
      // Its client hears how a commit has ended.
      await Promise.allSettled([backend.transaction.committing])
      backend.terminate()
      // Rolled back under it, a statement would go on, find nothing to commit, and be answered as done. Its connection closes it.
      if (!backend.running) await backend.close()
    }
    await this.threads?.close()
    this.stopSpilling?.()
    // In a cluster another node may have taken over; a statement that still runs may take a number.
    if (this.cluster === undefined && !this.#isAnyRunning) settleSequences(this.kv)
    await this.vectors.close()
  }

  async #untilNoneRuns(limitMs: number): Promise<void> {
    const end = performance.now() + limitMs
    while (performance.now() < end && this.#isAnyRunning) await new Promise((resolve) => setTimeout(resolve, 2))
  }
  get #isAnyRunning(): boolean {
    return [...this.backends.values()].some((backend) => backend.running)
  }
}

/** For statements to notice that their sessions end. */
const ENDING_MS = 100
const SWEEP_MS = 1000
const LOGIN_AGAIN_MS = 20

const roleOf = (row: RoleRow): Role => ({
  oid: row.oid,
  name: row.name,
  canLogin: row.canLogin,
  superuser: row.superuser,
  password: row.password,
  validUntil: row.validUntil === undefined || row.validUntil === 'infinity' ? undefined : new Date(row.validUntil),
  connectionLimit: row.connectionLimit,
  settings: row.settings?.['0'],
})

/** name=value */
function cut(setting: string): readonly [string, string] {
  const at = setting.indexOf('=')
  return [setting.slice(0, at), setting.slice(at + 1)]
}
