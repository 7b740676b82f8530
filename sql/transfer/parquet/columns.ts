/**
 * One column's values in one group of rows. Each leaf of the column has a chunk of pages in the file, which is read, checked
 * (pages.ts) and decoded; the leaves of a nested column are then put together.
 */

import { gunzipSync } from 'node:zlib'
import type { AsyncBuffer, CompressionCodec, Compressors, DecodedArray, RowGroup, SchemaTree } from 'hyparquet'
import { readPage } from 'hyparquet/src/column.js'
import { convert, DEFAULT_PARSERS } from 'hyparquet/src/convert.js'
import { isFlatColumn } from 'hyparquet/src/schema.js'
import { readVarInt } from 'hyparquet/src/thrift.js'
import type { AsyncPages, ColumnDecoder, Levels, PageResult } from 'hyparquet/src/types.js'
import { flatten } from 'hyparquet/src/utils.js'
import { compressors } from 'hyparquet-compressors'
import { assembled, type LeafPages } from './assemble.ts'
import { PARSERS } from './nested.ts'
import { type Checked, checkNullCount, checkPages, readerOf } from './pages.ts'

const parsers = { ...DEFAULT_PARSERS, ...PARSERS }

const COMPRESSORS: Compressors = {
  ...compressors,
  // Node's tests the checksum that gzip has.
  GZIP: (input, length) => new Uint8Array(gunzipSync(input, { maxOutputLength: length })),
  // It would fill a page up with what it has unpacked before.
  SNAPPY(input, length) {
    if (readVarInt(readerOf(input)) !== length) throw new Error('a page does not have the length that it states')
    return compressors.SNAPPY!(input, length)
  },
}

/** From `tree` down to each of its leaves, in the order of their chunks. */
export const pathsToLeaves = (tree: SchemaTree): SchemaTree[][] =>
  tree.element.type !== undefined && tree.children.length === 0
    ? [[tree]]
    : tree.children.flatMap(pathsToLeaves).map((path) => [tree, ...path])

/** `paths`: of all the file's leaves. Rejects with an Error that says what is wrong. */
export async function columnValues(
  buffer: AsyncBuffer,
  group: RowGroup,
  paths: readonly SchemaTree[][],
  column: SchemaTree,
  writer: string | undefined,
): Promise<DecodedArray> {
  const rows = Number(group.num_rows)
  const leaves: LeafPages[] = []
  for (const [place, schemaPath] of paths.entries()) {
    if (schemaPath[1] !== column) continue
    const { element, path } = schemaPath.at(-1)!
    const { meta_data: chunk, file_path: elsewhere } = group.columns[place]!
    if (chunk === undefined || elsewhere) throw new Error('its values are not in this file')
    const start = Number(chunk.dictionary_page_offset || chunk.data_page_offset)
    const bytes = new Uint8Array(await buffer.slice(start, start + Number(chunk.total_compressed_size)))
    const { type, codec } = chunk
    const once = unpackingOnce(codec)
    const decoder = { pathInSchema: path, type, element, schemaPath, codec, parsers, compressors: once, utf8: false }
    const { nulls, pages } = checkPages(bytes, chunk, decoder, rows)
    checkNullCount(nulls, chunk, decoder, writer)
    leaves.push({ schemaPath, pages: decoded(pages, decoder) })
  }
  if (!isFlatColumn(leaves[0]?.schemaPath ?? [])) return assembled(column, leaves, parsers, rows)
  const whole = flatten(leaves[0]!.pages.data)
  if (whole.length !== rows) throw new Error('values are missing')
  return whole
}

/** Of a flat column its rows; of another's leaf the values that are not NULL, and the levels that say where they belong. */
function decoded(pages: Checked['pages'], decoder: ColumnDecoder): AsyncPages {
  const parts: PageResult[] = []
  let dictionary: DecodedArray | undefined
  for (const { header, page } of pages) {
    const part = readPage(readerOf(page), header, decoder, dictionary, 0)
    if (header.type === 'DICTIONARY_PAGE') dictionary = convert(part.data!, decoder)
    else parts.push(part)
  }
  return {
    skipped: 0,
    data: parts.map(({ data }) => data!).filter(({ length }) => length > 0),
    definitionLevels: joined(parts.flatMap((part) => part.definitionLevels ?? [])),
    repetitionLevels: joined(parts.flatMap((part) => part.repetitionLevels ?? [])),
  }
}

function joined(pages: readonly Levels[]): Levels {
  const levels = new Uint32Array(pages.reduce((sum, { length }) => sum + length, 0))
  let at = 0
  for (const page of pages) {
    levels.set(page, at)
    at += page.length
  }
  return levels
}

/** For one chunk, whose pages are gone through twice. */
function unpackingOnce(codec: CompressionCodec): Compressors {
  const unpack = COMPRESSORS[codec]
  if (unpack === undefined) return {}
  const pages = new Map<number, Uint8Array>()
  return {
    [codec](input: Uint8Array, length: number) {
      // Some fail on an empty page, such as the dictionary of a column of NULLs.
      if (length === 0) return new Uint8Array()
      if (!pages.has(input.byteOffset)) pages.set(input.byteOffset, unpack(input, length))
      return pages.get(input.byteOffset)!
    },
  }
}
