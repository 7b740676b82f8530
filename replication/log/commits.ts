/**
 * A leader's commits on their way through the log. A round of agreement costs every node an fsync and its messages, however little
 * it carries, so commits that arrive during a round are gathered into one entry for the next:
 *
 *     commits   a   b c d     e f
 *     entries   [a]       [b c d]   [e f]
 *
 * Where several are writing, the next round also waits a moment for statements that have arrived already.
 */
import { WriteBatch } from '../../storage/engine/batch.ts'
import { type LogIndex, logIndex, type NodeId } from '../../storage/keys/brand.ts'
import { KvError } from '../../storage/range/errors.ts'
import type { Load } from '../../storage/range/load.ts'
import type { Entry } from '../raft/message.ts'
import type { Raft } from '../raft/raft.ts'
import { LOADS_VERSION } from '../transport/version.ts'

/** A commit of more bytes becomes several entries, and no more than this is gathered. */
const PART_BYTES = 1 << 20
/** So long a commit may wait for others while the thread has their statements to run. */
const GATHER_MS = 2

export type Done = (error: Error | undefined, index: LogIndex) => void

export const notLeader = (leader: NodeId | undefined, message: string): KvError =>
  new KvError({ kind: 'not-leader', leader }, message)
const unknownOutcome = (): KvError =>
  new KvError({ kind: 'commit-unknown' }, 'this node stopped leading before it knew whether the commit was agreed')

export class Commits {
  readonly #raft: Raft
  readonly #gathered = new WriteBatch()
  #waiting: Done[] = []
  /** When the first of them came, by the steady clock. */
  #gatheredAt = 0
  /** How many the entry before had. */
  #lastGathered = 0
  /** The term in which commits are taken; undefined while this node does not lead. */
  #term: number | undefined
  /** By the index of their last entry, oldest first. */
  readonly #proposed = new Map<number, readonly Done[]>()
  /** The batches of entries that are not applied yet, by index: they need not be parsed again. */
  readonly #batches = new Map<number, WriteBatch>()

  constructor(raft: Raft) {
    this.#raft = raft
  }

  /** This node has begun to lead. */
  begin(): void {
    this.#term = this.#raft.term
  }

  /** It leads no longer. What was proposed may still be agreed under its successor; what was only gathered cannot. */
  end(): void {
    const proposed = [...this.#proposed]
    this.#term = undefined
    this.#proposed.clear()
    this.#batches.clear()
    for (const [index, waiting] of proposed) for (const done of waiting) done(unknownOutcome(), logIndex(index))
    this.proposeGathered()
  }

  /** Raft steps down before its host hears of it, and would pass proposals on to the next leader. */
  get #leads(): boolean {
    return this.#raft.role === 'leader' && this.#raft.term === this.#term
  }

  get hasGathered(): boolean {
    return this.#waiting.length > 0
  }

  /** Several are writing, and the oldest of these commits can afford to wait for theirs. */
  get mayWait(): boolean {
    return this.#waiting.length + this.#lastGathered > 2 && performance.now() - this.#gatheredAt < GATHER_MS
  }

  /** The batch is copied. */
  add(batch: WriteBatch, done: Done): void {
    if (batch.bytes > PART_BYTES / 2 || !this.#leads) {
      this.addParts(batch.split(PART_BYTES), done)
      return
    }
    if (!this.hasGathered) this.#gatheredAt = performance.now()
    this.#gathered.append(batch)
    this.#waiting.push(done)
    if (this.#gathered.bytes > PART_BYTES / 2) this.proposeGathered()
  }

  /** One commit, whose batches are kept. With `load`, its rows are in every node's store already. */
  addParts(batches: readonly WriteBatch[], done: Done, load?: Load): void {
    this.proposeGathered()
    const parts = batches.flatMap((part) => (part.bytes > PART_BYTES ? part.split(PART_BYTES) : [part]))
    this.#propose(parts, [done], load)
  }

  proposeGathered(): void {
    if (!this.hasGathered) return
    const waiting = this.#waiting
    const parts = this.#gathered.split(PART_BYTES)
    this.#lastGathered = waiting.length
    this.#waiting = []
    this.#gathered.clear()
    this.#propose(parts, waiting, undefined)
  }

  #propose(parts: readonly WriteBatch[], waiting: readonly Done[], load: Load | undefined): void {
    const raft = this.#raft
    const data = parts.map((part) => part.serialize())
    let index = raft.log.lastIndex
    const refused = this.#leads ? raft.proposeParts(data, load && { load, version: LOADS_VERSION }) : 'no leader'
    if (refused !== undefined) {
      for (const done of waiting) done(notLeader(raft.leader, refused), logIndex(0))
      return
    }
    for (const part of parts) this.#batches.set(++index, part)
    this.#proposed.set(index, waiting)
  }

  /** What an entry writes, whoever proposed it. */
  batchOf({ index, term, data }: Entry): WriteBatch {
    const own = term === this.#term ? this.#batches.get(index) : undefined
    this.#batches.delete(index)
    return own ?? WriteBatch.over(data)
  }

  /** Everything up to `safe` is applied here, and on as many disks as it must be. */
  answer(safe: number): void {
    // Under a successor, other entries may have taken these places.
    if (!this.#leads) return
    for (const [index, waiting] of this.#proposed) {
      if (index > safe) return
      this.#proposed.delete(index)
      for (const done of waiting) done(undefined, logIndex(index))
    }
  }
}
