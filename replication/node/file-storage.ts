/**
 * A node's votes and log in one file that is only added to. Each save is a record, synced before the next one begins:
 *
 *     u32 CRC-32 of the length | u32 CRC-32 of the rest | u32 length | the state and the entries (../transport/frames.ts)
 *
 * So a crash can tear only the last record, which nobody was told of, and that is cut off. Damage anywhere else is an error.
 */

import { type FileHandle, mkdir, open } from 'node:fs/promises'
import { dirname } from 'node:path'
import { crc32 } from 'node:zlib'
import { syncPath } from '../../storage/engine/sync-path.ts'
import type { Entry, HardState } from '../raft/message.ts'
import { decodeFrame, encodeFrame } from '../transport/frames.ts'
import { MemoryStorage, type RaftStorage, type Saved } from './storage.ts'

const HEAD_BYTES = 12
/** Node reads no file of more than 2 GiB at once. */
const PIECE_BYTES = 1 << 20

export class FileStorage implements RaftStorage {
  readonly #path: string

  /** The file, and its folder, are made where they are missing. It is one node's alone. */
  constructor(path: string) {
    this.#path = path
  }

  async load(): Promise<Saved | undefined> {
    await mkdir(dirname(this.#path), { recursive: true })
    const file = await open(this.#path, 'a+', 0o600)
    const saved = new MemoryStorage()
    try {
      const read = await readerOf(file)
      let at = 0
      for (let frame = await this.#recordAt(read, at); frame !== undefined; frame = await this.#recordAt(read, at)) {
        const { state, entries } = decodeFrame(frame) as { state?: HardState; entries: Entry[] }
        await saved.save(state, entries)
        at += HEAD_BYTES + frame.length
      }
      await file.truncate(at)
      await file.sync()
    } finally {
      await file.close()
    }
    await syncPath(dirname(this.#path))
    return saved.load()
  }

  async save(state: HardState | undefined, entries: readonly Entry[]): Promise<void> {
    const record = Buffer.concat([Buffer.alloc(8), ...encodeFrame({ state, entries })])
    record.writeUInt32BE(crc32(record.subarray(8, HEAD_BYTES)), 0)
    record.writeUInt32BE(crc32(record.subarray(HEAD_BYTES)), 4)
    const file = await open(this.#path, 'a', 0o600)
    try {
      await file.writeFile(record)
      await file.datasync()
    } finally {
      await file.close()
    }
  }

  /** undefined: the file ends here, or with a torn record. */
  async #recordAt(read: Read, at: number): Promise<Buffer | undefined> {
    const head = await read(at, HEAD_BYTES)
    if (head.length < HEAD_BYTES) return undefined
    const hasLength = crc32(head.subarray(8)) === head.readUInt32BE(0)
    const length = hasLength ? head.readUInt32BE(8) : 0
    const frame = await read(at + HEAD_BYTES, length)
    if (hasLength && frame.length === length && crc32(frame) === head.readUInt32BE(4)) return frame
    // A file may have grown before its bytes were written.
    for (let from = at + HEAD_BYTES + length; ; from += PIECE_BYTES) {
      const rest = await read(from, PIECE_BYTES)
      if (rest.length === 0) return undefined
      if (!rest.equals(Buffer.alloc(rest.length))) throw new Error(`${this.#path} is damaged at byte ${at}`)
    }
  }
}

/** Fewer bytes only where the file ends. Each call begins at or behind the place of the last. */
type Read = (from: number, length: number) => Promise<Buffer>

async function readerOf(file: FileHandle): Promise<Read> {
  const { size } = await file.stat()
  let [piece, pieceAt] = [Buffer.alloc(0), 0]
  return async (from, length) => {
    if (from + length > pieceAt + piece.length) {
      piece = Buffer.allocUnsafeSlow(Math.max(0, Math.min(Math.max(length, PIECE_BYTES), size - from)))
      pieceAt = from
      for (let filled = 0; filled < piece.length;) {
        const { bytesRead } = await file.read(
          piece,
          filled,
          Math.min(PIECE_BYTES, piece.length - filled),
          from + filled,
        )
        if (bytesRead === 0) throw new Error('the file was shortened while it was read')
        filled += bytesRead
      }
    }
    return piece.subarray(from - pieceAt, from - pieceAt + length)
  }
}
