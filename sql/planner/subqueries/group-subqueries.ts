/**
 * A subquery that aggregates the partners of each row, where nearly all rows are wanted: one pass over its table costs less than
 * a search for each row.
 *
 *     SELECT (SELECT count(*) FROM orders WHERE customer = c.id) FROM customer c
 *     SELECT coalesce(g.count, 0) FROM customer c LEFT JOIN (SELECT customer, count(*) … GROUP BY customer) g ON g.customer = c.id
 *
 * Groups that nobody asks for are computed too, so nothing in the subquery may be able to fail.
 */
import { type Oid, oid } from '../../../storage/keys/brand.ts'
import { FIRST_USER_OID } from '../../catalog/builtin/bootstrap.ts'
import type { Expression } from '../../plan/expression.ts'
import { joinOf } from '../../plan/joins.ts'
import type { FromItem, Query, Relation, Target } from '../../plan/query.ts'
import { raiseExpression, rewrite, sameExpression, some } from '../../plan/walk.ts'
import { OID } from '../../types/oids.ts'
import { conjunction, conjuncts, isByValue } from '../conditions.ts'
import { COST, type Estimator } from '../estimate.ts'
import { infoOf, ROW_KEY } from '../layout.ts'
import type { Level } from '../level.ts'

type Of<K extends Expression['kind']> = Extract<Expression, { kind: K }>

/** Fewer rows are searched in no time. */
const ROWS_MIN = 5000
/** Sums of these cannot overflow. */
const SUMMED: ReadonlySet<number> = new Set([OID.int2, OID.int4, OID.int8, OID.numeric])

interface Groupable {
  readonly inner: Query
  readonly aggregate: Of<'aggregate'>
  /** Between a column of its own, `key`, and one of the row that asks. */
  readonly equality: Of<'call'>
  readonly key: Of<'var'>
  readonly rest: readonly Expression[]
}

export function groupSubqueries(level: Level, estimator: Estimator, query: Query): Query {
  if (!query.targets.some((target) => some(target.expression, isScalar))) return query
  const table = onlyTable(query)
  if (table === undefined || !isOfPlainRows(query) || !level.shared.applies('group-subqueries')) return query
  const asking = estimator.rowsOf(table.oid) * estimator.share(conjuncts(query.where), query.relations)
  const relations = [...query.relations]
  let from = query.from[0]!
  const replace = (e: Expression): Expression => {
    const found = isScalar(e) ? groupable(level, e.query) : undefined
    if (found === undefined || !pays(estimator, found, asking)) return e
    const at = relations.push(grouped(found)) - 1
    from = joined(from, at, found)
    const value: Expression = { ...infoFor(found.aggregate), kind: 'var', level: 0, relation: at, column: 2 }
    if (level.shared.catalog.function(found.aggregate.function)?.name !== 'count') return value
    return { ...infoFor(e), kind: 'coalesce', args: [value, { ...infoFor(e), kind: 'const', value: 0 }] }
  }
  // With LIMIT, only what decides the order is wanted of all rows.
  const first = query.targets[query.orderBy[0]?.target ?? -1]?.expression
  const isOfAll = (e: Expression): boolean =>
    (level.parent === undefined && query.limit === undefined) || (first !== undefined && sameExpression(e, first))
  const targets = query.targets.map((target) =>
    isOfAll(target.expression) ? { ...target, expression: rewrite(target.expression, replace) } : target,
  )
  return relations.length === query.relations.length ? query : { ...query, relations, from: [from], targets }
}

const isScalar = (e: Expression): e is Of<'subquery'> => e.kind === 'subquery' && e.link.kind === 'scalar'

const infoFor = ({ type, typmod, collation }: Expression) => ({
  type,
  typmod,
  ...(collation === undefined ? {} : { collation }),
})

/** Without joins, and without row-level security, which stands as one. */
function onlyTable({ from, relations }: Query): (Relation & { kind: 'table' }) | undefined {
  const relation = from.length === 1 && from[0]!.kind === 'relation' ? relations[from[0]!.relation] : undefined
  return relation?.kind === 'table' && relation.sample === undefined ? relation : undefined
}

/** Rows of one table as they are; neither locked nor shown to a cursor by their keys. */
const isOfPlainRows = (query: Query): boolean =>
  query.command === 'select' &&
  query.groupBy.length === 0 &&
  query.groupingSets === undefined &&
  !query.hasAggregates &&
  query.rowLocks.length === 0 &&
  !query.targets.some(({ expression: e }) => e.kind === 'var' && e.column === ROW_KEY)

function groupable(level: Level, inner: Query): Groupable | undefined {
  const { catalog } = level.shared
  const aggregate = inner.targets[0]?.expression
  const isPlain =
    inner.targets.length === 1 &&
    inner.setOperation === undefined &&
    inner.ctes.length === 0 &&
    inner.groupBy.length === 0 &&
    inner.groupingSets === undefined &&
    inner.having === undefined &&
    inner.limit === undefined &&
    inner.offset === undefined &&
    inner.orderBy.length === 0 &&
    inner.distinct.kind === 'none'
  if (!isPlain || aggregate?.kind !== 'aggregate' || !cannotFail(level, aggregate)) return undefined
  const table = onlyTable(inner)
  const row = table && catalog.relation(table.oid)
  if (row === undefined || row.virtual || row.foreign !== undefined) return undefined
  const isComparison = (e: Expression): boolean =>
    e.kind === 'call' &&
    e.operator !== undefined &&
    catalog.btreeStrategy(e.operator) !== undefined &&
    e.args.every(
      (arg) => (isColumn(arg, 0) && isScalarType(level, arg)) || arg.kind === 'const' || arg.kind === 'param',
    )
  const conditions = conjuncts(inner.where)
  const rest = conditions.filter((e) => isColumn(e.kind === 'is-null' ? e.arg : e, 0) || isComparison(e))
  const [equality, other] = conditions.filter((e) => !rest.includes(e))
  if (other !== undefined || equality?.kind !== 'call' || equality.operator === undefined) return undefined
  const operator = catalog.operator(equality.operator)
  const key = equality.args.find((arg) => isColumn(arg, 0))
  const asked = equality.args.find((arg) => isColumn(arg, 1))
  if (!isByValue(operator) || !operator.canHash || key === undefined || asked === undefined) return undefined
  // The groups must be those that the equality makes.
  const isAlike = key.collation === asked.collation && catalog.btree(key.type)?.family === familyOf(level, operator.oid)
  return isAlike && isScalarType(level, key) ? { inner, aggregate, equality, key, rest } : undefined
}

const familyOf = ({ shared }: Level, operator: Oid) => shared.catalog.btreeStrategy(operator)?.family

const isColumn = (e: Expression, level: number): e is Of<'var'> => e.kind === 'var' && e.level === level && e.column > 0

/** Arrays and rows may hold what cannot be compared. */
function isScalarType({ shared }: Level, { type }: Expression): boolean {
  const row = shared.catalog.typeRow(type)
  return row?.kind === 'b' && !row.isArray
}

function cannotFail(level: Level, call: Of<'aggregate'>): boolean {
  const isBare = call.level === 0 && !call.distinct && call.orderBy.length === 0 && call.filter === undefined
  if (!isBare || call.function >= FIRST_USER_OID || !call.args.every((arg) => isColumn(arg, 0))) return false
  switch (level.shared.catalog.function(call.function)?.name) {
    case 'count':
      return true
    case 'sum':
    case 'avg':
      return SUMMED.has(call.args[0]!.type)
    default:
      return false
  }
}

/** Against a search through an index, the best that there could be. */
function pays(estimator: Estimator, { inner, key, aggregate, rest }: Groupable, asking: number): boolean {
  const rows = estimator.rowsOf(onlyTable(inner)!.oid)
  const found = Math.min(rows, (asking * rows) / estimator.distinct(key, inner.relations, rows))
  const perRow = aggregate.star && rest.length === 0 ? COST.row : COST.seek / 2
  return rows >= ROWS_MIN && (rows + asking) * 3 * COST.row < asking * 2 * COST.seek + found * perRow
}

function grouped({ inner, key, aggregate, rest }: Groupable): Relation {
  const targets = [key, aggregate].map(
    (expression): Target => ({ name: '', expression, junk: false, tableOid: oid(0), columnNumber: 0 }),
  )
  return {
    kind: 'subquery',
    query: { ...inner, targets, where: conjunction(rest), groupBy: [{ target: 0 }] },
    alias: 'groups',
    aliased: true,
    columns: [infoOf(key, 'key'), infoOf(aggregate, 'value')],
    lateral: false,
  }
}

function joined(left: FromItem, relation: number, { equality, key }: Groupable): FromItem {
  const args = equality.args.map((arg) => (arg === key ? { ...key, relation, column: 1 } : raiseExpression(arg, -1)))
  return joinOf('left', left, { kind: 'relation', relation }, { ...equality, args })
}
