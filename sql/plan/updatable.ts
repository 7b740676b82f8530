/** Which queries show one table's rows as they are, so that a change of their view can be made to that table. */
import type { Oid } from '../../storage/keys/brand.ts'
import type { Query, Relation } from './query.ts'

/** Why a view's rows cannot be changed, in PostgreSQL's words; undefined: they can. */
export function notUpdatable(query: Query): string | undefined {
  if (query.distinct.kind !== 'none') return 'Views containing DISTINCT are not automatically updatable.'
  if (query.groupBy.length > 0 || query.groupingSets !== undefined) {
    return 'Views containing GROUP BY are not automatically updatable.'
  }
  if (query.having !== undefined) return 'Views containing HAVING are not automatically updatable.'
  if (query.setOperation !== undefined) {
    return 'Views containing UNION, INTERSECT, or EXCEPT are not automatically updatable.'
  }
  if (query.ctes.length > 0) return 'Views containing WITH are not automatically updatable.'
  if (query.limit !== undefined || query.offset !== undefined) {
    return 'Views containing LIMIT or OFFSET are not automatically updatable.'
  }
  if (query.hasAggregates) return 'Views that return aggregate functions are not automatically updatable.'
  if (query.windows.length > 0) return 'Views that return window functions are not automatically updatable.'
  if (query.hasSetReturning) return 'Views that return set-returning functions are not automatically updatable.'
  return baseOf(query) === undefined ? NO_SINGLE_TABLE : undefined
}

const NO_SINGLE_TABLE = 'Views that do not select from a single table or view are not automatically updatable.'

/** The same of a view over a materialized view or a sequence, which a query reads as it does a table. */
export function notOverTable(
  catalog: { relation(oid: Oid): { readonly kind: string } | undefined },
  query: Query,
): string | undefined {
  const base = baseOf(query)?.relation
  const kind = base?.kind === 'table' ? catalog.relation(base.oid)?.kind : undefined
  return kind === 'm' || kind === 'S' ? NO_SINGLE_TABLE : undefined
}

/** The one table or view that a view's FROM names. */
export function baseOf(query: Query): { readonly at: number; readonly relation: Relation } | undefined {
  const item = query.from.length === 1 ? query.from[0]! : undefined
  if (item?.kind !== 'relation') return undefined
  const relation = query.relations[item.relation]!
  const changeable = relation.kind === 'table' || (relation.kind === 'subquery' && relation.viewOid !== undefined)
  return changeable ? { at: item.relation, relation } : undefined
}
