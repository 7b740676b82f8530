/** `alopex-cluster migrate` as a person runs it, from an Alopex server and from PostgreSQL. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import pg from 'pg'
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest'
import { readFrom } from '../../cluster-cli/migrate/connections.ts'
import { migrate as migrateServer } from '../../cluster-cli/migrate/migrate.ts'
import { ask, following, LIMIT_MS, nodeStarter, until, untilAnswer } from '../support/cluster.ts'
import { program } from '../support/doors.ts'
import { cut, startProxy } from '../support/proxy.ts'
import { psql } from '../support/psql.ts'
import { postgresBin, startAlopex, startPostgres, type TestServer } from '../support/server.ts'

const PROGRAM = new URL('../../cluster-cli/bin/alopex-cluster.js', import.meta.url).pathname
const [BEFORE, MEANWHILE] = readFileSync(new URL('migrate.sql', import.meta.url), 'utf8').split('-- meanwhile')
const SEEN = `TABLE "odd; schema"."a ""table""" ORDER BY 1; TABLE parent ORDER BY 1; TABLE child ORDER BY 1, 2;
  SELECT what, count(*) FROM audit GROUP BY 1 ORDER BY 1; SELECT tableoid::regclass, * FROM parted ORDER BY id;
  SELECT count(*), sum(id) FROM emptied; TABLE keyless ORDER BY 1; TABLE scratch; SELECT count(*) FROM nothing; TABLE counted;
  SELECT last_value, is_called FROM unused; SELECT tgname, tgenabled FROM pg_trigger WHERE tgname IN ('noted', 'always') ORDER BY 1;
  SELECT count(*) FROM pg_indexes WHERE tablename = 'early'; SELECT has_function_privilege('clerk', 'note()', 'EXECUTE');
  TABLE lenient ORDER BY 1; SELECT conname, convalidated FROM pg_constraint WHERE conname IN ('positive', 'below') ORDER BY 1;
  SET ROLE clerk; TABLE parent`

test('an empty database is not moved onto itself', { tags: 'slow', timeout: LIMIT_MS }, async () => {
  const start = nodeStarter()
  const primary = await start('a', '--mode', 'primary')
  const replica = await start('b', '--mode', 'replica', ...following(primary))
  const args = [
    '--from',
    `127.0.0.1:${replica.port}/postgres`,
    '-h',
    '127.0.0.1',
    '-p',
    `${primary.port}`,
    '-U',
    'postgres',
  ]
  const { err } = await program(process.execPath, [PROGRAM, 'migrate', ...args, '--switch'])
  expect(err).toContain('the source and the target are the same database')
  expect(await ask(primary, "select from pg_namespace where nspname like 'alopex%'")).toEqual([])
})

test('--from takes what psql takes', () => {
  expect(readFrom('db1:5433', 'me')).toEqual({ host: 'db1', port: 5433, user: 'me' })
  expect(readFrom('[::1]/shop', 'me')).toEqual({ host: '::1', port: 5432, user: 'me', database: 'shop' })
  expect(readFrom('postgres://u:p%40@db1/a%20b?sslmode=disable', 'me')).toMatchObject({
    user: 'u',
    password: 'p@',
    database: 'a b',
    ssl: false,
  })
  expect(readFrom("host=db1 dbname='a b'", 'me')).toMatchObject({ host: 'db1', database: 'a b' })
  expect(() => readFrom('u:secret@db1:port', 'me')).toThrow(/^--from takes host:port[^@]*$/)
})

describe.each(['alopex', ...(postgresBin() === undefined ? [] : ['postgres'])])('from %s', (kind) => {
  let source: TestServer
  let target: TestServer
  beforeAll(async () => {
    source = await (kind === 'alopex' ? startAlopex() : startPostgres({ args: ['-c', 'wal_level=logical'] }))
    target = await startAlopex()
  }, LIMIT_MS)
  afterAll(() => Promise.all([source.dispose(), target.dispose()]), LIMIT_MS)

  function migrate(database: string, ...args: string[]) {
    const from = `127.0.0.1:${source.port}/${database}`
    const to = ['-h', '127.0.0.1', '-p', `${target.port}`, '-U', 'postgres']
    const child = spawn(process.execPath, [PROGRAM, 'migrate', '--from', from, ...to, ...args])
    onTestFinished(() => void child.kill('SIGKILL'))
    let said = ''
    for (const stream of [child.stdout, child.stderr]) stream.on('data', (text) => (said += text))
    const ended = once(child, 'close').then(([code]) => ({ code, said }))
    const isCurrent = async (): Promise<void> => {
      await until(async () => said.includes('is current') || child.exitCode !== null)
      expect(said).toContain('is current')
    }
    return { child, ended, isCurrent, hasSaid: (text: string) => until(async () => said.includes(text)) }
  }
  async function run(server: TestServer, database: string, input: string): Promise<string> {
    const env = { PGTZ: 'UTC' }
    const { code, out, err } = await psql(server, ['-qAt', '-v', 'ON_ERROR_STOP=1'], { database, input, env })
    if (code !== 0) throw new Error(err)
    return out
  }
  async function make(database: string, input: string): Promise<void> {
    await run(source, 'postgres', `create database ${database}`)
    await run(source, database, input)
  }
  async function session(server: TestServer, database: string): Promise<pg.Client> {
    const client = new pg.Client({ host: '127.0.0.1', port: server.port, user: 'postgres', database })
    client.on('error', () => {}) // a switch may end it
    await client.connect()
    onTestFinished(() => client.end())
    return client
  }

  test('a schema public that was made anew stays closed to others', { tags: 'slow', timeout: LIMIT_MS }, async () => {
    await make('closed_schema', 'DROP SCHEMA public; CREATE SCHEMA public; CREATE TABLE t (a int)')
    expect(await migrate('closed_schema').ended).toMatchObject({ code: 0 })
    expect(await run(target, 'closed_schema', "SELECT has_schema_privilege('pg_monitor', 'public', 'USAGE')")).toBe(
      'f\n',
    )
  })
  const untilWaiting = (server: TestServer) =>
    until(async () => (await run(server, 'postgres', 'select 1 from pg_locks where not granted')) !== '')
  const leftAtSource = (database: string): Promise<string> =>
    run(source, database, 'select (select count(*) from pg_replication_slots) + (select count(*) from pg_publication)')

  test('a target takes no changes of another database than has filled it', { timeout: LIMIT_MS }, async () => {
    await make('meant', 'create table t (id int primary key)')
    await run(source, 'postgres', 'create database mistaken template meant')
    const live = migrate('meant', '--live')
    await live.isCurrent()
    live.child.kill('SIGKILL')
    await live.ended
    await run(source, 'meant', 'insert into t values (1)')
    await run(source, 'mistaken', 'insert into t values (2)')
    const mistake = await migrate('mistaken', '-d', 'meant', '--switch').ended
    expect(await run(target, 'meant', 'table t')).toBe('')
    expect(mistake).toEqual({ code: 1, said: expect.stringContaining('check --from') })
    expect(await migrate('meant', '--switch').ended).toMatchObject({ code: 0 })
    expect(await run(target, 'meant', 'table t')).toBe('1\n')
  })

  test('a target that has lost to another one is not called switched', {
    tags: 'slow',
    timeout: LIMIT_MS,
  }, async () => {
    await make('courted', 'create table t (id int primary key)')
    const live = migrate('courted', '--live')
    await live.isCurrent()
    live.child.kill('SIGKILL')
    await live.ended
    expect((await migrate('courted', '-d', 'winner', '--switch').ended).code).toBe(0)
    const late = await migrate('courted', '--switch').ended
    await migrate('courted', '--undo').ended
    expect(late).toMatchObject({ code: 1, said: expect.stringContaining('has moved to another server') })
  })

  test('a switch that was undone is not ended while another has stopped writes', {
    tags: 'slow',
    timeout: 2 * LIMIT_MS,
  }, async () => {
    await make('twice', 'create table t (id int primary key)')
    const ending = new Set<unknown>()
    const { port } = await startProxy(target.port, (text, passage) => {
      if (text.includes("phase = 'switched'")) ending.add(passage.far)
      if (ending.has(passage.far) && text.includes('COMMIT'))
        passage.far
          .unpipe()
          .once('data', () => cut(passage))
          .resume()
    })
    const switchTo = (name: string, ...args: string[]) => migrate('twice', '--switch', '-d', name, ...args).ended
    await switchTo('stale', '-p', `${port}`)
    await migrate('twice', '--undo').ended
    await run(source, 'twice', 'insert into t values (1)')
    expect((await migrate('twice', '--live', '-d', 'stale').ended).said).not.toContain('has stopped writes')
    await switchTo('fresh', '-p', `${port}`)
    expect(await switchTo('stale')).toEqual({ code: 1, said: expect.stringContaining('another target') })
    expect(await switchTo('fresh')).toEqual({ code: 0, said: expect.not.stringContaining('settings of the database') })
    expect(await switchTo('stale')).toMatchObject({ code: 1 })
    expect(await run(target, 'fresh', 'table t')).toBe('1\n')
  })

  test('rows without a key are found together, and as many as have gone', {
    tags: 'slow',
    timeout: LIMIT_MS,
  }, async () => {
    await make(
      'unkeyed',
      `CREATE TABLE t (place numeric, texts text COLLATE "POSIX", times json, nth char(3) COLLATE "C");
      CREATE TABLE bare (); ALTER TABLE t REPLICA IDENTITY FULL; ALTER TABLE bare REPLICA IDENTITY FULL;
      INSERT INTO t SELECT n / 3, 'x', '{ }', 'a' FROM generate_series(6, 6000) n; INSERT INTO bare SELECT FROM generate_series(1, 50);
      INSERT INTO t VALUES (1.0, NULL, NULL, NULL), (1.00, NULL, NULL, NULL), (1.0, 'NULL', NULL, NULL), (1.0, '', 'null', '')`,
    )
    const live = migrate('unkeyed', '--live')
    await live.isCurrent()
    await run(
      source,
      'unkeyed',
      `DELETE FROM t WHERE ctid IN (SELECT DISTINCT ON (place) ctid FROM t WHERE place > 1);
      UPDATE t SET nth = 'b' WHERE place::text = '1.0' AND texts IS NULL; DELETE FROM bare WHERE ctid IN (SELECT ctid FROM bare LIMIT 20)`,
    )
    const seen = `SELECT count(*), md5(string_agg(t::text, ',' ORDER BY t::text)), (SELECT count(*) FROM bare) FROM t`
    const expected = await run(source, 'unkeyed', seen)
    await expect.poll(() => run(target, 'unkeyed', seen), { interval: 500 }).toBe(expected)
    expect((await migrate('unkeyed', '--undo').ended).code).toBe(0)
  })

  test('everything arrives once, the switch sends clients on, and can be undone', { timeout: LIMIT_MS }, async () => {
    await make('shop', BEFORE!)
    const live = migrate('shop', '--live')
    await live.isCurrent()
    await run(source, 'shop', MEANWHILE!)
    const expected = await run(source, 'shop', SEEN)
    const { code, said } = await migrate('shop', '--switch').ended
    expect(said).toContain('counts and checksums are equal')
    expect(code).toBe(0)
    expect(await live.ended).toMatchObject({ code: 0, said: expect.stringContaining('a switch has taken over') })
    if (kind === 'postgres') expect((await live.ended).said).toContain('"keyless" has no replica identity')
    expect(await run(target, 'shop', SEEN)).toBe(expected)
    expect(await run(target, 'shop', "insert into parent (name) values ('e') returning id")).toBe('6\n')
    const password = "select rolpassword from pg_authid where rolname = 'clerk'"
    expect(await run(target, 'shop', password)).toBe(await run(source, 'postgres', password))

    const write = 'insert into keyless values (9)'
    await expect(run(source, 'shop', write)).rejects.toThrow(`database "shop" has moved to 127.0.0.1:${target.port}`)
    expect((await migrate('shop', '--undo').ended).code).toBe(0)
    await run(source, 'shop', write)
    expect(await leftAtSource('shop')).toBe('0\n')
    expect((await migrate('shop').ended).said).toContain('the target database is not empty')
  })

  test.runIf(kind === 'alopex')(
    'the target leaves sagas to the source until the switch',
    { tags: 'slow', timeout: LIMIT_MS },
    async () => {
      await make('sagas', "select alopex_enable('sagas')")
      // As the session that runs it.
      await (await session(source, 'sagas')).query(`select pg_advisory_lock(1634496371, 1);
      insert into alopex.sagas (id, steps_hash) values ('00000001', '')`)
      await migrate('sagas', '--live').isCurrent()
      expect(await run(target, 'sagas', 'select pg_sleep(3); select state from alopex.sagas')).toBe('\npending\n')
      expect((await migrate('sagas', '--switch').ended).code).toBe(0)
      await until(async () => (await run(target, 'sagas', 'select state from alopex.sagas')) === 'committed\n')
    },
  )

  test('tables are compared while writes go on, and none that was answered is lost', {
    timeout: LIMIT_MS,
  }, async () => {
    await make('busy', 'create table t (id serial primary key)')
    const answered: number[] = []
    const write = async (options: string): Promise<void> => {
      const client = new pg.Client({
        host: '127.0.0.1',
        port: source.port,
        user: 'postgres',
        database: 'busy',
        options,
      })
      client.on('error', () => {}) // the switch may end it
      await client.connect()
      onTestFinished(() => client.end())
      for (;;) {
        const text = 'begin; insert into t default values returning id; select pg_sleep(0.01); commit'
        const [, inserted] = [await client.query<{ id: number }>(text)].flat()
        answered.push(inserted!.rows[0]!.id)
      }
    }
    const writing = Promise.allSettled(['on', 'on', 'off'].map((mode) => write(`-c synchronous_commit=${mode}`)))
    const { code, said } = await migrate('busy', '--switch').ended
    expect({ code, said }).toEqual({ code: 0, said: expect.stringMatching(/^busy: 1 table, \d+ rows: counts and/m) })
    expect(said).not.toContain('stand still')
    await writing
    const found = `select count(*), nextval('t_id_seq') > max(id) from t where id in (${answered})`
    expect(await run(target, 'busy', found)).toBe(`${answered.length}|t\n`)
  })

  test.runIf(kind === 'postgres')(
    'rows that ALTER TABLE changes after they were compared stop the switch',
    {
      timeout: LIMIT_MS,
    },
    async () => {
      await make('cents', 'create table t (id int primary key, price int); insert into t values (1, 5)')
      const client = new pg.Client({ host: '127.0.0.1', port: source.port, user: 'postgres', database: 'cents' })
      await client.connect()
      onTestFinished(() => client.end())
      await client.query('begin; lock t in row exclusive mode')
      const switching = migrate('cents', '--switch')
      await switching.hasSaid('counts and checksums are equal')
      await client.query('alter table t alter price type int using price * 100; commit')
      expect(await switching.ended).toEqual({ code: 1, said: expect.stringContaining('"t" differs') })
    },
  )

  test('a copy has the rows of a table that was being refilled', { timeout: LIMIT_MS }, async () => {
    await make('refilled', 'create table t (n int); insert into t values (1)')
    const client = await session(source, 'refilled')
    await client.query('begin; truncate t; insert into t values (2)')
    const copying = migrate('refilled')
    await untilWaiting(source)
    await client.query('commit')
    expect((await copying.ended).code).toBe(0)
    expect(await run(target, 'refilled', 'table t')).toBe('2\n')
  })

  test('a switch that is undone while it waits for the target fails', { tags: 'slow', timeout: LIMIT_MS }, async () => {
    await make('undone', 'create table t (id int primary key); alter table t add check (id > 0) not valid')
    await migrate('undone', '--live').isCurrent()
    const reader = await session(target, 'undone')
    await reader.query('begin; table t')
    const switching = migrate('undone', '--switch')
    await untilWaiting(target)
    switching.child.kill('SIGSTOP')
    expect(await migrate('undone', '--undo').ended).toEqual({
      code: 0,
      said: expect.stringContaining('takes writes again'),
    })
    await run(source, 'undone', 'insert into t values (1)')
    await reader.query('commit')
    switching.child.kill('SIGCONT')
    const { code, said } = await switching.ended
    expect([code, said]).toEqual([1, expect.not.stringContaining('has everything')])
    expect(await run(source, 'undone', 'insert into t values (2); table t')).toBe('1\n2\n')
  })

  test('a reader at the target does not keep the source closed', { tags: 'slow', timeout: LIMIT_MS }, async () => {
    await make('held', 'create table t (id int primary key); alter table t add check (id > 0) not valid')
    await migrate('held', '--live').isCurrent()
    const reader = await session(target, 'held')
    await reader.query('begin; table t')
    expect((await migrate('held', '--switch').ended).said).toMatch(/has held up the switch.*takes writes again/s)
    await run(source, 'held', 'insert into t values (1)')
    await reader.query('commit')
    expect((await migrate('held', '--switch').ended).code).toBe(0)
    expect(await run(target, 'held', 'table t')).toBe('1\n')
  })

  test.runIf(kind === 'alopex')(
    'nor does a target that answers nobody',
    { tags: 'slow', timeout: LIMIT_MS },
    async () => {
      await make('frozen', 'create table t (id int primary key); alter table t add check (id > 0) not valid')
      await migrate('frozen', '--live').isCurrent()
      const reader = await session(target, 'frozen')
      await reader.query('begin; table t')
      const switching = migrate('frozen', '--switch')
      await untilWaiting(target)
      process.kill(target.pid, 'SIGSTOP')
      await switching.hasSaid('The source ')
      process.kill(target.pid, 'SIGCONT')
      expect((await switching.ended).said).toMatch(/the target does not answer.*takes writes again/s)
      await run(source, 'frozen', 'insert into t values (1)')
      await reader.query('commit')
      expect((await migrate('frozen', '--switch').ended).code).toBe(0)
      expect(await run(target, 'frozen', 'table t')).toBe('1\n')
    },
  )

  test('a switch says that it waits for a suspended --live, and takes XML', {
    tags: 'slow',
    timeout: LIMIT_MS,
  }, async () => {
    await make(
      'suspended',
      `create table t (x xml); insert into t values (E'<?xml version="1.0"?>\\n\\n<a/>'), (E'\\n\\n<b/>'), (''), (null);
       create domain page as xml; create table pages as select x::page from t`,
    )
    const live = migrate('suspended', '--live')
    await live.isCurrent()
    live.child.kill('SIGSTOP')
    const switching = migrate('suspended', '--switch')
    await switching.hasSaid('waiting for the running --live')
    live.child.kill('SIGCONT')
    expect(await switching.ended).toMatchObject({ code: 0 })
    expect(await run(target, 'suspended', 'select count(*), count(x) from t')).toBe('4|3\n')
  })

  test('a column that is replaced after the comparison stops the switch', {
    tags: 'slow',
    timeout: LIMIT_MS,
  }, async () => {
    await make(
      'replaced',
      `create table t (id int primary key, note text); insert into t values (1, 'old');
      create materialized view m as select 1`,
    )
    await migrate('replaced', '--live').isCurrent()
    const client = await session(target, 'replaced')
    await client.query('begin; refresh materialized view m')
    const switching = migrate('replaced', '--switch')
    await switching.hasSaid('counts and checksums are equal')
    await run(source, 'replaced', 'alter table t drop note, add note text')
    await client.query('commit')
    expect(await switching.ended).toEqual({ code: 1, said: expect.stringContaining('"t" was made anew') })
  })

  test("materialized views are filled in the source's time zone", { tags: 'slow', timeout: LIMIT_MS }, async () => {
    await make(
      'zoned',
      `alter database zoned set timezone = 'Asia/Tokyo'; set timezone = 'Asia/Tokyo';
      create table t as select timestamptz '2024-01-02 03:00' as at; create materialized view days as select at::date from t`,
    )
    expect((await migrate('zoned', '--switch').ended).code).toBe(0)
    expect(await run(target, 'zoned', 'table days')).toBe('2024-01-02\n')
  })

  test("checks, indexes and generated columns go by the source's time zone", {
    tags: 'slow',
    timeout: LIMIT_MS,
  }, async () => {
    await make(
      'eastern',
      `alter database eastern set timezone = 'Asia/Shanghai'; set timezone = 'Asia/Shanghai';
      create function day(timestamptz) returns date immutable language plpgsql as 'begin return $1::date; end';
      create table t (at timestamptz check (at::date >= '2024-01-02'), day date generated always as (public.day(at)) stored);
      alter table t replica identity full; create index on t (public.day(at));
      insert into t values ('2024-01-01 20:00Z'), ('2024-01-01 21:00Z')`,
    )
    const live = migrate('eastern', '--live')
    await live.isCurrent()
    await run(
      source,
      'eastern',
      "set timezone = 'Asia/Shanghai'; delete from t where at = '2024-01-01 21:00Z'; insert into t values ('2024-01-01 22:00Z')",
    )
    expect(await migrate('eastern', '--switch').ended).toMatchObject({
      code: 0,
      said: expect.not.stringContaining('differ'),
    })
    const found =
      "set timezone = 'Asia/Shanghai'; set enable_seqscan = off; select day from t where day(at) = '2024-01-02'"
    expect(await run(target, 'eastern', found)).toBe('2024-01-02\n2024-01-02\n')
  })

  test('a row without a key keeps its many times through two updates', {
    tags: 'slow',
    timeout: LIMIT_MS,
  }, async () => {
    await make(
      'times',
      `alter database times set timezone = 'Asia/Shanghai';
      create table t (n int, at timestamptz[]); alter table t replica identity full, alter at set storage external;
      insert into t select 0, array_agg(to_timestamp(i)) from generate_series(1, 500) i`,
    )
    await migrate('times', '--live').isCurrent()
    await run(source, 'times', 'begin; update t set n = 1; update t set n = 2; commit')
    expect(await migrate('times', '--switch').ended).toMatchObject({ code: 0 })
    expect(await run(target, 'times', 'select n, cardinality(at) from t')).toBe('2|500\n')
  })

  test('materialized views lack rows whose deletion did not arrive', { tags: 'slow', timeout: LIMIT_MS }, async () => {
    await make('gaps', 'create table t (n int); insert into t values (1); create materialized view m as table t')
    await migrate('gaps', '--live').isCurrent()
    await run(source, 'gaps', 'delete from t; insert into t values (2); refresh materialized view m')
    expect((await migrate('gaps', '--switch').ended).code).toBe(0)
    expect(await run(target, 'gaps', 'table t; table m')).toBe('2\n2\n')
  })

  test('what the target computes otherwise is named', { tags: 'slow', timeout: LIMIT_MS }, async () => {
    await run(source, 'postgres', "create database german template template0 locale_provider icu icu_locale 'de'")
    await run(
      source,
      'german',
      `create function rate() returns int immutable language sql as 'select 2';
      create table stale (id int primary key, total int generated always as (id * public.rate()) stored);
      create table same (id int primary key, twice int generated always as (2 * id) stored);
      insert into stale values (1); insert into same values (1);
      create or replace function rate() returns int immutable language sql as 'select 3'`,
    )
    const { code, said } = await migrate('german').ended
    expect(code).toBe(0)
    expect(said).toMatch(/differ from the source's in "?public"?\."?stale"?: /)
    expect(said).toContain("beforehand with TEMPLATE template0 LOCALE_PROVIDER icu ICU_LOCALE 'de'")

    await make(
      'hashed',
      `create type letter as enum (${[...'abcdefghijklmnopqrstuvwxyz'].map((letter) => `'${letter}'`)});
      create table h (k letter) partition by hash (k);
      create table h0 partition of h for values with (modulus 2, remainder 0);
      create table h1 partition of h for values with (modulus 2, remainder 1);
      insert into h select unnest(enum_range(null::letter))`,
    )
    expect((await migrate('hashed').ended).said).toContain(kind === 'postgres' ? 'hashes of enums' : '26 rows')
  })

  test.runIf(kind === 'postgres')('a generated column may hold half a character', { timeout: LIMIT_MS }, async () => {
    await run(source, 'postgres', "create database bytes template template0 encoding 'SQL_ASCII' locale 'C'")
    await run(
      source,
      'bytes',
      `create table people (name text primary key, initial text generated always as (left(name, 1)) stored);
      insert into people values ('Émile')`,
    )
    const { code, said } = await migrate('bytes').ended
    expect(said).toMatch(/differ from the source's in "?public"?\."?people"?: /)
    expect(code).toBe(0)
    expect(await run(target, 'bytes', 'table people')).toBe('Émile|É\n')
  })

  test('NULL elements stay NULL where array_nulls is off', { timeout: LIMIT_MS }, async () => {
    const off = 'alter database nulls set array_nulls = off'
    await make('nulls', `create table t (a text[]); insert into t values ('{NULL,"NULL"}'); ${off}`)
    await run(target, 'postgres', `create database nulls; ${off}`)
    expect((await migrate('nulls').ended).code).toBe(0)
    expect(await run(target, 'nulls', 'select a[1] is null, a[2] from t')).toBe('t|NULL\n')
  })

  test("the databases' own settings do not matter", { timeout: LIMIT_MS }, async () => {
    const odd = `create role lesser; ${[
      'quote_all_identifiers = on',
      'role = lesser',
      'transform_null_equals = on',
      'backslash_quote = off',
      'exit_on_error = on',
      'session_replication_role = replica',
      'default_transaction_deferrable = on',
      'xmlbinary = hex',
    ]
      .map((setting) => `alter database odd set ${setting}`)
      .join(';')}`
    await make(
      'odd',
      `create table t (id serial primary key, r regclass, a text check (a <> E'\\\\'''));
      insert into t (r) values ('t'); create view v as select id, r from t; ${odd}`,
    )
    await run(target, 'postgres', `create database odd; ${odd.replace('identifiers = on', 'identifiers = off')}`)
    expect(await migrate('odd', '--switch').ended).toEqual({ code: 0, said: expect.stringContaining('switched after') })
    expect(await run(target, 'odd', 'set role none; table v')).toBe('1|t\n')
    await expect(run(source, 'odd', 'set role none; delete from t')).rejects.toThrow('has moved')
  })

  test('an event trigger that writes does not keep the source closed', {
    tags: 'slow',
    timeout: LIMIT_MS,
  }, async () => {
    await make(
      'logged',
      `create table t (a int primary key); create table commands (tag text);
      create function log() returns event_trigger language plpgsql as 'begin insert into public.commands values (tg_tag); end';
      create event trigger log on ddl_command_start execute function log()`,
    )
    expect(await migrate('logged', '--switch').ended).toMatchObject({ code: 0 })
    expect(await migrate('logged', '--undo').ended).toMatchObject({ code: 0 })
    await run(source, 'logged', 'insert into t values (1)')
  })

  test.runIf(kind === 'postgres')(
    "default privileges pass the migration's schema by",
    { timeout: LIMIT_MS },
    async () => {
      const generous = 'create role favoured; alter default privileges grant all on schemas to favoured, public'
      await make('generous', `create table t (a int primary key); ${generous}`)
      expect(await migrate('generous', '--switch').ended).toMatchObject({ code: 0 })
      const open = `select count(*) from pg_namespace where nspname = 'alopex_migration' and has_schema_privilege('favoured', oid, 'create')`
      expect((await run(source, 'generous', open)).trim()).toBe('0')
    },
  )

  test("an ordinary role's schema of the migration's name is not trusted", { timeout: LIMIT_MS }, async () => {
    const theirs = `create role guest; create schema alopex_migration authorization guest; set role guest;
      create function alopex_migration.refuse() returns trigger language plpgsql as 'begin return null; /* has moved to */ end'`
    await make('squatted', `create table t (id int primary key); ${theirs}`)
    const refusal = (side: string) => ({ code: 1, said: expect.stringContaining(`${side}'s schema alopex_migration`) })
    expect(await migrate('squatted', '--switch').ended).toEqual(refusal('source'))
    expect((await migrate('squatted', '--undo').ended).code).toBe(0)
    await run(source, 'squatted', 'alter function alopex_migration.refuse rename to kept')
    await run(source, 'squatted', 'alter schema alopex_migration rename to theirs')
    await run(target, 'postgres', 'create database squatted')
    await run(target, 'squatted', theirs)
    expect(await migrate('squatted', '--switch').ended).toEqual(refusal('target'))
  })

  test('it goes on after a kill of itself, the source or the target', { timeout: LIMIT_MS }, async () => {
    await make('kills', 'create table log (n int)')
    const add = (n: number) => run(source, 'kills', `insert into log select ${n} from generate_series(1, 100)`)
    const arrived = (sum: number) =>
      until(async () => (await run(target, 'kills', 'select sum(n) from log')) === `${sum}\n`)
    const first = migrate('kills', '--live')
    await first.isCurrent()
    await add(1)
    first.child.kill('SIGKILL')
    await add(2)
    const second = migrate('kills', '--live')
    await second.isCurrent()
    await target.kill()
    await add(3)
    await target.start()
    await arrived(600)
    await (kind === 'alopex' ? source.kill() : source.stop())
    await source.start()
    await add(4)
    await arrived(1000)
    second.child.kill('SIGINT')
    expect((await second.ended).said).toContain('The same command goes on from here')
    const { code, said } = await migrate('kills', '--switch').ended
    expect(said).not.toContain('again')
    expect(code).toBe(0)
    await arrived(1000)
  })

  test('a view that is refreshed during the switch is so at the target too', {
    tags: 'slow',
    timeout: LIMIT_MS,
  }, async () => {
    await make(
      'viewed',
      `create table t (id int primary key); create materialized view total as select count(*) from t;
      create materialized view held as select 1 from pg_advisory_xact_lock(7)`,
    )
    await migrate('viewed', '--live').isCurrent()
    const holder = await session(target, 'viewed')
    await holder.query('select pg_advisory_lock(7)')
    const { ended } = migrate('viewed', '--switch')
    await until(async () => (await holder.query('select from pg_locks where objid = 7 and not granted')).rowCount === 1)
    await run(source, 'viewed', 'insert into t values (1); refresh materialized view total')
    await holder.query('select pg_advisory_unlock(7)')
    expect(await ended).toMatchObject({ code: 0 })
    expect(await run(target, 'viewed', 'table total')).toBe('1\n')
  })

  test('rows swap their values under a deferrable constraint, in a transaction of many pieces', {
    tags: 'slow',
    timeout: LIMIT_MS,
  }, async () => {
    await make(
      'swapped',
      `create table seats (id int primary key, n int unique deferrable); insert into seats values (1, 1), (2, 2);
      create table emptied (like seats including all); insert into emptied table seats;
      create table filler (id int primary key, body text)`,
    )
    const live = migrate('swapped', '--live')
    await live.isCurrent()
    await run(
      source,
      'swapped',
      `begin; set constraints all deferred; update seats set n = 2 where id = 1; update emptied set n = 2 where id = 1;
      insert into filler select k, repeat('x', 100000) from generate_series(1, 60) k;
      update seats set n = 1 where id = 2; update emptied set n = 1 where id = 2;
      set constraints all immediate; truncate emptied; commit`,
    )
    expect(await migrate('swapped', '--switch').ended).toEqual({
      code: 0,
      said: expect.stringContaining('switched after'),
    })
    expect(await run(target, 'swapped', 'table seats order by 1; table emptied')).toBe('1|2\n2|1\n')
  })

  test('a last column that is made anew stops it', { tags: 'slow', timeout: LIMIT_MS }, async () => {
    await make('renewed', 'create table t (id int primary key, note text)')
    const live = migrate('renewed', '--live')
    await live.isCurrent()
    await run(source, 'renewed', 'alter table t drop note, add note text')
    expect(await live.ended).toMatchObject({ code: 1, said: expect.stringContaining('was made anew') })
  })

  test('DDL stops it, and a target that differs is not switched to', { tags: 'slow', timeout: LIMIT_MS }, async () => {
    await make('altered', 'create table t (id int primary key); insert into t values (1)')
    const live = migrate('altered', '--live')
    await live.isCurrent()
    await run(source, 'altered', 'alter table t add note text; insert into t values (2)')
    expect(await live.ended).toMatchObject({ code: 1, said: expect.stringContaining('definitions have changed') })
    expect(await leftAtSource('altered')).toBe('0\n')

    await migrate('altered', '--live', '--anew').isCurrent()
    await run(target, 'altered', "update t set note = 'other' where id = 2")
    const { code, said } = await migrate('altered', '--switch').ended
    expect(said).toContain(`"public"."t" differs from the source's`)
    expect(code).toBe(1)
    await run(source, 'altered', 'insert into t values (3)')
    expect(await leftAtSource('altered')).toBe('0\n')

    expect((await migrate('altered', '--anew').ended).code).toBe(0)
    expect(await run(target, 'altered', 'table t')).toBe('1|\n2|\n3|\n')
    expect(await run(target, 'altered', "select obj_description('public'::regnamespace)")).toBe(
      'standard public schema\n',
    )
  })

  test('a first copy begins again where a partitioned table has a foreign key', {
    tags: 'slow',
    timeout: LIMIT_MS,
  }, async () => {
    await make(
      'again',
      `create table a (id int primary key); create table b (id int primary key references a) partition by range (id);
       create table b1 partition of b default; insert into a values (1); insert into b values (1)`,
    )
    const live = migrate('again', '--live')
    await live.isCurrent()
    live.child.kill('SIGKILL')
    await live.ended
    await run(target, 'again', "update alopex_migration.progress set phase = 'copying'")
    expect(await migrate('again', '--switch').ended).toMatchObject({ code: 0 })
    expect(await run(target, 'again', 'table a; table b')).toBe('1\n1\n')
  })
})

test('a database that gets its first table during a switch is not said to have moved', {
  tags: 'slow',
  timeout: LIMIT_MS,
}, async () => {
  const [source, target] = [await startAlopex(), await startAlopex()]
  onTestFinished(async () => void (await Promise.all([source.dispose(), target.dispose()])))
  const at = ({ host, port }: TestServer) => ({ host, port, user: 'postgres' })
  const run = async (server: TestServer, database: string, input: string) =>
    (await psql(server, ['-qAt'], { database, input })).out
  const { signal } = new AbortController()
  const move = () =>
    migrateServer({
      goal: 'switch',
      from: at(source),
      to: at(target),
      address: 'there',
      isAnew: false,
      signal,
      say: () => {},
    })
  const holder = new pg.Client({ ...at(source), database: 'alopex' })
  await holder.connect()
  for (const text of ['create database late', 'create table t ()', 'begin; lock t']) await holder.query(text)
  const ended = move().catch((error) => error)
  await until(async () => (await run(source, 'postgres', 'select 1 from pg_locks where not granted')) !== '')
  await run(source, 'late', 'create table u as select 7')
  await holder.end()
  expect(await ended).toMatchObject({ message: expect.stringContaining('still at the source: late.') })
  await move()
  expect(await run(target, 'late', 'table u')).toBe('7\n')
})

test.each(['alopex', ...(postgresBin() === undefined ? [] : ['postgres'])])(
  'templates of %s are moved, and what stays of a server is named',
  { tags: 'slow', timeout: LIMIT_MS },
  async (kind) => {
    const starting = kind === 'alopex' ? startAlopex() : startPostgres({ args: ['-c', 'wal_level=logical'] })
    const [source, target] = await Promise.all([starting, startAlopex()])
    onTestFinished(async () => void (await Promise.all([source.dispose(), target.dispose()])))
    const at = ({ host, port }: TestServer) => ({ host, port, user: 'postgres' })
    const run = async (server: TestServer, database: string, input: string) =>
      (await psql(server, ['-qAt'], { database, input })).out
    await run(source, 'postgres', 'create database model is_template true connection limit 3; create database closed;')
    for (const name of ['model', 'closed', 'template1']) await run(source, name, 'create table t as select 7')
    await run(source, 'postgres', 'alter database closed allow_connections false')
    const said: string[] = []
    const { signal } = new AbortController()
    const plan = { from: at(source), to: at(target), address: 'there', isAnew: false, signal }
    await run(source, 'postgres', 'create table t (id int primary key)')
    const lines: string[] = []
    const live = migrateServer({ ...plan, goal: 'live', say: (line) => lines.push(line) })
    await expect.poll(() => lines.join(), { timeout: LIMIT_MS }).toContain('postgres: the target is current')
    await run(source, 'postgres', 'create database tenant template model')
    expect(await run(source, 'tenant', 'table t; table pg_publication')).toBe('7\n')
    if (kind === 'postgres') {
      await run(source, 'postgres', 'create database odd is_template true')
      await run(source, 'odd', 'create extension pageinspect; create table t ()')
      await expect(migrateServer({ ...plan, goal: 'switch', say() {} })).rejects.toThrow(
        '"odd" ALLOW_CONNECTIONS false',
      )
      await run(source, 'postgres', 'alter database odd allow_connections false')
    }
    await migrateServer({ ...plan, goal: 'switch', say: (line) => said.push(line) })
    await live
    const kept = "select datistemplate, datconnlimit from pg_database where datname = 'model'"
    expect(await run(target, 'model', `table t; ${kept}`)).toBe('7\nt|3\n')
    expect(said.filter((line) => /^(?!odd).*not carried/.test(line))).toEqual([
      'closed: not carried over: the whole database, which allows no connections',
      'template1: not carried over: all that it holds',
    ])
  },
)

test('a read replica is refused as the source of changes, before any copy', {
  tags: 'slow',
  timeout: LIMIT_MS,
}, async () => {
  const start = nodeStarter()
  const primary = await start('first', '--mode', 'primary')
  await ask(primary, 'create table t (id int primary key)')
  const replica = await start('second', '--mode', 'replica', ...following(primary))
  const reading = await start('third', '--mode', 'read-replica', ...following(primary))
  const target = await start('target')
  const at = ({ port }: TestServer, database: string) => ({ host: '127.0.0.1', port, user: 'postgres', database })
  const plan = {
    goal: 'switch',
    address: 'there',
    isAnew: false,
    signal: new AbortController().signal,
    say() {},
  } as const
  const from = (server: TestServer) =>
    migrateServer({ ...plan, from: at(server, 'postgres'), to: at(target, 'postgres') })
  await untilAnswer(reading, 'table t', [])
  await expect(from(reading)).rejects.toThrow('name its primary')
  await from(replica)
  expect(await ask(target, 'table t')).toEqual([])
})
