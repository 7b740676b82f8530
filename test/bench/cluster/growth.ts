/**
 * `npm run bench -- growth [MEGABYTES]`: a fourth node joins three that hold so much (3,000), while clients read and write. Timed from
 * its start until the cluster is at rest with it. The rows do not compress, and a smaller cluster has smaller ranges.
 */
import { mkdtempSync, readdirSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { startAlopex, startCluster, type TestServer } from '../../support/server.ts'
import { writeResults } from '../results.ts'
import { sql, tps } from '../steps.ts'

const FULL_MEGABYTES = 3000
const ARGS = ['--threads', '1', '--log-level', 'error']
const ROWS_A_MEGABYTE = 1000
const ROWS_A_LOAD = 20_000
/** Rows repeat after so many: too far apart for compression to notice. */
const VALUES = 1000

export async function benchGrowth(words: readonly string[]): Promise<void> {
  const megabytes = Number(words.find((word) => /^[1-9]\d*$/.test(word)) ?? FULL_MEGABYTES)
  const rows = megabytes * ROWS_A_MEGABYTE
  const folder = mkdtempSync(join(tmpdir(), 'alopex-growth-'))
  const servers = await startCluster(3, { args: ARGS })
  const [first] = servers as [TestServer]
  const untilBalanced = async (nodes: number): Promise<void> => {
    const all = `(select count(*) = ${nodes} and min(leads) > 0 from alopex_nodes)`
    const isSo = `select balanced and under_replicated = 0 and ${all} from alopex_sharding`
    while ((await sql(first, isSo)).trim() !== 't') await sleep(200)
  }
  try {
    await sql(
      first,
      `alter system set alopex.range_size = ${Math.ceil(65_536 * Math.min(1, megabytes / FULL_MEGABYTES))}`,
    )
    await fill(first, rows)
    await untilBalanced(3)
    console.log('three nodes are loaded, and at rest')
    const script = join(folder, 'script')
    writeFileSync(script, `\\set id random(1, ${rows})\nupdate blobs set uses = uses + 1 where id = :id;\n`)
    const load = (): Promise<number> => tps({ seconds: 2 }, first, ['-M', 'prepared', '-c', '2', '-f', script])
    const before = await load()

    const began = performance.now()
    let seconds: number | undefined
    const rates: number[] = []
    const grow = async (): Promise<void> => {
      servers.push(await startAlopex({ args: [...ARGS, '--mode', 'replica', '--primary', `127.0.0.1:${first.port}`] }))
      await untilBalanced(4)
    }
    const work = async (): Promise<void> => {
      while (seconds === undefined) rates.push(await load())
    }
    await Promise.all([grow().finally(() => (seconds = (performance.now() - began) / 1000)), work()])

    if (Number(await sql(first, 'select count(*) from blobs')) !== rows) throw new Error('rows are missing')
    const shares = (await sql(first, 'select ranges from alopex_nodes order by first_pid')).trim().split('\n')
    const during = rates.reduce((sum, rate) => sum + rate, 0) / rates.length
    const figures = [
      `${megabytes.toLocaleString('en-US')} MB`,
      `${seconds!.toFixed(1)} s`,
      shares.join(', '),
      servers.map((server) => Math.round(bytesIn(server.folder) / 1e6)).join(', '),
      `${Math.round(before)}, ${Math.round(during)}`,
    ]
    const text = [
      '| a fourth node joins | balanced within (floor 300 s, aim 60 s) | ranges of each node | their folders, MB | updates a second: before, meanwhile |',
      '| --- | ---: | ---: | ---: | ---: |',
      `| ${figures.join(' | ')} |`,
    ].join('\n')
    console.log(text)
    if (megabytes === FULL_MEGABYTES) writeResults('performance', 'growth', text)
  } finally {
    for (const server of servers.reverse()) await server.dispose()
    rmSync(folder, { recursive: true })
  }
}

async function fill(server: TestServer, rows: number): Promise<void> {
  await sql(server, 'create table blobs (id int primary key, uses int not null, data bytea not null)')
  const values = `select n, string_agg(sha256((n || ' ' || i)::bytea), '') as data
    from generate_series(0, ${VALUES - 1}) n, generate_series(1, 31) i group by n`
  await sql(server, `create table kilobytes as ${values}`, 'analyze kilobytes')
  for (let from = 1; from <= rows; from += ROWS_A_LOAD)
    await sql(
      server,
      `insert into blobs select id, 0, data
         from generate_series(${from}, ${Math.min(rows, from + ROWS_A_LOAD - 1)}) id join kilobytes on n = id % ${VALUES}`,
    )
}

const bytesIn = (folder: string): number =>
  readdirSync(folder).reduce(
    (sum, name) => sum + (statSync(join(folder, name), { throwIfNoEntry: false })?.size ?? 0),
    0,
  )
