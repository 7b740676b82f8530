/** A second bound at the same end of a column does not make a scan read more. */
import { afterAll, beforeAll, expect, test } from 'vitest'
import { type Embedded, openEmbedded } from '../session/embedded.ts'

let db: Embedded
beforeAll(async () => {
  db = await openEmbedded()
  await db.ask(`create table t (k int, id int, primary key (k, id));
    insert into t select i / 2000, i from generate_series(0, 5999) i; analyze t`)
})
afterAll(() => db.close())

test.each([
  ['k > zero and k > -1', '2000'],
  ['k > zero and k >= -1', '2000'],
  ['k > nullif(zero, 0) and k > -1', 'SELECT 0'],
  ['(k, id) >= (zero, 1900) and (k, id) > (-1, 0)', '1900'],
  ['k >= -1::bigint and (k, id) >= (zero, 1900)', '1900'],
  ['k >= 1 and (k, id) >= (zero, 3000)', '2000'],
])('%s', async (where, first) => {
  const query = `select id from generate_series(0, 0) zero, lateral (select id from t where ${where} order by k, id limit 1) x`
  expect((await db.ask(query)).split('\n')[0]).toBe(first)
  expect(await db.ask(`explain analyze ${query}`)).not.toMatch(/Rows Removed by Filter: [1-9]/)
})
