/**
 * Which node keeps the graph of which part (holders.ts), as the coordinator decides it. A part goes to its range's leader, for leads are
 * spread evenly; but it follows them slowly, for a new graph takes time. Each round tells every keeper all its parts, so that it frees
 * what was dropped, cut or moved.
 */
import { setMaxListeners } from 'node:events'
import type { NodeId } from '../../../storage/keys/brand.ts'
import { prefixSpan } from '../../../storage/keys/map.ts'
import type { Kv, Route, Span } from '../../../storage/kv/kv.ts'
import type { VectorIndexSpec } from '../vector-index.ts'
import { type Holders, type Part, type PartStatus, partName, partOf } from './holders.ts'

/** A keeper may be out of reach for so long; other holders answer meanwhile. */
const PATIENCE_MS = 4000
/** A part stays for so long with a keeper that no longer leads its range. */
const FOLLOWS_MS = 60_000
/** A node that has refused a round, as one of another release does, is asked nothing for so long. */
const SHUNNED_MS = 5000

interface Keeping {
  readonly node: NodeId
  /** When the node was last seen to take work. */
  readyAt: number
  /** And when it would last have been chosen. */
  firstAt: number
  status: PartStatus | undefined
}

export class Keepers {
  readonly holders: Holders
  readonly #kv: Pick<Kv, 'now'>
  readonly #specs: () => readonly VectorIndexSpec[]
  /** By the names of parts. */
  #keepings = new Map<string, Keeping>()
  /** Until when. */
  readonly #shunned = new Map<NodeId, number>()
  /** Nodes that are known to keep nothing. Others may, also for an earlier coordinator. */
  readonly #idle = new Set<NodeId>()
  readonly #closing = new AbortController()
  #due: NodeJS.Immediate | undefined

  /** `specs`: of the indexes that are spread now. */
  constructor(holders: Holders, kv: Pick<Kv, 'now'>, specs: () => readonly VectorIndexSpec[]) {
    this.holders = holders
    this.#kv = kv
    this.#specs = specs
    setMaxListeners(0, this.#closing.signal)
  }

  /** Of the parts of an index. */
  routesOf({ prefix }: VectorIndexSpec): readonly Route[] {
    return this.holders.routesIn(prefixSpan(prefix))
  }

  keepingOf(span: Span): Readonly<Keeping> | undefined {
    return this.#keepings.get(partName(span))
  }

  /** Who may be asked for a part, its keeper first. */
  nodesFor(route: Route): readonly NodeId[] {
    const keeper = this.keepingOf(route)?.node
    return this.#able(route).sort((a, b) => Number(b === keeper) - Number(a === keeper))
  }

  /** The leader first. */
  #able({ nodes }: Route): NodeId[] {
    const ready = this.holders.ready()
    return nodes.filter((node) => (node === this.holders.self || ready.includes(node)) && !this.#isShunned(node))
  }

  #isShunned(node: NodeId): boolean {
    return (this.#shunned.get(node) ?? 0) > performance.now()
  }

  /** A round, in the next turn. */
  want(): void {
    this.#due ??= setImmediate(() => this.#round())
  }

  #round(): void {
    this.#due = undefined
    const keepings = new Map<string, Keeping>()
    const shares = new Map([this.holders.self, ...this.holders.ready()].map((node) => [node, [] as Part[]]))
    for (const spec of this.#specs())
      for (const route of this.routesOf(spec)) {
        const keeping = this.#chosen(route)
        if (keeping === undefined) continue
        keepings.set(partName(route), keeping)
        shares.get(keeping.node)?.push(partOf(spec, route))
      }
    this.#keepings = keepings
    for (const [node, parts] of shares) if (parts.length > 0 || !this.#idle.has(node)) void this.#tell(node, parts)
  }

  #chosen(route: Route): Keeping | undefined {
    const now = performance.now()
    const before = this.#keepings.get(partName(route))
    const able = this.#able(route)
    const [first] = able
    if (before !== undefined && route.nodes.includes(before.node) && !this.#isShunned(before.node)) {
      if (able.includes(before.node)) before.readyAt = now
      if (before.node === first) before.firstAt = now
      if (now - before.readyAt < PATIENCE_MS && now - before.firstAt < FOLLOWS_MS) return before
    }
    return first === undefined ? undefined : { node: first, readyAt: now, firstAt: now, status: undefined }
  }

  async #tell(node: NodeId, parts: readonly Part[]): Promise<void> {
    if (parts.length > 0) this.#idle.delete(node)
    else this.#idle.add(node)
    const told = await this.holders.ask(node, { kind: 'keep', snapshot: this.#kv.now(), parts }, this.#closing.signal)
    if (told === undefined) {
      // One that is heard from has refused. What a node keeps unasked, it frees after a while.
      if (parts.length > 0 && this.holders.ready().includes(node))
        this.#shunned.set(node, performance.now() + SHUNNED_MS)
      return
    }
    for (const [place, { route }] of parts.entries()) {
      const keeping = this.#keepings.get(partName(route))
      if (keeping?.node === node) keeping.status = told.answer[place]
    }
  }

  close(): void {
    clearImmediate(this.#due)
    this.#closing.abort()
  }
}
