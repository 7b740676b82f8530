/** How often the costly part of a LATERAL runs. Its answers are compared with PostgreSQL's in answers.sql. */
import { afterAll, beforeAll, expect, test } from 'vitest'
import { type Embedded, openEmbedded } from '../session/embedded.ts'

let db: Embedded
beforeAll(async () => {
  db = await openEmbedded()
  await db.ask(`create table t as select i as id, i % 3 as team from generate_series(1, 3000) i;
    create table few as select * from t where id <= 12; analyze`)
})
afterAll(() => db.close())

const RANKED = 'select r from (select id, rank() over (order by team) r from t) v where v.id = few.id'

test.each([
  ['select * from few, lateral (select sum(id) from t where team = few.team) l', 'Aggregate', 3],
  ['select * from few, lateral (select sum(id), random() from t where team = few.team) l', 'Aggregate', 12],
  [`select * from few left join lateral (${RANKED}) l on true`, 'WindowAgg', 1],
  [`select * from few left join lateral (${RANKED.replace('= few.id', '< few.team')}) l on true`, 'WindowAgg', 3],
])('%s', async (query, node, loops) => {
  expect(await db.ask(`explain analyze ${query}`)).toMatch(new RegExp(`${node} .* loops=${loops}\\)`))
})

test('a setting that changes between two rows is seen', async () => {
  await db.ask("set a.b = '0'")
  const answer =
    await db.ask(`select count(*) filter (where now = seen) from (select team, set_config('a.b', id::text, false) as now from few) f,
    lateral (select max(id), current_setting('a.b') as seen from t where team = f.team) l`)
  expect(answer.split('\n')[0]).toBe('12')
})

test('ON guards the subquery', async () => {
  const guarded = `select count(r) from few left join lateral (${RANKED} / few.team) l on team <> 0`
  expect((await db.ask(guarded)).split('\n')[0]).toBe('8')
})

test('documents count against work_mem', async () => {
  await db.ask("set work_mem = '64kB'", 'small')
  const query = 'select * from few, lateral (select jsonb_agg(t) from t where team <> few.team) l'
  expect(await db.ask(`explain analyze ${query}`, 'small')).toMatch(/Aggregate .* loops=12\)/)
})
