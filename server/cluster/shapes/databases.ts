/**
 * What happens inside each database when its nodes part, and when they are one again. All of it can be done twice.
 *
 *     declare   tables begin to sync, and what they hold is recorded; alopex_sync.apart notes what to take back
 *     deal      on each peer: it gets its name, and of every sequence each n-th value
 *     restore   as before, but for the rows and the conflicts
 */

import { setTimeout as sleep } from 'node:timers/promises'
import type { RetryPolicy } from '../../../replication/sync/delivery.ts'
import {
  SUBSCRIPTION_SCHEMA,
  SUBSCRIPTION_TABLE,
  SUBSCRIPTIONS,
  WENT_BACK,
} from '../../../sql/catalog/descriptors/subscription-schema.ts'
import { SYNC_TRIGGER } from '../../../sql/catalog/descriptors/sync-schema.ts'
import type { ConnectOptions, Database } from '../../../sql/session/session.ts'
import { sqlError } from '../../../sql/types/error.ts'
import { Config } from '../../library/config.ts'
import { Pool } from '../../library/pool.ts'
import { Runner } from '../../library/runner.ts'
import { inTransaction } from '../../library/transaction.ts'
import { inMaintenanceDatabase } from '../../maintenance-database.ts'
import type { Log } from '../../monitoring/log.ts'
import type { Topology } from '../../serve.ts'
import {
  dealSequences,
  endSync,
  followRenames,
  HOME,
  hasTrustedColumn,
  leavePeers,
  noteTable,
  type Query,
  reuniteSequences,
  USERS_RELATIONS,
} from '../../sync/apart.ts'
import { hasSchema, type Identity, Ledger, makeSchema } from '../../sync/ledger.ts'
import { recordLocal, retryBlocked } from '../../sync/merging.ts'
import { OWN_PATH } from '../../sync/table.ts'

export const POLICY: RetryPolicy = { batchSize: 256, maxRetries: 5, retryIntervalMs: 1000, ackTimeoutMs: 10_000 }
export const RESTING = `rests while the consistency is "ap", and its publisher keeps all changes meanwhile`
const SETTINGS = Object.entries({
  application_name: 'alopex peer',
  role: 'none',
  statement_timeout: '0',
  idle_session_timeout: '0',
  idle_in_transaction_session_timeout: '0',
  default_transaction_read_only: 'off',
  default_transaction_isolation: 'read committed',
  // What keeps a row out is in alopex_sync.unapplied.
  log_min_messages: 'fatal',
})

/** Peers' rows are applied as a superuser, who would run an owner's checks and defaults. A chain of hashes cannot be merged. */
const UNDECLARED = `SELECT format('%I.%I', nspname, relname) AS name,
    (SELECT rolsuper FROM pg_roles WHERE oid = relowner) AND NOT (nspname = 'alopex' AND relname ~ '^(ledger|saga)')
    AND EXISTS (SELECT FROM pg_constraint WHERE conrelid = c.oid AND contype = 'p') AS "maySync"
  FROM ${USERS_RELATIONS} AND relkind = 'r'
    AND NOT EXISTS (SELECT FROM pg_trigger WHERE tgrelid = c.oid AND tgname = '${SYNC_TRIGGER}') ORDER BY 1`
const SEQUENCES = `SELECT format('%I.%I', nspname, relname) AS name, seqincrement::text AS step
  FROM pg_sequence, ${USERS_RELATIONS} AND seqrelid = c.oid`
const EVENT_TRIGGERS = `SELECT format('ALTER EVENT TRIGGER %I', evtname) AS alter,
    CASE evtenabled WHEN 'A' THEN 'ENABLE ALWAYS' WHEN 'R' THEN 'ENABLE REPLICA' ELSE 'ENABLE' END AS enable
  FROM pg_event_trigger WHERE evtenabled <> 'D'`
const END_BLOCKERS = `SELECT pg_terminate_backend(blocker) FROM pg_stat_activity, unnest(pg_blocking_pids(pid)) blocker
  WHERE application_name = current_setting('application_name') AND usename = session_user AND blocker <> 0`
const CLEARING_MS = 500

interface Sequence {
  readonly name: string
  readonly step: string
}
/** By sequence: the last value that a peer may have given out. */
export type LastValues = Readonly<Record<string, string>>

/** Sessions of the server's own in one database: their commits pass where clients' do not. */
export class OwnDatabase {
  readonly name: string
  readonly oid: number
  readonly ledger: Ledger
  readonly #pool: Pool

  constructor(server: Database, name: string, oid: number) {
    this.name = name
    this.oid = oid
    const user = server.superusers().find(({ canLogin }) => canLogin)?.name
    if (user === undefined) throw sqlError('28000', 'there is no superuser that may log in')
    const connect = (options: ConnectOptions) =>
      server.connect({ ...options, parameters: new Map(SETTINGS), isSteering: true })
    const store = { database: { connect } } as Topology
    const pool = new Pool(
      { find: () => Promise.resolve({ store }) },
      { ...Config.default().options, user, database: name },
    )
    const runner = new Runner(pool)
    this.#pool = pool
    this.ledger = new Ledger(
      { query: runner.query.bind(runner), transaction: (work, options = {}) => inTransaction(pool, work, options) },
      POLICY,
    )
  }

  /** Those that take connections. */
  static async all(server: Database): Promise<readonly OwnDatabase[]> {
    const text = 'SELECT datname, oid FROM pg_database WHERE datallowconn ORDER BY oid'
    const rows = await inMaintenanceDatabase((name) => {
      const first = new OwnDatabase(server, name, 0)
      return first.#run((sql) => sql.query<{ datname: string; oid: number }>(text)).finally(() => first.close())
    })
    return rows.map(({ datname, oid }) => new OwnDatabase(server, datname, oid))
  }

  #run<T>(work: (sql: Runner) => Promise<T>): Promise<T> {
    return this.ledger.database.transaction(async (sql) => {
      await sql.execute(`${OWN_PATH}; SET LOCAL lock_timeout = '10s'`)
      return work(sql)
    })
  }

  /** Event triggers are not told: one that raises would stop a node where there is no way back, and at each start again. */
  #alter<T>(work: (sql: Runner) => Promise<T>): Promise<T> {
    return this.#run(async (sql) => {
      const triggers = await sql.query<{ alter: string; enable: string }>(EVENT_TRIGGERS)
      for (const { alter } of triggers) await sql.execute(`${alter} DISABLE`)
      const result = await work(sql)
      for (const { alter, enable } of triggers) await sql.execute(`${alter} ${enable}`)
      return result
    })
  }

  isDeclared(): Promise<boolean> {
    return this.#run(
      async (sql) => (await sql.query("SELECT WHERE to_regclass('alopex_sync.apart') IS NOT NULL")).length > 0,
    )
  }

  /** Gives the tables that cannot sync. `writer`: of what they hold until now. */
  async declare(writer: string): Promise<readonly string[]> {
    const tables = await this.#run((sql) => sql.query<{ name: string; maySync: boolean }>(UNDECLARED))
    const left = tables.filter(({ maySync }) => !maySync).map(({ name }) => name)
    // Sequences give numbers also where no table can be written.
    const hasSequences = (await this.#run((sql) => sql.query(`${SEQUENCES} LIMIT 1`))).length > 0
    if (left.length === tables.length && !hasSequences && !(await this.#run(hasSchema))) return left
    await this.#alter((sql) => this.#claim(sql, writer))
    for (const { name } of tables.filter(({ maySync }) => maySync))
      await this.#alter(async (sql) => {
        await sql.execute(`ALTER TABLE ${name} SET (alopex.sync = on)`)
        await noteTable(queryOf(sql), name)
      }).catch((error: unknown) => {
        // The type of its key.
        if ((error as { code?: string }).code !== '0A000') throw error
        left.push(name)
      })
    await this.drain()
    await this.#alter(async (sql) => {
      await followRenames(queryOf(sql))
      await sql.execute('DELETE FROM alopex_sync.apart WHERE step IS NOT NULL')
      for (const { name, step } of await sql.query<Sequence>(SEQUENCES))
        await sql.execute(`INSERT INTO alopex_sync.apart SELECT $1, $2, last_value FROM ${name}`, [name, step])
    })
    return left
  }

  async #claim(sql: Runner, writer: string): Promise<void> {
    await makeSchema(sql)
    const refused = (why: string) => sqlError('55000', `the database "${this.name}" cannot be written apart: ${why}`)
    const claim = 'UPDATE alopex_sync.node SET writer = $1, home = $2 WHERE coalesce(home, $2) = $2'
    if ((await sql.execute(claim, [writer, HOME])) === 0) throw refused("it syncs with a program's peers")
    const [partly] = await sql.query<{ name: string }>(
      `SELECT tgrelid::regclass::text AS name FROM pg_trigger WHERE tgname = '${SYNC_TRIGGER}' AND position('"except":["'::bytea IN tgargs) > 0`,
    )
    if (partly !== undefined) throw refused(`${partly.name} has columns that do not sync`)
    await sql.execute('CREATE TABLE IF NOT EXISTS alopex_sync.apart (name text PRIMARY KEY, step bigint, last bigint)')
    await followRenames(queryOf(sql))
  }

  /** Gives their names. A publisher's changes may be ones that peers cannot pass on: TRUNCATE, rows without a key. */
  restSubscriptions(): Promise<readonly string[]> {
    return this.#run(async (sql) => {
      if (!(await hasSubscriptions(sql))) return []
      const text = `UPDATE ${SUBSCRIPTIONS} SET last_error = CASE last_error WHEN $2 THEN last_error ELSE $1 END
        WHERE enabled RETURNING name`
      return (await sql.query<{ name: string }>(text, [RESTING, WENT_BACK])).map(({ name }) => name)
    })
  }

  /** Each peer would end its own copy of one, and what it writes to tables that do not sync would be lost. Nor can its locks be taken away. Throws 55000. */
  async refusePrepared(doing: string): Promise<void> {
    const text = 'SELECT gid FROM pg_prepared_xacts WHERE database = current_database()'
    const [first] = await this.#run((sql) => sql.query<{ gid: string }>(text))
    if (first !== undefined)
      throw sqlError('55000', `the database "${this.name}" cannot ${doing}: transaction "${first.gid}" is prepared`)
  }

  /** Waits for the transactions that have written, and records what they did. */
  async drain(): Promise<void> {
    await this.#run((sql) => sql.execute('LOCK TABLE alopex_sync.outbox IN EXCLUSIVE MODE'))
    if (await recordLocal(this.ledger)) await retryBlocked(this.ledger)
  }

  /** `all`: every peer; each has all that is recorded so far. */
  deal(all: readonly Identity[], place: number): Promise<void> {
    return this.#alter(async (sql) => {
      const { id, writer } = all[place]!
      if (
        (await sql.execute('UPDATE alopex_sync.node SET id = $1, writer = $2 WHERE writer <> $2', [id, writer])) === 0
      )
        return
      await sql.execute("DELETE FROM alopex_sync.outbox WHERE stage <> 'new'")
      // Every peer has those rows. One that changes is listed again.
      await sql.execute(`DELETE FROM alopex_sync.unapplied u WHERE code = 'too_large' AND EXISTS (
        SELECT FROM alopex_sync.rows r WHERE r.table_name = u.table_name AND r.key = u.key AND shown IS NULL)`)
      for (const other of all.toSpliced(place, 1))
        await sql.execute(
          'INSERT INTO alopex_sync.peers (id, writer, acknowledged, sent) SELECT $1, $2, sequence, sequence FROM alopex_sync.node',
          [other.id, other.writer],
        )
      await dealSequences(queryOf(sql), BigInt(all.length), BigInt(place))
    })
  }

  lastValues(): Promise<LastValues> {
    return this.#run(async (sql) => {
      const values: [string, string][] = []
      for (const { name } of await sql.query<Sequence>(SEQUENCES))
        values.push([
          name,
          (await sql.query<{ last: string }>(`SELECT last_value::text AS last FROM ${name}`))[0]!.last,
        ])
      return Object.fromEntries(values)
    })
  }

  /** `given`: of all peers; none where they never parted. `hasLostPeers`: but for those that were removed. */
  async restore(given: readonly LastValues[], hasLostPeers = false): Promise<void> {
    if (!(await this.isDeclared())) return
    await this.#alter(async (sql) => {
      // A peer of an earlier release names none where it was frozen before it had given any.
      const givenOf = (name: string) => given.flatMap((each) => each[name] ?? []).map(BigInt)
      if (given.length > 0) await reuniteSequences(queryOf(sql), givenOf, hasLostPeers)
      await endSync(queryOf(sql))
      if (await hasSubscriptions(sql))
        await sql.execute(`UPDATE ${SUBSCRIPTIONS} SET last_error = NULL WHERE last_error = $1`, [RESTING])
    })
  }

  /** Ends the clients whose locks `work` waits for. */
  async clearingWay(work: Promise<void>, log: Log): Promise<void> {
    const ended = Promise.allSettled([work])
    // Where that fails, `work` still ends: by its lock_timeout at the latest.
    while ((await Promise.race([ended, sleep(CLEARING_MS)])) === undefined)
      await this.#run((sql) => sql.query(END_BLOCKERS)).catch((error: Error) =>
        log.warn(`could not end the sessions that hold up "${this.name}": ${error.message}`),
      )
    await work
  }

  /** After `drain`, which has waited for all that have written. Gives their names. */
  async endPreparedReaders(): Promise<readonly string[]> {
    const text = 'SELECT quote_literal(gid) AS name FROM pg_prepared_xacts WHERE database = current_database()'
    const names = (await this.#run((sql) => sql.query<{ name: string }>(text))).map(({ name }) => name)
    for (const name of names) await this.ledger.database.query(`ROLLBACK PREPARED ${name}`)
    return names
  }

  /** In a store that is no peer's, but may be the copy of one. Gives what a person has to know. */
  leavePeers(): Promise<readonly string[]> {
    return this.#alter((sql) => leavePeers(queryOf(sql)))
  }

  close(): Promise<void> {
    return this.#pool.drain()
  }
}

const queryOf = (sql: Runner): Query => sql.query.bind(sql)

const hasSubscriptions = (sql: Runner): Promise<boolean> =>
  hasTrustedColumn(queryOf(sql), SUBSCRIPTION_SCHEMA, SUBSCRIPTION_TABLE, 'last_error')
