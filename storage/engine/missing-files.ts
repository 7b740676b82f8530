/**
 * Files whose absence RocksDB takes lightly. Without CURRENT it begins a new store, and deletes the old one's data files. Without the
 * write-ahead log it opens and says nothing, and files named `*.log` invite whoever tidies up. With an older MANIFEST it deletes the
 * newer data files (native/folder.h).
 */
import { existsSync, readdirSync, readFileSync, rmSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { EngineError } from './engine.ts'

const CONSENT = '000000.log'
/** In a restore's target: where the store is put together, before the process's number. */
export const RESTORING = '.restoring-'

/** Once the store is open: it holds for one loss. */
export const forgetConsent = (folder: string): void => rmSync(join(folder, CONSENT), { force: true })

export const isLogFile = (name: string): boolean => /^\d+\.log$/.test(name)

export function checkNothingIsMissing(folder: string): void {
  const names = readdirSync(folder)
  if (existsSync(join(folder, 'CURRENT'))) {
    checkLogIsThere(folder, names)
    checkManifestIsNewest(folder, names)
  } else if (names.some((name) => name.startsWith(RESTORING)))
    throw new EngineError('corruption', 'a restore into it has not finished. Wait for that, or run it again')
  else if (names.some((name) => /^\d+\.sst$/.test(name) || isLogFile(name)))
    throw new EngineError(
      'corruption',
      'it has data files, and no file CURRENT. Put that back (one line: the name of the newest MANIFEST file), or restore a backup',
    )
}

/** Only a checkpoint rightly has none. It has one OPTIONS file; the second is written when it has been opened, after its first log. */
function checkLogIsThere(folder: string, names: readonly string[]): void {
  const wasOpened = names.filter((name) => /^OPTIONS-\d+$/.test(name)).length > 1
  if (!wasOpened || names.some(isLogFile)) return
  throw new EngineError(
    'corruption',
    `its write-ahead log (a file like 000012.log) is missing, with the last commits. Put it back, or restore a backup. To go on without those commits, create the empty file ${join(folder, CONSENT)}`,
  )
}

/** What is wrong with CURRENT, or that its MANIFEST is gone, RocksDB says. */
function checkManifestIsNewest(folder: string, names: readonly string[]): void {
  const [manifest, own] = /^MANIFEST-(\d+)/.exec(readFileSync(join(folder, 'CURRENT'), 'latin1')) ?? []
  const size = manifest === undefined ? undefined : statSync(join(folder, manifest), { throwIfNoEntry: false })?.size
  if (size === undefined) return
  for (const name of names) {
    const [, number, bytes] = /^synced-(\d+)-(\d+)$/.exec(name) ?? []
    if (Number(number) > Number(own) || (number === own && Number(bytes) > size))
      throw new EngineError(
        'corruption',
        `its list of data files (${manifest}) is cut short, or from an older copy. Put the newest back with its CURRENT, or restore into an empty folder. To go on with this one, which deletes all newer data, remove ${join(folder, name)}`,
      )
  }
}
