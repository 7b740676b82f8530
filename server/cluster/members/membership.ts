/**
 * Who comes, goes, votes and leads. Nodes are taken in and out when a person asks for it; what follows from that the primary sees
 * to by itself: who has caught up gets a vote, and who does not answer is waited for no more.
 */
import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { isDeepStrictEqual } from 'node:util'
import { CLUSTER } from '../../../replication/log/entry-store.ts'
import { everyone } from '../../../replication/raft/members.ts'
import { type MembersStep, NO_DATA } from '../../../replication/raft/message.ts'
import type { SystemCopy } from '../../../replication/ranges/ranges.ts'
import type { Mesh } from '../../../replication/transport/mesh.ts'
import { DISTRIBUTING_VERSION, versionOf } from '../../../replication/transport/version.ts'
import { changingShape } from '../../../sql/session/nodes/cluster.ts'
import { notSupported, sqlError } from '../../../sql/types/error.ts'
import { type NodeId, nodeId } from '../../../storage/keys/brand.ts'
import type { Kv } from '../../../storage/kv/kv.ts'
import type { Log } from '../../monitoring/log.ts'
import { SETTINGS } from '../../store-files.ts'
import { frameText, type Newcomer, type Welcome } from '../store/copy.ts'
import { type Contact, contactBytes } from './contact.ts'
import type { Entrance } from './entrance.ts'
import type { Identity } from './identity.ts'
import { type Agreement, agreementBytes, awaitedBy, replicasOf, runsAhead } from './policy.ts'
import type { Roster } from './roster.ts'

/** How often the primary looks after its replicas. */
export const LOOK_MS = 1000
/** A replica is promised no more patience than this, so that a timeout that is lowered takes effect soon. */
const PROMISED_MAX_MS = 3 * LOOK_MS

const ofAgreement = (): readonly MembersStep[] => [{ kind: 'update', node: CLUSTER }]

export interface MembershipOptions {
  readonly roster: Roster
  readonly mesh: Mesh
  readonly entrance: Entrance
  readonly identity: Pick<Identity, 'cluster' | 'secret'>
  readonly folder: string
  readonly log: Log
  /** The open database takes no writes. */
  isReplica(): boolean
  /** Undefined while no database is open. */
  kv(): Kv | undefined
  syncTimeoutMs(): number
  clusterTimeoutMs(): number
  /** In a distributed cluster: a node that is out of reach for so long is dead. */
  deadMs(): number
}

export class Membership {
  readonly #options: MembershipOptions
  readonly #roster: Roster
  #joining: Promise<void> = Promise.resolve()
  /** It is to get nothing more. */
  beingRemoved: NodeId | undefined
  /** When each replica last took something, or had everything. */
  readonly #movedOn = new Map<NodeId, { readonly match: number; readonly at: number }>()
  /** Until when each replica has been told that commits wait for it. It may never hear of a shorter timeout. */
  readonly #promised = new Map<NodeId, number>()
  /** Who was asked to take over since this node became the primary, the latest last. */
  #asked: readonly NodeId[] = []

  #lookedAt = 0
  #handovers = 0
  #toldInStep: string | undefined

  constructor(options: MembershipOptions) {
    this.#options = options
    this.#roster = options.roster
  }

  // ── What the primary sees to ───────────────────────────────────────────────────────────────────────────────────

  /** This node has become the primary: every replica has its whole time again. */
  begin(): void {
    this.#movedOn.clear()
    this.#asked = []
  }

  /** By the wall clock: no commit is answered without that replica before then. undefined: commits do not wait for it. */
  awaitedUntil(node: NodeId): number | undefined {
    const { agreement, holders, self } = this.#roster
    const last = this.#movedOn.get(node)
    if (last === undefined || !awaitedBy(agreement, holders, self).has(node)) return undefined
    const until = last.at + Math.min(this.#options.syncTimeoutMs(), PROMISED_MAX_MS)
    this.#promised.set(node, Math.max(until, this.#promised.get(node) ?? 0))
    return Math.floor(Date.now() + until - performance.now())
  }

  look(): void {
    this.#discountPause()
    const { returning, ...reunited } = this.#roster.agreement
    // One change is taken at a time. Peers that are back together can take over before the first commit.
    if (returning !== undefined) this.#lookForVoters()
    this.#lookForLaggards()
    if (returning === undefined) this.#lookForVoters()
    else if (this.#roster.unreturned.length === 0) this.#propose(ofAgreement(), agreementBytes(reunited))
  }

  /** Time in which this node stood still does not count against its replicas: it would commit alone before it hears who has replaced it. */
  #discountPause(): void {
    const now = performance.now()
    const pausedMs = now - this.#lookedAt - 2 * LOOK_MS
    this.#lookedAt = now
    if (pausedMs > 0)
      for (const [node, { match, at }] of this.#movedOn) this.#movedOn.set(node, { match, at: at + pausedMs })
  }

  /** Whom commits may wait for: who does not go on for too long is left out until it has caught up. */
  #lookForLaggards(): void {
    if (this.#handovers > 0) return
    const agreement = this.#roster.agreement
    // Then a majority of the others takes over, in step or not.
    if (runsAhead(agreement, this.#roster.group.members)) {
      this.#movedOn.clear()
      return
    }
    const timeoutMs = this.#options.syncTimeoutMs()
    const now = performance.now()
    const inStep = replicasOf(this.#roster.holders, this.#roster.self).filter((node) => {
      const isHeard = this.#isHeard(node)
      const match = this.#roster.group.progress().get(node)?.match ?? 0
      const last = this.#movedOn.get(node)
      if (last === undefined || (isHeard && (match > last.match || this.#roster.group.lagBytes(node) === 0)))
        this.#movedOn.set(node, { match, at: now })
      const goesOn = now - this.#movedOn.get(node)!.at < timeoutMs || now < (this.#promised.get(node) ?? 0)
      return goesOn && (agreement.inStep.includes(node) || (isHeard && this.#roster.hasCaughtUp(node)))
    })
    if (isDeepStrictEqual(inStep, agreement.inStep)) return
    const names = inStep.map((node) => this.#roster.nameOf(node)).join(', ') || 'none'
    // It is proposed again while another change is under way.
    if (names !== this.#toldInStep) this.#options.log.info(`replicas in step with this primary: ${names}`)
    this.#toldInStep = names
    this.#propose(ofAgreement(), agreementBytes({ ...agreement, inStep }))
  }

  #lookForVoters(): void {
    const { learners, voters, outgoing } = this.#roster.members
    // A removal counts on the voters as they are.
    if (outgoing.size > 0 || this.beingRemoved !== undefined) return
    // Older nodes do not know how an asynchronous primary is replaced.
    if (this.#roster.agreement.replication === 'async' && this.#roster.version < 3) {
      const others = [...voters].filter((node) => node !== this.#roster.self)
      if (others.length > 0) this.#propose(others.map((node) => ({ kind: 'learner', node })))
      return
    }
    const ready = [...learners].filter((node) => this.#roster.hasCaughtUp(node) && !this.#isLeaving(node))
    const leaving = [...voters].find((node) => node !== this.#roster.self && this.#isLeaving(node))
    if (leaving !== undefined && ready.length > 0) {
      this.#propose([
        { kind: 'voter', node: ready[0]! },
        { kind: 'learner', node: leaving },
      ])
      return
    }
    const count = this.#roster.votesToGive
    if (count > 0 && ready.length >= count)
      this.#propose(ready.slice(0, count).map((node) => ({ kind: 'voter', node })))
  }

  /** In a distributed cluster: it drains, or is dead. Its vote goes to a node that has none. */
  #isLeaving(node: NodeId): boolean {
    const { isDistributed, draining = [] } = this.#roster.agreement
    return isDistributed === true && (draining.includes(node) || this.#roster.absentMs(node) >= this.#options.deadMs())
  }

  /** False: the primary has yet to note that this node has its copy. Once it follows, it may be promoted. */
  listensTo(node: NodeId): boolean {
    const { group } = this.#roster
    const joining = group.role === 'leader' ? this.#roster.agreement.joining : undefined
    if (joining?.includes(node) !== true) return true
    this.suggest({ joining: joining.filter((each) => each !== node) })
    // The note may need its vote.
    return !group.members.learners.has(node)
  }

  /** This node is reached elsewhere than before. */
  announce(contact: Contact): void {
    this.#propose([{ kind: 'update', node: this.#roster.self }], contactBytes(contact))
  }

  /** For who looks again later: it gives way to a handover, and to any other change. */
  suggest(change: Partial<Agreement>): void {
    if (this.#handovers === 0) this.#propose(ofAgreement(), agreementBytes({ ...this.#roster.agreement, ...change }))
  }

  /** Nothing comes of it while another change is under way. */
  #propose(steps: readonly MembersStep[], data: Uint8Array = NO_DATA): void {
    // Commits behind it would wait until a majority is there.
    if (runsAhead(this.#roster.agreement, this.#roster.group.members) && !this.#roster.canElect) return
    this.#roster.group.changeMembers({ steps, transition: 'auto' }, data)
  }

  // ── What a person asks for ─────────────────────────────────────────────────────────────────────────────────────

  /** A function is given what holds, whenever the change is proposed: another one may have come between. */
  async agree(change: Partial<Agreement> | ((now: Agreement) => Partial<Agreement>)): Promise<void> {
    const changed = () => (typeof change === 'function' ? change(this.#roster.agreement) : change)
    const wanted = (): Buffer => {
      const { replication = 'semi-sync', needsAll = false } = changed()
      if (this.#roster.agreement.isDistributed && (replication !== 'semi-sync' || needsAll))
        throw notSupported('a distributed cluster whose commits wait for anything but a majority', {
          hint: needsAll ? 'It is "cp" already, with the quorum "majority".' : undefined,
        })
      return agreementBytes({ ...this.#roster.agreement, ...changed() })
    }
    await this.#change(ofAgreement, wanted, () => wanted().equals(agreementBytes(this.#roster.agreement)))
  }

  /** This one entry makes the cluster a distributed one: each node does the rest when it applies it, or starts (serving.ts). */
  distribute(): Promise<void> {
    const wanted = (): Buffer => {
      this.#refuseUndistributable()
      return agreementBytes({ ...this.#roster.agreement, isDistributed: true })
    }
    const isDone = (): boolean => this.#roster.agreement.isDistributed === true
    // No witness comes in between.
    const done = this.#joining.then(() => this.#change(ofAgreement, wanted, isDone))
    this.#joining = done.catch(() => {}) // its caller hears of it
    return done
  }

  #refuseUndistributable(): void {
    const { replication, needsAll, apart } = this.#roster.agreement
    const refused = (what: string, hint: string) => notSupported(`${what} in a distributed cluster`, { hint })
    if (apart !== undefined) throw changingShape()
    if (replication !== 'semi-sync')
      throw refused(`${replication} replication`, "First: ALTER SYSTEM SET alopex.replication = 'semi-sync'.")
    if (needsAll === true) throw refused('the quorum "all"', "First: SELECT alopex_set_consistency('cp', 'majority').")
    for (const { name, isWitness, isForReads, version } of this.#roster.contacts().values()) {
      if (isWitness || isForReads)
        throw refused(isWitness ? 'a witness' : 'a read replica', `First: alopex-cli replication remove ${name}.`)
      if (versionOf({ version }) < DISTRIBUTING_VERSION)
        throw sqlError('55000', `the node "${name}" is of an earlier release`, { hint: 'Upgrade it first.' })
    }
  }

  /** One after the other: each gets a number of its own. */
  join(newcomer: string): Promise<string> {
    const joined = this.#joining.then(async () => JSON.stringify(await this.#takeIn(JSON.parse(newcomer) as Newcomer)))
    this.#joining = joined.then(
      () => {},
      () => {},
    )
    return joined
  }

  /** `mayBeLocal`: the newcomer may be of this machine. */
  invite(mayBeLocal = false): string {
    if (this.#options.isReplica())
      throw sqlError('25006', 'only the primary takes nodes in', { hint: this.#primaryHint })
    if (!mayBeLocal) this.#refuseLocal()
    return this.#options.entrance.invite()
  }

  /** Nodes that listen on their own machine alone cannot be reached from another. */
  #refuseLocal(): void {
    const local = [...this.#roster.contacts().values()].find(({ host }) => host === undefined)
    if (local !== undefined)
      throw sqlError('55000', `"${local.name}" listens for nodes of its own machine alone`, {
        hint: 'Start it with --host or --advertise.',
      })
  }

  async #takeIn({
    name,
    address,
    port,
    host,
    region,
    user,
    version,
    isForReads,
    isWitness,
    takesSystem,
  }: Newcomer): Promise<Welcome> {
    const contacts = this.#roster.contacts()
    if (versionOf({ version }) < this.#roster.version)
      throw sqlError('0A000', 'the nodes of this cluster are of a later release', {
        hint: 'Upgrade the new one first.',
      })
    if (this.#roster.agreement.isDistributed && (isWitness || isForReads))
      throw notSupported(`a ${isWitness ? 'witness' : 'read replica'} in a distributed cluster`)
    if (host !== undefined) {
      if (user === undefined || !this.#options.entrance.joins(user))
        throw sqlError('42501', 'a node of another machine needs a token', {
          hint: 'alopex-cli replication add prints one.',
        })
      this.#refuseLocal()
    } else if ([...contacts].some(([node, contact]) => node !== this.#roster.self && contact.host !== undefined))
      throw sqlError('55000', 'the nodes of this cluster are on several machines', {
        hint: 'Start this one with --host or --advertise, and with a token.',
      })
    const namesake = [...contacts].find(([, contact]) => contact.name === name)?.[0]
    // A peer that was stopped before it had noted its welcome asks again, and commits may be waiting for it.
    if (namesake !== undefined && this.#roster.unreturned.includes(name) && !this.#roster.isThere(namesake))
      await this.remove(name)
    else if (namesake !== undefined)
      throw sqlError('42710', `a node named "${name}" is a member already`, {
        hint: `Give it another --name; if that node is gone for good: alopex-cli replication remove ${name}.`,
      })
    const witness = [...contacts.values()].find((contact) => contact.isWitness)
    if (isWitness && witness !== undefined)
      throw sqlError('42710', `"${witness.name}" is a witness already`, { hint: 'More votes come with replicas.' })
    const id = nodeId(
      Math.max(...everyone(this.#roster.group.members), ...contacts.keys(), this.#roster.agreement.lastRemoved) + 1,
    )
    const contact = contactBytes({
      name,
      address,
      port,
      ...(host && { host }),
      ...(region && { region }),
      ...(version && { version }),
      ...(isForReads && { isForReads }),
      ...(isWitness && { isWitness }),
    })
    const { isDistributed, returning } = this.#roster.agreement
    if (this.#roster.isOnlyVoter && !(isWitness || isForReads || isDistributed) && returning === undefined)
      await this.agree(({ joining = [] }) => ({ joining: [...new Set([...joining, id])] }))
    await this.#change(
      () => [{ kind: 'learner', node: id }],
      () => contact,
      () => this.#roster.group.members.learners.has(id),
    )
    const { cluster, secret } = this.#options.identity
    if (isWitness) return { cluster, id, secret, snapshot: frameText(this.#roster.group.snapshot) }
    return { cluster, id, secret, ...(takesSystem && (await this.#systemFor(id))) }
  }

  /** Undefined: it is to copy the store. */
  async #systemFor(node: NodeId): Promise<Pick<Welcome, 'system' | 'settings'> | undefined> {
    const { ranges } = this.#roster
    if (ranges?.areMostPlaced !== true) return undefined
    const copy = await Promise.race([
      new Promise<SystemCopy>((resolve) => ranges.copySystem(node, resolve)),
      sleep(this.#options.clusterTimeoutMs(), undefined, { ref: false }),
    ])
    const file = join(this.#options.folder, SETTINGS)
    return copy && { system: frameText(copy), ...(existsSync(file) && { settings: readFileSync(file, 'utf8') }) }
  }

  /** One after the other: each counts on the nodes that stay. `release` throws where the node is still needed. */
  async remove(name: string, release?: () => Promise<void>): Promise<void> {
    for (let waited = 0; this.beingRemoved !== undefined; waited += 10) {
      if (waited > this.#options.clusterTimeoutMs())
        throw sqlError('55000', `"${this.#roster.nameOf(this.beingRemoved)}" is still being removed`)
      await sleep(10)
    }
    const node = this.#roster.named(name)
    if (node === this.#roster.group.leader)
      throw sqlError('55000', `"${name}" is the primary`, { hint: 'Switch over first.' })
    this.beingRemoved = node
    try {
      await release?.()
      this.#requireMajorityWithout(node)
      await this.#takeOut(node)
    } finally {
      this.beingRemoved = undefined
    }
  }

  /** Of two that are left the primary alone votes. */
  #requireMajorityWithout(node: NodeId): void {
    const roster = this.#roster
    const { voters } = roster.group.members
    const left = [...voters].filter((voter) => voter !== node)
    const away = left.filter((voter) => !roster.isThere(voter)).map((voter) => roster.nameOf(voter))
    if (roster.group.role === 'leader' && voters.has(node) && left.length > 2 && 2 * away.length >= left.length)
      throw sqlError('55000', `without "${roster.nameOf(node)}", the cluster would have no majority`, {
        hint: `Start or remove ${away.join(' or ')} first.`,
      })
  }

  async #takeOut(node: NodeId): Promise<void> {
    // It may come back without knowing, and must not be taken for a later node.
    await this.#change(
      ofAgreement,
      () => agreementBytes({ ...this.#roster.agreement, lastRemoved: node }),
      () => this.#roster.agreement.lastRemoved >= node,
    )
    // Another removal may come first, and a step for its node would bring that one back.
    const steps = (): MembersStep[] => {
      const { voters } = this.#roster.group.members
      // Of two voters each would need the other.
      const left = [...voters].filter((voter) => voter !== node && voter !== this.#roster.self)
      const spare = voters.has(node) && left.length === 1 ? left : []
      return [{ kind: 'remove', node }, ...spare.map((voter) => ({ kind: 'learner' as const, node: voter }))]
    }
    await this.#change(
      steps,
      () => NO_DATA,
      () => !everyone(this.#roster.group.members).includes(node),
    )
  }

  /** One that has failed to take over is asked again only after all the others. */
  successorAmong(nodes: readonly NodeId[]): NodeId | undefined {
    return nodes.toSorted((a, b) => this.#asked.indexOf(a) - this.#asked.indexOf(b))[0]
  }

  async switchover(name: string | undefined): Promise<void> {
    const { voters } = this.#roster.group.members
    const replicas = replicasOf(this.#roster.holders, this.#roster.self)
    // With a single voter, whoever has everything can be the next one.
    const isReady = (node: NodeId): boolean =>
      node !== this.#roster.self && (voters.has(node) || voters.size === 1) && this.#roster.hasCaughtUp(node)
    const target = name === undefined ? this.successorAmong(replicas.filter(isReady)) : this.#roster.named(name)
    if (this.#options.isReplica()) throw sqlError('25006', 'only the primary hands over')
    if (target === this.#roster.self) throw sqlError('55000', `"${name}" is the primary already`)
    if (target !== undefined && !replicas.includes(target) && this.#roster.contacts().get(target)?.isForReads === true)
      throw sqlError('55000', `"${name}" cannot take over`, { detail: 'It is a read replica, which never leads.' })
    if (target !== undefined) this.#asked = [...this.#asked.filter((node) => node !== target), target]
    if (target === undefined || !replicas.includes(target) || !isReady(target))
      throw sqlError(
        '55000',
        name === undefined ? 'there is no replica that could take over' : `"${name}" cannot take over`,
        {
          hint: 'It takes a replica with rows that has caught up: select * from alopex_nodes.',
        },
      )
    await this.#settleLaggards(target)
    this.#handovers++
    await this.#handOver(target).finally(() => this.#handovers--)
  }

  /** Nobody is given up on during a handover: commits would wait for a silent replica to its end, and the successor's as long again. */
  async #settleLaggards(target: NodeId): Promise<void> {
    const { group, self } = this.#roster
    const awaited = (): NodeId[] => [...awaitedBy(this.#roster.agreement, this.#roster.holders, self)]
    if (awaited().length === 0) return
    const { index } = group.last
    const lags = (node: NodeId): boolean =>
      node !== target && !(this.#isHeard(node) && (group.progress().get(node)?.match ?? 0) >= index)
    const end = performance.now() + 2 * this.#options.clusterTimeoutMs()
    while (awaited().some(lags)) {
      if (group.leader !== self || performance.now() > end) return
      await sleep(10)
    }
  }

  #isHeard(node: NodeId): boolean {
    return (this.#options.mesh.silence(node) ?? Number.POSITIVE_INFINITY) < 2 * LOOK_MS
  }

  async #handOver(target: NodeId): Promise<void> {
    const { agreement, holders, self } = this.#roster
    // The next primary's commits wait for this node from the first, even if this one's do not wait for it yet.
    if (awaitedBy({ ...agreement, inStep: [self] }, holders, target).has(self))
      await this.agree(({ inStep }) => ({ inStep: [...new Set([...inStep, self])] }))
    if (this.#roster.group.members.voters.has(target))
      await this.#betweenCommits(() => this.#roster.group.transfer(target))
    else {
      // The only vote goes to no silent node: it has to take an entry that is younger than the request.
      const index = this.#roster.group.last.index + 1
      await this.#change(
        ofAgreement,
        () => agreementBytes(this.#roster.agreement),
        () => this.#roster.group.applied >= index,
      )
      await this.#awaitSuccessor(() => (this.#roster.group.progress().get(target)?.match ?? 0) >= index)
      await this.#betweenCommits(() => {
        // A step for a node that was removed meanwhile would bring it back.
        if (this.#roster.group.members.learners.has(target))
          this.#propose([
            { kind: 'voter', node: target },
            { kind: 'learner', node: self },
          ])
      })
    }
    await this.#awaitSuccessor(() => this.#roster.group.leader !== self)
  }

  /** A leader that steps down never learns what became of the commits that were under way. */
  async #betweenCommits(giveLead: () => void): Promise<void> {
    const { group, self } = this.#roster
    const kv = this.#options.kv()
    if (kv === undefined || group.leader !== self) return
    await kv.handOver(async (drained) => {
      // Commits that are stuck may be the very reason for the switchover.
      await Promise.race([drained, sleep(this.#options.clusterTimeoutMs(), undefined, { ref: false })])
      giveLead()
      await this.#awaitSuccessor(() => group.leader !== self || group.keepsLead)
    })
  }

  async #awaitSuccessor(isSoFar: () => boolean): Promise<void> {
    for (let waited = 0; !isSoFar(); waited += 10) {
      if (waited > this.#options.clusterTimeoutMs())
        throw sqlError(
          '55000',
          `the replica did not take over: "${this.#roster.nameOf(this.#roster.self)}" is the primary still`,
        )
      await sleep(10)
    }
  }

  get #primaryHint(): string {
    const { leader } = this.#roster.group
    const address = leader === undefined ? undefined : this.#roster.contacts().get(leader)?.address
    return address === undefined ? 'There is none at the moment.' : `It is at ${address}.`
  }

  async #change(steps: () => readonly MembersStep[], data: () => Uint8Array, isDone: () => boolean): Promise<void> {
    // What holds now may be undone by a change that is in the log already.
    let isBehindAnother = true
    for (let waited = 0; ; waited += 10) {
      isBehindAnother &&= this.#roster.group.isChangingMembers
      if (!isBehindAnother && isDone()) return
      if (this.#roster.group.logRole.kind !== 'leader')
        throw sqlError('25006', 'only the primary changes the nodes of a cluster', {
          hint: this.#primaryHint,
        })
      // Another change may be under way: it is asked for again.
      if (waited % 500 === 0) this.#propose(steps(), data())
      if (waited > this.#options.clusterTimeoutMs()) throw sqlError('55000', 'the other nodes did not agree in time')
      await sleep(10)
    }
  }
}
