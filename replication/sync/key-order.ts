/**
 * A key travels as a list of values, and a table with PRIMARY KEY (b, a) would read one of (a, b) as another row. So a new row with such
 * a key gets a mark that names its columns.
 */
import { type Author, type Copy, DEFAULT_RANK, Draft } from './copy.ts'
import { KEYED } from './history.ts'
import { isThere } from './values.ts'

/** `before`: the copy before local changes were recorded. */
export function withKeyOrder(copy: Copy, before: Copy, key: readonly string[], author: Author): Copy {
  if (isThere(before.shown) || !isThere(copy.shown) || key.length === 1) return copy
  const draft = new Draft(copy, author)
  draft.drop(({ column }) => column.startsWith(KEYED))
  draft.add({
    column: KEYED + key.map(encodeURIComponent).join(','),
    kind: 'value',
    value: null,
    at: 0,
    rank: DEFAULT_RANK,
  })
  return draft.copy
}

/** Whether the row was written with the key's columns in another order. Other names say nothing: they may have been renamed. */
export const hasOtherKeyOrder = ({ history }: Copy, key: readonly string[]): boolean =>
  history.writes.some(({ column }) => {
    if (!column.startsWith(KEYED)) return false
    const names = column.slice(KEYED.length).split(',')
    const own = key.map(encodeURIComponent)
    return own.every((name) => names.includes(name)) && own.some((name, i) => names[i] !== name)
  })
