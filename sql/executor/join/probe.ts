/**
 * The second half of a hash join: outer rows meet the inner rows that have their key's number.
 *
 *     inner rows by key number:  offsets  0 2 3 …      key 0 has rows 0 and 1; key 1 has row 2; …
 *
 * Right semi and right anti joins give inner rows: those that an outer row has found, or those that none has.
 */

import type { Plan } from '../../plan/plan.ts'
import type { Row } from '../../types/value.ts'
import { joinsRowByRow } from '../effects.ts'
import type { CompileEnv } from '../env.ts'
import { compileJoinPredicate } from '../expression/compile.ts'
import { isFull } from '../memory/memory.ts'
import {
  BATCH_ROWS,
  type Execution,
  grownBatch,
  type MutableRow,
  Pause,
  type RowBatch,
  SLICE_OVER,
  type Step,
  type Steps,
} from '../operator.ts'
import { Pace } from '../pace.ts'
import { inBatches } from '../simple.ts'
import { rowJoiner } from './join-row.ts'
import type { Partners } from './kept.ts'
import { nulls, unmatched } from './nested-loop.ts'

export type HashJoin = Extract<Plan, { kind: 'hash-join' | 'merge-join' }>

export const keepsOuterRows = ({ join }: HashJoin): boolean => join === 'left' || join === 'full' || join === 'anti'
export const keepsInnerRows = ({ join }: HashJoin): boolean =>
  join === 'right' || join === 'full' || join === 'right-anti'
export const givesOuterOnly = ({ join }: HashJoin): boolean => join === 'semi' || join === 'anti'
export const givesInnerOnly = ({ join }: HashJoin): boolean => join === 'right-semi' || join === 'right-anti'
/** Whether there is a partner is all that is asked: one row a key is enough. */
export const needsOneRowPerKey = (plan: HashJoin): boolean => givesOuterOnly(plan) && plan.on === undefined

/** The number of a key with a NULL in it. One that no inner row has is -1. */
export const NULL_KEY = -2
/** `at`: the row's place in its batch. */
export type NumberOf = (row: Row, at: number) => number

export interface Hashed extends Omit<Partners, 'table'> {
  /** How many there are. */
  readonly keys: number
}

/** `ids`: the key number of each row. */
export function byKey(keys: number, rows: readonly Row[], ids: ArrayLike<number>): Hashed {
  // When every key is there once, a key's number is its row's.
  if (keys === rows.length) return { keys, rows, offsets: undefined, widest: Math.min(1, rows.length) }
  const placeOf = (i: number): number => (ids[i]! < 0 ? keys : ids[i]!)
  const offsets = new Int32Array(keys + 3)
  let widest = 0
  for (let i = 0; i < rows.length; i++) widest = Math.max(widest, ++offsets[placeOf(i) + 2]!)
  for (let i = 2; i < offsets.length; i++) offsets[i]! += offsets[i - 1]!
  const ordered = rows.slice()
  for (let i = 0; i < rows.length; i++) ordered[offsets[placeOf(i) + 1]!++] = rows[i]!
  return { keys, rows: ordered, offsets, widest }
}

/** Not for a `NOT IN` that has met a NULL among its inner keys: that has no rows. */
export type Probe = (x: Execution, inner: Hashed, outer: Iterable<Step>, numberOf: NumberOf) => Steps

export function compileProbe(plan: HashJoin, env: CompileEnv): Probe {
  const { join, nullAware } = plan
  const outerWidth = plan.outer.columns.length
  const innerWidth = plan.inner.columns.length
  const on = plan.on && compileJoinPredicate(plan.on, outerWidth, env)
  const joined = rowJoiner(outerWidth, innerWidth, plan.estimate.rows)
  const outerOnly = givesOuterOnly(plan)
  const keepsOuter = keepsOuterRows(plan)
  const keepsInner = keepsInnerRows(plan)
  const innerNulls = nulls(innerWidth)
  const outerNulls = nulls(outerWidth)
  const isRowByRow = joinsRowByRow(plan, env)
  return givesInnerOnly(plan) ? mark : probe

  /** Finds out which inner rows have a partner; the outer rows are read only until all have. */
  function* mark(x: Execution, { keys, rows, offsets }: Hashed, outerSteps: Iterable<Step>, numberOf: NumberOf): Steps {
    const matches = on?.bind(x)
    const matched = new Uint8Array(rows.length)
    /** Of each key, rows without a partner so far. */
    const open = Int32Array.from({ length: keys }, (_, id) => (offsets ? offsets[id + 1]! - offsets[id]! : 1))
    /** Their places come first among those of their key. */
    const places = new Int32Array(rows.length).map((_, at) => at)
    let openKeys = keys
    const pace = new Pace(x)
    for (const step of openKeys === 0 ? [] : outerSteps) {
      if (step instanceof Pause) {
        yield step
        continue
      }
      for (let i = 0; i < step.length; i++) {
        const row = step[i]!
        const id = numberOf(row, i)
        if (id < 0 || open[id] === 0) continue
        const first = offsets?.[id] ?? id
        let end = first
        for (let place = first; place < first + open[id]!; place++) {
          const at = places[place]!
          if (matches === undefined || matches(row, rows[at]!)) matched[at] = 1
          else places[end++] = at
          if (pace.over()) yield SLICE_OVER
        }
        open[id] = end - first
        if (end === first) openKeys--
      }
      if (openKeys === 0) break
      if (x.sliceOver()) yield SLICE_OVER
    }
    const wanted = join === 'right-semi' ? 1 : 0
    yield* inBatches(rows.filter((_, at) => matched[at] === wanted) as MutableRow[], () => x.sliceOver())
  }

  function* probe(x: Execution, { rows, offsets }: Hashed, outerSteps: Iterable<Step>, numberOf: NumberOf): Steps {
    if (rows.length === 0 && !keepsOuter) return
    const matches = on?.bind(x)
    const matched = keepsInner ? new Uint8Array(rows.length) : undefined
    let out: RowBatch = []
    let full = 1
    const pace = new Pace(x)
    for (const step of outerSteps) {
      if (step instanceof Pause) {
        yield step
        continue
      }
      for (let i = 0; i < step.length; i++) {
        const row = step[i]!
        const id = numberOf(row, i)
        let found = false
        if (id >= 0) {
          const end = offsets === undefined ? id + 1 : offsets[id + 1]!
          for (let at = offsets === undefined ? id : offsets[id]!; at < end; at++) {
            const innerRow = rows[at]!
            if (matches !== undefined) {
              if (pace.over()) yield SLICE_OVER
              if (!matches(row, innerRow)) continue
            }
            found = true
            if (outerOnly) break
            if (matched !== undefined) matched[at] = 1
            out.push(joined(row, innerRow))
            if (out.length >= BATCH_ROWS) {
              yield out
              out = []
              if (x.sliceOver()) yield SLICE_OVER
            }
          }
        } else if (nullAware && id === NULL_KEY && rows.length > 0) continue
        if (join === 'semi' ? found : keepsOuter && !found) out.push(outerOnly ? row : joined(row, innerNulls))
      }
      if (isFull(out, full)) {
        yield out
        if (!isRowByRow) full = grownBatch(full)
        out = []
      }
      if (x.sliceOver()) yield SLICE_OVER
    }
    if (matched !== undefined) yield* unmatched(rows, matched, joined, outerNulls, out)
    else if (out.length > 0) yield out
  }
}
