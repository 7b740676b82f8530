/**
 * A store as it was at a moment: the newest sound backup from before, and on top of it what was committed up to then. A version names its
 * commit's moment, so a transaction is there as a whole or not at all.
 *
 * Servers whose changes were kept one after the other, as before and after a restore, are one history, and the time chooses among them.
 * Of those that were followed side by side the user has to name one: the one that is meant may be just the one whose changes end early.
 */
import { type Progress, QUIET } from '../../server/transfer/progress.ts'
import { forEachOperation, splitStored } from '../../storage/engine/batch.ts'
import { COLUMN_FAMILIES } from '../../storage/engine/engine.ts'
import { openRocksEngine } from '../../storage/engine/rocksdb.ts'
import { type Timestamp, timestamp } from '../../storage/keys/brand.ts'
import { millisecondsOf, systemClock } from '../../storage/keys/clock.ts'
import { finishCommits } from '../../storage/kv/cuts.ts'
import { restoreFormer } from '../../storage/kv/former-state.ts'
import { type Archive, BackupError, LostFileError } from './archive.ts'
import { changesAfter, type Frame, followedPeriod, hadWrongClock, type Period, reachOf } from './changes.ts'
import { type Base, type Doubt, locate } from './locate.ts'
import { readMoment, showTime } from './moment.ts'
import { type Checked, restoreBackup } from './restore.ts'
import { byName, type Listed, ofMixedFolder, readSources, type Sources, showSource } from './sources.ts'

export interface Restored extends Checked {
  /** As PostgreSQL writes it, in the zone of this machine. */
  readonly at: string
}

export interface Choosing {
  /** The name of any backup of the server that is meant. */
  readonly backup?: string | undefined
  /** Told before anything is written whose backup is taken, if none was named and the folder has others'; and of each damaged one. */
  readonly warn?: (line: string) => void
}

/** `text`: as PostgreSQL reads it. */
export async function restoreAt(
  archive: Archive,
  text: string,
  data: string,
  progress: Progress = QUIET,
  { backup, warn }: Choosing = {},
): Promise<Restored> {
  const time = readMoment(text)
  const { sources, unreadable } = await readSources(archive)
  const sourceOf = (name: string) => sources.filter((source) => source.some((each) => each.name === name))
  const among = backup === undefined ? sources : sourceOf((await archive.read(backup)).name)
  let way = await wayTo(archive, { sources: among, unreadable }, time)
  let usable = sourceOf(way.name)[0]!
  if (backup === undefined && sources.length > 1) {
    await refuseRivals(archive, usable, sources)
    const mixed = await ofMixedFolder(archive, way.name)
    if (mixed !== undefined) warn?.(mixed)
  }
  for (;;) {
    const { name, after, store, until } = way
    try {
      const checked = await restoreBackup(archive, name, data, progress, (folder) =>
        replay(changesAfter(archive.folder, store, after, until), until, folder, progress),
      )
      return { ...checked, at: showTime(time) }
    } catch (error) {
      if (!(error instanceof LostFileError)) throw error
      const damage = `backup ${name}: ${error.message}`
      usable = usable.filter((each) => each.backup.files.every(({ sha256 }) => sha256 !== error.sha256))
      way = await wayTo(archive, { sources: [usable], unreadable: ['no older backup can take its place'] }, time).catch(
        (refusal: unknown) => {
          throw refusal instanceof BackupError ? new BackupError(`${damage}\n${refusal.message}`) : refusal
        },
      )
      progress.end()
      warn?.(`${damage}. Starting from backup ${way.name} instead`)
    }
  }
}

/** From the newest backup whose changes reach the time: another node's or server's may have none. */
async function wayTo(archive: Archive, among: Sources, time: number): Promise<Base & { readonly until: Timestamp }> {
  let refusal: BackupError | undefined
  for (const base of newestBefore(archive, among, time)) {
    const { name, after, store } = base
    try {
      const until = await locate(
        changesAfter(archive.folder, store, after, timestamp(Number.MAX_SAFE_INTEGER)),
        base,
        time,
        doubtAmong(archive, among, store),
      )
      if (until === base.upTo && (await reachOf(archive.folder, store, after, until)) < until)
        throw new BackupError(`the changes end within the backup ${name}. That backup alone: restore -b ${name}`)
      return { ...base, until }
    } catch (error) {
      if (!(error instanceof BackupError)) throw error
      refusal = refusal === undefined ? error : new BackupError(`${refusal.message}\n${error.message}`)
    }
  }
  const later = among.sources
    .flat()
    .flatMap((each) => readyAt(each) ?? [])
    .filter((ready) => ready > time)
  if (later.length === 0) throw refusal
  throw new BackupError(
    `${refusal!.message}\nThe next backup holds the store as it was at ${showTime(Math.min(...later))}`,
  )
}

/** undefined: no changes can follow it. */
const readyAt = ({ backup: { upTo, readyMs } }: Listed): number | undefined =>
  upTo === undefined ? undefined : (readyMs ?? millisecondsOf(timestamp(upTo)))

/** By the changes of the other nodes of this store's cluster. */
const doubtAmong =
  (archive: Archive, { sources }: Sources, store: string): Doubt =>
  async (after, upTo) => {
    const source = sources.find((each) => each.some(({ backup }) => backup.store === store))!
    for (const other of new Set(source.map(({ backup }) => backup.store)))
      if (other !== store && (await hadWrongClock(archive.folder, other, after, upTo))) return true
    return false
  }

/** One of each store, newest first; at least one. */
function* newestBefore(archive: Archive, { sources, unreadable }: Sources, time: number): Generator<Base> {
  const stores = new Set<string>()
  let oldest: number | undefined
  for (const listed of sources.flat().sort(byName).reverse()) {
    const { name, backup } = listed
    const { after, upTo, store } = backup
    if (after === undefined || upTo === undefined || stores.has(store)) continue
    oldest = readyAt(listed)!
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

/** Throws if another server's changes were kept at the same time as the chosen one's. */
async function refuseRivals(archive: Archive, chosen: readonly Listed[], sources: Sources['sources']): Promise<void> {
  const own = await periodsOf(archive, chosen)
  const overlaps = ({ fromMs, toMs }: Period) => own.some((each) => each.fromMs <= toMs && fromMs <= each.toMs)
  const choices: string[] = []
  for (const source of sources) {
    const periods = source === chosen ? own : await periodsOf(archive, source)
    if (source !== chosen && !periods.some(overlaps)) continue
    const until = showTime(Math.max(...periods.map(({ toMs }) => toMs)))
    choices.push(`  -b ${source.at(-1)!.name}  for ${showSource(source)}, followed until ${until}`)
  }
  if (choices.length > 1)
    throw new BackupError(
      `${archive.folder} holds the changes of several servers. Nothing was restored; say which is meant, by adding\n${choices.join('\n')}`,
    )
}

async function periodsOf(archive: Archive, source: readonly Listed[]): Promise<Period[]> {
  const stores = [...new Set(source.map(({ backup }) => backup.store))]
  const periods = await Promise.all(stores.map((store) => followedPeriod(archive.folder, store)))
  return periods.filter((period) => period !== undefined)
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
    batch.clear()
    restoreFormer(batch, engine, until)
    if (batch.count > 0) await engine.write(batch, 'buffered')
    await engine.flush()
  } finally {
    await engine.close()
  }
}
