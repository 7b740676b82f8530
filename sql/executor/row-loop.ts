/**
 * A scan, the filters and joins above it and whoever takes their rows, as one generated loop. No row is made on the way, and a
 * column is decoded only for rows that get as far as its first use.
 *
 *     Aggregate ← Hash Join ← Seq Scan orders        for each record of a page:
 *                     └ Hash ← customers               decode customer_id → find it → for each partner: country[j] → the group → sum
 *
 * The inner sides are read first, and kept column by column. Where no scan lies at the bottom, the loop goes over the batches of
 * what does. A loop cannot pause, so where an inner side lies in files, or a row may find too many partners, the joins make their
 * rows as they otherwise do, and only the consumer's part is a loop.
 */

import { typedLike } from '../plan/collation.ts'
import type { Expression } from '../plan/expression.ts'
import type { Plan } from '../plan/plan.ts'
import { mapChildren, sameExpression, some } from '../plan/walk.ts'
import { isOrderToStop } from '../types/deadline.ts'
import type { Row, Value } from '../types/value.ts'
import { fitsLoop, hasEffects } from './effects.ts'
import type { CompileEnv } from './env.ts'
import { compilePredicate } from './expression/compile.ts'
import { CodeWriter } from './expression/generate.ts'
import { findSource } from './hashing.ts'
import { keepHashed, probingEnv } from './join/hash-join.ts'
import { rowJoiner } from './join/join-row.ts'
import type { KeepInner, KeptInner, Partners } from './join/kept.ts'
import { keepAll, nulls, unmatched } from './join/nested-loop.ts'
import {
  BATCH_ROWS,
  type Execution,
  type Operator,
  Pause,
  type RowBatch,
  SLICE_OVER,
  type Step,
  type Steps,
} from './operator.ts'
import { Bites } from './pace.ts'
import { expressionsOf } from './plan-walk.ts'
import { soughtInWith } from './scan/hashed-with.ts'
import { compileScanLoop, isLoopedScan } from './scan/scan-loop.ts'
import { filtered, inBatches } from './simple.ts'

type Join = Extract<Plan, { kind: 'hash-join' | 'merge-join' | 'nested-loop' }>
type Filter = Extract<Plan, { kind: 'filter' }>

/**
 * Writes what is done with each row, as for `compileScanLoop`. `isEveryRecord`: nothing is left out or added before it, so that
 * `records` counts the rows.
 */
export type RowBody = (w: CodeWriter, isEveryRecord: boolean) => { readonly before: string; readonly after: string }

/** Yields pauses, and undefined after each stretch of rows. */
export type RowLoop<S> = (x: Execution, state: S) => Generator<Pause | undefined, void, undefined>

/** Pairs of rows that may be looked at for one row at the bottom: a page then takes some milliseconds. */
const PAIRS_MAX = 1024
/** The same for a page. Its size goes by how long the last one took, whose rows may have had no partners at all. */
const PAGE_PAIRS_MAX = 64 * PAIRS_MAX
/** Fewer rows at the bottom do not pay for turning inner sides into columns. */
const FUSED_ROWS_MIN = 200

/** `pairsMax`: less than usual for a body that keeps each row. */
export function compileRowLoop<S>(plan: Plan, env: CompileEnv, body: RowBody, pairsMax = PAIRS_MAX): RowLoop<S> {
  const { bottom, stages } = chainOf(plan, env)
  const joins = stages.filter((stage) => stage.kind !== 'filter')
  const keepers = new Map(joins.map((join): [Plan, KeepInner] => [join, keeperOf(join, env)]))
  const fusedBody = (w: CodeWriter) => writeStages(w, env, stages, body, !('filter' in bottom && bottom.filter))
  const scan = isLoopedScan(bottom, env)
    ? compileScanLoop<Fused<S>>(bottom, probingEnv(stages[0], env), fusedBody)
    : undefined
  let operator = scan === undefined ? env.compilePlan(bottom, env) : undefined
  const rowsAtBottom = (x: Execution): Steps =>
    (operator ??= env.compilePlan(bottom, probingEnv(stages[0], env))).run(x)
  const overBottom = batchLoop<Fused<S>>(env, (w) => writeStages(w, env, stages, body, true))
  const overTop = batchLoop<S>(env, (w) => body(w, true))

  /** The rows of so many stages, made by their own operators. */
  function* stepwise(x: Execution, kept: ReadonlyMap<Plan, KeptInner>, count: number): Steps {
    const stage = stages[count - 1]
    const input = () => stepwise(x, kept, count - 1)
    if (stage === undefined) yield* rowsAtBottom(x)
    else if (stage.kind === 'filter') yield* filtered(stage, { run: input }, compilePredicate(stage.predicate, env), x)
    else yield* (kept.get(stage) ?? (yield* keepers.get(stage)!(x))).join(input())
  }

  if (scan !== undefined && joins.length === 0) return (x, state) => scan.pages(x, { state, sides: [] })
  return function* (x, state) {
    const kept = new Map<Plan, KeptInner>()
    let pairs = 1
    for (let i = joins.length - 1; i >= 0; i--) {
      const inner = yield* keepers.get(joins[i]!)!(x)
      kept.set(joins[i]!, inner)
      // Without inner rows the outer ones may not have to be read at all.
      pairs *= inner.partners?.widest || Number.POSITIVE_INFINITY
      if (pairs <= pairsMax) continue
      yield* overTop(x, state, stepwise(x, kept, stages.length))
      return
    }
    const fused = { state, sides: joins.map((join) => sideOf(join, kept.get(join)!.partners!)) }
    const rowsMax = Math.floor(PAGE_PAIRS_MAX / pairs)
    yield* scan === undefined ? overBottom(x, fused, rowsAtBottom(x), rowsMax) : scan.pages(x, fused, rowsMax)
    // Right joins stand at the top only: the rows that they give at the end pass no other stage.
    const last = fused.sides.at(-1)
    if (last?.matched === undefined) return
    const { join, outer, inner } = joins.at(-1)!
    if (join !== 'right') {
      const rows = last.rows.filter((_, at) => last.matched![at] === (join === 'right-semi' ? 1 : 0))
      yield* overTop(
        x,
        state,
        inBatches(rows as RowBatch, () => x.sliceOver()),
      )
      return
    }
    const joined = rowJoiner(outer.columns.length, inner.columns.length)
    yield* overTop(x, state, unmatched(last.rows, last.matched, joined, nulls(outer.columns.length), []))
  }
}

/** Rows that a join above a scan may make of one record before they are handed on. */
export const JOINED_ROWS_MAX = 16

/** Whether it is a join with a scan below its outer side, all in one loop. */
export function isFusedJoin(plan: Plan, env: CompileEnv): boolean {
  if (env.mode === 'once' || plan.kind !== 'hash-join') return false
  const { bottom, stages } = chainOf(plan, env)
  return stages.length > 0 && isLoopedScan(bottom, env)
}

/** The rows of such a join. Undefined: the plan is of another shape. */
export function compileFusedJoin(plan: Plan, env: CompileEnv, ordinary: () => Operator): Operator | undefined {
  if (!isFusedJoin(plan, env)) return undefined
  const body: RowBody = (w) => {
    const row = rowSource(w, plan)
    w.lines.push(`out.push(${row})`)
    return { before: 'const { out } = state', after: '' }
  }
  const loop = compileRowLoop<{ out: RowBatch }>(plan, env, body, JOINED_ROWS_MAX)
  let watched: Operator | undefined
  // Under EXPLAIN ANALYZE each node is to be counted by itself.
  return { run: (x) => (x.instruments === undefined ? joinedRows(loop, x) : (watched ??= ordinary()).run(x)) }
}

function* joinedRows(loop: RowLoop<{ out: RowBatch }>, x: Execution): Steps {
  const state = { out: [] as RowBatch }
  try {
    for (const pause of loop(x, state)) {
      if (pause === undefined) yield* madeRows(state)
      else yield pause
    }
  } catch (error) {
    if (isOrderToStop(error)) throw error
    // Whoever wants no more than the rows before a failure never hears of it.
    yield* madeRows(state)
    throw error
  }
}

function* madeRows(state: { out: RowBatch }): Steps {
  const { out } = state
  state.out = []
  for (let at = 0; at < out.length; at += BATCH_ROWS)
    yield out.length <= BATCH_ROWS ? out : out.slice(at, at + BATCH_ROWS)
}

/** Source of the whole row, for a body over this plan's rows. */
export const rowSource = (w: CodeWriter, { columns }: Plan): string =>
  w.row(columns.map(({ type, typmod }, index) => w.value({ kind: 'column', index, type, typmod })))

/** The filters and joins that can share a loop, the lowest first, and what lies below them. */
function chainOf(plan: Plan, env: CompileEnv): { readonly bottom: Plan; readonly stages: readonly (Join | Filter)[] } {
  const stages: (Join | Filter)[] = []
  let bottom = plan
  while (isStage(bottom, stages.length === 0) && expressionsOf(bottom).every((e) => fitsLoop(e, env))) {
    // Inner sides are read first, also where no outer row would have asked for them.
    if (bottom.kind === 'nested-loop' && hasEffects(bottom.inner, env.catalog)) break
    if (env.isRescanned === true && soughtInWith(bottom, env) !== undefined) break
    stages.unshift(bottom)
    bottom = bottom.kind === 'filter' ? bottom.input : bottom.outer
  }
  return { bottom, stages }
}

function isStage(plan: Plan, isTop: boolean): plan is Join | Filter {
  if (plan.kind === 'filter') return plan.isOnce !== true
  if (plan.kind === 'hash-join' ? plan.nullAware : plan.kind !== 'nested-loop' || plan.params.length > 0) return false
  const { join, outer } = plan as Join
  const isStreamed = join === 'inner' || join === 'left' || join === 'semi' || join === 'anti'
  return outer.estimate.rows >= FUSED_ROWS_MIN && (isStreamed || (join !== 'full' && isTop))
}

const keeperOf = (join: Join, env: CompileEnv): KeepInner =>
  join.kind === 'nested-loop' ? keepAll(join, env) : keepHashed(join, env)

interface Fused<S> {
  readonly state: S
  readonly sides: readonly Side[]
}
interface Side extends Partners {
  /** Behind the rows' values stands a NULL, for outer rows without a partner. */
  readonly columns: readonly (readonly Value[])[]
  readonly matched: Uint8Array | undefined
}

function sideOf({ join, inner, on }: Join, { rows, table, offsets, widest }: Partners): Side {
  const isRead = on !== undefined || join === 'inner' || join === 'left' || join === 'right'
  const columns = (isRead ? inner.columns : []).map((_, at) => {
    const column = nulls(rows.length + 1)
    for (let i = 0; i < rows.length; i++) column[i] = rows[i]![at]!
    return column
  })
  return {
    rows,
    table,
    offsets,
    widest,
    columns,
    matched: join.startsWith('right') ? new Uint8Array(rows.length) : undefined,
  }
}

/** The loop over batches; its code is made when it first runs. */
export function batchLoop<S>(env: CompileEnv, body: (w: CodeWriter) => ReturnType<RowBody>) {
  let made: ((x: Execution) => (rows: readonly Row[], state: S) => void) | undefined
  return function* (
    x: Execution,
    state: S,
    steps: Iterable<Step>,
    rowsMax?: number,
  ): Generator<Pause | undefined, void, undefined> {
    if (made === undefined) {
      const w = new CodeWriter(env)
      const { before, after } = body(w)
      made = w.build(`(rows, state) => { const records = rows.length; ${before}
        for (let i = 0; i < records; i++) { const row = rows[i]\n${w.lines.join('\n')} }
        ${after} }`)
    }
    const feed = made(x)
    const bites = new Bites()
    for (const step of bites.cut(steps, rowsMax)) {
      if (step instanceof Pause) {
        yield step
        continue
      }
      feed(step, state)
      bites.done()
      yield undefined
      if (x.sliceOver()) yield SLICE_OVER
    }
  }
}

/** Each stage with the next ones inside it, and the body in the innermost: there, too, `continue` leaves the row out. */
function writeStages(
  w: CodeWriter,
  env: CompileEnv,
  stages: readonly (Join | Filter)[],
  body: RowBody,
  isEveryRecord: boolean,
) {
  const head: string[] = []
  let around = { before: '', after: '' }
  const write = (at: number, side: number): void => {
    const stage = stages[at]
    if (stage === undefined) around = body(w, isEveryRecord && stages.length === 0)
    else if (stage.kind === 'filter') {
      w.condition(stage.predicate, 'continue')
      write(at + 1, side)
    } else head.push(writeJoin(w, env, stage, side, () => write(at + 1, side + 1)))
  }
  write(0, 0)
  return { before: [...head, 'state = state.state', around.before].join(';\n'), after: around.after }
}

/** Answers what has to stand before the loop. */
function writeJoin(w: CodeWriter, env: CompileEnv, plan: Join, side: number, next: () => void): string {
  const name = (what: string): string => `${what}_${side}`
  const [from, to, at, found] = [name('from'), name('to'), name('at'), name('found')]
  const [table, offsets, count, matched] = [name('table'), name('offsets'), name('count'), name('matched')]
  const width = plan.outer.columns.length
  const columns = plan.inner.columns.map((_, i) => name(`column${i}`))

  w.lines.push(`let ${from} = 0, ${to} = ${plan.kind === 'nested-loop' ? count : 0}, ${found} = false`)
  if (plan.kind !== 'nested-loop') {
    const stored = plan.innerKeys[0]?.type === plan.outerKeys[0]?.type ? w.findStored(table, plan.outerKeys) : undefined
    const find =
      stored ??
      findSource(
        table,
        plan.outerKeys.map((key) => w.value(key)),
      )
    // The table has no key with a NULL in it.
    w.lines.push(`const ${name('key')} = ${find}
      if (${name('key')} >= 0) {
        if (${offsets} === undefined) { ${from} = ${name('key')}; ${to} = ${from} + 1 }
        else { ${from} = ${offsets}[${name('key')}]; ${to} = ${offsets}[${name('key')} + 1] }
      }`)
  }
  const on = plan.kind === 'nested-loop' && plan.on !== undefined ? hoisted(w, env, plan, plan.on) : plan.on
  columns.forEach((column, i) => w.define(width + i, `${column}[${at}]`))
  const match = (): void => {
    if (on !== undefined) w.condition(on, 'continue')
  }
  const eachPartner = `for (let ${at} = ${from}; ${at} < ${to}; ${at}++)`
  if (plan.join === 'semi' || plan.join === 'anti') {
    w.block(eachPartner, () => {
      match()
      w.lines.push(`${found} = true; break`)
    })
    w.lines.push(`if (${plan.join === 'semi' ? '!' : ''}${found}) continue`)
    next()
  } else if (plan.join === 'right-semi' || plan.join === 'right-anti') {
    w.block(eachPartner, () => {
      // Without a condition, a key's rows are all found at once.
      w.lines.push(`if (${matched}[${at}] === 1) ${on === undefined ? 'break' : 'continue'}`)
      match()
      w.lines.push(`${matched}[${at}] = 1`)
    })
  } else if (plan.join === 'left') {
    // One more round, with the NULLs behind the rows, when there was no partner.
    w.block(`for (let ${name('round')} = ${from}; ${name('round')} < ${to} || !${found}; ${name('round')}++)`, () => {
      w.lines.push(`const ${at} = ${name('round')} < ${to} ? ${name('round')} : ${count}`)
      w.block(`if (${at} !== ${count})`, match)
      w.lines.push(`${found} = true`)
      next()
    })
  } else {
    w.block(eachPartner, () => {
      match()
      if (plan.join === 'right') w.lines.push(`${matched}[${at}] = 1`)
      next()
    })
  }
  return `const { table: ${table}, offsets: ${offsets}, matched: ${matched}, rows: { length: ${count} } } = state.sides[${side}]
    ${columns.map((column, i) => `const ${column} = state.sides[${side}].columns[${i}]`).join('\n')}`
}

/**
 * The condition, with what its first comparison computes of the outer row alone computed once for all inner rows. That would be
 * computed in any case; later parts may be guarded by earlier ones.
 */
function hoisted(w: CodeWriter, { catalog }: CompileEnv, { outer, inner }: Join, on: Expression): Expression {
  const first = on.kind === 'and' ? on.args[0]! : on
  const isVolatile = (e: Expression) => e.kind === 'call' && catalog.function(e.function)?.volatility === 'v'
  const isOuter = (e: Expression): boolean =>
    e.kind === 'call' &&
    !some(e, (node) => (node.kind === 'column' && node.index >= outer.columns.length) || isVolatile(node))
  const part = first.kind === 'call' ? first.args.find(isOuter) : undefined
  if (part === undefined) return on
  const index = outer.columns.length + inner.columns.length
  w.define(index, w.value(part))
  const column: Expression = { kind: 'column', index, ...typedLike(part) }
  const replace = (e: Expression): Expression => (sameExpression(e, part) ? column : mapChildren(e, replace))
  return replace(on)
}
