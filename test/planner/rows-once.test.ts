/** A row of which several fields are read is computed once. The answers are PostgreSQL 15's. */
import { afterAll, beforeAll, expect, test } from 'vitest'
import { type Embedded, openEmbedded } from '../session/embedded.ts'

let db: Embedded
beforeAll(async () => {
  db = await openEmbedded()
  await db.ask(`
    create table q as select i a, i b, 0 c from generate_series(1, 200) i; create index on q (a, b);
    create sequence s; create view pick as select v x, v y from nextval('s') v;
    create view picked as select * from q where c = 0 and (a, b) = (table pick);
    create table parent (x int, y int); create table child (z int) inherits (parent);
    create function drawn() returns child return (select (x, y, 0)::child from pick);
    create function converted() returns parent language plpgsql as 'begin return drawn()::parent; end';
    create table defaults (r parent default drawn()::parent)`)
})
afterAll(() => db.close())

const FOR_EACH_ROW = `(select v, v from (select nextval('s') + q.c v) z)`

test.each([
  ['select array_agg(a) from picked', '{1}'],
  ['select array_agg(v.a + w.a) from picked v, picked w', '{3}'],
  ['update picked set c = 0 returning array[a]', '{1}'],
  ['with w as (table q) select array[a] from q where (a, b) = (select a, b from w, pick where a = x)', '{1}'],
  ['select array[count(*)] from (select from q where (a, b) >= (table pick)) z', '{200}'],
  [`select array[count(*)] from q where (a, b) = ${FOR_EACH_ROW}`, '{200}'],
  [`select array[count(*) filter (where (a, b) <> ${FOR_EACH_ROW})] from q`, '{0}'],
  ['update q set (a, b) = (select a, b from picked) where a = 1 returning array[a, b]', '{1,1}'],
  ['select array[drawn()::parent, drawn()::parent]', '{"(1,1)","(2,2)"}'],
  ['select converted()', '(1,1)'],
  ['insert into defaults default values returning r', '(1,1)'],
])('%s', async (query, answer) => {
  await db.ask(`select setval('s', 1, false)`)
  expect(await db.ask(query)).toContain(answer)
})

test.each(['order by random() limit 1', 'limit 1 for update skip locked'])(
  'one run bounds an index: %s',
  async (rest) => {
    const plan = await db.ask(`explain select * from (select * from q where (a, b) = (select a, b from q ${rest})) z`)
    expect(plan).toMatch(/Index Cond: \(\(a = .* AND \(b = /)
    expect(plan.match(/InitPlan/g)).toHaveLength(1)
  },
)
