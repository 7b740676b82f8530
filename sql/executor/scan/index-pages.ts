/**
 * Pages of a table's rows that an index's bounds name, in the index's order. An index that does not hold the rows gives their keys,
 * and the rows come by batches of gets, or by a scan where they lie side by side (neighbours.ts).
 * Where nothing of the rows is asked for, or only what the entries hold (access/entry-rows.ts), the entries stand for them: each was
 * written with its row, and is seen when the row is.
 */
import type { Key } from '../../../storage/keys/brand.ts'
import {
  isOwnRow,
  PAGE_HEADER_BYTES,
  type Page,
  type Scanner,
  type Span,
  type SpanOptions,
  type Txn,
} from '../../../storage/kv/kv.ts'
import { type EntryRows, entryRows, rowsOfEntries } from '../../access/entry-rows.ts'
import {
  type BoundValues,
  equalPrefixes,
  equalPrefixSteps,
  hasList,
  type KeySpace,
  rangeSpan,
  rowKeyBytes,
} from '../../access/keys.ts'
import { viewOf } from '../../access/row.ts'
import type { Plan } from '../../plan/plan.ts'
import type { RelationCounters } from '../counters.ts'
import type { CompileEnv } from '../env.ts'
import { BATCH_ROWS, type Execution, Pause, SLICE_OVER, upToFirst } from '../operator.ts'
import { NEIGHBOURS_MIN, Neighbours } from './neighbours.ts'

type IndexScan = Extract<Plan, { kind: 'index-scan' }>

export interface IndexSource extends KeySpace {
  /** The rows lie in it. */
  readonly clustered: boolean
  /** A whole key is one entry at most. */
  readonly unique: boolean
}

/** What all runs of a scan have in common. */
export interface IndexWay {
  readonly index: IndexSource
  readonly bounds: IndexScan['bounds']
  readonly reverse: boolean
  readonly hasList: boolean
  /** Each prefix is one row at most. */
  readonly isWhole: boolean
  /** What the index gives are the keys of the rows. */
  readonly fetches: boolean
  /** They need not be fetched by a transaction that has no writes and notes no reads. */
  readonly covering: EntryRows | undefined
  readonly options: SpanOptions
  readonly firstRows: number | undefined
}

/** Keys of the first batch of gets. */
const FIRST_KEYS = 32
/** The same where all keys are at hand. */
const FIRST_LISTED_KEYS = 256
/** What one batch of gets should bring at most. */
const FETCHED_BYTES = 32 << 20

/** How many keys the next batch may have, where its rows are as wide as these. */
const keysAfter = ({ count, bytes }: Page): number =>
  bytes === 0 ? BATCH_ROWS : Math.min(BATCH_ROWS, Math.ceil((FETCHED_BYTES * count) / bytes))

/** Of an index scan that is expected to read fewer, the engine is not asked to keep anything. */
export const NARROW_ROWS_MIN = 1000
const NO_PREFIXES: readonly Key[] = []

export function indexWay(
  plan: IndexScan,
  index: IndexSource,
  env: CompileEnv,
  valueBytes: number | undefined,
  countOnly: boolean,
): IndexWay {
  const { bounds, reverse } = plan
  const entriesDo = plan.wanted.length === 0 && !plan.withKey && plan.filter === undefined
  const fetches = !index.clustered && !entriesDo
  const { catalog } = env
  const covering = fetches && !plan.withKey ? entryRows(catalog, catalog.relation(plan.index)!, plan.wanted) : undefined
  return {
    index,
    bounds,
    reverse,
    hasList: hasList(bounds),
    isWhole:
      index.unique && bounds.equal.length === index.columns.length && bounds.equal.every(({ kind }) => kind !== 'null'),
    fetches,
    covering,
    // Where rows are fetched, that is the work for a second core.
    options: {
      reverse,
      ahead: !fetches,
      countOnly: countOnly && entriesDo,
      valueBytes: covering !== undefined ? undefined : fetches ? entryBytes(plan, env) : valueBytes,
    },
    firstRows: plan.filter === undefined && env.isDrained !== true ? env.firstRows : undefined,
  }
}

/** The values of entries are row keys. Where these are all of one length, the engine may keep them for the next large scan. */
function entryBytes({ table, estimate }: IndexScan, { catalog }: CompileEnv): number | undefined {
  return estimate.rows < NARROW_ROWS_MIN ? undefined : rowKeyBytes(catalog, catalog.relation(table)!)
}

/** One run. It has to be closed. */
export class IndexPages {
  readonly #way: IndexWay
  readonly #x: Execution
  readonly #values: BoundValues
  readonly #counted: RelationCounters
  /** While a list's prefixes are being made. */
  #listing: Generator<undefined, readonly Key[], undefined> | undefined
  /** Where they are whole keys. */
  #named: Generator<Page | Pause, void, undefined> | undefined
  #prefixes = NO_PREFIXES
  #options: SpanOptions
  #begun = 0
  #scanner: Scanner | undefined
  #neighbours: Neighbours | undefined
  #keys = FIRST_KEYS
  #fetched = 0
  #isAfterPage = false

  constructor(way: IndexWay, x: Execution, counted: RelationCounters, values: BoundValues) {
    this.#way = way
    this.#x = x
    this.#values = values
    this.#counted = counted
    this.#options = way.options
    counted.scans++
    if (way.hasList) this.#listing = equalPrefixSteps(way.index, way.bounds, values)
    else this.#take(equalPrefixes(way.index, way.bounds, values))
  }

  /** `rows`: of a page that needs no gets. One of no more than `unwanted` rows is only good for its count. Undefined: the end. */
  next(rows: number, unwanted = 0): Page | Pause | undefined {
    if (this.#listing !== undefined && !this.#listed(this.#listing)) return SLICE_OVER
    if (this.#named !== undefined) return this.#nextNamed(this.#named)
    if (this.#isAfterPage) {
      this.#isAfterPage = false
      if (this.#x.sliceOver()) return SLICE_OVER
    }
    if (!this.#way.fetches) return this.#nextPage(rows)
    if (unwanted === 0) {
      const page = this.#nextFetched()
      if (page !== undefined) this.#keys = Math.min(this.#keys, keysAfter(page))
      return page
    }
    const entries = this.#nextPage(rows)
    this.#fetched += entries?.count ?? 0
    return entries === undefined || entries.count <= unwanted
      ? entries
      : (this.#covered(entries) ?? rowsNamedBy(entries, this.#x.txn))
  }

  /** Undefined: the rows have to be fetched. */
  #covered(entries: Page): Page | undefined {
    const { covering } = this.#way
    return covering !== undefined && this.#x.txn.isPlain ? rowsOfEntries(covering, entries) : undefined
  }

  /** Of the index itself. */
  #nextPage(rows: number): Page | undefined {
    while (this.#scanner !== undefined || this.#begun < this.#prefixes.length) {
      this.#scanner ??= this.#nextSpan()
      const page = this.#scanner?.next(rows)
      if (page === undefined) {
        this.#endSpan()
        continue
      }
      this.#count(page)
      this.#isAfterPage = true
      return page
    }
    return undefined
  }

  /** One batch of gets takes the entries of as many spans as fill it: where rows lie on another node, it is a round trip. */
  #nextFetched(): Page | undefined {
    const { txn } = this.#x
    const begun = this.#neighbours?.next()
    if (begun !== undefined) return begun
    const wanted = upToFirst(this.#keys, this.#fetched, this.#way.firstRows)
    const entries = this.#nextPage(wanted)
    if (entries === undefined) return undefined
    this.#keys = Math.min(BATCH_ROWS, this.#keys * 4)
    const covered = this.#covered(entries)
    if (covered !== undefined) {
      this.#fetched += covered.count
      return covered
    }
    if (entries.count >= wanted || this.#begun === this.#prefixes.length) {
      this.#fetched += entries.count
      if (entries.count < NEIGHBOURS_MIN || this.#way.reverse) return rowsNamedBy(entries, txn)
      this.#neighbours ??= new Neighbours(txn, (rest) => rowsNamedBy(rest, txn))
      return this.#neighbours.first(entries)
    }
    const keys = keysIn(entries, txn)
    for (let more: Page | undefined; keys.length < wanted && (more = this.#nextPage(wanted - keys.length));)
      keys.push(...keysIn(more, txn))
    this.#fetched += keys.length
    return txn.getMany(keys)
  }

  close(): void {
    this.#neighbours?.close()
    this.#endSpan()
  }

  #endSpan(): void {
    this.#scanner?.close()
    this.#scanner = undefined
  }

  /** False: the slice is over first. */
  #listed(listing: Generator<undefined, readonly Key[], undefined>): boolean {
    let step = listing.next()
    for (; !step.done; step = listing.next()) if (this.#x.sliceOver()) return false
    this.#listing = undefined
    this.#take(step.value)
    return true
  }

  #take(prefixes: readonly Key[]): void {
    const { reverse, isWhole, fetches } = this.#way
    this.#prefixes = reverse && prefixes.length > 1 ? prefixes.toReversed() : prefixes
    if (isWhole) this.#named = rowsOfKeys(this.#x, this.#x.txn.allAt(this.#prefixes), fetches)
    else if (prefixes.length > 1)
      this.#options = { ...this.#options, itinerary: { length: prefixes.length, coming: () => this.#coming() } }
  }

  *#coming(): Iterable<Span> {
    const { index, bounds } = this.#way
    for (let place = this.#begun; place < this.#prefixes.length; place++) {
      const span = rangeSpan(index, this.#prefixes[place]!, bounds, this.#values)
      if (span !== undefined) yield span
    }
  }

  #nextNamed(named: Generator<Page | Pause, void, undefined>): Page | Pause | undefined {
    const page = named.next().value as Page | Pause | undefined
    if (page !== undefined && !(page instanceof Pause)) this.#count(page)
    return page
  }

  /** Undefined: nothing can lie between the bounds. */
  #nextSpan(): Scanner | undefined {
    const { index, bounds } = this.#way
    const span = rangeSpan(index, this.#prefixes[this.#begun++]!, bounds, this.#values)
    return span === undefined ? undefined : this.#x.txn.scan(span, this.#options)
  }

  #count({ count }: Page): void {
    this.#counted.rowsRead += count
    this.#counted.rowsFetched += count
  }
}

const rowsNamedBy = (entries: Page, txn: Txn): Page => txn.getNamed(entries) ?? txn.getMany(keysIn(entries, txn))

/** Rows by their keys, or by those of their entries. */
export function* rowsOfKeys(
  x: Execution,
  keys: readonly Key[],
  areEntries: boolean,
): Generator<Page | Pause, void, undefined> {
  for (let from = 0, size = FIRST_LISTED_KEYS; from < keys.length;) {
    const some = from === 0 && keys.length <= size ? keys : keys.slice(from, from + size)
    const page = x.txn.getMany(areEntries ? keysIn(x.txn.getMany(some), x.txn) : some)
    from += size
    if (page.count > 0) size = keysAfter(page)
    yield page
    if (x.sliceOver()) yield SLICE_OVER
  }
}

/** The row keys that index entries have as their values. */
export function keysIn(page: Page, txn: Txn): Key[] {
  const keys: Key[] = []
  const { buffer, bytes } = page
  const view = viewOf(buffer)
  const { hasBeneath } = txn
  // Cutting one string costs a fraction of making each.
  const whole = buffer.latin1Slice(0, bytes)
  for (let o = 0; o < bytes;) {
    const at = o + PAGE_HEADER_BYTES + view.getUint32(o, true)
    const mayBeBeneath = hasBeneath && !isOwnRow(buffer, o)
    o = at + view.getUint32(o + 4, true)
    const key = whole.slice(at, o) as Key
    keys.push(mayBeBeneath ? txn.seenAs(key) : key)
  }
  return keys
}
