/**
 * A LIMIT holds for a sorted subquery too, where nothing outside can drop that subquery's rows. Its sort then keeps only the first
 * ones, and a vector index can serve it. PostgREST calls a function so:
 *
 *     SELECT * FROM (…) body, LATERAL (SELECT … ORDER BY v <=> body.q) nearest LIMIT $1 OFFSET $2
 */
import { oid } from '../../../storage/keys/brand.ts'
import { collationOf } from '../../plan/collation.ts'
import type { Expression } from '../../plan/expression.ts'
import { type FromItem, NO_RELATION, type OrderKey, type Query } from '../../plan/query.ts'
import { some } from '../../plan/walk.ts'
import { OID } from '../../types/oids.ts'
import { conjuncts, relationsIn } from '../conditions.ts'
import type { Level } from '../level.ts'
import { relationsUnder } from '../recheck.ts'
import { isRepeatable } from '../repeatable.ts'

export interface LimitInside {
  readonly relation: number
  readonly limit: Expression
  /** Those that read the subquery. All of them have to go inside too. */
  readonly conditions: readonly Expression[]
}

/** `query` makes one row of each that FROM and `where` give. */
export function limitInside({ shared }: Level, query: Query, where: readonly Expression[]): LimitInside | undefined {
  const { from, limit, offset } = query
  if (limit === undefined || query.withTies) return undefined
  // What follows a subquery may read it, and find nothing.
  const relation = from.flatMap(relationsUnder).findLast((each) => each !== NO_RELATION) ?? NO_RELATION
  const last = query.relations[relation]
  if (last?.kind !== 'subquery' || !isSortedAlike(query, relation, last.query)) return undefined
  const joins = from.flatMap(joinsIn)
  if (joins.some(({ type }) => type !== 'inner') || !isGiven(limit) || (offset && !isGiven(offset))) return undefined
  if (!shared.applies('limit-into-subqueries') || !isRepeatable(shared.catalog, query)) return undefined
  const all = [...where, ...joins.map(({ on }) => on)].flatMap(conjuncts)
  if (!isRepeatable(shared.catalog, all)) return undefined
  const conditions = all.filter((e) => relationsIn(e).has(relation))
  return { relation, conditions, limit: offset === undefined ? limit : shared.fold(sumOf(limit, offset)) }
}

/** The query has no order, or the beginning of the subquery's. */
function isSortedAlike({ orderBy, targets }: Query, relation: number, inner: Query): boolean {
  if (inner.orderBy.length === 0 || inner.limit !== undefined || inner.offset !== undefined) return false
  return orderBy.every(({ target, descending, nullsFirst }, at) => {
    const e = targets[target]!.expression
    const own: OrderKey | undefined = inner.orderBy[at]
    return (
      own?.descending === descending &&
      own.nullsFirst === nullsFirst &&
      e.kind === 'var' &&
      e.level === 0 &&
      e.relation === relation &&
      e.column === own.target + 1 &&
      collationOf(e) === collationOf(inner.targets[own.target]!.expression)
    )
  })
}

const joinsIn = (item: FromItem): Exclude<FromItem, { kind: 'relation' }>[] =>
  item.kind === 'relation' ? [] : [item, ...joinsIn(item.left), ...joinsIn(item.right)]

/** It means the same a level further in. */
const isGiven = (e: Expression): boolean =>
  !some(e, ({ kind }) => ['var', 'subquery', 'aggregate', 'grouping', 'outer'].includes(kind))

const INT8 = { type: OID.int8, typmod: -1 }
const [PLUS, SMALLER] = [oid(463), oid(1237)]
/** ORMs write the greatest bigint for no limit, to which nothing can be added. */
const ROWS_MAX: Expression = { kind: 'const', value: 2 ** 50, ...INT8 }

function sumOf(...counts: readonly Expression[]): Expression {
  const call = (fn: typeof PLUS, args: Expression[]): Expression => ({
    kind: 'call',
    function: fn,
    args,
    display: 'function',
    variadic: false,
    setReturning: false,
    ...INT8,
  })
  return call(
    PLUS,
    counts.map((count) => call(SMALLER, [count, ROWS_MAX])),
  )
}
