/** alopex.min_recall holds where a filter or a join drops the whole cluster that a query lies in, and the rows come from the next ones. */
import { setTimeout } from 'node:timers/promises'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { type Database, openDatabaseOver } from './database.ts'

let database: Database
let queries: string[]

const around = (spread: number, seed: string): string =>
  `array(select x + hashint4(${seed} * 100 + at::int) / 2 ^ 32 * ${spread} from unnest(middle) with ordinality e(x, at))::vector`

/** With so many dimensions the rows that a b-tree names are not all measured. */
const widened = (vector: string): string => `replace(${vector}::sparsevec::text, '/48', '/9000')::sparsevec(9000)`

beforeAll(async () => {
  database = await openDatabaseOver()
  await database.run(`create table topic as
      select topic, array(select hashint4(-topic * 100 - i) / 2 ^ 32 * 3.4 from generate_series(1, 48) i) middle from generate_series(0, 39) topic;
    create table allowed (topic int primary key);
    insert into allowed values (7), (14), (21), (28), (35);
    create table plain (id int primary key, topic int, v vector(48));
    insert into plain select i, topic, ${around(0.4, 'i')} from generate_series(1, 12000) i join topic on topic = i % 40;
    create table signs (like plain including all);
    insert into signs table plain;
    create table wide as select id, topic, id / 40 % 5 as team, ${widened('v')} as v from plain;
    create index on wide (team);
    create index on wide using hnsw (v sparsevec_cosine_ops);
    create index on plain using hnsw (v vector_cosine_ops);
    create index on signs using hnsw (v vector_cosine_ops) with (quantization = bit);
    analyze`)
  queries = (await database.rows(`select ${around(1, '(20000 + topic)')} from topic`)).map(([query]) => query!)
  await database.ready()
  while (database.indexes().some(({ status }) => status.calibration.length === 0)) await setTimeout(20)
}, 300_000)
afterAll(() => database.close())

test.each([
  ['plain', 'topic in (select topic from allowed)', 0.95],
  ['wide', 'team = 1 and topic >= 20', 0.99],
  ['signs', 'topic in (select topic from allowed)', 0.95],
  ['signs', 'topic >= 20', 0.99],
])(
  '%s where %s, at %s',
  async (table, where, promised) => {
    await database.run(`set alopex.min_recall = ${promised}`)
    let found = 0
    for (const query of queries) {
      const distance = `v <=> ${table === 'wide' ? widened(`'${query}'::vector`) : `'${query}'`}`
      const ids = async (order: string) =>
        (await database.rows(`select id from ${table} where ${where} order by ${order} limit 10`)).flat()
      const [given, exact] = [await ids(distance), await ids(`(${distance}) + 0`)]
      expect(new Set(given).size).toBe(10)
      found += given.filter((id) => exact.includes(id)).length
    }
    expect(found / (10 * queries.length)).toBeGreaterThanOrEqual(promised)
  },
  120_000,
)

test('a join that drops nearly all rows leaves a quantized index for one exact scan', async () => {
  await database.run('reset alopex.min_recall; create table few (id int primary key, kept int)')
  await database.run('insert into few select id, id % 199 from signs; analyze few')
  const query = `select id from signs join few using (id) where kept + 0 < 1 order by (v <=> '${queries[0]}')`
  const plan = (await database.rows(`explain analyze ${query} limit 10`)).join('\n')
  expect(plan).toContain('Search Method: exact scan')
  expect(await database.rows(`${query} limit 10`)).toEqual(await database.rows(`${query} + 0 limit 10`))
})

test('a search for one row gets past a large cluster too', { tags: 'slow', timeout: 300_000 }, async () => {
  await database.run(`create table loose (id int primary key, topic int, v vector(48));
    insert into loose select i, topic, ${around(1.5, 'i')} from generate_series(1, 30000) i join topic on topic = i % 40;
    create index on loose using hnsw (v vector_l2_ops) with (quantization = bit);
    analyze loose`)
  await database.ready()
  while (database.indexes().some(({ status }) => status.calibration.length === 0)) await setTimeout(20)
  const points = await database.rows(
    `select ${around(1.5, '(90000 + n)')} from generate_series(0, 199) n join topic on topic = n % 40`,
  )
  let found = 0
  for (const [point] of points) {
    const nearest = async (tail: string) =>
      (await database.rows(`select id from loose where topic >= 20 order by (v <-> '${point}') ${tail} limit 1`))[0]![0]
    if ((await nearest('')) === (await nearest('+ 0'))) found++
  }
  expect(found / points.length).toBeGreaterThanOrEqual(0.95)
})
