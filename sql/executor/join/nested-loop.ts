/**
 * Joins without keys. For each outer row the inner plan runs again with that row's values in its outer slots; an inner
 * plan without such parameters is read once and kept. RIGHT and FULL need the kept form: they remember which inner rows
 * found a partner.
 */

import { invariant } from '../../../storage/keys/invariant.ts'
import type { Plan } from '../../plan/plan.ts'
import type { Row, Value } from '../../types/value.ts'
import type { CompileEnv } from '../env.ts'
import { compileJoinPredicate, compileRow } from '../expression/compile.ts'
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
  upToFirst,
} from '../operator.ts'
import { repeatable, stopOf } from '../pace.ts'
import { mayStop } from '../plan-walk.ts'
import { RowStore } from '../row-store.ts'
import { eachRow } from '../spill.ts'
import { rowJoiner } from './join-row.ts'
import type { KeepInner } from './kept.ts'

type NestedLoop = Extract<Plan, { kind: 'nested-loop' }>

export const nulls = (count: number): Value[] => new Array<Value>(count).fill(null)

export function compileNestedLoop(plan: NestedLoop, env: CompileEnv): Operator {
  const outer = env.compilePlan(plan.outer, env)
  const { withParams, kept } = loops(plan, env)
  return { run: plan.params.length > 0 ? (x) => withParams(x, outer.run(x)) : (x) => kept(x, outer.run(x)) }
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
  // Runs once an outer row: worth its code.
  const inner = env.compilePlan(plan.inner, { ...env, firstRows: undefined })
  const outerWidth = plan.outer.columns.length
  const joined = rowJoiner(outerWidth, plan.inner.columns.length, plan.estimate.rows)
  const on = compileJoinPredicate(plan.on, outerWidth, env)
  const values = compileRow(
    plan.params.map((param) => param.expression),
    env,
  )
  const { join, params } = plan
  const asksSubquery = params.some((param) => mayStop(param.expression, env.catalog))
  invariant(
    params.length === 0 || (join !== 'right' && join !== 'full'),
    'a right or full join cannot take its inner rows from its outer row',
  )
  const outerOnly = join === 'semi' || join === 'anti'
  const keepsOuter = join === 'left' || join === 'full' || join === 'anti'
  const innerNulls = nulls(plan.inner.columns.length)
  const outerNulls = nulls(outerWidth)

  function* withParams(x: Execution, outerSteps: Iterable<Step>): Steps {
    const matches = on.bind(x)
    const valuesOf = values.bind(x)
    let out: RowBatch = []
    let [full, grown, given] = [1, 1, 0]
    const handedOn = (): RowBatch => {
      const batch = out
      out = []
      given += batch.length
      grown = grownBatch(grown)
      full = upToFirst(grown, given, env.firstRows)
      return batch
    }
    for (const step of outerSteps) {
      if (step instanceof Pause) {
        yield step
        continue
      }
      for (const row of step) {
        let set = asksSubquery ? repeatable(x, valuesOf, row) : valuesOf(row)
        for (; set === undefined; set = repeatable(x, valuesOf, row)) yield stopOf(x)
        for (let i = 0; i < params.length; i++) x.outer[params[i]!.slot] = set[i]!
        let found = false
        for (const innerStep of inner.run(x)) {
          if (innerStep instanceof Pause) {
            yield innerStep
            continue
          }
          for (const innerRow of innerStep) {
            if (!matches(row, innerRow)) continue
            found = true
            if (outerOnly) break
            out.push(joined(row, innerRow))
          }
          if (outerOnly && found) break
          if (out.length >= full) {
            yield handedOn()
            // Another operator above may have used the slots meanwhile.
            for (let i = 0; i < params.length; i++) x.outer[params[i]!.slot] = set[i]!
          }
        }
        if (join === 'semi' ? found : keepsOuter && !found) out.push(outerOnly ? row : joined(row, innerNulls))
        if (out.length >= full) yield handedOn()
        if (x.sliceOver()) yield SLICE_OVER
      }
    }
    if (out.length > 0) yield out
  }

  function* readInner(x: Execution): Generator<Pause, RowStore, undefined> {
    const rows = new RowStore(x)
    for (const step of inner.run(x)) {
      if (step instanceof Pause) yield step
      else rows.add(step)
      if (x.sliceOver()) yield SLICE_OVER
    }
    return rows
  }

  /** Without `given`, the inner side is read when the first outer row has come. */
  function* kept(x: Execution, outerSteps: Iterable<Step>, given?: RowStore): Steps {
    const matches = on.bind(x)
    let store = given
    let matched: Uint8Array | undefined
    const marks = join === 'right' || join === 'full'
    let out: RowBatch = []
    let full = 1
    for (const step of outerSteps) {
      if (step instanceof Pause) {
        yield step
        continue
      }
      store ??= yield* readInner(x)
      if (marks) matched ??= new Uint8Array(store.count)
      for (const row of step) {
        let found = false
        let at = 0
        scan: for (const batch of store.batches()) {
          for (const innerRow of batch) {
            at++
            if (!matches(row, innerRow)) continue
            found = true
            if (outerOnly) break scan
            if (matched !== undefined) matched[at - 1] = 1
            out.push(joined(row, innerRow))
            if (out.length < full) continue
            yield out
            full = grownBatch(full)
            out = []
          }
          if (x.sliceOver()) yield SLICE_OVER
        }
        if (join === 'semi' ? found : keepsOuter && !found) out.push(outerOnly ? row : joined(row, innerNulls))
        if (out.length >= full) {
          yield out
          full = grownBatch(full)
          out = []
        }
        if (x.sliceOver()) yield SLICE_OVER
      }
    }
    if (marks) {
      store ??= yield* readInner(x)
      yield* unmatched(eachRow(store.batches()), matched ?? new Uint8Array(store.count), joined, outerNulls, out)
    } else if (out.length > 0) yield out
    store?.close()
  }
  return { withParams, readInner, kept }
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
    if (out.length >= BATCH_ROWS) {
      yield out
      out = []
    }
  }
  if (out.length > 0) yield out
}
