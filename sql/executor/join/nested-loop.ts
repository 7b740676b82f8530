/**
 * Joins without keys. For each outer row the inner plan runs again with that row's values in its outer slots
 * (slot-loop.ts); an inner plan without such parameters is read once and kept. RIGHT and FULL need the kept form: they
 * remember which inner rows found a partner.
 */

import { invariant } from '../../../storage/keys/invariant.ts'
import type { Plan } from '../../plan/plan.ts'
import type { Row, Value } from '../../types/value.ts'
import { opening } from '../cursor.ts'
import { hasEffects, isVolatilePlan, joinsRowByRow, mayBeEndless, runsRowByRow } from '../effects.ts'
import type { CompileEnv } from '../env.ts'
import { compileJoinPredicate, compileRow } from '../expression/compile.ts'
import { isFull } from '../memory/memory.ts'
import { Replay, RowStore } from '../memory/row-store.ts'
import { eachRow } from '../memory/spill.ts'
import {
  BATCH_ROWS,
  type Execution,
  grownBatch,
  type MutableRow,
  type Operator,
  Pause,
  type RowBatch,
  SLICE_OVER,
  type Step,
  type Steps,
} from '../operator.ts'
import { Pace } from '../pace.ts'
import { mayStop } from '../plan-walk.ts'
import { compileKept } from '../rescan.ts'
import { partnersExpecter } from './coming-partners.ts'
import { compileFirstPartners } from './first-partners.ts'
import { rowJoiner } from './join-row.ts'
import type { KeepInner } from './kept.ts'
import { type Candidates, compileLoopIndex, INDEXED_FROM } from './loop-index.ts'
import { rememberingRuns } from './remembered.ts'
import { type SlotJoin, SlotLoop } from './slot-loop.ts'

type NestedLoop = Extract<Plan, { kind: 'nested-loop' }>

export const nulls = (count: number): Value[] => new Array<Value>(count).fill(null)

export function compileNestedLoop(plan: NestedLoop, env: CompileEnv): Operator {
  const outer = env.compilePlan(plan.outer, env)
  if (plan.params.length > 0) return compileSlotLoop(plan, outer, env)
  const { kept, asNeeded } = loops(plan, env)
  if ((plan.join === 'semi' || plan.join === 'anti') && mayBeEndless(plan.inner, env))
    return { run: (x) => asNeeded(x, outer.run(x)) }
  return { run: (x) => kept(x, outer.run(x)) }
}

function compileSlotLoop(plan: NestedLoop, outer: Operator, env: CompileEnv): Operator {
  const { join, params } = plan
  invariant(join !== 'right' && join !== 'full', 'a right or full join cannot take its inner rows from its outer row')
  const [outerWidth, innerWidth] = [plan.outer.columns.length, plan.inner.columns.length]
  const values = params.map((param) => param.expression)
  const sides = compileFirstPartners(plan, outer, env) ?? {
    outer,
    inner: env.compilePlan(plan.inner, { ...env, firstRows: undefined, isRescanned: true }),
  }
  const of: SlotJoin = {
    join,
    params,
    ...sides,
    // The join's own conditions are part of the inner plan.
    remembered:
      plan.isRemembered && !isVolatilePlan(plan.inner, env.catalog) ? rememberingRuns(sides.inner) : undefined,
    values: compileRow(values, env),
    expectPartners: partnersExpecter(plan, env),
    asksSubquery: values.some((value) => mayStop(value, env.catalog)),
    on: plan.on && compileJoinPredicate(plan.on, outerWidth, env),
    joined: rowJoiner(outerWidth, innerWidth, plan.estimate.rows),
    innerNulls: nulls(innerWidth),
    firstRows: env.firstRows,
    firstBatch: env.gathered === plan && !hasEffects(plan, env.catalog) ? BATCH_ROWS : 1,
    isRowByRow: runsRowByRow(plan.inner, env) || joinsRowByRow(plan, env),
  }
  return opening((x) => new SlotLoop(of, x))
}

/** For a loop without parameters. */
export function keepAll(plan: NestedLoop, env: CompileEnv): KeepInner {
  const { readInner, kept } = loops(plan, env)
  return function* (x) {
    const store = yield* readInner(x)
    const batches = store.batches()
    const rows = Array.isArray(batches) ? (batches as RowBatch[]).flat() : undefined
    const partners = rows && { rows, table: undefined, offsets: undefined, widest: rows.length }
    return { partners, join: (outer) => kept(x, outer, store) }
  }
}

function loops(plan: NestedLoop, env: CompileEnv) {
  const inner = compileKept(plan.inner, { ...env, firstRows: undefined })
  const outerWidth = plan.outer.columns.length
  const joined = rowJoiner(outerWidth, plan.inner.columns.length, plan.estimate.rows)
  const on = compileJoinPredicate(plan.on, outerWidth, env)
  const { join } = plan
  const outerOnly = join === 'semi' || join === 'anti'
  const keepsOuter = join === 'left' || join === 'full' || join === 'anti'
  const innerNulls = nulls(plan.inner.columns.length)
  const outerNulls = nulls(outerWidth)
  const isRowByRow = joinsRowByRow(plan, env)

  function* readInner(x: Execution): Generator<Pause, RowStore, undefined> {
    const rows = new RowStore(x)
    for (const step of inner.run(x)) {
      if (step instanceof Pause) yield step
      else rows.add(step)
      if (x.sliceOver()) yield SLICE_OVER
    }
    return rows
  }

  let index: { readonly make: ReturnType<typeof compileLoopIndex> } | undefined
  function* hashed(x: Execution, store: RowStore): Generator<Pause, Candidates | undefined, undefined> {
    const batches = store.batches()
    if (store.count < INDEXED_FROM.rows || !Array.isArray(batches)) return undefined
    index ??= { make: compileLoopIndex(plan.on, outerWidth, env) }
    return index.make && (yield* index.make(x, batches))
  }

  /** Without `given`, the inner side is read when the first outer row has come. */
  function* kept(x: Execution, outerSteps: Iterable<Step>, given?: RowStore, growing?: Replay): Steps {
    const matches = on.bind(x)
    const pace = plan.on !== undefined && mayStop(plan.on, env.catalog) ? new Pace(x) : undefined
    let store = given
    let matched: Uint8Array | undefined
    const marks = join === 'right' || join === 'full'
    let out: RowBatch = []
    let full = 1
    let passes = 0
    let candidates: Candidates | undefined
    try {
      for (const step of outerSteps) {
        if (step instanceof Pause) {
          yield step
          continue
        }
        store ??= yield* readInner(x)
        if (marks) matched ??= new Uint8Array(store.count)
        for (const row of step) {
          if (++passes === INDEXED_FROM.passes && !marks && growing === undefined) candidates = yield* hashed(x, store)
          let found = false
          let at = 0
          scan: for (const batch of candidates?.(row) ?? growing?.read(false) ?? store.batches()) {
            if (batch instanceof Pause) {
              yield batch
              continue
            }
            for (const innerRow of batch) {
              at++
              if (pace?.over()) yield SLICE_OVER
              if (!matches(row, innerRow)) continue
              found = true
              if (outerOnly) break scan
              if (matched !== undefined) matched[at - 1] = 1
              out.push(joined(row, innerRow))
              if (!isFull(out, full)) continue
              yield out
              if (!isRowByRow) full = grownBatch(full)
              out = []
            }
            if (x.sliceOver()) yield SLICE_OVER
          }
          if (join === 'semi' ? found : keepsOuter && !found) out.push(outerOnly ? row : joined(row, innerNulls))
          if (isFull(out, full)) {
            yield out
            if (!isRowByRow) full = grownBatch(full)
            out = []
          }
          if (x.sliceOver()) yield SLICE_OVER
        }
      }
      if (marks) {
        store ??= yield* readInner(x)
        yield* unmatched(eachRow(store.batches()), matched ?? new Uint8Array(store.count), joined, outerNulls, out)
      } else if (out.length > 0) yield out
    } finally {
      store?.close()
    }
  }

  /** Inner rows are read only until each outer row has its first partner. */
  function* asNeeded(x: Execution, outerSteps: Iterable<Step>): Steps {
    const replay = new Replay(x, () => inner.run(x))
    try {
      yield* kept(x, outerSteps, replay.store, replay)
    } finally {
      replay.close()
    }
  }
  return { readInner, kept, asNeeded }
}

/** Inner rows without a partner, for RIGHT and FULL, after what is already in `out`. */
export function* unmatched(
  innerRows: Iterable<Row>,
  matched: Uint8Array,
  joined: (outer: Row, inner: Row) => MutableRow,
  outerNulls: readonly Value[],
  out: RowBatch,
): Generator<RowBatch, void, undefined> {
  let at = 0
  for (const row of innerRows) {
    if (matched[at++] === 1) continue
    out.push(joined(outerNulls, row))
    if (isFull(out, BATCH_ROWS)) {
      yield out
      out = []
    }
  }
  if (out.length > 0) yield out
}
