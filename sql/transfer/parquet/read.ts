/**
 * Reads a Parquet file's rows for a table: columns find each other by name, and values that lie in the file as their column keeps
 * them are taken as they are; others go by way of text, as in COPY's own formats.
 */
import { randomUUID } from 'node:crypto'
import { type FileHandle, open, unlink } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type AsyncBuffer, type FileMetaData, parquetMetadataAsync, parquetScan, parquetSchema } from 'hyparquet'
import { compressors } from 'hyparquet-compressors'
import type { MutableRow } from '../../executor/operator.ts'
import { type SqlError, sqlError } from '../../types/error.ts'
import { isPlainArray } from '../../types/misc/vectors.ts'
import { OID } from '../../types/oids.ts'
import type { TypeContext } from '../../types/type.ts'
import { ArrayValue, type Value } from '../../types/value.ts'
import { withLine } from '../csv-and-binary.ts'
import type { CopyColumn } from '../text-format.ts'
import { type Natural, naturalOf } from './natural.ts'

const BATCH_ROWS = 1024

export interface ParquetFile {
  readonly buffer: AsyncBuffer
  readonly metadata: FileMetaData
  close(): Promise<void>
}

const damaged = (error: unknown): SqlError =>
  sqlError('22P04', `could not read the Parquet file: ${(error as Error).message}`)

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
        const bytes = new Uint8Array(end - start)
        const { bytesRead } = await handle.read(bytes, 0, bytes.length, start)
        if (bytesRead < bytes.length) throw new Error('it ends too early')
        return bytes.buffer
      },
    }
    if (size < 12) throw damaged(new Error('it is too short'))
    const metadata = await parquetMetadataAsync(buffer, { geoparquet: false }).catch((error: unknown) => {
      throw damaged(error)
    })
    return { buffer, metadata, close }
  } catch (error) {
    await close()
    throw error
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
  const names = tree.children.map(({ element }) => element.name)
  checkNames(table, columns, names, isChosen)
  // What hyparquet would make of these is not exact: they come as they lie in the file.
  const plain = new Set(tree.children.map((column) => naturalOf(column).leaf))
  const schema = metadata.schema.map((element) => {
    if (!plain.has(element)) return element
    const { converted_type: _, logical_type: __, ...rest } = element
    return rest
  })
  const read = columns.map(({ name }) => naturalOf(tree.children[names.indexOf(name)]!).natural)
  const takes = columns.map((column, i) => taking(read[i]!, column, context))
  const scan = await parquetScan({
    file: buffer,
    metadata: { ...metadata, schema },
    columns: columns.map(({ name }) => name),
    compressors,
    utf8: false,
    parsers: { timestampFromNanoseconds: (raw: bigint) => raw },
    geoparquet: false,
  })
  for (const { rowStart, rowEnd } of scan.ranges) {
    const data: ArrayLike<unknown>[] = []
    for (const { name } of columns)
      data.push(
        await scan.readColumn({ column: name, rowStart, rowEnd }).catch((error: unknown) => {
          throw damaged(error)
        }),
      )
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
  const orNull =
    (take: (raw: unknown) => Value) =>
    (raw: unknown): Value => {
      if (!isNull(raw)) return take(raw)
      type.checkNull?.(context)
      return null
    }
  if (natural.isList !== true) {
    const isSame = natural.type === type.oid && (typmod === -1 || typmod === natural.typmod)
    if (isSame || (natural.type === OID.text && type.oid === OID.varchar && typmod === -1)) return orNull(read)
    const from = context.type(natural.type)
    return orNull((raw) => type.input(from.output(read(raw), context), typmod, context))
  }
  const elements = (raw: unknown): unknown[] => Array.from(raw as ArrayLike<unknown>)
  if (type.oid === OID.vector && natural.type === OID.float4)
    return orNull((raw) => {
      const given = elements(raw)
      const fits = given.length === typmod && given.every(Number.isFinite)
      return fits
        ? new Float32Array(given as number[])
        : type.input(`[${given.map(String).join(',')}]`, typmod, context)
    })
  if (isPlainArray(type)) {
    const inner = taking(
      { ...natural, isList: undefined } as never,
      { name: '', type: context.type(type.elementOid), typmod },
      context,
    )
    return orNull((raw) => ArrayValue.of(elements(raw).map(inner)))
  }
  const from = context.type(natural.type)
  const [open, close] = type.oid === OID.json || type.oid === OID.jsonb || type.oid === OID.vector ? '[]' : '{}'
  return orNull((raw) => {
    const texts = elements(raw).map((each) => (isNull(each) ? 'NULL' : from.output(read(each), context)))
    return type.input(`${open}${texts.join(',')}${close}`, typmod, context)
  })
}
