/**
 * What scenarios of simple queries (utility-waits.txt) cannot show: COPY FROM and parameters whose functions meet a lock, and that
 * indexes which were made at once are all in the store.
 */
import { afterEach, beforeEach, expect, test } from 'vitest'
import { silentSink } from '../../sql/routines/silent-sink.ts'
import type { Backend, Server } from '../../sql/session/backend.ts'
import { isCluster } from '../support/target.ts'
import { type Embedded, openEmbedded } from './embedded.ts'

let db: Embedded
beforeEach(async () => {
  db = await openEmbedded()
  await db.ask(`create table t (id int primary key, v int); insert into t values (1, 10), (2, 10);
    create function f(i int) returns int language sql as 'select v from t where id = i for update';
    create domain d as int check (value > f(2)); create sequence q`)
})
afterEach(() => db.close())

/** What `work` answers once another transaction, which it is seen to wait for, has committed. */
async function behind<T>(held: string, work: () => Promise<T>): Promise<T> {
  await db.ask(`begin; ${held}`, 'holder')
  const answer = work()
  const waiting = `select count(*) from pg_stat_activity where wait_event_type = 'Lock'`
  await expect.poll(() => db.ask(waiting, 'observer'), { timeout: 30_000 }).toBe('1\nSELECT 1')
  await db.ask('commit', 'holder')
  return answer
}
const ROW = 'update t set v = 60 where id = 2'

test.each([
  ['a default', 'a int, b int default f(2)', ROW, '2|120'],
  ['a sequence', `a int, b int default nextval('q')`, 'alter sequence q restart 5', '2|11'],
  ['a check of a later row', 'a int check (f(a / 100) > 0), b int default 1', ROW, '2|2'],
  ['a domain', 'a d, b int default 1', ROW, '2|2'],
])('COPY waits in %s, and has each row once', async (_, columns, held, expected) => {
  await db.ask(`create table c (${columns})`)
  db.copy(['100\n2', '00\n'])
  expect(await behind(held, () => db.ask('copy c (a) from stdin'))).toBe('COPY 2')
  expect(await db.ask('select count(*), sum(b) from c')).toBe(`${expected}\nSELECT 1`)
})

test('COPY waits far into its data', async () => {
  await db.ask('create table c (a int check (f(a) > 0), b text)')
  db.copy([...Array.from({ length: 8 }, () => `1\t${'x'.repeat(100_000)}\n`), '2\tx\n'])
  expect(await behind(ROW, () => db.ask('copy c from stdin'))).toBe('COPY 9')
  expect(await db.ask('select count(*), sum(length(b)) from c')).toBe('9|800001\nSELECT 1')
})

test('a parameter waits in the check of its domain, which then sees the new row', async () => {
  const session = await db.session()
  await session.parse('', 'select $1::d[]', [])
  const bound = behind(ROW, async () => session.bind('', '', [], [Buffer.from('{30}')], []))
  await expect(bound).rejects.toMatchObject({ code: '23514' })
})

test('so does a literal at Parse', async () => {
  const session = await db.session()
  const parsed = behind(ROW, async () => session.parse('', `select '{30}'::d[]`, []))
  await expect(parsed).rejects.toMatchObject({ code: '23514' })
})

test('and such a wait can be cancelled', async () => {
  const session = await db.session()
  await db.ask(`begin; ${ROW}`, 'holder')
  const parsed = expect(session.parse('', `select '{30}'::d[]`, [])).rejects.toMatchObject({ code: '57014' })
  await db.ask(`select pg_cancel_backend(pid) from pg_stat_activity where wait_event_type = 'Lock'`, 'observer')
  await parsed
})

test.skipIf(isCluster)('indexes that are committed at once are all in the store', async () => {
  await db.ask('create table u (a int, b int)')
  await db.ask('begin; create index t1 on t (v); create index u1 on u (a)', 'one')
  await db.ask('begin; create index u2 on u (b); create index t2 on t (v, id)', 'two')
  expect(await Promise.all([db.ask('commit', 'one'), db.ask('commit', 'two')])).toEqual(['COMMIT', 'COMMIT'])
  const { catalogs, backends } = db.database as unknown as Server
  catalogs.reload()
  const { databaseOid } = [...backends.values()][0]!
  const stored = catalogs.catalog(databaseOid)
  const tables = [...stored.ownAll('relation')].filter(({ name }) => name === 't' || name === 'u')
  const names = tables.flatMap(({ indexes }) => indexes.map((index) => stored.relation(index)!.name))
  expect(names.sort()).toEqual(['t1', 't2', 't_pkey', 'u1', 'u2'])
})

const BY_INDEX = 'set enable_seqscan = off; select count(*) from c where y = 7'

test('a transaction with DDL of its own writes by the catalog of now: with parameters', async () => {
  await db.ask('create table c (x int, y int)')
  await db.ask('begin; create index on c (x)')
  await db.ask('create unique index on c (y)', 'other')
  await db.ask('insert into c values (1, 7)')
  const session = await db.session()
  await session.parse('', 'insert into c values (2, $1)', [])
  await session.bind('', '', [], [Buffer.from('7')], [])
  await expect(async () => session.execute('', 0, silentSink(session as unknown as Backend))).rejects.toMatchObject({
    code: '23505',
  })
})

test('… by COPY, after a wait', async () => {
  await db.ask('create table c (x int, y int)')
  await db.ask('begin; create temp table own ()')
  db.copy(['1\t7\n'])
  await behind('truncate c; create index on c (y)', () => db.ask('copy c from stdin'))
  await db.ask('commit')
  expect(await db.ask(BY_INDEX)).toMatch(/^1$/m)
})

test('… and in a cascade', async () => {
  await db.ask('create table c (y int references t on update cascade); insert into c values (1)')
  await db.ask('begin; create temp table own ()')
  await behind('create index on c (y)', () => db.ask('update t set id = 7 where id = 1'))
  await db.ask('commit')
  expect(await db.ask(BY_INDEX)).toMatch(/^1$/m)
})

test('a block that begins anew does so with the settings of its beginning', async () => {
  await db.ask(`create table c (x int); create schema other; create table other.c (x int);
    create procedure p(int) language sql as 'select 1'`)
  const block = 'do $$begin insert into c values (1); set local search_path = other, public; call p(f(2)); end$$'
  await behind(ROW, () => db.ask(block))
  expect(await db.ask('select count(*) from public.c')).toBe('1\nSELECT 1')
})

test('COPY TO has the columns that there are after its wait', async () => {
  await db.ask('create table c as select 1 as a')
  const copied = await behind(`alter table c alter a type date using '2020-01-02', add b int default 7`, () =>
    db.ask('copy c to stdout (format csv, header)'),
  )
  expect(copied).toContain('2020-01-02,7')
})

test("a default's function sees the rows that COPY has put in before", async () => {
  await db.ask(`create function next_b() returns int language plpgsql as 'begin return (select count(*) from c); end';
    create table c (a int, b int default next_b())`)
  db.copy(['1\n2\n3\n'])
  await db.ask('copy c (a) from stdin')
  expect(await db.ask('select array_agg(b order by a) from c')).toBe('{0,1,2}\nSELECT 1')
})
