/**
 * TLS as a step between a socket's bytes and a connection's messages (native/tls.cc). Node's TLS takes the socket for itself, on one
 * thread for good; with a channel it stays a plain one, which the pump reads and another thread can borrow.
 *
 *     socket ─ decrypt ─ reader … writer ─ encrypt ─ socket
 *
 * Records have to leave in the order in which they were made, so only the thread that has the socket encrypts.
 */
import tls from 'node:tls'
import { loadAddon } from '../addon.ts'

export interface TlsFiles {
  readonly certificate: string | Buffer
  readonly key: string | Buffer
  /** Whose certificates clients may show. */
  readonly authorities?: string | Buffer | undefined
}

/** What a handshake has settled. */
interface Agreed {
  readonly version: string
  readonly cipher: string
  readonly bits: number
  /** The client has said by ALPN that it speaks PostgreSQL's protocol. */
  readonly namesProtocol: boolean
  /** The client's, as DER. Nobody has looked yet who signed it. */
  readonly certificate?: Buffer
}

interface NativeTls {
  /** The major version that it was compiled for. */
  readonly openssl: number
  context(chain: Buffer, key: Buffer, authorities: Buffer, of12: Buffer, of13: Buffer, speaks13: number): object
  accept(context: object): object
  numberOf(channel: object): number
  find(number: number): object
  decrypt(channel: object, records: Buffer, start: number, end: number): number
  encrypt(channel: object, plain: Buffer, start: number, end: number): number
  take(into: Buffer): void
  close(channel: object): void
  agreed(channel: object): Agreed | undefined
}

/** 'ended': the client has said goodbye, and can still be answered. 'broken': nothing passes any more. As in native/tls.cc. */
const STATES = ['open', 'ended', 'broken'] as const
const NOTHING: Buffer = Buffer.alloc(0)

let native: NativeTls | undefined

function loadTls(): NativeTls | undefined {
  native ??= (loadAddon() as { readonly tls?: NativeTls } | undefined)?.tls
  return native?.openssl === Number.parseInt(process.versions.openssl, 10) ? native : undefined
}

/** What makes channels with these keys, all PEM, and Node's ciphers; undefined where the addon has none for this Node.js. Throws OpenSSL's reason. */
export function channelsFor({ certificate, key, authorities = '' }: TlsFiles): (() => TlsChannel) | undefined {
  const ciphers = (areOf13: boolean): Buffer => {
    const names = tls.DEFAULT_CIPHERS.split(':').filter((name) => name !== '' && /^!?TLS_/.test(name) === areOf13)
    return Buffer.from(names.join(':'))
  }
  const files = [Buffer.from(certificate), Buffer.from(key), Buffer.from(authorities)] as const
  const speaks13 = Number(tls.DEFAULT_MAX_VERSION === 'TLSv1.3')
  const context = loadTls()?.context(...files, ciphers(false), ciphers(true), speaks13)
  return context && (() => new TlsChannel(native!.accept(context)))
}

/** One that another thread has made. */
export const findChannel = (number: number): TlsChannel => new TlsChannel(loadTls()!.find(number))

export class TlsChannel {
  /** As of this thread's last `decrypt` or `encrypt`. */
  state: (typeof STATES)[number] = 'open'
  readonly #handle: object

  constructor(handle: object) {
    this.#handle = handle
  }

  get number(): number {
    return native!.numberOf(this.#handle)
  }

  /** undefined before the handshake's end, and after `close`. */
  get agreed(): Agreed | undefined {
    return native!.agreed(this.#handle)
  }

  /** A record that is not whole stays in the channel, for whichever thread reads on. */
  decrypt(records: Buffer, start: number, end: number): Buffer {
    return this.#taken(native!.decrypt(this.#handle, records, start, end))
  }

  /** Behind what TLS itself has to say; without arguments, only that. */
  encrypt(plain = NOTHING, length = plain.length): Buffer {
    return this.#taken(native!.encrypt(this.#handle, plain, 0, length))
  }

  #taken(outcome: number): Buffer {
    this.state = STATES[outcome % STATES.length]!
    const length = Math.floor(outcome / STATES.length)
    if (length === 0) return NOTHING
    const bytes = Buffer.allocUnsafe(length)
    native!.take(bytes)
    return bytes
  }

  /** Frees it for all threads; `encrypt` then gives its goodbye. May be called again. */
  close(): void {
    native!.close(this.#handle)
  }
}
