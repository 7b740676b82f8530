/**
 * A row's entry is found by computing it again. That fails where the index's expression gives another value than it did: a function
 * that is called immutable and reads the time zone, one that was replaced, the text of a float. An entry that stayed would bring a
 * deleted row back, and lead an UPDATE to a row that it does not mean. So in such an index the entry is looked up first, and where
 * it is not, searched for among those with the same leading columns.
 */
import type { Key, Timestamp } from '../../../storage/keys/brand.ts'
import { prefixSpan } from '../../../storage/keys/map.ts'
import { OWN_WRITE, PAGE_HEADER_BYTES, type Span } from '../../../storage/kv/kv.ts'
import { type KeyWriter, keyWriter } from '../../access/keys.ts'
import type { Row } from '../../types/value.ts'
import type { Execution } from '../operator.ts'
import type { IndexWriter } from './modify-table.ts'

const PAGE_ENTRIES = 1024
/** A statement that changes many rows notes the entries that its searches pass: so many at most. */
const NOTED_MAX = 1_000_000

/** How far others had committed, and the transaction itself had written. */
interface Moment {
  readonly newest: Timestamp
  readonly written: number
}

interface Search {
  readonly began: Moment
  readonly rowKey: Key
  readonly prefix: Key
  /** What is still to be read. */
  rest: Span
}

/** Of one index in one execution. */
export class DriftedEntries {
  /** The entry that `find` has come to; undefined: the row has none. */
  found: Key | undefined
  readonly #x: Execution
  readonly #name: string
  readonly #leadingColumns: KeyWriter
  #search: Search | undefined
  #searches = 0
  /** By the key of their row. */
  readonly #noted = new Map<Key, Key>()
  /** The leading columns of which all entries are noted, and since when. */
  readonly #wholly = new Map<Key, Moment>()

  /** `position`: where each attribute stands in a row. */
  constructor({ relation, info, space }: IndexWriter, position: readonly number[], x: Execution) {
    this.#x = x
    this.#name = relation.name
    const computed = info.keys.findIndex(({ column }) => column === 0)
    const leading = info.keys.slice(0, computed < 0 ? undefined : computed).map(({ column }) => position[column]!)
    this.#leadingColumns = keyWriter(space.prefix, space.columns.slice(0, leading.length), leading)
  }

  /** Takes the entry if it is there, and the row's. */
  lookUp(entry: Key | undefined, rowKey: Key): boolean {
    const value = entry === undefined ? undefined : this.#x.txn.getNewest(entry)
    const isOwn = value?.buffer.latin1Slice(value.start, value.end) === rowKey
    this.found = isOwn ? entry : undefined
    return isOwn
  }

  /** Of a row that is locked. False: the time slice is over, and the next call goes on. */
  find(row: Row, rowKey: Key): boolean {
    if (this.#search?.rowKey !== rowKey) {
      const prefix = this.#leadingColumns(row)
      if (this.lookUp(this.#noted.get(rowKey), rowKey) || this.#wouldBeNoted(rowKey, prefix)) return true
      if (this.#searches++ === 0) this.#warn()
      const { newest, written } = this.#x.txn
      this.#search = { began: { newest, written }, rowKey, prefix, rest: prefixSpan(prefix) }
    }
    if (!this.#goOn(this.#search)) return false
    this.#search = undefined
    return true
  }

  /** Whether the row is as it was when all entries like its own were noted. */
  #wouldBeNoted(rowKey: Key, prefix: Key): boolean {
    const { txn } = this.#x
    const since = this.#wholly.get(prefix)
    if (since === undefined || txn.hasWrittenSince(rowKey, since.written)) return false
    const { timestamp } = txn.getNewest(rowKey)!
    return timestamp === OWN_WRITE || timestamp <= since.newest
  }

  #goOn(search: Search): boolean {
    const scanner = this.#x.txn.scanNewest(search.rest)
    try {
      for (let page = scanner.next(PAGE_ENTRIES); page !== undefined; page = scanner.next(PAGE_ENTRIES)) {
        const { buffer, bytes } = page
        const notes = this.#searches > 1 && this.#noted.size < NOTED_MAX
        let entry: Key | undefined
        for (let o = 0; o < bytes; ) {
          const at = o + PAGE_HEADER_BYTES + buffer.readUInt32LE(o)
          entry = buffer.latin1Slice(o + PAGE_HEADER_BYTES, at) as Key
          o = at + buffer.readUInt32LE(o + 4)
          const rowKey = buffer.latin1Slice(at, o) as Key
          if (notes) this.#noted.set(rowKey, entry)
          else if (rowKey === search.rowKey && this.lookUp(entry, rowKey)) return true
        }
        if (entry === undefined || !this.#x.sliceOver()) continue
        search.rest = { from: `${entry}\0` as Key, to: search.rest.to }
        return false
      }
    } finally {
      scanner.close()
    }
    if (this.#searches > 1 && this.#noted.size < NOTED_MAX) this.#wholly.set(search.prefix, search.began)
    this.lookUp(this.#noted.get(search.rowKey), search.rowKey)
    return true
  }

  #warn(): void {
    const message = `index "${this.#name}" has a row under another value than its expression gives now, and had to be searched: make the expression immutable, and REINDEX`
    this.#x.context.notice('WARNING', '01000', message)
  }
}
