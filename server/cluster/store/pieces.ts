/**
 * A store travels in pieces, each with a checksum. Who takes it says which piece comes next, and what it has in that place, so a copy
 * that was broken off goes on with what is missing. It is the same whether a replica fetches the store (copy.ts) or is sent it
 * (shapes/divide.ts): the taker is a folder here, or one behind HTTP.
 *
 *     giver ── files ──▶ taker      giver ── piece 0 ──▶ taker      giver ── "you have it" ──▶ taker
 *           ◀─ wants 0 ─                  ◀─ wants 1, has 9f2c… ─         ◀─ nothing more ───
 */
import { createHash } from 'node:crypto'
import { constants, existsSync } from 'node:fs'
import { type FileHandle, lstat, open, rm } from 'node:fs/promises'
import { join } from 'node:path'
import type pg from 'pg'
import { sqlError } from '../../../sql/types/error.ts'
import { isOfStore, storeFiles } from '../../store-files.ts'

export const PIECE_BYTES = 4 << 20

export interface StoreFile {
  readonly name: string
  readonly bytes: number
}
export interface Wanted {
  /** Counts the pieces of all files, from 0. */
  readonly block: number
  readonly name: string
  readonly at: number
  readonly length: number
  /** The checksum of what the taker has there. */
  readonly known: string | null
}
export interface Piece {
  readonly block: number
  /** null: they are what the taker has. */
  readonly bytes: Buffer | null
  readonly sum: string
}
/** Both give undefined when all is on its disk. */
export interface Taker {
  begin(files: readonly StoreFile[]): Promise<Wanted | undefined>
  take(piece: Piece): Promise<Wanted | undefined>
}

const READ_PIECE = `select case when sum is distinct from $4 then piece end as bytes, sum
  from (select piece, encode(sha256(piece), 'hex') as sum from alopex_backup_read($1, $2, $3) piece offset 0) summed`

/** The store of the server that `client` is connected to, as it is now. Gives the number of pieces that had to be sent. */
export async function giveStore(client: pg.Client, taker: Taker): Promise<number> {
  await client.query('set statement_timeout = 0; set idle_session_timeout = 0')
  // Without the rows that only other nodes hold: a node fetches those ranges that it is to have.
  const { rows: files } = await client.query<StoreFile>(
    'select name, bytes::float8 from alopex_backup_begin() where bytes >= 0',
  )
  let sent = 0
  for (let wanted = await taker.begin(files); wanted !== undefined;) {
    const { block, name, at, length, known } = wanted
    const { rows } = await client.query<Omit<Piece, 'block'>>(READ_PIECE, [name, at, length, known])
    if (rows[0]!.bytes !== null) sent++
    wanted = await taker.take({ block, ...rows[0]! })
  }
  await client.query('select alopex_backup_end()')
  return sent
}

const sumOf = (bytes: Buffer): string => createHash('sha256').update(bytes).digest('hex')

/** In place of the store that the folder holds. One call at a time. */
export class FolderTaker implements Taker {
  readonly #folder: string
  /** Those that are not whole yet, the last first. */
  #files: StoreFile[] = []
  #wanted: Wanted | undefined
  #taken = 0

  constructor(folder: string) {
    this.#folder = folder
  }

  get isWhole(): boolean {
    return this.#files.length === 0
  }

  async begin(files: readonly StoreFile[]): Promise<Wanted | undefined> {
    const names = new Set(files.map(({ name }) => name))
    for (const name of await storeFiles(this.#folder)) {
      const path = join(this.#folder, name)
      // Pieces are written in place, and a store that was made from this one may share the file.
      if (!names.has(name) || (await lstat(path)).nlink > 1) await rm(path, { recursive: true, force: true })
    }
    // A node keeps the settings that it has.
    this.#files = files.filter(({ name }) => isOfStore(name) || !existsSync(join(this.#folder, name))).reverse()
    return (this.#wanted = await this.#next(0))
  }

  /** One that was taken before changes nothing. Throws 55000 for one that comes too early, 22000 for a damaged one. */
  async take({ block, bytes, sum }: Piece): Promise<Wanted | undefined> {
    if (block < this.#taken) return this.#wanted
    if (block !== this.#wanted?.block)
      throw sqlError('55000', `block ${block} is out of order: ${this.isWhole ? 'none' : this.#taken} comes next`)
    const { name, at, length, known } = this.#wanted
    if (bytes === null ? sum !== known : bytes.length !== length || sumOf(bytes) !== sum)
      throw sqlError('22000', `${name} arrived damaged at ${at}`)
    if (bytes !== null)
      await this.#inFile(name, async (file) => {
        for (let done = 0; done < length;)
          done += (await file.write(bytes, done, length - done, at + done)).bytesWritten
      })
    const next = await this.#next(at + length, block + 1)
    this.#taken++
    return (this.#wanted = next)
  }

  /** From there in the present file on. Files that are whole go to disk. */
  async #next(from: number, block = 0): Promise<Wanted | undefined> {
    for (let at = from; !this.isWhole; at = 0) {
      const { name, bytes } = this.#files.at(-1)!
      const length = Math.min(PIECE_BYTES, bytes - at)
      if (length > 0) {
        const { bytesRead, buffer } = await this.#inFile(name, (file) =>
          file.read(Buffer.allocUnsafe(length), 0, length, at),
        )
        return { block, name, at, length, known: bytesRead === length ? sumOf(buffer) : null }
      }
      await this.#inFile(name, (file) => file.truncate(bytes).then(() => file.sync()))
      this.#files.pop()
    }
    return undefined
  }

  async #inFile<T>(name: string, work: (file: FileHandle) => Promise<T>): Promise<T> {
    const file = await open(join(this.#folder, name), constants.O_RDWR | constants.O_CREAT, 0o600)
    return work(file).finally(() => file.close())
  }
}
