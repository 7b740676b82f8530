/**
 * Takes a backup of a running server into an archive: its files are read through a connection like any other. Data files
 * never change, so those that the last backup of the same store has are not read again.
 */

import pg from 'pg'
import { connectTo } from '../../server/connect.ts'
import { inMaintenanceDatabase } from '../../server/maintenance-database.ts'
import { warnOfSilence } from '../../server/transfer/changes/silence.ts'
import { counting, type Progress, QUIET } from '../../server/transfer/progress.ts'
import { UNKNOWN_BYTES } from '../../sql/session/rest-of-backup.ts'
import { hasCaughtUp } from '../replication/catch-up.ts'
import { type Archive, BackupError, type StoredFile } from './archive.ts'
import { newMark, storeIn } from './lineage.ts'
import { readSources } from './sources.ts'

export interface Taken {
  readonly name: string
  readonly store: string
  readonly files: number
  readonly bytes: number
  /** What had to be copied: the rest was there. */
  readonly copiedBytes: number
  readonly mayLackCommits: boolean
}

interface Offered {
  readonly name: string
  readonly bytes: string
  readonly modified_ms: number
  readonly store: string
  readonly after: number
  readonly up_to: number
}

/** No time limit, however long the checkpoint is read. The store's moments come as float8, and need all their digits. */
export const SETTINGS = `set statement_timeout = 0; set idle_session_timeout = 0; set client_encoding = 'UTF8';
  set extra_float_digits = 3; set bytea_output = hex`

const PIECE_BYTES = 4 << 20
/** Written once, under a new name each time. */
const isDataFile = (name: string): boolean => name.endsWith('.sst')

export async function takeBackup(
  archive: Archive,
  connection: pg.ClientConfig,
  progress: Progress = QUIET,
): Promise<Taken> {
  const client = await inMaintenanceDatabase(
    (database) => connectTo({ ...connection, database, application_name: 'alopex-cli backup' }),
    connection.database,
  )
  client.on('notice', ({ message }) => process.stderr.write(`alopex-cli: ${message}\n`))
  try {
    await warnOfSilence(client, connection)
    return await takeFrom(archive, client, progress)
  } finally {
    await client.end()
  }
}

/** Through a session that is there already. */
export async function takeFrom(archive: Archive, client: pg.Client, progress: Progress = QUIET): Promise<Taken> {
  await client.query(SETTINGS)
  const version = await client.query<{ version: string }>('select version()')
  const { cluster, term } = (await clusterOf(client)) ?? {}
  const taken = new Date().toISOString()
  const isCurrent = await hasCaughtUp(client)
  const offered = await client.query<Offered>('select * from alopex_backup_begin()')
  const readyMs = Date.now()
  const { store: ownName, after, up_to: upTo } = offered.rows[0]!
  const storeNow = async () => (await storeIn(archive, client)) ?? ownName
  const known = await knownFiles(archive, await storeNow())
  const files: StoredFile[] = []
  let copiedBytes = 0
  progress.begin(
    'copying the store',
    offered.rows.reduce((sum, { bytes }) => sum + Math.max(Number(bytes), 0), 0),
  )
  for (const { name, bytes, modified_ms: modifiedMs } of offered.rows) {
    const size = Number(bytes)
    const same = known.get(name)
    if (same !== undefined && same.bytes === size && same.modifiedMs === modifiedMs && (await archive.has(same))) {
      files.push(same)
      progress.add(size)
      continue
    }
    const isKnown = size !== UNKNOWN_BYTES
    if (!isKnown) progress.begin("copying other nodes' rows")
    const stored = await archive.store(counting(piecesOf(client, name, isKnown ? size : Infinity), progress))
    if (isKnown && stored.bytes !== size) throw new BackupError(`${name} has ${stored.bytes} bytes instead of ${size}`)
    copiedBytes += stored.bytes
    files.push({ name, bytes: stored.bytes, modifiedMs, sha256: stored.sha256 })
  }
  await client.query('select alopex_backup_end()')
  for (const file of files)
    if (!(await archive.has(file)))
      throw new BackupError(`${file.name} was taken out of ${archive.folder} meanwhile: run the backup again`)
  const mayLackCommits = !isCurrent || (await knowsLaterPrimary(archive, cluster, term))
  // A copy of the folder may have been backed up meanwhile.
  const [mark, store] = [await newMark(client), await storeNow()]
  const source = { store, ...(cluster !== undefined && { cluster }), address: `${client.host}:${client.port}` }
  const name = await archive.write({
    taken,
    server: version.rows[0]!.version,
    ...source,
    ...(mark !== undefined && { mark }),
    ...(term !== undefined && !mayLackCommits && { term }),
    after,
    upTo,
    readyMs,
    ...(mayLackCommits && { mayLackCommits }),
    files,
  })
  return {
    name,
    store,
    files: files.length,
    bytes: files.reduce((sum, file) => sum + file.bytes, 0),
    copiedBytes,
    mayLackCommits,
  }
}

/** Under `async`, or after a forced promotion, a primary may go on without knowing that it was replaced. The other's backups tell. */
async function knowsLaterPrimary(archive: Archive, cluster: string | undefined, term = 0): Promise<boolean> {
  if (term === 0) return false
  const { sources } = await readSources(archive)
  return sources.flat().some(({ backup }) => backup.cluster === cluster && (backup.term ?? 0) > term)
}

/** undefined: the server is on its own, or does not tell this role. */
export async function clusterOf(client: pg.ClientBase): Promise<{ cluster: string; term: number } | undefined> {
  try {
    const { rows } = await client.query<{ cluster: string | null; term: string | null }>(
      'select cluster, term from pg_catalog.alopex_replication',
    )
    const [row] = rows
    return row?.cluster ? { cluster: row.cluster, term: Number(row.term) } : undefined
  } catch (error) {
    // A release from before clusters has no such view.
    if (error instanceof pg.DatabaseError && (error.code === '42P01' || error.code === '42501')) return undefined
    throw error
  }
}

async function* piecesOf(client: pg.ClientBase, name: string, bytes: number): AsyncGenerator<Uint8Array> {
  for (let at = 0; at < bytes;) {
    const read = await client.query<{ piece: Buffer }>('select alopex_backup_read($1, $2, $3) as piece', [
      name,
      at,
      PIECE_BYTES,
    ])
    const { piece } = read.rows[0]!
    if (piece.length === 0) return
    at += piece.length
    yield piece
  }
}

/** Data files of the newest backup that can be read, when it is of the same store. */
async function knownFiles(archive: Archive, store: string): Promise<ReadonlyMap<string, StoredFile>> {
  for (const name of (await archive.names()).reverse()) {
    const found = await archive.read(name).catch(() => undefined)
    if (found?.backup.store === store)
      return new Map(found.backup.files.filter((file) => isDataFile(file.name)).map((file) => [file.name, file]))
  }
  return new Map()
}
