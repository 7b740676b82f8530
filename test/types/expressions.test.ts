/** Casts, comparisons and assignments where a type's own rules count. The answers are PostgreSQL 15's, but for the limit of a gap. */
import { afterAll, beforeAll, expect, test } from 'vitest'
import { type Embedded, openEmbedded } from '../session/embedded.ts'

let db: Embedded
beforeAll(async () => {
  db = await openEmbedded()
})
afterAll(() => db.close())

test('a jsonb subscript far beyond the end is refused', async () => {
  await db.ask(`create table documents as select '{"list": []}'::jsonb j`)
  for (const path of [`['seen']['1700000000']`, `['list'][1700000000]`, `['list'][1700000000]['a']`])
    expect(await db.ask(`update documents set j${path} = 'true'`)).toContain('54000')
  expect(await db.ask(`update documents set j['list'][1][1] = '[1]' returning j`)).toContain('[null, [null, [1]]]')
})

test('each assignment to a domain over an array obeys its modifier', async () => {
  await db.ask(`
    create domain codes varchar(3)[]; create domain prices numeric(4,1)[];
    create table offers (c codes, p prices); insert into offers default values`)
  expect(await db.ask(`update offers set c[1] = 'a', c[2] = 'too long'`)).toContain('22001')
  expect(await db.ask(`insert into offers (c[1], c[2]) values ('a', 'too long')`)).toContain('22001')
  expect(await db.ask(`update offers set p[1] = 1.26, p[2:2] = '{2.26}' returning p`)).toContain('{1.3,2.3}')
})

test('a function that is named like a type goes before a cast that calls one', async () => {
  await db.ask(`create domain cents int; create function cents(numeric) returns cents return $1 * 100`)
  expect(await db.ask(`select array[cents(5::bigint), cents(5), cents('5')]`)).toContain('{500,5,5}')
})

test('rows are ordered with the equality of their operator, whatever the path', async () => {
  await db.ask('create schema apart; create extension citext schema apart')
  const row = (a: string, b: string) => `('${a}'::apart.citext, '${b}'::apart.citext)`
  const less = `${row('A', 'a')} operator(apart.<) ${row('a', 'b')}`
  const atMost = `${row('A', 'b')} operator(apart.<=) ${row('a', 'a')}`
  expect(await db.ask(`select array[${less}, ${atMost}]`)).toContain('{t,f}')
})

test('ANY brings elements to the common type of an anycompatible operator', async () => {
  await db.ask(`
    create function same(anycompatible, anycompatible) returns bool language plpgsql as 'begin return $1 = $2; end';
    create operator === (function = same, leftarg = anycompatible, rightarg = anycompatible)`)
  expect(await db.ask(`select array[1.1::float8 === any(array[1.1]), 1 === any('{1}')]`)).toContain('{t,t}')
})

test('times whose zones differ by a second are distinct', async () => {
  const times = `unnest('{23:00+01,23:00+01:00:01}'::timetz[])`
  expect(await db.ask(`select array[count(distinct t)] from ${times} t`)).toContain('{2}')
})

test('BETWEEN takes a cast row as a value, and IN by its fields', async () => {
  await db.ask('create type pair as (x int, y int)')
  const row = 'row(1, null)::pair'
  const tests = `${row} between ${row} and ${row}, ${row} in (${row}), ${row} in (${row}, ${row})`
  expect(await db.ask(`select array[${tests}]`)).toContain('{t,NULL,t}')
})

test("a join's row is a value to BETWEEN and IN, also in a restored view", async () => {
  await db.ask(`
    create view joined as select array[j between (1, 1) and (2, 2), (1, null::int) in (j)]
    from ((select 1 x) l cross join (select null::int y) r) j`)
  const restore = `do $$ begin execute 'create or replace view joined as ' || pg_get_viewdef('joined'); end $$`
  expect(await db.ask('table joined')).toContain('{t,t}')
  expect(await db.ask(`${restore}; ${restore}; table joined`)).toContain('{t,t}')
})

test("|| and the quoting functions use a type's own cast to text", async () => {
  await db.ask(`
    create type mood as enum ('a'); create function shown(mood) returns text return 'cast';
    create cast (mood as text) with function shown(mood)`)
  const answer = await db.ask(`
    select array['z' || v, v || 'z', quote_literal(v), quote_nullable(v)] from unnest('{a,null}'::mood[]) v`)
  expect(answer).toContain(`{zcast,castz,'cast','cast'}`)
  expect(answer).toContain(`{NULL,NULL,NULL,'cast'}`)
})
