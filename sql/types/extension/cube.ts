/** The functions of PostgreSQL's extension cube (manual, appendix F.10): boxes and points of up to a hundred dimensions. */
import { sqlError } from '../error.ts'
import { type FunctionTable, scalar } from '../function.ts'
import { comparedBy, comparisons } from '../misc/comparison.ts'
import type { ArrayValue, Figure } from '../value.ts'
import { axesOf, cornersOf, cubeOf, DIMENSIONS_MAX, dimensionsOf, high, isPoint, low } from './cube-corners.ts'
import { compareCubes } from './cube-type.ts'

const tooMany = (message: string) =>
  sqlError('54000', message, { detail: `A cube cannot have more than ${DIMENSIONS_MAX} dimensions.` })
const outOfBounds = (index: number) => sqlError('2202E', `cube index ${index} is out of bounds`)

function numbersOf({ elements }: ArrayValue, tooLong = 'array is too long'): readonly number[] {
  if (elements.includes(null)) throw sqlError('2202E', 'cannot work with arrays containing NULLs')
  if (elements.length > DIMENSIONS_MAX) throw tooMany(tooLong)
  return elements as readonly number[]
}

function extended(cube: Figure, from: number, to: number): Figure {
  if (dimensionsOf(cube) === DIMENSIONS_MAX) throw tooMany("can't extend cube")
  const [first, second] = cornersOf(cube)
  return cubeOf([...first, from], [...second, to])
}

const contains = (a: Figure, b: Figure): boolean =>
  !axesOf(b).some((axis) => low(a, axis) > low(b, axis) || high(a, axis) < high(b, axis))

/** How far apart they are along each axis. */
const gaps = (a: Figure, b: Figure): number[] =>
  axesOf(a, b).map((axis) => Math.max(0, low(a, axis) - high(b, axis) || 0, low(b, axis) - high(a, axis) || 0))

export const distance = (a: Figure, b: Figure): number => Math.sqrt(gaps(a, b).reduce((sum, gap) => sum + gap * gap, 0))

const combined = (lower: typeof Math.min, upper: typeof Math.min) =>
  scalar((a: Figure, b: Figure) =>
    cubeOf(
      axesOf(a, b).map((axis) => lower(low(a, axis), low(b, axis))),
      axesOf(a, b).map((axis) => upper(high(a, axis), high(b, axis))),
    ),
  )

/** A side that would shrink to less than nothing becomes its middle. */
export function enlarged(cube: Figure, radius: number, dimensions: number): Figure {
  const length = Math.max(dimensionsOf(cube), radius > 0 ? Math.min(dimensions, DIMENSIONS_MAX) : 0)
  const sides = Array.from({ length }, (_, axis): [number, number] => {
    const [from, to] = [low(cube, axis) - radius, high(cube, axis) + radius]
    return from > to ? [(from + to) / 2, (from + to) / 2] : [from, to]
  })
  return cubeOf(
    sides.map(([from]) => from),
    sides.map(([, to]) => to),
  )
}

export const CUBE_FUNCTIONS: FunctionTable = {
  ...comparisons((op) => `cube_${op}`, comparedBy(compareCubes)),
  cube_cmp: scalar(compareCubes),
  cube_f8: scalar((at: number) => cubeOf([at])),
  cube_f8_f8: scalar((from: number, to: number) => cubeOf([from], [to])),
  cube_c_f8: scalar((cube: Figure, at: number) => extended(cube, at, at)),
  cube_c_f8_f8: scalar(extended),
  cube_a_f8: scalar((array: ArrayValue) => cubeOf(numbersOf(array))),
  cube_a_f8_f8: scalar((a: ArrayValue, b: ArrayValue) => {
    const [first, second] = [numbersOf(a, "can't extend cube"), numbersOf(b)]
    if (first.length !== second.length) throw sqlError('2202E', 'UR and LL arrays must be of same length')
    return cubeOf(first, second)
  }),
  cube_contains: scalar(contains),
  cube_contained: scalar((a: Figure, b: Figure) => contains(b, a)),
  cube_overlap: scalar((a: Figure, b: Figure) => gaps(a, b).every((gap) => gap === 0)),
  cube_union: combined(Math.min, Math.max),
  cube_inter: combined(Math.max, Math.min),
  cube_size: scalar((cube: Figure) =>
    isPoint(cube) ? 0 : axesOf(cube).reduce((size, axis) => size * (high(cube, axis) - low(cube, axis)), 1),
  ),
  cube_subset: scalar((cube: Figure, array: ArrayValue) => {
    const places = numbersOf(array)
    if (places.some((place) => place < 1 || place > dimensionsOf(cube))) throw sqlError('2202E', 'Index out of bounds')
    const [first, second] = cornersOf(cube).map((corner) => places.map((place) => corner[place - 1]!))
    return cubeOf(first!, second)
  }),
  cube_distance: scalar(distance),
  distance_taxicab: scalar((a: Figure, b: Figure) => gaps(a, b).reduce((sum, gap) => sum + gap, 0)),
  distance_chebyshev: scalar((a: Figure, b: Figure) => Math.max(0, ...gaps(a, b))),
  cube_dim: scalar(dimensionsOf),
  cube_is_point: scalar(isPoint),
  cube_enlarge: scalar(enlarged),
  cube_ll_coord: scalar((cube: Figure, place: number) => low(cube, place - 1)),
  cube_ur_coord: scalar((cube: Figure, place: number) => high(cube, place - 1)),
  cube_coord: scalar(({ numbers }: Figure, place: number) => {
    if (place < 1 || place > numbers.length) throw outOfBounds(place)
    return numbers[place - 1]!
  }),
  cube_coord_llur: scalar((cube: Figure, place: number) => {
    if (place === 0) throw sqlError('2202E', 'zero cube index is not defined')
    return Math.sign(place) * (place % 2 === 0 ? high : low)(cube, (Math.abs(place) - 1) >> 1)
  }),
}
