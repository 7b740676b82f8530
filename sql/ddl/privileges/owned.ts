/**
 * DROP OWNED and REASSIGN OWNED: everything in this database that roles own, and what they have been granted.
 * https://www.postgresql.org/docs/15/sql-drop-owned.html, https://www.postgresql.org/docs/15/sql-reassign-owned.html
 */

import type { Oid } from '../../../storage/keys/brand.ts'
import type { DatabaseRow, FunctionRow, NamespaceRow, RelationRow, TypeRow } from '../../catalog/catalog.ts'
import { CLASS, CLASS_OF } from '../../catalog/classes.ts'
import { NAMED_KINDS, type NamedKind } from '../../catalog/descriptors/named-objects.ts'
import { parseAclItem, rolesIn } from '../../catalog/privileges/acl.ts'
import { grantableColumns, withColumnGrants } from '../../catalog/privileges/column-grants.ts'
import { ownedBy as hasRightsOf } from '../../catalog/privileges/privileges.ts'
import { allSystemGrants, SYSTEM_OWNER } from '../../catalog/privileges/system-grants.ts'
import type { RowOf } from '../../catalog/store/objects.ts'
import { sqlError } from '../../types/error.ts'
import { current, type Ddl, defineDdl, lockRelation, roleFrom, roleOf, update, warning } from '../context.ts'
import type { ObjectAddress } from '../drop/depend.ts'
import { drop } from '../drop/drop.ts'
import { dropLargeObjects, reassignLargeObjects } from '../large-objects.ts'
import { giveTo } from '../owner.ts'
import { changeStatistics } from '../statistics.ts'
import { requireSyncKeptSince } from '../tables/sync.ts'
import { changeType } from '../types/types.ts'
import { forgetDefaults } from './default-acl.ts'
import { putSystemGrants } from './grant-targets.ts'
import { revoke } from './grants.ts'
import { checkNewOwner } from './new-owners.ts'
import { ONLY_OWNED, owned } from './owned-rows.ts'

export function registerOwned(): void {
  defineDdl('DropOwnedStmt', 'DROP OWNED', async (ddl, node) => {
    const roles = (node.roles ?? []).flatMap((each) => ('RoleSpec' in each ? [roleFrom(ddl, each.RoleSpec)] : []))
    for (const role of roles) requirePrivileges(ddl, role, 'drop objects')
    const targets: ObjectAddress[] = []
    for (const role of roles) {
      requireUnpinned(ddl, role, 'drop objects owned by')
      // Before anything is written: after a wait they may be another's.
      for (const { classOid, object } of ownedBy(ddl, role))
        if (classOid === CLASS.relation) await lockFromAbove(ddl, object)
    }
    for (const role of roles) {
      revokeAll(ddl, role)
      await dropLargeObjects(ddl, role, revoking(ddl, role))
      targets.push(...(await leavePolicies(ddl, role)), ...ownedBy(ddl, role))
    }
    const mark = ddl.editor.mark()
    if (targets.length > 0) await drop(ddl, targets, node.behavior === 'DROP_CASCADE')
    requireSyncKeptSince(ddl, mark)
    return 'DROP OWNED'
  })
  defineDdl('ReassignOwnedStmt', 'REASSIGN OWNED', async (ddl, node) => {
    const roles = (node.roles ?? []).flatMap((each) => ('RoleSpec' in each ? [roleFrom(ddl, each.RoleSpec)] : []))
    for (const role of roles) requirePrivileges(ddl, role, 'reassign objects')
    const owner = roleFrom(ddl, node.newrole!)
    requirePrivileges(ddl, owner, 'reassign objects')
    for (const role of roles) {
      requireUnpinned(ddl, role, 'reassign ownership of objects owned by')
      reassign(ddl, role, owner)
      await reassignLargeObjects(ddl, role, owner)
    }
    return 'REASSIGN OWNED'
  })
}

/** Readers lock a partitioned table before its partitions. */
async function lockFromAbove(ddl: Ddl, relation: Oid): Promise<void> {
  const row = ddl.editor.relation(relation)
  if (row?.bound !== undefined) await lockFromAbove(ddl, row.parents![0]!)
  await lockRelation(ddl, relation, 'access-exclusive')
}

function requirePrivileges(ddl: Ddl, role: Oid, what: string): void {
  if (!hasRightsOf(ddl.editor, roleOf(ddl), role)) throw sqlError('42501', `permission denied to ${what}`)
}

const BOOTSTRAP = 10
function requireUnpinned(ddl: Ddl, role: Oid, what: string): void {
  if (role !== BOOTSTRAP) return
  const name = `role ${ddl.editor.role(role)?.name}`
  throw sqlError('2BP01', `cannot ${what} ${name} because they are required by the database system`)
}

/** Objects of their own: indexes, sequences of columns, row types and array types go where theirs go. */
const standsAlone = {
  relation: (row: RelationRow) => row.kind !== 'i' && row.sequence?.ownedBy === undefined && row.kind !== 'c',
  type: (row: TypeRow, ddl: Ddl) =>
    !row.isArray && (row.kind !== 'c' || ddl.editor.relation(row.relation)?.kind === 'c'),
}

function ownedBy(ddl: Ddl, role: Oid): ObjectAddress[] {
  const { editor } = ddl
  const found: ObjectAddress[] = []
  const add = (classOid: Oid, object: Oid): void => {
    found.push({ classOid, object, sub: 0 })
  }
  for (const row of editor.ownAll('namespace')) if (row.owner === role) add(CLASS_OF.namespace, row.oid)
  for (const row of editor.ownAll('relation'))
    if (row.owner === role && standsAlone.relation(row)) add(CLASS.relation, row.oid)
  for (const row of editor.ownAll('type'))
    if (row.owner === role && standsAlone.type(row, ddl)) add(CLASS.type, row.oid)
  for (const row of editor.ownAll('function')) if (row.owner === role) add(CLASS.function, row.oid)
  for (const kind of [...ONLY_OWNED, ...NAMED_KINDS] as const)
    for (const row of editor.ownAll(kind)) if (row.owner === role) add(CLASS_OF[kind], row.oid)
  for (const { statisticsObjects = [] } of editor.ownAll('relation'))
    for (const row of statisticsObjects) if (row.owner === role) add(CLASS.statisticsObject, row.oid)
  for (const row of editor.ownAll('user-mapping')) if (row.role === role) add(CLASS.userMapping, row.oid)
  return found
}

/**
 * Takes the role out of the policies that name it. Gives those that name nobody else: they go. Only a table's owner may, or a role
 * could free itself of a restrictive policy.
 */
async function leavePolicies(ddl: Ddl, role: Oid): Promise<ObjectAddress[]> {
  const alone: ObjectAddress[] = []
  for (const { oid, owner, policies: before = [] } of [...ddl.editor.ownAll('relation')]) {
    if (!before.some(({ roles }) => roles.includes(role))) continue
    const isOwner = hasRightsOf(ddl.editor, roleOf(ddl), owner)
    if (isOwner) await lockRelation(ddl, oid, 'access-exclusive')
    const table = current(ddl, oid)
    // After a wait it may be another's.
    if (!isOwner || !hasRightsOf(ddl.editor, roleOf(ddl), table.owner)) {
      const who = ddl.editor.role(role)?.name
      for (const { name, roles } of table.policies ?? [])
        if (roles.includes(role))
          warning(ddl, '01006', `role "${who}" could not be removed from policy "${name}" for table "${table.name}"`)
      continue
    }
    const policies = table.policies?.map((policy) => {
      const roles = policy.roles.filter((each) => each !== role)
      if (roles.length > 0) return { ...policy, roles }
      alone.push({ classOid: CLASS.policy, object: policy.oid, sub: 0 })
      return policy
    })
    if (policies !== undefined) update(ddl, { ...table, policies })
  }
  return alone
}

function reassign(ddl: Ddl, role: Oid, owner: Oid): void {
  const { editor } = ddl
  // Databases and schemas first: with them comes the right to have what is in them.
  for (const kind of ['database', 'namespace', 'function', ...ONLY_OWNED, ...NAMED_KINDS] as const)
    for (const row of [...(kind === 'database' ? editor.databases() : editor.ownAll(kind))]) {
      if (row.owner !== role) continue
      checkNewOwner(ddl, kind, row, owner)
      editor.put(kind, owned({ ...row, owner: role }, owner))
    }
  // PostgreSQL asks nothing more for relations and types.
  for (const row of [...editor.ownAll('relation')])
    if (row.owner === role && standsAlone.relation(row)) giveTo(ddl, current(ddl, row.oid), owner)
  for (const row of [...editor.ownAll('type')]) {
    if (row.owner !== role || !standsAlone.type(row, ddl)) continue
    const relation = row.kind === 'c' ? editor.relation(row.relation) : undefined
    if (relation !== undefined) update(ddl, owned(relation, owner))
    changeType(ddl, row.oid, { owner })
  }
  for (const { oid, statisticsObjects = [] } of [...editor.ownAll('relation')])
    for (const object of statisticsObjects) {
      if (object.owner !== role) continue
      checkNewOwner(ddl, 'statistics-object', object, owner)
      changeStatistics(ddl, { table: current(ddl, oid), object }, { owner })
    }
}

type Granted = RelationRow | TypeRow | FunctionRow | NamespaceRow | DatabaseRow | RowOf[NamedKind]

type Revoked = <T extends { readonly acl?: readonly string[] }>(row: T, owner: Oid, name: string) => T

/**
 * Takes away what the role was granted, and what it has granted on, through however many hands. Who is not the object's owner takes
 * back only their own grants to it.
 */
const revoking =
  (ddl: Ddl, role: Oid): Revoked =>
  (row, owner, name) => {
    if (row.acl === undefined || !rolesIn(row.acl).includes(role)) return row
    const actsFor = (other: Oid): boolean => hasRightsOf(ddl.editor, roleOf(ddl), other)
    let { acl } = row
    for (const { grantee, grantor, privileges } of row.acl.map(parseAclItem))
      if (actsFor(owner) ? grantee === role || grantor === role : grantee === role && actsFor(grantor))
        acl = revoke(owner, acl, grantee, grantor, privileges, false, true)
    if (acl !== row.acl) return { ...row, acl }
    warning(ddl, '01006', `no privileges could be revoked for "${name}"`)
    return row
  }

function revokeAll(ddl: Ddl, role: Oid): void {
  const { editor } = ddl
  const without = revoking(ddl, role)
  const cleared = (row: RelationRow): RelationRow => {
    const whole = without(row, row.owner, row.name)
    const left = new Map(grantableColumns(row).map((each) => [each.number, without(each, row.owner, row.name).acl]))
    const isSame = grantableColumns(row).every(({ number, acl }) => left.get(number) === acl)
    return isSame ? whole : withColumnGrants(whole, ({ number }) => left.get(number))
  }
  const put = (
    kind: 'relation' | 'type' | 'function' | 'namespace' | 'database' | NamedKind,
    rows: Iterable<Granted>,
  ): void => {
    for (const row of [...rows]) {
      // What is the role's own goes or stays with its owner.
      if (row.owner === role) continue
      const next = 'columns' in row ? cleared(row) : without(row, row.owner, row.name)
      if (next !== row) editor.put(kind, next)
    }
  }
  put('relation', editor.ownAll('relation'))
  put('type', editor.ownAll('type'))
  put('function', editor.ownAll('function'))
  put('namespace', editor.ownAll('namespace'))
  for (const kind of NAMED_KINDS) put(kind, editor.ownAll(kind))
  for (const row of allSystemGrants(editor)) {
    const whole = without(row, SYSTEM_OWNER, row.name)
    const columns = (row.columns ?? []).map((each) => without(each, SYSTEM_OWNER, row.name))
    if (whole !== row || columns.some((each, i) => each !== row.columns?.[i]))
      putSystemGrants(ddl, { ...whole, columns: columns.filter(({ acl }) => acl.length > 0) })
  }
  forgetDefaults(editor, role)
  put('database', editor.databases())
}
