/**
 * Rows are checked one by one: is the key free, is the parent there, are there children? Where ranges lie on other nodes, each such
 * look would be a round trip. So the store is told beforehand what a batch will look at. That changes no answer, takes no lock, and
 * runs none of a user's functions; what cannot be told so is looked up by itself.
 */
import type { Key, Oid } from '../../../storage/keys/brand.ts'
import { type KeySpan, prefixSpan } from '../../../storage/keys/map.ts'
import { pointWriter } from '../../access/keys.ts'
import { indexLine, partitionsBelow } from '../../catalog/partitions/partitions.ts'
import type { Row } from '../../types/value.ts'
import type { Execution, MutableRow, RowBatch } from '../operator.ts'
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
const ROWS_MIN = 10
/** So many look-ups are told of at a time. */
const LOOK_UPS_AT_ONCE = 512

/** `arbiters`: of DO UPDATE, which reads the rows that have the same values in these indexes. */
export function expectNewRows(x: Execution, run: TableRun, rows: RowBatch, arbiters: readonly Oid[] = []): void {
  if (rows.length < ROWS_MIN || !x.txn.hasFarRows()) return
  const tableOf = tableFinder(run)
  const indexes = new Map<TableWriter, readonly UniqueIndex[]>()
  /** For the first index of each table, the second … */
  const keys: KeySpan[][] = []
  const entries: KeySpan[] = []
  for (const given of rows) {
    const [writer, row] = tableOf(given) ?? []
    if (writer === undefined) continue
    if (!indexes.has(writer)) indexes.set(writer, uniqueIndexes(writer, arbiters))
    for (const [place, index] of indexes.get(writer)!.entries()) {
      const key = index.keyOf(row!)
      if (key === undefined) continue
      keys[place] ??= []
      keys[place].push(prefixSpan(key))
      if (index.namesRow) entries.push(prefixSpan(key))
    }
  }
  expectNamed(x, entries)
  for (const ofIndex of Object.values(keys)) x.txn.expect(ofIndex)
}

interface UniqueIndex {
  keyOf(row: Row): Key | undefined
  /** The row that has the entry will be read too. */
  readonly namesRow: boolean
}

function uniqueIndexes({ primary, indexes, generated, env }: TableWriter, arbiters: readonly Oid[]): UniqueIndex[] {
  const plain = indexes.filter(({ meets, source, predicate }) => meets && !source && !predicate)
  return (primary === undefined ? plain : [primary, ...plain])
    .filter(({ positions }) => !generated.some(({ position }) => positions.includes(position)))
    .map((index) => {
      const write = pointWriter(index.space)
      const isArbiter = indexLine(env.catalog, index.relation.oid).some((oid) => arbiters.includes(oid))
      return { keyOf: (row) => write(pick(row, index.positions)), namesRow: isArbiter && index !== primary }
    })
}

/** The table that a row will go to, and the row as that has it. */
function tableFinder({ writer, router }: TableRun): (row: MutableRow) => readonly [TableWriter, Row] | undefined {
  if (router === undefined) return (row) => [writer, row]
  const isComputed = [writer.table, ...partitionsBelow(writer.env.catalog, writer.table)].some(({ partitioning }) =>
    partitioning?.keys.some(({ expression }) => expression !== undefined),
  )
  return (row) => {
    const place = isComputed ? undefined : router.look(row)
    return place && [tableWriter(place.table, writer.env), place.inside(row)]
  }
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
  for (const fk of new Set(coming.map((each) => each.fk))) {
    const own = coming.filter((each) => each.fk === fk)
    x.txn.expect(own.flatMap(({ of, values }) => (of === 'parent' ? parentSpan(x, fk, values) : [])))
    const parents = own.filter(({ of }) => of === 'children')
    // Each parent would be looked for in all partitions.
    const path = parents.length > 0 && fk.childTable.partitioning === undefined ? fk.childPath : undefined
    if (path === undefined) continue
    const spans = parents.flatMap(({ values }) => childSpans(path, values))
    if (!path.clustered) expectNamed(x, spans)
    x.txn.expect(spans)
  }
}

function parentSpan(x: Execution, fk: ForeignKey, values: Row): KeySpan[] {
  const path = fk.sameTypes && !values.includes(null) ? parentPlace(x, fk, values)?.path : undefined
  const key = path && pointWriter(path.space)(pick(values, path.order))
  return key === undefined ? [] : [prefixSpan(key)]
}

/** The rows behind entries. These are read now, so whoever reads them again has to expect them again. */
function expectNamed(x: Execution, entries: readonly KeySpan[]): void {
  x.txn.expect(entries)
  x.txn.expect(entries.flatMap((span) => firstRowsNamedIn(x, span)))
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
