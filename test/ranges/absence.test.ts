/** Five nodes, of which two die: the range that they were the majority of stops, and no other, whoever coordinates. */
import { once } from 'node:events'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { Archive } from '../../cluster-cli/backup/archive.ts'
import { takeFrom } from '../../cluster-cli/backup/take.ts'
import { ask, connect, following, LIMIT_MS, nodeStarter, untilAnswer } from '../support/cluster.ts'

test('a range without a majority stops alone, and comes back whole', { tags: 'slow', timeout: LIMIT_MS }, async () => {
  const start = nodeStarter()
  const a = await start('a', '--mode', 'cluster')
  const [b, c, d, e] = [
    await start('b', '--mode', 'replica', ...following(a)),
    await start('c', '--mode', 'replica', ...following(a)),
    await start('d', '--mode', 'replica', ...following(a)),
    await start('e', '--mode', 'replica', ...following(a)),
  ]
  await untilAnswer(a, 'select count(*)::int from alopex_nodes where votes', [[5]])
  await ask(a, 'alter system set alopex.balance = off')
  await ask(a, 'create table t (id int primary key, n int); insert into t values (1, 0), (2, 0)')
  await ask(a, "select alopex_split('t', 1), alopex_split('t', 2)")
  const move = (id: number, nodes: string) =>
    ask(a, `select alopex_move((select range from alopex_route('t', ${id})), '{${nodes}}'::text[])`)
  await move(1, 'b,c,a')
  await move(2, 'd,e,a')
  const add = (where: string) => `update t set n = n + 1 where ${where}`

  // One node: sessions see a pause.
  const session = await connect(a)
  await d.kill()
  await session.query(add('true'))

  // Two: the commit that is on its way there is called off in the other range too.
  await e.kill()
  const refused = session.query(add('true')).catch((error: unknown) => error)
  await ask(b, 'create view u as select 1')
  expect(await refused).toMatchObject({ code: '57P03', message: expect.stringMatching(/^range \d+ has no leader$/) })
  await expect(ask(a, "select alopex_node_remove('d')")).rejects.toMatchObject({
    hint: expect.stringMatching(/start d or e\. .* recover/),
  })
  await session.query(add('id = 1'))
  expect(await ask(c, 'select n from t order by id')).toEqual([[2], [1]])

  await e.start()
  await untilAnswer(a, `${add('true')} returning id`, [[1], [2]])
  await session.query(add('id = 1'))

  // The coordinator and another: its successor serves what it can.
  const killedAt = performance.now()
  await a.kill()
  await untilAnswer(b, 'select count(*)::int from pg_class where relname = $$u$$', [[1]])
  await expect(ask(b, 'select n from t where id = 2')).rejects.toMatchObject({ code: '57P03' })
  const [[lagMs]] = (await ask(b, "select lag_ms::float8 from alopex_nodes where name = 'a'")) as [[number]]
  expect(lagMs).toBeLessThan(performance.now() - killedAt)
  const copier = await connect(b)
  const warned = once(copier, 'notice')
  const folder = mkdtempSync(join(tmpdir(), 'alopex-absence-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  const backup = takeFrom(new Archive(folder), copier).catch((error: unknown) => error)
  expect(await warned).toMatchObject([
    { message: expect.stringMatching(/^the backup waits.*: range \d+ cannot be read/) },
  ])
  await d.start()
  // On a slow machine its time may be over first.
  expect(await backup).toEqual(
    expect.toSatisfy((end: { files?: number; code?: string }) => end.files! > 0 || end.code === '57P03'),
  )
  await untilAnswer(b, 'select n from t order by id', [[4], [2]])
})

test('a split or merge waits for a leader as long as a commit does', { tags: 'slow', timeout: LIMIT_MS }, async () => {
  const start = nodeStarter()
  const a = await start('a', '--mode', 'cluster', '-c', 'alopex.cluster_timeout=2min')
  const b = await start('b', '--mode', 'replica', ...following(a))
  await start('c', '--mode', 'replica', ...following(a))
  await untilAnswer(a, 'select count(*)::int from alopex_nodes where votes', [[3]])
  await ask(a, 'alter system set alopex.balance = off')
  await ask(a, 'create table t (id int primary key)')
  await ask(a, "select alopex_split('t', 1), alopex_split('t', 5)")
  await ask(a, "select alopex_move((select range from alopex_route('t', 1)), '{b,a}'::text[])")
  await b.kill()
  const changes = ["select alopex_split('t', 2)", "select alopex_merge('t', 5)"].map((sql) => ask(a, sql).catch(String))
  await ask(a, 'select pg_sleep(5)')
  await b.start()
  expect(await Promise.all(changes)).toEqual([[[true]], [[true]]])
})
