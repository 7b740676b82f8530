/**
 * What was committed after a moment, piece by piece, for a copy that is kept elsewhere. The store's versions are the log: as long
 * as a hold keeps those newer than what the copy has, nothing is missed, whoever was away meanwhile.
 *
 *     the copy has all up to 17 → pieces of 18 … 21 → "that was all up to 21" → it has all up to 21 → …
 *
 * Commits are copied as they come. Those from before the reader was there, and those too large to keep, are read from the store.
 */
import { forEachOperation, splitStored } from '../engine/batch.ts'
import type { Batch, Engine } from '../engine/engine.ts'
import { nextRow, rowKey, rowTimestamp, rowValue, valueBytes } from '../engine/page.ts'
import { type Key, type Timestamp, timestamp } from '../keys/brand.ts'
import { type Clock, endOfMillisecond, millisecondsOf } from '../keys/clock.ts'
import {
  indexPrefixLength,
  type KeySpan,
  overlap,
  prefixSpan,
  sequenceSpan,
  systemKey,
  systemSpan,
  VERSIONED_SPANS,
} from '../keys/map.ts'
import type { Range } from '../range/range.ts'
import { forgetFormer } from './former-state.ts'

/** A piece has about so many bytes, or those of its last row. */
const PIECE_BYTES = 1 << 20
/** Of commits that nobody has asked for yet, and writes of one; beyond it they are read from the store. */
const KEPT_BYTES = 8 << 20
const KEPT_WRITES = 65_536
const PAGE_ROWS = 1024
/** Between two turns of the event loop. */
const SLICE_PAGES = 4
const HOLDS = 'hold/'
/** A copy that has not been heard of for so long holds nothing any more. */
const HOLD_MS = 3_600_000
/** A hold follows its copy at this distance. */
const RENEW_MS = 10_000
/** A renewal lets the copy go this far ahead: a little beyond the next one. */
const AHEAD_MS = RENEW_MS + 2000
/** Of the node that wrote it, or of holds: no part of a copy. */
const isOwn = (key: Key): boolean => key.startsWith(systemKey(HOLDS).slice(0, -1)) || key.endsWith('/applied\0')

/** The copy has everything up to `at`, and has been given nothing beyond `limit`. */
interface Hold {
  readonly key: Key
  readonly at: Timestamp
  readonly limit: number
  /** By this node's clocks. */
  readonly isOver: boolean
}

/**
 * Which versions must stay for the sake of copies: those newer than what the copy has. They outlive the process. A copy that is
 * beyond its limit has commits that this store has not: an older state of the data folder was put back.
 * Versions stay until a hold that is over has been removed: another node, or this one after a start, may have another clock.
 *
 *     /system/hold/<name> -> f64 at, f64 when it was renewed, f64 limit (not from earlier releases)
 */
export class Holds {
  readonly #engine: Engine
  readonly #range: Range
  readonly #clock: Clock
  /** When each hold ends, by the steady clock: a jump of the wall clock neither ends nor revives one. */
  readonly #ends = new Map<Key, { readonly renewed: number; readonly end: number }>()
  /** Those on their way into the store. */
  #renewals = 0

  constructor(engine: Engine, range: Range, clock: Clock) {
    this.#engine = engine
    this.#range = range
    this.#clock = clock
  }

  /** The oldest of what is held and `watermark`. */
  atMost(watermark: Timestamp): Timestamp {
    let oldest = watermark
    for (const { at } of this.#present()) if (at < oldest) oldest = at
    return oldest
  }

  get isEmpty(): boolean {
    return [...this.#present()].length === 0
  }

  /** No copy that is still held has been given anything later. */
  get limit(): number {
    return Math.max(0, ...Array.from(this.#present(), ({ limit }) => limit).filter(Number.isFinite))
  }

  of(name: string): Hold | undefined {
    for (const hold of this.#present()) if (hold.key === holdKey(name) && !hold.isOver) return hold
    return undefined
  }

  removeEnded(batch: Batch): void {
    if (this.#renewals > 0) return
    for (const { key, isOver } of this.#present()) {
      if (!isOver) continue
      batch.deleteRaw('state', key)
      batch.makesRoom = true
    }
  }

  /** Resolves when it holds. */
  renew(name: string, at: Timestamp): Promise<void> {
    const value = Buffer.alloc(24)
    value.writeDoubleLE(at, 0)
    value.writeDoubleLE(this.#clock.now(), 8)
    const limit = endOfMillisecond(millisecondsOf(this.#range.nextMoment()) + AHEAD_MS)
    value.writeDoubleLE(Math.max(limit, at), 16)
    this.#renewals++
    return new Promise<void>((resolve, reject) => {
      this.#range.write(
        (batch) => {
          batch.putRaw('state', holdKey(name), value)
          forgetFormer(batch, this.#engine, this.atMost(at))
        },
        (error) => {
          if (error !== undefined) return reject(error)
          this.#ends.set(holdKey(name), { renewed: value.readDoubleLE(8), end: performance.now() + HOLD_MS })
          resolve()
        },
      )
    }).finally(() => this.#renewals--)
  }

  *#present(): Generator<Hold> {
    const { from, to } = systemSpan(HOLDS)
    for (const [key, value] of this.#engine.scanRaw('state', from, to)) {
      const renewed = value.readDoubleLE(8)
      let known = this.#ends.get(key)
      if (known?.renewed !== renewed) {
        known = { renewed, end: performance.now() + HOLD_MS - Math.max(0, this.#clock.now() - renewed) }
        this.#ends.set(key, known)
      }
      const limit = value.length > 16 ? value.readDoubleLE(16) : Number.POSITIVE_INFINITY
      yield { key, at: timestamp(value.readDoubleLE(0)), limit, isOver: performance.now() >= known.end }
    }
  }
}
const holdKey = (name: string): Key => systemKey(HOLDS + name)

export interface Piece {
  /** A serialized batch, in no order of time. */
  readonly batch: Uint8Array
  /** With this piece everything up to then has been given; undefined: more comes. */
  readonly upTo: Timestamp | undefined
}

export interface ChangedKeys {
  /** In their order, through all pieces of a stretch; each once. */
  readonly keys: readonly Key[]
  /** Where the stretch ends. */
  readonly upTo: Timestamp
  readonly isLast: boolean
}

export class ChangeReader {
  readonly #engine: Engine
  readonly #range: Range
  readonly #holds: Holds
  readonly #name: string
  /** What has to be read for the changes after a moment. */
  readonly #spansSince: (after: Timestamp) => readonly KeySpan[]
  readonly #unfollow: readonly (() => void)[]
  /** Everything up to there has been given. */
  after: Timestamp
  /** The end of the last piece with contents. The hold stays there: a copy need not write down empty ones. */
  #filledUpTo: Timestamp
  /** By the steady clock: an idle store makes no new timestamps. */
  #renewedAt = performance.now()
  /** Commits since `after`, unless `#isBehind`. */
  #fresh: Batch
  #isBehind = true
  #reading: AsyncGenerator<Piece> | undefined
  /** The end of the stretch that is being read, and the last of its keys that was given. */
  #readingUpTo: Timestamp
  #lastKey: Key | undefined
  #woken: (() => void) | undefined
  /** Unversioned state as it was in the last stretch, and whether it was the same in the one before. */
  #told = new Map<Key, { readonly value: Buffer; readonly isRepeated: boolean }>()

  constructor(
    engine: Engine,
    range: Range,
    holds: Holds,
    name: string,
    after: Timestamp,
    spansSince: (after: Timestamp) => readonly KeySpan[],
  ) {
    this.#spansSince = spansSince
    this.#engine = engine
    this.#range = range
    this.#holds = holds
    this.#name = name
    this.after = this.#filledUpTo = this.#readingUpTo = after
    this.#fresh = engine.createBatch()
    this.#unfollow = VERSIONED_SPANS.map(({ from }) =>
      range.feed.follow(from, (at, changes) => {
        if (changes.most > KEPT_WRITES) this.#fallBehind()
        else changes.each((key, value) => this.#keep(at, key, value))
        this.#woken?.()
      }),
    )
  }

  #keep(at: Timestamp, key: Key, value: Uint8Array | undefined): void {
    if (this.#isBehind) return
    if (value === undefined) this.#fresh.remove(key, at)
    else this.#fresh.put(key, at, value)
    if (this.#fresh.bytes > KEPT_BYTES) this.#fallBehind()
  }

  #fallBehind(): void {
    this.#isBehind = true
    this.#fresh = this.#engine.createBatch()
  }

  /** False: nobody has asked for so long that changes may be gone. */
  get isHeld(): boolean {
    return this.#holds.of(this.#name) !== undefined
  }

  /** The next piece; without any for `waitMs`, an empty one. Call it again when it has resolved. */
  next(waitMs: number): Promise<Piece> {
    return this.#next(waitMs, undefined)
  }

  async #next(waitMs: number, until: Timestamp | undefined): Promise<Piece> {
    const confirmed = this.#filledUpTo
    if (performance.now() - this.#renewedAt > RENEW_MS) {
      await this.#holds.renew(this.#name, confirmed)
      this.#renewedAt = performance.now()
    }
    if (this.#reading === undefined && !this.#isBehind && this.#fresh.count === 0) await this.#change(waitMs)
    this.#reading ??= this.#read(until)
    const { value } = await this.#reading.next()
    const piece = value as Piece
    if (piece.upTo !== undefined) {
      this.after = piece.upTo
      this.#reading = undefined
      const hold = this.#holds.of(this.#name)
      if (hold !== undefined && piece.upTo > hold.limit) await this.#holds.renew(this.#name, confirmed)
    }
    return piece
  }

  /** In place of `next`: which keys it has versions of. A stretch ends at `until` at the latest; it and the next may then name too many. */
  async nextKeys(waitMs: number, until?: Timestamp): Promise<ChangedKeys> {
    const { batch, upTo } = await this.#next(waitMs, until)
    const written = new Set<Key>()
    forEachOperation(batch, (operation) => {
      if (operation.kind === 'put' && operation.family === 0) written.add(splitStored(operation.key).user)
    })
    const keys = [...written].filter((key) => key !== this.#lastKey).sort()
    this.#lastKey = upTo === undefined ? (keys.at(-1) ?? this.#lastKey) : undefined
    return { keys, upTo: this.#readingUpTo, isLast: upTo !== undefined }
  }

  /** At either end of the stretch that was read last. */
  valueAt(key: Key, at: Timestamp): Buffer | undefined {
    const found = this.#engine.get(key, at)
    return found && Buffer.from(found.buffer.subarray(found.start, found.end))
  }

  #change(waitMs: number): Promise<void> {
    return new Promise((resolve) => {
      const timer = setTimeout(resolve, waitMs)
      this.#woken = () => {
        clearTimeout(timer)
        resolve()
      }
    })
  }

  async *#read(until: Timestamp | undefined): AsyncGenerator<Piece> {
    const settled = await this.#range.settled()
    const newest = Math.max(settled, this.#range.visible)
    const upTo = timestamp(until === undefined ? newest : Math.min(newest, Math.max(until, this.after)))
    this.#readingUpTo = upTo
    const kept = this.#fresh
    const isKept = !this.#isBehind
    if (upTo === newest) {
      // In the same turn as the look at what is visible: whatever comes now is newer, and for the next round.
      this.#fresh = this.#engine.createBatch()
      this.#isBehind = false
    } else if (isKept) {
      // The next round needs them too.
      yield { batch: Buffer.from(kept.serialize()), upTo }
      return
    }
    // A stretch without a moment of its own is not replayed.
    const state = upTo > this.after ? this.#stateToTell() : []
    if (isKept) {
      yield this.#lastPiece(kept, state, upTo)
      return
    }
    const batch = this.#engine.createBatch()
    for await (const _ of versionsAfter(this.#engine, this.#spansSince(this.after), this.after, upTo, batch)) {
      yield { batch: Buffer.from(batch.serialize()), upTo: undefined }
      batch.clear()
    }
    yield this.#lastPiece(batch, state, upTo)
  }

  #lastPiece(batch: Batch, state: readonly [Key, Buffer][], upTo: Timestamp): Piece {
    for (const [key, value] of state) batch.putRaw('state', key, value)
    if (batch.count > 0) this.#filledUpTo = upTo
    return { batch: batch.serialize(), upTo }
  }

  /**
   * Sequences and counters as they are now: not behind any row of this stretch. Each change is told in the next one too, since a backup
   * that has all of this stretch's rows, and so goes without it, may be older than the change.
   */
  #stateToTell(): [Key, Buffer][] {
    const before = this.#told
    const state: [Key, Buffer][] = []
    this.#told = new Map()
    for (const { from, to } of [systemSpan(''), sequenceSpan()])
      for (const [key, value] of this.#engine.scanRaw('state', from, to)) {
        if (isOwn(key)) continue
        const told = before.get(key)
        const isRepeated = told?.value.equals(value) === true
        this.#told.set(key, { value, isRepeated })
        if (!(isRepeated && told.isRepeated)) state.push([key, value])
      }
    return state
  }

  close(): void {
    for (const end of this.#unfollow) end()
    this.#woken?.()
    this.#reading?.return(undefined).catch(() => {}) // it only reads
  }
}

/** Puts versions newer than `after` into the batch, and yields when it is to be emptied. */
async function* versionsAfter(
  engine: Engine,
  spans: readonly KeySpan[],
  after: Timestamp,
  at: Timestamp,
  batch: Batch,
): AsyncGenerator<void> {
  let pages = 0
  for (const span of changedSpans(engine, spans, after, at)) {
    const scanner = engine.scan({ ...span, at, versions: true })
    try {
      for (let page = scanner.next(PAGE_ROWS); page !== undefined; page = scanner.next(PAGE_ROWS)) {
        const { buffer, bytes } = page
        for (let o = 0; o < bytes; o = nextRow(buffer, o)) {
          const version = rowTimestamp(buffer, o)
          if (version <= after) continue
          if (valueBytes(buffer, o) === 0) batch.remove(rowKey(buffer, o), version)
          else batch.put(rowKey(buffer, o), version, rowValue(buffer, o))
        }
        if (batch.bytes >= PIECE_BYTES) yield
        if (++pages % SLICE_PAGES === 0) await new Promise((resolve) => setImmediate(resolve))
      }
    } finally {
      scanner.close()
    }
  }
}

/** Leaps from index to index, over those that have not changed. */
function* changedSpans(engine: Engine, spans: readonly KeySpan[], after: Timestamp, at: Timestamp): Generator<KeySpan> {
  for (const { from, to } of spans)
    for (let next = from; next < to;) {
      const first = firstKey(engine, { from: next, to }, at)
      if (first === undefined) break
      const span = overlap({ from, to }, prefixSpan(first.slice(0, indexPrefixLength(first)) as Key))
      if (engine.changedSince(span.from, span.to, after)) yield span
      next = span.to
    }
}

export function firstKey(engine: Engine, span: KeySpan, at: Timestamp): Key | undefined {
  const scanner = engine.scan({ ...span, at, versions: true })
  const page = scanner.next(1)
  const first = page === undefined ? undefined : rowKey(page.buffer, 0)
  scanner.close()
  return first
}
