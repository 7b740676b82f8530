/** INSERT, UPDATE, DELETE and MERGE: the plan that finds or makes the rows, with the modifying operator on top. */
import { invariant } from '../../storage/keys/invariant.ts'
import type { RelationRow } from '../catalog/catalog.ts'
import { hasFamily, membersOf } from '../catalog/partitions/partitions.ts'
import { domainDefault } from '../catalog/types/domains.ts'
import type { Expression } from '../plan/expression.ts'
import type { InsertPlan, MergePlan, Plan, PlanNode, ViewCheck } from '../plan/plan.ts'
import type { Modify, PolicyCheck, Query } from '../plan/query.ts'
import { notSupported } from '../types/error.ts'
import { OID } from '../types/oids.ts'
import { COST } from './estimate.ts'
import { cheapest } from './join/join-pair.ts'
import { infoOf, layoutOf, ROW_KEY } from './layout.ts'
import type { Level, QueryPlanner } from './level.ts'
import { partnersOf, planRecheck } from './recheck.ts'
import { expandSets, planRows } from './select/select.ts'
import { planCtes, withCtes } from './select/with.ts'
import { liveColumns, readsVersion, tableOidOf, varOf, versionOf, wholeRows } from './whole-row.ts'

export function planModify(level: Level, query: Query, planQuery: QueryPlanner): Plan {
  const modify = query.modify
  invariant(modify !== undefined, 'a modifying query')
  const relation = query.relations[modify.relation]!
  // A view is changed by its own triggers.
  const target = relation.kind === 'table' ? relation.oid : relation.kind === 'subquery' ? relation.viewOid : undefined
  invariant(target !== undefined, 'a table or view to modify')
  const row = level.shared.catalog.relation(target)
  invariant(row !== undefined, `relation ${target}`)
  // Tables are locked in the order in which they are named: those of WITH come first.
  const ctes = planCtes(level, query, planQuery)
  level.shared.writes.add(row.oid)
  level.shared.rowLocks.delete(row.oid)
  const changesChildren = relation.kind === 'table' && !relation.only && query.command !== 'insert'
  if (row.partitioning !== undefined || changesChildren)
    for (const { table } of membersOf(level.shared.catalog, row)) {
      level.shared.memberLocks.set(table.oid, 'row-exclusive')
      // Nobody may empty or change a partition while rows are on their way to it.
      if (row.partitioning !== undefined) level.shared.writes.add(table.oid)
    }
  switch (query.command) {
    case 'insert':
      return withCtes(ctes, planInsert(level, query, modify, row, planQuery))
    case 'update':
    case 'delete':
    case 'merge':
      return withCtes(ctes, planChange(level, query, modify, row, planQuery))
    case 'select':
      throw notSupported('this modification')
  }
}

function planInsert(level: Level, query: Query, modify: Modify, row: RelationRow, planQuery: QueryPlanner): Plan {
  const live = liveColumns(row)
  const { query: source, paths } = planRows(
    level,
    { ...query, command: 'select', modify: undefined },
    () => [],
    planQuery,
  )
  const path = source.hasSetReturning
    ? expandSets(
        level,
        cheapest(paths),
        source.targets.map((target) => target.expression),
      )
    : cheapest(paths)
  const values = live.map((column): Expression => {
    const at = modify.insertColumns.indexOf(column.number)
    const given = at >= 0 ? source.targets[at]!.expression : undefined
    return level.shared.fold(level.lower(given ?? defaultOf(level, column), path.layout))
  })
  const columns = live.map((column) => ({ name: column.name, type: column.type, typmod: column.typmod }))
  const input: Plan =
    path.plan.kind === 'result' && path.plan.targets.length === 0
      ? { ...path.plan, targets: values, columns, estimate: path.plan.estimate }
      : { kind: 'project', input: path.plan, targets: values, columns, estimate: path.plan.estimate }
  const isPartitioned = row.partitioning !== undefined
  const versions = readsVersion([modify.returning, modify.onConflict, modify.policies ?? []], modify.relation)
  const target = layoutOf([
    ...(versions ? versionOf(modify.relation) : []),
    ...live.map((column) => varOf(modify.relation, column)),
    ...(isPartitioned ? [tableOidOf(modify.relation)] : []),
  ])
  const conflict = planConflict(level, modify, live, row)
  const returning =
    modify.returning.length === 0
      ? undefined
      : modify.returning.map((each) =>
          level.lower(wholeRows(each.expression, modify.relation, row, isPartitioned), target),
        )
  return finish(
    {
      kind: 'insert',
      table: row.oid,
      alias: query.relations[modify.relation]!.alias,
      input,
      conflict,
      ...(versions ? { versions } : {}),
      returning,
      checks: planChecks(level, modify, row),
      policies: planPolicies(level, modify, row),
    },
    modify,
    input,
  )
}

/** What a new row has in a column that nothing is given for. */
function defaultOf(level: Level, column: RelationRow['columns'][number]): Expression {
  const { type, typmod } = column
  const nothing: Expression = { kind: 'const', value: null, type, typmod }
  if (column.generated !== undefined) return nothing
  return column.default ?? domainDefault(level.shared.catalog, type) ?? nothing
}

/** WITH CHECK OPTION, over the new row. */
function planChecks(level: Level, modify: Modify, row: RelationRow): ViewCheck[] {
  if (readsVersion(modify.checks ?? [], modify.relation)) throw notSupported('WITH CHECK OPTION over system columns')
  return (modify.checks ?? []).map(({ view, condition }) => ({
    view,
    condition: overOneRow(level, condition, modify, row),
  }))
}

/** Row-level security, over the row that is asked about. */
function planPolicies(level: Level, modify: Modify, row: RelationRow): PolicyCheck[] {
  return (modify.policies ?? []).map((check) => ({
    ...check,
    condition: level.shared.fold(overOneRow(level, check.condition, modify, row, check.of === 'conflicting')),
  }))
}

/** Over the live columns, and behind them the oid of the table that the row lies in. A conflicting row also has its version. */
function overOneRow(
  level: Level,
  condition: Expression,
  { relation }: Modify,
  row: RelationRow,
  hasVersion = false,
): Expression {
  const columns = liveColumns(row).map((column) => varOf(relation, column))
  const layout = layoutOf([...columns, tableOidOf(relation), ...(hasVersion ? versionOf(relation) : [])])
  return level.lower(wholeRows(condition, relation, row, true), layout)
}

function planConflict(
  level: Level,
  modify: Modify,
  live: RelationRow['columns'],
  row: RelationRow,
): InsertPlan['conflict'] {
  const given = modify.onConflict
  if (given === undefined) return { kind: 'none' }
  if (given.kind === 'nothing') return given
  const isPartitioned = row.partitioning !== undefined
  const layout = layoutOf([
    ...live.map((column) => varOf(modify.relation, column)),
    ...live.map((column) => varOf(given.excluded, column)),
    ...(isPartitioned ? [tableOidOf(modify.relation)] : []),
    ...versionOf(modify.relation),
  ])
  const lower = (e: Expression): Expression =>
    level.shared.fold(
      level.lower(wholeRows(wholeRows(e, modify.relation, row, isPartitioned), given.excluded, row), layout),
    )
  return {
    kind: 'update',
    indexes: given.indexes,
    ...(given.unproven && { unproven: given.unproven }),
    assignments: given.assignments.map(({ column, value }) => ({ column, value: lower(value) })),
    where: given.where && lower(given.where),
  }
}

function planChange(level: Level, query: Query, modify: Modify, row: RelationRow, planQuery: QueryPlanner): Plan {
  const live = liveColumns(row)
  const relation = query.relations[modify.relation]!
  const inherited = relation.kind === 'table' && !relation.only && hasFamily(level.shared.catalog, row)
  const key: Expression = {
    kind: 'var',
    level: 0,
    relation: modify.relation,
    column: ROW_KEY,
    type: OID.internal,
    typmod: -1,
  }
  const columns = live.map((column) => varOf(modify.relation, column))
  if (inherited) columns.push(tableOidOf(modify.relation))
  const keys = row.kind === 'v' ? [] : [key]
  const { query: planned, paths } = planRows(
    level,
    query,
    (flat) => (row.kind === 'v' ? columns : [key, ...columns, ...partnersOf(flat)]),
    planQuery,
  )
  const path = cheapest(paths)
  // The operator wants the old row's columns first, then whatever else is read, and the key last.
  const own = new Set(columns.map((e) => path.layout.find(e)))
  const others = path.layout.entries.filter(
    (e, i) => !own.has(i) && !(e.kind === 'var' && e.column === ROW_KEY && e.relation === modify.relation),
  )
  const entries = [...columns, ...others, ...keys]
  const targets = entries.map((e) => level.lower(e, path.layout))
  const inOrder =
    targets.length === path.layout.entries.length && targets.every((e, i) => e.kind === 'column' && e.index === i)
  const input: Plan = inOrder
    ? path.plan
    : {
        kind: 'project',
        input: path.plan,
        targets,
        columns: entries.map((e) => infoOf(e)),
        estimate: path.plan.estimate,
      }
  const layout = layoutOf(entries)
  const lower = (e: Expression, over = layout): Expression =>
    level.shared.fold(level.lower(wholeRows(e, modify.relation, row, inherited), over))
  const alias = query.relations[modify.relation]!.alias
  const recheck = () => (row.kind === 'v' ? { row: [], holds: undefined } : planRecheck(level, planned, entries, [row]))
  if (query.command === 'merge') {
    const actions = planned.modify!.merge!.map((action): MergePlan['actions'][number] => {
      const { matched } = action
      const condition = action.condition && lower(action.condition)
      if (action.kind === 'update')
        return { kind: 'update', matched, condition, assignments: lowered(action.assignments, lower) }
      if (action.kind !== 'insert') return { kind: action.kind, matched, condition }
      const values = live.map((column): Expression => {
        const at = action.columns.indexOf(column.number)
        return lower(at >= 0 ? action.values[at]! : defaultOf(level, column))
      })
      return { kind: 'insert', matched, condition, values }
    })
    const policies = planPolicies(level, modify, row)
    return finish(
      { kind: 'merge', table: row.oid, alias, input, actions, policies, recheck: recheck(), inherited },
      modify,
      input,
    )
  }
  const versions = query.command === 'update' && readsVersion(planned.modify!.returning, modify.relation)
  const returned = versions ? layoutOf([...versionOf(modify.relation), ...entries]) : layout
  const returning =
    planned.modify!.returning.length === 0
      ? undefined
      : planned.modify!.returning.map((each) => lower(each.expression, returned))
  if (query.command === 'delete')
    return finish(
      { kind: 'delete', table: row.oid, alias, input, returning, recheck: recheck(), inherited },
      modify,
      input,
    )
  const assignments = lowered(planned.modify!.assignments, lower)
  const checks = planChecks(level, modify, row)
  const policies = planPolicies(level, modify, row)
  return finish(
    {
      kind: 'update',
      table: row.oid,
      alias,
      input,
      assignments,
      ...(versions ? { versions } : {}),
      returning,
      checks,
      policies,
      recheck: recheck(),
      inherited,
    },
    modify,
    input,
  )
}

const lowered = (
  assignments: Modify['assignments'],
  lower: (e: Expression) => Expression,
): { column: number; value: Expression }[] => assignments.map(({ column, value }) => ({ column, value: lower(value) }))

function finish(node: PlanNode, modify: Modify, input: Plan): Plan {
  const columns = modify.returning.map((target) => infoOf(target.expression, target.name))
  const { rows, totalCost } = input.estimate
  return {
    ...node,
    columns,
    estimate: { rows, startupCost: 0, totalCost: totalCost + rows * COST.row, width: columns.length * 8 },
  }
}
