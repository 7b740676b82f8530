/** A replica passes on a query that writes without saying so, and keeps one that only might. */
import { expect, test } from 'vitest'
import { ask, connect, following, LIMIT_MS, nodeStarter } from '../support/cluster.ts'
import { forcedThreads } from '../support/server.ts'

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
  create extension dblink;
  create function outside(port int) returns int stable language plpgsql as $$ begin
    perform dblink_exec('host=127.0.0.1 dbname=postgres port=' || port, 'insert into log values (2)');
    return note();
  end $$`
const WRITING = "create or replace function note() returns int language sql as 'insert into log values (1) returning 1'"

const HIDING = [
  ...['1::mood', 'takes(1)', 'm::int from moods', 'chr(m) from moods'],
  ...['total(1)', 'total(1) over ()', '1 === 2', '1 === any (select 2)'],
  ...['1::noted', 'noted(1::bigint)', '1::nested', "'{1}'::noted[]", 'row(1)::pair'],
  ...['defaults()', 'calls()', 'bound()', 'reads()', '* from totals', '* from checks'],
  ...["query_to_xml('select note()', true, true, '')", `* from json_to_record('{"a":1}') x (a noted)`],
]

async function startPair(schema: string, ...args: string[]) {
  const start = nodeStarter()
  const primary = await start('a', '--mode', 'primary')
  await ask(primary, schema)
  const replica = await start('b', '--mode', 'replica', ...following(primary), ...args)
  return { primary, replica, client: await connect(replica) }
}

test('queries that might write and do not need no primary', { timeout: LIMIT_MS }, async () => {
  const { primary, client } = await startPair(SCHEMA)
  await primary.kill()
  for (const rest of HIDING) expect((await client.query(`select ${rest}`)).rowCount, rest).toBe(1)
})

test.each([[[]], [forcedThreads(2)]])(
  'those that write do so once: %j',
  { tags: 'slow', timeout: LIMIT_MS },
  async (args) => {
    const { primary, replica, client } = await startPair(`${SCHEMA}; ${WRITING}`, ...args)
    const direct = await connect(primary)
    const queries = [...HIDING, 'draws() > 0'].flatMap((rest, at) => {
      const unnamed = { text: `select $1::int as given, ${rest}`, values: [7] }
      return [{ text: `select ${rest}` }, unnamed, { ...unnamed, name: `s${at}` }, { ...unnamed, name: `s${at}` }]
    })
    queries.push({ text: 'select $1::noted', values: [7] })
    queries.push({ text: 'select n, case when n = 9 then n === 1 end from generate_series(1, 9) n' })
    for (const query of queries) {
      const run = async (by: typeof client) => {
        await by.query('select m from moods')
        const answer = await by.query(query).then(({ rows }) => rows, String)
        const { rowCount } = await direct.query('delete from log')
        // A literal is checked when a plan is made, and sessions share plans.
        return [answer, query.text.includes("'{1}'") || rowCount]
      }
      expect.soft(await run(client), JSON.stringify(query)).toEqual(await run(direct))
    }
    await client.query("set timezone = 'Asia/Tokyo'; select calls()")
    expect((await client.query('show timezone')).rows).toEqual([{ TimeZone: 'Asia/Tokyo' }])
    expect(replica.said).not.toContain('read-only')
  },
)

test('nothing is repeated that may not write, or has had an effect', { timeout: LIMIT_MS }, async () => {
  const { primary, replica } = await startPair(`${SCHEMA}; ${WRITING}`)
  for (const [before, query] of [
    ['begin read only', 'select calls()'],
    ['set default_transaction_read_only = on', 'select calls()'],
    ['set alopex.pass_writes = off', 'select calls()'],
    ['', "select repeat('x', 100000); select calls()"],
    ['', 'deallocate all; select calls()'],
    ['', `select outside(${primary.port})`],
  ] as const) {
    const client = await connect(replica)
    await client.query(before)
    await expect(client.query(query), `${before}; ${query}`).rejects.toMatchObject({ code: '25006' })
  }
  expect(await ask(primary, 'table log')).toEqual([[2]])
})
