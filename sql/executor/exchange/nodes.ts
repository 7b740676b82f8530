/**
 * The other nodes of a distributed cluster, as a Gather sees them, and which of them gets which piece. A scan is cut at the borders
 * of its ranges, and by size where this node can tell it. A part goes to its range's leader until that has its share of the work,
 * then to another node that has all that the part reads. Neighbours that go to the same node are one piece. Small tables are
 * sent along where that lets a piece run beside rows that this node lacks.
 *
 *     ranges, their leaders     [──── a ────|──── a ────|──── b ────|──── a ────]
 *     pieces, their nodes       [────── a ──────|── c ──|──── b ────|─ b ─|─ c ─]
 */
import type { NodeId, RangeId } from '../../../storage/keys/brand.ts'
import { coverAll } from '../../../storage/keys/map.ts'
import type { Kv, Reader, Route, Span } from '../../../storage/kv/kv.ts'
import type { Question } from '../../catalog/store/mirror.ts'
import type { Holders } from '../../vector/spread/holders.ts'
import { BATCH_ROWS } from '../operator.ts'
import type { PieceEvent, Task } from './messages.ts'
import { measuredParts, type Piece } from './pieces.ts'

export interface Nodes extends Holders {
  /** The last event is `done`, `failed` or `refused`: also when the node dies or falls silent. None comes during this call. */
  start(node: NodeId, task: NodeTask, listener: NodeListener): NodeJob
}

/** Of one piece. */
export interface NodeTask extends Omit<Task, 'claims'> {
  /** Together, all that it reads. */
  readonly routes: readonly Route[]
  readonly copies: readonly Copy[]
}
/** A small table or index, at the task's snapshot. */
export interface Copy extends Span {
  readonly pages: readonly Uint8Array[]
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
export interface Place extends Pick<NodeTask, 'routes' | 'copies'> {
  /** To be tried in this order, before this node; none for a piece of its own. */
  readonly nodes: readonly NodeId[]
  /** Of the scans that are split. */
  readonly ranges: readonly RangeId[]
}

export interface Spreading {
  readonly nodes: Nodes
  readonly kv: Pick<Kv, 'approximateBytes'>
  readonly reader: Reader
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
/** Of all that is sent along with one piece. */
const COPIED_BYTES_MAX = 4 << 20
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
  const { nodes, spans } = work
  const [others, read] = [nodes.ready(), routesOf(nodes, spans)]
  if (others.length === 0 || read === undefined) return undefined
  const copies = copiesFor(read, work)
  const common = work.common.filter(({ from }) => !copies.some((copy) => copy.from === from))
  const parts = partsOf(work, holding(others, routesOf(nodes, common)))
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
    if (node === nodes.self) return { nodes: [], ranges, routes: [], copies: [] }
    const next = own[0]!.able.filter(
      (other) => other !== node && other !== nodes.self && own.every(({ able }) => able.includes(other)),
    )
    return { nodes: [node, ...next], ranges, copies, routes: routesOf(nodes, [...seenIn(pieces[i]!), ...common])! }
  })
  return { pieces, places }
}

/** undefined: it is not known where some of it lies. */
function routesOf(nodes: Nodes, spans: readonly Span[]): readonly Route[] | undefined {
  const all = spans.map((span) => nodes.routesIn(span))
  return all.every((routes, i) => coverAll(routes, spans[i]!)) ? all.flat() : undefined
}

const holding = (among: readonly NodeId[], routes: readonly Route[] | undefined): readonly NodeId[] =>
  among.filter((node) => routes?.every((route) => route.upTo === undefined && route.nodes.includes(node)))

function copiesFor(read: readonly Route[], { nodes, kv, reader, common }: Spreading): readonly Copy[] {
  const leaders = read.filter((route) => !route.nodes.includes(nodes.self)).flatMap((route) => route.nodes.slice(0, 1))
  if (leaders.length === 0) return []
  const lacking = common.filter((span) => holding(leaders, routesOf(nodes, [span])).length < leaders.length)
  if (lacking.reduce((bytes, span) => bytes + kv.approximateBytes(span), 0) > COPIED_BYTES_MAX) return []
  let left = COPIED_BYTES_MAX
  const copies = lacking.map(({ from, to }) => {
    const pages: Uint8Array[] = []
    const scanner = reader.scan({ from, to }, { ahead: false })
    try {
      for (let page = scanner.next(BATCH_ROWS); page !== undefined && left >= 0; page = scanner.next(BATCH_ROWS)) {
        pages.push(new Uint8Array(page.buffer.subarray(0, page.bytes)))
        left -= page.bytes
      }
    } finally {
      scanner.close()
    }
    return { from, to, pages }
  })
  return left < 0 ? [] : copies
}

export const bytesOf = (copies: readonly Copy[]): number =>
  copies.flatMap(({ pages }) => pages).reduce((bytes, { length }) => bytes + length, 0)

/** `ready`: the other nodes that have what each piece reads whole. */
function partsOf({ nodes, kv, spans, aligned }: Spreading, ready: readonly NodeId[]): readonly Part[] {
  const routes = spans.flatMap((span, scan) => nodes.routesIn(span).map((route) => ({ route, scan })))
  const wanted = Math.ceil(PARTS / routes.length)
  const measured = routes.map(({ route: { from, to, nodes: holders } }) =>
    holders.includes(nodes.self) ? measuredParts({ from, to }, wanted, kv) : undefined,
  )
  const known = measured.flatMap((parts) => (parts === undefined ? [] : [sum(parts)]))
  // A range that lies elsewhere is taken to be like the others.
  const usual = known.reduce((a, b) => a + b, 0) / Math.max(1, known.length)
  return routes.flatMap(({ route, scan }, i) => {
    const holders = holding(ready, [route])
    return (measured[i] ?? [{ ...route, bytes: usual }]).map(({ from, to, bytes }): Part => {
      const beside = seenIn(aligned([{ rows: spans[scan]!, seen: { from, to } }]).slice(1))
      const others = beside.length === 0 ? holders : holding(holders, routesOf(nodes, beside))
      const able = route.nodes.filter((node) => node === nodes.self || others.includes(node))
      return { from, to, bytes: bytes + 1, scan, range: route.id, able }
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
const sum = (parts: readonly Pick<Part, 'bytes'>[]): number => parts.reduce((total, { bytes }) => total + bytes, 0)
