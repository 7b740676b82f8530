/**
 * Conditions that follow from others and can be asked sooner, of one member of a join alone:
 *
 *     (a.k = b.k AND a.x = 1 AND b.y = 1) OR (a.k = b.k AND a.x = 2)      a.k = b.k, and a.x = 1 OR a.x = 2
 *     a.k = b.k AND a.k = 5                                               b.k = 5 (equalities.ts)
 *
 * What they follow from is still asked, and is expected to leave out fewer rows by as much.
 */

import type { Expression } from '../../plan/expression.ts'
import { cannotFail, conjuncts, isVolatile, relationsIn } from '../conditions.ts'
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
  const implied = members.flatMap(({ relations }) => (within(rest, relations) ? [] : askedOfSide(arms, relations)))
  c.estimator.discount(rest, c.estimator.share(implied, c.relations))
  return [...common, rest, ...implied]
}

/** The same for one side of an outer join or a semijoin, as far as it cannot fail. */
export function fromAlternatives(
  c: JoinContext,
  conditions: readonly Expression[],
  side: ReadonlySet<number>,
): Expression[] {
  const { catalog, applies } = c.level.shared
  // A view's column may be computed, and would be for rows that the view leaves out.
  const isSafe = (part: Expression): boolean =>
    cannotFail(catalog, part) && [...relationsIn(part)].every((at) => c.relations[at]!.kind !== 'subquery')
  return conditions.flatMap((e) => {
    if (e.kind !== 'or' || within(e, side) || isVolatile(c.level, e) || !applies('conditions-from-or')) return []
    const implied = askedOfSide(
      e.args.map((arm) => conjuncts(arm).filter(isSafe)),
      side,
    )
    if (implied.length > 0) c.estimator.discount(e, c.estimator.share(implied, c.relations))
    return implied
  })
}

function askedOfSide(arms: readonly (readonly Expression[])[], side: ReadonlySet<number>): Expression[] {
  const own = arms.map((arm) => arm.filter((part) => relationsIn(part).size > 0 && within(part, side)))
  return own.some((arm) => arm.length === 0) ? [] : [disjunction(own)]
}
