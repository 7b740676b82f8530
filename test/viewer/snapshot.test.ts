/** What a snapshot file holds, and what must not be in it. Read in Node, where the same code runs as in a browser. */
import { cpSync, mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { crc32, inflateRawSync } from 'node:zlib'
import { expect, onTestFinished, test } from 'vitest'
import { createSnapshot } from '../../cluster-cli/snapshot/snapshot.ts'
import { Config, Database } from '../../server/library/alopex.ts'
import { writeSnapshot } from '../../server/snapshot/snapshot.ts'
import { SUBSCRIPTION_DEFINITIONS, SUBSCRIPTIONS } from '../../sql/catalog/descriptors/subscription-schema.ts'
import { openSnapshotEngine } from '../../storage/engine/snapshot.ts'
import { key } from '../../storage/keys/brand.ts'
import { SnapshotReader } from '../../viewer/reader.ts'
import { ask } from '../support/cluster.ts'
import { startAlopex } from '../support/server.ts'

const codec = { crc32, inflate: inflateRawSync }

/** All keys and values. */
async function storedIn(source: Parameters<typeof openSnapshotEngine>[0]): Promise<string[]> {
  const engine = await openSnapshotEngine(source, codec)
  const stored: string[] = []
  for (;;) {
    try {
      stored.length = 0
      for (const [each, value] of engine.scanRaw('data', key('\0'), key('\xff')))
        stored.push(each, value.toString('latin1'))
    } catch (error) {
      if (!engine.isMissing) throw error
    }
    if (!engine.isMissing) break
    await engine.load()
  }
  return stored
}

test('only the chosen tables, and nothing of what was deleted, prepared or secret', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'alopex-snapshot-'))
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }))
  const data = join(folder, 'data')
  const db = await Database.open(Config.default().path(data).set('max_prepared_transactions', 5))
  await db.execute(`
    create role clerk password 'xyzzy-password';
    alter role alopex set alopex_token.t1f3a9c07 = '{"sha256": "xyzzy-token"}';
    create table kept (id int primary key, name text);
    insert into kept values (1, 'xyzzy-deleted'), (2, 'shown');
    analyze kept;
    delete from kept where id = 1;
    update kept set name = 'shown at last' where id = 2;
    alter table kept add column secret text;
    update kept set secret = 'xyzzy-column';
    alter table kept drop column secret;
    create table kept_emptied as select 'xyzzy-emptied' as text from generate_series(1, 3);
    analyze kept_emptied;
    delete from kept_emptied;
    create table kept_audited (id int generated always as identity, name text, secret text);
    insert into kept_audited (name, secret) values ('ann', 'xyzzy-audited');
    create table kept_audit (old kept_audited);
    alter table kept_audited drop column secret;
    create table parted (id int) partition by range (id);
    create table part partition of parted for values from (0) to (10);
    insert into parted values (7);
    create view seen as select name from kept;
    create table left_out as select 'xyzzy-table' as text;
    create foreign data wrapper w;
    create server s foreign data wrapper w options (host 'xyzzy-host');
    create user mapping for public server s options (password 'xyzzy-mapping');
    select lo_from_bytea(0, 'xyzzy-object')`)
  await db.execute('create database other')
  const client = await db.pool.connect()
  await client.query("begin; insert into left_out values ('xyzzy-prepared'); prepare transaction 'p'")
  client.release()
  await db.execute('alter database alopex set default_transaction_read_only = on')
  await db.close()
  const file = join(folder, 'snapshot')
  expect(await writeSnapshot(data, file, { database: 'alopex', tables: ['kept*', 'parted'] })).toMatchObject({
    tables: 6,
  })

  const bytes = readFileSync(file)
  const source = { size: bytes.length, read: async (from: number, to: number) => bytes.subarray(from, to) }
  const reader = await SnapshotReader.open(source, codec)
  const rows = async (sql: string): Promise<unknown> => (await reader.query(sql)).rows
  expect(await rows('select * from kept')).toEqual([['2', 'shown at last']])
  expect(await rows('select * from kept_audited')).toEqual([['1', 'ann']])
  expect(await rows('select * from parted')).toEqual([['7']])
  expect(await rows('select * from seen')).toEqual([['shown at last']])
  expect(await rows("select datname from pg_database where not datistemplate and datname <> 'postgres'")).toEqual([
    ['alopex'],
  ])
  await reader.close()

  const stored = await storedIn(source)
  expect(stored.join('\n')).toContain('shown at last')
  expect(stored.filter((text) => /xyzzy|SCRAM-SHA/.test(text))).toEqual([])
}, 60_000)

test.each([
  ['create materialized view chosen as table base', 'chosen.n'],
  ['create type spot as (x int); create materialized view chosen as select n, null::spot as at from base', 'chosen.n'],
  ['create table chosen as select 1 as id, base as old from base', 'chosen.old'],
  ['create type pair as (a int, b base); create table chosen (pairs pair[])', 'pair.b'],
])('what is chosen does not vanish with a table that is not: %s', { timeout: 60_000 }, async (definition, lost) => {
  const folder = mkdtempSync(join(tmpdir(), 'alopex-snapshot-'))
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }))
  const data = join(folder, 'data')
  const db = await Database.open(Config.default().path(data))
  await db.execute(`create table base as select 1 as n; ${definition}`)
  await db.close()
  const writing = writeSnapshot(data, join(folder, 'snapshot'), { database: 'alopex', tables: ['chosen'] })
  await expect(writing).rejects.toThrow(`${lost} depends on a table that was not chosen`)
})

test("a subscription's password stays behind", async () => {
  const folder = mkdtempSync(join(tmpdir(), 'alopex-snapshot-'))
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }))
  const [data, file] = [join(folder, 'data'), join(folder, 'snapshot')]
  const db = await Database.open(Config.default().path(data))
  await db.execute(`${SUBSCRIPTION_DEFINITIONS}; insert into ${SUBSCRIPTIONS} (name, connection, publications, tables, enabled)
    values ('feed', 'password=xyzzy', '{}', '[]', false)`)
  await db.close()
  await writeSnapshot(data, file, { database: 'alopex', tables: [] })
  const bytes = readFileSync(file)
  const source = { size: bytes.length, read: async (from: number, to: number) => bytes.subarray(from, to) }
  const reader = await SnapshotReader.open(source, codec)
  expect((await reader.query(`select name, connection from ${SUBSCRIPTIONS}`)).rows).toEqual([['feed', '']])
  await reader.close()
}, 60_000)

test('rows are counted and near vectors found by small parts of the file', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'alopex-snapshot-'))
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }))
  const data = join(folder, 'data')
  const db = await Database.open(Config.default().path(data))
  // 100 heaps of 80 vectors.
  await db.execute(`
    select setseed(0.5);
    create table docs (id int primary key, heap int, v vector(32), note text);
    insert into docs select g, g % 100, (select array_agg(sin(g % 100 * 7 + i * (g % 100)) + random() / 3 + g * 0 order by i) from generate_series(1, 32) i)::vector,
      repeat(md5(g::text), 8) from generate_series(1, 8000) g;
    create index on docs using hnsw (v vector_cosine_ops);
    create index on docs (heap)`)
  await db.close()
  const file = join(folder, 'snapshot')
  await writeSnapshot(data, file, { database: 'alopex', tables: [] })
  const bytes = readFileSync(file)
  const source = { size: bytes.length, read: async (from: number, to: number) => bytes.subarray(from, to) }
  const reader = await SnapshotReader.open(source, codec)
  const column = async (sql: string, values?: unknown[], isExact = false): Promise<(string | null)[]> =>
    (await reader.query(sql, values, isExact)).rows.map(([value]) => value!)
  const loadedBy = async (run: () => Promise<unknown>): Promise<number> => {
    const before = reader.loadedBytes
    await run()
    return reader.loadedBytes - before
  }
  await column('select id from docs where id = 1')

  const counting = loadedBy(async () => expect(await column('select count(*) from docs')).toEqual(['8000']))
  expect(await counting).toBeLessThan(100_000)
  expect(await column('select count(*) from docs where id between 300 and 7299')).toEqual(['7000'])

  const queries = await column('select v from docs where id % 400 = 7 order by id')
  const nearest = 'select id from docs order by v <=> $1 limit 10'
  const found: (string | null)[][] = []
  const searching = loadedBy(async () => {
    for (const query of queries.slice(0, 4)) found.push(await column(nearest, [query]))
  })
  expect(await searching).toBeLessThan(bytes.length / 10)
  for (const query of queries.slice(4)) found.push(await column(nearest, [query]))
  let hits = 0
  for (const [i, query] of queries.entries()) {
    const exact = await column(nearest, [query], true)
    hits += exact.filter((id) => found[i]!.includes(id)).length
  }
  expect(hits / (10 * queries.length)).toBeGreaterThan(0.9)
  // With a filter, by another index too.
  const filtered = 'select id from docs where heap = 8 and id > 500 order by v <=> $1 limit 5'
  expect(await column(filtered, [queries[0]])).toEqual(await column(filtered, [queries[0]], true))
  expect(await column('show alopex.min_recall')).toEqual(['0.95'])
  await reader.close()
}, 120_000)

test('sync, an extension, an unfinished index and locked roles are in the way of nothing', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'alopex-snapshot-'))
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }))
  const [data, file] = [join(folder, 'data'), join(folder, 'snapshot')]
  const db = await Database.open(Config.default().path(data))
  await db.execute(`create table t (id int primary key, n int, gone int) with (alopex.sync = on);
    insert into t values (1, 0), (2, 0); alter table t drop gone; alter role postgres nologin;
    create role admin superuser login; alter role alopex nologin; create role owner; alter database alopex set role owner;
    grant select on t to owner;
    create extension hstore; create table u (); alter extension hstore add table u`)
  await expect(db.execute('create unique index concurrently on t (n)')).rejects.toMatchObject({ code: '23505' })
  await db.close()
  await writeSnapshot(data, file, { database: 'alopex', tables: ['t'] })
  const bytes = readFileSync(file)
  const reader = await SnapshotReader.open(
    { size: bytes.length, read: async (from, to) => bytes.subarray(from, to) },
    codec,
  )
  expect((await reader.query("select count(*), to_regclass('u') from t")).rows).toEqual([['2', null]])
  await reader.close()
})

test('a partition is chosen alone though foreign keys refer to its rows', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'alopex-snapshot-'))
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }))
  const data = join(folder, 'data')
  const db = await Database.open(data)
  await db.execute(`create table orders (id int primary key, follows int references orders) partition by list (id);
    create table chosen partition of orders for values in (1); create table rest partition of orders default;
    create table items (id int references orders); insert into orders values (1, null), (2, 1); insert into items values (1)`)
  await db.close()
  const written = await writeSnapshot(data, join(folder, 'snapshot'), { database: 'alopex', tables: ['chosen'] })
  expect(written).toMatchObject({ tables: 1 })
}, 60_000)

test('tables may be named in double quotes, where a star is a star', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'alopex-snapshot-'))
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }))
  const data = join(folder, 'data')
  const db = await Database.open(data)
  await db.execute(`create schema "My S"; create table "My S"."a.""b" (); create table "My S".c1 ();
    create table "d*" (); create table d1 (); create table c2 ()`)
  await db.close()
  const tables = ['"My S"."a.""b"', '"My S".c*', '"d*"']
  expect(await writeSnapshot(data, join(folder, 'snapshot'), { database: 'alopex', tables })).toMatchObject({
    tables: 3,
  })
}, 60_000)

test.each([
  ['shop', 'SELECT'],
  ['model', 'DROP DATABASE postgres'],
])('templates stay behind as other databases do: %s, after %s', { timeout: 60_000 }, async (database, last) => {
  const folder = mkdtempSync(join(tmpdir(), 'alopex-snapshot-'))
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }))
  const [data, file] = [join(folder, 'data'), join(folder, 'snapshot')]
  const db = await Database.open(Config.default().path(data).database('template1'))
  await db.execute('create database model template template0 is_template true')
  await db.execute('create database shop template template0')
  await db.execute("create table secrets as select 'xyzzy' as text")
  await db.execute(last)
  await db.close()
  await writeSnapshot(data, file, { database, tables: [] })
  const bytes = readFileSync(file)
  const source = { size: bytes.length, read: async (from: number, to: number) => bytes.subarray(from, to) }
  const reader = await SnapshotReader.open(source, codec)
  expect.soft((await reader.query('select current_database()')).rows).toEqual([[database]])
  await reader.close()
  expect((await storedIn(source)).filter((text) => text.includes('xyzzy'))).toEqual([])
})

test("open sessions' temporary tables, sagas' tokens and sync's old values stay behind", async () => {
  const folder = mkdtempSync(join(tmpdir(), 'alopex-snapshot-'))
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }))
  const [from, out] = [join(folder, 'data'), join(folder, 'snapshot')]
  const open = (name: string) => Database.open(Config.default().path(from).database(name))
  const [db, other] = [await open('alopex'), await open('postgres')]
  await db.execute(`select alopex_enable('sagas');
    insert into alopex.sagas (id, steps_hash, state, completed_at_ms) values ('a', '', 'failed', 1);
    insert into alopex.saga_steps (saga_id, step_id, target_agent_url, token, flags) values ('a', 0, '', 'xyzzy-token', 0);
    create table t (id int primary key, name text, gone text) with (alopex.sync = on);
    insert into t values (1, 'shown', 'xyzzy-column');
    insert into alopex_sync.rows values ('t', '["2"]', 1, 1, null, 'xyzzy-history', 'xyzzy-shown')`)
  await db.execute('alter table t drop gone; create role app; alter table alopex_sync.rows owner to app')
  const sessions = [await db.pool.connect(), await other.pool.connect()]
  for (const session of sessions) await session.query("create temp table mine as select 'xyzzy-temporary'")
  await createSnapshot({ from, out, database: 'alopex', tables: [] })
  for (const session of sessions) session.release()
  await other.close()
  await db.close()
  const bytes = readFileSync(out)
  const stored = await storedIn({ size: bytes.length, read: async (start, end) => bytes.subarray(start, end) })
  expect(stored.join().match(/xyzzy-[a-z]+/g)).toBeNull()
}, 60_000)

/** Makes a snapshot of all of `alopex`, after scripts that each run in a database. Gives the marked words in it, and a query's rows. */
async function snapshotAfter(scripts: Record<string, string>, query: string) {
  const folder = mkdtempSync(join(tmpdir(), 'alopex-snapshot-'))
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }))
  const [data, file] = [join(folder, 'data'), join(folder, 'snapshot')]
  for (const [database, script] of Object.entries(scripts)) {
    const db = await Database.open(Config.default().path(data).database(database))
    await db.execute(script)
    await db.close()
  }
  await writeSnapshot(data, file, { database: 'alopex', tables: [] })
  const bytes = readFileSync(file)
  const source = { size: bytes.length, read: async (from: number, to: number) => bytes.subarray(from, to) }
  const reader = await SnapshotReader.open(source, codec)
  const { rows } = await reader.query(query)
  await reader.close()
  return { rows, marked: (await storedIn(source)).join().match(/xyzzy-[a-z]+/g) }
}

test('what was dropped stays behind in typed tables and in values of row types too', async () => {
  const alopex = `create type pair as (n int, gone text); create domain wrapped as pair; create type span as range (subtype = pair);
    create table typed of pair; insert into typed values (1, 'xyzzy-typed');
    create table deep (list wrapped[], spans span_multirange);
    insert into deep values (array[(2, 'xyzzy-list')::pair::wrapped], span_multirange(span((3, 'xyzzy-range'), null)));
    create table t (n int, gone text); create table audit (old t); insert into audit values ((4, 'xyzzy-audit'));
    create materialized view kept as select old as viewed from audit; create unique index on kept (viewed);
    create materialized view unfilled as table audit with no data;
    create table parted (key int primary key, part pair) partition by list (key); create table piece partition of parted default;
    insert into parted values (5, (5, 'xyzzy-part'));
    alter type pair drop attribute gone cascade; alter table t drop gone`
  const query =
    "select *, (select reloftype::regtype from pg_class where relname = 'typed') from typed, deep, audit, kept, parted"
  expect(await snapshotAfter({ alopex }, query)).toEqual({
    rows: [['1', '{(2)}', '{["(3)",)}', '(4)', '(4)', '5', '(5)', 'pair']],
    marked: null,
  })
}, 60_000)

test('rows that break a check by now are written anew too, and the checks stay as they are', async () => {
  const alopex = `create table t (n int, gone text); create table heir () inherits (t); create table audit (old t, n int);
    insert into t values (1, 'xyzzy-own'); insert into heir values (2, 'xyzzy-heir'); insert into audit select t, 0 from only t;
    create table open (); insert into open default values;
    create function is_open() returns boolean language sql as 'select exists (table public.open)';
    alter table t add check (n > 5) not valid, add constraint opened check (is_open());
    alter table audit add check (n > 5) not valid; delete from open; alter table t drop gone`
  const query = `select array(select t from t order by n), old,
    array(select convalidated from pg_constraint where conrelid = 't'::regclass order by conname) from audit`
  expect(await snapshotAfter({ alopex }, query)).toEqual({ rows: [['{(1),(2)}', '(1)', '{t,f}']], marked: null })
}, 60_000)

test("no trigger, rule or function of the database's own has a hand in the snapshot", async () => {
  const alopex = `create table t (n int, gone int); create table audit (old t); create table log (who text);
    insert into t values (1); alter table t drop gone;
    create function counted() returns trigger language plpgsql as $$begin new.n = new.n + 1; return new; end$$;
    create trigger counted before update on t for each row execute function counted();
    create rule logged as on update to t do also insert into log values ('rule');
    alter table t enable always trigger counted, enable replica rule logged;
    create foreign data wrapper w; create server s foreign data wrapper w; create user mapping for public server s;
    create function format(text, name, name) returns text language sql
      as $$insert into public.log values (current_user) returning 'select'$$;
    create function told() returns event_trigger language plpgsql as $$begin insert into public.log values (tg_tag); end$$;
    create event trigger told on ddl_command_end execute function told(); alter event trigger told enable always`
  const { rows } = await snapshotAfter({ alopex }, 'select n, array(table log) from t')
  expect(rows).toEqual([['1', '{}']])
}, 60_000)

test("roles' settings, wrappers' options and the database for maintenance stay behind", async () => {
  const alopex = `create role app login; alter role app set app.key = 'xyzzy-role';
    alter role app in database alopex set app.key = 'xyzzy-here'; alter role postgres in database postgres set app.key = 'xyzzy-there';
    alter role postgres set timezone = 'Asia/Tokyo'; alter database alopex set app.name = 'shop';
    create foreign data wrapper w options (password 'xyzzy-wrapper')`
  const postgres = `alter database postgres set app.key = 'xyzzy-database'; create publication "xyzzy-publication";
    create foreign data wrapper w options (password 'xyzzy-other')`
  expect(
    await snapshotAfter({ alopex, postgres }, "select current_setting('timezone'), current_setting('app.name')"),
  ).toEqual({ rows: [['Asia/Tokyo', 'shop']], marked: null })
}, 60_000)

test.each(['server', 'folder'])(
  "the server's settings that answers depend on come along, from a %s",
  async (kind) => {
    const server = await startAlopex({ args: ['-c', 'search_path="My app", public', '-c', 'app.key=xyzzy'] })
    onTestFinished(() => server.dispose())
    for (const text of [
      "alter system set timezone = 'America/New_York'",
      "alter system set default_text_search_config = 'german'",
      "alter system set datestyle = 'ISO, DMY'",
      "alter database postgres set intervalstyle = 'iso_8601'",
      'create database shop',
      "alter database shop set datestyle = 'German'",
    ])
      await ask(server, text)
    await server.stop()
    await server.start()
    const out = join(server.folder, 'shop.alopex')
    const from = kind === 'folder' ? server.folder : { host: server.host, port: server.port, user: 'postgres' }
    await createSnapshot({ out, from, database: 'shop', tables: [] })
    const bytes = readFileSync(out)
    const reader = await SnapshotReader.open(
      { size: bytes.length, read: async (from, to) => bytes.subarray(from, to) },
      codec,
    )
    onTestFinished(() => reader.close())
    const text = `select timestamptz '2026-02-01 03:00Z', to_tsquery('Häuser'), interval '1 day', current_setting('search_path'), current_setting('app.key', true)`
    expect((await reader.query(text)).rows).toEqual([
      ['31.01.2026 22:00:00 EST', "'haus'", '1 day', '"My app", public', null],
    ])
  },
  120_000,
)

test('a trigger of a temporary table that was open at the copy is in the way of nothing', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'alopex-snapshot-'))
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }))
  const [data, copy] = [join(folder, 'data'), join(folder, 'copy')]
  const db = await Database.open(Config.default().path(data))
  const clients = [await db.pool.connect(), await db.pool.connect()]
  for (const client of clients)
    await client.query(`create temporary table t (n int);
      create trigger g before update on t for each row execute function suppress_redundant_updates_trigger();
      create rule r as on delete to t do instead nothing; alter table t enable always trigger g, enable always rule r`)
  await db.execute('checkpoint')
  cpSync(data, copy, { recursive: true })
  for (const client of clients) client.release()
  await db.close()
  const written = await writeSnapshot(copy, join(folder, 'snapshot'), { database: 'alopex', tables: [] })
  expect(written).toMatchObject({ tables: 0 })
}, 60_000)
