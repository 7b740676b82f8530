/**
 * `npm run bench -- threads [quick] [NAME …]`: what more threads give. PostgreSQL 15, Alopex with one thread, and Alopex with one
 * a core, in turns. Without further words it writes its table into docs/performance.md.
 */
import { availableParallelism } from 'node:os'
import { DiscardClient } from '../support/discard-client.ts'
import { pgbench } from '../support/psql.ts'
import { startAlopex, startPostgres, type TestServer } from '../support/server.ts'
import { median } from './contest.ts'
import { writeResults } from './results.ts'
import { proportionalMegabytes, sql, tps } from './steps.ts'

const GROUP_BY = 'select bid, count(*), sum(abalance) from pgbench_accounts group by bid'
const SHORT_SUMS = new URL('short-sums.pgbench', import.meta.url).pathname
const ALONE: Readonly<Record<string, string>> = {
  'count, sum': 'select count(*), sum(abalance) from pgbench_accounts',
  'GROUP BY': GROUP_BY,
  'join, GROUP BY':
    'select b.bbalance, count(*), sum(a.abalance) from pgbench_accounts a join pgbench_branches b on b.bid = a.bid group by 1',
  'ORDER BY … LIMIT 10': 'select * from pgbench_accounts order by abalance, aid % 1000 limit 10',
  'a filter that computes': "select count(*) from pgbench_accounts where (aid::numeric / 7)::text like '%77%'",
}

interface Work {
  /** Of each figure that a run gives; all are so many a second. */
  readonly names: readonly string[]
  run(server: TestServer): Promise<readonly number[]>
}

function works(seconds: number): Work[] {
  const wait = () => new Promise((resolve) => setTimeout(resolve, seconds * 1000))
  const bench = (server: TestServer, clients: number, ...args: string[]) =>
    tps({ seconds }, server, ['-M', 'prepared', '-c', String(clients), '-j', '2', ...args])
  const repeated = (name: string, query: string, sessions: number): Work => ({
    names: [name],
    run: async (server) => [(await repeating(server, query, sessions, wait)).rate],
  })
  return [
    repeated('four sessions repeat a GROUP BY', GROUP_BY, 4),
    {
      names: ['pgbench -S, 8 clients, beside one such session', 'that session meanwhile'],
      async run(server) {
        const { result, rate } = await repeating(server, GROUP_BY, 1, () => bench(server, 8, '-S'))
        return [result, rate]
      },
    },
    ...Object.entries(ALONE).map(([name, query]) => repeated(`alone: ${name}`, query, 1)),
    ...[8, 32].map((clients) => ({
      names: [`pgbench -S, ${clients} clients`],
      run: async (server: TestServer) => [await bench(server, clients, '-S')],
    })),
    {
      // The clients have little to do for these: a core is left even where there are two.
      names: ['sums of 300 rows, 8 clients'],
      run: async (server) => [await bench(server, 8, '-f', SHORT_SUMS)],
    },
    ...[8, 32].map((clients) => ({
      names: [`TPC-B, ${clients} clients`],
      run: async (server: TestServer) => [await bench(server, clients)],
    })),
  ]
}

/** Sessions repeat a query for as long as something else lasts: its result, and their queries a second. */
async function repeating<T>(server: TestServer, query: string, sessions: number, meanwhile: () => Promise<T>) {
  const clients = await Promise.all(Array.from({ length: sessions }, () => DiscardClient.connect(server)))
  const began = performance.now()
  let isOver = false
  const rates = Promise.all(
    clients.map(async (client) => {
      let [queries, ended] = [0, began]
      // The last one is left out where there are others: it ran partly alone.
      for (await client.query(query); !isOver || queries === 0; ) {
        ;[queries, ended] = [queries + 1, performance.now()]
        if (!isOver) await client.query(query)
      }
      client.close()
      return (queries / (ended - began)) * 1000
    }),
  )
  const result = await meanwhile().finally(() => {
    isOver = true
  })
  return { result, rate: (await rates).reduce((sum, rate) => sum + rate) }
}

export async function benchThreads(words: readonly string[]): Promise<void> {
  const [seconds, rounds] = words.includes('quick') ? [1, 1] : [3, 3]
  const names = words.filter((word) => word !== 'quick' && word !== 'threads')
  const threads = Math.max(2, availableParallelism())
  const lines = [
    `| a second, 1,000,000 accounts | PostgreSQL 15 | 1 thread | ${threads} threads | to PostgreSQL | to 1 thread |`,
    '| --- | ---: | ---: | ---: | ---: | ---: |',
  ]
  const servers: TestServer[] = []
  let megabytes: number
  try {
    servers.push(
      await startPostgres(),
      await startAlopex({ args: ['--threads', '1'] }),
      await startAlopex({ args: ['--threads', `${threads}`] }),
    )
    for (const server of servers) {
      const ran = await pgbench(server, ['-i', '-q', '-s', '10'], 600_000)
      if (ran.code !== 0) throw new Error(ran.err)
      await sql(server, 'analyze', 'checkpoint', GROUP_BY)
    }
    megabytes = await megabytesOfThread(servers[2]!, threads)
    for (const work of works(seconds)) {
      if (names.length > 0 && !names.some((word) => work.names[0]!.includes(word))) continue
      const samples = servers.map((): (readonly number[])[] => [])
      for (let round = 0; round < rounds; round++)
        for (const [i, server] of servers.entries()) samples[i]!.push(await work.run(server))
      work.names.forEach((name, at) => {
        const figures = samples.map((each) => median(each.map((run) => run[at]!)))
        const [postgres, one, many] = figures as [number, number, number]
        const shown = figures.map((n) => n.toLocaleString('en-US', { maximumFractionDigits: n < 100 ? 1 : 0 }))
        lines.push(`| ${[name, ...shown, (many / postgres).toFixed(2), (many / one).toFixed(2)].join(' | ')} |`)
        console.log(lines.at(-1))
      })
    }
  } finally {
    for (const server of servers) await server.dispose()
  }
  const about = `${new Date().toISOString().slice(0, 10)}, ${availableParallelism()} cores, which the clients share.`
  const text = `${about} A thread that has worked takes ${Math.round(megabytes)} MB.\n\n${lines.join('\n')}`
  console.log(`\n${text}`)
  if (words.length === 1) writeResults('performance', 'threads', text)
}

/** On a new start: what the same queries take more once the threads have them. Leaves all of them warm. */
async function megabytesOfThread(server: TestServer, threads: number): Promise<number> {
  await server.stop()
  await server.start()
  const queries = [GROUP_BY, ALONE['join, GROUP BY']!].flatMap((query) => [query, query, query])
  await sql(server, 'set max_parallel_workers_per_gather = 0', ...queries)
  const before = proportionalMegabytes(server.pid)
  const all = ['max_parallel_workers', 'max_parallel_workers_per_gather'].map((name) => `set ${name} = ${threads}`)
  await sql(server, ...all, 'set force_parallel_mode = on', 'set parallel_leader_participation = off', ...queries)
  return (proportionalMegabytes(server.pid) - before) / (threads - 1)
}
