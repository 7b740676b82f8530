/** Scans for the start of each value, which the engine keeps for the next ones, give what plain scans give, whatever is written. */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setImmediate } from 'node:timers/promises'
import { afterAll, expect, test } from 'vitest'
import type { Engine, ScanOptions } from '../../storage/engine/engine.ts'
import { nextRow, PageBuilder, valueBytes, valueStart } from '../../storage/engine/page.ts'
import { openRocksEngine } from '../../storage/engine/rocksdb.ts'
import { key as k, timestamp as t } from '../../storage/keys/brand.ts'

const root = mkdtempSync(join(tmpdir(), 'engine-narrow-'))
const open: Engine[] = []
afterAll(async () => {
  for (const engine of open) await engine.close()
  rmSync(root, { recursive: true })
})

const ROWS = 12_000
const name = (i: number) => k(`row${String(i).padStart(6, '0')}`)
const ALL = { from: k('row'), to: k('rox') }

function randomOf(seed: number) {
  let state = seed
  return (below: number) => {
    state = (Math.imul(state, 1_664_525) + 1_013_904_223) >>> 0
    return Math.floor((state / 2 ** 32) * below)
  }
}

/** Says which row and version it is; some are shorter than what scans ask for. */
const value = (i: number, at: number) => Buffer.from(`${at}.${i}`.padEnd(i % 7 === 0 ? 0 : 150, '-'))

async function filled(cacheBytes: number) {
  const engine = openRocksEngine({ path: join(root, String(open.length)), cacheBytes })
  open.push(engine)
  const batch = engine.createBatch()
  for (let i = 0; i < ROWS; i++) batch.put(name(i), t(1), value(i, 1))
  await engine.write(batch, 'buffered')
  await engine.flush()
  return engine
}

/** A scan that is read page by page: the first bytes of each value. */
function reading(engine: Engine, options: ScanOptions, width: number, rowsMax = 1024) {
  const scanner = engine.scan(options)
  const found = { count: 0, values: '' }
  const step = (): boolean => {
    const page = scanner.next(rowsMax)
    if (page === undefined) return false
    found.count += page.count
    if (options.countOnly === true) return true
    expect(page.count).toBeLessThanOrEqual(rowsMax)
    for (let at = 0; at < page.bytes; at = nextRow(page.buffer, at)) {
      const start = valueStart(page.buffer, at)
      const end = start + Math.min(width, valueBytes(page.buffer, at))
      found.values += page.buffer.latin1Slice(start, end).padEnd(width, '\0')
    }
    return true
  }
  const rest = () => {
    while (step());
    return found
  }
  return { step, rest, close: scanner.close }
}

test.each([
  { seed: 1, cacheBytes: 32 << 20 },
  { seed: 2, cacheBytes: 32 << 20 },
  { seed: 3, cacheBytes: 400 << 10 },
])('as plain scans, beside writers and at old times: %o', async ({ seed, cacheBytes }) => {
  const engine = await filled(cacheBytes)
  const random = randomOf(seed)
  const pick = <T>(...choices: T[]) => choices[random(choices.length)]!
  let [written, visible] = [1, 1]
  let writing: Promise<unknown> = Promise.resolve()
  const write = () => {
    const at = ++written
    const batch = engine.createBatch()
    const first = random(ROWS)
    const [count, stride] = pick([1, 1], [1, 1], [3, 4000], [40, 300], [60, 1], [1500, 1])
    const isRemoval = random(3) === 0
    for (let i = first; i < first + count * stride; i += stride) {
      const key = random(9) === 0 ? k(`${name(i)}+`) : name(i)
      if (isRemoval) batch.remove(key, t(at))
      else batch.put(key, t(at), value(i, at))
    }
    // New keys in one place, so that a stretch outgrows its room.
    const added = pick(0, 0, 1, 30, 200)
    for (let i = 0; i < added; i++) batch.put(k(`${name(first)}/${at}/${i}`), t(at), value(i, at))
    batch.put(name(5000), t(at), value(5000, at))
    // What is synced is written by another thread, while this one scans.
    writing = engine.write(batch, pick('synced', 'buffered')).then(() => {
      visible = Math.max(visible, at)
    })
  }
  const scans: { scan: ReturnType<typeof reading>; check(): void }[] = []
  const begin = () => {
    const from = random(ROWS)
    const span = pick(ALL, ALL, { from: name(from), to: name(from + random(ROWS)) })
    const at = t(pick(visible, visible, visible, 1 + random(visible)))
    const width = pick(0, 5, 5, 12, 17, 48, 49)
    const options = { ...span, at, countOnly: width === 0 }
    const narrow = { ...options, valueBytes: width, ahead: pick(true, false) }
    const scan = reading(engine, narrow, width, pick(100, 1024, 5000))
    const check = () => {
      const [found, expected] = [scan.rest(), reading(engine, options, width).rest()]
      expect(found.count).toBe(expected.count)
      expect(found.values === expected.values, JSON.stringify(narrow)).toBe(true)
    }
    scans.push({ scan, check })
  }
  const finish = () => {
    for (const { check } of scans.splice(0)) check()
  }

  for (let round = 0; round < 500; round++) {
    const action = random(100)
    if (action < 25) begin()
    else if (action < 50) for (const { scan } of scans) scan.step()
    else if (action < 70) scans.shift()?.check()
    else if (action < 72) scans.pop()?.scan.close()
    else if (action < 84) {
      write()
      await setImmediate()
    } else if (action < 94) await writing
    else if (action < 96) await engine.flush()
    else {
      // These change what readers at old times see.
      finish()
      await writing
      const first = random(ROWS)
      const batch = engine.createBatch()
      const page = new PageBuilder()
      page.add(name(first), value(first, ++written))
      if (action === 96) batch.purgeRange(name(first), name(first + random(1500)))
      else if (action === 97) batch.purge(name(first), t(1))
      await (batch.count > 0 ? engine.write(batch, 'buffered') : engine.ingest([page], t(written)))
      visible = written
    }
  }
  finish()
  await writing
})

test.each(['put', 'many', 'purge', 'load'])('a scan keeps nothing that has changed since it began: %s', async (way) => {
  const engine = await filled(32 << 20)
  const early = reading(engine, { ...ALL, at: t(1), valueBytes: 9 }, 9)
  early.step()
  const batch = engine.createBatch()
  const page = new PageBuilder()
  page.add(name(9000), value(9000, 2))
  for (let i = 0; i < { put: 1, many: 9000, purge: 0, load: 0 }[way]!; i++) batch.put(name(9000 + i), t(2), value(i, 2))
  if (way === 'purge') batch.purgeRange(name(9000), name(9001))
  await (way === 'load' ? engine.ingest([page], t(2)) : engine.write(batch, 'synced'))
  const before = early.rest()
  const after = reading(engine, { ...ALL, at: t(2), valueBytes: 9 }, 9).rest()
  expect(after.values === before.values).toBe(false)
  expect(after.values === reading(engine, { ...ALL, at: t(2) }, 9).rest().values).toBe(true)
})

test('after writes all over, scans of then and now look at no block but those around them', async () => {
  const engine = await filled(32 << 20)
  const looks = (at: number) => {
    const before = engine.blocks()
    const { values } = reading(engine, { ...ALL, at: t(at), valueBytes: 9 }, 9).rest()
    const after = engine.blocks()
    expect(values === reading(engine, { ...ALL, at: t(at) }, 9).rest().values).toBe(true)
    return after.found + after.read - before.found - before.read
  }
  const first = looks(1)
  const kept = looks(1)
  expect(kept).toBeLessThan(ROWS / 500)
  const batch = engine.createBatch()
  for (let i = 0; i < ROWS; i += 1500) {
    batch.put(name(i), t(2), value(i, 2))
    batch.remove(name(i + 500), t(2))
    batch.put(k(`${name(i + 1000)}+`), t(2), value(i, 2))
  }
  await engine.write(batch, 'buffered')
  for (const at of [1, 2, 1]) expect(looks(at)).toBeLessThan(first / 3)
  expect(looks(2)).toBe(kept)
})

test('what scans keep is taken from the cache of blocks', async () => {
  const engine = await filled(8 << 20)
  const capacity = () => Number(engine.property('data', 'rocksdb.block-cache-capacity'))
  expect(capacity()).toBe(8 << 20)
  expect(reading(engine, { ...ALL, at: t(1), valueBytes: 40 }, 40).rest().count).toBe(ROWS)
  expect(capacity()).toBeLessThanOrEqual((8 << 20) - 40 * ROWS)
  expect(capacity()).toBeGreaterThanOrEqual(6 << 20)
})
