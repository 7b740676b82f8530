/** A table of documents that is larger than the server's heap is analyzed, sorted, joined and kept all the same. */
import pg from 'pg'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { startAlopex, type TestServer } from '../support/server.ts'

const [PAGES, LENGTH] = [1500, 160_000]

let server: TestServer
let client: pg.Client
beforeAll(async () => {
  server = await startAlopex({ env: { NODE_OPTIONS: '--max-old-space-size=200' } })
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
