/**
 * Typed tables (CREATE TABLE … OF): a composite type says what their columns are. They change when it does, and not by themselves.
 * https://www.postgresql.org/docs/15/sql-createtable.html
 */
import type { AlterTableCmd, ColumnDef, TypeName } from '@pgsql/types'
import { resolveTypeName, typeName } from '../../binder/binder.ts'
import type { RelationRow } from '../../catalog/catalog.ts'
import { sqlError } from '../../types/error.ts'
import {
  binder,
  current,
  type Ddl,
  lockRelation,
  requireRelationOwner,
  requireRight,
  requireUpgraded,
  update,
} from '../context.ts'
import { type ColumnDraft, draftColumn } from './columns.ts'
import { requireNotInUse } from './in-use.ts'

/** The composite type that OF names, as its relation. Throws 42809. */
export async function openRowType(ddl: Ddl, name: TypeName): Promise<RelationRow> {
  const { location: _, ...unplaced } = name
  const type = ddl.editor.typeRow(resolveTypeName(binder(ddl), unplaced).type)!
  if (ddl.editor.relation(type.relation)?.kind !== 'c')
    throw sqlError('42809', `type ${typeName(binder(ddl), type.oid)} is not a composite type`)
  requireRight(ddl, 'type', type.oid, 'U')
  requireUpgraded(ddl, 'typed tables')
  await lockRelation(ddl, type.relation, 'access-share')
  return current(ddl, type.relation)
}

const liveColumns = ({ columns }: RelationRow) => columns.filter((column) => !column.dropped)

export const typedDrafts = (type: RelationRow): ColumnDraft[] =>
  liveColumns(type).map(({ name, type, typmod, collation }, i) => ({
    row: { number: i + 1, name, type, typmod, collation, dimensions: 0, notNull: false, dropped: false },
    default: undefined,
    bound: undefined,
    generated: undefined,
    identity: undefined,
    serial: false,
    constraints: [],
  }))

/** `column WITH OPTIONS …`: what the table adds to a column of the type. */
export function optionsDraft(ddl: Ddl, table: string, drafts: readonly ColumnDraft[], def: ColumnDef): ColumnDraft {
  const known = drafts.find(({ row }) => row.name === def.colname)?.row
  if (known === undefined) throw sqlError('42703', `column "${def.colname}" does not exist`)
  const own = draftColumn(ddl, table, def, known.number, undefined, known)
  if (own.identity !== undefined) throw sqlError('0A000', 'identity columns are not supported on typed tables')
  if (own.generated !== undefined) throw sqlError('0A000', 'generated columns are not supported on typed tables')
  return { ...own, row: { ...known, notNull: own.row.notNull } }
}

/** ALTER TABLE … OF. */
export async function makeTyped(ddl: Ddl, table: RelationRow, name: TypeName): Promise<void> {
  const type = await openRowType(ddl, name)
  if (table.parents !== undefined) throw sqlError('42809', 'typed tables cannot inherit')
  const [own, wanted] = [liveColumns(table), liveColumns(type)]
  wanted.forEach((column, i) => {
    const found = own[i]
    if (found === undefined) throw sqlError('42804', `table is missing column "${column.name}"`)
    if (found.name !== column.name)
      throw sqlError('42804', `table has column "${found.name}" where type requires "${column.name}"`)
    if (found.type !== column.type || found.typmod !== column.typmod || found.collation !== column.collation)
      throw sqlError('42804', `table "${table.name}" has different type for column "${column.name}"`)
  })
  if (own.length > wanted.length) throw sqlError('42804', `table has extra column "${own[wanted.length]!.name}"`)
  update(ddl, { ...current(ddl, table.oid), ofType: type.rowType })
}

/** ALTER TABLE … NOT OF. */
export function makeUntyped(ddl: Ddl, { ofType, ...table }: RelationRow): void {
  if (ofType === undefined) throw sqlError('42809', `"${table.name}" is not a typed table`)
  update(ddl, table)
}

const REFUSED: Partial<Record<NonNullable<AlterTableCmd['subtype']>, string>> = {
  AT_AddColumn: 'cannot add column to typed table',
  AT_DropColumn: 'cannot drop column from typed table',
  AT_AlterColumnType: 'cannot alter column type of typed table',
  AT_AddInherit: 'cannot change inheritance of typed table',
}

/** Throws 42809 for what only the table's type may do. */
export function checkTyped(table: RelationRow, { subtype }: AlterTableCmd): void {
  const message = table.ofType === undefined ? undefined : REFUSED[subtype!]
  if (message !== undefined) throw sqlError('42809', message)
}

/**
 * The tables that follow a change of a composite type's columns, locked. Throws 2BP01 when there are some, without CASCADE, and 42501
 * where one of them, or of their children, is another's.
 */
export async function typedTablesOf(ddl: Ddl, type: RelationRow, cascades: boolean): Promise<RelationRow[]> {
  if (type.kind !== 'c') return []
  const tables = [...ddl.editor.ownAll('relation')].filter(({ ofType }) => ofType === type.rowType)
  if (tables.length > 0 && !cascades)
    throw sqlError('2BP01', `cannot alter type "${type.name}" because it is the type of a typed table`, {
      hint: 'Use ALTER ... CASCADE to alter the typed tables too.',
    })
  const family = new Set(tables.map(({ oid }) => oid))
  for (const oid of family) {
    await lockRelation(ddl, oid, 'access-exclusive')
    const table = current(ddl, oid)
    requireRelationOwner(ddl, table)
    requireNotInUse(ddl, table, 'ALTER TABLE')
    for (const child of ddl.editor.children(oid)) family.add(child.oid)
  }
  return tables.map(({ oid }) => current(ddl, oid))
}
