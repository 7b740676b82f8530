/**
 * What peers know of one row: the writes that nobody has overwritten yet, and how many writes of each writer were ever seen.
 * Who has seen a write and lacks it has overwritten it (Bieniusa et al. 2012), so two histories merge in any order, any number of
 * times, and without knowing the table:
 *
 *     a: title=x (a1) ──▶ title=y (a2) ─────────▶ merged: a2 and b1 stay, a1 is gone.
 *     b:      └─────────▶ title=z (b1) ─────┘     One of them is shown; the other is a conflict until somebody decides.
 *
 * Values are PostgreSQL's texts; `null` is NULL.
 */
import { mergeCounts } from '../crdt/vector-clock.ts'

/** The row's own column, in which each insert and update writes THERE and each delete GONE. No table has a column without a name. */
export const ROW = ''
export const THERE = 'there'
export const GONE = 'gone'
/** How the columns of marks begin (copy.ts, key-order.ts, key-changes.ts). A mark's value is NULL, so earlier releases just pass it on. */
export const DROPPED = '........dropped.'
export const CLEARED = '........cleared.'
export const KEYED = '........key.'
export const REKEYED = '........rekeyed.'
export const isKeyMark = (column: string): boolean => column.startsWith(KEYED) || column.startsWith(REKEYED)
export const isMark = (column: string): boolean =>
  column.startsWith(DROPPED) || column.startsWith(CLEARED) || isKeyMark(column)

export interface Write {
  readonly column: string
  /**
   * value: the column's; in a counter or a set, what it starts from. count: all that its writer has ever added to a counter.
   * reset: so much of a writer's count no longer counts. item: an element of a set.
   */
  readonly kind: 'value' | 'count' | 'reset' | 'item'
  readonly value: string | null
  /** Together they name the write: the writer's `serial`th in this row. */
  readonly writer: string
  readonly serial: number
  /** Of writes that did not know of each other the higher rank wins, then the later time (milliseconds). */
  readonly rank: number
  readonly at: number
  /** Of a reset: which count it has seen. */
  readonly of?: WriteName
  /** Of a value or an item that DDL has said again: the write that it stands for, and with which it is overwritten. */
  readonly restates?: WriteName
}
type WriteName = Pick<Write, 'writer' | 'serial'>

export interface History {
  readonly seen: ReadonlyMap<string, number>
  /** By writer and serial, so that equal histories look the same. */
  readonly writes: readonly Write[]
}

export const NO_HISTORY: History = { seen: new Map(), writes: [] }

export const nameOf = ({ writer, serial }: WriteName): string => `${serial} ${writer}`

export const byName = (a: Write, b: Write): number =>
  a.writer === b.writer ? a.serial - b.serial : a.writer < b.writer ? -1 : 1

/** The write as a program made it. */
export const originOf = ({ restates, writer, serial }: Write): WriteName => restates ?? { writer, serial }

/** The winner comes last. */
export const byStrength = (a: Write, b: Write): number => a.rank - b.rank || a.at - b.at || byName(a, b)

export function merge(own: History, other: History): History {
  const others = new Set(other.writes.map(nameOf))
  const writes = [
    ...own.writes.filter((write) => others.has(nameOf(write)) || isNewTo(other, write)),
    ...other.writes.filter((write) => isNewTo(own, write)),
  ]
  const seen = new Map(own.seen)
  mergeCounts(seen, other.seen)
  return { seen, writes: writes.sort(byName) }
}

/**
 * Who has overwritten a write has also overwritten what says it again. Where peers have said it with different values, the order of
 * merges may decide whether one of those is dropped; that then spreads like any removal.
 */
function isNewTo(history: History, write: Write): boolean {
  if (hasSeen(history, write)) return false
  const { restates } = write
  if (restates === undefined || !hasSeen(history, restates)) return true
  return history.writes.some((each) => nameOf(originOf(each)) === nameOf(restates))
}

const hasSeen = ({ seen }: History, { writer, serial }: WriteName): boolean => serial <= (seen.get(writer) ?? 0)

export const areSame = (a: readonly Write[], b: readonly Write[]): boolean =>
  a.length === b.length && a.every((write, i) => byName(write, b[i]!) === 0)

export const isSame = (a: History, b: History): boolean =>
  a.seen.size === b.seen.size &&
  [...a.seen].every(([writer, count]) => b.seen.get(writer) === count) &&
  areSame(a.writes, b.writes)
