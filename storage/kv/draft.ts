/**
 * A draft is what statements would do to a READ COMMITTED transaction, worked out by a thread that has the store but not the locks.
 * It reads at a snapshot and supposes the best: that every lock is free, and that nothing has changed since. The transaction's own
 * thread enters the draft if all that was so (enter.ts). Else it has not happened.
 *
 *     update t set n = n + 1 where id = 7        lock t/7 · replaces its version of 12:00:01 · put t/7
 */
import type { Found, Page, Scanner } from '../engine/engine.ts'
import type { Key, Timestamp } from '../keys/brand.ts'
import { STRENGTH_NUMBER, TABLE_MODE_NUMBER } from '../mvcc/lock-modes.ts'
import { foundIn, MergedPage, scanWithOwnWrites } from '../mvcc/own-writes.ts'
import { WriteBuffer } from '../mvcc/write-buffer.ts'
import type {
  Draft,
  LockStrength,
  LockTarget,
  OwnWrites,
  Reader,
  Savepoint,
  Span,
  SpanOptions,
  TableLockMode,
  Txn,
} from './kv.ts'

/** A step is its kind, a key, and what the comment says. */
export const STEP = {
  /** The number of a LockStrength; no commit has written the key since the snapshot. */
  lock: 0,
  /** The same by `lockNew`. */
  lockNew: 1,
  /** No commit has written the key since the snapshot. */
  unchanged: 2,
  /** No other transaction is writing it. */
  unwritten: 3,
  /** The timestamp of the version that is there. */
  replaces: 4,
  /** Where in the next value the transaction's id belongs. */
  sign: 5,
  /** The value, one character a byte. */
  put: 6,
  remove: 7,
} as const
export const STEP_WORDS = 3

/** What a transaction may write in drafts. Beyond that it is better off where its buffer is. */
const WRITTEN_BYTES_MAX = 1 << 20
const STEPS_MAX = 20_000

/** Whoever asks a transaction for more has to ask the real one. */
type Drafting = Pick<
  Txn,
  | keyof Reader
  | 'isolation'
  | 'written'
  | 'beginStatement'
  | 'hideWrites'
  | 'hasHidden'
  | 'hasWritten'
  | 'hasWrittenSince'
  | 'changer'
  | 'getNewest'
  | 'getSeen'
  | 'anyIn'
  | 'noteRead'
  | 'noteNewRow'
  | 'lock'
  | 'lockNew'
  | 'lockTarget'
  | 'isChanged'
  | 'outlast'
  | 'signAt'
  | 'put'
  | 'remove'
  | 'savepoint'
  | 'rollbackTo'
>

interface Mark extends Savepoint {
  readonly steps: number
}

export class DraftTxn implements Drafting {
  readonly isolation = 'read-committed'
  readonly hasBeneath = false
  /** Each draft has a newer one. */
  reader: Reader
  /** This draft locks a row that is there. */
  locksRows = false
  readonly #giveUp: () => never
  /** All that the transaction has written, in earlier drafts too. */
  #writes: WriteBuffer | undefined
  #writtenBytes = 0
  #hidden: number | undefined
  #steps: (number | string)[] = []
  #targets: (number | string)[] = []
  /** The modes, as bits, that the transaction is known to have, or asks for in this draft. */
  readonly #locked = new Map<LockTarget, number>()
  #lastLocked: Key | undefined
  #many: MergedPage | undefined

  constructor(reader: Reader, giveUp: () => never) {
    this.reader = reader
    this.#giveUp = giveUp
  }

  /** Forgets everything, and goes on from what the transaction has written. */
  startFrom(own: OwnWrites): void {
    if (this.written > 0) this.#writes!.reset()
    if (this.#locked.size > 0) this.#locked.clear()
    this.#writtenBytes = 0
    this.take()
    for (let at = 0; at < own.length; at += 2) {
      if (own[at + 1] === '') this.#buffer().remove(own[at] as Key)
      else this.#buffer().put(own[at] as Key, Buffer.from(own[at + 1]!, 'latin1'))
    }
  }

  get isEmpty(): boolean {
    return this.#steps.length + this.#targets.length === 0
  }

  /** What has been done since the last one. */
  take(): Draft {
    const draft: Draft = [this.snapshot, this.#targets, this.#steps]
    this.#steps = []
    this.#targets = []
    this.locksRows = false
    this.#lastLocked = undefined
    return draft
  }

  #step(kind: number, key: Key, argument: number | string = 0): void {
    if (this.#steps.push(kind, key, argument) > STEPS_MAX * STEP_WORDS) this.#giveUp()
  }

  #buffer(): WriteBuffer {
    return (this.#writes ??= new WriteBuffer())
  }

  // ---- statements

  get snapshot(): Timestamp {
    return this.reader.snapshot
  }
  get written(): number {
    return this.#writes?.writes ?? 0
  }
  beginStatement(): void {
    this.#hidden = undefined
  }
  hideWrites(): void {
    this.#hidden ??= this.written
  }
  hasHidden(key: Key): boolean {
    return this.#hidden !== undefined && this.hasWrittenSince(key, this.#hidden)
  }
  hasWritten(key: Key): boolean {
    return this.hasWrittenSince(key, 0)
  }
  hasWrittenSince(key: Key, written: number): boolean {
    const entry = this.#writes?.lookup(key)
    return entry !== undefined && this.#writes!.writeOf(entry) >= written
  }
  /** No function runs statements here. */
  changer(key: Key): 'itself' | undefined {
    return this.hasHidden(key) ? 'itself' : undefined
  }

  savepoint(): Mark {
    return { writes: this.written, steps: this.#steps.length }
  }
  rollbackTo(savepoint: Savepoint): void {
    if (savepoint.writes !== this.written) this.#giveUp()
    this.#steps.length = (savepoint as Mark).steps
    this.#lastLocked = undefined
  }

  // ---- reads

  get isPlain(): boolean {
    return this.written === 0
  }
  allAt(keys: readonly Key[]): readonly Key[] {
    return keys
  }
  seenAs(key: Key): Key {
    return key
  }
  noteRead(): void {}

  get(key: Key): Found | undefined {
    const entry = this.isPlain ? undefined : this.#writes!.lookup(key)
    const own = entry === undefined || this.#hidden === undefined ? entry : this.#writes!.asOf(entry, this.#hidden)
    if (own !== undefined) return foundIn(this.#writes!, own)
    const row = this.reader.get(key)
    if (row !== undefined && key === this.#lastLocked) this.#step(STEP.replaces, key, row.timestamp)
    return row
  }
  getSeen(key: Key): Found | undefined {
    const own = this.#writes?.lookup(key)
    return own === undefined ? this.reader.get(key) : foundIn(this.#writes!, own)
  }
  getNewest(key: Key): Found | undefined {
    this.#supposeUnchanged(key)
    return this.getSeen(key)
  }
  #supposeUnchanged(key: Key): void {
    if (key !== this.#lastLocked && !this.hasWritten(key)) this.#step(STEP.unchanged, key)
  }

  getMany(keys: readonly Key[]): Page {
    if (this.isPlain || !keys.some((key) => this.hasWritten(key))) return this.reader.getMany(keys)
    return (this.#many ??= new MergedPage()).of(keys, (key) => this.get(key))
  }
  getNamed(entries: Page): Page | undefined {
    return this.isPlain ? this.reader.getNamed(entries) : undefined
  }
  hasFarRows(): boolean {
    return this.reader.hasFarRows()
  }
  expect(spans: readonly Span[]): void {
    this.reader.expect(spans)
  }
  scan(span: Span, options?: SpanOptions): Scanner {
    if (this.isPlain) return this.reader.scan(span, options)
    const reverse = options?.reverse ?? false
    const stored = this.reader.scan(span, { reverse })
    return scanWithOwnWrites(stored, this.#writes!, span.from, span.to, reverse, this.#hidden)
  }

  /** As of the snapshot. That is enough for whoever goes on to lock the keys that it puts there. */
  anyIn(span: Span): boolean {
    if (this.#writes?.anyIn(span.from, span.to, true) === true) return true
    const scanner = this.reader.scan(span)
    const any = scanner.next(1) !== undefined
    scanner.close()
    return any
  }

  // ---- locks

  lock(key: Key, strength: LockStrength): undefined {
    this.#step(STEP.lock, key, STRENGTH_NUMBER[strength])
    this.locksRows = true
    this.#lastLocked = key
  }
  lockNew(key: Key): undefined {
    this.#step(STEP.lockNew, key)
    this.#lastLocked = key
  }
  isChanged(key: Key): false {
    this.#supposeUnchanged(key)
    return false
  }
  outlast(key: Key): undefined {
    this.#step(STEP.unwritten, key)
  }

  /** Any lock of a table keeps out the only one that a reader's would. */
  lockTarget(target: LockTarget, mode: TableLockMode): undefined {
    const held = this.#locked.get(target) ?? 0
    const number = TABLE_MODE_NUMBER[mode]
    if (mode === 'access-share' ? held !== 0 : (held & (1 << number)) !== 0) return
    this.#locked.set(target, held | (1 << number))
    this.#targets.push(target, number)
  }

  // ---- writes

  /** Only the transaction knows its id. */
  signAt(at: number): number {
    this.#step(STEP.sign, '' as Key, at)
    return 0
  }
  put(key: Key, value: Uint8Array, length = value.length): void {
    this.#writtenBytes += key.length + length
    if (this.#writtenBytes > WRITTEN_BYTES_MAX) this.#giveUp()
    const bytes = value instanceof Buffer ? value : Buffer.from(value)
    this.#step(STEP.put, key, bytes.latin1Slice(0, length))
    this.#buffer().put(key, value, length)
  }
  remove(key: Key): void {
    this.#writtenBytes += key.length
    if (this.#writtenBytes > WRITTEN_BYTES_MAX) this.#giveUp()
    this.#step(STEP.remove, key)
    this.#buffer().remove(key)
  }
  /** Rows that change places are followed by the transaction. */
  noteNewRow(key: Key, from?: Key): void {
    if (from !== undefined || this.hasWritten(key)) this.#giveUp()
  }
}
