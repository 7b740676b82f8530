/**
 * pg_trgm's class for texts: which trigrams a text has to have for a pattern to match it, or to be as similar as is asked.
 *
 *     like '%cats%'        "cat" and "ats"
 *     ~ '(cat|dog)s?$'     "cat" or "dog"
 *     % 'cats'             two of "  c" " ca" "cat" "ats" "ts "     with a threshold of 0.3
 */
import { type Trigram, trigramsInOrder, trigramsOf, trigramsOfPattern, WILD } from '../../types/extension/trigram.ts'
import type { Settings } from '../../types/settings.ts'
import type { Collator } from '../../types/text/collator.ts'
import { lowerPoint, upperPoint } from '../../types/text/regex-characters.ts'
import { type Expression, parseRegex } from '../../types/text/regex-syntax.ts'
import { ADVANCED } from '../../types/text/regex-tokens.ts'
import { ALL, allOf, anyOf, NONE, type Search, type TermClass, term } from './terms.ts'

/** More than a distance loses as a `real`. */
const ROUNDING = 1e-6

const every = (trigrams: ReadonlySet<Trigram>): Search => allOf([...trigrams].map(term))

export const TRIGRAMS: TermClass = {
  manyTerms: true,
  terms: (value) => trigramsInOrder(value as string),
  *surroundings(origin) {
    const parts = [...trigramsOf(origin as string)].map(term)
    // A text with fewer than `count` of them is at most (count - 1) / parts.length similar.
    for (let count = parts.length; count > 0; count = Math.floor(count * 0.7))
      yield { search: { kind: 'some', count, parts }, within: 1 - (count - 1) / parts.length - ROUNDING }
  },
  search(strategy, query, { trigramThresholds }) {
    const text = query as string
    switch (strategy) {
      case 1: // %
        return similarTo(text, trigramThresholds.similarity)
      case 3: // like
      case 4: // ilike
        return every(trigramsOfPattern(likeText(text)))
      case 5: // ~
      case 6: // ~*
        return matching(parseRegex(text, ADVANCED).root.expression)
      case 7: // %>
        return similarTo(text, trigramThresholds.word)
      case 9: // %>>
        return similarTo(text, trigramThresholds.strictWord)
      default: // =
        return every(trigramsOf(text))
    }
  },
}

const ILIKE = 4
const EQUALS = 11

/** ICU makes Σ small by its neighbours (ς), and İ into two characters. Trigrams have one small letter for each capital. */
const CASED_IN_CONTEXT = /[\u03a3\u03c2\u0130]|.?\u0307\p{M}*/gu

/** ILIKE goes by the collation's small letters: where those may be others than the trigrams', the pattern tells nothing. */
export const collatedTrigrams = ({ lower }: Collator): TermClass => ({
  ...TRIGRAMS,
  search(strategy, query, settings) {
    if (strategy !== ILIKE) return TRIGRAMS.search(strategy, query, settings)
    const pattern = likeText(query as string).replace(CASED_IN_CONTEXT, WILD)
    return every(trigramsOfPattern(lower('I') === 'ı' ? pattern.replace(/[I\u0131]/g, WILD) : pattern))
  },
})

/** Under a nondeterministic collation equal texts need not share a trigram. */
export const LOOSE_TRIGRAMS: TermClass = {
  ...TRIGRAMS,
  search: (strategy, ...rest) => (strategy === EQUALS ? ALL : TRIGRAMS.search(strategy, ...rest)),
}

/** Both have so many trigrams together: that many of the query's the text must have. */
function similarTo(text: string, threshold: Settings['trigramThresholds']['similarity']): Search {
  const parts = [...trigramsOf(text)].map(term)
  if (parts.length === 0) return threshold > 0 ? NONE : ALL
  let count = 0
  while (count < parts.length && Math.fround(count / parts.length) < Math.fround(threshold)) count++
  return count === 0 ? ALL : { kind: 'some', count, parts }
}

const likeText = (pattern: string): string =>
  pattern.replace(/\\([\s\S])|[%_]/g, (_, escaped: string | undefined) => escaped ?? WILD)

// ---- regular expressions

/** What an expression matches, as a pattern with WILD, and what else a text must have: alternatives. */
interface Needed {
  readonly text: string
  readonly searches: readonly Search[]
}

/** An escape may name a number beyond it. */
const LAST_CHARACTER = 0x10ffff

const ANYTHING: Needed = { text: WILD, searches: [] }
const BORDERS: Needed = { text: '\n', searches: [] }

/** It is found anywhere in a text. */
function matching(expression: Expression): Search {
  const { text, searches } = needed(expression)
  return allOf([every(trigramsOfPattern(WILD + text + WILD)), ...searches])
}

function needed(expression: Expression): Needed {
  switch (expression.kind) {
    case 'empty':
      return { text: '', searches: [] }
    case 'character': {
      const { point } = expression
      if (point === undefined || point > LAST_CHARACTER) return ANYTHING
      // Without regard to case ς matches Σ, which trigrams have as σ.
      if (lowerPoint(upperPoint(point)) !== lowerPoint(point)) return ANYTHING
      return { text: String.fromCodePoint(point), searches: [] }
    }
    case 'sequence': {
      const parts = expression.parts.map(needed)
      return { text: parts.map((part) => part.text).join(''), searches: parts.flatMap((part) => part.searches) }
    }
    case 'choice':
      return { text: WILD, searches: [anyOf(expression.branches.map(matching))] }
    case 'repeat': {
      if (expression.min === 0) return ANYTHING
      const { text, searches } = needed(expression.inner)
      return { text: `${text}${WILD}`, searches }
    }
    case 'border':
      // The ends of words and lines: no letter or digit is on the other side.
      return expression.at === 'no word edge' ? ANYTHING : BORDERS
    case 'look':
      return ANYTHING
  }
}
