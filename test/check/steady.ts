/** Three healthy nodes under full load must hold no election, and end with equal sums: `node test/check/steady.ts [MINUTES]`. */

import { Trio } from '../bench/cluster/trio.ts'
import { sql, tps } from '../bench/steps.ts'
import { pgbench } from '../support/psql.ts'

const minutes = Number(process.argv[2] ?? 30)
const SUMS = `select (select sum(abalance) from pgbench_accounts), (select sum(bbalance) from pgbench_branches),
  (select sum(delta) from pgbench_history)`

const trio = await Trio.start()
try {
  const { primary } = trio
  const term = async (): Promise<number> => Number(await sql(primary, 'select term from alopex_replication'))
  const first = await term()
  await pgbench(primary, ['-i', '-q', '-s', '10'])
  for (let minute = 1; minute <= minutes; minute++) {
    const rate = await tps({ seconds: 60 }, primary, ['-M', 'prepared', '-c', '32', '-j', '2'])
    console.log(`minute ${minute}: ${rate.toFixed(0)} tps, ${(await term()) - first} elections`)
  }
  const sums = await Promise.all(trio.nodes.map((node) => sql(node, 'set alopex.max_staleness = 0', SUMS)))
  const areEqual = new Set(sums.flatMap((line) => line.trim().split('|'))).size === 1
  console.log(areEqual ? 'all sums are equal' : `the sums differ:\n${sums.join('')}`)
  if (!areEqual || (await term()) !== first) process.exitCode = 1
} finally {
  await trio.dispose()
}
