/** A replication slot of PostgreSQL's, read piece by piece. The server sends ahead until too much waits here. */
import pg from 'pg'
import type { Change, Piece, Position, Stream } from './change.ts'
import { type Decoder, endOf, isBegin, isBeyond, isCommit, statusUpdate } from './pgoutput.ts'

const WAITING_BYTES_MAX = 4 << 20
/** The server ends a connection that is silent for wal_sender_timeout. */
const STATUS_MS = 1000

export class WalStream implements Stream {
  /** If the last piece was made of more than one transaction: the end of the last whole one. */
  severalUpTo: Position | undefined
  readonly #client: pg.Client
  readonly #decoder: Decoder
  readonly #singlyUpTo: Position
  readonly #waiting: Buffer[] = []
  #waitingBytes = 0
  /** Of a transaction whose end had not come with the last piece. */
  #begun: Change[] = []
  #given: Position
  #safe: Position
  #failure: Error | undefined
  #wake = (): void => {}

  /** `command`: START_REPLICATION, from `after`. Up to `singlyUpTo` a piece ends with its first commit; that does not go with `until`. */
  constructor(client: pg.Client, command: string, decoder: Decoder, after: Position, singlyUpTo = after) {
    this.#client = client
    this.#decoder = decoder
    this.#singlyUpTo = singlyUpTo
    this.#given = this.#safe = after
    const telling = setInterval(() => this.#tell(false), STATUS_MS).unref()
    const query = new pg.Query(command, (error) => {
      clearInterval(telling)
      this.#failure = error ?? new Error('Connection terminated: the source is shutting down')
      this.#wake()
    })
    client.query(
      Object.assign(query, { handleCopyData: ({ chunk }: { readonly chunk: Buffer }) => this.#arrived(chunk) }),
    )
  }

  #arrived(message: Buffer): void {
    // node-postgres uses the memory again.
    this.#waiting.push(Buffer.from(message))
    this.#waitingBytes += message.length
    if (this.#waitingBytes > WAITING_BYTES_MAX) this.#client.connection.stream.pause()
    this.#wake()
  }

  #tell(asks: boolean): void {
    const connection = this.#client.connection as unknown as { sendCopyFromChunk(bytes: Buffer): void }
    connection.sendCopyFromChunk(statusUpdate(this.#safe, asks))
  }

  async next(waitMs: number, until?: Position): Promise<Piece> {
    this.#safe = this.#given
    this.severalUpTo = undefined
    if (this.#waiting.length === 0) await this.#arrival(waitMs)
    if (this.#failure !== undefined) throw this.#failure
    const beyond = until === undefined ? -1 : this.#waiting.findIndex((message) => isBeyond(message, until))
    const messages = this.#take(beyond < 0 ? this.#waiting.length : beyond)
    const changes = this.#begun
    let whole: number | undefined
    for (const message of messages) {
      const read = this.#decoder.read(message)
      if (typeof read !== 'bigint') changes.push(...read)
      else {
        whole = changes.length
        // It reads the log again from further back.
        if (read > this.#given) this.#given = read
      }
    }
    if (beyond >= 0) {
      whole = changes.length
      if (until! > this.#given) this.#given = until!
    }
    this.#begun = whole === undefined ? [] : changes.splice(whole)
    return { changes, upTo: whole === undefined ? undefined : this.#given }
  }

  #take(most: number): readonly Buffer[] {
    const commit = this.#waiting.findIndex(isCommit)
    const messages = this.#waiting.splice(0, commit >= 0 && this.#given < this.#singlyUpTo ? commit + 1 : most)
    if (commit >= 0 && messages.findLastIndex(isBegin) > commit) this.severalUpTo = endOf(messages.findLast(isCommit)!)
    for (const { length } of messages) this.#waitingBytes -= length
    if (this.#waitingBytes <= WAITING_BYTES_MAX) this.#client.connection.stream.resume()
    return messages
  }

  async #arrival(waitMs: number): Promise<void> {
    if (this.#failure !== undefined) return
    const isSilent = await new Promise<boolean>((resolve) => {
      const timer = setTimeout(resolve, waitMs, true)
      this.#wake = () => {
        clearTimeout(timer)
        resolve(false)
      }
    })
    if (isSilent) this.#tell(true)
  }
}
