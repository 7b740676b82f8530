/**
 * A transaction's writes until it commits: the newest value (or removal) of each key, in key order, outside the JS heap.
 *
 * Entries lie one after the other in chunks of an address space that only grows:
 *
 *     address: u32 key length, u32 value length (ffffffff: removed), u32 number of the write, key, value, padded to 4
 *
 * which is a form that loads take as it is (Entries). In a large transaction entries with short values have chunks of their own:
 * entries of indexes are looked up in any order, so they stay in memory where rows go to the disk.
 *
 * The order is a two-level tree: leaves of up to 128 addresses, and the list of leaves. Writing in key order touches the
 * last leaf alone. A write of a key that is there already makes a new entry, and the journal knows the old one: a scan that began
 * earlier still finds what it may see (by the number of the write), and undoing walks the journal back and gives the
 * newest addresses back to the chunk, so a savepoint costs nothing but its number.
 */
import { type Entries, ENTRY_HEADER_BYTES as HEADER_BYTES, ENTRY_REMOVED as REMOVED } from '../engine/engine.ts'
import type { Key } from '../keys/brand.ts'
import { giveBack } from './give-back.ts'
import { type Order, orderTo, sameWords, seekFor } from './sought-key.ts'

/** Address arithmetic: every chunk is a whole number of units. The first chunk has one, later ones CHUNK_UNITS. */
const UNIT_BITS = 14
const UNIT_BYTES = 1 << UNIT_BITS
const CHUNK_UNITS = 64
/** A transaction that wrote more gives its memory back at its end. */
const GIVEN_BACK_UNITS = 4 * CHUNK_UNITS
/** From so much on, entries whose values are no longer than that lie apart. */
const APART_UNITS = 16 * CHUNK_UNITS
const APART_VALUE_MAX = 64
const LEAF_ENTRIES = 128
const HEADER_WORDS = HEADER_BYTES >>> 2
/** No entry: nothing was there before; in the journal, nothing was written (a mark). */
const NONE = 0xffff_ffff
/** So many writes behind a mark are looked at: a millisecond. */
const WRITES_LOOKED_AT = 16_384
/** Searching for one key costs as much as walking over so many. */
const SEARCH_COST = 32
/** So many versions of a key are walked without looking for a shortcut. */
const SHORT_CHAIN = 64
/** Below this a loop copies faster than a call. */
const COPY_LOOP_MAX = 48

interface Chunk {
  readonly bytes: Buffer
  readonly words: Uint32Array
  /** Address of its first byte. */
  readonly base: number
  /** Whether it holds entries with short values that lie apart. */
  readonly isShort: boolean
}

/** Chunks that are filled one after the other. */
interface Lane {
  readonly chunks: Chunk[]
  /** Where the next entry goes, and where the last chunk ends. */
  top: number
  end: number
  /** So many chunks are on the disk, as far as the system wants. */
  unloaded: number
}

interface Leaf {
  readonly entries: Uint32Array
  count: number
  /** Its first key, once a search has asked: that saves a visit to the entry's chunk, which may be on the disk. */
  first: Key | undefined
}

/** Chunks of ended transactions, for the next ones: V8 answers every few megabytes of new buffers with a full collection. */
const spareChunks: Buffer[] = []
const SPARE_CHUNKS_MAX = 16

function makeChunk(units: number, base: number, isShort: boolean): Chunk {
  const bytes = (units === CHUNK_UNITS ? spareChunks.pop() : undefined) ?? Buffer.allocUnsafeSlow(units * UNIT_BYTES)
  return { bytes, words: new Uint32Array(bytes.buffer, bytes.byteOffset, bytes.length >>> 2), base, isShort }
}

/** Stands where the writes of a chunk were undone and a later chunk still has some. */
const NO_CHUNK = makeChunk(0, 0, false)

const makeLane = (first: Chunk): Lane => ({
  chunks: [first],
  top: first.base,
  end: first.base + first.bytes.length,
  unloaded: 0,
})

/** The last chunk is being filled. */
const isUnloaded = (lane: Lane): boolean => lane.unloaded >= lane.chunks.length - 1

function twiceAsLong(numbers: Uint32Array<ArrayBuffer>): Uint32Array<ArrayBuffer> {
  const bigger = new Uint32Array(numbers.length * 2)
  bigger.set(numbers)
  return bigger
}

const makeLeaf = (): Leaf => ({ entries: new Uint32Array(LEAF_ENTRIES), count: 0, first: undefined })

/** What a transaction had written at some time. */
export interface WritesMark {
  readonly writes: number
  readonly undone: number
}

/** Where a key's entry is, or would be: see `seek`. */
export interface Position {
  leaf: number
  slot: number
}

export class WriteBuffer {
  /** By unit: the chunk it lies in. */
  readonly #chunks: Chunk[]
  readonly #rows: Lane
  /** Entries with short values, once there is much. */
  #short: Lane | undefined
  readonly #leaves: Leaf[] = [makeLeaf()]
  #count = 0
  /** The entries in the order they were written. */
  #journal = new Uint32Array(16)
  /** By write: the entry that the key had before it. */
  #before = new Uint32Array(16)
  #writes = 0
  /** Writes there were at the newest `markNow`, and how often writes before such a mark were undone. */
  #marked = 0
  #undone = 0
  /** What `asOf` has found for entries with long histories, the youngest of which is of the write `newest`. */
  #shortcuts: { readonly writes: number; newest: number; readonly ends: Map<number, number> } | undefined
  /** Result of the last #find, or the place of the last write: whoever goes through the keys in order finds the next one beside it. */
  #leaf = 0
  #slot = 0
  /** No key is above this one. Of a buffer with many: two strings are compared in a third of the time of a string and bytes. */
  #top: Key | undefined
  /** Someone reads on in it after its transaction's end: no other transaction may have it. */
  isKept = false

  readonly #apartUnits: number

  constructor(apartUnits = APART_UNITS) {
    this.#apartUnits = apartUnits
    const first = makeChunk(1, 0, false)
    this.#chunks = [first]
    this.#rows = makeLane(first)
  }

  /** Number of keys. */
  get count(): number {
    return this.#count
  }

  /** Number of writes so far, overwritten ones included: a savepoint is this number. */
  get writes(): number {
    return this.#writes
  }

  /** Bytes of memory in use. */
  get bytes(): number {
    const short = this.#short
    const free = this.#rows.end - this.#rows.top + (short === undefined ? 0 : short.end - short.top)
    return this.#chunks.length * UNIT_BYTES - free
  }

  put(key: Key, value: Uint8Array, length = value.length): void {
    const at = this.#append(key, length, length)
    const chunk = this.#chunks[at >>> UNIT_BITS]!
    const to = chunk.bytes
    const from = at - chunk.base + HEADER_BYTES + key.length
    if (length <= COPY_LOOP_MAX) for (let i = 0; i < length; i++) to[from + i] = value[i]!
    else to.set(length === value.length ? value : value.subarray(0, length), from)
    this.#enter(key, at)
  }

  /** The same of a key and the value that follows it in a buffer. False: the key was there. */
  putBytes(from: Buffer, start: number, keyBytes: number, valueBytes: number): boolean {
    const at = this.#room(keyBytes, valueBytes, valueBytes)
    const chunk = this.#chunks[at >>> UNIT_BITS]!
    const to = chunk.bytes
    const first = at - chunk.base + HEADER_BYTES
    const bytes = keyBytes + valueBytes
    if (bytes <= COPY_LOOP_MAX) for (let i = 0; i < bytes; i++) to[first + i] = from[start + i]!
    else to.set(new Uint8Array(from.buffer, from.byteOffset + start, bytes), first)
    const count = this.#count
    if (this.#stepsTo(at)) {
      this.#top = undefined
      this.#insert(at)
      this.#record(at, NONE)
    } else this.#enter(this.keyOf(at), at)
    return this.#count > count
  }

  /** Walks on from the last write to the place of an entry's key; false when that lies before, is far or is taken. */
  #stepsTo(entry: number): boolean {
    let leaf = this.#leaves[this.#leaf]
    if (leaf === undefined || this.#slot >= leaf.count) return false
    for (let steps = 0; steps < SEARCH_COST; steps++) {
      const order = this.#compareEntries(entry, leaf.entries[this.#slot]!)
      if (order <= 0) return order < 0 && steps > 0
      if (++this.#slot < leaf.count) continue
      leaf = this.#leaves[this.#leaf + 1]
      if (leaf === undefined || this.#compareEntries(entry, leaf.entries[0]!) < 0) return true
      this.#leaf++
      this.#slot = 0
    }
    return false
  }

  /** The key is gone: a mark that hides what is stored. */
  remove(key: Key): void {
    this.#enter(key, this.#append(key, 0, REMOVED))
  }

  /** A step in the journal without a write: what is kept elsewhere can be undone with the rest. Returns its number. */
  mark(): number {
    this.#record(NONE, NONE)
    return this.#writes
  }

  /** Writes the header and key of the next write's entry, and returns its address. */
  #append(key: Key, valueBytes: number, valueWord: number): number {
    const at = this.#room(key.length, valueBytes, valueWord)
    const chunk = this.#chunks[at >>> UNIT_BITS]!
    const to = chunk.bytes
    const from = at - chunk.base + HEADER_BYTES
    if (key.length <= COPY_LOOP_MAX) for (let i = 0; i < key.length; i++) to[from + i] = key.charCodeAt(i)
    else to.latin1Write(key, from)
    return at
  }

  /** Room for an entry, with its header. */
  #room(keyBytes: number, valueBytes: number, valueWord: number): number {
    const size = (HEADER_BYTES + keyBytes + valueBytes + 3) & ~3
    const lane = this.#short !== undefined && valueBytes <= APART_VALUE_MAX ? this.#short : this.#rows
    if (lane.top + size > lane.end) this.#addChunk(lane, size)
    const at = lane.top
    lane.top += size
    const chunk = this.#chunks[at >>> UNIT_BITS]!
    const word = (at - chunk.base) >>> 2
    chunk.words[word] = keyBytes
    chunk.words[word + 1] = valueWord
    chunk.words[word + 2] = this.#writes
    return at
  }

  #addChunk(lane: Lane, size: number): void {
    const chunk = this.#newChunk(Math.max(CHUNK_UNITS, Math.ceil(size / UNIT_BYTES)), lane === this.#short)
    lane.chunks.push(chunk)
    lane.top = chunk.base
    lane.end = chunk.base + chunk.bytes.length
    if (this.#short === undefined && this.#chunks.length > this.#apartUnits) {
      this.#short = makeLane(this.#newChunk(CHUNK_UNITS, true))
    }
  }

  #newChunk(units: number, isShort: boolean): Chunk {
    const chunk = makeChunk(units, this.#chunks.length * UNIT_BYTES, isShort)
    for (let i = 0; i < units; i++) this.#chunks.push(chunk)
    return chunk
  }

  /** Gives the new entry its place in the order. */
  #enter(key: Key, at: number): void {
    const last = this.#leaves.length - 1
    const leaf = this.#leaves[last]!
    let before = NONE
    let isLast = leaf.count === 0 || this.#isAboveTop(key)
    if (!isLast) {
      seekFor(key)
      isLast = this.#order(leaf.entries[leaf.count - 1]!, 0) > 0
    }
    if (isLast) {
      this.#top = last > 0 ? key : undefined
      this.#leaf = last
      this.#slot = leaf.count
      this.#insert(at)
    } else if (this.#findSought(key)) {
      const entries = this.#leaves[this.#leaf]!.entries
      before = entries[this.#slot]!
      entries[this.#slot] = at
    } else {
      this.#insert(at)
    }
    this.#record(at, before)
  }

  #isAboveTop(key: Key): boolean {
    return this.#top !== undefined && key > this.#top
  }

  #record(at: number, before: number): void {
    const i = this.#writes++
    if (i === this.#journal.length) {
      this.#journal = twiceAsLong(this.#journal)
      this.#before = twiceAsLong(this.#before)
    }
    this.#journal[i] = at
    this.#before[i] = before
  }

  /** Puts `at` before the entry at (#leaf, #slot). A full last leaf that grows at its end is left full. */
  #insert(at: number): void {
    this.#count++
    let leaf = this.#leaves[this.#leaf]!
    if (leaf.count === LEAF_ENTRIES) {
      const right = makeLeaf()
      this.#leaves.splice(this.#leaf + 1, 0, right)
      const keep = this.#slot === LEAF_ENTRIES ? LEAF_ENTRIES : LEAF_ENTRIES >>> 1
      right.entries.set(leaf.entries.subarray(keep))
      right.count = LEAF_ENTRIES - keep
      leaf.count = keep
      if (this.#slot >= keep) {
        this.#leaf++
        this.#slot -= keep
        leaf = right
      }
    }
    const { entries } = leaf
    if (this.#slot < leaf.count) entries.copyWithin(this.#slot + 1, this.#slot, leaf.count)
    if (this.#slot === 0) leaf.first = undefined
    entries[this.#slot] = at
    leaf.count++
  }

  #delete(): void {
    this.#count--
    const leaf = this.#leaves[this.#leaf]!
    leaf.entries.copyWithin(this.#slot, this.#slot + 1, leaf.count)
    leaf.count--
    leaf.first = undefined
    if (leaf.count === 0 && this.#leaves.length > 1) this.#leaves.splice(this.#leaf, 1)
  }

  /** Sets (#leaf, #slot) to the first entry at or above the key; true when it is the key's own. */
  #find(key: Key): boolean {
    seekFor(key)
    return this.#findSought(key)
  }

  #findSought(key: Key): boolean {
    const near = this.#findNear()
    if (near !== undefined) return near
    let low = 0
    let high = this.#leaves.length - 1
    // The last leaf that begins at or below the key.
    while (low < high) {
      const middle = (low + high + 1) >>> 1
      const each = this.#leaves[middle]!
      if (key >= (each.first ??= this.keyOf(each.entries[0]!))) low = middle
      else high = middle - 1
    }
    this.#leaf = low
    const { entries, count } = this.#leaves[low]!
    // So many words the key has in common with those on either side, and thus with all between.
    let sameBelow = 0
    let sameAbove = 0
    let from = 0
    let to = count
    while (from < to) {
      const middle = (from + to) >>> 1
      const order = this.#order(entries[middle]!, Math.min(sameBelow, sameAbove))
      if (order === 0) {
        this.#slot = middle
        return true
      }
      if (order > 0) {
        from = middle + 1
        sameBelow = sameWords(order)
      } else {
        to = middle
        sameAbove = sameWords(order)
      }
    }
    this.#slot = from
    return false
  }

  /** The same for a key at or right behind the place of the last one; undefined when it is elsewhere. */
  #findNear(): boolean | undefined {
    const leaf = this.#leaves[this.#leaf]
    if (leaf === undefined || this.#slot > leaf.count) return undefined
    let order = this.#slot < leaf.count ? this.#order(leaf.entries[this.#slot]!, 0) : -1
    if (order === 0) return true
    if (order > 0) this.#slot++
    else if (this.#slot === 0 || this.#order(leaf.entries[this.#slot - 1]!, 0) <= 0) return undefined
    if (order > 0 && this.#slot < leaf.count) {
      order = this.#order(leaf.entries[this.#slot]!, 0)
      if (order === 0) return true
      return order > 0 ? undefined : false
    }
    if (this.#slot < leaf.count) return false
    const after = this.#leaves[this.#leaf + 1]
    return after === undefined || this.#order(after.entries[0]!, 0) < 0 ? false : undefined
  }

  /** Where the sought key lies from an entry's, whose first `same` words it is known to have. */
  #order(at: number, same: number): Order {
    const { base, words, bytes } = this.#chunks[at >>> UNIT_BITS]!
    const header = (at - base) >>> 2
    return orderTo(words, bytes, header + HEADER_WORDS, words[header]!, same)
  }

  #compare(key: Key, at: number): number {
    const chunk = this.#chunks[at >>> UNIT_BITS]!
    const start = at - chunk.base
    const length = chunk.words[start >>> 2]!
    const bytes = chunk.bytes
    const common = Math.min(length, key.length)
    for (let i = 0, j = start + HEADER_BYTES; i < common; i++, j++) {
      const order = key.charCodeAt(i) - bytes[j]!
      if (order !== 0) return order
    }
    return key.length - length
  }

  #compareEntries(a: number, b: number): number {
    const left = this.#chunks[a >>> UNIT_BITS]!
    const right = this.#chunks[b >>> UNIT_BITS]!
    const x = a - left.base
    const y = b - right.base
    const end = HEADER_BYTES + Math.min(left.words[x >>> 2]!, right.words[y >>> 2]!)
    let i = HEADER_BYTES
    while (i < end && left.words[(x + i) >>> 2] === right.words[(y + i) >>> 2]) i += 4
    for (; i < end; i++) {
      const order = left.bytes[x + i]! - right.bytes[y + i]!
      if (order !== 0) return order
    }
    return left.words[x >>> 2]! - right.words[y >>> 2]!
  }

  /** The entry of a key; undefined when this buffer has not written it. */
  lookup(key: Key): number | undefined {
    if (this.#count === 0 || !this.#find(key)) return undefined
    return this.#leaves[this.#leaf]!.entries[this.#slot]!
  }

  has(key: Key): boolean {
    return this.#count > 0 && !this.#isAboveTop(key) && this.#reaches(key) && this.#find(key)
  }

  /** The highest key that was written; empty when there is none. */
  get lastKey(): Key | '' {
    if (this.#count === 0) return ''
    const last = this.#leaves[this.#leaves.length - 1]!
    return this.keyOf(last.entries[last.count - 1]!)
  }

  /** Whether a key lies between the first and the last that was written. */
  #reaches(key: Key): boolean {
    const last = this.#leaves[this.#leaves.length - 1]!
    return (
      this.#compare(key, last.entries[last.count - 1]!) <= 0 && this.#compare(key, this.#leaves[0]!.entries[0]!) >= 0
    )
  }

  /** True when some key in [from, to) was written; `live` counts values only, not removals. */
  anyIn(from: Key, to: Key, live: boolean): boolean {
    const position = { leaf: 0, slot: 0 }
    this.seek(position, from)
    for (let at = this.entryAt(position); at !== undefined && this.#compare(to, at) > 0; at = this.next(position)) {
      if (!live || !this.isRemoval(at)) return true
    }
    return false
  }

  /** How many keys in [from, to) were written, removals too. */
  countIn(from: Key, to: Key): number {
    if (this.#count === 0) return 0
    this.#find(from)
    const [firstLeaf, firstSlot] = [this.#leaf, this.#slot]
    this.#find(to)
    let count = this.#slot - firstSlot
    for (let leaf = firstLeaf; leaf < this.#leaf; leaf++) count += this.#leaves[leaf]!.count
    return count
  }

  /** Moves to the first entry at or above the key. Positions end with the next write. */
  seek(position: Position, key: Key): void {
    this.#find(key)
    position.leaf = this.#leaf
    position.slot = this.#slot
  }

  /** The entry at a position; undefined behind the last one. */
  entryAt(position: Position): number | undefined {
    const leaf = this.#leaves[position.leaf]
    if (leaf === undefined) return undefined
    if (position.slot < leaf.count) return leaf.entries[position.slot]
    const after = this.#leaves[position.leaf + 1]
    if (after === undefined) return undefined
    position.leaf++
    position.slot = 0
    return after.entries[0]
  }

  /** Steps on and returns the entry there. */
  next(position: Position): number | undefined {
    position.slot++
    return this.entryAt(position)
  }

  /** Steps back and returns the entry there; undefined before the first one. */
  previous(position: Position): number | undefined {
    if (position.slot === 0) {
      if (position.leaf === 0) return undefined
      position.leaf--
      position.slot = this.#leaves[position.leaf]!.count
    }
    position.slot--
    return this.#leaves[position.leaf]!.entries[position.slot]
  }

  isRemoval(entry: number): boolean {
    const chunk = this.#chunks[entry >>> UNIT_BITS]!
    return chunk.words[((entry - chunk.base) >>> 2) + 1] === REMOVED
  }

  /** The memory an entry lies in; offsets below are into it. */
  bufferOf(entry: number): Buffer {
    return this.#chunks[entry >>> UNIT_BITS]!.bytes
  }

  keyStart(entry: number): number {
    return entry - this.#chunks[entry >>> UNIT_BITS]!.base + HEADER_BYTES
  }

  keyLength(entry: number): number {
    const chunk = this.#chunks[entry >>> UNIT_BITS]!
    return chunk.words[(entry - chunk.base) >>> 2]!
  }

  /** 0 for a removal. The value follows the key. */
  valueLength(entry: number): number {
    const chunk = this.#chunks[entry >>> UNIT_BITS]!
    const length = chunk.words[((entry - chunk.base) >>> 2) + 1]!
    return length === REMOVED ? 0 : length
  }

  keyOf(entry: number): Key {
    const start = this.keyStart(entry)
    return this.bufferOf(entry).latin1Slice(start, start + this.keyLength(entry)) as Key
  }

  valueOf(entry: number): Buffer {
    const start = this.keyStart(entry) + this.keyLength(entry)
    return this.bufferOf(entry).subarray(start, start + this.valueLength(entry))
  }

  /** In key order the entries of each leaf, and where they end when they lie one after the other in one buffer. */
  *leaves(): Generator<{ readonly entries: Uint32Array; readonly end: number | undefined }> {
    for (const leaf of this.#leaves) {
      if (leaf.count === 0) continue
      const { entries, count } = leaf
      const { base, words, bytes } = this.#chunks[entries[0]! >>> UNIT_BITS]!
      let end = entries[0]!
      let i = 0
      for (; i < count && entries[i] === end && end - base < bytes.length; i++) {
        const word = (end - base) >>> 2
        const length = words[word + 1]!
        end += (HEADER_BYTES + words[word]! + (length === REMOVED ? 0 : length) + 3) & ~3
      }
      yield { entries: entries.subarray(0, count), end: i === count ? end : undefined }
    }
  }

  /** The entries from one address to another of the same buffer. */
  entriesAt(from: number, to: number): Entries {
    const { base, bytes } = this.#chunks[from >>> UNIT_BITS]!
    return { buffer: bytes, start: from - base, end: to - base }
  }

  /** The number of the write that made an entry. */
  writeOf(entry: number): number {
    const chunk = this.#chunks[entry >>> UNIT_BITS]!
    return chunk.words[((entry - chunk.base) >>> 2) + 2]!
  }

  /** What the key's entry was after so many writes; undefined when it was not written then. */
  asOf(entry: number, writes: number): number | undefined {
    let at = entry
    for (let write = this.writeOf(at), steps = 0; write >= writes; write = this.writeOf(at)) {
      if (++steps > SHORT_CHAIN) return this.#farBack(at, writes)
      at = this.#before[write]!
      if (at === NONE) return undefined
    }
    return at
  }
  /** A cursor may look at a counter again and again while its loop raises it: each walk ends where the last one began. */
  #farBack(entry: number, writes: number): number | undefined {
    if (this.#shortcuts?.writes !== writes) this.#shortcuts = { writes, newest: 0, ends: new Map() }
    const shortcuts = this.#shortcuts
    let at = entry
    while (at !== NONE && this.writeOf(at) >= writes) {
      const end = shortcuts.ends.get(at)
      if (end !== undefined) shortcuts.ends.delete(at)
      at = end ?? this.#before[this.writeOf(at)]!
    }
    shortcuts.ends.set(entry, at)
    shortcuts.newest = Math.max(shortcuts.newest, this.writeOf(entry))
    return at === NONE ? undefined : at
  }

  /** The first write of an entry's key after so many writes; the entry itself was made after them. */
  firstSince(entry: number, writes: number): number {
    let first = this.writeOf(entry)
    for (let at = this.#before[first]!; at !== NONE; at = this.#before[first]!) {
      const write = this.writeOf(at)
      if (write < writes) break
      first = write
    }
    return first
  }

  /** Compares an entry's key with a key. */
  compareEntry(entry: number, key: Key): number {
    return -this.#compare(key, entry)
  }

  /** For `writtenSince`. */
  markNow(): WritesMark {
    this.#marked = this.#writes
    return { writes: this.#writes, undone: this.#undone }
  }

  /**
   * Whether one of the writes since the mark is of a key in [from, to), or what was there then has been undone. They are looked at
   * one by one; when there are very many the answer is true.
   */
  writtenSince(mark: WritesMark, from: Key, to: Key): boolean {
    if (mark.undone !== this.#undone || this.#writes - mark.writes > WRITES_LOOKED_AT) return true
    for (let i = mark.writes; i < this.#writes; i++) {
      const at = this.#journal[i]!
      if (at !== NONE && this.#compare(from, at) <= 0 && this.#compare(to, at) > 0) return true
    }
    return false
  }

  /** Undoes every write after the first `writes`. */
  rollbackTo(writes: number): void {
    if (writes < this.#marked) {
      this.#marked = writes
      this.#undone++
    }
    const isMuch = (this.#writes - writes) * SEARCH_COST > this.#count
    if (isMuch) this.#keepAsOf(writes)
    // Addresses are given again.
    if (this.#shortcuts !== undefined && this.#shortcuts.newest >= writes) this.#shortcuts = undefined
    while (this.#writes > writes) {
      const at = this.#journal[--this.#writes]!
      if (at === NONE) continue
      if (!isMuch) {
        this.#find(this.keyOf(at))
        const before = this.#before[this.#writes]!
        if (before === NONE) this.#delete()
        else this.#leaves[this.#leaf]!.entries[this.#slot] = before
      }
      this.#giveBack(at)
    }
  }

  /** The order as it was after so many writes, in one walk over all keys. */
  #keepAsOf(writes: number): void {
    const leaves = this.#leaves
    let keptLeaves = 0
    this.#count = this.#leaf = this.#slot = 0
    for (const leaf of leaves) {
      const { entries, count } = leaf
      leaf.count = 0
      leaf.first = undefined
      for (let i = 0; i < count; i++) {
        const entry = this.asOf(entries[i]!, writes)
        if (entry !== undefined) entries[leaf.count++] = entry
      }
      this.#count += leaf.count
      if (leaf.count > 0) leaves[keptLeaves++] = leaf
    }
    leaves.length = Math.max(keptLeaves, 1)
  }

  /** Takes back an entry that was undone, the newest of its lane. */
  #giveBack(at: number): void {
    const { base, bytes, isShort } = this.#chunks[at >>> UNIT_BITS]!
    const lane = isShort ? this.#short! : this.#rows
    lane.top = at
    if (lane.end === base + bytes.length) return
    lane.end = base + bytes.length
    while (lane.chunks.at(-1)!.base > base) this.#drop(lane.chunks.pop()!)
    const short = this.#short
    if (short !== undefined && short.top === short.chunks[0]!.base) {
      for (const chunk of short.chunks) this.#drop(chunk)
      this.#short = undefined
    }
    while (this.#chunks.at(-1) === NO_CHUNK) this.#chunks.pop()
    lane.unloaded = Math.min(lane.unloaded, lane.chunks.length)
  }

  #drop({ base, bytes }: Chunk): void {
    this.#chunks.fill(NO_CHUNK, base >>> UNIT_BITS, (base + bytes.length) >>> UNIT_BITS)
  }

  /** Hands the memory of all that is full to `unload`, each part once; entries with short values only when nothing else is left. */
  unload(unload: (bytes: Buffer) => void): void {
    const lane = this.#short !== undefined && isUnloaded(this.#rows) ? this.#short : this.#rows
    while (!isUnloaded(lane)) unload(lane.chunks[lane.unloaded++]!.bytes)
  }

  /** Empty again, keeping the first chunk and leaf. */
  reset(): void {
    // Setting a length leaves compiled code, even where it changes nothing.
    if (this.#leaves.length > 1) this.#leaves.length = 1
    this.#leaves[0]!.count = 0
    if (this.#chunks.length > GIVEN_BACK_UNITS) {
      const chunks = new Set(this.#chunks.slice(1).filter((chunk) => chunk !== NO_CHUNK))
      giveBack(Array.from(chunks, ({ bytes }) => bytes.buffer as ArrayBuffer))
    } else if (this.#chunks.length > 1 && this.#rows.unloaded === 0) {
      for (const { bytes } of this.#rows.chunks)
        if (bytes.length === CHUNK_UNITS * UNIT_BYTES && spareChunks.length < SPARE_CHUNKS_MAX) spareChunks.push(bytes)
    }
    if (this.#chunks.length > 1) this.#chunks.length = 1
    const rows = this.#rows
    if (rows.chunks.length > 1) rows.chunks.length = 1
    rows.unloaded = rows.top = 0
    rows.end = UNIT_BYTES
    this.#short = this.#top = this.#shortcuts = undefined
    this.#count = 0
    this.#writes = 0
    this.#marked = 0
    this.#undone = 0
    if (this.#journal.length > 1024) {
      this.#journal = new Uint32Array(16)
      this.#before = new Uint32Array(16)
    }
  }

  /** All writes in key order, for people: 'key = 12 bytes', 'key removed'. */
  print(printKey: (key: Key) => string): string {
    const lines: string[] = []
    const position = { leaf: 0, slot: 0 }
    for (let at = this.entryAt(position); at !== undefined; at = this.next(position)) {
      lines.push(`${printKey(this.keyOf(at))} ${this.isRemoval(at) ? 'removed' : `= ${this.valueLength(at)} bytes`}`)
    }
    return lines.join('\n')
  }
}
