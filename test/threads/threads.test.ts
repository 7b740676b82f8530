/** A server with three threads, which is made to use them for everything: its answers are those of one thread, row for row. */
import pg from 'pg'
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest'
import { forcedThreads, startAlopex, type TestServer } from '../support/server.ts'

let server: TestServer
const clients: pg.Client[] = []
let [many, one]: pg.Client[] = []

async function connect(options = '-c force_parallel_mode=on'): Promise<pg.Client> {
  const types = { getTypeParser: () => (text: string) => text }
  const client = new pg.Client({
    host: server.host,
    port: server.port,
    user: 'postgres',
    database: 'alopex',
    options,
    types,
  })
  client.on('error', () => {})
  await client.connect()
  clients.push(client)
  return client
}
const rows = async (client: pg.Client, text: string, values: unknown[] = []): Promise<string[]> =>
  (await client.query({ text, values, rowMode: 'array' })).rows.map((row: unknown[]) => row.join('|'))
const planOf = async (client: pg.Client, text: string, values?: unknown[]): Promise<string> =>
  (await rows(client, `explain (costs off) ${text}`, values)).join('\n')
const pidOf = async (client: pg.Client): Promise<string> => (await rows(client, 'select pg_backend_pid()'))[0]!
const workersOf = (pid: string): Promise<string[]> =>
  rows(one!, `select pid from pg_stat_activity where backend_type = 'parallel worker' and leader_pid = ${pid}`)

beforeAll(async () => {
  server = await startAlopex({ args: forcedThreads(3) })
  ;[many, one] = [await connect(), await connect('-c max_parallel_workers_per_gather=0')]
  await one.query(`
    create type mood as enum ('sad', 'fine', 'glad');
    create table customers (id int primary key, name text collate "en-x-icu", mood mood);
    insert into customers select i, (array['a', 'B', 'ä', 'Z'])[i % 4 + 1] || i, (enum_range(null::mood))[i % 3 + 1]
      from generate_series(1, 50) i;
    create table orders (id bigint primary key, customer int, amount numeric, weight float8, at timestamptz, note text, tags jsonb);
    insert into orders select i * i, nullif(i % 61, 0), case when i % 9 > 0 then round(i / 7.0, i % 3) end, 1.0 / i,
      timestamptz '2020-01-01 00:00+00' + i * interval '7 minutes', md5(i::text), jsonb_build_object('n', i % 5)
      from generate_series(1, 20000) i;
    create index on orders (customer);
    create table links (url text primary key, hits int2);
    insert into links select 'https://www.example.com/pages/' || md5(i::text), i % 100 from generate_series(1, 5000) i;
    create table events (day int, what text) partition by range (day);
    create table events_1 partition of events for values from (0) to (10);
    create table events_2 partition of events for values from (10) to (20);
    create table events_3 partition of events for values from (20) to (1000);
    insert into events select i % 200, 'e' || i % 7 from generate_series(1, 6000) i where i % 200 not between 10 and 19;
    create table nothing (a int);
    analyze`)
})
afterAll(async () => {
  await Promise.all(clients.map((client) => client.end()))
  await server.dispose()
})

const IN_PIECES = [
  'select * from orders',
  "select id, at::date, tags -> 'n' from orders where note like '%abc%'",
  'select count(*), count(amount), sum(amount), avg(amount), min(amount), max(at), sum(id), avg(customer) from orders',
  'select customer, count(*) filter (where amount > 100), sum(customer), bool_or(amount is null), bit_xor(id) from orders group by 1',
  "select tags, date_trunc('month', at), avg(id) from orders group by 1, 2 having count(*) > 3",
  'select count(*), sum(amount), avg(id), min(note) from orders where id < 0 or note is null',
  'select count(*), sum(a), avg(a), max(a) from nothing',
  'select distinct customer % 7 from orders',
  'select min(name), max(name), min(mood), max(mood), max(array[name]) from customers',
  'select id, name, count(*) from customers group by id',
  'select c.mood, max(c.name), sum(o.amount) from orders o left join customers c on c.id = o.customer + 0 group by 1',
  'select count(*) from orders o where not exists (select from customers c where c.id = o.customer + 0)',
  'select id, amount from orders order by amount desc nulls last, id limit 7 offset 3',
  'select id from orders order by customer % 2, note limit 9',
  'select id from orders order by customer + 0 desc limit 400 offset 300',
  'select id from orders order by left(note, 1) limit 50',
  'select id, note from orders order by customer % 5 desc nulls last',
  'select o.id, c.name from orders o left join customers c on c.id = o.customer + 0 order by c.name, o.tags',
  'select * from orders order by left(note, 2) || repeat(note, 9)',
  "select id from orders order by array[id % 7, id % 31, 1]::int[]::vector <-> '[3,20,0]' limit 12",
  'select sum(weight), stddev(amount), string_agg(left(note, 1), $$$$), count(distinct customer) from orders',
  'select hits, count(*), min(url) from links group by 1',
  'select what, count(*), sum(day) from events group by 1',
  'select tableoid::regclass, * from events where day % 50 = 1',
  'select id, generate_series(1, customer % 3) from orders where id % 1000 = 1',
  "select count(*) from orders where to_tsvector('english', note || ' cats') @@ 'cat'::tsquery and tags @> '{\"n\": 1}'",
  'select count(*) from orders where customer > (select avg(id) from customers)',
  'select count(*) from orders where note > (select note from orders where id = 49)',
  'select count(*) from orders a join orders b on a.weight < b.weight where b.id = 100000000',
  'select count(*), sum(amount) from orders where id between 1000000 and 90000000',
  'select id, note from orders where customer = 7',
  'select count(*) from orders where customer between 3 and 5',
  'select count(*), max(id) from orders where id between 9 and 4',
  "select url from links where url > 'https://www.example.com/pages/f8'",
]
const WHOLE = [
  'select sum(amount) over (partition by customer order by id) from orders where customer in (3, 4)',
  'with recursive r(n) as (select 1 union all select n + 1 from r where n < 9) select * from r',
  "select row(1.50, 'x', array[interval '1 day']), '[1,2]'::int4range, '\\x00ff'::bytea, point(1, 2), -0.0::float8, 2::int8 ^ 62",
  'select (select name from customers where id = o.customer) from orders o where id = 49',
]

describe('answers', () => {
  test.each(IN_PIECES)('in pieces: %s', async (query) => {
    expect(await planOf(many!, query)).toMatch(/Parallel (Seq|Index) Scan/)
    const expected = await rows(one!, query)
    expect(await rows(many!, query)).toEqual(expected)
    await many!.query('set parallel_leader_participation = off')
    expect(await rows(many!, query)).toEqual(expected)
    await many!.query('reset parallel_leader_participation')
  })
  test.each(WHOLE)('whole: %s', async (query) => {
    expect(await planOf(many!, query)).toContain('Single Copy')
    expect(await rows(many!, query)).toEqual(await rows(one!, query))
  })
  test('a limit keeps the tied rows that a whole sort has first', async () => {
    const query = 'select id from orders order by customer % 5'
    expect(await rows(many!, `${query} limit 30 offset 3990`)).toEqual((await rows(one!, query)).slice(3990, 4020))
  })
  test('a table that is read twice is seen whole', async () => {
    const query = 'select count(*) from links a join links b on a.hits = b.hits + 90'
    expect(await rows(many!, query)).toEqual(['25000'])
  })
  test('parameters and settings go along', async () => {
    const client = await connect()
    await client.query("set timezone = 'Asia/Tokyo'; set datestyle = german; begin")
    const query = 'select min(at::text), max(now()::text) from orders where customer = any ($1::int[]) or amount > $2'
    expect(await planOf(client, query, [[1], '1e9'])).toContain('Gather')
    const [now] = await rows(client, 'select now()::text, pg_backend_pid() is null')
    expect(await rows(client, query, [[1], '1e9'])).toEqual([`01.01.2020 09:07:00 JST|${now!.split('|')[0]}`])
    await client.query('commit')
  })
  test('an error comes in the order of the rows, and not beyond a limit', async () => {
    const failing = 'select 1 / (id - 19000 * 19000) from orders'
    await expect(rows(many!, failing)).rejects.toMatchObject({ code: '22012' })
    expect(await rows(many!, `${failing} limit 2`)).toEqual(['0', '0'])
    const both = 'select case when id = 81 then note::int when id > 1000 then 1 / (customer - customer) end from orders'
    await expect(rows(many!, both)).rejects.toMatchObject({ code: '22P02' })
  })
  test('what needs the session after all is run there', async () => {
    await one!.query(`
      create function is_small(n int) returns bool language plpgsql immutable as $$ begin return n < 100; end $$;
      create domain small as int check (is_small(value))`)
    const query = `select id, case when id % 5000 = 0 and id > 9000000 then ('{' || customer || '}')::small[] end from orders`
    expect(await planOf(many!, query)).toContain('Gather')
    expect(await rows(many!, query)).toEqual(await rows(one!, query))
  })
  test('so is a check of a domain that asks the session', async () => {
    await one!.query("create domain allowed as int check (value < 50 or has_table_privilege('orders', 'select'))")
    const client = await connect('-c force_parallel_mode=on -c parallel_leader_participation=off')
    const query = 'select count(customer::allowed) from orders'
    expect(await rows(client, query)).toEqual(await rows(one!, query))
  })
  test('a bound that no row gets to does not fail', async () => {
    const client = await connect('-c force_parallel_mode=on -c enable_seqscan=off -c shop.part=0')
    const part = "current_setting('shop.part')::int"
    const query = `select count(*) from orders where id > 1000 / ${part}`
    expect(await rows(client, `${query} and ${part} <> 0`)).toEqual(['0'])
    await expect(rows(client, query)).rejects.toMatchObject({ code: '22012' })
  })
})

describe('plans', () => {
  test('are shown as PostgreSQL shows its own', async () => {
    expect(await planOf(many!, 'select hits, count(*) from links group by 1')).toBe(
      [
        'Finalize HashAggregate',
        '  Group Key: hits',
        '  ->  Gather',
        '        Workers Planned: 2',
        '        ->  Partial HashAggregate',
        '              Group Key: hits',
        '              ->  Parallel Seq Scan on links',
      ].join('\n'),
    )
  })
  test('merge sorted pieces', async () => {
    expect(await planOf(many!, 'select url from links order by hits')).toMatch(
      /Gather Merge\n.*Workers Planned: 2\n.*Sort\n.*Sort Key: hits\n.*Parallel Seq Scan on links/,
    )
  })
  test('count what all threads have read', async () => {
    const read = async () => {
      const [row] = await rows(one!, "select seq_scan, seq_tup_read from pg_stat_user_tables where relname = 'links'")
      return row!.split('|').map(Number)
    }
    const before = await read()
    const [text] = await rows(many!, 'explain (analyze, format json) select count(*) from links where hits < 10')
    const [gather] = JSON.parse(text!)[0].Plan.Plans
    const [scan] = gather.Plans[0].Plans
    expect(gather['Workers Launched']).toBeGreaterThan(0)
    expect(Math.abs(scan['Actual Rows'] - 500 / scan['Actual Loops'])).toBeLessThanOrEqual(0.5)
    expect(await read()).toEqual([before[0]! + 1, before[1]! + 5000])
  })
  test.each([
    'select random(), pg_backend_pid()',
    'select max(ctid) from orders',
    'select id from orders for share',
    'select count(*) from pg_class',
  ])('stay with the session: %s', async (query) => {
    expect(await planOf(many!, query)).not.toContain('Gather')
  })
  test('small queries stay by default', async () => {
    const client = await connect('-c force_parallel_mode=off -c parallel_setup_cost=1000')
    expect(await planOf(client, 'select count(*) from customers')).not.toContain('Gather')
    await client.query('set enable_seqscan = off')
    expect(await planOf(client, 'select max(name) from customers')).not.toContain('Gather')
  })
  test('with one other thread, a scan is split when its filter computes', async () => {
    const costs = '-c parallel_setup_cost=100 -c parallel_tuple_cost=0.1'
    const client = await connect(`-c force_parallel_mode=off -c max_parallel_workers_per_gather=1 ${costs}`)
    const reading = 'select count(*) from orders where weight > 0.5'
    expect(await planOf(client, reading)).not.toContain('Gather')
    const computing = "select count(*) from orders where (id::numeric / 7)::text like '%77%'"
    expect(await planOf(client, computing)).toContain('Gather')
    expect(await rows(client, computing)).toEqual(await rows(one!, computing))
    await client.query('set max_parallel_workers_per_gather = 2')
    expect(await planOf(client, reading)).toContain('Gather')
  })
  test('a plan that is handed over whole looks as with one thread, unless that is forced', async () => {
    const client = await connect('-c force_parallel_mode=off')
    expect(await planOf(client, WHOLE[1]!)).toBe(await planOf(one!, WHOLE[1]!))
    const analyzed = `explain (analyze, costs off, timing off, summary off) ${WHOLE[1]}`
    expect(await rows(client, analyzed)).toEqual(await rows(one!, analyzed))
  })
})

describe('transactions', () => {
  const COUNT = 'select count(*) from counted'
  test('threads read at the snapshot, and own writes are not missed', async () => {
    await one!.query('create table counted as select generate_series(1, 100) a')
    const client = await connect()
    await client.query('begin isolation level repeatable read')
    expect(await rows(client, COUNT)).toEqual(['100'])
    await one!.query('delete from counted where a > 50')
    await one!.query('vacuum counted')
    await client.query('insert into nothing values (1)')
    expect(await planOf(client, COUNT)).toContain('Gather')
    expect(await rows(client, COUNT)).toEqual(['100'])
    await client.query('delete from counted where a = 1')
    expect(await rows(client, COUNT)).toEqual(['99'])
    await client.query('rollback; begin isolation level serializable')
    expect(await planOf(client, COUNT)).not.toContain('Gather')
    await client.query('rollback')
  })
  test('threads follow the catalog', async () => {
    await one!.query("create table changing (a int, m mood); insert into changing values (1, 'sad'), (2, 'glad')")
    const query = 'select c::text from changing c'
    expect(await rows(many!, query)).toEqual(['(1,sad)', '(2,glad)'])
    await one!.query("alter table changing add b int default 7, drop a; alter type mood rename value 'sad' to 'low'")
    expect(await rows(many!, query)).toEqual(['(low,7)', '(glad,7)'])
  })
  test('an older snapshot keeps a partition that is being detached', async () => {
    const [reader, detacher] = [await connect(), await connect()]
    await one!.query(`create table days (day int) partition by range (day);
      create table early partition of days for values from (0) to (10) partition by range (day);
      create table all_early partition of early default;
      create table late partition of days for values from (10) to (20);
      insert into days select generate_series(0, 19)`)
    await reader.query('set parallel_leader_participation = off; begin isolation level repeatable read; table days')
    const detached = detacher.query('alter table days detach partition early concurrently')
    await expect.poll(() => rows(one!, 'select count(*) from pg_inherits where inhdetachpending')).toEqual(['1'])
    const counted = await rows(reader, 'select count(*) from days where day >= $1', [0])
    await reader.query('commit')
    await detached
    expect(counted).toEqual(['20'])
  })
  test('policies hold', async () => {
    await one!.query(`
      create role clerk; create table secrets as select generate_series(1, 100) a; grant select on secrets to clerk;
      alter table secrets enable row level security; create policy odd on secrets using (a % 2 = current_setting('shop.tenant')::int and current_user = 'clerk')`)
    const client = await connect('-c force_parallel_mode=on -c role=clerk')
    expect(await planOf(client, 'select count(*) from secrets')).toContain('Partial Aggregate')
    await client.query('set parallel_leader_participation = off')
    await expect(rows(client, 'select count(*) from secrets')).rejects.toMatchObject({ code: '42704' })
    for (const [tenant, sum] of [
      [1, '2500'],
      [0, '2550'],
    ]) {
      await client.query(`set shop.tenant = ${tenant}`)
      expect(await rows(client, 'select sum(a) from secrets')).toEqual([sum])
    }
  })
})

describe('a query that does not end', () => {
  const ENDLESS = 'select count(*) from orders o, links a, links b where o.customer + a.hits + b.hits < 0'
  test.each([
    ['pg_cancel_backend', '57014'],
    ['pg_terminate_backend', '57P01'],
  ])('is seen with its threads, and ended by %s', async (end, code) => {
    const client = await connect()
    const pid = await pidOf(client)
    const ended = expect(rows(client, ENDLESS)).rejects.toMatchObject({ code })
    // Whichever has less to do as it begins.
    await expect.poll(() => workersOf(pid)).toContainEqual(expect.stringMatching(/^90[12]$/))
    await one!.query(`select ${end}(${pid})`)
    await ended
    await expect
      .poll(() => rows(one!, "select from pg_stat_activity where backend_type = 'parallel worker'"))
      .toEqual([])
  })
  test('is ended by statement_timeout', async () => {
    const client = await connect('-c statement_timeout=100')
    await expect(rows(client, ENDLESS)).rejects.toThrow('canceling statement due to statement timeout')
  })
  test('of a client that reads nothing holds no thread up', async () => {
    const slow = await connect()
    const pid = await pidOf(slow)
    const { stream } = (slow as unknown as { connection: { stream: import('node:net').Socket } }).connection
    stream.pause()
    const ended = expect(rows(slow, 'select repeat(note, 20) from orders, generate_series(1, 10000)')).rejects.toThrow()
    await expect
      .poll(() => rows(one!, `select wait_event from pg_stat_activity where pid = ${pid}`))
      .toEqual(['ClientWrite'])
    expect(await workersOf(pid)).not.toEqual([])
    expect(await rows(many!, 'select count(*) from orders')).toEqual(['20000'])
    stream.destroy()
    await ended
  })
})

test("texts larger than a thread's share of the heap do not end it", async () => {
  const crowded = await startAlopex({ args: forcedThreads(64) })
  onTestFinished(() => crowded.dispose())
  const client = new pg.Client({ host: crowded.host, port: crowded.port, user: 'postgres', database: 'alopex' })
  await client.connect()
  onTestFinished(() => client.end())
  await client.query('create table sizes as select 65000000 n; set force_parallel_mode = on')
  expect(await rows(client, "select length(reverse(repeat('€a', n))) from sizes")).toEqual(['130000000'])
}, 60_000)
