/**
 * A conversion that leaves NULL alone: of a child's row to its parent's, or by a user's cast to text. It is bound, stored and printed
 * with its operand in several places. One that may give another value each time runs as the argument of the CASE, which is computed once.
 *
 *     CASE WHEN f() IS NULL THEN NULL ELSE ROW((f()).x) END    →    CASE f() WHEN VALUE IS NULL THEN NULL ELSE ROW(VALUE.x) END
 */
import { OID } from '../types/oids.ts'
import type { Expression } from './expression.ts'
import { mapChildren, sameExpression } from './walk.ts'

type Case = Extract<Expression, { kind: 'case' }>

/** NULL if any of `args` is, as for a strict function. */
export function unlessNull(args: readonly Expression[], otherwise: Expression): Case {
  const { type, typmod } = otherwise
  const then: Expression = { kind: 'const', value: null, type, typmod }
  const test = { kind: 'is-null', negated: false, argIsRow: false, type: OID.bool, typmod: -1 } as const
  const whens = args.map((arg) => ({ when: { ...test, arg }, then }))
  return { kind: 'case', arg: undefined, whens, otherwise, type, typmod }
}

/** What stands for the argument inside its CASE. */
export const caseValue = ({ type, typmod }: Expression): Expression => ({ kind: 'case-test', type, typmod })

/** Any other CASE stays as it is. */
export function withOperandOnce(e: Case, mayDiffer: (operand: Expression) => boolean): Case {
  const arm = e.whens[0]
  if (e.arg !== undefined || e.whens.length > 1 || arm?.when.kind !== 'is-null') return e
  const { arg, argIsRow, negated } = arm.when
  if (argIsRow || negated || arm.then.kind !== 'const' || !converts(e.otherwise, arg) || !mayDiffer(arg)) return e
  const ofValue = (part: Expression): Expression =>
    sameExpression(part, arg) ? caseValue(arg) : mapChildren(part, ofValue)
  return { ...e, arg, whens: [{ ...arm, when: ofValue(arm.when) }], otherwise: ofValue(e.otherwise) }
}

const converts = (e: Expression, arg: Expression): boolean =>
  e.kind === 'row'
    ? e.fields.every((field) => field.kind === 'field' && sameExpression(field.arg, arg))
    : e.kind === 'call' && e.display === 'implicit' && e.type === OID.text && sameExpression(e.args[0], arg)
