/** Cubes by their sides along the first three axes, a term each: all there is to a place on the earth, and a sieve for others. */
import { dimensionsOf, high, low } from '../../types/extension/cube-corners.ts'
import type { Figure } from '../../types/value.ts'
import { placeless, type Span, since, spansWithin, spanTerm, until } from './spans.ts'
import { ALL, allOf, type TermClass } from './terms.ts'

const AXES = ['x', 'y', 'z']

function sideOf(cube: Figure, axis: number): Span | undefined {
  const [lower, upper] = [low(cube, axis), high(cube, axis)]
  return Number.isFinite(lower) && Number.isFinite(upper) ? { lower, upper } : undefined
}

export const CUBES: TermClass = {
  terms: (value) =>
    AXES.map((label, axis) => {
      const side = sideOf(value as Figure, axis)
      return side === undefined || axis >= dimensionsOf(value as Figure) ? placeless(label) : spanTerm(label, side)
    }),
  // Each operator implies that the two overlap along the axes that both have.
  search: (_, query) =>
    allOf(
      AXES.slice(0, dimensionsOf(query as Figure)).map((label, axis) => {
        const side = sideOf(query as Figure, axis)
        return side === undefined ? ALL : spansWithin(label, until(side.upper), since(side.lower))
      }),
    ),
}
