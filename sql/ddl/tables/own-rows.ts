/** A table that has left its parent must not go on reading its rows as that one's, which may now change or go. */
import type { Oid } from '../../../storage/keys/brand.ts'
import type { RelationRow } from '../../catalog/catalog.ts'
import { isWholeRow, withOwnRows } from '../../catalog/descriptors/whole-rows.ts'
import type { Expression } from '../../plan/expression.ts'
import { nodesOf } from '../../plan/walk.ts'
import { current, type Ddl, lockRelation, update } from '../context.ts'
import { usedColumns } from './constraints.ts'
import { refillIndex } from './storage.ts'

/** In its checks and indexes, and in those of the tables below it. */
export async function takeOwnRows(ddl: Ddl, oid: Oid): Promise<void> {
  const followed = new Set(lineOf(ddl, current(ddl, oid)).map(({ rowType }) => rowType))
  const isAstray = (tree: unknown): boolean =>
    nodesOf(tree).some((node) => isWholeRow(node) && !followed.has(node.type))
  const own = (e: Expression): Expression => withOwnRows(ddl.editor, current(ddl, oid), e)
  const { constraints, indexes } = current(ddl, oid)
  if (isAstray(constraints) || indexes.some((each) => isAstray(current(ddl, each).index))) {
    await lockRelation(ddl, oid, 'access-exclusive')
    const table = current(ddl, oid)
    update(ddl, {
      ...table,
      constraints: table.constraints.map((each) =>
        isAstray(each.check) ? { ...each, check: own(each.check!), columns: usedColumns(own(each.check!)) } : each,
      ),
    })
    for (const row of table.indexes.map((each) => current(ddl, each)).filter(({ index }) => isAstray(index))) {
      const { predicate, keys: before } = row.index!
      const keys = before.map((key) =>
        key.expression === undefined
          ? key
          : { ...key, expression: own(key.expression), type: own(key.expression).type },
      )
      const columns = row.columns.map((column, i) => ({ ...column, type: keys[i]?.type ?? column.type }))
      const index = { ...row.index!, keys, ...(predicate && { predicate: own(predicate) }) }
      await refillIndex(ddl, update(ddl, { ...row, columns, index }))
    }
  }
  for (const child of ddl.editor.children(oid)) await takeOwnRows(ddl, child.oid)
}

/** The table and all that it inherits from. */
const lineOf = (ddl: Ddl, table: RelationRow): RelationRow[] => [
  table,
  ...(table.parents ?? []).flatMap((parent) => lineOf(ddl, current(ddl, parent))),
]
