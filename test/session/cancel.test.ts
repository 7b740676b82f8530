/**
 * Statements that keep a processor busy end when they are told to, whatever operator they are in, and others are answered
 * meanwhile. None of them would end by itself within a test's time.
 */
import { once } from 'node:events'
import { createConnection } from 'node:net'
import { setTimeout as delay } from 'node:timers/promises'
import pg from 'pg'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { cancelRequest } from '../../server/pgwire/startup-packet.ts'
import type { TestServer } from '../support/server.ts'
import { isCluster, startTarget } from '../support/target.ts'

let server: TestServer
let busy: pg.Client
let other: pg.Client
beforeAll(async () => {
  server = await startTarget()
  busy = await connect()
  other = await connect()
  await busy.query('create table big (a int primary key, b int, s text)')
  await busy.query('insert into big select g, g % 1000, md5(g::text) from generate_series(1, 60000) g')
  await busy.query('create table sink (a int, s text)')
  await busy.query('create function forever() returns int language plpgsql as $$ begin loop end loop; end $$')
  await busy.query(`create function branching(n int) returns int language plpgsql as $$
    begin return case when n < 2 then n else branching(n - 1) + branching(n - 2) end; end $$`)
})
afterAll(async () => {
  await busy.end()
  await other.end()
  await server.dispose()
})

async function connect(): Promise<pg.Client> {
  const client = new pg.Client({ host: server.host, port: server.port, user: 'postgres', database: 'alopex' })
  client.on('error', () => {})
  await client.connect()
  return client
}

const ENDLESS = 'generate_series(1, 2000000000)'
const STATEMENTS: Readonly<Record<string, string>> = {
  'a cross join': `select count(*) from generate_series(1, 100000) a, generate_series(1, 100000) b where a + b = -1`,
  'a join of tables': 'select count(*) from big x, big y where x.b + y.b = -5',
  'a hash join': 'select count(*) from big x join big y using (b) join big z using (b)',
  'a function in FROM': `select count(*) from ${ENDLESS}`,
  'a function among the targets': `select count(*) from (select ${ENDLESS}) x`,
  'a looping function': 'select forever()',
  'a recursive function': 'select branching(60)',
  'a looping function under an aggregate': 'select count(forever())',
  'a looping function in FROM': 'select * from forever()',
  'a looping block': 'do $$ begin loop perform 1; end loop; end $$',
  'an XPath': `select xpath('count(//b[count(//b[count(//b) > 1]) > 1])', ('<a>' || repeat('<b/>', 3000) || '</a>')::xml)`,
  'an aggregate': `select max(md5(g::text)) from ${ENDLESS} g`,
  'an aggregate with costly arguments': `select count(length(repeat(md5(g::text), 20000))) from ${ENDLESS} g`,
  groups: `select count(*) from (select md5(g::text), count(*) from ${ENDLESS} g group by 1) x`,
  'distinct values': `select count(distinct md5(g::text)) from ${ENDLESS} g`,
  'a sort': `select * from (select md5(g::text) m from ${ENDLESS} g) x order by m`,
  'a costly filter': `select count(*) from ${ENDLESS} g where length(regexp_replace(repeat(md5(g::text), 100), '[a-f]', 'x', 'g')) = 0`,
  'a costly projection': `select repeat(md5(g::text), 20000) like '%x' from ${ENDLESS} g`,
  'a costly filter of a scan': `select count(*) from big x, generate_series(1, 1000) where length(replace(repeat(s, 1000), 'a', 'bb')) = 0`,
  'a window':
    'select max(m) from (select max(a) over (order by a rows between 20000 preceding and current row exclude current row) m from big) x',
  'a frame without inverse':
    'select max(m) from (select max(a) over (order by a rows between 40000 preceding and current row) m from big) x',
  'a recursive query': 'with recursive r(n) as (select 1 union all select n + 1 from r) select count(*) from r',
  'a recursive query over distinct rows':
    'with recursive r(n) as (select 1 union select (n * 7 + 1) % 100000007 from r) select count(*) from r',
  'a scalar subquery': `select (select count(*) from ${ENDLESS})`,
  'a scalar subquery in a filter': `select 1 from big where a = (select max(g) from ${ENDLESS} g)`,
  EXISTS: `select 1 where exists (select from ${ENDLESS} g where g < 0)`,
  IN: `select count(*) from (values (-1), (-2)) v (x) where x in (select g from ${ENDLESS} g)`,
  ALL: `select count(*) from (values (-1), (-2)) v (x) where x < all (select g from ${ENDLESS} g)`,
  'an array of a subquery': `select cardinality(array(select ${ENDLESS}))`,
  'a correlated subquery': 'select count(*) from big x where (select count(*) from big y where y.b <> x.b) > 5',
  'a subquery in a subquery': `select (select (select count(*) from ${ENDLESS} g where g > x) from (values (1)) v (x))`,
  'a subquery in CASE': `select case when a > 0 then (select count(*) from ${ENDLESS}) end from big`,
  'a lateral join': 'select sum(count) from big x, lateral (select count(*) from big y where y.b <> x.a) z',
  'few, costly rows for each row':
    'select sum((select sum(length(md5(repeat(s, 40000 + g)))) from generate_series(1, 199 + a / a) g)) from big',
  INTERSECT: `select md5(g::text) from ${ENDLESS} g intersect select md5(g::text) from ${ENDLESS} g`,
  INSERT: `insert into sink select g, 'x' from ${ENDLESS} g`,
  'CREATE TABLE AS': `create table made as select g from ${ENDLESS} g`,
  'an UPDATE with a costly value': 'update big x set b = (select count(*) from big y where y.b <> x.b)',
  'EXPLAIN ANALYZE': `explain analyze select count(*) from ${ENDLESS}`,
}

const endOf = (sql: string): Promise<unknown> =>
  busy.query(sql).then(
    () => 'finished',
    (error: pg.DatabaseError) => `${error.code} ${error.message}`,
  )
const pidOf = async (client: pg.Client): Promise<number> =>
  (await client.query('select pg_backend_pid() as pid')).rows[0].pid

describe.each(Object.entries(STATEMENTS))('%s', (name, sql) => {
  // It cannot pause, and a cluster's cancel asks the other nodes first (docs/replication.md).
  test.skipIf(isCluster && name === 'an XPath')('lets others be answered, and ends when it is cancelled', async () => {
    await busy.query('set statement_timeout = 0')
    const pid = await pidOf(busy)
    const ended = endOf(sql)
    for (let i = 0; i < 3; i++) {
      const point = await other.query({ name: 'point', text: 'select s from big where a = $1', values: [7] })
      expect(point.rows).toHaveLength(1)
    }
    await other.query('select pg_cancel_backend($1)', [pid])
    expect(await ended).toBe('57014 canceling statement due to user request')
  })
  test('ends by statement_timeout', async () => {
    await busy.query('set statement_timeout = 50')
    expect(await endOf(sql)).toBe('57014 canceling statement due to statement timeout')
  })
})

test.each([
  `crypt('a', gen_salt('bf', 31))`,
  `to_tsvector(repeat('a_', 1000000))`,
  `ts_headline(repeat('fat ', 5000), 'fat & cat'::tsquery, 'MaxFragments=50')`,
  `ts_rank_cd(string_agg('a' || i || ':' || i, ' ')::tsvector, 'a:* <2000> a:*') from generate_series(1, 4000) i`,
  `to_jsonb(array_fill(1, '{100000}')) @@ '$[*] < $[*]'`,
])('statement_timeout ends one long call: %s', async (call) => {
  await busy.query('set statement_timeout = 0')
  await busy.query('create extension if not exists pgcrypto; set statement_timeout = 300')
  expect(await endOf(`select ${call}`)).toBe('57014 canceling statement due to statement timeout')
})

test
  .skipIf(isCluster)
  .each([
    'create table checked (a int check (forever() = a)); insert into checked values (1)',
    "create domain endless int check (forever() = value); select '{1}'::endless[]",
    'alter table big add c int default forever()',
    STATEMENTS['an XPath']!,
  ])("a driver's cancel request ends what cannot pause, and whoever came meanwhile is let in: %s", async (sql) => {
  const { processID, secretKey } = busy as pg.Client & { processID: number; secretKey: number }
  const request = (secret: number) =>
    once(createConnection(server.port, server.host).resume().end(cancelRequest(processID, secret)), 'close')
  await busy.query('set statement_timeout = 20000')
  const ended = endOf(sql)
  await delay(100)
  const [wrong, late] = [request(secretKey ^ 1), connect()]
  expect(await Promise.race([ended, delay(400, 'running')])).toBe('running')
  await request(secretKey)
  expect(await ended).toBe('57014 canceling statement due to user request')
  const [client] = await Promise.all([late, wrong])
  expect((await client.query('select inet_client_addr() as a')).rows).toEqual([{ a: '127.0.0.1' }])
  await client.end()
})

describe('a cancel', () => {
  test('ends a statement in each of its waits', async () => {
    const watcher = await connect()
    await busy.query('set statement_timeout = 0')
    await other.query('begin; update big set b = b where a = 1; lock table sink')
    const pid = await pidOf(busy)
    const runs = 'select 1 from pg_stat_activity where pid = $1 and state = $2 and query = $3'
    for (const sql of [
      'select pg_sleep(3600)',
      'update big set b = 0 where a = 1',
      'select count(*) from sink',
      'drop table sink',
      `select (select count(*) from ${ENDLESS})`,
    ]) {
      const ended = endOf(sql)
      while ((await watcher.query(runs, [pid, 'active', sql])).rowCount === 0);
      await watcher.query('select pg_cancel_backend($1)', [pid])
      expect(await ended).toBe('57014 canceling statement due to user request')
    }
    await other.query('rollback')
    await watcher.end()
    expect((await busy.query('select count(*)::int as n from big')).rows[0].n).toBe(60_000)
  })

  test('of an idle session does nothing to its next statement', async () => {
    const pid = await pidOf(busy)
    await other.query('select pg_cancel_backend($1)', [pid])
    expect((await busy.query('select 1 as one')).rows[0].one).toBe(1)
  })

  test('leaves the settings of a transaction that failed as they were', async () => {
    await busy.query('begin')
    await busy.query('set local statement_timeout = 100')
    const ended = await busy.query('select 1/0 from big').catch((error: pg.DatabaseError) => error.code)
    expect(ended).toBe('22012')
    await busy.query('rollback')
    expect((await busy.query('show statement_timeout')).rows[0].statement_timeout).toBe('0')
  })
})
