/**
 * What a Parquet column is in SQL, whoever wrote the file: its type, and each value from what lies in the file.
 *
 *     INT32 → integer     DECIMAL(12,2) → numeric(12,2)     TIMESTAMP(UTC) → timestamptz     LIST of FLOAT → real[]
 *     MAP, structs and lists of lists → json
 */
import type { LogicalType, SchemaElement, SchemaTree } from 'hyparquet'
import { isListLike } from 'hyparquet/src/schema.js'
import type { Oid } from '../../../storage/keys/brand.ts'
import { DATE_END, DATE_MIN, MICROS_PER_DAY } from '../../types/datetime/calendar.ts'
import { checkTimestamp, outOfRange } from '../../types/datetime/convert.ts'
import { numericTypmod } from '../../types/number/numeric-type.ts'
import { OID } from '../../types/oids.ts'
import { decodeUtf8 } from '../../types/text/chars.ts'
import { type Int64, Interval, Numeric, type Value } from '../../types/value.ts'
import { EPOCH_DAYS, EPOCH_MICROS, INFINITE_DAYS, INFINITE_MICROS, unscaled, unsigned32 } from './forms.ts'
import { elementsIn, isNullVariant, isVariant, jsonOf, rawLeavesOf } from './nested.ts'

/** `value` takes what lies in the file, never NULL; of a list, each element. */
export interface Natural {
  readonly type: Oid
  readonly typmod: number
  readonly isList?: true
  /** Of what the file has as a value. */
  readonly isNull?: (raw: never) => boolean
  readonly value: (raw: never) => Value
}

const as = <T>(type: Oid, value: (raw: T) => Value, typmod = -1): Natural => ({
  type,
  typmod,
  value: value as (raw: never) => Value,
})

const MICROS_EACH = { MILLIS: 1000n, MICROS: 1n, NANOS: 1n } as const
const EPOCH = BigInt(EPOCH_MICROS)
function int64(value: bigint): Int64 {
  const number = Number(value)
  return Number.isSafeInteger(number) ? number : value
}

/** The microsecond in which it lies, also before 1970. */
const microsOf = (nanos: bigint): bigint => (nanos < 0n ? nanos - 999n : nanos) / 1000n

const instant =
  (unit: keyof typeof MICROS_EACH) =>
  (raw: bigint): Value => {
    if (raw === INFINITE_MICROS) return Infinity
    if (raw === -INFINITE_MICROS) return -Infinity
    const micros = unit === 'NANOS' ? microsOf(raw) : raw * MICROS_EACH[unit]
    return checkTimestamp(int64(micros - EPOCH))
  }
const timeOfDay =
  (unit: keyof typeof MICROS_EACH) =>
  (raw: bigint | number): Value => {
    const micros = Number(unit === 'NANOS' ? BigInt(raw) / 1000n : BigInt(raw) * MICROS_EACH[unit])
    if (micros < 0 || micros > MICROS_PER_DAY) throw outOfRange('time')
    return micros
  }
const day = (raw: number): Value => {
  if (raw === INFINITE_DAYS) return Infinity
  if (raw === -INFINITE_DAYS) return -Infinity
  const days = raw - EPOCH_DAYS
  if (days < DATE_MIN || days >= DATE_END) throw outOfRange('date')
  return days
}

const buffer = (raw: Uint8Array): Buffer => Buffer.from(raw.buffer, raw.byteOffset, raw.length)
/** Throws 22021 for what is no text. */
const text = (raw: Uint8Array): Value => decodeUtf8(raw)

/** What the file has for a column, and the leaves whose values have to come as they lie there. */
export function naturalOf(column: SchemaTree): {
  readonly natural: Natural
  readonly leaves: readonly SchemaElement[]
} {
  const { element, children } = column
  if (children.length === 0 && element.type !== undefined) {
    const natural = leafOf(element)
    return {
      natural: element.repetition_type === 'REPEATED' ? { ...natural, isList: true } : natural,
      leaves: [element],
    }
  }
  const inner = children.length === 1 && isListLike(column) ? elementOf(column) : undefined
  if (inner === undefined) {
    const natural = as(OID.json, (raw) => jsonOf(raw, column))
    return { natural: isVariant(column) ? { ...natural, isNull: isNullVariant } : natural, leaves: rawLeavesOf(column) }
  }
  return { natural: { ...leafOf(inner), isList: true }, leaves: [inner] }
}

/** Of a list whose elements are plain values. */
function elementOf(list: SchemaTree): SchemaElement | undefined {
  const inner = elementsIn(list)
  const isListAgain = inner !== list.children[0] && inner.element.repetition_type === 'REPEATED'
  return inner.children.length === 0 && !isListAgain ? inner.element : undefined
}

function uuid(raw: Uint8Array): Value {
  const hex = buffer(raw).toString('hex')
  return [hex.slice(0, 8), hex.slice(8, 12), hex.slice(12, 16), hex.slice(16, 20), hex.slice(20)].join('-')
}

/** Months, days and milliseconds, the lowest bytes first. */
function interval(raw: Uint8Array): Value {
  const bytes = buffer(raw)
  return new Interval(bytes.readInt32LE(0), bytes.readInt32LE(4), bytes.readUInt32LE(8) * 1000)
}

/** Integers of which so many make a second. */
export const duration = (unitsOfSecond: bigint): Natural =>
  as(OID.interval, (raw: bigint) => {
    const micros = (raw * 1_000_000n) / unitsOfSecond
    if (micros !== BigInt.asIntN(64, micros)) throw outOfRange('interval')
    return new Interval(0, 0, int64(micros))
  })

function half(raw: Uint8Array): Value {
  const bits = raw[0]! | (raw[1]! << 8)
  const [sign, exponent, fraction] = [bits >> 15 === 0 ? 1 : -1, (bits >> 10) & 31, bits & 1023]
  if (exponent === 0) return (sign * fraction) / 2 ** 24
  if (exponent === 31) return fraction === 0 ? sign * Infinity : Number.NaN
  return sign * 2 ** (exponent - 15) * (1 + fraction / 1024)
}

/** Files of before 2017 say it in other words. */
export function logicalOf({
  converted_type: converted,
  logical_type: logical,
  precision,
  scale,
}: SchemaElement): LogicalType | undefined {
  if (logical !== undefined) return logical
  switch (converted) {
    case undefined:
    case 'MAP':
    case 'MAP_KEY_VALUE':
    case 'LIST':
      return undefined
    case 'UTF8':
      return { type: 'STRING' }
    case 'DECIMAL':
      return { type: 'DECIMAL', precision: precision ?? 0, scale: scale ?? 0 }
    case 'TIME_MILLIS':
    case 'TIME_MICROS':
      return { type: 'TIME', isAdjustedToUTC: true, unit: converted === 'TIME_MILLIS' ? 'MILLIS' : 'MICROS' }
    case 'TIMESTAMP_MILLIS':
    case 'TIMESTAMP_MICROS':
      return { type: 'TIMESTAMP', isAdjustedToUTC: true, unit: converted === 'TIMESTAMP_MILLIS' ? 'MILLIS' : 'MICROS' }
    case 'ENUM':
    case 'DATE':
    case 'JSON':
    case 'BSON':
    case 'INTERVAL':
      return { type: converted }
    default: {
      const [, sign, width] = /^(U?)INT_(\d+)$/.exec(converted)!
      return { type: 'INTEGER', bitWidth: Number(width), isSigned: sign === '' }
    }
  }
}

function leafOf(element: SchemaElement): Natural {
  const logical = logicalOf(element)
  switch (logical?.type) {
    case 'STRING':
    case 'ENUM':
      return as(OID.text, text)
    case 'JSON':
      return as(OID.json, text)
    case 'UUID':
      return as(OID.uuid, uuid)
    case 'DATE':
      return as(OID.date, day)
    case 'INTERVAL':
      return as(OID.interval, interval)
    case 'FLOAT16':
      return as(OID.float4, half)
    case 'TIME':
      return as(OID.time, timeOfDay(logical.unit))
    case 'TIMESTAMP':
      return as(logical.isAdjustedToUTC ? OID.timestamptz : OID.timestamp, instant(logical.unit))
    case 'DECIMAL': {
      const { precision, scale } = logical
      return as(
        OID.numeric,
        (raw: Uint8Array | number | bigint) => new Numeric(unscaled(raw), scale),
        numericTypmod(precision, scale),
      )
    }
    case 'INTEGER':
      if (!logical.isSigned) return unsigned(logical.bitWidth)
      if (logical.bitWidth <= 16) return as(OID.int2, (raw: number) => raw)
      break
    default:
  }
  return PHYSICAL[element.type!]
}

function unsigned(bits: number): Natural {
  if (bits < 16) return as(OID.int2, (raw: number) => raw)
  if (bits === 16) return as(OID.int4, (raw: number) => raw)
  if (bits === 32) return as(OID.int8, unsigned32)
  return as(OID.numeric, (raw: bigint) => new Numeric(BigInt.asUintN(64, raw), 0), numericTypmod(20, 0))
}

const PHYSICAL: Readonly<Record<NonNullable<SchemaElement['type']>, Natural>> = {
  BOOLEAN: as(OID.bool, (raw: boolean) => raw),
  INT32: as(OID.int4, (raw: number) => raw),
  INT64: as(OID.int8, int64),
  // Spark's and Hive's timestamps, which hyparquet gives as nanoseconds since 1970.
  INT96: as(OID.timestamp, instant('NANOS')),
  FLOAT: as(OID.float4, (raw: number) => raw),
  DOUBLE: as(OID.float8, (raw: number) => raw),
  BYTE_ARRAY: as(OID.bytea, (raw: Uint8Array) => Buffer.from(raw)),
  FIXED_LEN_BYTE_ARRAY: as(OID.bytea, (raw: Uint8Array) => Buffer.from(raw)),
}
