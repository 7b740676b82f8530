/**
 * A copy of a data folder has its original's name, and from then on a history of its own. So that their backups are not mixed, each
 * backup, and each connection that follows changes, leaves a mark in the folder: a copy has those from before it was made, and no others.
 *
 *     backup-marks       a line for each: a random name, and the store's time at which that run of the server began
 */
import { randomBytes } from 'node:crypto'
import { appendFile, readFile } from 'node:fs/promises'
import { dirname } from 'node:path'
import type { Mark, Marks } from '../sql/session/backups.ts'
import { fileErrorWords } from '../sql/types/file-error.ts'
import { syncPath } from '../storage/engine/sync-path.ts'
import { endOfMillisecond } from '../storage/keys/clock.ts'
import type { Kv } from '../storage/kv/kv.ts'

export const MARKS_FILE = 'backup-marks'

export class BackupMarks implements Marks {
  readonly #file: string
  readonly #began: number

  /** Once for each run, as the store opens. */
  constructor(file: string, kv: Kv) {
    this.#file = file
    // The clock may have been set back.
    this.#began = Math.max(kv.now(), endOfMillisecond(Date.now()), kv.changesGivenUpTo())
  }

  async add(): Promise<string | undefined> {
    const name = randomBytes(8).toString('hex')
    try {
      // The line before may be torn.
      await appendFile(this.#file, `\n${name} ${this.#began};`, { mode: 0o600, flush: true })
      await syncPath(dirname(this.#file))
      return name
    } catch (error) {
      if (fileErrorWords(error)[0] !== '53100') throw error
      return undefined
    }
  }

  async all(): Promise<Mark[]> {
    const text = await readFile(this.#file, 'utf8').catch((error: NodeJS.ErrnoException) => {
      if (error.code === 'ENOENT') return ''
      throw error
    })
    let [began, ended] = [this.#began, Number.POSITIVE_INFINITY]
    return [...text.matchAll(/^([0-9a-f]{16}) (\d+);$/gm)].reverse().map(([, name, since]) => {
      if (Number(since) !== began) [began, ended] = [Number(since), began]
      return { name: name!, ended }
    })
  }
}
