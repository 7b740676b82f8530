/** ALTER TABLE … ADD COLUMN and DROP COLUMN, in a table and those below it. */

import type { AlterTableCmd, Constraint } from '@pgsql/types'
import type { ColumnRow, RelationRow } from '../../catalog/catalog.ts'
import { columnsIn } from '../../catalog/partitions/partitions.ts'
import { domainDefault, hasDomainRules } from '../../catalog/types/domains.ts'
import { compileEnv } from '../../executor/executor.ts'
import { compileExpression } from '../../executor/expression/compile.ts'
import { constantFold } from '../../executor/expression/evaluate.ts'
import type { Execution } from '../../executor/operator.ts'
import type { Expression } from '../../plan/expression.ts'
import { sqlError } from '../../types/error.ts'
import type { Row, Value } from '../../types/value.ts'
import { withColumn } from '../alter-target.ts'
import { CLASS, current, type Ddl, notice, update } from '../context.ts'
import type { ObjectAddress } from '../drop/depend.ts'
import { drop } from '../drop/drop.ts'
import { REWRITTEN, tableRewritten } from '../events/event-firing.ts'
import { findColumn } from '../indexes/index-make.ts'
import { followRowShapes, refillOverRows } from '../types/row-shapes.ts'
import { refuseRowUses } from '../types/type-uses.ts'
import { isVolatile } from '../volatility.ts'
import {
  afterParentsDrop,
  anyChild,
  childrenOf,
  mergeColumn,
  refuseKeyColumn,
  requireAlterable,
} from './alter-family.ts'
import { type ColumnDraft, checkColumnType, draftColumn, finishColumn } from './columns.ts'
import { inChild } from './inherit.ts'
import { rewriteTable } from './storage.ts'
import { noteNewColumn } from './sync-columns.ts'
import { beforeRespelling, noteRespelled } from './sync-types.ts'
import { validateNotNull } from './validate.ts'

// ── ADD COLUMN ─────────────────────────────────────────────────────────────────────────────────────────────────

/** A constraint that was written with a new column. */
export interface ColumnConstraint {
  readonly node: Constraint
  readonly column: string
}

/** Gives the column's constraints, to be added later: they may need other columns and keys of the same statement. */
export async function addColumn(ddl: Ddl, table: RelationRow, command: AlterTableCmd): Promise<ColumnConstraint[]> {
  if (command.def === undefined || !('ColumnDef' in command.def)) return []
  const def = command.def.ColumnDef
  if (findColumn(table, def.colname!) !== undefined) {
    const message = `column "${def.colname}" of relation "${table.name}" already exists`
    if (command.missing_ok !== true) throw sqlError('42701', message)
    notice(ddl, `${message}, skipping`, '42701')
    return []
  }
  if (['tableoid', 'cmax', 'xmax', 'cmin', 'xmin', 'ctid'].includes(def.colname!))
    throw sqlError('42701', `column name "${def.colname}" conflicts with a system column name`)
  if (table.columns.length >= 1600) throw sqlError('54011', 'tables can have at most 1600 columns')
  const draft = draftColumn(ddl, table.name, def, table.columns.length + 1, table.rowType)
  const added = await putColumn(ddl, table, draft)
  if (table.kind === 'c') return []
  // Rows get their values once all tables have the column: a default's function may read the whole family.
  for (const each of [added, ...(await addBelow(ddl, added))]) await fillColumn(ddl, each)
  return draft.constraints.map((node) => ({ node, column: draft.row.name }))
}

interface Added {
  /** As it was before. */
  readonly table: RelationRow
  /** As it will be. In the catalog it takes NULLs until the rows have been looked at. */
  readonly column: ColumnRow
}

/** Those that inherit from the table get the column too, with its default. */
async function addBelow(ddl: Ddl, { table: { oid: parentOid }, column }: Added): Promise<Added[]> {
  const all: Added[] = []
  for (const child of await childrenOf(ddl, current(ddl, parentOid))) {
    const parent = current(ddl, parentOid)
    const table = current(ddl, child.oid)
    const own = findColumn(table, column.name)
    if (own !== undefined) {
      update(ddl, mergeColumn(ddl, table, own, column))
      continue
    }
    checkColumnType(ddl, column.name, column.type, [table.rowType])
    const { missing: _, default: value, identity: __, acl: ___, ...rest } = column
    const number = table.columns.length + 1
    const columns = columnsIn(parent, { ...table, columns: [...table.columns, { ...rest, number }] })
    const added = await putColumn(ddl, table, {
      row: { ...rest, number, inheritance: { count: 1, local: false } },
      default: undefined,
      bound: column.identity === undefined ? value && inChild(value, columns) : undefined,
      generated: undefined,
      identity: undefined,
      serial: false,
      constraints: [],
    })
    all.push(added, ...(await addBelow(ddl, added)))
  }
  return all
}

async function putColumn(ddl: Ddl, table: RelationRow, draft: ColumnDraft): Promise<Added> {
  await beforeRespelling(ddl, [table.rowType])
  const mark = ddl.editor.mark()
  const row = update(ddl, { ...table, columns: [...table.columns, { ...draft.row, notNull: false }] })
  await followRowShapes(ddl, mark)
  await noteRespelled(ddl, [table.rowType])
  const column = await finishColumn(ddl, row, draft)
  update(ddl, withColumn(current(ddl, table.oid), { ...column, notNull: false }))
  // A primary key looks at the rows itself, when it is added.
  const isKey = draft.constraints.some((each) => each.contype === 'CONSTR_PRIMARY')
  return { table, column: { ...column, notNull: column.notNull && !isKey } }
}

/** Its value in the rows that are there. */
async function fillColumn(ddl: Ddl, { table, column }: Added): Promise<void> {
  let row = current(ddl, table.oid)
  const expression = column.default ?? domainDefault(ddl.editor, column.type)
  if (expression !== undefined) refuseRowUses(ddl, table)
  const ruled = hasDomainRules(ddl.editor, column.type)
  if (column.generated !== undefined || (expression !== undefined && (ruled || isVolatile(ddl, expression)))) {
    const x = ddl.session.runner.newExecution(ddl.session.transaction.ensure(), 0, [])
    // A generated column's value is filled in by the rewrite itself.
    const value = column.generated !== undefined ? (): Value => null : bound(ddl, expression!)
    await tableRewritten(ddl, 'ALTER TABLE', table.oid, REWRITTEN.default)
    row = await rewriteTable(ddl, table, row, (old) => [...old, value([], x)])
  } else if (expression !== undefined) {
    const x = ddl.session.runner.newExecution(ddl.session.transaction.ensure(), 0, [])
    const folded = constantFold(expression, ddl.editor, ddl.session.context)
    const value = folded.kind === 'const' ? folded.value : bound(ddl, expression)([], x)
    if (value !== null) {
      row = update(ddl, withColumn(row, { ...findColumn(row, column.name)!, missing: { value } }))
      await refillOverRows(ddl, [table.rowType])
    }
  }
  if (column.notNull) {
    if (findColumn(row, column.name)!.missing === undefined) await validateNotNull(ddl, row, column)
    row = update(
      ddl,
      withColumn(current(ddl, table.oid), { ...findColumn(current(ddl, table.oid), column.name)!, notNull: true }),
    )
  }
  await noteNewColumn(ddl, row, column)
}

const bound = (ddl: Ddl, e: Expression): ((row: Row, x: Execution) => Value) =>
  compileExpression(e, compileEnv(ddl.editor, 'often'))

// ── DROP COLUMN ────────────────────────────────────────────────────────────────────────────────────────────────

export async function dropColumn(ddl: Ddl, table: RelationRow, command: AlterTableCmd, only: boolean): Promise<void> {
  const column = findColumn(table, command.name!)
  if (column === undefined) {
    if (['tableoid', 'cmax', 'xmax', 'cmin', 'xmin', 'ctid'].includes(command.name!))
      throw sqlError('0A000', `cannot drop system column "${command.name}"`)
    const message = `column "${command.name}" of relation "${table.name}" does not exist`
    if (command.missing_ok !== true) throw sqlError('42703', message)
    return notice(ddl, `${message}, skipping`)
  }
  // All at once: the children's defaults depend on a sequence that goes with the parent's column.
  await drop(ddl, await goingWith(ddl, table, column, only), command.behavior === 'DROP_CASCADE')
}

/** The column, and those below that have no other reason to be. The others count one parent less. */
async function goingWith(ddl: Ddl, table: RelationRow, column: ColumnRow, only: boolean): Promise<ObjectAddress[]> {
  const going: ObjectAddress[] = [{ classOid: CLASS.relation, object: table.oid, sub: column.number }]
  for (const { oid: child } of await childrenOf(ddl, table, 'access-exclusive', anyChild)) {
    const below = current(ddl, child)
    const own = findColumn(below, column.name)
    if (own === undefined) continue
    const { inheritance: _, ...rest } = own
    const kept = afterParentsDrop(own, only)
    if (kept !== undefined) update(ddl, withColumn(below, kept))
    else {
      requireAlterable(ddl, below)
      refuseKeyColumn(below, own.name, 'drop')
      update(ddl, withColumn(below, rest))
      going.push(...(await goingWith(ddl, current(ddl, child), rest, false)))
    }
  }
  return going
}
