/** The server needs none of the databases that it began with: `pg_dumpall --clean` drops them and makes them anew. */
import { expect, onTestFinished, test } from 'vitest'
import { startAlopex } from '../support/server.ts'
import { TextClient } from '../support/text-client.ts'

test('without postgres and template1 it lets clients in, and starts again', async () => {
  const server = await startAlopex()
  onTestFinished(() => server.dispose())
  const ask = async (database: string, sql: string): Promise<string> => {
    const client = await TextClient.connect(server, database)
    return await client.ask(sql).finally(() => client.close())
  }
  await ask('alopex', 'create table kept as select 7 as a; alter database template1 is_template false')
  for (const name of ['postgres', 'template1'])
    expect(await ask('alopex', `drop database ${name}`)).toBe('DROP DATABASE')
  expect(await ask('alopex', 'select datname from pg_database')).toBe('alopex\ntemplate0\nSELECT 2')
  await server.kill()
  await server.start()
  expect(await ask('alopex', 'table kept')).toBe('7\nSELECT 1')
  expect(await ask('alopex', 'create database postgres template template0')).toBe('CREATE DATABASE')
  expect(await ask('postgres', 'select current_database()')).toBe('postgres\nSELECT 1')
})
