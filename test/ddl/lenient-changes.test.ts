/** Changes that PostgreSQL 15 refuses outright have to leave something that a dump restores. */
import { afterEach, beforeEach, expect, test } from 'vitest'
import { type Embedded, openEmbedded } from '../session/embedded.ts'

let db: Embedded
beforeEach(async () => {
  db = await openEmbedded()
})
afterEach(() => db.close())

test('USING INDEX gives each partition its key', async () => {
  await db.ask(`CREATE TABLE p (a int) PARTITION BY LIST (a);
    CREATE TABLE c PARTITION OF p DEFAULT PARTITION BY LIST (a); CREATE TABLE d PARTITION OF c DEFAULT;
    CREATE UNIQUE INDEX i ON p (a); ALTER TABLE p ADD PRIMARY KEY USING INDEX i`)
  expect(await db.ask('SELECT conname FROM pg_constraint WHERE conparentid <> 0 ORDER BY 1')).toBe(
    'c_a_idx\nd_a_idx\nSELECT 2',
  )
  expect(await db.ask('INSERT INTO d VALUES (NULL)')).toContain('23502')
  expect(await db.ask('INSERT INTO p VALUES (1), (1)')).toContain('23505')
})

test("a partition's check under its parent's name is said to go with the parent's", async () => {
  const check = 'CONSTRAINT small CHECK (a < 25)'
  await db.ask(`CREATE TABLE p (a int, ${check}) PARTITION BY LIST (a)`)
  expect(await db.ask(`CREATE TABLE c PARTITION OF p (${check}) DEFAULT`)).not.toContain('WARNING')
  expect(await db.ask(`ALTER TABLE c ADD ${check}`)).toContain(
    `WARNING: constraint "small" of partition "c" will be dropped with its parent's\nALTER TABLE`,
  )
})

test('the options of an operator class go with it', async () => {
  await db.ask(`CREATE TABLE t (a tsvector); CREATE INDEX i ON t USING gist (a tsvector_ops (siglen = 10));
    ALTER TABLE t ALTER a TYPE point USING NULL`)
  expect(await db.ask(`SELECT pg_get_indexdef('i'::regclass)`)).toContain('USING gist (a)')
})

test('a view is no parent', async () => {
  await db.ask('CREATE TABLE t (a int); CREATE VIEW v AS SELECT 1 AS a')
  expect(await db.ask('ALTER TABLE t INHERIT v')).toContain('42809')
})

test("a bare system column in a subquery's join is the joined table's, not the outer one's", async () => {
  await db.ask('CREATE TABLE batch AS SELECT generate_series(1, 3) AS id')
  const first = 'SELECT ctid FROM batch JOIN (SELECT 1 AS id) x USING (id)'
  expect(await db.ask(`DELETE FROM batch WHERE ctid IN (${first})`)).toBe('DELETE 1')
})

test('ON COMMIT DELETE ROWS leaves no orphans', async () => {
  await db.ask(
    'CREATE TEMP TABLE p (a int PRIMARY KEY) ON COMMIT DELETE ROWS; CREATE TEMP TABLE c (a int REFERENCES p)',
  )
  const fill = 'BEGIN; INSERT INTO p VALUES (1); INSERT INTO c VALUES (1)'
  expect(await db.ask(`${fill}; COMMIT`)).toContain('23503')
  await db.ask(`${fill}; UPDATE c SET a = NULL; COMMIT`)
  expect(await db.ask('SELECT a IS NULL FROM c')).toBe('t\nSELECT 1')
})

test("a view's column that nothing reads takes another collation", async () => {
  await db.ask(`CREATE VIEW v AS SELECT 1 AS n, 'a' COLLATE "POSIX" AS a; CREATE VIEW reader AS SELECT n FROM v`)
  expect(await db.ask(`CREATE OR REPLACE VIEW v AS SELECT 1 AS n, 'a' COLLATE "C" AS a`)).toBe('CREATE VIEW')
  expect(await db.ask('SELECT pg_collation_for(a) FROM v')).toContain('"C"')
})

test('LIKE copies what reads whole rows to a table of the same columns', async () => {
  await db.ask(`CREATE TABLE t (gone text, a int, b int, CHECK (t IS NOT NULL)); ALTER TABLE t DROP gone;
    CREATE UNIQUE INDEX ON t ((t))`)
  expect(await db.ask('CREATE TABLE c (LIKE t INCLUDING ALL)')).toBe('CREATE TABLE')
  expect(await db.ask('INSERT INTO c VALUES (1, 1), (1, 2), (2, 1)')).toBe('INSERT 0 3')
  expect(await db.ask('INSERT INTO c VALUES (1, 2)')).toContain('23505')
  expect(await db.ask('INSERT INTO c VALUES (1, NULL)')).toContain('23514')
})

test.each([
  ['(t).b > 0', '(b > 0)'],
  ["(to_jsonb(t) ->> 'b')::int > 0", "(((to_jsonb(c.*) ->> 'b'::text))::integer > 0)"],
  ['is_good(t)', 'is_good(ROW(b)::t)'],
])('the copy of CHECK (%s) does not change with its source', async (check, printed) => {
  await db.ask(`CREATE TABLE t (gone text, a int, b int); ALTER TABLE t DROP gone;
    CREATE FUNCTION is_good(t) RETURNS boolean IMMUTABLE LANGUAGE sql AS 'SELECT $1.b > 0';
    CREATE FUNCTION b_of(t) RETURNS int IMMUTABLE LANGUAGE sql AS 'SELECT $1.b';
    ALTER TABLE t ADD CHECK (${check}); CREATE UNIQUE INDEX ON t (b_of(t));
    CREATE TABLE c (LIKE t INCLUDING ALL); INSERT INTO c VALUES (5, 5); ALTER TABLE t DROP a`)
  expect(await db.ask('INSERT INTO c VALUES (1, -1)')).toContain('23514')
  expect(await db.ask('INSERT INTO c VALUES (-1, 1)')).toBe('INSERT 0 1')
  expect(await db.ask('INSERT INTO c VALUES (2, 5)')).toContain('23505')
  expect(await db.ask("SELECT pg_get_constraintdef(oid) FROM pg_constraint WHERE conrelid = 'c'::regclass")).toBe(
    `CHECK (${printed})\nSELECT 1`,
  )
})

test('a superuser alters predefined roles, and gives pg_database_owner members', async () => {
  const answer =
    await db.ask(`BEGIN; CREATE ROLE r; GRANT pg_database_owner TO r; GRANT pg_monitor TO pg_database_owner;
    ALTER ROLE pg_monitor NOLOGIN; ALTER ROLE pg_monitor RESET ALL; SET ROLE r; CREATE TABLE public.t (); ROLLBACK`)
  expect(answer).not.toContain('ERROR')
})

test("a field that other tables' keys and defaults read may get longer, and no other type", async () => {
  await db.ask(`CREATE TYPE ty AS (x varchar(5));
    CREATE FUNCTION f(int) RETURNS ty IMMUTABLE LANGUAGE plpgsql AS $$ BEGIN RETURN ROW($1::text)::ty; END $$;
    CREATE TABLE p (a int) PARTITION BY LIST (((f(a)).x)); CREATE TABLE d (x text DEFAULT (f(1)).x)`)
  expect(await db.ask('ALTER TYPE ty ALTER ATTRIBUTE x TYPE varchar(10)')).toBe('ALTER TYPE')
  expect(await db.ask('ALTER TYPE ty ALTER ATTRIBUTE x TYPE int')).toContain('used by a partition key')
})

const WHOLE_ROWS = `CREATE TABLE p (a int, b int) PARTITION BY LIST (a);
  CREATE FUNCTION is_good(p) RETURNS boolean IMMUTABLE LANGUAGE sql AS 'SELECT $1.b > 0'`

test('a partition that has left reads its rows as its own', async () => {
  await db.ask(`${WHOLE_ROWS}; ALTER TABLE p ADD CHECK (p IS NOT NULL); CREATE INDEX ON p ((p));
    CREATE TABLE c PARTITION OF p DEFAULT PARTITION BY LIST (b); CREATE TABLE d PARTITION OF c DEFAULT;
    INSERT INTO p VALUES (1, 1); ALTER TABLE p DETACH PARTITION c; DROP TABLE p CASCADE`)
  expect(await db.ask('INSERT INTO c VALUES (2, 2)')).toBe('INSERT 0 1')
  expect(await db.ask('INSERT INTO c VALUES (2, NULL)')).toContain('23514')
  expect(await db.ask("SET enable_seqscan = off; SELECT a FROM d WHERE d = '(1,1)'::d")).toContain('1\nSELECT 1')
  expect(await db.ask("SELECT count(*) FROM pg_index WHERE indrelid = 'd'::regclass")).toBe('1\nSELECT 1')
})

test.each(['p IS NOT NULL', 'is_good(p)'])(
  'a partition with CHECK (%s) is attached again as a dump does it',
  async (check) => {
    await db.ask(`${WHOLE_ROWS}; ALTER TABLE p ADD CONSTRAINT k CHECK (${check}); CREATE INDEX whole ON p ((p));
    CREATE TABLE c PARTITION OF p DEFAULT`)
    const [printed] = (
      await db.ask("SELECT pg_get_constraintdef(oid) FROM pg_constraint WHERE conrelid = 'c'::regclass")
    ).split('\n')
    const answer = await db.ask(`DROP TABLE c; DROP INDEX whole; CREATE TABLE c (a int, b int, CONSTRAINT k ${printed});
    ALTER TABLE p ATTACH PARTITION c DEFAULT; CREATE INDEX whole ON ONLY p ((p.*)); CREATE INDEX part ON c ((c.*));
    ALTER INDEX whole ATTACH PARTITION part`)
    expect(answer).not.toContain('ERROR')
    expect(await db.ask('INSERT INTO p VALUES (1, 1)')).toBe('INSERT 0 1')
    if (check === 'is_good(p)') expect(await db.ask('INSERT INTO p VALUES (1, -1)')).toContain('23514')
    else expect(await db.ask('INSERT INTO p VALUES (1, NULL)')).toContain('23514')
  },
)

test("a check's function reads all partitions after a change of type", async () => {
  await db.ask(`CREATE TABLE p (k int, a int) PARTITION BY LIST (k);
    CREATE TABLE c PARTITION OF p FOR VALUES IN (1); CREATE TABLE d PARTITION OF p DEFAULT; INSERT INTO p VALUES (1, 1), (2, 2);
    CREATE FUNCTION f(text) RETURNS bool LANGUAGE plpgsql STABLE AS 'BEGIN RETURN (SELECT max(length(a::text)) < 5 FROM p); END';
    ALTER TABLE p ADD CHECK (f(a::text))`)
  expect(await db.ask('ALTER TABLE p ALTER a TYPE text')).toBe('ALTER TABLE')
})

test.each([
  'CREATE TABLE p (a int) PARTITION BY RANGE (a); ALTER TABLE p ADD CHECK (a <> 2) NO INHERIT',
  'CREATE TABLE p (a int CHECK (a <> 2) NO INHERIT) PARTITION BY RANGE (a)',
  'CREATE TABLE t (a int CHECK (a <> 2) NO INHERIT); CREATE TABLE p (LIKE t INCLUDING ALL) PARTITION BY RANGE (a)',
])('a check that holds for no row gets a warning: %s', async (sql) => {
  expect(await db.ask(sql)).toContain('holds for no row of partitioned table "p"')
})
