/** Groups and set operations that outgrow work_mem part their rows among files, by a hash of their keys. */
import { hasByteEquality } from '../../catalog/types/collations.ts'
import { OID } from '../../types/oids.ts'
import type { Row, Value } from '../../types/value.ts'
import type { CompileEnv } from '../env.ts'
import { hashKeyOf, type KeyColumn, mayHoldLooseFields, rowKey } from '../hashing.ts'

const PARTS = 16

/** Which part a key belongs to; another one at each depth. NULLs are together in one. */
export function partOf(env: CompileEnv, keys: readonly KeyColumn[], depth: number): (key: Value | Row) => number {
  const hashes = keys.map(
    ({ type, collation }) =>
      (!hasByteEquality(env.catalog, collation)
        ? () => 0 // strings that look different may be equal: all are in one part
        : NUMBERLIKE.has(type)
          ? (value: Value) => value
          : mayHoldLooseFields(env.catalog, type)
            ? rowKey(env.catalog, type, () => () => 0)
            : hashKeyOf(env.catalog.type(type))) as (value: Value) => Value,
  )
  const single = keys.length === 1
  return (key) => {
    let h = Math.imul(depth + 1, 0x9e3779b1)
    for (let i = 0; i < hashes.length; i++) {
      const value = single ? (key as Value) : (key as Row)[i]!
      h = mix(h, value === null ? 0 : hashOf(hashes[i]!(value)))
    }
    return (h >>> 16) % PARTS
  }
}
const NUMBERLIKE: ReadonlySet<number> = new Set([
  OID.int2,
  OID.int4,
  OID.int8,
  OID.float4,
  OID.float8,
  OID.text,
  OID.varchar,
])
const mix = (h: number, n: number): number => {
  const m = Math.imul(h ^ n, 0x85ebca6b)
  return Math.imul(m ^ (m >>> 13), 0xc2b2ae35)
}
function hashOf(value: Value): number {
  if (typeof value !== 'number') return hashText(String(value))
  if ((value | 0) === value) return value
  return Number.isSafeInteger(value) ? mix(value | 0, (value / 2 ** 32) | 0) : hashText(String(value))
}
function hashText(s: string): number {
  let h = 0x811c9dc5
  for (let i = 0; i < s.length; i++) h = Math.imul(h ^ s.charCodeAt(i), 0x01000193)
  return h
}
