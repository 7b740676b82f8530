/** ALTER SYSTEM, pg_reload_conf and what pg_settings tells of them, on a server process. */
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import pg from 'pg'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { startAlopex, type TestServer } from '../support/server.ts'

const folder = mkdtempSync(join(tmpdir(), 'alopex-configuration-'))
const file = join(folder, 'alopex.toml')
let server: TestServer
const clients: pg.Client[] = []

async function connect(options = ''): Promise<(sql: string) => Promise<unknown[][]>> {
  const client = new pg.Client({
    host: '127.0.0.1',
    port: server.port,
    user: 'postgres',
    database: 'postgres',
    options,
  })
  client.on('error', () => {})
  await client.connect()
  clients.push(client)
  return async (text) => (await client.query({ text, rowMode: 'array' })).rows
}
const places = (names: string) =>
  `select name, setting, source, sourcefile, sourceline, pending_restart from pg_settings
   where name in (${names}) order by name`

beforeAll(async () => {
  writeFileSync(file, 'port = 1\n[settings]\nwork_mem = "1MB"\nlock_timeout = 5\n')
  server = await startAlopex({ args: ['--config', file, '-c', 'geqo=off'] })
})
afterAll(async () => {
  for (const client of clients) await client.end()
  await server.dispose()
  rmSync(folder, { recursive: true })
})

test('each value says where it comes from, and RESET goes back to it', async () => {
  const run = await connect('-c temp_buffers=100')
  await run('set deadlock_timeout = 7')
  expect(
    await run(places("'work_mem', 'geqo', 'temp_buffers', 'deadlock_timeout', 'port', 'random_page_cost'")),
  ).toEqual([
    ['deadlock_timeout', '7', 'session', null, null, false],
    ['geqo', 'off', 'command line', null, null, false],
    ['port', String(server.port), 'command line', null, null, false],
    ['random_page_cost', '4', 'default', null, null, false],
    ['temp_buffers', '100', 'client', null, null, false],
    ['work_mem', '1024', 'configuration file', file, 3, false],
  ])
})

test('what ALTER SYSTEM writes holds after a reload, in every session that did not set its own', async () => {
  const [one, two] = [await connect(), await connect()]
  const written = join(server.folder, 'alopex.auto.toml')
  await two("set work_mem = '3MB'")
  await one("alter system set work_mem = '2MB'")
  await one("alter system set shared_buffers = '16MB'")
  await one('alter system set search_path = a, "B c"')
  expect(await one("select count(*)::int from alopex_backup_begin() where name = 'alopex.auto.toml'")).toEqual([[1]])
  await one('select alopex_backup_end()')
  expect(await one('show work_mem')).toEqual([['1MB']])
  expect(await one('select pg_reload_conf()')).toEqual([[true]])
  expect(await one(places("'work_mem', 'shared_buffers', 'search_path'"))).toEqual([
    ['search_path', 'a, "B c"', 'configuration file', written, 5, false],
    ['shared_buffers', '16384', 'default', null, null, true],
    ['work_mem', '2048', 'configuration file', written, 3, false],
  ])
  expect(await two('show work_mem')).toEqual([['3MB']])
  await two('reset work_mem')
  expect(await two('show work_mem')).toEqual([['2MB']])

  await server.stop()
  await server.start()
  const later = await connect()
  expect(await later('show shared_buffers')).toEqual([['16MB']])
  await later('alter system reset work_mem')
  await later('select pg_reload_conf()')
  expect(await later('show work_mem')).toEqual([['1MB']])
  await later('alter system reset all')
  expect(readFileSync(written, 'utf8')).not.toContain('=')
  await later('select pg_reload_conf()')
  expect(await later(places("'search_path', 'shared_buffers'"))).toEqual([
    ['search_path', '"$user", public', 'default', null, null, false],
    ['shared_buffers', '2048', 'configuration file', written, 4, true],
  ])
})

test("ALTER SYSTEM writes a parameter of the user's own once the session has met it", async () => {
  const [one, two] = [await connect(), await connect()]
  await expect(one("alter system set app.shop.region = 'north'")).rejects.toMatchObject({ code: '42704' })
  await one("set app.shop.region = ''")
  await one(`alter system set "App".shop.region = 'the "north"'`)
  await one('select pg_reload_conf()')
  expect(await two('show app.shop.region')).toEqual([['the "north"']])
  await two('alter system reset app.shop.region')
  await two('select pg_reload_conf()')
  expect(await two('show app.shop.region')).toEqual([['']])
})

test('a wrong value in a file keeps what was there, and the others are taken', async () => {
  const run = await connect()
  writeFileSync(file, '[settings]\nwork_mem = "lots"\nlock_timeout = 6\n')
  await run('select pg_reload_conf()')
  expect(await run("select setting from pg_settings where name in ('lock_timeout', 'work_mem') order by name")).toEqual(
    [['6'], ['1024']],
  )
})

test("a reload brings settings of one's own to the sessions that have not set them", async () => {
  const [plain, own] = [await connect(), await connect()]
  const after = async (line: string) => {
    writeFileSync(file, `[settings]\n${line}\n`)
    await plain('select pg_reload_conf()')
    return [await plain('show app.mode'), await own('show app.mode')].flat(2)
  }
  expect(await after('"app.mode" = "a"')).toEqual(['a', 'a'])
  await own("set app.mode = 'a'")
  await plain("select set_config('app.mode', 'local', true)")
  expect(await after('app.mode = "b"')).toEqual(['b', 'a'])
  await own('reset app.mode')
  expect(await after('')).toEqual(['', ''])
})

test('ALTER SYSTEM refuses as PostgreSQL does', async () => {
  const run = await connect()
  const refused = async (sql: string): Promise<string> =>
    run(sql).then(
      () => 'done',
      (error: pg.DatabaseError) => `${error.code} ${error.message}`,
    )
  expect(await refused('alter system set nope = 1')).toBe('42704 unrecognized configuration parameter "nope"')
  expect(await refused("alter system set work_mem = 'x'")).toBe('22023 invalid value for parameter "work_mem": "x"')
  expect(await refused("alter system set data_directory = '/x'")).toBe(
    '55P02 parameter "data_directory" cannot be changed',
  )
  expect(await refused("alter system set application_name = E'a\\nb'")).toBe(
    '22023 parameter value for ALTER SYSTEM must not contain a newline',
  )
  await run('begin')
  expect(await refused('alter system set work_mem = 64')).toBe(
    '25001 ALTER SYSTEM cannot run inside a transaction block',
  )
  await run('rollback; create role plain; set role plain')
  expect(await refused('alter system set work_mem = 64')).toBe('42501 permission denied to set parameter "work_mem"')
  expect(await refused('alter system reset all')).toBe('42501 permission denied to perform ALTER SYSTEM RESET ALL')
  expect(await refused('select pg_reload_conf()')).toBe('42501 permission denied for function pg_reload_conf')
})

test('ALTER SYSTEM writes options so that the server can read them', async () => {
  const run = await connect()
  await run("alter system set max_connections = '0x40'")
  await run("alter system set ssl = 'f'")
  mkdirSync(join(folder, 'a,"b'))
  await run(`alter system set unix_socket_directories = '${folder}', '${folder}/a,"b'`)
  await server.stop()
  await server.start()
  expect(server.readyLine).toContain(`${folder}/.s.PGSQL.${server.port}, ${folder}/a,"b/.s.PGSQL.${server.port}`)
  expect(await (await connect())('show max_connections')).toEqual([['64']])
})
