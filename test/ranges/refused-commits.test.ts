/** A commit that a range cannot take leaves everything as it was. */
import { expect, onTestFinished, test } from 'vitest'
import { ask, connect, following, LIMIT_MS, nodeStarter, untilAnswer } from '../support/cluster.ts'

/** Node b alone holds the rows of t from 100 on. */
async function startNodes(...args: string[]) {
  const start = nodeStarter()
  const a = await start('a', '--mode', 'cluster', ...args)
  const b = await start('b', '--mode', 'replica', ...following(a))
  await start('c', '--mode', 'replica', ...following(a))
  await untilAnswer(a, 'select count(*)::int from alopex_nodes where votes', [[3]])
  await ask(a, 'alter system set alopex.balance = off')
  await ask(a, 'create table t (id int primary key, n int); insert into t values (1, 0), (100, 0)')
  await ask(a, "select alopex_split('t', 100)")
  await ask(a, "select alopex_move((select range from alopex_route('t', 100)), '{b}'::text[])")
  return { a, b }
}

test('a sequence that went with it is written after those of later commits', {
  tags: 'slow',
  timeout: LIMIT_MS,
}, async () => {
  const { a, b } = await startNodes()
  await ask(a, 'create sequence first; create sequence second')
  const [one, other] = [await connect(a), await connect(a)]
  await one.query('begin isolation level serializable; update t set n = 1 where id = 100')
  process.kill(b.pid, 'SIGSTOP')
  onTestFinished(() => b.kill())
  const refused = one.query("select nextval('first'); commit").catch((error: unknown) => error)
  await other.query("begin; select pg_sleep(0.1); select nextval('second')")
  expect(await refused).toMatchObject({ code: expect.stringMatching(/40001|57P03/) })
  await other.query('select pg_sleep(0.5); commit')
  expect(await ask(a, "update t set n = nextval('first') where id = 1 returning n")).toEqual([[2]])
})

test('a transaction stays prepared, with its locks', { tags: 'slow', timeout: LIMIT_MS }, async () => {
  const { a, b } = await startNodes('-c', 'max_prepared_transactions=1')
  await ask(a, "begin; update t set n = n + 1; prepare transaction 'p'")
  await b.kill()
  await expect(ask(a, "commit prepared 'p'")).rejects.toMatchObject({ code: '57P03' })
  await expect(ask(a, 'select from t where id = 1 for update nowait')).rejects.toMatchObject({ code: '55P03' })
  await b.start()
  await untilAnswer(a, 'insert into t values (101, 1) returning id', [[101]])
  await ask(a, "commit prepared 'p'")
  expect(await ask(a, 'select n from t')).toEqual([[1], [1], [1]])
})
