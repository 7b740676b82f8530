/** The shape of a simple query: its text without literals and comments, found without the grammar. lift.ts says what it is for. */
import type { Oid } from '../../../storage/keys/brand.ts'
import type { Places, Taken } from '../../executor/exchange/loans.ts'
import { OID } from '../../types/oids.ts'
import type { Value } from '../../types/value.ts'

/** Beyond these a text is a load, and is parsed as it is. */
export const TEXT_MAX = 65_536
const KEY_MAX = 16_000
const LITERALS_MAX = 1000

export interface Shape {
  readonly key: string
  /** Where each literal begins in the text, and its value: a number for an int4, else its text. */
  readonly starts: readonly number[]
  readonly values: readonly (number | string)[]
  /** Types as the binder gives literals: int4, int8, numeric, or unknown for strings. */
  readonly types: readonly Oid[]
}

/** What stands in a key for what is cut out: characters below the tab, which no statement has between its tokens. */
const MARKS = { int4: '\x01', string: '\x02', int8: '\x03', numeric: '\x04', comment: '\x05' }
const [TAB, SPACE, DOUBLE_QUOTE, DOLLAR, AMPERSAND, QUOTE] = [9, 32, 34, 36, 38, 39]
const [STAR, MINUS, DOT, SLASH, SEMICOLON] = [42, 45, 46, 47, 59]

const NUMBER = /(?:\d+\.?\d*|\.\d+)(?:[eE][-+]?\d+)?/y
const LINE_COMMENT = /[^\n\r]*/y

const isDigit = (c: number): boolean => c >= 48 && c <= 57
const isWord = (c: number): boolean =>
  (c >= 97 && c <= 122) || (c >= 65 && c <= 90) || c === 95 || c === DOLLAR || isDigit(c) || c >= 128
const codeAt = (sql: string, at: number): number => (at < sql.length ? sql.charCodeAt(at) : 0)

/**
 * Undefined when there is nothing to cut out, or the text holds something that is left to the grammar: parameters, dollar quotes, bit
 * strings, escapes other than that of a backslash, a string that goes on in the next line, nested comments, several statements.
 */
export function shapeOf(sql: string): Shape | undefined {
  const { length } = sql
  if (length > TEXT_MAX) return undefined
  const starts: number[] = []
  const values: (number | string)[] = []
  const types: Oid[] = []
  let key = ''
  let from = 0
  /** The last character of the token before. */
  let last = 0
  for (let i = 0; i < length;) {
    const start = i
    const c = sql.charCodeAt(i++)
    if (c <= SPACE) {
      if (c < TAB) return undefined
      continue
    }
    const next = codeAt(sql, i)
    if ((c === MINUS && next === MINUS) || (c === SLASH && next === STAR)) {
      i = c === MINUS ? endOf(LINE_COMMENT, sql, start) : endOfComment(sql, start)
      if (i < 0) return undefined
      key += sql.slice(from, start) + MARKS.comment
      from = i
      continue
    }
    if (last === SEMICOLON) return undefined
    let value: number | string | undefined
    let type: Oid = OID.unknown
    if (isDigit(c) || (c === DOT && isDigit(next))) {
      let integer = 0
      for (i = start; isDigit(codeAt(sql, i)); i++) integer = integer * 10 + sql.charCodeAt(i) - 48
      if (integer < 2 ** 31 && !goesOn(sql, i)) {
        value = integer
        type = OID.int4
      } else {
        i = endOf(NUMBER, sql, start)
        value = sql.slice(start, i)
        type = typeOfNumber(value)
        if (type === OID.unknown || goesOn(sql, i)) return undefined
      }
    } else if (c === QUOTE || (next === QUOTE && 'Ee'.includes(sql[start]!))) {
      const first = c === QUOTE ? i : i + 1
      i = endOfString(sql, first)
      if (i < 0 || last === QUOTE) return undefined
      value = sql.slice(first, i - 1).replaceAll("''", "'")
      // Only a program in this process can send one, and the grammar refuses it.
      if (value.includes('\0')) return undefined
      if (c !== QUOTE) {
        const parts = value.split('\\\\')
        if (parts.some((part) => part.includes('\\'))) return undefined
        value = parts.join('\\')
      }
    } else if (isWord(c)) {
      // B'…', X'…', U&'…' and N'…' are other kinds of literal.
      if (c === DOLLAR || next === QUOTE || next === AMPERSAND) return undefined
      while (isWord(codeAt(sql, i))) i++
    } else if (c === DOUBLE_QUOTE) {
      i = sql.indexOf('"', i) + 1
      if (i === 0) return undefined
    }
    last = sql.charCodeAt(i - 1)
    if (value === undefined) continue
    if (starts.push(start) > LITERALS_MAX) return undefined
    values.push(value)
    types.push(type)
    key += sql.slice(from, start) + markOf(type)
    from = i
  }
  if (from === 0) return undefined
  key += sql.slice(from)
  return key.length > KEY_MAX ? undefined : { key, starts, values, types }
}

function endOf(pattern: RegExp, sql: string, start: number): number {
  pattern.lastIndex = start
  pattern.test(sql)
  return pattern.lastIndex
}

/** These two give -1 where they find none. */
function endOfComment(sql: string, start: number): number {
  const close = sql.indexOf('*/', start + 2)
  const nested = sql.indexOf('/*', start + 2)
  return close < 0 || (nested >= 0 && nested < close) ? -1 : close + 2
}

function endOfString(sql: string, first: number): number {
  let close = sql.indexOf("'", first)
  while (close >= 0 && codeAt(sql, close + 1) === QUOTE) close = sql.indexOf("'", close + 2)
  return close < 0 ? -1 : close + 1
}

const goesOn = (sql: string, at: number): boolean => codeAt(sql, at) === DOT || isWord(codeAt(sql, at))

/** Of one that is no int4. Unknown: a minus before it would decide. */
function typeOfNumber(text: string): Oid {
  if (/\D/.test(text)) return OID.numeric
  const value = BigInt(text)
  if (value === 2n ** 31n || value === 2n ** 63n) return OID.unknown
  return value < 2n ** 63n ? OID.int8 : OID.numeric
}

function markOf(type: Oid): string {
  if (type === OID.int4) return MARKS.int4
  return type === OID.unknown ? MARKS.string : type === OID.int8 ? MARKS.int8 : MARKS.numeric
}

export function literalAt({ at, negative }: Taken, shape: Shape): number | string {
  const value = shape.values[at]!
  if (!negative) return value
  // 0 - n, for -0 is no integer.
  return typeof value === 'number' ? 0 - value : `-${value}`
}

export function valuesAt(taken: readonly Taken[], shape: Shape): Value[] {
  const values: Value[] = []
  for (const each of taken) values.push(literalAt(each, shape))
  return values
}

export const fixedText = (known: Places, shape: Shape): string =>
  known.fixed.length === 0 ? '' : known.fixed.map((at) => shape.values[at]).join('\u0000')
