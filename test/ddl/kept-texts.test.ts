/** Rules' actions and BEGIN ATOMIC bodies are kept as texts: what is printed of them, and what is refused where PostgreSQL goes on. */
import { expect, test } from 'vitest'
import { openMemory, runScript } from './run.ts'

async function answers(script: string): Promise<string> {
  const server = await openMemory()
  const session = await server.connect()
  const text = await runScript(session, script)
  await session.close()
  await server.close()
  return text
}

test('they are printed with schemas, as a dump needs them', async () => {
  const text = await answers(`create table p (id serial);
create table q (a bigint);
create rule x as on insert to p do also insert into q values (currval('p_id_seq'));
create function f(x int) returns void language sql begin atomic insert into q(a) values(x); end;
select pg_get_function_sqlbody('f'::regproc), definition from pg_rules where rulename = 'x';
`)
  expect(text).toContain("insert into public.q values (currval('public.p_id_seq'))")
  expect(text).toContain('insert into public.q(a) values(x)')
})

test('a change that a text cannot follow is refused', async () => {
  const text = await answers(`create table q (a int, b int);
create table r (a int);
create function f() returns void language sql begin atomic insert into r select 1 from q natural join r; end;
create function g(x text) returns void language sql begin atomic insert into r select 1 where x < 'a'::varchar; end;
alter table r add b int;
alter table q rename a to c;
create function never(text, varchar) returns boolean return false;
create operator < (leftarg = text, rightarg = varchar, function = never);
`)
  expect(text).toMatch(/add b int\nERROR: {2}0A000: .*"f"/)
  expect(text).toMatch(/rename a to c\nERROR: {2}0A000: .*"f"/)
  expect(text).toMatch(/never\)\nERROR: {2}0A000: .*"g"/)
})

test('a change that cannot be moved to the rules beneath a view is refused', async () => {
  const text = await answers(`create table t (id int);
create rule r as on insert to t do instead nothing;
create view v as select * from t where id > 0;
alter view v alter id set default 1;
insert into v values (1);
`)
  expect(text).toContain(`ERROR:  0A000: a change with the view's own defaults through view "v"`)
})
