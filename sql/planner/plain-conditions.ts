/**
 * One spelling for a condition of WHERE or ON, in which joins find their keys and indexes their bounds:
 *
 *     NOT (a <> 5 AND b <> 7)                            a = 5 OR b = 7
 *     (a.k = b.k AND x = 1) OR (a.k = b.k AND y = 2)     a.k = b.k AND (x = 1 OR y = 2)
 *     a = NULL OR b = 5                                  b = 5, since to a filter NULL is as good as false
 *
 * The parts of an AND are asked in different places. So none is made where one part may keep another from failing.
 */

import type { Catalog } from '../catalog/catalog.ts'
import { normalized } from '../catalog/implies.ts'
import type { Expression } from '../plan/expression.ts'
import { sameExpression, some } from '../plan/walk.ts'
import { OID } from '../types/oids.ts'
import { cannotFail, conjunction, conjuncts, isByValue, relationsIn } from './conditions.ts'
import type { Shared } from './level.ts'
import { isRepeatable } from './repeatable.ts'

/** A longer OR is a list, which is searched as it is written (long-or.ts). */
const ALTERNATIVES_MAX = 32

/** With its constants computed. */
export function plainCondition({ catalog, fold, applies }: Shared, given: Expression): Expression {
  const visit = (written: Expression): Expression => {
    const e = applies('not-inwards') ? withNotInside(catalog, written) : written
    if (e.kind === 'and') return { ...e, args: e.args.map(visit) }
    if (e.kind !== 'or') return e
    const args = e.args
      .map(visit)
      .flatMap((arg) => (arg.kind === 'const' && arg.value === null ? [] : arg.kind === 'or' ? arg.args : arg))
    if (args.length < 2) return args[0] ?? e
    return applies('conditions-from-or') ? withCommonFirst(catalog, { ...e, args }) : { ...e, args }
  }
  return visit(fold(given))
}

/** Those that must all hold; TRUE is none. */
export const plainConjuncts = (shared: Shared, e: Expression | undefined): Expression[] =>
  conjuncts(e && plainCondition(shared, e)).filter((part) => part.kind !== 'const' || part.value !== true)

function withCommonFirst(catalog: Catalog, e: Extract<Expression, { kind: 'and' | 'or' }>): Expression {
  if (e.args.length > ALTERNATIVES_MAX) return e
  const { common, arms } = factored(e.args)
  if (common.length === 0 || !isRepeatable(catalog, e)) return e
  const rest = arms.length === 0 ? [] : [disjunction(arms)]
  const staysInPlace = (part: Expression): boolean => relationsIn(part).size === relationsIn(e).size
  const wasAskedFirst = (part: Expression): boolean => part === conjuncts(e.args[0])[0] && staysInPlace(part)
  const isSafe =
    common.every(
      (part) => cannotFail(catalog, part) || (wasAskedFirst(part) && !some(part, ({ kind }) => kind === 'subquery')),
    ) && rest.every((part) => cannotFail(catalog, part) || staysInPlace(part))
  return isSafe ? conjunction([...common, ...rest])! : e
}

/** `x = false` stays, for an index on x; but not `EXISTS (…) = false`. A user's operator need not be what its NEGATOR says. */
function withNotInside(catalog: Catalog, e: Expression): Expression {
  const testsSubquery = e.kind === 'call' && e.args.some((arg) => arg.kind === 'subquery' && arg.link.kind === 'exists')
  if (e.kind !== 'not' && !testsSubquery) return e
  const turned = normalized(catalog, e)
  if (turned.kind === 'and') return turned.args.length <= ALTERNATIVES_MAX && cannotFail(catalog, turned) ? turned : e
  const operator = 'operator' in turned ? turned.operator : undefined
  return operator === undefined || isByValue(catalog.operator(operator)) ? turned : e
}

/** What all alternatives ask, and what each asks besides. No arms: one of them asks nothing more. */
export function factored(alternatives: readonly Expression[]): { common: Expression[]; arms: Expression[][] } {
  const whole = alternatives.map(conjuncts)
  const has = (list: readonly Expression[], part: Expression): boolean =>
    list.some((each) => sameExpression(each, part))
  const common = whole[0]!.filter((part) => whole.every((arm) => has(arm, part)))
  const arms = whole.map((arm) => arm.filter((part) => !has(common, part)))
  return { common, arms: arms.some((arm) => arm.length === 0) ? [] : arms }
}

export const disjunction = (arms: readonly (readonly Expression[])[]): Expression => ({
  kind: 'or',
  args: arms.map((arm) => conjunction(arm)!),
  type: OID.bool,
  typmod: -1,
})
