/**
 * The directory: which range has which keys. Ranges lie side by side and cover the whole key space. A store that was never cut has
 * no directory, and is range 1. The first cut also parts the tables from the system range, which keeps all else:
 *
 *     whole          [1                                    )
 *     split at k     [1 catalog, state)[2 tables … k)[3 k …)
 *     merge at k     [1 catalog, state)[4 tables …         )
 *
 * The left part of a split keeps its id, with a later epoch; what is merged gets a new id. No id is given twice. A directory is a
 * value: a change gives another one, and `writeChange` says what the system range has to store for it.
 */
import type { Batch, Engine } from '../engine/engine.ts'
import { type Key, type NodeId, type RangeId, rangeId } from '../keys/brand.ts'
import { invariant } from '../keys/invariant.ts'
import { FIRST_KEY, type KeySpan, LAST_KEY, rangeKey, rangeSpan, TABLES } from '../keys/map.ts'

export const SYSTEM_RANGE = rangeId(1)

/** What every copy of a range's log begins with. Only ranges that have replicas need it. */
export interface Origin {
  readonly voters: readonly NodeId[]
  readonly learners: readonly NodeId[]
  /** The ranges that had its keys before, and how far their logs had come: nothing of its own is applied before that. */
  readonly after: readonly (readonly [range: RangeId, index: number, term?: number])[]
}

/** Where a range is wanted. Its group gets there step by step; the answer to `place` does not wait for that. */
export interface Placement {
  /** They keep it, and vote. */
  readonly holders: readonly NodeId[]
  /** One of them. Absent: the system range's leader where that is a holder, else whoever is elected. */
  readonly leader?: NodeId | undefined
  /** When a person has asked for it, by the wall clock. */
  readonly byHandAt?: number | undefined
  /** Grows with every wish. */
  readonly number?: number
  /** At this index of its log the holders were its only members: others let their copies go. Absent while it moves. */
  readonly settledAt?: number | undefined
}

/** Stored as JSON. */
export interface RangeEntry extends KeySpan {
  readonly id: RangeId
  /** Grows whenever its span changes. */
  readonly epoch: number
  /** What people call its first key. */
  readonly label?: string | undefined
  /** Nobody asked for the cut at its first key: it may go when it is of no use any more. */
  readonly isAutomatic?: true | undefined
  readonly origin?: Origin | undefined
  /** Absent: every member of the system range is one of this, with the same vote. */
  readonly placement?: Placement | undefined
  /** Up to this index its log has writes of keys that a split has given to another range. */
  readonly narrowedAt?: number | undefined
  /** It was merged into another one, with its log at this index. It is listed until all its replicas have that. */
  readonly endedAt?: number
}

export interface Directory {
  /** In the order of their keys. */
  readonly ranges: readonly RangeEntry[]
  readonly lastId: number
}

const WHOLE: RangeEntry = { id: SYSTEM_RANGE, from: FIRST_KEY, to: LAST_KEY, epoch: 1 }
const LAST_ID = rangeKey('last')
const entryKey = (id: RangeId): Key => rangeKey(`directory/${id}`)

export const isWhole = ({ ranges }: Directory): boolean => ranges.length === 1

/** The place in `ranges` of the one that has the key. */
export function placeOf({ ranges }: Directory, key: Key): number {
  let low = 0
  for (let high = ranges.length - 1; low < high;) {
    const middle = (low + high + 1) >> 1
    if (ranges[middle]!.from <= key) low = middle
    else high = middle - 1
  }
  return low
}

/** Those that have keys of the span. */
export function rangesIn(directory: Directory, { from, to }: KeySpan): readonly RangeEntry[] {
  return directory.ranges.slice(placeOf(directory, from), placeOf(directory, to) + 1).filter((range) => range.from < to)
}

/** What a range keeps of the cut at its first key. */
export type Cut = Pick<RangeEntry, 'label' | 'isAutomatic'>

/** The same directory where a range begins there already; but an automatic cut that somebody asks for is automatic no longer. */
export function split(directory: Directory, key: Key, { label, isAutomatic }: Cut = {}): Directory {
  invariant(key >= TABLES.from && key < TABLES.to, 'only tables are cut')
  if (isWhole(directory) && key !== TABLES.from)
    return split(split(directory, TABLES.from), key, { label, isAutomatic })
  const place = placeOf(directory, key)
  const range = directory.ranges[place]!
  if (range.from === key) {
    if (isAutomatic || !range.isAutomatic) return directory
    return { ...directory, ranges: directory.ranges.with(place, { ...range, label, isAutomatic }) }
  }
  const id = rangeId(directory.lastId + 1)
  const left = { ...range, to: key, epoch: range.epoch + 1 }
  const right = { id, from: key, to: range.to, epoch: 1, label, isAutomatic }
  return { ranges: directory.ranges.toSpliced(place, 1, left, right), lastId: id }
}

/** Without the cuts that lie in the span; the same directory where there are none. The system range stays as it is. */
export function merge(directory: Directory, { from, to }: KeySpan): Directory {
  const isCut = (range: RangeEntry): boolean => range.from > TABLES.from && range.from >= from && range.from < to
  const first = directory.ranges.findIndex(isCut)
  if (first < 0) return directory
  const last = directory.ranges.findLastIndex(isCut)
  const left = directory.ranges[first - 1]!
  const id = rangeId(directory.lastId + 1)
  const { label, isAutomatic } = left
  const merged = { id, from: left.from, to: directory.ranges[last]!.to, epoch: 1, label, isAutomatic }
  return { ranges: directory.ranges.toSpliced(first - 1, last - first + 2, merged), lastId: id }
}

/** One range again. */
export const unite = ({ lastId }: Directory): Directory => ({ ranges: [WHOLE], lastId })

// ---- in the store

export function readDirectory(engine: Engine): Directory {
  const ranges = readEntries(engine).filter(({ endedAt }) => endedAt === undefined)
  ranges.sort((a, b) => (a.from < b.from ? -1 : 1))
  const lastId = readLastId(engine)
  if (ranges.length === 0) return { ranges: [WHOLE], lastId }
  const isClosed = ranges.every(({ from }, place) => from === (ranges[place - 1]?.to ?? FIRST_KEY))
  invariant(isClosed && ranges.at(-1)!.to === LAST_KEY, 'the ranges of the directory do not cover the keys')
  return { ranges, lastId }
}

/** It grows with every split and merge. */
const readLastId = (engine: Engine): number => engine.getRaw('state', LAST_ID)?.readDoubleLE(0) ?? SYSTEM_RANGE

/** Differs after every split, merge and change of a placement. */
export const readStamp = (engine: Engine): string => engine.getRaw('state', LAST_ID)?.toString('latin1') ?? ''

/** Those that have ended too, in no order. */
export function readEntries(engine: Engine): RangeEntry[] {
  const { from, to } = rangeSpan('directory/')
  return Array.from(engine.scanRaw('state', from, to), ([, value]) => JSON.parse(value.toString()) as RangeEntry)
}

export function putEntry(batch: Batch, entry: RangeEntry): void {
  batch.putRaw('state', entryKey(entry.id), Buffer.from(JSON.stringify(entry)))
}
export function deleteEntry(batch: Batch, id: RangeId): void {
  batch.deleteRaw('state', entryKey(id))
}

export function writeChange(batch: Batch, before: Directory, after: Directory): void {
  const stored = (directory: Directory) => new Set(isWhole(directory) ? [] : directory.ranges)
  const [old, now] = [stored(before), stored(after)]
  for (const range of old) if (!now.has(range)) deleteEntry(batch, range.id)
  for (const range of now) if (!old.has(range)) putEntry(batch, range)
  const stepsOf = ({ number = 0, settledAt }: Partial<Placement> = {}): number =>
    2 * number + (settledAt === undefined ? 0 : 1)
  const lastId = Buffer.alloc(16)
  lastId.writeDoubleLE(after.lastId)
  lastId.writeDoubleLE(
    after.ranges.reduce((sum, { placement }) => sum + stepsOf(placement), 0),
    8,
  )
  batch.putRaw('state', LAST_ID, lastId)
}
