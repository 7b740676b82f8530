/**
 * How SQL's values lie in a Parquet file: as its own types where it has them, so that other programs reckon with them, and as text
 * where it has none.
 *
 *     integer → INT32        numeric(12,2) → DECIMAL(12,2)      timestamptz → TIMESTAMP(MICROS, UTC)     integer[] → LIST of INT32
 *     jsonb   → JSON         uuid          → UUID               vector(3)   → LIST of FLOAT              interval  → STRING
 */
import type { SchemaElement } from 'hyparquet'
import { isPlainArray } from '../../types/misc/vectors.ts'
import { OID } from '../../types/oids.ts'
import type { Type, TypeContext } from '../../types/type.ts'
import type { ArrayValue, Int64, Numeric, Value } from '../../types/value.ts'

/** PostgreSQL counts from 2000, Parquet from 1970. */
export const EPOCH_DAYS = 10_957
export const EPOCH_MICROS = 946_684_800_000_000
/** What DuckDB writes for ±infinity, and reads. */
export const INFINITE_DAYS = 2 ** 31 - 1
export const INFINITE_MICROS = 2n ** 63n - 1n
const DECIMAL_DIGITS_MAX = 38

export type Leaf = Omit<SchemaElement, 'name'>

/**
 * `value` gives what the writer takes for a value that is not NULL; absent: the value itself. `declared`: what the file's schema
 * says, where the writer would make something else of values that are bytes already.
 */
export interface Form {
  readonly leaf: Leaf
  readonly declared?: Leaf
  readonly isList?: boolean
  readonly value?: (value: Value) => unknown
}

/** The number that a decimal's bytes are, the highest first. */
export function unscaled(raw: Uint8Array | number | bigint): bigint {
  if (!(raw instanceof Uint8Array)) return BigInt(raw)
  const hex = Buffer.from(raw.buffer, raw.byteOffset, raw.length).toString('hex')
  return raw.length === 0 ? 0n : BigInt.asIntN(raw.length * 8, BigInt(`0x${hex}`))
}

export const isUnsigned32 = ({ converted_type: converted, logical_type: logical }: Leaf): boolean =>
  converted === 'UINT_32' || (logical?.type === 'INTEGER' && logical.bitWidth === 32 && !logical.isSigned)
export const unsigned32 = (raw: number | bigint): number =>
  typeof raw === 'number' ? raw >>> 0 : Number(BigInt.asUintN(32, raw))

/** Thrown for a value that its column's form has no place for. */
export class Unfit extends Error {}

const EPOCH = BigInt(EPOCH_MICROS)
const micros = (value: Int64): bigint => {
  if (value === Infinity) return INFINITE_MICROS
  if (value === -Infinity) return -INFINITE_MICROS
  const since1970 = BigInt(value) + EPOCH
  if (since1970 >= INFINITE_MICROS) throw new Unfit('a timestamp is too far in the future')
  return since1970
}
const days = (value: number): number => {
  if (value === Infinity) return INFINITE_DAYS
  return value === -Infinity ? -INFINITE_DAYS : value + EPOCH_DAYS
}
const instant = (isAdjustedToUTC: boolean): Form => ({
  leaf: { type: 'INT64', logical_type: { type: 'TIMESTAMP', isAdjustedToUTC, unit: 'MICROS' } },
  value: (value) => micros(value as Int64),
})

const STRING: Leaf = { type: 'BYTE_ARRAY', converted_type: 'UTF8', logical_type: { type: 'STRING' } }
const BYTES: Leaf = { type: 'BYTE_ARRAY' }
const JSON_TEXT: Leaf = { ...BYTES, converted_type: 'JSON', logical_type: { type: 'JSON' } }

const FORMS: ReadonlyMap<number, Form> = new Map<number, Form>([
  [OID.bool, { leaf: { type: 'BOOLEAN' } }],
  [OID.int2, { leaf: { type: 'INT32', converted_type: 'INT_16' } }],
  [OID.int4, { leaf: { type: 'INT32' } }],
  [OID.int8, { leaf: { type: 'INT64' }, value: (value) => BigInt(value as Int64) }],
  [OID.oid, { leaf: { type: 'INT64' }, value: (value) => BigInt(value as number) }],
  [OID.float4, { leaf: { type: 'FLOAT' } }],
  [OID.float8, { leaf: { type: 'DOUBLE' } }],
  [OID.bytea, { leaf: BYTES }],
  [
    OID.date,
    {
      leaf: { type: 'INT32', converted_type: 'DATE', logical_type: { type: 'DATE' } },
      value: (value) => days(value as number),
    },
  ],
  [
    OID.time,
    {
      leaf: {
        type: 'INT64',
        converted_type: 'TIME_MICROS',
        logical_type: { type: 'TIME', isAdjustedToUTC: false, unit: 'MICROS' },
      },
      value: (value) => BigInt(value as number),
    },
  ],
  [OID.timestamp, instant(false)],
  [OID.timestamptz, instant(true)],
  [
    OID.uuid,
    {
      leaf: { type: 'FIXED_LEN_BYTE_ARRAY', type_length: 16 },
      declared: { type: 'FIXED_LEN_BYTE_ARRAY', type_length: 16, logical_type: { type: 'UUID' } },
      value: (value) => Buffer.from((value as string).replaceAll('-', ''), 'hex'),
    },
  ],
])

/** An exact number of `precision` digits, `scale` of them behind the point. */
function decimal(precision: number, scale: number): Form {
  const wide = precision > 18
  return {
    leaf: {
      type: precision <= 9 ? 'INT32' : wide ? 'FIXED_LEN_BYTE_ARRAY' : 'INT64',
      ...(wide && { type_length: 16 }),
      converted_type: 'DECIMAL',
      logical_type: { type: 'DECIMAL', precision, scale },
      precision,
      scale,
    },
    value: (value) => {
      const { digits, scale: own, special } = value as Numeric
      if (special !== undefined) throw new Unfit(`${special} is no decimal in Parquet`)
      if (own > scale) throw new Unfit(`a number has more than ${scale} digits behind the point`)
      return own === scale ? digits : digits * 10n ** BigInt(scale - own)
    },
  }
}

/** Of a column of the type. */
export function formOf(type: Type, typmod: number, context: TypeContext): Form {
  const known = FORMS.get(type.oid)
  if (known !== undefined) return known
  if (type.oid === OID.numeric && typmod >= 4) {
    const { precision, scale } = digitsOf(type, typmod)
    if (precision <= DECIMAL_DIGITS_MAX) return decimal(precision, scale)
  }
  if (type.oid === OID.vector)
    return { leaf: { type: 'FLOAT' }, isList: true, value: (value) => Array.from(value as Float32Array) }
  if (isPlainArray(type)) {
    const element = formOf(context.type(type.elementOid), typmod, context)
    if (element.isList !== true) return listOf(element)
  }
  const value = (each: Value): Buffer => Buffer.from(type.output(each, context))
  if (type.oid === OID.json || type.oid === OID.jsonb) return { leaf: BYTES, declared: JSON_TEXT, value }
  return { leaf: STRING, value }
}

/** A negative scale rounds before the point, and one above the precision only leaves zeros behind it. */
function digitsOf(type: Type, typmod: number): { readonly precision: number; readonly scale: number } {
  const [precision, scale] = type.typmodOut!(typmod).slice(1, -1).split(',').map(Number) as [number, number]
  return { precision: Math.max(precision - Math.min(scale, 0), scale), scale: Math.max(scale, 0) }
}

const listOf = ({ value: inner, ...element }: Form): Form => ({
  ...element,
  isList: true,
  value: (value) => {
    const { elements, dimensions, lower } = value as ArrayValue
    if (dimensions.length > 1) throw new Unfit('an array has several dimensions')
    if (lower.length > 0 && lower[0] !== 1) throw new Unfit('an array does not begin at 1')
    return inner === undefined ? elements : elements.map((each) => (each === null ? null : inner(each)))
  },
})

/** A column's place in the file's schema. */
export const elementsOf = (name: string, leaf: Leaf, isList: boolean): SchemaElement[] =>
  isList
    ? [
        { name, repetition_type: 'OPTIONAL', num_children: 1, converted_type: 'LIST', logical_type: { type: 'LIST' } },
        { name: 'list', repetition_type: 'REPEATED', num_children: 1 },
        { name: 'element', repetition_type: 'OPTIONAL', ...leaf },
      ]
    : [{ name, repetition_type: 'OPTIONAL', ...leaf }]
