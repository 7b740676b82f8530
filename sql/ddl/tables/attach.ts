/**
 * ALTER TABLE … ATTACH and DETACH PARTITION, INHERIT and NO INHERIT; ALTER INDEX … ATTACH PARTITION. A table that stands
 * already comes under a parent when it has all that the parent has; what it keeps when it leaves is then its own.
 */

import type { AlterTableCmd, PartitionBoundSpec, RangeVar } from '@pgsql/types'
import type { Oid } from '../../../storage/keys/brand.ts'
import type { TableLockMode } from '../../../storage/kv/kv.ts'
import type { ColumnRow, ConstraintRow, RelationRow } from '../../catalog/catalog.ts'
import { withOwnRows } from '../../catalog/descriptors/whole-rows.ts'
import { columnsIn, isInheritedKey, isReferencedPart, partitionsOf } from '../../catalog/partitions/partitions.ts'
import { sameExpression } from '../../plan/walk.ts'
import { sqlError } from '../../types/error.ts'
import {
  current,
  type Ddl,
  lockPartitions,
  lockRelation,
  requireOpen,
  requireRelationOwner,
  update,
} from '../context.ts'
import { findColumn } from '../indexes/index-make.ts'
import { withoutParent } from './alter-family.ts'
import { addReferencedParts, releasePartition } from './foreign-parts.ts'
import { requireNotWritten } from './in-use.ts'
import { inChild, requireParent, withParent } from './inherit.ts'
import { takeOwnRows } from './own-rows.ts'
import { boundOf } from './partition-bounds.ts'
import { checkDefault, checkRows } from './partition-rows.ts'
import { attachIndex, inheritParts, isShare } from './partitions.ts'

interface Command {
  readonly name?: RangeVar
  readonly bound?: PartitionBoundSpec
  readonly concurrent?: boolean
}
const commandOf = ({ def }: AlterTableCmd): Command =>
  def !== undefined && 'PartitionCmd' in def ? def.PartitionCmd : {}

// ── Partitions ─────────────────────────────────────────────────────────────────────────────────────────────────

/**
 * Others go on using the partitioned table meanwhile: a plan from before does not know the newcomer, and needs to only where its rows
 * would lie in the default partition. That one is locked against everybody (`checkDefault`), and who has waited plans anew.
 */
export const attachesTable = (command: AlterTableCmd): boolean =>
  command.subtype === 'AT_AttachPartition' && commandOf(command).bound !== undefined

export async function attachPartition(ddl: Ddl, parent: RelationRow, command: AlterTableCmd): Promise<void> {
  const { name, bound: spec } = commandOf(command)
  if (parent.index !== undefined) return attachIndexPartition(ddl, parent, name!)
  if (parent.partitioning === undefined) throw sqlError('42809', `table "${parent.name}" is not partitioned`)
  const child = await requireOpen(ddl, name!, 'access-exclusive', requireRelationOwner)
  if (child.kind !== 'r') throw sqlError('42809', `"${child.name}" is not a table`)
  if (child.bound !== undefined) throw sqlError('42809', `"${child.name}" is already a partition`)
  if (child.ofType !== undefined) throw sqlError('42809', 'cannot attach a typed table as partition')
  if (child.parents !== undefined) throw sqlError('42809', 'cannot attach inheritance child as partition')
  if (child.partitioning === undefined && ddl.editor.children(child.oid).length > 0)
    throw sqlError('42809', 'cannot attach inheritance parent as partition')
  // What a statement still writes to the new partition would not be held to its bound.
  if (ddl.session.tablesInUse.has(parent.oid)) requireNotWritten(ddl, child.oid, 'ALTER TABLE', parent)
  forbidCircle(ddl, parent, child)
  forbidOtherPersistence(parent, child)
  const extra = child.columns.find((column) => !column.dropped && findColumn(parent, column.name) === undefined)
  if (extra !== undefined)
    throw sqlError(
      '42804',
      `table "${child.name}" contains column "${extra.name}" not found in parent "${parent.name}"`,
      {
        detail: 'The new partition may contain only the columns present in parent.',
      },
    )
  await lockPartitions(ddl, child.oid, 'access-exclusive')
  const bound = boundOf(ddl, child.name, parent, spec!)
  const { fallback } = partitionsOf(ddl.editor, parent)
  adopt(ddl, parent, child)
  await checkRows(
    ddl,
    parent,
    child,
    bound,
    (name) => `partition constraint of relation "${name}" is violated by some row`,
  )
  update(ddl, { ...current(ddl, child.oid), bound })
  if (fallback !== undefined) await checkDefault(ddl, parent, fallback, false)
  await inheritParts(ddl, child.oid, parent, false)
}

export async function detachPartition(ddl: Ddl, parent: RelationRow, command: AlterTableCmd): Promise<void> {
  const child = await requirePartition(ddl, parent, command, 'access-exclusive')
  if (child.detaching === true)
    throw sqlError('55000', `cannot detach partition "${child.name}"`, {
      detail: 'The partition is being detached concurrently or has an unfinished detach.',
      hint: 'Use ALTER TABLE ... DETACH PARTITION ... FINALIZE to complete the pending detach operation.',
    })
  await detach(ddl, parent, child)
}

export const isConcurrentDetach = (command: AlterTableCmd): boolean =>
  command.subtype === 'AT_DetachPartition' && commandOf(command).concurrent === true

/** The partition that a DETACH names. */
export async function requirePartition(
  ddl: Ddl,
  parent: RelationRow,
  command: AlterTableCmd,
  mode: TableLockMode,
): Promise<RelationRow> {
  if (parent.partitioning === undefined) throw sqlError('42P17', `table "${parent.name}" is not partitioned`)
  const child = await requireOpen(ddl, commandOf(command).name!, mode)
  if (child.bound === undefined || child.parents![0] !== parent.oid)
    throw sqlError('42P01', `relation "${child.name}" is not a partition of relation "${parent.name}"`)
  return child
}

export async function detach(ddl: Ddl, parent: RelationRow, child: RelationRow): Promise<void> {
  await lockPartitions(ddl, child.oid, 'access-exclusive')
  // Its foreign keys become its own: who is changing the referenced table has not reckoned with them.
  for (const constraint of child.constraints) {
    if (constraint.foreignKey === undefined || !isInheritedKey(child, constraint)) continue
    await lockRelation(ddl, constraint.foreignKey.table, 'share-row-exclusive')
    await lockPartitions(ddl, constraint.foreignKey.table, 'share-row-exclusive')
  }
  await releasePartition(ddl, child)
  for (const index of child.indexes) {
    const { parents: _, ...own } = current(ddl, index)
    update(ddl, own)
  }
  const { bound: _, detaching: __, ...rest } = current(ddl, child.oid)
  const constraints = rest.constraints.map((constraint): ConstraintRow => {
    const { parent: above, ...own } = constraint
    return above === undefined || isReferencedPart(rest, constraint) ? constraint : withoutParent(own, true)!
  })
  leave(ddl, parent, { ...rest, constraints })
  for (const constraint of rest.constraints)
    if (isInheritedKey(rest, constraint)) addReferencedParts(ddl, child.oid, constraint)
  removeCopies(ddl, child.oid)
  await takeOwnRows(ddl, child.oid)
}

/** The copies of the partitioned table's triggers, in the partitions below too. */
function removeCopies(ddl: Ddl, oid: Oid, above?: ReadonlySet<Oid>): void {
  const table = current(ddl, oid)
  const isCopy = ({ parent }: { readonly parent?: Oid }) =>
    parent !== undefined && (above === undefined || above.has(parent))
  const gone = new Set((table.triggers ?? []).filter(isCopy).map((trigger) => trigger.oid))
  if (gone.size === 0) return
  const triggers = table.triggers!.filter((trigger) => !gone.has(trigger.oid))
  const { triggers: _, ...rest } = table
  update(ddl, triggers.length === 0 ? rest : { ...rest, triggers })
  for (const child of ddl.editor.children(oid)) removeCopies(ddl, child.oid, gone)
}

async function attachIndexPartition(ddl: Ddl, whole: RelationRow, name: RangeVar): Promise<void> {
  const part = await requireOpen(ddl, name, 'access-exclusive', requireRelationOwner)
  if (part.index === undefined) throw sqlError('42809', `"${part.name}" is not an index`)
  const refuse = (detail: string, code = '42P17') =>
    sqlError(code, `cannot attach index "${part.name}" as a partition of index "${whole.name}"`, { detail })
  if (part.parents?.[0] === whole.oid) return
  const parent = current(ddl, whole.index!.table)
  const table = current(ddl, part.index.table)
  if (ddl.editor.children(whole.oid).some((each) => each.index!.table === table.oid))
    throw refuse(`Another index is already attached for partition "${table.name}".`, '55000')
  if (part.parents !== undefined) throw refuse(`Index "${part.name}" is already attached to another index.`, '55000')
  if (table.bound === undefined || table.parents![0] !== parent.oid)
    throw refuse(`Index "${part.name}" is not an index on any partition of table "${parent.name}".`, '55000')
  const isKey = parent.constraints.some((each) => each.index === whole.oid && each.type !== 'f')
  const columns = columnsIn(parent, table)
  if (!isShare(table, part, whole, columns, false)) throw refuse('The index definitions do not match.')
  if (!isShare(table, part, whole, columns, isKey))
    throw refuse(
      `The index "${whole.name}" belongs to a constraint in table "${parent.name}" but no constraint exists for index "${part.name}".`,
    )
  attachIndex(ddl, part.oid, whole.oid)
  validateWhole(ddl, whole.oid)
}

/** An index that was made for the partitioned table ONLY is valid when each partition has its part. */
function validateWhole(ddl: Ddl, oid: Oid): void {
  const whole = current(ddl, oid)
  const partitions = ddl.editor.children(whole.index!.table)
  const parts = ddl.editor.children(oid)
  if (whole.index!.valid || parts.length < partitions.length || parts.some((part) => !part.index!.valid)) return
  update(ddl, { ...whole, index: { ...whole.index!, valid: true } })
  if (whole.parents !== undefined) validateWhole(ddl, whole.parents[0]!)
}

// ── INHERIT, NO INHERIT ────────────────────────────────────────────────────────────────────────────────────────

const parentName = ({ def }: AlterTableCmd): RangeVar => (def as { readonly RangeVar: RangeVar }).RangeVar

export async function inherit(ddl: Ddl, child: RelationRow, command: AlterTableCmd): Promise<void> {
  if (child.bound !== undefined) throw sqlError('42809', 'cannot change inheritance of a partition')
  if (child.partitioning !== undefined) throw sqlError('42809', 'cannot change inheritance of partitioned table')
  const parent = await requireOpen(ddl, parentName(command), 'share-update-exclusive', requireRelationOwner)
  requireParent(parent)
  forbidOtherPersistence(parent, child)
  if (child.parents?.includes(parent.oid) === true)
    throw sqlError('42P07', `relation "${parent.name}" would be inherited from more than once`)
  await lockAncestors(ddl, parent)
  forbidCircle(ddl, parent, child)
  adopt(ddl, current(ddl, parent.oid), current(ddl, child.oid))
}

/** One of them may be getting a parent that closes a circle with this one. */
async function lockAncestors(ddl: Ddl, table: RelationRow): Promise<void> {
  const ancestors = new Set(table.parents)
  for (const ancestor of ancestors) {
    await lockRelation(ddl, ancestor, 'access-share')
    for (const parent of ddl.editor.relation(ancestor)?.parents ?? []) ancestors.add(parent)
  }
}

export async function disinherit(ddl: Ddl, child: RelationRow, command: AlterTableCmd): Promise<void> {
  if (child.bound !== undefined) throw sqlError('42809', 'cannot change inheritance of a partition')
  const parent = await requireOpen(ddl, parentName(command), 'access-share')
  if (child.parents?.includes(parent.oid) !== true)
    throw sqlError('42P01', `relation "${parent.name}" is not a parent of relation "${child.name}"`)
  leave(ddl, parent, child)
  await takeOwnRows(ddl, child.oid)
}

function forbidCircle(ddl: Ddl, parent: RelationRow, child: RelationRow): void {
  const above = (row: RelationRow): boolean =>
    row.oid === child.oid || (row.parents ?? []).some((each) => above(current(ddl, each)))
  if (above(parent))
    throw sqlError('42P07', 'circular inheritance not allowed', {
      detail: `"${parent.name}" is already a child of "${child.name}".`,
    })
}

function forbidOtherPersistence(parent: RelationRow, child: RelationRow): void {
  const [above, below] = [parent.persistence === 't', child.persistence === 't']
  if (parent.partitioning === undefined) {
    if (above && !below) throw sqlError('42809', `cannot inherit from temporary relation "${parent.name}"`)
    return
  }
  if (above && !below)
    throw sqlError('42809', `cannot attach a permanent relation as partition of temporary relation "${parent.name}"`)
  if (!above && below)
    throw sqlError('42809', `cannot attach a temporary relation as partition of permanent relation "${parent.name}"`)
}

/** The child has to have the parent's columns and checks. */
function adopt(ddl: Ddl, parent: RelationRow, child: RelationRow): void {
  const isPartition = parent.partitioning !== undefined
  const trigger = child.triggers?.find((each) => each.level === 'row' && (each.oldTable ?? each.newTable) !== undefined)
  if (trigger !== undefined)
    throw sqlError(
      '0A000',
      `trigger "${trigger.name}" prevents table "${child.name}" from becoming ${isPartition ? 'a partition' : 'an inheritance child'}`,
      {
        detail: `ROW triggers with transition tables are not supported ${isPartition ? 'on partitions' : 'in inheritance hierarchies'}.`,
      },
    )
  const merged = new Map<string, ColumnRow>()
  for (const column of parent.columns) {
    if (column.dropped) continue
    const own = findColumn(child, column.name)
    if (own === undefined) throw sqlError('42804', `child table is missing column "${column.name}"`)
    if (own.type !== column.type || own.typmod !== column.typmod)
      throw sqlError('42804', `child table "${child.name}" has different type for column "${column.name}"`)
    if (own.collation !== column.collation)
      throw sqlError('42P21', `child table "${child.name}" has different collation for column "${column.name}"`)
    if (column.notNull && !own.notNull)
      throw sqlError('42804', `column "${column.name}" in child table must be marked NOT NULL`)
    if (column.generated !== undefined && own.generated === undefined)
      throw sqlError('42804', `column "${column.name}" in child table must be a generated column`)
    merged.set(column.name, { ...own, inheritance: { ...withParent(own), ...(isPartition ? { local: false } : {}) } })
  }
  const columns = columnsIn(parent, child)
  // A dump gives a child its parent's expression, and a partition its own.
  for (const { name, generated, dropped, default: expression } of isPartition ? [] : parent.columns)
    if (
      generated !== undefined &&
      !dropped &&
      !sameExpression(findColumn(child, name)!.default!, inChild(expression!, columns))
    )
      throw sqlError('42804', `column "${name}" in child table has a conflicting generation expression`)
  const checks = new Map<Oid, ConstraintRow>()
  for (const constraint of parent.constraints) {
    if (constraint.type !== 'c' || constraint.noInherit === true) continue
    const own = child.constraints.find((each) => each.type === 'c' && each.name === constraint.name)
    if (own === undefined) throw sqlError('42804', `child table is missing constraint "${constraint.name}"`)
    const check = inChild(constraint.check!, columns)
    if (!sameExpression(withOwnRows(ddl.editor, child, own.check!), withOwnRows(ddl.editor, child, check)))
      throw sqlError('42804', `child table "${child.name}" has different definition for check constraint "${own.name}"`)
    if (own.noInherit === true)
      throw sqlError(
        '42P17',
        `constraint "${own.name}" conflicts with non-inherited constraint on child table "${child.name}"`,
      )
    if (constraint.validated && !own.validated)
      throw sqlError(
        '42P17',
        `constraint "${own.name}" conflicts with NOT VALID constraint on child table "${child.name}"`,
      )
    checks.set(own.oid, {
      ...own,
      check,
      inheritance: { ...withParent(own), ...(isPartition ? { local: false } : {}) },
    })
  }
  update(ddl, {
    ...child,
    parents: [...(child.parents ?? []), parent.oid],
    columns: child.columns.map((column) => (column.dropped ? column : (merged.get(column.name) ?? column))),
    constraints: child.constraints.map((constraint) => checks.get(constraint.oid) ?? constraint),
  })
}

/** What it had from the parent stays, as its own. */
function leave(ddl: Ddl, parent: RelationRow, child: RelationRow): void {
  const checks = new Set(parent.constraints.flatMap((each) => (each.type === 'c' ? [each.name] : [])))
  const { parents, ...rest } = child
  const others = parents!.filter((each) => each !== parent.oid)
  update(ddl, {
    ...rest,
    ...(others.length === 0 ? {} : { parents: others }),
    columns: child.columns.map((column) =>
      column.dropped || findColumn(parent, column.name) === undefined ? column : withoutParent(column, true)!,
    ),
    constraints: child.constraints.map((constraint) =>
      constraint.type === 'c' && checks.has(constraint.name) ? withoutParent(constraint, true)! : constraint,
    ),
  })
}
