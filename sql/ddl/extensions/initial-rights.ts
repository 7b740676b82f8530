/**
 * `pg_init_privs`: the privileges that an extension's scripts have given its members. A restore runs the scripts again, so pg_dump
 * writes only what differs from these.
 */
import type { Oid } from '../../../storage/keys/brand.ts'
import type { InitialRights } from '../../catalog/catalog.ts'
import { CLASS_OF } from '../../catalog/classes.ts'
import type { Change, Editor } from '../../catalog/store/editor.ts'

const KINDS = ['relation', 'type', 'function', 'namespace', 'foreign-data-wrapper', 'foreign-server'] as const

interface Guarded {
  readonly acl?: readonly string[] | undefined
  readonly columns?: readonly { readonly acl?: readonly string[] | undefined }[]
}
/** Without `acl`: it has none any more. */
type Rights = Omit<InitialRights, 'acl'> & { readonly acl: InitialRights['acl'] | undefined }

const rightsOf = (classOid: Oid, object: Oid, row: Guarded = {}): Rights[] =>
  [row, ...(row.columns ?? [])].map(({ acl }, sub) => ({ classOid, object, sub, acl }))

export function rightsOfObject(editor: Editor, classOid: Oid, object: Oid): readonly Rights[] {
  const kind = KINDS.find((each) => CLASS_OF[each] === classOid)
  return kind === undefined ? [] : rightsOf(classOid, object, editor.own(kind, object))
}

export const rightsChangedBy = (changes: readonly Change[]): readonly Rights[] =>
  changes.flatMap(({ kind, oid, old, row }) => {
    if (!KINDS.some((each) => each === kind)) return []
    const classOid = CLASS_OF[kind]
    const before = rightsOf(classOid, oid, old as Guarded | undefined)
    return rightsOf(classOid, oid, row as Guarded | undefined).filter(
      ({ sub, acl }) => acl?.join() !== before[sub]?.acl?.join(),
    )
  })

export function noteInitialRights(editor: Editor, extension: Oid, rights: readonly Rights[]): void {
  const row = editor.own('extension', extension)!
  const all = new Map([...(row.granted ?? []), ...rights].map((each) => [`${each.object} ${each.sub}`, each]))
  const granted = [...all.values()].filter((each): each is InitialRights => each.acl !== undefined)
  if (granted.length > 0 || row.granted !== undefined) editor.put('extension', { ...row, granted })
}
