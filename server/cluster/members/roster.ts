/** Who is in the cluster, by its log, and who of them is there. */

import { CLUSTER } from '../../../replication/log/entry-store.ts'
import type { Group } from '../../../replication/log/group.ts'
import { everyone, VOTERS_MAX } from '../../../replication/raft/members.ts'
import type { Members } from '../../../replication/raft/message.ts'
import { countVotes } from '../../../replication/raft/quorum.ts'
import type { RangeGroups } from '../../../replication/ranges/ranges.ts'
import type { Mesh } from '../../../replication/transport/mesh.ts'
import { versionOf } from '../../../replication/transport/version.ts'
import { type ClusterNode, PIDS_PER_NODE } from '../../../sql/session/nodes/cluster.ts'
import { type SqlError, sqlError } from '../../../sql/types/error.ts'
import type { NodeId } from '../../../storage/keys/brand.ts'
import type { RangeState } from '../../../storage/kv/kv.ts'
import { SYSTEM_RANGE } from '../../../storage/router/directory.ts'
import { Whereabouts } from '../../../storage/router/whereabouts.ts'
import { type Contact, readContact } from './contact.ts'
import { type Agreement, awaitedBy, readAgreement, replicasOf, runsAhead } from './policy.ts'

/** Who was not heard of for so long counts as gone. */
export const SILENCE_MS = 3000
/** Between a replica's answers to two heartbeats, at most. */
const ANSWER_MS = 500
/** A replica that lacks no more is ready to vote. */
const CAUGHT_UP_BYTES = 1 << 20

/** Process ids have 31 bits. */
export const firstPidOf = (node: NodeId): number => ((node - 1) % Math.floor(2 ** 31 / PIDS_PER_NODE)) * PIDS_PER_NODE

/** What only the primary knows of a node. Its heartbeats bring it to the others. */
export interface Report {
  readonly node: NodeId
  readonly state: ClusterNode['state']
  readonly lagBytes: number | undefined
  readonly lagMs: number | undefined
  readonly lastContactMs: number | undefined
}

/** What a node says of itself beside the log; the primary's heartbeats bring all of them to the others. */
export interface Card {
  /** Of its HTTP door. */
  readonly endpoint?: string | undefined
  /** Of its courier (far/courier.ts). */
  readonly readPort?: number | undefined
  readonly addedAt?: number | undefined
  /** Of a node that is gone, its last sign of life. */
  readonly writtenAt?: number | undefined
}

/** Where a range is now. */
export interface Place {
  readonly leader: NodeId | undefined
  readonly members: readonly NodeId[]
  /** Its members are those that are wanted. */
  readonly isSettled: boolean
}

export class Roster {
  readonly cards = new Map<NodeId, Card>()
  /** What nodes have said of themselves when they dialled this one, and it could not answer. */
  readonly introductions = new Map<NodeId, Contact>()
  readonly self: NodeId
  readonly whereabouts = new Whereabouts()
  /** Another one whenever the store is opened. */
  group!: Group
  /** Of a distributed cluster: the groups beside it. */
  ranges: RangeGroups | undefined
  /** On the primary, as of the last look; elsewhere, as it has last told. */
  reports: readonly Report[] = []
  /** A member has told this former primary, since its start, that the cluster goes on without it. */
  isCastOut = false
  readonly #mesh: Mesh
  readonly #absentMs = new Map<NodeId, number>()

  constructor(self: NodeId, mesh: Mesh) {
    this.self = self
    this.#mesh = mesh
  }

  /** Not where its start has failed early. */
  get hasGroup(): boolean {
    return this.group !== undefined
  }

  closeGroups(): void {
    if (this.hasGroup) this.group.close()
    this.ranges?.close()
  }

  /** Of a node that runs on without its groups: others are to lead at once what it has led. */
  stepAside(): void {
    this.closeGroups()
    this.#mesh.hangUp()
  }

  contacts(): Map<NodeId, Contact> {
    const members = [...this.group.contacts].filter(([node]) => node !== CLUSTER)
    return new Map(members.map(([node, data]) => [node, readContact(data)]))
  }
  /**
   * Whom this node dials. The log cannot bring what is needed to get the log: a primary that joined while this node was away, or
   * where a member listens now. A member is not followed to another host: that may be a copy of its machine, with its vote.
   */
  dialled(): Map<NodeId, Contact> {
    const contacts = this.contacts()
    const lastKnown = Math.max(...contacts.keys(), this.agreement.lastRemoved)
    for (const [node, told] of this.introductions) {
      const known = contacts.get(node)
      if (node > lastKnown) contacts.set(node, told)
      else if (known !== undefined && (known.host ?? told.host) === told.host)
        contacts.set(node, { ...known, port: told.port, ...(told.host && { host: told.host }) })
    }
    return contacts
  }
  nameOf(node: NodeId): string {
    return this.contacts().get(node)?.name ?? `${node}`
  }
  named(name: string): NodeId {
    const found = [...this.contacts()].find(([, contact]) => contact.name === name)
    if (found === undefined) throw sqlError('42704', `there is no node named "${name}"`)
    return found[0]
  }

  get agreement(): Agreement {
    return readAgreement(this.group.contacts.get(CLUSTER))
  }
  /** What all members understand. */
  get version(): number {
    return Math.min(...[...this.contacts().values()].map(versionOf))
  }

  /** Without read replicas: those who may vote, lead, and hold a commit up. */
  get members(): Members {
    const contacts = this.contacts()
    const { members } = this.group
    // One without a contact was removed: earlier releases brought it back when two removals overlapped.
    const counts = (node: NodeId): boolean => contacts.has(node) && !contacts.get(node)!.isForReads
    return { ...members, learners: new Set([...members.learners].filter(counts)) }
  }
  /** Those of them that have rows. */
  get holders(): Members {
    const contacts = this.contacts()
    const { voters, outgoing, learners, ...rest } = this.members
    const having = (nodes: ReadonlySet<NodeId>): Set<NodeId> =>
      new Set([...nodes].filter((node) => contacts.get(node)?.isWitness !== true))
    return { ...rest, voters: having(voters), outgoing: having(outgoing), learners: having(learners) }
  }

  /** On the primary: the replicas that commits wait for, or that keep up where commits wait for none. */
  get #backing(): readonly NodeId[] {
    const { agreement, holders, self } = this
    const { voters, outgoing } = holders
    const keepsUp = (node: NodeId): boolean => runsAhead(agreement, this.group.members) && this.hasCaughtUp(node)
    return replicasOf(holders, self).filter(
      (node) => (outgoing.size > 0 ? outgoing : voters).has(node) || agreement.inStep.includes(node) || keepsUp(node),
    )
  }
  /** Of the peers that return, those that are not among them yet. */
  get unreturned(): readonly string[] {
    const back = [this.self, ...this.#backing].map((node) => this.nameOf(node))
    return (this.agreement.returning ?? []).filter((name) => !back.includes(name))
  }
  /** One of them, unless the others are a quorum. */
  get missed(): string | undefined {
    const { unreturned } = this
    return this.agreement.needsAll === true || unreturned.length > this.#backing.length ? unreturned[0] : undefined
  }
  /** Commits wait for this node as the policy wants, and no vote is about to be given. */
  get isCounted(): boolean {
    const { agreement, members } = this
    const isWitness = this.contacts().get(this.self)?.isWitness === true
    const mayGetVote =
      members.learners.has(this.self) && this.votesToGive > 0 && members.learners.size >= this.votesToGive
    return (
      (isWitness || agreement.inStep.includes(this.self) || runsAhead(agreement, members)) &&
      !mayGetVote &&
      members.outgoing.size === 0
    )
  }

  /** At once, so that their number becomes odd: a removal may have left an even one. */
  get votesToGive(): number {
    const { size } = this.group.members.voters
    return size >= VOTERS_MAX ? 0 : 1 + (size % 2)
  }

  get isOnlyVoter(): boolean {
    const { voters, outgoing } = this.group.members
    return voters.size === 1 && voters.has(this.self) && outgoing.size === 0
  }
  /** If that node is the only voter: the last agreed entry that is applied here. */
  appliedOf(node: NodeId): number | undefined {
    const { members, applied, commit } = this.group
    const isOnlyVoter = members.voters.size === 1 && members.voters.has(node) && members.outgoing.size === 0
    return isOnlyVoter ? Math.min(applied, commit) : undefined
  }
  /** This node could lead without anybody's vote, and does not yet. */
  get isAlone(): boolean {
    return this.isOnlyVoter && this.group.role !== 'leader'
  }
  get canElect(): boolean {
    return this.wouldElect((node) => this.isThere(node))
  }
  wouldElect(votes: (node: NodeId) => boolean): boolean {
    return !this.isAlone && countVotes(this.group.members, votes) === 'won'
  }

  /** By another way than its messages: it is at work, and what it leads needs no other leader. */
  heardOf(node: NodeId): void {
    this.#mesh.heardOf(node)
    this.group.heardOf(node)
    this.ranges?.heardOf(node)
  }

  isThere(node: NodeId): boolean {
    return node === this.self || (this.#mesh.silence(node) ?? Number.POSITIVE_INFINITY) < SILENCE_MS
  }
  /** Called every `intervalMs`. Absence is counted, not timed: when this node itself was held up, the others' messages are still unread. */
  look(intervalMs: number): void {
    const { leader, role } = this.group
    for (const node of this.contacts().keys()) {
      const isHeard = (this.#mesh.silence(node) ?? Number.POSITIVE_INFINITY) < intervalMs
      // Replicas have nothing to say to each other.
      const isExpected = node !== this.self && (role === 'leader' || leader === undefined || leader === node)
      this.#absentMs.set(node, isHeard || !isExpected ? 0 : this.absentMs(node) + intervalMs)
    }
    // A later history may have it again.
    if (leader !== undefined && leader !== this.self && this.isThere(leader)) this.isCastOut = false
    if (role === 'leader') this.reports = replicasOf(this.group.members, this.self).map((node) => this.#reportOf(node))
    else if (leader === undefined) this.reports = []
  }
  absentMs(node: NodeId): number {
    return this.#absentMs.get(node) ?? 0
  }
  hasCaughtUp(node: NodeId): boolean {
    const progress = this.group.progress().get(node)
    // One that is still being copied counts as active for a while, and has said nothing.
    if (progress === undefined || progress.match === 0) return false
    // In each period it is inactive until it has answered a heartbeat.
    const isHeard = (this.#mesh.silence(node) ?? Number.POSITIVE_INFINITY) < ANSWER_MS
    return (progress.isActive || (progress.wasActive && isHeard)) && this.group.lagBytes(node) < CAUGHT_UP_BYTES
  }

  /** On the primary: it is there, and knows which ranges there are. */
  isReady(node: NodeId): boolean {
    if (node === this.self) return true
    const hasAnswered = (this.group.progress().get(node)?.match ?? 0) > 0
    const isHeard = this.#mesh.silence(node) !== undefined && this.absentMs(node) < SILENCE_MS
    return isHeard && hasAnswered && this.group.lagBytes(node) < CAUGHT_UP_BYTES
  }

  /** On the coordinator of a distributed cluster. A node that is still copying a range is no member, nor one that drains of range 1. */
  placeOf({ id, placement }: Pick<RangeState, 'id' | 'placement'>): Place {
    const { leader, members } = this.group
    if (id === SYSTEM_RANGE) {
      const { draining = [] } = this.agreement
      const staying = everyone(members).filter((node) => node === leader || !draining.includes(node))
      return { leader, members: staying, isSettled: true }
    }
    const state = this.ranges?.stateOf(id)
    if (state === undefined)
      return { leader: undefined, members: placement?.holders ?? everyone(members), isSettled: false }
    const nodes = placement === undefined ? [...state.voters, ...state.learners] : [...state.voters]
    return { leader: state.leader, members: nodes.sort((a, b) => a - b), isSettled: state.isSettled }
  }

  nodes(): readonly ClusterNode[] {
    const { group, agreement, self } = this
    const leads = group.logRole.kind === 'leader'
    const awaited = awaitedBy(agreement, this.holders, group.leader ?? self)
    return [...this.contacts()].map(([node, { name, address, region, isForReads, isWitness }]): ClusterNode => {
      const isPrimary = node === group.leader && isWitness !== true
      const told = leads || node === group.leader ? undefined : this.reports.find((report) => report.node === node)
      const { state, lagBytes, lagMs, lastContactMs } = told ?? this.#reportOf(node)
      const votes = group.members.voters.has(node) && this.ranges?.votes(node) !== false
      return {
        name,
        address,
        region,
        isDraining: agreement.isDistributed && (agreement.draining?.includes(node) ?? false),
        role: isPrimary ? 'primary' : isWitness ? 'witness' : isForReads ? 'read-replica' : 'replica',
        state:
          node === self && !isPrimary && group.leader !== undefined && state !== 'catching up' ? 'streaming' : state,
        votes,
        lagBytes,
        lagMs,
        firstPid: firstPidOf(node),
        lastContactMs: node === self ? 0 : lastContactMs,
        // What a replica has on disk may not be applied here yet: it is never ahead of its primary.
        position:
          node === self
            ? group.applied
            : leads
              ? Math.min(group.applied, group.progress().get(node)?.match ?? 0)
              : undefined,
        syncState: awaited.has(node) ? 'sync' : votes && agreement.replication !== 'async' ? 'quorum' : 'async',
      }
    })
  }

  #reportOf(node: NodeId): Report {
    const { group } = this
    const isPrimary = node === group.leader && this.contacts().get(node)?.isWitness !== true
    const silence = node === this.self ? 0 : this.#mesh.silence(node)
    const heard = this.absentMs(node) < SILENCE_MS ? silence : undefined
    // One that is there and has not answered is being copied: it lacks the whole log, but only since it came.
    const least = group.leastLag(node)
    const ownBytes = heard === undefined && least !== undefined ? least.bytes : group.lagBytes(node)
    const lagBytes =
      group.logRole.kind === 'leader' && !isPrimary ? ownBytes + (this.ranges?.lagBytes(node) ?? 0) : undefined
    return {
      node,
      state: stateOf(isPrimary, heard, lagBytes),
      lagBytes,
      lagMs:
        lagBytes === undefined ? undefined : Math.max(least?.ms ?? group.lagMs(node), this.ranges?.lagMs(node) ?? 0),
      // 0 marks the node that is asked.
      lastContactMs: node === this.self || silence === undefined ? silence : Math.max(silence, 1),
    }
  }
}

function stateOf(isPrimary: boolean, silence: number | undefined, lagBytes: number | undefined): ClusterNode['state'] {
  if (silence === undefined) return 'unreachable'
  if (isPrimary) return 'leading'
  if (lagBytes === undefined) return 'unknown'
  return lagBytes < CAUGHT_UP_BYTES ? 'streaming' : 'catching up'
}

export const castOut = (code: '55000' | '57P03'): SqlError =>
  sqlError(code, 'this node was removed from its cluster, which goes on without it', {
    hint: 'Connect to one of the other nodes. To write here, start this one where it reaches none of them, and promote it.',
  })
