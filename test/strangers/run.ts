/**
 * Others' suites, each on a new server: first on PostgreSQL 15, then here. A score is the share of the cases that pass there which pass
 * here too. Results and output are kept in the cache (STRANGERS, or `strangers` among the temporary files), and what has a result is not
 * run again. Then the table in SCORES.md is brought up to date; its cells stay where the cache has no result.
 *
 *     node test/strangers/run.ts [SUITE …]
 *
 *     --on A,B       of TARGETS; without it, all
 *     --again        forgets the results of these suites on these targets
 *     --seconds N    ends a suite that takes longer; what it has not reached has failed
 *     --obtain       runs nothing: installs and fetches, and says where each suite's files are, to be read first
 *     --table        runs nothing, and only writes the table
 */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import {
  appendFileSync,
  closeSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  openSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { forcedThreads, postgresBin, startAlopex, startPostgres, type TestServer } from '../support/server.ts'
import { startTinyCluster } from '../support/tiny-cluster.ts'
import { obtain } from './obtain.ts'
import type { Passed } from './readers.ts'
import { withScores } from './scores.ts'
import { SUITES, type Suite } from './suites.ts'

interface Result {
  readonly passed: Passed
  readonly seconds: number
  readonly isCutShort: boolean
}

const HERE = import.meta.dirname
const CACHE = process.env.STRANGERS ?? join(tmpdir(), 'strangers')
const ONE_THREAD = ['--threads', '1']
const env = {
  ALOPEX_HTTP_PORT: 'off',
  ALOPEX_GRPC_PORT: 'off',
  ALOPEX_UNSAFE_NO_SYNC: '1',
  ALOPEX_CONFIG: join(HERE, '../support/patient.toml'),
}

/** The last server is the one that is asked. */
const TARGETS: Readonly<Record<string, () => Promise<TestServer[]>>> = {
  postgres: async () => [await startPostgres({ args: ['-c', 'fsync=off'] })],
  node: async () => [await startAlopex({ env, args: ONE_THREAD })],
  threads: async () => [await startAlopex({ env, args: forcedThreads(3) })],
  replica: async () => {
    const primary = await startAlopex({ env, args: ['--mode', 'primary', ...ONE_THREAD] })
    const args = ['--mode', 'replica', '--primary', `127.0.0.1:${primary.port}`, ...ONE_THREAD]
    return [primary, await startAlopex({ env, args })]
  },
  ranges: () => startTinyCluster({ rows: 500, holders: 2, args: ONE_THREAD }),
}

const { values: options, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    on: { type: 'string', default: Object.keys(TARGETS).join(',') },
    again: { type: 'boolean', default: false },
    seconds: { type: 'string', default: '900' },
    obtain: { type: 'boolean', default: false },
    table: { type: 'boolean', default: false },
  },
})

const fileOf = (suite: Suite, target: string, kind: 'json' | 'log' | 'failed'): string =>
  join(CACHE, 'results', `${suite.name}.${target}.${kind}`)

function resultOf(suite: Suite, target: string): Result | undefined {
  const file = fileOf(suite, target, 'json')
  return existsSync(file) ? JSON.parse(readFileSync(file, 'utf8')) : undefined
}

async function runSuite(suite: Suite, target: string): Promise<void> {
  const files = obtain(CACHE, suite)
  const log = fileOf(suite, target, 'log')
  const servers = await TARGETS[target]!()
  const began = performance.now()
  const isCutShort = await runRecipe(suite, files, servers.at(-1)!, log)
  const seconds = Math.round((performance.now() - began) / 1000)
  const result: Result = { passed: suite.read(readFileSync(log, 'utf8')), seconds, isCutShort }
  for (const server of servers) {
    if (!server.running) console.log(`${suite.name}: a server has ended; see ${log}`)
    appendFileSync(log, `\nThe last words of the server on port ${server.port}:\n${server.said}`)
  }
  await Promise.all(servers.map((server) => server.dispose()))
  writeFileSync(fileOf(suite, target, 'json'), JSON.stringify(result))
}

/** In an empty folder, with no address but the server's. Resolves with whether it was cut short. */
async function runRecipe(suite: Suite, files: string, server: TestServer, log: string): Promise<boolean> {
  const folder = mkdtempSync(join(tmpdir(), 'stranger-'))
  const output = openSync(log, 'w')
  const child = spawn('bash', ['-c', `. "$RECIPES/common.sh"; . "$RECIPES/${suite.name}.sh"`], {
    cwd: folder,
    detached: true,
    stdio: ['ignore', output, output],
    env: {
      PATH: `${postgresBin()}:/usr/bin:/bin`,
      HOME: folder,
      LANG: 'C.UTF-8',
      PGHOST: server.host,
      PGPORT: `${server.port}`,
      PGUSER: 'postgres',
      PGDATABASE: 'alopex',
      PGSSLMODE: 'disable',
      RECIPES: join(HERE, 'recipes'),
      FILES: files,
      BUILT: join(CACHE, 'built'),
    },
  })
  const end = (): void => void process.kill(-child.pid!, 'SIGKILL')
  const timer = setTimeout(end, Number(options.seconds) * 1000)
  process.once('exit', end)
  const [, signal] = await once(child, 'exit')
  process.off('exit', end)
  clearTimeout(timer)
  closeSync(output)
  rmSync(folder, { recursive: true, force: true })
  return signal !== null
}

const casesOf = (suite: Suite): [string, string][] => Object.entries(resultOf(suite, 'postgres')?.passed ?? {})

const failuresOf = (suite: Suite, { passed }: Result): string[] =>
  casesOf(suite).flatMap(([name, answer]) => (passed[name] === answer ? [] : [name]))

function scoreOf(suite: Suite, target: string): string | undefined {
  const result = resultOf(suite, target)
  if (result === undefined || resultOf(suite, 'postgres') === undefined) return undefined
  return `${casesOf(suite).length - failuresOf(suite, result).length}${result.isCutShort ? ', cut short' : ''}`
}

function writeTable(): void {
  const targets = Object.keys(TARGETS)
  const rows = SUITES.map((suite) => ({ ...suite, scores: targets.map((target) => scoreOf(suite, target)) }))
  const file = join(HERE, 'SCORES.md')
  writeFileSync(file, withScores(readFileSync(file, 'utf8'), targets, rows))
}

function chosenSuite(name: string): Suite {
  const suite = SUITES.find((each) => each.name === name)
  if (suite === undefined) throw new Error(`no suite ${name}; there are ${SUITES.map((each) => each.name).join(', ')}`)
  return suite
}

async function runAll(): Promise<void> {
  const targets = options.on.split(',')
  const unknown = targets.find((target) => !Object.hasOwn(TARGETS, target))
  if (unknown !== undefined) throw new Error(`no target ${unknown}; there are ${Object.keys(TARGETS).join(', ')}`)
  mkdirSync(join(CACHE, 'results'), { recursive: true })
  for (const suite of chosen) {
    if (options.again) for (const target of targets) rmSync(fileOf(suite, target, 'json'), { force: true })
    for (const target of new Set(['postgres', ...targets])) {
      if (resultOf(suite, target) === undefined) await runSuite(suite, target)
      const result = resultOf(suite, target)!
      const failures = failuresOf(suite, result)
      writeFileSync(fileOf(suite, target, 'failed'), failures.map((name) => `${name}\n`).join(''))
      console.log(
        `${suite.name} on ${target}: ${scoreOf(suite, target)} of ${casesOf(suite).length}, ${result.seconds} s`,
      )
      for (const name of failures.slice(0, 20)) console.log(`    ${name}`)
    }
  }
}

const chosen = positionals.length === 0 ? SUITES : positionals.map(chosenSuite)
if (options.obtain) for (const suite of chosen) console.log(`${suite.name}: ${obtain(CACHE, suite)}`)
else if (!options.table) await runAll()
writeTable()
