/**
 * A map that is cheap to copy: what few changes there were lies above what all copies share. They are put together by the copy
 * that finds too many of them, so that n entries cost a change the work of about √n.
 *
 *     above   b → 7, c gone
 *     below   a → 1, b → 2, c → 3          read: a → 1, b → 7
 */
const GONE = Symbol('gone')

/** A map's contents at some time. */
export interface MapState<K> {
  readonly below: ReadonlyMap<K, unknown>
  readonly above: ReadonlyMap<K, unknown>
}

export class LayeredMap<K, V extends object> {
  readonly #below: ReadonlyMap<K, V>
  readonly #above: Map<K, V | typeof GONE>
  #size: number
  /** Kept until the next change. */
  #state: MapState<K> | undefined
  #values: readonly V[] | undefined

  /** `from` must not be changed afterwards. */
  constructor(from?: LayeredMap<K, V>) {
    if (from === undefined) {
      this.#below = new Map()
      this.#above = new Map()
      this.#size = 0
      return
    }
    const isFull = from.#above.size ** 2 > from.#below.size
    this.#below = isFull ? from.#flat() : from.#below
    this.#above = isFull ? new Map() : new Map(from.#above)
    this.#size = from.#size
  }

  get size(): number {
    return this.#size
  }

  get(key: K): V | undefined {
    const found = this.#above.get(key)
    return found === GONE ? undefined : (found ?? this.#below.get(key))
  }

  set(key: K, value: V): void {
    if (this.get(key) === undefined) this.#size++
    this.#state = this.#values = undefined
    this.#above.set(key, value)
  }

  delete(key: K): void {
    if (this.get(key) === undefined) return
    this.#size--
    this.#state = this.#values = undefined
    if (this.#below.has(key)) this.#above.set(key, GONE)
    else this.#above.delete(key)
  }

  /** In the order in which the keys came. */
  values(): Iterable<V> {
    if (this.#above.size === 0) return this.#below.values()
    if (this.#values !== undefined) return this.#values
    const values: V[] = []
    this.#visit((_, value) => values.push(value))
    return (this.#values = values)
  }

  state(): MapState<K> {
    return (this.#state ??= { below: this.#below, above: new Map(this.#above) })
  }

  #flat(): Map<K, V> {
    const flat = new Map<K, V>()
    this.#visit((key, value) => flat.set(key, value))
    return flat
  }

  /** Calls back rather than yield: a catalog's thousands of objects are gone through in every DDL statement. */
  #visit(visit: (key: K, value: V) => void): void {
    this.#below.forEach((value, key) => {
      const found = this.#above.get(key)
      if (found !== GONE) visit(key, found ?? value)
    })
    this.#above.forEach((value, key) => {
      if (value !== GONE && !this.#below.has(key)) visit(key, value)
    })
  }
}

/** The keys whose values may differ. Of maps that share their lower layer only the upper ones are compared. */
export function changedKeys<K>(before: MapState<K> | undefined, now: MapState<K>): Set<K> {
  const keys = new Set<K>()
  for (const layer of ['below', 'above'] as const) {
    const [old, current] = [before?.[layer], now[layer]]
    if (old === current) continue
    current.forEach((value, key) => {
      if (old?.get(key) !== value) keys.add(key)
    })
    old?.forEach((_, key) => {
      if (!current.has(key)) keys.add(key)
    })
  }
  return keys
}
