/**
 * DETACH PARTITION … CONCURRENTLY: readers and writers of the partitioned table go on. It takes two transactions:
 *
 *     1  the partition is marked as pending: new statements leave it out
 *        … until transactions that have used the partitioned table have ended
 *     2  it is detached
 *
 * After a cancel or a crash in between, DETACH PARTITION … FINALIZE does the second.
 */
import type { AlterTableCmd } from '@pgsql/types'
import type { RelationRow } from '../../catalog/catalog.ts'
import { partitionConstraint } from '../../catalog/partitions/partition-constraint.ts'
import { ancestorsOf, columnsIn, partitionsBelow, partitionsOf } from '../../catalog/partitions/partitions.ts'
import { detachOf } from '../../catalog/store/view.ts'
import { sameExpression } from '../../plan/walk.ts'
import { mayCommitOnItsWay } from '../../session/control.ts'
import { sqlError } from '../../types/error.ts'
import { current, type Ddl, lockPartitions, lockRelation, update } from '../context.ts'
import { laterStep, nextTransaction, untilUnseen, untilUnused } from '../indexes/index-concurrently.ts'
import { detach, requirePartition } from './attach.ts'
import { append } from './constraint-rows.ts'
import { checkName, usedColumns } from './constraints.ts'
import { releasePartition } from './foreign-parts.ts'
import { inChild } from './inherit.ts'

export async function detachConcurrently(ddl: Ddl, parent: RelationRow, command: AlterTableCmd): Promise<void> {
  if (!mayCommitOnItsWay(ddl.session, ddl.call, 'ALTER TABLE ... DETACH CONCURRENTLY'))
    throw sqlError('25001', 'ALTER TABLE ... DETACH CONCURRENTLY cannot be executed within a pipeline')
  const child = await requirePartition(ddl, parent, command, 'share-update-exclusive')
  if (partitionsOf(ddl.editor, parent).fallback !== undefined)
    throw sqlError('55000', 'cannot detach partitions concurrently when a default partition exists')
  const pending = ddl.editor.children(parent.oid).find((each) => each.detaching)
  if (pending !== undefined) {
    const table = `${ddl.editor.namespace(parent.namespace)!.name}.${parent.name}`
    throw sqlError('55000', `partition "${pending.name}" already pending detach in partitioned table "${table}"`, {
      hint: 'Use ALTER TABLE ... DETACH PARTITION ... FINALIZE to complete the pending detach operation.',
    })
  }
  await lockPartitions(ddl, child.oid, 'share-update-exclusive')
  await releasePartition(ddl, child)
  keepBound(ddl, child)
  update(ddl, { ...current(ddl, child.oid), detaching: true })
  update(ddl, { ...current(ddl, parent.oid) })
  const { hooks, server, kv, databaseOid } = ddl.session
  hooks.ended.push((committed) => {
    if (committed) server.young.filled(detachOf(databaseOid, child.oid), kv.now(), kv.watermark())
  })
  await nextTransaction(ddl)
  await untilUnused(ddl.session, parent.oid)
  await laterStep(ddl, parent.oid, async (last) => {
    await lockRelation(last, child.oid, 'access-exclusive')
    for (const { table } of last.editor.referencing(parent.oid))
      if (table.oid !== parent.oid) await lockRelation(last, table.oid, 'access-exclusive')
    if (last.editor.relation(child.oid)?.detaching !== true)
      throw sqlError('55000', `partition "${child.name}" was removed concurrently`)
    await detach(last, current(last, parent.oid), current(last, child.oid))
  })
}

export async function finalizeDetach(ddl: Ddl, parent: RelationRow, command: AlterTableCmd): Promise<void> {
  const child = await requirePartition(ddl, parent, command, 'access-exclusive')
  if (child.detaching !== true)
    throw sqlError('55000', `cannot complete detaching partition "${child.name}"`, {
      detail: "There's no pending concurrent detach.",
    })
  await untilUnseen(ddl.session)
  await detach(ddl, parent, child)
}

/** The bound stays as a CHECK constraint, on all levels, unless it is a hash, which would name the partitioned table. */
function keepBound(ddl: Ddl, child: RelationRow): void {
  if ([child, ...ancestorsOf(ddl.editor, child)].some(({ bound }) => bound?.kind === 'hash')) return
  const check = partitionConstraint(ddl.editor, child)
  if (
    check === undefined ||
    child.constraints.some((each) => each.check !== undefined && sameExpression(each.check, check))
  )
    return
  const family = [child, ...partitionsBelow(ddl.editor, child)]
  // A name that none of them has, whatever its schema.
  const name = checkName(ddl, { ...child, constraints: family.flatMap((each) => each.constraints) }, check)
  for (const table of family) {
    const own = inChild(check, columnsIn(child, table))
    append(ddl, table.oid, {
      oid: ddl.editor.nextOid(),
      name,
      type: 'c',
      columns: usedColumns(own),
      check: own,
      deferrable: false,
      initiallyDeferred: false,
      validated: true,
      ...(table === child ? {} : { inheritance: { count: 1, local: false } }),
    })
  }
}
