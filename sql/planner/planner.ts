/**
 * The planner's door: a bound Query to a physical Plan.
 *
 *   rewrite (pull-up.ts) → FROM and WHERE (join.ts, scan.ts) → aggregate → HAVING → window → targets → DISTINCT → ORDER BY
 *   → locks → LIMIT; set operations and WITH around; INSERT, UPDATE, DELETE on top (modify.ts).
 *
 * rules.ts lists what is done on the way to make plans cheaper.
 */

import type { Oid } from '../../storage/keys/brand.ts'
import type { TableLockMode } from '../../storage/kv/kv.ts'
import { FIRST_USER_OID } from '../catalog/builtin/bootstrap.ts'
import type { Catalog } from '../catalog/catalog.ts'
import { relationLock } from '../catalog/lock-names.ts'
import type { Expression } from '../plan/expression.ts'
import type { Plan, PlannedStatement, TableLock } from '../plan/plan.ts'
import type { Query } from '../plan/query.ts'
import type { CallContext } from '../types/function.ts'
import type { Peek, Tester } from './estimate.ts'
import { Level, type Shared, type TableSizes } from './level.ts'
import { planModify } from './modify.ts'
import { passSlots } from './outer.ts'
import { withRowsOnce } from './rows-once.ts'
import { planSelect } from './select/select.ts'
import { withCtesInlined } from './subqueries/inline-ctes.ts'

export interface PlannerOptions {
  readonly sizes: TableSizes
  /** For estimates only. */
  readonly peek?: Peek
  /** About so many will be taken, though the plan has to give all. */
  readonly rowsWanted?: number | undefined
  fold(e: Expression): Expression
  readonly tester: Tester
  readonly context: CallContext
  readonly tempNamespace?: Oid
  enabled(name: string): boolean
  readonly disabledRules?: ReadonlySet<string>
}

/** Plans one statement. Pure: depends on the query, the catalog's statistics and the options only. */
export function plan(query: Query, catalog: Catalog, options: PlannerOptions): PlannedStatement {
  const shared: Shared = {
    catalog,
    sizes: options.sizes,
    peek: options.peek ?? (() => undefined),
    outerSlots: 0,
    cteSlots: 0,
    subplans: 0,
    secondPlans: 0,
    answers: new Map(),
    reads: new Set<Oid>(),
    writes: new Set<Oid>(),
    rowLocks: new Set<Oid>(),
    memberLocks: new Map(),
    fold: options.fold,
    tester: options.tester,
    context: options.context,
    tempNamespace: options.tempNamespace,
    enabled: options.enabled,
    applies: (rule) => options.disabledRules?.has(rule) !== true,
  }
  const level = new Level(undefined, shared, planQuery)
  level.rowsWanted = options.rowsWanted
  const root = planQuery(level, withRowsOnce(catalog, query))
  return {
    plan: root,
    outerSlots: shared.outerSlots,
    cteSlots: shared.cteSlots,
    reads: [...shared.reads],
    writes: [...shared.writes],
    locks: tableLocks(shared),
    command: query.replaces ?? query.command,
    isDistinctByKey: shared.isDistinctByKey === true,
  }
}

function tableLocks({ catalog, reads, writes, rowLocks, memberLocks }: Shared): TableLock[] {
  const lock = (table: Oid, mode: TableLockMode): TableLock => ({ target: relationLock(catalog, table), mode })
  return [
    ...Array.from(writes, (table) =>
      lock(table, rowLocks.has(table) ? (memberLocks.get(table) ?? 'row-share') : 'row-exclusive'),
    ),
    ...Array.from(reads, (table) =>
      writes.has(table) || table < FIRST_USER_OID ? [] : [lock(table, memberLocks.get(table) ?? 'access-share')],
    ).flat(),
  ]
}

function planQuery(level: Level, given: Query): Plan {
  const query = withCtesInlined(level, given)
  if (query.command !== 'select') return planModify(level, query, planQuery)
  const rows = planSelect(level, query, planQuery)
  return level.run === undefined ? rows : passSlots(rows, [level.run])
}
