/**
 * The packed part of an index of terms: the rows that the table had when the index was built. They are numbered in key order, and
 * a term's rows are stored as the gaps between their numbers, about a byte each:
 *
 *     pack        <column><term><first number>  ->  0 3 2 2         the rows first, first + 3, first + 5, first + 7
 *     directory   <number / 64>                 ->  the keys of 64 rows
 *
 * Packs never change, so writers never meet in them. A row whose terms change later gets loose entries for all its terms, and a
 * search is the union of both parts. A pack may still propose such a row, or a deleted one: every proposed row is checked.
 */
import type { Key, Oid } from '../../storage/keys/brand.ts'
import { PAGE_HEADER_BYTES, type Page, type Txn } from '../../storage/kv/kv.ts'
import type { RelationRow } from '../catalog/catalog.ts'
import { sqlError } from '../types/error.ts'
import { EntryRun } from './entry-run.ts'
import { columnByte, directoryPrefix, packPrefix } from './keys.ts'
import type { Term } from './methods/terms.ts'

const NUMBER_BYTES = 6
const BLOCK_ROWS = 64
const PACK_ROWS = 4096
/** Pairs of a term and a row, distinct terms, and rows that are gathered before they are written: about 60 MB. */
const RUN_PAIRS = 4_000_000
const RUN_TERMS = 250_000
const RUN_ROWS = 1_000_000
/** Rows or terms between two chances to pause. */
const STRETCH = 256

const scratch = Buffer.allocUnsafeSlow(PACK_ROWS * 5)

function numbered(prefix: string, number: number): Key {
  const high = Math.floor(number / 2 ** 32)
  const bytes = String.fromCharCode(
    high >>> 8,
    high & 0xff,
    number >>> 24,
    (number >>> 16) & 0xff,
    (number >>> 8) & 0xff,
    number & 0xff,
  )
  return (prefix + bytes) as Key
}

/** Gathers a run of rows, in key order and behind those that are packed already, and writes their packs. */
export class PackRun {
  readonly #txn: Txn
  readonly #packs: Key
  readonly #directory: Key
  readonly #firstRow: number
  /** For each column, the ids of its terms. */
  readonly #ids: readonly Map<Term, number>[]
  /** By id: how many rows have the term, and the last of them. */
  readonly #counts: number[] = []
  readonly #lastRows: number[] = []
  /** The ids of each row's terms, row after row, and where each row ends. */
  #pairs = new Uint32Array(1024)
  #length = 0
  readonly #rowEnds: number[] = []
  #block: string[] = []

  constructor(txn: Txn, database: Oid, index: RelationRow) {
    this.#txn = txn
    this.#packs = packPrefix(database, index)
    this.#directory = directoryPrefix(database, index)
    this.#ids = index.index!.keys.map(() => new Map())
    this.#firstRow = blockCount(txn, this.#directory) * BLOCK_ROWS
  }

  get full(): boolean {
    return this.#length >= RUN_PAIRS || this.#counts.length >= RUN_TERMS || this.#rowEnds.length >= RUN_ROWS
  }

  /** `key`: without the table's prefix. `terms`: of each column. */
  add(key: string, terms: readonly (readonly Term[])[]): void {
    const before = this.#length
    for (let column = 0; column < terms.length; column++) this.#addTerms(this.#ids[column]!, terms[column]!)
    if (this.#length === before) return
    this.#rowEnds.push(this.#length)
    if (this.#block.push(key) === BLOCK_ROWS) this.#writeBlock()
  }

  #addTerms(ids: Map<Term, number>, terms: readonly Term[]): void {
    if (this.#length + terms.length > this.#pairs.length) {
      const larger = new Uint32Array(Math.max(2 * this.#pairs.length, this.#length + terms.length))
      larger.set(this.#pairs)
      this.#pairs = larger
    }
    const row = this.#rowEnds.length
    for (const term of terms) {
      let id = ids.get(term)
      if (id === undefined) {
        id = this.#counts.push(0) - 1
        ids.set(term, id)
      } else if (this.#lastRows[id] === row) continue
      this.#lastRows[id] = row
      this.#counts[id]!++
      this.#pairs[this.#length++] = id
    }
  }

  /** A block has the offsets at which its keys begin and the last one ends, u32 each, and then the keys. */
  #writeBlock(): void {
    const keys = this.#block.join('')
    let offset = 4 * (this.#block.length + 1)
    const value = Buffer.allocUnsafe(offset + keys.length)
    value.latin1Write(keys, offset)
    let at = value.writeUInt32LE(offset, 0)
    for (const key of this.#block) {
      offset += key.length
      at = value.writeUInt32LE(offset, at)
    }
    this.#txn.put(numbered(this.#directory, blockOf(this.#firstRow + this.#rowEnds.length - 1)), value)
    this.#block = []
  }

  /** Ends the run. Yields between stretches of work. */
  *flush(): Generator<void, void, undefined> {
    if (this.#length === 0) return
    if (this.#block.length > 0) this.#writeBlock()
    // A counting sort by term: each term's place moves from where its rows begin to where they end.
    const counts = this.#counts
    const places = new Uint32Array(counts.length)
    for (let id = 1; id < counts.length; id++) places[id] = places[id - 1]! + counts[id - 1]!
    const rows = new Uint32Array(this.#length)
    for (let row = 0; row < this.#rowEnds.length; row += STRETCH) {
      this.#distribute(row, places, rows)
      yield
    }
    for (const [column, known] of this.#ids.entries()) {
      const [terms, ids] = [[...known.keys()], [...known.values()]]
      const prefix = this.#packs + columnByte(column)
      const sorted = yield* inOrder(terms)
      for (let i = 0; i < sorted.count; i++) {
        const at = sorted.buffer.readUInt32LE(sorted.keyStart(i) + sorted.keyBytes(i))
        const id = ids[at]!
        const end = places[id]!
        for (let from = end - counts[id]!; from < end; from += PACK_ROWS) {
          const length = writeGaps(rows, from, Math.min(end, from + PACK_ROWS))
          this.#txn.put(numbered(prefix + terms[at]!, this.#firstRow + rows[from]!), scratch, length)
        }
        if (i % STRETCH === 0 || counts[id]! > PACK_ROWS) yield
      }
    }
  }

  #distribute(from: number, places: Uint32Array, rows: Uint32Array): void {
    const [ends, pairs] = [this.#rowEnds, this.#pairs]
    const to = Math.min(ends.length, from + STRETCH)
    for (let row = from, at = from === 0 ? 0 : ends[from - 1]!; row < to; row++)
      for (const end = ends[row]!; at < end; at++) rows[places[pairs[at]!]!++] = row
  }
}

const blockOf = (row: number): number => Math.floor(row / BLOCK_ROWS)

/** Blocks are numbered from 0 without gaps: the first missing one is found by doubling and halving. */
function blockCount(txn: Txn, directory: Key): number {
  const exists = (block: number): boolean => txn.getNewest(numbered(directory, block)) !== undefined
  let [low, high] = [0, 0]
  while (exists(high)) [low, high] = [high + 1, 2 * high + 1]
  while (low < high) {
    const middle = Math.floor((low + high) / 2)
    if (exists(middle)) low = middle + 1
    else high = middle
  }
  return low
}

/** Seven bits a byte, the low ones first; the high bit says that more follow. Returns how many bytes of `scratch` they take. */
function writeGaps(rows: Uint32Array, from: number, end: number): number {
  let length = 0
  for (let i = from, last = rows[from]!; i < end; last = rows[i++]!) {
    let gap = rows[i]! - last
    for (; gap > 0x7f; gap >>>= 7) scratch[length++] = gap | 0x80
    scratch[length++] = gap
  }
  return length
}

export const hasPacks = (txn: Txn, directory: Key): boolean => txn.get(numbered(directory, 0)) !== undefined

/** By the low bits of their numbers, the rows that are wanted. A look at it is quicker than a merge, whose branches go by chance. */
const sieve = new Uint8Array(1 << 16)
const SIEVE_MASK = sieve.length - 1

/** Adds the numbers of the rows in a page of packs; of those that are not `among` these, only some. Answers how many it has. */
export function unpack({ buffer, bytes }: Page, rows: number[], among: readonly number[] | undefined): number {
  let count = 0
  const isSieved = among !== undefined && among.length < sieve.length / 2
  if (isSieved) {
    sieve.fill(0)
    for (let i = 0; i < among.length; i++) sieve[among[i]! & SIEVE_MASK] = 1
  }
  for (let o = 0; o < bytes;) {
    let at = o + PAGE_HEADER_BYTES + buffer.readUInt32LE(o)
    o = at + buffer.readUInt32LE(o + 4)
    let row = buffer.readUIntBE(at - NUMBER_BYTES, NUMBER_BYTES)
    for (; at < o; count++) {
      // Gaps of one byte and of two follow each other by chance: they are told apart without a branch.
      const low = buffer[at]!
      const more = low >> 7
      let byte = buffer[at + more]! & -more
      let gap = (low & 0x7f) | ((byte & 0x7f) << 7)
      at += 1 + more
      for (let shift = 14; byte > 0x7f; shift += 7) {
        byte = buffer[at++]!
        gap |= (byte & 0x7f) << shift
      }
      row += gap
      if (!isSieved || sieve[row & SIEVE_MASK] === 1) rows.push(row)
    }
  }
  return count
}

/** Blocks of directories that searches have read, as latin1 strings. All are forgotten when they have grown too many. */
let remembered = new WeakMap<RelationRow, (string | undefined)[]>()
let rememberedBytes = 0
const REMEMBERED_BYTES_MAX = 24 << 20

/** Adds the keys, without the table's prefix, of the rows with these numbers, which ascend. */
export function addPackedKeys(
  txn: Txn,
  index: RelationRow,
  directory: Key,
  rows: readonly number[],
  keys: string[],
): void {
  if (rememberedBytes > REMEMBERED_BYTES_MAX) [remembered, rememberedBytes] = [new WeakMap(), 0]
  const blocks = remembered.get(index) ?? []
  remembered.set(index, blocks)
  // Without gaps it stays a plain array.
  while (blocks.length <= blockOf(rows.at(-1) ?? 0)) blocks.push(undefined)
  // The blocks lie all over the memory. In short loops the processor waits for many of them at once.
  const own = rows.map((row) => (blocks[blockOf(row)] ??= readBlock(txn, index, directory, blockOf(row))))
  const starts = rows.map((row, i) => offsetAt(own[i]!, 4 * (row % BLOCK_ROWS)))
  for (let i = 0; i < rows.length; i++)
    keys.push(own[i]!.slice(starts[i]!, offsetAt(own[i]!, 4 * (rows[i]! % BLOCK_ROWS) + 4)))
}

function readBlock(txn: Txn, index: RelationRow, directory: Key, number: number): string {
  const found = txn.get(numbered(directory, number))
  if (found === undefined)
    throw sqlError('XX002', `index "${index.name}" lacks a block of its directory`, { hint: 'Please REINDEX it.' })
  rememberedBytes += found.end - found.start
  return found.buffer.latin1Slice(found.start, found.end)
}

const offsetAt = (block: string, at: number): number =>
  block.charCodeAt(at) |
  (block.charCodeAt(at + 1) << 8) |
  (block.charCodeAt(at + 2) << 16) |
  (block.charCodeAt(at + 3) << 24)

/** Each with its position as its value. */
function* inOrder(terms: readonly string[]): Generator<void, EntryRun, undefined> {
  const run = new EntryRun()
  const position = Buffer.alloc(4)
  for (let i = 0; i < terms.length; i++) {
    position.writeUInt32LE(i)
    run.add(terms[i]!, terms[i]!.length, position, 0, position.length)
    if (i % STRETCH === 0) yield
  }
  yield* run.sort()
  return run
}
