/**
 * What another node answers for a session. The statement's text says so, and the functions that it calls.
 *
 * A replica passes on to the primary what it cannot do itself: whatever writes, and transactions that may. Where a statement leaves
 * something behind in its session (a temporary table, a setting inside of a transaction), everything after it goes there too.
 *
 *     select …              here                   begin … commit     there, unless READ ONLY
 *     insert, create, call  there                  listen, prepare    there, and all that follows
 *
 * The primary has a replica answer queries outside of transactions where alopex.read_from says so.
 */
import type { Node } from '@pgsql/types'
import type { Oid } from '../../storage/keys/brand.ts'
import type { Kv } from '../../storage/kv/kv.ts'
import type { Catalog } from '../catalog/catalog.ts'
import { parseQuery } from '../parser/parser.ts'
import { sqlError } from '../types/error.ts'
import type { Cluster, Line } from './cluster.ts'
import type { MaybePromise } from './session.ts'
import type { SessionSettings } from './settings.ts'

export interface Reach {
  readonly isForPrimary: boolean
  /** The session is another one afterwards. */
  readonly leavesState: boolean
  /** SET: its effect is wanted wherever the next statement runs. */
  readonly sets: boolean
  /** Any node that has the data can answer it. */
  readonly isQuery: boolean
}
const NOWHERE: Reach = { isForPrimary: false, leavesState: false, sets: false, isQuery: false }

/** Statements that a replica runs; of SELECT and the like it depends on what is in them. */
const HERE: ReadonlySet<string> = new Set([
  'VariableSetStmt',
  'VariableShowStmt',
  'DeallocateStmt',
  'DiscardStmt',
  'CheckPointStmt',
  'FetchStmt',
  'ClosePortalStmt',
  'LoadStmt',
])
const DEPENDS: ReadonlySet<string> = new Set(['SelectStmt', 'ExplainStmt', 'DeclareCursorStmt', 'CopyStmt'])
const WRITES: ReadonlySet<string> = new Set(['InsertStmt', 'UpdateStmt', 'DeleteStmt', 'MergeStmt', 'intoClause'])
const SETS: ReadonlySet<string> = new Set(['VariableSetStmt', 'DiscardStmt'])
const LEAVES_STATE: ReadonlySet<string> = new Set(['PrepareStmt', 'ListenStmt', 'UnlistenStmt'])

/** PostgreSQL's own functions that a replica refuses, or that count for all nodes. */
const PRIMARY_FUNCTIONS =
  /^(?:nextval|setval|currval|lastval|pg_notify|txid_current|txid_current_if_assigned|pg_current_xact_id|pg_(?:try_)?advisory_\w+|lo_\w+|alopex_switchover|alopex_node_remove|alopex_txn_outcome)$/
const SESSION_LOCKS = /^pg_(?:try_)?advisory_(?:lock|unlock)/
/** They tell of this server or session, or change it: another node's would be the wrong ones. */
const OWN_FUNCTIONS =
  /^(?:alopex_\w+|pg_(?:backend_pid|cancel_backend|terminate_backend|blocking_pids|reload_conf|rotate_logfile|export_snapshot|log_\w+|stat_\w+|read_\w*file|ls_\w+|promote|current_wal_lsn))$/
const OWN_RELATIONS =
  /^(?:alopex_\w+|pg_(?:stat\w*_\w+|locks|cursors|prepared_\w+|settings|file_settings|hba_file_rules))$/
const FIRST_USER_OID = 16_384
const WITH_HOLD = 0x20

class Found {
  isForPrimary = false
  leavesState = false
  sets = false
  isOwn = false
}

/** Looks at everything in a tree: at any depth there may be a writing WITH, a locking clause, a function. */
function search(value: unknown, catalog: Catalog, found: Found): void {
  if (typeof value !== 'object' || value === null) return
  if (Array.isArray(value)) {
    for (const each of value) search(each, catalog, found)
    return
  }
  for (const [key, inner] of Object.entries(value)) {
    if (WRITES.has(key) || (key === 'lockingClause' && (inner as unknown[]).length > 0)) found.isForPrimary = true
    if (key === 'relpersistence' && inner === 't') found.leavesState = true
    if (key === 'relname' && OWN_RELATIONS.test(String(inner))) found.isOwn = true
    if (key === 'FuncCall') called(inner as { readonly funcname?: readonly unknown[] }, catalog, found)
    search(inner, catalog, found)
  }
}

function called({ funcname = [] }: { readonly funcname?: readonly unknown[] }, catalog: Catalog, found: Found): void {
  const last = funcname.at(-1) as { readonly String?: { readonly sval?: string } } | undefined
  const name = last?.String?.sval ?? ''
  if (name === 'set_config') found.sets = true
  if (SESSION_LOCKS.test(name) || name === 'setseed') found.leavesState = true
  if (OWN_FUNCTIONS.test(name)) found.isOwn = true
  const isOwn = catalog.functionsByName(name).some(({ oid, volatility }) => oid >= FIRST_USER_OID && volatility === 'v')
  if (isOwn || PRIMARY_FUNCTIONS.test(name)) found.isForPrimary = true
}

function lookAt(node: Node, catalog: Catalog, found: Found): void {
  const [tag, body] = Object.entries(node)[0]!
  if (SETS.has(tag)) found.sets = true
  if (LEAVES_STATE.has(tag)) found.leavesState = true
  if ('DeclareCursorStmt' in node && ((node.DeclareCursorStmt.options ?? 0) & WITH_HOLD) !== 0) found.leavesState = true
  search(body, catalog, found)
  if ('TransactionStmt' in node) {
    const { kind, options = [] } = node.TransactionStmt
    const isReadOnly = options.some(
      (option) =>
        'DefElem' in option &&
        option.DefElem.defname === 'transaction_read_only' &&
        JSON.stringify(option.DefElem.arg).includes('"ival":1'),
    )
    if ((kind === 'TRANS_STMT_BEGIN' || kind === 'TRANS_STMT_START') && !isReadOnly) found.isForPrimary = true
    if (kind === 'TRANS_STMT_COMMIT_PREPARED' || kind === 'TRANS_STMT_ROLLBACK_PREPARED') found.isForPrimary = true
  } else if ('CopyStmt' in node) found.isForPrimary ||= node.CopyStmt.is_from === true
  else if ('ExplainStmt' in node) {
    // Without ANALYZE nothing is carried out.
    const runs = (node.ExplainStmt.options ?? []).some(
      (option) => 'DefElem' in option && option.DefElem.defname === 'analyze',
    )
    found.isForPrimary &&= runs
  } else if ('AlterSystemStmt' in node) {
    // Each node has its own settings, but for what all have agreed on.
    found.isForPrimary = node.AlterSystemStmt.setstmt?.name?.toLowerCase() === 'alopex.replication'
  } else if (!HERE.has(tag) && !DEPENDS.has(tag)) found.isForPrimary = true
}

/** SELECT, VALUES, TABLE, and COPY to the client. */
const reads = (node: Node): boolean =>
  'SelectStmt' in node ||
  ('CopyStmt' in node && node.CopyStmt.is_from !== true && (node.CopyStmt.filename ?? '') === '')

const KEPT_MAX = 1000

interface PassageHost {
  watchIdling(isIdle: boolean): void
  readonly transaction: { rollback(): void }
  readonly pid: number
  readonly kv: Pick<Kv, 'now'>
  /** 0 as long as the session has made no temporary object. */
  readonly tempNamespace: Oid
  readonly catalog: Catalog
  readonly settings: SessionSettings
  readonly identity: { readonly options: { readonly user: string; readonly database: string } }
}

export class Passage {
  readonly #host: PassageHost
  readonly #cluster: Cluster
  /** By text, for one version of the catalog. */
  readonly #known = new Map<string, Reach>()
  #version = 0
  /** The session has seen, or written, what may not be here yet. */
  isBehind = false
  /** Ends what runs on the primary for this session. */
  cancel: (() => void) | undefined

  constructor(host: PassageHost, cluster: Cluster) {
    this.#host = host
    this.#cluster = cluster
  }

  /** This node is the primary: what is passed on are queries, and each leaves nothing behind. */
  get isOfPrimary(): boolean {
    return !this.#cluster.isReplica
  }
  get #readsFrom(): string {
    return this.#host.settings.get('alopex.read_from')
  }
  /** There is something to decide. */
  get isOpen(): boolean {
    return !this.isOfPrimary || this.#readsFrom === 'replica'
  }
  get passesWrites(): boolean {
    return !this.isOfPrimary && !this.#cluster.isForReads && this.#host.settings.bool('alopex.pass_writes')
  }

  /** A replica that passes on writes, and nothing else. */
  get readsHere(): boolean {
    return this.passesWrites && this.#readsFrom !== 'primary'
  }

  /** Outside of a transaction. `isForGood`: something of the session is there that is not here. */
  leaves({ isForPrimary, isQuery }: Reach, isForGood: boolean): boolean {
    if (this.isOfPrimary) return isQuery && this.#readsFrom === 'replica' && this.#host.tempNamespace === 0
    return this.passesWrites && (isForPrimary || isForGood || this.#readsFrom === 'primary')
  }

  reach(sql: string): MaybePromise<Reach> {
    const { catalog } = this.#host
    if (this.#version !== catalog.version || this.#known.size >= KEPT_MAX) {
      this.#known.clear()
      this.#version = catalog.version
    }
    const known = this.#known.get(sql)
    if (known !== undefined) return known
    const keep = (nodes: readonly { readonly node: Node }[]): Reach => {
      const found = new Found()
      const total = new Found()
      for (const { node } of nodes) {
        found.isForPrimary = false
        lookAt(node, catalog, found)
        total.isForPrimary ||= found.isForPrimary
      }
      const { leavesState, sets, isOwn } = found
      const isForPrimary = total.isForPrimary || leavesState
      const isQuery = !isForPrimary && !sets && !isOwn && nodes.length > 0 && nodes.every(({ node }) => reads(node))
      const reach = { isForPrimary, leavesState, sets, isQuery }
      this.#known.set(sql, reach)
      return reach
    }
    try {
      const parsed = parseQuery(sql)
      return parsed instanceof Promise ? parsed.then(keep, () => NOWHERE) : keep(parsed)
    } catch {
      return NOWHERE // the session says what is wrong with it
    }
  }

  /** Statements that give another session the settings of this one. */
  get settings(): string {
    const calls = [...this.#host.settings.ofSession()].map(
      ([name, value]) => `pg_catalog.set_config(${literal(name)}, ${literal(value)}, false)`,
    )
    return `reset session authorization; reset role; reset all${calls.length === 0 ? '' : `; select ${calls.join(', ')}`}`
  }

  /** The newest commit that the session may have seen: the replica that answers has it too. */
  get token(): string | undefined {
    return this.isOfPrimary ? String(this.#host.kv.now()) : undefined
  }

  /** undefined: no replica can be asked, and the primary answers itself. */
  connect(): Promise<Line | undefined> {
    const { user, database } = this.#host.identity.options
    const caller = { user, database, pid: this.#host.pid }
    return this.isOfPrimary ? this.#cluster.callReplica(caller) : this.#cluster.callPrimary(caller)
  }

  /** Another node takes the session's work over, and with it a transaction that has done nothing yet. */
  leave(isBegun: boolean): void {
    if (isBegun) this.#host.transaction.rollback()
    this.#host.watchIdling(false)
  }

  /** The primary has answered, maybe with a commit that is not here yet. */
  told(): void {
    this.#host.watchIdling(true)
    this.isBehind = true
    this.#cluster.toldAt = performance.now()
  }

  /** Before what is here is shown: a promise when it is older than this session may see. */
  refresh(): Promise<void> | undefined {
    if (this.isOfPrimary) return undefined
    const oldest = this.#host.settings.number('alopex.max_staleness')
    const isFresh = !this.isBehind && (oldest < 0 || performance.now() - this.#cluster.caughtUpAt < oldest)
    if (isFresh) return undefined
    return this.#cluster.catchUp().then(
      () => {
        this.isBehind = false
      },
      () => {
        throw sqlError('57P03', 'this node cannot tell whether it has the newest commits', {
          hint: 'No primary answers. With alopex.max_staleness = -1 new sessions read what is here.',
        })
      },
    )
  }
}

const literal = (text: string): string => {
  const quoted = text.replaceAll("'", "''")
  return quoted.includes('\\') ? `E'${quoted.replaceAll('\\', '\\\\')}'` : `'${quoted}'`
}
