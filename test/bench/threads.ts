/**
 * `npm run bench -- threads [quick] [NAME …]`: what more threads give. PostgreSQL 15, Alopex with one thread, and Alopex with one
 * a core, in turns. Without further words it writes its table into docs/performance.md.
 *
 * The engine keeps what large scans have found, but for the rows around a write (storage/engine/native/stretches.h). So every
 * aggregate has two rows: over a table that stays as it is, and over one that is written all over before each query.
 */
import { chownSync, statSync, writeFileSync } from 'node:fs'
import { availableParallelism } from 'node:os'
import { join } from 'node:path'
import { setTimeout } from 'node:timers/promises'
import { makeCertificate } from '../server/fixture.ts'
import { DiscardClient } from '../support/discard-client.ts'
import { pgbench, WITH_TLS } from '../support/psql.ts'
import { startAlopex, startPostgres, type TestServer } from '../support/server.ts'
import { median } from './contest.ts'
import { firstThreadTable, MANY_ROWS } from './first-thread.ts'
import { writeResults } from './results.ts'
import { DELETE_HALF, fillForDelete, proportionalMegabytes, sql, timed, tps } from './steps.ts'

const GROUP_BY = 'select bid, count(*), sum(abalance) from pgbench_accounts group by bid'
const SUM = 'select count(*), sum(abalance) from pgbench_accounts'
const JOIN =
  'select b.bbalance, count(*), sum(a.abalance) from pgbench_accounts a join pgbench_branches b on b.bid = a.bid group by 1'
const SORT = 'select aid, abalance from pgbench_accounts order by abalance desc, aid desc offset 999990'
const FILTER = "select count(*) from pgbench_accounts where (aid::numeric / 7)::text like '%77%'"
const SHORT_SUMS = new URL('short-sums.pgbench', import.meta.url).pathname
const DELETED_OF = 3_000_000
/** Times the usual number; the second where a floor depends on it. */
const CLOSE_ROUNDS = 4
const JUDGED_ROUNDS = 8
/** Two processes of one program differ by some percent for as long as they run. So many rounds are taken of each. */
const ROUNDS_OF_START = 2
/** Of a second each. A lone client takes longer to have all its code compiled. */
const WARMING_ROUNDS = { many: 3, lone: 12 }
const THREAD_MEGABYTES = { floor: 60, aim: 45 }

/** Every thousandth account; each session has others. */
const changeFor = (session: number): string =>
  `update pgbench_accounts set abalance = abalance + 1 where aid = any (array(select generate_series(${session + 1}, 1000000, 1000)))`

/** A row of the table; more is better. */
interface Line {
  readonly name: string
  /** The ratio to PostgreSQL has to reach them, unless `of` says otherwise. */
  readonly floor?: number
  readonly aim?: number
  readonly of?: 'to 1 thread' | 'itself'
}

interface Work {
  /** One for each figure that a run gives. */
  readonly lines: readonly Line[]
  /** It takes long, and threads have no part in it: the server with one is left out. */
  readonly isLong?: boolean
  /** So many runs before the rounds do not count: Alopex has much code to compile for it. */
  readonly warmingRounds?: number
  /** The servers are closer to one another than a round is to the next: it gets more rounds. */
  readonly isClose?: boolean
  /** Alopex is compared with itself: both are started anew, again and again. */
  readonly restarts?: boolean
  run(server: TestServer): Promise<readonly number[]>
}

interface Sessions {
  readonly query: string
  readonly count: number
  /** Each changes rows all over the table before each of its queries; that time does not count. */
  readonly changes: boolean
}

const pgbenchRate = (server: TestServer, seconds: number, clients: number, ...args: string[]) =>
  tps({ seconds }, server, ['-M', 'prepared', '-c', String(clients), '-j', String(Math.min(clients, 2)), ...args])

const repeated = (line: Line, sessions: Sessions): Work => ({
  lines: [line],
  run: async (server) => [(await repeating(server, sessions, () => setTimeout(600))).rate],
})

const benched = (line: Line, clients: number, ...args: string[]): Work => ({
  lines: [line],
  isClose: true,
  run: async (server) => [await pgbenchRate(server, 1, clients, ...args)],
})

function aggregates(changes: boolean): Work[] {
  const rows = changes ? 'changed rows' : 'unchanged rows'
  const one = { query: GROUP_BY, count: 1, changes }
  return [
    repeated({ name: `count, sum alone, ${rows}`, floor: 1.5, aim: 2 }, { ...one, query: SUM }),
    repeated({ name: `GROUP BY alone, ${rows}`, floor: 1.5, aim: 2 }, one),
    repeated({ name: `GROUP BY in four sessions, ${rows}`, floor: 1.2, aim: 1.8 }, { ...one, count: 4 }),
    {
      lines: [
        { name: `pgbench -S, 8 clients, beside a GROUP BY of ${rows}`, floor: 1.2, aim: 1.8 },
        { name: '… that session meanwhile' },
        { name: '… which is this share of its speed alone', floor: 0.5, of: 'itself' },
      ],
      async run(server) {
        const alone = await repeating(server, one, () => setTimeout(400))
        const { result, rate } = await repeating(server, one, () => pgbenchRate(server, 2, 8, '-S'))
        return [result, rate, rate / alone.rate]
      },
    },
  ]
}

const againstOneThread = (name: string, counts: readonly number[], ...args: string[]): Work => ({
  lines: counts.map((clients) => ({ name: `${name}, ${clients} clients`, floor: 1, aim: 1.2, of: 'to 1 thread' })),
  isClose: true,
  warmingRounds: WARMING_ROUNDS.many,
  restarts: true,
  async run(server) {
    const rates: number[] = []
    for (const clients of counts) rates.push(await pgbenchRate(server, 1, clients, ...args))
    return rates
  },
})

/** What leaves the table as it is comes first. */
const WORKS: readonly Work[] = [
  againstOneThread('pgbench -S', [8, 32], '-S'),
  // The clients have little to do for these: a core is left even where there are two.
  benched({ name: 'sums of 300 rows, 8 clients' }, 8, '-f', SHORT_SUMS),
  { ...benched({ name: 'with TLS: pgbench -S, 8 clients' }, 8, '-S', WITH_TLS), warmingRounds: WARMING_ROUNDS.many },
  benched({ name: 'with TLS: sums of 300 rows, 8 clients' }, 8, '-f', SHORT_SUMS, WITH_TLS),
  repeated({ name: 'full sort', floor: 0.8, aim: 1.2 }, { query: SORT, count: 1, changes: false }),
  repeated({ name: 'a filter that computes' }, { query: FILTER, count: 1, changes: false }),
  ...aggregates(false),
  ...aggregates(true),
  againstOneThread('TPC-B', [32, 8]),
  { ...benched({ name: 'TPC-B, 1 client', floor: 0.9, aim: 1.2 }, 1), warmingRounds: WARMING_ROUNDS.lone },
  { ...benched({ name: 'updates of 100 rows, 8 clients' }, 8, '-f', MANY_ROWS), warmingRounds: WARMING_ROUNDS.many },
  {
    lines: [
      { name: `DELETE of half of ${DELETED_OF.toLocaleString('en-US')} rows`, floor: 0.8, aim: 1.2 },
      { name: 'VACUUM after it', floor: 0.8, aim: 1.2 },
    ],
    isLong: true,
    async run(server) {
      await fillForDelete(server, DELETED_OF)
      return [1000 / (await timed(server, DELETE_HALF)), 1000 / (await timed(server, 'vacuum bench_delete'))]
    },
  },
]

/** Sessions repeat a query for as long as something else lasts: its result, and their queries a second. */
async function repeating<T>(server: TestServer, { query, count, changes }: Sessions, meanwhile: () => Promise<T>) {
  const clients = await Promise.all(Array.from({ length: count }, () => DiscardClient.connect(server)))
  let isOver = false
  const rates = Promise.all(
    clients.map(async (client, session) => {
      const times: number[] = []
      while (!isOver) {
        if (changes) await client.query(changeFor(session))
        const { ms } = await client.query(query)
        // The last one is left out where there are others: it ran partly alone.
        if (!isOver || times.length === 0) times.push(ms)
      }
      client.close()
      return (times.length / times.reduce((sum, ms) => sum + ms)) * 1000
    }),
  )
  const result = await meanwhile().finally(() => {
    isOver = true
  })
  return { result, rate: (await rates).reduce((sum, rate) => sum + rate) }
}

export async function benchThreads(words: readonly string[]): Promise<void> {
  const rounds = words.includes('quick') ? 1 : 3
  const names = words.filter((word) => word !== 'quick' && word !== 'threads')
  const chosen = WORKS.filter(({ lines }) => names.length === 0 || names.some((word) => lines[0]!.name.includes(word)))
  const threads = Math.max(2, availableParallelism())
  const table = [
    `| a second, 1,000,000 accounts | PostgreSQL 15 | 1 thread | ${threads} threads | to PostgreSQL | to 1 thread | floor | aim | |`,
    '| --- | ---: | ---: | ---: | ---: | ---: | ---: | ---: | --- |',
  ]
  const add = (cells: readonly string[]) => {
    table.push(`| ${cells.join(' | ')} |`)
    console.log(table.at(-1))
  }
  const servers: TestServer[] = []
  let costs = ''
  try {
    servers.push(await startPostgres())
    const tls = await offerTls(servers[0]!)
    const flags = [1, threads].map((count) => ['--threads', `${count}`, ...tls])
    for (const args of flags) servers.push(await startAlopex({ args }))
    for (const server of servers) {
      const ran = await pgbench(server, ['-i', '-q', '-s', '10'], 600_000)
      if (ran.code !== 0) throw new Error(ran.err)
      await sql(server, 'analyze', 'checkpoint', GROUP_BY)
    }
    const megabytes = await megabytesOfThread(servers[2]!, threads)
    for (const work of chosen) {
      const times = work.lines[0]!.floor === undefined ? CLOSE_ROUNDS : JUDGED_ROUNDS
      const count = work.isClose === true ? times * rounds : rounds
      const samples = await (work.restarts === true
        ? sampledByStarts(work, servers, count, flags)
        : sampled(work, servers, count))
      for (const [at, line] of work.lines.entries()) {
        const figures = samples.map((runs) => runs.map((run) => run[at]!))
        add(cellsOf(line, figures))
      }
    }
    add(memoryCells(megabytes))
    if (names.length === 0 || names.includes('first')) costs = await firstThreadTable(servers[2]!, rounds)
  } finally {
    for (const server of servers) await server.dispose()
  }
  const about = `${new Date().toISOString().slice(0, 10)}, ${availableParallelism()} cores, which the clients share.`
  const text = `${about} Medians of ${rounds} interleaved rounds, of ${CLOSE_ROUNDS * rounds} for pgbench alone, ${JUDGED_ROUNDS * rounds} where it has a floor; a ratio is the median of the rounds' ratios. With ± it is the geometric mean over ${(JUDGED_ROUNDS * rounds) / ROUNDS_OF_START} starts of both servers, which trade their stores and places each time, and its standard error. A lone client's first ${WARMING_ROUNDS.lone} s after a start do not count.\n\n${table.join('\n')}\n\n${costs}`
  console.log(`\n${text}`)
  if (words.length === 1) writeResults('performance', 'threads', text)
}

/** Gives the flags by which Alopex uses the same keys. */
async function offerTls(postgres: TestServer): Promise<string[]> {
  const { uid, gid } = statSync(postgres.folder)
  const written = (name: string, content: string | Buffer): string => {
    const file = join(postgres.folder, name)
    writeFileSync(file, content, { mode: 0o600 })
    chownSync(file, uid, gid)
    return file
  }
  const { certificate, key } = makeCertificate()
  const flags = ['--tls-cert', written('server.crt', certificate), '--tls-key', written('server.key', key)]
  await sql(postgres, 'alter system set ssl = on', 'select pg_reload_conf()')
  return flags
}

/** By server, the figures of each round. */
type Samples = (readonly number[])[][]

async function sampled(work: Work, servers: readonly TestServer[], rounds: number): Promise<Samples> {
  const samples: Samples = servers.map(() => [])
  for (const server of servers.slice(1)) for (let i = 0; i < (work.warmingRounds ?? 0); i++) await work.run(server)
  // What a server still does after its turn slows the next one.
  for (let round = 0; round < rounds; round++)
    for (const i of round % 2 === 0 ? [0, 1, 2] : [0, 2, 1])
      if (i !== 1 || work.isLong !== true) samples[i]!.push(await work.run(servers[i]!))
  return samples
}

/** Two stores of the same rows differ in their files, and a turn's place counts: with each start the two `flags` trade both. */
async function sampledByStarts(work: Work, servers: readonly TestServer[], rounds: number, flags: string[][]) {
  const samples: Samples = servers.map(() => [])
  const owners = servers.slice(1)
  for (const server of owners) await server.stop()
  for (let start = 0; start < rounds / ROUNDS_OF_START; start++) {
    const order = start % 2 === 0 ? [0, 1, 2] : [0, 2, 1]
    const started: TestServer[] = []
    try {
      for (const [i, { folder }] of owners.entries())
        started.push(await startAlopex({ folder, args: flags[order[i + 1]! - 1]! }))
      for (const [i, runs] of (await sampled(work, [servers[0]!, ...started], ROUNDS_OF_START)).entries())
        samples[order[i]!]!.push(...runs)
    } finally {
      for (const server of started) await server.stop()
    }
  }
  for (const server of owners) await server.start()
  return samples
}

/** The geometric mean of the starts' ratios, and its standard error. */
function meanRatio(many: readonly number[], one: readonly number[]): { mean: number; error: number } {
  const sum = (numbers: readonly number[]) => numbers.reduce((all, n) => all + n)
  const starts = Array.from({ length: many.length / ROUNDS_OF_START }, (_, start) => {
    const of = (rounds: readonly number[]) => sum(rounds.slice(start * ROUNDS_OF_START, (start + 1) * ROUNDS_OF_START))
    return Math.log(of(many) / of(one))
  })
  const mean = sum(starts) / starts.length
  const variance = sum(starts.map((ratio) => (ratio - mean) ** 2)) / (starts.length - 1)
  return { mean: Math.exp(mean), error: Math.sqrt(variance / starts.length) }
}

/** `rounds`: by server; none for one that is left out. */
function cellsOf({ name, floor, aim, of }: Line, rounds: readonly (readonly number[])[]): string[] {
  const figures = rounds.map((own) => (own.length === 0 ? undefined : median(own)))
  const many = figures[2]!
  const ratioTo = (other: readonly number[]) =>
    other.length === 0 ? undefined : median(other.map((figure, round) => rounds[2]![round]! / figure))
  const [toPostgres, toOne] = of === 'itself' ? [] : rounds.slice(0, 2).map(ratioTo)
  const close = of === 'to 1 thread' ? meanRatio(rounds[2]!, rounds[1]!) : undefined
  const judged = of === 'itself' ? many : (close?.mean ?? toPostgres!)
  const bound = (value: number | undefined) =>
    value === undefined ? '' : `${value}${of === 'to 1 thread' ? ` ${of}` : ''}`
  return [
    name,
    ...figures.map((n) => n?.toLocaleString('en-US', { maximumFractionDigits: n < 10 ? 2 : n < 100 ? 1 : 0 }) ?? '–'),
    toPostgres?.toFixed(2) ?? '–',
    close === undefined ? (toOne?.toFixed(2) ?? '–') : `${close.mean.toFixed(2)} ± ${close.error.toFixed(2)}`,
    bound(floor),
    bound(aim),
    floor === undefined ? '' : verdict(judged >= floor, aim !== undefined && judged >= aim),
  ]
}

function memoryCells(megabytes: number): string[] {
  const { floor, aim } = THREAD_MEGABYTES
  const bounds = [`≤ ${floor} MB`, `≤ ${aim} MB`, verdict(megabytes <= floor, megabytes <= aim)]
  return ['memory of a thread that has worked', '–', '–', `${Math.round(megabytes)} MB`, '–', '–', ...bounds]
}

const verdict = (isAtFloor: boolean, isAtAim: boolean): string => (isAtAim ? 'aim' : isAtFloor ? 'floor' : 'below')

/** On a new start: what the same queries take more once the threads have them. Leaves all of them warm. */
async function megabytesOfThread(server: TestServer, threads: number): Promise<number> {
  await server.stop()
  await server.start()
  const queries = [GROUP_BY, JOIN].flatMap((query) => [query, query, query])
  await sql(server, 'set max_parallel_workers_per_gather = 0', ...queries)
  const before = proportionalMegabytes(server.pid)
  const all = ['max_parallel_workers', 'max_parallel_workers_per_gather'].map((name) => `set ${name} = ${threads}`)
  await sql(server, ...all, 'set force_parallel_mode = on', 'set parallel_leader_participation = off', ...queries)
  return (proportionalMegabytes(server.pid) - before) / (threads - 1)
}
