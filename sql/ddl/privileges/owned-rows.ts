/** Rows of the catalog under another owner. */
import type { Oid } from '../../../storage/keys/brand.ts'
import { parseAclItem, printAclItem } from '../../catalog/privileges/acl.ts'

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
  const merged = items.filter(
    (item, i) => items.findIndex((other) => other.grantee === item.grantee && other.grantor === item.grantor) === i,
  )
  return merged.map((item) => printAclItem(item))
}
export const owned = <T extends { readonly owner: Oid; readonly acl?: readonly string[] }>(row: T, owner: Oid): T => {
  const acl = aclOwner(row.acl, row.owner, owner)
  return { ...row, owner, ...(acl === undefined ? {} : { acl }) }
}
