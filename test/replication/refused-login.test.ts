/** The primary checks a login again at the session's first write. */
import pg from 'pg'
import { expect, onTestFinished, test } from 'vitest'
import { ask, following, LIMIT_MS, nodeStarter, waitForReplicas } from '../support/cluster.ts'

test('a session whose role may no longer log in is told so without a wait for another primary', {
  tags: 'slow',
  timeout: LIMIT_MS,
}, async () => {
  const start = nodeStarter()
  const primary = await start('primary', '--mode', 'primary')
  await ask(primary, 'create table t (n int); grant all on t to public; create user z')
  const replica = await start('replica', '--mode', 'replica', ...following(primary))
  await waitForReplicas(primary, '1h')
  const client = new pg.Client({ host: replica.host, port: replica.port, user: 'z', database: 'postgres' })
  await client.connect()
  await ask(primary, 'alter role z nologin')
  await expect(client.query('insert into t values (1)')).rejects.toMatchObject({
    code: '57P03',
    message: 'the primary no longer accepts this session',
    detail: expect.stringContaining('role "z" is not permitted to log in'),
  })
  await ask(primary, 'alter role z login')
  expect((await client.query('insert into t values (1)')).rowCount).toBe(1)
  await client.end()
})

test('a session writes in no database, and as no role, that has taken over a name', {
  tags: 'slow',
  timeout: LIMIT_MS,
}, async () => {
  const start = nodeStarter()
  const primary = await start('primary', '--mode', 'primary')
  for (const sql of ['create database blue', 'create database green', 'create user z']) await ask(primary, sql)
  const { host, port } = await start('replica', '--mode', 'replica', ...following(primary))
  await waitForReplicas(primary, '1h')
  const open = async (user: string, database: string): Promise<pg.Client> => {
    const client = new pg.Client({ host, port, user, database })
    await client.connect()
    onTestFinished(() => client.end())
    return client
  }
  const [inBlue, asZ] = [await open('postgres', 'blue'), await open('z', 'postgres')]
  await ask(primary, 'alter database blue rename to former; alter database green rename to blue')
  await ask(primary, 'alter role z rename to former; create user z superuser')
  for (const client of [inBlue, asZ])
    await expect(client.query('create table t ()')).rejects.toMatchObject({ code: '57P03' })
})

test('a primary that is full is not called missing', { tags: 'slow', timeout: LIMIT_MS }, async () => {
  const start = nodeStarter()
  const primary = await start('primary', '--mode', 'primary')
  await ask(primary, 'create table t (n int); grant all on t to public; create user z connection limit 1')
  const replica = await start('replica', '--mode', 'replica', ...following(primary), '-c', 'alopex.cluster_timeout=1s')
  await waitForReplicas(primary, '1h')
  const [passing, direct] = [replica, primary].map(
    ({ host, port }) => new pg.Client({ host, port, user: 'z', database: 'postgres' }),
  )
  await passing!.connect()
  onTestFinished(() => passing!.end())
  await direct!.connect()
  await expect(passing!.query('insert into t values (1)')).rejects.toMatchObject({
    code: '53300',
    detail: expect.stringContaining('too many connections for role "z"'),
  })
  await direct!.end()
  expect((await passing!.query('insert into t values (1)')).rowCount).toBe(1)
})
