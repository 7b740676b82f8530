/**
 * Building long texts. A string that grows by a character at a time is a tree of two objects a character until someone
 * reads it: a text of 50 million takes gigabytes that way. What works on characters works on pieces of a text here, and
 * asks between two pieces whether its statement is to end.
 */
import { lookUp } from '../deadline.ts'
import { sqlError } from '../error.ts'
import { whole } from './whole.ts'

/** The longest text that a function makes of a shorter one, in characters: an eighth of PostgreSQL's gigabyte. */
export const TEXT_MAX = 134_217_728

/** The longest string there can be. */
export const STRING_MAX = 2 ** 29 - 24

export const tooLong = () => sqlError('54000', 'requested length too large')

/** Characters in a piece, at least; one more where a pair would be cut. Texts up to it are short. */
export const PIECE = 8192

/** `f` of one piece of the text after the other. */
export function mapPieces(s: string, f: (piece: string) => string, max = TEXT_MAX): string {
  if (s.length <= PIECE) return f(s)
  const out = new Pieces(max)
  for (let at = 0; at < s.length;) {
    const end = pieceEnd(s, at)
    out.add(f(s.slice(at, end)))
    at = end
  }
  return out.text()
}

function pieceEnd(s: string, at: number): number {
  const end = at + PIECE
  return end < s.length && (s.charCodeAt(end - 1) & 0xfc00) === 0xd800 ? end + 1 : Math.min(end, s.length)
}

/** Bytes or characters that are worked off between two looks up. */
export const STRETCH = 1 << 20

/** `f` of one stretch of a long text after the other; none ends inside a pair. */
export function forStretches(s: string, f: (stretch: string) => void): void {
  for (let at = 0; at < s.length;) {
    const end = at + STRETCH
    const stretch = s.slice(at, (s.charCodeAt(end - 1) & 0xfc00) === 0xd800 ? end - 1 : end)
    f(stretch)
    at += stretch.length
    lookUp()
  }
}

/**
 * `s.replace(characters, by)` for a pattern of single characters. V8 lists all matches first, and ends the process when they are some
 * tens of millions. A text of no more than a stretch is done without looking up.
 */
export function replaceCharacters(s: string, characters: RegExp, by: (character: string) => string): string {
  if (s.length <= STRETCH) return s.replace(characters, by)
  return mapPieces(s, (piece) => piece.replace(characters, by), STRING_MAX)
}

const QUOTED_MARKS = /["\\]/g
/** For between double quotes: a backslash before each quote and backslash, as in an array; or each twice, as in a row. */
export const withMarksEscaped = (s: string): string => replaceCharacters(s, QUOTED_MARKS, (mark) => `\\${mark}`)
export const withMarksDoubled = (s: string): string => replaceCharacters(s, QUOTED_MARKS, (mark) => mark + mark)

/** `open + parts.join(between) + close` for any number of parts. */
export function joined(parts: readonly string[], between: string, open = '', close = ''): string {
  if (parts.length <= PIECE) return whole([open, parts.join(between), close])
  const some = [open]
  for (let at = 0; at < parts.length; at += PIECE) {
    if (at > 0) some.push(between)
    some.push(parts.slice(at, at + PIECE).join(between))
    lookUp()
  }
  some.push(close)
  return whole(some)
}

/** Pieces are joined while they are young: each is a tree of parts until then, which a collection would have to move. */
const JOINED_LENGTH = 1 << 16

/** A text that is put together of many short ones. 54000 when it becomes longer than `max`. */
export class Pieces {
  readonly #done: string[] = []
  #some: string[] = []
  #length = 0
  #joined = 0
  readonly #max: number

  constructor(max = TEXT_MAX) {
    this.#max = max
  }

  add(piece: string): void {
    this.#length += piece.length
    if (this.#length > this.#max) throw tooLong()
    if (this.#some.push(piece) < PIECE && this.#length - this.#joined < JOINED_LENGTH) return
    this.#done.push(this.#some.join(''))
    this.#some = []
    this.#joined = this.#length
    lookUp()
  }

  text(): string {
    this.#done.push(this.#some.join(''))
    this.#some = []
    return this.#done.length === 1 ? this.#done[0]! : whole(this.#done)
  }
}

/** The text backwards, by characters. */
export function reversed(s: string): string {
  const some: string[] = []
  for (let end = s.length; end > 0;) {
    let from = Math.max(0, end - UNITS)
    if (from > 0 && (s.charCodeAt(from) & 0xfc00) === 0xdc00 && (s.charCodeAt(from - 1) & 0xfc00) === 0xd800) from--
    some.push(reversedUnits(s, from, end))
    end = from
    if (from > 0) lookUp()
  }
  return whole(some)
}

function reversedUnits(s: string, from: number, end: number): string {
  const units = new Uint16Array(end - from)
  for (let i = from, at = units.length; i < end; i++) units[--at] = s.charCodeAt(i)
  for (let i = 1; i < units.length; i++) {
    if ((units[i]! & 0xfc00) !== 0xd800 || (units[i - 1]! & 0xfc00) !== 0xdc00) continue
    const high = units[i]!
    units[i] = units[i - 1]!
    units[i - 1] = high
  }
  return unitsText(units)
}

/** A string made of no more than so many units takes a byte for each where that is enough. */
const UNITS = 1 << 18

export function unitsText(units: Uint16Array): string {
  const bytes = Buffer.from(units.buffer, units.byteOffset, units.byteLength)
  if (units.length <= UNITS) return bytes.toString('utf16le')
  const some: string[] = []
  for (let at = 0; at < bytes.length; at += 2 * UNITS) {
    some.push(bytes.toString('utf16le', at, at + 2 * UNITS))
    lookUp()
  }
  return whole(some)
}

/** The text with each `mark`, one unit long, written twice. */
export function doubled(s: string, mark: string): string {
  if (s.length <= PIECE) return s.replaceAll(mark, '$&$&')
  const code = mark.charCodeAt(0)
  let length = s.length
  for (let i = 0; i < s.length; i++) if (s.charCodeAt(i) === code) length++
  if (length === s.length) return s
  if (length > TEXT_MAX) throw tooLong()
  const units = new Uint16Array(length)
  let end = 0
  for (let i = 0; i < s.length; i++) {
    const unit = s.charCodeAt(i)
    if (unit === code) units[end++] = unit
    units[end++] = unit
  }
  return unitsText(units)
}
