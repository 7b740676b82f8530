/**
 * What can be done with geometric values: the bodies of PostgreSQL's operators, casts and functions. Comparisons of boxes and
 * circles are of their areas, of segments of their lengths, of paths of how many points they have.
 * Source: PostgreSQL manual, "Geometric Functions and Operators".
 */
import { passNode } from '../deadline.ts'
import { sqlError } from '../error.ts'
import { bound, type FunctionBody, type FunctionTable, scalar } from '../function.ts'
import { checkHeap } from '../heap.ts'
import { Figure, type Value } from '../value.ts'
import {
  type Box,
  boundingBox,
  boxArea,
  boxOf as boxBetween,
  boxCenter,
  boxContains,
  boxContainsPoint,
  boxesOverlap,
  type Circle,
  circleArea,
  circleAround,
  edges,
  isInside,
  lineCrossesBox,
  nearestEdge,
  nearestOfEdges,
  nearestOnBox,
  nearestOnBoxToSegment,
  type Points,
  pathArea,
  pathsCross,
  polygonContains,
  polygonDistance,
  polygonsOverlap,
  polygonToPoint,
  sameCircle,
  samePolygon,
  segmentMeetsBox,
} from './areas.ts'
import {
  box,
  boxOf,
  circle,
  circleOf,
  figureOf,
  line,
  lineOf,
  point,
  pointOf,
  pointsOf,
  segment,
  segmentOf,
} from './figures.ts'
import {
  crossing,
  distance,
  isOnLine,
  isOnSegment,
  isPerpendicular,
  type Line,
  lineDistance,
  lineSlope,
  middle,
  type Nearest,
  nearestOfSegments,
  nearestOnLine,
  nearestOnSegment,
  nearestOnSegmentToLine,
  normalSlope,
  type Point,
  type Segment,
  sameLine,
  samePoint,
  segmentCrossesLine,
  segmentsCross,
  slope,
} from './lines.ts'
import { atMost, diagonal, equal, isBelow, isZero, larger, less, minus, over, plus, smaller, times } from './measure.ts'
import { lineBetween } from './text.ts'

/** How a kind of argument is read from its value. */
const p = pointOf
const s = segmentOf
const l = lineOf
const b = boxOf
const c = circleOf
const ps = pointsOf
type Read<T> = (value: Figure) => T

const one = <A>(read: Read<A>, run: (a: A) => Value): FunctionBody => scalar((a: Figure) => run(read(a)))
const two = <A, B>(readA: Read<A>, readB: Read<B>, run: (a: A, b: B) => Value): FunctionBody =>
  scalar((a: Figure, other: Figure) => run(readA(a), readB(other)))
const swapped = <A, B>(readB: Read<B>, readA: Read<A>, run: (a: A, b: B) => Value): FunctionBody =>
  two(readB, readA, (other, a) => run(a, other))

/** The point, or NULL where a distance is not a number. */
const found = ({ point: at, distance: far }: Nearest): Value => (Number.isNaN(far) ? null : point(at))
const pointOrNull = (at: Point | undefined): Value => (at === undefined ? null : point(at))
const isClosed = ({ kind }: Figure): boolean => kind === 'closed path'
const notNegative = (n: number): number => (isBelow(n, 0) ? 0 : n)

/** a < b … a >= b, of a number that each value gives. */
function measured<T>(
  prefix: string,
  read: Read<T>,
  measure: (value: T) => number,
  operators = 'lt le gt ge eq ne',
): FunctionTable {
  const pairs: Readonly<Record<string, (a: number, b: number) => boolean>> = {
    lt: less,
    le: atMost,
    gt: (a, other) => less(other, a),
    ge: (a, other) => atMost(other, a),
    eq: equal,
    ne: (a, other) => !equal(a, other),
  }
  return Object.fromEntries(
    operators.split(' ').map((name) => {
      return [`${prefix}_${name}`, two(read, read, (a, other) => pairs[name]!(measure(a), measure(other)))]
    }),
  )
}

/** Where one box lies beside another; `below` is less and `within` less or equal, as the type takes them. */
function placed(
  prefix: string,
  read: Read<Box>,
  below: (a: number, b: number) => boolean,
  within: (a: number, b: number) => boolean,
): FunctionTable {
  return {
    [`${prefix}_left`]: two(read, read, (a, other) => below(a.high.x, other.low.x)),
    [`${prefix}_overleft`]: two(read, read, (a, other) => within(a.high.x, other.high.x)),
    [`${prefix}_right`]: two(read, read, (a, other) => below(other.high.x, a.low.x)),
    [`${prefix}_overright`]: two(read, read, (a, other) => within(other.low.x, a.low.x)),
    [`${prefix}_below`]: two(read, read, (a, other) => below(a.high.y, other.low.y)),
    [`${prefix}_overbelow`]: two(read, read, (a, other) => within(a.high.y, other.high.y)),
    [`${prefix}_above`]: two(read, read, (a, other) => below(other.high.y, a.low.y)),
    [`${prefix}_overabove`]: two(read, read, (a, other) => within(other.low.y, a.low.y)),
  }
}
const boundsOf = (polygon: Figure): Box => boundingBox(ps(polygon))
function extentOf(value: Figure): Box {
  const { center, radius } = c(value)
  return {
    high: { x: plus(center.x, radius), y: plus(center.y, radius) },
    low: { x: minus(center.x, radius), y: minus(center.y, radius) },
  }
}

// As complex numbers: a product turns and stretches.
const add = (a: Point, by: Point): Point => ({ x: plus(a.x, by.x), y: plus(a.y, by.y) })
const subtract = (a: Point, by: Point): Point => ({ x: minus(a.x, by.x), y: minus(a.y, by.y) })
const multiply = (a: Point, by: Point): Point => ({
  x: minus(times(a.x, by.x), times(a.y, by.y)),
  y: plus(times(a.x, by.y), times(a.y, by.x)),
})
function divide(a: Point, by: Point): Point {
  const size = plus(times(by.x, by.x), times(by.y, by.y))
  return {
    x: over(plus(times(a.x, by.x), times(a.y, by.y)), size),
    y: over(minus(times(a.y, by.x), times(a.x, by.y)), size),
  }
}
const MOVES = { add, sub: subtract, mul: multiply, div: divide }

/** Each operator with a point on its right, of points, boxes, paths and circles. */
function moves(): FunctionTable {
  const table: Record<string, FunctionBody> = {}
  for (const [name, move] of Object.entries(MOVES)) {
    const turns = name === 'mul' || name === 'div'
    table[`point_${name}`] = two(p, p, (a, by) => point(move(a, by)))
    table[`box_${name}`] = two(b, p, ({ high, low }, by) => {
      const [first, second] = [move(high, by), move(low, by)]
      return box(turns ? boxBetween(first, second) : { high: first, low: second })
    })
    table[`path_${name}_pt`] = scalar((path: Figure, by: Figure) => {
      return figureOf(
        path.kind,
        ps(path).map((at) => move(at, p(by))),
      )
    })
    table[`circle_${name}_pt`] = two(c, p, ({ center, radius }, by) => {
      const stretched = name === 'mul' ? times : over
      return circle({ center: move(center, by), radius: turns ? stretched(radius, diagonal(by.x, by.y)) : radius })
    })
  }
  return table
}

/** Distances are the same both ways. */
const DISTANCES: FunctionTable = {
  point_distance: two(p, p, distance),
  dist_pl: two(p, l, (to, on) => nearestOnLine(on, to).distance),
  dist_lp: two(l, p, (on, to) => nearestOnLine(on, to).distance),
  dist_ps: two(p, s, (to, on) => nearestOnSegment(on, to).distance),
  dist_sp: two(s, p, (on, to) => nearestOnSegment(on, to).distance),
  dist_pb: two(p, b, (to, on) => nearestOnBox(on, to).distance),
  dist_bp: two(b, p, (on, to) => nearestOnBox(on, to).distance),
  dist_sl: two(s, l, (on, to) => nearestOnSegmentToLine(on, to).distance),
  dist_ls: swapped(l, s, (on: Segment, to: Line) => nearestOnSegmentToLine(on, to).distance),
  dist_sb: swapped(s, b, (on: Box, to: Segment) => nearestOnBoxToSegment(on, to).distance),
  dist_bs: two(b, s, (on, to) => nearestOnBoxToSegment(on, to).distance),
  dist_ppath: scalar((to: Figure, path: Figure) => pathToPoint(path, p(to))),
  dist_pathp: scalar((path: Figure, to: Figure) => pathToPoint(path, p(to))),
  dist_ppoly: two(p, ps, (to, polygon) => polygonToPoint(polygon, to)),
  dist_polyp: two(ps, p, polygonToPoint),
  dist_pc: two(p, c, circleToPoint),
  dist_cpoint: swapped(c, p, circleToPoint),
  dist_cpoly: swapped(c, ps, polygonToCircle),
  dist_polyc: two(ps, c, polygonToCircle),
  lseg_distance: two(s, s, (a, other) => nearestOfSegments(a, other).distance),
  line_distance: two(l, l, lineDistance),
  box_distance: two(b, b, (a, other) => distance(boxCenter(a), boxCenter(other))),
  circle_distance: two(c, c, (a, other) => {
    return notNegative(minus(distance(a.center, other.center), plus(a.radius, other.radius)))
  }),
  poly_distance: two(ps, ps, polygonDistance),
  path_distance: scalar((a: Figure, other: Figure) => {
    const others = edges(ps(other), isClosed(other))
    const own = edges(ps(a), isClosed(a))
    return own.length === 0 || others.length === 0 ? null : nearestOfEdges(own, others)
  }),
}
function pathToPoint(path: Figure, to: Point): number {
  const sides = edges(ps(path), isClosed(path))
  // An open path of one point has no side.
  return sides.length === 0 ? 0 : nearestEdge(sides, to)
}
function circleToPoint(to: Point, { center, radius }: Circle): number {
  return notNegative(minus(distance(to, center), radius))
}
function polygonToCircle(polygon: Points, { center, radius }: Circle): number {
  return notNegative(minus(polygonToPoint(polygon, center), radius))
}

/** ##: the point of the second that is nearest to the first; NULL for what is parallel. */
const NEAREST_POINTS: FunctionTable = {
  close_pl: two(p, l, (to, on) => found(nearestOnLine(on, to))),
  close_ps: two(p, s, (to, on) => found(nearestOnSegment(on, to))),
  close_pb: two(p, b, (to, on) => found(nearestOnBox(on, to))),
  close_ls: two(l, s, (to, on) => (lineSlope(to) === slope(on) ? null : found(nearestOnSegmentToLine(on, to)))),
  close_lseg: two(s, s, (to, on) => (slope(to) === slope(on) ? null : found(nearestOfSegments(on, to)))),
  close_sb: two(s, b, (to, on) => found(nearestOnBoxToSegment(on, to))),
}

const POINTS: FunctionTable = {
  construct_point: scalar((x: number, y: number) => new Figure('point', [x, y])),
  point_left: two(p, p, (a, other) => less(a.x, other.x)),
  point_right: two(p, p, (a, other) => less(other.x, a.x)),
  point_below: two(p, p, (a, other) => less(a.y, other.y)),
  point_above: two(p, p, (a, other) => less(other.y, a.y)),
  point_vert: two(p, p, (a, other) => equal(a.x, other.x)),
  point_horiz: two(p, p, (a, other) => equal(a.y, other.y)),
  point_eq: two(p, p, samePoint),
  point_ne: two(p, p, (a, other) => !samePoint(a, other)),
  point_slope: two(p, p, (a, other) => slope([a, other])),
  point_box: one(p, (at) => box({ high: at, low: at })),
}

const SEGMENTS: FunctionTable = {
  lseg_construct: two(p, p, (a, other) => segment([a, other])),
  lseg_length: one(s, (a) => distance(...a)),
  lseg_center: one(s, (a) => point(middle(...a))),
  lseg_vertical: one(s, ([from, to]) => equal(from.x, to.x)),
  lseg_horizontal: one(s, ([from, to]) => equal(from.y, to.y)),
  lseg_parallel: two(s, s, (a, other) => equal(slope(a), slope(other))),
  lseg_perp: two(s, s, (a, other) => equal(slope(a), normalSlope(other))),
  ...measured('lseg', s, (a) => distance(...a), 'lt le gt ge'),
  lseg_eq: two(s, s, (a, other) => samePoint(a[0], other[0]) && samePoint(a[1], other[1])),
  lseg_ne: two(s, s, (a, other) => !samePoint(a[0], other[0]) || !samePoint(a[1], other[1])),
  lseg_intersect: two(s, s, (a, other) => segmentsCross(a, other) !== undefined),
  lseg_interpt: two(s, s, (a, other) => pointOrNull(segmentsCross(a, other))),
  inter_sl: two(s, l, (a, other) => segmentCrossesLine(a, other) !== undefined),
  inter_sb: two(s, b, segmentMeetsBox),
  on_ps: two(p, s, (at, on) => isOnSegment(on, at)),
  on_sl: two(s, l, (a, on) => isOnLine(on, a[0]) && isOnLine(on, a[1])),
  on_sb: two(s, b, (a, inside) => boxContainsPoint(inside, a[0]) && boxContainsPoint(inside, a[1])),
}

const LINES: FunctionTable = {
  line_construct_pp: two(p, p, (a, other) => line(lineBetween([a, other], '22023'))),
  line_intersect: two(l, l, (a, other) => crossing(a, other) !== undefined),
  line_parallel: two(l, l, (a, other) => crossing(a, other) === undefined),
  line_interpt: two(l, l, (a, other) => pointOrNull(crossing(a, other))),
  line_perp: two(l, l, isPerpendicular),
  line_vertical: one(l, (a) => isZero(a.b)),
  line_horizontal: one(l, (a) => isZero(a.a)),
  line_eq: two(l, l, sameLine),
  inter_lb: two(l, b, lineCrossesBox),
  on_pl: two(p, l, (at, on) => isOnLine(on, at)),
}

const BOXES: FunctionTable = {
  ...placed('box', b, less, atMost),
  ...measured('box', b, boxArea, 'lt le gt ge eq'),
  box_below_eq: two(b, b, (a, other) => atMost(a.high.y, other.low.y)),
  box_above_eq: two(b, b, (a, other) => atMost(other.high.y, a.low.y)),
  box_same: two(b, b, (a, other) => samePoint(a.high, other.high) && samePoint(a.low, other.low)),
  box_overlap: two(b, b, boxesOverlap),
  box_contain: two(b, b, boxContains),
  box_contained: two(b, b, (a, outer) => boxContains(outer, a)),
  box_contain_pt: two(b, p, boxContainsPoint),
  on_pb: two(p, b, (at, inside) => boxContainsPoint(inside, at)),
  box_area: one(b, boxArea),
  box_width: one(b, ({ high, low }) => minus(high.x, low.x)),
  box_height: one(b, ({ high, low }) => minus(high.y, low.y)),
  box_center: one(b, (a) => point(boxCenter(a))),
  box_diagonal: one(b, ({ high, low }) => segment([high, low])),
  box_circle: one(b, (a) => circle({ center: boxCenter(a), radius: distance(boxCenter(a), a.high) })),
  box_poly: one(b, ({ high, low }) => {
    return figureOf('polygon', [low, { x: low.x, y: high.y }, high, { x: high.x, y: low.y }])
  }),
  box_intersect: two(b, b, (a, other) => {
    if (!boxesOverlap(a, other)) return null
    return box({
      high: { x: smaller(a.high.x, other.high.x), y: smaller(a.high.y, other.high.y) },
      low: { x: larger(a.low.x, other.low.x), y: larger(a.low.y, other.low.y) },
    })
  }),
  boxes_bound_box: two(b, b, (a, other) => box(boundingBox([a.high, a.low, other.high, other.low]))),
  points_box: two(p, p, (a, other) => box(boxBetween(a, other))),
}

const closedOrNot = (kind: Figure['kind']): FunctionBody => scalar((path: Figure) => new Figure(kind, path.numbers))
const countPoints: FunctionBody = one(ps, (points) => points.length)

function isOnPath(at: Point, path: Figure): boolean {
  if (isClosed(path)) return isInside(at, ps(path))
  return edges(ps(path), false).some((edge) => isOnSegment(edge, at))
}
const NUMBERS_OF_POINTS: Readonly<Record<string, (a: number, b: number) => boolean>> = {
  lt: (a, other) => a < other,
  gt: (a, other) => a > other,
  eq: (a, other) => a === other,
  le: (a, other) => a <= other,
  ge: (a, other) => a >= other,
}

const PATHS: FunctionTable = {
  ...Object.fromEntries(
    Object.entries(NUMBERS_OF_POINTS).map(([name, holds]) => {
      return [`path_n_${name}`, two(ps, ps, (a, other) => holds(a.length, other.length))]
    }),
  ),
  path_npoints: countPoints,
  path_isclosed: scalar(isClosed),
  path_isopen: scalar((path: Figure) => !isClosed(path)),
  path_close: closedOrNot('closed path'),
  path_open: closedOrNot('open path'),
  path_area: scalar((path: Figure) => (isClosed(path) ? pathArea(ps(path)) : null)),
  path_length: scalar((path: Figure) => {
    return edges(ps(path), isClosed(path)).reduce((length, edge) => plus(length, distance(...edge)), 0)
  }),
  path_inter: scalar((a: Figure, other: Figure) => pathsCross(ps(a), isClosed(a), ps(other), isClosed(other))),
  path_add: scalar((a: Figure, other: Figure) => {
    return isClosed(a) || isClosed(other) ? null : new Figure('open path', [...a.numbers, ...other.numbers])
  }),
  on_ppath: scalar((at: Figure, path: Figure) => isOnPath(p(at), path)),
  'path_contain_pt(path,point)': scalar((path: Figure, at: Figure) => isOnPath(p(at), path)),
  path_poly: scalar((path: Figure) => {
    if (!isClosed(path)) throw sqlError('22023', 'open path cannot be converted to polygon')
    return new Figure('polygon', path.numbers)
  }),
}

const POLYGONS: FunctionTable = {
  // To the bit, unlike those of boxes.
  ...placed(
    'poly',
    boundsOf,
    (a, other) => a < other,
    (a, other) => a <= other,
  ),
  poly_npoints: countPoints,
  poly_same: two(ps, ps, samePolygon),
  poly_overlap: two(ps, ps, polygonsOverlap),
  poly_contain: bound(
    ({ context }) =>
      (outer: Figure, inner: Figure) =>
        polygonContains(ps(outer), ps(inner), context),
  ),
  poly_contained: bound(
    ({ context }) =>
      (inner: Figure, outer: Figure) =>
        polygonContains(ps(outer), ps(inner), context),
  ),
  poly_contain_pt: two(ps, p, (outer, at) => isInside(at, outer)),
  pt_contained_poly: two(p, ps, isInside),
  poly_center: one(ps, (points) => point(circleAround(points).center)),
  poly_box: one(boundsOf, box),
  spg_poly_quad_compress: one(boundsOf, box),
  poly_path: closedOrNot('closed path'),
  poly_circle: one(ps, (points) => circle(circleAround(points))),
}

const POINTS_MAX = 2 ** 27

/** While a figure is worked on. */
const POINT_BYTES = 128
const FEW_POINTS = 1 << 14

function polygonIn(count: number, { center, radius }: Circle): Figure {
  if (isZero(radius)) throw sqlError('0A000', 'cannot convert circle with radius zero to polygon')
  if (count < 2) throw sqlError('22023', 'must request at least 2 points')
  if (count >= POINTS_MAX) throw sqlError('54000', 'too many points requested')
  if (count > FEW_POINTS) checkHeap(count * POINT_BYTES)
  const step = over(2 * Math.PI, count)
  const numbers: number[] = []
  for (let i = 0; i < count; i++) {
    passNode()
    const angle = times(step, i)
    numbers.push(minus(center.x, times(radius, Math.cos(angle))), plus(center.y, times(radius, Math.sin(angle))))
  }
  return new Figure('polygon', numbers)
}

const CIRCLES: FunctionTable = {
  ...placed('circle', extentOf, less, atMost),
  ...measured('circle', c, circleArea),
  cr_circle: scalar((center: Figure, radius: number) => circle({ center: p(center), radius })),
  circle_same: two(c, c, sameCircle),
  circle_overlap: two(c, c, (a, other) => atMost(distance(a.center, other.center), plus(a.radius, other.radius))),
  circle_contain: two(c, c, circleContains),
  circle_contained: swapped(c, c, circleContains),
  circle_contain_pt: two(c, p, ({ center, radius }, at) => distance(center, at) <= radius),
  pt_contained_circle: two(p, c, (at, { center, radius }) => distance(center, at) <= radius),
  circle_area: one(c, circleArea),
  circle_diameter: one(c, ({ radius }) => times(radius, 2)),
  circle_radius: one(c, ({ radius }) => radius),
  circle_center: one(c, ({ center }) => point(center)),
  circle_box: one(c, ({ center, radius }) => {
    const half = over(radius, Math.SQRT2)
    const corner = { x: half, y: half }
    return box({ high: add(center, corner), low: subtract(center, corner) })
  }),
  circle_poly: scalar((count: number, of: Figure) => polygonIn(count, c(of))),
  'polygon(circle)': one(c, (of) => polygonIn(12, of)),
}
function circleContains(outer: Circle, inner: Circle): boolean {
  return atMost(distance(outer.center, inner.center), minus(outer.radius, inner.radius))
}

export const GEOMETRIC_FUNCTIONS: FunctionTable = {
  ...POINTS,
  ...SEGMENTS,
  ...LINES,
  ...BOXES,
  ...PATHS,
  ...POLYGONS,
  ...CIRCLES,
  ...DISTANCES,
  ...NEAREST_POINTS,
  ...moves(),
}
