/**
 * This node's member of one range's Raft group. Its log and its rows are two things: it votes and keeps entries as soon as it has a
 * log, and applies them only while its rows are whole.
 *
 *     waiting   made by a split or merge: those that had its keys have not applied all that they did with them
 *     whole     its rows are what its log says
 *     lacking   it needs a copy (copy.ts): it is new here, too far behind, or those that had its keys lacked rows themselves
 *
 * In the column family `raft`, beside its log: `rows`, absent while it waits.
 */

import { asWriteBatch } from '../../storage/engine/batch.ts'
import { type Batch, EngineError } from '../../storage/engine/engine.ts'
import type { NodeId, RangeId } from '../../storage/keys/brand.ts'
import type { KeySpan } from '../../storage/keys/map.ts'
import { openMachine, putApplied } from '../../storage/range/machine.ts'
import type { RangeEntry } from '../../storage/router/directory.ts'
import { EntryStore, groupKey } from '../log/entry-store.ts'
import { Group, type GroupMessage } from '../log/group.ts'
import { everyone, isJoint } from '../raft/members.ts'
import { NO_DATA } from '../raft/message.ts'
import { SERVER_TIMING } from '../raft/timing.ts'
import { VERSION } from '../transport/version.ts'
import type { Copied, Copy } from './copy.ts'
import { Desk, requestKeyOf, termOfRequests } from './desk.ts'
import { type Host, looksFor } from './host.ts'
import { peekAt } from './link.ts'
import type { CopiedPage, Cursor, Led, PageWanted, Peek, Request } from './messages.ts'
import { readPage } from './pages.ts'
import { areSame, stepsTo, wantedLeader, wantedMembers } from './steering.ts'

/** A member that lacks no more is ready to vote, or to lead. */
const CAUGHT_UP_BYTES = 1 << 20
/** A member that has not been heard for so many looks is not asked to lead: commits would wait for it in vain. */
const SILENT_LOOKS = 3
/** Who should lead a new range stands for election after the first pause, and then ever less often: others may not know of it yet. */
const CAMPAIGN_MS = { first: 5, last: 160 }
/** Of another member's standing where nobody leads, at each look: two at once would split the votes. */
const STAND_CHANCE = 0.3

/** A member without rows asks for votes only after so long without a leader: its log may be the only one that can win. */
const LAST_RESORT_LOOKS = 50
/** A leader that hears no coordinator for longer than an election takes hands over to a member that does. */
const ADRIFT_LOOKS = 10

export type Rows = 'waiting' | 'whole' | 'lacking'

/** Stored as JSON. `copiedAt`: the directory's last id then. Rows that were copied are no base for ranges up to that one. */
type StoredRows = { readonly isLacking: true } | { readonly copiedAt: number }

export interface ReplicaEvents {
  soon(work: () => void): void
  applied(replica: Replica): void
  roleChanged(replica: Replica): void
  /** Its leader keeps the log only from behind that index. */
  tooFarBehind(replica: Replica, index: number): void
}

export class Replica {
  entry: RangeEntry
  rows: Rows
  copiedAt = 0
  /** What its rows speak for: wider than the range after a split. */
  held: KeySpan | undefined
  /** Undefined while it has no log, or that is being written. */
  group: Group | undefined
  store: EntryStore | undefined
  copy: Copy | undefined
  /** Since its rows were last whole. */
  copiesBegun = 0
  /** What a copy has to have, at least. */
  wantedIndex = 0
  /** Who last spoke as its leader, and how many looks ago. */
  lastLeader: NodeId | undefined
  leaderLooks = 0
  /** Since its group was opened. */
  looks = 0
  readonly #host: Host
  readonly #events: ReplicaEvents
  #desk: Desk | undefined
  /** Tells one making of its rows from another. */
  #making = 0
  #isDamaged = false
  /** For the largest page that has come, in time or not. */
  #pageLooks = 0
  #mayApply: (() => void) | undefined
  /** As a leader: how many looks ago each member with rows was heard. */
  readonly #heard = new Map<NodeId, number>()
  /** Members that hear no coordinator, and so would get no requests; and for how long this one has heard none. */
  readonly #adrift = new Set<NodeId>()
  #adriftLooks = 0

  constructor(host: Host, events: ReplicaEvents, entry: RangeEntry, rows: Rows) {
    this.#host = host
    this.#events = events
    this.entry = entry
    this.rows = rows
  }

  /** Undefined: the store has no log of it. */
  static stored(host: Host, events: ReplicaEvents, entry: RangeEntry): Replica | undefined {
    const replica = new Replica(host, events, entry, 'waiting')
    if (!replica.open()) return undefined
    const stored = host.engine.getRaw('raft', groupKey(entry.id, 'rows'))
    const rows = stored && (JSON.parse(stored.toString()) as StoredRows)
    if (rows !== undefined && 'isLacking' in rows) replica.rows = 'lacking'
    else if (rows !== undefined || replica.group!.applied > 1) replica.becomeWhole(rows?.copiedAt)
    return replica
  }

  get id(): RangeId {
    return this.entry.id
  }
  /** Its group, while its rows can be read. */
  get whole(): Group | undefined {
    return this.rows === 'whole' ? this.group : undefined
  }

  // ── Its log and its rows ───────────────────────────────────────────────────────────────────────────────────────

  /** False: the store has no log of it. */
  open(): boolean {
    const { id: self, engine, clock, timing, system, failed, copyNeeded, send } = this.#host
    const { id } = this
    const machine = openMachine(engine, `range/${id}`, (batches) => this.#host.watcher?.applied(batches))
    this.store = EntryStore.open(engine, machine.appliedIndex(), id)
    if (this.store === undefined) return false
    const events = this.#events
    this.group = new Group(
      {
        id: self,
        engine,
        clock,
        machine,
        timing,
        isBeside: true,
        soon: events.soon,
        version: () => VERSION,
        reader: () => system.leader,
        send: (message) => {
          const isAdrift = message.kind === 'heartbeat-answer' && this.#adriftLooks > 0
          if (this.rows !== 'lacking') send(message.to, { ...message, range: id, ...(isAdrift && { isAdrift }) })
          else if (message.kind !== 'vote' || this.leaderLooks >= LAST_RESORT_LOOKS)
            send(message.to, { ...message, range: id, isLacking: true })
        },
        roleChanged: () => {
          this.steer()
          events.roleChanged(this)
        },
        membersChanged: () => this.steer(),
        applied: () => events.applied(this),
        mayApply: (batches) => this.#beforeApplying(batches),
        copyNeeded: (_from, { index }) => events.tooFarBehind(this, index),
        replaced: copyNeeded,
        failed,
      },
      this.store,
    )
    this.#desk = new Desk(id, this.group, engine)
    this.looks = 0
    this.steer()
    return true
  }

  #beforeApplying(batches: readonly Batch[]): Promise<void> | undefined {
    for (const batch of batches)
      if (asWriteBatch(batch).purges) this.#host.whereabouts.setPurgedIn(termOfRequests(batch, this.id))
    return this.rows === 'whole' ? undefined : new Promise((resolve) => (this.#mayApply = resolve))
  }

  becomeWhole(copiedAt = 0): void {
    const { engine, whereabouts } = this.#host
    whereabouts.setPurgedIn(engine.getRaw('raft', requestKeyOf(this.id))?.readDoubleLE(0) ?? 0)
    this.rows = 'whole'
    this.copiedAt = copiedAt
    this.copiesBegun = 0
    this.held = this.entry
    this.#making = this.#host.clock.random()
    this.#mayApply?.()
    this.#mayApply = undefined
  }

  /** It has waited long enough: that holds also when those that had its keys have gone. */
  begin(batch: Batch): void {
    this.#putRows(batch, { copiedAt: 0 })
    this.becomeWhole()
  }

  /** Holds from the moment of the call; `batch` makes it last. */
  becomeLacking(batch: Batch): void {
    this.rows = 'lacking'
    this.held = undefined
    this.#putRows(batch, { isLacking: true })
  }

  #putRows(batch: Batch, rows: StoredRows): void {
    batch.putRaw('raft', groupKey(this.id, 'rows'), Buffer.from(JSON.stringify(rows)))
  }

  /** With its group closed, and all that it wrote in the store. Entries behind the copy stay: commits may have counted on them. */
  putCopied(batch: Batch, { snapshot, term }: Copied, giver: NodeId, copiedAt: number): void {
    const { engine } = this.#host
    const before = EntryStore.open(engine, 0, this.id)
    if (before?.termAt(snapshot.index) === snapshot.term) before.putMembers(batch, snapshot.members, new Map())
    else EntryStore.beginBehind(batch, snapshot, engine, this.id)
    // It may have been a member before, and voted.
    if (before === undefined) EntryStore.putState(batch, { term, votedFor: giver, commit: snapshot.index }, this.id)
    this.#putRows(batch, { copiedAt })
    putApplied(batch, `range/${this.id}`, snapshot.index)
  }

  close(): void {
    this.group?.close()
    this.group = this.store = this.#desk = this.#mayApply = undefined
  }

  // ── What others ask ────────────────────────────────────────────────────────────────────────────────────────────

  hear(message: GroupMessage & { readonly isLacking?: true; readonly isAdrift?: true }): void {
    const { kind, from } = message
    if (message.isAdrift === true) this.#adrift.add(from)
    else if (kind === 'heartbeat-answer') this.#adrift.delete(from)
    if (kind === 'heartbeat' || kind === 'append') {
      this.lastLeader = from
      this.leaderLooks = 0
    } else if (message.isLacking === true) this.#heard.delete(from)
    else this.#heard.set(from, 0)
    if (kind !== 'stand' || this.rows !== 'lacking') this.group?.receive(message)
  }

  lost(node: NodeId): void {
    this.#heard.delete(node)
    this.group?.lost(node)
  }

  take(request: Request, from: NodeId): void {
    const { send } = this.#host
    const range = this.id
    if (this.#desk === undefined) send(from, { kind: 'refused', stream: request.stream, range })
    else this.#desk.take(request, (answer) => send(from, { ...answer, range }))
  }

  /** What cannot be answered now is asked again. */
  peek(peek: Peek, from: NodeId): void {
    if ((this.whole?.applied ?? -1) < peek.index) return
    const entries = peekAt(this.#host.engine, peek, peek.valueBytes)
    this.#host.send(from, { kind: 'peeked', range: this.id, id: peek.id, entries })
  }

  give(wanted: PageWanted, to: NodeId): void {
    const { id, epoch, index, cursor } = wanted
    const group = this.whole
    if (group === undefined || epoch !== this.entry.epoch || this.entry.endedAt !== undefined) return
    if (cursor === undefined && index === undefined) {
      group.readBarrier().then(
        () => this.give({ ...wanted, index: 0 }, to),
        () => {}, // it has no leader: the question comes again
      )
      return
    }
    if (group.applied < (index ?? 0)) return
    if (cursor === undefined) group.keepFor(to)
    const page = this.#readPage(cursor)
    if (page === undefined) return
    const first = cursor === undefined && { snapshot: group.snapshot }
    this.#host.send(to, { kind: 'page', range: this.id, id, making: this.#making, term: group.term, ...first, ...page })
  }

  /** Undefined: it is damaged here. Who gets no answer asks another holder. */
  #readPage(cursor: Cursor | undefined): ReturnType<typeof readPage> | undefined {
    try {
      return readPage(this.#host.engine, this.entry, cursor)
    } catch (error) {
      if (!(error instanceof EngineError) || error.reason !== 'corruption') throw error
      if (!this.#isDamaged) this.#host.damaged?.(this.id, error)
      this.#isDamaged = true
      return undefined
    }
  }

  takePage(page: CopiedPage): void {
    this.#pageLooks = Math.max(this.#pageLooks, looksFor(page))
    this.copy?.receive(page)
  }

  /** Undefined: it does not lead. */
  led(): Led | undefined {
    const { group, entry } = this
    if (group?.logRole.kind !== 'leader') return undefined
    const { members, term } = group
    const isSettled =
      entry.placement !== undefined &&
      !group.isChangingMembers &&
      areSame(wantedMembers(entry, this.#host.system.members), members)
    const lags = everyone(members)
      .filter((node) => node !== this.#host.id)
      // One that takes a copy lacks the log, but not since its first entry.
      .map((node) => [node, group.lagBytes(node), group.progress().get(node)?.match ? group.lagMs(node) : 0] as const)
    return {
      range: entry.id,
      term,
      voters: [...members.voters],
      learners: everyone(members).filter((node) => !members.voters.has(node)),
      whole: [...members.voters].filter((node) => node === this.#host.id || this.#isReady(node)),
      settled: isSettled ? [entry.placement.number ?? 0, group.last.index] : undefined,
      lags: lags.filter(([, bytes]) => bytes > 0),
    }
  }

  // ── Members and leaders ────────────────────────────────────────────────────────────────────────────────────────

  /** To vote, or to lead. */
  readonly #isReady = (node: NodeId): boolean =>
    (this.#heard.get(node) ?? SILENT_LOOKS) < SILENT_LOOKS &&
    (this.group!.progress().get(node)?.match ?? 0) > 0 &&
    this.group!.lagBytes(node) < CAUGHT_UP_BYTES

  steer(): void {
    const { id: self, system, awaited } = this.#host
    const { group, entry } = this
    if (group === undefined) return
    group.awaits(awaited(group.members))
    if (group.logRole.kind !== 'leader' || group.isChangingMembers || isJoint(group.members)) return
    const mayLead = (node: NodeId | undefined): boolean =>
      node !== undefined &&
      node !== self &&
      group.members.voters.has(node) &&
      this.#isReady(node) &&
      !this.#adrift.has(node)
    const inTouch = this.#adriftLooks >= ADRIFT_LOOKS ? [...group.members.voters].find(mayLead) : undefined
    if (inTouch !== undefined) group.transfer(inTouch)
    if (inTouch !== undefined || system.leader === undefined) return
    const wanted = wantedMembers(entry, system.members)
    const first = wantedLeader(entry, wanted, system.leader)
    const others = wanted.voters.has(self) ? [] : [...wanted.voters]
    const next = [first, ...others].find(mayLead)
    if (next !== undefined) group.transfer(next)
    else if (!isJoint(system.members)) {
      const steps = stepsTo(wanted, group.members, self, this.#isReady)
      if (steps.length > 0) group.changeMembers({ steps, transition: 'auto' }, NO_DATA)
    }
  }

  get #shouldLead(): boolean {
    const { id: self, system } = this.#host
    const wanted = wantedMembers(this.entry, system.members)
    return (wantedLeader(this.entry, wanted, system.leader) ?? [...wanted.voters][0]) === self
  }

  /** Of a range that has just been made: commits wait for its first leader. */
  campaign(pauseMs = CAMPAIGN_MS.first): void {
    const { group } = this
    if (group === undefined || group.leader !== undefined || this.rows === 'lacking' || !this.#shouldLead) return
    if (group.role !== 'candidate') group.campaign()
    if (pauseMs < CAMPAIGN_MS.last) this.#host.clock.after(pauseMs, () => this.campaign(2 * pauseMs))
  }

  /** A node without a vote never gives its leader up for mere silence. */
  get #hearsCoordinator(): boolean {
    const { id: self, system, traffic, timing = SERVER_TIMING } = this.#host
    if (system.leader === undefined) return false
    if (system.leader === self || traffic === undefined) return true
    return (traffic.silence(system.leader) ?? Number.POSITIVE_INFINITY) < timing.electionMinMs
  }

  look(): void {
    const { system, clock } = this.#host
    this.looks++
    this.leaderLooks++
    this.#adriftLooks = this.#hearsCoordinator ? 0 : this.#adriftLooks + 1
    for (const [node, looks] of this.#heard) this.#heard.set(node, looks + 1)
    this.copy?.look(this.#pageLooks)
    this.steer()
    // Where there is a leader, the others say no.
    const group = this.rows === 'lacking' ? undefined : this.group
    if (group === undefined || group.leader !== undefined || system.leader === undefined) return
    if (this.#shouldLead || clock.random() < STAND_CHANCE) group.campaign()
  }
}
