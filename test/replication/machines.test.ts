/** Nodes of several machines, each on a loopback address of its own: a token lets one in, once, and nothing passes in the clear. */
import { execFile } from 'node:child_process'
import { existsSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import pg from 'pg'
import { expect, onTestFinished, test } from 'vitest'
import { LIMIT_MS } from '../support/cluster.ts'
import { startAlopex, type TestServer } from '../support/server.ts'

const CLI = new URL('../../cluster-cli/bin/alopex-cli.js', import.meta.url).pathname
const SECOND = '127.0.0.2'

async function ask(host: string, { port }: TestServer, sql: string): Promise<unknown[]> {
  const ssl = { rejectUnauthorized: false }
  const client = new pg.Client({ host, port, user: 'postgres', database: 'postgres', ssl })
  await client.connect()
  try {
    return (await client.query<unknown[]>({ text: sql, rowMode: 'array' })).rows
  } finally {
    await client.end()
  }
}

test('a token lets a node of another machine in, once', { tags: 'slow', timeout: LIMIT_MS }, async () => {
  const folder = mkdtempSync(join(tmpdir(), 'alopex-machines-'))
  const servers: TestServer[] = []
  onTestFinished(async () => {
    for (const server of servers) await server.dispose()
    rmSync(folder, { recursive: true, force: true })
  })
  const start = async (name: string, host: string, ...args: string[]): Promise<TestServer> => {
    const place = ['--name', name, '--host', host, '--advertise', host]
    const server = await startAlopex({ folder: join(folder, name), args: [...place, ...args] })
    servers.push(server)
    return server
  }
  const first = await start('first', '127.0.0.1', '--mode', 'primary')
  await ask('127.0.0.1', first, 'create table kept as select 1 as a')
  const printed = await promisify(execFile)(process.execPath, [CLI, 'replication', 'add', '-p', `${first.port}`])
  const [, token] = / --token (\S+)/.exec(printed.stdout)!
  const joining = ['--mode', 'replica', '--primary', `127.0.0.1:${first.port}`]

  await expect(start('none', SECOND, ...joining)).rejects.toThrow('needs a token')
  const other = `${token!.slice(0, 9)}${'A'.repeat(32)}`
  await expect(start('guessed', SECOND, ...joining, '--token', other)).rejects.toThrow('does not let this node in')
  const second = await start('second', SECOND, ...joining, '--token', token!)
  expect(await ask(SECOND, second, 'select a from kept')).toEqual([[1]])
  await expect(start('again', SECOND, ...joining, '--token', token!)).rejects.toThrow('does not let this node in')
  for (const name of ['none', 'guessed', 'again']) expect(existsSync(join(folder, name))).toBe(false)

  // It follows, and does so again after a start without the token.
  await second.stop()
  await ask('127.0.0.1', first, 'insert into kept values (2)')
  await second.start()
  while ((await ask(SECOND, second, 'select a from kept')).length < 2)
    await new Promise((resolve) => setTimeout(resolve, 50))
})
