/** A range's copy comes in small pages, also where an old snapshot has kept all versions of a busy row. */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import type { Cursor } from '../../replication/ranges/messages.ts'
import { readPage } from '../../replication/ranges/pages.ts'
import { forEachOperation, splitStored } from '../../storage/engine/batch.ts'
import { openMemoryEngine } from '../../storage/engine/memory.ts'
import { openRocksEngine } from '../../storage/engine/rocksdb.ts'
import { rangeId, timestamp } from '../../storage/keys/brand.ts'
import { int32Key } from '../../storage/keys/encode.ts'
import { rowKeyPrefix, TABLES } from '../../storage/keys/map.ts'

test.each(['memory', 'disk'])('each version is copied once, from %s', async (where) => {
  const path = mkdtempSync(join(tmpdir(), 'alopex-pages-'))
  const engine = where === 'disk' ? openRocksEngine({ path }) : openMemoryEngine()
  onTestFinished(() => engine.close().then(() => rmSync(path, { recursive: true })))
  const batch = engine.createBatch()
  const written: unknown[] = []
  for (const [id, versions] of [1, 60, 12, 1, 1, 30].entries())
    for (let at = versions; at > 0; at--) {
      const [key, bytes] = [int32Key(rowKeyPrefix(5, 7), id), at % 5 === 0 ? 0 : 100_000]
      if (bytes === 0) batch.remove(key, timestamp(at))
      else batch.put(key, timestamp(at), Buffer.alloc(bytes, 1))
      written.push({ user: key, timestamp: at, bytes })
    }
  await engine.write(batch, 'buffered')
  const copied: unknown[] = []
  let cursor: Cursor | undefined
  do {
    const { data, next } = readPage(engine, { ...TABLES, id: rangeId(2), epoch: 1 }, cursor)
    expect(data.length).toBeLessThan(2 << 20)
    forEachOperation(data, (operation) => {
      if (operation.kind === 'put') copied.push({ ...splitStored(operation.key), bytes: operation.value.length })
    })
    cursor = next
  } while (cursor !== undefined && copied.length <= written.length)
  expect(copied).toEqual(written)
})
