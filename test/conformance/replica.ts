/**
 * PostgreSQL's regression scripts on a primary while a replica follows: `node test/conformance/replica.ts`. They run in one
 * database, in the order of their schedule; at the end both nodes must dump the same.
 */
import { execFileSync } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { psql } from '../support/psql.ts'
import { clientProgram, startAlopex, type TestServer } from '../support/server.ts'
import { inCorpus } from './corpus.ts'
import { regressEnv, regressNames } from './schedule.ts'

const corpus = inCorpus('postgres-regress')
if (corpus === undefined) throw new Error('the regression scripts are not there: see test/README.md')

/** Without pg_dump's random key, and without sequences' positions: a replica's are ahead, as a standby's are. */
function dump({ host, port }: TestServer): readonly string[] {
  // pg_dump leaves those out on any standby.
  const args = ['--no-unlogged-table-data', '-h', host, '-p', String(port), '-U', 'postgres', 'regression']
  const env = { PGOPTIONS: '-c alopex.max_staleness=0 -c alopex.pass_writes=off' }
  const text = execFileSync(clientProgram('pg_dump')!, args, { env, encoding: 'utf8', maxBuffer: 1 << 29 })
  return text.split('\n').filter((line) => !/^(\\(un)?restrict |SELECT pg_catalog.setval\()/.test(line))
}

const primary = await startAlopex({ args: ['--mode', 'primary'] })
const replica = await startAlopex({ args: ['--mode', 'replica', '--primary', `127.0.0.1:${primary.port}`] })
await psql(primary, [
  '-c',
  'create database regression',
  '-c',
  "alter database regression set statement_timeout = '20s'",
])
for (const name of regressNames(corpus)) {
  const input = readFileSync(join(corpus, 'sql', `${name}.sql`), 'utf8')
  await psql(primary, ['-q'], { database: 'regression', env: regressEnv(corpus), input, timeoutMs: 120_000 })
  if (!primary.running || !replica.running) throw new Error(`a node has ended during ${name}`)
  console.log(name)
}
// The folders stay for a look unless all is well.
console.log(`dumping ${primary.folder} and ${replica.folder}`)
const [first, second] = [dump(primary), dump(replica)]
const at = first.findIndex((line, number) => line !== second[number])
if (at >= 0 || first.length !== second.length) throw new Error(`line ${at + 1} differs:\n${first[at]}\n${second[at]}`)
console.log(`both dump the same ${first.length} lines`)
await replica.dispose()
await primary.dispose()
