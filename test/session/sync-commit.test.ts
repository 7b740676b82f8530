/** A statement without BEGIN commits at Sync, after it has ended. Whatever ends its session meanwhile lets that commit finish. */
import { once } from 'node:events'
import type { Socket } from 'node:net'
import pg from 'pg'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { startAlopex, type TestServer } from '../support/server.ts'

type Inner = pg.Client & { readonly processID: number }

let server: TestServer
let other: pg.Client

async function connect() {
  const client = new pg.Client({ host: server.host, port: server.port, user: 'postgres', database: 'postgres' })
  client.on('error', () => {}) // its session is ended
  await client.connect()
  return client
}

beforeAll(async () => {
  server = await startAlopex()
  other = await connect()
  await other.query('create table t (kind text, id int, primary key (kind, id))')
})
afterAll(async () => {
  await other.end()
  await server.dispose()
})

const ROUNDS = 20
/** Many rows, so that the commit takes some turns. */
const insert = (client: pg.Client, kind: string) =>
  client.query('insert into t select $1, generate_series(1, 5000)', [kind]).catch(() => 'lost')
const halves = async () => (await other.query('select kind from t group by kind having count(*) <> 5000')).rows

test('the client resets its connection', async () => {
  for (let round = 0; round < ROUNDS; round++) {
    const client = await connect()
    const { connection } = client
    const sync = connection.sync.bind(connection)
    connection.sync = async () => {
      connection.flush()
      await once(connection, 'commandComplete')
      sync()
      setImmediate(() => (connection.stream as Socket).resetAndDestroy())
    }
    await insert(client, `reset ${round}`)
  }
  expect(await halves()).toEqual([])
  expect(server.running).toBe(true)
})

test('pg_terminate_backend', async () => {
  for (let round = 0; round < ROUNDS; round++) {
    const client = await connect()
    const { connection, processID } = client as Inner
    const sync = connection.sync.bind(connection)
    const terminated = once(connection, 'commandComplete').then(() => {
      sync()
      return other.query('select pg_terminate_backend($1) as is_done', [processID])
    })
    connection.sync = () => connection.flush()
    await insert(client, `terminated ${round}`)
    expect((await terminated).rows).toEqual([{ is_done: true }])
  }
  expect(await halves()).toEqual([])
})

test('a deferred trigger at Sync is active, and hears a cancel', async () => {
  await other.query(`
    create table slow (id int);
    create function rest() returns trigger language plpgsql as 'begin perform pg_sleep(600); return null; end';
    create constraint trigger rest after insert on slow initially deferred for each row execute function rest()`)
  const client = await connect()
  const inserted = client.query('insert into slow values ($1)', [1]).catch(({ code }) => code)
  const cancel = "select pg_cancel_backend(pid) from pg_stat_activity where state = 'active' and wait_event = 'PgSleep'"
  await expect.poll(async () => (await other.query(cancel)).rowCount, { timeout: 30_000 }).toBe(1)
  expect(await inserted).toBe('57014')
  expect((await client.query('select count(*)::int from slow')).rows).toEqual([{ count: 0 }])
  await client.end()
})
