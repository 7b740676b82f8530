/** A statement that begins anew after a wait answers as PostgreSQL, which runs it once, or fails. */

import { expect, onTestFinished, test } from 'vitest'
import { Database } from '../../server/library/alopex.ts'

async function inTransaction(sql: string) {
  const db = await Database.open(':memory:')
  const client = await db.pool.connect()
  onTestFinished(async () => {
    await client.query('ROLLBACK')
    client.release()
    await db.close()
  })
  await client.query(`BEGIN;
    CREATE FUNCTION waits() RETURNS boolean LANGUAGE plpgsql AS 'BEGIN PERFORM pg_sleep(0.02); RETURN true; END';
    CREATE FUNCTION next_of(c refcursor, OUT n int) LANGUAGE plpgsql AS 'BEGIN FETCH c INTO n; END';
    CREATE TABLE t (a int CHECK (waits()), id serial);
    CREATE SEQUENCE other START 1000;
    SELECT lo_from_bytea(5555, 'abcdef'); ${sql}`)
  return client
}

const inserts = (value: string) => [
  `INSERT INTO t VALUES (${value})`,
  `DO $$ BEGIN INSERT INTO t VALUES (${value}); END $$`,
]

test.each([...inserts('lastval()'), ...inserts("currval('t_id_seq') + 999")])('%s', async (insert) => {
  const client = await inTransaction("SELECT nextval('t_id_seq'), nextval('other') FROM generate_series(1, 100)")
  await client.query(insert)
  expect((await client.query('SELECT a FROM t')).rows).toEqual([{ a: 1099 }])
})

test.each(inserts("next_of('c')"))('%s fails', async (insert) => {
  const client = await inTransaction('DECLARE c CURSOR FOR SELECT generate_series(1, 5)')
  await expect(client.query(insert)).rejects.toMatchObject({ code: '55P03' })
})

test('what was moved before it, or opened by it, is no hindrance', async () => {
  const client = await inTransaction('DECLARE c CURSOR FOR SELECT generate_series(1, 5); FETCH c')
  await client.query("DO $$ DECLARE n int := next_of('c'); BEGIN INSERT INTO t VALUES (n); END $$")
  await client.query('INSERT INTO t VALUES (length(loread(lo_open(5555, 262144), 4)))')
  expect((await client.query('SELECT a FROM t ORDER BY id')).rows).toEqual([{ a: 2 }, { a: 4 }])
})

const selects = (value: string) => [
  `SELECT array_agg((${value})::text || pg_sleep(0.01)::text ORDER BY random())`,
  `SELECT array_agg((${value})::text || waits() ORDER BY random())`,
  `DO $$ BEGIN PERFORM array_agg((${value})::text || waits() ORDER BY random()); END $$`,
]

test.each([
  ['length(loread(0, 2))', 'abcdef', 3],
  ["lowrite(0, 'XY')", 'aXYdef', 3],
  ["lo_lseek(0, 0, 2) + lowrite(0, 'XY')", 'abcdefXY', 8],
])('%s moves once', async (value, content, place) => {
  const client = await inTransaction('ALTER FUNCTION waits STABLE; SELECT lo_open(5555, 393216); SAVEPOINT s')
  for (const statement of [...inserts(value), ...selects(value)]) {
    await client.query(`ROLLBACK TO s; SELECT lo_lseek(0, 1, 0); ${statement}`)
    const { rows } = await client.query("SELECT encode(lo_get(5555), 'escape') AS content, lo_tell(0) AS place")
    expect(rows, statement).toEqual([{ content, place }])
  }
})

test.each([
  ["length(lo_put(5555, length(lo_get(5555)), 'Z')::text)", ['abcdefZ']],
  ["lo_from_bytea(0, 'new')::int", ['abcdef', 'new']],
  ['lo_create(7777)::int', ['abcdef', '']],
  ['lo_unlink(5555)', []],
])('%s writes once', async (value, contents) => {
  const client = await inTransaction('ALTER FUNCTION waits STABLE; SAVEPOINT s')
  for (const statement of [...inserts(value), ...selects(value)]) {
    await client.query(`ROLLBACK TO s; ${statement}`)
    const { rows } = await client.query(
      "SELECT encode(lo_get(oid), 'escape') AS content FROM pg_largeobject_metadata ORDER BY oid",
    )
    expect(rows, statement).toEqual(contents.map((content) => ({ content })))
  }
})
