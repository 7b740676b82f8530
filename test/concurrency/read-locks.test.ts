/** What has read a table and goes on keeps others from emptying it, also outside of a block. */
import pg from 'pg'
import { afterAll, beforeAll, expect, test } from 'vitest'
import type { TestServer } from '../support/server.ts'
import { startTarget } from '../support/target.ts'

let server: TestServer
let reader: pg.Client
let other: pg.Client
beforeAll(async () => {
  server = await startTarget()
  ;[reader, other] = [await connect(), await connect()]
  await reader.query(`CREATE TABLE kept (id int PRIMARY KEY); INSERT INTO kept VALUES (1);
    CREATE FUNCTION sleeps(n int) RETURNS int LANGUAGE plpgsql STABLE AS 'BEGIN PERFORM pg_sleep(600); RETURN n; END';
    CREATE FUNCTION in_sql() RETURNS int LANGUAGE sql STABLE AS 'SELECT max(id) FROM kept';
    CREATE FUNCTION by_key() RETURNS int LANGUAGE plpgsql STABLE AS 'DECLARE n int; BEGIN SELECT id INTO n FROM kept WHERE id = 1; RETURN n; END';
    CREATE PROCEDURE looks() LANGUAGE plpgsql AS 'BEGIN IF EXISTS (TABLE kept) THEN PERFORM pg_sleep(600); END IF; END'`)
})
afterAll(async () => {
  await Promise.all([reader.end(), other.end()])
  await server.dispose()
})

async function connect(): Promise<pg.Client> {
  const client = new pg.Client({ host: server.host, port: server.port, user: 'postgres', database: 'alopex' })
  await client.connect()
  return client
}

/** Each in messages of its own, with one Sync behind the last. */
const pipelined = (...texts: string[]) =>
  new Promise((resolve, reject) => {
    const submit = (connection: pg.Connection) => {
      for (const text of texts) {
        connection.parse({ name: '', text, types: [] }, true)
        connection.bind({}, true)
        connection.execute({}, true)
      }
      connection.sync()
    }
    const query = new pg.Query('', (error) => (error ? reject(error) : resolve(undefined)))
    reader.query(Object.assign(query, { submit, handleDataRow() {} }))
  })

const tryLock = () =>
  other
    .query('BEGIN; LOCK kept NOWAIT')
    .then(
      () => 'granted',
      (error: pg.DatabaseError) => error.code,
    )
    .finally(() => other.query('ROLLBACK'))

test.for([
  ['SELECT sleeps(id) FROM kept'],
  ['SELECT sleeps(in_sql())'],
  ['SELECT sleeps(by_key())'],
  ['CALL looks()'],
  ['DO $$ BEGIN PERFORM FROM kept; PERFORM pg_sleep(600); END $$'],
  ['SELECT * FROM kept WHERE id = 1; SELECT pg_sleep(600)'],
  ['TABLE kept; BEGIN; SELECT pg_sleep(600)'],
  ['SELECT * FROM kept WHERE id = 1', 'SELECT pg_sleep(600)'],
])('%s', async (texts) => {
  const running = texts.length === 1 ? reader.query(texts[0]!) : pipelined(...texts)
  const canceled = expect(running).rejects.toMatchObject({ code: '57014' })
  const sleeping = "FROM pg_stat_activity WHERE wait_event = 'PgSleep'"
  await expect.poll(async () => (await other.query(`SELECT ${sleeping}`)).rowCount).toBe(1)
  const meanwhile = await tryLock()
  await other.query(`SELECT pg_cancel_backend(pid) ${sleeping}`)
  await canceled
  await reader.query('ROLLBACK')
  expect([meanwhile, await tryLock()]).toEqual(['55P03', 'granted'])
})

test.for([
  ['bigint', ''],
  ['int', 'SELECT 1;'],
])('a look-up that has waited for a rewrite to %s finds its row', async ([type, before]) => {
  await other.query(`BEGIN; ALTER TABLE kept ALTER id TYPE ${type}`)
  const found = reader.query(`${before} SELECT id::text FROM kept WHERE id = 1`)
  await expect.poll(async () => (await other.query('SELECT FROM pg_locks WHERE NOT granted')).rowCount).toBe(1)
  await other.query('COMMIT')
  expect([await found].flat().at(-1)!.rows).toEqual([{ id: '1' }])
})
