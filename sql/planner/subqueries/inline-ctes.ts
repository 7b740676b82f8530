/**
 * A WITH query that is read once and has no effects is a subquery in FROM, wherever it is read. That comes before all else, so that
 * a chain of them, or a view that has some, is pulled up like any other subquery.
 *
 *     WITH a AS (SELECT …), b AS (SELECT * FROM a) SELECT * FROM b    →    SELECT * FROM (SELECT * FROM (SELECT …) a) b
 */
import type { Cte, Query } from '../../plan/query.ts'
import { mapTree, raiseOuter } from '../../plan/walk.ts'
import { callsVolatile } from '../conditions.ts'
import type { Level } from '../level.ts'

/** A rule's action runs to its end though nobody reads it, a SELECT too. */
export const modifies = ({ isFirst, query }: Cte): boolean =>
  isFirst !== undefined || (query.replaces ?? query.command) !== 'select'

/** Also without those that nobody reads. */
export function withCtesInlined(level: Level, query: Query): Query {
  if (query.ctes.length === 0) return query
  const gone = new Map(query.ctes.filter((cte) => mayGo(level, cte)).map((cte) => [cte.name, cte]))
  if (gone.size === 0) return query
  const expanded = (tree: Query, outside: number): Query =>
    mapTree(
      tree,
      (node, depth) => {
        if (node.kind !== 'cte' || node.level !== depth || !gone.has(node.name)) return node
        const { alias, aliased, columns, name } = node
        const inner = expanded(raiseOuter(renamed(gone.get(name)!), depth), depth)
        return { kind: 'subquery', query: inner, alias, aliased, columns, lateral: false }
      },
      outside,
    )
  return expanded({ ...query, ctes: query.ctes.filter((cte) => gone.get(cte.name) !== cte) }, -1)
}

function mayGo(level: Level, cte: Cte): boolean {
  const { query, references, materialized } = cte
  if (modifies(cte) || cte.recursive) return false
  if (references === 0) return true
  if (query.command !== 'select' || query.rowLocks.length > 0 || callsVolatile(level, query)) return false
  return (
    materialized === 'never' || (materialized === 'default' && references === 1 && level.shared.applies('inline-ctes'))
  )
}

/** Its query, with its column names. */
function renamed({ query, columns }: Cte): Query {
  let at = 0
  return {
    ...query,
    targets: query.targets.map((target) => (target.junk ? target : { ...target, name: columns[at++]!.name })),
  }
}
