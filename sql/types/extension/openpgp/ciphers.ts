/**
 * OpenPGP's ciphers and hashes by number, and how a password becomes a key (RFC 4880, 3.7). Ciphers run in CFB mode. Blowfish, CAST5
 * and Twofish are known by name: the library that PostgreSQL 15 takes them from no longer has them either.
 */
import { createCipheriv, createDecipheriv, createHash, getHashes, randomBytes } from 'node:crypto'
import { corrupt, failure, type Reader } from './packets.ts'

export interface Cipher {
  readonly code: number
  readonly keyBytes: number
  readonly blockBytes: number
  /** Node's name; undefined: not there. */
  readonly name: string | undefined
}
const CIPHERS: Readonly<Record<string, Cipher>> = {
  '3des': { code: 2, keyBytes: 24, blockBytes: 8, name: 'des-ede3-cfb' },
  cast5: { code: 3, keyBytes: 16, blockBytes: 8, name: undefined },
  bf: { code: 4, keyBytes: 16, blockBytes: 8, name: undefined },
  blowfish: { code: 4, keyBytes: 16, blockBytes: 8, name: undefined },
  aes: { code: 7, keyBytes: 16, blockBytes: 16, name: 'aes-128-cfb' },
  aes128: { code: 7, keyBytes: 16, blockBytes: 16, name: 'aes-128-cfb' },
  aes192: { code: 8, keyBytes: 24, blockBytes: 16, name: 'aes-192-cfb' },
  aes256: { code: 9, keyBytes: 32, blockBytes: 16, name: 'aes-256-cfb' },
  twofish: { code: 10, keyBytes: 32, blockBytes: 16, name: undefined },
}
const HASHES: Readonly<Record<string, number>> = {
  md5: 1,
  sha1: 2,
  'sha-1': 2,
  ripemd160: 3,
  sha256: 8,
  sha384: 9,
  sha512: 10,
}
const inNode = new Set(getHashes())

export function cipherByName(name: string): Cipher {
  if (!Object.hasOwn(CIPHERS, name)) throw failure('Unsupported cipher algorithm')
  return CIPHERS[name]!
}
export function cipherByCode(code: number): Cipher {
  const cipher = Object.values(CIPHERS).find((each) => each.code === code)
  if (cipher === undefined) throw corrupt()
  return cipher
}
export function hashByName(name: string): number {
  if (!Object.hasOwn(HASHES, name)) throw failure('Unsupported digest algorithm')
  return HASHES[name]!
}

const nameOf = ({ name }: Cipher): string => {
  if (name === undefined) throw failure('encrypt error: Cipher cannot be initialized')
  return name
}
export const encipher = (
  cipher: Cipher,
  key: Buffer,
  data: Buffer,
  iv: Buffer = Buffer.alloc(cipher.blockBytes),
): Buffer => createCipheriv(nameOf(cipher), key, iv).update(data)
export const decipher = (
  cipher: Cipher,
  key: Buffer,
  data: Buffer,
  iv: Buffer = Buffer.alloc(cipher.blockBytes),
): Buffer => createDecipheriv(nameOf(cipher), key, iv).update(data)

/** How a password is made a key: hashed as it is (0), after a salt (1), or again and again (3). */
export interface KeyMaking {
  readonly mode: number
  readonly hash: number
  readonly salt: Buffer
  /** The byte that stands for how many bytes are hashed. */
  readonly count: number
}

const hashedBytes = (count: number): number => (16 + (count & 15)) * 2 ** ((count >> 4) + 6)

/** `wanted`: bytes at least; undefined: by chance. */
export function newKeyMaking(mode: number, hash: number, wanted: number | undefined): KeyMaking {
  let count = wanted === undefined ? 96 + (randomBytes(1)[0]! & 31) : 0
  while (wanted !== undefined && count < 255 && hashedBytes(count) < wanted) count++
  return { mode, hash, salt: randomBytes(8), count }
}
export function readKeyMaking(reader: Reader): KeyMaking {
  const mode = reader.byte()
  const hash = reader.byte()
  if (![0, 1, 3].includes(mode)) throw failure('Bad S2K mode')
  const salt = mode === 0 ? Buffer.alloc(0) : Buffer.from(reader.take(8))
  return { mode, hash, salt, count: mode === 3 ? reader.byte() : 0 }
}
export const keyMakingBytes = ({ mode, hash, salt, count }: KeyMaking): Buffer =>
  Buffer.concat([Buffer.from([mode, hash]), ...(mode > 0 ? [salt] : []), ...(mode === 3 ? [Buffer.from([count])] : [])])

const CHUNK_BYTES = 65_536

export function keyOf(password: Buffer, making: KeyMaking, keyBytes: number): Buffer {
  const name = Object.keys(HASHES).find((each) => HASHES[each] === making.hash)
  if (name === undefined) throw corrupt()
  if (!inNode.has(name)) throw failure('Unsupported digest algorithm')
  const once = making.mode === 0 ? password : Buffer.concat([making.salt, password])
  const total = making.mode === 3 ? Math.max(hashedBytes(making.count), once.length) : once.length
  // Whole repetitions, so that a chunk follows a chunk.
  const chunk = Buffer.alloc(once.length * Math.max(1, Math.floor(CHUNK_BYTES / once.length)), once)
  const parts: Buffer[] = []
  for (let bytes = 0; bytes < keyBytes; bytes += parts.at(-1)!.length) {
    const hash = createHash(name).update(Buffer.alloc(parts.length))
    for (let left = total; left > 0; left -= chunk.length)
      hash.update(left < chunk.length ? chunk.subarray(0, left) : chunk)
    parts.push(hash.digest())
  }
  return Buffer.concat(parts).subarray(0, keyBytes)
}
