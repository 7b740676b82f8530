/**
 * A scan that sees its transaction's own writes: the stored rows and the buffer's entries are merged in key order, an
 * entry hides the stored row of its key, a removal shows nothing.
 *
 *     stored  a  c  d        writes  b  c(removed)  e        page  a b d e
 *
 * What is written after the scan began stays out of it. Pages without own writes are the engine's, untouched.
 */

import { type Entries, type Found, PAGE_HEADER_BYTES, type Page, type Scanner } from '../engine/engine.ts'
import { nextRow, rowKey, rowTimestamp, setU32, u32, valueStart } from '../engine/page.ts'
import type { Key, Timestamp } from '../keys/brand.ts'
import { beneath } from './beneath.ts'
import type { Position, WriteBuffer } from './write-buffer.ts'

/** The version timestamp shown for a row that this transaction wrote itself. */
export const OWN_WRITE = Number.MAX_SAFE_INTEGER as Timestamp
const OWN_LOW = 0xffff_ffff
const OWN_HIGH = 0x1f_ffff

/** Whether the row of a page is the transaction's own write. */
export const isOwnRow = (page: Uint8Array, offset: number): boolean =>
  u32(page, offset + 12) === OWN_HIGH && u32(page, offset + 8) === OWN_LOW

const PAGE_BYTES = 256 << 10
/** Hidden entries that are passed in one go: an UPDATE's subquery may want one row, with all that it has written lying beyond. */
const SEARCHED_MAX = 16
const INITIAL_BYTES = 8 << 10
const NO_BYTES = Buffer.alloc(0)

/** Below this a loop copies faster than a call. */
const COPY_LOOP_MAX = 96

function copy(from: Buffer, start: number, end: number, to: Buffer, at: number): void {
  if (end - start > COPY_LOOP_MAX) from.copy(to, at, start, end)
  else for (let i = start, j = at; i < end; i++, j++) to[j] = from[i]!
}

/** A page being put together from stored rows and buffered entries. */
export class MergedPage {
  /** None until a row comes: most scans meet no own write, and a buffer costs as much as a short scan. */
  buffer: Buffer = NO_BYTES
  bytes = 0
  count = 0

  clear(): void {
    this.bytes = 0
    this.count = 0
  }

  /** Copies `count` rows that lie one after the other. */
  addStored(from: Buffer, start: number, end: number, count: number): void {
    const at = this.#reserve(end - start)
    copy(from, start, end, this.buffer, at)
    this.count += count
  }

  addOwn(writes: WriteBuffer, entry: number): void {
    const keyLength = writes.keyLength(entry)
    const valueLength = writes.valueLength(entry)
    const at = this.#reserve(PAGE_HEADER_BYTES + keyLength + valueLength)
    const to = this.buffer
    setU32(to, at, keyLength)
    setU32(to, at + 4, valueLength)
    setU32(to, at + 8, OWN_LOW)
    setU32(to, at + 12, OWN_HIGH)
    const start = writes.keyStart(entry)
    copy(writes.bufferOf(entry), start, start + keyLength + valueLength, to, at + PAGE_HEADER_BYTES)
    this.count++
  }

  /** A row of the snapshot under another key. */
  addAs(key: Key, timestamp: Timestamp, from: Buffer, start: number, end: number): void {
    const at = this.#reserve(PAGE_HEADER_BYTES + key.length + end - start)
    this.buffer.writeUInt32LE(key.length, at)
    this.buffer.writeUInt32LE(end - start, at + 4)
    this.buffer.writeBigUInt64LE(BigInt(timestamp), at + 8)
    this.buffer.latin1Write(key, at + PAGE_HEADER_BYTES, key.length)
    from.copy(this.buffer, at + PAGE_HEADER_BYTES + key.length, start, end)
    this.count++
  }

  /** The rows of these keys that there are, one by one. */
  of(keys: readonly Key[], get: (key: Key) => Found | undefined): Page {
    this.clear()
    for (const key of keys) {
      const row = get(key)
      if (row !== undefined) this.addAs(key, row.timestamp, row.buffer, row.start, row.end)
    }
    return this.page()
  }

  /** For each key its entry of the buffer, else the stored row if the next one is of this key. */
  inOrder(keys: readonly Key[], writes: WriteBuffer, entries: readonly (number | undefined)[], stored: Page): Page {
    this.clear()
    let at = 0
    for (let i = 0; i < keys.length; i++) {
      const own = entries[i]
      if (own !== undefined) {
        if (!writes.isRemoval(own)) this.addOwn(writes, own)
      } else if (at < stored.bytes && rowHasKey(stored.buffer, at, keys[i]!)) {
        const end = nextRow(stored.buffer, at)
        this.addStored(stored.buffer, at, end, 1)
        at = end
      }
    }
    return this.page()
  }

  page(): Page {
    return { buffer: this.buffer, bytes: this.bytes, count: this.count }
  }

  #reserve(size: number): number {
    const at = this.bytes
    if (at + size > this.buffer.length) {
      const bigger = Buffer.allocUnsafeSlow(Math.max(at + size, this.buffer.length * 2, INITIAL_BYTES))
      this.buffer.copy(bigger, 0, 0, at)
      this.buffer = bigger
    }
    this.bytes = at + size
    return at
  }
}

/**
 * All writes of a buffer in key order, for a load: where they were written in that order they are handed out as they lie,
 * elsewhere as pages of `bytes` (a removal is a row without a value). What is drawn is valid until the next is.
 */
export function* loadsOf(writes: WriteBuffer, bytes: number): Generator<Page | Entries> {
  const page = new MergedPage()
  let run: Entries | undefined
  for (const { entries, end } of writes.leaves()) {
    if (end !== undefined) {
      if (page.count > 0) yield page.page()
      page.clear()
      const next = writes.entriesAt(entries[0]!, end)
      const follows = run !== undefined && run.buffer === next.buffer && run.end === next.start
      if (run !== undefined && !follows) yield run
      run = run !== undefined && follows ? { ...run, end: next.end } : next
      continue
    }
    if (run !== undefined) yield run
    run = undefined
    for (const entry of entries) {
      page.addOwn(writes, entry)
      if (page.bytes < bytes) continue
      yield page.page()
      page.clear()
    }
  }
  if (run !== undefined) yield run
  if (page.count > 0) yield page.page()
}

/** All writes in key order as pages of about `bytes`, each valid until the next. */
export function* pagesOf(writes: WriteBuffer, bytes: number): Generator<Page> {
  const page = new MergedPage()
  const position: Position = { leaf: 0, slot: 0 }
  for (let entry = writes.entryAt(position); entry !== undefined; entry = writes.next(position)) {
    page.addOwn(writes, entry)
    if (page.bytes < bytes) continue
    yield page.page()
    page.clear()
  }
  if (page.count > 0) yield page.page()
}

/** An entry as a read finds it. */
export function foundIn(writes: WriteBuffer, entry: number): Found | undefined {
  if (writes.isRemoval(entry)) return undefined
  const start = writes.keyStart(entry) + writes.keyLength(entry)
  return { buffer: writes.bufferOf(entry), start, end: start + writes.valueLength(entry), timestamp: OWN_WRITE }
}

/**
 * `stored` scans [from, to) in the same direction. `top`: writes from that number on stay out, else later ones. `isBeneath`: whether
 * the stored row of a key that was written is seen nevertheless.
 */
export function scanWithOwnWrites(
  stored: Scanner,
  writes: WriteBuffer,
  from: Key,
  to: Key,
  reverse: boolean,
  top: number = writes.writes,
  isBeneath?: (key: Key) => boolean,
): Scanner {
  return new MergingScanner(stored, writes, from, to, reverse, top, isBeneath)
}

class MergingScanner implements Scanner {
  readonly #stored: Scanner
  readonly #writes: WriteBuffer
  readonly #from: Key
  readonly #to: Key
  readonly #reverse: boolean
  /** How many writes there were when the scan began. */
  readonly #top: number
  readonly #isBeneath: ((key: Key) => boolean) | undefined
  readonly #out = new MergedPage()
  readonly #position: Position = { leaf: 0, slot: 0 }
  /** The last key of the buffer that was dealt with. */
  #passed: Key | undefined
  #ownEnded = false
  /** The entry at hand came after the scan began: it only marks how far the buffer has been searched. */
  #isHidden = false
  /** The stored page being walked, and where. */
  #page: Page | undefined
  #offset = 0

  constructor(
    stored: Scanner,
    writes: WriteBuffer,
    from: Key,
    to: Key,
    reverse: boolean,
    top: number,
    isBeneath: ((key: Key) => boolean) | undefined,
  ) {
    this.#stored = stored
    this.#writes = writes
    this.#from = from
    this.#to = to
    this.#reverse = reverse
    this.#top = top
    this.#isBeneath = isBeneath
  }

  next(rows: number): Page | undefined {
    let own = this.#ownEnded ? undefined : this.#seekOwn()
    if (own === undefined && this.#page === undefined) return this.#stored.next(rows)
    const out = this.#out
    const writes = this.#writes
    out.clear()
    let passed: number | undefined
    while (out.count < rows && out.bytes < PAGE_BYTES) {
      const page = this.#page ?? this.#nextPage(rows)
      if (page === undefined) {
        if (own === undefined) break
        if (!this.#isHidden && !writes.isRemoval(own)) out.addOwn(writes, own)
        passed = own
        own = this.#stepOwn()
        continue
      }
      // A run of stored rows that come before the own entry is copied at once.
      const start = this.#offset
      let end = start
      let count = 0
      let order = -1
      while (
        end < page.bytes &&
        out.count + count < rows &&
        (own === undefined || (order = this.#order(page, end, own)) < 0)
      ) {
        end = nextRow(page.buffer, end)
        count++
      }
      if (count > 0) out.addStored(page.buffer, start, end, count)
      const isReplaced = order === 0 && !this.#isHidden
      if (isReplaced && out.count < rows && this.#isBeneath?.(rowKey(page.buffer, end)) === true) {
        const { buffer } = page
        const next = nextRow(buffer, end)
        out.addAs(beneath(rowKey(buffer, end)), rowTimestamp(buffer, end), buffer, valueStart(buffer, end), next)
        // The own one comes next, before whatever is stored behind.
        end = next
      } else if (own !== undefined && order >= 0 && out.count < rows) {
        if (!this.#isHidden && !writes.isRemoval(own)) out.addOwn(writes, own)
        if (isReplaced) end = nextRow(page.buffer, end)
        passed = own
        own = this.#stepOwn()
      }
      this.#offset = end
      if (end >= page.bytes) this.#page = undefined
    }
    if (own === undefined) this.#ownEnded = true
    else if (passed !== undefined) this.#passed = writes.keyOf(passed)
    return out.count === 0 ? undefined : out.page()
  }

  #nextPage(rows: number): Page | undefined {
    this.#page = this.#stored.next(rows)
    this.#offset = 0
    return this.#page
  }

  /** Finds the place behind what was passed: the buffer may have changed between two pages. */
  #seekOwn(): number | undefined {
    const position = this.#position
    if (this.#reverse) {
      this.#writes.seek(position, this.#passed ?? this.#to)
      return this.#visible(this.#writes.previous(position))
    }
    this.#writes.seek(position, this.#passed ?? this.#from)
    const entry = this.#writes.entryAt(position)
    const isPassed =
      entry !== undefined && this.#passed !== undefined && this.#writes.compareEntry(entry, this.#passed) === 0
    return this.#visible(isPassed ? this.#writes.next(position) : entry)
  }

  #stepOwn(): number | undefined {
    return this.#visible(this.#reverse ? this.#writes.previous(this.#position) : this.#writes.next(this.#position))
  }

  /** The first entry from here on that lies in the span and was there when the scan began, or a hidden one on the way. */
  #visible(from: number | undefined): number | undefined {
    const writes = this.#writes
    for (let entry = from, left = SEARCHED_MAX; entry !== undefined; left--) {
      if (this.#reverse ? writes.compareEntry(entry, this.#from) < 0 : writes.compareEntry(entry, this.#to) >= 0)
        return undefined
      const old = writes.asOf(entry, this.#top)
      this.#isHidden = old === undefined
      if (old !== undefined || left === 0) return old ?? entry
      entry = this.#reverse ? writes.previous(this.#position) : writes.next(this.#position)
    }
    return undefined
  }

  /** Negative when the stored row at `offset` comes before the entry in the scan's direction. */
  #order(page: Page, offset: number, entry: number): number {
    const a = page.buffer
    const b = this.#writes.bufferOf(entry)
    const aStart = offset + PAGE_HEADER_BYTES
    const bStart = this.#writes.keyStart(entry)
    const aLength = u32(a, offset)
    const bLength = this.#writes.keyLength(entry)
    const common = Math.min(aLength, bLength)
    let order = aLength - bLength
    for (let i = 0; i < common; i++) {
      const difference = a[aStart + i]! - b[bStart + i]!
      if (difference !== 0) {
        order = difference
        break
      }
    }
    return this.#reverse ? -order : order
  }

  close(): void {
    this.#ownEnded = true
    this.#page = undefined
    this.#stored.close()
  }
}

function rowHasKey(buffer: Buffer, offset: number, key: Key): boolean {
  if (u32(buffer, offset) !== key.length) return false
  for (let i = 0, at = offset + PAGE_HEADER_BYTES; i < key.length; i++, at++) {
    if (buffer[at] !== key.charCodeAt(i)) return false
  }
  return true
}
