/** Cell division, and the two consistencies. A node that is killed is one that the others cannot reach; nodes that run in turns are partitioned. */
import { watch } from 'node:fs'
import { expect, test } from 'vitest'
import { VERSION } from '../../replication/transport/version.ts'
import type { ClusterNode } from '../../server/http/cluster.ts'
import { UNFINISHED } from '../../server/store-files.ts'
import { connect, following, LIMIT_MS, nodeStarter, waitForReplicas } from '../support/cluster.ts'
import { basic, cli, http, sql, urlOf } from '../support/doors.ts'
import { rounds } from '../support/rounds.ts'
import { freePort, type TestServer } from '../support/server.ts'

const divide = (at: TestServer, endpoint: string, more = {}) =>
  http(at, 'POST /v1/cluster/divide', { endpoint, ...more })
const choose = (at: TestServer, consistency: string, more = {}) =>
  http(at, 'POST /v1/cluster/consistency', { consistency, ...more })
const query = (at: TestServer, text: string) => http(at, 'POST /v1/query', { sql: text })
const status = async (at: TestServer) => (await http(at, 'GET /v1/cluster/status')).json
const outcome = ({ status, json }: Awaited<ReturnType<typeof http>>) => [status, json.error?.message ?? json]

test('a cell divides, and writes only while all of it is there', { timeout: LIMIT_MS }, async () => {
  const start = nodeStarter()
  const [a, b] = await Promise.all([start('a', '-c', 'max_prepared_transactions=1'), start('b')])
  await sql(a, 'create table t (id serial primary key); insert into t select from generate_series(1, 1000)')
  await sql(a, 'create role app login')
  for (const [path, body] of [
    ['cluster/divide', { endpoint: urlOf(b) }],
    ['cluster/consistency', { consistency: 'cp' }],
    ['mesh/ingest', { primary: `127.0.0.1:${b.port}`, token: 'x' }],
  ] as const)
    expect((await http(a, `POST /v1/${path}`, body, basic('app'))).status).toBe(403)
  await expect(sql(a, `select alopex_divide('${urlOf(b)}')`, { user: 'app' })).rejects.toMatchObject({ code: '42501' })
  for (const endpoint of ['', 'ftp://localhost', `${urlOf(b)}/x`]) expect((await divide(a, endpoint)).status).toBe(400)
  expect(outcome(await divide(a, `http://127.0.0.1:${await freePort()}`))).toEqual([
    503,
    expect.stringMatching(/refused$/),
  ])
  expect(outcome(await divide(b, urlOf(a)))).toEqual([409, expect.stringMatching(/has data/)])
  expect((await choose(a, 'ap')).status).toBe(409)
  expect(await sql(a, 'select from alopex_nodes')).toEqual([])

  // One that is not let in is what it was.
  const token = (await cli(b, 'token', 'create')).out.trim()
  await sql(b, `alter role alopex password 'secret'`)
  const wrong = { primary: `127.0.0.1:${a.port}`, token: `00000000.${'x'.repeat(32)}` }
  expect((await http(b, 'POST /v1/mesh/ingest', wrong)).status).toBe(401)
  expect((await http(b, 'POST /v1/mesh/ingest', wrong, { authorization: `Bearer ${token}` })).status).toBe(409)
  expect(outcome(await divide(a, urlOf(b)))).toEqual([409, expect.stringMatching(/answered 401/)])

  const { json } = await divide(a, urlOf(b), { token })
  expect(json).toEqual({ replica_agent_id: 'b', blocks_pushed: expect.any(Number), endpoint: urlOf(b) })
  expect(json.blocks_pushed).toBeGreaterThan(0)
  expect(await sql(b, 'select count(*)::int, pg_is_in_recovery() from t')).toEqual([[1000, true]])
  await expect
    .poll(async () => (await status(a)).nodes.map((node: ClusterNode) => [node.endpoint, node.role, node.reachable]))
    .toEqual([
      [urlOf(a), 'primary', true],
      [urlOf(b), 'replica', true],
    ])

  expect((await choose(b, 'cp')).json).toEqual({ consistency: 'cp', previous: 'cp' })
  await expect.poll(() => sql(a, `select from pg_stat_activity where application_name = 'alopex peer'`)).toEqual([])
  expect((await query(b, 'insert into t default values')).status).toBe(200)
  await sql(a, "begin; insert into t (id) values (-1); prepare transaction 'late'")
  // A node that is stopped seems to be there for a moment: no write succeeds without it.
  await waitForReplicas(a, '1s')
  process.kill(b.pid, 'SIGSTOP')
  const { error } = (await query(a, 'insert into t (id) values (0)')).json
  const written = (await sql(a, 'select from t where id = 0')).length
  expect([
    ['AX003', 1],
    ['57P03', 0],
  ]).toContainEqual([error?.code, written])
  await waitForReplicas(a, '10s')
  await b.kill()
  await expect.poll(() => status(a)).toMatchObject({ partitioned: true, consistency: 'cp', quorum: 'all' })
  const lastSync = async () => (await status(a)).nodes[1].last_sync_ms
  const stoppedAt = await lastSync()
  expect(stoppedAt).toBeGreaterThan(0)
  await expect.poll(async () => (await query(a, 'delete from t where id = 1')).status).toBe(503)
  await expect(sql(a, 'insert into t default values')).rejects.toMatchObject({ code: '57P03' })
  await expect(sql(a, "commit prepared 'late'")).rejects.toMatchObject({ code: '57P03' })
  expect((await query(a, 'select 1 from t')).status).toBe(200)
  expect((await choose(a, 'ap')).status).toBe(503)
  expect(await lastSync()).toBe(stoppedAt)
  await b.start()
  await expect.poll(async () => (await query(a, 'insert into t default values')).status).toBe(200)
  await sql(a, "rollback prepared 'late'")
  await choose(a, 'cp', { quorum: 'majority' })
  expect((await status(a)).quorum).toBe('majority')
})

test('nodes write apart, merge on heal, and become replicas again', { timeout: LIMIT_MS }, async () => {
  const start = nodeStarter()
  const [a, b, c] = await Promise.all([start('a'), start('b'), start('c')])
  await sql(
    a,
    `create table notes (id serial primary key, title text, likes int default 0, code int unique);
     insert into notes (title) values ('one'), ('two'), ('three');
     alter table notes set (alopex.sync = on, alopex.sync_counters = 'likes');
     update notes set likes = 5 where id = 1;
     create table events (id bigint generated always as identity primary key, node text);
     create table keyless (n int)`,
  )
  await sql(a, 'create sequence tickets', { database: 'postgres' })
  const ticket = async (at: TestServer) => (await sql(at, "select nextval('tickets')", { database: 'postgres' }))[0]![0]
  await http(a, 'PUT /kv?key=k', 'first')
  expect(outcome(await divide(a, urlOf(b)))).toEqual([200, expect.anything()])
  await sql(b, `select alopex_divide('${urlOf(c)}')`)
  await expect.poll(async () => (await status(a)).partitioned).toBe(false)

  // Under load: what is answered must be there in the end.
  const answered: string[] = []
  let isWriting = true
  const writing = [a, b].map(async (at) => {
    for (let i = 0; isWriting; i++) {
      const mark = `${at.port} ${i}`
      if ((await query(at, `insert into events (node) values ('${mark}')`)).status === 200) answered.push(mark)
      await new Promise((resolve) => setTimeout(resolve, 100))
    }
  })
  expect((await choose(c, 'ap')).json).toEqual({
    consistency: 'ap',
    previous: 'cp',
    read_only: ['alopex.public.keyless'],
  })
  isWriting = false
  await Promise.all(writing)
  expect((await choose(b, 'ap')).json).toEqual({ consistency: 'ap', previous: 'ap' })
  for (const text of [
    'insert into keyless values (1)',
    'create table more ()',
    'truncate events',
    'create role r',
    "create temp table beside (); comment on table events is 'lost'",
    "analyze events; comment on column events.id is 'lost'",
    'select lo_create(0)',
    "select setval(pg_get_serial_sequence('events', 'id'), 1000)",
  ])
    await expect(sql(b, text)).rejects.toMatchObject({ code: '55000' })
  const tickets = await Promise.all([a, b, c, c].map(ticket))
  await sql(b, 'create temp table mine (id serial primary key); insert into mine default values')
  await sql(b, "create temp sequence own; select setval('own', 5)")
  await sql(
    b,
    `create temp table noted (id int constraint key primary key); comment on table noted is 'a';
     comment on column noted.id is 'b'; comment on constraint key on noted is 'c'; comment on index key is 'd';
     create domain pg_temp.plus as int constraint above check (value > 0); comment on constraint above on domain plus is 'e'`,
  )
  await sql(
    b,
    `create temp table origin (id int constraint above check (id > 0)); comment on constraint above on origin is 'a';
     comment on column origin.id is 'b'; commit; create temp table staged (like origin including all) on commit drop; drop table origin`,
  )
  expect((await divide(a, urlOf(b))).status).toBe(409)
  expect((await http(b, 'PUT /kv?key=k&quorum=2', '')).status).toBe(501)
  expect((await http(b, 'GET /route?key=k')).json).toMatchObject({ shard: 'b', nodes: ['a', 'b', 'c'] })

  const write = async (at: TestServer, name: string) => {
    await sql(at, `update notes set title = '${name}', likes = likes + 1 where id = 1`)
    await sql(
      at,
      `insert into notes (title, code) values ('new of ${name}', 7); insert into events (node) values ('${name}')`,
    )
    answered.push(name)
    expect((await http(at, `PUT /kv?key=k${name === 'a' ? '&ttl=1000' : ''}`, name)).status).toBe(200)
  }
  await Promise.all([b.kill(), c.kill()])
  await write(a, 'a')
  await sql(a, 'delete from notes where id = 2')
  await expect.poll(() => status(a)).toMatchObject({ partitioned: true, consistency: 'ap' })
  expect((await choose(a, 'cp')).status).toBe(503)
  await a.kill()
  await b.start()
  await write(b, 'b')
  await Promise.all([a.start(), c.start()])

  const conflicts = `select table_name, kept, kept_by, lost, lost_by from alopex_conflicts where column_name in ('title', 'value') order by 1`
  for (const at of [a, b, c])
    await expect
      .poll(() => sql(at, conflicts))
      .toEqual([
        ['kv', '"b"', 'b', '"a"', 'a'],
        ['notes', 'b', 'b', 'a', 'a'],
      ])
  expect(await sql(a, 'select value, expires_at from alopex.kv')).toEqual([['b', null]])
  expect((await cli(a, 'replication', 'status')).err).toMatch(/consistency is "ap"/)
  await sql(c, `update alopex_conflicts set decision = 'lost' where column_name = 'title'`)
  await expect.poll(() => sql(a, 'select title from notes where id = 1')).toEqual([['a']])

  // Two rows have one code: they stay apart until a person has seen to that.
  await expect.poll(() => sql(a, 'select code from alopex_sync.unapplied')).toEqual([['23505']])
  expect(outcome(await choose(b, 'cp'))).toEqual([409, expect.stringMatching(/dead letters/)])
  // No node has stopped writing for it.
  expect((await query(b, `update notes set code = 8 where title = 'new of b'`)).status).toBe(200)
  expect(outcome(await choose(c, 'cp'))).toEqual([200, { consistency: 'cp', previous: 'ap' }])
  for (const at of [a, b, c]) expect((await query(at, 'select')).status).toBe(200)
  await sql(b, `create table later (); insert into events (node) values ('x'), ('y'); delete from notes where id = 3`)
  for (const at of [a, b, c]) {
    await expect
      .poll(() => sql(at, 'select title, likes, code from notes order by 1'))
      .toEqual([
        ['a', 7, null],
        ['new of a', 0, 7],
        ['new of b', 0, 8],
      ])
    expect((await sql(at, 'select node from events')).flat()).toEqual(expect.arrayContaining(answered))
    expect(await sql(at, `select lost, pg_is_in_recovery() from alopex_conflicts where column_name = 'value'`)).toEqual(
      [['"a"', at !== a]],
    )
  }
  expect(await sql(a, `select (max(id) - min(id))::int from events where node in ('x', 'y')`)).toEqual([[1]])
  // Of a database that has no table.
  for (const at of [a, a, a]) tickets.push(await ticket(at))
  expect([...new Set(tickets)]).toEqual(tickets)

  // Once more, and without a node that is gone for good.
  await expect.poll(async () => (await choose(a, 'ap')).status).toBe(200)
  expect((await http(b, 'DELETE /v1/cluster/nodes/c')).status).toBe(409)
  // One that has been silent for a moment is not.
  process.kill(c.pid, 'SIGSTOP')
  await expect.poll(async () => (await status(b)).nodes[2].reachable).toBe(false)
  const removal = http(b, 'DELETE /v1/cluster/nodes/c')
  await new Promise((resolve) => setTimeout(resolve, 1000))
  process.kill(c.pid, 'SIGCONT')
  expect((await removal).status).toBe(409)
  await a.kill()
  await sql(c, `update notes set title = 'last' where id = 1`)
  await expect.poll(async () => (await http(b, 'DELETE /v1/cluster/nodes/a')).status).toBe(200)
  await expect.poll(async () => (await status(c)).nodes.length).toBe(2)
  expect((await choose(c, 'cp')).json).toEqual({ consistency: 'cp', previous: 'ap' })
  expect(await sql(b, 'select title from notes where id <= 3')).toEqual([['last']])
  await a.start()
  await expect.poll(async () => (await http(a, 'PUT /kv?key=late', '1')).status).toBe(503)
  // The others give out these numbers now.
  await expect(ticket(a)).rejects.toMatchObject({ code: '57P03' })
})

test('a number that is drawn during a switch is not given again', { tags: 'slow', timeout: LIMIT_MS }, async () => {
  const start = nodeStarter()
  const [a, b] = await Promise.all([start('a'), start('b')])
  await sql(a, 'create sequence tickets')
  // Too large to be sent, but no difference between the nodes.
  await sql(a, "create table big (id int primary key, v text); insert into big values (1, repeat('x', 9000000))")
  expect(outcome(await divide(a, urlOf(b)))).toEqual([200, expect.anything()])
  await expect.poll(async () => (await status(a)).partitioned).toBe(false)
  const tickets: unknown[] = []
  const draw = async (at: TestServer) => tickets.push((await sql(at, "select nextval('tickets')"))[0]![0])
  for (const consistency of ['ap', 'cp']) {
    let isSwitching = true
    const switched = choose(a, consistency).finally(() => {
      isSwitching = false
    })
    while (isSwitching) await Promise.allSettled([a, b].map(draw))
    expect(outcome(await switched)).toEqual([200, expect.objectContaining({ consistency })])
    for (const at of [a, b, a, b]) await draw(at)
    expect(tickets.filter((each, i) => tickets.indexOf(each) !== i)).toEqual([])
  }
})

test('a primary that closes does not wait for a replica that is gone', {
  tags: 'slow',
  timeout: LIMIT_MS,
}, async () => {
  const start = nodeStarter()
  const a = await start('a', '--mode', 'primary', '--replication', 'sync', '-c', 'alopex.sync_timeout=1h')
  const b = await start('b', '--mode', 'replica', ...following(a))
  await sql(a, 'create table t (n int)')
  await expect.poll(() => sql(a, 'select sync_state from pg_stat_replication')).toEqual([['sync']])
  process.kill(b.pid, 'SIGSTOP')
  const inserting = sql(a, 'insert into t values (1)').then(
    () => 'answered',
    () => 'not answered',
  )
  await expect.poll(() => sql(a, `select from pg_stat_activity where query like 'insert%'`)).toHaveLength(1)
  const code = await a.stop()
  await b.kill()
  expect([code, await inserting]).toEqual([0, 'not answered'])
})

test('on the way back to cp the primary does not write alone', { tags: 'slow', timeout: LIMIT_MS }, async () => {
  const start = nodeStarter()
  const a = await start('a', '--mode', 'primary')
  await sql(a, 'create table t (id int primary key)')
  const b = await start('b', '--mode', 'replica', ...following(a))
  await expect.poll(async () => (await choose(a, 'ap')).status).toBe(200)
  await sql(a, 'alter cluster set consistency = cp, quorum = majority')
  await b.kill()
  const inserted = () => sql(a, 'insert into t values (1)').catch(String)
  await expect.poll(inserted).toContain('before the node "b" has joined again')
  await a.kill()
  await a.start()
  await expect.poll(inserted).toContain('before the node "b" has joined again')
  await sql(a, "select alopex_node_remove('b')")
  expect(await inserted()).toEqual([])
})

test('sequences go on behind the rows of a peer that was removed', { tags: 'slow', timeout: LIMIT_MS }, async () => {
  const start = nodeStarter()
  const a = await start('a', '--mode', 'primary')
  await sql(
    a,
    `create sequence down increment -1; create sequence codes; create domain number as numeric; create table empty (id bigserial);
     create sequence tickets; create domain ticket as bigint default nextval('tickets');
     create table t (id serial primary key, own bigint generated by default as identity, down number default nextval('down'),
       code text default 'c' || nextval('codes'), ticket ticket) partition by range (id);
     create table rest partition of t default; insert into t values (2147483647, 0, 'NaN')`,
  )
  const b = await start('b', '--mode', 'replica', ...following(a))
  await expect.poll(async () => (await choose(a, 'ap')).status).toBe(200)
  await expect.poll(() => sql(b, 'insert into t select from generate_series(1, 50)')).toEqual([])
  await expect.poll(() => sql(a, 'select from t')).toHaveLength(51)
  const next = await sql(a, 'select max(id) + 1, max(own) + 1, min(down) - 1, max(ticket) + 1 from t where own > 0')
  await b.kill()
  await expect.poll(() => sql(a, "select alopex_node_remove('b')")).toHaveLength(1)
  expect((await choose(a, 'cp')).status).toBe(200)
  expect(await sql(a, 'insert into t default values returning id, own, down, ticket')).toEqual(next)

  await b.start()
  await expect.poll(() => b.said).toContain('this node was removed')
  await expect(sql(b, "select alopex_set_consistency('cp')")).rejects.toThrow('was removed')
})

test("a replica's door shows a write whose session has ended right behind it", {
  tags: 'slow',
  timeout: LIMIT_MS,
}, async () => {
  const start = nodeStarter()
  const a = await start('a', '--mode', 'primary', '--replication', 'async')
  await sql(a, 'create table t (id int primary key)')
  const b = await start('b', '--mode', 'replica', ...following(a))
  const ending = await connect(a)
  const missed: number[] = []
  let [next, written] = [0, 0]
  const write = async (): Promise<void> => {
    while (written < rounds(300, 2000)) {
      const id = next++
      const statements = [{ sql: `insert into t values (${id})` }]
      if ((await http(b, 'POST /v1/transaction', { statements })).status !== 200) continue
      written++
      if ((await query(b, `select 1 / count(*) from t where id = ${id}`)).status === 400) missed.push(id)
    }
  }
  const writing = Promise.all([write(), write(), write()])
  while (written < rounds(300, 2000))
    await ending.query("select pg_terminate_backend(pid) from pg_stat_activity where query = 'commit'")
  await writing
  expect(missed).toEqual([])
})

test("a replica's door says to try again only where nothing was written", {
  tags: 'slow',
  timeout: LIMIT_MS,
}, async () => {
  const start = nodeStarter()
  const a = await start('a', '--mode', 'primary')
  await sql(a, 'create table t (id int)')
  const b = await start('b', '--mode', 'replica', ...following(a))
  const ending = await connect(a)
  const refused: number[] = []
  let [next, failures] = [0, 0]
  const write = async (): Promise<void> => {
    while (failures < rounds(20, 60)) {
      const id = next++
      const { status } = await query(b, `insert into t values (${id})`)
      if (status !== 200) failures++
      if (status === 503) refused.push(id)
    }
  }
  const writing = Promise.all([write(), write(), write()])
  while (failures < rounds(20, 60))
    await ending.query(
      `select pg_sleep(0.03); select pg_terminate_backend(pid) from pg_stat_activity where query like 'insert%'`,
    )
  await writing
  expect(await sql(a, `select id from t where id = any ('{${refused}}')`)).toEqual([])
})

test('a peer that has missed its welcome is let in again', { tags: 'slow', timeout: LIMIT_MS }, async () => {
  const start = nodeStarter()
  const a = await start('a', '--mode', 'primary')
  await sql(a, 'create table t (id int primary key)')
  const b = await start('b', '--mode', 'replica', ...following(a))
  await expect.poll(async () => (await choose(a, 'ap')).status).toBe(200)
  await sql(a, 'alter cluster set consistency = cp, quorum = majority')
  await b.kill()
  const inserted = (node: TestServer) => sql(node, 'insert into t values (1) on conflict do nothing').catch(String)
  await expect.poll(() => inserted(a)).toContain('before the node "b" has joined again')
  const asked = { name: 'b', address: `${b.host}:${b.port}`, port: await freePort(), version: VERSION }
  await sql(a, `select alopex_node_join('${JSON.stringify(asked)}')`)
  await a.kill()
  await Promise.all([a.start(), b.start()])
  await expect.poll(() => inserted(b)).toEqual([])
})

test('a peer stops in order while it joins a silent primary, and goes on later', {
  tags: 'slow',
  timeout: LIMIT_MS,
}, async () => {
  const start = nodeStarter()
  const a = await start('a', '--mode', 'primary')
  await sql(a, 'create table t (id int primary key)')
  const b = await start('b', '--mode', 'replica', ...following(a))
  await expect.poll(async () => (await choose(a, 'ap')).status).toBe(200)
  await sql(b, 'insert into t values (1)')
  const watcher = watch(b.folder)
  const copies = new Promise((resolve) => watcher.on('change', (_, name) => name === UNFINISHED && resolve(name)))
  await sql(a, 'alter cluster set consistency = cp')
  await copies.finally(() => watcher.close())
  process.kill(a.pid, 'SIGSTOP')
  expect(await b.stop().finally(() => process.kill(a.pid, 'SIGCONT'))).toBe(0)
  await b.start()
  await expect.poll(() => sql(b, 'table t').catch(String)).toEqual(await sql(a, 'select 1 as id'))
})
