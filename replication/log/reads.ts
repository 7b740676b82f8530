/** Reads that wait at a member of a group: first for the leader to say how far the log is agreed, then until that is applied here. */
import { randomInt } from 'node:crypto'
import type { NodeId } from '../../storage/keys/brand.ts'
import type { Raft, Ready } from '../raft/raft.ts'
import { notLeader } from './commits.ts'

/** A question or its answer may have been lost, or there was no leader. */
const ASK_AGAIN_BEATS = 5

interface Waiting {
  readonly resolve: () => void
  readonly reject: (error: Error) => void
  beats: number
  /** What has to be applied, once the leader has said it. */
  index?: number | undefined
}

export class Reads {
  readonly #raft: Raft
  readonly #waiting = new Map<number, Waiting>()
  /** Not from 0: an answer to what this member asked before a restart may still come, with an index that is too old. */
  #lastId = randomInt(2 ** 29)

  constructor(raft: Raft) {
    this.#raft = raft
  }

  get isEmpty(): boolean {
    return this.#waiting.size === 0
  }

  add(): Promise<void> {
    return new Promise((resolve, reject) => {
      this.#waiting.set(++this.#lastId, { resolve, reject, beats: 0 })
      this.#raft.read(this.#lastId)
    })
  }

  /** Called at a steady pace. Who has had no answer for `beatsMax` gives up. */
  beat(beatsMax: () => number): void {
    for (const [id, read] of this.#waiting) {
      // It is catching up, however long that takes.
      if (read.index !== undefined && (this.#raft.hearsLeader || read.index <= this.#raft.log.committed)) continue
      if (++read.beats >= beatsMax()) {
        this.#waiting.delete(id)
        read.reject(notLeader(undefined, 'no leader has answered'))
      } else if (read.beats % ASK_AGAIN_BEATS === 0) this.#raft.read(id)
    }
  }

  answered(answers: Ready['reads']): void {
    for (const { id, index } of answers) {
      const read = this.#waiting.get(id)
      if (read !== undefined) read.index ??= index
    }
  }

  /** What the last leader had run ahead with may never come. */
  leaderChanged(): void {
    for (const read of this.#waiting.values()) read.index = undefined
  }

  serve(applied: number): void {
    for (const [id, { index, resolve }] of this.#waiting) {
      if (index === undefined || index > applied) continue
      this.#waiting.delete(id)
      resolve()
    }
  }

  giveUp(leader: NodeId | undefined, why: string): void {
    for (const { reject } of this.#waiting.values()) reject(notLeader(leader, why))
    this.#waiting.clear()
  }
}
