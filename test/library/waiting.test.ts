/** What could leave a program waiting without a word. */

import { once } from 'node:events'
import { Readable } from 'node:stream'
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

test('a statement that waits long for a savepoint is warned of, and still runs', {
  tags: 'slow',
  timeout: 60_000,
}, async () => {
  const [[warning]] = await (await open()).transaction((tx) =>
    Promise.all([tx.transaction(() => once(process, 'warning')), tx.query('select 1')]),
  )
  expect(warning.message).toContain('for a savepoint')
})

test('who hears of an error can still wait for the end of its query, as pg-cursor does', async () => {
  const client = await (await open()).pool.connect()
  const { connection } = client as unknown as pg.Client
  const error = await new Promise((resolve) =>
    client.query({
      submit() {
        connection.parse({ text: 'table missing' } as never, true)
        connection.flush()
      },
      handleError(failure: Error) {
        connection.sync()
        resolve(failure)
      },
    }),
  )
  await once(connection, 'readyForQuery')
  client.release()
  expect(error).toMatchObject({ code: '42P01' })
})

test('a stream that would take the socket over is refused, and the client goes on', async () => {
  const client = await (await open()).pool.connect()
  const copying = Object.assign(new Readable(), { text: 'COPY (SELECT 1) TO STDOUT', submit() {} })
  expect(() => client.query(copying)).toThrow('pg-copy-streams')
  expect((await client.query('SELECT 1 AS one')).rows).toEqual([{ one: 1 }])
  client.release()
})
