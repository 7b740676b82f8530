/** The server needs none of the databases that it began with: `pg_dumpall --clean` drops them and makes them anew. */
import { execFileSync } from 'node:child_process'
import { expect, onTestFinished, test } from 'vitest'
import { following, LIMIT_MS, nodeStarter } from '../support/cluster.ts'
import { startAlopex, type TestServer } from '../support/server.ts'
import { TextClient } from '../support/text-client.ts'

const CLI = new URL('../../cluster-cli/bin/alopex-cli.js', import.meta.url).pathname

async function askAt(server: TestServer, database: string, sql: string): Promise<string> {
  const client = await TextClient.connect(server, database)
  return await client.ask(sql).finally(() => client.close())
}

test('without postgres and template1 it lets clients in, and starts again', async () => {
  const server = await startAlopex()
  onTestFinished(() => server.dispose())
  const ask = (database: string, sql: string) => askAt(server, database, sql)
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

test.each(['as a superuser', 'by a token'])(
  'without postgres a replica joins %s, and tools get in',
  async (how) => {
    const start = nodeStarter()
    const far = how === 'by a token' ? ['--advertise', '127.0.0.1'] : []
    const first = await start('first', '--mode', 'primary', ...far)
    await askAt(first, 'alopex', 'create table kept as select 7 as a')
    expect(await askAt(first, 'alopex', 'drop database postgres')).toBe('DROP DATABASE')
    if (how === 'by a token')
      far.push('--token', (await askAt(first, 'alopex', 'select alopex_node_invite()')).split('\n')[0]!)
    const second = await start('second', '--mode', 'replica', ...following(first), ...far)
    expect(await askAt(second, 'alopex', 'table kept')).toBe('7\nSELECT 1')

    const where = ['-h', '127.0.0.1', '-p', `${first.port}`]
    const status = (...more: string[]) =>
      execFileSync(process.execPath, [CLI, 'replication', 'status', ...where, ...more], {
        encoding: 'utf8',
        stdio: 'pipe',
      })
    expect(status()).toContain('second')
    expect(() => status('-d', 'postgres')).toThrow('database "postgres" does not exist')
  },
  LIMIT_MS,
)
