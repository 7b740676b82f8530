/**
 * Where ctid and xmin come from. A stored row is followed by a stamp, which readers of its columns never reach:
 *
 *     row | u32 the transaction that wrote it | u48 its ctid, unless the key gives one
 *
 * A key gives the ctid when it is one small integer, or the hidden number of a table without a primary key. Other rows draw such a
 * number for each version. xmin cannot be the commit's timestamp, because RETURNING has to tell it before the commit.
 *
 * Rows from releases without stamps count as frozen, and a hash of the key stands in for a number that was never drawn.
 */

import type { Key } from '../../storage/keys/brand.ts'
import { int32Key, int64Key, TAG } from '../../storage/keys/encode.ts'
import type { Txn } from '../../storage/kv/kv.ts'
import { CTID, VERSION_COLUMNS, XMIN } from '../catalog/builtin/system-columns.ts'
import type { Catalog, RelationRow } from '../catalog/catalog.ts'
import type { ByteWriter } from '../types/type.ts'
import { clusteredIndex, rowPrefix } from './keys.ts'
import { layoutOf, type RowLayout, rowEnd } from './row.ts'
import { nextClockNumber } from './row-numbers.ts'
import { seenCtids } from './seen-ctids.ts'

const XMIN_BYTES = 4
const CTID_BYTES = 6
const FROZEN = 2
/** Integer keys and row numbers below this are their own ctid; the clock's numbers are folded into the rest. */
const SMALL_KEYS = 2 ** 40
/** No multiple of the clock's 4096 steps a millisecond: numbers of the next round fall between those of this one. */
const FOLDED = 2 ** 48 - 2 * SMALL_KEYS + 1565
const folded = (number: number): number => SMALL_KEYS + (number % FOLDED)
/** No row has it. */
export const NO_CTID = 2 ** 48 - 1

/** The stamps of one table's rows. */
export class Stamps {
  readonly #layout: RowLayout
  readonly #prefix: Key
  readonly #isNumbered: boolean

  constructor(table: RelationRow, catalog: Catalog) {
    this.#layout = layoutOf(table, catalog)
    this.#prefix = rowPrefix(catalog.databaseOid, table)
    this.#isNumbered = clusteredIndex(catalog, table) === undefined
  }

  /** Appends the stamp to an encoded row. */
  write(to: ByteWriter, key: string, txn: Txn): void {
    to.int32(txn.signAt(to.length))
    if (this.#isNumbered || this.#ctidOf(key) !== undefined) return
    const at = to.reserve(CTID_BYTES)
    to.buffer.writeUIntBE(folded(nextClockNumber(txn.snapshot)), at, CTID_BYTES)
  }

  /** One of VERSION_COLUMNS, of the row in `buffer[start, end)`. */
  column(attribute: number, key: string, buffer: Buffer, start: number, end: number): number {
    const at = rowEnd(this.#layout, buffer, start)
    if (attribute === XMIN) return at < end ? buffer.readUInt32BE(at) : FROZEN
    if (attribute !== CTID) return 0
    if (at + XMIN_BYTES < end) return buffer.readUIntBE(at + XMIN_BYTES, CTID_BYTES)
    return this.#ctidOf(key) ?? folded(hashOf(key))
  }

  /** The ctid, for a reader that may come back with it. */
  ctidFor(txn: Txn, key: Key, buffer: Buffer, start: number, end: number): number {
    const ctid = this.column(CTID, key, buffer, start, end)
    if (ctid >= SMALL_KEYS && !this.#isNumbered) seenCtids(txn).add(ctid, key)
    return ctid
  }

  /** All of VERSION_COLUMNS. */
  columns(key: string, buffer: Buffer, start: number, end: number): number[] {
    return VERSION_COLUMNS.map(({ number }) => this.column(number, key, buffer, start, end))
  }

  /** All keys that rows with these ctids can have, in order; undefined when only a scan finds one. */
  keysOf(ctids: Iterable<number>, txn: Txn): Key[] | undefined {
    const keys: Key[] = []
    for (const ctid of ctids) {
      if (this.#isNumbered && ctid < SMALL_KEYS) keys.push(int64Key(this.#prefix, ctid))
      else if (this.#isNumbered) {
        // One for each round of the clock so far; numbers may be a little ahead of it.
        for (let number = ctid - SMALL_KEYS; number < txn.snapshot + FOLDED; number += FOLDED)
          keys.push(int64Key(this.#prefix, number))
      } else if (ctid >= SMALL_KEYS) {
        const seen = seenCtids(txn).keyOf(ctid)
        if (seen?.startsWith(this.#prefix) !== true) return undefined
        keys.push(seen)
      } else keys.push(int64Key(this.#prefix, ctid), int32Key(this.#prefix, ctid | 0))
    }
    return [...new Set(keys)].sort()
  }

  #ctidOf(key: string): number | undefined {
    const at = this.#prefix.length
    const tag = key.charCodeAt(at)
    const bytes = key.length - at - 1
    if (!(tag === TAG.int32 && bytes === 4) && !(tag === TAG.int64 && bytes === 8)) return undefined
    let number = key.charCodeAt(at + 1) - 0x80
    if (number < 0) return undefined
    for (let i = at + 2; i < key.length; i++) number = number * 256 + key.charCodeAt(i)
    if (number < SMALL_KEYS) return number
    return this.#isNumbered ? folded(number) : undefined
  }
}

/** 53 bits. */
function hashOf(key: string): number {
  let [low, high] = [0, 0]
  for (let i = 0; i < key.length; i++) {
    low = Math.imul(low ^ key.charCodeAt(i), 0x85eb_ca6b)
    high = Math.imul(high ^ low ^ (low >>> 15), 0xc2b2_ae35)
    low ^= high ^ (high >>> 13)
  }
  return (high >>> 11) * 2 ** 32 + (low >>> 0)
}
