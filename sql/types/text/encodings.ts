/**
 * Character sets: PostgreSQL's names and numbers for them, and conversion from and to UTF-8. Single-byte sets come from
 * the platform's own decoders, turned around for encoding; east-asian.ts has others. Source: PostgreSQL manual, "Character Set Support".
 */

import { passNode } from '../deadline.ts'
import { entryOf } from '../entry.ts'
import { notSupported, sqlError } from '../error.ts'
import type { TypeContext } from '../type.ts'
import { decodeUtf8, hexOfBytes, utf8 } from './chars.ts'
import { bytesOfCode, type EastAsianSet, eastAsianSet, isEastAsian } from './east-asian.ts'
import { unitsText } from './long.ts'

/** In the order of their numbers. */
const NAMES = `SQL_ASCII EUC_JP EUC_CN EUC_KR EUC_TW EUC_JIS_2004 UTF8 MULE_INTERNAL LATIN1 LATIN2 LATIN3 LATIN4 LATIN5
  LATIN6 LATIN7 LATIN8 LATIN9 LATIN10 WIN1256 WIN1258 WIN866 WIN874 KOI8R WIN1251 WIN1252 ISO_8859_5 ISO_8859_6 ISO_8859_7
  ISO_8859_8 WIN1250 WIN1253 WIN1254 WIN1255 WIN1257 KOI8U SJIS BIG5 GBK UHC GB18030 JOHAB SHIFT_JIS_2004`.split(/\s+/)

/** PostgreSQL's other spellings, without punctuation and in lower case. */
const ALIASES: Readonly<Record<string, string>> = {
  unicode: 'UTF8',
  iso88591: 'LATIN1',
  iso88592: 'LATIN2',
  iso88593: 'LATIN3',
  iso88594: 'LATIN4',
  iso88599: 'LATIN5',
  iso885910: 'LATIN6',
  iso885913: 'LATIN7',
  iso885914: 'LATIN8',
  iso885915: 'LATIN9',
  iso885916: 'LATIN10',
  windows1250: 'WIN1250',
  windows1251: 'WIN1251',
  windows1252: 'WIN1252',
  windows1253: 'WIN1253',
  windows1254: 'WIN1254',
  windows1255: 'WIN1255',
  windows1256: 'WIN1256',
  windows1257: 'WIN1257',
  windows1258: 'WIN1258',
  windows866: 'WIN866',
  windows874: 'WIN874',
  win: 'WIN1251',
  alt: 'WIN866',
  koi8: 'KOI8R',
  abc: 'WIN1258',
  tcvn: 'WIN1258',
  tcvn5712: 'WIN1258',
  vscii: 'WIN1258',
  mskanji: 'SJIS',
  shiftjis: 'SJIS',
  windows932: 'SJIS',
  win932: 'SJIS',
  windows936: 'GBK',
  win936: 'GBK',
  windows949: 'UHC',
  win949: 'UHC',
  windows950: 'BIG5',
  win950: 'BIG5',
}
const plain = (name: string): string => name.toLowerCase().replace(/[^a-z0-9]/g, '')
const BY_PLAIN_NAME = new Map(NAMES.map((name) => [plain(name), name]))

/** PostgreSQL's name of a character set, or undefined. */
export const encodingName = (text: string): string | undefined =>
  BY_PLAIN_NAME.get(plain(text)) ?? entryOf(ALIASES, plain(text))
export const encodingNumber = (text: string): number => NAMES.indexOf(encodingName(text) ?? '')
export const encodingOfNumber = (n: number): string => NAMES[n] ?? ''

/** What the platform calls the single-byte sets. */
const LABELS: Readonly<Record<string, string>> = {
  LATIN2: 'iso-8859-2',
  LATIN3: 'iso-8859-3',
  LATIN4: 'iso-8859-4',
  LATIN6: 'iso-8859-10',
  LATIN7: 'iso-8859-13',
  LATIN8: 'iso-8859-14',
  LATIN9: 'iso-8859-15',
  LATIN10: 'iso-8859-16',
  ISO_8859_5: 'iso-8859-5',
  ISO_8859_6: 'iso-8859-6',
  ISO_8859_7: 'iso-8859-7',
  ISO_8859_8: 'iso-8859-8',
  KOI8R: 'koi8-r',
  KOI8U: 'koi8-u',
  WIN866: 'ibm866',
  WIN874: 'windows-874',
  WIN1250: 'windows-1250',
  WIN1251: 'windows-1251',
  WIN1252: 'windows-1252',
  WIN1253: 'windows-1253',
  WIN1254: 'windows-1254',
  WIN1255: 'windows-1255',
  WIN1256: 'windows-1256',
  WIN1257: 'windows-1257',
  WIN1258: 'windows-1258',
}

/** Sets of one byte a character, other than ASCII. */
export const isSingleByte = (name: string): boolean => name in LABELS || name === 'LATIN1' || name === 'LATIN5'

/** Those that clients and COPY may use, beside UTF8 and SQL_ASCII. */
export const isConverted = (name: string): boolean => isSingleByte(name) || isEastAsian(name)

const CLIENT_ONLY: ReadonlySet<string> = new Set(['SJIS', 'BIG5', 'GBK', 'UHC'])
/** A later byte of a character may look like ASCII, so a client that escapes byte by byte goes wrong. */
export const hidesAscii = (name: string): boolean => CLIENT_ONLY.has(name)

/** Where a set is not the platform's; U+FFFD: it has no such character. LATIN5 is LATIN1 but for these. */
const OTHERS: Readonly<Record<string, Readonly<Record<number, string>>>> = {
  LATIN5: { 208: 'Ğ', 221: 'İ', 222: 'Ş', 240: 'ğ', 253: 'ı', 254: 'ş' },
  KOI8U: { 174: '╝', 190: '╬' },
  WIN1255: { 202: '\ufffd' },
}

interface SingleByteSet {
  readonly toText: readonly (string | undefined)[]
  readonly toByte: ReadonlyMap<string, number>
}

const tables = new Map<string, SingleByteSet>()
function singleByteSet(name: string): SingleByteSet {
  const known = tables.get(name)
  if (known !== undefined) return known
  const label = LABELS[name]
  if (!isSingleByte(name)) throw notSupported(`conversion of encoding "${name}"`)
  const decoder = label === undefined ? undefined : new TextDecoder(label)
  const toText = Array.from({ length: 256 }, (_, byte) => {
    const c = OTHERS[name]?.[byte] ?? decoder?.decode(Uint8Array.of(byte)) ?? String.fromCharCode(byte)
    // The web fills the gaps of Windows' sets with control characters.
    const isGap = name.startsWith('WIN') && c >= '\x80' && c < '\xa0'
    return isGap || c === '\ufffd' ? undefined : c
  })
  const toByte = new Map<string, number>()
  for (const [byte, c] of toText.entries()) if (c !== undefined) toByte.set(c, byte)
  const made = { toText, toByte }
  tables.set(name, made)
  return made
}

const noEquivalent = (bytes: Iterable<number>, from: string, to: string) =>
  sqlError(
    '22P05',
    `character with byte sequence ${hexOfBytes(bytes)} in encoding "${from}" has no equivalent in encoding "${to}"`,
  )

/** 22021 and 22P05 for what cannot be text. */
export function decodeFrom(bytes: Uint8Array, name: string): string {
  if (name === 'UTF8' || name === 'SQL_ASCII') return decodeUtf8(bytes)
  const set = eastAsianSet(name)
  if (set !== undefined) return decodeEastAsian(bytes, name, set)
  const { toText } = singleByteSet(name)
  const out = new Uint16Array(bytes.length)
  for (let i = 0; i < bytes.length; i++) {
    const byte = bytes[i]!
    if (byte === 0) throw sqlError('22021', `invalid byte sequence for encoding "${name}": 0x00`)
    const c = toText[byte]
    if (c === undefined) throw noEquivalent([byte], name, 'UTF8')
    out[i] = c.charCodeAt(0)
  }
  return unitsText(out)
}

/** To UTF-8, for pieces that may end inside of a character. undefined: there are no more. */
export function piecewiseDecoder(name: string): (piece: Buffer | undefined) => Buffer | undefined {
  const set = eastAsianSet(name)
  let rest = Buffer.alloc(0)
  return (piece) => {
    if (piece === undefined) return void decodeFrom(rest, name)
    const bytes = rest.length === 0 ? piece : Buffer.concat([rest, piece])
    const end = set === undefined ? bytes.length : endOfWhole(bytes, set)
    rest = Buffer.from(bytes.subarray(end))
    return Buffer.from(decodeFrom(bytes.subarray(0, end), name))
  }
}

function endOfWhole(bytes: Uint8Array, set: EastAsianSet): number {
  for (let at = 0, next = 0; at < bytes.length; at = next) {
    next = at + (bytes[at]! < 0x80 ? 1 : set.length(bytes[at]!))
    if (next > bytes.length) return at
  }
  return bytes.length
}

/** As in PostgreSQL, bytes of a wrong form are told first, wherever they stand. */
function decodeEastAsian(bytes: Uint8Array, name: string, set: EastAsianSet): string {
  const out = new Uint16Array(bytes.length)
  let units = 0
  let unknown: number | undefined
  for (let at = 0; at < bytes.length;) {
    passNode()
    const first = bytes[at]!
    const end = at + (first < 0x80 ? 1 : set.length(first))
    let code = first
    for (let i = at + 1; i < end; i++) code = (code << 8) | (bytes[i] ?? 0)
    if (first < 0x80 ? first === 0 : !set.isValid(code))
      throw sqlError('22021', `invalid byte sequence for encoding "${name}": ${hexOfBytes(bytes.subarray(at, end))}`)
    const unit = first < 0x80 ? first : set.toText.get(code)?.charCodeAt(0)
    if (unit === undefined) unknown ??= code
    else out[units++] = unit
    at = end
  }
  if (unknown !== undefined) throw noEquivalent(bytesOfCode(unknown), name, 'UTF8')
  return unitsText(out.subarray(0, units))
}

function encodeEastAsian(s: string, name: string, { toCode }: EastAsianSet, lenient: boolean): Uint8Array {
  const out = new Uint8Array(s.length * 3)
  let length = 0
  for (const c of s) {
    passNode()
    const code = c < '\x80' ? c.charCodeAt(0) : (toCode.get(c) ?? (lenient ? 0x3f : undefined))
    if (code === undefined) throw noEquivalent(utf8(c), 'UTF8', name)
    for (const byte of bytesOfCode(code)) out[length++] = byte
  }
  return out.slice(0, length)
}

/** Text in a value's binary form, `from[start, end)`: in the client's character set. */
export function receiveText(from: Buffer, start: number, end: number, { settings }: TypeContext): string {
  const { clientEncoding } = settings
  return clientEncoding === 'UTF8'
    ? decodeUtf8(from, start, end)
    : decodeFrom(from.subarray(start, end), clientEncoding)
}

/** `lenient`: a question mark for what the set has not; otherwise that is 22P05. */
export function encodeTo(s: string, name: string, lenient = false): Uint8Array {
  if (name === 'UTF8' || name === 'SQL_ASCII') return new Uint8Array(utf8(s))
  const set = eastAsianSet(name)
  if (set !== undefined) return encodeEastAsian(s, name, set, lenient)
  const { toByte } = singleByteSet(name)
  const out = new Uint8Array(s.length)
  for (let i = 0; i < s.length; i++) {
    const unit = s.charCodeAt(i)
    // The lower half is ASCII in all of them.
    const byte = unit < 0x80 ? unit : (toByte.get(s[i]!) ?? (lenient ? 0x3f : undefined))
    if (byte === undefined) throw noEquivalent(utf8(String.fromCodePoint(s.codePointAt(i)!)), 'UTF8', name)
    out[i] = byte
  }
  return out
}
