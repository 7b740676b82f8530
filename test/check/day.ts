/**
 * A day in its life: mixed load at a set rate over data that does not grow, for hours. It can be stopped at any time, and the same
 * command goes on where it was; all that it knows is in its folder.
 *
 *     a tenth of the time on the earlier release ─▶ a backup ─▶ node after node is upgraded ─▶ the rest, with a backup each tenth
 *
 * Memory, descriptors, disk and latency go to samples.jsonl. At the end they have to be level (trend.ts), each node has to agree with
 * the books, and each backup, restored, with the books of its moment. A stop ends the nodes too, so memory and descriptors are judged
 * over the longest stretch without one.
 *
 *     node test/check/day.ts FOLDER single|replicated|distributed MINUTES [--from CHECKOUT] [--rate 40] [--sample 30]
 */
import { appendFileSync, existsSync, readdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { parseArgs } from 'node:util'
import { chance } from '../concurrency/random.ts'
import { program } from '../support/doors.ts'
import type { StartOptions, TestServer } from '../support/server.ts'
import { ACCOUNTS, Books } from './books.ts'
import { askAt, driverDoor, freshAt, grpcDoor, httpDoor } from './clients.ts'
import { type Copy, compareCopy, takeCopy } from './copies.ts'
import { namesOf, reaching, Site, topologyOf, untilWhole } from './site.ts'
import { percentile, trendOf } from './trend.ts'
import { atLast, compare, type Door, Findings, TABLES, Writer } from './workload.ts'

const { positionals, values: options } = parseArgs({
  allowPositionals: true,
  options: {
    from: { type: 'string' },
    rate: { type: 'string', default: '40' },
    sample: { type: 'string', default: '30' },
  },
})
const topology = topologyOf(positionals[1])
const names = namesOf(topology)
const [seconds, rate, sampleSeconds] = [60 * Number(positionals[2]), Number(options.rate), Number(options.sample)]
if (!(seconds > 0 && rate > 0 && sampleSeconds > 0)) throw new Error('minutes, --rate and --sample are numbers above 0')
const site = new Site(resolve(positionals[0]!))

/** Over less, a store is still filling its logs and caches: the figures are told, and not judged. */
const JUDGED_SECONDS_MIN = 3600
/** At this rate the usual log would take an hour to fill once, and the usual cache of blocks longer. */
const SETTINGS = ['-c', 'max_wal_size=32MB', '-c', 'shared_buffers=16MB']
/** What applications do beside their rows. */
const CHORES = `drop table if exists report; create table report as select * from entries; create index on report (payer); analyze report;
  create temporary table passing as select * from accounts; listen chores; notify chores;
  select count(*) from report join passing on passing.id = payer`
const DOORS: Record<string, (node: TestServer) => Door | Promise<Door>> = {
  driver: (node) => driverDoor(node),
  serializable: (node) => driverDoor(node, 'begin isolation level serializable'),
  http: httpDoor,
  grpc: grpcDoor,
}
/** For each figure, what is too little to matter. */
const SLACK = { memoryMb: 16, descriptors: 8, diskMb: 16, medianMs: 2, slowestPercentMs: 50 }

interface Day {
  seconds: number
  /** Nodes that still run the earlier release. */
  earlier: readonly string[]
  readonly checkout: string | undefined
  readonly backups: Copy[]
  readonly faults: string[]
}
interface Sample {
  readonly seconds: number
  /** Changes whenever a node is started. */
  readonly pids: string
  readonly writes: number
  readonly figures: Readonly<Record<string, number>>
}

const [dayFile, samplesFile] = [join(site.folder, 'day.json'), join(site.folder, 'samples.jsonl')]
const isNew = !existsSync(dayFile)
if (isNew && readdirSync(site.folder).length > 0)
  throw new Error(`${site.folder} has no day to go on with, and is not empty`)
const day: Day = isNew
  ? {
      seconds: 0,
      earlier: options.from ? names : [],
      checkout: options.from && resolve(options.from),
      backups: [],
      faults: [],
    }
  : JSON.parse(readFileSync(dayFile, 'utf8'))
const findings = new Findings(day.faults)
const books = new Books(join(site.folder, 'books.txt'))
function save(): void {
  writeFileSync(`${dayFile}.new`, JSON.stringify(day))
  renameSync(`${dayFile}.new`, dayFile)
}

const startOf = (name: string): StartOptions => ({
  args: SETTINGS,
  ...(day.earlier.includes(name) && { checkout: day.checkout! }),
})

/** As the manual says: the replicas, a switchover, the last one. */
async function upgrade(writers: readonly Writer[]): Promise<void> {
  const leader = (): Promise<string> =>
    atLast(() => askAt(site.node('a'), "select name from alopex_nodes where state = 'leading'"))
  while (day.earlier.length > 0) {
    const leading = topology === 'single' ? undefined : await leader()
    const name = day.earlier.find((each) => each !== leading) ?? day.earlier[0]!
    if (name === leading) {
      const to = names.find((each) => each !== name)!
      await atLast(async () => {
        if ((await leader()) === name)
          await site.run('alopex-cli', ['replication', 'switchover', '--to', to, ...reaching(site.node(name))])
      })
    }
    const code = await site.node(name).stop()
    if (code !== 0) findings.add(`${name} has stopped with ${code}: ${site.node(name).said}`)
    day.earlier = day.earlier.filter((each) => each !== name)
    save()
    await site.start(name, startOf(name))
    if (topology !== 'single') await untilWhole(site.node(name))
    await Promise.all(writers.map((writer) => writer.goOn(2)))
    const pauseMs = Math.max(...writers.map((writer) => writer.takeTimes().pauseMs))
    console.log(`${name} is upgraded; longest pause ${pauseMs} ms`)
  }
}

async function sample(writers: readonly Writer[]): Promise<Sample> {
  const latencies = writers.flatMap((writer) => writer.takeTimes().latenciesMs)
  const figures: Record<string, number> = {
    medianMs: percentile(latencies, 50),
    slowestPercentMs: percentile(latencies, 99),
  }
  for (const name of names) {
    const { running, pid, folder } = site.node(name)
    if (!running) throw new Error(`${name} has ended by itself`)
    figures[`memoryMb ${name}`] = Number(/VmRSS:\s+(\d+)/.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))![1]) / 1024
    figures[`descriptors ${name}`] = readdirSync(`/proc/${pid}/fd`).length
    // It complains of files that go meanwhile, and counts the others.
    figures[`diskMb ${name}`] = Number.parseInt((await program('du', ['-sk', folder])).out, 10) / 1024
  }
  for (const [name, value] of Object.entries(figures)) figures[name] = Math.round(10 * value) / 10
  const pids = names.map((name) => site.node(name).pid).join()
  return { seconds: Math.round(day.seconds), pids, writes: latencies.length, figures }
}

async function compareNodes(): Promise<void> {
  for (const name of names)
    findings.of(name, await atLast(() => freshAt(site.node(name), (ask) => compare(books, ask))))
}

async function live(): Promise<void> {
  const writers = Object.entries(DOORS).map(([name, open], at, all) => {
    const seeded = chance(at)
    const paceMs = (1000 * all.length) / rate
    return new Writer({ name, books, paceMs, found: findings.add, open: () => open(site.node(seeded.pick(names))) })
  })
  for (let turn = 0, since = performance.now(); day.seconds < seconds; turn++) {
    await atLast(() => askAt(site.node(names[turn % names.length]!), CHORES))
    await sleep(Math.max(0, since + 1000 * sampleSeconds - performance.now()))
    day.seconds += (performance.now() - since) / 1000
    since = performance.now()
    const line = JSON.stringify(await sample(writers))
    appendFileSync(samplesFile, `${line}\n`)
    console.log(line)
    if (day.seconds >= ((day.backups.length + 1) * seconds) / 10) {
      await compareNodes()
      const node = names[day.backups.length % names.length]!
      day.backups.push(await atLast(() => takeCopy(site, books, 'backup', site.node(node), startOf(node).checkout)))
    }
    if (day.backups.length > 0) await upgrade(writers)
    save()
  }
  await Promise.all(writers.map((writer) => writer.goOn(1).then(() => writer.stop())))
  for (const { name, heard } of writers) for (const [words, count] of heard) console.log(`${name}, ${count} × ${words}`)
}

function judge(): string[] {
  const lines = readFileSync(samplesFile, 'utf8').split('\n').slice(0, -1)
  const all = lines.map((line) => JSON.parse(line) as Sample)
  const stretches = [...new Set(all.map(({ pids }) => pids))].map((same) => all.filter(({ pids }) => pids === same))
  const longest = stretches.sort((a, b) => b.length - a.length)[0]!
  return Object.keys(all[0]!.figures).flatMap((name) => {
    const kind = name.split(' ')[0] as keyof typeof SLACK
    const samples = kind === 'memoryMb' || kind === 'descriptors' ? longest : all
    if (samples.length < 4) return []
    const { peakBefore, usualAtLast, grows } = trendOf(
      samples.map(({ figures }) => figures[name]!),
      SLACK[kind],
    )
    const isJudged = samples.at(-1)!.seconds - samples[0]!.seconds >= JUDGED_SECONDS_MIN
    const verdict = `${name} ${grows ? 'grows' : 'is level'}: up to ${peakBefore} in the second quarter, about ${usualAtLast} in the last`
    console.log(isJudged ? verdict : `${verdict} (too short to count)`)
    return grows && isJudged ? [verdict] : []
  })
}

try {
  await site.startAll(topology, startOf)
  if (isNew) {
    await askAt(site.node('a'), TABLES)
    if (topology === 'distributed') await askAt(site.node('a'), `select alopex_split('accounts', ${ACCOUNTS / 2})`)
    save()
  } else await compareNodes()
  await live()
  await compareNodes()
  await site.stop()
} catch (error) {
  console.error(site.describe())
  throw error
}
for (const backup of day.backups) findings.of(`backup ${backup.name}`, await compareCopy(site, books, backup))
save()
const faults = [...findings.all, ...judge()]
console.log(`${JSON.stringify(books.counts())}; ${day.backups.length} backups restored; ${faults.length} faults`)
for (const fault of faults) console.log(fault)
process.exit(faults.length === 0 ? 0 : 1)
