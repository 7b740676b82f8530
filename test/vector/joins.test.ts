/** A distance that orders a join may stand elsewhere in the query too. With an index the rows are those of a scan. */
import { afterAll, beforeAll, expect, test } from 'vitest'
import { type Database, openDatabaseOver } from './database.ts'

let database: Database

beforeAll(async () => {
  database = await openDatabaseOver()
  await database.run(`create table item (id int primary key, k int, v vector(2));
    insert into item select i, i % 100, array[i, 1]::vector from generate_series(1, 2000) i;
    create table kind (id int primary key, radius float8);
    insert into kind select i, 2 * i - 3 from generate_series(1, 800) i;
    create table plain as table item;
    create index on item using hnsw (v vector_l2_ops);
    create index on item using hnsw ((coalesce(v, '[0,0]')::vector(2)) vector_l2_ops) where k = 7;
    analyze`)
  await database.ready()
})
afterAll(() => database.close())

const NEAR = "v <-> '[0,0]'"
const OR_ZERO = "coalesce(v, '[0,0]')::vector(2) <-> '[0,0]'"

test.each([
  `select item.id from item join kind on kind.id = k where ${NEAR} < radius order by ${NEAR}`,
  `select item.id from item join kind on kind.id = k where ${NEAR} < 2 or radius > 8 order by ${NEAR}`,
  `select x.id from (select id, k, ${NEAR} as d from item) x join kind on kind.id = k where d < radius order by d`,
  `select id from item where exists (select from kind where id = k and radius > (${NEAR})) order by ${NEAR}`,
  `select id from item where not exists (select from kind where id = k and radius < (${NEAR})) order by ${NEAR}`,
  `select item.id, radius from item left join kind on kind.id = (${NEAR})::int order by ${NEAR}`,
  `select id, d from item, round((${NEAR})::numeric, 2) d order by ${NEAR}`,
  `select id, d from item, lateral (values (${NEAR}), (0)) l(d) order by ${NEAR}, d`,
  `select kind.id, ${OR_ZERO} as d from kind left join item on item.id = kind.id and k = 7 order by d, 1`,
])('%s', async (query) => {
  const rows = await database.rows(`${query} limit 3`)
  expect(rows).toHaveLength(3)
  expect(rows).toEqual(await database.rows(`with item as (table plain) ${query} limit 3`))
})
