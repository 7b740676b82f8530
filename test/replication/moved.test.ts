/** A database that has moved keeps its old rows. A replica's sessions must not go on reading them, even if the switch has missed them. */
import pg from 'pg'
import { expect, onTestFinished, test } from 'vitest'
import { ask, following, LIMIT_MS, nodeStarter } from '../support/cluster.ts'

test('a replica ends its sessions when it learns the new address', { tags: 'slow', timeout: LIMIT_MS }, async () => {
  const start = nodeStarter()
  const primary = await start('a', '--mode', 'primary')
  await ask(primary, 'create database shop')
  const replica = await start('b', '--mode', 'replica', ...following(primary))
  const open = async (more: pg.ClientConfig): Promise<pg.Client> => {
    const client = new pg.Client({ host: '127.0.0.1', port: replica.port, user: 'alopex', database: 'shop', ...more })
    await client.connect()
    return client
  }
  const reader = await open({})
  const staying = [
    await open({ database: 'alopex' }),
    await open({ options: '-c alopex.moved_to=' }),
    await open({ application_name: 'alopex-cluster migrate' }),
  ]
  onTestFinished(async () => void (await Promise.all(staying.map((client) => client.end()))))
  const errors: Error[] = []
  reader.on('error', (error) => errors.push(error))

  await ask(primary, "alter database shop set alopex.moved_to = 'elsewhere:5432'")
  await expect
    .poll(() => errors[0])
    .toMatchObject({ code: '57P03', message: 'database "shop" has moved to elsewhere:5432' })
  for (const client of staying) expect((await client.query('select 1 as n')).rows).toEqual([{ n: 1 }])
})
