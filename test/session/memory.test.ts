/** A statement that outgrows the server's memory ends with 53200; the process, and everybody else's session, goes on. */
import pg from 'pg'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { startAlopex, type TestServer } from '../support/server.ts'

let server: TestServer
let large: pg.Client
let other: pg.Client
beforeAll(async () => {
  server = await startAlopex({ env: { NODE_OPTIONS: '--max-old-space-size=160' } })
  const connected = async (): Promise<pg.Client> => {
    const client = new pg.Client({ host: server.host, port: server.port, user: 'postgres', database: 'alopex' })
    await client.connect()
    return client
  }
  large = await connected()
  other = await connected()
  await large.query(
    `create table many as select i id, 'name ' || i as name, now() at from generate_series(1, 500000) i`,
  )
})
afterAll(async () => {
  await large.end()
  await other.end()
  await server.dispose()
})

test.each([
  `to_json(repeat('a"', 4000000)) #>> '{}'`,
  `row(repeat('"', 3999998))::text`,
  `array[repeat('"', 3999998)]::text`,
  `quote_ident(repeat('"', 3999999))`,
  `like_escape(repeat('\\', 4000000), '#')`,
  `like_escape(repeat('\\', 4000000), '')`,
  `similar_to_escape(repeat('%', 3999997))`,
  `unaccent(repeat('aaaé', 2000000))`,
])('millions of characters are replaced in little memory: %s', async (text) => {
  await large.query('create extension if not exists unaccent')
  expect((await large.query(`select length(${text})`)).rows).toEqual([{ length: 8_000_000 }])
})

test.each([
  'select length(jsonb_agg(m)::text) from many m',
  'select length(jsonb_object_agg(id, m)::text) from many m',
  `select xpath('count(//b)', ('<a>' || repeat('<b c="1"/>', 2000000) || '</a>')::xml)`,
  'select cardinality(array_agg(upper(repeat(md5(g::text), 2750)))) from generate_series(1, 5000) g',
  'do $$ declare a text[]; begin for i in 1..100000 loop a[i] = upper(repeat(md5(i::text), 1000)); end loop; end $$',
  "select npoints(polygon(10000000, circle '<(0,0),1>'))",
  "select numnode(websearch_to_tsquery(repeat('cat ', 3000000)))",
])('%s', async (sql) => {
  const process = server.pid
  let isOver = false
  const refused = large
    .query(sql)
    .then(
      () => undefined,
      (error: pg.DatabaseError) => error.code,
    )
    .finally(() => {
      isOver = true
    })
  while (!isOver) expect((await other.query('select 7 as n')).rows).toEqual([{ n: 7 }])
  expect(await refused).toBe('53200')
  expect(server.pid).toBe(process)
  expect((await large.query('select count(*)::int from many')).rows).toEqual([{ count: 500_000 }])
})

test.each([
  ["length(repeat('é€', 60000000) || 'x')", 120_000_001],
  ["length(lpad('x', 100000000, '€'))", 100_000_000],
  ["length(to_json(repeat('€', 90000000))::text)", 90_000_002],
])('one value that is larger than the heap ends no session: %s', async (sql, length) => {
  const answer = await large.query(`select ${sql}`).then(
    ({ rows }) => rows[0].length,
    (error: pg.DatabaseError) => error.code,
  )
  expect([length, '53200']).toContain(answer)
  // The limit is what it was.
  await expect(large.query('select length(jsonb_agg(m)::text) from many m')).rejects.toMatchObject({ code: '53200' })
  expect((await other.query('select count(*)::int from many')).rows).toEqual([{ count: 500_000 }])
})

test.each([
  ["'a' like 'a' escape repeat('ab', 65000000)", '22025'],
  ["'a' similar to 'a' escape repeat('ab', 65000000)", '22025'],
  ["translate('a', 'a', repeat('ab', 65000000))", '54000'],
  ["to_number(repeat('12', 65000000), '9')", '54000'],
])('a text is not cut into more characters than a list holds: %s', async (sql, code) => {
  await expect(large.query(`select ${sql}`)).rejects.toMatchObject({ code })
})

test('a long set of characters needs little memory', async () => {
  const sql = "select btrim('xay', repeat('xy', 4000000)), translate('a', repeat('ab', 4000000), 'x')"
  expect((await large.query(sql)).rows).toEqual([{ btrim: 'a', translate: 'x' }])
})
