/**
 * What a transaction costs the sessions' thread, when its connection is there and when it is lent. That bounds a server's throughput
 * on any number of cores, and can be measured on two.
 */
import { readFileSync } from 'node:fs'
import type { TestServer } from '../support/server.ts'
import { median } from './contest.ts'
import { sql, tps } from './steps.ts'

const SECONDS = 2
const WARMING_ROUNDS = 2
export const MANY_ROWS = new URL('many-rows.pgbench', import.meta.url).pathname
const LOADS: readonly (readonly [string, ...string[]])[] = [
  ['pgbench -S', '-S'],
  ['TPC-B'],
  ['TPC-B without tellers and branches', '-N'],
  ['updates of 100 rows', '-f', MANY_ROWS],
]
const PLACES = ['max_parallel_workers_per_gather = 0', 'force_parallel_mode = on']

const workedMicros = ({ pid }: TestServer): number =>
  Number.parseInt(readFileSync(`/proc/${pid}/task/${pid}/schedstat`, 'utf8'), 10) / 1000

export async function firstThreadTable(server: TestServer, rounds: number): Promise<string> {
  const table = [
    '| 32 clients | µs of the first thread: not lent | all lent | a second: not lent | all lent |',
    '| --- | ---: | ---: | ---: | ---: |',
  ]
  for (const [name, ...args] of LOADS) {
    const samples = PLACES.map((): { micros: number; rate: number }[] => [])
    for (let round = -WARMING_ROUNDS; round < rounds; round++)
      for (const [i, setting] of PLACES.entries()) {
        await sql(server, `alter role postgres set ${setting}`)
        const before = workedMicros(server)
        const rate = await tps({ seconds: SECONDS }, server, ['-M', 'prepared', '-c', '32', '-j', '2', ...args])
        if (round >= 0) samples[i]!.push({ micros: (workedMicros(server) - before) / (rate * SECONDS), rate })
        await sql(server, 'alter role postgres reset all')
      }
    const cells = (['micros', 'rate'] as const).flatMap((of) =>
      samples.map((runs) => median(runs.map((run) => run[of]))),
    )
    table.push(
      `| ${name} | ${cells.map((n) => n.toLocaleString('en-US', { maximumFractionDigits: n < 10 ? 1 : 0 })).join(' | ')} |`,
    )
    console.log(table.at(-1))
  }
  return table.join('\n')
}
