/**
 * Gives each page the CRC-32 that Parquet has a field for. hyparquet-writer leaves it out, so the group of rows that it has just
 * written is written again with longer page headers, and the places that the footer will name move along.
 */
import { crc32 } from 'node:zlib'
import { parquetHeader } from 'hyparquet/src/column.js'
import type { ByteWriter, ParquetWriter } from 'hyparquet-writer'
import { writePageHeader } from 'hyparquet-writer/src/datapage.js'

/** The file's last group has to be the last thing in `bytes`. */
export function addChecksums(file: ParquetWriter, bytes: ByteWriter): void {
  const group = file.row_groups.at(-1)!
  const size = Number(group.total_compressed_size)
  const written = bytes.getBytes().slice(bytes.index - size)
  bytes.index -= size
  bytes.offset -= size
  const reader = { view: new DataView(written.buffer), offset: 0 }
  for (const { chunk, offsetIndex } of file.pendingIndexes.slice(-group.columns.length)) {
    const own = chunk.meta_data!
    const end = reader.offset + Number(own.total_compressed_size)
    chunk.file_offset = BigInt(bytes.offset)
    for (let dataPages = 0; reader.offset < end;) {
      const header = parquetHeader(reader)
      const page = written.subarray(reader.offset, reader.offset + header.compressed_page_size)
      reader.offset += page.length
      const offset = BigInt(bytes.offset)
      writePageHeader(bytes, { ...header, crc: crc32(page) | 0 })
      bytes.appendBytes(page)
      if (header.type === 'DICTIONARY_PAGE') {
        own.dictionary_page_offset = offset
        continue
      }
      if (dataPages === 0) own.data_page_offset = offset
      const place = offsetIndex?.page_locations[dataPages]
      if (place !== undefined) Object.assign(place, { offset, compressed_page_size: bytes.offset - Number(offset) })
      dataPages++
    }
    const growth = BigInt(bytes.offset) - chunk.file_offset - own.total_compressed_size
    own.total_compressed_size += growth
    own.total_uncompressed_size += growth
    group.total_compressed_size! += growth
    group.total_byte_size += growth
  }
}
