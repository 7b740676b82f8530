/** Three nodes with one thread each, which are made to share every query that they can: the answers are those of one node, row for row. */
import pg from 'pg'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { LIMIT_MS, until } from '../support/cluster.ts'
import { startCluster, type TestServer } from '../support/server.ts'

const SHARING =
  '-c parallel_setup_cost=0 -c parallel_tuple_cost=0 -c min_parallel_table_scan_size=0 -c force_parallel_mode=on'
let nodes: TestServer[] = []
const clients: pg.Client[] = []
let [many, one]: pg.Client[] = []

async function connect({ host, port }: TestServer, options = SHARING): Promise<pg.Client> {
  const types = { getTypeParser: () => (text: string) => text }
  const client = new pg.Client({ host, port, user: 'postgres', database: 'alopex', options, types })
  client.on('error', () => {})
  await client.connect()
  clients.push(client)
  return client
}
const rows = async (client: pg.Client, text: string, values: unknown[] = []): Promise<string[]> =>
  (await client.query({ text, values, rowMode: 'array' })).rows.map((row: unknown[]) => row.join('|'))
const analyzed = async (client: pg.Client, text: string): Promise<string> =>
  (await rows(client, `explain (analyze, costs off, timing off, summary off) ${text}`)).join('\n')
const senders = (plan: string): number => plan.match(/Node .*: ranges=[\d,]+ rows=\d+ bytes=\d+/g)?.length ?? 0
/** On a loaded machine a node may be late, and lose its piece. */
const sharedPlan = async (text: string): Promise<string> => {
  for (let tries = 0; ; tries++) {
    const plan = await analyzed(many!, text)
    if (senders(plan) > 0 || tries === 5) return plan
  }
}

beforeAll(async () => {
  nodes = await startCluster(3, { args: ['--threads', '1'] })
  one = await connect(nodes[0]!, '-c max_parallel_workers_per_gather=0')
  await one.query(`
    create type mood as enum ('sad', 'fine', 'glad');
    create table customers (id int primary key, name text collate "en-x-icu", mood mood);
    insert into customers select i, (array['a', 'B', 'ä', 'Z'])[i % 4 + 1] || i, (enum_range(null::mood))[i % 3 + 1]
      from generate_series(1, 50) i;
    create table orders (id int primary key, customer int, amount numeric, at timestamptz, note text, v vector(3));
    insert into orders select i, nullif(i % 61, 0), round(i / 7.0, i % 3), timestamptz '2020-01-01 00:00+00' + i * interval '7 minutes',
      md5(i::text), array[i % 7, i % 11, i % 13]::vector from generate_series(1, 6000) i;
    create table lines (of int, number int, price int, primary key (of, number));
    insert into lines select i, n, i % 17 + n from generate_series(-5, 6010) i, generate_series(1, 5) n where i % 10 > 0;
    create table users (id uuid primary key, age int);
    insert into users select md5(i::text)::uuid, i % 70 from generate_series(1, 1500) i;
    insert into users values ('00000000-0000-0000-0000-000000000000', 1), ('ffffffff-ffff-ffff-ffff-ffffffffffff', 2),
      ('80000000-0000-0000-0000-000000000000', 3);
    create table visits (of uuid, number int, primary key (of, number));
    insert into visits select id, n from users, generate_series(1, 3) n where age % 10 > 0;
    analyze`)
  await one.query(`select alopex_split('users', '80000000-0000-0000-0000-000000000000'::uuid),
    alopex_split('visits', md5('1')::uuid, 2), alopex_split('visits', '40000000-0000-0000-0000-000000000000'::uuid)`)
  await one.query(
    `select alopex_split('orders', i), alopex_split('lines', i, 3) from generate_series(2001, 4001, 2000) i`,
  )
  const whole = "select count(*) from alopex_nodes where votes and state = 'streaming' and lag_bytes = 0"
  await until(async () => (await rows(one!, whole))[0] === '2')
  many = await connect(nodes[1]!)
}, LIMIT_MS)
afterAll(async () => {
  await Promise.all(clients.map((client) => client.end()))
  await Promise.all(nodes.map((node) => node.dispose()))
}, LIMIT_MS)

describe('answers', () => {
  test.each([
    'select * from orders',
    "select id, at::date from orders where note like '%abc%'",
    'select count(*), sum(amount), avg(amount), max(at) from orders',
    'select customer, count(*) filter (where amount > 100), min(note) from orders group by 1',
    'select count(*), sum(amount) from orders where id between 1000 and 5000',
    'select id, amount from orders order by customer desc nulls last limit 7 offset 300',
    "select id from orders order by v <-> '[1,2,3]' limit 20",
    'select id, note from orders order by customer % 5',
    'select c.mood::text, max(c.name), sum(o.amount) from orders o left join customers c on c.id = o.customer + 0 group by 1',
    'select count(*) from orders where customer > (select avg(id) from customers)',
  ])('%s', async (query) => {
    const expected = await rows(one!, query)
    expect(await rows(many!, query)).toEqual(expected)
    expect(senders(await sharedPlan(query))).toBeGreaterThan(0)
  })

  const JOINS = [
    'select count(*), sum(price), sum(amount) from orders o join lines l on l.of = o.id',
    'select count(*), count(o.id), sum(price) from lines l left join orders o on l.of = o.id',
    'select count(*), sum(id) from orders o where not exists (select from lines where of = o.id)',
    'select count(*), sum(price) from orders o join lines l on l.of = o.id where customer = 3',
    'select count(*), count(v.of), sum(age * number) from users u left join visits v on v.of = u.id',
    'select count(*), sum(age) from users u where not exists (select from visits where of = u.id)',
  ]
  test.each(['hashjoin', 'mergejoin', 'nestloop'])('joins on the split key, by %s', async (method) => {
    const others = ['hashjoin', 'mergejoin', 'nestloop'].filter((other) => other !== method)
    await many!.query(others.map((other) => `set enable_${other} = off`).join(';'))
    for (const query of JOINS) expect(await rows(many!, query)).toEqual(await rows(one!, query))
    expect(await sharedPlan(JOINS[1]!)).toMatch(/Partial.*Parallel [^\n]* on lines.*Parallel [^\n]* on orders/s)
    expect(await sharedPlan(JOINS[4]!)).toMatch(/Partial(?=.*Parallel [^\n]* on users).*Parallel [^\n]* on visits/s)
    await many!.query(others.map((other) => `reset enable_${other}`).join(';'))
  })

  test('EXPLAIN ANALYZE tells of parts that never ran, and of no Gather where a function kept the query', async () => {
    const idle = 'select count(*) from orders join customers c on c.id = customer and amount < 0 and c.name > note'
    const pruned = `${idle} where case when amount < 0 then amount > (select 1) end`
    for (const query of [idle, pruned]) expect(await sharedPlan(query)).toContain('Gather')
    await many!.query(`create function explained(query text) returns setof text language plpgsql
      as $$ begin return query execute 'explain (analyze) ' || query; end $$`)
    const inside = await rows(many!, "select explained('select count(*) from orders')")
    expect(inside.join()).not.toContain('never executed')
  })

  test('parameters and settings go along, and errors come back', async () => {
    const client = await connect(nodes[0]!, `${SHARING} -c timezone=Asia/Tokyo -c parallel_leader_participation=off`)
    expect(await rows(client, 'select min(at::text) from orders where customer = $1', [1])).toEqual([
      '2020-01-01 09:07:00+09',
    ])
    await expect(rows(client, 'select 1 / (id - 5999) from orders')).rejects.toMatchObject({ code: '22012' })
  })

  test('each commit and each change of the catalog is seen at once', async () => {
    for (let round = 1; round <= 10; round++) {
      await one!.query(`update lines set price = ${1000 * round} where of in (1, 3001, 5999) and number = 1`)
      expect(await rows(many!, `select count(*) from lines where price = ${1000 * round}`)).toEqual(['3'])
    }
    await one!.query("alter table lines add mood mood default 'sad'; alter type mood rename value 'sad' to 'low'")
    expect(await rows(many!, 'select mood::text, count(*) > 0 from lines group by 1')).toEqual(['low|t'])
  })
})

test('what needs the session stays with it', async () => {
  const count = 'select count(*) from orders'
  for (const condition of ['random() < 2', "note <> current_setting('timezone')"])
    expect(await analyzed(many!, `${count} where ${condition}`)).not.toMatch(/Parallel Seq Scan.*Filter/s)
  expect(senders(await analyzed(many!, 'select id from orders for share'))).toBe(0)
  await many!.query('begin; delete from orders where id = 5000')
  expect(await rows(many!, count)).toEqual(['5999'])
  await many!.query('rollback; begin isolation level serializable')
  expect(senders(await analyzed(many!, count))).toBe(0)
  await many!.query('rollback')
})

test('statement_timeout and a cancel end the pieces', async () => {
  const endless =
    'select count(*) from orders where (select count(*) from generate_series(1, id::int8 * 100000) i where i < id) < 0'
  const client = await connect(nodes[2]!, `${SHARING} -c parallel_leader_participation=off -c application_name=endless`)
  await expect(client.query(`set local statement_timeout = 100; ${endless}`)).rejects.toMatchObject({ code: '57014' })
  const cancelled = expect(client.query(endless)).rejects.toMatchObject({ code: '57014' })
  const cancel =
    "select pg_cancel_backend(pid) from pg_stat_activity where application_name = 'endless' and wait_event is not null and state = 'active'"
  await until(async () => (await rows(one!, cancel)).length > 0)
  await cancelled
})

describe('a node that fails', () => {
  const WIDE = 'select id, repeat(note, 400) from orders'
  /** A session that leaves all to the other nodes, and the last of those that it uses. */
  async function helped(): Promise<readonly [pg.Client, TestServer]> {
    const client = await connect(nodes[0]!, `${SHARING} -c parallel_leader_participation=off`)
    let plan = ''
    await until(async () => senders((plan = await analyzed(client, 'select id from orders'))) > 0)
    const port = [...plan.matchAll(/Node .*:(\d+): .* rows=/g)].at(-1)![1]
    return [client, nodes.find((node) => node.port === Number(port))!]
  }
  test('by falling silent loses its piece', async () => {
    const [client, { pid }] = await helped()
    process.kill(pid, 'SIGSTOP')
    try {
      expect(await rows(client, 'select count(*) from orders')).toEqual(['6000'])
    } finally {
      process.kill(pid, 'SIGCONT')
    }
  })
  test('in the middle of its rows is made up for', async () => {
    const [client, node] = await helped()
    const ids: number[] = []
    const query = client.query(new pg.Query(WIDE))
    const { stream } = (client as unknown as { connection: { stream: NodeJS.ReadStream } }).connection
    query.on('row', ({ id }: { id: string }) => {
      if (ids.push(Number(id)) > 1) return
      stream.pause()
      void node.kill().then(() => stream.resume())
    })
    await new Promise((resolve, reject) => query.on('end', resolve).on('error', reject))
    expect(ids).toEqual(Array.from({ length: 6000 }, (_, i) => i + 1))
  })
})
