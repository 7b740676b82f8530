/**
 * ALTER TABLE of a table that others inherit from: the change reaches them too, unless ONLY was said. What a table has from a
 * parent it cannot change or lose by itself; it counts how many parents give it each column and constraint.
 */

import type { AlterTableCmd, Constraint } from '@pgsql/types'
import type { Oid } from '../../../storage/keys/brand.ts'
import type { TableLockMode } from '../../../storage/kv/kv.ts'
import { typeName } from '../../binder/binder.ts'
import type { ColumnRow, ConstraintRow, Inheritance, RelationRow } from '../../catalog/catalog.ts'
import { columnsIn, membersOf } from '../../catalog/partitions/partitions.ts'
import { sameExpression } from '../../plan/walk.ts'
import { sqlError } from '../../types/error.ts'
import { withColumn } from '../alter-target.ts'
import {
  type Allowed,
  binder,
  current,
  type Ddl,
  lockPartitions,
  lockRelation,
  notice,
  requireRelationOwner,
  update,
} from '../context.ts'
import { findColumn } from '../indexes/index-make.ts'
import { type Adding, append, constraintNamed } from './constraint-rows.ts'
import { addConstraint } from './constraints.ts'
import { requireNotInUse } from './in-use.ts'
import { inChild, replaceConstraint, withParent } from './inherit.ts'
import { attachIndex, copyForeignKey, shareIndex } from './partitions.ts'
import { validateCheck, validateNotNull } from './validate.ts'

type Subtype = NonNullable<AlterTableCmd['subtype']>

/** The same command for each child, by the column's or constraint's name. */
export const REACHES_CHILDREN: ReadonlySet<Subtype> = new Set([
  'AT_ColumnDefault',
  'AT_SetStatistics',
  'AT_SetStorage',
  'AT_SetNotNull',
  'AT_DropNotNull',
  'AT_DropExpression',
  'AT_ValidateConstraint',
])

/** Throws 42501 for another role's table, and 0A000 for another session's. */
export function requireAlterable(ddl: Ddl, table: RelationRow): void {
  requireRelationOwner(ddl, table)
  if (table.session !== undefined && table.session !== ddl.session.pid)
    throw sqlError('0A000', 'cannot alter temporary tables of other sessions')
}

/** For what a parent's owner may do to anybody's child: give it its share of a key, leave it what the parent drops, or find that a rule holds. */
export const anyChild: Allowed = () => {}

/** Locks them: as the change has locked their parent. */
export async function childrenOf(
  ddl: Ddl,
  table: RelationRow,
  mode: TableLockMode = 'access-exclusive',
  allowed: Allowed = requireAlterable,
): Promise<readonly RelationRow[]> {
  const children = await lockChildren(ddl, table, mode, allowed)
  for (const child of children) requireNotInUse(ddl, child, 'ALTER TABLE')
  return children
}

async function lockChildren(
  ddl: Ddl,
  { oid }: Pick<RelationRow, 'oid'>,
  mode: TableLockMode,
  allowed: Allowed,
): Promise<readonly RelationRow[]> {
  for (const child of ddl.editor.children(oid)) await lockRelation(ddl, child.oid, mode)
  const children = ddl.editor.children(oid)
  for (const child of children) allowed(ddl, child)
  return children
}

/** The table and all below it, each once. */
export async function lockFamily(
  ddl: Ddl,
  table: RelationRow,
  allowed: Allowed = requireAlterable,
): Promise<ReadonlySet<Oid>> {
  const family = await lockToRename(ddl, table, allowed)
  for (const each of family) if (each !== table.oid) requireNotInUse(ddl, current(ddl, each), 'ALTER TABLE')
  return family
}

/** The same for new names, which disturb neither a cursor nor a pending check. */
export async function lockToRename(
  ddl: Ddl,
  { oid }: RelationRow,
  allowed: Allowed = requireRelationOwner,
): Promise<ReadonlySet<Oid>> {
  const family = new Set([oid])
  for (const each of family)
    for (const child of await lockChildren(ddl, { oid: each }, 'access-exclusive', allowed)) family.add(child.oid)
  return family
}

/** Throws 42P16 for a change that only the parent may make, or that must not be made to the parent alone. */
export function checkFamily(ddl: Ddl, table: RelationRow, { subtype, name, def }: AlterTableCmd, only: boolean): void {
  const column = name === undefined ? undefined : findColumn(table, name)
  const refuse = (message: string, hint?: string) => sqlError('42P16', message, hint === undefined ? {} : { hint })
  const hasChildren = ddl.editor.children(table.oid).length > 0
  const isInherited = (column?.inheritance?.count ?? 0) > 0
  switch (subtype) {
    case 'AT_AddColumn':
      if (table.bound !== undefined) throw sqlError('42809', 'cannot add column to a partition')
      // That it is there already is said first.
      if (def !== undefined && 'ColumnDef' in def && findColumn(table, def.ColumnDef.colname!) !== undefined) return
      if (only && hasChildren) throw refuse('column must be added to child tables too')
      return
    case 'AT_DropColumn':
      if (isInherited) throw refuse(`cannot drop inherited column "${name}"`)
      refuseKeyColumn(table, name!, 'drop')
      if (only && hasChildren && table.partitioning !== undefined)
        throw refuse(
          'cannot drop column from only the partitioned table when partitions exist',
          'Do not specify the ONLY keyword.',
        )
      return
    case 'AT_AlterColumnType':
      if (isInherited) throw refuse(`cannot alter inherited column "${name}"`)
      refuseKeyColumn(table, name!, 'alter')
      if (only && hasChildren) throw refuse(`type of inherited column "${name}" must be changed in child tables too`)
      return
    case 'AT_DropNotNull': {
      const parent = table.bound === undefined ? undefined : ddl.editor.relation(table.parents![0]!)
      if (column !== undefined && parent !== undefined && findColumn(parent, name!)?.notNull === true)
        throw refuse(`column "${name}" is marked NOT NULL in parent table`)
      return
    }
    case 'AT_SetNotNull':
      if (only) requireNotNullBelow(ddl, table, name!)
      return
    case 'AT_DropExpression':
      if (column?.generated === undefined) return
      if (only && hasChildren)
        throw sqlError('0A000', 'ALTER TABLE / DROP EXPRESSION must be applied to child tables too')
      if (isInherited) throw refuse('cannot drop generation expression from inherited column')
      return
    case 'AT_ValidateConstraint': {
      const isOpen = (of: RelationRow): boolean => constraintNamed(of, name!)?.validated === false
      const { type, noInherit } = constraintNamed(table, name!) ?? {}
      if (only && type === 'c' && noInherit !== true && isOpen(table) && ddl.editor.children(table.oid).some(isOpen))
        throw refuse('constraint must be validated on child tables too')
      return
    }
    case 'AT_DropConstraint': {
      const constraint = constraintNamed(table, name!)
      if ((constraint?.inheritance?.count ?? 0) > 0)
        throw refuse(`cannot drop inherited constraint "${name}" of relation "${table.name}"`)
      return
    }
    default:
  }
}

/** What is said of a partitioned table ONLY has to hold for its partitions already. */
function requireNotNullBelow(ddl: Ddl, table: RelationRow, name: string): void {
  if (table.partitioning === undefined) return
  const lacking = ddl.editor.children(table.oid).find((child) => findColumn(child, name)?.notNull === false)
  if (lacking !== undefined)
    throw sqlError('42P16', 'constraint must be added to child tables too', {
      detail: `Column "${name}" of relation "${lacking.name}" is not already NOT NULL.`,
      hint: 'Do not specify the ONLY keyword.',
    })
}

/** Throws 42P16 for a column that the table is partitioned by. */
export function refuseKeyColumn(table: RelationRow, name: string, verb: 'alter' | 'drop'): void {
  const column = findColumn(table, name)
  const isKey = table.partitioning?.keys.some(
    ({ column: number, expression }) =>
      column !== undefined && (number === column.number || (expression !== undefined && uses(expression, column))),
  )
  if (isKey === true)
    throw sqlError(
      '42P16',
      `cannot ${verb} column "${name}" because it is part of the partition key of relation "${table.name}"`,
    )
}

const uses = (tree: unknown, column: ColumnRow): boolean => {
  if (typeof tree !== 'object' || tree === null) return false
  const node = tree as { kind?: string; column?: number }
  return (
    (node.kind === 'var' && node.column === column.number) || Object.values(tree).some((each) => uses(each, column))
  )
}

/** A table below this one that also has the column from an unrelated parent: the two would no longer agree. */
export function inheritedFromOutside({ editor }: Ddl, table: RelationRow, column: string): RelationRow | undefined {
  if (table.partitioning !== undefined) return undefined
  const family = membersOf(editor, table).map((member) => member.table)
  const isOutside = (parent: RelationRow['oid']): boolean =>
    !family.some(({ oid }) => oid === parent) && findColumn(editor.relation(parent)!, column) !== undefined
  return family.slice(1).find((child) => child.parents!.some(isOutside))
}

/** A column or constraint with a parent less; undefined: it goes too. */
export function withoutParent<T extends { readonly inheritance?: Inheritance }>(part: T, stays = false): T | undefined {
  const { inheritance, ...rest } = part
  if (inheritance === undefined) return part
  const count = inheritance.count - 1
  if (count > 0) return { ...part, inheritance: { ...inheritance, count } }
  return inheritance.local || stays ? (rest as T) : undefined
}

/** What a parent drops with ONLY becomes the child's own, even while another parent has it too. */
export function afterParentsDrop<T extends { readonly inheritance?: Inheritance }>(
  part: T,
  only: boolean,
): T | undefined {
  const { inheritance } = part
  return withoutParent(only && inheritance ? { ...part, inheritance: { ...inheritance, local: true } } : part)
}

/** A child that has the column already, from elsewhere. Throws 42804. */
export function mergeColumn(ddl: Ddl, child: RelationRow, own: ColumnRow, parent: ColumnRow): RelationRow {
  const b = binder(ddl)
  if (own.type !== parent.type || own.typmod !== parent.typmod)
    throw sqlError('42804', `child table "${child.name}" has different type for column "${own.name}"`, {
      detail: `${typeName(b, own.type, own.typmod)} versus ${typeName(b, parent.type, parent.typmod)}`,
    })
  if (own.collation !== parent.collation)
    throw sqlError('42P21', `child table "${child.name}" has different collation for column "${own.name}"`, {
      detail: [parent, own].map(({ collation }) => `"${ddl.editor.collation(collation)?.name}"`).join(' versus '),
    })
  notice(ddl, `merging definition of column "${own.name}" for child "${child.name}"`)
  return withColumn(child, { ...own, inheritance: withParent(own) })
}

/** A constraint of the table, and its share in those below it. */
export async function addConstraintToAll(
  ddl: Ddl,
  table: RelationRow,
  node: Constraint,
  adding: Adding,
  only: boolean,
): Promise<void> {
  const children = ddl.editor.children(table.oid)
  if (node.contype === 'CONSTR_CHECK' && node.is_no_inherit !== true && only && children.length > 0)
    throw sqlError('42P16', 'constraint must be added to child tables too')
  if (node.contype === 'CONSTR_FOREIGN' && table.partitioning !== undefined && only && children.length > 0)
    throw sqlError(
      '42809',
      `cannot use ONLY for foreign key on partitioned table "${table.name}" referencing relation "${node.pktable!.relname}"`,
    )
  const row = await addConstraint(ddl, table.oid, node, adding)
  if (node.indexname && table.partitioning !== undefined) return shareByParts(ddl, table, node, row)
  if (row.type === 'p' && !only && table.partitioning === undefined) await shareNotNull(ddl, table.oid, row.columns)
  if (row.type === 'p' && only)
    for (const each of row.columns) requireNotNullBelow(ddl, table, table.columns[each - 1]!.name)
  if (only && table.partitioning !== undefined && children.length > 0 && (row.type === 'p' || row.type === 'u')) {
    // It holds once each partition's index is attached to it.
    const index = current(ddl, row.index!)
    update(ddl, { ...index, index: { ...index.index!, valid: false } })
  }
  // One that was merged with an inherited one is below already.
  if (row.inheritance === undefined) await shareConstraint(ddl, table.oid, row, only)
}

/** USING INDEX of a partitioned table: each partition's part of the index becomes its part of the key. */
async function shareByParts(ddl: Ddl, table: RelationRow, node: Constraint, key: ConstraintRow): Promise<void> {
  await lockFamily(ddl, table, anyChild)
  if (key.type === 'p') await shareNotNull(ddl, table.oid, key.columns)
  for (const part of ddl.editor.children(key.index!)) {
    const partition = current(ddl, part.index!.table)
    if (!partition.constraints.some(({ type, index }) => type !== 'f' && index === part.oid))
      await addConstraintToAll(ddl, partition, { ...node, conname: '', indexname: part.name }, { fresh: false }, false)
    attachIndex(ddl, part.oid, key.index!)
  }
}

/** Children inherit no primary key, but that its columns hold no NULLs. */
async function shareNotNull(ddl: Ddl, oid: RelationRow['oid'], key: readonly number[]): Promise<void> {
  const parent = current(ddl, oid)
  for (const member of await lockFamily(ddl, parent, anyChild))
    for (const number of key) {
      const table = current(ddl, member)
      const column = findColumn(table, parent.columns[number - 1]!.name)!
      if (column.notNull) continue
      requireAlterable(ddl, table)
      await validateNotNull(ddl, table, column)
      update(ddl, withColumn(table, { ...column, notNull: true }))
    }
}

async function shareConstraint(ddl: Ddl, oid: RelationRow['oid'], row: ConstraintRow, only: boolean): Promise<void> {
  const table = current(ddl, oid)
  if (only || (row.type !== 'c' && table.partitioning === undefined) || row.noInherit === true) return
  const mode = row.type === 'f' ? 'share-row-exclusive' : 'access-exclusive'
  // A unique constraint only gives partitions an index, which disturbs neither a cursor nor a pending trigger.
  const lock = row.type === 'u' ? lockChildren : childrenOf
  for (const { oid: child } of await lock(ddl, table, mode, row.type === 'c' ? requireAlterable : anyChild)) {
    // Keys are shared with all levels at once, and who names a partition further down has locked nothing above it.
    if (row.type !== 'c') await lockPartitions(ddl, child, mode)
    if (row.type === 'c') await shareCheck(ddl, table, child, row)
    else if (row.type === 'f') await copyForeignKey(ddl, table, row, child)
    else await shareIndex(ddl, row.index!, child)
  }
}

async function shareCheck(ddl: Ddl, parent: RelationRow, child: RelationRow['oid'], row: ConstraintRow): Promise<void> {
  const table = current(ddl, child)
  const columns = columnsIn(parent, table)
  const check = inChild(row.check!, columns)
  const known = constraintNamed(table, row.name)
  if (known !== undefined) {
    if (known.type !== 'c' || !sameExpression(known.check!, check))
      throw sqlError('42710', `constraint "${row.name}" for relation "${table.name}" already exists`)
    if (known.noInherit === true || (row.validated && !known.validated))
      throw sqlError(
        '42P17',
        `constraint "${row.name}" conflicts with ${known.noInherit ? 'non-inherited' : 'NOT VALID'} constraint on relation "${table.name}"`,
      )
    notice(ddl, `merging constraint "${row.name}" with inherited definition`)
    // Those below have it already. A partition keeps no check of its own beside its parent's.
    const inheritance = table.bound === undefined ? withParent(known) : { count: 1, local: false }
    replaceConstraint(ddl, table, { ...known, inheritance })
    return
  }
  const { oid: _, parent: __, ...rest } = row
  const own: ConstraintRow = {
    ...rest,
    oid: ddl.editor.nextOid(),
    columns: row.columns.map((number) => (number > 0 ? columns[number]! : number)),
    check,
    inheritance: { count: 1, local: false },
  }
  if (own.validated) await validateCheck(ddl, table, own)
  append(ddl, child, own)
  await shareConstraint(ddl, child, own, false)
}
