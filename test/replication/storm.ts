/**
 * Kills nodes of a real cluster under load, again and again: `node test/replication/storm.ts [ROUNDS] [SEED] [POLICY]`.
 *
 * Four writers insert numbers, two on the primary and two on any node, and note what was answered. Each round one node is killed, or stopped
 * for some seconds so that it wakes as a primary that was replaced, or told to hand over. Whoever says that it is the primary must
 * know what was answered before it was asked. At the end everything that was answered must be there, on every node, once.
 */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import pg from 'pg'
import { startAlopex, type TestServer } from '../support/server.ts'

const rounds = Number(process.argv[2] ?? 30)
let seed = Number(process.argv[3] ?? Date.now() % 1_000_000)
console.log(`${rounds} rounds, seed ${seed}`)
/** Park and Miller's. */
const below = (limit: number): number => (seed = (seed * 48_271) % 2_147_483_647) % limit
const sleep = (ms: number): Promise<void> => new Promise((resolve) => setTimeout(resolve, ms))

const folder = mkdtempSync(join(tmpdir(), 'alopex-storm-'))
const start = (name: string, ...args: string[]): Promise<TestServer> =>
  startAlopex({ folder: join(folder, name), args: ['--name', name, '--log-level', 'error', ...args] })

const first = await start('n1', '--mode', 'primary', '--replication', process.argv[4] ?? 'semi-sync')
const replica = ['--mode', 'replica', '--primary', `127.0.0.1:${first.port}`]
const servers = [first, await start('n2', ...replica), await start('n3', ...replica)]

async function connect({ port }: TestServer): Promise<pg.Client> {
  const client = new pg.Client({
    host: '127.0.0.1',
    port,
    user: 'postgres',
    connectionTimeoutMillis: 2000,
    query_timeout: 15_000,
  })
  client.on('error', () => {})
  await client.connect()
  return client
}
/** A connection to whoever takes writes. */
async function primary(): Promise<pg.Client> {
  for (;;) {
    for (const server of servers) {
      const client = await connect(server).catch(() => undefined)
      const answer = await client?.query('select pg_is_in_recovery() as waits').catch(() => undefined)
      if (answer?.rows[0].waits === false) return client!
      client?.end().catch(() => {})
    }
    await sleep(50)
  }
}

const setUp = await primary()
await setUp.query('create table kept (n int primary key, writer int)')
while ((await setUp.query('select 1 from alopex_nodes where votes')).rows.length < 3) await sleep(100)
await setUp.end()

const answered: number[] = []
let isOver = false
let next = 0
let longestMs = 0
async function write(writer: number): Promise<void> {
  let client: pg.Client | undefined
  let since = Date.now()
  while (!isOver) {
    const n = next++
    try {
      client ??= writer < 2 ? await primary() : await connect(servers[n % servers.length]!)
      await client.query('insert into kept values ($1, $2)', [n, writer])
      answered.push(n)
      longestMs = Math.max(longestMs, Date.now() - since)
      since = Date.now()
    } catch {
      client?.end().catch(() => {})
      client = undefined
      await sleep(20)
    }
  }
  await client?.end().catch(() => {})
}
const writers = [0, 1, 2, 3].map(write)

let reads = 0
let staleReads = 0
/** Its connection stays while the server is stopped: what it asks meanwhile is the first that the server hears. */
async function read(server: TestServer): Promise<void> {
  let client: pg.Client | undefined
  while (!isOver) {
    const last = answered.at(-1)
    try {
      client ??= await connect(server)
      const { rows } = await client.query(
        'select pg_is_in_recovery() as waits, exists (select from kept where n = $1) as has',
        [last],
      )
      if (last !== undefined && rows[0].waits === false) {
        reads++
        if (rows[0].has === false) staleReads++
      }
    } catch {
      client?.end().catch(() => {})
      client = undefined
    }
    await sleep(20)
  }
  await client?.end().catch(() => {})
}
const readers = servers.map(read)

for (let round = 0; round < rounds; round++) {
  const server = servers[below(3)]!
  const what = ['kill', 'kill', 'pause', 'switchover'][below(4)]!
  const before = answered.length
  if (what === 'kill') {
    await server.kill()
    await sleep(below(8000))
    await server.start()
  } else if (what === 'pause') {
    process.kill(server.pid, 'SIGSTOP')
    await sleep(below(10_000))
    process.kill(server.pid, 'SIGCONT')
  } else {
    const client = await primary()
    await client.query('select alopex_switchover(null)').catch(() => {})
    client.end().catch(() => {})
  }
  await sleep(2000 + below(4000))
  console.log(`${round + 1} ${what} ${server.port}: ${answered.length - before} writes`)
}

isOver = true
await Promise.all([...writers, ...readers])
await sleep(3000)
let isWhole = staleReads === 0
console.log(`${staleReads} of ${reads} reads on the primary were stale`)
for (const server of servers) {
  const client = await connect(server)
  const { rows } = await client.query<{ n: number }>('select n from kept')
  await client.end()
  const there = new Set(rows.map(({ n }) => n))
  const lost = answered.filter((n) => !there.has(n))
  if (lost.length > 0 || there.size !== rows.length) isWhole = false
  console.log(`${server.port}: ${rows.length} rows, ${lost.length} of ${answered.length} answered ones are missing`)
}
console.log(`longest time without a write: ${(longestMs / 1000).toFixed(1)} s`)
for (const server of servers) await server.dispose()
rmSync(folder, { recursive: true, force: true })
process.exit(isWhole ? 0 : 1)
