/** Long runs of purged versions, as queues and counters leave them: readers leap over them, and miss nothing that is put there. */
import { expect, onTestFinished, test } from 'vitest'
import type { Batch, Engine, Scanner } from '../../storage/engine/engine.ts'
import { openMemoryEngine } from '../../storage/engine/memory.ts'
import { PageBuilder, rowsOf } from '../../storage/engine/page.ts'
import { openRocksEngine } from '../../storage/engine/rocksdb.ts'
import { key as k, timestamp as t } from '../../storage/keys/brand.ts'
import { chance } from '../concurrency/random.ts'
import { bytes, END, freshPath, get, MAX, START, scan, write } from './engines.ts'

const keyOf = (n: number) => k(`row${String(n).padStart(6, '0')}`)
function open(): Engine {
  const engine = openRocksEngine({ path: freshPath() })
  onTestFinished(() => engine.close())
  return engine
}
function pagesOf<T>(scanner: Scanner, read: (page: NonNullable<ReturnType<Scanner['next']>>) => T): T[] {
  const all: T[] = []
  for (let page = scanner.next(7); page; page = scanner.next(7)) all.push(read(page))
  scanner.close()
  return all
}

test.each([
  ['the head of a queue', (n: number) => n, (engine: Engine) => scan(engine, 1e6)],
  ['a stack', (n: number) => n, (engine: Engine) => scan(engine, 1e6, { reverse: true })],
  ['a row that keeps changing', () => 0, (engine: Engine) => scan(engine, 1e6)],
  ['a row that keeps coming and going', () => 0, (engine: Engine) => get(engine, keyOf(0), 1e6)],
])('what is purged of %s is read once', async (_, rowOf, read) => {
  const engine = open()
  await write(engine, (b) => {
    for (let n = 1; n < 100_000; n++) b.purge(keyOf(rowOf(n)), t(n))
    b.put(keyOf(100_000), t(1), bytes('last'))
  })
  await engine.flush()
  const blocksOfRead = () => {
    const before = engine.blocks()
    read(engine)
    return engine.blocks().found + engine.blocks().read - before.found - before.read
  }
  expect(blocksOfRead()).toBeGreaterThan(100)
  await write(engine, (b) => b.put(keyOf(50_000), t(200_000), bytes('late')))
  expect(blocksOfRead()).toBeLessThan(20)
  expect(scan(engine, 1e6)).toEqual(['row050000@200000=late', 'row100000@1=last'])
})

test('a scan that began before a purge does not leap to the middle of a history', async () => {
  const engine = open()
  await write(engine, (b) => {
    for (let n = 0; n < 3; n++) b.put(keyOf(n), t(1), bytes('first'))
    for (let n = 3; n < 500; n++) b.purge(keyOf(n), t(1))
    for (let at = 1; at < 500; at++) b.put(keyOf(500), t(at), bytes('deleted'))
    b.remove(keyOf(500), t(500))
  })
  const early = engine.scan({ from: START, to: END, at: MAX })
  expect(early.next(1)?.count).toBe(1)
  await write(engine, (b) => {
    for (let at = 1; at <= 500; at++) b.purge(keyOf(500), t(at))
  })
  expect(scan(engine, 1e6)).toHaveLength(3)
  expect(pagesOf(early, (page) => rowsOf(page).map(({ key }) => key)).flat()).toEqual([keyOf(1), keyOf(2)])
})

test.each([1, 2, 3])('reads agree with the engine in memory, seed %i', async (seed) => {
  const engines = [open(), openMemoryEngine()]
  const { below } = chance(seed)
  const both = (fill: (batch: Batch) => void) => Promise.all(engines.map((engine) => write(engine, fill)))
  const expectSame = (read: (engine: Engine) => unknown) => expect(read(engines[0]!)).toEqual(read(engines[1]!))
  const [ROWS, TIMES] = [12, 150]
  for (let step = 0; step < 800; step++) {
    const [kind, row, at, count] = [below(100), below(ROWS), 1 + below(TIMES), below(3 * TIMES)]
    if (kind < 3)
      await both((b) => {
        for (let n = 0; n < count; n++) b.put(keyOf(row), t(at), bytes('again'))
      })
    else if (kind < 30)
      await both((b) => {
        for (let n = at; n < at + count; n++) b.purge(keyOf(row + Math.floor(n / TIMES)), t(1 + (n % TIMES)))
      })
    else if (kind < 80) await both((b) => b.put(keyOf(row), t(at), bytes(`${step}`)))
    else if (kind < 95) await both((b) => b.remove(keyOf(row), t(at)))
    else if (kind < 97) await both((b) => b.purgeRange(keyOf(row), keyOf(row + 1)))
    else if (kind < 99) await engines[0]!.flush()
    else {
      const page = new PageBuilder()
      page.add(keyOf(row), bytes('loaded'))
      for (const engine of engines) await engine.ingest([page], t(at))
    }
    const [from, to, when] = [keyOf(below(ROWS)), keyOf(ROWS + 3 - below(4)), 1 + below(2 * TIMES)]
    expectSame((engine) => get(engine, from, when))
    expectSame((engine) => scan(engine, when, { from, to, reverse: step % 2 === 0 }, 1 + (step % 5)))
    expectSame((engine) => engine.changedSince(from, to, t(when)))
    expectSame((engine) => scan(engine, TIMES, { versions: true, reverse: step % 3 === 0 }))
    expectSame((engine) => {
      const counts = pagesOf(engine.scan({ from, to, at: t(when), valueBytes: 2 }), ({ count }) => count)
      return counts.reduce((sum, count) => sum + count, 0)
    })
  }
})
