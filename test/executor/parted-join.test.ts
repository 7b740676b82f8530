/** Hash joins that outgrow work_mem, beside PostgreSQL: each kind of key, join and consumer. `RUNS` and `SEED` ask for more. */
import * as fc from 'fast-check'
import pg from 'pg'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { postgresBin, startAlopex, startPostgres, type TestServer } from '../support/server.ts'

const rows = (
  count: number,
  step: number,
) => `select g as id, k as i, k * 4000000000 - 9 as b, k * 2000000000000000 as huge,
  case k when 0 then (array['0', '-0'])[g % 2 + 1]::float8 when 1 then (array['NaN', 'inf'::float8 - 'inf'])[g % 2 + 1] else k / 4.0 end as f,
  round(k, g % 3) as n, md5(k::text)::uuid as u, md5(k::text)::uuid::named as d, repeat('é', k % 5) || k || repeat('x', k % 200 / 199 * 300) as s,
  (repeat('é', k % 5) || k)::varchar(20) as v, (k || repeat(' ', g % 2))::char(9) as c, ((array['k', 'K'])[g % 2 + 1] || k) collate loose as l,
  timestamptz '2020-01-01Z' + k * interval '1.5 s' as t, jsonb_build_object('k', round(k, g % 2)) as j, array[k, null] as a
  from generate_series(1, ${count}) g, lateral (select case when g % 97 > 0 then g * ${step} % 4000 / 2 end) s (k)`

const TABLES = `
  create collation loose (provider = icu, locale = 'und-u-ks-level2', deterministic = false);
  create domain named as uuid;
  create table x as ${rows(3000, 1)}; create table y as ${rows(2500, 7)};
  alter table x add primary key (id), add later text, add given text default '7'; update x set later = s where id % 2 = 0;
  create table many as select g as id, md5(g::text)::uuid as u, case when g % 3 = 0 then 1 else g end as crowded from generate_series(1, 40000) g;
  create table wide as select u, repeat(id::text, 200) as body from many where id < 10000;
  analyze`

const oneOf = fc.constantFrom
const text = (parts: TemplateStringsArray, ...holes: fc.Arbitrary<string>[]) =>
  fc.tuple(...holes).map((filled) => String.raw(parts, ...filled))

const PAIRS = [
  ...['i', 'b', 'huge', 'f', 'n', 'u', 'd', 's', 'v', 'c', 'l', 't', 'j', 'a'].map((name) => [name, name]),
  ...['u d', 'd u', 's v', 'v s', 'later s', 'i b', 'id i', 'v s::name', 'i i+1', "s s||''"].map((pair) =>
    pair.split(' '),
  ),
].map(([left, right]) => ({ left: `x.${left}`, right: `y.${right}` }))
const equality = oneOf(...PAIRS.map(({ left, right }) => `${left} = ${right}`), 'x.given = y.v')
const keys = fc.oneof(equality, equality, text`${equality} and ${equality}`)
const more = oneOf('', '', 'and x.id < y.id', 'and x.s <> y.v', "and x.u::text < 'a' || y.id")
const source = (name: string) =>
  oneOf(name, name, `(select * from ${name} where id % 9 > 0) ${name}`, `(select * from ${name} offset 1 - 1) ${name}`)
const column = (...tables: string[]) =>
  text`${oneOf(...tables)}.${oneOf('id', 'id', 'u', 'd', 's', 'v', 'n', 'j', 'l collate "C"')}`

const summed = (from: fc.Arbitrary<string>, ...tables: string[]) =>
  fc.oneof(
    text`select count(*) from ${from}`,
    text`select count(${column(...tables)}), sum(hashtext(${column(...tables)}::text)) filter (where ${oneOf(...tables)}.i > 9) from ${from}`,
    text`select ${oneOf(...tables)}.i % 3, sum(hashtext(${column(...tables)}::text)) from ${from} group by 1 order by 1`,
    text`select md5(string_agg(r::text, '' order by r::text collate "C")) from (select ${column(...tables)}, ${column(...tables)} from ${from} offset 0) r`,
    text`select ${column(...tables)}::text collate "C", ${oneOf(...tables)}.id from ${from} order by 2, 1 limit 3`,
  )

const joins = summed(
  text`${source('x')} ${oneOf('join', 'left join', 'right join', 'full join')} ${source('y')} on ${keys} ${more}`,
  'x',
  'y',
)
const subqueries = summed(
  fc.oneof(
    text`${source('x')} where ${oneOf('', 'not')} exists (select from ${source('y')} where ${keys} ${more})`,
    oneOf(...PAIRS).chain(
      ({ left, right }) =>
        text`x where ${oneOf(left)} ${oneOf('in', 'not in')} (select ${oneOf(right)} from y ${oneOf('', 'where i > 0')})`,
    ),
  ),
  'x',
)

describe.skipIf(postgresBin() === undefined)('joins through files', { timeout: 300_000 }, () => {
  const servers: TestServer[] = []
  const clients: pg.Client[] = []

  beforeAll(async () => {
    servers.push(await startPostgres({ args: ['-c', 'jit=off'] }), await startAlopex())
    for (const { host, port } of servers)
      clients.push(new pg.Client({ host, port, user: 'postgres', database: 'alopex' }))
    await Promise.all(clients.map((client) => client.connect().then(() => client.query(TABLES))))
    await clients[1]!.query("set work_mem = '64kB'; set enable_nestloop = off; set enable_mergejoin = off")
  }, 120_000)
  afterAll(async () => {
    await Promise.all(clients.map((client) => client.end()))
    await Promise.all(servers.map((server) => server.dispose()))
  })

  async function expectSame(asked: string): Promise<void> {
    const [theirs, ours] = await Promise.all(clients.map((client) => client.query({ text: asked, rowMode: 'array' })))
    expect(ours!.rows, asked).toEqual(theirs!.rows)
  }

  test.each(Object.entries({ joins, subqueries }))('the rows are PostgreSQL’s: %s', async (_, query) => {
    const { SEED = 1, RUNS = 60 } = process.env
    for (const asked of await fc.sample(query, { seed: Number(SEED), numRuns: Number(RUNS) })) await expectSame(asked)
  })

  test.each([
    'select count(*), sum(a.id - 2 * b.id), max(b.u::text) from many a join many b using (u)',
    'select count(*), sum(a.id), sum(b.id) from many a full join many b on a.id = b.crowded',
    'select count(*) from many a where not exists (select from many b where b.crowded = a.id + 1)',
    'select sum((select count(*) from (select from many a join many b using (u) where b.id > g limit 2) s)) from generate_series(1, 3) g',
  ])('parts that are too large are parted again: %s', expectSame)

  test('a wide column goes to the files only if it is read after the join', async () => {
    const from = "from wide a join wide b using (u) where a.body > '0' and b.body > '0'"
    const withoutFiles = (asked: string) => clients[1]!.query(`set local temp_file_limit = 0; ${asked}`)
    for (const asked of [`select count(*) ${from}`, `select min(a.body), max(b.body) ${from}`]) await expectSame(asked)
    await withoutFiles(`select count(*) ${from}`)
    await expect(withoutFiles(`select max(b.body) ${from}`)).rejects.toThrow('temp_file_limit')
  })
})
