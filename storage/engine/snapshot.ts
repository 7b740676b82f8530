/**
 * The engine over a snapshot file (snapshot-file.ts), for reading. Reads are synchronous, the file may be far away: a read that
 * needs a block which is not here throws BlocksMissing. Whoever runs the query loads what was missing and runs it again; as
 * nothing changes, it comes to the same place and goes on:
 *
 *     run ─► missing 17 ─► load ─► run ─► missing 18 … 19 ─► load ─► run ─► missing 20 … 23 ─► load ─► run ─► rows
 *
 * A scan asks for as many blocks ahead as it has read, or as hold the rows it was asked for, so the runs are few. `missing` is the truth, not the error: that may have been
 * caught on its way.
 */
import { type Key, type Timestamp, timestamp } from '../keys/brand.ts'
import { WriteBatch } from './batch.ts'
import {
  type Batch,
  type BlockCounts,
  type ColumnFamily,
  type Engine,
  EngineError,
  type Found,
  type Page,
  type Scanner,
  type ScanOptions,
} from './engine.ts'
import { nextRow, PageBuilder, rowKey, rowsOf, valueBytes, valueStart } from './page.ts'
import {
  type Codec,
  FOOTER_BYTES,
  type Place,
  placeOf,
  type Root,
  readFooter,
  SnapshotDamage,
} from './snapshot-file.ts'

export interface SnapshotSource {
  readonly size: number
  /** The bytes of [from, to) of the file. */
  read(from: number, to: number): Promise<Uint8Array>
}

export interface SnapshotCodec extends Pick<Codec, 'crc32'> {
  inflate(bytes: Uint8Array): Promise<Uint8Array> | Uint8Array
}

class BlocksMissing extends Error {
  override readonly name = 'BlocksMissing'
}

export interface SnapshotEngine extends Engine {
  /** Whether a read since the last `load` has found a block missing: what came of it is worth nothing. */
  readonly isMissing: boolean
  load(): Promise<void>
  /** Bytes of the file that were asked for. */
  readonly loadedBytes: number
}

/** Rows in order, found by halving. */
class Block {
  readonly buffer: Buffer
  /** Where each row begins, and where the last one ends. */
  readonly starts: Uint32Array

  constructor(bytes: Uint8Array) {
    this.buffer = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength)
    const starts: number[] = []
    for (let at = 0; at < bytes.length; at = nextRow(this.buffer, at)) starts.push(at)
    starts.push(bytes.length)
    this.starts = Uint32Array.from(starts)
  }

  get count(): number {
    return this.starts.length - 1
  }

  key(row: number): Key {
    return rowKey(this.buffer, this.starts[row]!)
  }

  value(row: number): Buffer {
    const at = this.starts[row]!
    const start = valueStart(this.buffer, at)
    return this.buffer.subarray(start, start + valueBytes(this.buffer, at))
  }

  /** The first row whose key is not below. */
  lowerBound(wanted: Key): number {
    let low = 0
    let high = this.count
    while (low < high) {
      const middle = (low + high) >> 1
      if (this.key(middle) < wanted) low = middle + 1
      else high = middle
    }
    return low
  }
}

/** A block and a row of it, on the way from the root. */
interface Step {
  readonly block: Block
  row: number
}

/** About how many places a block has. */
const PLACES = 400
/** What a row is thought to take where its block of places is not here. */
const ROW_BYTES = 50
/** The file's end is read in one piece: footer, root, and what lies before them. */
const END_BYTES = 64 << 10

export async function openSnapshotEngine(source: SnapshotSource, codec: SnapshotCodec): Promise<SnapshotEngine> {
  const from = Math.max(0, source.size - END_BYTES)
  const end = Buffer.from(await source.read(from, source.size))
  const root = readFooter(end.subarray(Math.max(0, end.length - FOOTER_BYTES)), codec.crc32)
  const engine = new Snapshot(source, codec, root)
  engine.loadedBytes = end.length
  const isHere = root.offset >= from
  const bytes = isHere
    ? end.subarray(root.offset - from, root.offset - from + root.bytes)
    : await source.read(root.offset, root.offset + root.bytes)
  await engine.accept(root, bytes)
  return engine
}

class Snapshot implements SnapshotEngine {
  readonly #source: SnapshotSource
  readonly #codec: SnapshotCodec
  readonly #root: Root
  readonly #blocks = new Map<number, Block>()
  readonly #missing = new Map<number, Place>()
  readonly #many = new PageBuilder()
  readonly #newest: Timestamp
  loadedBytes = 0

  constructor(source: SnapshotSource, codec: SnapshotCodec, root: Root) {
    this.#source = source
    this.#codec = codec
    this.#root = root
    this.#newest = timestamp(root.newest)
  }

  get isMissing(): boolean {
    return this.#missing.size > 0
  }

  async load(): Promise<void> {
    const places = [...this.#missing.values()].sort((a, b) => a.offset - b.offset)
    const runs: Place[][] = []
    for (const place of places) {
      const last = runs.at(-1)?.at(-1)
      if (last !== undefined && last.offset + last.bytes === place.offset) runs.at(-1)!.push(place)
      else runs.push([place])
    }
    // First: without a network only the query that asked fails.
    this.#missing.clear()
    await Promise.all(runs.map((run) => this.#loadRun(run)))
  }

  async #loadRun(run: readonly Place[]): Promise<void> {
    const from = run[0]!.offset
    const to = run.at(-1)!.offset + run.at(-1)!.bytes
    const bytes = await this.#source.read(from, to)
    this.loadedBytes += bytes.length
    for (const place of run)
      await this.accept(place, bytes.subarray(place.offset - from, place.offset - from + place.bytes))
  }

  async accept(place: Place, bytes: Uint8Array): Promise<void> {
    if (bytes.length !== place.bytes || this.#codec.crc32(bytes) !== place.sum)
      throw new SnapshotDamage(`its block at ${place.offset} has changed`)
    this.#blocks.set(place.offset, new Block(await this.#codec.inflate(bytes)))
  }

  #need(place: Place): Block {
    const block = this.#blocks.get(place.offset)
    if (block !== undefined) return block
    this.#missing.set(place.offset, place)
    throw new BlocksMissing('a block of the snapshot is not here yet')
  }

  /**
   * From the root down to the block of rows where a key is or would be; `isBelow`: the last row before it. Undefined when
   * there is none. `ahead`: when it is missing, so many of those that are read next are loaded with it, up to `until`; so
   * many as have `rows` rows at least.
   */
  #descend(wanted: Key, isBelow: boolean, ahead = 0, until?: Key, rows = 0): Step[] | undefined {
    const path: Step[] = []
    let block = this.#need(this.#root)
    for (let height = this.#root.levels; height > 0; height--) {
      const at = block.lowerBound(wanted)
      const row = !isBelow && at < block.count && block.key(at) === wanted ? at : Math.max(isBelow ? -1 : 0, at - 1)
      if (row < 0 || row >= block.count) return undefined
      path.push({ block, row })
      const place = placeOf(block.value(row))
      if (until !== undefined && !this.#blocks.has(place.offset))
        this.#expect(path, isBelow ? -1 : 1, Math.max(ahead / PLACES ** (height - 1), rows / place.rows), until)
      block = this.#need(place)
    }
    path.push({ block, row: block.lowerBound(wanted) })
    return path
  }

  /** Asks for the blocks behind the one that a path leads to, on its level, while those above them are here. */
  #expect(path: readonly Step[], step: 1 | -1, count: number, until: Key): void {
    const steps = path.map(({ block, row }) => ({ block, row }))
    const lowest = steps.length - 1
    for (let expected = 1; expected < count; expected++) {
      let level = lowest
      const isAtEnd = ({ block, row }: Step): boolean => row + step < 0 || row + step >= block.count
      while (level >= 0 && isAtEnd(steps[level]!)) level--
      if (level < 0) return
      steps[level]!.row += step
      for (; level < lowest; level++) {
        const below = this.#blocks.get(placeOf(steps[level]!.block.value(steps[level]!.row)).offset)
        if (below === undefined) return
        steps[level + 1] = { block: below, row: step > 0 ? 0 : below.count - 1 }
      }
      const { block, row } = steps[lowest]!
      const first = block.key(row)
      if (step > 0 && first >= until) return
      const place = placeOf(block.value(row))
      if (!this.#blocks.has(place.offset)) this.#missing.set(place.offset, place)
      if (step < 0 && first <= until) return
    }
  }

  #find(wanted: Key): Step | undefined {
    const end = this.#descend(wanted, false)?.at(-1)
    return end !== undefined && end.row < end.block.count && end.block.key(end.row) === wanted ? end : undefined
  }

  get(wanted: Key): Found | undefined {
    const found = this.#find(wanted)
    if (found === undefined) return undefined
    const { buffer, starts } = found.block
    const at = starts[found.row]!
    const start = valueStart(buffer, at)
    return { buffer, start, end: start + valueBytes(buffer, at), timestamp: this.#newest }
  }

  newest(wanted: Key): { readonly timestamp: Timestamp; readonly deleted: boolean } | undefined {
    return this.#find(wanted) && { timestamp: this.#newest, deleted: false }
  }

  getMany(keys: readonly Key[]): Page {
    this.#many.clear()
    let missed: BlocksMissing | undefined
    for (const each of keys) {
      try {
        const found = this.#find(each)
        if (found !== undefined) this.#many.add(each, found.block.value(found.row), this.#newest)
      } catch (error) {
        // All that is missing is noted, to be loaded at once.
        if (!(error instanceof BlocksMissing)) throw error
        missed = error
      }
    }
    if (missed !== undefined) throw missed
    const { buffer, bytes, count } = this.#many
    return { buffer, bytes, count }
  }

  /** Rows in [from, to), as places have them: blocks of rows are needed at the ends alone. `end`: where the block's last row ends. */
  #count(from: Key, to: Key, block: Block, height: number, end: Key | undefined): number {
    if (height === 0) return block.lowerBound(to) - block.lowerBound(from)
    let rows = 0
    for (let row = Math.max(0, block.lowerBound(from) - 1); row < block.count && block.key(row) < to; row++) {
      const next = row + 1 < block.count ? block.key(row + 1) : end
      if (next !== undefined && next <= from) continue
      const place = placeOf(block.value(row))
      const isWhole = block.key(row) >= from && next !== undefined && next <= to
      rows += isWhole ? place.rows : this.#count(from, to, this.#need(place), height - 1, next)
    }
    return rows
  }

  scan({ from, to, reverse = false, countOnly = false }: ScanOptions): Scanner {
    let at: Key | undefined = from < to ? (reverse ? to : from) : undefined
    let blocks = 0
    const builder = new PageBuilder()
    const counted = (): Page | undefined => {
      const count = at === undefined ? 0 : this.#count(from, to, this.#need(this.#root), this.#root.levels, undefined)
      at = undefined
      return count === 0 ? undefined : { buffer: builder.buffer, bytes: 0, count }
    }
    const forward = (rows: number): Page | undefined => {
      while (at !== undefined) {
        const path = this.#descend(at, false, ++blocks, to, rows)
        const leaf = path?.pop()
        if (path === undefined || leaf === undefined) break
        const { block, row } = leaf
        const end = Math.min(row + rows, block.lowerBound(to))
        at = end < block.count ? (block.key(end) < to ? block.key(end) : undefined) : following(path, to)
        if (end > row) return pageOf(block, row, end)
      }
      return undefined
    }
    const backward = (rows: number): Page | undefined => {
      while (at !== undefined) {
        const leaf = this.#descend(at, true, ++blocks, from, rows)?.pop()
        if (leaf === undefined) break
        const { block, row } = leaf
        const end = Math.max(row - rows, block.lowerBound(from))
        at = end > 0 && block.key(end - 1) < from ? undefined : end < row ? block.key(end) : undefined
        if (end === row) break
        builder.clear()
        for (let i = row - 1; i >= end; i--) builder.add(block.key(i), block.value(i), this.#newest)
        return { buffer: builder.buffer, bytes: builder.bytes, count: builder.count }
      }
      return undefined
    }
    return {
      next: (rows) => {
        const page = countOnly ? counted() : (reverse ? backward : forward)(rows)
        if (page === undefined) at = undefined
        return page
      },
      close: () => {
        at = undefined
      },
    }
  }

  changedSince(from: Key, to: Key, after: Timestamp): boolean {
    return after < this.#newest && this.scan({ from, to, at: this.#newest }).next(1) !== undefined
  }

  /** Of all column families: their keys differ. */
  getRaw(_family: ColumnFamily, rawKey: Key): Buffer | undefined {
    const found = this.#find(rawKey)
    return found && Buffer.from(found.block.value(found.row))
  }

  *scanRaw(_family: ColumnFamily, from: Key, to: Key): Iterable<readonly [Key, Buffer]> {
    const scanner = this.scan({ from, to, at: this.#newest })
    for (let page = scanner.next(1000); page !== undefined; page = scanner.next(1000))
      for (const { key: each, value } of rowsOf(page)) yield [each, value]
  }

  createBatch(): Batch {
    return new WriteBatch()
  }

  write(): Promise<void> {
    return Promise.reject(readOnly())
  }

  writeThen(_batch: Batch, _durability: 'synced' | 'buffered', done: (error: Error | undefined) => void): void {
    queueMicrotask(() => done(readOnly()))
  }

  ingest(): Promise<void> {
    return Promise.reject(readOnly())
  }

  unload(): void {}

  checkpoint(): Promise<void> {
    return Promise.reject(readOnly())
  }

  /** As the blocks of places say: nothing is loaded for it. */
  approximateBytes(from: Key, to: Key): number {
    let bytes = 0
    const add = (block: Block, height: number): void => {
      for (let row = Math.max(0, block.lowerBound(from) - 1); row < block.count && block.key(row) < to; row++) {
        const place = placeOf(block.value(row))
        const below = height > 1 ? this.#blocks.get(place.offset) : undefined
        if (below === undefined) bytes += height > 1 ? place.rows * ROW_BYTES : place.bytes
        else add(below, height - 1)
      }
    }
    add(this.#need(this.#root), this.#root.levels)
    return bytes
  }

  blocks(): BlockCounts {
    return { found: this.#blocks.size, read: 0 }
  }

  approximateKeys(): number {
    const root = this.#need(this.#root)
    let rows = 0
    for (let row = 0; row < root.count; row++) rows += placeOf(root.value(row)).rows
    return rows
  }

  async flush(): Promise<void> {}
  async compact(): Promise<void> {}
  async rewrite(): Promise<undefined> {}
  async discard(): Promise<void> {}
  async close(): Promise<void> {
    this.#blocks.clear()
  }
}

const readOnly = () => new EngineError('invalid', 'a snapshot is only read')

/** The first key of the next block of rows. */
function following(path: readonly Step[], to: Key): Key | undefined {
  for (let i = path.length - 1; i >= 0; i--) {
    const { block, row } = path[i]!
    if (row + 1 < block.count) return block.key(row + 1) < to ? block.key(row + 1) : undefined
  }
  return undefined
}

/** Rows [from, to) as they lie. */
function pageOf({ buffer, starts }: Block, from: number, to: number): Page {
  const start = starts[from]!
  const end = starts[to]!
  return { buffer: buffer.subarray(start, end), bytes: end - start, count: to - from }
}
