/**
 * What stands in FROM, each by itself: the paths to the rows of a table, a subquery, a function or a WITH entry, with
 * the conditions that read it alone. How they are joined is join.ts.
 */

import { collationOfColumn } from '../../plan/collation.ts'
import type { Expression } from '../../plan/expression.ts'
import { columnsOfCall } from '../../plan/function-columns.ts'
import type { Query, Relation, Sample } from '../../plan/query.ts'
import { replaceVars } from '../../plan/walk.ts'
import { notSupported } from '../../types/error.ts'
import { OID } from '../../types/oids.ts'
import { Interval } from '../../types/value.ts'
import { COST, DEFAULT_ROWS, type Estimator } from '../estimate.ts'
import { filtered } from '../join/join-pair.ts'
import { layoutOf } from '../layout.ts'
import type { Level } from '../level.ts'
import { costOf, type Path, pathOf, rowsOf, type WantedOrder } from '../path.ts'
import { answeredFirst } from '../subqueries/answers.ts'
import { familyPaths } from './family.ts'
import { entriesOf, type ScanRequest, tablePaths } from './scan.ts'
import type { Subqueries } from './subquery.ts'
import { vectorPaths } from './vector.ts'

/** A scan's condition on its own whole row (`t IS NOT NULL`): the row is made of the columns, since nothing above has made it yet. */
export function spellRow(
  level: Level,
  query: Query,
  at: number,
  e: Expression,
  known: Map<Expression, Expression>,
): Expression {
  let spelled = known.get(e)
  if (spelled !== undefined) return spelled
  const relation = query.relations[at]!
  spelled = replaceVars(e, (of, column) => (of === at && column === 0 ? rowOf(level, relation, at) : undefined), 0)
  known.set(e, spelled)
  return spelled
}

function rowOf(level: Level, relation: Relation, at: number): Expression {
  const live = relation.columns.flatMap((column, i) => (column.type === 0 ? [] : [{ ...column, number: i + 1 }]))
  return {
    kind: 'row',
    fields: live.map(({ number, type, typmod }) => ({
      kind: 'var',
      level: 0,
      relation: at,
      column: number,
      type,
      typmod,
      ...collationOfColumn(relation.columns[number - 1]!),
    })),
    names: wholeRowNames(level, relation),
    type: wholeRowType(level, relation),
    typmod: -1,
  }
}

export function scanPaths(
  level: Level,
  estimator: Estimator,
  query: Query,
  at: number,
  used: ReadonlyMap<number, ReadonlySet<number>>,
  beside: ScanRequest['beside'],
  conditions: readonly Expression[],
  guards: ReadonlySet<Expression>,
  available: ReadonlySet<number>,
  slotOf: (e: Expression) => Expression,
  subqueries: Subqueries,
  order: WantedOrder | undefined,
): Path[] {
  const relation = query.relations[at]!
  const columns = used.get(at) ?? new Set<number>()
  const wholeRow = columns.has(0)
  const requestFor = (wanted: ReadonlySet<number>): ScanRequest => ({
    level,
    estimator,
    relations: query.relations,
    relation: at,
    wanted,
    beside: wholeRow ? () => wanted : beside,
    conditions,
    guards,
    available,
    order,
    slotOf,
  })
  switch (relation.kind) {
    case 'table': {
      const live = relation.columns.flatMap((column, i) => (column.type === 0 ? [] : [i + 1]))
      const wanted = wholeRow ? new Set([...live, ...[...columns].filter((column) => column < 0)]) : columns
      const request = requestFor(wanted)
      if (relation.sample !== undefined) {
        const path = sampledPath(request, relation.sample, estimator, query)
        return [wholeRow ? addWholeRow(level, path, relation, at, live) : path]
      }
      const family = familyPaths(request)
      const plain = family ?? tablePaths(request)
      const paths = (family ?? [...plain, ...vectorPaths(request, plain.slice(1))]).map((path) =>
        answeredFirst(level, path, conditions),
      )
      return wholeRow ? paths.map((path) => addWholeRow(level, path, relation, at, live)) : paths
    }
    case 'subquery':
      return subqueries
        .paths(requestFor(columns))
        .map((path) => (wholeRow ? addWholeRow(level, path, relation, at, allColumns(relation)) : path))
    case 'function': {
      const calls = relation.calls.map((source, i) => ({
        call: level.lower(source.call, layoutOf([]), slotOf),
        columns: columnsOfCall(relation, i),
        composite: source.composite,
      }))
      const rows = functionRows(
        level,
        relation.calls.map((source) => source.call),
      )
      return [
        sourcePath(
          level,
          { kind: 'function-scan', alias: relation.alias, calls, ordinality: relation.ordinality },
          relation,
          at,
          rows,
          conditions,
          estimator,
          query,
          slotOf,
          wholeRow,
        ),
      ]
    }
    case 'values': {
      const rows = relation.rows.map((row) => row.map((e) => level.lower(e, layoutOf([]), slotOf)))
      return [
        sourcePath(
          level,
          { kind: 'values', rows },
          relation,
          at,
          rows.length,
          conditions,
          estimator,
          query,
          slotOf,
          wholeRow,
        ),
      ]
    }
    case 'cte': {
      const source = level.cte(relation.name, relation.level)
      return [
        sourcePath(
          level,
          { kind: 'cte-scan', slot: source.slot, work: relation.self, name: relation.name, alias: relation.alias },
          relation,
          at,
          source.rows,
          conditions,
          estimator,
          query,
          slotOf,
          wholeRow,
        ),
      ]
    }
    case 'transition':
      return [
        sourcePath(
          level,
          { kind: 'transition-scan', name: relation.name, alias: relation.alias },
          relation,
          at,
          DEFAULT_ROWS,
          conditions,
          estimator,
          query,
          slotOf,
          wholeRow,
        ),
      ]
    case 'excluded':
      throw notSupported('EXCLUDED outside of ON CONFLICT')
  }
}

/** A sample is taken of the whole table, before any condition. */
function sampledPath(request: ScanRequest, sample: Sample, estimator: Estimator, query: Query): Path {
  const { level, conditions, guards, slotOf } = request
  const whole = { ...request, conditions: [], order: undefined }
  const { plan, layout, relations } = (familyPaths(whole) ?? tablePaths(whole))[0]!
  const lower = (e: Expression): Expression => level.shared.fold(level.lower(e, layoutOf([]), slotOf))
  const percent = lower(sample.percent)
  const { rows, totalCost } = plan.estimate
  const all = sample.method === 'system_rows' ? rows : 100
  const share = percent.kind === 'const' && typeof percent.value === 'number' ? Math.min(1, percent.value / all) : 0.1
  const node = {
    kind: 'sample',
    input: plan,
    method: sample.method,
    percent,
    seed: sample.seed && lower(sample.seed),
  } as const
  const path = pathOf(node, layout.entries, Math.max(1, rows * share), 0, totalCost, relations)
  const context = { level, estimator, relations: query.relations, scan: () => [] }
  const allowed = filtered(context, path, [...guards], slotOf)
  const others = conditions.filter((e) => !guards.has(e))
  return filtered(context, allowed, others, slotOf)
}

const allColumns = (relation: Relation): number[] => relation.columns.map((_, i) => i + 1)

function sourcePath(
  level: Level,
  node: Parameters<typeof pathOf>[0],
  relation: Relation,
  at: number,
  rows: number,
  conditions: readonly Expression[],
  estimator: Estimator,
  query: Query,
  slotOf: (e: Expression) => Expression,
  wholeRow: boolean,
): Path {
  const entries = entriesOf(relation, at, allColumns(relation), false)
  const path = pathOf(node, entries, rows, 0, rows * COST.row, new Set([at]))
  const kept = filtered({ level, estimator, relations: query.relations, scan: () => [] }, path, conditions, slotOf)
  return wholeRow ? addWholeRow(level, kept, relation, at, allColumns(relation)) : kept
}

/** Appends the record of all columns, for a whole-row reference. */
function addWholeRow(level: Level, path: Path, relation: Relation, at: number, live: readonly number[]): Path {
  const row: Expression = {
    kind: 'var',
    level: 0,
    relation: at,
    column: 0,
    type: wholeRowType(level, relation),
    typmod: -1,
  }
  const fields = live.map(
    (column): Expression =>
      level.lower(
        {
          kind: 'var',
          level: 0,
          relation: at,
          column,
          type: relation.columns[column - 1]!.type,
          typmod: relation.columns[column - 1]!.typmod,
          ...collationOfColumn(relation.columns[column - 1]!),
        },
        path.layout,
      ),
  )
  const record: Expression = {
    kind: 'row',
    fields,
    names: wholeRowNames(level, relation),
    type: row.type,
    typmod: -1,
  }
  const keep = path.layout.entries.map(
    (e, index): Expression => ({ kind: 'column', index, type: e.type, typmod: e.typmod }),
  )
  return pathOf(
    { kind: 'project', input: path.plan, targets: [...keep, record] },
    [...path.layout.entries, row],
    rowsOf(path),
    path.plan.estimate.startupCost,
    costOf(path),
    path.relations,
    path.order,
  )
}

export function wholeRowType(level: Level, relation: Relation) {
  if (relation.kind === 'table') return level.shared.catalog.relation(relation.oid)?.rowType || OID.record
  if (relation.kind === 'subquery' && relation.viewOid !== undefined)
    return level.shared.catalog.relation(relation.viewOid)?.rowType || OID.record
  if (relation.kind === 'function' && relation.calls.length === 1 && relation.calls[0]!.composite)
    return relation.calls[0]!.call.type
  return OID.record
}

/** A row of a named type has that one's names, whatever FROM calls its columns. */
function wholeRowNames(level: Level, relation: Relation): string[] {
  const { catalog } = level.shared
  const shown = relation.columns.filter(({ type }) => type !== 0)
  const named = catalog.typeRow(catalog.baseType(wholeRowType(level, relation)))?.relation
  const own = named ? catalog.relation(named)?.columns.filter(({ dropped }) => !dropped) : undefined
  return (own?.length === shown.length ? own : shown).map(({ name }) => name)
}

export function functionRows(level: Level, calls: readonly Expression[]): number {
  let rows = 1
  for (const call of calls) {
    if (call.kind !== 'call' || !call.setReturning) continue
    const fn = level.shared.catalog.function(call.function)
    const known =
      fn?.name === 'generate_series' ? seriesLength(call.args.map((arg) => level.shared.fold(arg))) : undefined
    rows = Math.max(rows, known ?? fn?.rows ?? DEFAULT_ROWS)
  }
  return rows
}

const DAY_MICROS = 86_400_000_000

/** Of numbers, or of times by an interval; undefined unless all arguments are known. */
function seriesLength(args: readonly Expression[]): number | undefined {
  const [from, to, step] = [...args.map((arg) => (arg.kind === 'const' ? arg.value : undefined)), 1].map((value) =>
    value instanceof Interval ? (value.months * 30 + value.days) * DAY_MICROS + Number(value.micros) : value,
  )
  if (typeof from !== 'number' || typeof to !== 'number' || typeof step !== 'number') return undefined
  const length = Math.floor((to - from) / step) + 1
  return Number.isFinite(length) ? length : undefined
}
