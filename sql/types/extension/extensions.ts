/**
 * Extensions that are functions only: their declarations read like their scripts. CREATE EXTENSION makes a row of pg_proc of each
 * line; the bodies are here, found by prosrc. What PostgreSQL's has besides is missing from the list, so that it does not exist.
 */
import { install, installAggregates } from '../function.ts'
import { registerTypes } from '../registry.ts'
import { BTREE_GIST_FUNCTIONS } from './btree-gist.ts'
import { CITEXT_AGGREGATES, CITEXT_FUNCTIONS, citextType } from './citext.ts'
import { HSTORE_FUNCTIONS, hstoreType } from './hstore.ts'
import { LTREE_FUNCTIONS, ltreeTypes } from './ltree.ts'
import { PG_TRGM_FUNCTIONS } from './pg-trgm.ts'
import { UNACCENT_FUNCTIONS } from './unaccent.ts'
import { UUID_OSSP_FUNCTIONS } from './uuid-ossp.ts'

export interface FunctionExtension {
  readonly name: string
  readonly version: string
  readonly comment: string
  /** `name(argument types) result volatility = prosrc`, the last where it is not the name; all are strict and parallel safe. OUT key text. */
  readonly functions: readonly string[]
}

export const FUNCTION_EXTENSIONS: readonly FunctionExtension[] = [
  {
    // Its views are part of pg_catalog here (sql/catalog/system-tables/own-views.ts).
    name: 'pg_stat_statements',
    version: '1.10',
    comment: 'track planning and execution statistics of all SQL statements executed',
    functions: [],
  },
  {
    name: 'pgcrypto',
    version: '1.3',
    comment: 'cryptographic functions',
    functions: [
      'digest(text,text) bytea i = pg_digest',
      'digest(bytea,text) bytea i = pg_digest',
      'hmac(text,text,text) bytea i = pg_hmac',
      'hmac(bytea,bytea,text) bytea i = pg_hmac',
      'crypt(text,text) text i = pg_crypt',
      'gen_salt(text) text v = pg_gen_salt',
      'gen_salt(text,int4) text v = pg_gen_salt_rounds',
      'encrypt(bytea,bytea,text) bytea i = pg_encrypt',
      'decrypt(bytea,bytea,text) bytea i = pg_decrypt',
      'encrypt_iv(bytea,bytea,bytea,text) bytea i = pg_encrypt_iv',
      'decrypt_iv(bytea,bytea,bytea,text) bytea i = pg_decrypt_iv',
      'gen_random_bytes(int4) bytea v = pg_random_bytes',
      'gen_random_uuid() uuid v = pg_random_uuid',
      'pgp_sym_encrypt(text,text) bytea v = pgp_sym_encrypt_text',
      'pgp_sym_encrypt_bytea(bytea,text) bytea v',
      'pgp_sym_encrypt(text,text,text) bytea v = pgp_sym_encrypt_text',
      'pgp_sym_encrypt_bytea(bytea,text,text) bytea v',
      'pgp_sym_decrypt(bytea,text) text i = pgp_sym_decrypt_text',
      'pgp_sym_decrypt_bytea(bytea,text) bytea i',
      'pgp_sym_decrypt(bytea,text,text) text i = pgp_sym_decrypt_text',
      'pgp_sym_decrypt_bytea(bytea,text,text) bytea i',
      'pgp_pub_encrypt(text,bytea) bytea v = pgp_pub_encrypt_text',
      'pgp_pub_encrypt_bytea(bytea,bytea) bytea v',
      'pgp_pub_encrypt(text,bytea,text) bytea v = pgp_pub_encrypt_text',
      'pgp_pub_encrypt_bytea(bytea,bytea,text) bytea v',
      'pgp_pub_decrypt(bytea,bytea) text i = pgp_pub_decrypt_text',
      'pgp_pub_decrypt_bytea(bytea,bytea) bytea i',
      'pgp_pub_decrypt(bytea,bytea,text) text i = pgp_pub_decrypt_text',
      'pgp_pub_decrypt_bytea(bytea,bytea,text) bytea i',
      'pgp_pub_decrypt(bytea,bytea,text,text) text i = pgp_pub_decrypt_text',
      'pgp_pub_decrypt_bytea(bytea,bytea,text,text) bytea i',
      'pgp_key_id(bytea) text i = pgp_key_id_w',
      'armor(bytea) text i = pg_armor',
      'armor(bytea,text[],text[]) text i = pg_armor',
      'dearmor(text) bytea i = pg_dearmor',
      'pgp_armor_headers(text,OUT key text,OUT value text) setof record i',
    ],
  },
  {
    name: 'tsm_system_rows',
    version: '1.0',
    comment: 'TABLESAMPLE method which accepts number of rows as a limit',
    functions: ['system_rows(internal) tsm_handler v = tsm_system_rows_handler'],
  },
  {
    // The functions only mark its wrapper (sql/ddl/foreign/foreign-servers.ts); the work is done in sql/foreign.
    name: 'postgres_fdw',
    version: '1.1',
    comment: 'foreign-data wrapper for remote PostgreSQL servers',
    functions: ['postgres_fdw_handler() fdw_handler v', 'postgres_fdw_validator(text[],oid) void v'],
  },
  {
    // Its bodies are in sql/foreign/dblink.ts.
    name: 'dblink',
    version: '1.2',
    comment: 'connect to other PostgreSQL databases from within a database',
    functions: [
      'dblink_connect(text) text v',
      'dblink_connect(text,text) text v',
      'dblink_disconnect() text v',
      'dblink_disconnect(text) text v',
      'dblink_get_connections() text[] v',
      ...['text', 'text,bool', 'text,text', 'text,text,bool'].flatMap((types) => [
        `dblink(${types}) setof record v = dblink_record`,
        `dblink_exec(${types}) text v`,
      ]),
    ],
  },
  {
    name: 'uuid-ossp',
    version: '1.1',
    comment: 'generate universally unique identifiers (UUIDs)',
    functions: [
      'uuid_nil() uuid i',
      'uuid_ns_dns() uuid i',
      'uuid_ns_url() uuid i',
      'uuid_ns_oid() uuid i',
      'uuid_ns_x500() uuid i',
      'uuid_generate_v1() uuid v',
      'uuid_generate_v1mc() uuid v',
      'uuid_generate_v3(namespace uuid,name text) uuid i',
      'uuid_generate_v4() uuid v',
      'uuid_generate_v5(namespace uuid,name text) uuid i',
    ],
  },
]

export function registerExtensionFunctions(): void {
  install(UUID_OSSP_FUNCTIONS)
  install(PG_TRGM_FUNCTIONS)
  registerTypes([citextType()])
  install(CITEXT_FUNCTIONS)
  installAggregates(CITEXT_AGGREGATES)
  registerTypes([hstoreType])
  install(HSTORE_FUNCTIONS)
  registerTypes(ltreeTypes())
  install(LTREE_FUNCTIONS)
  install(UNACCENT_FUNCTIONS)
  install(BTREE_GIST_FUNCTIONS)
}
