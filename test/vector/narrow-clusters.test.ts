/** Near copies are measured one by one. Where nearly all vectors are such, the index comes to walk among them instead. */
import { expect, onTestFinished, test } from 'vitest'
import { openDatabaseOver } from './database.ts'

test('an index of three narrow clusters is built anew, and then measures a small part of one', async () => {
  const database = await openDatabaseOver()
  onTestFinished(() => database.close())
  await database.run(`create table t as select i as id, array(select hashint4(-(i % 3) * 100 - at) / 2 ^ 31
        + hashint4(i * 100 + at) / 2 ^ 39 from generate_series(1, 24) at)::vector(24) as v from generate_series(1, 9000) i;
    create index on t using hnsw (v vector_l2_ops);
    analyze t;
    set hnsw.ef_search = 40;
    set enable_seqscan = off`)
  const [own] = (await database.rows('select v from t where id = 8000')).flat()
  const search = `select id from t order by v <-> '${own}' limit 1`
  expect(await database.rows(search)).toEqual([['8000']])
  const measured = async () => {
    const plan = (await database.rows(`explain analyze ${search}`)).join('\n')
    return Number(/Candidates: (\d+)/.exec(plan)![1])
  }
  await expect.poll(measured, { interval: 200 }).toBeLessThan(1500)
  expect(await database.rows(search)).toEqual([['8000']])
})
