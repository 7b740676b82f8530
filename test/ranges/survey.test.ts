/** Where a range is halved: by the bytes of its rows, and by its writes. */
import { expect, test } from 'vitest'
import { middleOf } from '../../server/cluster/placement/survey.ts'
import { partingKey, type Written } from '../../server/cluster/placement/write-sample.ts'
import { openMemoryEngine } from '../../storage/engine/memory.ts'
import { timestamp } from '../../storage/keys/brand.ts'
import { int32Key } from '../../storage/keys/encode.ts'
import { rowKeyPrefix, TABLES } from '../../storage/keys/map.ts'
import { printKey } from '../../storage/keys/print.ts'

const keyOf = (id: number) => int32Key(rowKeyPrefix(5, 7), id)

async function middle(rows: number, bytesOf: (id: number) => number, versions = 1): Promise<number | undefined> {
  const engine = openMemoryEngine()
  const batch = engine.createBatch()
  for (let at = 1; at <= versions; at++)
    for (let id = 0; id < rows; id++) batch.put(keyOf(10 * id), timestamp(at), Buffer.alloc(bytesOf(id), 1))
  await engine.write(batch, 'buffered')
  const key = await middleOf(() => engine, TABLES, 50_000)
  return key && Number(printKey(key).split('/').at(-1)) / 10
}

test('the middle is the key of a row, with half of the bytes before it', async () => {
  expect(await middle(1000, () => 100)).toBe(500)
  expect(await middle(1000, (id) => (id < 100 ? 10_000 : 1))).toBe(52)
  const estimated = (await middle(300, () => 100_000))!
  expect([Number.isInteger(estimated), estimated >= 135 && estimated <= 166]).toEqual([true, true])
})

test('one row has no middle, nor have a few with many old versions', async () => {
  expect(await middle(1, () => 6_000_000)).toBeUndefined()
  expect(await middle(10, () => 100, 1000)).toBeUndefined()
  expect(await middle(0, () => 0)).toBeUndefined()
})

test('writes are parted only where both parts get commits of their own', () => {
  const commits = (idsOf: (n: number) => readonly [number, number?]): Written[] =>
    Array.from({ length: 200 }, (_, n) => idsOf(n)).map(([first, last = first]) => [keyOf(first), keyOf(last)])
  expect(partingKey(commits((n) => [(37 * n) % 100]))).toBe(keyOf(50))
  expect(partingKey(commits(() => [7]))).toBeUndefined()
  expect(partingKey(commits((n) => [n]))).toBeUndefined()
  expect(partingKey(commits((n) => [n % 50, 50 + (n % 50)]))).toBeUndefined()
  expect(partingKey(commits((n) => [n % 10]).slice(0, 20))).toBeUndefined()
})
