/** Single files of other programs: JSON in its shapes, packed files, and names that no column can have. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { gzipSync } from 'node:zlib'
import type pg from 'pg'
import { afterAll, afterEach, beforeAll, beforeEach, expect, test } from 'vitest'
import { Database } from '../../server/library/alopex.ts'
import { loadText, understand } from '../../server/transfer/delimited/load.ts'
import { exportTables } from '../../server/transfer/export.ts'
import { importTables } from '../../server/transfer/import.ts'
import { loadDump } from '../../server/transfer/mysql/load.ts'
import { QUIET } from '../../server/transfer/progress.ts'

const folder = mkdtempSync(join(tmpdir(), 'alopex-single-'))
let db: Database
let client: pg.PoolClient
beforeAll(async () => {
  db = await Database.open(':memory:')
  client = await db.pool.connect()
})
beforeEach(() => client.query('BEGIN'))
afterEach(() => client.query('ROLLBACK'))
afterAll(async () => {
  client.release()
  await db.close()
  rmSync(folder, { recursive: true })
})

function fileOf(name: string, contents: string | Buffer): string {
  writeFileSync(join(folder, name), contents)
  return join(folder, name)
}
const append = (lines: string) => importTables(client, { from: fileOf('t.jsonl', lines), append: true }, QUIET)
const rows = async () => (await client.query('TABLE t')).rows

const OBJECTS = [
  { a: '}"\\', b: { c: [1] } },
  { a: 'ü\\"'.repeat(200_000), b: null },
]
const LINES = OBJECTS.map((each) => JSON.stringify(each)).join('\n')

test.each([
  ['an array', 't.json', JSON.stringify(OBJECTS)],
  ['an indented array in UTF-16', 't.JSON', Buffer.from(`\ufeff${JSON.stringify(OBJECTS, null, 2)}`, 'utf16le')],
  ['lines', 't.json', LINES],
  ['packed lines', 't.jsonl.gz', gzipSync(LINES)],
  ['lines that a browser has unpacked', 't.json.gz', LINES],
])('JSON as %s', async (_, name, contents) => {
  await importTables(client, { from: fileOf(name, contents) }, QUIET)
  expect(await rows()).toEqual(OBJECTS)
})

test.each([
  ['before its array is closed', '[{"a": 1},'],
  ['line 2: the object is never closed', '{"a": 1}\n{"a": 2\n{"a": 3}'],
  ['line 2 has "2"', '[{"a": 1},\n2]'],
  ['ends inside a string', '{"a": "x\ny"}'],
  ['save it as UTF-8', Buffer.from('{"a": "ü"}', 'latin1')],
  ['cannot be unpacked', gzipSync(LINES).subarray(0, -4)],
])('a broken file is refused: %s', async (cause, contents) => {
  await expect(importTables(client, { from: fileOf('t.json.gz', contents) }, QUIET)).rejects.toThrow(cause)
})

test('dumps and text may be packed', async () => {
  await loadDump(client, fileOf('t.sql.gz', gzipSync('CREATE TABLE t (a int);\nINSERT INTO t VALUES (1);')), QUIET)
  await loadText(client, await understand(fileOf('t.csv.gz', gzipSync('a\n2\n')), {}, QUIET), 't', QUIET)
  expect(await rows()).toEqual([{ a: 1 }, { a: 2 }])
})

test('columns that no table can have get other names', async () => {
  const from = fileOf('t.jsonl', '{"xmin": "a", "xmin_2": "b", "": "c"}')
  expect((await importTables(client, { from }, QUIET)).warnings).toHaveLength(2)
  const parquet = join(folder, 't.parquet')
  await client.query(`COPY (SELECT 'd' AS xmin, 'e' AS xmin_2) TO '${parquet}' (FORMAT parquet)`)
  await importTables(client, { from: parquet, append: true }, QUIET)
  expect(await rows()).toEqual([
    { xmin_3: 'a', xmin_2: 'b', column_3: 'c' },
    { xmin_3: 'd', xmin_2: 'e', column_3: null },
  ])
})

test('a missing key gives the default where it cannot mean NULL', async () => {
  await client.query('CREATE TABLE t (id int GENERATED ALWAYS AS IDENTITY, a int NOT NULL DEFAULT 5, b int DEFAULT 6)')
  const { warnings } = await append('{"id": 9, "a": 1, "b": 2}\n{}')
  expect(await rows()).toEqual([
    { id: 9, a: 1, b: 2 },
    { id: 1, a: 5, b: null },
  ])
  expect(warnings).toEqual(['b is NULL, not its default, in rows that lack the key'])
  await expect(append('{"a": null}\n{}')).rejects.toMatchObject({ code: '23502' })
})

test('1.0 is an integer, and 1.5 is not rounded to one', async () => {
  await client.query('CREATE TABLE t (a int)')
  await append('{"a": 10.0}\n{"a": null}')
  expect(await rows()).toEqual([{ a: 10 }, { a: null }])
  await expect(append('{"a": 1.5}')).rejects.toMatchObject({ code: '22P02' })
})

test('arrays of JSON come back into their table', async () => {
  await client.query(`CREATE TABLE t (a jsonb[], b json[], c jsonb[]);
    INSERT INTO t VALUES ('{[1],NULL,2}', '{[]}', '{{1},{2}}'), ('{[1],[2]}', '{}', NULL), (NULL, NULL, NULL)`)
  const from = join(folder, 't.jsonl')
  await exportTables(client, { to: from }, QUIET)
  const before = await client.query('DELETE FROM t RETURNING t::text')
  const { warnings } = await importTables(client, { from, append: true }, QUIET)
  expect((await client.query('SELECT t::text FROM t')).rows).toEqual(before.rows)
  expect(warnings).toEqual([expect.stringContaining('lists of lists in c')])
})

test("a view's own xmin takes the file's", async () => {
  const from = join(folder, 't.parquet')
  await client.query(`CREATE TABLE boxes (x int); CREATE VIEW t AS SELECT x AS xmin FROM boxes;
    CREATE FUNCTION put() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN INSERT INTO boxes VALUES (NEW.xmin); RETURN NEW; END';
    CREATE TRIGGER put INSTEAD OF INSERT ON t FOR EACH ROW EXECUTE FUNCTION put();
    COPY (SELECT 2 AS xmin) TO '${from}' (FORMAT parquet)`)
  await append('{"xmin": 1}')
  await importTables(client, { from, append: true }, QUIET)
  expect(await rows()).toEqual([{ xmin: 1 }, { xmin: 2 }])
})

test('a missing key is left to a trigger that may fill it', async () => {
  await client.query(`CREATE TABLE t (a int NOT NULL DEFAULT 0);
    CREATE FUNCTION fill() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN NEW.a = coalesce(NEW.a, 7); RETURN NEW; END';
    CREATE TRIGGER fill BEFORE INSERT ON t FOR EACH ROW EXECUTE FUNCTION fill()`)
  await append('{"a": 1}\n{}')
  expect(await rows()).toEqual([{ a: 1 }, { a: 7 }])
})
