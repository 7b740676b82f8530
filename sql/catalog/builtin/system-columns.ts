/** The columns that every table has besides its own. Their attribute numbers run from -1 down, in this order. */
import { OID } from '../../types/oids.ts'

export const SYSTEM_COLUMNS = [
  { name: 'ctid', type: OID.tid },
  { name: 'xmin', type: OID.xid },
  { name: 'cmin', type: OID.cid },
  { name: 'xmax', type: OID.xid },
  { name: 'cmax', type: OID.cid },
  { name: 'tableoid', type: OID.oid },
].map((column, i) => ({ ...column, number: -1 - i, typmod: -1 }))

export const CTID = -1
export const XMIN = -2

export const systemColumn = (number: number) => SYSTEM_COLUMNS[-1 - number]!

/** Those that describe one version of a row: all but tableoid. */
export const VERSION_COLUMNS = SYSTEM_COLUMNS.slice(0, -1)
export const isVersionColumn = (number: number): boolean => number < 0 && number >= -VERSION_COLUMNS.length

const AS_FIELD = new RegExp(`\\.\\s*"?(?:${SYSTEM_COLUMNS.map(({ name }) => name).join('|')})\\b`, 'i')
const naming = new WeakMap<object, boolean>()
/** Whether a trigger's function may ask for `OLD.xmin` or its kin: only then are they read for it. */
export function namesSystemColumns(fn: { readonly body?: string }): boolean {
  let does = naming.get(fn)
  if (does === undefined) naming.set(fn, (does = AS_FIELD.test(fn.body ?? '')))
  return does
}
