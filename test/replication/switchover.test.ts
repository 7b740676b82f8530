/** The command succeeds only if the node that it names has taken over, and it leaves no commit in doubt. */
import { setTimeout as sleep } from 'node:timers/promises'
import type pg from 'pg'
import { expect, test } from 'vitest'
import { switchOver } from '../../cluster-cli/replication/replication.ts'
import { ask, connect, following, LIMIT_MS, nodeStarter, until, untilAnswer } from '../support/cluster.ts'

test('another node takes the place of a frozen successor', { tags: 'slow', timeout: LIMIT_MS }, async () => {
  const start = nodeStarter()
  const a = await start('a', '--mode', 'primary')
  const b = await start('b', '--mode', 'replica', ...following(a))
  await start('c', '--mode', 'replica', ...following(a))
  await untilAnswer(a, 'select count(*)::int from alopex_nodes where votes', [[3]])
  await ask(a, 'create table t ()')
  // In this process, because the primary soon notices the silence and refuses at once.
  process.kill(b.pid, 'SIGSTOP')
  const outcome = switchOver({ host: '127.0.0.1', port: a.port, user: 'postgres' }, 'b')
    .catch(String)
    .finally(() => process.kill(b.pid, 'SIGCONT'))
  const waits = "select count(*)::int from pg_stat_activity where query like 'select alopex_switchover%'"
  await Promise.race([untilAnswer(a, waits, [[1]]), outcome])
  // An election could end either way.
  await ask(a, "select alopex_switchover('c')").catch(() => {})
  expect(await outcome).toBe('Error: b did not take over: c is the primary now')
})

test.each([
  ['primary', 'ab'],
  ['primary', 'abc'],
  ['cluster', 'abc'],
])('writers on all nodes learn every outcome: %s, %s', { timeout: LIMIT_MS }, async (mode, names) => {
  const start = nodeStarter()
  const a = await start('a', '--mode', mode)
  const nodes = [a]
  for (const name of names.slice(1)) nodes.push(await start(name, '--mode', 'replica', ...following(a)))
  await untilAnswer(a, 'select count(*)::int from alopex_nodes where votes', [[nodes.length === 3 ? 3 : 1]])
  await ask(a, 'create table t (n int primary key)')
  const written: number[] = []
  const unexpected: string[] = []
  let [next, isOver] = [0, false]
  async function write(client: pg.Client): Promise<void> {
    while (!isOver) {
      const n = next++
      if (n % 3 === 0) await client.query('begin')
      await client.query(`insert into t values (${n % 2 === 0 ? n : '$1'})`, n % 2 === 0 ? [] : [n])
      if (n % 3 === 0) await client.query('commit')
      written.push(n)
    }
  }
  const writers = [...nodes, ...nodes, ...nodes].map(async (node) => {
    for (; !isOver; await sleep(50))
      await connect(node)
        .then((client) => write(client).finally(() => client.end()))
        .catch(({ code, message }) => {
          // Without a code: the driver has heard of the session's end between two statements.
          if (!['57P01', '57P03', '40001', undefined].includes(code)) unexpected.push(`${code} ${message}`)
        })
  })
  for (let round = 1; round <= 6; round++) {
    const wanted = written.length + 200
    await until(async () => written.length >= wanted)
    const { port } = nodes[(round - 1) % nodes.length]!
    await switchOver({ host: '127.0.0.1', port, user: 'postgres' }, names[round % nodes.length])
  }
  isOver = true
  await Promise.all(writers)
  expect(unexpected).toEqual([])
  await untilAnswer(a, 'select pg_is_in_recovery()', [[false]])
  expect((await ask(a, 'select n from t order by n')).flat()).toEqual(written.sort((x, y) => x - y))
})

test('under sync, just after a replica has died, no commit is left in doubt', {
  tags: 'slow',
  timeout: LIMIT_MS,
}, async () => {
  const start = nodeStarter()
  const a = await start('a', '--mode', 'primary', '--replication', 'sync')
  const b = await start('b', '--mode', 'replica', ...following(a))
  const c = await start('c', '--mode', 'replica', ...following(a))
  await untilAnswer(a, "select count(*)::int from pg_stat_replication where sync_state = 'sync'", [[2]])
  await untilAnswer(a, 'select count(*)::int from alopex_nodes where votes', [[3]])
  const writer = await connect(a)
  await b.kill()
  const committed = writer.query('create table t ()')
  await untilAnswer(c, 'table t', [])
  await switchOver({ host: '127.0.0.1', port: a.port, user: 'postgres' }, 'c')
  expect(await committed).toMatchObject({ command: 'CREATE' })
})
