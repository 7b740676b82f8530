/**
 * A range's log as the coordinator sees it, wherever its leader is. Batches are numbered, and sent until a leader has answered
 * (desk.ts): a change of leader is a pause, and no error.
 *
 *     append ─▶ request ─▶ the leader's log ─▶ done ─▶ applied to this node's copy, if it is in step ─▶ answered
 *
 * A range that stays without a leader must not hold the others up. Its requests then fail with `range-away`: they may be in its log or
 * not. The next ones begin a new stream, behind which those can no longer arrive.
 */
import { WriteBatch } from '../../storage/engine/batch.ts'
import type { Batch, Engine } from '../../storage/engine/engine.ts'
import { type Key, logIndex, type NodeId, type RangeId, type Timestamp } from '../../storage/keys/brand.ts'
import type { Clock } from '../../storage/keys/clock.ts'
import type { KeySpan } from '../../storage/keys/map.ts'
import { KvError, rangeAway } from '../../storage/range/errors.ts'
import type { FarLog, LogRole, RangeLog } from '../../storage/range/log.ts'
import { NEVER, type Whereabouts } from '../../storage/router/whereabouts.ts'
import { type Done, notLeader } from '../log/commits.ts'
import type { Group } from '../log/group.ts'
import type { Position } from '../raft/message.ts'
import { compareStreams, putRequest } from './desk.ts'
import { looksFor } from './host.ts'
import type { Answer, Peek, Peeked, Request, Stream } from './messages.ts'

/** After a refusal: leaders change within milliseconds. */
const AGAIN_MS = 10
/** Without an answer for so many looks, a request is sent again, or given up where the range has no leader. */
const PATIENT_LOOKS = 2
/** So many looks an answer waits for this node's own copy. Then others' copies are read until it has caught up. */
const NEAR_LOOKS = 4
/** Sending more again would choke a slow link. Over unbroken connections that waits for a multiple of the patience. */
const REPEATED = { bytesMax: 16 << 10, patiences: 256 }

export interface LinkOptions {
  readonly range: RangeId
  readonly engine: Engine
  readonly clock: Clock
  readonly whereabouts: Whereabouts
  /** The system range's. */
  role(): LogRole
  nextStream(): Stream
  /** Undefined: none is known that shows signs of life. */
  leader(): NodeId | undefined
  /** This node's member, while it has the range's rows. */
  near(): Group | undefined
  whole(): readonly NodeId[]
  settledAt(number: number): number | undefined
  send(to: NodeId, message: Request | Peek): void
  /** As of the mesh; undefined: any message may be lost. */
  breaks(node: NodeId): number | undefined
  /** This look does not count against that node's answer. */
  excuses(node: NodeId | undefined): boolean
  /** Another coordinator has begun. */
  superseded(): void
}

interface Pending {
  readonly request: Request
  readonly done: Done
  /** Once the leader has answered. */
  position?: Position
}
interface Peeking {
  readonly peek: Peek
  readonly resolve: (entries: Peeked['entries']) => void
  readonly reject: (error: Error) => void
  looks: number
}

let peeks = 0

export function peekAt(engine: Engine, { from, to }: KeySpan, valueBytes?: number): (readonly [Key, Buffer])[] {
  return Array.from(engine.scanRaw('raft', from, to), ([key, value]) => [
    key,
    valueBytes === undefined ? value : Buffer.from(value.subarray(0, valueBytes)),
  ])
}

export class Link implements RangeLog, FarLog {
  readonly isReplicated = true
  readonly far: FarLog = this
  /** Of the last request that was answered. */
  position: Position = { index: 0, term: 0 }
  /** The router has it. */
  isOpen = false
  isClosed = false
  readonly #options: LinkOptions
  #stream: Stream
  #number = 0
  /** A request of this stream was answered. */
  #hasBegun = false
  /** In order: first those that wait for this node's copy, then those that wait for the leader. */
  readonly #pending: Pending[] = []
  readonly #peeking = new Map<number, Peeking>()
  /** Who has been sent all that is pending. Otherwise the first alone is sent, until that is answered. */
  #sentTo: NodeId | undefined
  #triedAt: NodeId | undefined
  /** With the leader, when the first request without an answer was sent, or before. */
  #breaks: number | undefined
  #isRetrying = false
  /** Since something was last answered. */
  #looks = 0
  #upTo: Timestamp | undefined
  #isHidden = false

  constructor(options: LinkOptions) {
    this.#options = options
    this.#stream = options.nextStream()
    this.#tellReaders()
  }

  append(batch: Batch, done: Done): void {
    if (this.isClosed) {
      done(notLeader(undefined, 'this node does not coordinate any more'), logIndex(0))
      return
    }
    const copy = new WriteBatch(batch.bytes + 64)
    copy.append(batch)
    putRequest(copy, this.#options.range, this.#stream, ++this.#number)
    const request = { kind: 'request', stream: this.#stream, number: this.#number, data: copy.serialize() } as const
    if (this.#pending.push({ request, done }) === 1) this.#looks = 0
    if (this.#sentTo !== undefined) this.#options.send(this.#sentTo, request)
    else if (this.#unanswered?.request === request) this.#try()
  }

  get #unanswered(): Pending | undefined {
    return this.#pending.find(({ position }) => position === undefined)
  }

  #try(): void {
    const first = this.#unanswered
    this.#sentTo = undefined
    this.#triedAt = this.#options.leader()
    this.#breaks = this.#triedAt && this.#options.breaks(this.#triedAt)
    if (first !== undefined && this.#triedAt !== undefined) this.#options.send(this.#triedAt, first.request)
  }

  leaderChanged(): void {
    if (this.#options.leader() !== (this.#sentTo ?? this.#triedAt)) this.#try()
  }

  answered(answer: Answer, from: NodeId): void {
    if (this.isClosed || compareStreams(answer.stream, this.#stream) !== 0) return
    if (answer.kind === 'superseded') this.#options.superseded()
    else if (answer.kind === 'refused') this.#trySoon()
    else {
      const { number, position } = answer
      const done = this.#pending.filter((each) => each.position === undefined && each.request.number <= number)
      if (done.length === 0) return
      for (const each of done) each.position = position
      this.#looks = 0
      this.#options.near()?.learn(position)
      if (this.#sentTo !== from) {
        this.#sentTo = from
        for (const { request } of this.#pending.filter((each) => each.position === undefined))
          this.#options.send(from, request)
      }
      this.applied()
    }
  }

  #trySoon(): void {
    this.#sentTo = undefined
    if (this.#isRetrying) return
    this.#isRetrying = true
    this.#options.clock.after(AGAIN_MS, () => {
      this.#isRetrying = false
      if (this.#sentTo === undefined) this.#try()
    })
  }

  /** This node's copy has come further, or gone. */
  applied(mayWait = true): void {
    for (let first = this.#pending[0]; first?.position !== undefined; first = this.#pending[0]) {
      const applied = this.#options.near()?.applied ?? -1
      if (mayWait && applied >= this.position.index && applied < first.position.index) return
      this.#pending.shift()
      this.#hasBegun = true
      this.position = first.position
      this.#tellReaders()
      first.done(undefined, logIndex(first.position.index))
    }
  }

  /** For how many looks its largest request may keep nodes busy. Without a copy here, what is so slow could not be read back. */
  get busyLooks(): number {
    if (this.#options.near() === undefined) return 0
    return this.#pending.reduce((most, { request }) => Math.max(most, looksFor(request)), 0)
  }

  /** Called at a steady pace. `busyLooks`: the most of any link, for ranges share their nodes. */
  look(busyLooks: number): void {
    const patience = PATIENT_LOOKS + busyLooks
    const leader = this.#options.leader()
    for (const [id, peeking] of this.#peeking) {
      if (this.#options.excuses(leader) || ++peeking.looks < patience) continue
      if (leader === undefined) {
        this.#peeking.delete(id)
        peeking.reject(rangeAway(this.#options.range))
      } else if (peeking.looks % patience === 0) this.#options.send(leader, peeking.peek)
    }
    if (this.#pending.length === 0 || ++this.#looks < patience) return
    if (this.#looks >= NEAR_LOOKS) this.applied(false)
    if (this.#unanswered === undefined) return
    if (leader === undefined) this.#giveUp(rangeAway(this.#options.range))
    else if (this.#looks % (patience * (this.#isMuchUnderWay(leader) ? REPEATED.patiences : 1)) === 0) this.#try()
  }

  #isMuchUnderWay(leader: NodeId): boolean {
    if (leader !== this.#triedAt || leader !== (this.#sentTo ?? leader)) return false
    if (this.#breaks === undefined || this.#breaks !== this.#options.breaks(leader)) return false
    return this.#pending.reduce((sum, { request }) => sum + request.data.length, 0) > REPEATED.bytesMax
  }

  #giveUp(error: KvError): void {
    this.applied(false)
    this.#stream = this.#options.nextStream()
    this.#number = 0
    this.#hasBegun = false
    this.#sentTo = this.#triedAt = undefined
    for (const { done } of this.#pending.splice(0)) done(error, logIndex(0))
  }

  // ── What the router asks beside batches ────────────────────────────────────────────────────────────────────────

  async peek(span: KeySpan, valueBytes?: number): Promise<readonly (readonly [Key, Buffer])[]> {
    // It may be closed during the wait, and nobody would end the question then.
    while (!this.#hasBegun || this.isClosed) await this.readBarrier()
    const { index } = this.position
    const { engine, near, leader, send } = this.#options
    if ((near()?.applied ?? -1) >= index) return peekAt(engine, span, valueBytes)
    const peek = { kind: 'peek', id: ++peeks, from: span.from, to: span.to, index, valueBytes } as const
    const entries = await new Promise<Peeked['entries']>((resolve, reject) => {
      this.#peeking.set(peek.id, { peek, resolve, reject, looks: 0 })
      const to = leader()
      if (to !== undefined) send(to, peek)
    })
    return entries.map(([key, value]) => [key, Buffer.from(value.buffer, value.byteOffset, value.length)])
  }

  peeked({ id, entries }: Peeked): void {
    this.#peeking.get(id)?.resolve(entries)
    this.#peeking.delete(id)
  }

  showUpTo(upTo: Timestamp | undefined): void {
    this.#upTo = upTo
    this.#tellReaders()
  }

  hide(isHidden: boolean): void {
    this.#isHidden = isHidden
    this.#tellReaders()
  }

  #tellReaders(): void {
    const { index, term } = this.position
    const { range, whereabouts } = this.#options
    whereabouts.setNeeded(range, this.#isHidden || index === 0 ? NEVER : index, this.#upTo, term)
  }

  whole(): readonly NodeId[] {
    return this.#options.whole()
  }

  settledAt(number: number): number | undefined {
    return this.#options.settledAt(number)
  }

  role(): LogRole {
    return this.#options.role()
  }

  /** An empty request: nobody has come between this coordinator and the range. */
  readBarrier(): Promise<void> {
    return new Promise((resolve, reject) => {
      this.append(new WriteBatch(0), (error) => (error === undefined ? resolve() : reject(error)))
    })
  }

  changeReplicas(): Promise<void> {
    return Promise.reject(notLeader(undefined, 'members are changed through the system range'))
  }

  async close(): Promise<void> {
    if (this.isClosed) return
    this.isClosed = true
    this.#giveUp(new KvError({ kind: 'commit-unknown' }, 'this node stopped coordinating before the range answered'))
    for (const { reject } of this.#peeking.values()) reject(notLeader(undefined, 'this node stopped coordinating'))
    this.#peeking.clear()
  }
}
