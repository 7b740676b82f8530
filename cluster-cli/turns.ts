/**
 * Commands of one machine that must not work on a path at once. The lock is a name among Linux's abstract sockets: it ends with its
 * process, however that ends, and needs no room on a disk that may be full.
 */
import { createHash } from 'node:crypto'
import { once } from 'node:events'
import { existsSync, realpathSync } from 'node:fs'
import { createServer } from 'node:net'
import { basename, dirname, join, resolve } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'

const LOOK_MS = 100

export async function inTurn<T>(folder: string, work: () => Promise<T>): Promise<T> {
  for (let tries = 0; ; tries++) {
    const unlock = await tryLock(folder)
    if (unlock !== undefined)
      try {
        return await work()
      } finally {
        unlock()
      }
    if (tries === 0)
      process.stderr.write(`waiting for another command that works on ${folder} to end, or to be ended\n`)
    await sleep(LOOK_MS)
  }
}

/** Gives what ends the lock. Undefined: another has it. */
export async function tryLock(path: string): Promise<(() => void) | undefined> {
  if (process.platform !== 'linux') return () => {}
  const hash = createHash('sha256').update(withoutLinks(resolve(path)))
  const lock = createServer((socket) => socket.destroy()).listen(`\0alopex ${hash.digest('hex')}`)
  try {
    await once(lock, 'listening')
    return () => void lock.close()
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'EADDRINUSE') throw error
    return undefined
  }
}

/** Also of a folder that is not there yet. */
export const withoutLinks = (path: string): string =>
  existsSync(path) ? realpathSync(path) : join(withoutLinks(dirname(path)), basename(path))
