/**
 * Objects that are a name, an owner and a definition. They are all found, described, renamed, handed over and dropped in the same
 * way, so one table says what tells their kinds apart.
 */

import type { Oid } from '../../../storage/keys/brand.ts'
import type { Catalog } from '../catalog.ts'
import { type NameScope, namespaceUnless, quoteQualified } from '../names.ts'
import type { RowOf } from '../store/objects.ts'
import { builtinConfigurations, builtinDictionaries } from '../types/text-search.ts'

export interface NamedObject {
  readonly oid: Oid
  readonly name: string
  /** 0 for kinds that are in no schema. */
  readonly namespace: Oid
  readonly owner: Oid
  readonly acl?: readonly string[]
}

export const NAMED = {
  'search-configuration': { word: 'text search configuration', builtin: builtinConfigurations },
  'search-dictionary': { word: 'text search dictionary', builtin: builtinDictionaries },
  'foreign-data-wrapper': { word: 'foreign-data wrapper', builtin: () => [] },
  'foreign-server': { word: 'server', builtin: () => [] },
} as const
export type NamedKind = keyof typeof NAMED
export const NAMED_KINDS = Object.keys(NAMED) as readonly NamedKind[]

const FIRST_USER_OID = 16384
const builtin = <K extends NamedKind>(catalog: Catalog, kind: K) => NAMED[kind].builtin(catalog) as readonly RowOf[K][]

export const namedByOid = <K extends NamedKind>(catalog: Catalog, kind: K, wanted: number): RowOf[K] | undefined =>
  wanted >= FIRST_USER_OID ? catalog.own(kind, wanted as Oid) : builtin(catalog, kind).find((row) => row.oid === wanted)

export const allNamed = <K extends NamedKind>(catalog: Catalog, kind: K): RowOf[K][] => [
  ...[...catalog.ownAll(kind)].filter((row) => row.oid >= FIRST_USER_OID),
  ...builtin(catalog, kind),
]

/** In the first of these schemas that has one. */
export function namedIn<K extends NamedKind>(
  catalog: Catalog,
  kind: K,
  namespaces: readonly Oid[],
  name: string,
): RowOf[K] | undefined {
  const rows = allNamed(catalog, kind).filter((row) => row.name === name)
  return namespaces.flatMap((namespace) => rows.filter((row) => row.namespace === namespace))[0]
}

export const isNamedVisible = (scope: NameScope, kind: NamedKind, row: NamedObject): boolean =>
  row.namespace === 0 || namedIn(scope.catalog, kind, scope.searchPath, row.name)?.oid === row.oid

/** With its schema where the name alone would not find it. */
export function shownNamed(scope: NameScope, kind: NamedKind, wanted: Oid): string | undefined {
  const row = namedByOid(scope.catalog, kind, wanted)
  return row && quoteQualified(namespaceUnless(scope, isNamedVisible(scope, kind, row), row.namespace), row.name)
}
