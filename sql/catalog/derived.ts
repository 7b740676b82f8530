/**
 * What is worked out from a descriptor under one catalog is kept with that catalog, and goes with it. Kept with the descriptor, which
 * later catalogs share, it would hold its catalog alive, that one its dropped descriptors, and those theirs, back to the first.
 * If binding or planning comes to use another such value, store/premises.ts has to know what it is made of.
 */
import { LRUCache } from 'lru-cache'
import type { Catalog } from './catalog.ts'

export class Derived<Key, Value> {
  protected readonly kept = new WeakMap<Catalog, { readonly version: number; readonly values: Map<Key, Value> }>()

  /** Empty for a catalog that is new, or has been edited. */
  under(catalog: Catalog): Map<Key, Value> {
    const { version } = catalog
    let kept = this.kept.get(catalog)
    if (kept?.version !== version) this.kept.set(catalog, (kept = { version, values: new Map() }))
    return kept.values
  }
}

const RECENT_CATALOGS = 3

/**
 * The same for what is as large as the catalog. Plans may hold many old catalogs alive, so only those of a database that have asked
 * last keep theirs.
 */
export class LargeDerived<Key, Value> extends Derived<Key, Value> {
  readonly #recent = new LRUCache<number, WeakRef<Catalog>[]>({ max: 100 })

  override under(catalog: Catalog): Map<Key, Value> {
    if (!this.kept.has(catalog)) {
      const recent = [new WeakRef(catalog), ...(this.#recent.get(catalog.databaseOid) ?? [])]
      const oldest = recent.splice(RECENT_CATALOGS)[0]?.deref()
      if (oldest !== undefined) this.kept.delete(oldest)
      this.#recent.set(catalog.databaseOid, recent)
    }
    return super.under(catalog)
  }
}
