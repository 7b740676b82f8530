/**
 * What peers say to each other, as JSON, and a history as it is sent and stored. Everything that is read is checked here.
 *
 *     hello ──▶  ◀── hello | refusal        then, either way:   batch ──▶  ◀── ack        ask ──▶  ◀── level
 *
 * Both speak the highest version that both list. Fields that are not known are ignored.
 */
import { byName, GONE, type History, REKEYED, ROW, THERE, type Write } from './history.ts'
import type { Columns } from './names.ts'
import { isDecimal } from './values.ts'

export const VERSIONS: readonly number[] = [1]
export const BATCH_ROWS_MAX = 1024

export interface Hello {
  readonly type: 'hello'
  readonly versions: readonly number[]
  readonly node: string
  /** New whenever the node's store was restored or copied: what it had acknowledged may be gone. */
  readonly writer: string
  /** Whom the caller means to reach. */
  readonly to?: string
  /** It removes the mark of a dropped column that it still has (copy.ts). Earlier releases do not. */
  readonly heedsDrops?: boolean
  /** It compares columns (names.ts): batches and acks tell those of their tables, and a first ack of nothing those of all. */
  readonly pairsColumns?: boolean
}
export type TableColumns = readonly (readonly [table: string, columns: Columns])[]
interface Told {
  readonly columns?: TableColumns
}
export interface SentRow {
  readonly table: string
  /** A JSON list of the key's texts. */
  readonly key: string
  readonly history: unknown
}
/** How far a node is with the one that asks. */
export interface Level {
  readonly type: 'level'
  readonly acknowledged: number
  readonly sent: number
  readonly latest: number
  /** Rows that wait for a transaction of the program, and rows that cannot be applied or sent. */
  readonly busy: number
  readonly unapplied: number
}
export type Message =
  | Hello
  | Level
  | { readonly type: 'refusal'; readonly reason: string }
  | ({
      readonly type: 'batch'
      readonly upTo: number
      readonly isLast: boolean
      readonly rows: readonly SentRow[]
    } & Told)
  | ({ readonly type: 'ack'; readonly upTo: number } & Told)
  | { readonly type: 'ask' }

export const isNodeId = (id: unknown): id is string => typeof id === 'string' && /^[\w.:@-]{1,64}$/.test(id)
const isWriter = (id: unknown): id is string => typeof id === 'string' && /^[\w.:@-]{1,64}\/\w{1,32}$/.test(id)
const isCount = (n: unknown): n is number => Number.isSafeInteger(n) && (n as number) >= 0
/** As the database can hold it: no NUL, no half of a surrogate pair. */
export const isText = (text: unknown): text is string => typeof text === 'string' && !/[\0\p{Cs}]/u.test(text)
/** The year 255,000: JavaScript's dates and PostgreSQL's both reach it. */
const TIME_MAX = 8e15

function isKey(key: unknown): boolean {
  const parts = isText(key) ? parsed(key) : undefined
  return Array.isArray(parts) && parts.length > 0 && parts.every(isText)
}

const isNamedList = (list: unknown, isValue: (value: unknown) => boolean): boolean =>
  Array.isArray(list) && list.every((each) => Array.isArray(each) && isText(each[0]) && isValue(each[1]))
const isColumns = (columns: unknown): boolean => isNamedList(columns, isText)

function parsed(text: string): unknown {
  try {
    return JSON.parse(text)
  } catch (cause) {
    throw new Error('malformed JSON', { cause })
  }
}

function check(isRight: boolean, what: string): asserts isRight {
  if (!isRight) throw new Error(`malformed ${what}`)
}

const CHECKS: Readonly<Record<Message['type'], (fields: Record<string, unknown>) => boolean>> = {
  hello: ({ versions, node, writer, to }) =>
    Array.isArray(versions) &&
    versions.every(isCount) &&
    isNodeId(node) &&
    isWriter(writer) &&
    (to === undefined || isNodeId(to)),
  refusal: ({ reason }) => typeof reason === 'string',
  batch: ({ upTo, isLast, rows, columns = [] }) =>
    isNamedList(columns, isColumns) &&
    isCount(upTo) &&
    typeof isLast === 'boolean' &&
    Array.isArray(rows) &&
    rows.length <= BATCH_ROWS_MAX &&
    rows.every((row: Partial<SentRow> | null) => isText(row?.table) && isKey(row?.key)),
  ack: ({ upTo, columns = [] }) => isCount(upTo) && isNamedList(columns, isColumns),
  ask: () => true,
  level: ({ acknowledged, sent, latest, busy, unapplied }) =>
    [acknowledged, sent, latest, busy, unapplied].every(isCount),
}

/** Throws when it is none. A batch's histories are checked by `readHistory`. */
export function readMessage(text: string): Message {
  const message = parsed(text) as Record<string, unknown> | null
  const type = message?.type as Message['type']
  check(typeof type === 'string' && Object.hasOwn(CHECKS, type) && CHECKS[type](message!), 'message')
  return message as Message
}

/**
 * [[[writer, seen], …], [[column, kind, value, writer's place, serial, rank, time, (place and serial of what it resets or restates)], …], ([blanks, …])]
 *
 * The trailing blanks of `padded` columns come last, one string for each write. Earlier releases read such a column without them, and
 * would refuse a value that they do not find again.
 */
export function printHistory({ seen, writes }: History, padded: readonly string[] = []): string {
  const writers = [...seen].sort(([a], [b]) => (a < b ? -1 : 1))
  const places = new Map(writers.map(([writer], place) => [writer, place]))
  const blanks = writes.map(({ column, value }) => (value !== null && padded.includes(column) ? blanksOf(value) : ''))
  const printed = writes.map(({ column, kind, value, writer, serial, rank, at, restates, of = restates }, i) => [
    ...[column, kind, value?.slice(0, value.length - blanks[i]!.length) ?? null, places.get(writer), serial, rank, at],
    ...(of === undefined ? [] : [places.get(of.writer), of.serial]),
  ])
  return JSON.stringify(blanks.some((each) => each !== '') ? [writers, printed, blanks] : [writers, printed])
}

function blanksOf(text: string): string {
  let end = text.length
  while (text[end - 1] === ' ') end--
  return text.slice(end)
}

/** Of the parsed JSON. Throws when it is none. */
export function readHistory(json: unknown): History {
  check(Array.isArray(json) && Array.isArray(json[0]) && Array.isArray(json[1]), 'history')
  const [writers, printed, blanks = []] = json as [[string, number][], unknown[], unknown?]
  check(Array.isArray(blanks) && blanks.every((each) => isText(each) && blanksOf(each) === each), 'history')
  check(
    writers.every((each) => Array.isArray(each) && isWriter(each[0]) && isCount(each[1]) && each[1] <= TIME_MAX),
    'history',
  )
  const seen = new Map(writers)
  const named = (place: unknown, serial: unknown): { writer: string; serial: number } => {
    check(isCount(place) && place < writers.length && isCount(serial) && serial > 0, 'write')
    check(serial <= writers[place]![1], 'write')
    return { writer: writers[place]![0], serial }
  }
  const writes = printed.map((fields, i): Write => {
    check(Array.isArray(fields), 'write')
    const [column, kind, bare, place, serial, rank, at, ofPlace, ofSerial] = fields
    const value = typeof bare === 'string' ? bare + (blanks[i] ?? '') : bare
    check(isText(column) && Number.isInteger(rank) && Number.isInteger(at) && Math.abs(at) <= TIME_MAX, 'write')
    check(fits(column, kind, value), 'write')
    const of = kind === 'reset' ? { of: named(ofPlace, ofSerial) } : {}
    const restates =
      (kind === 'value' || kind === 'item') && ofPlace !== undefined ? { restates: named(ofPlace, ofSerial) } : {}
    return { column, kind, value, ...named(place, serial), rank, at, ...of, ...restates }
  })
  const isOrdered = writes.every((write, i) => i === 0 || byName(writes[i - 1]!, write) < 0)
  check(seen.size === writers.length && isOrdered, 'history')
  return { seen, writes }
}

function fits(column: string, kind: unknown, value: string | null): boolean {
  if (column === ROW) return kind === 'value' && (value === THERE || value === GONE)
  if (column.startsWith(REKEYED)) return kind === 'value' && value === null && isKey(column.slice(column.indexOf('[')))
  if (kind === 'count' || kind === 'reset') return isDecimal(value)
  return kind === 'item' ? isText(value) : kind === 'value' && (value === null || isText(value))
}
