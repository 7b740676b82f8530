/** Writes through a replica: the client cannot tell it from the primary. */
import { execFileSync } from 'node:child_process'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import pg from 'pg'
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest'
import { connect, LIMIT_MS, waitForReplicas } from '../support/cluster.ts'
import { clientProgram, startAlopex, type TestServer } from '../support/server.ts'

let primary: TestServer
let replica: TestServer
const folder = mkdtempSync(join(tmpdir(), 'alopex-passing-'))

beforeAll(async () => {
  primary = await startAlopex({ folder: join(folder, 'a'), args: ['--name', 'a', '--mode', 'primary'] })
  const args = ['--name', 'b', '--mode', 'replica', '--primary', `127.0.0.1:${primary.port}`]
  replica = await startAlopex({ folder: join(folder, 'b'), args })
  await waitForReplicas(primary, '1h')
}, LIMIT_MS)
afterAll(async () => {
  await replica?.dispose()
  await primary?.dispose()
  rmSync(folder, { recursive: true, force: true })
})

const rowsOf = async (client: pg.Client, text: string, values?: unknown[]): Promise<unknown[]> =>
  (await client.query<unknown[]>({ text, rowMode: 'array', ...(values && { values }) })).rows

test('what a session writes it reads at once', async () => {
  const client = await connect(replica)
  await client.query('create table things (id serial primary key, name text)')
  for (let i = 1; i <= 20; i++) {
    expect(await rowsOf(client, 'insert into things (name) values ($1) returning id', [`thing ${i}`])).toEqual([[i]])
    expect(await rowsOf(client, 'select count(*)::int from things')).toEqual([[i]])
  }
  expect(await rowsOf(client, 'select pg_is_in_recovery()')).toEqual([[true]])
  expect(await rowsOf(client, "select currval('things_id_seq')::int")).toEqual([[20]])
})

test('a view that draws numbers or locks rows is read on the primary, also through another view', async () => {
  const client = await connect(replica)
  await client.query(`
    create sequence tickets;
    create table seats (n int);
    insert into seats values (7);
    create view next_ticket as select nextval('tickets')::int as n;
    create view tickets_twice as select (select n * 2 from next_ticket) as n;
    create view locked_seats as select n from seats for update;
    create view plain_seats as select n, pg_is_in_recovery() from seats`)
  expect(await rowsOf(client, 'select * from next_ticket')).toEqual([[1]])
  expect(await rowsOf(client, 'select * from tickets_twice')).toEqual([[4]])
  expect(await rowsOf(client, 'table locked_seats')).toEqual([[7]])
  expect(await rowsOf(client, 'table plain_seats')).toEqual([[7, true]])
})

test('a function that writes can be called the moment it is made', async () => {
  const client = await connect(replica)
  await client.query('create table calls (n int)')
  for (let n = 0; n < 10; n++) {
    await client.query(`create function call_${n}()
      returns int language sql as 'insert into calls values (${n}) returning n'`)
    expect(await rowsOf(client, `select call_${n}()`)).toEqual([[n]])
  }
})

test('transactions, their errors and savepoints', async () => {
  const client = await connect(replica)
  await client.query('create table accounts (id int primary key, balance int check (balance >= 0))')
  await client.query('begin')
  await client.query('insert into accounts values (1, 100), (2, 0)')
  expect(await rowsOf(client, 'select sum(balance)::int from accounts')).toEqual([[100]])
  await client.query('savepoint before')
  await expect(client.query('update accounts set balance = balance - 200 where id = 1')).rejects.toMatchObject({
    code: '23514',
    constraint: 'accounts_balance_check',
  })
  await expect(client.query('select 1')).rejects.toMatchObject({ code: '25P02' })
  await client.query('rollback to before')
  await client.query('update accounts set balance = 50')
  await client.query('commit')
  expect(await rowsOf(client, 'select balance from accounts order by id')).toEqual([[50], [50]])
  await client.query('begin; delete from accounts; rollback')
  expect(await rowsOf(client, 'select count(*)::int from accounts')).toEqual([[2]])
  await expect(client.query('insert into accounts values (1, 1)')).rejects.toMatchObject({ code: '23505' })
})

test('prepared statements, on either side of a transaction', async () => {
  const client = await connect(replica)
  await client.query('create table prepared (n int)')
  const insert = (n: number) => client.query({ name: 'insert', text: 'insert into prepared values ($1)', values: [n] })
  const count = async (): Promise<number> =>
    (await client.query({ name: 'count', text: 'select count(*)::int as n from prepared where n > $1', values: [0] }))
      .rows[0].n
  expect(await count()).toBe(0)
  await insert(1)
  await client.query('begin')
  expect(await count()).toBe(1)
  await insert(2)
  expect((await client.query({ name: 'sum', text: 'select sum(n)::int as n from prepared' })).rows).toEqual([{ n: 3 }])
  await client.query('commit')
  expect((await client.query({ name: 'sum', text: 'select sum(n)::int as n from prepared' })).rows).toEqual([{ n: 3 }])
  await insert(3)
  expect(await count()).toBe(3)
})

test('settings and what a session leaves behind', async () => {
  const client = await connect(replica)
  await client.query("set timezone = 'Asia/Tokyo'; set my.name = 'it''s me'")
  await client.query('create table told (at text, who text)')
  await client.query("insert into told values (current_setting('timezone'), current_setting('my.name'))")
  expect(await rowsOf(client, 'select * from told')).toEqual([['Asia/Tokyo', "it's me"]])
  await client.query('create temp table mine (n int)')
  await client.query('insert into mine values (7)')
  expect(await rowsOf(client, 'select n from mine')).toEqual([[7]])
})

test.each([
  ["do $$ begin perform set_config('app.tenant', 'b', false); end $$", "select current_setting('app.tenant')", 'b'],
  ['do $$ begin set role pg_monitor; end $$', 'select current_user', 'pg_monitor'],
  ["do $$ begin create temp table hidden as select 'own'::text; end $$", 'table hidden', 'own'],
  ["begin; declare held cursor with hold for select 'kept'; commit", 'fetch held', 'kept'],
  ["do $$ begin perform set_config('app.other', 'b', true); end $$", 'select pg_is_in_recovery()', true],
])('what is left behind by %s', async (leaves, asks, answer) => {
  const client = await connect(replica)
  await client.query("set app.tenant = 'a'")
  await client.query(leaves)
  expect(await rowsOf(client, asks)).toEqual([[answer]])
})

test.each([
  'create index on changing (v)',
  'truncate changing',
  'alter table changing alter v type bigint',
  'alter table changing add primary key (v)',
  'drop table changing',
])('a snapshot, begun as pg_dump does, is the replica’s and outlasts %s', async (change) => {
  const [client, other] = [await connect(replica), await connect(replica)]
  await client.query('drop table if exists changing; create table changing as select generate_series(1, 500) as v')
  await client.query('BEGIN')
  await client.query('SET TRANSACTION ISOLATION LEVEL REPEATABLE READ, READ ONLY')
  const count = 'select count(*)::int, pg_is_in_recovery() from changing where v = 5'
  expect(await rowsOf(client, count)).toEqual([[1, true]])
  await other.query(change)
  await other.query('select')
  expect(await rowsOf(client, count)).toEqual([[1, true]])
})

test('who may not, may not there either', async () => {
  const client = await connect(replica)
  await client.query('create table secret (n int)')
  await client.query('create role reader login')
  const reader = new pg.Client({ host: '127.0.0.1', port: replica.port, user: 'reader', database: 'postgres' })
  await reader.connect()
  onTestFinished(() => reader.end())
  await expect(reader.query('insert into secret values (1)')).rejects.toMatchObject({ code: '42501' })
})

test('a role or database made anywhere may be used here at once', async () => {
  const [client, other] = [await connect(replica), await connect(primary)]
  for (let i = 0; i < 20; i++) {
    const by = i % 2 === 0 ? client : other
    await by.query(`create role newcomer${i} login password 'old'`)
    await by.query(`create database place${i}`)
    await client.query(`alter role newcomer${i} password 'new ${i}'`)
    const way = { host: '127.0.0.1', port: replica.port, user: `newcomer${i}`, password: `new ${i}` }
    const newcomer = new pg.Client({ ...way, database: `place${i}` })
    await newcomer.connect()
    expect(await rowsOf(newcomer, 'select current_user, current_database()')).toEqual([[`newcomer${i}`, `place${i}`]])
    await newcomer.end()
  }
})

test('a statement on the primary can be cancelled here', async () => {
  const client = await connect(replica)
  await client.query('begin')
  const sleeping = client.query('select pg_sleep(3600)')
  const isCancelled = expect(sleeping).rejects.toMatchObject({ code: '57014' })
  const other = await connect(primary)
  while ((await rowsOf(other, "select 1 from pg_stat_activity where query = 'select pg_sleep(3600)'")).length === 0);
  await (await connect(replica)).query('select pg_cancel_backend($1)', [
    (client as unknown as { processID: number }).processID,
  ])
  await isCancelled
})

test('writes can be refused, and reads be the primary’s', async () => {
  const client = await connect(replica)
  await client.query('create table refused (n int)')
  await client.query('set alopex.pass_writes = off')
  await expect(client.query('insert into refused values (1)')).rejects.toMatchObject({ code: '25006' })
  await client.query('reset alopex.pass_writes')
  await client.query("set alopex.read_from = 'primary'")
  expect(await rowsOf(client, 'select pg_is_in_recovery()')).toEqual([[false]])
})

test('a session that chooses the replica has its place there at once, and shows its own last statement', async () => {
  const [watcher, far] = [await connect(primary), await connect(replica)]
  await watcher.query('create database chosen')
  const places = "select numbackends from pg_stat_database where datname = 'chosen'"
  const shown = "select state, query from pg_stat_activity where datname = 'chosen'"
  await expect.poll(() => rowsOf(far, places)).toEqual([[0]])
  const choose = async (): Promise<unknown[]> => {
    const chooser = new pg.Client({ host: primary.host, port: primary.port, user: 'postgres', database: 'chosen' })
    await chooser.connect()
    await chooser.query("set alopex.read_from = 'replica'")
    const seen = [await rowsOf(far, places), await rowsOf(watcher, shown)]
    await chooser.end()
    return seen
  }
  // A replica that has not been heard for a moment is passed over.
  await expect.poll(choose).toEqual([[[1]], [['idle', "set alopex.read_from = 'replica'"]]])
})

test('a session of the primary reads from the replica what it has written', async () => {
  const client = await connect(primary)
  await client.query('create table far (n int primary key)')
  await client.query("set alopex.read_from = 'replica'")
  // A function of a statement that names a table says where it ran.
  const isFar = 'select pg_is_in_recovery(), count(*)::int from far where n >= $1'
  // While a replica does not answer, the primary does.
  await expect.poll(() => rowsOf(client, isFar, [0])).toEqual([[true, 0]])
  for (let n = 1; n <= 20; n++) {
    await client.query('insert into far values ($1)', [n])
    expect(await rowsOf(client, isFar, [0])).toEqual([[true, n]])
  }
  expect((await client.query({ name: 'far', text: isFar, values: [20], rowMode: 'array' })).rows).toEqual([[true, 1]])

  // What writes, locks, has a transaction, or tells of the session, is the primary's.
  expect(await rowsOf(client, 'insert into far values (21) returning pg_is_in_recovery()')).toEqual([[false]])
  expect(await rowsOf(client, 'select pg_is_in_recovery() from far where n = 1 for update')).toEqual([[false]])
  // As pg_dump asks: it leaves out the rows of a standby's unlogged tables.
  expect(await rowsOf(client, 'SELECT pg_catalog.pg_is_in_recovery()')).toEqual([[false]])
  expect(await rowsOf(client, 'select pg_backend_pid()')).toEqual([
    [(client as unknown as { processID: number }).processID],
  ])
  await client.query('begin; delete from far')
  expect((await client.query({ name: 'far', text: isFar, values: [0], rowMode: 'array' })).rows).toEqual([[false, 0]])
  await client.query('rollback')
  await expect(client.query('select 1 / (n - n) from far')).rejects.toMatchObject({ code: '22012' })
  expect(await rowsOf(client, isFar, [0])).toEqual([[true, 21]])

  await client.query('create temp table near (n int)')
  expect(await rowsOf(client, 'select pg_is_in_recovery(), count(*)::int from near')).toEqual([[false, 0]])
  await client.query('reset alopex.read_from')
  expect(await rowsOf(client, isFar, [0])).toEqual([[false, 21]])
})

test('what sets or shows something of a session stays on the primary, also in functions and views', async () => {
  const client = await connect(primary)
  await client.query(`
    create extension pg_trgm;
    create function choose(tenant text) returns text stable language plpgsql as $$ begin return set_config('app.tenant', tenant, false); end $$;
    create function enter(tenant text) returns text stable language sql as 'select choose(tenant)';
    create view entered as select enter('third');
    create function standard(tenant text) returns text stable return choose(tenant);
    create view inner_view as select * from enter('fifth');
    create function of_view() returns text stable language sql as 'table INNER_VIEW';
    create view outer_view as select of_view();
    create view my_statements as select name from pg_prepared_statements;
    create function my_count() returns int stable language sql as 'select count(*)::int from PG_PREPARED_STATEMENTS'`)
  await client.query("set alopex.read_from = 'replica'")
  await expect.poll(() => rowsOf(client, 'select pg_is_in_recovery()')).toEqual([[true]])
  await client.query('select set_limit(0.75)')
  expect(await rowsOf(client, 'show pg_trgm.similarity_threshold')).toEqual([['0.75']])
  for (const [sql, tenant] of [
    ["select choose('first')", 'first'],
    ["select enter('second')", 'second'],
    ["select standard('fourth')", 'fourth'],
    ['select of_view()', 'fifth'],
    ['table entered', 'third'],
    ['table outer_view', 'fifth'],
  ] as const) {
    await client.query(sql)
    expect(await rowsOf(client, 'show app.tenant')).toEqual([[tenant]])
  }
  await client.query('listen here; prepare mine as select 1')
  expect(await rowsOf(client, 'select pg_listening_channels()')).toEqual([['here']])
  expect(await rowsOf(client, 'table my_statements')).toEqual([['mine']])
  expect(await rowsOf(client, 'select my_count()')).toEqual([[1]])
})

test('what one session was told of its commit, another one sees', async () => {
  const writer = await connect(primary)
  const reader = await connect(replica)
  let token = ''
  ;(writer as unknown as { connection: NodeJS.EventEmitter }).connection.on('parameterStatus', (message) => {
    if (message.parameterName === 'alopex.session_token') token = message.parameterValue
  })
  await writer.query('create table told_of (n int)')
  for (let n = 1; n <= 20; n++) {
    await writer.query('insert into told_of values ($1)', [n])
    expect(token).not.toBe('')
    await reader.query(`set alopex.session_token = '${token}'`)
    expect(await rowsOf(reader, 'select max(n) from told_of')).toEqual([[n]])
  }
  await reader.query('set alopex.max_staleness = 0')
  for (let n = 21; n <= 40; n++) {
    await writer.query('insert into told_of values ($1)', [n])
    expect(await rowsOf(reader, 'select max(n) from told_of')).toEqual([[n]])
  }
})

test('PostgreSQL’s own views and functions tell of the replica', async () => {
  const there = await connect(primary)
  const here = await connect(replica)
  await there.query('create table placed (n int)')
  const senders =
    'select application_name, state, sync_state, pg_current_wal_lsn() >= replay_lsn from pg_stat_replication'
  await expect.poll(() => rowsOf(there, senders)).toEqual([['b', 'streaming', 'sync', true]])
  await here.query('set alopex.max_staleness = 0')
  const [[lsn, age]] = (await rowsOf(
    here,
    'select pg_last_wal_replay_lsn()::text, extract(epoch from now() - pg_last_xact_replay_timestamp())::float8',
  )) as [[string, number]]
  const has = 'select pg_current_wal_lsn() >= $1::pg_lsn, pg_last_wal_replay_lsn()'
  await expect.poll(() => rowsOf(there, has, [lsn])).toEqual([[true, null]])
  expect(age).toBeGreaterThanOrEqual(0)
  expect(await rowsOf(here, 'select count(*)::int from pg_stat_replication')).toEqual([[0]])
  expect(await rowsOf(here, 'show transaction_read_only')).toEqual([['off']])
})

test(
  'a read replica takes no writes',
  async () => {
    // It finds the primary through a replica.
    const args = ['--name', 'c', '--mode', 'read-replica', '--primary', `127.0.0.1:${replica.port}`]
    const server = await startAlopex({ folder: join(folder, 'c'), args })
    onTestFinished(() => server.dispose())
    const client = await connect(server)
    await expect(client.query('create table no (n int)')).rejects.toMatchObject({ code: '25006' })
    expect(await rowsOf(client, 'show transaction_read_only')).toEqual([['on']])
    const there = await connect(primary)
    const passing = await connect(replica)
    const heard = [client, there, passing].map((listener) => {
      const payloads: unknown[] = []
      listener.on('notification', ({ payload }) => payloads.push(payload))
      return payloads
    })
    for (const listener of [client, there, passing]) await listener.query('listen news')
    // Nodes dial each other soon after the newcomer serves.
    await expect.poll(() => rowsOf(there, "select state from alopex_nodes where name = 'c'")).toEqual([['streaming']])
    await passing.query("create table announced as select 1 as n; notify news, 'from a replica'")
    await expect.poll(() => heard[0]).toEqual(['from a replica'])
    expect(await rowsOf(client, 'select n from announced')).toEqual([[1]])
    await client.query("notify news, 'from a read replica'")
    await expect.poll(() => heard).toEqual(Array(3).fill(['from a replica', 'from a read replica']))
    await there.query("select pg_notify('news', lpad(n::text, 7000)) from generate_series(1, 200) n")
    await expect.poll(() => heard[0]!.slice(2).map(Number)).toEqual(Array.from({ length: 200 }, (_, i) => i + 1))
    const reading = await connect(replica)
    await reading.query('begin isolation level repeatable read read only; select 1')
    await expect(reading.query('listen news')).rejects.toMatchObject({ code: '25006' })
    expect(await rowsOf(there, "select role, votes from alopex_nodes where name = 'c'")).toEqual([
      ['read-replica', false],
    ])
    await there.query("select alopex_node_remove('c')")
  },
  LIMIT_MS,
)

const psql = clientProgram('psql')
test.skipIf(psql === undefined).each([
  ['any', 'a'],
  ['read-write', 'a'],
  ['primary', 'a'],
  ['read-only', 'b'],
  ['standby', 'b'],
  ['prefer-standby', 'b'],
])('psql finds target_session_attrs=%s', (attributes, wanted) => {
  // For the primary the replica is asked first, and the other way round.
  const ports = [primary.port, replica.port]
  if (wanted === 'a' && attributes !== 'any') ports.reverse()
  const there = `host=127.0.0.1,127.0.0.1 port=${ports.join()} user=postgres dbname=postgres target_session_attrs=${attributes}`
  const port = execFileSync(psql!, ['-XqAt', there, '-c', 'show port'], { encoding: 'utf8' })
  expect(port.trim()).toBe(`${(wanted === 'a' ? primary : replica).port}`)
})

test.skipIf(psql === undefined)('COPY in both directions, by psql', () => {
  // Each is a session of its own, and sees what those before it have written.
  const env = { ...process.env, PGOPTIONS: '-c alopex.max_staleness=0' }
  const run = (input: string, ...args: string[]): string =>
    execFileSync(psql!, ['-XqAt', '-h', '127.0.0.1', '-p', `${replica.port}`, '-U', 'postgres', 'postgres', ...args], {
      input,
      encoding: 'utf8',
      env,
    })
  const lines = Array.from({ length: 50_000 }, (_, i) => `${i}\tline ${i}\n`).join('')
  run('create table copied (n int, t text)')
  run(lines, '-c', 'copy copied from stdin')
  expect(run('select count(*), max(n) from copied')).toBe('50000|49999\n')
  expect(run('begin; copy (select n from copied where n < 3 order by n) to stdout; commit;')).toBe('0\n1\n2\n')
  expect(() => run('x\ty\n', '-c', 'copy copied from stdin')).toThrow(/invalid input syntax for type integer/)
})
