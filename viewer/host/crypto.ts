/** What is used of Node's crypto, in a browser: hashes by @noble/hashes, chance by the browser. Ciphers are not there. */
import { hmac } from '@noble/hashes/hmac.js'
import { md5, sha1 } from '@noble/hashes/legacy.js'
import { pbkdf2 } from '@noble/hashes/pbkdf2.js'
import { sha224, sha256, sha384, sha512 } from '@noble/hashes/sha2.js'
import { Buffer } from './buffer.ts'

const HASHES = { md5, sha1, sha224, sha256, sha384, sha512 }

interface Running {
  update(bytes: Uint8Array): unknown
  digest(): Uint8Array
}

class Hash {
  readonly #running: Running
  constructor(running: Running) {
    this.#running = running
  }
  update(data: string | Uint8Array, encoding?: string): this {
    this.#running.update(typeof data === 'string' ? Buffer.from(data, encoding as 'latin1') : data)
    return this
  }
  digest(): Buffer
  digest(encoding: string): string
  digest(encoding?: string): Buffer | string {
    const bytes = Buffer.from(this.#running.digest())
    return encoding === undefined ? bytes : bytes.toString(encoding as 'hex')
  }
}

function named(name: string): (typeof HASHES)['sha256'] {
  const hash = HASHES[name.toLowerCase().replace('-', '') as 'sha256']
  if (hash === undefined) throw new Error(`Digest method not supported: ${name}`)
  return hash
}

export const createHash = (name: string): Hash => new Hash(named(name).create())
export const createHmac = (name: string, key: string | Uint8Array): Hash =>
  new Hash(hmac.create(named(name), typeof key === 'string' ? Buffer.from(key) : key))
export const getHashes = (): string[] => Object.keys(HASHES)
export const pbkdf2Sync = (
  password: Uint8Array,
  salt: Uint8Array,
  iterations: number,
  bytes: number,
  hash: string,
): Buffer => Buffer.from(pbkdf2(named(hash), password, salt, { c: iterations, dkLen: bytes }))

export const randomBytes = (count: number): Buffer => Buffer.from(crypto.getRandomValues(new Uint8Array(count)))
/** The browser's own is missing in a page that came by plain HTTP. */
export function randomUUID(): string {
  const bytes = randomBytes(16)
  bytes[6] = (bytes[6]! & 0x0f) | 0x40
  bytes[8] = (bytes[8]! & 0x3f) | 0x80
  return bytes.toString('hex').replace(/(.{8})(.{4})(.{4})(.{4})/, '$1-$2-$3-$4-')
}
export const randomInt = (from: number, to?: number): number => {
  const [low, high] = to === undefined ? [0, from] : [from, to]
  const [a, b] = crypto.getRandomValues(new Uint32Array(2))
  return low + Math.floor(((a! * 2 ** 21 + (b! >>> 11)) / 2 ** 53) * (high - low))
}
