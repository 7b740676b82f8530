/**
 * uuids to dense numbers, by their four words. A Map hashes each new string and then looks at the one that it holds.
 * This table does neither, and is also asked for a uuid where it lies in a page, so that no string is made at all.
 */
import { writeUuid } from '../types/misc/identifiers.ts'
import type { Value } from '../types/value.ts'

const parsedBytes = new Uint8Array(16)
const parsed = new DataView(parsedBytes.buffer)

function mixed(hash: number, word: number): number {
  const product = Math.imul(hash ^ word, 0x85eb_ca6b)
  return product ^ (product >>> 15)
}

export class UuidTable {
  size = 0
  #numberOfNull = -1
  /** Four for each number. */
  readonly #words: number[] = []
  /** Numbers plus one: open addressing, at most half full. */
  #slots = new Int32Array(8)

  /** -1 when it is not there. */
  find(value: Value): number {
    if (value === null) return this.#numberOfNull
    writeUuid(value as string, parsedBytes, 0)
    return this.findStored(parsed, 0)
  }

  findStored(view: DataView, at: number): number {
    return (
      this.#slots[
        this.#slotOf(view.getInt32(at), view.getInt32(at + 4), view.getInt32(at + 8), view.getInt32(at + 12))
      ]! - 1
    )
  }

  add(value: Value): number {
    const found = this.find(value)
    if (found >= 0) return found
    const number = this.size++
    if (value === null) this.#numberOfNull = number
    this.#words.push(parsed.getInt32(0), parsed.getInt32(4), parsed.getInt32(8), parsed.getInt32(12))
    if (2 * this.size > this.#slots.length) {
      this.#slots = new Int32Array(4 * this.#slots.length)
      for (let each = 0; each < number; each++) this.#put(each)
    }
    this.#put(number)
    return number
  }

  #put(number: number): void {
    if (number === this.#numberOfNull) return
    const words = this.#words
    const at = 4 * number
    this.#slots[this.#slotOf(words[at]!, words[at + 1]!, words[at + 2]!, words[at + 3]!)] = number + 1
  }

  /** Their slot, or the empty one that they would take. */
  #slotOf(a: number, b: number, c: number, d: number): number {
    const slots = this.#slots
    const words = this.#words
    const mask = slots.length - 1
    for (let slot = mixed(mixed(mixed(mixed(mixed(0, a), b), c), d), 0) & mask; ; slot = (slot + 1) & mask) {
      const at = 4 * (slots[slot]! - 1)
      if (at < 0 || (words[at + 3] === d && words[at] === a && words[at + 1] === b && words[at + 2] === c)) return slot
    }
  }
}
