/**
 * What is worked out from a descriptor under one catalog is kept with that catalog, and goes with it. Kept with the descriptor, which
 * later catalogs share, it would hold its catalog alive, that one its dropped descriptors, and those theirs, back to the first.
 * If binding or planning comes to use another such value, store/premises.ts has to know what it is made of.
 */
import type { Catalog } from './catalog.ts'

export class Derived<Key, Value> {
  readonly #kept = new WeakMap<Catalog, { readonly version: number; readonly values: Map<Key, Value> }>()

  /** Empty for a catalog that is new, or has been edited. */
  under(catalog: Catalog): Map<Key, Value> {
    const { version } = catalog
    let kept = this.#kept.get(catalog)
    if (kept?.version !== version) this.#kept.set(catalog, (kept = { version, values: new Map() }))
    return kept.values
  }
}
