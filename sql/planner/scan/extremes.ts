/**
 * min and max need not see all rows: any that include the extremes give the same. Where an index has each argument in order, these
 * are its first entries from either end.
 *
 *     SELECT min(a), max(a) FROM t      Aggregate ← Append ← Limit 1 ← Index Scan; Limit 1 ← Index Scan Backward
 */
import type { Expression } from '../../plan/expression.ts'
import type { Plan } from '../../plan/plan.ts'
import type { Query } from '../../plan/query.ts'
import { sameExpression, withoutTextLabel } from '../../plan/walk.ts'
import { OID } from '../../types/oids.ts'
import { cheapest, filtered, type JoinContext } from '../join/join-pair.ts'
import { costOf, type Path, pathOf, rowsOf } from '../path.ts'
import { isRepeatable } from '../repeatable.ts'

type Aggregate = Expression & { kind: 'aggregate' }

const ONE: Expression = { kind: 'const', value: 1, type: OID.int8, typmod: -1 }

/** Rows that pass a filter are seldom spread evenly over an index: the first may lie so many times further on. */
const UNEVEN = 10

/** No path, or one with such rows. */
export function extremeRows(
  c: JoinContext,
  paths: readonly Path[],
  query: Query,
  aggregates: readonly Aggregate[],
): Path[] {
  const { catalog, applies } = c.level.shared
  if (aggregates.length === 0 || !applies('extremes-from-index')) return []
  const ends: Path[] = []
  for (const call of aggregates) {
    const row = catalog.aggregate(call.function)
    const name = row?.definition === undefined && call.filter === undefined ? row?.signature.slice(0, 4) : undefined
    if (name !== 'min(' && name !== 'max(') return []
    const firsts = paths.flatMap((path) => firstRow(c, path, call.args[0]!, name === 'max('))
    if (firsts.length === 0) return []
    ends.push(cheapest(firsts))
  }
  if (!isRepeatable(catalog, [query.from, query.where, aggregates])) return []
  if (ends.length === 1) return ends
  const { layout, relations } = ends[0]!
  const cost = ends.reduce((sum, end) => sum + costOf(end), 0)
  return [
    pathOf({ kind: 'append', inputs: ends.map((end) => end.plan) }, layout.entries, ends.length, 0, cost, relations),
  ]
}

/** The first row with a value, where the path is a scan in that value's order. */
function firstRow(c: JoinContext, path: Path, arg: Expression, descending: boolean): Path[] {
  const { plan } = path
  if (plan.kind !== 'index-scan' && plan.kind !== 'seq-scan') return []
  const column = withoutTextLabel(arg)
  const value = column.collation === arg.collation ? column : arg
  const at = path.order.findIndex((key) => !key.isFixed)
  const key = path.order[at]
  if (key?.descending !== descending || !sameExpression(key.expression, value)) return []
  const isNext = plan.kind === 'index-scan' && plan.bounds.equal.length === at
  const present: Expression = {
    kind: 'is-null',
    arg: value,
    negated: true,
    argIsRow: false,
    type: OID.bool,
    typmod: -1,
  }
  const rows = isNext
    ? { ...path, plan: { ...plan, bounds: { ...plan.bounds, notNull: true } } as Plan }
    : filtered(c, path, [present])
  const { startupCost, totalCost } = rows.plan.estimate
  const cost =
    startupCost + (totalCost - startupCost) * Math.min(1, (plan.filter === undefined ? 1 : UNEVEN) / rowsOf(rows))
  const node = { kind: 'limit', input: rows.plan, limit: ONE, offset: undefined, ties: undefined } as const
  return [pathOf(node, path.layout.entries, 1, startupCost, cost, path.relations)]
}
