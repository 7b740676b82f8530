/**
 * PostgreSQL's extension fuzzystrmatch (manual, appendix F.16): the changes that lead from one text to another, and codes that
 * English words of the same sound share. Double Metaphone is missing.
 */

import { doubleMetaphone } from 'double-metaphone'
import { sqlError } from '../error.ts'
import { type FunctionTable, scalar } from '../function.ts'
import { charactersOf } from '../text/chars.ts'
import { metaphone } from './metaphone.ts'

const LENGTH_MAX = 255

interface Costs {
  readonly insert: number
  readonly remove: number
  readonly replace: number
}
const EVEN: Costs = { insert: 1, remove: 1, replace: 1 }

/** What the cheapest way from one text to the other costs, by characters. */
function distance(from: string, to: string, { insert, remove, replace }: Costs): number {
  const [left, right] = [charactersOf(from), charactersOf(to)]
  if (left.length === 0) return right.length * insert
  if (right.length === 0) return left.length * remove
  if (left.length > LENGTH_MAX || right.length > LENGTH_MAX)
    throw sqlError('22023', `levenshtein argument exceeds maximum length of ${LENGTH_MAX} characters`)
  let row = Array.from({ length: left.length + 1 }, (_, i) => i * remove)
  right.forEach((wanted, j) => {
    const next = [(j + 1) * insert]
    left.forEach((given, i) => {
      const kept = row[i]! + (given === wanted ? 0 : replace)
      next.push(Math.min(row[i + 1]! + insert, next[i]! + remove, kept))
    })
    row = next
  })
  return row[left.length]!
}

function asInteger(cost: number): number {
  if ((cost | 0) !== cost) throw sqlError('22003', 'levenshtein distance out of range')
  return cost | 0
}

/** A distance beyond `most` is only said to be so; a negative one is no bound. */
const bounded = (cost: number, most: number): number => (most >= 0 && cost > most ? most + 1 : cost)

/** The digits of A to Z: letters of one digit sound alike, 0 is not written. */
const SOUNDS = '01230120022455012623010202'
const soundOf = (letter: string): string => SOUNDS[letter.charCodeAt(0) - 65] ?? letter

const CODE_LENGTH = 4

function soundex(text: string): string {
  const word = text.replace(/[a-z]+/g, (letters) => letters.toUpperCase())
  const first = word.search(/[A-Z]/)
  if (first < 0) return ''
  let code = word[first]!
  for (let at = first + 1; at < word.length && code.length < CODE_LENGTH; at++) {
    const sound = soundOf(word[at]!)
    if (/[A-Z]/.test(word[at]!) && sound !== '0' && sound !== soundOf(word[at - 1]!)) code += sound
  }
  return code.padEnd(CODE_LENGTH, '0')
}

function difference(a: string, b: string): number {
  const [left, right] = [soundex(a), soundex(b)]
  return Array.from({ length: CODE_LENGTH }, (_, i) => left[i] === right[i]).filter(Boolean).length
}

function checkedMetaphone(text: string, length: number): string {
  if (text === '') return ''
  if (Buffer.byteLength(text) > LENGTH_MAX)
    throw sqlError('22023', `argument exceeds the maximum length of ${LENGTH_MAX} bytes`)
  if (length > LENGTH_MAX) throw sqlError('22023', `output exceeds the maximum length of ${LENGTH_MAX} bytes`)
  if (length <= 0) throw sqlError('2200F', 'output cannot be empty string')
  return metaphone(text, length)
}

export const FUZZYSTRMATCH_FUNCTIONS: FunctionTable = {
  levenshtein: scalar((from: string, to: string) => distance(from, to, EVEN)),
  levenshtein_with_costs: scalar((from: string, to: string, insert: number, remove: number, replace: number) =>
    asInteger(distance(from, to, { insert, remove, replace })),
  ),
  levenshtein_less_equal: scalar((from: string, to: string, most: number) => bounded(distance(from, to, EVEN), most)),
  levenshtein_less_equal_with_costs: scalar(
    (from: string, to: string, insert: number, remove: number, replace: number, most: number) =>
      asInteger(bounded(distance(from, to, { insert, remove, replace }), most)),
  ),
  soundex: scalar(soundex),
  difference: scalar(difference),
  metaphone: scalar(checkedMetaphone),
  dmetaphone: scalar((text: string) => doubleMetaphone(text)[0].slice(0, 4)),
  dmetaphone_alt: scalar((text: string) => doubleMetaphone(text)[1].slice(0, 4)),
}
