/** A server that is stopped while it joins a silent primary, over TLS, ends in order, and can be started again. */
import { watch } from 'node:fs'
import { expect, test } from 'vitest'
import { UNFINISHED } from '../../server/store-files.ts'
import { LIMIT_MS, nodeStarter } from '../support/cluster.ts'
import { http, sql } from '../support/doors.ts'
import type { TestServer } from '../support/server.ts'

test('a first join, and a later one', { tags: 'slow', timeout: LIMIT_MS }, async () => {
  const start = nodeStarter()
  const place = ['--host', '127.0.0.1', '--advertise', '127.0.0.1']
  const [a, b] = await Promise.all([start('a', '--mode', 'primary', ...place), start('b', ...place)])
  await sql(a, 'create table t (id int primary key); insert into t values (1)')
  const [[token]] = (await sql(a, 'select alopex_node_invite()')) as [[string]]
  await stopWhileCopying(a, b, () => http(b, 'POST /v1/mesh/ingest', { primary: `127.0.0.1:${a.port}`, token }))

  await expect.poll(async () => (await http(a, 'POST /v1/cluster/consistency', { consistency: 'ap' })).status).toBe(200)
  await stopWhileCopying(a, b, () => sql(a, 'alter cluster set consistency = cp'))
})

async function stopWhileCopying(primary: TestServer, node: TestServer, join: () => Promise<unknown>): Promise<void> {
  const watcher = watch(node.folder)
  const copies = new Promise((resolve) => watcher.on('change', (_, name) => name === UNFINISHED && resolve(name)))
  const joined = join().catch(() => {})
  await copies.finally(() => watcher.close())
  process.kill(primary.pid, 'SIGSTOP')
  expect(await node.stop().finally(() => process.kill(primary.pid, 'SIGCONT'))).toBe(0)
  await joined
  await node.start()
  await expect.poll(() => sql(node, 'table t').catch(String)).toEqual([[1]])
}
