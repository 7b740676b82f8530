/**
 * A node of a cluster: one store, its member of the Raft group, and over both a database (serving.ts). This puts the parts together,
 * tells them what the group has found, and answers for them what sessions ask of their cluster.
 *
 *     primary   ranges' commits ─▶ group ─▶ the others' disks
 *     replica   the primary's commits ─▶ store ─▶ catalogs, indexes, readers
 *
 * In a distributed cluster that group is the system range's, and the other ranges have groups beside it (replication/ranges). The primary
 * coordinates all commits; any node keeps and leads ranges.
 */

import { setTimeout as sleep } from 'node:timers/promises'
import { isDeepStrictEqual } from 'node:util'
import { CLUSTER } from '../../replication/log/entry-store.ts'
import { Group } from '../../replication/log/group.ts'
import type { Snapshot } from '../../replication/raft/message.ts'
import type { RangeGroups } from '../../replication/ranges/ranges.ts'
import { type Credentials, memberCredentials } from '../../replication/transport/certificate.ts'
import { Mesh } from '../../replication/transport/mesh.ts'
import { CATALOG_VERSIONS, QUORUM_VERSION, VERSION } from '../../replication/transport/version.ts'
import type {
  Activity,
  Caller,
  Cluster,
  ClusterNode,
  Distribution,
  Line,
  LostChange,
  ReplicationPolicy,
  Signal,
} from '../../sql/session/nodes/cluster.ts'
import { A_WITNESS, changingShape, cutStore } from '../../sql/session/nodes/cluster.ts'
import { toSqlError } from '../../sql/session/sqlstate-of.ts'
import { type SqlError, sqlError } from '../../sql/types/error.ts'
import { type Engine, EngineError } from '../../storage/engine/engine.ts'
import { type NodeId, nodeId } from '../../storage/keys/brand.ts'
import { systemClock } from '../../storage/keys/clock.ts'
import { KvError } from '../../storage/range/errors.ts'
import { ConfigError } from '../config/config.ts'
import { hasArrivals } from '../socket-pump.ts'
import type { ThreadLine } from './far/messages.ts'
import { addressOf, type Contact, warnOfOtherHost } from './members/contact.ts'
import { Copies } from './members/copies.ts'
import { Entrance } from './members/entrance.ts'
import { type Identity, type Member, REMOVED, writeIdentity } from './members/identity.ts'
import { LOOK_MS, Membership } from './members/membership.ts'
import {
  type Agreement,
  awaitedBy,
  FIRST_AGREEMENT,
  policyInForce,
  readAgreement,
  replicasOf,
  runsAhead,
} from './members/policy.ts'
import { reservePort } from './members/port.ts'
import { Promotions } from './members/promotion.ts'
import { type Card, firstPidOf, Roster } from './members/roster.ts'
import type { NodeOptions, NodeState } from './options.ts'
import { NodeSharding } from './placement/sharding.ts'
import { overtakes, Post, type Received } from './post.ts'
import { FragmentRunner } from './queries/fragment-runner.ts'
import { Fragments } from './queries/fragments.ts'
import { HeldGraphs } from './queries/held-graphs.ts'
import { FAREWELL_MS, type Running, Serving } from './serving.ts'
import { Lines } from './sessions/lines.ts'
import { SharedMeaning } from './sessions/meaning.ts'
import { ReplicaReaders } from './sessions/readers.ts'
import { Sessions } from './sessions/sessions.ts'
import type { Switchboard } from './shapes/switchboard.ts'
import { lostChanges } from './store/lost.ts'
import { Recovery } from './store/recovery.ts'
import { Room } from './store/room.ts'
import { DiskStalled } from './store/stall.ts'
import { beginBehind, foundLog, loadRangeGroups, machineOf, openStoredLog, syncStore } from './store/stored-log.ts'

/** A replica that starts waits so long to have everything before it answers with what it has. */
const CATCH_UP_MS = 5000
/** A new replica waits so long for the primary to count on it, which takes two of its looks. */
const COUNTED_MS = 3 * LOOK_MS
/** A primary that stops waits so long for its successor. */
const STEP_DOWN_MS = 1000

export const credentialsOf = ({ network, address }: NodeOptions, secret: Buffer): Credentials | undefined =>
  network && memberCredentials(secret, network.host, [...new Set([network.host, addressOf(address).host])])

export class Node implements Cluster {
  readonly database: Switchboard
  readonly #options: NodeOptions
  readonly #state: NodeState
  readonly #mesh: Mesh
  readonly #secret: Buffer
  readonly #roster: Roster
  readonly #promotions: Promotions
  readonly #membership: Membership
  readonly #lines: Lines
  readonly #sessions: Sessions
  readonly #copies: Copies
  readonly #readers: ReplicaReaders
  readonly #serving: Serving
  readonly #recovery: Recovery
  readonly #room: Room
  readonly #post: Post
  readonly #fragments: Fragments
  readonly #graphs: HeldGraphs
  readonly #meaning: SharedMeaning
  readonly #sharding: NodeSharding
  readonly confirm: Cluster['confirm']
  #distribution: Distribution | undefined
  #hasMetLeader = false
  #hasStarted = false
  #isToldOfRemoval = false
  #isCatchingUp = false
  /** To whom this node has last offered the lead. */
  #offeredTo: NodeId | undefined
  /** As of the last change of the members. */
  #agreement = FIRST_AGREEMENT
  #looking: NodeJS.Timeout | undefined

  constructor(options: NodeOptions, identity: Identity, engine: Engine) {
    this.#options = options
    const state = { identity, engine, isClosing: false, isCopying: false }
    this.#state = state
    this.#secret = Buffer.from(identity.secret, 'hex')
    const entrance = new Entrance(this.#secret)
    this.database = options.switchboard
    this.database.entrance = entrance
    const mesh = new Mesh({
      cluster: identity.cluster,
      secret: this.#secret,
      self: nodeId(identity.id),
      sqlPort: addressOf(options.address).port,
      introduction: () => (options.isProgram ? undefined : this.#contact),
      introduced: (node, contact) => {
        if (this.#mesh.reaches(node)) return
        this.#roster.introductions.set(node, contact as Contact)
        if (this.#group !== undefined) this.#connect()
      },
      doubled: (by) => {
        if (this.#recovery.doubled(by)) mesh.setPeers(new Map())
      },
      // A witness does not say so: the removed node may have the last rows.
      removedIn: (node) =>
        this.#group !== undefined && !this.#isWitness && this.#wasRemoved(node) ? this.#promotions.current : undefined,
      removed: (promotion) => this.#heardOfRemoval(promotion),
      // It listens a moment before it has a group: what comes then is as good as lost on the way.
      received: (message, from) => this.#group && this.#post.receive(message as Received, from),
      overtakes,
      lost: (node) => {
        this.#group?.lost(node)
        this.#ranges?.lost(node)
        this.#fragments.lost(node)
      },
    })
    this.#mesh = mesh
    const { log, timing, syncTimeoutMs, clusterTimeoutMs } = options
    const roster = new Roster(nodeId(identity.id), mesh)
    this.#roster = roster
    this.#promotions = new Promotions({ roster, mesh, log })
    const reaches = (node: NodeId): boolean => mesh.reaches(node)
    this.#lines = new Lines({ roster, secret: this.#secret, log, timing, reaches, syncTimeoutMs, clusterTimeoutMs })
    this.#sessions = new Sessions({ roster, mesh, database: () => this.#serving.database, syncTimeoutMs })
    this.#copies = new Copies(roster, mesh)
    this.#readers = new ReplicaReaders({ roster, syncTimeoutMs, replicaReadMs: options.replicaReadMs })
    const isReplica = (): boolean => this.isReplica
    this.#membership = new Membership({
      roster,
      mesh,
      entrance,
      identity,
      folder: options.folder,
      log,
      isReplica,
      kv: () => this.#serving.kv,
      syncTimeoutMs,
      clusterTimeoutMs,
      deadMs: () => this.#sharding.deadMs,
    })
    const serving = new Serving(options, { state, roster, readers: this.#readers, cluster: this })
    this.#serving = serving
    this.confirm = serving.confirm
    const openGroup = (): Promise<void> => this.#openGroup()
    const room = (this.#room = new Room(options, state, roster))
    this.#recovery = new Recovery(options, { state, roster, serving, room, secret: this.#secret, openGroup, reaches })
    // The coordinator is one of the holders.
    const send: Mesh['send'] = (to, message) =>
      to === roster.self ? queueMicrotask(() => this.#post.receive(message as Received, to)) : mesh.send(to, message)
    this.#fragments = new Fragments({ roster, mesh, send, log })
    this.#graphs = new HeldGraphs(options, state, roster.whereabouts)
    this.#meaning = new SharedMeaning(options, roster)
    this.#sharding = new NodeSharding(options, { state, roster, mesh, membership: this.#membership, serving })
    this.#post = new Post({
      fragments: this.#fragments,
      runner: new FragmentRunner({ state, roster, send, serving, graphs: this.#graphs }),
      copies: this.#copies,
      state,
      mesh,
      roster,
      membership: this.#membership,
      promotions: this.#promotions,
      readers: this.#readers,
      sessions: this.#sessions,
      survey: this.#sharding.survey,
      serving,
      recovery: this.#recovery,
      room,
      endpoint: options.endpoint,
    })
  }

  /** Resolves when clients can be answered. */
  async start(isNew: boolean, isCopy: boolean, snapshot?: Snapshot, waitsOn = () => false): Promise<void> {
    const { log } = this.#options
    await this.#enter(isNew && !isCopy, snapshot)
    if (!this.#options.isProgram) warnOfOtherHost(this.#roster.contacts(), this.#self, this.#contact, log)
    if (this.#isWitness) {
      this.database.absence = sqlError('57P03', A_WITNESS, {
        severity: 'FATAL',
        hint: 'Connect to another node of the cluster.',
      })
      if (isCopy) await this.#untilCounted()
      return
    }
    // Only a coordinator answers there, and none will talk to it.
    if (this.#isRemoved && this.#roster.agreement.isDistributed) return this.#retire()
    // It may hold the last copy of the data, so it still opens.
    if (this.#isRemoved) log.warn(`${REMOVED}: it answers with what it had then`)
    if (this.#roster.isOnlyVoter) {
      await this.#promotions.ask(() => this.#state.isCopying)
      this.#leadAlone()
    }
    if (isCopy) await this.#completeCopy(waitsOn)
    else
      await Promise.race([this.#group.readBarrier(), sleep(CATCH_UP_MS)]).catch(() => {
        if (!this.#state.isCopying) log.warn('no primary can be reached: answering with what this replica has')
      })
    if (this.#isToldOfRemoval) return this.#retire()
    const { replication } = this.#options
    if (replication !== undefined && replication !== this.wantedPolicy)
      log.warn(
        `the nodes of this cluster have agreed on ${this.wantedPolicy}: ALTER SYSTEM SET alopex.replication = '${replication}' changes it`,
      )
    if (isCopy && !this.#state.identity.isForReads) await this.#untilCounted()
    // One copy may be followed by another.
    do await this.#serving.reopen()
    while (this.#state.isCopying && !this.#state.isClosing)
    this.#recovery.tellLost()
    this.#hasStarted = true
    if (this.#isToldOfRemoval) this.#retire()
  }

  /** Whoever has added a node relies on it from when it is ready. */
  async #untilCounted(): Promise<void> {
    const end = performance.now() + COUNTED_MS
    while (!this.#roster.isCounted && performance.now() < end) await sleep(20)
  }

  /**
   * A copy was read while the primary went on: it is whole when everything up to now is applied. `waitsOn` is asked each time that
   * the primary has not answered.
   */
  async #completeCopy(waitsOn: () => boolean): Promise<void> {
    for (; ; await sleep(LOOK_MS)) {
      try {
        return await this.#group.readBarrier()
      } catch (error) {
        // So much was written meanwhile that the log does not reach back to the copy: it is being brought up to date.
        if (this.#state.isCopying) return
        const silence = `the primary did not answer this new replica: ${(error as Error).message}`
        if (this.#isRemoved || !waitsOn()) throw new ConfigError(silence)
        this.#options.log.warn(`${silence}; waiting for it`)
      }
    }
  }

  /** In place of `start`: the database is open, and stays so. */
  async adopt(running: Running): Promise<void> {
    try {
      await this.#enter(true, undefined)
      this.#group.campaign()
      await this.#group.readBarrier()
    } catch (error) {
      clearInterval(this.#looking)
      await this.#mesh.close()
      throw error
    }
    this.#serving.adopt(running)
    this.#hasStarted = true
  }

  async #enter(founds: boolean, snapshot: Snapshot | undefined): Promise<void> {
    const { folder, network, clusterPort, clientPorts, address, isProgram } = this.#options
    const wanted = clusterPort ?? this.#state.identity.port
    try {
      const host = network?.listen
      using reserved = reservePort(wanted, clientPorts, host)
      const port = await this.#mesh.listen({ host, port: reserved.port })
      this.#state.identity = {
        ...this.#state.identity,
        port,
        ...(network === undefined && !isProgram && { clientPort: addressOf(address).port }),
      }
    } catch (error) {
      throw new ConfigError(`could not listen for other nodes on port ${wanted}: ${(error as Error).message}`)
    }
    if (snapshot !== undefined) await beginBehind(this.#state.engine, snapshot)
    await this.#openGroup(founds)
    writeIdentity(folder, this.#state.identity)
    this.#looking = setInterval(() => this.#look(), LOOK_MS)
    this.#looking.unref()
  }

  /** With which clients of other machines are answered, where the user has given no certificate. */
  get credentials(): Credentials | undefined {
    return credentialsOf(this.#options, this.#secret)
  }

  get #self(): NodeId {
    return this.#roster.self
  }
  get #isWitness(): boolean {
    return this.#state.identity.isWitness === true
  }
  get #group(): Group {
    return this.#roster.group
  }
  get #ranges(): RangeGroups | undefined {
    return this.#roster.ranges
  }

  /** `founds`: the store becomes a group's first copy. */
  async #openGroup(founds = false): Promise<void> {
    const { engine } = this.#state
    const { folder, isDistributed } = this.#options
    const machine = machineOf(engine)
    if (founds) await foundLog(engine, machine, this.#options, this.id, this.#self, this.#contact)
    const store = openStoredLog(engine, machine, folder, this.id)
    if (isDistributed && readAgreement(store.contacts.get(CLUSTER)).isDistributed === undefined)
      throw new ConfigError(
        `${folder} belongs to a primary and its replicas: start it as before, and run alopex-cluster init --from`,
      )
    const [ranges, far] = await Promise.all([loadRangeGroups(), import('./far/courier.ts')])
    /** True: the nodes have agreed on them, and they were not there yet. */
    const openRanges = (): boolean => {
      if (this.#ranges !== undefined || this.#roster.agreement.isDistributed === undefined) return false
      this.#state.courier = new far.Courier(this.#options, this.#state.identity, this.#roster)
      this.#roster.ranges = new ranges.RangeGroups(this.#rangeOptions)
      return true
    }
    await this.#state.courier?.close()
    this.#roster.ranges = this.#state.courier = undefined
    this.#recovery.failure = undefined
    this.#roster.group = new Group(
      {
        id: this.#self,
        engine,
        clock: systemClock,
        machine,
        version: () => this.#roster.version,
        timing: this.#options.timing,
        send: (message) => this.#post.send(message),
        roleChanged: (role, leader) => this.#roleChanged(role === 'leader', leader),
        copyNeeded: (from, snapshot) => this.#recovery.copyNeeded(from, snapshot),
        replaced: (from) => this.#recovery.setAside(from),
        leaseEnded: () => this.#serving.database?.recallConnections(),
        readMs: () => this.#options.clusterTimeoutMs(),
        aloneMs: () => this.#options.aloneTimeoutMs(),
        mayStand: () => !this.#roster.isAlone || (!this.#roster.isCastOut && this.#promotions.unheard.length === 0),
        isWitness: this.#state.identity.isWitness,
        membersChanged: () => {
          if (this.#isRemoved) this.#retire()
          else if (openRanges()) this.#serving.distribute()
          // A node that was removed is still to be told so.
          setTimeout(() => this.#state.isClosing || this.#connect(), FAREWELL_MS).unref()
          this.#await()
          // The old primary has left it to this node. From nobody it has only read of it, in its own log.
          if (this.#roster.isAlone && this.#promotions.isConfirmed) this.#group.campaign()
        },
        failed: (error) => this.#recovery.failed(error),
        mayApply: (batches) => this.#serving.readersGone(batches),
        applied: () => this.#ranges?.systemApplied(),
        hasArrivals,
      },
      store,
    )
    openRanges()
    this.#connect()
    this.#await()
  }

  get #rangeOptions(): ConstructorParameters<typeof RangeGroups>[0] {
    return {
      id: this.#self,
      engine: this.#state.engine,
      clock: systemClock,
      system: this.#group,
      whereabouts: this.#roster.whereabouts,
      watcher: this.#graphs,
      timing: this.#options.timing,
      send: (to, message) => this.#mesh.send(to, message),
      traffic: this.#mesh,
      awaited: (members) => awaitedBy(this.#roster.agreement, members, this.#self),
      version: () => this.#roster.version,
      waitMs: () => this.#options.clusterTimeoutMs(),
      damaged: (range, { message }) =>
        this.#options.log.error(`range ${range} is damaged on this node, which should be replaced: ${message}`),
      resign: (why) => this.#serving.resign(why),
      beginAnew: (write) => this.#recovery.beginAnew(write),
      copyNeeded: () => this.#group.leader !== this.#self && this.#recovery.copyAnew(this.#group.leader),
      failed: (error) => this.#recovery.failure === undefined && this.#recovery.failed(error),
    }
  }

  #await(): void {
    const { agreement, holders } = this.#roster
    this.#agreement = agreement
    if (agreement.apart !== undefined) this.#options.part(agreement.apart)
    this.#promotions.current = agreement.promotion
    if (this.#sharesMeaning) this.#meaning.follow()
    const { members } = this.#group
    this.#group.awaits(awaitedBy(agreement, holders, this.#self), !this.#isWitness && runsAhead(agreement, members))
    this.#ranges?.systemChanged()
  }

  get #contact(): Contact {
    const { name, address, network } = this.#options
    const contact = {
      name: this.#state.identity.name || name,
      address,
      port: this.#state.identity.port,
      version: VERSION,
    }
    // There is no group yet while it is being founded.
    const region = this.#options.region ?? (this.#group && this.#roster.contacts().get(this.#self)?.region)
    return { ...contact, ...(network && { host: network.host }), ...(region && { region }), ...this.#purpose }
  }
  /** A folder remembers what its node was made for. */
  get #purpose(): Pick<Contact, 'isForReads' | 'isWitness'> {
    const { isForReads, isWitness } = this.#state.identity
    return { ...(isForReads && { isForReads }), ...(isWitness && { isWitness }) }
  }
  #connect(): void {
    this.#mesh.setPeers(new Map([...this.#roster.dialled()].map(([node, { host, port }]) => [node, { host, port }])))
  }

  // ── What the group finds, and time ─────────────────────────────────────────────────────────────────────────────

  #roleChanged(leads: boolean, leader: NodeId | undefined): void {
    const { log } = this.#options
    if (this.#isWitness) {
      this.#handOver()
      return
    }
    this.#state.courier?.look()
    this.#hasMetLeader ||= leader !== undefined
    this.#ranges?.systemChanged()
    if (leads) this.#readers.begin()
    if (leads) this.#membership.begin()
    if (leads) log.info(`this node is the primary (term ${this.#group.term})`)
    else if (leader !== undefined) log.info(`the primary is ${this.#roster.nameOf(leader)}`)
    else log.warn('there is no primary: an election is under way')
    if (this.#serving.role !== undefined && !this.#serving.fits) void this.#serving.reopen()
  }

  /**
   * A witness is elected where it alone has what others lack of the log: it leads until one that has rows has that too. What
   * clients have seen since the last primary is nothing. A program hands over too: the others' clients could not reach it. It goes
   * round, since the next node may be a program as well.
   */
  #handOver(): void {
    if (this.#group.logRole.kind !== 'leader') return
    const progress = this.#group.progress()
    const matchOf = (node: NodeId): number => progress.get(node)?.match ?? 0
    const others = [...this.#roster.holders.voters]
      .filter((node) => node !== this.#self && progress.get(node)?.isActive === true)
      .sort((a, b) => (this.#isWitness ? matchOf(b) - matchOf(a) : a - b))
    const inTurn = this.#isWitness ? undefined : others.find((node) => node > (this.#offeredTo ?? this.#self))
    const next = inTurn ?? others[0]
    if (next === undefined) return
    this.#offeredTo = next
    this.#group.transfer(next)
  }

  get #isRemoved(): boolean {
    return !this.#isWitness && this.#wasRemoved(this.#self)
  }

  /** A store may be older than a node's coming: numbers only grow, and it then knows none as high. */
  #wasRemoved(node: NodeId): boolean {
    const members = this.#group.progress()
    return !members.has(node) && node <= Math.max(...members.keys(), this.#roster.agreement.lastRemoved)
  }

  /** From a member. One that knew it when it was started goes on, and so does one that was promoted by force since, or has a primary. */
  #heardOfRemoval(promotion: number): void {
    const { leader, hasStood } = this.#group
    if (this.#isToldOfRemoval || this.#isWitness || this.#isRemoved || promotion < this.#promotions.current) return
    if (this.#roster.isCastOut) return
    // One that needs nobody's vote would lead for ever.
    const isReplaced = leader === this.#self && promotion > this.#promotions.current
    if (isReplaced) this.#recovery.giveUpLead()
    else if (leader !== undefined && this.#roster.isThere(leader)) return
    // A former primary may have the only copy of its last commits.
    if ((hasStood || isReplaced) && !this.#roster.agreement.isDistributed) {
      this.#roster.isCastOut = true
      this.#options.log.warn(`${REMOVED}: it answers with what it had then`)
    } else this.#isToldOfRemoval = true
    if (this.#isToldOfRemoval && this.#hasStarted) this.#retire()
  }

  /** What it has will never be brought up to date. */
  #retire(): void {
    this.#options.log.warn(`${REMOVED}: it answers nobody, and can be stopped`)
    this.database.absence = sqlError('57P03', REMOVED, { severity: 'FATAL' })
    this.#roster.stepAside()
    void this.#serving.inTurn(() => sleep(FAREWELL_MS).then(() => this.#serving.close()))
  }

  #leadAlone(): void {
    if (!this.#state.isCopying) this.#promotions.leadAlone()
  }

  #look(): void {
    const known = this.#roster.contacts().get(this.#self)
    const { isProgram } = this.#options
    // It listens elsewhere than before.
    if (known !== undefined && !isProgram && !isDeepStrictEqual(known, this.#contact))
      this.#membership.announce(this.#contact)
    this.#post.look()
    this.#room.look()
    this.#recovery.look()
    this.#roster.look(LOOK_MS)
    this.#lines.endDead()
    this.#catchUpAhead()
    this.#leadAlone()
    // Nodes that are started together need not wait for a leader's silence. Where there is one, the others say no.
    if (this.#ranges !== undefined && !this.#hasMetLeader && this.#group.role !== 'leader') this.#group.campaign()
    if (this.#sharesMeaning) this.#meaning.look(this.#membership)
    if (this.#group.logRole.kind !== 'leader') return
    if (this.#isWitness || isProgram) this.#handOver()
    if (!this.#isWitness) this.#membership.look()
    this.#readers.look()
    this.#sessions.endOrphans()
    this.#serving.look()
    this.#sharding.look()
  }

  /** While the primary is there to be asked: without it, a session that wrote long ago could never be shown anything again. */
  #catchUpAhead(): void {
    if (this.toldAt <= this.caughtUpAt || this.#isCatchingUp || !this.isReplica || this.#ranges !== undefined) return
    this.#isCatchingUp = true
    void this.catchUp()
      .catch((error: Error) => this.#options.log.debug(`could not catch up with the primary: ${error.message}`))
      .finally(() => {
        this.#isCatchingUp = false
      })
  }

  // ── What sessions ask ──────────────────────────────────────────────────────────────────────────────────────────

  get id(): string {
    return this.#state.identity.cluster
  }
  get term(): number {
    return this.#group.term
  }

  get isReplica(): boolean {
    return this.#serving.role !== 'primary'
  }

  get policy(): ReplicationPolicy {
    return policyInForce(this.#roster.agreement, this.#roster.holders, this.#group.leader)
  }
  get wantedPolicy(): ReplicationPolicy {
    return this.#roster.agreement.replication
  }
  setPolicy(policy: ReplicationPolicy): Promise<void> {
    return this.agree({ replication: policy })
  }
  checkCommit(makesRoom: boolean): void {
    if (!makesRoom) this.#room.checkCommit()
    const { needsAll, apart, returning } = this.#agreement
    if (apart !== undefined) throw changingShape()
    const roster = this.#roster
    const missed = returning && roster.missed
    if (missed !== undefined)
      throw sqlError('57P03', `nothing is written before the node "${missed}" has joined again`, {
        hint: 'It takes a new copy. Remove it only if it is gone for good.',
      })
    const gone = needsAll && (this.#replicas.find((node) => !roster.isThere(node)) ?? this.#outOfStep[0])
    if (gone)
      throw sqlError('57P03', `nothing is written while the node "${roster.nameOf(gone)}" is out of reach`, {
        hint: "Remove it, or let a majority do: SELECT alopex_set_consistency('cp', 'majority').",
      })
  }
  unconfirmed(): SqlError | undefined {
    const gone = this.#agreement.needsAll === true ? this.#outOfStep[0] : undefined
    const name = gone === undefined ? this.#agreement.returning && this.#roster.missed : this.#roster.nameOf(gone)
    return name === undefined
      ? undefined
      : sqlError('AX003', `the write is committed, but the node "${name}" may not have it`)
  }
  get #replicas(): readonly NodeId[] {
    return replicasOf(this.#roster.holders, this.#group.leader ?? this.#self)
  }
  /** Commits do not wait for them. */
  get #outOfStep(): readonly NodeId[] {
    return this.#replicas.filter((node) => !this.#agreement.inStep.includes(node))
  }
  nodes(): readonly ClusterNode[] {
    return this.#roster.nodes()
  }
  get distribution(): Distribution | undefined {
    if (this.#ranges === undefined) return undefined
    // Every message of a session asks for it.
    return (this.#distribution ??= {
      isFull: () => this.#ranges?.isFull === true,
      remoteReads: () => this.#state.courier?.reads ?? 0,
      untilCopied: (spans, copies, timeoutMs) => this.#copies.until(spans, copies, timeoutMs),
      nodesOf: (range) => {
        const { leader, members } = this.#roster.placeOf(range)
        const nameOf = (node: NodeId): string => this.#roster.nameOf(node)
        return { leader: leader && nameOf(leader), members: members.map(nameOf) }
      },
      sharding: this.#sharding,
    })
  }
  get fragments(): Cluster['fragments'] {
    return this.#ranges === undefined || this.isReplica ? undefined : this.#fragments
  }
  allKnow(novelty: keyof typeof CATALOG_VERSIONS): boolean {
    return this.#roster.version >= CATALOG_VERSIONS[novelty]
  }

  get firstPid(): number {
    return firstPidOf(this.#self)
  }
  sessionsElsewhere(): Promise<readonly Activity[]> {
    return this.#sessions.elsewhere()
  }
  get leadsForMs(): number {
    return this.#serving.fits ? this.#group.leadsForMs : 0
  }
  signalElsewhere(signal: Signal): void {
    this.#sessions.signal(signal)
  }
  lost(): Iterable<LostChange> {
    return lostChanges(this.#options.folder)
  }
  async join(newcomer: string): Promise<string> {
    if (this.#ranges === undefined && this.#serving.kv?.cuts.isCut === true) throw cutStore()
    return await this.#serving.sharing(() => this.#membership.join(newcomer))
  }
  invite(): string {
    return this.#membership.invite()
  }
  async remove(name: string): Promise<void> {
    if (this.#agreement.returning?.includes(name) === true) {
      await this.#membership.agree(({ returning }) =>
        returning ? { returning: returning.filter((each) => each !== name) } : {},
      )
      if (!this.members().some((member) => member.name === name)) return
    }
    await this.#membership.remove(name, () => this.#sharding.release(name))
    await this.#serving.fitLog()
  }
  switchover(name: string | undefined): Promise<void> {
    return this.#membership.switchover(name)
  }
  async promote(isForced: boolean): Promise<string> {
    const { promotion, loss } = await this.#promotions.force(isForced)
    this.#recovery.promote(promotion)
    return loss
  }
  callPrimary(caller: Caller): Promise<Line> {
    const { failure } = this.#recovery
    if (failure instanceof DiskStalled)
      return Promise.reject(sqlError('57P03', `this node takes no part in its cluster for now: ${failure.message}`))
    if (!(failure instanceof EngineError)) return this.#lines.toPrimary(caller)
    const error = toSqlError(new KvError({ kind: 'engine', reason: failure.reason }, failure.message)) as SqlError
    if (!this.#agreement.isDistributed) return Promise.reject(error)
    const hint = 'Until its store takes writes again this node reads nothing either: use another one.'
    return Promise.reject(sqlError(error.code, error.message, { ...error.fields, hint }))
  }
  callReplica(caller: Caller): Promise<Line | undefined> {
    return this.#lines.toReplica(caller)
  }
  async catchUp(): Promise<void> {
    const asked = performance.now()
    await this.#group.readBarrier()
    while (this.#ranges === undefined && this.untilReadable() !== undefined) await this.untilReadable()
    this.caughtUpAt = Math.max(this.caughtUpAt, asked)
    this.#catchingUpMs = performance.now() - asked
  }
  catchUpWithin(limitMs: number): Promise<void> | undefined {
    if (this.#catchingUpMs >= limitMs) return undefined
    const { log } = this.#options
    return new Promise((resolve) => {
      const giveUp = (why: string): void => {
        if (this.#catchingUpMs < limitMs) log.warn(`clients hear of their commits before this node shows them: ${why}`)
        this.#catchingUpMs = Number.POSITIVE_INFINITY
        resolve()
      }
      const timer = setTimeout(giveUp, limitMs, `it is more than ${limitMs} ms behind`).unref()
      void this.catchUp()
        .then(resolve, (error: Error) => giveUp(error.message))
        .finally(() => clearTimeout(timer))
    })
  }
  /** How long the last `catchUp` took. */
  #catchingUpMs = 0
  untilReadable(): Promise<void> | undefined {
    return this.#serving.purging.over
  }
  caughtUpAt = Number.NEGATIVE_INFINITY
  toldAt = Number.NEGATIVE_INFINITY
  get applied(): number {
    return this.#group.applied
  }
  get primarySettings(): Cluster['primarySettings'] {
    return this.#sharesMeaning ? this.#meaning.overruling : []
  }
  /** A program's settings are those of its sessions. */
  get #sharesMeaning(): boolean {
    return !this.#state.identity.isForReads && !this.#isWitness && !this.#options.isProgram
  }
  get isForReads(): boolean {
    return this.#contact.isForReads === true
  }

  // ── What the helm asks (shapes/helm.ts) ────────────────────────────────────────────────────────────────────────

  get contacts(): readonly Contact[] {
    return [...this.#roster.contacts().values()]
  }
  get identity(): Identity {
    return this.#state.identity
  }
  get leader(): number | undefined {
    return this.#group.leader
  }
  get agreement(): Agreement {
    return this.#roster.agreement
  }
  async agree(change: Partial<Agreement>): Promise<void> {
    // An older node that came to lead would not wait for all.
    if (change.needsAll === true && this.#roster.version < QUORUM_VERSION)
      throw sqlError('55000', 'commits can wait for all nodes only when all have been upgraded')
    await this.#membership.agree(change)
  }
  /** Resolves when this primary commits through the ranges' logs. */
  async distribute(): Promise<void> {
    await this.#serving.sharing(() => this.#membership.distribute())
    await this.#serving.settled
  }
  /** For a thread of its database, where rows may lie on other nodes. */
  openLine(): ThreadLine | undefined {
    return this.#state.courier?.openLine()
  }
  /** Commits wait for every replica that can be reached. */
  get isInStep(): boolean {
    const reached = this.nodes().filter(({ state }) => state !== 'unreachable')
    return this.#outOfStep.every((node) => !reached.some(({ name }) => name === this.#roster.nameOf(node)))
  }
  members(): readonly Member[] {
    return [...this.#roster.contacts()].map(([id, contact]) => ({ ...contact, id }))
  }
  /** By name. */
  cards(): ReadonlyMap<string, Card> {
    return new Map(this.#post.cards().map(([node, card]) => [this.#roster.nameOf(node), card]))
  }
  sharing<T>(work: () => Promise<T>): Promise<T> {
    return this.#serving.sharing(work)
  }
  inviteNewcomer(): string {
    return this.#membership.invite(true)
  }
  flush(): Promise<void> {
    return syncStore(this.#state.engine)
  }

  /**
   * Between its last session and `close`, which may take long: the others elect nobody while this node sends heartbeats. An only
   * voter stays the primary.
   */
  async stepDown(): Promise<void> {
    if (this.#options.isProgram || this.#group.logRole.kind !== 'leader') return
    const roster = this.#roster
    const isReady = (node: NodeId): boolean => node !== this.#self && roster.isThere(node) && roster.hasCaughtUp(node)
    const successor = this.#membership.successorAmong([...roster.holders.voters].filter(isReady))
    if (successor === undefined) return
    this.#options.log.info(`handing over to ${roster.nameOf(successor)}`)
    // No database is opened for its new role.
    this.#state.isClosing = true
    clearInterval(this.#looking)
    this.#group.transfer(successor)
    const isDone = (): boolean => (this.#group.leader ?? this.#self) !== this.#self
    for (const end = performance.now() + STEP_DOWN_MS; !isDone() && performance.now() < end;) await sleep(10)
  }

  async close(graceMs: number): Promise<void> {
    this.#state.isClosing = true
    this.#ranges?.stopWaiting()
    clearInterval(this.#looking)
    // Nobody drops a silent replica any more, so a commit would wait for it for ever. Its client hears that the outcome is unknown.
    const watching = setInterval(() => {
      if (this.#roster.hasGroup && this.#group.heldUpMs > Math.max(graceMs, LOOK_MS)) this.#roster.closeGroups()
    }, LOOK_MS / 4).unref()
    await this.#serving.settled
    await this.#recovery.reported
    await this.database.close(graceMs)
    this.#lines.close()
    await this.#serving.close()
    clearInterval(watching)
    this.#roster.closeGroups()
    // The ranges that it has led elect at once when its connections end.
    await Promise.all([this.#mesh.close(), this.#graphs.close()])
    await this.#state.courier?.close()
    await this.#state.engine.close()
  }
}
