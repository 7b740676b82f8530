/** Values arrive as they were written, whatever a cast to text makes of them. */
import { expect, test } from 'vitest'
import { agreed, inSync, pair } from './nodes.ts'

/** A type, and two values that differ as little as they can. */
const CASES = [
  ['bpchar', 'a  ', 'a '],
  ['bpchar', ' ', ''],
  ['padded', 'a  ', 'a'],
  ['deeper', 'a', 'a  '],
  ['fixed', 'a', 'b '],
  ['char(3)', 'a', 'b '],
  ['bpchar[]', '{"a "}', '{a}'],
  ['varchar', 'a ', 'a'],
  ['name', 'a ', 'a'],
  ['"char"', ' ', '\\200'],
  ['inet', '10.0.0.1', '10.0.0.1/8'],
  ['cidr', '10.0.0.1', '10/8'],
  ['xml', '<?xml version="1.1"?><a/> ', '<a />'],
  ['json', '{"a":1, "a":2} ', '{"a":2}'],
  ['jsonb', '1.0', '1.00'],
  ['numeric', '1.0', '1.00'],
  ['float4', '0', '-0'],
  ['float8', 'NaN', '5e-324'],
  ['interval', '1 day', '24 hours'],
  ['timetz', '01:00+01:02:03', '24:00+00'],
  ['timestamptz', '0001-01-01 BC', '-infinity'],
  ['money', '-1.01', '1000'],
  ['"bit"', '010', '0100'],
  ['varbit', '', '0'],
  ['int[]', '[0:0]={1}', '{1}'],
  ['numrange', '[1.0,)', '[1.00,)'],
  ['tsvector', 'a:1A', 'a:1'],
  ['tsquery', 'a <-> (b <-> c)', 'a <-> b <-> c'],
  ['point', '(0.1,-0)', '(0.1,0)'],
  ['couple', '(,)', '(,"a ")'],
  ['mood', 'good', 'bad'],
] as const

test('as found, inserted and updated', async () => {
  const schema = `CREATE DOMAIN padded AS bpchar; CREATE DOMAIN deeper AS padded; CREATE DOMAIN fixed AS char(3);
    CREATE TYPE couple AS (x int, y bpchar); CREATE TYPE mood AS ENUM ('good', 'bad');
    CREATE FUNCTION said(mood) RETURNS text RETURN 'some mood'; CREATE CAST (mood AS text) WITH FUNCTION said;
    CREATE TABLE t (id bpchar PRIMARY KEY, ${CASES.map(([type], i) => `c${i} ${type}`)})`
  const values = (which: 1 | 2): string => CASES.map((each) => `'${each[which]}'`).join()
  const sync = 'ALTER TABLE t SET (alopex.sync = on)'
  const [a, b] = await pair(`${schema}; INSERT INTO t VALUES ('found ', ${values(1)}); ${sync}`, `${schema}; ${sync}`)
  for (const change of [
    `INSERT INTO t VALUES ('new ', ${values(1)}); INSERT INTO t VALUES ('nulls')`,
    `UPDATE t SET (${CASES.map((_, i) => `c${i}`)}) = (${values(2)})`,
  ]) {
    await a.sql(change)
    const written = await agreed([a], 'SELECT t::text FROM t ORDER BY id')
    await inSync(a)
    expect(await agreed([a, b], 'SELECT t::text FROM t ORDER BY id')).toEqual(written)
  }
  expect(await agreed([a, b], 'TABLE alopex_conflicts')).toEqual([])
})

test("users' casts hide no key and no change, and are not called", async () => {
  const schema = `CREATE TYPE mood AS ENUM ('good', 'bad', 'ugly'); CREATE DOMAIN feeling AS mood;
    CREATE FUNCTION shown(mood) RETURNS json RETURN '{"some": "mood"}'::json; CREATE CAST (mood AS json) WITH FUNCTION shown;
    CREATE FUNCTION said(mood) RETURNS text LANGUAGE plpgsql AS $$BEGIN RAISE 'called'; END$$;
    CREATE CAST (mood AS text) WITH FUNCTION said;
    CREATE TABLE t (id feeling PRIMARY KEY, m mood, j json, shown text CHECK (shown = to_jsonb(m) ->> 'some'))`
  const sync = 'ALTER TABLE t SET (alopex.sync = on)'
  const [a, b] = await pair(
    `${schema}; INSERT INTO t VALUES ('good', 'good', NULL, 'mood'); ${sync}`,
    `${schema}; ${sync}`,
  )
  for (const change of [
    `INSERT INTO t VALUES ('bad', 'good', '"\\u0000"', 'mood')`,
    "UPDATE t SET m = 'bad'",
    "UPDATE t SET id = 'ugly' WHERE j IS NULL",
    'TRUNCATE t',
  ]) {
    await a.sql(change)
    const written = await agreed([a], 'SELECT t::text FROM t ORDER BY 1')
    await inSync(a)
    expect(await agreed([a, b], 'SELECT t::text FROM t ORDER BY 1')).toEqual(written)
  }
  expect(await agreed([a, b], "SELECT to_jsonb('good'::mood) ->> 'some'")).toEqual([['mood']])
})

test('blanks travel beside their value, which earlier releases take without them', async () => {
  const [a, b] = await pair('CREATE TABLE t (id int PRIMARY KEY, c bpchar, f char(3), x text) WITH (alopex.sync = on)')
  await a.sql("INSERT INTO t VALUES (1, 'c  ', 'f', 'x ')")
  await inSync(a)
  expect(await agreed([a, b], 'SELECT c FROM t')).toEqual([['c  ']])
  const values = "SELECT jsonb_path_query_array(history::jsonb, 'strict $[1][*][2]') FROM alopex_sync.rows"
  expect(await agreed([a, b], values)).toEqual([[['c', 'f', 'x ', 'there']]])
})

test.each([
  ['feeling', 'good', 'bad'],
  ['deep_feeling', 'good', 'bad'],
  ['deep_word', 'Abc', 'b'],
])('a key of the type %s', async (type, first, second) => {
  const [a, b] = await pair(`CREATE TYPE mood AS ENUM ('good', 'bad'); CREATE DOMAIN feeling AS mood;
    CREATE DOMAIN deep_feeling AS feeling;
    CREATE EXTENSION citext; CREATE DOMAIN word AS citext; CREATE DOMAIN deep_word AS word;
    CREATE TABLE t (id ${type} PRIMARY KEY, v int) WITH (alopex.sync = on)`)
  await a.sql(`INSERT INTO t VALUES ('${first}', 1), ('${second}', 2)`)
  await inSync(a)
  await a.sql('DELETE FROM t WHERE v = 2; UPDATE t SET v = 3')
  await inSync(a)
  expect(await agreed([a, b], 'SELECT id::text, v FROM t')).toEqual([[first, 3]])
})

test('keys may be names of objects', async () => {
  const [a, b] = await pair(`CREATE DOMAIN tongue AS regconfig;
    CREATE TABLE t (rel regclass, tongue tongue, n int, PRIMARY KEY (rel, tongue)); INSERT INTO t VALUES ('t', 'simple', 0);
    ALTER TABLE t SET (alopex.sync = on)`)
  await a.sql(`INSERT INTO t VALUES ('t', 'english', 1), ('t', 'german', 2), ('pg_class', 'german', 3)`)
  await inSync(a)
  await b.sql('DELETE FROM t WHERE n = 2; UPDATE t SET n = n + 10')
  await inSync(a)
  const rows = await agreed([a, b], 'SELECT t::text FROM t ORDER BY n')
  expect(rows.join(' ')).toBe('(t,simple,10) (t,english,11) (pg_class,german,13)')
})
