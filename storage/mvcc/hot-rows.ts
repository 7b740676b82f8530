/**
 * Copies of short rows that are written again and again: counters, balances, the heads of queues. Such a row has versions in every
 * level of the store, so that no filter spares its reader a single file. One cell for each hash; whether a cell is still the newest
 * version, recent-writes.ts knows.
 */
import type { Found } from '../engine/engine.ts'
import type { Key, Timestamp } from '../keys/brand.ts'

const CELLS = 1 << 11
/** The lengths of key and value, a byte each, and then both. */
const CELL_BYTES = 256
const HEAD_BYTES = 2

export class HotRows {
  readonly #cells = Buffer.alloc(CELLS * CELL_BYTES)
  readonly #versions = new Float64Array(CELLS)

  /** The value follows its key. Long rows are not kept. */
  keep(hash: number, bytes: Uint8Array, from: number, keyBytes: number, valueBytes: number, at: Timestamp): void {
    const length = keyBytes + valueBytes
    if (HEAD_BYTES + length > CELL_BYTES) return
    const cells = this.#cells
    const cell = (hash % CELLS) * CELL_BYTES
    cells[cell] = keyBytes
    cells[cell + 1] = valueBytes
    for (let i = 0; i < length; i++) cells[cell + HEAD_BYTES + i] = bytes[from + i]!
    this.#versions[hash % CELLS] = at
  }

  /** The version of just that time, valid until the next commit. Undefined: it is not here. */
  find(hash: number, key: Key, timestamp: Timestamp): Found | undefined {
    const buffer = this.#cells
    const cell = (hash % CELLS) * CELL_BYTES
    if (this.#versions[hash % CELLS] !== timestamp || buffer[cell] !== key.length) return undefined
    for (let i = 0; i < key.length; i++) if (buffer[cell + HEAD_BYTES + i] !== key.charCodeAt(i)) return undefined
    const start = cell + HEAD_BYTES + key.length
    return { buffer, start, end: start + buffer[cell + 1]!, timestamp }
  }

  clear(): void {
    this.#versions.fill(0)
  }
}
