/**
 * A plan's locks are those of any run. One run does without the partitions that it cannot reach: those that the planner has left
 * out, and those that its parameters prune, which is what the literals of a simple query have become.
 *
 *     delete from p where i = $1        $1 = 1        locks p and p1; TRUNCATE p2 does not wait, nor is it waited for
 *
 * What may put rows into any partition keeps them all: an INSERT, and an UPDATE that may change the key.
 */

import type { Oid } from '../../storage/keys/brand.ts'
import type { Catalog, RelationRow } from '../catalog/catalog.ts'
import { relationLock } from '../catalog/lock-names.ts'
import { membersOf, partitionsBelow } from '../catalog/partitions/partitions.ts'
import { survivors } from '../catalog/partitions/prune.ts'
import { presentValue } from '../executor/expression/evaluate.ts'
import type { Expression } from '../plan/expression.ts'
import type { Plan, PlannedStatement, Pruning, TableLock, UpdatePlan } from '../plan/plan.ts'
import { some, stripRelabel } from '../plan/walk.ts'
import type { CallContext } from '../types/function.ts'
import { ArrayValue, type Value } from '../types/value.ts'

export type LocksFor = (parameters: readonly Value[], context: CallContext) => readonly TableLock[]

/** `named`: the relations that the statement names. undefined: each run takes all of the plan's locks. */
export function partitionLocks(
  catalog: Catalog,
  { plan, reads, writes, locks }: PlannedStatement,
  named: ReadonlySet<Oid>,
): LocksFor | undefined {
  const spared = new Map<string, Oid>()
  for (const oid of [...reads, ...writes])
    if (!named.has(oid) && catalog.relation(oid)?.bound !== undefined) spared.set(relationLock(catalog, oid), oid)
  if (spared.size === 0) return undefined
  const { reached, prunings } = reachOf(catalog, plan)
  for (const [target, oid] of spared)
    if (reached.has(oid) || catalog.relation(oid)!.partitioning !== undefined) spared.delete(target)
  if (spared.size === 0) return undefined
  const tables = locks.map(({ target }) => spared.get(target))
  return (parameters, context) => {
    const isFixed = (e: Expression): boolean =>
      e.kind === 'call' ? catalog.function(e.function)?.volatility === 'i' : e.kind === 'const' || e.kind === 'param'
    const valueFor = (given: Expression, needsZone = false): Value | undefined => {
      const e = stripRelabel(given)
      if (needsZone) return undefined
      if (e.kind === 'array' && !e.nested) {
        const elements = e.elements.map((each) => valueFor(each))
        return elements.every((each) => each !== undefined) ? ArrayValue.of(elements) : undefined
      }
      return some(e, (part) => !isFixed(part)) ? undefined : presentValue(e, catalog, context, parameters)
    }
    const kept = new Set<Oid>()
    for (const { table, tests, members } of prunings) {
      const passing = survivors(catalog, catalog.relation(table)!, tests, valueFor, context)
      for (const member of members) if (passing.has(member)) kept.add(member)
    }
    return locks.filter((_, i) => tables[i] === undefined || kept.has(tables[i]))
  }
}

/** The tables that every run may reach, and the prunings that decide about others. Subplans may stand in any field of a node. */
function reachOf(catalog: Catalog, root: Plan): { reached: ReadonlySet<Oid>; prunings: readonly Pruning[] } {
  const reached = new Set<Oid>()
  const prunings: Pruning[] = []
  const seen = new Map<object, ReadonlySet<Oid> | undefined>()
  const visit = (tree: unknown, pruned: ReadonlySet<Oid> | undefined): void => {
    if (typeof tree !== 'object' || tree === null || (seen.has(tree) && seen.get(tree) === pruned)) return
    seen.set(tree, pruned)
    const node = tree as Plan | Expression
    if (node.kind === 'const') return
    if ('table' in node && pruned?.has(node.table) !== true) reached.add(node.table)
    if (mayRoute(catalog, node))
      for (const { table } of membersOf(catalog, catalog.relation(node.table)!)) reached.add(table.oid)
    const pruning = node.kind === 'append' ? node.pruning : undefined
    if (pruning !== undefined) prunings.push(pruning)
    const below = pruning === undefined ? (node.kind === 'subplan' ? undefined : pruned) : new Set(pruning.members)
    for (const child of Object.values(node)) visit(child, below)
  }
  visit(root, undefined)
  return { reached, prunings }
}

function mayRoute(catalog: Catalog, node: Plan | Expression): node is Plan & { readonly table: Oid } {
  if (!('table' in node)) return false
  return node.kind === 'insert' || node.kind === 'merge' || (node.kind === 'update' && mayMove(catalog, node))
}

function mayMove(catalog: Catalog, { table, assignments }: UpdatePlan): boolean {
  const top = catalog.relation(table)!
  const assigned = new Set(assignments.map(({ column }) => top.columns[column - 1]!.name))
  const movesIn = ({ partitioning, columns, triggers }: RelationRow): boolean => {
    const isAssigned = (column: number): boolean => column <= 0 || assigned.has(columns[column - 1]!.name)
    const changesKey = partitioning?.keys.some(({ column, expression }) =>
      expression === undefined ? isAssigned(column) : some(expression, (e) => e.kind === 'var' && isAssigned(e.column)),
    )
    const changesRows = triggers?.some(
      ({ timing, level, operations }) => timing === 'before' && level === 'row' && operations.includes('update'),
    )
    return changesKey === true || changesRows === true
  }
  return [top, ...partitionsBelow(catalog, top)].some(movesIn)
}
