/**
 * One side of a join in sixteen files, by a hash of its keys. A key is turned into bytes once, and never back: equal keys are equal
 * bytes, so parts are split and searched without a value being made.
 *
 *     a record:    size | hash | key's length | key, filled up to whole words | row          a key with a NULL in it has no bytes
 */
import type { Row, Value } from '../../types/value.ts'
import { type Decoder, Encoder, SpillFile } from '../memory/spill.ts'
import { type Execution, type MutableRow, type Pause, type RowBatch, SLICE_OVER } from '../operator.ts'
import { NULL_KEY } from './probe.ts'

const PART_BITS = 4

export class Parts {
  readonly files: readonly SpillFile[]
  /** Takes the next row's key; or it says that there is a NULL in that. */
  readonly key = new Encoder(true)
  isNull = false
  sawNull = false
  readonly #keepsNulls: boolean
  readonly #shift: number

  /** `depth`: how many times its rows have been parted before. */
  constructor(x: Execution, owner: object, keepsNulls: boolean, depth = 0) {
    this.files = Array.from({ length: 1 << PART_BITS }, () => new SpillFile(x, owner))
    this.#keepsNulls = keepsNulls
    this.#shift = 32 - PART_BITS * (depth + 1)
  }

  /** Begins a record with the key that has been written, for the caller to add the row and end it. Undefined: the row is left out. */
  begin(): SpillFile | undefined {
    const { key, isNull } = this
    const bytes = isNull ? 0 : (key.length + 3) & ~3
    key.uint32(0)
    key.length = 0
    if (isNull) {
      this.isNull = false
      this.sawNull = true
      if (!this.#keepsNulls) return undefined
    }
    const { view } = key
    let hash = 0
    for (let at = 0; at < bytes; at += 4) hash = mixed(hash, view.getInt32(at, true))
    hash = mixed(hash, bytes)
    const file = this.#fileOf(hash)
    const to = file.begin()
    to.uint32(hash)
    to.uint32(bytes)
    to.copy(view, 0, bytes)
    return file
  }

  /** `wanted`: the other columns come back as NULL. */
  add(row: Row, wanted: readonly boolean[]): void {
    const file = this.begin()
    if (file === undefined) return
    const to = file.encoder
    to.uint32(wanted.length)
    for (let i = 0; i < wanted.length; i++) to.value(wanted[i] ? (row[i] as Value) : null)
    file.end()
  }

  /** Takes all records of a part that was too large. */
  *takeOver(x: Execution, part: SpillFile): Generator<Pause, void, undefined> {
    const copy = ({ view, at }: Decoder, end: number): undefined => {
      const file = this.#fileOf(view.getInt32(at, true))
      file.begin().copy(view, at, end)
      file.end()
    }
    for (const _ of part.read(copy)) if (x.sliceOver()) yield SLICE_OVER
    part.close()
  }

  close(): void {
    for (const file of this.files) file.close()
  }

  #fileOf(hash: number): SpillFile {
    return this.files[(hash >>> this.#shift) & (this.files.length - 1)]!
  }
}

function mixed(hash: number, word: number): number {
  const product = Math.imul(hash ^ word, 0x85eb_ca6b)
  return Math.imul(product ^ (product >>> 15), 0xc2b2_ae35)
}

/** The keys of one part, to dense numbers. */
export class PartKeys {
  size = 0
  /** For each key: its number, then its hash, length and bytes as in its record. */
  readonly #known = new Encoder(true)
  /** Places in `#known` plus one: open addressing, at most half full. */
  #slots = new Int32Array(1 << 10)

  get bytes(): number {
    return this.#known.length + this.#slots.byteLength
  }

  /** The batches of a part's rows. `take` hears the number of each one's key, and says whether the row is wanted. */
  read(part: SpillFile, adds: boolean, take: (id: number) => boolean): Iterable<RowBatch> {
    return part.read((from): MutableRow | undefined => {
      const { view, at } = from
      const end = at + 8 + view.getInt32(at + 4, true)
      if (!take(end === at + 8 ? NULL_KEY : this.#numberOf(view, at, end, adds))) return undefined
      from.at = end
      return from.list()
    })
  }

  #numberOf(view: DataView, start: number, end: number, adds: boolean): number {
    const slots = this.#slots
    const known = this.#known.view
    let slot = firstSlot(view.getInt32(start, true), slots)
    for (; slots[slot] !== 0; slot = (slot + 1) & (slots.length - 1)) {
      const place = slots[slot]! - 1
      const distance = place + 4 - start
      let at = start
      while (at < end && view.getInt32(at, true) === known.getInt32(at + distance, true)) at += 4
      if (at === end) return known.getInt32(place, true)
    }
    if (!adds) return -1
    slots[slot] = this.#known.length + 1
    this.#known.uint32(this.size++)
    this.#known.copy(view, start, end)
    if (2 * this.size > slots.length) this.#grow()
    return this.size - 1
  }

  #grow(): void {
    const slots = (this.#slots = new Int32Array(4 * this.#slots.length))
    const { view, length } = this.#known
    for (let place = 0; place < length; place += 12 + view.getInt32(place + 8, true)) {
      let slot = firstSlot(view.getInt32(place + 4, true), slots)
      while (slots[slot] !== 0) slot = (slot + 1) & (slots.length - 1)
      slots[slot] = place + 1
    }
  }
}

/** The hashes of a part begin alike. */
const firstSlot = (hash: number, slots: Int32Array): number =>
  Math.imul(hash ^ (hash >>> 16), 0x9e37_79b1) >>> (Math.clz32(slots.length) + 1)
