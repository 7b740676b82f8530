/**
 * What the members of a Raft group tell each other, and what they keep. The words are those of Ongaro's dissertation
 * ("Consensus: bridging theory and practice"); indexes and terms are plain numbers, the first index is 1, term 0 is before
 * every election.
 *
 *     leader                          follower
 *     append    prev, entries ──────▶ refused: here is where we may agree │ taken up to an index
 *     heartbeat commit, round ──────▶ echo of the round
 *     snapshot ─────────────────────▶ taken up to an index
 *     candidate
 *     vote      last entry ─────────▶ granted │ refused
 */

import type { NodeId } from '../../storage/keys/brand.ts'
import type { Load } from '../../storage/range/load.ts'

export interface Entry {
  readonly term: number
  readonly index: number
  readonly data: Uint8Array
  /** Of an entry that changes who is a member; `data` then says what the host wants to know of them. */
  readonly change: MembersChange | undefined
  /**
   * What was proposed goes on in the next entries, with so many bytes. When one of another term comes instead, the end never
   * came and it counts for nothing.
   */
  readonly goesOn?: number
  /** For the host: rows that earlier entries have brought are committed with this one. */
  readonly load?: Load
  /** Of the nodes that understand it (../transport/version.ts); absent: all do. It is proposed when every member does. */
  readonly version?: number
}

/** What is proposed: the leader gives it a term and an index. */
export type Proposal = Omit<Entry, 'term' | 'index'>

/** Who votes and who listens. While voters are being exchanged, the outgoing ones have to agree as well ("joint consensus"). */
export interface Members {
  readonly voters: ReadonlySet<NodeId>
  readonly outgoing: ReadonlySet<NodeId>
  readonly learners: ReadonlySet<NodeId>
  /** Outgoing voters that become learners when the exchange ends. */
  readonly nextLearners: ReadonlySet<NodeId>
  /** The leader ends the exchange by itself. */
  readonly endsItself: boolean
}

export interface MembersStep {
  readonly kind: 'voter' | 'learner' | 'remove' | 'update'
  readonly node: NodeId
}

/** Without steps, `auto` ends the exchange of voters. */
export interface MembersChange {
  readonly steps: readonly MembersStep[]
  /** auto: jointly only when several voters change; implicit, explicit: always jointly, ended by the leader or by a proposal. */
  readonly transition: 'auto' | 'implicit' | 'explicit'
}

/** Everything up to an index, in place of entries that are not kept any more. */
export interface Snapshot {
  readonly index: number
  readonly term: number
  readonly members: Members
  /** What the host needs to fetch or read the state itself. */
  readonly data: Uint8Array
}

/** Must be on disk before anybody is told of it. */
export interface HardState {
  readonly term: number
  readonly votedFor: NodeId | undefined
  readonly commit: number
}

/** An entry's place in history. */
export interface Position {
  readonly term: number
  readonly index: number
}

interface Envelope {
  readonly from: NodeId
  readonly to: NodeId
  /** 0: passed on to the leader, whatever its term. */
  readonly term: number
}

export type Message = Envelope & Body
export type Body =
  /** Entries that follow the one at `previous`. */
  | {
      readonly kind: 'append'
      readonly previous: Position
      readonly entries: readonly Entry[]
      readonly commit: number
    }
  | { readonly kind: 'appended'; readonly index: number; readonly refused: Position | undefined }
  /** `round`: reads that wait for this answer (reads.ts); 0 for none. */
  | { readonly kind: 'heartbeat'; readonly commit: number; readonly round: number }
  | { readonly kind: 'heartbeat-answer'; readonly round: number }
  /** `trial`: would you vote for me? Nobody's term changes. `isTransfer`: the leader asked for this election. */
  | {
      readonly kind: 'vote'
      readonly isTrial: boolean
      readonly last: Position
      readonly commit: Position
      readonly isTransfer: boolean
    }
  /** `commit` comes with refusals: a candidate learns of members it has not heard of. */
  | {
      readonly kind: 'vote-answer'
      readonly isTrial: boolean
      readonly isGranted: boolean
      readonly commit: Position | undefined
    }
  | { readonly kind: 'snapshot'; readonly snapshot: Snapshot }
  | { readonly kind: 'propose'; readonly proposals: readonly Proposal[] }
  | { readonly kind: 'transfer'; readonly target: NodeId }
  /** The leader hands over: stand for election at once. */
  | { readonly kind: 'stand' }
  | { readonly kind: 'read'; readonly id: number }
  | { readonly kind: 'read-answer'; readonly id: number; readonly index: number }

export const NO_DATA: Uint8Array = new Uint8Array(0)
