/**
 * Views of pg_catalog that this server has beside PostgreSQL's, each over a function of the session (sql/session/functions):
 *
 *     alopex_vector_indexes      how each vector index of the database does
 *     alopex_settings            which settings work, and which are accepted for the sake of clients
 *     alopex_nodes               the nodes of the cluster
 *     alopex_replication         what they have agreed on
 *     alopex_sharding            whether a distributed cluster balances its ranges, and how they do
 *     alopex_jobs                its moves, splits and merges
 *     alopex_lost                what this node had answered as the primary, and its successor never got
 *     pg_stat_statements         as PostgreSQL's extension of that name has it; CREATE EXTENSION finds it there
 *
 * And functions of its own, for `alopex-cli`.
 */
import { ENABLE } from '../own-routines/enable.ts'
import { GRAPH_TRAVERSE, GRAPH_WALK } from '../own-routines/graph.ts'
import { type BuiltinFunction, type FunctionView, functionRow, functionView, type ViewColumn } from './function-view.ts'

const VECTOR_STATUS: readonly ViewColumn[] = [
  ['indexrelid', 'oid'],
  ['relid', 'oid'],
  ['state', 'text'],
  ['phase', 'text'],
  ['entries', 'int8'],
  ['tail', 'int8'],
  ['dead_share', 'float8'],
  ['memory_bytes', 'int8'],
  ['recall', 'float8'],
  ['calibration', 'text'],
  ['last_build', 'timestamptz'],
  ['build_ms', 'float8'],
]

const vectorIndexes = functionView({
  oid: 15_980,
  name: 'alopex_vector_indexes',
  functionName: 'alopex_vector_index_status',
  output: VECTOR_STATUS,
  columns: [
    ['schemaname', 'name'],
    ['tablename', 'name'],
    ['indexname', 'name'],
    ['method', 'name'],
    ...VECTOR_STATUS.slice(2),
  ],
  sql: ` SELECT n.nspname AS schemaname,
    c.relname AS tablename,
    i.relname AS indexname,
    a.amname AS method,
${VECTOR_STATUS.slice(2)
  .map(([name]) => `    s.${name}`)
  .join(',\n')}
   FROM ((((pg_catalog.alopex_vector_index_status() s(${VECTOR_STATUS.map(([name]) => name).join(', ')})
     JOIN pg_catalog.pg_class i ON ((i.oid = s.indexrelid)))
     JOIN pg_catalog.pg_class c ON ((c.oid = s.relid)))
     JOIN pg_catalog.pg_namespace n ON ((n.oid = c.relnamespace)))
     JOIN pg_catalog.pg_am a ON ((a.oid = i.relam)));`,
})

/** A view that shows all that its function gives. */
const plainView = (oid: number, name: string, functionName: string, columns: readonly ViewColumn[]): FunctionView =>
  functionView({
    oid,
    name,
    functionName,
    output: columns,
    columns,
    sql: ` SELECT ${columns.map(([column]) => `s.${column}`).join(',\n    ')}
   FROM pg_catalog.${functionName}() s(${columns.map(([column]) => column).join(', ')});`,
  })

const settings = plainView(15_970, 'alopex_settings', 'alopex_setting_effects', [
  ['name', 'text'],
  ['setting', 'text'],
  ['effect', 'text'],
  ['note', 'text'],
])

const nodes = plainView(15_920, 'alopex_nodes', 'alopex_node_list', [
  ['name', 'text'],
  ['address', 'text'],
  ['role', 'text'],
  ['state', 'text'],
  ['votes', 'bool'],
  ['lag_bytes', 'int8'],
  ['last_contact_ms', 'int8'],
  ['lag_ms', 'int8'],
  ['first_pid', 'int8'],
  ['region', 'text'],
  ['draining', 'bool'],
  ['ranges', 'int8'],
  ['leads', 'int8'],
  ['bytes', 'int8'],
  ['load', 'float8'],
  ['latency_ms', 'float8'],
])

const sharding = plainView(15_904, 'alopex_sharding', 'alopex_sharding_state', [
  ['balancing', 'bool'],
  ['balanced', 'bool'],
  ['ranges', 'int8'],
  ['under_replicated', 'int8'],
  ['without_leader', 'int8'],
  ['running_jobs', 'int8'],
])

const jobs = plainView(15_914, 'alopex_jobs', 'alopex_job_list', [
  ['id', 'int8'],
  ['kind', 'text'],
  ['state', 'text'],
  ['range', 'int8'],
  ['relations', 'text'],
  ['action', 'text'],
  ['reason', 'text'],
  ['bytes', 'int8'],
  ['started_at', 'timestamptz'],
  ['ended_at', 'timestamptz'],
  ['error', 'text'],
])

const replication = plainView(15_910, 'alopex_replication', 'alopex_replication_state', [
  ['cluster', 'text'],
  ['term', 'int8'],
  ['policy', 'text'],
])

const lost = plainView(15_900, 'alopex_lost', 'alopex_lost_changes', [
  ['node', 'text'],
  ['committed_at', 'timestamptz'],
  ['database', 'text'],
  ['relation', 'text'],
  ['change', 'text'],
  ['row', 'text'],
  ['sql', 'text'],
])

export const STATEMENT_COLUMNS: readonly ViewColumn[] = [
  ['userid', 'oid'],
  ['dbid', 'oid'],
  ['toplevel', 'bool'],
  ['queryid', 'int8'],
  ['query', 'text'],
  ['plans', 'int8'],
  ['total_plan_time', 'float8'],
  ['min_plan_time', 'float8'],
  ['max_plan_time', 'float8'],
  ['mean_plan_time', 'float8'],
  ['stddev_plan_time', 'float8'],
  ['calls', 'int8'],
  ['total_exec_time', 'float8'],
  ['min_exec_time', 'float8'],
  ['max_exec_time', 'float8'],
  ['mean_exec_time', 'float8'],
  ['stddev_exec_time', 'float8'],
  ['rows', 'int8'],
  ['shared_blks_hit', 'int8'],
  ['shared_blks_read', 'int8'],
  ['shared_blks_dirtied', 'int8'],
  ['shared_blks_written', 'int8'],
  ['local_blks_hit', 'int8'],
  ['local_blks_read', 'int8'],
  ['local_blks_dirtied', 'int8'],
  ['local_blks_written', 'int8'],
  ['temp_blks_read', 'int8'],
  ['temp_blks_written', 'int8'],
  ['blk_read_time', 'float8'],
  ['blk_write_time', 'float8'],
  ['temp_blk_read_time', 'float8'],
  ['temp_blk_write_time', 'float8'],
  ['wal_records', 'int8'],
  ['wal_fpi', 'int8'],
  ['wal_bytes', 'numeric'],
  ['jit_functions', 'int8'],
  ['jit_generation_time', 'float8'],
  ['jit_inlining_count', 'int8'],
  ['jit_inlining_time', 'float8'],
  ['jit_optimization_count', 'int8'],
  ['jit_optimization_time', 'float8'],
  ['jit_emission_count', 'int8'],
  ['jit_emission_time', 'float8'],
]

const statements = plainView(15_960, 'pg_stat_statements', 'alopex_statements', STATEMENT_COLUMNS)
const statementsInfo = plainView(15_950, 'pg_stat_statements_info', 'alopex_statements_info', [
  ['dealloc', 'int8'],
  ['stats_reset', 'timestamptz'],
])

const BOOL = 16
const BYTEA = 17
const TEXT = 25
const PG_PROC = 1255
/** Functions that answer when a promise does: statements that call them hold their rows back. */
export const BACKUP_FUNCTION_OIDS = {
  begin: 15_940,
  read: 15_941,
  end: 15_942,
  changes: 15_943,
  mark: 15_944,
  marks: 15_892,
} as const

export const CLUSTER_FUNCTION_OIDS = {
  join: 15_930,
  remove: 15_931,
  switchover: 15_932,
  invite: 15_933,
  promote: 15_934,
  ask: 15_937,
  divide: 15_938,
  consistency: 15_939,
  tip: 15_947,
  awaitCopies: 15_978,
} as const

export const RANGE_FUNCTION_OIDS = {
  split: 15_955,
  merge: 15_956,
  mergeAll: 15_957,
  mergeStore: 15_928,
  list: 15_958,
  listAll: 15_959,
  move: 15_924,
  moveAll: 15_925,
  drain: 15_926,
  undrain: 15_927,
} as const
const RANGE_COLUMNS: readonly ViewColumn[] = [
  ['range', 'int8'],
  ['start_key', 'text'],
  ['end_key', 'text'],
  ['leader', 'text'],
  ['members', 'text[]'],
  ['rows', 'int8'],
  ['bytes', 'int8'],
  ['requests', 'int8'],
]
const AT_KEY = {
  arguments: [
    ['relation', 'regclass'],
    ['key', 'any'],
  ],
  isVariadic: true,
  calledOnNull: true,
  result: BOOL,
} as const

const OF_COPIES = {
  arguments: [
    ['relation', 'regclass'],
    ['copies', 'int4'],
    ['key_column', 'text'],
    ['keys', 'text[]'],
  ],
  defaults: ['NULL::text', 'NULL::text[]'],
  calledOnNull: true,
} as const

const FUNCTIONS: readonly BuiltinFunction[] = [
  ENABLE,
  GRAPH_TRAVERSE,
  GRAPH_WALK,
  {
    oid: 15_976,
    name: 'alopex_spread',
    arguments: [
      ['relation', 'regclass'],
      ['key_column', 'text'],
      ['wanted', 'text[]'],
    ],
    output: [
      ['keys', 'text[]'],
      ['ranges', 'int8[]'],
      ['holders', 'text[]'],
    ],
    isStable: true,
  },
  { oid: 15_977, name: 'alopex_require_copies', ...OF_COPIES },
  { oid: CLUSTER_FUNCTION_OIDS.awaitCopies, name: 'alopex_await_copies', ...OF_COPIES },
  {
    oid: CLUSTER_FUNCTION_OIDS.join,
    name: 'alopex_node_join',
    arguments: [['newcomer', 'text']],
    result: TEXT,
  },
  { oid: CLUSTER_FUNCTION_OIDS.invite, name: 'alopex_node_invite', result: TEXT },
  { oid: CLUSTER_FUNCTION_OIDS.ask, name: 'alopex_node_ask', arguments: [['request', 'text']], result: TEXT },
  {
    oid: CLUSTER_FUNCTION_OIDS.divide,
    name: 'alopex_divide',
    arguments: [
      ['endpoint', 'text'],
      ['token', 'text'],
    ],
    defaults: ["''"],
    result: TEXT,
  },
  {
    oid: CLUSTER_FUNCTION_OIDS.consistency,
    name: 'alopex_set_consistency',
    arguments: [
      ['consistency', 'text'],
      ['quorum', 'text'],
    ],
    defaults: ["''"],
    result: TEXT,
  },
  { oid: 15_929, name: 'alopex_consistency', result: TEXT },
  { oid: CLUSTER_FUNCTION_OIDS.tip, name: 'alopex_log_tip', result: TEXT },
  { oid: 15_948, name: 'alopex_is_distributed', result: BOOL },
  {
    oid: 15_949,
    name: 'alopex_route',
    arguments: AT_KEY.arguments,
    isVariadic: true,
    calledOnNull: true,
    output: [
      ['range', 'int8'],
      ['leader', 'text'],
      ['members', 'text[]'],
      ['partition', 'regclass'],
    ],
  },
  { oid: 15_936, name: 'alopex_txn_outcome', arguments: [['id', 'text']], result: TEXT },
  { oid: CLUSTER_FUNCTION_OIDS.remove, name: 'alopex_node_remove', arguments: [['name', 'text']] },
  { oid: CLUSTER_FUNCTION_OIDS.promote, name: 'alopex_promote', arguments: [['forced', 'bool']], result: TEXT },
  {
    oid: CLUSTER_FUNCTION_OIDS.switchover,
    name: 'alopex_switchover',
    arguments: [['name', 'text']],
    calledOnNull: true,
  },
  {
    oid: BACKUP_FUNCTION_OIDS.begin,
    name: 'alopex_backup_begin',
    output: [
      ['name', 'text'],
      ['bytes', 'int8'],
      ['modified_ms', 'float8'],
      ['store', 'text'],
      ['after', 'float8'],
      ['up_to', 'float8'],
    ],
  },
  {
    oid: BACKUP_FUNCTION_OIDS.read,
    name: 'alopex_backup_read',
    arguments: [
      ['name', 'text'],
      ['position', 'int8'],
      ['length', 'int8'],
    ],
    result: BYTEA,
  },
  {
    oid: BACKUP_FUNCTION_OIDS.changes,
    name: 'alopex_backup_changes',
    arguments: [
      ['name', 'text'],
      ['after', 'float8'],
    ],
    result: BYTEA,
    calledOnNull: true,
  },
  { oid: BACKUP_FUNCTION_OIDS.mark, name: 'alopex_backup_mark', result: TEXT },
  {
    oid: BACKUP_FUNCTION_OIDS.marks,
    name: 'alopex_backup_marks',
    output: [
      ['store', 'text'],
      ['mark', 'text'],
      ['ended', 'float8'],
    ],
  },
  { oid: 15_890, name: 'alopex_changes_hold', arguments: [['name', 'text']], result: TEXT, calledOnNull: true },
  {
    oid: 15_891,
    name: 'alopex_changes',
    arguments: [
      ['name', 'text'],
      ['after', 'float8'],
      ['wait_ms', 'int4'],
    ],
    output: [
      ['change', 'text'],
      ['relation', 'oid'],
      ['old_row', 'json'],
      ['new_row', 'json'],
      ['up_to', 'int8'],
    ],
  },
  { oid: RANGE_FUNCTION_OIDS.split, name: 'alopex_split', ...AT_KEY },
  { oid: RANGE_FUNCTION_OIDS.merge, name: 'alopex_merge', ...AT_KEY },
  { oid: RANGE_FUNCTION_OIDS.mergeAll, name: 'alopex_merge', arguments: [['relation', 'regclass']], result: BOOL },
  { oid: RANGE_FUNCTION_OIDS.mergeStore, name: 'alopex_merge', result: BOOL },
  {
    oid: RANGE_FUNCTION_OIDS.list,
    name: 'alopex_ranges',
    arguments: [['relation', 'regclass']],
    output: RANGE_COLUMNS,
  },
  { oid: RANGE_FUNCTION_OIDS.listAll, name: 'alopex_ranges', output: RANGE_COLUMNS },
  {
    oid: RANGE_FUNCTION_OIDS.move,
    name: 'alopex_move',
    arguments: [
      ['range', 'int8'],
      ['node', 'text'],
    ],
    result: BOOL,
  },
  {
    oid: RANGE_FUNCTION_OIDS.moveAll,
    name: 'alopex_move',
    arguments: [
      ['range', 'int8'],
      ['nodes', 'text[]'],
    ],
    result: BOOL,
  },
  { oid: RANGE_FUNCTION_OIDS.drain, name: 'alopex_drain', arguments: [['node', 'text']], result: BOOL },
  { oid: RANGE_FUNCTION_OIDS.undrain, name: 'alopex_undrain', arguments: [['node', 'text']], result: BOOL },
  { oid: BACKUP_FUNCTION_OIDS.end, name: 'alopex_backup_end' },
  { oid: 15_979, name: 'alopex_changed_since_snapshot', arguments: [['relation', 'regclass']], result: BOOL },
  { oid: 15_935, name: 'alopex_follow', arguments: [['statement', 'text']] },
  { oid: 15_966, name: 'pg_stat_statements', arguments: [['showtext', 'bool']], output: STATEMENT_COLUMNS },
  { oid: 15_964, name: 'pg_stat_statements_reset', acl: '{postgres=X/postgres}' },
  {
    oid: 15_965,
    name: 'pg_stat_statements_reset',
    arguments: [
      ['userid', 'oid'],
      ['dbid', 'oid'],
      ['queryid', 'int8'],
    ],
    acl: '{postgres=X/postgres}',
  },
]

export const OWN_VIEWS: readonly FunctionView[] = [
  vectorIndexes,
  settings,
  nodes,
  replication,
  sharding,
  jobs,
  lost,
  statements,
  statementsInfo,
]

/** Rows of a system table that these views and functions have. */
export const ownRows = (table: keyof FunctionView['rows']): readonly object[] => [
  ...OWN_VIEWS.flatMap((view) => view.rows[table]),
  ...(table === 'pg_proc' ? FUNCTIONS.map(functionRow) : []),
  // What a function's rights are from the beginning is none of a dump's business.
  ...(table === 'pg_init_privs'
    ? FUNCTIONS.filter(({ acl }) => acl !== undefined).map(({ oid, acl }) => ({
        objoid: oid,
        classoid: PG_PROC,
        objsubid: 0,
        privtype: 'i',
        initprivs: acl,
      }))
    : []),
]
