/** What the planner is shown of a cluster, and what it answers. Plain data: a simulation makes it as easily as a coordinator. */
import type { NodeId, RangeId } from '../../storage/keys/brand.ts'

export interface NodeFacts {
  readonly id: NodeId
  readonly name: string
  readonly host: string
  /** Empty: it was given none. */
  readonly region: string
  /** `away`: out of reach or catching up, and expected back. `dead`: away for so long that its copies are made anew. */
  readonly state: 'ready' | 'away' | 'dead'
  readonly isDraining: boolean
}

/** What a table wants of the ranges that hold it. */
export interface Wish {
  readonly replicas: number
  /** None: any. */
  readonly regions: readonly string[]
  /** Of a hash partition: its place on the ring. */
  readonly ringKey?: string | undefined
}

export const USUAL_WISH: Wish = { replicas: 3, regions: [] }

export const isSameWish = (a: Wish, b: Wish): boolean =>
  a === b || (a.replicas === b.replicas && a.ringKey === b.ringKey && a.regions.join() === b.regions.join())

export interface RangeFacts {
  readonly id: RangeId
  /** Where it is, or is on its way to. One that is not among the nodes was removed. */
  readonly holders: readonly NodeId[]
  /** Who is meant to lead it; where nobody is, who does. */
  readonly leader: NodeId | undefined
  /** False: all nodes hold it, whoever they are. */
  readonly isPlaced: boolean
  /** Its group has a leader. Without one its members cannot change. */
  readonly isLed: boolean
  /** Holders that are still copying it. */
  readonly arriving: readonly NodeId[]
  /** It is being moved, split or merged, or its size is not known yet. */
  readonly isBusy: boolean
  /** That step is a split, which may be waiting for others. */
  readonly isSplitting?: boolean
  /** A person has moved it lately. */
  readonly isPinned: boolean
  /** It was made or moved so lately that its load says little. */
  readonly isYoung: boolean
  readonly bytes: number
  /** Both a second. */
  readonly writes: number
  readonly reads: number
  /** Undefined: no table lies in it. */
  readonly wish: Wish | undefined
  /** Tables of different wishes lie in it. */
  readonly hasBorder: boolean
  /** False: no key was found lately at which it could be halved. */
  readonly canBeHalved: boolean
  /** Of the cut at its first key. */
  readonly isCutByHand: boolean
}

export interface Limits {
  /** A larger range is split. */
  readonly rangeBytes: number
  /** So is one that takes more writes a second. */
  readonly rangeWrites: number
  /** How many ranges a node has room for. */
  readonly ranges: number
}

export interface Picture {
  readonly nodes: readonly NodeFacts[]
  /** Those of the tables, in the order of their keys. */
  readonly ranges: readonly RangeFacts[]
  /** It runs the transactions: what it leads is written a hop sooner, and what it holds is read without the network. */
  readonly coordinator: NodeId
  /** False: ranges are only repaired, and taken off nodes that drain. */
  readonly isBalancing: boolean
  readonly limits: Limits
  /** How many copies a range wants in which no table lies. */
  readonly replicas: number
}

export interface Placing {
  /** `lead` changes no holder. */
  readonly kind: 'repair' | 'drain' | 'move' | 'lead'
  readonly range: RangeId
  readonly holders: readonly NodeId[]
  readonly leader: NodeId
  readonly reason: string
}
export interface Splitting {
  readonly kind: 'split'
  readonly range: RangeId
  /** Between two wishes, or so that both parts have half of it. */
  readonly at: 'border' | 'bytes' | 'writes'
  readonly reason: string
}
export interface Merging {
  readonly kind: 'merge'
  readonly range: RangeId
  /** The one behind it. */
  readonly next: RangeId
  readonly reason: string
}
export type Step = Placing | Splitting | Merging

export const copiesWanted = ({ wish }: RangeFacts, { replicas }: Picture): number => wish?.replicas ?? replicas

export const loadOf = ({ reads, writes }: RangeFacts): number => reads + writes
