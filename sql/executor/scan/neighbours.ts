/**
 * An index often names rows in the order in which they lie: orders by their time, lines by their order. A scan reads such rows in
 * half the time of gets. So a page of entries is first tried against the table, from its first row key on:
 *
 *     entries name     17 18 19 20 21 40 23 …
 *     the table has    17 18 19 20 21 22 23 …
 *                      └── scanned ──┘└ gets
 *
 * Keys are compared, so the rows are the same either way. After each try that fails, twice as many pages go without one.
 */
import type { Key } from '../../../storage/keys/brand.ts'
import { PAGE_HEADER_BYTES, type Page, type Scanner, type Txn } from '../../../storage/kv/kv.ts'

/** Fewer entries do not pay for a seek. */
export const NEIGHBOURS_MIN = 128
/** So many rows show whether a scan is worth going on with. */
const TRIED_ROWS = 8

/** Of one run of a scan. It has to be closed. */
export class Neighbours {
  readonly #txn: Txn
  readonly #fetch: (entries: Page) => Page
  /** The entries whose rows have not been given yet. */
  #rest: Page | undefined
  /** Of the table, while it has had the rows that were named. */
  #scanner: Scanner | undefined
  #isInStep = false
  /** Pages until the next try, and how many those were; 0 after a page that was all scanned. */
  #waiting = 0
  #waited = 1

  /** `fetch`: by gets. */
  constructor(txn: Txn, fetch: (entries: Page) => Page) {
    this.#txn = txn
    this.#fetch = fetch
  }

  /** The first rows that the entries name. These stay as they are until `next` has given the others. */
  first(entries: Page): Page {
    if (this.#waiting-- > 0 || !this.#txn.isPlain) return this.#fetch(entries)
    const [from, last] = endsOf(entries)
    if (from >= last) return this.#giveUp(entries)
    this.#scanner = this.#txn.scan({ from, to: `${last}\0` as Key }, { ahead: false })
    return this.#scanned(entries, this.#waited === 0 ? entries.count : TRIED_ROWS)
  }

  /** Undefined: all have been given. */
  next(): Page | undefined {
    const rest = this.#rest
    this.#rest = undefined
    if (rest !== undefined && this.#isInStep && this.#txn.isPlain) return this.#scanned(rest, rest.count)
    this.close()
    return rest && this.#giveUp(rest)
  }

  close(): void {
    this.#scanner?.close()
    this.#scanner = undefined
  }

  #scanned(entries: Page, wanted: number): Page {
    const rows = this.#scanner!.next(wanted)
    if (rows === undefined) return this.#giveUp(entries)
    const { count, rowBytes, entryBytes } = sharedStart(entries, rows)
    if (count === 0) return this.#giveUp(entries)
    this.#isInStep = count === rows.count
    if (count === entries.count) this.#waiting = this.#waited = 0
    else {
      const buffer = entries.buffer.subarray(entryBytes)
      this.#rest = { buffer, bytes: entries.bytes - entryBytes, count: entries.count - count }
    }
    return { buffer: rows.buffer, bytes: rowBytes, count }
  }

  #giveUp(entries: Page): Page {
    this.#waiting = this.#waited
    this.#waited = 2 * this.#waited + 1
    return this.#fetch(entries)
  }
}

const viewOf = ({ buffer, bytes }: Page): DataView => new DataView(buffer.buffer, buffer.byteOffset, bytes)

/** The row keys of the first and the last entry. */
function endsOf(entries: Page): readonly [Key, Key] {
  const { buffer, bytes } = entries
  const view = viewOf(entries)
  let at = 0
  for (let o = 0; o < bytes; o = at + view.getUint32(o + 4, true)) at = o + PAGE_HEADER_BYTES + view.getUint32(o, true)
  const first = PAGE_HEADER_BYTES + view.getUint32(0, true)
  return [buffer.latin1Slice(first, first + view.getUint32(4, true)) as Key, buffer.latin1Slice(at, bytes) as Key]
}

/** How many rows, from the first on, are those that the entries name, and where they end in both pages. */
function sharedStart(entries: Page, rows: Page): { count: number; rowBytes: number; entryBytes: number } {
  const named = viewOf(entries)
  const found = viewOf(rows)
  const most = Math.min(entries.count, rows.count)
  let count = 0
  let rowBytes = 0
  let entryBytes = 0
  for (; count < most; count++) {
    const length = found.getUint32(rowBytes, true)
    if (length !== named.getUint32(entryBytes + 4, true)) break
    const key = rowBytes + PAGE_HEADER_BYTES
    const name = entryBytes + PAGE_HEADER_BYTES + named.getUint32(entryBytes, true)
    let same = 0
    while (same + 4 <= length && found.getInt32(key + same, true) === named.getInt32(name + same, true)) same += 4
    while (same < length && found.getUint8(key + same) === named.getUint8(name + same)) same++
    if (same < length) break
    rowBytes = key + length + found.getUint32(rowBytes + 4, true)
    entryBytes = name + length
  }
  return { count, rowBytes, entryBytes }
}
