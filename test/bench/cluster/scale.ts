/**
 * `npm run bench -- scale [quick]`: what one operation costs on 1, 3 and 5 nodes, with one and with ten million rows. One client asks the
 * first node. The cluster cuts and places the table by itself, and is measured when it is at rest.
 */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { startAlopex, startCluster, type TestServer } from '../../support/server.ts'
import { writeResults } from '../results.ts'
import { sql, timed, tps } from '../steps.ts'

const ARGS = ['--threads', '1', '--log-level', 'error']
const ROWS_A_LOAD = 100_000

const scriptsOf = (rows: number): readonly string[] => {
  const [one, other] = [`\\set one random(0, ${rows / 2 - 1})\n`, `\\set other random(${rows / 2}, ${rows - 1})\n`]
  const any = `\\set one random(0, ${rows - 1})\n`
  const add = (amount: number, id: string): string =>
    `update accounts set balance = balance + ${amount} where id = :${id};\n`
  return [
    `${any}select balance from accounts where id = :one;\n`,
    `${any}${add(0, 'one')}`,
    `${one}${other}begin;\n${add(-1, 'one')}${add(1, 'other')}commit;\n`,
  ]
}

export async function benchScale(words: readonly string[]): Promise<void> {
  const isQuick = words.includes('quick')
  const folder = mkdtempSync(join(tmpdir(), 'alopex-scale-'))
  const lines = [
    '| nodes | rows | ranges | loading a million | read by key | update | transfer | GROUP BY of all rows |',
    '| ---: | ---: | ---: | ---: | ---: | ---: | ---: | ---: |',
  ]
  try {
    for (const count of [1, 3, 5]) {
      const servers = count === 1 ? [await startAlopex({ args: ARGS })] : await startCluster(count, { args: ARGS })
      try {
        await sql(servers[0]!, 'create table accounts (id int primary key, branch int not null, balance int not null)')
        let loaded = 0
        for (const rows of isQuick ? [200_000] : [1_000_000, 10_000_000]) {
          const figures = await measured(servers, loaded, rows, join(folder, 'script'))
          lines.push(`| ${[count, rows.toLocaleString('en-US'), ...figures].join(' | ')} |`)
          console.log(lines.at(-1))
          loaded = rows
        }
      } finally {
        for (const server of servers.reverse()) await server.dispose()
      }
    }
    if (!isQuick) writeResults('performance', 'scale', lines.join('\n'))
  } finally {
    rmSync(folder, { recursive: true })
  }
}

async function measured(servers: readonly TestServer[], loaded: number, rows: number, file: string): Promise<string[]> {
  const first = servers[0]!
  const began = performance.now()
  const loads = Array.from({ length: (rows - loaded) / ROWS_A_LOAD }, (_, load) => loaded + load * ROWS_A_LOAD)
  await sql(
    first,
    ...loads.map(
      (from) => `insert into accounts select i, i % 10, 0 from generate_series(${from}, ${from + ROWS_A_LOAD - 1}) i`,
    ),
  )
  const loadSeconds = ((performance.now() - began) / (rows - loaded)) * 1000
  await sql(first, 'analyze accounts')
  for (let atRest = 0; servers.length > 1 && atRest < 3; await sleep(1000))
    atRest = (await sql(first, 'select balanced from alopex_sharding')).trim() === 't' ? atRest + 1 : 0
  const figures = [(await sql(first, 'select count(*) from alopex_ranges()')).trim(), `${loadSeconds.toFixed(1)} s`]
  for (const script of scriptsOf(rows)) {
    writeFileSync(file, script)
    const run = (seconds: number): Promise<number> => tps({ seconds }, first, ['-M', 'prepared', '-f', file])
    await run(1)
    figures.push(`${(1000 / (await run(3))).toFixed(2)} ms`)
  }
  // The first after the writes: no earlier answer can be used.
  figures.push(
    `${Math.round(await timed(first, 'select branch, count(*), sum(balance) from accounts group by branch'))} ms`,
  )
  if (Number(await sql(first, 'select sum(balance) from accounts')) !== 0) throw new Error('the sum has changed')
  return figures
}
