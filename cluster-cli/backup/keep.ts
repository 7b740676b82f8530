/**
 * `backup --keep`: older backups of one source go, and then what nobody needs. Other servers may use the folder, also at this
 * very moment: nothing of theirs is counted or removed.
 */
import { timestamp } from '../../storage/keys/brand.ts'
import { millisecondsOf } from '../../storage/keys/clock.ts'
import type { Archive } from './archive.ts'
import { forgetChanges, lastMoment } from './changes.ts'
import { inTrueOrder, type Listed, readSources } from './sources.ts'

/** So far the changes of a running `backup --follow` may be behind. */
const LAG_MS = 60_000

/**
 * Keeps `count` backups of the source of the backup `name`, that one among them. Answers how many went.
 * `before`: the names that there were when it began. Only those may go, or two commands at once would remove each other's.
 */
export async function keepNewest(
  archive: Archive,
  name: string,
  before: readonly string[],
  count: number,
  warn: (line: string) => void,
): Promise<number> {
  const { sources, unreadable } = await readSources(archive)
  const own = inTrueOrder(sources.find((source) => source.some((each) => each.name === name)) ?? [])
  const others = own.filter((each) => before.includes(each.name) && each.name !== name)
  const older = others.slice(0, Math.max(0, others.length - (count - 1)))
  const kept = own.filter((each) => !older.includes(each))
  const gone: Listed[] = []
  for (const listed of older) {
    if (await isFollowed(archive, listed, older, kept[0]!))
      warn(`backup ${listed.name} stays: the changes of backup --follow go on from it, into the time of those kept`)
    else gone.push(listed)
  }
  for (const each of gone) await archive.remove(each.name)
  for (const message of unreadable) warn(`${message}. No room is given back until that file is taken away`)
  if (unreadable.length > 0) return gone.length
  await archive.sweep(gone.flatMap(({ backup }) => backup.files))
  await forgetChanges(archive)
  return gone.length
}

/**
 * It is the last of its node among the older ones, and that node's changes reach into the time of the backups that are kept. A later
 * backup of the node stands in for it only as the oldest of those: otherwise the time before that one would be lost.
 */
async function isFollowed(
  archive: Archive,
  listed: Listed,
  older: readonly Listed[],
  oldestKept: Listed,
): Promise<boolean> {
  const { store } = listed.backup
  if (older.findLast(({ backup }) => backup.store === store) !== listed) return false
  if (oldestKept.backup.store === store) return false
  const last = await lastMoment(archive.folder, store)
  return last !== undefined && millisecondsOf(last) + LAG_MS >= millisecondsOf(timestamp(oldestKept.backup.after ?? 0))
}
