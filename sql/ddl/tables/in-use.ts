/**
 * A table stays as it is while this session itself has still to do with its rows: a running statement or an open cursor
 * reads them, or a check or trigger waits for the end of the transaction. Others' sessions are kept out by locks.
 */
import type { Oid } from '../../../storage/keys/brand.ts'
import type { RelationRow } from '../../catalog/catalog.ts'
import type { Portal } from '../../session/portal.ts'
import { sqlError } from '../../types/error.ts'
import type { Ddl } from '../context.ts'

/** Throws 55006. `command`: the statement's name in the message. `mayBeRead`: only writers are in its way. */
export function requireNotInUse({ session }: Ddl, table: RelationRow, command: string, mayBeRead = false): void {
  const readsIt = (portal: Portal): boolean => {
    if (!isReading(portal) || portal.prepared === undefined) return false
    const { relationsUsed, planned } = portal.prepared
    if (planned.writes.includes(table.oid)) return true
    return !mayBeRead && (relationsUsed.has(table.oid) || planned.reads.includes(table.oid))
  }
  const isInUse = mayBeRead ? session.tablesInUse.isWritten(table.oid) : session.tablesInUse.has(table.oid)
  if (isInUse || session.portals.values().some(readsIt)) throw refusal(command, table, IN_USE)
  if (session.deferred.isAbout(table.oid)) throw refusal(command, table, 'it has pending trigger events')
}

/**
 * For changes that readers get along with: a statement that writes has settled which partitions and indexes its rows go to.
 * Throws 55006. `named`: what the message speaks of.
 */
export function requireNotWritten({ session }: Ddl, table: Oid, command: string, named: RelationRow): void {
  if (session.tablesInUse.isWritten(table)) throw refusal(command, named, IN_USE)
}

const IN_USE = 'it is being used by active queries in this session'
const refusal = (command: string, { name }: RelationRow, reason: string) =>
  sqlError('55006', `cannot ${command} "${name}" because ${reason}`)

/** A cursor reads until it is closed, a portal of the protocol until it has given its last row. */
const isReading = ({ cursor, steps, done }: Portal): boolean =>
  cursor === undefined ? steps !== undefined && !done : !cursor.held
