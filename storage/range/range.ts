/**
 * A range: a span of the key space with a log under it. It turns a transaction's buffered writes into a batch at a commit
 * timestamp, hands it to the log, and knows which commits everyone may see.
 *
 *     timestamps given   17   18   19   20
 *     durable, applied   yes  yes  …    yes          visible = 18: everything at or below it is applied
 *
 * A snapshot is the newest such timestamp, so a reader never sees a commit that is not durable, nor one without those
 * before it. A commit is acknowledged once it is visible.
 */

import { type Batch, type Engine, EngineError, type Found } from '../engine/engine.ts'
import { type Key, type RangeId, type Timestamp, timestamp } from '../keys/brand.ts'
import { type Clock, createTimestamps, type Timestamps } from '../keys/clock.ts'
import { invariant } from '../keys/invariant.ts'
import { systemKey } from '../keys/map.ts'
import { loadsOf, pagesOf } from '../mvcc/own-writes.ts'
import { RecentWrites } from '../mvcc/recent-writes.ts'
import type { Position, WriteBuffer } from '../mvcc/write-buffer.ts'
import { type CommitMark, isAway, KvError } from './errors.ts'
import { Feed } from './feed.ts'
import { tellApplied } from './follower.ts'
import { type Load, putPage, removePages } from './load.ts'
import type { OpenLog, RangeLog } from './log.ts'
import { openMachine } from './machine.ts'
import { putRetry, removeOldRetries } from './retries.ts'

/**
 * The clock's high-water mark is written so far ahead: one more put in a few commits a second. Timestamps go on from it after a restart,
 * so it is less than a restart takes; otherwise they would not tell the time for a while.
 */
const CLOCK_AHEAD = 200 * 4096
/** A transaction id's likewise. */
const IDS_AHEAD = 65_536
/** These mean something else in a row's xmin. */
const RESERVED_IDS = 3
/** A commit of more writes does not enter its keys in the table of recent writes. */
const RECENT_WRITES_MAX = 4096
/** Nor one of more than these its values. */
const HOT_WRITES_MAX = 32
/** A large commit becomes a batch in slices of so many writes (about 2 ms), between which everything but commits goes on. */
const SLICE_WRITES = 4096
/** A commit of so many bytes, or writes, goes to the log as sorted rows, where the log can take them. */
const INGEST_BYTES = 32 << 20
const INGEST_WRITES = 1 << 18
const INGEST_PAGE_BYTES = 128 << 10
/** A load's rows travel in pages of this size, so many at a time. */
const LOAD_PAGE_BYTES = 512 << 10
const LOAD_PAGES_IN_FLIGHT = 4
/** A batch of more bytes is not kept for the next commit. */
const KEPT_BATCH_BYTES = 1 << 20

/** Of a commit whose ranges keep losing their leaders. */
const TRIES_MAX = 10

/** What a commit asks of the range. */
export interface Commit {
  readonly writes: WriteBuffer | undefined
  /** SERIALIZABLE: called once the timestamp is taken, in the order of commits; an error it gives ends the commit. */
  readonly check?: ((at: Timestamp) => KvError | undefined) | undefined
  /** Unversioned puts that go with it, or before it. `isApart`: it may be written although batches that are on their way are not. */
  readonly addTo?: ((batch: Batch, isApart: boolean) => void) | undefined
  /** It drops what has room: the store takes it on a full disk too. */
  readonly makesRoom?: boolean
  /** Called when a commit with writes has its timestamp, before the log has it. */
  readonly stamped?: ((mark: CommitMark) => void) | undefined
  /** The timestamps of its tries that were called off. */
  readonly earlier?: readonly Timestamp[]
}

class InFlight {
  readonly at: Timestamp
  readonly writes: WriteBuffer | undefined
  readonly done: (error: KvError | undefined, at: Timestamp) => void
  isSettled = false
  error: KvError | undefined
  next: InFlight | undefined
  /** Called once it is over. */
  waiters: (() => void)[] | undefined

  constructor(
    at: Timestamp,
    writes: WriteBuffer | undefined,
    done: (error: KvError | undefined, at: Timestamp) => void,
  ) {
    this.at = at
    this.writes = writes
    this.done = done
  }
}

export interface RangeOptions {
  readonly id: RangeId
  readonly engine: Engine
  readonly clock: Clock
  readonly openLog: OpenLog
}

export async function openRange(options: RangeOptions): Promise<Range> {
  const range = new Range(options)
  await range.open(options.openLog)
  return range
}

export const clockKeyOf = (id: RangeId): Key => systemKey(`range/${id}/clock`)
/** Up to there followers may show everything. */
export const commitKeyOf = (id: RangeId): Key => systemKey(`range/${id}/commit`)

/** Every version in the range is older, or as old. */
export const clockMark = (engine: Engine, id: RangeId): number =>
  engine.getRaw('state', clockKeyOf(id))?.readDoubleLE(0) ?? 0

export class Range {
  readonly id: RangeId
  readonly feed = new Feed()
  /** See `Kv.beginAbove`. */
  lastNumber = (): number => 0
  /** On a follower, when it has applied something. */
  onFollowed = (): void => {}
  readonly #engine: Engine
  readonly #timestamps: Timestamps
  readonly #recent: RecentWrites
  readonly #clock: Clock
  #batch: Batch
  readonly #clockKey: Key
  readonly #commitKey: Key
  /** Undefined until `open`, and while a log replays its entries there. */
  #log: RangeLog | undefined
  #isClosed = false
  #visible: Timestamp
  #clockHigh: number
  #idsHigh: number
  #nextId: number
  #oldestInFlight: InFlight | undefined
  #newestInFlight: InFlight | undefined
  /** Of those in flight: they are answered in their turn. */
  #untoldRefusals = 0
  readonly #idle: (() => void)[] = []
  /** A large commit is being turned into a batch, or the log exchanged; what else wants to be appended waits in order. */
  #isBusy = false
  #isChangingLog = false
  #queued: (() => void)[] = []
  /** Calls of `handOver` that are under way, and the commits that wait for their end. */
  #handovers = 0
  readonly #heldBack: (() => void)[] = []
  #hasHandedOver = false
  /** Loads whose rows are on their way. */
  readonly #loads = new Set<Promise<void>>()
  /** Timestamps of commits that are being tried again, or whose outcome only the next leader learns. */
  readonly #undecided = new Set<Timestamp>()

  constructor({ id, engine, clock }: RangeOptions) {
    this.id = id
    this.#engine = engine
    this.#batch = engine.createBatch()
    this.#clockKey = clockKeyOf(id)
    this.#commitKey = commitKeyOf(id)
    this.#clock = clock
    this.#timestamps = createTimestamps(clock)
    const stored = engine.getRaw('state', this.#clockKey)
    this.#clockHigh = clockMark(engine, id)
    this.#idsHigh = this.#nextId = stored === undefined ? RESERVED_IDS : stored.readDoubleLE(8)
    // Every timestamp given before a restart is below the mark, so this one is above all that is stored.
    this.#timestamps.observe(timestamp(this.#clockHigh))
    this.#visible = this.#timestamps.next()
    this.#recent = new RecentWrites(this.#visible)
  }

  async open(openLog: OpenLog): Promise<void> {
    await this.#connect(openLog)
    // Not its own clock: there may be commits below it that are still to come.
    if (this.#openLog().role().kind !== 'leader') this.#visible = this.#commitMark()
    else await this.#lead()
  }

  /** Goes on over another log, which this node leads too: a server gets its first replica, or loses its last. Commits wait a moment. */
  async changeLog(openLog: OpenLog): Promise<void> {
    while (this.#isBusy) await this.untilVisible()
    const drained = this.untilVisible()
    this.#isBusy = this.#isChangingLog = true
    try {
      await drained
      await this.#openLog().close()
      await this.#connect(openLog)
    } finally {
      this.#isChangingLog = false
      this.#goOn()
    }
    await this.#lead()
  }

  /** See `Kv.handOver`. */
  async handOver(transfer: (drained: Promise<void>) => Promise<void>): Promise<void> {
    this.#handovers++
    try {
      await transfer(this.untilVisible())
    } finally {
      this.#handovers--
      this.#hasHandedOver ||= this.#openLog().role().kind !== 'leader'
      for (const commit of this.#heldBack.splice(0)) commit()
    }
  }

  async #connect(openLog: OpenLog): Promise<void> {
    const machine = openMachine(this.#engine, `range/${this.id}`, (batches, load) => this.#follow(batches, load))
    this.#log = await openLog(this.id, machine)
  }

  /** What this node may show, followers may: they hear of it by the marks of a first write. Earlier leaders' loads are over. */
  async #lead(): Promise<void> {
    if (!this.isReplicated) return
    const error = await this.#written((batch) => {
      batch.putRaw('state', this.#commitKey, doubles(this.#newestInFlight?.at ?? this.#visible))
      if (this.#loads.size === 0) removePages(batch, this.#engine)
    })
    if (error !== undefined) throw error
  }

  #written(fill: (batch: Batch) => void): Promise<KvError | undefined> {
    return new Promise((resolve) => this.write(fill, resolve))
  }

  /** Other nodes apply what is written here. */
  get isReplicated(): boolean {
    return this.#openLog().isReplicated
  }

  /** The newest snapshot: every commit at or below it is applied and durable. */
  get visible(): Timestamp {
    return this.#visible
  }

  /** A commit of that timestamp may be on its way here. */
  mayArrive(at: Timestamp): boolean {
    if (this.#undecided.has(at)) return true
    if (at <= this.#visible) return false
    return this.#isBusy || this.#oldestInFlight !== undefined || this.#openLog().role().kind !== 'leader'
  }

  /** After every commit that has its timestamp, and before all others. */
  nextMoment(): Timestamp {
    return this.#timestamps.next()
  }

  /** Transaction ids grow, also over restarts. */
  nextTxnId(): number {
    return ++this.#nextId
  }

  /** Moves the mark before the ids reach it. Where that fails, the next call or commit tries again. */
  reserveTxnIds(): void {
    if (this.#isClosed || this.#nextId + IDS_AHEAD / 2 < this.#idsHigh || this.#openLog().role().kind !== 'leader')
      return
    void this.#written((batch) => this.#raiseClock(batch, this.#timestamps.last()))
  }

  /** The last one that was given. */
  get lastTxnId(): number {
    return this.#nextId
  }

  /** As the engine's. */
  get(key: Key, at: Timestamp): Found | undefined {
    return (at <= this.#visible ? this.#recent.valueAt(key, at) : undefined) ?? this.#engine.get(key, at)
  }

  /** False only where `isNewerThan` is. The engine is not asked. */
  mayBeNewerThan(key: Key, at: Timestamp): boolean {
    return this.#recent.mayBeNewer(key, at)
  }

  /** False when no version of the key was committed after `at`. Cheap; ask about keys whose lock is held. */
  isNewerThan(key: Key, at: Timestamp): boolean {
    if (!this.#recent.mayBeNewer(key, at)) return false
    const newest = this.#recent.valueAt(key, this.#visible) ?? this.#engine.newest(key)
    return newest !== undefined && newest.timestamp > at
  }

  /**
   * Gives the commit a timestamp, has it checked, and appends it. `done` is called once: when it is visible, or with
   * the KvError that ended it (read-conflict: nothing was appended).
   */
  commit(commit: Commit, done: (error: KvError | undefined, at: Timestamp) => void): void {
    const { writes } = commit
    // Which way it takes depends on the log.
    if (this.#isChangingLog) {
      this.#queued.push(() => this.commit(commit, done))
      return
    }
    if (this.#log?.untilTaken !== undefined) {
      this.#commitWhenTaken(commit, done)
      return
    }
    if (writes === undefined || !isLarge(writes) || this.#openLog().takesLoads?.() !== true) {
      this.#commit(commit, done, undefined)
      return
    }
    const load = this.#load(commit, writes, done).finally(() => this.#loads.delete(load))
    this.#loads.add(load)
  }

  /** It waits without a timestamp, which would hold all later commits up. One that was called off gets another. */
  #commitWhenTaken(commit: Commit, done: InFlight['done']): void {
    const again: InFlight['done'] = (error, at) => {
      if (!isAway(error)) done(error, at)
      // Its place in the serial order was that of its first timestamp.
      else if (commit.check !== undefined) done(new KvError({ ...error.reason, mayPass: true }, error.message), at)
      else if ((commit.earlier?.length ?? 0) + 1 < TRIES_MAX) this.#tryAgain(commit, done, at)
      else done(error, at)
    }
    const waiting = commit.writes && this.#openLog().untilTaken?.(commit.writes)
    if (waiting === undefined) this.#commit(commit, again, undefined)
    else
      waiting.then(
        () => this.#commit(commit, again, undefined),
        (error: Error) => done(kvError(error), this.#visible),
      )
  }

  #tryAgain(commit: Commit, done: InFlight['done'], calledOff: Timestamp): void {
    this.#undecided.add(calledOff)
    this.#commitWhenTaken({ ...commit, earlier: [...(commit.earlier ?? []), calledOff] }, (error, at) => {
      if (error?.reason.kind !== 'commit-unknown') this.#undecided.delete(calledOff)
      done(error, at)
    })
  }

  /** Sends the rows ahead while others go on committing (load.ts), then commits. */
  async #load(commit: Commit, writes: WriteBuffer, done: InFlight['done']): Promise<void> {
    const id = this.#timestamps.next()
    const inFlight: Promise<KvError | undefined>[] = []
    let error: KvError | undefined
    let number = 0
    for (const page of pagesOf(writes, LOAD_PAGE_BYTES)) {
      // The page is valid only until the next, so its write must not be queued.
      while (this.#isBusy) await this.untilVisible()
      inFlight.push(this.#written((batch) => putPage(batch, id, number++, page)))
      if (inFlight.length === LOAD_PAGES_IN_FLIGHT) error = await inFlight.shift()
      if (error !== undefined) break
    }
    for (const late of await Promise.all(inFlight)) error ??= late
    await new Promise<void>((resolve) => {
      if (error === undefined) this.#commit(commit, (refused, at) => resolve(done(refused, at)), id)
      else resolve(done(notCommitted(error), id))
    })
    // Where this fails, the next leader removes them.
    await this.#written((batch) => removePages(batch, this.#engine, id))
  }

  #commit(commit: Commit, done: InFlight['done'], loadId: number | undefined): void {
    if (this.#isBusy || this.#handovers > 0) {
      const waiting = this.#isBusy ? this.#queued : this.#heldBack
      waiting.push(() => this.#commit(commit, done, loadId))
      return
    }
    const { writes } = commit
    const at = this.#timestamps.next()
    const refused = this.#hasHandedOver ? stoppedLeading() : commit.check?.(at)
    if (refused !== undefined) {
      done(refused, at)
      return
    }
    const batch = this.#batch
    batch.clear()
    const isLoad = writes !== undefined && isLarge(writes)
    // Some are written though one before them was refused, which may have had the clock's mark.
    const isApart =
      commit.makesRoom === true || isLoad || (writes?.count ?? 0) > SLICE_WRITES || this.#untoldRefusals > 0
    commit.addTo?.(batch, isApart)
    const isAtMark = Math.max(at, this.lastNumber()) >= this.#clockHigh || this.#nextId >= this.#idsHigh
    if (isApart || isAtMark) this.#raiseClock(batch, at)
    if (this.#openLog().isReplicated) batch.putRaw('state', this.#commitKey, doubles(at))
    const entry = new InFlight(at, writes, done)
    const mark = commit.stamped && markOf(entry)
    if (mark !== undefined) {
      commit.stamped?.(mark)
      if (commit.earlier !== undefined) {
        removeOldRetries(batch, this.#engine)
        putRetry(batch, commit.earlier, at)
      }
    }
    if (writes === undefined) {
      this.#append(batch, entry)
    } else if (isLoad && this.#openLog().ingest) {
      this.#ingest(writes, batch, entry)
    } else if (loadId !== undefined && this.#openLog().takesLoads?.() === true) {
      // The log may have been exchanged since its pages were sent.
      this.#recent.recordMany(at)
      this.#enqueue(entry)
      this.#batch = this.#engine.createBatch()
      this.#openLog().appendParts?.([batch], (error) => this.#settle(entry, error), { id: loadId, at })
    } else if (writes.count <= SLICE_WRITES) {
      this.#evaluate(writes, { leaf: 0, slot: 0 }, batch, at)
      batch.makesRoom = commit.makesRoom === true
      if (batch.makesRoom) this.#recent.forgetValues()
      this.#append(batch, entry)
    } else {
      this.#isBusy = true
      if (this.#openLog().appendParts === undefined) batch.expect(writes.bytes)
      this.#evaluateSlowly(writes, { leaf: 0, slot: 0 }, entry, [])
    }
  }

  /** The state that goes along is made durable first: a sequence or clock that is ahead of its commit does no harm. */
  #ingest(writes: WriteBuffer, state: Batch, entry: InFlight): void {
    const log = this.#openLog()
    const ingest = () => {
      log.ingest?.(loadsOf(writes, INGEST_PAGE_BYTES), entry.at, (error) => this.#settle(entry, error))
    }
    this.#recent.recordMany(entry.at)
    this.#enqueue(entry)
    if (state.count === 0) ingest()
    else log.append(state, (error) => (error === undefined ? ingest() : this.#settle(entry, error)))
  }

  /** Appends what carries no versions of its own (garbage collection, unversioned state). */
  write(fill: (batch: Batch) => void, done: (error: KvError | undefined) => void): void {
    if (this.#isBusy) {
      this.#queued.push(() => this.write(fill, done))
      return
    }
    const batch = this.#batch
    batch.clear()
    fill(batch)
    if (batch.count === 0) {
      done(undefined)
      return
    }
    const at = this.#timestamps.next()
    // A snapshot is taken there later: a new leader must begin above it.
    if (this.#openLog().isReplicated && at >= this.#clockHigh) this.#raiseClock(batch, at)
    this.#append(batch, new InFlight(at, undefined, done))
  }

  #raiseClock(batch: Batch, at: Timestamp): void {
    this.#clockHigh = Math.max(at, this.lastNumber()) + CLOCK_AHEAD
    this.#idsHigh = this.#nextId + IDS_AHEAD
    batch.putRaw('state', this.#clockKey, doubles(this.#clockHigh, this.#idsHigh))
  }

  /** Adds at most SLICE_WRITES writes from the position on; false when that was the last one. */
  #evaluate(writes: WriteBuffer, position: Position, batch: Batch, at: Timestamp): boolean {
    const recent = writes.count > RECENT_WRITES_MAX ? undefined : this.#recent
    const isSmall = writes.count <= HOT_WRITES_MAX
    let left = SLICE_WRITES
    for (let entry = writes.entryAt(position); entry !== undefined; entry = writes.next(position)) {
      if (left-- === 0) return true
      const bytes = writes.bufferOf(entry)
      const start = writes.keyStart(entry)
      const keyBytes = writes.keyLength(entry)
      const valueBytes = writes.valueLength(entry)
      batch.putBytes(bytes, start, keyBytes, valueBytes, at)
      recent?.recordBytes(bytes, start, start + keyBytes, at, isSmall ? valueBytes : 0)
    }
    return false
  }

  /** Commits that come meanwhile wait their turn: their timestamps, and so their places in the log, are later. */
  #evaluateSlowly(writes: WriteBuffer, position: Position, entry: InFlight, parts: Batch[]): void {
    const log = this.#openLog()
    const isMore = this.#evaluate(writes, position, this.#batch, entry.at)
    if (log.appendParts !== undefined) {
      parts.push(this.#batch)
      this.#batch = this.#engine.createBatch()
    }
    if (isMore) {
      this.#clock.after(0, () => this.#evaluateSlowly(writes, position, entry, parts))
      return
    }
    this.#recent.recordMany(entry.at)
    this.#isBusy = false
    if (log.appendParts === undefined) this.#append(this.#batch, entry)
    else {
      this.#enqueue(entry)
      log.appendParts(parts, (error) => this.#settle(entry, error))
    }
    this.#goOn()
  }

  #goOn(): void {
    this.#isBusy = false
    const queued = this.#queued
    this.#queued = []
    for (const run of queued) run()
    this.#tellIdle()
  }

  #enqueue(entry: InFlight): void {
    if (this.#newestInFlight === undefined) this.#oldestInFlight = entry
    else this.#newestInFlight.next = entry
    this.#newestInFlight = entry
  }

  #append(batch: Batch, entry: InFlight): void {
    this.#enqueue(entry)
    this.#openLog().append(batch, (error) => this.#settle(entry, error))
    if (batch.bytes > KEPT_BATCH_BYTES) this.#batch = this.#engine.createBatch()
  }

  #settle(entry: InFlight, error: Error | undefined): void {
    entry.isSettled = true
    if (error !== undefined) {
      this.#untoldRefusals++
      this.#recent.forgetValues()
      entry.error = named(kvError(error), entry)
      if (entry.error.reason.kind === 'commit-unknown') this.#undecided.add(entry.at)
      // The marks may have been in it: the next commit writes them again.
      this.#clockHigh = this.#idsHigh = 0
    }
    for (let head = this.#oldestInFlight; head?.isSettled; head = this.#oldestInFlight) {
      this.#oldestInFlight = head.next
      if (head.next === undefined) this.#newestInFlight = undefined
      if (head.error === undefined) {
        if (head.writes !== undefined) this.feed.committed(head.at, head.writes)
        this.#visible = head.at
      } else this.#untoldRefusals--
      head.done(head.error, head.at)
      if (head.waiters !== undefined) for (const waiter of head.waiters) waiter()
    }
    this.#tellIdle()
  }

  #tellIdle(): void {
    if (this.#oldestInFlight === undefined && !this.#isBusy && this.#idle.length > 0)
      for (const idle of this.#idle.splice(0)) idle()
  }

  /** Resolves when every commit that has its timestamp now is visible, or has failed. */
  untilVisible(): Promise<void> {
    return new Promise((resolve) => {
      if (this.#isBusy) this.#queued.push(() => resolve(this.untilVisible()))
      else if (this.#newestInFlight === undefined) resolve()
      else (this.#newestInFlight.waiters ??= []).push(resolve)
    })
  }

  /**
   * A moment up to which everything is visible, and after which every later commit is: now, or where others give the timestamps,
   * that of the last commit.
   */
  async settled(): Promise<Timestamp> {
    if (this.isReplicated) return this.#visible
    const at = this.#timestamps.next()
    await this.untilVisible()
    return at
  }

  /** Resolves when no commit is on its way. */
  idle(): Promise<void> {
    if (this.#oldestInFlight === undefined && !this.#isBusy) return Promise.resolve()
    return new Promise((resolve) => this.#idle.push(resolve))
  }

  async close(): Promise<void> {
    await Promise.all(this.#loads)
    await this.idle()
    this.#isClosed = true
    await this.#openLog().close()
  }

  #openLog(): RangeLog {
    invariant(this.#log !== undefined, 'the range is not open')
    return this.#log
  }

  #commitMark(): Timestamp {
    return timestamp(this.#engine.getRaw('state', this.#commitKey)?.readDoubleLE(0) ?? 0)
  }

  /** A follower shows what it has applied, once those who derive something from it have heard of it. */
  #follow(batches: readonly Batch[], load: Load | undefined): void {
    // What was on its way to the disk may arrive after the end.
    if (this.#isClosed || this.#log === undefined || this.#log.role().kind === 'leader') return
    const at = this.#commitMark()
    this.#timestamps.observe(at)
    this.#recent.recordMany(at)
    if (this.feed.isFollowed) tellApplied(this.feed, this.#engine, batches, load)
    if (at > this.#visible) this.#visible = at
    this.onFollowed()
  }
}

const isLarge = (writes: WriteBuffer): boolean => writes.bytes >= INGEST_BYTES || writes.count >= INGEST_WRITES

function doubles(...numbers: readonly number[]): Buffer {
  const value = Buffer.alloc(numbers.length * 8)
  for (const [i, n] of numbers.entries()) value.writeDoubleLE(n, i * 8)
  return value
}

/** Whoever is told that nobody knows has to be able to ask again. */
function named(error: KvError, entry: InFlight): KvError {
  const commit = error.reason.kind === 'commit-unknown' ? markOf(entry) : undefined
  return commit === undefined ? error : new KvError({ kind: 'commit-unknown', commit }, error.message)
}

function markOf({ at, writes }: InFlight): CommitMark | undefined {
  const first = writes?.entryAt({ leaf: 0, slot: 0 })
  return writes === undefined || first === undefined ? undefined : { key: writes.keyOf(first), at }
}

const stoppedLeading = (): KvError =>
  new KvError({ kind: 'not-leader', leader: undefined }, 'this node stopped leading')

/** Whatever became of a load's page, its commit was never proposed. */
const notCommitted = (error: KvError): KvError => (error.reason.kind === 'commit-unknown' ? stoppedLeading() : error)

export function kvError(error: Error): KvError {
  if (error instanceof KvError) return error
  if (error instanceof EngineError) return new KvError({ kind: 'engine', reason: error.reason }, error.message)
  return new KvError({ kind: 'commit-unknown' }, error.message)
}
