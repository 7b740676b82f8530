/** Functions that return sets: in FROM (several side by side, WITH ORDINALITY, composites spread over columns) and in the target list. */

import type { Expression } from '../../plan/expression.ts'
import type { Plan } from '../../plan/plan.ts'
import { some } from '../../plan/walk.ts'
import { withInterludes } from '../../types/deadline.ts'
import type { Row, Value } from '../../types/value.ts'
import { goesRowByRow } from '../effects.ts'
import type { CompileEnv, ExpressionEnv } from '../env.ts'
import { compileRow } from '../expression/compile.ts'
import { isFull } from '../memory/memory.ts'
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
import { newStretch, Pace, paced, stopOf } from '../pace.ts'
import { compileProject } from '../simple.ts'
import {
  type Columns,
  type CompiledSet,
  callsUsers,
  compileSet,
  compileSingle,
  compileSpread,
  isSet,
  setLevels,
} from './sets.ts'

type Of<K extends Plan['kind']> = Extract<Plan, { kind: K }>

/** A user's function that is left in the middle of its set lets go of its tables. */
function close(sets: readonly Iterator<Value>[]): void {
  for (const set of sets) set.return?.()
}

/** A set that statements give (a user's function) hands up what they wait for among its values. */
const isPause = (value: unknown): value is Pause => value instanceof Pause

export function compileFunctionScan(plan: Of<'function-scan'>, env: CompileEnv): Operator {
  // Arguments are evaluated once a run.
  const once = { ...env, mode: 'once' as const }
  const sources = plan.calls.map(({ call, columns }) =>
    isSet(call) ? compileSet(call, once, columns, true) : single(call, once, columns),
  )
  const spreads = plan.calls.map((call) => compileSpread(call, env))
  // A user's function reads the store while it answers.
  const mayServe = plan.calls.every(({ call }) => !isSet(call) || !callsUsers(call))
  return {
    *run(x) {
      const open = sources.map((source) => source(x)([])[Symbol.iterator]())
      const ended = sources.map(() => false)
      let left = sources.length
      let ordinal = 0
      let out: RowBatch = []
      let row: MutableRow = []
      let i = 0
      /** Fills the batch; returns what a set waits for. */
      const gather = (): Pause | undefined => {
        while (!isFull(out, BATCH_ROWS)) {
          for (; i < sources.length; i++) {
            let value: Value = null
            if (!ended[i]) {
              const next = open[i]!.next()
              if (isPause(next.value)) return next.value
              if (next.done) {
                ended[i] = true
                left--
              } else value = next.value
            }
            spreads[i]!(x, value, row)
          }
          if (left === 0) return undefined
          if (plan.ordinality) row.push(++ordinal)
          out.push(row)
          row = []
          i = 0
        }
        return undefined
      }
      try {
        while (left > 0) {
          const pause = withInterludes(gather, mayServe)
          if (pause !== undefined) {
            yield pause
            continue
          }
          if (out.length > 0) yield out
          out = []
          if (left > 0 && x.sliceOver()) yield SLICE_OVER
        }
      } finally {
        close(open)
      }
    },
  }
}

/** A call that returns no set is a set of one. */
function single(e: Expression, env: ExpressionEnv, columns: Columns): CompiledSet {
  const compiled = compileSingle(e, env, columns)
  return (x) => {
    const of = compiled(x)
    return (row) => one(x, of(row))
  }
}

/** One value, after what its evaluation waits for. */
function* one(x: Execution, evaluate: () => Value): Generator<Value, void, undefined> {
  const stretch = newStretch()
  const pace = new Pace(x)
  let value: Value = null
  const each = (): void => {
    value = evaluate()
  }
  // Callers look for pauses among the values.
  while (!paced(x, pace, 1, stretch, each)) yield stopOf(x) as unknown as Value
  if (stretch.failed !== undefined) throw stretch.failed.error
  yield value
}

/** One output row a position of the longest set, NULL where a shorter one has ended; none when all are empty. */
export function compileProjectSet(plan: Of<'project-set'>, env: CompileEnv): Operator {
  // Constants may have ruled its sets out.
  if (!plan.targets.some((target) => some(target, isSet))) return compileProject({ ...plan, kind: 'project' }, env)
  const input = env.compilePlan(plan.input, env)
  const { levels, targets } = setLevels(plan, env, true)
  const project = compileRow(targets, env)
  const batchRows = plan.targets.some((target) => goesRowByRow(target, env)) ? 1 : BATCH_ROWS
  return {
    *run(x) {
      const bound = levels.map((level) => level.map((open) => open(x)))
      const run: Expansion = { x, levels: bound, final: project.bind(x), pace: new Pace(x), batchRows, out: [] }
      for (const step of input.run(x)) {
        if (step instanceof Pause) {
          yield step
          continue
        }
        for (const row of step) yield* expand(run, row, 0)
        // These may be all that a LIMIT wants.
        if (env.isDrained || run.out.length === 0) continue
        yield run.out
        run.out = []
      }
      if (run.out.length > 0) yield run.out
    },
  }
}

interface Expansion {
  readonly x: Execution
  readonly levels: readonly (readonly ((row: Row) => Iterable<Value>)[])[]
  readonly final: (row: Row) => MutableRow
  readonly pace: Pace
  readonly batchRows: number
  out: RowBatch
}

function* expand(run: Expansion, row: Row, depth: number): Steps {
  const { x, levels, final, pace, batchRows } = run
  if (pace.over()) yield SLICE_OVER
  const sets = levels[depth]!.map((open) => open(row)[Symbol.iterator]())
  const ended = sets.map(() => false)
  try {
    for (;;) {
      const wide = row.slice()
      let any = false
      for (let i = 0; i < sets.length; i++) {
        let next = ended[i] ? undefined : sets[i]!.next()
        for (; isPause(next?.value); next = sets[i]!.next()) yield next.value
        ended[i] = next === undefined || next.done === true
        any ||= !ended[i]
        wide.push(ended[i] ? null : next!.value)
      }
      if (!any) return
      if (depth + 1 < levels.length) {
        yield* expand(run, wide, depth + 1)
        continue
      }
      if (pace.over()) yield SLICE_OVER
      run.out.push(final(wide))
      if (!isFull(run.out, batchRows)) continue
      yield run.out
      run.out = []
      if (x.sliceOver()) yield SLICE_OVER
    }
  } finally {
    close(sets)
  }
}
