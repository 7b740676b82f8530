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
import { TRAILER_BYTES } from '../../vector/entry.ts'
import type { Execution } from '../operator.ts'
import type { IndexWriter, TableWriter } from './modify-table.ts'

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
  readonly #index: IndexWriter
  readonly #rowPrefix: Key
  readonly #leadingColumns: KeyWriter
  /** Of a vector index whose entries' keys have nothing computed. */
  readonly #hasPlainKeys: boolean
  #search: Search | undefined
  #searches = 0
  /** By the key of their row. */
  readonly #noted = new Map<Key, Key>()
  /** The leading columns of which all entries are noted, and since when. */
  readonly #wholly = new Map<Key, Moment>()

  constructor(index: IndexWriter, { position, prefix }: TableWriter, x: Execution) {
    const { info, space, vector } = index
    this.#x = x
    this.#index = index
    this.#rowPrefix = prefix
    const computed = info.keys.findIndex(({ column }) => column === 0)
    const leading = info.keys
      .slice(0, computed < 0 ? space.columns.length : computed)
      .map(({ column }) => position[column]!)
    this.#leadingColumns = keyWriter(space.prefix, space.columns.slice(0, leading.length), leading)
    this.#hasPlainKeys = vector !== undefined && leading.length === space.columns.length
  }

  /** True where no expression is needed to tell whether the row has an entry. */
  lookUpPlainly(row: Row, rowKey: Key): boolean {
    this.found = undefined
    if (this.#hasPlainKeys)
      this.lookUp((this.#leadingColumns(row) + rowKey.slice(this.#rowPrefix.length)) as Key, rowKey)
    return this.#hasPlainKeys
  }

  /** Takes the entry if it is there, and the row's. That of a vector may be among those that are left out, or no longer. */
  lookUp(entry: Key | undefined, rowKey: Key): boolean {
    const { txn } = this.#x
    const { vector, space, leftOut } = this.#index
    if (entry === undefined) this.found = undefined
    else if (vector === undefined) {
      const value = txn.getNewest(entry)
      this.found = value?.buffer.latin1Slice(value.start, value.end) === rowKey ? entry : undefined
    } else {
      const rest = entry.slice((entry.startsWith(leftOut) ? leftOut : space.prefix).length)
      this.found = ([space.prefix + rest, leftOut + rest] as Key[]).find((each) => txn.getNewest(each) !== undefined)
    }
    return this.found !== undefined
  }

  /** The key of an entry's row; the value lies from `start` to `end`. */
  #rowOf(entry: Key, buffer: Buffer, start: number, end: number): Key {
    const { vector, space } = this.#index
    if (vector === undefined) return buffer.latin1Slice(start, end) as Key
    return (this.#rowPrefix + entry.slice(space.prefix.length + buffer.readUInt16LE(end - TRAILER_BYTES))) as Key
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
        for (let o = 0; o < bytes;) {
          const at = o + PAGE_HEADER_BYTES + buffer.readUInt32LE(o)
          entry = buffer.latin1Slice(o + PAGE_HEADER_BYTES, at) as Key
          o = at + buffer.readUInt32LE(o + 4)
          const rowKey = this.#rowOf(entry, buffer, at, o)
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
    const message = `index "${this.#index.relation.name}" has a row under another value than its expression gives now, and had to be searched: make the expression immutable, and REINDEX`
    this.#x.context.notice('WARNING', '01000', message)
  }
}
