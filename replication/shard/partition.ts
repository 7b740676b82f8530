/**
 * Two ways to cut keys into numbered shards. Hashing spreads any keys evenly and forgets their order; ranges keep neighbours
 * together, and are cut further where they grow.
 *
 *     new RangePartitioner(['g', 'p'])      [0 … g)[1 g … p)[2 p … )
 *     split('k')                            [0 … g)[1 g … k)[3 k … p)[2 p … )
 */
import { JumpHash } from '../hash/jump.ts'

export interface Partitioner {
  readonly shards: readonly number[]
  shardOf(key: string): number
}

/** With one shard more, keys move only into that one. */
export class HashPartitioner implements Partitioner {
  readonly shards: readonly number[]

  constructor(count = 16) {
    if (!Number.isInteger(count) || count < 1) throw new RangeError(`there is at least one shard, not ${count}`)
    this.shards = Array.from({ length: count }, (_, shard) => shard)
  }

  shardOf(key: string): number {
    return JumpHash.hash(key, this.shards.length)
  }
}

export interface KeyRange {
  readonly shard: number
  /** Its first key. It ends where the next one begins. */
  readonly from: string
}

/** Keys are ordered as JavaScript orders strings. */
export class RangePartitioner implements Partitioner {
  readonly #ranges: KeyRange[] = [{ shard: 0, from: '' }]
  #lastShard = 0

  constructor(cuts: Iterable<string> = []) {
    for (const cut of cuts) this.split(cut)
  }

  /** In the order of their keys. */
  get ranges(): readonly KeyRange[] {
    return [...this.#ranges]
  }
  get shards(): readonly number[] {
    return this.#ranges.map(({ shard }) => shard)
  }

  shardOf(key: string): number {
    return this.#ranges[this.#placeOf(key)]!.shard
  }

  /** Those that have keys from `from` up to, but without, `to`. */
  shardsBetween(from: string, to: string): readonly number[] {
    const ranges = from < to ? this.#ranges.slice(this.#placeOf(from), this.#placeOf(to) + 1) : []
    return ranges.filter((range) => range.from < to).map(({ shard }) => shard)
  }

  /** Gives the shard that begins at this key from now on. No number is given twice. */
  split(key: string): number {
    const place = this.#placeOf(key)
    if (this.#ranges[place]!.from !== key) this.#ranges.splice(place + 1, 0, { shard: ++this.#lastShard, from: key })
    return this.shardOf(key)
  }

  /** The shard that begins at this key goes to the one before it. False: there is no such cut. */
  merge(key: string): boolean {
    const place = this.#placeOf(key)
    if (place === 0 || this.#ranges[place]!.from !== key) return false
    this.#ranges.splice(place, 1)
    return true
  }

  #placeOf(key: string): number {
    let low = 0
    for (let high = this.#ranges.length - 1; low < high;) {
      const middle = (low + high + 1) >> 1
      if (this.#ranges[middle]!.from <= key) low = middle
      else high = middle - 1
    }
    return low
  }
}
