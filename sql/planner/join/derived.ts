/**
 * Conditions that follow from others and can be asked sooner, of one member of a join alone:
 *
 *     (a.k = b.k AND a.x = 1 AND b.y = 1) OR (a.k = b.k AND a.x = 2)      a.k = b.k, and a.x = 1 OR a.x = 2
 *     a.k = b.k AND a.k = 5                                               b.k = 5 (equalities.ts)
 *
 * What they follow from is still asked, and is expected to leave out fewer rows by as much.
 */

import type { Expression } from '../../plan/expression.ts'
import { isVolatile, relationsIn } from '../conditions.ts'
import { disjunction, factored } from '../plain-conditions.ts'
import { acrossEqualities } from './equalities.ts'
import { type JoinContext, type Member, within } from './join-pair.ts'

export function withDerived(
  c: JoinContext,
  conditions: readonly Expression[],
  members: readonly Member[],
): Expression[] {
  const split = conditions.flatMap((e) => fromOr(c, e, members))
  const isInside = (e: Expression): boolean => members.some((member) => within(e, member.relations))
  return [...split, ...acrossEqualities(c, split, isInside)]
}

/** The condition as several that together say the same. */
function fromOr(c: JoinContext, e: Expression, members: readonly Member[]): Expression[] {
  if (e.kind !== 'or' || relationsIn(e).size < 2 || members.some((member) => within(e, member.relations))) return [e]
  if (isVolatile(c.level, e) || !c.level.shared.applies('conditions-from-or')) return [e]
  const { common, arms } = factored(e.args)
  if (arms.length === 0) return common
  const rest = disjunction(arms)
  const implied = members.flatMap((member) => {
    const own = arms.map((arm) => arm.filter((part) => relationsIn(part).size > 0 && within(part, member.relations)))
    return own.some((arm) => arm.length === 0) || within(rest, member.relations) ? [] : [disjunction(own)]
  })
  c.estimator.discount(rest, c.estimator.share(implied, c.relations))
  return [...common, rest, ...implied]
}
