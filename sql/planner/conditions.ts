/** Conditions taken apart and put together, and what they read: for every stage of planning. */

import { FIRST_USER_OID } from '../catalog/builtin/bootstrap.ts'
import type { Catalog, FunctionRow, OperatorRow } from '../catalog/catalog.ts'
import { hasDomainRules } from '../catalog/types/domains.ts'
import type { Expression } from '../plan/expression.ts'
import type { FromItem } from '../plan/query.ts'
import { forEachChild, nodesOf, some } from '../plan/walk.ts'
import { OID } from '../types/oids.ts'
import type { Level } from './level.ts'

/** An entry costs more than looking at a leaf again. */
const known = new WeakMap<Expression, ReadonlySet<number>>()
const NO_RELATIONS: ReadonlySet<number> = new Set()
const ONE_RELATION: ReadonlySet<number>[] = []
/** The relations of this level that an expression reads, inside subqueries too. */
export function relationsIn(e: Expression): ReadonlySet<number> {
  if (e.kind === 'const' || e.kind === 'param') return NO_RELATIONS
  if (e.kind === 'var') return e.level === 0 ? (ONE_RELATION[e.relation] ??= new Set([e.relation])) : NO_RELATIONS
  let found = known.get(e)
  if (found === undefined) {
    const into = new Set<number>()
    collectRelations(e, into)
    known.set(e, (found = into))
  }
  return found
}
export function collectRelations(e: Expression, into: Set<number>): void {
  if (e.kind === 'var') {
    if (e.level === 0) into.add(e.relation)
    return
  }
  if (e.kind === 'current-of') into.add(e.relation)
  if (e.kind === 'subquery') relationsInQuery(e.query, into)
  forEachChild(e, (child) => collectRelations(child, into))
}
/** Vars of this level inside a subquery: those whose level equals their nesting. */
export function relationsInQuery(tree: unknown, into: Set<number>, depth = 0): void {
  if (typeof tree !== 'object' || tree === null) return
  if (Array.isArray(tree)) {
    for (const each of tree) relationsInQuery(each, into, depth)
    return
  }
  if (Object.getPrototypeOf(tree) !== Object.prototype) return
  const node = tree as { kind?: string; level?: number; relation?: number; command?: unknown; relations?: unknown }
  const here = node.command !== undefined && node.relations !== undefined ? depth + 1 : depth
  if (node.kind === 'var' && node.level === here && here > 0) into.add(node.relation!)
  for (const value of Object.values(tree)) relationsInQuery(value, into, here)
}

export const isVolatile = (level: Level, e: Expression): boolean =>
  some(e, (node) => {
    if (node.kind === 'call') return level.shared.catalog.function(node.function)?.volatility === 'v'
    return node.kind === 'subquery' || node.kind === 'subplan'
  })

/** A volatile function anywhere in it, in subqueries too. */
export function callsVolatile(level: Level, tree: unknown): boolean {
  if (typeof tree !== 'object' || tree === null) return false
  if (Array.isArray(tree)) return tree.some((each) => callsVolatile(level, each))
  if (Object.getPrototypeOf(tree) !== Object.prototype) return false
  const node = tree as Expression
  if (node.kind === 'call' && level.shared.catalog.function(node.function)?.volatility === 'v') return true
  return Object.values(tree).some((each) => callsVolatile(level, each))
}

/** What it does with this level's columns is leakproof: it may see rows that a policy hides. */
export const tellsNothing = (catalog: Catalog, e: Expression): boolean =>
  !some(e, (node) => {
    if (SILENT.has(node.kind) || relationsIn(node).size === 0) return false
    if (node.kind === 'relabel') return hasDomainRules(catalog, node.type)
    return (node.kind !== 'call' && node.kind !== 'any-array') || !isLeakproof(catalog.function(node.function))
  })
const isLeakproof = (row: FunctionRow | undefined): boolean => row?.leakproof === true
const SILENT: ReadonlySet<Expression['kind']> = new Set(['var', 'and', 'or', 'not', 'is-null', 'boolean-test'])

/** Whether it has a subquery that reads this level's rows. */
export const runsForEachRow = (e: Expression): boolean =>
  some(e, (node) => {
    const reads = new Set<number>()
    if (node.kind === 'subquery') relationsInQuery(node.query, reads)
    return reads.size > 0
  })

/** The parts of a condition that must all hold. */
export const conjuncts = (e: Expression | undefined): Expression[] =>
  e === undefined ? [] : e.kind === 'and' ? e.args.flatMap(conjuncts) : [e]

/** Those of all its joins. */
export const conditionsIn = (item: FromItem): Expression[] =>
  item.kind === 'relation' ? [] : [...conjuncts(item.on), ...conditionsIn(item.left), ...conditionsIn(item.right)]

/**
 * The conditions on a view and those inside it, each in their order. A cast outside comes after the test inside that it counts on, as
 * in PostgreSQL, which asks the cheaper one first.
 */
export function inOrderOfWork(outside: readonly Expression[], inside: readonly Expression[]): Expression[] {
  const isLater = (e: Expression): boolean => {
    const [work, reads] = [workOf(e), relationsIn(e)]
    const isBeside = (other: Expression) => [...relationsIn(other)].some((relation) => reads.has(relation))
    return work > 1 && inside.some(isBeside) && inside.every((other) => !isBeside(other) || workOf(other) <= work)
  }
  const first = inside.length === 0 ? -1 : outside.findIndex(isLater)
  return outside.toSpliced(first < 0 ? outside.length : first, 0, ...inside)
}

/** LIKE, ILIKE, ~ and ~* of texts, and their negations. */
const MATCHES: ReadonlySet<number> = new Set([850, 851, 1633, 1634, 1254, 1256, 1238, 1239])

/**
 * PostgreSQL asks the cheaper condition first, and queries count on that: `1 / b > 0 AND b <> 0`. Only those that cannot fail, and
 * matches of a constant pattern, move ahead here, so a guard that is written first holds too.
 */
export function guardsFirst(catalog: Catalog, conditions: readonly Expression[]): readonly Expression[] {
  if (conditions.length < 2) return conditions
  const isSafe = (e: Expression): boolean => cannotFail(catalog, e)
  const first = conditions.findIndex((e) => workOf(e) > 1 && !isSafe(e))
  if (first < 0) return conditions
  const rest = conditions.slice(first)
  const ahead = new Set(rest.filter((e) => workOf(e) < workOf(rest[0]!) && isSafe(e)))
  return [...conditions.slice(0, first), ...ahead, ...rest.filter((e) => !ahead.has(e))]
}

/** Whatever the columns and parameters hold. It may still tell of a row by the time that it takes, unlike `tellsNothing`. */
export const cannotFail = (catalog: Catalog, e: Expression): boolean => !some(e, (node) => !isTotal(catalog, node))

/** The same but for the values in it that read no row. */
export const takesAllRows = (catalog: Catalog, e: Expression): boolean =>
  !some(e, (node) => !isTotal(catalog, node) && relationsIn(node).size > 0)

/** `id IN (SELECT …)` and the like, whose rows are hashed once: as cheap and as safe for any row as a comparison. */
export const isHashedTest = (catalog: Catalog, e: Expression): boolean =>
  !runsForEachRow(e) &&
  !some(e, (node) =>
    node.kind === 'subquery' && node.link.kind === 'any'
      ? node.link.opName !== '=' ||
        nodesOf(node.query).some((part) => 'typmod' in part && 'kind' in part && !isTotal(catalog, part)) ||
        !node.link.functions.every((each) => takesAllValues(catalog.function(each)))
      : !isTotal(catalog, node),
  )

const PLAIN: ReadonlySet<Expression['kind']> = new Set([...SILENT, 'const', 'param', 'sql-value', 'coalesce'])
const PRINTED: ReadonlySet<number> = new Set([OID.int2, OID.int4, OID.int8, OID.uuid])

function isTotal(catalog: Catalog, e: Expression): boolean {
  if (e.kind === 'relabel') return !hasDomainRules(catalog, e.type)
  if (e.kind === 'array') return !e.nested
  if (e.kind === 'coerce-io') return e.type === OID.text && PRINTED.has(e.arg.type)
  if (e.kind === 'call' && MATCHES.has(e.function)) return e.args[1]!.kind === 'const'
  if (e.kind !== 'call' && e.kind !== 'any-array' && e.kind !== 'distinct') return PLAIN.has(e.kind)
  return takesAllValues(catalog.function(e.function))
}

const NOW = 1299
const mayFailAlone = (node: Expression) =>
  node.kind !== 'const' &&
  node.kind !== 'param' &&
  node.kind !== 'sql-value' &&
  !(node.kind === 'call' && node.function === NOW) &&
  relationsIn(node).size === 0

/** These are not called leakproof, but fail for no value. */
const TOTAL =
  /^(now|lower|upper|numeric_(eq|ne|lt|le|gt|ge)|(enum|citext)_(eq|ne)|jsonb_(object_field(_text)?|contains|exists))$/
const takesAllValues = (row: FunctionRow | undefined): boolean =>
  isLeakproof(row) || (row !== undefined && row.body === undefined && TOTAL.test(row.name))

/** The conditions that are asked even before these guards of row-level security: they cost less, and tell nothing of a row. */
export function aheadOfGuards(
  catalog: Catalog,
  conditions: readonly Expression[],
  guards: readonly Expression[],
): Expression[] {
  if (!guards.some((e) => workOf(e) >= USERS_CALL || runsForEachRow(e))) return []
  return conditions.filter((e) => workOf(e) < USERS_CALL && tellsNothing(catalog, e) && !some(e, mayFailAlone))
}

/** In calls of built-in functions. */
export function workOf(e: Expression): number {
  let work = e.kind === 'coerce-io' ? 2 : e.kind !== 'call' ? 0 : e.function < FIRST_USER_OID ? 1 : USERS_CALL
  forEachChild(e, (child) => {
    work += workOf(child)
  })
  return work
}
const USERS_CALL = 100

/** All of them: what a subquery has to find out for each row comes after what the row itself says. */
export function conjunction(args: readonly Expression[]): Expression | undefined {
  if (args.length < 2) return args[0]
  const costly = args.filter(runsSubquery)
  const ordered = costly.length === 0 ? args : [...args.filter((e) => !costly.includes(e)), ...costly]
  return { kind: 'and', args: ordered, type: OID.bool, typmod: -1 }
}

const runsSubquery = (e: Expression): boolean => some(e, (node) => node.kind === 'subplan' && node.isAskedLast === true)

const LOWERED_ALONE_MAX = 32

/** The same for rows that are read: the guards of row-level security are asked before all others, and in their order. */
export function filterOf(
  conditions: readonly Expression[],
  guards: ReadonlySet<Expression>,
  lower: (e: Expression) => Expression,
): Expression | undefined {
  // Many are lowered together: they may be one list (long-or.ts).
  const all = (args: readonly Expression[]) =>
    conjunction(
      args.length > LOWERED_ALONE_MAX
        ? conjuncts(lower({ kind: 'and', args, type: OID.bool, typmod: -1 }))
        : args.map(lower),
    )
  if (guards.size === 0) return all(conditions)
  const first = conditions.filter((e) => guards.has(e)).map(lower)
  const rest = all(conditions.filter((e) => !guards.has(e)))
  const args = [...first, ...conjuncts(rest)]
  return args.length < 2 ? args[0] : { kind: 'and', args, type: OID.bool, typmod: -1 }
}

/** An expression kept over relation 0 (in the catalog) moved to where the table stands in this query. */
export const rebase = (e: Expression, relation: number): Expression => rebaseIn(e, relation) as Expression
function rebaseIn(node: unknown, relation: number): unknown {
  if (typeof node !== 'object' || node === null) return node
  if (Array.isArray(node)) return node.map((each) => rebaseIn(each, relation))
  if (Object.getPrototypeOf(node) !== Object.prototype) return node
  const result = Object.fromEntries(Object.entries(node).map(([name, value]) => [name, rebaseIn(value, relation)]))
  if (result['kind'] === 'var' && result['relation'] === 0) result['relation'] = relation
  return result
}

/** Whether its equality is that of hashes and of the order of its types: a user's operator may mean another one. */
export const isByValue = (operator: OperatorRow | undefined): operator is OperatorRow =>
  operator !== undefined && operator.owner === undefined

/** True when the condition cannot be true if every column for which `isNull` holds is NULL. */
export function rejectsNulls(level: Level, e: Expression, isNull: (column: Var) => boolean): boolean {
  switch (e.kind) {
    case 'and':
      return e.args.some((arg) => rejectsNulls(level, arg, isNull))
    case 'or':
      return e.args.every((arg) => rejectsNulls(level, arg, isNull))
    case 'is-null':
      return e.negated && !e.argIsRow && strictIn(level, e.arg, isNull)
    case 'boolean-test':
      return e.test !== 'unknown' && !e.negated && strictIn(level, e.arg, isNull)
    // Over an empty array it is false, not NULL: that rejects the row here, but not below NOT.
    case 'any-array':
      return !e.all && level.shared.catalog.function(e.function)?.strict === true && strictIn(level, e.left, isNull)
    default:
      return strictIn(level, e, isNull)
  }
}
type Var = Extract<Expression, { kind: 'var' }>

function strictIn(level: Level, e: Expression, isNull: (column: Var) => boolean): boolean {
  switch (e.kind) {
    case 'var':
      return e.level === 0 && e.column > 0 && isNull(e)
    case 'call':
      return (
        level.shared.catalog.function(e.function)?.strict === true && e.args.some((arg) => strictIn(level, arg, isNull))
      )
    case 'relabel':
    case 'coerce-io':
    case 'not':
      return strictIn(level, e.arg, isNull)
    default:
      return false
  }
}
