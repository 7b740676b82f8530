/** Exports and imports of a table that is named by --table. */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type pg from 'pg'
import { expect, onTestFinished, test } from 'vitest'
import { Database } from '../../server/library/alopex.ts'
import { exportTables } from '../../server/transfer/export.ts'
import { importTables } from '../../server/transfer/import.ts'
import { QUIET } from '../../server/transfer/progress.ts'

async function begin(setup: string): Promise<{ client: pg.ClientBase; folder: string }> {
  const folder = mkdtempSync(join(tmpdir(), 'alopex-named-'))
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }))
  const db = await Database.open(':memory:')
  onTestFinished(() => db.close())
  await db.execute(setup)
  const client = await db.pool.connect()
  onTestFinished(() => client.release())
  await client.query("BEGIN; SET search_path = ''")
  return { client, folder }
}
const rowsIn = async (client: pg.ClientBase, table: string): Promise<string[]> =>
  (await client.query<{ row: string }>(`SELECT t::text AS row FROM public.${table} t ORDER BY 1`)).rows.map(
    ({ row }) => row,
  )

test('rows go into the table that is named, and into no other', async () => {
  const { client, folder } = await begin('CREATE TABLE a AS SELECT 1 AS id; CREATE TABLE b AS SELECT 2 AS id')
  const [lines, parquet, all] = [join(folder, 'a.jsonl'), join(folder, 'a.parquet'), join(folder, 'all.parquet')]
  for (const to of [lines, parquet]) await exportTables(client, { to, tables: ['a'] }, QUIET)
  await exportTables(client, { to: all }, QUIET)
  for (const from of [lines, parquet, all]) await importTables(client, { from, table: 'b', append: true }, QUIET)
  await importTables(client, { from: lines, table: 'fresh' }, QUIET)
  for (const from of [parquet, all])
    await expect(importTables(client, { from, table: 'b' }, QUIET)).rejects.toThrow('say --append')
  await expect(importTables(client, { from: all, table: 'c', append: true }, QUIET)).rejects.toThrow('has no table c')
  expect(await rowsIn(client, 'a')).toEqual(['(1)'])
  expect(await rowsIn(client, 'b')).toEqual(['(1)', '(1)', '(2)', '(2)'])
  expect(await rowsIn(client, 'fresh')).toEqual(['(1)'])
  await importTables(client, { from: lines, table: '"New.one"' }, QUIET)
  for (const table of ['"public"."New.one"', 'public.New.one'])
    await importTables(client, { from: parquet, table, append: true }, QUIET)
  expect(await rowsIn(client, '"New.one"')).toHaveLength(3)
})

test('a partitioned table goes as one, with all its rows', async () => {
  const { client, folder } =
    await begin(`CREATE TABLE parts (id int PRIMARY KEY, price numeric(5,2)) PARTITION BY LIST (id);
    CREATE TABLE one PARTITION OF parts FOR VALUES IN (1); CREATE TABLE rest PARTITION OF parts DEFAULT;
    CREATE INDEX ON parts (price); INSERT INTO parts VALUES (1, 1.5), (2, NULL)`)
  const to = join(folder, 'parts.parquet')
  expect(await exportTables(client, { to, tables: ['parts'] }, QUIET)).toEqual({ tables: 1, rows: 2 })
  await client.query('DROP TABLE public.parts')
  await importTables(client, { from: to }, QUIET)
  expect(await rowsIn(client, 'parts')).toEqual(['(1,1.50)', '(2,)'])
  await expect(client.query('INSERT INTO public.parts VALUES (2)')).rejects.toMatchObject({ code: '23505' })
})

test('hstore comes back from a single file of JSON lines', async () => {
  const { client, folder } =
    await begin(`CREATE EXTENSION hstore; CREATE TABLE pairs (h hstore); CREATE TABLE again (h hstore);
    INSERT INTO pairs VALUES ('a=>1, "b c"=>NULL'), (''), (NULL)`)
  const to = join(folder, 'pairs.jsonl')
  await exportTables(client, { to, tables: ['pairs'] }, QUIET)
  expect(await importTables(client, { from: to, table: 'again', append: true }, QUIET)).toEqual({ tables: 1, rows: 3 })
  expect(await rowsIn(client, 'again')).toEqual(await rowsIn(client, 'pairs'))
})

test('a sequence whose position may not be read is named', async () => {
  const { client, folder } = await begin(`CREATE TABLE a (id serial, n serial, m serial); CREATE TABLE b (id serial);
    INSERT INTO a DEFAULT VALUES; CREATE ROLE clerk; GRANT SELECT ON a, a_n_seq TO clerk; GRANT USAGE ON a_m_seq TO clerk`)
  await client.query('SET LOCAL ROLE clerk')
  expect(await exportTables(client, { to: join(folder, 'a.parquet'), tables: ['a'] }, QUIET)).toEqual({
    tables: 1,
    rows: 1,
    unreadSequences: ['public.a_id_seq'],
  })
})

test('tables whose dotted names are spelled alike keep their own rows', async () => {
  const { client, folder } = await begin(`CREATE SCHEMA a; CREATE SCHEMA "a.b";
    CREATE TABLE "a.b".c AS SELECT 1 AS n; CREATE TABLE a."b.c" AS SELECT 2 AS n; CREATE TABLE a."b.c+" AS SELECT 3 AS n`)
  const to = join(folder, 'all.parquet')
  await exportTables(client, { to }, QUIET)
  await client.query('DROP SCHEMA a, "a.b" CASCADE')
  await importTables(client, { from: to }, QUIET)
  const { rows } = await client.query('SELECT ARRAY[x.n, y.n, z.n] AS each FROM "a.b".c x, a."b.c" y, a."b.c+" z')
  expect(rows).toEqual([{ each: [1, 2, 3] }])
})

test('a column may have the type of a view', async () => {
  const { client, folder } =
    await begin(`CREATE TABLE base (id int PRIMARY KEY, word text); INSERT INTO base VALUES (1, 'a');
    CREATE VIEW shown AS TABLE base; CREATE VIEW grouped AS SELECT word FROM base GROUP BY id;
    CREATE TABLE kept AS SELECT shown FROM shown`)
  const to = join(folder, 'all.parquet')
  await exportTables(client, { to }, QUIET)
  await client.query('DROP TABLE public.kept, public.base CASCADE')
  await importTables(client, { from: to }, QUIET)
  expect([await rowsIn(client, 'kept'), await rowsIn(client, 'grouped')]).toEqual([['("(1,a)")'], ['(a)']])
})

const NEEDY = `CREATE SCHEMA lib; CREATE SEQUENCE lib.numbers; CREATE TABLE parent (id serial);
  CREATE TYPE lib.mood AS ENUM ('ok'); CREATE DOMAIN lib.moods AS lib.mood[]; CREATE TYPE pair AS (m lib.moods);
  CREATE TYPE lib.span AS RANGE (subtype = float8); CREATE COLLATION lib.bytes (locale = 'C');
  CREATE TEXT SEARCH DICTIONARY lib.plain (template = simple); CREATE TEXT SEARCH CONFIGURATION lib.words (parser = default);
  ALTER TEXT SEARCH CONFIGURATION lib.words ADD MAPPING FOR asciiword WITH lib.plain;
  CREATE FUNCTION lib.two() RETURNS int IMMUTABLE RETURN 2; CREATE FUNCTION unused() RETURNS int RETURN 0;
  CREATE FUNCTION twice(int) RETURNS int IMMUTABLE LANGUAGE sql AS 'SELECT $1 * lib.two()';
  CREATE FUNCTION fits(int) RETURNS boolean IMMUTABLE RETURN $1 > 0;
  CREATE TABLE needy (n int DEFAULT nextval('lib.numbers') CHECK (fits(n)), d int GENERATED ALWAYS AS (twice(n)) STORED,
    p pair, s lib.span, w text COLLATE lib.bytes) INHERITS (parent);
  CREATE INDEX ON needy USING gin (to_tsvector('lib.words', w)); INSERT INTO needy DEFAULT VALUES`

test.each([true, false])('a table brings what it uses (named: %s)', { timeout: 60_000 }, async (isNamed) => {
  const { client, folder } = await begin(NEEDY)
  const to = join(folder, 'out.parquet')
  expect(await exportTables(client, { to, ...(isNamed && { tables: ['"needy"'] }) }, QUIET)).not.toHaveProperty(
    'required',
  )
  const { client: target } = await begin('SELECT')
  await importTables(target, { from: isNamed ? to : join(to, 'needy.parquet') }, QUIET)
  await target.query('INSERT INTO public.needy DEFAULT VALUES')
  expect(await rowsIn(target, 'needy')).toEqual(['(1,1,2,,,)', '(2,2,4,,,)'])
  expect((await target.query("SELECT FROM pg_proc WHERE proname = 'unused'")).rowCount).toBe(0)
})

test("the target's own sequences and functions stay as they are", { timeout: 60_000 }, async () => {
  const { client, folder } = await begin(NEEDY)
  const to = join(folder, 'out.parquet')
  await exportTables(client, { to, tables: ['needy'] }, QUIET)
  const { client: target } = await begin(`CREATE SCHEMA lib; CREATE SEQUENCE lib.numbers START 50;
    CREATE FUNCTION twice(int) RETURNS int IMMUTABLE RETURN -$1`)
  await target.query('SET quote_all_identifiers = on')
  await importTables(target, { from: to }, QUIET)
  await target.query('INSERT INTO public.needy DEFAULT VALUES')
  expect(await rowsIn(target, 'needy')).toEqual(['(1,1,-1,,,)', '(2,50,-50,,,)'])
})

test('what cannot come along is named', async () => {
  const { client, folder } = await begin('CREATE TABLE a (id serial PRIMARY KEY); CREATE TABLE b (old a[])')
  const to = join(folder, 'out.parquet')
  expect((await exportTables(client, { to, tables: ['b'] }, QUIET)).required).toEqual(['table public.a'])
  expect((await exportTables(client, { to, tables: ['a', 'b'] }, QUIET)).required).toBeUndefined()
})

test('a table does not bring the types of clauses that it goes without', async () => {
  const { client, folder } = await begin(`CREATE TYPE pair AS (a int); CREATE TYPE mood AS ENUM ('ok');
    CREATE FUNCTION slot(int, mood) RETURNS int IMMUTABLE RETURN 1; CREATE TABLE typed OF pair;
    CREATE TABLE parted (a int) PARTITION BY LIST (slot(a, 'ok')); CREATE TABLE plain (p pair, m mood)`)
  const { client: target } = await begin('SELECT')
  for (const name of ['typed', 'parted', 'plain']) {
    const to = join(folder, `${name}.parquet`)
    await exportTables(client, { to, tables: [name] }, QUIET)
    expect((await importTables(target, { from: to }, QUIET)).tables).toBe(1)
  }
})

test('a sequence in a schema that the role may not use does not stop an export', async () => {
  const { client, folder } = await begin(`CREATE ROLE reader; CREATE SCHEMA lib; CREATE SEQUENCE lib.numbers;
    CREATE TABLE t (n int DEFAULT nextval('lib.numbers')); GRANT SELECT ON t, lib.numbers TO reader`)
  await client.query('SET LOCAL ROLE reader')
  const { unreadSequences } = await exportTables(client, { to: join(folder, 't.parquet'), tables: ['t'] }, QUIET)
  expect(unreadSequences).toEqual(['lib.numbers'])
})
