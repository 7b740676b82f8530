/**
 * Commands that start or stop the nodes of a folder take turns. The lock is a name among Linux's abstract sockets: it ends with its
 * process, however that ends, and needs no room on a disk that may be full.
 */
import { createHash } from 'node:crypto'
import { once } from 'node:events'
import { existsSync, realpathSync } from 'node:fs'
import { createServer, type Server } from 'node:net'
import { basename, dirname, join, resolve } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'

const LOOK_MS = 100

export async function inTurn<T>(folder: string, work: () => Promise<T>): Promise<T> {
  const lock = process.platform === 'linux' ? await takeLock(folder) : undefined
  try {
    return await work()
  } finally {
    lock?.close()
  }
}

async function takeLock(folder: string): Promise<Server> {
  const hash = createHash('sha256').update(withoutLinks(resolve(folder)))
  const name = `\0alopex-cluster ${hash.digest('hex')}`
  for (let tries = 0; ; tries++) {
    const lock = createServer((socket) => socket.destroy()).listen(name)
    try {
      await once(lock, 'listening')
      return lock
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'EADDRINUSE') throw error
    }
    if (tries === 0) process.stderr.write(`alopex-cluster: waiting for another command that works on ${folder}\n`)
    await sleep(LOOK_MS)
  }
}

/** Also of a folder that is not there yet. */
export const withoutLinks = (path: string): string =>
  existsSync(path) ? realpathSync(path) : join(withoutLinks(dirname(path)), basename(path))
