/** Whatever a dump of a database shows, and a migration or an export does not carry, is named: each kind by a query that finds one of it. */

import type pg from 'pg'
import { OWN_SCHEMA, RELATIONS } from '../../server/transfer/changes/tables.ts'
import { INVALID_INDEXES, IS_MADE_AS_HEIR, NOT_OF_EXTENSION } from '../../server/transfer/schema.ts'
import { EXPORTED, IS_SUPPORT, MIGRATED } from '../../server/transfer/supports.ts'
import { SUBSCRIPTION_SCHEMA } from '../../sql/catalog/descriptors/subscription-schema.ts'
import { OBJECTS, ROUTINES, TYPES } from './definitions.ts'

export const leftByMigration = (client: pg.ClientBase): Promise<readonly string[]> =>
  found(client, { ...notCarried(MIGRATED), ...NOT_MIGRATED })
export const leftByExport = (client: pg.ClientBase): Promise<readonly string[]> =>
  found(client, { ...notCarried(EXPORTED), ...NOT_EXPORTED })

async function found(client: pg.ClientBase, kinds: Readonly<Record<string, string>>): Promise<readonly string[]> {
  const present: string[] = []
  for (const [kind, from] of Object.entries(kinds))
    if ((await client.query(`SELECT FROM ${from} LIMIT 1`)).rowCount === 1) present.push(kind)
  return present
}

const made = (catalog: string): string => `${catalog} o WHERE o.oid >= 16384 AND ${NOT_OF_EXTENSION(catalog, 'o.oid')}`
const putInto = (schema: string): string =>
  `pg_class WHERE oid >= 16384 AND relkind = 'r' AND relnamespace = to_regnamespace('${schema}')`
const COLUMNS = `pg_attribute, ${RELATIONS} AND attrelid = c.oid AND attnum > 0 AND NOT attisdropped`
/** Those of PostgreSQL and of extensions are for its own roles, and for everybody. */
const grantedIn = (catalog: string, acl: string): string =>
  `${catalog} o, aclexplode(${acl}) WHERE (o.oid < 16384 OR NOT ${NOT_OF_EXTENSION(catalog, 'o.oid')}) AND grantee >= 16384 AND grantee <> grantor`

/** `by`: the catalogs of what is carried, and takes along what it uses. */
const notCarried = (by: string) => ({
  'large objects': 'pg_largeobject_metadata',
  'tables that were put into pg_catalog': putInto('pg_catalog'),
  'tables that were put into information_schema': putInto('information_schema'),
  'foreign tables': `${RELATIONS} AND relkind = 'f'`,
  'foreign servers and wrappers': `pg_foreign_server UNION ALL SELECT FROM ${made('pg_foreign_data_wrapper')}`,
  rules: `${made('pg_rewrite')} AND rulename <> '_RETURN'`,
  aggregates: `${ROUTINES} AND prokind IN ('a', 'w') AND NOT ${IS_SUPPORT.aggregate('p.oid', by)}`,
  'range types': `${TYPES} AND typtype = 'r' AND NOT ${IS_SUPPORT.range('t.oid', by)}`,
  'base and shell types': `${TYPES} AND typtype IN ('b', 'p') AND typcategory <> 'A'`,
  operators: made('pg_operator'),
  'operator classes': made('pg_opfamily'),
  casts: `${made('pg_cast')} AND NOT EXISTS (SELECT FROM pg_depend WHERE classid = 'pg_cast'::regclass AND objid = o.oid AND deptype = 'i')`,
  collations: `${made('pg_collation')} AND NOT ${IS_SUPPORT.collation('o.oid', by)}`,
  conversions: made('pg_conversion'),
  'text search configurations': `${made('pg_ts_config')} AND NOT ${IS_SUPPORT.configuration('o.oid', by)}`,
  'text search dictionaries': `${made('pg_ts_dict')} AND NOT ${IS_SUPPORT.dictionary('o.oid', by)}`,
  publications: `pg_publication WHERE NOT starts_with(pubname, '${OWN_SCHEMA}_')`,
  subscriptions: `pg_namespace WHERE nspname = '${SUBSCRIPTION_SCHEMA}' UNION ALL
    SELECT FROM pg_subscription WHERE subdbid = (SELECT oid FROM pg_database WHERE datname = current_database())`,
  'event triggers': made('pg_event_trigger'),
  'that columns are only inherited (their tables declare them too)': `${COLUMNS} AND relkind = 'r' AND NOT relispartition AND NOT attislocal AND NOT ${IS_MADE_AS_HEIR}`,
  'that a partition is being detached (it arrives attached)': 'pg_inherits WHERE inhdetachpending',
  'compression methods': `${COLUMNS} AND relkind IN ('r', 'p', 'm') AND attcompression <> ''`,
  'toast parameters': `${RELATIONS} AND reltoastrelid IN (SELECT oid FROM pg_class WHERE relkind = 't' AND reloptions IS NOT NULL)`,
  tablespaces: `${RELATIONS} AND reltablespace <> 0`,
  'security labels': 'pg_seclabel',
  'grantors other than the owner': `${OBJECTS}, aclexplode(acl) WHERE grantor <> owner
    UNION ALL SELECT FROM ${COLUMNS} AND EXISTS (SELECT FROM aclexplode(attacl) WHERE grantor <> relowner)`,
  'rights on built-in functions and tables': `${grantedIn('pg_proc', 'proacl')} UNION ALL SELECT FROM ${grantedIn('pg_class', 'relacl')}
    AND o.oid NOT IN (SELECT c.oid FROM ${RELATIONS})`,
  'tokens for HTTP and gRPC':
    "pg_db_role_setting, unnest(setconfig) setting WHERE starts_with(setting, 'alopex_token.')",
  'default privileges': 'pg_default_acl',
  'settings of the database or of roles': `pg_db_role_setting
    WHERE setconfig::text !~ '^{((alopex.moved_to|alopex_migration.stopped_for)=[^,]*,?)+}$'
    AND setdatabase IN (0, (SELECT oid FROM pg_database WHERE datname = current_database()))`,
})

const NOT_MIGRATED = {
  'invalid indexes': INVALID_INDEXES,
  'comments on the database or on roles': `pg_shdescription WHERE objoid >= 16384
    AND (classoid = 'pg_authid'::regclass OR objoid = (SELECT oid FROM pg_database WHERE datname = current_database()))`,
}

/** What is imported belongs to whoever imports it. */
const NOT_EXPORTED = {
  owners: `${OBJECTS} WHERE pg_get_userbyid(owner) NOT IN (current_user, 'pg_database_owner')`,
  rights: `${OBJECTS} WHERE acl IS NOT NULL AND (name, acl::text) <> ('public', '{pg_database_owner=UC/pg_database_owner,=U/pg_database_owner}')
    UNION ALL SELECT FROM ${COLUMNS} AND attacl IS NOT NULL`,
  'row-level security': `${RELATIONS} AND (relrowsecurity OR relforcerowsecurity OR c.oid IN (SELECT polrelid FROM pg_policy))`,
}
