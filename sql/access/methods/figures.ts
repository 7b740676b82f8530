/**
 * Geometric values by the box around them: one term for its width, one for its height. What lies to the left of another is a
 * question to the first, what overlaps it one to both.
 */
import { boundingBox } from '../../types/geometry/areas.ts'
import { pointsOf } from '../../types/geometry/figures.ts'
import { EPSILON } from '../../types/geometry/measure.ts'
import type { Figure, Value } from '../../types/value.ts'
import { ANYWHERE, placeless, pointsWithin, type Span, spansWithin, spanTerm } from './spans.ts'
import { ALL, allOf, type Search, type TermClass } from './terms.ts'

const WIDTH = 'x'
const HEIGHT = 'y'

/** undefined: some coordinate is no finite number. */
function extentOf(value: Value): readonly [Span, Span] | undefined {
  const figure = value as Figure
  if (!figure.numbers.every(Number.isFinite)) return undefined
  if (figure.kind === 'circle') {
    const [x, y, radius] = figure.numbers as [number, number, number]
    return [
      { lower: x - radius, upper: x + radius },
      { lower: y - radius, upper: y + radius },
    ]
  }
  const { high, low } = boundingBox(pointsOf(figure))
  return [
    { lower: low.x, upper: high.x },
    { lower: low.y, upper: high.y },
  ]
}

// Coordinates are equal when they are EPSILON apart: limits lie as far out, and further than what rounding takes.
const until = (upper: number): Span => ({ lower: Number.NEGATIVE_INFINITY, upper: upper + 2 * EPSILON })
const since = (lower: number): Span => ({ lower: lower - 2 * EPSILON, upper: Number.POSITIVE_INFINITY })
const at = (place: number): Span => ({ lower: place - 2 * EPSILON, upper: place + 2 * EPSILON })

type Within = (prefix: string, begin: Span, end: Span) => Search
/** The only number is the beginning and the end. */
const ofPoints: Within = (prefix, begin, end) =>
  pointsWithin(prefix, { lower: Math.max(begin.lower, end.lower), upper: Math.min(begin.upper, end.upper) })

/** Operators on points with something else on their right have the numbers of others, and 20, 40 or 60 more. */
const STRATEGIES = 20

/** Searches by distance go from ten metres in degrees to beyond the Earth's size in metres. */
const RADIUS_MIN = 1e-4
const RADIUS_MAX = 1e9

function figures(within: Within): TermClass {
  return {
    terms(value) {
      const extent = extentOf(value)
      if (extent === undefined) return [placeless(WIDTH), placeless(HEIGHT)]
      return [spanTerm(WIDTH, extent[0]), spanTerm(HEIGHT, extent[1])]
    },
    *surroundings(origin) {
      const extent = extentOf(origin)
      if (extent === undefined) return
      for (let radius = RADIUS_MIN; radius < RADIUS_MAX; radius *= 3) {
        const near = (axis: string, { lower, upper }: Span) =>
          within(axis, until(upper + radius), since(lower - radius))
        yield { search: allOf([near(WIDTH, extent[0]), near(HEIGHT, extent[1])]), within: radius }
      }
    },
    search(strategy, query) {
      const extent = extentOf(query)
      if (extent === undefined) return ALL
      const [x, y] = extent
      const both = (begin: (span: Span) => Span, end: (span: Span) => Span): Search =>
        allOf([within(WIDTH, begin(x), end(x)), within(HEIGHT, begin(y), end(y))])
      switch (strategy > STRATEGIES ? strategy % STRATEGIES : strategy) {
        case 1: // <<
          return within(WIDTH, ANYWHERE, until(x.lower))
        case 2: // &<
          return within(WIDTH, ANYWHERE, until(x.upper))
        case 3: // &&
          return both(
            (span) => until(span.upper),
            (span) => since(span.lower),
          )
        case 4: // &>
          return within(WIDTH, since(x.lower), ANYWHERE)
        case 5: // >>
          return within(WIDTH, since(x.upper), ANYWHERE)
        case 6: // ~=
          return both(
            (span) => at(span.lower),
            (span) => at(span.upper),
          )
        case 7: // @>
          return both(
            (span) => until(span.lower),
            (span) => since(span.upper),
          )
        case 8: // <@
          return both(
            (span) => since(span.lower),
            (span) => until(span.upper),
          )
        case 9: // &<|, and <^ of points
          return within(HEIGHT, ANYWHERE, until(y.upper))
        case 10: // <<|, and >^ of points, which is true of those above
          return strategy > STRATEGIES
            ? within(HEIGHT, since(y.upper), ANYWHERE)
            : within(HEIGHT, ANYWHERE, until(y.lower))
        case 11: // |>>
          return within(HEIGHT, since(y.upper), ANYWHERE)
        case 12: // |&>
          return within(HEIGHT, since(y.lower), ANYWHERE)
        default:
          return ALL
      }
    },
  }
}

export const FIGURES: TermClass = figures(spansWithin)
export const POINTS: TermClass = figures(ofPoints)
