/**
 * A node among its peers: who is connected, what each message leads to, and the tick. A line carries changes both ways, whoever has
 * called. Its messages are handled one after the other, so an answer to `ask` comes after all that was sent before it is stored.
 *
 *     tick:  record the outbox ─▶ retry what is due ─▶ prune ─▶ one batch for each peer; call those that are missing
 */
import { backoffMs } from '../../replication/sync/delivery.ts'
import { type Hello, type Level, type Message, readHistory, VERSIONS } from '../../replication/sync/message.ts'
import type { Identity, Ledger } from './ledger.ts'
import {
  forget,
  greet,
  levelWith,
  prepareBatch,
  type Remote,
  readyRows,
  remember,
  takeAck,
  takeBackDrops,
} from './links.ts'
import { receiveRows, recordLocal, retryBlocked, retryDue } from './merging.ts'
import { columnsOf, requireSameNames } from './names.ts'
import { type ClientOptions, Peer } from './options.ts'
import type { TickResult } from './reports.ts'
import { asSyncError, SyncError } from './result.ts'
import type { Line, Transport } from './transport.ts'

const REASON_LENGTH_MAX = 300

interface Greeting extends Hello {
  /** It sends and takes beats (transport.ts). Earlier releases do not. */
  readonly beats?: boolean
}

interface Connection extends Remote {
  readonly line: Line
  readonly isOutgoing: boolean
  /** Somebody waits, here or there: until all is sent, each answer brings the next batch. */
  isAwaited: boolean
  /** Who waits for an answer to `ask`, oldest first. undefined: the line has ended, or is silent. */
  readonly asking: ((level: Level | undefined) => void)[]
}

export class Exchange {
  /** Why each peer's last line ended or could not be made. */
  readonly errors: Map<string, string> = new Map()
  readonly #ledger: Ledger
  readonly #identity: Identity
  readonly #options: ClientOptions
  readonly #transport: Transport
  /** The nodes of a cluster rename nothing while they are apart. */
  readonly #mayRename: boolean
  /** Two nodes that call each other at once have two lines; the newer one is used. */
  readonly #connections = new Set<Connection>()
  readonly #calls = new Map<string, Promise<void>>()
  readonly #missed = new Map<string, { readonly count: number; readonly at: number }>()
  readonly #running = new Set<Promise<void>>()
  #isClosed = false

  constructor(ledger: Ledger, identity: Identity, options: ClientOptions, transport: Transport, mayRename: boolean) {
    this.#mayRename = mayRename
    this.#ledger = ledger
    this.#identity = identity
    this.#options = options
    this.#transport = transport
  }

  isConnected(id: string): boolean {
    return this.#connectionTo(id) !== undefined
  }

  #connectionTo(id: string): Connection | undefined {
    return [...this.#connections].findLast(({ node, line }) => node === id && !line.isSilent)
  }

  // ── Lines ──

  /** A peer that cannot be reached is remembered all the same, and called again. One that refuses is not. */
  async connect(peer: Peer): Promise<void> {
    try {
      await this.#call(peer)
    } catch (error) {
      if (/^E[A-Z_]+$/.test(asSyncError(error).code)) await this.#ledger.step((step) => remember(step, peer))
      throw error
    }
  }

  /** Unless it is connected or being called. Why it failed is in `errors`. */
  reach(peer: Peer): Promise<void> {
    if (this.isConnected(peer.id) || this.#isClosed) return Promise.resolve()
    const call =
      this.#calls.get(peer.id) ??
      this.#call(peer)
        .catch((error: Error) => void this.errors.set(peer.id, error.message))
        .finally(() => this.#calls.delete(peer.id))
    this.#calls.set(peer.id, call)
    return call
  }

  /** All that have an address, or those of them whose time has come. Resolves when the calls have begun. */
  async reachKnown(isForced: boolean): Promise<{ readonly calls: readonly Promise<void>[] }> {
    if (!this.#options.enableTransport) return { calls: [] }
    const known = await this.#ledger.database.query<Peer>(
      'SELECT id, host, port FROM alopex_sync.peers WHERE host IS NOT NULL',
    )
    const isDue = ({ id }: Peer): boolean => {
      const { count, at } = this.#missed.get(id) ?? { count: 0, at: 0 }
      return isForced || performance.now() >= at + backoffMs(count, this.#options)
    }
    return { calls: known.filter(isDue).map(({ id, host, port }) => this.reach(new Peer(id, host, port))) }
  }

  async #call(peer: Peer): Promise<void> {
    const hello = { ...this.#hello(), to: peer.id }
    const line = this.#transport.dial(peer.host, peer.port)
    try {
      line.send(hello)
      const remote = this.#checked(await line.read())
      if (remote.node !== peer.id) throw new SyncError('refused', `${remote.node} answers there, not ${peer.id}`)
      await this.#ledger.step(async (step) => {
        await remember(step, peer)
        await greet(step, remote)
      })
      // A peer takes only so many lines. Those that it has made stay, or two calls at once would end each other.
      for (const earlier of this.#connections) if (earlier.node === peer.id && earlier.isOutgoing) earlier.line.cut()
      this.#serve(line, remote, true)
    } catch (error) {
      line.cut()
      this.errors.set(peer.id, (error as Error).message)
      this.#missed.set(peer.id, { count: (this.#missed.get(peer.id)?.count ?? 0) + 1, at: performance.now() })
      throw error
    }
  }

  accept(line: Line): void {
    const answer = async (): Promise<void> => {
      const remote = this.#checked(await line.read())
      await this.#ledger.step((step) => greet(step, remote))
      line.send(this.#hello())
      this.#serve(line, remote, false)
    }
    this.inBackground(answer().catch((error: Error) => refuse(line, error)))
  }

  #hello(): Greeting {
    const { id, writer } = this.#identity
    if (id === null) throw new SyncError('no_node_id', 'this node has no id yet')
    return {
      type: 'hello',
      versions: VERSIONS,
      node: id,
      writer,
      heedsDrops: true,
      beats: true,
      pairsColumns: this.#mayRename,
    }
  }

  #checked(message: Message): Remote {
    if (message.type === 'refusal') throw refusal(message.reason)
    if (message.type !== 'hello') throw new SyncError('protocol', 'a line begins with hello')
    const { versions, node, writer, to, beats }: Greeting = message
    const { id } = this.#identity
    if (!versions.some((version) => VERSIONS.includes(version)))
      throw new SyncError('refused', `${id} speaks version ${VERSIONS.join(', ')} of sync, and ${node} does not`)
    if (node === id || (this.#connectionTo(node)?.writer ?? writer) !== writer)
      throw new SyncError('refused', `two nodes have the id ${node}`)
    if (to !== undefined && to !== id) throw new SyncError('refused', `${id} answers there, not ${to}`)
    const pairsColumns = this.#mayRename && message.pairsColumns === true
    return { node, writer, heedsDrops: message.heedsDrops === true, beats: beats === true, pairsColumns }
  }

  #serve(line: Line, remote: Remote, isOutgoing: boolean): void {
    const connection: Connection = { ...remote, line, isOutgoing, asking: [], isAwaited: false }
    this.#connections.add(connection)
    if (remote.beats) this.#watch(connection)
    // Until its columns are compared, the line may end as the last one did.
    if (!remote.pairsColumns) this.errors.delete(remote.node)
    this.#missed.delete(remote.node)
    const serve = async (): Promise<void> => {
      if (remote.pairsColumns) line.send({ type: 'ack', upTo: 0, columns: await this.#ledger.step(columnsOf) })
      while (!this.#isClosed) await this.#handle(connection, await line.read())
    }
    this.inBackground(
      serve()
        .catch((error: Error) => {
          if (!line.isSilent || !this.isConnected(remote.node)) this.errors.set(remote.node, error.message)
          refuse(line, error)
        })
        .finally(() => {
          this.#connections.delete(connection)
          for (const answer of connection.asking) answer(undefined)
        }),
    )
  }

  /** A silent line counts as none, so its peer is called again. It ends only once there is another: the peer may just stand still. */
  #watch({ node, line, asking }: Connection): void {
    let wasSilent = false
    line.beat(() => {
      if (line.isSilent) {
        // They keep their places, since the answers may still come.
        for (const answer of asking) answer(undefined)
        if (this.isConnected(node)) line.cut()
        else if (!wasSilent) this.errors.set(node, 'the connection has gone silent')
      } else if (wasSilent) this.errors.delete(node)
      wasSilent = line.isSilent
    })
  }

  async #handle(connection: Connection, message: Message): Promise<void> {
    const ledger = this.#ledger
    switch (message.type) {
      case 'batch': {
        const rows = message.rows.map(({ table, key, history }) => ({ table, key, history: readHistory(history) }))
        const columns = await ledger.stepWithRows(async (step) => {
          if (connection.pairsColumns) await requireSameNames(step, connection, message.columns ?? [])
          await receiveRows(step, rows, connection.writer)
          return connection.pairsColumns && (await columnsOf(step, rows))
        })
        connection.line.send({ type: 'ack', upTo: message.upTo, ...(columns && { columns }) })
        if (message.isLast) await retryBlocked(ledger)
        return
      }
      case 'ack': {
        const goesOn = this.#options.syncIntervalMs > 0 || connection.isAwaited
        const batch = await ledger.step(async (step) => {
          if (connection.pairsColumns) await requireSameNames(step, connection, message.columns ?? [])
          if (message.upTo === 0) return undefined
          if (!connection.heedsDrops) await takeBackDrops(step, connection, message.upTo)
          await takeAck(step, connection, message.upTo)
          return goesOn ? (await prepareBatch(step, connection)).batch : undefined
        })
        if (message.upTo === 0) this.errors.delete(connection.node)
        if (batch !== undefined) connection.line.send(batch)
        if (message.upTo > 0 && batch?.isLast !== false) connection.isAwaited = false
        return
      }
      case 'ask':
        await this.#catchUp()
        await this.#send([connection])
        connection.line.send(await this.#levelWith(connection))
        return
      case 'level':
        connection.asking.shift()?.(message)
        return
      case 'refusal':
        throw refusal(message.reason)
      case 'hello':
        throw new SyncError('protocol', 'hello was said already')
    }
  }

  hangUp(id: string): void {
    for (const { node, line } of this.#connections) if (node === id) line.cut()
  }

  async forget(id: string): Promise<boolean> {
    this.hangUp(id)
    return await this.#ledger.step((step) => forget(step, id))
  }

  // ── Ticks ──

  /** Sending comes last: when it resolves, no answer has been taken yet. */
  async tick(prunes: boolean): Promise<TickResult> {
    await this.reachKnown(false)
    const retried = await this.#catchUp()
    const prune = "DELETE FROM alopex_sync.outbox WHERE stage = 'acknowledged'"
    const prunedCount = prunes ? await this.#ledger.step(({ sql }) => sql.execute(prune)) : 0
    const connections = new Map([...this.#connections].map((each) => [each.node, each]))
    const { retriedCount, batchSize } = await this.#send([...connections.values()])
    return { retriedCount: retried + retriedCount, prunedCount, batchSize }
  }

  /** For a process that ends afterwards: it waits for its calls first, and then for the answers and a batch of each peer. */
  async onlyTick(prunes: boolean): Promise<TickResult> {
    await Promise.all((await this.reachKnown(true)).calls)
    const result = await this.tick(prunes)
    const answered = async ({ node, line }: Connection): Promise<void> => {
      const timer = setTimeout(() => line.cut(new SyncError('ETIMEDOUT', 'no answer')), this.#options.ackTimeoutMs)
      await this.levels(node).finally(() => clearTimeout(timer))
    }
    await Promise.all([...this.#connections].map(answered))
    return result
  }

  async #catchUp(): Promise<number> {
    if (await recordLocal(this.#ledger)) await retryBlocked(this.#ledger)
    return await retryDue(this.#ledger)
  }

  async #send(connections: readonly Connection[]): Promise<Omit<TickResult, 'prunedCount'>> {
    if (connections.length === 0) return { retriedCount: 0, batchSize: await this.#ledger.step(readyRows) }
    const sendings = await this.#ledger.step(async (step) => {
      const all = []
      for (const connection of connections) all.push({ ...connection, ...(await prepareBatch(step, connection)) })
      return all
    })
    let [retriedCount, batchSize] = [0, 0]
    for (const { line, batch, isRetry } of sendings) {
      if (batch === undefined) continue
      line.send(batch)
      if (isRetry) retriedCount += batch.rows.length
      batchSize = Math.max(batchSize, batch.rows.length)
    }
    return { retriedCount, batchSize }
  }

  /** Has the peer tick towards this node, and tells how far both are afterwards. undefined: there is no line. */
  async levels(id: string): Promise<{ readonly own: Level; readonly other: Level } | undefined> {
    const connection = this.#connectionTo(id)
    if (connection === undefined) return undefined
    const other = await new Promise<Level | undefined>((resolve) => {
      connection.asking.push(resolve)
      connection.line.send({ type: 'ask' })
    })
    return other && { other, own: await this.#levelWith(connection) }
  }

  async #levelWith(connection: Connection): Promise<Level> {
    const level = await this.#ledger.step((step) => levelWith(step, connection))
    connection.isAwaited = level.sent < level.latest
    return level
  }

  /** Closing waits for it. */
  inBackground(work: Promise<unknown>): void {
    const running: Promise<void> = work
      .then(
        () => {},
        (error: unknown) => this.#options.onError(asSyncError(error)),
      )
      .finally(() => this.#running.delete(running))
    this.#running.add(running)
  }

  async close(): Promise<void> {
    this.#isClosed = true
    await this.#transport.close()
    await Promise.all(this.#calls.values())
    while (this.#running.size > 0) await Promise.all(this.#running)
  }
}

function refuse(line: Line, { message }: Error): void {
  line.send({ type: 'refusal', reason: message.slice(0, REASON_LENGTH_MAX) })
  line.end()
}

/** A peer's words end up in logs and on terminals. */
const refusal = (reason: string): SyncError =>
  new SyncError('refused', reason.slice(0, REASON_LENGTH_MAX).replaceAll(/\p{C}/gu, '?'))
