/**
 * The values that the catalog keeps: constants in defaults, checks, index expressions, views and function bodies, partition bounds,
 * statistics, and the values of columns that were added with a default. They lie there as they were read, so when their type changes
 * they are made anew, in the same transaction.
 */
import type { Oid } from '../../../storage/keys/brand.ts'
import type { Descriptor, RangeEnd, RelationRow, TableStatistics, TypeRow } from '../../catalog/catalog.ts'
import { mapParts } from '../../catalog/types/parts.ts'
import type { Call, Expression } from '../../plan/expression.ts'
import type { Query } from '../../plan/query.ts'
import type { Value } from '../../types/value.ts'
import type { Ddl } from '../context.ts'

/** Expressions that know a row's columns by their places. */
export type RowNode = Extract<Expression, { kind: 'row' | 'field' }>

/** Each gives the same object where nothing changes. */
export interface Remaking {
  readonly ddl: Ddl
  /** Asked of every label and every row of a named type that is found. */
  value?(type: TypeRow, value: Value): Value
  node?(node: RowNode): RowNode
  query?(query: Query): Query
  call?(call: Call): Call
}

export const HOLDERS = ['relation', 'type', 'function', 'publication'] as const

export function remakeAll(remaking: Remaking): void {
  const { ddl } = remaking
  for (const kind of HOLDERS) {
    for (const row of [...ddl.editor.ownAll(kind)]) {
      const next = inTree(remaking, row) as Descriptor
      if (next !== row) ddl.editor.put(kind, next)
    }
  }
  for (const row of [...ddl.editor.ownAll('relation')]) {
    const next = inBound(remaking, row)
    if (next !== row) ddl.editor.put('relation', next)
  }
  for (const row of [...ddl.editor.ownAll('statistics')]) {
    const next = inStatistics(remaking, row)
    if (next !== row) ddl.editor.put('statistics', next)
  }
}

/** The same object when nothing in it changes. */
export function inTree(remaking: Remaking, tree: unknown): unknown {
  if (typeof tree !== 'object' || tree === null) return tree
  if (Array.isArray(tree)) {
    const items = tree.map((each) => inTree(remaking, each))
    return items.some((each, i) => each !== tree[i]) ? items : tree
  }
  if (Object.getPrototypeOf(tree) !== Object.prototype) return tree
  const { kind, type, value, missing } = tree as {
    kind?: unknown
    type?: Oid
    value?: Value
    missing?: { readonly value: Value }
  }
  if (kind === 'const') {
    const next = inValue(remaking, type!, value!)
    return next === value ? tree : { ...tree, value: next }
  }
  let copy: Record<string, unknown> | undefined
  for (const [key, each] of Object.entries(tree)) {
    const next = inTree(remaking, each)
    if (next !== each) (copy ??= { ...tree })[key] = next
  }
  const whole = copy ?? tree
  if (kind === 'row' || kind === 'field') return remaking.node?.(whole as RowNode) ?? whole
  if (kind === 'call') return remaking.call?.(whole as Call) ?? whole
  if ('command' in tree && 'relations' in tree) return remaking.query?.(whole as Query) ?? whole
  if (missing === undefined) return whole
  const next = inValue(remaking, type!, missing.value)
  return next === missing.value ? whole : { ...whole, missing: { ...missing, value: next } }
}

/** A bound holds bare values; their types are those of the parent's key. */
export function inBound(remaking: Remaking, row: RelationRow): RelationRow {
  const { bound } = row
  if (bound?.kind !== 'list' && bound?.kind !== 'range') return row
  const { keys } = remaking.ddl.editor.relation(row.parents![0]!)!.partitioning!
  let isChanged = false
  const remade = (value: Value, key: number): Value => {
    const next = inValue(remaking, keys[key]!.type, value)
    isChanged ||= !Object.is(next, value)
    return next
  }
  const inEnd = (end: RangeEnd, key: number): RangeEnd =>
    typeof end === 'string' ? end : { value: remade(end.value, key) }
  const next =
    bound.kind === 'list'
      ? { ...bound, values: bound.values.map((value) => remade(value, 0)) }
      : { ...bound, from: bound.from.map(inEnd), to: bound.to.map(inEnd) }
  return isChanged ? { ...row, bound: next } : row
}

function inStatistics(remaking: Remaking, row: TableStatistics): TableStatistics {
  const table = remaking.ddl.editor.relation(row.oid)
  const columns = row.columns.map((column) => {
    const type = (table as RelationRow | undefined)?.columns[column.column - 1]?.type
    if (type === undefined) return column
    const before = [...column.commonValues, ...column.histogram]
    if (before.every((value) => Object.is(inValue(remaking, type, value), value))) return column
    const values = (list: readonly Value[]) => list.map((value) => inValue(remaking, type, value))
    return { ...column, commonValues: values(column.commonValues), histogram: values(column.histogram) }
  })
  return columns.some((column, i) => column !== row.columns[i]) ? { ...row, columns } : row
}

/** The value and all that is inside it: arrays, rows, ranges. */
export const inValue = (remaking: Remaking, type: Oid, value: Value): Value =>
  mapParts(remaking.ddl.editor, type, value, (of, part) => remaking.value?.(of, part) ?? part)
