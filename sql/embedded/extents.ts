/**
 * Where in the key space each table and index lies, and what it wants of the ranges that hold it: for a distributed cluster, which
 * places ranges and knows no catalog. An index has its table's options, and a partition those of its parents that it does not set.
 */
import type { Oid } from '../../storage/keys/brand.ts'
import { type KeySpan, TABLES } from '../../storage/keys/map.ts'
import { relationSpan } from '../access/keys.ts'
import { objectsSpan } from '../access/large-objects.ts'
import { NO_DATABASE } from '../catalog/builtin/bootstrap.ts'
import type { Catalog, RelationRow } from '../catalog/catalog.ts'
import { REGIONS, REPLICAS, regionsIn } from '../catalog/descriptors/placement-options.ts'
import type { CatalogStore } from '../catalog/store/store.ts'
import type { CatalogView } from '../catalog/store/view.ts'
import type { Counters } from '../executor/counters.ts'
import { roundHalfEven } from '../types/number/int.ts'

export interface TableExtent extends KeySpan {
  /** Undefined: a database's large objects, or room for new tables. */
  readonly name: string | undefined
  readonly wish: {
    readonly replicas: number
    readonly regions: readonly string[]
    /** Of a hash partition. Those of the same modulus and remainder lie together, whatever their table. */
    readonly ringKey?: string | undefined
  }
  /** How often it was read, as pg_stat_all_tables counts. */
  scans(): number
}

/** In the order of their keys. `replicas`: of a table that does not say. */
export function extentsOf(
  catalogs: CatalogStore,
  countersOf: (database: Oid) => Counters,
  replicas: number,
): readonly TableExtent[] {
  const unnamed = (span: KeySpan): TableExtent => ({
    ...span,
    name: undefined,
    wish: wishOf([], false, replicas),
    scans: () => 0,
  })
  const extents = [...catalogs.catalog(NO_DATABASE).databases()].flatMap(({ oid }) => [
    unnamed(objectsSpan(oid)),
    ...extentsIn(catalogs.catalog(oid), countersOf(oid), replicas),
  ])
  extents.sort((a, b) => (a.from < b.from ? -1 : 1))
  // What is made or written anew comes to lie behind the last table, and must not begin with that one's fewer copies.
  const hasFewer = (extent: TableExtent | undefined): boolean => extent !== undefined && extent.wish.replicas < replicas
  return extents.flatMap((extent, place) => {
    const next = extents[place + 1]
    const room = { from: extent.to, to: next?.from ?? TABLES.to }
    return hasFewer(extent) && !hasFewer(next) && room.from < room.to ? [extent, unnamed(room)] : [extent]
  })
}

function extentsIn(catalog: CatalogView, counters: Counters, replicas: number): readonly TableExtent[] {
  const stored = [...catalog.ownAll('relation')].flatMap((relation) => {
    const table = relation.index === undefined ? relation : catalog.relation(relation.index.table)
    const isStored = (table?.kind === 'r' || table?.kind === 'm') && (table.partitioning ?? table.foreign) === undefined
    return isStored && relation.index?.clustered !== true ? [{ relation, table }] : []
  })
  let before: RelationRow | undefined
  return stored
    .sort((a, b) => a.relation.storageId - b.relation.storageId)
    .map(({ relation, table }): TableExtent => {
      // An index shares its partition's range where it lies behind it; elsewhere it would need a range of its own.
      before = relation === table || before === table ? table : undefined
      const counted = relation === table ? [table.oid, ...table.indexes] : [relation.oid]
      return {
        ...relationSpan(catalog.databaseOid, relation),
        name: relation.name,
        wish: wishOf(lineOf(catalog, table), before !== undefined, replicas),
        scans: () => counted.reduce((sum, oid) => sum + (counters.known(oid)?.scans ?? 0), 0),
      }
    })
}

/** The table, and those of which it is a partition. */
function lineOf(catalog: Catalog, table: RelationRow): readonly RelationRow[] {
  const parent = table.bound === undefined ? undefined : catalog.relation(table.parents![0]!)
  return parent === undefined ? [table] : [table, ...lineOf(catalog, parent)]
}

function wishOf(line: readonly RelationRow[], isOnRing: boolean, replicas: number): TableExtent['wish'] {
  const options = line.flatMap(({ options = [] }) => options)
  const option = (name: string) => options.find((each) => each.startsWith(`${name}=`))?.slice(name.length + 1)
  const regions = option(REGIONS)
  const hashes = line.flatMap(({ bound }) => (bound?.kind === 'hash' ? [`${bound.modulus}/${bound.remainder}`] : []))
  return {
    replicas: roundHalfEven(Number(option(REPLICAS) ?? replicas)),
    regions: regions === undefined ? [] : regionsIn(regions).toSorted(),
    ringKey: isOnRing && hashes.length > 0 ? hashes.join(' ') : undefined,
  }
}
