/** What has to be known of a table to tell, and to apply, changes of its rows. */
import type pg from 'pg'
import { SUBSCRIPTION_SCHEMA } from '../../../sql/catalog/descriptors/subscription-schema.ts'
import { IS_CARRIED, OWN } from '../schema.ts'

export interface Table {
  readonly oid: number
  readonly schema: string
  readonly name: string
  /** Not the generated ones. */
  readonly columns: readonly string[]
  readonly types: readonly string[]
  /** The columns that tell its rows apart; none: all together do. */
  readonly key: readonly string[]
  /** In a subscription: `key` lacks a column, and may fit other rows too. */
  readonly isHalfKeyed?: boolean
  /** In a subscription: transactions that were committed before this position are in its copy. */
  readonly since?: bigint
  /** As pg_class.relreplident. */
  readonly identity: 'd' | 'n' | 'f' | 'i'
  readonly isLogged: boolean
  readonly hasUniqueIndex: boolean
  /** By a foreign key. */
  readonly isReferenced: boolean
}

/** On both sides, the schema of what a migration keeps for itself. */
export const OWN_SCHEMA = 'alopex_migration'

export const USERS = `nspname ${OWN} AND nspname NOT IN ('${OWN_SCHEMA}', '${SUBSCRIPTION_SCHEMA}')`
export const RELATIONS = `pg_class c JOIN pg_namespace n ON n.oid = relnamespace
  WHERE ${USERS} AND relpersistence <> 't' AND ${IS_CARRIED}`
const COLUMNS = `FROM pg_attribute WHERE attrelid = c.oid AND attnum > 0 AND NOT attisdropped AND attgenerated = '' ORDER BY attnum`

const TABLES = `SELECT c.oid, nspname AS schema, relname AS name,
    ARRAY(SELECT attname::text ${COLUMNS}) AS columns, ARRAY(SELECT format_type(atttypid, atttypmod) ${COLUMNS}) AS types,
    ARRAY(SELECT attname::text FROM pg_index, generate_series(0, indnkeyatts - 1) place, pg_attribute
      WHERE indrelid = c.oid AND indimmediate AND CASE relreplident WHEN 'i' THEN indisreplident ELSE indisprimary END
        AND attrelid = c.oid AND attnum = indkey[place] ORDER BY place) AS key,
    relreplident::text AS identity, relpersistence = 'p' AS "isLogged",
    EXISTS (SELECT FROM pg_index WHERE indrelid = c.oid AND (indisunique OR indisexclusion)) AS "hasUniqueIndex",
    EXISTS (SELECT FROM pg_constraint WHERE confrelid = c.oid) AS "isReferenced"
  FROM ${RELATIONS} AND relkind::text = ANY ($1::text[]) ORDER BY c.oid`

/** `kinds`: as pg_class.relkind; unless told, those that have rows of their own. */
export async function readTables(client: pg.ClientBase, kinds = ['r']): Promise<readonly Table[]> {
  const { rows } = await client.query<Table>(TABLES, [kinds])
  // Changes do not tell generated columns.
  return rows.map((table) => (table.key.every((name) => table.columns.includes(name)) ? table : { ...table, key: [] }))
}
