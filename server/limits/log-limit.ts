/**
 * `max_wal_size`. The store's write-ahead log holds what is in memory and in no data file yet; a start after a crash reads all of it.
 * The store bounds it by itself. For a lower bound, memory is written out as soon as the log has grown past that.
 */

import { readdirSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { type Engine, EngineError } from '../../storage/engine/engine.ts'
import { isLogFile } from '../../storage/engine/missing-files.ts'
import type { Log } from '../monitoring/log.ts'

/** As storage/engine/native/store.cc has it. */
const OWN_LIMIT_MB = 256
const LOOK_MS = 500

export async function limitLog(engine: Engine, folder: string, megabytes: number, log: Log): Promise<void> {
  for (let told: string | undefined; megabytes < OWN_LIMIT_MB;) {
    await sleep(LOOK_MS, undefined, { ref: false })
    try {
      if (logBytes(folder) > megabytes * 2 ** 20) await engine.flush()
    } catch (error) {
      if (error instanceof EngineError && error.reason === 'closed') return
      const { message } = error as Error
      if (message !== told) log.warn(`could not keep the log within max_wal_size: ${message}`)
      told = message
    }
  }
}

const logBytes = (folder: string): number =>
  readdirSync(folder)
    .filter(isLogFile)
    .reduce((sum, name) => sum + (statSync(join(folder, name), { throwIfNoEntry: false })?.size ?? 0), 0)
