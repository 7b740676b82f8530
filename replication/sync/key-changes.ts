/**
 * Rows are known by their keys, so a changed key is a delete and an insert. Each of the two histories gets a mark that names the other,
 * by which a peer can tell that they are one row. A link counts only while both ends have their marks.
 *
 *     ["1"] gone, to ["2"]   ◀──▶   ["2"] gone, from ["1"], to ["3"]   ◀──▶   ["3"] there, from ["2"]
 */
import { type Author, type Copy, DEFAULT_RANK, Draft, type Note, type Rules } from './copy.ts'
import { DROPPED, type History, nameOf, REKEYED, ROW, type Write } from './history.ts'
import { isDecimal, isThere, minus, scaleOf, times, type Values, valuesOf, winnerOf } from './values.ts'

export type Direction = 'from' | 'to'

const markOf = (direction: Direction): string => `${REKEYED}${direction}.`

/** A delete keeps where its row came from; an insert is another row, and keeps nothing. */
export function withKeyChanges(copy: Copy, notes: readonly Note[], author: Author): Copy {
  if (!isRekeyed(copy.history) && notes.every(({ otherKey }) => otherKey === undefined)) return copy
  const draft = new Draft(copy, author)
  for (const { operation, otherKey } of notes) {
    if (operation !== 'insert' && operation !== 'delete') continue
    const mark = markOf(operation === 'insert' ? 'from' : 'to')
    draft.drop(({ column }) => column.startsWith(operation === 'insert' ? REKEYED : mark))
    if (otherKey !== undefined)
      draft.add({ column: mark + otherKey, kind: 'value', value: null, at: 0, rank: DEFAULT_RANK })
  }
  return draft.copy
}

/** What a row takes along to a new key, beside the values in its table. It is stored as JSON. */
export interface Baggage {
  /** Its counters as they were recorded: that must not count again. */
  readonly counted: readonly (readonly [column: string, value: string | null])[]
  /** What peers wrote in columns that the table lacks, or does not take. */
  readonly unseen: readonly Pick<Write, 'column' | 'value' | 'rank' | 'at'>[]
}

/** undefined: there is none. */
export function baggageOf(
  { history: { writes }, shown }: Copy,
  rules: Rules,
  except: readonly string[],
): Baggage | undefined {
  const held = valuesOf(shown)
  const counted = [...held].filter(([column]) => rules.get(column) === 'counter')
  const unseen = [...valuesOf(writes)]
    .filter(([column]) => !held.has(column) || except.includes(column))
    .filter(([column]) => winnerOf(writes, DROPPED + column) === undefined)
    .map(([column, value]) => {
      const own = writes.filter((write) => write.column === column)
      const most = (of: 'rank' | 'at'): number => own.reduce((top, write) => Math.max(top, write[of]), own[0]![of])
      return { column, value, rank: most('rank'), at: most('at') }
    })
  return counted.length + unseen.length === 0 ? undefined : { counted, unseen }
}

/** `notes`: of the row before it left. What was found in a counter, or converted, is nobody's count; what was counted meanwhile stays one. */
export function afterDdl(baggage: Baggage | undefined, notes: readonly Note[], rules: Rules): Baggage | undefined {
  const counted = new Map(baggage?.counted)
  let row: Values | undefined
  for (const { operation, columns, values, alteration } of notes) {
    row = values ?? row
    if (operation === 'found')
      for (const [column, value] of values ?? [])
        if (rules.get(column) === 'counter' && (!counted.has(column) || columns?.includes(column) === true))
          counted.set(column, value)
    if (alteration?.kind !== 'converted' || !counted.has(alteration.column)) continue
    const { column, value, factor, scale } = alteration
    const [recorded, before] = [counted.get(column), row?.get(column)]
    const isCounted = isDecimal(recorded) && isDecimal(before) && isDecimal(value)
    counted.set(
      column,
      isCounted ? minus(value, times(minus(before, recorded), factor, scale ?? scaleOf(value))) : value,
    )
  }
  return counted.size === 0 ? baggage : { counted: [...counted], unseen: baggage?.unseen ?? [] }
}

/** Of a row that was just recorded under its new key. Where the table has such a column by now, its NULL gives way; another value conflicts. */
export function withUnseen(copy: Copy, baggage: Baggage | undefined, author: Author): Copy {
  if (baggage === undefined || baggage.unseen.length === 0 || !isThere(copy.shown)) return copy
  const draft = new Draft(copy, author)
  const shown = new Set(copy.shown.map(nameOf))
  const hidden = copy.history.writes.filter((write) => !shown.has(nameOf(write)))
  const columns = new Set(baggage.unseen.map(({ column }) => column))
  // They are of the row that had this key before, unless a peer's change of it is still to be applied.
  if (!hidden.some(({ column }) => column === ROW)) draft.remove(hidden.filter(({ column }) => columns.has(column)))
  draft.drop(({ column, value }) => columns.has(column) && value === null)
  const { shown: left } = draft.copy
  for (const write of baggage.unseen) draft.add({ ...write, kind: 'value' })
  return { history: draft.copy.history, shown: left }
}

export const isRekeyed = ({ writes }: History): boolean => writes.some(({ column }) => column.startsWith(REKEYED))

/** Where peers have changed one key to several, all take the same of them for the row's. */
export function otherKeyIn({ writes }: History, direction: Direction): string | undefined {
  const mark = markOf(direction)
  return writes.findLast(({ column }) => column.startsWith(mark))?.column.slice(mark.length)
}

/** Of the history that is reached from `key` in that direction. */
export const leadsBack = ({ writes }: History, direction: Direction, key: string): boolean =>
  writes.some(({ column }) => column === markOf(direction === 'to' ? 'from' : 'to') + key)
