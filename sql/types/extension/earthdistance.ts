/**
 * PostgreSQL's extension earthdistance (manual, appendix F.15). A place is a point in space on a sphere, in metres from its centre,
 * so that an index of cubes finds what is near it.
 */
import { type FunctionTable, scalar } from '../function.ts'
import type { Figure } from '../value.ts'
import { distance, enlarged } from './cube.ts'
import { cubeOf, low } from './cube-corners.ts'

const { PI, abs, asin, atan2, cos, max, min, sin, sqrt } = Math
const RADIUS_METRES = 6_378_168
const RADIUS_MILES = 3958.747716
const DEGREE = PI / 180

const arcOf = (chord: number): number => 2 * RADIUS_METRES * asin(min(1, max(0, chord) / (2 * RADIUS_METRES)))
const chordOf = (arc: number): number => 2 * RADIUS_METRES * sin(min(PI / 2, max(0, arc) / (2 * RADIUS_METRES)))

/** Between points (longitude, latitude), by the haversine formula. */
function miles(a: Figure, b: Figure): number {
  const [x1, y1, x2, y2] = [...a.numbers, ...b.numbers].map((degrees) => (degrees / 360) * 2 * PI) as [
    number,
    number,
    number,
    number,
  ]
  return 2 * RADIUS_MILES * asin(min(1, sqrt(sin((y1 - y2) / 2) ** 2 + cos(y1) * cos(y2) * sin(abs(x1 - x2) / 2) ** 2)))
}

export const EARTHDISTANCE_FUNCTIONS: FunctionTable = {
  'earth()': scalar(() => RADIUS_METRES),
  'sec_to_gc(float8)': scalar(arcOf),
  'gc_to_sec(float8)': scalar(chordOf),
  'll_to_earth(float8,float8)': scalar((latitude: number, longitude: number) => {
    const parallel = RADIUS_METRES * cos(latitude * DEGREE)
    return cubeOf([
      parallel * cos(longitude * DEGREE),
      parallel * sin(longitude * DEGREE),
      RADIUS_METRES * sin(latitude * DEGREE),
    ])
  }),
  'latitude(earth)': scalar((place: Figure) => asin(max(-1, min(1, low(place, 2) / RADIUS_METRES))) / DEGREE),
  'longitude(earth)': scalar((place: Figure) => atan2(low(place, 1), low(place, 0)) / DEGREE),
  'earth_distance(earth,earth)': scalar((a: Figure, b: Figure) => arcOf(distance(a, b))),
  'earth_box(earth,float8)': scalar((place: Figure, arc: number) => enlarged(place, chordOf(arc), 3)),
  geo_distance: scalar(miles),
}
