/** Sync in a database whose sessions do not have the default settings. */
import { setTimeout as sleep } from 'node:timers/promises'
import { expect, test, vi } from 'vitest'
import { startNode, temporaryFolder } from './nodes.ts'

test('a client keeps its folder while idle sessions are ended', async () => {
  vi.stubEnv('PGOPTIONS', '-c idle_session_timeout=100')
  const node = await startNode('a', { path: temporaryFolder() })
  const keeper = "SELECT pid FROM pg_locks WHERE locktype = 'advisory'"
  const client = await node.database.pool.connect()
  vi.unstubAllEnvs()
  try {
    await client.query('SET idle_session_timeout = 0')
    const { rows } = await client.query(keeper)
    await sleep(300)
    expect(rows).toHaveLength(1)
    expect((await client.query(keeper)).rows).toEqual(rows)
  } finally {
    client.release(true)
  }
})
