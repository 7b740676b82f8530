/** What keeps a role from being dropped: 'owner of table t', 'privileges for schema s'. Of other databases, how much there is. */

import type { Oid } from '../../../storage/keys/brand.ts'
import { objects } from '../../access/large-objects.ts'
import type { Descriptor } from '../../catalog/catalog.ts'
import { CLASS, CLASS_OF } from '../../catalog/classes.ts'
import { NAMED_KINDS } from '../../catalog/descriptors/named-objects.ts'
import { grantableColumns } from '../../catalog/privileges/column-grants.ts'
import { allSystemGrants } from '../../catalog/privileges/system-grants.ts'
import { DESCRIPTOR_KINDS } from '../../catalog/store/objects.ts'
import { type Ddl, describe } from '../context.ts'
import { ONLY_OWNED } from './owned-rows.ts'
import { rolesNamedBy } from './role-locks.ts'

/** Indexes, arrays and row types go with what they are of. */
const isPart = (row: Descriptor): boolean => 'index' in row || ('isArray' in row && (row.isArray || row.relation !== 0))

export function roleUses(ddl: Ddl, role: Oid): string[] {
  const out: string[] = []
  const has = (acl: readonly string[] | undefined): boolean =>
    (acl ?? []).some((item) => item.startsWith(`${role}=`) || item.endsWith(`/${role}`))
  for (const row of ddl.editor.databases()) {
    if (row.owner === role) out.push(`owner of database ${row.name}`)
    else if (has(row.acl)) out.push(`privileges for database ${row.name}`)
  }
  const kinds = [
    ['namespace', CLASS.namespace],
    ['relation', CLASS.relation],
    ['type', CLASS.type],
    ['function', CLASS.function],
    ...NAMED_KINDS.map((kind) => [kind, CLASS_OF[kind]] as const),
  ] as const
  for (const [kind, classOid] of kinds) {
    for (const row of ddl.editor.ownAll(kind)) {
      if (isPart(row)) continue
      if (row.owner === role) out.push(`owner of ${describe(ddl, classOid, row.oid)}`)
      else if (has(row.acl)) out.push(`privileges for ${describe(ddl, classOid, row.oid)}`)
      if (kind === 'relation' && 'columns' in row) {
        for (const column of grantableColumns(row))
          if (has(column.acl)) out.push(`privileges for ${describe(ddl, classOid, row.oid, column.number)}`)
        for (const { oid, owner } of row.statisticsObjects ?? [])
          if (owner === role) out.push(`owner of ${describe(ddl, CLASS.statisticsObject, oid)}`)
        for (const policy of row.policies ?? [])
          if (policy.roles.includes(role))
            out.push(`target of policy ${policy.name} on ${describe(ddl, classOid, row.oid)}`)
      }
    }
  }
  for (const row of allSystemGrants(ddl.editor))
    for (const { number, acl } of [{ number: 0, acl: row.acl }, ...(row.columns ?? [])])
      if (has(acl)) out.push(`privileges for ${describe(ddl, CLASS[row.on], row.oid, number)}`)
  for (const kind of ONLY_OWNED)
    for (const row of ddl.editor.ownAll(kind))
      if (row.owner === role) out.push(`owner of ${describe(ddl, CLASS_OF[kind], row.oid)}`)
  for (const row of ddl.editor.ownAll('user-mapping'))
    if (row.role === role) out.push(`owner of ${describe(ddl, CLASS.userMapping, row.oid)}`)
  for (const [object, row] of objects(ddl.session.transaction.ensure(), ddl.session.databaseOid, true)) {
    if (row.owner === role) out.push(`owner of large object ${object}`)
    else if (has(row.acl)) out.push(`privileges for large object ${object}`)
  }
  for (const row of ddl.editor.ownAll('default-acl')) {
    const what = describe(ddl, CLASS.defaultAcl, row.oid)
    if (row.role === role) out.push(`owner of ${what}`)
    else if (has(row.acl)) out.push(`privileges for ${what}`)
  }
  for (const database of ddl.editor.databases()) {
    if (database.oid === ddl.editor.databaseOid) continue
    const other = ddl.session.server.catalogs.catalog(database.oid)
    let count = 0
    for (const kind of DESCRIPTOR_KINDS)
      for (const row of other.ownAll(kind)) if (!isPart(row) && rolesNamedBy(row).includes(role)) count++
    for (const [, row] of objects(ddl.session.transaction.ensure(), database.oid, true))
      if (row.owner === role || has(row.acl)) count++
    if (count > 0) out.push(`${count} object${count === 1 ? '' : 's'} in database ${database.name}`)
  }
  return out
}
