/**
 * How far a window's calls look from a row. Where that is known, a long partition is handed on in pieces, and only the rows
 * that later ones look back at are kept: a LIMIT or a cursor above waits for no more, and memory stays level.
 *
 *     row_number()                                  no other row
 *     lag(a, 2), lead(a)                            two back, one ahead
 *     avg(a) OVER (… ROWS 6 PRECEDING)              six back
 *     rank(), sum(a) OVER (ORDER BY at)             its peers; the ranks and the sum so far are carried on
 */
import type { Expression } from '../../plan/expression.ts'
import type { Row } from '../../types/value.ts'
import { isVolatileExpression } from '../effects.ts'
import type { CompileEnv } from '../env.ts'
import { isGiven } from '../expression/evaluate.ts'
import type { Execution } from '../operator.ts'
import { boundValue, isOfValue } from '../scan/bound-value.ts'
import type { WindowPlan } from './frame.ts'

export interface Reach {
  readonly back: number
  readonly ahead: number
  /** Peers stay in one piece. */
  readonly byPeers: boolean
}

/** Rows from the current one, negative ones before it; NaN: unknown. */
type Distance = (x: Execution) => number

/** Undefined: a call may need the whole partition. */
export function compileReach(plan: WindowPlan, env: CompileEnv): (x: Execution) => Reach | undefined {
  const distances: Distance[] = []
  const unknown = () => undefined
  let byPeers = false
  for (const call of plan.calls) {
    // The arguments of the rows at a cut are computed for both pieces.
    if ([...call.args, call.filter].some((e) => e !== undefined && isVolatileExpression(e, env.catalog))) return unknown
    const name = call.aggregate ? undefined : (env.catalog.function(call.function)?.source ?? '')
    if (name === undefined || /^window_(first|last|nth)_value$/.test(name)) {
      const isFromFirst = plan.start.kind === 'unbounded-preceding'
      if (plan.exclude !== 'none' || plan.end.kind === 'unbounded-following') return unknown
      if (isFromFirst && name !== undefined) return unknown
      byPeers ||= plan.mode !== 'rows'
      for (const bound of [plan.start, plan.end]) {
        if (!('offset' in bound)) continue
        if (plan.mode !== 'rows') return unknown
        distances.push(distanceOf(bound.offset, bound.kind === 'preceding' ? -1 : 1, env))
      }
    } else if (/^window_(lag|lead)/.test(name))
      distances.push(distanceOf(call.args[1], name.startsWith('window_lag') ? -1 : 1, env))
    else if (/^window_(dense_)?rank$/.test(name)) byPeers = true
    else if (name !== 'window_row_number') return unknown
  }
  return (x) => {
    const all = distances.map((distance) => distance(x))
    return all.some(Number.isNaN) ? undefined : { back: -Math.min(0, ...all), ahead: Math.max(0, ...all), byPeers }
  }
}

function distanceOf(e: Expression | undefined, direction: 1 | -1, env: CompileEnv): Distance {
  if (e === undefined) return () => direction
  if (!isGiven(e, env.catalog)) return () => Number.NaN
  const value = boundValue(e, env)
  return (x) => {
    try {
      return direction * Number(value(x) ?? Number.NaN)
    } catch (error) {
      // It fails again where a row needs it.
      if (isOfValue(error)) return Number.NaN
      throw error
    }
  }
}

/** Fewer rows are not worth a piece. */
const PIECE_MIN = 64

/** Where the next piece ends, of a partition that may go on and whose rows before `done` are handed on; undefined: not yet. */
export function pieceEnd(
  { back, ahead, byPeers }: Reach,
  rows: readonly Row[],
  done: number,
  samePeers: ((a: Row, b: Row) => boolean) | undefined,
): number | undefined {
  let end = rows.length - Math.max(ahead, byPeers ? 1 : 0)
  if (end - done < Math.max(PIECE_MIN, back + ahead)) return undefined
  if (!byPeers) return end
  if (samePeers === undefined || samePeers(rows[done]!, rows[end]!)) return undefined
  while (end > done && samePeers(rows[end - 1]!, rows[end]!)) end--
  return end > done ? end : undefined
}
