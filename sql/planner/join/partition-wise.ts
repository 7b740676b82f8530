/**
 * Joining and grouping one partition at a time (enable_partitionwise_join, enable_partitionwise_aggregate). Tables that have the
 * same bounds and are joined by their keys have no matches across partitions, and groups that include the key do not span them:
 *
 *     a ⋈ b   =   a1 ⋈ b1,  a2 ⋈ b2,  …          hash tables are as large as one partition
 */

import type { Catalog, PartitionBound, PartitionKey } from '../../catalog/catalog.ts'
import { keepsEqualsTogether } from '../../catalog/partitions/partition-hash.ts'
import { compareEnds, type Partitions, partitionsOf } from '../../catalog/partitions/partitions.ts'
import { collationOf, DEFAULT_COLLATION } from '../../plan/collation.ts'
import type { Expression } from '../../plan/expression.ts'
import type { FromItem, Query } from '../../plan/query.ts'
import { sameExpression, stripRelabel } from '../../plan/walk.ts'
import { OID } from '../../types/oids.ts'
import { conjuncts, rebase } from '../conditions.ts'
import type { Level } from '../level.ts'

interface Table {
  readonly relation: number
  readonly partitions: Partitions
  /** An outer join may fill its columns with NULL. */
  readonly isNullable: boolean
}

export interface Split {
  /** The query once for each partition. */
  readonly queries: readonly Query[]
  /** Each of them is to be grouped by itself. */
  readonly groupsApart: boolean
}

/** Undefined unless everything in FROM is partitioned alike and joined by the keys. `conditions`: those of WHERE. */
export function splitByPartition(
  { shared }: Level,
  query: Query,
  conditions: readonly Expression[],
): Split | undefined {
  const { catalog } = shared
  if (query.command !== 'select' || query.rowLocks.length > 0) return undefined
  const tables = joinedTables(catalog, query, query.from, conditions)
  if (tables === undefined || tables[0]!.partitions.all.length < 2) return undefined
  const keys = query.groupBy.map((key) => query.targets[key.target]!.expression)
  const holdsGroups = (table: Table): boolean =>
    !table.isNullable &&
    table.partitions.partitioning.keys.every((key) => keys.some((e) => isKey(e, table.relation, key)))
  const groupsApart =
    shared.enabled('enable_partitionwise_aggregate') && query.groupingSets === undefined && tables.some(holdsGroups)
  if (tables.length > 1 ? !shared.enabled('enable_partitionwise_join') : !groupsApart) return undefined
  if (!tables.every(({ partitions }) => keepsEqualsTogether(catalog, partitions.partitioning))) return undefined
  if (!tables.every((table) => haveSameBounds(table.partitions, tables[0]!.partitions))) return undefined
  const queries = tables[0]!.partitions.all.map((_, i) => ({
    ...query,
    relations: query.relations.map((relation, at) => {
      const table = tables.find((each) => each.relation === at)
      return table === undefined ? relation : { ...relation, partition: table.partitions.all[i]!.oid }
    }),
  }))
  return { queries, groupsApart }
}

/** The tables of items that the conditions connect by their keys. */
function joinedTables(
  catalog: Catalog,
  query: Query,
  items: readonly FromItem[],
  conditions: readonly Expression[],
): Table[] | undefined {
  const sides = items.map((item) => tablesOf(catalog, query, item))
  if (sides.length === 0 || !sides.every((side) => side !== undefined)) return undefined
  const joined = sides.shift()!
  while (sides.length > 0) {
    const next = sides.findIndex((side) => areJoined(catalog, joined, side, conditions))
    if (next < 0) return undefined
    joined.push(...sides.splice(next, 1)[0]!)
  }
  return joined
}

function tablesOf(catalog: Catalog, query: Query, item: FromItem): Table[] | undefined {
  if (item.kind === 'relation') {
    const relation = query.relations[item.relation]
    const row = relation?.kind === 'table' && relation.sample === undefined ? catalog.relation(relation.oid) : undefined
    return row?.partitioning && [{ relation: item.relation, partitions: partitionsOf(catalog, row), isNullable: false }]
  }
  const left = tablesOf(catalog, query, item.left)
  const right = left && tablesOf(catalog, query, item.right)
  if (left === undefined || right === undefined || !areJoined(catalog, left, right, conjuncts(item.on)))
    return undefined
  const padded = (side: Table[], by: 'left' | 'right') =>
    item.type === by || item.type === 'full' ? side.map((table) => ({ ...table, isNullable: true })) : side
  return [...padded(left, 'right'), ...padded(right, 'left')]
}

function areJoined(
  catalog: Catalog,
  left: readonly Table[],
  right: readonly Table[],
  conditions: readonly Expression[],
): boolean {
  const equalities = conditions.flatMap((e) =>
    e.kind === 'call' && e.operator !== undefined && catalog.btreeStrategy(e.operator)?.strategy === 3 ? [e.args] : [],
  )
  const haveEqualKeys = (a: Table, b: Table): boolean =>
    a.partitions.partitioning.keys.every((key, i) => {
      const other = b.partitions.partitioning.keys[i]
      return (
        other !== undefined &&
        equalities.some(
          (args) => args.some((e) => isKey(e, a.relation, key)) && args.some((e) => isKey(e, b.relation, other)),
        )
      )
    })
  return left.some((a) => right.some((b) => haveEqualKeys(a, b)))
}

/** Whether the expression is a relation's partition key, under the key's collation. */
export function isKey(given: Expression, relation: number, key: PartitionKey): boolean {
  const e = stripRelabel(given)
  // As citext or bpchar, texts of different partitions are equal.
  if (given.type !== key.type && (given.type !== OID.text || key.type !== OID.varchar)) return false
  if ((collationOf(e) || DEFAULT_COLLATION) !== (key.collation || DEFAULT_COLLATION)) return false
  if (key.expression !== undefined) return sameExpression(stripRelabel(rebase(key.expression, relation)), e)
  return e.kind === 'var' && e.level === 0 && e.relation === relation && e.column === key.column
}

function haveSameBounds(a: Partitions, b: Partitions): boolean {
  const shape = ({ partitioning, all }: Partitions): string =>
    [all.length, ...partitioning.keys.flatMap((key) => [key.type, key.collation, key.opclass])].join()
  return shape(a) === shape(b) && a.all.every((each, i) => isSameBound(a.orders, each.bound!, b.all[i]!.bound!))
}

function isSameBound(orders: Partitions['orders'], a: PartitionBound, b: PartitionBound): boolean {
  switch (a.kind) {
    case 'default':
      return b.kind === a.kind
    case 'hash':
      return b.kind === a.kind && a.modulus === b.modulus && a.remainder === b.remainder
    case 'range':
      return b.kind === a.kind && compareEnds(orders, a.from, b.from) === 0 && compareEnds(orders, a.to, b.to) === 0
    case 'list': {
      const covers = (one: typeof a, other: typeof a): boolean =>
        other.values.every((x) => one.values.some((y) => (x === null || y === null ? x === y : orders[0]!(x, y) === 0)))
      return b.kind === a.kind && covers(a, b) && covers(b, a)
    }
  }
}
