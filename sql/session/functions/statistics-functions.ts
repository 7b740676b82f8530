/**
 * The statistics that PostgreSQL's pg_stat views read: what sessions count while they run (sql/executor/counters.ts,
 * statement-statistics.ts). What has no counterpart here (blocks of a buffer pool, a write-ahead log, a background writer)
 * is 0, or NULL where it is a time.
 */
import { createHash } from 'node:crypto'
import { type Oid, oid } from '../../../storage/keys/brand.ts'
import { memberships } from '../../catalog/privileges/privileges.ts'
import { STATEMENT_COLUMNS } from '../../catalog/system-tables/own-views.ts'
import type { Counters, FunctionCounts, RelationCounters, Written } from '../../executor/counters.ts'
import { type FunctionBody, type FunctionTable, scalar } from '../../types/function.ts'
import { type Int64, Numeric, type Value } from '../../types/value.ts'
import type { Backend } from '../backend.ts'
import { clockMicros } from '../call-context.ts'
import type { StatementCounts } from '../statistics/statement-statistics.ts'
import { ofSession, rowOfSession, rowsOfSession } from './session-function.ts'

const named = (body: FunctionBody, prefix: string, names: string): Record<string, FunctionBody> =>
  Object.fromEntries(names.split(' ').map((name) => [prefix + name, body]))
const EPOCH_2000_MS = Date.UTC(2000, 0, 1)
const zero = scalar(() => 0)
const never = scalar(() => null)
const done = scalar(() => '')
const none = (count: number): Value[] => new Array<Value>(count).fill(null)
const prefixed = (prefix: string, table: FunctionTable): FunctionTable =>
  Object.fromEntries(Object.entries(table).map(([name, body]) => [prefix + name, body]))

/** Those of pg_stat_slru. Only notifications have a counterpart here: they are counted in PostgreSQL's blocks. */
const SMALL_CACHES = ['CommitTs', 'MultiXactMember', 'MultiXactOffset', 'Notify', 'Serial', 'Subtrans', 'Xact', 'other']
const BLOCK_BYTES = 8192

// ---- tables and indexes

/** Undefined: nothing was counted, or it is gone. */
const countedOf = (session: Backend, relation: number): RelationCounters | undefined =>
  session.catalog.relation(oid(relation)) && session.statistics.relation(oid(relation))
const ofRelation = (get: (counted: RelationCounters) => Value): FunctionBody =>
  ofSession((session, relation: number) => {
    const counted = countedOf(session, relation)
    return counted === undefined ? 0 : get(counted)
  })
const ofTransaction = (how: Written): FunctionBody =>
  ofSession((session, relation: number) => {
    const counted = session.counters.known(oid(relation))
    return counted === undefined ? 0 : session.changes.rows(counted, how)
  })
/** The last time of something; NULL when it has not happened. */
const timeOf = (get: (counted: RelationCounters) => number | undefined): FunctionBody =>
  ofSession((session, relation: number) => {
    const counted = session.statistics.relation(oid(relation))
    return (counted && get(counted)) ?? null
  })
/** The statistics know when they were made, also before the process began. */
const analyzedAt = (automatically: boolean): FunctionBody =>
  ofSession((session, relation: number) => {
    const counted = session.statistics.relation(oid(relation))
    const at = automatically ? counted?.autoanalyzedAt : counted?.analyzedAt
    const kept = session.catalog.statistics(oid(relation))
    if (at !== undefined || kept === undefined || (kept.automatically === true) !== automatically) return at ?? null
    return (kept.analyzedAt - EPOCH_2000_MS) * 1000
  })

const RELATION_FUNCTIONS: FunctionTable = prefixed('pg_stat_get_', {
  numscans: ofRelation((counted) => counted.scans),
  tuples_returned: ofRelation((counted) => counted.rowsRead),
  tuples_fetched: ofRelation((counted) => counted.rowsFetched),
  tuples_inserted: ofRelation((counted) => counted.inserted),
  tuples_updated: ofRelation((counted) => counted.updated),
  tuples_deleted: ofRelation((counted) => counted.deleted),
  dead_tuples: ofSession((session, relation: number) => countedOf(session, relation)?.dead(session.kv.cleanings) ?? 0),
  mod_since_analyze: ofRelation((counted) => counted.changedSinceAnalyze),
  ins_since_vacuum: ofRelation((counted) => counted.insertedSinceVacuum),
  vacuum_count: ofRelation((counted) => counted.vacuums),
  analyze_count: ofRelation((counted) => counted.analyzes),
  last_vacuum_time: timeOf((counted) => counted.vacuumedAt),
  live_tuples: ofSession((session, relation: number) => {
    const row = session.catalog.relation(oid(relation))
    return row === undefined || row.storageId === 0 ? 0 : session.server.sizes(session.databaseOid).live(row.oid)
  }),
  last_analyze_time: analyzedAt(false),
  last_autoanalyze_time: analyzedAt(true),
  autoanalyze_count: ofRelation((counted) => counted.autoanalyzes),
  ...named(zero, '', 'tuples_hot_updated blocks_fetched blocks_hit autovacuum_count'),
  ...named(never, '', 'last_autovacuum_time snapshot_timestamp'),
  xact_tuples_inserted: ofTransaction('inserted'),
  xact_tuples_updated: ofTransaction('updated'),
  xact_tuples_deleted: ofTransaction('deleted'),
  ...named(zero, 'xact_', 'blocks_fetched blocks_hit numscans tuples_fetched tuples_hot_updated tuples_returned'),
})

// ---- functions

/** NULL when it has not been called, or is gone. */
const ofFunction = (get: (counts: Readonly<FunctionCounts>) => Value): FunctionBody =>
  ofSession((session, fn: number) => {
    const counts = session.catalog.function(oid(fn)) && session.statistics.function(oid(fn))
    return counts === undefined ? null : get(counts)
  })

// ---- databases

const ofDatabase = (get: (counters: Counters, session: Backend, database: Oid) => Value): FunctionBody =>
  ofSession((session, database: number) => get(session.server.counters(oid(database)), session, oid(database)))

/** Milliseconds that the database's open sessions have lasted. */
function openSessionsMs(session: Backend, database: Oid): number {
  let sum = 0
  for (const backend of session.server.backends.values())
    if (backend.databaseOid === database) sum += (clockMicros() - backend.startedAt) / 1000
  return sum
}

const DATABASE_FUNCTIONS: FunctionTable = prefixed('pg_stat_get_db_', {
  xact_commit: ofDatabase((counters) => counters.commits),
  xact_rollback: ofDatabase((counters) => counters.rollbacks),
  tuples_returned: ofDatabase((counters) => counters.totals().rowsRead),
  tuples_fetched: ofDatabase((counters) => counters.totals().rowsFetched),
  tuples_inserted: ofDatabase((counters) => counters.totals().rowsInserted),
  tuples_updated: ofDatabase((counters) => counters.totals().rowsUpdated),
  tuples_deleted: ofDatabase((counters) => counters.totals().rowsDeleted),
  deadlocks: ofDatabase((counters) => counters.deadlocks),
  temp_files: ofDatabase((counters) => counters.temporaryFiles),
  temp_bytes: ofDatabase((counters) => counters.temporaryBytes),
  sessions: ofDatabase((counters) => counters.sessions),
  sessions_killed: ofDatabase((counters) => counters.killed),
  session_time: ofDatabase((counters, session, database) => counters.sessionMs + openSessionsMs(session, database)),
  active_time: ofDatabase((counters) => counters.activeMs),
  idle_in_transaction_time: ofDatabase((counters) => counters.idleInTransactionMs),
  stat_reset_time: ofDatabase((counters) => counters.resetAt ?? null),
  ...named(
    zero,
    '',
    'blk_read_time blk_write_time blocks_fetched blocks_hit checksum_failures conflict_all conflict_bufferpin conflict_lock conflict_snapshot conflict_startup_deadlock conflict_tablespace sessions_abandoned sessions_fatal',
  ),
  checksum_last_failure: never,
})

// ---- statements

const READ_ALL_STATS = oid(3375)
const bytes = Buffer.alloc(8)

/** A number for a statement's text: the same in every session and after every start. */
function queryId(query: string): bigint {
  createHash('sha1').update(query).digest().copy(bytes, 0, 0, 8)
  return bytes.readBigInt64BE()
}

const int64 = (value: bigint): Int64 => (Number.isSafeInteger(Number(value)) ? Number(value) : value)

function* statementRows(session: Backend, showsText: boolean): Iterable<readonly Value[]> {
  const mine = memberships(session.catalog, session.userOid, true)
  const seesAll = session.isSuperuser || mine.has(READ_ALL_STATS)
  for (const counts of session.server.statements.all()) {
    const visible = seesAll || counts.user === session.userOid
    const given: Readonly<Record<string, Value>> = {
      userid: counts.user,
      dbid: counts.database,
      toplevel: true,
      queryid: visible ? int64(queryId(counts.query!)) : null,
      query: !showsText ? null : visible ? counts.query! : '<insufficient privilege>',
      calls: counts.calls,
      total_exec_time: counts.totalMs,
      min_exec_time: counts.minimumMs,
      max_exec_time: counts.maximumMs,
      mean_exec_time: counts.totalMs / counts.calls,
      stddev_exec_time: counts.deviationMs,
      rows: counts.rows,
      wal_bytes: new Numeric(0n, 0),
    }
    yield STATEMENT_COLUMNS.map(([column]) => (column in given ? given[column]! : 0))
  }
}

/** 0 stands for all. */
function resetStatements(session: Backend, user: number, database: number, query: Int64): Value {
  const { statements } = session.server
  statements.reset(
    (counts: StatementCounts, text) =>
      (user === 0 || counts.user === user) &&
      (database === 0 || counts.database === database) &&
      (query === 0 || queryId(text) === BigInt(query)),
  )
  if (user === 0 && database === 0 && query === 0) {
    statements.resetAt = clockMicros()
    statements.forgotten = 0
  }
  return ''
}

const STATEMENT_FUNCTIONS: FunctionTable = {
  ...rowsOfSession('alopex_statements', (session) => statementRows(session, true)),
  ...rowsOfSession('pg_stat_statements', statementRows),
  ...rowsOfSession('alopex_statements_info', ({ server: { statements } }) => [
    [statements.forgotten, statements.resetAt],
  ]),
  pg_stat_statements_reset: ofSession((session, ...[user, database, query]: Value[]) =>
    resetStatements(session, Number(user ?? 0), Number(database ?? 0), (query ?? 0) as Int64),
  ),
}

const SHARED_STATISTICS = ['archiver', 'bgwriter', 'wal']
/** They count nothing here, but monitors read their time into a field that cannot be null. */
const sharedResetAt = ({ server }: Backend, target: string): number =>
  server.sharedResets.get(target) ?? server.startedAt

export const STATISTICS_FUNCTIONS: FunctionTable = {
  ...RELATION_FUNCTIONS,
  ...DATABASE_FUNCTIONS,
  ...STATEMENT_FUNCTIONS,
  ...named(
    zero,
    'pg_stat_get_bgwriter_',
    'buf_written_checkpoints buf_written_clean maxwritten_clean requested_checkpoints timed_checkpoints',
  ),
  pg_stat_get_bgwriter_stat_reset_time: ofSession((session) => sharedResetAt(session, 'bgwriter')),
  ...named(
    zero,
    'pg_stat_get_',
    'buf_alloc buf_fsync_backend buf_written_backend checkpoint_sync_time checkpoint_write_time',
  ),
  pg_stat_get_function_calls: ofFunction((counts) => counts.calls),
  pg_stat_get_function_total_time: ofFunction((counts) => counts.totalMs),
  pg_stat_get_function_self_time: ofFunction((counts) => counts.selfMs),
  ...named(never, 'pg_stat_get_xact_function_', 'calls self_time total_time'),
  pg_stat_have_stats: scalar(() => false),
  ...rowOfSession('pg_stat_get_archiver', (session) => [
    0,
    null,
    null,
    0,
    null,
    null,
    sharedResetAt(session, 'archiver'),
  ]),
  ...rowOfSession('pg_stat_get_wal', (session) => [
    0,
    0,
    new Numeric(0n, 0),
    0,
    0,
    0,
    0,
    0,
    sharedResetAt(session, 'wal'),
  ]),
  ...rowOfSession('pg_stat_get_wal_receiver', () => none(15)),
  ...rowsOfSession('pg_stat_get_slru', (session) =>
    SMALL_CACHES.map((name) => {
      if (name !== 'Notify') return [name, 0, 0, 0, 0, 0, 0, 0, session.server.startedAt]
      const blocks = Math.ceil(session.statistics.notifiedBytes() / BLOCK_BYTES)
      return [name, blocks, 0, 0, 0, 0, 0, 0, session.server.notified.resetAt ?? session.server.startedAt]
    }),
  ),
  pg_stat_reset_slru: ofSession((session, name: string | null) => {
    if (name === null || name === 'Notify') Object.assign(session.server.notified, { bytes: 0, resetAt: clockMicros() })
    return ''
  }),
  ...rowsOfSession('pg_stat_get_recovery_prefetch', () => []),
  // Monitors count these. There are no segments of a write-ahead log, and a temporary file has no name in any folder.
  ...rowsOfSession('pg_ls_waldir', () => []),
  ...rowsOfSession('pg_ls_archive_statusdir', () => []),
  ...rowsOfSession('pg_ls_tmpdir_noargs', () => []),
  ...rowsOfSession('pg_ls_tmpdir_1arg', () => []),
  ...rowOfSession('pg_stat_get_subscription_stats', (_, subscription: number) => [subscription, 0, 0, null]),
  ...rowOfSession('pg_stat_get_replication_slot', (_, slot: string) => [slot, 0, 0, 0, 0, 0, 0, 0, 0, null]),
  pg_stat_reset: ofSession((session) => {
    session.counters.clear(clockMicros())
    return ''
  }),
  pg_stat_reset_single_table_counters: ofSession((session, relation: number) => {
    session.counters.reset(oid(relation))
    return ''
  }),
  pg_stat_reset_single_function_counters: ofSession((session, fn: number) => {
    const counts = session.counters.functions.get(oid(fn))
    if (counts !== undefined) counts.calls = counts.totalMs = counts.selfMs = 0
    return ''
  }),
  pg_stat_clear_snapshot: ofSession((session) => {
    session.statistics.clear()
    return ''
  }),
  pg_stat_reset_shared: ofSession((session, target: string) => {
    if (SHARED_STATISTICS.includes(target)) session.server.sharedResets.set(target, clockMicros())
    return ''
  }),
  ...named(done, 'pg_stat_', 'force_next_flush reset_replication_slot reset_subscription_stats'),
  ...rowsOfSession('pg_get_shmem_allocations', () => []),
  ...rowsOfSession('pg_hba_file_rules', () => []),
  ...rowsOfSession('pg_ident_file_mappings', () => []),
}
