/**
 * Parquet's lists have no fixed length. Arrow's have, and its readers (pyarrow, Polars) look for a schema of their own in a file's
 * metadata: with it, vectors arrive as fixed-size lists. That schema has to name every column. Nor has Parquet durations:
 * they lie there as plain integers, and only that schema has their unit.
 */

import * as arrow from '@uwdata/flechette'
import type { FileMetaData } from 'hyparquet'
import type { Form, Leaf } from './forms.ts'

const SCHEMA_KEY = 'ARROW:schema'

export interface ArrowColumn {
  readonly name: string
  readonly form: Form
  /** Of each of its lists; undefined: no fixed length. */
  readonly length: number | undefined
}

/** The entry for the file's metadata. */
export function arrowSchema(columns: readonly ArrowColumn[]): { key: string; value: string } {
  const fields = columns.map(({ name, form, length }) => {
    const type = typeOf(form.declared ?? form.leaf)
    if (form.isList !== true) return arrow.field(name, type)
    const element = arrow.field('element', type)
    return arrow.field(name, length === undefined ? arrow.list(element) : arrow.fixedSizeList(element, length))
  })
  const empty = fields.map(({ type }) => new arrow.Column([], type))
  const bytes = arrow.tableToIPC(new arrow.Table({ fields }, empty), { format: 'stream' })!
  return { key: SCHEMA_KEY, value: Buffer.from(bytes).toString('base64') }
}

/** How many units of the column at this place, or of its lists' elements, make a second; undefined: it has no durations. */
export function unitsOfSecond({ key_value_metadata: entries }: FileMetaData, place: number): bigint | undefined {
  const text = entries?.find(({ key }) => key === SCHEMA_KEY)?.value
  if (text === undefined) return undefined
  const type = arrow.tableFromIPC(Uint8Array.from(Buffer.from(text, 'base64'))).schema.fields[place]?.type
  const inner = type !== undefined && 'children' in type ? type.children[0]?.type : type
  const own = inner?.typeId === arrow.Type.Dictionary ? inner.dictionary : inner
  return own?.typeId === arrow.Type.Duration ? 1000n ** BigInt(own.unit) : undefined
}

function typeOf({ type, type_length: length, logical_type: logical, converted_type: converted }: Leaf): arrow.DataType {
  if (logical?.type === 'STRING' || logical?.type === 'JSON') return arrow.utf8()
  if (logical?.type === 'DECIMAL') return arrow.decimal128(logical.precision, logical.scale)
  if (logical?.type === 'DATE') return arrow.dateDay()
  if (logical?.type === 'TIME') return arrow.timeMicrosecond()
  if (logical?.type === 'TIMESTAMP')
    return arrow.timestamp(arrow.TimeUnit.MICROSECOND, logical.isAdjustedToUTC ? 'UTC' : null)
  if (converted === 'INT_16') return arrow.int16()
  return length === undefined ? PLAIN[type as keyof typeof PLAIN]() : arrow.fixedSizeBinary(length)
}

const PLAIN = {
  BOOLEAN: arrow.bool,
  INT32: arrow.int32,
  INT64: arrow.int64,
  FLOAT: arrow.float32,
  DOUBLE: arrow.float64,
  BYTE_ARRAY: arrow.binary,
}
