/** Operators without state of their own: Result, Values, Filter, Project, Append. */

import type { Expression } from '../plan/expression.ts'
import type { Plan } from '../plan/plan.ts'
import { sqlError } from '../types/error.ts'
import { Given, opening } from './cursor.ts'
import { callsVolatileRoutine, filtersRowByRow, goesRowByRow, hasEffects } from './effects.ts'
import type { Compiled, CompileEnv } from './env.ts'
import { compilePredicate, compileRow } from './expression/compile.ts'
import { isFull, rowsAtOnce } from './memory/memory.ts'
import {
  BATCH_ROWS,
  type Execution,
  type MutableRow,
  type Operator,
  Pause,
  type RowBatch,
  SLICE_OVER,
  type Steps,
} from './operator.ts'
import { newStretch, Pace, paced, stopOf } from './pace.ts'
import { mayStop } from './plan-walk.ts'
import { hashedWith } from './scan/hashed-with.ts'

type Of<K extends Plan['kind']> = Extract<Plan, { kind: K }>

// The generators are functions of the module: the first call of a generator function costs 2 us, a closure's every time
// a plan is compiled.

/** One row without input. */
export function compileResult(plan: Of<'result'>, env: CompileEnv): Operator {
  const targets = compileRow(plan.targets, env)
  const filter = plan.filter && compilePredicate(plan.filter, env)
  return {
    run(x) {
      return result(targets, filter, x)
    },
  }
}
function* result(targets: Compiled<MutableRow>, filter: Compiled<boolean> | undefined, x: Execution): Steps {
  const holds = filter?.bind(x)
  const project = targets.bind(x)
  const out: RowBatch = []
  const stretch = newStretch()
  const pace = new Pace(x)
  const each = () => {
    if (holds === undefined || holds([])) out.push(project([]))
  }
  while (!paced(x, pace, 1, stretch, each)) yield stopOf(x)
  if (stretch.failed !== undefined) throw stretch.failed.error
  if (out.length > 0) yield out
}

/** A row of VALUES that is not all constants. */
interface ComputedRow {
  readonly cells: Compiled<MutableRow>
  /** The rows before it are handed on first. */
  readonly goesAlone: boolean
  readonly mayStop: boolean
}

export function compileValues({ rows }: Of<'values'>, env: CompileEnv): Operator {
  // Each row is evaluated once a run: code of its own would not pay, and constants are copied.
  const once: CompileEnv = { ...env, mode: 'once' }
  const compile = (cells: readonly Expression[]): ComputedRow => ({
    cells: compileRow(cells, once),
    goesAlone: cells.some((cell) => goesRowByRow(cell, once)),
    mayStop: cells.some((cell) => mayStop(cell, env.catalog)),
  })
  const kept: ComputedRow[] = []
  const computed = (at: number) => (at < BATCH_ROWS ? (kept[at] ??= compile(rows[at]!)) : compile(rows[at]!))
  return {
    run(x) {
      return values(rows, computed, x)
    },
  }
}
function* values(rows: Of<'values'>['rows'], computed: (at: number) => ComputedRow, x: Execution): Steps {
  for (let from = 0; from < rows.length; from += BATCH_ROWS) {
    let out: RowBatch = []
    for (let at = from; at < Math.min(rows.length, from + BATCH_ROWS); at++) {
      const constants = constantsOf(rows[at]!)
      if (constants !== undefined) {
        out.push(constants)
        continue
      }
      const row = computed(at)
      if (row.goesAlone && out.length > 0) {
        yield out
        out = []
      }
      if (!row.mayStop) out.push(row.cells.bind(x)([]))
      else
        for (const step of result(row.cells, undefined, x)) {
          if (step instanceof Pause) yield step
          else out.push(...step)
        }
    }
    yield out
    if (x.sliceOver()) yield SLICE_OVER
  }
}
/** A trigger's OLD TABLE or NEW TABLE. */
export function compileTransitionScan({ name }: Of<'transition-scan'>, { catalog }: CompileEnv): Operator {
  return {
    *run(x) {
      const rows = x.context.transitions?.get(name)
      if (rows === undefined) throw sqlError('55000', `transition table "${name}" has ended with its trigger`)
      for (let at = 0; at < rows.count;) {
        const batch: RowBatch = []
        while (at < rows.count && !isFull(batch, BATCH_ROWS)) batch.push(rows.at(at++, catalog).slice())
        yield batch
        if (x.sliceOver()) yield SLICE_OVER
      }
    },
  }
}
function constantsOf(row: readonly Expression[]): MutableRow | undefined {
  const constants: MutableRow = []
  for (const cell of row) {
    if (cell.kind !== 'const') return undefined
    constants.push(cell.value)
  }
  return constants
}

export function compileFilter(plan: Of<'filter'>, env: CompileEnv): Operator {
  const parts = plan.predicate.kind === 'and' ? plan.predicate.args : [plan.predicate]
  if (parts.some((e) => e.kind === 'const' && e.value !== true)) return opening(() => new Given(undefined))
  const scan = env.compilePlan(plan.input, env)
  const input = env.isRescanned === true ? hashedWith(plan, scan, env) : scan
  const predicate = compilePredicate(plan.predicate, env)
  if (plan.isOnce === true) {
    const nothing = compileRow([], env)
    return { run: (x) => behind(result(nothing, predicate, x), input, x) }
  }
  const isRowByRow = filtersRowByRow(plan.predicate, env)
  return {
    run(x) {
      return filtered(plan, input, predicate, x, isRowByRow)
    },
  }
}
/** The input's rows, if `gate` gives one. */
function* behind(gate: Steps, input: Operator, x: Execution): Steps {
  let isOpen = false
  for (const step of gate) {
    if (step instanceof Pause) yield step
    else isOpen = true
  }
  if (isOpen) yield* input.run(x)
}
export function* filtered(
  plan: Plan,
  input: Operator,
  predicate: Compiled<boolean>,
  x: Execution,
  isRowByRow = false,
): Steps {
  const holds = predicate.bind(x)
  const pace = new Pace(x)
  const instrument = x.instruments?.get(plan)
  let removed = 0
  for (const step of input.run(x)) {
    if (step instanceof Pause) {
      yield step
      continue
    }
    let kept: RowBatch = []
    const stretch = newStretch()
    const test = (i: number) => {
      if (holds(step[i]!)) kept.push(step[i]!)
      else removed++
    }
    for (let to = isRowByRow ? 1 : step.length; to <= step.length; to++) {
      while (!paced(x, pace, to, stretch, test)) yield stopOf(x)
      if (instrument !== undefined) instrument.extra['Rows Removed by Filter'] = removed
      if (kept.length > 0) yield kept
      if (stretch.failed !== undefined) throw stretch.failed.error
      kept = []
      if (isRowByRow && x.sliceOver()) yield SLICE_OVER
    }
  }
}

export function compileProject(plan: Of<'project'>, env: CompileEnv): Operator {
  // A user's function may read any sequence or setting.
  const isObserved = env.isObserved === true || plan.targets.some((e) => callsVolatileRoutine(e, env.catalog))
  const input = env.compilePlan(plan.input, { ...env, isObserved, projected: { plan: plan.input, by: plan.targets } })
  const targets = compileRow(plan.targets, env)
  const isGathered = env.gathered === plan && env.isObserved !== true && !hasEffects(plan.input, env.catalog)
  const isRowByRow = !isGathered && plan.targets.some((target) => goesRowByRow(target, env))
  const isPicking = plan.targets.every(({ kind }) => kind === 'column' || kind === 'const')
  const project = isPicking ? picked : isRowByRow ? projectedRowByRow : projected
  return {
    run(x) {
      return project(input, targets, x)
    },
  }
}
/** Where nothing is computed, nothing can fail or take long. */
function* picked(input: Operator, targets: Compiled<MutableRow>, x: Execution): Steps {
  const project = targets.bind(x)
  for (const step of input.run(x)) {
    yield step instanceof Pause ? step : replaceAll(step, project)
    if (x.sliceOver()) yield SLICE_OVER
  }
}
function replaceAll(rows: RowBatch, project: (row: MutableRow) => MutableRow): RowBatch {
  for (let i = 0; i < rows.length; i++) rows[i] = project(rows[i]!)
  return rows
}
function* projectedRowByRow(input: Operator, targets: Compiled<MutableRow>, x: Execution): Steps {
  const project = targets.bind(x)
  const pace = new Pace(x)
  for (const step of input.run(x)) {
    if (step instanceof Pause) {
      yield step
      continue
    }
    const stretch = newStretch()
    const each = (i: number) => {
      step[i] = project(step[i]!)
    }
    for (let i = 0; i < step.length; i++) {
      while (!paced(x, pace, i + 1, stretch, each)) yield stopOf(x)
      if (stretch.failed !== undefined) throw stretch.failed.error
      yield [step[i]!]
      if (x.sliceOver()) yield SLICE_OVER
    }
  }
}
/** Rows that take so long are handed on before their batch is full: a cursor's first row does not wait for the others. */
const SLOW_MS = 20

function* projected(input: Operator, targets: Compiled<MutableRow>, x: Execution): Steps {
  const project = targets.bind(x)
  const pace = new Pace(x)
  for (const step of input.run(x)) {
    if (step instanceof Pause) {
      yield step
      continue
    }
    const stretch = newStretch()
    const each = (i: number) => {
      step[i] = project(step[i]!)
    }
    let from = 0
    let began = performance.now()
    while (!paced(x, pace, step.length, stretch, each)) {
      yield stopOf(x)
      if (stretch.at === from || performance.now() - began < SLOW_MS) continue
      // No call is left half done: the receiver may end the statement, or run others, before it asks for more.
      const to = stretch.at + 1
      while (!paced(x, pace, to, stretch, each)) yield stopOf(x)
      if (stretch.failed !== undefined) break
      yield* released(step, from, stretch.at)
      from = stretch.at
      began = performance.now()
    }
    if (stretch.failed !== undefined) step.length = stretch.at
    if (from > 0 || rowsAtOnce(step.at(-1), step.at(-2)) < step.length) yield* released(step, from, step.length)
    else if (step.length > 0) yield step
    if (stretch.failed !== undefined) throw stretch.failed.error
  }
}

/** Some rows of a batch, which holds on to them no longer: they may have become wide. */
function* released(rows: RowBatch, from: number, to: number): Steps {
  const size = rowsAtOnce(rows[to - 1], rows[to - 2])
  for (let at = from; at < to; at += size) {
    const some = rows.slice(at, Math.min(to, at + size))
    rows.fill([], at, at + some.length)
    yield some
  }
}

/** Batches of rows that are already there, with a look at the time slice between them. */
export function* inBatches(rows: readonly MutableRow[], sliceOver: () => boolean) {
  for (let from = 0; from < rows.length; from += BATCH_ROWS) {
    if (from > 0 && sliceOver()) yield SLICE_OVER
    yield from === 0 && rows.length <= BATCH_ROWS ? (rows as RowBatch) : rows.slice(from, from + BATCH_ROWS)
  }
}
