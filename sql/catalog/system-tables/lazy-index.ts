/** A migration looks for a few values under each catalog, a dump for thousands. So an index is made only once scans have cost as much. */
import type { Value } from '../../types/value.ts'

const SCANS_MAX = 8

export class LazyIndex<T> {
  readonly #runs: readonly (readonly T[])[]
  readonly #keyOf: (item: T) => Value
  #scans = 0
  #index: Map<Value, T[]> | undefined

  constructor(runs: readonly (readonly T[])[], keyOf: (item: T) => Value) {
    this.#runs = runs
    this.#keyOf = keyOf
  }

  find(key: Value): readonly T[] {
    if (this.#scans === SCANS_MAX) return (this.#index ??= this.#indexed()).get(key) ?? []
    this.#scans++
    const found: T[] = []
    for (const run of this.#runs) for (const item of run) if (this.#keyOf(item) === key) found.push(item)
    return found
  }

  #indexed(): Map<Value, T[]> {
    const index = new Map<Value, T[]>()
    for (const run of this.#runs)
      for (const item of run) {
        const key = this.#keyOf(item)
        const same = index.get(key)
        if (same === undefined) index.set(key, [item])
        else same.push(item)
      }
    return index
  }
}
