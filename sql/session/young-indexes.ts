/**
 * Indexes that were filled after some snapshot that is still in use: their entries are of the commit that filled them, so that an
 * older snapshot sees none of them. Plans of such a snapshot do without the index, as PostgreSQL's do (pg_index.indcheckxmin).
 *
 *     snapshot 5 …        CREATE INDEX commits at 9        snapshot 5 asks again: the table is read
 *
 * In the same way a snapshot keeps a partition whose concurrent detach began after it.
 *
 * Rows that were moved where PostgreSQL leaves them (a new primary key) are all of the commit that moved them. An older snapshot would
 * find the table empty: it gets 40001 instead. After other rewrites only a statement's own snapshot does, under which a STABLE function
 * has waited for the table, and COPY of a table.
 */
import type { Timestamp } from '../../storage/keys/brand.ts'
import type { Kv } from '../../storage/kv/kv.ts'
import type { RelationRow } from '../catalog/catalog.ts'
import type { CatalogView, Unseen } from '../catalog/store/view.ts'
import { type SqlError, sqlError } from '../types/error.ts'

export const movedSince = ({ name }: RelationRow): SqlError =>
  sqlError('40001', `could not serialize access due to concurrent rewrite of "${name}"`, {
    detail: 'Its rows were written anew after the snapshot was taken.',
    hint: 'The transaction might succeed if retried.',
  })

/** Whose older snapshots. */
type Refused = 'all' | 'statements'

export class YoungIndexes {
  /** The commit that brought each. */
  readonly #filled = new Map<Unseen, Timestamp>()
  readonly #moved = new Map<number, { readonly at: Timestamp; readonly refused: Refused }>()

  /** `oldest`: no snapshot in use is older. */
  filled(what: Unseen, at: Timestamp, oldest: Timestamp): void {
    for (const [each, when] of this.#filled) if (when <= oldest) this.#filled.delete(each)
    if (at > oldest) this.#filled.set(what, at)
  }

  moved(storageId: number, at: Timestamp, refused: Refused): void {
    this.#moved.set(storageId, { at, refused })
  }

  /** Whether some snapshot in use may be older than a move. */
  hasMoved(kv: Pick<Kv, 'watermark'>): boolean {
    if (this.#moved.size === 0) return false
    const oldest = kv.watermark()
    for (const [storageId, { at }] of this.#moved) if (at <= oldest) this.#moved.delete(storageId)
    return this.#moved.size > 0
  }

  refuseMoved(table: RelationRow, snapshot: Timestamp, isOfStatement: boolean): void {
    const move = this.#moved.get(table.storageId)
    if (move !== undefined && move.at > snapshot && (isOfStatement || move.refused === 'all')) throw movedSince(table)
  }

  /** What came after a snapshot; undefined: nothing. */
  since(snapshot: Timestamp): ReadonlySet<Unseen> | undefined {
    let young: Set<Unseen> | undefined
    for (const [what, at] of this.#filled) if (at > snapshot) (young ??= new Set()).add(what)
    return young
  }
}

/** One session's catalog at its transaction's snapshot, kept while nothing changes. */
export class CatalogAtSnapshot {
  /** Filled by the transaction itself. */
  #own: readonly Unseen[] = []
  /** Being filled, or waiting for their turn. */
  #unfilled: readonly number[] = []
  /** All that it has filled, and how far it had written before each. */
  #filled: { readonly storageId: number; readonly written: number }[] = []
  /** So many of them are not hidden in `#view`. */
  #seen = 0
  #version: number | undefined
  #snapshot: Timestamp | undefined
  #view: CatalogView | undefined

  /** `hiddenFrom`: the reader does not see the transaction's writes from there on. */
  of(newest: CatalogView, snapshot: Timestamp, indexes: YoungIndexes, hiddenFrom = Infinity): CatalogView {
    const young = indexes.since(snapshot)
    let seen = this.#filled.length
    while (seen > 0 && this.#filled[seen - 1]!.written >= hiddenFrom) seen--
    if (young === undefined && this.#own.length === 0 && !this.isFilling && seen === this.#filled.length) return newest
    // One that is filled later comes with a newer catalog.
    if (this.#version !== newest.version || this.#snapshot !== snapshot || this.#seen !== seen) {
      const hidden = this.#filled.slice(seen).map(({ storageId }) => storageId)
      this.#seen = seen
      this.#version = newest.version
      this.#snapshot = snapshot
      this.#view = newest.without(new Set([...(young ?? []), ...this.#own, ...this.#unfilled, ...hidden]))
    }
    return this.#view!
  }

  get isFilling(): boolean {
    return this.#unfilled.length > 0
  }

  async whileFilling<T>(storageIds: readonly number[], work: () => T | Promise<T>): Promise<T> {
    const added = storageIds.filter((each) => !this.#unfilled.includes(each))
    this.#unfilled = [...this.#unfilled, ...added]
    this.#version = undefined
    try {
      return await work()
    } finally {
      this.#unfilled = this.#unfilled.filter((each) => !added.includes(each))
      this.#version = undefined
    }
  }

  filledFrom(storageId: number, written: number): void {
    this.#filled.push({ storageId, written })
    this.#version = undefined
  }

  leaveUnread(storageId: number): void {
    this.#own = [...this.#own, storageId]
    this.#version = undefined
  }

  /** A transaction with DDL has ended. */
  forget(): void {
    this.#own = []
    this.#filled = []
    this.#version = this.#view = undefined
  }
}
