/** Whether a query or expression may be evaluated more or less often than it is written, without anybody being able to tell. */
import type { Catalog } from '../catalog/catalog.ts'
import type { Expression } from '../plan/expression.ts'
import type { Query, Relation } from '../plan/query.ts'
import { passNode } from '../types/deadline.ts'

/** Not with volatile functions, samples or row locks, nor with WITH entries, whose rows may be others in another run of their query. */
export function isRepeatable(catalog: Catalog, tree: unknown, isInSameRun = false): boolean {
  if (typeof tree !== 'object' || tree === null) return true
  if (Array.isArray(tree)) return tree.every((each) => isRepeatable(catalog, each, isInSameRun))
  if (Object.getPrototypeOf(tree) !== Object.prototype) return true
  passNode()
  const node = tree as Expression | Relation | (Query & { readonly kind?: undefined })
  if (node.kind === 'const') return true
  if ((node.kind === 'cte' && !isInSameRun) || (node.kind === 'table' && node.sample !== undefined)) return false
  if ('rowLocks' in node && node.rowLocks.length > 0) return false
  if ('function' in node && catalog.function(node.function)?.volatility === 'v') return false
  return Object.values(tree).every((each) => isRepeatable(catalog, each, isInSameRun))
}
