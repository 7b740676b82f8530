/**
 * `npm run bench -- replicated [quick]`: three nodes beside what people would take instead, all on this machine in one run. Commits wait
 * for one of two replicas (semi-sync; PostgreSQL's ANY 1).
 *
 *     TPC-B                    PostgreSQL with two standbys
 *     pgbench -S               the same server alone: what do idle replicas cost?
 *     single-row writes        etcd's puts
 *
 * Then how long a replica's answer, a new replica, a switchover and a failover take.
 */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { pgbench } from '../../support/psql.ts'
import { startAlopex, startPostgres, startStandby, type TestServer } from '../../support/server.ts'
import { type Row, writeResults } from '../results.ts'
import { sql, timed, tps } from '../steps.ts'
import { Etcd } from './etcd.ts'
import { Trio } from './trio.ts'

/** Three nodes that compile their code on the same cores take a dozen seconds to reach their speed. */
const WARM_UPS = 6
const PREPARED = ['-M', 'prepared', '-c', '8', '-j', '2']

export async function benchReplicated(words: readonly string[]): Promise<void> {
  const isQuick = words.includes('quick')
  const plan = { seconds: 2 }
  const rounds = isQuick ? 3 : 21
  const folder = mkdtempSync(join(tmpdir(), 'alopex-replicated-'))
  const servers: TestServer[] = []
  const etcd = new Etcd()
  const trio = await Trio.start()
  const keep = async (starting: Promise<TestServer>): Promise<TestServer> => {
    const server = await starting
    servers.push(server)
    return server
  }
  try {
    const postgres = await keep(startPostgres())
    await keep(startStandby(postgres))
    await keep(startStandby(postgres))
    await sql(postgres, "alter system set synchronous_standby_names = 'ANY 1 (*)'", 'select pg_reload_conf()')
    const alone = await keep(startAlopex())
    const { primary } = trio
    for (const server of [postgres, alone, primary]) {
      const filled = await pgbench(server, ['-i', '-q', '-s', isQuick ? '1' : '10'], 600_000)
      if (filled.code !== 0) throw new Error(filled.err)
    }
    await sql(primary, 'create table puts (id bigserial primary key, value text)')
    const script = join(folder, 'put.sql')
    writeFileSync(script, "insert into puts (value) values ('a value of some length, as a program would keep it');\n")
    await etcd.start()
    let etcdPuts: number | undefined

    const work: readonly Row[] = [
      // First, while both stores are alike.
      {
        work: 'pgbench -S prepared, 8 clients',
        beside: 'the same server alone',
        floor: 0.9,
        aim: 1,
        other: () => tps(plan, alone, ['-S', ...PREPARED]),
        own: () => tps(plan, primary, ['-S', ...PREPARED]),
      },
      {
        work: 'TPC-B prepared, 8 clients',
        beside: 'PostgreSQL, two standbys, ANY 1',
        floor: 0.8,
        aim: 1.3,
        other: () => tps(plan, postgres, PREPARED),
        own: () => tps(plan, primary, PREPARED),
      },
      {
        work: 'single-row writes, 64 clients',
        beside: 'three of etcd, puts',
        floor: 1,
        aim: 1.8,
        // Its own load takes a minute: once.
        other: async () => (etcdPuts ??= await etcd.putsPerSecond()),
        own: () => tps(plan, primary, ['-M', 'prepared', '-c', '64', '-j', '2', '-f', script]),
      },
    ]
    const lines = [
      '| three nodes | beside | theirs, a second | Alopex, a second | ratio | floor | aim |',
      '| --- | --- | ---: | ---: | ---: | ---: | ---: |',
    ]
    for (const row of work) {
      const own: number[] = []
      const other: number[] = []
      for (let round = 0; round < WARM_UPS + rounds; round++) {
        if (round % 2 === 0) other.push(await row.other())
        own.push(await row.own())
        if (round % 2 === 1) other.push(await row.other())
      }
      const [theirs, ours] = [median(other.slice(WARM_UPS)), median(own.slice(WARM_UPS))]
      const cells = [
        row.work,
        row.beside,
        theirs.toFixed(0),
        ours.toFixed(0),
        median(own.map((rate, round) => rate / other[round]!).slice(WARM_UPS)).toFixed(2),
        row.floor,
        row.aim,
      ]
      lines.push(`| ${cells.join(' | ')} |`)
      console.log(lines.at(-1))
    }
    await etcd.stop()
    const text = [...lines, '', ...(await waits(trio, isQuick ? 5 : 100))].join('\n')
    console.log(`\n${text}`)
    if (!isQuick) writeResults('performance', 'three nodes', text)
  } finally {
    await etcd.stop()
    for (const server of servers.reverse()) await server.dispose()
    await trio.dispose()
    rmSync(folder, { recursive: true, force: true })
  }
}

async function waits(trio: Trio, kills: number): Promise<readonly string[]> {
  const aggregate = 'select bid, count(*), sum(abalance) from pgbench_accounts group by bid'
  await sql(trio.primary, "alter role postgres set alopex.read_from = 'replica'")
  const passed: number[] = []
  const direct: number[] = []
  for (let round = 0; round < 11; round++) {
    passed.push(await timed(trio.primary, aggregate))
    direct.push(await timed(trio.replicas[round % 2]!, aggregate))
  }
  await sql(trio.primary, 'alter role postgres reset alopex.read_from')
  const joined = await trio.joinMs('select abalance from pgbench_accounts where aid = 1')
  const switchovers: number[] = []
  while (switchovers.length < 5) switchovers.push(await trio.switchoverMs())
  const failovers: number[] = []
  while (failovers.length < kills) failovers.push(await trio.failoverMs())
  const seconds = (milliseconds: number): string => `${(milliseconds / 1000).toFixed(2)} s`
  return [
    '| three nodes | measured | floor | aim |',
    '| --- | ---: | ---: | ---: |',
    `| a new session's aggregate over all accounts by \`read_from = 'replica'\`, against the same on the replica | ${(median(passed) / median(direct)).toFixed(2)} × | 1.3 × | 1.1 × |`,
    `| a new replica of this store answers after | ${seconds(joined)} | 15 s | 4 s |`,
    `| without writes at a switchover, median of 5 | ${seconds(median(switchovers))} | 1 s | 0.1 s |`,
    `| without writes after kill -9 of the primary, median and longest of ${kills} | ${seconds(median(failovers))}, ${seconds(Math.max(...failovers))} | 3 s, 8 s | 1 s, 3 s |`,
  ]
}

const median = (values: readonly number[]): number => [...values].sort((a, b) => a - b)[values.length >> 1]!
