/** What locks are called. A database has the same oids as its template, so a relation's name says whose it is. */
import { type Oid, oid } from '../../storage/keys/brand.ts'
import { CLASS } from './classes.ts'

export const relationLock = ({ databaseOid }: { readonly databaseOid: Oid }, relation: Oid): string =>
  `relation ${relation} ${databaseOid}`

/** Shared by whoever comes to name the role, and taken exclusively by DROP ROLE. */
export const roleLock = (role: Oid): string => `object 0:${CLASS.role}:${role}:0`

/** Undefined: it is another kind of lock. Transactions that earlier releases have prepared name no database. */
export function lockedRelation(name: string): { readonly relation: Oid; readonly database?: Oid } | undefined {
  if (!name.startsWith('relation ')) return undefined
  const [, relation, database] = name.split(' ').map(Number)
  return { relation: oid(relation!), ...(database !== undefined && { database: oid(database) }) }
}
