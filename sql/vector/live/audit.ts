/**
 * Questions need not lie where the stored vectors do: a sentence among passages, a caption among pictures. So some of the queries
 * that are really asked are asked again in the background, exactly and with each effort. Where they find clearly less than the
 * calibration has, their curve counts too.
 */
import { createHash } from 'node:crypto'
import type { IndexGraph } from '../index-graph.ts'
import { turn } from '../slices.ts'
import { DEPTHS, EFFORTS, meanOf, recallsOf, wantedOf } from './calibration.ts'
import type { CalibrationRow } from './curves.ts'
import type { Judge } from './judge.ts'

/** The latest so many queries are judged together: few tell soon of a great change, many of a small one. */
const WINDOWS = [8, 16, 32, 64, 128, 256]
/** Standard errors by which they must find less: to begin to count, and to go on. */
const CLEARLY = { first: 3, still: 2 }
/** Of one query's recall, at least: a few may agree by chance. */
const DEVIATION_MIN = 0.1
/** They are compared at the first effort at which stored vectors find so much. */
const COMPARED_AT = 0.9
/** The latest so many, missing so much more, raise a doubt; so many that find less settle it. */
const DOUBT = { queries: 4, missed: 0.15, settledBy: 64 }
/** Standard errors by which the recall of so many may lie above what was measured. */
const CEILING_ERRORS = 1
/** Audits take this share of the time, of all indexes together; one that is in doubt may borrow so many milliseconds. */
const TIME = { share: 0.02, borrowedMs: 1000 }
/** An audit that takes longer for each vector in a graph's memory has waited for others' work. */
const VECTOR_MS = { each: 0.0002, byte: 0.0000005 }

/** When the audits so far are paid for; Infinity during one. */
let paidAt = 0

/** By effort and depth. It ends with the effort that has found all. */
type Recalls = readonly (readonly number[])[]

export interface AuditedQuery {
  /** In the column's elements, and in the graph's. */
  readonly packed: Uint8Array
  readonly walked: Uint8Array
}

export interface AuditedGraph {
  readonly graph: IndexGraph
  readonly linked: number
  /** Changes when it has grown. */
  readonly edition: number
  judging(): Judge
  isOver(): boolean
}

export class Audit {
  /** By a digest of the query, the latest last. `edition`: of the graph, when it was asked. */
  readonly #audited = new Map<string, { readonly edition: number; readonly recalls: Recalls }>()

  #isInDoubt = true

  get isDue(): boolean {
    return paidAt <= performance.now() + (this.#isInDoubt ? TIME.borrowedMs / TIME.share : 0)
  }

  /** False: it tells nothing new. */
  async add(query: AuditedQuery, audited: AuditedGraph): Promise<boolean> {
    const { linked, edition } = audited
    const digest = createHash('sha256').update(query.packed).digest('base64')
    const began = performance.now()
    const from = Math.max(paidAt, began)
    paidAt = Infinity
    try {
      const recalls = this.#audited.get(digest)?.edition === edition ? undefined : await measure(query, audited)
      if (recalls === undefined) return false
      this.#audited.delete(digest)
      this.#audited.set(digest, { edition, recalls })
      if (this.#audited.size > WINDOWS.at(-1)!) this.#audited.delete(this.#audited.keys().next().value!)
      return true
    } finally {
      const most =
        query.walked === query.packed ? linked * (VECTOR_MS.each + query.packed.length * VECTOR_MS.byte) : Infinity
      paidAt = from + Math.max(1, Math.min(performance.now() - began, most)) / TIME.share
    }
  }

  /** The queries' curves; none where they find as much as the table's stored vectors. undefined: too few to tell. */
  rowsBeside(table: readonly CalibrationRow[]): readonly CalibrationRow[] | undefined {
    const curve = table.filter(({ share, depth, isAsked }) => share === 1 && depth === DEPTHS[0] && isAsked !== true)
    const stored = curve.find(({ recall }) => recall >= COMPARED_AT) ?? curve.at(-1)
    if (stored === undefined || this.#audited.size < WINDOWS[0]!) return undefined
    const all = Array.from(this.#audited.values(), ({ recalls }) => recalls)
    const step = EFFORTS.indexOf(stored.effort)
    const counts = table.some(({ isAsked }) => isAsked)
    let clearest = { errors: counts ? CLEARLY.still : CLEARLY.first, latest: [] as readonly Recalls[] }
    for (const size of WINDOWS) {
      const latest = all.slice(-size)
      const { recall, error } = meanAt(latest, step, 0)
      const least = DEVIATION_MIN / Math.sqrt(latest.length)
      const errors = (stored.recall - recall) / Math.hypot(Math.max(error, least), stored.error)
      if (errors > clearest.errors) clearest = { errors, latest }
    }
    const missed = stored.recall - meanAt(all.slice(-DOUBT.queries), step, 0).recall
    this.#isInDoubt = missed > DOUBT.missed && clearest.latest.length < DOUBT.settledBy
    if (clearest.latest.length > 0) return rowsOf(clearest.latest, all.slice(-DOUBT.settledBy))
    // What was learned before a restart is not unlearned from a few.
    return all.length < DOUBT.settledBy ? undefined : []
  }
}

async function measure(
  { packed, walked }: AuditedQuery,
  { graph, linked, judging, isOver }: AuditedGraph,
): Promise<Recalls | undefined> {
  // Its own answer goes first.
  await turn()
  if (isOver()) return undefined
  const judge = judging()
  try {
    const [nearest] = (await judge.nearest([packed], DEPTHS.at(-1)!, undefined)) ?? []
    if (nearest === undefined || !Number.isFinite(nearest.distances.at(-1))) return undefined
    const wanted = wantedOf(nearest.distances, DEPTHS)
    const recalls: (readonly number[])[] = []
    for (const effort of EFFORTS) {
      recalls.push(await recallsOf(graph.search(walked, { until: linked, effort }), judge, packed, wanted))
      await turn()
      if (isOver()) return undefined
      if (recalls.at(-1)!.every((recall) => recall === 1)) break
    }
    return recalls
  } finally {
    judge.close()
  }
}

const meanAt = (all: readonly Recalls[], step: number, level: number): ReturnType<typeof meanOf> =>
  meanOf(all.map((recalls) => recalls[step]?.[level] ?? 1))

const rowsOf = (clearest: readonly Recalls[], many: readonly Recalls[]): readonly CalibrationRow[] =>
  EFFORTS.flatMap((effort, step) =>
    DEPTHS.map((depth, level): CalibrationRow => {
      const row = { share: 1, depth, effort, ...meanAt(clearest, step, level), isAsked: true } as const
      const { recall, error } = meanAt(many, step, level)
      return many.length < DOUBT.settledBy ? row : { ...row, ceiling: Math.min(1, recall + CEILING_ERRORS * error) }
    }),
  ).filter(({ effort, depth }) => effort * 2 > depth)
