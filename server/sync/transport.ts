/**
 * Lines between peers: messages as JSON, each after its length in four bytes. With a secret a line is TLS 1.3, and both ends show a
 * certificate of the authority that follows from the secret. Without one, nothing leaves this machine.
 */
import { scryptSync } from 'node:crypto'
import { once } from 'node:events'
import * as net from 'node:net'
import * as tls from 'node:tls'
import { HISTORY_BYTES_MAX } from '../../replication/sync/delivery.ts'
import { type Message, readMessage } from '../../replication/sync/message.ts'
import { memberCredentials } from '../../replication/transport/certificate.ts'
import { asSyncError, SyncError } from './result.ts'

/** For connecting, and for the first message. */
const HELLO_MS = 10_000
const HELLO_BYTES_MAX = 4096
const MESSAGE_BYTES_MAX = 2 * HISTORY_BYTES_MAX
/** A peer that leaves more unread is cut off. */
const UNSENT_BYTES_MAX = 2 * MESSAGE_BYTES_MAX
const LINES_MAX = 256
const KEEP_ALIVE_MS = 15_000
/** A message of no length, which says only that the line carries. */
const BEAT = Buffer.alloc(4)
const BEAT_MS = 10_000
/** Counted, not timed: this process may be the one that stood still. */
const MISSED_BEATS_MAX = 3

/** Slow on purpose: a secret may be guessable. */
export const keyOf = (secret: string): Buffer => scryptSync(secret, 'alopex sync', 32)

export function requireLoopback(host: string, key: Buffer | undefined): void {
  const isLoopback = host === 'localhost' || host === '::1' || (net.isIPv4(host) && host.startsWith('127.'))
  if (!isLoopback && key === undefined)
    throw new SyncError('secret_required', `${host} is beyond this machine: give all peers the same secret`)
}

export class Line {
  readonly #socket: net.Socket
  readonly #chunks: AsyncIterator<Buffer>
  #pending: Buffer[] = []
  #pendingBytes = 0
  #peeked: Message | undefined
  #bytesMax = HELLO_BYTES_MAX
  readonly #hello: NodeJS.Timeout
  /** Since the reader began to wait for the next bytes. undefined: it is busy with those that came. */
  #missedBeats: number | undefined
  #isBeating = false

  constructor(socket: net.Socket) {
    this.#socket = socket
    this.#chunks = socket.iterator({ destroyOnReturn: false })
    socket.setNoDelay(true).setKeepAlive(true, KEEP_ALIVE_MS)
    // Whoever reads is told.
    socket.on('error', () => {})
    this.#hello = setTimeout(() => this.cut(new SyncError('ETIMEDOUT', 'connection timed out')), HELLO_MS)
    socket.once('close', () => clearTimeout(this.#hello))
  }

  /**
   * Both ends have agreed to. TCP's keepalives rest while anything is unacknowledged, and a proxy answers them itself. Beats go on
   * however long a message takes to be handled, and any byte counts as one.
   */
  beat(onBeat: () => void): void {
    if (this.#socket.destroyed) return
    this.#isBeating = true
    const timer = setInterval(() => {
      if (this.#socket.writable && this.#socket.writableLength === 0) this.#socket.write(BEAT)
      if (this.#missedBeats !== undefined) this.#missedBeats++
      onBeat()
    }, BEAT_MS).unref()
    this.#socket.once('close', () => clearInterval(timer))
  }

  /** Until the next byte comes. */
  get isSilent(): boolean {
    return (this.#missedBeats ?? 0) > MISSED_BEATS_MAX
  }

  /** What `read` gives next. */
  async peek(): Promise<Message> {
    return (this.#peeked = await this.read())
  }

  /** One caller at a time. Throws when the line has ended or the message is none. */
  async read(): Promise<Message> {
    const peeked = this.#peeked
    this.#peeked = undefined
    if (peeked !== undefined) return peeked
    let length: number
    do length = (await this.#take(4)).readUInt32BE()
    while (length === 0 && this.#isBeating)
    if (length > this.#bytesMax)
      throw new SyncError('protocol', 'the message is too long, or only one of the two nodes has a secret')
    const text = (await this.#take(length)).toString()
    clearTimeout(this.#hello)
    this.#bytesMax = MESSAGE_BYTES_MAX
    return readMessage(text)
  }

  async #take(bytes: number): Promise<Buffer> {
    while (this.#pendingBytes < bytes) {
      this.#missedBeats = 0
      const chunk = await this.#chunks.next().catch((error: unknown) => Promise.reject(explained(error)))
      this.#missedBeats = undefined
      if (chunk.done === true) throw closed()
      this.#pending.push(chunk.value)
      this.#pendingBytes += chunk.value.length
    }
    const all = this.#pending.length === 1 ? this.#pending[0]! : Buffer.concat(this.#pending)
    this.#pending = [all.subarray(bytes)]
    this.#pendingBytes -= bytes
    return all.subarray(0, bytes)
  }

  /** A message on a line that has ended is lost. */
  send(message: Message): void {
    if (!this.#socket.writable) return
    if (this.#socket.writableLength > UNSENT_BYTES_MAX) {
      this.cut(new SyncError('ETIMEDOUT', 'the peer does not read'))
      return
    }
    const frame = Buffer.from(`size${JSON.stringify(message)}`)
    frame.writeUInt32BE(frame.length - 4)
    this.#socket.write(frame)
  }

  /** After what was sent. */
  end(): void {
    this.#socket.destroySoon()
    setTimeout(() => this.#socket.destroy(), HELLO_MS).unref()
  }

  cut(error: SyncError = closed()): void {
    this.#socket.destroy(error)
  }
}

const closed = (): SyncError => new SyncError('ECONNRESET', 'connection closed')

export class Transport {
  readonly #key: Buffer | undefined
  readonly #tls: tls.SecureContextOptions | undefined
  readonly #sockets = new Set<net.Socket>()
  #server: net.Server | undefined

  constructor(key: Buffer | undefined) {
    this.#key = key
    const credentials = key && memberCredentials(key, 'alopex/peer', [])
    this.#tls = credentials && {
      ca: credentials.authority,
      cert: credentials.certificate,
      key: credentials.key,
      minVersion: 'TLSv1.3',
    }
  }

  /** Gives the port. */
  async listen(
    host: string,
    port: number,
    onLine: (line: Line) => void,
    onError: (error: Error) => void,
  ): Promise<number> {
    requireLoopback(host, this.#key)
    const accept = (socket: net.Socket): void => onLine(new Line(socket))
    const server =
      this.#tls === undefined
        ? net.createServer(accept)
        : tls
            .createServer({ ...this.#tls, requestCert: true, handshakeTimeout: HELLO_MS }, accept)
            .on('tlsClientError', (_, socket) => socket.destroy())
    server.maxConnections = LINES_MAX
    server.on('connection', (socket: net.Socket) => this.#track(socket))
    await once(server.listen(port, host), 'listening').catch((error: NodeJS.ErrnoException) => {
      const why = error.code === 'EADDRINUSE' ? 'the port is already in use' : error.message
      throw new SyncError(error.code ?? 'failed', `cannot listen on ${host}:${port}: ${why}`, error)
    })
    this.#server = server.on('error', onError)
    return (server.address() as net.AddressInfo).port
  }

  /** Failures come when the line is read. The certificate proves the secret, not a host's name. */
  dial(host: string, port: number): Line {
    requireLoopback(host, this.#key)
    const socket =
      this.#tls === undefined
        ? net.connect({ host, port })
        : tls.connect({ ...this.#tls, host, port, rejectUnauthorized: true, checkServerIdentity: () => undefined })
    this.#track(socket)
    return new Line(socket)
  }

  #track(socket: net.Socket): void {
    this.#sockets.add(socket)
    socket.once('close', () => this.#sockets.delete(socket))
  }

  async close(): Promise<void> {
    const ended = this.#server && once(this.#server.close(), 'close')
    this.#server = undefined
    for (const socket of this.#sockets) socket.destroy()
    await ended
  }
}

function explained(caught: unknown): SyncError {
  const error = asSyncError(caught)
  if (error.code === 'ECONNREFUSED') return new SyncError(error.code, 'connection refused', caught)
  if (['ECONNRESET', 'EPIPE', 'ERR_STREAM_PREMATURE_CLOSE'].includes(error.code)) return closed()
  const isTls = /^ERR_(SSL|TLS)|CERT|UNABLE_TO_VERIFY|^EPROTO$/.test(error.code)
  return isTls ? new SyncError('wrong_secret', 'the peer does not have the same secret', caught) : error
}
