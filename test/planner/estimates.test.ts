/** How many rows a condition is expected to keep, of a table that was analyzed: as PostgreSQL 15 estimates it, about. */
import { setTimeout } from 'node:timers/promises'
import { expect, onTestFinished, test, vi } from 'vitest'
import { openMemoryEngine } from '../../storage/engine/memory.ts'
import { openEmbedded } from '../session/embedded.ts'

/** PostgreSQL's own estimates, of the same rows. */
const EXPECTED: readonly (readonly [condition: string, rows: number])[] = [
  ["a LIKE '%test%'", 10109],
  ["a LIKE '%other%'", 1],
  ["a LIKE 'test 1%'", 1123],
  ["a NOT LIKE '%99%'", 10008],
  ["a ILIKE 'TEST%'", 10109],
  ["a ~ '5$'", 1],
  ['b', 101],
  ['NOT b', 10009],
  ['b IS NOT TRUE', 10009],
  ['b IS TRUE', 101],
  ['b IS UNKNOWN', 1],
  ['b = true', 101],
  ["n <> 'x4'", 2526],
  ['n IS NULL', 7582],
  ["tags @> ARRAY['t3']", 1428],
  ["tags && ARRAY['t3', 'u5']", 1529],
  [`j @> '{"a":3}'`, 1011],
  ["(j ->> 'a')::int < 2", 2000],
  ['9000 < id + 1', 1001],
  ["upper(a) LIKE 'TEST 1%'", 1111],
]

test('conditions are estimated by the values that statistics hold', async () => {
  const e = await openEmbedded()
  await e.ask('CREATE TABLE t (id int, a text, b bool, tags text[], j jsonb, n text)')
  await e.ask(
    `INSERT INTO t SELECT i, 'test ' || i, i % 100 = 0, ARRAY['t' || i % 7, 'u' || i % 100], jsonb_build_object('a', i % 10),
            CASE WHEN i % 4 = 0 THEN 'x' || i END FROM generate_series(1, 10000) i`,
  )
  await e.ask("CREATE INDEX ON t (((j ->> 'a')::int), (id + 1), upper(a))")
  await e.ask('ANALYZE t')
  for (const [condition, rows] of EXPECTED) {
    const plan = await e.ask(`EXPLAIN SELECT * FROM t WHERE ${condition}`)
    const found = Number(/rows=(\d+)/.exec(plan)?.[1])
    expect(found / rows, condition).toBeGreaterThan(0.9)
    expect(found / rows, condition).toBeLessThan(1.1)
  }
  await e.close()
})

/** PostgreSQL's figures for empty tables, which may be full when the plan is used. */
const NEW_TABLES: readonly (readonly [columns: string, rows: number])[] = [
  ['id int primary key, t text', 1270],
  ['a int, b varchar(20), c numeric(10,2), d char(5)', 620],
  ['a int, b int', 2260],
  ['a uuid, b timestamptz, c jsonb, d bool, e bigint, f varchar, g numeric', 520],
]
const estimated = (plan: string): number => Number(/rows=(\d+)/.exec(plan)?.[1])

test('a new table is taken to have ten pages of rows, until it is analyzed', async () => {
  const { ask, close } = await openEmbedded()
  for (const [i, [columns, rows]] of NEW_TABLES.entries()) {
    await ask(`CREATE TABLE n${i} (${columns})`)
    expect(estimated(await ask(`EXPLAIN SELECT * FROM n${i}`)), columns).toBe(rows)
  }
  await ask('ANALYZE n2')
  expect(estimated(await ask('EXPLAIN SELECT * FROM n2'))).toBe(1)
  await close()
})

test("a table's size follows its rows, not its old versions, and sees the transaction's own", async () => {
  const { ask, close } = await openEmbedded()
  await ask('CREATE TABLE few (id int PRIMARY KEY, n int)')
  await ask('INSERT INTO few SELECT i, 0 FROM generate_series(1, 10) i')
  await ask('ANALYZE few')
  for (let i = 0; i < 200; i++) await ask('UPDATE few SET n = n + 1')
  expect(estimated(await ask('EXPLAIN SELECT * FROM few'))).toBe(10)
  await ask('BEGIN')
  await ask('INSERT INTO few SELECT i, 0 FROM generate_series(11, 20000) i')
  expect(estimated(await ask('EXPLAIN SELECT * FROM few'))).toBeGreaterThan(19_000)
  await ask('ROLLBACK')
  await close()
})

test('the rows of a table that was never analyzed are followed, however they came', async () => {
  const { ask, close } = await openEmbedded()
  const rowsOf = async (table: string) => estimated(await ask(`EXPLAIN SELECT * FROM ${table}`))
  await ask('CREATE TABLE made AS SELECT i FROM generate_series(1, 30000) i')
  await ask('CREATE MATERIALIZED VIEW kept AS SELECT * FROM made')
  await ask('DELETE FROM made WHERE i > 9000')
  expect([await rowsOf('made'), await rowsOf('kept')]).toEqual([9000, 30_000])
  await ask('REFRESH MATERIALIZED VIEW kept')
  expect(await rowsOf('kept')).toBe(9000)
  await ask('SET track_counts = off')
  await ask('CREATE TABLE uncounted (i int)')
  await ask('INSERT INTO uncounted SELECT generate_series(1, 30000)')
  expect(await rowsOf('uncounted')).toBeGreaterThan(15_000)
  await close()
})

test('a large table that was never analyzed is estimated by a look at its rows', async () => {
  const { ask, close } = await openEmbedded()
  await ask('CREATE TABLE big (id int PRIMARY KEY, day int, who int, status text, note text)')
  await ask(`INSERT INTO big SELECT i, i / 20, i * 7919 % 700, CASE WHEN i % 10 = 0 THEN 'open' ELSE 'done' END,
             CASE WHEN i % 4 = 0 THEN 'x' END FROM generate_series(1, 12000) i`)
  const all = estimated(await ask('EXPLAIN SELECT * FROM big'))
  const shares = {
    "status = 'done'": 0.9,
    'who = 5': 1 / 700,
    'note IS NULL': 0.75,
    'day BETWEEN 200 AND 350': 0.25,
    'day = 300': 1 / 600,
  }
  for (const [condition, share] of Object.entries(shares)) {
    const found = estimated(await ask(`EXPLAIN SELECT * FROM big WHERE ${condition}`)) / all
    expect(Math.abs(Math.log2(found / share)), condition).toBeLessThan(1)
  }
  // What was seen is not taken for values of another type.
  await ask('BEGIN; ALTER TABLE big ALTER who TYPE numeric')
  expect(await ask('SELECT count(*) FROM big WHERE who < 0.5')).toBe('17\nSELECT 1')
  await close()
})

test('a table whose bytes the store estimates at none has its rows and a size all the same', async () => {
  const engine = openMemoryEngine()
  vi.spyOn(engine, 'approximateBytes').mockReturnValue(0)
  const e = await openEmbedded(undefined, undefined, engine)
  onTestFinished(() => e.close())
  const planned = async (table: string) => Number(/rows=(\d+)/.exec(await e.ask(`EXPLAIN TABLE ${table}`))?.[1])
  const fill = (table: string, rows: number) => e.ask(`INSERT INTO ${table} SELECT generate_series(1, ${rows})`)
  for (const table of ['counted', 'analyzed', 'uncounted']) {
    await e.ask(`CREATE TABLE ${table} (n int); ANALYZE ${table}`)
    expect(await planned(table)).toBe(1)
  }
  const pages = "SELECT ceil(pg_relation_size('counted') / 1e6), pg_total_relation_size('counted') > 0"
  expect(await e.ask(pages)).toBe('0|f\nSELECT 1')
  await fill('counted', 2000)
  expect.soft(await planned('counted')).toBe(2000)
  expect.soft(await e.ask(pages)).toBe('1|t\nSELECT 1')

  await e.ask('SET track_counts = off')
  await fill('analyzed', 3000)
  await e.ask('ANALYZE analyzed')
  expect.soft(await planned('analyzed')).toBe(3000)
  await fill('uncounted', 500)
  await setTimeout(1100)
  expect.soft(await planned('uncounted')).toBe(500)
})
