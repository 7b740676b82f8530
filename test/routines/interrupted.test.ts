/** A function's statement that waits, and finds its table changed afterwards or is canceled meanwhile. */
import { expect, onTestFinished, test } from 'vitest'
import { openMemory, runScript } from '../ddl/run.ts'

async function twoSessions() {
  const server = await openMemory()
  onTestFinished(() => server.close())
  const [own, other] = [await server.connect(), await server.connect()]
  return [(script: string) => runScript(own, script), (script: string) => runScript(other, script)] as const
}

test.each([
  ['select v into x from t; return next x', '\n2020-01-02\n'],
  ['update t set id = 2 returning v into x; return next x', '\n2020-01-02\n'],
  ["execute 'select v from t' into x; return next x", '\n2020-01-02\n'],
  ['for r in select * from t loop return next to_json(r); end loop', '{"id":1,"v":"2020-01-02","z":4}'],
  ['return query select v from t', '42804'],
])('after waiting for ALTER TABLE: %s', async (body, answer) => {
  const [own, other] = await twoSessions()
  await own(`create table t (id int, v text);
    insert into t values (1, '2020-01-02');
    create function f() returns setof text language plpgsql as $$ declare x text; r record; begin ${body}; end $$;
  `)
  await other('begin;\nalter table t alter v type date using v::date, add z int default 4;\n')
  const waiting = own('select f();\n')
  await expect.poll(() => other('select granted from pg_locks;\n')).toContain('\nf\n')
  await other('commit;\n')
  expect(await waiting).toContain(answer)
})

test.each([
  'insert into t values (60)',
  'update t set a = 60',
  "execute 'update t set a = 60'",
  'for r in update t set a = 60 returning * loop end loop; commit',
])('a cancel ends the triggers of %s', async (body) => {
  const [own, other] = await twoSessions()
  await own(`create table t as select 1 as a;
    create function slow() returns trigger language plpgsql as $$ begin perform pg_sleep(new.a); new.a := 7; return new; end $$;
    create trigger slow before insert or update on t for each row when (pg_trigger_depth() = 0) execute function slow();
  `)
  const sleeping = own(`do $$ declare r record; begin ${body}; end $$;\n`)
  const cancel = "select pg_cancel_backend(pid) from pg_stat_activity where wait_event = 'PgSleep';\n"
  await expect.poll(() => other(cancel)).toContain('\nt\n')
  expect(await sleeping).toContain('57014')
  expect(await own('insert into t values (0) returning a;\n')).toContain('\na\n7\n')
})

test.each([
  'select * from t a left join t b on add(a.a) < b.a',
  'insert into checked values (1)',
  'do $$ begin insert into checked values (1); end $$',
])('a trigger that has waited for a row is over when its statement begins anew: %s', async (statement) => {
  const [own, other] = await twoSessions()
  await own(`create table t as select 1 as a;
    create table added (a int);
    create function tally() returns trigger language plpgsql as $$ begin update t set a = a + 1; return new; end $$;
    create trigger tally before insert on added for each row when (pg_trigger_depth() = 0) execute function tally();
    create function add(a int) returns int language plpgsql as $$ begin insert into added values (a); return a; end $$;
    create table checked (a int check (add(a) > 0));
  `)
  await other('begin;\nupdate t set a = 10;\n')
  const waiting = own(`${statement};\n`)
  await expect.poll(() => other('select wait_event_type from pg_stat_activity;\n')).toContain('\nLock\n')
  await other('commit;\n')
  expect(await waiting).not.toContain('ERROR')
  expect(await own('select a, pg_trigger_depth() from t;\n')).toContain('\n11|0\n')
})

test.each([
  'select from t a left join t b on steady(a.a) < b.a',
  'do $$ begin perform from t a left join t b on steady(a.a) < b.a; end $$',
])("a statement begins anew without its functions' SET clauses: %s", async (statement) => {
  const [own, other] = await twoSessions()
  await own(`create table t as select 1 as a;
    create table notes (a int);
    create function noting(a int) returns int language plpgsql set work_mem = '5MB' as $$
      begin insert into notes values (a); set local my.note = 1; return a; end $$;
    create function waiting(int) returns int language sql as 'update t set a = 2 returning a';
    create function steady(a int) returns int language plpgsql stable as $$ begin return waiting(noting(a)); end $$;
  `)
  await other('begin;\nupdate t set a = 10;\n')
  const waiting = own(`begin;\n${statement};\nshow work_mem;\n`)
  await expect.poll(() => other('select wait_event_type from pg_stat_activity;\n')).toContain('\nLock\n')
  await other('commit;\n')
  expect(await waiting).toContain('\n4MB\n')
})

test('a timeout ends the triggers below a subquery that cannot pause', async () => {
  const [own] = await twoSessions()
  await own(`create table t as select 1 as a;
    create function spin() returns trigger language plpgsql as $$ begin loop end loop; end $$;
    create trigger spin before insert on t for each row execute function spin();
    create function add(int) returns setof int language sql as 'insert into t values ($1) returning a';
  `)
  const text = await own(`begin;
    set local statement_timeout = 200;
    select from t a left join t b on (select max(x) from add(a.a + b.a) x) < b.a;
    rollback;
  `)
  expect(text).toContain('57014')
  expect(await own('select pg_trigger_depth();\n')).toContain('\n0\n')
})
