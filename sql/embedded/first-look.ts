/**
 * Statistics of a column that ANALYZE has not seen, from the rows at both ends of its table: a few milliseconds, when a plan first
 * asks. Where values follow the rows' order, the ends say nothing of how common they are, but they are the least and the greatest.
 */
import { type Kv, PAGE_HEADER_BYTES } from '../../storage/kv/kv.ts'
import { rowSpan } from '../access/keys.ts'
import { layoutOf, rowReader } from '../access/row.ts'
import type { Catalog, ColumnRow, ColumnStatistics, RelationRow } from '../catalog/catalog.ts'
import { columnStatistics, measuredType } from '../ddl/analyze.ts'
import { withInterludes } from '../types/deadline.ts'
import type { Value } from '../types/value.ts'

/** Of each end, at most. */
const END_ROWS = 1000
const END_BYTES = 256 << 10
const PAGE_ROWS = 50
/** From this correlation on, values follow the rows' order. */
const IN_ORDER = 0.9
/** So few values are in order by chance, or because most rows have the same. */
const FEW_VALUES = 10

/** `rows`: how many the table has, about. */
export function firstLook(
  kv: Kv,
  catalog: Catalog,
  table: RelationRow,
  column: ColumnRow,
  rows: number,
): ColumnStatistics {
  const type = measuredType(catalog, column.type)
  const values = [false, true].flatMap((reverse) => valuesAtEnd(kv, catalog, table, column, reverse))
  // Nobody else is served in the middle of this.
  const seen = withInterludes(() => columnStatistics(column, type, values, Math.max(rows, values.length)), false)
  const present = values.filter((value) => value !== null)
  const changes = present.filter((value, i) => i === 0 || type.compare?.(present[i - 1]!, value) !== 0).length
  if (Math.abs(seen.correlation) < IN_ORDER || (seen.distinct > 0 && seen.distinct <= FEW_VALUES)) return seen
  const ends = [present[0]!, present.at(-1)!].sort(type.compare)
  return { ...seen, distinct: -changes / values.length, commonValues: [], commonFrequencies: [], histogram: ends }
}

/** In the table's order. */
function valuesAtEnd(kv: Kv, catalog: Catalog, table: RelationRow, column: ColumnRow, reverse: boolean): Value[] {
  const read = rowReader(layoutOf(table, catalog), [column.number], table.oid)
  const txn = kv.begin({ isolation: 'read-committed', readOnly: true, pid: 0, lockTimeoutMs: () => 0 })
  const values: Value[] = []
  try {
    txn.beginStatement()
    const scanner = txn.scan(rowSpan(catalog.databaseOid, table), { reverse })
    for (let bytes = 0; values.length < END_ROWS && bytes < END_BYTES;) {
      const page = scanner.next(PAGE_ROWS)
      if (page === undefined) break
      for (let o = 0; o < page.bytes;) {
        const at = o + PAGE_HEADER_BYTES + page.buffer.readUInt32LE(o)
        values.push(read(page.buffer, at)[0]!)
        o = at + page.buffer.readUInt32LE(o + 4)
      }
      bytes += page.bytes
    }
    scanner.close()
  } finally {
    txn.rollback()
  }
  return reverse ? values.reverse() : values
}
