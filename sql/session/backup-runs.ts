/**
 * A copy of a data folder has its original's name, and from then on a history of its own. So that their backups are not mixed, a folder
 * notes each run of a server that was backed up or followed; a copy has the runs before it was made, and none of the later ones.
 *
 *     backup-runs        a line for each: a random name, and the store's time at which it began
 */
import { randomBytes } from 'node:crypto'
import { appendFile, readFile } from 'node:fs/promises'
import { dirname } from 'node:path'
import { syncPath } from '../../storage/engine/sync-path.ts'
import { endOfMillisecond } from '../../storage/keys/clock.ts'
import type { Kv } from '../../storage/kv/kv.ts'
import { fileErrorWords } from '../types/file-error.ts'

export const RUNS_FILE = 'backup-runs'

export interface Run {
  readonly name: string
  /** No earlier run of this folder has come further. */
  readonly began: number
}

export const beginRun = (kv: Kv): Run => ({
  name: randomBytes(8).toString('hex'),
  began: Math.max(kv.now(), endOfMillisecond(Date.now())),
})

/** The runs before this one, oldest first. `isNoted` is false on a full disk: later runs will not know of this one. */
export async function noteRun(file: string, run: Run): Promise<{ earlier: readonly Run[]; isNoted: boolean }> {
  const text = await readFile(file, 'utf8').catch((error: NodeJS.ErrnoException) => {
    if (error.code === 'ENOENT') return ''
    throw error
  })
  // Two sessions may have noted one run at once, and a line may be torn.
  const noted = new Map(text.matchAll(/^([0-9a-f]{16}) (\d+);$/gm).map(([, name, began]) => [name!, Number(began)]))
  const wasNoted = noted.delete(run.name)
  const earlier = Array.from(noted, ([name, began]) => ({ name, began }))
  try {
    if (!wasNoted) {
      await appendFile(file, `\n${run.name} ${run.began};`, { mode: 0o600, flush: true })
      await syncPath(dirname(file))
    }
    return { earlier, isNoted: true }
  } catch (error) {
    if (fileErrorWords(error)[0] !== '53100') throw error
    return { earlier, isNoted: false }
  }
}
