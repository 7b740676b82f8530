/** Two open transactions that define the same thing, or drop what the other needs, end as if one had come after the other. */
import { afterEach, expect, onTestFinished, test } from 'vitest'
import { openEmbedded } from '../session/embedded.ts'

/** One at a time: on a cluster, databases that are open together share their roles. */
let open: Awaited<ReturnType<typeof openEmbedded>> | undefined
async function closeOpen() {
  await open?.close()
  open = undefined
}
afterEach(closeOpen)

/** Gives the second one's answer. */
async function race(first: string, second: string, last = 'commit', before?: string) {
  await closeOpen()
  open = await openEmbedded()
  const { ask } = open
  await ask(`create role r; create table t (i int); create type c as (i int); create publication p`)
  await ask('create domain d int; create domain over_d d; create table of_d (a d)')
  await ask('select lo_create(5)')
  if (before !== undefined) await ask(before)
  await ask(`begin; ${first}`, 'first')
  const waiting = ask(second, 'second')
  // Not pg_locks, which is each node's own.
  const waits = `select true from pg_stat_activity where pg_blocking_pids(pid) <> '{}' and datname = current_database()`
  await expect.poll(() => ask(waits), { timeout: 20_000 }).toMatch(/^t$/m)
  expect(await ask(last, 'first')).toContain('COMMIT')
  return { ask, answer: await waiting }
}

test.each([
  [`create function f() returns int return 1`, '42723'],
  [`create operator @# (rightarg = int, function = int4abs)`, '42723'],
  [`create cast (c as int) with inout`, '42710'],
  [`alter publication p add table t`, '42710'],
])('only once: %s', async (statement, code) => {
  expect((await race(statement, statement)).answer).toContain(code)
})

test('the second replaces the function that the first has made', async () => {
  const returning = (n: number) => `create or replace function f() returns int return ${n}`
  const { ask } = await race(returning(11), returning(22))
  expect(await ask(`select f() + count(*) from pg_proc where proname = 'f'`)).toMatch(/^23$/m)
})

test('default privileges of both are kept', async () => {
  const granting = (what: string) => `alter default privileges grant ${what} on tables to r`
  const { ask } = await race(granting('select'), granting('insert'))
  expect(await ask(`create table n (); select relacl from pg_class where relname = 'n'`)).toContain('r=ar/')
})

test.each([
  'alter table t owner to r',
  'grant select (i) on t to r',
  'create policy n on t to r',
  'set role r; select lo_create(6)',
  'alter large object 5 owner to r',
  'grant select on large object 5 to r',
])('nothing is left to a role that is gone: %s', async (statement) => {
  expect((await race(statement, 'drop role r')).answer).toContain('2BP01')
  expect((await race('drop role r', statement)).answer).toContain('42704')
})

test('REASSIGN OWNED gives no large object to a role that is gone', async () => {
  const before = 'create role former; alter large object 5 owner to former'
  const reassign = 'reassign owned by former to r'
  expect((await race(reassign, 'drop role r', 'commit', before)).answer).toContain('2BP01')
  expect((await race('drop role r', reassign, 'commit', before)).answer).toContain('42704')
})

test.each([
  ['drop owned by r', 'DROP OWNED'],
  ['reassign owned by r to current_user', 'REASSIGN OWNED'],
])('%s passes a large object by that was unlinked meanwhile', async (statement, tag) => {
  expect((await race('select lo_unlink(5)', statement, 'commit', 'alter large object 5 owner to r')).answer).toBe(tag)
})

const NAMED = `create schema s; create schema e; create table s.log (i text); create extension hstore;
  create function s.f(int) returns int language sql return $1 + 1; create domain s.n int`
const ACTION = `insert into s.log values (hstore('a', s.f(1)::s.n::text) -> 'a')`
const KEPT = [
  [`create rule kept as on insert to t do also ${ACTION}`, 'insert into t values (1)'],
  [`create function kept() returns void begin atomic ${ACTION}; end`, 'select kept()'],
] as const

test.each([
  ['alter function s.f rename to g', 's'],
  ['alter function s.f set schema e', 's'],
  ['alter domain s.n rename to m', 's'],
  ['alter schema s rename to z', 'z'],
  ['alter extension hstore set schema e', 's'],
])('a text that is being made is not left with an old name: %s', async (rename, schema) => {
  for (const [create, use] of KEPT) {
    const { ask } = await race(create, rename, 'commit', NAMED)
    expect(await ask(use)).not.toContain('ERROR')
    expect(await ask(`table ${schema}.log`)).toBe('2\nSELECT 1')
    expect((await race(rename, create, 'commit', NAMED)).answer).toMatch(/ERROR (42|3F)/)
  }
})

test('a rule that waits for a rename leaves its table to the other', async () => {
  const last = 'insert into t values (1); commit'
  expect((await race('alter function s.f rename to g', KEPT[0][0], last, NAMED)).answer).toContain('42883')
})

test('default privileges give nothing to a role that is gone', async () => {
  const before = 'alter default privileges grant select on tables to r'
  const [create, drop] = ['create table n ()', 'drop owned by r; drop role r']
  expect((await race(create, drop, 'commit', before)).answer).toContain('2BP01')
  expect((await race(drop, create, 'commit', before)).answer).toContain('42704')
})

test('no comment is left on a role that is gone', async () => {
  const comment = `comment on role r is 'left'`
  const { ask } = await race(comment, 'drop role r')
  expect(await ask(`select from pg_shdescription where description = 'left'`)).toContain('SELECT 0')
  expect((await race('drop role r', comment)).answer).toContain('42704')
})

test('a name of statistics is given once, whatever their tables', async () => {
  const on = (table: string) => `create table ${table} (a int, b int); create statistics s on a, b from ${table}`
  expect((await race(on('x'), on('y'))).answer).toContain('42710')
})

test('no comment is left on what is gone', async () => {
  const comment = `comment on type c is 'left'`
  const { ask } = await race(comment, 'drop type c')
  expect(await ask(`select from pg_description where description = 'left'`)).toContain('SELECT 0')
  expect((await race('drop type c', comment)).answer).toContain('42704')
})

test.each(['create table n as select (-1)::d', 'create table n (a over_d); insert into n values (-1)'])(
  'a new check of a domain holds for a new column: %s',
  async (statement) => {
    const check = 'alter domain d add check (value > 0)'
    expect((await race(statement, check)).answer).toContain('23514')
    expect((await race(check, statement)).answer).toContain('23514')
  },
)

test('ALTER DOMAIN keeps no table from whom it waits for', async () => {
  const check = 'alter domain d add check (value > 0)'
  const { answer } = await race('create temp table n (a d)', check, 'insert into of_d values (1); commit')
  expect(answer).toContain('ALTER DOMAIN')
})

test('a comment that waits for another does not hold its object', async () => {
  const comment = `comment on domain d is 'mine'`
  expect((await race(comment, comment, 'alter domain d set not null; commit')).answer).toContain('COMMENT')
})

test('IF NOT EXISTS of what is there keeps nobody waiting', async () => {
  const { ask, close } = await openEmbedded()
  onTestFinished(close)
  const setUp = `create schema if not exists s; create table if not exists t (a int); create index if not exists i on t (a);
    create sequence if not exists q; create materialized view if not exists m as select 1`
  await ask(setUp)
  await ask(`begin; ${setUp}`, 'first')
  expect(await ask(`set lock_timeout = '1s'; ${setUp}; grant select on t to public`)).toMatch(/GRANT$/)
})
