/**
 * Peers name a row by the text of its key, and equal keys may have several: 1.0 and 1.00, 'Ann' and 'ann' in citext. Where two such rows
 * meet, one history is moved into the other, and the row that it leaves is deleted:
 *
 *     ["1.00"]   b1 b2 ──────┐ ──▶ gone
 *     ["1.0"]    a1 a2 ──────┴───▶ a1 a2 b'1 b'2        as if both peers had written under one key
 *
 * Every peer that does so gives the moved writes the same names, so nothing counts twice. The delete is weaker than any write: a change
 * that did not know of it brings the row back, and is moved in its turn. All of it is ordinary history to peers of earlier releases.
 */
import { createHash } from 'node:crypto'
import { type Author, type Copy, DEFAULT_RANK, Draft } from './copy.ts'
import { byName, GONE, type History, merge, ROW, type Write } from './history.ts'

const MOVED = '/moved_'

/** Histories move only this way, so that no write comes back to where it was made. */
export const staysBefore = (key: string, other: string): boolean => key < other

/** `key`: of the row that is left. The table has to be brought to both copies' targets afterwards. */
export function joinCopies(
  staying: Copy,
  left: Copy,
  key: string,
  author: Author,
): readonly [staying: Copy, left: Copy] {
  const draft = new Draft({ history: left.history, shown: left.history.writes }, author)
  draft.drop(({ column }) => column === ROW)
  draft.add({ column: ROW, kind: 'value', value: GONE, at: author.now, rank: DEFAULT_RANK })
  return [
    { ...staying, history: merge(staying.history, moved(left.history, key)) },
    { ...left, history: draft.copy.history },
  ]
}

/** Writers count their writes for each row, so they need other names there. What was moved before has one. */
function moved({ seen, writes }: History, key: string): History {
  const renamed = (writer: string): string =>
    writer.includes(MOVED)
      ? writer
      : `${writer.split('/')[0]}${MOVED}${createHash('sha256').update(`${writer} ${key}`).digest('hex').slice(0, 24)}`
  const asMoved = ({ of, restates, ...write }: Write): Write => ({
    ...write,
    writer: renamed(write.writer),
    ...(of !== undefined && { of: { ...of, writer: renamed(of.writer) } }),
    ...(restates !== undefined && { restates: { ...restates, writer: renamed(restates.writer) } }),
  })
  return {
    seen: new Map(Array.from(seen, ([writer, count]) => [renamed(writer), count])),
    writes: writes
      .filter(({ column, rank }) => column !== ROW || rank !== DEFAULT_RANK)
      .map(asMoved)
      .sort(byName),
  }
}
