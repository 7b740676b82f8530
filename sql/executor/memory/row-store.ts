/**
 * Rows kept to be read again: in memory up to work_mem, the rest in a file. A Replay is a store with the steps that fill
 * it: each reader takes what is there and asks for more only when it has read everything, so that `LIMIT` over an endless
 * recursive query ends.
 */

import { checkHeap } from '../../types/heap.ts'
import type { Row } from '../../types/value.ts'
import { BATCH_ROWS, type Execution, type MutableRow, Pause, type RowBatch, type Steps } from '../operator.ts'
import { batchBytes, outgrowsHeap, unsharedBytes } from './memory.ts'
import { type BatchReader, READ_BYTES, SpillFile } from './spill.ts'

/** Of a file, the place of one in so many rows is known; of more where they are wide. */
const PAGE_ROWS = 256
const UNCHECKED_BATCHES = 32

export class RowStore {
  count = 0
  readonly #x: Execution
  readonly #batches: RowBatch[] = []
  #bytes = 0
  #file: SpillFile | undefined
  /** Where the file's pages begin. */
  readonly #pages: { readonly first: number; readonly position: number }[] = []
  /** What `at` has found last, in memory and in the file; `first` counts rows. */
  readonly #near = { batch: 0, first: 0 }
  #page: { readonly first: number; readonly rows: RowBatch } | undefined
  constructor(x: Execution) {
    this.#x = x
  }
  /** The store owns the batch from now on. */
  add(batch: RowBatch): void {
    // It may be filled by many statements, each too short to look.
    if (this.#file === undefined && (this.#batches.length + 1) % UNCHECKED_BATCHES === 0) checkHeap()
    this.count += batch.length
    this.#bytes += batchBytes(batch)
    // A file would give a single row back whole, each time.
    if (this.#file === undefined && (this.#bytes <= this.#x.workMemBytes || this.count === 1)) this.#batches.push(batch)
    else for (const row of batch) this.#write(row)
  }
  /** In place of `add`, where rows stay in memory for as long as the heap has room. Not beside a reader. Answers the row's place. */
  hold(row: MutableRow): number {
    const last = this.#batches.at(-1)
    this.#bytes += unsharedBytes(row, last?.at(-1))
    if (this.#file !== undefined || outgrowsHeap(this.#x, this.#bytes)) this.#write(row)
    else if (last !== undefined && last.length < BATCH_ROWS) last.push(row)
    else this.#batches.push([row])
    return this.count++
  }
  #write(row: Row): void {
    const file = (this.#file ??= new SpillFile(this.#x, this))
    const { rows, bytes } = file
    const page = this.#pages.at(-1)
    if (page === undefined || rows - page.first >= PAGE_ROWS || bytes - page.position >= READ_BYTES)
      this.#pages.push({ first: rows, position: bytes })
    file.write(row)
  }
  /** A row by its place, from 0 to below `count`; not to be changed. Quickest near the one before. */
  at(place: number): Row {
    const inMemory = this.count - (this.#file?.rows ?? 0)
    if (place >= inMemory) return this.#inFile(place - inMemory)
    const near = this.#near
    while (place < near.first) near.first -= this.#batches[--near.batch]!.length
    while (place >= near.first + this.#batches[near.batch]!.length) near.first += this.#batches[near.batch++]!.length
    return this.#batches[near.batch]![place - near.first]!
  }
  #inFile(place: number): Row {
    const known = this.#page?.rows[place - this.#page.first]
    if (known !== undefined) return known
    let low = 0
    for (let high = this.#pages.length - 1; low < high;) {
      const middle = (low + high + 1) >>> 1
      if (this.#pages[middle]!.first <= place) low = middle
      else high = middle - 1
    }
    const { first, position } = this.#pages[low]!
    this.#page = { first, rows: this.#file!.reader(PAGE_ROWS, position).next()! }
    return this.#page.rows[place - first]!
  }
  /** All batches, not to be changed: the array itself while everything is in memory. */
  batches(): Iterable<RowBatch> {
    return this.#file === undefined ? this.#batches : this.#all()
  }
  *#all(): Generator<RowBatch, void, undefined> {
    const reader = this.reader(false)
    for (let batch = reader.next(); batch !== undefined; batch = reader.next()) yield batch
  }
  /** `copy`: rows for a receiver that will own them; without it they must not be changed. */
  reader(copy: boolean): BatchReader {
    let next = 0
    let file: BatchReader | undefined
    return {
      next: () => {
        const batch = this.#batches[next]
        if (batch !== undefined) {
          next++
          return copy ? batch.map((row) => row.slice()) : batch
        }
        file ??= this.#file?.reader()
        return file?.next()
      },
    }
  }
  close(): void {
    this.#file?.close()
    this.#batches.length = 0
  }
}

export class Replay {
  readonly store: RowStore
  readonly #start: () => Steps
  #steps: Steps | undefined
  #done = false
  /** A LIMIT may spare one reader the error. The next must not take the rows before it for all. */
  #failed: { readonly error: unknown } | undefined
  constructor(x: Execution, start: () => Steps) {
    this.store = new RowStore(x)
    this.#start = start
  }
  *read(copy: boolean): Steps {
    const reader = this.store.reader(copy)
    for (;;) {
      const batch = reader.next()
      if (batch !== undefined) yield batch
      else if (this.#done) return
      else {
        const pause = this.#more()
        if (pause !== undefined) yield pause
      }
    }
  }
  /** Runs what is left to run, for plans that change data. */
  *finish(): Steps {
    while (!this.#done) {
      const pause = this.#more()
      if (pause !== undefined) yield pause
    }
  }
  #more(): Pause | undefined {
    if (this.#failed !== undefined) throw this.#failed.error
    try {
      this.#steps ??= this.#start()
      const { value, done } = this.#steps.next()
      if (done) this.#done = true
      else if (value instanceof Pause) return value
      else this.store.add(value)
      return undefined
    } catch (error) {
      this.#failed = { error }
      throw error
    }
  }
  close(): void {
    this.#steps?.return(undefined)
    this.#done = true
    this.store.close()
  }
}
