/**
 * A store as it was at a moment: the newest backup from before, and on top of it what was committed up to then. A version names its
 * commit's moment, so a transaction is there as a whole or not at all.
 */
import { type Progress, QUIET } from '../../server/transfer/progress.ts'
import { forEachOperation, splitStored } from '../../storage/engine/batch.ts'
import { COLUMN_FAMILIES } from '../../storage/engine/engine.ts'
import { openRocksEngine } from '../../storage/engine/rocksdb.ts'
import { type Timestamp, timestamp } from '../../storage/keys/brand.ts'
import { endOfMillisecond } from '../../storage/keys/clock.ts'
import { type Archive, type Backup, BackupError } from './archive.ts'
import { changesAfter, type Frame, reachOf } from './changes.ts'
import { readMoment, showMoment } from './moment.ts'
import { type Checked, restoreBackup } from './restore.ts'

export interface Restored extends Checked {
  /** As PostgreSQL writes it, in the zone of this machine. */
  readonly at: string
}

/** `text`: as PostgreSQL reads it. */
export async function restoreAt(
  archive: Archive,
  text: string,
  data: string,
  progress: Progress = QUIET,
): Promise<Restored> {
  const until = endOfMillisecond(readMoment(text))
  const { name, after, store } = await newestBefore(archive, until)
  const reached = await reachOf(archive.folder, store, after, until)
  if (reached === after)
    throw new BackupError(
      `there are no changes after the backup ${name}: alopex-cli backup --follow keeps them. That backup alone: restore -b ${name}`,
    )
  if (reached < until)
    throw new BackupError(
      `${showMoment(until)} is later than the last change that was kept: after the backup ${name} they go until ${showMoment(reached)}`,
    )
  const checked = await restoreBackup(archive, name, data, progress, (folder) =>
    replay(changesAfter(archive.folder, store, after, until), until, folder, progress),
  )
  return { ...checked, at: showMoment(until) }
}

interface Base {
  readonly name: string
  readonly store: string
  readonly after: Timestamp
}

async function newestBefore(archive: Archive, until: Timestamp): Promise<Base> {
  let oldest: Backup | undefined
  for (const each of (await archive.names()).toReversed()) {
    const { name, backup } = await archive.read(each)
    const { after, upTo, store } = backup
    if (after === undefined || upTo === undefined) continue
    if (upTo <= until) return { name, store, after: timestamp(after) }
    oldest = backup
  }
  throw new BackupError(
    oldest === undefined
      ? `there is no backup in ${archive.folder} that changes could follow`
      : `${showMoment(until)} is before the first backup, which holds the store as it was at ${showMoment(timestamp(oldest.upTo!))}`,
  )
}

async function replay(
  frames: AsyncIterable<Frame>,
  until: Timestamp,
  folder: string,
  progress: Progress,
): Promise<void> {
  progress.begin('replaying changes')
  const engine = openRocksEngine({ path: folder })
  try {
    const batch = engine.createBatch()
    for await (const frame of frames) {
      batch.clear()
      const changes = await frame.batch()
      progress.add(changes.length)
      forEachOperation(changes, (operation) => {
        if (operation.kind !== 'put') throw new BackupError('the changes hold what is no change')
        const { family, key, value } = operation
        if (family !== 0) {
          batch.putRaw(COLUMN_FAMILIES[family]!, key, value)
          return
        }
        const { user, timestamp: at } = splitStored(key)
        if (at > until) return
        if (value.length === 0) batch.remove(user, timestamp(at))
        else batch.put(user, timestamp(at), value)
      })
      if (batch.count > 0) await engine.write(batch, 'buffered')
    }
    await engine.flush()
  } finally {
    await engine.close()
  }
}
