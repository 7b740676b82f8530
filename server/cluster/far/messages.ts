/** What a node's courier (courier.ts) is told and tells: by the main thread, by threads that read, and by other nodes' couriers. */
import type { MessagePort } from 'node:worker_threads'
import type { Position } from '../../../replication/raft/message.ts'
import type { MeshAddress } from '../../../replication/transport/mesh.ts'
import type { NodeId, RangeId } from '../../../storage/keys/brand.ts'
import type { Answer, Read } from '../../../storage/router/far/reads.ts'
import type { WhereaboutsMemory } from '../../../storage/router/whereabouts.ts'

export interface CourierData {
  /** The store's folder. */
  readonly path: string
  readonly cluster: string
  /** In hex. */
  readonly secret: string
  readonly self: NodeId
  readonly address: MeshAddress
  readonly whereabouts: WhereaboutsMemory
  /** In shared memory: how many reads it has carried for this node's threads. */
  readonly reads: Float64Array
}

/** A thread's end of its line to the courier, who counts the bell up with each reply. */
export interface LineEnd {
  readonly port: MessagePort
  readonly bell: Int32Array
}

/** What one of the server's other threads reads with. Its port has to be transferred. */
export interface ThreadLine extends LineEnd {
  readonly whereabouts: WhereaboutsMemory
}

export interface Peer extends MeshAddress {
  readonly node: NodeId
}

export type Order =
  | { readonly kind: 'line'; readonly end: LineEnd; readonly isMain: boolean }
  | { readonly kind: 'peers'; readonly peers: readonly Peer[]; readonly names: ReadonlyMap<NodeId, string> }
  | { readonly kind: 'close' }

export type Report =
  /** `refusal`: why not on the port that was wanted. */
  | { readonly kind: 'listening'; readonly port: number; readonly refusal?: string }
  | { readonly kind: 'reading'; readonly node: NodeId }
  /** A read waits for this entry. Its leader has answered for it, and may have died before it told the others. */
  | { readonly kind: 'committed'; readonly range: RangeId; readonly position: Position }

/** Between nodes: the sender's main thread is at work, though it may be sending no heartbeats. */
export interface Reading {
  readonly isReading: true
}

/** On a line, `waitMs` is for all holders together; between nodes, for a copy that is behind. */
export interface Question {
  readonly id: number
  readonly read: Read
  readonly waitMs: number
}

/** Text: why there is no answer. */
export interface Reply {
  readonly id: number
  readonly answer: Answer | string
}
