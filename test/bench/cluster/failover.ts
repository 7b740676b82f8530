/**
 * `npm run bench -- failover [quick]`: three nodes, and two tables in ranges of their own, each written by one client of the
 * coordinator. The leader of one range is killed again and again, and then the coordinator itself.
 */
import { setTimeout as sleep } from 'node:timers/promises'
import pg from 'pg'
import { startCluster, type TestServer } from '../../support/server.ts'
import { median } from '../contest.ts'
import { writeResults } from '../results.ts'
import { sql } from '../steps.ts'

const ARGS = ['--threads', '1', '--log-level', 'error']
/** Writes are watched for so long before a kill, and after it. */
const WINDOW_MS = 3000

export async function benchFailover(words: readonly string[]): Promise<void> {
  const kills = words.includes('quick') ? 2 : 11
  const servers = await startCluster(3, { args: ARGS })
  try {
    await sql(
      servers[0]!,
      'alter system set alopex.balance = off',
      ...['struck', 'other'].flatMap((table) => [
        `create table ${table} (id int primary key, writes int); insert into ${table} values (1, 0)`,
        `select alopex_split('${table}', 0)`,
      ]),
    )
    const gaps: number[] = []
    const slowdowns: number[] = []
    const pauses: number[] = []
    const coordinators: number[] = []
    for (let kill = 0; kill < kills; kill++) {
      const [coordinator, victim] = await arranged(servers)
      const [struck, other] = await Promise.all([
        written(coordinator, 'struck'),
        written(coordinator, 'other'),
        sleep(WINDOW_MS).then(() => victim.kill()),
      ])
      gaps.push(Math.max(...struck.after))
      slowdowns.push(p99(other.after) / p99(other.before))
      pauses.push(Math.max(...other.after))
      await victim.start()
    }
    for (let kill = 0; kill < kills / 2; kill++) {
      const [coordinator, survivor] = await arranged(servers)
      await coordinator.kill()
      const killed = performance.now()
      await untilTrue(survivor, 'update other set writes = writes + 1 returning true')
      coordinators.push(performance.now() - killed)
      await coordinator.start()
    }
    const seconds = (all: number[]): string =>
      [median(all), Math.max(...all)].map((ms) => `${(ms / 1000).toFixed(2)} s`).join(', ')
    const text = [
      '| kill -9 of | measured | median, and longest | floor | aim |',
      '| --- | --- | ---: | ---: | ---: |',
      `| a range's leader, ${kills} times | without writes to that range | ${seconds(gaps)} | 2.5 s, 6 s | 1.2 s, 3 s |`,
      `| | another range's p99 in the 3 s after, against the 3 s before | ${median(slowdowns).toFixed(2)} ×, ${Math.max(...slowdowns).toFixed(2)} × | 2 × | 1.3 × |`,
      `| | its longest write | ${seconds(pauses)} | | |`,
      `| the coordinator, ${coordinators.length} times | without writes to any range | ${seconds(coordinators)} | | |`,
    ].join('\n')
    console.log(text)
    if (!words.includes('quick')) writeResults('performance', 'failover', text)
  } finally {
    for (const server of servers.reverse()) await server.dispose()
  }
}

/** The coordinator, which leads `other`, and the node that leads `struck`; all nodes have caught up. */
async function arranged(servers: readonly TestServer[]): Promise<[TestServer, TestServer]> {
  const whole = "select count(*) = 2 from alopex_nodes where votes and state = 'streaming' and lag_bytes = 0"
  await untilTrue(servers[0]!, whole)
  const listed = await sql(servers[0]!, "select name, address from alopex_nodes order by role <> 'primary', name")
  const nodes = listed
    .trim()
    .split('\n')
    .map((line) => line.split('|') as [string, string])
  const lead = (table: string, [name]: [string, string]): string =>
    `select alopex_move((select range from alopex_route('${table}', 1)), '${name}')`
  await sql(servers[0]!, lead('other', nodes[0]!), lead('struck', nodes[1]!))
  const serverOf = ([, address]: [string, string]) => servers.find(({ port }) => address.endsWith(`:${port}`))!
  return [serverOf(nodes[0]!), serverOf(nodes[1]!)]
}

/** Errors are those of a cluster that is not there yet. */
async function untilTrue(server: TestServer, statement: string): Promise<void> {
  for (const began = performance.now(); (await sql(server, statement).catch(() => '')).trim() !== 't'; await sleep(20))
    if (performance.now() - began > 60_000) throw new Error(`not so within a minute: ${statement}`)
}

/** Milliseconds of each write, by whether it ended before the kill. None may fail. */
async function written({ host, port }: TestServer, table: string): Promise<{ before: number[]; after: number[] }> {
  const times = { before: [] as number[], after: [] as number[] }
  const kill = performance.now() + WINDOW_MS
  const client = new pg.Client({ host, port, user: 'postgres', database: 'alopex' })
  await client.connect()
  try {
    for (let began = performance.now(); began < kill + WINDOW_MS; began = performance.now()) {
      await client.query({ name: 'write', text: `update ${table} set writes = writes + 1 where id = 1` })
      times[performance.now() < kill ? 'before' : 'after'].push(performance.now() - began)
    }
    return times
  } finally {
    await client.end()
  }
}

const p99 = (all: readonly number[]): number => all.toSorted((a, b) => a - b)[Math.floor(all.length * 0.99)]!
