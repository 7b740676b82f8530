/** What functions are refused where PostgreSQL goes on, so that no answer of its can be recorded (docs/sql-support.md). */
import { expect, test } from 'vitest'
import { openMemory, runScript } from '../ddl/run.ts'

async function answers(script: string): Promise<string> {
  const server = await openMemory()
  const session = await server.connect()
  const text = await runScript(session, script)
  await session.close()
  await server.close()
  return text
}

test('a row on its way into the default partition keeps new partitions out', async () => {
  const text = await answers(`create table whole (k int) partition by list (k);
create table rest partition of whole default;
create function split() returns trigger language plpgsql as $$ begin create table one partition of whole for values in (1); return new; end $$;
create trigger early before insert on rest for each row execute function split();
insert into rest values (1);
select count(*) from whole;
`)
  expect(text).toContain('ERROR:  55006: cannot CREATE TABLE .. PARTITION OF "whole"')
  expect(text).toContain('count\n0\n')
})

test('DDL beside a set-returning function is refused by its cause, and the hint shows a way', async () => {
  const text = await answers(`create table t (a int);
create function make(a int) returns int language plpgsql as $$ begin create table made (); return a; end $$;
select generate_series(1, 1), make(1);
with added as (insert into t values (2) returning a), called as materialized (select make(a) from added) select * from called;
`)
  expect(text).toContain('ERROR:  0A000: calling a function that runs DDL, LOCK')
  expect(text).toContain('make\n2\n')
})

test.each(['create temp table made as select noted()', 'call noting()'])(
  'what is refused is not begun: %s',
  async (work) => {
    const text = await answers(`create table t as select 1 as a;
create sequence calls;
create function noted() returns int language plpgsql as $$ begin return nextval('calls'); end $$;
create procedure noting() language sql as 'select noted()';
create function make() returns int language plpgsql as $$ begin ${work}; return 1; end $$;
alter table t add b int default make();
select pg_sleep(0.01);
select is_called from calls;
`)
    expect(text).toContain('ERROR:  0A000: calling a function that runs DDL, LOCK')
    expect(text).toContain('is_called\nf\n')
  },
)

test('an EXCEPTION clause does not hide the refusal', async () => {
  const text =
    await answers(`create function make() returns int language plpgsql as $$ begin create table made (); return 1; exception when others then return -1; end $$;
select array_agg(make() order by g) from generate_series(1, 1) g;
`)
  expect(text).toContain('ERROR:  0A000: calling a function that runs DDL, LOCK')
})

test('a paused function that its expression does not return to is an error, and answers no other call', async () => {
  const text = await answers(`set timezone = 'UTC';
create function moved() returns int stable language plpgsql as $$ begin perform set_config('timezone', 'Asia/Tokyo', true); perform pg_sleep(0.01); return 1; end $$;
create function other() returns int stable language plpgsql as $$ begin return 2; end $$;
create table t as select timestamptz '2020-01-01 23:00+0' as at;
select case when at::date = '2020-01-01' then moved() end from t;
select case when at::date = '2020-01-01' then moved() end, other() from t;
select case when at::date = '2020-01-01' then (select moved() from t u where u.at = t.at) end from t;
do $$ declare at timestamptz = '2020-01-01 23:00+0'; r int; begin r = case when at::date = '2020-01-01' then moved() end; exception when feature_not_supported then raise notice 'got %', other(); end $$;
`)
  expect(text.match(/ERROR: {2}0A000: cannot resume a function/g)).toHaveLength(3)
  expect(text).toContain('got 2')
})
