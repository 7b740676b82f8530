/**
 * How a database's rows have changed between two moments, for a copy on another server (`alopex-cluster migrate`). A stretch holds
 * whole transactions, and tells of each row once: as it was at the stretch's beginning, and as it is at its end.
 *
 *     select alopex_changes_hold('7f3c…')         the moment of this snapshot; all that comes later is kept for that name
 *     select * from alopex_changes('7f3c…', 17)   a piece of the stretch after 17; the last one ends with the next moment to ask for
 *
 * A table that was emptied, or written anew, is told as `truncate` before its rows. In a transaction that keeps its snapshot no
 * stretch goes beyond that: the copy can then be compared with what the transaction reads.
 */
import { type Key, type Oid, type Timestamp, timestamp } from '../../storage/keys/brand.ts'
import { catalogKey, catalogSpan, databaseSpan, PRIMARY_INDEX, readVarint } from '../../storage/keys/map.ts'
import type { ChangeReader, Span } from '../../storage/kv/kv.ts'
import { layoutOf, wholeRowReader } from '../access/row.ts'
import type { RelationRow } from '../catalog/catalog.ts'
import { CLASS_OF } from '../catalog/classes.ts'
import { decodeDescriptor } from '../catalog/store/codec.ts'
import { sqlError } from '../types/error.ts'
import type { Backend } from './backend.ts'

/** `old`, `new`: JSON arrays of the columns' texts, without generated columns. `definition`: something in the catalog has changed. */
export type RowChange = readonly [
  kind: 'row' | 'truncate' | 'definition' | 'end',
  relation: Oid | null,
  old: string | null,
  now: string | null,
  upTo: number | null,
]

const open = new WeakMap<Backend, RowChanges>()

/** Throws 55000 when some of it is not kept any more. */
export async function nextChanges(session: Backend, name: string, after: number, waitMs: number): Promise<RowChange[]> {
  if (open.get(session)?.goesOn(name, after) !== true) {
    if (!open.has(session)) session.onEnd.push(() => leave(session))
    leave(session)
    const reader = await session.server.kv.readChanges(name, timestamp(after))
    if (reader === undefined) throw sqlError('55000', 'changes since then are no longer there')
    open.set(session, new RowChanges(session, name, reader))
  }
  try {
    return await open.get(session)!.next(waitMs)
  } catch (error) {
    leave(session)
    throw error
  }
}

function leave(session: Backend): void {
  open.get(session)?.reader.close()
  open.delete(session)
}

const isIn = (key: Key, { from, to }: Span): boolean => key >= from && key < to
const hasRows = (row: RelationRow | undefined): row is RelationRow => row?.kind === 'r' && row.persistence !== 't'

class RowChanges {
  readonly reader: ChangeReader
  readonly #session: Backend
  readonly #name: string
  /** By their storage, as they are defined at the moment that the reader has come to. */
  readonly #tables = new Map<number, RelationRow>()

  constructor(session: Backend, name: string, reader: ChangeReader) {
    this.reader = reader
    this.#session = session
    this.#name = name
    for (const { oid } of session.catalog.ownAll('relation')) {
      const then = this.#relationAt(catalogKey(session.databaseOid, CLASS_OF.relation, oid), reader.after)
      if (hasRows(then)) this.#tables.set(then.storageId, then)
    }
  }

  goesOn(name: string, after: number): boolean {
    return this.#name === name && this.reader.after === after && this.reader.isHeld
  }

  async next(waitMs: number): Promise<RowChange[]> {
    const { databaseOid, transaction } = this.#session
    const { after } = this.reader
    const until = transaction.isolation === 'read-committed' ? undefined : transaction.ensure().snapshot
    const { keys, upTo, isLast } = await this.reader.nextKeys(waitMs, until)
    const [catalog, relations] = [catalogSpan(databaseOid), catalogSpan(databaseOid, CLASS_OF.relation)]
    const rows = databaseSpan(databaseOid)
    const changes: RowChange[] = []
    // The catalog's keys come before those of the rows.
    for (const key of keys) {
      if (isIn(key, relations)) changes.push(...this.#redefined(key, after, upTo))
      else if (isIn(key, catalog)) changes.push(['definition', null, null, null, null])
      else if (isIn(key, rows)) changes.push(...this.#changed(key, rows.from.length, after, upTo))
    }
    if (isLast) changes.push(['end', null, null, null, upTo])
    return changes
  }

  #relationAt(key: Key, at: Timestamp): RelationRow | undefined {
    const value = this.reader.valueAt(key, at)
    return value && (decodeDescriptor(value) as RelationRow)
  }

  *#redefined(key: Key, after: Timestamp, upTo: Timestamp): Iterable<RowChange> {
    const [old, now] = [this.#relationAt(key, after), this.#relationAt(key, upTo)]
    if (((now ?? old)?.persistence ?? 't') === 't') return
    yield ['definition', null, null, null, null]
    if (hasRows(old)) this.#tables.delete(old.storageId)
    if (!hasRows(now)) return
    this.#tables.set(now.storageId, now)
    if (old?.storageId !== now.storageId) yield ['truncate', now.oid, null, null, null]
  }

  *#changed(key: Key, storageAt: number, after: Timestamp, upTo: Timestamp): Iterable<RowChange> {
    const [storage, indexAt] = readVarint(key, storageAt)!
    const table = this.#tables.get(storage)
    if (table === undefined || readVarint(key, indexAt)?.[0] !== PRIMARY_INDEX) return
    const old = this.#textOf(table, this.reader.valueAt(key, after))
    const now = this.#textOf(table, this.reader.valueAt(key, upTo))
    if (old !== now) yield ['row', table.oid, old, now, null]
  }

  #textOf(table: RelationRow, value: Buffer | undefined): string | null {
    if (value === undefined) return null
    const { catalog, typeContext } = this.#session
    const row = wholeRowReader(layoutOf(table, catalog))(value, 0)
    const cells = table.columns
      .filter(({ dropped }) => !dropped)
      .flatMap(({ type, generated }, place) => {
        const cell = row[place] ?? null
        return generated === undefined ? [cell === null ? null : catalog.type(type).output(cell, typeContext)] : []
      })
    return JSON.stringify(cells)
  }
}
