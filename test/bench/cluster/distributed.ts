/**
 * `npm run bench -- distributed [quick]`: three nodes with a Raft group for each range, all on this machine in one run. The accounts
 * lie in four ranges, and every server has one thread.
 *
 *     point reads, at the leader and through another node     one node
 *     transfers between two ranges                            etcd's puts
 *     an aggregate over all accounts                          one node
 */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { startAlopex, startCluster, type TestServer } from '../../support/server.ts'
import { median } from '../contest.ts'
import { type Row, writeResults } from '../results.ts'
import { sql, timed, tps } from '../steps.ts'
import { Etcd } from './etcd.ts'

const RANGES = 4
const AGGREGATES_A_ROUND = 10
const ARGS = ['--threads', '1', '--log-level', 'error']
const AGGREGATE = 'select branch, count(*), sum(balance) from accounts group by branch'

const scriptsOf = (accounts: number) => ({
  read: `\\set id random(0, ${accounts - 1})\nselect balance from accounts where id = :id;\n`,
  // The lower account first: no two wait for each other.
  transfer: `\\set payer random(0, ${accounts / 2 - 1})
\\set payee random(${accounts / 2}, ${accounts - 1})
begin;
update accounts set balance = balance - 1 where id = :payer;
update accounts set balance = balance + 1 where id = :payee;
commit;
`,
})

export async function benchDistributed(words: readonly string[]): Promise<void> {
  const isQuick = words.includes('quick')
  const { accounts, seconds, warmUps, rounds } = isQuick
    ? { accounts: 100_000, seconds: 2, warmUps: 1, rounds: 1 }
    : { accounts: 1_000_000, seconds: 3, warmUps: 2, rounds: 3 }
  const folder = mkdtempSync(join(tmpdir(), 'alopex-distributed-'))
  const servers: TestServer[] = []
  const etcd = new Etcd()
  const run = (server: TestServer, script: 'read' | 'transfer', clients: number): Promise<number> => {
    const file = join(folder, script)
    writeFileSync(file, scriptsOf(accounts)[script])
    return tps({ seconds }, server, ['-M', 'prepared', '-c', `${clients}`, '-j', '2', '-f', file])
  }
  try {
    servers.push(await startAlopex({ args: ARGS }), ...(await startCluster(3, { args: ARGS })))
    const [alone, leader, , third] = servers as [TestServer, TestServer, TestServer, TestServer]
    for (const server of [alone, leader]) await fill(server, accounts)
    const share = accounts / RANGES
    await sql(leader, `select alopex_split('accounts', i) from generate_series(${share}, ${accounts - 1}, ${share}) i`)
    const whole = "select count(*) from alopex_nodes where votes and state = 'streaming' and lag_bytes = 0"
    while (Number(await sql(leader, whole)) < 2) await sleep(50)
    await etcd.start()

    const reads = (place: string, server: TestServer): Row => ({
      work: `point reads ${place}, 8 clients`,
      beside: 'one node',
      floor: 0.5,
      aim: 0.8,
      other: () => run(alone, 'read', 8),
      own: () => run(server, 'read', 8),
    })
    const work: readonly Row[] = [
      // First, while both stores are alike.
      reads('at the leader', leader),
      reads('through another node', third),
      {
        work: `aggregate over ${accounts.toLocaleString('en-US')} rows, through another node`,
        beside: 'one node',
        floor: 0.8,
        aim: 1.2,
        other: () => aggregatesASecond(alone),
        own: () => aggregatesASecond(third),
      },
      {
        work: 'transfers between two ranges, 16 clients of the leader',
        beside: 'three of etcd, puts by 16 clients of the leader',
        floor: 0.5,
        aim: 1,
        other: () => etcd.putsPerSecondOf(16, seconds),
        own: () => run(leader, 'transfer', 16),
      },
    ]
    const lines = [
      '| three nodes, four ranges | beside | theirs, a second | Alopex, a second | ratio | floor | aim |',
      '| --- | --- | ---: | ---: | ---: | ---: | ---: |',
    ]
    for (const row of work) {
      lines.push(await measured(row, warmUps, rounds))
      console.log(lines.at(-1))
    }
    if (Number(await sql(third, 'select sum(balance) from accounts')) !== 0) throw new Error('the sum has changed')
    if (!isQuick) writeResults('performance', 'ranges', lines.join('\n'))
  } finally {
    await etcd.stop()
    for (const server of servers.reverse()) await server.dispose()
    rmSync(folder, { recursive: true, force: true })
  }
}

/** One takes some 25 ms: too little for a round. */
async function aggregatesASecond(server: TestServer): Promise<number> {
  let ms = 0
  for (let i = 0; i < AGGREGATES_A_ROUND; i++) ms += await timed(server, AGGREGATE)
  return (1000 * AGGREGATES_A_ROUND) / ms
}

const fill = (server: TestServer, accounts: number): Promise<string> =>
  sql(
    server,
    'create table accounts (id int primary key, branch int not null, balance int not null)',
    `insert into accounts select i, i % 10, 0 from generate_series(0, ${accounts - 1}) i`,
    'vacuum analyze accounts',
  )

async function measured(row: Row, warmUps: number, rounds: number): Promise<string> {
  const own: number[] = []
  const other: number[] = []
  for (let round = 0; round < warmUps + rounds; round++) {
    other.push(await row.other())
    own.push(await row.own())
  }
  const [theirs, ours] = [median(other.slice(warmUps)), median(own.slice(warmUps))]
  const rates = [theirs, ours].map((rate) => rate.toFixed(rate < 100 ? 1 : 0))
  return `| ${[row.work, row.beside, ...rates, (ours / theirs).toFixed(2), row.floor, row.aim].join(' | ')} |`
}
