/** What could leave a program waiting without a word. */
import { once } from 'node:events'
import type pg from 'pg'
import { expect, onTestFinished, test } from 'vitest'
import { Database } from '../../server/library/alopex.ts'

async function open(): Promise<Database> {
  const db = await Database.open(':memory:')
  onTestFinished(() => db.close())
  return db
}

test('a query object may say null for what it leaves out, as pg-cursor does', async () => {
  const client = await (await open()).pool.connect()
  const rows: unknown[] = []
  await new Promise((handleReadyForQuery, handleError) =>
    client.query({
      submit(connection: pg.Connection) {
        connection.parse({ name: null, text: 'select 7' } as never, true)
        connection.bind({ portal: null, statement: null, values: null } as never, true)
        connection.execute(null, true)
        connection.sync()
      },
      handleDataRow: ({ fields }: { fields: unknown }) => rows.push(fields),
      handleCommandComplete() {},
      handleReadyForQuery,
      handleError,
    }),
  )
  client.release()
  expect(rows).toEqual([['7']])
})

test('a statement that waits long for a savepoint is warned of, and still runs', { timeout: 60_000 }, async () => {
  const [[warning]] = await (await open()).transaction((tx) =>
    Promise.all([tx.transaction(() => once(process, 'warning')), tx.query('select 1')]),
  )
  expect(warning.message).toContain('for a savepoint')
})
