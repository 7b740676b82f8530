/**
 * Reading a table with all that inherit from it, its partitions among them: an Append of the ways to read each. Conditions
 * are asked in each table, under its own attribute numbers; its rows come with the named table's columns.
 *
 * Where the tables can give a wanted order, ranges of the key are read one after the other, and anything else is merged.
 * So are the nearest rows of each, where some have a vector index.
 */

import type { Oid } from '../../../storage/keys/brand.ts'
import { invariant } from '../../../storage/keys/invariant.ts'
import type { RelationRow } from '../../catalog/catalog.ts'
import { columnInfo } from '../../catalog/descriptors/stored-query.ts'
import { hasFamily, type Member, membersOf } from '../../catalog/partitions/partitions.ts'
import type { Expression } from '../../plan/expression.ts'
import type { Plan } from '../../plan/plan.ts'
import type { Relation } from '../../plan/query.ts'
import { replaceVars, some } from '../../plan/walk.ts'
import { OID } from '../../types/oids.ts'
import { callsVolatile, isVolatile, relationsIn } from '../conditions.ts'
import { COST } from '../estimate.ts'
import { cheapest, isNearest } from '../join/join-pair.ts'
import { isKey } from '../join/partition-wise.ts'
import { layoutOf, ROW_KEY } from '../layout.ts'
import { costOf, type Order, type Path, pathOf, rowsOf, satisfies, type WantedOrder } from '../path.ts'
import { cheapestFor, sortKeys, sortPath, withTiesSorted } from '../select/order.ts'
import { keptByConstants, partitionTests, pruningOf } from './prune.ts'
import { entriesOf, type ScanRequest, tablePaths } from './scan.ts'
import { vectorPaths } from './vector.ts'

type About = Pick<Extract<Plan, { kind: 'append' }>, 'family' | 'pruning'>
type Table = Extract<Relation, { kind: 'table' }>

interface MemberPaths {
  readonly exact: readonly Path[]
  /** Through vector indexes, in the order of the first wanted key. */
  readonly searches: readonly Path[]
}

/** undefined: the relation is read by itself. */
export function familyPaths(r: ScanRequest): Path[] | undefined {
  const relation = r.relations[r.relation] as Table
  const { catalog } = r.level.shared
  const row = catalog.relation(relation.oid)
  if (row === undefined || row.virtual === true || !hasFamily(catalog, row)) return undefined
  if (relation.only && row.partitioning === undefined) return undefined
  r.level.shared.reads.add(row.oid)
  const tests = row.partitioning === undefined ? [] : partitionTests(r, row)
  const kept = tests.length === 0 ? undefined : keptByConstants(r, row, tests)
  const all = relation.only
    ? []
    : membersOf(catalog, row, relation.partition === undefined ? row : catalog.relation(relation.partition)!)
  const members = all.filter(
    ({ table }) =>
      kept?.has(table.oid) !== false &&
      (table.session === undefined ||
        table.session === row.session ||
        table.namespace === r.level.shared.tempNamespace),
  )
  const wanted = [...r.wanted].filter((column) => column !== ROW_KEY).sort((x, y) => x - y)
  const entries = entriesOf(relation, r.relation, wanted, r.wanted.has(ROW_KEY))
  const inside = new Set([r.relation])
  if (members.length === 0) {
    const nothing: Expression = { kind: 'const', value: false, type: OID.bool, typmod: -1 }
    const targets = entries.map((e): Expression => ({ kind: 'const', value: null, type: e.type, typmod: e.typmod }))
    return [pathOf({ kind: 'result', targets, filter: nothing }, entries, 0, 0, 0, inside)]
  }
  const order = ownOrder(r)
  const nearest = searchOrder(r)
  const found = members.map((member, i) => {
    const alias = members.length === 1 ? relation.alias : `${relation.alias}_${i + 1}`
    return memberPaths({ ...r, order }, relation, row, member, alias, entries, nearest)
  })
  if (found.length === 1) return [...found[0]!.exact, ...found[0]!.searches]
  const oids = members.map(({ table }) => table.oid)
  const family = { alias: relation.alias, columns: wanted.map((column) => relation.columns[column - 1]?.name ?? '') }
  const about = (read: readonly Oid[]): About => {
    const pruning = pruningOf(row, read, tests)
    return { family, ...(pruning === undefined ? {} : { pruning }) }
  }
  const ways = found.map(({ exact }) => exact)
  const offered = [appendPath(ways.map(cheapest), about(oids))]
  if (nearest !== undefined && found.some(({ searches }) => searches.length > 0))
    offered.push(...mergedSearches(r, found, about(oids), nearest))
  if (order === undefined) return offered
  const inOrder = (path: Path): Path =>
    order.rows === undefined || satisfies(path.order, order.order)
      ? path
      : (withTiesSorted(r.level, path, order.order) ?? path)
  const ordered = ways.map((paths) => paths.map(inOrder))
  if (!ordered.flat().some((path) => satisfies(path.order, order.order))) return offered
  const inputs = ordered.map((paths) =>
    sortPath(
      r.level,
      cheapestFor(r.level, paths, order.order, order.rows),
      order.order,
      undefined,
      undefined,
      order.rows !== undefined,
    ),
  )
  const first = order.order[0]!
  if (!areInKeyOrder(r, row, members, first.expression))
    return [...offered, mergedPath(r, inputs, about(oids), order.order)]
  const directed = <T>(list: readonly T[]): readonly T[] => (first.descending ? list.toReversed() : list)
  return [...offered, { ...appendPath(directed(inputs), about(directed(oids))), order: order.order }]
}

/** The wanted order, when it can be computed from this relation's columns. */
function ownOrder({ order, level, relation }: ScanRequest): WantedOrder | undefined {
  const isForeign = (e: Expression): boolean =>
    e.kind === 'subquery' || (e.kind === 'var' && e.level === 0 && (e.relation !== relation || e.column === 0))
  const isOwn = ({ expression }: Order): boolean => !some(expression, isForeign) && !isVolatile(level, expression)
  return order !== undefined && order.order.length > 0 && order.order.every(isOwn) ? order : undefined
}

/** The wanted order, when it has a limit and the members' rows can be merged by its first key. */
function searchOrder({ order, level, relation }: ScanRequest): WantedOrder | undefined {
  const first = order?.order[0]?.expression
  if (first === undefined || order?.limit === undefined || callsVolatile(level, first)) return undefined
  const isOwn = [...relationsIn(first)].every((each) => each === relation)
  return isOwn && !some(first, (e) => e.kind === 'var' && e.level === 0 && e.column === 0) ? order : undefined
}

/** Each member is searched or sorted, whichever is cheaper. None where all are sorted: one sort above them does that better. */
function mergedSearches(r: ScanRequest, members: readonly MemberPaths[], about: About, wanted: WantedOrder): Path[] {
  const order = wanted.order.slice(0, 1)
  const best = members.map(({ exact, searches }) => cheapestFor(r.level, [...exact, ...searches], order, wanted.rows))
  if (!best.some(isNearest)) return []
  const inputs = best.map((path) => sortPath(r.level, path, order, undefined, undefined))
  return [mergedPath(r, inputs, about, order)]
}

/** Whether each member's values of the expression lie below those of the next. */
function areInKeyOrder(r: ScanRequest, table: RelationRow, members: readonly Member[], e: Expression): boolean {
  const keys = table.partitioning?.keys ?? []
  const isInterval = ({ bound }: RelationRow): boolean =>
    bound?.kind === 'range' || (bound?.kind === 'list' && bound.values.length === 1 && bound.values[0] !== null)
  return (
    keys.length === 1 &&
    e.type === keys[0]!.type &&
    isKey(e, r.relation, keys[0]!) &&
    members.every((member) => member.table.parents?.[0] === table.oid && isInterval(member.table))
  )
}

const sum = (paths: readonly Path[], of: (path: Path) => number): number =>
  paths.reduce((total, path) => total + of(path), 0)
const startupOf = (path: Path): number => path.plan.estimate.startupCost

const appendNode = (inputs: readonly Path[], about: About) =>
  ({ kind: 'append', inputs: inputs.map(({ plan }) => plan), ...about }) as const

/** Paths with the same columns, one after the other. */
function appendPath(inputs: readonly Path[], about: About = {}): Path {
  const first = inputs[0]!
  return pathOf(
    appendNode(inputs, about),
    first.layout.entries,
    sum(inputs, rowsOf),
    startupOf(first),
    sum(inputs, costOf),
    first.relations,
  )
}

/** The same of paths whose columns differ: the result has those that all have. */
export function unitedPath(inputs: readonly Path[]): Path {
  const entries = inputs[0]!.layout.entries.filter((e) => inputs.every((path) => path.layout.find(e) >= 0))
  return appendPath(
    inputs.map((path) =>
      arranged(
        path,
        entries,
        entries.map((e) => path.layout.find(e)),
      ),
    ),
  )
}

function mergedPath(r: ScanRequest, inputs: readonly Path[], about: About, order: readonly Order[]): Path {
  const first = inputs[0]!
  const rows = sum(inputs, rowsOf)
  const cost = sum(inputs, costOf) + rows * 2 * COST.operator * Math.log2(inputs.length)
  const node = { ...appendNode(inputs, about), keys: sortKeys(r.level, first, order) }
  return pathOf(node, first.layout.entries, rows, sum(inputs, startupOf), cost, first.relations, order)
}

function memberPaths(
  r: ScanRequest,
  relation: Table,
  parent: RelationRow,
  { table, columns }: Member,
  alias: string,
  entries: readonly Expression[],
  nearest: WantedOrder | undefined,
): MemberPaths {
  const at = r.relation
  const own: Relation = {
    ...relation,
    oid: table.oid,
    only: true,
    alias,
    columns: table.columns.map((column) => columnInfo(column)),
  }
  const isSame = table === parent || columns.every((number, i) => number === i || number === 0)
  const number = (column: number): number => (column > 0 ? columns[column]! : column)
  const moved = <T>(tree: T): T =>
    isSame
      ? tree
      : replaceVars(tree, (relationAt, column, original) =>
          relationAt === at && column > 0 ? { ...original, column: number(column) } : undefined,
        )
  const movedOrder = (wanted: WantedOrder | undefined): WantedOrder | undefined =>
    wanted && { ...wanted, order: wanted.order.map((key) => ({ ...key, expression: moved(key.expression) })) }
  const numbers = new Set([...r.wanted].map(number))
  const conditions = r.conditions.map(moved)
  const request: ScanRequest = {
    ...r,
    relations: r.relations.with(at, own),
    wanted: numbers,
    beside: () => numbers,
    conditions,
    guards: new Set(conditions.filter((_, i) => r.guards.has(r.conditions[i]!))),
    order: movedOrder(r.order),
  }
  const asParent = (path: Path, order: readonly Order[]): Path => {
    const places = entries.map((e) => {
      invariant(e.kind === 'var', 'a scan gives columns')
      return path.layout.find({ ...e, column: number(e.column) })
    })
    return { ...arranged(path, entries, places), order }
  }
  /** As far as it is by the parent's plain columns. */
  const inParent = ([key, ...rest]: readonly Order[]): Order[] => {
    const e = key?.expression
    const column =
      e?.kind === 'var' && e.level === 0 && e.relation === at && e.column > 0 ? columns.indexOf(e.column) : -1
    return e?.kind === 'var' && column > 0 ? [{ ...key!, expression: { ...e, column } }, ...inParent(rest)] : []
  }
  const exact = tablePaths(request)
  const searches = vectorPaths({ ...request, order: movedOrder(nearest) }, exact.slice(1), true)
  return {
    exact: exact.map((path) => {
      const isOrdered = request.order !== undefined && satisfies(path.order, request.order.order)
      return asParent(path, isOrdered ? r.order!.order : isSame ? path.order : inParent(path.order))
    }),
    searches: searches.map((path) => asParent(path, nearest!.order.slice(0, 1))),
  }
}

/** The path with the columns at `places`, which are called `entries` from then on. */
function arranged(path: Path, entries: readonly Expression[], places: readonly number[]): Path {
  if (places.every((place, i) => place === i) && places.length === path.layout.entries.length)
    return { ...path, layout: layoutOf(entries) }
  const targets = entries.map(
    (e, i): Expression => ({ kind: 'column', index: places[i]!, type: e.type, typmod: e.typmod }),
  )
  const { plan, relations } = path
  const { startupCost } = plan.estimate
  return pathOf({ kind: 'project', input: plan, targets }, entries, rowsOf(path), startupCost, costOf(path), relations)
}
