/** The pg_stat views count what statements did: the same statements in PostgreSQL 15 gave these figures. */
import { setImmediate as nextTurn } from 'node:timers/promises'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { allSettings } from '../../sql/session/settings/definitions.ts'
import { StatementStatistics } from '../../sql/session/statistics/statement-statistics.ts'
import { oid } from '../../storage/keys/brand.ts'
import { collect } from './collect.ts'
import { type Embedded, openEmbedded } from './embedded.ts'

let db: Embedded
beforeAll(async () => {
  db = await openEmbedded()
})
afterAll(() => db.close())

test('how many rows a table has, whatever becomes of transactions', async () => {
  const figures = async (table: string): Promise<string> =>
    (await db.ask(`select n_live_tup, n_dead_tup from pg_stat_user_tables where relname = '${table}'`)).split('\n')[0]!
  await db.ask('create table live (i int primary key, t text)')
  expect(await figures('live')).toBe('0|0')
  await db.ask("insert into live select g, 'x' from generate_series(1, 1001) g")
  for (const sql of [
    "begin; insert into live select g, 'x' from generate_series(2001, 3000) g; rollback",
    'begin; delete from live where i <= 10; savepoint a; delete from live where i <= 20; rollback to a; commit',
  ])
    await db.ask(sql)
  expect(await figures('live')).toMatch(/^991\|/)
  // Old versions stay for as long as somebody may read them.
  await db.ask('begin isolation level repeatable read; select count(*) from live', 'reader')
  await db.ask('vacuum live')
  await db.ask("update live set t = 'y' where i <= 30")
  await new Promise((resolve) => setTimeout(resolve, 300))
  expect(await figures('live')).toBe('991|20')
  await db.ask('commit', 'reader')
  await expect.poll(() => figures('live')).toBe('991|0')
  await db.ask('analyze live; begin; truncate live; rollback')
  expect(await figures('live')).toBe('991|0')
  await db.ask('truncate live; insert into live values (1), (2)')
  expect(await figures('live')).toBe('2|0')
  await db.ask('drop table live')
})

test('nothing is counted without track_counts', async () => {
  await db.ask('create table untracked (i int); insert into untracked values (1)')
  await db.ask('set track_counts = off; insert into untracked values (2); table untracked; reset track_counts')
  expect(await db.ask("select n_tup_ins, seq_scan from pg_stat_user_tables where relname = 'untracked'")).toBe(
    '1|0\nSELECT 1',
  )
  await db.ask('drop table untracked')
})

test('tables and indexes', async () => {
  for (const sql of [
    'create table counted (id int primary key, v text)',
    'create index counted_v on counted (v)',
    'insert into counted select g, g::text from generate_series(1, 1000) g',
    'set enable_seqscan = off',
    'select * from counted where id = 7',
    "update counted set v = 'x' where id < 10",
    'delete from counted where id = 1',
    "select id from counted where v = '50'",
    'reset enable_seqscan',
    'set enable_indexscan = off',
    'select count(*) from counted',
    'reset enable_indexscan',
  ])
    await db.ask(sql)
  expect(
    await db.ask(`select seq_tup_read, idx_scan, idx_tup_fetch, n_tup_ins, n_tup_upd, n_tup_del,
      n_mod_since_analyze, n_ins_since_vacuum, vacuum_count, last_analyze from pg_stat_user_tables where relname = 'counted'`),
  ).toContain('999|4|12|1000|9|1|1010|1000|0|')
  expect(
    await db.ask(
      "select indexrelname, idx_scan, idx_tup_read from pg_stat_user_indexes where indexrelname like 'counted%' order by 1",
    ),
  ).toContain('counted_pkey|3|11\ncounted_v|1|1')
  await db.ask('vacuum analyze counted')
  expect(
    await db.ask(`select n_dead_tup, n_mod_since_analyze, n_ins_since_vacuum, vacuum_count, analyze_count,
      last_vacuum > now() - interval '1 hour', last_analyze > now() - interval '1 hour'
      from pg_stat_user_tables where relname = 'counted'`),
  ).toContain('0|0|0|1|1|t|t')
})

test('a database', async () => {
  const before = await db.ask(
    'select xact_rollback, sessions, tup_inserted from pg_stat_database where datname = current_database()',
    'other',
  )
  await db.ask('begin')
  await db.ask('create table gone (a int)')
  await db.ask('insert into gone values (1), (2)')
  await db.ask('rollback')
  const numbers = (text: string): number[] => (/(\d+)\|(\d+)\|(\d+)/.exec(text) ?? []).slice(1).map(Number)
  const [rollbacks, sessions, inserted] = numbers(before)
  expect(
    numbers(
      await db.ask(
        'select xact_rollback, sessions, tup_inserted from pg_stat_database where datname = current_database()',
        'third',
      ),
    ),
  ).toEqual([rollbacks! + 1, sessions! + 1, inserted! + 2])
})

test('statements, by their text without its constants', async () => {
  await db.ask('create extension pg_stat_statements')
  await db.ask('select pg_stat_statements_reset()')
  await db.ask('select 1 as one where 2 > 1')
  await db.ask('select 5 as one where 2 > 4')
  await db.ask('select id from counted where id in (3, 4, 5)')
  const shown = await db.ask(
    `select query, calls, rows, total_exec_time between min_exec_time and 1000, toplevel, queryid is not null
     from pg_stat_statements where query like 'select%one%' or query like 'select id%' order by query`,
  )
  expect(shown).toContain('select $1 as one where $2 > $3|2|1|t|t|t')
  expect(shown).toMatch(/select id from counted where id in \(\$1, \$2, \$3\)\|1\|3\|t/)
  await db.ask('select pg_stat_statements_reset(userid, dbid, queryid) from pg_stat_statements where calls = 2')
  expect(await db.ask("select count(*) from pg_stat_statements where query like '%one%'")).toMatch(/^0$/m)
})

test('long statements are not hoarded, and do not crowd out short ones', () => {
  const statistics = new StatementStatistics()
  const texts = Array.from({ length: 100 }, (_, i) => 'x'.repeat(2 ** 20 + i))
  for (const text of ['select', ...texts]) statistics.record(text, oid(1), oid(1), 1, 1)
  expect(statistics.forgotten).toBeGreaterThan(80)
  expect(statistics.of('select', oid(1), oid(1)).calls).toBe(1)
})

test('every setting says whether it works', async () => {
  expect(await db.ask('select count(*) from alopex_settings where effect is null')).toMatch(/^0$/m)
  expect(await db.ask('select count(*) from alopex_settings')).toContain(String([...allSettings()].length))
  expect(
    await db.ask("select name, effect from alopex_settings where name in ('fsync', 'work_mem') order by 1"),
  ).toContain('fsync|accepted\nwork_mem|works')
})

test('how far a COPY has come, and an index', async () => {
  await db.ask('create table filled (a int)')
  const shown: string[] = []
  const look = async (view: string) => shown.push(await db.ask(`select * from ${view}`, 'watching'))
  const sink = collect()
  sink.copyIn = async function* () {
    yield Buffer.from('1\n2\n3\n')
    shown.push(
      await db.ask(
        `select relid::regclass, command, type, bytes_processed, tuples_processed, tuples_excluded from pg_stat_progress_copy`,
        'watching',
      ),
    )
  }
  const session = await db.session('filling')
  await session.query('copy filled from stdin where a <> 2', sink)
  expect(shown[0]).toContain('filled|COPY FROM|PIPE|6|2|1')
  await db.ask('insert into filled select generate_series(1, 30000)')
  const made = db.ask('create index on filled (a)')
  for (let done = false; !done && shown.length < 1000;) {
    void made.then(() => {
      done = true
    })
    await look('pg_stat_progress_create_index')
    await nextTurn()
  }
  await made
  expect(shown.join('\n')).toMatch(/CREATE INDEX\|building index: scanning table\|/)
  expect(await db.ask('select count(*) from pg_stat_progress_create_index')).toMatch(/^0$/m)
})

test('how far a VACUUM has come', async () => {
  await db.ask('create table emptied as select g as a, repeat(md5(g::text), 4) as b from generate_series(1, 60000) g')
  await db.ask('create index on emptied (a)')
  await db.ask('delete from emptied where a % 2 = 0')
  const shown: string[] = []
  let isDone = false
  const vacuumed = db.ask('vacuum emptied').finally(() => {
    isDone = true
  })
  for (; !isDone; await nextTurn())
    shown.push(
      await db.ask(
        `select phase, heap_blks_total > 0, heap_blks_scanned <= heap_blks_total, num_dead_tuples > 0
         from pg_stat_progress_vacuum where relid = 'emptied'::regclass`,
        'watching',
      ),
    )
  await vacuumed
  expect(shown.join('\n')).toContain('scanning heap|t|t|t')
  expect(shown.join('\n')).toContain('vacuuming indexes|t|t|t')
})

test('notifications are counted once committed, and fill the queue until they are heard', async () => {
  const figures = async () =>
    db.ask("select blks_zeroed > 0, pg_notification_queue_usage() > 0 from pg_stat_slru where name = 'Notify'", 'other')
  await db.ask("select pg_stat_reset_slru('Notify')")
  await db.ask('listen counted', 'listener')
  await db.ask('begin', 'listener')
  await db.ask("begin; savepoint s; select pg_notify('counted', repeat('x', 7000)); rollback to s")
  await db.ask("select pg_notify('counted', repeat('x', 7000)) from generate_series(1, 3)")
  expect(await figures()).toMatch(/^f\|f/)
  await db.ask('commit')
  expect(await figures()).toMatch(/^t\|t/)
  await db.ask('commit', 'listener')
  expect(await figures()).toMatch(/^t\|f/)
})

test('a LIMIT reads its rows, and only a few more for those that are locked', async () => {
  await db.ask('create table jobs (id int primary key); insert into jobs select generate_series(1, 5000); analyze jobs')
  const read = async () =>
    Number.parseInt(
      await db.ask("select seq_tup_read + idx_tup_fetch from pg_stat_user_tables where relname = 'jobs'"),
      10,
    )
  const take = 'select id from jobs order by id limit 1 for update skip locked'
  await db.ask(`begin; ${take}`, 'worker')
  expect(await read()).toBe(1)
  expect(await db.ask(take)).toMatch(/^2\n/)
  expect(await read()).toBeLessThan(10)
  await db.ask('rollback', 'worker')
})
