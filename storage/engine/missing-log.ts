/**
 * RocksDB opens a store without its write-ahead log and says nothing, and files named `*.log` invite whoever tidies up. Only a
 * checkpoint rightly has none. It has one OPTIONS file; the second is written when it has been opened, after its first log.
 */
import { readdirSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { EngineError } from './engine.ts'

const CONSENT = '000000.log'

/** Once the store is open: it holds for one loss. */
export const forgetConsent = (folder: string): void => rmSync(join(folder, CONSENT), { force: true })

export function checkLogIsThere(folder: string): void {
  const names = readdirSync(folder)
  const wasOpened = names.includes('CURRENT') && names.filter((name) => /^OPTIONS-\d+$/.test(name)).length > 1
  if (!wasOpened || names.some((name) => /^\d+\.log$/.test(name))) return
  throw new EngineError(
    'corruption',
    `its write-ahead log (a file like 000012.log) is missing, with the last commits. Put it back, or restore a backup. To go on without those commits, create the empty file ${join(folder, CONSENT)}`,
  )
}
