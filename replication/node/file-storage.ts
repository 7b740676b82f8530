/**
 * A node's votes and log in one file that is only added to. Each save is a record, synced before the next one begins:
 *
 *     u32 CRC-32 of the length | u32 CRC-32 of the rest | u32 length | the state and the entries (../transport/frames.ts)
 *
 * So a crash can tear only the last record, which nobody was told of, and that is cut off. Damage anywhere else is an error.
 */

import { mkdir, open } from 'node:fs/promises'
import { dirname } from 'node:path'
import { crc32 } from 'node:zlib'
import { syncPath } from '../../storage/engine/sync-path.ts'
import type { Entry, HardState } from '../raft/message.ts'
import { decodeFrame, encodeFrame } from '../transport/frames.ts'
import { MemoryStorage, type RaftStorage, type Saved } from './storage.ts'

const HEAD_BYTES = 12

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
      const bytes = await file.readFile()
      let at = 0
      for (let frame = this.#recordAt(bytes, at); frame !== undefined; frame = this.#recordAt(bytes, at)) {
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
  #recordAt(bytes: Buffer, at: number): Buffer | undefined {
    if (at + HEAD_BYTES > bytes.length) return undefined
    const hasLength = crc32(bytes.subarray(at + 8, at + HEAD_BYTES)) === bytes.readUInt32BE(at)
    const end = at + HEAD_BYTES + (hasLength ? bytes.readUInt32BE(at + 8) : 0)
    const frame = bytes.subarray(at + HEAD_BYTES, end)
    if (hasLength && end <= bytes.length && crc32(frame) === bytes.readUInt32BE(at + 4)) return frame
    // A file may have grown before its bytes were written.
    if (bytes.subarray(end).every((byte) => byte === 0)) return undefined
    throw new Error(`${this.#path} is damaged at byte ${at}`)
  }
}
