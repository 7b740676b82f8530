/** A follower's feed: what it has applied is turned back into each commit's writes, but for those that nobody follows. */
import { forEachOperation, splitStored } from '../engine/batch.ts'
import type { Batch, Engine } from '../engine/engine.ts'
import { nextRow, rowKey, rowValue } from '../engine/page.ts'
import { type Key, timestamp } from '../keys/brand.ts'
import { WriteBuffer } from '../mvcc/write-buffer.ts'
import type { Feed } from './feed.ts'
import { type Load, storedPages } from './load.ts'

/** A batch may hold several commits, and a commit may span several batches. */
export function tellApplied(feed: Feed, engine: Engine, batches: readonly Batch[], load: Load | undefined): void {
  let writes: WriteBuffer | undefined
  let at = 0
  const tell = (): void => {
    if (writes !== undefined) feed.committed(timestamp(at), writes)
    writes = undefined
  }
  const add = (key: Key, version: number, value: Uint8Array): void => {
    if (version !== at) tell()
    at = version
    writes ??= new WriteBuffer()
    if (value.length === 0) writes.remove(key)
    else writes.put(key, value)
  }
  if (load !== undefined) {
    for (const { buffer, bytes } of storedPages(engine, load.id, (first, last) => feed.isAboutAny(first, last))) {
      for (let offset = 0; offset < bytes; offset = nextRow(buffer, offset)) {
        const key = rowKey(buffer, offset)
        if (feed.isAbout(key)) add(key, load.at, rowValue(buffer, offset))
      }
    }
  }
  for (const batch of batches) {
    forEachOperation(batch.serialize(), (operation) => {
      if (operation.kind !== 'put' || operation.family !== 0 || !feed.isAbout(operation.key)) return
      const { user, timestamp: version } = splitStored(operation.key)
      add(user, version, operation.value)
    })
  }
  tell()
}
