/**
 * ALTER EXTENSION … ADD and DROP: which objects go with an extension and are left out of dumps.
 * https://www.postgresql.org/docs/15/sql-alterextension.html
 */
import type { AlterExtensionContentsStmt } from '@pgsql/types'
import type { Oid } from '../../storage/keys/brand.ts'
import { FIRST_USER_OID } from '../catalog/bootstrap.ts'
import type { ExtensionRow } from '../catalog/catalog.ts'
import { CLASS } from '../catalog/classes.ts'
import { membersOf } from '../catalog/extension-home.ts'
import { notSupported, sqlError } from '../types/error.ts'
import { ownedObject } from './comment.ts'
import { type Ddl, describe } from './context.ts'

const NO_MEMBERS = /^OBJECT_(DATABASE|EXTENSION|INDEX|PUBLICATION|ROLE|STATISTIC_EXT|SUBSCRIPTION|TABLESPACE)$/
const ADD = 1

export async function changeMembers(ddl: Ddl, { oid }: ExtensionRow, node: AlterExtensionContentsStmt): Promise<void> {
  if (NO_MEMBERS.test(node.objtype!)) throw sqlError('42P17', 'cannot add an object of this type to an extension')
  const [classOid, object] = await ownedObject(ddl, node)
  const what = describe(ddl, classOid, object)
  const holder = [...ddl.editor.extensions()].find((each) => holds(ddl, each, classOid, object))
  if (node.action === ADD && holder !== undefined)
    throw sqlError('55000', `${what} is already a member of extension "${holder.name}"`)
  const { members = [], ...extension } = [...ddl.editor.extensions()].find((each) => each.oid === oid)!
  if (node.action !== ADD && holder?.oid !== oid)
    throw sqlError('55000', `${what} is not a member of extension "${extension.name}"`)
  if (classOid === CLASS.namespace && object === extension.namespace && node.action === ADD)
    throw sqlError(
      '55000',
      `cannot add schema "${ddl.editor.namespace(object)!.name}" to extension "${extension.name}" because the schema contains the extension`,
    )
  if (object < FIRST_USER_OID || oid < FIRST_USER_OID)
    throw notSupported(`ALTER EXTENSION ${extension.name} with ${what}`, { detail: 'What is built in stays as it is.' })
  const others = members.filter((each) => each.classOid !== classOid || each.object !== object)
  const next = node.action === ADD ? [...others, { classOid, object }] : others
  ddl.editor.put('extension', next.length === 0 ? extension : { ...extension, members: next })
  const fn = classOid === CLASS.function ? ddl.editor.function(object) : undefined
  if (fn?.extension === undefined) return
  const { extension: _, ...free } = fn
  ddl.editor.put('function', free)
}

const holds = ({ editor }: Ddl, extension: ExtensionRow, classOid: Oid, object: Oid): boolean =>
  extension.members?.some((each) => each.classOid === classOid && each.object === object) === true ||
  membersOf(extension.name).some((each) => each[0] === classOid && each[1] === object) ||
  (classOid === CLASS.function && editor.function(object)?.extension === extension.oid)
