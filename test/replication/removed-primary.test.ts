/** A primary is frozen, replaced and removed. Its connections outlast that, so nobody greets it anew. */
import { setTimeout as sleep } from 'node:timers/promises'
import { expect, test } from 'vitest'
import { ask, following, LIMIT_MS, nodeStarter, primaryOf, until, untilAnswer } from '../support/cluster.ts'
import type { TestServer } from '../support/server.ts'

async function cluster(...names: string[]): Promise<{ start: ReturnType<typeof nodeStarter>; nodes: TestServer[] }> {
  const start = nodeStarter()
  const old = await start('old', '--mode', 'primary')
  await ask(old, 'create table t (n int); insert into t values (1)')
  const nodes = [old]
  for (const name of names) nodes.push(await start(name, '--mode', 'replica', ...following(old)))
  await untilAnswer(old, "select count(*)::int from alopex_nodes where state = 'streaming'", [[names.length]])
  return { start, nodes }
}

async function wakesAsRemoved(old: TestServer, primary: TestServer): Promise<void> {
  await ask(primary, "select alopex_node_remove('old')")
  // Until then the others still dial it.
  await sleep(1500)
  process.kill(old.pid, 'SIGCONT')
  await until(async () => old.said.includes('this node was removed'))
  await expect(ask(old, 'insert into t values (2)')).rejects.toThrow()
  await expect(ask(old, 'select alopex_promote(true)')).rejects.toThrow(/was removed|starting up|terminat/i)
  await ask(primary, 'insert into t values (3)')
  expect(await ask(primary, 'table t order by 1')).toEqual([[1], [3]])
}

test('after a promotion by force it takes no more writes', { timeout: LIMIT_MS }, async () => {
  const { start, nodes } = await cluster('b')
  const [old, b] = nodes as [TestServer, TestServer]
  process.kill(old.pid, 'SIGSTOP')
  // The session may end before its answer.
  await until(() =>
    ask(b, 'select alopex_promote(true)').then(
      () => true,
      (error: Error) => error.message === 'this node is the primary',
    ),
  )
  await untilAnswer(b, 'select pg_is_in_recovery()', [[false]])
  await start('c', '--mode', 'replica', ...following(b))
  await wakesAsRemoved(old, b)
  // It takes a new copy first where a message of the new primary was still waiting for it.
  await untilAnswer(old, 'select n from t where n < 3', [[1]])
  await expect(ask(old, 'insert into t values (2)')).rejects.toThrow('was removed')
})

test('after an election it cannot be promoted', { tags: 'slow', timeout: LIMIT_MS }, async () => {
  const [old, ...others] = (await cluster('b', 'c')).nodes as [TestServer, ...TestServer[]]
  await untilAnswer(old, 'select count(*)::int from alopex_nodes where votes', [[3]])
  process.kill(old.pid, 'SIGSTOP')
  await wakesAsRemoved(old, await primaryOf(others))
})
