/** CREATE INDEX, ALTER INDEX (through ALTER TABLE's statements), REINDEX. */

import type { IndexStmt, RangeVar } from '@pgsql/types'
import type { Oid } from '../../../storage/keys/brand.ts'
import { isIndexMethod } from '../../catalog/builtin/index-methods.ts'
import type { RelationRow } from '../../catalog/catalog.ts'
import { partitionsBelow } from '../../catalog/partitions/partitions.ts'
import { mayCommitOnItsWay, preventInBlock } from '../../session/control.ts'
import { notSupported, sqlError } from '../../types/error.ts'
import { truthOf } from '../attributes.ts'
import {
  type Allowed,
  beginDdl,
  claimRelationName,
  current,
  type Ddl,
  defineDdl,
  KIND_WORDS,
  lockObject,
  lockPartitions,
  lockRelation,
  lookUpRelation,
  noRelation,
  notice,
  openRelation,
  requireOpen,
  requireOwner,
  requireRelationOwner,
  requireRight,
  requireSchema,
  update,
  warning,
} from '../context.ts'
import { committedCatalog, lockDependencies } from '../drop/dependency-locks.ts'
import { chooseRelationName, indexColumnNames, nameAddition } from '../names.ts'
import { requireNotInUse, requireNotWritten } from '../tables/in-use.ts'
import { optionKind, optionList } from '../tables/options.ts'
import { shareIndex } from '../tables/partitions.ts'
import { fillIndex, refillIndex } from '../tables/storage.ts'
import { lockLabels } from '../types/enum-labels.ts'
import {
  buildConcurrently,
  holdingTable,
  nextTransaction,
  reindexConcurrently,
  untilLetGo,
} from './index-concurrently.ts'
import { asReindexed, bindPredicate, includeColumns, keyOfElement, putIndex } from './index-make.ts'
import { checkScalar, isVectorMethod } from './index-vector.ts'

export function registerIndexes(): void {
  defineDdl('IndexStmt', 'CREATE INDEX', async (ddl, node) => {
    await createIndex(ddl, node)
    return 'CREATE INDEX'
  })

  defineDdl('ReindexStmt', 'REINDEX', async (ddl, node) => {
    const isAsked = (node.params ?? []).some(
      (each) => 'DefElem' in each && each.DefElem.defname === 'concurrently' && truthOf(each.DefElem),
    )
    const concurrently = isAsked && mayCommitOnItsWay(ddl.session, ddl.call, 'REINDEX CONCURRENTLY')
    switch (node.kind!) {
      case 'REINDEX_OBJECT_INDEX': {
        const index = concurrently
          ? lookUpRelation(ddl, node.relation!)
          : await openRelation(ddl, node.relation!, 'access-exclusive', requireIndexOwner)
        if (index === undefined) throw noRelation(ddl, node.relation!)
        if (concurrently) requireIndexOwner(ddl, index)
        for (const each of [index, ...partitionsBelow(ddl.editor, index)])
          await reindexOne(beginDdl(ddl.session, ddl.call, ddl.statement), each, concurrently)
        return 'REINDEX'
      }
      case 'REINDEX_OBJECT_TABLE': {
        const table = await openInTurn(ddl, node.relation!, concurrently, (_, found) => {
          if (found.kind !== 'r' && found.kind !== 'm')
            throw sqlError('42809', `"${found.name}" is not a table or materialized view`)
          requireOwner(ddl, found.owner, 'table', found.name)
        })
        if (table.indexes.length === 0)
          notice(
            ddl,
            `table "${table.name}" has no indexes ${concurrently ? 'that can be reindexed concurrently' : 'to reindex'}`,
          )
        for (const each of [table, ...partitionsBelow(ddl.editor, table)])
          await reindexTable(beginDdl(ddl.session, ddl.call, ddl.statement), each, concurrently)
        return 'REINDEX'
      }
      case 'REINDEX_OBJECT_SCHEMA': {
        const namespace = requireSchema(ddl, node.name!)
        requireOwner(ddl, namespace.owner, 'schema', namespace.name)
        for (const row of [...ddl.editor.ownAll('relation')])
          if ((row.kind === 'r' || row.kind === 'm') && row.namespace === namespace.oid)
            await reindexTable(ddl, row, concurrently)
        return 'REINDEX'
      }
      case 'REINDEX_OBJECT_SYSTEM':
      case 'REINDEX_OBJECT_DATABASE': {
        preventInBlock(
          ddl.session,
          ddl.call,
          node.kind === 'REINDEX_OBJECT_SYSTEM' ? 'REINDEX SYSTEM' : 'REINDEX DATABASE',
        )
        if (node.kind === 'REINDEX_OBJECT_SYSTEM' && concurrently)
          throw sqlError('0A000', 'cannot reindex system catalogs concurrently')
        if (node.name !== undefined && node.name !== '' && node.name !== ddl.editor.databaseName)
          throw sqlError('0A000', 'can only reindex the currently open database')
        const database = ddl.editor.database(ddl.editor.databaseOid)!
        requireOwner(ddl, database.owner, 'database', database.name)
        if (node.kind === 'REINDEX_OBJECT_DATABASE')
          for (const row of [...ddl.editor.ownAll('relation')])
            if (
              (row.kind === 'r' || row.kind === 'm') &&
              (row.session === undefined || row.session === ddl.session.pid)
            )
              await reindexTable(ddl, row, concurrently)
        return 'REINDEX'
      }
    }
  })
}

/**
 * Indexes of one table are rebuilt one after the other: its lock lets several in, but they may change the same index in
 * the catalog. Before that lock is taken, so that whoever waits here holds nothing.
 */
async function inTurn(ddl: Ddl, table: Oid | undefined): Promise<void> {
  if (table !== undefined) await lockObject(ddl, `indexes of ${table} ${ddl.session.databaseOid}`, 'exclusive')
}

async function openInTurn(ddl: Ddl, name: RangeVar, concurrently: boolean, allowed: Allowed): Promise<RelationRow> {
  const found = lookUpRelation(ddl, name)
  if (found !== undefined) allowed(ddl, found)
  if (!concurrently) await inTurn(ddl, found?.oid)
  return requireOpen(ddl, name, concurrently ? 'share-update-exclusive' : 'share', allowed)
}

function requireIndexOwner(ddl: Ddl, row: RelationRow): void {
  if (row.kind !== 'i') throw sqlError('42809', `"${row.name}" is not an index`)
  requireOwner(ddl, row.owner, 'index', row.name)
}

function mayHaveIndex(ddl: Ddl, row: RelationRow): void {
  if (row.kind !== 'r' && row.kind !== 'm') {
    throw sqlError('42809', `cannot create index on relation "${row.name}"`, {
      detail: `This operation is not supported for ${row.kind === 'i' ? 'indexes' : `${KIND_WORDS[row.kind]}s`}.`,
    })
  }
  requireRelationOwner(ddl, row)
}

async function reindexOne(ddl: Ddl, { oid, index }: RelationRow, concurrently: boolean): Promise<void> {
  if (concurrently) return reindexBeside(ddl, index!.table, [oid])
  await inTurn(ddl, index!.table)
  await lockRelation(ddl, index!.table, 'share')
  await lockRelation(ddl, oid, 'access-exclusive')
  const now = ddl.editor.relation(oid)
  if (now !== undefined) await rebuild(ddl, now)
}

async function rebuild(ddl: Ddl, row: RelationRow): Promise<void> {
  requireNotWritten(ddl, row.index!.table, 'REINDEX INDEX', row)
  await refillIndex(ddl, asReindexed(ddl, row))
}

/** A table that somebody drops while it waits for its turn is passed over. */
async function reindexTable(ddl: Ddl, table: RelationRow, concurrently: boolean): Promise<void> {
  if (concurrently) return reindexBeside(ddl, table.oid, table.indexes)
  await inTurn(ddl, table.oid)
  await lockRelation(ddl, table.oid, 'share')
  for (const index of ddl.editor.relation(table.oid)?.indexes ?? []) await rebuild(ddl, current(ddl, index))
}

/** One index after the other, in transactions of their own; those that are gone by then are passed over. */
async function reindexBeside(ddl: Ddl, tableOid: Oid, indexes: readonly Oid[]): Promise<void> {
  const work = async () => {
    for (const oid of indexes) {
      const now = beginDdl(ddl.session, ddl.call, ddl.statement)
      const index = now.editor.relation(oid)
      // That of a partitioned table has no entries, and is valid by its parts alone.
      if (index === undefined || current(now, tableOid).partitioning !== undefined) continue
      if (index.index!.clustered) {
        // It is the table itself. No snapshot is kept during the wait: another build would wait for that.
        await nextTransaction(now)
        await untilLetGo(now.session, tableOid)
        continue
      }
      // Nobody else sees a temporary table: there is nothing to be concurrent with.
      if (index.session !== undefined) await refillIndex(now, asReindexed(now, index))
      else if (!index.index!.valid && indexes.length > 1)
        warning(
          now,
          '0A000',
          `cannot reindex invalid index "${now.editor.namespace(index.namespace)?.name}.${index.name}" concurrently, skipping`,
        )
      else await reindexConcurrently(now, tableOid, oid)
    }
  }
  await lockRelation(ddl, tableOid, 'share-update-exclusive')
  await holdingTable(ddl.session, tableOid, work)
}

async function createIndex(ddl: Ddl, node: IndexStmt): Promise<void> {
  const committed = committedCatalog(ddl)
  const concurrently = node.concurrent === true && mayCommitOnItsWay(ddl.session, ddl.call, 'CREATE INDEX CONCURRENTLY')
  if (concurrently && lookUpRelation(ddl, node.relation!)?.partitioning !== undefined)
    throw sqlError('0A000', `cannot create index on partitioned table "${node.relation!.relname}" concurrently`)
  const method = node.accessMethod === undefined || node.accessMethod === '' ? 'btree' : node.accessMethod
  const table = await requireOpen(ddl, node.relation!, concurrently ? 'share-update-exclusive' : 'share', mayHaveIndex)
  requireNotInUse(ddl, table, 'CREATE INDEX')
  if (table.session !== undefined && table.session !== ddl.session.pid)
    throw sqlError('0A000', 'cannot create indexes on temporary tables of other sessions')
  if (table.namespace !== ddl.session.tempNamespace) requireRight(ddl, 'namespace', table.namespace, 'C')
  if (!isIndexMethod(ddl.editor, method)) throw sqlError('42704', `access method "${method}" does not exist`)
  if ((node.excludeOpNames?.length ?? 0) > 0) throw notSupported('exclusion constraints')
  const elements = (node.indexParams ?? []).flatMap((each) => ('IndexElem' in each ? [each.IndexElem] : []))
  const including = (node.indexIncludingParams ?? []).map((each) =>
    'IndexElem' in each ? each.IndexElem.name : undefined,
  )
  const keys = elements.map((element, i) => {
    const before = i < elements.length - 1 && isVectorMethod(method)
    if (before) checkScalar(ddl, element, method)
    return keyOfElement(ddl, table, element, before ? 'btree' : method)
  })
  const include = includeColumns(ddl, table, node.indexIncludingParams, (each) =>
    'IndexElem' in each ? each.IndexElem.name || undefined : undefined,
  )
  const names = indexColumnNames([...keys.map((key) => key.name), ...including])
  const chosen = (): string =>
    node.idxname === undefined || node.idxname === ''
      ? chooseRelationName(ddl.editor, table.namespace, table.name, nameAddition(names), 'idx')
      : node.idxname
  let name: string
  // Whoever is waited for may have chosen the same.
  do {
    name = chosen()
    await claimRelationName(ddl, table.namespace, name)
  } while (name !== chosen())
  if (ddl.editor.relationByName(table.namespace, name) !== undefined) {
    if (node.if_not_exists !== true) throw sqlError('42P07', `relation "${name}" already exists`)
    notice(ddl, `relation "${name}" already exists, skipping`, '42P07')
    return
  }
  const mark = ddl.editor.mark()
  const index = putIndex(ddl, table.oid, {
    name,
    method,
    keys,
    include,
    unique: node.unique === true,
    nullsNotDistinct: node.nulls_not_distinct === true,
    primary: false,
    predicate: node.whereClause === undefined ? undefined : bindPredicate(ddl, table, node.whereClause),
    clustered: false,
    immediate: true,
    options: optionList(ddl, node.options, optionKind(method)),
    // Nobody else sees a temporary table: there is nothing to be concurrent with.
    valid: !concurrently || table.session !== undefined,
  })
  // Before the build, which may be long, and commits on its way when it is concurrent.
  await lockDependencies(ddl, mark, committed)
  await lockLabels(ddl, mark, committed)
  if (index.index!.valid) await fillIndex(ddl, current(ddl, table.oid), index)
  else await holdingTable(ddl.session, table.oid, () => buildConcurrently(ddl, table.oid, index.oid))
  if (table.partitioning === undefined) return
  const partitions = ddl.editor.children(table.oid)
  if (node.relation!.inh === true)
    for (const { oid } of partitions) {
      await lockRelation(ddl, oid, 'share')
      await lockPartitions(ddl, oid, 'share')
      await shareIndex(ddl, index.oid, oid)
    }
  else if (partitions.length > 0) update(ddl, { ...index, index: { ...index.index!, valid: false } })
}
