/** Tables out of a store into files and back into another one, with all that belongs to them. */
import { execFile } from 'node:child_process'
import { mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { expect, onTestFinished, test } from 'vitest'
import { Config, Database } from '../../server/library/alopex.ts'
import { jsonKeysOf } from '../../server/transfer/json-keys.ts'

const ROOT = join(import.meta.dirname, '../..')
const run = promisify(execFile)
const cli = async (cwd: string, ...args: string[]): Promise<string> =>
  (await run(process.execPath, [join(ROOT, 'cluster-cli/bin/alopex-cli.js'), ...args], { cwd })).stdout
const server = async (cwd: string, ...args: string[]): Promise<string> =>
  (await run(process.execPath, [join(ROOT, 'server/bin/alopex-server.js'), ...args], { cwd })).stdout

/** The commands' scripts are joined when they are first run, and each is a process. */
const PATIENT = { timeout: 600_000 }

function temporaryFolder(): string {
  const folder = mkdtempSync(join(tmpdir(), 'alopex-transfer-'))
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }))
  return folder
}

const SHOP = `
  CREATE SCHEMA shop;
  CREATE TYPE shop.state AS ENUM ('new', 'sent');
  CREATE TABLE customers (id serial PRIMARY KEY, name text NOT NULL UNIQUE, taste vector(3));
  CREATE TABLE shop.orders (
    id bigint GENERATED ALWAYS AS IDENTITY, customer int REFERENCES customers ON DELETE CASCADE, state shop.state DEFAULT 'new',
    price numeric(10,2) CHECK (price >= 0), taxed numeric GENERATED ALWAYS AS (price * 1.2) STORED, PRIMARY KEY (id));
  CREATE INDEX by_state ON shop.orders (state) WHERE price > 5;
  COMMENT ON TABLE shop.orders IS 'what''s bought';
  CREATE VIEW late AS SELECT name, price FROM shop.orders JOIN customers ON customer = customers.id;
  INSERT INTO customers (name, taste) VALUES ('Ann', '[1,2,3]'), ('Bo', NULL);
  INSERT INTO shop.orders (customer, price) VALUES (1, 9.99), (2, 0), (1, NULL)`

const QUESTIONS = [
  'SELECT * FROM customers ORDER BY id',
  'SELECT * FROM shop.orders ORDER BY id',
  'SELECT * FROM late ORDER BY name, price',
  "SELECT obj_description('shop.orders'::regclass)",
  'SELECT conname, pg_get_constraintdef(oid) FROM pg_constraint WHERE conrelid >= 16384 ORDER BY conname',
  'SELECT pg_get_indexdef(indexrelid) FROM pg_index WHERE indrelid >= 16384 ORDER BY 1',
  "INSERT INTO shop.orders (customer) VALUES (1) RETURNING id, state, nextval('customers_id_seq')",
]
async function answers(folder: string): Promise<unknown[]> {
  const db = await Database.open(folder)
  try {
    const found: unknown[] = []
    for (const question of QUESTIONS) found.push(await db.query(question))
    return found
  } finally {
    await db.close()
  }
}
async function make(folder: string, text: string): Promise<void> {
  const db = await Database.open(folder)
  await db.execute(text)
  await db.close()
}

test.each(['parquet', 'csv', 'jsonl'])('a database goes through a folder of %s files', PATIENT, async (format) => {
  const folder = temporaryFolder()
  await make(join(folder, 'embedded_data'), SHOP)
  const to = `./export.${format}`
  expect(await cli(folder, 'export', '--from', './embedded_data', '--to', to)).toBe(`5 rows of 2 tables are in ${to}\n`)
  expect(readdirSync(join(folder, to)).sort()).toEqual([`customers.${format}`, 'schema.json', `shop.orders.${format}`])
  expect(await server(folder, 'import', '--from', to)).toBe('5 rows of 2 tables are in ./data\n')
  expect(await answers(join(folder, 'data'))).toEqual(await answers(join(folder, 'embedded_data')))
})

test('hstore, options and states go through JSON lines, and what stays behind is named', PATIENT, async () => {
  const folder = temporaryFolder()
  await make(
    join(folder, 'old'),
    `CREATE EXTENSION hstore; CREATE TABLE a (h hstore); INSERT INTO a VALUES ('k=>1, n=>NULL'); CREATE TABLE b (i int);
    CREATE RULE quiet AS ON DELETE TO b DO INSTEAD NOTHING; SELECT lo_create(0);
    CREATE SEQUENCE s; SELECT setval('s', 50, false); CREATE VIEW v WITH (security_invoker) AS SELECT * FROM b WHERE i > 0 WITH CHECK OPTION;
    ALTER VIEW v ALTER i SET DEFAULT 7; CREATE TRIGGER t BEFORE UPDATE ON b FOR EACH ROW EXECUTE FUNCTION suppress_redundant_updates_trigger();
    ALTER TABLE b DISABLE TRIGGER t`,
  )
  const { stderr } = await run(
    process.execPath,
    [join(ROOT, 'cluster-cli/bin/alopex-cli.js'), 'export', '--from', './old', '--to', './out.jsonl'],
    { cwd: folder },
  )
  expect(stderr).toContain('not exported: large objects, rules.')
  await server(folder, 'import', '--from', './out.jsonl')
  const db = await Database.open(join(folder, 'data'))
  onTestFinished(() => db.close())
  expect(await db.query('SELECT h::text FROM a')).toEqual([{ h: '"k"=>"1", "n"=>NULL' }])
  const KEPT = `WITH put AS (INSERT INTO v DEFAULT VALUES RETURNING i) SELECT i, nextval('s')::int AS next, tgenabled::text AS state,
    (SELECT reloptions::text FROM pg_class WHERE relname = 'v') AS options FROM put, pg_trigger WHERE tgname = 't'`
  expect(await db.query(KEPT)).toEqual([
    { i: 7, next: 50, state: 'D', options: '{security_invoker=true,check_option=cascaded}' },
  ])
})

test('one table is one file, and goes into a store that another process has open', PATIENT, async () => {
  const folder = temporaryFolder()
  await make(
    join(folder, 'embedded_data'),
    `CREATE TABLE docs (id serial PRIMARY KEY, body text); INSERT INTO docs (body) VALUES ('a'), (NULL)`,
  )
  await cli(folder, 'export', '--from', './embedded_data', '--to', './export.parquet')
  const db = await Database.open(Config.default().path(join(folder, 'data')))
  onTestFinished(() => db.close())
  await server(folder, 'import', '--from', './export.parquet')
  expect(await db.query("INSERT INTO docs (body) VALUES ('c') RETURNING id")).toEqual([{ id: 3 }])
  await server(folder, 'import', '--from', './export.parquet', '--append').catch(({ stderr }) =>
    expect(stderr).toContain('duplicate key value violates unique constraint "docs_pkey"'),
  )
  expect(await db.query('SELECT count(*)::int AS rows FROM docs')).toEqual([{ rows: 3 }])
})

test('a file of JSON lines alone becomes a table', PATIENT, async () => {
  const folder = temporaryFolder()
  const lines = '\uFEFF{"line": 9007199254740993, "mixed": 1}\r\n\r\n{"name": "ü", "mixed": [true], "line": null}\r\n'
  writeFileSync(join(folder, 'events.jsonl'), lines)
  const command = [join(ROOT, 'cluster-cli/bin/alopex-cli.js'), 'import', 'events.jsonl', '--to', './data']
  expect((await run(process.execPath, command, { cwd: folder })).stderr).toContain('there is no store in ./data yet')
  const db = await Database.open(join(folder, 'data'))
  onTestFinished(() => db.close())
  expect(await db.query('SELECT * FROM events ORDER BY line')).toEqual([
    { line: '9007199254740993', mixed: 1, name: null },
    { line: null, mixed: [true], name: 'ü' },
  ])
})

test('a JSON key too long for a column name is refused rather than loaded as NULL', async () => {
  const file = join(temporaryFolder(), 'survey.jsonl')
  writeFileSync(file, JSON.stringify({ ['ü'.repeat(32)]: 1 }))
  await expect(jsonKeysOf(file)).rejects.toThrow('at most 63 bytes')
})

test('the help of import names its default database', PATIENT, async () => {
  expect(await cli(ROOT, 'import', '--help')).toMatch(/PGDATABASE,\s+alopex/)
})

test('the command reads a file for the table that it is told', PATIENT, async () => {
  const folder = temporaryFolder()
  await make(join(folder, 'data'), 'CREATE TABLE years ("2023" int, "2024" int)')
  writeFileSync(join(folder, 'a.csv'), '2023,2024\n1,2\n,\n')
  writeFileSync(join(folder, 'b.jsonl'), '{"2023": 3}\n')
  for (const file of ['a.csv', 'b.jsonl'])
    await cli(folder, 'import', file, '--to', './data', '--table', 'years', '--append')
  const db = await Database.open(join(folder, 'data'))
  onTestFinished(() => db.close())
  expect(await db.query('SELECT years::text AS row FROM years ORDER BY "2023"')).toEqual([
    { row: '(1,2)' },
    { row: '(3,)' },
    { row: '(,)' },
  ])
})
