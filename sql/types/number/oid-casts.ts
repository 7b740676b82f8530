/**
 * PostgreSQL converts between `integer` and `oid`, or a type such as `regclass`, without a function: the same 32 bits are read with a
 * sign or without. Values are numbers here, so such a cast has work to do: -1 becomes 4294967295, and back.
 */
import type { Oid } from '../../../storage/keys/brand.ts'
import { OID } from '../oids.ts'
import type { Value } from '../value.ts'

/** oid, regproc, regprocedure, regoper, regoperator, regclass, regtype, regconfig, regdictionary, regnamespace, regrole, regcollation. */
const UNSIGNED: ReadonlySet<number> = new Set([26, 24, 2202, 2203, 2204, 2205, 2206, 3734, 3769, 4089, 4096, 4191])

const withoutSign = (value: Value): Value => (value === null ? null : (value as number) >>> 0)
const withSign = (value: Value): Value => (value === null ? null : (value as number) | 0)

/** undefined: between these types, which are no domains, the sign does not change. */
export function signChange(from: Oid, to: Oid): ((value: Value) => Value) | undefined {
  if (from === OID.int4 || from === OID.int2) return UNSIGNED.has(to) ? withoutSign : undefined
  return to === OID.int4 && UNSIGNED.has(from) ? withSign : undefined
}
