/** Nobody is given what they could not have made: the rules of ALTER … OWNER TO and REASSIGN OWNED. */
import type { Oid } from '../../../storage/keys/brand.ts'
import type { DescriptorKind } from '../../catalog/catalog.ts'
import { allows, isSuperuser, securable } from '../../catalog/privileges/privileges.ts'
import { sqlError } from '../../types/error.ts'
import { type Ddl, requireMember, requireRight, roleOf } from '../context.ts'

interface Owned {
  readonly oid: Oid
  readonly name: string
  readonly owner?: Oid
  readonly namespace?: Oid
}

/** Throws 42501. */
export function checkNewOwner(ddl: Ddl, kind: DescriptorKind | 'statistics-object', row: Owned, owner: Oid): void {
  const { editor } = ddl
  if (row.owner === owner) return
  const isFree = isSuperuser(editor, roleOf(ddl))
  const isToSuperuser = isSuperuser(editor, owner)
  const forSuperusers = (word: string, which: string) =>
    sqlError('42501', `permission denied to change owner of ${word} "${row.name}"`, {
      hint: `The owner of ${which} ${word} must be a superuser.`,
    })
  if (kind === 'foreign-data-wrapper' && !(isFree && isToSuperuser)) throw forSuperusers('foreign-data wrapper', 'a')
  if (kind === 'event-trigger' && !isToSuperuser) throw forSuperusers('event trigger', 'an')
  if (isFree) return
  requireMember(ddl, owner)
  const needs = (
    on: 'database' | 'namespace' | 'foreign-data-wrapper',
    object: Oid,
    letter: string,
    shown: string,
  ): void => {
    if (!allows(editor, owner, securable(editor, on, object)!, letter))
      throw sqlError('42501', `permission denied for ${shown}`)
  }
  if (kind === 'database') {
    if (editor.role(roleOf(ddl))?.createDatabase !== true)
      throw sqlError('42501', 'permission denied to change owner of database')
  } else if (kind === 'namespace') requireRight(ddl, 'database', editor.databaseOid, 'C')
  else if (kind === 'publication') {
    needs('database', editor.databaseOid, 'C', `database ${editor.databaseName}`)
    const { allTables, schemas } = editor.own(kind, row.oid)!
    if (!isToSuperuser && (allTables || schemas.length > 0))
      throw forSuperusers('publication', allTables ? 'a FOR ALL TABLES' : 'a FOR TABLES IN SCHEMA')
  } else if (kind === 'foreign-server') {
    const wrapper = editor.own('foreign-data-wrapper', editor.own(kind, row.oid)!.wrapper)!
    needs('foreign-data-wrapper', wrapper.oid, 'U', `foreign-data wrapper ${wrapper.name}`)
  } else if (kind !== 'extension' && row.namespace) {
    const schema = `schema ${editor.namespace(row.namespace)?.name}`
    if (row.namespace === ddl.session.tempNamespace) needs('database', editor.databaseOid, 'T', schema)
    // The giver's own right has always sufficed here, though not in PostgreSQL.
    else if (!allows(editor, roleOf(ddl), securable(editor, 'namespace', row.namespace)!, 'C'))
      needs('namespace', row.namespace, 'C', schema)
  }
}
