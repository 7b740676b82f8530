/** Large objects in commands: GRANT, COMMENT and ALTER … OWNER name them by their number. */
import type { Node } from '@pgsql/types'
import type { Oid } from '../../storage/keys/brand.ts'
import { type LargeObject, objectKey, objects, putObject, readObject, removeObject } from '../access/large-objects.ts'
import { memberships } from '../catalog/privileges/privileges.ts'
import { sqlError } from '../types/error.ts'
import { type Ddl, roleOf } from './context.ts'
import { owned } from './privileges/owned-rows.ts'
import { lockRolesOfObject } from './privileges/role-locks.ts'

export function objectNumber(node: Node): number {
  const text = 'Integer' in node ? String(node.Integer.ival ?? 0) : 'Float' in node ? (node.Float.fval ?? '') : ''
  const number = Number(text)
  if (!Number.isInteger(number) || number < 0 || number > 0xffff_ffff)
    throw sqlError('22003', `value "${text}" is out of range for type oid`)
  return number
}

export function requireLargeObject({ session }: Ddl, object: number, isLocked = false): LargeObject {
  const row = readObject(session.transaction.ensure(), session.databaseOid, object, isLocked)
  if (row === undefined) throw sqlError('42704', `large object ${object} does not exist`)
  return row
}

export async function lockLargeObject({ session }: Ddl, object: number): Promise<void> {
  const granted = session.transaction.ensure().lock(objectKey(session.databaseOid, object), 'update', 'wait')
  if (granted instanceof Promise) await session.waits.interruptible(granted, 'Lock')
}

export function requireObjectOwner(ddl: Ddl, object: number): LargeObject {
  const row = requireLargeObject(ddl, object)
  if (!ddl.session.isSuperuser && !memberships(ddl.editor, roleOf(ddl), true).has(row.owner))
    throw sqlError('42501', `must be owner of large object ${object}`)
  return row
}

/** Of one that is locked. */
export function changeLargeObject(ddl: Ddl, object: number, row: LargeObject): void {
  const { session } = ddl
  lockRolesOfObject(ddl, row, requireLargeObject(ddl, object, true))
  putObject(session.transaction.ensure(), session.databaseOid, object, row)
}

const ofRole = ({ session }: Ddl, role: Oid): number[] =>
  [...objects(session.transaction.ensure(), session.databaseOid, true)]
    .filter(([, row]) => row.owner === role || (row.acl ?? []).some((item) => item.startsWith(`${role}=`)))
    .map(([object]) => object)

/** Whoever had it locked may have unlinked it. */
async function lockedIfThere(ddl: Ddl, object: number): Promise<LargeObject | undefined> {
  await lockLargeObject(ddl, object)
  return readObject(ddl.session.transaction.ensure(), ddl.session.databaseOid, object, true)
}

/** DROP OWNED: those of the role go, and what it was granted on others. */
export async function dropLargeObjects(
  ddl: Ddl,
  role: Oid,
  revoked: (row: LargeObject, owner: Oid, name: string) => LargeObject,
): Promise<void> {
  const { session } = ddl
  for (const object of ofRole(ddl, role)) {
    const row = await lockedIfThere(ddl, object)
    if (row === undefined) continue
    if (row.owner === role) removeObject(session.transaction.ensure(), session.databaseOid, object)
    else changeLargeObject(ddl, object, revoked(row, row.owner, `large object ${object}`))
  }
}
export async function reassignLargeObjects(ddl: Ddl, role: Oid, owner: Oid): Promise<void> {
  for (const object of ofRole(ddl, role)) {
    const row = await lockedIfThere(ddl, object)
    if (row === undefined) continue
    if (row.owner === role) changeLargeObject(ddl, object, owned(row, owner))
  }
}
