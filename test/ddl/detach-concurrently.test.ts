/** DETACH PARTITION … CONCURRENTLY beside a transaction that has read the table. */
import { expect, onTestFinished, test } from 'vitest'
import { openEmbedded } from '../session/embedded.ts'
import { openMemory, runScript } from './run.ts'

test.each(['waited for', 'cancelled'])('others go on while a detach is %s', async (ending) => {
  const { ask, close } = await openEmbedded()
  onTestFinished(close)
  await ask(`create table p (k text) partition by list (k);
    create table p1 partition of p for values in ('leaves'); create table p2 partition of p for values in ('stays');
    insert into p values ('leaves')`)
  const state = () =>
    ask(`select 'pending: ' || count(*) filter (where inhdetachpending) || ' of ' || count(*) from pg_inherits`)
  await ask('begin; table p', 'reader')
  const detaching = ask('alter table p detach partition p1 concurrently', 'detacher')
  await expect.poll(state, { timeout: 60_000 }).toContain('pending: 1 of 2')
  expect(await ask(`insert into p values ('stays')`)).toContain('INSERT 0 1')
  expect(await ask(`insert into p values ('leaves')`)).toContain('23514')
  expect(await ask(`select array_agg(k) from p`)).toContain('{stays}')
  if (ending === 'cancelled') {
    await ask(`select pg_cancel_backend(pid) from pg_stat_activity where query like 'alter table%'`)
    expect(await detaching).toContain('57014')
    expect(await ask('alter table p detach partition p2 concurrently')).toContain('55000')
  }
  await ask('commit', 'reader')
  if (ending === 'cancelled') {
    expect(await ask(`create table p3 partition of p for values in ('leaves')`)).toContain('42P17')
    await ask('create table p4 (k text)')
    expect(await ask(`alter table p attach partition p4 for values in ('leaves')`)).toContain('42P17')
  }
  expect(await (ending === 'cancelled' ? ask('alter table p detach partition p1 finalize') : detaching)).toContain(
    'ALTER TABLE',
  )
  expect(await state()).toContain('pending: 0 of 1')
  expect(await ask('table p1')).toContain('leaves')
})

test('an older snapshot keeps the partition, but cannot refer to its rows', async () => {
  const { ask, close } = await openEmbedded()
  onTestFinished(close)
  await ask(`create table p (k int primary key) partition by list (k); create table p1 partition of p for values in (1);
    insert into p values (1); create table r (k int references p)`)
  await ask('begin isolation level repeatable read; prepare every_row as table p', 'reader')
  const detaching = ask('alter table p detach partition p1 concurrently', 'detacher')
  await expect
    .poll(() => ask('select from pg_inherits where inhdetachpending'), { timeout: 60_000 })
    .toContain('SELECT 1')
  expect(await ask('table p')).toBe('SELECT 0')
  expect(await ask('table p', 'reader')).toBe('1\nSELECT 1')
  expect(await ask('insert into r values (1)', 'reader')).toContain('23503')
  expect(await detaching).toContain('ALTER TABLE')
})

test('a cursor keeps the partition, also after DDL of its own transaction', async () => {
  const { ask, close } = await openEmbedded()
  onTestFinished(close)
  await ask(`create table p (k int) partition by list (k); create table p1 partition of p for values in (1);
    create table p2 partition of p for values in (2); insert into p values (1), (2)`)
  await ask('begin; create temp table z (); declare c cursor for select * from p where k = (select 2)', 'reader')
  const detaching = ask('alter table p detach partition p2 concurrently', 'detacher')
  await expect
    .poll(() => ask('select from pg_inherits where inhdetachpending'), { timeout: 60_000 })
    .toContain('SELECT 1')
  expect(await ask('fetch all c; commit', 'reader')).toBe('2\nFETCH 1\nCOMMIT')
  await detaching
})

test('a detach in a copy of the database does not bring a partition back', async () => {
  const server = await openMemory()
  onTestFinished(server.close)
  const [admin, maker] = [await server.connect(), await server.connect('postgres', 'template1')]
  await runScript(
    maker,
    `create table p (k int) partition by list (k); create table p1 partition of p for values in (1); insert into p values (1)`,
  )
  await maker.close()
  await runScript(admin, 'create database one;\ncreate database two')
  const open = async (database: string) => {
    const session = await server.connect('postgres', database)
    return (sql: string) => runScript(session, sql)
  }
  const [holder, detacher, reader, other] = await Promise.all([open('one'), open('one'), open('one'), open('two')])
  const detach = 'alter table p detach partition p1 concurrently'
  await holder('begin; table p')
  const detaching = detacher(detach)
  await expect.poll(() => reader('select count(*) from p'), { timeout: 60_000 }).toContain('count\n0')
  await reader('begin isolation level repeatable read; table p')
  await other(detach)
  const seen = await reader('select count(k) from p; commit')
  await holder('commit')
  await detaching
  expect(seen).toContain('count\n0')
})
