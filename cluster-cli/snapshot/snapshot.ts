/**
 * A snapshot of a server that runs, or of a data folder: its store is copied beside the file, as for a backup, and the copy becomes
 * the snapshot. Nobody who works with the store waits for it.
 */

import { existsSync } from 'node:fs'
import { mkdtemp, rename, rm } from 'node:fs/promises'
import { dirname, join, resolve } from 'node:path'
import type pg from 'pg'
import { connectTo } from '../../server/connect.ts'
import { Config } from '../../server/library/config.ts'
import { Database } from '../../server/library/database.ts'
import { inMaintenanceDatabase } from '../../server/maintenance-database.ts'
import { readSettings, type ServerSetting } from '../../server/snapshot/server-settings.ts'
import { writeSnapshot } from '../../server/snapshot/snapshot.ts'
import { refuseStoreFile } from '../../server/store-files.ts'
import { removeOnSignal } from '../../server/transfer/interruption.ts'
import { withProgress } from '../../server/transfer/progress.ts'
import { Archive, BackupError } from '../backup/archive.ts'
import { restoreBackup } from '../backup/restore.ts'
import { takeBackup, takeFrom } from '../backup/take.ts'
import { BEHIND } from '../replication/catch-up.ts'

export interface SnapshotRequest {
  readonly out: string
  readonly database: string
  readonly tables: readonly string[]
  /** A data folder, or how to reach a server. */
  readonly from: string | pg.ClientConfig
}

export async function createSnapshot({
  out,
  from,
  ...choice
}: SnapshotRequest): Promise<{ readonly bytes: number; readonly tables: number }> {
  const file = resolve(out)
  refuseStoreFile(file)
  const folder = await mkdtemp(join(dirname(file), '.snapshot-'))
  const spare = removeOnSignal(folder)
  try {
    const archive = new Archive(join(folder, 'backup'))
    const settings = await (typeof from === 'string'
      ? inMaintenanceDatabase((name) => takeOfFolder(archive, from, name))
      : takeOfServer(archive, from))
    await withProgress((progress) => restoreBackup(archive, undefined, join(folder, 'data'), progress))
    await rm(archive.folder, { recursive: true })
    const made = await withProgress((progress) =>
      writeSnapshot(join(folder, 'data'), join(folder, 'snapshot'), { ...choice, settings }, progress),
    )
    await rename(join(folder, 'snapshot'), file)
    return made
  } finally {
    await rm(folder, { recursive: true, force: true })
    spare()
  }
}

async function takeOfServer(archive: Archive, server: pg.ClientConfig): Promise<readonly ServerSetting[]> {
  if ((await withProgress((progress) => takeBackup(archive, server, progress))).mayLackCommits)
    process.stderr.write(`alopex-cli: the snapshot may lack commits: ${BEHIND}\n`)
  const client = await inMaintenanceDatabase((database) => connectTo({ ...server, database }), server.database)
  return await readSettings(client).finally(() => client.end())
}

async function takeOfFolder(archive: Archive, folder: string, name: string): Promise<readonly ServerSetting[]> {
  if (!existsSync(join(folder, 'CURRENT'))) throw new BackupError(`${folder} is no data folder`)
  const database = await Database.open(Config.default().path(folder).database(name).user('postgres'))
  try {
    const client = await database.pool.connect()
    try {
      const settings = await readSettings(client)
      await withProgress((progress) => takeFrom(archive, client, progress))
      return settings
    } finally {
      client.release()
    }
  } finally {
    await database.close()
  }
}
