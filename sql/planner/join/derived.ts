/**
 * Conditions that follow from others and can be asked sooner, of one member of a join alone:
 *
 *     (a.k = b.k AND a.x = 1 AND b.y = 1) OR (a.k = b.k AND a.x = 2)      a.k = b.k, and a.x = 1 OR a.x = 2
 *     a.k = b.k AND a.k = 5                                               b.k = 5 (equalities.ts)
 *
 * What they follow from is still asked, and is expected to leave out fewer rows by as much.
 */

import type { Expression } from '../../plan/expression.ts'
import { sameExpression } from '../../plan/walk.ts'
import { OID } from '../../types/oids.ts'
import { conjunction, conjuncts, isVolatile, relationsIn } from '../conditions.ts'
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

const disjunction = (arms: readonly (readonly Expression[])[]): Expression => ({
  kind: 'or',
  args: arms.map((arm) => conjunction(arm)!),
  type: OID.bool,
  typmod: -1,
})

/** The condition as several that together say the same. */
function fromOr(c: JoinContext, e: Expression, members: readonly Member[]): Expression[] {
  if (e.kind !== 'or' || relationsIn(e).size < 2 || members.some((member) => within(e, member.relations))) return [e]
  if (isVolatile(c.level, e) || !c.level.shared.applies('conditions-from-or')) return [e]
  const whole = e.args.map(conjuncts)
  const has = (list: readonly Expression[], part: Expression): boolean =>
    list.some((each) => sameExpression(each, part))
  const common = whole[0]!.filter((part) => whole.every((arm) => has(arm, part)))
  const arms = whole.map((arm) => arm.filter((part) => !has(common, part)))
  if (arms.some((arm) => arm.length === 0)) return common
  const rest = disjunction(arms)
  const implied = members.flatMap((member) => {
    const own = arms.map((arm) => arm.filter((part) => relationsIn(part).size > 0 && within(part, member.relations)))
    return own.some((arm) => arm.length === 0) || within(rest, member.relations) ? [] : [disjunction(own)]
  })
  c.estimator.discount(rest, c.estimator.share(implied, c.relations))
  return [...common, rest, ...implied]
}
