/** A value that one side of a join is asked for reaches the indexes of the others, and the rows stay PostgreSQL's. */
import * as fc from 'fast-check'
import pg from 'pg'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { postgresBin, startAlopex, startPostgres, type TestServer } from '../support/server.ts'

const TABLES = `
  create table people (id int primary key, tenant int, code varchar(9));
  create table events (id int primary key, tenant bigint, code text, person int);
  insert into people select i, i / 100, 't' || i / 100 from generate_series(1, 10000) i;
  insert into events select i, i / 300, 't' || i / 300, i / 3 from generate_series(1, 30000) i;
  create index on people (tenant); create index on people (code); create index on events (tenant); create index on events (code);
  create collation loose (provider = icu, locale = 'und-u-ks-level2', deterministic = false);
  create domain counted as int check (value >= 0);
  create table t (id int primary key, i int, b bigint, d counted, n numeric, f real, s text, v varchar(5), c char(3), l text collate loose);
  insert into t select g, nullif(g % 4, 3), nullif(g % 5, 4), g % 3, round(g % 3, g % 2), g % 4, w[g % 4], w[g % 5], w[g % 3 + 1], w[g % 6]
    from generate_series(1, 13) g, (values (array['a', 'A', 'a '])) words (w);
  create index on t (b); create index on t (v);
  create table parted (like t) partition by list (i);
  create table ones partition of parted for values in (1); create table others partition of parted default;
  insert into parted table t;
  create table nobody (x int);
  analyze`

const oneOf = fc.constantFrom
const KINDS = [
  {
    columns: ['i', 'i', 'b', 'b', 'd', 'n', 'f'],
    values: ['1', '1', '2', '1::int8', '1.0', '(select 1)', '5000000000'],
  },
  {
    columns: ['s', 'v', 'c', 'l'],
    values: ["'a'", "'A'", "'a '", "'a'::text", "'a' collate loose", `'a' collate "C"`],
  },
]
const source = oneOf('t', 't', 'parted', '(select distinct * from t)')
const join = oneOf('join', 'join', 'left join', 'left join', 'right join', 'full join')
const text = (parts: TemplateStringsArray, ...holes: fc.Arbitrary<string>[]) =>
  fc.tuple(...holes).map((filled) => String.raw(parts, ...filled))

const query = oneOf(...KINDS).chain(({ columns, values }) =>
  fc.array(oneOf(...columns), { minLength: 4, maxLength: 4 }).chain((names) => {
    const column = (...places: number[]) => oneOf(...places.map((at) => `t${at}.${names[at]}`))
    const pin = (...places: number[]) => text`${column(...places)} ${oneOf('=', '=', '=', '<=')} ${oneOf(...values)}`
    const perhaps = (...places: number[]) => fc.oneof(oneOf('true'), oneOf('true'), pin(...places))
    const on = (own: number, ...others: number[]) =>
      text`${column(own)} = ${column(...others)} and ${perhaps(own, ...others)}`
    const not = oneOf('', 'not')
    const sublink = fc.oneof(
      oneOf('true'),
      text`${not} exists (select from ${source} t3 where ${on(3, 0, 1, 2)})`,
      text`${column(0, 2)} ${not} in (select ${column(3)} from ${source} t3 where ${perhaps(3)})`,
    )
    const from = fc.oneof(
      text`${source} t0 ${join} ${source} t1 on ${on(1, 0)} ${join} ${source} t2 on ${on(2, 0, 1)}`,
      text`${source} t0 ${join} (${source} t1 ${join} ${source} t2 on ${on(2, 1)}) on ${on(0, 1, 2)}`,
    )
    // Under a collation of one side alone, PostgreSQL 15 gives a row once for each spelling that EXISTS finds.
    const distinct = oneOf(names.includes('l') ? 'distinct' : '')
    return text`select ${distinct} t0.id a, t1.id b, t2.id c from ${from} where ${fc.oneof(pin(0), perhaps(1, 2))} and ${sublink} order by 1, 2, 3`
  }),
)

describe.skipIf(postgresBin() === undefined)('values across equalities', { timeout: 300_000 }, () => {
  const servers: TestServer[] = []
  const clients: pg.Client[] = []

  beforeAll(async () => {
    servers.push(await startPostgres({ args: ['-c', 'jit=off'] }), await startAlopex())
    for (const { host, port } of servers)
      clients.push(new pg.Client({ host, port, user: 'postgres', database: 'alopex' }))
    await Promise.all(clients.map((client) => client.connect().then(() => client.query(TABLES))))
  }, 120_000)
  afterAll(async () => {
    await Promise.all(clients.map((client) => client.end()))
    await Promise.all(servers.map((server) => server.dispose()))
  })

  async function expectSame(asked: string): Promise<void> {
    const [theirs, ours] = await Promise.all(clients.map((client) => client.query(asked)))
    expect(ours!.rows, asked).toEqual(theirs!.rows)
  }

  test.each([
    'join events e on e.tenant = p.tenant and e.person = p.id where p.tenant = 5',
    "join events e on e.code = p.code and e.person = p.id where p.code = 't' || current_setting('extra_float_digits')",
    "left join events e on e.code = p.code and e.person = p.id where p.code = 't5'",
    'join people q on q.tenant = p.tenant left join events e on e.tenant = q.tenant and e.person = q.id where p.tenant = 5',
    'full join events e using (id) where id = 5',
    'join events e on e.tenant = p.tenant and e.person = p.id where p.tenant = (select length(version()) * 0 + 5)',
    'full join events e using (id) where id between 9999 and 10002',
    'where tenant = 5 and exists (select from events e where e.tenant = p.tenant and e.person = p.id)',
    'where tenant = 5 and not exists (select from events e where e.tenant = p.tenant and e.person = p.id + 1)',
    'join (select tenant, person from events group by 1, 2) e on e.tenant = p.tenant and e.person = p.id where p.tenant = 5',
  ])('one tenant’s rows are read, once: %s', async (rest) => {
    const asked = `select count(*) from people p ${rest}`
    await expectSame(asked)
    const plan = JSON.stringify((await clients[1]!.query(`explain ${asked}`)).rows)
    expect(plan).not.toMatch(/Seq Scan|Index Cond: \((tenant|code) = \(?[pq]\./)
  })

  test.each([
    'me()',
    "current_setting('extra_float_digits')::int",
    "(current_setting('my.claims', true)::jsonb ->> 'id')::int",
  ])('a costly value is not computed for each row of the other table: %s', async (value) => {
    await clients[1]!.query(
      "create or replace function me() returns int stable language plpgsql as 'begin return 7; end'",
    )
    const { rows } = await clients[1]!.query(
      `explain select from people p join events e on e.person = p.id where p.id = ${value}`,
    )
    expect(JSON.stringify(rows).match(/me\(|current_setting/g)).toHaveLength(1)
  })

  test('a subquery is not asked for each row of a table that has no index for it', async () => {
    const { rows } =
      await clients[1]!.query(`explain select (select count(*) from people p join events e on e.person = p.id
      where p.id = (select max(i) from t where t.id = o.id)) from t o`)
    expect(JSON.stringify(rows)).not.toMatch(/Filter: [^"]*SubPlan/)
  })

  test.each([
    'join t on t.i = x where',
    'join people p on p.id = x where',
    'left join people p on p.id = x where',
    'where not exists (select from people where id = x) and',
  ])('a failing value is not reached where its table is empty: %s', (rest) =>
    expectSame(`select x from nobody ${rest} x = 1 / (select 0)`),
  )

  test.each([
    's in (select l from t where id = 1)',
    's in (select l from t where id = 1 and o.id > 0)',
    's < all (select l from t where id = 1)',
    '(s, 1) in (select l, 1 from t where id = 1)',
    '(s, 1) = (select l, 1 from t where id = 1)',
    `'B' < any (select s collate "und-x-icu" from t)`,
    's collate "C" in (select s collate loose from t where id = 1)',
  ])('a subquery’s column brings its collation: %s', async (condition) => {
    await expectSame(`select ${condition} as holds from t o order by id`)
    await expectSame(`select distinct id from t o where ${condition} order by id`)
  })

  test.each(['= 1', '< 2', 'in (0, 2)', '= all (array[]::int[])'])('a full join’s column %s', async (asked) => {
    const sides = '(select * from t where i <> 0 or id > 9) x full join (select * from t where i <> 2) y'
    await expectSame(`select x.id a, y.id b from ${sides} using (i, s) where i ${asked} order by 1, 2`)
  })

  test('whatever is joined, the rows are those of PostgreSQL', async () => {
    for (const asked of await fc.sample(query, { seed: 1, numRuns: Number(process.env.RUNS ?? 500) }))
      await expectSame(asked)
  })
})
