/**
 * ALTER TYPE … RENAME VALUE in what the catalog keeps. Rows hold a label's oid and need nothing; the constants in defaults,
 * checks, index expressions, views, function bodies, partition bounds, and the values of columns that were added with a
 * default, hold its text: all of them get the new one, in the same transaction. So do rules and bodies that are kept as texts.
 *
 * A rename cannot see what is not committed yet, so it meets other definitions at a lock on the label: it waits for those that
 * hold the label, and one that comes after it waits and is bound again.
 *
 * Before this was so, a rename left the old text behind. Renaming the label back and forth mends such a catalog: the old name
 * is then valid again, and the second rename changes it everywhere.
 */
import type { Oid } from '../../../storage/keys/brand.ts'
import type { WaitPolicy } from '../../../storage/kv/kv.ts'
import { FIRST_USER_OID } from '../../catalog/builtin/bootstrap.ts'
import type { Descriptor, FunctionRow, RangeEnd, RelationRow, TableStatistics, TypeRow } from '../../catalog/catalog.ts'
import { CLASS } from '../../catalog/classes.ts'
import { Busy } from '../../catalog/store/editor.ts'
import type { CatalogView } from '../../catalog/store/view.ts'
import { sqlError } from '../../types/error.ts'
import { OID } from '../../types/oids.ts'
import { ArrayValue, MultirangeValue, RangeValue, RecordValue, type Value } from '../../types/value.ts'
import type { Ddl } from '../context.ts'
import { committedCatalog } from '../drop/dependency-locks.ts'
import { followedInTexts } from '../kept-texts.ts'

interface Renaming {
  readonly ddl: Ddl
  /** Asked of every label that is found. */
  label(type: Oid, text: string): string
}

export async function changeLabel(ddl: Ddl, type: TypeRow, from: string, to: string): Promise<void> {
  const labels = type.enumLabels ?? []
  const label = labels.find((each) => each.label === from)
  if (label === undefined) throw sqlError('22023', `"${from}" is not an existing enum label`)
  if (labels.some((each) => each.label === to)) throw sqlError('42710', `enum label "${to}" already exists`)
  await lockLabel(ddl, label.oid, 'exclusive')
  ddl.editor.rebase()
  if (ddl.editor.typeRow(type.oid) !== type) throw changedMeanwhile()
  const renaming: Renaming = { ddl, label: (of, text) => (of === type.oid && text === from ? to : text) }
  const change = (): void => {
    ddl.editor.put('type', {
      ...type,
      enumLabels: labels.map((each) => (each === label ? { ...each, label: to } : each)),
    })
    renameInside(renaming)
  }
  await followedInTexts(ddl, change, (of, value) => inValue(renaming, of, value))
}

/** Shares the locks of the labels in what has changed since `mark`. `before`: the committed catalog that the statement began with. */
export async function lockLabels(ddl: Ddl, mark: number, before: CatalogView): Promise<void> {
  for (const [type, texts] of labelsSince(ddl, mark)) {
    const earlier = before.typeRow(type)?.enumLabels ?? []
    for (const { oid, label } of ddl.editor.typeRow(type)?.enumLabels ?? [])
      if (texts === 'all' || texts.has(label)) await lockLabel(ddl, oid, 'row-share')
    const now = new Map(
      committedCatalog(ddl)
        .typeRow(type)
        ?.enumLabels?.map(({ oid, label }) => [oid, label]),
    )
    if (earlier.some(({ oid, label }) => (now.get(oid) ?? label) !== label)) throw changedMeanwhile()
  }
}

/** By their enums. A kept text tells only the types that it uses. */
function labelsSince(ddl: Ddl, mark: number): Map<Oid, Set<string> | 'all'> {
  const { editor } = ddl
  const found = new Map<Oid, Set<string> | 'all'>()
  const finding: Renaming = {
    ddl,
    label(type, text) {
      const texts = found.get(type) ?? new Set<string>()
      if (texts !== 'all') found.set(type, texts.add(text))
      return text
    },
  }
  const changed = new Map(editor.changes.slice(mark).map((change) => [`${change.kind} ${change.oid}`, change]))
  for (const { kind, row } of changed.values()) {
    if (row === undefined || !HOLDERS.some((each) => each === kind)) continue
    inTree(finding, row)
    if (kind === 'relation') inBound(finding, row as RelationRow)
    const uses = (row as FunctionRow).uses ?? (row as RelationRow).rules?.flatMap((rule) => rule.uses) ?? []
    for (const { classOid, object } of uses)
      if (classOid === CLASS.type) for (const type of enumsIn(editor, object)) found.set(type, 'all')
  }
  return found
}

function enumsIn(catalog: CatalogView, type: Oid): Oid[] {
  const row = type < FIRST_USER_OID ? undefined : catalog.typeRow(catalog.baseType(type))
  if (row === undefined) return []
  if (row.kind === 'e') return [row.oid]
  const fields = row.kind === 'c' ? (catalog.relation(row.relation)?.columns ?? []) : []
  const parts = [row.element, row.range?.subtype, row.rangeType, ...fields.map((each) => each.type)]
  return parts.flatMap((part) => (part === undefined ? [] : enumsIn(catalog, part)))
}

const PG_ENUM = 3501

/** Throws Busy where it would have to wait. */
async function lockLabel({ session }: Ddl, label: Oid, mode: 'exclusive' | 'row-share'): Promise<void> {
  const lock = (policy: WaitPolicy) =>
    session.transaction.ensure().lockTarget(`object ${session.databaseOid}:${PG_ENUM}:${label}:0`, mode, policy)
  if ((await lock('skip')) === false) throw new Busy('55P03', 'could not obtain lock on an enum label', lock)
}

const changedMeanwhile = (): Busy =>
  new Busy('40001', 'could not serialize access due to concurrent update', () => true)

const HOLDERS = ['relation', 'type', 'function', 'publication'] as const

function renameInside(renaming: Renaming): void {
  const { ddl } = renaming
  for (const kind of HOLDERS) {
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
    if (type === undefined) return column
    const before = [...column.commonValues, ...column.histogram]
    if (before.every((value) => Object.is(inValue(renaming, type, value), value))) return column
    const values = (list: readonly Value[]) => list.map((value) => inValue(renaming, type, value))
    return { ...column, commonValues: values(column.commonValues), histogram: values(column.histogram) }
  })
  return columns.some((column, i) => column !== row.columns[i]) ? { ...row, columns } : row
}

/** A value that is the label, or has it inside: arrays, rows, ranges. */
function inValue(renaming: Renaming, given: Oid, value: Value): Value {
  if (value === null || (given < FIRST_USER_OID && given !== OID.record && given !== OID.recordArray)) return value
  const { editor } = renaming.ddl
  const type = editor.baseType(given)
  const row = editor.typeRow(type)
  if (row?.kind === 'e') return renaming.label(type, value as string)
  if (typeof value !== 'object') return value
  const all = (list: readonly Value[], typeOf: (i: number) => Oid): readonly Value[] => {
    const next = list.map((each, i) => inValue(renaming, typeOf(i), each))
    return next.some((each, i) => each !== list[i]) ? next : list
  }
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
