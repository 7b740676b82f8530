/** pg_subscription: the rows that this database keeps of its subscriptions (catalog/descriptors/subscription-schema.ts), in PostgreSQL's columns. */
import type { Txn } from '../../../storage/kv/kv.ts'
import { rowSpan } from '../../access/keys.ts'
import { rows } from '../../access/large-objects.ts'
import { layoutOf, wholeRowReader } from '../../access/row.ts'
import type { Catalog } from '../../catalog/catalog.ts'
import { SUBSCRIPTION_SCHEMA, SUBSCRIPTION_TABLE } from '../../catalog/descriptors/subscription-schema.ts'
import { isSuperuser } from '../../catalog/privileges/privileges.ts'
import { ArrayValue, type Row } from '../../types/value.ts'

export function subscriptionRows(txn: Txn, catalog: Catalog): readonly Row[] {
  const schema = catalog.namespaceByName(SUBSCRIPTION_SCHEMA)
  const table = schema && catalog.relationByName(schema.oid, SUBSCRIPTION_TABLE)
  // The server runs no others.
  if (table === undefined || !isSuperuser(catalog, table.owner) || !isSuperuser(catalog, schema!.owner)) return []
  const read = wholeRowReader(layoutOf(table, catalog))
  const kept = Array.from(rows(txn.scan(rowSpan(catalog.databaseOid, table))), ([, value]) => [...read(value, 0)])
  return kept.map(([name, isEnabled, connection, publications, slot = null]) => [
    ...[oidOf(name as string), catalog.databaseOid, '0/0', name!, table.owner, isEnabled!],
    // Binary, streaming, two-phase, disabled on errors.
    ...[false, false, 'd', false],
    ...[connection!, slot, 'on', ArrayValue.of(JSON.parse(publications as string) as string[])],
  ])
}

/** It has none of its own: a hash of its name, far above those that are given out. */
const oidOf = (name: string): number =>
  2 ** 31 + ([...name].reduce((hash, char) => Math.imul(hash ^ char.codePointAt(0)!, 16_777_619), 1) >>> 1)
