/**
 * Rows are checked one by one: is the key free, is the parent there, are there children? Where ranges lie on other nodes, each such
 * look would be a round trip. So the store is told beforehand what a batch will look at. That changes no answer, takes no lock, and
 * runs none of a user's functions; what cannot be told so is looked up by itself.
 */
import type { Key, Oid } from '../../../storage/keys/brand.ts'
import { type KeySpan, prefixSpan } from '../../../storage/keys/map.ts'
import { pointWriter } from '../../access/keys.ts'
import { indexLine } from '../../catalog/partitions/partitions.ts'
import type { Row } from '../../types/value.ts'
import type { Execution, RowBatch } from '../operator.ts'
import { keysIn } from '../scan/index-pages.ts'
import { CHILDREN_AT_FIRST, childSpans, parentPlace } from './foreign-checks.ts'
import { type ForeignKey, pick } from './foreign-key.ts'
import type { TableRun } from './modify-rows.ts'
import { type TableWriter, tableWriter } from './modify-table.ts'

/** A foreign key's look-up: of a child's parent by the child's values, or of a parent's children by its key. */
export interface LookUp {
  readonly of: 'parent' | 'children'
  readonly fk: ForeignKey
  readonly values: Row
}

/** Fewer gain nothing. */
const ROWS_MIN = 5
/** So many look-ups are told of at a time. */
const LOOK_UPS_AT_ONCE = 256

/** `arbiters`: of DO UPDATE, which reads the rows that have the same values in these indexes. */
export function expectNewRows(x: Execution, run: TableRun, rows: RowBatch, arbiters: readonly Oid[] = []): void {
  if (rows.length < ROWS_MIN || !x.txn.hasFarRows()) return
  const keys: Key[][] = []
  const entries: Key[] = []
  for (const [writer, own] of byTable(run, rows)) {
    const isGiven = (at: number): boolean => !writer.generated.some(({ position }) => position === at)
    const plain = writer.indexes.filter(({ meets, source, predicate }) => meets && !source && !predicate)
    for (const [place, index] of (writer.primary === undefined ? plain : [writer.primary, ...plain]).entries()) {
      if (!index.positions.every(isGiven)) continue
      const write = pointWriter(index.space)
      const written = own.flatMap((row) => write(pick(row, index.positions)) ?? [])
      keys[place] = [...(keys[place] ?? []), ...written]
      const isArbiter = indexLine(writer.env.catalog, index.relation.oid).some((oid) => arbiters.includes(oid))
      if (isArbiter && index !== writer.primary) entries.push(...written)
    }
  }
  for (const ofIndex of Object.values(keys)) x.txn.expect(ofIndex.map(prefixSpan))
  x.txn.expect(
    entries.flatMap((entry) => {
      const found = x.txn.getSeen(entry)
      return found === undefined ? [] : prefixSpan(found.buffer.latin1Slice(found.start, found.end) as Key)
    }),
  )
}

function byTable({ writer, router }: TableRun, rows: RowBatch): Iterable<readonly [TableWriter, readonly Row[]]> {
  if (router === undefined) return [[writer, rows]]
  // With a unique key, no level is partitioned by an expression.
  if (!writer.table.constraints.some(({ type }) => type === 'p' || type === 'u')) return []
  return Array.from(Map.groupBy(rows, (row) => router.look(row))).flatMap(([place, own]) =>
    place === undefined ? [] : [[tableWriter(place.table, writer.env), own.map((row) => place.inside(row))] as const],
  )
}

/** Before each of a list's checks. */
export function expectLookUps<T>(
  x: Execution,
  checks: readonly T[],
  at: number,
  lookUpOf: (check: T) => LookUp | undefined,
): void {
  if (at % LOOK_UPS_AT_ONCE !== 0 || checks.length - at < ROWS_MIN || !x.txn.hasFarRows()) return
  const coming = checks.slice(at, at + LOOK_UPS_AT_ONCE).flatMap((check) => lookUpOf(check) ?? [])
  const entries: KeySpan[] = []
  x.txn.expect(
    coming.flatMap(({ of, fk, values }) => {
      if (of === 'parent') return parentSpan(x, fk, values)
      // Each parent would be looked for in all partitions.
      const path = fk.childTable.partitioning === undefined ? fk.childPath : undefined
      const spans = path === undefined ? [] : childSpans(path, values)
      if (path?.clustered === false) entries.push(...spans)
      return spans
    }),
  )
  x.txn.expect(entries.flatMap((span) => firstRowsNamedIn(x, span)))
}

function parentSpan(x: Execution, fk: ForeignKey, values: Row): KeySpan[] {
  const path = fk.sameTypes && !values.includes(null) ? parentPlace(x, fk, values)?.path : undefined
  const key = path && pointWriter(path.space)(pick(values, path.order))
  return key === undefined ? [] : [prefixSpan(key)]
}

function firstRowsNamedIn({ txn }: Execution, span: KeySpan): KeySpan[] {
  const scanner = txn.scanNewest(span)
  try {
    const page = scanner.next(CHILDREN_AT_FIRST)
    return page === undefined ? [] : keysIn(page, txn).map(prefixSpan)
  } finally {
    scanner.close()
  }
}
