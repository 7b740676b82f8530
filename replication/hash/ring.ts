/**
 * Consistent hashing (Karger et al. 1997): nodes stand at many places of a ring, and a key belongs to the next ones behind it.
 *
 *     ── a ── c ── key ─▶ b ── a ── b ── c ──      getNodes(key, 2) = b, a
 *
 * A new node takes its share from all others; nothing else moves.
 */
import { HASHES, PLACES } from './hash.ts'

export interface HashRingOptions {
  /** Default: cyrb53, which is quick. With sha256 keys can be crowded on one node only by trying them one by one. */
  readonly hash?: 'cyrb53' | 'sha256'
}

/** Of the ring's 2^53 places, those from one to the other, with both. */
export interface RingSpan {
  readonly from: number
  readonly to: number
  readonly node: string
}

interface Place {
  readonly at: number
  readonly node: string
}

export class HashRing {
  readonly #placesPerNode: number
  readonly #hash: (text: string) => number
  readonly #nodes = new Set<string>()
  #places: Place[] = []
  #isSorted = true

  /** More places: more even shares. */
  constructor(placesPerNode = 150, { hash = 'cyrb53' }: HashRingOptions = {}) {
    if (!Object.hasOwn(HASHES, hash)) throw new RangeError(`the hash is cyrb53 or sha256, not ${hash}`)
    this.#hash = HASHES[hash]
    if (!Number.isInteger(placesPerNode) || placesPerNode < 1)
      throw new RangeError(`a node has at least one place on the ring, not ${placesPerNode}`)
    this.#placesPerNode = placesPerNode
  }

  get nodes(): readonly string[] {
    return [...this.#nodes]
  }
  /** Of places. */
  get size(): number {
    return this.#places.length
  }

  addNode(node: string): void {
    if (this.#nodes.has(node)) return
    this.#nodes.add(node)
    for (let number = 0; number < this.#placesPerNode; number++)
      this.#places.push({ at: this.#hash(`${node}#${number}`), node })
    this.#isSorted = false
  }

  removeNode(node: string): void {
    if (this.#nodes.delete(node)) this.#places = this.#places.filter((place) => place.node !== node)
  }

  placeOf(key: string): number {
    return this.#hash(key)
  }

  /** Which node is the primary of which places, once around. */
  spans(): readonly RingSpan[] {
    this.#sort()
    const [first] = this.#places
    const ends = first === undefined ? [] : [...this.#places, { at: PLACES - 1, node: first.node }]
    return ends
      .map(({ at, node }, place) => ({ from: (ends[place - 1]?.at ?? -1) + 1, to: at, node }))
      .filter(({ from, to }) => from <= to)
  }

  /** undefined: there is none. */
  getNode(key: string): string | undefined {
    return this.getNodes(key, 1)[0]
  }

  /** So many different ones, or all there are; the first is the key's primary. */
  getNodes(key: string, count: number): string[] {
    const found = new Set<string>()
    const wanted = Math.min(count, this.#nodes.size)
    for (let at = this.#firstFrom(this.placeOf(key)); found.size < wanted; at++)
      found.add(this.#places[at % this.#places.length]!.node)
    return [...found]
  }

  /** Where two meet, their names decide: the order in which they came must not. */
  #sort(): void {
    if (!this.#isSorted) this.#places.sort((a, b) => a.at - b.at || (a.node < b.node ? -1 : 1))
    this.#isSorted = true
  }

  #firstFrom(position: number): number {
    this.#sort()
    let [low, high] = [0, this.#places.length]
    while (low < high) {
      const middle = (low + high) >> 1
      if (this.#places[middle]!.at < position) low = middle + 1
      else high = middle
    }
    return low
  }
}
