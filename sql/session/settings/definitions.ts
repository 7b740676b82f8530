/** Which parameters there are, with types, units, ranges and texts: PostgreSQL's own pg_settings (sql/catalog/data/settings.tsv), and this server's. */
import { dataTable, fields } from '../../catalog/builtin/tsv.ts'
import { type SqlError, sqlError } from '../../types/error.ts'
import { CLUSTER_PARAMETERS } from './cluster.ts'
import { EXTENSION_PATH, ownParameter } from './own-parameter.ts'
import { PLANNER_PARAMETERS } from './planner.ts'
import { PLPGSQL_PARAMETERS } from './plpgsql.ts'
import { TRIGRAM_PARAMETERS } from './trigram.ts'
import { VECTOR_PARAMETERS } from './vector.ts'

export type SettingContext =
  'internal' | 'postmaster' | 'sighup' | 'superuser-backend' | 'backend' | 'superuser' | 'user'
export interface SettingDefinition {
  readonly name: string
  readonly type: 'bool' | 'integer' | 'real' | 'string' | 'enum'
  readonly unit: string | undefined
  readonly category: string
  readonly description: string
  readonly extra: string | undefined
  readonly context: SettingContext
  readonly min: number | undefined
  readonly max: number | undefined
  readonly values: readonly string[]
  readonly boot: string
  /** Reported to the client when it changes (ParameterStatus). */
  readonly reported: boolean
}

/** What PostgreSQL reports at start-up, in its order. */
export const REPORTED = [
  'in_hot_standby',
  'integer_datetimes',
  'TimeZone',
  'IntervalStyle',
  'is_superuser',
  'application_name',
  'default_transaction_read_only',
  'scram_iterations',
  'DateStyle',
  'standard_conforming_strings',
  'session_authorization',
  'client_encoding',
  'server_version',
  'server_encoding',
] as const // prettier-ignore

/** What differs from PostgreSQL's boot values here, and this server's own parameters. */
const BOOT: Readonly<Record<string, string>> = {
  server_version: '15.18 (Alopex 0.1.0)',
  server_encoding: 'UTF8',
  client_encoding: 'UTF8',
  TimeZone: 'UTC',
  timezone_abbreviations: 'Default',
  log_timezone: 'UTC',
  lc_collate: 'C',
  lc_ctype: 'C',
  lc_messages: 'C',
  lc_monetary: 'C',
  lc_numeric: 'C',
  lc_time: 'C',
  integer_datetimes: 'on',
  default_text_search_config: 'pg_catalog.english',
  in_hot_standby: 'off',
  jit: 'off',
  // A vector index that does not fit is not built: room for a million vectors of 128 dimensions.
  maintenance_work_mem: '1048576',
  data_checksums: 'on',
}

/** A parameter that SHOW knows and SHOW ALL does not list. */
const hidden = (name: string, type: SettingDefinition['type'], boot: string): SettingDefinition => ({
  name,
  type,
  unit: undefined,
  category: 'Client Connection Defaults / Statement Behavior',
  description: '',
  extra: undefined,
  context: 'user',
  min: type === 'bool' ? undefined : 0,
  max: type === 'bool' ? undefined : 0,
  values: [],
  boot,
  reported: false,
})
const HIDDEN: ReadonlySet<string> = new Set([
  'is_superuser',
  'session_authorization',
  'role',
  'seed',
  'default_with_oids',
  'ssl_renegotiation_limit',
])

/** Only superusers and pg_read_all_settings see these (GUC_SUPERUSER_ONLY). */
export const CONFIDENTIAL: ReadonlySet<string> = new Set(
  `config_file data_directory dynamic_library_path external_pid_file hba_file ident_file jit_provider krb_server_keyfile
   log_directory log_filename primary_conninfo session_preload_libraries shared_preload_libraries ssl_ciphers
   ssl_dh_params_file ssl_ecdh_curve ssl_max_protocol_version ssl_min_protocol_version ssl_passphrase_command
   unix_socket_directories`.split(/\s+/),
)

const OWN: readonly SettingDefinition[] = [
  { ...hidden('seed', 'real', '0'), min: -1, max: 1 },
  // Old dumps and clients set these two to what is the case anyway.
  hidden('default_with_oids', 'bool', 'off'),
  hidden('ssl_renegotiation_limit', 'integer', '0'),
  {
    name: 'is_superuser',
    type: 'bool',
    unit: undefined,
    category: 'Preset Options',
    description: 'Shows whether the current user is a superuser.',
    extra: undefined,
    context: 'internal',
    min: undefined,
    max: undefined,
    values: [],
    boot: 'off',
    reported: true,
  },
  {
    name: 'session_authorization',
    type: 'string',
    unit: undefined,
    category: 'Preset Options',
    description: 'Sets the session user name.',
    extra: undefined,
    context: 'user',
    min: undefined,
    max: undefined,
    values: [],
    boot: '',
    reported: true,
  },
  {
    name: 'role',
    type: 'string',
    unit: undefined,
    category: 'Preset Options',
    description: 'Sets the current role.',
    extra: undefined,
    context: 'user',
    min: undefined,
    max: undefined,
    values: [],
    boot: 'none',
    reported: false,
  },
  {
    name: 'transaction_isolation',
    type: 'enum',
    unit: undefined,
    category: 'Client Connection Defaults / Statement Behavior',
    description: "Sets the current transaction's isolation level.",
    extra: undefined,
    context: 'user',
    min: undefined,
    max: undefined,
    values: ['serializable', 'repeatable read', 'read committed', 'read uncommitted'],
    boot: 'read committed',
    reported: false,
  },
  ...PLPGSQL_PARAMETERS,
  ...VECTOR_PARAMETERS,
  ...CLUSTER_PARAMETERS,
  ownParameter('alopex.replica_checks_keys', 'bool', 'off', 'Keeps foreign keys at work in the role replica.', {}),
  ownParameter('alopex.replica_replays', 'bool', 'off', 'Rests all triggers and rules in the role replica.', {
    context: 'superuser',
  }),
  ownParameter('alopex.replica_syncs', 'bool', 'off', 'Lets offline sync note the rows that are replayed.', {
    context: 'superuser',
  }),
  ownParameter('alopex.replica_applies_rows', 'bool', 'off', 'Rests statement triggers in the role replica.', {
    context: 'superuser',
  }),
  ...TRIGRAM_PARAMETERS,
  ...PLANNER_PARAMETERS,
  ownParameter(
    EXTENSION_PATH,
    'string',
    '/usr/share/postgresql/15/extension',
    'Sets the folders where CREATE EXTENSION finds extensions that are scripts.',
    { context: 'superuser' },
  ),
]

const known = new Map<string, SettingDefinition>()
function definitions(): ReadonlyMap<string, SettingDefinition> {
  if (known.size > 0) return known
  const table = dataTable('settings')
  const at = (column: string): number => table.columns.indexOf(column)
  const [name, boot, unit, category, short, extra, context, type, min, max, values] = [
    'name',
    'boot_val',
    'unit',
    'category',
    'short_desc',
    'extra_desc',
    'context',
    'vartype',
    'min_val',
    'max_val',
    'enumvals',
  ].map(at) as [number, number, number, number, number, number, number, number, number, number, number]
  for (const line of table.lines) {
    const row = fields(line)
    const title = row[name]!
    known.set(title.toLowerCase(), {
      name: title,
      type: row[type] as SettingDefinition['type'],
      unit: row[unit] ?? undefined,
      category: row[category]!,
      description: row[short]!,
      extra: row[extra] ?? undefined,
      context: row[context] as SettingContext,
      min: row[min] === null ? undefined : Number(row[min]),
      max: row[max] === null ? undefined : Number(row[max]),
      values: row[values] === null ? [] : splitArray(row[values]!),
      boot: BOOT[title] ?? row[boot] ?? '',
      reported: (REPORTED as readonly string[]).includes(title),
    })
  }
  for (const own of OWN) if (!known.has(own.name)) known.set(own.name, own)
  return known
}
const splitArray = (text: string): string[] =>
  text
    .slice(1, -1)
    .split(',')
    .map((each) => each.replace(/^"(.*)"$/, '$1'))

export const settingDefinition = (name: string): SettingDefinition | undefined => definitions().get(name.toLowerCase())
/** Those that SHOW ALL and pg_settings list. */
export const allSettings = (): SettingDefinition[] =>
  [...definitions().values()].filter(({ name }) => !HIDDEN.has(name))

/** A parameter of these that is not known is a slip: extensions reserve their prefixes (MarkGUCPrefixReserved). */
const RESERVED_PREFIXES = ['alopex', 'hnsw', 'ivfflat']

/** A name of one's own: simple identifiers with dots between. Throws 42704, 42602. */
export function checkCustom(name: string): void {
  if (!name.includes('.')) throw unrecognized(name)
  const refuse = (detail: string): SqlError =>
    sqlError('42602', `invalid configuration parameter name "${name}"`, { detail })
  if (!/^[a-z_\x80-\uffff][\w$\x80-\uffff]*(\.[a-z_\x80-\uffff][\w$\x80-\uffff]*)+$/i.test(name))
    throw refuse('Custom parameter names must be two or more simple identifiers separated by dots.')
  const prefix = RESERVED_PREFIXES.find((each) => name.toLowerCase().startsWith(`${each}.`))
  if (prefix !== undefined) throw refuse(`"${prefix}" is a reserved prefix.`)
}

export const unrecognized = (name: string): SqlError =>
  sqlError('42704', `unrecognized configuration parameter "${name}"`)
