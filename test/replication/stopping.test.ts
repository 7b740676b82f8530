/** A primary that is stopped leaves the lead to another node before it closes its store. */
import { expect, test } from 'vitest'
import { ask, following, LIMIT_MS, nodeStarter, primaryOf, untilAnswer } from '../support/cluster.ts'

test.each(['primary', 'cluster'])('in the mode %s', { tags: 'slow', timeout: LIMIT_MS }, async (mode) => {
  const start = nodeStarter()
  const a = await start('a', '--mode', mode)
  const b = await start('b', '--mode', 'replica', ...following(a))
  const c = await start('c', '--mode', 'replica', ...following(a))
  await untilAnswer(a, 'select count(*)::int from alopex_nodes where votes', [[3]])
  await ask(a, 'create table t (id serial primary key, v vector(2)); create index on t using hnsw (v vector_l2_ops)')
  const running = ask(a, "insert into t (v) select '[1,2]' from pg_sleep(3) returning id")
  await untilAnswer(a, "select count(*)::int from pg_stat_activity where wait_event_type = 'Timeout'", [[1]])
  expect(await a.stop()).toBe(0)
  expect(await running).toEqual([[1]])
  expect(a.said).toMatch(/SIGTERM.*handing over to [bc].*the primary is [bc]/s)
  expect(a.said).not.toMatch(/error|fatal/i)
  await primaryOf([b, c])
  await untilAnswer(b, 'select id from t', [[1]])
  await a.start()
  await untilAnswer(a, 'select id from t', [[1]])
  // Nobody is left to take over.
  expect(await Promise.all([a, b, c].map((node) => node.stop()))).toEqual([0, 0, 0])
})
