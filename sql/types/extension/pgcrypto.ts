/**
 * The functions of PostgreSQL's extension pgcrypto (manual, appendix F.28): hashes, keyed hashes, random bytes, passwords, ciphers,
 * and messages of OpenPGP.
 */
import {
  createCipheriv,
  createDecipheriv,
  createHash,
  createHmac,
  getHashes,
  randomBytes,
  randomUUID,
} from 'node:crypto'
import { lookUp, withInterludes } from '../deadline.ts'
import { sqlError } from '../error.ts'
import { bound, type FunctionBody, type FunctionTable, scalar, set } from '../function.ts'
import { OID } from '../oids.ts'
import { decodeUtf8 } from '../text/chars.ts'
import { type ArrayValue, RecordValue, type Value } from '../value.ts'
import { crypt, genSalt } from './crypt.ts'
import { armor, armorHeaders, dearmor } from './openpgp/armor.ts'
import { readKey } from './openpgp/keys.ts'
import { decryptMessage, encryptMessage, keyIdOf, readOptions } from './openpgp/openpgp.ts'

type Bytes = Uint8Array
const own = (bytes: Buffer): Bytes => new Uint8Array(bytes)
const HASHES = new Set(getHashes().map((name) => name.toLowerCase()))

function hashName(name: string): string {
  const known = name.toLowerCase()
  if (!HASHES.has(known)) throw sqlError('22023', `Cannot use "${name}": No such hash algorithm`)
  return known
}
const digest = (data: string | Bytes, type: string): Bytes => own(createHash(hashName(type)).update(data).digest())
const hmac = (data: string | Bytes, key: string | Bytes, type: string): Bytes =>
  own(createHmac(hashName(type), key).update(data).digest())

const RANDOM_BYTES_MAX = 1024
function randomOf(count: number): Bytes {
  if (count < 1 || count > RANDOM_BYTES_MAX) throw sqlError('22023', 'Length not in range')
  return own(randomBytes(count))
}

// ── Ciphers ────────────────────────────────────────────────────────────────────────────────────────────────────

interface CipherKind {
  readonly blockBytes: number
  readonly keyBytesMax: number
  /** Node's name for a key of so many bytes; undefined: not there, nor in the library that PostgreSQL 15 takes it from. */
  readonly name: ((keyBytes: number) => string) | undefined
}
const AES: CipherKind = { blockBytes: 16, keyBytesMax: 32, name: (bytes) => `aes-${bytes * 8}` }
const BLOWFISH: CipherKind = { blockBytes: 8, keyBytesMax: 16, name: undefined }
const CIPHERS: Readonly<Record<string, CipherKind>> = {
  aes: AES,
  rijndael: AES,
  '3des': { blockBytes: 8, keyBytesMax: 24, name: () => 'des-ede3' },
  bf: BLOWFISH,
  blowfish: BLOWFISH,
  des: { blockBytes: 8, keyBytesMax: 8, name: undefined },
  cast5: { blockBytes: 8, keyBytesMax: 16, name: undefined },
}

/** 'aes-cbc/pad:pkcs': algorithm, mode, padding. */
function cipherOf(type: string): { readonly kind: CipherKind; readonly mode: string; readonly isPadded: boolean } {
  const [, algorithm = '', mode = 'cbc', padding = 'pkcs'] =
    /^(\w+?)(?:-(\w+))?(?:\/pad:(\w+))?$/.exec(type.toLowerCase()) ?? []
  const kind = Object.hasOwn(CIPHERS, algorithm) ? CIPHERS[algorithm] : undefined
  if (kind === undefined || !['cbc', 'ecb'].includes(mode) || !['pkcs', 'none'].includes(padding))
    throw sqlError('22023', `Cannot use "${type}": No such cipher algorithm`)
  return { kind, mode, isPadded: padding === 'pkcs' }
}

/** `word`: what errors call the function. */
const ciphering =
  (word: string, isBack: boolean) =>
  (data: Bytes, key: Bytes, iv: Bytes | undefined, type: string): Bytes => {
    const { kind, mode, isPadded } = cipherOf(type)
    const fail = (message: string) => sqlError('39000', `${word} error: ${message}`)
    if (kind === BLOWFISH && key.length > kind.keyBytesMax) throw fail('Key was too big')
    if (kind.name === undefined) throw fail('Cipher cannot be initialized')
    const sizes = kind === AES ? [16, 24, 32] : [kind.keyBytesMax]
    const whole = filled(key, sizes.find((size) => size >= key.length) ?? kind.keyBytesMax)
    const start = mode === 'ecb' ? null : filled(iv ?? new Uint8Array(), kind.blockBytes)
    const make = isBack ? createDecipheriv : createCipheriv
    const stream = make(`${kind.name(whole.length)}-${mode}`, whole, start).setAutoPadding(isPadded)
    try {
      return own(Buffer.concat([stream.update(data), stream.final()]))
    } catch {
      throw fail(`${isBack ? 'Decryption' : 'Encryption'} failed`)
    }
  }
/** So many bytes, with zeros at the end. */
function filled(bytes: Bytes, length: number): Buffer {
  const out = Buffer.alloc(length)
  out.set(bytes.subarray(0, length))
  return out
}

// ── OpenPGP ────────────────────────────────────────────────────────────────────────────────────────────────────

const bytesOf = (value: string | Bytes): Buffer => Buffer.from(value as string)
/** A body whose last arguments may be missing. */
const called = (run: (...args: never[]) => Value): FunctionBody => scalar(run as (...args: Value[]) => Value)

const byPassword =
  (isText: boolean) =>
  (data: string | Bytes, password: string, options = ''): Bytes =>
    own(encryptMessage(bytesOf(data), isText, { password: bytesOf(password) }, readOptions(options)))
const byKey =
  (isText: boolean) =>
  (data: string | Bytes, key: Bytes, options = ''): Bytes => {
    const read = readOptions(options)
    return own(encryptMessage(bytesOf(data), isText, { key: readKey(bytesOf(key), false) }, read))
  }
const openedByPassword =
  (isText: boolean) =>
  (data: Bytes, password: string, options = ''): Bytes =>
    own(decryptMessage(bytesOf(data), isText, { password: bytesOf(password) }, readOptions(options)))
const openedByKey =
  (isText: boolean) =>
  (data: Bytes, key: Bytes, password?: string, options = ''): Bytes => {
    const read = readOptions(options)
    const opened = readKey(bytesOf(key), true, password === undefined ? undefined : bytesOf(password))
    return own(decryptMessage(bytesOf(data), isText, { key: opened }, read))
  }

/** 'key: value' for each pair. */
function headersOf(keys: ArrayValue, values: ArrayValue): (readonly [string, string])[] {
  if (keys.dimensions.length > 1 || keys.dimensions.length !== values.dimensions.length)
    throw sqlError('2202E', 'wrong number of array subscripts')
  if (keys.elements.length !== values.elements.length) throw sqlError('2202E', 'mismatched array dimensions')
  const check = (value: Value, what: string): string => {
    const refuse = (than: string) => sqlError('22023', `header ${what} must not contain ${than}`)
    if (value === null) throw sqlError('22004', `null value not allowed for header ${what}`)
    const given = value as string
    if (/[^\0-\x7f]/.test(given)) throw refuse('non-ASCII characters')
    if (what === 'key' && given.includes(': ')) throw refuse('": "')
    if (given.includes('\n')) throw refuse('newlines')
    return given
  }
  return keys.elements.map((key, i) => [check(key, 'key'), check(values.elements[i]!, 'value')])
}

export const PGCRYPTO_FUNCTIONS: FunctionTable = {
  pg_digest: scalar(digest),
  pg_hmac: scalar(hmac),
  pg_crypt: bound(
    (call) => (password: string, setting: string) =>
      crypt(password, setting, () => {
        call.context.checkInterrupts()
        // Other logins' hashes would run whole inside this one, and starve it.
        withInterludes(lookUp, false)
      }),
  ),
  pg_gen_salt: scalar((type: string) => genSalt(type, 0)),
  pg_gen_salt_rounds: scalar((type: string, rounds: number) => genSalt(type, rounds)),
  pg_encrypt: scalar((data: Bytes, key: Bytes, type: string) =>
    ciphering('encrypt', false)(data, key, undefined, type),
  ),
  pg_decrypt: scalar((data: Bytes, key: Bytes, type: string) => ciphering('decrypt', true)(data, key, undefined, type)),
  pg_encrypt_iv: called(ciphering('encrypt_iv', false)),
  pg_decrypt_iv: called(ciphering('decrypt_iv', true)),
  pg_random_bytes: scalar(randomOf),
  pg_random_uuid: scalar(() => randomUUID()),
  pgp_sym_encrypt_text: called(byPassword(true)),
  pgp_sym_encrypt_bytea: called(byPassword(false)),
  pgp_sym_decrypt_text: called((data: Bytes, password: string, options?: string) =>
    decodeUtf8(openedByPassword(true)(data, password, options)),
  ),
  pgp_sym_decrypt_bytea: called(openedByPassword(false)),
  pgp_pub_encrypt_text: called(byKey(true)),
  pgp_pub_encrypt_bytea: called(byKey(false)),
  pgp_pub_decrypt_text: called((data: Bytes, key: Bytes, password?: string, options?: string) =>
    decodeUtf8(openedByKey(true)(data, key, password, options)),
  ),
  pgp_pub_decrypt_bytea: called(openedByKey(false)),
  pgp_key_id_w: scalar((data: Bytes) => keyIdOf(bytesOf(data))),
  pg_armor: called((data: Bytes, keys?: ArrayValue, values?: ArrayValue) =>
    armor(bytesOf(data), keys === undefined ? [] : headersOf(keys, values!)),
  ),
  pg_dearmor: scalar((given: string) => own(dearmor(given))),
  pgp_armor_headers: set(
    () => (given: string) => armorHeaders(given).map((pair) => new RecordValue(pair, [OID.text, OID.text])),
  ),
}
