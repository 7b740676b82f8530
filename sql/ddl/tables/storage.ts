/**
 * Where rows lie, as statements change it: filling an index, moving a table's rows to new storage, emptying a table. New
 * storage ids are written by this transaction alone; the old ones are taken away once no snapshot sees them.
 */

import type { Oid } from '../../../storage/keys/brand.ts'
import { sequenceKey } from '../../../storage/keys/map.ts'
import { KvError } from '../../../storage/range/errors.ts'
import { removeStorage as scheduleRemoval } from '../../access/index-build.ts'
import { entryPrefix, relationSpan, rowSpan } from '../../access/keys.ts'
import { countFromStart } from '../../access/row-numbers.ts'
import { isVectorIndex } from '../../access/vector-spec.ts'
import type { ColumnRow, RelationRow } from '../../catalog/catalog.ts'
import { compileEnv } from '../../executor/executor.ts'
import { buildIndex, rewriteTable as moveRows } from '../../executor/modify/modify-index.ts'
import { ERRORS_OF_VALUES } from '../../executor/modify/modify-rows.ts'
import type { MutableRow, Pause } from '../../executor/operator.ts'
import { asOwner } from '../../routines/rights.ts'
import { type Progress, reporting } from '../../session/statistics/progress.ts'
import { SqlError, sqlError } from '../../types/error.ts'
import type { Row } from '../../types/value.ts'
import { current, type Ddl, isUpgraded, update } from '../context.ts'
import { indexProgress } from '../indexes/index-progress.ts'
import { checkVectorKeys, isVectorMethod, noticeOfLittleData } from '../indexes/index-vector.ts'
import { buildGraph } from '../indexes/vector-build.ts'
import { drivePauses } from '../query.ts'

const BTREE = 403
/** Of the phases of a btree's build. */
const SCANNING = 2

/** Entries for the rows that are there. 23505 when a unique index cannot be. */
export async function fillIndex(ddl: Ddl, table: RelationRow, index: RelationRow): Promise<void> {
  const { method } = index.index!
  const { kv, server, hooks } = ddl.session
  hooks.ended.push((committed) => {
    if (committed) server.young.filled(index.storageId, kv.now(), kv.watermark())
  })
  ddl.session.transaction.noteFilled(table, index)
  const vector = { keys: index.index!.keys, options: index.options }
  if (isVectorMethod(method)) checkVectorKeys(ddl, vector, method)
  const done = { rows: 0 }
  const total = Math.round(ddl.session.sizes.rows(table.oid))
  const progress: Progress = {
    command: 'CREATE INDEX',
    relation: table.oid,
    parameters: () => ({ ...indexProgress(ddl, index.oid, BTREE), 11: SCANNING, 12: total, 13: done.rows }),
  }
  const build = () =>
    asOwner(ddl.session, table.owner, () =>
      reporting(ddl.session, progress, () =>
        drivePauses(
          ddl,
          buildIndex(execution(ddl), compileEnv(ddl.editor, 'often'), table, index, done, isUpgraded(ddl)),
        ),
      ),
    )
  const rows = await ddl.session.transaction.withoutIndexes([index], build).catch((error: unknown) => {
    throw error instanceof KvError && error.reason.kind === 'too-large' ? entriesTooLarge(index) : error
  })
  if (method === 'ivfflat') noticeOfLittleData(ddl, rows, vector)
  if (isVectorMethod(method)) await buildGraph(ddl, table, index)
}

const entriesTooLarge = ({ name }: RelationRow): SqlError =>
  sqlError('53200', 'out of memory', {
    detail: `The entries of index "${name}" are more than one transaction may hold.`,
    hint: 'CREATE INDEX CONCURRENTLY and REINDEX CONCURRENTLY write them in several transactions.',
  })

/** REINDEX: the index under a new storage id. A clustered one is the table itself and has nothing to build. */
export async function refillIndex(ddl: Ddl, index: RelationRow): Promise<void> {
  if (index.index!.clustered) return
  removeStorage(ddl, index)
  // That of a partitioned table is valid by its parts.
  const valid = index.index!.valid || current(ddl, index.index!.table).partitioning === undefined
  const next = update(ddl, { ...index, storageId: ddl.editor.nextStorageId(), index: { ...index.index!, valid } })
  await fillIndex(ddl, current(ddl, index.index!.table), next)
}

/** After a change of what their entries are made of. If the rows lie under one of them, these move. */
export async function refillIndexes(ddl: Ddl, tableOid: Oid, indexes: readonly Oid[]): Promise<void> {
  const table = current(ddl, tableOid)
  if (indexes.some((each) => current(ddl, each).index!.clustered)) await reorderTable(ddl, table, table)
  else await fillInTurn(ddl, indexes, (index) => refillIndex(ddl, index))
}

/** For indexes whose entries are all missing or stale: none is read before its turn. */
export async function fillInTurn(
  ddl: Ddl,
  indexes: readonly Oid[],
  fill: (index: RelationRow) => void | Promise<void>,
): Promise<void> {
  for (const [at, each] of indexes.entries()) {
    const later = indexes.slice(at + 1).map((index) => current(ddl, index))
    await ddl.session.transaction.withoutIndexes(later, () => fill(current(ddl, each)))
  }
}

const execution = (ddl: Ddl) => ddl.session.runner.newExecution(ddl.session.transaction.ensure(), 0, [])

/**
 * Every row of `before` written again as `after` has it (columns, clustered key), and the indexes made anew. `convert`
 * makes a row of after's live columns from one of before's; without it they are the same columns. The functions that it calls see
 * the old rows, under the catalog without the changes from the mark `since` on.
 */
export async function rewriteTable(
  ddl: Ddl,
  before: RelationRow,
  after: RelationRow,
  convert?: (old: Row) => MutableRow,
  since = ddl.editor.mark(),
  refill = refillIndex,
): Promise<RelationRow> {
  const columns = after.columns.map(({ missing: _, ...column }) => column)
  const next = withNewStorage(ddl, { ...after, columns })
  // Constraints are checked by who asks for the rewrite, in its words. Of generated columns only a new one is computed.
  const asStored = ({ generated: _, ...column }: ColumnRow): ColumnRow => column
  const bare = (row: RelationRow): RelationRow => ({
    ...row,
    columns: row.columns.map((column, i) => (i < before.columns.length ? asStored(column) : column)),
    constraints: [],
  })
  const moved: Generator<Pause, unknown, undefined> = moveRows(
    execution(ddl),
    compileEnv(ddl.editor, 'often'),
    { ...bare(before), indexes: [] },
    bare(next),
    convert,
  )
  await ddl.session.transaction.withoutChanges(since, () => drivePauses(ddl, moved))
  removeStorage(ddl, before)
  ddl.session.hooks.ended.push((committed) => {
    if (committed) ddl.session.server.young.moved(next.storageId, ddl.session.kv.now(), 'statements')
  })
  await fillInTurn(ddl, next.indexes, (index) => refill(ddl, index))
  return current(ddl, after.oid)
}

/** The same for what leaves rows where they are in PostgreSQL, so that programs expect older snapshots to see them. */
export async function reorderTable(
  ...[ddl, before, wanted, convert, since]: Parameters<typeof rewriteTable>
): Promise<void> {
  const after = await rewriteTable(ddl, before, wanted, convert, since, refillIfFitting)
  refuseOlderReaders(ddl, after)
  ddl.session.transaction.noteReordered(before, after)
}

/** An invalid index that the rows do not fit stays invalid, and without entries: PostgreSQL would not have touched it. */
async function refillIfFitting(ddl: Ddl, index: RelationRow): Promise<void> {
  try {
    await refillIndex(ddl, index)
  } catch (error) {
    if (index.index!.valid || !(error instanceof SqlError && ERRORS_OF_VALUES.test(error.code))) throw error
    removeStorage(ddl, current(ddl, index.oid))
    update(ddl, { ...index, storageId: ddl.editor.nextStorageId() })
  }
}

/** See session/young-indexes.ts. */
export function refuseOlderReaders({ session }: Ddl, { storageId }: RelationRow): void {
  session.transaction.noteMoved(storageId)
  session.hooks.ended.push((committed) => {
    if (committed) session.server.young.moved(storageId, session.kv.now(), 'all')
  })
}

/** TRUNCATE: the table and its indexes under new, empty storage. */
export function replaceStorage(ddl: Ddl, table: RelationRow): RelationRow {
  ddl.session.changes.of(ddl.session.counters.relation(table.oid)).empty()
  removeStorage(ddl, table)
  for (const each of table.indexes) {
    const index = current(ddl, each)
    if (index.index!.clustered) continue
    removeStorage(ddl, index)
    const empty = update(ddl, { ...index, storageId: ddl.editor.nextStorageId() })
    // Until this transaction ends it may search there.
    forgetGraph(ddl, empty)
    if (index.index!.method === 'ivfflat')
      noticeOfLittleData(ddl, 0, { keys: index.index!.keys, options: index.options })
  }
  return withNewStorage(ddl, table)
}

function withNewStorage(ddl: Ddl, table: RelationRow): RelationRow {
  const next = update(ddl, { ...table, storageId: ddl.editor.nextStorageId() })
  ddl.session.counters.relation(table.oid).numbered = countFromStart(next)
  return next
}

export function removeStorage(ddl: Ddl, row: RelationRow): void {
  forgetGraph(ddl, row)
  transferReads(ddl, row)
  scheduleRemoval(ddl.session.kv, ddl.session.transaction.ensure(), ddl.editor.databaseOid, row)
}

/** SERIALIZABLE: later writers no longer meet the readers of that storage, so they have to where the table's rows are then. */
function transferReads({ editor: { databaseOid }, session }: Ddl, row: RelationRow): void {
  const committedTable = () => session.server.catalogs.catalog(databaseOid).relation(row.index?.table ?? row.oid)
  if (row.kind === 'S' || row.namespace === session.tempNamespace || committedTable() === undefined) return
  session.hooks.ended.push((committed) => {
    const table = committed ? committedTable() : undefined
    // A savepoint may have taken the change back.
    if (table !== undefined && table.storageId !== row.storageId)
      session.kv.transferReads(relationSpan(databaseOid, row), rowSpan(databaseOid, table))
  })
}

/** A vector index's graph goes when the transaction has ended, whichever way, unless the index still lies there. */
function forgetGraph(ddl: Ddl, row: RelationRow): void {
  if (!isVectorIndex(row)) return
  const { databaseOid } = ddl.editor
  const { server, hooks } = ddl.session
  hooks.ended.push(() => {
    const kept = server.catalogs.catalog(databaseOid).relation(row.oid)
    if (kept?.storageId !== row.storageId) server.vectors.drop(entryPrefix(databaseOid, row))
  })
}

/** The state of a sequence lies outside of transactions: it goes when this one has ended, unless the sequence has it then. */
export function removeSequenceState(ddl: Ddl, row: RelationRow, forget = true): void {
  const { session } = ddl
  const { databaseOid } = ddl.editor
  session.hooks.ended.push((committed) => {
    const kept = session.server.catalogs.catalog(databaseOid).relation(row.oid)
    if (kept?.storageId === row.storageId) return
    session.sequences.release(row)
    // A commit that has failed may be in doubt.
    if (committed) session.kv.deleteState(sequenceKey(databaseOid, row.storageId))
    if (forget && kept === undefined) session.sequences.forget(row.oid)
  })
}
