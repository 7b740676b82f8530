/** `replication enable` starts what is missing, and leaves it at that. */
import { execFile } from 'node:child_process'
import { existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { expect, onTestFinished, test } from 'vitest'
import { freePortFrom } from '../../cluster-cli/free-port.ts'
import { addressOf, type Status, statusOfPrimary } from '../../cluster-cli/replication/replication.ts'
import { connectTo } from '../../server/connect.ts'
import { makeCertificate } from '../server/fixture.ts'
import { LIMIT_MS } from '../support/cluster.ts'
import { startAlopex } from '../support/server.ts'

const CLI = new URL('../../cluster-cli/bin/alopex-cli.js', import.meta.url).pathname

test('replicas are started where the primary runs, as many as are missing', {
  tags: 'slow',
  timeout: LIMIT_MS,
}, async () => {
  const folder = mkdtempSync(join(tmpdir(), 'alopex-enable-'))
  const started: number[] = []
  const { certificate, key } = makeCertificate()
  const files = {
    'tls-cert': certificate,
    'tls-key': key,
    hba: 'host all alopex all reject\nhostssl all all all trust\n',
  }
  const flags = Object.entries(files).flatMap(([flag, content]) => {
    writeFileSync(join(folder, flag), content, { mode: 0o600 })
    return [`--${flag}`, join(folder, flag)]
  })
  const first = { folder: join(folder, 'data'), args: ['--mode', 'primary', ...flags] }
  let primary = await startAlopex(first)
  writeFileSync(join(folder, 'alopex.toml'), 'data = "data"\nname = "first"\n')
  onTestFinished(async () => {
    for (const pid of started) process.kill(pid, 'SIGKILL')
    await primary.dispose()
    rmSync(folder, { recursive: true, force: true, maxRetries: 5 })
  })
  const cli = async (...args: string[]): Promise<string> => {
    const { stdout } = await promisify(execFile)(
      process.execPath,
      [CLI, 'replication', ...args, '-h', '127.0.0.1', '-p', `${primary.port}`, '-U', 'postgres'],
      { cwd: folder },
    )
    return stdout
  }
  const enable = async (replicas: number): Promise<string> => {
    const said = await cli('enable', '--replicas', `${replicas}`)
    for (const [, pid] of said.matchAll(/process (\d+)/g)) started.push(Number(pid))
    return said
  }
  await enable(1)
  await enable(2)
  expect(started).toHaveLength(2)
  expect(await enable(2)).toBe('there are enough already\n')
  expect(await cli('add')).toMatch(/^alopex-server --mode replica --primary 127\.0\.0\.1:\d+ --port \d+\n$/)
  const status = JSON.parse(await cli('status', '--json')) as Status
  expect(status.nodes.map(({ role }) => role).sort()).toEqual(['primary', 'replica', 'replica'])
  for (const { address } of status.nodes) {
    const asUser = (user: string) =>
      connectTo({ ...addressOf(address), user, database: 'postgres' }, { PGSSLMODE: 'require' })
    const client = await asUser('postgres')
    await client.query(`create table "of ${address}" ()`).finally(() => client.end())
    await expect(asUser('alopex')).rejects.toMatchObject({ code: '28000' })
  }

  // Where the next replica's folder would be lies that of another cluster's node.
  const port = await freePortFrom(primary.port + 1)
  await (await startAlopex({ folder: join(folder, `data-${port}`), args: ['--mode', 'primary'] })).stop()
  await expect(enable(3)).rejects.toThrow(`./data-${port} is there already`)
  expect(existsSync(join(folder, `data-${port}.log`))).toBe(false)

  // A member's folder is started again, but not once it was removed.
  const removed = status.nodes
    .filter(({ role }) => role === 'replica')
    .map((node) => ({ ...node, ...addressOf(node.address) }))
    .reduce((a, b) => (a.port > b.port ? a : b))
  const end = async (): Promise<void> => {
    process.kill(started.pop()!, 'SIGKILL')
    await expect.poll(() => cli('status'), { timeout: LIMIT_MS }).toContain('unreachable')
  }
  await end()
  expect(await enable(2)).toContain(`data in ./data-${removed.port}`)
  await end()
  await cli('remove', removed.name)
  rmSync(join(folder, `data-${removed.port}.log`))
  await expect(enable(2)).rejects.toThrow(`./data-${removed.port} is there already`)
  expect(existsSync(join(folder, `data-${removed.port}.log`))).toBe(false)

  // The machine restarts.
  process.kill(started.pop()!, 'SIGKILL')
  await primary.kill()
  primary = await startAlopex(first)
  expect(await enable(1)).toMatch(/^a replica runs on port \d+.*\n$/)
  expect(await cli('status')).toMatch(/primary +leading/)
})

test('a server on its own becomes a primary without an error in its log', async () => {
  const server = await startAlopex()
  onTestFinished(() => server.dispose())
  const { nodes } = await statusOfPrimary({ host: server.host, port: server.port, user: 'postgres' })
  expect(nodes.map(({ role }) => role)).toEqual(['primary'])
  await server.stop()
  expect(server.said).not.toContain('alopex_node_invite')
})
