/** What encloses an area: boxes, closed paths, polygons and circles; and open paths, which are measured in the same way. */
import { mapMany, passNode } from '../deadline.ts'
import type { CallContext } from '../function.ts'
import {
  distance,
  isOnSegment,
  type Line,
  middle,
  type Nearest,
  nearest,
  nearestOfSegments,
  nearestOnSegment,
  type Point,
  type Segment,
  samePoint,
  segmentCrossesLine,
  segmentsCross,
} from './lines.ts'
import { atMost, equal, isZero, larger, less, minus, over, plus, smaller, times } from './measure.ts'

export interface Box {
  readonly high: Point
  readonly low: Point
}
export interface Circle {
  readonly center: Point
  readonly radius: number
}
export type Points = readonly Point[]

export const boxOf = (p: Point, q: Point): Box => ({
  high: { x: larger(p.x, q.x), y: larger(p.y, q.y) },
  low: { x: smaller(p.x, q.x), y: smaller(p.y, q.y) },
})
export const boundingBox = (points: Points): Box => ({
  high: { x: points.map((p) => p.x).reduce(larger), y: points.map((p) => p.y).reduce(larger) },
  low: { x: points.map((p) => p.x).reduce(smaller), y: points.map((p) => p.y).reduce(smaller) },
})
export const boxArea = ({ high, low }: Box): number => times(minus(high.x, low.x), minus(high.y, low.y))
export const boxCenter = ({ high, low }: Box): Point => middle(high, low)

export const boxesOverlap = (a: Box, b: Box): boolean =>
  atMost(a.low.x, b.high.x) && atMost(b.low.x, a.high.x) && atMost(a.low.y, b.high.y) && atMost(b.low.y, a.high.y)
export const boxContains = (outer: Box, inner: Box): boolean =>
  atMost(inner.high.x, outer.high.x) &&
  atMost(outer.low.x, inner.low.x) &&
  atMost(inner.high.y, outer.high.y) &&
  atMost(outer.low.y, inner.low.y)
/** To the bit, unlike the others. */
export const boxContainsPoint = ({ high, low }: Box, { x, y }: Point): boolean =>
  high.x >= x && x >= low.x && high.y >= y && y >= low.y

/** Its four sides, in the order in which PostgreSQL tries them: of sides that are as near the first one counts. */
function sidesOf({ high, low }: Box): readonly Segment[] {
  const [left, right] = [
    { x: low.x, y: high.y },
    { x: high.x, y: low.y },
  ]
  return [
    [low, left],
    [high, left],
    [low, right],
    [high, right],
  ]
}

export const lineCrossesBox = (l: Line, box: Box): boolean =>
  sidesOf(box).some((side) => segmentCrossesLine(side, l) !== undefined)
export function segmentMeetsBox(s: Segment, box: Box): boolean {
  if (!boxesOverlap(boundingBox(s), box)) return false
  if (boxContainsPoint(box, s[0]) || boxContainsPoint(box, s[1])) return true
  return sidesOf(box).some((side) => segmentsCross(side, s) !== undefined)
}

export function nearestOnBox(box: Box, to: Point): Nearest {
  if (boxContainsPoint(box, to)) return { point: to, distance: 0 }
  return nearest(sidesOf(box).map((side) => nearestOnSegment(side, to)))
}
/** Where they meet, the segment's point that is nearest to the box's centre. */
export function nearestOnBoxToSegment(box: Box, s: Segment): Nearest {
  if (segmentMeetsBox(s, box)) return { point: nearestOnSegment(s, boxCenter(box)).point, distance: 0 }
  return nearest(sidesOf(box).map((side) => nearestOfSegments(side, s)))
}

/** From each point to the one before it; the first has one before it in what is closed. */
export function edges(points: Points, isClosed: boolean): Segment[] {
  return points.flatMap((point, i) => (i > 0 || isClosed ? [[points.at(i - 1)!, point] as const] : []))
}

/** -0 and 0 alike: half the sum of the cross products. */
export function pathArea(points: Points): number {
  let area = 0
  for (const [i, p] of points.entries()) {
    const q = points[(i + 1) % points.length]!
    area = minus(plus(area, times(p.x, q.y)), times(p.y, q.x))
  }
  return over(Math.abs(area), 2)
}

export function pathsCross(a: Points, aClosed: boolean, b: Points, bClosed: boolean): boolean {
  if (!boxesOverlap(boundingBox(a), boundingBox(b))) return false
  const others = edges(b, bClosed)
  return edges(a, aClosed).some((edge) => {
    passNode()
    return others.some((other) => segmentsCross(edge, other) !== undefined)
  })
}

/** A polygon's side is on it, however often a ray from the point crosses the others. */
export function isInside(at: Point, points: Points): boolean {
  let crossings = 0
  let before = relative(points[0]!, at)
  for (let i = 1; i <= points.length; i++) {
    const next = relative(points[i % points.length]!, at)
    const crossed = crossesRay(next, before)
    if (crossed === undefined) return true
    crossings += crossed
    before = next
  }
  return crossings !== 0
}
const relative = (p: Point, to: Point): Point => ({ x: minus(p.x, to.x), y: minus(p.y, to.y) })

/**
 * How a side crosses the ray from the origin to the right: 2 upwards, -2 downwards, 1 and -1 where it ends on the ray, 0 where
 * it does not. undefined: the origin lies on it.
 */
function crossesRay({ x, y }: Point, before: Point): number | undefined {
  if (isZero(y)) {
    if (isZero(x)) return undefined
    if (less(0, x)) {
      if (isZero(before.y)) return less(0, before.x) ? 0 : undefined
      return less(before.y, 0) ? 1 : -1
    }
    return !isZero(before.y) || less(before.x, 0) ? 0 : undefined
  }
  const direction = less(0, y) ? 1 : -1
  if (isZero(before.y)) return less(before.x, 0) ? 0 : direction
  if (less(0, direction * before.y)) return 0
  if (atMost(0, x) && less(0, before.x)) return 2 * direction
  if (less(x, 0) && atMost(before.x, 0)) return 0
  const side = minus(times(minus(x, before.x), y), times(minus(y, before.y), x))
  if (isZero(side)) return undefined
  return less(0, direction * side) ? 0 : 2 * direction
}

export const nearestEdge = (sides: readonly Segment[], to: Point): number =>
  sides.map((side) => nearestOnSegment(side, to).distance).reduce(smaller)
/** The side that closes a polygon is measured from its first point on: from the other end the last digits may differ. */
export const polygonToPoint = (points: Points, to: Point): number =>
  isInside(to, points) ? 0 : nearestEdge([[points[0]!, points.at(-1)!], ...edges(points, false)], to)

export function polygonsOverlap(a: Points, b: Points): boolean {
  return pathsCross(a, true, b, true) || (boxesOverlap(boundingBox(a), boundingBox(b)) && isAnyInside(a, b))
}
const isAnyInside = (a: Points, b: Points): boolean => isInside(a[0]!, b) || isInside(b[0]!, a)

/** Neither list is empty. */
export const nearestOfEdges = (some: readonly Segment[], others: readonly Segment[]): number =>
  mapMany(some, (edge) => others.map((other) => nearestOfSegments(edge, other).distance).reduce(smaller)).reduce(
    smaller,
  )

export const polygonDistance = (a: Points, b: Points): number =>
  polygonsOverlap(a, b) ? 0 : nearestOfEdges(edges(a, true), edges(b, true))

export function polygonContains(outer: Points, inner: Points, context: CallContext): boolean {
  if (!boxContains(boundingBox(outer), boundingBox(inner))) return false
  return edges(inner, true).every((edge) => isSegmentInside(edge, outer, 0, context))
}

/** Asks of the sides from `start` on: those before it have been asked when a segment is cut in two. */
function isSegmentInside([p, q]: Segment, points: Points, start: number, context: CallContext): boolean {
  context.checkInterrupts()
  passNode()
  let isCut = false
  for (let i = start; i < points.length; i++) {
    const side: Segment = [points.at(i - 1)!, points[i]!]
    if (isOnSegment(side, p)) {
      if (isOnSegment(side, q)) return true
      if (!isRestInside([p, q], side, points, i + 1, context)) return false
    } else if (isOnSegment(side, q)) {
      if (!isRestInside([q, p], side, points, i + 1, context)) return false
    } else {
      const at = segmentsCross([p, q], side)
      if (at === undefined) continue
      isCut = true
      if (!isSegmentInside([p, at], points, i + 1, context)) return false
      if (!isSegmentInside([q, at], points, i + 1, context)) return false
    }
  }
  return isCut || isInside(middle(p, q), points)
}
/** `from` lies on the side and `to` does not: what sticks out of a side on the same line is asked of the others. */
function isRestInside(
  [from, to]: Segment,
  side: Segment,
  points: Points,
  start: number,
  context: CallContext,
): boolean {
  const ends = samePoint(from, side[0]) ? [side[1]] : samePoint(from, side[1]) ? [side[0]] : side
  const end = ends.find((point) => isOnSegment([from, to], point))
  return end === undefined || isSegmentInside([to, end], points, start, context)
}

/** The same points in the same order, from wherever they begin, forwards or backwards. */
export function samePolygon(a: Points, b: Points): boolean {
  if (a.length !== b.length) return false
  const fits = (from: number, step: number): boolean =>
    a.every((p, i) => samePoint(b.at((from + i * step) % b.length)!, p))
  return b.some((_, from) => fits(from, 1) || fits(from, -1))
}

export const circleArea = ({ radius }: Circle): number => times(times(radius, radius), Math.PI)
export const sameCircle = (a: Circle, b: Circle): boolean =>
  ((Number.isNaN(a.radius) && Number.isNaN(b.radius)) || equal(a.radius, b.radius)) && samePoint(a.center, b.center)

export function circleAround(points: Points): Circle {
  const sum = points.reduce((p, q) => ({ x: plus(p.x, q.x), y: plus(p.y, q.y) }), { x: 0, y: 0 })
  const center = { x: over(sum.x, points.length), y: over(sum.y, points.length) }
  return { center, radius: over(points.map((p) => distance(p, center)).reduce(plus, 0), points.length) }
}
