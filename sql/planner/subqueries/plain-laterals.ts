/**
 * A locked row that has changed meanwhile is asked again (recheck.ts), and what a plain LATERAL subquery computes from it has to
 * follow. So in a query with row locks such subqueries become expressions and joins of the query itself:
 *
 *     q, LATERAL (SELECT q.n * 2 AS m) l                        l.m → q.n * 2
 *     q LEFT JOIN LATERAL (SELECT q.n * 2 AS m) l ON c          l.m → CASE WHEN c THEN q.n * 2 END
 *     q LEFT JOIN LATERAL (SELECT … FROM r WHERE p) l ON c      → q LEFT JOIN r ON p AND c
 *
 * As in PostgreSQL, functions in FROM and subqueries with groups, an order or a limit keep the rows that they gave.
 *
 * Without locks only the last is done, and only where p cannot go below r's groups or windows: all of those would be made for each row.
 */
import type { Expression } from '../../plan/expression.ts'
import { type Join, NOTHING } from '../../plan/joins.ts'
import type { FromItem, Query, Relation } from '../../plan/query.ts'
import { replaceVars, some } from '../../plan/walk.ts'
import { OID } from '../../types/oids.ts'
import { callsVolatile, conjunction, conjuncts, relationsIn } from '../conditions.ts'
import type { Level } from '../level.ts'
import { relationsUnder } from '../recheck.ts'
import { isRepeatable } from '../repeatable.ts'
import { tableOidOf } from '../whole-row.ts'
import { emptied, isSimple, joinAll, lowerOuter, pullUpSubqueries, rewriteQuery, wholeRowsUsed } from './pull-up.ts'
import { pushConditions } from './pushdown.ts'

/** A lateral relation in the terms of the query around it. */
interface Body {
  readonly columns: readonly Expression[]
  readonly relations: readonly Relation[]
  readonly from: readonly FromItem[]
  readonly where: Expression | undefined
}

export function pullUpLaterals(level: Level, given: Query): Query {
  if (given.relations.length === 1) return given
  const locks = given.rowLocks.length > 0
  if (!locks && (given.command !== 'select' || given.groupingSets !== undefined)) return given
  let query = given
  for (const at of given.from.flatMap(relationsUnder)) {
    if (!locks && !picksFromSummary(level, query.relations[at])) continue
    const place = placeOf(query.from, at, undefined)
    const body = place && bodyOf(level, query, at)
    if (place === undefined || body === undefined) continue
    const { join } = place
    const isPadded = join?.type === 'left' && isRelation(join.right, at)
    // What ON asks of the outer row may spare the subquery its run, or an error.
    if (!locks && (!isPadded || readsAny(join.on, (relation) => relation !== at))) continue
    query = (isPadded ? outerJoined(level, query, at, body, join) : innerJoined(query, at, body, join)) ?? query
  }
  return query
}

const EQUALS = 3

function picksFromSummary(level: Level, relation: Relation | undefined): boolean {
  if (relation?.kind !== 'subquery' || !relation.lateral) return false
  const { relations, where } = relation.query
  const [only] = relations
  if (only?.kind !== 'subquery' || relations.length > 1 || !isSummary(only.query)) return false
  if (!level.shared.applies('pull-up-subqueries') || !isRepeatable(level.shared.catalog, relation)) return false
  const picks = conjuncts(where).filter((e) => some(e, (node) => node.kind === 'var' && node.level > 0))
  const readsOnly = (e: Expression, isOuter: boolean): boolean =>
    some(e, (node) => node.kind === 'var') && !some(e, (node) => node.kind === 'var' && node.level > 0 !== isOuter)
  // Without a key to hash, the join would try every pair.
  const isKey = (e: Expression): boolean =>
    e.kind === 'call' &&
    e.operator !== undefined &&
    level.shared.catalog.btreeStrategy(e.operator)?.strategy === EQUALS &&
    [true, false].every((isOuter) => e.args.some((side) => readsOnly(side, isOuter)))
  return picks.length > 0 && picks.every(isKey) && pushConditions(level, only.query, 0, picks).query === only.query
}

const isSummary = ({ groupBy, windows, distinct }: Query): boolean =>
  groupBy.length > 0 || windows.length > 0 || distinct.kind === 'on'

const isRelation = (item: FromItem, at: number): boolean => item.kind === 'relation' && item.relation === at

/** The join that has the relation as a side, if any; undefined where an outer join further up may pad both. */
function placeOf(
  items: readonly FromItem[],
  at: number,
  join: Join | undefined,
): { join: Join | undefined } | undefined {
  for (const item of items) {
    if (isRelation(item, at)) return { join }
    if (item.kind === 'relation' || item.type === 'full') continue
    const left = item.type === 'right' ? [] : [item.left]
    const right = item.type === 'left' && !isRelation(item.right, at) ? [] : [item.right]
    const found = placeOf([...left, ...right], at, item)
    if (found !== undefined) return found
  }
  return undefined
}

function bodyOf(level: Level, query: Query, at: number): Body | undefined {
  const body = spelledOut(level, query.relations[at], query.relations.length)
  if (body === undefined || !readsBefore(body, query.relations.length) || callsVolatile(level, body)) return undefined
  if (readsBefore([body.from, body.relations], query.relations.length) || wholeRowsUsed(query).has(at)) return undefined
  return body
}

function spelledOut(level: Level, relation: Relation | undefined, base: number): Body | undefined {
  if (relation?.kind === 'values' && relation.rows.length === 1)
    return { columns: relation.rows[0]!, relations: [], from: [], where: undefined }
  if (relation?.kind !== 'subquery' || relation.query.rowLocks.length > 0) return undefined
  if (!isSimple(level, { ...relation.query, targets: [], from: [NOTHING] })) return undefined
  const { targets, relations, from, where } = lowerOuter(pullUpSubqueries(level, relation.query, true), base)
  const body = { columns: targets.map((target) => target.expression), relations, from, where }
  const [only] = relations
  if (relations.length !== 1 || only?.kind !== 'values' || only.rows.length !== 1 || where !== undefined) return body
  const columns = replaceVars(body.columns, (at, column) => (at === base ? only.rows[0]![column - 1] : undefined))
  return readsAny(columns, (at) => at === base) ? body : { columns, relations: [], from: [], where }
}

function readsAny(tree: unknown, wanted: (relation: number) => boolean): boolean {
  let found = false
  replaceVars(tree, (relation) => {
    found ||= wanted(relation)
    return undefined
  })
  return found
}
const readsBefore = (tree: unknown, base: number): boolean => readsAny(tree, (relation) => relation < base)

/** Its conditions, and those of its join, hold for the whole query. */
function innerJoined(query: Query, at: number, body: Body, join: Join | undefined): Query | undefined {
  if (join !== undefined && join.type !== 'inner') return undefined
  const own = body.from.length === 0 ? [] : [joinAll(body.from, undefined)]
  const from =
    join === undefined
      ? query.from.flatMap((item) => (isRelation(item, at) ? own : [item]))
      : replaced(
          query.from,
          join,
          joinAll(
            [join.left, join.right].flatMap((side) => (isRelation(side, at) ? own : [side])),
            undefined,
          ),
        )
  const where = conjunction([query.where, join?.on, body.where].flatMap(conjuncts))
  return substituted({ ...query, from, where }, at, body.relations, body.columns)
}

/** Its columns are NULL for a row that has no partner. */
function outerJoined(level: Level, query: Query, at: number, body: Body, join: Join): Query | undefined {
  const on = replaceVars(join.on, (relation, column) => (relation === at ? body.columns[column - 1] : undefined))
  const matches = conjunction([body.where, on].flatMap(conjuncts))
  if (body.from.length === 0) {
    if (callsVolatile(level, matches)) return undefined
    const columns = body.columns.map((column) => onlyWhen(matches, column))
    return substituted({ ...query, from: replaced(query.from, join, join.left) }, at, [], columns)
  }
  const base = query.relations.length
  const inside = relationsUnder(join.left)
  if (matches !== undefined && [...relationsIn(matches)].some((each) => each < base && !inside.includes(each)))
    return undefined
  const table = body.relations.findIndex((each, i) => each.kind === 'table' && isNeverPadded(body.from, base + i))
  const isOwn = (column: Expression): boolean => column.kind === 'var' && column.level === 0 && column.relation >= base
  if (table < 0 && (query.rowLocks.length > 0 || !body.columns.every(isOwn))) return undefined
  const isThere: Expression = {
    kind: 'is-null',
    arg: tableOidOf(base + table),
    negated: true,
    argIsRow: false,
    type: OID.bool,
    typmod: -1,
  }
  const columns = body.columns.map((column) => (isOwn(column) ? column : onlyWhen(isThere, column)))
  const from = replaced(query.from, join, { ...join, right: joinAll(body.from, undefined), on: matches })
  return substituted({ ...query, from }, at, body.relations, columns)
}

function isNeverPadded(from: readonly FromItem[], at: number): boolean {
  const place = placeOf(from, at, undefined)
  return place !== undefined && !(place.join?.type === 'left' && isRelation(place.join.right, at))
}

function onlyWhen(when: Expression | undefined, then: Expression): Expression {
  if (when === undefined) return then
  const { type, typmod } = then
  const otherwise: Expression = { kind: 'const', value: null, type, typmod }
  return { kind: 'case', arg: undefined, whens: [{ when, then }], otherwise, type, typmod }
}

function replaced(from: readonly FromItem[], join: Join, by: FromItem): FromItem[] {
  const visit = (item: FromItem): FromItem =>
    item === join ? by : item.kind === 'join' ? { ...item, left: visit(item.left), right: visit(item.right) } : item
  return from.map(visit)
}

function substituted(query: Query, at: number, added: readonly Relation[], columns: readonly Expression[]): Query {
  const relations = [...query.relations.with(at, emptied(query.relations[at]!)), ...added]
  return rewriteQuery({ ...query, relations }, (relation, column) =>
    relation === at ? columns[column - 1] : undefined,
  )
}
