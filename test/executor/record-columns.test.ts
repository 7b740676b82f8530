/** Records whose fields have other types than the query expects. PostgreSQL refuses them all; here they must not be misread. */
import { afterAll, beforeAll, expect, test } from 'vitest'
import { type Embedded, openEmbedded } from '../session/embedded.ts'

let db: Embedded
beforeAll(async () => {
  db = await openEmbedded()
  await db.ask('CREATE DOMAIN positive int CHECK (VALUE > 0)')
})
afterAll(() => db.close())

test.each([
  [`'2020-01-02'`, 'date', '2020-01-02'],
  ['2', 'text', '2'],
  ['2', 'numeric', '2'],
  ['1.55', 'numeric(3, 1)', '1.6'],
  ['2', 'bigint', '2'],
  [`'x'`, 'text', 'x'],
  [`'pg_class'::regclass`, 'oid', '1259'],
])('a column definition list reads %s as %s', async (value, type, answer) => {
  for (const call of [`unnest(ARRAY[(${value}, NULL)])`, `coalesce((${value}, NULL))`]) {
    const query = `SELECT a FROM ${call} AS (a ${type}, b date) WHERE b IS NULL`
    expect(await db.ask(query)).toBe(`${answer}\nSELECT 1`)
    expect(await db.ask(`SELECT (${query} AND i = 1) FROM generate_series(1, 1) i`)).toBe(`${answer}\nSELECT 1`)
  }
})

test.each([
  ['1.5', 'int', '22P02'],
  ['5000000000', 'int', '22003'],
  ['0', 'positive', '23514'],
])('a column definition list refuses %s as %s', async (value, type, code) => {
  expect(await db.ask(`SELECT * FROM unnest(ARRAY[ROW(${value})]) AS (a ${type})`)).toContain(code)
})

test.each([3, 30_000])('a field has the type of the first arm of its union, of %i rows', async (count) => {
  const rows = `SELECT ROW('a'::text) AS x UNION ALL SELECT ROW(n) FROM generate_series(1, ${count}) n`
  expect(await db.ask(`SELECT min(length((x).f1)), min((x).f1) FROM (${rows}) s`)).toBe('1|1\nSELECT 1')
})

test('a row of a named type does for a field that is any record', async () => {
  await db.ask('CREATE TYPE single AS (n int)')
  const rows = 'SELECT ROW(ROW(1)) AS x UNION ALL SELECT ROW(ROW(2)::single)'
  expect(await db.ask(`SELECT (x).f1 FROM (${rows}) s`)).toBe('(1)\n(2)\nSELECT 2')
})
