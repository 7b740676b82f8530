/**
 * The planner's rule `inline-functions`: calls of functions in SQL give way to what they stand for (binder/rewrite/written-out.ts), so
 * that conditions in them, and on their rows, reach indexes. It is done before the planner begins, since bodies have to be bound.
 *
 * A call stays where the plan would then hold for some roles only, where an argument would be computed more or less often and that
 * could be noticed, and where an index or a partition key has the function.
 */
import type { Oid } from '../../storage/keys/brand.ts'
import { type BindContext, outputColumns, type Reader, secured } from '../binder/binder.ts'
import {
  type BodyBinder,
  expressionOf,
  mayBeWrittenOut,
  queryOf,
  unlessMistaken,
  withArguments,
} from '../binder/rewrite/written-out.ts'
import { FIRST_USER_OID } from '../catalog/builtin/bootstrap.ts'
import type { Catalog, FunctionRow } from '../catalog/catalog.ts'
import { aclAllows } from '../catalog/privileges/acl.ts'
import { collationOf, collationOfColumn } from '../plan/collation.ts'
import type { Call, Expression } from '../plan/expression.ts'
import type { Query, Relation } from '../plan/query.ts'
import { unlessNull } from '../plan/unless-null.ts'
import { mapTree, nodesOf, some, type TreeNode } from '../plan/walk.ts'
import { wholeRowsUsed } from '../planner/subqueries/pull-up.ts'

/** Of functions in one another. */
const DEPTH_MAX = 6
/** Of an argument that is computed several times, and of a body. */
const REPEATED_NODES_MAX = 10
const NODES_MAX = 2000
const NONE: ReadonlySet<Oid> = new Set()

/** The same object where no call goes. What the bodies name, and the privileges that they want, are noted in `b`. */
export const withFunctionsInlined = (binder: BodyBinder, b: BindContext, query: Query, reader: Reader): Query =>
  new Inlining({ binder, b, reader }, query, []).result()

interface Statement {
  readonly binder: BodyBinder
  readonly b: BindContext
  readonly reader: Reader
}

/** Of one tree, the statement's or a body. Equal calls in it stay equal, as GROUP BY needs them. */
class Inlining<T> {
  readonly #of: Statement
  readonly #catalog: Catalog
  readonly #tree: T
  /** The functions whose bodies it is a part of. */
  readonly #within: readonly Oid[]
  /** The functions whose values stay calls. */
  readonly #kept: ReadonlySet<Oid>
  /** By function and types. */
  readonly #bodies = new Map<string, Expression | undefined>()

  constructor(of: Statement, tree: T, within: readonly Oid[], keptAround: ReadonlySet<Oid> = NONE) {
    this.#of = of
    this.#catalog = of.binder.catalog
    this.#tree = tree
    this.#within = within
    this.#kept = new Set([...keptAround, ...functionsToKeep(this.#catalog, tree)])
  }

  result(): T {
    if (this.#within.length === DEPTH_MAX) return this.#tree
    return mapTree(this.#tree, (node) => {
      if ('command' in node) return this.#withTables(withColumnsForFields(node))
      return (node.kind === 'call' && this.#expression(node)) || node
    })
  }

  #inside<U>(row: FunctionRow, body: U): U {
    return new Inlining(this.#of, body, [...this.#within, row.oid], this.#kept).result()
  }

  #expression(call: Call): Expression | undefined {
    const row = this.#kept.has(call.function) ? undefined : this.#candidate(call)
    if (row === undefined) return undefined
    const name = [row.oid, call.type, ...call.args.map(({ type }) => type)].join()
    if (!this.#bodies.has(name)) this.#bodies.set(name, this.#body(row, call))
    const body = this.#bodies.get(name)
    if (body === undefined) return undefined
    const nodes = nodesOf(body)
    const isRepeated = (i: number) => nodes.filter((node) => node.kind === 'param' && node.index === i + 1).length > 1
    if (call.args.some((arg, i) => isRepeated(i) && !this.#isCheap(arg))) return undefined
    const written = withArguments(body, call.args)
    return row.strict && this.#needsNullTest(body, call.args) ? unlessNull(call.args, written) : written
  }

  /**
   * `1 / $1 + $2` may fail before it meets the NULL. PostgreSQL knows parameters when it plans, and computes nothing then.
   * Beside a column the test would keep indexes away; an enclosing body's parameters may become columns.
   */
  #needsNullTest(body: Expression, args: readonly Expression[]): boolean {
    const kinds = nodesOf(args).map(({ kind }) => kind)
    if (this.#within.length > 0 || !kinds.includes('param') || kinds.includes('var')) return false
    const readsOnlySome = (e: Expression): boolean => {
      const { size } = new Set(nodesOf(e).flatMap((node) => (node.kind === 'param' ? node.index : [])))
      return e.kind !== 'param' && size > 0 && size < args.length
    }
    return args.every((arg) => this.#isCheap(arg)) && some(body, readsOnlySome)
  }

  #body(row: FunctionRow, call: Call): Expression | undefined {
    const { binder, b } = this.#of
    let inner: BindContext | undefined
    const contextFor: BodyBinder['contextFor'] = (...args) => (inner = binder.contextFor(...args))
    const found = unlessMistaken(() => expressionOf({ ...binder, contextFor }, row, call))
    if (row.volatility !== 'v') for (const each of inner?.relationsUsed ?? []) (b.readByCalls ??= new Set()).add(each)
    if (found === undefined) return undefined
    const body = this.#inside(row, found.body)
    // What is declared immutable is computed while planning, whatever it calls.
    if (this.#calls(body, ({ volatility }) => volatility === 'v' || (volatility === 's' && row.volatility === 'i')))
      return undefined
    if (body.type !== call.type || collationOf(body) !== undefined || nodesOf(body).length > NODES_MAX) return undefined
    // A domain may refuse the NULL for which a strict function is not run at all.
    if (row.strict && some(body, (e) => e.kind === 'relabel' && this.#catalog.typeRow(e.type)?.kind === 'd'))
      return undefined
    this.#note(found.b, undefined)
    return body
  }

  #withTables(query: Query): Query {
    if (!query.relations.some(({ kind }) => kind === 'function')) return query
    const whole = wholeRowsUsed(query)
    const relations = query.relations.map((each, at) => (whole.has(at) ? each : (this.#table(each) ?? each)))
    return relations.some((each, at) => each !== query.relations[at]) ? { ...query, relations } : query
  }

  #table(relation: Relation): Relation | undefined {
    if (relation.kind !== 'function' || relation.ordinality || relation.calls.length !== 1) return undefined
    const { call } = relation.calls[0]!
    if (call.kind !== 'call' || !call.args.every((arg) => this.#isCheap(arg))) return undefined
    const row = this.#candidate(call)
    const found = row && unlessMistaken(() => queryOf(this.#of.binder, row, call, relation.columns))
    if (row === undefined || found === undefined || !givesColumnsOf(found.body, relation)) return undefined
    // Under grouping sets, two parameters with one argument would be NULL together.
    const isApart = (node: TreeNode) => 'command' in node && (node.modify ?? node.rowLocks[0] ?? node.groupingSets)
    if (nodesOf(found.body).some(isApart) || this.#calls(found.body, ({ volatility }) => volatility === 'v'))
      return undefined
    const body = this.#inside(row, secured(found.b, found.body, this.#of.reader))
    if (nodesOf(body).length > NODES_MAX) return undefined
    this.#note(found.b, found.body)
    const { alias, aliased, columns } = relation
    const lateral = nodesOf(call.args).some((node) => node.kind === 'var' && node.level === 0)
    return { kind: 'subquery', query: withArguments(body, call.args), alias, aliased, columns, lateral }
  }

  #candidate(call: Call): FunctionRow | undefined {
    const row = this.#catalog.function(call.function)
    if (row === undefined || !mayBeWrittenOut(row) || call.operator !== undefined) return undefined
    if (this.#within.includes(row.oid)) return undefined
    // All roles share the plan.
    if (row.acl !== undefined && !aclAllows(row.acl, NONE, 'X')) return undefined
    return call.args.every((arg) => this.#isMovable(arg)) ? row : undefined
  }

  /** It means the same anywhere in a body, and nobody notices whether it is computed. */
  #isMovable(arg: Expression): boolean {
    const isBound = nodesOf(arg).some(
      (node) => node.kind === 'case-test' || (node.kind === 'call' && node.setReturning),
    )
    return !isBound && collationOf(arg) === undefined && !this.#calls(arg, ({ volatility }) => volatility === 'v')
  }

  #isCheap(arg: Expression): boolean {
    const nodes = nodesOf(arg)
    if (nodes.length > REPEATED_NODES_MAX || nodes.some((node) => 'command' in node)) return false
    return !this.#calls(arg, (row) => row.oid >= FIRST_USER_OID && row.body !== undefined)
  }

  #calls(tree: unknown, test: (row: FunctionRow) => boolean): boolean {
    return nodesOf(tree).some((node) => {
      const row = 'function' in node ? this.#catalog.function(node.function) : undefined
      return row !== undefined && test(row)
    })
  }

  /** Privileges on a body's tables are asked of whoever runs the statement, by the columns that `query` names. */
  #note(inner: BindContext, query: Query | undefined): void {
    const { b } = this.#of
    b.dependsOnSettings ||= inner.dependsOnSettings
    for (const relation of inner.relationsUsed) b.relationsUsed.add(relation)
    for (const [relation, letters] of inner.accesses) {
      if (letters === 'U') b.accesses.set(relation, letters)
      else if (query !== undefined)
        b.viewAccesses.push({ role: undefined, author: inner.routine?.author, relation, letters, query })
    }
    b.viewAccesses.push(...inner.viewAccesses)
  }
}

/**
 * Those of the indexes and partition keys of the tree's tables, which are found by their calls. And all of a query with grouping
 * sets: two keys that became equal would be NULL together.
 */
function functionsToKeep(catalog: Catalog, tree: unknown): Oid[] {
  const nodes = nodesOf(tree)
  const tables = new Set(nodes.flatMap((node) => (node.kind === 'table' && catalog.relation(node.oid)) || []))
  for (const table of tables) for (const child of catalog.children(table.oid)) tables.add(child)
  const keys = [...tables].map(({ indexes, partitioning }) => [
    partitioning,
    indexes.map((index) => catalog.relation(index)?.index),
  ])
  const grouped = nodes.filter((node) => 'command' in node && node.groupingSets !== undefined)
  return nodesOf([keys, grouped]).flatMap((node) => (node.kind === 'call' ? node.function : []))
}

/** `is_open(o)` has become `(o).status = …`: in a condition that is the table's column, which an index may have. */
function withColumnsForFields(query: Query): Query {
  const conditions = [query.where, query.from] as const
  const read = mapTree(conditions, (node, depth) => {
    if (node.kind !== 'field' || node.arg.kind !== 'var' || node.arg.column !== 0 || node.arg.level !== depth)
      return node
    const { kind, columns } = query.relations[node.arg.relation]!
    const live = kind === 'table' ? columns.flatMap(({ type }, at) => (type === 0 ? [] : at + 1)) : []
    const column = live[node.index]
    if (column === undefined) return node
    return { ...node.arg, column, type: node.type, typmod: node.typmod, ...collationOfColumn(node) }
  })
  return read === conditions ? query : { ...query, where: read[0], from: read[1] }
}

function givesColumnsOf(query: Query, { columns }: Relation): boolean {
  const given = outputColumns(query)
  const isAlike = ({ type, collation }: (typeof given)[number], i: number) =>
    type === columns[i]!.type && collation === columns[i]!.collation
  return given.length === columns.length && given.every(isAlike)
}
