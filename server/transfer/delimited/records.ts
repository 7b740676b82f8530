/**
 * Records of separated text: fields, some in quotes, on lines that end in any way.
 *
 *     Ann;"said ""no""";3,5        →  ['Ann', 'said "no"', '3,5'] of line 1
 */
import { ConfigError } from '../../config/config.ts'

export interface TextRecord {
  readonly fields: string[]
  /** The places of the fields that stood in quotes. */
  readonly inQuotes: readonly number[]
  /** Where it begins, from 1. */
  readonly line: number
  /** A quote was closed in the middle of a cell on a later line: the lines in between may be rows. */
  readonly hasStrayQuote?: boolean
}

export class RecordReader {
  readonly #separator: string
  #rest = ''
  #line = 1
  constructor(separator: string, line = 1) {
    this.#separator = separator
    this.#line = line
  }

  /** The records that are whole; undefined: the text has ended. */
  *push(text: string | undefined): Generator<TextRecord> {
    const all = this.#rest + (text ?? '')
    let at = 0
    while (at < all.length) {
      const end = this.#endOf(all, at, text === undefined)
      if (end === undefined) break
      const { fields, inQuotes, hasStrayQuote = false, next, lines } = end
      yield { fields, inQuotes, hasStrayQuote, line: this.#line }
      this.#line += lines
      at = next
    }
    this.#rest = all.slice(at)
  }

  #endOf(
    all: string,
    from: number,
    isLast: boolean,
  ): (Omit<TextRecord, 'line'> & { readonly next: number; readonly lines: number }) | undefined {
    const fields: string[] = []
    const inQuotes: number[] = []
    let lines = 1
    let hasStrayQuote = false
    let at = from
    for (;;) {
      let field = all.startsWith(' "', at) ? ' ' : ''
      const cell = at
      const start = at + field.length
      if (all[start] === '"') {
        const quoted = this.#quoted(all, start, isLast)
        if (quoted === undefined) return undefined
        field += quoted.text
        inQuotes.push(fields.length)
        lines += quoted.text.split(/\r\n|\r|\n/).length - 1
        at = quoted.next
      }
      const plain = at
      while (at < all.length && all[at] !== this.#separator && all[at] !== '\n' && all[at] !== '\r') at++
      // As in `"Weird Al" Live`: quotes that do not enclose the cell belong to its text.
      const goesOn = plain > start && all.slice(plain, at).trim() !== ''
      if (goesOn && all[plain - 2] === '\\')
        throw new ConfigError(
          `line ${this.#line}: a quote is written as \\" there; CSV doubles it (""). COPY reads such a file with ESCAPE '\\'`,
        )
      // A line feed may still come after a return.
      if (!isLast && (at >= all.length || (all[at] === '\r' && at + 1 >= all.length))) return undefined
      hasStrayQuote ||= goesOn && /[\r\n]/.test(field)
      fields.push(goesOn ? all.slice(cell, at) : field + all.slice(plain, at))
      if (all[at] === this.#separator) {
        at++
        continue
      }
      return { fields, inQuotes, hasStrayQuote, next: at + (all.startsWith('\r\n', at) ? 2 : 1), lines }
    }
  }

  /** From a quote to behind the one that closes it; undefined when that has not come. */
  #quoted(all: string, from: number, isLast: boolean): { readonly text: string; readonly next: number } | undefined {
    let text = ''
    for (let at = from + 1; ;) {
      const close = all.indexOf('"', at)
      if (close < 0 || (!isLast && close + 1 >= all.length)) {
        if (isLast) throw new ConfigError(`line ${this.#line}: a quote is opened and never closed`)
        return undefined
      }
      text += all.slice(at, close)
      if (all[close + 1] !== '"') return { text, next: close + 1 }
      text += '"'
      at = close + 2
    }
  }
}
