/**
 * The only door from SQL into storage: an ordered map from keys to versioned values, with transactions.
 *
 * Reads at a snapshot take no lock and never wait. Writes are buffered in the transaction, read back by it, and go
 * out as one batch at commit; a key is locked before it is written. Whatever may have to wait returns a promise only
 * when it does wait, so that an uncontended statement runs in one synchronous stretch:
 *
 *     const waiting = txn.lock(key, 'update', 'wait')
 *     if (waiting !== undefined) yield waiting              // the executor hands promises up as pauses
 */

import type { BlockCounts, Found, Itinerary, Page, Scanner } from '../engine/engine.ts'
import type { Key, Timestamp, TxnId } from '../keys/brand.ts'
import type { LockStrength, TableLockMode, WaitPolicy } from '../mvcc/lock-modes.ts'
import type { WritesMark } from '../mvcc/write-buffer.ts'
import type { CommitMark, KvError } from '../range/errors.ts'
import type { Follower } from '../range/feed.ts'
import type { OpenLog } from '../range/log.ts'
import type { ChangeReader } from './changes.ts'
import type { Cuts } from './cuts.ts'
import type { PreparedTxn } from './prepared.ts'

export type { Found, Page, Scanner } from '../engine/engine.ts'
export { PAGE_HEADER_BYTES, VALUE_BYTES_MAX } from '../engine/engine.ts'
export { nextRow, rowKey, rowTimestamp, setU32, valueStart } from '../engine/page.ts'
/** Lock modes and their conflicts are mvcc's; SQL names them through this door. */
export type { LockStrength, TableLockMode, WaitPolicy } from '../mvcc/lock-modes.ts'
export { modeTitle, TABLE_LOCK_MODES } from '../mvcc/lock-modes.ts'
export { OTHER_PARTITION } from '../mvcc/own-moves.ts'
/** The version timestamp of a row that the transaction itself wrote. */
export { isOwnRow, OWN_WRITE } from '../mvcc/own-writes.ts'
/** What a commit wrote under a prefix, for those who keep something derived from it. */
export type { WritesMark } from '../mvcc/write-buffer.ts'
export type { Changes, Follower, KeptChanges } from '../range/feed.ts'
export type { Route } from '../router/whereabouts.ts'
export type { ChangeReader } from './changes.ts'
export type { RangeState } from './cuts.ts'
/** A transaction for a thread that has no locks. */
export { DraftTxn } from './draft.ts'
export { headOf, nameOfHead, type PreparedTxn } from './prepared.ts'

/** Threads that read the newest snapshot on their own, without transactions and locks. */
export interface OtherThreads {
  /** A commit has become visible, and nobody has been told yet. */
  committed(): void
  /** Somebody is about to ask for a lock that readers have to wait for, or a replica to remove what they read. */
  recall(): void
  /** Garbage collection spares what this snapshot sees. */
  oldest(): number
}

/**
 * What another thread has worked out for a transaction: draft.ts. Lists of numbers and texts, which a message carries cheaply; tables'
 * locks are a target and the number of a mode, in turns.
 */
export type Draft = readonly [
  snapshot: Timestamp,
  targets: readonly (number | string)[],
  steps: readonly (number | string)[],
]

/** What a transaction has written, for its next draft: keys and values in turns, one character a byte. A removal has the empty value. */
export type OwnWrites = readonly string[]

export interface Span {
  readonly from: Key
  /** Exclusive. */
  readonly to: Key
}

export interface SpanOptions {
  readonly reverse?: boolean
  readonly countOnly?: boolean
  /** Of a large scan: neither keys matter nor more than so many bytes of each value. */
  readonly valueBytes?: number | undefined
  /** false: the other cores have work already, none is to read ahead. */
  readonly ahead?: boolean
  readonly itinerary?: Itinerary | undefined
  /** Where `isPlain`: it may give deletion marks and other moments' versions too, in place of stepping over them. */
  readonly versions?: boolean
}

export type Isolation = 'read-committed' | 'repeatable-read' | 'serializable'

/** What a lock on something other than a row is about: a table or other object by oid, or an advisory key. Printed form: 'relation 16384 5', 'advisory 1:2'. */
export type LockTarget = string

export interface BeginOptions {
  readonly isolation: Isolation
  readonly readOnly: boolean
  /** The session's process id, for deadlock reports and pg_locks. */
  readonly pid: number
  /** Milliseconds a lock may be waited for; 0 for ever. Asked each time. */
  lockTimeoutMs(): number
  readonly deadlockTimeoutMs?: () => number
  /** Called when a lock has been waited for as long as the deadlock timeout. */
  readonly onLongWait?: (wait: LongWait) => void
  /** Called as the commit goes out, with what `isCommitted` can be asked later. */
  readonly onCommitting?: ((mark: CommitMark) => void) | undefined
}

/** A lock that is waited for, or was. */
export interface LongWait {
  readonly isOver: boolean
  /** 'ShareLock on transaction 5' */
  readonly lock: string
  /** Process ids of those in the way. */
  readonly blockers: readonly number[]
  readonly milliseconds: number
}

export interface Kv {
  /** A snapshot at which everything acknowledged so far is visible. */
  now(): Timestamp
  /** For a counter that goes on from a snapshot: after a start or a failover, snapshots are above what it was at the last commit. */
  beginAbove(lastNumber: () => number): void
  /** Newest committed version: the shortest path for a statement that reads one key. */
  get(key: Key): Found | undefined
  begin(options: BeginOptions): Txn
  /** READ COMMITTED, as a statement; garbage collection must have spared the draft's snapshot. False: nothing has happened. */
  enter(txn: Txn, draft: Draft): boolean
  /** The last number that a transaction has taken. */
  readonly lastTxnId: number
  /** A client is told a number: it is not to come again after a start, even if nothing commits. Nobody waits for that write. */
  reserveTxnIds(): void
  /** Undefined when nothing is known any more: numbers from before the start, and very old ones. */
  outcomeOf(id: number): TxnOutcome | undefined
  /**
   * Whether a commit that ended without an answer is there. Undefined when what it wrote may have been replaced and collected, or may
   * still arrive. In a cluster its primary knows.
   */
  isCommitted(commit: CommitMark): boolean | undefined
  /** Transactions that its snapshot does not see: all `from` a number on, and those that were `running` then, ascending. */
  unseenBy(txn: Txn): { readonly from: number; readonly running: readonly TxnId[] }
  /**
   * Unversioned state outside of transactions (sequences). A put is ordered before every later commit and becomes
   * durable with it; it is not rolled back. Reads see it at once.
   */
  getState(key: Key): Uint8Array | undefined
  putState(key: Key, value: Uint8Array): void
  deleteState(key: Key): void
  /** Before a put that goes back: a restore to an earlier moment needs what is there now (former-state.ts). */
  keepState(key: Key): void
  /** Session-level advisory locks live outside of transactions, under an owner the session makes once. */
  lockSession(
    pid: number,
    target: LockTarget,
    mode: TableLockMode,
    policy: WaitPolicy,
    lockTimeoutMs: number,
  ): Promise<boolean> | boolean
  unlockSession(pid: number, target: LockTarget, mode: TableLockMode): boolean
  unlockSessionAll(pid: number): void
  /** With how often it has taken each. */
  sessionLocks(pid: number): (readonly [target: string, mode: TableLockMode, count: number])[]
  /** The processes whose locks, or earlier requests, a process waits for: pg_blocking_pids. */
  blockersOf(pid: number): readonly number[]
  /** The target of that lock, unless it is a row's. */
  awaitedObject(pid: number): string | undefined
  /** A session waits for nothing any more: its lock wait ends with KvError cancelled. */
  cancelWaits(pid: number): void
  /** How many tables and other objects are locked by anyone. */
  readonly lockedObjects: number
  /** Whether another process than `pid` holds the target in ACCESS EXCLUSIVE mode, or waits to. */
  excludesReader(target: LockTarget, pid: number): boolean
  /** The processes that have locked the table or other object, in whatever mode. */
  holdersOf(target: LockTarget): readonly number[]
  /** Whether anyone waits for a lock of the table or other object. */
  isAwaited(target: LockTarget): boolean
  /** All held and awaited locks, for pg_locks: a transaction may hold a million. */
  locks(): readonly LockRow[]
  /** Oldest snapshot in use: versions that only older readers could see may go. */
  watermark(): Timestamp
  /** Processes whose transactions read at an older snapshot. */
  readersBefore(at: Timestamp): readonly number[]
  /** Set by a replica during a write that removes what its newest snapshot sees: no session may begin to read. */
  isLosingRows: boolean
  /** Garbage collection spares what the oldest snapshot of other nodes sees, too; Infinity: there is none. */
  oldestElsewhere: () => number
  /** Where tables and indexes lie now. Only the catalog knows: until it says, they may lie anywhere. */
  tableSpans: () => readonly Span[]
  /** For reading across tables, as they were from `since` on: without ranges that are out of reach and have none (abandoned.ts). */
  withoutAbandoned(spans: readonly Span[], since: Timestamp): readonly Span[]
  /** While there are some. */
  otherThreads: OtherThreads | undefined
  /** Whether anyone holds or awaits a lock that a reader would have to wait for, or `isLosingRows`. */
  excludesReaders(): boolean
  /** Physically removes a span once no snapshot can see it (a dropped table's rows). Survives a restart. */
  scheduleRemoval(txn: Txn, span: Span): void
  /** SERIALIZABLE: nobody writes to `from` any more (an index); who has read in it counts as having read all of `to` (its table). */
  transferReads(from: Span, to: Span): void
  /** From now on the follower hears of every commit that writes under the prefix, just before it becomes visible. Returns what ends it. */
  follow(prefix: Key, follower: Follower): () => void
  /**
   * All that is committed after a moment, or from now on, for a copy of this name that is kept elsewhere: what it has not got stays
   * in the store, for an hour after it was last heard of. Undefined: some of it is gone, or the copy has what this store has not.
   */
  readChanges(name: string, after: Timestamp | undefined): Promise<ChangeReader | undefined>
  /** For `readChanges` from that moment on, which a snapshot that is still open has. */
  holdChanges(name: string, after: Timestamp): Promise<void>
  /** No reader of changes that is still held has been given later ones. */
  changesGivenUpTo(): number
  /** How often the background work has found nothing more to take away: what commits left behind before is gone. */
  readonly cleanings: number
  /**
   * Two-phase commit: resolves when the transaction can commit whatever happens to the process. It belongs to no session then, reads
   * nothing any more, and keeps its locks, also over a start. `name`: one character a byte, none of them 0.
   */
  prepare(txn: Txn, name: string, about: string): Promise<void>
  /** Commits a prepared transaction, or takes back what it has done. `onCommitting` is that of the session that ends it. */
  endPrepared(txn: Txn, isCommit: boolean, onCommitting: BeginOptions['onCommitting']): Promise<void>
  /** After a start, before anything else is done: the transactions that were prepared and have not ended. */
  prepared(): readonly PreparedTxn[]
  /** What the store has of them now, by name, without taking them up. */
  preparedRecords(): ReadonlyMap<string, Pick<PreparedTxn, 'about'>>
  /** Runs one round of garbage collection over everything (VACUUM); returns removed versions. `told`: how far it is. */
  collectGarbage(span?: Span, told?: (reached: Key, removed: number) => void): Promise<number>
  approximateBytes(span: Span): number
  /** Blocks of data files that this thread has found in memory, and those it has read. */
  blocks(): BlockCounts
  /** Of a cluster whose ranges are spread, it gives the spans that the copy may lack: they have to be read at a snapshot. */
  checkpoint(path: string): Promise<readonly Span[] | undefined>
  /** The store's ranges; splits and merges. */
  readonly cuts: Cuts
  /** Commits go through another log from now on; transactions go on. */
  changeLog(openLog: OpenLog, cutsIt?: boolean): Promise<void>
  /**
   * New commits wait while `transfer` gives the lead away; `drained` resolves when the earlier ones have their outcomes. Afterwards
   * they go on if this node still leads, and are refused with not-leader otherwise.
   */
  handOver(transfer: (drained: Promise<void>) => Promise<void>): Promise<void>
  close(): Promise<void>
}

export type TxnOutcome = 'in progress' | 'committed' | 'aborted'

export interface LockRow {
  readonly pid: number
  readonly target: LockTarget
  /** 'nothing': it only waits for who is changing a row (`outlast`). */
  readonly mode: LockStrength | TableLockMode | 'nothing'
  readonly granted: boolean
  /** The number of the transaction that holds it, or asks for it; 0 for a session. */
  readonly txn: number
  readonly isOfRow: boolean
  /** Of a row's lock that is not granted: the transaction whose end comes first. */
  readonly behind: number | undefined
}

export interface Savepoint {
  readonly writes: number
}

export interface SharedSnapshot {
  readonly snapshot: Timestamp
  release(): void
}

/** What one statement of a transaction reads: see `switchView`. */
export interface ReadView {
  readonly snapshot: Timestamp
  hiddenFrom: number | undefined
}

/** What a query reads of a transaction that has written nothing. */
export type Reader = Pick<
  Txn,
  | 'snapshot'
  | 'get'
  | 'getMany'
  | 'getNamed'
  | 'hasFarRows'
  | 'expect'
  | 'scan'
  | 'isPlain'
  | 'hasBeneath'
  | 'allAt'
  | 'seenAs'
>

export interface Txn {
  /** Tells it from the others since the store was opened. */
  readonly id: TxnId
  /**
   * What rows and clients know it by, from its first write or row lock on. Programs sort events by it, and wait for the lowest one
   * that runs: so it is later than all that was read before, and a reader has none.
   */
  readonly number: TxnId | undefined
  /** Gives it one, if it has none. */
  takeNumber(): TxnId
  /** For a prepared one after a start: its rows have this one. */
  resumeNumber(number: number): void
  readonly isolation: Isolation
  /** Before its first statement; its locks stay. */
  changeIsolation(isolation: Isolation): void
  /** Before its first statement, for one that was begun as read-only. */
  allowWrites(): void
  /** The snapshot reads use now. */
  readonly snapshot: Timestamp
  /** True once something was written or locked: the transaction has to commit through the log. */
  readonly hasWrites: boolean
  /** It has dropped or emptied something, and written little. */
  readonly makesRoom: boolean
  /** Unversioned state, as it is now and whoever has put it, is durable once this transaction has committed. */
  relyOnState(): void
  /** For that it has to commit through the log, with or without writes. */
  readonly awaitsState: boolean
  /** True once a statement has begun. */
  readonly hasBegun: boolean

  /** READ COMMITTED: takes a new snapshot for the next statement. Otherwise keeps the first one. */
  beginStatement(): void
  /**
   * From now on, until the next `beginStatement`, the transaction's further writes stay out of `get`, `getMany` and `scan`:
   * a statement that changes rows does not read its own changes. `getNewest`, `scanNewest` and `anyIn` go on seeing everything.
   */
  hideWrites(): void
  /**
   * SERIALIZABLE READ ONLY DEFERRABLE, instead of the first `beginStatement`: waits until there is a snapshot at which nothing
   * that others do can make the transaction fail, or fail because of it.
   */
  beginSafely(): Promise<void> | undefined
  /** The sessions whose transactions `beginSafely` waits for now. */
  readonly safetyAwaits: readonly number[]
  /**
   * SERIALIZABLE, after a statement: throws read-conflict as soon as it is certain that the transaction cannot commit. `refused`: a key
   * that it would have written, had it not been there. Does nothing at other levels; `commit` looks for itself.
   */
  checkSerializable(refused?: Key): void
  /** Whether the transaction has written the key since `hideWrites`: a statement changes a row once. */
  hasHidden(key: Key): boolean
  /**
   * Who did so: the statement itself, or one that a function ran inside of it. Of several the first; the last where others had
   * changed the row since the snapshot, for then its newest version is meant. `isPresent`: the key is not the one that the statement
   * has read the row by, but what `whereIs` has made of it.
   */
  changer(key: Key, isPresent?: boolean): 'itself' | 'inner' | undefined
  /** From here to `endInner`, within one turn of the event loop, statements run inside the present one. */
  beginInner(): void
  endInner(): void
  hasWritten(key: Key): boolean
  /** Whether the transaction has written the key since it had written so far. */
  hasWrittenSince(key: Key, written: number): boolean
  /** How far the transaction has written: for `hideFrom` and `hasWrittenSince`. */
  readonly written: number
  /** From where its writes are hidden now. */
  readonly hiddenFrom: number | undefined
  /**
   * Hides the writes from a place on, or none, and gives from where they were hidden. A statement of a function's body runs inside
   * the one that calls it, between two such changes: it sees all that was written before, the outer one nothing of it.
   */
  hideFrom(written: number | undefined): number | undefined
  /**
   * For a function's statements, which run inside the one that calls it: keeps what is read now (the snapshot, and which of the
   * own writes are seen) and reads on at `view`, or at the same. Each view is gone back to once; `isBrief`: before this turn of the
   * event loop ends.
   */
  switchView(view?: ReadView, isBrief?: boolean): ReadView
  /** The same, and keeps nothing. */
  returnTo(view: ReadView): void
  /** Reads the newest commits while `work` runs, at any isolation level; afterwards the snapshot is the old one again. */
  atNewest<T>(work: () => Promise<T>): Promise<T>
  /** Keeps the present snapshot for others to read at, until it is given back. */
  shareSnapshot(): SharedSnapshot
  /** Reads at a snapshot that another transaction shares, from its first statement on; false when one has begun. */
  adoptSnapshot(shared: SharedSnapshot): boolean
  /** Undoes the writes since the mark; locks and snapshot stay. */
  undoWrites(mark: Savepoint): void

  /** Own writes first, then the snapshot. */
  get(key: Key): Found | undefined
  /** Found ones only, in the order asked, own writes included. */
  getMany(keys: readonly Key[]): Page
  /** The same for the keys that a page has as its values; undefined: `getMany` has to be asked. */
  getNamed(entries: Page): Page | undefined
  /** Some lie on other nodes. Then it pays to say which keys and short spans will be read one by one. */
  hasFarRows(): boolean
  expect(spans: readonly Span[]): void
  /** It has no writes to merge in and notes no reads: what it reads depends on its snapshot alone. */
  readonly isPlain: boolean
  /**
   * Above READ COMMITTED a key may stand for two rows: one of the snapshot that others have deleted since, and an own one. True: ask
   * `allAt` for a key that is looked up, and `seenAs` for one that an entry of the snapshot leads to.
   */
  readonly hasBeneath: boolean
  /** The keys to read all rows by that have one of these. */
  allAt(keys: readonly Key[]): readonly Key[]
  /** The key of the row that had this one at the snapshot. */
  seenAs(key: Key): Key
  /** Own writes merged in, as they were when the scanner was opened: later ones stay out of it. It keeps its snapshot when the transaction takes another. `countOnly`: pages may count rows and hold none. */
  scan(span: Span, options?: SpanOptions): Scanner
  /** As `get`, but the newest committed version instead of the snapshot's: for unique and foreign-key checks after locking, whose locks keep it true. No read that SERIALIZABLE knows of. */
  getNewest(key: Key, at?: Timestamp): Found | undefined
  /** The same without what others have committed since the snapshot: tells a key that never was there from one that is gone. */
  getSeen(key: Key): Found | undefined
  /** As `scan`, at the newest committed state: for foreign-key checks; as with `getNewest`. */
  scanNewest(span: Span): Scanner
  /** The state that `scanNewest` would read now. Within the statement, `getNewest` can go on reading `at` it. */
  readonly newest: Timestamp
  /** As `scan`, with its own writes up to `written`, or all, whatever `hideWrites` hides. No read that SERIALIZABLE knows of. */
  scanSeen(span: Span, written?: number): Scanner
  /** True when some committed key or own write lies in the span, whatever the snapshot (bulk uniqueness check). */
  anyIn(span: Span): boolean

  /**
   * The transaction's own writes under a prefix, as its statement may see them: in key order, undefined for a removal. The
   * values are valid during the call. Answers whether there were any.
   */
  eachOwn(prefix: Key, visit: (key: Key, value: Uint8Array | undefined) => void): boolean
  /**
   * What other transactions have put within a span and not committed yet, for constraints that no single key stands for: whether
   * it comes to be, `outlast` waits for. The values are valid during the call.
   */
  eachOfOthers(span: Span, visit: (key: Key, value: Buffer) => void): void
  /** All that the transaction has written there: undefined for a removal. The values are valid during the call. */
  eachWritten(span: Span, visit: (key: Key, value: Buffer | undefined) => void): void
  /** How many keys of the span the transaction has written or removed. Takes microseconds, however many they are. */
  countOwn(span: Span): number
  /** What the transaction has written until now: see Changes.isAsAt. */
  markOwn(): WritesMark
  /** A SERIALIZABLE transaction has read what lies under the prefix, by other ways than these. */
  noteRead(prefix: Key): void

  /**
   * undefined: granted. A promise: waits, then true, or false when skipped. 'skip' that cannot be granted answers false at once.
   * Errors: KvError lock-*, deadlock, cancelled. `isSeen`: a row of the snapshot that is to be changed, asked `isChanged` afterwards: above READ COMMITTED
   * the wait ends, without the lock, as soon as the row has changed.
   */
  lock(key: Key, strength: LockStrength, policy: WaitPolicy, isSeen?: boolean): Promise<boolean> | boolean | undefined
  /** `lock` for 'update', of a key that is put at once (but for a look whether it is there): cheaper for many. */
  lockNew(key: Key): Promise<boolean> | boolean | undefined
  /** After `lock`, where the row turns out to be gone: nobody has to wait for it. A key that is written stays locked. */
  unlock(key: Key): void
  /** The same where another row may have the key by now: a lock that was taken for that one stays. */
  leave(key: Key): void
  /** After `lock`: whether others have changed the row that the statement reads by this key. */
  isChanged(key: Key): boolean
  /** Whether others have committed anything there since the snapshot. */
  isSpanChanged(span: Span): boolean
  /** With what a changed row ends a transaction above READ COMMITTED; that level goes on with the row's newest version. */
  conflict(key: Key): KvError | undefined
  /**
   * Waits for the end of another transaction that has changed the key, without a lock: it stands in nobody's way. undefined when
   * nobody is changing the key. What there is has to be asked anew.
   */
  outlast(key: Key): Promise<unknown> | undefined
  /**
   * The key that the row has now which had this one at the snapshot, if there still is one; undefined when another took its place; or
   * OTHER_PARTITION. `version`: of a row that was found among the newest instead.
   */
  whereIs(key: Key, version?: Timestamp): Key | undefined
  /** The same for a row that an earlier statement has read, and perhaps locked: this transaction may have moved it since, too. */
  whereWas(key: Key, since: ReadView, wasLocked: boolean): Key | undefined
  /** Locks a table or other object until the transaction ends. */
  lockTarget(target: LockTarget, mode: TableLockMode, policy: WaitPolicy): Promise<boolean> | boolean | undefined

  /** The 32 bits of its id that the next value to be put has at this place. */
  signAt(at: number): number
  /** The key must be locked ('update' or 'no-key-update') by this transaction, or new to the world by a bulk load. `value` is copied, and never empty (that is a deletion mark). */
  put(key: Key, value: Uint8Array, length?: number): void
  /**
   * For bulk loads, quickest in key order: `put` of a key and the value that follows it in a buffer. False: the transaction had written
   * that key before.
   */
  putBytes(from: Buffer, start: number, keyBytes: number, valueBytes: number): boolean
  remove(key: Key): void
  /** Before a row is put at a key where it was not before, in its own right or `from` another one: for `whereIs`. */
  noteNewRow(key: Key, from?: Key): void
  /** The row that was removed there is put into another partition. */
  noteLeft(key: Key): void

  savepoint(): Savepoint
  /** Undoes writes after the savepoint; locks taken since are kept until the transaction ends, except that rows locked only since may be released. */
  rollbackTo(savepoint: Savepoint): void
  /** Resolves with the commit timestamp when durable and visible; a transaction without writes resolves at once. Errors: KvError read-conflict, commit-unknown, engine. */
  commit(): Promise<Timestamp>
  /** The same with a callback, called once, possibly synchronously when there is nothing to write. */
  commitThen(done: (error: Error | undefined) => void): void
  rollback(): void
}
