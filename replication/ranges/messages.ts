/** What nodes tell each other about the ranges of a distributed cluster, beside what their Raft groups say. */
import type { Key, NodeId, RangeId, Timestamp } from '../../storage/keys/brand.ts'
import type { KeySpan } from '../../storage/keys/map.ts'
import type { GroupMessage } from '../log/group.ts'
import type { Position, Snapshot } from '../raft/message.ts'

/** Names a row of requests: the coordinator's term in the system range, and a number that grows within it. */
export type Stream = readonly [term: number, opening: number]

/** To a range's leader: append this batch, if it is the next of its stream. */
export interface Request {
  readonly kind: 'request'
  readonly stream: Stream
  readonly number: number
  readonly data: Uint8Array
}

export type Answer = { readonly stream: Stream } & (
  | { readonly kind: 'done'; readonly number: number; readonly position: Position }
  /** Not now, or not here: it may be sent again. */
  | { readonly kind: 'refused' }
  /** A later stream has begun. */
  | { readonly kind: 'superseded' }
)

/** For unversioned keys of a copy that is applied up to `index`. */
export interface Peek extends KeySpan {
  readonly kind: 'peek'
  readonly id: number
  readonly index: number
  readonly valueBytes: number | undefined
}
export interface Peeked {
  readonly kind: 'peeked'
  readonly id: number
  readonly entries: readonly (readonly [Key, Uint8Array])[]
}

/** What a page of a copy begins with: an unversioned key of the range, or a row. */
export interface Cursor {
  readonly isRow: boolean
  readonly key: Key
  /** The row's versions down to this one were given. Whoever copies sends a cursor back as it came. */
  readonly at?: Timestamp
}
export interface PageWanted {
  readonly kind: 'page-wanted'
  readonly id: number
  readonly epoch: number
  /** The copy is to be applied so far, at least. Undefined: as far as anything is agreed. */
  readonly index: number | undefined
  /** Undefined: the first page. */
  readonly cursor: Cursor | undefined
}
export interface CopiedPage {
  readonly kind: 'page'
  readonly id: number
  /** Differs when the sender's rows were replaced between two pages. */
  readonly making: number
  /** With the first page: the log goes on behind it. */
  readonly snapshot?: Snapshot
  readonly term: number
  /** A serialized batch. */
  readonly data: Uint8Array
  /** Undefined: it is the last. */
  readonly next: Cursor | undefined
}

/** All of the system range, as it is at the snapshot. */
export interface SystemCopy {
  readonly kind: 'system'
  readonly snapshot: Snapshot
  readonly data: Uint8Array
}

/** What only its leader knows of a range. */
export interface Led {
  readonly range: RangeId
  readonly term: number
  readonly voters: readonly NodeId[]
  readonly learners: readonly NodeId[]
  /** Those that have its rows, and nearly all of its log. */
  readonly whole: readonly NodeId[]
  /** Its members are those of the placement with this number, at this index. */
  readonly settled?: readonly [number: number, index: number] | undefined
  /** Of the members that lack some of its log. */
  readonly lags: readonly (readonly [node: NodeId, bytes: number, milliseconds: number])[]
}

export type RangeBody =
  /** `isLacking`: the sender keeps the log, and has no rows yet. `isAdrift`: it hears no coordinator. */
  | (GroupMessage & { readonly isLacking?: true; readonly isAdrift?: true })
  /** The range was merged away, and the sender needs no more of it. */
  | { readonly kind: 'ended' }
  /** To the coordinator, under the system range: all that the sender leads. */
  | { readonly kind: 'led'; readonly ranges: readonly Led[] }
  | Request
  | Answer
  | Peek
  | Peeked
  | PageWanted
  | CopiedPage
  | { readonly kind: 'system-wanted' }
  | SystemCopy

export type RangeMessage = { readonly range: RangeId } & RangeBody
