/** A store's rows in a snapshot file: read in every way that an engine is read, they are what the engine in memory gives. */
import { createHash } from 'node:crypto'
import { crc32, deflateRawSync, inflateRawSync } from 'node:zlib'
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import type { Engine } from '../../storage/engine/engine.ts'
import { openMemoryEngine } from '../../storage/engine/memory.ts'
import { rowsOf } from '../../storage/engine/page.ts'
import { openSnapshotEngine, type SnapshotEngine } from '../../storage/engine/snapshot.ts'
import { SnapshotWriter } from '../../storage/engine/snapshot-file.ts'
import { key, timestamp } from '../../storage/keys/brand.ts'

interface Span {
  readonly from: string
  readonly to: string
  readonly reverse?: boolean
}

const NEWEST = timestamp(7)

async function written(rows: readonly (readonly [string, string])[], blockBytes: number): Promise<Buffer> {
  const pieces: Buffer[] = []
  const writer = new SnapshotWriter(
    { deflate: deflateRawSync, crc32 },
    NEWEST,
    async (piece) => void pieces.push(Buffer.from(piece)),
    blockBytes,
  )
  for (const [k, value] of rows) await writer.add(key(k), Buffer.from(value))
  await writer.finish()
  return Buffer.concat(pieces)
}

const opened = (bytes: Buffer): Promise<SnapshotEngine> =>
  openSnapshotEngine(
    { size: bytes.length, read: async (from, to) => bytes.subarray(from, to) },
    { crc32, inflate: inflateRawSync },
  )

/** As whoever runs a query does it. */
async function whole<T>(engine: SnapshotEngine, run: () => T): Promise<T> {
  for (;;) {
    try {
      const result = run()
      if (!engine.isMissing) return result
    } catch (error) {
      if (!engine.isMissing) throw error
    }
    await engine.load()
  }
}

function scanned(engine: Engine, { from, to, reverse = false }: Span, rows: number): string[] {
  const scanner = engine.scan({ at: NEWEST, from: key(from), to: key(to), reverse })
  const all: string[] = []
  for (let page = scanner.next(rows); page !== undefined; page = scanner.next(rows)) {
    expect(page.count).toBeGreaterThan(0)
    for (const row of rowsOf(page)) all.push(`${row.key}=${row.value}@${row.timestamp}`)
  }
  scanner.close()
  return all
}

const word = fc
  .string({ unit: fc.constantFrom('a', 'b', 'c', '\xff'), minLength: 1, maxLength: 4 })
  .map((text) => `${text}\0`)

test('reads are those of the engine in memory', async () => {
  await fc.assert(
    fc.property(
      fc.dictionary(word, fc.string({ minLength: 1, maxLength: 40 }), { maxKeys: 60 }),
      fc.array(fc.record({ from: word, to: word, reverse: fc.boolean(), rows: fc.integer({ min: 1, max: 9 }) }), {
        maxLength: 8,
      }),
      fc.integer({ min: 60, max: 400 }),
      async (dictionary, scans, blockBytes) => {
        const rows = Object.entries(dictionary).sort(([a], [b]) => (a < b ? -1 : 1))
        const engine = await opened(await written(rows, blockBytes))
        const twin = openMemoryEngine()
        const batch = twin.createBatch()
        for (const [k, value] of rows) batch.put(key(k), NEWEST, Buffer.from(value))
        await twin.write(batch, 'synced')
        for (const { rows: count, ...span } of [
          ...scans,
          { from: '\0', to: '\xff\xff\xff\xff\xff\xff', reverse: false, rows: 100 },
        ])
          expect(await whole(engine, () => scanned(engine, span, count))).toEqual(scanned(twin, span, count))
        for (const { from } of scans) {
          const found = await whole(engine, () => engine.get(key(from), NEWEST))
          expect(found && String(found.buffer.subarray(found.start, found.end))).toBe(dictionary[from])
        }
        const asked = scans.map(({ to }) => key(to))
        expect(rowsOf(await whole(engine, () => engine.getMany(asked, NEWEST)))).toEqual(
          rowsOf(twin.getMany(asked, NEWEST)),
        )
      },
    ),
    { numRuns: 100 },
  )
})

test('a point read loads a small part, a scan comes in few runs', async () => {
  const rows = Array.from({ length: 8000 }, (_, i): [string, string] => [
    `${String(i).padStart(6, '0')}\0`,
    createHash('sha256').update(String(i)).digest('base64'),
  ])
  const bytes = await written(rows, 2000)
  const engine = await opened(bytes)
  await whole(engine, () => engine.get(key('002345\0'), NEWEST))
  expect(engine.loadedBytes).toBeLessThan(bytes.length / 3)
  let runs = 0
  const all = await whole(engine, () => {
    runs++
    return scanned(engine, { from: '\0', to: '9' }, 1000)
  })
  expect(all).toHaveLength(8000)
  expect(runs).toBeLessThan(30)
})

test('damage is found where it is read, and what is no snapshot is refused', async () => {
  const bytes = await written(
    Array.from({ length: 500 }, (_, i): [string, string] => [`${1000 + i}\0`, 'x'.repeat(i + 1)]),
    2000,
  )
  await expect(opened(bytes.subarray(0, -1))).rejects.toThrow('it is no snapshot, or was not written to its end')
  await expect(opened(Buffer.from('<!doctype html>'))).rejects.toThrow('it is no snapshot')
  const later = Buffer.from(bytes)
  later[bytes.length - 40 + 7] = 50
  await expect(opened(later)).rejects.toThrow('it was made by a later release')
  const changed = Buffer.from(bytes)
  changed[20]! ^= 1
  const engine = await opened(changed)
  await expect(whole(engine, () => engine.get(key('1001\0'), NEWEST))).rejects.toThrow('its block at 0 has changed')
})
