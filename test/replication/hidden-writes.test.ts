/** A replica passes on a query that writes without saying so, and keeps one that only might. */
import { expect, test } from 'vitest'
import { ask, following, LIMIT_MS, nodeStarter } from '../support/cluster.ts'

const SCHEMA = `
  create table log (n int); create sequence s; create type mood as enum ('fine');
  create table moods as select 'fine'::mood m;
  create function note() returns int language sql as 'select 1';
  create function to_mood(int) returns mood language sql as $$select 'fine'::mood where note() = 1$$;
  create function of_mood(mood) returns int language sql as 'select note()';
  create cast (int as mood) with function to_mood as implicit;
  create cast (mood as int) with function of_mood as implicit;
  create function takes(mood) returns bool immutable language sql as 'select true';
  create function step(bigint, bigint) returns bigint language sql as 'select note()';
  create function same(bigint, bigint) returns bool language sql as 'select note() = 1';
  create aggregate total(bigint) (sfunc = step, stype = bigint);
  create operator === (function = same, leftarg = bigint, rightarg = bigint);
  create domain noted as bigint check (note() = 1); create domain nested as noted; create type pair as (a noted);
  create function defaults(a bigint default note()) returns bigint immutable language sql as 'select a';
  create function draws(a bigint default nextval('s')) returns bigint immutable language sql as 'select a';
  create function calls() returns bigint stable language plpgsql as 'begin return NOTE(); end';
  create function bound() returns bigint stable return note();
  create view totals as select total(1); create view checks as select 1::noted;
  create function reads() returns bigint stable language sql as 'table totals';
  create table guarded as select 1 n; alter table guarded enable row level security;
  create policy p on guarded using (note() = 1);
  create table stored (n noted); insert into stored values (1)`

const HIDING = [
  ...['1::mood', 'takes(1)', 'm::int from moods', 'chr(m) from moods'],
  ...['total(1)', 'total(1) over ()', '1 === 2', '1 === any (select 2)'],
  ...['1::noted', 'noted(1::bigint)', '1::nested', "'{1}'::noted[]", 'row(1)::pair'],
  ...['defaults()', 'calls()', 'bound()', 'reads()', '* from totals', '* from checks', '* from guarded'],
  ...["query_to_xml('select note()', true, true, '')", `* from json_to_record('{"a":1}') x (a noted)`],
]

test('writes behind casts, operators, aggregates, domains, defaults and policies', { timeout: LIMIT_MS }, async () => {
  const start = nodeStarter()
  const primary = await start('a', '--mode', 'primary')
  await ask(primary, SCHEMA)
  const replica = await start('b', '--mode', 'replica', ...following(primary))
  const staysThere = (rest: string) =>
    ask(replica, `select pg_is_in_recovery(), ${rest}`).then(([row]) => (row as boolean[])[0], String)
  for (const rest of HIDING) expect.soft(await staysThere(rest), rest).toBe(true)

  await ask(
    primary,
    "create or replace function note() returns int language sql as 'insert into log values (1) returning 1'",
  )
  await expect.poll(() => staysThere('calls()')).toBe(false)
  for (const rest of [...HIDING, 'draws()']) expect.soft(await staysThere(rest), rest).toBe(false)
  expect(await staysThere('n + 1 from stored')).toBe(true)
})
