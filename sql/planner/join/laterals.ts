/**
 * What a LATERAL relation reads of the others. One that may write or lock must not run for rows that WHERE leaves out, whatever
 * that would cost: beside it, every condition is asked as soon as it can be.
 *
 *     FROM users u, purge(u.id) WHERE is_due(u.id)
 */
import type { Catalog } from '../../catalog/catalog.ts'
import type { FromItem, Relation } from '../../plan/query.ts'
import { collectRelations, relationsInQuery } from '../conditions.ts'
import { isRepeatable } from '../repeatable.ts'

const needsKnown = new WeakMap<Relation, ReadonlySet<number>>()
/** Other relations of this level that a relation's own definition reads. */
export function lateralNeeds(relation: Relation, self: number): ReadonlySet<number> {
  const known = needsKnown.get(relation)
  if (known !== undefined) return known
  const needs = new Set<number>()
  if (relation.kind === 'function') for (const source of relation.calls) collectRelations(source.call, needs)
  else if (relation.kind === 'values') for (const row of relation.rows) for (const e of row) collectRelations(e, needs)
  else if (relation.kind === 'subquery') relationsInQuery(relation.query, needs)
  needs.delete(self)
  needsKnown.set(relation, needs)
  return needs
}

export function hasLateralEffects(catalog: Catalog, relations: readonly Relation[], among: Iterable<number>): boolean {
  for (const at of among) {
    const relation = relations[at]
    if (relation === undefined || relation.kind === 'table') continue
    if (lateralNeeds(relation, at).size > 0 && !isRepeatable(catalog, relation, true)) return true
  }
  return false
}

export const inOuterJoins = (item: FromItem, isInside = false): number[] =>
  item.kind === 'relation'
    ? isInside
      ? [item.relation]
      : []
    : [item.left, item.right].flatMap((side) => inOuterJoins(side, isInside || item.type !== 'inner'))
