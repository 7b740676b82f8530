/** A statement that has waited for a lock goes by the catalog as it is afterwards. */
import { afterEach, beforeEach, expect, test } from 'vitest'
import { type Embedded, openEmbedded } from '../session/embedded.ts'

let db: Embedded
beforeEach(async () => {
  db = await openEmbedded()
})
afterEach(() => db.close())

/** The answer of `waiting`, which meets the locks of `holding`. `last` runs in the holder's transaction meanwhile. */
async function behind(holding: string, waiting: string, last = ''): Promise<string> {
  expect(await db.ask(`BEGIN; ${holding}`)).not.toContain('ERROR')
  const answer = db.ask(waiting, 'c2')
  await expect
    .poll(() => db.ask('SELECT count(*) FROM pg_locks WHERE NOT granted'), { timeout: 10_000 })
    .toBe('1\nSELECT 1')
  await db.ask(`${last}; COMMIT`)
  return answer
}

const SWAP = 'ALTER TABLE t RENAME TO former; CREATE TABLE t (a int)'
const TRIGGER = 'CREATE TRIGGER x BEFORE UPDATE ON t FOR EACH ROW EXECUTE FUNCTION suppress_redundant_updates_trigger()'

test('CREATE TRIGGER takes the table that has the name now', async () => {
  await db.ask('CREATE TABLE t (a int)')
  await behind(SWAP, TRIGGER)
  expect(await db.ask('SELECT tgrelid::regclass FROM pg_trigger')).toBe('t\nSELECT 1')
  expect(await behind('DROP TABLE t', TRIGGER)).toContain('42P01')
})

test.each([
  ['TRIGGER', TRIGGER],
  ['POLICY', 'CREATE POLICY x ON t USING (true)'],
  ['RULE', 'CREATE RULE x AS ON DELETE TO t DO INSTEAD NOTHING'],
])('two migrations replace the same %s', async (kind, create) => {
  await db.ask(`CREATE TABLE t (a int); ${create}`)
  const replace = `DROP ${kind} IF EXISTS x ON t; ${create}`
  expect(await behind(replace, replace)).toBe(`DROP ${kind}\nCREATE ${kind}`)
})

test('ALTER DOMAIN checks a table that was renamed', async () => {
  await db.ask('CREATE DOMAIN d int; CREATE TABLE t (a d); INSERT INTO t VALUES (-1)')
  expect(await behind(SWAP, 'ALTER DOMAIN d ADD CHECK (VALUE > 0)')).toContain('23514')
})

test('a new partition checks a default partition that was renamed', async () => {
  await db.ask(
    'CREATE TABLE p (a int) PARTITION BY LIST (a); CREATE TABLE t PARTITION OF p DEFAULT; INSERT INTO p VALUES (1)',
  )
  expect(await behind(SWAP, 'CREATE TABLE c PARTITION OF p FOR VALUES IN (1)')).toContain('23514')
})

test('OWNED BY keeps a grant', async () => {
  await db.ask('CREATE TABLE t (a int); CREATE SEQUENCE s')
  await behind('LOCK t', 'ALTER SEQUENCE s OWNED BY t.a', 'GRANT USAGE ON s TO PUBLIC')
  expect(await db.ask(`SELECT has_sequence_privilege('public', 's', 'USAGE')`)).toBe('t\nSELECT 1')
})

test('two INHERITs make no circle', async () => {
  await db.ask('CREATE TABLE a (); CREATE TABLE b () INHERITS (a); CREATE TABLE c (); CREATE TABLE d () INHERITS (c)')
  expect(await behind('ALTER TABLE c INHERIT b', 'ALTER TABLE a INHERIT d')).toContain('circular inheritance')
})

test('a new partition checks what is being attached deep in the default one', async () => {
  await db.ask(`CREATE TABLE p (i int, j int) PARTITION BY LIST (i); CREATE TABLE l AS SELECT 2 i, 1 j;
    CREATE TABLE d PARTITION OF p DEFAULT PARTITION BY LIST (j); CREATE TABLE e PARTITION OF d DEFAULT PARTITION BY LIST (j)`)
  const attach = 'ALTER TABLE e ATTACH PARTITION l FOR VALUES IN (1)'
  expect(await behind(attach, 'CREATE TABLE k PARTITION OF p FOR VALUES IN (2)')).toContain('23514')
})

const TYPE = 'CREATE TYPE c AS (a int, b int)'
const STORED = 'CREATE TABLE t (x c); INSERT INTO t VALUES (ROW(1, 2))'

test.each([
  [TYPE, STORED, 'ALTER TYPE c ALTER ATTRIBUTE a TYPE text', '0A000'],
  ['CREATE TABLE c (a int, b int)', STORED, 'ALTER TABLE c ALTER a TYPE text', '0A000'],
  ['CREATE TABLE a (); CREATE TABLE b ()', 'ALTER TABLE a ADD x b', 'ALTER TABLE b ADD x a', '42P16'],
  ['CREATE DOMAIN d int; CREATE TYPE c AS (a d, b d)', STORED, 'ALTER DOMAIN d ADD CHECK (VALUE < 0)', '0A000'],
])('after %s, behind %s: %s is refused', async (setup, holding, waiting, code) => {
  await db.ask(setup)
  expect(await behind(holding, waiting)).toContain(code)
})

const withDefault = (n: number) => `CREATE OR REPLACE FUNCTION f(a int DEFAULT ${n}) RETURNS int RETURN a`
const EITHER_ORDER = [
  [
    'CREATE VIEW a AS SELECT 1 i; CREATE VIEW b AS TABLE a',
    'CREATE VIEW v AS TABLE b',
    'CREATE OR REPLACE VIEW a AS SELECT 22 i',
    'TABLE v',
    '22',
  ],
  [`${withDefault(1)}; CREATE VIEW u AS SELECT f()`, 'CREATE VIEW v AS TABLE u', withDefault(22), 'TABLE v', '22'],
  [withDefault(1), 'CREATE VIEW v AS SELECT f()', withDefault(22), 'TABLE v', '22'],
  [
    `${TYPE}; ${STORED}`,
    'CREATE UNIQUE INDEX ON t (x)',
    'ALTER TYPE c DROP ATTRIBUTE a',
    'INSERT INTO t VALUES (ROW(2))',
    '23505',
  ],
  [
    `CREATE TABLE r (i int PRIMARY KEY); CREATE TABLE f (i int CONSTRAINT k REFERENCES r DEFERRABLE) PARTITION BY LIST (i);
     CREATE TABLE m PARTITION OF f DEFAULT PARTITION BY LIST (i)`,
    'CREATE TABLE n PARTITION OF m DEFAULT',
    'ALTER TABLE f ALTER CONSTRAINT k NOT DEFERRABLE',
    'SELECT FROM pg_constraint WHERE condeferrable',
    'SELECT 0',
  ],
] as const

test.each(
  EITHER_ORDER.flatMap(([setup, a, b, question, answer]) => [
    [a, b, setup, question, answer],
    [b, a, setup, question, answer],
  ]),
)('%s and %s both hold', async (holding, waiting, setup, question, answer) => {
  await db.ask(setup)
  expect(await behind(holding, waiting)).not.toContain('ERROR')
  expect(await db.ask(question)).toContain(answer)
})

test('DROP OWNED spares a table that has got another owner', async () => {
  await db.ask('CREATE ROLE o; CREATE TABLE t (); CREATE TABLE u (); ALTER TABLE t OWNER TO o; GRANT SELECT ON u TO o')
  await behind('ALTER TABLE t OWNER TO postgres', 'DROP OWNED BY o')
  expect(await db.ask('TABLE t')).toBe('SELECT 0')
})

test.each([
  ["SELECT nextval('s') FROM pg_advisory_xact_lock(1)", 'ALTER SEQUENCE s RESTART 22'],
  ['SELECT f()', 'TRUNCATE t; INSERT INTO t VALUES (22)'],
])('after DDL of its own, %s still sees %s', async (waiting, change) => {
  await db.ask(`CREATE SEQUENCE s; CREATE TABLE t AS SELECT 1 n; CREATE FUNCTION f() RETURNS int LANGUAGE plpgsql
    AS 'BEGIN PERFORM pg_advisory_xact_lock(1); RETURN (TABLE t); END'`)
  expect(await behind('SELECT pg_advisory_xact_lock(1)', `CREATE TEMP TABLE z (); ${waiting}`, change)).toContain('22')
})

test('after DDL of its own, a running query keeps the index that it began with', async () => {
  await db.ask(`CREATE TABLE t AS SELECT g i, g j FROM generate_series(1, 500) g; CREATE INDEX x ON t (i);
    CREATE FUNCTION f() RETURNS void LANGUAGE plpgsql AS 'BEGIN PERFORM FROM pg_am; END'`)
  await db.ask('SET enable_seqscan = off', 'c2')
  const query = 'CREATE TEMP TABLE z (); SELECT pg_advisory_xact_lock(1), f(), (SELECT j FROM t WHERE i = 22)'
  expect(await behind('SELECT pg_advisory_xact_lock(1)', query, 'REINDEX INDEX x')).toContain('22')
})
