/** The columns that every table has besides its own. Their attribute numbers run from -1 down, in this order. */
import { OID } from '../types/oids.ts'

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
