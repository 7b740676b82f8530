/**
 * The background work: old versions and dropped spans go in slices of one or two milliseconds between statements, once no
 * snapshot can see them. A slice is counted in keys and pages, not in time, so that a simulation repeats it exactly. A dropped span
 * is recorded as a row of the commit that dropped it, so it is found again after a restart, and only if that commit was:
 *
 *     /removal/<transaction>/<n> @ commit -> u32 length of from, from, to
 *
 * The room of a large one comes back before that row goes: its files are taken away or written anew. Where a sweep finds much to
 * remove, the engine writes the rest of the span anew without it: a third of the work. Not where
 * others apply what is written here: they hear only of what is in the log.
 */
import { type Batch, type Engine, EngineError } from '../engine/engine.ts'
import { nextRow, rowKey, rowTimestamp, rowValue } from '../engine/page.ts'
import type { Key, Timestamp, TxnId } from '../keys/brand.ts'
import type { Clock } from '../keys/clock.ts'
import {
  GARBAGE_MARK,
  indexPrefixLength,
  type KeySpan,
  prefixSpan,
  REMOVALS,
  removalKey,
  successor,
  VERSIONED_SPANS,
} from '../keys/map.ts'
import { GarbageQueue, Sweep } from '../mvcc/garbage.ts'
import type { WriteBuffer } from '../mvcc/write-buffer.ts'
import { isAway, isOutOfReach } from '../range/errors.ts'
import type { Range } from '../range/range.ts'

/** Keys of the queue a slice (about 3 µs each), pages of a sweep (256 versions each). */
const SLICE_KEYS = 512
const SLICE_PAGES = 8
/** While so many keys wait, slices are of that many and come without a pause. */
const HURRIED_KEYS = 1024
/** The same for VACUUM, where somebody waits. */
const COLLECT_PAGES = 32
/** Slices of VACUUM on their way to the disk. */
const COLLECT_WRITES_MAX = 16
/** Rows of a page when the recorded removals are read. */
const PAGE_ROWS = 256
/** A pause between slices; how soon after a commit the first one begins; how soon a blocked one looks again. */
const PAUSE_MS = 4
const DELAY_MS = 50
const BLOCKED_MS = 200
/** How soon one is tried again that the store refused. */
const REFUSED_MS = 1000
/** A smaller span is only purged: its room comes back when its files are merged. */
const DISCARDED_MIN = 1 << 20
/** A commit of more keys has each index swept, from its first key there to its last, instead of its keys remembered. */
const REMEMBERED_MAX = 4096
/** Indexes that wait for a sweep; when there are more, everything is swept. */
const SWEEPS_MAX = 256

export interface RecordedRemoval {
  readonly record: Key
  readonly span: KeySpan
}
interface Removal extends RecordedRemoval {
  readonly at: Timestamp
  /** Its room is back. */
  isDiscarded?: boolean
}

/** Spans that were dropped, and may still hold what nobody is to see. */
export function* removalsOf(engine: Engine, at: Timestamp): Generator<Removal> {
  const records = engine.scan({ ...REMOVALS, at })
  for (let page = records.next(PAGE_ROWS); page !== undefined; page = records.next(PAGE_ROWS)) {
    for (let o = 0; o < page.bytes; o = nextRow(page.buffer, o)) {
      const span = readSpan(rowValue(page.buffer, o))
      yield { record: rowKey(page.buffer, o), span, at: rowTimestamp(page.buffer, o) }
    }
  }
  records.close()
}

export class Vacuum {
  readonly #engine: Engine
  readonly #range: Range
  readonly #clock: Clock
  readonly #watermark: () => Timestamp
  readonly #failed: (error: Error) => void
  readonly #queue = new GarbageQueue()
  readonly #removals: Removal[] = []
  /** By index prefix: where garbage lies that is not in the queue, and the newest commit that left some. */
  #sweeps = new Map<Key, KeySpan & { readonly at: Timestamp }>()
  #sweep: Sweep | undefined
  /** One span at a time is written anew. */
  #rewriting: Promise<number | undefined> | undefined
  #discarding: Promise<void> | undefined
  /** By their beginning, spans that VACUUM or a rewriting has cleaned of all that was old then. */
  readonly #clean = new Map<Key, { readonly to: Key; readonly at: Timestamp }>()
  /** The highest mark for followers: it may not be in the store yet. */
  #marked = 0
  #cancel: (() => void) | undefined
  #isClosed = false
  cleanings = 0
  /**
   * Whether a dropped span cannot go yet. An open transaction may have entries for an index that was dropped concurrently: they would
   * stay for ever. A range without a leader would have the whole batch refused.
   */
  hasToWait: (span: KeySpan) => boolean = () => false
  /** Removes what keeps the watermark down without a reason. */
  release: (batch: Batch) => void = () => {}

  /** `failed` hears of an error that background work met. */
  constructor(engine: Engine, range: Range, clock: Clock, watermark: () => Timestamp, failed: (error: Error) => void) {
    this.#failed = failed
    this.#engine = engine
    this.#range = range
    this.#clock = clock
    this.#watermark = watermark
    this.#removals.push(...removalsOf(engine, range.visible))
    if (this.#removals.length > 0) this.#schedule(DELAY_MS)
  }

  /** A commit that replaced or removed rows is visible. `replaced`: of some keys, the version before. */
  committed(writes: WriteBuffer, at: Timestamp, replaced?: ReadonlyMap<Key, Timestamp>): void {
    const position = { leaf: 0, slot: 0 }
    if (writes.count > REMEMBERED_MAX) {
      this.#rememberIndexes(writes, at)
    } else {
      for (let entry = writes.entryAt(position); entry !== undefined; entry = writes.next(position)) {
        const key = writes.keyOf(entry)
        if (!this.#queue.add(key, at, writes.isRemoval(entry), replaced?.get(key))) {
          this.#rememberIndexes(writes, at)
          break
        }
      }
    }
    this.#schedule(DELAY_MS)
  }

  /** Leaps from index to index over the commit's keys. */
  #rememberIndexes(writes: WriteBuffer, at: Timestamp): void {
    const position = { leaf: 0, slot: 0 }
    for (let entry = writes.entryAt(position); entry !== undefined;) {
      const key = writes.keyOf(entry)
      const prefix = key.slice(0, indexPrefixLength(key)) as Key
      writes.seek(position, prefixSpan(prefix).to)
      const end = successor(writes.keyOf(writes.previous({ ...position })!))
      const { from = key, to = end } = this.#sweeps.get(prefix) ?? {}
      this.#sweeps.set(prefix, { from: earlier(from, key), to: later(to, end), at })
      entry = writes.entryAt(position)
    }
    if (this.#sweeps.size > SWEEPS_MAX)
      this.#sweeps = new Map(VERSIONED_SPANS.map((span) => [span.from, { ...span, at }]))
  }

  /** Records the removals among the writes of the commit that wants them; give the result to `removalsCommitted`. */
  recordRemovals(writes: WriteBuffer, spans: readonly KeySpan[], txn: TxnId): readonly RecordedRemoval[] {
    return spans.map((span, n) => {
      const record = removalKey(`${String(txn).padStart(16, '0')}/${n}`)
      writes.put(record, spanBytes(span))
      return { record, span }
    })
  }

  removalsCommitted(removals: readonly RecordedRemoval[], at: Timestamp): void {
    for (const removal of removals) this.#removals.push({ ...removal, at })
    this.#schedule(DELAY_MS)
  }

  #schedule(delayMs: number): void {
    if (this.#cancel !== undefined || this.#isClosed) return
    const run = () => {
      this.#cancel = undefined
      this.#slice()
    }
    this.#cancel = this.#clock.after(delayMs, run, 'background')
  }

  /**
   * A whole slice waits: it does without the delay that a commit may have set meanwhile. Scans step over each of those keys, so a loop
   * that deletes the oldest rows would get ever slower.
   */
  #hurry(): void {
    this.#cancel?.()
    this.#cancel = undefined
    this.#schedule(this.#queue.size >= HURRIED_KEYS ? 0 : PAUSE_MS)
  }

  #slice(): void {
    try {
      this.#work()
    } catch (error) {
      this.#ended(error as Error)
    }
  }

  /** An engine that fails or is closed gets no more background work; what is left is found after a restart. */
  #ended(error: Error): void {
    if (this.#isClosed) return
    this.#isClosed = true
    if (!(error instanceof EngineError) || error.reason !== 'closed') this.#failed(error)
  }

  #work(): void {
    const watermark = this.#watermark()
    let worked = false
    let removed: readonly Removal[] = []
    this.#range.write(
      (batch) => {
        const sweptUpTo = this.#sweep?.watermark ?? watermark
        this.release(batch)
        removed = this.#removeSpans(batch, watermark)
        try {
          this.#queue.collect(
            this.#engine,
            batch,
            watermark,
            this.#queue.size >= HURRIED_KEYS ? HURRIED_KEYS : SLICE_KEYS,
          )
          this.#sweepSome(batch, watermark)
        } catch (error) {
          // Both go on where they were.
          if (!isOutOfReach(error)) throw error
          this.#schedule(REFUSED_MS)
        }
        worked = batch.count > 0
        if (worked) this.#mark(batch, Math.max(sweptUpTo, watermark))
      },
      (error) => {
        if (error !== undefined) {
          // Versions that were to go are found by a later sweep.
          this.#removals.push(...removed)
          if (removed.length > 0) this.#schedule(REFUSED_MS)
        } else if (worked && this.#queue.size >= SLICE_KEYS) this.#hurry()
        else if (this.#hasWork()) this.#schedule(worked || this.#sweep?.isWeighing ? PAUSE_MS : BLOCKED_MS)
        else this.cleanings++
      },
    )
  }

  /**
   * Tells followers which of their readers would miss something. The watermark falls when a replica's reader counts again, while a
   * sweep keeps the one that it began with.
   */
  #mark(batch: Batch, watermark: number): void {
    if (!this.#range.isReplicated) return
    const before = this.#engine.getRaw('state', GARBAGE_MARK)?.readDoubleLE(0) ?? 0
    this.#marked = Math.max(this.#marked, before, watermark)
    batch.putRaw('state', GARBAGE_MARK, doubleBytes(this.#marked))
  }

  /** Without followers the mark is not kept up: whatever was committed so far may go unmarked. */
  markAll(): Promise<void> {
    return this.#write((batch) => batch.putRaw('state', GARBAGE_MARK, doubleBytes(this.#range.visible)))
  }

  #hasWork(): boolean {
    return (
      this.#queue.size > 0 ||
      this.#removals.length > 0 ||
      this.#sweeps.size > 0 ||
      this.#sweep !== undefined ||
      this.#rewriting !== undefined
    )
  }

  /** Returns those that are in the batch: they come back to `#removals` if it is refused. */
  #removeSpans(batch: Batch, watermark: Timestamp): readonly Removal[] {
    const removed: Removal[] = []
    for (let i = 0; i < this.#removals.length;) {
      const removal = this.#removals[i]!
      if (removal.at > watermark || this.hasToWait(removal.span) || this.#hasToDiscard(removal)) {
        i++
        continue
      }
      batch.purgeRange(removal.span.from, removal.span.to)
      batch.purge(removal.record, removal.at)
      batch.makesRoom = true
      removed.push(removal)
      this.#removals.splice(i, 1)
    }
    return removed
  }

  /** Begins with it, unless another one is under way. */
  #hasToDiscard(removal: Removal): boolean {
    const { from, to } = removal.span
    if (removal.isDiscarded || this.#engine.approximateBytes(from, to) < DISCARDED_MIN) return false
    this.#discarding ??= this.#engine
      .discard(from, to)
      .then(
        () => {
          removal.isDiscarded = true
        },
        (error) => this.#ended(error),
      )
      .finally(() => {
        this.#discarding = undefined
        this.#schedule(0)
      })
    return true
  }

  #sweepSome(batch: Batch, watermark: Timestamp): void {
    for (let pages = 0; pages < SLICE_PAGES && this.#rewriting === undefined; pages++) {
      if (this.#sweep === undefined) {
        const next = [...this.#sweeps].find(([, { at }]) => at <= watermark)
        if (next === undefined) return
        this.#sweeps.delete(next[0])
        this.#sweep = new Sweep(this.#engine, next[1], watermark)
      }
      if (!this.#sweep.isFinished) this.#sweep.step(batch)
      if (this.#sweep.isDense) this.#rewriteRest(this.#sweep).catch((error) => this.#ended(error))
      if (this.#sweep.isFinished) {
        this.#sweep.close()
        this.#sweep = undefined
      }
    }
  }

  /**
   * Writes anew what the sweep has found dense and all behind it, which ends it; returns the number of versions removed. Where that
   * is impossible, it goes on.
   */
  async #rewriteRest(sweep: Sweep): Promise<number> {
    while (this.#rewriting !== undefined) await this.#rewriting.catch(() => {})
    const { denseFrom, to, watermark, shareLeft } = sweep
    const canRewrite = !this.#range.isReplicated && !this.#isClosed
    this.#rewriting = canRewrite
      ? this.#engine.rewrite(denseFrom, to, watermark, shareLeft)
      : Promise.resolve(undefined)
    try {
      const removed = await this.#rewriting
      sweep.isDense = false
      sweep.isThorough = removed === undefined
      sweep.isFinished ||= removed !== undefined
      if (removed !== undefined) this.#noteClean({ from: denseFrom, to }, watermark)
      return removed ?? 0
    } finally {
      this.#rewriting = undefined
    }
  }

  /**
   * Sweeps spans whole, pausing between slices; returns the number of versions removed. `told`: how far it has come, and with
   * what.
   */
  async collect(spans: readonly KeySpan[], told?: (reached: Key, removed: number) => void): Promise<number> {
    let removed = 0
    await this.#write(this.release).catch((error) => {
      if (!isAway(error)) throw error
    })
    await this.#removeDueSpans()
    for (const { from, to } of spans) {
      removed += await this.#takeOver({ from, to })
      const watermark = this.#watermark()
      for (const [prefix, due] of this.#sweeps) {
        if (due.at <= watermark && due.from >= from && due.to <= to) this.#sweeps.delete(prefix)
      }
      for (const part of this.#uncleanParts({ from, to })) {
        const sweep = new Sweep(this.#engine, part, watermark)
        const before = removed
        removed += await this.#collect(sweep, (reached, count) => told?.(reached, before + count))
      }
      this.#noteClean({ from, to }, watermark)
    }
    return removed
  }

  #noteClean({ from, to }: KeySpan, at: Timestamp): void {
    for (const [begin, clean] of this.#clean) if (begin >= from && clean.to <= to) this.#clean.delete(begin)
    if (this.#clean.size === SWEEPS_MAX) this.#clean.clear()
    this.#clean.set(from, { to, at })
  }

  /** The span without what was cleaned and has not changed since. */
  *#uncleanParts({ from, to }: KeySpan): Generator<KeySpan> {
    let next = from
    for (const [begin, clean] of [...this.#clean].sort(([a], [b]) => (a < b ? -1 : 1))) {
      const [first, end] = [later(begin, next), earlier(clean.to, to)]
      if (first >= end || this.#engine.changedSince(first, end, clean.at)) continue
      if (next < first) yield { from: next, to: first }
      next = end
    }
    if (next < to) yield { from: next, to }
  }

  /** Resolves when no file is being written anew. Whoever began that hears of its error. */
  async rewritten(): Promise<void> {
    await Promise.allSettled([this.#rewriting])
  }

  /** Ends the background's sweep within the span, so that no file is rewritten twice; returns what its rewriting removed. */
  async #takeOver({ from, to }: KeySpan): Promise<number> {
    const sweep = this.#sweep
    if (sweep === undefined || sweep.denseFrom < from || sweep.to > to) return 0
    sweep.close()
    this.#sweep = undefined
    return sweep.isDense ? ((await this.#rewriting) ?? 0) : 0
  }

  async #removeDueSpans(): Promise<void> {
    for (;;) {
      let removed: readonly Removal[] = []
      await this.#write((batch) => {
        removed = this.#removeSpans(batch, this.#watermark())
        if (removed.length > 0) this.#mark(batch, this.#watermark())
      }).catch((error) => {
        this.#removals.push(...removed)
        this.#schedule(REFUSED_MS)
        // They go in the background when their range is back. What is to be swept may lie in others.
        if (!isAway(error)) throw error
      })
      if (this.#discarding === undefined || this.#isClosed) return
      await this.#discarding
    }
  }

  /** A slice does not wait until the one before it is durable: those written while one fsync runs share the next. */
  async #collect(sweep: Sweep, told: (reached: Key, removed: number) => void): Promise<number> {
    let purged = 0
    const fill = (batch: Batch) => {
      batch.makesRoom = true
      try {
        for (let pages = 0; pages < COLLECT_PAGES && !sweep.isFinished && !sweep.isDense; pages++)
          purged += sweep.step(batch)
      } catch (error) {
        // This may be called in another's turn, who is not to hear of it.
        failure ??= error
      }
      if (batch.count > 0) this.#mark(batch, sweep.watermark)
      if (sweep.reached !== undefined) told(sweep.reached, Math.max(purged, sweep.scouted))
    }
    const writes: Promise<void>[] = []
    let failure: unknown
    try {
      while (!sweep.isFinished && failure === undefined) {
        if (writes.length === COLLECT_WRITES_MAX) await writes.shift()
        writes.push(
          this.#write(fill).catch((error) => {
            failure ??= error
          }),
        )
        await new Promise<void>((resolve) => this.#clock.after(0, resolve))
        if (!sweep.isDense) continue
        await Promise.all(writes.splice(0)) // or what they remove would be counted again
        purged += await this.#rewriteRest(sweep)
      }
      await Promise.all(writes)
    } finally {
      sweep.close()
    }
    if (failure !== undefined) throw failure
    return purged
  }

  #write(fill: (batch: Batch) => void): Promise<void> {
    return new Promise((resolve, reject) => {
      this.#range.write(fill, (error) => (error === undefined ? resolve() : reject(error)))
    })
  }

  close(): void {
    this.#isClosed = true
    this.#cancel?.()
    this.#sweep?.close()
  }
}

function earlier(a: Key, b: Key): Key {
  if (a < b) return a
  return b
}
const later = (a: Key, b: Key): Key => (earlier(a, b) === a ? b : a)

function doubleBytes(value: number): Buffer {
  const bytes = Buffer.alloc(8)
  bytes.writeDoubleLE(value, 0)
  return bytes
}

function spanBytes({ from, to }: KeySpan): Buffer {
  const out = Buffer.alloc(4 + from.length + to.length)
  out.writeUInt32LE(from.length, 0)
  out.latin1Write(from, 4)
  out.latin1Write(to, 4 + from.length)
  return out
}

function readSpan(bytes: Buffer): KeySpan {
  const end = 4 + bytes.readUInt32LE(0)
  return { from: bytes.latin1Slice(4, end) as Key, to: bytes.latin1Slice(end, bytes.length) as Key }
}
