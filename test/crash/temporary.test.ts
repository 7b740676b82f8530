/** What a killed server has left in temporary schemas is nobody's, and goes. */
import { expect, onTestFinished, test } from 'vitest'
import { ask, connect, untilAnswer } from '../support/cluster.ts'
import { startAlopex } from '../support/server.ts'

test("no session gets a dead one's temporary tables, or waits for who clears them", async () => {
  const server = await startAlopex()
  onTestFinished(() => server.dispose())
  for (const dead of [await connect(server), await connect(server)])
    await dead.query(`create temp table k as select 42 as n; create type pg_temp.e as enum ('a')`)
  await server.kill()
  await server.start()
  const [first, second] = [await connect(server), await connect(server)]
  await first.query('begin; savepoint s; create temp table if not exists k (n int)')
  expect((await first.query('table k')).rows).toEqual([])
  await second.query('create temp table other ()')
  await first.query('rollback to s; create temp table other (); commit')
  for (const session of [first, second]) await expect(session.query('table k')).rejects.toMatchObject({ code: '42P01' })
  await ask(server, 'create temp table other ()')
  expect(await ask(server, "select typname from pg_type where typname in ('k', 'e')")).toEqual([])
})

test("they go by themselves, and a living session's stay", async () => {
  const server = await startAlopex()
  onTestFinished(() => server.dispose())
  await (await connect(server)).query(`create type mood as enum ('a'); create temp table dead (m mood)`)
  await ask(server, 'alter system set autovacuum_naptime = 1')
  await server.kill()
  await server.start()
  await untilAnswer(server, "select relname from pg_class where relname = 'dead'", [])
  await ask(server, 'drop type mood')
  const living = await connect(server)
  await living.query('create temp table own as select 1 as n; create table t as select generate_series(1, 500)')
  await untilAnswer(server, "select count(*)::int from pg_stats where tablename = 't'", [[1]])
  expect((await living.query('table own')).rows).toEqual([{ n: 1 }])
})
