/**
 * Which plans another thread can run. It has the store at a snapshot, the catalog, the types' functions and the session's
 * settings, but no session: no locks, sequences, users' functions, system views or graphs of vector indexes. What is not named
 * here stays where it is.
 */
import type { Oid } from '../../../storage/keys/brand.ts'
import { FIRST_USER_OID } from '../../catalog/builtin/bootstrap.ts'
import { CTID, isVersionColumn } from '../../catalog/builtin/system-columns.ts'
import type { Catalog } from '../../catalog/catalog.ts'
import { jsonCastsBehind } from '../../catalog/types/json-casts.ts'
import type { Expression } from '../../plan/expression.ts'
import { ASKED_FUNCTIONS, type Plan } from '../../plan/plan.ts'
import { isOfTypes } from '../../types/types.ts'

const KINDS: ReadonlySet<string> = new Set<Plan['kind']>([
  'result',
  'values',
  'seq-scan',
  'index-scan',
  'bitmap-scan',
  'function-scan',
  'filter',
  'project',
  'project-set',
  'nested-loop',
  'hash-join',
  'merge-join',
  'sort',
  'limit',
  'unique',
  'group-top',
  'aggregate',
  'window',
  'append',
  'set-op',
  'recursive-union',
  'cte-scan',
  'with',
  'materialize',
])
/** A deeper plan could not be copied into a message. */
const DEPTH_MAX = 400

export function isPortable(plan: Plan, catalog: Catalog): boolean {
  const ctes = new Set<number>()
  return everyPart(plan, (part) => {
    if (!isPlan(part)) return functionsOf(part).every((fn) => runsAnywhere(fn, catalog))
    if (part.kind === 'with') for (const { slot } of part.ctes) ctes.add(slot)
    if (part.kind === 'cte-scan' && !part.work && !ctes.has(part.slot)) return false
    if (part.kind === 'seq-scan' && part.currentOf !== undefined) return false
    if ('wanted' in part && part.wanted.some((column) => column === CTID || isVersionColumn(column))) return false
    if ('table' in part && catalog.relation(part.table)?.persistence === 't') return false
    return runsElsewhere(part)
  })
}

/** Of a portable plan: a thread can wait for its session's answer, another node cannot. */
export const asksSession = (plan: Plan, catalog: Catalog): boolean =>
  !everyPart(plan, (part) => isPlan(part) || functionsOf(part).every((fn) => isOfTypes(catalog.function(fn)!.source)))

/** Whether other threads have operators of its kind. */
export const runsElsewhere = (node: Plan): boolean => KINDS.has(node.kind)

export const isPlan = (part: object): part is Plan => 'estimate' in part && 'columns' in part

/** Over all objects of a plan, each before those in it, subqueries' too; not into constants. False also for what is no plain data. */
export function everyPart(tree: unknown, holds: (part: object) => boolean, depth = 0): boolean {
  if (typeof tree !== 'object' || tree === null) return typeof tree !== 'function'
  if (depth > DEPTH_MAX) return false
  if (!Array.isArray(tree)) {
    if (Object.getPrototypeOf(tree) !== Object.prototype || !holds(tree)) return false
    if ((tree as Expression).kind === 'const') return true
  }
  return Object.values(tree).every((each) => everyPart(each, holds, depth + 1))
}

function functionsOf(part: { function?: Oid; functions?: Oid[]; equals?: Oid[] }): readonly Oid[] {
  return [...(part.function === undefined ? [] : [part.function]), ...(part.functions ?? []), ...(part.equals ?? [])]
}

function runsAnywhere(fn: Oid, catalog: Catalog): boolean {
  const row = catalog.function(fn)
  if (row === undefined || fn >= FIRST_USER_OID || row.volatility === 'v') return false
  if (jsonCastsBehind(catalog, row).length > 0) return false
  return isOfTypes(row.source) || ASKED_FUNCTIONS.includes(row.source)
}
