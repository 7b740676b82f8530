/**
 * Keys with their values, outside the JavaScript heap, to be put in key order.
 *
 *     entry: u32 key length, u32 value length, key, value
 *
 * They are sorted by counting, by the four bytes behind what all keys share; then those that agree in these are, the same way. That is
 * stable, so keys that came in order within equal bytes (entries of equal values, by row) need no more.
 */

const HEADER_BYTES = 8
const WORD_BYTES = 4
/** Below this a loop copies faster than a call. */
const COPY_LOOP_MAX = 48
/** So few keys are compared with each other. */
const COMPARED_MAX = 32
/** Entries that are looked at in one stretch: a millisecond or two. */
const STRETCH = 16_384

/** Entries whose keys agree in their first `depth` bytes, where a key that has ended goes on with zeros. */
interface Group {
  readonly from: number
  readonly to: number
  readonly depth: number
}

export class EntryRun {
  buffer = Buffer.allocUnsafeSlow(4096)
  bytes = 0
  count = 0
  /** No key came after a greater one. */
  isAscending = true
  #view = new DataView(this.buffer.buffer)
  #entries = new Uint32Array(256)

  /** Of `key` the first `keyBytes`, of `value` [start, end). */
  add(key: Uint8Array | string, keyBytes: number, value: Uint8Array, start: number, end: number): void {
    const entry = this.#room(keyBytes, end - start)
    const to = this.buffer
    const at = entry + HEADER_BYTES
    if (typeof key !== 'string') copy(key, 0, keyBytes, to, at)
    else if (keyBytes > COPY_LOOP_MAX) to.latin1Write(key, at)
    else for (let i = 0; i < keyBytes; i++) to[at + i] = key.charCodeAt(i)
    copy(value, start, end, to, at + keyBytes)
    if (this.isAscending && this.count > 0)
      this.isAscending = this.#compare(this.#entries[this.count - 1]!, entry, 0) <= 0
    this.#entries[this.count++] = entry
  }

  #room(keyBytes: number, valueBytes: number): number {
    const entry = this.bytes
    this.bytes += HEADER_BYTES + keyBytes + valueBytes
    // A word may be read from a key's last byte on.
    if (this.bytes + WORD_BYTES > this.buffer.length) {
      const larger = Buffer.allocUnsafeSlow(2 * this.bytes)
      this.buffer.copy(larger, 0, 0, entry)
      this.buffer = larger
      this.#view = new DataView(larger.buffer)
    }
    if (this.count === this.#entries.length) {
      const more = new Uint32Array(2 * this.count)
      more.set(this.#entries)
      this.#entries = more
    }
    this.#view.setInt32(entry, keyBytes, true)
    this.#view.setInt32(entry + WORD_BYTES, valueBytes, true)
    return entry
  }

  /** Of the entry in this place; its value follows its key in `buffer`. */
  keyStart(place: number): number {
    return this.#entries[place]! + HEADER_BYTES
  }
  keyBytes(place: number): number {
    return this.#view.getInt32(this.#entries[place]!, true)
  }
  valueBytes(place: number): number {
    return this.#view.getInt32(this.#entries[place]! + WORD_BYTES, true)
  }

  clear(): void {
    this.bytes = this.count = 0
    this.isAscending = true
  }

  /** Yields between stretches of work. */
  *sort(): Generator<void, void, undefined> {
    if (this.isAscending) return
    const words = new Int32Array(this.count)
    const spare = { words: new Int32Array(this.count), entries: new Uint32Array(this.count) }
    const groups: Group[] = [{ from: 0, to: this.count, depth: 0 }]
    for (let group = groups.pop(); group !== undefined; group = groups.pop()) {
      const { from, to } = group
      let [shared, isInOrder] = [Infinity, true]
      for (let at = from + 1; at < to && isInOrder; at += STRETCH) {
        isInOrder = this.#isInOrder(at, Math.min(to, at + STRETCH), group.depth)
        yield
      }
      if (isInOrder) continue
      for (let at = from; at < to && shared > group.depth; at += STRETCH) {
        shared = this.#shared(group, at, Math.min(to, at + STRETCH), shared)
        yield
      }
      for (let at = from; at < to; at += STRETCH) {
        this.#readWords(words, at, Math.min(to, at + STRETCH), shared)
        yield
      }
      for (let shift = 0; shift < 32; shift += 8) {
        sortByByte({ words, entries: this.#entries }, spare, group, shift)
        yield
      }
      for (let at = from; at < to && shared < Infinity;) {
        at = this.#divide(words, { from: at, to, depth: shared + WORD_BYTES }, groups)
        yield
      }
    }
  }

  #isInOrder(from: number, to: number, depth: number): boolean {
    for (let i = from; i < to; i++) if (this.#compare(this.#entries[i - 1]!, this.#entries[i]!, depth) > 0) return false
    return true
  }

  /** The first byte below `limit` in which one of these keys differs from the group's first. */
  #shared(group: Group, from: number, to: number, limit: number): number {
    const first = this.#entries[group.from]!
    let shared = limit
    for (let i = from; i < to; i++) {
      const end = Math.min(shared, Math.max(this.keyBytes(group.from), this.keyBytes(i)))
      for (let at = group.depth; at < end; at += WORD_BYTES) {
        const difference = this.#word(first, at) ^ this.#word(this.#entries[i]!, at)
        if (difference === 0) continue
        shared = Math.min(shared, at + (Math.clz32(difference) >> 3))
        break
      }
    }
    return shared
  }

  /** Keys that share all their bytes differ in their lengths. */
  #readWords(words: Int32Array, from: number, to: number, depth: number): void {
    for (let i = from; i < to; i++)
      words[i] = depth === Infinity ? this.keyBytes(i) : this.#word(this.#entries[i]!, depth | 0)
  }

  #word(entry: number, depth: number): number {
    const left = this.#view.getInt32(entry, true) - depth
    if (left <= 0) return 0
    const word = this.#view.getInt32(entry + HEADER_BYTES + depth)
    return left >= WORD_BYTES ? word : word & ~(-1 >>> (8 * left))
  }

  /** Of a stretch of entries with equal words side by side, few are sorted and many become a group. Returns where it has ended. */
  #divide(words: Int32Array, { from, to, depth }: Group, groups: Group[]): number {
    let start = from
    while (start < to && start < from + STRETCH) {
      let end = start + 1
      while (end < to && words[end] === words[start]) end++
      if (end - start > COMPARED_MAX) groups.push({ from: start, to: end, depth })
      else if (end - start > 1) this.#sortFew(start, end, depth)
      start = end
    }
    return start
  }

  #sortFew(from: number, to: number, depth: number): void {
    const entries = this.#entries
    for (let i = from + 1; i < to; i++) {
      const entry = entries[i]!
      let at = i
      for (; at > from && this.#compare(entries[at - 1]!, entry, depth) > 0; at--) entries[at] = entries[at - 1]!
      entries[at] = entry
    }
  }

  #compare(a: number, b: number, depth: number): number {
    const view = this.#view
    const common = Math.min(view.getInt32(a, true), view.getInt32(b, true))
    for (let at = depth; at < common; at += WORD_BYTES) {
      const x = this.#word(a, at) >>> 0
      const y = this.#word(b, at) >>> 0
      if (x !== y) return x < y ? -1 : 1
    }
    return view.getInt32(a, true) - view.getInt32(b, true)
  }
}

function copy(from: Uint8Array, start: number, end: number, to: Buffer, at: number): void {
  if (end - start <= COPY_LOOP_MAX) for (let i = start, j = at; i < end; i++, j++) to[j] = from[i]!
  else
    to.set(end - start === from.length ? from : new Uint8Array(from.buffer, from.byteOffset + start, end - start), at)
}

interface Pairs {
  readonly words: Int32Array
  readonly entries: Uint32Array
}

const places = new Int32Array(257)

function sortByByte({ words, entries }: Pairs, spare: Pairs, { from, to }: Group, shift: number): void {
  places.fill(0)
  for (let i = from; i < to; i++) places[((words[i]! >> shift) & 0xff) + 1]!++
  if (places[((words[from]! >> shift) & 0xff) + 1] === to - from) return
  for (let byte = 1; byte < places.length; byte++) places[byte]! += places[byte - 1]!
  for (let i = from; i < to; i++) {
    const place = places[(words[i]! >> shift) & 0xff]!++
    spare.words[place] = words[i]!
    spare.entries[place] = entries[i]!
  }
  words.set(spare.words.subarray(0, to - from), from)
  entries.set(spare.entries.subarray(0, to - from), from)
}
