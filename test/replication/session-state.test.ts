/** A replica's session has two halves, one on each node. Locks, cursors, settings and sequences behave as in one session of PostgreSQL. */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import pg from 'pg'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { chance } from '../concurrency/random.ts'
import { ask, connect, following, LIMIT_MS, untilAnswer, waitForReplicas } from '../support/cluster.ts'
import { postgresBin, startAlopex, startPostgres, type TestServer } from '../support/server.ts'

const SEEDS = Number(process.env.SEEDS ?? 60)
const SCHEMA = `
  create table t as select generate_series(1, 3) n; create sequence s; create role clerk; create schema "A b";
  grant all on t, s to clerk;
  create function takes() returns bool stable language sql as 'select pg_try_advisory_xact_lock(1)';
  create function "Outer"() returns bool stable language plpgsql as 'begin return TAKES (); end';
  create function hides() returns bool stable language plpgsql
    as $$declare b bool; begin execute 'select ta' || 'kes()' into b; return b; end$$;
  create function draws() returns bigint stable return nextval('s');
  create function node() returns bool language sql as 'select pg_is_in_recovery() -- no nextval()';
  create procedure locks() language plpgsql as 'begin lock public.t in share mode; end';
  create view taking as select "Outer"()`

let postgres: TestServer
let primary: TestServer
let replica: TestServer
const folder = mkdtempSync(join(tmpdir(), 'alopex-halves-'))

beforeAll(async () => {
  // Where PostgreSQL is not installed, a single server stands for it.
  postgres = await (postgresBin() === undefined ? startAlopex() : startPostgres())
  primary = await startAlopex({
    folder: join(folder, 'a'),
    args: ['--name', 'a', '--mode', 'primary', '-c', 'max_prepared_transactions=1'],
  })
  for (const server of [postgres, primary]) await ask(server, SCHEMA)
  replica = await startAlopex({
    folder: join(folder, 'b'),
    args: ['--name', 'b', '--mode', 'replica', ...following(primary)],
  })
  await waitForReplicas(primary, '1h')
}, LIMIT_MS)
afterAll(async () => {
  for (const server of [replica, primary, postgres]) await server?.dispose()
  rmSync(folder, { recursive: true, force: true })
})

const answer = (client: pg.Client, text: string, queryMode?: string): Promise<string> =>
  client.query({ text, rowMode: 'array', queryMode } as pg.QueryConfig).then(
    ({ command, rows }) => `${command} ${JSON.stringify(rows)}`,
    ({ code }) => code,
  )

/** A statement that begins with a space is another session's. */
async function play(server: TestServer, script: readonly string[], mode?: string): Promise<string[]> {
  const [own, other] = [await connect(server), await connect(server)]
  await other.query("select setval('s', 1, false)")
  const lines: string[] = []
  for (const text of script)
    lines.push(`${text}: ${await (text.startsWith(' ') ? answer(other, text) : answer(own, text, mode))}`)
  await own.query('rollback; select pg_advisory_unlock_all()')
  await Promise.all([own.end(), other.end()])
  return lines
}

const NAMED = " select count(*) > 0 from pg_stat_activity where application_name = 'shop'"
const TRIES = ' select pg_try_advisory_xact_lock(1)'
const WRITES = ' do $$begin lock t in row exclusive mode nowait; end$$'
const SHOWS = "select current_user, current_schemas(false), current_setting('timezone'), current_setting('a.b', true)"
const LOCKS = [
  'select pg_advisory_xact_lock(1)',
  'select pg_try_advisory_lock(1)',
  'select public.takes()',
  'table public.taking',
  'lock public.t in share mode',
  'call public.locks()',
  'do $$begin perform public.takes(); end$$',
]
const LONG = `${'a'.repeat(40)}.${'b'.repeat(40)}`
const STAYS = ['begin isolation level repeatable read read only', 'table t']
const HELD = 'declare c cursor with hold for table public.t'

test('a statement that a function has prepared belongs to the session', async () => {
  const prepares = "do $$begin execute 'prepare p as select 1'; end$$"
  const script = [prepares, 'deallocate p', prepares, 'deallocate all', 'execute p']
  expect(await play(replica, script)).toEqual(await play(postgres, script))
})

test('an idle_session_timeout that is changed on the primary holds for the whole session', async () => {
  const client = await connect(replica)
  const ended = new Promise((resolve) => client.on('error', resolve))
  await client.query('set idle_session_timeout = 1000')
  await client.query('begin; set idle_session_timeout = 0; commit')
  await new Promise((resolve) => setTimeout(resolve, 1300))
  await client.query('set idle_session_timeout = 50')
  expect(await ended).toMatchObject({ code: '57P05' })
})

test('a session that works on the replica alone is not idle on the primary', async () => {
  const script = [
    'set idle_session_timeout = 600',
    "select nextval('s')",
    'select pg_sleep(0.8)',
    "select currval('s')",
  ]
  const [ours, theirs] = [await play(replica, script), await play(postgres, script)]
  expect(ours).toEqual(theirs)
})

test('currval and lastval are found where the text does not show them', async () => {
  const hidden = (call: string): string => `select query_to_xml('select ${call}', false, true, '')::text`
  const both = [hidden("currval(''s'')"), hidden('lastval()')]
  const script = [...both, "select nextval('s')", ...both, 'discard sequences', ...both]
  for (const mode of [undefined, 'extended'])
    expect(await play(replica, script, mode)).toEqual(await play(postgres, script, mode))
})

test('a block that cannot move does not say that no value was drawn', async () => {
  const script = [
    "select nextval('s')",
    'begin isolation level repeatable read read only',
    'select 1',
    'select lastval()',
  ]
  expect(JSON.stringify(await play(replica, script))).toContain('25006')
})

test.each([
  ['commit; begin'],
  ['rollback; begin isolation level repeatable read', 'table t'],
  ['commit; begin isolation level serializable'],
  ['commit; begin; set local a.b = 1', 'savepoint a', "select current_setting('a.b')"],
  ['commit; begin', 'commit and chain'],
  ['commit; begin', 'set transaction read only'],
  ['commit; begin read only'],
  ['commit and chain'],
  ['set default_transaction_read_only = on', 'commit; begin', 'reset default_transaction_read_only'],
])('a block behind a READ ONLY one writes if it may: %s', async (...steps) => {
  const script = ['begin read only', 'table t', ...steps, 'delete from t', 'table t', 'rollback', 'table t']
  expect(await play(replica, script)).toEqual(await play(postgres, script))
})

test('a role that was set on the primary outlasts a reload on the replica', async () => {
  const client = await connect(replica)
  await client.query('set a.b = 0; set work_mem = 1000; set lock_timeout = 1000')
  await client.query('begin; set role clerk; set a.b = 1; commit')
  for (const change of ['set lock_timeout = 2000', 'reset lock_timeout']) {
    await ask(replica, `alter system ${change}`)
    await ask(replica, 'select pg_reload_conf()')
    await untilAnswer(replica, 'show lock_timeout', [[change.startsWith('set') ? '2s' : '0']])
    expect(await answer(client, "select current_user, current_setting('a.b')")).toBe('SELECT [["clerk","1"]]')
  }
})

test('what only a role may set goes along with that role', async () => {
  const told = async (server: TestServer): Promise<string[]> => {
    await ask(server, 'create role operator login in role postgres')
    const client = new pg.Client({ host: server.host, port: server.port, user: 'operator', database: 'postgres' })
    await client.connect()
    const shows = "select current_user, current_setting('session_replication_role') from t limit 1 for share"
    const lines: string[] = []
    for (const text of ['set role postgres', 'set session_replication_role = replica', shows])
      lines.push(await answer(client, text))
    await client.end()
    return lines
  }
  expect(await told(replica)).toEqual(await told(postgres))
})

test('a function that writes is passed on when it is named like a column', async () => {
  for (const server of [postgres, primary])
    await ask(server, "create function drawn(t) returns bigint language sql as $$select nextval('s')$$")
  const script = ['set alopex.max_staleness = 0', 'select t.drawn from t', 'select (t).drawn from t']
  expect(await play(replica, script)).toEqual(await play(postgres, script))
})

test.each(['', '-c role=clerk'])(
  'the defaults of a login last through resets and later changes: %s',
  async (options) => {
    const BOTH_HALVES = [SHOWS, `${SHOWS} from public.t limit 1 for share`]
    const steps = ['select 1 / 0', 'discard all', 'set role none', 'reset role', 'set session authorization postgres']
    const told = async (server: TestServer): Promise<string[]> => {
      await ask(server, "create role guest login superuser; alter role guest set timezone = 'Asia/Tokyo'")
      if (options === '') await ask(server, 'alter role guest set role clerk')
      const client = new pg.Client({
        host: server.host,
        port: server.port,
        user: 'guest',
        database: 'postgres',
        options,
      })
      await client.connect()
      await ask(
        server,
        "alter role guest reset all; alter role guest set search_path = ''; alter role guest set a.b = 1",
      )
      const lines: string[] = []
      for (const step of [...steps, 'reset session authorization', 'listen pinned', ...steps])
        for (const text of [step, ...BOTH_HALVES]) lines.push(`${step}: ${await answer(client, text)}`)
      await client.end()
      await ask(server, 'drop role guest')
      return lines
    }
    const expected = await told(postgres)
    for (const server of [primary, replica]) expect(await told(server)).toEqual(expected)
  },
)

test('a session goes back to its role, not to a new one of that name', async () => {
  const script = [
    'set alopex.max_staleness = 0',
    ' create role k',
    'set role k',
    ' alter role k rename to former',
    ' create role k superuser',
    'begin',
    'set local role none',
    'commit',
    'select current_user',
    'reset role',
    ' drop role k, former',
  ]
  for (const server of [primary, replica]) expect(await play(server, script)).toEqual(await play(postgres, script))
})

test.each(
  [
    [
      'set search_path = nowhere, pg_temp, public',
      'create table t as select 9 n',
      'create sequence fresh',
      'create unlogged table lasting ()',
      'create materialized view lasting as select 1',
      'create publication lasting for tables in schema current_schema',
      "select relname, relpersistence from pg_class where relname in ('t', 'fresh') order by 1, 2",
      'table t',
      ' table t',
    ],
    ['begin', 'show application_name', 'commit'],
    ['do $$begin listen news; end$$', 'select pg_listening_channels()'],
    ...LOCKS.map((lock) => ['begin read only', 'table t', lock, TRIES, WRITES, 'commit', TRIES, WRITES]),
    [
      'begin isolation level repeatable read read only',
      'set local a.b = 1',
      'lock t',
      WRITES,
      'show transaction_isolation',
    ],
    ['begin', 'set transaction read only', LOCKS[0]!, TRIES, 'delete from t'],
    ['begin read only', 'listen news', 'commit', 'select pg_listening_channels()'],
    ...['discard all', 'close all'].map((end) => [...STAYS, HELD, 'commit', 'listen news', end, 'fetch c']),
    [
      'set client_encoding = latin1',
      'begin read only',
      `select from set_config('${LONG}', chr(233), true)`,
      LOCKS[0]!,
      `select length(current_setting('${LONG}'))`,
    ],
    [
      'begin read only',
      "select set_config('search_path', ' ', true)",
      'savepoint "é""🦊"',
      LOCKS[0]!,
      'release "é""🦊"',
    ],
    ['select pg_advisory_lock(1)', ' select takes()', ' table taking'],
    ['begin read only', HELD, 'commit', 'fetch c', 'begin', 'fetch c', 'commit'],
    [...STAYS, HELD, 'prepare p as select 7', 'commit'].concat([
      'fetch c',
      'execute p',
      'deallocate p',
      'execute p',
      'create temp table x ()',
      'fetch c',
      'close c',
      'fetch c',
    ]),
    ['select draws()', 'select last_value from s', "select setval('s', 5)", 'select last_value from pg_sequences'],
    ['begin', 'set application_name = shop', NAMED, 'commit', NAMED],
    ['delete from t where false', 'set application_name = shop', NAMED, 'delete from t where false', NAMED],
    ['begin read only', 'analyze t', 'commit'],
    ...['set transaction read write', 'set transaction_read_only = off'].flatMap((set) => [
      ['begin read only', set, 'delete from t where false', 'commit'],
      ['begin read only', 'savepoint a', set, 'commit'],
    ]),
    ['select draws()', 'begin read only', 'select lastval()', 'commit', 'discard sequences', 'select lastval()'],
  ].map((script) => [script]),
)('%j', async (script) => {
  for (const mode of [undefined, 'extended'])
    expect(await play(replica, script, mode)).toEqual(await play(postgres, script, mode))
})

test(
  'a block takes its settings and savepoints along',
  async () => {
    const steps = [
      ...['set', 'set local'].flatMap((set) => [
        `${set} a.b = '${set}''s \\'`,
        `${set} timezone = ${set.length}`,
        `${set} search_path = "A b", "$user", public`,
        `${set} search_path = ''`,
        `${set} role clerk`,
        `${set} session authorization clerk`,
      ]),
      ...['reset a.b', 'reset role', 'reset search_path', "select set_config('a.b', 'called', true)"],
      ...['savepoint "A"', 'savepoint "A"', 'savepoint "A"', 'rollback to "A"'],
    ]
    for (let seed = 1; seed <= SEEDS; seed++) {
      const seeded = chance(seed)
      const some = (most: number) => Array.from({ length: seeded.pick([1, most]) }, () => seeded.pick(steps))
      const script = ["set timezone = 'Asia/Tokyo'", 'begin read only', ...some(2), 'savepoint "A"', ...some(5)]
      script.push(seeded.pick([...LOCKS, HELD]), SHOWS, TRIES, WRITES, seeded.pick(['rollback to "A"', 'release "A"']))
      script.push(SHOWS, TRIES, WRITES, seeded.pick(['commit', 'rollback']), SHOWS, TRIES, 'fetch c')
      const mode = seeded.pick([undefined, 'extended'])
      expect(await play(replica, script, mode), `seed ${seed}`).toEqual(await play(postgres, script, mode))
    }
  },
  LIMIT_MS,
)

test.each([
  [[...STAYS, LOCKS[0]!], '25006'],
  [['begin read only', 'declare c cursor for table t', 'lock t'], '25006'],
  [[...STAYS, "prepare transaction 'x'"], '25006'],
  [['begin read only', 'table t', "prepare transaction 'x'", "commit prepared 'x'"], 'COMMIT'],
  [['begin read only', 'table t', 'set transaction read write'], '0A000'],
  [['select hides()'], '[[true]]'],
  [['do $$begin set local x.b = 1; end$$', "select current_setting('x.b'), pg_is_in_recovery()"], '[["",true]]'],
  [['begin; set local x.b = 1; commit', "select current_setting('x.b', true)"], '[[""]]'],
  [['begin', 'set local x.b = 1', 'set x.c = 2', 'commit', 'show x.c'], '[["2"]]'],
  [['begin read only', 'set local a.b = 1', 'lock t in access share mode', 'select node()'], '[[true]]'],
  [['begin isolation level serializable read only', 'select node()'], '[[false]]'],
  [['begin read only', 'set transaction isolation level serializable', 'select node()'], '[[false]]'],
])('%j ends with %s', async (script, last) => {
  expect((await play(replica, script)).at(-1)).toContain(last)
})

test('what a dump reads of a sequence follows the primary', async () => {
  await ask(primary, 'create sequence dumped')
  for (const value of [100, 2000]) {
    await ask(primary, `select setval('dumped', ${value})`)
    await expect
      .poll(() => ask(replica, 'select last_value::int, pg_is_in_recovery() from dumped'))
      .toEqual([[value, true]])
  }
})

test('transactions have the primary’s numbers', async () => {
  const writer = await connect(primary)
  await writer.query('begin')
  const { id } = (await writer.query('select txid_current() as id')).rows[0]
  expect(await ask(replica, `select txid_status(${id})`)).toEqual([['in progress']])
  expect(await ask(replica, `select txid_visible_in_snapshot(${id}, txid_current_snapshot())`)).toEqual([[false]])
})

test('a statement that was prepared in a block that stayed keeps the session on the primary once it runs', async () => {
  const client = await connect(replica)
  const listen = { name: 'listen', text: 'listen news' }
  await client.query(STAYS.join(';'))
  await expect(client.query(listen)).rejects.toMatchObject({ code: '25006' })
  await client.query('rollback')
  await client.query(listen)
  expect(await answer(client, 'select pg_listening_channels()')).toBe('SELECT [["news"]]')
})

test('without a primary, a block keeps its savepoints', async () => {
  const client = await connect(replica)
  await client.query('begin read only; savepoint a')
  await primary.kill()
  expect(await answer(client, LOCKS[0]!)).toBe('57P03')
  await client.query('rollback to a')
  expect(await answer(client, 'table t')).toBe('SELECT [[1],[2],[3]]')
})
