/** What a relation's lock is called. A database has the same oids as its template, so the name says whose it is. */
import { type Oid, oid } from '../../storage/keys/brand.ts'

export const relationLock = ({ databaseOid }: { readonly databaseOid: Oid }, relation: Oid): string =>
  `relation ${relation} ${databaseOid}`

/** Undefined: it is another kind of lock. Transactions that earlier releases have prepared name no database. */
export function lockedRelation(name: string): { readonly relation: Oid; readonly database?: Oid } | undefined {
  if (!name.startsWith('relation ')) return undefined
  const [, relation, database] = name.split(' ').map(Number)
  return { relation: oid(relation!), ...(database !== undefined && { database: oid(database) }) }
}
