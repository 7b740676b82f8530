/** What one client has opened stays as it was, whatever another does meanwhile. TEST_TARGET=postgres checks the test. */
import pg from 'pg'
import { afterAll, beforeAll, expect, test } from 'vitest'
import type { TestServer } from '../support/server.ts'
import { startTarget } from '../support/target.ts'

let server: TestServer
let one: pg.Client
let other: pg.Client
beforeAll(async () => {
  server = await startTarget()
  const address = { host: server.host, port: server.port, user: 'postgres' }
  one = new pg.Client(address)
  other = new pg.Client(address)
  await Promise.all([one.connect(), other.connect()])
})
afterAll(async () => {
  await Promise.all([one.end(), other.end()])
  await server.dispose()
})

const value = async (client: pg.Client, text: string) => (await client.query({ text, rowMode: 'array' })).rows[0]![0]

test('a large object that is open for reading', async () => {
  await one.query(`select lo_from_bytea(7, 'abcdef')`)
  await one.query(`begin; select lo_open(7, x'40000'::int)`)
  const next = async () => String(await value(one, 'select loread(0, 2)'))
  expect(await next()).toBe('ab')
  await other.query(`select lo_put(7, 0, 'ABCDEFGH')`)
  expect([await next(), String(await value(one, 'select lo_get(7)'))]).toEqual(['cd', 'ABCDEFGH'])
  await other.query('select lo_unlink(7)')
  expect([await next(), await value(one, 'select lo_lseek(0, 0, 2)')]).toEqual(['ef', 6])
  await one.query('select lo_close(0); commit')
})
