/**
 * Sort. What fits into work_mem is sorted in memory (sort-rows.ts); more goes to files as sorted runs (sort-runs.ts). With a
 * limit a heap keeps the best rows (top.ts), and a scan below makes no row whose keys are beyond them (scan-top.ts). Input that is ordered by leading
 * keys already is sorted run by run. Many rows whose keys are numbers are packed first (sort-packed.ts).
 */

import type { Catalog } from '../../catalog/catalog.ts'
import type { Plan } from '../../plan/plan.ts'
import type { CompileEnv } from '../env.ts'
import { compileLimits } from '../limit.ts'
import { batchBytes, isTooHeavy, ownBytes } from '../memory/memory.ts'
import {
  BATCH_ROWS,
  type Execution,
  type MutableRow,
  type Operator,
  Pause,
  type RowBatch,
  SLICE_OVER,
  type Steps,
} from '../operator.ts'
import { compileLateColumns } from '../scan/late-columns.ts'
import { inBatches } from '../simple.ts'
import { FirstRows } from './first-rows.ts'
import { Merge, mergedRows, readerOf } from './merge.ts'
import { cut, type RowOrder, rowOrder, type SortColumns, sortColumns } from './order.ts'
import { compileScanTop, type ScanTop } from './scan-top.ts'
import { compilePackedSort } from './sort-packed.ts'
import { sortRows } from './sort-rows.ts'
import { Runs } from './sort-runs.ts'

type SortPlan = Extract<Plan, { kind: 'sort' }>

/** A limit up to this many rows is kept in a heap. */
const HEAP_MAX = 100_000

export function compileSort(plan: SortPlan, env: CompileEnv): Operator {
  const below = { ...env, isDrained: true, ...(plan.presorted === 0 ? { gathered: plan.input } : {}) }
  const keys = sortColumns(plan.keys, plan.input.columns.length, env)
  const order = rowOrder(env.catalog, keys.columns)
  const limits = compileLimits(plan.limit, plan.offset, env)
  const limited = plan.limit !== undefined
  const scanTop = limited && plan.presorted === 0 ? compileScanTop(plan, env) : undefined
  // Beside a loop it is rarely needed, and sorts within sorts would be compiled twice at each level.
  let input = scanTop === undefined ? env.compilePlan(plan.input, below) : undefined
  const unsorted = (x: Execution): Steps => (input ??= env.compilePlan(plan.input, below)).run(x)
  const lateTop = scanTop && compileLateTop(plan, env)
  const packed = compilePackedSort(keys)
  /** For rows that have their computed keys already. */
  const extended: SortColumns = { ...keys, extend: () => () => undefined }
  const note = (x: Execution, method: string) => {
    const instrument = x.instruments?.get(plan)
    if (instrument !== undefined) instrument.extra['Sort Method'] = method
  }
  return {
    run(x) {
      const { skip, count } = limited ? limits(x) : { skip: 0, count: Number.POSITIVE_INFINITY }
      const wanted = skip + count
      if (wanted === 0) return nothing()
      if (plan.presorted > 0 && plan.presorted < plan.keys.length) return incremental(unsorted(x), x, wanted)
      // One batch: all of it is fetched before anything above can write.
      if (wanted <= BATCH_ROWS && lateTop !== undefined && x.instruments === undefined && !x.txn.hasBeneath)
        return lateTop(x, wanted)
      if (wanted <= HEAP_MAX && scanTop !== undefined && x.instruments === undefined) return scanTop(x, wanted)
      if (wanted <= HEAP_MAX) return topRows(unsorted(x), keys, order, wanted, x, () => note(x, 'top-N heapsort'))
      const noted = (method: string) => note(x, method)
      if (packed === undefined) return sortAll(unsorted(x), keys, order, env.catalog, x, noted)
      return packed(unsorted(x), x, noted, (steps) => sortAll(steps, extended, order, env.catalog, x, noted))
    },
  }

  /** Rows that agree in the presorted keys are sorted by the others. */
  function* incremental(steps: Steps, x: Execution, wanted: number): Steps {
    const extend = keys.extend(x)
    const same = rowOrder(env.catalog, keys.columns.slice(0, plan.presorted))
    const rest = keys.columns.slice(plan.presorted)
    const restOrder = rowOrder(env.catalog, rest)
    const plain: SortColumns = { ...extended, columns: rest }
    const pieces = cutBetweenTies(steps, extend, same)
    const input = { isOver: false }
    note(x, 'incremental')
    try {
      for (let given = 0; !input.isOver && given < wanted;) {
        for (const step of sortAll(nextTies(pieces, input), plain, restOrder, env.catalog, x, () => undefined)) {
          if (!(step instanceof Pause)) given += step.length
          yield step
        }
      }
    } finally {
      pieces.return(undefined)
    }
  }
}

function* nextTies(pieces: ReturnType<typeof cutBetweenTies>, input: { isOver: boolean }): Steps {
  for (;;) {
    const { value, done } = pieces.next()
    input.isOver = done === true
    if (value === undefined) return
    yield value
  }
}

/** The same rows, with undefined wherever one differs from the one before. */
function* cutBetweenTies(
  steps: Steps,
  extend: (batch: RowBatch) => void,
  order: RowOrder,
): Generator<RowBatch | Pause | undefined, undefined, undefined> {
  let first: MutableRow | undefined
  for (const step of steps) {
    if (step instanceof Pause) {
      yield step
      continue
    }
    extend(step)
    let from = 0
    for (let at = 0; at < step.length; at++) {
      first ??= step[at]!
      if (order(first, step[at]!) === 0) continue
      if (at > from) yield step.slice(from, at)
      yield undefined
      first = step[at]!
      from = at
    }
    yield step.slice(from)
  }
}

function* nothing(): Steps {}

/** The first `wanted` rows, in order: a heap whose top is the last of them. */
function* topRows(
  steps: Steps,
  keys: SortColumns,
  order: RowOrder,
  wanted: number,
  x: Execution,
  note: () => void,
): Steps {
  const extend = keys.extend(x)
  const first = new FirstRows(x, keys, order, wanted)
  for (const step of steps) {
    if (step instanceof Pause) {
      yield step
      continue
    }
    extend(step)
    for (const row of step) first.top.offer(row)
    if (first.isHeavy) yield* first.spill()
  }
  note()
  yield* first.sorted()
}

/** The first rows of a scan, chosen by the columns that decide. */
function compileLateTop(plan: SortPlan, env: CompileEnv): ScanTop | undefined {
  const deciding = plan.keys.map((key) => key.expression)
  const late = compileLateColumns(plan.input, deciding, env)
  const chosen = late && compileScanTop({ ...plan, input: late.scan }, env)
  if (late === undefined || chosen === undefined) return undefined
  return (x, wanted) => late.whole(x, chosen(x, wanted))
}

/** Everything, in memory or by runs in files. */
function* sortAll(
  steps: Iterable<RowBatch | Pause>,
  keys: SortColumns,
  order: RowOrder,
  catalog: Catalog,
  x: Execution,
  note: (method: string) => void,
): Steps {
  const extend = keys.extend(x)
  let rows: MutableRow[] = []
  let bytes = 0
  let own = 0
  const runs = new Runs(x, BATCH_ROWS, (sources) => new Merge(sources, order))
  try {
    for (const step of steps) {
      if (step instanceof Pause) {
        yield step
        continue
      }
      extend(step)
      bytes += batchBytes(step)
      own += ownBytes(step, rows.at(-1))
      for (let i = 0; i < step.length; i++) rows.push(step[i]!)
      if ((bytes > x.workMemBytes && rows.length > BATCH_ROWS) || isTooHeavy(x, own)) {
        rows = yield* sortRows(rows, keys.columns, order, catalog, x)
        yield* runs.add(readerOf(rows))
        rows = []
        bytes = own = 0
        if (x.sliceOver()) yield SLICE_OVER
      }
    }
    rows = yield* sortRows(rows, keys.columns, order, catalog, x)
    note(runs.method)
    if (runs.isEmpty) {
      cut(rows, keys.width)
      yield* inBatches(rows, () => x.sliceOver())
      return
    }
    yield* mergedRows(x, runs, rows, keys.width)
  } finally {
    runs.close()
  }
}
