/**
 * `node test/conformance/dialects/run.ts FILE …`: other databases' tests (scripts.ts), each statement on PostgreSQL 15 and here. It prints
 * where the two part, and how often. Each file has a new database, and a role that owns it and may do nothing else: no file, program or
 * other server is within its reach. TEST_THREADS and TEST_NODES apply.
 *
 * A difference is not yet a fault: rows without ORDER BY may reach a LIMIT or an aggregate in any order.
 */
import { readFileSync } from 'node:fs'
import pg from 'pg'
import { startPostgres, type TestServer } from '../../support/server.ts'
import { startTarget } from '../../support/target.ts'
import { PRELUDE, statementsOf } from './scripts.ts'

const POSTGRES_MS = 1500
const ALOPEX_MS = 15_000
const SHOWN_ROWS = 4
/** They have no effect that counts, wait, or reach beyond the database. */
const LEFT_OUT =
  /^(?:--.*\s*)*(?:explain|show|copy|pragma|(?:create|alter|drop) (?:role|user|database|tablespace|system))\b|statement_timeout|pg_sleep|pg_(?:terminate|cancel)_backend/i
/** Their rows are each server's own. */
const UNSTEADY =
  /random|\bnow\b|current_(?:time|date)|localtime|_timestamp\(\)|tablesample|\b(?:ctid|xmin|xmax|oid|tableoid)\b|\bpg_(?!typeof|get_)|information_schema|version\(/i

type Answer =
  | { readonly error: string; readonly message: string }
  | { readonly error?: undefined; readonly tag: string; readonly columns: string; readonly rows: readonly string[] }

type Verdict = 'alike' | 'both refuse' | 'other code' | 'accepted' | 'refused' | 'tag' | 'columns' | 'rows' | 'order'

class Session {
  readonly client: pg.Client
  isInBlock = false

  constructor({ host, port }: TestServer, user: string, timeoutMs: number) {
    const options = `-c statement_timeout=${timeoutMs} -c timezone=UTC -c jit=off -c synchronous_commit=off`
    const types = { getTypeParser: () => (text: string) => text } as unknown as pg.CustomTypesConfig
    this.client = new pg.Client({
      host,
      port,
      user,
      database: user,
      options,
      types,
      query_timeout: timeoutMs + 2 * ALOPEX_MS,
    })
    this.client.on('error', ({ message }) => console.log(`## connection lost: ${message}`))
    this.client.connection.on('readyForQuery', ({ status }) => {
      this.isInBlock = status !== 'I'
    })
  }

  async ask(text: string): Promise<Answer> {
    try {
      const { command, rowCount, fields, rows } = [await this.client.query({ text, rowMode: 'array' })].flat().at(-1)!
      const columns = fields.map(({ name, dataTypeID }) => `${name}:${dataTypeID < 10_000 ? dataTypeID : 'own'}`)
      return { tag: `${command} ${rowCount}`, columns: columns.join(' '), rows: rows.map((row) => JSON.stringify(row)) }
    } catch (error) {
      if (!(error instanceof pg.DatabaseError)) throw new Error(`no answer to ${text.slice(0, 1000)}`, { cause: error })
      await this.client.query('') // An error is told before the transaction's state.
      return { error: error.code!, message: error.message }
    }
  }

  /** What PostgreSQL has refused must leave nothing behind here. */
  async rehearse(text: string): Promise<Answer> {
    await this.ask('begin')
    const answer = await this.ask(text)
    const checked = answer.error === undefined ? await this.ask('set constraints all immediate') : answer
    await this.ask('rollback')
    return checked.error === undefined ? answer : checked
  }
}

function verdictOf(sql: string, theirs: Answer, ours: Answer): Verdict {
  if (theirs.error !== undefined)
    return ours.error === undefined ? 'accepted' : ours.error === theirs.error ? 'both refuse' : 'other code'
  if (ours.error !== undefined) return 'refused'
  if (ours.columns !== theirs.columns) return 'columns'
  if (UNSTEADY.test(sql)) return 'alike'
  if (ours.rows.toSorted().join() !== theirs.rows.toSorted().join()) return 'rows'
  if (ours.tag !== theirs.tag) return 'tag'
  return /\border by [^)]*$/i.test(sql) && ours.rows.join() !== theirs.rows.join() ? 'order' : 'alike'
}

function shown(verdict: Verdict, answer: Answer, other: Answer): string {
  if (answer.error !== undefined) return `${answer.error} ${answer.message}`
  if (verdict === 'columns') return answer.columns
  const others = other.error === undefined ? other.rows : []
  const shared = new Set(others)
  const own = answer.rows.filter((row, i) => (verdict === 'order' ? row !== others[i] : !shared.has(row)))
  return `${answer.tag} ${own.slice(0, SHOWN_ROWS).join(' ')}`
}

const counts = new Map<string, number>()

async function compare(file: string, postgres: Session, alopex: Session): Promise<void> {
  for (const sql of [PRELUDE, ...statementsOf(file, readFileSync(file, 'utf8'))]) {
    if (LEFT_OUT.test(sql)) continue
    const wasInBlock = postgres.isInBlock
    const theirs = await postgres.ask(sql)
    if (theirs.error === '57014') return
    const isRehearsed =
      theirs.error !== undefined &&
      !wasInBlock &&
      /^(?:create|alter|drop|insert|update|delete)\b(?!.*concurrently)/i.test(sql)
    const ours = await (isRehearsed ? alopex.rehearse(sql) : alopex.ask(sql))
    const verdict = verdictOf(sql, theirs, ours)
    counts.set(verdict, (counts.get(verdict) ?? 0) + 1)
    if (verdict === 'alike' || verdict === 'both refuse') continue
    const lines = [sql, `PostgreSQL: ${shown(verdict, theirs, ours)}`, `Alopex: ${shown(verdict, ours, theirs)}`]
    console.log([`## ${verdict}: ${file}`, ...lines.map((line) => line.replace(/\s+/g, ' ').slice(0, 900))].join('\n'))
    // From here on their tables or transactions may differ.
    if (verdict === 'refused' ? wasInBlock || !/^(?:select|with)/i.test(sql) : verdict === 'accepted' && wasInBlock)
      return
  }
}

async function administer(server: TestServer, ...statements: string[]): Promise<void> {
  const { client } = new Session(server, 'postgres', 0)
  await client.connect()
  for (const sql of statements) await client.query(sql)
  await client.end()
}

const servers = [await startPostgres({ args: ['-c', 'fsync=off'] }), await startTarget()]
try {
  for (const server of servers) await administer(server, 'create role test login')
  for (const file of process.argv.slice(2)) {
    for (const server of servers)
      await administer(
        server,
        'drop database if exists test with (force)',
        "create database test owner test template template0 lc_ctype 'C.UTF-8'",
      )
    const sessions = [
      new Session(servers[0]!, 'test', POSTGRES_MS),
      new Session(servers[1]!, 'test', ALOPEX_MS),
    ] as const
    for (const { client } of sessions) await client.connect()
    await compare(file, ...sessions).catch(async (error) => {
      counts.set('broken', (counts.get('broken') ?? 0) + 1)
      console.log(`## broken: ${file}\n${error.message}\n${error.cause}\n${servers[1]!.said.slice(-500)}`)
      await servers[1]!.kill()
      await servers[1]!.start()
    })
    for (const { client } of sessions) await client.end()
  }
} finally {
  for (const server of servers) await server.dispose()
}
console.log([...counts].map(([verdict, count]) => `${verdict} ${count}`).join(', '))
