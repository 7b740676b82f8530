/** What the cache that all sessions share keeps, and what it does not. */

import { setImmediate as nextTurn } from 'node:timers/promises'
import { setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest'
import type { CatalogStore } from '../../sql/catalog/store/store.ts'
import type { ClientSession } from '../../sql/session/client-session.ts'
import { shapeOf } from '../../sql/session/lifting/shape.ts'
import type { Sink } from '../../sql/session/session.ts'
import { ownCaches } from '../../sql/session/statement-cache.ts'
import { connect } from '../support/cluster.ts'
import { startAlopex } from '../support/server.ts'
import { type Embedded, openEmbedded } from './embedded.ts'

let embedded: Embedded
let session: ClientSession
beforeAll(async () => {
  embedded = await openEmbedded()
  session = (await embedded.session()) as ClientSession
})
afterAll(() => embedded.close())

async function lengthOf(sql: string): Promise<number> {
  let length = 0
  const ignore = () => {}
  const row = ([text]: string[]) => (length = text!.length)
  await session.query(sql, { fields: ignore, flow: ignore, commandComplete: ignore, row } as unknown as Sink)
  return length
}

test.each([10, 1_000_000])('a plan with a text of %i characters is kept only if that is short', async (length) => {
  const plain = `select repeat('x', ${length})`
  const lifted = `${plain} from generate_series(1, 2) g where g = 1`
  for (const sql of [plain, lifted.replace(/1$/, '2'), plain, lifted]) expect(await lengthOf(sql)).toBe(length)
  const { cache } = session.path()
  expect([cache.simple.has(plain), cache.shapes.find(shapeOf(lifted)!) !== undefined]).toEqual([
    length === 10,
    length === 10,
  ])
})

test('what a session with temporary tables has kept ends with it', async () => {
  const ignore = () => {}
  const sink = { fields: ignore, flow: ignore, commandComplete: ignore } as unknown as Sink
  const options = { clientAddress: undefined, clientPort: undefined, idleSink: undefined, onTerminate: ignore }
  async function cacheOfPassingSession(): Promise<WeakRef<object>> {
    const passing = await embedded.database.connect({
      ...options,
      user: 'postgres',
      database: 'postgres',
      parameters: new Map(),
    })
    await passing.query('create temporary table mine (n int)', sink)
    await passing.query('select * from mine', sink)
    const { cache } = (passing as ClientSession).path()
    await passing.close()
    return new WeakRef(cache)
  }
  const caches = []
  while (caches.length < 10) caches.push(await cacheOfPassingSession())
  await nextTurn()
  setFlagsFromString('--expose-gc')
  runInNewContext('gc')()
  // The session that ran last may still be pointed to.
  expect(caches.filter((cache) => cache.deref() !== undefined).length).toBeLessThanOrEqual(1)
})

test('shapes without statements count towards the bound of all paths', () => {
  const all = ownCaches({ version: 1 } as CatalogStore)
  const caches = Array.from({ length: 16 }, (_, i) => all.of(session.databaseOid, [], `${i}`).shapes)
  for (let i = 0; i < 100; i++) {
    const sql = `select 1 as c${i}${' '.repeat(10_000)}`
    for (const shapes of caches) shapes.lift(shapeOf(sql)!, { SelectStmt: {} }, sql, 1)
  }
  expect(caches.reduce((sum, { weight }) => sum + weight, 0)).toBeLessThan(6_000_000)
})

test('short texts with large plans do not fill a small heap', { tags: 'slow', timeout: 300_000 }, async () => {
  const server = await startAlopex({ env: { NODE_OPTIONS: '--max-old-space-size=120' } })
  onTestFinished(() => server.dispose())
  const client = await connect(server)
  const branches = Array.from({ length: 8 }, (_, place) => `select sum(n + ${place}) from t join t u using (n)`)
  await client.query(`create table t as select 1 as n; create view v as ${branches.join(' union all ')}`)
  for (let turn = 0; turn < 1200; turn++)
    expect((await client.query(`select sum(sum) from v as v${turn}`)).rows).toEqual([{ sum: '36' }])
})
