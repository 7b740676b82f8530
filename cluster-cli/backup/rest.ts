/** One node's checkpoint and the rows of the others (sql/session/rest-of-backup.ts) become one store, as it was at one snapshot. */
import { putWhole } from '../../server/cluster/store/whole.ts'
import { LENGTH_BYTES, type RestHead } from '../../sql/session/rest-of-backup.ts'
import { type Batch, type Engine, PAGE_HEADER_BYTES } from '../../storage/engine/engine.ts'
import { nextRow, rowKey, rowTimestamp, u32, valueBytes } from '../../storage/engine/page.ts'
import { openRocksEngine } from '../../storage/engine/rocksdb.ts'
import type { Timestamp } from '../../storage/keys/brand.ts'
import { GARBAGE_MARK, type KeySpan, rangeSpan, VERSIONED_SPANS } from '../../storage/keys/map.ts'
import { NEWEST } from '../../storage/router/far/reads.ts'
import { BackupError } from './archive.ts'

const PAGE_ROWS = 4096

export async function addRest(folder: string, contents: AsyncIterable<Uint8Array>): Promise<void> {
  const engine = openRocksEngine({ path: folder })
  try {
    const batch = engine.createBatch()
    let head: RestHead | undefined
    for await (const part of partsOf(contents)) {
      if (head === undefined) {
        head = readHead(part)
        for (const span of head.spans) await clearSpan(engine, span)
        for (const span of VERSIONED_SPANS) await removeNewer(engine, span, head.at)
        continue
      }
      batch.clear()
      putRows(batch, part)
      await engine.write(batch, 'buffered')
    }
    if (head === undefined) throw damaged()
    batch.clear()
    forgetUnfinished(batch, engine)
    putWhole(batch, engine)
    const mark = Buffer.alloc(8)
    mark.writeDoubleLE(head.at)
    batch.putRaw('state', GARBAGE_MARK, mark)
    await engine.write(batch, 'synced')
    await engine.flush()
  } finally {
    await engine.close()
  }
}

const damaged = (): BackupError => new BackupError("the rows of the cluster's other nodes are damaged in this backup")

async function* partsOf(contents: AsyncIterable<Uint8Array>): AsyncGenerator<Buffer> {
  let rest = Buffer.alloc(0)
  for await (const piece of contents) {
    rest = Buffer.concat([rest, piece])
    while (rest.length >= LENGTH_BYTES && rest.length >= LENGTH_BYTES + rest.readUInt32LE()) {
      const end = LENGTH_BYTES + rest.readUInt32LE()
      yield rest.subarray(LENGTH_BYTES, end)
      rest = rest.subarray(end)
    }
  }
  if (rest.length > 0) throw damaged()
}

/** The file's checksum is known only at its end. */
function readHead(part: Buffer): RestHead {
  try {
    return JSON.parse(part.toString()) as RestHead
  } catch {
    throw damaged()
  }
}

export async function clearSpan(engine: Engine, { from, to }: KeySpan): Promise<void> {
  const batch = engine.createBatch()
  batch.purgeRange(from, to)
  await engine.write(batch, 'buffered')
}

/** A page's rows, each with its timestamp. */
export function putRows(batch: Batch, rows: Buffer): void {
  for (let o = 0; o < rows.length; o = nextRow(rows, o)) {
    if (!(nextRow(rows, o) <= rows.length)) throw damaged()
    batch.putBytes(rows, o + PAGE_HEADER_BYTES, u32(rows, o), valueBytes(rows, o), rowTimestamp(rows, o))
  }
}

async function removeNewer(engine: Engine, { from, to }: KeySpan, at: Timestamp): Promise<void> {
  if (!engine.changedSince(from, to, at)) return
  const batch = engine.createBatch()
  const scanner = engine.scan({ from, to, at: NEWEST, versions: true })
  for (let page = scanner.next(PAGE_ROWS); page !== undefined; page = scanner.next(PAGE_ROWS)) {
    const { buffer, bytes } = page
    batch.clear()
    for (let o = 0; o < bytes; o = nextRow(buffer, o))
      if (rowTimestamp(buffer, o) > at) batch.purge(rowKey(buffer, o), rowTimestamp(buffer, o))
    if (batch.count > 0) await engine.write(batch, 'buffered')
  }
}

/** Notes, prepared pieces and debts: what the snapshot shows was finished, and all else has gone. */
function forgetUnfinished(batch: Batch, engine: Engine): void {
  for (const [family, { from, to }] of [
    ['raft', rangeSpan('')],
    ['state', rangeSpan('debt/')],
  ] as const)
    for (const [key] of engine.scanRaw(family, from, to)) batch.deleteRaw(family, key)
}
