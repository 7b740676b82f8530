/**
 * A table stays as it is while this session itself has still to do with its rows: a running statement or an open cursor
 * reads them, or a check or trigger waits for the end of the transaction. Others' sessions are kept out by locks.
 */
import type { RelationRow } from '../catalog/catalog.ts'
import type { Portal } from '../session/portal.ts'
import { sqlError } from '../types/error.ts'
import type { Ddl } from './context.ts'

/** Throws 55006. `command`: the statement's name in the message. */
export function requireNotInUse({ session }: Ddl, table: RelationRow, command: string): void {
  const refuse = (reason: string) => sqlError('55006', `cannot ${command} "${table.name}" because ${reason}`)
  const target = `relation ${table.oid}`
  const readsIt = (portal: Portal) =>
    isReading(portal) && portal.prepared?.planned.locks.some((lock) => lock.target === target)
  if (session.tablesInUse.has(table.oid) || [...session.portals.values()].some(readsIt))
    throw refuse('it is being used by active queries in this session')
  if (session.deferred.isAbout(table.oid)) throw refuse('it has pending trigger events')
}

/** A cursor reads until it is closed, a portal of the protocol until it has given its last row. */
const isReading = ({ cursor, steps, done }: Portal): boolean =>
  cursor === undefined ? steps !== undefined && !done : !cursor.held
