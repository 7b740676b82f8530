/**
 * The vectors of a snapshot's index, divided into cells of neighbours. Over a network each step of a graph's walk would be a round
 * trip; of cells the centres are loaded once, then the few cells that lie nearest, all at once:
 *
 *     /table/<db>/<index's storage>/1/<cell, 2 bytes>/<row's own key>   ->   the vector's elements: an entry as any other (entry.ts)
 *     /table/<db>/<index's storage>/3                                   ->   centres, how many entries each cell has, `reach`
 */
import type { Key } from '../../../storage/keys/brand.ts'
import type { Kv } from '../../../storage/kv/kv.ts'
import { DISTANCES, type Metric } from '../../types/vector/distance.ts'
import { fromHalves, toHalves } from '../../types/vector/half.ts'
import type { VectorValue } from '../../types/vector/packed.ts'
import type { VectorIndexSpec } from '../vector-index.ts'

export const CELL_BYTES = 2

export interface Cells {
  readonly dimensions: number
  /** Entries of each. */
  readonly counts: readonly number[]
  /** One after the other. */
  readonly centres: Float32Array
  /** Measured: so many entries are read, cell after cell, until a share of the `depth` nearest is among them. */
  readonly reach: readonly { readonly depth: number; readonly recall: number; readonly entries: number }[]
  /** `reach` holds for queries whose `strangeness` is no more than this. Earlier files do not say. */
  readonly familiar?: number
  /** For the inner product: how far each cell's vectors deviate from its centre along one axis. */
  readonly deviations?: readonly number[]
}

export const cellKey = (cell: number): Key => String.fromCharCode(cell >> 8, cell & 255) as Key

/** Behind the entries and the rows that are left out (access/keys.ts). */
export const cellsKey = ({ prefix }: Pick<VectorIndexSpec, 'prefix'>): Key => `${prefix.slice(0, -1)}\x03` as Key

/** What an index measures, between vectors as `directed` gives them. */
export const CELL_METRICS: Readonly<Partial<Record<VectorIndexSpec['metric'], Metric>>> = {
  l2: 'l2-squared',
  cosine: 'l2-squared',
  'inner-product': 'inner-product',
  l1: 'l1',
}

/** An index's vector as floats; where only directions count, of length 1. */
export function directed({ metric }: Pick<VectorIndexSpec, 'metric'>, value: VectorValue): Float32Array {
  const floats = value instanceof Uint16Array ? fromHalves(value) : (value as Float32Array)
  if (metric !== 'cosine') return floats
  const length = Math.sqrt(floats.reduce((sum, each) => sum + each * each, 0))
  return length === 0 ? floats : floats.map((each) => each / length)
}

export function packCells({ centres, ...head }: Cells): Buffer {
  const text = Buffer.from(JSON.stringify(head))
  const begin = Buffer.alloc(4)
  begin.writeUInt32LE(text.length)
  return Buffer.concat([begin, text, new Uint8Array(toHalves(centres).buffer)])
}

function unpackCells(value: Buffer): Cells {
  const from = 4 + value.readUInt32LE(0)
  const head = JSON.parse(value.toString('utf8', 4, from)) as Omit<Cells, 'centres'>
  return { ...head, centres: fromHalves(new Uint16Array(Uint8Array.from(value.subarray(from)).buffer)) }
}

/** undefined: the index is not divided. */
export function readCells(kv: Kv, spec: VectorIndexSpec): Cells | undefined {
  const found = kv.get(cellsKey(spec))
  return found && unpackCells(found.buffer.subarray(found.start, found.end))
}

type Centres = Pick<Cells, 'centres' | 'counts' | 'dimensions'>

const ofCentres = ({ centres, counts, dimensions }: Centres, measure: (centre: Float32Array) => number): number[] =>
  counts.map((_, cell) => measure(centres.subarray(cell * dimensions, (cell + 1) * dimensions)))

/** How far a vector, as `directed` gives it, lies from the nearest centre. The length of a query changes no order of inner products. */
export function strangeness({ metric }: VectorIndexSpec, cells: Centres, vector: Float32Array): number {
  const measure = DISTANCES[metric === 'inner-product' ? 'cosine' : 'l2-squared']
  const distances = ofCentres(cells, (centre) => measure(vector, centre))
  return Math.min(...distances.filter((distance) => !Number.isNaN(distance)))
}

/** A cell's greatest inner products lie about so many deviations above its centre's. */
const DEVIATIONS = 2

/** Numbers of cells, the nearest first. A strange query has little in common with any centre, and its nearest lie in wide cells. */
export function nearestCells(spec: VectorIndexSpec, cells: Cells, query: Float32Array, isStrange: boolean): number[] {
  const metric = CELL_METRICS[spec.metric]!
  const sign = metric === 'inner-product' ? -1 : 1
  const hope = isStrange ? DEVIATIONS * Math.sqrt(DISTANCES['inner-product'](query, query)) : 0
  const distances = ofCentres(cells, (centre) => sign * DISTANCES[metric](query, centre)).map(
    (distance, cell) => distance - hope * (cells.deviations?.[cell] ?? 0),
  )
  return distances.map((_, cell) => cell).sort((a, b) => distances[a]! - distances[b]!)
}
