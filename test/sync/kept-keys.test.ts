/** Peers know rows by their keys, so no statement may change the key of a table that syncs, whichever object it names. */
import { afterAll, beforeAll, expect, test } from 'vitest'
import { type Open, openMemory, runScript } from '../ddl/run.ts'

let server: Open
let databases = 0
beforeAll(async () => {
  server = await openMemory()
})
afterAll(() => server.close())

/** The errors of the statements, in a new database with the schema. */
async function errorsOf(schema: string, ...statements: string[]): Promise<string[]> {
  const name = `keys_${++databases}`
  const first = await server.connect()
  await runScript(first, `CREATE DATABASE ${name};\n`)
  const session = await server.connect('postgres', name)
  expect(await runScript(session, `${schema};\n`)).not.toContain('ERROR')
  const text = await runScript(session, statements.map((each) => `${each};\n`).join(''))
  await session.close()
  expect(await runScript(first, `DROP DATABASE ${name};\n`)).not.toContain('ERROR')
  await first.close()
  return text.match(/(?<=^ERROR: {2}).*/gm) ?? []
}

const REFUSED = '0A000: cannot change the primary key of "t" while it syncs'
const SYNCED = 'WITH (alopex.sync = on)'
const plain = (columns: string): string => `CREATE TABLE t (${columns}) ${SYNCED}`
const PLAIN = plain('id int PRIMARY KEY, k int')
const PARTITION = `CREATE TABLE p (id int, k int, v int NOT NULL, PRIMARY KEY (id, k)) PARTITION BY RANGE (k);
  CREATE TABLE q PARTITION OF p DEFAULT PARTITION BY RANGE (k); CREATE TABLE t PARTITION OF q DEFAULT ${SYNCED};
  INSERT INTO p VALUES (1, 1, 1)`.replaceAll('\n', ' ')
const ATTACHED = `${PLAIN}; CREATE TABLE p (id int, k int) PARTITION BY RANGE (id); ALTER TABLE p ATTACH PARTITION t DEFAULT`
const CHILD = `CREATE TABLE p (id int, k int); CREATE TABLE t (PRIMARY KEY (id)) INHERITS (p) ${SYNCED}`
const TYPED = `CREATE TYPE c AS (id int, k int); CREATE TABLE p OF c; CREATE TABLE t (PRIMARY KEY (id)) INHERITS (p) ${SYNCED}`
const DOMAIN = `CREATE SCHEMA s; CREATE DOMAIN s.d AS int; ${plain('id s.d PRIMARY KEY, k int')}`

test.each([
  ['ALTER TABLE p DROP CONSTRAINT p_pkey', PARTITION],
  ['ALTER TABLE p DROP CONSTRAINT p_pkey, ADD PRIMARY KEY (id, k, v)', PARTITION],
  ['ALTER TABLE p DROP CONSTRAINT p_pkey, ADD PRIMARY KEY (k, id)', PARTITION],
  ['ALTER TABLE p DROP id', PARTITION],
  ['ALTER TABLE p ALTER id TYPE text', PARTITION],
  ['ALTER TABLE p ALTER id TYPE int USING id + 1', PARTITION],
  ['ALTER TABLE p RENAME id TO x', PARTITION],
  ['ALTER TABLE p DROP CONSTRAINT p_pkey', `${ATTACHED}; ALTER TABLE p ADD PRIMARY KEY (id)`],
  ['ALTER TABLE p DROP CONSTRAINT u', `${ATTACHED}; ALTER TABLE p ADD CONSTRAINT u UNIQUE (id)`],
  ['DROP INDEX u CASCADE', `${ATTACHED}; CREATE UNIQUE INDEX u ON p (id)`],
  ['ALTER TABLE p DROP id', CHILD],
  ['ALTER TABLE p ALTER id TYPE numeric', CHILD],
  ['ALTER TYPE c DROP ATTRIBUTE id CASCADE', TYPED],
  ['ALTER TYPE c ALTER ATTRIBUTE id TYPE text CASCADE', TYPED],
  ['ALTER TYPE c RENAME ATTRIBUTE id TO x CASCADE', TYPED],
  ['ALTER TABLE t DROP id, ADD id serial PRIMARY KEY', PLAIN],
  ['CREATE DOMAIN pg_temp.d AS int; ALTER TABLE t ALTER id TYPE pg_temp.d', PLAIN],
  ['DROP DOMAIN s.d CASCADE', DOMAIN],
  ['DROP SCHEMA s CASCADE', DOMAIN],
  ['CREATE ROLE typist; ALTER DOMAIN s.d OWNER TO typist; DROP OWNED BY typist CASCADE', DOMAIN],
  ['DROP TYPE e CASCADE', `CREATE TYPE e AS ENUM ('a'); ${plain('id e PRIMARY KEY')}`],
  ['DROP EXTENSION citext CASCADE', `CREATE EXTENSION citext; ${plain('id citext PRIMARY KEY')}`],
  ['DROP COLLATION c CASCADE', `CREATE COLLATION c FROM "C"; ${plain('id text COLLATE c PRIMARY KEY')}`],
  ['DROP DOMAIN d CASCADE', `CREATE DOMAIN d AS int; ${plain('id int, k d, PRIMARY KEY (id) INCLUDE (k)')}`],
])('%s is refused until the table ceases to sync (%#)', async (statement, schema) => {
  expect(await errorsOf(schema, statement, 'ALTER TABLE t RESET (alopex.sync)', statement)).toEqual([REFUSED])
})

test.each([
  ['ALTER TABLE p DROP CONSTRAINT p_pkey, ADD PRIMARY KEY (id, k)', PARTITION],
  ['ALTER TABLE p ALTER id TYPE bigint, DROP v', PARTITION],
  ['ALTER TABLE q DETACH PARTITION t; ALTER TABLE p DROP CONSTRAINT p_pkey', PARTITION],
  ['DROP TABLE p', PARTITION],
  ['DROP TABLE p CASCADE', CHILD],
  ['ALTER TABLE ONLY p DROP id', CHILD],
  ['DROP TYPE c CASCADE', TYPED],
  ['ALTER TABLE t ALTER id TYPE int; DROP DOMAIN s.d', DOMAIN],
  ['ALTER TABLE t SET SCHEMA s; DROP SCHEMA s CASCADE', DOMAIN],
  ['DROP SCHEMA s, public CASCADE', DOMAIN],
  ['DROP SCHEMA s, alopex_sync CASCADE', DOMAIN],
  ['DROP DOMAIN d CASCADE', `CREATE DOMAIN d AS int; ${plain('id int PRIMARY KEY, k d')}`],
])('%s is allowed', async (statement, schema) => {
  expect(await errorsOf(schema, statement)).toEqual([])
})

test('a table gets no second key from the table that it is attached to', async () => {
  const schema = `${plain('id int PRIMARY KEY, k int NOT NULL')}; CREATE TABLE p (id int, k int, PRIMARY KEY (id, k)) PARTITION BY RANGE (k)`
  expect(await errorsOf(schema, 'ALTER TABLE p ATTACH PARTITION t DEFAULT')).toEqual([
    '42P16: multiple primary keys for table "t" are not allowed',
  ])
})

test('a key of a temporary type, which would go with the session, does not sync', async () => {
  expect(await errorsOf('CREATE DOMAIN pg_temp.d AS int', plain('id pg_temp.d PRIMARY KEY'))).toEqual([
    '0A000: sync of keys of temporary types is not supported',
  ])
})

test('a restore that makes the trigger first can add the key that it names, and no other', async () => {
  const schema = `CREATE TABLE first (id int PRIMARY KEY) ${SYNCED}; CREATE TABLE t (id int, k int); CREATE TRIGGER alopex_sync
    AFTER INSERT ON t FOR EACH ROW EXECUTE FUNCTION alopex_sync.note('t', '{"counters":[],"sets":[],"except":[]}', 'id')`
  const keys = ['id, k', 'id'].map((key) => `ALTER TABLE t ADD PRIMARY KEY (${key})`)
  expect(await errorsOf(schema, ...keys)).toEqual([REFUSED])
})
