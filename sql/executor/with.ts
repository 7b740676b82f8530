/**
 * Rows under a name: WITH and its scans, the working table of a recursive query, Materialize. A CTE runs as far as its
 * readers ask; one that changes data runs to its end even when nobody reads it, after the body.
 *
 * x.kept has a CTE's rows under its slot, and a working table under -1 - slot.
 */

import { invariant } from '../../storage/keys/invariant.ts'
import type { Expression } from '../plan/expression.ts'
import type { Plan } from '../plan/plan.ts'
import { some } from '../plan/walk.ts'
import type { Row, Value } from '../types/value.ts'
import { actsWhenRead, mayBeEndless } from './effects.ts'
import type { Compiled, CompileEnv } from './env.ts'
import { compilePredicate, compileRow } from './expression/compile.ts'
import { keyTable } from './hashing.ts'
import { Replay, RowStore } from './memory/row-store.ts'
import { collectEndings } from './modify/statement-end.ts'
import { BATCH_ROWS, type Execution, type Operator, Pause, type RowBatch, SLICE_OVER, type Steps } from './operator.ts'
import { newStretch, Pace, paced, stopOf } from './pace.ts'
import { compileKept, keepingRows, workKey } from './rescan.ts'

type Of<K extends Plan['kind']> = Extract<Plan, { kind: K }>

export function compileWith(plan: Of<'with'>, around: CompileEnv): Operator {
  const env = { ...around, endlessCtes: [...(around.endlessCtes ?? [])], actingCtes: [...(around.actingCtes ?? [])] }
  for (const cte of plan.ctes) if (!cte.modifies && mayBeEndless(cte.plan, env)) env.endlessCtes.push(cte.slot)
  for (const cte of plan.ctes) if (!cte.modifies && actsWhenRead(cte.plan, env)) env.actingCtes.push(cte.slot)
  const ctes = plan.ctes.map((cte) => ({
    ...cte,
    operator: cte.modifies ? env.compilePlan(cte.plan, env) : compileKept(cte.plan, env),
  }))
  const body = env.compilePlan(plan.body, env)
  const hasActions = ctes.some((cte) => cte.isFirst !== undefined)
  const writesAsOne = !hasActions && ctes.some((cte) => cte.modifies)
  // PostgreSQL promises no order for those that nobody reads, and runs the last first. Programs rely on that where a DELETE makes
  // room for an INSERT, and on the written order here: with DELETEs first, both work. Where rows are updated the written order stays.
  const changes = ctes.map((cte) => changeOf(cte.plan))
  const isDelete = (at: number): number =>
    Number(writesAsOne && !changes.some(updates) && changes[at]!.kind === 'delete')
  const leftOver = [...ctes.keys()].sort((a, b) => isDelete(b) - isDelete(a))
  return {
    *run(x) {
      const endings = writesAsOne ? collectEndings(x) : undefined
      const replays = ctes.map(
        (cte) => new Replay(x, () => (cte.modifies ? uncounted(cte.operator.run(x), x) : cte.operator.run(x))),
      )
      ctes.forEach((cte, i) => x.kept.set(cte.slot, replays[i]))
      // A rule's actions and their statement run one after the other: each sees what those before it have changed.
      const { txn } = x
      const outer = hasActions ? (txn.hideFrom(txn.written) ?? txn.written) : undefined
      try {
        for (let i = 0; i < ctes.length; i++) {
          if (ctes[i]!.isFirst !== true) continue
          yield* finish(x, ctes[i]!, replays[i]!)
          txn.hideFrom(txn.written)
        }
        yield* body.run(x)
        for (const i of leftOver) {
          if (!ctes[i]!.modifies || ctes[i]!.isFirst === true) continue
          if (ctes[i]!.isFirst === false) txn.hideFrom(txn.written)
          yield* finish(x, ctes[i]!, replays[i]!)
        }
        if (hasActions) txn.hideFrom(outer)
        if (endings !== undefined) yield* endings.run(x)
      } finally {
        for (const replay of replays) replay.close()
      }
    },
  }
}

const changeOf = (plan: Plan): Plan => (plan.kind === 'with' ? changeOf(plan.body) : plan)
const updates = (plan: Plan): boolean =>
  plan.kind === 'update' || plan.kind === 'merge' || (plan.kind === 'insert' && plan.conflict.kind === 'update')

/** What a rule's SELECT has given. */
export interface Shown {
  readonly columns: NonNullable<Of<'with'>['ctes'][number]['shown']>
  readonly rows: Row[]
}
const SHOWN = Symbol("the results of rules' SELECT actions")
export const shownBy = (x: Execution): readonly Shown[] => (x.kept.get(SHOWN) as Shown[] | undefined) ?? []

/** Runs a CTE to its end. */
function* finish(x: Execution, { shown: columns }: Of<'with'>['ctes'][number], replay: Replay): Steps {
  if (columns === undefined) return yield* replay.finish()
  const rows: Row[] = []
  for (const step of replay.read(true)) {
    if (step instanceof Pause) yield step
    else rows.push(...step)
  }
  x.kept.set(SHOWN, [...shownBy(x), { columns, rows }])
}

/** The rows a WITH's statement changes are not those of the command that the client hears of. */
function* uncounted(steps: Steps, x: Execution): Steps {
  try {
    for (;;) {
      const { affected } = x
      const { value, done } = steps.next()
      x.affected = affected
      if (done) return
      yield value
    }
  } finally {
    steps.return(undefined)
  }
}

export function compileCteScan(plan: Of<'cte-scan'>): Operator {
  return {
    *run(x): Steps {
      if (!plan.work) {
        const replay = x.kept.get(plan.slot)
        invariant(replay instanceof Replay, `CTE ${plan.name} is not there`)
        yield* replay.read(true)
        return
      }
      const store = x.kept.get(workKey(plan.slot))
      invariant(store instanceof RowStore, `the working table of ${plan.name} is not there`)
      const reader = store.reader(true)
      for (let batch = reader.next(); batch !== undefined; batch = reader.next()) yield batch
    },
  }
}

/** The base's rows, then the step over the rows of the round before, until a round gives none (none that is new, for UNION). */
export function compileRecursiveUnion(plan: Of<'recursive-union'>, env: CompileEnv): Operator {
  const base = env.compilePlan(plan.base, env)
  const step = env.compilePlan(plan.step, { ...env, isRescanned: true })
  const short = rowStep(plan.step, plan.slot, env)
  return {
    *run(x) {
      const seen = plan.distinct ? keyTable(env.catalog, plan.columns) : undefined
      let round = new RowStore(x)
      let work: RowStore | undefined
      const before = x.kept.get(workKey(plan.slot))
      try {
        yield* collect(base.run(x), round, seen)
        if (short !== undefined && round.count <= SHORT_ROUND_ROWS && x.instruments === undefined) {
          yield* shortRounds(x, short.bind(x), ([] as Row[]).concat(...round.batches()), seen)
          return
        }
        while (round.count > 0) {
          x.context.checkInterrupts()
          if (x.sliceOver()) yield SLICE_OVER
          work = round
          round = new RowStore(x)
          x.kept.set(workKey(plan.slot), work)
          yield* collect(step.run(x), round, seen)
          work.close()
        }
        x.kept.set(workKey(plan.slot), before)
      } finally {
        work?.close()
        round.close()
      }
    },
  }
}

/** Hands out the new rows of a plan and keeps a copy of them for the next round. */
function* collect(steps: Steps, round: RowStore, seen: ReturnType<typeof keyTable> | undefined): Steps {
  for (const each of steps) {
    if (each instanceof Pause) {
      yield each
      continue
    }
    const fresh = seen === undefined ? each : each.filter((row) => isNew(seen, row))
    if (fresh.length === 0) continue
    round.add(fresh.map((row) => row.slice()))
    yield fresh
  }
}

/** A step that makes at most one row of each of the round before, out of nothing else; undefined: it does more than that. */
function rowStep(plan: Plan, slot: number, env: CompileEnv): Compiled<Row | undefined> | undefined {
  if (plan.kind === 'cte-scan') return plan.work && plan.slot === slot ? { bind: () => (row) => row } : undefined
  if (plan.kind !== 'filter' && plan.kind !== 'project') return undefined
  const input = rowStep(plan.input, slot, env)
  const own = plan.kind === 'filter' ? [plan.predicate] : plan.targets
  if (input === undefined || own.some((e) => !isPure(e, env))) return undefined
  const predicate = compilePredicate(plan.kind === 'filter' ? plan.predicate : undefined, env)
  const targets = plan.kind === 'project' ? compileRow(plan.targets, env) : undefined
  return {
    bind(x) {
      const from = input.bind(x)
      const holds = predicate.bind(x)
      const project = targets?.bind(x)
      return (given) => {
        const row = from(given)
        return row === undefined || !holds(row) ? undefined : project === undefined ? row : project(row)
      }
    },
  }
}

/** Nobody can tell whether it was evaluated for a row that is not asked for in the end. */
const isPure = (e: Expression, env: CompileEnv): boolean =>
  !some(
    e,
    (node) =>
      node.kind === 'subplan' ||
      (node.kind === 'call' && (node.setReturning || env.catalog.function(node.function)?.volatility === 'v')),
  )

/** A round of more rows is worth an operator's beginning. */
const SHORT_ROUND_ROWS = 4

/**
 * All rounds after `base`, none of which has more rows: many in one stretch, since what such a round takes is mostly its
 * beginning and end. Their rows go up together, the first ones soon.
 */
function* shortRounds(
  x: Execution,
  next: (row: Row) => Row | undefined,
  base: readonly Row[],
  seen: ReturnType<typeof keyTable> | undefined,
): Steps {
  const pace = new Pace(x)
  const work = [...base]
  for (let rounds = 1; work.length > 0; rounds = Math.min(rounds * 2, BATCH_ROWS / SHORT_ROUND_ROWS)) {
    const out: RowBatch = []
    // Row by row, not round by round: where a function pauses, all that `paced` has called is done again.
    const follow = (at: number) => {
      const row = at < work.length ? next(work[at]!) : undefined
      if (row === undefined || (seen !== undefined && !isNew(seen, row))) return
      work.push(row)
      out.push(row.slice())
    }
    const count = rounds * work.length
    const stretch = newStretch()
    while (!paced(x, pace, count, stretch, follow)) yield stopOf(x)
    work.splice(0, count)
    if (out.length > 0) yield out
    if (stretch.failed !== undefined) throw stretch.failed.error
    x.context.checkInterrupts()
  }
}

function isNew(seen: ReturnType<typeof keyTable>, row: readonly Value[]): boolean {
  const before = seen.size
  seen.add(row)
  return seen.size > before
}

export const compileMaterialize = ({ input }: Of<'materialize'>, env: CompileEnv): Operator =>
  keepingRows(input, env.compilePlan(input, env))
