/**
 * A write-ahead log that is deleted or replaced under the server goes on taking commits, which no start would find. They are still in
 * memory: written out at once they are safe, and a new log begins. Where the whole folder was moved, deleted or replaced that fails, and
 * writing ends.
 */

import { readdir, stat } from 'node:fs/promises'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { EngineError } from '../../storage/engine/engine.ts'
import { isLogFile } from '../../storage/engine/missing-files.ts'
import type { RocksEngine } from '../../storage/engine/rocksdb.ts'
import type { Log } from './log.ts'

const LOOK_MS = 1000

/** Until the store is closed. */
export async function watchLogFile(engine: RocksEngine, folder: string, log: Log): Promise<void> {
  let lost = 0
  for (let known: LogFile | undefined; ; await sleep(LOOK_MS, undefined, { ref: false })) {
    try {
      // Throws once it is closed.
      const isInPlace = engine.isInPlace()
      const now = isInPlace ? await newestLog(folder) : undefined
      if (now !== undefined && now.number !== known?.number) known = now
      lost = now !== undefined && now.inode === known?.inode ? 0 : lost + 1
      // One look may fall between an old log and the next.
      if (lost < 2) continue
      if (lost === 2)
        log.error(
          isInPlace
            ? `the write-ahead log in ${folder} was deleted or replaced: writing out its commits`
            : `the folder ${folder} was moved, deleted or replaced while its store was open: writing to it ends`,
        )
      await engine.flush()
    } catch (error) {
      if (error instanceof EngineError && error.reason === 'closed') return
      log.debug(`could not look after the write-ahead log: ${(error as Error).message}`)
    }
  }
}

interface LogFile {
  readonly number: number
  readonly inode: number
}

async function newestLog(folder: string): Promise<LogFile | undefined> {
  const numberOf = (name: string): number => Number.parseInt(name, 10)
  try {
    const [name] = (await readdir(folder)).filter(isLogFile).sort((a, b) => numberOf(b) - numberOf(a))
    return name === undefined ? undefined : { number: numberOf(name), inode: (await stat(join(folder, name))).ino }
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return undefined
    throw error
  }
}
