/** Rows of the catalog under another owner. */
import type { Oid } from '../../../storage/keys/brand.ts'
import { grantAcl, parseAclItem } from '../../catalog/privileges/acl.ts'

/** What has an owner, and no privileges to grant. */
export const ONLY_OWNED = ['collation', 'operator', 'publication', 'event-trigger', 'extension'] as const

/** An acl after a change of owner: what the old one had and granted is the new one's. */
export function aclOwner(acl: readonly string[] | undefined, from: Oid, to: Oid): readonly string[] | undefined {
  if (acl === undefined) return undefined
  const items = acl.map(parseAclItem).map((item) => ({
    ...item,
    grantee: item.grantee === from ? to : item.grantee,
    grantor: item.grantor === from ? to : item.grantor,
  }))
  // What the new owner had been granted adds to what the old one had.
  let merged: readonly string[] = []
  for (const { grantee, grantor, privileges, grantable } of items)
    merged = grantAcl(grantAcl(merged, grantee, grantor, privileges, false), grantee, grantor, grantable, true)
  return merged
}
export const owned = <T extends { readonly owner: Oid; readonly acl?: readonly string[] }>(row: T, owner: Oid): T => {
  const acl = aclOwner(row.acl, row.owner, owner)
  return { ...row, owner, ...(acl === undefined ? {} : { acl }) }
}
