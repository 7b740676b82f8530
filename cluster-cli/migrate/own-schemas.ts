/**
 * A migration does not copy the schemas that Alopex keeps for itself, and runs and believes what lies in its own. But whoever may
 * make a schema can make one of such a name: it counts only where it, and all in it, belongs to superusers or to the role that migrates.
 */
import type pg from 'pg'
import { OWN_SCHEMA } from '../../server/transfer/changes/tables.ts'
import { SUBSCRIPTION_SCHEMA } from '../../sql/catalog/descriptors/subscription-schema.ts'

interface Foreign {
  readonly schema: string
  readonly owner: string
}

const FOREIGN = `SELECT nspname AS schema, rolname AS owner FROM pg_catalog.pg_namespace n, pg_catalog.pg_roles r
  WHERE nspname = ANY ($1) AND NOT rolsuper AND rolname <> current_user AND (r.oid = nspowner
    OR r.oid IN (SELECT relowner FROM pg_catalog.pg_class WHERE relnamespace = n.oid)
    OR r.oid IN (SELECT proowner FROM pg_catalog.pg_proc WHERE pronamespace = n.oid)) LIMIT 1`

export async function foreignSchema(client: pg.ClientBase, names: readonly string[]): Promise<Foreign | undefined> {
  return (await client.query<Foreign>(FOREIGN, [names])).rows[0]
}

export async function requireOwnSchemas(client: pg.ClientBase, side: 'source' | 'target'): Promise<void> {
  const found = await foreignSchema(client, [OWN_SCHEMA, SUBSCRIPTION_SCHEMA])
  if (found !== undefined)
    throw new Error(
      `the ${side}'s schema ${found.schema}, or something in it, belongs to "${found.owner}", who is no superuser\n` +
        'Alopex keeps that name for itself: rename the schema, or drop it.',
    )
}
