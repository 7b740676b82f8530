/** An Alopex server or cluster as the source. Its store's versions are the log (sql/session/row-changes.ts). */
import { setTimeout as sleep } from 'node:timers/promises'
import pg from 'pg'
import type { Change, Piece, Position, Row, Stream } from '../../server/transfer/changes/change.ts'
import type { Table } from '../../server/transfer/changes/tables.ts'
import { literal, nameOf, quoted } from '../../server/transfer/formats.ts'
import { MOVED_TO, MOVER, MOVING } from '../../sql/session/settings/cluster.ts'
import { column } from './connections.ts'
import type { Definitions } from './definitions.ts'
import { forgotten, redefined, type Source } from './source.ts'

const ENDING_MS = 30_000
const PREPARED = 'SELECT gid FROM pg_prepared_xacts WHERE database = current_database()'
const PREPARED_MS = 10_000
/** A setting of the database that means nothing to the server. */
const STOPPED_FOR = 'alopex_migration.stopped_for'

interface Told {
  readonly change: 'row' | 'truncate' | 'definition' | 'end'
  readonly relation: number
  readonly old_row: Row | null
  readonly new_row: Row | null
  readonly up_to: string
}

export class AlopexSource implements Source {
  readonly tellsDefinitions = true
  readonly #client: pg.Client

  constructor(client: pg.Client) {
    this.#client = client
  }

  async check(): Promise<void> {
    const [isAble] = await column<boolean>(this.#client, "SELECT to_regproc('alopex_changes') IS NOT NULL")
    if (!isAble)
      throw new Error('the source is of an earlier release, which does not tell its changes: upgrade it first')
    // Another replica passes this on.
    const [isApart] = await column<boolean>(this.#client, 'SELECT pg_is_in_recovery(), alopex_changes_hold(NULL)')
    if (isApart)
      throw new Error('the source is a replica that passes no writes on, and cannot keep changes: name its primary')
  }

  gapIn(): undefined {
    return undefined
  }

  async atSnapshot(name: string, copy: () => Promise<void>): Promise<Position> {
    await this.#client.query('BEGIN ISOLATION LEVEL REPEATABLE READ')
    await copy()
    // Until now the snapshot itself has kept them.
    const [at] = await column(this.#client, 'SELECT alopex_changes_hold($1)', [name])
    await this.#client.query('COMMIT')
    return BigInt(at!)
  }

  async follow(name: string, { tables }: Definitions, from: Position): Promise<Stream> {
    const byOid = new Map(tables.map((table) => [table.oid, table]))
    let after = from
    const next = async (waitMs: number): Promise<Piece> => {
      const { rows } = await this.#client
        .query<Told>('SELECT * FROM alopex_changes($1, $2, $3)', [name, after, waitMs])
        .catch((error: unknown) => {
          if (!(error instanceof pg.DatabaseError) || error.code !== '55000') throw error
          throw forgotten('the source no longer has the changes that the target lacks: it keeps them for an hour')
        })
      const end = rows.find(({ change }) => change === 'end')
      if (end !== undefined) after = BigInt(end.up_to)
      return {
        changes: rows.flatMap((told) => changeOf(told, byOid.get(told.relation)) ?? []),
        upTo: end && after,
        isRedefined: rows.some(({ change }) => change === 'definition'),
      }
    }
    return { next }
  }

  /** While it is open, the source tells no later changes. */
  async beginSnapshot(): Promise<Position> {
    await this.#client.query('BEGIN ISOLATION LEVEL REPEATABLE READ')
    return await this.now()
  }

  async endSnapshot(name: string): Promise<void> {
    await this.#client.query('SELECT alopex_changes_hold($1)', [name])
    await this.#client.query('COMMIT')
  }

  /** A table that is written anew is among its changes; a column that is dropped and added again is not. */
  async storedAs(): Promise<ReadonlyMap<number, string>> {
    const text = "SELECT oid, relnatts::text FROM pg_class WHERE relkind = 'r'"
    return new Map((await this.#client.query<[number, string]>({ text, rowMode: 'array' })).rows)
  }

  async now(): Promise<Position> {
    return BigInt((await column(this.#client, 'SELECT alopex_changes_hold(NULL)'))[0]!)
  }

  kept(): string {
    return 'the source keeps its changes for an hour'
  }

  /** A hold ends by itself. */
  async release(): Promise<void> {}

  async prepareStop(name: string): Promise<void> {
    // One that lingers would make the stop fail, after all sessions had been ended for it.
    const end = performance.now() + PREPARED_MS
    for (let left = await column(this.#client, PREPARED); left.length > 0; await sleep(20)) {
      if (performance.now() > end) throw stillPrepared(left[0]!)
      left = await column(this.#client, `${PREPARED} AND gid = ANY ($1)`, [left])
    }
    await this.#alter(`SET ${STOPPED_FOR} = ${literal(name)}`)
  }

  stoppedFor(): Promise<string | undefined> {
    return this.#setting(STOPPED_FOR)
  }

  async stopWrites(): Promise<void> {
    await this.#refuseClients(MOVING)
    const [prepared] = await column(this.#client, PREPARED)
    if (prepared !== undefined) throw stillPrepared(prepared)
  }

  announce(address: string): Promise<void> {
    return this.#refuseClients(address)
  }

  async #refuseClients(why: string): Promise<void> {
    await this.#alter(`SET ${MOVED_TO} = ${literal(why)}`)
    const ending = `SELECT pg_terminate_backend(pid) FROM pg_stat_activity
      WHERE datname = current_database() AND backend_type = 'client backend' AND (application_name <> $1 OR usename <> session_user)`
    for (const end = performance.now() + ENDING_MS; (await column(this.#client, ending, [MOVER])).length > 0;) {
      if (performance.now() > end) throw new Error("the source's sessions do not end")
      await sleep(2)
    }
  }

  async resumeWrites(): Promise<void> {
    await this.#alter(`RESET ${MOVED_TO}`)
    await this.#alter(`RESET ${STOPPED_FOR}`)
  }

  async #alter(how: string): Promise<void> {
    await this.#client.query(`ALTER DATABASE ${quoted(this.#client.database!)} ${how}`)
  }

  async state(): Promise<'open' | 'stopped' | 'moved'> {
    const address = await this.#setting(MOVED_TO)
    return address === undefined ? 'open' : address === MOVING ? 'stopped' : 'moved'
  }

  async #setting(name: string): Promise<string | undefined> {
    const text = `SELECT setting FROM pg_db_role_setting JOIN pg_database d ON d.oid = setdatabase, unnest(setconfig) setting
      WHERE datname = current_database() AND setrole = 0 AND starts_with(setting, $1)`
    const [setting] = await column(this.#client, text, [`${name}=`])
    return setting?.slice(name.length + 1)
  }
}

const stillPrepared = (name: string): Error =>
  new Error(`the prepared transaction ${literal(name)} has to be ended first`)

/** Of a table that is not known, a change of definitions tells. */
function changeOf({ change, old_row: old, new_row: row }: Told, table: Table | undefined): Change | undefined {
  if (table === undefined) return undefined
  if (change === 'truncate') return { kind: 'truncate', table }
  if ((old ?? row)?.length !== table.columns.length) throw redefined(`${nameOf(table)} has other columns`)
  return { kind: 'net', table, ...(old && { old }), ...(row && { row }) }
}
