/** A program's values as PostgreSQL reads them: as node-postgres writes them, and lists of numbers as vectors where one is wanted. */
import { OID } from '../sql/types/oids.ts'

const VECTORS: ReadonlySet<number | undefined> = new Set([OID.vector, OID.halfvec])
const VECTOR_ARRAYS: ReadonlySet<number | undefined> = new Set([OID.vectorArray, OID.halfvecArray])

export function textOf(value: unknown, type: number | undefined): string | null {
  if (value === null || value === undefined) return null
  if (value instanceof Date) return instantOf(value)
  if (value instanceof Uint8Array || value instanceof DataView || (type === OID.bytea && ArrayBuffer.isView(value)))
    return `\\x${Buffer.from(new Uint8Array(value.buffer, value.byteOffset, value.byteLength)).toString('hex')}`
  if (Array.isArray(value) || ArrayBuffer.isView(value)) {
    const items = Array.from(value as unknown as ArrayLike<unknown>)
    if (VECTORS.has(type)) return `[${items.join(',')}]`
    return `{${items.map((item) => elementOf(item, type)).join(',')}}`
  }
  return typeof value === 'object' ? JSON.stringify(value) : String(value)
}

function elementOf(value: unknown, arrayType: number | undefined): string {
  const hasNumbers = Array.isArray(value) ? typeof value[0] === 'number' : ArrayBuffer.isView(value)
  const isVector = hasNumbers && VECTOR_ARRAYS.has(arrayType)
  if (Array.isArray(value) && !isVector) return textOf(value, arrayType)!
  const text = textOf(value, isVector ? OID.vector : undefined)
  return text === null ? 'NULL' : `"${text.replaceAll(/["\\]/g, '\\$&')}"`
}

/** In local time, as dates and timestamps without a zone come back. */
function instantOf(date: Date): string {
  const local = new Date(0)
  const year = date.getFullYear()
  local.setUTCFullYear(year, date.getMonth(), date.getDate())
  local.setUTCHours(date.getHours(), date.getMinutes(), date.getSeconds(), date.getMilliseconds())
  const ahead = local.getTime() - date.getTime()
  const offset = new Date(Math.abs(ahead)).toISOString().slice(11, 19).replace(/:00$/, '')
  const text = local.toISOString().replace(/^[+-]?\d+/, String(year > 0 ? year : 1 - year).padStart(4, '0'))
  return `${text.slice(0, -1)}${ahead < 0 ? '-' : '+'}${offset}${year > 0 ? '' : ' BC'}`
}
