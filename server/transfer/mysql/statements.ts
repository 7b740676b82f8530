/**
 * Cuts a dump of MySQL or MariaDB into statements. Each character of the text is a byte of the file: what is text and what is not
 * only the columns' types tell.
 */
import buffer from 'node:buffer'
import { bytesOf } from '../file-bytes.ts'

export interface DumpStatement {
  readonly text: string
  /** Where it begins, from 1. */
  readonly line: number
}

export const IN_QUOTES = /'(?:[^'\\]|\\[\s\S]|'')*'|"(?:[^"\\]|\\[\s\S]|"")*"|`(?:[^`]|``)*`/g
const COMMENT = new RegExp(String.raw`(${IN_QUOTES.source})|/\*[\s\S]*?\*/|(?:--(?=\s)|#).*`, 'g')

export const utf8 = (text: string): string => Buffer.from(text, 'latin1').toString()
export const isUtf8 = (text: string): boolean => buffer.isUtf8(Buffer.from(text, 'latin1'))
/** MySQL's latin1 is windows-1252. */
const LATIN1 = new TextDecoder('windows-1252')
/** The same text in the bytes of UTF-8. */
export const fromLatin1 = (text: string): string =>
  Buffer.from(LATIN1.decode(Buffer.from(text, 'latin1'))).toString('latin1')
export const unquoted = (name: string): string =>
  name.startsWith('`') ? name.slice(1, -1).replaceAll('``', '`') : name
export const uncommented = (text: string): string => text.replaceAll(COMMENT, (_, inQuotes?: string) => inQuotes ?? ' ')

const VERSION_MARK = new RegExp(String.raw`(${IN_QUOTES.source})|/\*M?!\d*\s?|\s*\*/`, 'g')
/** Statements that only some versions run stand in comments. */
export const opened = (text: string): string =>
  text.startsWith('/*') ? text.replaceAll(VERSION_MARK, (_, inQuotes?: string) => inQuotes ?? ' ').trim() : text

const PIECE_BYTES = 4 << 20
const DELIMITER_LINE = /^\s*DELIMITER\s+(\S+)[^\n]*(?:\n|$)/i

export async function* statementsOf(path: string, read: (bytes: number) => void): AsyncGenerator<DumpStatement> {
  const cutter = new Cutter()
  for await (const piece of bytesOf(path, read, PIECE_BYTES)) {
    yield* cutter.push(piece.toString('latin1'), false)
  }
  yield* cutter.push('', true)
}

class Cutter {
  #rest = ''
  #line = 1
  #delimiter = ';'

  #past(all: string, length: number): string {
    for (let at = all.indexOf('\n'); at >= 0 && at < length; at = all.indexOf('\n', at + 1)) this.#line++
    return all.slice(length)
  }

  *push(text: string, isLast: boolean): Generator<DumpStatement> {
    let all = this.#rest + text
    for (;;) {
      all = this.#skip(all)
      const said = DELIMITER_LINE.exec(all)
      if (said !== null) {
        if (!isLast && !said[0].endsWith('\n')) break
        this.#delimiter = said[1]!
        all = this.#past(all, said[0].length)
        continue
      }
      const end = this.#endOf(all, isLast)
      if (end === undefined) break
      const statement = all.slice(0, end).trim()
      if (statement !== '') yield { text: statement, line: this.#line }
      all = this.#past(all, Math.min(end + this.#delimiter.length, all.length))
      if (all === '') break
    }
    this.#rest = all
  }

  /** Blanks, byte order marks and comments before a statement; those that servers run are none. */
  #skip(text: string): string {
    let all = text
    for (;;) {
      const found = /^(?:\s+|\xef\xbb\xbf|(?:--(?=[\s-])|#)[^\n]*\n|\/\*(?!M?!(?!\d+\\-))[\s\S]*?\*\/)/.exec(all)
      if (found === null) return all
      all = this.#past(all, found[0].length)
    }
  }

  /** Where the delimiter stands that ends the statement; undefined: it has not come. */
  #endOf(all: string, isLast: boolean): number | undefined {
    const delimiterStart = this.#delimiter.charCodeAt(0).toString(16).padStart(2, '0')
    const special = new RegExp(`['"\`/*#\\x${delimiterStart}-]`, 'g')
    // A comment that servers run has strings and comments of its own.
    let isInRunComment = false
    for (let at = 0; at < all.length;) {
      if (!isInRunComment && all.startsWith(this.#delimiter, at)) return at
      const character = all[at]!
      if (character === "'" || character === '"' || character === '`') at = endOfQuoted(all, at)
      else if (isInRunComment ? all.startsWith('*/', at) : all.startsWith('/*!', at) || all.startsWith('/*M!', at)) {
        isInRunComment = !isInRunComment
        at += 2
      } else if (all.startsWith('/*', at)) at = after(all, '*/', at + 2)
      else if (character === '#' || /^--\s/.test(all.slice(at, at + 3))) {
        const end = after(all, '\n', at)
        // A trigger's body may end with a comment.
        const closing = isInRunComment ? all.slice(at, end).indexOf(`*/${this.#delimiter}`) : -1
        at = closing < 0 ? end : at + closing
      } else {
        special.lastIndex = at + 1
        at = special.exec(all)?.index ?? all.length
      }
    }
    return isLast && all !== '' ? all.length : undefined
  }
}

const after = (all: string, what: string, from: number): number => {
  const found = all.indexOf(what, from)
  return found < 0 ? all.length : found + what.length
}

/** Behind the closing quote, or the text's length. */
export function endOfQuoted(all: string, from: number): number {
  const quote = all[from]!
  for (let at = from + 1; at < all.length; at++) {
    if (all[at] === '\\' && quote !== '`') at++
    else if (all[at] === quote) {
      if (all[at + 1] !== quote) return at + 1
      at++
    }
  }
  return all.length
}
