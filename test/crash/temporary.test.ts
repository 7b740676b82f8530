/** What a killed server has left in temporary schemas is nobody's, and goes. */
import { expect, onTestFinished, test } from 'vitest'
import { ask, connect } from '../support/cluster.ts'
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
