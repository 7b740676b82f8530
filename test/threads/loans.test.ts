/** Connections that another thread answers: their clients cannot tell. */
import { setTimeout as sleep } from 'node:timers/promises'
import { describe, expect, test } from 'vitest'
import { Gate } from '../../sql/executor/exchange/loans.ts'
import { timestamp } from '../../storage/keys/brand.ts'
import { bind, describe_, execute, flush, parse, query, type RawClient, sync } from '../server/raw-client.ts'
import { ask, connect, loans, NEVER_LENT, onThread, rig, rows, rowsOf, unnamed, withTables } from './lent.ts'

withTables(
  `create extension pg_stat_statements; create type mood as enum ('sad', 'glad'); create role clerk login;
    create table t (id int primary key, v int, name text unique, at timestamptz, m mood, j jsonb, n numeric);
    insert into t select i, i % 7, 'né ' || i, timestamptz '2020-01-01 00:00+00' + i * interval '1 day', 'glad',
      jsonb_build_object('a', i), i / 3.0 from generate_series(-5, 200) i;
    create table counter (id int primary key, n int, at timestamptz); insert into counter values (1, 0), (2, 0);
    create table kept (id int primary key, tenant int); insert into kept values (1, 1), (2, 2); analyze t`,
)
const POINT = query('select v from t where id = 1')

const NAMED = [parse('p', 'select * from t where id = $1'), sync]
const SETTINGS = "set timezone = 'Asia/Tokyo'; set datestyle = german; set shop.tenant = 5"
async function pair(): Promise<[RawClient, RawClient]> {
  const both: [RawClient, RawClient] = [await connect(), await connect(NEVER_LENT)]
  for (const client of both) await ask(client, query(SETTINGS), ...NAMED)
  return both
}

describe('the other thread answers as the session does', () => {
  test.each<[string, Buffer[]]>([
    ['literals', [query('select * from t where id = 3'), query('select * from t where id = -4')]],
    ['literals that stay', [query('select 1, v from t where id = 3'), query('select 2, v from t where id = 999')]],
    ['a text as key', [query("select id from t where name = 'x'")]],
    ['no literals', [query('select count(*), max(at), current_user from t')]],
    ['a named statement', [bind('', 'p', ['7']), execute(), bind('', 'p', [null]), execute(), sync]],
    ['binary values', [bind('', 'p', [Buffer.from([0, 0, 0, 9])], [1], [1]), describe_('P'), execute(), sync]],
    ['a format a column', [bind('', 'p', ['9'], [], [0, 1, 0, 1, 0, 1, 0]), describe_('P'), execute(), sync]],
    ['a description', [describe_('S', 'p'), sync, bind('', 'p', ['1']), execute(), sync]],
    ['a range', unnamed('select name, n from t where id between $1 and $2 order by v, id', ['3', '150'])],
    ['a join', unnamed('select a.id, b.m from t a join t b on b.id = a.v where a.name = $1', ['né 12'])],
    [
      'a limit of rows',
      [...unnamed('select id from t where id > $1', ['197'], 3), bind('', '', ['198']), execute('', 3), sync],
    ],
    ['settings', unnamed("select at::text from t where id = current_setting('shop.tenant')::int")],
  ])('%s', async (_, messages) => {
    const [lent, home] = await pair()
    const expected = await ask(home, ...messages)
    expect(expected.filter((line) => line.startsWith('E '))).toEqual([])
    expect(await onThread(lent, ...messages)).toEqual(expected)
  })
})

describe('the session answers the rest', () => {
  test.each<[string, Buffer[]]>([
    ['an error behind an answer', [bind('', 'p', ['7']), execute(), bind('', 'p', ['x']), execute(), sync, POINT]],
    ['a wrong count of values', [bind('', 'p', []), execute(), sync]],
    ['a portal that has run', [bind('', 'p', ['7']), execute(), execute(), sync]],
    ['a named portal', [bind('c', 'p', ['7']), execute('c'), sync]],
    ['a name that is taken', NAMED],
    ['the unnamed statement, which a Query has dropped', [bind('', '', ['7']), execute(), sync]],
    ['a transaction', [POINT, query('begin'), POINT, query('rollback')]],
    ['a write', [query('update t set v = v where id = 1')]],
    ['a long answer', [query("select repeat('x', 3000) from t")]],
    ['a notice', [query(`select v as ${'v'.repeat(70)} from t where id = 1`)]],
  ])('%s', async (_, messages) => {
    const [lent, home] = await pair()
    for (let round = 0; round < 2; round++) {
      await onThread(lent, ...unnamed('select v from t where id = $1', ['1']))
      await ask(home, POINT)
      await onThread(lent, POINT)
      expect(await ask(lent, ...messages)).toEqual(await ask(home, ...messages))
    }
  })
  test('messages without their Sync, and half a message', async () => {
    const [lent] = await pair()
    await onThread(lent, bind('', 'p', ['1']), execute(), sync)
    lent.send(bind('', 'p', ['1']), flush, execute().subarray(0, 3))
    expect(await lent.until('2')).toEqual(['2'])
    lent.send(execute().subarray(3))
    expect(await ask(lent, sync)).toEqual([expect.stringMatching(/^D 1\|1\|/), 'C SELECT 1', 'Z I'])
  })
  test('with the unnamed statement that the other thread was given last', async () => {
    const client = await connect()
    const [first, second] = [unnamed('select $1::int + 1', ['1']), unnamed('select $1::int + 2', ['1'])]
    await onThread(client, ...first, ...second)
    await onThread(client, ...first)
    expect(rowsOf(await ask(client, bind('c', '', ['5']), execute('c'), sync))).toEqual(['6'])
  })
  test('a client that reads late gets all its answers, in order', async () => {
    const client = await connect()
    const long = (id: number) => unnamed("select $1::int, repeat('x', 200000)", [`${id}`])
    await onThread(client, ...long(0))
    client.socket.pause()
    let sent = 0
    const [loan] = loans
    const isBack = () => {
      client.send(...long(++sent))
      return !loans.has(loan!)
    }
    await expect.poll(isBack, { interval: 2 }).toBe(true)
    client.socket.resume()
    for (let id = 1; id <= sent; id++) expect(rowsOf(await client.until('Z'))).toEqual([`${id}|${'x'.repeat(200_000)}`])
  })
})

describe('what others do', () => {
  const COUNTER = query('select n, at <= now() from counter where id = 1')
  test('is seen as soon as it is committed', async () => {
    const client = await connect()
    for (let n = 1; n <= 40; n++) {
      await onThread(client, COUNTER)
      const update = `update counter set n = ${n}, at = clock_timestamp() where id = 1`
      if (n % 4 > 0) await rows(rig.admin, update)
      else await ask(rig.admin, query(`begin; ${update}; prepare transaction 'a'`), query("commit prepared 'a'"))
      if (n % 10 === 0) await rows(rig.admin, 'vacuum counter')
      expect(rowsOf(await ask(client, COUNTER))).toEqual([`${n}|t`])
    }
  })
  test('a lock is waited for', async () => {
    const client = await connect()
    await onThread(client, POINT)
    rig.losesRecalls = true
    await rows(rig.admin, 'begin; lock table t')
    const answer = ask(client, POINT)
    await expect.poll(() => rows(rig.admin, 'select mode from pg_locks where not granted')).toEqual(['AccessShareLock'])
    await rows(rig.admin, 'commit')
    expect(rowsOf(await answer)).toEqual(['1'])
  })
  test('rights and policies hold from their commit on', async () => {
    const KEPT = unnamed('select id from kept')
    await rows(rig.admin, 'grant select on kept to clerk')
    const clerk = await connect('-c force_parallel_mode=on', 'clerk')
    expect(rowsOf(await onThread(clerk, ...KEPT))).toEqual(['1', '2'])
    // Its plan is there, from another session.
    await ask(rig.admin, POINT)
    expect(rowsOf(await ask(clerk, POINT))).toEqual(['ERROR 42501 permission denied for table t'])
    await rows(rig.admin, 'alter table kept enable row level security; create policy p on kept using (tenant = 2)')
    expect(rowsOf(await onThread(clerk, ...KEPT))).toEqual(['2'])
    rig.losesRecalls = true
    await rows(rig.admin, 'revoke select on kept from clerk')
    expect(rowsOf(await ask(clerk, ...KEPT))).toEqual(['ERROR 42501 permission denied for table kept'])
  })
  test.each([
    ['simple', (sql: string) => [query(sql)]],
    ['extended', unnamed],
  ])('a %s statement is seen there, and canceled', async (_, messagesOf) => {
    const client = await connect()
    const messages = messagesOf('select length(md5(repeat(name, 50000))) from t where id = 1')
    const CANCEL =
      "select pg_cancel_backend(pid) from pg_stat_activity where wait_event = 'Thread1' and state = 'active'"
    const attempt = async () => {
      await onThread(client, ...messages)
      const [lines] = await Promise.all([ask(client, ...messages), rows(rig.admin, CANCEL)])
      return rowsOf(lines)
    }
    await expect.poll(attempt, { interval: 1 }).toEqual(['ERROR 57014 canceling statement due to user request'])
    expect(await rows(rig.admin, CANCEL)).toEqual([])
    await rows(rig.admin, "select pg_cancel_backend(pid) from pg_stat_activity where wait_event = 'Thread1'")
    expect(rowsOf(await ask(client, ...messages))).toEqual(['32'])
  })
  test.each([false, true])('a session is seen with its thread, and ended (recalls lost: %s)', async (isLost) => {
    const client = await connect()
    const shown = "select query from pg_stat_activity where wait_event = 'Thread1'"
    const look = async () => {
      await onThread(client, POINT)
      await ask(client, query('select v from t where id = 2'))
      await new Promise((resolve) => setTimeout(resolve, 110))
      return rows(rig.admin, shown)
    }
    await expect.poll(look).toEqual(['select v from t where id = 2'])
    rig.losesRecalls = isLost
    const others = "from pg_stat_activity where pid <> pg_backend_pid() and backend_type = 'client backend'"
    expect(await rows(rig.admin, `select pg_terminate_backend(pid) ${others}`)).toEqual(['t'])
    if (isLost) client.send(POINT)
    expect(await client.rest()).toEqual(['E FATAL 57P01 terminating connection due to administrator command', 'closed'])
  })
  test('who listens stays with its session', async () => {
    const client = await connect()
    await onThread(client, POINT)
    await ask(client, query('listen news'), POINT)
    await rows(rig.admin, 'select pg_sleep(0.02)')
    expect(loans.size).toBe(0)
    await rows(rig.admin, "notify news, 'x'")
    expect(await client.until('A')).toEqual([expect.stringMatching(/news x$/)])
  })
})

test('who only notifies, or is reset by its pool, is still lent', async () => {
  const [lent, home] = await pair()
  await rows(home, 'listen jobs')
  await rows(lent, "unlisten *; begin; notify jobs, 'done'")
  await onThread(lent, POINT)
  await rows(lent, 'commit')
  expect((await home.until('A')).join()).toContain('done')
  expect(rowsOf(await onThread(lent, POINT))).toEqual(['1'])
})

test('statements are counted wherever they ran', async () => {
  const client = await connect()
  const counted = query('select name, m from t where id = 4')
  const calls = "select calls, rows from pg_stat_statements where query like 'select name, m%'"
  await onThread(client, counted)
  await expect.poll(() => loans.size, { timeout: 5000 }).toBe(0)
  const [before] = await rows(rig.admin, calls)
  for (let i = 0; i < 20; i++) await ask(client, counted)
  const after = Number.parseInt(before!, 10) + 20
  await expect.poll(() => rows(rig.admin, calls)).toEqual([`${after}|${after}`])
})

test('connections leave a thread that is full, and come back when it has room', async () => {
  const some = [await connect(''), await connect(''), await connect('')]
  const lent = async () => {
    for (let i = 0; i < 16; i++)
      for (const lines of await Promise.all(some.map((client) => ask(client, POINT)))) expect(lines).toContain('D 1')
    return loans.size
  }
  expect(await lent()).toBe(0)
  rig.busy = 1
  await expect.poll(lent).toBeGreaterThan(0)
  rig.busy = 0
  await expect.poll(lent).toBe(0)
})

test('a new connection goes to a thread that is less busy, before the first one is full', async () => {
  const lent = await connect()
  const asking = async (...clients: RawClient[]) => {
    for (let i = 0; i < 16; i++) for (const client of clients) await ask(client, POINT)
  }
  rig.busy = 0.8
  // A look that is under way would take this leap for a full thread. The next one then knows of no free cores yet.
  await sleep(250)
  await onThread(lent, POINT)
  const fresh = await connect('-c application_name=fresh')
  const LENT_ONES = "select application_name from pg_stat_activity where wait_event = 'Thread1'"
  await expect.poll(() => asking(lent, fresh).then(() => rows(rig.admin, LENT_ONES))).toContain('fresh')
})

test('a thread that ends takes only its connections with it', async () => {
  const [lent, home] = await pair()
  await onThread(lent, POINT)
  await rig.link.close()
  const lost = [...loans]
  loans.clear()
  // Unless it had gone back for being idle.
  if (lost.length > 0)
    expect(await lent.rest()).toEqual(['E FATAL XX000 terminating connection because its thread has ended', 'closed'])
  expect(rig.opened.warnings.splice(0)).toEqual([expect.stringContaining('thread 1 has ended')])
  expect(rowsOf(await ask(home, POINT))).toEqual(['1'])
  lent.close()
  expect(rowsOf(await onThread(await connect(), POINT))).toEqual(['1'])
})

test('garbage collection spares what a thread reads', () => {
  const gate = Gate.of(2)
  gate.publish(timestamp(5), 0)
  expect(gate.enter(2)).toBe(5)
  gate.publish(timestamp(9), 0)
  expect([gate.enter(1), gate.oldest()]).toEqual([9, 5])
  gate.keep(2, 5)
  gate.leave(2)
  expect(gate.oldest()).toBe(5)
  gate.keep(2, 0)
  expect(gate.oldest()).toBe(9)
})
