/**
 * Indexes of terms: a value gives any number of terms (an array's elements, a document's words, a text's trigrams), and each
 * of them is an entry that leads to the row. What an operator asks for becomes a search over terms:
 *
 *     tags = {red,blue}         entries   red → row, blue → row
 *     tags @> {red,blue}        search    red and blue
 *     tags && {red,green}       search    red or green
 *
 * A search may find too many rows, never too few: the condition itself is asked of every row that it finds. An operator class
 * is one record of two functions; which operators it serves is PostgreSQL's pg_amop, and which strategy numbers they have.
 */
import { createHash } from 'node:crypto'
import type { Key } from '../../../storage/keys/brand.ts'
import { createKeyEncoder, type OrderedEncoder } from '../../../storage/keys/encode.ts'
import { successor } from '../../../storage/keys/map.ts'
import type { Settings } from '../../types/settings.ts'
import type { Type } from '../../types/type.ts'
import type { Value } from '../../types/value.ts'

/** Bytes as a latin1 string; no term is the beginning of another. */
export type Term = string

export type Search =
  /** Every row may match, also one without terms. */
  | { readonly kind: 'all' }
  | { readonly kind: 'none' }
  | { readonly kind: 'term'; readonly term: Term }
  /** Terms from `from` on and before `to`. */
  | { readonly kind: 'span'; readonly from: Term; readonly to: Term }
  /** Any of `count` searches (spans.ts), each among the terms that begin with `label` and the byte of its number. */
  | { readonly kind: 'levels'; readonly label: string; readonly count: number; at(level: number): Search }
  | { readonly kind: 'and' | 'or'; readonly parts: readonly Search[] }
  /** At least so many of these. */
  | { readonly kind: 'some'; readonly count: number; readonly parts: readonly Search[] }

/** What an operator class does for one column of an index. Neither function is given NULL: no operator here is true of it. */
export interface TermClass {
  /** A value has many terms, which it shares with other rows. */
  readonly manyTerms?: true
  /** What entries a row's value gives; a term may come more than once. */
  terms(value: Value): readonly Term[]
  /** Which rows `column operator query` may hold for; `strategy`: the operator's number in its family. */
  search(strategy: number, query: Value, settings: Settings): Search
  /** For orders by distance: ever wider searches, each of which finds all rows that are nearer to `origin` than `within`. */
  surroundings?(origin: Value): Iterable<{ readonly search: Search; readonly within: number }>
}

export const ALL: Search = { kind: 'all' }
export const NONE: Search = { kind: 'none' }
export const term = (bytes: Term): Search => ({ kind: 'term', term: bytes })

/** Without parts every row does. */
export function allOf(parts: readonly Search[]): Search {
  if (parts.some((part) => part.kind === 'none')) return NONE
  const asked = parts.filter((part) => part.kind !== 'all')
  return asked.length === 0 ? ALL : asked.length === 1 ? asked[0]! : { kind: 'and', parts: asked }
}
/** Without parts no row does. */
export function anyOf(parts: readonly Search[]): Search {
  if (parts.some((part) => part.kind === 'all')) return ALL
  const asked = parts.filter((part) => part.kind !== 'none')
  return asked.length === 0 ? NONE : asked.length === 1 ? asked[0]! : { kind: 'or', parts: asked }
}

/** An entry says in one byte how long its term is. */
const TERM_BYTES_MAX = 200
const HASH_BYTES = 8

/** A long term is cut, and told from others that begin alike by its hash. */
function bounded(bytes: Term): Term {
  if (bytes.length <= TERM_BYTES_MAX) return bytes
  const hash = createHash('md5').update(bytes, 'latin1').digest()
  return bytes.slice(0, TERM_BYTES_MAX) + hash.latin1Slice(0, HASH_BYTES)
}

/** One encoder serves all: a term is finished before the next begins. */
const encoder = createKeyEncoder()

/** A term as `write` encodes it; `label` tells terms of different meaning apart. */
export function encodedTerm(label: string, write: (to: OrderedEncoder) => void): Term {
  encoder.start('')
  encoder.column(false, false)
  write(encoder)
  return bounded(label + encoder.finish())
}

/** Texts whose terms are remembered, for each label. */
const REMEMBERED_MAX = 32_768
const REMEMBERED_LENGTH_MAX = 12

/** Makes the terms of texts. Short words and names come again and again, and looking them up is cheaper than encoding them. */
export function textTerms(label: string): (text: string) => Term {
  const remembered = new Map<string, Term>()
  return (text) => {
    if (text.length > REMEMBERED_LENGTH_MAX) return bounded(encodedText(label, text))
    let made = remembered.get(text)
    if (made === undefined) {
      if (remembered.size === REMEMBERED_MAX) remembered.clear()
      made = encodedText(label, text)
      remembered.set(text, made)
    }
    return made
  }
}

/** Terms of values by their type's order. */
export function valueTerm(type: Type, value: Value): Term {
  return encodedTerm('', (to) => (value === null ? to.null() : type.encodeKey!(value, to)))
}

/** Behind all terms that begin like this one. Any byte may follow where a term is cut, ff too: it is of the hash. */
const behind = (beginning: string): Term => successor(beginning.slice(0, TERM_BYTES_MAX) as Key)

const EVERY_VALUE = { from: '', to: '\xff' }
/** Values from a term on, up to one, or both: inclusive, and by what long ones begin with. NULL is behind them. */
export function termsBetween(from: Term | undefined, to: Term | undefined): Search {
  return {
    kind: 'span',
    from: from?.slice(0, TERM_BYTES_MAX) ?? EVERY_VALUE.from,
    to: to === undefined ? EVERY_VALUE.to : behind(to),
  }
}

/** All values but those with this term. */
export const otherTerms = (own: Term): Search =>
  own.length >= TERM_BYTES_MAX
    ? ALL
    : anyOf([
        { kind: 'span', from: EVERY_VALUE.from, to: own },
        { kind: 'span', from: `${own}\xff`, to: EVERY_VALUE.to },
      ])

/** Texts that begin with `text`, of those that `encodedTerm(label, …text(…))` made. */
export function textsFrom(label: string, text: string): Search {
  // Without the two bytes that end it.
  const from = encodedText(label, text).slice(0, -2).slice(0, TERM_BYTES_MAX)
  return { kind: 'span', from, to: behind(from) }
}
function encodedText(label: string, text: string): string {
  encoder.start('')
  encoder.column(false, false)
  encoder.text(text)
  return label + encoder.finish()
}
