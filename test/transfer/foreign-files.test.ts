/** Files and folders that others made: they get no more than an import or export is for. */
import { existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type pg from 'pg'
import { expect, onTestFinished, test } from 'vitest'
import { Database } from '../../server/library/alopex.ts'
import { exportTables } from '../../server/transfer/export.ts'
import { importTables } from '../../server/transfer/import.ts'
import { withClient } from '../../server/transfer/place.ts'

const QUIET = { begin() {}, add() {}, end() {} }

function temporaryFolder(): string {
  const folder = mkdtempSync(join(tmpdir(), 'alopex-foreign-'))
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }))
  return folder
}
async function clientOf(setup: string): Promise<{ client: pg.ClientBase; db: Database }> {
  const db = await Database.open(':memory:')
  onTestFinished(() => db.close())
  await db.execute(setup)
  const client = await db.pool.connect()
  onTestFinished(() => client.release())
  await client.query('BEGIN')
  return { client, db }
}

test.each([
  'CREATE ROLE intruder SUPERUSER',
  'CREATE TABLE a (); CREATE ROLE intruder',
  'CREATE SCHEMA s CREATE TABLE t () GRANT ALL ON t TO public',
  'ALTER TABLE kept ADD CONSTRAINT c CHECK (true), DISABLE ROW LEVEL SECURITY',
  'CREATE TABLE a AS SELECT 1',
  "SELECT setval('s', 1), pg_reload_conf()",
  'DROP TABLE kept',
  'nonsense',
])('a Parquet file that says %s is refused', async (statement) => {
  const { client } = await clientOf('CREATE TABLE kept (a int)')
  const file = join(temporaryFolder(), 'theirs.parquet')
  const metadata = JSON.stringify({ tables: [], before: [], after: [statement] }).replaceAll("'", "''")
  await client.query(`COPY kept TO '${file}' (FORMAT parquet, METADATA '${metadata}')`)
  await expect(importTables(client, { from: file }, QUIET)).rejects.toThrow(
    `${file} has a statement that no export writes: ${statement}`,
  )
})

test('everything that an export writes is taken', async () => {
  const setup = `CREATE SCHEMA s; CREATE TYPE s.pair AS (a int, b text); CREATE DOMAIN s.few AS int CHECK (value < 9);
    CREATE SEQUENCE s."it's\\"; SELECT nextval('s."it''s\\"'); CREATE TABLE parts (a int, b serial) PARTITION BY LIST (a);
    CREATE TABLE part PARTITION OF parts FOR VALUES IN (1); CREATE TABLE up (a s.few, b s.pair); CREATE TABLE down () INHERITS (up);
    CREATE FUNCTION same() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN new; END';
    CREATE TRIGGER t BEFORE INSERT ON up FOR EACH ROW EXECUTE FUNCTION same(); CREATE MATERIALIZED VIEW seen AS SELECT 1 AS one;
    CREATE UNIQUE INDEX ON seen (one)`
  const to = join(temporaryFolder(), 'all.csv')
  const { client } = await clientOf(setup)
  await client.query("SET LOCAL search_path = ''")
  await exportTables(client, { to }, QUIET)
  const { client: other } = await clientOf('SELECT 1')
  await other.query("SET LOCAL search_path = ''")
  expect(await importTables(other, { from: to }, QUIET)).toEqual({ tables: 3, rows: 0 })
})

test('a file that was cut short is named', async () => {
  const { client } = await clientOf('CREATE TABLE a AS SELECT generate_series(1, 3) AS x; CREATE TABLE b (x text)')
  const to = join(temporaryFolder(), 'out.csv')
  await exportTables(client, { to }, QUIET)
  writeFileSync(join(to, 'a.csv'), 'x\n1\n')
  const { warnings } = await importTables(client, { from: to, append: true }, QUIET)
  expect(warnings).toEqual([`${join(to, 'a.csv')} has changed: rows exported 3, imported 1`])
})

test('a folder names files of its own', async () => {
  const { client } = await clientOf('CREATE TABLE a (x text); CREATE TABLE b (x text)')
  const folder = temporaryFolder()
  const to = join(folder, 'out.csv')
  await exportTables(client, { to }, QUIET)
  writeFileSync(join(folder, 'secret.csv'), 'x\nsecret\n')
  const path = join(to, 'schema.json')
  writeFileSync(path, readFileSync(path, 'utf8').replace('"a.csv"', '"../secret.csv"'))
  await expect(importTables(client, { from: to, append: true }, QUIET)).rejects.toThrow(
    `${path} names no file of this folder for the table public.a`,
  )
})

test("an export leaves alone what is beside it, and nothing of its own when it can't be", async () => {
  const { client } = await clientOf('CREATE TABLE a (x int)')
  const folder = temporaryFolder()
  mkdirSync(join(folder, 'a.csv.partial'))
  writeFileSync(join(folder, 'a.csv.partial', 'mine'), '')
  await exportTables(client, { to: join(folder, 'a.csv') }, QUIET)
  expect(existsSync(join(folder, 'a.csv.partial', 'mine'))).toBe(true)
  await expect(exportTables(client, { to: join(folder, 'a.csv.partial') }, QUIET)).rejects.toThrow('other files in it')
  expect(readdirSync(folder).sort()).toEqual(['a.csv', 'a.csv.partial'])
})

test('an export is refused where policies would leave rows out', async () => {
  const folder = temporaryFolder()
  const db = await Database.open(join(folder, 'data'))
  await db.execute(`CREATE TABLE a (x int); INSERT INTO a VALUES (1), (2); CREATE ROLE clerk; GRANT SELECT ON a TO clerk;
    ALTER TABLE a ENABLE ROW LEVEL SECURITY; CREATE POLICY p ON a USING (x = 1)`)
  await db.close()
  const exported = withClient({ folder: join(folder, 'data'), database: 'alopex' }, async (client) => {
    await client.query('SET LOCAL ROLE clerk')
    return await exportTables(client, { to: join(folder, 'a.csv') }, QUIET)
  })
  await expect(exported).rejects.toThrow('query would be affected by row-level security policy for table "a"')
})

test("an export leaves somebody else's schema.json alone", async () => {
  const { client } = await clientOf('CREATE TABLE t (a int)')
  const to = temporaryFolder()
  writeFileSync(join(to, 'schema.json'), '{"type": "object"}')
  await expect(exportTables(client, { to }, QUIET)).rejects.toThrow('other files in it: schema.json')
})

test('an export that breaks off in a large table leaves its connection usable', async () => {
  const { client } = await clientOf("CREATE TABLE t AS SELECT repeat('x', 10000) FROM generate_series(1, 800)")
  const add = (): never => {
    throw new Error('no space left')
  }
  const to = join(temporaryFolder(), 't.csv')
  await expect(exportTables(client, { to }, { ...QUIET, add })).rejects.toThrow('no space left')
  await client.query('ROLLBACK')
})

test('a folder is appended parents first, and each table once', async () => {
  const { client } = await clientOf(`CREATE TABLE child (id int PRIMARY KEY REFERENCES child, parent int);
    CREATE TABLE parent (id int PRIMARY KEY); ALTER TABLE child ADD FOREIGN KEY (parent) REFERENCES parent;
    INSERT INTO parent VALUES (1), (2); INSERT INTO child VALUES (1, 1)`)
  const to = join(temporaryFolder(), 'all.csv')
  await exportTables(client, { to, tables: ['child', 'parent', 'public.child'] }, QUIET)
  await client.query('TRUNCATE parent, child')
  expect(await importTables(client, { from: to, append: true }, QUIET)).toEqual({ tables: 2, rows: 3 })
})
