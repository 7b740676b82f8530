/**
 * When was this key written last? A small table of timestamps by hash that answers "not after t" for most keys without
 * asking the engine; a collision or a large commit only makes it answer "perhaps". Of keys that are written often it has the
 * newest values too (hot-rows.ts).
 */
import type { Found } from '../engine/engine.ts'
import type { Key, Timestamp } from '../keys/brand.ts'
import { HotRows } from './hot-rows.ts'

const SLOTS = 1 << 16
/** A key that is written twice in so long, a second, is likely to be read soon. */
const HOT_WITHIN = 1000 * 4096

export class RecentWrites {
  readonly #slots = new Float64Array(SLOTS)
  #floor: number
  /** The newest timestamp in the table. */
  #newest = 0
  #hot: HotRows | undefined

  /** Nothing is known about writes up to `since`. Later ones are recorded in the order of their timestamps. */
  constructor(since: Timestamp) {
    this.#floor = since
  }

  record(key: Key, at: Timestamp): void {
    this.#slots[slotOf(key)] = this.#newest = at
  }

  /** The same for a key given as bytes. `valueBytes`: so long is the value behind it, if that may be kept. */
  recordBytes(bytes: Uint8Array, from: number, to: number, at: Timestamp, valueBytes = 0): void {
    let hash = HASH_START
    for (let i = from; i < to; i++) hash = Math.imul(hash ^ bytes[i]!, HASH_FACTOR)
    const place = slot(hash)
    if (valueBytes > 0 && at - this.#slots[place]! < HOT_WITHIN)
      (this.#hot ??= new HotRows()).keep(place, bytes, from, to - from, valueBytes, at)
    this.#slots[place] = this.#newest = at
  }

  /** What a snapshot sees of the key. Undefined: ask the engine. */
  valueAt(key: Key, at: Timestamp): Found | undefined {
    if (this.#hot === undefined) return undefined
    const place = slotOf(key)
    const last = this.#slots[place] as Timestamp
    return last > this.#floor && last <= at ? this.#hot.find(place, key, last) : undefined
  }

  /** Something that was recorded has not been written, or is going. */
  forgetValues(): void {
    this.#hot?.clear()
  }

  /** A commit of many keys: anything may have been written at `at`. */
  recordMany(at: Timestamp): void {
    this.#floor = at
  }

  /** False: surely no write of the key after `at`. True: ask the engine. */
  mayBeNewer(key: Key, at: Timestamp): boolean {
    return at < this.#floor || (at < this.#newest && this.#slots[slotOf(key)]! > at)
  }
}

const HASH_START = 0x811c_9dc5
const HASH_FACTOR = 0x0100_0193
const slot = (hash: number): number => (hash ^ (hash >>> 16)) & (SLOTS - 1)

function slotOf(key: Key): number {
  let hash = HASH_START
  for (let i = 0; i < key.length; i++) hash = Math.imul(hash ^ key.charCodeAt(i), HASH_FACTOR)
  return slot(hash)
}
