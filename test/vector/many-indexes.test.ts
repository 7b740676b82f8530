/** An index for each of many tenants, on a server that may open fewer files than that. */
import { readdirSync } from 'node:fs'
import { join } from 'node:path'
import pg from 'pg'
import { expect, onTestFinished, test } from 'vitest'
import { following, nodeStarter } from '../support/cluster.ts'
import { startAlopex, type TestServer } from '../support/server.ts'

const TENANTS = 150
const FILES_MAX = 128
const tenants = Array.from({ length: TENANTS }, (_, i) => i)
const TABLES = `create table t (tenant int, v vector(2)) partition by list (tenant);
  ${tenants.map((i) => `create table t${i} partition of t for values in (${i});`).join('')}
  insert into t select g % ${TENANTS}, array[g, 0] from generate_series(0, ${3 * TENANTS - 1}) g;
  create index on t using hnsw (v vector_l2_ops)`

const checkpoints = ({ folder }: TestServer) => readdirSync(join(folder, 'vector')).length

async function ask({ host, port }: TestServer, sql: string): Promise<unknown[]> {
  const client = new pg.Client({ host, port, user: 'postgres', database: 'alopex' })
  await client.connect()
  try {
    return (await client.query({ text: sql, rowMode: 'array' })).rows?.flat()
  } finally {
    await client.end()
  }
}

test('more indexes than descriptors are saved, loaded, searched and dropped', { timeout: 180_000 }, async () => {
  const server = await startAlopex({ launcher: ['prlimit', `--nofile=${FILES_MAX}`] })
  onTestFinished(() => server.dispose())
  const states = () => ask(server, 'select state, sum(entries)::int from alopex_vector_indexes group by 1')
  await ask(server, TABLES)
  await server.stop()
  expect(checkpoints(server)).toBe(TENANTS)

  await server.start()
  await ask(server, `drop table t${TENANTS - 1}`)
  expect(await ask(server, `select tenant from t order by v <-> '[148.1,0]' limit 3`)).toEqual([148, 147, 0])
  await expect.poll(states, { timeout: 30_000 }).toEqual(['ready', 3 * (TENANTS - 1)])
  await server.stop()
  expect(server.said).not.toMatch(/EMFILE|checkpoint/)
  expect(checkpoints(server)).toBe(TENANTS - 1)
})

test('a replica forgets indexes that are dropped while they wait to be loaded', {
  tags: 'slow',
  timeout: 180_000,
}, async () => {
  const start = nodeStarter()
  const primary = await start('primary', '--mode', 'primary')
  await ask(primary, TABLES)
  const replica = await start('replica', '--mode', 'read-replica', ...following(primary))
  await expect.poll(() => checkpoints(replica), { timeout: 60_000 }).toBe(TENANTS)
  await replica.stop()
  await replica.start()
  await ask(primary, `drop table ${tenants.slice(-10).map((i) => `t${i}`)}`)
  await expect.poll(() => checkpoints(replica), { timeout: 30_000 }).toBe(TENANTS - 10)
})
