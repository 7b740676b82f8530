/** How often a subquery scans a table without an index. Its answers are compared in test/ddl/cases/passing-index.sql. */
import { afterAll, beforeAll, expect, test } from 'vitest'
import { type Embedded, openEmbedded } from '../session/embedded.ts'

const ORDERS = 40

let db: Embedded
beforeAll(async () => {
  db = await openEmbedded()
  await db.ask(`create table orders as select id from generate_series(1, ${ORDERS}) id;
    create table lines as select id, id % 10000 as order_id from generate_series(1, 60000) id; analyze`)
})
afterAll(() => db.close())

async function scansOf(statement: string): Promise<number> {
  const soFar = async () =>
    Number(/\d+/.exec(await db.ask("select seq_scan from pg_stat_user_tables where relname = 'lines'"))![0])
  const before = await soFar()
  expect(await db.ask(statement)).not.toMatch(/error/i)
  return (await soFar()) - before
}

const GROUPED =
  'select from orders o where exists (select from lines where order_id = o.id group by id % 2 having sum(id) > o.id)'

const OF_DAY = "select id from lines where to_timestamp(id * 86400.0)::date = date '1970-01-01' + o.id"

test.each([
  GROUPED,
  'select array(select l.id from orders p join lines l on l.order_id = p.id where p.id in (o.id, o.id + 1)) from orders o',
  'select * from orders o left join lateral (select id from lines where order_id = o.id offset 1) l on true',
  'select array(select id from lines where order_id::text = o.id::text) from orders o',
  `select array(${OF_DAY}) from orders o`,
  'update orders o set id = (select min(id * o.id) / o.id from lines where order_id = o.id)',
])('not for each row: %s', async (statement) => {
  expect(await scansOf(statement)).toBeLessThan(20)
})

test('for each row where the hash would take too much memory', async () => {
  expect(await scansOf(`set local work_mem = 64; ${GROUPED}`)).toBe(ORDERS)
})

test.each(['', 'with lines as materialized (table lines)'])(
  'hashed days end with their time zone: %s',
  async (head) => {
    const zone = "set_config('timezone', case when id > 38 then 'America/Lima' else 'UTC' end, true)"
    const zoned = `select id, case when id in (1, 39) then ${zone} end as zone, (${OF_DAY}) as line from orders o`
    expect(
      await db.ask(`${head} select array_agg(id) filter (where line <> id), max(zone) from (${zoned}) s`),
    ).toContain('{39,40}')
  },
)
