/**
 * The Raft groups of a cut store's ranges on one node, beside that of the system range. They follow the system range in three things:
 *
 *     which there are     its directory: a node founds a group when it applies the split or merge that made the range
 *     who is a member     every member of the system range's group, with the same vote
 *     who leads           whoever is elected hands over to the system range's leader, which coordinates all commits
 *
 * Groups apply side by side, but keys pass from one to another: a new range applies nothing before those that had its keys have
 * applied all that they did with them. Otherwise garbage could be collected before it was written, and stay.
 *
 * A range that was merged away keeps its group until every member has told the leader that all of it is on its disk.
 */
import type { Batch, Engine } from '../../storage/engine/engine.ts'
import { logIndex, type NodeId, type RangeId, rangeId } from '../../storage/keys/brand.ts'
import type { Clock } from '../../storage/keys/clock.ts'
import { systemSpan, TABLES } from '../../storage/keys/map.ts'
import type { OpenLog, RangeLog } from '../../storage/range/log.ts'
import { appliedKeyOf, openMachine } from '../../storage/range/machine.ts'
import {
  deleteEntry,
  putEntry,
  type RangeEntry,
  readDirectory,
  readEntries,
  readLastId,
  SYSTEM_RANGE,
  split,
  writeChange,
} from '../../storage/router/directory.ts'
import { noteKeyOf } from '../../storage/router/service.ts'
import type { Whereabouts } from '../../storage/router/whereabouts.ts'
import { everyone, isJoint, NO_MEMBERS } from '../raft/members.ts'
import { type Members, type MembersStep, NO_DATA } from '../raft/message.ts'
import type { Timing } from '../raft/timing.ts'
import { VERSION } from '../transport/version.ts'
import { notLeader } from './commits.ts'
import { EntryStore, KEPT_BYTES } from './entry-store.ts'
import { Group, type GroupMessage } from './group.ts'

/** Each group ticks and sends heartbeats, also when it is idle. */
export const GROUPS_MAX = 128
/** Of all logs together; each keeps its share, and a megabyte at least. */
const ALL_KEPT_BYTES = 2 * KEPT_BYTES
const LOOK_MS = 200
/** The system range's leader stands for election where nobody leads: after the first pause, and then ever less often. */
const CAMPAIGN_MS = { first: 10, last: 1000 }
/** Of another node's standing, at each look: two at once would split the votes. */
const STAND_CHANCE = 0.3
/** A member that lacks no more is ready to vote. */
const CAUGHT_UP_BYTES = 1 << 20

/** `ended`: all of that range, which was merged away, is applied on the sender's disk. */
export type RangeMessage = { readonly range: RangeId } & (GroupMessage | { readonly kind: 'ended' })

export interface RangeGroupsOptions {
  readonly id: NodeId
  readonly engine: Engine
  readonly clock: Clock
  readonly system: Group
  readonly whereabouts: Whereabouts
  readonly timing?: Timing | undefined
  send(to: NodeId, message: RangeMessage): void
  /** Whom commits of a group with these members wait for, beside a majority. */
  awaited(members: Members): ReadonlySet<NodeId>
  /** This node leads a range no longer whose log is open: what is open over the store has to be opened anew. */
  lostLead(): void
  /** This node lacks entries that are not kept anywhere. */
  copyNeeded(): void
  /** The disk failed. */
  failed(error: Error): void
}

interface Hosted {
  entry: RangeEntry
  /** Undefined while it is being founded. */
  group?: Group
  store?: EntryStore
  held?: RangeEntry
  /** The term in which its log was opened for commits. */
  openIn?: number | undefined
  /** Of a range that has ended: who has all of it. */
  readonly complete: Set<NodeId>
}

/** A store becomes the first of a distributed cluster: the tables get a range of their own, and whatever cuts there are stay. */
export function foundRanges(batch: Batch, engine: Engine, self: NodeId): void {
  const before = readDirectory(engine)
  const { ranges, lastId } = split(before, TABLES.from)
  // A backup of another cluster knows of that one's logs.
  for (const { id, endedAt } of readEntries(engine)) if (endedAt !== undefined) deleteEntry(batch, id)
  const origin = { voters: [self], learners: [], after: [] }
  writeChange(batch, before, { ranges, lastId })
  for (const range of ranges.slice(1)) putEntry(batch, { ...range, origin })
}

export class RangeGroups {
  readonly #options: RangeGroupsOptions
  readonly #hosted = new Map<RangeId, Hosted>()
  /** Each is called whenever a group has applied something or changed its role, until it says that it is done. */
  readonly #watchers = new Set<() => boolean>()
  /** What groups have to do in this turn of the event loop. */
  readonly #due: (() => void)[] = []
  #lastId = 0
  #isStopping = false
  #isClosed = false
  #cancelLook: () => void = () => {}

  constructor(options: RangeGroupsOptions) {
    this.#options = options
    this.#followDirectory()
    // The process may have ended before it removed them.
    const { from, to } = systemSpan('range/')
    for (const [key] of options.engine.scanRaw('state', from, to)) {
      const id = rangeId(Number.parseInt(key.slice(from.length), 10))
      if (id !== SYSTEM_RANGE && !this.#hosted.has(id)) this.#remove(id)
    }
    this.#lookSoon()
  }

  get isFull(): boolean {
    return this.#hosted.size >= GROUPS_MAX
  }
  groupOf(id: RangeId): Group | undefined {
    return id === SYSTEM_RANGE ? this.#options.system : this.#hosted.get(id)?.group
  }
  /** In every range. */
  votes(node: NodeId): boolean {
    return [...this.#groups()].every(({ members }) => members.voters.has(node) && !isJoint(members))
  }

  /** Of all their logs, what that member lacks; only their leader knows. */
  lagBytes(node: NodeId): number {
    return [...this.#groups()].reduce((sum, group) => sum + group.lagBytes(node), 0)
  }

  /** How long this node has had the oldest of that. */
  lagMs(node: NodeId): number {
    return Math.max(0, ...[...this.#groups()].map((group) => group.lagMs(node)))
  }

  *#groups(): Iterable<Group> {
    for (const { group } of this.#hosted.values()) if (group !== undefined) yield group
  }

  // ── What the node tells ────────────────────────────────────────────────────────────────────────────────────────

  receive(message: RangeMessage, from: NodeId): void {
    // This node may not know of the range yet: Raft sends again.
    const hosted = this.#hosted.get(message.range)
    if (message.kind === 'ended') hosted?.complete.add(from)
    else hosted?.group?.receive(message)
  }

  lost(node: NodeId): void {
    for (const group of this.#groups()) group.lost(node)
  }

  /** That node will take a copy of the whole store. */
  keepFor(node: NodeId): void {
    for (const group of [this.#options.system, ...this.#groups()]) group.keepFor(node)
  }

  systemApplied(): void {
    if (!this.#isClosed && readLastId(this.#options.engine) !== this.#lastId) this.#followDirectory()
  }

  /** The system range has another leader, other members or another agreement. */
  systemChanged(): void {
    for (const group of this.#groups()) this.#followSystem(group)
    this.#tellWatchers()
  }

  // ── Which groups there are ─────────────────────────────────────────────────────────────────────────────────────

  #followDirectory(): void {
    const { engine } = this.#options
    this.#lastId = readLastId(engine)
    const gone = new Map(this.#hosted)
    const added: Hosted[] = []
    for (const entry of readEntries(engine)) {
      const known = gone.get(entry.id)
      gone.delete(entry.id)
      if (known !== undefined) known.entry = entry
      else if (entry.id !== SYSTEM_RANGE) added.push({ entry, complete: new Set() })
    }
    for (const hosted of added) this.#hosted.set(hosted.entry.id, hosted)
    for (const [id, { group }] of gone) {
      group?.close()
      this.#hosted.delete(id)
      this.#remove(id)
    }
    for (const hosted of added) this.#open(hosted)
    this.#shareMemory()
    this.#tellWatchers()
  }

  #shareMemory(): void {
    const share = Math.min(KEPT_BYTES, Math.max(1 << 20, ALL_KEPT_BYTES / this.#hosted.size))
    for (const { store } of this.#hosted.values()) if (store !== undefined) store.keptBytes = share
  }

  /** Founds it first, where the store has no log of it. */
  #open(hosted: Hosted): void {
    const { id: self, engine, clock, timing, failed, copyNeeded } = this.#options
    const { id, origin } = hosted.entry
    const machine = openMachine(engine, `range/${id}`, () => {})
    const store = EntryStore.open(engine, machine.appliedIndex(), id)
    if (store === undefined) {
      const batch = engine.createBatch()
      const members = { ...NO_MEMBERS, voters: new Set(origin!.voters), learners: new Set(origin!.learners) }
      EntryStore.found(batch, members, new Map(), id)
      // Its first vote, or entry, is synced behind this.
      machine.apply(logIndex(1), [batch], (error) => {
        if (this.#isClosed) return
        if (error === undefined) this.#open(hosted)
        else failed(error)
      })
      return
    }
    const group: Group = new Group(
      {
        id: self,
        engine,
        clock,
        machine,
        timing,
        isBeside: true,
        soon: this.#soon,
        version: () => VERSION,
        send: (message) => this.#send(id, message),
        roleChanged: () => this.#roleChanged(hosted, group),
        membersChanged: () => this.#followSystem(group),
        applied: () => {
          this.#options.whereabouts.setApplied(id, group.applied)
          this.#tellWatchers()
        },
        mayApply: () => this.#untilBegun(hosted),
        copyNeeded,
        replaced: copyNeeded,
        failed,
      },
      store,
    )
    Object.assign(hosted, { group, store })
    void Promise.resolve(this.#untilBegun(hosted)).then(() => {
      hosted.held = hosted.entry
      this.#options.whereabouts.setHoldings([...this.#hosted.values()].flatMap(({ held }) => held ?? []))
      this.#options.whereabouts.setApplied(id, group.applied)
    })
    this.#shareMemory()
    this.#followSystem(group)
    this.#tellWatchers()
  }

  readonly #soon = (work: () => void): void => {
    if (this.#due.push(work) > 1) return
    setImmediate(() => {
      for (const each of this.#due.splice(0)) each()
    })
  }

  #send(range: RangeId, message: GroupMessage): void {
    if (message.kind === 'snapshot') this.keepFor(message.to)
    this.#options.send(message.to, { ...message, range })
  }

  #remove(id: RangeId): void {
    const { engine, failed } = this.#options
    // Behind what the group was writing.
    const forget = (): Promise<void> | undefined => {
      if (this.#isClosed) return undefined
      const batch = engine.createBatch()
      EntryStore.forget(batch, engine, id)
      batch.deleteRaw('raft', noteKeyOf(id))
      batch.deleteRaw('state', appliedKeyOf(`range/${id}`))
      return engine.write(batch, 'buffered')
    }
    engine
      .write(engine.createBatch(), 'synced')
      .then(forget)
      .catch((error: Error) => this.#isClosed || failed(error))
  }

  /** Until the ranges that had its keys have applied all that they did with them. One that is listed no more has, everywhere. */
  #untilBegun({ entry }: Hosted): Promise<void> | undefined {
    const hasBegun = (): boolean =>
      entry.origin!.after.every(([id, index]) => !this.#hosted.has(id) || (this.groupOf(id)?.applied ?? 0) >= index)
    return hasBegun() ? undefined : this.#until(hasBegun)
  }

  /** Or until this is closed. */
  #until(isSo: () => boolean): Promise<void> {
    return new Promise((resolve) => {
      const watcher = (): boolean => {
        if (!this.#isClosed && !isSo()) return false
        resolve()
        return true
      }
      if (!watcher()) this.#watchers.add(watcher)
    })
  }

  #tellWatchers(): void {
    for (const watcher of this.#watchers) if (watcher()) this.#watchers.delete(watcher)
  }

  #lookSoon(): void {
    this.#cancelLook = this.#options.clock.after(LOOK_MS, () => {
      this.#lookSoon()
      const ended = [...this.#hosted.values()].filter(({ entry }) => entry.endedAt !== undefined)
      for (const hosted of ended) this.#retire(hosted)
      if (ended.length > 0) this.#followDirectory()
      this.systemChanged()
      this.#standWhereNobodyLeads()
    })
  }

  /** The system range's leader may lack entries of a range, and cannot be elected there: all commits wait for somebody who can. */
  #standWhereNobodyLeads(): void {
    const { id: self, system, clock } = this.#options
    if (system.leader === undefined || system.leader === self) return
    for (const group of this.#groups())
      if (group.leader === undefined && clock.random() < STAND_CHANCE) group.campaign()
  }

  #retire({ entry, group, complete }: Hosted): void {
    const { id: self, engine, system, send, failed } = this.#options
    if (group === undefined || group.applied < entry.endedAt!) return
    if (!complete.has(self))
      engine.write(engine.createBatch(), 'synced').then(
        () => complete.add(self),
        (error: Error) => this.#isClosed || failed(error),
      )
    else if (system.logRole.kind !== 'leader') {
      if (system.leader !== undefined && system.leader !== self) send(system.leader, { kind: 'ended', range: entry.id })
    } else if (!system.isChangingMembers && everyone(system.members).every((node) => complete.has(node))) {
      const batch = engine.createBatch()
      deleteEntry(batch, entry.id)
      system.append(batch, () => {}) // where it fails, the next leader is told too
    }
  }

  // ── Members and leaders ────────────────────────────────────────────────────────────────────────────────────────

  #roleChanged(hosted: Hosted, group: Group): void {
    if (hosted.openIn !== undefined) {
      hosted.openIn = undefined
      this.#options.lostLead()
    }
    this.#followSystem(group)
    this.#tellWatchers()
  }

  #followSystem(group: Group): void {
    const { id: self, system, awaited } = this.#options
    if (this.#isClosed) return
    group.awaits(awaited(group.members))
    const { leader } = system
    if (group.logRole.kind !== 'leader' || leader === undefined) return
    if (leader !== self && group.members.voters.has(leader)) group.transfer(leader)
    else if (!group.isChangingMembers && !isJoint(group.members) && !isJoint(system.members)) {
      const steps = stepsTo(system.members, group)
      if (steps.length > 0) group.changeMembers({ steps, transition: 'auto' }, NO_DATA)
    }
  }

  // ── The ranges' logs ───────────────────────────────────────────────────────────────────────────────────────────

  /** For the store that the system range's leader opens: resolves when this node leads the range too. */
  readonly openLog: OpenLog = async (id, machine) => {
    const { system, clock } = this.#options
    if (id === SYSTEM_RANGE) return await system.openLog(id, machine)
    const isOver = (): boolean => this.#isClosed || this.#isStopping || system.logRole.kind !== 'leader'
    let cancel = (): void => {}
    const campaign = (pauseMs: number): void => {
      const group = this.groupOf(id)
      if (group !== undefined && group.leader === undefined) group.campaign()
      cancel = clock.after(pauseMs, () => campaign(Math.min(2 * pauseMs, CAMPAIGN_MS.last)))
    }
    campaign(CAMPAIGN_MS.first)
    const leads = (): boolean => this.groupOf(id)?.logRole.kind === 'leader'
    await this.#until(() => leads() || isOver())
    cancel()
    if (isOver() || !leads()) throw notLeader(undefined, `this node has not come to lead range ${id}`)
    const { engine, whereabouts } = this.#options
    const log = logOf(this.#hosted.get(id)!, whereabouts)
    const { ranges, lastId } = readDirectory(engine)
    const nodes = [this.#options.id, ...everyone(system.members).filter((node) => node !== this.#options.id)]
    if (ranges.slice(1).every((range) => this.#hosted.get(range.id)?.openIn !== undefined))
      whereabouts.setRoutes(
        ranges.slice(1).map(({ id, from, to }) => ({ id, from, to, nodes })),
        lastId,
      )
    return log
  }

  /** The node is shutting down: nobody is to wait for a range's leader any more. */
  stopWaiting(): void {
    this.#isStopping = true
    this.#tellWatchers()
  }

  close(): void {
    this.#isClosed = true
    this.#cancelLook()
    for (const group of this.#groups()) group.close()
    this.#tellWatchers()
  }
}

/** It holds for one term: between two, another coordinator may have been at work. */
function logOf(hosted: Hosted, whereabouts: Whereabouts): RangeLog {
  const group = hosted.group!
  const { term } = group
  hosted.openIn = term
  whereabouts.setNeeded(hosted.entry.id, group.applied)
  const leads = (): boolean => group.logRole.kind === 'leader' && group.term === term
  const replaced = () => notLeader(group.leader, `this node has stopped leading range ${hosted.entry.id}`)
  return {
    isReplicated: true,
    role: () => (leads() ? group.logRole : { kind: 'follower', leader: group.leader }),
    append(batch, done) {
      if (!leads()) return done(replaced(), logIndex(0))
      group.append(batch, (error, index) => {
        if (error === undefined) whereabouts.setNeeded(hosted.entry.id, index)
        done(error, index)
      })
    },
    readBarrier: () => group.readBarrier(),
    changeReplicas: () => Promise.reject(notLeader(undefined, 'members are changed through the system range')),
    async close() {
      hosted.openIn = undefined
    },
  }
}

/** The next change on a group's way to those members: first the new ones learn, then all votes change at once. */
function stepsTo(wanted: Members, group: Group): readonly MembersStep[] {
  const { voters } = group.members
  const present = everyone(group.members)
  const missing = everyone(wanted).filter((node) => !present.includes(node))
  if (missing.length > 0) return missing.map((node) => ({ kind: 'learner', node }))
  const isReady = (node: NodeId): boolean =>
    group.progress().get(node)!.match > 0 && group.lagBytes(node) < CAUGHT_UP_BYTES
  if (![...wanted.voters].every((node) => voters.has(node) || isReady(node))) return []
  return present.flatMap((node): MembersStep[] => {
    if (wanted.voters.has(node)) return voters.has(node) ? [] : [{ kind: 'voter', node }]
    if (wanted.learners.has(node)) return voters.has(node) ? [{ kind: 'learner', node }] : []
    return [{ kind: 'remove', node }]
  })
}
