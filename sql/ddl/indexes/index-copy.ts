/** An index made again on another table: for LIKE … INCLUDING INDEXES, and for what a partitioned table's partitions have. */
import type { Oid } from '../../../storage/keys/brand.ts'
import type { RelationRow } from '../../catalog/catalog.ts'
import type { Expression } from '../../plan/expression.ts'
import { sqlError } from '../../types/error.ts'
import { current, type Ddl } from '../context.ts'
import { chooseRelationName, indexColumnNames, nameAddition } from '../names.ts'
import { append } from '../tables/constraint-rows.ts'
import { inChild } from '../tables/inherit.ts'
import { putIndex } from './index-make.ts'

/** With its constraint, but without entries. `columns`: by attribute number of `from`, the column's number in the other table. */
export function copyIndex(
  ddl: Ddl,
  from: RelationRow,
  wanted: Oid,
  tableOid: Oid,
  columns: readonly number[],
  adapted = (e: Expression): Expression => e,
): RelationRow {
  const old = ddl.editor.relation(wanted)!
  const index = old.index!
  const { method } = index
  const constraint = from.constraints.find((one) => one.index === wanted && one.type !== 'f')
  const table = current(ddl, tableOid)
  if (index.primary && table.indexes.some((each) => current(ddl, each).index!.primary))
    throw sqlError('42P16', `multiple primary keys for table "${table.name}" are not allowed`)
  const include = index.include.map((number) => columns[number]!)
  const keys = index.keys.map((key, i) => ({
    ...key,
    name: key.expression === undefined ? table.columns[columns[key.column]! - 1]!.name : old.columns[i]!.name,
    column: key.column === 0 ? 0 : columns[key.column]!,
    ...(key.expression === undefined ? {} : { expression: adapted(inChild(key.expression, columns)) }),
  }))
  const addition = nameAddition(
    indexColumnNames([...keys.map((key) => key.name), ...include.map((number) => table.columns[number - 1]!.name)]),
  )
  const { editor } = ddl
  const name = index.primary
    ? chooseRelationName(editor, table.namespace, table.name, undefined, 'pkey', true)
    : constraint === undefined
      ? chooseRelationName(editor, table.namespace, table.name, addition, 'idx')
      : chooseRelationName(
          editor,
          table.namespace,
          table.name,
          addition,
          constraint.type === 'x' ? 'excl' : 'key',
          true,
        )
  const made = putIndex(ddl, tableOid, {
    name,
    method,
    keys,
    include,
    unique: index.unique,
    nullsNotDistinct: index.nullsNotDistinct,
    primary: index.primary,
    predicate: index.predicate && adapted(inChild(index.predicate, columns)),
    clustered: index.primary && index.immediate,
    immediate: index.immediate,
    options: old.options,
  })
  if (constraint !== undefined) {
    const { parent: _, inheritance: __, ...own } = constraint
    append(ddl, tableOid, {
      ...own,
      oid: editor.nextOid(),
      name,
      columns: constraint.columns.map((number) => columns[number]!),
      index: made.oid,
    })
  }
  return made
}
