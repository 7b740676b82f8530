/**
 * A member of a Raft group for programs of their own: what one proposes, all apply in the same order. It is the server's Raft
 * (../raft/raft.ts) with the smallest host; the whole log is kept.
 *
 *     propose(command) ─▶ a majority has saved it ─▶ apply(command, index) on every node, and the promise resolves
 */
import { setTimeout as sleep } from 'node:timers/promises'
import { nodeId } from '../../storage/keys/brand.ts'
import { type LogStore, within } from '../raft/log.ts'
import { NO_MEMBERS } from '../raft/members.ts'
import type { Entry, Message } from '../raft/message.ts'
import { Raft, type Ready, type Refusal } from '../raft/raft.ts'
import { type Ticks, ticksOf } from '../raft/timing.ts'
import { applyChange, Cluster, type ClusterHost } from './cluster.ts'
import { Agreed, ReplicatedLog } from './log.ts'
import { MemoryStorage, putEntries, type RaftStorage } from './storage.ts'
import { MemoryTransport, type Transport } from './transport.ts'

export interface RaftConfig {
  readonly nodeId: number
  /** The other nodes with which the group began: the same at every start, whoever has come or gone since. */
  readonly peers: readonly number[]
  /** It is none of those, and waits until the leader adds it (`cluster.addNode`). Said at every start; `peers` is not looked at. */
  readonly joins?: boolean
  /** Milliseconds without a word of the leader after which a node stands for election, each time another number between them. */
  readonly electionTimeout?: { readonly min: number; readonly max: number }
  /** Milliseconds. */
  readonly heartbeatInterval?: number
  /** Default: all nodes are in this process. */
  readonly transport?: Transport
  /** Called on every node, in the order of the log; after a restart again from the first command on. What it throws ends the node. */
  readonly apply?: (command: Uint8Array, index: number) => void
}

/** `leader`: ask that one. undefined: there is none, ask again later. */
export class NotLeaderError extends Error {
  override readonly name = 'NotLeaderError'
  readonly leader: number | undefined
  constructor(leader: number | undefined, message = 'only the leader takes proposals') {
    super(message)
    this.leader = leader
  }
}

const MIB = 1 << 20
const shared = new MemoryTransport()

interface Proposed {
  readonly term: number
  readonly resolve: (index: number) => void
  readonly reject: (error: Error) => void
}

export class RaftNode {
  readonly cluster: Cluster = new Cluster({ raft: () => this.#raft, change: (make) => this.#change(make) })
  readonly #agreed = new Agreed()
  readonly log: ReplicatedLog = new ReplicatedLog(this.#agreed)
  readonly #config: RaftConfig
  readonly #storage: RaftStorage
  readonly #transport: Transport
  readonly #ticks: Ticks
  readonly #log = new MemoryLog()
  readonly #proposed = new Map<number, Proposed>()
  #raft: Raft | undefined
  /** Rejects from the first failure on: a later save would leave a gap in the log. */
  #saving: Promise<void> = Promise.resolve()
  /** Starts and stops happen in the order of their calls. */
  #turn: Promise<unknown> = Promise.resolve()
  #ticking: NodeJS.Timeout | undefined
  #isScheduled = false
  /** The transport's place for this number may be another node's. */
  #isOpen = false
  #failure: Error | undefined

  /** Throws RangeError for times that cannot work. */
  constructor(config: RaftConfig, storage: RaftStorage = new MemoryStorage()) {
    const { electionTimeout = { min: 150, max: 300 }, heartbeatInterval = 50, transport = shared } = config
    const { min, max } = electionTimeout
    this.#config = config
    this.#storage = storage
    this.#transport = transport
    const timing = { electionMinMs: min, electionMaxMs: max, heartbeatMs: heartbeatInterval }
    this.#ticks = ticksOf(timing, Math.random)
  }

  /** Resolves when it takes part. It leads, or knows a leader, after an election. */
  start(): Promise<void> {
    return this.#inTurn(() => this.#start())
  }

  async #start(): Promise<void> {
    if (this.#raft !== undefined) throw new Error('it has been started')
    const { nodeId: id, peers, joins } = this.#config
    // It may have ended by a failure.
    await this.#close()
    const saved = await this.#storage.load()
    await this.#transport.open(id, (message) => this.#receive(message as Message))
    this.#isOpen = true
    this.#failure = undefined
    this.#saving = Promise.resolve()
    this.#agreed.isOver = false
    this.#log.put(saved?.entries ?? [])
    const { tickMs, ...ticks } = this.#ticks
    this.#raft = new Raft({
      ...ticks,
      id: nodeId(id),
      store: this.#log,
      state: saved?.state ?? { term: 0, votedFor: undefined, commit: 0 },
      members: { ...NO_MEMBERS, voters: new Set(joins === true ? [] : [id, ...peers].map(nodeId)) },
      applied: 0,
      preVote: true,
      checkQuorum: true,
      window: { messages: 64, bytes: 64 * MIB },
      messageBytes: MIB,
      applyingBytes: 64 * MIB,
      uncommittedBytes: 256 * MIB,
      appliesUnsaved: false,
      stepsDownWhenRemoved: true,
    })
    this.#ticking = setInterval(() => {
      this.#raft?.tick()
      this.#schedule()
    }, tickMs)
    this.#schedule()
  }

  /** What it has proposed and does not know to be agreed on is rejected. */
  stop(): Promise<void> {
    const stopped = new Error('the node was stopped')
    this.#end(stopped)
    return this.#inTurn(async () => {
      // A start may have been under way.
      this.#end(stopped)
      await this.#close()
    })
  }

  async #close(): Promise<void> {
    if (this.#isOpen) await this.#transport.close(this.#config.nodeId)
    this.#isOpen = false
    await Promise.allSettled([this.#saving])
  }

  #inTurn(work: () => Promise<void>): Promise<void> {
    const done = this.#turn.then(work)
    this.#turn = Promise.allSettled([done])
    return done
  }

  isLeader(): boolean {
    return this.#raft?.role === 'leader'
  }
  get leader(): number | undefined {
    return this.#raft?.leader
  }
  get term(): number {
    return this.#raft?.term ?? 0
  }

  /**
   * Resolves with the command's index when a majority has it and it is applied here. Rejects with NotLeaderError on other nodes, and
   * when leadership is lost on the way: then it may have been agreed on or not. The command is copied.
   */
  async propose(command: Uint8Array | string): Promise<number> {
    const raft = this.#leading()
    if (command.length === 0) throw new RangeError('a command is not empty')
    return this.#untilApplied(raft, raft.propose(Buffer.from(command)))
  }

  async #change(make: Parameters<ClusterHost['change']>[0]): Promise<void> {
    // A new leader cannot know that there is none before its first entry is applied.
    while (this.#leading().isChangingMembers) await sleep(this.#ticks.tickMs)
    const raft = this.#leading()
    const made = make(raft)
    if (made !== undefined) await this.#untilApplied(raft, raft.proposeChange(made.change, made.data))
  }

  #leading(): Raft {
    const raft = this.#raft
    if (raft === undefined) throw this.#failure ?? new Error('the node has not been started')
    if (raft.role !== 'leader') throw new NotLeaderError(raft.leader)
    return raft
  }

  /** Of the entry that has just been proposed. */
  #untilApplied(raft: Raft, refused: Refusal | undefined): Promise<number> {
    if (refused !== undefined) throw new NotLeaderError(raft.leader, refused)
    this.#schedule()
    return new Promise((resolve, reject) => {
      this.#proposed.set(raft.log.lastIndex, { term: raft.term, resolve, reject })
    })
  }

  // ── The host's duties, in the order that raft.ts names ─────────────────────────────────────────────────────────

  #receive(message: Message): void {
    try {
      this.#raft?.step(message)
    } catch (error) {
      // Such as after a start without the log that it had.
      this.#fail(error as Error)
    }
    this.#schedule()
  }

  #schedule(): void {
    if (this.#isScheduled) return
    this.#isScheduled = true
    setImmediate(() => {
      this.#isScheduled = false
      this.#orEnd(() => {
        while (this.#raft?.isReady) this.#carryOut(this.#raft, this.#raft.ready())
      })
    })
  }

  /** A process may outlive an uncaught error. The node must not go on then, without the commands that it was applying. */
  #orEnd(work: () => void): void {
    try {
      work()
    } catch (error) {
      this.#end(error as Error)
      throw error
    }
  }

  #carryOut(raft: Raft, ready: Ready): void {
    for (const message of ready.messages) this.#send(message)
    if (ready.leadership !== undefined && ready.leadership.role !== 'leader')
      this.#rejectAll(
        new NotLeaderError(raft.leader, 'this node stopped leading before it knew whether that was agreed on'),
      )
    this.#saving = this.#saving.then(async () => {
      if (ready.entries.length > 0 || ready.state !== undefined) await this.#storage.save(ready.state, ready.entries)
      if (this.#raft === undefined) return
      this.#log.put(ready.entries)
      for (const message of ready.afterSave) {
        if (message.to === raft.id) raft.step(message)
        else this.#send(message)
      }
      if (ready.saveMark !== undefined) raft.saved(ready.saveMark)
      this.#schedule()
    })
    this.#saving.catch((error: Error) => this.#fail(error))
    if (ready.committed.length > 0) this.#apply(raft, ready.committed)
  }

  #send(message: Message): void {
    this.#transport.send(this.#config.nodeId, message.to, message)
  }

  #apply(raft: Raft, entries: readonly Entry[]): void {
    for (const { index, term, data, change } of entries) {
      // `apply` may have stopped it.
      if (this.#raft === undefined) return
      if (change !== undefined) applyChange(raft, data)
      // A new leader's first entry is empty, and nobody's command.
      else if (data.length > 0) {
        this.#config.apply?.(data, index)
        this.#agreed.add({ index, term, command: data })
      }
      const proposed = this.#proposed.get(index)
      this.#proposed.delete(index)
      if (proposed?.term === term) proposed.resolve(index)
      else proposed?.reject(new NotLeaderError(raft.leader, 'another leader has taken this place in the log'))
    }
    raft.applied(entries)
    this.#schedule()
  }

  #rejectAll(error: Error): void {
    for (const { reject } of this.#proposed.values()) reject(error)
    this.#proposed.clear()
  }

  /** What cannot be saved, or does not fit its log, ends it: nobody may count on it any more. A follower has no caller to tell. */
  #fail(error: Error): void {
    if (this.#raft !== undefined)
      process.emitWarning(`node ${this.#config.nodeId} takes no part in its group any more: ${error.message}`)
    this.#end(error)
  }

  #end(error: Error): void {
    this.#failure ??= error
    clearInterval(this.#ticking)
    this.#raft = undefined
    this.#agreed.end()
    this.#rejectAll(error)
  }
}

/** All that is saved, for Raft to read. */
class MemoryLog implements LogStore {
  readonly #entries: Entry[] = []
  put(entries: readonly Entry[]): void {
    putEntries(this.#entries, entries)
  }
  firstIndex(): number {
    return 1
  }
  lastIndex(): number {
    return this.#entries.length
  }
  termAt(index: number): number | undefined {
    return index === 0 ? 0 : this.#entries[index - 1]?.term
  }
  entries(from: number, to: number, bytes: number): readonly Entry[] | undefined {
    return within(this.#entries.slice(from - 1, to - 1), bytes)
  }
  /** Nobody needs one: nothing is ever taken out of the log. */
  snapshot(): undefined {
    return undefined
  }
}
