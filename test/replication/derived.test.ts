/** What a node keeps in memory follows the store also where the change comes from another node. */
import { readdirSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { ask, connect, following, nodeStarter } from '../support/cluster.ts'

/** `run`: in one session of the replica, which sees what it has written. */
async function startPair(...args: string[]) {
  const start = nodeStarter()
  const primary = await start('a', '--mode', 'primary', ...args)
  const replica = await start('b', '--mode', 'replica', ...following(primary), ...args)
  const session = await connect(replica)
  const run = async (text: string) => (await session.query<unknown[]>({ text, rowMode: 'array' })).rows
  return { primary, replica, session, run }
}

test('a replica searches with a dictionary as it was altered', { tags: 'slow' }, async () => {
  const { primary, run } = await startPair()
  await run(`create text search dictionary d (template = simple);
    create text search configuration c (copy = simple);
    alter text search configuration c alter mapping for asciiword with d`)
  const words = `select to_tsvector('c', 'the fox')`
  expect(await run(words)).toEqual([[`'fox':2 'the':1`]])
  await run('alter text search dictionary d (stopwords = english)')
  expect(await ask(primary, words)).toEqual([[`'fox':2`]])
  expect(await run(words)).toEqual([[`'fox':2`]])
})

test('all nodes have one system identifier, whichever is asked first', async () => {
  const { primary, run } = await startPair()
  const identifier = 'select system_identifier from pg_control_system()'
  expect(await run(identifier)).toEqual(await ask(primary, identifier))
})

test('COMMIT PREPARED tells a token, by which other nodes show its rows', async () => {
  const { primary, run } = await startPair('-c', 'max_prepared_transactions=1')
  await run('create table t (n int)')
  await run(`begin; insert into t values (1); prepare transaction 'p'`)
  const client = await connect(primary)
  const told: string[] = []
  client.connection.on('parameterStatus', ({ parameterName }: { parameterName: string }) => told.push(parameterName))
  await client.query(`commit prepared 'p'`)
  expect(told).toEqual(['alopex.session_token'])
})

test('a replica lists the prepared transactions', { tags: 'slow' }, async () => {
  const { primary, run } = await startPair('-c', 'max_prepared_transactions=1')
  await run('create table t (n int)')
  await run(`begin; insert into t values (1); prepare transaction 'é'`)
  const listed = await ask(primary, 'table pg_prepared_xacts')
  expect(listed).toHaveLength(1)
  expect(await run('table pg_prepared_xacts')).toEqual(listed)
  await run(`rollback prepared 'é'`)
  expect(await run('table pg_prepared_xacts')).toEqual([])
})

test('nodes do not part while a transaction is prepared', { tags: 'slow' }, async () => {
  const { primary, run } = await startPair('-c', 'max_prepared_transactions=1')
  await run('create table keyless (n int)')
  await run(`begin; insert into keyless values (1); prepare transaction 'p'`)
  const part = `select alopex_set_consistency('ap')`
  await expect(ask(primary, part)).rejects.toMatchObject({
    code: '55000',
    message: expect.stringMatching(/"p" is prepared/),
  })
  await run(`commit prepared 'p'`)
  await ask(primary, part)
})

test('a replica gives up the graph of a dropped index once nobody can search it', { tags: 'slow' }, async () => {
  const { replica, run } = await startPair()
  for (const table of ['gone', 'stays'])
    await run(`create table ${table} as select n, array[n, 1]::vector(2) v from generate_series(1, 2000) n;
      create index on ${table} using hnsw (v vector_l2_ops)`)
  await run('table alopex_vector_indexes')
  const graphs = () => readdirSync(join(replica.folder, 'vector')).filter((name) => name.endsWith('.graph'))
  await expect.poll(graphs).toHaveLength(2)
  const reader = await connect(replica)
  await reader.query('begin isolation level repeatable read read only; select from stays')
  await run('drop table gone')
  expect((await reader.query(`select n from gone order by v <-> '[7,1]' limit 1`)).rows).toEqual([{ n: 7 }])
  await reader.query('commit')
  await expect.poll(graphs).toHaveLength(1)
})
