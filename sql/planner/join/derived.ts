/**
 * Conditions that follow from others and can be asked sooner, of one member of a join alone:
 *
 *     (a.k = b.k AND a.x = 1 AND b.y = 1) OR (a.k = b.k AND a.x = 2)      a.k = b.k, and a.x = 1 OR a.x = 2
 *     a.k = s.k AND a.k = 5                                               s.k = 5, which can go inside the subquery s
 *
 * What they follow from is still asked, and is expected to leave out fewer rows by as much.
 */
import { collationOf } from '../../plan/collation.ts'
import type { Expression } from '../../plan/expression.ts'
import { sameExpression } from '../../plan/walk.ts'
import { OID } from '../../types/oids.ts'
import { conjunction, conjuncts, isByValue, isVolatile, relationsIn } from '../conditions.ts'
import { type JoinContext, type Member, within } from './join-pair.ts'

export function withDerived(
  c: JoinContext,
  conditions: readonly Expression[],
  members: readonly Member[],
): Expression[] {
  const split = conditions.flatMap((e) => fromOr(c, e, members))
  const isInside = (e: Expression): boolean => members.some((member) => within(e, member.relations))
  return [...split, ...acrossEqualities(c, split).filter(isInside)]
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

/** What is asked of a column, asked of a subquery's column that is equal to it. Tables get such values from the join itself. */
export function acrossEqualities(c: JoinContext, conditions: readonly Expression[]): Expression[] {
  const { catalog, applies } = c.level.shared
  if (!c.relations.some((relation) => relation.kind === 'subquery') || !applies('conditions-across-equality')) return []
  const comparisonOf = (e: Expression) =>
    (e.kind === 'call' || e.kind === 'any-array') && e.operator !== undefined && isByValue(catalog.operator(e.operator))
      ? catalog.btreeStrategy(e.operator)
      : undefined
  const found: Expression[] = []
  for (const equality of conditions) {
    const equal = comparisonOf(equality)
    if (equality.kind !== 'call' || equal?.strategy !== 3) continue
    for (const [from, to] of [equality.args, equality.args.toReversed()]) {
      if (from?.kind !== 'var' || to?.kind !== 'var' || from.level > 0 || to.level > 0) continue
      if (from.type !== to.type || collationOf(from) !== collationOf(to) || from.relation === to.relation) continue
      if (c.relations[to.relation]!.kind !== 'subquery') continue
      const moved = conditions.flatMap((e) => (comparisonOf(e)?.family === equal.family ? askedOf(c, e, from, to) : []))
      if (moved.length > 0) c.estimator.discount(equality, c.estimator.share(moved, c.relations))
      found.push(...moved)
    }
  }
  return found
}

/** `from op value` as `to op value`; nothing for other conditions. */
function askedOf(c: JoinContext, e: Expression, from: Expression, to: Expression): Expression[] {
  const isValue = (value: Expression): boolean =>
    relationsIn(value).size === 0 && !isVolatile(c.level, value) && value.collation === undefined
  if (e.kind === 'any-array') return sameExpression(e.left, from) && isValue(e.right) ? [{ ...e, left: to }] : []
  if (e.kind !== 'call') return []
  const at = e.args.findIndex((arg) => sameExpression(arg, from))
  return at >= 0 && isValue(e.args[1 - at]!) ? [{ ...e, args: e.args.with(at, to) }] : []
}
