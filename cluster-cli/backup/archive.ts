/**
 * A folder of backups. Each backup is a list of files; the files' contents lie beside the lists, named by their SHA-256, so
 * that what two backups have in common is there once, and damage shows:
 *
 *     backups/2026-12-21T04-40-12Z.json       { format, taken, server, store, files: [{ name, bytes, modifiedMs, sha256 }], checksum }
 *     contents/3f/3fa1…                       bytes
 *     changes/                                what was committed since (changes.ts)
 *
 * A list is written last: a backup that was broken off is none, and what it has copied serves the next one.
 */

import { createHash, randomUUID } from 'node:crypto'
import { createReadStream } from 'node:fs'
import { mkdir, open, readdir, readFile, rename, rm, stat } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { REST_FILE } from '../../sql/session/rest-of-backup.ts'
import { syncPath } from '../../storage/engine/sync-path.ts'

const FORMAT = 1
/** Of a cluster whose ranges are spread: an earlier release would restore only a part of it. */
const SPREAD_FORMAT = 2
const UNDER_WAY_MS = 24 * 3_600_000

export interface StoredFile {
  readonly name: string
  readonly bytes: number
  readonly modifiedMs: number
  readonly sha256: string
}
export interface Backup {
  readonly format: number
  /** ISO 8601, when its checkpoint was taken: the backup holds what was committed until then. */
  readonly taken: string
  readonly server: string
  /** RocksDB's own name of the store: files of another one are never taken for its. A copy of its folder has a longer one (lineage.ts). */
  readonly store: string
  /** The server's folder has it too. Older backups have none. */
  readonly mark?: string
  /** Of which the store was a node, and the host and port that were asked. Older backups do not say. */
  readonly cluster?: string
  readonly address?: string
  /** Of that cluster: it grows with each new primary. */
  readonly term?: number
  /**
   * Of the store's own time: all that was committed up to `after` is in it, and nothing later than `upTo`. Older backups do
   * not say so.
   */
  readonly after?: number
  readonly upTo?: number
  /** When the checkpoint was complete, by the command's clock. Older backups do not say. */
  readonly readyMs?: number
  /** It is of a replica that could not catch up, or of a primary that was replaced. */
  readonly mayLackCommits?: true
  readonly files: readonly StoredFile[]
}

/** Said to the user in one line. */
export class BackupError extends Error {
  override readonly name = 'BackupError'
}

/** A file's contents are lost, to every backup that lists them. */
export class LostFileError extends BackupError {
  readonly sha256: string
  constructor({ name, sha256 }: StoredFile, what: string) {
    super(`${name} ${what}`)
    this.sha256 = sha256
  }
}

const checksumOf = (backup: Backup): string => createHash('sha256').update(JSON.stringify(backup)).digest('hex')

export class Archive {
  readonly folder: string
  constructor(folder: string) {
    this.folder = folder
  }

  /** Names of the backups, oldest first. */
  async names(): Promise<string[]> {
    const entries = await readdir(join(this.folder, 'backups')).catch((error: NodeJS.ErrnoException) => {
      if (error.code === 'ENOENT') return []
      throw new BackupError(`could not read ${this.folder}: ${error.message}`)
    })
    return entries
      .filter((name) => name.endsWith('.json'))
      .map((name) => name.slice(0, -5))
      .sort()
  }

  /** The newest one without a name. Throws when it is not there, is damaged, or was made by a later release. */
  async read(name?: string): Promise<{ readonly name: string; readonly backup: Backup }> {
    const names = await this.names()
    const wanted = name ?? names.at(-1)
    if (wanted === undefined) throw new BackupError(`there is no backup in ${this.folder}`)
    if (!names.includes(wanted)) {
      throw new BackupError(`there is no backup ${wanted} in ${this.folder}; there are: ${names.join(', ') || 'none'}`)
    }
    const path = join(this.folder, 'backups', `${wanted}.json`)
    let parsed: Backup & { readonly checksum?: string }
    try {
      parsed = JSON.parse(await readFile(path, 'utf8')) as typeof parsed
    } catch (error) {
      throw new BackupError(`${path} is damaged: ${(error as Error).message}`)
    }
    const { checksum, ...backup } = parsed
    if (backup.format !== FORMAT && backup.format !== SPREAD_FORMAT)
      throw new BackupError(`${path} was written by a later release: format ${backup.format}`)
    if (checksum !== checksumOf(backup))
      throw new BackupError(`${path} is damaged: its checksum is not that of its contents`)
    return { name: wanted, backup }
  }

  /** Undefined: another command has removed it since its name was listed. */
  async readListed(name: string): Promise<Backup | undefined> {
    try {
      return (await this.read(name)).backup
    } catch (error) {
      if ((await this.names()).includes(name)) throw error
      return undefined
    }
  }

  /** Oldest first. Where one has gone meanwhile, another has come. */
  async all(): Promise<Backup[]> {
    const backups: Backup[] = []
    for (const name of await this.names()) {
      const backup = await this.readListed(name)
      if (backup === undefined) return await this.all()
      backups.push(backup)
    }
    return backups
  }

  async write(made: Omit<Backup, 'format'>): Promise<string> {
    const isSpread = made.files.some(({ name }) => name === REST_FILE)
    const backup: Backup = { format: isSpread ? SPREAD_FORMAT : FORMAT, ...made }
    const name = backup.taken.replaceAll(':', '-')
    const text = JSON.stringify({ ...backup, checksum: checksumOf(backup) }, undefined, 1)
    await writeWhole(join(this.folder, 'backups', `${name}.json`), [Buffer.from(text)])
    return name
  }

  contentsPath(sha256: string): string {
    return join(this.folder, 'contents', sha256.slice(0, 2), sha256)
  }
  async has({ sha256, bytes }: StoredFile): Promise<boolean> {
    const found = await stat(this.contentsPath(sha256)).catch(() => undefined)
    return found?.size === bytes
  }

  /** Keeps what comes; answers its SHA-256 and size. */
  async store(pieces: AsyncIterable<Uint8Array>): Promise<{ readonly sha256: string; readonly bytes: number }> {
    const hash = createHash('sha256')
    let bytes = 0
    async function* counted(): AsyncGenerator<Uint8Array> {
      for await (const piece of pieces) {
        hash.update(piece)
        bytes += piece.length
        yield piece
      }
    }
    const temporary = join(this.folder, 'contents', `coming-${randomUUID()}`)
    try {
      await writeWhole(temporary, counted())
      const sha256 = hash.digest('hex')
      const path = this.contentsPath(sha256)
      await makeFolder(dirname(path))
      await rename(temporary, path)
      await syncPath(dirname(path))
      return { sha256, bytes }
    } catch (error) {
      await rm(temporary, { force: true })
      throw error
    }
  }

  /** The contents, and an error at their end when they are not what the list says. */
  async *contents(file: StoredFile): AsyncGenerator<Uint8Array> {
    const path = this.contentsPath(file.sha256)
    const hash = createHash('sha256')
    try {
      for await (const piece of createReadStream(path, { highWaterMark: 1 << 20 })) {
        hash.update(piece as Buffer)
        yield piece as Buffer
      }
    } catch (error) {
      const missing = (error as NodeJS.ErrnoException).code === 'ENOENT'
      throw new LostFileError(file, `${missing ? 'is missing from the backup' : 'cannot be read'}: ${path}`)
    }
    if (hash.digest('hex') !== file.sha256) throw new LostFileError(file, `is damaged in the backup: ${path}`)
  }

  /** Its contents stay until the next sweep. */
  async remove(name: string): Promise<void> {
    await rm(join(this.folder, 'backups', `${name}.json`), { force: true })
  }

  /** Takes away contents that no list names: those that were `released`, and others once they are too old for a backup that is under way. */
  async sweep(released: readonly StoredFile[]): Promise<void> {
    const needed = new Set<string>()
    for (const { files } of await this.all()) for (const { sha256 } of files) needed.add(sha256)
    for (const { sha256 } of released) if (!needed.has(sha256)) await rm(this.contentsPath(sha256), { force: true })
    const folder = join(this.folder, 'contents')
    // File managers leave files of their own there.
    for (const start of (await readdir(folder)).filter((name) => /^(?:coming-|[0-9a-f]{2}$)/.test(name))) {
      const paths = start.startsWith('coming-')
        ? [join(folder, start)]
        : (await readdir(join(folder, start)))
            .filter((each) => each.startsWith(start) && !needed.has(each))
            .map((each) => join(folder, start, each))
      for (const path of paths) {
        const found = await stat(path).catch(() => undefined)
        if (found !== undefined && Date.now() - found.mtimeMs > UNDER_WAY_MS) await rm(path, { force: true })
      }
    }
  }
}

/** Written, on the disk, and only then under its name. */
export async function writeWhole(
  path: string,
  pieces: AsyncIterable<Uint8Array> | Iterable<Uint8Array>,
): Promise<void> {
  await makeFolder(dirname(path), 0o700)
  const temporary = `${path}.part`
  const file = await open(temporary, 'w', 0o600)
  try {
    for await (const piece of pieces) await file.writeFile(piece)
    await file.sync()
  } catch (error) {
    await file.close()
    await rm(temporary, { force: true })
    throw error
  }
  await file.close()
  await rename(temporary, path)
  await syncPath(dirname(path))
}

/** A new one's name is on the disk too. */
async function makeFolder(path: string, mode = 0o777): Promise<void> {
  if ((await mkdir(path, { recursive: true, mode })) !== undefined) await syncPath(dirname(path))
}
