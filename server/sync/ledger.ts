/**
 * A node's own tables (sql/catalog/descriptors/sync-schema.ts), and the transactions in which they change. Those run one at a time, also among
 * processes, at REPEATABLE READ: the outbox and the program's tables are seen as of one moment. They wait for no lock of the program's
 * long enough to be part of a deadlock.
 */
import { randomBytes } from 'node:crypto'
import { statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { RetryPolicy } from '../../replication/sync/delivery.ts'
import {
  NOTE_SETTINGS,
  NOTE_SOURCE,
  noteFunction,
  PAIRS_COLUMN,
  SYNC_SCHEMA,
  SYNC_VERSION,
  syncSchema,
  TEXT_FORMS,
} from '../../sql/catalog/descriptors/sync-schema.ts'
import type { Database } from '../library/alopex.ts'
import type { Runner } from '../library/runner.ts'
import type { Claim } from './claim.ts'
import { MEMORY } from './options.ts'
import { SyncError } from './result.ts'
import { KEEP_PROGRAMS_PATH, LAYOUTS, type Layouts, OWN_PATH, readTables, type Table } from './table.ts'

/** In the role replica the program's triggers rest: what they did where a change was made comes as changes too. */
const SETTINGS = [
  ...TEXT_FORMS,
  ['synchronous_commit', 'on'],
  ['session_replication_role', 'replica'],
  ['alopex.replica_checks_keys', 'on'],
  ['statement_timeout', '0'],
  ['lock_timeout', '0'],
].map(([name, value]) => `SET LOCAL ${name} = '${value}';`)
/** None of this takes the snapshot: the lock comes before it. */
const BEGIN = `${SETTINGS.join(' ')} LOCK TABLE alopex_sync.node IN EXCLUSIVE MODE;
  ${OWN_PATH}; SET LOCAL lock_timeout = '100ms'; SET CONSTRAINTS ALL IMMEDIATE`
const start = (layouts: string): string =>
  `SELECT tableoid AS oid, writer, sequence, retries, (${layouts}) AS layouts, ${KEEP_PROGRAMS_PATH} FROM alopex_sync.node`

interface Start {
  readonly oid: number
  readonly writer: string
  readonly sequence: string
  readonly retries: string
  readonly layouts: Layouts
}

export const MARK = 'sync-mark'

export interface Identity {
  /** null: only commands have used the folder so far, and none named it. */
  readonly id: string | null
  readonly writer: string
}

/** One transaction. */
export class Step {
  readonly sql: Runner
  readonly policy: RetryPolicy
  readonly writer: string
  readonly zone: string | undefined
  readonly now: number = Date.now()
  /** The last sequence number that a row was given, and all retries so far; saved with the step. */
  sequence: number
  retries: number
  #isHopeful = false
  #tables: Promise<ReadonlyMap<string, Table>> | undefined
  /** At the snapshot. */
  readonly #layouts: Layouts
  /** Tables that still have those, and are locked. */
  readonly #unaltered: Table[] = []

  constructor(sql: Runner, policy: RetryPolicy, node: Start, zone: string) {
    this.zone = /^(?:Etc\/)?(?:UTC|GMT)$/.test(zone) ? undefined : zone
    this.#layouts = node.layouts
    this.sql = sql
    this.policy = policy
    this.writer = node.writer
    this.sequence = Number(node.sequence)
    this.retries = Number(node.retries)
  }

  tables(): Promise<ReadonlyMap<string, Table>> {
    this.#tables ??= readTables(this)
    return this.#tables
  }

  /**
   * Of a table that was just read. TRUNCATE and ALTER TABLE do not heed the snapshot, which has none of their notes: rows would seem
   * deleted, or their columns unchanged. Throws 40001; the next step has the notes.
   */
  async requireUnaltered(table: Table): Promise<void> {
    if (this.#unaltered.includes(table)) return
    const [now] = await this.sql.query<{ layouts: Layouts }>(`${LAYOUTS} AND oid = $1`, [table.trigger])
    if (now!.layouts[table.trigger] !== this.#layouts[table.trigger])
      throw new SyncError('40001', `table ${table.name} was emptied or altered just now`)
    this.#unaltered.push(table)
  }

  /** Within `hopefully`. */
  get isHopeful(): boolean {
    return this.#isHopeful
  }

  /** One attempt for all that `work` attempts: the first error undoes all of it. Says whether there was none. */
  async hopefully(work: () => Promise<void>): Promise<boolean> {
    const { sequence } = this
    const outcome = await this.attempt(() => {
      this.#isHopeful = true
      return work().finally(() => {
        this.#isHopeful = false
      })
    })
    if (outcome instanceof SyncError) this.sequence = sequence
    return !(outcome instanceof SyncError)
  }

  /** What `work` gives, or the database's error; then all that it did is undone. */
  async attempt<T>(work: () => Promise<T>): Promise<T | SyncError> {
    if (this.#isHopeful) return await work()
    await this.sql.execute('SAVEPOINT attempt')
    const locked = this.#unaltered.length
    try {
      const result = await work()
      await this.sql.execute('RELEASE attempt')
      return result
    } catch (error) {
      const { code, message, detail } = error as { code?: string; message: string; detail?: string }
      if (!/^[0-9A-Z]{5}$/.test(code ?? '')) throw error
      await this.sql.execute('ROLLBACK TO attempt; RELEASE attempt')
      // The locks that it took are gone.
      this.#unaltered.splice(locked)
      return new SyncError(code!, detail === undefined ? message : `${message}: ${detail}`)
    }
  }
}

export class Ledger {
  readonly database: Pick<Database, 'query' | 'transaction'>
  readonly #policy: RetryPolicy
  readonly #claim: Claim | undefined
  /** Of `alopex_sync.node` when the writer was identified. A restore makes that table anew. */
  #oid: number | undefined
  #last: Promise<unknown> = Promise.resolve()
  #sequence = 0

  constructor(database: Ledger['database'], policy: RetryPolicy, claim?: Claim) {
    this.database = database
    this.#claim = claim
    this.#policy = policy
  }

  /** As the last step here has committed it. */
  get sequence(): number {
    return this.#sequence
  }

  /** After all that was asked before. */
  inTurn<T>(work: () => Promise<T>): Promise<T> {
    const result = this.#last.then(work, work)
    this.#last = result
    return result
  }

  /** In sync's own tables. */
  step<T>(work: (step: Step) => Promise<T>): Promise<T> {
    return this.#step(work, "'{}'::json")
  }

  /** It may load the program's rows too, which costs a look at all tables that sync. */
  stepWithRows<T>(work: (step: Step) => Promise<T>): Promise<T> {
    return this.#step(work, LAYOUTS)
  }

  #step<T>(work: (step: Step) => Promise<T>, layouts: string): Promise<T> {
    const inTransaction = async (sql: Runner): Promise<{ result: T; sequence: number }> => {
      const [programs] = await sql.query<{ search_path: string }>('SHOW search_path')
      const [time] = await sql.query<{ TimeZone: string }>('SHOW TimeZone')
      await sql.execute(BEGIN)
      const [node] = await sql.query<Start>(start(layouts), [programs!.search_path])
      if (this.#oid !== undefined && node?.oid !== this.#oid)
        throw new SyncError(
          'restored',
          'the database was restored while the client was open: close it and open it again',
        )
      const step = new Step(sql, this.#policy, node!, time!.TimeZone)
      const result = await work(step)
      if (step.sequence !== Number(node!.sequence) || step.retries !== Number(node!.retries))
        await sql.execute('UPDATE alopex_sync.node SET sequence = $1, retries = $2', [step.sequence, step.retries])
      return { result, sequence: step.sequence }
    }
    return this.inTurn(async () => {
      await this.#claim?.hold()
      const done = await this.database.transaction(inTransaction, { isolation: 'repeatable read', retries: 10 })
      this.#sequence = done.sequence
      return done.result
    })
  }

  /**
   * Makes the schema if need be, and says who writes here. A store that was restored or copied becomes a new writer, because the old one
   * may have made writes since, whose numbers must not be used again; it may take a new id too.
   */
  async identify(path: string, wanted: string | undefined): Promise<Identity> {
    await this.database.transaction(async (sql) => {
      await sql.execute(OWN_PATH)
      await sql.execute("SELECT pg_advisory_xact_lock(hashtext('alopex_sync'), 0)")
      await makeSchema(sql)
      const pairs = "SELECT FROM pg_attribute WHERE attrelid = 'alopex_sync.peers'::regclass AND attname = 'pairs'"
      if ((await sql.query(pairs)).length === 0) await sql.execute(`ALTER TABLE alopex_sync.peers ADD ${PAIRS_COLUMN}`)
    })
    const [{ version, oid, database }] = (await this.database.query(
      `SELECT version, node.tableoid AS oid, d.oid AS database FROM alopex_sync.node, pg_catalog.pg_database d
       WHERE datname OPERATOR(pg_catalog.=) pg_catalog.current_database()`,
    )) as [{ version: number; oid: number; database: number }]
    if (version > SYNC_VERSION) throw new SyncError('version', `${path} was synced by a later release`)
    this.#oid = oid
    // A table that is older than its database has come from a template, with its oid. sql/ddl/tables/sync-switches.ts reads this text too.
    const home = `${markOf(path)} ${oid}${oid < database ? ` in ${database}` : ''}`
    return await this.step(async ({ sql }) => {
      const [node] = await sql.query<Identity & { home: string | null }>(
        'SELECT id, writer, home FROM alopex_sync.node',
      )
      const id = wanted ?? node!.id
      if (node!.home === home && id === node!.id) return { id, writer: node!.writer }
      if (node!.home === home && node!.id !== null)
        throw new SyncError('wrong_node', `${path} belongs to node ${node!.id}: each node needs a path of its own`)
      const writer = `${id ?? 'local'}/${randomBytes(6).toString('hex')}`
      await sql.execute('UPDATE alopex_sync.node SET id = $1, writer = $2, home = $3', [id, writer, home])
      // A restore numbers columns anew.
      await sql.execute('UPDATE alopex_sync.peers SET pairs = DEFAULT')
      return { id, writer }
    })
  }
}

export const hasSchema = async (sql: Pick<Runner, 'query'>): Promise<boolean> =>
  (await sql.query('SELECT FROM pg_catalog.pg_namespace WHERE nspname = $1', [SYNC_SCHEMA])).length > 0

/** Or brings the function of an earlier release up to date. */
export async function makeSchema(sql: Runner): Promise<void> {
  const outdated = `SELECT FROM pg_catalog.pg_proc, alopex_sync.node
    WHERE oid = 'alopex_sync.note()'::regprocedure AND (prosrc <> $1 OR NOT proconfig @> $3) AND version <= $2`
  const values = [NOTE_SOURCE, SYNC_VERSION, [...NOTE_SETTINGS].map((setting) => setting.join('='))]
  if (!(await hasSchema(sql))) await sql.execute(syncSchema())
  else if ((await sql.query(outdated, values)).length > 0) await sql.execute(noteFunction())
}

/** Of an empty file in the folder: no copy can have the same inode and time of change. */
function markOf(path: string): string {
  if (path === MEMORY) return MEMORY
  const file = join(path, MARK)
  writeFileSync(file, '', { flag: 'a' })
  const { ino, ctimeNs } = statSync(file, { bigint: true })
  return `${ino} ${ctimeNs}`
}
