/** What whoever takes or restores a backup must be told: that it may not hold what they expect. */
import type { Archive } from './archive.ts'
import { followedPeriod } from './changes.ts'
import { ofMixedFolder, ofWrongDate } from './sources.ts'

export type Warn = (line: string) => void

export const ofLacking = (name: string): string =>
  `backup ${name} may lack commits: it is of a replica that could not catch up with its primary, or of a primary that was replaced`

export async function warnOfFolder(archive: Archive, name: string, warn: Warn): Promise<void> {
  for (const line of [await ofMixedFolder(archive, name), await ofWrongDate(archive)])
    if (line !== undefined) warn(line)
}

export async function warnOfLaterChanges(archive: Archive, name: string, warn: Warn): Promise<void> {
  const { store, taken } = (await archive.read(name)).backup
  const followed = await followedPeriod(archive.folder, store)
  if (followed !== undefined && followed.toMs > Date.parse(taken))
    warn(
      'the changes that were kept after that backup are not in it: restore --at has them, up to the time that verify names',
    )
}
