/** Settings that change what a statement means or prints; PostgreSQL 15 gave these answers. */
import { afterAll, beforeAll, expect, test } from 'vitest'
import { SessionSettings } from '../../sql/session/settings/settings.ts'
import { type Embedded, openEmbedded } from './embedded.ts'

let db: Embedded
beforeAll(async () => {
  db = await openEmbedded()
})
afterAll(() => db.close())

/** The last column of the last row. */
const last = async (sql: string, session?: string): Promise<string | undefined> =>
  (await db.ask(sql, session)).split('\n').findLast((line) => !/^[A-Z ]+(\d|$)/.test(line))

test('array_nulls off: a bare NULL is a word', async () => {
  const isNull = "select ('{NULL,b}'::text[])[1] is null"
  expect(await last(isNull)).toBe('t')
  await db.ask('set array_nulls = off')
  expect(await last(isNull)).toBe('f')
  expect(await last("select '{null,b}'::text[]")).toBe('{"null",b}')
  expect(await db.ask("select '{null}'::int[]")).toContain('invalid input syntax for type integer: "null"')
  await db.ask('reset array_nulls')
  expect(await last(isNull)).toBe('t')
})

test('transform_null_equals: = NULL asks whether it is', async () => {
  const found = 'select count(*) from (values (1), (null)) v (i) where i = null'
  expect(await last(found)).toBe('0')
  await db.ask('set transform_null_equals = on')
  expect(await last(found)).toBe('1')
  expect(
    await last('select (null = null) and (null = 1) is false and (1 <> null) is null and (1 = null::int) is null'),
  ).toBe('t')
  expect(await last(found, 'other')).toBe('0')
  await db.ask('reset transform_null_equals')
  expect(await last(found)).toBe('0')
})

test('quote_all_identifiers: of this session, and for whoever prints a name', async () => {
  await db.ask('create table t (a int primary key, b text)')
  const definition = "select pg_get_indexdef('t_pkey'::regclass)"
  await db.ask('set quote_all_identifiers = on')
  expect(await last(definition)).toBe('CREATE UNIQUE INDEX "t_pkey" ON "public"."t" USING "btree" ("a")')
  expect(
    await last("select concat_ws(' ', quote_ident('abc'), format('%I', 'x'), 'pg_class'::regclass, 'int4'::regtype)"),
  ).toBe('"abc" "x" "pg_class" integer')
  expect(await last("select quote_ident('abc')", 'other')).toBe('abc')
  await db.ask('reset quote_all_identifiers')
  expect(await last(definition)).toBe('CREATE UNIQUE INDEX t_pkey ON public.t USING btree (a)')
})

test('only lists take several values', async () => {
  expect(await db.ask('set work_mem = 1, 2')).toContain('SET work_mem takes only one argument')
  expect(await last('set datestyle = sql, dmy; show datestyle')).toBe('SQL, DMY')
})

test("an earlier release's names for sets of abbreviations keep nobody out", () => {
  const name = 'timezone_abbreviations'
  const settings = new SessionSettings([[name, 'Asia']])
  expect(settings.get(name)).toBe('Default')
  settings.reload([[name, 'india']], () => true)
  expect(settings.get(name)).toBe('India')
  settings.enter(new Map([[name, 'Europe']]))
  expect(settings.get(name)).toBe('Default')
  expect(() => settings.set(name, 'Europe', false, true)).toThrow('invalid value')
})

test('timezone_abbreviations: what the planner has computed is not for a session with another set', async () => {
  const ist = "select timezone('IST', make_timestamp(2020, 1, 1, 0, 0, 0))"
  for (let i = 0; i < 2; i++) expect(await last(ist, 'other')).toBe('2019-12-31 22:00:00+00')
  await db.ask("reset datestyle; set timezone_abbreviations = 'India'")
  expect(await last(ist)).toBe('2019-12-31 18:30:00+00')
  await db.ask('reset timezone_abbreviations')
})
