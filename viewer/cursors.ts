/** A rollback leaves cursors where they stand. A statement that is run again has to find them where its first run did. */
import { RowStore } from '../sql/executor/memory/row-store.ts'
import type { Backend } from '../sql/session/backend.ts'

export const cursorNames = (session: Backend): string[] =>
  [...session.portals.values()].filter(({ cursor }) => cursor !== undefined).map(({ name }) => name)

/** Cursors keep their rows from now on. Returns a function that moves them back to here. */
export function markCursors(session: Backend): () => void {
  const cursors = [...session.portals.values()].flatMap(({ cursor }) => cursor ?? [])
  for (const cursor of cursors) {
    if (cursor.rows !== undefined || session.transactionStatus !== 'T') continue
    cursor.rows = new RowStore(session.runner.newExecution(session.transaction.ensure(), 0, []))
    cursor.dropped = cursor.count
  }
  const positions = cursors.map(({ position }) => position)
  return () => {
    for (const [i, cursor] of cursors.entries()) cursor.position = positions[i]!
  }
}
