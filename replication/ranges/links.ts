/**
 * The coordinator's side of all ranges: a link to each (link.ts), what their leaders have told of them, and where they can be read.
 * It lasts while this node leads the system range in one term.
 */
import type { NodeId, RangeId } from '../../storage/keys/brand.ts'
import { isAway } from '../../storage/range/errors.ts'
import type { RangeLog } from '../../storage/range/log.ts'
import { notLeader } from '../log/commits.ts'
import { everyone } from '../raft/members.ts'
import { PLACES_VERSION } from '../transport/version.ts'
import { excuses, type Host, LOOK_MS } from './host.ts'
import { Link } from './link.ts'
import type { Answer, Led, Peeked } from './messages.ts'
import type { Replicas } from './replicas.ts'

/** Leaders tell of their ranges at every look: one that has missed so many counts as gone. */
const SILENT_LOOKS = 3

export type Known = Led & { readonly leader: NodeId }

export class Links {
  readonly #host: Host
  readonly #replicas: Replicas
  readonly #links = new Map<RangeId, Link>()
  /** The system range's term in which they were opened. */
  #term = 0
  #openings = 0
  /** The newest that was told of each range. */
  readonly #told = new Map<RangeId, Known>()
  /** By node: what it leads, and how many looks ago it was heard. */
  readonly #tellers = new Map<NodeId, { readonly leads: ReadonlySet<RangeId>; looks: number }>()
  #routes = ''
  #isStopping = false

  constructor(host: Host, replicas: Replicas) {
    this.#host = host
    this.#replicas = replicas
  }

  /** As its last leader knew it. */
  knownOf(range: RangeId): Known | undefined {
    const own = this.#replicas.get(range)?.led()
    return own === undefined ? this.#told.get(range) : { ...own, leader: this.#host.id }
  }

  leaderOf(range: RangeId): NodeId | undefined {
    const group = this.#replicas.get(range)?.group
    if (group?.logRole.kind === 'leader') return this.#host.id
    const told = this.#told.get(range)
    const teller = told && this.#tellers.get(told.leader)
    return teller !== undefined && teller.looks < SILENT_LOOKS && teller.leads.has(range) ? told!.leader : undefined
  }

  // ── What comes ─────────────────────────────────────────────────────────────────────────────────────────────────

  told(ranges: readonly Led[], from: NodeId): void {
    this.#tellers.set(from, { leads: new Set(ranges.map(({ range }) => range)), looks: 0 })
    for (const led of ranges) {
      if (led.term < (this.#told.get(led.range)?.term ?? 0)) continue
      this.#told.set(led.range, { ...led, leader: from })
      this.#links.get(led.range)?.leaderChanged()
    }
  }

  receive(range: RangeId, message: Answer | Peeked, from: NodeId): void {
    const teller = this.#tellers.get(from)
    if (teller !== undefined) teller.looks = 0
    if (message.kind === 'peeked') this.#links.get(range)?.peeked(message)
    else this.#links.get(range)?.answered(message, from)
  }

  lost(node: NodeId): void {
    this.#tellers.delete(node)
  }

  /** This node's copy has applied something, or gone. */
  applied(range: RangeId): void {
    this.#links.get(range)?.applied()
  }
  roleChanged(range: RangeId): void {
    this.#links.get(range)?.leaderChanged()
  }

  systemChanged(): void {
    const { system } = this.#host
    if (system.logRole.kind !== 'leader' || system.term !== this.#term) this.#closeLinks()
  }

  look(): void {
    for (const teller of this.#tellers.values()) teller.looks++
    for (const range of this.#told.keys()) if (!this.#replicas.entries.has(range)) this.#told.delete(range)
    const busyLooks = Math.max(0, ...Array.from(this.#links.values(), (link) => link.busyLooks))
    for (const [range, link] of this.#links) {
      if (link.isClosed) this.#links.delete(range)
      else link.look(busyLooks)
    }
    this.#publish()
  }

  // ── For the router ─────────────────────────────────────────────────────────────────────────────────────────────

  /** Resolves when the range's leader has taken this coordinator for the only one, or has not answered for some time. */
  async open(range: RangeId): Promise<RangeLog> {
    const { engine, clock, system, whereabouts, send, resign, waitMs } = this.#host
    this.systemChanged()
    if (this.#isStopping || system.logRole.kind !== 'leader')
      throw notLeader(undefined, 'this node does not coordinate')
    const { term } = system
    this.#term = term
    const link: Link = new Link({
      range,
      engine,
      clock,
      whereabouts,
      role: () => system.logRole,
      nextStream: () => [term, ++this.#openings],
      leader: () => this.leaderOf(range),
      near: () => this.#replicas.get(range)?.whole,
      whole: () => this.knownOf(range)?.whole ?? [],
      settledAt: (number) => {
        const settled = this.knownOf(range)?.settled
        return settled?.[0] === number ? settled[1] : undefined
      },
      send: (to, message) => send(to, { ...message, range }),
      breaks: (node) => this.#host.traffic?.breaks(node),
      excuses: (node) => excuses(this.#host, node),
      superseded: () => {
        this.#closeLinks()
        resign(`range ${range} has heard of a later coordinator`)
      },
    })
    await this.#links.get(range)?.close()
    this.#links.set(range, link)
    // Clients wait for a coordinator so long: they are to be served the other ranges before.
    for (let waitedMs = 0; link.position.index === 0 && waitedMs < waitMs() / 2; waitedMs += 2 * LOOK_MS)
      await link.readBarrier().catch((error: unknown) => {
        if (!isAway(error)) throw error
      })
    link.isOpen = true
    this.#publish()
    return link
  }

  /** Routes are those of one directory, when the router has all its ranges. */
  #publish(): void {
    const { id: self, system, whereabouts, version } = this.#host
    const { ranges, lastId } = this.#replicas.directory
    const tables = ranges.slice(1)
    const isOpen = (range: RangeId): boolean => {
      const link = this.#links.get(range)
      return link !== undefined && !link.isClosed && link.isOpen
    }
    if (!tables.every(({ id }) => isOpen(id))) return
    const members = everyone(system.members)
    const listed = tables.map(({ id, from, to, placement }) => {
      const known = this.knownOf(id)
      const others = [...(known?.voters ?? []), ...(placement?.holders ?? members)]
      const nodes = version() < PLACES_VERSION ? [self] : [...(known === undefined ? [] : [known.leader]), ...others]
      return { id, from, to, nodes: [...new Set(nodes)].filter((node) => members.includes(node)) }
    })
    const routes = `${lastId} ${listed.map(({ nodes }) => nodes.join()).join(' ')}`
    if (routes !== this.#routes) whereabouts.setRoutes(listed, lastId, this.#term)
    this.#routes = routes
  }

  #closeLinks(): void {
    const links = [...this.#links.values()]
    this.#links.clear()
    this.#routes = ''
    for (const link of links) void link.close()
  }

  /** Nobody is to wait for a range without a leader any more. */
  stopWaiting(): void {
    this.#isStopping = true
    for (const link of this.#links.values()) if (!link.isOpen) void link.close()
  }

  close(): void {
    this.#isStopping = true
    this.#closeLinks()
  }
}
