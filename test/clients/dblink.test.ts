/** dblink from a server to itself. TEST_TARGET=postgres checks the test. */
import pg from 'pg'
import { afterAll, beforeAll, expect, test } from 'vitest'
import type { TestServer } from '../support/server.ts'
import { startTarget } from '../support/target.ts'

let server: TestServer
let client: pg.Client
let there: string
const rows = async (text: string, ...values: string[]) => (await client.query({ text, values, rowMode: 'array' })).rows
const fails = (code: string, text: string, ...values: string[]) =>
  expect(rows(text, ...values)).rejects.toMatchObject({ code })

beforeAll(async () => {
  server = await startTarget()
  const { host, port } = server
  there = `host=${host} port = ${port} dbname='postgres' user=postgres`
  client = new pg.Client({ host, port, user: 'postgres', database: 'postgres' })
  await client.connect()
  await client.query('create extension dblink; create table log (n int)')
}, 300_000)
afterAll(async () => {
  await client.end()
  await server.dispose()
})

test('what is written there is written once, and outlives a rollback', async () => {
  await client.query('begin')
  const each = "select dblink_exec($1, 'insert into log values (' || g || ')') from generate_series(1, 2) g"
  expect(await rows(each, there)).toEqual([['INSERT 0 1'], ['INSERT 0 1']])
  const inside = "select (select tag from dblink($1, 'insert into log values (3)') as t(tag text))"
  expect(await rows(inside, there)).toEqual([['INSERT 0 1']])
  await client.query('rollback')
  expect(await rows('select n from log order by n')).toEqual([[1], [2], [3]])
})

test('rows have the types that the caller lists', async () => {
  const uri = `postgresql://postgres@${server.host}:${server.port}/postgres`
  expect(await rows(`select * from dblink($1, 'select 1, null') as t(a int, b date)`, uri)).toEqual([[1, null]])
  await fails('42804', `select * from dblink($1, 'select 1, 2 where false') as t(a int)`, there)
  await fails('2F003', `select dblink_exec($1, 'select 1')`, there)
  await fails('08001', `select dblink_exec('no such name', 'select 1')`)
})

test('a connection that is kept has a session of its own', async () => {
  await fails('08003', `select dblink_exec('create temp table t ()')`)
  await rows(`select dblink_connect('kept', $1), dblink_connect($1)`, there)
  await fails('42710', `select dblink_connect('kept', $1)`, there)
  expect(await rows(`select dblink_exec('kept', 'create temp table t ()')`)).toEqual([['CREATE TABLE']])
  await fails('42P01', `select dblink_exec('drop table t')`)
  expect(await rows(`select dblink_exec('drop table t', false), dblink_get_connections()`)).toEqual([
    ['ERROR', ['kept']],
  ])
  await rows(`select dblink_disconnect('kept'), dblink_disconnect()`)
  await fails('08003', `select dblink_disconnect('kept')`)
})

test('a port or an option that there is not is refused, and nothing is sent', async () => {
  await fails('08001', 'select dblink_connect($1)', `${there} port=99999 connect_timeout=1`)
  await fails('08001', `select dblink_exec($1, 'delete from log')`, `${there} hots=elsewhere`)
  expect(await rows('select count(*)::int from log, pg_sleep(1.1)')).toEqual([[3]])
})

test('it may be called in VALUES; dates are read as they were written', async () => {
  expect(await rows(`values (dblink_connect('dates', $1)), ('')`, there)).toEqual([['OK'], ['']])
  expect(await rows(`values (dblink_exec('dates', 'set datestyle = sql, dmy')), ('')`)).toEqual([['SET'], ['']])
  const day = `select d::text from dblink('dates', $$select date '2020-03-04'$$) as t(d date)`
  expect(await rows(day)).toEqual([['2020-03-04']])
})

test('a statement that has to wait afterwards does not send again', async () => {
  const waiting = `with sent as materialized (select dblink_exec($1, 'insert into log values (9)') as tag)
    select tag, pg_sleep(0.01), generate_series(1, 2) from sent`
  await rows(waiting, there).catch((error) => expect(error.code).toBe('55P03'))
  expect(await rows('select count(*)::int from log where n = 9')).toEqual([[1]])
})

// PostgreSQL 15's dblink hears no cancel.
test.skipIf(process.env['TEST_TARGET'] === 'postgres')('a timeout ends the wait', async () => {
  await client.query('select pg_advisory_lock(1); set statement_timeout = 300')
  await fails('57014', `select * from dblink($1, 'select pg_advisory_lock(1)') as t(a text)`, there)
  await client.query('reset statement_timeout')
  expect(await rows('select pg_advisory_unlock(1)')).toEqual([[true]])
})

test('others than superusers need a password, and a server that asks for it', async () => {
  await client.query('create role plain; set role plain')
  await fails('2F003', 'select dblink_connect($1)', there)
  await fails('2F003', 'select dblink_connect($1)', `${there} password=unasked`)
  await client.query('reset role')
})
