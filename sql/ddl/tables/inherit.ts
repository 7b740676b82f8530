/**
 * What a table takes from its parents (PostgreSQL 15 manual, "CREATE TABLE", INHERITS and PARTITION OF): their columns, in
 * their order, before its own; defaults; checks. The same name is the same column: types must agree, NOT NULL adds up.
 */
import type { Node, RangeVar } from '@pgsql/types'
import { errorAt, typeName } from '../../binder/binder.ts'
import type { ConstraintRow, RelationRow } from '../../catalog/catalog.ts'
import { columnsIn } from '../../catalog/partitions/partitions.ts'
import type { Expression } from '../../plan/expression.ts'
import { replaceVars, sameExpression } from '../../plan/walk.ts'
import { sqlError } from '../../types/error.ts'
import { binder, current, type Ddl, notice, requireOpen, requireRelationOwner, update } from '../context.ts'
import type { ColumnDraft } from './columns.ts'
import { append } from './constraint-rows.ts'
import { requireNotWritten } from './in-use.ts'

/** Locks them. `isPartition`: the one parent is a partitioned table. Throws 42809 for what cannot have children. */
export async function openParents(
  ddl: Ddl,
  nodes: readonly Node[],
  persistence: RelationRow['persistence'],
  isPartition: boolean,
): Promise<RelationRow[]> {
  const parents: RelationRow[] = []
  for (const node of nodes) {
    const name = (node as { RangeVar: RangeVar }).RangeVar
    const parent = await requireOpen(ddl, name, isPartition ? 'access-exclusive' : 'share-update-exclusive')
    if (!isPartition || parent.kind !== 'r') requireParent(parent)
    else if (parent.partitioning === undefined) throw sqlError('42P17', `"${parent.name}" is not partitioned`)
    else requireNotWritten(ddl, parent.oid, 'CREATE TABLE .. PARTITION OF', parent)
    if (parent.persistence === 't' && persistence !== 't')
      throw sqlError(
        '42809',
        isPartition
          ? `cannot create a permanent relation as partition of temporary relation "${parent.name}"`
          : `cannot inherit from temporary relation "${parent.name}"`,
      )
    if (isPartition && persistence === 't' && parent.persistence !== 't')
      throw sqlError('42809', `cannot create a temporary relation as partition of permanent relation "${parent.name}"`)
    requireRelationOwner(ddl, parent)
    if (parents.some((each) => each.oid === parent.oid))
      throw sqlError('42P07', `relation "${parent.name}" would be inherited from more than once`)
    parents.push(parent)
  }
  return parents
}

/** Only tables have children; partitions and partitioned tables have no other children than their partitions. Throws 42809. */
export function requireParent(parent: RelationRow): void {
  if (parent.kind !== 'r')
    throw sqlError('42809', `inherited relation "${parent.name}" is not a table or foreign table`)
  if (parent.partitioning !== undefined)
    throw sqlError('42809', `cannot inherit from partitioned table "${parent.name}"`)
  if (parent.bound !== undefined) throw sqlError('42809', `cannot inherit from partition "${parent.name}"`)
}

/** An expression over the parent's columns, over those of its child. */
export function inChild<T>(tree: T, columns: readonly number[]): T {
  return replaceVars(tree, (_, column, original): Expression | undefined =>
    column > 0 ? { ...original, column: columns[column]! } : undefined,
  )
}

/** The parents' columns as drafts; `conflicting`: those whose defaults differ, which the child has to settle. */
export function inheritedDrafts(
  ddl: Ddl,
  parents: readonly RelationRow[],
): { readonly drafts: ColumnDraft[]; readonly conflicting: Set<string> } {
  const drafts: ColumnDraft[] = []
  const conflicting = new Set<string>()
  for (const parent of parents) {
    const numbers = [0]
    let next = drafts.length + 1
    for (const column of parent.columns) {
      const known = drafts.find((draft) => !column.dropped && draft.row.name === column.name)
      numbers.push(column.dropped ? 0 : (known?.row.number ?? next++))
    }
    for (const column of parent.columns) {
      if (column.dropped) continue
      const own = column.default === undefined || column.identity !== undefined ? undefined : column.default
      const bound = own && inChild(own, numbers)
      const at = drafts.findIndex((draft) => draft.row.name === column.name)
      const known = drafts[at]
      if (known === undefined) {
        const { type, typmod, collation, notNull, storageMode, generated } = column
        drafts.push({
          row: {
            number: numbers[column.number]!,
            name: column.name,
            type,
            typmod,
            collation,
            ...(column.dimensions === undefined ? {} : { dimensions: column.dimensions }),
            notNull,
            dropped: false,
            ...(storageMode === undefined ? {} : { storageMode }),
            ...(generated === undefined ? {} : { generated }),
            inheritance: { count: 1, local: false },
          },
          default: undefined,
          bound,
          generated: undefined,
          identity: undefined,
          serial: false,
          constraints: [],
        })
        continue
      }
      notice(ddl, `merging multiple inherited definitions of column "${column.name}"`)
      requireSame(ddl, `inherited column "${column.name}"`, known.row, column)
      if (known.row.generated !== column.generated)
        throw sqlError('42804', `inherited column "${column.name}" has a generation conflict`)
      if (bound !== undefined && known.bound !== undefined && !sameExpression(bound, known.bound))
        conflicting.add(column.name)
      drafts[at] = {
        ...known,
        bound: known.bound ?? bound,
        row: {
          ...known.row,
          notNull: known.row.notNull || column.notNull,
          inheritance: { count: known.row.inheritance!.count + 1, local: false },
        },
      }
    }
  }
  return { drafts, conflicting }
}

interface Typed {
  readonly type: ColumnDraft['row']['type']
  readonly typmod: number
  readonly collation: ColumnDraft['row']['collation']
}

function requireSame(ddl: Ddl, what: string, a: Typed, b: Typed): void {
  const context = binder(ddl)
  if (a.type !== b.type || a.typmod !== b.typmod)
    throw sqlError('42804', `${what} has a type conflict`, {
      detail: `${typeName(context, a.type, a.typmod)} versus ${typeName(context, b.type, b.typmod)}`,
    })
  if (a.collation !== b.collation) {
    const name = (collation: Typed['collation']) => ddl.editor.collation(collation)?.name ?? ''
    throw sqlError('42P21', `${what} has a collation conflict`, {
      detail: `"${name(a.collation)}" versus "${name(b.collation)}"`,
    })
  }
}

/** A column that the statement defines too, as its `place`th from 1. */
export function mergedDraft(ddl: Ddl, inherited: ColumnDraft, own: ColumnDraft, place: number): ColumnDraft {
  const { name } = own.row
  if (place === inherited.row.number) notice(ddl, `merging column "${name}" with inherited definition`)
  else
    notice(ddl, `moving and merging column "${name}" with inherited definition`, '00000', {
      detail: 'User-specified column moved to the position of the inherited column.',
    })
  requireSame(ddl, `column "${name}"`, inherited.row, own.row)
  if (inherited.row.generated !== undefined) {
    if (own.default !== undefined)
      throw sqlError('42611', `column "${name}" inherits from generated column but specifies default`)
    if (own.identity !== undefined)
      throw sqlError('42611', `column "${name}" inherits from generated column but specifies identity`)
  }
  const generates = own.row.generated !== undefined && inherited.row.generated === undefined
  const hasDefault =
    generates || own.bound !== undefined || own.default !== undefined || own.serial || own.identity !== undefined
  return {
    ...own,
    bound: hasDefault ? own.bound : inherited.bound,
    row: {
      ...inherited.row,
      notNull: inherited.row.notNull || own.row.notNull,
      ...(own.row.identity === undefined ? {} : { identity: own.row.identity }),
      ...(generates && { generated: 'stored' }),
      inheritance: { count: inherited.row.inheritance!.count, local: true },
    },
  }
}

/** The parents' checks. One that several have, under one name, is one. */
export function inheritChecks(ddl: Ddl, child: RelationRow, parents: readonly RelationRow[]): void {
  for (const parent of parents) {
    const columns = columnsIn(parent, current(ddl, child.oid))
    for (const constraint of parent.constraints) {
      if (constraint.type !== 'c' || constraint.noInherit === true) continue
      const table = current(ddl, child.oid)
      const check = inChild(constraint.check!, columns)
      const known = table.constraints.find((each) => each.type === 'c' && each.name === constraint.name)
      if (known !== undefined) {
        if (!sameExpression(known.check!, check))
          throw sqlError(
            '42710',
            `check constraint name "${constraint.name}" appears multiple times but with different expressions`,
          )
        replaceConstraint(ddl, table, { ...known, inheritance: withParent(known) })
        continue
      }
      append(ddl, child.oid, {
        ...constraint,
        oid: ddl.editor.nextOid(),
        columns: constraint.columns.map((number) => (number > 0 ? columns[number]! : number)),
        validated: true,
        check,
        inheritance: { count: 1, local: false },
      })
    }
  }
}

/** One parent more. */
export const withParent = ({ inheritance }: Pick<ConstraintRow, 'inheritance'>) => ({
  count: (inheritance?.count ?? 0) + 1,
  local: inheritance?.local ?? true,
})

export function replaceConstraint(ddl: Ddl, table: RelationRow, row: ConstraintRow): void {
  const constraints = table.constraints.map((each) => (each.oid === row.oid ? row : each))
  update(ddl, { ...table, constraints })
}

/** A column that conflicting defaults were inherited for. */
export const conflictingDefaults = (ddl: Ddl, name: string) =>
  errorAt(binder(ddl), '42611', `column "${name}" inherits conflicting default values`, undefined, {
    hint: 'To resolve the conflict, specify a default explicitly.',
  })
