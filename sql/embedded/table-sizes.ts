/**
 * About how many rows tables have, for the planner. A small table's are counted, whatever old versions lie between them:
 *
 *     up to SAMPLE_ROWS rows              counted
 *     made or analyzed by this process    counted then, and what was inserted and deleted since
 *     analyzed before                     counted then, times how the store has grown
 *     never analyzed                      bytes ÷ the width of the first rows, or of its columns when the table is large
 *
 * Of a table that has many rows and no statistics, the planner also gets a first look at each column it asks about (first-look.ts).
 * A figure stays until the table's bytes have changed by an eighth. The store counts old versions too, and files by whole blocks:
 * so a figure also ends with ANALYZE, and one of a small table when many rows have come or gone.
 *
 * For people (pg_stat_user_tables) they are counted, where that takes no long time, and followed from then on.
 */

import type { Oid } from '../../storage/keys/brand.ts'
import type { Kv } from '../../storage/kv/kv.ts'
import { isOutOfReach } from '../../storage/range/errors.ts'
import { relationSpan, rowSpan } from '../access/keys.ts'
import type { Catalog, ColumnRow, ColumnStatistics, RelationRow } from '../catalog/catalog.ts'
import type { Counters } from '../executor/counters.ts'
import type { CountedSizes } from '../session/shared.ts'
import { firstLook } from './first-look.ts'

const SAMPLE_ROWS = 1000
/** In a larger table old versions may lie before its first rows for longer than a plan should take. */
const LOOKED_THROUGH_BYTES = 16 << 20
/** With fewer rows a wrong guess costs little. In a larger table too many old versions may lie at its ends. */
const LOOKED_AT = { rowsMin: 2500, bytesMax: 256 << 20 }
const UNKNOWN_ROWS = 1000
const KNOWN_MAX = 10_000 // tables whose figures are kept
/** So many rows, and an eighth, may come or go before a small table is counted again. */
const UNNOTICED_ROWS = 50
/** A small table without bytes is counted again after so long: not all changes are counted here. */
const BLIND_MS = 1000

/** What tells that a table has changed. */
interface Signs {
  readonly bytes: number
  /** NaN: its rows are not counted here. */
  readonly counted: number
  readonly analyzedAt: number | undefined
  readonly atMs: number
}

interface Measured {
  /** All of them when `whole`, else those of the sample. */
  readonly rows: number
  readonly whole: boolean
  readonly rowBytes: number
}

/**
 * `isFollowed`: changes are counted here; a replica's rows come from elsewhere. `isSnapshot`: the rows are those that ANALYZE counted,
 * and a sample would have to be fetched.
 */
export function tableSizes(
  kv: Kv,
  catalogOf: () => Catalog,
  counters: Counters,
  isFollowed: boolean,
  isSnapshot: boolean,
): CountedSizes {
  /** By where the table lies: one that is emptied or rewritten lies elsewhere. */
  const known = new Map<number, Measured & Signs>()

  const measured = (catalog: Catalog, table: RelationRow, signs: Signs): Measured => {
    const before = known.get(table.storageId)
    if (before !== undefined && !isOutdated(before, signs)) return before
    const now = { ...measure(kv, catalog, table, signs.bytes), ...signs }
    if (known.size >= KNOWN_MAX) known.clear()
    known.set(table.storageId, now)
    return now
  }

  const rowsOf = (oid: Oid): number => {
    const catalog = catalogOf()
    const table = catalog.relation(oid)
    if (table?.virtual === true || table?.kind === 'S') return catalog.virtualSize(oid)
    if (table === undefined || table.storageId === 0) return UNKNOWN_ROWS
    const statistics = catalog.statistics(oid)
    if (isSnapshot && statistics !== undefined) return Math.max(1, statistics.rows)
    const bytes = kv.approximateBytes(relationSpan(catalog.databaseOid, table))
    const counted = counters.known(oid)?.rows ?? Number.NaN
    const signs = { bytes, counted, analyzedAt: statistics?.analyzedAt, atMs: performance.now() }
    const { rows, whole, rowBytes } = measured(catalog, table, signs)
    if (whole) return Math.max(1, rows)
    // Fewer than were just seen: they came uncounted.
    if (statistics === undefined || statistics.rows === 0 || statistics.bytes === 0)
      return isFollowed && counted >= rows ? counted : Math.max(rows, bytes / rowBytes, statistics?.rows ?? 0)
    if (!Number.isNaN(counted)) return Math.max(rows, counted)
    return Math.max(rows, statistics.rows * (bytes === 0 ? 1 : bytes / statistics.bytes))
  }

  const looks = new WeakMap<Measured, Map<ColumnRow, ColumnStatistics>>()
  const lookAt = (asked: RelationRow, number: number): ColumnStatistics | undefined => {
    const catalog = catalogOf()
    const table = catalog.relation(asked.oid)
    const column = table?.columns[number - 1]
    // The asking transaction may have changed the table.
    if (isSnapshot || table?.storageId !== asked.storageId || table.storageId === 0 || table.virtual) return undefined
    if (column === undefined || column.type !== asked.columns[number - 1]?.type || column.statisticsTarget === 0)
      return undefined
    const rows = rowsOf(table.oid)
    const size = known.get(table.storageId)
    if (size === undefined || rows < LOOKED_AT.rowsMin || size.bytes > LOOKED_AT.bytesMax) return undefined
    const seen = looks.get(size) ?? new Map<ColumnRow, ColumnStatistics>()
    looks.set(size, seen)
    if (!seen.has(column)) seen.set(column, firstLook(kv, catalog, table, column, rows))
    return seen.get(column)
  }

  return {
    rows: (oid) => ifInReach(() => rowsOf(oid)) ?? Math.max(UNKNOWN_ROWS, catalogOf().statistics(oid)?.rows ?? 0),
    firstLook: (table, number) => ifInReach(() => lookAt(table, number)),
    live: (oid) => {
      const counted = counters.relation(oid)
      const catalog = catalogOf()
      const table = catalog.relation(oid)
      if (table === undefined || table.storageId === 0) return 0
      if (isFollowed && !Number.isNaN(counted.rows)) return counted.rows
      const bytes = kv.approximateBytes(relationSpan(catalog.databaseOid, table))
      const { whole, rows } = measure(kv, catalog, table, bytes, Number.POSITIVE_INFINITY)
      if (!whole) return Math.round(rowsOf(oid))
      counted.rows = rows
      return rows
    },
  }
}

function isOutdated(before: Measured & Signs, now: Signs): boolean {
  if (Math.abs(now.bytes - before.bytes) > before.bytes / 8 || now.analyzedAt !== before.analyzedAt) return true
  if (!before.whole) return false
  if (Math.abs(now.counted - before.counted) > UNNOTICED_ROWS + before.rows / 8) return true
  return now.bytes === 0 && now.atMs - before.atMs > BLIND_MS
}

/** A guess does without a range that cannot be read: the statement may need none of its rows. */
function ifInReach<T>(look: () => T): T | undefined {
  try {
    return look()
  } catch (error) {
    if (isOutOfReach(error)) return undefined
    throw error
  }
}

/** Reads `rowsMax` rows at most. */
function measure(kv: Kv, catalog: Catalog, table: RelationRow, bytes: number, rowsMax = SAMPLE_ROWS): Measured {
  const span = rowSpan(catalog.databaseOid, table)
  const unknown = { rows: 1, whole: false, rowBytes: table.columns.length * 12 + 40 }
  if (bytes > LOOKED_THROUGH_BYTES) return unknown
  const txn = kv.begin({ isolation: 'read-committed', readOnly: true, pid: 0, lockTimeoutMs: () => 0 })
  try {
    txn.beginStatement()
    const scanner = txn.scan(span)
    let rows = 0
    let read = 0
    let whole = false
    while (rows < rowsMax && !whole) {
      const page = scanner.next(Math.min(SAMPLE_ROWS, rowsMax - rows))
      if (page === undefined) whole = true
      else {
        rows += page.count
        read += page.bytes
      }
    }
    scanner.close()
    return { rows, whole, rowBytes: rows === 0 ? unknown.rowBytes : read / rows }
  } finally {
    txn.rollback()
  }
}
