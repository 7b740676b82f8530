/**
 * DROP ROLE cannot see an object or a privilege that is not committed yet, so the two meet at the role's lock, as other
 * dependents do (../drop/dependency-locks.ts). Without it a table could be left without an owner, and its database without a dump.
 */
import type { Oid } from '../../../storage/keys/brand.ts'
import type { TableLockMode, WaitPolicy } from '../../../storage/kv/kv.ts'
import type { LargeObject } from '../../access/large-objects.ts'
import { FIRST_USER_OID } from '../../catalog/builtin/bootstrap.ts'
import type { Catalog, Descriptor } from '../../catalog/catalog.ts'
import { roleLock } from '../../catalog/lock-names.ts'
import { rolesIn } from '../../catalog/privileges/acl.ts'
import { Busy } from '../../catalog/store/editor.ts'
import { requireNotDropped } from '../../session/dropped-roles.ts'
import { sqlError } from '../../types/error.ts'
import type { Ddl } from '../context.ts'
import { committedCatalog, waitFor } from '../drop/dependency-locks.ts'

/** The fields in which descriptors and their parts name roles. */
interface Naming {
  readonly owner?: Oid
  readonly role?: Oid
  readonly roles?: readonly Oid[]
  readonly acl?: readonly string[]
}
const PARTS = ['columns', 'grantedSystemColumns', 'policies', 'statisticsObjects', 'memberOf'] as const

export function rolesNamedBy(row: Descriptor | LargeObject): Oid[] {
  const found: Oid[] = []
  const add = ({ owner, role, roles, acl }: Naming): void => {
    if (owner !== undefined) found.push(owner)
    if (role !== undefined) found.push(role)
    if (roles !== undefined) found.push(...roles)
    if (acl !== undefined) found.push(...rolesIn(acl))
  }
  add(row as Naming)
  for (const part of PARTS) (row as { readonly [K in typeof part]?: readonly Naming[] })[part]?.forEach(add)
  return found
}

/** Shares the locks of the roles that the changes since `mark` have come to name. `before`: as the statement began. */
export async function lockRoles(ddl: Ddl, mark: number, before: Catalog): Promise<void> {
  const named = new Set<Oid>()
  for (const { row, old } of ddl.editor.changes.slice(mark)) {
    const known = new Set(old && rolesNamedBy(old))
    for (const role of row === undefined ? [] : rolesNamedBy(row))
      if (role >= FIRST_USER_OID && !known.has(role)) named.add(role)
  }
  for (const role of named) {
    await waitFor(ddl, lockOf(ddl, role, 'access-share'))
    if (committedCatalog(ddl).role(role) !== undefined) continue
    const isNew = before.role(role) === undefined && ddl.editor.role(role) !== undefined
    if (!isNew && (before.role(role) !== undefined || role === ddl.session.userOid))
      throw sqlError('42704', `role ${role} was concurrently dropped`)
  }
}

/** The same for a large object, which is not among the catalog's changes. Throws Busy, 42704. */
export function lockRolesOfObject(ddl: Ddl, row: LargeObject, old: LargeObject): void {
  const known = rolesNamedBy(old)
  for (const role of rolesNamedBy(row)) if (!known.includes(role)) holdRole(ddl, role)
}

/** Keeps DROP ROLE away until the transaction ends. Throws Busy, 42704. */
export function holdRole(ddl: Ddl, role: Oid): void {
  if (role < FIRST_USER_OID) return
  const lock = lockOf(ddl, role, 'access-share')
  if (lock('skip') === false) throw new Busy('55P03', 'could not obtain lock on a role', lock)
  requireNotDropped(ddl.session, role)
}

/** Throws Busy, so that the statement looks at everything anew after the wait. */
export async function lockRoleToDrop(ddl: Ddl, role: Oid): Promise<void> {
  const lock = lockOf(ddl, role, 'access-exclusive')
  if ((await lock('skip')) === false) throw new Busy('55P03', 'could not obtain lock on a role', lock)
  ddl.editor.rebase()
}

const lockOf =
  ({ session }: Ddl, role: Oid, mode: TableLockMode) =>
  (policy: WaitPolicy) =>
    session.transaction.ensure().lockTarget(roleLock(role), mode, policy)
