/** Rows that are there against a partition's bound: of the table that comes, and of the default partition. */
import { bind } from '../../binder/binder.ts'
import type { PartitionBound, RelationRow } from '../../catalog/catalog.ts'
import { partitionConstraint } from '../../catalog/partitions/partition-constraint.ts'
import { membersOf } from '../../catalog/partitions/partitions.ts'
import type { Expression } from '../../plan/expression.ts'
import { bindContext } from '../../session/statement.ts'
import { sqlError } from '../../types/error.ts'
import { OID } from '../../types/oids.ts'
import { current, type Ddl, lockPartitions, lockRelation } from '../context.ts'
import { firstRow, fullName, parseOne } from '../query.ts'
import { requireNotWritten } from './in-use.ts'
import { inChild } from './inherit.ts'

/**
 * Rows that the new partition's bound has must not lie in the default one, nor come there meanwhile. `fresh`: it is new, not
 * attached; then PostgreSQL names the default partition, not the one below it that has the row.
 */
export async function checkDefault(
  ddl: Ddl,
  parent: RelationRow,
  fallback: RelationRow,
  fresh: boolean,
): Promise<void> {
  await lockRelation(ddl, fallback.oid, 'access-exclusive')
  await lockPartitions(ddl, fallback.oid, 'access-exclusive')
  for (const { table } of membersOf(ddl.editor, fallback)) {
    requireNotWritten(ddl, table.oid, fresh ? 'CREATE TABLE .. PARTITION OF' : 'ALTER TABLE', parent)
  }
  await checkRows(
    ddl,
    parent,
    fallback,
    { kind: 'default' },
    (name) => `updated partition constraint for default partition "${name}" would be violated by some row`,
    fresh ? fallback : undefined,
  )
}

/** 23514 for a row that the bound does not have; the message names the table that has it. */
export async function checkRows(
  ddl: Ddl,
  parent: RelationRow,
  table: RelationRow,
  bound: PartitionBound,
  message: (table: string) => string,
  named?: RelationRow,
): Promise<void> {
  for (const member of membersOf(ddl.editor, current(ddl, table.oid))) {
    const condition = partitionConstraint(ddl.editor, current(ddl, table.oid), parent, bound)
    if (condition === undefined) return
    const text = `SELECT 1 FROM ONLY ${fullName(ddl, member.table)} WHERE true`
    const query = bind(bindContext(ddl.session, text, [], true), parseOne(text))
    const own = inChild(condition, member.columns)
    const broken: Expression = {
      kind: 'boolean-test',
      arg: own,
      test: 'true',
      negated: true,
      type: OID.bool,
      typmod: -1,
    }
    if ((await firstRow(ddl, { ...query, where: broken })) === undefined) continue
    const culprit = named ?? member.table
    throw sqlError('23514', message(culprit.name), {
      schema: ddl.editor.namespace(culprit.namespace)?.name,
      table: culprit.name,
    })
  }
}
