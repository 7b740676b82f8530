/**
 * The store as the coordinator of a distributed cluster sees it: all rows, also those that only other nodes hold. A range that lies
 * elsewhere is like a slow disk: the read blocks until a holder has answered, or throws `out-of-reach`.
 *
 *     key ─▶ route ─▶ this node's copy is far enough ─▶ its own store
 *                  └▶ else ─▶ ask ─▶ a holder's store (reads.ts)
 *
 * Only reads of versioned keys travel. Rows are written by the ranges' logs, so all that writes, rewrites, discards or copies
 * files means this node's own store.
 */
import type { Engine, Found, Itinerary, Page, Scanner, ScanOptions } from '../../engine/engine.ts'
import { nextRow, PageBuilder, rowKey, rowTimestamp, rowValue } from '../../engine/page.ts'
import { type Key, key as keyOf, type RangeId, type Timestamp } from '../../keys/brand.ts'
import type { Clock } from '../../keys/clock.ts'
import { type KeySpan, TABLES } from '../../keys/map.ts'
import { KvError } from '../../range/errors.ts'
import { readDirectory, readStamp } from '../directory.ts'
import { NEVER, type Route, type Whereabouts } from '../whereabouts.ts'
import { Expected } from './expected.ts'
import { Foresight, ROWS_FOR_A_SPAN } from './foresight.ts'
import { KeptRange, SINGLES, type Wanted } from './kept.ts'
import {
  type Answer,
  type Answers,
  type Ask,
  type Asked,
  answerRead,
  asBuffer,
  type KeysPart,
  NEWEST,
  type Newest,
  type Read,
  routesOf,
  type ScanRead,
} from './reads.ts'
import { FarScan, type ScanHost } from './scan.ts'

export interface FarOptions {
  readonly whereabouts: Whereabouts
  readonly ask: Ask
  readonly clock: Pick<Clock, 'now' | 'after'>
}

export const withFarRanges = (local: Engine, options: FarOptions): Engine => new FarEngine(local, options)

const KEPT_BYTES_MAX = 8 << 20
/** Rows of many keys come in pieces of about this size: each has to arrive before its holder counts as silent. */
const GATHERED_BYTES = 1 << 20
const SIZES_MAX = 4096
/** Sizes are asked for with every plan: one that was fetched is used for so long, also when its range is written. */
const SIZE_MS = 1000
/** A checkpoint waits so long for copies that lag: files are cheaper to back up than rows. */
const COMING_MS = 200

const UNDECIDED: Asked = { wait: () => 'it has no leader, or shares a commit with a range that has none', forget() {} }

class FarEngine implements Engine, ScanHost {
  readonly local: Engine
  readonly whereabouts: Whereabouts
  readonly ask: Ask
  readonly #clock: FarOptions['clock']
  readonly #kept = new Map<RangeId, KeptRange>()
  #keptBytes = 0
  readonly #expected = new Expected()
  readonly #foresights = new WeakMap<Itinerary, Foresight>()
  readonly #sizes = new Map<string, { readonly bytes: number; readonly index: number; readonly until: number }>()
  readonly #merged = new PageBuilder()
  /** The stamp of a directory by which every node holds every range. */
  #wholeAt: string | undefined

  constructor(local: Engine, { whereabouts, ask, clock }: FarOptions) {
    this.local = local
    this.whereabouts = whereabouts
    this.ask = (read) => (routesOf(read).some(({ index }) => index === NEVER) ? UNDECIDED : ask(read))
    this.#clock = clock
  }

  // ---- single keys

  get(key: Key, at: Timestamp): Found | undefined {
    const { whereabouts } = this
    for (;;) {
      const { losses } = whereabouts
      const route = this.#routeApart(key)
      if (route === undefined) {
        const found = this.local.get(key, at)
        if (whereabouts.losses === losses) return found
        continue
      }
      const answer = this.#fetchKey(route, key, at)
      if (answer === undefined) continue
      const { found } = answer
      return found && { buffer: asBuffer(found.value), start: 0, end: found.value.length, timestamp: found.at }
    }
  }

  newest(key: Key): Newest {
    const { whereabouts } = this
    for (;;) {
      const { losses } = whereabouts
      const route = this.#routeApart(key)
      const answer = route === undefined ? { newest: this.local.newest(key) } : this.#fetchKey(route, key, NEWEST)
      if (answer !== undefined && whereabouts.losses === losses) return answer.newest
    }
  }

  /** Undefined: the store shows the key as it lies. */
  #routeApart(key: Key): Route | undefined {
    const { whereabouts } = this
    const route = whereabouts.isHere(key) ? undefined : whereabouts.routeOf(key)
    if (!whereabouts.hasRoutes && key >= TABLES.from && key < TABLES.to) this.checkRouted(TABLES)
    return route
  }

  /** Undefined: try again. */
  #fetchKey(route: Route, key: Key, at: Timestamp): Answers['key'] | undefined {
    const kept = this.#keptOf(route)
    const known = kept.find(key, at) ?? (this.#fetchExpected(kept, route, key) ? kept.find(key, at) : undefined)
    if (known !== undefined) return known
    const wanted = kept.wantedAround(key, route)
    if (wanted !== undefined) {
      this.#fetchStretch(kept, route, wanted)
      return kept.find(key, at)
    }
    const answer = this.#wait(route, this.#begin({ kind: 'key', route, key, at })) as Answers['key'] | undefined
    if (answer !== undefined) this.#keep(kept, () => kept.addSingle(key, at, answer))
    return answer
  }

  fetchScan(read: ScanRead, itinerary: Itinerary | undefined): Answer | string {
    const { route, manner, after } = read
    const foreseen = after === undefined ? this.#foresightOf(itinerary)?.fetch(read) : undefined
    if (foreseen !== undefined) return foreseen
    if (after !== undefined || manner.versions || manner.reverse) return this.ask(read).wait()
    const kept = this.#keptOf(route)
    const whole = this.whereabouts.routeOf(route.from)
    if (whole?.id === route.id && kept.isOf(whole)) {
      if (!kept.hasSpan(route)) this.#fetchExpected(kept, whole, route.from)
      const rows = kept.wantedRowsFor(route)
      if (rows !== undefined) this.#fetchStretch(kept, whole, { from: route.from, to: whole.to, rows, reverse: false })
    }
    const known = kept.findSpan(route, manner)
    if (known !== undefined) return known
    const answer = this.ask(read).wait()
    if (typeof answer !== 'string') kept.scanned(answer as Answers['scan'])
    return answer
  }

  /** A short list may come again with each row of a join: stretches serve that better. */
  #foresightOf(itinerary: Itinerary | undefined): Foresight | undefined {
    if (itinerary === undefined || itinerary.length <= SINGLES) return undefined
    if (!this.#foresights.has(itinerary)) this.#foresights.set(itinerary, new Foresight(this, itinerary))
    return this.#foresights.get(itinerary)
  }

  hasFarRows(): boolean {
    return !this.whereabouts.isAllHere(TABLES)
  }

  expect(spans: readonly KeySpan[]): void {
    this.#expected.add(spans.filter(({ from }) => !this.whereabouts.isHere(from)))
  }

  /** True: what begins with the key was expected, and has been asked for. */
  #fetchExpected(kept: KeptRange, range: Route, key: Key): boolean {
    if (kept.hasExpected(key)) return false
    const spans = this.#expected.from(key, range)
    if (spans.length < 2) return false
    const read: Read = {
      kind: 'scan',
      route: { ...range, ...spans[0]! },
      manner: { at: NEWEST, tombstones: true },
      after: undefined,
      rows: spans.length * ROWS_FOR_A_SPAN,
      further: { route: range, spans: spans.slice(1) },
    }
    const answer = this.#wait(range, this.#begin(read)) as Answers['scan'] | undefined
    if (answer === undefined) return false
    if ((answer.further?.sizes.length ?? 0) === 0) this.#expected.giveUp()
    this.#keep(kept, () => kept.addExpected(spans, answer))
    return true
  }

  #fetchStretch(kept: KeptRange, range: Route, wanted: Wanted): void {
    const { from, to, rows, reverse } = wanted
    const route = { ...range, from, to }
    const read: Read = {
      kind: 'scan',
      route,
      manner: { at: NEWEST, tombstones: true, reverse },
      after: undefined,
      rows,
    }
    const stretch = this.#wait(route, this.#begin(read)) as Answers['scan'] | undefined
    if (stretch !== undefined) this.#keep(kept, () => kept.addStretch(wanted, stretch))
  }

  #keep(kept: KeptRange, add: () => void): void {
    const before = kept.bytes
    add()
    this.#keptBytes += kept.bytes - before
    if (this.#keptBytes <= KEPT_BYTES_MAX) return
    this.#kept.clear()
    this.#keptBytes = 0
  }

  #keptOf(route: Route): KeptRange {
    const kept = this.#kept.get(route.id)
    if (kept?.isOf(route) === true) return kept
    this.#keptBytes -= kept?.bytes ?? 0
    const fresh = new KeptRange(route)
    this.#kept.set(route.id, fresh)
    return fresh
  }

  // ---- many keys

  getMany(keys: readonly Key[], at: Timestamp): Page {
    for (;;) {
      const { losses } = this.whereabouts
      const isAllHere = keys.every((key) => this.#routeApart(key) === undefined)
      const page = isAllHere ? this.local.getMany(keys, at) : this.#gather(keys, at)
      if (page !== undefined && this.whereabouts.losses === losses) return page
    }
  }

  getNamed(entries: Page, at: Timestamp): Page {
    const { whereabouts } = this
    const { losses } = whereabouts
    if (whereabouts.isAllHere(TABLES)) {
      this.checkRouted(TABLES)
      const page = this.local.getNamed?.(entries, at)
      if (page !== undefined && whereabouts.losses === losses) return page
    }
    const keys: Key[] = []
    for (let o = 0; o < entries.bytes; o = nextRow(entries.buffer, o))
      keys.push(keyOf(rowValue(entries.buffer, o).latin1Slice()))
    return this.getMany(keys, at)
  }

  /** One read for all ranges that have the same nodes, and all reads at once. Undefined: try again. */
  #gather(keys: readonly Key[], at: Timestamp): Page | undefined {
    const here: Source = { keys: [], pages: [], next: 0 }
    const parts: (Source & KeysPart)[] = []
    const sources = keys.map((key) => {
      let part = parts.find(({ route }) => route.from <= key && key < route.to)
      const route = part === undefined ? this.#routeApart(key) : undefined
      if (route !== undefined) {
        part = { route, keys: [], pages: [], next: 0 }
        parts.push(part)
      }
      const source: Source = part ?? here
      source.keys.push(key)
      return source
    })
    const groups = new Map<string, typeof parts>()
    for (const part of parts) {
      const name = this.whereabouts.has(part.route) ? '' : part.route.nodes.join()
      groups.set(name, [...(groups.get(name) ?? []), part])
    }
    const begin = (group: typeof parts) => {
      const wanted = group.map(({ route, keys }) => ({ route, keys }))
      return { group, asked: this.#begin({ kind: 'keys', parts: wanted, at, bytesMax: GATHERED_BYTES }) }
    }
    const begun = Array.from(groups.values(), begin)
    try {
      for (let next = begun.pop(); next !== undefined; next = begun.pop()) {
        const answer = this.#wait(next.group[0]!.route, next.asked) as Answers['keys'] | undefined
        if (answer === undefined) return undefined
        for (const [place, part] of next.group.entries()) {
          part.pages.push(asBuffer(answer.pages[place]!))
          part.keys = part.keys.slice(answer.counts?.[place] ?? part.keys.length)
        }
        const rest = next.group.filter((part) => part.keys.length > 0)
        if (rest.length > 0) begun.unshift(begin(rest))
      }
    } finally {
      for (const { asked } of begun) asked.forget()
    }
    const { buffer, bytes } = this.local.getMany(here.keys, at)
    here.pages.push(buffer.subarray(0, bytes))
    return merge(keys, sources, this.#merged)
  }

  // ---- spans

  scan(options: ScanOptions): Scanner {
    return new FarScan(this, options)
  }

  changedSince(from: Key, to: Key, after: Timestamp): boolean {
    for (let rest = from; rest < to;) {
      const { losses } = this.whereabouts
      const [route] = this.whereabouts.routesIn({ from: rest, to })
      this.checkRouted({ from: rest, to })
      const isRouted = route?.from === rest
      const end = isRouted ? route.to : (route?.from ?? to)
      const answer = isRouted
        ? (this.#wait(route, this.#begin({ kind: 'changed', route, after })) as Answers['changed'] | undefined)
        : { isChanged: this.local.changedSince(rest, end, after) }
      if (answer === undefined || this.whereabouts.losses !== losses) continue
      if (answer.isChanged) return true
      rest = end
    }
    return false
  }

  /** Any copy will do. A range that is out of reach counts as when it was last heard of. */
  approximateBytes(from: Key, to: Key): number {
    const { whereabouts, local } = this
    const routes = whereabouts.isAllHere({ from, to }) ? [] : whereabouts.routesIn({ from, to })
    const now = this.#clock.now()
    const asked: (readonly [Route, string, Asked])[] = []
    let [sum, rest] = [0, from]
    for (const route of routes) {
      const anyCopy = { ...route, index: 0 }
      if (whereabouts.has(anyCopy)) continue
      sum += local.approximateBytes(rest, route.from)
      rest = route.to
      const name = `${route.from.length} ${route.from}${route.to}`
      const known = this.#sizes.get(name)
      if (known !== undefined && (known.index === route.index || now < known.until)) sum += known.bytes
      else asked.push([route, name, this.ask({ kind: 'size', route: anyCopy })])
    }
    for (const [{ index }, name, each] of asked) {
      const answer = each.wait() as Answers['size'] | string
      const isKnown = typeof answer !== 'string'
      const bytes = isKnown ? answer.bytes : (this.#sizes.get(name)?.bytes ?? 0)
      if (this.#sizes.size === SIZES_MAX) this.#sizes.clear()
      this.#sizes.set(name, { bytes, index: isKnown ? index : -1, until: now + SIZE_MS })
      sum += bytes
    }
    return sum + local.approximateBytes(rest, to)
  }

  async checkpointOwn(path: string): Promise<readonly KeySpan[] | undefined> {
    const { whereabouts, local } = this
    const routes = whereabouts.routesIn(TABLES)
    this.checkRouted(TABLES)
    const isComing = (route: Route): boolean => !whereabouts.has(route) && whereabouts.has({ ...route, index: 0 })
    if (routes.some(isComing)) await new Promise<void>((resolve) => this.#clock.after(COMING_MS, resolve))
    const { losses } = whereabouts
    // Versions above a route's limit were never committed, and only a whole store keeps the debt that removes them.
    const lacking = routes.filter((route) => route.upTo !== undefined || !whereabouts.has(route))
    // Commits do not wait for a copy that lags: those since the call may be here in part.
    const hasAll = (): boolean => whereabouts.routesIn(TABLES).every((route) => whereabouts.has(route))
    const wasInStep = routes.every((route) => whereabouts.has(route)) && hasAll()
    await local.checkpoint(path)
    const isInStep = wasInStep && hasAll()
    const isPlain = isInStep && readDirectory(local).ranges.every(({ placement }) => placement === undefined)
    if (whereabouts.losses !== losses) return [TABLES]
    return isPlain ? undefined : lacking.map(({ from, to }) => ({ from, to }))
  }

  // ---- asking

  #begin(read: Read): Asked {
    const answer = answerRead(this.local, this.whereabouts, read)
    return answer === undefined ? this.ask(read) : { wait: () => answer, forget() {} }
  }

  /** Undefined: try again. */
  #wait(route: Route, asked: Asked): Answer | undefined {
    const answer = asked.wait()
    if (typeof answer !== 'string') return answer
    this.failed(route, answer)
    return undefined
  }

  failed(route: Route, why: string): void {
    const now = this.whereabouts.routeOf(route.from)
    const hasMoved = now?.id !== route.id || now.nodes.some((node) => !route.nodes.includes(node))
    if (hasMoved || this.whereabouts.has(route)) return
    throw new KvError({ kind: 'out-of-reach', range: route.id }, `range ${route.id} cannot be read: ${why}`)
  }

  /**
   * Without routes this node does not coordinate, or the store has no cuts: it must not pass a part off as the whole. A follower that
   * holds every range has no whole either. Its snapshots are of the system range's last commit, and older than what the tables keep.
   */
  checkRouted({ from, to }: KeySpan): void {
    if (this.whereabouts.hasRoutes || from >= TABLES.to || to <= TABLES.from) return
    const stamp = readStamp(this.local)
    if (stamp === this.#wholeAt) return
    const { ranges } = readDirectory(this.local)
    const unknown = this.whereabouts.isFollower ? ranges[1] : ranges.find(({ placement }) => placement !== undefined)
    if (unknown === undefined) this.#wholeAt = stamp
    else
      throw new KvError(
        { kind: 'out-of-reach', range: unknown.id, cannotAsk: true },
        `range ${unknown.id} cannot be read: this node does not coordinate its cluster. Ask a running node, or make a whole store by alopex-cluster recover`,
      )
  }

  // ---- this node's own store

  getRaw: Engine['getRaw'] = (family, key) => this.local.getRaw(family, key)
  scanRaw: Engine['scanRaw'] = (family, from, to) => this.local.scanRaw(family, from, to)
  createBatch: Engine['createBatch'] = () => this.local.createBatch()
  write: Engine['write'] = (batch, durability) => this.local.write(batch, durability)
  writeThen: Engine['writeThen'] = (batch, durability, done) => this.local.writeThen(batch, durability, done)
  ingest: Engine['ingest'] = (rows, at) => this.local.ingest(rows, at)
  unload: Engine['unload'] = (buffer) => this.local.unload(buffer)
  checkpoint: Engine['checkpoint'] = (path) => this.local.checkpoint(path)
  blocks: Engine['blocks'] = () => this.local.blocks()
  approximateKeys: Engine['approximateKeys'] = () => this.local.approximateKeys()
  flush: Engine['flush'] = () => this.local.flush()
  compact: Engine['compact'] = () => this.local.compact()
  rewrite: Engine['rewrite'] = (from, to, oldestReader, share) => this.local.rewrite(from, to, oldestReader, share)
  discard: Engine['discard'] = (from, to) => this.local.discard(from, to)
  close: Engine['close'] = () => this.local.close()
}

/** For some of the keys: those still to be looked up, the rows that were found, and the place of the next one in the first page. */
interface Source {
  keys: Key[]
  readonly pages: Buffer[]
  next: number
}

function merge(keys: readonly Key[], sources: readonly Source[], page: PageBuilder): Page {
  page.clear()
  for (const [place, key] of keys.entries()) {
    const source = sources[place]!
    while (source.next === source.pages[0]?.length) {
      source.pages.shift()
      source.next = 0
    }
    const [rows, next] = [source.pages[0], source.next]
    if (rows === undefined || rowKey(rows, next) !== key) continue
    page.add(key, rowValue(rows, next), rowTimestamp(rows, next))
    source.next = nextRow(rows, next)
  }
  return page
}
