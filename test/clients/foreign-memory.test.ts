/** Replies of another server that do not fit into the heap end their statement, not the server. */
import pg from 'pg'
import { expect, onTestFinished, test } from 'vitest'
import { startAlopex } from '../support/server.ts'

test('too many rows, and too long a row', { timeout: 300_000 }, async () => {
  const small = await startAlopex({ env: { NODE_OPTIONS: '--max-old-space-size=160' } })
  onTestFinished(() => small.dispose())
  const other = await startAlopex()
  onTestFinished(() => other.dispose())
  const client = new pg.Client({ host: small.host, port: small.port, user: 'postgres', database: 'postgres' })
  await client.connect()
  onTestFinished(() => client.end())
  const there = `host=${other.host} port=${other.port} dbname=postgres user=postgres`
  const count = (query: string) => client.query('select count(*)::int from dblink($1, $2) as t(a text)', [there, query])
  const refused = { code: '53200', detail: expect.stringContaining('foreign server') }
  const many = "select repeat('x', 5000) || g as a from generate_series(1, 1000000) g"
  await client.query('create extension dblink; create extension postgres_fdw')

  await expect(count(many)).rejects.toMatchObject(refused)
  await expect(count("select repeat('x', 100000000)")).rejects.toMatchObject(refused)

  await client.query('select dblink_exec($1, $2)', [there, `create view many as ${many}`])
  await client.query(`
    create server other foreign data wrapper postgres_fdw options (host '${other.host}', port '${other.port}', dbname 'postgres');
    create user mapping for postgres server other;
    create foreign table many (a text) server other options (fetch_size '1000000')`)
  await expect(client.query('select max(a) from many')).rejects.toMatchObject(refused)

  await client.query("alter foreign table many options (set fetch_size '10')")
  await expect
    .poll(async () => (await count('select generate_series(1, 50000)')).rows, { timeout: 60_000 })
    .toEqual([{ count: 50_000 }])
  expect((await client.query('select length(a) from many limit 1')).rows).toEqual([{ length: 5001 }])
})
