/**
 * One transaction: a snapshot to read at, a buffer of writes, the locks it holds. Nothing of it touches the store before
 * commit, so a rollback only forgets.
 *
 *     begin -> active -> committing -> over        its locks go when the commit is visible, not before
 *                     -> over (rollback)
 */

import type { Batch, Found, Page, Scanner, ScanOptions } from '../engine/engine.ts'
import { type Key, type Timestamp, type TxnId, txnId } from '../keys/brand.ts'
import { invariant } from '../keys/invariant.ts'
import { isRowKey, type KeySpan, LAST_KEY, prefixSpan, successor } from '../keys/map.ts'
import { printKey } from '../keys/print.ts'
import { beneath, isBeneath, onTop } from '../mvcc/beneath.ts'
import type { SerialTxn } from '../mvcc/dependencies.ts'
import { Depths } from '../mvcc/depths.ts'
import { Footprint, writtenBy } from '../mvcc/footprint.ts'
import { ONLOOKER, STRENGTH_NUMBER, TABLE_MODE_NUMBER } from '../mvcc/lock-modes.ts'
import { BULK_FROM, BULK_FROM_NEW, LockOwner, type LocksMark } from '../mvcc/locks.ts'
import { type Moved, OTHER_PARTITION, OwnMoves, tableOf } from '../mvcc/own-moves.ts'
import { foundIn, MergedPage, OWN_WRITE, scanWithOwnWrites } from '../mvcc/own-writes.ts'
import type { Reads } from '../mvcc/reads.ts'
import { SnapshotHolder } from '../mvcc/snapshots.ts'
import type { WriteBuffer, WritesMark } from '../mvcc/write-buffer.ts'
import { isOutOfReach, KvError, type KvReason } from '../range/errors.ts'
import { eachWrite } from '../range/feed.ts'
import { BulkLocks } from './bulk-locks.ts'
import { KeptSnapshots, View } from './kept-snapshots.ts'
import type {
  BeginOptions,
  Isolation,
  LockStrength,
  LockTarget,
  ReadView,
  Savepoint,
  SharedSnapshot,
  Span,
  SpanOptions,
  TableLockMode,
  Txn,
  WaitPolicy,
} from './kv.ts'
import type { LocalKv } from './open-kv.ts'
import type { HeldLocks } from './prepared.ts'
import { BESIDE_REMOVALS_BYTES, firstRoom, moreRoom } from './room.ts'

interface Mark extends Savepoint {
  readonly rowLocks: LocksMark
  readonly objectLocks: LocksMark
}

type ReadConflict = KvReason & { readonly kind: 'read-conflict' }

interface ScheduledRemoval {
  readonly span: KeySpan
  /** The buffer's write number that undoes it. */
  readonly write: number
}

export class KvTxn extends SnapshotHolder implements Txn {
  readonly id: TxnId
  isolation: Isolation
  options: BeginOptions
  /** Of the session that commits it: any session may end a prepared one. */
  onCommitting: BeginOptions['onCommitting']
  readonly owner: LockOwner
  readonly #store: LocalKv
  #state: 'active' | 'committing' | 'over' = 'active'
  #writes: WriteBuffer | undefined
  /** SERIALIZABLE, unless it only reads and nothing can go wrong; from its first statement on. */
  #serial: SerialTxn | undefined
  #reads: Reads | undefined
  #hasBegunStatement = false
  /** Until the snapshot is safe: it may be replaced meanwhile, also when the statement that waited was cancelled. */
  #safety: Promise<void> | undefined
  /** Where the buffer stood when the statement's own writes began to be hidden from its reads. */
  #hidden: number | undefined
  readonly #depths = new Depths()
  /** Some stored row may have been replaced or removed: garbage collection wants to know. */
  #supersedes = false
  /** The tables that it has removed rows from, and the last of them. */
  #vacated: Set<Key> | undefined
  #lastVacated: Key = LAST_KEY
  /** The key whose lock was taken last, until the row that has it now is used. */
  #lockedInVain: Key | undefined
  #excludesWriters = false
  #replaced: Map<Key, Timestamp> | undefined
  #removals: ScheduledRemoval[] | undefined
  #moves: OwnMoves | undefined
  /** Of a prepared one that was read from its record. */
  recordedMoves: Moved | undefined
  /** Undefined until so many rows are locked that the buffered writes stand for the locks. */
  #bulk: BulkLocks | undefined
  /** So many changes of unversioned state have to be durable before anyone hears that it committed. */
  #stateChanges = 0
  #isPrepared = false
  /** So many bytes may be written before it is asked again whether there is memory. */
  #room: number
  #many: MergedPage | undefined
  readonly #kept: KeptSnapshots

  constructor(store: LocalKv, options: BeginOptions) {
    super()
    this.#store = store
    this.options = options
    this.onCommitting = options.onCommitting
    this.isolation = options.isolation
    this.id = store.begun(this)
    this.owner = new LockOwner(options.pid)
    this.#room = firstRoom(store)
    this.#kept = new KeptSnapshots(store.snapshots, this)
    this.lastTxnId = store.range.lastTxnId
    store.snapshots.take(this, store.range.visible)
  }

  get number(): TxnId | undefined {
    return this.owner.number
  }
  takeNumber(): TxnId {
    return (this.owner.number ??= txnId(this.#store.range.nextTxnId()))
  }
  resumeNumber(number: number): void {
    this.owner.number = txnId(number)
  }

  get hasWrites(): boolean {
    return (this.#writes !== undefined && this.#writes.writes > 0) || this.owner.held[0].length > 0
  }

  get makesRoom(): boolean {
    return (this.#removals?.length ?? 0) > 0 && this.#writes!.bytes <= BESIDE_REMOVALS_BYTES
  }

  relyOnState(): void {
    this.#stateChanges = this.#store.state.changes
  }

  get awaitsState(): boolean {
    return !this.#store.state.isDurable(this.#stateChanges)
  }

  get hasBegun(): boolean {
    return this.#hasBegunStatement
  }

  changeIsolation(isolation: Isolation): void {
    invariant(!this.#hasBegunStatement, 'a transaction that has begun keeps its isolation')
    this.isolation = isolation
  }

  allowWrites(): void {
    invariant(!this.#hasBegunStatement, 'a transaction that has begun as read-only stays so')
    this.options = { ...this.options, readOnly: false }
  }

  beginStatement(): void {
    this.#hidden = undefined
    if (this.isolation !== 'read-committed' && this.#hasBegunStatement) return
    this.#hasBegunStatement = true
    this.#takeSnapshot()
    if (this.isolation === 'serializable') this.#watch()
  }

  #watch(isReadOnly = this.options.readOnly): void {
    this.#serial = this.#store.dependencies.begin(this.id, this.options.pid, this.snapshot, isReadOnly)
    this.#reads = this.#serial?.reads
  }

  beginSafely(): Promise<void> | undefined {
    if (this.isolation !== 'serializable' || this.#hasBegunStatement) return this.#safety
    this.#hasBegunStatement = true
    this.#takeSnapshot()
    this.#watch(true)
    if (this.#serial === undefined) return undefined
    return (this.#safety = this.#untilSafe().finally(() => {
      this.#safety = undefined
    }))
  }

  async #untilSafe(): Promise<void> {
    for (let serial = this.#serial; serial !== undefined && !serial.isSafe; serial = this.#serial) {
      if (!serial.isUnsafe) await new Promise<void>((resolve) => (serial.decided = resolve))
      if (this.#state !== 'active' || serial.isSafe) break
      this.#store.dependencies.ended(serial)
      // The next snapshot has what made this one unsafe.
      await this.#store.range.untilVisible()
      if (this.#state !== 'active') break
      this.#takeSnapshot()
      this.#watch(true)
    }
    this.#serial = this.#reads = undefined
  }

  get safetyAwaits(): readonly number[] {
    return this.#serial?.decided === undefined ? [] : Array.from(this.#serial.awaited ?? [], ({ pid }) => pid)
  }

  checkSerializable(refused?: Key): void {
    const serial = this.#serial
    if (serial === undefined) return
    if (serial.isSafe) {
      this.#serial = this.#reads = undefined
      return
    }
    const error = this.#danger(serial, refused === undefined ? 'conflict in checking' : 'write', refused)
    if (error !== undefined) throw error
  }

  #danger(serial: SerialTxn, during: ReadConflict['during'], refused?: Key): KvError | undefined {
    const hasWritten = refused !== undefined || this.#writesAnything()
    const danger = this.#store.dependencies.check(serial, hasWritten ? () => this.#written(refused) : undefined)
    return danger === undefined ? undefined : new KvError({ kind: 'read-conflict', during, ...danger })
  }

  #writesAnything(): boolean {
    return (this.#writes !== undefined && this.#writes.count > 0) || (this.#removals?.length ?? 0) > 0
  }

  #written(refused?: Key): Footprint {
    const written = writtenBy(this.#writes, this.#removals?.map(({ span }) => span) ?? [])
    if (refused !== undefined) written.add(refused)
    return written
  }

  hideWrites(): void {
    this.#hidden ??= this.#writes?.writes ?? 0
  }

  hasHidden(key: Key): boolean {
    return this.#hidden !== undefined && this.hasWrittenSince(key, this.#hidden)
  }
  hasWrittenSince(key: Key, written: number): boolean {
    const entry = this.#writes?.lookup(key)
    return entry !== undefined && this.#writes!.writeOf(entry) >= written
  }

  changer(given: Key, isPresent = false): 'itself' | 'inner' | undefined {
    if (this.#hidden === undefined || this.written <= this.#hidden) return undefined
    const key = isPresent || !this.isChanged(given) ? given : this.whereIs(given)
    const entry = key === undefined ? undefined : this.#writes!.lookup(key)
    if (key === undefined || entry === undefined) return undefined
    const last = this.#writes!.writeOf(entry)
    if (last < this.#hidden!) return undefined
    const isNewest = this.#store.range.isNewerThan(key, this.snapshot)
    return this.#depths.isInner(isNewest ? last : this.#writes!.firstSince(entry, this.#hidden!)) ? 'inner' : 'itself'
  }
  beginInner(): void {
    this.#depths.step(1, this.written)
  }
  endInner(): void {
    this.#depths.step(-1, this.written)
  }

  get written(): number {
    return this.#writes?.writes ?? 0
  }
  get hiddenFrom(): number | undefined {
    return this.#hidden
  }
  hideFrom(written: number | undefined): number | undefined {
    const before = this.#hidden
    this.#hidden = written
    return before
  }

  switchView(view?: ReadView, isBrief = false): ReadView {
    const kept = new View(this.#hidden)
    // Nobody else commits until then: it stays the newest.
    const stays = isBrief && view === undefined && this.snapshot === this.#store.range.visible
    if (this.isolation === 'read-committed' && !stays) this.#kept.keep(kept)
    if (view !== undefined) this.returnTo(view)
    return kept
  }
  returnTo(view: ReadView): void {
    invariant(view instanceof View, 'a view is kept by its transaction')
    this.#hidden = view.hiddenFrom
    this.#kept.returnTo(view)
  }

  async atNewest<T>(work: () => Promise<T>): Promise<T> {
    const kept = new View(this.#hidden)
    this.#kept.keep(kept)
    this.#takeSnapshot()
    // These reads miss no commit, so they must not count as conflicts with those after the old snapshot.
    const reads = this.#reads
    this.#reads = undefined
    try {
      return await work()
    } finally {
      if (this.#serial !== undefined) this.#reads = reads
      if (this.#state === 'active') this.returnTo(kept)
    }
  }

  shareSnapshot(): SharedSnapshot {
    return this.#kept.share()
  }
  adoptSnapshot(shared: SharedSnapshot): boolean {
    if (this.#hasBegunStatement) return false
    invariant(shared instanceof SnapshotHolder, 'a shared snapshot is kept by its store')
    this.#store.snapshots.share(this, shared)
    this.#hasBegunStatement = true
    if (this.isolation === 'serializable') this.#watch()
    return true
  }

  /** At READ COMMITTED, cursors and what it has shared are older than its last statement. */
  readsBefore(at: Timestamp): boolean {
    return this.#kept.anyBefore(at)
  }

  #takeSnapshot(): void {
    const { snapshots, range } = this.#store
    this.lastTxnId = range.lastTxnId
    if (this.snapshot === range.visible || this.#state === 'over') return
    this.#kept.leaveScans()
    snapshots.take(this, range.visible)
  }

  undoWrites(mark: Savepoint): void {
    this.#checkActive()
    this.#bulk?.enterPending()
    this.#forgetSince(mark.writes)
  }

  // ---- reads

  /** The key's entry in the buffer, as this statement may see it. */
  #own(writes: WriteBuffer, key: Key): number | undefined {
    const entry = writes.lookup(key)
    return entry === undefined || this.#hidden === undefined ? entry : writes.asOf(entry, this.#hidden)
  }

  /** Some row of the snapshot may lie beneath one of its own (beneath.ts). */
  hasBeneath = false

  /** `key` is locked, and to be put where nothing is: others may have deleted what the snapshot has there. */
  #lookBeneath(key: Key): void {
    const { engine, range } = this.#store
    if (range.isNewerThan(key, this.snapshot) && engine.get(key, this.snapshot) !== undefined) this.hasBeneath = true
  }

  readonly #isOverOther = (key: Key): boolean =>
    this.#writes?.has(key) === true && this.#store.range.isNewerThan(key, this.snapshot)

  seenAs(key: Key): Key {
    return this.hasBeneath && this.#isOverOther(key) ? beneath(key) : key
  }

  allAt(keys: readonly Key[]): readonly Key[] {
    return this.hasBeneath ? keys.flatMap((key) => (this.#isOverOther(key) ? [beneath(key), key] : [key])) : keys
  }

  get(key: Key): Found | undefined {
    if (this.hasBeneath && isBeneath(key)) return this.#store.engine.get(onTop(key), this.snapshot)
    if (this.#writes !== undefined) {
      const own = this.#own(this.#writes, key)
      if (own !== undefined) return foundIn(this.#writes, own)
    }
    if (this.#reads !== undefined) this.#reads.add(key)
    return this.#noted(key, this.#store.range.get(key, this.snapshot))
  }

  /** A row that is read right after it was locked is about to be replaced: garbage collection need not look that version up. */
  #noted(key: Key, row: Found | undefined): Found | undefined {
    if (row !== undefined) this.noteVersion(key, row.timestamp)
    return row
  }
  noteVersion(key: Key, at: Timestamp): void {
    const locked = this.owner.held[0]
    if (locked.length > 0 && locked.length <= NOTED_MAX && locked[locked.length - 1] === key)
      (this.#replaced ??= new Map()).set(key, at)
  }
  noteReplaced(): void {
    this.#supersedes = true
  }

  get newest(): Timestamp {
    return this.#store.range.visible
  }

  getNewest(key: Key, at = this.newest): Found | undefined {
    if (key === this.#lockedInVain) this.#lockedInVain = undefined
    if (this.#writes !== undefined) {
      const own = this.#writes.lookup(key)
      if (own !== undefined) return foundIn(this.#writes, own)
    }
    return this.#noted(key, this.#store.range.get(key, at))
  }

  getSeen(key: Key): Found | undefined {
    const own = this.#writes?.lookup(key)
    return own === undefined ? this.#store.range.get(key, this.snapshot) : foundIn(this.#writes!, own)
  }

  getMany(keys: readonly Key[]): Page {
    if (this.#reads !== undefined) for (const key of keys) this.#reads.add(key)
    const writes = this.#writes
    if (writes === undefined || writes.count === 0) return this.#store.engine.getMany(keys, this.snapshot)
    if (this.hasBeneath && keys.some(isBeneath))
      return (this.#many ??= new MergedPage()).of(keys, (key) => this.get(key))
    const entries = keys.map((key) => this.#own(writes, key))
    if (entries.every((entry) => entry === undefined)) return this.#store.engine.getMany(keys, this.snapshot)
    const stored = this.#store.engine.getMany(
      keys.filter((_, i) => entries[i] === undefined),
      this.snapshot,
    )
    return (this.#many ??= new MergedPage()).inOrder(keys, writes, entries, stored)
  }

  getNamed(entries: Page): Page | undefined {
    return this.isPlain ? this.#store.engine.getNamed?.(entries, this.snapshot) : undefined
  }

  hasFarRows(): boolean {
    return this.#store.engine.hasFarRows?.() === true
  }
  expect(spans: readonly Span[]): void {
    this.#store.engine.expect?.(spans)
  }

  get isPlain(): boolean {
    return this.#reads === undefined && !this.#hasEntries()
  }

  scan({ from, to }: Span, options?: SpanOptions): Scanner {
    const { isPlain } = this
    if (isPlain && options?.versions === true)
      return this.#scan({ from, to, at: this.#store.range.visible, versions: true }, undefined)
    const at = this.snapshot
    const reverse = options?.reverse ?? false
    const countOnly = isPlain && options?.countOnly === true
    const valueBytes = isPlain ? options?.valueBytes : undefined
    const ahead = options?.ahead ?? true
    return this.#scan(
      { from, to, at, reverse, ahead, countOnly, valueBytes, itinerary: options?.itinerary },
      this.#hidden,
    )
  }

  scanNewest({ from, to }: Span): Scanner {
    return this.#scan({ from, to, at: this.#store.range.visible }, undefined, false)
  }

  scanSeen({ from, to }: Span, written?: number): Scanner {
    return this.#scan({ from, to, at: this.snapshot }, written, false)
  }

  #hasEntries(): boolean {
    return this.#writes !== undefined && this.#writes.count > 0
  }

  /** `top`: own writes from that address on stay out. */
  #scan(options: ScanOptions, top: number | undefined, isRead = true): Scanner {
    const { from, to, reverse = false } = options
    let scanner = this.#kept.watch(this.#store.engine.scan(options))
    if (isRead && this.#reads !== undefined) scanner = this.#reads.watch(scanner, from, to, reverse)
    if (!this.#hasEntries()) return scanner
    const isSeenBeneath = isRead && this.hasBeneath ? this.#isOverOther : undefined
    return scanWithOwnWrites(scanner, this.#writes!, from, to, reverse, top, isSeenBeneath)
  }

  anyIn(span: Span): boolean {
    if (this.#writes?.anyIn(span.from, span.to, true)) return true
    const scanner = this.scanNewest(span)
    const any = scanner.next(1) !== undefined
    scanner.close()
    return any
  }

  // ---- what is kept elsewhere, derived from rows

  eachOwn(prefix: Key, visit: (key: Key, value: Uint8Array | undefined) => void): boolean {
    const writes = this.#writes
    if (writes === undefined || writes.count === 0) return false
    let any = false
    eachWrite(writes, prefixSpan(prefix), this.#hidden, (key, value) => {
      any = true
      visit(key, value)
    })
    return any
  }

  eachOfOthers(span: Span, visit: (key: Key, value: Buffer) => void): void {
    this.#store.eachBeingWritten(span, this, visit)
  }
  eachWritten(span: Span, visit: (key: Key, value: Buffer | undefined) => void): void {
    if (this.#writes !== undefined && this.#writes.count > 0) eachWrite(this.#writes, span, undefined, visit)
  }
  /** What it has put there until now, for other transactions. Overwritten values too: a savepoint may bring them back. */
  eachPut(span: Span, visit: (key: Key, value: Buffer) => void): void {
    this.eachWritten(span, (key) => {
      const writes = this.#writes!
      for (let at = writes.lookup(key); at !== undefined; at = writes.asOf(at, writes.writeOf(at)))
        if (!writes.isRemoval(at)) visit(key, writes.valueOf(at))
    })
  }

  countOwn({ from, to }: Span): number {
    return this.#writes?.countIn(from, to) ?? 0
  }

  markOwn(): WritesMark {
    return this.#writes === undefined ? { writes: 0, undone: 0 } : this.#writes.markNow()
  }

  noteRead(prefix: Key): void {
    this.#reads?.addSpan(prefix, successor(prefix))
  }

  // ---- locks

  lock(key: Key, strength: LockStrength, policy: WaitPolicy, isSeen = false): Promise<boolean> | boolean | undefined {
    const mode = STRENGTH_NUMBER[strength]
    let bulk = this.#bulkFrom(BULK_FROM)
    if (this.#bulk?.admits(key, mode) === false) bulk = undefined
    else if (this.#bulk?.covers(key)) return undefined
    const isVain =
      isSeen && strength !== 'key-share' && this.isolation !== 'read-committed'
        ? () => this.#isSurelyChanged(key)
        : undefined
    const held = this.owner.held[0].length
    const answer = this.#lockRow(key, mode, policy, bulk, isVain)
    if (answer instanceof Promise || this.owner.held[0].length > held) this.#lockedInVain = key
    return answer
  }

  /** Asked while another transaction ends, which must not fail: this one looks again when it has the lock. */
  #isSurelyChanged(key: Key): boolean {
    try {
      return this.#store.range.isNewerThan(key, this.snapshot)
    } catch (error) {
      if (isOutOfReach(error)) return false
      throw error
    }
  }

  lockNew(key: Key, policy: WaitPolicy = 'wait'): Promise<boolean> | boolean | undefined {
    if (this.isolation !== 'read-committed' && !this.hasBeneath) this.#lookBeneath(key)
    if (this.#serial !== undefined && this.#store.range.isNewerThan(key, this.snapshot))
      (this.#serial.taken ??= new Footprint()).add(key)
    return this.#lockRow(key, STRENGTH_NUMBER.update, policy, this.#bulkFrom(BULK_FROM_NEW))
  }

  unlock(key: Key): void {
    if (this.hasWritten(key)) return
    this.#bulk?.enterPending()
    this.#store.lockTables.rows.releaseLate(this.owner, key)
  }
  leave(key: Key): void {
    if (key === this.#lockedInVain || this.getNewest(key) === undefined) this.unlock(key)
  }

  /** Once so many rows are locked the buffered writes stand for their locks. */
  #bulkFrom(rows: number): BulkLocks | undefined {
    if (this.owner.held[0].length < rows) return undefined
    if (this.#bulk === undefined) {
      const table = this.#store.lockTables.rows
      this.#bulk = new BulkLocks(this.owner, this.#buffer(), table)
      table.addBulk(this.#bulk, this.#buffer().lastKey)
    }
    return this.#bulk
  }

  #lockRow(
    key: Key,
    mode: number,
    policy: WaitPolicy,
    bulk: BulkLocks | undefined,
    isVain?: () => boolean,
  ): Promise<boolean> | boolean | undefined {
    this.takeNumber()
    this.#checkActive()
    const { lockTables: locks } = this.#store
    if (bulk?.acquire(key, mode) === true) return undefined
    return locks.acquire(locks.rows, this.owner, key, mode, policy, this.options, isVain)
  }

  isChanged(key: Key): boolean {
    if (this.hasBeneath && isBeneath(key)) return true
    this.#supersedes = true
    if (this.#store.range.isNewerThan(key, this.snapshot) && !this.#seesOwn(key)) return true
    // While it waits, the row has yet to change.
    if (key === this.#lockedInVain && !this.#awaitsRow(key)) this.#lockedInVain = undefined
    return false
  }

  #awaitsRow(key: Key): boolean {
    return (
      this.#bulk === undefined &&
      key !== this.owner.held[0].at(-1) &&
      this.#store.lockTables.rows.heldBy(this.owner, key) === 0
    )
  }

  /** What the statement itself has put at a key does not count: it may be another row than the one that it reads there. */
  #seesOwn(key: Key): boolean {
    return this.#writes !== undefined && this.#own(this.#writes, key) !== undefined
  }

  isSpanChanged({ from, to }: Span): boolean {
    return this.#store.engine.changedSince(from, to, this.snapshot)
  }

  conflict(key: Key): KvError | undefined {
    if (this.isolation === 'read-committed') return undefined
    if (this.hasBeneath && isBeneath(key)) return this.conflict(onTop(key))
    // A row that has another key now was updated.
    const place = this.whereIs(key)
    const { engine, range } = this.#store
    const deleted = place === undefined || (place !== OTHER_PARTITION && engine.get(place, range.visible) === undefined)
    return new KvError({ kind: 'write-conflict', key, deleted })
  }

  outlast(key: Key): Promise<unknown> | undefined {
    if (!this.#store.isBeingWritten(key, this)) return undefined
    this.takeNumber()
    const { lockTables: locks } = this.#store
    const letGo = () => locks.rows.releaseMode(this.owner, key, ONLOOKER)
    const ended = locks.acquire(locks.rows, this.owner, key, ONLOOKER, 'wait', this.options)
    invariant(ended instanceof Promise, `whoever writes ${printKey(key)} has locked it`)
    return ended.then(letGo)
  }
  hasWritten(key: Key): boolean {
    return this.#writes?.has(key) ?? false
  }

  whereIs(key: Key, version = this.snapshot): Key | undefined {
    const place = this.#follow(key, Math.max(version, this.snapshot) as Timestamp)
    if (place === undefined || version === OWN_WRITE || this.#hidden === undefined) return place
    return this.#isRefilled(place, this.#hidden) ? undefined : place
  }
  #follow(key: Key, since: Timestamp): Key | undefined {
    const { moves, range } = this.#store
    if (moves.forgotten.isAfter(key, since) && range.isNewerThan(key, since))
      throw new KvError({ kind: 'write-conflict', key, deleted: false })
    return moves.follow(key, since)
  }
  /** Others have deleted the stored row, and this transaction has put another there since it had written so much. */
  #isRefilled(key: Key, written: number): boolean {
    const entry = this.#writes?.lookup(key)
    if (entry === undefined || this.#writes!.asOf(entry, written) !== undefined) return false
    return this.#store.range.get(key, this.#store.range.visible) === undefined
  }
  whereWas(key: Key, { snapshot, hiddenFrom }: ReadView, wasLocked: boolean): Key | undefined {
    // Above READ COMMITTED what others have done is met by whoever changes the row.
    const isFree = !wasLocked && this.isolation === 'read-committed'
    const place = isFree ? this.#follow(key, snapshot) : key
    if (place !== undefined && !wasLocked && hiddenFrom !== undefined && this.#isRefilled(place, hiddenFrom))
      return isFree ? undefined : this.seenAs(place)
    return this.#moves === undefined || place === undefined ? place : this.#moves.follow(place, hiddenFrom ?? 0)
  }

  lockTarget(target: LockTarget, mode: TableLockMode, policy: WaitPolicy): Promise<boolean> | boolean | undefined {
    this.#checkActive()
    const { lockTables: locks } = this.#store
    this.#excludesWriters ||= TABLE_MODE_NUMBER[mode] >= TABLE_MODE_NUMBER.share
    return locks.acquire(locks.objects, this.owner, target, TABLE_MODE_NUMBER[mode], policy, this.options)
  }

  // ---- writes

  signAt(): number {
    return this.takeNumber() | 0
  }

  put(key: Key, value: Uint8Array, length = value.length): void {
    invariant(length > 0, 'an empty value is a deletion mark')
    const writes = this.#writes ?? this.#buffer()
    if (writes.bytes + length > this.#room)
      this.#room = moreRoom(this.#store, writes, this.#room, writes.bytes + length)
    writes.put(key, value, length)
    this.#bulk?.written(key)
  }

  putBytes(from: Buffer, start: number, keyBytes: number, valueBytes: number): boolean {
    invariant(valueBytes > 0, 'an empty value is a deletion mark')
    const writes = this.#writes ?? this.#buffer()
    if (writes.bytes + valueBytes > this.#room)
      this.#room = moreRoom(this.#store, writes, this.#room, writes.bytes + valueBytes)
    if (this.#bulk !== undefined) this.#store.lockTables.rows.raiseBulkTop(LAST_KEY)
    return writes.putBytes(from, start, keyBytes, valueBytes)
  }

  remove(key: Key): void {
    this.#supersedes = true
    if (!key.startsWith(this.#lastVacated) && isRowKey(key))
      (this.#vacated ??= new Set()).add((this.#lastVacated = tableOf(key)))
    const writes = this.#writes ?? this.#buffer()
    if (writes.bytes > this.#room) this.#room = moreRoom(this.#store, writes, this.#room, writes.bytes)
    writes.remove(key)
    this.#bulk?.written(key)
  }

  noteNewRow(key: Key, from?: Key): void {
    const own = this.#vacated === undefined ? undefined : this.#writes?.lookup(key)
    if (own === undefined ? from === undefined && this.#mayBeSeen(key) : this.#writes!.isRemoval(own))
      this.#noteMove(key, undefined)
    if (from !== undefined) this.#noteMove(from, key)
  }

  /** Whether some snapshot may still have a row at this key, which is free. */
  #mayBeSeen(key: Key): boolean {
    const oldest = this.#store.watermark()
    return this.#store.moves.vacated.isAfter(key, oldest) && this.#store.range.mayBeNewerThan(key, oldest)
  }

  noteLeft(key: Key): void {
    this.#noteMove(key, OTHER_PARTITION)
  }

  #noteMove(from: Key, to: Key | undefined): void {
    ;(this.#moves ??= new OwnMoves()).add(from, to, this.#buffer().mark())
  }

  /** The span's rows go once the commit is visible and no snapshot is older. */
  scheduleRemoval(span: KeySpan): void {
    const write = this.#buffer().mark()
    ;(this.#removals ??= []).push({ span, write })
  }

  hasWrittenIn({ from, to }: KeySpan): boolean {
    return this.#writes?.anyIn(from, to, false) === true
  }

  #buffer(): WriteBuffer {
    this.#checkActive()
    this.takeNumber()
    return (this.#writes ??= this.#store.takeBuffer())
  }

  // ---- savepoints

  savepoint(): Savepoint {
    this.#bulk?.enterPending()
    const mark: Mark = {
      writes: this.#writes?.writes ?? 0,
      rowLocks: this.#store.lockTables.rows.mark(this.owner),
      objectLocks: this.#store.lockTables.objects.mark(this.owner),
    }
    return mark
  }

  rollbackTo(savepoint: Savepoint): void {
    this.#checkActive()
    const mark = savepoint as Mark
    this.#bulk?.forgetPending()
    this.#forgetSince(mark.writes)
    // A write before the savepoint may have had its lock entered since, because someone asked for it.
    const writes = this.#bulk === undefined ? undefined : this.#writes
    const isWritten = (key: string) => writes?.has(key as Key) ?? false
    this.#store.lockTables.rows.releaseSince(this.owner, mark.rowLocks, isWritten)
    if (this.#excludesWriters) this.#store.writersExcludedUntil = this.#store.range.visible
    this.#store.lockTables.objects.releaseSince(this.owner, mark.objectLocks, () => false)
  }

  #forgetSince(writes: number): void {
    this.#writes?.rollbackTo(writes)
    this.#depths.cut(writes)
    this.#moves?.rollbackTo(writes)
    if (this.#removals !== undefined) this.#removals = this.#removals.filter(({ write }) => write <= writes)
  }

  // ---- the end

  commit(): Promise<Timestamp> {
    return new Promise((resolve, reject) => {
      this.#commit((error, at) => (error === undefined ? resolve(at) : reject(error)))
    })
  }

  commitThen(done: (error: Error | undefined) => void): void {
    this.#commit(done)
  }

  #commit(done: (error: Error | undefined, at: Timestamp) => void): void {
    this.#checkActive()
    const store = this.#store
    const writes = this.#writes
    const removals = this.#removals
    const hasRemovals = removals !== undefined && removals.length > 0
    const serial = this.#serial?.isSafe === true ? undefined : this.#serial
    const isWriter = this.#writesAnything()
    if (serial !== undefined && !isWriter) {
      const error = this.#danger(serial, 'commit attempt')
      if (error !== undefined) {
        this.#end()
        done(error, this.snapshot)
        return
      }
      store.dependencies.committed(serial, this.snapshot, undefined)
    }
    if ((writes === undefined || writes.count === 0) && !hasRemovals && !this.awaitsState) {
      const at = this.snapshot
      store.committed(this.number, at)
      this.#end()
      done(undefined, at)
      return
    }
    this.#state = 'committing'
    let stateWritten = 0
    let hasPassed = false
    const check =
      serial === undefined || !isWriter
        ? undefined
        : (at: Timestamp) => {
            const error = this.#danger(serial, 'commit attempt')
            hasPassed = error === undefined
            if (hasPassed) store.dependencies.committed(serial, at, () => this.#written())
            return error
          }
    const spans = hasRemovals ? removals.map(({ span }) => span) : []
    const removed = hasRemovals ? store.vacuum.recordRemovals(writes!, spans, this.takeNumber()) : undefined
    const addTo = (batch: Batch, isApart: boolean): void => {
      // Another try may have had some.
      stateWritten = Math.max(stateWritten, store.state.addTo(batch, isApart))
    }
    const finish = (error: Error | undefined, at: Timestamp): void => {
      if (error !== undefined) {
        store.state.failed(stateWritten)
        if (hasPassed) store.dependencies.refused(at)
        if (isInDoubt(error) && this.number !== undefined) store.leftInDoubt(this.number)
      } else {
        if (stateWritten > 0) store.state.written(stateWritten)
        // It stood behind the commit that had its state, and that one was refused.
        if (!isWriter && this.awaitsState) {
          store.range.commit({ writes: undefined, addTo }, finish)
          return
        }
        if (removed !== undefined) store.vacuum.removalsCommitted(removed, at)
        if (this.#supersedes && writes !== undefined) store.vacuum.committed(writes, at, this.#replaced)
        store.committed(this.number, at)
        if ((this.#moves ?? this.recordedMoves) !== undefined || this.#vacated !== undefined) this.#publishMoves(at)
      }
      // A prepared one has promised to commit: it keeps its writes and locks for the next try.
      if (this.#isPrepared && error !== undefined && !isInDoubt(error)) this.#state = 'active'
      else this.#end()
      done(error, at)
    }
    store.range.commit({ writes, check, addTo, makesRoom: hasRemovals, stamped: this.onCommitting }, finish)
  }

  #publishMoves(at: Timestamp): void {
    const { moves, snapshots } = this.#store
    // Its own snapshot asks for nothing any more.
    snapshots.release(this)
    const watermark = this.#store.watermark()
    if (at > watermark) {
      for (const table of this.#vacated ?? []) moves.vacated.note(table, at)
      const moved = this.moved()
      if (moved !== undefined) moves.add(at, moved)
    }
    moves.trim(watermark)
  }

  moved(): Moved | undefined {
    return this.#moves?.whole() ?? this.recordedMoves
  }

  heldLocks(): HeldLocks {
    this.#bulk?.enterPending()
    const { rows, objects } = this.#store.lockTables
    return {
      rows: rows.allHeldBy(this.owner).map(([key, mode]) => [key as Key, rows.modes.names[mode] as LockStrength]),
      keysKeptIn: this.#bulk?.tablesWithKeysKept,
      objects: objects
        .allHeldBy(this.owner)
        .map(([target, mode]) => [target, objects.modes.names[mode] as TableLockMode]),
    }
  }

  /** Prepared: no session's any more. What others removed is not kept for it. */
  leaveSession(): void {
    this.#checkActive()
    this.owner.pid = 0
    this.#isPrepared = true
    this.#store.snapshots.release(this)
  }

  rollback(): void {
    if (this.#state === 'over') return
    invariant(this.#state === 'active', 'a transaction cannot be rolled back while it commits')
    this.#end()
  }

  #end(): void {
    const store = this.#store
    this.#state = 'over'
    if (this.#bulk !== undefined) store.lockTables.rows.removeBulk(this.owner)
    if (this.#serial !== undefined) store.dependencies.ended(this.#serial)
    store.snapshots.release(this)
    this.#kept.release()
    if (this.#excludesWriters) store.writersExcludedUntil = store.range.visible
    store.lockTables.releaseAll(this.owner)
    if (this.#writes !== undefined) store.giveBuffer(this.#writes)
    this.#writes = undefined
    store.ended(this)
  }

  #checkActive(): void {
    invariant(this.#state === 'active', `the transaction is ${this.#state}`)
  }

  /** For people: 'txn 7 (pid 3) repeatable read at 123, active, 2 writes, 1 row lock'. */
  print(): string {
    const counts = `${this.#writes?.count ?? 0} writes, ${this.owner.held[0].length} row locks, ${this.owner.held[1].length} object locks`
    const head = `txn ${this.id} (pid ${this.options.pid}) ${this.isolation} at ${this.snapshot}, ${this.#state}, ${counts}`
    const writes = this.#writes?.print(printKey) ?? ''
    return writes === '' ? head : `${head}\n${writes.replace(/^/gm, '  ')}`
  }
}

const isInDoubt = (error: Error): boolean => error instanceof KvError && error.reason.kind === 'commit-unknown'

/** Of so many locked rows the versions are remembered. */
const NOTED_MAX = 32
