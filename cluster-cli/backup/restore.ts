/**
 * From a backup to a data folder that a server opens. It is put together in a folder inside of the target, which may be a mount point
 * or a link, and no server starts there meanwhile. The files move up when all are on the disk: a restore that fails leaves its target as it was.
 */

import { existsSync } from 'node:fs'
import { chmod, mkdir, readdir, rename, rm, rmdir, stat, statfs } from 'node:fs/promises'
import { basename, dirname, join, resolve } from 'node:path'
import { systemFileOf } from '../../server/config/config.ts'
import { alterSetting } from '../../server/config/system-file.ts'
import { counting, type Progress, QUIET } from '../../server/transfer/progress.ts'
import { REST_FILE } from '../../sql/session/rest-of-backup.ts'
import { HOLD_SAGAS_BEFORE } from '../../sql/session/settings/cluster.ts'
import { RESTORING } from '../../storage/engine/missing-files.ts'
import { syncPath } from '../../storage/engine/sync-path.ts'
import { type Timestamp, timestamp } from '../../storage/keys/brand.ts'
import { type Archive, BackupError, writeWhole } from './archive.ts'
import { changesAfter, lastMoment } from './changes.ts'
import { endOf } from './locate.ts'

/** Without it RocksDB sees no store. */
const LAST_FILE = 'CURRENT'

export interface Checked {
  readonly name: string
  readonly files: number
  readonly bytes: number
}

/** Reads everything again. Throws at the first file that is missing or damaged. `reach`: where the changes after it end, if there are any. */
export async function verifyBackup(
  archive: Archive,
  name: string | undefined,
  progress: Progress = QUIET,
): Promise<Verified> {
  const found = await archive.read(name)
  let bytes = 0
  progress.begin(
    'verifying',
    found.backup.files.reduce((sum, file) => sum + file.bytes, 0),
  )
  for (const file of found.backup.files)
    for await (const piece of counting(archive.contents(file), progress)) bytes += piece.length
  // The changes that follow it are checked as they are read.
  const { store, after } = found.backup
  const from = after === undefined ? undefined : timestamp(after)
  // First, since more may be coming.
  const last = from && (await lastMoment(archive.folder, store))
  const end =
    from === undefined
      ? undefined
      : await endOf(changesAfter(archive.folder, store, from, timestamp(Number.MAX_SAFE_INTEGER)), from)
  const hasGap = last !== undefined && last > (end?.upTo ?? from!)
  const gap = hasGap ? await kindOfGap(archive, store, end?.upTo ?? from!) : undefined
  return { name: found.name, files: found.backup.files.length, bytes, reach: end?.upTo, reachMs: end?.toMs, gap }
}

/** After a break, following begins with a new backup. Without one, files have gone missing. */
async function kindOfGap(archive: Archive, store: string, reach: Timestamp): Promise<Gap> {
  const backups = await archive.all()
  return backups.some((backup) => backup.store === store && (backup.after ?? 0) > reach) ? 'break' : 'loss'
}

type Gap = 'break' | 'loss'

interface Verified extends Checked {
  readonly reach: Timestamp | undefined
  readonly reachMs: number | undefined
  /** There are later changes than those that it reaches. */
  readonly gap: Gap | undefined
}

/** `finish`: what else is done in the folder before it is moved to its place. */
export async function restoreBackup(
  archive: Archive,
  name: string | undefined,
  data: string,
  progress: Progress = QUIET,
  finish?: (folder: string) => Promise<void>,
): Promise<Checked> {
  const found = await archive.read(name)
  const bytes = found.backup.files.reduce((sum, file) => sum + file.bytes, 0)
  await putTogether(data, async (coming) => {
    const parent = dirname(coming)
    const { bavail, bsize } = await statfs(parent)
    if (bavail * bsize < bytes)
      throw new BackupError(`${parent} has room for ${bavail * bsize} bytes, and the backup has ${bytes}`)
    progress.begin('restoring', bytes)
    const rest = found.backup.files.find((file) => file.name === REST_FILE)
    for (const file of found.backup.files.filter((each) => each !== rest)) {
      if (basename(file.name) !== file.name)
        throw new BackupError(`the backup names a file outside of it: ${file.name}`)
      await writeWhole(join(coming, file.name), counting(archive.contents(file), progress))
    }
    if (rest !== undefined)
      await (await import('./rest.ts')).addRest(coming, counting(archive.contents(rest), progress))
    await finish?.(coming)
    alterSetting(systemFileOf(coming), HOLD_SAGAS_BEFORE, new Date().toISOString())
  })
  return { name: found.name, files: found.backup.files.length, bytes }
}

/** `fill` makes a store in an empty folder, which then becomes `data`. */
export async function putTogether(data: string, fill: (coming: string) => Promise<void>): Promise<void> {
  const target = resolve(data)
  const there = await entriesOf(target)
  if (there?.some((entry) => entry !== 'lost+found' && !isAbandoned(entry)) === true)
    throw new BackupError(`${target} is not empty: restore into a new folder, or take that one away first`)
  const coming = join(target, `${RESTORING}${process.pid}`)
  const abandoned = there?.filter(isAbandoned) ?? []
  await mkdir(target, { recursive: true })
  try {
    for (const entry of abandoned) await rm(join(target, entry), { recursive: true })
    await mkdir(coming, { mode: 0o700 })
    await fill(coming)
    await moveEntries(coming, target)
    await syncPath(target)
    if (there === undefined) await syncPath(dirname(target))
  } catch (error) {
    await rm(coming, { recursive: true, force: true })
    if (there === undefined && (await readdir(target)).length === 0) await rmdir(target)
    throw error
  }
}

/** What a restore that was killed has left. */
function isAbandoned(entry: string): boolean {
  const pid = entry.startsWith(RESTORING) ? Number(entry.slice(RESTORING.length)) : 0
  if (!Number.isInteger(pid) || pid <= 0) return false
  // In a container each run may have the same number.
  return pid === process.pid || !existsSync(`/proc/${pid}`)
}

async function moveEntries(from: string, to: string): Promise<void> {
  if (existsSync(join(to, LAST_FILE))) throw new BackupError(`${to} has got another store meanwhile, which stays`)
  if ((await stat(to)).uid === process.getuid?.()) await chmod(to, 0o700)
  for (const entry of await readdir(from)) if (entry !== LAST_FILE) await rename(join(from, entry), join(to, entry))
  await syncPath(to)
  for (const entry of await readdir(from)) await rename(join(from, entry), join(to, entry))
  await rm(from, { recursive: true })
}

/** undefined: there is no such folder. */
async function entriesOf(path: string): Promise<string[] | undefined> {
  try {
    return await readdir(path)
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException
    if (code === 'ENOENT') return undefined
    if (code === 'ENOTDIR') throw new BackupError(`${path} is a file`)
    throw error
  }
}
