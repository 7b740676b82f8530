/**
 * A subquery's whole row is of the type record, which says nothing of its fields. They are remembered beside the expression while
 * it is bound, because a cast to a composite type converts them one by one: `s::pair` is `ROW(s.a, s.b)::pair`.
 */
import type { Expression } from '../../plan/expression.ts'
import { OID } from '../../types/oids.ts'

const known = new WeakMap<Expression, () => readonly Expression[]>()

export function withFields(whole: Expression, fields: () => readonly Expression[]): Expression {
  known.set(whole, fields)
  return whole
}

/** A node of its own, of which as much is known. */
export function copyOf(e: Expression): Expression {
  const fields = e.type === OID.record ? known.get(e) : undefined
  return fields === undefined ? { ...e } : withFields({ ...e }, fields)
}

/** Undefined: the expression is neither ROW(…) nor such a row. */
export const fieldsOfRow = (e: Expression): readonly Expression[] | undefined =>
  e.kind === 'row' ? e.fields : known.get(e)?.()
