/**
 * The first rows of a scan, or of hash joins above one, chosen inside its loop: no row is made whose keys lie beyond the best so far.
 *
 *     ORDER BY v <-> (SELECT v FROM t WHERE id = 7) LIMIT 10
 *
 * A subquery cannot run inside that loop, nor before a row asks for it, since it may fail. So until such subqueries have their answers,
 * the loop only sets a page's rows aside, and their keys are computed after it.
 */
import type { Expression } from '../../plan/expression.ts'
import type { Plan } from '../../plan/plan.ts'
import { some } from '../../plan/walk.ts'
import { fitsLoop } from '../effects.ts'
import type { CompileEnv } from '../env.ts'
import { compileRow } from '../expression/compile.ts'
import { answeredTest } from '../expression/subplan.ts'
import type { Execution, MutableRow, RowBatch, Steps } from '../operator.ts'
import { newStretch, Pace, paced, stopOf } from '../pace.ts'
import { compileRowLoop, isFusedJoin, JOINED_ROWS_MAX, rowSource } from '../row-loop.ts'
import { answersIn } from '../scan/scan.ts'
import { compileScanLoop } from '../scan/scan-loop.ts'
import type { LoopBody } from '../scan/scan-source.ts'
import { FirstRows } from './first-rows.ts'
import { rowOrder, sortColumns } from './order.ts'
import { type Top, writeCandidate } from './top.ts'

export type ScanTop = (x: Execution, wanted: number) => Steps

interface Choosing {
  readonly top: Top
  readonly aside: RowBatch
}

/** Undefined: the input is of another shape, or a key has a subquery that depends on the row. */
export function compileScanTop(plan: Extract<Plan, { kind: 'sort' }>, env: CompileEnv): ScanTop | undefined {
  const projection = addsKeys(plan.input, env) ? plan.input : undefined
  const input: Plan = projection?.input ?? plan.input
  const added = projection?.targets.slice(input.columns.length) ?? []
  const expressions = [...added, ...plan.keys.map(({ expression }) => expression)]
  if (env.mode === 'once' || plan.keys.length === 0) return undefined
  const isJoin = isFusedJoin(input, env) && expressions.every((e) => fitsLoop(e, env))
  if (!isJoin && input.kind !== 'seq-scan' && (input.kind !== 'index-scan' || input.unique)) return undefined
  const asks = expressions.some(hasSubquery)
  if (asks && !expressions.every((e) => fitsLoop(e, env) || answersIn(e, env).length > 0)) return undefined
  const tests = expressions.flatMap((e) => answersIn(e, env)).map(answeredTest)
  const areAnswered = (x: Execution): boolean => tests.every((test) => test(x))

  const body: LoopBody = (w) => {
    const before = ['const { top, aside } = state', 'let { bound } = top']
    if (asks) {
      before.push(`const areAnswered = ${w.bind(areAnswered)}(x)`)
      w.block('if (!areAnswered)', () => {
        const row = rowSource(w, input)
        w.lines.push(`aside.push(${row}); continue`)
      })
    }
    for (const [at, e] of added.entries()) w.define(input.columns.length + at, w.value(e))
    const row = writeCandidate(w, plan.keys, plan.input.columns, env.catalog)
    w.lines.push(`bound = top.offer(${row})`)
    return { before: before.join(';\n'), after: '' }
  }
  const loop = isJoin
    ? compileRowLoop<Choosing>(input, { ...env, isDrained: true }, body, JOINED_ROWS_MAX)
    : compileScanLoop<Choosing>(input, env, body)?.pages
  if (loop === undefined) return undefined
  const projected = projection && compileRow(projection.targets, env)
  const keys = sortColumns(plan.keys, plan.input.columns.length, env)
  const order = rowOrder(env.catalog, keys.columns)
  return function* (x, wanted) {
    const best = new FirstRows(x, keys, order, wanted)
    const { top } = best
    const aside: RowBatch = []
    for (const pause of loop(x, { top, aside })) {
      if (pause !== undefined) yield pause
      if (best.isHeavy) yield* best.spill()
      if (aside.length === 0) continue
      const rows = aside.splice(0)
      if (projected !== undefined) yield* project(x, projected.bind(x), rows)
      keys.extend(x)(rows)
      for (const row of rows) top.offer(row)
    }
    yield* best.sorted()
  }
}

const hasSubquery = (e: Expression): boolean => some(e, ({ kind }) => kind === 'subplan')

/** The planner puts keys with subqueries, and those like random(), behind the scan's columns. */
const addsKeys = (plan: Plan, env: CompileEnv): plan is Extract<Plan, { kind: 'project' }> =>
  plan.kind === 'project' &&
  (plan.targets.some(hasSubquery) || plan.targets.every((e) => fitsLoop(e, env))) &&
  plan.input.columns.every((_, at) => {
    const target = plan.targets[at]
    return target?.kind === 'column' && target.index === at
  })

/** Replaces the rows, and pauses where a subquery is long or waits for a lock. */
function* project(x: Execution, make: (row: MutableRow) => MutableRow, rows: RowBatch): Steps {
  const [pace, stretch] = [new Pace(x), newStretch()]
  const each = (at: number): void => {
    rows[at] = make(rows[at]!)
  }
  while (!paced(x, pace, rows.length, stretch, each)) yield stopOf(x)
  if (stretch.failed !== undefined) throw stretch.failed.error
}
