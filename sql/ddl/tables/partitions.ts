/**
 * A table becomes a partition: its bound, and all that the partitioned table has for every row: indexes and keys, foreign
 * keys, row triggers. Each part of a partition knows the whole that it belongs to.
 */
import type { ColumnDef, PartitionBoundSpec } from '@pgsql/types'
import type { Oid } from '../../../storage/keys/brand.ts'
import type { ConstraintRow, RelationRow, TriggerRow } from '../../catalog/catalog.ts'
import { isWholeRow } from '../../catalog/descriptors/whole-rows.ts'
import { columnsIn, isReferencedPart, partitionsBelow, partitionsOf } from '../../catalog/partitions/partitions.ts'
import type { Expression } from '../../plan/expression.ts'
import { mapTree, sameExpression } from '../../plan/walk.ts'
import { sqlError } from '../../types/error.ts'
import { withColumn } from '../alter-target.ts'
import { current, type Ddl, lockPartitions, lockRelation, update } from '../context.ts'
import { copyIndex } from '../indexes/index-copy.ts'
import { chooseConstraintName, nameAddition } from '../names.ts'
import { type ColumnDraft, draftColumn } from './columns.ts'
import { referToPartition, removeParts } from './foreign-parts.ts'
import { requireNotWritten } from './in-use.ts'
import { inChild } from './inherit.ts'
import { boundOf } from './partition-bounds.ts'
import { checkDefault } from './partition-rows.ts'
import { fillIndex, reorderTable } from './storage.ts'
import { validateForeignKey, validateNotNull } from './validate.ts'

/** PARTITION OF … (column …): what the partition has beside what its parent says of the column. */
export function partitionDraft(ddl: Ddl, name: string, inherited: readonly ColumnDraft[], def: ColumnDef): ColumnDraft {
  const known = inherited.find((draft) => draft.row.name === def.colname)
  if (known === undefined) throw sqlError('42703', `column "${def.colname}" does not exist`)
  const own = draftColumn(ddl, name, def, known.row.number, undefined, known.row)
  if (own.identity !== undefined) throw sqlError('0A000', 'identity columns are not supported on partitions')
  if (own.generated !== undefined && known.row.generated === undefined)
    throw sqlError('0A000', 'generated columns are not supported on partitions')
  return {
    ...own,
    bound: own.default === undefined ? known.bound : undefined,
    row: { ...known.row, notNull: known.row.notNull || own.row.notNull },
  }
}

/** A new, empty table. */
export async function becomePartition(
  ddl: Ddl,
  table: Oid,
  parent: RelationRow,
  spec: PartitionBoundSpec,
): Promise<void> {
  const row = current(ddl, table)
  const { fallback } = partitionsOf(ddl.editor, parent)
  update(ddl, { ...row, bound: boundOf(ddl, row.name, parent, spec) })
  if (fallback !== undefined) await checkDefault(ddl, parent, fallback, true)
}

/** What the partitioned table has for all its rows. `fresh`: the partition has none yet. */
export async function inheritParts(ddl: Ddl, table: Oid, parent: RelationRow, fresh = true): Promise<void> {
  for (const index of parent.indexes) await shareIndex(ddl, index, table, fresh)
  await referToPartition(ddl, parent, table)
  for (const constraint of parent.constraints) {
    if (constraint.foreignKey === undefined || isReferencedPart(parent, constraint)) continue
    await lockRelation(ddl, constraint.foreignKey.table, 'share-row-exclusive')
    await lockPartitions(ddl, constraint.foreignKey.table, 'share-row-exclusive')
    await copyForeignKey(ddl, parent, constraint, table, fresh)
  }
  copyTriggers(ddl, parent, table)
}

/** A partition's part of an index: one that it has already and that is alike, or a new one. Partitions below get theirs. */
export async function shareIndex(ddl: Ddl, parentIndex: Oid, tableOid: Oid, fresh = false): Promise<void> {
  const whole = current(ddl, parentIndex)
  const parent = current(ddl, whole.index!.table)
  const table = current(ddl, tableOid)
  const columns = columnsIn(parent, table)
  const isKey = parent.constraints.some((each) => each.index === parentIndex && each.type !== 'f')
  const alike = table.indexes
    .map((each) => current(ddl, each))
    .filter((each) => each.parents === undefined && each.index!.valid && isShare(table, each, whole, columns, isKey))
  // A unique constraint stands in for the primary key only where the partition has another primary key.
  const standIn = table.constraints.some(({ type }) => type === 'p') ? alike[0] : undefined
  const own = whole.index!.primary ? (alike.find((each) => each.index!.primary) ?? standIn) : alike[0]
  // Before there is an index without entries, in which a query would find no row.
  if (whole.index!.primary)
    await requirePresent(
      ddl,
      tableOid,
      keyColumns(whole).map((number) => columns[number]!),
      fresh,
    )
  const part = own ?? copyIndex(ddl, parent, parentIndex, tableOid, columns)
  attachIndex(ddl, part.oid, parentIndex)
  if (whole.index!.primary && !part.index!.primary)
    for (const below of partitionsBelow(ddl.editor, part))
      await requirePresent(ddl, below.index!.table, keyColumns(below), fresh)
  if (own === undefined && !fresh) {
    requireNotWritten(ddl, tableOid, 'CREATE INDEX', table)
    if (part.index!.clustered) await reorderTable(ddl, table, current(ddl, tableOid))
    else await fillIndex(ddl, current(ddl, tableOid), current(ddl, part.oid))
  }
  if (own === undefined)
    for (const child of ddl.editor.children(tableOid)) await shareIndex(ddl, part.oid, child.oid, fresh)
}

const keyColumns = ({ index }: RelationRow): number[] => index!.keys.map(({ column }) => column)

/** The columns of a primary key hold no NULLs. */
async function requirePresent(ddl: Ddl, table: Oid, columns: readonly number[], fresh: boolean): Promise<void> {
  for (const number of columns) {
    const row = current(ddl, table)
    const column = row.columns[number - 1]!
    if (column.notNull) continue
    if (!fresh) await validateNotNull(ddl, row, column)
    update(ddl, withColumn(row, { ...column, notNull: true }))
  }
}

/** Whether an index of the partition does what the partitioned table's does. */
export function isShare(
  table: RelationRow,
  part: RelationRow,
  whole: RelationRow,
  columns: readonly number[],
  isKey: boolean,
): boolean {
  const [own, other] = [part.index!, whole.index!]
  const plain = (e: Expression | undefined) =>
    e && mapTree(e, (node) => (isWholeRow(node) ? { ...node, type: table.rowType } : node))
  const same = (a: Expression | undefined, b: Expression | undefined) =>
    sameExpression(plain(a), plain(inChild(b, columns)))
  return (
    own.method === other.method &&
    own.unique === other.unique &&
    own.nullsNotDistinct === other.nullsNotDistinct &&
    own.keys.length === other.keys.length &&
    own.include.length === other.include.length &&
    own.include.every((number, i) => number === columns[other.include[i]!]) &&
    own.keys.every((key, i) => {
      const theirs = other.keys[i]!
      return (
        key.column === (theirs.column === 0 ? 0 : columns[theirs.column]) &&
        key.opclass === theirs.opclass &&
        key.collation === theirs.collation &&
        key.folded === theirs.folded &&
        same(key.expression, theirs.expression)
      )
    }) &&
    same(own.predicate, other.predicate) &&
    (!isKey || table.constraints.some((each) => each.index === part.oid && each.type !== 'f'))
  )
}

/** The index, and the constraint it belongs to, become a part of the partitioned table's. */
export function attachIndex(ddl: Ddl, index: Oid, parentOid: Oid): void {
  const row = update(ddl, { ...current(ddl, index), parents: [parentOid] })
  const table = current(ddl, row.index!.table)
  const above = current(ddl, current(ddl, parentOid).index!.table)
  const whole = above.constraints.find((each) => each.index === parentOid && each.type !== 'f')
  if (whole === undefined) return
  const constraints = table.constraints.map((each) =>
    each.index === index && each.type !== 'f'
      ? { ...each, parent: whole.oid, inheritance: { count: 1, local: false } }
      : each,
  )
  update(ddl, { ...table, constraints })
}

/** Whether a table has the foreign key already that it is to have as a partition. */
function isSameKey(own: ConstraintRow, whole: ConstraintRow, columns: readonly number[]): boolean {
  const [key, other] = [own.foreignKey, whole.foreignKey!]
  return (
    key !== undefined &&
    own.parent === undefined &&
    own.validated &&
    key.table === other.table &&
    key.match === other.match &&
    key.onUpdate === other.onUpdate &&
    key.onDelete === other.onDelete &&
    own.deferrable === whole.deferrable &&
    own.initiallyDeferred === whole.initiallyDeferred &&
    own.columns.length === whole.columns.length &&
    own.columns.every((number, i) => number === columns[whole.columns[i]!] && key.columns[i] === other.columns[i])
  )
}

/** A foreign key of all the partitioned table's rows, as the partition's own. */
export async function copyForeignKey(
  ddl: Ddl,
  parent: RelationRow,
  constraint: ConstraintRow,
  tableOid: Oid,
  fresh = false,
): Promise<void> {
  const table = current(ddl, tableOid)
  const columns = columnsIn(parent, table)
  const { madeAnewAs: _, ...key } = constraint.foreignKey!
  const foreignKey = { ...key, onDeleteColumns: key.onDeleteColumns.map((number) => columns[number]!) }
  const same = table.constraints.find((each) => isSameKey(each, constraint, columns))
  if (same !== undefined) {
    const constraints = table.constraints.map((each) =>
      each === same ? { ...each, foreignKey, parent: constraint.oid, inheritance: { count: 1, local: false } } : each,
    )
    update(ddl, { ...table, constraints })
    removeParts(ddl, tableOid, same.oid)
    return
  }
  const name = table.constraints.some((each) => each.name === constraint.name)
    ? chooseConstraintName(
        ddl.editor,
        table.namespace,
        table.name,
        nameAddition(constraint.columns.map((number) => table.columns[columns[number]! - 1]!.name)),
        'fkey',
        table.constraints.map((each) => each.name),
      )
    : constraint.name
  const own: ConstraintRow = {
    ...constraint,
    oid: ddl.editor.nextOid(),
    name,
    columns: constraint.columns.map((number) => columns[number]!),
    foreignKey,
    parent: constraint.oid,
    inheritance: { count: 1, local: false },
  }
  update(ddl, { ...table, constraints: [...table.constraints, own] })
  if (!fresh && own.validated && table.partitioning === undefined)
    await validateForeignKey(ddl, current(ddl, tableOid), own)
  for (const child of ddl.editor.children(tableOid)) await copyForeignKey(ddl, table, own, child.oid, fresh)
}

/** Row triggers fire in the partition that a row lies in. */
export function copyTriggers(ddl: Ddl, parent: RelationRow, tableOid: Oid, only?: Oid, replaces = false): void {
  const table = current(ddl, tableOid)
  const columns = columnsIn(parent, table)
  const copies = (parent.triggers ?? [])
    .filter((trigger) => trigger.level === 'row' && (only === undefined || trigger.oid === only))
    .map((trigger): TriggerRow => {
      const known = table.triggers?.find((each) => each.name === trigger.name)
      if (known !== undefined && (replaces ? known.constraint !== undefined : known.parent === undefined))
        throw sqlError('42710', `trigger "${trigger.name}" for relation "${table.name}" already exists`)
      return {
        ...trigger,
        oid: known?.oid ?? ddl.editor.nextOid(),
        parent: trigger.oid,
        columns: trigger.columns.map((number) => columns[number]!),
        ...(trigger.when === undefined ? {} : { when: inChild(trigger.when, columns) }),
        ...(trigger.constraint === undefined
          ? {}
          : { constraint: { ...trigger.constraint, oid: ddl.editor.nextOid() } }),
      }
    })
  if (copies.length === 0) return
  const others = (table.triggers ?? []).filter((each) => !copies.some(({ name }) => name === each.name))
  const now = update(ddl, { ...table, triggers: [...others, ...copies] })
  for (const child of ddl.editor.children(tableOid))
    for (const copy of copies) copyTriggers(ddl, now, child.oid, copy.oid, replaces)
}
