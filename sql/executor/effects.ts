/**
 * Side effects must not run ahead of their consumer. An expression that takes a lock, advances a sequence or calls a user's
 * volatile function is evaluated for one row, which is handed on before the next is looked at: a LIMIT or a cursor may want
 * no more, and a function must see the rows that its INSERT has written so far. Everything else works in batches.
 */
import type { Catalog, FunctionRow, RelationRow } from '../catalog/catalog.ts'
import { membersOf } from '../catalog/partitions/partitions.ts'
import type { Expression } from '../plan/expression.ts'
import { inputsOf } from '../plan/inputs.ts'
import type { Plan } from '../plan/plan.ts'
import { forEachChild, some } from '../plan/walk.ts'
import type { CompileEnv, ExpressionEnv } from './env.ts'
import { expressionsOf, freeSlots, mayStop } from './plan-walk.ts'
import { surroundingsOf } from './surroundings.ts'

/** Volatile functions for which a few calls too many do no harm. */
const HARMLESS = /^(random|clock_timestamp|timeofday|gen_random_\w+|uuid_generate_\w+)$/

type Test = (row: FunctionRow) => boolean
const isRoutine: Test = (row) => row.body !== undefined
const leavesTrace: Test = (row) => isRoutine(row) || !HARMLESS.test(row.name)
const mustKeepStep = (env: CompileEnv): Test =>
  env.isDrained === true && env.isObserved !== true ? isRoutine : leavesTrace

/** Whether each row is handed on before the expression is evaluated for the next. */
export const goesRowByRow = (e: Expression, env: CompileEnv): boolean =>
  acts(e, env.catalog, mustKeepStep(env)) ||
  (env.isObserved === true && usesState(e, env.catalog)) ||
  (env.isDrained === false && some(e, (node) => node.kind === 'subplan' && readsActingCte(node.plan, env)))

/** Whether reading a WITH query may call a user's volatile function. */
export const actsWhenRead = (plan: Plan, env: ExpressionEnv): boolean =>
  planActs(plan, env.catalog, isRoutine) || readsActingCte(plan, env)

const readsActingCte = (plan: Plan, { actingCtes = [] }: ExpressionEnv): boolean =>
  actingCtes.some((slot) => surroundingsOf(plan).ctes.includes(slot))

/** The same for a plan that runs again for each row. */
export const runsRowByRow = (plan: Plan, env: CompileEnv): boolean => planActs(plan, env.catalog, mustKeepStep(env))

/**
 * The same for a join: whoever takes its rows may look at what its outer side has done for each, as `currval` does. And over a
 * recursion that only a LIMIT ends, a batch might never fill. A working table has an end.
 */
export const joinsRowByRow = ({ outer }: { readonly outer: Plan }, env: CompileEnv): boolean =>
  (env.isObserved === true && hasEffects(outer, env.catalog)) ||
  (env.isDrained === false && mayBeEndless(outer, env) && !surroundingsOf(outer).isChanging)

/** The same for a condition, which may also choose rows for UPDATE or DELETE. */
export const filtersRowByRow = (e: Expression, env: CompileEnv): boolean =>
  (env.rowByRow === true && mayStop(e, env.catalog)) || goesRowByRow(e, env)

/** Whether the expression may stand in a loop: nobody else is served in there, and it runs ahead of its consumer. */
export const fitsLoop = (e: Expression, env: CompileEnv): boolean => !mayStop(e, env.catalog) && !goesRowByRow(e, env)

const withMembers = (table: RelationRow, catalog: Catalog): readonly RelationRow[] =>
  table.partitioning === undefined ? [table] : membersOf(catalog, table).map((member) => member.table)

/** Whether a trigger is shown each row before it is inserted. */
export const showsRowsFirst = (table: RelationRow, catalog: Catalog): boolean =>
  withMembers(table, catalog).some(({ triggers = [] }) =>
    triggers.some(
      ({ timing, level, operations }) => timing !== 'after' && level === 'row' && operations.includes('insert'),
    ),
  )

/** Whether triggers or checks could notice that a sequence has been drawn from for rows that are still to be inserted. */
export const watchesInserts = (table: RelationRow, catalog: Catalog): boolean =>
  showsRowsFirst(table, catalog) ||
  withMembers(table, catalog).some(({ constraints }) =>
    constraints.some(({ check }) => check !== undefined && acts(check, catalog, leavesTrace)),
  )

/** Whether PostgreSQL's COPY writes row by row because of this default. */
export const keepsFromBatches = (e: Expression, catalog: Catalog): boolean =>
  acts(e, catalog, (row) => row.name !== 'nextval')

/** Built-in functions that change something of the session, and those that read it. A first argument names the sequence or setting. */
const STATES = [
  { writers: ['nextval', 'setval'], readers: ['currval', 'lastval'] },
  { writers: ['set_config'], readers: ['current_setting'] },
]
const OF_STATE: ReadonlySet<string> = new Set(STATES.flatMap(({ writers, readers }) => [...writers, ...readers]))
export const usesState = (e: Expression, catalog: Catalog): boolean =>
  some(e, (node) => node.kind === 'call' && OF_STATE.has(catalog.function(node.function)?.name ?? ''))

/** Whether the plan may read a sequence or setting that it changes. Its rows then go one by one, even if all are wanted. */
export function observesItself(plan: Plan, catalog: Catalog): boolean {
  /** By function; undefined stands for any. */
  const named = new Map<string, Set<unknown>>()
  const visit = (e: Expression): void => {
    if (e.kind === 'subplan') visitPlan(e.plan)
    forEachChild(e, visit)
    if (e.kind !== 'call') return
    const name = catalog.function(e.function)?.name ?? ''
    if (!OF_STATE.has(name)) return
    const value = e.args[0]?.kind === 'const' ? e.args[0].value : undefined
    named.set(name, (named.get(name) ?? new Set()).add(typeof value === 'string' ? value.toLowerCase() : value))
  }
  const visitPlan = (node: Plan): void => {
    if (node.kind === 'values') for (const cells of node.rows) cells.forEach(visit)
    else expressionsOf(node).forEach(visit)
    inputsOf(node).forEach(visitPlan)
  }
  visitPlan(plan)
  if (named.size < 2) return false
  const namedBy = (functions: readonly string[]) => functions.flatMap((name) => [...(named.get(name) ?? [])])
  return STATES.some(({ writers, readers }) => {
    const read = namedBy(readers)
    return namedBy(writers).some((a) => read.some((b) => a === b || a === undefined || b === undefined))
  })
}

/** Whether reading more of a plan's rows than were asked for could be noticed. */
export const hasEffects = (plan: Plan, catalog: Catalog): boolean => planActs(plan, catalog, leavesTrace)

/** Whether its rows come from a recursion, of which nobody would notice that it is left early. */
export function mayBeEndless(plan: Plan, { catalog, endlessCtes = [] }: ExpressionEnv): boolean {
  const recurses = (node: Plan): boolean =>
    node.kind === 'cte-scan'
      ? endlessCtes.includes(node.slot)
      : node.kind === 'recursive-union' || inputsOf(node).some(recurses)
  return recurses(plan) && !hasEffects(plan, catalog)
}

/** Whether evaluating an expression once more may give another value, or be noticed. */
export const isVolatileExpression = (e: Expression, catalog: Catalog): boolean => acts(e, catalog, () => true)

export const callsVolatileRoutine = (e: Expression, catalog: Catalog): boolean => acts(e, catalog, isRoutine)

/** Whether running a plan once more may give another answer, or be noticed. */
export const isVolatilePlan = (plan: Plan, catalog: Catalog): boolean => planActs(plan, catalog, () => true)

/** Whether a subquery in one of the plan's expressions has side effects. If it waits for a lock, its statement may start over. */
export const hasEffectsInSubquery = (plan: Plan, catalog: Catalog): boolean =>
  expressionsOf(plan).some((e) => some(e, (node) => node.kind === 'subplan' && hasEffects(node.plan, catalog))) ||
  inputsOf(plan).some((input) => hasEffectsInSubquery(input, catalog))

/** Whether users' volatile functions are called as rows are asked for, rather than all before the first row. */
export function actsForEachRow(plan: Plan, catalog: Catalog): boolean {
  if (plan.kind === 'sort' || (plan.kind === 'function-scan' && freeSlots(plan).size === 0)) return false
  return (
    expressionsOf(plan).some((e) => acts(e, catalog, isRoutine)) ||
    inputsOf(plan).some((input) => actsForEachRow(input, catalog))
  )
}

/** Whether a plan changes rows, also in WITH: it then runs to its end however few of its rows are wanted. */
export const modifies = (plan: Plan): boolean =>
  plan.kind === 'insert' ||
  plan.kind === 'update' ||
  plan.kind === 'delete' ||
  plan.kind === 'merge' ||
  inputsOf(plan).some(modifies)

function acts(e: Expression, catalog: Catalog, test: Test): boolean {
  return some(e, (node) => {
    if (node.kind === 'subplan') return planActs(node.plan, catalog, test)
    const row = node.kind === 'call' ? catalog.function(node.function) : undefined
    return row?.volatility === 'v' && test(row)
  })
}

function planActs(plan: Plan, catalog: Catalog, test: Test): boolean {
  return (
    plan.kind === 'lock-rows' ||
    expressionsOf(plan).some((e) => acts(e, catalog, test)) ||
    inputsOf(plan).some((input) => planActs(input, catalog, test))
  )
}
