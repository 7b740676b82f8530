/** The ledger's first records of a table are the rows that it has when tracking begins. */
import { expect, onTestFinished, test } from 'vitest'
import { Database } from '../../server/library/alopex.ts'

test.each([
  ['repeatable read', 'INSERT INTO t VALUES (2)', 2],
  ['serializable', 'UPDATE t SET n = 2', 2],
  ['repeatable read', 'DELETE FROM t', 2],
  ['repeatable read', 'TRUNCATE t; INSERT INTO t VALUES (2)', 2],
  ['repeatable read', 'ALTER TABLE t ALTER n TYPE bigint', 2],
  ['repeatable read', 'INSERT INTO other VALUES (2)', 1],
  ['read committed', 'INSERT INTO t VALUES (2)', 1],
] as const)('tracking begins at %s after another has done %s', async (isolation, change, expectedTries) => {
  const database = await Database.open(':memory:')
  onTestFinished(() => database.close())
  await database.execute("SELECT alopex_enable('ledger')")
  await database.execute('CREATE TABLE t AS SELECT 1 AS n; CREATE TABLE other (n int)')
  const other = await database.pool.connect()
  let tries = 0
  await database.transaction(
    async (sql) => {
      await sql.execute('TABLE other')
      if (++tries === 1) await other.query(change).finally(() => other.release())
      await sql.execute("INSERT INTO t VALUES (3); SELECT alopex.ledger_track('t')")
    },
    { isolation, retries: 1 },
  )
  const recorded = "SELECT alopex.ledger_change(payload) #>> '{new,n}' AS n FROM alopex.ledger ORDER BY 1"
  expect(await database.query(recorded)).toEqual(await database.query('SELECT n::text FROM t ORDER BY 1'))
  expect(tries).toBe(expectedTries)
})

test('a record has all digits of a float, whatever the session shows', async () => {
  const database = await Database.open(':memory:')
  onTestFinished(() => database.close())
  await database.execute("SELECT alopex_enable('ledger')")
  await database.execute("CREATE TABLE t (f float8); SELECT alopex.ledger_track('t')")
  await database.execute('SET extra_float_digits = 0; INSERT INTO t VALUES (1234567890123456)')
  const recorded = await database.query("SELECT alopex.ledger_change(payload) #> '{new,f}' AS f FROM alopex.ledger")
  expect(recorded).toEqual([{ f: 1234567890123456 }])
})
