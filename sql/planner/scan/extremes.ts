/**
 * min and max need not see all rows: any that include the extremes give the same. Where an index has each argument in order, these
 * are its first entries from either end.
 *
 *     SELECT min(a), max(a) FROM t      Aggregate ← Append ← Limit 1 ← Index Scan; Limit 1 ← Index Scan Backward
 *
 * The tables of a partitioned one, or of a UNION ALL, are merged for that.
 */

import type { Catalog } from '../../catalog/catalog.ts'
import type { Expression } from '../../plan/expression.ts'
import type { Plan } from '../../plan/plan.ts'
import type { Query } from '../../plan/query.ts'
import { sameExpression, withoutTextLabel } from '../../plan/walk.ts'
import { OID } from '../../types/oids.ts'
import { cheapest, filtered, type JoinContext } from '../join/join-pair.ts'
import { costOf, type Order, type Path, pathOf, projected, rowsOf, satisfies } from '../path.ts'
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
    const descending = name === 'max('
    const key = { expression: orderedValue(catalog, call.args[0]!), descending, nullsFirst: descending }
    const ofScans = paths.flatMap((path) => firstRow(c, path, key))
    const firsts = ofScans.length > 0 ? ofScans : firstOfMany(c, cheapest(paths), key)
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

function orderedValue(catalog: Catalog, arg: Expression): Expression {
  const isOfDomain = arg.kind === 'relabel' && catalog.baseType(arg.arg.type) === arg.type
  const column = isOfDomain ? arg.arg : withoutTextLabel(arg)
  return column.collation === arg.collation ? column : arg
}

const present = (arg: Expression): Expression => ({
  kind: 'is-null',
  arg,
  negated: true,
  argIsRow: false,
  type: OID.bool,
  typmod: -1,
})

/** The first row with a value, where the path is a scan in that value's order. */
function firstRow(c: JoinContext, path: Path, { expression, descending }: Order): Path[] {
  const { plan } = path
  if (plan.kind !== 'index-scan' && plan.kind !== 'seq-scan') return []
  const at = path.order.findIndex((key) => !key.isFixed)
  const key = path.order[at]
  if (key?.descending !== descending || !sameExpression(key.expression, expression)) return []
  const isNext = plan.kind === 'index-scan' && plan.bounds.equal.length === at
  const rows = isNext
    ? { ...path, plan: { ...plan, bounds: { ...plan.bounds, notNull: true } } as Plan }
    : filtered(c, path, [present(expression)])
  return [firstOf(rows, plan.filter === undefined ? 1 : UNEVEN)]
}

/** The same where `whole` reads several tables as one. */
function firstOfMany(c: JoinContext, whole: Path, key: Order): Path[] {
  const [at] = whole.relations
  const relation = whole.relations.size === 1 ? c.relations[at!] : undefined
  const isMany =
    relation?.kind === 'subquery' ||
    (relation?.kind === 'table' && c.level.shared.catalog.children(relation.oid).length > 0)
  if (!isMany || key.expression.kind !== 'var' || c.firstBy === undefined) return []
  if (!isRepeatable(c.level.shared.catalog, relation)) return []
  return c
    .firstBy(key, present(key.expression))
    .filter((path) => satisfies(path.order, [key]))
    .map((path) => firstOf(projected(path, whole.layout.entries), UNEVEN))
}

/** `read`: the rows that it takes to find it. */
function firstOf(path: Path, read: number): Path {
  const { startupCost, totalCost } = path.plan.estimate
  const cost = startupCost + (totalCost - startupCost) * Math.min(1, read / rowsOf(path))
  const node = { kind: 'limit', input: path.plan, limit: ONE, offset: undefined, ties: undefined } as const
  return pathOf(node, path.layout.entries, 1, startupCost, cost, path.relations)
}
