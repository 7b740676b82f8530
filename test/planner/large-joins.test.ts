/** The ways of joining and grouping that only large tables are given, beside PostgreSQL. */
import * as fc from 'fast-check'
import pg from 'pg'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { postgresBin, startAlopex, startPostgres, type TestServer } from '../support/server.ts'

const TABLES = `
  create collation loose (provider = icu, locale = 'und-u-ks-level2', deterministic = false);
  create table large (id int primary key, i int, b bigint, h smallint, n numeric, s text, v varchar(9), few int, letter text collate loose);
  insert into large select g, nullif(g / 2, 3), nullif(g % 3000, 4), g % 4000, round(g / 2, g % 2), nullif(g / 3, 2), g % 3000,
    nullif(g / 3 % 4, 3), (array['a', 'A', 'b'])[g % 4] from generate_series(1, 6000) g;
  create index on large (i); create index on large (b); create index on large (v);
  create table small as select * from large where id < 40;
  create table crowd as select g / 30000 as id, g from generate_series(1, 50000) g;
  analyze`

const oneOf = fc.constantFrom
const text = (parts: TemplateStringsArray, ...holes: fc.Arbitrary<string>[]) =>
  fc.tuple(...holes).map((filled) => String.raw(parts, ...filled))

const chained = oneOf(['id', 'i', 'b', 'h'], ['id', 'i', 'b'], ['s', 'v'], ['n', 'n', 'i'])
  .chain((columns) => fc.array(oneOf(...columns), { minLength: 4, maxLength: 4 }))
  .chain((names) => {
    const column = (...places: number[]) => oneOf(...places.map((at) => `t${at}.${names[at]}`))
    const source = oneOf('large', 'large', 'large', 'small', '(select distinct * from small)')
    const join = oneOf('join', 'join', 'join', 'join', 'join', 'left join')
    const any = oneOf('t0', 't1', 't2', 't3')
    const condition = fc.oneof(
      text`${any}.${oneOf('id < 9', 'h = 10', 'few = 1', "v = '5'", 'i = (select 5)', 'h = (select 5)')}`,
      text`${column(0, 1)} = ${column(2, 3)}`,
      oneOf('true', 't0.few = t2.few and t2.few = t3.few', 't1.i = t3.b'),
    )
    return text`select count(*), sum(${oneOf('1', 't0.id', 't1.id + t3.id')}) from ${source} t0
      ${join} ${source} t1 on ${column(1)} = ${column(0)} ${join} ${source} t2 on ${column(0, 1)} = ${column(2)}
      ${join} ${source} t3 on ${column(3)} = ${column(0, 1, 2)} where ${condition} and ${condition}`
  })

const differing = text`select count(*), sum(id) from large x where ${oneOf('', 'not')} exists (select from large y
  where ${oneOf('y.i = x.i', 'y.b = x.i', 'y.s = x.v', 'y.few = x.few', 'y.i = x.i and y.s = x.s')}
  and ${oneOf('y.few <> x.few', 'x.b <> y.h', 'y.s <> x.s', 'x.v <> y.v', 'y.n <> x.n', 'y.letter <> x.letter')})`

const firstGroups = text`select x.id, x.i, count(*), sum(y.id) from large x ${oneOf('join', 'left join', 'right join')} large y
  on ${oneOf('y.i = x.id', 'y.b = x.i')} where ${oneOf('true', 'x.i = 7', 'x.b > 2000', 'y.few = 1')}
  group by ${oneOf('x.id', 'x.i, x.id', 'y.few, x.id')} having ${oneOf('true', 'count(*) > 1')}
  order by ${oneOf('x.i', 'x.i desc', 'x.b, x.s desc', 'x.v, 4', 'x.id, x.b')}, 1, 4 limit ${oneOf('3', '9 offset 5')}`

describe.skipIf(postgresBin() === undefined)('large joins', { timeout: 300_000 }, () => {
  const servers: TestServer[] = []
  const clients: pg.Client[] = []

  beforeAll(async () => {
    servers.push(await startPostgres({ args: ['-c', 'jit=off'] }), await startAlopex())
    for (const { host, port } of servers)
      clients.push(new pg.Client({ host, port, user: 'postgres', database: 'alopex' }))
    await Promise.all(clients.map((client) => client.connect().then(() => client.query(TABLES))))
    await clients[1]!.query("set work_mem = '64kB'")
  }, 120_000)
  afterAll(async () => {
    await Promise.all(clients.map((client) => client.end()))
    await Promise.all(servers.map((server) => server.dispose()))
  })

  async function expectSame(asked: string): Promise<void> {
    const [theirs, ours] = await Promise.all(clients.map((client) => client.query(asked)))
    expect(ours!.rows, asked).toEqual(theirs!.rows)
  }

  const withoutFiles = (asked: string) => clients[1]!.query(`set local temp_file_limit = 0; ${asked}`)

  test('a condition over thirty tables makes no product of them', async () => {
    const names = Array.from({ length: 30 }, (_, place) => `d${place}`)
    const asked = `select count(*) from large f ${names.map((name) => `join small ${name} on ${name}.id = f.h`).join(' ')}
      where ${names.map((name) => `${name}.few = 1`).join(' or ')}`
    await withoutFiles(asked)
    await expectSame(asked)
  })

  test.each([
    'join large y on y.id = o.b where x.id & 1 = y.id & 1 and x.id & 2 = y.id & 2',
    `join large y on y.id = coalesce(o.b, x.id) ${[...'abcdefgh'].map((name) => `join small ${name} on ${name}.id = y.id & 31`).join(' ')}`,
  ])('no step has many more rows than the tables: %#', async (rest) => {
    const asked = `select count(*) from large o join large x on x.id = o.h ${rest}`
    const { rows } = await clients[1]!
      .query(`set local statement_timeout = '1min'; explain analyze ${asked}`)
      .then((results) => [results].flat()[1]!)
    const counts = Array.from(
      JSON.stringify(rows).matchAll(/rows=(\d+) loops=(\d+)/g),
      ([, count, loops]) => Number(count) * Number(loops),
    )
    expect(Math.max(...counts)).toBe(6000)
    await expectSame(asked)
  })

  test('a nested loop that gets many outer rows finds the same partners', async () => {
    const equal = oneOf(
      'y.i = x.b',
      'x.h = y.b',
      'y.n = x.n',
      'y.s = x.v',
      'y.v = x.s',
      'y.letter = x.letter',
      'y.few = x.few',
      'y.b = x.id + 1',
      'y.n = x.i',
      'y.i = y.few',
      'y.real = x.id::float8',
      'y.padded = x.v::char(3)',
      'y.h = x.b * 5000000000000000',
      'x.few < y.few',
    )
    const other = '(select *, id::real as real, s::char(5) as padded from large where id < 200 offset 0) y'
    const query = fc.oneof(
      text`select count(*), sum(x.id * y.id) from small x ${oneOf('join', 'left join', 'right join')} ${oneOf(other)} on ${equal} and ${equal}`,
      text`select count(*), sum(id) from small x where ${oneOf('', 'not')} exists (select from ${oneOf(other)} where ${equal})`,
    )
    await clients[1]!.query(
      "begin; set local work_mem = '16MB'; set local enable_hashjoin = off; set local enable_mergejoin = off",
    )
    try {
      await fc.assert(fc.property(query, expectSame), { seed: 15, numRuns: 200 })
      // Pair by pair these would be 2.5 billion comparisons.
      await clients[1]!.query("set local statement_timeout = '10s'")
      await expectSame('select count(*) from crowd x join crowd y on x.g = y.g')
    } finally {
      await clients[1]!.query('rollback')
    }
  })

  test('without hash joins alone, two large sides are not compared pair by pair', async () => {
    await clients[1]!.query("begin; set local enable_hashjoin = off; set local statement_timeout = '10s'")
    try {
      await expectSame('select count(*), sum(y.id) from crowd x left join crowd y on x.g + 1 = y.g * 2')
    } finally {
      await clients[1]!.query('rollback')
    }
  })

  test('a chain of UNIONs drops the same duplicates, however long it is', async () => {
    await expectSame(`${Array.from({ length: 1200 }, (_, place) => `select ${place % 7}`).join(' union ')} order by 1`)
    const branch = text`select ${oneOf('few', 'i', 'n', 'null::int', 'b', 'h::real')} from small where id < ${oneOf('3', '9')}`
    const by = oneOf('union', 'union', 'union all', 'except all')
    const chain = text`select count(*) from (${branch} ${by} ${branch} ${by} ${branch} ${by} ${branch}) rows`
    await fc.assert(fc.property(chain, expectSame), { seed: 18, numRuns: 100 })
    await expectSame(
      `select count(*) from (select letter from small union select 'B' union select 'c' collate "C") rows`,
    )
  })

  test.each(Object.entries({ chained, differing, firstGroups }))('the rows are PostgreSQL’s: %s', async (_, query) => {
    for (const asked of await fc.sample(query, { seed: 1, numRuns: Number(process.env.RUNS ?? 60) }))
      await expectSame(asked)
  })

  test('conditions that go together do not turn an equality into a loop over all pairs', async () => {
    const asked = 'select count(*) from large x join crowd y on y.g = x.h + 1 where x.id % 1 = 0 and abs(x.h) = x.h'
    await expectSame(asked)
    const { rows } = await clients[1]!.query(`explain ${asked}`)
    expect(JSON.stringify(rows)).toContain('Hash Join')
  })

  test('EXISTS with <> needs no files for many rows of few keys', async () => {
    const asked = 'select count(*) from crowd x where exists (select from crowd y where y.g % 2 = x.id and y.g <> x.g)'
    await expectSame(asked)
    await withoutFiles(asked)
  })

  test('rows that tie in the first key are sorted within work_mem', async () => {
    const asked = `select distinct id, -g as g from large, generate_series(1, case id when 2 then 50000 else 1 end) g
      order by 1, 2 limit 3`
    await expectSame(asked)
    await expect(withoutFiles(asked)).rejects.toThrow('temp_file_limit')
  })
})
