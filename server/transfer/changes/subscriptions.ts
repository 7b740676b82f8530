/**
 * Runs the subscriptions that statements have noted (sql/ddl/foreign/subscriptions.ts). The node that takes writes looks every second which
 * there are, and has a subscriber for each:
 *
 *     a temporary slot's snapshot ─▶ the tables' rows, and its position, in one commit
 *     the subscription's slot     ─▶ transactions after that position, and the new one, in one commit each time
 *
 * Tables that a refresh adds are copied in the same way, and their changes count from their own copy's position.
 */
import { randomBytes } from 'node:crypto'
import { setTimeout as sleep } from 'node:timers/promises'
import pg from 'pg'
import {
  type FollowedTable,
  findFollowed,
  SUBSCRIPTIONS,
  UNCOPIED,
  WENT_BACK,
} from '../../../sql/catalog/descriptors/subscription-schema.ts'
import { connectionOptions } from '../../../sql/foreign/connection-string.ts'
import type { Database } from '../../../sql/session/session.ts'
import { connectTo } from '../../connect.ts'
import { guarded } from '../../driver-guard.ts'
import { clientConfig, lacksTls } from '../../foreign-link.ts'
import { Client } from '../../library/client.ts'
import { Config } from '../../library/config.ts'
import type { Log } from '../../monitoring/log.ts'
import type { Topology } from '../../serve.ts'
import { literal, nameOf } from '../formats.ts'
import { holdTables, readStorage } from '../hold-tables.ts'
import { type Position, SETTINGS } from './change.ts'
import { Keys } from './keys.ts'
import { Decoder, positionText, type Relation, readPosition, startCommand } from './pgoutput.ts'
import { copyTable } from './rows.ts'
import { watchForSilence } from './silence.ts'
import { applyEach } from './statements.ts'
import { readTables, type Table } from './tables.ts'
import { fitted, Targets } from './targets.ts'
import { WalStream } from './wal-stream.ts'

const RETRY_MS = 3000
const IDLE_MS = 1000
/** Changes gather for so long at least. */
const PACE_MS = 20
/** The publisher's tables with a generated column in their key. It sends the other columns as if they were all of it. */
const HALF_KEYED = `SELECT c.oid FROM pg_class c, pg_index, generate_series(0, indnkeyatts - 1) place, pg_attribute
  WHERE indrelid = c.oid AND CASE relreplident WHEN 'i' THEN indisreplident ELSE indisprimary END
    AND attrelid = c.oid AND attnum = indkey[place] AND attgenerated <> ''`
/** Which database of which server a connection leads to. */
const IDENTITY = `SELECT system_identifier || ' ' || current_database() AS identity FROM pg_control_system()`
/** The subscriptions here that have tables, other than that of the revision $1. */
const OTHERS = `FROM ${SUBSCRIPTIONS} WHERE revision <> $1 AND tables::text <> 'null'`

interface Place {
  readonly database: string
  readonly owner: string
}

interface Subscription {
  readonly name: string
  readonly connection: string
  readonly publications: readonly string[]
  readonly slot: string
  readonly tables: readonly FollowedTable[]
  readonly position: string | null
  readonly lastError: string | null
}

interface Other extends Pick<Subscription, 'name' | 'connection' | 'tables'> {
  readonly revision: string
  readonly enabled: boolean
  readonly slot: string | null
}

export class Subscriptions {
  readonly #server: Database
  readonly #log: Log
  /** By database and revision. */
  readonly #running = new Map<string, Subscriber>()
  /** By database: why it could not be looked into the last time. */
  readonly #troubles = new Map<string, string>()
  #isLooking = false

  constructor(server: Database, log: Log) {
    this.#server = server
    this.#log = log
  }

  /** `places`: the databases that have subscriptions; none on a node that takes no writes. */
  async look(places: readonly Place[]): Promise<void> {
    if (this.#isLooking) return
    this.#isLooking = true
    try {
      const unwanted = new Map(this.#running)
      for (const place of places)
        for (const revision of await this.#revisionsIn(place).catch((error: Error) => this.#asBefore(place, error))) {
          const key = `${revision} ${place.database}`
          if (!unwanted.delete(key))
            this.#running.set(key, new Subscriber(() => this.#open(place), revision, this.#log))
        }
      for (const [key, subscriber] of unwanted) {
        subscriber.stop()
        this.#running.delete(key)
      }
    } finally {
      this.#isLooking = false
    }
  }

  async #revisionsIn(place: Place): Promise<readonly string[]> {
    const client = await this.#open(place)
    try {
      const { rows } = await client.query<{ revision: string }>(`SELECT revision FROM ${SUBSCRIPTIONS} WHERE enabled`)
      this.#troubles.delete(place.database)
      return rows.map(({ revision }) => revision)
    } catch (error) {
      // The last one has just been dropped.
      if ((error as pg.DatabaseError).code === '42P01') return []
      throw error
    } finally {
      await client.end()
    }
  }

  /** One database's trouble is not the others'. Gives the revisions that run there. */
  #asBefore({ database }: Place, { message }: Error): readonly string[] {
    if (this.#troubles.get(database) !== message)
      this.#log.warn(`could not look for subscriptions in "${database}": ${message}`)
    this.#troubles.set(database, message)
    const keys = [...this.#running.keys()].map((key) => key.split(' '))
    return keys.flatMap(([revision, ...name]) => (name.join(' ') === database ? [revision!] : []))
  }

  async #open({ database, owner: user }: Place): Promise<pg.Client> {
    const store = { database: this.#server } as Topology
    const client = new Client(
      { find: () => Promise.resolve({ store }) },
      { ...Config.default().options, user, database },
    )
    await client.connect()
    try {
      // The database's owner may have given its sessions another role. Its time zone holds for defaults and triggers.
      await client.query(`SET ROLE NONE; SET search_path = ''; ${SETTINGS}; RESET TimeZone;
        SET session_replication_role = replica; SET application_name = 'alopex subscription'`)
    } catch (error) {
      await client.end()
      throw error
    }
    return client
  }
}

/** Throws unless the slot gives all that follows the position. Of a slot that is not there, the publisher tells by itself. */
async function checkPosition(publisher: pg.Client, slot: string, position: Position): Promise<void> {
  const text = `SELECT confirmed_flush_lsn AS confirmed FROM pg_replication_slots WHERE slot_name = ${literal(slot)}`
  const confirmed = (await publisher.query<{ confirmed: string | null }>(text)).rows[0]?.confirmed ?? null
  if (confirmed === null) return
  if (readPosition(confirmed) > position)
    throw new Error(`somebody else has read changes from the slot "${slot}", which may be missing here`)
  const { rows } = await publisher.query<{ xlogpos: string }>('IDENTIFY_SYSTEM')
  if (readPosition(rows[0]!.xlogpos) < position) throw new Error(WENT_BACK)
}

class Subscriber {
  readonly #openHere: () => Promise<pg.Client>
  readonly #revision: string
  readonly #log: Log
  readonly #clients = new Set<pg.Client>()
  /** Tables of which the log has been told. */
  readonly #unfollowed = new Set<string>()
  #isStopped = false
  #name = ''
  /** Transactions up to there have failed together. */
  #singlyUpTo: Position = 0n
  /** The revisions of the other subscriptions, in order, once it has mattered which tables they follow. */
  #reliedOn: readonly string[] | undefined

  constructor(openHere: () => Promise<pg.Client>, revision: string, log: Log) {
    this.#openHere = openHere
    this.#revision = revision
    this.#log = log
    void this.#run()
  }

  stop(): void {
    this.#isStopped = true
    this.#close()
  }

  async #run(): Promise<void> {
    for (let told = ''; !this.#isStopped; await sleep(RETRY_MS, undefined, { ref: false })) {
      try {
        await this.#follow()
      } catch (error) {
        this.#close()
        if (this.#isStopped) return
        const { message, code } = error as NodeJS.ErrnoException
        const why = message || `${code}`
        // Without a session here the log is all that can tell.
        const isKnown = await this.#noteError(why).catch((failure: pg.DatabaseError) => failure.code !== '42P01')
        if (isKnown && why !== told) this.#log.warn(`subscription "${this.#name}" waits, and tries again: ${why}`)
        told = why
      } finally {
        this.#close()
      }
    }
  }

  /** False: it has been altered or dropped meanwhile. */
  async #noteError(why: string): Promise<boolean> {
    const here = this.#kept(await this.#openHere())
    const text = `UPDATE ${SUBSCRIPTIONS} SET last_error = CASE last_error WHEN $3 THEN last_error ELSE $2 END WHERE revision = $1`
    return (await here.query(text, [this.#revision, why, WENT_BACK])).rowCount === 1
  }

  /** Until the subscription is altered or dropped, or several transactions fail together. */
  async #follow(): Promise<void> {
    const here = this.#kept(await this.#openHere())
    const text = `SELECT name, connection, publications, slot, tables, position::text, last_error AS "lastError"
      FROM ${SUBSCRIPTIONS} WHERE revision = $1`
    const [subscription] = (await here.query<Subscription>(text, [this.#revision])).rows
    if (subscription === undefined) return
    const { name, connection, publications, slot } = subscription
    this.#name = name
    if (subscription.lastError === WENT_BACK) throw new Error(WENT_BACK)
    const own = new Map((await readTables(here, ['r', 'p'])).map((table) => [nameOf(table), table]))
    // One that is renamed there is waited for here by its new name.
    const tableOf = (there: Relation): Table => fitted(there, own.get(nameOf(there)))
    const { rows: others } = await here.query<Other>(
      `SELECT name, revision, enabled, connection, slot, tables ${OTHERS} ORDER BY revision`,
      [this.#revision],
    )
    this.#reliedOn = undefined
    const copied = await this.#copy(here, subscription, tableOf)
    if (copied === undefined) return
    const { position, tables } = copied
    await here.query('SET alopex.replica_applies_rows = on')
    const publisher = await this.#call(connection, true)
    await checkPosition(publisher, slot, position)
    const halfKeyed = new Set((await publisher.query<{ oid: number }>(HALF_KEYED)).rows.map(({ oid }) => oid))
    const ofOthers = new Map<number, string>()
    for (const other of others)
      if (await this.#sharesPublisher(other, subscription, publisher))
        for (const [, , oid] of other.tables) ofOthers.set(oid, other.name)
    const decoder = new Decoder((there) => {
      const followed = findFollowed(tables, there)
      if (followed === undefined) {
        this.#tellUnfollowed(`${nameOf(there)} until ALTER SUBSCRIPTION ... REFRESH PUBLICATION`)
        return undefined
      }
      // It has only taken the name of one that was followed, and may be another subscription's.
      if (followed[2] !== there.oid) {
        this.#reliedOn = others.map(({ revision }) => revision)
        if (ofOthers.has(there.oid)) {
          this.#tellUnfollowed(`${nameOf(there)}, which subscription "${ofOthers.get(there.oid)}" has`)
          return undefined
        }
      }
      // A key of which no column is sent may be newer than that list.
      const isHalfKeyed = there.identity !== 'f' && (halfKeyed.has(there.oid) || there.key.length === 0)
      return { ...tableOf(there), isHalfKeyed, since: readPosition(followed[3] ?? '0/0') }
    })
    const stream = new WalStream(
      publisher,
      startCommand(slot, publications, position),
      decoder,
      position,
      this.#singlyUpTo,
    )
    await this.#apply(here, stream, position).catch((error: Error) => {
      if (stream.severalUpTo === undefined) throw error
      // Those before the one that fails have to get in first: they may not fit a table that has been altered to suit it.
      this.#singlyUpTo = stream.severalUpTo
      this.#log.debug(`subscription "${name}" tries its transactions one by one: ${error.message}`)
    })
  }

  /**
   * The other one's slot has to lie in this database: servers that began as copies of one have its identifier and its oids.
   * Where the other one is disabled or cannot be asked, the slot alone decides.
   */
  async #sharesPublisher(other: Other, own: Subscription, publisher: pg.Client): Promise<boolean> {
    if (other.connection === own.connection) return true
    if (other.slot === null || other.slot === own.slot) return false
    const slot = `SELECT FROM pg_replication_slots WHERE slot_name = ${literal(other.slot)} AND database = current_database()`
    if ((await publisher.query(slot)).rowCount === 0) return false
    if (!other.enabled) return true
    const identityOf = async (client: pg.Client) =>
      (await client.query<{ identity: string }>(IDENTITY)).rows[0]!.identity
    try {
      const client = await this.#call(other.connection, false)
      return (await identityOf(client).finally(() => client.end())) === (await identityOf(publisher))
    } catch (error) {
      this.#log.debug(`subscription "${own.name}" could not ask another one's publisher: ${(error as Error).message}`)
      return true
    }
  }

  #tellUnfollowed(what: string): void {
    if (this.#unfollowed.has(what)) return
    this.#unfollowed.add(what)
    this.#log.warn(`subscription "${this.#name}" leaves out the changes of ${what}`)
  }

  async #apply(here: pg.Client, stream: WalStream, after: Position): Promise<void> {
    const keys = new Keys(here)
    for (let position = after, isFirst = true; ; await sleep(position < this.#singlyUpTo ? 0 : PACE_MS)) {
      let piece = await stream.next(IDLE_MS)
      if (piece.changes.length === 0 && (piece.upTo === undefined || (piece.upTo === position && !isFirst))) continue
      // One statement there is many here: rows that swap their values fit each other only after the last.
      await here.query('BEGIN; SET CONSTRAINTS ALL DEFERRED')
      const targets = new Targets(here, keys)
      for (; piece.upTo === undefined; piece = await stream.next(IDLE_MS)) await applyEach(here, piece.changes, targets)
      await applyEach(here, piece.changes, targets)
      if (!(await this.#commit(here, position, piece.upTo))) return
      position = piece.upTo
      isFirst = false
    }
  }

  /** Of the tables whose rows are still to come. Gives from where changes are to be read; undefined: it is not as it was. */
  async #copy(
    here: pg.Client,
    subscription: Subscription,
    tableOf: (there: Relation) => Table,
  ): Promise<{ readonly position: Position; readonly tables: readonly FollowedTable[] } | undefined> {
    const { connection, tables: followed } = subscription
    const before = subscription.position === null ? undefined : readPosition(subscription.position)
    const uncopied = new Set(followed.filter(([, , , since]) => since === UNCOPIED || (since ?? before) === undefined))
    if (before !== undefined && uncopied.size === 0) return { position: before, tables: followed }
    const [replication, reader] = [await this.#call(connection, true), await this.#call(connection, false)]
    const { rows } = await replication.query<{ consistent_point: string; snapshot_name: string }>(
      `CREATE_REPLICATION_SLOT alopex_copy_${randomBytes(8).toString('hex')} TEMPORARY LOGICAL pgoutput EXPORT_SNAPSHOT`,
    )
    await reader.query(
      `BEGIN ISOLATION LEVEL REPEATABLE READ; SET TRANSACTION SNAPSHOT ${literal(rows[0]!.snapshot_name)}`,
    )
    const storage = await readStorage(reader)
    const tables = (await readTables(reader)).filter((there) => uncopied.has(findFollowed(followed, there)!))
    await holdTables(reader, tables, storage)
    await here.query('BEGIN')
    // One COPY each, for their statement triggers.
    for (const there of tables) await copyTable(reader, here, tableOf(there), Number.POSITIVE_INFINITY)
    const at = rows[0]!.consistent_point
    const noted = followed.map(
      ([schema, name, oid, since]): FollowedTable => [schema, name, oid, since === UNCOPIED ? at : (since ?? '0/0')],
    )
    await here.query(`UPDATE ${SUBSCRIPTIONS} SET tables = $2 WHERE revision = $1`, [
      this.#revision,
      JSON.stringify(noted),
    ])
    const position = before ?? readPosition(at)
    const isCommitted = await this.#commit(here, before, position)
    await Promise.all([replication.end(), reader.end()])
    return isCommitted ? { position, tables: noted } : undefined
  }

  /** False, and nothing is committed: the subscription is not as it was. */
  async #commit(here: pg.Client, from: Position | undefined, to: Position): Promise<boolean> {
    const areOthersKnown =
      this.#reliedOn === undefined
        ? 'true'
        : `ARRAY(SELECT revision ${OTHERS} ORDER BY revision) = ${literal(`{${this.#reliedOn.join()}}`)}`
    const { rowCount } = await here.query(
      `UPDATE ${SUBSCRIPTIONS} SET position = $3, applied_at = now(), last_error = NULL
        WHERE revision = $1 AND position IS NOT DISTINCT FROM $2 AND ${areOthersKnown}`,
      [this.#revision, from === undefined ? null : positionText(from), positionText(to)],
    )
    await here.query(rowCount === 1 ? 'COMMIT' : 'ROLLBACK')
    return rowCount === 1
  }

  async #call(connection: string, isReplication: boolean, mode?: string): Promise<pg.Client> {
    const options = new Map([['connect_timeout', '30'], ['user', 'postgres'], ...connectionOptions(connection)])
    const sslMode = mode ?? options.get('sslmode') ?? 'prefer'
    const config = {
      ...clientConfig(options, sslMode),
      application_name: options.get('application_name') ?? this.#name,
    }
    const client = this.#kept(new pg.Client({ ...config, ...(isReplication && { replication: 'database' }) }))
    client.on('error', () => {}) // its query throws it too
    try {
      await guarded(client).connect()
    } catch (error) {
      if (!lacksTls(error, sslMode)) throw error
      return await this.#call(connection, isReplication, 'disable')
    }
    await client.query(`SET search_path = ''; ${SETTINGS}`)
    await watchForSilence(client, () => connectTo(config))
    return client
  }

  #kept(client: pg.Client): pg.Client {
    this.#clients.add(client)
    if (this.#isStopped) throw new Error('the subscription has ended')
    return client
  }

  #close(): void {
    for (const client of this.#clients) client.connection.stream.destroy()
    this.#clients.clear()
  }
}
