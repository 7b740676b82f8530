/**
 * `'z' || value`, quote_literal and quote_nullable cast their argument to text. Their bodies know the built-in casts; that of a user's
 * type is written out, so that all who ask what a query calls can see it.
 */
import { FIRST_USER_OID } from '../../catalog/builtin/bootstrap.ts'
import type { FunctionRow } from '../../catalog/catalog.ts'
import type { Expression } from '../../plan/expression.ts'
import { unlessNull } from '../../plan/unless-null.ts'
import { some } from '../../plan/walk.ts'
import { OID } from '../../types/oids.ts'
import { type BindContext, baseType } from '../context.ts'
import { coerceType } from './coerce.ts'

/** textanycat, anytextcat, quote_literal and quote_nullable. */
const CASTING: ReadonlySet<number> = new Set([2003, 2004, 1285, 1290])

export const withTextCasts = (b: BindContext, fn: FunctionRow, args: readonly Expression[]): readonly Expression[] =>
  CASTING.has(fn.oid) ? args.map((arg) => byOwnCast(b, fn, arg)) : args

function byOwnCast(b: BindContext, fn: FunctionRow, arg: Expression): Expression {
  const cast = b.catalog.cast(baseType(b, arg.type), OID.text)
  if (cast?.method !== 'f' || cast.source < FIRST_USER_OID) return arg
  const text = coerceType(b, arg, OID.text, -1, 'explicit', 'implicit')
  if (!fn.strict || b.catalog.function(cast.function)!.strict) return text
  // A view with a set inside a CASE could not be restored.
  return some(arg, (e) => e.kind === 'call' && e.setReturning) ? text : unlessNull([arg], text)
}
