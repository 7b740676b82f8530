/** What the server's log says of statements: PostgreSQL's words under the same settings. */
import { afterAll, beforeAll, beforeEach, expect, test } from 'vitest'
import type { Sink } from '../../sql/session/session.ts'
import { type Embedded, openEmbedded } from './embedded.ts'

const said: string[] = []
const write = (level: string) => (fields: object, message: string) => {
  const { severity = level, detail, hint, context, statement } = fields as Record<string, string | undefined>
  const more = Object.entries({ detail, hint, context, statement }).flatMap(([name, text]) =>
    text === undefined ? [] : [`${name}: ${text}`],
  )
  said.push([`${severity} ${message.replace(/[\d.]+ ms/, 'N ms')}`, ...more].join(' | '))
}

let embedded: Embedded
beforeAll(async () => {
  embedded = await openEmbedded(new Map(), { info: write('LOG'), warn: write('WARNING'), error: write('ERROR') })
  await embedded.ask('create table t (i int primary key); insert into t values (1)')
})
afterAll(() => embedded.close())
beforeEach(async () => {
  await embedded.ask('reset all')
  said.length = 0
})

async function logged(...statements: string[]): Promise<string[]> {
  for (const sql of statements) await embedded.ask(sql)
  return said.splice(0)
}

test('errors with their statement, from the level on that is asked for', async () => {
  expect(await logged('select * from nowhere')).toEqual([
    'ERROR relation "nowhere" does not exist at character 15 | statement: select * from nowhere',
  ])
  expect(await logged('set log_min_error_statement = panic', 'select 1/0')).toEqual(['ERROR division by zero'])
  expect(await logged('set log_min_messages = fatal', 'select 1/0')).toEqual([])
})

test('what statements tell, by level: with its context, and the statement where log_min_error_statement wants it', async () => {
  const raise = `do $$ begin raise debug 'd'; raise notice 'n'; raise warning 'w' using hint = 'h'; raise log 'l'; end $$`
  const context = 'context: PL/pgSQL function inline_code_block line 1 at RAISE'
  const warning = `WARNING w | hint: h | ${context}`
  const log = `LOG l | ${context} | statement: ${raise}`
  expect(await logged(raise)).toEqual([warning, log])
  expect(await logged('begin; begin; rollback')).toEqual(['WARNING there is already a transaction in progress'])
  expect(await logged('set log_min_messages = notice', raise)).toEqual([`NOTICE n | ${context}`, warning, log])
  expect(await logged('set log_min_messages = debug1', raise)).toEqual([
    `DEBUG d | ${context}`,
    `NOTICE n | ${context}`,
    warning,
    log,
  ])
  expect(await logged('set log_min_messages = error', raise)).toEqual([log])
  expect(await logged('set log_min_messages = fatal', raise)).toEqual([])
  expect(await logged("set log_min_messages = warning; set log_error_verbosity = 'terse'", raise)).toEqual([
    'WARNING w',
    `LOG l | statement: ${raise}`,
  ])
})

test.each([
  ['none', []],
  ['ddl', ['create table d (i int)', 'drop table d']],
  ['mod', ['create table d (i int)', 'insert into d values (1)', 'drop table d']],
  ['all', ['create table d (i int)', 'insert into d values (1)', 'select 1; select 2', 'drop table d']],
])('log_statement = %s', async (value, expected) => {
  await embedded.ask(`set log_statement = '${value}'`)
  const all = ['create table d (i int)', 'insert into d values (1)', 'select 1; select 2', 'drop table d']
  expect(await logged(...all)).toEqual(expected.map((sql) => `LOG statement: ${sql}`))
})

test('a change is logged however it is run', async () => {
  const changes = ['prepare p as update t set i = i', 'execute p', 'explain analyze execute p']
  expect(await logged('set log_statement = mod', ...changes, 'explain execute p')).toEqual(
    changes.map((sql) => `LOG statement: ${sql}`),
  )
})

test('durations, with the statement where that is not there yet', async () => {
  await embedded.ask('set log_min_duration_statement = 0')
  said.length = 0
  expect(await logged('select 1')).toEqual(['LOG duration: N ms  statement: select 1'])
  await embedded.ask("set log_statement = 'all'")
  said.length = 0
  expect(await logged('select 1')).toEqual(['LOG statement: select 1', 'LOG duration: N ms'])
})

test('the extended protocol: the name of what is executed, and its parameters', async () => {
  const session = await embedded.session()
  const sink = { fields() {}, row() {}, flow: () => undefined, commandComplete() {} } as unknown as Sink
  await embedded.ask("set log_statement = 'all'")
  said.length = 0
  await session.parse('two', 'select $1::text, $2::int', [])
  await session.bind('', 'two', [], [Buffer.from("it's"), null], [])
  await session.execute('', 0, sink)
  await session.sync(sink)
  expect(said).toEqual(["LOG execute two: select $1::text, $2::int | detail: parameters: $1 = 'it''s', $2 = NULL"])
  for (const [length, detail] of [[3, "parameters: $1 = 'it''...', $2 = NULL"], [0]]) {
    await logged(`set log_parameter_max_length = ${length}`)
    await session.bind('', 'two', [], [Buffer.from("it's"), null], [])
    await session.execute('', 0, sink)
    await session.sync(sink)
    expect(said[0]!.split(' | detail: ')[1]).toBe(detail)
  }
})

test('a lock that is waited for long, and its end', async () => {
  await embedded.ask('begin; update t set i = i', 'holder')
  await embedded.ask("set deadlock_timeout = '1ms'; set log_lock_waits = on")
  said.length = 0
  const waiting = embedded.ask('delete from t')
  while (said.length === 0) await new Promise((resolve) => setTimeout(resolve, 1))
  await embedded.ask('rollback', 'holder')
  await waiting
  expect(said.map((line) => line.replace(/\d+/g, 'N'))).toEqual([
    'LOG process N still waiting for ShareLock on transaction N after N ms | detail: Process holding the lock: N. | statement: delete from t',
    'LOG process N acquired ShareLock on transaction N after N ms | statement: delete from t',
  ])
})

test('a deadlock, with what both were at', async () => {
  await embedded.ask('create table u (i int); insert into u values (1); create table v as select * from u')
  for (const [name, table] of [
    ['one', 'v'],
    ['two', 'u'],
  ])
    await embedded.ask(`set deadlock_timeout = '10ms'; begin; update ${table} set i = i`, name)
  said.length = 0
  await Promise.all([embedded.ask('update u set i = 2', 'one'), embedded.ask('update v set i = 2', 'two')])
  for (const name of ['one', 'two']) await embedded.ask('rollback', name)
  const [line] = said
  expect(line).toContain('ERROR deadlock detected')
  expect(line).toMatch(/\nProcess \d+: update u set i = 2(\n| \|)/)
  expect(line).toMatch(/\nProcess \d+: update v set i = 2(\n| \|)/)
})

test('log_duration, log_error_verbosity and log_temp_files', async () => {
  await embedded.ask("set log_duration = on; set log_error_verbosity = 'verbose'")
  said.length = 0
  expect(await logged('select 1', 'select 1/0')).toEqual([
    'LOG duration: N ms',
    'ERROR division by zero | statement: select 1/0',
  ])
  await embedded.ask("set log_duration = off; set log_error_verbosity = 'terse'")
  expect(await logged("select '{'::json")).toEqual([
    "ERROR invalid input syntax for type json at character 8 | statement: select '{'::json",
  ])
  await embedded.ask("set log_temp_files = 0; set work_mem = '64kB'")
  const sorts = 'select max(b) from (select md5(i::text) b from generate_series(1, 20000) i order by b offset 0) s'
  const files = await logged(sorts)
  expect(files).toHaveLength(1)
  expect(files[0]).toMatch(/^LOG temporary file: path ".*", size \d+ \| statement: select max\(b\) from/)
})
