/**
 * A store as it was at a moment: the newest backup from before, and on top of it what was committed up to then. A version names its
 * commit's moment, so a transaction is there as a whole or not at all.
 */
import { type Progress, QUIET } from '../../server/transfer/progress.ts'
import { forEachOperation, splitStored } from '../../storage/engine/batch.ts'
import { COLUMN_FAMILIES } from '../../storage/engine/engine.ts'
import { openRocksEngine } from '../../storage/engine/rocksdb.ts'
import { type Timestamp, timestamp } from '../../storage/keys/brand.ts'
import { millisecondsOf, systemClock } from '../../storage/keys/clock.ts'
import { finishCommits } from '../../storage/kv/cuts.ts'
import { type Archive, BackupError } from './archive.ts'
import { changesAfter, type Frame, reachOf } from './changes.ts'
import { type Base, locate } from './locate.ts'
import { readMoment, showTime } from './moment.ts'
import { type Checked, restoreBackup } from './restore.ts'
import { byName, readSources } from './sources.ts'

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
  const time = readMoment(text)
  const { name, after, store, until } = await wayTo(archive, time)
  const checked = await restoreBackup(archive, name, data, progress, (folder) =>
    replay(changesAfter(archive.folder, store, after, until), until, folder, progress),
  )
  return { ...checked, at: showTime(time) }
}

/** From the newest backup whose changes reach the time: another node's or server's may have none. */
async function wayTo(archive: Archive, time: number): Promise<Base & { readonly until: Timestamp }> {
  let refusal: BackupError | undefined
  for await (const base of newestBefore(archive, time)) {
    const { name, after, store } = base
    try {
      const until = await locate(
        changesAfter(archive.folder, store, after, timestamp(Number.MAX_SAFE_INTEGER)),
        base,
        time,
      )
      if (until === base.upTo && (await reachOf(archive.folder, store, after, until)) < until)
        throw new BackupError(`the changes end within the backup ${name}. That backup alone: restore -b ${name}`)
      return { ...base, until }
    } catch (error) {
      if (!(error instanceof BackupError)) throw error
      refusal = refusal === undefined ? error : new BackupError(`${refusal.message}\n${error.message}`)
    }
  }
  throw refusal
}

/** One of each store, newest first; at least one. */
async function* newestBefore(archive: Archive, time: number): AsyncGenerator<Base> {
  const { sources, unreadable } = await readSources(archive)
  const stores = new Set<string>()
  let oldest: number | undefined
  for (const { name, backup } of sources.flat().sort(byName).reverse()) {
    const { after, upTo, store } = backup
    if (after === undefined || upTo === undefined || stores.has(store)) continue
    oldest = backup.readyMs ?? millisecondsOf(timestamp(upTo))
    if (oldest > time) continue
    stores.add(store)
    yield { name, store, after: timestamp(after), upTo: timestamp(upTo) }
  }
  if (stores.size > 0) return
  throw new BackupError(
    unreadable[0] ??
      (oldest === undefined
        ? `there is no backup in ${archive.folder} that changes could follow`
        : `${showTime(time)} is before the first backup, which holds the store as it was at ${showTime(oldest)}`),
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
    // Afterwards, what the backup holds of a commit would be taken back though the changes have all of it.
    await finishCommits(engine, systemClock)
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
