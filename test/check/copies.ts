/** Backups and snapshots that are taken under load, and later compared with the books of their moment. */
import { rmSync } from 'node:fs'
import { join } from 'node:path'
import type { Books, Moment } from './books.ts'
import { folderDoor, snapshotDoor, through } from './clients.ts'
import { reaching, type Site } from './site.ts'
import { compare } from './workload.ts'

export interface Copy {
  readonly kind: 'backup' | 'snapshot'
  /** Of the backup among those of the site, or of the snapshot's file. */
  readonly name: string
  readonly from: Moment
  readonly to: Moment
}

const BACKUPS = 'backups'

/** `checkout`: whose alopex-cli does it. */
export async function takeCopy(
  site: Site,
  books: Books,
  kind: Copy['kind'],
  node: { readonly port: number },
  checkout?: string,
): Promise<Copy> {
  const from = books.answered()
  const file = `${Date.now()}.alopex`
  const words = kind === 'backup' ? ['backup', BACKUPS] : ['snapshot', 'create', '--out', file]
  const said = await site.run('alopex-cli', [...words, ...reaching(node)], checkout)
  const name = kind === 'backup' ? /backup (\S+?):? /.exec(said)?.[1] : file
  if (name === undefined) throw new Error(`the backup has no name: ${said}`)
  return { kind, name, from, to: books.sent() }
}

/** What is wrong with it. */
export async function compareCopy(site: Site, books: Books, { kind, name, from, to }: Copy): Promise<string[]> {
  if (kind === 'snapshot')
    return await through(snapshotDoor(join(site.folder, name)), (ask) => compare(books, ask, from, to))
  const folder = join(site.folder, 'restored')
  rmSync(folder, { recursive: true, force: true })
  await site.run('alopex-cli', ['restore', BACKUPS, folder, '--backup', name])
  return await through(folderDoor(folder), (ask) => compare(books, ask, from, to))
}
