/** What sessions and monitoring ask about the placement of ranges, answered by the coordinator's balancer. It outlives those. */
import { setTimeout as sleep } from 'node:timers/promises'
import { COPIES_SAFE, least } from '../../../replication/placement/board.ts'
import { copiesWanted, loadOf } from '../../../replication/placement/picture.ts'
import { VOTERS_MAX } from '../../../replication/raft/members.ts'
import type { Mesh } from '../../../replication/transport/mesh.ts'
import { PLACES_VERSION } from '../../../replication/transport/version.ts'
import type { Job, NodeShare, Overview, Sharding } from '../../../sql/session/nodes/sharding.ts'
import { SHARDING } from '../../../sql/session/settings/cluster.ts'
import { notSupported, sqlError } from '../../../sql/types/error.ts'
import type { NodeId } from '../../../storage/keys/brand.ts'
import type { KeySpan } from '../../../storage/keys/map.ts'
import type { Kv, RangeState } from '../../../storage/kv/kv.ts'
import { SYSTEM_RANGE } from '../../../storage/router/directory.ts'
import type { Membership } from '../members/membership.ts'
import type { Roster } from '../members/roster.ts'
import type { NodeOptions, NodeState } from '../options.ts'
import type { Serving } from '../serving.ts'
import { Balancer } from './balancer.ts'
import type { Counted, CountedRange, Settings } from './census.ts'
import { Jobs } from './jobs.ts'
import { Survey } from './survey.ts'

export interface ShardingParts {
  readonly state: NodeState
  readonly roster: Roster
  readonly mesh: Mesh
  readonly membership: Membership
  readonly serving: Serving
}

/** How often a move looks whether its range is still being split or merged. */
const TURN_MS = 10
/** A removal waits so long for ranges to do without its node, and other removals wait behind it. */
const RELEASE_MS = 30_000

const sum = (numbers: readonly number[]): number => numbers.reduce((all, each) => all + each, 0)

export class NodeSharding implements Sharding {
  readonly survey: Survey
  readonly #options: NodeOptions
  readonly #parts: ShardingParts
  readonly #roster: Roster
  readonly #jobs: Jobs
  /** By who led the range, since this process began. */
  readonly #written = new Map<NodeId, Pick<NodeShare, 'writes' | 'waitedMs'>>()
  #current: { readonly kv: Kv; readonly balancer: Balancer } | undefined

  constructor(options: NodeOptions, parts: ShardingParts) {
    const { state, roster, mesh } = parts
    this.#options = options
    this.#parts = parts
    this.#roster = roster
    this.#jobs = new Jobs(options.log)
    const engine = () => (state.isClosing || state.isCopying ? undefined : state.engine)
    this.survey = new Survey({ roster, mesh, log: options.log, engine })
  }

  /** Called every second. */
  look(): void {
    this.#balancer?.look()
  }

  /** Undefined: this node does not coordinate a distributed cluster now. */
  get #balancer(): Balancer | undefined {
    const { state, roster, serving, membership } = this.#parts
    const { kv, database } = serving
    const isOpen = (): boolean => !state.isClosing && serving.kv === kv && serving.role === 'primary' && serving.fits
    if (roster.ranges === undefined || kv === undefined || database === undefined || !isOpen()) return undefined
    if (this.#current?.kv === kv) return this.#current.balancer
    const written = (leader: NodeId, writes: number, waitedMs: number): void => {
      const before = this.#written.get(leader) ?? { writes: 0, waitedMs: 0 }
      this.#written.set(leader, { writes: before.writes + writes, waitedMs: before.waitedMs + waitedMs })
    }
    const own = { survey: this.survey, jobs: this.#jobs, log: this.#options.log, settings: () => this.#settings }
    this.#current = { kv, balancer: new Balancer({ roster, membership, kv, database, isOpen, written, ...own }) }
    return this.#current.balancer
  }

  get #coordinating(): Balancer {
    const balancer = this.#balancer
    if (balancer === undefined) throw sqlError('57P03', 'this node does not coordinate the cluster now')
    return balancer
  }

  // ── Settings ───────────────────────────────────────────────────────────────────────────────────────────────────

  setting(name: string): string {
    const { isBalancing, settings } = this.#roster.agreement
    if (name === SHARDING.balance) return isBalancing === true ? 'on' : 'off'
    return settings?.[name] ?? this.#options.setting(name)
  }

  async agree(name: string, value: string | undefined): Promise<void> {
    const { membership } = this.#parts
    if (name !== SHARDING.balance)
      await membership.agree(({ settings }) => ({ settings: { ...settings, [name]: value } }))
    else await membership.agree({ isBalancing: (value ?? this.#options.setting(name)) === 'on' })
  }

  get #settings(): Settings {
    const number = (name: string): number => Number(this.setting(name))
    return {
      isBalancing: this.#roster.agreement.isBalancing === true,
      limits: {
        rangeBytes: 1024 * number(SHARDING.rangeSize),
        rangeWrites: number(SHARDING.rangeWrites),
        ranges: this.#roster.ranges!.room,
      },
      deadMs: this.deadMs,
      replicas: number(SHARDING.replicas),
      youngMs: number(SHARDING.delay),
    }
  }
  get deadMs(): number {
    return Number(this.setting(SHARDING.deadTimeout))
  }

  // ── What there is ──────────────────────────────────────────────────────────────────────────────────────────────

  jobs(): readonly Job[] {
    return this.#jobs.all()
  }

  measure(parts: readonly (readonly [RangeState, KeySpan])[]): Promise<readonly (number | undefined)[]> {
    return this.#coordinating.census.measure(parts)
  }

  overview(): Overview | undefined {
    const balancer = this.#balancer
    if (balancer === undefined) return undefined
    const roster = this.#roster
    const picture = balancer.picture()
    const { nodes, ranges } = picture
    const usable = nodes.filter(({ state, isDraining }) => state !== 'dead' && !isDraining).length
    const isAway = (node: NodeId): boolean => !nodes.some(({ id, state }) => id === node && state === 'ready')
    const lacks = (range: CountedRange): boolean => {
      const { holders, arriving, state } = range
      const present = roster.placeOf(state).members.filter((node) => !isAway(node)).length
      const wanted = Math.min(copiesWanted(range, picture), Math.max(usable, Math.min(COPIES_SAFE, nodes.length)))
      return present < wanted || holders.some((node) => isAway(node) && !arriving.includes(node))
    }
    return {
      isBalancing: picture.isBalancing,
      isAtRest: () => balancer.isAtRest(picture),
      ranges: ranges.length + 1,
      underReplicated: ranges.filter(lacks).length + Number([...roster.group.members.voters].some(isAway)),
      withoutLeader: ranges.filter(({ isLed }) => !isLed).length,
      nodes: this.#shares(picture),
      jobs: this.#jobs.counts,
    }
  }

  #shares({ nodes, ranges }: Counted): readonly NodeShare[] {
    const roster = this.#roster
    const places = ranges.map((range) => ({ range, ...roster.placeOf(range.state) }))
    const system = roster.placeOf({ id: SYSTEM_RANGE })
    return nodes.map(({ id, name }) => {
      const held = places.filter(({ members }) => members.includes(id)).map(({ range }) => range)
      const led = places.filter(({ leader }) => leader === id).map(({ range }) => range)
      const writes = sum(led.map((range) => range.writes))
      return {
        name,
        ranges: held.length + Number(system.members.includes(id)),
        leads: led.length + Number(system.leader === id),
        bytes: sum(held.map(({ bytes }) => bytes)),
        load: sum(led.map(loadOf)),
        latencyMs: writes < 0.01 ? undefined : sum(led.map(({ waitedMs }) => waitedMs)) / writes,
        ...(this.#written.get(id) ?? { writes: 0, waitedMs: 0 }),
      }
    })
  }

  // ── What a person asks for ─────────────────────────────────────────────────────────────────────────────────────

  async move(id: number, to: string | readonly string[]): Promise<boolean> {
    const asked = this.#coordinating.picture().ranges.find((each) => each.id === id)
    while (asked !== undefined && this.#coordinating.isReshaping(asked.id)) await sleep(TURN_MS)
    const balancer = this.#coordinating
    const picture = balancer.picture()
    const range = picture.ranges.find((each) => each.id === id)
    if (id === SYSTEM_RANGE)
      throw notSupported('moving range 1', { hint: 'All nodes have it. alopex_switchover() gives it another leader.' })
    if (range === undefined) {
      const heir = asked && picture.ranges.findLast(({ from }) => from <= asked.from)
      throw sqlError('42704', `there is no range ${id}`, {
        hint: heir && `It has just been merged into range ${heir.id}.`,
      })
    }
    const named = [to].flat().map((name) => this.#roster.named(name))
    if (named.length === 0 || named.length > VOTERS_MAX || new Set(named).size < named.length)
      throw sqlError('22023', `a range has from 1 to ${VOTERS_MAX} different nodes`)
    for (const { name, state, isDraining } of picture.nodes.filter((node) => named.includes(node.id)))
      if (state !== 'ready' || isDraining)
        throw sqlError('55000', `"${name}" ${isDraining ? 'is draining' : 'is out of reach, or has not caught up'}`)
    this.#requirePlaces()
    const [leader] = named as [NodeId]
    const holders = typeof to === 'string' ? withHolder(picture, range, leader) : named
    const { beingRemoved } = this.#parts.membership
    if (beingRemoved !== undefined && holders.includes(beingRemoved))
      throw sqlError('55000', `"${this.#roster.nameOf(beingRemoved)}" is being removed`)
    const wasThere = range.leader === leader && holders.toSorted().join() === range.holders.toSorted().join()
    const reason = 'it was asked for'
    if (!(await balancer.move(range, { kind: 'move', holders, leader, reason, isByHand: true })))
      throw sqlError('55000', `range ${id} was moved elsewhere, or merged, before it arrived`)
    return !wasThere
  }

  async drain(name: string, isDraining: boolean): Promise<boolean> {
    const roster = this.#roster
    const balancer = this.#coordinating
    const node = roster.named(name)
    const { draining: before = [] } = roster.agreement
    if (before.includes(node) === isDraining) return false
    if (isDraining) this.#requirePlaces()
    await this.#parts.membership.agree(({ draining = [] }) => {
      const others = draining.filter((other) => other !== node)
      if (isDraining && [...roster.contacts().keys()].every((other) => other === node || others.includes(other)))
        throw sqlError('55000', `"${name}" is the last node that does not drain`)
      return { draining: [...others, ...(isDraining ? [node] : [])].sort((a, b) => a - b) }
    })
    // A coordinator that drains ends its sessions: this one is answered first.
    if (node !== roster.self) balancer.turn()
    return true
  }

  #requirePlaces(): void {
    if (this.#roster.version < PLACES_VERSION)
      throw sqlError('55000', 'ranges can be moved only when all nodes have been upgraded')
  }

  /** Before a node is removed: it stops at once, and each of its ranges has to have a majority without it. */
  async release(name: string): Promise<void> {
    const roster = this.#roster
    if (roster.ranges === undefined) return
    const node = roster.named(name)
    const reason = `${name} is being removed`
    const leave = (range: CountedRange): Promise<boolean> => {
      const holders = range.holders.filter((other) => other !== node)
      return this.#coordinating.move(range, { kind: 'drain', holders, leader: undefined, reason })
    }
    // Of two holders that are both there, one can go on alone.
    const isPair = ({ holders, isPlaced, isBusy }: CountedRange): boolean =>
      isPlaced && !isBusy && holders.length === 2 && holders.every((each) => roster.isReady(each))
    // What all hold follows the last removal by itself.
    const isFollowing = ({ id, isPlaced }: CountedRange): boolean =>
      !isPlaced && roster.ranges!.electoratesOf(id).some((nodes) => nodes.some((each) => !roster.contacts().has(each)))
    // During each wait ranges may be split, and nodes may die.
    for (const end = performance.now() + RELEASE_MS; performance.now() < end; await sleep(TURN_MS)) {
      const needing = this.#needing(node)
      if (needing.length === 0) return
      const stuck = needing.find((range) => !isPair(range) && !isFollowing(range))
      if (stuck !== undefined)
        throw sqlError(
          '55000',
          `without "${name}", range ${stuck.id} would have no ${stuck.holders.length > 1 ? 'majority' : 'copy'}`,
          { hint: this.#wayOut(name, stuck) },
        )
      const moves = Promise.all(needing.filter(isPair).map(leave))
      await Promise.race([moves, sleep(end - performance.now(), undefined, { ref: false })])
    }
    throw sqlError('55000', `the ranges of "${name}" have not let it go yet`, { hint: 'Try again.' })
  }

  #needing(node: NodeId): readonly CountedRange[] {
    const roster = this.#roster
    const needs = (nodes: readonly NodeId[]): boolean =>
      nodes.includes(node) &&
      2 * nodes.filter((other) => other !== node && roster.isReady(other)).length <= nodes.length
    return this.#coordinating
      .picture()
      .ranges.filter(({ id, isPlaced, holders, state }) =>
        (isPlaced
          ? [holders, roster.placeOf(state).members]
          : [[...roster.group.members.voters], ...roster.ranges!.electoratesOf(id)]
        ).some(needs),
      )
  }

  /** A range is handed over only while it has a majority. */
  #wayOut(leaving: string, { holders, isPlaced }: CountedRange): string {
    const roster = this.#roster
    const members = holders.filter((node) => roster.contacts().has(node))
    const away = members.filter((node) => !roster.isReady(node)).map((node) => roster.nameOf(node))
    if (!isPlaced) return away.length > 0 ? `Start or remove ${away.join(' or ')} first.` : 'Try again.'
    if (2 * (members.length - away.length) > holders.length)
      return `alopex-cluster decommission ${leaving} hands its ranges over first.`
    return `It has none now: start ${away.join(' or ')}. After a loss for good, alopex-cluster recover makes a new cluster of what is left.`
  }
}

/** In the place of one that is away or drains, else of the fullest; the coordinator keeps its copy where it can. */
function withHolder(
  { nodes, ranges, coordinator }: Counted,
  { holders }: CountedRange,
  node: NodeId,
): readonly NodeId[] {
  if (holders.includes(node)) return holders
  const worth = (holder: NodeId): number => {
    if (!nodes.some(({ id, state, isDraining }) => id === holder && state === 'ready' && !isDraining)) return -Infinity
    return holder === coordinator ? 0 : -ranges.filter((range) => range.holders.includes(holder)).length
  }
  const leaving = least(holders, (a, b) => worth(a) - worth(b))
  return [...holders.filter((holder) => holder !== leaving), node]
}
