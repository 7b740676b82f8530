/**
 * Looks for damage in a column's pages before hyparquet decodes them, which believes whatever it finds. A checksum is optional and
 * leaves the page's header out, so all that a file says twice is compared as well:
 *
 *     header | repetition levels: where rows begin | definition levels: which values are not NULL | those values
 */
import { crc32 } from 'node:zlib'
import type { ColumnMetaData, Encoding, PageHeader } from 'hyparquet'
import { parquetHeader } from 'hyparquet/src/column.js'
import { decompressPage } from 'hyparquet/src/datapage.js'
import { getMaxDefinitionLevel, getMaxRepetitionLevel } from 'hyparquet/src/schema.js'
import { readVarInt } from 'hyparquet/src/thrift.js'
import type { ColumnDecoder, DataReader } from 'hyparquet/src/types.js'

const BITS = { BOOLEAN: 1, INT32: 32, INT64: 64, INT96: 96, FLOAT: 32, DOUBLE: 64 } as const
/** The writers whose statistics are believed. Polars, for one, has wrong counts in files that are whole. */
const COUNTS_NULLS = /^(?:Alopex|DuckDB|parquet-mr version 1\.\d\d|parquet-cpp-arrow version \d\d)/
const MISSING = 'values are missing'
const MISCOUNTED = 'the number of NULLs is not the one that the file states'
const LEFT_OVER = 'a page has more values than it should'

export const readerOf = ({ buffer, byteOffset, length }: Uint8Array): DataReader => ({
  view: new DataView(buffer, byteOffset, length),
  offset: 0,
})

function demand(holds: boolean, damage: string): asserts holds {
  if (!holds) throw new Error(damage)
}

export interface Checked {
  /** With empty lists. */
  readonly nulls: number
  readonly pages: readonly { readonly header: PageHeader; readonly page: Uint8Array }[]
}

/** Throws an Error that says what is wrong. */
export function checkPages(bytes: Uint8Array, chunk: ColumnMetaData, decoder: ColumnDecoder, rows: number): Checked {
  const reader = readerOf(bytes)
  const seen = { levels: 0, rows: 0, values: 0 }
  const pages: Checked['pages'][number][] = []
  let dictionarySize = 0
  while (seen.levels < chunk.num_values) {
    demand(reader.offset < bytes.length, MISSING)
    const header = parquetHeader(reader)
    const page = take(reader, header.compressed_page_size)
    pages.push({ header, page })
    demand(header.crc === undefined || header.crc === (crc32(page) | 0), 'a page does not match its checksum')
    if (header.type === 'DICTIONARY_PAGE' && header.dictionary_page_header !== undefined) {
      dictionarySize = header.dictionary_page_header.num_values
      checkPlain(unpacked(page, header.uncompressed_page_size, decoder), dictionarySize, decoder)
      continue
    }
    const found = checkDataPage(page, header, decoder, dictionarySize)
    for (const what of ['levels', 'rows', 'values'] as const) seen[what] += found[what]
  }
  demand(seen.rows >= rows, MISSING)
  demand(seen.rows === rows && seen.levels === Number(chunk.num_values), LEFT_OVER)
  const stated = chunk.size_statistics?.definition_level_histogram?.at(-1)
  demand(stated === undefined || Number(stated) === seen.values, MISCOUNTED)
  return { nulls: seen.levels - seen.values, pages }
}

/** Writers disagree on what counts as NULL in a nested column. */
export function checkNullCount(nulls: number, chunk: ColumnMetaData, decoder: ColumnDecoder, writer = ''): void {
  const stated = Number(chunk.statistics?.null_count ?? -1)
  if (stated < 0 || !isFlat(decoder) || !COUNTS_NULLS.test(writer)) return
  demand(stated === nulls, MISCOUNTED)
}

const isFlat = ({ pathInSchema, element }: ColumnDecoder): boolean =>
  pathInSchema.length === 1 && element.repetition_type !== 'REPEATED'

function checkDataPage(page: Uint8Array, header: PageHeader, decoder: ColumnDecoder, dictionarySize: number) {
  const second = header.type === 'DATA_PAGE_V2' ? header.data_page_header_v2 : undefined
  const own = header.type === 'DATA_PAGE' ? header.data_page_header : second
  demand(own !== undefined && own.num_values >= 0, 'the header of a page is not valid')
  const { num_values: levels, encoding } = own
  // The second version of pages compresses only the values, and has the levels' lengths in its header.
  const reader = second === undefined ? unpacked(page, header.uncompressed_page_size, decoder) : readerOf(page)
  const countLevels = (wanted: number, highest: number, length: number | undefined): number => {
    const runs = take(reader, length ?? (highest === 0 ? 0 : takeLength(reader)))
    return highest === 0 ? levels : countInRuns(readerOf(runs), 32 - Math.clz32(highest), levels, highest, wanted)
  }
  const defined = getMaxDefinitionLevel(decoder.schemaPath)
  const rows = countLevels(0, getMaxRepetitionLevel(decoder.schemaPath), second?.repetition_levels_byte_length)
  const values = countLevels(defined, defined, second?.definition_levels_byte_length)
  if (second !== undefined) {
    const stated = levels - second.num_nulls
    demand(isFlat(decoder) ? values === stated : values <= stated && stated <= levels, MISCOUNTED)
    // Arrow leaves some empty lists out of this count, and hyparquet would look for their values.
    second.num_nulls = levels - values
  }
  const rest =
    second === undefined || second.is_compressed === false
      ? reader
      : unpacked(page.subarray(reader.offset), header.uncompressed_page_size - reader.offset, decoder)
  checkValues(rest, values, encoding, decoder, dictionarySize)
  return { levels, rows, values }
}

function checkValues(
  reader: DataReader,
  count: number,
  encoding: Encoding,
  decoder: ColumnDecoder,
  dictionarySize: number,
): void {
  if (count === 0 && reader.offset === reader.view.byteLength) return
  switch (encoding) {
    case 'PLAIN':
    case 'BYTE_STREAM_SPLIT':
      checkPlain(reader, count, decoder)
      return
    case 'PLAIN_DICTIONARY':
    case 'RLE_DICTIONARY': {
      const width = take(reader, 1)[0]!
      if (width > 0) countInRuns(reader, width, count, dictionarySize - 1, 0)
      else demand(count === 0 || dictionarySize > 0, MISSING)
      return
    }
    case 'RLE':
      demand(decoder.type === 'BOOLEAN', 'the header of a page is not valid')
      countInRuns(readerOf(take(reader, takeLength(reader))), 1, count, 1, 0)
      return
    case 'DELTA_BINARY_PACKED':
    case 'DELTA_LENGTH_BYTE_ARRAY':
    case 'DELTA_BYTE_ARRAY': {
      const [blockSize, parts, stated] = [readVarInt(reader), readVarInt(reader), readVarInt(reader)]
      demand(parts > 0 && blockSize >= parts && stated >= count, MISSING)
      demand(stated === count, LEFT_OVER)
      return
    }
    default:
      throw new Error('a page has an unknown encoding')
  }
}

function checkPlain(reader: DataReader, count: number, { element }: ColumnDecoder): void {
  const type = element.type!
  if (type === 'BYTE_ARRAY') for (let left = count; left > 0; left--) skip(reader, takeLength(reader))
  else if (type === 'FIXED_LEN_BYTE_ARRAY') skip(reader, count * element.type_length!)
  else skip(reader, Math.ceil((count * BITS[type]) / 8))
  // fastparquet pads its pages with zeros.
  const isPadding = take(reader, reader.view.byteLength - reader.offset).every((byte) => byte === 0)
  demand(isPadding, LEFT_OVER)
}

/** How many of `count` numbers are the `wanted` one. A run repeats one number, or packs groups of eight into `width` bits each. */
function countInRuns(reader: DataReader, width: number, count: number, highest: number, wanted: number): number {
  const outOfRange = 'a level or a place in the dictionary is out of range'
  demand(width <= 32, outOfRange)
  const limit = 2 ** width
  let found = 0
  for (let left = count; left > 0;) {
    demand(reader.offset < reader.view.byteLength, MISSING)
    const head = readVarInt(reader)
    const length = head >>> 1
    const [numbers, times] = (head & 1) === 1 ? [Math.min(8 * length, left), 1] : [1, length]
    left -= numbers * times
    demand(left >= 0, LEFT_OVER)
    let at = skip(reader, Math.ceil((numbers * width) / 8))
    let rest = 0
    for (let taken = 0, scale = 1; taken < numbers; taken++, scale /= limit) {
      for (; scale < limit; scale *= 256) rest += reader.view.getUint8(at++) * scale
      const higher = (head & 1) === 1 ? Math.floor(rest / limit) : 0
      const number = rest - higher * limit
      rest = higher
      demand(number <= highest || times === 0, outOfRange)
      if (number === wanted) found += times
    }
  }
  return found
}

const unpacked = (bytes: Uint8Array, length: number, { codec, compressors }: ColumnDecoder): DataReader =>
  readerOf(decompressPage(bytes, length, codec, compressors))

/** Gives where those bytes begin. */
function skip(reader: DataReader, length: number): number {
  demand(length >= 0 && reader.offset + length <= reader.view.byteLength, MISSING)
  reader.offset += length
  return reader.offset - length
}
const take = (reader: DataReader, length: number): Uint8Array =>
  new Uint8Array(reader.view.buffer, reader.view.byteOffset + skip(reader, length), length)
const takeLength = (reader: DataReader): number => reader.view.getUint32(skip(reader, 4), true)
