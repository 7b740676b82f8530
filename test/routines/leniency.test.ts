/** What PostgreSQL refuses and functions may do here, so that no answer of its can be recorded (docs/differences.md). */
import { expect, onTestFinished, test } from 'vitest'
import { openMemory, runScript } from '../ddl/run.ts'

async function answers(script: string): Promise<string> {
  const server = await openMemory()
  onTestFinished(() => server.close())
  return runScript(await server.connect(), script)
}

test.each([
  ['record', "return row(1.26, 'abc'::varchar)"],
  ['setof record', "return next row(1.26, 'abc'::varchar)"],
  ['setof record', "return query select 1.26, 'abc'::varchar"],
])('a %s gets the lengths and scales of the column definition list: %s', async (type, statement) => {
  const text = await answers(`create function f() returns ${type} language plpgsql as $$ begin ${statement}; end $$;
select * from f() as (a numeric(4, 1), b varchar(3));
select * from f() as (a numeric, b varchar(2));
`)
  expect(text).toContain('a|b\n1.3|abc\n')
  expect(text).toContain('ERROR:  22001')
})

test("a loop's cursor may be closed on the way out", async () => {
  const text = await answers(`create function f() returns int language plpgsql as $$
  declare c cursor for select 7 as n; begin for r in c loop close c; return r.n; end loop; end $$;
select f();
`)
  expect(text).toContain('f\n7\n')
})

test("a materialized view's first fill may use temporary tables", async () => {
  const text =
    await answers(`create function f() returns int language plpgsql as $$ begin create temp table t (); return 7; end $$;
create materialized view m as select f();
table m;
`)
  expect(text).toContain('f\n7\n')
})

test('a block takes back what follows a commit below a procedure in SQL', async () => {
  const text = await answers(`create table t (a int);
create procedure commits() language plpgsql as $$ begin commit; end $$;
create procedure passes() language sql as 'select 1; call commits()';
do $$ begin insert into t values (1); begin call passes(); insert into t values (2); raise 'no'; exception when raise_exception then end; end $$;
select sum(a) from t;
`)
  expect(text).toContain('sum\n1\n')
})

test('a procedure in SQL does not let a function commit', async () => {
  const text = await answers(`create table t (a int);
create procedure commits() language plpgsql as $$ begin commit; end $$;
create procedure passes() language sql as 'insert into t values (0); call commits()';
create function f(a int) returns int language plpgsql as $$ begin call passes(); return a; end $$;
insert into t select f(a) from generate_series(1, 3) a;
select count(*) from t;
`)
  expect(text).toContain('ERROR:  2D000')
  expect(text).toContain('count\n0\n')
})

test.each([
  ['table', 'reindex table t'],
  ['table', 'alter table t add primary key (b)'],
  ['materialized view', 'refresh materialized view t'],
])("an index's function may read its %s during: %s", async (kind, statement) => {
  const text = await answers(`create ${kind} t as select n as a, -n as b from generate_series(1, 20) n;
create function b_of(int) returns int immutable language plpgsql as $$ begin return (select b from t where a = $1); end $$;
set enable_seqscan = off;
create index on t (a, b_of(a));
create index later on t (a);
${statement};
drop index later;
select b from t where a = 5 and b_of(a) = -5;
`)
  expect(text).not.toContain('ERROR')
  expect(text).toContain('b\n-5\n')
})
