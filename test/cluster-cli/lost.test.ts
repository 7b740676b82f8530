/** What `alopex-cli replication lost` prints goes into psql, whatever databases and tables are called. */
import { afterAll, beforeAll, expect, test } from 'vitest'
import { printLost } from '../../cluster-cli/replication/replication.ts'
import { psql } from '../support/psql.ts'
import { clientProgram, type TestServer } from '../support/server.ts'
import { startTarget } from '../support/target.ts'

let server: TestServer
beforeAll(async () => {
  server = await startTarget()
})
afterAll(() => server?.dispose())

const quoted = (name: string) => `"${name.replaceAll('"', '""')}"`
const target = (database: string) => `dbname='${database.replace(/[\\']/g, '\\$&')}'`

test('what is said of the whole server names no database', () => {
  const warning = { node: 'first', committed_at: '', database: '', relation: '', change: 'unknown', row: null, sql: '' }
  const script = printLost([warning, { ...warning, database: 'shop' }, warning, { ...warning, database: 'shop' }])
  expect(script.match(/^\\.*/gm)).toEqual(['\\connect "shop"'])
})

test.runIf(clientProgram('psql') !== undefined)('names with line ends, quotes and = stay names', async () => {
  const table = 'kept\ncreate table broken_out (); --'
  const databases = ['plain', 'dbname=plain', `o'ne\\n "two"\n\\echo three\r`]
  for (const database of databases) {
    await psql(server, ['-q'], { input: `create database ${quoted(database)};` })
    await psql(server, ['-q'], {
      database: target(database),
      input: `create table ${quoted(table)} (place text);`,
    })
  }
  const script = printLost(
    databases.map((database) => ({
      node: 'first',
      committed_at: '2026-03-01 12:00:00+00',
      database,
      relation: `public.${quoted(table)}`,
      change: 'insert',
      row: '{}',
      sql: `INSERT INTO public.${quoted(table)} SELECT current_database();`,
    })),
  )
  const { out } = await psql(server, ['-qAt', '-v', 'ON_ERROR_STOP=1'], { input: script, mergeErrors: true })
  expect(out).toBe('')
  for (const database of databases) {
    const input = `select place, to_regclass('broken_out') from ${quoted(table)};`
    expect((await psql(server, ['-qAt'], { database: target(database), input })).out).toBe(`${database}|\n`)
  }
  for (const database of databases) await psql(server, ['-q'], { input: `drop database ${quoted(database)};` })
})
