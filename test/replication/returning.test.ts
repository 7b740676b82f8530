/** Nodes that come back to a cluster which has gone on without them. */
import { test } from 'vitest'
import { ask, following, LIMIT_MS, nodeStarter, until, untilAnswer } from '../support/cluster.ts'

async function two() {
  const start = nodeStarter()
  const first = await start('first', '--mode', 'primary', '--replication', 'async')
  await ask(first, 'create table t (n int)')
  return { start, first, second: await start('second', '--mode', 'replica', ...following(first)) }
}

test('a replica follows a primary that joined while it was away', { timeout: LIMIT_MS }, async () => {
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

test('a replica follows on when it begins to listen for other machines', { timeout: LIMIT_MS }, async () => {
  const { start, first, second } = await two()
  await second.kill()
  const again = await start('second', '--advertise', '127.0.0.1')
  await ask(first, 'insert into t values (1)')
  await untilAnswer(again, 'table t', [[1]])
  await untilAnswer(first, "select address from alopex_nodes where name = 'second'", [[`127.0.0.1:${again.port}`]])
})
