/** Sessions are the cluster's: each is seen, cancelled, ended and notified from every node. */
import { once } from 'node:events'
import { connect as openSocket } from 'node:net'
import { expect, test } from 'vitest'
import { ask, connect, following, LIMIT_MS, nodeStarter, untilAnswer, waitForReplicas } from '../support/cluster.ts'

test(
  'activity, cancel, terminate and NOTIFY reach over all nodes; a frozen node’s locks are freed',
  async () => {
    const start = nodeStarter()
    const first = await start('first', '--mode', 'primary')
    const second = await start('second', '--mode', 'replica', ...following(first))
    const third = await start('third', '--mode', 'replica', ...following(first))
    await ask(
      first,
      'create role nobody login replication; create table held (id int primary key); insert into held values (1)',
    )
    const client = await connect(second)
    await expect(client.query("select alopex_backup_changes('7f3c', null)")).rejects.toMatchObject({ code: '0A000' })
    const pidOf = async () => (await client.query('select pg_backend_pid() as pid')).rows[0].pid
    const pid = await pidOf()
    const seen = `select state, query from pg_stat_activity where pid = ${pid}`

    // Answered there, and passed on to the primary.
    for (const sql of ['select pg_sleep(600)', 'select pg_sleep(600) from held for update']) {
      for (const node of [first, second, third]) {
        const cancelled = expect(client.query(sql)).rejects.toMatchObject({ code: '57014' })
        await untilAnswer(node, seen, [['active', sql]])
        expect(await ask(node, `select pg_cancel_backend(${pid})`)).toEqual([[true]])
        await cancelled
      }
    }

    // A client's own request, at the wrong node.
    const cancelled = expect(client.query('select pg_sleep(601)')).rejects.toMatchObject({ code: '57014' })
    await untilAnswer(third, seen, [['active', 'select pg_sleep(601)']])
    const { secretKey } = client as unknown as { secretKey: number }
    const request = Buffer.from(Int32Array.of(16, 80_877_102, pid, secretKey).buffer).swap32()
    openSocket(third.port, third.host).end(request)
    await cancelled

    await ask(
      first,
      `create view sessions as select pid from pg_stat_activity;
       create function in_sql() returns int stable language sql as 'select count(*) from sessions where pid = ${pid}';
       create function in_plpgsql() returns int stable language plpgsql as 'begin return in_sql(); end'`,
    )
    for (const call of ['in_sql()', 'in_plpgsql()', 'max(in_sql())'])
      expect(await ask(first, `select ${call}`)).toEqual([[1]])
    const stranger = await connect(first)
    await stranger.query(`begin; declare c cursor for select from sessions where pid = ${pid}`)
    expect((await stranger.query('fetch all c')).rowCount).toBe(1)
    await stranger.query('commit; create table copied as select * from sessions')
    await stranger.query('explain analyze select * from sessions')
    await stranger.query('set role nobody')
    await stranger.query('select pg_stat_clear_snapshot(), (select count(*) from pg_stat_activity)')
    await expect(stranger.query('select alopex_node_invite()')).rejects.toMatchObject({ code: '42501' })
    expect((await stranger.query(seen)).rows).toEqual([{ state: null, query: '<insufficient privilege>' }])
    await expect(stranger.query(`select pg_terminate_backend(${pid})`)).rejects.toMatchObject({ code: '42501' })

    const listener = await connect(third)
    await listener.query('listen news')
    const heard = once(listener, 'notification')
    await client.query("begin; notify news, 'hello'")
    expect(await pidOf()).toBe(pid)
    await client.query('commit')
    expect(await heard).toMatchObject([{ processId: pid, payload: 'hello' }])

    const ended = once(client, 'error')
    await ask(third, `select pg_terminate_backend(pid) from pg_stat_activity where pid = ${pid}`)
    expect(await ended).toMatchObject([{ code: '57P01' }])
    await untilAnswer(first, seen, [])

    // The primary's reason for ending a session is the only one that its client hears.
    const idler = await connect(third)
    const reasons: unknown[] = []
    idler.connection.on('errorMessage', ({ code }) => reasons.push(code))
    const closed = new Promise((resolve) => idler.once('end', resolve))
    await idler.query('begin; set local idle_in_transaction_session_timeout = 10')
    await closed
    expect(reasons).toEqual(['25P03'])

    await listener.query('begin; delete from held')
    await waitForReplicas(first, '2s')
    process.kill(third.pid, 'SIGSTOP')
    expect(await ask(first, 'select id from held for update')).toEqual([[1]])
    await third.kill()
  },
  LIMIT_MS,
)

test('a statement that runs for a dead node is ended; what is to be read from the primary is never older', {
  tags: 'slow',
  timeout: LIMIT_MS,
}, async () => {
  const start = nodeStarter()
  const first = await start('first', '--mode', 'primary')
  await waitForReplicas(first, '1h')
  const second = await start('second', '--mode', 'replica', ...following(first))
  const reading = await start('reading', '--mode', 'read-replica', ...following(first))
  const sleeping = 'select pg_advisory_lock(1), pg_sleep(3600)'
  const lost = expect((await connect(second)).query(sleeping)).rejects.toThrow()
  await untilAnswer(first, "select count(*)::int from pg_locks where locktype = 'advisory'", [[1]])
  await second.kill()
  await lost
  expect(await ask(first, 'select pg_advisory_lock(1)')).toEqual([['']])

  const reader = await connect(reading)
  await reader.query("set alopex.read_from = 'primary'")
  expect((await reader.query('select 1 as one')).rows).toEqual([{ one: 1 }])
  await ask(reading, "alter system set alopex.cluster_timeout = '1s'")
  await ask(reading, 'select pg_reload_conf()')
  await first.kill()
  await expect(reader.query('select 1')).rejects.toMatchObject({ code: '57P03' })
})

test('a long read on a replica keeps its snapshot and holds nobody up, as long as the setting allows', {
  tags: 'slow',
  timeout: LIMIT_MS,
}, async () => {
  const start = nodeStarter()
  const first = await start('first', '--mode', 'primary')
  await waitForReplicas(first, '1h')
  await ask(first, 'create table kept as select generate_series(1, 1000) as n; create table dropped as table kept')
  const second = await start('second', '--mode', 'replica', ...following(first))
  const reader = await connect(second)
  const count = async () => (await reader.query('select count(*)::int from kept')).rows
  await reader.query('begin isolation level repeatable read, read only')
  await reader.query('declare rows cursor for table dropped')
  expect(await count()).toEqual([{ count: 1000 }])
  for (const sql of [
    'delete from kept',
    'drop table dropped',
    'select pg_sleep(1)',
    'vacuum',
    'insert into kept values (0)',
  ])
    await ask(first, sql)
  await untilAnswer(second, 'table kept', [[0]])
  expect(await count()).toEqual([{ count: 1000 }])
  expect((await reader.query('fetch all rows')).rowCount).toBe(1000)

  const ended = once(reader, 'error')
  await ask(first, "alter system set alopex.max_replica_read = '1s'")
  await ask(first, 'select pg_reload_conf()')
  expect(await ended).toMatchObject([{ code: '40001' }])
})

test('a snapshot that a READ COMMITTED block has left behind counts as read', {
  tags: 'slow',
  timeout: LIMIT_MS,
}, async () => {
  const start = nodeStarter()
  const first = await start('first', '--mode', 'primary', '-c', 'alopex.max_replica_read=1s')
  await waitForReplicas(first, '1h')
  await ask(first, 'create table kept as select generate_series(1, 1000) as n')
  const second = await start('second', '--mode', 'replica', ...following(first))
  const [fetcher, exporter] = [await connect(second), await connect(second)]
  await fetcher.query('begin read only; declare rows cursor for table kept')
  await exporter.query('begin read only; select pg_export_snapshot()')
  const ended = new Set<unknown>()
  await ask(first, 'delete from kept')
  const goOn = async (): Promise<number> => {
    await ask(first, 'insert into kept values (0)')
    for (const client of [fetcher, exporter]) await client.query('table kept').catch(() => ended.add(client))
    return ended.size
  }
  await expect.poll(goOn).toBe(2)
})

test('a query that begins while its replica catches up misses no rows', {
  tags: 'slow',
  timeout: LIMIT_MS,
}, async () => {
  const start = nodeStarter()
  const first = await start('first', '--mode', 'primary')
  await waitForReplicas(first, '1s')
  await ask(first, 'create table t (id int primary key, n int); insert into t select generate_series(1, 2000), 0')
  const second = await start('second', '--mode', 'read-replica', ...following(first))
  const counts = new Set<number>()
  for (let round = 1; round <= 3; round++) {
    const readers = await Promise.all([1, 2, 3, 4].map(() => connect(second)))
    process.kill(second.pid, 'SIGSTOP')
    try {
      await ask(first, 'select pg_sleep(2.5)')
      for (let i = 0; i < 5; i++) await ask(first, `update t set n = ${round}`)
      await ask(first, 'vacuum t')
    } finally {
      process.kill(second.pid, 'SIGCONT')
    }
    const read = async (reader: (typeof readers)[number]): Promise<void> => {
      for (let n = 0; n !== round;) {
        const [row] = (await reader.query('select count(*)::int, max(n) from t')).rows
        counts.add(row.count)
        n = row.max
      }
    }
    await Promise.all(readers.map((reader) => read(reader).catch(({ code }) => expect(code).toBe('40001'))))
  }
  expect([...counts]).toEqual([2000])
})
