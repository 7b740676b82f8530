/** A printed definition means the same when it is read back, also where PostgreSQL's own text would not. */
import { afterAll, afterEach, beforeAll, beforeEach, expect, test } from 'vitest'
import type { Session } from '../../sql/session/session.ts'
import { type Open, openMemory, runScript } from '../ddl/run.ts'

let server: Open
let session: Session

/** The lines that the last statement answers. */
async function run(...statements: string[]): Promise<string[]> {
  let text = ''
  for (const statement of statements) {
    text = await runScript(session, `${statement};\n`)
    expect(text).not.toContain('ERROR')
  }
  return text.split('\n').slice(1, -1)
}

/** Runs the text that an expression gives. Like a dump, it is made and read without a search path. */
const restore = (text: string) => run("set search_path = ''", `do $$begin execute ${text}; end$$`, 'reset search_path')

async function expectSameView(query: string): Promise<void> {
  const rows = await run(`create view v as ${query}`, 'table v')
  for (const pretty of [false, true]) {
    await restore(`'create or replace view public.v as ' || pg_get_viewdef('public.v', ${pretty})`)
    expect(await run('table v')).toEqual(rows)
  }
}

beforeAll(async () => {
  server = await openMemory()
  session = await server.connect()
  await run(
    'create extension citext',
    'create extension hstore',
    'create domain email citext',
    'create table t (a int primary key, b text, c citext, h hstore)',
    "insert into t values (1, 'a', 'A', 'a=>1'), (2, 'B', 'B', 'b=>1'), (3, null, null, null)",
  )
})
beforeEach(async () => void (await run('begin')))
afterEach(() => run('rollback'))
afterAll(async () => {
  await session.close()
  await server.close()
})

test.each([
  "select c is distinct from 'a' x, c::email is not distinct from b::email y from t",
  "select h is distinct from 'a=>1' x, (nullif(h, 'b=>1'))['a'] from t",
  "select nullif(c, 'a'), x from t, nullif(c, 'b') x",
  "select case c::email when 'a' then 1 when null then 2 else 3 end from t",
  "select (c, a) < ('a', 0) x, (1, c) >= (1, 'a') y, (c, c) > ('a', 'a') z from t",
])('an operator that cannot be given its schema: %s', expectSameView)

test('a restored unique index on NULLIF still ignores case', async () => {
  await run("create unique index old on t (nullif(c, ''))")
  await restore("replace(pg_get_indexdef('public.old'::regclass), 'old', 'new')")
  expect(await run('drop index old', "insert into t values (4, '', 'a') on conflict do nothing")).toEqual([
    'INSERT 0 0',
  ])
})

test('a function compares as it did when it was made, under any search path', async () => {
  await run("create function f(c citext) returns bool return c is distinct from 'a'", "set search_path = ''")
  expect(await run("select public.f('A')")).toEqual(['f', 'f'])
})

test.each([
  ['select from u q(x, y) where y = 1', 'drop i'],
  ['select from u cross join (select 1 a) x join (select 1 a) y using (a)', 'add a int'],
])('policies and rules follow the tables that they read: %s', async (query, change) => {
  await run(
    'create table u (i int, k int)',
    `create policy p on t using (exists (${query}))`,
    `create rule r as on insert to t where exists (${query}) do instead nothing`,
    `alter table u ${change}`,
  )
  await restore("(select format('alter policy p on public.t using (%s)', qual) from pg_policies)")
  await restore("(select replace(definition, 'CREATE', 'CREATE OR REPLACE') from pg_rules where rulename = 'r')")
})

test("a publication's condition has its schemas", async () => {
  await run("create publication p for table t where (c = 'a')")
  await restore(
    "(select 'alter publication p set table public.t where ' || pg_get_expr(prqual, prrelid) from pg_publication_rel)",
  )
})

test.each([
  "select (timestamp '2020-01-01' + a * interval '1 day') at time zone ('U' || 'TC') from t",
  'select (a = 1 or b is null) in (select false) from t',
  'select row(a, b)::record = row(a, b)::record x, ((a, b), 1) = ((a, b), 1) y from t',
  'select row(a, b)::record in (select (a, b) from t) x, row(a, b)::record = (select (a, b)) y from t',
  'select a::"bit"::bit(4) x, (select array[a])::"bit"[]::bit(4)[] y from t',
  'select * from coalesce(row(1, 2)) x(a int, b int)',
  'values ((values (2), (1) order by 1 limit 1))',
  'select a x, a y from t group by grouping sets ((x), (y)) order by y, x',
])('parentheses, casts and names that the meaning needs: %s', expectSameView)

test.each(['invoker', 'definer'])(
  "the caller's path changes nothing in a standard body, of security %s",
  async (of) => {
    await run(
      `create function f(a int[]) returns text security ${of} return cardinality(a)::text`,
      'create function g() returns bool return false',
      `create or replace function g() returns bool security ${of} return (1, 'a'::citext) in (select a, c from t)`,
      'create function cardinality(int[]) returns int return 0',
      'create temp table text ()',
    )
    expect(await run("select f('{7}')")).toEqual(['f', '1'])
    expect(await run("set search_path = ''", 'select public.g()')).toEqual(['g', 't'])
  },
)

test.each(["nullif(c, '') = x", '(a, c) > (1, x)'])('a standard body uses its index: %s', async (condition) => {
  await run(
    "create index on t (nullif(c, ''))",
    'create index on t (a, c)',
    `create function f(x citext) returns setof int stable begin atomic select a from t where ${condition}; end`,
    'set enable_seqscan = off',
  )
  const plan = (await run("explain select * from f('a')")).join()
  expect(plan).toContain('Index Cond')
  expect(plan).not.toContain('ARRAY')
})

test('checks follow a change of type while their operator is off the path', async () => {
  await run(
    "create table u (c citext check (c is distinct from 'q'), n int, check (nullif(c, 'a') is null or n > 0))",
    'create type pair as (c citext, n int)',
    "create domain checked pair check ((value).c is distinct from 'q')",
    "set search_path = ''",
    'alter table public.u alter n type bigint',
    "insert into public.u values ('A', 0)",
    'alter table public.u alter c type text using lower(c)',
    'alter type public.pair alter attribute c type text',
  )
})

test('NULLIF of a row is still taken beside a record, as an earlier release stored it', async () => {
  await run("create function filled(x t) returns text return coalesce(nullif(x, x), row(0, 'none'::text))::text")
  expect(await run('select filled(t) from t where a = 1')).toEqual(['filled', '(0,none)'])
  const united = "select nullif(t, t) from t union all select row(0, 'none'::text)"
  expect(await run(`select count(r::text) from (${united}) u (r)`)).toEqual(['count', '1'])
})

test('a kept text ends where a script needs it to', async () => {
  await run('create table spans (a int, "end" int)')
  await restore(
    "E'create rule kept as on delete to public.spans do instead update public.spans set a = 1 -- for ever\\n'",
  )
  await restore("'create procedure public.closes() begin atomic update public.spans set a = spans.END; end -- done'")
  expect((await run("select pg_get_ruledef(oid) from pg_rewrite where rulename = 'kept'")).at(-1)).toBe(';')
  const procedure = await run("select pg_get_functiondef('closes'::regproc)")
  expect(procedure.join('\n')).toContain('spans."end"')
})
