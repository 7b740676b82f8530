/** What a session asks of a replica holds however it is said; and a cancel meets the statement that it was meant for. */
import { once } from 'node:events'
import { connect as dial } from 'node:net'
import { setTimeout as sleep } from 'node:timers/promises'
import pg from 'pg'
import { expect, test } from 'vitest'
import { cancelRequest } from '../../server/pgwire/startup-packet.ts'
import { ask, connect, following, LIMIT_MS, nodeStarter, untilAnswer } from '../support/cluster.ts'

async function pair() {
  const start = nodeStarter()
  const primary = await start('first', '--mode', 'primary')
  const replica = await start('second', '--mode', 'replica', ...following(primary))
  await ask(primary, 'create table t as select 0 as n')
  await untilAnswer(replica, 'table t', [[0]])
  return { primary, replica }
}

async function cancel(client: pg.Client & { processID?: number; secretKey?: number }): Promise<void> {
  const socket = dial(client.port, '127.0.0.1').end(cancelRequest(client.processID!, client.secretKey!))
  await once(socket.resume(), 'close')
}

test('in the message of the query, and when connecting', { tags: 'slow', timeout: LIMIT_MS }, async () => {
  const { primary, replica } = await pair()
  const [writer, reader] = [await connect(primary), await connect(replica)]
  const shown = async (client: pg.Client, text: string) => [await client.query(text)].flat().flatMap(({ rows }) => rows)
  const ways: Record<string, (token: string) => Promise<unknown>> = {
    token: (token) => shown(reader, `set alopex.session_token = '${token}'; table t`),
    staleness: () => shown(reader, 'set local alopex.max_staleness = 0; table t'),
    async primary() {
      await reader.query('begin read only')
      await reader.query("set local alopex.read_from = 'primary'")
      return shown(reader, 'table t; commit')
    },
    async connecting(token) {
      const options = `-c alopex.session_token=${token}`
      const client = new pg.Client({ host: '127.0.0.1', port: replica.port, user: 'postgres', options })
      await client.connect()
      return shown(client, 'table t').finally(() => client.end())
    },
  }
  for (const [name, read] of Object.entries(ways))
    for (let round = 0; round < 20; round++) {
      const { rows } = await writer.query('update t set n = n + 1 returning n')
      const [{ token }] = await shown(writer, "select current_setting('alopex.session_token') as token")
      expect(await read(token), name).toEqual(rows)
    }

  await reader.query('set alopex.pass_writes = off')
  const warned = once(reader, 'notice')
  await reader.query('begin isolation level serializable; commit; reset alopex.pass_writes')
  expect((await warned)[0].message).toContain('is REPEATABLE READ')

  await reader.query('begin read only')
  await reader.query("set local alopex.read_from = 'primary'")
  await primary.kill()
  await reader.query({ name: 'end', text: 'rollback' })
  expect(await shown(reader, 'table t')).toEqual([{ n: 80 }])
})

test('a cancel ends a first write, and spares the statement after its own', {
  tags: 'slow',
  timeout: LIMIT_MS,
}, async () => {
  const { primary, replica } = await pair()
  const client = await connect(replica)
  await client.query('table t')
  process.kill(primary.pid, 'SIGSTOP')
  const write = client.query('insert into t select 1 from pg_sleep(5)').catch(({ code }) => code)
  for (let i = 0; i < 3; i++) await sleep(200).then(() => cancel(client))
  process.kill(primary.pid, 'SIGCONT')
  expect(await write).toBe('57014')

  await client.query('begin; update t set n = 2')
  for (let round = 0; round < 20; round++) {
    await cancel(client)
    expect((await client.query('select n from t, pg_sleep(0.02)')).rows).toEqual([{ n: 2 }])
  }
})

test('notices wait for a client that does not read', { tags: 'slow', timeout: LIMIT_MS }, async () => {
  const { primary, replica } = await pair()
  const client = await connect(replica)
  let notices = 0
  client.on('notice', () => notices++)
  client.connection.stream.pause()
  const done = client.query("do $$ begin for i in 1..20000 loop raise notice '%', repeat('x', 10000); end loop; end $$")
  await untilAnswer(
    primary,
    "select wait_event_type from pg_stat_activity where query like 'do %' and state = 'active'",
    [['Client']],
  )
  client.connection.stream.resume()
  await done
  expect(notices).toBe(20000)
})

test('without a primary, logins do not wait for its last write for good', { timeout: LIMIT_MS }, async () => {
  const { primary, replica } = await pair()
  await ask(replica, 'update t set n = 1')
  await primary.kill()
  const msToRead = async () => {
    const begun = performance.now()
    await ask(replica, 'table t')
    return performance.now() - begun
  }
  await expect.poll(msToRead).toBeLessThan(1900)
})

test('a pool at a replica reads what it has written, or heard of', { timeout: LIMIT_MS }, async () => {
  const { primary, replica } = await pair()
  const [writer, reader, listener] = [await connect(replica), await connect(replica), await connect(replica)]
  const elsewhere = await connect(primary)
  await listener.query('listen changed')
  const ways: Record<string, (n: number) => Promise<unknown>> = {
    simple: (n) => writer.query(`update t set n = ${n}`),
    extended: (n) => writer.query('update t set n = $1', [n]),
    async block(n) {
      await writer.query('begin')
      await writer.query('update t set n = $1', [n])
      await writer.query('commit')
    },
    'before an error': (n) =>
      expect(writer.query(`begin; update t set n = ${n}; commit; select 1 / 0`)).rejects.toThrow('division by zero'),
    notice: (n) =>
      Promise.all([
        once(writer, 'notice').then(async () => expect((await reader.query('table t')).rows).toEqual([{ n }])),
        writer.query(`do $$ begin update t set n = ${n}; commit; raise notice 'done'; perform pg_sleep(0.02); end $$`),
      ]),
    'another table': (n) => writer.query(`drop table t; create table t as select ${n} as n`),
    notified: (n) =>
      Promise.all([once(listener, 'notification'), elsewhere.query(`update t set n = ${n}; notify changed`)]),
  }
  let n = 0
  for (const [name, write] of Object.entries(ways))
    for (let round = 0; round < 20; round++) {
      await write(++n)
      expect((await reader.query('table t')).rows, name).toEqual([{ n }])
    }

  await writer.query('create table u (n int primary key); create sequence s')
  for (n = 1; n <= 20; n++) {
    await writer.query("select setval('s', $1)", [n])
    expect((await reader.query('select last_value::int as n from s')).rows).toEqual([{ n }])
    await elsewhere.query(`begin; insert into u values (${n})`)
    const met = writer.query(`insert into u values (${n}) ${n % 2 === 0 ? 'on conflict do nothing' : ''}`)
    const shown = met.then(String, String).then(() => reader.query('select max(n) as n from u'))
    await elsewhere.query('commit')
    expect((await shown).rows).toEqual([{ n }])
  }
})
