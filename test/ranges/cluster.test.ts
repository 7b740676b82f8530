/** A distributed cluster as `alopex-cluster` makes it: three processes, of which each is killed once while all are used. */

import { execFile, spawn } from 'node:child_process'
import { once } from 'node:events'
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  renameSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest'
import { LocalCluster } from '../../cluster-cli/distributed/local-cluster.ts'
import type { ClusterStatus } from '../../cluster-cli/distributed/ranges.ts'
import { freePortFrom } from '../../cluster-cli/free-port.ts'
import { ask, connect, following, LIMIT_MS, nodeStarter, until } from '../support/cluster.ts'
import { psql } from '../support/psql.ts'
import { freePort, type TestServer } from '../support/server.ts'
import { audit, BALANCED, openBank, Tellers } from './bank.ts'

const COMMAND = new URL('../../cluster-cli/bin/alopex-cluster.js', import.meta.url).pathname
const env = { ...process.env, ALOPEX_HTTP_PORT: 'off', ALOPEX_GRPC_PORT: 'off', ALOPEX_THREADS: '1' }
const folder = mkdtempSync(join(tmpdir(), 'alopex-distributed-'))
let nodes: readonly TestServer[]
/** A busy machine brings it about at any time. */
const LONG_WAIT = /^waiting for .* at most\n/m

/** In the folder where `./cluster` is. */
const cluster = (...args: string[]) => clusterWith({}, ...args)
const clusterWith = (variables: NodeJS.ProcessEnv, ...args: string[]): Promise<{ code: number; text: string }> =>
  new Promise((resolve) => {
    execFile(process.execPath, [COMMAND, ...args], { cwd: folder, env: { ...env, ...variables } }, (error, out, err) =>
      resolve({ code: error === null ? 0 : Number(error.code), text: out + err.replace(LONG_WAIT, '') }),
    )
  })
const status = async () => JSON.parse((await cluster('status', '--json')).text) as ClusterStatus
const pidOf = (name: string): number => Number(readFileSync(join(folder, 'cluster', `${name}.pid`), 'utf8'))

/** Six in a row. */
async function freePorts(): Promise<number> {
  for (let first = await freePort(); ; first = await freePort()) {
    const ports = [0, 1, 2, 3, 4, 5].map((next) => first + next)
    if ((await Promise.all(ports.map(freePortFrom))).join() === ports.join()) return first
  }
}

beforeAll(async () => {
  const port = await freePorts()
  nodes = [0, 1, 2].map((next) => ({ host: '127.0.0.1', port: port + next }) as TestServer)
  expect(await cluster('init', '--nodes', '3', '--port', `${port}`, '--cluster-port', `${port + 3}`)).toEqual({
    code: 0,
    text: expect.stringContaining(`psql -h 127.0.0.1 -p ${port + 2}`),
  })
  await openBank(nodes[1]!)
}, LIMIT_MS)

afterAll(async () => {
  await cluster('stop')
  rmSync(folder, { recursive: true })
}, LIMIT_MS)

test('the commands show ranges and cut them', { timeout: LIMIT_MS }, async () => {
  expect((await cluster('split', 'accounts', '90', '-d', 'postgres')).text).toBe('a range begins there now\n')
  await until(async () => (await status()).balanced === true)
  expect(JSON.parse((await cluster('ranges', 'accounts', '-d', 'postgres', '--json')).text)).toMatchObject(
    [25, 25, 25, 15, 10].map((rows) => ({ rows, members: ['node1', 'node2', 'node3'] })),
  )
  expect((await cluster('status')).text).toMatch(
    /: 6 ranges, 0 under-replicated, balanced\n.*\nnode1 .* leading +6 +3 .*\nnode2 .* streaming +6 +[12] .*\n/,
  )
  expect(await cluster('split', 'nothing', '1')).toEqual({
    code: 1,
    text: 'alopex-cluster: relation "nothing" does not exist\n',
  })
  expect(await cluster('init')).toEqual({ code: 1, text: expect.stringContaining('holds a cluster already') })
})

const atNode = (place: number) => ({ PGHOST: '127.0.0.1', PGPORT: `${nodes[place]!.port}` })

test('status says whom it has asked, and --data counts more than PGHOST', { timeout: LIMIT_MS }, async () => {
  expect((await clusterWith(atNode(2), 'status')).text).toMatch(
    new RegExp(`^asked 127.0.0.1:${nodes[2]!.port}\n.*PGHOST says whom to ask`, 'm'),
  )
  expect((await clusterWith(atNode(2), 'status', '--data', 'cluster')).text).toMatch(
    new RegExp(`asked 127.0.0.1:${nodes[0]!.port}\n$`),
  )
})

test('a recover that is refused leaves no folder', { timeout: LIMIT_MS }, async () => {
  const port = await freePorts()
  for (const how of [['--single'], ['--port', `${port}`, '--cluster-port', `${port + 3}`]]) {
    const refused = await cluster('recover', 'cluster/node1', 'cluster/node1', '--data', 'new/one', ...how)
    expect(refused).toEqual({ code: 1, text: expect.stringContaining("the same node's") })
    expect(existsSync(join(folder, 'new'))).toBe(false)
  }
})

test('commands that start and stop take turns, however they name the folder', {
  tags: 'slow',
  timeout: LIMIT_MS,
}, async () => {
  symlinkSync('two', join(folder, 'link'))
  const port = await freePorts()
  expect(
    (await cluster('init', '--data', 'two', '--nodes', '1', '--port', `${port}`, '--cluster-port', `${port + 1}`)).code,
  ).toBe(0)
  onTestFinished(async () => void (await cluster('stop', '--data', 'two')))
  expect((await cluster('stop', '--data', 'link')).text).toBe('stopped node1\n')
  const starts = await Promise.all(['two', 'link', 'two'].map((data) => cluster('start', '--data', data)))
  expect(starts.filter(({ text }) => text.includes('all nodes run already'))).toHaveLength(2)
  expect((await cluster('stop', '--data', 'two')).text).toBe('stopped node1\n')
  expect(await freePortFrom(port)).toBe(port)
})

test('a stop says for which node it waits', { tags: 'slow', timeout: LIMIT_MS }, async () => {
  const port = await freePorts()
  await cluster('init', '--data', 'frozen', '--nodes', '1', '--port', `${port}`, '--cluster-port', `${port + 1}`)
  const pid = Number(readFileSync(join(folder, 'frozen', 'node1.pid'), 'utf8'))
  process.kill(pid, 'SIGSTOP')
  const stopping = spawn(process.execPath, [COMMAND, 'stop', '--data', 'frozen'], { cwd: folder, env })
  const [told] = await once(stopping.stderr, 'data').finally(() => process.kill(pid, 'SIGCONT'))
  expect(String(told)).toMatch(/^waiting for node1 to stop/)
  expect(await once(stopping, 'close')).toEqual([0, null])
})

test('no empty cluster starts in the place of one whose stores are missing', {
  tags: 'slow',
  timeout: LIMIT_MS,
}, async () => {
  const port = await freePorts()
  await cluster('init', '--data', 'gone', '--nodes', '1', '--port', `${port}`, '--cluster-port', `${port + 1}`)
  onTestFinished(async () => void (await cluster('stop', '--data', 'gone')))
  await cluster('stop', '--data', 'gone')
  const [store, aside] = [join(folder, 'gone', 'node1'), join(folder, 'aside')]
  renameSync(store, aside)
  // As a mount point is.
  mkdirSync(store)
  const refused = await cluster('start', '--data', 'gone')
  expect(refused).toEqual({ code: 1, text: expect.stringContaining("has none of its nodes' stores (node1)") })
  renameSync(aside, store)
  expect((await cluster('start', '--data', 'gone')).code).toBe(0)
})

test('the former store of a node that has joined anew is named', { tags: 'slow', timeout: LIMIT_MS }, async () => {
  const port = await freePorts()
  const ofAnew = (...args: string[]) => cluster(...args, '--data', 'anew')
  await ofAnew('init', '--nodes', '3', '--port', `${port}`, '--cluster-port', `${port + 3}`)
  onTestFinished(async () => void (await ofAnew('stop')))
  const own = new LocalCluster(join(folder, 'anew'))
  await own.stop(own.nodes.slice(2))
  expect((await cluster('remove', 'node3', '-h', '127.0.0.1', '-p', `${port}`)).code).toBe(0)
  const [store, former] = [join(own.folder, 'node3'), join(folder, 'former')]
  renameSync(store, former)
  expect((await ofAnew('start')).code).toBe(0)
  await own.stop(own.nodes.slice(2))
  rmSync(store, { recursive: true })
  renameSync(former, store)
  expect(await ofAnew('start')).toEqual({ code: 1, text: expect.stringContaining('of a node that was removed') })
})

test('a folder that is still being filled is no cluster to start', async () => {
  const [data, port] = [join(folder, 'filling'), await freePorts()]
  const fill = async () => void new LocalCluster(data)
  await expect(LocalCluster.init(data, 1, port, port + 1, fill)).rejects.toThrow('there is no cluster in')
})

test('every node has the newest rows and roles at once, whatever a session sets', async () => {
  const [first, second, third] = nodes as [TestServer, TestServer, TestServer]
  const reader = await connect(third)
  await reader.query("set alopex.pass_writes = off; set alopex.read_from = 'replica'")
  await ask(second, 'create table fresh (n int); insert into fresh values (0); create role newcomer login')
  for (let n = 1; n <= 10; n++) {
    await ask(first, `update fresh set n = ${n}`)
    expect((await reader.query('select n from fresh where n > $1', [0])).rows).toEqual([{ n }])
  }
  const as = ['-h', third.host, '-p', `${third.port}`, '-U', 'newcomer']
  expect((await cluster('ranges', ...as)).text).toContain('must be superuser to see all ranges')
})

test('what a distributed cluster cannot do yet is refused by name', { timeout: LIMIT_MS }, async () => {
  for (const sql of [
    "alter system set alopex.replication = 'async'",
    'select alopex_promote(true)',
    'select pg_current_wal_lsn()',
    "select alopex_set_consistency('ap')",
    "select alopex_set_consistency('cp', 'all')",
  ])
    await expect(ask(nodes[2]!, sql)).rejects.toMatchObject({ code: '0A000' })
  await expect(nodeStarter()('witness', '--mode', 'witness', ...following(nodes[0]!))).rejects.toThrow(
    'a witness in a distributed cluster is not supported',
  )
})

test('transfers go on through all nodes while the leader and another are killed, and after all were stopped', {
  timeout: LIMIT_MS,
}, async () => {
  const tellers = new Tellers(nodes, 6)
  for (const isLeader of [true, false]) {
    await tellers.more(30)
    let victim: string | undefined
    await until(async () => {
      victim = (await status()).nodes.find(({ state }) => (state === 'leading') === isLeader)?.name
      return victim !== undefined
    })
    process.kill(pidOf(victim!), 'SIGKILL')
    await tellers.more(40)
    expect((await cluster('start')).text).toMatch(new RegExp(`^${victim} runs as process \\d+: .*\\n$`))
  }
  await tellers.more(20)
  await tellers.stop()
  expect((await cluster('stop')).text).toBe('stopped node1, node2, node3\n')
  // A number that is another process's now.
  writeFileSync(join(folder, 'cluster', 'node1.pid'), `${process.pid}\n`)
  expect((await cluster('stop')).text).toBe('no node was running\n')
  expect((await cluster('status')).text).toContain('no node of the cluster runs')
  expect((await cluster('start')).code).toBe(0)
  for (const node of nodes) expect(await ask(node, audit(tellers.acknowledged))).toEqual(BALANCED)
})

test('status passes over a coordinator that is frozen', { tags: 'slow', timeout: LIMIT_MS }, async () => {
  if ((await status()).nodes[0]!.state !== 'leading') {
    await psql(nodes[0]!, ['-c', "select alopex_switchover('node1')"])
    await until(async () => (await status()).nodes[0]!.state === 'leading')
  }
  process.kill(pidOf('node1'), 'SIGSTOP')
  try {
    expect((await status()).nodes[0]).toMatchObject({ name: 'node1', state: 'unreachable' })
  } finally {
    process.kill(pidOf('node1'), 'SIGCONT')
  }
  expect((await cluster('start')).text).toBe('all nodes run already\n')
})

test('a fourth node joins, the leader is decommissioned, and a check beside that finds nothing', {
  tags: 'slow',
  timeout: LIMIT_MS,
}, async () => {
  expect(await cluster('decommission', 'node1')).toEqual({ code: 1, text: expect.stringContaining('only 2 would') })
  expect((await cluster('decommission', 'node7')).text).toContain('there is no node "node7"')
  const { text } = await cluster('status', '--join')
  expect(text).toMatch(/^alopex-cluster join --seed 127.0.0.1:\d+ --port \d+\n$/)
  const words = [...text.split(' ').slice(1, 4), '--port', `${await freePort()}`, '--name', 'node4', '--data', 'node4']
  const fourth = spawn(process.execPath, [COMMAND, ...words], { cwd: folder, env, stdio: 'ignore' })
  onTestFinished(async () => void (fourth.kill('SIGKILL') && (await once(fourth, 'exit'))))
  await until(async () => {
    const { nodes: all, balanced } = await status()
    return all.length === 4 && balanced === true
  })
  const leader = (await status()).nodes.find(({ state }) => state === 'leading')!.name
  const list = join(folder, 'cluster', 'cluster.json')
  const listed = readFileSync(list)
  const checking = cluster('check', '--time', '3')
  const schemas = "select count(*)::int from pg_namespace where nspname like 'alopex_check%'"
  const hasSchema = async (node: TestServer) => (await psql(node, ['-Atc', schemas])).out === '1\n'
  let isOver = false
  void checking.then(() => (isOver = true))
  await until(async () => isOver || (await hasSchema(nodes[0]!)))
  expect((await clusterWith(atNode(0), 'decommission', leader)).text).toContain(
    `${leader} is a member no longer, and does not run`,
  )
  expect(await checking).toEqual({ code: 0, text: expect.stringMatching(/\n\d+ transactions: none that was/) })
  expect(await hasSchema(nodes[leader === 'node1' ? 1 : 0]!)).toBe(false)
  await until(async () => (await status()).nodes.filter(({ votes }) => votes).length === 3)
  expect((await status()).nodes.map(({ name }) => name)).not.toContain(leader)
  expect((await cluster('start')).text).toBe('all nodes run already\n')
  // As when it was removed from another machine: the folder still lists it.
  writeFileSync(list, listed)
  expect((await cluster('start')).text).toMatch(new RegExp(`^${leader} is a member no longer, and does not run`))
  expect(readFileSync(list, 'utf8')).not.toContain(leader)
  expect((await cluster('stop')).text).toMatch(
    /^stopped .*\nnode4 at 127.0.0.1:\d+ has joined later, and goes on running/,
  )
})
