/**
 * A database inside a program that works without its peers and merges with them when it can. Writes are local and answered at once;
 * sync decides what to send, transport sends it, discovery finds peers.
 *
 *     const client = new Client(ClientOptions.persistent('node-a', 'data/node-a.wal'))
 *     await client.open()
 *     await client.put('message/1', 'hello')
 *     await client.tick()
 */
import { setMaxListeners } from 'node:events'
import { setTimeout as sleep } from 'node:timers/promises'
import { isText, readHistory } from '../../replication/sync/message.ts'
import { isThere, valuesOf } from '../../replication/sync/values.ts'
import { STORE } from '../../sql/catalog/descriptors/sync-schema.ts'
import { Config, Database } from '../library/alopex.ts'
import type { Pool } from '../library/pool.ts'
import { waitForPeers } from './barrier.ts'
import { Claim } from './claim.ts'
import { Discovery } from './discovery.ts'
import { Exchange } from './exchange.ts'
import { Ledger } from './ledger.ts'
import { recordCounts, recordLocal, retryAll } from './merging.ts'
import { type ClientOptions, checkOptions, checkPeer, demand, demandNodeId, demandWhole, type Peer } from './options.ts'
import type { Conflict, DeadLetter, PeerState, SyncState, TickResult } from './reports.ts'
import { asSyncError, type Result, resultOf, SyncError } from './result.ts'
import { keyOf, Transport } from './transport.ts'

const WAIT_MS = 30_000
const CALLS_MS_MAX = 10_000

/** What an open client has. */
interface Parts {
  readonly options: ClientOptions
  readonly id: string | null
  readonly key: Buffer | undefined
  readonly database: Database
  readonly ledger: Ledger
  readonly transport: Transport
  readonly exchange: Exchange
  readonly closing: AbortController
  readonly calls: Set<Promise<unknown>>
  readonly claim: Claim | undefined
  listening?: Promise<{ host: string; port: number }> | undefined
  discovery?: Discovery
  timer?: NodeJS.Timeout
}

export class Client {
  /** A command works beside the program that has the folder, and takes the node's id from there unless it is given one. */
  protected readonly isCommand: boolean = false
  readonly #options: ClientOptions
  #parts: Parts | undefined
  /** Opening and closing, one after the other. */
  #life: Promise<unknown> = Promise.resolve()

  constructor(options: ClientOptions) {
    this.#options = options
  }

  /** For SQL. Throws unless the client is open. */
  get database(): Database {
    return this.#opened().database
  }

  open(): Promise<Result<void>> {
    return this.#inOrder(async () => {
      this.#parts ??= await this.#open({ ...this.#options })
    })
  }

  async #open(options: ClientOptions): Promise<Parts> {
    const wanted = this.isCommand && options.nodeId === '' ? undefined : options.nodeId
    if (!this.isCommand || wanted !== undefined) demandNodeId(options.nodeId)
    checkOptions(options)
    const config = Config.default().path(options.path)
    const database = await Database.open(options.autoFlush ? config : config.set('synchronous_commit', 'off'))
    const claim = this.isCommand ? undefined : new Claim(database, options.path)
    try {
      await claim?.hold()
      const ledger = new Ledger((database.pool as Pool).aside, options, claim)
      const identity = await ledger.identify(options.path, wanted)
      const key = options.secret === undefined ? undefined : keyOf(options.secret)
      const transport = new Transport(key)
      const exchange = new Exchange(ledger, identity, options, transport, true)
      // A copy may have taken the id of one of its peers.
      if (identity.id !== null) await exchange.forget(identity.id)
      const closing = new AbortController()
      setMaxListeners(0, closing.signal)
      const parts = { options, id: identity.id, key, database, ledger, transport, exchange, closing, claim }
      return tickByItself({ ...parts, calls: new Set() })
    } catch (error) {
      await claim?.release()
      await database.close()
      throw error
    }
  }

  /** After the calls that are under way, unless they wait for long: for a lock, say. What was not acknowledged is sent again by the next client. */
  close(): Promise<Result<void>> {
    return this.#inOrder(async () => {
      const parts = this.#parts
      if (parts === undefined) return
      this.#parts = undefined
      parts.closing.abort()
      clearTimeout(parts.timer)
      await Promise.race([Promise.all(parts.calls), sleep(CALLS_MS_MAX, undefined, { ref: false })])
      await parts.discovery?.close()
      await parts.exchange.close()
      const recorded = this.isCommand ? undefined : await resultOf(() => recordCounts(parts.ledger))
      await parts.claim?.release()
      await parts.database.close()
      // Nothing is lost: the entries wait for the next tick.
      if (recorded?.isErr() === true) parts.options.onError(recorded.error())
    })
  }

  // ── Keys and values ──

  put(key: string, value: string): Promise<Result<void>> {
    return this.#call(async ({ database }) => {
      const text = `INSERT INTO ${STORE} VALUES ($1, $2) ON CONFLICT (key) DO UPDATE SET value = excluded.value`
      await database.execute(text, [checkedText('key', key), checkedText('value', value)])
    })
  }

  /** The error `not_found` when there is none. */
  get(key: string): Promise<Result<string>> {
    return this.#call(async ({ database }) => {
      const text = `SELECT value FROM ${STORE} WHERE key = $1`
      const [row] = await database.query<{ value: string }>(text, [checkedText('key', key)])
      if (row === undefined) throw new SyncError('not_found', 'key not found')
      return row.value
    })
  }

  /** Says whether it was there. */
  remove(key: string): Promise<Result<boolean>> {
    return this.#call(
      async ({ database }) =>
        (await database.execute(`DELETE FROM ${STORE} WHERE key = $1`, [checkedText('key', key)])) > 0,
    )
  }

  // ── Peers ──

  /** Listens for peers, and begins discovery if that is enabled. */
  startTransport(): Promise<Result<{ readonly host: string; readonly port: number }>> {
    return this.#call(async (parts) => {
      requireTransport(parts.options)
      parts.listening ??= listen(parts)
      return await parts.listening.catch((error: unknown) => {
        parts.listening = undefined
        throw error
      })
    })
  }

  connect(peer: Peer): Promise<Result<void>> {
    return this.#call(async ({ options, exchange }) => {
      requireTransport(options)
      checkPeer(peer)
      await exchange.connect(peer)
    })
  }

  peers(): Promise<Result<PeerState[]>> {
    return this.#call(async ({ ledger, database, exchange }) => {
      const text = `SELECT id, host, port, (SELECT count(*)::float8 FROM alopex_sync.rows r
        WHERE r.sequence > p.acknowledged AND (r.source = p.writer) IS NOT TRUE) AS behind FROM alopex_sync.peers p ORDER BY id`
      const peers = await ledger.inTurn(() => database.query<PeerState>(text))
      return peers.map((peer) => ({
        ...peer,
        isConnected: exchange.isConnected(peer.id),
        error: exchange.isConnected(peer.id) ? null : (exchange.errors.get(peer.id) ?? null),
      }))
    })
  }

  /** Nothing waits for it any more. Says whether it was known. */
  forget(peerId: string): Promise<Result<boolean>> {
    return this.#call(async ({ exchange }) => await exchange.forget(checkedText("peer's id", peerId)))
  }

  // ── Sync ──

  tick(options: boolean | { readonly prune?: boolean } = false): Promise<Result<TickResult>> {
    return this.#call(async ({ exchange }) => {
      const prunes = typeof options === 'object' ? options.prune === true : options
      return await (this.isCommand ? exchange.onlyTick(prunes) : exchange.tick(prunes))
    })
  }

  /** Ticks until this node and the peer, or all that are known, have everything that each had at the start. */
  wait(options: { readonly peer?: string; readonly timeoutMs?: number } = {}): Promise<Result<void>> {
    return this.#call(async ({ database, exchange, closing }) => {
      const { peer, timeoutMs = WAIT_MS } = options
      demandWhole('timeoutMs', timeoutMs, 1, 2 ** 31 - 1)
      const known = await database.query<{ id: string }>('SELECT id FROM alopex_sync.peers ORDER BY id')
      const ids = known.map(({ id }) => id).filter((id) => peer === undefined || id === peer)
      if (ids.length === 0) throw new SyncError('no_peers', peer === undefined ? 'no peers found' : `no peer ${peer}`)
      await waitForPeers(exchange, ids, timeoutMs, closing.signal)
    })
  }

  syncState(): Promise<Result<SyncState>> {
    return this.#call(async ({ ledger, database }) => {
      const text = `SELECT outbox::float8 AS "outboxSize", queued::float8 AS "queuedCount", in_flight::float8 AS "inFlightCount",
        acknowledged::float8 AS "acknowledgedCount", failed::float8 AS "failedCount", retries::float8 AS "totalRetries"
        FROM alopex_sync.status`
      return (await ledger.inTurn(() => database.query<SyncState>(text)))[0]!
    })
  }

  syncStateInfo(): Promise<Result<SyncState>> {
    return this.syncState()
  }

  conflicts(): Promise<Result<Conflict[]>> {
    return this.#call(async ({ database }) => {
      // JSON writes times alike in every DateStyle. In UTC: Date reads no offset that has seconds.
      const conflicts = await database.query<Omit<Conflict, 'keptAt' | 'lostAt'> & Record<'keptAt' | 'lostAt', string>>(
        `SELECT id, table_name AS "table", key::json, column_name AS "column", kept, kept_by AS "keptBy",
           pg_catalog.to_json(kept_at AT TIME ZONE 'UTC') AS "keptAt", lost, lost_by AS "lostBy",
           pg_catalog.to_json(lost_at AT TIME ZONE 'UTC') AS "lostAt"
         FROM alopex_sync.conflicts c ORDER BY 2, c.key, 4, 1`,
      )
      return conflicts.map((each) => ({
        ...each,
        keptAt: new Date(`${each.keptAt}Z`),
        lostAt: new Date(`${each.lostAt}Z`),
      }))
    })
  }

  /** Ends a conflict, on every peer, with the value that was kept or the one that lost. */
  decide(conflictId: string, choice: 'kept' | 'lost'): Promise<Result<void>> {
    return this.#call(async ({ ledger }) => {
      demand(choice === 'kept' || choice === 'lost', "the choice is 'kept' or 'lost'")
      const values = [checkedText("conflict's id", conflictId), choice]
      const text = 'UPDATE alopex_sync.conflicts SET decision = $2 WHERE id = $1'
      const listed = await ledger.step(({ sql }) =>
        sql.query('SELECT FROM alopex_sync.conflicts WHERE id = $1', [values[0]]),
      )
      // What was written before it must not seem to come after it. That may end the conflict already.
      await recordLocal(ledger)
      if ((await ledger.step(({ sql }) => sql.execute(text, values))) === 0 && listed.length === 0)
        throw new SyncError('not_found', 'conflict not found')
      await recordLocal(ledger)
    })
  }

  deadLetters(): Promise<Result<DeadLetter[]>> {
    return this.#call(async ({ database }) => {
      const letters = await database.query<Omit<DeadLetter, 'values'> & { history: unknown }>(
        `SELECT table_name AS "table", u.key::json, code, message, attempts, has_failed AS "hasFailed",
           coalesce(history, '[[], []]')::json AS history
         FROM alopex_sync.unapplied u LEFT JOIN alopex_sync.rows USING (table_name, key) ORDER BY 1, u.key`,
      )
      return letters.map(({ history, ...letter }) => {
        const { writes } = readHistory(history)
        return { ...letter, values: isThere(writes) ? Object.fromEntries(valuesOf(writes)) : null }
      })
    })
  }

  /** Tries the dead letters now, and has the next tick send what was not answered. Attempts are counted from 0 again. */
  retryFailed(): Promise<Result<void>> {
    return this.#call(async ({ ledger }) => {
      await ledger.step(({ sql }) =>
        sql.execute(
          'UPDATE alopex_sync.peers SET sent = acknowledged, attempts = 0, has_failed = false WHERE has_failed',
        ),
      )
      await retryAll(ledger)
    })
  }

  #opened(): Parts {
    if (this.#parts === undefined) throw new SyncError('closed', 'the client is not open')
    return this.#parts
  }

  #call<T>(work: (parts: Parts) => Promise<T>): Promise<Result<T>> {
    const calls = this.#parts?.calls
    const result = resultOf(() => work(this.#opened())).finally(() => calls?.delete(result))
    calls?.add(result)
    return result
  }

  #inOrder(work: () => Promise<void>): Promise<Result<void>> {
    const result = this.#life.then(() => resultOf(work))
    this.#life = result
    return result
  }
}

function tickByItself(parts: Parts): Parts {
  const { options, exchange, closing } = parts
  const later = (): void => {
    if (options.syncIntervalMs === 0 || closing.signal.aborted) return
    parts.timer = setTimeout(() => exchange.inBackground(exchange.tick(true).finally(later)), options.syncIntervalMs)
  }
  later()
  return parts
}

async function listen(parts: Parts): Promise<{ host: string; port: number }> {
  const { options, transport, exchange, key } = parts
  const failed = (error: Error): void => options.onError(asSyncError(error))
  const discovery = options.enableDiscovery ? new Discovery(options, key, failed) : undefined
  try {
    await discovery?.bind()
    const host = options.transportHost
    const port = await transport.listen(host, options.transportPort, (line) => exchange.accept(line), failed)
    discovery?.announce(parts.id!, port, (peer) => void exchange.reach(peer))
    if (discovery !== undefined) parts.discovery = discovery
    return { host, port }
  } catch (error) {
    await discovery?.close()
    throw error
  }
}

function requireTransport({ enableTransport }: ClientOptions): void {
  if (!enableTransport) throw new SyncError('transport_disabled', 'transport is disabled: set enableTransport')
}

function checkedText(name: string, text: string): string {
  demand(isText(text), `the ${name} must be a string without NUL characters or unpaired surrogates`)
  return text
}
