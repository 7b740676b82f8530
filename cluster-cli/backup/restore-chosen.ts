/** A restore as the command line chooses it, for one server or for the first node of a cluster. */
import { withProgress } from '../../server/transfer/progress.ts'
import { explained, size } from '../printing.ts'
import type { Archive } from './archive.ts'
import { restoreBackup } from './restore.ts'
import { ofLacking, type Warn, warnOfFolder, warnOfLaterChanges } from './warnings.ts'

/** Neither: the newest backup. */
export interface Choice {
  readonly backup?: string | undefined
  readonly at?: string | undefined
}

/** Gives a sentence that says what `data` holds now. */
export async function restoreChosen(archive: Archive, data: string, choice: Choice, warn: Warn): Promise<string> {
  const { backup, at: moment } = choice
  if (moment !== undefined) {
    const { restoreAt } = await import('./restore-at.ts')
    const { name, at } = await withProgress((progress) => restoreAt(archive, moment, data, progress, { backup, warn }))
    return `${data} is as the store was at ${at} (backup ${name}, and the changes after it).`
  }
  const chosen = await archive.read(backup)
  if (backup === undefined) await warnOfFolder(archive, chosen.name, warn)
  if (chosen.backup.mayLackCommits === true) warn(`${ofLacking(chosen.name)}. An older one may have more: list, and -b`)
  const { name, bytes } = await withProgress((progress) => restoreBackup(archive, backup, data, progress))
  if (backup === undefined)
    await warnOfLaterChanges(archive, name, warn).catch((error: unknown) => warn(explained(error)))
  return `backup ${name} (${size(bytes)}) is in ${data}.`
}
