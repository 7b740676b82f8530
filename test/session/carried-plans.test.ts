/**
 * Plans outlast changes of the catalog that do not concern them, and no others: after each change here, every way to keep a
 * query answers as a text does that was never seen.
 */
import { afterAll, beforeAll, expect, test, vi } from 'vitest'
import { CatalogView } from '../../sql/catalog/store/view.ts'
import { type Embedded, openEmbedded } from './embedded.ts'

let embedded: Embedded
let serial = 0
beforeAll(async () => {
  embedded = await openEmbedded()
})
afterAll(() => embedded.close())

async function run(sql: string): Promise<void> {
  expect(await embedded.ask(sql)).not.toContain('ERROR')
}
const answer = async (sql: string) => (await embedded.ask(sql)).replace(/.*(ERROR[^\n]*).*/s, '$1')
const unrelated = () => run(`create table public.unrelated_${serial++} (a int primary key)`)

/** Statements that give the value by kept plans, each of which has been carried over once. */
async function waysTo(setup: string, value: string): Promise<string[]> {
  await run(
    `drop schema if exists near, far cascade; deallocate all; create schema near; create schema far; set search_path = far; ${setup}`,
  )
  await run('set search_path = near, far')
  const query = `select (${value})::text as v`
  const bodies = [
    `plpgsql as $$ begin return (${value})::text; end $$`,
    `plpgsql as $$ declare found_value text; begin ${query} into found_value; return found_value; end $$`,
    `plpgsql as $$ declare found_value text; begin execute $q$${query}$q$ into found_value; return found_value; end $$`,
    `sql as $$ select 1; ${query} $$`,
  ]
  for (const [i, body] of bodies.entries()) await run(`create function way${i}() returns text language ${body}`)
  await run(`prepare kept as ${query}`)
  const ways = [query, 'execute kept', ...bodies.map((_, i) => `select way${i}() as v`)]
  for (let round = 0; round < 4; round++) {
    await unrelated()
    // Fills the catalog's own caches, which must not hide what a plan rests on.
    await run(`${query} where ${serial++} > 0 /* /* */ */`)
    for (const way of ways) await run(way)
  }
  return ways
}

const T = 'create table t (a int primary key, b int); insert into t values (1, 10), (2, 10)'
const PARTS = `create table t (a int) partition by range (a); create table low partition of t for values from (0) to (9) partition by list (a);
  create table one partition of low for values in (1); insert into t values (1)`
const F = `create function f(numeric) returns int language sql immutable as 'select 1'`

const CHANGES: Record<string, readonly [setup: string, value: string, change: string]> = {
  'a column is added': [T, 'select t from t where a = 1', 'alter table t add c int default 3'],
  'a table is emptied': [T, 'select count(*) from t', 'truncate t'],
  'a table is hidden': [T, 'select count(*) from t', 'create table near.t ()'],
  'a table is renamed': [T, 'select count(*) from t', 'alter table t rename to u'],
  'a table gets an heir': [T, 'select count(*) from t', 'create table u () inherits (t); insert into u values (3)'],
  'a key is dropped': [
    T,
    'select count(*) from t x left join t y on y.a = x.a',
    'alter table t drop constraint t_pkey; insert into t values (1)',
  ],
  'a partition gets one': [
    PARTS,
    'select count(*) from t where a = 2',
    'create table two partition of low for values in (2); insert into t values (2)',
  ],
  'a view is replaced': [
    'create view w as select 1 a; create view x as table w',
    'select a from x',
    'create or replace view far.w as select 2 a',
  ],
  'a function is replaced': [
    F,
    'select f(1)',
    `create or replace function far.f(numeric) returns int language sql as 'select 2'`,
  ],
  'a function fits better': [F, 'f(1)', `create function f(int) returns int language sql as 'select 2'`],
  'a domain’s base gets a check': [
    'create domain d int; create domain e d; create view w as select 5::e a',
    'select a from w',
    'alter domain d add check (value < 5)',
  ],
  'an inner type grows': [
    'create type i as (a int); create type o as (b i[])',
    `'("{(1)}")'::o`,
    'alter type i add attribute c int',
  ],
  'a search configuration changes': [
    'create text search configuration c (copy = english)',
    `to_tsvector('c', 'cats')`,
    'alter text search configuration c alter mapping for asciiword with simple',
  ],
  'a sequence is another': [
    'create sequence s',
    `nextval('s') > 1000`,
    'drop sequence s; create sequence far.s start 2000',
  ],
  'the catalog itself is read': ['select', `select count(*) from pg_class where relname = 'u'`, 'create table u ()'],
}

for (const isInBlock of [false, true])
  test.each(Object.entries(CHANGES))(
    `%s${isInBlock ? ', and that is rolled back' : ''}`,
    async (name, [setup, value, change]) => {
      // PREPARE does not read its literals anew.
      const ways = (await waysTo(setup, value)).filter(
        (way) => name !== 'an inner type grows' || way !== 'execute kept',
      )
      const before = await answer(ways[0]!)
      const ask = async (sql: string) => {
        const given = await answer(sql)
        if (isInBlock) await run('rollback to changed')
        return given
      }
      await run(isInBlock ? `begin; ${change}; savepoint changed` : change)
      const expected = await ask(`${ways[0]} where ${serial++} > 0 /* /* */ */`)
      expect(expected).not.toBe(before)
      for (const way of ways) expect.soft(await ask(way), way).toBe(expected)
      if (!isInBlock) return
      await run('rollback')
      for (const way of ways) expect(await answer(way), way).toBe(before)
    },
  )

test('nothing is planned after a change that concerns none of it, until the table has grown', async () => {
  const ways = await waysTo(T, 'select sum(b) from t')
  const plansMade = async () => {
    await unrelated()
    const planning = vi.spyOn(CatalogView.prototype, 'watching')
    for (const way of ways) await run(way)
    const made = planning.mock.calls.length
    planning.mockRestore()
    return made
  }
  expect(await plansMade()).toBe(0)
  await run('insert into t select generate_series(3, 900)')
  expect(await plansMade()).toBeGreaterThan(0)
})

test('privileges and policies hold for kept plans', async () => {
  await run('create role readers; create role reader in role readers; grant create on schema public to reader')
  const ways = await waysTo(
    `${T}; grant usage on schema near, far to reader; grant select on t to readers`,
    'select count(*) from t',
  )
  const changes = [
    'alter table t enable row level security',
    'create policy p on t using (a = 1)',
    'alter role reader bypassrls',
    'revoke readers from reader',
  ]
  for (const change of ['select', ...changes]) {
    await run(`${change}; set role reader`)
    const expected = await answer(`${ways[0]} where ${serial++} > 0 /* /* */ */`)
    for (let round = 0; round < 3; round++) {
      for (const way of ways) expect.soft(await answer(way), `${change}: ${way}`).toBe(expected)
      await unrelated()
    }
    await run('reset role')
  }
})

test('the branches of a CASE follow the type of its value', async () => {
  await waysTo(
    `${T}; create function g() returns text language plpgsql as $$ begin case (select min(b) from t) when '010' then return 'equal'; when '10' then return 'alike'; end case; end $$`,
    'g()',
  )
  expect(await answer('select g()')).toContain('equal')
  await run('alter table t alter b type text')
  expect(await answer('select g()')).toContain('alike')
})
