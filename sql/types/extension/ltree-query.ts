/**
 * lquery: a pattern for a path, level by level.
 *
 *     level        * | [!]label[%@*] | label…     then how often: {n} {n,} {,m} {n,m}; `*` alone is any number
 *     %            words between underscores      @  whatever its case      *  what begins so
 */

import { sqlError } from '../error.ts'
import { lower } from '../text/case.ts'
import { charactersOf } from '../text/chars.ts'
import { finishedLabel, isLabelCharacter, LEVELS_MAX, unexpected, unexpectedEnd } from './ltree-text.ts'

export interface LabelPattern {
  readonly text: string
  readonly isOfWords: boolean
  readonly ignoresCase: boolean
  readonly isPrefix: boolean
}

export interface PatternLevel {
  readonly isNot: boolean
  /** None: any label. */
  readonly labels: readonly LabelPattern[]
  readonly least: number
  readonly most: number
  /** How often was said. */
  readonly isCounted: boolean
}

interface PathQuery {
  readonly levels: readonly PatternLevel[]
  /** As PostgreSQL prints it. */
  readonly text: string
}

/** A query is asked of many paths, one after the other. */
let last: { readonly given: string; readonly query: PathQuery } | undefined

export function readPathQuery(given: string): PathQuery {
  if (last?.given === given) return last.query
  const levels = new Reader(given).levels()
  const query = { levels, text: levels.map(printLevel).join('.') }
  last = { given, query }
  return query
}

const FLAGS = { '%': 'isOfWords', '@': 'ignoresCase', '*': 'isPrefix' } as const
const isFlag = (character: string | undefined): character is keyof typeof FLAGS =>
  character !== undefined && Object.hasOwn(FLAGS, character)
export const printLabel = ({ text, isOfWords, ignoresCase, isPrefix }: LabelPattern): string =>
  `${text}${isOfWords ? '%' : ''}${ignoresCase ? '@' : ''}${isPrefix ? '*' : ''}`

class Reader {
  readonly #characters: readonly string[]
  #at = 0

  constructor(text: string) {
    this.#characters = charactersOf(text)
  }

  levels(): PatternLevel[] {
    const count = this.#characters.filter((character) => character === '.').length + 1
    if (count > LEVELS_MAX)
      throw sqlError('54000', `number of lquery items (${count}) exceeds the maximum allowed (${LEVELS_MAX})`)
    const levels = [this.#level()]
    while (this.#at < this.#characters.length) {
      this.#at++
      levels.push(this.#level())
    }
    return levels
  }

  /** Up to its full stop, or the end. */
  #level(): PatternLevel {
    if (this.#takes('*')) {
      if (this.#isOver) return { isNot: false, labels: [], least: 0, most: LEVELS_MAX, isCounted: false }
      if (this.#takes('{')) return { isNot: false, labels: [], ...this.#count(), isCounted: true }
      throw this.#unexpected()
    }
    const isNot = this.#takes('!')
    const labels = [this.#label(isNot)]
    while (this.#takes('|')) labels.push(this.#label(false))
    if (this.#takes('{')) return { isNot, labels, ...this.#count(), isCounted: true }
    if (!this.#isOver) throw this.#unexpected()
    return { isNot, labels, least: 1, most: 1, isCounted: false }
  }

  #label(mayBeEmpty: boolean): LabelPattern {
    const from = this.#at
    while (this.#next !== undefined && isLabelCharacter(this.#next)) this.#at++
    if (this.#at === from && !mayBeEmpty) throw this.#unexpected()
    const text = finishedLabel('lquery', this.#characters.slice(from, this.#at), this.#at + 1)
    const flags = { isOfWords: false, ignoresCase: false, isPrefix: false }
    for (let flag = this.#next; isFlag(flag); flag = this.#next) {
      flags[FLAGS[flag]] = true
      this.#at++
    }
    return { text, ...flags }
  }

  /** After `{`, with the bracket that ends it. */
  #count(): Pick<PatternLevel, 'least' | 'most'> {
    const least = this.#number('Low')
    if (least !== undefined && this.#takes('}')) return this.#ended({ least, most: least })
    if (!this.#takes(',')) throw this.#unexpected()
    const at = this.#at
    const most = this.#number('High')
    if (most !== undefined && (least ?? 0) > most)
      throw sqlError('42601', 'lquery syntax error', {
        detail: `Low limit (${least}) is greater than high limit (${most}), at character ${at + 1}.`,
      })
    if (!this.#takes('}')) throw this.#unexpected()
    return this.#ended({ least: least ?? 0, most: most ?? LEVELS_MAX })
  }

  #ended<T>(count: T): T {
    if (!this.#isOver) throw this.#unexpected()
    return count
  }

  #number(which: 'Low' | 'High'): number | undefined {
    const from = this.#at
    while (/^[0-9]$/.test(this.#next ?? '')) this.#at++
    if (this.#at === from) return undefined
    const number = Number(this.#characters.slice(from, this.#at).join(''))
    if (number > LEVELS_MAX)
      throw sqlError('54000', 'lquery syntax error', {
        detail: `${which} limit (${number}) exceeds the maximum allowed (${LEVELS_MAX}), at character ${from + 1}.`,
      })
    return number
  }

  get #next(): string | undefined {
    return this.#characters[this.#at]
  }
  get #isOver(): boolean {
    return this.#next === undefined || this.#next === '.'
  }
  #takes(character: string): boolean {
    if (this.#next !== character) return false
    this.#at++
    return true
  }
  #unexpected() {
    return this.#next === undefined ? unexpectedEnd('lquery') : unexpected('lquery', this.#at + 1)
  }
}

function printLevel({ isNot, labels, least, most, isCounted }: PatternLevel): string {
  const text = labels.length === 0 ? '*' : `${isNot ? '!' : ''}${labels.map(printLabel).join('|')}`
  if (!isCounted && labels.length > 0) return text
  if (least === most) return `${text}{${least}}`
  const isOpen = most === LEVELS_MAX
  if (least === 0 && isOpen) return labels.length === 0 ? text : `${text}{,}`
  return `${text}{${least === 0 ? '' : least},${isOpen ? '' : most}}`
}

// ---- matching

export function matchesLabel({ text, isOfWords, ignoresCase, isPrefix }: LabelPattern, label: string): boolean {
  const [wanted, given] = ignoresCase ? [lower(text), lower(label)] : [text, label]
  const fits = (word: string, part: string): boolean => (isPrefix ? part.startsWith(word) : part === word)
  if (!isOfWords) return fits(wanted, given)
  const parts = given.split('_')
  return wanted.split('_').every((word) => word === '' || parts.some((part) => part !== '' && fits(word, part)))
}

const matchesLevel = ({ isNot, labels }: PatternLevel, label: string): boolean =>
  labels.length === 0 || labels.some((pattern) => matchesLabel(pattern, label)) !== isNot

/** Where in the path the pattern may stand after each of its levels: every place once, so that no pattern takes long. */
export function matchesPath(path: readonly string[], levels: readonly PatternLevel[]): boolean {
  let places = new Set([0])
  for (const level of levels) {
    const next = new Set<number>()
    for (const from of places) {
      for (let count = 0, at = from; ; count++, at++) {
        if (count >= level.least) next.add(at)
        if (count >= level.most || at >= path.length || !matchesLevel(level, path[at]!)) break
      }
    }
    places = next
  }
  return places.has(path.length)
}
