/**
 * What `alopex-cli backup` reads: the files of a checkpoint, a consistent copy of the store as it is when the copy begins, by
 * hard links where the file system has them. Writing goes on meanwhile. A session has one checkpoint at most, until it ends.
 *
 *     select * from alopex_backup_begin()                       names, sizes and times
 *     select alopex_backup_read('000012.sst', 0, 4194304)       a piece
 *     select alopex_backup_end()
 *     select alopex_backup_mark()                               with alopex_backup_marks(), tells a folder from its copies
 *
 * Where a cluster's ranges are spread, the checkpoint is only this node's part: one more file has the rest (rest-of-backup.ts).
 *
 * And `backup --follow`, which keeps all that is committed after a backup:
 *
 *     select alopex_backup_changes('7f3c…', 5)                  after the moment 5 (null: from now on), a piece at a time
 */

import { existsSync, rmSync } from 'node:fs'
import { mkdir, open, readdir, readFile, rm, stat } from 'node:fs/promises'
import { basename, join } from 'node:path'
import { timestamp } from '../../storage/keys/brand.ts'
import type { ChangeReader, Kv } from '../../storage/kv/kv.ts'
import { KvError } from '../../storage/range/errors.ts'
import { type SqlError, sqlError } from '../types/error.ts'
import { fileErrorWords } from '../types/file-error.ts'
import { REST_FILE, RestOfBackup, UNKNOWN_BYTES } from './rest-of-backup.ts'
import { toSqlError } from './sqlstate-of.ts'

export interface BackupFile {
  readonly name: string
  readonly bytes: number
  /** Milliseconds since 1970. A data file never changes: the same name, size and time are the same file. */
  readonly modifiedAt: number
}

export interface BackupContents {
  readonly files: readonly BackupFile[]
  /** All that was committed up to `after` is in them, and nothing that was committed later than `upTo`. */
  readonly after: number
  readonly upTo: number
}

export interface Mark {
  readonly name: string
  /** The run that left it has given no changes beyond that time. */
  readonly ended: number
}

/** What backups have left in the data folder (server/backup-marks.ts). */
export interface Marks {
  /** undefined: the disk is full. */
  add(): Promise<string | undefined>
  all(): Promise<readonly Mark[]>
}

export interface BackupPlace {
  /** Where checkpoints lie while they are read: on the file system of the store. */
  readonly folder: string
  readonly store: string
  readonly marks: Marks
  /** What ALTER SYSTEM has written: it goes with the store. */
  readonly settings?: string
  /** Rejects where a data file is damaged. */
  readonly checkFile?: (path: string) => Promise<void>
}

/** How long `changes` waits for one. */
const WAIT_MS = 1000

const inMemory = (): SqlError => sqlError('0A000', 'this store is in memory and has no files to back up')

export class Backups {
  readonly #kv: Kv
  readonly #folder: string | undefined
  readonly #settings: string | undefined
  readonly #marks: Marks | undefined
  readonly #checkFile: BackupPlace['checkFile']
  /** What the store calls itself: numbers of its data files mean something beside it alone. */
  readonly store: string
  /** By session. */
  readonly #open = new Map<number, string>()
  /** Checkpoints that are being made, by session. Its statement may be canceled meanwhile, or the session end. */
  readonly #beginnings = new Map<number, Promise<BackupContents>>()
  /** The settings as each session's backup found them; in memory, because the disk may be full. */
  readonly #settingsCopies = new Map<number, { readonly name: string; readonly contents: Buffer }>()
  /** Who reads changes, by session. */
  readonly #readers = new Map<number, { readonly name: string; readonly reader: ChangeReader }>()
  readonly #rests = new Map<number, RestOfBackup>()
  #count = 0

  /** Without `place` there are no backups. What an ended process left there goes. */
  constructor(kv: Kv, place: BackupPlace | undefined) {
    this.#kv = kv
    const folder = place?.folder
    this.#folder = folder
    this.#settings = place?.settings
    this.#marks = place?.marks
    this.#checkFile = place?.checkFile
    this.store = place?.store ?? ''
    if (folder !== undefined) rmSync(folder, { recursive: true, force: true })
  }

  get marks(): Marks {
    if (this.#marks === undefined) throw inMemory()
    return this.#marks
  }

  async begin(pid: number): Promise<BackupContents> {
    const beginning = this.end(pid).then(() => this.#begin(pid))
    this.#beginnings.set(pid, beginning)
    try {
      return await beginning
    } finally {
      if (this.#beginnings.get(pid) === beginning) this.#beginnings.delete(pid)
    }
  }

  async #begin(pid: number): Promise<BackupContents> {
    if (this.#folder === undefined) throw inMemory()
    const path = join(this.#folder, String(++this.#count))
    await mkdir(this.#folder, { recursive: true, mode: 0o700 }).catch((error: unknown) => {
      // On a full disk the checkpoint makes it, with room from the reserve.
      if (fileErrorWords(error)[0] !== '53100') throw error
    })
    this.#open.set(pid, path)
    try {
      const after = this.#kv.now()
      const rest = this.#kv.cuts.isCut ? new RestOfBackup(this.#kv) : undefined
      if (rest !== undefined) this.#rests.set(pid, rest)
      const lacking = await this.#kv.checkpoint(path)
      const upTo = lacking === undefined ? this.#kv.now() : after
      const files: BackupFile[] = []
      if (this.#settings !== undefined && existsSync(this.#settings)) {
        const name = basename(this.#settings)
        const contents = await readFile(this.#settings)
        this.#settingsCopies.set(pid, { name, contents })
        files.push({ name, bytes: contents.length, modifiedAt: (await stat(this.#settings)).mtimeMs })
      }
      for (const name of (await readdir(path)).sort()) {
        const { size, mtimeMs } = await stat(join(path, name))
        files.push({ name, bytes: size, modifiedAt: mtimeMs })
      }
      if (lacking === undefined) this.#endRest(pid)
      else {
        rest!.begin(lacking)
        files.push({ name: REST_FILE, bytes: UNKNOWN_BYTES, modifiedAt: Date.now() })
      }
      return { files, after, upTo }
    } catch (error) {
      await this.#remove(pid)
      if (!(error instanceof KvError) || error.reason.kind !== 'engine' || error.reason.reason !== 'disk-full')
        throw error
      throw sqlError('53100', "could not begin the backup: No space left on the server's device", {
        hint: "Free a few megabytes on the data folder's disk; without hard links, as much as the store takes.",
      })
    }
  }

  /** Up to `length` bytes from `position` on; fewer at the file's end. */
  async read(
    pid: number,
    name: string,
    position: number,
    length: number,
    tell: (message: string) => void,
    takesDamage = false,
  ): Promise<Buffer> {
    const path = this.#open.get(pid)
    if (path === undefined) throw sqlError('55000', 'a backup is not in progress')
    if (basename(name) !== name || name === '..') throw sqlError('22023', `"${name}" is no file of the backup`)
    const rest = name === REST_FILE ? this.#rests.get(pid) : undefined
    if (rest !== undefined) return await rest.read(position, tell)
    const settings = this.#settingsCopies.get(pid)
    if (settings?.name === name) return settings.contents.subarray(position, position + length)
    const file = await open(join(path, name)).catch((error: NodeJS.ErrnoException) => {
      throw error.code === 'ENOENT' ? sqlError('22023', `"${name}" is no file of the backup`) : error
    })
    try {
      // Or a backup that cannot be read would take a good one's place.
      if (position === 0 && name.endsWith('.sst'))
        await this.#checkFile?.(join(path, name)).catch((error: Error) => noteDamage(error, name, takesDamage && tell))
      const buffer = Buffer.allocUnsafe(length)
      const { bytesRead } = await file.read(buffer, 0, length, position)
      return buffer.subarray(0, bytesRead)
    } finally {
      await file.close()
    }
  }

  /**
   * f64 after, f64 up to, a serialized batch: a part of what was committed between the two. "Up to" is 0 while more of it comes;
   * then it is what to ask for next, which says that all before it is kept.
   */
  async changes(pid: number, name: string, after: number | null): Promise<Buffer> {
    if (this.#folder === undefined) throw inMemory()
    let open = this.#readers.get(pid)
    if (open === undefined || open.name !== name || open.reader.after !== after || !open.reader.isHeld) {
      this.#leave(pid)
      // A restored store has the holds of the one it was, and another history.
      const reader = await this.#kv.readChanges(`${name}/${this.store}`, after === null ? undefined : timestamp(after))
      if (reader === undefined) throw sqlError('55000', 'changes since then are no longer there')
      open = { name, reader }
      this.#readers.set(pid, open)
    }
    const head = Buffer.alloc(16)
    head.writeDoubleLE(open.reader.after, 0)
    if (after === null) {
      head.writeDoubleLE(open.reader.after, 8)
      return head
    }
    const { batch, upTo } = await open.reader.next(WAIT_MS).catch((error: unknown) => {
      // It cannot go on: the next one begins the stretch again.
      if (this.#readers.get(pid) === open) this.#leave(pid)
      throw error
    })
    head.writeDoubleLE(upTo ?? 0, 8)
    return Buffer.concat([head, batch])
  }

  isUsedBy(pid: number): boolean {
    return this.#beginnings.has(pid) || this.#open.has(pid) || this.#readers.has(pid)
  }

  #leave(pid: number): void {
    this.#readers.get(pid)?.reader.close()
    this.#readers.delete(pid)
  }

  /** The session is over. */
  async left(pid: number): Promise<void> {
    this.#leave(pid)
    await this.end(pid)
  }

  async end(pid: number): Promise<void> {
    const beginning = this.#beginnings.get(pid)
    // Or its files would appear after their removal. Its failure goes to whoever began it.
    if (beginning !== undefined) await Promise.allSettled([beginning])
    await this.#remove(pid)
  }

  async #remove(pid: number): Promise<void> {
    const path = this.#open.get(pid)
    if (path === undefined) return
    this.#open.delete(pid)
    this.#settingsCopies.delete(pid)
    this.#endRest(pid)
    await rm(path, { recursive: true, force: true })
  }

  #endRest(pid: number): void {
    this.#rests.get(pid)?.close()
    this.#rests.delete(pid)
  }
}

function noteDamage(error: Error, name: string, warn: ((message: string) => void) | false): void {
  if ((toSqlError(error) as SqlError).code !== 'XX001') throw error
  const message = `the store's file ${name} is damaged`
  if (warn === false)
    throw sqlError('XX001', `${message}; with ignore_checksum_failure it is copied as it is`, { detail: error.message })
  warn(message)
}
