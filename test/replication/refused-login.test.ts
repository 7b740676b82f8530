/** The primary checks a login again at the session's first write. */
import pg from 'pg'
import { expect, test } from 'vitest'
import { ask, following, LIMIT_MS, nodeStarter, waitForReplicas } from '../support/cluster.ts'

test(
  'a session whose role may no longer log in is told so without a wait for another primary',
  async () => {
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
  },
  LIMIT_MS,
)
