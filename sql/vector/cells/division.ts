/**
 * Divides an index's vectors into cells (cells.ts): the centres by k-means over a sample, then each vector to the nearest one. For some
 * vectors of the sample it is noted on the way where their true neighbours went: so it is known how far a search has to read.
 */
import type { Key } from '../../../storage/keys/brand.ts'
import { fromHalves, toHalves } from '../../types/vector/half.ts'
import { kernelMemory, PAGE_BYTES, VectorKernel } from '../../types/vector/kernel.ts'
import type { VectorIndexSpec } from '../vector-index.ts'
import { CELL_METRICS, type Cells, strangeness } from './cells.ts'

export interface Sampled {
  readonly key: Key
  /** As `directed` gives it. */
  readonly vector: Float32Array
}

/** Fewer are read whole. */
const ENTRIES_MIN = 2000
const CELLS_MAX = 4096
/** Centres are stored as half floats, which have all their digits between these. */
const HALVES = { least: 2 ** -14, most: 65_504 }
const SAMPLED = 32
const SAMPLE_BYTES = 256 << 20
const ROUNDS = 8
const ASKED = 96
const DEPTHS = [10, 100]
const RECALLS = [0.5, 0.8, 0.9, 0.95, 0.97, 0.98, 0.99, 0.995]
/** Other queries are not quite like those that were measured. */
const SPARE = 0.4
/** Of so many vectors it is noted how strange they are; a query that is stranger than this share of them is like none that was measured. */
const COMPARED = { count: 256, share: 0.98 }

const cellsOf = (entries: number): number => Math.min(CELLS_MAX, Math.round(Math.sqrt(entries)))

/** So many vectors are sampled; 0: the index is not divided. `greatest`: of all their elements. */
export function sampleSize(
  { metric, element }: VectorIndexSpec,
  entries: number,
  dimensions: number,
  greatest: number,
): number {
  const isDense = (element === 'f32' || element === 'f16') && CELL_METRICS[metric] !== undefined
  if (!isDense || entries < ENTRIES_MIN || greatest < HALVES.least || greatest > HALVES.most) return 0
  return Math.min(entries, cellsOf(entries) * SAMPLED, Math.floor(SAMPLE_BYTES / (4 * dimensions)))
}

interface Asked extends Sampled {
  /** Its nearest so far, ascending. */
  readonly distances: number[]
  readonly cells: number[]
}

export class Division {
  readonly #spec: VectorIndexSpec
  readonly #dimensions: number
  readonly #kernel: VectorKernel
  readonly #centres: Float32Array
  readonly #toCentres: Float32Array
  readonly #queries: Float32Array
  readonly #toQueries: Float32Array
  readonly #asked: readonly Asked[]
  readonly #counts: number[]
  /** For each cell, the sum of its vectors' squared distances from the centre. */
  readonly #squares: number[]
  readonly #strangenesses: number[] = []
  readonly #stride: number
  #placed = 0

  /** The sample is in random order. */
  constructor(spec: VectorIndexSpec, entries: number, sample: readonly Sampled[]) {
    const cells = cellsOf(entries)
    const dimensions = sample[0]!.vector.length
    const asked = sample.slice(0, ASKED)
    const words = [cells * dimensions, cells, asked.length * dimensions, asked.length]
    const pages = 1 + Math.ceil((4 * words.reduce((sum, each) => sum + each)) / PAGE_BYTES)
    this.#kernel = new VectorKernel(kernelMemory(pages, pages))
    let at = PAGE_BYTES
    const [centres, toCentres, queries, toQueries] = words.map((length) => {
      at += 4 * length
      return this.#kernel.floats(at - 4 * length, length)
    })
    this.#spec = spec
    this.#dimensions = dimensions
    this.#centres = centres!
    this.#toCentres = toCentres!
    this.#queries = queries!
    this.#toQueries = toQueries!
    this.#counts = new Array<number>(cells).fill(0)
    this.#squares = new Array<number>(cells).fill(0)
    this.#stride = Math.ceil(entries / COMPARED.count)
    this.#asked = asked.map((each) => ({ ...each, distances: [], cells: [] }))
    for (const [i, { vector }] of asked.entries()) this.#queries.set(vector, i * dimensions)
    this.#settle(sample)
  }

  #settle(sample: readonly Sampled[]): void {
    const cells = this.#counts.length
    const dimensions = this.#dimensions
    for (let cell = 0; cell < cells; cell++) this.#centres.set(sample[cell]!.vector, cell * dimensions)
    for (let round = 0; round < ROUNDS; round++) {
      const sums = new Float64Array(cells * dimensions)
      const counts = new Uint32Array(cells)
      for (const { vector } of sample) {
        const cell = this.#nearest(vector)
        counts[cell]!++
        for (let i = 0, to = cell * dimensions; i < dimensions; i++) sums[to + i]! += vector[i]!
      }
      for (let cell = 0; cell < cells; cell++) {
        const count = counts[cell]!
        // An empty one begins anew elsewhere.
        if (count === 0) this.#centres.set(sample[(round * cells + cell) % sample.length]!.vector, cell * dimensions)
        else for (let i = cell * dimensions; i < (cell + 1) * dimensions; i++) this.#centres[i] = sums[i]! / count
      }
    }
    // As they are stored.
    this.#centres.set(fromHalves(toHalves(this.#centres)))
  }

  #nearest(vector: Float32Array): number {
    const distances = this.#toCentres
    this.#kernel.distanceMany('l2-squared', vector, this.#centres, distances.length, this.#dimensions, distances)
    let nearest = 0
    for (let cell = 1; cell < distances.length; cell++) if (distances[cell]! < distances[nearest]!) nearest = cell
    return nearest
  }

  /** The vector's cell. Each vector is placed once. */
  place(key: Key, vector: Float32Array): number {
    const cell = this.#nearest(vector)
    this.#counts[cell]!++
    this.#squares[cell]! += this.#toCentres[cell]!
    if (this.#placed++ % this.#stride === 0) this.#strangenesses.push(strangeness(this.#spec, this.#cells, vector))
    const metric = CELL_METRICS[this.#spec.metric]!
    const distances = this.#toQueries
    this.#kernel.distanceMany(metric, vector, this.#queries, this.#asked.length, this.#dimensions, distances)
    const sign = metric === 'inner-product' ? -1 : 1
    for (const [i, asked] of this.#asked.entries()) if (asked.key !== key) note(asked, sign * distances[i]!, cell)
    return cell
  }

  finish(): Cells {
    const costs = DEPTHS.map((depth) => ({ depth, costs: [] as number[] }))
    for (const { vector, cells } of this.#asked) {
      const before = this.#readBefore(vector)
      for (const each of costs) each.costs.push(...cells.slice(0, each.depth).map((cell) => before[cell]! + 1))
    }
    const reach = costs.flatMap(({ depth, costs: all }) => {
      all.sort((a, b) => a - b)
      return RECALLS.map((recall) => ({
        depth,
        recall,
        entries: all[Math.ceil((recall + (1 - recall) * SPARE) * all.length) - 1]!,
      }))
    })
    const compared = this.#strangenesses.filter(Number.isFinite).sort((a, b) => a - b)
    const familiar = compared[Math.floor(COMPARED.share * compared.length)] ?? 0
    const cells = { ...this.#cells, centres: this.#centres.slice(), reach, familiar }
    if (this.#spec.metric !== 'inner-product') return cells
    const deviation = (sum: number, cell: number): number =>
      Number(Math.sqrt(sum / Math.max(1, this.#counts[cell]!) / this.#dimensions).toPrecision(3))
    return { ...cells, deviations: this.#squares.map(deviation) }
  }

  get #cells(): Pick<Cells, 'centres' | 'counts' | 'dimensions'> {
    return { dimensions: this.#dimensions, counts: this.#counts, centres: this.#centres }
  }

  /** For each cell, how many entries a search from `vector` reads before it. */
  #readBefore(vector: Float32Array): number[] {
    const metric = CELL_METRICS[this.#spec.metric]!
    const distances = this.#toCentres
    this.#kernel.distanceMany(metric, vector, this.#centres, distances.length, this.#dimensions, distances)
    const sign = metric === 'inner-product' ? -1 : 1
    const order = this.#counts.map((_, cell) => cell).sort((a, b) => sign * (distances[a]! - distances[b]!))
    const before: number[] = []
    let read = 0
    for (const cell of order) {
      before[cell] = read
      read += this.#counts[cell]!
    }
    return before
  }
}

function note({ distances, cells }: Asked, distance: number, cell: number): void {
  const most = DEPTHS.at(-1)!
  if (distances.length === most && distance >= distances[most - 1]!) return
  let at = distances.length
  while (at > 0 && distances[at - 1]! > distance) at--
  distances.splice(at, 0, distance)
  cells.splice(at, 0, cell)
  if (distances.length > most) {
    distances.pop()
    cells.pop()
  }
}
