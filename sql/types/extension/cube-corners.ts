/** A cube is two opposite corners, as they were given, one after the other. In dimensions that it lacks it lies at 0. */
import { Figure } from '../value.ts'

export const DIMENSIONS_MAX = 100

export const cubeOf = (first: readonly number[], second = first): Figure => new Figure('cube', [...first, ...second])
export const dimensionsOf = ({ numbers }: Figure): number => numbers.length / 2
export const cornersOf = (cube: Figure): [number[], number[]] => [
  cube.numbers.slice(0, dimensionsOf(cube)),
  cube.numbers.slice(dimensionsOf(cube)),
]

const side =
  (pick: (a: number, b: number) => number) =>
  (cube: Figure, axis: number): number =>
    axis >= 0 && axis < dimensionsOf(cube) ? pick(cube.numbers[axis]!, cube.numbers[axis + dimensionsOf(cube)]!) : 0
export const low = side(Math.min)
export const high = side(Math.max)

/** 0, 1, … for each dimension that one of them has. */
export const axesOf = (...cubes: Figure[]): number[] => [...Array(Math.max(...cubes.map(dimensionsOf))).keys()]
export const isPoint = (cube: Figure): boolean =>
  axesOf(cube).every((axis) => [cube.numbers[axis]].includes(cube.numbers[axis + dimensionsOf(cube)]))
