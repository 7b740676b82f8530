/**
 * A costly LATERAL subquery runs once for each value that it reads of the outer rows, like PostgreSQL's Memoize.
 *
 *     FROM staff s, LATERAL (SELECT avg(pay) FROM staff WHERE team = s.team) a        once for each team
 */
import type { Row } from '../../types/value.ts'
import { cursorOf, Stepping } from '../cursor.ts'
import { isMemoKey, Memo } from '../memo.ts'
import { sampled, wholeRowBytes } from '../memory/memory.ts'
import { type Cursor, type Execution, type Operator, Pause, type RowBatch, type Steps } from '../operator.ts'

/** For one run of the loop: opens the inner side, whose slots hold these values. Its batches must only be read. */
export type InnerOpener = (x: Execution) => (values: Row) => Cursor

export function rememberingRuns(inner: Operator): InnerOpener {
  return (x) => {
    const memo = new Memo<readonly RowBatch[]>(x)
    return (values) => {
      if (memo.isInVain || !values.every(isMemoKey)) return cursorOf(inner, x)
      const known = memo.find(values)
      return new Stepping(known === undefined ? recorded(inner, x, memo, values) : replayed(known))
    }
  }
}

function* replayed(batches: readonly RowBatch[]): Steps {
  yield* batches
}

function* recorded(inner: Operator, x: Execution, memo: Memo<readonly RowBatch[]>, values: Row): Steps {
  const { settingChanges } = x.context
  const batches: RowBatch[] = []
  let bytes = 0
  for (const step of inner.run(x)) {
    if (!(step instanceof Pause) && bytes <= memo.room) {
      bytes += sampled(step, wholeRowBytes)
      batches.push([...step])
    }
    yield step
  }
  // Whoever took the first rows may have changed a setting before the last ones were made.
  if (bytes <= memo.room && settingChanges === x.context.settingChanges) memo.keep(values, batches, bytes)
}
