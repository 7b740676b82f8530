/** What a statement leaves in its session is there, also when its connection is lent: the unnamed portal, and the seed of random(). */
import { describe, expect, test } from 'vitest'
import { bind, describe_, execute, parse, query, sync } from '../server/raw-client.ts'
import { ask, connect, loans, NEVER_LENT, onThread, rig, rows, unnamed, withTables } from './lent.ts'

withTables(`create table t (id int primary key, n int); insert into t values (1, 0), (2, 0);
  create table seeding (n float8 check (setseed(n) is not null));
  create table drawing (n float8 check (random() < 2));
  create domain seed as float8 check (setseed(value) is not null);
  create domain draw as float8 check (random() < 2)`)

const ALIVE = query('select 1')

describe.each(['is still lent', 'has come back'])('the unnamed portal of a connection that %s', (state) => {
  const binary = [parse('', 'select n from t where id = $1'), bind('', '', ['1'], [], [1]), execute(), sync]
  test.each<[string, Buffer[], string]>([
    ['a scan', unnamed('select id from t'), 'C SELECT 0'],
    ['a binary row', binary, 'C SELECT 0'],
    ['a write', unnamed('update t set n = 0 where id = 1'), '55000'],
    ['a write with rows', unnamed('update t set n = 0 where id = 1 returning id'), 'C UPDATE 0'],
    ['a simple query', [ALIVE], '34000'],
  ])('after %s', async (_, messages, expected) => {
    const again = [describe_('P'), execute(), sync]
    const home = await connect(NEVER_LENT)
    await ask(home, query('begin'), ...messages)
    const answer = await ask(home, ...again)
    expect(answer.join()).toContain(expected)
    await ask(home, query('rollback'))

    const lent = await connect()
    await onThread(lent, ...messages)
    await ask(lent, query('begin'))
    // The session runs this one, and keeps its portal.
    await ask(lent, ...unnamed('show work_mem'))
    await onThread(lent, ...messages)
    if (state === 'has come back') await expect.poll(() => loans.size).toBe(0)
    expect(await ask(lent, ...again)).toEqual(answer)
  })
})

test('outside a block the portal ends with its Sync', async () => {
  const client = await connect()
  await onThread(client, ...unnamed('select id from t'))
  expect((await ask(client, execute(), sync)).join()).toContain('34000')
})

test.each([
  'insert into seeding values ($1)',
  'insert into drawing values ($1)',
  'select $1::seed',
  'select $1::draw',
  "select ('{' || n + $1::float8 || '}')::seed[] from t",
  "select ('{' || n + $1::float8 || '}')::draw[] from t",
])("checks use the session's random numbers: %s", async (sql) => {
  const client = await connect()
  for (const each of [client, rig.admin]) {
    await ask(each, query('select setseed(0)'))
    for (const value of ['0.1', '0.2', '0.3', '0.4']) {
      if (each === client) await onThread(client, ALIVE)
      expect((await ask(each, ...unnamed(sql, [value]))).join()).not.toContain('ERROR')
    }
  }
  expect(await rows(client, 'select random()')).toEqual(await rows(rig.admin, 'select random()'))
})
