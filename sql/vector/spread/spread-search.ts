/**
 * One search of an index that is spread over nodes. Each part is asked of one node, all at once, and their entries are merged with the
 * transaction's own. An answer ends where the first part ends that has more:
 *
 *     range 3    0.1  0.4  0.5 │ …            range 3 is asked again, for four times as many
 *     range 4    0.2  0.3      │ 0.7  0.9 …
 *
 * A holder keeps nothing between two questions; what it names twice is passed over here. So when one fails the next goes on, and at
 * last this node reads the part's entries itself, from wherever they can be had.
 */
import { setMaxListeners } from 'node:events'
import type { Key, NodeId } from '../../../storage/keys/brand.ts'
import { overlap, prefixSpan } from '../../../storage/keys/map.ts'
import type { Route, Span } from '../../../storage/kv/kv.ts'
import type { Value } from '../../types/value.ts'
import { packVector } from '../../types/vector/packed.ts'
import { EntriesSearch } from '../exact/exact-search.ts'
import { byDistance, type Candidate, type OwnEntries, ownEntries } from '../live/live-search.ts'
import { type Reading, within } from '../reading.ts'
import type { Hits, SearchOptions, VectorIndexSpec, VectorSearch } from '../vector-index.ts'
import { partOf, type Search } from './holders.ts'
import type { Keepers } from './keepers.ts'

export interface Spread {
  readonly spec: VectorIndexSpec
  readonly keepers: Keepers
  /** Of all its parts. */
  readonly routes: readonly Route[]
}

const GROWTH = 4
/** No holder is asked for more entries at once, nor about more rows: it would be held up by the message alone. */
const COUNT_MAX = 1 << 16
const ALLOWED_MAX = 1 << 18

/** Entries that are not given yet, ascending. */
interface Source {
  queue: Candidate[]
  isOver: boolean
}

interface PartSource extends Source {
  readonly route: Route
  readonly allow: readonly Key[] | undefined
  /** Who is asked, and who next. */
  readonly nodes: NodeId[]
  readonly named: Set<string>
  /** What it was last asked for. */
  count: number
  visited: number
  /** Once no holder is left. */
  here?: VectorSearch
}

export class SpreadSearch implements VectorSearch {
  readonly #spec: VectorIndexSpec
  readonly #keepers: Keepers
  readonly #txn: Reading
  readonly #query: Value
  readonly #options: SearchOptions
  readonly #span: Span
  readonly #own: OwnEntries | undefined
  readonly #parts: readonly PartSource[]
  readonly #sources: readonly Source[]
  readonly #closing = new AbortController()

  constructor({ spec, keepers, routes: all }: Spread, txn: Reading, query: Value, options: SearchOptions) {
    this.#spec = spec
    this.#keepers = keepers
    this.#txn = txn
    this.#query = query
    this.#options = options
    setMaxListeners(0, this.#closing.signal)
    const prefix = (spec.prefix + (options.tenant ?? '')) as Key
    txn.noteRead(prefix)
    this.#span = prefixSpan(prefix)
    this.#own = ownEntries(txn, prefix, spec)
    const allowed = options.allow?.keys()
    const routes = all.filter(({ from, to }) => from < this.#span.to && to > this.#span.from)
    const shares = allowed && sharesOf(allowed, routes, (key) => prefix + key.slice(spec.rowPrefix.length))
    this.#parts = routes.map((route, place) => {
      const allow = shares?.[place]
      const nodes = (allow?.length ?? 0) > ALLOWED_MAX ? [] : [...keepers.nodesFor(route)]
      return { route, allow, nodes, named: new Set(), count: 0, visited: 0, queue: [], isOver: allow?.length === 0 }
    })
    this.#sources = [...this.#parts, { queue: this.#measureOwn(allowed), isOver: true }]
  }

  #measureOwn(allowed: readonly Key[] | undefined): Candidate[] {
    if (this.#own === undefined) return []
    const { rowPrefix, distance } = this.#spec
    const wanted = allowed && new Set(allowed)
    const own: Candidate[] = []
    for (const [name, value] of this.#own)
      if (value !== undefined && wanted?.has((rowPrefix + name) as Key) !== false)
        own.push({ name, distance: distance(value, this.#query) })
    return own.sort(byDistance)
  }

  get visited(): number {
    return this.#parts.reduce((sum, { visited }) => sum + visited, this.#own?.size ?? 0)
  }

  async next(): Promise<Hits | undefined> {
    // Those that are nearly used up too: or each would cost a round trip of its own.
    const short = this.#parts.filter(({ isOver, queue, count }) => !isOver && queue.length <= count / GROWTH)
    await Promise.all(short.map((part) => this.#fill(part)))
    return this.#closing.signal.aborted ? undefined : this.#merged()
  }

  close(): void {
    this.#closing.abort()
    for (const { here } of this.#parts) here?.close()
  }

  async #fill(part: PartSource): Promise<void> {
    do {
      part.count = part.count === 0 ? Math.max(1, this.#options.effort) : part.count * GROWTH
      if (part.count > COUNT_MAX) part.nodes.length = 0
      while (part.nodes.length > 0 && !(await this.#ask(part, part.nodes[0]!))) part.nodes.shift()
      if (this.#closing.signal.aborted) return
      if (part.nodes.length === 0) await this.#read(part)
    } while (part.queue.length === 0 && !part.isOver)
  }

  /** False: the node has not answered. */
  async #ask(part: PartSource, node: NodeId): Promise<boolean> {
    const { route, count, allow } = part
    const { effort, all = false, staysHere = false, tenant, told } = this.#options
    const { holders } = this.#keepers
    const search: Search = {
      ...partOf(this.#spec, route),
      kind: 'search',
      snapshot: this.#txn.snapshot,
      query: packVector(this.#query, this.#spec.element),
      count,
      effort: Math.max(effort, all ? count : 1),
      all,
      staysHere,
      tenant,
      allow,
    }
    const asked = await holders.ask(node, search, this.#closing.signal)
    if (asked === undefined) return false
    const { names, distances, isAll, visited, isRead } = asked.answer
    this.#take(part, names, distances)
    part.isOver = isAll
    part.visited += visited
    const bytes = node === holders.self ? undefined : asked.bytes
    told?.({ node: holders.nameOf(node), range: route.id, entries: names.length, bytes, isRead })
    return true
  }

  async #read(part: PartSource): Promise<void> {
    const { holders } = this.#keepers
    const reading = within(this.#txn, overlap(part.route, this.#span))
    part.here ??= new EntriesSearch(this.#spec, reading, this.#query, this.#options)
    const hits = await part.here.next()
    const names = hits?.keys.map((key) => key.slice(this.#spec.rowPrefix.length)) ?? []
    this.#take(part, names, hits?.distances ?? [])
    part.isOver = hits === undefined
    part.visited = part.here.visited
    part.count = 0
    const node = holders.nameOf(holders.self)
    this.#options.told?.({ node, range: part.route.id, entries: names.length, bytes: undefined, isRead: true })
  }

  #take({ named, queue }: PartSource, names: readonly string[], distances: ArrayLike<number>): void {
    for (const [place, name] of names.entries()) {
      if (named.has(name) || this.#own?.has(name) === true) continue
      named.add(name)
      queue.push({ name, distance: distances[place]! })
    }
    queue.sort(byDistance)
  }

  #merged(): Hits | undefined {
    const ends = this.#parts.flatMap(({ isOver, queue }) => (isOver ? [] : [queue.at(-1)!]))
    const [end] = ends.sort(byDistance)
    const hits = this.#sources
      .flatMap(({ queue }) => {
        const behind = end === undefined ? -1 : queue.findIndex((each) => byDistance(each, end) > 0)
        return queue.splice(0, behind < 0 ? queue.length : behind)
      })
      .sort(byDistance)
    if (hits.length === 0) return undefined
    const distances = hits.map(({ distance }) => distance)
    const keys = hits.map(({ name }) => (this.#spec.rowPrefix + name) as Key)
    return { keys, distances, distanceOf: (hit) => distances[hit]! }
  }
}

/** For each of the routes, the rows whose entries lie there. */
function sharesOf(rows: readonly Key[], routes: readonly Route[], entryOf: (row: Key) => string): readonly Key[][] {
  const shares = routes.map((): Key[] => [])
  for (const row of rows) {
    const entry = entryOf(row)
    shares[routes.findIndex(({ to }) => entry < to)]!.push(row)
  }
  return shares
}
