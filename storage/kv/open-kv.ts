/**
 * Opens the kv over an engine: the range that orders all commits, the cuts, locks, snapshots and background work. The
 * engine stays its opener's to close.
 */
import type { BlockCounts, Engine, Found } from '../engine/engine.ts'
import { rowTimestamp } from '../engine/page.ts'
import { type Key, key, rangeId, type Timestamp, type TxnId, txnId } from '../keys/brand.ts'
import type { Clock } from '../keys/clock.ts'
import { invariant } from '../keys/invariant.ts'
import { GARBAGE_MARK, TABLES, VERSIONED_SPANS } from '../keys/map.ts'
import { printKey } from '../keys/print.ts'
import { Dependencies } from '../mvcc/dependencies.ts'
import { STRENGTH_NUMBER, TABLE_MODE_NUMBER } from '../mvcc/lock-modes.ts'
import { type LockEntry, LockOwner } from '../mvcc/locks.ts'
import { Moves } from '../mvcc/moves.ts'
import { Outcomes } from '../mvcc/outcomes.ts'
import { Snapshots } from '../mvcc/snapshots.ts'
import { WriteBuffer } from '../mvcc/write-buffer.ts'
import type { CommitMark } from '../range/errors.ts'
import type { Follower } from '../range/feed.ts'
import type { OpenLog } from '../range/log.ts'
import { kvError, openRange, type Range } from '../range/range.ts'
import { lastTryOf } from '../range/retries.ts'
import { withoutAbandoned } from './abandoned.ts'
import { ChangeReader, Holds } from './changes.ts'
import { hasDirectory, LocalCuts } from './cuts.ts'
import { enterDraft } from './enter.ts'
import { formerKey } from './former-state.ts'
import type {
  BeginOptions,
  Draft,
  Kv,
  LockRow,
  LockTarget,
  OtherThreads,
  Span,
  TableLockMode,
  Txn,
  TxnOutcome,
  WaitPolicy,
} from './kv.ts'
import { Locks } from './lock-waits.ts'
import { type PreparedTxn, readHeads, readRecords, removeRecord, writeRecord } from './prepared.ts'
import { UnversionedState } from './state.ts'
import { KvTxn } from './txn.ts'
import { Vacuum } from './vacuum.ts'

export interface KvOptions {
  readonly clock: Clock
  /** The topology: `openLocalLog(engine)` for a database on its own. */
  readonly openLog: OpenLog
  /** A transaction's buffered writes may take so many bytes. Default and most: 3.75 GiB. */
  readonly txnBytesMax?: number
  /** Bytes that large transactions may still take together. Default: any. */
  readonly memoryLeft?: () => number
  /** The store is only read: no garbage is collected. */
  readonly readOnly?: boolean
  /** Hears of an error in background work (damage found by a sweep). Default: thrown, which ends the process. */
  readonly backgroundFailed?: (error: Error) => void
}

export async function openKv(engine: Engine, options: KvOptions): Promise<Kv> {
  const { clock, readOnly = false } = options
  const cuts = new LocalCuts(engine, clock, options.openLog)
  const openLog = !readOnly && hasDirectory(engine) ? cuts.openRouted : options.openLog
  const range = await openRange({ id: rangeId(1), engine, clock, openLog })
  cuts.attach(range)
  return new LocalKv(engine, range, cuts, options)
}

const unlimited = (): number => Number.POSITIVE_INFINITY
/** Their places are numbers of 32 bits. */
const TXN_BYTES_MAX = 15 * 2 ** 28
/** Write buffers that are kept for the next transaction, 16 KiB each. */
const BUFFERS_KEPT = 64
/** Unversioned state that no commit took along is written after so long. */
const STATE_DELAY_MS = 20

/** The kv; transactions reach their surroundings through it. */
export class LocalKv implements Kv {
  readonly engine: Engine
  readonly range: Range
  readonly cuts: LocalCuts
  readonly lockTables: Locks
  readonly snapshots = new Snapshots()
  readonly dependencies = new Dependencies(() => this.range.visible)
  readonly state: UnversionedState
  readonly moves = new Moves()
  readonly vacuum: Vacuum
  readonly #holds: Holds
  readonly txnBytesMax: number
  readonly memoryLeft: () => number
  readonly #clock: Clock
  readonly #active = new Set<KvTxn>()
  readonly #outcomes: Outcomes
  readonly #buffers: WriteBuffer[] = []
  /** Owners of session-level locks by process id, and how often each lock was taken. */
  readonly #sessions = new Map<number, { readonly owner: LockOwner; readonly counts: Map<string, number> }>()
  oldestElsewhere = unlimited
  tableSpans = (): readonly Span[] => [TABLES]
  isLosingRows = false
  otherThreads: OtherThreads | undefined
  /** What was visible when a lock was last given up that writers of a table have to wait for. */
  writersExcludedUntil = 0
  #flushScheduled = false
  #begun = 0

  constructor(engine: Engine, range: Range, cuts: LocalCuts, options: KvOptions) {
    const { clock, txnBytesMax = TXN_BYTES_MAX, backgroundFailed = rethrow, memoryLeft = unlimited } = options
    this.engine = engine
    this.range = range
    this.cuts = cuts
    this.txnBytesMax = txnBytesMax
    this.memoryLeft = memoryLeft
    this.#outcomes = new Outcomes(range.lastTxnId + 1)
    this.#clock = clock
    this.lockTables = new Locks(clock, () => this.otherThreads?.recall())
    range.onFollowed = () => this.otherThreads?.committed()
    this.state = new UnversionedState(engine)
    this.#holds = new Holds(engine, range, clock)
    const others = (): number => Math.min(this.oldestElsewhere(), this.otherThreads?.oldest() ?? unlimited())
    const oldest = (): Timestamp => this.#holds.atMost(Math.min(this.watermark(), others()) as Timestamp)
    this.vacuum = new Vacuum(engine, range, clock, oldest, backgroundFailed)
    this.vacuum.hasToWait = (span) => cuts.isAway(span) || [...this.#active].some((txn) => txn.hasWrittenIn(span))
    this.vacuum.release = (batch) => this.#holds.removeEnded(batch)
    if (options.readOnly === true) this.vacuum.close()
  }

  now(): Timestamp {
    return this.range.visible
  }

  beginAbove(lastNumber: () => number): void {
    this.range.lastNumber = lastNumber
  }

  get(key: Key): Found | undefined {
    return this.engine.get(key, this.range.visible)
  }

  begin(options: BeginOptions): Txn {
    return new KvTxn(this, options)
  }

  enter(txn: Txn, draft: Draft): boolean {
    invariant(txn instanceof KvTxn, 'a transaction of this store')
    return enterDraft(this, txn, draft)
  }

  // ---- what transactions use

  begun(txn: KvTxn): TxnId {
    this.#active.add(txn)
    return txnId(++this.#begun)
  }

  ended(txn: KvTxn): void {
    this.#active.delete(txn)
  }

  committed(number: TxnId | undefined, at: Timestamp): void {
    if (number !== undefined) this.#outcomes.committed(number, at, this.snapshots)
    this.otherThreads?.committed()
  }

  leftInDoubt(id: TxnId): void {
    this.#outcomes.leftInDoubt(id)
  }

  // ---- numbers of transactions

  get lastTxnId(): number {
    return this.range.lastTxnId
  }

  reserveTxnIds(): void {
    this.range.reserveTxnIds()
  }

  outcomeOf(id: number): TxnOutcome | undefined {
    for (const txn of this.#active) if (txn.number === id) return 'in progress'
    const isCommitted = this.#outcomes.isCommitted(id)
    return isCommitted === undefined ? undefined : isCommitted ? 'committed' : 'aborted'
  }

  isCommitted({ key: written, at: named }: CommitMark): boolean | undefined {
    const at = lastTryOf(this.engine, named)
    const scanner = this.engine.scan({ from: written, to: key(`${written}\0`), at, versions: true })
    try {
      const page = scanner.next(1)
      if (page !== undefined && page.count > 0 && rowTimestamp(page.buffer, 0) === at)
        // In a store that is cut, it may be in some of its ranges alone until it is visible.
        return at > this.range.visible && this.cuts.isCut ? undefined : true
    } finally {
      scanner.close()
    }
    const collected = this.engine.getRaw('state', GARBAGE_MARK)?.readDoubleLE(0) ?? 0
    return at > collected && !this.range.mayArrive(at) ? false : undefined
  }

  unseenBy(txn: Txn): ReturnType<Kv['unseenBy']> {
    invariant(txn instanceof KvTxn, 'a transaction of this store')
    const ids = new Set([
      ...[...this.#active].flatMap(({ number }) => number ?? []),
      ...this.#outcomes.after(txn.snapshot),
    ])
    const from = txn.lastTxnId + 1
    return { from, running: [...ids].filter((id) => id < from).sort((a, b) => a - b) }
  }

  // ---- what transactions use

  isBeingWritten(key: Key, but: KvTxn): boolean {
    for (const txn of this.#active) if (txn !== but && txn.hasWritten(key)) return true
    return false
  }

  eachBeingWritten(span: Span, but: KvTxn, visit: (key: Key, value: Buffer) => void): void {
    for (const txn of this.#active) if (txn !== but) txn.eachPut(span, visit)
  }

  takeBuffer(): WriteBuffer {
    return this.#buffers.pop() ?? new WriteBuffer()
  }

  giveBuffer(buffer: WriteBuffer): void {
    if (buffer.isKept) return
    buffer.reset()
    if (this.#buffers.length < BUFFERS_KEPT) this.#buffers.push(buffer)
  }

  // ---- unversioned state

  getState(key: Key): Uint8Array | undefined {
    return this.state.get(key)
  }

  putState(key: Key, value: Uint8Array): void {
    this.#setState(key, value)
  }

  deleteState(key: Key): void {
    this.keepState(key)
    this.#setState(key, undefined)
  }

  keepState(key: Key): void {
    const value = this.state.get(key)
    if (value === undefined || this.#holds.isEmpty) return
    this.#setState(formerKey(key, this.range.nextMoment()), value)
  }

  #setState(key: Key, value: Uint8Array | undefined): void {
    this.state.set(key, value)
    if (this.#flushScheduled) return
    this.#flushScheduled = true
    this.#clock.after(STATE_DELAY_MS, () => {
      this.#flushScheduled = false
      this.#flushState()
    })
  }

  #flushState(): void {
    if (!this.state.hasWaiting) return
    let written = 0
    this.range.write(
      (batch) => {
        written = this.state.addTo(batch)
      },
      (error) => {
        if (error === undefined) this.state.written(written)
        // The next commit takes it along, and hears of the failure if there is one again.
        else this.state.failed(written)
      },
    )
  }

  // ---- session locks

  lockSession(
    pid: number,
    target: LockTarget,
    mode: TableLockMode,
    policy: WaitPolicy,
    lockTimeoutMs: number,
  ): Promise<boolean> | boolean {
    let session = this.#sessions.get(pid)
    if (session === undefined) {
      session = { owner: new LockOwner(pid, true), counts: new Map() }
      this.#sessions.set(pid, session)
    }
    const { owner, counts } = session
    const name = `${mode} ${target}`
    const taken = () => {
      counts.set(name, (counts.get(name) ?? 0) + 1)
      return true
    }
    const limits = { lockTimeoutMs: () => lockTimeoutMs }
    const answer = this.lockTables.acquire(
      this.lockTables.objects,
      owner,
      target,
      TABLE_MODE_NUMBER[mode],
      policy,
      limits,
    )
    if (answer === undefined) return taken()
    if (answer === false) {
      this.#forgetIdleSession(pid)
      return false
    }
    return answer.then(taken, (error: unknown) => {
      this.#forgetIdleSession(pid)
      throw error
    })
  }

  unlockSession(pid: number, target: LockTarget, mode: TableLockMode): boolean {
    const session = this.#sessions.get(pid)
    const name = `${mode} ${target}`
    const count = session?.counts.get(name) ?? 0
    if (session === undefined || count === 0) return false
    if (count > 1) {
      session.counts.set(name, count - 1)
      return true
    }
    session.counts.delete(name)
    const released = this.lockTables.objects.releaseMode(session.owner, target, TABLE_MODE_NUMBER[mode])
    invariant(released, `session lock ${name} of ${pid} was lost`)
    this.#forgetIdleSession(pid)
    return true
  }

  unlockSessionAll(pid: number): void {
    const session = this.#sessions.get(pid)
    if (session === undefined) return
    this.#sessions.delete(pid)
    this.lockTables.releaseAll(session.owner)
  }

  sessionLocks(pid: number): (readonly [string, TableLockMode, number])[] {
    return Array.from(this.#sessions.get(pid)?.counts ?? [], ([name, count]) => {
      const gap = name.indexOf(' ')
      return [name.slice(gap + 1), name.slice(0, gap) as TableLockMode, count]
    })
  }

  #forgetIdleSession(pid: number): void {
    const session = this.#sessions.get(pid)
    if (session !== undefined && session.counts.size === 0 && session.owner.waits.length === 0)
      this.#sessions.delete(pid)
  }

  blockersOf(pid: number): readonly number[] {
    return this.lockTables.blockersOf(pid)
  }

  awaitedObject(pid: number): string | undefined {
    return this.lockTables.awaitedObject(pid)
  }

  cancelWaits(pid: number): void {
    this.lockTables.cancel(pid)
  }

  get lockedObjects(): number {
    return this.lockTables.objects.size
  }

  excludesReader(target: string, pid: number): boolean {
    return this.lockTables.excludesReader(target, pid)
  }

  excludesReaders(): boolean {
    for (const { mode } of this.lockTables.objects.rows()) if (mode === 'access-exclusive') return true
    return this.isLosingRows
  }

  isAwaited(target: LockTarget): boolean {
    return this.lockTables.objects.isAwaited(target)
  }

  holdersOf(target: LockTarget): readonly number[] {
    return this.lockTables.objects.holdersOf(target)
  }

  locks(): readonly LockRow[] {
    const { rows, objects } = this.lockTables
    const row = ({ owner, target, mode, granted }: LockEntry, name: string): LockRow => ({
      pid: owner.pid,
      target: name === '' ? target : name,
      mode: mode as LockRow['mode'],
      granted,
      txn: owner.number ?? 0,
      isOfRow: name !== '',
      behind:
        granted || name === '' ? undefined : owner.waits.flatMap((wait) => wait.table.blockersOf(wait))[0]?.number,
    })
    return [
      ...Array.from(objects.rows(), (entry) => row(entry, '')),
      ...Array.from(rows.rows(), (entry) => row(entry, printKey(entry.target as Key))),
    ]
  }

  /** Everything that runs and waits, for people. */
  print(): string {
    const locks = this.locks().map(
      ({ pid, target, mode, granted }) => `  ${granted ? 'holds' : 'awaits'} ${mode} on ${target} (pid ${pid})`,
    )
    return [...Array.from(this.#active, (txn) => txn.print()), `locks: ${locks.length}`, ...locks].join('\n')
  }

  watermark(): Timestamp {
    return this.snapshots.oldest() ?? this.range.visible
  }

  readersBefore(at: Timestamp): readonly number[] {
    return [...this.#active].filter((txn) => txn.readsBefore(at)).map((txn) => txn.options.pid)
  }

  scheduleRemoval(txn: Txn, span: Span): void {
    invariant(txn instanceof KvTxn, 'the transaction is of another kv')
    txn.scheduleRemoval(span)
  }

  transferReads(from: Span, to: Span): void {
    this.dependencies.transferReads(from, to)
  }

  async prepare(txn: Txn, name: string, about: string): Promise<void> {
    invariant(txn instanceof KvTxn, 'the transaction is of another kv')
    await writeRecord(this, txn, name, about, txn.heldLocks(), txn.moved())
    txn.leaveSession()
  }

  async endPrepared(txn: Txn, isCommit: boolean, onCommitting: BeginOptions['onCommitting']): Promise<void> {
    invariant(txn instanceof KvTxn, 'a transaction of this store')
    txn.onCommitting = onCommitting
    if (isCommit) await txn.commit()
    else {
      await removeRecord(this, txn)
      txn.rollback()
    }
  }

  prepared(): readonly PreparedTxn[] {
    const found = readRecords(
      this,
      (txn, row, strength) =>
        this.lockTables.rows.acquire((txn as KvTxn).owner, row, STRENGTH_NUMBER[strength], 'nowait') === 'granted',
    )
    for (const { txn, moved } of found) {
      invariant(txn instanceof KvTxn, 'a transaction of this store')
      txn.recordedMoves = moved
      txn.leaveSession()
    }
    return found
  }

  preparedRecords(): ReadonlyMap<string, Pick<PreparedTxn, 'about'>> {
    return readHeads(this)
  }

  follow(prefix: Key, follower: Follower): () => void {
    return this.range.feed.follow(prefix, follower)
  }

  async readChanges(name: string, after: Timestamp | undefined): Promise<ChangeReader | undefined> {
    const held = this.#holds.of(name)
    if (after !== undefined && (held === undefined || after < held.at || after > held.limit)) return undefined
    const from = after ?? this.range.visible
    await this.#holds.renew(name, from)
    const spansSince = (since: Timestamp) => this.withoutAbandoned(VERSIONED_SPANS, since)
    return new ChangeReader(this.engine, this.range, this.#holds, name, from, spansSince)
  }

  withoutAbandoned(spans: readonly Span[], since: Timestamp): readonly Span[] {
    return withoutAbandoned(this.engine, this.cuts.ranges(), this.tableSpans, spans, since)
  }

  holdChanges(name: string, after: Timestamp): Promise<void> {
    return this.#holds.renew(name, after)
  }

  changesGivenUpTo(): number {
    return this.#holds.limit
  }

  get cleanings(): number {
    return this.vacuum.cleanings
  }
  collectGarbage(span?: Span, told?: (reached: Key, removed: number) => void): Promise<number> {
    return this.vacuum.collect(span === undefined ? this.withoutAbandoned(VERSIONED_SPANS, this.now()) : [span], told)
  }

  approximateBytes(span: Span): number {
    return this.engine.approximateBytes(span.from, span.to)
  }

  blocks(): BlockCounts {
    return this.engine.blocks()
  }

  async checkpoint(path: string): Promise<readonly Span[] | undefined> {
    const copied = this.engine.checkpointOwn?.(path) ?? this.engine.checkpoint(path).then(() => undefined)
    const lacking = await copied.catch((error: Error) => {
      throw kvError(error)
    })
    // It may hold commits that are not applied in all their ranges yet: `now` is to be no older than they are.
    if (this.cuts.isCut) await this.range.untilVisible()
    return lacking
  }

  handOver(transfer: (drained: Promise<void>) => Promise<void>): Promise<void> {
    return this.range.handOver(transfer)
  }

  async changeLog(openLog: OpenLog, cutsIt?: boolean): Promise<void> {
    await this.cuts.changeLog(openLog, cutsIt)
    if (!this.range.isReplicated) await this.vacuum.markAll()
    // What a rewriting removes is in no log: a replica that was copied before its end would keep it for ever.
    await this.vacuum.rewritten()
  }

  async close(): Promise<void> {
    this.vacuum.close()
    this.#flushState()
    await this.cuts.close()
    await this.range.close()
  }
}

function rethrow(error: Error): never {
  throw error
}
