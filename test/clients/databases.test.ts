/** Copying, renaming and dropping databases beside the sessions that use them. */
import pg from 'pg'
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest'
import { ask, untilAnswer } from '../support/cluster.ts'
import type { TestServer } from '../support/server.ts'
import { startTarget } from '../support/target.ts'

let server: TestServer
beforeAll(async () => {
  server = await startTarget()
}, 120_000)
afterAll(() => server.dispose())

async function open(database: string): Promise<pg.Client> {
  const client = new pg.Client({ host: server.host, port: server.port, user: 'postgres', database })
  await client.connect()
  onTestFinished(() => client.end())
  return client
}

const untilRunning = (text: string): Promise<void> =>
  untilAnswer(server, `select state from pg_stat_activity where query = '${text}'`, [['active']])

test.each(['read committed', 'serializable'])('a copy has what was written while it waited: %s', async (level) => {
  await ask(server, `create database "${level}"`)
  const [writer, copier] = [await open(level), await open('postgres')]
  await writer.query('create table t as select 1 n')
  await copier.query(`set default_transaction_isolation = '${level}'`)
  const create = `create database "${level} copy" template "${level}"`
  const copied = copier.query(create)
  await untilRunning(create)
  await writer.query('insert into t values (2); alter table t alter n type numeric')
  await writer.end()
  await copied
  expect((await (await open(`${level} copy`)).query('select sum(n) from t')).rows).toEqual([{ sum: '3' }])
})

test('a copy has no subscriptions', async () => {
  await ask(server, 'create database subscriber')
  const client = await open('subscriber')
  const publisher = `host=${server.host} port=${server.port}`
  await client.query(`create subscription s connection '${publisher}' publication p with (connect = false)`)
  await client.end()
  await ask(server, 'create database second template subscriber')
  await expect((await open('second')).query('alter subscription s disable')).rejects.toMatchObject({ code: '42704' })
})

test('logins and a DROP wait for a rename', async () => {
  await ask(server, 'create database former')
  const renamer = await open('postgres')
  await renamer.query('begin; alter database former rename to later')
  const waiting = Promise.allSettled([open('former'), ask(server, 'drop database former')])
  await untilRunning('drop database former')
  await renamer.query('commit')
  expect(await waiting).toMatchObject([{ reason: { code: '3D000' } }, { reason: { code: '3D000' } }])
  await open('later')
})

test('a copy shares no locks with its template', async () => {
  await ask(server, 'create database model')
  const maker = await open('model')
  await maker.query('create table t (n int)')
  await maker.end()
  await ask(server, 'create database twin template model')
  const change = "begin; set lock_timeout = '5s'; create index on t (n); grant select on t to public; truncate t"
  for (const database of ['model', 'twin']) await (await open(database)).query(change)
  expect(
    await ask(
      server,
      "select count(distinct database)::int from pg_locks where locktype = 'relation' and mode = 'AccessExclusiveLock'",
    ),
  ).toEqual([[2]])
})
