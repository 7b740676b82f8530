/** What has been dropped, or planned under a catalog that is gone, does not stay in memory. */
import { setImmediate as nextTurn } from 'node:timers/promises'
import { setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'
import { afterAll, beforeAll, expect, test } from 'vitest'
import type { ClientSession } from '../../sql/session/client-session.ts'
import { makeStatement } from '../../sql/session/statement.ts'
import { ownCaches } from '../../sql/session/statement-cache.ts'
import { oid } from '../../storage/keys/brand.ts'
import { type Embedded, openEmbedded } from './embedded.ts'

setFlagsFromString('--expose-gc')
const collect = runInNewContext('gc') as () => void

let embedded: Embedded
let session: ClientSession
beforeAll(async () => {
  embedded = await openEmbedded(new Map([['autovacuum', 'off']]))
  session = (await embedded.session()) as ClientSession
  await run(
    'create type pair as (a int, b int); create table steady (n int primary key); insert into steady values (1)',
  )
})
afterAll(() => embedded.close())

async function run(sql: string): Promise<void> {
  expect(await embedded.ask(sql)).not.toContain('ERROR')
}

const PG_ATTRIBUTE = oid(1249)
const ROUNDS = 50
/** Those of the rounds before are long out of use. */
const LAST_ROUNDS = 20
/** A place that remembers its last use, or a lower layer of the catalog's maps, may have one. */
const REMEMBERED_MAX = 3

test.each<[string, (round: number) => string]>([
  ['a table that is filled where it is made', () => 'drop table if exists t; create table t as select 1 n'],
  [
    'foreign keys and partitions',
    () => `drop table if exists t; create table t (n int references steady) partition by list (n);
      create table t1 partition of t default; insert into t values (1); update t set n = 1`,
  ],
  [
    'tables of a row type, in turns',
    (round) =>
      `drop table if exists t, p${round % 2}; create table t (); create table p${round % 2} as select (1, 2)::pair`,
  ],
])('%s: earlier descriptors go', async (_, sql) => {
  expect(await keptAfter((round) => run(sql(round)))).toBeLessThanOrEqual(REMEMBERED_MAX)
})

test.each<[string, (round: number) => string]>([
  ['texts', (round) => `select abs(n + ${round}) from steady`],
  ['shapes', (round) => `select n as n${round} from steady where n = 1`],
])('%s that never come again do not keep their catalogs', async (_, sql) => {
  const kept = await keptAfter(async (round) => {
    await run('drop table if exists t; create table t ()')
    await run(sql(round))
  })
  expect(kept).toBeLessThanOrEqual(REMEMBERED_MAX)
})

test('tables that a kept row of pg_class has shown go too', async () => {
  const sql = `drop table if exists t; create table t (); select count(*) from pg_class where relkind = 'r'`
  expect(await keptAfter(() => run(sql))).toBeLessThanOrEqual(REMEMBERED_MAX)
})

test('catalogs that plans hold alive do not all keep the rows of their system tables', async () => {
  const held: [catalog: unknown, row: WeakRef<object>][] = []
  for (let round = 0; round < 10; round++) {
    await run('drop table if exists t; create table t (n int)')
    const { catalog } = session
    held.push([catalog, new WeakRef([...catalog.virtualRows(PG_ATTRIBUTE, session.context)].at(-1)!)])
  }
  await nextTurn()
  collect()
  expect(held.filter(([, row]) => row.deref() !== undefined).length).toBeLessThanOrEqual(REMEMBERED_MAX)
})

/** How many of the earlier rounds' tables t are still in memory. */
async function keptAfter(act: (round: number) => Promise<void>): Promise<number> {
  const tables: WeakRef<object>[] = []
  for (let round = 0; round < ROUNDS; round++) {
    await act(round)
    const { catalog } = session
    tables.push(new WeakRef(catalog.relationByName(catalog.namespaceByName('public')!.oid, 't')!))
  }
  await nextTurn()
  collect()
  return tables.slice(0, -LAST_ROUNDS).filter((table) => table.deref() !== undefined).length
}

test('a statement in use stays through changes of the catalog', async () => {
  const sql = 'select count(*) from steady'
  await run(sql)
  const statement = session.path().cache.simple.get(sql)
  expect(statement).toBeDefined()
  for (let round = 0; round < ROUNDS; round++) {
    await run('drop table if exists t; create table t ()')
    await run(sql)
  }
  expect(session.path().cache.simple.get(sql)).toBe(statement)
})

test('the caches of many search paths are bounded together, and keep what was used last', () => {
  const caches = ownCaches(session.server.catalogs)
  const all = Array.from({ length: 10 }, (_, path) => caches.of(session.databaseOid, [], `${path}`))
  const textOf = (n: number) => `${n}`.padEnd(10_000)
  for (let n = 0; n < 150; n++)
    for (const cache of all) cache.keepSimple(textOf(n), makeStatement({ SelectStmt: {} }, textOf(n), '', []))
  expect(all.reduce((sum, { simple }) => sum + simple.calculatedSize, 0)).toBeLessThan(6_000_000)
  expect(all.every(({ simple }) => simple.has(textOf(149)))).toBe(true)
})
