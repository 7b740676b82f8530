/** Recovery from copies of different ages. With whole clusters: ranges/far.test.ts. */

import { cpSync, mkdirSync, mkdtempSync, readdirSync, renameSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { LocalCluster } from '../../cluster-cli/distributed/local-cluster.ts'
import { assemble } from '../../cluster-cli/recover/assemble.ts'
import { hasGap, partsOf } from '../../cluster-cli/recover/choice.ts'
import { mendAndReport } from '../../cluster-cli/recover/report.ts'
import { Config, Database } from '../../server/library/alopex.ts'
import { openRocksEngine } from '../../storage/engine/rocksdb.ts'
import { key, timestamp } from '../../storage/keys/brand.ts'
import { rowKeyPrefix, systemKey, TABLES } from '../../storage/keys/map.ts'
import { ask, following, LIMIT_MS, nodeStarter } from '../support/cluster.ts'
import { freePort } from '../support/server.ts'

test('a merged range is put together from its former parts, the newest last', () => {
  const copy = (id: number, from: string, to: string, index: number) =>
    ({ entry: { id, from, to }, log: { last: { term: 1, index } } }) as never
  const first = { identity: { id: 1 }, copies: [copy(2, 'a', 'd', 9), copy(3, 'd', 'f', 9), copy(5, 'k', 'z', 1)] }
  const second = { identity: { id: 2 }, copies: [copy(3, 'd', 'f', 4), copy(4, 'f', 'k', 4)] }
  const merged = { from: key('c'), to: key('k') }
  expect(partsOf(merged, [first, second])).toEqual([
    { giver: first, from: 'c', to: 'd' },
    { giver: second, from: 'd', to: 'f' },
    { giver: first, from: 'd', to: 'f' },
    { giver: second, from: 'f', to: 'k' },
  ])
  const whole = (id: number) => ({ identity: { id: 3 }, copies: [copy(id, 'a', 'z', 1)] })
  expect(partsOf(merged, [whole(1), second])).toEqual(partsOf(merged, [second]))
  expect(partsOf(merged, [whole(6), second])).toEqual([])
  expect([[first, second], [first], [second], []].map((offers) => hasGap(merged, partsOf(merged, offers)))).toEqual([
    false,
    true,
    true,
    true,
  ])
})

test("a new cluster's folder may be a mount point with lost+found", async () => {
  const volume = mkdtempSync(join(tmpdir(), 'alopex-recover-'))
  onTestFinished(() => rmSync(volume, { recursive: true }))
  mkdirSync(join(volume, 'lost+found'))
  const fill = () => Promise.reject(new Error('it came to be filled'))
  await expect(LocalCluster.init(volume, 1, await freePort(), await freePort(), fill)).rejects.toThrow('to be filled')
  expect(readdirSync(volume)).toEqual(['lost+found'])
})

test('new tables and databases get no rows that an old system range has not counted', {
  timeout: LIMIT_MS,
}, async () => {
  const node = await nodeStarter()('only', '--mode', 'cluster')
  await ask(node, 'create database lost')
  await ask(node, 'create table lost as select 1 as n')
  await node.stop()
  const engine = openRocksEngine({ path: node.folder })
  const batch = engine.createBatch()
  for (const name of ['catalog/next-oid', 'catalog/next-storage']) batch.deleteRaw('state', systemKey(name))
  batch.put(rowKeyPrefix(500_000, 0), timestamp(1), Buffer.from('x'))
  await engine.write(batch, 'synced')
  await engine.close()
  const store = mkdtempSync(`${node.folder}-`)
  await assemble([node.folder], store, async () => {})

  const db = await Database.open(Config.default().path(store).database('postgres'))
  onTestFinished(() => db.close())
  await db.execute('create table fresh (n int)')
  expect(await db.query('table fresh')).toEqual([])
  await db.execute('create database fresh')
  expect(await db.query('select datname from pg_database where oid > 500000')).toEqual([{ datname: 'fresh' }])
})

const PATCHED = {
  entry: { id: 2, ...TABLES } as never,
  from: ['a'],
  hasGap: true,
  isComplete: false,
  isPatched: true,
  newest: 0,
}

test('no query reads a stale index, although a unique one cannot be built anew', async () => {
  const store = mkdtempSync(join(tmpdir(), 'alopex-recover-'))
  onTestFinished(() => rmSync(store, { recursive: true }))
  const meaning = (body: string) =>
    `create or replace function f(n int) returns int immutable language plpgsql as 'begin return ${body}; end'`
  const before = await Database.open(store)
  await before.execute(`${meaning('n')}; create table "U" (id int primary key, a int, b int);
    insert into "U" values (1, 1, 1), (2, 2, 2); create unique index on_a on "U" (f(a)); create index on "U" (f(b)); ${meaning('0')}`)
  await before.close()
  expect(await mendAndReport(store, [PATCHED])).toMatch(/PARTLY GONE.*index on_a .* INVALID/s)

  const db = await Database.open(store)
  onTestFinished(() => db.close())
  const invalid = () => db.query('select indexrelid::regclass::text as name from pg_index where not indisvalid')
  expect(await invalid()).toEqual([{ name: 'on_a' }])
  for (const column of ['a', 'b']) expect(await db.query(`select id from "U" where f(${column}) = 0`)).toHaveLength(2)
  for (const [value, which] of [
    [true, 'not indisvalid'],
    [false, `indexrelid = '"U_pkey"'::regclass`],
  ])
    await expect(db.execute(`update pg_index set indisvalid = ${value} where ${which}`)).rejects.toMatchObject({
      code: '0A000',
    })
  await db.execute('delete from "U" where id = 2; reindex index on_a')
  expect(await invalid()).toEqual([])
})

test.each([
  ['alter role postgres nologin', /alopex\.public\.t/],
  [
    "begin; insert into t values (1); set enable_seqscan = off; select from u where n = 1 for update; prepare transaction 'p'",
    /prepared transaction.*REINDEX TABLE public\.t$/,
  ],
])('a recovery comes to its end after: %s', { timeout: 60_000 }, async (statement, said) => {
  const store = mkdtempSync(join(tmpdir(), 'alopex-recover-'))
  onTestFinished(() => rmSync(store, { recursive: true }))
  const before = await Database.open(Config.default().path(store).set('max_prepared_transactions', 1))
  await before.execute('create table t (n int unique); create table u (n int unique)')
  await before.execute(statement)
  await before.close()
  expect(await mendAndReport(store, [PATCHED])).toMatch(said)
})

test('folders of two histories are not put together', { timeout: LIMIT_MS }, async () => {
  const startNode = nodeStarter()
  const first = await startNode('first', '--mode', 'cluster')
  const second = await startNode('second', '--mode', 'replica', ...following(first))
  const both = [first, second]
  const stop = async () => {
    for (const node of both.toReversed()) await node.stop()
  }
  const runAndCreate = async (name: string) => {
    await Promise.all(both.map((node) => node.start()))
    await ask(first, `create table ${name} ()`)
    await expect.poll(() => ask(second, `table ${name}`)).toEqual([])
    await stop()
  }
  await stop()
  for (const { folder } of both) cpSync(folder, `${folder}-before`, { recursive: true })
  await runAndCreate('abandoned')
  for (const { folder } of both) {
    renameSync(folder, `${folder}-abandoned`)
    renameSync(`${folder}-before`, folder)
    onTestFinished(() => rmSync(`${folder}-abandoned`, { recursive: true }))
  }
  await runAndCreate('wanted')
  const target = mkdtempSync(join(tmpdir(), 'alopex-recover-'))
  onTestFinished(() => rmSync(target, { recursive: true }))
  const assembled = (folder: string) => assemble([folder, second.folder], target, async () => {})
  await expect(assembled(`${first.folder}-abandoned`)).rejects.toThrow('have different histories')
  await assembled(first.folder)
  expect(readdirSync(target)).toContain('CURRENT')
})
