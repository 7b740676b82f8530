/**
 * Filling new storage: rows and entries are written in key order, which is what both the transaction's buffer and the store
 * take fastest. They are gathered in runs, short ones while they come in order.
 *
 *     add(key, value) … → run full → sort → put …          the storage is new: nothing is locked
 */
import type { Key, Oid } from '../../storage/keys/brand.ts'
import type { Kv, Txn } from '../../storage/kv/kv.ts'
import type { RelationRow } from '../catalog/catalog.ts'
import { EntryRun } from './entry-run.ts'
import { relationSpan } from './keys.ts'

/** With what sorts them, about 100 MB in memory. */
const RUN_BYTES = 64 << 20
const ASCENDING_RUN_BYTES = 4 << 20
/** Entries that are written in one stretch. */
const STRETCH = 1024

export class SortedRuns {
  readonly #txn: Txn
  readonly #unique: boolean
  readonly #duplicate: (key: Key) => Error
  readonly #run = new EntryRun()

  /** `duplicate`: the error for two equal keys; for keys that cannot be equal, `unique` is false. */
  constructor(txn: Txn, unique: boolean, duplicate: (key: Key) => Error) {
    this.#txn = txn
    this.#unique = unique
    this.#duplicate = duplicate
  }

  /** Of `key` the first `keyBytes`, of `value` [start, end), which is never empty. Both are copied. */
  add(key: Key | Buffer, keyBytes: number, value: Buffer, start = 0, end = value.length): void {
    this.#run.add(key, keyBytes, value, start, end)
  }

  /** A run is complete: it is time to write it. */
  get full(): boolean {
    return this.#run.bytes >= (this.#run.isAscending ? ASCENDING_RUN_BYTES : RUN_BYTES)
  }

  /** Writes what was gathered; also to be called at the end. Yields between stretches of work, for others to have their turn. */
  *flush(): Generator<void, void, undefined> {
    const run = this.#run
    yield* run.sort()
    for (let from = 0; from < run.count; from += STRETCH) {
      this.#write(from, Math.min(run.count, from + STRETCH))
      yield
    }
    run.clear()
  }

  #write(from: number, to: number): void {
    const run = this.#run
    // Read beforehand, so that the processor fetches many of the scattered entries at once.
    for (let i = from; i < to; i++) lengths[i - from] = run.keyBytes(i)
    for (let i = from; i < to; i++) {
      const start = run.keyStart(i)
      const keyBytes = lengths[i - from]!
      const isNew = this.#txn.putBytes(run.buffer, start, keyBytes, run.valueBytes(i))
      if (!isNew && this.#unique) throw this.#duplicate(run.buffer.latin1Slice(start, start + keyBytes) as Key)
    }
  }
}

const lengths = new Int32Array(STRETCH)

/** DROP, TRUNCATE, a rewrite: everything under the relation's storage id goes once no snapshot sees it. */
export function removeStorage(kv: Kv, txn: Txn, database: Oid, relation: RelationRow): void {
  if (relation.storageId !== 0) kv.scheduleRemoval(txn, relationSpan(database, relation))
}
