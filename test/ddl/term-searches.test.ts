/** Values whose terms say less than the values do: an index still finds the rows that a scan finds. */
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest'
import { openEmbedded } from '../session/embedded.ts'
import { type Database, openDatabaseOver } from '../vector/database.ts'

let database: Database
beforeAll(async () => {
  database = await openDatabaseOver()
  await database.run('create extension ltree; create extension pg_trgm; set enable_seqscan = off')
})
afterAll(() => database.close())

/** The rows that an index finds of those that it has packed; it has to find as many of those written later. */
async function found(rows: string, index: string, condition: string): Promise<number> {
  const query = `select count(*) from t where ${condition}`
  await database.run(`drop table if exists t; create table t(v) as ${rows}; create index i on t using ${index}`)
  expect(String(await database.rows(`explain ${query}`))).toContain('Index')
  const packed = await database.rows(query)
  await database.run(`truncate t; insert into t ${rows}`)
  expect(await database.rows(query)).toEqual(packed)
  return Number(packed)
}

test.each([
  ['ltree', 'gist', `v <@ (repeat('abcdefghi.', 21) || 'm')::ltree`],
  ['text', 'spgist', `v ^@ repeat('abcdefghi.', 21)`],
  ['text', 'brin', `v <= repeat('abcdefghi.', 21) || 'z'`],
])('long values of %s that begin alike, in a %s index', async (type, method, condition) => {
  const rows = `select (repeat('abcdefghi.', 21) || 'm.' || i)::${type} from generate_series(1, 1000) i`
  expect(await found(rows, `${method} (v)`, condition)).toBe(1000)
})

test.each([
  ['und', 'ΟΔΟΣ', 'οδος'],
  ['und', 'οδος', '%ΔΟΣ'],
  ['und', 'İzmir', 'i\u0307zmir'],
  ['und', 'i\u0307zmir', 'İzmir'],
  ['tr', 'ISPARTA', 'ısparta'],
  ['tr', 'Diyarbakır', '%BAKIR'],
])('under the locale %s of ICU, %s is ILIKE %s', async (locale, text, pattern) => {
  await database.run(`create collation if not exists ${locale} (provider = icu, locale = '${locale}')`)
  expect(await found(`select '${text}' collate ${locale}`, 'gin (v gin_trgm_ops)', `v ilike '${pattern}'`)).toBe(1)
})

test('arrays of rows with a field under a nondeterministic collation', async () => {
  await database.run(`create collation loose (provider = icu, locale = 'und-u-ks-level2', deterministic = false);
    create type tag as (name text collate loose)`)
  for (const operator of ['&&', '@>', '<@', '='])
    expect(await found(`values ('{(a)}'::tag[]), ('{(A)}'), ('{(b)}')`, 'gin (v)', `v ${operator} '{(a)}'`)).toBe(2)
})

test.each([
  [5000, 'COMMIT'],
  [1000, '40001'],
])('two serializable bookings of a new length, at 1000 and %i: %s', async (second, outcome) => {
  const db = await openEmbedded()
  onTestFinished(() => db.close())
  await db.ask(`create table t (r int8range); create index on t using gist (r);
    insert into t select int8range(i * 10, i * 10 + 3) from generate_series(1, 600) i`)
  const places = Object.entries({ a: 1000, b: second }).map(([name, at]) => [name, `int8range(${at}, ${at + 100})`])
  for (const [name, range] of places)
    await db.ask(
      `begin isolation level serializable; set enable_seqscan = off; select count(*) from t where r && ${range}`,
      name,
    )
  for (const [name, range] of places) await db.ask(`insert into t values (${range})`, name)
  expect(await db.ask('commit', 'a')).toContain('COMMIT')
  expect(await db.ask('commit', 'b')).toContain(outcome)
})
