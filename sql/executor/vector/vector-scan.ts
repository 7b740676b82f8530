/**
 * The nearest rows by a vector index. The index proposes row keys, nearest first; the rows come by batches of gets at the
 * transaction's snapshot, are filtered and measured with the operator's own function, and go up sorted by that:
 *
 *     search.next() → keys → rows → filter → distance → the `wanted` nearest, in order
 *           ↑                                    │
 *           └──────── too few have passed ───────┘      … and when that would read more than the table holds: exactly
 *
 * Exactly means: the table is scanned, filtered, measured, sorted. That is also what happens while the index cannot serve
 * the snapshot, and for what it cannot compare with (NULL, other dimensions: the operator itself then raises the error).
 * A row comes once, whatever the ways it was found on; min(LIMIT, matching rows) rows come always. Whoever asks for more
 * than the limit gets all other rows, by ever deeper searches, but those found late out of order (planner/select/late-rows.ts).
 */
import type { Key } from '../../../storage/keys/brand.ts'
import { invariant } from '../../../storage/keys/invariant.ts'
import { prefixSpan } from '../../../storage/keys/map.ts'
import { PAGE_HEADER_BYTES } from '../../../storage/kv/kv.ts'
import { clusteredIndex, keyColumn, keyReader, leftOutPrefix, pointWriter, rowPrefix } from '../../access/keys.ts'
import { vectorIndexSpec } from '../../access/vector-spec.ts'
import type { IndexKey, RelationRow } from '../../catalog/catalog.ts'
import type { Value } from '../../types/value.ts'
import { dimensionsOf, type VectorValue } from '../../types/vector/packed.ts'
import { GATHER_ELEMENTS } from '../../vector/live/calibration.ts'
import { RowList } from '../../vector/row-list.ts'
import { staysHere, type VectorSettings } from '../../vector/settings.ts'
import type { Hits, NodeShare, SearchOptions, VectorIndex, VectorSearch } from '../../vector/vector-index.ts'
import type { CompileEnv } from '../env.ts'
import { compilePredicate, compileValue } from '../expression/compile.ts'
import { compileLimits } from '../limit.ts'
import {
  BATCH_ROWS,
  type Execution,
  type MutableRow,
  type Operator,
  Pause,
  SLICE_OVER,
  type Step,
  type Steps,
} from '../operator.ts'
import { MUST_NOT_WAIT } from '../pace.ts'
import { boundValue } from '../scan/bound-value.ts'
import { compileKeys } from '../scan/index-keys.ts'
import { compilePages } from '../scan/scan.ts'
import { inBatches } from '../simple.ts'
import { chooseEffort, type Effort, isEffortSet, isGatherBetter } from './vector-effort.ts'
import { compileExact } from './vector-exact.ts'
import { mayBeTried, tried } from './vector-filtered.ts'
import { Gathered, nearestRows, without } from './vector-gather.ts'
import { Nearest } from './vector-nearest.ts'
import { sample } from './vector-sample.ts'
import { noteShare } from './vector-shares.ts'
import { type Keys, note, type Run, rowsPlan, type Site, type VectorScan } from './vector-site.ts'

/** Rows looked at before the share that passes the filter is judged by them. */
const TRUSTED_ROWS = 64
/** A search is begun anew, so often, by the share that was seen to pass: going on finds worse than going far at once. */
const SEARCHES = 3
/** It is also begun anew when enough have passed, but from so many times further down than its effort was chosen for. */
const TOO_DEEP = 2
/** A search that is begun anew is for so many rows at least: for fewer it would not get past the rows that were dropped. */
const WIDER_ROWS = 4
/** Hits whose distances differ by less (relatively) may be in another order than the operator has them. */
const TIE = 1e-5
/** Of rows that another index names, so many more than are wanted are put in order: some may not pass what else is asked, or are as near as the last. */
const MORE_GATHERED = 16
const MORE_EQUAL = 4
/** Rows that are got ready beyond those that were wanted, when somebody asks on. */
const MORE_ROWS = 100
/** When a search's rows have gone up and more are asked for, the next is made for so many times as many. */
const DEEPER = 4
/** A scan takes so many times as long when many of its rows are sorted. */
const SORTED_SCAN = 2
/** Of so few rows that another index names, the vectors are fetched from other nodes; more are measured there. */
const FETCHED_ROWS_MAX = 64

export function compileVectorScan(plan: VectorScan, env: CompileEnv): Operator {
  const table = env.catalog.relation(plan.table)
  const index = env.catalog.relation(plan.index)
  invariant(table !== undefined && index?.index !== undefined, `index ${plan.index}`)
  const spec = vectorIndexSpec(env.catalog, table, index)
  const value = compileValue(plan.value, env)
  const within = compilePredicate(plan.within, env)
  const keysOf = (from: VectorScan['gather']) => from && compileKeys(from as Parameters<typeof compileKeys>[0], env)
  const keys = keysOf(plan.gather)
  const pages = (measured: boolean) => compilePages(rowsPlan(plan, plan.rest, measured), env)
  let measuring: ReturnType<typeof pages> | undefined
  let plain: typeof measuring
  const site: Site = {
    plan,
    spec,
    query: boundValue(plan.query, env),
    tenant: tenantKey(plan, index.index.keys.slice(0, -1), env),
    limits: compileLimits(plan.limit, plan.offset, env),
    value,
    within,
    pages: (measured) =>
      measured && plan.measured.length > 0 ? (measuring ??= pages(true)) : (plain ??= pages(false)),
    rowOfKey: rowReader(plan, table, env),
    keys,
    otherwise: keysOf(plan.otherwise),
    leftOut: leftOutPrefix(env.catalog.databaseOid, index),
    exact: compileExact(plan, spec, value, within, keys, env),
    isTried: keys === undefined && plan.share < 1 && mayBeTried(plan.filter, env.catalog),
  }
  return {
    run(x) {
      return nearest(site, x)
    },
  }
}

/** Rows whose wanted columns are all in their keys; undefined: the rows have to be read. */
function rowReader(plan: VectorScan, table: RelationRow, env: CompileEnv): Site['rowOfKey'] {
  if (plan.rest !== undefined || plan.withKey) return undefined
  const { catalog } = env
  return keyReader(rowPrefix(catalog.databaseOid, table), clusteredIndex(catalog, table), plan.wanted, catalog)
}

/** The values of the leading columns as entries' keys have them; undefined when one is NULL or fits no row. */
function tenantKey(plan: VectorScan, keys: readonly IndexKey[], env: CompileEnv): (x: Execution) => Key | undefined {
  if (keys.length === 0) return () => undefined
  const write = pointWriter({ prefix: '' as Key, columns: keys.map((key) => keyColumn(key, env.catalog)) })
  const values = plan.tenant.map((e) => boundValue(e, env))
  return (x) => write(values.map((value) => value(x)))
}

function* nearest(site: Site, x: Execution): Steps {
  const { plan, spec } = site
  const { skip, count } = site.limits(x)
  if (count === 0) return
  const query = site.query(x)
  const tenant = site.tenant(x)
  if (plan.tenant.length > 0 && tenant === undefined) return
  const wanted = skip + count + (plan.ties ? 1 : 0)
  const run: Run = {
    x,
    query,
    wanted,
    depth: wanted,
    given: new Set(),
    read: 0,
    instrument: x.instruments?.get(plan),
  }
  x.refuseMoved?.(x.catalog, plan.table)
  const index = x.vectors.open(spec)
  x.counters.relation(spec.index).scans++
  const fits = query !== null && (spec.dimensions < 0 || dimensionsOf(query as VectorValue) === spec.dimensions)
  // Nothing is to be missed, and the index cannot measure all: what no link of a graph leads to would be found too late.
  const sure = (): boolean => {
    if (site.keys !== undefined) return false
    const { effort, all } = chooseEffort(index, x.vectorSettings, run.depth, plan.share, false)
    // All candidates of a quantized graph are read, anew in each deeper search.
    const isRereading = run.depth > wanted && index.spec.quantization !== 'none'
    const part = isRereading ? Math.min(1, scanShare(spec.dimensions) * SORTED_SCAN) : 1
    return !all && effort >= index.status.entries * part
  }
  const isWalked = ({ further }: Run): boolean =>
    isServed() && (further !== 1 || !(sure() || chooseEffort(index, x.vectorSettings, wanted, plan.share, false).all))
  // The rows that the index leaves out are few, or none.
  if (plan.others && (plan.nulls === 'first' || plan.nans === 'first')) {
    yield* site.exact(run, { rows: yield* leftOut(site, x, tenant), firstOnly: true })
  }
  if (mayWait(x)) {
    if (fits && index.coming !== undefined) yield* settled(index.coming)
    if (x.crowded()) yield SLICE_OVER
  }
  // An index knows one row for a key, not the snapshot's row beneath one of the transaction's own.
  const isServed = (): boolean =>
    fits && !x.txn.hasBeneath && (mayWait(x) || index.isSpread !== true) && index.isReadyFor(x.txn)
  if (site.isTried && !isEffortSet(spec, x.vectorSettings) && isServed())
    yield* tried(index, run, plan.wanted.length, (trial) =>
      isWalked(trial) ? searched(site, trial, index, tenant) : [],
    )
  while (isServed() && !sure()) {
    const rest = yield* searched(site, run, index, tenant)
    if (rest === 'none') return
    if (rest === 'exactly') break
    run.depth = run.given.size * DEEPER
  }
  note(run, 'Search Method', 'exact scan')
  yield* site.exact(run)
}

/** In a subquery or a function that has to answer at once, a wait would have the statement begin anew, and wait again, for ever. */
const mayWait = (x: Execution): boolean => x.kept.get(MUST_NOT_WAIT) !== true && x.context.mustAnswer !== true

/** Keys of the rows whose vectors the index leaves out. */
function* leftOut(site: Site, x: Execution, tenant: Key | undefined): Generator<Pause, RowList, undefined> {
  const { rowPrefix } = site.spec
  const prefix = `${site.leftOut}${tenant ?? ''}` as Key
  const rows = new RowList()
  const scanner = x.txn.scan(prefixSpan(prefix))
  try {
    for (let page = scanner.next(BATCH_ROWS); page !== undefined; page = scanner.next(BATCH_ROWS)) {
      const { buffer, bytes } = page
      for (let o = 0; o < bytes;) {
        const at = o + PAGE_HEADER_BYTES + buffer.readUInt32LE(o)
        rows.addKey((rowPrefix + buffer.latin1Slice(o + PAGE_HEADER_BYTES + prefix.length, at)) as Key)
        o = at + buffer.readUInt32LE(o + 4)
      }
      if (x.sliceOver()) yield SLICE_OVER
    }
  } finally {
    scanner.close()
  }
  return rows
}

function* settled<T>(value: T | Promise<T>): Generator<Pause, T, undefined> {
  if (!(value instanceof Promise)) return value
  let result: { readonly value: T } | { readonly error: unknown } | undefined
  yield new Pause(
    value.then(
      (answer) => {
        result = { value: answer }
      },
      (error: unknown) => {
        result = { error }
      },
    ),
  )
  invariant(result !== undefined, 'a pause ends when its promise does')
  if ('error' in result) throw result.error
  return result.value
}

/** What an index proposes, and what of it may be trusted. */
interface Proposals {
  readonly search: VectorSearch
  /** All rows that can match, when they are known. */
  readonly rows: RowList | undefined
  /** Of a search that may be begun anew with more; undefined: somebody has set it, or nothing depends on it. */
  readonly effort: number | undefined
  /** The share of the hits that this effort expects to pass. */
  readonly expected: number
  /** What comes later is further away: each row is measured. */
  readonly isSure: boolean
}

/** How the rows that a search has not given are to be found. */
type Rest = 'none' | 'deeper' | 'exactly'

function* searched(
  site: Site,
  run: Run,
  index: VectorIndex,
  tenant: Key | undefined,
): Generator<Step, Rest, undefined> {
  const { plan, spec } = site
  const { x, depth } = run
  const { otherwise } = site
  const isGathered = (): boolean =>
    isGatherBetter(plan, spec.dimensions, depth, chooseEffort(index, x.vectorSettings, depth, plan.share, false))
  const keys = site.keys ?? (otherwise !== undefined && isGathered() ? otherwise : undefined)
  let { search, rows, effort, expected, isSure } = yield* proposals(site, run, index, tenant, keys)
  const distanceAt = plan.wanted.length
  const found = new Nearest(distanceAt)
  const vectorOf = site.value.bind(x)
  const holds = site.within.bind(x)
  // Not the catalog's: after ALTER INDEX the graph is still as it was made.
  const isRough = index.spec.quantization !== 'none'
  const relaxed =
    (spec.method === 'hnsw' ? x.vectorSettings.iterativeScan : x.vectorSettings.ivfflatIterativeScan) ===
    'relaxed_order'
  /** Of the rows that are fetched: those that another index names match, mostly. */
  const passing = (): number =>
    Math.min(1, Math.max(0.01, rows === undefined ? plan.share : (plan.share * plan.entries) / Math.max(1, rows.count)))
  let share = passing()
  const isFirst = depth === run.wanted
  /** What a walk finds beyond the rows that its effort was chosen for keeps no promise. */
  const isSpent = (): boolean => run.given.size >= depth && !isSure && !relaxed && !isEffortSet(spec, x.vectorSettings)
  const more = (): number => (run.given.size < depth ? Math.min(MORE_ROWS, depth - run.given.size) : MORE_ROWS)
  let goal = isFirst ? Math.max(1, depth - run.given.size) : more()
  let fetched = 0
  let passed = 0
  let ended = false
  /** Keys that were fetched for searches before this one, and how far those came. */
  let seen = isFirst ? undefined : new Set(run.given)
  let reached = Number.NEGATIVE_INFINITY
  let searches = 1
  let isMissed = false
  try {
    for (let answers = 0; !ended; answers++) {
      const next = search.next()
      if (next instanceof Promise && !mayWait(x)) {
        // Its answer is not needed, and its thread may end before it comes.
        next.catch(() => undefined)
        return 'exactly'
      }
      const answer: Hits | undefined = next instanceof Promise ? yield* settled(next) : next
      if (answer === undefined) break
      const hits = seen === undefined ? answer : without(answer, seen)
      const { keys, distances } = hits
      const mayWiden = answers === 0 && effort !== undefined && !relaxed && searches < SEARCHES && Number.isFinite(goal)
      /** Of the hits down to the last row that is to go up, the share that passes; only where it is far below `expected`. */
      let scarce: number | undefined
      const isScarce = (): boolean => {
        if (scarce !== undefined || !mayWiden || isSure) return scarce !== undefined
        const last = found.reach(goal)
        const down = 1 + answer.distances.findLastIndex((distance) => distance < last)
        if (down > (depth / expected) * TOO_DEEP) scarce = (run.given.size + goal) / down
        return scarce !== undefined
      }
      for (let at = 0; at < keys.length;) {
        // Within the first answer nothing that is still to come is nearer.
        const inOrder = answers === 0 && !isRough && distances[at]! >= reached && scarce === undefined
        if (inOrder && found.count >= goal && !isTie(distances, at) && !isScarce()) {
          if (run.instrument !== undefined && run.given.size === 0) yield* sample(site, run, found, index)
          yield* give(site, run, found.take(goal))
          if (isSpent()) return 'deeper'
          goal = more()
        }
        const need = inOrder && Number.isFinite(goal) ? Math.ceil(Math.max(1, goal - found.count) / share) : BATCH_ROWS
        const to = Math.min(keys.length, at + Math.min(need, BATCH_ROWS))
        const batch = rowsOfKeys(site, hits, at, to) ?? (yield* rowsRead(site, run, vectorOf, hits, at, to))
        passed += batch.length
        for (const row of batch) {
          if (holds(row)) found.add(row)
          else ended = true
        }
        fetched += to - at
        at = to
        if (ended && inOrder) break
        if (x.sliceOver()) yield SLICE_OVER
        if (
          rows === undefined &&
          plan.filter !== undefined &&
          isHopeless(site, index, goal - found.count, fetched, passed)
        ) {
          isMissed = true
          break
        }
      }
      if (isMissed) {
        noteSearch(run, search, fetched, passed)
        if (otherwise === undefined) return 'exactly'
        search.close()
        // From the start, without what went up.
        found.clear()
        seen = new Set(run.given)
        reached = Number.NEGATIVE_INFINITY
        ;({ search, rows, effort, expected, isSure } = yield* proposals(site, run, index, tenant, otherwise))
        share = passing()
        isMissed = false
        ended = false
        answers = -1
        continue
      }
      if (ended) {
        if (isSure || relaxed || found.count >= goal) break
        // Of the rows within the distance some may be missing, where links lead elsewhere: each entry is measured.
        if (!Number.isFinite(goal) || isRough) return 'exactly'
        noteSearch(run, search, fetched, passed)
        search.close()
        found.clear()
        seen = new Set(run.given)
        reached = Number.NEGATIVE_INFINITY
        search = searchOf(index, run, { effort: Math.ceil(goal / share), all: true, tenant, allow: rows })
        isSure = true
        ended = false
        answers = -1
        continue
      }
      if ((found.count >= goal && !isScarce()) || (relaxed && !Number.isFinite(goal))) {
        if (run.instrument !== undefined && run.given.size === 0) yield* sample(site, run, found, index)
        yield* give(site, run, found.take(goal))
        if (isSpent()) return 'deeper'
        goal = more()
        continue
      }
      if (!mayWiden) continue
      // Fewer pass than was estimated. Scarce rows are the last of their depth, which are missed most: so it goes twice as deep.
      expected = scarce === undefined ? Math.max(passed, 0.5) / fetched : scarce / 2
      const sought = Math.max(depth, WIDER_ROWS)
      const wider =
        rows === undefined
          ? chooseEffort(index, x.vectorSettings, sought, expected, false)
          : gatheredEffort(index, x.vectorSettings, sought / expected, rows.count)
      effort = Math.max(wider.effort, effort! * 2)
      note(run, 'Effort', effort)
      searches++
      seen ??= new Set()
      for (const key of keys) seen.add(key)
      reached = Math.max(reached, distances.at(-1) ?? reached)
      search.close()
      search = searchOf(index, run, { effort, aim: wider.aim, all: wider.all, tenant, allow: rows })
      isSure = wider.all
      answers = -1
    }
    noteSearch(run, search, fetched, passed)
    yield* give(site, run, found.take(found.count))
    if (ended) return isSure || relaxed ? 'none' : 'exactly'
    if (plan.others) yield* site.exact(run, { rows: rows ?? (yield* leftOut(site, x, tenant)), firstOnly: false })
    return 'none'
  } finally {
    noteSearch(run, search, fetched, passed)
    search.close()
    rows?.release()
  }
}

/** The rows of hits, each with its distance and its key at the end, where the index knows the one and the other holds all that is wanted. */
function rowsOfKeys(
  { rowOfKey }: Site,
  { keys, distanceOf }: Hits,
  from: number,
  to: number,
): MutableRow[] | undefined {
  if (distanceOf === undefined || rowOfKey === undefined) return undefined
  const rows: MutableRow[] = []
  for (let i = from; i < to; i++) {
    const row = rowOfKey(keys[i]!)
    row.push(distanceOf(i), keys[i]!)
    rows.push(row)
  }
  return rows
}

/** The same of rows that are read: those that pass the filter. Where the index knows the distance nothing is measured again. */
function* rowsRead(
  site: Site,
  run: Run,
  vectorOf: (row: MutableRow) => Value,
  { keys, distanceOf }: Hits,
  from: number,
  to: number,
): Generator<Pause, MutableRow[], undefined> {
  const { plan, spec } = site
  const { x, query } = run
  const rows: MutableRow[] = []
  run.read += to - from
  const page = x.txn.getMany(from === 0 && to === keys.length ? keys : keys.slice(from, to))
  let hit = from
  for (const step of site.pages(distanceOf === undefined)(x, [page])) {
    if (step instanceof Pause) {
      yield step
      continue
    }
    for (const row of step) {
      const key = row.pop()!
      while (keys[hit] !== key) hit++
      const distance = distanceOf === undefined ? spec.distance(vectorOf(row), query) : distanceOf(hit)
      row.length = plan.wanted.length
      row.push(distance, key)
      rows.push(row)
    }
  }
  return rows
}

function noteSearch(run: Run, search: VectorSearch, fetched: number, passed: number): void {
  if (run.instrument === undefined) return
  note(run, 'Candidates', search.visited)
  note(run, 'Rows Fetched', run.read)
  note(run, 'Rows Removed by Filter', fetched - passed)
}

const isTie = (distances: Hits['distances'], at: number): boolean => {
  const [before, next] = [distances[at - 1]!, distances[at]!]
  return next - before <= TIE * Math.abs(next)
}

/** So few rows pass the filter that a scan of the table will be quicker than going on. */
function isHopeless(
  { plan, spec }: Site,
  index: VectorIndex,
  missing: number,
  fetched: number,
  passed: number,
): boolean {
  if (fetched < TRUSTED_ROWS || missing <= 0) return false
  const entries = index.status.entries || plan.entries
  const needed = Math.min(entries - fetched, (missing * fetched) / Math.max(passed, 0.5))
  const gathered = plan.otherwise === undefined ? Number.POSITIVE_INFINITY : plan.otherwise.estimate.rows * GATHER_SHARE
  return needed > Math.min(entries * scanShare(spec.dimensions), gathered)
}
/** The part of a candidate's time that a row takes whose key another index gives. */
const GATHER_SHARE = 0.3

/** The part of a candidate's time (walk, get, distance) in which a scan reads a row: microseconds, measured. */
const scanShare = (dimensions: number): number => (0.2 + dimensions * 0.0022) / (5 + dimensions * 0.005)

/** Rows as they go up: without their keys, unless those are wanted. */
function* give(site: Site, run: Run, rows: readonly MutableRow[]): Steps {
  const { withKey } = site.plan
  for (const row of rows) {
    run.given.add(row.at(-1) as Key)
    if (!withKey) row.pop()
  }
  yield* inBatches(rows, () => run.x.sliceOver())
}

// ---- where proposals come from

function* proposals(
  site: Site,
  run: Run,
  index: VectorIndex,
  tenant: Key | undefined,
  keys: Keys | undefined,
): Generator<Step, Proposals, undefined> {
  const { x, query, depth } = run
  const { plan, spec } = site
  const settings = x.vectorSettings
  if (keys === undefined) {
    const { effort, aim, isSet, all } = chooseEffort(index, settings, depth, plan.share, false, run.further)
    if (all) note(run, 'Search Method', 'every entry measured')
    note(run, 'Effort', effort)
    const search = searchOf(index, run, { effort, aim, all, tenant, allow: undefined })
    const open = isSet || plan.filter === undefined ? undefined : effort
    return { search, rows: undefined, effort: open, expected: plan.share, isSure: all }
  }
  const rows = new RowList()
  yield* keys(x, rows)
  const isFew = rows.count * Math.max(1, spec.dimensions) <= GATHER_ELEMENTS || !Number.isFinite(depth)
  const graph = isFew ? undefined : gatheredEffort(index, settings, depth, rows.count)
  if (graph === undefined || (!graph.all && graph.effort >= Math.max(index.status.entries, rows.count))) {
    note(run, 'Search Method', `exact over ${rows.count} gathered rows`)
    const first = depth + (plan.rest === undefined ? MORE_EQUAL : MORE_GATHERED)
    if (index.isSpread === true && rows.count > FETCHED_ROWS_MAX) {
      const effort = Math.min(first, rows.count)
      const search = searchOf(index, run, { effort, all: true, tenant, allow: rows })
      return { search, rows, effort: undefined, expected: 1, isSure: true }
    }
    const nearest = yield* nearestRows(x, index, query, rows, first, tenant)
    const search = new Gathered(index, x, query, rows, first, tenant, nearest)
    return { search, rows, effort: undefined, expected: 1, isSure: true }
  }
  const { effort, aim, isSet, all } = graph
  note(run, 'Search Method', `graph over ${rows.count} gathered rows`)
  note(run, 'Effort', effort)
  const search = searchOf(index, run, { effort, aim, all, tenant, allow: rows })
  return { search, rows, effort: isSet || plan.rest === undefined ? undefined : effort, expected: 1, isSure: all }
}

/** How far a search of the graph goes for so many rows of those that another index names. */
const gatheredEffort = (index: VectorIndex, settings: VectorSettings, wanted: number, rows: number): Effort =>
  chooseEffort(index, settings, wanted, rows / Math.max(index.status.entries, rows), true)

function searchOf(index: VectorIndex, { x, query, instrument }: Run, options: SearchOptions): VectorSearch {
  const told = instrument && ((share: NodeShare) => noteShare(instrument, share))
  return index.search(x.txn, query, { ...options, staysHere: staysHere(x.vectorSettings), told })
}
