/** A statement's catalog, and a session's own role, may be older than a DROP ROLE that has committed. */
import type { Oid } from '../../storage/keys/brand.ts'
import { sqlError } from '../types/error.ts'
import type { Backend } from './backend.ts'

/** For a role whose lock the transaction holds. Throws 42704. */
export function requireNotDropped({ server, databaseOid, transaction }: Backend, role: Oid): void {
  if (server.catalogs.catalog(databaseOid).role(role) !== undefined) return
  const isNew =
    transaction.hasCatalogChanges && transaction.edit().changes.some(({ kind, oid }) => kind === 'role' && oid === role)
  if (!isNew) throw sqlError('42704', `role ${role} was concurrently dropped`)
}
