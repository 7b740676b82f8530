/**
 * The nodes of a distributed cluster, as an index sees them whose entries they hold. A *part* is what lies of an index in one range.
 *
 *     keep     these parts, and no others: make their graphs, and bring them up to this snapshot   ─▶  the state of each
 *     search   the nearest entries of one part, at this snapshot                                   ─▶  rows' keys and distances
 *
 * Each errand says all that is needed, so a lost one does no harm, and any holder can answer a search: without a graph, exactly.
 */
import type { Key, NodeId, Timestamp } from '../../../storage/keys/brand.ts'
import type { Route, Span } from '../../../storage/kv/kv.ts'
import type { CalibrationRow } from '../live/curves.ts'
import type { VectorIndexSpec, VectorIndexStatus } from '../vector-index.ts'

export interface Holders {
  readonly self: NodeId
  /** The others that take work now. */
  ready(): readonly NodeId[]
  nameOf(node: NodeId): string
  routesIn(span: Span): readonly Route[]
  /** Of this node too. Undefined: the node has refused, died or fallen silent, or the signal has come. */
  ask<E extends Errand>(node: NodeId, errand: E, signal: AbortSignal): Promise<Answered<E> | undefined>
}

export interface Answered<E extends Errand> {
  readonly answer: Answers[E['kind']]
  /** That have travelled, both ways. */
  readonly bytes: number
}

export interface Part {
  readonly spec: Omit<VectorIndexSpec, 'distance'>
  /** Cut to the index. */
  readonly route: Route
}

export type Errand = Keep | Search

export interface Keep {
  readonly kind: 'keep'
  readonly snapshot: Timestamp
  readonly parts: readonly Part[]
}

export interface Search extends Part {
  readonly kind: 'search'
  readonly snapshot: Timestamp
  /** Packed. */
  readonly query: Uint8Array
  /** So many at least, if there are. */
  readonly count: number
  readonly effort: number
  readonly all: boolean
  readonly staysHere: boolean
  readonly tenant: Key | undefined
  /** Keys of rows. */
  readonly allow: readonly Key[] | undefined
}

export interface Answers {
  /** In the order of the parts; undefined: its graph is not begun. */
  readonly keep: readonly (PartStatus | undefined)[]
  readonly search: Nearest
}

export interface PartStatus extends VectorIndexStatus {
  /** Of each of its graphs: tenants have their own. */
  readonly calibrations: readonly (readonly CalibrationRow[])[]
}

/** Ascending, by the operator's own distances. */
export interface Nearest {
  /** The rows' keys behind their table's prefix. */
  readonly names: readonly string[]
  readonly distances: Float64Array
  /** The part has no others. */
  readonly isAll: boolean
  readonly visited: number
  /** No graph has served. */
  readonly isRead: boolean
}

/** A part with fewer entries is measured whole. */
export const FEW_ENTRIES = 200

/** A graph is known by its span: after a split or merge there are others. */
export const partName = ({ from, to }: Span): string => `${from.length} ${from}${to}`

export function partOf({ distance: _, ...spec }: VectorIndexSpec, route: Route): Part {
  return { spec, route }
}
