/**
 * What the coordinator asks of a node that holds a range, and how that node answers from its store. A read says all that is needed,
 * and nothing is kept between two: any holder can take the next page of a scan.
 */
import type { Engine, Page, Scanner, ScanOptions } from '../../engine/engine.ts'
import { isRest, nextRow, rowKey, rowTimestamp, valueBytes } from '../../engine/page.ts'
import { type Key, type NodeId, type Timestamp, timestamp } from '../../keys/brand.ts'
import type { KeySpan } from '../../keys/map.ts'
import type { Route, Whereabouts } from '../whereabouts.ts'

/** A version that a scan has given. */
export interface Position {
  readonly key: Key
  readonly at: Timestamp
}
export type Newest = ReturnType<Engine['newest']>
export type ScanManner = Pick<ScanOptions, 'at' | 'reverse' | 'tombstones' | 'versions' | 'countOnly'>

/** Plain data, about the span of each route. */
export type Read =
  | { readonly kind: 'key'; readonly route: Route; readonly key: Key; readonly at: Timestamp }
  | KeysRead
  | ScanRead
  | { readonly kind: 'changed'; readonly route: Route; readonly after: Timestamp }
  | { readonly kind: 'size'; readonly route: Route }

export interface KeysRead {
  readonly kind: 'keys'
  /** The routes have the same nodes. */
  readonly parts: readonly KeysPart[]
  readonly at: Timestamp
  /** The answer may stop behind so many bytes. Nodes of earlier releases ask for all keys, and answer for all. */
  readonly bytesMax?: number
}
export interface KeysPart {
  readonly route: Route
  readonly keys: readonly Key[]
}
export interface ScanRead {
  readonly kind: 'scan'
  readonly route: Route
  readonly manner: ScanManner
  readonly after: Position | undefined
  readonly rows: number
  /** More spans of the same range, for as far as `rows` reaches. Nodes of earlier releases pass over them. */
  readonly further?: { readonly route: Route; readonly spans: readonly KeySpan[] }
}

export interface Answers {
  readonly key: { readonly found?: { readonly value: Uint8Array; readonly at: Timestamp }; readonly newest: Newest }
  /** For each part: a page's bytes, and how many of its keys were looked up. */
  readonly keys: { readonly pages: readonly Uint8Array[]; readonly counts?: readonly number[] }
  /** `last`: where to go on; none at the end. */
  readonly scan: {
    readonly rows: Uint8Array
    readonly count: number
    readonly last?: Position
    readonly further?: Further
  }
  readonly changed: { readonly isChanged: boolean }
  readonly size: { readonly bytes: number }
}
/** Of the first few of a read's further spans, each whole: their rows one after the other, and for each its count and its bytes. */
export interface Further {
  readonly rows: Uint8Array
  readonly sizes: readonly (readonly [count: number, bytes: number])[]
}
export type Answer = Answers[Read['kind']]

/** A read on its way. */
export interface Asked {
  /** Blocks. Text: why none of the holders has answered. */
  wait(): Answer | string
  /** In place of `wait`. */
  forget(): void
}
export type Ask = (read: Read) => Asked

/** An answer is cut off behind so many bytes of rows; one that only counts them, behind more. Also behind many keys without a row. */
const ANSWER_BYTES = 512 << 10
const COUNTED_BYTES = 8 << 20
const PAGE_ROWS = 4096
/** Looked up at once, at most: only then is it known how wide their rows are. */
const KEYS_MAX = 64
const FIRST: Timestamp = timestamp(1)
export const NEWEST: Timestamp = timestamp(Number.MAX_SAFE_INTEGER)

export function routesOf(read: Read): readonly Route[] {
  if (read.kind === 'keys') return read.parts.map(({ route }) => route)
  return read.kind === 'scan' && read.further !== undefined ? [read.route, read.further.route] : [read.route]
}

/** Asks one holder after the other through a plain function, which gives undefined for one that cannot answer. */
export function askInTurn(call: (node: NodeId, read: Read) => Answer | undefined): Ask {
  return (read) => ({
    wait() {
      for (const node of routesOf(read)[0]!.nodes) {
        const answer = call(node, read)
        if (answer !== undefined) return answer
      }
      return 'none of its nodes can answer'
    },
    forget() {},
  })
}

/** Undefined: this store does not show what the read asks for. The answer has its own bytes. Once it `isLate`, further spans are left out. */
export function answerRead(
  engine: Engine,
  whereabouts: Whereabouts,
  read: Read,
  isLate = (): boolean => false,
): Answer | undefined {
  for (;;) {
    const { losses } = whereabouts
    if (!routesOf(read).every((route) => whereabouts.has(route))) return undefined
    const answer = answerOf(engine, read, isLate)
    if (whereabouts.losses === losses) return answer
  }
}

function answerOf(engine: Engine, read: Read, isLate: () => boolean): Answer {
  switch (read.kind) {
    case 'key': {
      const newest = newestIn(engine, read.route, read.key)
      const found = newest && engine.get(read.key, atMost(read.route, read.at))
      if (found === undefined) return { newest }
      return { newest, found: { value: copyOf(found.buffer, found.start, found.end), at: found.timestamp } }
    }
    case 'keys':
      return getSome(engine, read)
    case 'scan':
      return scanAll(engine, read, isLate)
    case 'changed':
      return { isChanged: isChanged(engine, read.route, read.after) }
    case 'size':
      return { bytes: engine.approximateBytes(read.route.from, read.route.to) }
  }
}

export const keyBehind = (key: Key): Key => `${key}\0` as Key
export const atMost = ({ upTo }: Route, at: Timestamp): Timestamp => (upTo !== undefined && upTo < at ? upTo : at)
const copyOf = (buffer: Buffer, start: number, end: number): Buffer => Buffer.from(buffer.subarray(start, end))

function newestIn(engine: Engine, { upTo }: Route, key: Key): Newest {
  const newest = engine.newest(key)
  if (newest === undefined || upTo === undefined || newest.timestamp <= upTo) return newest
  const scanner = engine.scan({ from: key, to: keyBehind(key), at: upTo, tombstones: true })
  try {
    const page = scanner.next(1)
    return page && { timestamp: rowTimestamp(page.buffer, 0), deleted: valueBytes(page.buffer, 0) === 0 }
  } finally {
    scanner.close()
  }
}

function getSome(engine: Engine, { parts, at, bytesMax = Number.POSITIVE_INFINITY }: KeysRead): Answers['keys'] {
  const pages: Buffer[] = []
  const counts: number[] = []
  let room = bytesMax
  for (const { route, keys } of parts) {
    const found: Buffer[] = []
    let count = 0
    while (count < keys.length && room > 0) {
      const some = keys.slice(count, count + Math.min(count + 1, KEYS_MAX))
      const { buffer, bytes } = engine.getMany(some, atMost(route, at))
      found.push(copyOf(buffer, 0, bytes))
      count += some.length
      room -= bytes
    }
    pages.push(Buffer.concat(found))
    counts.push(count)
  }
  return { pages, counts }
}

function isChanged(engine: Engine, { from, to, upTo }: Route, after: Timestamp): boolean {
  if (!engine.changedSince(from, to, after)) return false
  if (upTo === undefined) return true
  const scanner = engine.scan({ from, to, at: upTo, tombstones: true })
  try {
    for (let page = scanner.next(PAGE_ROWS); page !== undefined; page = scanner.next(PAGE_ROWS))
      for (let o = 0; o < page.bytes; o = nextRow(page.buffer, o)) if (rowTimestamp(page.buffer, o) > after) return true
    return false
  } finally {
    scanner.close()
  }
}

function scanAll(engine: Engine, read: ScanRead, isLate: () => boolean): Answers['scan'] {
  const first = scanSome(engine, read, ANSWER_BYTES)
  if (read.further === undefined) return first
  const { route, spans } = read.further
  const wholes: Answers['scan'][] = []
  let [rows, bytes] = [read.rows - first.count, ANSWER_BYTES - first.rows.length]
  for (const span of first.last === undefined ? spans : []) {
    if (rows <= 0 || (wholes.length > 0 && isLate())) break
    const next = scanSome(engine, { ...read, route: { ...route, ...span }, after: undefined, rows }, bytes)
    if (next.last !== undefined) break
    wholes.push(next)
    rows -= next.count
    bytes -= next.rows.length
  }
  const sizes = wholes.map((whole) => [whole.count, whole.rows.length] as const)
  return { ...first, further: { rows: Buffer.concat(wholes.map((whole) => whole.rows)), sizes } }
}

function scanSome(engine: Engine, { route, manner, after, rows }: ScanRead, room: number): Answers['scan'] {
  const { from, to } = route
  // With keys, also where rows are only counted: the next read has to know where to begin.
  const scanner = scanAfter(
    engine,
    { ...manner, from, to, at: atMost(route, manner.at), countOnly: false, rests: true },
    after,
  )
  const [rowsMax, bytesMax] = manner.countOnly ? [Number.POSITIVE_INFINITY, COUNTED_BYTES] : [rows, room]
  const parts: Buffer[] = []
  try {
    for (let count = 0, bytes = 0; ;) {
      const page = scanner.next(Math.min(rowsMax - count, PAGE_ROWS))
      if (page === undefined) return { rows: Buffer.concat(parts), count }
      const place = placeOfLast(page)
      const last = positionAt(page.buffer, place)
      const rests = isRest(page.buffer, place)
      if (!manner.countOnly) parts.push(copyOf(page.buffer, 0, rests ? place : page.bytes))
      count += page.count - Number(rests)
      bytes += page.bytes
      // Behind all versions of that key.
      if (rests) return { rows: Buffer.concat(parts), count, last: { ...last, at: manner.reverse ? NEWEST : FIRST } }
      if (count >= rowsMax || bytes >= bytesMax) return { rows: Buffer.concat(parts), count, last }
    }
  } finally {
    scanner.close()
  }
}

export const lastOf = (page: Page): Position => positionAt(page.buffer, placeOfLast(page))
const positionAt = (buffer: Buffer, o: number): Position => ({ key: rowKey(buffer, o), at: rowTimestamp(buffer, o) })

function placeOfLast({ buffer, count }: Page): number {
  let o = 0
  for (let row = 1; row < count; row++) o = nextRow(buffer, o)
  return o
}

/** The scan without its rows up to `after`. */
export function scanAfter(engine: Engine, options: ScanOptions, after: Position | undefined): Scanner {
  if (after === undefined || after.key < options.from || after.key >= options.to) return engine.scan(options)
  const { reverse, versions } = options
  const plain = { ...options, countOnly: false, valueBytes: undefined }
  if (versions && !reverse) return versionsAfter(engine, plain, after)
  const rest = reverse ? { to: keyBehind(after.key) } : { from: after.key }
  const scanner = engine.scan({ ...plain, ...rest })
  const isGiven = (buffer: Buffer, o: number): boolean =>
    rowKey(buffer, o) === after.key && (!versions || rowTimestamp(buffer, o) <= after.at)
  return {
    next(rows) {
      for (let page = scanner.next(rows); page !== undefined; page = scanner.next(rows)) {
        let given = 0
        for (let o = 0; o < page.bytes && isGiven(page.buffer, o); o = nextRow(page.buffer, o)) given++
        if (given < page.count) return withoutFirst(page, given)
      }
      return undefined
    },
    close: () => scanner.close(),
  }
}

/** The key's newer versions are not read again: a busy row may have millions. */
function versionsAfter(engine: Engine, options: ScanOptions, { key, at }: Position): Scanner {
  const older = engine.scan({ ...options, from: key, to: keyBehind(key), at: timestamp(Math.min(options.at, at - 1)) })
  let others: Scanner | undefined
  return {
    next(rows) {
      const page = others === undefined ? older.next(rows) : undefined
      return page ?? (others ??= engine.scan({ ...options, from: keyBehind(key) })).next(rows)
    },
    close() {
      older.close()
      others?.close()
    },
  }
}

export function withoutFirst(page: Page, rows: number): Page {
  if (rows === 0) return page
  const { buffer, bytes, count } = page
  let o = 0
  for (let row = 0; row < rows && o < bytes; row++) o = nextRow(buffer, o)
  return { buffer: buffer.subarray(o), bytes: bytes - o, count: count - rows }
}

export const asBuffer = ({ buffer, byteOffset, length }: Uint8Array): Buffer => Buffer.from(buffer, byteOffset, length)
