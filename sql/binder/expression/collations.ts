/**
 * Whether the parts of a query agree on their collations. Two COLLATE that meet are an error wherever they do; columns that
 * differ are one where the query itself must order by them or tell them apart. A function that needs an order and finds
 * a dispute says so when it runs (42P22).
 */
import { foundCollation, partsOf } from '../../plan/collation.ts'
import type { Expression } from '../../plan/expression.ts'
import type { FromItem, Query } from '../../plan/query.ts'
import { forEachChild } from '../../plan/walk.ts'
import type { SqlError } from '../../types/error.ts'
import { type BindContext, errorAt, ownPlace, placeOf } from '../context.ts'

const nameOf = (b: BindContext, collation: Parameters<BindContext['catalog']['collation']>[0]): string =>
  b.catalog.collation(collation)?.name ?? String(collation)

/** Throws 42P21 where COLLATE clauses of one operation differ. */
export function checkCollations(b: BindContext, e: Expression): void {
  if (e.kind === 'const' || e.kind === 'var' || e.kind === 'param') return
  forEachChild(e, (child) => checkCollations(b, child))
  if (e.kind === 'subquery') return
  if (e.kind === 'aggregate') {
    const hypothetical = b.catalog.aggregate(e.function)?.kind === 'h' ? e.directArgs : []
    for (const [i, { expression }] of e.orderBy.entries()) {
      const dispute = disputeOf(b, [...hypothetical.slice(i, i + 1), expression])
      if (dispute !== undefined) throw dispute
    }
  }
  const found = foundCollation(partsOf(e))
  if (found?.rival === undefined || found.strength < 3) return
  const names = `"${nameOf(b, found.collation)}" and "${nameOf(b, found.rival.collation)}"`
  throw errorAt(b, '42P21', `collation mismatch between explicit collations ${names}`, ownPlace(found.rival.from))
}

/**
 * The error of columns that must be compared and have different collations; undefined when they do not. `isLoose`: they
 * are only put together, which COLLATE clauses alone can make wrong.
 */
export function disputeOf(b: BindContext, parts: readonly Expression[], isLoose = false): SqlError | undefined {
  const found = foundCollation(parts)
  if (found?.rival === undefined || (isLoose && found.strength < 3)) return undefined
  const names = `"${nameOf(b, found.collation)}" and "${nameOf(b, found.rival.collation)}"`
  if (found.strength === 3)
    return errorAt(b, '42P21', `collation mismatch between explicit collations ${names}`, ownPlace(found.rival.from))
  const place = placeOf(found.rival.from)
  return errorAt(b, '42P21', `collation mismatch between implicit collations ${names}`, place, {
    hint: 'You can choose the collation by applying the COLLATE clause to one or both expressions.',
  })
}

/** A query's own expressions; those of the queries in it have been seen already. */
export function checkQueryCollations(b: BindContext, query: Query): Query {
  const check = (e: Expression | undefined): void => {
    if (e !== undefined) checkCollations(b, e)
  }
  const keys = new Set([...query.orderBy, ...query.groupBy].map((key) => key.target))
  if (query.distinct.kind === 'on') for (const target of query.distinct.targets) keys.add(target)
  for (const [i, { expression, junk }] of query.targets.entries()) {
    check(expression)
    if (query.setOperation !== undefined || !(keys.has(i) || (query.distinct.kind === 'all' && !junk))) continue
    const dispute = disputeOf(b, [expression])
    if (dispute !== undefined) throw dispute
  }
  const checkJoin = (item: FromItem): void => {
    if (item.kind === 'relation') return
    checkJoin(item.left)
    checkJoin(item.right)
    check(item.on)
  }
  query.from.forEach(checkJoin)
  check(query.where)
  check(query.having)
  for (const { value } of query.modify?.assignments ?? []) check(value)
  for (const { expression } of query.modify?.returning ?? []) check(expression)
  return query
}
