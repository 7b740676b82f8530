/** What else goes on while the consistency is "ap": sequences that cycle, subscriptions, and copies of a peer. */
import { dirname, join } from 'node:path'
import { expect, test } from 'vitest'
import { ask, connect, following, LIMIT_MS, nodeStarter, untilAnswer } from '../support/cluster.ts'
import { cli, program, sql } from '../support/doors.ts'
import type { TestServer } from '../support/server.ts'

const bin = (name: string) => new URL(`../../cluster-cli/bin/${name}.js`, import.meta.url).pathname
const command = async (at: TestServer, ...args: string[]): Promise<string> => {
  const { out, err } = await program(process.execPath, [
    bin('alopex-cluster'),
    ...args,
    '-h',
    at.host,
    '-p',
    `${at.port}`,
  ])
  return out + err
}
async function pair(script: string) {
  const start = nodeStarter()
  const a = await start('a')
  await ask(a, script)
  return { start, a, b: await start('b', '--mode', 'replica', ...following(a)) }
}

test('the command returns when all nodes write, with many databases too', {
  tags: 'slow',
  timeout: LIMIT_MS,
}, async () => {
  const { a, b } = await pair('create sequence s')
  for (let n = 0; n < 11; n++) await sql(a, `create database d${n} template postgres`)
  expect(await command(b, 'consistency', 'ap')).toContain('it was cp')
  for (const at of [a, b])
    await expect.soft(ask(at, "select alopex_consistency(), nextval('s') > 0")).resolves.toEqual([['ap', true]])
  await untilAnswer(a, "select alopex_consistency(), nextval('s') > 0", [['ap', true]])
  await ask(a, 'select pg_sleep(2)')
  expect(a.said + b.said).not.toContain('MaxListeners')
})

test('sequences cycle apart, and subscriptions say that they rest', { tags: 'slow', timeout: LIMIT_MS }, async () => {
  const { a, b } = await pair(`create sequence up maxvalue 7 cycle; select setval('up', 6);
    create sequence down increment -2 minvalue 1 maxvalue 9 start 8 cycle`)
  await ask(
    a,
    `create subscription feed connection 'host=127.0.0.1 port=${a.port} dbname=absent' publication p with (connect = false)`,
  )
  await ask(a, 'update alopex_subscription.subscriptions set enabled = true')
  const DEFINED = 'select seqstart, seqincrement, seqmin, seqmax from pg_sequence where seqcycle order by seqrelid'
  const RESTING = `select name from alopex_subscription.subscriptions where last_error ~ '"ap"'`
  const defined = await ask(a, DEFINED)
  expect.soft(await command(a, 'consistency', 'ap')).toContain('postgres.feed')
  for (const at of [a, b])
    await untilAnswer(at, "select increment_by from pg_sequences where sequencename = 'up'", [['2']])
  expect.soft(await ask(b, RESTING)).toEqual([['feed']])
  await expect(ask(a, 'drop subscription feed')).rejects.toThrow('"ap"')
  const drawn = async (at: TestServer, name: string) =>
    (await ask(at, `select nextval('${name}') from generate_series(1, 5)`)).join()
  expect([await drawn(a, 'up'), await drawn(b, 'up')]).toEqual(['7,1,3,5,7', '2,4,6,2,4'])
  expect([await drawn(a, 'down'), await drawn(b, 'down')]).toEqual(['6,2,7,3,7', '4,9,5,1,9'])
  await command(a, 'consistency', 'cp')
  expect(await ask(b, DEFINED)).toEqual(defined)
  expect(await ask(b, RESTING)).toEqual([])
  expect(await drawn(a, 'up')).toBe('5,6,7,1,2')
})

test("a peer's copies count as before, behind the rows of all peers", { tags: 'slow', timeout: LIMIT_MS }, async () => {
  const { start, a, b } = await pair(
    'create table t (id serial primary key, n int generated always as identity (increment -5)); create sequence bare',
  )
  await command(a, 'consistency', 'ap')
  await untilAnswer(b, "select alopex_consistency(), nextval('bare') > 0", [['ap', true]])
  await ask(b, 'insert into t select from generate_series(1, 2)')
  // So also where no other trigger is at work.
  await sql(
    b,
    'set session_replication_role = replica; set alopex.replica_replays = on; insert into t default values',
    { database: 'postgres' },
  )
  await untilAnswer(a, 'select max(id), min(n) from t', [[7, -31]])
  const path = (name: string) => join(dirname(a.folder), name)

  await cli(a, 'backup', path('backups'))
  await program(process.execPath, [bin('alopex-cli'), 'restore', path('backups'), path('restored')])
  const copy = await start('restored', '--mode', 'primary')
  for (const [name, ...only] of [['whole'], ['one', '--table', 't']] as const) {
    await ask(copy, `create database ${name}`)
    await cli(a, 'export', '-d', 'postgres', '--to', path(`${name}.parquet`), ...only)
    expect(await cli(copy, 'import', path(`${name}.parquet`), '-d', name)).toMatchObject({ code: 0 })
  }
  const migrate = ['migrate', '--from', `${a.host}:${a.port}/postgres`, '-d']
  expect.soft(await command(copy, ...migrate, 'switched', '--switch')).toContain('alopex-cluster consistency cp')
  expect.soft(await ask(copy, "select from pg_database where datname = 'switched'")).toEqual([])
  expect(await command(copy, ...migrate, 'migrated')).toContain('public.bare goes on skipping')

  for (const database of ['postgres', 'whole', 'one', 'migrated']) {
    const added = await sql(copy, 'insert into t select from generate_series(1, 2) returning *', { database })
    expect.soft(added.join(' '), database).toBe('8,-36 9,-41')
  }
  for (const database of ['postgres', 'migrated'])
    expect(await sql(copy, "select from pg_trigger where tgrelid = 't'::regclass", { database })).toEqual([])
  // No row tells that the other peer has given out 3.
  expect(await ask(copy, "select nextval('bare'), nextval('bare')")).toEqual([['2', '4']])
  expect(copy.said).toContain('ALTER SEQUENCE public.bare INCREMENT BY 1')
})

test('a reader that stays in its transaction does not hold up the way back', {
  tags: 'slow',
  timeout: LIMIT_MS,
}, async () => {
  const { a, b } = await pair('create table t (id serial primary key)')
  await command(a, 'consistency', 'ap')
  const reader = await connect(a)
  await reader.query('begin; table t')
  expect(await command(a, 'consistency', 'cp')).toContain('it was ap')
  await expect(reader.query('commit')).rejects.toThrow()
  await ask(b, 'insert into t default values')
  expect(await ask(a, 'select alopex_consistency(), count(*)::int from t')).toEqual([['cp', 1]])
})

test('a prepared transaction on any peer is named, and all go on', { tags: 'slow', timeout: LIMIT_MS }, async () => {
  const start = nodeStarter()
  const preparing = ['-c', 'max_prepared_transactions=1']
  const a = await start('a', ...preparing)
  await ask(a, 'create table t (id serial primary key)')
  const b = await start('b', ...preparing, '--mode', 'replica', ...following(a))
  await command(a, 'consistency', 'ap')
  for (const [at, work] of [
    [a, 'table t'],
    [b, 'insert into t default values'],
  ] as const) {
    await ask(at, `begin; ${work}; prepare transaction 'x'`)
    expect(await command(a, 'consistency', 'cp')).toContain('transaction "x" is prepared')
    await untilAnswer(at, 'insert into t default values', [])
    await ask(at, "commit prepared 'x'")
  }
  // Too late to be named. Its session may have been ended by then.
  const late = await connect(a)
  await late.query('begin; table t')
  await ask(a, "select alopex_set_consistency('cp')")
  await Promise.allSettled([late.query("prepare transaction 'late'")])
  await untilAnswer(a, 'select alopex_consistency(), count(*)::int from pg_prepared_xacts', [['cp', 0]])
  expect(await ask(a, 'select count(*)::int from t')).toEqual([[3]])
})
