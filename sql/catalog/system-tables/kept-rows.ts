/**
 * A migration asks the system tables between any two of its statements, and each has changed only a few descriptors. So the costly
 * tables are made in runs of descriptors with neighbouring oids, and a run is kept until what it was made of changes.
 *
 *     [16384 … 16639] kept     [16640 … 16895] one table has a new column: made anew     [16896 … ] kept
 */
import { LRUCache } from 'lru-cache'
import type { Oid } from '../../../storage/keys/brand.ts'
import { quotesAll } from '../../types/text/quote.ts'
import type { Row } from '../../types/value.ts'
import type { Catalog, DescriptorKind } from '../catalog.ts'

interface Run {
  /** Of its descriptors. */
  readonly oids: readonly Oid[]
  readonly made: readonly Row[]
  readonly holdsUnder: (catalog: Catalog) => boolean
}

const OIDS_OF_RUN = 256
/** Rows and descriptors, of all tables and databases: some tens of megabytes. */
const KEPT_MAX = 200_000

const runs = new LRUCache<string, Run>({
  maxSize: KEPT_MAX,
  sizeCalculation: ({ oids, made }) => oids.length + made.length,
})

/** The rows of all descriptors of a kind, a run at a time. `rowsOf` may depend on nothing but the catalog and quote_all_identifiers. */
export function* keptRows(
  catalog: Catalog,
  table: string,
  kind: DescriptorKind,
  rowsOf: (descriptor: Oid) => Iterable<Row>,
): Iterable<readonly Row[]> {
  for (const oids of neighbours(catalog.ownAll(kind))) {
    const key = `${catalog.databaseOid} ${table} ${kind} ${oids[0]} ${quotesAll()}`
    let run = runs.get(key)
    if (run?.oids.length !== oids.length || run.oids.some((oid, i) => oid !== oids[i]) || !run.holdsUnder(catalog))
      runs.set(key, (run = { oids, ...catalog.watching(() => oids.flatMap((oid) => [...rowsOf(oid)])) }))
    yield run.made
  }
}

function neighbours(descriptors: Iterable<{ readonly oid: Oid }>): Oid[][] {
  const groups: Oid[][] = []
  let last = -1
  for (const { oid } of descriptors) {
    const group = Math.floor(oid / OIDS_OF_RUN)
    if (group !== last) groups.push([])
    groups.at(-1)!.push(oid)
    last = group
  }
  return groups
}
