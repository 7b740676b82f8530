/**
 * The host of one Raft group: it keeps the log, sends the messages, applies what is agreed, and is the range's log while this
 * node leads.
 *
 *     range ──append──▶ propose ─▶ saved here ┐
 *                          └─────▶ saved there ┴─ majority ─▶ applied here ─▶ the range's commit is answered
 *
 * Only what a commit waits for is done at once. While commits keep coming, the rest is done in bulk now and then: entries
 * for members beyond the quickest majority, news of what is agreed, and applying it on followers.
 *
 * A leader may run ahead: what is on its disk is applied and answered before a majority has it (`async`). Its successor may lack some of
 * that. Then this store has what nobody else will ever have, and its host has to take another one.
 */

import { asWriteBatch } from '../../storage/engine/batch.ts'
import type { Batch } from '../../storage/engine/engine.ts'
import { logIndex, type NodeId, term } from '../../storage/keys/brand.ts'
import type { Load } from '../../storage/range/load.ts'
import type { LogRole, OpenLog, RangeLog, RangeMachine } from '../../storage/range/log.ts'
import { everyone } from '../raft/members.ts'
import type { Entry, HardState, Members, MembersChange, Message, Position, Snapshot } from '../raft/message.ts'
import { Raft, type Ready, type Refusal, type Role } from '../raft/raft.ts'
import { SERVER_TIMING, type Ticks, ticksOf } from '../raft/timing.ts'
import { LOADS_VERSION, ROUNDS_VERSION, VERSION } from '../transport/version.ts'
import { Commits, type Done, notLeader } from './commits.ts'
import { discardDropped } from './dropped.ts'
import { CLUSTER, type Contacts, type EntryStore } from './entry-store.ts'
import { AnotherHistory, type GroupMessage, type GroupOptions, LogTurnedBack } from './group-options.ts'
import { type LeaseMessage, Leases } from './leases.ts'
import { Reads } from './reads.ts'
import { Rows } from './rows.ts'
import { contradicts, sampleUpTo } from './samples.ts'
import { Saver } from './saver.ts'

/** One that dies closes its connections, and then nobody waits for an election's time. */
const BEAT_MS = 100
const LEASE_BEATS = 2
/** It stands for election where nobody with rows is elected. */
const WITNESS_WAITS_MS = 1000
/** Of entries that all voters have. */
const WITNESS_KEPT_BYTES = 2 << 20
/** A read gives up after so long, unless the host says otherwise. */
const READ_MS = 10_000
/** What no commit waits for is put off this long at most; so are commits behind a round that takes longer. */
const DEFER_MS = 20
/** After its leader's connection has closed, a member stands for election this often before it leaves that to the timeout. */
const CAMPAIGNS = 4
/** The member that reads counts as one of the quickest until it is so far behind. */
const READER_ENTRIES = 4
const MIB = 1 << 20
/** A leader runs no further ahead: the others get their turn. */
const AHEAD_BYTES = 256 * MIB

export type { GroupMessage, GroupOptions }

export class Group {
  readonly #options: GroupOptions
  readonly #store: EntryStore
  readonly #raft: Raft
  #machine: RangeMachine
  readonly #commits: Commits
  /** Members that take a copy of the store, with an index that the copy has at least: the log behind it is kept for them. */
  readonly #copying = new Map<NodeId, number>()
  /** Up to where entries have gone to each member without a break. */
  readonly #streamed = new Map<NodeId, number>()
  /** A majority has every commit that is applied. These must have it too before it is answered. */
  #awaited: ReadonlySet<NodeId> = new Set()
  /** Newest; its commit index may not be on disk. */
  #state: HardState | undefined
  readonly #saver: Saver
  readonly #toApply: Entry[] = []
  /** Up to there entries were given to be applied. */
  #handed: number
  /** Up to there they are applied, or kept for the rest of their row. */
  #passed: number
  /** Agreed entries of which Raft has not heard that they are applied. */
  readonly #agreed: (readonly Entry[])[] = []
  #runsAhead = false
  /** Up to there a leader that runs ahead has its entries on disk. */
  #synced = 0
  /** When a majority was last heard of, by the steady clock. */
  #inTouchAt = performance.now()
  readonly #rows: Rows
  #isApplying = false
  #isScheduled = false
  #isDeferring = false
  #isClosed = false
  /** It has won an election, or a leader has found nothing missing that it had confirmed. */
  isLogConfirmed = false
  /** This node leads: it has applied an entry of its own term, and nobody else may be answering still. */
  #leads = false
  /** The term in which this node has waited, as the leader, for all leases before its own to end. */
  #freeInTerm = -1
  /** As the leader has told. */
  #neededByVoters = 0
  readonly #leases: Leases
  readonly #ticks: Ticks
  #ticked = 0
  #role: Role = 'follower'
  #leader: NodeId | undefined
  #cancelTick: () => void = () => {}
  readonly #reads: Reads
  /** Runs when what is being applied is done. */
  readonly #afterApplying: (() => void)[] = []
  /** The newest that `learn` was told. */
  #known: Position = { index: 0, term: 0 }

  constructor(options: GroupOptions, store: EntryStore) {
    this.#options = options
    this.#store = store
    this.#machine = options.machine
    if (options.isWitness === true) store.keptBytes = WITNESS_KEPT_BYTES
    this.#saver = new Saver({
      engine: options.engine,
      store,
      isUrgent: options.isBeside !== true,
      neededFrom: () => this.#neededFrom(),
      synced: (entries) => this.#noteSynced(entries),
      failed: (error) => this.#fail(error),
    })
    const isAlone = store.members.voters.size === 1 && store.members.voters.has(options.id)
    this.#leases = new Leases(options.id, store.state.term, !isAlone && options.isBeside !== true)
    this.#leases.onEnd = options.leaseEnded
    this.#handed = this.#passed = store.applied
    this.#ticks = ticksOf(options.timing ?? SERVER_TIMING, options.clock.random)
    this.#raft = new Raft({
      id: options.id,
      store,
      state: store.state,
      members: store.members,
      applied: store.agreed,
      ...this.#ticks,
      preVote: true,
      checkQuorum: true,
      window: { messages: 64, bytes: 64 * MIB },
      messageBytes: MIB,
      applyingBytes: 64 * MIB,
      // A transaction writes up to 1 GiB, and small ones are to be taken behind it.
      uncommittedBytes: 4096 * MIB,
      appliesUnsaved: false,
      stepsDownWhenRemoved: true,
      sendsTogether: true,
      heartbeatsOvertake: true,
      hasLease: () => this.#leads && this.#leases.isValid,
      mayCommit: () => this.#freeInTerm === this.#raft.term,
    })
    this.#commits = new Commits(this.#raft)
    this.#rows = new Rows(this.#commits)
    this.#reads = new Reads(this.#raft)
    this.#tick()
  }

  get members(): Members {
    return this.#raft.members
  }
  get contacts(): Contacts {
    return this.#store.contacts
  }
  /** Of a witness: no voter lacks much of its log. */
  get keepsLittle(): boolean {
    return this.#store.bytes <= WITNESS_KEPT_BYTES
  }
  /** Bytes of the log that a member does not have. */
  lagBytes(node: NodeId): number {
    return this.#store.bytesBehind(this.#raft.progress.get(node)?.match ?? 0)
  }
  /** How long this node has had the oldest of them. */
  lagMs(node: NodeId): number {
    return this.#store.ageBehind(this.#raft.progress.get(node)?.match ?? 0)
  }
  /** How long commits have been waiting for a member that must have them. */
  get heldUpMs(): number {
    return this.#leads ? Math.max(0, ...[...this.#awaited].map((node) => this.lagMs(node))) : 0
  }
  /** Of a node that has not answered this leader: it lacks at least all since it was first sent something. */
  leastLag(node: NodeId): { readonly bytes: number; readonly ms: number } | undefined {
    const progress = this.#raft.progress.get(node)
    if (progress?.match !== 0) return undefined
    return { bytes: this.#store.bytesBehind(progress.next - 1), ms: this.#store.ageBehind(progress.next - 1) }
  }
  /** What a witness's log begins behind. */
  get snapshot(): Snapshot {
    return this.#store.snapshot()!
  }
  get leader(): NodeId | undefined {
    return this.#leader
  }
  get role(): Role {
    return this.#role
  }
  get term(): number {
    return this.#raft.term
  }
  /** For election in that term: it may have led. */
  get hasStood(): boolean {
    return this.#raft.votedFor === this.#options.id
  }
  /** Of two logs, the one of the later term is the newer one; in one term, the longer. */
  get last(): Position {
    return this.#raft.log.last
  }
  get commit(): number {
    return this.#raft.log.committed
  }
  get applied(): number {
    return this.#store.applied
  }
  /** Something is applied here that may never be agreed. */
  get isAhead(): boolean {
    return this.#begun > this.#raft.log.committed
  }
  /** Up to there, entries may have left something in the store. */
  get #begun(): number {
    return Math.max(this.#handed, this.#store.loading)
  }
  get isClosed(): boolean {
    return this.#isClosed
  }
  get isChangingMembers(): boolean {
    return this.#raft.isChangingMembers
  }
  /** This node leads, and neither a transfer nor a change of the voters is under way. */
  get keepsLead(): boolean {
    const { role, isTransferring, isChangingMembers, members } = this.#raft
    return role === 'leader' && !isTransferring && !isChangingMembers && members.outgoing.size === 0
  }
  /** How far each member's log is known to agree; only the leader knows. */
  progress(): ReadonlyMap<NodeId, { readonly match: number; readonly isActive: boolean; readonly wasActive: boolean }> {
    return this.#raft.progress
  }

  #tick(): void {
    const { tickMs } = this.#ticks
    this.#cancelTick = this.#options.clock.after(tickMs, () => {
      if (this.#isClosed) return
      const now = performance.now()
      if (!this.#leads || this.#leases.isValid) this.#inTouchAt = now
      this.#raft.mayLeadAlone = this.#runsAhead && now - this.#inTouchAt < (this.#options.aloneMs?.() ?? 0)
      if (this.#options.mayStand?.() !== false) this.#raft.tick()
      const beats = Math.round(BEAT_MS / tickMs)
      if (++this.#ticked % beats === 0) this.#reads.beat(() => (this.#options.readMs?.() ?? READ_MS) / BEAT_MS)
      if (this.#ticked % (beats * LEASE_BEATS) === 0) this.#askForTime()
      this.#schedule()
      this.#tick()
    })
  }

  receive(message: GroupMessage): void {
    if (this.#isClosed) return
    if (message.kind === 'lease' || message.kind === 'lease-answer') {
      this.#hearOfTime(message)
      return
    }
    if (message.kind === 'stand') this.#leases.handedOver(message.term)
    if (message.promised !== undefined) this.#leases.heard(message.promised)
    if (message.kind === 'snapshot') {
      if (message.term >= this.#raft.term) this.#options.copyNeeded(message.from, message.snapshot)
      return
    }
    if (message.kind === 'append' && this.isAhead && this.#isReplacedBy(message)) {
      this.#options.replaced(message.from)
      return
    }
    const { sample } = message
    // What Raft has agreed on may still be on its way to the disk, over other entries.
    if (sample !== undefined && contradicts(this.#store, Math.min(this.commit, this.applied), sample)) {
      this.#fail(new AnotherHistory(`entry ${sample.index} of its log is not the primary's`))
      return
    }
    if (message.kind === 'heartbeat' && message.term >= this.#raft.term && message.commit > this.#raft.log.lastIndex) {
      this.#fail(
        new LogTurnedBack(`it has confirmed entry ${message.commit} of a log that ends at ${this.#raft.log.lastIndex}`),
      )
      return
    }
    if (message.kind === 'heartbeat' && message.term >= this.#raft.term) this.isLogConfirmed = true
    // A member is silent while it takes a copy.
    if (message.kind === 'heartbeat-answer') this.#raft.snapshotSent(message.from, true)
    this.#raft.step(message)
    if (message.kind === 'append') this.learn(this.#known)
    if (message.kind === 'appended' && this.#awaited.size > 0) this.#answer()
    if (message.kind === 'appended' && this.#raft.unhurried.has(message.from)) this.#chooseUnhurried()
    this.#schedule()
  }

  /** Calls back when the store has exactly what the snapshot says. Not for a leader that runs ahead. */
  whenStill(then: (snapshot: Snapshot) => void): void {
    const run = (): void => {
      const index = this.#store.applied
      if (!this.#isClosed) then({ ...this.snapshot, index, term: this.#store.termAt(index)! })
    }
    this.afterApplying(run)
  }

  /** When what is being applied is in the store, and before more is begun; or when the group closes. */
  afterApplying(run: () => void): void {
    if (this.#isApplying && !this.#isClosed) this.#afterApplying.push(run)
    else run()
  }

  has(position: Position): boolean {
    return this.#raft.log.has(position)
  }

  /** The entry there is agreed, and somebody waits for it: it is applied as soon as it is here. */
  learn(position: Position): void {
    if (position.index <= this.#handed && position.index <= this.#known.index) return
    if (position.index > this.#known.index) this.#known = position
    if (this.#raft.role !== 'leader' && this.#raft.log.commitAt(position)) this.#schedule()
    this.#apply()
  }

  #isReplacedBy({ term, entries }: Message & { readonly kind: 'append' }): boolean {
    const { log } = this.#raft
    const isOther = (entry: Entry): boolean => entry.index <= this.#begun && log.termAt(entry.index) !== entry.term
    return term >= this.#raft.term && entries.some(isOther)
  }

  /** From now on commits are answered, and visible here, when these nodes have them too; `runsAhead`: when this one has them. */
  awaits(nodes: ReadonlySet<NodeId>, runsAhead = false): void {
    this.#awaited = nodes
    this.#runsAhead = runsAhead
    this.#runAhead()
    this.#apply()
    this.#answer()
  }

  /** That member is about to take a copy of the store: the log is kept for it from here on. */
  keepFor(node: NodeId): void {
    if (this.#leads && !this.#copying.has(node)) this.#copying.set(node, this.#store.applied)
  }

  /**
   * Stands for election without waiting for the timeout, unless one is under way. Votes wait for disks: a caller that came back
   * sooner than they do would cancel every election before its end.
   */
  campaign(): void {
    if (this.#raft.awaitsElection) return
    this.#raft.campaign()
    this.#schedule()
  }

  /** The connection to that node has ended. The leader's is a sign of death: the others need not wait for its silence. */
  lost(node: NodeId): void {
    this.#raft.unreachable(node)
    if (node === this.#leader && this.#role === 'follower') {
      this.#raft.forgetLeader()
      this.#campaignSoon(1)
    }
    this.#schedule()
  }

  heardOf(node: NodeId): void {
    this.#raft.heardOf(node)
  }

  /** Repeatedly: the others may not have noticed yet, or stand at the same moment. */
  #campaignSoon(attempt: number): void {
    const { clock, isWitness } = this.#options
    clock.after(isWitness === true ? WITNESS_WAITS_MS : (attempt - 1 + clock.random()) * BEAT_MS * 2, () => {
      if (this.#isClosed || this.#raft.leader !== undefined) return
      const next = this.#raft.awaitsElection ? attempt : attempt + 1
      this.campaign()
      if (next <= CAMPAIGNS) this.#campaignSoon(next)
    })
  }

  changeMembers(change: MembersChange, data: Uint8Array): Refusal | undefined {
    const refused = this.#raft.proposeChange(change, data)
    this.#schedule()
    return refused
  }

  /** Without asking anybody: what others have may be lost. The group is to be closed, and opened again over the same store. */
  async promote(agreed: Uint8Array): Promise<void> {
    const { engine, id, clock } = this.#options
    this.close()
    // Opened again, it is the only voter, and knows of no promise.
    await new Promise<void>((resolve) => clock.after(this.#leases.untilFree, resolve))
    const batch = engine.createBatch()
    this.#store.promote(batch, id, agreed)
    return new Promise((resolve, reject) =>
      engine.writeThen(batch, 'synced', (error) => (error === undefined ? resolve() : reject(error))),
    )
  }

  transfer(to: NodeId): void {
    this.#commits.proposeGathered()
    this.#raft.transfer(to)
    this.#schedule()
  }

  /** Resolves when everything is applied here that was acknowledged anywhere before the call. */
  readBarrier(): Promise<void> {
    if (this.#isClosed) return Promise.reject(notLeader(undefined, 'this node takes no part in its cluster now'))
    this.#schedule()
    return this.#reads.add()
  }

  /** This node leads, and nobody can have taken its place. False: nobody knows; `readBarrier` finds out. */
  get surelyLeads(): boolean {
    return this.#leads && (this.#runsAhead || this.#leases.isValid)
  }

  /** For so long nobody else answers clients, unless `leaseEnded` is called. */
  get leadsForMs(): number {
    return this.#leads ? this.#leases.leftMs : 0
  }

  #askForTime(): void {
    const { id, send, version, isBeside } = this.#options
    // A leader that knows nothing of promises would not wait for their end.
    if (!this.#leads || isBeside === true || version() < 2) return
    const round = this.#leases.ask()
    const { voters, outgoing } = this.#raft.members
    for (const to of new Set([...voters, ...outgoing]))
      if (to !== id)
        send({ kind: 'lease', from: id, to, term: this.#raft.term, round, neededFrom: this.#votersNeedFrom })
  }

  /** The first entry that a voter may lack. */
  get #votersNeedFrom(): number {
    const { voters, outgoing } = this.#raft.members
    return 1 + Math.min(...[...voters, ...outgoing].map((node) => this.#raft.progress.get(node)?.match ?? 0))
  }

  #hearOfTime({ kind, from, term, round, neededFrom }: LeaseMessage): void {
    if (term !== this.#raft.term) return
    if (neededFrom !== undefined) this.#neededByVoters = neededFrom
    // Entries go as others are saved, and none may come.
    if (this.#options.isWitness === true && !this.keepsLittle && this.#store.firstIndex() < this.#neededByVoters)
      this.#saver.save({ entries: [], state: this.#state, mustSync: false }, () => {})
    if (kind === 'lease-answer') {
      this.#leases.answered(from, round)
      this.#leases.renew(this.#raft.members)
    } else if (this.#raft.leader === from && this.#raft.role === 'follower') {
      this.#leases.promise(term)
      this.#options.send({ kind: 'lease-answer', from: this.#options.id, to: from, term, round })
    }
  }

  // ── The host's duties ──────────────────────────────────────────────────────────────────────────────────────────

  /** Everything that happens in one turn of the event loop is carried out together. */
  #schedule(): void {
    if (this.#isScheduled) return
    this.#isScheduled = true
    if (this.#options.soon === undefined) setImmediate(this.#work)
    else this.#options.soon(this.#work)
  }

  readonly #work = (): void => {
    const raft = this.#raft
    while (!this.#isClosed) {
      if (raft.isReady) this.#carryOut(raft.ready())
      else if (!this.#commits.hasGathered || this.#handed < raft.log.lastIndex) break
      else if (this.#commits.mayWait && this.#options.hasArrivals?.() === true) {
        setImmediate(this.#work)
        return
      } else this.#commits.proposeGathered()
    }
    this.#isScheduled = false
    if (this.#isDeferring || this.#isClosed) return
    if (this.#commits.hasGathered || raft.hasDeferred) this.#defer()
    else if (raft.unhurried.size > 0) raft.unhurried = new Set()
  }

  #defer(): void {
    this.#isDeferring = true
    if (this.#leads) this.#chooseUnhurried()
    this.#options.clock.after(DEFER_MS, () => {
      this.#isDeferring = false
      if (this.#isClosed) return
      this.#commits.proposeGathered()
      this.#raft.sendDeferred()
      this.#apply()
      this.#schedule()
    })
  }

  /** All but the voters that are furthest and make a majority with this one. Who overtakes one of those takes its place. */
  #chooseUnhurried(): void {
    const { id, members, progress, unhurried } = this.#raft
    const reader = this.#options.reader?.()
    const rank = (node: NodeId): number =>
      progress.get(node)!.match + (node === reader ? READER_ENTRIES : unhurried.has(node) ? 0 : 0.5)
    const voters = [...members.voters].filter((node) => node !== id).sort((a, b) => rank(b) - rank(a))
    const spare = members.outgoing.size > 0 ? [] : [...voters.slice(members.voters.size >> 1), ...members.learners]
    this.#raft.unhurried = new Set(spare.filter((node) => node !== reader && !this.#awaited.has(node)))
  }

  #carryOut(ready: Ready): void {
    if (ready.leadership !== undefined) this.#follow(ready.leadership.role, ready.leadership.leader)
    for (const message of ready.messages) this.#send(message)
    const afterwards = (): void => {
      for (const message of newestAnswers(ready.afterSave)) {
        if (message.to === this.#options.id) this.#raft.step(message)
        else this.#send(message)
      }
      if (ready.saveMark !== undefined) this.#raft.saved(ready.saveMark)
      this.#schedule()
    }
    this.#state = ready.state ?? this.#state
    // What is agreed is found out again after a restart: noting it alone would be a write of its own for each commit.
    if (ready.entries.length > 0 || ready.mustSync || (ready.state !== undefined && this.#store.hasRunAhead))
      this.#saver.save({ entries: ready.entries, state: this.#state, mustSync: ready.mustSync }, afterwards)
    else this.#saver.whenSaved(afterwards)
    this.#reads.answered(ready.reads)
    if (ready.committed.length > 0) {
      this.#agreed.push(ready.committed)
      this.#hand(ready.committed)
      this.#tellApplied()
      // It was applied ahead, and has waited for a majority since this leader stopped running ahead.
      if (ready.committed[0]!.index <= this.#passed) this.#answer()
      this.#runAhead()
    }
    this.#apply()
  }

  #hand(entries: readonly Entry[]): void {
    const isNew = entries[0]!.index > this.#handed
    const more = isNew ? entries : entries.filter(({ index }) => index > this.#handed)
    if (more.length === 0) return
    for (const entry of more) this.#toApply.push(entry)
    this.#handed = more.at(-1)!.index
  }

  /** Who is a member is never decided ahead. */
  #runAhead(): void {
    if (!this.#runsAhead || !this.#leads || this.#raft.uncommittedBytes > AHEAD_BYTES) return
    // Raft steps down before its host hears of it, and may have replaced what the disk has just saved.
    if (this.#raft.role !== 'leader') return
    const saved = this.#store.entries(this.#handed + 1, this.#synced + 1, Number.POSITIVE_INFINITY) ?? []
    const change = saved.findIndex((entry) => entry.change !== undefined)
    const entries = change < 0 ? saved : saved.slice(0, change)
    if (entries.length > 0) this.#hand(entries)
  }

  #send(message: Message): void {
    if (message.kind === 'read-answer' && message.index < this.#handed) {
      // What this leader has answered ahead of the others has to be seen too.
      this.#options.send({ ...message, index: this.#handed })
      return
    }
    if (message.kind === 'append' && this.#options.isBeside !== true && this.#beginsStream(message)) {
      const last = Math.min(message.previous.index, this.commit, this.applied)
      this.#options.send({ ...message, sample: sampleUpTo(this.#store, last) })
      return
    }
    if (message.kind === 'snapshot' && !this.#copying.has(message.to))
      this.#copying.set(message.to, message.snapshot.index)
    if (message.kind === 'stand') {
      // Who does not answer clients yet has nothing to hand over.
      if (!this.#leads) return
      this.#leases.giveUp()
    }
    this.#options.send(message.kind === 'vote-answer' ? { ...message, promised: this.#leases.promised } : message)
  }

  /** Also the first entries after a probe: a member may answer that with how far it has come by itself. */
  #beginsStream({ to, previous, entries }: Message & { readonly kind: 'append' }): boolean {
    const isStreaming = this.#raft.progress.get(to)?.state === 'replicate'
    const goesOn = isStreaming && this.#streamed.get(to) === previous.index
    this.#streamed.set(to, isStreaming ? previous.index + entries.length : -1)
    return !goesOn
  }

  #noteSynced(entries: readonly Entry[]): void {
    if (!this.#runsAhead || !this.#leads) return
    this.#synced = entries.at(-1)?.index ?? this.#synced
    this.#runAhead()
    this.#apply()
  }

  /** The first entry that a member lacks to which entries are on their way. */
  #neededFrom(): number {
    // The leader may die, and this be the only one that has what another voter lacks. Nor can it give a copy when it leads.
    if (this.#options.isWitness === true) return this.#neededByVoters
    let from = Number.POSITIVE_INFINITY
    for (const [node, { state, match }] of this.#raft.progress) {
      if (state === 'replicate') this.#copying.delete(node)
      from = Math.min(from, state === 'replicate' ? match + 1 : (this.#copying.get(node) ?? from))
    }
    return this.#role === 'leader' ? from : Number.POSITIVE_INFINITY
  }

  #apply(): void {
    this.#reads.serve(this.#store.applied)
    const waiting = this.#toApply
    if (this.#isApplying || this.#isClosed || waiting.length === 0) return
    if (this.#role === 'follower' && this.#reads.isEmpty && !this.#rows.isInRow && this.#passed >= this.#known.index) {
      if (this.#isDeferring) return
      this.#defer()
    }
    const unknown = waiting.find(({ version = 1 }) => version > VERSION)
    if (unknown !== undefined) {
      this.#fail(new Error(`entry ${unknown.index} was written by a later release: upgrade this node`))
      return
    }
    this.#isApplying = true
    const { count, batches, upTo } =
      this.#options.isWitness === true
        ? { count: waiting.length, batches: [], upTo: waiting.at(-1)!.index }
        : this.#rows.putTogether(waiting)
    const entries = waiting.splice(0, count)
    if (upTo === undefined) {
      // Heartbeats go out between the parts of a large commit.
      setImmediate(() => {
        if (!this.#isClosed) this.#applied(entries)
      })
      return
    }
    const load = this.#options.isWitness === true ? undefined : entries.at(-1)!.load
    const apply = (): void => this.#applyNow(entries, batches, upTo, load)
    const isLoadAhead = load !== undefined && upTo > this.#raft.log.committed
    const wait = isLoadAhead ? this.#store.noteLoading(upTo, this.#options.engine) : this.#options.mayApply?.(batches)
    if (wait === undefined) apply()
    else wait.then(apply, (error: Error) => this.#fail(error))
  }

  #applyNow(entries: readonly Entry[], batches: Batch[], upTo: number, load: Load | undefined): void {
    if (this.#isClosed) return
    const { engine, membersChanged } = this.#options
    const changes = entries.filter(({ change }) => change !== undefined)
    const contacts = changes.length > 0 ? this.#changeMembers(changes, batches) : this.#store.contacts
    if (upTo > this.#raft.log.committed) this.#store.noteAhead(batches, engine)
    const done = (error: Error | undefined): void => {
      if (this.#isClosed) return
      if (error !== undefined) {
        this.#fail(error)
        return
      }
      discardDropped(engine, batches, (failure) => this.#isClosed || this.#fail(failure))
      this.#store.applied = upTo
      this.#store.members = this.#raft.members
      this.#store.contacts = contacts
      if (changes.length > 0) this.#leases.renew(this.#raft.members)
      this.#applied(entries)
      if (changes.length > 0) membersChanged?.()
      this.#options.applied?.()
    }
    this.#machine.apply(logIndex(upTo), batches, done, load)
  }

  /** Adds what notes the changes to `batches`, and gives the contacts after them. */
  #changeMembers(changes: readonly Entry[], batches: Batch[]): Contacts {
    const contacts = new Map(this.#store.contacts)
    for (const { index, change, data } of changes) {
      for (const { kind, node } of change!.steps) if (kind === 'learner' && this.#leads) this.#copying.set(node, index)
      const members = everyone(this.#raft.changeMembers(change!))
      if (data.length > 0) for (const { node } of change!.steps) contacts.set(node, data)
      for (const node of contacts.keys()) if (!members.includes(node) && node !== CLUSTER) contacts.delete(node)
    }
    const batch = this.#options.engine.createBatch()
    this.#store.putMembers(batch, this.#raft.members, contacts)
    batches.push(batch)
    return contacts
  }

  /** They are in the store, or kept for the rest of their row. */
  #applied(entries: readonly Entry[]): void {
    this.#isApplying = false
    for (const run of this.#afterApplying.splice(0)) run()
    this.#passed = entries.at(-1)!.index
    this.#tellApplied()
    this.#answer()
    if (entries.at(-1)!.term === this.#raft.term && this.#role === 'leader' && !this.#leads) this.#lead()
    this.#schedule()
    this.#apply()
  }

  #tellApplied(): void {
    for (let [entries] = this.#agreed; entries !== undefined; [entries] = this.#agreed) {
      const isAll = entries.at(-1)!.index <= this.#passed
      const applied = isAll ? entries : entries.filter(({ index }) => index <= this.#passed)
      if (applied.length === 0) break
      this.#raft.applied(applied)
      if (isAll) this.#agreed.shift()
      else this.#agreed[0] = entries.slice(applied.length)
    }
    this.#store.agreed = this.#raft.log.applied
  }

  /** Not even the last entries of the leader before are committed while it may be answering without them. */
  #outlastLeases(term: number): void {
    if (this.#isClosed || this.#raft.role !== 'leader' || this.#raft.term !== term) return
    const wait = this.#leases.untilFree
    if (wait > 0) {
      this.#options.clock.after(wait, () => this.#outlastLeases(term))
      return
    }
    this.#freeInTerm = term
    this.#raft.commitHeld()
    this.#schedule()
  }

  #lead(): void {
    this.#leads = true
    this.#commits.begin()
    this.#leases.begin()
    this.#leases.renew(this.#raft.members)
    this.#askForTime()
    this.#options.roleChanged('leader', this.#options.id)
  }

  /** In order, what is applied here and known to be where it must be. */
  #answer(): void {
    let safe = this.#runsAhead ? this.#passed : this.#raft.log.applied
    for (const node of this.#awaited) safe = Math.min(safe, this.#raft.progress.get(node)?.match ?? safe)
    this.#commits.answer(safe)
  }

  #follow(role: Role, leader: NodeId | undefined): void {
    const before = { role: this.#role, leader: this.#leader }
    this.#role = role
    this.#leader = leader
    this.#reads.leaderChanged()
    this.isLogConfirmed ||= role === 'leader'
    if (role === 'leader') {
      this.#outlastLeases(this.#raft.term)
      return // heard of when it has applied its first entry
    }
    this.#leads = false
    this.#synced = 0
    this.#leases.end()
    this.#copying.clear()
    if (before.role === 'leader') this.#giveUp('this node stopped leading')
    if (before.role === 'leader' || before.leader !== leader) this.#options.roleChanged(role, leader)
  }

  /** Tells everyone who waits that no answer will come. */
  #giveUp(why: string): void {
    this.#commits.end()
    this.#reads.giveUp(this.#leader, why)
  }

  #fail(error: Error): void {
    this.close()
    this.#options.failed(error)
  }

  // ── The range's log ────────────────────────────────────────────────────────────────────────────────────────────

  /** For the range that is opened over this node's store; when it closes, this node goes on applying. */
  readonly openLog: OpenLog = (_range, machine) =>
    new Promise((resolve) => {
      const open = (): void => {
        this.#machine = machine
        resolve(this.#rangeLog())
      }
      // The range would never hear of what the machine before its own is applying.
      this.afterApplying(open)
    })

  #rangeLog(): RangeLog {
    return {
      isReplicated: true,
      role: () => this.logRole,
      append: (batch, done) => this.append(batch, done),
      appendParts: (batches, done, load) => {
        this.#commits.addParts(batches.map(asWriteBatch), done, load)
        this.#schedule()
      },
      takesLoads: () => this.#options.version() >= LOADS_VERSION,
      takesRounds: () => this.#options.version() >= ROUNDS_VERSION,
      readBarrier: () => this.readBarrier(),
      members: () => {
        const { voters, learners, nextLearners } = this.members
        return { voters: [...voters], learners: [...learners, ...nextLearners] }
      },
      changeReplicas: () => Promise.reject(notLeader(undefined, 'members are changed through the group')),
      close: async () => {
        this.#machine = this.#options.machine
      },
    }
  }

  get logRole(): LogRole {
    return this.#leads ? { kind: 'leader', term: term(this.#raft.term) } : { kind: 'follower', leader: this.#leader }
  }

  append(batch: Batch, done: Done): void {
    this.#commits.add(asWriteBatch(batch), done)
    this.#schedule()
  }

  close(): void {
    this.#isClosed = true
    this.#saver.close()
    this.#leads = false
    this.#leases.end()
    this.#leader = undefined
    this.#cancelTick()
    this.#giveUp('this node takes no part in its cluster now')
    for (const run of this.#afterApplying.splice(0)) run()
  }
}

/** Who has entries up to one place has those before it too. */
function newestAnswers(messages: readonly Message[]): readonly Message[] {
  if (messages.length < 2) return messages
  return messages.filter((message, place) => {
    const next = messages[place + 1]
    const isCovered =
      message.kind === 'appended' &&
      next?.kind === 'appended' &&
      message.refused === undefined &&
      next.refused === undefined &&
      message.to === next.to &&
      message.term === next.term &&
      message.index <= next.index
    return !isCovered
  })
}
