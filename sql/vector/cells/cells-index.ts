/**
 * An index that is divided into cells: those nearest to the query are read and measured, as many as `alopex.min_recall` needs.
 * How many that are was measured with stored vectors. A query that lies elsewhere finds out by itself: it reads twice as much
 * again and again, until the latest half has brought hardly any of its nearest.
 */
import type { Key } from '../../../storage/keys/brand.ts'
import type { Txn } from '../../../storage/kv/kv.ts'
import type { Value } from '../../types/value.ts'
import type { VectorValue } from '../../types/vector/packed.ts'
import { EntriesIndex } from '../exact/entries-index.ts'
import { exactHits } from '../exact/exact-search.ts'
import type { Aim, Hits, SearchOptions, VectorIndexSpec, VectorIndexStatus, VectorSearch } from '../vector-index.ts'
import { type Cells, cellKey, directed, nearestCells, strangeness } from './cells.ts'

/** Entries that are read for each candidate of a search's effort, which is counted as a graph's. */
const READ = 20
/** A strange query judges by so many of its nearest at least: that none of ten came late is often chance. */
const JUDGED = 50

export class CellsIndex extends EntriesIndex {
  readonly #cells: Cells
  readonly #entries: number

  constructor(spec: VectorIndexSpec, cells: Cells) {
    // What is read are the column's own vectors, however small a graph's were to be.
    super({ ...spec, quantization: 'none' })
    this.#cells = cells
    this.#entries = cells.counts.reduce((sum, count) => sum + count, 0)
  }

  protected override get isKeyKnown(): boolean {
    return false
  }

  override search(txn: Txn, query: Value, options: SearchOptions): VectorSearch {
    return options.all === true
      ? super.search(txn, query, options)
      : new CellsSearch(this.spec, this.#cells, txn, query, options)
  }

  override effortFor(recall: number, limit: number): number {
    const depths = this.#cells.reach.map(({ depth }) => depth)
    const depth = depths.find((each) => each >= limit) ?? depths.at(-1)!
    const reached = this.#cells.reach.find((each) => each.depth === depth && each.recall >= recall)
    if (reached === undefined || recall >= 1) return this.#entries
    return Math.ceil((reached.entries * Math.max(1, limit / depth)) / READ)
  }

  override get status(): VectorIndexStatus {
    return { ...super.status, entries: this.#entries }
  }
}

interface Hit {
  readonly key: Key
  readonly distance: number
}
const byDistance = (a: Hit, b: Hit): number => a.distance - b.distance

class CellsSearch implements VectorSearch {
  readonly #spec: VectorIndexSpec
  readonly #cells: Cells
  readonly #txn: Txn
  readonly #query: Value
  readonly #allow: SearchOptions['allow']
  /** Cells that are still to be read, the nearest first. */
  readonly #coming: number[]
  /** Entries to be read for the next answer. */
  #wanted: number
  #entriesRead = 0
  /** Of a strange query. */
  readonly #aim: Aim | undefined
  visited = 0

  constructor(spec: VectorIndexSpec, cells: Cells, txn: Txn, query: Value, { effort, allow, aim }: SearchOptions) {
    this.#spec = spec
    this.#cells = cells
    this.#txn = txn
    this.#query = query
    this.#allow = allow
    const vector = directed(spec, query as VectorValue)
    const isStrange = cells.familiar !== undefined && strangeness(spec, cells, vector) > cells.familiar
    this.#aim = isStrange ? aim : undefined
    this.#coming = nearestCells(spec, cells, vector, isStrange)
    this.#wanted = effort * READ
  }

  next(): Hits | undefined {
    if (this.#coming.length === 0) return undefined
    const isFirst = this.#entriesRead === 0
    let hits = this.#more().sort(byDistance)
    for (let isEnough = !isFirst; this.#aim !== undefined && !isEnough && this.#coming.length > 0;) {
      const late = new Set(this.#more())
      hits = [...hits, ...late].sort(byDistance)
      const judged = Math.max(JUDGED, this.#aim.depth)
      const lateCount = hits.slice(0, judged).filter((hit) => late.has(hit)).length
      isEnough = hits.length >= judged && lateCount <= (1 - this.#aim.recall) * judged
    }
    const distances = hits.map(({ distance }) => distance)
    return { keys: hits.map(({ key }) => key), distances, distanceOf: (hit) => distances[hit]! }
  }

  #more(): Hit[] {
    const { counts } = this.#cells
    let count = 0
    while (count < this.#coming.length && this.#wanted > 0) this.#wanted -= counts[this.#coming[count++]!]!
    const cells = this.#coming.splice(0, count)
    const parts = this.#read(cells)
    for (const cell of cells) this.#entriesRead += counts[cell]!
    const hits = parts.flatMap(({ keys, distances }) => keys.map((key, i) => ({ key, distance: distances[i]! })))
    this.visited += hits.length
    // Whoever asks on has found too little: twice as much comes next.
    this.#wanted = Math.max(READ, this.#entriesRead)
    return hits
  }

  /** A cell that is not here yet fails; the others are asked for all the same, so that all can be loaded at once. */
  #read(cells: readonly number[]): Hits[] {
    const failures: unknown[] = []
    const parts = cells.flatMap((cell) => {
      try {
        return [exactHits(this.#spec, this.#txn, this.#query, { tenant: cellKey(cell), allow: this.#allow })]
      } catch (error) {
        failures.push(error)
        return []
      }
    })
    if (failures.length > 0) throw failures[0]
    return parts
  }

  close(): void {
    this.#coming.length = 0
    this.#wanted = 0
  }
}
