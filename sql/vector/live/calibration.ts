/**
 * How much a search finds for its effort, measured on the index itself: queries are asked of the graph, and its answers
 * compared with exact ones. For rare rows the same is done with random sets of allowed slots.
 *
 * A query is a stored vector, asked as if it were not stored (`without`): where such queries lie is where others of their
 * kind will.
 */
import pLimit from 'p-limit'
import type { GraphHits, GraphSearch, Slot } from '../graph/graph.ts'
import type { IndexGraph } from '../index-graph.ts'
import { turn } from '../slices.ts'
import { type CalibrationRow, type Curves, curvesOf, DEEP, effortBy, NEAR, ROOM } from './curves.ts'
import { graphJudge, type Judge, type Question } from './judge.ts'

/** Recall is measured of so many nearest: what lies further down takes more effort, how much depends on the data. */
export const DEPTHS = [NEAR, 20, 50, DEEP] as const
/** One query for so many slots, as long as exact answers take no more elements (queries times rows times dimensions). */
const EXACT_ELEMENTS = 12e9
const SLOTS_A_QUERY = 16
export const EFFORTS = [10, 20, 40, 80, 160, 320, 640, 1280]

interface Survey {
  readonly depths: readonly number[]
  readonly efforts: readonly number[]
  readonly queries: { readonly min: number; readonly max: number }
}
const COMMON: Survey = { depths: DEPTHS, efforts: EFFORTS, queries: { min: 160, max: 400 } }
/** Long answers cost more, and differ less from query to query. */
const LONG: Survey = {
  depths: [200, 400, 800],
  efforts: [160, 320, 640, 1280, 2560, 5120],
  queries: { min: 32, max: 32 },
}

const SHARES = [1, 0.1, 0.01]
/** A recall that more effort need not better. */
const ENOUGH = 0.998
/** Its multiples lie evenly between 0 and 1, however many are taken. */
const GOLDEN = (Math.sqrt(5) - 1) / 2
/** Up to so many elements (rows times dimensions) that match are measured exactly; above, a graph is asked for them alone. */
export const GATHER_ELEMENTS = 15_000_000
/** A smaller index is searched whole by any effort. */
const SLOTS_MIN = 200
/** Entries that are measured one after the other while a walk looks at what it keeps a candidate for: measured, 2,000 to 100,000. */
export const WALKED = 20
/** What was measured says nothing of a graph that is so many times as large. */
export const OUTGROWN = 2
/** Candidates of a quantized graph until it has measured itself: its codes may say next to nothing of the distances. */
const UNMEASURED = 10_000
/** Before anything was measured, at least: as in 100,000 word vectors. */
const ASSUMED: readonly CalibrationRow[] = [
  { share: 1, depth: NEAR, effort: 60, recall: 0.9, error: 0 },
  { share: 1, depth: NEAR, effort: 130, recall: 0.95, error: 0 },
  { share: 1, depth: NEAR, effort: 300, recall: 0.98, error: 0 },
  { share: 1, depth: NEAR, effort: 500, recall: 0.99, error: 0 },
]

/**
 * So many graphs are measured at once. Each asks a query in every turn of the event loop: with a thousand partitions at once, a
 * statement would wait for a thousand queries whenever it gives way.
 */
export const MEASURED_AT_ONCE = 4
const inTurn = pLimit(MEASURED_AT_ONCE)
/** Until those that wait for their turn now have had it. */
export const behindWaiting = (): Promise<void> => inTurn(() => {})

export class Calibration {
  #table: readonly CalibrationRow[] = []
  /** By descending share. */
  #curves = curvesOf(ASSUMED)
  #askedCurves: Curves | undefined
  #running: Promise<void> | undefined
  /** How often it was asked to run. */
  #runs = 0
  /** Those that the table is of. */
  slots = 0

  get table(): readonly CalibrationRow[] {
    return this.#table
  }

  restore(table: readonly CalibrationRow[]): void {
    this.#table = table
    this.#curves = curvesOf(table.length > 0 ? table.filter((row) => !isAsked(row)) : ASSUMED)
    this.#askedCurves = curvesOf(table.filter(isAsked))[0]
  }

  /** Whether real queries find less than stored vectors. */
  get isAskedHarder(): boolean {
    return this.#askedCurves !== undefined
  }

  /** Earlier releases measured fewer depths. */
  get isComplete(): boolean {
    return this.#table.some((row) => row.depth === DEPTHS[1] && !isAsked(row))
  }

  takeAsked(rows: readonly CalibrationRow[]): void {
    if (rows.length > 0 || this.isAskedHarder) this.restore([...this.#table.filter((row) => !isAsked(row)), ...rows])
  }

  /** Measures the linked part of a graph; gives way between queries. `judging`: what is truly near, where the graph does not know. False: it has not. */
  async run(graph: IndexGraph, linked: number, isOver: () => boolean, judging?: () => Judge): Promise<boolean> {
    if (linked < SLOTS_MIN) return false
    // The graph may have grown or been replaced during a run: the last of those who asked meanwhile comes next.
    const number = ++this.#runs
    if (this.#running !== undefined) await this.#running
    if (number !== this.#runs) return false
    let ended = (): void => {}
    this.#running = new Promise((resolve) => (ended = resolve))
    try {
      return await inTurn(() => this.#measure(graph, linked, isOver, judging))
    } finally {
      this.#running = undefined
      ended()
    }
  }

  async #measure(graph: IndexGraph, linked: number, isOver: () => boolean, judging?: () => Judge): Promise<boolean> {
    let judge: Judge | undefined
    try {
      // A commit that is being followed is to be seen.
      await turn()
      if (isOver()) return false
      judge = judging?.() ?? graphJudge(graph, linked, isOver)
      const table: CalibrationRow[] = []
      for (const [i, share] of SHARES.entries()) {
        // Of rows that are rarer than the share before, fewer are measured exactly.
        const most = linked * (SHARES[i - 1] ?? Infinity)
        if (linked * share < NEAR * 4 || most * Math.max(1, graph.spec.dimensions) <= GATHER_ELEMENTS) break
        for (const survey of share === 1 ? [COMMON, LONG] : [COMMON]) {
          const rows = await measureShare(graph, judge, linked, share, survey, isOver)
          if (rows === undefined) return false
          if (rows.length === 0) break
          table.push(...rows)
        }
      }
      this.restore(table.length === 0 ? table : [...table, ...this.#table.filter(isAsked)])
      this.slots = linked
      return true
    } finally {
      judge?.close()
    }
  }

  /** The least effort that was measured to find `recall` of `limit` rows; all slots when nothing less is sure. */
  effortFor(recall: number, limit: number, share: number, slots: number, isQuantized = false): number {
    if (recall >= 1) return Math.max(limit, slots)
    // Rows of the share next below what is asked: rarer rows are harder to find.
    const curves = this.#curves.find((each) => each.share <= share) ?? this.#curves.at(-1)!
    // Too far from it to be guessed: the graph falls into parts.
    const stored = effortBy(curves, recall, limit) ?? slots
    const most = EFFORTS.at(-1)! + ROOM * Math.max(0, limit - NEAR)
    // Somebody's odd queries do not make scans of everybody's: the average has to fall short.
    const ceiling = this.#askedCurves?.byDepth[0]?.at(-1)?.ceiling ?? 1
    const bound = ceiling < recall ? Math.max(most, slots) : most
    const asked = this.#askedCurves && Math.min(effortBy(this.#askedCurves, recall, limit) ?? bound, bound)
    // After a build or a load nothing is known yet, and whoever tries an index does so just then.
    const isUnknown = this.#table.length === 0 || (this.slots > 0 && slots > this.slots * OUTGROWN)
    const careful = Math.max(Math.min(slots / WALKED, most), isQuantized ? Math.min(slots, UNMEASURED) : 0)
    return Math.ceil(Math.max(limit, stored, asked ?? 0, isUnknown ? careful : 0))
  }
}

const isAsked = (row: CalibrationRow): boolean => row.isAsked === true

/** For each depth: how many there are to be found, and the distance of the last of them. */
type Wanted = readonly { readonly count: number; readonly bound: number }[]

export const wantedOf = (nearest: Float64Array, depths: readonly number[]): Wanted =>
  depths.map((depth) => {
    const count = Math.min(depth, nearest.length)
    return { count, bound: nearest[count - 1]! }
  })

/** Of a search's first answer, by depth. */
export async function recallsOf(
  search: GraphSearch,
  judge: Judge,
  question: Question,
  wanted: Wanted,
): Promise<readonly number[]> {
  const distances = await judge.measured(question, await first(search))
  return wanted.map(({ count, bound }) => {
    // What is as near as the last of them is as good.
    let good = 0
    while (good < count && good < distances.length && distances[good]! <= bound) good++
    return good / count
  })
}

export function meanOf(recalls: readonly number[]): Pick<CalibrationRow, 'recall' | 'error'> {
  const recall = recalls.reduce((sum, each) => sum + each, 0) / recalls.length
  const squares = recalls.reduce((sum, each) => sum + (each - recall) ** 2, 0)
  return { recall, error: Math.sqrt(squares) / recalls.length }
}

interface Asked {
  readonly slot: number
  readonly wanted: Wanted
}

async function measureShare(
  graph: IndexGraph,
  judge: Judge,
  linked: number,
  share: number,
  survey: Survey,
  isOver: () => boolean,
): Promise<CalibrationRow[] | undefined> {
  const allow = share === 1 ? undefined : randomBits(linked, share)
  const options = { until: linked, ...(allow === undefined ? {} : { allow }) }
  const depths = survey.depths.filter((depth) => linked * share >= depth * 4)
  if (depths.length === 0) return []
  const asked: Asked[] = []
  /** Stored twice: they would be found too easily, their twins lead to what is near. */
  const twins: Asked[] = []
  const most = Math.min(linked / SLOTS_A_QUERY, EXACT_ELEMENTS / (linked * Math.max(1, graph.spec.dimensions)))
  const queries = Math.min(linked, Math.max(survey.queries.min, Math.min(survey.queries.max, Math.floor(most))))
  for (let i = 0; i < queries * 2 && asked.length < queries;) {
    const slots: Slot[] = []
    for (const end = Math.min(queries * 2, i + queries - asked.length); i < end; i++) {
      // Early and late ones alike: those that came first are found more easily.
      const slot = Math.floor(((i * GOLDEN) % 1) * linked)
      if (graph.deleted(slot) === Infinity) slots.push(slot)
    }
    const nearest = await judge.nearest(slots, depths.at(-1)! + 1, allow)
    if (nearest === undefined) return undefined
    for (const [at, slot] of slots.entries()) {
      const hits = nearest[at]!
      const others = hits.distances.filter((_, j) => hits.slots[j] !== slot)
      const wanted = wantedOf(others, depths)
      if (others.length > 0) (isTwice(graph, slot, hits) ? twins : asked).push({ slot, wanted })
    }
  }
  if (asked.length < survey.queries.min) asked.push(...twins.slice(0, queries - asked.length))
  if (asked.length === 0) return []
  const rows: CalibrationRow[] = []
  for (const effort of survey.efforts) {
    const found: (readonly number[])[] = []
    for (const { slot, wanted } of asked) {
      const query = Uint8Array.from(graph.vector(slot))
      found.push(await recallsOf(graph.search(query, { ...options, effort, without: slot }), judge, slot, wanted))
      await turn()
      if (isOver()) return undefined
    }
    const measured = depths.map((depth, i) => ({ share, depth, effort, ...meanOf(found.map((each) => each[i]!)) }))
    rows.push(...measured.filter(({ depth }) => effort * 2 > depth))
    if (measured.every(({ recall }) => recall >= ENOUGH)) break
  }
  return rows
}

/** Whether another slot holds the same vector: the same elements, at the same distance. */
function isTwice(graph: IndexGraph, slot: Slot, { slots, distances }: GraphHits): boolean {
  const own = slots.indexOf(slot)
  const elements = Uint8Array.from(graph.vector(slot))
  return slots.some(
    (other, i) =>
      other !== slot &&
      (own === -1 || distances[i] === distances[own]) &&
      Buffer.compare(graph.vector(other), elements) === 0,
  )
}

async function first(search: GraphSearch): Promise<GraphHits> {
  try {
    return (await search.next()) ?? { slots: new Uint32Array(0), distances: new Float64Array(0) }
  } finally {
    search.close()
  }
}

/** The same for the same numbers: a calibration can be repeated. */
function randomBits(count: number, share: number): Uint8Array {
  const bits = new Uint8Array((count + 7) >> 3)
  const below = share * 2 ** 32
  let state = 0x9e3779b9
  for (let i = 0; i < count; i++) {
    state ^= state << 13
    state ^= state >>> 17
    state ^= state << 5
    if (state >>> 0 < below) bits[i >> 3] = bits[i >> 3]! | (1 << (i & 7))
  }
  return bits
}
