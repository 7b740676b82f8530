/**
 * Ranges as spans of numbers. A multirange counts as the range from its first to its last bound; bounds count as floating point
 * numbers, in which spans are a little wider than they need be.
 */
import { MultirangeValue, Numeric, type RangeValue, type Value } from '../../types/value.ts'
import { ANYWHERE, at, endingInNaN, placeless, type Span, since, spansWithin, spanTerm, until } from './spans.ts'
import { ALL, anyOf, NONE, type Search, type Term, type TermClass, term } from './terms.ts'

/** BRIN's <, <=, > and >= have the strategy numbers from this one on. */
const FIRST_COMPARISON = 20

const EMPTY: Term = 'e'
const within = (begin: Span, end: Span): Search => spansWithin('', begin, end)

function numberOf(value: Value): number | undefined {
  if (typeof value === 'number' || typeof value === 'bigint') return Number(value)
  if (!(value instanceof Numeric)) return undefined
  if (value.special !== undefined) return value.special === 'NaN' ? Number.POSITIVE_INFINITY : Number(value.special)
  return Number(`${value.digits}e${-value.scale}`)
}

/** undefined: empty; null: not of numbers. */
function spanOf(value: Value): Span | undefined | null {
  const ranges = value instanceof MultirangeValue ? value.ranges : [value as RangeValue]
  const [first, last] = [ranges[0], ranges.at(-1)]
  if (first === undefined || last === undefined || first.isEmpty) return undefined
  const lower = first.lower === null ? Number.NEGATIVE_INFINITY : numberOf(first.lower)
  const upper = last.upper === null ? Number.POSITIVE_INFINITY : numberOf(last.upper)
  return lower === undefined || upper === undefined ? null : { lower, upper }
}

function termOf(value: Value): Term {
  const span = spanOf(value)
  return span === undefined ? EMPTY : span === null ? placeless('') : spanTerm('', span)
}

export const RANGES: TermClass = {
  terms: (value) => [termOf(value)],
  search(strategy, query) {
    if (strategy >= FIRST_COMPARISON) return ALL
    if (strategy === 16) {
      const place = numberOf(query)
      return place === undefined || Number.isNaN(place) ? ALL : within(until(place), since(place))
    }
    const span = spanOf(query)
    if (span === null) return ALL
    if (span === undefined) return strategy === 7 ? ALL : strategy === 8 || strategy === 18 ? term(EMPTY) : NONE
    const { lower, upper } = span
    if (Number.isNaN(lower) || Number.isNaN(upper)) return ALL
    switch (strategy) {
      case 1: // <<
        return within(ANYWHERE, until(lower))
      case 2: // &<
        return within(ANYWHERE, until(upper))
      case 3: // &&
        return within(until(upper), since(lower))
      case 4: // &>
        return within(since(lower), ANYWHERE)
      case 5: // >>
        return within(since(upper), ANYWHERE)
      case 6: // -|-
      case 17: // the same, of BRIN
        return anyOf([within(ANYWHERE, at(lower)), within(at(upper), ANYWHERE)])
      case 7: // @>
        return within(until(lower), since(upper))
      case 8: // <@
        return anyOf([term(EMPTY), within(since(lower), until(upper))])
      case 18: // =
        return within(at(lower), at(upper))
      default:
        return ALL
    }
  },
}

/** NaN is greater than all other floats, but the term of a range that ends in it does not say so. */
export const FLOAT_RANGES: TermClass = {
  ...RANGES,
  search: (strategy, query, settings) => anyOf([RANGES.search(strategy, query, settings), endingInNaN('')]),
}
