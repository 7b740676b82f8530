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

test("an extension's operators mean the same without a search path, and follow their schema", async () => {
  const text = await answers(`create schema ext;
create extension citext schema ext;
set search_path = public, ext;
create table people (name citext, n int);
insert into people values ('Bob', 0), ('Al', 0);
create function f(x citext) returns void language sql begin atomic
  update people set n = n + 1 where name=x and name != 'al'::citext and (name = x || '') is not null and name <= ('b' || 'OB')::citext; end;
set search_path = '';
do $$ declare made text := pg_get_functiondef('public.f'::regproc); begin drop function public.f; execute made; end $$;
alter schema ext rename to extensions;
select public.f('BOB');
alter extension citext set schema pg_catalog;
select public.f('bob');
select name, n from public.people order by 1;
`)
  expect(text).not.toContain('ERROR')
  expect(text).toContain('Al|0\nBob|2')
})

test('an operand that would bind otherwise gets parentheses', async () => {
  const text = await answers(`create extension hstore;
create table t (h hstore);
create rule r as on insert to t do also delete from t where h = new.h - 'a'::text || 'b=>1' and true;
select definition from pg_rules where rulename = 'r';
`)
  expect(text.replaceAll(/\s+/g, ' ')).toContain(
    "h OPERATOR(public.=) ( new.h OPERATOR(public.-) 'a'::text OPERATOR(public.||) 'b=>1') and true",
  )
})

test('a body without its key yet is no way into a schema', async () => {
  const text = await answers(`create schema secret;
create function secret.f() returns int return 1;
create role r;
grant create on schema public to r;
set role r;
create table t (id int);
create function g() returns int language sql begin atomic insert into t values (1) on conflict (id) do nothing returning secret.f(); end;
`)
  expect(text).toContain('42501: permission denied for schema secret')
})

test('literals that every session reads the same stay as they were written', async () => {
  const literals = `'{1, 2}', '[1,2]', '( 1)', 'English', 'int4', '{ }', '1 d'`
  const text = await answers(`create type pair as (a int);
create table t (a int[], r int4range, p pair, c regconfig, y regtype, d date[], i interval);
create rule r as on update to t do also insert into t values (${literals});
select definition from pg_rules where rulename = 'r';
`)
  expect(text).toContain(`public.t values (${literals})`)
})

test.each([
  "'{2024-01-01,' -- first\n  -- it's the second\n  '2024-01-02}'",
  "E'{2024-01-01,'\n  -- second\n  '2024-01-02}'",
  "U&'{2024!002d01-01,2024-01-02}' UESCAPE '!'",
])('a literal is written anew as a whole: %j', async (literal) => {
  const text = await answers(`create table t (d date[]);
create function f() returns int language sql begin atomic insert into t values (${literal}) returning d[2] - d[1] + 40; end;
select f();
`)
  expect(text).toMatch(/^41$/m)
})
