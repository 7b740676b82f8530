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

test.each([
  GROUPED,
  'select array(select l.id from orders p join lines l on l.order_id = p.id where p.id in (o.id, o.id + 1)) from orders o',
  'select * from orders o left join lateral (select id from lines where order_id = o.id offset 1) l on true',
  'update orders o set id = (select min(id * o.id) / o.id from lines where order_id = o.id)',
])('not for each row: %s', async (statement) => {
  expect(await scansOf(statement)).toBeLessThan(20)
})

test('for each row where the hash would take too much memory', async () => {
  expect(await scansOf(`set local work_mem = 64; ${GROUPED}`)).toBe(ORDERS)
})
