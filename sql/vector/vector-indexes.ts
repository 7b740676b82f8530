/**
 * The vector indexes of a store that are open in this process, by what their entries' keys begin with. An index whose
 * entries are divided by tenant columns has a graph for each tenant with many entries; a small one is read. In a distributed cluster an index
 * has its graph here only while this node holds all its ranges; otherwise it is spread (spread-index.ts).
 */
import { createHash } from 'node:crypto'
import { mkdirSync, readdirSync } from 'node:fs'
import { rm } from 'node:fs/promises'
import { join } from 'node:path'
import type { Key } from '../../storage/keys/brand.ts'
import { invariant } from '../../storage/keys/invariant.ts'
import { prefixSpan } from '../../storage/keys/map.ts'
import type { Kv, Txn } from '../../storage/kv/kv.ts'
import { readCells } from './cells/cells.ts'
import { CellsIndex } from './cells/cells-index.ts'
import { EntriesIndex } from './exact/entries-index.ts'
import type { Graphs } from './index-graph.ts'
import { removeCheckpoint } from './live/checkpoint.ts'
import { LiveIndex, type LiveOptions } from './live/live-index.ts'
import { TenantIndex } from './live/tenant-index.ts'
import { turn } from './slices.ts'
import type { Holders } from './spread/holders.ts'
import { Keepers } from './spread/keepers.ts'
import { SpreadIndex } from './spread/spread-index.ts'
import type { BuildOptions, VectorIndex, VectorIndexes, VectorIndexSpec } from './vector-index.ts'

export interface VectorIndexesOptions {
  readonly kv: Kv
  /** undefined: the entries are read instead, of a snapshot in cells. */
  readonly graphs: Graphs | undefined
  /** Where checkpoints of graphs lie; undefined: there are none. */
  readonly folder: string | undefined
  /** Gives them while this node coordinates a distributed cluster. */
  readonly holders?: () => Holders | undefined
  warn(message: string, fields?: Record<string, unknown>): void
}

/** So often it is seen where the indexes' ranges lie, and their keepers are told. Searches are right whatever has moved since. */
const LOOK_MS = 1000
/** So many indexes are loaded at once after a start. To open one takes a millisecond or two, and sessions must not wait for thousands. */
const LOADED_AT_ONCE = 16

export const openVectorIndexes = (options: VectorIndexesOptions): VectorIndexes => new Registry(options)

class Registry implements VectorIndexes {
  readonly #options: VectorIndexesOptions
  readonly #open = new Map<Key, LiveIndex | TenantIndex | EntriesIndex>()
  /** Those that have not had their turn since the start. Who needs one opens it at once. */
  readonly #waiting = new Map<Key, VectorIndexSpec>()
  readonly #ending = new Set<Promise<void>>()
  #keepers: Keepers | undefined
  #looking: NodeJS.Timeout | undefined
  #closed = false

  constructor(options: VectorIndexesOptions) {
    this.#options = options
  }

  open(spec: VectorIndexSpec): VectorIndex {
    const open = this.#open.get(spec.prefix)
    if (open !== undefined) return open
    this.#waiting.delete(spec.prefix)
    if (this.#options.graphs === undefined) return this.#read(spec)
    return this.#isAway(spec) ? this.#spread(spec) : this.#loaded(spec)
  }

  /** Whether some of its entries lie in a range that this node lacks. From the first question on, that is watched. */
  #isAway({ prefix }: VectorIndexSpec): boolean {
    if (this.#options.holders === undefined || this.#closed) return false
    this.#looking ??= setInterval(() => this.#look(), LOOK_MS).unref()
    const holders = this.#options.holders()
    return holders?.routesIn(prefixSpan(prefix)).some(({ nodes }) => !nodes.includes(holders.self)) === true
  }

  #spread(spec: VectorIndexSpec): SpreadIndex {
    const specs = () => this.list().flatMap((index) => (index.isSpread === true ? [index.spec] : []))
    this.#keepers ??= new Keepers(this.#options.holders!()!, this.#options.kv, specs)
    const index = new SpreadIndex(spec, this.#keepers)
    this.#open.set(spec.prefix, index)
    this.#keepers.want()
    return index
  }

  #look(): void {
    if (this.#options.holders!() === undefined) return
    for (const index of this.list()) {
      const { spec, isSpread = false } = index
      if (this.#isAway(spec) === isSpread || index.status.state === 'building') continue
      this.drop(spec.prefix)
      this.open(spec)
    }
    this.#keepers?.want()
  }

  #loaded(spec: VectorIndexSpec): VectorIndex {
    try {
      return this.#add(spec, true)
    } catch (error) {
      // There is no memory for one more graph.
      this.#options.warn(`index "${spec.name}" has no graph: searches read all entries`, { err: error })
      return this.#read(spec)
    }
  }

  #read(spec: VectorIndexSpec): EntriesIndex {
    const cells = this.#options.graphs === undefined ? readCells(this.#options.kv, spec) : undefined
    const index = cells === undefined ? new EntriesIndex(spec) : new CellsIndex(spec, cells)
    this.#open.set(spec.prefix, index)
    return index
  }

  #add(spec: VectorIndexSpec, load: boolean): LiveIndex | TenantIndex {
    this.#makeFolder()
    const make = (prefix: Key, loads: boolean) => new LiveIndex(spec, prefix, this.#liveOptions(spec, prefix), loads)
    const index =
      spec.tenantColumns > 0
        ? new TenantIndex(spec, { kv: this.#options.kv, make, warn: (...args) => this.#options.warn(...args) }, load)
        : make(spec.prefix, load)
    this.#open.set(spec.prefix, index)
    return index
  }

  #liveOptions(spec: VectorIndexSpec, prefix: Key): LiveOptions {
    const { kv, graphs, folder } = this.#options
    invariant(graphs !== undefined, 'an index without graphs is read')
    return {
      kv,
      graphs,
      file: folder === undefined ? undefined : join(folder, fileName(spec.prefix, prefix)),
      warn: (...args) => this.#options.warn(...args),
    }
  }

  async build(spec: VectorIndexSpec, txn: Txn, options: BuildOptions): Promise<void> {
    // Its holders make the graphs, of what the commit brings them.
    if (this.#isAway(spec)) return void this.#spread(spec)
    const index = this.#add(spec, false)
    try {
      await index.build(txn, options)
    } catch (error) {
      this.drop(spec.prefix)
      throw error
    }
  }

  #makeFolder(): void {
    if (this.#options.folder !== undefined) mkdirSync(this.#options.folder, { recursive: true, mode: 0o700 })
  }

  /** A database's prefix is the beginning of its indexes'. */
  #under(prefix: Key): (LiveIndex | TenantIndex | EntriesIndex)[] {
    return [...this.#open.values()].filter(({ spec }) => spec.prefix.startsWith(prefix))
  }

  async vacuum(prefix: Key): Promise<void> {
    for (const index of this.#under(prefix)) await index.vacuum()
  }

  drop(prefix: Key): void {
    const { folder } = this.#options
    for (const waiting of this.#waiting.keys()) {
      if (!waiting.startsWith(prefix)) continue
      this.#waiting.delete(waiting)
      // Those of its tenants go at the next start.
      if (folder !== undefined) this.#ended(removeCheckpoint(join(folder, fileName(waiting, waiting))))
    }
    for (const index of this.#under(prefix)) {
      this.#open.delete(index.spec.prefix)
      const files = index.prefixes.map((each) => fileName(index.spec.prefix, each))
      this.#ended(
        index.close(true).then(async () => {
          if (folder !== undefined) for (const file of files) await removeCheckpoint(join(folder, file))
        }),
      )
    }
  }

  #ended(ending: Promise<void>): void {
    const noted = ending
      .catch((error: unknown) => this.#options.warn('a graph could not be closed', { err: error }))
      .finally(() => this.#ending.delete(noted))
    this.#ending.add(noted)
  }

  start(specs: Iterable<VectorIndexSpec>): void {
    const kept = new Set<string>()
    for (const spec of specs) {
      if (this.#options.graphs === undefined || this.#isAway(spec)) this.open(spec)
      else {
        this.#waiting.set(spec.prefix, spec)
        kept.add(fileName(spec.prefix, spec.prefix))
      }
    }
    for (let i = 0; i < LOADED_AT_ONCE; i++)
      this.#loadWaiting().catch((error: unknown) => this.#options.warn('a graph could not be loaded', { err: error }))
    const { folder } = this.#options
    if (folder === undefined) return
    let files: string[]
    try {
      files = readdirSync(folder)
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code === 'ENOENT') return
      throw error
    }
    // What a crash left of indexes that were dropped. A tenant's are named after their index.
    for (const file of files.filter((name) => name.includes('.graph')))
      if (!kept.has(file.replace(/-t[0-9a-f]+\.graph$/, '.graph'))) this.#ended(rm(join(folder, file), { force: true }))
  }

  async #loadWaiting(): Promise<void> {
    for (const spec of this.#waiting.values()) {
      await this.open(spec).coming
      await turn()
    }
  }

  specs(): readonly VectorIndexSpec[] {
    return [...this.list().map(({ spec }) => spec), ...this.#waiting.values()]
  }

  list(): readonly VectorIndex[] {
    return [...this.#open.values()]
  }

  async close(): Promise<void> {
    if (this.#closed) return
    this.#closed = true
    this.#waiting.clear()
    clearInterval(this.#looking)
    this.#keepers?.close()
    await Promise.all([...this.#open.values()].map((index) => index.close(false)))
    this.#open.clear()
    await Promise.all([...this.#ending])
    await this.#options.graphs?.close()
  }
}

/** The prefix in hexadecimal; a tenant's part, which may be long, as a hash. */
function fileName(index: Key, prefix: Key): string {
  const hex = Buffer.from(index, 'latin1').toString('hex')
  if (prefix === index) return `${hex}.graph`
  return `${hex}-t${createHash('sha256').update(prefix, 'latin1').digest('hex').slice(0, 32)}.graph`
}
