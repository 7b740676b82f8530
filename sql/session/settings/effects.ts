/**
 * Which of PostgreSQL's settings work here, and why the others are accepted without effect: programs set them, dumps contain
 * them, and refusing them would help nobody. The view alopex_settings and the table in the documentation read this.
 */
import type { SettingDefinition } from './definitions.ts'

export interface SettingEffect {
  /** works: it does what PostgreSQL's manual says. fixed: it tells something. accepted: it changes nothing. */
  readonly effect: 'works' | 'fixed' | 'accepted'
  readonly note?: string
}

const WORKS: ReadonlySet<string> = new Set(
  `DateStyle IntervalStyle TimeZone application_name array_nulls authentication_timeout autovacuum
   autovacuum_analyze_scale_factor autovacuum_analyze_threshold autovacuum_naptime backslash_quote bytea_output
   check_function_bodies client_encoding client_min_messages cursor_tuple_fraction data_directory deadlock_timeout
   default_text_search_config default_transaction_deferrable default_transaction_isolation
   default_transaction_read_only enable_hashjoin enable_indexscan enable_mergejoin enable_nestloop
   enable_bitmapscan enable_partitionwise_aggregate enable_partitionwise_join plan_cache_mode
   max_parallel_maintenance_workers max_parallel_workers_per_gather max_parallel_workers parallel_setup_cost parallel_tuple_cost
   min_parallel_table_scan_size parallel_leader_participation force_parallel_mode
   enable_seqscan enable_sort escape_string_warning extra_float_digits hba_file huge_pages idle_in_transaction_session_timeout
   idle_session_timeout listen_addresses lock_timeout log_autovacuum_min_duration log_connections
   log_disconnections log_duration log_error_verbosity log_line_prefix log_lock_waits log_parameter_max_length log_temp_files
   log_min_duration_statement log_min_error_statement log_min_messages log_statement maintenance_work_mem
   max_connections max_prepared_transactions max_wal_size password_encryption port quote_all_identifiers role row_security search_path session_authorization
   session_replication_role shared_buffers ssl ssl_ca_file ssl_cert_file ssl_key_file standard_conforming_strings statement_timeout
   superuser_reserved_connections tcp_keepalives_idle temp_file_limit timezone_abbreviations track_counts transaction_deferrable
   transaction_isolation transaction_read_only transform_null_equals unix_socket_directories
   unix_socket_permissions work_mem xmlbinary xmloption`.split(/\s+/),
)

/** What one that works leaves out. */
const LIMITS: Readonly<Record<string, string>> = {
  cursor_tuple_fraction: 'below 1 it is as 0.1',
  huge_pages: 'transparent ones, where the kernel has them; on is as try',
  log_autovacuum_min_duration: 'tells of ANALYZE: there is no vacuum that runs by itself',
  log_error_verbosity: 'verbose adds the SQLSTATE and the place where PostgreSQL raises an error; not that of RAISE',
  max_wal_size: 'as it is at the start; above 256MB it is 256MB',
  log_temp_files: 'the files of one sort, join or grouping are one',
  log_line_prefix: '%i, %P and %v are empty, %x and %Q are 0',
}

const OF_PROCESS = 'the system counts for the process, not for a statement: see pg_stat_statements'

/** Why single settings are without effect. */
const NOTES: Readonly<Record<string, string>> = {
  client_connection_check_interval: 'a client that goes away always ends its statement',
  default_table_access_method: 'there is one way to store tables',
  log_checkpoints: 'there are no checkpoints: every commit is durable before it is acknowledged',
  log_executor_stats: OF_PROCESS,
  log_parser_stats: OF_PROCESS,
  log_planner_stats: OF_PROCESS,
  log_statement_stats: OF_PROCESS,
  log_min_duration_sample: 'log_min_duration_statement logs all, not a sample',
  log_statement_sample_rate: 'log_min_duration_statement logs all, not a sample',
  log_transaction_sample_rate: 'log_statement logs all, not a sample',
  'hnsw.max_scan_tuples': 'LIMIT k gives k rows',
  'hnsw.scan_mem_multiplier': 'LIMIT k gives k rows',
  'ivfflat.max_probes': 'LIMIT k gives k rows',
  unix_socket_group: 'the folder’s group is the socket’s where chmod g+s says so',
}

/** Why settings are without effect, by the beginning of their category; the first that fits. */
const REASONS: readonly (readonly [category: string, reason: string])[] = [
  ['Autovacuum', 'the store takes old versions away by itself'],
  ['Client Connection Defaults / Locale', 'messages are English, numbers and times those of the locale C'],
  ['Client Connection Defaults / Other Defaults', 'there are no loadable libraries and no pending lists'],
  ['Client Connection Defaults / Shared Library', 'there are no loadable libraries'],
  [
    'Client Connection Defaults / Statement',
    'the store has one place, one format, and takes old versions away by itself',
  ],
  ['Connections and Authentication / Authentication', 'there is no such way to authenticate'],
  ['Connections and Authentication / Connection', 'the operating system’s values hold'],
  ['Connections and Authentication / SSL', 'TLS takes a certificate and a key, and versions from 1.2 on'],
  ['Error Handling', 'a failed write ends writing at once, always'],
  ['File Locations', 'there are no such files'],
  ['Lock Management', 'locks are not limited in number'],
  ['Query Tuning / Planner Cost', 'the planner has costs of its own'],
  ['Query Tuning', 'the planner has no such method'],
  ['Replication', 'there is no replication by PostgreSQL’s protocol'],
  ['Reporting and Logging', 'the log is one line of text an event, on standard error'],
  ['Resource Usage / Cost-Based Vacuum', 'the store takes old versions away by itself'],
  ['Resource Usage', 'one process serves all sessions'],
  ['Statistics', 'statistics are always kept'],
  ['Version and Platform Compatibility', 'only the default way is supported'],
  ['Write-Ahead Log', 'every commit is durable before it is acknowledged'],
  ['Developer Options', 'for work on PostgreSQL itself'],
]

function works(name: string): SettingEffect {
  const note = LIMITS[name]
  return note === undefined ? { effect: 'works' } : { effect: 'works', note }
}

export function settingEffect({ name, category, context }: SettingDefinition): SettingEffect {
  const own = NOTES[name]
  if (own !== undefined) return { effect: 'accepted', note: own }
  if (WORKS.has(name) || /^(hnsw|ivfflat|alopex)\./.test(name)) return works(name)
  if (context === 'internal') return { effect: 'fixed' }
  const reason = REASONS.find(([start]) => category.startsWith(start))
  return reason === undefined ? { effect: 'accepted' } : { effect: 'accepted', note: reason[1] }
}
