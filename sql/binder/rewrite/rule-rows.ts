/**
 * Which `old` and `new` in a rule's action are the rule's rows. A column, an output or an item of FROM may have those names too, and
 * comes first. Where that is possible, the action is bound by itself to see what each one means.
 */
import type { ColumnRef, Node } from '@pgsql/types'
import type { RelationRow } from '../../catalog/catalog.ts'
import type { BindContext } from '../context.ts'
import { createScope, itemOf } from '../scope.ts'
import { columnsOf } from '../select/from.ts'
import { bindQuery } from '../select/select.ts'
import { unchecked } from './rule-context.ts'

interface Reference extends ColumnRef {
  /** It only has the name of one of the rows. */
  readonly isNamesake?: true
}

const ROW = '*row*'

/** What of OLD or NEW a node names: a column, all of them, or the row. */
export function rowOf(
  node: unknown,
): { readonly of: 'old' | 'new'; readonly name: string | undefined; readonly isStar: boolean } | undefined {
  if (typeof node !== 'object' || node === null || !('ColumnRef' in node)) return undefined
  const { fields = [], isNamesake } = node.ColumnRef as Reference
  const [first, second] = fields
  const of = first !== undefined && 'String' in first ? first.String.sval : undefined
  if ((of !== 'old' && of !== 'new') || isNamesake) return undefined
  const name = second !== undefined && 'String' in second ? second.String.sval : undefined
  return { of, name, isStar: second !== undefined && 'A_Star' in second }
}

/** The action, with what is not OLD or NEW hidden from `rowOf`. */
export function withNamesakes(b: BindContext, table: RelationRow, action: Node): Node {
  if ('NotifyStmt' in action || !isInDoubt(action)) return action
  const places = placesOfRows(b, table, action)
  const marked = (tree: unknown): unknown => {
    if (Array.isArray(tree)) return tree.map(marked)
    if (typeof tree !== 'object' || tree === null) return tree
    if (!('ColumnRef' in tree))
      return Object.fromEntries(Object.entries(tree).map(([key, value]) => [key, marked(value)]))
    const reference = tree.ColumnRef as ColumnRef
    return places.has(reference.location ?? 0) ? tree : { ColumnRef: { ...reference, isNamesake: true } }
  }
  return marked(action) as Node
}

/** Whether one of the names stands anywhere but before a dot. */
function isInDoubt(tree: unknown): boolean {
  if (typeof tree !== 'object' || tree === null) return tree === 'old' || tree === 'new'
  const row = rowOf(tree)
  if (row !== undefined) return row.name === undefined && !row.isStar
  return !('A_Const' in tree) && Object.values(tree).some(isInDoubt)
}

function placesOfRows(b: BindContext, table: RelationRow, action: Node): ReadonlySet<number> {
  const scope = createScope(undefined, 'other')
  const columns = columnsOf(table)
  scope.relations.push({
    kind: 'table',
    oid: table.oid,
    only: false,
    alias: ROW,
    aliased: true,
    columns,
    lateral: false,
  })
  const item = itemOf(0, scope.relations[0]!, { rowType: table.rowType })
  scope.items = ['old', 'new'].map((alias) => ({ ...item, alias, unqualified: false }))
  const mentions: NonNullable<BindContext['mentions']> = []
  bindQuery({ ...unchecked(b), mentions }, scope, action)
  return new Set(
    mentions.filter((each) => 'columns' in each && each.columns[0]?.alias === ROW).map(({ location }) => location),
  )
}
