/**
 * A migration asks the system tables between any two of its statements, and each has changed only a few descriptors. So the costly
 * tables are made in runs of descriptors with neighbouring oids, and a run is kept until what it was made of changes.
 *
 *     [16384 … 16447] kept     [16448 … 16511] one table has a new column: made anew     [16512 … ] kept
 */

import { LRUCache } from 'lru-cache'
import type { Oid } from '../../../storage/keys/brand.ts'
import { quotesAll } from '../../types/text/quote.ts'
import type { Row } from '../../types/value.ts'
import type { Catalog, DescriptorKind } from '../catalog.ts'
import type { Change } from '../store/objects.ts'
import type { CatalogView } from '../store/view.ts'

interface Run {
  /** Of its descriptors. */
  oids: readonly Oid[]
  readonly isQuoted: boolean
  readonly made: readonly Row[]
  readonly holdsUnder: (catalog: Catalog) => boolean
}

interface Kept {
  /** The oids of each run, as they were after this change. */
  readonly groups: readonly (readonly Oid[])[]
  readonly change: Change | undefined
  /** By first oid. */
  readonly runs: Map<Oid, Run>
}

const OIDS_OF_RUN = 64

/** By database, table and kind. They hold descriptors alive, dropped ones too, so they go soon after their last use. */
const kept = new LRUCache<string, Kept>({ max: 64, ttl: 30_000, ttlAutopurge: true })

/** The rows of all descriptors of a kind, a run at a time. `rowsOf` may depend on nothing but the catalog and quote_all_identifiers. */
export function* keptRows(
  catalog: CatalogView,
  table: string,
  kind: DescriptorKind,
  rowsOf: (descriptor: Oid) => Iterable<Row>,
): Iterable<readonly Row[]> {
  const history = catalog.ownHistory
  const key = `${catalog.databaseOid} ${table} ${kind}`
  const known = kept.get(key)
  const changes = history.changesAfter(known?.change)
  const hasSameOids = changes?.every((each) => each.isReplacement || each.kind !== kind) === true
  const groups = hasSameOids ? known!.groups : neighbours(catalog.ownAll(kind))
  if (groups.length === 0) return
  const runs = known?.runs ?? new Map<Oid, Run>()
  kept.set(key, { groups, runs, change: history.lastChange })
  if (!hasSameOids) {
    const firsts = new Set(groups.map(([first]) => first))
    for (const first of runs.keys()) if (!firsts.has(first)) runs.delete(first)
  }
  for (const oids of groups) {
    let run = runs.get(oids[0]!)
    if (run === undefined || !isFor(run, oids) || !run.holdsUnder(catalog)) {
      run = { oids, isQuoted: quotesAll(), ...catalog.watching(() => oids.flatMap((oid) => [...rowsOf(oid)])) }
      runs.set(oids[0]!, run)
    }
    // The next look compares by identity.
    run.oids = oids
    yield run.made
  }
}

const isFor = (run: Run, oids: readonly Oid[]): boolean =>
  run.isQuoted === quotesAll() &&
  (run.oids === oids || (run.oids.length === oids.length && run.oids.every((oid, i) => oid === oids[i])))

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
