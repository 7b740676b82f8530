/** Which rows lie in a range of an index, for those who read them later: vector searches with a filter, and the alternatives of an OR. */

import type { Key } from '../../../storage/keys/brand.ts'
import { PAGE_HEADER_BYTES, type Page } from '../../../storage/kv/kv.ts'
import { type BoundValues, equalPrefixes, rangeSpan } from '../../access/keys.ts'
import { viewOf } from '../../access/row.ts'
import { RowList } from '../../vector/row-list.ts'
import type { CompileEnv } from '../env.ts'
import { BATCH_ROWS, type Execution, type Pause, SLICE_OVER } from '../operator.ts'
import { isOfValue } from './bound-value.ts'
import { boundsOf, type IndexScan, indexOf } from './index-bounds.ts'
import { keysIn } from './index-pages.ts'
import type { Searching } from './term-search.ts'

/** The keys of the rows that an index scan's bounds name; the rows themselves are not read, where the index is not theirs. */
export function compileKeys(
  plan: IndexScan,
  env: CompileEnv,
): (x: Execution, rows: RowList, values?: BoundValues) => Generator<Pause, void, undefined> {
  const index = indexOf(plan, env)
  const bounds = boundsOf(plan, env)
  return function* keys(x, rows, values = bounds(x)) {
    for (const prefix of equalPrefixes(index, plan.bounds, values)) {
      const span = rangeSpan(index, prefix, plan.bounds, values)
      if (span === undefined) continue
      const scanner = x.txn.scan(span)
      try {
        for (let page = scanner.next(BATCH_ROWS); page !== undefined; page = scanner.next(BATCH_ROWS)) {
          if (index.clustered) addKeysOf(page, rows)
          else if (x.txn.hasBeneath)
            for (const key of keysIn(page, x.txn)) rows.add(Buffer.from(key, 'latin1'), 0, key.length)
          else addKeysIn(page, rows)
          if (x.sliceOver()) yield SLICE_OVER
        }
      } finally {
        scanner.close()
      }
    }
  }
}

/** With more rows in one range of an index, the whole table is read instead. */
const PROPOSED_MAX = 100_000

/** The rows in the range that one alternative of an OR names, without the table's prefix. */
export function compileProposal(scan: IndexScan, prefix: Key, env: CompileEnv): (x: Execution) => Searching<string> {
  const [bounds, keysOf] = [boundsOf(scan, env), compileKeys(scan, env)]
  return function* (x) {
    let values: BoundValues
    try {
      values = bounds(x)
    } catch (error) {
      // In `$1 <> 0 AND a = 10 / $1` no row gets so far. If one does, the filter fails as this has.
      if (isOfValue(error)) return undefined
      throw error
    }
    const counted = x.counters.relation(scan.index)
    counted.scans++
    const rows = new RowList()
    for (const _ of keysOf(x, rows, values)) {
      if (rows.count > PROPOSED_MAX) break
      yield 0
    }
    counted.rowsRead += rows.count
    const keys = rows.count > PROPOSED_MAX ? undefined : rows.keys().map((key) => key.slice(prefix.length))
    rows.release()
    return keys?.sort()
  }
}

/** Adds the keys of rows. */
function addKeysOf({ buffer, bytes }: Page, rows: RowList): void {
  const view = viewOf(buffer)
  for (let o = 0; o < bytes;) {
    const at = o + PAGE_HEADER_BYTES + view.getUint32(o, true)
    rows.add(buffer, o + PAGE_HEADER_BYTES, at)
    o = at + view.getUint32(o + 4, true)
  }
}

/** Adds the row keys that index entries have as their values. */
function addKeysIn({ buffer, bytes }: Page, rows: RowList): void {
  const view = viewOf(buffer)
  for (let o = 0; o < bytes;) {
    const at = o + PAGE_HEADER_BYTES + view.getUint32(o, true)
    o = at + view.getUint32(o + 4, true)
    rows.add(buffer, at, o)
  }
}
