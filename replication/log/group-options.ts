/** What a group (group.ts) is given by its node, and what it tells it. */
import type { Batch, Engine } from '../../storage/engine/engine.ts'
import type { NodeId } from '../../storage/keys/brand.ts'
import type { Clock } from '../../storage/keys/clock.ts'
import type { RangeMachine } from '../../storage/range/log.ts'
import type { Message, Snapshot } from '../raft/message.ts'
import type { Role } from '../raft/raft.ts'
import type { Timing } from '../raft/timing.ts'
import type { LeaseMessage, Promised } from './leases.ts'
import type { Sample } from './samples.ts'

/** The leader knows of entries that this member has confirmed and does not have. It may have forgotten votes too: it must not go on. */
export class LogTurnedBack extends Error {}

/** The leader has agreed on other entries than this member (samples.ts). Only a person can tell which are wanted. */
export class AnotherHistory extends Error {}

/** With a vote comes what the voter has promised to others; with a leader's first entries, a sample of those before. */
export type GroupMessage =
  (Message & { readonly promised?: Promised; readonly sample?: Sample | undefined }) | LeaseMessage

export interface GroupOptions {
  readonly id: NodeId
  readonly engine: Engine
  readonly clock: Clock
  /** Applies to the engine while no range is open over it. */
  readonly machine: RangeMachine
  /** As the cluster's configuration wants it; all nodes should have the same. */
  readonly timing?: Timing | undefined
  /** False: it does not stand for election by itself, though it may need nobody's vote. */
  mayStand?(): boolean
  /** What every member understands (../transport/version.ts). */
  version(): number
  /** Lost when it cannot be sent. */
  send(message: GroupMessage): void
  /** This node leads, and everything agreed before is applied; or it does not lead any more. */
  roleChanged(role: Role, leader: NodeId | undefined): void
  /** Entries that this node lacks are not kept anywhere: it needs a copy of everything. */
  copyNeeded(from: NodeId, snapshot: Snapshot): void
  /** The leader has other entries in place of some that are applied here. */
  replaced(from: NodeId): void
  /** How long a read waits for a leader's answer. */
  readMs?(): number
  /** How long a leader that runs ahead may go on without a majority. */
  aloneMs?(): number
  /** It votes and keeps the log for the others, and has no rows: what is agreed is applied nowhere. */
  readonly isWitness?: boolean | undefined
  /** One of many beside the group of range 1 (replication/ranges): that one's lease speaks for it, and all share a turn's fsync. */
  readonly isBeside?: boolean
  /** The member that waits for each commit in its own copy. */
  reader?(): NodeId | undefined
  /** In place of setImmediate: groups that work in one go share a write to each node. */
  soon?(work: () => void): void
  /** `leadsForMs` holds no longer. Called before anybody is told. */
  leaseEnded?(): void
  /** Entries were applied. */
  applied?(): void
  /** Clients have sent something that is not read yet: perhaps more commits. */
  hasArrivals?(): boolean
  /** A change of members was applied. */
  membersChanged?(): void
  /** The disk failed or the log was turned back, and the group has closed. */
  failed(error: Error): void
  /** Waits until these batches may be applied: readers may be in the way of garbage collection. */
  mayApply?(batches: readonly Batch[]): Promise<void> | undefined
}
