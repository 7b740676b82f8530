/**
 * A left join that finds one partner at most, and whose columns nobody reads, changes nothing: it is left out. Views and ORMs write
 * many, for those who might ask.
 *
 *     SELECT o.id FROM orders o LEFT JOIN customer c ON c.id = o.customer        →        SELECT o.id FROM orders o
 */
import type { Catalog } from '../../catalog/catalog.ts'
import { hasByteEquality, isLooseRow, keyHasEquality } from '../../catalog/types/collations.ts'
import { collationOf, commonCollation } from '../../plan/collation.ts'
import type { Call, Expression } from '../../plan/expression.ts'
import { type FromItem, NO_RELATION, type Query, type Relation } from '../../plan/query.ts'
import { withoutTextLabel } from '../../plan/walk.ts'
import { conjuncts, isByValue, relationsIn } from '../conditions.ts'
import type { Level } from '../level.ts'
import { isRepeatable } from '../repeatable.ts'
import { indexesByKey, isComparable } from '../scan/key-range.ts'
import { columnsUsed } from '../scan/used.ts'
import { emptied } from '../subqueries/pull-up.ts'

const hasOuterJoin = (item: FromItem): boolean =>
  item.kind === 'join' && (item.type !== 'inner' || hasOuterJoin(item.left) || hasOuterJoin(item.right))

export function withoutUnusedJoins({ shared: { catalog, applies } }: Level, query: Query): Query {
  if (query.command !== 'select' || query.rowLocks.length > 0 || !query.from.some(hasOuterJoin)) return query
  if (!applies('drop-unused-joins')) return query
  const read = new Set(columnsUsed({ ...query, from: [] }).keys())
  const relations = [...query.relations]
  // From the last to the first, since a condition reads only what stands before it.
  const visit = (item: FromItem): FromItem => {
    if (item.kind === 'relation') return item
    const [kept, padded] = item.type === 'right' ? [item.right, item.left] : [item.left, item.right]
    const places = item.type === 'left' || item.type === 'right' ? innerRelations(padded) : undefined
    if (
      places?.every((at) => !read.has(at)) === true &&
      areUnique(catalog, relations, places, [...conjuncts(item.on), ...conditionsOf(padded)]) &&
      isRepeatable(catalog, [item.on, padded, ...places.map((at) => relations[at])])
    ) {
      for (const at of places) relations[at] = emptied(relations[at]!)
      return visit(kept)
    }
    if (item.on !== undefined) for (const each of relationsIn(item.on)) read.add(each)
    const right = visit(item.right)
    return { ...item, left: visit(item.left), right }
  }
  const from = query.from.toReversed().map(visit).reverse()
  return { ...query, from, relations }
}

/** The one relation of an item, also where that has conditions of its own. */
export function onlyRelation(item: FromItem): number | undefined {
  if (item.kind === 'relation') return item.relation === NO_RELATION ? undefined : item.relation
  return item.right.kind === 'relation' && item.right.relation === NO_RELATION ? onlyRelation(item.left) : undefined
}

/** undefined: not all of its joins are inner ones. */
function innerRelations(item: FromItem): readonly number[] | undefined {
  const only = onlyRelation(item)
  if (only !== undefined) return [only]
  if (item.kind === 'relation' || item.type !== 'inner') return undefined
  const left = innerRelations(item.left)
  const right = item.right.kind === 'relation' && item.right.relation === NO_RELATION ? [] : innerRelations(item.right)
  return left && right && [...left, ...right]
}

const conditionsOf = (item: FromItem): readonly Expression[] =>
  item.kind === 'join' && item.type === 'inner'
    ? [...conjuncts(item.on), ...conditionsOf(item.left), ...conditionsOf(item.right)]
    : []

/** One after the other has one row at most, given those before it. */
function areUnique(
  catalog: Catalog,
  relations: readonly Relation[],
  places: readonly number[],
  conditions: readonly Expression[],
): boolean {
  const next = places.find(
    (at) =>
      // A subquery may read the others.
      (places.length === 1 || relations[at]!.kind === 'table') &&
      isUnique(catalog, relations[at]!, equatedColumns(catalog, conditions, at, places)),
  )
  const rest = places.filter((at) => at !== next)
  return next !== undefined && (rest.length === 0 || areUnique(catalog, relations, rest, conditions))
}

/** By their numbers: the relation's columns that must equal a value that is of none of `open`, with the comparison that says so. */
function equatedColumns(
  catalog: Catalog,
  conditions: readonly Expression[],
  at: number,
  open: readonly number[],
): Map<number, Call> {
  const columns = new Map<number, Call>()
  for (const e of conditions) {
    if (e.kind !== 'call' || e.operator === undefined || !isByValue(catalog.operator(e.operator))) continue
    if (catalog.btreeStrategy(e.operator)?.strategy !== 3) continue
    const [own, other] = relationsIn(e.args[0]!).has(at) ? e.args : e.args.toReversed()
    const column = withoutTextLabel(own!)
    if (column.kind !== 'var' || column.level !== 0 || column.relation !== at) continue
    if (open.some((each) => relationsIn(other!).has(each))) continue
    if (isComparable(own!.type, other!.type)) columns.set(column.column, e)
  }
  return columns
}

/** Unique keys, as column numbers, of the system tables that views often join and seldom read. */
const SYSTEM_KEYS: Readonly<Record<string, readonly number[]>> = {
  pg_attrdef: [2, 3],
  pg_class: [1],
  pg_collation: [1],
  pg_namespace: [1],
  pg_tablespace: [1],
  pg_type: [1],
}

function isUnique(catalog: Catalog, relation: Relation, equated: ReadonlyMap<number, Call>): boolean {
  if (relation.kind === 'subquery') {
    const isEquated = (target: number): boolean =>
      equated.get(target + 1)?.args.every((side) => hasByteEquality(catalog, collationOf(side))) === true
    return keysOf(relation.query)?.every(isEquated) === true
  }
  const table = relation.kind === 'table' ? catalog.relation(relation.oid) : undefined
  if (relation.kind !== 'table' || table === undefined) return false
  if (table.virtual === true)
    return table.sequence === undefined && SYSTEM_KEYS[table.name]?.every((column) => equated.has(column)) === true
  // An index does not hold for the rows of those that inherit from its table.
  if (!relation.only && table.partitioning === undefined && catalog.children(table.oid).length > 0) return false
  return indexesByKey(catalog, table).some(({ index }) => {
    if (!index!.unique || !index!.immediate || index!.predicate !== undefined) return false
    return index!.keys.every((key) => {
      const equality = key.expression === undefined ? equated.get(key.column) : undefined
      return (
        equality !== undefined &&
        catalog.btreeStrategy(equality.operator!)?.family === catalog.opclass(key.opclass)?.family &&
        !equality.args.some((side) => isLooseRow(catalog, side)) &&
        keyHasEquality(catalog, key, commonCollation(equality.args))
      )
    })
  })
}

/** Places of targets in which no two of its rows are equal; undefined: none are known. */
function keysOf(query: Query): readonly number[] | undefined {
  if (query.hasSetReturning || query.setOperation !== undefined) return undefined
  if (query.distinct.kind === 'on') return query.distinct.targets
  if (query.distinct.kind === 'all') return query.targets.map((_, at) => at)
  if (query.groupingSets !== undefined || !(query.hasAggregates || query.groupBy.length > 0)) return undefined
  return query.groupBy.map((key) => key.target)
}
