/**
 * PostgreSQL as the source, by its logical replication: a slot, and two publications. It would refuse to update or delete in a
 * published table that has no replica identity, so of those only inserts are published.
 *
 * It cannot refuse a login with words of ours. In the end a trigger on every table refuses writes, and names the new server.
 */
import { setTimeout as sleep } from 'node:timers/promises'
import type pg from 'pg'
import { BrokenOff, type Position, type Stream } from '../../server/transfer/changes/change.ts'
import { Decoder, type Relation, readPosition, startCommand } from '../../server/transfer/changes/pgoutput.ts'
import { OWN_SCHEMA, readTables, type Table } from '../../server/transfer/changes/tables.ts'
import { WalStream } from '../../server/transfer/changes/wal-stream.ts'
import { literal, nameOf, quoted } from '../../server/transfer/formats.ts'
import { column } from './connections.ts'
import { type Definitions, tableNames } from './definitions.ts'
import { redefined, type Source } from './source.ts'

const REFUSAL = `${OWN_SCHEMA}.refuse()`
const HAS_MOVED = 'has moved to'
/** For the transactions that have written to a table. */
const LOCK_TIMEOUT = '30s'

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
  readonly #client: pg.Client
  readonly #openReplication: () => Promise<pg.Client>
  #replication: Promise<pg.Client> | undefined

  constructor(client: pg.Client, openReplication: () => Promise<pg.Client>) {
    this.#client = client
    this.#openReplication = () => (this.#replication ??= openReplication())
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
    await this.#openReplication()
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
    const replication = await this.#openReplication()
    const { rows } = await replication.query<{ consistent_point: string; snapshot_name: string }>(
      `CREATE_REPLICATION_SLOT ${quoted(name)} LOGICAL pgoutput EXPORT_SNAPSHOT`,
    )
    await this.#client.query(
      `BEGIN ISOLATION LEVEL REPEATABLE READ; SET TRANSACTION SNAPSHOT ${literal(rows[0]!.snapshot_name)}`,
    )
    if (JSON.stringify(await readTables(this.#client)) !== JSON.stringify(tables))
      throw redefined('a table was made or altered while the migration began')
    await copy()
    await this.#client.query('COMMIT')
    return readPosition(rows[0]!.consistent_point)
  }

  async follow(name: string, { tables }: Definitions, after: Position): Promise<Stream> {
    const text = "SELECT confirmed_flush_lsn FROM pg_replication_slots WHERE slot_name = $1 AND wal_status <> 'lost'"
    const [confirmed] = await column(this.#client, text, [name])
    if (confirmed === undefined || readPosition(confirmed) > after)
      throw new BrokenOff(`the source's slot ${name} is gone, or no longer has the changes that the target lacks`)
    const command = startCommand(name, [`${name}_all`, `${name}_inserts`], after)
    const decoder = new Decoder((relation) => unchanged(relation, tables))
    return new WalStream(await this.#openReplication(), command, decoder, after)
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
  async stopWrites(): Promise<void> {
    await this.#client.query(`CREATE SCHEMA IF NOT EXISTS ${OWN_SCHEMA}`)
    await this.#refuseWith('is being moved to another server')
    for (const table of await tableNames(this.#client))
      await this.#client.query(`SET LOCAL lock_timeout = '${LOCK_TIMEOUT}';
        CREATE OR REPLACE TRIGGER ${OWN_SCHEMA} BEFORE INSERT OR UPDATE OR DELETE OR TRUNCATE ON ${table} EXECUTE FUNCTION ${REFUSAL};
        ALTER TABLE ONLY ${table} ENABLE ALWAYS TRIGGER ${OWN_SCHEMA}`)
  }

  async announce(address: string): Promise<void> {
    if ((await this.state()) !== 'open') await this.#refuseWith(`${HAS_MOVED} ${address}`)
  }

  async #refuseWith(words: string): Promise<void> {
    const body = `BEGIN RAISE 'database "%" %', current_database(), ${literal(words)} USING ERRCODE = '25006'; END`
    await this.#client.query(
      `CREATE OR REPLACE FUNCTION ${REFUSAL} RETURNS trigger LANGUAGE plpgsql AS ${literal(body)}`,
    )
  }

  /** To drop a trigger waits for readers too: writes go on before that. */
  async resumeWrites(): Promise<void> {
    if ((await this.state()) !== 'open') {
      await this.#client.query(
        `CREATE OR REPLACE FUNCTION ${REFUSAL} RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NULL; END'`,
      )
    }
    const text = 'SELECT tgrelid::regclass FROM pg_trigger WHERE tgname = $1'
    for (const table of await column(this.#client, text, [OWN_SCHEMA]))
      await this.#client.query(`SET LOCAL lock_timeout = '${LOCK_TIMEOUT}'; DROP TRIGGER ${OWN_SCHEMA} ON ${table}`)
    await this.#client.query(`DROP FUNCTION IF EXISTS ${REFUSAL}; DROP SCHEMA IF EXISTS ${OWN_SCHEMA}`)
  }

  async state(): Promise<'open' | 'stopped' | 'moved'> {
    const [body = ''] = await column(this.#client, 'SELECT prosrc FROM pg_proc WHERE oid = to_regprocedure($1)', [
      REFUSAL,
    ])
    return body.includes(HAS_MOVED) ? 'moved' : body.includes('RAISE') ? 'stopped' : 'open'
  }
}
