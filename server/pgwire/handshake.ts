/**
 * A socket from its first byte until a session has it: frames one at a time for code that waits for each, and the change
 * to TLS. Start-up is rare beside queries, so it is written as straight async code; the running connection is not.
 */
import { X509Certificate } from 'node:crypto'
import type { Socket } from 'node:net'
import { type SecureContext, TLSSocket } from 'node:tls'
import type { ConnectOptions } from '../../sql/session/session.ts'
import { sqlError } from '../../sql/types/error.ts'
import type { Wire } from './connection.ts'
import { FrameReader } from './reader.ts'
import type { TlsChannel } from './tls-channel.ts'
import { Output } from './writer.ts'

/** The first byte of a TLS ClientHello; no start-up packet begins so. */
const TLS_HANDSHAKE = 0x16
/** What a client may send ahead of being asked; more than this and it waits. */
const AHEAD_BYTES_MAX = 128 * 1024

export interface Keys {
  /** undefined where the addon makes none: then TLS is Node's, as that of the other doors is. */
  readonly newChannel: (() => TlsChannel) | undefined
  readonly context: SecureContext
  /** Whose certificates clients may show. */
  readonly authorities: readonly X509Certificate[]
}

/** The client went away: nothing to answer and nobody to answer to. */
export class ClientGone extends Error {
  override readonly name = 'ClientGone'
}

export class Handshake implements Wire {
  socket: Socket
  readonly reader: FrameReader
  readonly output: Output
  encrypted = false
  readonly #onData = (chunk: Buffer): void => this.#received(chunk)
  readonly #onGone = (): void => this.#lost()
  #gone = false
  #failed: unknown
  #waiting: { resolve(): void; reject(error: unknown): void } | undefined
  /** Where a connection that begins with TLS gets its keys; undefined when it may not. */
  readonly #directTls: () => Keys | undefined
  #first = true
  /** Nobody asked for TLS, so ALPN has to say that it is PostgreSQL inside. */
  #isDirect = false

  constructor(socket: Socket, messageBytesMax: number | undefined, directTls: () => Keys | undefined) {
    this.socket = socket
    this.reader = new FrameReader(messageBytesMax)
    this.output = new Output(socket)
    this.#directTls = directTls
    this.#listen()
  }

  /** Waits for the next frame, which is then the reader's current one. Throws ClientGone, or 08P01 for a broken frame. */
  async frame(): Promise<void> {
    while (!this.reader.next()) {
      if (this.#failed !== undefined) throw this.#failed
      if (this.#gone) throw new ClientGone('the client closed the connection during start-up')
      await new Promise<void>((resolve, reject) => {
        this.#waiting = { resolve, reject }
      })
      this.#waiting = undefined
    }
    if (this.socket.isPaused()) this.socket.resume()
  }

  /** Ends the wait for a frame with an error: a time-out. */
  fail(error: unknown): void {
    this.#failed ??= error
    this.#waiting?.reject(error)
  }

  /** The client sends no more, or its socket is closed. */
  get gone(): boolean {
    return this.#gone
  }

  get waiting(): boolean {
    return this.#waiting !== undefined
  }

  /**
   * Answers a request for encryption: S and on in TLS, or N and on as before. Throws 08P01 when the client has sent more
   * already: after S it would be read as if it had been encrypted.
   */
  answer(request: 'SSL' | 'GSSAPI encryption', keys: Keys | undefined): void {
    if (this.reader.hasMore) {
      throw sqlError('08P01', `received unencrypted data after ${request} request`, {
        severity: 'FATAL',
        detail: 'This could be either a client-software bug or evidence of an attempted man-in-the-middle attack.',
      })
    }
    this.output.to.uint8(keys === undefined ? 0x4e : 0x53)
    this.output.flush()
    if (keys !== undefined) this.#encrypt(keys)
  }

  /** What pg_stat_ssl says of it. */
  get encryption(): Pick<ConnectOptions, 'encryption'> {
    const agreed = this.output.tls?.agreed
    if (agreed === undefined) return encryptionOf(this.socket)
    const { version, cipher, bits } = agreed
    return { encryption: { version, cipher, bits } }
  }

  /** The one that the client has shown, and has the key of. */
  get certificate(): X509Certificate | undefined {
    if (this.socket instanceof TLSSocket) return this.socket.getPeerX509Certificate()
    const der = this.output.tls?.agreed?.certificate
    return der && new X509Certificate(der)
  }

  /** Stops listening: the connection takes over, with what the reader holds. */
  release(): void {
    this.socket.off('data', this.#onData)
    this.socket.off('end', this.#onGone)
    this.socket.off('close', this.#onGone)
  }

  #listen(): void {
    this.socket.on('data', this.#onData)
    this.socket.on('end', this.#onGone)
    this.socket.on('close', this.#onGone)
  }

  #received(chunk: Buffer): void {
    if (this.#first) {
      this.#first = false
      const keys = chunk[0] === TLS_HANDSHAKE ? this.#directTls() : undefined
      if (keys !== undefined) {
        this.#isDirect = true
        this.#encrypt(keys, chunk)
        return
      }
    }
    const { tls } = this.output
    const plain = tls === undefined ? chunk : this.#decrypted(tls, chunk)
    if (plain === undefined) return
    this.reader.push(plain)
    if (this.reader.backlog > AHEAD_BYTES_MAX) this.socket.pause()
    this.#waiting?.resolve()
  }

  /** undefined: there is nothing for the reader. */
  #decrypted(tls: TlsChannel, records: Buffer): Buffer | undefined {
    if (this.socket.writableEnded) return undefined
    const plain = tls.decrypt(records, 0, records.length)
    this.output.flushTls()
    const isRefused = tls.state === 'broken' || (this.#isDirect && tls.agreed?.namesProtocol === false)
    if (isRefused) this.socket.destroy()
    else if (tls.state === 'ended') this.#lost()
    return isRefused || plain.length === 0 ? undefined : plain
  }

  /** `hello`: what has come of TLS already. */
  #encrypt(keys: Keys, hello?: Buffer): void {
    this.encrypted = true
    const tls = (this.output.tls = keys.newChannel?.())
    if (tls === undefined) this.#wrap(keys, hello)
    else {
      this.socket.once('close', () => tls.close())
      if (hello !== undefined) this.#received(hello)
    }
  }

  #wrap({ context, authorities }: Keys, hello: Buffer | undefined): void {
    this.release()
    const plain = this.socket
    if (hello !== undefined) plain.pause().unshift(hello)
    const secure = new TLSSocket(plain, {
      isServer: true,
      secureContext: context,
      // Looked at where somebody is to prove himself by it (auth/certificate.ts).
      requestCert: authorities.length > 0,
      rejectUnauthorized: false,
      ALPNProtocols: ['postgresql'],
    })
    secure.on('error', () => secure.destroy())
    plain.on('close', () => secure.destroy())
    if (this.#isDirect) {
      secure.on('secure', () => {
        if (secure.alpnProtocol !== 'postgresql') secure.destroy()
      })
    }
    this.socket = secure
    this.output.encrypt(secure)
    this.#listen()
  }

  #lost(): void {
    this.#gone = true
    this.#waiting?.resolve()
  }
}

/** What pg_stat_ssl says of a socket with Node's TLS; nothing for another. */
export function encryptionOf(socket: Socket): Pick<ConnectOptions, 'encryption'> {
  if (!(socket instanceof TLSSocket)) return {}
  const { name, standardName } = socket.getCipher()
  // AES_256, AES256 or CHACHA20, whose keys have 256 bits.
  const bits = Number(/AES_?(\d+)/.exec(standardName)?.[1] ?? 256)
  return { encryption: { version: socket.getProtocol() ?? '', cipher: name, bits } }
}
