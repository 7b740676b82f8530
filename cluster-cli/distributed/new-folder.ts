/** A command that is refused leaves no empty folder behind. */
import { mkdirSync, readdirSync, rmdirSync } from 'node:fs'
import { dirname, resolve } from 'node:path'

/** Makes the folder and those above it. Where the work fails, the ones that were made go again unless something is in them. */
export async function inNewFolder<T>(folder: string, work: () => Promise<T>): Promise<T> {
  const topmost = mkdirSync(resolve(folder), { recursive: true, mode: 0o700 })
  try {
    return await work()
  } catch (error) {
    const isMade = (path: string): boolean => topmost !== undefined && path.length >= topmost.length
    for (let path = resolve(folder); isMade(path) && readdirSync(path).length === 0; path = dirname(path))
      rmdirSync(path)
    throw error
  }
}
