/** Searches through a partitioned table or one with inheritors: each table's index is used, and the answers are a scan's. */
import { afterAll, afterEach, beforeAll, beforeEach, expect, test } from 'vitest'
import { type Database, openDatabaseOver } from './database.ts'

const D = `v <-> '[0.5,0.5,0.5]'`
let db: Database

beforeAll(async () => {
  db = await openDatabaseOver()
  // t1 has other column numbers, t2 has no index. Bits tell little of these vectors, so that `rough` finds many late.
  await db.run(`create table t (id int primary key, n int, v vector(3)) partition by range (id);
    create table t0 partition of t for values from (0) to (1000);
    create table t1 (gone int, v vector(3), n int, id int not null); alter table t1 drop gone;
    alter table t attach partition t1 for values from (1000) to (2000);
    create table t2 partition of t default;
    insert into t select g, g % 100, case when g % 500 > 0 then array[sin(g), sin(g * 1.7), sin(g * 2.3)] end
      from generate_series(1, 2200) g;
    create index on t0 using hnsw (v vector_l2_ops); create index on t1 using hnsw (v vector_l2_ops);
    create index on t (n);
    create table rough (like t); create table heir (more text) inherits (rough);
    insert into rough select * from t0; insert into heir select id, n, v from t1;
    create index on rough using hnsw (v vector_l2_ops) with (quantization = bit);
    create index on heir using hnsw (v vector_l2_ops) with (quantization = bit);
    create table u (id int primary key, m int); insert into u select id, n from t; analyze`)
})
afterAll(() => db.close())
beforeEach(() => db.run('begin'))
afterEach(() => db.run('rollback'))

const planOf = async (sql: string) => (await db.rows(`explain (costs off) ${sql}`)).join('\n')

async function bothWays(sql: string, searches = 2): Promise<void> {
  const plan = await planOf(sql)
  expect(plan.match(/Vector Search/g) ?? [], `${sql}\n${plan}`).toHaveLength(searches)
  const found = await db.rows(sql)
  await db.run('savepoint s; set enable_indexscan = off; set enable_seqscan = on')
  expect(await planOf(sql)).not.toContain('Vector Search')
  expect(found, sql).toEqual(await db.rows(sql))
  await db.run('rollback to s')
}

test.each([
  `select id, ${D} from t order by ${D} limit 10`,
  `select t, tableoid::regclass from t order by ${D} limit 5 offset 5`,
  `select id from t where n > 10 order by ${D}, id limit 10`,
  `select id from t order by 1 - (${D}) desc, id limit 10`,
  `select id from t order by ${D} fetch first 5 rows with ties`,
  `select id from t order by v <-> (select v from t where id = 7) limit 10`,
  `select id, rank() over (order by ${D}) from t order by ${D} limit 10`,
  `select id, row_number() over (order by ${D}) r from t order by r limit 10`,
  `select * from (select id from t order by ${D}) s limit 5 offset 2`,
  `with s as (select id, n, ${D} d from t order by 3) select * from s where n > 5 order by d limit 5`,
  `select s.* from json_to_record('{"q": "[1,1,1]"}') b (q vector), lateral (select id from t order by v <-> q) s limit 5`,
  `select id, m from t join u using (id) order by ${D}, m limit 5`,
  `select id from t order by ${D} limit 10 for update`,
  `select a.id, b.id from t2 a, lateral (select id from t order by v <-> a.v limit 3) b where a.n = 1 order by 1, 2`,
])('the searches of partitions are merged: %s', async (sql) => {
  expect(await planOf(sql)).toContain('Merge Append')
  await bothWays(sql)
})

test('partitions that are pruned are not searched', async () => {
  await bothWays(`select * from t where id >= 1000 order by ${D} limit 5`, 1)
  await bothWays(`select * from t where id between 1000 and 1999 order by ${D} limit 5`, 1)
  await db.run(`set plan_cache_mode = force_generic_plan;
    prepare p(int, vector, int) as select id from t where id >= 1000 or id = $1 order by v <-> $2 limit 2 offset $3`)
  const sql = `execute p(1000, '[0.5,0.5,0.5]', 2)`
  expect(await planOf(sql)).toMatch(/Subplans Removed: 1.*Vector Search/s)
  expect(await db.rows(sql)).toEqual(await db.rows(`select id from t where id >= 1000 order by ${D} limit 2 offset 2`))
})

test('no setting makes the answer of a family shorter than a scan', async () => {
  await db.run('set enable_seqscan = off; set hnsw.ef_search = 20; set hnsw.iterative_scan = relaxed_order')
  await bothWays(`select id from rough where n = 0 order by ${D}, id limit 30`)
  await bothWays(`select id from rough where ${D} < 0.5 order by ${D} limit 500`)
  await bothWays(`select id from rough order by ${D}, id limit 3000`)
})

test('the policies of the parent are asked before the filter', async () => {
  await db.run(`alter table t enable row level security; create policy p on t using (n >= 30);
    create role reader; grant select on t to reader; set role reader; set enable_seqscan = off`)
  await bothWays(`select id from t where 1 / (n / 30) <> 7 order by ${D} limit 10`)
})

test('rows come in order where joins and locks drop some above the merge', async () => {
  await db.run('begin; select from rough where n <> 1 for update', 'other')
  await db.run('set enable_seqscan = off; set hnsw.ef_search = 20')
  await bothWays(`select id from rough join u using (id) where abs(m - 1)::bool is not true order by ${D} limit 20`)
  await bothWays(`select id from rough order by ${D} limit 20 for update skip locked`)
  await db.run('rollback', 'other')
})

test('a cursor goes back over a search as over a sort', async () => {
  await db.run(`declare c cursor for select id from t order by ${D} limit 10`)
  const [first] = await db.rows('fetch 2 c')
  expect(await db.rows('fetch prior c')).toEqual([first])
})
