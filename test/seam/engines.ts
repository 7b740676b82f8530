/** The engines under test, and how tests write to one and read it as text. Their folders go when the test file ends. */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, expect } from 'vitest'
import type { Batch, Engine, EngineError, ScanOptions } from '../../storage/engine/engine.ts'
import { openMemoryEngine } from '../../storage/engine/memory.ts'
import { rowsOf } from '../../storage/engine/page.ts'
import { openRocksEngine } from '../../storage/engine/rocksdb.ts'
import { key as k, timestamp as t } from '../../storage/keys/brand.ts'
import { heldElsewhere } from './held-elsewhere.ts'

const root = mkdtempSync(join(tmpdir(), 'engine-test-'))
let folders = 0
export const freshPath = () => join(root, String(folders++))
export const small = { cacheBytes: 1 << 20, writeBufferBytes: 1 << 20 }
afterAll(() => rmSync(root, { recursive: true }))

export const engines: Record<string, () => Engine> = {
  rocksdb: () => openRocksEngine({ path: freshPath(), ...small }),
  memory: () => openMemoryEngine(),
  'another node': () => heldElsewhere(openMemoryEngine()),
}

export const MAX = t(Number.MAX_SAFE_INTEGER)
export const START = k('')
export const END = k('\xff\xff\xff\xff\xff')
export const bytes = (text: string) => Buffer.from(text)

export function get(engine: Engine, rowKey: string, at: number): string | undefined {
  const found = engine.get(k(rowKey), t(at))
  return found && `${found.buffer.subarray(found.start, found.end)}@${found.timestamp}`
}

export function scan(engine: Engine, at: number, options: Partial<ScanOptions> = {}, rows = 1000): string[] {
  const scanner = engine.scan({ from: START, to: END, at: t(at), ...options })
  const all: string[] = []
  for (let page = scanner.next(rows); page; page = scanner.next(rows)) {
    expect(page.count).toBeGreaterThan(0)
    expect(page.count).toBeLessThanOrEqual(rows)
    all.push(...rowsOf(page).map((row) => `${row.key}@${row.timestamp}=${row.value}`))
  }
  expect(scanner.next(rows)).toBeUndefined()
  scanner.close()
  return all
}

export async function write(engine: Engine, fill: (batch: Batch) => void): Promise<void> {
  const batch = engine.createBatch()
  fill(batch)
  await engine.write(batch, 'synced')
}

export async function rejection(promise: Promise<unknown>): Promise<string> {
  try {
    await promise
  } catch (error) {
    return (error as EngineError).reason
  }
  return 'no error'
}

export function thrown(run: () => unknown): string {
  try {
    run()
  } catch (error) {
    return (error as EngineError).reason
  }
  return 'no error'
}
