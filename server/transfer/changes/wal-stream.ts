/** A replication slot of PostgreSQL's, read piece by piece. The server sends ahead until too much waits here. */
import pg from 'pg'
import type { Change, Piece, Position, Stream } from './change.ts'
import { type Decoder, isBeyond, statusUpdate } from './pgoutput.ts'

const WAITING_BYTES_MAX = 4 << 20
/** The server ends a connection that is silent for wal_sender_timeout. */
const STATUS_MS = 1000

export class WalStream implements Stream {
  readonly #client: pg.Client
  readonly #decoder: Decoder
  readonly #waiting: Buffer[] = []
  #waitingBytes = 0
  /** Of a transaction whose end had not come with the last piece. */
  #begun: Change[] = []
  #given: Position
  #safe: Position
  #failure: Error | undefined
  #wake = (): void => {}

  /** `command`: START_REPLICATION, from `after`. */
  constructor(client: pg.Client, command: string, decoder: Decoder, after: Position) {
    this.#client = client
    this.#decoder = decoder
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
    if (this.#waiting.length === 0) await this.#arrival(waitMs)
    if (this.#failure !== undefined) throw this.#failure
    const beyond = until === undefined ? -1 : this.#waiting.findIndex((message) => isBeyond(message, until))
    const messages = this.#waiting.splice(0, beyond < 0 ? this.#waiting.length : beyond)
    for (const { length } of messages) this.#waitingBytes -= length
    this.#client.connection.stream.resume()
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
