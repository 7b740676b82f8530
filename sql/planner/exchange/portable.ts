/**
 * Which plans another thread can run. It has the store at a snapshot, the catalog, the types' functions and the session's
 * settings, but no session: no sequences, users' functions, system views or graphs of vector indexes. Locks and writes it can only
 * draft (storage/kv/draft.ts). What is not named here stays where it is.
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
const DRAFTED_KINDS: ReadonlySet<string> = new Set<Plan['kind']>(['insert', 'update', 'delete', 'lock-rows'])
/** Volatile, by pg_proc.prosrc, and yet nobody can tell how often they were called. */
const TRACELESS: ReadonlySet<string> = new Set(['gen_random_uuid', 'clock_timestamp'])
/** A deeper plan could not be copied into a message. */
const DEPTH_MAX = 400

/** `drafts`: it may write. */
export function isPortable(plan: Plan, catalog: Catalog, drafts = false): boolean {
  const ctes = new Set<number>()
  return everyPart(plan, (part) => {
    if (!isPlan(part)) return functionsOf(part).every((fn) => runsAnywhere(fn, catalog, drafts))
    if (part.kind === 'with' && part.ctes.some(({ shown }) => shown !== undefined)) return false
    if (part.kind === 'with') for (const { slot } of part.ctes) ctes.add(slot)
    if (part.kind === 'cte-scan' && !part.work && !ctes.has(part.slot)) return false
    if (part.kind === 'seq-scan' && part.currentOf !== undefined) return false
    if (part.kind === 'append' && part.pruning?.members.some((member) => isLeaving(member, catalog))) return false
    if ('wanted' in part && part.wanted.some((column) => column === CTID || isVersionColumn(column))) return false
    if ('table' in part && catalog.relation(part.table)?.persistence === 't') return false
    return runsElsewhere(part) || (drafts && isDrafted(part, catalog))
  })
}

/** Only its session knows that an older snapshot still reads a partition that is being detached: elsewhere it would be pruned. */
function isLeaving(partition: Oid, catalog: Catalog): boolean {
  const { detaching, parents = [] } = catalog.relation(partition)!
  return detaching === true || parents.some((parent) => isLeaving(parent, catalog))
}

function isDrafted(node: Plan, catalog: Catalog): boolean {
  if (!DRAFTED_KINDS.has(node.kind) || ('versions' in node && node.versions === true)) return false
  if (!('table' in node)) return true
  const table = catalog.relation(node.table)
  return table?.kind === 'r' && table.virtual !== true && (table.triggers?.length ?? 0) === 0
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

function runsAnywhere(fn: Oid, catalog: Catalog, drafts: boolean): boolean {
  const row = catalog.function(fn)
  if (row === undefined || fn >= FIRST_USER_OID) return false
  if (row.volatility === 'v' && !(drafts && TRACELESS.has(row.source))) return false
  if (jsonCastsBehind(catalog, row).length > 0) return false
  return isOfTypes(row.source) || ASKED_FUNCTIONS.includes(row.source)
}
