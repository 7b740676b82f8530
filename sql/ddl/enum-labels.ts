/**
 * ALTER TYPE … RENAME VALUE in what the catalog keeps. Rows hold a label's oid and need nothing; the constants in defaults,
 * checks, index expressions, views, function bodies, partition bounds, and the values of columns that were added with a
 * default, hold its text: all of them get the new one, in the same transaction.
 *
 * Before this was so, a rename left the old text behind. Renaming the label back and forth mends such a catalog: the old name
 * is then valid again, and the second rename changes it everywhere.
 */
import type { Oid } from '../../storage/keys/brand.ts'
import type { Descriptor, RangeEnd, RelationRow, TableStatistics, TypeRow } from '../catalog/catalog.ts'
import { sqlError } from '../types/error.ts'
import { ArrayValue, MultirangeValue, RangeValue, RecordValue, type Value } from '../types/value.ts'
import type { Ddl } from './context.ts'

interface Renaming {
  readonly ddl: Ddl
  readonly type: Oid
  readonly from: string
  readonly to: string
}

export function changeLabel(ddl: Ddl, type: TypeRow, from: string, to: string): void {
  const labels = type.enumLabels ?? []
  if (!labels.some((each) => each.label === from)) throw sqlError('22023', `"${from}" is not an existing enum label`)
  if (labels.some((each) => each.label === to)) throw sqlError('42710', `enum label "${to}" already exists`)
  ddl.editor.put('type', {
    ...type,
    enumLabels: labels.map((each) => (each.label === from ? { ...each, label: to } : each)),
  })
  renameInside(ddl, type.oid, from, to)
}

function renameInside(ddl: Ddl, type: Oid, from: string, to: string): void {
  const renaming: Renaming = { ddl, type, from, to }
  for (const kind of ['relation', 'type', 'function', 'publication'] as const) {
    for (const row of [...ddl.editor.ownAll(kind)]) {
      const next = inTree(renaming, row) as Descriptor
      if (next !== row) ddl.editor.put(kind, next)
    }
  }
  for (const row of [...ddl.editor.ownAll('relation')]) {
    const next = inBound(renaming, row)
    if (next !== row) ddl.editor.put('relation', next)
  }
  for (const row of [...ddl.editor.ownAll('statistics')]) {
    const next = inStatistics(renaming, row)
    if (next !== row) ddl.editor.put('statistics', next)
  }
}

/** The same object when it mentions nothing of the label. */
function inTree(renaming: Renaming, tree: unknown): unknown {
  if (typeof tree !== 'object' || tree === null) return tree
  if (Array.isArray(tree)) {
    const items = tree.map((each) => inTree(renaming, each))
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
    const next = inValue(renaming, type!, value!)
    return next === value ? tree : { ...tree, value: next }
  }
  let copy: Record<string, unknown> | undefined
  for (const [key, each] of Object.entries(tree)) {
    const next = inTree(renaming, each)
    if (next !== each) (copy ??= { ...tree })[key] = next
  }
  if (missing === undefined) return copy ?? tree
  const next = inValue(renaming, type!, missing.value)
  return next === missing.value ? (copy ?? tree) : { ...(copy ?? tree), missing: { ...missing, value: next } }
}

/** A bound holds bare values; their types are those of the parent's key. */
function inBound(renaming: Renaming, row: RelationRow): RelationRow {
  const { bound } = row
  if (bound?.kind !== 'list' && bound?.kind !== 'range') return row
  const { keys } = renaming.ddl.editor.relation(row.parents![0]!)!.partitioning!
  let isChanged = false
  const renamed = (value: Value, key: number): Value => {
    const next = inValue(renaming, keys[key]!.type, value)
    isChanged ||= !Object.is(next, value)
    return next
  }
  const inEnd = (end: RangeEnd, key: number): RangeEnd =>
    typeof end === 'string' ? end : { value: renamed(end.value, key) }
  const next =
    bound.kind === 'list'
      ? { ...bound, values: bound.values.map((value) => renamed(value, 0)) }
      : { ...bound, from: bound.from.map(inEnd), to: bound.to.map(inEnd) }
  return isChanged ? { ...row, bound: next } : row
}

function inStatistics(renaming: Renaming, row: TableStatistics): TableStatistics {
  const table = renaming.ddl.editor.relation(row.oid)
  const columns = row.columns.map((column) => {
    const type = (table as RelationRow | undefined)?.columns[column.column - 1]?.type
    if (type === undefined || !holds(renaming, type)) return column
    const values = (list: readonly Value[]) => list.map((value) => inValue(renaming, type, value))
    return { ...column, commonValues: values(column.commonValues), histogram: values(column.histogram) }
  })
  return columns.some((column, i) => column !== row.columns[i]) ? { ...row, columns } : row
}

const holds = ({ ddl, type }: Renaming, given: Oid): boolean => {
  const base = ddl.editor.baseType(given)
  return base === type || ddl.editor.typeRow(base)?.element === type
}

/** A value that is the label, or has it inside: arrays, rows, ranges. */
function inValue(renaming: Renaming, given: Oid, value: Value): Value {
  if (value === null) return value
  const { editor } = renaming.ddl
  const type = editor.baseType(given)
  if (type === renaming.type) return value === renaming.from ? renaming.to : value
  if (typeof value !== 'object') return value
  const all = (list: readonly Value[], typeOf: (i: number) => Oid): readonly Value[] => {
    const next = list.map((each, i) => inValue(renaming, typeOf(i), each))
    return next.some((each, i) => each !== list[i]) ? next : list
  }
  const row = editor.typeRow(type)
  if (value instanceof ArrayValue && row !== undefined) {
    const elements = all(value.elements, () => row.element)
    return elements === value.elements ? value : new ArrayValue(elements, value.dimensions, value.lower)
  }
  if (value instanceof RecordValue) {
    const values = all(value.values, (i) => value.types[i]!)
    return values === value.values ? value : new RecordValue(values, value.types, value.names)
  }
  if (value instanceof RangeValue && row?.range !== undefined) {
    const { subtype } = row.range
    const [lower, upper] = all([value.lower, value.upper], () => subtype) as [Value, Value]
    if (lower === value.lower && upper === value.upper) return value
    return new RangeValue(lower, upper, value.lowerInclusive, value.upperInclusive, value.isEmpty)
  }
  if (value instanceof MultirangeValue && row?.rangeType !== undefined) {
    const ranges = all(value.ranges, () => row.rangeType!) as readonly RangeValue[]
    return ranges === value.ranges ? value : new MultirangeValue(ranges)
  }
  return value
}
