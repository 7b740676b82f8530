/**
 * Where only the first rows of each group are wanted, a table finds them below the sort, which then has few rows left:
 *
 *     SELECT DISTINCT ON (customer) … ORDER BY customer, ordered DESC
 *     SELECT … FROM (SELECT …, rank() OVER (PARTITION BY customer ORDER BY total DESC) AS place …) s WHERE place <= 3
 */
import { collationPart } from '../../plan/collation.ts'
import type { Expression } from '../../plan/expression.ts'
import type { Query } from '../../plan/query.ts'
import { OID } from '../../types/oids.ts'
import { isVolatile } from '../conditions.ts'
import { COST } from '../estimate.ts'
import type { JoinContext } from '../join/join-pair.ts'
import type { Level } from '../level.ts'
import { costOf, type Order, type Path, pathOf, rowsOf, satisfies } from '../path.ts'
import { groupCount, groupOrder } from './grouping.ts'

/** A group's best rows are kept in order by moving them one by one. */
const COUNT_MAX = 100
/** Fewer rows are sorted in no time. */
const ROWS_MIN = 5000

/** The path itself where that would spare little. */
export function groupTop(
  c: JoinContext,
  path: Path,
  group: readonly Expression[],
  order: readonly Order[],
  count: number,
  ties: boolean,
): Path {
  const { level } = c
  const rows = rowsOf(path)
  if (rows < ROWS_MIN || count > COUNT_MAX || !level.shared.applies('top-of-groups')) return path
  const kept = groupCount(c, group, rows) * count
  const together = group.length === 0 ? [] : groupOrder(path.order, group)
  if (kept * 2 > rows || (together !== undefined && satisfies(path.order, [...together, ...order]))) return path
  // The keys are computed again above.
  const all = [...group, ...order.map((key) => key.expression)]
  if (all.some((e) => path.layout.find(e) < 0 && isVolatile(level, e))) return path
  if (group.some((e) => level.shared.catalog.type(e.type).hashKey === undefined)) return path
  const lower = (e: Expression): Expression => level.lower(e, path.layout)
  const keys = order.map(({ expression, descending, nullsFirst }) => ({
    expression: lower(expression),
    descending,
    nullsFirst,
    ...collationPart(expression),
  }))
  const cost = costOf(path) + rows * COST.operator * 3
  const node = { kind: 'group-top', input: path.plan, group: group.map(lower), keys, count, ties } as const
  return pathOf(node, path.layout.entries, kept, cost, cost, path.relations)
}

const INTEGERS: ReadonlySet<number> = new Set([OID.int2, OID.int4, OID.int8])

/** Of conditions on a subquery's columns, one that bounds a window function's value from above. */
export function rankBoundOf(level: Level, query: Query, conditions: readonly Expression[]): Level['rankBound'] {
  for (const e of conditions) {
    if (e.kind !== 'call' || e.operator === undefined || e.args.length !== 2) continue
    const strategy = level.shared.catalog.btreeStrategy(e.operator)?.strategy
    const isMirrored = e.args[0]!.kind === 'const'
    const [column, bound] = isMirrored ? e.args.toReversed() : e.args
    if (strategy === undefined || column?.kind !== 'var' || column.level !== 0) continue
    if (bound?.kind !== 'const' || !INTEGERS.has(bound.type) || typeof bound.value !== 'number') continue
    // Strategies 1 to 5 are < <= = >= >.
    const turned = isMirrored ? 6 - strategy : strategy
    if (turned > 3 || query.targets[column.column - 1]?.expression.kind !== 'window') continue
    return { column: column.column - 1, count: Math.max(1, turned === 1 ? bound.value - 1 : bound.value) }
  }
  return undefined
}
