/** What a session may ask about where the ranges of a distributed cluster lie, and how they move. */
import type { KeySpan } from '../../../storage/keys/map.ts'
import type { RangeState } from '../../../storage/kv/kv.ts'

/** A step of placement. Times are milliseconds since 1970. */
export interface Job {
  readonly id: number
  readonly kind: 'repair' | 'drain' | 'move' | 'lead' | 'split' | 'merge'
  /** `replaced`: by a later step, or a later coordinator has taken it over. */
  readonly state: 'running' | 'done' | 'replaced' | 'failed'
  readonly range: number
  /** The first tables and indexes in it. */
  readonly relations: string
  readonly action: string
  readonly reason: string
  /** That it copies, estimated. */
  readonly bytes: number
  readonly startedAt: number
  readonly endedAt?: number
  readonly error?: string | undefined
}

export type JobCounts = Readonly<Record<Job['state'] | 'bytes', number>>

export interface NodeShare {
  readonly name: string
  readonly ranges: number
  readonly leads: number
  readonly bytes: number
  /** Of the ranges that it leads, lately: requests a second, and how long a write has waited for its log. */
  readonly load: number
  readonly latencyMs: number | undefined
  /** Of the same, since the coordinator's process began. */
  readonly writes: number
  readonly waitedMs: number
}

export interface Overview {
  readonly isBalancing: boolean
  /** No step is under way or due, and no node is waited for. */
  isAtRest(): boolean
  readonly ranges: number
  /** They lack a member now, or have fewer than they could have and want. */
  readonly underReplicated: number
  readonly withoutLeader: number
  readonly nodes: readonly NodeShare[]
  readonly jobs: ReadonlyMap<Job['kind'], JobCounts>
}

export interface Sharding {
  /** One of SHARDING (settings/cluster.ts), in its base unit. */
  setting(name: string): string
  /** For all nodes. Undefined: each goes by its own configuration again. */
  agree(name: string, value: string | undefined): Promise<void>
  /** Undefined: this node does not coordinate. */
  overview(): Overview | undefined
  jobs(): readonly Job[]
  /** The bytes of a span in each range, as one of its holders estimates them; undefined where none answers. */
  measure(parts: readonly (readonly [RangeState, KeySpan])[]): Promise<readonly (number | undefined)[]>
  /**
   * To a node, which is to lead it and takes another holder's place if it is none; or to just these, led by the first. Resolves when it
   * is there. False: it was already.
   */
  move(range: number, to: string | readonly string[]): Promise<boolean>
  /** False: it is so already. */
  drain(name: string, isDraining: boolean): Promise<boolean>
}
