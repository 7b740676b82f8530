/**
 * Two-phase commit: a prepared transaction keeps what it has written and locked when its session ends and when the process is
 * killed, until somebody says how it ends.
 */
import pg from 'pg'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { startAlopex, type TestServer } from '../support/server.ts'

let server: TestServer
const clients: pg.Client[] = []
beforeAll(async () => {
  server = await startAlopex({ args: ['-c', 'max_prepared_transactions=5'] })
})
afterAll(() => server?.dispose())

async function connect(): Promise<pg.Client> {
  const client = new pg.Client({ host: server.host, port: server.port, user: 'postgres', database: 'alopex' })
  client.on('error', () => {})
  await client.connect()
  clients.push(client)
  return client
}
async function restart(): Promise<pg.Client> {
  await server.kill()
  for (const client of clients.splice(0)) await client.end().catch(() => {})
  await server.start()
  return connect()
}
const rows = async (client: pg.Client, sql: string): Promise<unknown[]> =>
  (await client.query({ text: sql, rowMode: 'array' })).rows
const refused = (promise: Promise<unknown>): Promise<string> =>
  promise.then(
    () => 'done',
    (error: pg.DatabaseError) => `${error.code} ${error.message}`,
  )

test('a prepared transaction outlives its session and the process, with its locks', { timeout: 300_000 }, async () => {
  const first = await connect()
  await first.query(
    `CREATE TABLE account (id int PRIMARY KEY, amount int); INSERT INTO account VALUES (1, 10), (2, 20), (3, 30)`,
  )
  await first.query('BEGIN')
  await first.query('UPDATE account SET amount = 11 WHERE id = 1')
  await first.query('DELETE FROM account WHERE id = 2')
  await first.query(`INSERT INTO account SELECT n, repeat('1', 3)::int FROM generate_series(100, 9000) n`)
  await first.query('SELECT FROM account WHERE id = 3 FOR SHARE')
  await first.query(`PREPARE TRANSACTION 'one'`)
  await first.query('BEGIN')
  await first.query('INSERT INTO account VALUES (4, 40)')
  await first.query(`PREPARE TRANSACTION 'two''s'`)
  await first.end()

  const check = async (client: pg.Client): Promise<void> => {
    expect(await rows(client, 'SELECT * FROM account ORDER BY id')).toEqual([
      [1, 10],
      [2, 20],
      [3, 30],
    ])
    expect(await rows(client, 'SELECT gid, owner, database FROM pg_prepared_xacts ORDER BY gid')).toEqual([
      ['one', 'postgres', 'alopex'],
      [`two's`, 'postgres', 'alopex'],
    ])
    await client.query(`SET lock_timeout = '50ms'`)
    const isLocked = '55P03 canceling statement due to lock timeout'
    for (const statement of [
      'UPDATE account SET amount = 0 WHERE id = 1',
      'UPDATE account SET amount = 0 WHERE id = 3',
      'INSERT INTO account VALUES (4, 0)',
      'INSERT INTO account VALUES (8999, 0)',
      'ALTER TABLE account ADD note text',
      'DROP TABLE account',
    ])
      expect(await refused(client.query(statement)), statement).toBe(isLocked)
    await client.query('RESET lock_timeout')
  }
  await check(await connect())
  await check(await restart())
  const last = await restart()
  await check(last)

  const waiting = (await connect()).query('UPDATE account SET amount = amount + 1 WHERE id = 1 RETURNING amount')
  await last.query(`COMMIT PREPARED 'one'`)
  expect((await waiting).rows).toEqual([{ amount: 12 }])
  await last.query(`ROLLBACK PREPARED 'two''s'`)
  const after = async (client: pg.Client): Promise<void> => {
    expect(await rows(client, 'SELECT * FROM account WHERE id < 100 ORDER BY id')).toEqual([
      [1, 12],
      [3, 30],
    ])
    expect(await rows(client, 'SELECT count(*)::int FROM account')).toEqual([[8903]])
    expect(await rows(client, 'SELECT gid FROM pg_prepared_xacts')).toEqual([])
    expect(await refused(client.query(`COMMIT PREPARED 'one'`))).toBe(
      '42704 prepared transaction with identifier "one" does not exist',
    )
  }
  await after(last)
  await after(await restart())
})

test('a prepared transaction that is rolled back counts as aborted', async () => {
  const client = await connect()
  await client.query('BEGIN')
  const [[id]] = (await rows(client, 'SELECT txid_current()')) as [[string]]
  await client.query(`PREPARE TRANSACTION 'undone'`)
  await client.query(`ROLLBACK PREPARED 'undone'`)
  expect(await rows(client, `SELECT txid_status(${id})`)).toEqual([['aborted']])
})

test('locks come back no stronger than they were, so two transactions still share a row', async () => {
  const first = await connect()
  await first.query(`CREATE TABLE parent (id int PRIMARY KEY, n int); CREATE TABLE child (id int REFERENCES parent);
    INSERT INTO parent SELECT generate_series(1, 5000), 0`)
  await first.query(`BEGIN; INSERT INTO child VALUES (1), (4999); PREPARE TRANSACTION 'refers'`)
  await first.query(`BEGIN; UPDATE parent SET n = 1; PREPARE TRANSACTION 'changes'`)
  await first.query(`BEGIN; INSERT INTO child VALUES (4997); PREPARE TRANSACTION 'refers later'`)
  const client = await restart()
  await client.query(`SET lock_timeout = '50ms'; INSERT INTO child VALUES (2)`)
  for (const id of [3, 4997, 4998, 4999])
    expect(await refused(client.query(`UPDATE parent SET n = 2 WHERE id = ${id}`))).toMatch(/^55P03/)
  for (const name of ['refers', 'changes', 'refers later']) await client.query(`COMMIT PREPARED '${name}'`)
  expect(await rows(client, 'SELECT sum(n)::int FROM parent JOIN child USING (id)')).toEqual([[4]])
})

test('its name may be empty', { timeout: 300_000 }, async () => {
  const first = await connect()
  await first.query('CREATE TABLE nameless (n int)')
  await first.query(`BEGIN; INSERT INTO nameless VALUES (1); PREPARE TRANSACTION ''`)
  const second = await restart()
  await second.query(`COMMIT PREPARED ''`)
  expect(await rows(second, 'TABLE nameless')).toEqual([[1]])
})

test('who waits for it after a start follows the rows that it has given other keys', { timeout: 300_000 }, async () => {
  const first = await connect()
  await first.query(
    'CREATE TABLE moved (id int PRIMARY KEY, n int); INSERT INTO moved SELECT generate_series(1, 300), 0',
  )
  await first.query(`BEGIN; UPDATE moved SET id = -1 WHERE id = 1; DELETE FROM moved WHERE id > 1;
    INSERT INTO moved SELECT generate_series(2, 300), 0; PREPARE TRANSACTION 'moves'`)
  const client = await restart()
  const waiting = rows(await connect(), 'UPDATE moved SET n = n + 1 RETURNING id')
  await expect.poll(() => rows(client, 'SELECT FROM pg_locks WHERE NOT granted')).not.toEqual([])
  await client.query(`COMMIT PREPARED 'moves'`)
  expect(await waiting).toEqual([[-1]])
})

test('and is told to try again where they are too many to follow', { timeout: 300_000 }, async () => {
  const first = await connect()
  await first.query('CREATE TABLE crowd (id int PRIMARY KEY); INSERT INTO crowd SELECT generate_series(1, 9000)')
  await first.query(`BEGIN; UPDATE crowd SET id = -id; PREPARE TRANSACTION 'crowd'`)
  const client = await restart()
  const waiting = (await connect()).query('DELETE FROM crowd').catch((error) => error)
  await expect.poll(() => rows(client, 'SELECT FROM pg_locks WHERE NOT granted')).not.toEqual([])
  await client.query(`COMMIT PREPARED 'crowd'`)
  expect(await waiting).toMatchObject({ code: '40001' })
  expect(await client.query('DELETE FROM crowd')).toMatchObject({ rowCount: 9000 })
})

test('its number still counts as running after a start', { timeout: 300_000 }, async () => {
  const first = await connect()
  await first.query('BEGIN')
  const [[number]] = (await rows(first, 'SELECT txid_current()')) as [[string]]
  await first.query(`PREPARE TRANSACTION 'numbered'`)
  const client = await restart()
  const seen = `SELECT txid_status(${number}), txid_snapshot_xmin(txid_current_snapshot())`
  expect(await rows(client, seen)).toEqual([['in progress', number]])
  await client.query(`COMMIT PREPARED 'numbered'`)
})

test('a large update that keeps its keys lets foreign keys be checked: beside a delete, and after a crash', async () => {
  const [writer, other] = [await connect(), await connect()]
  await writer.query(`CREATE TABLE kept (id int PRIMARY KEY, v int); CREATE TABLE refers (kept int REFERENCES kept);
    INSERT INTO kept SELECT n, 0 FROM generate_series(1, 5000) n`)
  await writer.query(`BEGIN; UPDATE kept SET v = 1; DELETE FROM kept WHERE id = 4998; SELECT FROM kept WHERE id = 4997 FOR UPDATE;
    SAVEPOINT s; DELETE FROM kept WHERE id = 4996; ROLLBACK TO s`)
  const check = async (client: pg.Client): Promise<void> => {
    await client.query(`SET lock_timeout = '50ms'`)
    expect(await refused(client.query('INSERT INTO refers VALUES (4999)'))).toBe('done')
    for (const statement of [
      'INSERT INTO refers VALUES (4998)',
      'INSERT INTO refers VALUES (4997)',
      'UPDATE kept SET v = 2 WHERE id = 4996',
      'UPDATE kept SET v = 2 WHERE id = 4995',
    ])
      expect(await refused(client.query(statement)), statement).toMatch(/^55P03/)
  }
  await check(other)
  await writer.query(`PREPARE TRANSACTION 'large update'`)
  const client = await restart()
  await check(client)
  await client.query(`ROLLBACK PREPARED 'large update'`)
})
