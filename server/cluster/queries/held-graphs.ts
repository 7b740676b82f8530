/**
 * The graphs that this node keeps of vector indexes' entries in its ranges, and its answers to the coordinator's errands
 * (sql/vector/spread/holders.ts). Each graph is an ordinary live index over one range's entries (held-entries.ts), made from this node's own
 * store. It outlasts a change of coordinator, and goes when it is not named any more, or when its rows do.
 */
import type { RowsWatcher } from '../../../replication/ranges/host.ts'
import { distanceNamed } from '../../../sql/access/vector-spec.ts'
import { unpackVector } from '../../../sql/types/vector/packed.ts'
import { EntriesSearch } from '../../../sql/vector/exact/exact-search.ts'
import type { Graphs } from '../../../sql/vector/index-graph.ts'
import { LiveIndex } from '../../../sql/vector/live/live-index.ts'
import { byDistance, type Candidate } from '../../../sql/vector/live/live-search.ts'
import { TenantIndex } from '../../../sql/vector/live/tenant-index.ts'
import type { Reading } from '../../../sql/vector/reading.ts'
import { RowList } from '../../../sql/vector/row-list.ts'
import { Slices } from '../../../sql/vector/slices.ts'
import {
  type Answers,
  FEW_ENTRIES,
  type Keep,
  type Nearest,
  type Part,
  type PartStatus,
  partName,
  type Search,
} from '../../../sql/vector/spread/holders.ts'
import { statusOfAll } from '../../../sql/vector/status.ts'
import type { VectorIndexSpec, VectorSearch } from '../../../sql/vector/vector-index.ts'
import { forEachOperation, splitStored } from '../../../storage/engine/batch.ts'
import type { Batch } from '../../../storage/engine/engine.ts'
import { type Key, type Timestamp, timestamp } from '../../../storage/keys/brand.ts'
import { type KeySpan, TABLES } from '../../../storage/keys/map.ts'
import { atMost } from '../../../storage/router/far/reads.ts'
import type { Route, Whereabouts } from '../../../storage/router/whereabouts.ts'
import type { NodeOptions, NodeState } from '../options.ts'
import { HeldEntries, readingOf } from './held-entries.ts'

/** Without a word from any coordinator for so long, all graphs go. */
const UNASKED_MS = 60_000
/** A graph that has failed, as for lack of memory, is begun again after so long. */
const AGAIN_MS = 300_000

interface Held {
  readonly entries: HeldEntries
  /** A rolled-back index may have left its place to another. */
  readonly shape: string
  /** Of the round before: a copy that does not lead may be behind each route when it comes. */
  wish?: { readonly route: Route; readonly snapshot: Timestamp }
  opening?: Promise<void>
  index?: LiveIndex | TenantIndex | undefined
  failedAt?: number
}

export class HeldGraphs implements RowsWatcher {
  readonly #options: Pick<NodeOptions, 'openGraphs' | 'log'>
  readonly #state: NodeState
  readonly #whereabouts: Whereabouts
  /** By the names of their parts. */
  readonly #held = new Map<string, Held>()
  /** Searches under way, and what ends each. */
  readonly #searches = new Map<AbortController, KeySpan>()
  readonly #ending = new Set<Promise<unknown>>()
  #graphs: Graphs | undefined
  #unasked: NodeJS.Timeout | undefined

  constructor(options: Pick<NodeOptions, 'openGraphs' | 'log'>, state: NodeState, whereabouts: Whereabouts) {
    this.#options = options
    this.#state = state
    this.#whereabouts = whereabouts
  }

  // ── What the ranges do to the store ────────────────────────────────────────────────────────────────────────────

  applied(batches: readonly Batch[]): void {
    if (this.#held.size === 0) return
    for (const batch of batches)
      forEachOperation(batch.serialize(), (operation) => {
        if (operation.kind !== 'put' || operation.family !== 0) return
        const { user, timestamp: at } = splitStored(operation.key)
        for (const { entries } of this.#held.values()) {
          const { span } = entries
          // A new coordinator's clock may be behind a snapshot that the one before has named; a huge commit is better read from the store.
          if (span.from <= user && user < span.to && !entries.heard(user, timestamp(at))) this.gone(span)
        }
      })
  }

  gone({ from, to }: KeySpan): void {
    const isIn = (span: KeySpan): boolean => span.from < to && from < span.to
    for (const [name, { entries }] of this.#held) if (isIn(entries.span)) this.#free(name)
    for (const [ending, span] of this.#searches) if (isIn(span)) ending.abort()
  }

  // ── Keeping ────────────────────────────────────────────────────────────────────────────────────────────────────

  keep({ parts, snapshot }: Keep): Answers['keep'] {
    clearTimeout(this.#unasked)
    if (parts.length > 0) this.#unasked = setTimeout(() => this.gone(TABLES), UNASKED_MS).unref()
    const shapes = new Map(parts.map((part) => [partName(part.route), shapeOf(part)]))
    for (const [name, held] of this.#held) {
      const isDue = held.failedAt !== undefined && performance.now() - held.failedAt >= AGAIN_MS
      if (shapes.get(name) !== held.shape || isDue) this.#free(name)
      else if (held.index?.status.state === 'failed') this.#fail(held)
    }
    return parts.map((part) => {
      const held = this.#heldOf(part) ?? this.#hold(part)
      const wishes = [{ route: part.route, snapshot }, held.wish]
      const met = wishes.find((wish) => wish !== undefined && this.#whereabouts.has(wish.route))
      held.wish = wishes[0]!
      if (met !== undefined) this.#bringUp(held, part, atMost(met.route, met.snapshot))
      return statusOf(held)
    })
  }

  #heldOf(part: Part): Held | undefined {
    const held = this.#held.get(partName(part.route))
    return held?.shape === shapeOf(part) ? held : undefined
  }

  #hold(part: Part): Held {
    const { from, to } = part.route
    const held = { entries: new HeldEntries(this.#state.engine, { from, to }), shape: shapeOf(part) }
    this.#held.set(partName(part.route), held)
    return held
  }

  #bringUp(held: Held, part: Part, snapshot: Timestamp): void {
    if (held.failedAt !== undefined) return
    held.opening ??= held.entries.open(snapshot).then((isOpen) => {
      if (this.#heldOf(part) !== held) return
      if (isOpen) held.index = this.#indexOver(held.entries, specOf(part))
      else this.#free(partName(part.route))
    })
    held.opening
      .then(() => held.entries.advance(snapshot))
      .catch((error: unknown) => {
        if (held.failedAt !== undefined) return
        this.#warn(`index "${part.spec.name}" has no graph here: searches read its entries`, { err: error })
        this.#fail(held)
      })
  }

  #indexOver(kv: HeldEntries, spec: VectorIndexSpec): LiveIndex | TenantIndex {
    const options = { kv, graphs: (this.#graphs ??= this.#options.openGraphs()), file: undefined, warn: this.#warn }
    const make = (prefix: Key): LiveIndex => new LiveIndex(spec, prefix, options, true)
    return spec.tenantColumns > 0 ? new TenantIndex(spec, { ...options, make }, true) : make(spec.prefix)
  }

  readonly #warn = (message: string, fields: Record<string, unknown> = {}): void =>
    this.#options.log.warn(fields, message)

  #fail(held: Held): void {
    held.failedAt = performance.now()
    this.#end(held)
  }

  #free(name: string): void {
    this.#end(this.#held.get(name)!)
    this.#held.delete(name)
  }

  #end(held: Held): void {
    const { entries, index, opening } = held
    held.index = undefined
    entries.close()
    const closing = index
      ?.close(true)
      .catch((error: unknown) => this.#warn('a graph could not be closed', { err: error }))
    const ending: Promise<unknown> = Promise.allSettled([opening, closing]).then(() => this.#ending.delete(ending))
    this.#ending.add(ending)
  }

  // ── Searching ──────────────────────────────────────────────────────────────────────────────────────────────────

  /** While the store shows the part as its route asks. Rejects when `ending` is aborted, which the loss of the part's rows does too. */
  async search(errand: Search, ending: AbortController): Promise<Nearest> {
    const { route } = errand
    const snapshot = atMost(route, errand.snapshot)
    const held = this.#heldOf(errand)
    const index = held?.index
    const allow = errand.allow && RowList.of(errand.allow)
    let search: VectorSearch | undefined
    this.#searches.set(ending, route)
    try {
      if (index !== undefined) await held!.entries.advance(snapshot)
      ending.signal.throwIfAborted()
      search = searchOf(errand, index, readingOf(this.#state.engine, route, snapshot), allow)
      if (search instanceof EntriesSearch) ending.signal.addEventListener('abort', () => search!.close())
      return await nearestOf(search, errand, ending.signal)
    } finally {
      this.#searches.delete(ending)
      search?.close()
      allow?.release()
    }
  }

  async close(): Promise<void> {
    clearTimeout(this.#unasked)
    this.gone(TABLES)
    await Promise.all(this.#ending)
    await this.#graphs?.close()
  }
}

const specOf = ({ spec }: Part): VectorIndexSpec => ({ ...spec, distance: distanceNamed(spec.distanceSource) })

const shapeOf = ({ spec }: Part): string =>
  [spec.distanceSource, spec.dimensions, spec.quantization, spec.tenantColumns].join()

function statusOf({ index, failedAt }: Held): PartStatus | undefined {
  if (failedAt !== undefined) return { ...statusOfAll([]), state: 'failed', calibrations: [] }
  if (index === undefined) return undefined
  const { status } = index
  return { ...status, calibrations: index instanceof TenantIndex ? index.calibrations : [status.calibration] }
}

function searchOf(errand: Search, index: Held['index'], reading: Reading, allow: RowList | undefined): VectorSearch {
  const spec = specOf(errand)
  const { effort, staysHere, tenant } = errand
  const query = unpackVector(errand.query, spec.element, spec.dimensions)
  const isRough = spec.quantization !== 'none'
  const isFew = (index?.status.entries ?? 0) < FEW_ENTRIES || (!isRough && allow !== undefined && allow.count <= effort)
  const options = { effort, all: errand.all || isFew, staysHere, tenant, allow }
  // Smaller elements cannot tell which are the nearest of all.
  const isRead = index === undefined || (options.all && isRough)
  return isRead ? new EntriesSearch(spec, reading, query, options) : index.search(reading, query, options)
}

async function nearestOf(search: VectorSearch, { spec, count }: Search, signal: AbortSignal): Promise<Nearest> {
  const found: Candidate[] = []
  const slices = new Slices()
  let isAll = false
  while (!isAll && found.length < count) {
    if (slices.isOver) await slices.next()
    signal.throwIfAborted()
    const hits = await search.next()
    signal.throwIfAborted()
    isAll = hits === undefined
    for (const [hit, key] of hits?.keys.entries() ?? [])
      found.push({ name: key.slice(spec.rowPrefix.length), distance: hits!.distanceOf!(hit) })
  }
  found.sort(byDistance)
  return {
    names: found.map(({ name }) => name),
    distances: Float64Array.from(found, ({ distance }) => distance),
    isAll,
    visited: search.visited,
    isRead: search instanceof EntriesSearch,
  }
}
