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
