/** TRUNCATE: tables under new, empty storage, in the transaction as anything else; others see the rows until it commits. */

import type { Oid } from '../../../storage/keys/brand.ts'
import type { RelationRow } from '../../catalog/catalog.ts'
import { ownedBy } from '../../catalog/privileges/privileges.ts'
import { notSupported, sqlError } from '../../types/error.ts'
import {
  current,
  type Ddl,
  defineDdl,
  forbidSystemCatalog,
  hasRight,
  KIND_WORDS,
  lockRelation,
  notice,
  requireInReach,
  requireOpen,
  requireOwner,
  requireRight,
} from '../context.ts'
import { restart } from '../sequences.ts'
import { requireNotInUse } from './in-use.ts'
import { replaceStorage } from './storage.ts'
import { fireTruncate } from './triggers.ts'

export function registerTruncate(): void {
  defineDdl('TruncateStmt', 'TRUNCATE TABLE', async (ddl, node) => {
    const tables = new Map<Oid, RelationRow>()
    for (const each of node.relations ?? []) {
      if (!('RangeVar' in each)) continue
      const row = await requireOpen(ddl, each.RangeVar, 'access-exclusive', checkNamed)
      tables.set(row.oid, row)
      if (each.RangeVar.inh === true) await addChildren(ddl, row, tables)
      else if (row.partitioning !== undefined)
        throw sqlError('42809', 'cannot truncate only a partitioned table', {
          hint: 'Do not specify the ONLY keyword, or use TRUNCATE ONLY on the partitions directly.',
        })
    }
    const cascade = node.behavior === 'DROP_CASCADE'
    for (const table of tables.keys()) {
      for (const { table: other } of ddl.editor.referencing(table)) {
        if (tables.has(other.oid)) continue
        if (!cascade) {
          throw sqlError('0A000', 'cannot truncate a table referenced in a foreign key constraint', {
            detail: `Table "${other.name}" references "${current(ddl, table).name}".`,
            hint: `Truncate table "${other.name}" at the same time, or use TRUNCATE ... CASCADE.`,
          })
        }
        await lockRelation(ddl, other.oid, 'access-exclusive')
        notice(ddl, `truncate cascades to table "${other.name}"`)
        const row = current(ddl, other.oid)
        check(ddl, row)
        tables.set(row.oid, row)
        if (row.partitioning !== undefined) await addChildren(ddl, row, tables)
      }
    }
    for (const table of tables.values()) requireNotInUse(ddl, table, 'TRUNCATE')
    await fireTruncate(ddl, [...tables.values()], 'before')
    if (node.restart_seqs === true) {
      for (const row of [...ddl.editor.ownAll('relation')]) {
        const owner = row.sequence?.ownedBy
        if (owner === undefined || !tables.has(owner.table)) continue
        if (!ownedBy(ddl.editor, ddl.session.userOid, row.owner)) requireOwner(ddl, row.owner, 'sequence', row.name)
        await lockRelation(ddl, row.oid, 'access-exclusive')
        const locked = ddl.editor.relation(row.oid)
        if (locked !== undefined) restart(ddl, locked, locked.sequence!, BigInt(locked.sequence!.start), false)
      }
    }
    for (const table of tables.keys()) replaceStorage(ddl, current(ddl, table))
    await fireTruncate(ddl, [...tables.values()], 'after')
    return 'TRUNCATE TABLE'
  })
}

/** The right to empty a table is one to empty those that inherit from it, but for other sessions' temporary ones. */
async function addChildren(ddl: Ddl, table: RelationRow, tables: Map<Oid, RelationRow>): Promise<void> {
  for (const { oid, session, detaching } of ddl.editor.children(table.oid)) {
    if (detaching === true || (session !== undefined && session !== ddl.session.pid)) continue
    await lockRelation(ddl, oid, 'access-exclusive')
    const child = ddl.editor.relation(oid)
    if (child === undefined) continue
    tables.set(child.oid, child)
    await addChildren(ddl, child, tables)
  }
}

function checkNamed(ddl: Ddl, row: RelationRow): void {
  requireInReach(ddl, row)
  check(ddl, row)
}

function check(ddl: Ddl, row: RelationRow): void {
  if (row.kind !== 'r') throw sqlError('42809', `"${row.name}" is not a table`)
  if (row.foreign !== undefined) throw notSupported('TRUNCATE of a foreign table')
  forbidSystemCatalog(row)
  if (!hasRight(ddl, 'relation', row.oid, 'D'))
    requireRight(ddl, 'relation', row.oid, 'D', `permission denied for ${KIND_WORDS[row.kind]} ${row.name}`)
  if (row.session !== undefined && row.session !== ddl.session.pid)
    throw sqlError('0A000', 'cannot truncate temporary tables of other sessions')
}
