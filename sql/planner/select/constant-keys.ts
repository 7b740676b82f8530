/**
 * Keys of ORDER BY that are the same for all rows. Without them an index may have the order:
 *
 *     ORDER BY CASE WHEN 'day' = 'name' THEN name END, CASE WHEN 'day' = 'day' THEN day END
 *     WHERE state = 'open' ORDER BY state, day LIMIT 10
 */
import { hasByteEquality, isLooseRow } from '../../catalog/types/collations.ts'
import { commonCollation } from '../../plan/collation.ts'
import type { Expression } from '../../plan/expression.ts'
import type { OrderKey, Query } from '../../plan/query.ts'
import { sameExpression, stripRelabel, withoutTextLabel } from '../../plan/walk.ts'
import { conjuncts, isByValue } from '../conditions.ts'
import type { Level, Shared } from '../level.ts'
import { isComparable } from '../scan/key-range.ts'

/** `query` makes one row of each that FROM gives. */
export function withoutConstantKeys({ shared }: Level, query: Query): Query {
  if (query.orderBy.length === 0 || !shared.applies('drop-constant-keys')) return query
  const targets = query.targets.map((each, at) =>
    each.expression.kind === 'case' && query.orderBy.some(({ target }) => target === at)
      ? { ...each, expression: shared.fold(each.expression) }
      : each,
  )
  const keyOf = ({ target }: OrderKey): Expression => targets[target]!.expression
  const varying = query.orderBy.filter((key) => keyOf(key).kind !== 'const')
  if (varying.length === 0) return query
  // Only for columns: an order that came to begin with a distance would be an approximate one.
  const isOfColumns = query.limit !== undefined && varying.every((key) => isStored(query, keyOf(key)))
  const pins = isOfColumns ? conjuncts(query.where) : []
  const first = varying.findIndex((key) => !pins.some((e) => isPinning(shared, e, keyOf(key))))
  return { ...query, targets, orderBy: varying.slice(Math.max(0, first)) }
}

const isStored = ({ relations }: Query, e: Expression): boolean =>
  e.kind === 'var' && e.level === 0 && relations[e.relation]!.kind === 'table'

function isPinning({ catalog }: Shared, e: Expression, column: Expression): boolean {
  if (e.kind !== 'call' || e.operator === undefined || e.args.length !== 2) return false
  const [own, value] = [e.args[0]!, e.args[1]!]
  return (
    sameExpression(withoutTextLabel(own), column) &&
    ['const', 'param'].includes(stripRelabel(value).kind) &&
    isByValue(catalog.operator(e.operator)) &&
    catalog.btreeStrategy(e.operator)?.strategy === 3 &&
    isComparable(own.type, value.type) &&
    hasByteEquality(catalog, commonCollation(e.args)) &&
    !isLooseRow(catalog, column)
  )
}
