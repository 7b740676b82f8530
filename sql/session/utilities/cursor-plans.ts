/**
 * What a plan means for those who take its rows a few at a time (cursors, and PL/pgSQL's loops and INTO): when it looks into the store,
 * whether it scrolls, and whether another one would give the first rows sooner.
 */
import type { Oid } from '../../../storage/keys/brand.ts'
import type { Catalog } from '../../catalog/catalog.ts'
import { hasEffects, hasEffectsInSubquery, modifies } from '../../executor/effects.ts'
import { inputsOf } from '../../plan/inputs.ts'
import type { Plan } from '../../plan/plan.ts'
import type { Query } from '../../plan/query.ts'
import { asksSession, everyPart, runsElsewhere } from '../../planner/exchange/portable.ts'
import { subplansOf } from '../../planner/explain/explain.ts'
import type { Value } from '../../types/value.ts'
import { callsOne, fittedTo, type PreparedQuery, replanned, type StatementHost } from '../statement.ts'

const belowPlans = new WeakMap<Plan, readonly Plan[]>()
function below(plan: Plan): readonly Plan[] {
  let plans = belowPlans.get(plan)
  if (plans === undefined)
    belowPlans.set(plan, (plans = [...inputsOf(plan), ...subplansOf(plan).map((subplan) => subplan.plan)]))
  return plans
}

export const readsTransitions = (plan: Plan): boolean =>
  plan.kind === 'transition-scan' || below(plan).some(readsTransitions)

/**
 * How often a plan looks into what is stored, once it has begun: 1 is one scan, which keeps what it saw when it was opened; 2
 * is more than once, also in a loop, and by keys that an index names on the way.
 */
export function scans(plan: Plan, catalog: Catalog): number {
  const inside = below(plan).reduce((sum, input) => sum + scans(input, catalog), 0)
  switch (plan.kind) {
    case 'seq-scan':
      return 1 + inside
    case 'index-scan':
      return (holdsRows(plan.index, catalog) && !plan.bounds.equal.some((each) => each.kind === 'any') ? 1 : 2) + inside
    case 'bitmap-scan':
    case 'nearest-scan':
    case 'vector-scan':
    case 'virtual-scan':
    case 'lock-rows':
      return 2
    case 'nested-loop':
      return scans(plan.inner, catalog) > 0 ? 2 : inside
    case 'recursive-union':
      return scans(plan.step, catalog) > 0 ? 2 : inside
    default:
      return inside > 0 && below(plan).length > inputsOf(plan).length ? 2 : inside
  }
}

/** Whether rows that are read later could differ from what they were when the plan began. */
export const readsAgain = (plan: Plan, catalog: Catalog): boolean => scans(plan, catalog) > 1

/** Its one scan may be opened behind the first rows, or a function may read for any row. */
function looksLate({ planned: { plan }, callsRoutine }: PreparedQuery, catalog: Catalog): boolean {
  const hasParts = (node: Plan): boolean =>
    node.kind === 'append' || node.kind === 'with' || inputsOf(node).some(hasParts)
  const count = scans(plan, catalog)
  return count <= 1 && (callsRoutine || (count === 1 && hasParts(plan)))
}

/** Whether each FETCH goes back to the snapshot. Side effects wait until then, so it must never have to start over or run to its end. */
export function runsOnDemand(prepared: PreparedQuery, catalog: Catalog): boolean {
  const { plan } = prepared.planned
  if (prepared.suspends || prepared.unpopulated !== undefined || modifies(plan)) return false
  return hasEffects(plan, catalog) ? !hasEffectsInSubquery(plan, catalog) : looksLate(prepared, catalog)
}

const holdsRows = (index: Oid, catalog: Catalog): boolean => catalog.relation(index)?.index?.clustered === true

/** Its cursor scrolls as it would over the sort that the search stands for. */
const searches = (plan: Plan): boolean => plan.kind === 'vector-scan' || inputsOf(plan).some(searches)

/** Plans that PostgreSQL can run backwards (ExecSupportsBackwardScan): their cursors scroll without being asked to. */
function scansBackwards(plan: Plan): boolean {
  switch (plan.kind) {
    case 'seq-scan':
    case 'index-scan':
    case 'virtual-scan':
    case 'function-scan':
    case 'values':
    case 'cte-scan':
    case 'transition-scan':
    case 'sort':
    case 'materialize':
      return true
    case 'append':
      return plan.keys === undefined && plan.inputs.every(scansBackwards)
    case 'filter':
    case 'project':
    case 'limit':
      return scansBackwards(plan.input)
    case 'with':
      return scansBackwards(plan.body)
    default:
      return false
  }
}

export const scrollsUnasked = (plan: Plan): boolean => scansBackwards(plan) || searches(plan)

// ── Where not all rows may be taken ──────────────────────────────────────────────────────────────────────────────

/** In the planner's units: a sort of some hundred rows. Less is read whole. */
const LONG_COST = 30
/** The share of the rows that is planned for, as PostgreSQL's cursor_tuple_fraction. */
const FIRST_SHARE = 0.1
/** All rows may be taken after all, and then cost at most so many times more. */
const DETOUR_MAX = 5

/** Not the catalog's or a vector index's: no snapshot holds those still. */
const readsOnlyRows = (plan: Plan): boolean =>
  (runsElsewhere(plan) || plan.kind === 'lock-rows') && below(plan).every(readsOnlyRows)

const isLongAndPlain = ({ planned: { plan }, callsRoutine, suspends, unpopulated }: PreparedQuery): boolean =>
  plan.estimate.totalCost >= LONG_COST && !callsRoutine && !suspends && unpopulated === undefined && readsOnlyRows(plan)

/** It is too long to be read ahead, and gives the same rows later under its snapshot. */
export const mayBeReadLater = (prepared: PreparedQuery, catalog: Catalog): boolean =>
  isLongAndPlain(prepared) && isSteady(prepared.planned.plan, catalog)

/** Its role and settings may be others by then. */
const isSteady = (plan: Plan, catalog: Catalog): boolean =>
  !asksSession(plan, catalog) &&
  !hasEffectsInSubquery(plan, catalog) &&
  everyPart(plan, (part) => !('op' in part && /user|role|schema/.test(String(part.op))))

const earlyPlans = new WeakMap<Query, PreparedQuery>()

/** With an index's order in place of a long sort. `query`: what `prepared` is the plan of. */
export function forFirstRows(
  host: StatementHost,
  prepared: PreparedQuery,
  values: readonly Value[],
  query = prepared.query,
): PreparedQuery {
  const { startupCost, totalCost, rows } = prepared.planned.plan.estimate
  if (startupCost < LONG_COST || query.orderBy.length === 0 || query.limit !== undefined) return prepared
  const volatile = { has: (fn: number) => host.catalog.function(fn as Oid)?.volatility === 'v' }
  if (!isLongAndPlain(prepared) || callsOne(prepared.planned.plan, volatile)) return prepared
  if (prepared.catalogVersion !== host.catalog.version || host.settings.number('cursor_tuple_fraction') >= 1)
    return prepared
  if (!earlyPlans.has(query)) earlyPlans.set(query, replanned(host, prepared, query, Math.ceil(rows * FIRST_SHARE)))
  const { planned, operator } = fittedTo(host, earlyPlans.get(query)!, values)
  const { estimate } = planned.plan
  const isBetter = estimate.startupCost < startupCost / 2 && estimate.totalCost <= totalCost * DETOUR_MAX
  return isBetter && readsOnlyRows(planned.plan) ? { ...prepared, planned, operator } : prepared
}
