/**
 * Rows of `INSERT … VALUES`, as COPY's text format has them.
 *
 *     (1,'it\'s',NULL,_binary '\0'),(2,…)  →  1⇥it's⇥\N⇥\\x00⏎ …
 */
import { ConfigError } from '../../config/config.ts'
import { endOfQuoted } from './statements.ts'

export type ValueKind = 'plain' | 'bytes' | 'bits' | 'boolean' | 'date' | 'instant' | 'enum'
export interface ValueColumn {
  readonly kind: ValueKind
  /** Of bits. */
  readonly length?: number
  /** The server reckons it. */
  readonly isLeftOut?: boolean
}

const UNESCAPED: Readonly<Record<string, string>> = { 0: '\0', n: '\n', r: '\r', t: '\t', b: '\b', Z: '\x1a' }
const COPIED: Readonly<Record<string, string>> = { '\\': '\\\\', '\n': '\\n', '\r': '\\r', '\t': '\\t' }
const NULL = '\\N'

/** `at`: behind VALUES. Every character is a byte. */
export function* rowsOf(text: string, from: number, columns: readonly ValueColumn[]): Generator<string> {
  const blank = /[\s,]*/y
  const token = /\s*(?:(_\w+)\s+)?(?:(NULL|TRUE|FALSE)\b|(0x[0-9a-f]*|[bx]'[^']*')|([-+]?[\d.]+(?:e[-+]?\d+)?)|')/iy
  let at = from
  for (;;) {
    blank.lastIndex = at
    blank.exec(text)
    at = blank.lastIndex
    if (at >= text.length) return
    if (text[at] !== '(') throw new ConfigError(`what follows the values is not understood: ${text.slice(at, at + 30)}`)
    const fields: string[] = []
    for (let i = 0; text[at] !== ')'; i++) {
      token.lastIndex = at + 1
      const found = token.exec(text)
      const column = columns[i]
      if (found === null) throw new ConfigError(`a value is no literal: ${text.slice(at + 1, at + 30)}`)
      if (column === undefined) throw new ConfigError(`a row has more than ${columns.length} values`)
      at = token.lastIndex
      let field: string
      if (found[2] !== undefined) field = wordOf(found[2].toUpperCase())
      else if (found[4] !== undefined) field = fieldOf(found[4], column)
      else if (found[3] !== undefined) field = fieldOf(bytesOf(found[3], column), column)
      else {
        const end = endOfQuoted(text, at - 1)
        field = fieldOf(unescaped(text.slice(at, end - 1)), column, true)
        at = end
      }
      if (column.isLeftOut !== true) fields.push(field)
      while (text[at] === ' ') at++
      if (text[at] !== ',' && text[at] !== ')')
        throw new ConfigError(`a value is no literal: ${text.slice(at, at + 30)}`)
    }
    at++
    yield `${fields.join('\t')}\n`
  }
}

const wordOf = (word: string): string => (word === 'NULL' ? NULL : word === 'TRUE' ? '1' : '0')

const unescaped = (text: string): string =>
  /[\\']/.test(text)
    ? text.replaceAll(/\\([\s\S])|''/g, (_, character: string | undefined) =>
        character === undefined
          ? "'"
          : (UNESCAPED[character] ?? (/[%_]/.test(character) ? `\\${character}` : character)),
      )
    : text

/** 0x4142, x'4142' and b'101' are strings of bytes. */
function bytesOf(literal: string, { kind }: ValueColumn): string {
  const isBits = /^b/i.test(literal)
  const digits = isBits ? literal.slice(2, -1) : literal.replace(/^0x|^x'|'$/gi, '')
  const hex = isBits ? BigInt(`0b${digits || '0'}`).toString(16) : digits
  if (kind === 'plain' && isBits) return String(Number.parseInt(digits, 2))
  return Buffer.from(hex.padStart(hex.length + (hex.length % 2), '0'), 'hex').toString('latin1')
}

function fieldOf(text: string, { kind, length }: ValueColumn, isQuoted = false): string {
  switch (kind) {
    case 'bytes':
      return `\\\\x${Buffer.from(text, 'latin1').toString('hex')}`
    case 'bits': {
      const bits =
        isQuoted || /[^\d]/.test(text) || text.length <= 8
          ? [...Buffer.from(text, 'latin1')].map((byte) => byte.toString(2).padStart(8, '0')).join('')
          : text
      return bits.slice(-length!).padStart(length!, '0')
    }
    case 'date':
    case 'instant':
      // MySQL's nought is no day.
      if (/^0000-00-00|-00(?:-|\b)/.test(text)) return NULL
      return copied(text)
    case 'enum':
      // What was no label when it came.
      return text === '' ? NULL : copied(text)
    case 'boolean':
    case 'plain':
      return copied(text)
  }
}
const copied = (text: string): string =>
  /[\\\n\r\t]/.test(text) ? text.replaceAll(/[\\\n\r\t]/g, (each) => COPIED[each]!) : text
