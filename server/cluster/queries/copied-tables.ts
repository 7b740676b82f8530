/** A piece that is joined to small tables which its node does not hold brings their rows along. */

import type { Copy } from '../../../sql/executor/exchange/nodes.ts'
import { openMemoryEngine } from '../../../storage/engine/memory.ts'
import { rowsOf } from '../../../storage/engine/page.ts'
import type { Key } from '../../../storage/keys/brand.ts'
import { invariant } from '../../../storage/keys/invariant.ts'
import type { Reader } from '../../../storage/kv/kv.ts'
import { readerAt } from '../../../storage/kv/reader.ts'

export function withCopies(store: Reader, copies: readonly Copy[]): Reader {
  if (copies.length === 0) return store
  const engine = openMemoryEngine({ schedule: (write) => write() })
  const batch = engine.createBatch()
  for (const { buffer, byteOffset, length } of copies.flatMap(({ pages }) => pages))
    for (const row of rowsOf({ buffer: Buffer.from(buffer, byteOffset, length), bytes: length, count: 0 }))
      batch.put(row.key, row.timestamp, row.value)
  engine.writeThen(batch, 'buffered', (error) => invariant(error === undefined, 'memory takes every write'))
  const copied = readerAt(engine, store.snapshot, false)
  const readerOf = (key: Key): Reader => (copies.some(({ from, to }) => from <= key && key < to) ? copied : store)
  return {
    ...store,
    get: (key) => readerOf(key).get(key),
    // The keys of one call are of one table.
    getMany: (keys) => (keys.length === 0 ? store : readerOf(keys[0]!)).getMany(keys),
    getNamed: () => undefined,
    scan: (span, options) => readerOf(span.from).scan(span, options),
  }
}
