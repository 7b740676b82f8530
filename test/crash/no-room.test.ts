/**
 * A disk that fills up, on a small file system of its own: writes are refused by name, reads go on, and when there is room
 * again the same open store takes writes. Nothing that was acknowledged is lost, then and after reopening.
 */
import { execFileSync, spawn, spawnSync } from 'node:child_process'
import { mkdtempSync, rmdirSync, rmSync, statfsSync, statSync, truncateSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, expect, test, vi } from 'vitest'
import type { Engine, EngineError, Scanner } from '../../storage/engine/engine.ts'
import { openRocksEngine } from '../../storage/engine/rocksdb.ts'
import { key, timestamp } from '../../storage/keys/brand.ts'

const folder = mkdtempSync(join(tmpdir(), 'alopex-no-room-'))
const canMount = spawnSync('mount', ['-t', 'tmpfs', '-o', 'size=64m', 'tmpfs', folder]).status === 0
if (!canMount) console.log('test/crash/no-room is left out: it mounts a small file system, which wants root')

const filler = join(folder, 'filler')
const value = Buffer.alloc(100_000, 'x')
const now = timestamp(1_000_000)

async function write(engine: Engine, n: number): Promise<void> {
  const batch = engine.createBatch()
  batch.put(key(`row ${n}`), timestamp(n + 1), value)
  await engine.write(batch, 'synced')
}

/** Another program takes all room but so many bytes. */
function fillDisk(butBytes: number): void {
  const { bavail, bsize } = statfsSync(folder)
  writeFileSync(filler, Buffer.alloc(bavail * bsize - butBytes))
}

/** Writes rows from `first` on until one is refused; returns its number. */
async function writeUntilRefused(engine: Engine, first: number): Promise<number> {
  for (let n = first; ; n++) {
    try {
      await write(engine, n)
    } catch (error) {
      expect((error as EngineError).reason).toBe('disk-full')
      return n
    }
  }
}

function expectRows(engine: Engine, count: number): void {
  for (let n = 0; n < count; n++) expect(engine.get(key(`row ${n}`), now)).toBeDefined()
  expect(engine.get(key(`row ${count}`), now)).toBeUndefined()
}

/** Ways to hear when writing goes on. */
function listener(): {
  onWriting: (stopped: EngineError | undefined) => void
  heard: unknown[]
  wentOn: Promise<void>
} {
  const heard: unknown[] = []
  let goesOn = () => {}
  const wentOn = new Promise<void>((resolve) => {
    goesOn = resolve
  })
  const onWriting = (stopped: EngineError | undefined) => {
    heard.push(stopped?.reason)
    if (stopped === undefined) goesOn()
  }
  return { onWriting, heard, wentOn }
}

afterAll(() => {
  if (canMount) execFileSync('umount', [folder])
  rmdirSync(folder)
})

test.runIf(canMount)(
  'a store whose disk was full writes again when there is room',
  async () => {
    const path = join(folder, 'store')
    const { onWriting, heard, wentOn } = listener()
    const engine = openRocksEngine({ path, onWriting })
    fillDisk(2 << 20)
    let written = await writeUntilRefused(engine, 0)
    expect(written).toBeGreaterThan(0)
    expectRows(engine, written)

    rmSync(filler)
    await wentOn
    await write(engine, written++)
    expect([heard[0], heard.at(-1)]).toEqual(['disk-full', undefined])
    await engine.close()

    const again = openRocksEngine({ path })
    expectRows(again, written)
    await again.close()
    rmSync(path, { recursive: true })
  },
  300_000,
)

test.runIf(canMount)(
  'a store takes writes until its disk is full, also while somebody reads what has just been written',
  async () => {
    const path = join(folder, 'whole')
    const engine = openRocksEngine({ path })
    const readers: Scanner[] = []
    for (let refused = false, n = 0; !refused;) {
      const from = n
      while (n < from + 50 && !refused) {
        await write(engine, n).then(
          () => n++,
          () => {
            refused = true
          },
        )
      }
      const reader = engine.scan({ from: key('row'), to: key('rox'), at: now })
      reader.next(1)
      readers.push(reader)
    }
    const { bavail, bsize } = statfsSync(folder)
    for (const reader of readers) reader.close()
    expect(bavail * bsize).toBeLessThan(8 << 20)
    await engine.close()
    rmSync(path, { recursive: true })
  },
  300_000,
)

test.runIf(canMount)(
  'what makes room is written on a full disk, and gives its room back while the store is open',
  async () => {
    const path = join(folder, 'dropped')
    const engine = openRocksEngine({ path })
    const [from, to] = [key('row'), key('rox')]
    const removals = engine.createBatch()
    for (const way of ['discard', 'rewrite'] as const) {
      const count = await writeUntilRefused(engine, 0)
      removals.clear()
      for (let n = 0; n < count && way === 'rewrite'; n++) removals.remove(key(`row ${n}`), now)
      removals.putRaw('local', key('dropped'), Buffer.from(way))
      removals.makesRoom = true
      await engine.write(removals, 'synced')

      if (way === 'discard') await engine.discard(from, to)
      else expect(await engine.rewrite(from, to, now, 0)).toBe(2 * count)
      await vi.waitFor(
        () => {
          const { bavail, bsize } = statfsSync(folder)
          expect(bavail * bsize).toBeGreaterThan(32 << 20)
        },
        { timeout: 120_000, interval: 100 },
      )
      expect(engine.scan({ from, to, at: now }).next(1)).toBeUndefined()
    }
    await write(engine, 0)
    await engine.close()
    rmSync(path, { recursive: true })
  },
  300_000,
)

test.runIf(canMount)(
  'a span gives its room back while another family has more to merge than there is room for',
  async () => {
    const path = join(folder, 'crowded')
    const engine = openRocksEngine({ path })
    const writeLog = async (entries: number): Promise<void> => {
      for (let n = 0; n < entries; n++) {
        const batch = engine.createBatch()
        batch.putRaw('raft', key(`entry ${n}`), value)
        await engine.write(batch, 'synced')
      }
    }
    const kept = engine.createBatch()
    for (let n = 0; n < 30; n++) kept.put(key(`stays ${n}`), timestamp(1), value)
    await engine.write(kept, 'synced')
    for (let n = 0; n < 120; n++) await write(engine, n)
    await engine.flush()
    for (const entries of [120, 2, 2]) {
      await writeLog(entries)
      await engine.flush()
    }
    // Its fourth file, which `discard` flushes, has the family merged.
    await writeLog(2)
    fillDisk(2 << 20)

    await engine.discard(key('row'), key('rox'))
    const left = engine.approximateBytes(key('row'), key('rox'))
    await engine.close()
    rmSync(path, { recursive: true })
    rmSync(filler)
    expect(left).toBeLessThan(1 << 20)
  },
  300_000,
)

test.runIf(canMount)(
  'after kill -9 a store opens on a full disk, and writes as soon as there are a few megabytes',
  async () => {
    const path = join(folder, 'killed')
    const inMemory = 120 // rows: 12 MB, which are in no data file when the disk is full
    const program = new URL('no-room-child.ts', import.meta.url).pathname
    const child = spawn(process.execPath, [program, path, String(inMemory)], {
      stdio: ['ignore', 'pipe', 'inherit'],
    })
    const closed = new Promise((resolve) => child.on('close', resolve))
    for await (const _ of child.stdout) break
    child.kill('SIGKILL')
    await closed
    fillDisk(0)

    const { onWriting, wentOn } = listener()
    const engine = openRocksEngine({ path, onWriting })
    expectRows(engine, inMemory)
    let written = await writeUntilRefused(engine, inMemory)
    expectRows(engine, written)
    truncateSync(filler, statSync(filler).size - (4 << 20))
    await wentOn
    await write(engine, written++)
    await engine.close()

    const again = openRocksEngine({ path })
    expectRows(again, written)
    await again.close()
    rmSync(filler)
  },
  300_000,
)
