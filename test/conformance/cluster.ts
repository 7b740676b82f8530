/**
 * The same SQL, the same answers: scripts run by psql on one node, and through the third of a distributed cluster that cuts its tables
 * as they are written. Ends with 1 where an answer differs that one node gives twice alike.
 *
 *     npx tsx test/conformance/cluster.ts golden [PART/PARTS]      the project's scripts, each in a database of its own
 *     npx tsx test/conformance/cluster.ts regress [PART/PARTS]     PostgreSQL's, in one database and the order of their schedule
 */
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { lineDiff } from '../support/line-diff.ts'
import { psql } from '../support/psql.ts'
import { startAlopex, startCluster, type TestServer } from '../support/server.ts'
import { cut, grade, marked, printedBlocks, type ScriptBlock } from './blocks.ts'
import { inCorpus } from './corpus.ts'
import { regressEnv, regressNames } from './schedule.ts'

interface Script {
  readonly name: string
  readonly blocks: readonly ScriptBlock[]
}
interface Suite {
  /** The scripts of each database. */
  readonly runs: readonly (readonly Script[])[]
  readonly env: Readonly<Record<string, string>>
  /** A cut is made at every so many keys that are written. */
  readonly rows: number
  /** Its answers are the same each time. Otherwise a second node on its own shows which are not. */
  readonly isSteady: boolean
}
type Part = <T>(all: readonly T[]) => readonly T[]

const SCRIPT_MS_MAX = 120_000
/** They print ports, process ids and who is connected. */
const OF_THE_NODE = ['scripts/session/functions.txt', 'scripts/session/notify.txt']
const TESTS = new URL('..', import.meta.url).pathname

function golden(part: Part): Suite {
  // Not those of EXPLAIN: a cluster's plans have pieces for its other nodes.
  const scripts = ['ddl/cases', 'routines/cases', 'scripts/session'].flatMap((folder) =>
    readdirSync(join(TESTS, folder))
      .filter((file) => /\.(sql|txt)$/.test(file) && !OF_THE_NODE.includes(`${folder}/${file}`))
      .map((file) => {
        const text = readFileSync(join(TESTS, folder, file), 'utf8')
        // Of several sessions' statements, those of the first.
        const statements = (): string[] =>
          Array.from(text.matchAll(/^(?:c1:)?> (?!copy .*stdin)(.*)$/gim), ([, line]) => `${line};\n`)
        return { name: `${folder}/${file}`, blocks: cut(file.endsWith('.sql') ? text : statements().join('')) }
      }),
  )
  return { runs: part(scripts).map((script) => [script]), env: {}, rows: 20, isSteady: true }
}

function regress(part: Part): Suite {
  const corpus = inCorpus('postgres-regress')
  if (corpus === undefined) throw new Error('the regression scripts are not there: see test/README.md')
  const read = (name: string): Script => ({
    name,
    blocks: cut(readFileSync(join(corpus, 'sql', `${name}.sql`), 'utf8')),
  })
  const names = new Set(['test_setup', ...part(regressNames(corpus))])
  return { runs: [[...names].map(read)], env: regressEnv(corpus), rows: 300, isSteady: false }
}

async function answers(
  server: TestServer,
  scripts: readonly Script[],
  database: string,
  env: Suite['env'],
): Promise<readonly Map<number, string>[]> {
  const made = await psql(server, ['-c', `create database ${database} template template0`], { database: 'postgres' })
  if (made.code !== 0) throw new Error(made.err)
  const printed: Map<number, string>[] = []
  for (const { name, blocks } of scripts) {
    const options = { database, env, mergeErrors: true, timeoutMs: SCRIPT_MS_MAX, input: marked(blocks) }
    printed.push(printedBlocks((await psql(server, ['-v', 'VERBOSITY=verbose'], options)).out))
    if (!server.running) throw new Error(`the server has ended during ${name}`)
  }
  return printed
}

const [name = '', portion = '1/1'] = process.argv.slice(2)
const [number, parts] = portion.split('/').map(Number) as [number, number]
const SUITES: Readonly<Record<string, (part: Part) => Suite>> = { golden, regress }
const suite = SUITES[name]?.((all) => all.slice(((number - 1) * all.length) / parts, (number * all.length) / parts))
if (suite === undefined || !(number >= 1 && number <= parts)) {
  console.log('usage: npx tsx test/conformance/cluster.ts golden|regress [PART/PARTS]')
  process.exit(2)
}

const alone = await Promise.all(Array.from({ length: suite.isSteady ? 1 : 2 }, () => startAlopex()))
const nodes = await startCluster(3, { env: { ALOPEX_TEST_RANGE_ROWS: `${suite.rows}` } })
const counts = { same: 0, unsteady: 0, different: 0 }
try {
  for (const [place, scripts] of suite.runs.entries()) {
    const database = name === 'regress' ? 'regression' : `run${place}`
    const [got, expected, again = expected] = await Promise.all(
      [nodes[2]!, ...alone].map((server) => answers(server, scripts, database, suite.env)),
    )
    for (const [at, { name: script, blocks }] of scripts.entries())
      for (const [block, wanted] of expected![at]!) {
        if (blocks[block]!.isEmpty) continue
        const own = got![at]!.get(block)
        if (grade(wanted, own) === 'exact') counts.same++
        else if (grade(wanted, again![at]!.get(block)) !== 'exact') counts.unsteady++
        else {
          counts.different++
          console.log(
            `--- ${script} ${block}\n${blocks[block]!.text.trim()}\n${lineDiff(wanted, own ?? '(not reached)')}`,
          )
        }
      }
  }
  const last = await psql(nodes[2]!, ['-Atc', 'select max(range) from alopex_ranges()'], { database: 'postgres' })
  console.log(`${name} ${portion}: ${JSON.stringify(counts)}; the last range has the number ${last.out.trim()}`)
} finally {
  for (const server of [...alone, ...nodes]) await server.dispose()
}
process.exit(counts.different > 0 ? 1 : 0)
