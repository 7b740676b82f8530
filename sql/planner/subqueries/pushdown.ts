/**
 * Conditions on a subquery's columns, asked inside it where that gives the same rows: before DISTINCT, in every branch of a
 * UNION, before GROUP BY when they concern its keys, before windows when they concern what all of them partition by.
 *
 *     select * from (select k, sum(v) from t group by k) s where k = 5    →    … from t where k = 5 group by k
 *
 * What is not asked for goes inside as well: columns that nobody reads are not computed.
 */

import type { Catalog } from '../../catalog/catalog.ts'
import { hasByteEquality, isLooseRow } from '../../catalog/types/collations.ts'
import { asColumn, collationOf, typedLike } from '../../plan/collation.ts'
import type { Expression } from '../../plan/expression.ts'
import type { OrderKey, Query, Relation, SetOperation } from '../../plan/query.ts'
import { raiseExpression, rewrite, sameExpression, some } from '../../plan/walk.ts'
import { OID } from '../../types/oids.ts'
import {
  callsVolatile,
  cannotFail,
  conjunction,
  conjuncts,
  isVolatile,
  relationsIn,
  relationsInQuery,
  takesAllRows,
} from '../conditions.ts'
import type { Level } from '../level.ts'
import { isRepeatable } from '../repeatable.ts'

export interface Pushed {
  readonly query: Query
  /** What could not go inside. */
  readonly rest: readonly Expression[]
  /** Of these, what some branches of a UNION ALL have taken. */
  readonly partly?: readonly Expression[]
}

/** `conditions` read relation `at` (this query) and levels further out only. */
export function pushConditions(level: Level, query: Query, at: number, conditions: readonly Expression[]): Pushed {
  const isBarrier = query.isBarrier === true && query.offset?.kind === 'const' && query.offset.value === 0
  if (
    query.command !== 'select' ||
    query.limit !== undefined ||
    (query.offset !== undefined && !isBarrier) ||
    query.withTies
  ) {
    return { query, rest: conditions }
  }
  // Below row locks too: rows that the condition leaves out are not locked.
  if (!level.shared.applies('push-conditions')) return { query, rest: conditions }
  const rest: Expression[] = []
  const partly: Expression[] = []
  let current = query
  for (const e of conditions) {
    const mayEnter = !isVolatile(level, e) && !(isBarrier && mayTell(level, query, at, e))
    const next = mayEnter ? pushOne(level, current, at, raiseExpression(e, 1)) : undefined
    if (next === undefined) rest.push(e)
    const sifted = next ?? (mayEnter ? pushIntoSome(level, current, at, raiseExpression(e, 1)) : current)
    if (next === undefined && sifted !== current) partly.push(e)
    current = sifted
  }
  return { query: current, rest, partly }
}

/** Of the rows that a barrier hides: by an error or a function of its own, or of a column that the view computes. */
function mayTell({ shared }: Level, { targets, relations }: Query, at: number, e: Expression): boolean {
  const isStored = (column: number): boolean => {
    const { expression } = targets[column - 1]!
    return expression.kind === 'var' && expression.level === 0 && relations[expression.relation]!.kind === 'table'
  }
  // Also what reads no row: in `a = 5 AND b = f()`, f is called only if a hidden row has 5.
  const isSilent = (node: Expression): boolean =>
    node.kind === 'call' || node.kind === 'any-array'
      ? shared.catalog.function(node.function)?.leakproof === true
      : SILENT.has(node.kind) || (node.kind === 'relabel' && shared.catalog.baseType(node.type) === node.type)
  return some(e, (node) => !isSilent(node)) || columnsOf(raiseExpression(e, 1), at)?.every(isStored) !== true
}
const SILENT: ReadonlySet<Expression['kind']> = new Set(['var', 'const', 'param', 'and', 'or', 'not', 'is-null'])

/** Not what could fail or be noticed: it would be asked of rows that WHERE leaves out, and of groups that another part of HAVING does. */
export function havingAsWhere(level: Level, query: Query): Query {
  const { applies } = level.shared
  if (query.having === undefined || query.groupingSets !== undefined || !applies('having-before-groups')) return query
  const isEarly = (e: Expression): boolean => relationsIn(e).size > 0 && mayPrecedeGroups(level, query, e)
  const parts = conjuncts(query.having)
  // A subquery may fail where the other parts would have left it no group.
  const early = parts.every(isEarly) ? parts : parts.filter((e) => isEarly(e) && !isVolatile(level, e))
  const having = conjunction(parts.filter((e) => !early.includes(e)))
  return early.length === 0 ? query : { ...query, where: early.reduce(conjoined, query.where), having }
}

/** Of a condition on groups. What it reads outside of aggregates is a key, or decided by one: the same for all rows of a group. */
function mayPrecedeGroups({ shared: { catalog } }: Level, { relations }: Query, e: Expression): boolean {
  // A view's column may be computed.
  const isPlain = (column: Var): boolean =>
    relations[column.relation]!.kind === 'table' &&
    !isLooseRow(catalog, column) &&
    hasByteEquality(catalog, collationOf(column))
  return (
    takesAllRows(catalog, e) &&
    isRepeatable(catalog, e) &&
    !tellsEqualsApart(catalog, e) &&
    !some(e, (node) => node.kind === 'aggregate' || (node.kind === 'var' && node.level === 0 && !isPlain(node)))
  )
}

/** Read as plain text, a citext differs from others of its group. So does a text without its nondeterministic collation. */
export const tellsEqualsApart = (catalog: Catalog, e: Expression): boolean =>
  some(
    e,
    (node) =>
      node.kind === 'relabel' &&
      (catalog.typeRow(catalog.baseType(node.arg.type))?.name === 'citext' ||
        !hasByteEquality(catalog, collationOf(node.arg))),
  )

/** The same rows in an order of its targets, and then in its own; undefined: an order would choose other rows. */
export function inOrder(query: Query, keys: readonly OrderKey[]): Query | undefined {
  if (query.command !== 'select' || query.limit !== undefined || query.offset !== undefined) return undefined
  const isOwn = ({ target, descending, nullsFirst }: OrderKey, at: number): boolean => {
    const own = query.orderBy[at]
    return own?.target === target && own.descending === descending && own.nullsFirst === nullsFirst
  }
  if (query.orderBy.length > 0 && keys.every(isOwn)) return query
  if (query.distinct.kind === 'on' || query.hasSetReturning || query.windows.length > 0) return undefined
  const own = query.orderBy.filter(({ target }) => !keys.some((key) => key.target === target))
  return { ...query, orderBy: [...keys, ...own] }
}

/** With NULL for the columns that are not among `used` (from 1), and that the subquery itself does not sort or group by. */
export function withoutUnused(level: Level, query: Query, used: ReadonlySet<number>): Query {
  if (query.command !== 'select' || query.distinct.kind === 'all') return query
  if (used.has(0) || query.rowLocks.length > 0 || !level.shared.applies('drop-unused-columns')) return query
  // A column that reads an outer row is how people make a volatile query run for each row.
  if (readsOuterRow(query) && callsVolatile(level, query)) return query
  const keys = new Set([...query.groupBy, ...query.orderBy].map((key) => key.target))
  if (query.setOperation !== undefined) {
    const read = new Set([...used, ...Array.from(keys, (key) => key + 1)])
    const branches = new Set(appendedLeaves(query.setOperation))
    const relations = query.relations.map((each, at) =>
      each.kind === 'subquery' && branches.has(at) ? { ...each, query: withoutUnused(level, each.query, read) } : each,
    )
    return { ...query, relations }
  }
  for (const target of query.distinct.kind === 'on' ? query.distinct.targets : []) keys.add(target)
  const targets = query.targets.map((target, at) => {
    const { expression: e } = target
    const spreads = some(e, (node) => node.kind === 'call' && node.setReturning)
    if (used.has(at + 1) || keys.has(at) || spreads || !isRepeatable(level.shared.catalog, e)) return target
    return { ...target, expression: { kind: 'const', value: null, type: e.type, typmod: e.typmod } as const }
  })
  return { ...query, targets }
}

function readsOuterRow(query: Query): boolean {
  const relations = new Set<number>()
  relationsInQuery(query, relations)
  return relations.size > 0
}

/** Those below UNION ALL alone: the other operations compare whole rows. */
function appendedLeaves(tree: SetOperation): number[] {
  if (tree.kind === 'leaf') return [tree.relation]
  return tree.kind === 'union' && tree.all ? [...appendedLeaves(tree.left), ...appendedLeaves(tree.right)] : []
}

/** `e` already counts levels as inside the subquery: its columns are vars of level 1, relation `at`. */
function pushOne(level: Level, query: Query, at: number, e: Expression): Query | undefined {
  if (query.setOperation !== undefined) return pushIntoBranches(level, query, query.setOperation, at, e)
  const columns = columnsOf(e, at)
  if (columns === undefined) return undefined
  const targets = query.targets.filter((target) => !target.junk)
  const used = columns.map((column) => targets[column - 1]?.expression)
  if (used.some((each) => each === undefined || each.kind === 'subquery' || isVolatile(level, each) || hasSet(each)))
    return undefined
  const all = used as Expression[]
  const inside = overTargets(query, at, e)
  const isHarmless = cannotFail(level.shared.catalog, inside)
  const among = (keys: readonly Expression[]): boolean =>
    all.every((each) => keys.some((key) => sameExpression(key, each)) || (each.kind === 'const' && isHarmless))
  if (query.distinct.kind === 'on' && !among(query.distinct.targets.map((target) => query.targets[target]!.expression)))
    return undefined
  if (query.hasSetReturning && query.distinct.kind !== 'none') return undefined
  if (query.windows.some((window) => !among(window.partitionBy))) return undefined
  const grouped = query.hasAggregates || query.groupBy.length > 0 || query.groupingSets !== undefined
  if (grouped) {
    if (query.groupingSets !== undefined || query.groupBy.length === 0) return undefined
    const keys = query.groupBy.map((key) => query.targets[key.target]!.expression)
    if (!among(keys) && (relationsIn(inside).size === 0 || !mayPrecedeGroups(level, query, inside))) return undefined
  }
  return { ...query, where: conjoined(query.where, inside) }
}

const overTargets = ({ targets }: Query, at: number, e: Expression): Expression =>
  replaceColumns(e, at, (column) => targets[column - 1]!.expression, 0) as Expression

const conjoined = (x: Expression | undefined, y: Expression): Expression =>
  x === undefined ? y : { kind: 'and', args: [x, y], type: OID.bool, typmod: -1 }

const hasSet = (e: Expression | undefined): boolean =>
  e !== undefined && some(e, (node) => node.kind === 'window' || (node.kind === 'call' && node.setReturning))

/** Every branch of a UNION or INTERSECT gets the condition, or none does. */
function pushIntoBranches(
  level: Level,
  query: Query,
  tree: SetOperation,
  at: number,
  e: Expression,
): Query | undefined {
  const leaves: number[] = []
  const columns = columnsOf(e, at)
  if (columns === undefined || !leavesOf(tree, columns, leaves)) return undefined
  const relations: Relation[] = [...query.relations]
  for (const leaf of leaves) {
    const relation = relations[leaf]!
    if (relation.kind !== 'subquery') return undefined
    const inner = relation.query
    if (!takesConditions(query, inner, columns)) return undefined
    // The leaf stands a level below the operation.
    const next = pushOne(level, inner, at, raiseOthers(e, at))
    if (next === undefined) return undefined
    relations[leaf] = { ...relation, query: next }
  }
  return { ...query, relations }
}

const takesConditions = (query: Query, branch: Query, columns: readonly number[]): boolean =>
  branch.limit === undefined &&
  branch.offset === undefined &&
  branch.rowLocks.length === 0 &&
  columns.every(
    (column) =>
      collationOf(branch.targets[column - 1]!.expression) === collationOf(query.targets[column - 1]!.expression),
  )

/** Into those branches of a UNION ALL where it cannot fail or be noticed, with their columns converted. It is still to be asked above. */
function pushIntoSome(level: Level, query: Query, at: number, given: Expression): Query {
  const { catalog } = level.shared
  const columns = columnsOf(given, at)
  if (query.setOperation === undefined || columns === undefined) return query
  const relations = [...query.relations]
  const converted = (e: Expression, casts: readonly Expression[] | undefined): Expression => {
    const below = (node: Expression): Expression =>
      node.kind === 'column'
        ? { kind: 'var', level: 1, relation: at, column: node.index + 1, ...typedLike(node) }
        : node
    return replaceColumns(e, at, (column) => casts && rewrite(casts[column - 1]!, below), 0) as Expression
  }
  const visit = (tree: SetOperation, e: Expression): void => {
    if (tree.kind !== 'leaf') {
      if (tree.kind !== 'union' || !tree.all) return
      visit(tree.left, converted(e, tree.leftCasts))
      visit(tree.right, converted(e, tree.rightCasts))
      return
    }
    const branch = relations[tree.relation]!
    if (branch.kind !== 'subquery' || branch.query.setOperation !== undefined) return
    if (!takesConditions(query, branch.query, columns) || !isRepeatable(catalog, branch.query)) return
    const inside = overTargets(branch.query, at, e)
    const isOfTables = [...relationsIn(inside)].every((each) => branch.query.relations[each]!.kind === 'table')
    const isSafe = isOfTables && (relationsIn(inside).size > 0 ? takesAllRows : cannotFail)(catalog, inside)
    const next = isSafe && !tellsEqualsApart(catalog, inside) ? pushOne(level, branch.query, at, e) : undefined
    if (next !== undefined) relations[tree.relation] = { ...branch, query: next }
  }
  visit(query.setOperation, raiseOthers(given, at))
  return relations.every((each, i) => each === query.relations[i]) ? query : { ...query, relations }
}

/** False when the values of these columns change on their way up, or rows are told apart by more than their columns. */
function leavesOf(tree: SetOperation, columns: readonly number[], into: number[]): boolean {
  if (tree.kind === 'leaf') {
    into.push(tree.relation)
    return true
  }
  const changes = (casts: readonly Expression[] | undefined): boolean =>
    casts !== undefined && columns.some((column) => casts[column - 1]!.kind !== 'column')
  if (tree.kind === 'except' || changes(tree.leftCasts) || changes(tree.rightCasts)) return false
  return leavesOf(tree.left, columns, into) && leavesOf(tree.right, columns, into)
}

/** The subquery's columns in `e`, positions from 1; undefined for whole-row references. */
function columnsOf(e: Expression, at: number): number[] | undefined {
  const found = new Set<number>()
  let whole = false
  replaceColumns(
    e,
    at,
    (column) => {
      if (column <= 0) whole = true
      found.add(column)
      return undefined
    },
    0,
  )
  return whole ? undefined : [...found]
}

type Var = Extract<Expression, { kind: 'var' }>
const isColumn = (node: { kind?: unknown }, at: number, depth: number): node is Var =>
  node.kind === 'var' && (node as Var).level === depth + 1 && (node as Var).relation === at

function replaceColumns(
  tree: unknown,
  at: number,
  f: (column: number) => Expression | undefined,
  depth: number,
): unknown {
  if (typeof tree !== 'object' || tree === null) return tree
  if (Array.isArray(tree)) return tree.map((each) => replaceColumns(each, at, f, depth))
  if (Object.getPrototypeOf(tree) !== Object.prototype) return tree
  const node = tree as { kind?: unknown; command?: unknown; relations?: unknown }
  if (isColumn(node, at, depth)) {
    const found = f(node.column)
    return found === undefined ? node : raiseExpression(asColumn(found), depth)
  }
  const here = node.command !== undefined && node.relations !== undefined ? depth + 1 : depth
  return Object.fromEntries(Object.entries(tree).map(([name, value]) => [name, replaceColumns(value, at, f, here)]))
}

/** One level deeper, but for the columns themselves, which stay where pushOne looks for them. */
function raiseOthers(e: Expression, at: number): Expression {
  const marked = replaceMarked(e, at, 0)
  return marked as Expression
}
function replaceMarked(tree: unknown, at: number, depth: number): unknown {
  if (typeof tree !== 'object' || tree === null) return tree
  if (Array.isArray(tree)) return tree.map((each) => replaceMarked(each, at, depth))
  if (Object.getPrototypeOf(tree) !== Object.prototype) return tree
  const node = tree as { kind?: unknown; command?: unknown; relations?: unknown; level?: unknown }
  if (isColumn(node, at, depth)) return node
  const here = node.command !== undefined && node.relations !== undefined ? depth + 1 : depth
  const result = Object.fromEntries(Object.entries(tree).map(([name, value]) => [name, replaceMarked(value, at, here)]))
  const leveled = node.kind === 'var' || node.kind === 'aggregate' || node.kind === 'grouping'
  if (leveled && typeof node.level === 'number' && node.level > depth) result['level'] = node.level + 1
  return result
}
