/** A table of documents that is larger than the server's heap is analyzed, sorted, joined and kept all the same. */
import pg from 'pg'
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest'
import { startAlopex, type TestServer } from '../support/server.ts'

const [PAGES, LENGTH] = [2700, 160_000]

let server: TestServer
let client: pg.Client
beforeAll(async () => {
  server = await startAlopex({ env: { NODE_OPTIONS: '--max-old-space-size=400' } })
  client = new pg.Client({ host: server.host, port: server.port, user: 'postgres', database: 'alopex' })
  await client.connect()
  await client.query('create table pages (id int primary key, kind int, body text) with (autovacuum_enabled = false)')
  await client.query('create index on pages (length(body))')
  for (let from = 0; from < PAGES; from += 50)
    await client.query(
      `insert into pages select g, g % 50, repeat(md5(g::text), ${LENGTH / 32}) from generate_series(${from + 1}, ${from + 50}) g`,
    )
}, 120_000)
afterAll(async () => {
  await client.end()
  await server.dispose()
})

test('ANALYZE keeps only some values of a wide column, and all of the others', async () => {
  await client.query('analyze pages')
  const { rows } = await client.query(
    `select attname, n_distinct, most_common_freqs[1] as most, histogram_bounds is not null as bounds
     from pg_stats where tablename = 'pages' order by 1`,
  )
  expect(rows).toEqual([
    { attname: 'body', n_distinct: -1, most: null, bounds: false },
    { attname: 'id', n_distinct: -1, most: null, bounds: true },
    { attname: 'kind', n_distinct: 50, most: 0.02, bounds: false },
  ])
})

const answer = async (text: string): Promise<unknown> => (await client.query({ text, rowMode: 'array' })).rows[0]![0]

test.each([
  ['a sort by text', 'select * from pages order by id::text', 'id::text'],
  ['a sort by numbers', 'select * from pages order by kind, id', 'id % 50, id'],
  ['a join', `select body from generate_series(1, ${PAGES}) g join pages on id = g order by g desc`, 'id desc'],
  ['a kept query', 'with kept as materialized (select * from pages order by id) select * from kept', 'id'],
])(
  'the beginnings of the documents after %s',
  async (_, query, order) => {
    expect(await answer(`select array_agg(left(body, 32)) from (${query} offset 0) rows`)).toEqual(
      await answer(`select array_agg(md5(id::text) order by ${order}) from generate_series(1, ${PAGES}) id`),
    )
  },
  120_000,
)

test('a cursor finds rows of any width in its file', async () => {
  await client.query(
    'declare kept scroll cursor with hold for select id, case when id % 500 < 30 then body end from pages order by id',
  )
  for (const id of [1500, 499, 500, 501, 530, 786, 785, 1, 1029])
    expect(await answer(`fetch absolute ${id} from kept`)).toBe(id)
})

test('a sort that meets a wide row late takes no more than the LIMIT below it gives', async () => {
  const rows =
    "select g, repeat('x', case g when 3000 then 5000 else 1 end) as body from generate_series(1, 9000) g limit 5000"
  expect(
    await answer(`select count(body)::int from (select * from (${rows}) few order by g desc offset 0) sorted`),
  ).toBe(5000)
})

test('a wide value that rows share is not written to a file for each', async () => {
  // It is where half of the heap is in use, be it by the garbage of the tests before.
  const fresh = await startAlopex({ env: { NODE_OPTIONS: '--max-old-space-size=400' } })
  const own = new pg.Client({ host: fresh.host, port: fresh.port, user: 'postgres', database: 'alopex' })
  onTestFinished(async () => {
    await own.end()
    await fresh.dispose()
  })
  await own.connect()
  await own.query(`create table pages as select repeat(md5('1'), ${LENGTH / 32}) as body; set temp_file_limit = 10000`)
  const rows = 'select body, g from (select repeat(body, 8) as body from pages limit 1) one, generate_series(1, 1000) g'
  const sorted = await own.query(`select count(body)::int from (${rows} order by g desc offset 0) sorted`)
  expect(sorted.rows).toEqual([{ count: 1000 }])
})

test('ts_stat does not keep the lexemes of all documents', async () => {
  await client.query(
    "create table indexed as select words from generate_series(1, 2500), (select to_tsvector('simple', string_agg('w' || g, ' ')) as words from generate_series(1, 1500) g) one",
  )
  expect(await answer("select sum(ndoc)::int from ts_stat('select words from indexed')")).toBe(2500 * 1500)
}, 120_000)

/** Holds for a row of the table that has come through whole. */
const IS_WHOLE = `length(body) = ${LENGTH} and right(body, 32) = md5(id::text)`

test.each([
  ['a window', 'select *, row_number() over (order by id) as place from pages', PAGES],
  ['an OFFSET by numbers', 'select *, greatest(id, 2601) as place from pages order by id + 0 limit 9 offset 2600', 9],
  [
    'an OFFSET by text',
    "select *, greatest(id, 2601) as place from pages order by to_char(id, '0000') limit 9 offset 2600",
    9,
  ],
])(
  'documents come through %s',
  async (_, query, count) => {
    expect(await answer(`select count(*)::int from (${query}) rows where place = id and ${IS_WHOLE}`)).toBe(count)
  },
  120_000,
)

test('locked documents wait for the last lock in a file', async () => {
  const ids: number[] = []
  await new Promise((resolve, reject) =>
    client
      .query(new pg.Query('select * from pages order by id for update'))
      .on('row', ({ id, body }) => ids.push(body.length === LENGTH ? id : 0))
      .on('end', resolve)
      .on('error', reject),
  )
  expect(ids).toEqual(Array.from({ length: PAGES }, (_, at) => at + 1))
}, 120_000)

test('a cursor moves over all documents and back', async () => {
  await client.query('begin; declare whole scroll cursor for select * from pages order by id; move last in whole')
  expect((await client.query('fetch backward 2 from whole')).rows.map(({ id }) => id)).toEqual([PAGES - 1, PAGES - 2])
  await client.query('rollback')
}, 120_000)

test.each([
  ['for each row', '(select old.*) gone'],
  ['referencing old table gone', 'gone'],
])(
  'documents wait for a trigger %s',
  async (kind, rows) => {
    await client.query(`begin; create table told (id int primary key);
    create function tell() returns trigger language plpgsql as $$ begin insert into told select id from ${rows} where ${IS_WHOLE}; return null; end $$;
    create trigger tell after delete on pages ${kind} execute function tell(); delete from pages`)
    expect(await answer('select count(*)::int from told')).toBe(PAGES)
    await client.query('rollback')
  },
  120_000,
)

test.each([
  ['are equal', `select upper(repeat('x', length(body))) as wide from pages`],
  ['lie in arrays', 'select array[to_jsonb(body)] as wide from pages'],
])(
  'documents are weighed when they %s',
  async (_, query) => {
    const sorted = `select * from (${query} offset 0) each order by random() offset 0`
    expect(await answer(`select count(wide)::int from (${sorted}) sorted`)).toBe(PAGES)
  },
  120_000,
)

test('documents that come one by one are weighed', async () => {
  await client.query('begin; declare single scroll cursor for select to_jsonb(body) from pages order by id')
  for (let moved = 0; moved < PAGES; moved++) await client.query('move 1 in single')
  expect(await answer('fetch prior from single')).toHaveLength(LENGTH)
  await client.query('rollback')
}, 120_000)

test("a window's results may together be larger than the heap", async () => {
  const rows = `select g, array_agg(g) over (order by g) as so_far, array_agg(g) filter (where g % 3 = 0) over (order by g) as thirds,
    rank() over (order by g) from generate_series(1, 12000) g`
  const isRight = 'so_far[g] = rank and cardinality(so_far) = g and coalesce(cardinality(thirds), 0) = g / 3'
  expect(await answer(`select count(*)::int from (${rows}) rows where ${isRight}`)).toBe(12_000)
}, 60_000)
