/** Functions that return sets: in FROM (several side by side, WITH ORDINALITY, composites spread over columns) and in the target list. */

import { typedLike } from '../../plan/collation.ts'
import type { Call, Expression } from '../../plan/expression.ts'
import type { Plan } from '../../plan/plan.ts'
import { rewrite, some } from '../../plan/walk.ts'
import { withInterludes } from '../../types/deadline.ts'
import type { CallContext } from '../../types/function.ts'
import { OID } from '../../types/oids.ts'
import { RecordValue, type Row, type Value } from '../../types/value.ts'
import { goesRowByRow } from '../effects.ts'
import type { CompileEnv, ExpressionEnv } from '../env.ts'
import { compileRow, compileValue } from '../expression/compile.ts'
import { type CallSite, callInfo, isBuiltIn, notImplemented, siteOfCall } from '../expression/functions.ts'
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
import { newStretch, Pace, paced, repeatable, stopOf } from '../pace.ts'
import { compileProject } from '../simple.ts'

type Of<K extends Plan['kind']> = Extract<Plan, { kind: K }>
type Columns = Of<'function-scan'>['calls'][number]['columns']

const isSet = (e: Expression): e is Call => e.kind === 'call' && e.setReturning

/** The sets a call gives, row by row of its input. A strict one with a NULL argument gives none. */
function compileSet(e: Call, env: ExpressionEnv, columns?: Columns): (x: Execution) => (row: Row) => Iterator<Value> {
  const site = siteOfCall(env.catalog, e)
  const args = compileRow(e.args, env)
  // In FROM, the arguments' functions may wait, and run DDL.
  const mayWait = columns !== undefined && e.args.some(callsUsers)
  return (x) => {
    const values = args.bind(x)
    let body: ((...args: Value[]) => Iterable<Value>) | undefined
    const open = (given: readonly Value[]): Iterable<Value> => {
      if (site.strict && given.includes(null)) return NONE
      const run = (body ??= bindSet(site, x.context, columns))
      // Many sets are made whole at once.
      return withInterludes(() => run(...given), isBuiltIn(e.function))
    }
    if (!mayWait) return (row) => open(withInterludes(() => values(row)))[Symbol.iterator]()
    return (row) => afterArguments(x, values, row, open)
  }
}
function* afterArguments(
  x: Execution,
  values: (row: Row) => MutableRow,
  row: Row,
  open: (given: Row) => Iterable<Value>,
): Generator<Value, void, undefined> {
  let given: MutableRow | undefined
  while ((given = repeatable(x, values, row)) === undefined) yield stopOf(x) as unknown as Value
  yield* open(given)
}
const callsUsers = (e: Expression): boolean => some(e, (each) => each.kind === 'call' && !isBuiltIn(each.function))
const NONE: readonly Value[] = []

/** A user's function that is left in the middle of its set lets go of its tables. */
function close(sets: readonly Iterator<Value>[]): void {
  for (const set of sets) set.return?.()
}

/** A set that statements give (a user's function) hands up what they wait for among its values. */
const isPause = (value: unknown): value is Pause => value instanceof Pause

function bindSet(
  site: CallSite,
  context: CallContext,
  columns: Columns | undefined,
): (...args: Value[]) => Iterable<Value> {
  const { body } = site
  if (body?.kind !== 'set') throw notImplemented(site.signature)
  const info = callInfo(site, context)
  return body.bind(columns === undefined ? info : Object.assign(info, { columns })) as unknown as (
    ...args: Value[]
  ) => Iterable<Value>
}

export function compileFunctionScan(plan: Of<'function-scan'>, env: CompileEnv): Operator {
  // Arguments are evaluated once a run.
  const once = { ...env, mode: 'once' as const }
  const sources = plan.calls.map(({ call, columns, composite }) => ({
    width: columns.length,
    composite,
    open: isSet(call) ? compileSet(call, once, columns) : single(call, once, columns),
  }))
  // A user's function reads the store while it answers.
  const mayServe = plan.calls.every(({ call }) => !isSet(call) || !callsUsers(call))
  return {
    *run(x) {
      const open = sources.map(({ open }) => open(x)([]))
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
            const { width, composite } = sources[i]!
            let value: Value = null
            if (!ended[i]) {
              const next = open[i]!.next()
              if (isPause(next.value)) return next.value
              if (next.done) {
                ended[i] = true
                left--
              } else value = next.value
            }
            if (composite)
              for (let c = 0; c < width; c++) row.push(value instanceof RecordValue ? (value.values[c] ?? null) : null)
            else row.push(value)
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

/** A call that returns no set is a set of one; one that gives a record is told its column definition list. */
function single(e: Expression, env: ExpressionEnv, columns: Columns): (x: Execution) => (row: Row) => Iterator<Value> {
  if (e.kind === 'call' && e.type === OID.record) {
    const site = siteOfCall(env.catalog, e)
    const { body } = site
    if (body?.kind === 'bound') {
      const args = compileRow(e.args, env)
      return (x) => {
        const values = args.bind(x)
        const call = body.bind({ columns, ...callInfo(site, x.context) }) as unknown as (...args: Value[]) => Value
        return (row) => {
          const given = values(row)
          return one(x, () => (site.strict && given.includes(null) ? null : call(...given)))
        }
      }
    }
  }
  const value = compileValue(e, env)
  return (x) => {
    const of = value.bind(x)
    return (row) => one(x, () => of(row))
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

/**
 * One output row a position of the longest set, NULL where a shorter one has ended; none when all are empty. Sets inside
 * the arguments of sets are a level of their own, done before: each level appends its sets' values to the row, and the
 * targets are at last computed over the widened row.
 */
export function compileProjectSet(plan: Of<'project-set'>, env: CompileEnv): Operator {
  // Constants may have ruled its sets out.
  if (!plan.targets.some((target) => some(target, isSet))) return compileProject({ ...plan, kind: 'project' }, env)
  const input = env.compilePlan(plan.input, env)
  const levels: ((x: Execution) => (row: Row) => Iterator<Value>)[][] = []
  let { targets } = plan
  let width = plan.input.columns.length
  while (targets.some((target) => some(target, isSet))) {
    const level: ((x: Execution) => (row: Row) => Iterator<Value>)[] = []
    targets = targets.map((target) =>
      rewrite(target, (e) => {
        // Bottom up: a call whose arguments hold no set any more (those of this level are columns beyond the width).
        if (!isSet(e) || e.args.some((arg) => some(arg, (n) => isSet(n) || (n.kind === 'column' && n.index >= width))))
          return e
        level.push(compileSet(e, env))
        return { kind: 'column', index: width + level.length - 1, ...typedLike(e) }
      }),
    )
    levels.push(level)
    width += level.length
  }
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
  readonly levels: readonly (readonly ((row: Row) => Iterator<Value>)[])[]
  readonly final: (row: Row) => MutableRow
  readonly pace: Pace
  readonly batchRows: number
  out: RowBatch
}

function* expand(run: Expansion, row: Row, depth: number): Steps {
  const { x, levels, final, pace, batchRows } = run
  if (pace.over()) yield SLICE_OVER
  const sets = levels[depth]!.map((open) => open(row))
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
