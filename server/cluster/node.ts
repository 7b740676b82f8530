/**
 * A node of a cluster: one store, its member of the Raft group, and over both a database that can be written while this node
 * leads and read while another one does. When that changes, the database is opened anew over the same store: sessions end, and
 * whatever was in memory cannot be out of date.
 *
 *     primary   ranges' commits ─▶ group ─▶ the others' disks
 *     replica   the primary's commits ─▶ store ─▶ catalogs, indexes, readers
 *
 * In a distributed cluster that group is the system range's, and the other ranges have groups beside it (range-groups.ts). The primary
 * leads them all, and a replica only keeps their logs and rows.
 */

import { statfs } from 'node:fs/promises'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { isDeepStrictEqual } from 'node:util'
import { CLUSTER, contactsBytes, EntryStore } from '../../replication/log/entry-store.ts'
import { Group, type GroupMessage } from '../../replication/log/group.ts'
import type { RangeGroups, RangeMessage } from '../../replication/log/range-groups.ts'
import { everyone, NO_MEMBERS } from '../../replication/raft/members.ts'
import type { Snapshot } from '../../replication/raft/message.ts'
import { type Credentials, memberCredentials } from '../../replication/transport/certificate.ts'
import { Mesh } from '../../replication/transport/mesh.ts'
import { OBJECTS_VERSION, QUORUM_VERSION, VERSION } from '../../replication/transport/version.ts'
import type { EmbeddedDatabase } from '../../sql/embedded/database.ts'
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
} from '../../sql/session/cluster.ts'
import { changingShape, cutStore } from '../../sql/session/cluster.ts'
import { toSqlError } from '../../sql/session/sqlstate-of.ts'
import { sqlError } from '../../sql/types/error.ts'
import { type Batch, type Engine, EngineError } from '../../storage/engine/engine.ts'
import { logIndex, type NodeId, nodeId } from '../../storage/keys/brand.ts'
import { systemClock } from '../../storage/keys/clock.ts'
import type { Kv } from '../../storage/kv/kv.ts'
import { openKv } from '../../storage/kv/open-kv.ts'
import { KvError } from '../../storage/range/errors.ts'
import { openLocalLog } from '../../storage/range/local-log.ts'
import type { OpenLog } from '../../storage/range/log.ts'
import { openMachine } from '../../storage/range/machine.ts'
import { ConfigError } from '../config.ts'
import { memoryLeft } from '../memory.ts'
import { hasArrivals } from '../socket-pump.ts'
import { PASSING } from '../writing.ts'
import { addressOf, type Contact, contactBytes } from './contact.ts'
import { ASIDE, copyAnew, isPrimary } from './copy.ts'
import { Entrance } from './entrance.ts'
import { type Identity, type Member, writeIdentity } from './identity.ts'
import { Lines } from './lines.ts'
import { lostChanges, reportLost, unreported } from './lost.ts'
import { LOOK_MS, Membership } from './membership.ts'
import type { NodeOptions } from './options.ts'
import {
  type Agreement,
  agreementBytes,
  awaitedBy,
  FIRST_AGREEMENT,
  policyInForce,
  readAgreement,
  replicasOf,
  runsAhead,
} from './policy.ts'
import { type NodeMessage, Promotions } from './promotion.ts'
import { ReplicaReaders, untilUnread } from './readers.ts'
import { type Card, firstPidOf, Roster } from './roster.ts'
import { isAboutSessions, Sessions, type SessionsMessage } from './sessions.ts'
import type { Switchboard } from './switchboard.ts'

/** A replica that starts waits so long to have everything before it answers with what it has. */
const CATCH_UP_MS = 5000
const COPY_TRIES = 30
const FAREWELL_MS = 200
const REMOVED = 'this node was removed from its cluster'
/** With less room, a node whose disk was full would fail again at once. */
const ROOM_BYTES = 16 << 20

const loadRangeGroups = () => import('../../replication/log/range-groups.ts')

/** A server on its own. */
export interface Running {
  readonly kv: Kv
  readonly database: EmbeddedDatabase
}

export const credentialsOf = ({ network, address }: NodeOptions, secret: Buffer): Credentials | undefined =>
  network && memberCredentials(secret, network.host, [...new Set([network.host, addressOf(address).host])])

export class Node implements Cluster {
  readonly database: Switchboard
  readonly #options: NodeOptions
  #identity: Identity
  #engine: Engine
  readonly #mesh: Mesh
  readonly #secret: Buffer
  readonly #roster: Roster
  readonly #promotions: Promotions
  readonly #membership: Membership
  readonly #lines: Lines
  readonly #sessions: Sessions
  readonly #readers: ReplicaReaders
  #kv: Kv | undefined
  #opened: EmbeddedDatabase | undefined
  /** What the open database is; undefined while none is. */
  #openedAs: 'primary' | 'replica' | undefined
  /** As a primary: in which term. Others may have written between two terms of this node's. */
  #openedIn = 0
  /** Openings and closings, one after the other. */
  #turn: Promise<void> = Promise.resolve()
  #hasMetLeader = false
  #isClosing = false
  #isCopying = false
  /** Commits go through the group. A primary without others writes as a server on its own does. */
  #isShared = true
  /** Nodes that are being taken in. */
  #joining = 0
  /** Why the group has closed, until it is open again. */
  #failure: Error | undefined
  /** As of the last change of the members. */
  #agreement = FIRST_AGREEMENT
  #reporting: Promise<void> = Promise.resolve()
  #looking: NodeJS.Timeout | undefined

  constructor(options: NodeOptions, identity: Identity, engine: Engine) {
    this.#options = options
    this.#identity = identity
    this.#engine = engine
    this.#secret = Buffer.from(identity.secret, 'hex')
    const entrance = new Entrance(this.#secret)
    this.database = options.switchboard
    this.database.entrance = entrance
    const mesh = new Mesh({
      cluster: identity.cluster,
      secret: this.#secret,
      self: nodeId(identity.id),
      received: (message, from) => this.#received(message as NodeMessage | SessionsMessage | RangeMessage, from),
      lost: (node) => {
        this.#group.lost(node)
        this.#ranges?.lost(node)
      },
    })
    this.#mesh = mesh
    const { log, syncTimeoutMs, clusterTimeoutMs } = options
    const roster = new Roster(nodeId(identity.id), mesh)
    this.#roster = roster
    this.#promotions = new Promotions({ roster, mesh, log })
    this.#lines = new Lines({ roster, secret: this.#secret, log, syncTimeoutMs, clusterTimeoutMs })
    this.#sessions = new Sessions({ roster, mesh, database: () => this.#opened, syncTimeoutMs })
    this.#readers = new ReplicaReaders({ roster, syncTimeoutMs, replicaReadMs: options.replicaReadMs })
    const isReplica = (): boolean => this.isReplica
    this.#membership = new Membership({
      roster,
      mesh,
      entrance,
      identity,
      log,
      isReplica,
      syncTimeoutMs,
      clusterTimeoutMs,
    })
  }

  /** Resolves when clients can be answered. */
  async start(isNew: boolean, isCopy: boolean, snapshot?: Snapshot): Promise<void> {
    const { log } = this.#options
    await this.#enter(isNew && !isCopy, snapshot)
    if (this.#identity.isWitness === true) {
      this.database.absence = sqlError('57P03', 'this node is a witness: it votes, and has no data', {
        severity: 'FATAL',
        hint: 'Connect to another node of the cluster.',
      })
      return
    }
    // It may hold the last copy of the data, so it still opens.
    if (this.#isRemoved) log.warn(`${REMOVED}: it answers with what it had then`)
    if (this.#roster.isOnlyVoter) {
      await this.#promotions.ask(() => this.#isCopying)
      this.#leadAlone()
    }
    // A copy was read while the primary went on: it is whole when everything up to now is applied.
    const caughtUp = this.#group.readBarrier()
    await (isCopy ? caughtUp : Promise.race([caughtUp, sleep(CATCH_UP_MS)])).catch((error: unknown) => {
      if (isCopy) throw new ConfigError(`the primary did not answer this new replica: ${(error as Error).message}`)
      log.warn('no primary can be reached: answering with what this replica has')
    })
    const { replication } = this.#options
    if (replication !== undefined && replication !== this.wantedPolicy)
      log.warn(
        `the nodes of this cluster have agreed on ${this.wantedPolicy}: ALTER SYSTEM SET alopex.replication = '${replication}' changes it`,
      )
    await this.#reopen()
    this.#tellLost()
  }

  /** In place of `start`: the database is open, and stays so. */
  async adopt({ kv, database }: Running): Promise<void> {
    try {
      await this.#enter(true, undefined)
      this.#group.campaign()
      await this.#group.readBarrier()
    } catch (error) {
      clearInterval(this.#looking)
      await this.#mesh.close()
      throw error
    }
    this.#kv = kv
    kv.oldestElsewhere = this.#readers.oldest
    this.#opened = database
    this.#openedAs = 'primary'
    this.#openedIn = this.#group.term
    this.#isShared = false
    database.enterCluster(this)
  }

  async #enter(founds: boolean, snapshot: Snapshot | undefined): Promise<void> {
    const { folder, network, clusterPort } = this.#options
    const wanted = clusterPort ?? this.#identity.port
    try {
      const port = await this.#mesh.listen({ host: network?.listen, port: wanted })
      this.#identity = { ...this.#identity, port }
    } catch (error) {
      throw new ConfigError(`could not listen for other nodes on port ${wanted}: ${(error as Error).message}`)
    }
    if (snapshot !== undefined) await this.#beginBehind(snapshot)
    await this.#openGroup(founds)
    writeIdentity(folder, this.#identity)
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
  get #group(): Group {
    return this.#roster.group
  }
  get #ranges(): RangeGroups | undefined {
    return this.#roster.ranges
  }

  /** A witness's log, in place of the one that it has. */
  #beginBehind(snapshot: Snapshot): Promise<void> {
    const batch = this.#engine.createBatch()
    EntryStore.beginBehind(batch, snapshot, this.#engine)
    const machine = openMachine(this.#engine, 'range/1', () => {})
    return new Promise<void>((resolve, reject) => {
      machine.apply(logIndex(snapshot.index), [batch], (error) => (error === undefined ? resolve() : reject(error)))
    }).then(() => this.#engine.flush())
  }

  /** `founds`: the store becomes a group's first copy. */
  async #openGroup(founds = false): Promise<void> {
    const engine = this.#engine
    const machine = openMachine(engine, 'range/1', () => {})
    const { isDistributed } = this.#options
    let store = founds ? undefined : EntryStore.open(engine, machine.appliedIndex())
    if (store === undefined && !founds)
      throw new ConfigError(
        `${this.#options.folder} belongs to a node of a cluster and holds no data: empty it, and join again`,
      )
    if (store === undefined) {
      const batch = engine.createBatch()
      const { replication = FIRST_AGREEMENT.replication } = this.#options
      if (isDistributed && replication !== 'semi-sync')
        throw new ConfigError(`${replication} replication in a distributed cluster is not supported`)
      const contacts = new Map([
        [this.#self, contactBytes(this.#contact)],
        [CLUSTER, agreementBytes({ ...FIRST_AGREEMENT, replication, ...(isDistributed && { isDistributed }) })],
      ])
      EntryStore.forget(batch, engine)
      if (isDistributed) (await loadRangeGroups()).foundRanges(batch, engine, this.#self)
      EntryStore.found(batch, { ...NO_MEMBERS, voters: new Set([this.#self]) }, contacts)
      await new Promise<void>((resolve, reject) => {
        machine.apply(logIndex(1), [batch], (error) => (error === undefined ? resolve() : reject(error)))
      })
      await engine.write(engine.createBatch(), 'synced')
      store = EntryStore.open(engine, machine.appliedIndex())!
    }
    const ranges = readAgreement(store.contacts.get(CLUSTER)).isDistributed && (await loadRangeGroups())
    if (isDistributed && ranges === undefined)
      throw new ConfigError(
        `${this.#options.folder} belongs to a primary and its replicas: making a distributed cluster of them is not supported`,
      )
    this.#failure = undefined
    this.#roster.group = new Group(
      {
        id: this.#self,
        engine,
        clock: systemClock,
        machine,
        version: () => this.#roster.version,
        timing: this.#options.timing,
        send: (message) => this.#send(message),
        roleChanged: (role, leader) => this.#roleChanged(role === 'leader', leader),
        copyNeeded: (from, snapshot) =>
          this.#identity.isWitness === true
            ? this.#beginAnew(snapshot)
            : this.#group.isAhead
              ? this.#setAside(from)
              : this.#copyAnew(from),
        replaced: (from) => this.#setAside(from),
        readMs: () => this.#options.clusterTimeoutMs(),
        aloneMs: () => this.#options.aloneTimeoutMs(),
        mayStand: () => !this.#roster.isAlone || this.#promotions.unheard.length === 0,
        isWitness: this.#identity.isWitness,
        membersChanged: () => {
          if (this.#isRemoved) this.#retire()
          // A node that was removed is still to be told so.
          setTimeout(() => this.#isClosing || this.#connect(), FAREWELL_MS).unref()
          this.#await()
          // The old primary has left it to this node. From nobody it has only read of it, in its own log.
          if (this.#roster.isAlone && this.#promotions.isConfirmed) this.#group.campaign()
        },
        failed: (error) => this.#failed(error),
        mayApply: (batches) => this.#readersGone(batches),
        applied: () => this.#ranges?.systemApplied(),
        hasArrivals,
      },
      store,
    )
    this.#roster.ranges = ranges && new ranges.RangeGroups(this.#rangeOptions)
    this.#connect()
    this.#await()
  }

  get #rangeOptions(): ConstructorParameters<typeof RangeGroups>[0] {
    return {
      id: this.#self,
      engine: this.#engine,
      clock: systemClock,
      system: this.#group,
      timing: this.#options.timing,
      send: (to, message) => this.#mesh.send(to, message),
      awaited: (members) => awaitedBy(this.#roster.agreement, members, this.#self),
      lostLead: () => {
        this.#openedIn = 0
        void this.#reopen()
      },
      copyNeeded: () => this.#group.leader !== this.#self && this.#copyAnew(),
      failed: (error) => this.#failure === undefined && this.#failed(error),
    }
  }

  #closeGroups(): void {
    this.#group.close()
    this.#ranges?.close()
  }

  #await(): void {
    const { agreement, holders } = this.#roster
    this.#agreement = agreement
    if (agreement.apart !== undefined) this.#options.part(agreement.apart)
    this.#promotions.current = agreement.promotion
    const { members } = this.#group
    this.#group.awaits(
      awaitedBy(agreement, holders, this.#self),
      this.#identity.isWitness !== true && runsAhead(agreement, members),
    )
    this.#ranges?.systemChanged()
  }

  get #contact(): Contact {
    const { name, address, network } = this.#options
    const contact = { name: this.#identity.name || name, address, port: this.#identity.port, version: VERSION }
    return { ...contact, ...(network && { host: network.host }), ...this.#purpose }
  }
  /** A folder remembers what its node was made for. */
  get #purpose(): Pick<Contact, 'isForReads' | 'isWitness'> {
    const { isForReads, isWitness } = this.#identity
    return { ...(isForReads && { isForReads }), ...(isWitness && { isWitness }) }
  }
  #connect(): void {
    this.#mesh.setPeers(new Map([...this.#roster.contacts()].map(([node, { host, port }]) => [node, { host, port }])))
  }

  // ── The database over it ───────────────────────────────────────────────────────────────────────────────────────

  #roleChanged(leads: boolean, leader: NodeId | undefined): void {
    const { log } = this.#options
    if (this.#identity.isWitness === true) {
      this.#handOver()
      return
    }
    this.#hasMetLeader ||= leader !== undefined
    this.#ranges?.systemChanged()
    if (leads) this.#readers.begin()
    if (leads) this.#membership.begin()
    if (leads) log.info(`this node is the primary (term ${this.#group.term})`)
    else if (leader !== undefined) log.info(`the primary is ${this.#roster.nameOf(leader)}`)
    else log.warn('there is no primary: an election is under way')
    if (this.#openedAs !== undefined && !this.#isOpen) void this.#reopen()
  }

  /**
   * A witness is elected where it alone has what others lack of the log: it leads until one that has rows has that too. What
   * clients have seen since the last primary is nothing.
   */
  #handOver(): void {
    if (this.#identity.isWitness !== true || this.#group.logRole.kind !== 'leader') return
    const progress = this.#group.progress()
    const matchOf = (node: NodeId): number => progress.get(node)?.match ?? 0
    const [next] = [...this.#roster.holders.voters]
      .filter((node) => progress.get(node)?.isActive === true)
      .sort((a, b) => matchOf(b) - matchOf(a))
    if (next !== undefined) this.#group.transfer(next)
  }

  /** The open database is what this node now has to be. */
  get #isOpen(): boolean {
    const leads = this.#group.logRole.kind === 'leader'
    return this.#openedAs === (leads ? 'primary' : 'replica') && (!leads || this.#openedIn === this.#group.term)
  }

  #reopen(): Promise<void> {
    this.#turn = this.#turn.then(async () => {
      if (this.#isClosing || this.#isCopying || this.#isOpen || this.database.absence !== undefined) return
      await this.#closeDatabase()
      const role = this.#group.logRole.kind === 'leader' ? 'primary' : 'replica'
      this.#openedIn = this.#group.term
      this.#isShared = role === 'replica' || this.#hasOthers
      this.#kv = await openKv(this.#engine, { clock: systemClock, openLog: this.#openLog, memoryLeft })
      this.#kv.oldestElsewhere = role === 'primary' ? this.#oldestElsewhere : () => 0
      this.#openedAs = role
      this.#opened = await this.#options.openDatabase(this.#kv, this)
      this.database.current = this.#opened
      // Its role may have changed again meanwhile.
      if (!this.#isOpen) void this.#reopen()
    })
    this.#turn = this.#turn.catch((error: unknown) => {
      // It may have stopped to lead meanwhile: the next change of roles tries again.
      this.#openedAs = undefined
      this.#options.log.error({ err: error }, 'could not open the database in its new role')
      setTimeout(() => void this.#reopen(), LOOK_MS).unref()
    })
    return this.#turn
  }

  /** Replicas of a distributed cluster have no readers. */
  get #oldestElsewhere(): () => number {
    return this.#ranges === undefined ? this.#readers.oldest : () => Number.POSITIVE_INFINITY
  }

  /** Other nodes are members, or may be about to become so. A distributed cluster keeps its groups also without them. */
  get #hasOthers(): boolean {
    const group = this.#group
    return this.#ranges !== undefined || this.#joining > 0 || group.progress().size > 1 || group.isChangingMembers
  }
  get #openLog(): OpenLog {
    return this.#isShared ? (this.#ranges ?? this.#group).openLog : openLocalLog(this.#engine)
  }

  /** Before the first replica joins, and after the last has left. */
  #fitLog(): Promise<void> {
    const fitted = this.#turn.then(async () => {
      if (this.#openedAs !== 'primary' || this.#isShared === this.#hasOthers) return
      this.#identity = { ...this.#identity, isAlone: this.#isShared }
      if (!this.#isShared) writeIdentity(this.#options.folder, this.#identity)
      this.#isShared = !this.#isShared
      await this.#kv?.changeLog(this.#openLog)
      if (this.#isShared) return
      // Opened on its own, the store is all there is: nothing is applied from the group's log again.
      await this.#engine.write(this.#engine.createBatch(), 'synced')
      writeIdentity(this.#options.folder, this.#identity)
    })
    this.#turn = fitted.catch((error: unknown) => this.#options.log.error({ err: error }, 'could not change the log'))
    return fitted
  }

  get #isRemoved(): boolean {
    return this.#identity.isWitness !== true && !this.#group.progress().has(this.#self)
  }

  /** What it has will never be brought up to date. */
  #retire(): void {
    this.#options.log.warn(`${REMOVED}: it answers nobody, and can be stopped`)
    this.database.absence = sqlError('57P03', REMOVED, { severity: 'FATAL' })
    this.#closeGroups()
    this.#turn = this.#turn.then(() => sleep(FAREWELL_MS)).then(() => this.#closeDatabase())
  }

  /** The others go on without this node, which answers queries with what it has. Where it only lacked room, it comes back. */
  #failed(error: Error): void {
    const { log } = this.#options
    const passing = error instanceof EngineError ? PASSING[error.reason] : undefined
    this.#failure = error
    if (this.#ranges !== undefined) this.#closeGroups()
    void this.#reopen()
    if (passing === undefined) log.fatal(`this node takes no part any more: ${error.message}`)
    else {
      log.error(`this node takes no part in its cluster for now: ${passing}`)
      this.#comeBackSoon()
    }
  }

  #comeBackSoon(): void {
    const tryIt = async (): Promise<void> => {
      if (this.#isClosing || this.#failure === undefined) return
      const { bavail, bsize } = await statfs(this.#options.folder)
      if (bavail * bsize < ROOM_BYTES) return this.#comeBackSoon()
      await this.#engine.write(this.#engine.createBatch(), 'synced')
      await this.#closeDatabase()
      await this.#openGroup()
      this.#options.log.warn('this node takes part in its cluster again')
      void this.#reopen()
    }
    setTimeout(() => {
      // The store has logged why it still refuses.
      this.#turn = this.#turn.then(tryIt).catch(() => this.#comeBackSoon())
    }, LOOK_MS).unref()
  }

  async #closeDatabase(): Promise<void> {
    this.database.current = undefined
    this.#openedAs = undefined
    await this.#opened?.close(0)
    await this.#kv?.close()
    this.#opened = this.#kv = undefined
  }

  /** Waits for readers that would miss what a batch takes away, then ends them. */
  #readersGone(batches: readonly Batch[]): Promise<void> | undefined {
    if (this.#openedAs !== 'replica') return undefined
    return untilUnread(batches, {
      before: (at) => this.#kv?.readersBefore(at) ?? [],
      end: (pid) => this.#opened?.endReader(pid),
    })
  }

  #send(message: GroupMessage): void {
    if (message.kind === 'snapshot') this.#ranges?.keepFor(message.to)
    const tells = message.kind === 'heartbeat-answer' && this.#identity.isWitness !== true
    // A database that is still being opened may come to read at any snapshot.
    const kv = tells && this.isReplica ? this.#kv : undefined
    const oldest = kv?.watermark() ?? 0
    const readers = tells && { oldest, isRead: kv === undefined || oldest < kv.now() }
    const standing = message.kind === 'heartbeat' && {
      standing: { sentAt: Date.now(), awaitedUntil: this.#membership.awaitedUntil(message.to) },
      reports: this.#roster.reports,
    }
    const cards = (message.kind === 'heartbeat' || message.kind === 'heartbeat-answer') && this.#cardsFor(message.to)
    this.#mesh.send(message.to, { ...message, ...readers, ...standing, ...cards, promotion: this.#promotions.current })
  }

  /** Once a look for each. */
  #cardsFor(node: NodeId): Pick<NodeMessage, 'cards'> {
    if (this.#hasCards.has(node)) return {}
    this.#hasCards.add(node)
    const cards = [...this.#roster.cards.set(this.#self, this.#card)]
    return { cards: cards.filter(([whose]) => whose === this.#self || this.#group.leader === this.#self) }
  }
  readonly #hasCards = new Set<NodeId>()
  get #card(): Card {
    return { endpoint: this.#options.endpoint(), addedAt: this.#identity.addedAt }
  }

  // ── Promotions by force ────────────────────────────────────────────────────────────────────────────────────────

  #received(message: NodeMessage | SessionsMessage | RangeMessage, from: NodeId): void {
    if ('range' in message) {
      this.#ranges?.receive(message, from)
      return
    }
    if (isAboutSessions(message)) {
      this.#sessions.receive(message, from)
      return
    }
    const { promotion = 0 } = message
    if (promotion > this.#promotions.current) {
      if (this.#identity.isWitness === true) this.#forget(promotion)
      else this.#setAside(from)
      return
    }
    for (const [node, card] of message.cards ?? []) this.#roster.cards.set(node, card)
    const forGroup = this.#promotions.receive(message, from)
    if (forGroup?.kind === 'heartbeat' && from === this.#group.leader) this.#roster.reports = message.reports ?? []
    if (forGroup?.kind === 'heartbeat-answer') this.#readers.heard(from, message.oldest, message.isRead === true)
    if (forGroup !== undefined) this.#group.receive(forGroup)
  }

  #leadAlone(): void {
    if (!this.#isCopying) this.#promotions.leadAlone()
  }

  async promote(isForced: boolean): Promise<string> {
    const { promotion, loss } = await this.#promotions.force(isForced)
    const agreed = agreementBytes({ ...this.#roster.agreement, inStep: [], promotion })
    this.#turn = this.#turn
      .then(async () => {
        // The session that asks ends with its database, and is to be told before.
        await sleep(FAREWELL_MS)
        await this.#closeDatabase()
        await this.#group.promote(agreed)
        await this.#openGroup()
        this.#group.campaign()
        await this.#group.readBarrier()
      })
      .catch((error: unknown) => {
        this.#options.log.fatal({ err: error }, 'this node could not be made the primary: start it again')
        process.exit(1)
      })
    void this.#reopen()
    return loss
  }

  // ── Copies, in place of what this node has ─────────────────────────────────────────────────────────────────────

  /** Another node has become the primary, by force or with async. This one may have answered what the others have never heard of. */
  #setAside(from: NodeId): void {
    const name = `${ASIDE}${new Date().toISOString().replaceAll(/[:.]/g, '-')}`
    const { folder } = this.#options
    this.#copyAnew(from, `its old store is in ${folder}/${name}, to look up what was lost: alopex-server --data`, name)
  }

  /** This node lacks what the others do not keep any more, or has another history. */
  #copyAnew(from = this.#group.leader, why = 'it lacks too much of the log', asideIn?: string): void {
    if (this.#isCopying || this.#isClosing) return
    const primary = from === undefined ? undefined : this.#roster.contacts().get(from)
    // A witness that leads has nothing to copy: another node has to come back, or a person to decide.
    if (primary === undefined || primary.isWitness === true) return
    this.#isCopying = true
    const { folder, log, openEngine } = this.#options
    log.warn(`this node takes a new copy from ${primary.name}: ${why}`)
    // Commits that are under way are not to be answered any more.
    this.#closeGroups()
    this.#turn = this.#turn
      .then(async () => {
        await this.#closeDatabase()
        this.#closeGroups()
        await this.#engine.close()
        await this.#copyFrom(primary, folder, asideIn)
        this.#engine = openEngine()
        await this.#openGroup()
        await this.#group.readBarrier()
        this.#isCopying = false
      })
      .catch((error: unknown) => {
        log.fatal({ err: error }, 'could not copy the primary: start this node again')
        process.exit(1)
      })
    void this.#reopen().then(() => this.#tellLost())
  }

  /** In the background: this node follows again. */
  #tellLost(): void {
    const { folder, log, openEngine } = this.#options
    this.#reporting = this.#reporting
      .then(async () => {
        for (const name of unreported(folder)) {
          const path = join(folder, name)
          const engine = openEngine(path)
          const own = EntryStore.open(this.#engine, this.#group.applied)!
          const count = await reportLost(this.#contact.name, path, engine, this.#engine, own).finally(() =>
            engine.close(),
          )
          if (count === 0) log.info('nothing is lost that this node had answered as the primary')
          else log.warn(`${count} changes that this node had made as the primary are lost: alopex-cli replication lost`)
        }
      })
      .catch((error: unknown) => log.error({ err: error }, 'could not find out what was lost'))
  }

  /** It may be opening its database in a new role, or be replaced meanwhile. */
  async #copyFrom(first: Contact, folder: string, asideIn: string | undefined): Promise<void> {
    for (let tries = 1, primary = first; ; tries++) {
      try {
        await copyAnew(addressOf(primary.address), folder, this.#secret, primary.host !== undefined, asideIn)
        return
      } catch (error) {
        if (!(error instanceof ConfigError) || tries === COPY_TRIES) throw error
        await sleep(LOOK_MS)
        primary = (await this.#findPrimary()) ?? primary
      }
    }
  }

  /** Without the group, which is closed. */
  async #findPrimary(): Promise<Contact | undefined> {
    const others = [...this.#roster.contacts()].filter(([node]) => node !== this.#self).map(([, contact]) => contact)
    const answers = others.map(({ address, host }) => isPrimary(addressOf(address), this.#secret, host !== undefined))
    return others[(await Promise.all(answers)).indexOf(true)]
  }

  /** Another node was made the primary by force: what this witness has belongs to a history that has ended. */
  #forget(promotion: number): void {
    const contacts = new Map([
      ...this.#group.contacts,
      [CLUSTER, agreementBytes({ ...this.#roster.agreement, promotion })],
    ])
    this.#beginAnew({ index: 0, term: 0, members: this.#group.members, data: contactsBytes(contacts) })
  }

  /** A witness that lacks what the others do not keep any more, or has another history. */
  #beginAnew(snapshot: Snapshot): void {
    if (this.#isCopying || this.#isClosing) return
    this.#isCopying = true
    this.#closeGroups()
    this.#turn = this.#turn
      .then(() => this.#beginBehind(snapshot))
      .then(() => this.#openGroup())
      .then(() => {
        this.#isCopying = false
      })
      .catch((error: unknown) => {
        this.#options.log.fatal({ err: error }, 'this witness could not follow: start it again')
        process.exit(1)
      })
  }

  #look(): void {
    const known = this.#roster.contacts().get(this.#self)
    // It listens elsewhere than before.
    if (known !== undefined && !isDeepStrictEqual(known, this.#contact)) this.#membership.announce(this.#contact)
    this.#hasCards.clear()
    this.#roster.look(LOOK_MS)
    this.#lines.endDead()
    this.#leadAlone()
    // Nodes that are started together need not wait for a leader's silence. Where there is one, the others say no.
    if (this.#ranges !== undefined && !this.#hasMetLeader && this.#group.role !== 'leader') this.#group.campaign()
    if (this.#group.logRole.kind !== 'leader') return
    if (this.#identity.isWitness === true) this.#handOver()
    else this.#membership.look()
    this.#readers.look()
    this.#sessions.endOrphans()
    if (this.#isShared && !this.#hasOthers) void this.#fitLog()
  }

  // ── What sessions ask ──────────────────────────────────────────────────────────────────────────────────────────

  get id(): string {
    return this.#identity.cluster
  }
  get term(): number {
    return this.#group.term
  }

  get isReplica(): boolean {
    return this.#openedAs !== 'primary'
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
  checkCommit(): void {
    const { needsAll, apart } = this.#agreement
    if (apart !== undefined) throw changingShape()
    const roster = this.#roster
    const gone = needsAll && replicasOf(roster.holders, this.#self).find((node) => !roster.isThere(node))
    if (gone)
      throw sqlError('57P03', `nothing is written while the node "${roster.nameOf(gone)}" is out of reach`, {
        hint: "Remove it, or let a majority do: SELECT alopex_set_consistency('cp', 'majority').",
      })
  }
  nodes(): readonly ClusterNode[] {
    return this.#roster.nodes()
  }
  get distribution(): Distribution | undefined {
    const ranges = this.#ranges
    return (
      ranges && {
        isFull: ranges.isFull,
        nodesOf: (range) => {
          const { leader, members = NO_MEMBERS } = ranges.groupOf(range) ?? {}
          const nameOf = (node: NodeId): string => this.#roster.nameOf(node)
          return { leader: leader && nameOf(leader), members: everyone(members).map(nameOf) }
        },
      }
    )
  }
  get hasOlderNodes(): boolean {
    return this.#roster.version < OBJECTS_VERSION
  }

  get firstPid(): number {
    return firstPidOf(this.#self)
  }
  sessionsElsewhere(): Promise<readonly Activity[]> {
    return this.#sessions.elsewhere()
  }
  signalElsewhere(signal: Signal): void {
    this.#sessions.signal(signal)
  }
  lost(): Iterable<LostChange> {
    return lostChanges(this.#options.folder)
  }
  async join(newcomer: string): Promise<string> {
    if (this.#ranges === undefined && this.#kv?.cuts.isCut === true) throw cutStore()
    this.#joining++
    try {
      await this.#fitLog()
      return await this.#membership.join(newcomer)
    } finally {
      this.#joining--
    }
  }
  invite(): string {
    return this.#membership.invite()
  }
  async remove(name: string): Promise<void> {
    await this.#membership.remove(name)
    await this.#fitLog()
  }
  switchover(name: string | undefined): Promise<void> {
    return this.#membership.switchover(name)
  }
  callPrimary(caller: Caller): Promise<Line> {
    const failure = this.#failure
    if (failure instanceof EngineError)
      return Promise.reject(toSqlError(new KvError({ kind: 'engine', reason: failure.reason }, failure.message)))
    return this.#lines.toPrimary(caller)
  }
  callReplica(caller: Caller): Promise<Line | undefined> {
    return this.#lines.toReplica(caller)
  }
  async catchUp(): Promise<void> {
    const asked = performance.now()
    await this.#group.readBarrier()
    this.caughtUpAt = Math.max(this.caughtUpAt, asked)
  }
  caughtUpAt = Number.NEGATIVE_INFINITY
  toldAt = Number.NEGATIVE_INFINITY
  get applied(): number {
    return this.#group.applied
  }
  get isForReads(): boolean {
    return this.#contact.isForReads === true
  }

  readonly confirm = (): Promise<void> | undefined =>
    this.#group.surelyLeads && this.#isOpen ? undefined : this.#confirmed()

  async #confirmed(): Promise<void> {
    const asked = this.#isOpen ? this.#group.readBarrier() : Promise.reject(new Error('this node does not lead'))
    const isAnswered = await asked.then(
      () => true,
      () => false,
    )
    // Or another database is being opened in place of the one that asks.
    if (!isAnswered || !this.#isOpen || this.isReplica)
      throw sqlError('57P01', 'terminating connection because this node is not the primary any more', {
        severity: 'FATAL',
      })
  }

  // ── What the helm asks (shapes/helm.ts) ────────────────────────────────────────────────────────────────────────

  get identity(): Identity {
    return this.#identity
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
  members(): readonly Member[] {
    return [...this.#roster.contacts()].map(([id, contact]) => ({ ...contact, id }))
  }
  /** By name. */
  cards(): ReadonlyMap<string, Card> {
    return new Map(
      [...this.#roster.cards.set(this.#self, this.#card)].map(([node, card]) => [this.#roster.nameOf(node), card]),
    )
  }
  inviteNewcomer(): string {
    return this.#membership.invite(true)
  }
  /** What is applied is on disk without the log. */
  async flush(): Promise<void> {
    await this.#engine.write(this.#engine.createBatch(), 'synced')
  }

  async close(graceMs: number): Promise<void> {
    this.#isClosing = true
    this.#ranges?.stopWaiting()
    clearInterval(this.#looking)
    await this.#turn
    await this.#reporting
    await this.database.close(graceMs)
    await this.#closeDatabase()
    this.#closeGroups()
    await this.#mesh.close()
    await this.#engine.close()
  }
}
