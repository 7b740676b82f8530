/**
 * A disk that neither writes nor fails leaves its node's heartbeats going, so nobody would take over what it leads. The node has to
 * find that out itself. Time is counted in looks: a process that was stopped has not waited.
 */
import { countVotes } from '../../../replication/raft/quorum.ts'
import { LOOK_MS } from '../members/membership.ts'
import type { Roster } from '../members/roster.ts'
import type { NodeOptions, NodeState } from '../options.ts'

export class DiskStalled extends Error {
  override readonly name = 'DiskStalled'
}

export class StallWatch {
  readonly #options: NodeOptions
  readonly #state: NodeState
  readonly #roster: Roster
  #progress: number | undefined
  #stalledMs = 0

  constructor(options: NodeOptions, state: NodeState, roster: Roster) {
    this.#options = options
    this.#state = state
    this.#roster = roster
  }

  /** Why this node is to leave its work to the others. */
  look(): DiskStalled | undefined {
    const progress = this.#roster.group.isClosed ? undefined : this.#state.engine.writingProgress?.()
    this.#stalledMs = progress !== undefined && progress === this.#progress ? this.#stalledMs + LOOK_MS : 0
    this.#progress = progress
    if (this.#stalledMs === 0) return undefined
    const limitMs = this.#options.diskTimeoutMs()
    if (limitMs === 0 || this.#stalledMs < limitMs || !this.#canBeMissed) return undefined
    return new DiskStalled(`the disk has written nothing for ${this.#stalledMs / 1000} s (alopex.disk_timeout)`)
  }

  /** Only the primary hears of all. */
  get #canBeMissed(): boolean {
    const roster = this.#roster
    const { members, role } = roster.group
    return countVotes(members, (node) => node !== roster.self && (role !== 'leader' || roster.isThere(node))) === 'won'
  }
}
