/** A group's log takes about as much memory as it counts. */
import { expect, test } from 'vitest'
import { EntryStore } from '../../replication/log/entry-store.ts'
import { NO_MEMBERS } from '../../replication/raft/members.ts'
import { openMemoryEngine } from '../../storage/engine/memory.ts'

test.each([100, 2000, 5000])('entries of %i bytes do not keep alive the buffers that they came in', async (length) => {
  const engine = openMemoryEngine()
  const batch = engine.createBatch()
  EntryStore.found(batch, NO_MEMBERS, new Map())
  await engine.write(batch, 'synced')
  const store = EntryStore.open(engine, 1)!
  const entries = Array.from({ length: 500 }, (_, at) => ({
    index: 2 + at,
    term: 1,
    change: undefined,
    data: Buffer.alloc(16_384, at).subarray(50, 50 + length),
  }))
  store.saved(entries)
  const kept = store.entries(2, 502, Number.POSITIVE_INFINITY)!
  expect(kept.map(({ data }, at) => Buffer.compare(data, entries[at]!.data))).toEqual(entries.map(() => 0))
  const buffers = [...new Set(kept.map(({ data }) => data.buffer))]
  expect(buffers.reduce((sum, { byteLength }) => sum + byteLength, 0)).toBeLessThan(1.5 * 500 * length)
})
