/** What pg_stat_progress_create_index shows of every index that is built: the command, the index and its method. */
import type { Oid } from '../../../storage/keys/brand.ts'
import type { Ddl } from '../context.ts'

/** The view's numbers. */
const COMMAND = { create: 1, concurrently: 2, reindex: 3, reindexConcurrently: 4 } as const
const BUILDING = 2

function commandOf({ statement }: Ddl): number {
  const { node } = statement
  if ('IndexStmt' in node) return node.IndexStmt.concurrent === true ? COMMAND.concurrently : COMMAND.create
  if (!('ReindexStmt' in node)) return COMMAND.create
  const isConcurrent = (node.ReindexStmt.params ?? []).some(
    (each) => 'DefElem' in each && each.DefElem.defname === 'concurrently',
  )
  return isConcurrent ? COMMAND.reindexConcurrently : COMMAND.reindex
}

export const indexProgress = (ddl: Ddl, index: Oid, method: number): Readonly<Record<number, number>> => ({
  1: commandOf(ddl),
  7: index,
  9: method,
  10: BUILDING,
})
