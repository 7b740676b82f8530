/**
 * A table that is scanned again for each outer row, for the rows that equal something of that row, gets an index that passes with
 * the execution. It is paid for by the scans so far, so no estimate has to be right, and no subquery needs a shape that makes a join.
 *
 *     (SELECT … FROM lines l WHERE l.order_id = o.id)       some whole scans, then: hash of o.id → keys of rows → gets
 *
 * It only proposes rows, in the order of a scan: the whole filter is still asked of them.
 */
import type { Key, Timestamp } from '../../../storage/keys/brand.ts'
import type { Page, Reader, Span, Txn } from '../../../storage/kv/kv.ts'
import type { Value } from '../../types/value.ts'
import { RowList } from '../../vector/row-list.ts'
import { BATCH_ROWS, type Execution, Pause, SLICE_OVER } from '../operator.ts'
import { nextRows } from '../pace.ts'
import { isOfValue } from './bound-value.ts'
import type { LoopBody, Pages } from './scan-source.ts'
import type { Sought } from './sought.ts'

/** Nothing is built for fewer scans, or before they have read so many rows. */
const SCANS_MIN = 16
const SCANNED_ROWS_MIN = 50_000
/** So many rows are scanned in the time in which one is indexed, or fetched. */
const SCANNED_ROWS = { indexed: 8, fetched: 200 }
/** So many are fetched of a table of any size, and are found again in no time. */
const FEW_ROWS = 8
/** All such indexes of an execution may take so many times work_mem. They lie outside the heap. */
const WORK_MEMS = 16
/** Besides its key: where that lies, its hash, its successor, and its share of the buckets. */
const ENTRY_BYTES = 16
const BYTES = Symbol('bytes of passing indexes')
/** EXISTS wants no more. */
const FIRST_FETCHED = 2

/** Keys of rows by hashes. */
class Entries {
  readonly keys = new RowList()
  #hashes = new Int32Array(BATCH_ROWS)
  /** Chains of places plus one, in the order of the keys. */
  #first = new Int32Array(0)
  #next = new Int32Array(0)
  /** What `find` has answered for common hashes. */
  readonly #found = new Map<number, readonly number[]>()

  get bytes(): number {
    return this.keys.starts[this.keys.count]! + ENTRY_BYTES * this.keys.count
  }

  add(hash: number, buffer: Buffer, from: number, to: number): void {
    const { count } = this.keys
    if (count === this.#hashes.length) {
      const larger = new Int32Array(2 * count)
      larger.set(this.#hashes)
      this.#hashes = larger
    }
    this.#hashes[count] = hash
    this.keys.add(buffer, from, to)
  }

  /** After the last `add`. */
  chain(): void {
    const { count } = this.keys
    const first = (this.#first = new Int32Array(2 ** Math.round(Math.log2(count + 1))))
    const next = (this.#next = new Int32Array(count))
    for (let at = count - 1; at >= 0; at--) {
      const bucket = this.#hashes[at]! & (first.length - 1)
      next[at] = first[bucket]!
      first[bucket] = at + 1
    }
  }

  /** The places with this hash, or more than `most` of them, which is always the same number. */
  find(hash: number, most: number): readonly number[] {
    const known = this.#found.get(hash)
    if (known !== undefined) return known
    const places: number[] = []
    let passed = 0
    for (
      let at = this.#first[hash & (this.#first.length - 1)]! - 1;
      at >= 0 && places.length <= most;
      at = this.#next[at]! - 1, passed++
    )
      if (this.#hashes[at] === hash) places.push(at)
    if (passed > 8 * FEW_ROWS) this.#found.set(hash, places)
    return places
  }
}

/** Of one scan in one execution, for as long as that sees the same rows. */
interface State {
  readonly snapshot: Timestamp
  readonly writes: number
  readonly settings: unknown
  stage: 'building' | 'ready' | 'given-up'
  scans: number
  scannedRows: number
  indexedRows: number
  /** Where building goes on. */
  from: Key
  entries: Entries | undefined
}

/** Nothing is written while a piece of a plan runs. */
const writesSeen = (txn: Reader | Txn): number => ('written' in txn ? (txn.hiddenFrom ?? txn.written) : 0)

const float = new Float64Array(1)
const floatHalves = new Int32Array(float.buffer)

/** Adds a type's hash key to a hash. */
function mixed(before: number, key: Value): number {
  let hash = before
  if (typeof key === 'string')
    for (let i = 0; i < key.length; i++) hash = Math.imul(hash ^ key.charCodeAt(i), 0x01000193)
  else {
    float[0] = Number(typeof key === 'bigint' ? key % 9_007_199_254_740_992n : key) || 0
    hash = Math.imul(Math.imul(hash ^ floatHalves[1]!, 0x9e3779b1) ^ floatHalves[0]!, 0x01000193)
  }
  hash = Math.imul(hash ^ (hash >>> 16), 0x85ebca6b)
  return hash ^ (hash >>> 13)
}

/** A loop over all rows of a page, whatever the filter says. */
type LoopOf = <S>(body: LoopBody) => { bind(x: Execution): (page: Page, state: S) => void }

/** Gives the pages of one run. `scan`: those of the whole table. */
export type PassingIndex = (x: Execution, scan: () => Pages) => Pages

export function passingIndex(sought: Sought, rows: Span, loopOf: LoopOf): PassingIndex {
  const body: LoopBody = (w) => {
    w.lines.push('keyFrom = o + 16; keyTo = at')
    for (const guard of sought.guards) w.condition(guard, 'continue')
    let hash = '0'
    for (const { key, hashKey } of sought.keys) {
      const value = w.value(key)
      w.lines.push(`if (${value} === null) continue`)
      hash = `${w.bind(mixed)}(${hash}, ${w.bind(hashKey)}(${value}))`
    }
    w.lines.push(`state.entries.add(${hash}, b, keyFrom + ${rows.from.length}, keyTo)`)
    return {
      before: 'let keyFrom = 0, keyTo = 0',
      after: "if (records > 0) state.from = page.buffer.latin1Slice(keyFrom, keyTo) + '\\0'",
    }
  }
  let loop: ReturnType<typeof loopOf<State>> | undefined

  const affords = (state: State, more: number): boolean =>
    (state.indexedRows + more) * SCANNED_ROWS.indexed <= state.scannedRows

  /** As far as the scans have paid. */
  function* build(x: Execution, state: State): Generator<Pause, void, undefined> {
    const feed = (loop ??= loopOf<State>(body)).bind(x)
    const entries = (state.entries ??= new Entries())
    const scanner = x.txn.scan({ from: state.from, to: rows.to }, { ahead: false })
    try {
      for (let want = FIRST_FETCHED; affords(state, 0);) {
        const page = scanner.next(want)
        if (page === undefined) {
          entries.chain()
          state.stage = 'ready'
          return
        }
        const [began, bytes] = [performance.now(), entries.bytes]
        try {
          feed(page, state)
        } finally {
          count(x, entries.bytes - bytes)
        }
        if (count(x, 0) > WORK_MEMS * x.workMemBytes) return giveUp(x, state)
        state.indexedRows += page.count
        want = nextRows(want, performance.now() - began)
        if (x.sliceOver()) yield SLICE_OVER
      }
    } catch (error) {
      // The filter may never ask for that row's key. If it does, it fails as this has.
      if (!isOfValue(error)) throw error
      giveUp(x, state)
    } finally {
      scanner.close()
    }
  }

  /** Undefined: a scan has to tell. */
  function soughtHashes(x: Execution): number[] | undefined {
    try {
      return sought
        .values(x)
        ?.filter((row) => !row.includes(null))
        .map((row) => sought.keys.reduce((hash, { hashKey }, at) => mixed(hash, hashKey(row[at]!)), 0))
    } catch (error) {
      if (isOfValue(error)) return undefined
      throw error
    }
  }

  /** Undefined: a scan is better. */
  function proposed(x: Execution, { entries, indexedRows }: State): Pages | undefined {
    const hashes = soughtHashes(x)
    if (hashes === undefined) return undefined
    const most = FEW_ROWS + indexedRows / SCANNED_ROWS.fetched
    const lists = Array.from(new Set(hashes), (hash) => entries!.find(hash, most))
    if (lists.reduce((sum, { length }) => sum + length, 0) > most) return undefined
    const places = lists.length === 1 ? lists[0]! : lists.flat().sort((a, b) => a - b)
    let from = 0
    return {
      next(most) {
        if (from >= places.length) return undefined
        const some = places.slice(from, (from += Math.min(most, FIRST_FETCHED + 3 * from)))
        return x.txn.getMany(some.map((at) => (rows.from + entries!.keys.key(at)) as Key))
      },
      close() {},
    }
  }

  function stateOf(x: Execution): State {
    const [known, { snapshot }, writes] = [x.kept.get(body) as State | undefined, x.txn, writesSeen(x.txn)]
    const settings = sought.settings(x)
    if (known?.snapshot === snapshot && known.writes === writes && known.settings === settings) return known
    if (known !== undefined) giveUp(x, known)
    const counts = { scans: 0, scannedRows: 0, indexedRows: 0 }
    const state: State = {
      snapshot,
      writes,
      settings,
      stage: 'building',
      ...counts,
      from: rows.from,
      entries: undefined,
    }
    x.kept.set(body, state)
    return state
  }

  return (x, scan) => {
    const state = stateOf(x)
    if (state.stage === 'given-up' || x.txn.hasBeneath) return scan()
    const isDue = ++state.scans > SCANS_MIN && state.scannedRows >= SCANNED_ROWS_MIN && affords(state, BATCH_ROWS)
    const building = state.stage === 'building' && isDue ? build(x, state) : undefined
    let pages: Pages | undefined
    let isAfterPage = false
    return {
      next(most) {
        const pause = isAfterPage && x.sliceOver() ? SLICE_OVER : building?.next().value
        isAfterPage = false
        if (pause !== undefined) return pause
        pages ??= (state.stage === 'ready' ? proposed(x, state) : undefined) ?? scan()
        const page = pages.next(most)
        if (page === undefined || page instanceof Pause) return page
        state.scannedRows += page.count
        isAfterPage = true
        return page
      },
      close() {
        building?.return()
        pages?.close()
      },
    }
  }
}

/** Answers what the execution's indexes take together. */
function count(x: Execution, bytes: number): number {
  const sum = ((x.kept.get(BYTES) as number | undefined) ?? 0) + bytes
  x.kept.set(BYTES, sum)
  return sum
}

function giveUp(x: Execution, state: State): void {
  count(x, -(state.entries?.bytes ?? 0))
  state.entries = undefined
  state.stage = 'given-up'
}
