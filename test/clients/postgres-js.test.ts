/** postgres.js: tagged queries, helpers, pipelines, cursors, transactions, arrays and json, COPY both ways, LISTEN. */

import { Readable } from 'node:stream'
import { pipeline } from 'node:stream/promises'
import postgres from 'postgres'
import { afterAll, beforeAll, expect, test } from 'vitest'
import type { TestServer } from '../support/server.ts'
import { startTarget } from '../support/target.ts'

let server: TestServer
let sql: postgres.Sql
beforeAll(async () => {
  server = await startTarget()
  sql = postgres({
    host: server.host,
    port: server.port,
    user: 'postgres',
    database: 'alopex',
    max: 4,
    onnotice: () => {},
  })
  await sql`create table bird (id int generated always as identity primary key, name text not null, wings int default 2, tags text[], facts jsonb, seen timestamptz)`
})
afterAll(async () => {
  await sql?.end()
  await server?.dispose()
})

test('helpers for rows, columns and lists', async () => {
  const seen = new Date('2024-02-29T00:00:00Z')
  const inserted = await sql`insert into bird ${sql([
    { name: 'wren', tags: ['small', 'brown, mostly'], facts: { song: true }, seen },
    { name: 'kea', tags: [], facts: { song: null, at: ['nz'] }, seen: null },
  ] as never)} returning id, name`
  expect([...inserted]).toEqual([
    { id: 1, name: 'wren' },
    { id: 2, name: 'kea' },
  ])
  expect(inserted.count).toBe(2)
  expect([
    ...(await sql`select ${sql(['tags', 'facts', 'seen'])} from bird where name in ${sql(['wren', 'dodo'])}`),
  ]).toEqual([{ tags: ['small', 'brown, mostly'], facts: { song: true }, seen }])
  const changed =
    await sql`update bird set ${sql({ wings: 3, name: 'kea!' }, 'wings', 'name')} where id = ${2} returning *`
  expect(changed[0]).toMatchObject({ wings: 3, name: 'kea!', facts: { song: null, at: ['nz'] } })
  expect([...(await sql`select name from ${sql('bird')} where tags @> ${['small']} order by ${sql('name')}`)]).toEqual([
    { name: 'wren' },
  ])
})
test('arrays and json as parameters', async () => {
  const [row] = await sql`select ${[1, 2, 3]}::int[] as a, ${sql.json({ x: [1] })}::jsonb as j, ${
    [
      ['a', 'b'],
      ['c', 'd'],
    ] as never
  }::text[] as m, ${null}::text as n`
  expect(row).toEqual({
    a: [1, 2, 3],
    j: { x: [1] },
    m: [
      ['a', 'b'],
      ['c', 'd'],
    ],
    n: null,
  })
  expect([
    ...(await sql`select * from unnest(${[1, 2]}::int[], ${['a', null as unknown as string]}::text[]) as t(n, s)`),
  ]).toEqual([
    { n: 1, s: 'a' },
    { n: 2, s: null },
  ])
})
test('a hundred at once in a few connections', async () => {
  const rows = await Promise.all(Array.from({ length: 200 }, (_, i) => sql`select ${i}::int as n, ${`text ${i}`} as t`))
  expect(rows.map(([row]) => [row!.n, row!.t])).toEqual(Array.from({ length: 200 }, (_, i) => [i, `text ${i}`]))
})
test('cursors', async () => {
  const sums: number[] = []
  await sql`select i from generate_series(1, 25) i`.cursor(10, (rows) => {
    sums.push(rows.reduce((sum, row) => sum + row.i, 0))
  })
  expect(sums).toEqual([55, 155, 115])
  const firsts: number[] = []
  for await (const [row] of sql`select i from generate_series(1, 1000) i`.cursor()) {
    firsts.push(row!.i)
    if (firsts.length === 3) break
  }
  expect(firsts).toEqual([1, 2, 3])
})
test('transactions and savepoints', async () => {
  await expect(
    sql.begin(async (tx) => {
      await tx`insert into bird (name) values ('lost')`
      throw new Error('no')
    }),
  ).rejects.toThrow('no')
  await sql.begin('isolation level serializable', async (tx) => {
    await tx`insert into bird (name) values ('kept')`
    await tx
      .savepoint(async (inner) => {
        await inner`insert into bird (name) values ('undone')`
        await inner`select 1/0`
      })
      .catch(() => {})
    expect((await tx`show transaction_isolation`)[0]).toEqual({ transaction_isolation: 'serializable' })
  })
  expect((await sql`select name from bird where name in ('lost', 'kept', 'undone')`).map(({ name }) => name)).toEqual([
    'kept',
  ])
})
test('errors', async () => {
  await expect(sql`insert into bird (name) values (${null})`).rejects.toMatchObject({
    code: '23502',
    column_name: 'name',
    table_name: 'bird',
    schema_name: 'public',
  })
  await expect(sql`select ${'x'}::int`).rejects.toMatchObject({ code: '22P02' })
})
test('COPY in and out', async () => {
  await sql`create table copied (n int primary key, t text)`
  const lines = Array.from({ length: 20_000 }, (_, i) => `${i}\t${i % 7 === 0 ? '\\N' : `line\\t${i}`}\n`)
  await pipeline(Readable.from(lines), await sql`copy copied from stdin`.writable())
  expect([...(await sql`select count(*)::int as rows, count(t)::int as texts, max(n) as last from copied`)]).toEqual([
    { rows: 20_000, texts: 17_142, last: 19_999 },
  ])
  const chunks: Buffer[] = []
  for await (const chunk of await sql`copy (select * from copied where n < 3 order by n) to stdout with (format csv, header)`.readable())
    chunks.push(chunk as Buffer)
  expect(Buffer.concat(chunks).toString()).toBe('n,t\n0,\n1,line\t1\n2,line\t2\n')
})
test('LISTEN', async () => {
  let resolve: (payload: string) => void = () => {}
  const message = new Promise<string>((done) => {
    resolve = done
  })
  const { unlisten } = await sql.listen('news', (payload) => resolve(payload))
  await sql.notify('news', 'a wren')
  expect(await message).toBe('a wren')
  await unlisten()
})
test('dynamic schemas are described', async () => {
  const described = await sql`select id, name, facts from bird where id = ${1}`.describe()
  expect(described.columns.map(({ name, type }) => [name, type])).toEqual([
    ['id', 23],
    ['name', 25],
    ['facts', 3802],
  ])
  expect(described.types).toEqual([23])
})

test('a prepared statement goes on after its table has changed', async () => {
  await sql`create table nest (id int)`
  await sql`insert into nest values (1)`
  const read = () => sql`select * from nest`
  expect([...(await read())]).toEqual([{ id: 1 }])
  await sql`alter table nest add column eggs int default 3`
  expect([...(await read())]).toEqual([{ id: 1, eggs: 3 }])
})

test('a value where none can stand is refused as in PostgreSQL', async () => {
  const codeOf = (query: Promise<unknown>) => query.catch(({ code }) => code)
  expect(await codeOf(sql`alter role postgres password ${'new'}`)).toBe('42601')
  expect(await codeOf(sql`notify birds, ${'wren'}`)).toBe('42601')
  expect(await codeOf(sql`alter table bird alter wings set default ${4}`)).toBe('42P18')
})

// PostgreSQL has a syntax error here; earlier releases took it.
test('a value before the unit of an interval is read as a literal is', async (context) => {
  if (server.kind === 'postgres') context.skip()
  for (const [value, unit] of [
    ['30', 'day'],
    ['30 days 4 hours', 'day'],
    ['3600', 'hour'],
    ['1 day 30', 'hour'],
    ['3 4:05:06.7', 'minute to second(0)'],
    ['1-2', 'year'],
    ['1:30', 'minute to second(1)'],
    ['2.55', 'second(1)'],
  ] as const) {
    const [row] = await sql.unsafe(`select interval $1 ${unit} as given, interval '${value}' ${unit} as written`, [
      value,
    ])
    expect(row!.given).toBe(row!.written)
  }
  // It stays an interval, for its other uses and for drivers that send one in binary.
  const twice =
    'select pg_typeof($1::interval)::text as type, (interval $1 day)::text as days where $1 > interval $$1 hour$$'
  expect([...(await sql.unsafe(twice, ['5']))]).toEqual([{ type: 'interval', days: '5 days' }])
  const both = 'select (interval $1 day)::text as days, $1::text as whole'
  expect([...(await sql.unsafe(both, ['3 days 4 hours']))]).toEqual([{ days: '3 days', whole: '3 days 04:00:00' }])
  const units = 'select (interval $1 day)::text as days, (interval $1 hour)::text as hours'
  await expect(sql.unsafe(units, ['2'])).rejects.toMatchObject({ code: '42P08' })
  expect([...(await sql.unsafe(units, ['2 days 3 hours']))]).toEqual([{ days: '2 days', hours: '2 days 03:00:00' }])
  expect([...(await sql.unsafe(units, ['26:30:00']))]).toEqual([{ days: '00:00:00', hours: '26:00:00' }])
  const executed = await sql.unsafe("prepare back as select (interval $1 hour)::text as hours; execute back('30')")
  expect(executed.flat()).toEqual([{ hours: '30:00:00' }])
  await sql.unsafe('create table spans as select interval $1 month as span', ['2'])
  await sql.unsafe('create procedure note(interval) language sql as $$ insert into spans values ($1) $$')
  await sql.unsafe('call note(interval $1 year)', ['3'])
  expect((await sql`select span::text from spans`.values()).flat().sort()).toEqual(['2 mons', '3 years'])
  await sql.unsafe('create function days(text) returns interval return interval $1 day')
  const [printed] = await sql`select pg_get_functiondef('days'::regproc) as definition`
  await sql.unsafe(printed!.definition)
  expect([...(await sql`select days('30')::text, days(null) as none`)]).toEqual([{ days: '30 days', none: null }])
})
