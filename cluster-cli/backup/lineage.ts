/**
 * Under which name an archive keeps a server's store. Copies of one data folder all call themselves the same, but one's changes do not
 * fit another's backups. So backups and changes say which run of a server gave them (sql/session/backup-runs.ts), and a server goes on under a
 * name only if it has been through all that is kept under it. Otherwise it is a store of its own: `<run>~<store>`.
 */
import pg from 'pg'
import type { Archive } from './archive.ts'
import { lastMoment, lastRun } from './changes.ts'
import { readSources } from './sources.ts'

export interface Lineage {
  readonly store: string
  readonly run: string
  /** False: later runs will not know of this one, so nothing is kept in its name. */
  readonly isNoted: boolean
  /** How far each of the folder's runs can have come. */
  readonly ends: ReadonlyMap<string, number>
}

/** undefined: the server is of an earlier release. */
export async function lineageOf(client: pg.ClientBase): Promise<Lineage | undefined> {
  try {
    const { rows } = await client.query<{ store: string; run: string; began: number; noted: boolean }>(
      'select * from pg_catalog.alopex_backup_runs()',
    )
    const { store, run, noted } = rows.at(-1)!
    const ends = new Map(rows.map((each, i) => [each.run, rows[i + 1]?.began ?? Number.POSITIVE_INFINITY]))
    return { store, run, isNoted: noted, ends }
  } catch (error) {
    if (error instanceof pg.DatabaseError && error.code === '42883') return undefined
    throw error
  }
}

export const notedRun = (lineage: Lineage | undefined): string | undefined =>
  lineage?.isNoted === true ? lineage.run : undefined

export async function storeIn(archive: Archive, { store, run, ends }: Lineage): Promise<string> {
  const { sources } = await readSources(archive)
  const backups = sources.flat().map(({ backup }) => backup)
  const copies = new Set(backups.map((each) => each.store).filter((name) => name.endsWith(`~${store}`)))
  const hasPassed = (given: string | undefined, upTo = 0): boolean =>
    given === undefined || upTo <= (ends.get(given) ?? -1)
  for (const name of [...[...copies].reverse(), store]) {
    if (!backups.every((each) => each.store !== name || hasPassed(each.run, each.upTo))) continue
    const followed = await lastRun(archive.folder, name)
    if (followed === undefined || followed === run) return name
    if (ends.has(followed) && hasPassed(followed, await lastMoment(archive.folder, name))) return name
  }
  return `${run}~${store}`
}
