/**
 * A conflict is a value that lost to one whose writer did not know of it. It is part of the row's history, so all peers list the same
 * ones, and a decision made on one of them reaches the others like any write.
 */
import { type Author, type Copy, DEFAULT_RANK, DROPPED_RANK, Draft } from './copy.ts'
import { byStrength, nameOf, ROW, THERE, type Write } from './history.ts'
import { isThere, valuesOf, winnerOf, writesOf } from './values.ts'

export interface Conflict {
  /** The same on every peer; unique within the row. */
  readonly name: string
  /** undefined: a delete met a change. Then the values are the whole row as JSON, and null for the delete. */
  readonly column: string | undefined
  readonly kept: string | null
  readonly lost: string | null
  readonly winner: Write
  readonly loser: Write
}

export function conflictsOf(writes: readonly Write[]): Conflict[] {
  const winners = new Map<string, Write>()
  const values = new Set<string>()
  const conflicts: Conflict[] = []
  // A default counts only where it has won, over what a dropped column held.
  const renewed = new Set(writes.filter(({ rank }) => rank === DROPPED_RANK).map(({ column }) => column))
  const counts = (write: Write): boolean =>
    write.rank !== DEFAULT_RANK || (renewed.has(write.column) && write === winnerOf(writes, write.column))
  const candidates = writes.filter((write) => write.kind === 'value' && counts(write))
  if (new Set(candidates.map(({ column }) => column)).size === candidates.length) return conflicts
  const text = ({ column, value }: Write): string | null =>
    column !== ROW ? value : value === THERE ? JSON.stringify(Object.fromEntries(valuesOf(writes))) : null
  for (const write of candidates.sort(byStrength).reverse()) {
    const value = JSON.stringify([write.column, write.value])
    if (values.has(value)) continue
    values.add(value)
    const winner = winners.get(write.column)
    const column = write.column === ROW ? undefined : write.column
    if (winner === undefined) winners.set(write.column, write)
    else conflicts.push({ name: nameOf(write), column, kept: text(winner), lost: text(write), winner, loser: write })
  }
  return conflicts
}

/** Ends a conflict with the value that was kept or the one that lost. The table has to be brought to the copy's target afterwards. */
export function decide(copy: Copy, name: string, choice: 'kept' | 'lost', author: Author): Copy {
  const { writes } = copy.history
  const loser = writes.find((write) => nameOf(write) === name)
  if (loser === undefined || winnerOf(writes, loser.column)!.value === loser.value) return copy
  // Who decides has seen the whole history, whatever the table shows.
  const draft = new Draft({ history: copy.history, shown: writes }, author)
  if (choice === 'kept')
    draft.remove(writesOf(writes, loser.column, 'value').filter(({ value }) => value === loser.value))
  else {
    draft.overwrite(loser.column, loser.value, author.now)
    // It is an update like any other, which a delete elsewhere must not hide.
    if (loser.column !== ROW && isThere(writes)) draft.overwrite(ROW, THERE, author.now)
  }
  return { history: draft.copy.history, shown: copy.shown }
}
