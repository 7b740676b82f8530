/**
 * statement_timeout is a session's own: while one session reads a long value, the timeout that another had set, and that
 * passed meanwhile, does not end it.
 */
import { afterAll, beforeAll, expect, test } from 'vitest'
import type { Session } from '../../sql/session/session.ts'
import { collect } from './collect.ts'
import { type Embedded, openEmbedded } from './embedded.ts'

const TIMEOUT_MS = 40
const LONG = `[0${',1'.repeat(20_000)}]`
const LONG_ARRAY = `{0${',1'.repeat(20_000)}}`

let db: Embedded
let session: Session
beforeAll(async () => {
  db = await openEmbedded()
  session = await db.session('patient')
  await session.query('create table long (a int[])', collect())
  await db.ask(`set statement_timeout = ${TIMEOUT_MS}`, 'hurried')
})
afterAll(() => db.close())

/** The hurried session's statement, and then the moment at which it would have been ended. */
async function passesTimeoutElsewhere(): Promise<void> {
  await db.ask('select 1', 'hurried')
  await new Promise((resolve) => setTimeout(resolve, TIMEOUT_MS + 1))
}

test.each([
  ['jsonb', 'select jsonb_array_length($1::jsonb)', LONG],
  ['an array', 'select cardinality($1::int[])', LONG_ARRAY],
])('a parameter of %s', async (_, sql, value) => {
  const sink = collect()
  await session.parse('', sql, [])
  await passesTimeoutElsewhere()
  await session.bind('', '', [], [Buffer.from(value)], [])
  await session.execute('', 0, sink)
  await session.sync(sink)
  expect(sink.rows).toEqual([[20_001]])
})

test('COPY, while it waits for its data', async () => {
  const sink = collect()
  sink.copyIn = async function* () {
    await passesTimeoutElsewhere()
    yield Buffer.from(`${LONG_ARRAY}\n`)
  }
  await session.query('copy long from stdin', sink)
  expect(sink.tags).toEqual(['COPY 1'])
})

test('each statement of a query string has the timeout that holds when it begins', async () => {
  const text = 'set statement_timeout = 1000; set statement_timeout = 0; select pg_sleep(1.1)'
  expect(await db.ask(text, 'migrating')).toMatch(/SELECT 1$/)
})

test.each(['ln(round(n + 2, 900))', 'exp(round(n, 900))', 'factorial(20000 + n)'])(
  'it is heard between rows of %s',
  async (call) => {
    // The last row would fail, in the same batch.
    const text = `select sum(${call} / (1000 - n)) from generate_series(1, 1000) n`
    expect(await db.ask(text, 'hurried')).toContain('57014')
  },
)

test.each([
  ['strpos(text, part)', 990_001],
  ['position(part::bytea in text::bytea)', 990_001],
  ["length(replace(text, part, ''))", 990_000],
  ['length(split_part(text, part, -2))', 990_000],
  ['length((string_to_array(text, part))[1])', 990_000],
  ["(text like '%' || part || '%')::int", 1],
])('%s is not held up by near matches', async (call, expected) => {
  const near = (count: number) => `repeat('a', ${count}) || 'b' || repeat('a', 10000)`
  const sink = collect()
  const before = process.cpuUsage()
  await session.query(`select ${call} from (select ${near(1_000_000)}, ${near(10_000)}) given(text, part)`, sink)
  expect(sink.rows).toEqual([[expected]])
  expect(process.cpuUsage(before).user / 1000).toBeLessThan(2000)
})

test.each(['select 1', 'select pg_sleep(0.01)'])('DDL that goes on right after the other has sent %s', async (sql) => {
  const hurried = await db.session('hurried')
  const sink = collect()
  const making = session.query(`create temp table made on commit drop as select '${LONG}'::jsonb`, sink)
  const other = Promise.allSettled([hurried.query(sql, collect())])
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, TIMEOUT_MS + 1)
  await Promise.all([making, other])
  expect(sink.tags).toEqual(['SELECT 1'])
})

test.each([
  ['Hash Full', 'full', 'mergejoin'],
  ['Merge', 'inner', 'hashjoin'],
])('it is heard between the pairs that a %s Join rejects', async (kind, join, other) => {
  const side = '(select n / 1000 as k, n from generate_series(1, 300) n order by 1, 2 offset 0)'
  // The last pair would fail, in the same batch.
  const text = `select count(*) from ${side} a ${join} join ${side} b
    on a.k = b.k and md5(repeat('x', 10000 + 1 / (600 - a.n - b.n))) = ''`
  await db.ask(`set enable_${other} = off; set enable_nestloop = off`, kind)
  expect(await db.ask(`explain ${text}`, kind)).toContain(`${kind} Join`)
  await db.ask('set statement_timeout = 200', kind)
  expect(await db.ask(text, kind)).toContain('57014')
})
