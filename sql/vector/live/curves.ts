/**
 * What a calibration has measured lies on curves of recall by effort, one for each depth, less what so small a sample cannot know.
 * Efforts in between are read off them, in logarithms of effort and of what is missed.
 */

export interface CalibrationRow {
  /** Of all entries that a search may return, 0 to 1. */
  readonly share: number
  readonly effort: number
  /** So many are to be found. */
  readonly depth: number
  readonly recall: number
  /** The standard error of `recall`. */
  readonly error: number
  /** Of queries that were really asked (audit.ts), not of stored vectors. */
  readonly isAsked?: true
  /** What such queries find at best, once there were too many to be somebody's odd ones. */
  readonly ceiling?: number
}

/** The least depth, and the greatest that all queries are judged at. */
export const NEAR = 10
export const DEEP = 100
/** Standard errors that the true recall may lie below the measured one. */
const ERRORS = 1.5
/** Of what may be missed, this part is left for what the curve does between the measured efforts. */
const BETWEEN = 0.05
/**
 * Where twice the effort misses so many times less, the curve is taken as a straight line: quantized codes that cannot tell a
 * cluster's vectors apart find them one by one, until the effort holds them all.
 */
const STEEP = 4
/** What twice the effort leaves of what is missed behind the curve's end, if not more. */
const LEFT = 0.7
/** Efforts more for each row further down, where that was not measured. */
export const ROOM = 2.5
/** So many candidates more for each row, at least, for ten times as many rows as DEEP: what they are among may end between (a cluster). */
const BEHIND = 1.5
/** A recall that is missed by more is not reached by twice the effort. */
const FAR = 0.1

/** Of one depth, with efforts ascending. */
type Curve = readonly CalibrationRow[]

export interface Curves {
  readonly share: number
  /** Ascending. */
  readonly byDepth: readonly Curve[]
}

const ascending = (values: readonly number[]): number[] => [...new Set(values)].sort((a, b) => a - b)
const depthOf = (curve: Curve): number => curve[0]!.depth

/** By descending share. */
export const curvesOf = (table: readonly CalibrationRow[]): readonly Curves[] =>
  ascending(table.map((row) => row.share))
    .reverse()
    .map((share) => {
      const rows = table.filter((row) => row.share === share)
      const depths = ascending(rows.map((row) => row.depth))
      return { share, byDepth: depths.map((depth) => rows.filter((row) => row.depth === depth)) }
    })

/** The effort that finds `recall` of `limit` rows; undefined: none is known to. */
export function effortBy({ byDepth }: Curves, recall: number, limit: number): number | undefined {
  const near = effortOn(byDepth[0]!, recall)
  if (near === undefined || limit <= NEAR) return near
  if (byDepth.length === 1) return near + ROOM * (limit - NEAR)
  const above = byDepth.findIndex((curve) => depthOf(curve) >= limit)
  const curve = above < 0 ? byDepth.at(-1)! : between(byDepth[above - 1]!, byDepth[above]!, limit)
  const effort = effortOn(curve, recall)
  if (effort === undefined) return undefined
  const grown = furtherDown(near, Math.max(effort, near), depthOf(curve), limit)
  return Math.max(grown, limit * (1 + BEHIND * Math.log10(limit / DEEP)))
}

/**
 * The further down a row lies, the more often it is missed, and steeply so where a cluster ends. So a straight line between the
 * numbers of rows that two depths miss is on the safe side, as no line between their efforts is.
 */
function between(lower: Curve, upper: Curve, depth: number): Curve {
  const weight = (((depth - depthOf(lower)) / (depthOf(upper) - depthOf(lower))) * depthOf(upper)) / depth
  const mixed = (low: number, high: number): number => low + (high - low) * weight
  return upper.map((high) => {
    const last = lower.at(-1)!
    const low = lower.find(({ effort }) => effort === high.effort) ?? (last.recall > high.recall ? last : high)
    return { ...high, depth, recall: mixed(low.recall, high.recall), error: mixed(low.error, high.error) }
  })
}

/** From the effort `at` a depth on: between a power of the number of rows and a straight line. */
function furtherDown(near: number, at: number, depth: number, limit: number): number {
  if (limit === depth) return at
  const power = near * (at / near) ** (Math.log(limit / NEAR) / Math.log(depth / NEAR))
  const line = at + ((limit - depth) * (at - near)) / (depth - NEAR)
  return Math.sqrt(power * line)
}

/** Where the curve reaches the recall; undefined: it stays far below. */
function effortOn(rows: Curve, recall: number): number | undefined {
  const missed = (row: CalibrationRow): number => Math.log(Math.max(1 - sureOf(row), 1e-4))
  const wanted = Math.log(Math.max(1 - recall, 1e-4))
  let before: CalibrationRow | undefined
  for (const row of rows) {
    if (missed(row) <= wanted) {
      if (before === undefined) return row.effort
      if (missed(before) - missed(row) > Math.log(STEEP))
        return (
          before.effort + ((row.effort - before.effort) * (recall - sureOf(before))) / (sureOf(row) - sureOf(before))
        )
      const part = (missed(before) - wanted) / (missed(before) - missed(row))
      return before.effort * (row.effort / before.effort) ** part
    }
    // What chance has made worse again is as it was.
    if (before === undefined || sureOf(row) >= sureOf(before)) before = row
  }
  const last = rows.at(-1)!
  if (sureOf(last) < recall - FAR) return undefined
  // As flat as it ends: where it does not rise any more, there is no such effort.
  const flat = rows.length < 2 ? 0 : Math.exp(missed(last) - missed(rows.at(-2)!))
  const left = Math.max(LEFT, flat)
  return left < 1 ? last.effort * 2 ** ((wanted - missed(last)) / Math.log(left)) : undefined
}

const sureOf = ({ recall, error }: CalibrationRow): number => recall - BETWEEN * (1 - recall) - ERRORS * error
