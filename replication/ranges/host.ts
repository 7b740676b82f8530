/** What the parts of this folder are given by their node. */

import type { Batch, Engine } from '../../storage/engine/engine.ts'
import type { NodeId, RangeId } from '../../storage/keys/brand.ts'
import type { Clock } from '../../storage/keys/clock.ts'
import type { KeySpan } from '../../storage/keys/map.ts'
import type { Whereabouts } from '../../storage/router/whereabouts.ts'
import type { Group } from '../log/group.ts'
import type { Members } from '../raft/message.ts'
import type { Timing } from '../raft/timing.ts'
import type { Mesh } from '../transport/mesh.ts'
import type { RangeMessage } from './messages.ts'

/** Whatever waits or repeats is looked at so often. Time is counted in looks: a node that was held up has its messages still unread. */
export const LOOK_MS = 200

/** How many looks more a message may take. None, unless it has a huge value: nodes say nothing while they take that in. */
export const looksFor = ({ data }: { readonly data: Uint8Array }): number => Math.floor(data.length / (2 << 20))

/** While a node's long messages arrive, one look in so many counts against its answer: that may be among them, or never come. */
const SLOWED_LOOKS = 16
export const excuses = ({ traffic, clock }: Host, node: NodeId | undefined): boolean =>
  node !== undefined && traffic?.isArriving(node) === true && Math.floor(clock.now() / LOOK_MS) % SLOWED_LOOKS !== 0

/** Keeps something that is derived from this node's rows. */
export interface RowsWatcher {
  /** They are in the store, and the whereabouts do not tell of them yet. */
  applied(batches: readonly Batch[]): void
  /** Called before rows are removed or replaced otherwise than by their logs. */
  gone(span: KeySpan): void
}

export interface Host {
  readonly id: NodeId
  readonly engine: Engine
  readonly clock: Clock
  readonly system: Group
  readonly whereabouts: Whereabouts
  readonly watcher?: RowsWatcher
  readonly timing?: Timing | undefined
  /** Of all logs together, where it is not the default. */
  readonly keptBytes?: number
  send(to: NodeId, message: RangeMessage): void
  /** Tells a slow message from a lost one. Without it only time does. */
  readonly traffic?: Pick<Mesh, 'breaks' | 'isArriving' | 'silence'>
  /** What every member understands (../transport/version.ts). */
  version(): number
  /** How long a commit waits for a range that has no leader. */
  waitMs(): number
  /** Whom commits of a group with these members wait for, beside a majority. */
  awaited(members: Members): ReadonlySet<NodeId>
  /** The coordinator cannot go on: what is open over the store has to be opened anew. */
  resign(why: string): void
  /** This node lacks entries that are not kept anywhere, and some member is too old to copy a single range. */
  copyNeeded(): void
  /** All groups are to be closed, and opened again after `write`. */
  beginAnew(write: () => Promise<void>): void
  /** Rows that another node wants cannot be read here. */
  damaged?(range: RangeId, error: Error): void
  /** The disk failed. */
  failed(error: Error): void
}
