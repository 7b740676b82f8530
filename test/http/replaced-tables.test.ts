/** A read that has waited while its table was replaced gives the rows, or in SQL 40001, and never an empty answer. */
import pg from 'pg'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { basic, http, sql } from '../support/doors.ts'
import { startAlopex, type TestServer } from '../support/server.ts'

let server: TestServer
let changer: pg.Client
beforeAll(async () => {
  server = await startAlopex()
  changer = new pg.Client({ host: server.host, port: server.port, user: 'alopex', database: 'alopex' })
  await changer.connect()
  await changer.query(`
    select alopex_enable('kv'), alopex_enable('ledger'), alopex_enable('sagas');
    select alopex.kv_put('a', '1'), alopex.ledger_append('a');
    insert into alopex.sagas (id, steps_hash, state, completed_at_ms) values ('s', '', 'committed', 1);
    insert into alopex.saga_steps (saga_id, step_id, target_agent_url, flags) values ('s', 0, 'nowhere', 0);
    create role narrow login; grant select (key, value, ts, expires_at) on alopex.kv to narrow;
    create role steady login superuser; alter role steady set default_transaction_isolation = 'repeatable read'`)
})
afterAll(async () => {
  await changer.end()
  await server.dispose()
})

const WAITING = 'select from pg_stat_activity where cardinality(pg_blocking_pids(pid)) > 0'

/** All of the reads wait for the change, which is committed then. */
async function behind<T>(change: string, ...reads: (() => Promise<T>)[]): Promise<T[]> {
  await changer.query(`begin; ${change}`)
  const answers = Promise.all(reads.map((read) => read()))
  try {
    await expect.poll(() => sql(server, WAITING), { timeout: 20_000 }).toHaveLength(reads.length)
  } finally {
    await changer.query('commit')
  }
  return answers
}

const route =
  (line: string, user = 'alopex', body?: object) =>
  async () =>
    (await http(server, line, body, basic(user))).text
const query = (text: string) => () => sql(server, text).then(JSON.stringify, ({ code }) => code as string)
const reload = (table: string) =>
  `create temp table kept on commit drop as table ${table}; truncate ${table}; insert into ${table} table kept; drop table kept`

describe.each([
  ['a rewrite', 'alter table alopex.kv add n float8 default random(); alter table alopex.kv drop n'],
  ['a reload', reload('alopex.kv')],
  [
    'a new table',
    `create table alopex.next (like alopex.kv including all); insert into alopex.next table alopex.kv; drop table alopex.kv;
     alter table alopex.next rename to kv; grant select (key, value, ts, expires_at) on alopex.kv to narrow`,
  ],
])('keys behind %s', (_, change) => {
  test.each(['alopex', 'narrow', 'steady'])('are found by %s', async (user) => {
    const gets = { operations: [{ op: 'get', key: 'a' }] }
    const reads = [route('POST /kv/batch', user, gets), route('GET /kv/scan', user), route('GET /kv?key=a', user)]
    expect(await behind(change, ...reads)).toEqual(Array(3).fill(expect.stringContaining('"value":1')))
  })

  test('are found or refused in SQL', async () => {
    const reads = [
      query(`select value from alopex.kv_get('a')`),
      query(`select alopex.kv_get('a')`),
      query('select from alopex.kv_scan()'),
      query(`begin isolation level repeatable read; select from alopex.kv_get('a')`),
    ]
    expect(await behind(change, ...reads)).toEqual(['[[1]]', '40001', '40001', '40001'])
  })
})

test('the ledger is not empty behind a reload', async () => {
  const change = `set local session_replication_role = replica; ${reload('alopex.ledger')}`
  const reads = [route('GET /v1/ledger', 'steady'), query('select records from alopex.ledger_verify()')]
  expect(await behind(change, ...reads)).toEqual([expect.stringContaining('"seq":1'), '40001'])
})

test('a saga has its steps behind a reload', async () => {
  const reads = [route('GET /v1/saga/s'), route('GET /v1/saga'), query(`select alopex.saga_plan('s', null)`)]
  const whole = expect.stringContaining('nowhere')
  expect(await behind(reload('alopex.saga_steps'), ...reads)).toEqual([whole, whole, '40001'])
})

const EDGES = `drop schema public cascade; create schema public;
  create table base (source int, target int); insert into base values (1, 2), (2, 3)`
const PLAIN = 'create table t as table base'
const VIEW = 'create view t as table base'
const PARTED = `create table t (like base) partition by list (source); create table t1 partition of t for values in (1, 2);
  insert into t table base`
const WALK = `select node from alopex_graph_traverse('t', '1', 3)`

test.each([
  ['a reload', PLAIN, reload('t')],
  ['a rewrite', PLAIN, 'alter table t add n bigserial'],
  ['DROP and CREATE', PLAIN, `drop table t; ${PLAIN}`],
  [
    'an older table that takes the name',
    `${PLAIN}; create table next (like t)`,
    'insert into next table t; drop table t; alter table next rename to t',
  ],
  ['a new view', VIEW, `drop view t; ${VIEW}`],
  ['a reload beneath a view', VIEW, reload('base')],
  [
    'a reload beneath a function',
    `create function f() returns setof base stable language plpgsql as 'begin return query table base; end';
     create view t as select * from f()`,
    reload('base'),
  ],
  [
    'a view that is turned to another table',
    `${VIEW}; create table next (like base)`,
    'insert into next table base; create or replace view t as table next',
  ],
  ['a refresh', 'create materialized view t as table base', 'refresh materialized view t'],
  ['a reloaded partition', PARTED, reload('t1')],
  [
    'a swapped partition',
    PARTED,
    'create table next as table t1; drop table t1; alter table t attach partition next for values in (1, 2)',
  ],
  [
    'a default partition that is divided',
    PARTED.replace('for values in (1, 2)', 'default'),
    'delete from t1; create table t2 partition of t for values in (1); insert into t table base',
  ],
])('a walk behind %s', async (_, setUp, change) => {
  await changer.query(`${EDGES}; ${setUp}`)
  const reads = [route('GET /v1/graph/traverse?edges=t&from=1&depth=3'), query(WALK)]
  expect(await behind(change, ...reads)).toEqual([expect.stringContaining('{"id":"3","depth":2}'), '40001'])
})

test('a walk over a table that is gone says so', async () => {
  await changer.query(`${EDGES}; ${PLAIN}`)
  const [[oid] = []] = await sql(server, `select 't'::regclass::oid`)
  expect(await behind('drop table t', query(WALK))).toEqual(['42P01'])
  expect(await query(WALK.replace(`'t'`, String(oid)))()).toBe('42P01')
})

test('changes that leave the rows in place do not stop a walk, nor do those of its own transaction', async () => {
  await changer.query(`${EDGES}; ${PARTED}; create view v as table t`)
  const walks = [query(WALK), query(WALK.replace(`'t'`, `'v'`))]
  const change = `alter table t add note text; create table t2 partition of t for values in (9); create index on t (source);
    grant select on v to narrow; create table other ()`
  expect(await behind(change, ...walks)).toEqual(Array(2).fill('[["1"],["2"],["3"]]'))
  expect(await query(`begin isolation level repeatable read; ${reload('t')}; ${WALK}`)()).toBe('[["1"],["2"],["3"]]')
})

test("a user's own query sees what it sees in PostgreSQL", async () => {
  await changer.query(`${EDGES}; ${PLAIN}`)
  const read = query(`begin isolation level repeatable read; ${WALK.replace(`'t'`, `'base'`)}; table t`)
  expect(await behind(reload('t'), read)).toEqual(['[]'])
})

test('a scan of a table that has come without its functions says so', async () => {
  await changer.query('drop function alopex.kv_scan')
  expect(await route('GET /kv/scan')()).toContain('lacks its functions')
  await changer.query(`select alopex_enable('kv')`)
  expect(await route('GET /kv/scan')()).toContain('"key":"a"')
})

test.each([
  ['walked_copy', 'refresh materialized view concurrently walked_copy'],
  ['walked_view', 'create or replace view walked_view as table walked'],
  ['walked', 'drop table walked_none'],
])('an older snapshot still walks %s after: %s', async (edges, change) => {
  await changer.query(`drop table if exists walked cascade; create table walked (source int, target int) partition by list (source);
    create table walked_all partition of walked for values in (1, 2); create table walked_none partition of walked for values in (3);
    insert into walked values (1, 2), (2, 3); create view walked_view as table walked;
    create materialized view walked_copy as table walked; create unique index on walked_copy (source)`)
  await changer.query('begin isolation level repeatable read; select 1')
  try {
    await sql(server, change)
    expect((await changer.query(`select from alopex_graph_traverse('${edges}', '1', 3)`)).rowCount).toBe(3)
  } finally {
    await changer.query('rollback')
  }
})
