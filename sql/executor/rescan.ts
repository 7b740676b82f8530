/**
 * What runs for each outer row, or each round of a recursion, may have parts that read nothing of that row. The costly ones run once
 * an execution, as far as anybody asks, and their rows are kept.
 *
 *     SELECT (SELECT count(*) FROM prices() p WHERE p < o.total) FROM orders o        one call of prices()
 */

import type { Catalog } from '../catalog/catalog.ts'
import type { Expression } from '../plan/expression.ts'
import { inputsOf } from '../plan/inputs.ts'
import type { Plan } from '../plan/plan.ts'
import { some } from '../plan/walk.ts'
import { isVolatilePlan, usesState } from './effects.ts'
import type { CompileEnv } from './env.ts'
import { isBuiltIn } from './expression/functions.ts'
import { Replay } from './memory/row-store.ts'
import type { Execution, Operator, Steps } from './operator.ts'
import { expressionsOf, freeSlots, mayStop } from './plan-walk.ts'
import { areAsSeen, seenOf, surroundingsOf } from './surroundings.ts'

/** A row that is looked up costs more than this; one of a cross join, which may have very many, less. */
const COSTLY_ROW = 0.2

const looksUp = (plan: Plan): boolean =>
  plan.kind === 'project' || plan.kind === 'filter'
    ? looksUp(plan.input)
    : plan.kind === 'nested-loop' && plan.estimate.totalCost > COSTLY_ROW * plan.estimate.rows

/** Joins of users' tables may have more rows than can be kept, and users' functions may read a setting that the outer row has changed. */
function readsCatalogsAlone(plan: Plan, catalog: Catalog): boolean {
  const isUsers = (e: Expression): boolean => {
    if (e.kind === 'subplan' && !readsCatalogsAlone(e.plan, catalog)) return true
    const operators = e.kind === 'subplan' && 'operators' in e.link ? e.link.operators : []
    return operators.some((operator) => !isBuiltIn(operator)) || ('function' in e && !isBuiltIn(e.function))
  }
  const inputs = inputsOf(plan)
  const isCatalog = plan.kind === 'virtual-scan' && isBuiltIn(plan.table)
  return (
    (inputs.length > 0 || isCatalog || plan.kind === 'result') &&
    !expressionsOf(plan).some((e) => some(e, isUsers) || usesState(e, catalog)) &&
    inputs.every((input) => readsCatalogsAlone(input, catalog))
  )
}

/** Whether making its rows takes much longer than copying them. */
export const isWorthKeeping = (plan: Plan, { catalog }: CompileEnv): boolean =>
  plan.kind === 'aggregate' ||
  plan.kind === 'sort' ||
  plan.kind === 'set-op' ||
  (looksUp(plan) && readsCatalogsAlone(plan, catalog)) ||
  (plan.kind === 'function-scan' && expressionsOf(plan).some((e) => mayStop(e, catalog)))

/** Whether it runs again, and its first rows would do. A function in FROM is not called again even if it is volatile, as in PostgreSQL. */
export const isRunInVain = (plan: Plan, env: CompileEnv): boolean =>
  env.isRescanned === true &&
  freeSlots(plan).size === 0 &&
  (plan.kind === 'function-scan' || !isVolatilePlan(plan, env.catalog))

/** The plan's operator, whose rows are kept where it would be run in vain. */
export function compileKept(plan: Plan, env: CompileEnv, compile = env.compilePlan): Operator {
  return isRunInVain(plan, env) ? keepingRows(plan, compile(plan, { ...env, isRescanned: false })) : compile(plan, env)
}

type Replays = Map<Operator, { readonly replay: Replay; readonly seen: readonly unknown[]; readers: number }>
const REPLAYS = Symbol('rows kept for the next run')

/** Keeps the rows for the next time it runs in this execution, unless what it reads from around it has changed. */
export function keepingRows(plan: Plan, input: Operator): Operator {
  const watched = surroundingsOf(plan)
  if (watched.isChanging) return input
  const own = undisturbed(plan, input)
  return {
    *run(x) {
      if (!x.kept.has(REPLAYS)) x.kept.set(REPLAYS, new Map())
      const replays = x.kept.get(REPLAYS) as Replays
      let kept = replays.get(input)
      if (kept === undefined || !areAsSeen(watched, x, kept.seen)) {
        if (kept?.readers === 0) kept.replay.close()
        kept = { replay: new Replay(x, () => own.run(x)), seen: seenOf(watched, x), readers: 0 }
        replays.set(input, kept)
      }
      kept.readers++
      try {
        yield* kept.replay.read(true)
      } finally {
        // A reader that is itself part of a kept run may outlast the next change of surroundings.
        if (--kept.readers === 0 && replays.get(input) !== kept) kept.replay.close()
      }
    },
  }
}

/** Where a plan's nodes leave something for the nodes below them: in the execution's `kept`, and in its outer slots. */
interface Places {
  readonly names: unknown[]
  readonly slots: number[]
}

export const workKey = (slot: number) => -1 - slot

function placesOf(plan: Plan, places: Places = { names: [], slots: [] }): Places {
  if (plan.kind === 'with') places.names.push(...plan.ctes.map(({ slot }) => slot))
  else if (plan.kind === 'recursive-union') places.names.push(workKey(plan.slot))
  else if (plan.kind === 'hash-join') {
    places.names.push(plan.innerKeys)
    if (plan.range !== undefined) places.slots.push(plan.range.least, plan.range.greatest)
  }
  for (const input of inputsOf(plan)) placesOf(input, places)
  return places
}

/**
 * While one run rests, the same plan may run again and use the same places: for other outer values until more kept rows are wanted, or
 * where a subquery stands twice in an expression that is evaluated again after a pause.
 */
export function undisturbed(plan: Plan, input: Operator): Operator {
  const places = placesOf(plan)
  return places.names.length === 0 ? input : { run: (x) => restoring(input, places, x) }
}

function* restoring(input: Operator, { names, slots }: Places, x: Execution): Steps {
  for (const step of input.run(x)) {
    const [kept, outer] = [names.map((name) => x.kept.get(name)), slots.map((slot) => x.outer[slot])]
    yield step
    for (const [i, name] of names.entries()) x.kept.set(name, kept[i])
    for (const [i, slot] of slots.entries()) x.outer[slot] = outer[i] ?? null
  }
}

/** When the execution ends: an input that nobody has read to its end still holds its scans. */
export function closeKeptRows(x: Execution): void {
  const replays = x.kept.get(REPLAYS) as Replays | undefined
  if (replays === undefined) return
  x.kept.delete(REPLAYS)
  for (const { replay } of replays.values()) replay.close()
}
