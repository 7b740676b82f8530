/**
 * Foreign keys to partitioned tables. Beside the constraint itself its table has a part of it for each partition that is
 * referred to, on all levels; the going of a partition's rows is told under the part's name, as PostgreSQL does.
 *
 *     f_a_fkey   f → p        p  RANGE (a)
 *     f_a_fkey1  f → p1         ├─ p1
 *     f_a_fkey2  f → p2         └─ p2
 */
import type { Oid } from '../../../storage/keys/brand.ts'
import type { ConstraintRow, RelationRow } from '../../catalog/catalog.ts'
import { columnsIn, isReferencedPart } from '../../catalog/partitions/partitions.ts'
import { passNode } from '../../types/deadline.ts'
import { sqlError } from '../../types/error.ts'
import { current, type Ddl, lockPartitions, lockRelation, update } from '../context.ts'
import { constraintNames, nameAddition } from '../names.ts'
import { firstRow, fullName, ownQuery, quoted } from '../query.ts'
import { keysMatch } from './validate.ts'

/** The parts of a new foreign key. */
export const addReferencedParts = (ddl: Ddl, tableOid: Oid, whole: ConstraintRow): void =>
  addParts(ddl, tableOid, whole, ddl.editor.children(whole.foreignKey!.table))

/** The table is written once: with each part it would be written anew, and be longer each time. */
function addParts(ddl: Ddl, tableOid: Oid, top: ConstraintRow, first: readonly RelationRow[]): void {
  const table = current(ddl, tableOid)
  const names = constraintNames(
    ddl.editor,
    table.namespace,
    table.name,
    nameAddition(top.columns.map((number) => table.columns[number - 1]!.name)),
    'fkey',
    table.constraints.map((each) => each.name),
  )
  const partsOf = (whole: ConstraintRow, children: readonly RelationRow[]): ConstraintRow[] =>
    children.flatMap((child) => {
      if (child.bound === undefined) return []
      passNode()
      const part = partFor(ddl, whole, child, names.next().value)
      return [part, ...partsOf(part, ddl.editor.children(child.oid))]
    })
  const parts = partsOf(top, first)
  if (parts.length > 0) update(ddl, { ...table, constraints: [...table.constraints, ...parts] })
}

function partFor(ddl: Ddl, whole: ConstraintRow, partition: RelationRow, name: string): ConstraintRow {
  const { madeAnewAs: _, ...key } = whole.foreignKey!
  const columns = columnsIn(current(ddl, key.table), partition)
  const index = partition.indexes.find((each) => ddl.editor.relation(each)!.parents?.[0] === whole.index)
  return {
    ...whole,
    oid: ddl.editor.nextOid(),
    name,
    ...(index === undefined ? {} : { index }),
    foreignKey: { ...key, table: partition.oid, columns: key.columns.map((number) => columns[number]!) },
    parent: whole.oid,
    inheritance: { count: 1, local: false },
  }
}

/** Whoever refers to the partitioned table refers to its new partition. */
export async function referToPartition(ddl: Ddl, parent: RelationRow, partition: Oid): Promise<void> {
  for (const { table, constraint } of [...ddl.editor.referencing(parent.oid)]) {
    if (constraint.parent !== undefined && !isReferencedPart(table, constraint)) continue
    await lockRelation(ddl, table.oid, 'share-row-exclusive')
    addParts(ddl, table.oid, constraint, [current(ddl, partition)])
  }
}

/** A partition leaves: nobody may refer to its rows through the partitioned table. Throws 23503. */
export async function releasePartition(ddl: Ddl, partition: RelationRow): Promise<void> {
  for (const { table, constraint } of [...ddl.editor.referencing(partition.oid)]) {
    if (!isReferencedPart(table, constraint)) continue
    await lockRelation(ddl, table.oid, 'share')
    await lockPartitions(ddl, table.oid, 'share')
    await requireUnreferenced(ddl, partition, table, constraint)
    removeParts(ddl, table.oid, constraint.oid)
    const now = current(ddl, table.oid)
    update(ddl, { ...now, constraints: now.constraints.filter((each) => each.oid !== constraint.oid) })
  }
}

/** The parts of one foreign key: it has become a part itself, or goes. */
export function removeParts(ddl: Ddl, tableOid: Oid, whole: Oid): void {
  const table = current(ddl, tableOid)
  const gone = new Set<Oid>([whole])
  // A part comes after what it is a part of.
  for (const { oid, parent } of table.constraints) if (parent !== undefined && gone.has(parent)) gone.add(oid)
  gone.delete(whole)
  if (gone.size > 0) update(ddl, { ...table, constraints: table.constraints.filter(({ oid }) => !gone.has(oid)) })
}

/** ALTER CONSTRAINT changes a foreign key with all its parts. Throws XX000 for a part. */
export function forbidDerived(ddl: Ddl, table: RelationRow, { name, parent }: ConstraintRow): void {
  if (parent === undefined) return
  const above = [table, ...(table.parents ?? []).map((each) => current(ddl, each))]
  const whole = above.flatMap((row) =>
    row.constraints.filter((each) => each.oid === parent).map((each) => ({ row, each })),
  )
  throw sqlError('XX000', `cannot alter constraint "${name}" on relation "${table.name}"`, {
    detail: `Constraint "${name}" is derived from constraint "${whole[0]?.each.name}" of relation "${whole[0]?.row.name}".`,
    hint: 'You may alter the constraint it derives from, instead.',
  })
}

export function changeDeferral(
  ddl: Ddl,
  tableOid: Oid,
  oid: Oid,
  deferral: Pick<ConstraintRow, 'deferrable' | 'initiallyDeferred'>,
): void {
  const table = current(ddl, tableOid)
  const parts = table.constraints.filter(({ parent }) => parent === oid)
  update(ddl, {
    ...table,
    constraints: table.constraints.map((each) => (each.oid === oid ? { ...each, ...deferral } : each)),
  })
  for (const part of parts) changeDeferral(ddl, tableOid, part.oid, deferral)
  for (const child of ddl.editor.children(tableOid)) {
    const own = child.constraints.find(({ parent }) => parent === oid)
    if (own !== undefined) changeDeferral(ddl, child.oid, own.oid, deferral)
  }
}

async function requireUnreferenced(
  ddl: Ddl,
  partition: RelationRow,
  table: RelationRow,
  constraint: ConstraintRow,
): Promise<void> {
  const own = constraint.columns.map((number) => table.columns[number - 1]!)
  const found = await firstRow(
    ddl,
    ownQuery(
      ddl,
      `SELECT ${own.map((column) => `fk.${quoted(column.name)}`).join(', ')} FROM ${table.partitioning === undefined ? 'ONLY ' : ''}${fullName(ddl, table)} fk ` +
        `JOIN ${fullName(ddl, partition)} pk ON (${keysMatch(ddl, table, constraint)}) LIMIT 1`,
    ),
  )
  if (found === undefined) return
  const values = own.map((column, i) => ddl.editor.type(column.type).output(found[i]!, ddl.session.context))
  throw sqlError(
    '23503',
    `removing partition "${partition.name}" violates foreign key constraint "${constraint.name}"`,
    {
      detail: `Key (${own.map((column) => column.name).join(', ')})=(${values.join(', ')}) is still referenced from table "${table.name}".`,
      schema: ddl.editor.namespace(table.namespace)?.name,
      table: table.name,
      constraint: constraint.name,
    },
  )
}
