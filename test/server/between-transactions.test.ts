/** What BEGIN and its kin leave behind outside of a block. PostgreSQL 15 answers so. */
import { afterAll, beforeAll, expect, test } from 'vitest'
import { startAlopex, type TestServer } from '../support/server.ts'
import { bind, execute, parse, query, RawClient, sync } from './raw-client.ts'

let server: TestServer
beforeAll(async () => {
  server = await startAlopex()
})
afterAll(() => server.dispose())

test.each<[string, Buffer[], Buffer[], string[]]>([
  [
    'a BEGIN that fails begins no block',
    [],
    [query('select 1; begin isolation level repeatable read')],
    ['25001', 'Z I'],
  ],
  ['its portal ends at the Sync', [parse('', 'begin'), bind('', '', []), sync], [execute(), sync], ['34000', 'Z I']],
  [
    'so does one that has failed',
    [parse('', 'savepoint s'), bind('p', '', []), execute('p'), sync],
    [parse('', 'select'), bind('p', '', []), sync],
    ['Z I'],
  ],
])('%s', async (_, before, messages, expected) => {
  const client = await RawClient.start(server.port, { user: 'postgres', database: 'alopex' })
  client.send(...before)
  if (before.length > 0) await client.until('Z')
  client.send(...messages)
  const lines = (await client.until('Z')).filter((line) => /^[EZ] /.test(line))
  client.close()
  expect(lines.map((line) => line.replace(/^E ERROR (\w+).*/, '$1'))).toEqual(expected)
})

test('settings are reported at the Sync, if they are different by then', async () => {
  const client = await RawClient.start(server.port, { user: 'postgres', database: 'alopex' })
  const reported = async (...texts: string[]): Promise<string[]> => {
    client.send(...texts.flatMap((text) => [parse('', text), bind('', '', []), execute()]), sync)
    return (await client.until('Z')).filter((line) => line.startsWith('S '))
  }
  expect(await reported("set local application_name = 'x'", 'select')).toEqual([])
  expect(await reported('begin', "set local application_name = 'x'", 'commit')).toEqual([])
  expect(await reported("set application_name = 'x'", "set application_name = 'y'")).toEqual([
    expect.stringMatching(/application_name.+y/),
  ])
  client.close()
})
