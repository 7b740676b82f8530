/**
 * Rows of `INSERT … VALUES`, as COPY's text format has them.
 *
 *     (1,'it\'s',NULL,_binary '\0'),(2,…)  →  1⇥it's⇥\N⇥\\x00⏎ …
 */
import { ConfigError } from '../../config/config.ts'
import { endOfQuoted, fromLatin1 } from './statements.ts'

export type ValueKind =
  'plain' | 'number' | 'year' | 'time' | 'set' | 'bytes' | 'bits' | 'vector' | 'boolean' | 'date' | 'instant' | 'enum'
export interface ValueColumn {
  readonly name: string
  readonly kind: ValueKind
  /** Of bits, and of bytes that are padded. */
  readonly length?: number
  /** Of an enum or a set. */
  readonly labels?: readonly string[]
  /** The server reckons it. */
  readonly isLeftOut?: boolean
  /** The strings that are given for it are in latin1, unless it holds bytes or bits. */
  readonly isLatin1?: boolean
}

const UNESCAPED: Readonly<Record<string, string>> = { 0: '\0', n: '\n', r: '\r', t: '\t', b: '\b', Z: '\x1a' }
const COPIED: Readonly<Record<string, string>> = { '\\': '\\\\', '\n': '\\n', '\r': '\\r', '\t': '\\t' }
const BINARY: ReadonlySet<ValueKind> = new Set(['bytes', 'bits', 'vector'])
const NULL = '\\N'
/** Tabs and line ends come before it. */
const BLANK = 0x20

const LITERAL = /\s*(?:_\w+\s*)?(?:(NULL|TRUE|FALSE)\b|(0x[0-9a-f]*|[bx]'[^']*')|([-+]?[\d.]+(?:e[-+]?\d+)?)|')/iy

/** Called with a remark on a value that is not stored as it was. */
type Tell = (remark: string) => void

/** `from`: behind VALUES. Every character is a byte. */
export function* rowsOf(text: string, from: number, columns: readonly ValueColumn[], tell: Tell): Generator<string> {
  const blank = /[\s,]*/y
  let at = from
  for (;;) {
    blank.lastIndex = at
    blank.exec(text)
    at = blank.lastIndex
    if (at >= text.length) return
    if (text[at] !== '(') throw new ConfigError(`what follows the values is not understood: ${text.slice(at, at + 30)}`)
    const fields: string[] = []
    for (let i = 0; text[at] !== ')'; i++) {
      const column = columns[i]
      if (column === undefined) throw new ConfigError(`a row has more than ${columns.length} values`)
      const found = literalAt(text, at + 1, column, tell)
      if (found === undefined) throw new ConfigError(`a value is no literal: ${text.slice(at + 1, at + 30)}`)
      at = found.end
      if (column.isLeftOut !== true) fields.push(found.value === null ? NULL : copied(found.value))
      while (text.charCodeAt(at) <= BLANK) at++
      if (text[at] !== ',' && text[at] !== ')')
        throw new ConfigError(`a value is no literal: ${text.slice(at, at + 30)}`)
    }
    at++
    yield `${fields.join('\t')}\n`
  }
}

/** The literal that stands at `at`, as input for the column's type. */
export function literalAt(
  text: string,
  at: number,
  column: ValueColumn,
  tell: Tell,
): { readonly value: string | null; readonly end: number } | undefined {
  LITERAL.lastIndex = at
  const found = LITERAL.exec(text)
  if (found === null) return undefined
  const [, word, bytes, digits] = found
  let end = LITERAL.lastIndex
  let given: string
  if (word?.toUpperCase() === 'NULL') return { value: null, end }
  if (word !== undefined) given = numberOf(word.toUpperCase() === 'TRUE' ? '1' : '0', column)
  else if (digits !== undefined) given = numberOf(digits, column)
  else if (bytes !== undefined) given = bytesOf(bytes, column)
  else {
    end = endOfQuoted(text, end - 1)
    given = unescaped(text.slice(LITERAL.lastIndex, end - 1))
    if (column.isLatin1 === true && !BINARY.has(column.kind)) given = fromLatin1(given)
  }
  return { value: inputOf(given, column, tell), end }
}

export const unescaped = (text: string): string =>
  /[\\']/.test(text)
    ? text.replaceAll(/\\([\s\S])|''/g, (_, character: string | undefined) =>
        character === undefined
          ? "'"
          : (UNESCAPED[character] ?? (/[%_]/.test(character) ? `\\${character}` : character)),
      )
    : text

/** The string that a number stands for in this column. */
function numberOf(digits: string, { kind, labels }: ValueColumn): string {
  if (kind === 'bits') return fromHex(BigInt.asUintN(64, BigInt(digits)).toString(16))
  if (kind === 'enum') return labels![Number(digits) - 1] ?? ''
  if (kind === 'set') return labels!.filter((_, i) => (BigInt(digits) >> BigInt(i)) & 1n).join(',')
  return kind === 'year' && Number(digits) === 0 ? '0000' : digits
}

/** 0x4142, x'4142' and b'101' are strings of bytes, or numbers where one is expected. */
function bytesOf(literal: string, { kind }: ValueColumn): string {
  const isBits = /^b/i.test(literal)
  const digits = isBits ? literal.slice(2, -1) : literal.replace(/^0x|^x'|'$/gi, '')
  const hex = isBits ? BigInt(`0b${digits || '0'}`).toString(16) : digits
  return kind === 'number' || kind === 'boolean' || kind === 'year' ? String(BigInt(`0x0${hex}`)) : fromHex(hex)
}

const fromHex = (hex: string): string =>
  Buffer.from(hex.padStart(hex.length + (hex.length % 2), '0'), 'hex').toString('latin1')

function inputOf(text: string, { name, kind, length = 0, labels }: ValueColumn, tell: Tell): string | null {
  switch (kind) {
    case 'bytes':
      return `\\x${Buffer.from(text.padEnd(length, '\0'), 'latin1').toString('hex')}`
    case 'bits':
      return BigInt(`0x0${Buffer.from(text, 'latin1').toString('hex')}`)
        .toString(2)
        .padStart(length, '0')
        .slice(-length) // Some tools write a bit as '0' or '1'.
    case 'vector': {
      const bytes = Buffer.from(text, 'latin1')
      if (bytes.length % 4 !== 0) throw new ConfigError(`a value of ${name} is no vector: it has ${bytes.length} bytes`)
      return `[${Array.from({ length: bytes.length / 4 }, (_, i) => bytes.readFloatLE(4 * i))}]`
    }
    case 'date':
    case 'instant':
      // The year comes first, even when it has two digits.
      if (!/^\d+-(?:00|\d+-00)/.test(text)) return text.replace(/^\d\d(?=[-/.])/, fullYear)
      tell(`dates of ${name} with a zero month or day became NULL`)
      return null
    case 'enum':
      // What was no label when it came.
      if (text !== '' || labels!.includes('')) return text
      tell(`empty values of the enum ${name} became NULL`)
      return null
    case 'year':
      return text.replace(/^\d\d?$/, fullYear)
    case 'time':
      // The sign before days is that of their hours too.
      if (/^-?\d+ \d/.test(text))
        return text
          .replace(/(\d+) (\d+):?/, (_, days, hours) => `${24 * Number(days) + Number(hours)}:`)
          .replace(/:$/, ':00')
      // 1230 is 00:12:30, not so many seconds.
      return text.replace(/(?<=^-?)\d+(?=\.|$)/, (digits) => digits.padStart(6, '0').replace(/(..)(..)$/, ':$1:$2'))
    case 'boolean':
    case 'number':
    case 'set':
    case 'plain':
      return text
  }
}

const fullYear = (digits: string): string => String(Number(digits) + (Number(digits) < 70 ? 2000 : 1900))
const copied = (text: string): string =>
  /[\\\n\r\t]/.test(text) ? text.replaceAll(/[\\\n\r\t]/g, (each) => COPIED[each]!) : text
