/** The tables of extensions arrive with their rows, whether a script made them or they were added later. */
import { execFile } from 'node:child_process'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { afterAll, beforeAll, expect, onTestFinished, test, vi } from 'vitest'
import { until } from '../support/cluster.ts'
import { psql } from '../support/psql.ts'
import { postgresBin, startAlopex, startPostgres, type TestServer } from '../support/server.ts'

vi.setConfig({ testTimeout: 300_000, hookTimeout: 300_000 })

const [SCRIPT, WORK, SEEN] = readFileSync(new URL('extensions.sql', import.meta.url), 'utf8').split(/^-- .*/m)
const folder = mkdtempSync(join(tmpdir(), 'alopex-extensions-'))
const exported = join(folder, 'all.parquet')
let source: TestServer
let target: TestServer

const at = ({ host, port }: TestServer, database: string): string[] =>
  `-h ${host} -p ${port} -U postgres -d ${database}`.split(' ')
const command = (name: string, ...args: string[]) =>
  promisify(execFile)(process.execPath, [join(import.meta.dirname, `../../cluster-cli/bin/${name}.js`), ...args])
const migrate = (from: TestServer, database: string, ...args: string[]) =>
  command('alopex-cluster', 'migrate', '--from', `${from.host}:${from.port}/alopex`, ...at(target, database), ...args)
async function run(server: TestServer, database: string, input: string): Promise<string> {
  const { code, out, err } = await psql(server, ['-qAt', '-v', 'ON_ERROR_STOP=1'], { database, input })
  if (code !== 0) throw new Error(err)
  return out
}
async function importInto(database: string, preparation = ''): Promise<void> {
  await run(target, 'postgres', `create database ${database}`)
  await run(target, database, preparation)
  await command('alopex-cli', 'import', exported, ...at(target, database))
}

beforeAll(async () => {
  writeFileSync(join(folder, 'post.control'), "default_version = '2'")
  writeFileSync(join(folder, 'post--1.sql'), SCRIPT!)
  writeFileSync(join(folder, 'post--1--2.sql'), '')
  const args = ['-c', `alopex.extension_path=${folder}`]
  source = await startAlopex({ args })
  target = await startAlopex({ args })
  await run(source, 'alopex', WORK!)
  await command('alopex-cli', 'export', ...at(source, 'alopex'), '--to', exported)
})
afterAll(async () => {
  await Promise.all([source.dispose(), target.dispose()])
  rmSync(folder, { recursive: true })
})

test('an import and a migration bring every row once, in the installed version', async () => {
  await importInto('imported')
  await migrate(source, 'migrated')
  for (const copy of ['imported', 'migrated'])
    expect(await run(target, copy, SEEN!)).toBe(await run(source, 'alopex', SEEN!))
})

test("the target's own rows are not replaced, and another version's tables not filled", { tags: 'slow' }, async () => {
  await expect(importInto('used', "create extension post version '1'")).rejects.toThrow('depot.rule already has rows')
  await expect(migrate(source, 'used')).rejects.toThrow('depot.rule already has rows')
  await expect(importInto('newer', 'create extension post')).rejects.toThrow(
    'version 1 at the source and 2 at the target',
  )
})

test('a snapshot can be made where an extension of the maintenance database owns a schema', async () => {
  await run(source, 'postgres', 'create extension post')
  await command('alopex-cli', 'snapshot', 'create', ...at(source, 'alopex'), '--out', join(folder, 'all.alopex'))
})

test('a live migration follows them, and an update of the extension stops it', { tags: 'slow' }, async () => {
  const live = migrate(source, 'live', '--live')
  onTestFinished(() => void live.child.kill('SIGKILL'))
  const ended = live.catch((error: Error) => error.message)
  const untilQueued = (count: number) =>
    until(async () => (await run(target, 'live', 'select count(*) from "a Queue"').catch(() => '')) === `${count}\n`)
  await untilQueued(1)
  await run(source, 'alopex', 'insert into "a Queue" (rule) values (1)')
  await untilQueued(2)
  await run(source, 'alopex', 'alter extension post update')
  expect(await ended).toContain('the extension post has another version')
  const expected = await run(source, 'alopex', SEEN!)
  await migrate(source, 'live', '--switch', '--anew')
  expect(await run(target, 'live', SEEN!)).toBe(expected)
})

test.runIf(postgresBin())("PostgreSQL's added tables arrive, also by a subscription", { tags: 'slow' }, async () => {
  const postgres = await startPostgres({ args: ['-c', 'wal_level=logical'] })
  onTestFinished(() => postgres.dispose())
  const table = 'create table q (a int primary key); alter extension citext add table q'
  await run(
    postgres,
    'alopex',
    `create extension citext version '1.4'; ${table}; insert into q values (7); create publication p for table q`,
  )
  const { stdout, stderr } = await migrate(postgres, 'older')
  expect(stdout + stderr).toContain('citext has version 1.4 at the source')
  expect(await run(target, 'older', 'delete from q returning a')).toBe('7\n')
  const connection = `host=${postgres.host} port=${postgres.port} user=postgres dbname=alopex`
  await run(target, 'older', `create subscription s connection '${connection}' publication p`)
  await until(async () => (await run(target, 'older', 'table q')) === '7\n')
})
