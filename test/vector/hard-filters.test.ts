/** The rows of one tenant lie scattered among the tight topics of the others, and walks miss just those. */
import { setTimeout } from 'node:timers/promises'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { type Database, openDatabaseOver } from './database.ts'

let database: Database

const drawn = (seed: string): string => `hashint4((${seed}) * 100 + at) / 2 ^ 31`
const vector = (element: string): string => `array(select ${element} from generate_series(1, 48) at)::vector(48)`

beforeAll(async () => {
  database = await openDatabaseOver()
  await database.run(`create table t (id int primary key, tenant int, v vector(48));
    insert into t select i, i % 4, ${vector(`${drawn('-(i % 300) - 1')} + ${drawn('i')} * 0.3`)} from generate_series(1, 18000) i;
    insert into t select i, 9, ${vector(drawn('i'))} from generate_series(18001, 20500) i;
    create index on t using hnsw (v vector_cosine_ops);
    create sequence asked;
    analyze`)
  await database.ready()
  while (database.indexes().some(({ status }) => status.calibration.length === 0)) await setTimeout(20)
}, 300_000)
afterAll(() => database.close())

async function recall(from: number, count: number): Promise<number> {
  let found = 0
  for (let id = from; id < from + count; id++) {
    const distance = `v <=> (select v from t where id = ${id})`
    const ids = async (order: string) =>
      (await database.rows(`select id from t where tenant = 9 order by ${order} limit 10`)).flat()
    const [given, exact] = [await ids(distance), await ids(`(${distance}) + 0`)]
    expect(new Set(given).size).toBe(10)
    found += given.filter((each) => exact.includes(each)).length
  }
  return found / count / 10
}

test('a volatile filter is asked of no more rows than its search needs', async () => {
  const calls = new Set<string>()
  for (let i = 0; i < 8; i++) {
    await database.run(`select setval('asked', 1);
      select id from t where nextval('asked') > 0 and tenant = 1 order by v <=> (select v from t where id = 1) limit 3`)
    calls.add((await database.rows(`select currval('asked')`)).join())
  }
  expect(calls.size).toBe(1)
})

test('a row that the filter fails for, beyond the reach of a search, fails none', {
  tags: 'slow',
  timeout: 300_000,
}, async () => {
  await database.run(`create table e as select i as id, (i % 10)::text as code, ${vector(drawn('i'))} as v from generate_series(1, 6000) i;
    alter table e add primary key (id);
    create index on e using hnsw (v vector_l2_ops) with (quantization = f16);
    analyze e`)
  await database.ready()
  while (database.indexes().some(({ status }) => status.calibration.length === 0)) await setTimeout(20)
  const search = 'select id from e where code::int < 5 order by v <-> (select v from e where id = 1) limit 10'
  const effort = Number(/effort (\d+)/.exec((await database.rows(`explain ${search}`)).join())![1])
  await database.run(`update e set code = 'none' where id =
    (select id from e order by (v <-> (select v from e where id = 1)) + 0 offset ${effort * 3} limit 1)`)
  for (let i = 0; i < 8; i++) expect(await database.rows(search)).toHaveLength(10)
})

test('its searches come to find what was promised', async () => {
  await recall(18001, 150)
  // The promise, less what sixty queries may miss by chance; the calibration alone finds 0.85.
  expect(await recall(19001, 60)).toBeGreaterThan(0.92)
}, 300_000)
