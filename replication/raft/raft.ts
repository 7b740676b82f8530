/**
 * One member of a Raft group: elections, the log, and who is a member. It has no clock, disk, network or chance of its own.
 * The host (group.ts) calls it and carries out what `ready()` gives, in this order:
 *
 *     1. send `messages`
 *     2. write `snapshot`, `entries` and `state` to disk; all or nothing, and synced where `mustSync` says so
 *     3. when that is done: send `afterSave` (what is for this member itself goes back into `step`), then call `saved`
 *     4. apply `committed`, calling `changeMembers` for entries that change them, then call `applied`
 *     5. serve `reads` once their index is applied here
 *
 * It follows Ongaro's dissertation, with pre-votes (9.6), transfer of leadership (3.10), joint consensus (4.3), reads
 * confirmed by a majority (6.4), and a leader that steps down when it does not hear from one (6.2).
 */
import type { NodeId } from '../../storage/keys/brand.ts'
import { dataBytes, type LogStore, RaftLog } from './log.ts'
import { canChange, changeMembers, everyone, isJoint } from './members.ts'
import {
  type Body,
  type Entry,
  type HardState,
  type Members,
  type MembersChange,
  type Message,
  NO_DATA,
  type Position,
  type Proposal,
  type Snapshot,
} from './message.ts'
import { Progress, type Window } from './progress.ts'
import { agreedIndex, countVotes } from './quorum.ts'
import { Reads, type WaitingRead } from './reads.ts'

export interface RaftOptions {
  readonly id: NodeId
  readonly store: LogStore
  readonly state: HardState
  readonly members: Members
  /** Applied already, so it is not handed out again. */
  readonly applied: number
  /** A follower that hears nothing for one to two times as many ticks stands for election. */
  readonly electionTicks: number
  readonly heartbeatTicks: number
  /** [0, 1) */
  readonly random: () => number
  /** Ask before raising the term, so that a member that comes back disturbs nobody. */
  readonly preVote: boolean
  /** A leader steps down when a majority is silent, and followers that hear from it vote for nobody else. */
  readonly checkQuorum: boolean
  readonly window: Window
  readonly messageBytes: number
  /** Entries handed out and not applied yet, in bytes. */
  readonly applyingBytes: number
  /** Proposals beyond are refused until some are applied. */
  readonly uncommittedBytes: number
  /** Entries may be applied before they are saved here: for a host that saves first, within one turn. */
  readonly appliesUnsaved: boolean
  /** A leader that is no voter any more steps down as soon as it applies that. */
  readonly stepsDownWhenRemoved: boolean
  /**
   * What others are to get goes out with `ready`: one message each for all that came since the last. News of commits goes with the next
   * entries, or when the host calls `sendDeferred`.
   */
  readonly sendsTogether?: boolean
  /** A heartbeat's answer is no sign that the entries sent before it were lost. */
  readonly heartbeatsOvertake?: boolean
  /** The host knows that no other leader answers anybody now: another member's read needs no round of heartbeats. */
  readonly hasLease?: () => boolean
  /** False while an earlier leader may be reading by its lease, and would miss what this one commits. Then the host calls `commitHeld`. */
  readonly mayCommit?: () => boolean
  /** Tests only: believe every change of members. */
  readonly believesChanges?: boolean
}

export type Role = 'follower' | 'trial-candidate' | 'candidate' | 'leader'

/** What `saved` is told: everything up to `last` is on disk, and a snapshot. */
export interface SaveMark {
  readonly term: number
  readonly last: Position | undefined
  readonly snapshot: Snapshot | undefined
}

export interface Ready {
  /** When they have changed. */
  readonly leadership: { readonly leader: NodeId | undefined; readonly role: Role } | undefined
  readonly state: HardState | undefined
  readonly entries: readonly Entry[]
  readonly snapshot: Snapshot | undefined
  readonly messages: readonly Message[]
  readonly afterSave: readonly Message[]
  readonly saveMark: SaveMark | undefined
  readonly committed: readonly Entry[]
  readonly reads: readonly { readonly id: number; readonly index: number }[]
  readonly mustSync: boolean
}

export type Refusal = 'no leader' | 'not a member' | 'leadership is being transferred' | 'too much is waiting'

export class Raft {
  readonly id: NodeId
  readonly log: RaftLog
  readonly #options: RaftOptions
  term: number
  votedFor: NodeId | undefined
  role: Role = 'follower'
  leader: NodeId | undefined
  members: Members
  progress: ReadonlyMap<NodeId, Progress> = new Map()

  #votes = new Map<NodeId, boolean>()
  #awaitsElection = false
  #transferTo: NodeId | undefined
  /** A change of members may be proposed when everything up to here is applied. */
  #membersIndex = 0
  uncommittedBytes = 0
  /** This leader goes on though a majority is silent. */
  mayLeadAlone = false
  /** With `sendsTogether`: members whose entries wait for `sendDeferred`, because no commit waits for them. */
  unhurried: ReadonlySet<NodeId> = new Set()
  #reads = new Reads()
  /** Asked before this leader committed anything: it does not know yet what was committed before it. */
  #earlyReads: Omit<WaitingRead, 'index'>[] = []

  #electionElapsed = 0
  #heartbeatElapsed = 0
  #patience = 0

  /** Members to whom entries go with the next `ready`. */
  readonly #owed = new Set<NodeId>()
  #messages: Message[] = []
  #afterSave: Message[] = []
  #confirmedReads: { id: number; index: number }[] = []
  #told: { leader: NodeId | undefined; role: Role; state: HardState }

  constructor(options: RaftOptions) {
    const { id, store, state, members, applied, applyingBytes } = options
    this.id = id
    this.#options = options
    this.log = new RaftLog(store, applyingBytes)
    this.log.commitTo(Math.max(state.commit, applied))
    this.log.appliedTo(Math.max(applied, this.log.applied), [])
    this.term = state.term
    this.votedFor = state.votedFor
    this.members = members
    this.#setMembers(members)
    this.#follow(this.term, undefined)
    this.#told = { leader: undefined, role: 'follower', state: this.#state }
  }

  get #state(): HardState {
    return { term: this.term, votedFor: this.votedFor, commit: this.log.committed }
  }

  // ── What the host asks for ─────────────────────────────────────────────────────────────────────────────────────

  tick(): void {
    if (this.#awaitsOwnVote) return
    this.#electionElapsed++
    if (this.role !== 'leader') {
      if (this.#canLead && this.#electionElapsed >= this.#patience) {
        this.#electionElapsed = 0
        this.campaign()
      }
      return
    }
    this.#heartbeatElapsed++
    if (this.#electionElapsed >= this.#options.electionTicks) {
      this.#electionElapsed = 0
      if (this.#options.checkQuorum) this.#checkQuorum()
      this.#transferTo = undefined // it took too long
    }
    if (this.role === 'leader' && this.#heartbeatElapsed >= this.#options.heartbeatTicks) {
      this.#heartbeatElapsed = 0
      this.#sendHeartbeats()
    }
  }

  /** The host knows that the node is at work, though it is silent: if that is the leader, the wait for it begins anew. */
  heardOf(node: NodeId): void {
    if (this.role === 'follower' && this.leader === node) this.#electionElapsed = 0
  }

  /** Within an election's time. A learner never stands, so it keeps its `leader` however long that is silent. */
  get hearsLeader(): boolean {
    return this.leader !== undefined && this.#electionElapsed < this.#options.electionTicks
  }

  /** Ticks until an election begins. */
  set patience(ticks: number) {
    this.#patience = ticks
  }

  /** It has voted, for itself or another, and has seen neither a winner nor a sign that there may be none. */
  get awaitsElection(): boolean {
    return this.#awaitsElection
  }

  campaign(): void {
    if (!this.#awaitsOwnVote) this.#stand(this.#options.preVote ? 'trial' : 'election')
  }

  /** To stand anew before its disk is done would end no election, and each time put off those of the others. */
  get #awaitsOwnVote(): boolean {
    return this.role === 'candidate' && !this.#votes.has(this.id)
  }

  /** undefined: taken. A follower passes it on, and cannot know. */
  propose(data: Uint8Array): Refusal | undefined {
    return this.#propose([{ data, change: undefined }])
  }
  /** One behind the other, with nothing between them. Whoever applies them puts them together again. `last`: more fields of the last. */
  proposeParts(parts: readonly Uint8Array[], last?: Pick<Proposal, 'load' | 'version'>): Refusal | undefined {
    let left = parts.reduce((sum, { length }) => sum + length, 0)
    const proposals = parts.map((data): Proposal => {
      left -= data.length
      return { data, change: undefined, ...(left > 0 ? { goesOn: left } : last) }
    })
    return this.#propose(proposals)
  }
  proposeChange(change: MembersChange, data: Uint8Array = NO_DATA): Refusal | undefined {
    return this.#propose([{ data, change }])
  }

  commitHeld(): void {
    if (this.role === 'leader' && this.#commit()) this.#tellCommit()
  }

  /** Sends what was in no hurry: entries for the unhurried, and news of commits for those who can then apply more. */
  sendDeferred(): void {
    if (this.role !== 'leader') return
    for (const node of this.#others) this.#bringUpToDate(node)
  }
  get hasDeferred(): boolean {
    if (this.role !== 'leader') return false
    return this.#others.some((node) => {
      const progress = this.progress.get(node)!
      if (progress.isPaused || progress.state !== 'replicate') return false
      return progress.next <= this.log.lastIndex || progress.wantsCommit(this.log.committed)
    })
  }
  #bringUpToDate(node: NodeId): void {
    while (this.#append(node, false));
    if (this.progress.get(node)!.wantsCommit(this.log.committed)) this.#append(node, true)
  }

  /** `ready().reads` has the id when the read may be served. */
  read(id: number): Refusal | undefined {
    if (this.role === 'leader') this.#leaderRead(this.id, id)
    else if (this.leader === undefined) return 'no leader'
    else this.#sendTermless(this.leader, { kind: 'read', id })
    return undefined
  }

  transfer(target: NodeId): void {
    if (this.role === 'leader') this.#startTransfer(target)
    else if (this.leader !== undefined) this.#sendTermless(this.leader, { kind: 'transfer', target })
  }

  /** A follower that knows that its leader is gone: it votes for others at once. */
  forgetLeader(): void {
    if (this.role !== 'leader') this.leader = undefined
  }

  unreachable(node: NodeId): void {
    const progress = this.progress.get(node)
    if (this.role === 'leader' && progress?.state === 'replicate') progress.probe()
    if (this.role === 'candidate' || node === this.votedFor) this.#awaitsElection = false
    // Nothing would be written until the transfer times out.
    if (node === this.#transferTo) this.#transferTo = undefined
  }

  /** The transport says how the sending of a snapshot ended. */
  snapshotSent(node: NodeId, isTaken: boolean): void {
    const progress = this.progress.get(node)
    if (this.role !== 'leader' || progress?.state !== 'snapshot') return
    if (!isTaken) progress.pendingSnapshot = 0
    progress.probe()
    // It will answer when it has taken it; until then there is nothing to ask.
    progress.isWaiting = true
  }

  // ── What the host does ─────────────────────────────────────────────────────────────────────────────────────────

  get isReady(): boolean {
    const { leader, role, state } = this.#told
    return (
      leader !== this.leader ||
      role !== this.role ||
      !sameState(state, this.#state) ||
      this.log.snapshotToSave !== undefined ||
      this.#owed.size > 0 ||
      this.#messages.length > 0 ||
      this.#afterSave.length > 0 ||
      this.log.toSave.length > 0 ||
      this.log.hasToApply(this.#options.appliesUnsaved) ||
      this.#confirmedReads.length > 0
    )
  }

  /** Takes what is to be done; it will not be given again. */
  ready(): Ready {
    const { log } = this
    this.#sendOwed()
    const state = this.#state
    const told = this.#told
    const entries = log.toSave
    const snapshot = log.snapshotToSave
    const committed = log.toApply(this.#options.appliesUnsaved)
    const ready: Ready = {
      leadership:
        told.leader === this.leader && told.role === this.role ? undefined : { leader: this.leader, role: this.role },
      state: sameState(told.state, state) ? undefined : state,
      entries,
      snapshot,
      messages: this.#messages,
      afterSave: this.#afterSave,
      // The last entry, not that of `entries`: a mark whose term has passed is not believed, and the next one makes up for it.
      saveMark:
        log.hasUnsaved || snapshot !== undefined
          ? { term: this.term, last: log.hasUnsaved ? log.last : undefined, snapshot }
          : undefined,
      committed,
      reads: this.#confirmedReads,
      mustSync: entries.length > 0 || told.state.term !== state.term || told.state.votedFor !== state.votedFor,
    }
    this.#told = { leader: this.leader, role: this.role, state }
    this.#messages = []
    this.#afterSave = []
    this.#confirmedReads = []
    log.startSaving()
    if (committed.length > 0) log.startApplying(committed, this.#options.appliesUnsaved)
    return ready
  }

  saved({ term, last, snapshot }: SaveMark): void {
    // In a later term another leader may be replacing those entries on disk right now.
    if (last !== undefined && term === this.term) this.log.saved(last)
    if (snapshot !== undefined) {
      this.log.snapshotSaved(snapshot.index)
      this.#appliedTo(snapshot.index, [])
    }
  }

  applied(entries: readonly Entry[]): void {
    this.#appliedTo(entries.at(-1)!.index, entries)
    this.uncommittedBytes = Math.max(0, this.uncommittedBytes - dataBytes(entries))
  }

  #appliedTo(index: number, entries: readonly Entry[]): void {
    const applied = Math.max(index, this.log.applied)
    this.log.appliedTo(applied, entries)
    if (this.members.endsItself && applied >= this.#membersIndex && this.role === 'leader')
      this.proposeChange({ steps: [], transition: 'auto' })
  }

  get isTransferring(): boolean {
    return this.#transferTo !== undefined
  }

  /** On a leader: a change of members may be in the log that is not applied. */
  get isChangingMembers(): boolean {
    return this.#membersIndex > this.log.applied
  }

  /** Called while the entry with that change is applied. */
  changeMembers(change: MembersChange): Members {
    // This may be its last moment as the leader, and the others have to learn that the change is agreed.
    if (this.#options.sendsTogether) this.sendDeferred()
    this.#setMembers(changeMembers(this.members, change))
    return this.members
  }

  #setMembers(members: Members): void {
    this.members = members
    const progress = new Map<NodeId, Progress>()
    for (const node of everyone(members)) {
      const known = this.progress.get(node) ?? new Progress(Math.max(1, this.log.lastIndex), this.#options.window, true)
      known.isLearner = members.learners.has(node)
      progress.set(node, known)
    }
    this.progress = progress
    if (this.role !== 'leader') return
    if (progress.get(this.id)?.isLearner !== false) {
      if (this.#options.stepsDownWhenRemoved) this.#follow(this.term, undefined)
      return
    }
    if (this.#commit()) this.#sendAppends()
    else for (const node of this.#others) this.#append(node, false)
    if (this.#transferTo !== undefined && !members.voters.has(this.#transferTo)) this.#transferTo = undefined
  }

  // ── Roles ──────────────────────────────────────────────────────────────────────────────────────────────────────

  get #canLead(): boolean {
    return this.progress.get(this.id)?.isLearner === false && !this.log.hasSnapshot
  }
  get #others(): NodeId[] {
    return [...this.progress.keys()].filter((node) => node !== this.id)
  }

  #reset(term: number): void {
    if (this.term !== term) {
      this.term = term
      this.votedFor = undefined
    }
    this.leader = undefined
    this.#electionElapsed = this.#heartbeatElapsed = 0
    const { electionTicks, random, window } = this.#options
    this.#patience = electionTicks + Math.floor(random() * electionTicks)
    this.#transferTo = undefined
    this.#votes = new Map()
    this.#awaitsElection = false
    const progress = new Map<NodeId, Progress>()
    for (const [node, { isLearner }] of this.progress) {
      const fresh = new Progress(this.log.lastIndex + 1, window, false)
      fresh.isLearner = isLearner
      if (node === this.id) fresh.match = this.log.lastIndex
      progress.set(node, fresh)
    }
    this.progress = progress
    this.#membersIndex = this.uncommittedBytes = 0
    this.#reads = new Reads()
    this.#earlyReads = []
    this.#owed.clear()
  }

  #follow(term: number, leader: NodeId | undefined): void {
    this.#reset(term)
    this.leader = leader
    this.role = 'follower'
  }

  #lead(): void {
    this.#reset(this.term)
    this.leader = this.id
    this.role = 'leader'
    const own = this.progress.get(this.id)!
    own.replicate()
    own.isActive = true
    // There may be a change of members in the log that is not applied.
    this.#membersIndex = this.log.lastIndex
    this.#appendOwn([{ data: NO_DATA, change: undefined }])
    this.#sendAppends()
  }

  #stand(why: 'trial' | 'election' | 'transfer'): void {
    if (this.role === 'leader' || !this.#canLead || this.#hasUnappliedChange()) return
    const isTrial = why === 'trial'
    if (isTrial) {
      this.#votes = new Map()
      this.leader = undefined
      this.role = 'trial-candidate'
    } else {
      this.#reset(this.term + 1)
      this.votedFor = this.id
      this.role = 'candidate'
    }
    this.#awaitsElection = !isTrial
    const term = isTrial ? this.term + 1 : this.term
    const { last } = this.log
    const commit = this.log.at(this.log.committed)
    // Votes for entries that a crash takes could still arrive, and elect it without them.
    const requests = !isTrial && this.log.hasUnsaved ? this.#afterSave : this.#messages
    for (const node of everyone({ ...this.members, learners: new Set() })) {
      // Its own vote counts when it is on disk.
      if (node === this.id) this.#answerVote(node, term, isTrial, true)
      else
        requests.push({
          kind: 'vote',
          from: this.id,
          to: node,
          term,
          isTrial,
          last,
          commit,
          isTransfer: why === 'transfer',
        })
    }
  }

  #hasUnappliedChange(): boolean {
    const { applied, committed } = this.log
    for (let from = applied + 1; from <= committed;) {
      const entries = this.log.slice(from, committed + 1, this.#options.messageBytes)
      if (entries === undefined) return false
      if (entries.some(({ change }) => change !== undefined)) return true
      from += entries.length
    }
    return false
  }

  // ── Messages ───────────────────────────────────────────────────────────────────────────────────────────────────

  #send(to: NodeId, body: Body): void {
    const message = { from: this.id, to, term: this.term, ...body }
    // What promises that something is on disk waits until it is.
    if (body.kind === 'appended' || body.kind === 'vote-answer') this.#afterSave.push(message)
    else this.#messages.push(message)
  }
  #sendTermless(to: NodeId, body: Body): void {
    this.#messages.push({ from: this.id, to, term: 0, ...body })
  }
  #answerVote(to: NodeId, term: number, isTrial: boolean, isGranted: boolean): void {
    const commit = isGranted ? undefined : this.log.at(this.log.committed)
    this.#afterSave.push({ kind: 'vote-answer', from: this.id, to, term, isTrial, isGranted, commit })
  }

  step(message: Message): void {
    if (message.term > this.term && !this.#meetsLaterTerm(message)) return
    if (message.term !== 0 && message.term < this.term) {
      this.#answerOldTerm(message)
      return
    }
    const { from } = message
    switch (message.kind) {
      case 'vote':
        this.#vote(message)
        return
      case 'append':
      case 'heartbeat':
      case 'snapshot':
        this.#hearLeader(message)
        return
      case 'vote-answer':
        this.#countVote(message)
        return
      case 'appended':
        this.#appended(from, message)
        return
      case 'heartbeat-answer':
        this.#heartbeatAnswered(from, message.round)
        return
      case 'propose':
        this.#propose(message.proposals)
        return
      case 'transfer':
        this.transfer(message.target)
        return
      case 'stand':
        if (this.role === 'follower') this.#stand('transfer')
        return
      case 'read':
        if (this.role === 'leader') this.#leaderRead(from, message.id)
        else if (this.leader !== undefined) this.#messages.push({ ...message, to: this.leader })
        return
      case 'read-answer':
        this.#confirmedReads.push({ id: message.id, index: message.index })
    }
  }

  /** False: the message is to be ignored. */
  #meetsLaterTerm(message: Message): boolean {
    if (message.kind === 'vote') {
      if (this.#options.checkQuorum && this.hearsLeader && !message.isTransfer) return false
      if (message.isTrial) return true
    }
    if (message.kind === 'vote-answer' && message.isTrial && message.isGranted) return true
    const isFromLeader = message.kind === 'append' || message.kind === 'heartbeat' || message.kind === 'snapshot'
    this.#follow(message.term, isFromLeader ? message.from : undefined)
    return true
  }

  #answerOldTerm(message: Message): void {
    const { checkQuorum, preVote } = this.#options
    // A leader that was replaced, or this member stood alone and nobody votes for it: the answer's term settles it.
    if ((message.kind === 'append' || message.kind === 'heartbeat') && (checkQuorum || preVote))
      this.#send(message.from, { kind: 'appended', index: 0, refused: undefined })
    else if (message.kind === 'vote' && message.isTrial) this.#answerVote(message.from, this.term, true, false)
  }

  #vote({ from, term, isTrial, last, commit }: Message & { kind: 'vote' }): void {
    const isFree =
      this.votedFor === from ||
      (this.votedFor === undefined && this.leader === undefined) ||
      (isTrial && term > this.term)
    // A learner votes too: it may be a voter already, and not have heard of it.
    if (isFree && this.log.isBehind(last)) {
      this.#answerVote(from, term, isTrial, true)
      if (!isTrial) {
        this.#electionElapsed = 0
        this.votedFor = from
        this.#awaitsElection = this.leader === undefined
      }
    } else this.#answerVote(from, this.term, isTrial, false)
    this.#learnCommit(commit)
  }

  #countVote({ from, isTrial, isGranted, commit }: Message & { kind: 'vote-answer' }): void {
    if (this.role !== (isTrial ? 'trial-candidate' : 'candidate')) return
    if (!this.#votes.has(from)) this.#votes.set(from, isGranted)
    if (!isGranted) this.#awaitsElection = false
    const result = countVotes(this.members, (node) => this.#votes.get(node))
    if (result === 'won') {
      if (isTrial) this.#stand('election')
      // Not by the others' votes alone: after a crash it could win this term again, and put other entries in the same places.
      else if (this.#votes.has(this.id)) this.#lead()
    } else if (result === 'lost') this.#follow(this.term, undefined)
    if (commit !== undefined) this.#learnCommit(commit)
  }

  /**
   * Elections tell what is committed. Without it a change of members can leave nobody who may be elected: the one with the
   * longest log does not know that it is a voter, and the others may not lead.
   */
  #learnCommit(commit: Position): void {
    if (this.role === 'leader' || !this.log.commitAt(commit)) return
    if (this.role !== 'follower' && this.#hasUnappliedChange()) this.#follow(this.term, undefined)
  }

  // ── Following ──────────────────────────────────────────────────────────────────────────────────────────────────

  #hearLeader(message: Message & { kind: 'append' | 'heartbeat' | 'snapshot' }): void {
    const { from } = message
    if (this.role === 'follower') {
      this.#electionElapsed = 0
      this.#awaitsElection = false
      this.leader = from
    } else this.#follow(message.term, from)
    if (message.kind === 'append') this.#take(message)
    else if (message.kind === 'snapshot') {
      const index = this.#restore(message.snapshot) ? this.log.lastIndex : this.log.committed
      this.#send(from, { kind: 'appended', index, refused: undefined })
    } else {
      this.log.commitTo(message.commit)
      this.#send(from, { kind: 'heartbeat-answer', round: message.round })
    }
  }

  #take({ from, previous, entries, commit }: Message & { kind: 'append' }): void {
    const { log } = this
    const last = previous.index < log.committed ? log.committed : log.take(previous, entries, commit)
    if (last !== undefined) this.#send(from, { kind: 'appended', index: last, refused: undefined })
    else {
      const hint = log.newestBefore(Math.min(previous.index, log.lastIndex), previous.term)
      this.#send(from, { kind: 'appended', index: previous.index, refused: hint })
    }
  }

  /** False: nothing in it is new. */
  #restore(snapshot: Snapshot): boolean {
    const { log } = this
    if (snapshot.index <= log.committed || !everyone(snapshot.members).includes(this.id)) return false
    if (log.has(snapshot)) {
      log.commitTo(snapshot.index)
      return false
    }
    log.restore(snapshot)
    this.progress = new Map()
    this.#setMembers(snapshot.members)
    return true
  }

  // ── Leading ────────────────────────────────────────────────────────────────────────────────────────────────────

  #propose(proposals: readonly Proposal[]): Refusal | undefined {
    if (this.role !== 'leader') {
      if (this.leader === undefined || this.role !== 'follower') return 'no leader'
      this.#sendTermless(this.leader, { kind: 'propose', proposals })
      return undefined
    }
    if (!this.progress.has(this.id)) return 'not a member'
    if (this.#transferTo !== undefined) return 'leadership is being transferred'
    const checked = proposals.map((proposal, place): Proposal => {
      if (proposal.change === undefined) return proposal
      // What is agreed must be possible when it is applied: nothing else changes the members until then.
      const isSafe = this.#membersIndex <= this.log.applied && canChange(this.members, proposal.change)
      // The entry stays, empty: others behind it keep their places.
      if (!isSafe && this.#options.believesChanges !== true) return { data: NO_DATA, change: undefined }
      this.#membersIndex = this.log.lastIndex + place + 1
      return proposal
    })
    if (!this.#appendOwn(checked)) return 'too much is waiting'
    this.#sendAppends()
    return undefined
  }

  #appendOwn(proposals: readonly Proposal[]): boolean {
    const bytes = dataBytes(proposals)
    // One is taken whatever its size, and so is what is empty: a leader's first entry, the end of a joint state.
    if (this.uncommittedBytes > 0 && bytes > 0 && this.uncommittedBytes + bytes > this.#options.uncommittedBytes)
      return false
    this.uncommittedBytes += bytes
    const first = this.log.lastIndex + 1
    this.log.append(proposals.map((proposal, place) => ({ term: this.term, index: first + place, ...proposal })))
    this.#send(this.id, { kind: 'appended', index: this.log.lastIndex, refused: undefined })
    return true
  }

  #sendAppends(): void {
    for (const node of this.#others)
      if (this.#options.sendsTogether) this.#owe(node)
      else this.#append(node, true)
  }

  #owe(node: NodeId): void {
    if (!this.unhurried.has(node) || this.progress.get(node)!.state !== 'replicate') this.#owed.add(node)
  }

  #sendOwed(): void {
    for (const node of this.#owed) if (this.progress.has(node)) while (this.#append(node, false));
    this.#owed.clear()
  }

  /** Sends what the member lacks, as far as it may. True: something was sent. */
  #append(to: NodeId, isEmptyWanted: boolean): boolean {
    const progress = this.progress.get(to)!
    if (progress.isPaused) return false
    const previous = progress.next - 1
    const term = this.log.termAt(previous)
    // With a full window only an empty message goes out, now and then, in case everything in the window was lost.
    const isFull = progress.state === 'replicate' && progress.isWindowFull
    const entries =
      term === undefined ? undefined : isFull ? [] : this.log.from(progress.next, this.#options.messageBytes)
    if (term === undefined || entries === undefined) return this.#sendSnapshot(to, progress)
    if (entries.length === 0 && !isEmptyWanted) return false
    const commit = this.log.committed
    this.#send(to, { kind: 'append', previous: { index: previous, term }, entries, commit })
    progress.sent(entries.length, dataBytes(entries), commit)
    return true
  }

  #sendSnapshot(to: NodeId, progress: Progress): boolean {
    if (!progress.isActive) return false
    const snapshot = this.log.snapshot()
    if (snapshot === undefined) return false
    progress.awaitSnapshot(snapshot.index)
    this.#send(to, { kind: 'snapshot', snapshot })
    return true
  }

  #sendHeartbeats(): void {
    for (const node of this.#others) {
      const progress = this.progress.get(node)!
      // Not beyond what it is known to have.
      const commit = Math.min(progress.match, this.log.committed)
      this.#send(node, { kind: 'heartbeat', commit, round: this.#reads.open })
      progress.sentHeartbeat(commit)
    }
  }

  #checkQuorum(): void {
    const votes = countVotes(this.members, (node) => node === this.id || this.progress.get(node)!.isActive)
    if (votes !== 'won' && !this.mayLeadAlone) this.#follow(this.term, undefined)
    for (const node of this.#others) {
      const progress = this.progress.get(node)!
      progress.wasActive = progress.isActive
      progress.isActive = false
    }
  }

  /** Whether more is committed than before. Entries of earlier terms are only committed by one of this term behind them. */
  #commit(): boolean {
    if (this.#options.mayCommit?.() === false) return false
    const index = agreedIndex(this.members, (node) => this.progress.get(node)?.match ?? 0)
    return this.log.commitAt({ index, term: this.term })
  }

  #tellCommit(): void {
    for (const read of this.#earlyReads.splice(0)) this.#leaderRead(read.from, read.id)
    this.#sendAppends()
  }

  #appended(from: NodeId, { index, refused }: Message & { kind: 'appended' }): void {
    const progress = this.progress.get(from)
    if (this.role !== 'leader' || progress === undefined) return
    progress.isActive = true
    if (refused !== undefined) {
      // Where its term is older than ours, every place of a newer term of ours is in vain too.
      const hint = refused.term > 0 ? this.log.newestBefore(refused.index, refused.term).index : refused.index
      if (!progress.refused(index, hint)) return
      if (progress.state === 'replicate') progress.probe()
      this.#append(from, true)
      return
    }
    // 0 answers a message of an earlier term: it does not say that the member lacks everything.
    if (!progress.took(index) && !(index > 0 && progress.match === index && progress.state === 'probe')) return
    if (progress.state === 'probe') progress.replicate()
    else if (progress.state === 'replicate') progress.freeWindow(index)
    else if (progress.match + 1 >= this.log.firstIndex) {
      progress.probe()
      progress.replicate()
    }
    if (this.#commit()) this.#tellCommit()
    else if (from !== this.id && !this.#options.sendsTogether && progress.wantsCommit(this.log.committed))
      this.#append(from, true)
    if (from !== this.id && this.#options.sendsTogether) this.#owe(from)
    else if (from !== this.id) while (this.#append(from, false));
    if (from === this.#transferTo && progress.match === this.log.lastIndex) this.#send(from, { kind: 'stand' })
  }

  #heartbeatAnswered(from: NodeId, round: number): void {
    const progress = this.progress.get(from)
    if (this.role !== 'leader' || progress === undefined) return
    progress.isActive = true
    if (!this.#probeAgain(from, progress)) {
      progress.isWaiting = false
      if (progress.match < this.log.lastIndex || progress.state === 'probe') this.#append(from, true)
    }
    // It does not stand before it has applied a change of members, and nothing is written until it does.
    if (from === this.#transferTo && progress.match === this.log.lastIndex) this.#send(from, { kind: 'stand' })
    if (round === 0) return
    this.#reads.answered(from, round)
    this.#confirmReads()
  }

  /** Without its entries, which may still be on their way. False: it was not the moment. */
  #probeAgain(to: NodeId, { state, isWaiting, next }: Progress): boolean {
    if (this.#options.heartbeatsOvertake !== true || state !== 'probe' || !isWaiting || next <= 1) return false
    const term = this.log.termAt(next - 1)
    if (term === undefined) return false
    this.#send(to, { kind: 'append', previous: { index: next - 1, term }, entries: [], commit: this.log.committed })
    return true
  }

  #confirmReads(): void {
    const { reads, begins } = this.#reads.confirmed(this.members, this.id)
    for (const { from, id, index } of reads) this.#answerRead(from, id, index)
    if (begins) this.#sendHeartbeats()
  }

  #leaderRead(from: NodeId, id: number): void {
    const { committed } = this.log
    const { voters } = this.members
    // Also a single voter: it may have died before it noted what was committed.
    if (this.log.termAt(committed) !== this.term) this.#earlyReads.push({ from, id })
    else if (voters.size === 1 && voters.has(this.id) && !isJoint(this.members)) this.#answerRead(from, id, committed)
    else if (from !== this.id && this.#options.hasLease?.() === true) this.#answerRead(from, id, committed)
    else if (this.#reads.add({ from, id, index: committed })) this.#sendHeartbeats()
  }
  #answerRead(from: NodeId, id: number, index: number): void {
    if (from === this.id) this.#confirmedReads.push({ id, index })
    else {
      this.#send(from, { kind: 'read-answer', id, index })
      // It waits until it has applied that.
      if (this.#options.sendsTogether && this.progress.has(from)) this.#bringUpToDate(from)
    }
  }

  #startTransfer(target: NodeId): void {
    const progress = this.progress.get(target)
    if (progress === undefined || progress.isLearner || target === this.#transferTo) return
    this.#transferTo = undefined
    if (target === this.id) return
    this.#electionElapsed = 0
    this.#transferTo = target
    if (progress.match === this.log.lastIndex) this.#send(target, { kind: 'stand' })
    else this.#append(target, true)
  }
}

function sameState(a: HardState, b: HardState): boolean {
  return a.term === b.term && a.votedFor === b.votedFor && a.commit === b.commit
}
