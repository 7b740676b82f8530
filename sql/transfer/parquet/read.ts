/**
 * Reads a Parquet file's rows for a table: columns find each other by name, and values that lie in the file as their column keeps
 * them are taken as they are; others go by way of text, as in COPY's own formats.
 */

import { randomUUID } from 'node:crypto'
import { type FileHandle, open, unlink } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import {
  type AsyncBuffer,
  type ColumnChunk,
  type FileMetaData,
  parquetMetadataAsync,
  parquetSchema,
  type SchemaElement,
} from 'hyparquet'
import { getSchemaPath } from 'hyparquet/src/schema.js'
import type { Oid } from '../../../storage/keys/brand.ts'
import type { MutableRow } from '../../executor/operator.ts'
import { type SqlError, sqlError } from '../../types/error.ts'
import { jsonWriter } from '../../types/json/convert.ts'
import { isPlainArray } from '../../types/misc/vectors.ts'
import { OID } from '../../types/oids.ts'
import { coerceName } from '../../types/text/string-types.ts'
import type { Type, TypeContext } from '../../types/type.ts'
import { ArrayValue, type Value } from '../../types/value.ts'
import { allowedNames } from '../column-names.ts'
import { withLine } from '../csv-and-binary.ts'
import type { CopyColumn } from '../text-format.ts'
import { unitsOfSecond } from './arrow.ts'
import { columnValues, pathsToLeaves } from './columns.ts'
import { checkFooter, mendRepetitions } from './footer.ts'
import { isUnsigned32 } from './forms.ts'
import { duration, type Natural, naturalOf } from './natural.ts'

const BATCH_ROWS = 1024

export interface ParquetFile {
  readonly buffer: AsyncBuffer
  readonly metadata: FileMetaData
  close(): Promise<void>
}

/** The message may quote damaged names, and no error's text can hold a zero. */
const damaged = (error: unknown, where = ''): SqlError =>
  sqlError('22P04', `could not read the Parquet file: ${where}${(error as Error).message}`.replaceAll('\0', '?'))

/** Errors of the file system come as they are. */
export async function openParquet(path: string): Promise<ParquetFile> {
  return await opened(await open(path))
}

async function opened(handle: FileHandle): Promise<ParquetFile> {
  const close = (): Promise<void> => handle.close()
  try {
    const { size } = await handle.stat()
    const buffer = {
      byteLength: size,
      async slice(start: number, end = size): Promise<ArrayBuffer> {
        if (!(start >= 0 && start <= end && end <= size)) throw new Error('it ends too early')
        const bytes = new Uint8Array(end - start)
        const { bytesRead } = await handle.read(bytes, 0, bytes.length, start)
        if (bytesRead < bytes.length) throw new Error('it ends too early')
        return bytes.buffer
      },
    }
    if (size < 12) throw damaged(new Error('it is too short'))
    return { buffer, metadata: await footerOf(buffer), close }
  } catch (error) {
    await close()
    throw error
  }
}

async function footerOf(buffer: AsyncBuffer): Promise<FileMetaData> {
  try {
    const metadata = await parquetMetadataAsync(buffer, { geoparquet: false })
    await mendRepetitions(metadata, buffer)
    checkFooter(metadata)
    return metadata
  } catch (error) {
    // So hyparquet stumbles over a field that is not there.
    throw damaged(error instanceof TypeError ? new Error('it is not valid') : error, 'footer: ')
  }
}

/** What is known of the whole comes last in such a file: it is kept on the disk until then. */
export async function receiveParquet(next: () => Promise<IteratorResult<Uint8Array, unknown>>): Promise<ParquetFile> {
  const path = join(tmpdir(), `alopex-${randomUUID()}.parquet`)
  const handle = await open(path, 'wx+', 0o600)
  try {
    await unlink(path)
    for (;;) {
      const { value, done } = await next()
      if (done === true) break
      await handle.writeFile(value)
    }
  } catch (error) {
    await handle.close()
    throw error
  }
  return await opened(handle)
}

export interface ParquetRows {
  readonly rows: MutableRow[]
  /** The first one's number in the file, from 1. */
  readonly first: number
}

/** `isChosen`: the statement lists the columns, and whatever else the file has is left out. */
export async function* parquetRows(
  { buffer, metadata }: ParquetFile,
  table: string,
  columns: readonly CopyColumn[],
  isChosen: boolean,
  context: TypeContext,
): AsyncGenerator<ParquetRows, void> {
  const tree = parquetSchema(metadata)
  const inFile = tree.children.map(({ element }) => element.name)
  const wanted = columns.map(({ name }) => name)
  const names = shortened(allowedNames(inFile, wanted))
  checkNames(table, columns, names, isChosen)
  const sources = columns.map(({ name }) => tree.children[names.indexOf(name)]!)
  const read = sources.map((source, i) => {
    const { natural, leaves } = naturalOf(source)
    const held = innermost(columns[i]!.type, context)
    const logical = leaves[0]?.logical_type
    if (held === OID.timetz && natural.type === OID.time && logical?.type === 'TIME' && logical.isAdjustedToUTC)
      return inUtc(natural, context)
    const mayBeDuration = natural.type === OID.int8 && held === OID.interval
    return mayBeDuration ? withUnit(natural, metadata, tree.children.indexOf(source)) : natural
  })
  const takes = columns.map((column, i) => taking(read[i]!, column, context))
  const plain = withRawLeaves(metadata, new Set(sources.flatMap((source) => naturalOf(source).leaves)))
  const plainTree = parquetSchema(plain)
  const paths = pathsToLeaves(plainTree)
  let rowEnd = 0
  for (const group of plain.row_groups.filter(({ num_rows: count }) => count > 0)) {
    const rowStart = rowEnd
    rowEnd += Number(group.num_rows)
    const data: ArrayLike<unknown>[] = []
    for (const { name } of columns) {
      const column = plainTree.children[names.indexOf(name)]!
      data.push(
        await columnValues(buffer, group, paths, column, metadata.created_by).catch((error: unknown) => {
          throw damaged(error, `column "${name}", rows ${rowStart + 1} to ${rowEnd}: `)
        }),
      )
    }
    for (let from = rowStart; from < rowEnd; from += BATCH_ROWS) {
      const rows: MutableRow[] = Array.from({ length: Math.min(BATCH_ROWS, rowEnd - from) }, () => [])
      takes.forEach((take, i) => {
        const values = data[i]!
        for (let row = 0; row < rows.length; row++) {
          const raw = values[from - rowStart + row]
          try {
            rows[row]!.push(take(raw))
          } catch (error) {
            throw withLine(error, table, from + row + 1, undefined, columns[i]!.name)
          }
        }
      })
      yield { rows, first: from + 1 }
    }
  }
}

/** Beneath domains and arrays. */
function innermost(type: Type, context: TypeContext): Oid {
  const inner = type.baseOid ?? (isPlainArray(type) ? type.elementOid : undefined)
  return inner === undefined ? type.oid : innermost(context.type(inner), context)
}

/** As text, a time would get the session's offset. */
const inUtc = (times: Natural, context: TypeContext): Natural => ({
  ...times,
  type: OID.text,
  value: (raw) => `${context.type(OID.time).output(times.value(raw), context)}+00`,
})

/** As text, any integer would be so many seconds. */
function withUnit(integers: Natural, metadata: FileMetaData, place: number): Natural {
  try {
    const units = unitsOfSecond(metadata, place)
    return units === undefined ? integers : { ...integers, ...duration(units) }
  } catch (error) {
    throw damaged(error, "Arrow's schema: ")
  }
}

/** Long names are cut as SQL cuts them, unless two would become one. */
function shortened(names: readonly string[]): readonly string[] {
  const short = names.map(coerceName)
  return new Set(short).size === short.length ? short : names
}

/** What hyparquet would make of these leaves is not exact: without their logical types, they come as they lie in the file. */
function withRawLeaves(metadata: FileMetaData, leaves: ReadonlySet<SchemaElement>): FileMetaData {
  const schema = metadata.schema.map((element) => {
    if (!leaves.has(element)) return element
    const { converted_type: _, logical_type: __, ...rest } = element
    return rest
  })
  if (![...leaves].some(isUnsigned32)) return { ...metadata, schema }
  // DuckDB begins the deltas of unsigned integers with a number of 33 bits, which only hyparquet's decoder for INT64 reads whole.
  const widened = (chunk: ColumnChunk): ColumnChunk => {
    const { meta_data: own } = chunk
    if (own?.encodings.every((each) => each === 'DELTA_BINARY_PACKED' || each === 'RLE') !== true) return chunk
    const { element } = getSchemaPath(metadata.schema, own.path_in_schema).at(-1)!
    const isAffected = own.encodings.includes('DELTA_BINARY_PACKED') && leaves.has(element) && isUnsigned32(element)
    return isAffected ? { ...chunk, meta_data: { ...own, type: 'INT64' } } : chunk
  }
  const groups = metadata.row_groups.map((group) => ({ ...group, columns: group.columns.map(widened) }))
  return { ...metadata, schema, row_groups: groups }
}

function checkNames(table: string, columns: readonly CopyColumn[], names: readonly string[], isChosen: boolean): void {
  const missing = columns.find(({ name }) => !names.includes(name))
  const hint = `The file has: ${names.join(', ')}. COPY's list of columns says which ones are read.`
  if (missing !== undefined)
    throw sqlError('22P04', `column "${missing.name}" of relation "${table}" is not in the Parquet file`, { hint })
  const unknown = names.find((name) => !columns.some((column) => column.name === name))
  if (unknown !== undefined && !isChosen)
    throw sqlError('22P04', `column "${unknown}" of the Parquet file is not in relation "${table}"`, { hint })
}

/** From what lies in the file to the column's value. */
function taking(natural: Natural, { type, typmod }: CopyColumn, context: TypeContext): (raw: unknown) => Value {
  const isNull = (raw: unknown): raw is null | undefined => raw === null || raw === undefined
  const read = natural.value as (raw: unknown) => Value
  const exact = printingExactly(context)
  const orNull =
    (take: (raw: unknown) => Value) =>
    (raw: unknown): Value => {
      if (!isNull(raw) && natural.isNull?.(raw as never) !== true) return take(raw)
      type.checkNull?.(context)
      return null
    }
  if (natural.isList !== true) {
    // What a file calls JSON has yet to be checked.
    const isSame = natural.type === type.oid && type.oid !== OID.json && (typmod === -1 || typmod === natural.typmod)
    if (isSame || (natural.type === OID.text && type.oid === OID.varchar && typmod === -1)) return orNull(read)
    const from = context.type(natural.type)
    return orNull((raw) => type.input(from.output(read(raw), exact), typmod, context))
  }
  const elements = (raw: unknown): unknown[] => Array.from(raw as ArrayLike<unknown>)
  if (type.oid === OID.vector && natural.type === OID.float4)
    return orNull((raw) => {
      const given = elements(raw)
      const fits = given.length === typmod && given.every(Number.isFinite)
      return fits
        ? new Float32Array(given as number[])
        : type.input(`[${given.map((each) => (Object.is(each, -0) ? '-0' : String(each))).join(',')}]`, typmod, context)
    })
  if (isPlainArray(type)) {
    const inner = taking(
      { ...natural, isList: undefined } as never,
      { name: '', type: context.type(type.elementOid), typmod },
      context,
    )
    return orNull((raw) => ArrayValue.of(elements(raw).map(inner)))
  }
  const textOf = listWriter(context.type(natural.type), type, exact)
  return orNull((raw) =>
    type.input(textOf(elements(raw).map((each) => (isNull(each) ? null : read(each)))), typmod, context),
  )
}

/** A session may print floats rounded, and zones by letters that are read as others: China's CST as Chicago's. */
const printingExactly = (context: TypeContext): TypeContext => ({
  type: (of) => context.type(of),
  settings: { ...context.settings, dateStyle: 'ISO', extraFloatDigits: 1 },
  transactionTimestamp: context.transactionTimestamp,
})

/** A list as the type `to` reads it: JSON, a vector, or else the text of an array. */
function listWriter(from: Type, to: Type, context: TypeContext): (values: readonly Value[]) => string {
  if (to.baseOid !== undefined) return listWriter(from, context.type(to.baseOid), context)
  if (to.oid === OID.json || to.oid === OID.jsonb) {
    const json = jsonWriter(from.oid, context)
    return (values) => `[${values.map((each) => (each === null ? 'null' : json(each))).join(',')}]`
  }
  if (to.oid === OID.vector || to.oid === OID.halfvec)
    return (values) => `[${values.map((each) => (each === null ? 'NULL' : from.output(each, context))).join(',')}]`
  // A multirange has braces too, but no quotes.
  const quote = to.name.includes('multirange') && to.elementOid === 0 ? String : asElement
  return (values) => `{${values.map((each) => (each === null ? 'NULL' : quote(from.output(each, context)))).join(',')}}`
}

function asElement(text: string): string {
  return /^(null)?$|[{}",\\\s]/i.test(text) ? `"${text.replaceAll(/["\\]/g, '\\$&')}"` : text
}
