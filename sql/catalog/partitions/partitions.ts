/**
 * Tables below tables. Whoever reads a table reads those that inherit from it too; a partitioned table has no rows of its
 * own, and its partitions' bounds say where a row belongs:
 *
 *     measured  RANGE (day)
 *       ├─ m_2024   FROM ('2024-01-01') TO ('2025-01-01')
 *       ├─ m_2025   FROM ('2025-01-01') TO (MAXVALUE)        partitioned again: LIST (region)
 *       └─ m_other  DEFAULT
 */

import type { Oid } from '../../../storage/keys/brand.ts'
import { invariant } from '../../../storage/keys/invariant.ts'
import type { Type } from '../../types/type.ts'
import type { Row, Value } from '../../types/value.ts'
import type {
  Catalog,
  ConstraintRow,
  PartitionBound,
  Partitioning,
  PartitionKey,
  RangeEnd,
  RelationRow,
} from '../catalog.ts'
import { Derived } from '../derived.ts'
import { collatedType } from '../types/collations.ts'

type BoundOf<K extends PartitionBound['kind']> = Extract<PartitionBound, { kind: K }>

/** Whether reading or changing the table concerns others as well. */
export const hasFamily = (catalog: Catalog, table: RelationRow): boolean =>
  table.partitioning !== undefined || catalog.children(table.oid).length > 0

/** The order of a partition key's values. */
function keyOrder(catalog: Catalog, key: PartitionKey): NonNullable<Type['compare']> {
  const { compare } = collatedType(catalog, key.type, key.collation === 0 ? undefined : key.collation)
  invariant(compare !== undefined, `type ${key.type} has an order`)
  return compare
}

/** Compares ends of ranges, MINVALUE and MAXVALUE too: what follows one of those in a bound does not count. */
export function compareEnds(
  orders: readonly NonNullable<Type['compare']>[],
  a: readonly RangeEnd[],
  b: readonly RangeEnd[],
): number {
  for (let i = 0; i < orders.length; i++) {
    const [x, y] = [a[i]!, b[i]!]
    if (typeof x === 'object' && typeof y === 'object') {
      const order = orders[i]!(x.value, y.value)
      if (order !== 0) return order
      continue
    }
    const order = infinity(x) - infinity(y)
    if (order !== 0 || typeof x !== 'object') return order
  }
  return 0
}
const infinity = (end: RangeEnd): number => (end === 'min' ? -1 : end === 'max' ? 1 : 0)

/** A partitioned table's partitions in the order of their bounds, the default one last. */
export interface Partitions {
  readonly table: RelationRow
  readonly partitioning: Partitioning
  readonly orders: readonly NonNullable<Type['compare']>[]
  readonly all: readonly RelationRow[]
  readonly fallback: RelationRow | undefined
  /** The partition of a row with these key values, the default one included. `hash`: of all values together, for HASH. */
  find(values: Row, hash: ((values: Row) => bigint) | undefined): RelationRow | undefined
}

const arrangements = new Derived<RelationRow, Partitions>()

export function partitionsOf(catalog: Catalog, table: RelationRow): Partitions {
  const known = arrangements.under(catalog)
  let partitions = known.get(table)
  if (partitions === undefined) known.set(table, (partitions = arranged(catalog, table)))
  return partitions
}

/** With one whose detach is pending: older transactions still use it, so its bound is not free yet. */
export const boundsTaken = (catalog: Catalog, table: RelationRow): Partitions =>
  catalog.children(table.oid).some(({ detaching }) => detaching)
    ? arranged(catalog, table, true)
    : partitionsOf(catalog, table)

function arranged(catalog: Catalog, table: RelationRow, withPending = false): Partitions {
  const { partitioning } = table
  invariant(partitioning !== undefined, `${table.name} is partitioned`)
  const orders = partitioning.strategy === 'hash' ? [] : partitioning.keys.map((key) => keyOrder(catalog, key))
  const children = catalog
    .children(table.oid)
    .filter((child) => child.bound !== undefined && (withPending || !catalog.isLeftOut(child)))
  const fallback = children.find((child) => child.bound?.kind === 'default')
  const bounded = children.filter((child) => child !== fallback)
  const { all, find } = { range: byRange, list: byList, hash: byHash }[partitioning.strategy](bounded, orders)
  return {
    table,
    partitioning,
    orders,
    all: fallback === undefined ? all : [...all, fallback],
    fallback,
    find: (values, hash) => find(values, hash) ?? fallback,
  }
}

type Arranged = Pick<Partitions, 'all' | 'find'>
type Orders = Partitions['orders']

function byRange(children: readonly RelationRow[], orders: Orders): Arranged {
  const all = [...children].sort((a, b) =>
    compareEnds(orders, (a.bound as BoundOf<'range'>).from, (b.bound as BoundOf<'range'>).from),
  )
  const bounds = all.map((child) => child.bound as BoundOf<'range'>)
  return {
    all,
    find(values) {
      if (values.includes(null)) return undefined
      const at = values.map((value) => ({ value }))
      // The last range that begins at or before it.
      let [low, high] = [0, bounds.length]
      while (low < high) {
        const middle = (low + high) >> 1
        if (compareEnds(orders, bounds[middle]!.from, at) <= 0) low = middle + 1
        else high = middle
      }
      return low > 0 && compareEnds(orders, at, bounds[low - 1]!.to) < 0 ? all[low - 1] : undefined
    },
  }
}

function byList(children: readonly RelationRow[], [order]: Orders): Arranged {
  const values = children
    .flatMap((child) => (child.bound as BoundOf<'list'>).values.map((value) => ({ value, child })))
    .filter(({ value }) => value !== null)
    .sort((a, b) => order!(a.value, b.value))
  const ofNull = children.find((child) => (child.bound as BoundOf<'list'>).values.includes(null))
  const all = new Set(values.map(({ child }) => child))
  if (ofNull !== undefined) all.add(ofNull)
  return {
    all: [...all],
    find([value]) {
      if (value === null) return ofNull
      let [low, high] = [0, values.length]
      while (low < high) {
        const middle = (low + high) >> 1
        if (order!(values[middle]!.value, value as Value) < 0) low = middle + 1
        else high = middle
      }
      const found = values[low]
      return found !== undefined && order!(found.value, value as Value) === 0 ? found.child : undefined
    },
  }
}

function byHash(children: readonly RelationRow[]): Arranged {
  const boundOf = (child: RelationRow) => child.bound as BoundOf<'hash'>
  const all = [...children].sort(
    (a, b) => boundOf(a).modulus - boundOf(b).modulus || boundOf(a).remainder - boundOf(b).remainder,
  )
  return {
    all,
    find(values, hash) {
      const hashed = hash!(values)
      return all.find((child) => hashed % BigInt(boundOf(child).modulus) === BigInt(boundOf(child).remainder))
    },
  }
}

/** A table whose own rows a reader of the family reads, and where the columns of the one it named stand in it. */
export interface Member {
  readonly table: RelationRow
  /** By attribute number of the table that was named: its own. */
  readonly columns: readonly number[]
}

/** All whose rows belong to the table: itself first, unless it is partitioned, then those below it. `top`: of this part alone. */
export function membersOf(catalog: Catalog, table: RelationRow, top = table): readonly Member[] {
  const seen = new Set<Oid>()
  const members: Member[] = []
  const visit = (each: RelationRow): void => {
    if (seen.has(each.oid)) return
    seen.add(each.oid)
    if (each.partitioning === undefined) members.push({ table: each, columns: columnsIn(table, each) })
    const below = each.partitioning === undefined ? catalog.children(each.oid) : partitionsOf(catalog, each).all
    for (const child of below) visit(child)
  }
  visit(top)
  return members
}

/** The partitions of a table on all levels, or the parts of an index. */
export const partitionsBelow = (catalog: Catalog, whole: RelationRow): RelationRow[] =>
  catalog
    .children(whole.oid)
    .filter((child) => child.bound !== undefined || child.index !== undefined)
    .flatMap((child) => [child, ...partitionsBelow(catalog, child)])

/** Where a parent's columns stand in one that inherits from it: they have the same names. */
export function columnsIn(parent: RelationRow, child: RelationRow): number[] {
  const columns = [0]
  for (const column of parent.columns) {
    const same = column.dropped ? undefined : child.columns.find((each) => !each.dropped && each.name === column.name)
    columns.push(same?.number ?? 0)
  }
  return columns
}

/** Whether it is a table's foreign key to one partition, beside the one to the partitioned table. */
export const isReferencedPart = (table: RelationRow, { type, parent }: ConstraintRow): boolean =>
  type === 'f' && parent !== undefined && table.constraints.some((each) => each.oid === parent)

/** A partition's copy of its partitioned table's foreign key. */
export const isInheritedKey = (table: RelationRow, constraint: ConstraintRow): boolean =>
  constraint.type === 'f' && constraint.parent !== undefined && !isReferencedPart(table, constraint)

/** An index and those of partitioned tables that it is a part of. */
export function indexLine(catalog: Catalog, index: Oid): Oid[] {
  const line: Oid[] = []
  for (let at: Oid | undefined = index; at !== undefined; at = catalog.relation(at)?.parents?.[0]) line.push(at)
  return line
}

/** A partition's and its parents' up to the one that is none. */
export function ancestorsOf(catalog: Catalog, table: RelationRow): RelationRow[] {
  const line: RelationRow[] = []
  for (let at: RelationRow | undefined = table; at?.bound !== undefined; line.push(at))
    at = catalog.relation(at.parents![0]!)!
  return line
}
