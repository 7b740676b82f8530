/**
 * The ranges of a distributed cluster on one node, beside the system range. Each has a Raft group among the nodes that hold it; the
 * system range's leader coordinates all commits, and reaches each range through its leader. This puts the parts together
 * of this folder, sorts their messages, and gives them their pace.
 *
 *     coordinator   router ─▶ links ───── request ─────▶ desk ─▶ group ─▶ the other holders
 *     every node    directory ─▶ replicas: founded, copied, dropped
 *
 * A range that was merged away keeps its group until every holder has told the coordinator that it needs no more of it.
 */

import type { Batch, Engine } from '../../storage/engine/engine.ts'
import type { NodeId, RangeId } from '../../storage/keys/brand.ts'
import { TABLES } from '../../storage/keys/map.ts'
import type { OpenLog } from '../../storage/range/log.ts'
import {
  deleteEntry,
  putEntry,
  type RangeEntry,
  readDirectory,
  readEntries,
  SYSTEM_RANGE,
  split,
  writeChange,
} from '../../storage/router/directory.ts'
import type { Group } from '../log/group.ts'
import { everyone, isJoint } from '../raft/members.ts'
import type { Members } from '../raft/message.ts'
import { PLACES_VERSION } from '../transport/version.ts'
import { excuses, type Host, LOOK_MS } from './host.ts'
import { Links } from './links.ts'
import type { RangeMessage, SystemCopy } from './messages.ts'
import { Probation } from './probation.ts'
import { Replicas } from './replicas.ts'
import { wantedMembers } from './steering.ts'
import { readSystem, writeSystem } from './system-copy.ts'

export { beginWithSystem } from './system-copy.ts'
export type { RangeMessage, SystemCopy }

/** On one node. Each group ticks and sends heartbeats, also when it is idle. */
export const GROUPS_MAX = 128

const SYSTEM_LOOKS = 15

export interface RangeState {
  /** Undefined: none is known. */
  readonly leader: NodeId | undefined
  readonly voters: readonly NodeId[]
  readonly learners: readonly NodeId[]
  /** It is not on its way to other holders. */
  readonly isSettled: boolean
}

/** A store becomes the first of a distributed cluster: the tables get a range of their own, and whatever cuts there are stay. */
export function foundRanges(batch: Batch, engine: Engine, members: Members): void {
  const before = readDirectory(engine)
  const { ranges, lastId } = split(before, TABLES.from)
  // A backup of another cluster knows of that one's logs and nodes.
  for (const { id, endedAt } of readEntries(engine)) if (endedAt !== undefined) deleteEntry(batch, id)
  const learners = everyone(members).filter((node) => !members.voters.has(node))
  const origin = { voters: [...members.voters], learners, after: [] }
  const founded = ranges.slice(1).map((range) => ({ ...range, origin, placement: undefined, narrowedAt: undefined }))
  writeChange(batch, before, { ranges: [ranges[0]!, ...founded], lastId })
  for (const range of founded) putEntry(batch, range)
}

export class RangeGroups {
  readonly #host: Host
  readonly #replicas: Replicas
  readonly #links: Links
  readonly #probation: Probation
  /** What groups have to do in this turn of the event loop. */
  readonly #due: (() => void)[] = []
  /** Of ranges that have ended: who needs no more of them. */
  readonly #complete = new Map<RangeId, Set<NodeId>>()
  /** Until the system range is asked for again. */
  #systemLooks = 0
  #isTelling = false
  #isClosed = false
  #cancelLook: () => void = () => {}

  constructor(host: Host) {
    const send: Host['send'] = (to, message) => {
      if (message.kind === 'snapshot' && host.version() < PLACES_VERSION) this.keepFor(to)
      if (to === host.id) this.receive(message, to)
      else host.send(to, message)
    }
    this.#host = { ...host, send }
    this.#probation = new Probation(host.system)
    this.#replicas = new Replicas(this.#host, {
      soon: this.#soon,
      applied: ({ id }) => this.#links.applied(id),
      roleChanged: ({ id }) => {
        this.#links.roleChanged(id)
        this.#tellSoon()
      },
    })
    this.#links = new Links(this.#host, this.#replicas)
    this.#replicas.open()
    this.#lookSoon()
  }

  // ── What is known of them ──────────────────────────────────────────────────────────────────────────────────────

  /** For so many groups on a node. */
  readonly room: number = GROUPS_MAX

  /** Some node has no room for another group. */
  get isFull(): boolean {
    const entries = [...this.#replicas.entries.values()]
    const countOf = (node: NodeId): number => entries.filter((entry) => this.#holdersOf(entry).includes(node)).length
    return everyone(this.#host.system.members).some((node) => countOf(node) >= GROUPS_MAX)
  }

  /** This node's member. */
  groupOf(id: RangeId): Group | undefined {
    return id === SYSTEM_RANGE ? this.#host.system : this.#replicas.get(id)?.group
  }

  /** All of it is known on the coordinator; elsewhere, what this node's member knows. */
  stateOf(id: RangeId): RangeState {
    const placement = this.#replicas.entries.get(id)?.placement
    const group = this.groupOf(id)
    const known = this.#host.system.logRole.kind === 'leader' ? this.#links.knownOf(id) : undefined
    const voters = known?.voters ?? [...(group?.members.voters ?? placement?.holders ?? [])]
    return {
      leader: known === undefined ? group?.leader : this.#links.leaderOf(id),
      voters,
      learners: known?.learners ?? (group ? everyone(group.members).filter((node) => !voters.includes(node)) : []),
      isSettled: placement === undefined || placement.settledAt !== undefined,
    }
  }

  /** In every range that all nodes hold. */
  votes(node: NodeId): boolean {
    return [...this.#replicas.all()].every(
      ({ entry, group }) =>
        entry.placement !== undefined ||
        group === undefined ||
        (group.members.voters.has(node) && !isJoint(group.members)),
    )
  }

  /** The sets of nodes of which a majority commits, as this node's copy of the range knows them: two while its members change. */
  electoratesOf(id: RangeId): readonly (readonly NodeId[])[] {
    const members = this.groupOf(id)?.members
    return members === undefined ? [] : [[...members.voters], [...members.outgoing]]
  }

  /** Of all their logs, what that member lacks; only the coordinator knows. */
  lagBytes(node: NodeId): number {
    return this.#lagsOf(node).reduce((sum, [, bytes]) => sum + bytes, 0)
  }

  /** How long its leader has had the oldest of that. */
  lagMs(node: NodeId): number {
    return Math.max(0, ...this.#lagsOf(node).map(([, , milliseconds]) => milliseconds))
  }

  #lagsOf(node: NodeId) {
    const ranges = [...this.#replicas.entries.keys()]
    return ranges.flatMap((id) => this.#links.knownOf(id)?.lags.filter(([whose]) => whose === node) ?? [])
  }

  #holdersOf(entry: RangeEntry): readonly NodeId[] {
    return everyone(wantedMembers(entry, this.#host.system.members))
  }

  // ── What the node tells ────────────────────────────────────────────────────────────────────────────────────────

  receive(message: RangeMessage, from: NodeId): void {
    if (this.#isClosed) return
    const { range } = message
    // This node may not know of the range yet: whatever matters is sent again.
    const replica = this.#replicas.get(range)
    switch (message.kind) {
      case 'request':
        if (replica === undefined) this.#host.send(from, { kind: 'refused', stream: message.stream, range })
        else replica.take(message, from)
        return
      case 'done':
      case 'refused':
      case 'superseded':
      case 'peeked':
        this.#links.receive(range, message, from)
        return
      case 'peek':
        replica?.peek(message, from)
        return
      case 'page-wanted':
        replica?.give(message, from)
        return
      case 'page':
        replica?.takePage(message)
        return
      case 'led':
        this.#links.told(message.ranges, from)
        return
      case 'system-wanted':
        this.copySystem(from, (copy) => this.#host.send(from, { ...copy, range }))
        return
      case 'system':
        this.#takeSystem(message)
        return
      case 'ended':
        this.#complete.get(range)?.add(from)
        return
      case 'vote':
      case 'vote-answer':
        this.#probation.afterwards(() => replica?.hear(message))
        return
      default: {
        const isCall = message.kind === 'heartbeat' || message.kind === 'append'
        const called = replica ?? (isCall ? this.#replicas.called(range) : undefined)
        called?.hear(message)
      }
    }
  }

  lost(node: NodeId): void {
    this.#links.lost(node)
    for (const replica of this.#replicas.all()) replica.lost(node)
  }

  heardOf(node: NodeId): void {
    for (const { group } of this.#replicas.all()) group?.heardOf(node)
  }

  /** This node lacks entries of the system range that are not kept anywhere. False: some member is too old to copy that alone. */
  fetchSystem(from: NodeId): boolean {
    if (this.#host.version() < PLACES_VERSION) return false
    if (this.#systemLooks > 0) return true
    this.#systemLooks = SYSTEM_LOOKS
    this.#host.send(from, { kind: 'system-wanted', range: SYSTEM_RANGE })
    return true
  }

  /** Never called back when this node closes its groups first. */
  copySystem(to: NodeId, then: (copy: SystemCopy) => void): void {
    const { engine, system } = this.#host
    system.keepFor(to)
    system.whenStill((snapshot) => then({ kind: 'system', snapshot, data: readSystem(engine) }))
  }

  /** A new node would have to give up most of what a copy of the whole store brings. */
  get areMostPlaced(): boolean {
    const tables = this.#replicas.directory.ranges.slice(1)
    return 2 * tables.filter(({ placement }) => placement !== undefined).length > tables.length
  }

  /** A late one must not take the place of entries that this node has acknowledged. */
  #takeSystem(copy: SystemCopy): void {
    const { engine, system, beginAnew } = this.#host
    if (copy.snapshot.index > system.commit && !system.has(copy.snapshot)) beginAnew(() => writeSystem(engine, copy))
  }

  /** That node will take a copy of the whole store. */
  keepFor(node: NodeId): void {
    this.#host.system.keepFor(node)
    for (const { group, entry } of this.#replicas.all()) if (entry.placement === undefined) group?.keepFor(node)
  }

  systemApplied(): void {
    if (this.#replicas.isBehind) this.#replicas.follow()
  }

  /** The system range has another leader, other members or another agreement. */
  systemChanged(): void {
    if (this.#isClosed) return
    this.#links.systemChanged()
    for (const replica of this.#replicas.all()) replica.steer()
    this.#tellSoon()
  }

  // ── Their pace ─────────────────────────────────────────────────────────────────────────────────────────────────

  readonly #soon = (work: () => void): void => {
    if (this.#due.push(work) > 1) return
    setImmediate(() => {
      for (const each of this.#due.splice(0)) each()
    })
  }

  #lookSoon(): void {
    this.#cancelLook = this.#host.clock.after(LOOK_MS, () => {
      this.#lookSoon()
      if (!excuses(this.#host, this.#host.system.leader)) this.#systemLooks--
      const ended = [...this.#replicas.entries.values()].filter(({ endedAt }) => endedAt !== undefined)
      for (const id of this.#complete.keys()) if (!this.#replicas.entries.has(id)) this.#complete.delete(id)
      if (ended.length > 0) this.#replicas.follow()
      this.#probation.look()
      this.#replicas.look()
      for (const entry of ended) this.#retire(entry)
      this.#links.systemChanged()
      this.#links.look()
      this.#tellSoon()
    })
  }

  /** The coordinator hears what this node leads. */
  #tellSoon(): void {
    if (this.#isTelling) return
    this.#isTelling = true
    this.#soon(() => {
      const { system, send, version } = this.#host
      this.#isTelling = false
      if (this.#isClosed || system.leader === undefined || version() < PLACES_VERSION) return
      const ranges = [...this.#replicas.all()].flatMap((replica) => replica.led() ?? [])
      send(system.leader, { kind: 'led', range: SYSTEM_RANGE, ranges })
    })
  }

  #retire(entry: RangeEntry): void {
    const { id: self, engine, system, send, failed } = this.#host
    const { id, endedAt } = entry
    const replica = this.#replicas.get(id)
    const complete = this.#complete.get(id) ?? this.#complete.set(id, new Set()).get(id)!
    if (replica !== undefined && replica.rows !== 'lacking' && (replica.whole?.applied ?? 0) < endedAt!) return
    if (this.#replicas.isWaitedFor(id)) return
    if (!complete.has(self))
      engine.write(engine.createBatch(), 'synced').then(
        () => complete.add(self),
        (error: Error) => this.#isClosed || failed(error),
      )
    else if (system.logRole.kind !== 'leader') {
      if (system.leader !== undefined && system.leader !== self) send(system.leader, { kind: 'ended', range: id })
    } else if (!system.isChangingMembers && this.#holdersOf(entry).every((node) => complete.has(node))) {
      const batch = engine.createBatch()
      deleteEntry(batch, id)
      system.append(batch, () => {}) // where it fails, the next leader is told too
    }
  }

  // ── The ranges' logs ───────────────────────────────────────────────────────────────────────────────────────────

  /** For the store that the system range's leader opens. */
  readonly openLog: OpenLog = async (id, machine) => {
    const { system, version, waitMs, resign } = this.#host
    if (id !== SYSTEM_RANGE) return await this.#links.open(id)
    const log = await system.openLog(id, machine)
    return { ...log, coordinating: { takesPlaces: () => version() >= PLACES_VERSION, waitMs, resign } }
  }

  /** The node is shutting down: nobody is to wait for a range's leader any more. */
  stopWaiting(): void {
    this.#links.stopWaiting()
  }

  close(): void {
    this.#isClosed = true
    this.#cancelLook()
    this.#replicas.close()
    this.#links.close()
  }
}
