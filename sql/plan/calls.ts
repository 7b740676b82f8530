/** Calls that nobody has written: of a function or operator that is already known, for constraints, defaults and plans. */
import type { Oid } from '../../storage/keys/brand.ts'
import { OID } from '../types/oids.ts'
import type { Call, Expression } from './expression.ts'

export const functionCall = (fn: Oid, type: Oid, ...args: Expression[]): Call => ({
  kind: 'call',
  function: fn,
  args,
  display: 'function',
  variadic: false,
  setReturning: false,
  type,
  typmod: -1,
})

/** `operator`: a row of pg_operator, whose result is boolean. */
export const comparison = (operator: { readonly oid: Oid; readonly function: Oid }, ...args: Expression[]): Call => ({
  kind: 'call',
  function: operator.function,
  operator: operator.oid,
  args,
  display: 'operator',
  variadic: false,
  setReturning: false,
  type: OID.bool,
  typmod: -1,
})
