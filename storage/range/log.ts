/**
 * The seam between one node and many.
 *
 * A range turns a transaction's commit into a Batch and gives it to its log. The log puts it in order, makes it as
 * durable as the topology promises, and applies it through the range's machine. A range cannot tell which log it has:
 *
 *   embedded, single   log of one   storage/range/local-log.ts    durable once written here
 *   primary/replica    Raft group   replication/                  durable as the acknowledgement policy says
 *   distributed        Raft group   replication/                  durable on a majority
 *
 * Entries are puts and deletes that are already worked out, so replicas agree byte for byte and nothing above this
 * line has to be deterministic.
 */

import type { Batch, Entries, Page } from '../engine/engine.ts'
import type { Key, LogIndex, NodeId, RangeId, Term, Timestamp } from '../keys/brand.ts'
import type { KeySpan } from '../keys/map.ts'
import type { WriteBuffer } from '../mvcc/write-buffer.ts'
import type { Load } from './load.ts'

export interface RangeLog {
  role(): LogRole
  /** Other nodes apply the same entries: they want to know up to which commit they may show everything. */
  readonly isReplicated: boolean
  /** `done` is called once `batch` is durable, in order and applied here; with KvError not-leader or commit-unknown when not. The batch's bytes are taken before the call returns. */
  append(batch: Batch, done: (error: Error | undefined, index: LogIndex) => void): void
  /** A large commit as several batches, to be applied as one. They are the log's from then on. */
  appendParts?(parts: readonly Batch[], done: (error: Error | undefined, index: LogIndex) => void, load?: Load): void
  /** Whether every node understands a `load` with those (load.ts). */
  takesLoads?(): boolean
  /** Whether every node could finish a round of a cut store (../router/rounds.ts). Absent: there are no others. */
  takesRounds?(): boolean
  /**
   * A large commit as sorted rows instead of a batch, in order with `append` as its callback goes. Only a log whose entries
   * need not be shipped has it. A row without a value is a deletion mark.
   */
  ingest?(
    rows: Iterable<Page | Entries>,
    at: Timestamp,
    done: (error: Error | undefined, index: LogIndex) => void,
  ): void
  /** After this, a read here sees every write that was acknowledged before the call. undefined: it already does (the log of one). */
  readBarrier(): Promise<void> | undefined
  /** Who keeps it, if it is replicated: the logs of new ranges begin with the same. */
  members?(): { readonly voters: readonly NodeId[]; readonly learners: readonly NodeId[] }
  /** Of a range whose leader may be another node. Its `append` may also fail with `range-away`: the batch may be in it or not. */
  readonly far?: FarLog
  /** Of the system range of a distributed cluster. */
  readonly coordinating?: Coordinating
  /** A commit may fail with `range-away`, and be tried again. Gives what to wait for when these writes would fail so now. */
  untilTaken?(writes: WriteBuffer): Promise<void> | undefined
  changeReplicas(change: { readonly add?: NodeId; readonly remove?: NodeId }): Promise<void>
  close(): Promise<void>
}

export interface FarLog {
  /** Of the last batch that was answered; index 0 while the range has not answered this coordinator. */
  readonly position: { readonly index: number; readonly term: number }
  /** Keys of the column family `raft`, as those batches have left them; values may be cut to `valueBytes`. */
  peek(span: KeySpan, valueBytes?: number): Promise<readonly (readonly [Key, Buffer])[]>
  /** Readers of the range see no later version. Undefined: all. */
  showUpTo(at: Timestamp | undefined): void
  /** Nobody can read it meanwhile. */
  hide(isHidden: boolean): void
  /** The members that have its rows, as its leader has last told. */
  whole(): readonly NodeId[]
  /** The index at which its members were those of the placement with this number. */
  settledAt(number: number): number | undefined
}

export interface Coordinating {
  /** Whether every node understands ranges that only some hold, or that another one leads. */
  takesPlaces(): boolean
  /** How long a commit waits for a range that has no leader. */
  waitMs(): number
  /** Nothing more can be committed: the store has to be opened anew. */
  resign(why: string): void
}

export type LogRole =
  { readonly kind: 'leader'; readonly term: Term } | { readonly kind: 'follower'; readonly leader: NodeId | undefined }

/** What a log calls back: the range's own keys in the engine. */
export interface RangeMachine {
  appliedIndex(): LogIndex
  /** Writes the batches and the new applied index as one engine batch, after a load's rows. The batches are the machine's from then on. */
  apply(upTo: LogIndex, batches: readonly Batch[], done: (error: Error | undefined) => void, load?: Load): void
  snapshot(): AsyncIterable<Uint8Array>
  restore(upTo: LogIndex, chunks: AsyncIterable<Uint8Array>): Promise<void>
}

/** A topology is this one function. */
export type OpenLog = (range: RangeId, machine: RangeMachine) => Promise<RangeLog>
