/**
 * An EXISTS that is no join, as in "mine or shared with me", may search an index for each row, or hash its own rows once:
 *
 *     … WHERE owner = 5 OR EXISTS (SELECT FROM share s WHERE s.document = d.id AND s.reader = 5)
 *
 * Hashing reads rows that nobody asks for, so it is chosen only where it clearly costs less, and where none of them can fail.
 */
import type { Expression } from '../../plan/expression.ts'
import type { Query } from '../../plan/query.ts'
import { conditionsIn, conjuncts, relationsIn, runsForEachRow, tellsNothing } from '../conditions.ts'
import { COST, type Estimator } from '../estimate.ts'
import type { Level } from '../level.ts'

/** `keys`: both sides of its equalities with the outer row, each as of its own level. `rest`: its other conditions. */
export type Pays = (
  exists: Expression & { kind: 'subquery' },
  keys: readonly Expression[],
  rest: readonly Expression[],
) => boolean

interface Asking {
  readonly query: Query
  readonly conditions: readonly Expression[]
  readonly semis: readonly unknown[]
}

/** Fewer rows are searched for in no time. */
const ASKING_MIN = 1000
/** So many are taken to ask where a LIMIT or a semijoin leaves that open. */
const ASKING_SURELY = 100
/** The table has no bound of its own. */
const HASHED_ROWS_MAX = 200_000

export const hashingPays =
  (level: Level, estimator: Estimator, { query, conditions, semis }: Asking): Pays =>
  (exists, keys, rest) => {
    const { catalog } = level.shared
    const inner = exists.query
    const [table, other] = inner.relations
    if (table?.kind !== 'table' || other !== undefined || inner.from[0]?.kind !== 'relation') return false
    if (![...keys, ...rest].every((e) => tellsNothing(catalog, e))) return false
    const outer = query.relations[Math.min(...relationsIn(exists))]
    if (outer?.kind !== 'table') return false
    const before = [...conditions.flatMap(conjuncts), ...query.from.flatMap(conditionsIn)].filter(
      (e) => relationsIn(e).size === 1 && !runsForEachRow(e),
    )
    const asking = estimator.rowsOf(outer.oid) * estimator.share(before, query.relations)
    const total = estimator.rowsOf(table.oid)
    if (asking < ASKING_MIN || total * estimator.share(rest, inner.relations) > HASHED_ROWS_MAX) return false
    const isIndexed = (e: Expression): boolean =>
      e.kind === 'call' &&
      e.operator !== undefined &&
      catalog.btreeStrategy(e.operator) !== undefined &&
      e.args.some((arg) => hasIndexOn(level, inner, arg))
    const byIndexes = rest.filter(isIndexed).map((e) => estimator.selectivity(e, inner.relations) * COST.seek)
    const asksAll = level.parent === undefined && semis.length === 0 && isOfAllRows(query)
    return total * Math.min(4 * COST.row, ...byIndexes) < (asksAll ? asking : ASKING_SURELY) * COST.seek
  }

const isOfAllRows = ({ limit, groupBy, relations }: Query): boolean =>
  limit === undefined && groupBy.length === 0 && relations.filter(({ kind }) => kind !== 'values').length === 1

export function hasIndexOn(level: Level, query: Query, e: Expression): boolean {
  const column = e.kind === 'relabel' ? e.arg : e
  if (column.kind !== 'var') return false
  const relation = query.relations[column.relation]
  const row = relation?.kind === 'table' ? level.shared.catalog.relation(relation.oid) : undefined
  return (
    row?.indexes.some((index) => level.shared.catalog.relation(index)?.index?.keys[0]?.column === column.column) ===
    true
  )
}
