/**
 * A range's contents as pages, for a node that is to hold it: first its unversioned keys, then every version of its rows. The giver
 * keeps nothing between two pages. What it applies meanwhile may be in them or not: it comes again from the log, which goes on
 * behind the first page, and writing a version twice changes nothing.
 */
import { WriteBatch } from '../../storage/engine/batch.ts'
import { type Batch, type Engine, PAGE_HEADER_BYTES } from '../../storage/engine/engine.ts'
import { nextRow, rowKey, rowTimestamp, u32, valueBytes } from '../../storage/engine/page.ts'
import type { Key, RangeId, Timestamp } from '../../storage/keys/brand.ts'
import { type KeySpan, rangeSpan } from '../../storage/keys/map.ts'
import type { RangeEntry } from '../../storage/router/directory.ts'
import { NEWEST, scanAfter } from '../../storage/router/far/reads.ts'
import { requestKeyOf } from './desk.ts'
import type { CopiedPage, Cursor } from './messages.ts'

const PAGE_BYTES = 1 << 20
const SCANNED_ROWS = 1024

const unversionedSpan = (range: RangeId): KeySpan => rangeSpan(`${range}/`)

export function readPage(engine: Engine, entry: RangeEntry, cursor?: Cursor): Pick<CopiedPage, 'data' | 'next'> {
  const batch = new WriteBatch()
  const request = engine.getRaw('raft', requestKeyOf(entry.id))
  if (request !== undefined) batch.putRaw('raft', requestKeyOf(entry.id), request)
  let next = cursor?.isRow === true ? cursor : readUnversioned(engine, entry, cursor?.key, batch)
  if (next.isRow) next = readRows(engine, { from: next.key, to: entry.to }, batch, PAGE_BYTES, next.at)
  return { data: batch.serialize(), next: next.isRow && next.key === entry.to ? undefined : next }
}

function readUnversioned(engine: Engine, entry: RangeEntry, from: Key | undefined, batch: Batch): Cursor {
  const span = unversionedSpan(entry.id)
  for (const [key, value] of engine.scanRaw('raft', from ?? span.from, span.to)) {
    if (batch.bytes >= PAGE_BYTES) return { isRow: false, key }
    batch.putRaw('raft', key, value)
  }
  return { isRow: true, key: entry.from }
}

/** A page may end among the versions of a key: an old snapshot keeps all of a busy row's. `given`: as a cursor's `at`. */
export function readRows(
  engine: Engine,
  { from, to }: KeySpan,
  batch: Batch,
  bytesMax: number,
  given?: Timestamp,
): Cursor {
  const after = given === undefined ? undefined : { key: from, at: given }
  const scanner = scanAfter(engine, { from, to, at: NEWEST, versions: true }, after)
  try {
    for (let page = scanner.next(SCANNED_ROWS); page !== undefined; page = scanner.next(SCANNED_ROWS)) {
      const { buffer, bytes } = page
      for (let at = 0; at < bytes; at = nextRow(buffer, at)) {
        batch.putBytes(
          buffer,
          at + PAGE_HEADER_BYTES,
          u32(buffer, at),
          valueBytes(buffer, at),
          rowTimestamp(buffer, at),
        )
        if (batch.bytes >= bytesMax) return { isRow: true, key: rowKey(buffer, at), at: rowTimestamp(buffer, at) }
      }
    }
    return { isRow: true, key: to }
  } finally {
    scanner.close()
  }
}

export function hasRows(engine: Engine, { from, to }: KeySpan): boolean {
  const scanner = engine.scan({ from, to, at: NEWEST, versions: true })
  try {
    return scanner.next(1) !== undefined
  } finally {
    scanner.close()
  }
}

export function removeUnversioned(batch: Batch, engine: Engine, range: RangeId): void {
  const { from, to } = unversionedSpan(range)
  for (const [key] of engine.scanRaw('raft', from, to)) batch.deleteRaw('raft', key)
  batch.deleteRaw('raft', requestKeyOf(range))
}
