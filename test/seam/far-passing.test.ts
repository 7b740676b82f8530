/** A holder has to answer soon, also where it finds nothing but rows that are deleted, or newer than the reader. */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { middleOf } from '../../server/cluster/placement/survey.ts'
import type { Engine, ScanOptions } from '../../storage/engine/engine.ts'
import { rowsOf } from '../../storage/engine/page.ts'
import { openRocksEngine } from '../../storage/engine/rocksdb.ts'
import { key, timestamp } from '../../storage/keys/brand.ts'
import { answerRead } from '../../storage/router/far/reads.ts'
import { Whereabouts } from '../../storage/router/whereabouts.ts'
import { heldElsewhere, RANGES } from './held-elsewhere.ts'

const ROWS = 100_000
const KEPT_EVERY = 40_000
const path = mkdtempSync(join(tmpdir(), 'alopex-passing-'))
const store = openRocksEngine({ path })
const span = { from: key('c'), to: key('d') }
const whereabouts = new Whereabouts()
whereabouts.setHoldings(RANGES)
whereabouts.setApplied(RANGES[0]!.id, 1)
const route = { ...RANGES[0]!, ...span, index: 1, lastId: 3, upTo: undefined }

/** A few rows are there from 10 on. The others come at 20, change at 25, and go at 30. */
beforeAll(async () => {
  const batch = store.createBatch()
  for (let n = 0; n < ROWS; n++) {
    const rowKey = key(`c${String(n).padStart(6, '0')}`)
    const isKept = n % KEPT_EVERY === 1000
    for (const at of isKept ? [10, 12] : [20, 25]) batch.put(rowKey, timestamp(at), Buffer.from(`${n}.${at}`))
    if (!isKept) batch.remove(rowKey, timestamp(30))
  }
  await store.write(batch, 'buffered')
})
afterAll(async () => {
  await store.close()
  rmSync(path, { recursive: true })
})

function scanned(engine: Engine, options: ScanOptions) {
  const scanner = engine.scan(options)
  const rows = []
  for (let page = scanner.next(64); page !== undefined; page = scanner.next(64))
    rows.push(...(options.countOnly ? Array(page.count).fill('row') : rowsOf(page)))
  return rows
}

test.each([
  { at: 35 },
  { at: 35, reverse: true },
  { at: 35, countOnly: true },
  { at: 15 },
  { at: 15, reverse: true },
  { at: 15, tombstones: true },
  { at: 15, versions: true },
  { at: 15, versions: true, reverse: true },
])('it answers in between, and no row is missed or made up: %o', (given) => {
  const manner = { ...given, at: timestamp(given.at) }
  const rows = scanned(heldElsewhere(store), { ...span, ...manner })
  expect(rows).toHaveLength(given.versions ? 6 : 3)
  expect(rows).toEqual(scanned(store, { ...span, ...manner }))

  const first = answerRead(store, whereabouts, { kind: 'scan', route, manner, after: undefined, rows: 64 })
  expect(first).toHaveProperty('last.key')
})

test('a holder that is late leaves further spans for another read', () => {
  const spans = [1, 2, 3].map((n) => ({ from: key(`c0${n}0`), to: key(`c0${n}1`) }))
  const further = { route: { ...route, ...RANGES[0]! }, spans }
  const first = { ...route, to: key('c0001') }
  const read = {
    kind: 'scan',
    route: first,
    manner: { at: timestamp(35) },
    after: undefined,
    rows: 64,
    further,
  } as const
  expect(answerRead(store, whereabouts, read)).toHaveProperty('further.sizes.length', 3)
  expect(answerRead(store, whereabouts, read, () => true)).toHaveProperty('further.sizes.length', 1)
})

test('who looks for the middle of a range lets its node go on among deleted rows', async () => {
  let hasGoneOn = false
  setImmediate(() => (hasGoneOn = true))
  expect(await middleOf(() => store, { from: key('c002'), to: key('c04') }, 1)).toBeUndefined()
  expect(hasGoneOn).toBe(true)
  expect(await middleOf(() => store, span, 1)).toBe('c081000')
})

test.each([
  { prefix: 'e' },
  { prefix: 'f', reverse: true },
  { prefix: 'g', versions: true },
  { prefix: 'h', versions: true, reverse: true },
])('it answers in between among versions that have just been purged: %o', async ({ prefix, ...given }) => {
  const purged = { from: key(prefix), to: key(`${prefix}z`) }
  const keyOf = (n: number) => key(`${prefix}${String(n).padStart(6, '0')}`)
  const [puts, purges] = [store.createBatch(), store.createBatch()]
  for (let n = 0; n < ROWS / 2; n++)
    for (const at of [10, 20].map(timestamp)) {
      puts.put(keyOf(n), at, Buffer.from(`${n}.${at}`))
      // Of one row the newer version stays, of one the older, of two both.
      if (n % KEPT_EVERY !== 1000 && n !== 1500 * at) purges.purge(keyOf(n), at)
    }
  await store.write(puts, 'buffered')
  await store.write(purges, 'buffered')
  const manner = { ...given, at: timestamp(35) }
  const first = { kind: 'scan', route: { ...route, ...purged }, manner, after: undefined, rows: 64 } as const
  expect(answerRead(store, whereabouts, first)).toHaveProperty('last.key')
  const rows = scanned(heldElsewhere(store), { ...purged, ...manner })
  expect(rows).toHaveLength(given.versions ? 6 : 4)
  expect(rows).toEqual(scanned(store, { ...purged, ...manner }))
})
