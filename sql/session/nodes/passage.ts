/**
 * What another node answers for a session. The statement says so (reach.ts).
 *
 * A replica passes on to the primary what it cannot do itself: whatever writes, and transactions that may. Where a statement leaves
 * something behind in its session (a temporary table, a setting inside of a transaction), everything after it goes there too.
 *
 *     select …              here                   begin … commit     there, unless READ ONLY (moving-block.ts)
 *     insert, create, call  there                  listen, prepare    there, and all that follows
 *
 * In a distributed cluster it passes on everything.
 *
 * The primary has a replica answer queries outside of transactions where alopex.read_from says so.
 */
import type { Node } from '@pgsql/types'
import type { Oid } from '../../../storage/keys/brand.ts'
import type { Kv } from '../../../storage/kv/kv.ts'
import { NO_DATABASE } from '../../catalog/builtin/bootstrap.ts'
import type { Catalog } from '../../catalog/catalog.ts'
import { maySet } from '../../catalog/privileges/privileges.ts'
import { parseQuery } from '../../parser/parser.ts'
import { sqlError } from '../../types/error.ts'
import type { MaybePromise } from '../session.ts'
import { settingDefinition } from '../settings/definitions.ts'
import type { SettingChange } from '../settings/settings.ts'
import type { Strings } from '../strings.ts'
import { literal } from './ascii.ts'
import type { Caller, Cluster, Line } from './cluster.ts'
import { type Block, canMove, setting, statementsOf } from './moving-block.ts'
import { ANYWHERE, mayLast, type Reach, reachOf } from './reach.ts'

const KEPT_MAX = 1000

/** This node routes by the first two. RESET ALL also resets what only a superuser may name in a SET. */
const staysHere = ({ name, value }: SettingChange): boolean =>
  name === 'alopex.pass_writes' ||
  name === 'alopex.read_from' ||
  (value === undefined && settingDefinition(name)?.context === 'superuser')

interface PassageHost extends Block {
  watchIdling(isIdle: boolean): void
  beginBlock(): void
  giveUpBlock(): void
  fail(): void
  readonly extended: { closePortal(name: string): void }
  readonly prepared: Map<string, { readonly fromSql: boolean }>
  readonly sequences: { readonly discards: number }
  readonly runner: { readonly doneOutside: number }
  readonly pid: number
  readonly databaseOid: Oid
  readonly kv: Pick<Kv, 'now'>
  /** 0 as long as the session has made no temporary object. */
  readonly tempNamespace: Oid
  readonly catalog: Catalog
  readonly server: { readonly catalogs: { catalog(database: Oid): Catalog } }
  readonly allowedRoles: ReadonlyMap<string, Oid>
  readonly strings: Strings
  readonly identity: {
    readonly authenticatedUser: { readonly oid: Oid }
    readonly options: Omit<Caller, 'pid' | 'databaseOid' | 'loginOid' | 'settings'> & {
      readonly isPassedOn?: boolean | undefined
    }
  }
}

export class Passage {
  readonly #host: PassageHost
  readonly #cluster: Cluster
  /** This node is the primary: what is passed on are queries, and each leaves nothing behind. A session ends with its node's role. */
  readonly isOfPrimary: boolean
  readonly #beganDistributed: boolean
  /** By text. `version`: of the catalog, if that was asked. */
  readonly #known = new Map<string, { readonly reach: Reach; readonly version?: number }>()
  /** By performance.now(): the session has seen, or written, what may not have been here yet. */
  #toldAt: number | undefined
  /** The primary watches idle_session_timeout: the value here may be outdated. */
  idlesThere = false
  #hasLeft = false
  #hasCalled = false
  /** The staleness that was last seen to. */
  #refreshedFor = -1
  /** Ends what runs on the primary for this session. */
  cancelThere: (() => void) | undefined
  #cancelCatchingUp: (() => void) | undefined
  /** Whether the statement that has just failed here goes to the primary: then nobody is to hear of the error. */
  isRepeatedAfter: ((error: unknown) => boolean) | undefined

  constructor(host: PassageHost, cluster: Cluster) {
    this.#host = host
    this.#cluster = cluster
    this.isOfPrimary = !cluster.isReplica
    this.#beganDistributed = cluster.distribution !== undefined
  }

  /** Nothing is answered here. Another node that calls for its client only asks whether this one is the primary. */
  get passesAll(): boolean {
    return (
      !this.isOfPrimary && this.#cluster.distribution !== undefined && this.#host.identity.options.isPassedOn !== true
    )
  }

  get #readsFrom(): string {
    if (this.#cluster.distribution !== undefined) return this.passesAll ? 'primary' : 'nearest'
    return this.#host.settings.get('alopex.read_from')
  }
  /** There is something to decide. */
  get isOpen(): boolean {
    return !this.isOfPrimary || this.#readsFrom === 'replica'
  }
  get passesWrites(): boolean {
    if (this.#cluster.distribution !== undefined) return this.passesAll
    return !this.isOfPrimary && !this.#cluster.isForReads && this.#host.settings.bool('alopex.pass_writes')
  }

  /** A replica that passes on writes, and nothing else. */
  get readsHere(): boolean {
    return this.passesWrites && this.#readsFrom !== 'primary'
  }

  /** On a replica: a query needs nothing of the primary, and will not until the session has run something else. */
  get readsAsItIs(): boolean {
    return this.#readsFrom !== 'primary' && !this.#isBehind && this.#host.settings.number('alopex.max_staleness') < 0
  }

  /** Outside of a block: the statements up to the next Sync share one snapshot, and may write. */
  get keepsSnapshot(): boolean {
    const { transaction, settings } = this.#host
    if (transaction.inBlock || settings.quick.defaultReadOnly) return false
    const level = transaction.block === 'idle' ? settings.quick.defaultIsolation : transaction.isolationName
    return level === 'repeatable read' || level === 'serializable'
  }

  /** The next statement may write, and should it fail here, nothing of those before it is rolled back that it would miss on the primary. */
  get mayRepeatThere(): boolean {
    const { transaction, settings } = this.#host
    return !transaction.inBlock && !settings.quick.defaultReadOnly && !settings.hasUncommitted && this.passesWrites
  }

  /** Grows whenever a statement has done something on another server. */
  get doneOutside(): number {
    return this.#host.runner.doneOutside
  }

  /** `isForGood`: something of the session is there that is not here. */
  leaves(reach: Reach, isForGood: boolean): boolean {
    const { transaction, tempNamespace } = this.#host
    if (this.isOfPrimary)
      return !transaction.inBlock && reach.isQuery && this.#readsFrom === 'replica' && tempNamespace === 0
    if (!this.passesWrites || this.#keepsHere(reach, isForGood)) return false
    // It is too late after a query, and the primary would not know of that one.
    if (reach.allowsWrites === true && transaction.inBlock && transaction.txn?.hasBegun === true) return false
    // It was begun in one message with the end of a READ ONLY block.
    const mayWrite = !transaction.isSetReadOnly && reach.readsNothing !== true
    // Only the primary knows which writers a serializable reader must not come between.
    if (transaction.inBlock)
      return (reach.movesBlock || mayWrite || transaction.isolation === 'serializable') && canMove(this.#host)
    // What is here of a sequence is the end of the values that the primary has reserved.
    return reach.isForPrimary || isForGood || this.#readsFrom === 'primary' || (reach.readsSequence && this.#hasLeft)
  }

  /** A block that could not move has left it. A statement must not run here once the session's role or settings may be others there. */
  #keepsHere({ cursor, prepared }: Reach, isForGood: boolean): boolean {
    if (cursor !== undefined) return this.#host.portals.has(cursor)
    return prepared !== undefined && !isForGood && this.hasPrepared(prepared)
  }

  /** The session here has what is named. */
  has({ cursor, prepared }: Pick<Reach, 'cursor' | 'prepared'>): boolean {
    if (cursor !== undefined) return this.#host.portals.has(cursor)
    return prepared !== undefined && this.#host.prepared.has(prepared)
  }

  /** The session here has a statement of this name from PREPARE. */
  hasPrepared(name: string): boolean {
    return this.#host.prepared.get(name)?.fromSql === true
  }

  /** The session here has a statement of this name from a Parse message. */
  hasParsed(name: string): boolean {
    return this.#host.prepared.get(name)?.fromSql === false
  }

  /** A statement that runs there ends what such a block has left here. */
  forgetHere({ closes, deallocates }: Reach): void {
    const { portals, prepared, extended } = this.#host
    if (closes !== undefined)
      for (const portal of portals.values())
        if (closes === 'all' || closes.includes(portal.name)) extended.closePortal(portal.name)
    if (deallocates !== undefined)
      for (const [name, { fromSql }] of prepared)
        if (fromSql && (deallocates === 'all' || deallocates.includes(name))) prepared.delete(name)
  }

  /** Before what would mean nothing to the sessions whose statements go to the primary. */
  refuseHere(what: string): void {
    if (this.passesWrites)
      throw sqlError('25006', `cannot execute ${what} during recovery`, {
        hint: 'On a replica, do this after a BEGIN without READ ONLY.',
      })
  }

  /** Before currval or lastval: the values are on the primary, which gets a statement outside of a block once it is refused here. */
  beforeDrawnValue(what: string): void {
    if (this.#hasLeft && (this.mayRepeatThere || this.#host.transaction.inBlock)) this.refuseHere(what)
  }

  /** idle_session_timeout */
  get idleMs(): number {
    return this.#host.settings.quick.idleSessionMs
  }

  /** How often the session has forgotten its sequences' values: the one there has to do so too. */
  get discards(): number {
    return this.#host.sequences.discards
  }

  /** `isDecided`: the statement goes to the primary whatever it is, and all that counts is what it leaves in the session. */
  reach(written: string, isDecided = false): MaybePromise<Reach> {
    if (isDecided && !mayLast(written)) return ANYWHERE
    try {
      return this.#reach(this.#host.strings.quietly(written), isDecided)
    } catch {
      return ANYWHERE // the session says what is wrong with it
    }
  }

  /** The catalog is asked only where the text leaves a doubt: a replica has to read it again after every DDL. */
  #reach(sql: string, isDecided: boolean): MaybePromise<Reach> {
    const isEnough = (byText: Reach): boolean => isDecided || (byText.isForPrimary && !this.#host.transaction.inBlock)
    const known = this.#known.get(sql)
    if (known !== undefined) {
      const { reach, version } = known
      if (version === undefined ? isEnough(reach) : isDecided || version === this.#host.catalog.version) return reach
    }
    const keep = (statements: readonly { readonly node: Node }[]): Reach => {
      const nodes = statements.map(({ node }) => node)
      const byText = reachOf(nodes, undefined)
      const catalog = isEnough(byText) ? undefined : this.#host.catalog
      const found =
        catalog === undefined ? { reach: byText } : { reach: reachOf(nodes, catalog), version: catalog.version }
      if (this.#known.size >= KEPT_MAX) this.#known.clear()
      this.#known.set(sql, found)
      return found.reach
    }
    const parsed = parseQuery(sql)
    return parsed instanceof Promise ? parsed.then(keep).catch(() => ANYWHERE) : keep(parsed)
  }

  /** Statements that give another session the settings of this one. */
  get settings(): string {
    const { settings, server, identity, allowedRoles } = this.#host
    // A role's name may be another's by now.
    const written = (name: string, value: string): string => {
      const role = allowedRoles.get(`${name}=${value}`)
      return role === undefined ? literal(value) : `pg_catalog.pg_get_userbyid(${role})`
    }
    // What the login may not set was set by a role that it has taken on, and comes behind that.
    const needsRole = (name: string): boolean =>
      settingDefinition(name)?.context === 'superuser' &&
      !maySet(server.catalogs.catalog(NO_DATABASE), identity.authenticatedUser.oid, name)
    const calls = [...settings.ofSession()]
      .sort(([a], [b]) => Number(needsRole(a)) - Number(needsRole(b)))
      .map(([name, value]) => `pg_catalog.set_config(${literal(name)}, ${written(name, value)}, false)`)
    return `reset session authorization; set role none; reset all${calls.length === 0 ? '' : `; select ${calls.join(', ')}`}`
  }

  declareSetting(name: string): void {
    this.#host.settings.declareCustom(name)
  }

  /** The newest commit that the session may have seen: the replica that answers has it too. */
  get token(): string | undefined {
    return this.isOfPrimary ? String(this.#host.kv.now()) : undefined
  }

  /** undefined: no replica can be asked, and the primary answers itself. */
  connect(): Promise<Line | undefined> {
    const { pid, databaseOid, settings, identity } = this.#host
    const { user, database, clientAddress, clientPort } = identity.options
    if (!this.#beganDistributed) settings.fixMeaning(this.isOfPrimary)
    // The first call is part of the login, and there is no other half to agree with yet.
    const isLogin = this.passesAll && this.#beganDistributed && !this.#hasCalled
    this.#hasCalled = true
    const defaults = isLogin ? undefined : [...settings.defaults()]
    const caller = {
      user,
      database,
      databaseOid,
      loginOid: identity.authenticatedUser.oid,
      clientAddress,
      clientPort,
      pid,
      defaults,
      settings: [...settings.ofStart()],
    }
    return this.isOfPrimary ? this.#cluster.callReplica(caller) : this.#cluster.callPrimary(caller)
  }

  cancel(): void {
    this.#cancelCatchingUp?.()
    this.cancelThere?.()
  }

  /** Terminates the session that works for this one on the primary. */
  endThere(): void {
    const { pid, identity } = this.#host
    this.#cluster.signalElsewhere({ kind: 'terminate', pid, login: identity.authenticatedUser.oid })
  }

  /** Ends the block here, and gives the statements that make it there. `isBare`: nothing has followed its BEGIN. */
  giveUpBlock(isBare: boolean): string {
    const statements = isBare ? 'begin' : statementsOf(this.#host)
    this.#host.giveUpBlock()
    this.#host.watchIdling(false)
    return statements
  }

  /** A pipeline goes on there, and may still fail: what it has set is undone here. Gives the statements that set it there. */
  giveUpSettings(): readonly string[] {
    const { transaction, settings } = this.#host
    const changes = transaction.block === 'implicit' ? settings.ofTransaction() : []
    if (changes.length === 0 || changes.some(staysHere)) return []
    this.#host.giveUpBlock()
    return changes.map(setting)
  }

  /** The block has not arrived there. */
  failBlock(): void {
    const { transaction } = this.#host
    const { isSetReadOnly } = transaction
    this.#host.beginBlock()
    transaction.isSetReadOnly = isSetReadOnly
    this.#host.fail()
  }

  /** Another node takes the session's work over. */
  leave(): void {
    this.#hasLeft = true
    this.#host.watchIdling(false)
  }

  /** The primary has answered, maybe with a commit that is not here yet. */
  told(isForGood: boolean): void {
    this.idlesThere = isForGood
    this.#host.watchIdling(true)
    this.heardOfCommit()
  }

  /** What the session reads next has to show it. */
  heardOfCommit(): void {
    this.#toldAt = this.#cluster.toldAt = performance.now()
  }

  get #isBehind(): boolean {
    return this.#toldAt !== undefined && this.#toldAt >= this.#cluster.caughtUpAt
  }

  /**
   * Before a client hears of a commit: its pool's next query may run in another session here. Sessions that never read what is
   * old need not wait, and their pool has no others.
   */
  untilShownToAll(): Promise<void> | undefined {
    const { settings } = this.#host
    if (!this.readsHere || settings.number('alopex.max_staleness') === 0) return undefined
    return this.#cluster.catchUpWithin(settings.number('alopex.cluster_timeout'))
  }

  /** For a client that goes on in another session: a promise while what the primary has told this one may not be here. */
  untilToldIsHere(): Promise<void> | undefined {
    if (this.isOfPrimary || this.#cluster.distribution !== undefined || !this.#isBehind) return undefined
    return this.#cluster.catchUp()
  }

  /** Before each message. */
  untilReadable(): Promise<void> | undefined {
    return this.#cluster.distribution === undefined ? this.#cluster.untilReadable() : undefined
  }

  /** Before what is here is shown: a promise when it is older than this session may see. */
  refresh(): Promise<void> | undefined {
    if (this.isOfPrimary || this.#cluster.distribution !== undefined) return undefined
    const oldest = (this.#refreshedFor = this.#stalenessMs)
    const isFresh = !this.#isBehind && (oldest < 0 || performance.now() - this.#cluster.caughtUpAt < oldest)
    return isFresh ? undefined : this.#catchUp()
  }

  /** Between the statements of one message, which may have asked for more. */
  refreshWithin(): Promise<void> | undefined {
    return !this.isOfPrimary && (this.#isBehind || this.#stalenessMs !== this.#refreshedFor)
      ? this.refresh()
      : undefined
  }

  /** Where nothing can be passed on, the primary's answer is the one from its newest commit. */
  get #stalenessMs(): number {
    const { transaction, settings } = this.#host
    const standsIn = this.#readsFrom === 'primary' && (!this.passesWrites || transaction.block !== 'idle')
    return standsIn ? 0 : settings.number('alopex.max_staleness')
  }

  /** It may take as long as applying a large commit does; a cancel and statement_timeout end it. */
  async #catchUp(): Promise<void> {
    const timeoutMs = this.#host.settings.quick.statementTimeoutMs
    let timer: NodeJS.Timeout | undefined
    try {
      await new Promise<void>((resolve, reject) => {
        this.#cancelCatchingUp = () => reject(sqlError('57014', 'canceling statement due to user request'))
        if (timeoutMs > 0)
          timer = setTimeout(() => reject(sqlError('57014', 'canceling statement due to statement timeout')), timeoutMs)
        this.#cluster.catchUp().then(resolve, () =>
          reject(
            sqlError('57P03', 'this node cannot tell whether it has the newest commits', {
              hint: 'No primary answers. With alopex.max_staleness = -1 new sessions read what is here.',
            }),
          ),
        )
      })
    } finally {
      clearTimeout(timer)
    }
  }
}
