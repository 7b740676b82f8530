/** A migration looks for a few values under each catalog, a dump for thousands. So an index is made only once scans have cost as much. */
import type { Value } from '../../types/value.ts'

const SCANS_MAX = 8
/** By column. Most runs outlive a catalog (kept-rows.ts), so the next one's scans can pass over them. */
const keysOfRuns = new WeakMap<readonly unknown[], ReadonlySet<Value>[]>()

export class LazyIndex<T> {
  readonly #runs: readonly (readonly T[])[]
  readonly #keyOf: (item: T) => Value
  readonly #column: number
  #scans = 0
  #index: Map<Value, T[]> | undefined

  constructor(runs: readonly (readonly T[])[], keyOf: (item: T) => Value, column = 0) {
    this.#column = column
    this.#runs = runs
    this.#keyOf = keyOf
  }

  find(key: Value): readonly T[] {
    if (this.#scans === SCANS_MAX) return (this.#index ??= this.#indexed()).get(key) ?? []
    this.#scans++
    const found: T[] = []
    for (const run of this.#runs) {
      if (this.#runs.length > 1 && !this.#keysOf(run).has(key)) continue
      for (const item of run) if (this.#keyOf(item) === key) found.push(item)
    }
    return found
  }

  #keysOf(run: readonly T[]): ReadonlySet<Value> {
    let known = keysOfRuns.get(run)
    if (known === undefined) keysOfRuns.set(run, (known = []))
    return (known[this.#column] ??= new Set(run.map(this.#keyOf)))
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
