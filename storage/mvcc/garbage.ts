/**
 * Old versions and who removes them. A commit that replaced or removed rows leaves its keys here; once no snapshot is
 * older than the commit, the version before it can go, and a deletion mark with all that lies under it. What does not fit
 * in the queue is found by a sweep, which walks every version of a span.
 *
 *     k @ 9   k @ 4   k @ 2        oldest snapshot 5: k@2 goes          oldest snapshot 9: k@4 and k@2 go
 */
import type { Batch, Engine, Page, Scanner } from '../engine/engine.ts'
import { isSameKey, nextRow, rowKey, rowTimestamp, valueBytes } from '../engine/page.ts'
import { type Key, type Timestamp, timestamp } from '../keys/brand.ts'
import { type KeySpan, prefixSpan, successor } from '../keys/map.ts'

/** Keys that are remembered one by one, about 100 bytes each. */
const QUEUE_MAX = 65_536
const NEWEST = Number.MAX_SAFE_INTEGER as Timestamp
const SWEEP_ROWS = 256
const HISTORY_ROWS = 16
/** So many versions are looked at to tell whether there is much to remove; it is much when one of so many goes. */
const DENSITY_ROWS = 32_768
const DENSITY_BYTES = 8 << 20
const DENSE_SHARE = 5
/** A smaller span is swept without scouting. */
const SCOUTED_BYTES_MIN = 4 << 20

interface Superseded {
  readonly key: Key
  readonly at: Timestamp
  readonly removed: boolean
  /** The version before, where it is known. */
  readonly previous: Timestamp | undefined
}

/** Keys whose older versions can go one day, oldest commit first. */
export class GarbageQueue {
  #queue: (Superseded | undefined)[] = []
  #first = 0

  get size(): number {
    return this.#queue.length - this.#first
  }

  /** False when the queue is full: a sweep has to find it. */
  add(key: Key, at: Timestamp, removed: boolean, previous?: Timestamp): boolean {
    if (this.size >= QUEUE_MAX) return false
    this.#queue.push({ key, at, removed, previous })
    return true
  }

  /** The commit that waits longest. */
  oldest(): Timestamp | undefined {
    return this.#queue[this.#first]?.at
  }

  /** Adds the purges of at most `keys` keys to the batch, as far as the watermark allows; returns their number. */
  collect(engine: Engine, batch: Batch, watermark: Timestamp, keys: number): number {
    let purged = 0
    const histories = engine.hasFarRows?.() === true ? historiesOf(engine, this.#due(watermark, keys)) : undefined
    for (let n = 0; n < keys && this.#first < this.#queue.length; n++) {
      const entry = this.#queue[this.#first]!
      if (entry.at > watermark) break
      const history = histories?.get(entry.key)
      if (history !== undefined) purged += purgeKnown(batch, entry, history)
      else purged += entry.removed ? purgeHistory(engine, batch, entry) : purgePrevious(engine, batch, entry)
      this.#queue[this.#first++] = undefined
    }
    if (this.#first > 4096 && this.#first * 2 > this.#queue.length) {
      this.#queue = this.#queue.slice(this.#first)
      this.#first = 0
    }
    return purged
  }

  #due(watermark: Timestamp, keys: number): Superseded[] {
    return (this.#queue.slice(this.#first, this.#first + keys) as Superseded[]).filter(({ at }) => at <= watermark)
  }
}

/** All versions of a key up to some time, the newest first. */
type History = readonly { readonly at: Timestamp; readonly isDeletion: boolean }[]

/** Where rows lie on other nodes, those that have to be looked up go there together. Keys with many versions are left out. */
function historiesOf(engine: Engine, due: readonly Superseded[]): ReadonlyMap<Key, History> {
  const unknown = due.filter(({ removed, previous }) => removed || previous === undefined)
  const spans = [...new Set(unknown.map(({ key }) => key))].sort().map(prefixSpan)
  const at = timestamp(Math.max(0, ...due.map((each) => each.at)))
  const histories = new Map<Key, History>()
  let next = 0
  const itinerary = { length: spans.length, coming: () => spans.slice(next) }
  for (const span of spans) {
    next++
    const scanner = engine.scan({ ...span, at, versions: true, itinerary })
    try {
      const history: History[number][] = []
      for (let page: Page | undefined; history.length < HISTORY_ROWS && (page = scanner.next(HISTORY_ROWS));)
        for (let o = 0; o < page.bytes; o = nextRow(page.buffer, o))
          history.push({ at: rowTimestamp(page.buffer, o), isDeletion: valueBytes(page.buffer, o) === 0 })
      if (history.length < HISTORY_ROWS) histories.set(span.from, history)
    } finally {
      scanner.close()
    }
  }
  return histories
}

/** As the next two. */
function purgeKnown(batch: Batch, { key, at, removed, previous }: Superseded, history: History): number {
  const before = history.find((version) => version.at < at)
  const replaced = previous ?? (before?.isDeletion === false ? before.at : undefined)
  const versions = removed ? history.map((version) => version.at).filter((each) => each <= at) : [replaced ?? []].flat()
  for (const version of versions) batch.purge(key, version)
  return versions.length
}

/** An update: the one version before it (the versions before that one had their own updates in the queue). */
function purgePrevious(engine: Engine, batch: Batch, { key, at, previous }: Superseded): number {
  const version = previous ?? engine.get(key, timestamp(at - 1))?.timestamp
  if (version === undefined) return 0
  batch.purge(key, version)
  return 1
}

/** A deletion: the mark goes only together with everything under it, or an old version would come back. */
function purgeHistory(engine: Engine, batch: Batch, { key, at }: Superseded): number {
  const versions: Timestamp[] = []
  const scanner = engine.scan({ from: key, to: successor(key), at, versions: true })
  for (let page = scanner.next(SWEEP_ROWS); page !== undefined; page = scanner.next(SWEEP_ROWS))
    for (let o = 0; o < page.bytes; o = nextRow(page.buffer, o)) versions.push(rowTimestamp(page.buffer, o))
  scanner.close()
  for (const version of versions) batch.purge(key, version)
  return versions.length
}

/**
 * A walk over every version of a span, in steps. A key's versions go all at once, when the walk has left it: a deletion
 * mark must not go before what it hides.
 *
 * In a large span it first scouts, removing nothing, up to the first stretch with garbage. If that is dense, the files are
 * rewritten; purges in the memtable would have to be flushed for that, and would tie other tables' files to these.
 */
export class Sweep {
  readonly to: Key
  readonly watermark: Timestamp
  readonly #engine: Engine
  #scanner: Scanner
  #isScouting: boolean
  /** The key at work: known at a page's border, and once one of its versions is doomed. */
  #key: Key | undefined
  /** The version that a reader at the watermark sees has been met. */
  #isSettled = false
  /** Versions of the current key that nobody can see. */
  readonly #doomed: Timestamp[] = []
  isFinished = false
  /** Among the versions looked at lately were so many to remove that writing the files anew costs less than removing them. */
  isDense = false
  /** Where they begin. */
  denseFrom: Key
  /** Of their bytes, those that stay. */
  shareLeft = 1
  #lookedFrom: Key
  /** That was not possible: the sweep goes on to its end. */
  isThorough = false
  /** Versions to remove that were met while scouting. */
  scouted = 0
  #looked = 0
  #removed = 0
  #lookedBytes = 0
  #removedBytes = 0

  constructor(engine: Engine, span: KeySpan, watermark: Timestamp) {
    this.#scanner = engine.scan({ from: span.from, to: span.to, at: NEWEST, versions: true })
    this.#engine = engine
    this.#isScouting = engine.approximateBytes(span.from, span.to) >= SCOUTED_BYTES_MIN
    this.watermark = watermark
    this.to = span.to
    this.denseFrom = this.#lookedFrom = span.from
  }

  /** Adds the purges of one page to the batch; returns their number. */
  step(batch: Batch): number {
    const page = this.#scanner.next(SWEEP_ROWS)
    const wasScouting = this.#isScouting
    let purged = 0
    if (page === undefined) {
      if (wasScouting && this.#removed + this.#doomed.length > 0) this.#goBack(this.#lookedFrom)
      else this.isFinished = true
      return this.#endKey(batch)
    }
    const { buffer, bytes } = page
    let before = -1
    for (let o = 0; o < bytes; before = o, o = nextRow(buffer, o)) {
      if (before < 0 ? rowKey(buffer, o) !== this.#key : !isSameKey(buffer, before, o)) {
        if (this.#doomed.length > 0) purged += this.#endKey(batch)
        this.#isSettled = false
      }
      const at = rowTimestamp(buffer, o)
      this.#lookedBytes += valueBytes(buffer, o)
      if (at > this.watermark) continue
      if (this.#isSettled || valueBytes(buffer, o) === 0) {
        this.#removedBytes += valueBytes(buffer, o)
        if (this.#doomed.length === 0) this.#key = rowKey(buffer, o)
        this.#doomed.push(at)
      }
      this.#isSettled = true
    }
    if (this.#doomed.length === 0) this.#key = rowKey(buffer, before)
    this.#looked += page.count
    this.#removed += purged
    if (wasScouting) this.scouted += purged
    if (this.#looked >= DENSITY_ROWS || this.#lookedBytes >= DENSITY_BYTES) {
      const isMuch = this.#removed * DENSE_SHARE > this.#looked || this.#removedBytes * 2 > this.#lookedBytes
      this.isDense = !this.isThorough && isMuch
      this.denseFrom = this.#lookedFrom
      this.#lookedFrom = this.#key ?? this.#lookedFrom
      this.shareLeft = 1 - this.#removedBytes / Math.max(this.#lookedBytes, 1)
      if (wasScouting && this.#removed > 0) this.#goBack(this.denseFrom)
      this.#looked = this.#removed = this.#lookedBytes = this.#removedBytes = 0
    }
    return wasScouting ? 0 : purged
  }

  /** Ends the scouting. */
  #goBack(from: Key): void {
    this.#scanner.close()
    this.#scanner = this.#engine.scan({ from, to: this.to, at: NEWEST, versions: true })
    this.#isScouting = false
    this.#lookedFrom = from
    this.#key = undefined
    this.#doomed.length = 0
    this.#looked = this.#removed = this.#lookedBytes = this.#removedBytes = 0
  }

  /** It has met garbage, which it leaves until it knows how dense that is. */
  get isWeighing(): boolean {
    return this.#isScouting && this.#removed > 0
  }

  /** About how far it has come. */
  get reached(): Key | undefined {
    return this.#key
  }

  #endKey(batch: Batch): number {
    const purged = this.#doomed.length
    if (!this.#isScouting) for (const at of this.#doomed) batch.purge(this.#key!, at)
    this.#doomed.length = 0
    return purged
  }

  close(): void {
    this.#scanner.close()
  }
}
