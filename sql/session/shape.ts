/** The shape of a simple query: its text without its literals, found without the grammar. lift.ts says what it is for. */
import type { Oid } from '../../storage/keys/brand.ts'
import type { Places, Taken } from '../executor/exchange/loans.ts'
import { OID } from '../types/oids.ts'
import type { Value } from '../types/value.ts'

/** Longer texts are parsed as they are. */
export const TEXT_MAX = 4096
/** But for those with one vector, which may be long. */
const SEARCH_TEXT_MAX = 65_536
const BY_DISTANCE = /<[-=#+]>\s*'/g
const LITERALS_MAX = 64

export interface Shape {
  readonly key: string
  /** Where each literal begins in the text, and its value: a number for plain integers, else its text. */
  readonly starts: readonly number[]
  readonly values: readonly (number | string)[]
  /** Types as the binder gives literals: int4, int8, numeric, or unknown for strings. */
  readonly types: readonly Oid[]
}

const INT4_MAX = 2147483647
const NOT_ASCII = /[^\x00-\x7f]/

/** What stands for a literal in a key: characters that no statement has outside of its literals. */
const INTEGER = '\u0001'
const STRING = '\u0002'

const isDigit = (c: number): boolean => c >= 48 && c <= 57
const isWord = (c: number): boolean =>
  (c >= 97 && c <= 122) || (c >= 65 && c <= 90) || c === 95 || c === 36 || isDigit(c) || c >= 128

/**
 * The text with its literals cut out; undefined when there are none or the text holds something this scanner leaves to the
 * grammar (comments, dollar quotes, escapes, non-ASCII text, several statements).
 */
export function shapeOf(sql: string): Shape | undefined {
  const { length } = sql
  if (length > TEXT_MAX && (length > SEARCH_TEXT_MAX || sql.match(BY_DISTANCE)?.length !== 1)) return undefined
  // The parser's locations count bytes, this scanner characters.
  if (NOT_ASCII.test(sql)) return undefined
  const starts: number[] = []
  const values: (number | string)[] = []
  const types: Oid[] = []
  let key = ''
  let from = 0
  let i = 0
  while (i < length) {
    const c = sql.charCodeAt(i)
    if (isDigit(c)) {
      const start = i
      while (i < length && isDigit(sql.charCodeAt(i))) i++
      const next = i < length ? sql.charCodeAt(i) : 0
      // Decimals, exponents, 0x…: left to the grammar.
      if (next === 46 || isWord(next)) return undefined
      if (i - start > 9 && Number(sql.slice(start, i)) > INT4_MAX) return undefined
      key += sql.slice(from, start)
      key += INTEGER
      starts.push(start)
      values.push(integerAt(sql, start, i))
      types.push(OID.int4)
      from = i
    } else if (c === 39) {
      const start = i++
      for (;;) {
        const end = sql.indexOf("'", i)
        if (end < 0) return undefined
        i = end + 1
        if (sql.charCodeAt(i) !== 39) break
        i++
      }
      key += sql.slice(from, start)
      key += STRING
      starts.push(start)
      values.push(sql.slice(start + 1, i - 1).replaceAll("''", "'"))
      types.push(OID.unknown)
      from = i
    } else if (isWord(c)) {
      if (c === 36 || c >= 128) return undefined
      const start = i
      while (i < length && isWord(sql.charCodeAt(i))) i++
      // E'…', B'…', X'…', U&'…', N'…' are other kinds of literal.
      if (i - start === 1 && (sql.charCodeAt(i) === 39 || sql.charCodeAt(i) === 38)) return undefined
    } else if (c === 34) {
      const end = sql.indexOf('"', i + 1)
      if (end < 0) return undefined
      i = end + 1
    } else {
      if (c === 45 && sql.charCodeAt(i + 1) === 45) return undefined
      if (c === 47 && sql.charCodeAt(i + 1) === 42) return undefined
      if (c === 46 && isDigit(sql.charCodeAt(i + 1))) return undefined
      if (c === 59 && i < length - 1 && sql.slice(i + 1).trim() !== '') return undefined
      i++
    }
    if (starts.length > LITERALS_MAX) return undefined
  }
  if (starts.length === 0) return undefined
  key += sql.slice(from)
  return key.length > TEXT_MAX ? undefined : { key, starts, values, types }
}

function integerAt(sql: string, start: number, end: number): number {
  let n = 0
  for (let i = start; i < end; i++) n = n * 10 + sql.charCodeAt(i) - 48
  return n
}

/** 0 - n, for -0 is no integer. */
export function literalAt({ at, negative }: Taken, shape: Shape): number | string {
  const value = shape.values[at]!
  return negative && typeof value === 'number' ? 0 - value : value
}

export function valuesAt(taken: readonly Taken[], shape: Shape): Value[] {
  const values: Value[] = []
  for (const each of taken) values.push(literalAt(each, shape))
  return values
}

export const fixedText = (known: Places, shape: Shape): string =>
  known.fixed.length === 0 ? '' : known.fixed.map((at) => shape.values[at]).join('\u0000')
