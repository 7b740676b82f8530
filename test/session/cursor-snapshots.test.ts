/** A cursor keeps old versions of rows from being collected while it is open, and no longer, however it is closed. */
import { afterEach, beforeEach, describe, expect, test } from 'vitest'
import { Backend } from '../../sql/session/backend.ts'
import { openMemoryEngine } from '../../storage/engine/memory.ts'
import { invariant } from '../../storage/keys/invariant.ts'
import { type Embedded, openEmbedded } from './embedded.ts'

let db: Embedded
beforeEach(async () => {
  db = await openEmbedded(undefined, undefined, openMemoryEngine())
  await db.ask('create table t as select generate_series(1, 3000) a; create table other (a int)')
})
afterEach(() => db.close())

async function keepsOldSnapshot(): Promise<boolean> {
  await db.ask('insert into other values (1)', 'writer')
  const session = await db.session()
  invariant(session instanceof Backend, 'the database is in this process')
  const written = session.kv.now()
  expect(await db.ask('select from other limit 1')).toContain('SELECT 1')
  return session.kv.readersBefore(written).includes(session.pid)
}

describe.each(['table t', 'table t for update', 'table t union all select 0'])('a cursor for %s', (query) => {
  test.each<[string, () => Promise<unknown>]>([
    ['a Close message', async () => (await db.session()).closePortal('c')],
    ['CLOSE', () => db.ask('close c')],
    ['ROLLBACK TO', () => db.ask('rollback to s')],
  ])('frees its snapshot at %s', async (_, close) => {
    await db.ask(`begin; savepoint s; declare c cursor for ${query}; fetch c`)
    expect(await keepsOldSnapshot()).toBe(true)
    await close()
    expect(await keepsOldSnapshot()).toBe(false)
  })
})

test('a FETCH that fails leaves no snapshot behind', async () => {
  await db.ask('begin; savepoint s; declare c cursor for select 1 / (a - 1) from t for update')
  expect(await db.ask('fetch c')).toContain('22012')
  await db.ask('rollback to s')
  expect(await keepsOldSnapshot()).toBe(false)
})
