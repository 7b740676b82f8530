/**
 * Whose backups a folder holds. Backups are of one source when they are of the same store or of the same cluster, also by way of
 * others: what a node's store gave before it had a cluster, or before lists named theirs, belongs to that cluster too.
 */
import { type Archive, type Backup, BackupError } from './archive.ts'

export interface Listed {
  readonly name: string
  readonly backup: Backup
}

export interface Sources {
  /** The backups of each, oldest first. */
  readonly sources: readonly (readonly Listed[])[]
  /** What is wrong with the lists that cannot be read. */
  readonly unreadable: readonly string[]
}

export async function readSources(archive: Archive): Promise<Sources> {
  let sources: Listed[][] = []
  const unreadable: string[] = []
  for (const name of await archive.names()) {
    try {
      const found = await archive.readListed(name)
      if (found === undefined) continue
      const listed = { name, backup: found }
      const joined = sources.filter((source) => source.some(({ backup }) => areKin(backup, listed.backup)))
      sources = [...sources.filter((source) => !joined.includes(source)), [...joined.flat(), listed].sort(byName)]
    } catch (error) {
      if (!(error instanceof BackupError)) throw error
      unreadable.push(error.message)
    }
  }
  return { sources, unreadable }
}

/** For people: where its newest backup was taken, and what tells it from another server at that place. */
export function showSource(source: readonly Listed[]): string {
  const { address, cluster, store } = source.at(-1)!.backup
  const known = cluster === undefined ? `store ${store.slice(0, 8)}` : `cluster ${cluster.slice(0, 8)}`
  return address === undefined ? known : `${known} at ${address}`
}

/** A warning, where the folder holds backups of another source than this one's. */
export async function ofMixedFolder(archive: Archive, name: string): Promise<string | undefined> {
  const { sources } = await readSources(archive)
  const own = sources.find((source) => source.some((each) => each.name === name))
  const others = sources.filter((source) => source !== own)
  if (own === undefined || others.length === 0) return undefined
  return `backup ${name} is of ${showSource(own)}; ${archive.folder} also holds backups of ${others.map(showSource).join(', ')}`
}

/** A warning, where the last backup by its name is not that of its source's latest commits. */
export async function ofWrongDate(archive: Archive): Promise<string | undefined> {
  const { sources } = await readSources(archive)
  const last = sources.flat().sort(byName).at(-1)
  if (last?.backup.after === undefined || last.backup.mayLackCommits === true) return undefined
  const latest = inTrueOrder(sources.find((source) => source.includes(last))!).at(-1)!
  if (latest === last) return undefined
  return `backup ${last.name} passes for the newest, but ${latest.name} has later commits: a clock was wrong. To restore that one, name it with -b`
}

const areKin = (a: Backup, b: Backup): boolean =>
  a.store === b.store || (a.cluster !== undefined && a.cluster === b.cluster)

export const byName = (a: Listed, b: Listed): number => (a.name < b.name ? -1 : 1)

/**
 * A source's backups, oldest first. Where one is dated ahead of the present, a clock was wrong or is; a store's timestamps never go
 * back. Otherwise dates are better: an idle replica's timestamp may be behind its primary's.
 */
export const inTrueOrder = (source: readonly Listed[]): readonly Listed[] =>
  source.some(({ backup }) => Date.parse(backup.taken) > Date.now())
    ? source.toSorted((a, b) => (a.backup.after ?? 0) - (b.backup.after ?? 0))
    : source
