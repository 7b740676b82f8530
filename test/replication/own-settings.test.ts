/** Nodes have files of their own. A session means the same by a text, whichever of them answers it. */
import { expect, test } from 'vitest'
import { ask, connect, following, LIMIT_MS, nodeStarter, untilAnswer } from '../support/cluster.ts'

const MEANING = `select extract(month from '01/02/2020'::date)::int as month, current_setting('timezone') as zone, current_schema::text as schema,
  current_setting('transaction_isolation') as level`

test("a replica's session has one time zone, date style and search path", {
  tags: 'slow',
  timeout: LIMIT_MS,
}, async () => {
  const start = nodeStarter()
  const primary = await start('a', '--mode', 'primary')
  const replica = await start(
    'b',
    '--mode',
    'replica',
    ...following(primary),
    '-c',
    'timezone=Europe/Rome',
    '-c',
    'default_transaction_isolation=repeatable read',
  )
  const client = await connect(replica)
  const expectOne = async (month: number, schema: string, zone = 'UTC'): Promise<void> => {
    const meant = [{ month, zone, schema, level: 'repeatable read' }]
    expect((await client.query(MEANING)).rows).toEqual(meant)
    expect((await client.query(`with written as (delete from public.t) ${MEANING}`)).rows).toEqual(meant)
  }
  const alter = async (...changes: string[]): Promise<void> => {
    for (const change of changes) await ask(primary, `alter system ${change}`)
    await ask(primary, 'select pg_reload_conf()')
  }
  await ask(primary, 'create schema s; create table t ()')
  await expectOne(1, 'public')
  await expect.poll(() => replica.said, { timeout: 20_000 }).toContain("the primary has TimeZone = 'UTC'")
  await alter('set datestyle = DMY', 'set search_path = s')
  await untilAnswer(replica, 'show search_path', [['s']])
  await expectOne(2, 's')
  await alter('reset all', "set timezone = 'Asia/Tokyo'")
  await untilAnswer(replica, 'show timezone', [['Asia/Tokyo']])
  await expectOne(1, 'public', 'Asia/Tokyo')
  await replica.kill()
  await replica.start()
  expect(await ask(replica, 'show timezone')).toEqual([['Asia/Tokyo']])
})

test("a node joins whatever the database's statement_timeout is", { tags: 'slow', timeout: LIMIT_MS }, async () => {
  const start = nodeStarter()
  const primary = await start('a', '--mode', 'primary')
  await ask(primary, 'create table t as select 1; alter database postgres set statement_timeout = 1')
  await untilAnswer(await start('b', '--mode', 'replica', ...following(primary)), 'table t', [[1]])
})
