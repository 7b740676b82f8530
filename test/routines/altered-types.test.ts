/** Another session alters a type while a statement waits that holds values of it. One session's cases: cases/altered-types.sql. */
import { afterEach, beforeEach, expect, test } from 'vitest'
import { type Embedded, openEmbedded } from '../session/embedded.ts'

let db: Embedded
beforeEach(async () => {
  db = await openEmbedded()
})
afterEach(() => db.close())

/** The answer of `waiting`, which meets the locks of `holding`; a third session runs `meanwhile`. */
async function behind(holding: string, waiting: string, meanwhile = ''): Promise<string> {
  expect(await db.ask(`BEGIN; ${holding}`)).not.toContain('ERROR')
  const answer = db.ask(waiting, 'c2')
  await expect.poll(() => db.ask('SELECT count(*) FROM pg_locks WHERE NOT granted', 'c3')).toBe('1\nSELECT 1')
  expect(await db.ask(meanwhile, 'c3')).not.toContain('ERROR')
  await db.ask('COMMIT')
  return answer
}

const GATE = 'pg_advisory_xact_lock(1)'
const TYPES = `CREATE TYPE c AS (a int, b text, d int); CREATE TYPE e AS ENUM ('a', 'b');
  CREATE TABLE s (id int PRIMARY KEY, v c, l e); CREATE TABLE t (LIKE s);
  INSERT INTO s VALUES (1, '(1,x,3)', 'a'), (2, '(4,y,6)', 'b');
  CREATE FUNCTION gated(x anyelement) RETURNS anyelement LANGUAGE plpgsql AS 'BEGIN PERFORM ${GATE}; RETURN x; END';
  CREATE FUNCTION pass() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN PERFORM ${GATE}; RETURN new; END';
  CREATE FUNCTION note() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN INSERT INTO t SELECT new.*; RETURN NULL; END'`
const ALTER = `ALTER TYPE c DROP ATTRIBUTE a; ALTER TYPE e RENAME VALUE 'a' TO 'z'; ALTER TYPE e RENAME VALUE 'b' TO 'a'`

test.each([
  ['a function', '', 'INSERT INTO t SELECT id, gated(v), gated(l) FROM s'],
  [
    'a BEFORE trigger',
    'CREATE TRIGGER g BEFORE INSERT ON t FOR EACH ROW EXECUTE FUNCTION pass()',
    'INSERT INTO t TABLE s',
  ],
  [
    'an AFTER trigger',
    'CREATE TRIGGER g AFTER UPDATE ON s FOR EACH ROW EXECUTE FUNCTION note()',
    'UPDATE s SET id = gated(id)',
  ],
  [
    'a loop',
    '',
    `DO 'DECLARE r record; BEGIN FOR r IN TABLE s LOOP PERFORM ${GATE}; INSERT INTO t VALUES (r.id, r.v, r.l); END LOOP; END'`,
  ],
  [
    'an assignment',
    '',
    `DO 'DECLARE r s; BEGIN FOR r IN TABLE s LOOP r := gated(r); INSERT INTO t SELECT r.*; END LOOP; END'`,
  ],
  ['a built-in function', '', `INSERT INTO t SELECT gated(id), jsonb_populate_record(v, '{}'), l FROM s`],
])('values pass through %s', async (_, before, statement) => {
  await db.ask(`${TYPES}; ${before}`)
  expect(await behind(`SELECT ${GATE}`, statement, ALTER)).not.toContain('ERROR')
  expect(await db.ask('SELECT * FROM t ORDER BY id')).toBe('1|(x,3)|z\n2|(y,6)|a\nSELECT 2')
})

const ROWS = `CREATE TABLE s (junk int, a int, day date); INSERT INTO s VALUES (1, 2, '2020-01-01');
  CREATE FUNCTION in_sql() RETURNS SETOF s LANGUAGE sql AS 'SELECT * FROM s';
  CREATE FUNCTION in_plpgsql() RETURNS SETOF s LANGUAGE plpgsql AS 'BEGIN RETURN QUERY SELECT * FROM s; END'`

test.each(['in_sql', 'in_plpgsql'])('%s gives the rows of a table that was altered while it waited', async (name) => {
  await db.ask(ROWS)
  const query = `SELECT a, day::date FROM ${name}()`
  expect(await behind('ALTER TABLE s DROP junk, ALTER day TYPE timestamp', query)).toBe('2|2020-01-01\nSELECT 1')
  // PostgreSQL plans the caller anew, or answers 42804.
  expect(await behind('ALTER TABLE s ALTER a TYPE numeric USING a + 0.5', query)).toContain('40001')
})

const HOLDING = `DECLARE r s := (1, 2, '2020-01-01'); k refcursor; q record; BEGIN`
const JSON_ROW = `(SELECT json_build_object('a', a, 'day', day) FROM in_sql())`

test.each([
  [
    'OPEN',
    `DO $$${HOLDING} OPEN k FOR SELECT r.a, r.day FROM s; FETCH k INTO q; CREATE TABLE t AS SELECT q.a, q.day; END$$`,
  ],
  ['CREATE TABLE AS', `DO $$${HOLDING} CREATE TABLE t AS SELECT r.a, (r).day FROM s; END$$`],
  ['EXPLAIN', `DO $$${HOLDING} EXPLAIN ANALYZE CREATE TABLE t AS SELECT r.a, (r).day FROM s INTO q; END$$`],
  ['json_populate_record', `CREATE TABLE t AS SELECT a, day FROM json_populate_record(NULL::s, ${JSON_ROW})`],
])('%s reads the right fields of a row whose table was altered while it waited', async (_, statement) => {
  await db.ask(ROWS)
  expect(await behind('ALTER TABLE s DROP junk', statement)).not.toContain('ERROR')
  expect(await db.ask('TABLE t')).toBe('2|2020-01-01\nSELECT 1')
})
