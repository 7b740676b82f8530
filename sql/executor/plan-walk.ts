/** What a plan's nodes hold: their expressions, and which outer slots a whole plan reads but does not set. */
import type { Catalog, FunctionRow } from '../catalog/catalog.ts'
import { valuesIn } from '../catalog/partitions/prune.ts'
import type { Expression, SortKey } from '../plan/expression.ts'
import { inputsOf } from '../plan/inputs.ts'
import type { BitmapSource, Plan, PlanSortKey } from '../plan/plan.ts'
import type { FrameBound } from '../plan/query.ts'
import { boundsIn, forEachChild, some } from '../plan/walk.ts'
import type { CompileEnv } from './env.ts'

const keys = (list: readonly (PlanSortKey | SortKey)[]) => list.map((key) => key.expression)
const frame = (bound: FrameBound) => ('offset' in bound ? [bound.offset] : [])

function asked(source: BitmapSource): readonly (Expression | undefined)[] {
  if (source.kind === 'range') return boundsIn(source.bounds)
  return source.kind === 'index' ? source.questions.map(({ value }) => value) : source.sources.flatMap(asked)
}

/** A subquery may read any. */
export const readsColumn = (e: Expression, index: number): boolean =>
  some(e, (node) => node.kind === 'subplan' || (node.kind === 'column' && node.index === index))

/** Whether whoever takes the plan's rows may look at this column. */
export const isReadAbove = (plan: Plan, index: number, { projected }: Pick<CompileEnv, 'projected'>): boolean =>
  projected?.plan !== plan || projected.by.some((target) => readsColumn(target, index))

/** The expressions of this node itself. */
export function expressionsOf(plan: Plan): readonly Expression[] {
  return maybeExpressionsOf(plan).filter((e) => e !== undefined)
}
function maybeExpressionsOf(plan: Plan): readonly (Expression | undefined)[] {
  switch (plan.kind) {
    case 'result':
      return [...plan.targets, plan.filter]
    case 'values':
      return plan.rows.flat()
    case 'seq-scan':
      return [plan.filter]
    case 'append':
      return [...(plan.pruning?.tests.flatMap(valuesIn) ?? []), ...keys(plan.keys ?? [])]
    case 'nearest-scan':
      return [plan.value, plan.distance, plan.filter]
    case 'index-scan':
      return [...boundsIn(plan.bounds), plan.filter]
    case 'bitmap-scan':
      return [...asked(plan.source), plan.filter]
    case 'vector-scan':
      return [
        plan.query,
        plan.value,
        plan.distance,
        plan.limit,
        plan.offset,
        plan.within,
        plan.predicate,
        plan.filter,
        ...plan.tenant,
        ...(plan.gather === undefined ? [] : boundsIn(plan.gather.bounds)),
      ]
    case 'virtual-scan':
      return [plan.lookup?.value, plan.filter]
    case 'function-scan':
      return plan.calls.map((call) => call.call)
    case 'filter':
      return [plan.predicate]
    case 'sample':
      return [plan.percent, plan.seed]
    case 'project':
    case 'project-set':
      return plan.targets
    case 'nested-loop':
      return [...plan.params.map((param) => param.expression), plan.on]
    case 'hash-join':
    case 'merge-join':
      return [...plan.outerKeys, ...plan.innerKeys, plan.on]
    case 'sort':
      return [...keys(plan.keys), plan.limit, plan.offset]
    case 'group-top':
      return [...plan.group, ...keys(plan.keys)]
    case 'limit':
      return [plan.limit, plan.offset, ...keys(plan.ties ?? [])]
    case 'aggregate':
      return [
        ...plan.keys,
        ...(plan.carried ?? []),
        ...plan.aggregates.flatMap((a) => [...a.directArgs, ...a.args, ...keys(a.orderBy), a.filter]),
      ]
    case 'window':
      return [
        ...plan.partition,
        ...keys(plan.order),
        ...frame(plan.start),
        ...frame(plan.end),
        ...plan.calls.flatMap((c) => [...c.args, c.filter]),
      ]
    case 'insert':
      return [
        ...(plan.returning ?? []),
        ...(plan.conflict.kind === 'update'
          ? [...plan.conflict.assignments.map((a) => a.value), plan.conflict.where]
          : []),
      ]
    case 'update':
      return [...plan.assignments.map((a) => a.value), ...(plan.returning ?? [])]
    case 'delete':
      return plan.returning ?? []
    case 'merge':
      return plan.actions.flatMap((action) => [
        action.condition,
        ...(action.kind === 'update' ? action.assignments.map((a) => a.value) : []),
        ...(action.kind === 'insert' ? action.values : []),
      ])
    default:
      return []
  }
}

const known = new WeakMap<Plan, ReadonlySet<number>>()

/** Outer slots read somewhere in the plan and not set within it. A working table read from outside counts as slot -1 - slot. */
export function freeSlots(plan: Plan): ReadonlySet<number> {
  const found = known.get(plan)
  if (found !== undefined) return found
  const free = new Set<number>()
  const visit = (e: Expression): void => {
    if (e.kind === 'outer') free.add(e.slot)
    if (e.kind === 'subplan') {
      const own = new Set(e.params.map((param) => param.slot))
      for (const slot of freeSlots(e.plan)) if (!own.has(slot)) free.add(slot)
    }
    forEachChild(e, visit)
  }
  for (const e of expressionsOf(plan)) visit(e)
  const addAll = (input: Plan, without: ReadonlySet<number>) => {
    for (const slot of freeSlots(input)) if (!without.has(slot)) free.add(slot)
  }
  const none: ReadonlySet<number> = new Set()
  if (plan.kind === 'nested-loop') {
    addAll(plan.outer, none)
    addAll(plan.inner, new Set(plan.params.map((param) => param.slot)))
  } else if (plan.kind === 'hash-join' && plan.range !== undefined) {
    addAll(plan.outer, new Set([plan.range.least, plan.range.greatest]))
    addAll(plan.inner, none)
  } else if (plan.kind === 'recursive-union') {
    addAll(plan.base, none)
    addAll(plan.step, new Set([-1 - plan.slot]))
  } else {
    for (const input of inputsOf(plan)) addAll(input, none)
  }
  if (plan.kind === 'cte-scan' && plan.work) free.add(-1 - plan.slot)
  known.set(plan, free)
  return free
}

/** Whether something in it runs statements, and may have to wait in the middle; or is so slow that others have to be served between rows. */
export const mayStop = (e: Expression, catalog: Catalog): boolean =>
  some(e, (node) => node.kind === 'subplan' || (node.kind === 'call' && mayTakeLong(catalog.function(node.function))))
const mayTakeLong = (row: FunctionRow | undefined): boolean =>
  row !== undefined && (row.body !== undefined || QUERYING.has(row.source) || SLOW_ON_PURPOSE.test(row.source))
const SLOW_ON_PURPOSE = /^(pg_crypt|pgp_(sym|pub)_(en|de)crypt_\w+)$/
/** Built-in functions of one value that run a query. */
const QUERYING: ReadonlySet<string> = new Set([
  'tsquery_rewrite_query',
  'query_to_xml',
  'table_to_xml',
  'dblink_exec',
  'dblink_connect',
])
