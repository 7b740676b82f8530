/** A group's log keeps little in memory, and gives the same entries from there and from the disk. */

import { expect, test } from 'vitest'
import { EntryStore } from '../../replication/log/entry-store.ts'
import { entryBytes } from '../../replication/raft/log.ts'
import { NO_MEMBERS } from '../../replication/raft/members.ts'
import type { Entry } from '../../replication/raft/message.ts'
import { openMemoryEngine } from '../../storage/engine/memory.ts'
import { nodeId } from '../../storage/keys/brand.ts'
import { chance } from '../concurrency/random.ts'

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

test('two nodes that were both promoted by force know that their entries differ', async () => {
  const promoted = async (node: number): Promise<EntryStore> => {
    const engine = openMemoryEngine()
    const [founding, promotion] = [engine.createBatch(), engine.createBatch()]
    EntryStore.found(founding, NO_MEMBERS, new Map())
    await engine.write(founding, 'synced')
    EntryStore.open(engine, 1)!.promote(promotion, nodeId(node), Buffer.from('{}'))
    await engine.write(promotion, 'synced')
    const store = EntryStore.open(engine, 1)!
    store.saved([{ index: 2, term: store.state.term + 1, change: undefined, data: Buffer.of(node) }])
    store.applied = 2
    return store
  }
  const [one, two] = [await promoted(1), await promoted(2)]
  expect([...one.missingFrom(two), ...two.missingFrom(one)].map(({ data }) => data[0])).toEqual([1, 2])
})

test.each([1, 2, 3])('seed %i: through appends, replacements and trims it is the list of its entries', async (seed) => {
  const seeded = chance(seed)
  const engine = openMemoryEngine()
  const first = engine.createBatch()
  EntryStore.found(first, NO_MEMBERS, new Map())
  await engine.write(first, 'synced')
  const store = EntryStore.open(engine, 1)!
  store.keptBytes = 1 << 20
  /** Entry n is at n - 2. */
  const all: Entry[] = []
  const print = ({ index, term, data }: Entry) => `${index} ${term} ${data.length} ${data[0]}`
  const entryAt = (index: number) => store.entries(index, index + 1, 0)![0]
  const isInMemory = (index: number) => new Set([entryAt(index), entryAt(index)]).size === 1
  for (let turn = 0, term = 1; turn < 400; turn++) {
    if (seeded.percent(10)) {
      term++
      all.length -= seeded.below(store.lastIndex() - store.applied + 1)
    }
    const entries = Array.from({ length: 1 + seeded.below(10) }, (_, at) => ({
      index: all.length + 2 + at,
      term,
      change: undefined,
      data: Buffer.alloc(seeded.below(3000), turn),
    }))
    all.push(...entries)
    const batch = engine.createBatch()
    store.put(batch, entries, undefined)
    store.trim(batch, Number.POSITIVE_INFINITY)
    await engine.write(batch, 'synced')
    store.saved(entries)
    store.applied = store.agreed = Math.max(store.applied, store.lastIndex() - seeded.below(20))

    expect(store.lastIndex()).toBe(all.length + 1)
    const from = store.firstIndex() + seeded.below(store.lastIndex() - store.firstIndex() + 1)
    const read = store.entries(from, store.lastIndex() + 1, seeded.below(20_000))!
    expect(read.map(print)).toEqual(all.slice(from - 2, from - 2 + Math.max(1, read.length)).map(print))
    expect(store.termAt(from)).toBe(all[from - 2]!.term)
    expect(store.bytesBehind(from)).toBe(all.slice(from - 1).reduce((sum, entry) => sum + entryBytes(entry), 0))
  }
  const kept = all.slice(store.firstIndex() - 2)
  expect(kept.length).toBeGreaterThan(300)
  expect(kept.length).toBeLessThan(800)
  expect(kept.filter(({ index }) => isInMemory(index)).length).toBeLessThan(70)
  expect(
    EntryStore.open(engine, 1)!
      .entries(kept[0]!.index, all.length + 2, 2 ** 30)!
      .map(print),
  ).toEqual(kept.map(print))
})
