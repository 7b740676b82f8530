/** Indexes that PostgreSQL refuses with 42P17, and that are taken here. */
import { expect, test } from 'vitest'
import { openMemory, runScript } from './run.ts'

async function answer(script: string): Promise<string> {
  const server = await openMemory()
  const session = await server.connect()
  const text = await runScript(session, script)
  await session.close()
  await server.close()
  return text
}

test('an index on the text of a value follows its type', async () => {
  const text = await answer(`create type state as enum ('new', 'done');
    create type pair as (s state);
    create table t (id int primary key, s state, p pair);
    insert into t values (1, 'new', '(new)');
    create index on t ((s::text));
    create index on t ((p::text));
    create index on t ((id + 1)) where 'is ' || s = 'is open';
    set enable_seqscan = off;
    alter type state rename value 'new' to 'open';
    alter type pair add attribute n int;
    select (select id from t where s::text = 'open'), (select id from t where s::text = 'new'),
      (select id from t where p::text = '(open,)'), (select id from t where id + 1 = 2 and 'is ' || s = 'is open');\n`)
  expect(text).not.toMatch(/ERROR|WARNING/)
  expect(text).toContain('\n1||1|1\n')
})

test('a label stays while rows are placed by its text', async () => {
  const text = await answer(`create type state as enum ('new');
    create table t (s state) partition by list ((s::text));
    alter type state rename value 'new' to 'open';\n`)
  expect(text).toContain('ERROR:  0A000: renaming a label')
})

test.each([
  [`(s) where t = any ('{2020-01-01}'::date[])`, true],
  [`(s) where (t, s) > (d, 'a')`, true],
  ['(nullif(t, d))', true],
  ['((s::daterange))', true],
  ['((own::text))', true],
  [`(nullif(s, '')) where (t, s) > (t, 'a') and d = any ('{2020-01-01}')`, false],
])('one that depends on settings is warned of: %s', async (index, warns) => {
  const text = await answer(`create domain day date;
    create table times (t timestamptz, d date, s text, own day);
    create index on times ${index};\n`)
  expect(text).toContain('CREATE INDEX')
  expect(text.includes('WARNING:  42P17')).toBe(warns)
})

test('a drifted entry brings a warning, and one that has stayed does not hold ON CONFLICT for good', async () => {
  const text = await answer(`create function day(timestamptz) returns date immutable language sql as 'select $1::date';
    create table t (id int primary key, at timestamptz);
    create unique index on t (day(at)) where day(at) < '2020-01-05';
    set timezone = 'UTC';
    insert into t values (1, '2020-01-01 23:00+00'), (2, '2020-01-04 23:00+00');
    set timezone = 'Asia/Tokyo';
    delete from t;
    insert into t values (3, '2020-01-04') on conflict (day(at)) where day(at) < '2020-01-05' do update set id = 4;
    insert into t values (3, '2020-01-04') on conflict do nothing;
    reindex table t;
    insert into t values (3, '2020-01-04');
`)
  expect(text).toMatch(/index "t_day_idx" has a row under another value.*DELETE 2.*XX002.*XX002.*REINDEX.*INSERT 0 1/s)
})

test('rows that a drifted condition has come to take are searched for once, also behind a trigger', async () => {
  const text = await answer(`create function day(timestamptz) returns date immutable language sql as 'select $1::date';
    create function pass() returns trigger language plpgsql as 'begin return old; end';
    create table t (id int primary key, at timestamptz);
    create index on t (day(at)) where day(at) > '2020-01-01';
    create trigger pass before delete on t for each row execute function pass();
    set timezone = 'UTC';
    insert into t select i, timestamptz '2020-01-01 23:00' + i % 2 * interval '9 days' from generate_series(1, 20000) i;
    set timezone = 'Asia/Tokyo';
    set statement_timeout = '20s';
    delete from t where id % 2 = 0;
`)
  expect(text).toContain('DELETE 10000')
})
