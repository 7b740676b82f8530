/** `replication lost` where the stores have collected the versions that it would like to read. */
import { spawn } from 'node:child_process'
import { expect, onTestFinished, test } from 'vitest'
import { eachOnce, type LostRow, lostChanges, printLost } from '../../cluster-cli/replication/replication.ts'
import { ask, following, LIMIT_MS, nodeStarter, untilAnswer, waitForReplicas } from '../support/cluster.ts'
import { cli } from '../support/doors.ts'

test('every lost change is listed, and none is replayed over a newer one', { timeout: LIMIT_MS }, async () => {
  const start = nodeStarter()
  const first = await start('first', '--replication', 'async')
  // Written before there is a log.
  await ask(
    first,
    `create table t (id int primary key, note text); insert into t select generate_series(1, 6), 'old';
     create table keyless (note text); insert into keyless values ('old');
     create table widened (n int); insert into widened values (1);
     create table loaded (id int primary key, note text); insert into loaded values (1, 'old'), (2, 'old');
     create type mood as enum ('sad'); create domain temper as mood;
     create table moods (m temper primary key, n int); insert into moods values ('sad', 1)`,
  )
  const second = await start('second', '--mode', 'replica', ...following(first))
  await waitForReplicas(first, '100ms')
  await ask(first, "insert into t values (7, 'logged')")
  await untilAnswer(second, 'select count(*)::int from t', [[7]])

  await second.kill()
  await untilAnswer(first, "select state from alopex_nodes where name = 'second'", [['unreachable']])
  for (const text of [
    ...[1, 2, 5, 7].map((id) => `update t set note = 'lost' where id = ${id}`),
    ...[3, 4, 6].map((id) => `delete from t where id = ${id}`),
    "update keyless set note = 'lost'",
    'update moods set n = 2',
    'alter table widened alter n type bigint',
    "select lo_from_bytea(77, 'x')",
    // So large that it is a load.
    `delete from loaded where id = 1; update loaded set note = 'loaded'; insert into loaded values (3, 'loaded');
     create materialized view ballast as select repeat('x', 100000) from generate_series(1, 350)`,
    "update loaded set note = 'lost'",
    'vacuum',
  ])
    await ask(first, text).then(() => ask(first, 'select pg_sleep(0.002)'))
  await first.kill()

  await second.start()
  await cli(second, 'replication', 'promote', '--force')
  await ask(
    second,
    `update t set note = 'newer' where id in (1, 3, 7); delete from t where id in (2, 4);
     update keyless set note = 'newer'; alter table widened alter n type bigint`,
  )
  // A new primary keeps what an absent node may be reading, until one of its looks, each second, finds that node gone.
  await waitForReplicas(second, '100ms')
  await ask(second, 'select pg_sleep(2)')
  await ask(second, 'vacuum')
  await first.start()
  await untilAnswer(first, 'select count(*) > 0 from alopex_lost', [[true]])

  const { lost } = await lostChanges({ host: '127.0.0.1', port: second.port, user: 'postgres', database: 'postgres' })
  const told = (relation: string) =>
    lost.filter((row) => row.relation === relation).map((row) => `${row.change} ${row.row}`)
  expect
    .soft(told('public.t'))
    .toEqual([
      ...[1, 2, 5, 7].map((id) => `update {"id":"${id}","note":"lost"}`),
      'delete {"id":"3"}',
      'delete {"id":"4"}',
      'delete {"id":"6","note":"old"}',
    ])
  expect.soft(lost.map(({ sql }) => sql).join()).toContain("id = '7' AND note = 'logged'")
  expect.soft(told('large object 77')).toHaveLength(1)

  const refusals: string[] = []
  for (const block of blocksOf(lost))
    await ask(second, `set plpgsql.check_asserts = off; ${block}`).catch(({ code }) => refusals.push(code))
  expect.soft(refusals).toEqual(Array(7).fill('P0004'))
  const rowsOf = async (table: string) => (await ask(second, `select x::text from ${table} x order by 1`)).join(' ')
  expect(await Promise.all(['t', 'keyless', 'moods', 'widened', 'loaded'].map(rowsOf))).toEqual([
    '(1,newer) (3,newer) (5,lost) (7,newer)',
    '(newer)',
    '(sad,2)',
    '(1)',
    '(2,lost) (3,lost)',
  ])
})

test('prepared transactions are named, and sync notes each replayed row once', {
  tags: 'slow',
  timeout: LIMIT_MS,
}, async () => {
  const start = nodeStarter()
  const first = await start('first', '--replication', 'async', '-c', 'max_prepared_transactions=5')
  await ask(
    first,
    `create table t (id int primary key); insert into t values (1); create table later (id int primary key);
     create table synced (id int primary key) with (alopex.sync = on)`,
  )
  await ask(first, "begin; delete from t; prepare transaction 'it''s 100 %'")
  await ask(first, "begin; insert into t values (2); prepare transaction 'undone'")
  const second = await start('second', '--mode', 'replica', ...following(first))
  await waitForReplicas(first, '100ms')
  await second.kill()
  await untilAnswer(first, "select state from alopex_nodes where name = 'second'", [['unreachable']])
  for (const text of [
    "commit prepared 'it''s 100 %'",
    "rollback prepared 'undone'",
    "begin; insert into t values (3); prepare transaction 'über'",
    'insert into later values (1)',
    'insert into synced values (1)',
  ])
    await ask(first, text).then(() => ask(first, 'select pg_sleep(0.002)'))
  await first.kill()

  await second.start()
  await cli(second, 'replication', 'promote', '--force')
  await ask(second, 'alter table later set (alopex.sync = on)')
  await first.start()
  await untilAnswer(first, 'select count(*) > 0 from alopex_lost', [[true]])
  const { lost } = await lostChanges({ host: '127.0.0.1', port: second.port, user: 'postgres', database: 'postgres' })
  expect(lost.slice(0, 4).map(({ change, relation }) => `${change} ${relation}`)).toEqual([
    "end transaction 'it''s 100 %'",
    'delete public.t',
    "end transaction 'undone'",
    "prepare transaction 'über'",
  ])
  const refusals: string[] = []
  for (const block of blocksOf(lost)) await ask(second, block).catch(({ message }) => refusals.push(message))
  expect(refusals).toEqual(Array(2).fill(expect.stringContaining('is prepared again')))
  const noted = await ask(second, 'select table_name from alopex_sync.outbox order by 1')
  expect(noted.flat()).toEqual([expect.stringMatching(/later$/), expect.stringMatching(/synced$/)])
})

const blocksOf = (lost: readonly LostRow[]): readonly string[] => printLost(lost).match(/^DO .*?^END \$lost\$;/gms)!

test('what several nodes have lost is told once, in its order', () => {
  const change = { committed_at: '', database: 'd', relation: 't', change: 'insert', row: null }
  const of = (node: string, ...times: number[]) =>
    times.map((seconds) => ({ ...change, node, seconds, sql: `${seconds}` }))
  const told = eachOnce([of('a', 2, 3), of('b', 2, 3, 3, 4), of('c', 1)])
  expect(told.map(({ node, sql }) => node + sql)).toEqual(['c1', 'a2', 'b3', 'b3', 'b4'])
})

test('a program that stands in for the old primary says that something is lost', {
  tags: 'slow',
  timeout: LIMIT_MS,
}, async () => {
  const start = nodeStarter()
  const first = await start('first', '--replication', 'async')
  const second = await start('second', '--mode', 'replica', ...following(first))
  await ask(first, 'create table t (n int)')
  await untilAnswer(second, 'table t', [])
  await second.kill()
  await ask(first, 'insert into t values (1)')
  await first.kill()
  await second.start()
  await cli(second, 'replication', 'promote', '--force')
  await untilAnswer(second, 'select pg_is_in_recovery()', [[false]])

  const script = `import { Database } from '${new URL('../../server/library/alopex.ts', import.meta.url)}'
    await Database.open(process.argv[1]); setInterval(() => {}, 1000)`
  const program = spawn(process.execPath, ['--input-type=module', '-e', script, first.folder])
  onTestFinished(() => void program.kill('SIGKILL'))
  let said = ''
  program.stderr.on('data', (text) => (said += text))
  await expect.poll(() => said).toContain('are lost: alopex-cli replication lost')
})
