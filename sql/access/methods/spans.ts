/**
 * Spans of numbers by how long they are and where they begin, so that all that overlap another lie in a few places: of a length of
 * at most 4^n none begins earlier than 4^n before it.
 *
 *     level n     │──│ │─│   │──│           [10, 12) asks of each level for spans from 10 - 4^n to 12
 *     level n+1   │─────│  │───────│
 *     no end      ├────────────────         those that begin before 12
 *     no begin    ────────────┤             those that end after 10
 */
import { anyOf, encodedTerm, NONE, type Search, type Term, term } from './terms.ts'

export interface Span {
  readonly lower: number
  readonly upper: number
}

const WITHOUT_BOUNDS = 'w'
/** What has no place: every search looks at it. */
const OTHER = 'o'
const WITHOUT_BEGIN = 'b'
const WITHOUT_END = 'c'
const OF_LEVELS = 'l'

/** Lengths from 4^-20 to 4^40, which is more than an int8 range can have; shorter and longer ones count as these. */
const LEVEL_MIN = -20
const LEVEL_MAX = 40
const levelLabel = (level: number): string => OF_LEVELS + String.fromCharCode(level - LEVEL_MIN)

const placed = (label: string, at: number): Term => encodedTerm(label, (to) => to.float64(at))

/** `prefix` keeps apart what one index holds of several kinds. */
export const placeless = (prefix: string): Term => prefix + OTHER
export function spanTerm(prefix: string, { lower, upper }: Span): Term {
  if (lower === Number.NEGATIVE_INFINITY)
    return upper === Number.POSITIVE_INFINITY ? prefix + WITHOUT_BOUNDS : placed(prefix + WITHOUT_BEGIN, upper)
  if (upper === Number.POSITIVE_INFINITY) return placed(prefix + WITHOUT_END, lower)
  const level = Math.ceil(Math.log2(upper - lower) / 2)
  // What is longer than the longest level has no place that a search could say.
  if (level > LEVEL_MAX) return placeless(prefix)
  return placed(prefix + levelLabel(Math.max(level, LEVEL_MIN)), lower)
}

/** More than what is lost where bounds become numbers and are added. */
const margin = (at: number): number => (Number.isFinite(at) ? Math.abs(at) * 1e-14 + Number.MIN_VALUE : 0)

/** Terms of one label for places from `from` to `to`. */
function places(label: string, from: number, to: number): Search {
  if (from > to) return NONE
  return { kind: 'span', from: placed(label, from - margin(from)), to: `${placed(label, to + margin(to))}\xff` }
}

/** Spans that begin and end within these limits. */
export function spansWithin(prefix: string, begin: Span, end: Span): Search {
  const { NEGATIVE_INFINITY, POSITIVE_INFINITY } = Number
  const openBegin = begin.lower === NEGATIVE_INFINITY
  const openEnd = end.upper === POSITIVE_INFINITY
  return anyOf([
    term(placeless(prefix)),
    openBegin && openEnd ? term(prefix + WITHOUT_BOUNDS) : NONE,
    openBegin ? places(prefix + WITHOUT_BEGIN, end.lower, end.upper) : NONE,
    openEnd ? places(prefix + WITHOUT_END, begin.lower, begin.upper) : NONE,
    {
      kind: 'levels',
      label: prefix + OF_LEVELS,
      count: LEVEL_MAX - LEVEL_MIN + 1,
      at(number) {
        const longest = 4 ** (LEVEL_MIN + number)
        return places(
          prefix + levelLabel(LEVEL_MIN + number),
          Math.max(begin.lower, end.lower - longest - margin(longest)),
          Math.min(begin.upper, end.upper),
        )
      },
    },
  ])
}

/** Of spans without length: those whose only number is within the limits. */
export const pointsWithin = (prefix: string, { lower, upper }: Span): Search =>
  anyOf([term(placeless(prefix)), places(prefix + levelLabel(LEVEL_MIN), lower, upper)])

/** Where `spanTerm` puts spans with NaN for a bound. Those with two bounds lie among the spans without length. */
export const endingInNaN = (prefix: string): Search =>
  anyOf([
    term(placed(prefix + WITHOUT_BEGIN, Number.NaN)),
    term(placed(prefix + WITHOUT_END, Number.NaN)),
    { kind: 'span', from: prefix + levelLabel(LEVEL_MIN), to: prefix + levelLabel(LEVEL_MIN + 1) },
  ])

export const ANYWHERE: Span = { lower: Number.NEGATIVE_INFINITY, upper: Number.POSITIVE_INFINITY }
export const until = (upper: number): Span => ({ lower: Number.NEGATIVE_INFINITY, upper })
export const since = (lower: number): Span => ({ lower, upper: Number.POSITIVE_INFINITY })
export const at = (place: number): Span => ({ lower: place, upper: place })
