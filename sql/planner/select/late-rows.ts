/**
 * A vector scan gives the rows of its limit in order. When joins or locks drop some and ask for more, it may find a row that is
 * nearer than one it has given. Leaving that out would make the answer too short, so the rows that are taken are sorted once more:
 *
 *     Sort ← Limit ← joins, locks ← vector scan
 */
import type { Expression } from '../../plan/expression.ts'
import type { Plan } from '../../plan/plan.ts'
import { givesAnswers } from '../join/join-pair.ts'
import type { Level } from '../level.ts'
import type { Order, Path } from '../path.ts'
import { limitPlan, sortKeys, sortPlan } from './order.ts'

interface Taken {
  readonly order: readonly Order[]
  readonly limit: Expression | undefined
  readonly offset: Expression | undefined
  readonly withTies: boolean
}

/** For a path that is to go below a Limit. */
export function sortLateRows(level: Level, path: Path, { order, limit, offset, withTies }: Taken): Path {
  if (limit === undefined || order.length === 0 || !hasLateRows(path.plan, false)) return path
  const keys = sortKeys(level, path, order)
  const ties = withTies ? keys : undefined
  const { columns, estimate } = limitPlan(path.plan, limit, offset, ties)
  const first: Plan = { kind: 'limit', input: path.plan, limit, offset, ties, keepsOffset: true, columns, estimate }
  return { ...path, plan: sortPlan(first, keys, undefined, undefined, 0) }
}

/** `isDropped`: something above may drop rows of this plan. */
function hasLateRows(plan: Plan, isDropped: boolean): boolean {
  switch (plan.kind) {
    case 'vector-scan':
      return isDropped && plan.limit !== undefined
    case 'nested-loop':
    case 'merge-join':
      if (plan.kind === 'nested-loop' && givesAnswers(plan)) return hasLateRows(plan.inner, isDropped)
      return hasLateRows(plan.outer, isDropped || plan.join !== 'left')
    case 'filter':
    case 'lock-rows':
      return hasLateRows(plan.input, true)
    case 'project':
      return hasLateRows(plan.input, isDropped)
    case 'append':
      return plan.inputs.some((input) => hasLateRows(input, isDropped))
    case 'sort':
      return plan.presorted > 0 && hasLateRows(plan.input, isDropped)
    default:
      return false
  }
}
