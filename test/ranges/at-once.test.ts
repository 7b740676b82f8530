/** Commands of which each is safe alone, and that together would stop the cluster. */
import { expect, test } from 'vitest'
import { ask, connect, following, LIMIT_MS, nodeStarter, untilAnswer } from '../support/cluster.ts'
import type { TestServer } from '../support/server.ts'

async function cluster(mode: string, others: string): Promise<[TestServer, ...TestServer[]]> {
  const start = nodeStarter()
  const nodes: [TestServer] = [await start('a', '--mode', mode, '-c', 'alopex.balance=off')]
  for (const name of others) nodes.push(await start(name, '--mode', 'replica', ...following(nodes[0])))
  await untilAnswer(nodes[0], 'select count(*)::int from alopex_nodes where votes', [[nodes.length]])
  await ask(nodes[0], 'create table t (id int primary key); insert into t values (1)')
  return nodes
}

async function atOnce(node: TestServer, calls: string[]): Promise<string[]> {
  const clients = await Promise.all(calls.map(() => connect(node)))
  return await Promise.all(calls.map((call, i) => clients[i]!.query(`select ${call}`).then(() => 'done', String)))
}

test('two removals leave a range its majority', { tags: 'slow', timeout: LIMIT_MS }, async () => {
  const [a] = await cluster('cluster', 'bcde')
  await ask(a, "select alopex_split('t', 1)")
  await ask(a, "select alopex_move(range, '{b,c,d}'::text[]) from alopex_route('t', 1)")
  expect(await atOnce(a, ["alopex_node_remove('c')", "alopex_node_remove('d')"])).toContain('done')
  await ask(a, 'insert into t values (2)')
  expect(await ask(a, 'select id from t order by id')).toEqual([[1], [2]])
})

test('no range moves onto a node that is being removed', { tags: 'slow', timeout: LIMIT_MS }, async () => {
  const [a] = await cluster('cluster', 'bc')
  await ask(a, "select alopex_split('t', 1)")
  const [[range]] = (await ask(a, "select range from alopex_route('t', 1)")) as [[number]]
  const answers = await atOnce(a, ["alopex_node_remove('b')", `alopex_move(${range}, '{b}'::text[])`])
  expect(answers.filter((answer) => answer === 'done')).toHaveLength(1)
  await ask(a, 'insert into t values (2)')
})

test('one node does not drain', { tags: 'slow', timeout: LIMIT_MS }, async () => {
  const [a] = await cluster('cluster', 'bc')
  await atOnce(a, ["alopex_drain('b')", "alopex_drain('c')", "alopex_drain('a')"])
  await untilAnswer(a, 'select count(*) > 0 from alopex_nodes where not draining', [[true]])
})

test('a voter stays where the others that are there would be no majority', {
  tags: 'slow',
  timeout: LIMIT_MS,
}, async () => {
  const [a, , , d, e] = await cluster('primary', 'bcde')
  await Promise.all([d!.kill(), e!.kill()])
  await untilAnswer(a, "select count(*)::int from alopex_nodes where state = 'unreachable'", [[2]])
  await expect(ask(a, "select alopex_node_remove('b')")).rejects.toThrow('would have no majority')
  for (const name of 'deb') await ask(a, `select alopex_node_remove('${name}')`)
  await ask(a, 'insert into t values (2)')
})

test('ranges that all nodes hold keep their majority too', { tags: 'slow', timeout: LIMIT_MS }, async () => {
  const [a, , c] = await cluster('cluster', 'bc')
  await c!.kill()
  await untilAnswer(a, "select name from alopex_nodes where state = 'unreachable'", [['c']])
  await expect(ask(a, "select alopex_node_remove('b')")).rejects.toThrow('would have no majority')
  await ask(a, "select alopex_node_remove('c'), alopex_node_remove('b')")
  await ask(a, 'insert into t values (2)')
})

test('a node that replaces one of five gets its vote', { tags: 'slow', timeout: LIMIT_MS }, async () => {
  const [a, b, c] = await cluster('primary', 'bcde')
  await ask(a, "select alopex_node_remove('e')")
  await nodeStarter()('f', '--mode', 'replica', ...following(a))
  await untilAnswer(a, 'select count(*)::int from alopex_nodes where votes', [[5]])
  await Promise.all([b!.kill(), c!.kill()])
  await untilAnswer(a, 'update t set id = 2 returning id', [[2]])
})
