/**
 * Subqueries brought into the query around them before it is planned. Each rewrite takes a query and gives an equal one.
 *
 *   pullUpSubqueries    FROM (select … from a where p) s → FROM a … where p, with s.x replaced by its expression
 *   hashExists          an EXISTS that stays, depending on the outer row by equalities alone → a hashed IN
 *   pullUpSublinks      WHERE EXISTS/IN (select …) → semijoin; NOT EXISTS → antijoin (kept beside the query); also from the
 *                       conditions of inner joins, and from inside each other
 */

import { type Oid, oid } from '../../../storage/keys/brand.ts'
import { hasByteEquality } from '../../catalog/types/collations.ts'
import { comparison } from '../../plan/calls.ts'
import { CONFLICT, collationOf, collationPart, commonCollation, standingFor, typedLike } from '../../plan/collation.ts'
import type { Expression } from '../../plan/expression.ts'
import { filtered, type Join, joinOf } from '../../plan/joins.ts'
import { EMPTY_QUERY, type FromItem, NO_RELATION, type Query, type Relation, type Target } from '../../plan/query.ts'
import {
  forEachChild,
  mapChildren,
  raiseExpression,
  raiseOuter,
  replaceVars,
  rewrite,
  sameExpression,
  some,
  withoutTextLabel,
} from '../../plan/walk.ts'
import { OID } from '../../types/oids.ts'
import {
  callsVolatile,
  collectRelations,
  conditionsIn,
  conjunction,
  conjuncts,
  inOrderOfWork,
  isVolatile,
  relationsIn,
  runsForEachRow,
  tellsNothing,
  workOf,
} from '../conditions.ts'
import { alikeKeys } from '../join/alike-keys.ts'
import { within } from '../join/join-pair.ts'
import { hasLateralEffects, inOuterJoins, lateralNeeds } from '../join/laterals.ts'
import type { SemiJoin } from '../join/semijoin.ts'
import type { Level } from '../level.ts'
import { plainConjuncts } from '../plain-conditions.ts'
import { isRepeatable } from '../repeatable.ts'
import { columnsUsed } from '../scan/used.ts'
import { hasIndexOn, type Pays } from './hash-or-probe.ts'
import { withCtesInlined } from './inline-ctes.ts'
import { tellsEqualsApart } from './pushdown.ts'

/** A subquery that is nothing but FROM, WHERE and targets. */
export function isSimple(level: Level, query: Query): boolean {
  return (
    query.command === 'select' &&
    query.setOperation === undefined &&
    query.groupBy.length === 0 &&
    query.groupingSets === undefined &&
    !query.hasAggregates &&
    query.having === undefined &&
    query.windows.length === 0 &&
    query.distinct.kind === 'none' &&
    query.orderBy.length === 0 &&
    query.limit === undefined &&
    query.offset === undefined &&
    query.ctes.length === 0 &&
    query.rowLocks.every((lock) => lock.implied === true) &&
    !query.hasSetReturning &&
    query.from.length > 0 &&
    // Only a subquery is given the values of another relation's row.
    !query.relations.some((each) => each.kind === 'table' && readsOutside(each.sample, 0)) &&
    query.targets.every((target) => !target.junk && !isVolatile(level, target.expression))
  )
}

const RANDOM = 1598

/** `WHERE random() < 0.1` chooses among the subquery's own rows. In a join it would choose among the pairs. */
function drawsSample(query: Query): boolean {
  const conditions = [...conjuncts(query.where), ...query.from.flatMap(conditionsIn)]
  return (
    conditions.some((e) => some(e, (node) => node.kind === 'call' && node.function === RANDOM)) &&
    !readsOutside(query, -1)
  )
}

/** The parts of a query in which vars of its own relations stand, rewritten. */
export function rewriteQuery(query: Query, f: (relation: number, column: number) => Expression | undefined): Query {
  const { relations, ctes, ...rest } = query
  const replaced = replaceVars(rest, f)
  return { ...replaced, ctes, relations: relations.map((relation) => rewriteRelation(relation, f)) }
}

/** Inside FROM: functions and VALUES hold vars of this level, subqueries hold them one level deeper. */
function rewriteRelation(
  relation: Relation,
  f: (relation: number, column: number) => Expression | undefined,
): Relation {
  if (relation.kind === 'function') return { ...relation, calls: replaceVars(relation.calls, f) }
  if (relation.kind === 'values') return { ...relation, rows: replaceVars(relation.rows, f) }
  if (relation.kind === 'subquery') return { ...relation, query: replaceVars(relation.query, f, 0) }
  return relation
}

/**
 * All that can be pulled up at once, the innermost first: a chain of n subqueries costs n walks over what is left of it,
 * not over what it was written as. `isWithinLocks`: a query around it locks rows.
 */
export function pullUpSubqueries(level: Level, query: Query, isWithinLocks = false): Query {
  if (query.setOperation !== undefined || !level.shared.applies('pull-up-subqueries')) return query
  if (!query.relations.some((relation) => relation.kind === 'subquery')) return query
  const locks = isWithinLocks || query.rowLocks.length > 0
  const pulled = new Map<number, Query>()
  const nullable = new Set<number>()
  const seen: number[] = []
  const visit = (item: FromItem, padded: boolean): void => {
    if (item.kind === 'relation') {
      if (item.relation < 0) return
      seen.push(item.relation)
      if (padded) nullable.add(item.relation)
      return
    }
    visit(item.left, padded || item.type === 'right' || item.type === 'full')
    visit(item.right, padded || item.type === 'left' || item.type === 'full')
  }
  for (const item of query.from) visit(item, false)
  let whole: ReadonlySet<number> | undefined
  let used: ReadonlyMap<number, ReadonlySet<number>> | undefined
  for (const at of seen) {
    const relation = query.relations[at]!
    // A view's triggers want its rows as it gives them.
    if (at === query.modify?.relation) continue
    if (relation.kind !== 'subquery') continue
    // As in PostgreSQL it keeps the rows that it gave: as a join it would drop a row that has changed during a wait.
    if (locks && relation.query.ctes.length > 0 && readsOutside(relation.query, -1)) continue
    const own = withCtesInlined(level, relation.query)
    if (!isSimple(level, { ...own, targets: [] })) continue
    whole ??= wholeRowsUsed(query)
    if (whole.has(at) || (nullable.has(at) && relation.lateral)) continue
    const isRead = (i: number): boolean => (used ??= columnsUsed(query)).get(at)?.has(i + 1) === true
    // Known before the work on all that lies inside it, which would be thrown away at each level of a nest.
    if (nullable.has(at) && own.targets.some((target, i) => !keepsNull(level, target.expression) && isRead(i))) continue
    const inner = pullUpSubqueries(level, own, locks)
    if (seen.length > 1 && !locks && drawsSample(inner)) continue
    if (!inner.targets.every((target, i) => mayMove(level, target, () => usesOf(query, at, i + 1)))) continue
    const plain = ({ expression }: Target): boolean => expression.kind === 'var' && expression.level === 0
    const mayBePadded = (target: Target, i: number): boolean =>
      plain(target) ||
      (!locks &&
        level.shared.applies('compute-after-padding') &&
        (mayComputeLate(level, inner, target.expression) || !isRead(i)))
    if (nullable.has(at) && !inner.targets.every(mayBePadded)) continue
    // Under grouping sets, what became equal to a key would be NULL with it.
    const isOnce = ({ expression }: Target, i: number): boolean =>
      inner.targets.findIndex((other) => sameExpression(other.expression, expression)) === i
    if (query.groupingSets !== undefined && !(inner.targets.every(plain) && inner.targets.every(isOnce))) continue
    pulled.set(at, inner)
  }
  return pulled.size === 0 ? query : pullUp(query, pulled)
}

/** Above an outer join: it is NULL for a padded row, and a condition on it still comes after the subquery's own (`inOrderOfWork`). */
function mayComputeLate(level: Level, { where }: Query, e: Expression): boolean {
  const work = workOf(e)
  return (
    relationsIn(e).size > 0 &&
    keepsNull(level, e) &&
    conjuncts(where).every((guard) => work > 1 && workOf(guard) <= work)
  )
}

function keepsNull({ shared: { catalog } }: Level, e: Expression): boolean {
  const isStrict = (node: Expression): boolean => {
    // A dear function would run for each pair of rows, not once for each of the subquery's.
    const row = node.kind === 'call' ? catalog.function(node.function) : undefined
    if (row !== undefined) return row.strict && row.cost <= 1
    if (node.kind === 'relabel' || node.kind === 'coerce-io') return catalog.baseType(node.type) === node.type
    return node.kind === 'var' || (node.kind === 'const' && node.value !== null) || node.kind === 'param'
  }
  return !some(e, (node) => !isStrict(node))
}

interface Uses {
  readonly all: number
  /** In the select list of a query that changes and locks nothing, outside of aggregates. */
  readonly shown: number
}

function usesOf(query: Query, relation: number, column: number): Uses {
  let [all, shown] = [0, 0]
  replaceVars(query, (of, read) => void (all += Number(of === relation && read === column)), -1)
  const count = (e: Expression): void => {
    if (e.kind === 'var' && e.level === 0 && e.relation === relation && e.column === column) shown++
    if (e.kind !== 'aggregate' && e.kind !== 'window') forEachChild(e, count)
  }
  if (query.command === 'select' && query.rowLocks.length === 0)
    for (const each of query.targets) count(each.expression)
  return { all, shown }
}

/** A subquery moves only into the select list, where it runs for the rows that are left. As a column it can be a join's key. */
function mayMove(level: Level, { expression: e, junk }: Target, uses: () => Uses): boolean {
  if (junk) return false
  if (!isVolatile(level, e)) return !isLarge(e) || uses().all <= 1
  if (!isRepeatable(level.shared.catalog, e, true) || !level.shared.applies('subqueries-last')) return false
  const { all, shown } = uses()
  return all <= 1 && all === shown
}

const COPIED_NODES_MAX = 1000

/** Too large to be copied: in a chain of queries that each read a column twice, it doubles with each. */
export function isLarge(e: Expression): boolean {
  let nodes = 0
  return some(e, () => ++nodes > COPIED_NODES_MAX)
}

/** The relations of which something reads the row as a whole. */
export function wholeRowsUsed(query: Query): ReadonlySet<number> {
  const found = new Set<number>()
  replaceVars(
    query,
    (relation, column) => {
      if (column === 0) found.add(relation)
      return undefined
    },
    -1,
  )
  return found
}

/** `pulled` in the order of FROM, so that what one reads laterally of another has been replaced before. */
function pullUp(query: Query, pulled: ReadonlyMap<number, Query>): Query {
  const targets = new Map<number, readonly Expression[]>()
  const from = new Map<number, FromItem>()
  const f = (relation: number, column: number): Expression | undefined =>
    column > 0 ? targets.get(relation)?.[column - 1] : undefined
  const relations = query.relations.map((relation, at) => (pulled.has(at) ? emptied(relation) : relation))
  const rowLocks = [...query.rowLocks]
  for (const [at, inner] of pulled) {
    // The subquery's relations come after ours; what it takes from outside loses one level.
    const base = relations.length
    const moved = lowerOuter(inner, base)
    targets.set(
      at,
      replaceVars(
        moved.targets.map((target) => target.expression),
        f,
      ),
    )
    from.set(at, joinAll(moved.from, moved.where))
    relations.push(...moved.relations)
    rowLocks.push(...inner.rowLocks.map((lock) => ({ ...lock, relation: lock.relation + base })))
  }
  const replaceFrom = (item: FromItem): FromItem => {
    if (item.kind === 'join') return { ...item, left: replaceFrom(item.left), right: replaceFrom(item.right) }
    return from.get(item.relation) ?? item
  }
  return rewriteQuery({ ...query, from: query.from.map(replaceFrom), relations, rowLocks }, f)
}

/** An emptied relation keeps its place, not its contents: nothing need walk over them again. */
export const emptied = ({ alias, aliased, columns }: Relation): Relation => ({
  kind: 'values',
  rows: [],
  alias,
  aliased,
  columns,
  lateral: false,
})

/** FROM a, b WHERE p as one inner join tree. */
export function joinAll(items: readonly FromItem[], where: Expression | undefined): FromItem {
  const tree = items.reduce((left, right) => joinOf('inner', left, right, undefined))
  if (where === undefined) return tree
  if (tree.kind === 'join' && tree.type === 'inner' && tree.security !== true)
    return {
      ...tree,
      on: tree.on === undefined ? where : { kind: 'and', args: [tree.on, where], type: OID.bool, typmod: -1 },
    }
  // It is no part of an outer join's condition, nor of a policy.
  return filtered(tree, where)
}

/** The subquery as part of the enclosing query: its own vars renumbered, those of enclosing levels one level nearer. */
export function lowerOuter(query: Query, base: number): Query {
  const visit = (tree: unknown, depth: number): unknown => {
    if (typeof tree !== 'object' || tree === null) return tree
    if (Array.isArray(tree)) return tree.map((each) => visit(each, depth))
    if (Object.getPrototypeOf(tree) !== Object.prototype) return tree
    const node = tree as Record<string, unknown> & {
      kind?: string
      level?: number
      relation?: number
      command?: unknown
      relations?: unknown
    }
    const here = node.command !== undefined && node.relations !== undefined ? depth + 1 : depth
    const result: Record<string, unknown> = {}
    for (const [name, value] of Object.entries(node)) result[name] = visit(value, here)
    if (node.kind === 'relation' && typeof node.relation === 'number' && depth === 0)
      result['relation'] = node.relation < 0 ? node.relation : node.relation + base
    else if (
      typeof node.level === 'number' &&
      (node.kind === 'var' || node.kind === 'aggregate' || node.kind === 'grouping' || node.kind === 'cte')
    ) {
      if (node.kind === 'var' && node.level === depth) result['relation'] = node.relation! + base
      else if (node.level > depth) result['level'] = node.level - 1
    }
    return result
  }
  return visit({ ...query, command: undefined }, 0) as Query
}

/**
 * EXISTS that stays a subplan: when it depends on the outer row by equalities alone, and no index answers them more cheaply, it is an IN
 * whose rows are hashed once. (EXISTS is never NULL: hence IS TRUE.)
 */
export const hashExistsIn = (level: Level, e: Expression, pays: Pays): Expression =>
  rewrite(e, (node) => existsToAny(level, node, pays))

export function hashExists(level: Level, query: Query, pays: Pays): Query {
  const rewriteIn = (e: Expression): Expression => hashExistsIn(level, e, pays)
  const rewriteFrom = (item: FromItem): FromItem =>
    item.kind === 'relation'
      ? item
      : { ...item, left: rewriteFrom(item.left), right: rewriteFrom(item.right), on: item.on && rewriteIn(item.on) }
  const hasExists = (e: Expression | undefined): boolean =>
    e !== undefined && some(e, (node) => node.kind === 'subquery' && node.link.kind === 'exists')
  const inFrom = (item: FromItem): boolean =>
    item.kind === 'join' && (hasExists(item.on) || inFrom(item.left) || inFrom(item.right))
  const targets = query.targets.some((target) => hasExists(target.expression))
    ? query.targets.map((target) => ({ ...target, expression: rewriteIn(target.expression) }))
    : query.targets
  return {
    ...query,
    targets,
    having: hasExists(query.having) ? rewriteIn(query.having!) : query.having,
    from: query.from.some(inFrom) ? query.from.map(rewriteFrom) : query.from,
  }
}

/** Without what makes no difference to whether it has a row. */
function forExists(level: Level, query: Query): Query {
  const count = query.limit && level.shared.fold(query.limit)
  const limit = count?.kind === 'const' && Number(count.value ?? 1) > 0 ? undefined : query.limit
  const groupsMatter = query.hasAggregates || (query.having ?? query.groupingSets) !== undefined
  return {
    ...query,
    targets: [],
    groupBy: groupsMatter ? query.groupBy : [],
    orderBy: [],
    distinct: { kind: 'none' },
    limit,
    withTies: false,
  }
}

function existsToAny(level: Level, e: Expression, pays: Pays): Expression {
  if (e.kind !== 'subquery' || e.link.kind !== 'exists' || !level.shared.applies('hash-exists')) return e
  const inner = e.query
  const bare = forExists(level, inner)
  if (!isSimple(level, bare)) return e
  const rest: Expression[] = []
  let isIndexed = false
  const pairs: { outer: Expression; inner: Expression; function: Oid; operator: Oid }[] = []
  for (const each of conjuncts(inner.where)) {
    const pair = equalityAcross(level, each)
    if (pair === undefined) rest.push(each)
    else {
      pairs.push(pair)
      isIndexed ||= each.kind === 'call' && each.args.some((side) => isInner(side) && hasIndexOn(level, inner, side))
    }
  }
  if (pairs.length === 0) return e
  const left: Query = { ...bare, where: undefined }
  if (readsOutside([left.from, left.relations, rest], 0) || callsVolatile(level, rest)) return e
  if (
    isIndexed &&
    !pays(
      e,
      pairs.flatMap((pair) => [pair.inner, raiseExpression(pair.outer, -1)]),
      rest,
    )
  )
    return e
  const targets = pairs.map(
    (pair): Target => ({ name: '', expression: pair.inner, junk: false, tableOid: oid(0), columnNumber: 0 }),
  )
  const where =
    rest.length === 0
      ? undefined
      : rest.length === 1
        ? rest[0]
        : { kind: 'and' as const, args: rest, type: OID.bool, typmod: -1 }
  const right = pairs.map((pair, index): Expression => ({ kind: 'column', index, ...typedLike(pair.inner) }))
  const any: Expression = {
    kind: 'subquery',
    link: {
      kind: 'any',
      left: pairs.map((pair) => raiseExpression(pair.outer, -1)),
      functions: pairs.map((pair) => pair.function),
      operators: pairs.map((pair) => pair.operator),
      opName: '=',
      right,
    },
    query: { ...bare, targets, where },
    type: OID.bool,
    typmod: -1,
  }
  return { kind: 'boolean-test', arg: any, test: 'true', negated: false, type: OID.bool, typmod: -1 }
}

/** `inner = outer` or the reverse, by an operator that can be hashed; as a call outer = inner. */
function equalityAcross(
  level: Level,
  e: Expression,
): { outer: Expression; inner: Expression; function: Oid; operator: Oid } | undefined {
  const { catalog } = level.shared
  const [x, y] = alikeKeys(catalog, e) ?? []
  if (e.kind !== 'call' || x === undefined || y === undefined || isVolatile(level, e)) return undefined
  const isCast = x !== e.args[0] || y !== e.args[1]
  const operator = catalog.operator(isCast ? catalog.btree(x.type)!.eq : e.operator!)!
  if (isOuter(x) && isInner(y)) return { outer: x, inner: y, function: operator.function, operator: operator.oid }
  if (!(isOuter(y) && isInner(x))) return undefined
  const commuted = catalog.operator(operator.commutator)
  return commuted && { outer: y, inner: x, function: commuted.function, operator: commuted.oid }
}
const levelsOf = (e: Expression): { own: boolean; outer: boolean } => {
  const found = { own: false, outer: false }
  some(e, (node) => {
    if (node.kind === 'var') {
      if (node.level === 0) found.own = true
      else found.outer = true
    }
    if (node.kind === 'aggregate' || node.kind === 'grouping') found.own = found.outer = true
    return false
  })
  return found
}
const isOuter = (e: Expression): boolean => levelsOf(e).outer && !levelsOf(e).own
const isInner = (e: Expression): boolean => levelsOf(e).own && !levelsOf(e).outer

/** Anything in a tree that belongs to a query further out than this one. */
export function readsOutside(tree: unknown, depth: number): boolean {
  if (typeof tree !== 'object' || tree === null) return false
  if (Array.isArray(tree)) return tree.some((each) => readsOutside(each, depth))
  if (Object.getPrototypeOf(tree) !== Object.prototype) return false
  const node = tree as { kind?: string; level?: number; command?: unknown; relations?: unknown }
  const leveled = node.kind === 'var' || node.kind === 'aggregate' || node.kind === 'grouping'
  if (leveled && typeof node.level === 'number' && node.level > depth) return true
  const here = node.command !== undefined && node.relations !== undefined ? depth + 1 : depth
  return Object.values(tree).some((value) => readsOutside(value, here))
}

/** EXISTS and IN among WHERE's conditions become joins; the query's relations grow by those of the subqueries. */
export function pullUpSublinks(
  level: Level,
  query: Query,
): { readonly query: Query; readonly conditions: Expression[]; readonly semis: SemiJoin[] } {
  const { applies } = level.shared
  let current = query
  const hasEffects = (among: Iterable<number>): boolean =>
    hasLateralEffects(level.shared.catalog, query.relations, among)
  /** A semijoin comes ahead of a LATERAL's effects only where it asks about one plain relation, and no outer join is in the way. */
  const comesTooLate = (e: Expression): boolean => {
    const reads = [...relationsIn(e)]
    if (
      !hasEffects([...query.relations.keys()].filter((at) => !reads.includes(at))) ||
      reads.some((at) => at >= query.relations.length)
    )
      return false
    const isPlain = reads.length === 1 && lateralNeeds(query.relations[reads[0]!]!, reads[0]!).size === 0
    return !isPlain || hasEffects(query.from.flatMap((item) => inOuterJoins(item)))
  }
  /** Gives the conditions that stay what they are. `mayJoin` says which need not. */
  const sort = (given: readonly Expression[], semis: SemiJoin[], mayJoin = (_: Expression) => true): Expression[] => {
    const conditions: Expression[] = []
    const waiting = [...given].reverse()
    while (waiting.length > 0) {
      const e = waiting.pop()!
      const anti = e.kind === 'not' && e.arg.kind === 'subquery'
      const link = e.kind === 'subquery' ? e : anti ? e.arg : undefined
      const isLink = link?.kind === 'subquery' && applies('sublinks-to-joins') && mayJoin(e) && !comesTooLate(e)
      const semi = isLink ? toJoin(level, current, link, anti) : undefined
      if (semi === undefined) {
        conditions.push(e)
        continue
      }
      // What of EXISTS (… WHERE p(outer) AND q) asks of the outer row alone is asked there: it may be an EXISTS itself.
      const base = current.relations.length
      const readsOnly = (each: Expression, isOfSide: (relation: number) => boolean): boolean => {
        const reads = callsVolatile(level, each) ? [] : [...relationsIn(each)]
        return reads.length > 0 && reads.every(isOfSide)
      }
      const isOuter = (each: Expression): boolean => !anti && readsOnly(each, (relation) => relation < base)
      const isInner = (each: Expression): boolean =>
        applies('nested-sublinks') &&
        depthOf(each) <= NESTED_DEPTH_MAX &&
        readsOnly(each, (relation) => relation >= base)
      current = semi.query
      waiting.push(...semi.join.on.filter(isOuter).reverse())
      const inside: SemiJoin[] = []
      const on = semi.join.on.filter((each) => !isOuter(each))
      const rest = sort(on, inside, isInner)
      semis.push({ ...semi.join, on, ...(inside.length > 0 && { nested: { semis: inside, on: rest } }) })
    }
    return conditions
  }
  const semis: SemiJoin[] = []
  /** A condition about one relation moves down to it, so that the joins around it may still come in any order. */
  const placed = (item: Join, given: readonly Expression[], semis: SemiJoin[]): Join => {
    const on: Expression[] = []
    const outside = [...conjuncts(query.where), ...query.from.flatMap(conditionsIn)].filter(
      (e) => !conjuncts(item.on).includes(e),
    )
    let tree = item
    for (const e of given) {
      const [place = NO_RELATION, other] = relationsIn(e)
      const mayGoDown =
        other === undefined && place !== query.modify?.relation && keeps(item, place) && !mayGuard(level, e, outside)
      const found: SemiJoin[] = []
      on.push(...sort([e], found, () => mayGoDown && depthOf(e) <= NESTED_DEPTH_MAX))
      if (found.length > 0) tree = withCondition(tree, place, e)
      semis.push(...found.map((semi) => ({ ...semi, place })))
    }
    return { ...tree, on: conjunction(on) }
  }
  /** `isInPlace`: they are joined to one relation, before an outer join or the table that is changed meets its rows. */
  const fromJoins = (item: FromItem, isInPlace: boolean): FromItem => {
    if (item.kind === 'relation' || item.security === true) return item
    if (item.type === 'left' || item.type === 'right') return { ...item, [item.type]: fromJoins(item[item.type], true) }
    if (item.type !== 'inner') return item
    const joined = { ...item, left: fromJoins(item.left, isInPlace), right: fromJoins(item.right, isInPlace) }
    if (item.on === undefined || !some(item.on, (node) => node.kind === 'subquery')) return joined
    const given = plainConjuncts(level.shared, item.on)
    if (callsVolatile(level, given)) return joined
    const [before, found] = [current, [] as SemiJoin[]]
    const rest = isInPlace ? placed(joined, given, found) : { ...joined, on: conjunction(sort(given, found)) }
    // A subquery that stays would run for the rows that these have left out so far.
    if (found.length === 0 || conjuncts(rest.on).some(runsForEachRow)) {
      current = before
      return joined
    }
    semis.push(...found)
    return rest
  }
  const from =
    mayFilterLater(level, query) && applies('sublinks-in-joins')
      ? query.from.map((item) => fromJoins(item, query.command !== 'select'))
      : query.from
  const conditions = sort(conjuncts(query.where), semis)
  return { query: { ...current, from }, conditions, semis }
}

/** A view's IN is asked before a cast outside of the view, which may count on that. As a join it would come after. */
const mayGuard = ({ shared }: Level, guard: Expression, outside: readonly Expression[]): boolean =>
  !runsForEachRow(guard) &&
  outside.some((e) => workOf(e) > 1 && within(e, relationsIn(guard)) && !tellsNothing(shared.catalog, e))

/** The relation is in it, and no outer join pads it. */
function keeps(item: FromItem, relation: number): boolean {
  if (item.kind === 'relation') return relation !== NO_RELATION && item.relation === relation
  if (item.type === 'inner') return keeps(item.left, relation) || keeps(item.right, relation)
  return item.type !== 'full' && keeps(item[item.type], relation)
}

/** With `e` right above a relation that it keeps, and above that one's policies. */
function withCondition(item: FromItem, place: number, e: Expression): Join {
  if (item.kind === 'relation' || item.security === true) return { ...filtered(item, e), place }
  if (item.place === place) return { ...item, on: conjunction([...conjuncts(item.on), e]) }
  const side = keeps(item.left, place) ? 'left' : 'right'
  return { ...item, [side]: withCondition(item[side], place, e) }
}

/** A nested one is planned twice, as a join and as a condition, and so is all inside it. */
const NESTED_DEPTH_MAX = 3

/** Of the queries inside each other. */
function depthOf(tree: unknown): number {
  if (typeof tree !== 'object' || tree === null) return 0
  if (!Array.isArray(tree) && Object.getPrototypeOf(tree) !== Object.prototype) return 0
  const inside = Object.values(tree).reduce<number>((most, each) => Math.max(most, depthOf(each)), 0)
  return 'command' in tree && 'relations' in tree ? inside + 1 : inside
}

/** Whether a join's condition has a subquery that may be asked later: no lock, lateral relation or volatile condition would notice. */
function mayFilterLater(level: Level, query: Query): boolean {
  const hasSublink = (item: FromItem): boolean =>
    item.kind === 'join' &&
    ((item.on !== undefined && some(item.on, (node) => node.kind === 'subquery')) ||
      hasSublink(item.left) ||
      hasSublink(item.right))
  return (
    query.from.some(hasSublink) &&
    query.rowLocks.length === 0 &&
    !lateralInside(query.relations, query.relations.length) &&
    !callsVolatile(level, query.where)
  )
}

/** Of values that are equal to it DISTINCT keeps one, which shows where they are compared more finely. */
function hasNeedlessDistinct(
  { shared: { catalog } }: Level,
  inner: Query,
  { link }: Expression & { kind: 'subquery' },
): boolean {
  return (
    inner.distinct.kind === 'all' &&
    inner.targets.every(({ expression }) => hasByteEquality(catalog, collationOf(expression))) &&
    !(link.kind === 'any' && link.right.some((each) => tellsEqualsApart(catalog, each)))
  )
}

function toJoin(
  level: Level,
  query: Query,
  e: Expression & { kind: 'subquery' },
  anti: boolean,
): { readonly query: Query; readonly join: SemiJoin } | undefined {
  // Only the equality of rows is that of each of their columns.
  if (e.link.kind === 'any' && e.link.left.length > 1 && e.link.opName !== '=') return undefined
  const inner = pullUpSubqueries(level, withCtesInlined(level, e.query))
  const exists = e.link.kind === 'exists'
  const plain: Query = exists
    ? forExists(level, inner)
    : { ...inner, orderBy: [], distinct: hasNeedlessDistinct(level, inner, e) ? { kind: 'none' } : inner.distinct }
  const isPlain =
    isSimple(level, { ...plain, targets: plain.targets.filter((target) => !target.junk) }) && !drawsSample(plain)
  if (!isPlain && !givesKeys(level, query, e)) return undefined
  // Keys are looked up only where they are columns.
  const computes = plain.targets.some(({ junk, expression }) => !junk && withoutTextLabel(expression).kind !== 'var')
  const shape = isPlain && !(computes && givesKeys(level, query, e)) ? plain : selectAllOf(e.query)
  if (e.link.kind === 'any' && anti) return undefined // NOT IN stays a hashed subplan, which has the right NULLs
  if (e.link.kind !== 'any' && !exists) return undefined
  const base = query.relations.length
  const moved = lowerOuter(shape, base)
  const where = plainConjuncts(level.shared, moved.where)
  const isAcross = (each: Expression): boolean => [...relationsIn(each)].some((relation) => relation < base)
  // The one subquery of a view inside may become a join in its turn, and takes the conditions along that may guard it.
  const [only, more] = [...where, ...moved.from.flatMap(conditionsIn)].filter((each) => isVolatile(level, each))
  const takesAll =
    only?.kind === 'subquery' && more === undefined && !where.includes(only) && !mayGuard(level, only, where)
  const isTaken = (each: Expression): boolean => isAcross(each) || (takesAll && relationsIn(each).size > 0)
  const taken: Expression[] = []
  const from = moved.from.map((item) => withoutConditions(item, isTaken, taken))
  const own = taken.flatMap((each) => (isAcross(each) ? [] : plainConjuncts(level.shared, each)))
  const on = [...inOrderOfWork(where, own), ...taken.filter(isAcross)]
  // The inside is planned by itself.
  if (from.some((item) => conditionsIn(item).some(isAcross))) return undefined
  // Only what really depends on the outer row is worth a join.
  if (exists && !on.some(isAcross)) return undefined
  if (lateralInside(moved.relations, base)) return undefined
  if (e.link.kind === 'any') {
    const link = e.link
    if (link.left.some((left) => isVolatile(level, left))) return undefined
    const columns = moved.targets.filter((target) => !target.junk).map((target) => target.expression)
    for (const [i, left] of link.left.entries()) {
      const right = mapColumn(link.right[i]!, columns)
      if (commonCollation([left, right]) === CONFLICT) return undefined
      on.push(comparison({ oid: link.operators[i]!, function: link.functions[i]! }, left, right))
    }
  }
  return {
    query: { ...query, relations: [...query.relations, ...moved.relations] },
    join: { join: anti ? 'anti' : 'semi', inner: from, on, nullAware: false },
  }
}

/** Moves conditions of inner joins to `taken`, but none from below an outer join or of a policy. */
function withoutConditions(item: FromItem, isTaken: (e: Expression) => boolean, taken: Expression[]): FromItem {
  if (item.kind === 'relation' || item.type !== 'inner' || item.security === true) return item
  const [left, right] = [withoutConditions(item.left, isTaken, taken), withoutConditions(item.right, isTaken, taken)]
  const all = conjuncts(item.on)
  taken.push(...all.filter(isTaken))
  return { ...item, left, right, on: all.some(isTaken) ? conjunction(all.filter((e) => !isTaken(e))) : item.on }
}

/** A table of fewer rows is read in no time. */
const LOOKED_UP_ROWS_MIN = 2000

/** `id IN (SELECT … LIMIT 10)`: the subquery is the same for all rows, and an index can look its values up. */
function givesKeys(level: Level, query: Query, e: Expression & { kind: 'subquery' }): boolean {
  const { link } = e
  const { applies, catalog, sizes } = level.shared
  if (
    link.kind !== 'any' ||
    relationsIn({ ...e, link: { kind: 'exists' } }).size > 0 ||
    !applies('subquery-gives-keys')
  )
    return false
  // Where an outer row has led to few rows already, asking about these takes less than making all keys.
  const isLookUp = (each: Expression): boolean =>
    each.kind === 'call' &&
    each.args.some(isOuter) &&
    each.args.some((arg) => isInner(arg) && hasIndexOn(level, query, arg))
  if (readsOutside(e.query, -1) && conjuncts(query.where).some(isLookUp)) return false
  const rowsOf = (table: Oid): number =>
    catalog.children(table).reduce((rows, child) => rows + rowsOf(child.oid), sizes.rows(table))
  const isLookedUp = (of: Query, left: Expression): boolean => {
    const column = left.kind === 'relabel' ? left.arg : left
    if (column.kind !== 'var' || column.level > 0 || column.column < 1) return false
    const relation = of.relations[column.relation]!
    if (relation.kind === 'subquery')
      return (
        query.rowLocks.length === 0 && isRepeatable(catalog, e, true) && showsKey(relation.query, column.column - 1)
      )
    return relation.kind === 'table' && hasIndexOn(level, of, column) && rowsOf(relation.oid) >= LOOKED_UP_ROWS_MIN
  }
  const showsKey = (view: Query, target: number): boolean =>
    view.limit === undefined &&
    (view.setOperation === undefined
      ? isLookedUp(view, view.targets[target]!.expression)
      : view.relations.some((branch) => branch.kind === 'subquery' && showsKey(branch.query, target)))
  return link.left.some((left) => isLookedUp(query, left))
}

/** SELECT * FROM (query), under the name that PostgreSQL gives it. */
function selectAllOf(query: Query): Query {
  const shown = query.targets.filter((target) => !target.junk)
  const columns = shown.map(({ name, expression: e }) => ({
    name,
    type: e.type,
    typmod: e.typmod,
    ...collationPart(e),
  }))
  return {
    ...EMPTY_QUERY,
    relations: [
      { kind: 'subquery', query: raiseOuter(query, 1), alias: 'ANY_subquery', aliased: true, columns, lateral: false },
    ],
    from: [{ kind: 'relation', relation: 0 }],
    targets: columns.map(({ name: _, ...typed }, i) => ({
      ...shown[i]!,
      expression: { kind: 'var', level: 0, relation: 0, column: i + 1, ...typed },
    })),
  }
}

const mapColumn = (e: Expression, columns: readonly Expression[]): Expression =>
  e.kind === 'column' ? standingFor(e, columns[e.index]!) : mapChildren(e, (child) => mapColumn(child, columns))

/** A subquery in FROM of the moved query that reads beyond its own level cannot simply be planned beside the others. */
function lateralInside(relations: readonly Relation[], base: number): boolean {
  return relations.some((relation) => {
    const reads = new Set<number>()
    if (relation.kind === 'subquery')
      collectRelations(
        { kind: 'subquery', link: { kind: 'exists' }, query: relation.query, type: OID.bool, typmod: -1 },
        reads,
      )
    else if (relation.kind === 'function') for (const source of relation.calls) collectRelations(source.call, reads)
    else if (relation.kind === 'values')
      for (const row of relation.rows) for (const e of row) collectRelations(e, reads)
    return [...reads].some((each) => each < base)
  })
}
