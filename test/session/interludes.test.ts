/**
 * Work that cannot pause (one function over a long value, binding and planning a long text) has others' statements answered from
 * its middle. Nothing is timed: what counts is who is answered first, and that both get what they asked for.
 */
import pg from 'pg'
import { afterAll, beforeAll, expect, test } from 'vitest'
import type { TestServer } from '../support/server.ts'
import { startTarget } from '../support/target.ts'

let server: TestServer
let long: pg.Client
let short: pg.Client
beforeAll(async () => {
  server = await startTarget()
  const connected = async (): Promise<pg.Client> => {
    const client = new pg.Client({ host: server.host, port: server.port, user: 'postgres', database: 'alopex' })
    await client.connect()
    return client
  }
  long = await connected()
  short = await connected()
  await short.query('create extension pgcrypto')
  await short.query('create table points (id int primary key, name text, j jsonb)')
  await short.query(
    `insert into points select i, 'point ' || i, jsonb_build_object('i', i) from generate_series(1, 10000) i`,
  )
})
afterAll(async () => {
  await long.end()
  await short.end()
  await server.dispose()
})

const list = (count: number, item: (i: number) => string): string =>
  Array.from({ length: count }, (_, i) => item(i)).join()

const STATEMENTS: Readonly<Record<string, readonly [sql: string, answer: unknown, values?: unknown[]]>> = {
  'a regular expression over a long text': [
    `select length(regexp_replace(repeat('a word, ', 200000), '\\w+', 'x', 'g'))`,
    1_000_000,
  ],
  'the argument of a set': [
    `select count(*)::int from jsonb_each(('{"a": [' || repeat('{"a": 1},', 300000) || '1]}')::jsonb)`,
    1,
  ],
  'passwords in a filter': [
    `select count(*)::int from points where id <= 40 and crypt(name, '$2a$08$abcdefghijklmnopqrstuu') <> name`,
    40,
  ],
  'a long list of rows': [`select count(*)::int from (values ${list(60_000, (i) => `(${i}, '${i}')`)}) v`, 60_000],
  'a long parameter': ['select jsonb_array_length($1)', 300_000, [`[${list(300_000, (i) => `{"a": ${i}}`)}]`]],
  'a long parameter in binary': [
    'select jsonb_array_length($1)',
    300_000,
    [Buffer.from(`\x01[${list(300_000, (i) => `{"a": ${i}}`)}]`)],
  ],
  'a large value of all rows': [
    'select length((jsonb_agg(p order by name desc) || jsonb_agg(p order by name))::text) from points p, generate_series(1, 5)',
    5_366_820,
  ],
}

test.each(Object.entries(STATEMENTS))('%s', async (_, [sql, answer, values = []]) => {
  let isOver = false
  const answered = long.query({ text: sql, values, rowMode: 'array' }).then(({ rows }) => {
    isOver = true
    return rows
  })
  let before = 0
  for (let id = 1; !isOver; id = ((id * 7) % 10_000) + 1) {
    const { rows } = await short.query('select * from points where id = $1', [id])
    expect(rows).toEqual([{ id, name: `point ${id}`, j: { i: id } }])
    if (!isOver) before++
  }
  expect(before).toBeGreaterThan(3)
  expect(await answered).toEqual([[answer]])
})

test('another session cancels the reading of a long parameter', async () => {
  const { pid } = (await long.query('select pg_backend_pid() as pid')).rows[0]
  await long.query('create table documents (j jsonb)')
  let outcome: string | undefined
  void long.query('insert into documents values ($1)', [`[${list(600_000, (i) => `{"a": ${i}}`)}]`]).then(
    ({ command }) => (outcome = command),
    ({ code }) => (outcome = code),
  )
  while (outcome === undefined) await short.query('select pg_cancel_backend($1)', [pid])
  expect(outcome).toBe('57014')
  expect((await long.query('table documents')).rows).toEqual([])
})
