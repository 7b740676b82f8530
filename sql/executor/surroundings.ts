/**
 * What a part of a plan reads from around it: outer values, and CTEs whose WITH stands further out. Rows that it has given may be
 * kept for as long as these stay the same. A WITH that runs again, as in a correlated subquery, has other rows under the same name.
 */
import type { Expression } from '../plan/expression.ts'
import { inputsOf } from '../plan/inputs.ts'
import type { Plan } from '../plan/plan.ts'
import { forEachChild } from '../plan/walk.ts'
import type { Execution } from './operator.ts'
import { expressionsOf, freeSlots } from './plan-walk.ts'

export interface Surroundings {
  readonly slots: readonly number[]
  readonly ctes: readonly number[]
  /** A working table is among them, which changes without a sign: nothing can be kept. */
  readonly isChanging: boolean
}

export function surroundingsOf(plan: Plan): Surroundings {
  const slots = [...freeSlots(plan)]
  return { slots, ctes: [...freeCtes(plan)], isChanging: slots.some((slot) => slot < 0) }
}

/** As they are now, for `areAsSeen`. */
export const seenOf = ({ slots, ctes }: Surroundings, x: Execution): readonly unknown[] => [
  ...slots.map((slot) => x.outer[slot]),
  ...ctes.map((slot) => x.kept.get(slot)),
]

export function areAsSeen({ slots, ctes, isChanging }: Surroundings, x: Execution, seen: readonly unknown[]): boolean {
  for (let i = 0; i < slots.length; i++) if (!Object.is(x.outer[slots[i]!], seen[i])) return false
  for (let i = 0; i < ctes.length; i++) if (x.kept.get(ctes[i]!) !== seen[slots.length + i]) return false
  return !isChanging
}

const known = new WeakMap<Plan, ReadonlySet<number>>()

function freeCtes(plan: Plan): ReadonlySet<number> {
  const found = known.get(plan)
  if (found !== undefined) return found
  const free = new Set<number>(plan.kind === 'cte-scan' && !plan.work ? [plan.slot] : [])
  const add = (part: Plan): void => {
    for (const slot of freeCtes(part)) free.add(slot)
  }
  const visit = (e: Expression): void => {
    if (e.kind === 'subplan') add(e.plan)
    forEachChild(e, visit)
  }
  for (const e of expressionsOf(plan)) visit(e)
  for (const input of inputsOf(plan)) add(input)
  if (plan.kind === 'with') for (const { slot } of plan.ctes) free.delete(slot)
  known.set(plan, free)
  return free
}
