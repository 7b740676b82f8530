/**
 * `npm run bench -- shop [scale=0.2] [keep=FOLDER] [analyzed | unanalyzed] [WORD …]`: an analyst's queries (queries.sql), whose
 * plans matter more than the speed of any operator, over tables that were never analyzed and over the same after ANALYZE.
 *
 * Each server works without parallel workers, and a query's figure is the processor time that it takes there, the least of some
 * rounds: other work on the machine changes little. All threads of Alopex count, so both servers are left to come to rest before a
 * query's first round: else the compaction after the load would be taken for the query's work. Answers must be PostgreSQL's.
 * `keep` leaves the loaded stores for the next run; words choose queries by name. Only a whole run at scale 1 writes
 * docs/performance.md.
 */
import { chmodSync, mkdirSync, readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout } from 'node:timers/promises'
import { isDeepStrictEqual } from 'node:util'
import { startAlopex, startPostgres, type TestServer } from '../../support/server.ts'
import { median } from '../contest.ts'
import { writeResults } from '../results.ts'
import { loadShop } from './data.ts'
import { type Analyst, connectAnalyst, QUESTIONS, type Question } from './questions.ts'

const STATES = ['analyzed', 'unanalyzed'] as const
type State = (typeof STATES)[number]
const ROUNDS = { least: 3, most: 100 }
/** Quick queries have as many rounds as their best would fit into the first of these; slow ones have fewer, by the second. */
const [WARM_MS, ENOUGH_MS] = [300, 2000]
/** A round that takes less than this share of the best so far is not the last: caches are still filling, or code is being compiled. */
const SETTLED = 0.9
/** A query that is quicker is asked several times in a round, and the mean counts. */
const ROUND_MS = 10
const TIMES_MAX = 50
/** A server is at rest when it has worked for no more than `busyMs` of `watchedMs`. */
const REST = { watchedMs: 100, busyMs: 2, patienceMs: 120_000 }
/** Without statistics PostgreSQL would take many minutes for some. It is stopped, and counted as if it had ended then. */
const PATIENCE_MS = 15_000

interface Side extends Analyst {
  /** Processor time so far. */
  spentMs(): number
}
interface Timing {
  readonly name: string
  readonly theirsMs: number
  readonly oursMs: number
}

export async function benchShop(words: readonly string[]): Promise<void> {
  const option = (name: string) => words.find((word) => word.startsWith(`${name}=`))?.slice(name.length + 1)
  const scale = Number(option('scale') ?? 1)
  if (!(scale >= 0.01)) throw new Error('scale is a number from 0.01 on')
  const states = STATES.filter((state) => words.includes(state) || !STATES.some((each) => words.includes(each)))
  const names = words.filter((word) => !['shop', ...STATES].includes(word) && !word.includes('='))
  const chosen = QUESTIONS.filter(({ name }) => names.length === 0 || names.some((word) => name.includes(word)))
  if (chosen.length === 0) throw new Error(`no query's name contains ${names.join(' or ')}`)
  const place = (kind: string): { folder?: string } => {
    const kept = option('keep')
    if (kept === undefined) return {}
    const folder = join(kept, `${kind}-${scale}`)
    mkdirSync(folder, { recursive: true, mode: 0o755 })
    if (kind === 'postgres') chmodSync(folder, 0o700)
    return { folder }
  }

  const servers: TestServer[] = []
  const results = new Map<State, Timing[]>()
  try {
    servers.push(await startPostgres({ ...place('postgres'), args: ['-c', 'autovacuum=off', '-c', 'jit=off'] }))
    servers.push(await startAlopex({ ...place('alopex'), args: ['-c', 'autovacuum=off'] }))
    const oracle = await open(servers[0]!, 'analyzed', scale)
    for (const state of states) {
      const [theirs, ours] = [await open(servers[0]!, state, scale), await open(servers[1]!, state, scale)]
      await theirs.ask(`set statement_timeout = ${PATIENCE_MS}`)
      const timings: Timing[] = []
      for (const question of chosen) {
        const timing = await time(question, theirs, ours, oracle)
        console.log(
          `${state} ${cells(timing)
            .map((cell, i) => (i === 0 ? cell.padEnd(50) : cell.padStart(10)))
            .join('')}`,
        )
        timings.push(timing)
      }
      results.set(state, timings)
      await Promise.all([theirs.close(), ours.close()])
    }
    await oracle.close()
  } finally {
    for (const server of servers) await server.dispose()
  }
  const text = summary(results)
  console.log(`\n${text}`)
  if (scale === 1 && names.length === 0 && states.length === STATES.length) writeResults('performance', 'shop', text)
}

/** Each state is a database, loaded unless it was kept. */
async function open(server: TestServer, state: State, scale: number): Promise<Side> {
  const lobby = await connectAnalyst(server, 'postgres')
  const isKept = (await lobby.ask(`select from pg_database where datname = '${state}'`)).length > 0
  await lobby.close()
  if (!isKept) loadShop(server, state, scale)
  const analyst = await connectAnalyst(server, state)
  if (state === 'analyzed' && !isKept) await analyst.ask('vacuum analyze')
  await analyst.ask('set max_parallel_workers_per_gather = 0')
  const [backend] = await analyst.ask('select pg_backend_pid()')
  const pid = server.kind === 'postgres' ? Number(JSON.parse(backend!)[0]) : server.pid
  return { ...analyst, spentMs: () => processorMs(pid) }
}

/** Of all the threads of a process. */
function processorMs(pid: number): number {
  const nanoseconds = (thread: string) =>
    Number.parseInt(readFileSync(`/proc/${pid}/task/${thread}/schedstat`, 'utf8'), 10)
  return readdirSync(`/proc/${pid}/task`).reduce((sum, thread) => sum + nanoseconds(thread), 0) / 1e6
}

async function time({ name, text }: Question, theirs: Side, ours: Side, oracle: Analyst): Promise<Timing> {
  const ask = (side: Side) =>
    side.ask(text).catch((error: Error & { code?: string }) => {
      if (side !== theirs || error.code !== '57014') throw error
      return oracle.ask(text)
    })
  const least = async (side: Side) => {
    await atRest([theirs, ours])
    let ms = Number.POSITIVE_INFINITY
    let answer: string[] = []
    for (let rounds = 1; ; rounds++) {
      const times = Math.max(1, Math.min(TIMES_MAX, Math.floor(ROUND_MS / ms)))
      const before = side.spentMs()
      for (let i = 0; i < times; i++) answer = await ask(side)
      // The kernel adds a running thread's time only at its next tick, or when it sleeps.
      await setTimeout(2)
      const tookMs = (side.spentMs() - before) / times
      const isSettled = rounds >= ROUNDS.least && tookMs > ms * SETTLED
      ms = Math.min(ms, tookMs)
      if (rounds === ROUNDS.most || rounds * ms >= (isSettled ? WARM_MS : ENOUGH_MS)) return { ms, answer }
    }
  }
  const [expected, found] = [await least(theirs), await least(ours)]
  if (!isDeepStrictEqual(found.answer, expected.answer)) throw new Error(`"${name}": the answer is not PostgreSQL's`)
  return { name, theirsMs: expected.ms, oursMs: found.ms }
}

async function atRest(sides: readonly Side[]): Promise<void> {
  for (let waitedMs = 0; waitedMs < REST.patienceMs; waitedMs += REST.watchedMs) {
    const before = sides.map((side) => side.spentMs())
    await setTimeout(REST.watchedMs)
    if (sides.every((side, i) => side.spentMs() - before[i]! <= REST.busyMs)) return
  }
  throw new Error('a server goes on working although nothing is asked of it')
}

const speed = ({ theirsMs, oursMs }: Timing): number => theirsMs / oursMs
const cells = (timing: Timing): string[] => [
  timing.name,
  `${timing.theirsMs.toFixed(1)} ms`,
  `${timing.oursMs.toFixed(1)} ms`,
  speed(timing).toFixed(2),
]

function summary(results: ReadonlyMap<State, readonly Timing[]>): string {
  const row = (texts: readonly string[]) => `| ${texts.join(' | ')} |`
  const all = [...results].flatMap(([state, timings]) => timings.map((timing) => ({ ...timing, state })))
  const worstFirst = all.toSorted((a, b) => speed(a) - speed(b))
  const worst = worstFirst
    .filter(({ name }, i) => worstFirst.findIndex((other) => other.name === name) === i)
    .slice(0, 5)
  return [
    `${new Date().toISOString().slice(0, 10)}, Node ${process.versions.node}. All answers were equal.`,
    '',
    '| tables | queries | worst speed (floor 0.3, aim 0.7) | median speed (floor 1, aim 2) |',
    '| --- | ---: | ---: | ---: |',
    ...[...results].map(([state, timings]) => {
      const speeds = timings.map(speed)
      return row([state, `${speeds.length}`, Math.min(...speeds).toFixed(2), median(speeds).toFixed(2)])
    }),
    '',
    '| the worst queries | PostgreSQL 15 | Alopex | speed | tables |',
    '| --- | ---: | ---: | ---: | --- |',
    ...worst.map((timing) => row([...cells(timing), timing.state])),
  ].join('\n')
}
