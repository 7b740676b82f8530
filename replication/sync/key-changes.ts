/**
 * Rows are known by their keys, so a changed key is a delete and an insert. Each of the two histories gets a mark that names the other,
 * by which a peer can tell that they are one row. A link counts only while both ends have their marks.
 *
 *     ["1"] gone, to ["2"]   ◀──▶   ["2"] gone, from ["1"], to ["3"]   ◀──▶   ["3"] there, from ["2"]
 */
import { type Author, type Copy, DEFAULT_RANK, Draft, type Note } from './copy.ts'
import { type History, REKEYED } from './history.ts'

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

export const isRekeyed = ({ writes }: History): boolean => writes.some(({ column }) => column.startsWith(REKEYED))

/** Where peers have changed one key to several, all take the same of them for the row's. */
export function otherKeyIn({ writes }: History, direction: Direction): string | undefined {
  const mark = markOf(direction)
  return writes.findLast(({ column }) => column.startsWith(mark))?.column.slice(mark.length)
}

/** Of the history that is reached from `key` in that direction. */
export const leadsBack = ({ writes }: History, direction: Direction, key: string): boolean =>
  writes.some(({ column }) => column === markOf(direction === 'to' ? 'from' : 'to') + key)
