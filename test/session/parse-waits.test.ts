/** A driver's query that arrives during a migration is read as the migration leaves its tables. The answers are PostgreSQL's. */

import { expect, onTestFinished, test } from 'vitest'
import { Database } from '../../server/library/alopex.ts'
import { openEmbedded } from './embedded.ts'

async function inTransaction(sql: string) {
  const db = await Database.open(':memory:')
  await db.execute('CREATE TABLE t (a int); INSERT INTO t VALUES (1)')
  const holder = await db.pool.connect()
  onTestFinished(async () => {
    await holder.query('ROLLBACK')
    holder.release()
    await db.close()
  })
  await holder.query(`BEGIN; ${sql}`)
  const waiting = (count: number) =>
    expect.poll(() => db.query('SELECT FROM pg_locks WHERE NOT granted'), { timeout: 20_000 }).toHaveLength(count)
  return { db, holder, waiting }
}

test.each([
  ['ADD b int', 'SELECT * FROM t WHERE a = $1', '1', { a: 1, b: null }],
  ['ALTER a TYPE text', 'UPDATE t SET a = $1 RETURNING a::text', '007', { a: '007' }],
  ['ALTER a TYPE numeric', 'INSERT INTO t VALUES ($1) RETURNING a', '1.5', { a: '1.5' }],
])('behind %s: %s', async (change, sql, value, row) => {
  const { db, holder, waiting } = await inTransaction(`ALTER TABLE t ${change}`)
  const answer = db.query(sql, [value])
  await waiting(1)
  await holder.query('COMMIT')
  expect(await answer).toEqual([row])
})

test('behind a migration that waits itself, except for the one that it waits for', async () => {
  const { db, holder, waiting } = await inTransaction('TABLE t')
  const altered = db.execute('ALTER TABLE t ADD b int')
  await waiting(1)
  const answer = db.query('SELECT * FROM t WHERE a = $1', [1])
  await waiting(2)
  expect((await holder.query('UPDATE t SET a = $1', [1])).rowCount).toBe(1)
  await holder.query('COMMIT')
  await altered
  expect(await answer).toEqual([{ a: 1, b: null }])
})

test.each([
  ['lock_timeout', '55P03'],
  ['statement_timeout', '57014'],
])('%s ends the wait', async (setting, code) => {
  const { db } = await inTransaction('LOCK t')
  const answer = db.transaction(async (tx) => {
    await tx.execute(`SET LOCAL ${setting} = 300`)
    await tx.query('SELECT * FROM t WHERE a = $1', [1])
  })
  await expect(answer).rejects.toMatchObject({ code })
})

test('a statement that was prepared before hears of its new column at Bind, where drivers try again', async () => {
  const { ask, session, close } = await openEmbedded()
  onTestFinished(close)
  await ask('CREATE TABLE t (a int)')
  await ask('PREPARE p AS TABLE t', 'driver')
  await ask('BEGIN; ALTER TABLE t ADD b int')
  const refused = expect((await session('driver')).bind('', 'p', [], [], [])).rejects.toMatchObject({ code: '0A000' })
  await ask('COMMIT')
  await refused
})
