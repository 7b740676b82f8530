/** A name may begin with its database. All that follows looks at schema and object alone, so another database's is refused first. */
import type { Node, ObjectType, RangeVar } from '@pgsql/types'
import { namesOf } from '../binder/binder.ts'
import { sqlError } from '../types/error.ts'

/** Their names go on after their table's. */
const IN_TABLES: ReadonlySet<unknown> = new Set<ObjectType>([
  'OBJECT_COLUMN',
  'OBJECT_POLICY',
  'OBJECT_RULE',
  'OBJECT_TABCONSTRAINT',
  'OBJECT_TRIGGER',
])
/** Theirs begin with an access method. */
const BY_METHOD: ReadonlySet<unknown> = new Set<ObjectType>(['OBJECT_OPCLASS', 'OBJECT_OPFAMILY'])
const RELATIONS: ReadonlySet<unknown> = new Set<ObjectType>([
  'OBJECT_FOREIGN_TABLE',
  'OBJECT_INDEX',
  'OBJECT_MATVIEW',
  'OBJECT_SEQUENCE',
  'OBJECT_TABLE',
  'OBJECT_VIEW',
])
/** The fields of statements that name what is made or changed, and those that lead to such a name. */
const NAMING = new Set(
  `relation relations view sequence typevar table into rel base object func funcname objname defnames domainname typeName
   cfgname dictname RangeVar ObjectWithArgs TypeName names List items`.split(/\s+/),
)

export function refuseOtherDatabases(database: string, statement: object): void {
  const { removeType, objtype, objectType, renameType } = statement as Record<string, unknown>
  const kind = removeType ?? objtype ?? objectType ?? renameType
  const check = (parts: readonly string[], isRelation: boolean): void => {
    const name = parts.join('.')
    if (parts.length > 3)
      throw sqlError('42601', `improper ${isRelation ? 'relation' : 'qualified'} name (too many dotted names): ${name}`)
    if (parts.length === 3 && parts[0] !== database)
      throw sqlError('0A000', `cross-database references are not implemented: ${isRelation ? `"${name}"` : name}`)
  }
  const search = (tree: unknown): void => {
    if (typeof tree !== 'object' || tree === null) return
    const { catalogname, schemaname, relname } = tree as RangeVar
    if (catalogname) check([catalogname, schemaname!, relname!], true)
    else if (!Array.isArray(tree)) {
      for (const [field, inner] of Object.entries(tree)) if (NAMING.has(field)) search(inner)
    } else if (!tree.every((each: Node) => 'String' in each)) tree.forEach(search)
    else if (IN_TABLES.has(kind)) check(namesOf(tree).slice(0, -1), true)
    else check(namesOf(tree).slice(Number(BY_METHOD.has(kind))), RELATIONS.has(kind))
  }
  // A list of objects that are plain strings, such as schemas, is no qualified name.
  const { objects = [], ...rest } = statement as { readonly objects?: readonly Node[] }
  for (const each of [rest, ...objects]) search(each)
}
