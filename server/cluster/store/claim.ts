/**
 * The engine's lock keeps other processes out of a folder only while the store is open. A node that closes it for a new copy or shape
 * claims the folder first, in a file with its process's number. It keeps touching the file, since after a crash that number may
 * become another process's.
 */
import { closeSync, futimesSync, openSync, readFileSync, rmSync, statSync, writeSync } from 'node:fs'
import { join } from 'node:path'
import { StoreLockedError } from '../../config/config.ts'
import { isAnotherProcess } from '../../listening/processes.ts'
import { CLAIM } from '../../store-files.ts'

const TOUCH_MS = 1000
/** Less than a server waits for a folder. */
const STALE_MS = 12_000

/** By path, how many claims of this process overlap. */
const claims = new Map<string, number>()

export async function whileClaimed<T>(folder: string, work: () => Promise<T>): Promise<T> {
  const path = join(folder, CLAIM)
  const before = claims.get(path) ?? 0
  const file = openSync(path, before === 0 ? 'w' : 'a', 0o600)
  claims.set(path, before + 1)
  const touching = setInterval(() => futimesSync(file, new Date(), new Date()), TOUCH_MS).unref()
  try {
    if (before === 0) writeSync(file, `${process.pid}`)
    return await work()
  } finally {
    clearInterval(touching)
    closeSync(file)
    claims.set(path, claims.get(path)! - 1)
    if (claims.get(path) === 0) rmSync(path, { force: true })
  }
}

/** Throws StoreLockedError, as the engine's lock would. */
export function checkUnclaimed(folder: string): void {
  const path = join(folder, CLAIM)
  try {
    if (Date.now() - statSync(path).mtimeMs > STALE_MS || !isAnotherProcess(Number(readFileSync(path, 'utf8')))) return
  } catch (error) {
    // Of a folder that cannot be read the engine tells.
    if (['ENOENT', 'EACCES'].includes((error as NodeJS.ErrnoException).code ?? '')) return
    throw error
  }
  throw new StoreLockedError(`the store in ${folder} is being copied anew by another process`)
}
