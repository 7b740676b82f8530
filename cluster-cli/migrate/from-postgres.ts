/**
 * PostgreSQL as the source, by its logical replication: a slot, and two publications. It would refuse to update or delete in a
 * published table that has no replica identity, so of those only inserts are published.
 *
 * It cannot refuse a login with words of ours. In the end a trigger on every table refuses writes, and names the new server.
 * The triggers are made while their function lets all writes pass, so that one commit stops them on any number of tables.
 */
import { randomBytes } from 'node:crypto'
import { setTimeout as sleep } from 'node:timers/promises'
import pg from 'pg'
import type { Position, Stream } from '../../server/transfer/changes/change.ts'
import { Decoder, type Relation, readPosition, startCommand } from '../../server/transfer/changes/pgoutput.ts'
import { OWN_SCHEMA, readTables, type Table } from '../../server/transfer/changes/tables.ts'
import { WalStream } from '../../server/transfer/changes/wal-stream.ts'
import { literal, nameOf, quoted } from '../../server/transfer/formats.ts'
import { column } from './connections.ts'
import { type Definitions, tableNames } from './definitions.ts'
import { foreignSchema, requireOwnSchemas } from './own-schemas.ts'
import { forgotten, redefined, type Source } from './source.ts'

const REFUSAL = `${OWN_SCHEMA}.refuse()`
const HAS_MOVED = 'has moved to'
/** For the transactions that have written to a table. */
const LOCK_TIMEOUT_MS = 30_000
/** A new slot waits for all transactions that have written, in any database. */
const SLOT_TIMEOUT_MS = 10_000
/** That time has passed, or there is no room for one more sender or slot. */
const NO_SLOT = new Set(['55P03', '53300', '53400'])
const PASSING = 'BEGIN RETURN NULL; END'
/** The transactions that may have been let pass: any other takes its lock first, and sees the new function with that. */
const WRITERS = `SELECT DISTINCT virtualtransaction FROM pg_locks WHERE mode IN ('RowExclusiveLock', 'AccessExclusiveLock')
  AND database = (SELECT oid FROM pg_database WHERE datname = current_database())
  AND relation IN (SELECT tgrelid FROM pg_trigger WHERE tgname = '${OWN_SCHEMA}')`
/** By default privileges. With an object of theirs in the schema, nothing in it would be trusted any more, and --undo would fail. */
const LET_IN = `SELECT DISTINCT CASE grantee WHEN 0 THEN 'PUBLIC' ELSE grantee::regrole::text END FROM pg_namespace, aclexplode(nspacl)
  WHERE nspname = '${OWN_SCHEMA}' AND grantee <> nspowner AND pg_has_role(nspowner, 'USAGE')`

function published({ isLogged, identity, key, hasUniqueIndex }: Table): 'all' | 'inserts' | 'nothing' {
  if (!isLogged) return 'nothing'
  if (identity === 'f' || (identity !== 'n' && key.length > 0)) return 'all'
  // A row that is inserted again after a delete would meet itself.
  return hasUniqueIndex ? 'nothing' : 'inserts'
}

function unchanged(relation: Relation, tables: readonly Table[]): Table {
  const table = tables.find(({ oid }) => oid === relation.oid)
  if (table?.columns.join('\0') !== relation.columns.join('\0'))
    throw redefined(`${nameOf(relation)} has other columns`)
  if (table.identity !== relation.identity) throw redefined(`${nameOf(table)} has another replica identity`)
  return table
}

export class PostgresSource implements Source {
  readonly tellsDefinitions = false
  readonly #client: pg.Client
  readonly #openReplication: () => Promise<pg.Client>
  #replication: Promise<pg.Client> | undefined

  constructor(client: pg.Client, openReplication: () => Promise<pg.Client>) {
    this.#client = client
    this.#openReplication = openReplication
  }

  #ownReplication(): Promise<pg.Client> {
    return (this.#replication ??= this.#openReplication())
  }

  async check(): Promise<void> {
    const { rows } = await this.#client.query<{ level: string; isStandby: boolean }>(
      `SELECT current_setting('wal_level') AS level, pg_is_in_recovery() AS "isStandby"`,
    )
    if (rows[0]!.isStandby) throw new Error('the source is a standby: changes are read from its primary')
    if (rows[0]!.level !== 'logical')
      throw new Error(
        `the source's wal_level is ${rows[0]!.level}, and its changes can be read only with logical\n` +
          'There: ALTER SYSTEM SET wal_level = logical, and a restart. A copy without --live and --switch needs neither.',
      )
    await this.#ownReplication()
  }

  gapIn(table: Table): string | undefined {
    if (!table.isLogged) return 'is unlogged: its changes do not arrive'
    const lacking = { all: undefined, inserts: 'updates and deletes', nothing: 'changes' }[published(table)]
    return lacking && `has no replica identity (a primary key, or REPLICA IDENTITY FULL): its ${lacking} do not arrive`
  }

  async atSnapshot(name: string, copy: () => Promise<void>): Promise<Position> {
    const tables = await readTables(this.#client)
    for (const [which, operations] of [
      ['all', 'insert, update, delete, truncate'],
      ['inserts', 'insert, truncate'],
    ]) {
      const names = tables.filter((table) => published(table) === which).map((table) => `ONLY ${nameOf(table)}`)
      const list = names.length === 0 ? '' : `FOR TABLE ${names.join(', ')}`
      await this.#client.query(
        `CREATE PUBLICATION ${quoted(`${name}_${which}`)} ${list} WITH (publish = '${operations}')`,
      )
    }
    const position = await this.#beginAtSlot(await this.#ownReplication(), quoted(name))
    if (JSON.stringify(await readTables(this.#client)) !== JSON.stringify(tables))
      throw redefined('a table was made or altered while the migration began')
    await copy()
    await this.#client.query('COMMIT')
    return position
  }

  /** Makes a slot, and begins a transaction with its snapshot. */
  async #beginAtSlot(replication: pg.Client, slot: string): Promise<Position> {
    const { rows } = await replication.query<{ consistent_point: string; snapshot_name: string }>(
      `CREATE_REPLICATION_SLOT ${slot} LOGICAL pgoutput EXPORT_SNAPSHOT`,
    )
    await this.#client.query(
      `BEGIN ISOLATION LEVEL REPEATABLE READ; SET TRANSACTION SNAPSHOT ${literal(rows[0]!.snapshot_name)}`,
    )
    return readPosition(rows[0]!.consistent_point)
  }

  /** Only a new slot tells which position a snapshot has. */
  async beginSnapshot(): Promise<Position | undefined> {
    let replication: pg.Client | undefined
    try {
      replication = await this.#openReplication()
      await replication.query(`SET lock_timeout = ${SLOT_TIMEOUT_MS}`)
      return await this.#beginAtSlot(replication, `alopex_snapshot_${randomBytes(8).toString('hex')} TEMPORARY`)
    } catch (error) {
      const cause = (error as Error).cause ?? error
      if (cause instanceof pg.DatabaseError && NO_SLOT.has(cause.code!)) return undefined
      throw error
    } finally {
      await replication?.end()
    }
  }

  async endSnapshot(): Promise<void> {
    await this.#client.query('COMMIT')
  }

  /** ALTER TABLE may write all rows anew, or drop a column and add it again, and leave the same definition. */
  async storedAs(): Promise<ReadonlyMap<number, string>> {
    const text = "SELECT oid, relfilenode || ' ' || relnatts FROM pg_class WHERE relkind = 'r'"
    return new Map((await this.#client.query<[number, string]>({ text, rowMode: 'array' })).rows)
  }

  async follow(name: string, { tables }: Definitions, after: Position): Promise<Stream> {
    const text = "SELECT confirmed_flush_lsn FROM pg_replication_slots WHERE slot_name = $1 AND wal_status <> 'lost'"
    const [confirmed] = await column(this.#client, text, [name])
    if (confirmed === undefined || readPosition(confirmed) > after)
      throw forgotten(`the source's slot ${name} is gone, or no longer has the changes that the target lacks`)
    const command = startCommand(name, [`${name}_all`, `${name}_inserts`], after)
    const decoder = new Decoder((relation) => unchanged(relation, tables))
    return new WalStream(await this.#ownReplication(), command, decoder, after)
  }

  /** `stopWrites` ends with a commit that waits for the disk, and so for all before it. */
  async now(): Promise<Position> {
    return readPosition((await column(this.#client, 'SELECT pg_current_wal_flush_lsn()'))[0]!)
  }

  kept(name: string): string {
    return `the source keeps its log for the slot ${name}, and fills its disk with it`
  }

  async release(name = `${OWN_SCHEMA}_`): Promise<void> {
    const slots = 'FROM pg_replication_slots WHERE database = current_database() AND starts_with(slot_name, $1)'
    const ask = (text: string): Promise<string[]> => column(this.#client, text, [name])
    for (const publication of await ask('SELECT pubname FROM pg_publication WHERE starts_with(pubname, $1)'))
      await this.#client.query(`DROP PUBLICATION IF EXISTS ${quoted(publication)}`)
    while ((await ask(`SELECT pg_terminate_backend(active_pid) ${slots} AND active`)).length > 0) await sleep(20)
    await ask(`SELECT pg_drop_replication_slot(slot_name) ${slots}`)
  }

  /** Table by table: holding one lock while it waits for the next, it would deadlock with clients. */
  async prepareStop(name: string): Promise<void> {
    await this.#client.query(`BEGIN; CREATE SCHEMA IF NOT EXISTS ${OWN_SCHEMA}`)
    await requireOwnSchemas(this.#client, 'source')
    for (const role of await column(this.#client, LET_IN))
      await this.#client.query(`REVOKE ALL ON SCHEMA ${OWN_SCHEMA} FROM ${role} CASCADE`)
    if ((await this.state()) === 'open') await this.#define(PASSING)
    await this.#client.query(`COMMENT ON FUNCTION ${REFUSAL} IS ${literal(name)}`)
    await this.#client.query('COMMIT')
    for (const table of await tableNames(this.#client))
      await this.#client.query(`SET LOCAL lock_timeout = ${LOCK_TIMEOUT_MS};
        CREATE OR REPLACE TRIGGER ${OWN_SCHEMA} BEFORE INSERT OR UPDATE OR DELETE OR TRUNCATE ON ${table} EXECUTE FUNCTION ${REFUSAL};
        ALTER TABLE ONLY ${table} ENABLE ALWAYS TRIGGER ${OWN_SCHEMA}`)
  }

  async stoppedFor(): Promise<string | undefined> {
    const text = "SELECT obj_description(to_regprocedure($1), 'pg_proc')"
    return (await column<string | null>(this.#client, text, [REFUSAL]))[0] ?? undefined
  }

  async stopWrites(): Promise<void> {
    const refuse = (): Promise<void> => this.#refuseWith('is being moved to another server')
    await refuse()
    const end = performance.now() + LOCK_TIMEOUT_MS
    // One that is prepared meanwhile keeps its locks, but not always its name.
    const left = `${WRITERS} AND (virtualtransaction = ANY ($1) OR pid IS NULL)`
    for (let writers = await column(this.#client, WRITERS); writers.length > 0; await sleep(2)) {
      if (performance.now() > end) throw new Error('a transaction that has written at the source does not end')
      writers = await column(this.#client, left, [writers])
    }
    // For `now`.
    await refuse()
  }

  async announce(address: string): Promise<void> {
    if ((await this.state()) !== 'open') await this.#refuseWith(`${HAS_MOVED} ${address}`)
  }

  #refuseWith(words: string): Promise<void> {
    return this.#define(
      `BEGIN RAISE 'database "%" %', current_database(), ${literal(words)} USING ERRCODE = '25006'; END`,
    )
  }

  async #define(body: string): Promise<void> {
    await this.#client.query(
      `CREATE OR REPLACE FUNCTION ${REFUSAL} RETURNS trigger LANGUAGE plpgsql AS ${literal(body)}`,
    )
  }

  /** To drop a trigger waits for readers too: writes go on before that. */
  async resumeWrites(): Promise<void> {
    const tables = await column(this.#client, 'SELECT tgrelid::regclass FROM pg_trigger WHERE tgname = $1', [
      OWN_SCHEMA,
    ])
    const foreign = await foreignSchema(this.#client, [OWN_SCHEMA])
    if (foreign !== undefined) {
      if (tables.length === 0) return
      throw new Error(
        `the source's tables may still refuse writes: run --undo as the owner of its schema ${OWN_SCHEMA}`,
      )
    }
    if ((await this.state()) !== 'open') await this.#define(PASSING)
    for (const table of tables)
      await this.#client.query(`SET LOCAL lock_timeout = ${LOCK_TIMEOUT_MS}; DROP TRIGGER ${OWN_SCHEMA} ON ${table}`)
    await this.#client.query(`DROP FUNCTION IF EXISTS ${REFUSAL}; DROP SCHEMA IF EXISTS ${OWN_SCHEMA}`)
  }

  async state(): Promise<'open' | 'stopped' | 'moved'> {
    if (await this.#isForeign()) return 'open'
    const [body = ''] = await column(this.#client, 'SELECT prosrc FROM pg_proc WHERE oid = to_regprocedure($1)', [
      REFUSAL,
    ])
    return body.includes(HAS_MOVED) ? 'moved' : body.includes('RAISE') ? 'stopped' : 'open'
  }

  async #isForeign(): Promise<boolean> {
    return (await foreignSchema(this.#client, [OWN_SCHEMA])) !== undefined
  }
}
