/**
 * A regular expression's text as tokens. What a character means depends on where it stands (in brackets, in a {bound}) and
 * on the flavor: advanced, extended, basic or literal. The reader is always one token ahead of the parser, so that of two
 * mistakes the one is reported that PostgreSQL reports.
 * Source: PostgreSQL manual, "POSIX Regular Expressions"; Henry Spencer's re_syntax(n).
 */

import { type SqlError, sqlError } from '../error.ts'
import { charactersOf } from './chars.ts'
import { CLASSES } from './regex-characters.ts'

export interface RegexFlags {
  readonly flavor: 'advanced' | 'extended' | 'basic' | 'literal'
  readonly ignoreCase: boolean
  /** `.` and [^…] do not match newline. */
  readonly newlineStops: boolean
  /** ^ and $ match at line ends. */
  readonly newlineAnchors: boolean
  /** Blanks and #comments between tokens mean nothing. */
  readonly expanded: boolean
}

export type Token =
  /** A character that stands for itself. */
  | { readonly kind: 'character'; readonly point: number }
  /** \d and in brackets [:digit:]'s escape; \D is negative. */
  | { readonly kind: 'class'; readonly name: string; readonly negative: boolean }
  | { readonly kind: '*' | '+' | '?' | '}'; readonly greedy: boolean }
  | { readonly kind: '(' | '['; readonly plain: boolean }
  | { readonly kind: 'look'; readonly behind: boolean; readonly negative: boolean }
  | { readonly kind: 'reference'; readonly group: number }
  | { readonly kind: 'digit'; readonly value: number }
  | { readonly kind: '.' | '|' | ')' | ']' | '{' | ',' | '-' | 'end' }
  /** Places between characters: \A \Z ^ $ \m \M \y \Y */
  | { readonly kind: 'border'; readonly at: Border }
  /** [.name.], [=name=] and [:name:] inside brackets. */
  | { readonly kind: 'named'; readonly mark: '.' | '=' | ':'; readonly name: string }

export type Border =
  'text begins' | 'text ends' | 'line begins' | 'line ends' | 'word begins' | 'word ends' | 'word edge' | 'no word edge'

export const invalid = (what: string): SqlError => sqlError('2201B', `invalid regular expression: ${what}`)

const ESCAPED_BORDERS: Readonly<Record<string, Border>> = {
  A: 'text begins',
  Z: 'text ends',
  m: 'word begins',
  M: 'word ends',
  y: 'word edge',
  Y: 'no word edge',
}
const ESCAPED_CLASSES: Readonly<Record<string, string>> = { d: 'digit', s: 'space', w: 'word' }
const ESCAPED_CHARACTERS: Readonly<Record<string, number>> = {
  a: 7,
  b: 8,
  B: 92,
  e: 27,
  f: 12,
  n: 10,
  r: 13,
  t: 9,
  v: 11,
}
const POINT_MAX = 0x7ffffffe // PostgreSQL's limit; what is no character matches nothing
const LENGTH_MAX = 4_000_000 // the text is taken apart at once, and nothing interrupts that

type Place = 'expression' | 'bound' | 'brackets'

export class TokenReader {
  readonly #source: readonly string[]
  readonly flags: RegexFlags
  #at = 0
  #place: Place = 'expression'
  /** While the next token is read, the one before it; 'end' before the first. */
  current: Token = { kind: 'end' }
  /** Groups that were opened so far: \12 is a group's reference only when there are twelve. The parser counts them. */
  groups = 0

  constructor(text: string, given: RegexFlags) {
    if (text.length > LENGTH_MAX) throw invalid('regular expression is too complex')
    this.#source = charactersOf(text)
    this.flags = this.#prefixes(given)
    this.current = this.#read()
  }

  next(): void {
    this.current = this.#read()
  }

  #peek(offset = 0): string | undefined {
    return this.#source[this.#at + offset]
  }
  #eat(text: string): boolean {
    for (let i = 0; i < text.length; i++) if (this.#source[this.#at + i] !== text[i]) return false
    this.#at += text.length
    return true
  }

  /** ***: and ***= and, before an advanced expression, (?flags). */
  #prefixes(given: RegexFlags): RegexFlags {
    let flags = given
    if (flags.flavor === 'literal') {
      if (flags.expanded || flags.newlineStops || flags.newlineAnchors)
        throw invalid('invalid argument to regex function')
      return flags
    }
    if (this.#source.length >= 4 && this.#eat('***')) {
      const kind = this.#source[this.#at++]
      if (kind === '?') throw invalid('invalid regexp (reg version 0.8)')
      if (kind === '=') return { ...LITERAL, ignoreCase: flags.ignoreCase }
      if (kind !== ':') throw invalid('quantifier operand invalid')
      flags = { ...flags, flavor: 'advanced' }
    }
    if (flags.flavor !== 'advanced' || !/^\(\?[A-Za-z]$/.test(this.#source.slice(this.#at, this.#at + 3).join(''))) {
      return flags
    }
    for (this.#at += 2; /^[A-Za-z]$/.test(this.#peek() ?? ''); this.#at++) {
      const changed = withFlag(flags, this.#peek()!)
      if (changed === undefined) throw invalid('invalid embedded option')
      flags = changed
    }
    if (!this.#eat(')')) throw invalid('invalid embedded option')
    return flags.flavor === 'literal' ? { ...LITERAL, ignoreCase: flags.ignoreCase } : flags
  }

  #read(): Token {
    for (;;) {
      if (this.flags.expanded && this.#place !== 'brackets') this.#skipBlanks()
      const c = this.#peek()
      if (c === undefined) {
        if (this.#place === 'bound') throw invalid('braces {} not balanced')
        if (this.#place === 'brackets') throw invalid('brackets [] not balanced')
        return { kind: 'end' }
      }
      if (this.#place === 'bound') return this.#bound()
      if (this.#place === 'brackets') return this.#member()
      this.#at++
      if (this.flags.flavor === 'literal') return character(c)
      if (this.flags.flavor === 'basic') return this.#basic(c)
      if (this.flags.flavor === 'advanced' && c === '(' && this.#eat('?#')) {
        while (this.#at < this.#source.length && !this.#eat(')')) this.#at++
        continue
      }
      return this.#extended(c)
    }
  }

  #skipBlanks(): void {
    for (;;) {
      while (/^[\t-\r ]$/.test(this.#peek() ?? '')) this.#at++
      if (this.#peek() !== '#') return
      while (this.#peek() !== undefined && this.#peek() !== '\n') this.#at++
    }
  }

  #bound(): Token {
    const c = this.#source[this.#at++]!
    if (/^[0-9]$/.test(c)) return { kind: 'digit', value: Number(c) }
    if (c === ',') return { kind: ',' }
    if (this.flags.flavor === 'basic' ? c !== '\\' || !this.#eat('}') : c !== '}') {
      throw invalid('invalid repetition count(s)')
    }
    this.#place = 'expression'
    return { kind: '}', greedy: this.#isGreedy() }
  }

  #isGreedy(): boolean {
    return !(this.flags.flavor === 'advanced' && this.#eat('?'))
  }

  #member(): Token {
    const c = this.#source[this.#at++]!
    const isFirst = this.current.kind === '['
    if (c === ']') {
      if (isFirst) return character(c)
      this.#place = 'expression'
      return { kind: ']' }
    }
    if (c === '-') return isFirst || this.#peek() === ']' ? character(c) : { kind: '-' }
    if (c === '[') {
      const mark = this.#peek()
      if (mark === undefined) throw invalid('brackets [] not balanced')
      return mark === '.' || mark === '=' || mark === ':' ? this.#named(mark) : character(c)
    }
    if (c !== '\\' || this.flags.flavor !== 'advanced') return character(c)
    const token = this.#escape()
    if (token.kind !== 'character' && token.kind !== 'class') throw invalid('invalid escape \\ sequence')
    return token
  }

  #named(mark: '.' | '=' | ':'): Token {
    this.#at++
    let name = ''
    while (!this.#eat(`${mark}]`)) {
      if (this.#peek() === undefined) throw invalid('brackets [] not balanced')
      name += this.#source[this.#at++]
    }
    return { kind: 'named', mark, name }
  }

  #brackets(): Token {
    if (this.#eat('[:<:]]')) return { kind: 'border', at: 'word begins' }
    if (this.#eat('[:>:]]')) return { kind: 'border', at: 'word ends' }
    this.#place = 'brackets'
    return { kind: '[', plain: !this.#eat('^') }
  }

  #extended(c: string): Token {
    switch (c) {
      case '|':
      case '.':
      case ')':
        return { kind: c }
      case '*':
      case '+':
      case '?':
        return { kind: c, greedy: this.#isGreedy() }
      case '{':
        if (this.flags.expanded) this.#skipBlanks()
        if (!/^[0-9]$/.test(this.#peek() ?? '')) return character(c)
        this.#place = 'bound'
        return { kind: '{' }
      case '(':
        return this.flags.flavor === 'advanced' && this.#eat('?') ? this.#special() : { kind: '(', plain: false }
      case '[':
        return this.#brackets()
      case '^':
        return { kind: 'border', at: this.flags.newlineAnchors ? 'line begins' : 'text begins' }
      case '$':
        return { kind: 'border', at: this.flags.newlineAnchors ? 'line ends' : 'text ends' }
      case '\\':
        if (this.#peek() === undefined) throw invalid('invalid escape \\ sequence')
        return this.flags.flavor === 'advanced' ? this.#escape() : character(this.#source[this.#at++]!)
      default:
        return character(c)
    }
  }

  /** What follows (? */
  #special(): Token {
    if (this.#eat(':')) return { kind: '(', plain: true }
    const behind = this.#eat('<')
    if (this.#eat('=')) return { kind: 'look', behind, negative: false }
    if (this.#eat('!')) return { kind: 'look', behind, negative: true }
    throw invalid('quantifier operand invalid')
  }

  #basic(c: string): Token {
    const before = this.current
    const isFirst = before.kind === 'end' || before.kind === '('
    switch (c) {
      case '*':
        if (isFirst || (before.kind === 'border' && / begins$/.test(before.at))) return character(c)
        return { kind: '*', greedy: true }
      case '[':
        return this.#brackets()
      case '.':
        return { kind: '.' }
      case '^':
        if (!isFirst) return character(c)
        return { kind: 'border', at: this.flags.newlineAnchors ? 'line begins' : 'text begins' }
      case '$':
        if (this.flags.expanded) this.#skipBlanks()
        if (this.#peek() !== undefined && !(this.#peek() === '\\' && this.#peek(1) === ')')) return character(c)
        return { kind: 'border', at: this.flags.newlineAnchors ? 'line ends' : 'text ends' }
      case '\\':
        return this.#basicEscape()
      default:
        return character(c)
    }
  }

  #basicEscape(): Token {
    const c = this.#source[this.#at++]
    if (c === undefined) throw invalid('invalid escape \\ sequence')
    if (c === '{') {
      this.#place = 'bound'
      return { kind: '{' }
    }
    if (c === '(') return { kind: '(', plain: false }
    if (c === ')') return { kind: ')' }
    if (c === '<') return { kind: 'border', at: 'word begins' }
    if (c === '>') return { kind: 'border', at: 'word ends' }
    return /^[1-9]$/.test(c) ? { kind: 'reference', group: Number(c) } : character(c)
  }

  /** What follows a backslash in an advanced expression. */
  #escape(): Token {
    const c = this.#source[this.#at++]
    if (c === undefined) throw invalid('invalid escape \\ sequence')
    if (!/^[A-Za-z0-9]$/.test(c)) return character(c)
    const border = ESCAPED_BORDERS[c]
    if (border !== undefined) return { kind: 'border', at: border }
    const name = ESCAPED_CLASSES[c.toLowerCase()]
    if (name !== undefined) return { kind: 'class', name, negative: c !== c.toLowerCase() }
    const point = ESCAPED_CHARACTERS[c]
    if (point !== undefined) return { kind: 'character', point }
    if (c === 'c') {
      const letter = this.#source[this.#at++]
      if (letter === undefined) throw invalid('invalid escape \\ sequence')
      return { kind: 'character', point: letter.codePointAt(0)! & 0x1f }
    }
    if (c === 'x') return this.#number(16, 1, 255)
    if (c === 'u') return this.#number(16, 4, 4)
    if (c === 'U') return this.#number(16, 8, 8)
    if (/^[0-9]$/.test(c)) return this.#digits()
    throw invalid('invalid escape \\ sequence')
  }

  #number(base: 8 | 16, least: number, most: number): Token & { kind: 'character' } {
    const digit = base === 8 ? /^[0-7]$/ : /^[0-9a-fA-F]$/
    let digits = ''
    while (digits.length < most && digit.test(this.#peek() ?? '')) digits += this.#source[this.#at++]
    const point = Number.parseInt(digits, base)
    if (digits.length < least || point > POINT_MAX) throw invalid('invalid escape \\ sequence')
    return { kind: 'character', point }
  }

  /** \1 is a group; \12 one when there are so many, else octal; \0 and \012 are octal. */
  #digits(): Token {
    const begin = this.#at - 1
    if (this.#source[begin] !== '0') {
      while (/^[0-9]$/.test(this.#peek() ?? '')) this.#at++
      const group = Number(this.#source.slice(begin, this.#at).join(''))
      if (this.#at === begin + 1 || group <= this.groups) return { kind: 'reference', group }
    }
    this.#at = begin
    const { point } = this.#number(8, 1, 3)
    if (point <= 0xff) return { kind: 'character', point }
    this.#at--
    return { kind: 'character', point: point >> 3 }
  }
}

const character = (c: string): Token => ({ kind: 'character', point: c.codePointAt(0)! })

export const ADVANCED: RegexFlags = {
  flavor: 'advanced',
  ignoreCase: false,
  newlineStops: false,
  newlineAnchors: false,
  expanded: false,
}
const LITERAL: RegexFlags = { ...ADVANCED, flavor: 'literal' }

/** A letter of a flags argument or of an embedded (?flags); undefined when there is no such flag. `g` is the caller's. */
export function withFlag(flags: RegexFlags, letter: string): RegexFlags | undefined {
  switch (letter) {
    case 'b':
      return { ...flags, flavor: 'basic' }
    case 'e':
      return { ...flags, flavor: 'extended' }
    case 'q':
      return { ...flags, flavor: 'literal' }
    case 'c':
      return { ...flags, ignoreCase: false }
    case 'i':
      return { ...flags, ignoreCase: true }
    case 'm':
    case 'n':
      return { ...flags, newlineStops: true, newlineAnchors: true }
    case 'p':
      return { ...flags, newlineStops: true, newlineAnchors: false }
    case 's':
      return { ...flags, newlineStops: false, newlineAnchors: false }
    case 't':
      return { ...flags, expanded: false }
    case 'w':
      return { ...flags, newlineStops: false, newlineAnchors: true }
    case 'x':
      return { ...flags, expanded: true }
    default:
      return undefined
  }
}

/** The name of a class in brackets, [:alpha:]. */
export const classNamed = (name: string): string => {
  if (!Object.hasOwn(CLASSES, name)) throw invalid('invalid character class')
  return name
}
