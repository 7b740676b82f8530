/**
 * Changes the shape of this node (./steering.ts), together with the others. No node writes while they do.
 *
 *     ap   primary: tables sync ─▶ no commits ─▶ all have all ─▶ agreed in the log ─▶ each leaves the group, and is a peer
 *     cp   first peer: all stop commits ─▶ it gets all rows ─▶ noted in its folder ─▶ it begins a group ─▶ the others copy it
 *
 * Before the agreement, or the note, a failure leaves things as they were. After it, every node comes to the new shape by itself,
 * also after a crash: peers keep asking each other what shape they have.
 */

import { randomBytes, randomUUID } from 'node:crypto'
import { setTimeout as sleep } from 'node:timers/promises'
import { isDeepStrictEqual } from 'node:util'
import { alone, changingShape, type SteeringRequest } from '../../../sql/session/nodes/cluster.ts'
import { SqlError, sqlError } from '../../../sql/types/error.ts'
import { addressOf, type Contact } from '../members/contact.ts'
import { Entrance } from '../members/entrance.ts'
import {
  type Apart,
  type Identity,
  type Member,
  REMOVED,
  type Runs,
  readIdentity,
  writeIdentity,
} from '../members/identity.ts'
import { checkFree, reservePort } from '../members/port.ts'
import { type Card, SILENCE_MS } from '../members/roster.ts'
import { credentialsOf, Node } from '../node.ts'
import { newcomerOf } from '../open-node.ts'
import type { NodeOptions } from '../options.ts'
import { whileClaimed } from '../store/claim.ts'
import { connectAsMember, copyAnew, isUnfinished, joinCluster, PIECE_MS } from '../store/copy.ts'
import { giveStore, type Piece, type StoreFile } from '../store/pieces.ts'
import { answersAtAll, askOnce, outOfReach, refuseOlder, whileAllAnswer } from './calls.ts'
import { type LastValues, OwnDatabase, RESTING } from './databases.ts'
import { type Division, divide, type Invitation, type Parent } from './divide.ts'
import { Intake, type Progress } from './intake.ts'
import { Peers, peerIdOf } from './peers.ts'
import type { Told } from './runs.ts'
import { type Shape, shapeOf } from './shape.ts'
import type { Steering } from './steering.ts'

/** Who has asked for a change is answered before the sessions end. */
const FAREWELL_MS = 200
const GRACE_MS = 1000
/** A conflict, a lock, or a lack of room or connections. */
const PASSING_CODES = /^(?:40|53|55P03)/
const SETTLE_MS = 60_000
/** At a stop, a first join has so long for its welcome. */
const WELCOME_MS = 5000

export interface State extends Card {
  readonly cluster: string | undefined
  readonly reunited?: Identity['reunited']
  /** Of a peer. */
  readonly epoch?: string
  readonly removed?: readonly number[]
  readonly isFrozen?: boolean
  /** null while it opens. Earlier releases tell none. */
  readonly runs?: Told | null
}
export interface Switched {
  readonly consistency: 'cp' | 'ap'
  readonly previous: 'cp' | 'ap'
  /** Tables that do not sync, as database.schema.table. */
  readonly read_only?: readonly string[]
  /** Subscriptions that do not run meanwhile, as database.name. */
  readonly resting?: readonly string[]
  /** How many there will be. */
  readonly nodes: number
}

export type Request =
  | SteeringRequest
  | { readonly kind: 'state'; readonly from?: { readonly id: number; readonly runs: Told } }
  | { readonly kind: 'invite' | 'catch up' | 'freeze' | 'distribute' }
  | { readonly kind: 'part'; readonly apart: Apart }
  | { readonly kind: 'settled'; readonly switched: Switched }

export interface Answers {
  divide: Division
  consistency: Switched
  remove: null
  state: State
  invite: Invitation
  'catch up': null
  freeze: Readonly<Record<number, LastValues>>
  part: null
  settled: boolean
  distribute: null
}

export class Helm {
  readonly #steering: Steering
  #peers: Peers | undefined
  /** While it is a peer. */
  #identity: Identity | undefined
  #intake: Intake | undefined
  #isBusy = false
  readonly #closing = new AbortController()
  #isShapeless = false
  #onlyReads = false
  #divisions = 0
  /** Closing one shape and opening the next. */
  #changing: Promise<unknown> = Promise.resolve()
  /** Counts requests to freeze: what the first peer said before one of them is out of date. */
  #freezes = 0

  constructor(steering: Steering) {
    this.#steering = steering
  }

  get isClosed(): boolean {
    return this.#closing.signal.aborted
  }
  /** One shape is closed, and the next not open. */
  get isShapeless(): boolean {
    return this.#isShapeless
  }
  get isDividing(): boolean {
    return this.#divisions > 0
  }
  get #options(): NodeOptions {
    return this.#steering.options.nodeOptions()
  }
  get #node(): Node | undefined {
    return this.#steering.shape.node
  }

  async answer(request: Request): Promise<unknown> {
    switch (request.kind) {
      case 'state':
        if (request.from !== undefined) this.#peers?.askedBy(request.from.id, request.from.runs)
        return this.#state()
      case 'divide':
        if (this.#peers !== undefined) throw onlyAsOne()
        return this.#byLeader(request, () =>
          divide(request.endpoint, request.token, this.#steering.options.isCareless, () => this.#asParent()),
        )
      case 'invite':
        return this.#byLeader(request, () => this.#invite())
      case 'consistency':
        if (this.#onlyReads) throw sqlError('55000', "this is a copy of a node's folder, and is only read")
        // The others would answer for a cluster that it is no part of.
        if (this.#identity?.apart?.removed.includes(this.#identity.id)) throw sqlError('55000', REMOVED)
        return this.#byLeader(request, () => this.#alone(() => this.#switchTo(request)))
      case 'distribute':
        if (this.#peers !== undefined) throw noPeersOfRanges('Set it to "cp" first.')
        return this.#byLeader(request, () =>
          this.#alone(async () => (await this.#steering.shape.found()).distribute().then(() => null)),
        )
      case 'settled':
        return this.#isSettled(Object(request.switched) as Switched)
      case 'remove':
        return this.#remove(request.name)
      case 'catch up':
        if (this.#node === undefined) throw changingShape()
        await this.#node.catchUp()
        await this.#node.flush()
        return null
      case 'part':
        this.part(request.apart)
        return null
      case 'freeze':
        // A peer that is still opening could tell of some databases only.
        await this.#changing
        if (this.#peers === undefined) throw changingShape()
        this.#freezes++
        this.#note({ isFrozen: true })
        return this.#refusePrepared()
          .then(() => this.#peers!.drain())
          .catch((error: unknown) => Promise.reject(asSqlError(error)))
      default:
        throw sqlError('22023', 'this node knows no such request')
    }
  }

  #state(): State {
    const identity = this.#identity ?? this.#node?.identity
    const own = { cluster: identity?.cluster, endpoint: this.#steering.endpoint, addedAt: identity?.addedAt }
    const apart = this.#identity?.apart
    return apart === undefined
      ? { ...own, reunited: identity?.reunited }
      : {
          ...own,
          epoch: apart.epoch,
          removed: apart.removed,
          isFrozen: this.#steering.writes === 'none',
          runs: this.#peers?.told ?? null,
        }
  }

  /** The primary, or the first peer. */
  #byLeader<R extends Request>(request: R, here: () => Promise<Answers[R['kind']]>): Promise<Answers[R['kind']]> {
    const [node, first] = [this.#node, this.#peers?.members[0]]
    if (first !== undefined)
      return first.id === this.#identity!.id ? here() : askOnce(first, this.#identity!.secret, request)
    if (node?.isReplica !== true) return here()
    const primary = node.members().find(({ id }) => id === node.leader && id !== node.identity.id)
    if (primary === undefined) throw sqlError('57P03', 'there is no primary at the moment')
    refuseOlder([primary])
    return askOnce(primary, node.identity.secret, request)
  }

  async #alone<T>(work: () => Promise<T>): Promise<T> {
    if (this.#isBusy) throw underWay()
    this.#isBusy = true
    try {
      await this.#changing
      return await work()
    } finally {
      this.#isBusy = false
    }
  }

  /** `open` gives the next shape. Where that fails the folder says what the node is, and a start goes on from there. */
  #change(open: () => Promise<Shape>, then?: () => Promise<void>): Promise<void> {
    const steering = this.#steering
    const { switchboard, log } = steering.options
    steering.writes = 'none'
    const changed = this.#changing.then(async () => {
      await sleep(FAREWELL_MS)
      if (this.isClosed) return
      await this.#peers?.close()
      this.#peers = undefined
      switchboard.current = undefined
      // A program that is a guest here would take the folder as soon as the store is closed.
      await whileClaimed(this.#options.folder, async () => {
        await steering.shape.close(GRACE_MS)
        this.#isShapeless = true
        steering.shape = await open()
        this.#isShapeless = false
      })
      if (steering.shape.tls !== undefined) steering.onTls()
      await then?.()
    })
    this.#changing = changed.catch((error: unknown) => {
      if (this.isClosed && this.#isShapeless)
        return log.warn(
          { err: error },
          'this node stops while it changes its part in the cluster: a start goes on with that',
        )
      log.fatal({ err: error }, 'this node could not change its part in the cluster: start it again')
      process.exit(1)
    })
    return changed
  }

  #asMember(node: Node): Shape {
    this.#identity = this.#steering.peers = undefined
    this.#steering.writes = 'all'
    return shapeOf(node)
  }

  /** Until all nodes have the shape, as this one sees them. Throws 57014. */
  async settled(switched: Switched): Promise<void> {
    const { consistency, previous } = switched
    for (const end = performance.now() + SETTLE_MS; consistency !== previous && !(await this.#isSettled(switched));) {
      if (performance.now() > end)
        throw sqlError('57014', `the consistency becomes "${consistency}", but not all nodes have come so far`)
      await sleep(50)
    }
  }

  async #isSettled({ consistency, nodes }: Switched): Promise<boolean> {
    if (this.#steering.writes === 'none') return false
    if (consistency === 'ap') return this.#peers?.others.every((peer) => this.#peers!.isApart(peer)) === true
    const node = this.#node
    if (node?.nodes().filter(({ state }) => state === 'leading' || state === 'streaming').length !== nodes) return false
    if (node.agreement.returning?.length || (node.agreement.needsAll === true && !node.isInStep)) return false
    // One follows the log before it lets clients in.
    const asked = node.members().map((each) => askOnce(each, node.identity.secret, { kind: 'state' }))
    return (await Promise.allSettled(asked)).every(({ status }) => status === 'fulfilled')
  }

  // ── Division ───────────────────────────────────────────────────────────────────────────────────────────────────

  async #invite(): Promise<Invitation> {
    if (this.#peers !== undefined) throw onlyAsOne()
    const node = await this.#steering.shape.found()
    return { primary: this.#options.address, token: node.inviteNewcomer() }
  }

  async #asParent(): Promise<Parent> {
    const node = await this.#steering.shape.found()
    const { address, network } = this.#options
    const secret = Buffer.from(node.identity.secret, 'hex')
    return {
      sharing: async (work) => {
        this.#divisions++
        const result = await node.sharing(work).finally(() => this.#divisions--)
        if (node.agreement.needsAll === true) await this.#untilInStep(node)
        return result
      },
      async give(taker) {
        try {
          const client = await connectAsMember(addressOf(address), secret, network !== undefined, PIECE_MS)
          return await giveStore(client, taker).finally(() => client.end())
        } catch (error) {
          const known = asSqlError(error)
          throw known instanceof SqlError
            ? known
            : sqlError('57P03', `the store could not be read: ${(error as Error).message}`)
        }
      },
      invite: async () => {
        // Another history may have begun, of which that store is no part.
        if (this.#node !== node) throw changingShape()
        return this.#invite()
      },
    }
  }

  /** Throws 55000. */
  checkEmpty(): void {
    if (this.#identity !== undefined || !this.#steering.shape.isEmpty())
      throw sqlError('55000', 'this server has data, or is part of a cluster: only an empty one becomes a replica')
  }

  /** What has arrived for a server that is not empty any more is thrown away. */
  async #openIntake(): Promise<Intake> {
    try {
      this.checkEmpty()
    } catch (error) {
      if (!this.#isBusy) await this.#intake?.discard()
      throw error
    }
    return (this.#intake ??= new Intake(this.#options.folder))
  }

  async beginTransfer(files: readonly StoreFile[]): Promise<Progress> {
    const intake = await this.#openIntake()
    if (this.#isBusy) throw underWay()
    return intake.begin(files)
  }

  async takeBlock(transfer: string, piece: Piece): Promise<Progress> {
    return (await this.#openIntake()).take(transfer, piece)
  }

  async ingest(invitation: Invitation): Promise<Division> {
    const intake = await this.#openIntake()
    return this.#alone(async () => {
      await (invitation.transfer === undefined ? intake.discard() : intake.finish(invitation.transfer))
      // A commit may have been under way.
      const division = await this.#join(invitation, () => this.checkEmpty()).finally(() => intake.discard())
      // So that the list of nodes has their endpoints: those come with the primary's heartbeats.
      for (const end = performance.now() + SILENCE_MS; this.#steering.cards().size < 2 && performance.now() < end;)
        await sleep(50)
      return division
    })
  }

  /** In place of the store that it has. Where it is not let in, it is what it was. */
  async #join({ primary, token, transfer }: Invitation, check: () => void): Promise<Division> {
    const options = { ...this.#options, primary: addressOf(primary), isForReads: false, isWitness: false }
    const { folder, network, switchboard } = options
    const known = this.#identity
    // A peer that misses its welcome is let in again. A newcomer may leave a member behind that nobody is.
    const signal = known === undefined ? delayed(this.#closing.signal, WELCOME_MS) : this.#closing.signal
    // Nobody has chosen its name, and machines that were made from one image have the same.
    const name = known?.name ?? (this.#steering.options.isNamed ? options.name : randomBytes(4).toString('hex'))
    let refusal: Error | undefined
    let blocks = 0
    // A server that runs does not end over a primary that is silent. Only its caller gives up, and is told what goes on.
    let silentSince: number | undefined
    let giveUp: (error: SqlError) => void
    const givenUp = new Promise<never>((_, reject) => (giveUp = reject))
    const waitsOn = (): boolean => {
      silentSince ??= performance.now()
      if (performance.now() - silentSince > PIECE_MS)
        giveUp(sqlError('57P03', 'this server has joined, and goes on waiting to hear from the primary'))
      return !this.isClosed
    }
    const open = async (): Promise<Shape> => {
      using held = new DisposableStack()
      try {
        check()
        const { port } = held.use(reservePort(known?.port ?? options.clusterPort, options.clientPorts, network?.listen))
        // Once it is a member, there is no way back.
        await checkFree(port, network?.listen)
        const newcomer = { ...newcomerOf(options, name), port }
        blocks = (await joinCluster(options.primary, newcomer, folder, token, transfer !== undefined, signal)).blocks!
      } catch (error) {
        refusal = isUnfinished(folder) ? undefined : (error as Error)
        if (refusal !== undefined && known === undefined && signal.aborted)
          options.log.warn(
            `this server stops without a welcome: if the primary lists it, alopex-cli replication remove ${name}`,
          )
        if (refusal !== undefined) return this.#openAlone()
        const secret = Buffer.from(readIdentity(folder)!.secret, 'hex')
        await copyAnew(options.primary, folder, secret, network !== undefined, undefined, signal)
      }
      if (known === undefined) options.takeCopiedSettings()
      const node = new Node(options, { ...readIdentity(folder)!, ...addedAs(known) }, options.openEngine())
      await node.start(true, true, undefined, waitsOn)
      this.#steering.name = name
      return this.#asMember(node)
    }
    const changed = this.#change(open, async () => {
      if (refusal === undefined) return
      if (known === undefined) this.#steering.writes = 'all'
      else await this.#openPeers()
      switchboard.entrance = known && new Entrance(Buffer.from(known.secret, 'hex'))
    })
    await Promise.race([changed, givenUp])
    if (this.isClosed) throw sqlError('57P03', 'the database system is shutting down')
    if (refusal !== undefined) throw refusal instanceof SqlError ? refusal : sqlError('55000', refusal.message)
    return { replica_agent_id: name, blocks_pushed: blocks }
  }

  // ── Parting ────────────────────────────────────────────────────────────────────────────────────────────────────

  async #switchTo({ consistency, quorum }: Extract<Request, { kind: 'consistency' }>): Promise<Switched> {
    const previous = this.#steering.consistency
    const nodes = (this.#peers?.members ?? this.#node?.members())?.length ?? 1
    const switched = { consistency, previous, nodes }
    if (consistency === 'ap') return previous === 'ap' ? switched : { ...switched, ...(await this.#agreeToPart()) }
    // Ranges commit by their majorities: that is all that "cp" can mean there.
    if (this.#node?.agreement.isDistributed === true && quorum !== 'all') return switched
    const needsAll = quorum !== 'majority'
    if (previous === 'ap') await this.#reunite(needsAll)
    else if (this.#node !== undefined) {
      if (this.#node.agreement.apart !== undefined) throw changingShape()
      await this.#node.agree({ needsAll })
      if (needsAll) await this.#untilInStep(this.#node)
      // What a crash on the way to "ap" has left.
      await this.#inEach((database) => database.restore([]))
    }
    return switched
  }

  /** So that the next write is not refused for a replica that has only just come. */
  async #untilInStep(node: Node): Promise<void> {
    const end = performance.now() + this.#options.clusterTimeoutMs()
    while (!node.isInStep && performance.now() < end) await sleep(50)
  }

  async #inEach(work: (database: OwnDatabase) => Promise<unknown>): Promise<void> {
    const all = await OwnDatabase.all(this.#steering.options.switchboard)
    try {
      for (const database of all) await work(database)
    } catch (error) {
      throw asSqlError(error)
    } finally {
      await Promise.all(all.map((database) => database.close()))
    }
  }

  async #agreeToPart(): Promise<Pick<Switched, 'read_only' | 'resting'>> {
    const node = this.#node
    if (node?.agreement.isDistributed) throw noPeersOfRanges('A primary with replicas can be "ap".')
    if (node === undefined || node.members().length < 2) throw alone()
    if (node.agreement.apart !== undefined) throw changingShape()
    const { id, name, secret } = node.identity
    const members = node.members().toSorted((a, b) => Number(b.id === id) - Number(a.id === id))
    const other = members.find(({ isWitness, isForReads }) => isWitness ?? isForReads)
    if (other !== undefined)
      throw sqlError('0A000', 'the consistency "ap" with witnesses or read replicas is not supported', {
        hint: `Remove "${other.name}" first.`,
      })
    refuseOlder(members)
    // A peer that is not back from the last time would find nobody to let it in.
    const gone =
      node.nodes().find(({ state }) => state === 'unreachable')?.name ??
      node.agreement.returning?.find((peer) => !members.some((member) => member.name === peer))
    if (gone !== undefined) throw outOfReach(gone)
    const epoch = randomBytes(6).toString('hex')
    let unsynced: string[] = []
    const resting: string[] = []
    const declare = async (database: OwnDatabase): Promise<void> => {
      const left = await database.declare(`${peerIdOf({ id, name })}/${epoch}`)
      unsynced.push(...left.map((table) => `${database.name}.${table}`))
    }
    try {
      // Most of it while clients still write.
      await this.#inEach(declare)
      this.#steering.writes = 'none'
      unsynced = []
      await this.#inEach(async (database) => {
        for (const each of await database.restSubscriptions()) resting.push(`${database.name}.${each}`)
        await declare(database)
      })
      const others = members.slice(1)
      await whileAllAnswer(
        others,
        (each) => answersAtAll(each, secret),
        () => Promise.all([node.flush(), ...others.map((each) => askOnce(each, secret, { kind: 'catch up' }))]),
      )
      await this.#inEach((database) => database.refusePrepared('be written apart'))
      if (node.members().length !== members.length) throw changingShape()
    } catch (error) {
      this.#steering.writes = 'all'
      await this.#inEach((database) => database.restore([])).catch((failure: unknown) =>
        this.#options.log.error({ err: failure }, 'tables still sync, until the consistency is set again'),
      )
      throw error
    }
    try {
      await node.agree({ apart: { epoch, members, removed: [], replication: node.wantedPolicy } })
    } catch (error) {
      // It may be agreed all the same. Commits wait behind it in the log, so this node takes none before it knows.
      node.catchUp().then(
        () => this.#thawMember(node),
        () => this.#options.log.error('it is not known whether the consistency is "ap": start this node again'),
      )
      throw error
    }
    for (const each of resting) this.#options.log.warn(`subscription "${each}" ${RESTING}`)
    return { ...(unsynced.length > 0 && { read_only: unsynced }), ...(resting.length > 0 && { resting }) }
  }

  #thawMember(node: Node): void {
    if (this.#node === node && node.agreement.apart === undefined) this.#steering.writes = 'all'
  }

  /** It is agreed, and this node has every row. */
  part(apart: Apart): void {
    const node = this.#node
    if (node === undefined || this.#parting === node) return
    const { identity } = node
    if (!apart.members.some(({ id }) => id === identity.id)) return
    this.#parting = node
    const open = (): Promise<Shape> => {
      this.#identity = { ...identity, isAlone: true, apart }
      writeIdentity(this.#options.folder, this.#identity)
      this.#options.log.warn('this node writes apart from the others: the consistency is "ap"')
      return this.#openAlone()
    }
    // A failure ends the process.
    this.#change(open, () => this.#openPeers()).catch(() => {})
  }
  #parting: Node | undefined

  async #openAlone(): Promise<Shape> {
    const shape = await this.#steering.options.openAlone()
    const secret = this.#identity?.secret
    return secret === undefined ? shape : { ...shape, tls: credentialsOf(this.#options, Buffer.from(secret, 'hex')) }
  }

  /** At the start of a folder that was a peer's. */
  async resume(identity: Identity): Promise<void> {
    this.#identity = identity
    this.#steering.writes = 'none'
    this.#steering.options.switchboard.entrance = new Entrance(Buffer.from(identity.secret, 'hex'))
    this.#steering.shape = await this.#openAlone()
    await (identity.apart!.reunion === undefined ? this.#openPeers() : this.#found())
  }

  /** At the start of a folder that is no node's, and may be a peer's backup. Where that fails it serves as it is. */
  async leavePeers(): Promise<void> {
    const { log } = this.#steering.options
    await this.#inEach(async (database) => {
      for (const note of await database.leavePeers()) log.warn(`in "${database.name}", ${note}`)
    }).catch((error: unknown) => log.error({ err: error }, 'could not take back what the consistency "ap" has left'))
  }

  async #openPeers(): Promise<void> {
    const peers = new Peers(this.#options, () => this.#identity!, {
      noteRuns: (runs) => this.#noteRuns(runs),
      onlyRead: () => {
        this.#onlyReads = true
        this.#steering.writes = 'none'
      },
    })
    this.#steering.peers = () => peers.nodes(this.#state())
    if (peers.isProgramOnCopy) {
      this.#onlyReads = true
      return this.#options.log.error(
        `${this.#options.folder} is a copy of a node's folder, and is only read. If the node has moved there, start its server on it once`,
      )
    }
    this.#peers = peers
    await peers.open((member) => {
      const freezes = this.#freezes
      return (state) => this.#heard(member, state, freezes === this.#freezes)
    })
    this.#note({})
  }

  // ── Among peers ────────────────────────────────────────────────────────────────────────────────────────────────

  /** What the disk refuses does not hold. */
  #write(identity: Identity): void {
    writeIdentity(this.#options.folder, identity)
    this.#identity = identity
  }

  /** It is written again and again, also after somebody has put another folder in this one's place. */
  #noteRuns(runs: Runs): void {
    const { folder } = this.#options
    const [there, own] = [readIdentity(folder), this.#identity!]
    if (there?.cluster !== own.cluster || there.id !== own.id || !isDeepStrictEqual(there.runs?.own, own.runs?.own))
      throw new Error(`${folder} is not this node's folder any more`)
    this.#write({ ...own, runs })
  }

  #note(change: Partial<Apart>): void {
    const identity = { ...this.#identity!, apart: { ...this.#identity!.apart!, ...change } }
    this.#write(identity)
    const { id, apart } = identity
    this.#steering.writes =
      this.#onlyReads || apart.isFrozen === true || apart.removed.includes(id) ? 'none' : 'synced tables'
  }

  #heard(from: Member, state: State, isFresh: boolean): void {
    if (this.#peers === undefined || this.#isBusy) return
    const { id, cluster, secret, apart } = this.#identity!
    const { log } = this.#options
    const failed = (error: Error): void => log.warn(`could not follow "${from.name}": ${error.message}`)
    if (apart!.removed.includes(id) || state.cluster === undefined) return
    const isFirst = from.id === this.#peers.members[0]!.id
    if (state.cluster !== cluster) {
      // They are one again. This node's store is given up only where all of it is known to be there.
      const ids = state.reunited?.epoch === apart!.epoch ? state.reunited.ids : undefined
      if (ids?.includes(id) === true) this.#rejoin(from).catch(failed)
      else if (ids !== undefined || apart!.isFrozen !== true) this.#removed([id]).catch(failed)
    } else if (state.epoch === undefined) {
      const { isFrozen: _, ...agreed } = apart!
      askOnce(from, secret, { kind: 'part', apart: agreed }).catch(failed)
    } else {
      if (state.removed!.some((each) => !apart!.removed.includes(each))) this.#removed(state.removed!).catch(failed)
      else if (isFirst && isFresh && apart!.isFrozen === true && state.isFrozen === false)
        this.#note({ isFrozen: false })
    }
  }

  async #remove(name: string): Promise<null> {
    const member = this.#peers?.members.find((each) => each.name === name)
    if (member === undefined) throw sqlError('42704', `there is no node named "${name}"`)
    if (await this.#peers!.isThere(member))
      throw sqlError('55000', `"${name}" takes writes that the others may not have yet`, {
        hint: 'Set the consistency to "cp" first. If it has just stopped for good, try again in some seconds.',
      })
    await this.#alone(() => (this.#peers === undefined ? Promise.reject(changingShape()) : this.#removed([member.id])))
    return null
  }

  async #removed(ids: readonly number[]): Promise<void> {
    const { id, apart } = this.#identity!
    this.#note({ removed: [...new Set([...apart!.removed, ...ids])] })
    if (ids.includes(id))
      this.#options.log.warn('this node was removed from its cluster: it takes no writes, and keeps what only it has')
    else await this.#peers!.forgetRemoved()
    // Nobody is left who could thaw it.
    if (this.#peers?.members[0]?.id === id && apart!.isFrozen === true) this.#note({ isFrozen: false })
  }

  // ── One again ──────────────────────────────────────────────────────────────────────────────────────────────────

  async #reunite(needsAll: boolean): Promise<void> {
    const peers = this.#peers
    if (peers === undefined || this.#steering.writes === 'none') throw changingShape()
    const { secret } = this.#identity!
    // Nobody stops writing for an attempt that cannot succeed.
    await this.#refusePrepared()
    await peers.whileAllAnswer(() => Promise.all(peers.others.map((peer) => peers.requireAnswer(peer))))
    await peers.whileAllAnswer(() => peers.refuseDeadLetters())
    this.#steering.writes = 'none'
    try {
      const asked = [peers.drain(), ...peers.others.map((peer) => askOnce(peer, secret, { kind: 'freeze' }))]
      await peers.whileAllAnswer(() => Promise.allSettled(asked))
      const given = await Promise.all(asked)
      await peers.whileAllAnswer((givenUp) => peers.level(givenUp))
      await this.#refusePrepared()
      this.#note({ isFrozen: true, reunion: { given, needsAll } })
    } catch (error) {
      this.#note({})
      throw asSqlError(error)
    }
    // A failure ends the process.
    this.#found().catch(() => {})
  }

  #refusePrepared(): Promise<void> {
    return this.#inEach((database) => database.refusePrepared(`go back to "cp" on the node "${this.#identity!.name}"`))
  }

  async #found(): Promise<void> {
    const { apart, isAlone: _, runs: __, ...known } = this.#identity!
    const { given, needsAll } = apart!.reunion!
    const ids = apart!.members.map(({ id }) => id).filter((id) => !apart!.removed.includes(id))
    const reunited = { epoch: apart!.epoch, ids }
    const restored = this.#changing.then(async () => {
      await this.#peers?.close()
      this.#peers = undefined
      const givenIn = (oid: number) => given.map((each) => each[oid] ?? {})
      await this.#insistOn((database) => database.restore(givenIn(database.oid), apart!.removed.length > 0))
    })
    this.#changing = restored
    await this.#change(async () => {
      const returning = apart!.members.filter(({ id }) => id !== known.id && ids.includes(id)).map(({ name }) => name)
      const options = {
        ...this.#options,
        primary: undefined,
        replication: apart!.replication,
        reunion: { needsAll, returning },
      }
      // The secret stays: with it the others ask to be let in.
      const node = new Node(options, { ...known, cluster: randomUUID(), id: 1, reunited }, options.openEngine())
      await node.start(true, false)
      options.log.warn('this node is the primary of a new cluster: the consistency is "cp"')
      return this.#asMember(node)
    })
  }

  /** There is no way back, and all sessions are about to end anyway. */
  async #insistOn(work: (database: OwnDatabase) => Promise<void>): Promise<void> {
    for (; !this.isClosed; await sleep(GRACE_MS))
      try {
        return await this.#inEach(async (database) => {
          for (const name of await database.endPreparedReaders())
            this.#options.log.warn(
              `the prepared transaction ${name} has only read, and was rolled back for the change to "cp"`,
            )
          await database.clearingWay(work(database), this.#options.log)
        })
      } catch (error) {
        if (!(error instanceof SqlError && PASSING_CODES.test(error.code))) throw error
        this.#options.log.warn(`the consistency cannot become "cp" yet: ${error.message}; trying again`)
      }
  }

  #rejoin(first: Contact): Promise<unknown> {
    return this.#alone(async () =>
      this.#join(await askOnce(first, this.#identity!.secret, { kind: 'invite' }), () => {}),
    )
  }

  async close(): Promise<void> {
    this.#closing.abort()
    await this.#changing
    await this.#peers?.close()
  }
}

/** Of a session that the server has opened for itself. */
function asSqlError(error: unknown): unknown {
  const { code, message, detail } = error as { code?: string; message: string; detail?: string }
  if (error instanceof SqlError || code?.length !== 5) return error
  const hint =
    code === '55P03' ? 'An open transaction holds the change up: see pg_stat_activity on each node.' : undefined
  return sqlError(code, message, { detail, hint })
}

const addedAs = (known: Identity | undefined): Pick<Identity, 'addedAt'> =>
  known?.addedAt === undefined ? {} : { addedAt: known.addedAt }

const underWay = (): SqlError => sqlError('55006', 'another change of the cluster is under way')

const noPeersOfRanges = (hint: string): SqlError =>
  sqlError('0A000', 'the consistency "ap" in a distributed cluster is not supported', {
    detail: 'A node that writes apart needs all rows, and here each holds only some ranges.',
    hint,
  })

const onlyAsOne = (): SqlError =>
  sqlError('55000', 'nodes cannot be added while the consistency is "ap"', { hint: 'Set it to "cp" first.' })

/** Aborted `ms` after `signal`. */
function delayed(signal: AbortSignal, ms: number): AbortSignal {
  const later = new AbortController()
  signal.addEventListener('abort', () => setTimeout(() => later.abort(), ms).unref())
  return later.signal
}
