/**
 * A place in the tokens of a body, and what every part of the grammar does with it: look, take, expect, and cut out SQL up to a
 * word that ends it.
 */
import { type SqlError, sqlError } from '../../types/error.ts'
import { lineOf, scan, type Token } from './scan.ts'
import type { Fragment, Name } from './tree.ts'

export class Reader {
  readonly source: string
  readonly #tokens: readonly Token[]
  #next = 0

  constructor(source: string) {
    this.source = source
    this.#tokens = scan(source)
  }

  peek(ahead = 0): Token {
    return this.#tokens[Math.min(this.#next + ahead, this.#tokens.length - 1)]!
  }
  take(): Token {
    const token = this.peek()
    if (token.kind !== 'end') this.#next++
    return token
  }
  get line(): number {
    return lineOf(this.source, this.peek().start)
  }

  /** Whether the next token is this word or sign. */
  is(text: string, ahead = 0): boolean {
    const token = this.peek(ahead)
    return token.text === text && (token.kind === 'word' || token.kind === 'operator')
  }
  /** Takes these words when they come next, one after the other. */
  accept(...words: readonly string[]): boolean {
    if (!words.every((word, i) => this.is(word, i))) return false
    this.#next += words.length
    return true
  }
  expect(...words: readonly string[]): void {
    for (const word of words) if (!this.accept(word)) throw this.unexpected()
  }

  unexpected(token = this.peek()): SqlError {
    if (token.kind === 'end')
      return sqlError('42601', 'syntax error at end of input', { position: this.source.length + 1 })
    return this.error(`syntax error at or near "${this.source.slice(token.start, token.end)}"`, token.start)
  }
  error(message: string, at: number, code = '42601'): SqlError {
    return sqlError(code, message, { position: at + 1 })
  }

  /** Where PostgreSQL tells no place but a line: see `compiling`. */
  near(message: string, line: number): SqlError {
    return sqlError('42601', message, { context: `near line ${line}` })
  }

  get isName(): boolean {
    const { kind } = this.peek()
    return kind === 'word' || kind === 'quoted'
  }
  identifier(): string {
    if (!this.isName) throw this.unexpected()
    return this.take().text
  }
  /** `a`, `a.b`, `$1`. */
  name(): Name {
    const at = this.peek().start
    const path = [this.peek().kind === 'parameter' ? this.take().text : this.identifier()]
    while (this.is('.') && ['word', 'quoted'].includes(this.peek(1).kind)) {
      this.take()
      path.push(this.identifier())
    }
    return { path, at }
  }

  /**
   * SQL up to one of these words or signs outside of parentheses, which is left. `expected`: what is missing when the statement
   * ends before.
   */
  fragment(ends: readonly string[], kind: Fragment['kind'] = 'expression', expected = ends[0]!): Fragment {
    const first = this.peek()
    this.skip(ends, kind, expected)
    const at = first.start
    const last = this.#tokens[this.#next - 1]
    if (last === undefined || last.end <= at) throw this.missing(kind)
    return { text: this.source.slice(at, last.end), at, kind }
  }
  missing(kind: Fragment['kind']): SqlError {
    return this.peek().kind === 'end'
      ? this.unexpected()
      : this.error(`missing ${kind === 'statement' ? 'SQL statement' : 'expression'}`, this.peek().start)
  }
  skip(ends: readonly string[], kind: Fragment['kind'], expected: string): void {
    let depth = 0
    for (;;) {
      const token = this.peek()
      const isSign = token.kind === 'word' || token.kind === 'operator'
      if (depth === 0 && isSign && ends.includes(token.text)) return
      if (token.kind === 'end' || (token.kind === 'operator' && token.text === ';')) {
        if (depth > 0) throw this.error('mismatched parentheses', token.start)
        if (token.kind === 'end' && expected === ';') throw this.unexpected()
        const what = kind === 'statement' ? 'SQL statement' : 'SQL expression'
        throw this.error(`missing "${expected.toUpperCase()}" at end of ${what}`, token.start)
      }
      if (token.kind === 'operator') {
        if (token.text === '(' || token.text === '[') depth++
        else if (token.text === ')' || token.text === ']') depth--
        if (depth < 0) throw this.error('mismatched parentheses', token.start)
      }
      this.take()
    }
  }
}
