/**
 * A piece of a plan is the same plan over a store in which some scans find only a part of their keys. So no operator knows of
 * pieces, and one piece after the other gives the rows in the order in which one scan would.
 *
 *     orders_2024 [──── 0 ────|──── 1 ────|── 2 ──]   orders_2025 [─ 2 ─|──── 3 ────]
 */
import { LRUCache } from 'lru-cache'
import type { Key, Oid } from '../../../storage/keys/brand.ts'
import { between, successor } from '../../../storage/keys/map.ts'
import { type Kv, PAGE_HEADER_BYTES, type Reader, type Span, type Txn } from '../../../storage/kv/kv.ts'
import type { Counters } from '../counters.ts'

/** Of each scan that is split: the keys that it reads, and which of them are seen. Empty: everything is. */
export type Piece = readonly { readonly rows: Span; readonly seen: Span }[]

/** Up to `count` pieces of about the same size, which hold each key of the spans once. */
export function piecesOf(spans: readonly Span[], count: number, kv: Kv, reader: Reader): Piece[] {
  const wanted = Math.max(PARTS_MIN, count * PARTS_A_PIECE)
  const partsOf = (rows: Span) =>
    kv.approximateBytes(rows) < MEASURED_BYTES_MIN ? firstRows(rows, reader) : measuredParts(rows, wanted, kv)
  const parts = spans.flatMap((rows, scan) => partsOf(rows).map((part) => ({ ...part, scan })))
  const total = parts.reduce((sum, { bytes }) => sum + bytes, 0)
  const pieces: { rows: Span; seen: Span }[][] = []
  let before = 0
  let last = -1
  for (const { from, to, bytes, scan } of parts) {
    const number = Math.min(count - 1, Math.floor(((before + bytes / 2) / (total || 1)) * count))
    before += bytes
    if (number > last) pieces.push(spans.map((rows) => ({ rows, seen: { from: rows.from, to: rows.from } })))
    last = number
    const own = pieces.at(-1)![scan]!
    own.seen = { from: own.seen.from < own.seen.to ? own.seen.from : from, to }
  }
  return pieces
}

/**
 * Adds what a piece of one table sees of tables that are joined to it by the first column of their keys, which has `keyBytes`.
 * `own` and `others` are their rows.
 */
export function withAligned(piece: Piece, own: Span, others: readonly Span[], keyBytes: number): Piece {
  const { from, to } = piece[0]!.seen
  const valueIn = (key: Key, rows: Span) => (rows.from + key.slice(own.from.length).slice(0, keyBytes)) as Key
  // A cut between two rows of one value leaves that value on both sides.
  const endIn = (rows: Span) =>
    to.length > own.from.length + keyBytes ? successor(valueIn(to, rows)) : valueIn(to, rows)
  return [
    ...piece,
    ...others.map((rows) => ({ rows, seen: { from: valueIn(from, rows), to: to >= own.to ? rows.to : endIn(rows) } })),
  ]
}

type Sizes = Pick<Kv, 'approximateBytes'>

export interface Part extends Span {
  readonly bytes: number
}

/** A span is cut into uneven parts, of which even pieces are made. */
const PARTS_MIN = 32
const PARTS_A_PIECE = 3
/** The store cannot tell the sizes of parts of less. */
const MEASURED_BYTES_MIN = 64 << 10
const PART_BYTES_MIN = 16 << 10
/** Of a small table: its first rows are parts of their own. */
const FIRST_ROWS = 64
/** Sizes that are asked for one table: keys with a long common beginning take eight for each byte of it. */
const LOOKS_MAX = 1024

/** Any cuts are right; they are even for as long as the table keeps about its size. */
const known = new LRUCache<string, { readonly bytes: number; readonly parts: readonly Part[] }>({ max: 1024 })

/** About `wanted` of them. */
export function measuredParts(rows: Span, wanted: number, kv: Sizes): readonly Part[] {
  const bytes = kv.approximateBytes(rows)
  if (bytes < MEASURED_BYTES_MIN) return [{ ...rows, bytes }]
  const name = `${wanted} ${rows.from.length} ${rows.from}${rows.to}`
  const before = known.get(name)
  if (before !== undefined && Math.abs(bytes - before.bytes) <= before.bytes / 8) return before.parts
  const parts = halved({ ...rows, bytes }, Math.max(bytes / wanted, PART_BYTES_MIN), kv)
  known.set(name, { bytes, parts })
  return parts
}

/** Cuts the largest part in the middle of its keys, again and again. */
function halved(whole: Part, bytesMax: number, kv: Sizes): Part[] {
  const parts = [whole]
  for (let looks = 0; looks < LOOKS_MAX; looks++) {
    const at = parts.reduce((largest, part, i) => (part.bytes > parts[largest]!.bytes ? i : largest), 0)
    const { from, to, bytes } = parts[at]!
    if (bytes <= bytesMax) break
    const cut = between(from, to)
    // Nothing lies between a key and the same with zeros behind it.
    if (cut <= from || cut >= to) break
    const below = Math.min(bytes, kv.approximateBytes({ from, to: cut }))
    parts.splice(at, 1, { from, to: cut, bytes: below }, { from: cut, to, bytes: bytes - below })
  }
  return parts
}

function firstRows(rows: Span, reader: Reader): Part[] {
  const cuts: Key[] = []
  const scanner = reader.scan(rows)
  try {
    const page = scanner.next(FIRST_ROWS)
    for (let at = 0; page !== undefined && at < page.bytes;) {
      const end = at + PAGE_HEADER_BYTES + page.buffer.readUInt32LE(at)
      if (at > 0) cuts.push(page.buffer.latin1Slice(at + PAGE_HEADER_BYTES, end) as Key)
      at = end + page.buffer.readUInt32LE(at + 4)
    }
  } finally {
    scanner.close()
  }
  return [rows.from, ...cuts].map((from, i) => ({ from, to: cuts[i] ?? rows.to, bytes: 1 }))
}

/** Thrown by what only a session's own thread has. */
export class NeedsSession extends Error {}

/** What operators read a piece through. `ahead`: there is a core to spare for its scans. */
export function readerOf(piece: Piece, reader: Reader, ahead = false): Txn {
  const own: Reader = {
    snapshot: reader.snapshot,
    isPlain: reader.isPlain,
    hasBeneath: false,
    get: (key) => reader.get(key),
    getMany: (keys) => reader.getMany(keys),
    getNamed: (entries) => reader.getNamed(entries),
    hasFarRows: () => reader.hasFarRows(),
    expect: (spans) => reader.expect(spans),
    allAt: (keys) => keys,
    seenAs: (key) => key,
    scan(span, options) {
      const seen = piece.find(({ rows }) => rows.from <= span.from && span.from < rows.to)?.seen
      if (seen === undefined) return reader.scan(span, options)
      const [, from] = [seen.from, span.from].sort() as [Key, Key]
      const [to] = [seen.to, span.to].sort() as [Key, Key]
      return reader.scan({ from, to }, { ...options, ahead: ahead && options?.ahead !== false })
    },
  }
  return Object.setPrototypeOf(own, NOTHING_ELSE) as Txn
}
/** As a prototype: whoever asks for more than the object has needs the session. */
export const NOTHING_ELSE: object = new Proxy(
  {},
  {
    get(_, name) {
      throw new NeedsSession(String(name))
    },
  },
)

/** What a piece has counted for the pg_stat views. */
export interface Counts {
  readonly relations: readonly (readonly [relation: Oid, scans: number, rowsRead: number, rowsFetched: number])[]
  readonly temporaryFiles: number
  readonly temporaryBytes: number
  /** Its temporary files, for the log. */
  readonly spilled: readonly (readonly [path: string, bytes: number])[]
}

export const countsOf = (counters: Counters, spilled: Counts['spilled']): Counts => ({
  relations: Array.from(counters.copy().relations, ([oid, each]) => [oid, each.scans, each.rowsRead, each.rowsFetched]),
  temporaryFiles: counters.temporaryFiles,
  temporaryBytes: counters.temporaryBytes,
  spilled,
})

/** `begun`: tables and indexes whose scan an earlier piece has counted. */
export function addCounts(to: Counters, counts: Counts, begun: readonly Oid[]): void {
  for (const [relation, scans, rowsRead, rowsFetched] of counts.relations) {
    const counted = to.relation(relation)
    if (!begun.includes(relation)) counted.scans += scans
    counted.rowsRead += rowsRead
    counted.rowsFetched += rowsFetched
  }
  to.temporaryFiles += counts.temporaryFiles
  to.temporaryBytes += counts.temporaryBytes
}
