/**
 * The binder compares a row with a subquery field by field. SQL has no names for those fields, so the comparison is put together
 * again to be printed.
 *
 *     (a, b) = (SELECT …)    is bound as    a = r.1 AND b = r.2,   r: (SELECT ROW(…) FROM (SELECT …) "row")
 */
import type { Oid } from '../../../storage/keys/brand.ts'
import type { Call, Expression } from '../../plan/expression.ts'
import type { Query } from '../../plan/query.ts'
import { withoutImplicit } from '../../plan/walk.ts'
import { OID } from '../../types/oids.ts'

export interface RowAgainstQuery {
  readonly left: readonly Expression[]
  readonly operators: readonly Oid[]
  readonly query: Query
}

export function rowAgainstQuery(e: Expression): RowAgainstQuery | undefined {
  if (e.kind === 'row-compare') {
    const field = fieldOfQuery(e.right[0])
    return field && { left: e.left, operators: e.operators, query: field.query }
  }
  const parts = e.kind === 'and' || e.kind === 'or' ? e.args : [e]
  const field = comparedField(parts[0])
  if (field === undefined || field.width !== parts.length) return undefined
  const calls = parts as readonly Call[]
  return {
    left: calls.map(({ args }) => args[0]!),
    operators: calls.map(({ operator }) => operator!),
    query: field.query,
  }
}

/** The operands of AND or OR, with those that were one such comparison as one again. */
export const regrouped = (e: Expression & { readonly kind: 'and' | 'or' }): Expression[] =>
  e.args.flatMap((arg, i): Expression[] => {
    const field = comparedField(arg)
    if (field === undefined) return [arg]
    return field.index === 0 ? [{ ...e, args: e.args.slice(i, i + field.width) }] : []
  })

const comparedField = (e: Expression | undefined) => (e?.kind === 'call' ? fieldOfQuery(e.args[1]) : undefined)

function fieldOfQuery(operand: Expression | undefined) {
  const e = operand && withoutImplicit(operand)
  if (e?.kind !== 'field' || e.arg.kind !== 'subquery' || e.arg.type !== OID.record) return undefined
  const inner = e.arg.query.relations[0]
  if (inner?.kind !== 'subquery' || inner.alias !== 'row') return undefined
  return { index: e.index, width: inner.columns.length, query: inner.query }
}
