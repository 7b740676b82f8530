/**
 * hstore as text: `key => value` between commas. What stands in quotes may hold anything, a backslash takes the next character
 * as it is, and only NULL without quotes is no value.
 *
 *     a=>1, "b c" => "d\"e", f=>NULL          "a"=>"1", "f"=>NULL, "b c"=>"d\"e"
 */
import { passNode } from '../deadline.ts'
import { type SqlError, sqlError } from '../error.ts'
import { withMarksEscaped } from '../text/long.ts'

/** Keys in jsonb's order: by length, then by bytes. */
export type Pairs = ReadonlyMap<string, string | null>

/** In the order they were written. */
export const readPairs = (text: string): (readonly [string, string | null])[] => new Reader(text).pairs()

const quote = (text: string): string => `"${/["\\]/.test(text) ? withMarksEscaped(text) : text}"`
export const printPairs = (pairs: Pairs): string =>
  [...pairs].map(([key, value]) => `${quote(key)}=>${value === null ? 'NULL' : quote(value)}`).join(', ')

const BLANK = /[ \t-\r]/

class Reader {
  readonly #text: string
  #at = 0

  constructor(text: string) {
    this.#text = text
  }

  pairs(): (readonly [string, string | null])[] {
    const pairs: (readonly [string, string | null])[] = []
    while (this.#skipBlanks() !== undefined) {
      const key = this.#word('=')
      this.#skipBlanks()
      this.#take('=')
      this.#take('>')
      const isQuoted = this.#skipBlanks() === '"'
      const value = this.#word(',')
      pairs.push([key, !isQuoted && /^null$/i.test(value) ? null : value])
      if (this.#skipBlanks() !== undefined) this.#take(',')
    }
    return pairs
  }

  /** One begins here; without quotes it goes on to a blank or to `end`. */
  #word(end: '=' | ','): string {
    if (this.#next === '"') return this.#quoted()
    if (end === '=' && this.#next === end) throw this.#unexpected()
    let word = this.#character()
    while (this.#next !== undefined && this.#next !== end && !BLANK.test(this.#next)) word += this.#character()
    return word
  }

  #quoted(): string {
    this.#at++
    let word = ''
    while (this.#next !== '"') word += this.#character()
    this.#at++
    return word
  }

  #character(): string {
    passNode()
    if (this.#next === '\\') this.#at++
    const character = this.#next
    if (character === undefined) throw endedEarly()
    this.#at++
    return character
  }

  #skipBlanks(): string | undefined {
    while (this.#next !== undefined && BLANK.test(this.#next)) this.#at++
    return this.#next
  }
  #take(sign: string): void {
    if (this.#next === undefined) throw endedEarly()
    if (this.#next !== sign) throw this.#unexpected()
    this.#at++
  }
  get #next(): string | undefined {
    return this.#text[this.#at]
  }
  #unexpected(): SqlError {
    const character = String.fromCodePoint(this.#text.codePointAt(this.#at)!)
    const position = Buffer.byteLength(this.#text.slice(0, this.#at))
    return sqlError('XX000', `Syntax error near "${character}" at position ${position}`)
  }
}

const endedEarly = (): SqlError => sqlError('XX000', 'Unexpected end of string')
