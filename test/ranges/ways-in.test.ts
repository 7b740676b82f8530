/** How running servers come to be a distributed cluster: `alopex-cluster init --from`, and `join` by a cluster port. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { readIdentity } from '../../server/cluster/members/identity.ts'
import { Config, Database } from '../../server/library/alopex.ts'
import { ask, connect, following, LIMIT_MS, nodeStarter, until, untilAnswer } from '../support/cluster.ts'
import { program } from '../support/doors.ts'
import { freePort, type TestServer } from '../support/server.ts'

const COMMAND = new URL('../../cluster-cli/bin/alopex-cluster.js', import.meta.url).pathname
const TABLES = `create table large (id int primary key, n int); insert into large select i, 0 from generate_series(1, 2000) i;
  create table small (id int primary key); create table receipts (id int)`
const SUMS = 'select (select sum(n) from large)::int, (select count(*) from receipts)::int'
const VOTERS = 'select count(*)::int from alopex_nodes where votes'

const distribute = ({ port }: TestServer) =>
  program(process.execPath, [COMMAND, 'init', '--from', `127.0.0.1:${port}`, '--shards', '4'])

/** A session on each node writes, and reads what it wrote, until it is told to stop. Any error ends the test. */
async function writeThrough(nodes: readonly TestServer[]): Promise<() => Promise<number>> {
  let [count, isStopped] = [0, false]
  const clients = await Promise.all(nodes.map(connect))
  const working = clients.map(async (client, place) => {
    for (let turn = 0; !isStopped; turn++) {
      const id = 1 + ((turn * 501 + place) % 2000)
      await client.query('begin')
      await client.query('update large set n = n + 1 where id = $1', [id])
      await client.query({ name: 'receipt', text: 'insert into receipts values ($1)', values: [id] })
      await client.query('commit')
      count++
      const { rows } = await client.query({ name: 'seen', text: 'select n from large where id = $1', values: [id] })
      expect(rows[0].n).toBeGreaterThan(0)
    }
  })
  const ended = Promise.allSettled(working)
  return async () => {
    isStopped = true
    await ended
    await Promise.all(working)
    return count
  }
}

test('a primary and its replicas become a distributed cluster under their sessions', {
  timeout: LIMIT_MS,
}, async () => {
  const start = nodeStarter()
  const first = await start('first', '--mode', 'primary')
  const second = await start('second', '--mode', 'replica', ...following(first))
  const third = await start('third', '--mode', 'replica', ...following(first))
  await ask(first, TABLES)
  await ask(first, 'create database gone')
  await ask(first, "alter database gone set alopex.moved_to = 'elsewhere:5432'")
  await untilAnswer(first, VOTERS, [[3]])

  await ask(first, "alter system set alopex.replication = 'async'")
  expect((await distribute(first)).err).toContain('async replication in a distributed cluster is not supported')
  await ask(first, "alter system set alopex.replication = 'semi-sync'")
  const reader = await start('reader', '--mode', 'read-replica', ...following(first))
  expect((await distribute(first)).err).toContain('alopex-cli replication remove reader')
  await reader.stop()
  await ask(first, "select alopex_node_remove('reader')")

  // It hears of all that only when it is back.
  await third.kill()
  const lingering = await connect(second)
  await lingering.query('begin read only; select from small')
  const idle = await connect(second)
  await ask(first, "alter database postgres set lock_timeout = '1h'")
  const tenant = await connect(second)
  for (const sql of ["set app.tenant = 'a'", 'delete from small', "set app.tenant = 'b'"]) await tenant.query(sql)
  const stop = await writeThrough([first, second])
  const { code, out, err } = await distribute(second)
  expect(err).toBe('')
  expect(out).toContain('postgres: public.large has 4 ranges')
  expect(out).not.toContain('small')
  expect(code).toBe(0)
  const count = await stop()
  expect((await tenant.query('show app.tenant')).rows).toEqual([{ 'app.tenant': 'b' }])
  expect((await idle.query('show lock_timeout')).rows).toEqual([{ lock_timeout: '0' }])
  await expect(lingering.query('select from small')).rejects.toThrow()
  expect(await ask(second, "select rows::int from alopex_ranges('large')")).toEqual([[500], [500], [500], [500]])
  expect((await distribute(first)).out).toContain('public.large has 4 ranges')

  await third.start()
  await untilAnswer(first, "select count(*)::int from alopex_nodes where state = 'streaming'", [[2]])
  await first.kill()
  await untilAnswer(third, SUMS, [[count, count]])
  await ask(third, 'update large set n = 0')
  await first.start()
  await untilAnswer(first, 'select alopex_is_distributed(), sum(n)::int from large', [[true, 0]])
})

test("a stopped node's folder does not pass for the cluster, though it holds every range", {
  timeout: LIMIT_MS,
}, async () => {
  const start = nodeStarter()
  const first = await start('first', '--mode', 'primary')
  const second = await start('second', '--mode', 'replica', ...following(first))
  const third = await start('third', '--mode', 'replica', ...following(first))
  await ask(first, TABLES)
  await untilAnswer(first, VOTERS, [[3]])
  expect((await distribute(first)).code).toBe(0)
  await ask(first, 'update large set n = 1 where id in (1, 2000)')
  await Promise.all([first, second, third].map((node) => node.stop()))
  await using db = await Database.open(Config.default().path(second.folder).database('postgres'))
  for (const text of ['select sum(n) from large', 'select n from large where id = 1'])
    await expect(db.query(text)).rejects.toMatchObject({ code: '57P03' })
})

test('a table that is dropped meanwhile is passed over', { timeout: LIMIT_MS }, async () => {
  const alone = await nodeStarter()('alone')
  await ask(alone, TABLES)
  const dropper = await connect(alone)
  await dropper.query('begin; lock large')
  const distributed = distribute(alone)
  await untilAnswer(alone, 'select count(*)::int from pg_locks where not granted', [[1]])
  await dropper.query('drop table large; commit')
  expect(await distributed).toMatchObject({ code: 0, out: expect.stringContaining('public.large was dropped') })
})

test('a server on its own does too, and a node joins by its cluster port', {
  tags: 'slow',
  timeout: LIMIT_MS,
}, async () => {
  const alone = await nodeStarter()('alone')
  await ask(alone, TABLES)
  const stop = await writeThrough([alone])
  expect((await distribute(alone)).out).toContain('public.large has 4 ranges')
  const count = await stop()

  const folder = mkdtempSync(join(tmpdir(), 'alopex-joining-'))
  const seed = `localhost:${readIdentity(alone.folder)!.port}`
  const child = spawn(process.execPath, [COMMAND, 'join', '--seed', seed, '--data', './node2'], { cwd: folder })
  onTestFinished(async () => {
    if (child.kill('SIGKILL')) await once(child, 'exit')
    rmSync(folder, { recursive: true })
  })
  await untilAnswer(alone, "select state from alopex_nodes where name = 'node2'", [['streaming']])
  const joined = { port: readIdentity(join(folder, 'node2'))!.clientPort } as TestServer
  expect(joined.port).toBeGreaterThan(alone.port)
  await untilAnswer(joined, SUMS, [[count, count]])
})

test('a node that joins a server without ranges is told what it becomes', { timeout: LIMIT_MS }, async () => {
  const alone = await nodeStarter()('alone')
  const folder = mkdtempSync(join(tmpdir(), 'alopex-joining-'))
  const child = spawn(process.execPath, [COMMAND, 'join', '--seed', `127.0.0.1:${alone.port}`], { cwd: folder })
  onTestFinished(async () => {
    if (child.kill('SIGKILL')) await once(child, 'exit')
    rmSync(folder, { recursive: true })
  })
  let said = ''
  child.stderr.on('data', (text) => (said += text))
  await untilAnswer(alone, "select count(*)::int from alopex_nodes where state = 'streaming'", [[1]])
  expect(said).toContain('is no distributed cluster: this node becomes its replica')
})

test('between machines the cluster port lets nobody in without a token', { timeout: LIMIT_MS }, async () => {
  const start = nodeStarter()
  const port = await freePort()
  const far = ['--advertise', '127.0.0.1']
  const first = await start('first', '--mode', 'cluster', '--cluster-port', `${port}`, ...far)
  const joining = ['--mode', 'replica', '--primary', `127.0.0.1:${port}`, ...far]
  await expect(start('stranger', ...joining, '--token', `00000000.${'x'.repeat(32)}`)).rejects.toThrow('does not let')
  const [[token]] = (await ask(first, 'select alopex_node_invite()')) as [[string]]
  await start('second', ...joining, '--token', token)
  await until(async () => (await ask(first, "select from alopex_nodes where state = 'streaming'")).length === 1)
})
