/**
 * ANALYZE: what the planner knows of a table. All rows are counted, a random sample of them is kept in its order in the
 * table; of each column: how many NULLs, how wide, how many distinct values (Haas and Stokes' estimator, as PostgreSQL has
 * it), the most common ones, equal-height buckets of the others, and how far the order of the values is that of the rows.
 * The same of the expressions that indexes hold.
 */

import type { Oid } from '../../storage/keys/brand.ts'
import { relationSpan } from '../access/keys.ts'
import { FIRST_USER_OID } from '../catalog/builtin/bootstrap.ts'
import type { Catalog, ColumnRow, ColumnStatistics, RelationRow } from '../catalog/catalog.ts'
import { constantFold } from '../executor/expression/evaluate.ts'
import type { Expression } from '../plan/expression.ts'
import { nodesOf, replaceVars } from '../plan/walk.ts'
import { sliceOver } from '../session/scheduler.ts'
import { createByteWriter } from '../types/bytes.ts'
import { passNode, withInterludes } from '../types/deadline.ts'
import type { Type } from '../types/type.ts'
import type { Value } from '../types/value.ts'
import { readSample, type Sample } from './analyze-sample.ts'
import type { Ddl } from './context.ts'
import { drivePauses } from './query.ts'

const TARGET = 100
const SAMPLE_PER_TARGET = 300
/** Rows for which an expression is computed. */
const COMPUTED_ROWS = 5000
/** A document takes long to make, and all that counts of it is the histogram's hundred. */
const COMPUTED_DOCUMENTS = 300
const ESTIMATED_METHODS: ReadonlySet<string> = new Set(['btree', 'hash', 'gin', 'gist', 'spgist'])
/** Wider values are counted, but not written into the catalog. Searches in documents are estimated by trying them on the others. */
const SHOWN_BYTES_MAX = 32 << 10

export async function analyzeTable(ddl: Ddl, table: RelationRow, only: readonly number[] | undefined): Promise<void> {
  const columns = table.columns.filter(
    (column) =>
      !column.dropped && column.statisticsTarget !== 0 && (only === undefined || only.includes(column.number)),
  )
  const target = Math.max(TARGET, ...columns.map((column) => column.statisticsTarget ?? TARGET))
  const size = target * SAMPLE_PER_TARGET
  const { sample, count } = await drivePauses(ddl, readSample(ddl, table, columns, size))
  const before = ddl.editor.statistics(table.oid)
  const made: ColumnStatistics[] = []
  for (const [i, column] of columns.entries()) {
    const values = sample.map((row) => row[i]).filter((value) => value !== undefined)
    made.push(withInterludes(() => columnStatistics(column, measuredType(ddl.editor, column.type), values, count)))
    if (sliceOver()) await ddl.session.waits.turn()
  }
  const expressions = only === undefined ? [] : [...(before?.expressions ?? [])]
  for (const expression of only === undefined ? indexedExpressions(ddl, table) : []) {
    const values = withInterludes(() => valuesOf(ddl, expression, columns, sample))
    if (values === undefined) continue
    const type = measuredType(ddl.editor, expression.type)
    expressions.push({
      expression,
      statistics: withInterludes(() => columnStatistics({ number: 0 }, type, values, count)),
    })
    if (sliceOver()) await ddl.session.waits.turn()
  }
  const kept = only === undefined ? [] : (before?.columns ?? []).filter((each) => !only.includes(each.column))
  ddl.editor.put('statistics', {
    oid: table.oid,
    rows: count,
    bytes: ddl.session.kv.approximateBytes(relationSpan(ddl.editor.databaseOid, table)),
    analyzedAt: Date.now(),
    ...(ddl.session.identity.worker === undefined ? {} : { automatically: true }),
    columns: [...kept, ...made].sort((a, b) => a.column - b.column),
    ...(expressions.length === 0 ? {} : { expressions }),
  })
}

/** Of a partial index they may fail for the other rows; values of users' types would have to follow changes of these. */
const indexedExpressions = ({ editor }: Ddl, table: RelationRow): Expression[] =>
  table.indexes
    .map((oid) => editor.relation(oid)!.index!)
    .filter(({ method, predicate }) => ESTIMATED_METHODS.has(method) && predicate === undefined)
    .flatMap(({ keys }) => keys.flatMap((key) => key.expression ?? []))
    .filter(({ type }) => type < FIRST_USER_OID)

/** For some of the sample's rows; undefined: it calls a user's function, or reads what was not sampled. */
function valuesOf(
  ddl: Ddl,
  e: Expression,
  columns: readonly ColumnRow[],
  sample: Sample['sample'],
): Value[] | undefined {
  const placeOf = (column: number): number => columns.findIndex(({ number }) => number === column)
  const read = nodesOf(e).flatMap((node) => (node.kind === 'var' ? placeOf(node.column) : []))
  if (read.includes(-1)) return undefined
  const rows = sample.filter((row) => read.every((place) => row[place] !== undefined))
  const wanted = ddl.editor.type(e.type).name === 'tsvector' ? COMPUTED_DOCUMENTS : COMPUTED_ROWS
  const values: Value[] = []
  for (let at = 0; at < rows.length; at += Math.ceil(rows.length / wanted)) {
    const given = replaceVars(e, (_, column, { type, typmod }) => ({
      kind: 'const',
      value: rows[at]![placeOf(column)]!,
      type,
      typmod,
    }))
    passNode()
    const folded = constantFold(given, ddl.editor, ddl.session.context)
    if (folded.kind !== 'const') return undefined
    values.push(folded.value)
  }
  return values
}

const scratch = createByteWriter(1024)
const FIXED: Readonly<Record<string, number>> = {
  bool: 1,
  int16: 2,
  int32: 4,
  uint32: 4,
  int64: 8,
  float32: 4,
  float64: 8,
  date: 4,
  timestamp: 8,
}

function widthOf(type: Type): (value: Value) => number {
  const { storage } = type
  const fixed = FIXED[storage.kind]
  if (fixed !== undefined) return () => fixed
  if (storage.kind === 'bytes') {
    return (value) => {
      scratch.reset()
      storage.write(value, scratch)
      return scratch.length + (scratch.length < 126 ? 1 : 4)
    }
  }
  return (value) => {
    const bytes = Buffer.byteLength(value as string)
    return bytes + (bytes < 126 ? 1 : 4)
  }
}

interface Run {
  readonly value: Value
  readonly count: number
  readonly isShown: boolean
}

/** A row type offers to compare whatever its fields are, and fails at one that has no order. */
export function measuredType(catalog: Catalog, type: Oid): Type {
  const isOrdered = (part: Oid): boolean => {
    const { isArray, element, kind, relation } = catalog.typeRow(catalog.baseType(part))!
    if (isArray) return isOrdered(element)
    if (kind !== 'c') return catalog.type(part).compare !== undefined
    return (catalog.relation(relation)?.columns ?? []).every((field) => field.dropped || isOrdered(field.type))
  }
  const own = catalog.type(type)
  if (own.compare === undefined || isOrdered(type)) return own
  return Object.create(own, { compare: { value: undefined }, hashKey: { value: undefined } }) as Type
}

/** `values`: of a sample, in the table's order. */
export function columnStatistics(
  column: Pick<ColumnRow, 'number' | 'statisticsTarget' | 'options'>,
  type: Type,
  values: readonly Value[],
  totalRows: number,
): ColumnStatistics {
  const rows = values.length
  const width = widthOf(type)
  let nulls = 0
  let bytes = 0
  const present: { readonly value: Value; readonly at: number; readonly isShown: boolean }[] = []
  values.forEach((value) => {
    passNode()
    if (value === null) nulls++
    else {
      const own = width(value)
      bytes += own
      present.push({ value, at: present.length, isShown: own <= SHOWN_BYTES_MAX })
    }
  })
  const nullFraction = rows === 0 ? 0 : nulls / rows
  const base = { column: column.number, nullFraction, averageWidth: present.length === 0 ? 0 : bytes / present.length }
  const nothing = { distinct: 0, commonValues: [], commonFrequencies: [], histogram: [], correlation: 0 }
  const { compare } = type
  if (present.length === 0) return { ...base, ...nothing }
  if (compare === undefined) {
    if (type.hashKey === undefined) return { ...base, ...nothing, distinct: -1 }
    const counts = new Map<unknown, number>()
    for (const { value } of present) {
      passNode()
      const key = type.hashKey(value)
      counts.set(key, (counts.get(key) ?? 0) + 1)
    }
    const once = [...counts.values()].filter((n) => n === 1).length
    return { ...base, ...nothing, distinct: distinctValues(counts.size, once, present.length, totalRows, nullFraction) }
  }
  const sorted = [...present].sort((a, b) => {
    passNode()
    return compare(a.value, b.value) || a.at - b.at
  })
  const runs: Run[] = []
  let xy = 0
  for (let i = 0; i < sorted.length;) {
    let end = i
    while (end < sorted.length && compare(sorted[end]!.value, sorted[i]!.value) === 0) {
      passNode()
      xy += end * sorted[end]!.at
      end++
    }
    runs.push({ value: sorted[i]!.value, count: end - i, isShown: sorted[i]!.isShown })
    i = end
  }
  const once = runs.reduce((n, run) => n + (run.count === 1 ? 1 : 0), 0)
  const distinct = distinctValues(runs.length, once, present.length, totalRows, nullFraction)
  const target = column.statisticsTarget ?? TARGET
  const shown = runs.filter((run) => run.isShown)
  const common = commonRuns(shown, once, distinct, target, nullFraction, rows, totalRows)
  const chosen = new Set(common)
  const others = shown.filter((run) => !chosen.has(run))
  return {
    ...base,
    distinct: distinctAsSet(column) ?? distinct,
    commonValues: common.map((run) => run.value),
    commonFrequencies: common.map((run) => run.count / rows),
    histogram: bounds(others, target),
    correlation: correlation(xy, present.length),
  }
}

/** SET (n_distinct = …): what the sample cannot know. */
function distinctAsSet(column: Pick<ColumnRow, 'options'>): number | undefined {
  const option = column.options?.find((each) => each.startsWith('n_distinct='))
  return option === undefined ? undefined : Number(option.slice('n_distinct='.length))
}

/** As pg_statistic.stadistinct: a count, or minus a fraction of the rows when it seems to grow with them. */
function distinctValues(d: number, once: number, present: number, total: number, nullFraction: number): number {
  if (once === d) return -(1 - nullFraction)
  let estimate: number
  if (once === 0) estimate = d
  else {
    const all = total * (1 - nullFraction)
    estimate = all > 0 ? (present * d) / (present - once + (once * present) / all) : 0
    estimate = Math.floor(Math.min(Math.max(estimate, d), all) + 0.5)
  }
  return estimate > 0.1 * total ? -(estimate / total) : estimate
}

/** PostgreSQL's choice: all values when they are few and the sample is everything; else those clearly more common than the rest. */
function commonRuns(
  runs: readonly Run[],
  once: number,
  distinct: number,
  target: number,
  nullFraction: number,
  rows: number,
  total: number,
): Run[] {
  if (once === 0 && distinct > 0 && runs.length <= target) return [...runs].sort((a, b) => b.count - a.count)
  const candidates = runs
    .filter((run) => run.count > 1)
    .sort((a, b) => b.count - a.count)
    .slice(0, target)
  if (rows === total || total <= 1) return candidates
  const all = distinct < 0 ? -distinct * total : distinct
  let n = candidates.length
  let sum = candidates.slice(0, Math.max(0, n - 1)).reduce((s, run) => s + run.count, 0)
  while (n > 0) {
    let share = Math.min(1, Math.max(0, 1 - sum / rows - nullFraction))
    const left = all - (n - 1)
    if (left > 1) share /= left
    const count = candidates[n - 1]!.count
    const k = (total * count) / rows
    const variance = (rows * k * (total - k) * (total - rows)) / (total * total * (total - 1))
    if (count > share * rows + 2 * Math.sqrt(variance) + 0.5) break
    n--
    if (n > 0) sum -= candidates[n - 1]!.count
  }
  return candidates.slice(0, n)
}

/** Bounds of at most `target` buckets with equally many rows. */
function bounds(runs: readonly Run[], target: number): Value[] {
  const buckets = Math.min(runs.length, target + 1)
  if (buckets < 2) return []
  const rows = runs.reduce((n, run) => n + run.count, 0)
  const out: Value[] = []
  let at = 0
  let passed = runs[0]!.count
  for (let i = 0; i < buckets; i++) {
    const wanted = Math.floor((i * (rows - 1)) / (buckets - 1))
    while (passed <= wanted) passed += runs[++at]!.count
    out.push(runs[at]!.value)
  }
  return out
}

function correlation(xy: number, n: number): number {
  if (n < 2) return n === 1 ? 1 : 0
  const sum = ((n - 1) * n) / 2
  const squares = ((n - 1) * n * (2 * n - 1)) / 6
  return (n * xy - sum * sum) / (n * squares - sum * sum)
}
