/** A replica's other threads answer its clients' queries, and nobody can tell: what is for the primary still goes there. */
import { setTimeout } from 'node:timers/promises'
import { expect, onTestFinished, test } from 'vitest'
import { bind, execute, parse, query, RawClient, sync } from '../server/raw-client.ts'
import * as cluster from '../support/cluster.ts'
import { ask, LENT, rows, rowsOf, unnamed } from './lent.ts'

const READ = 'select v from t where id = $1'
const run = (name: string, ...values: string[]) => [bind('', name, values), execute(), sync]

async function startPair() {
  const start = cluster.nodeStarter()
  const primary = await start('first', '--mode', 'primary', '-c', 'autovacuum=off')
  const replica = await start('second', '--mode', 'replica', '--threads', '2', ...cluster.following(primary))
  await cluster.ask(primary, 'create table t (id int primary key, v int); insert into t values (1, 0), (2, 0)')
  await cluster.untilAnswer(replica, 'select count(*)::int from t', [[2]])
  const client = await RawClient.start(replica.port, { user: 'postgres', database: 'postgres', options: LENT })
  onTestFinished(() => client.close())
  await ask(client, parse('read', READ), parse('begin', 'begin'), sync)
  const answer = async (...messages: Buffer[]) => rowsOf(await ask(client, ...messages))
  const read = () => answer(...run('read', '1'))
  const isLent = async () =>
    (await cluster.ask(replica, "select from pg_stat_activity where wait_event = 'Thread1'")).length === 1
  const untilLent = () => expect.poll(() => read().then(isLent)).toBe(true)
  await untilLent()
  return { primary, replica, client, answer, read, isLent, untilLent }
}

test(
  'they see what the replica has, and what their session has written',
  async () => {
    const { primary, replica, client, read, untilLent } = await startPair()
    for (let v = 1; v <= 10; v++) {
      await untilLent()
      await cluster.ask(primary, `update t set v = ${v}`)
      await cluster.untilAnswer(replica, 'select max(v) from t', [[v]])
      expect(await read()).toEqual([`${v}`])
      await rows(client, `update t set v = -${v}`)
      expect(await read()).toEqual([`-${v}`])
    }

    await untilLent()
    await cluster.ask(primary, 'truncate t; insert into t values (1, 77)')
    await cluster.untilAnswer(replica, 'select v from t', [[77]])
    expect(await read()).toEqual(['77'])

    await ask(client, parse('counted', READ), sync)
    await untilLent()
    for (let i = 0; i < 9; i++) await ask(client, ...run('counted', '1'))
    const runs = "select generic_plans + custom_plans from pg_prepared_statements where name = 'counted'"
    await expect.poll(() => rows(client, runs)).toEqual(['9'])
  },
  cluster.LIMIT_MS,
)

test('the unnamed statement is the last one, wherever it was parsed', {
  tags: 'slow',
  timeout: cluster.LIMIT_MS,
}, async () => {
  const { primary, client, answer, untilLent } = await startPair()
  await answer(...unnamed(READ, ['2']))
  expect(await answer(...unnamed('update t set v = v + 1 where id = $1 returning v', ['2']))).toEqual(['1'])
  await untilLent()
  expect(await answer(...run('', '2'))).toEqual(['2'])

  await untilLent()
  expect(await answer(...unnamed(READ, ['2']))).toEqual(['2'])
  await answer(...run('begin'))
  expect(await answer(...run('', '2'))).toEqual(['2'])
  await rows(client, 'commit')
  expect(await cluster.ask(primary, 'select v from t where id = 2')).toEqual([[2]])

  await answer(...unnamed('update t set v = v + 1 where id = $1', ['1']))
  await untilLent()
  await rows(client, 'select 1')
  expect(await answer(...run('', '1'))).toEqual([expect.stringContaining('26000')])

  await untilLent()
  const block = [query('begin'), query('update t set v = 9'), ...run('read', '2'), query('rollback')]
  expect(await answer(...block, ...run('read', '2'))).toEqual(['9', '2'])
})

test('sessions end with their database, lent ones too, and the replica goes on', {
  tags: 'slow',
  timeout: cluster.LIMIT_MS,
}, async () => {
  const { primary, replica } = await startPair()
  await cluster.ask(primary, 'create database gone')
  const client = await RawClient.start(replica.port, { user: 'postgres', database: 'gone', options: LENT })
  onTestFinished(() => client.close())
  const idle = await RawClient.start(replica.port, { user: 'postgres', database: 'gone' })
  onTestFinished(() => idle.close())
  const read = async () => rowsOf(await ask(client, ...unnamed('select $1::int', ['1'])))
  const waitEvent = () => cluster.ask(replica, "select wait_event from pg_stat_activity where datname = 'gone'")
  await expect.poll(() => read().then(waitEvent)).toContainEqual(['Thread1'])
  await read()
  await cluster.ask(primary, 'drop database gone')
  await cluster.untilAnswer(replica, "select from pg_database where datname = 'gone'", [])
  for (let i = 0; i < 20; i++) {
    client.send(...unnamed('select $1::int', ['1']))
    await setTimeout(2)
  }
  for (const answer of rowsOf(await client.rest())) expect(answer).toMatch(/3D000|57P04/)
  expect(await idle.rest()).toEqual([expect.stringMatching(/^E FATAL 57P04/), 'closed'])
  expect(await cluster.ask(replica, 'select 1')).toEqual([[1]])
})

test.each([
  ['set alopex.max_staleness = 0', '0'],
  ["set alopex.read_from = 'primary'", '0'],
  ['create temp table t as select 1 as id, 5 as v', '5'],
])(
  'a session that needs the primary comes back, and stays: %s',
  { tags: 'slow', timeout: cluster.LIMIT_MS },
  async (statement, value) => {
    const { client, read, isLent } = await startPair()
    expect(await rows(client, statement)).toEqual([])
    await expect.poll(isLent).toBe(false)
    for (let i = 0; i < 10; i++) expect([await read(), await isLent()]).toEqual([[value], false])
  },
)
