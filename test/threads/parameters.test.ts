/** What the values of parameters decide in a session, they decide on a connection that is lent. */
import { expect, test } from 'vitest'
import { query } from '../server/raw-client.ts'
import { ask, connect, onThread, rig, rows, rowsOf, unnamed, withTables } from './lent.ts'

withTables(
  `create table short (id int primary key, name varchar(3));
  create table whole (id int) partition by list (id);
  create table one partition of whole for values in (1); create table two partition of whole for values in (2);
  create table wide (id int primary key, v int); insert into wide select i, -i from generate_series(1, 20000) i;
  create index on wide (v); analyze wide`,
)

test('a value that cannot be assigned is refused, although no row gets it', async () => {
  const client = await connect()
  for (const sql of [
    'update short set name = $2 where id = $1',
    'insert into short values ($1) on conflict (id) do update set name = $2',
  ]) {
    await rows(rig.admin, 'insert into short values (1) on conflict do nothing')
    await onThread(client, ...unnamed(sql, ['1', 'a']))
    expect(rowsOf(await ask(client, ...unnamed(sql, ['2', 'long']))), sql).toEqual([expect.stringContaining('22001')])
  }
})

test('a block locks only the partitions that it reaches', async () => {
  const client = await connect()
  const read = (id: string) => unnamed('select id from whole where id = $1', [id])
  const LOCKED =
    "select relname from pg_locks join pg_class c on c.oid = relation where relname !~ '^pg_' order by relname"
  await onThread(client, ...read('1'))
  await ask(client, query('begin'))
  await onThread(client, ...read('1'))
  expect(await rows(rig.admin, LOCKED)).toEqual(['one', 'whole'])
  await onThread(client, ...read('2'))
  expect(await rows(rig.admin, LOCKED)).toEqual(['one', 'two', 'whole'])
})

test('values that lead to an index go on doing so', async () => {
  const client = await connect()
  await onThread(client, query('select 1'))
  // The order is that of the index.
  for (let run = 0; run < 20; run++) {
    const lines = await ask(client, ...unnamed('select id from wide where $1::int is null or v < $1', ['-19998']))
    expect(rowsOf(lines)).toEqual(['20000', '19999'])
  }
})

test('a scan that no value shortens runs on the thread', async () => {
  const client = await connect()
  expect(rowsOf(await onThread(client, ...unnamed('select id from wide where v + 0 = $1', ['-7'])))).toEqual(['7'])
})
