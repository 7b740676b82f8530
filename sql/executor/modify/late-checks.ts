/** Unique and exclusion constraints that are deferrable: they are checked at the end of the statement, or of the transaction. */

import type { Key } from '../../../storage/keys/brand.ts'
import { prefixSpan } from '../../../storage/keys/map.ts'
import { sqlError } from '../../types/error.ts'
import type { Row } from '../../types/value.ts'
import { type Execution, Pause, SLICE_OVER } from '../operator.ts'
import { ExclusionRun } from './exclusion.ts'
import { entriesIn, type Waits } from './foreign-checks.ts'
import { IndexRun, outlastAny } from './modify-rows.ts'
import type { IndexWriter, TableWriter } from './modify-table.ts'
import { keyDetail, tableFields } from './violations.ts'

export function* uniqueCheck(
  x: Execution,
  table: TableWriter,
  index: IndexWriter,
  bare: Key,
  values: Row,
): Waits<void> {
  const { txn } = x
  if (passedValues(x).has(bare)) return
  if (txn.lock(bare, 'update', 'skip') === false) {
    // A value that the transaction has given up again is not waited for: others may use the same placeholder.
    if (!Array.from(entriesIn(x, prefixSpan(bare))).some((row) => txn.hasWritten(row))) {
      passedValues(x).add(bare)
      return
    }
    const mine = txn.lock(bare, 'update', 'wait')
    if (mine instanceof Promise) yield new Pause(mine)
  }
  for (;;) {
    if (x.sliceOver()) yield SLICE_OVER
    const rows = Array.from(entriesIn(x, prefixSpan(bare)))
    if (rows.length < 2) {
      passedValues(x).add(bare)
      return
    }
    // Whoever changes one of them may yet take its entry away.
    const waiting = outlastAny(txn, rows)
    if (waiting === undefined) break
    yield new Pause(waiting)
  }
  throw sqlError('23505', `duplicate key value violates unique constraint "${index.relation.name}"`, {
    detail: keyDetail(x.catalog, index.relation, values, x.context, 'already exists'),
    ...tableFields(x.catalog, table.table),
    constraint: index.relation.name,
  })
}

const PASSED = Symbol('values found unique')
const PASSED_MAX = 10_000

/**
 * Values that have passed since the transaction last wrote; those it still has are locked. Where many rows have shared a
 * placeholder, each has left a check of it, and each check would step over the deleted entries of all.
 */
function passedValues({ kept, txn: { written } }: Execution): Set<Key> {
  let passed = kept.get(PASSED) as { readonly written: number; readonly values: Set<Key> } | undefined
  if (passed?.written !== written || passed.values.size > PASSED_MAX)
    kept.set(PASSED, (passed = { written, values: new Set() }))
  return passed.values
}

/** Whether no other row has the value, and any that comes to have it must wait for this transaction. */
export const isAlone = (x: Execution, bare: Key): boolean =>
  x.txn.lock(bare, 'update', 'skip') === undefined && Array.from(entriesIn(x, prefixSpan(bare))).length < 2

/** Asks of the row as it is by then. */
export function* exclusionCheck(x: Execution, table: TableWriter, index: IndexWriter, key: Key): Waits<void> {
  const exclusion = new ExclusionRun(table, new IndexRun(index, table.prefix.length, x), x)
  for (;;) {
    const found = x.txn.getNewest(key)
    if (found === undefined) return
    const row = table.read(found.buffer, found.start)
    const opponent = exclusion.find(row, key)
    if (opponent === undefined) return
    yield new Pause(exclusion.meet(opponent, row))
  }
}
