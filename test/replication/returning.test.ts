/** Nodes that come back to a cluster which has gone on without them. */

import { once } from 'node:events'
import { cpSync, existsSync, readdirSync } from 'node:fs'
import { connect as dial } from 'node:net'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { expect, test } from 'vitest'
import { VERSION } from '../../replication/transport/version.ts'
import { checkFree, reservePort } from '../../server/cluster/members/port.ts'
import { ASIDE } from '../../server/store-files.ts'
import { ask, connect, following, LIMIT_MS, nodeStarter, primaryOf, until, untilAnswer } from '../support/cluster.ts'
import { freePort } from '../support/server.ts'

async function two(...ofFirst: string[]) {
  const start = nodeStarter()
  const first = await start('first', '--mode', 'primary', '--replication', 'async', ...ofFirst)
  await ask(first, 'create table t (n int)')
  return { start, first, second: await start('second', '--mode', 'replica', ...following(first)) }
}

test('a replica follows a primary that joined while it was away', { tags: 'slow', timeout: LIMIT_MS }, async () => {
  const { start, first, second } = await two()
  await second.kill()
  const third = await start('third', '--mode', 'replica', ...following(first))
  await until(async () => {
    await ask(first, "select alopex_switchover('third')").catch(() => {}) // too early, or its session ends
    return (await ask(third, 'select where not pg_is_in_recovery()')).length === 1
  })
  await ask(third, 'insert into t values (1)')
  await second.start()
  await untilAnswer(second, 'table t', [[1]])
})

test('a replica follows on when it begins to listen for other machines', {
  tags: 'slow',
  timeout: LIMIT_MS,
}, async () => {
  const { start, first, second } = await two()
  await second.kill()
  const again = await start('second', '--advertise', '127.0.0.1')
  await ask(first, 'insert into t values (1)')
  await untilAnswer(again, 'table t', [[1]])
  await untilAnswer(first, "select address from alopex_nodes where name = 'second'", [[`127.0.0.1:${again.port}`]])
  await ask(first, 'insert into t values (2)')
  await untilAnswer(again, 'table t order by 1', [[1], [2]])
  await again.stop()
  const renamed = await start('second', '--advertise', 'localhost')
  await expect.poll(() => renamed.said).toContain('look for this one at 127.0.0.1, not at localhost')
})

test("a copy of a running member's folder ends, and the member goes on", {
  tags: 'slow',
  timeout: LIMIT_MS,
}, async () => {
  const { start, first, second } = await two()
  await second.stop()
  cpSync(second.folder, join(second.folder, '../copy'), { recursive: true })
  await second.start()
  await ask(first, 'insert into t values (1)')
  await untilAnswer(second, 'table t', [[1]])
  const said = await start('copy', '--cluster-port', `${await freePort()}`).then(
    (copy) => until(async () => copy.hasFailed && copy.said.includes('is a copy')).then(() => copy.said),
    (error: Error) => error.message,
  )
  expect(said).toContain('is a copy of the folder of')
  await ask(first, 'insert into t values (2)')
  await untilAnswer(second, 'table t order by 1', [[1], [2]])
  expect(await ask(first, "select address from alopex_nodes where name = 'second'")).toEqual([
    [expect.stringMatching(`:${second.port}$`)],
  ])
})

test('a node that needs a copy waits for the primary, and keeps its store', {
  tags: 'slow',
  timeout: LIMIT_MS,
}, async () => {
  const { start, first, second } = await two()
  await first.kill()
  await until(() => ask(second, 'select alopex_promote(true)').then(() => true))
  await ask(await primaryOf([second]), 'insert into t values (1)')
  await second.stop()
  // Its cluster port is the old one, but not its port for clients, where copies are fetched.
  const moved = start('second')
  const started = first.start()
  await until(async () => first.said.includes('this node waits, and tries again'))
  await (await moved).kill()
  expect(readdirSync(first.folder).filter((name) => name.startsWith(ASIDE))).toEqual([])
  await Promise.all([second.start(), started])
  await untilAnswer(first, 'table t', [[1]])
})

test('a primary starts without a replica that has given its first copy up', {
  tags: 'slow',
  timeout: LIMIT_MS,
}, async () => {
  const start = nodeStarter()
  const first = await start('first', '--mode', 'primary', '-c', 'alopex.sync_timeout=1s')
  const newcomer = { name: 'gone', address: `127.0.0.1:${await freePort()}`, port: await freePort(), version: VERSION }
  await ask(first, `select alopex_node_join('${JSON.stringify(newcomer)}')`)
  await first.stop()
  await first.start()
  await until(() => ask(first, 'create table t (n int)').then(() => true))
  // One that has followed may have been promoted since.
  const starting = start('second', '--mode', 'replica', ...following(first))
  await untilAnswer(first, "select lag_bytes::int from alopex_nodes where name = 'second'", [[0]])
  await first.kill()
  // It may have given up by itself.
  await Promise.allSettled([starting.then((second) => second.kill())])
  await first.start()
  await until(async () => first.said.includes('takes no writes before "second" can be asked'))
})

test('a copy that the log has left behind is taken again', { tags: 'slow', timeout: LIMIT_MS }, async () => {
  const { first, second } = await two('-c', 'alopex.cluster_timeout=10min')
  await first.kill()
  await until(() => ask(second, 'select alopex_promote(true)').then(() => true))
  await ask(await primaryOf([second]), 'create table ballast (filler text)')
  const started = first.start()
  const hasStore = (name: string): boolean => existsSync(join(first.folder, name, 'CURRENT'))
  const isAside = (name: string): boolean => name.startsWith(ASIDE) && hasStore(name)
  while (!(readdirSync(first.folder).some(isAside) && hasStore(''))) await sleep(1)
  process.kill(first.pid, 'SIGSTOP')
  try {
    // More than the log keeps.
    for (let part = 0; part < 9; part++)
      await ask(second, "insert into ballast select repeat('x', 100000) from generate_series(1, 90)")
  } finally {
    process.kill(first.pid, 'SIGCONT')
  }
  await started
  await untilAnswer(first, 'select count(*)::int from ballast', [[810]])
})

test('a session that wrote a while ago reads on when there is no primary', {
  tags: 'slow',
  timeout: LIMIT_MS,
}, async () => {
  const { first, second } = await two()
  const session = await connect(second)
  await session.query('insert into t values (1)')
  await sleep(5000)
  await first.kill()
  expect((await session.query('table t')).rows).toEqual([{ n: 1 }])
})

test("a node keeps none of its clients' ports for the other nodes", () => {
  const all = [...Array(65_536).keys()]
  const half = all.filter((port) => port % 4 < 2)
  for (let i = 0; i < 20; i++) {
    using reserved = reservePort(undefined, half)
    expect(reserved.port % 4).toBeGreaterThan(1)
  }
  expect(() => reservePort(undefined, all)).toThrow('--cluster-port')
})

test('the kernel gives a reserved port to nobody else, nobody gets in there, and the node can listen on it', async () => {
  using held = new DisposableStack()
  // Of some 7,000 ports, 500 random ones are all different once in fifty million times.
  const ports = Array.from({ length: 500 }, () => held.use(reservePort(undefined, [])).port)
  expect(new Set(ports).size).toBe(ports.length)
  await expect(once(dial(ports[0]!, '127.0.0.1'), 'connect')).rejects.toMatchObject({ code: 'ECONNREFUSED' })
  await expect(checkFree(ports[0]!)).resolves.toBeUndefined()
})
