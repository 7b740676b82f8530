/**
 * The schemas pg_temp_1, pg_temp_2 … pass from session to session. One in which a dead process has left something goes to nobody
 * until it is empty: whoever clears it may roll back, and would have a stranger's tables.
 */
import type { Oid } from '../../../storage/keys/brand.ts'
import type { Catalog } from '../../catalog/catalog.ts'
import { CLASS, CLASS_OF } from '../../catalog/classes.ts'
import type { Backend } from '../../session/backend.ts'
import type { ObjectAddress } from '../drop/depend.ts'

const KINDS = ['function', 'operator', 'collation', 'search-configuration', 'search-dictionary'] as const

interface InDatabase {
  readonly server: Pick<Backend['server'], 'backends'>
  readonly databaseOid: Oid
}

export const sessionsOfDatabase = ({ server, databaseOid }: InDatabase): Backend[] =>
  [...server.backends.values()].filter((other) => other.databaseOid === databaseOid)

/** A schema that another transaction is making cannot be seen yet, and making it too would wait for that one's end. */
const claims = new WeakMap<Backend, string>()

/** Of an empty schema that nobody has, or of one that is still to be made. */
export function claimSchemaName(session: Backend, catalog: Catalog): string {
  const free = vacantSchemas(session, catalog)
  for (const { namespace } of objectsIn(catalog, free)) free.delete(namespace)
  claims.delete(session)
  const claimed = new Set(sessionsOfDatabase(session).map((other) => claims.get(other)))
  const committed = session.server.catalogs.catalog(session.databaseOid)
  for (let number = 1; ; number++) {
    const name = `pg_temp_${number}`
    const found = catalog.namespaceByName(name) ?? committed.namespaceByName(name)
    if (claimed.has(name) || (found !== undefined && !free.has(found.oid))) continue
    claims.set(session, name)
    return name
  }
}

/** Those that no session has. */
export function vacantSchemas(place: InDatabase, catalog: Catalog): Set<Oid> {
  const temporary = [...catalog.ownAll('namespace')].filter(({ name }) => name.startsWith('pg_temp_'))
  const vacant = new Set(temporary.map(({ oid }) => oid))
  for (const { tempNamespace } of sessionsOfDatabase(place)) vacant.delete(tempNamespace)
  return vacant
}

/** Without what goes with another of them, such as indexes and row types. */
export function objectsIn(
  catalog: Catalog,
  schemas: ReadonlySet<Oid>,
): (ObjectAddress & { readonly namespace: Oid })[] {
  if (schemas.size === 0) return []
  const inside = <Row extends Placed>(rows: Iterable<Row>): Row[] =>
    [...rows].filter((row) => schemas.has(row.namespace))
  const addresses = (classOid: ObjectAddress['classOid'], rows: readonly Placed[]) =>
    rows.map(({ oid, namespace }) => ({ classOid, object: oid, sub: 0, namespace }))
  const relations = inside(catalog.ownAll('relation')).filter(
    ({ session, kind }) => session !== undefined && kind !== 'i' && kind !== 'c',
  )
  const types = inside(catalog.ownAll('type')).filter(
    ({ isArray, kind, relation }) =>
      !isArray && kind !== 'm' && (kind !== 'c' || catalog.relation(relation)?.kind === 'c'),
  )
  return [
    ...addresses(CLASS.relation, relations),
    ...KINDS.flatMap((kind) => addresses(CLASS_OF[kind], inside(catalog.ownAll(kind)))),
    ...addresses(CLASS.type, types),
  ]
}

interface Placed {
  readonly oid: Oid
  readonly namespace: Oid
}
