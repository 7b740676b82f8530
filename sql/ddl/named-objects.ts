/** What statements share for the kinds of catalog/descriptors/named-objects.ts: finding one, checking its owner, and giving it a name. */
import type { Node } from '@pgsql/types'
import { type Oid, oid } from '../../storage/keys/brand.ts'
import { namesOf } from '../binder/binder.ts'
import { FIRST_USER_OID } from '../catalog/builtin/bootstrap.ts'
import { NAMED, type NamedKind, namedIn } from '../catalog/descriptors/named-objects.ts'
import type { RowOf } from '../catalog/store/objects.ts'
import { notSupported, sqlError } from '../types/error.ts'
import { binder, type Ddl, itemsOf, qualifiedName, requireOwner, requireRight, schemaNamed } from './context.ts'

/** By the grammar's object type. */
export const NAMED_TYPES: Readonly<Record<string, NamedKind>> = {
  OBJECT_TSCONFIGURATION: 'search-configuration',
  OBJECT_TSDICTIONARY: 'search-dictionary',
  OBJECT_FDW: 'foreign-data-wrapper',
  OBJECT_FOREIGN_SERVER: 'foreign-server',
}

/** The parts of a name, in whichever form the grammar gives it. */
export function partsOf(node: Node | undefined): readonly Node[] {
  if (node === undefined || 'List' in node) return itemsOf(node)
  return 'TypeName' in node ? (node.TypeName.names ?? []) : [node]
}

/** The schemas in which a name is looked for. */
export function schemasFor(ddl: Ddl, schema: string | undefined): readonly Oid[] {
  if (schema === undefined) return [oid(0), ...binder(ddl).searchPath]
  const namespace = schemaNamed(ddl, schema)
  if (namespace === undefined) return []
  requireRight(ddl, 'namespace', namespace, 'U')
  return [namespace]
}

export function findNamed<K extends NamedKind>(ddl: Ddl, kind: K, parts: readonly Node[]): RowOf[K] | undefined {
  const { schema, name } = qualifiedName(parts)
  return namedIn(ddl.editor, kind, schemasFor(ddl, schema), name)
}

export function requireNamed<K extends NamedKind>(ddl: Ddl, kind: K, parts: readonly Node[]): RowOf[K] {
  const row = findNamed(ddl, kind, parts)
  if (row === undefined) throw sqlError('42704', `${NAMED[kind].word} "${namesOf(parts).join('.')}" does not exist`)
  return row
}

/** One whose definition the user may change. */
export function alterableNamed<K extends NamedKind>(ddl: Ddl, kind: K, parts: readonly Node[]): RowOf[K] {
  const row = requireNamed(ddl, kind, parts)
  requireOwner(ddl, row.owner, kind === 'foreign-server' ? 'foreign server' : NAMED[kind].word, row.name)
  return row
}

/** One that the user may change in any way. */
export function ownNamed<K extends NamedKind>(ddl: Ddl, kind: K, parts: readonly Node[]): RowOf[K] {
  const row = alterableNamed(ddl, kind, parts)
  if (row.oid < FIRST_USER_OID) throw notSupported(`this change of a built-in ${NAMED[kind].word}`)
  return row
}

/** Under a name that must be free. */
export function placeNamed(ddl: Ddl, kind: NamedKind, row: RowOf[NamedKind]): void {
  const schema = ddl.editor.namespace(row.namespace)
  if (schema !== undefined) requireRight(ddl, 'namespace', schema.oid, 'C')
  if (namedIn(ddl.editor, kind, [row.namespace], row.name) !== undefined) {
    const where = schema === undefined ? '' : ` in schema "${schema.name}"`
    throw sqlError('42710', `${NAMED[kind].word} "${row.name}" already exists${where}`)
  }
  ddl.editor.put(kind, row)
}
