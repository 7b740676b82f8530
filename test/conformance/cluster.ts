/**
 * The same SQL, the same answers: scripts run by psql on one node, and through the third of a distributed cluster that cuts its tables
 * as they are written. Ends with 1 where an answer differs that one node gives twice alike, and no reason is known (rightly-different.ts).
 *
 *     node test/conformance/cluster.ts golden [LOT …]      the project's scripts, each in a database of its own
 *     node test/conformance/cluster.ts regress [LOT …]     PostgreSQL's, in the order of their schedule, a lot in one database
 *
 *     --layout NAME      one of LAYOUTS for all lots; otherwise they take turns
 *     --keep FOLDER      answers are kept there, and a lot that has them is not run again: remove those of the cluster after a change
 *     --only A,B         these scripts as the one lot
 *
 * Each lot has new servers, so that its answers do not depend on which lots ran before.
 */
import { existsSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { lineDiff } from '../support/line-diff.ts'
import { psql } from '../support/psql.ts'
import { forcedThreads, startAlopex, type TestServer } from '../support/server.ts'
import { startTinyCluster } from '../support/tiny-cluster.ts'
import { cut, grade, marked, printedBlocks, type ScriptBlock } from './blocks.ts'
import { inCorpus } from './corpus.ts'
import { whyDifferent } from './rightly-different.ts'
import { regressEnv, regressNames } from './schedule.ts'

interface Script {
  readonly name: string
  readonly blocks: readonly ScriptBlock[]
}
interface Suite {
  readonly scripts: readonly Script[]
  /** It begins each lot, whose scripts then share its database. */
  readonly setUp?: Script
  readonly env: Readonly<Record<string, string>>
  /** A cut is made at every so many keys that are written. */
  readonly rows: number
}
interface Answer {
  readonly printed: Readonly<Record<number, string>>
  /** Of the servers' processor time. */
  readonly ms: number
  /** Behind the script: ranges, those that the coordinator lacks, and the highest number. */
  readonly ranges: string
}
/** By the script's name. */
type Answers = Readonly<Record<string, Answer>>

const ONE_THREAD = ['--threads', '1']
const LAYOUTS: Readonly<Record<string, { readonly holders: number; readonly args: readonly string[] }>> = {
  one: { holders: 1, args: ONE_THREAD },
  three: { holders: 3, args: ONE_THREAD },
  two: { holders: 2, args: ONE_THREAD },
  threads: { holders: 2, args: forcedThreads(3) },
}
const LOTS = 8
/** Only ends what hangs. */
const SCRIPT_MS_MAX = 600_000
const TESTS = new URL('..', import.meta.url).pathname
const RANGES = `select format('%s ranges, %s elsewhere, the last is %s', count(*), count(*) filter (where name <> all (members)), max(range))
  from alopex_ranges(), alopex_nodes where role = 'primary'`

function golden(): Suite {
  // Not those of EXPLAIN: a cluster's plans have pieces for its other nodes.
  const scripts = ['ddl/cases', 'routines/cases', 'scripts/session'].flatMap((folder) =>
    readdirSync(join(TESTS, folder))
      .filter((file) => /\.(sql|txt)$/.test(file))
      .map((file) => {
        const text = readFileSync(join(TESTS, folder, file), 'utf8')
        // Of several sessions' statements, those of the first.
        const statements = (): string[] =>
          Array.from(text.matchAll(/^(?:c1:)?> (?!copy .*stdin)(.*)$/gim), ([, line]) => `${line};\n`)
        return { name: `${folder}/${file}`, blocks: cut(file.endsWith('.sql') ? text : statements().join('')) }
      }),
  )
  return { scripts: scripts.filter(({ blocks }) => blocks.length > 0), env: {}, rows: 20 }
}

function regress(): Suite {
  const corpus = inCorpus('postgres-regress')
  if (corpus === undefined) throw new Error('the regression scripts are not there: see test/README.md')
  const read = (name: string): Script => ({
    name,
    blocks: cut(readFileSync(join(corpus, 'sql', `${name}.sql`), 'utf8')),
  })
  const names = regressNames(corpus).filter((name) => name !== 'test_setup')
  return { scripts: names.map(read), setUp: read('test_setup'), env: regressEnv(corpus), rows: 300 }
}

/** The last server is asked. All are gone afterwards. */
async function ask(servers: readonly TestServer[], { setUp, env }: Suite, lot: readonly Script[]): Promise<Answers> {
  const server = servers.at(-1)!
  const outside = async (text: string): Promise<string> => {
    const { code, out, err } = await psql(server, ['-Atc', text], { database: 'postgres' })
    if (code !== 0) throw new Error(err)
    return out.trim()
  }
  const answers: Record<string, Answer> = {}
  try {
    for (const [place, { name, blocks }] of lot.entries()) {
      const database = setUp === undefined ? name.replaceAll(/\W/g, '_') : 'regression'
      if (setUp === undefined || place === 0) await outside(`create database ${database} template template0`)
      const before = processorMs(servers)
      const options = { database, env, mergeErrors: true, timeoutMs: SCRIPT_MS_MAX, input: marked(blocks) }
      const printed = Object.fromEntries(printedBlocks((await psql(server, ['-v', 'VERBOSITY=verbose'], options)).out))
      const ended = servers.find(({ running }) => !running)
      if (ended !== undefined) throw new Error(`a server has ended during ${name}: ${ended.said}`)
      const ms = processorMs(servers) - before
      answers[name] = { printed, ms, ranges: servers.length > 1 ? await outside(RANGES) : 'one node' }
      console.error(`${name}: ${ms} ms, ${answers[name].ranges}`)
    }
    return answers
  } finally {
    await Promise.all(servers.map((each) => each.dispose()))
  }
}

/** As Linux tells it, in hundredths of a second; elsewhere 0. */
function processorMs(servers: readonly TestServer[]): number {
  const files = servers.map(({ pid }) => `/proc/${pid}/stat`).filter((file) => existsSync(file))
  const times = files.flatMap((file) => readFileSync(file, 'utf8').split(') ')[1]!.split(' ').slice(11, 13))
  return times.reduce((sum, hundredths) => sum + 10 * Number(hundredths), 0)
}

async function kept(name: string, make: () => Promise<Answers>): Promise<Answers> {
  if (options.keep === undefined) return await make()
  const file = join(options.keep, `${name}.json`)
  if (existsSync(file)) return JSON.parse(readFileSync(file, 'utf8')) as Answers
  const answers = await make()
  mkdirSync(options.keep, { recursive: true })
  writeFileSync(file, JSON.stringify(answers))
  return answers
}

/** Prints what differs, and gives how many blocks do. */
async function compare(name: string, suite: Suite, scripts: readonly Script[], layout: string): Promise<number> {
  const { holders, args } = LAYOUTS[layout]!
  const withSetUp = (some: readonly Script[]) => (suite.setUp === undefined ? some : [suite.setUp, ...some])
  const alone = async (some: readonly Script[]) => await ask([await startAlopex({ args })], suite, withSetUp(some))
  const threads = `threads-${args[1]}`
  const expected = await kept(`${name}.alone.${threads}`, () => alone(scripts))
  const got = await kept(`${name}.cluster.${layout}`, async () =>
    ask(await startTinyCluster({ rows: suite.rows, holders, args }), suite, withSetUp(scripts)),
  )
  const counts: Record<string, number> = { alike: 0, unsteady: 0, different: 0 }
  const doubts = withSetUp(scripts).flatMap((script) =>
    Object.entries(expected[script.name]!.printed).flatMap(([number, wanted]) => {
      const block = Number(number)
      const { text, isEmpty } = script.blocks[block]!
      if (isEmpty) return []
      const own = got[script.name]!.printed[block]
      const verdict = grade(wanted, own) === 'exact' ? 'alike' : own && whyDifferent({ text, wanted, got: own })
      if (!verdict) return [{ script, block, text, wanted, own }]
      counts[verdict] = (counts[verdict] ?? 0) + 1
      return []
    }),
  )
  const doubted = scripts.filter((script) => doubts.some((doubt) => doubt.script === script))
  const again = doubts.length === 0 ? {} : await kept(`${name}.again.${layout}`, () => alone(doubted))
  for (const { script, block, text, wanted, own } of doubts) {
    const second = again[script.name]?.printed[block] ?? wanted
    // An error of the second run alone comes of the scripts that it has left out.
    const isUnsteady = grade(wanted, second) !== 'exact' && isError(wanted) === isError(second)
    const verdict = isUnsteady && own !== undefined && isError(own) === isError(wanted) ? 'unsteady' : 'different'
    counts[verdict]!++
    console.log(`--- ${verdict}: ${script.name} ${block}\n${text.trim()}\n${lineDiff(wanted, own ?? '(not reached)')}`)
  }
  const seconds = (answers: Answers) => Math.round(Object.values(answers).reduce((sum, { ms }) => sum + ms, 0) / 1000)
  const { ranges } = Object.values(got).at(-1)!
  console.log(
    `${name}, ${layout}: ${JSON.stringify(counts)}; ${seconds(got)} s, alone ${seconds(expected)} s; ${ranges}`,
  )
  return counts.different!
}

const isError = (printed: string): boolean => /\b(ERROR|FATAL): {2}/.test(printed)

const text = { type: 'string' } as const
const { values: options, positionals } = parseArgs({
  options: { layout: text, keep: text, only: text },
  allowPositionals: true,
})
const [name = '', ...chosen] = positionals
const lots = chosen.length > 0 ? chosen.map(Number) : Array.from({ length: LOTS }, (_, place) => place + 1)
const suite = new Map([golden, regress].map((make) => [make.name, make])).get(name)?.()
const layouts = Object.keys(LAYOUTS)
if (suite === undefined || lots.some((lot) => !(lot >= 1 && lot <= LOTS)) || !((options.layout ?? 'one') in LAYOUTS)) {
  console.log(`usage: node test/conformance/cluster.ts golden|regress [1…${LOTS} …] [--layout ${layouts.join('|')}]`)
  process.exit(2)
}

const { scripts } = suite
let different = 0
if (options.only === undefined)
  for (const lot of lots) {
    const some = scripts.slice(((lot - 1) * scripts.length) / LOTS, (lot * scripts.length) / LOTS)
    different += await compare(`${name}-${lot}`, suite, some, options.layout ?? layouts[(lot - 1) % layouts.length]!)
  }
else {
  const some = options.only.split(',').map((wanted) => {
    const script = scripts.find((each) => each.name === wanted)
    if (script === undefined) throw new Error(`there is no script ${wanted}`)
    return script
  })
  different = await compare(`${name}-${options.only.replaceAll(/\W/g, '_')}`, suite, some, options.layout ?? 'one')
}
process.exit(different > 0 ? 1 : 0)
