/**
 * Whether a superuser can use a feature of the schema alopex without running a lesser role's code. A feature's tables and functions
 * are those whose names begin alike.
 */

import type { Oid } from '../../../storage/keys/brand.ts'
import type { Catalog, RelationRow } from '../catalog.ts'
import { Derived } from '../derived.ts'
import { OWN_SCHEMA } from './enable.ts'

/** In a start-up packet: the session is a door's, for the feature whose names begin with the value. */
export const FEATURE = 'alopex_door.feature'

const known = new Derived<string, string | undefined>()

/** The first thing that a lesser role can change, in words. */
export function untrustedPart(catalog: Catalog, prefix: string): string | undefined {
  const found = known.under(catalog)
  if (!found.has(prefix)) found.set(prefix, search(catalog, prefix))
  return found.get(prefix)
}

function search(catalog: Catalog, prefix: string): string | undefined {
  const schema = catalog.namespaceByName(OWN_SCHEMA)
  if (schema === undefined) return undefined
  const isLesser = ({ owner }: { readonly owner: Oid }): boolean => catalog.role(owner)?.superuser !== true
  const isPart = ({ namespace, name }: { readonly namespace: Oid; readonly name: string }): boolean =>
    namespace === schema.oid && name.startsWith(prefix)
  if (isLesser(schema)) return `the schema ${OWN_SCHEMA} is not a superuser's`
  const relations = [...catalog.ownAll('relation')].filter(isPart)
  // A call with one argument is taken for a cast where a domain has the function's name, and runs the domain's checks.
  const domains = [...catalog.ownAll('type')].filter(({ kind }) => kind === 'd')
  const owned = [...relations, ...catalog.ownAll('function'), ...domains].filter(isPart).find(isLesser)
  if (owned !== undefined) return `${OWN_SCHEMA}.${owned.name} is not a superuser's`
  // A foreign key acts as its table's owner, but AFTER triggers fire later, as whoever has deleted. Other features delete nothing.
  const later = (prefix === 'kv' ? reachedByDelete(catalog, relations) : [])
    .flatMap(({ triggers = [] }) => triggers)
    .filter(({ timing, operations }) => timing === 'after' && operations.some((each) => each !== 'truncate'))
  // A trigger has no owner, and its condition can call anything.
  const trigger = [...relations.flatMap(({ triggers = [] }) => triggers), ...later].find(
    (each) => each.when !== undefined || isLesser(catalog.function(each.function)!),
  )
  return trigger && `the trigger "${trigger.name}" has a condition, or a function that is not a superuser's`
}

/** The tables that foreign keys may change when rows of these are deleted. */
function reachedByDelete(catalog: Catalog, tables: readonly RelationRow[]): readonly RelationRow[] {
  const reached = new Map<Oid, RelationRow>()
  const follow = ({ oid }: RelationRow, ...events: readonly ('onDelete' | 'onUpdate')[]): void => {
    for (const { table, constraint } of catalog.referencing(oid))
      if (events.some((event) => !['no-action', 'restrict'].includes(constraint.foreignKey![event])))
        reached.set(table.oid, table)
  }
  for (const table of tables) follow(table, 'onDelete')
  for (const table of reached.values()) follow(table, 'onDelete', 'onUpdate')
  return [...reached.values()]
}
