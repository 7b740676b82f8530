/**
 * Under which name an archive keeps a server's store. Copies of one data folder all call themselves the same, but one's changes do not
 * fit another's backups. So backups and changes bear a mark that the folder has too (server/backup-marks.ts), and a server goes on
 * under a name only if it has been through all that is kept under it. Otherwise it is a store of its own: `<random>~<store>`.
 *
 * Servers of earlier releases know no marks: there, both functions give undefined.
 */
import { randomBytes } from 'node:crypto'
import pg from 'pg'
import type { Archive } from './archive.ts'
import { endOfMark, lastMark } from './changes.ts'
import { readSources } from './sources.ts'

async function rowsOf<T extends pg.QueryResultRow>(client: pg.ClientBase, query: string): Promise<T[] | undefined> {
  try {
    return (await client.query<T>(query)).rows
  } catch (error) {
    if (error instanceof pg.DatabaseError && error.code === '42883') return undefined
    throw error
  }
}

export const newMark = async (client: pg.ClientBase): Promise<string | undefined> =>
  (await rowsOf<{ mark: string | null }>(client, 'select pg_catalog.alopex_backup_mark() as mark'))?.[0]?.mark ??
  undefined

export async function storeIn(archive: Archive, client: pg.ClientBase): Promise<string | undefined> {
  // First: other commands may add to the archive, each with a mark that the server has by then.
  const backups = (await readSources(archive)).sources.flat().map(({ backup }) => backup)
  const followed = new Map<string, string | undefined>()
  for (const name of new Set(backups.map(({ store }) => store)))
    followed.set(name, await lastMark(archive.folder, name))
  const rows = await rowsOf<{ store: string; mark: string | null; ended: number }>(
    client,
    'select * from pg_catalog.alopex_backup_marks()',
  )
  if (rows === undefined) return undefined
  const { store } = rows[0]!
  const ends = new Map(rows.map(({ mark, ended }) => [mark, ended]))
  const copies = [...followed.keys()].filter((name) => name.endsWith(`~${store}`))
  for (const name of [...copies.reverse(), store]) {
    if (backups.some((each) => each.store === name && each.mark !== undefined && !ends.has(each.mark))) continue
    const mark = followed.get(name)
    const ended = mark === undefined ? Number.POSITIVE_INFINITY : ends.get(mark)
    if (ended === Number.POSITIVE_INFINITY) return name
    // The folder may have been copied while it was followed.
    if (ended !== undefined && ((await endOfMark(archive.folder, mark!)) ?? 0) <= ended) return name
  }
  return `${randomBytes(8).toString('hex')}~${store}`
}
