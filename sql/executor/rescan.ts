/**
 * What runs for each outer row, or each round of a recursion, may have parts that read nothing of that row. The costly ones run once
 * an execution, as far as anybody asks, and their rows are kept.
 *
 *     SELECT (SELECT count(*) FROM prices() p WHERE p < o.total) FROM orders o        one call of prices()
 */
import type { Plan } from '../plan/plan.ts'
import { isVolatilePlan } from './effects.ts'
import type { CompileEnv } from './env.ts'
import { Replay } from './memory/row-store.ts'
import type { Execution, Operator } from './operator.ts'
import { expressionsOf, freeSlots, mayStop } from './plan-walk.ts'
import { areAsSeen, seenOf, surroundingsOf } from './surroundings.ts'

/** Whether making its rows takes much longer than copying them. */
export const isWorthKeeping = (plan: Plan, { catalog }: CompileEnv): boolean =>
  plan.kind === 'aggregate' ||
  plan.kind === 'sort' ||
  plan.kind === 'set-op' ||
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

type Replays = Map<Operator, { readonly replay: Replay; readonly seen: readonly unknown[] }>
const REPLAYS = Symbol('rows kept for the next run')

/** Keeps the rows for the next time it runs in this execution, unless what it reads from around it has changed. */
export function keepingRows(plan: Plan, input: Operator): Operator {
  const watched = surroundingsOf(plan)
  if (watched.isChanging) return input
  return {
    *run(x) {
      if (!x.kept.has(REPLAYS)) x.kept.set(REPLAYS, new Map())
      const replays = x.kept.get(REPLAYS) as Replays
      let kept = replays.get(input)
      if (kept === undefined || !areAsSeen(watched, x, kept.seen)) {
        kept?.replay.close()
        kept = { replay: new Replay(x, () => input.run(x)), seen: seenOf(watched, x) }
        replays.set(input, kept)
      }
      yield* kept.replay.read(true)
    },
  }
}

/** When the execution ends: an input that nobody has read to its end still holds its scans. */
export function closeKeptRows(x: Execution): void {
  const replays = x.kept.get(REPLAYS) as Replays | undefined
  if (replays === undefined) return
  x.kept.delete(REPLAYS)
  for (const { replay } of replays.values()) replay.close()
}
