/** A function that waits in an ordered aggregate has its statement run again, maybe another way. It has each lock that it asks for. */
import pg from 'pg'
import { afterAll, beforeAll, beforeEach, expect, test } from 'vitest'
import type { TestServer } from '../support/server.ts'
import { startTarget } from '../support/target.ts'

let server: TestServer
let caller: pg.Client
let other: pg.Client
beforeAll(async () => {
  server = await startTarget()
  const where = { host: server.host, port: server.port, user: 'postgres', database: 'alopex' }
  ;[caller, other] = [new pg.Client(where), new pg.Client(where)]
  await Promise.all([caller.connect(), other.connect()])
  await caller.query('CREATE TABLE log (n int); CREATE SEQUENCE numbers')
})
beforeEach(async () => {
  for (const client of [caller, other]) await client.query('ROLLBACK; SELECT pg_advisory_unlock_all()')
  await caller.query('TRUNCATE log')
})
afterAll(async () => {
  await Promise.all([caller.end(), other.end()])
  await server.dispose()
})

const value = async (client: pg.Client, text: string) => (await client.query({ text, rowMode: 'array' })).rows[0]![0]
const define = (body: string) =>
  caller.query(`CREATE OR REPLACE FUNCTION f(x int) RETURNS int LANGUAGE plpgsql AS $$ BEGIN ${body} RETURN x; END $$`)
const call = (client = caller) => value(client, 'SELECT array_agg(f(g) ORDER BY g) FROM generate_series(1, 3) g')
const HELD = "FROM pg_locks WHERE locktype = 'advisory' AND pid = pg_backend_pid()"
const held = () => value(caller, `SELECT array_agg(objid::int ORDER BY objid) ${HELD} AND objid < 99`)
const untilWaiting = (key: number) =>
  expect.poll(() => value(other, `SELECT count(*)::int FROM pg_locks WHERE NOT granted AND objid = ${key}`)).toBe(1)

test.for(['pg_advisory_lock', 'pg_advisory_xact_lock'])('%s behind one that is needed no more', async (lock) => {
  await define(`IF NOT EXISTS (TABLE log) THEN PERFORM ${lock}(99); END IF; PERFORM ${lock}(x);`)
  await other.query('BEGIN; SELECT pg_advisory_xact_lock(99); INSERT INTO log VALUES (1)')
  await caller.query('BEGIN')
  const called = call()
  await untilWaiting(99)
  await other.query('COMMIT')
  await called
  expect(await held()).toEqual([1, 2, 3])
})

test('locks by a sequence are those of the numbers that are given', async () => {
  await caller.query('ALTER SEQUENCE numbers RESTART')
  await define("x = nextval('numbers'); PERFORM pg_advisory_lock(x); PERFORM pg_sleep(0.01);")
  expect(await call()).toEqual(await held())
})

test('a subquery that has answered before the wait', async () => {
  await define('PERFORM pg_advisory_lock(x);')
  await caller.query('ALTER FUNCTION f STABLE; INSERT INTO log VALUES (1), (2), (3)')
  await other.query('SELECT pg_advisory_lock(2)')
  const called = value(caller, 'SELECT sum((SELECT f(log.n) FROM log same WHERE same.n = log.n))::int FROM log')
  await untilWaiting(2)
  await other.query('SELECT pg_advisory_unlock(2)')
  expect([await called, await held()]).toEqual([6, [1, 2, 3]])
})

test('a cursor that begins anew leaves the locks of the statement before it', async () => {
  await define('PERFORM pg_advisory_lock(x);')
  await caller.query(`CREATE FUNCTION slow(x int) RETURNS int STABLE LANGUAGE plpgsql AS 'BEGIN PERFORM pg_sleep(0.01); RETURN x; END';
    INSERT INTO log VALUES (1), (2)`)
  await caller.query(`DO $$ DECLARE got record; rows CURSOR FOR SELECT array_agg(slow(n) ORDER BY n) FROM log;
    BEGIN OPEN rows; PERFORM array_agg(f(g) ORDER BY g) FROM generate_series(1, 2) g; FETCH rows INTO got; END $$`)
  expect(await held()).toEqual([1, 2])
})

test('two sessions that take one lock for each row, and give all back', async () => {
  await define('PERFORM pg_advisory_lock(7); PERFORM pg_sleep(0.02); PERFORM pg_advisory_unlock_all();')
  expect(await Promise.all([call(), call(other)])).toEqual([
    [1, 2, 3],
    [1, 2, 3],
  ])
  expect(await held()).toBeNull()
})

test("a function that writes nothing leaves its caller's hold", async () => {
  await define(
    'x = length(pg_advisory_lock(1)::text); x = pg_advisory_unlock(1)::int; x = length(pg_sleep(0.01)::text);',
  )
  await caller.query('ALTER FUNCTION f STABLE; INSERT INTO log VALUES (1), (2); SELECT pg_advisory_lock(1)')
  await caller.query('SELECT array_agg(f(n) ORDER BY n) FROM log')
  expect(await held()).toEqual([1])
})

test('a lock behind pg_advisory_unlock_all', async () => {
  await define('PERFORM pg_advisory_unlock_all(); PERFORM pg_advisory_lock(x); PERFORM pg_sleep(0.01);')
  await call()
  expect(await held()).toEqual([3])
})

test('what is written under a lock that another session has had meanwhile', async () => {
  await define(
    `PERFORM pg_advisory_lock(x); INSERT INTO log SELECT count(*) ${HELD} AND objid = x; PERFORM pg_advisory_unlock(x);`,
  )
  await other.query('SELECT pg_advisory_lock(2)')
  const called = call()
  await untilWaiting(2)
  await other.query('SELECT pg_advisory_lock(1), pg_advisory_unlock(2), pg_sleep(0.2), pg_advisory_unlock(1)')
  await called
  expect([await value(caller, 'SELECT array_agg(n) FROM log'), await held()]).toEqual([[1, 1, 1], null])
})
