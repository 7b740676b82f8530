/**
 * The other nodes of a distributed cluster, as a Gather sees them, and which of them gets which piece. A scan is cut at the borders
 * of its ranges, and by size where this node can tell it. A part goes to its range's leader until that has its share of the work,
 * then to another node that has all that the part reads. Neighbours that go to the same node are one piece.
 *
 *     ranges, their leaders     [──── a ────|──── a ────|──── b ────|──── a ────]
 *     pieces, their nodes       [────── a ──────|── c ──|──── b ────|─ b ─|─ c ─]
 */
import type { NodeId, RangeId } from '../../../storage/keys/brand.ts'
import type { Kv, Route, Span } from '../../../storage/kv/kv.ts'
import type { Question } from '../../catalog/mirror.ts'
import type { PieceEvent, Task } from './messages.ts'
import { measuredParts, type Piece } from './pieces.ts'

export interface Nodes {
  readonly self: NodeId
  /** The others that take fragments now. */
  ready(): readonly NodeId[]
  nameOf(node: NodeId): string
  routesIn(span: Span): readonly Route[]
  /** This node's own store shows it. */
  has(route: Route): boolean
  /** The last event is `done`, `failed` or `refused`: also when the node dies or falls silent. None comes during this call. */
  start(node: NodeId, task: NodeTask, listener: NodeListener): NodeJob
}

/** Of one piece. */
export interface NodeTask extends Omit<Task, 'claims'> {
  /** All that it reads. */
  readonly routes: readonly Route[]
}
export interface NodeListener {
  heard(event: PieceEvent): void
  /** The answer to that question about the catalog, and to those that are likely to follow. */
  answers(question: Question): readonly (readonly [Question, string])[]
}
export interface NodeJob {
  taken(bytes: number): void
  stop(): void
}

/** Where a piece runs. */
export interface Place {
  /** To be tried in this order, before this node; none for a piece of its own. */
  readonly nodes: readonly NodeId[]
  /** Of the scans that are split. */
  readonly ranges: readonly RangeId[]
  readonly routes: readonly Route[]
}

export interface Spreading {
  readonly nodes: Nodes
  readonly kv: Pick<Kv, 'approximateBytes'>
  /** Of the scans that are split. */
  readonly spans: readonly Span[]
  /** What each piece reads whole. */
  readonly common: readonly Span[]
  /** Adds the stretches of the tables that are joined on the split key. */
  aligned(piece: Piece): Piece
  /** Threads of this node that take pieces, and how many pieces they want. */
  readonly ownThreads: number
  readonly ownPieces: number
}

/** Parts that a table is cut into, about: they make the nodes' shares even. */
const PARTS = 48
/** Of its share: a node that has so much begins no further piece. */
const NEARLY = 0.85

interface Part extends Span {
  readonly scan: number
  readonly range: RangeId
  readonly bytes: number
  /** The leader first. */
  readonly able: readonly NodeId[]
}

/** undefined: no other node would get anything. */
export function spread(work: Spreading): { readonly pieces: Piece[]; readonly places: Place[] } | undefined {
  const { nodes, spans, common } = work
  const parts = partsOf(work)
  if (parts === undefined) return undefined
  const chosen = nodesFor(parts, nodes.self, work.ownThreads)
  if (chosen.every((node) => node === nodes.self)) return undefined

  const ownBytes = sum(parts.filter((_, i) => chosen[i] === nodes.self)) / work.ownPieces
  const groups: { readonly node: NodeId; readonly parts: Part[] }[] = []
  parts.forEach((part, i) => {
    const [last, node] = [groups.at(-1), chosen[i]!]
    if (last?.node === node && (node !== nodes.self || sum(last.parts) < ownBytes)) last.parts.push(part)
    else groups.push({ node, parts: [part] })
  })
  const pieces = groups.map((group) => work.aligned(pieceOf(spans, group.parts)))
  const places = groups.map(({ node, parts: own }, i): Place => {
    const ranges = [...new Set(own.map(({ range }) => range))]
    if (node === nodes.self) return { nodes: [], ranges, routes: [] }
    const others = own[0]!.able.filter(
      (other) => other !== node && other !== nodes.self && own.every(({ able }) => able.includes(other)),
    )
    return { nodes: [node, ...others], ranges, routes: routesOf(nodes, [...seenIn(pieces[i]!), ...common])! }
  })
  return { pieces, places }
}

/** undefined: it is not known where some of it lies. */
export function routesOf(nodes: Nodes, spans: readonly Span[]): readonly Route[] | undefined {
  const all = spans.map((span) => nodes.routesIn(span))
  const isWhole = (routes: readonly Route[], i: number): boolean =>
    routes.at(-1)?.to === spans[i]!.to &&
    routes.every(({ from }, at) => from === (routes[at - 1]?.to ?? spans[i]!.from))
  return all.every(isWhole) ? all.flat() : undefined
}

function partsOf({ nodes, kv, spans, common, aligned }: Spreading): readonly Part[] | undefined {
  const holding = (among: readonly NodeId[], routes: readonly Route[] | undefined): readonly NodeId[] =>
    among.filter((node) => routes?.every((route) => route.upTo === undefined && route.nodes.includes(node)))
  const ready = holding(nodes.ready(), routesOf(nodes, common))
  if (ready.length === 0 || routesOf(nodes, spans) === undefined) return undefined
  const routes = spans.flatMap((span, scan) => nodes.routesIn(span).map((route) => ({ route, scan })))
  const sizes = routes.map(({ route }) => (route.nodes.includes(nodes.self) ? kv.approximateBytes(route) + 1 : 0))
  const known = sizes.filter((bytes) => bytes > 0)
  // A range that lies elsewhere is taken to be like the others.
  const usual = known.length === 0 ? 1 : known.reduce((a, b) => a + b) / known.length
  return routes.flatMap(({ route, scan }, i) => {
    const { from, to } = route
    const parts =
      sizes[i] === 0 ? [{ from, to, bytes: usual }] : measuredParts({ from, to }, Math.ceil(PARTS / routes.length), kv)
    return parts.map((part): Part => {
      const others = holding(ready, routesOf(nodes, seenIn(aligned(pieceOf(spans, [{ ...part, scan }])))))
      const able = route.nodes.filter((node) => node === nodes.self || others.includes(node))
      return { ...part, bytes: part.bytes + 1, scan, range: route.id, able }
    })
  })
}

function nodesFor(parts: readonly Part[], self: NodeId, ownThreads: number): readonly NodeId[] {
  const threadsOf = (node: NodeId): number => (node === self ? ownThreads : 1)
  const loads = new Map(parts.flatMap(({ able }) => able.map((node) => [node, 0] as [NodeId, number])))
  const share = sum(parts) / [...loads.keys()].reduce((threads, node) => threads + threadsOf(node), 0)
  let last = self
  return parts.map(({ able, bytes }, i) => {
    const loadOf = (node: NodeId): number => (loads.get(node)! + bytes / 2) / threadsOf(node)
    const willing = able.filter((node) => threadsOf(node) > 0)
    const [least] = [...willing].sort((a, b) => loadOf(a) - loadOf(b))
    const fits = (node: NodeId | undefined): boolean => willing.includes(node!) && loadOf(node!) <= share
    // A scrap is not worth a piece of its own.
    const stays = willing.includes(last) && (fits(last) || loadOf(least!) > share * NEARLY)
    if (able[0] !== parts[i - 1]?.able[0] && fits(able[0])) last = able[0]!
    else if (!stays) last = least ?? self
    loads.set(last, (loads.get(last) ?? 0) + bytes)
    return last
  })
}

/** Of parts that follow one another. */
function pieceOf(spans: readonly Span[], parts: readonly (Span & { readonly scan: number })[]): Piece {
  return spans.map((rows, scan) => {
    const own = parts.filter((part) => part.scan === scan)
    return { rows, seen: { from: own[0]?.from ?? rows.from, to: own.at(-1)?.to ?? rows.from } }
  })
}

const seenIn = (piece: Piece): Span[] => piece.map(({ seen }) => seen).filter(({ from, to }) => from < to)
const sum = (parts: readonly Part[]): number => parts.reduce((total, { bytes }) => total + bytes, 0)
