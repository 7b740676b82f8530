/** A session that has stopped listening does not take the server with it, and can be ended and waited for. */
import pg from 'pg'
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest'
import { startAlopex, type TestServer } from '../support/server.ts'

let server: TestServer
beforeAll(async () => {
  server = await startAlopex({ env: { NODE_OPTIONS: '--max-old-space-size=200' } })
})
afterAll(() => server.dispose())

async function connect() {
  const client = new pg.Client({ host: server.host, port: server.port, user: 'postgres', database: 'postgres' })
  const errors: unknown[] = []
  const heard: number[] = []
  client.on('error', (error) => errors.push(error))
  client.on('notification', ({ payload }) => heard.push(Number(payload)))
  await client.connect()
  onTestFinished(() => client.end())
  return { client, errors, heard }
}

/** 7 MB. */
const THOUSAND = "select count(pg_notify('news', rpad(n::text, 7000))) from generate_series(0, 999) n"

test('a listener that stays in a transaction is ended before the heap is full', async () => {
  const [sender, stuck] = [await connect(), await connect()]
  await stuck.client.query('listen news')
  await stuck.client.query('begin')
  const usages: number[] = []
  for (let round = 0; round < 30; round++) {
    await sender.client.query(THOUSAND)
    usages.push((await sender.client.query('select pg_notification_queue_usage() as share')).rows[0].share)
  }
  expect(usages.some((share) => share > 0.5 && share < 1)).toBe(true)
  await expect.poll(() => stuck.errors[0]).toMatchObject({ code: '54000', severity: 'FATAL' })
})

test('a listener that reads again hears everything, in order, without asking', async () => {
  const [sender, slow] = [await connect(), await connect()]
  await slow.client.query('listen news')
  slow.client.connection.stream.pause()
  for (let round = 0; round < 3; round++) await sender.client.query(THOUSAND)
  for (let n = 0; n < 100; n++) await sender.client.query(`notify news, '${n}'`)
  slow.client.connection.stream.resume()
  await expect.poll(() => slow.heard.length).toBe(3100)
  expect(slow.heard).toEqual(Array.from({ length: 3100 }, (_, n) => n % 1000))
})

test('pg_terminate_backend with a timeout returns once the locks are free', async () => {
  const [operator, holder] = [await connect(), await connect()]
  await holder.client.query('create temp table kept ()')
  const [{ pid }] = (await holder.client.query('select pg_backend_pid() as pid, pg_advisory_lock(5)')).rows
  const ended = 'select pg_terminate_backend($1, 100000) as ended, pg_try_advisory_lock(5) as locked'
  expect((await operator.client.query(ended, [pid])).rows).toEqual([{ ended: true, locked: true }])
  expect((await operator.client.query(ended, [pid])).rows).toEqual([{ ended: false, locked: true }])
})

test('pg_terminate_backend with a timeout ends every session that an aggregate counts', async () => {
  const [operator, ...others] = await Promise.all([connect(), connect(), connect(), connect(), connect()])
  for (const { client } of others) await client.query("set application_name = 'stuck'")
  const ended = "select count(pg_terminate_backend(pid, 100000)) from pg_stat_activity where application_name = 'stuck'"
  expect((await operator.client.query(ended)).rows).toEqual([{ count: '4' }])
  for (const { errors } of others) await expect.poll(() => errors[0]).toMatchObject({ code: '57P01' })
})

test('monitoring sees the time of a reload, and the applications of other roles', async () => {
  const [{ client }, other] = [await connect(), await connect()]
  await other.client.query("set application_name = 'shop'; select pg_reload_conf(); create role onlooker")
  await client.query('set role onlooker')
  const seen = `select pg_conf_load_time() > pg_postmaster_start_time() as reloaded, query
    from pg_stat_activity where application_name = 'shop'`
  expect((await client.query(seen)).rows).toEqual([{ reloaded: true, query: '<insufficient privilege>' }])
})
