/**
 * A transaction with thousands of row locks: its buffered writes stand for the rest. A key is locked just before it is
 * written; in between it is the pending one. They have one strength in each table, so that an UPDATE of many rows that leaves
 * their keys alone does not hold up foreign keys' checks. So that a few deletes beside it do not either, those get entries.
 */
import type { Key } from '../keys/brand.ts'
import { isRowKey, LAST_KEY } from '../keys/map.ts'
import { STRENGTH_NUMBER } from '../mvcc/lock-modes.ts'
import { BULK_FROM, type Bulk, type LockOwner, type LockTable } from '../mvcc/locks.ts'
import { tableOf } from '../mvcc/own-moves.ts'
import type { WriteBuffer } from '../mvcc/write-buffer.ts'

export class BulkLocks implements Bulk {
  readonly owner: LockOwner
  readonly #writes: WriteBuffer
  readonly #table: LockTable
  #pending: Key | undefined
  /** By table, the strongest mode in which a row that was there has been locked; and the last of them. */
  readonly #modes = new Map<Key, number>()
  #last = { table: LAST_KEY, mode: 0 }
  #strongEntries = 0

  constructor(owner: LockOwner, writes: WriteBuffer, table: LockTable) {
    this.owner = owner
    this.#writes = writes
    this.#table = table
  }

  holds(key: Key): boolean {
    return key === this.#pending || this.#writes.has(key)
  }

  modeOf(key: Key): number {
    return (isRowKey(key) ? this.#modes.get(tableOf(key)) : undefined) ?? STRENGTH_NUMBER.update
  }

  get tablesWithKeysKept(): readonly Key[] {
    return [...this.#modes].filter(([, mode]) => mode < STRENGTH_NUMBER.update).map(([table]) => table)
  }

  /** Before a row is locked. False: the lock needs an entry, since it is stronger than its table's. */
  admits(key: Key, mode: number): boolean {
    if (mode < STRENGTH_NUMBER['no-key-update']) return true
    if ((mode <= this.#last.mode && key.startsWith(this.#last.table)) || !isRowKey(key)) return true
    const table = tableOf(key)
    const before = this.#modes.get(table) ?? 0
    if (mode < STRENGTH_NUMBER.update && before === 0 && this.#writes.has(key)) return true
    if (mode === STRENGTH_NUMBER.update && before < mode && this.#strongEntries++ < BULK_FROM) return false
    this.#last = { table, mode: Math.max(mode, before) }
    this.#modes.set(table, this.#last.mode)
    return true
  }

  /** True when the key is locked by having been written. */
  covers(key: Key): boolean {
    return this.#writes.has(key) && this.#table.isFree(this.owner, key)
  }

  /** True when the lock needs no entry. Share locks and contended keys go the ordinary way. */
  acquire(key: Key, mode: number): boolean {
    if (key === this.#pending) return this.#table.isFree(this.owner, key)
    if (mode < STRENGTH_NUMBER['no-key-update'] || !this.#table.isFree(this.owner, key)) return false
    this.enterPending()
    this.#pending = key
    this.#table.raiseBulkTop(key)
    return true
  }

  written(key: Key): void {
    if (key === this.#pending) this.#pending = undefined
    else this.#table.raiseBulkTop(key)
  }

  /** The pending key was not written after all: its lock gets an entry, unless it has got one because someone asked for it. */
  enterPending(): void {
    const key = this.#pending
    this.#pending = undefined
    if (key !== undefined && !this.#writes.has(key) && this.#table.heldBy(this.owner, key) === 0)
      this.#table.hold(this, key)
  }

  forgetPending(): void {
    this.#pending = undefined
  }
}
