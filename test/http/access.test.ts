/** Who gets in over HTTP, and who does not: web pages, passwords, tokens, rules, TLS, limits; and which ports are taken. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { Agent } from 'node:https'
import { connect } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import pg from 'pg'
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest'
import { CHROMIUM, launchChromium } from '../support/chromium.ts'
import { basic, cli, doorOf, http, program, sql, urlOf } from '../support/doors.ts'
import { startAlopex, type TestServer } from '../support/server.ts'

const folder = mkdtempSync(join(tmpdir(), 'alopex-access-'))
const file = (name: string): string => join(folder, name)
const RULES = `
  host    all      barred 127.0.0.1/32 reject
  hostssl all      carded 127.0.0.1/32 cert
  hostssl all      secure 127.0.0.1/32 scram-sha-256
  host    all      secure 127.0.0.1/32 reject
  host    postgres app    127.0.0.1/32 reject
  host    all      app    127.0.0.1/32 scram-sha-256
  host    all      all    127.0.0.1/32 trust`

let plain: TestServer
let ruled: TestServer
beforeAll(async () => {
  const cluster = new URL('../../cluster-cli/bin/alopex-cluster.js', import.meta.url).pathname
  for (const words of [['create-ca'], ['create-node', 'db', '127.0.0.1'], ['create-client', 'carded']])
    expect(await program(process.execPath, [cluster, 'cert', ...words, '--dir', folder])).toMatchObject({ code: 0 })
  writeFileSync(file('hba'), RULES)
  plain = await startAlopex()
  const tls = ['--tls-cert', file('db.crt'), '--tls-key', file('db.key'), '--tls-ca', file('ca.crt')]
  ruled = await startAlopex({ args: ['--hba', file('hba'), ...tls, '--max-connections', '5', '--grpc-port', 'off'] })
  await sql(plain, `create role app login password 'sécret:1'; create role open login`)
  await sql(
    ruled,
    `create role barred login; create role carded login; create role secure login password 'a'; create role app login password 'a'`,
  )
})
afterAll(async () => {
  await Promise.all([plain?.dispose(), ruled?.dispose()])
  rmSync(folder, { recursive: true })
})

/** The role that it is, or the status. */
async function who(server: TestServer, headers = {}, options = {}, search = ''): Promise<string | number> {
  const { status, json } = await http(
    server,
    `POST /v1/query${search}`,
    { sql: 'select current_user' },
    headers,
    options,
  )
  return status === 200 ? json.rows[0].current_user : status
}
const bearer = (token: string) => ({ authorization: `Bearer ${token}` })
const newToken = async (...args: string[]) => (await cli(plain, 'token', 'create', ...args)).out.trim()

test('servers of one machine take different ports; a port that was asked for is had, or the start fails', async () => {
  expect(new Set([doorOf(plain, 'HTTP'), doorOf(plain, 'gRPC'), doorOf(ruled, 'HTTP')]).size).toBe(3)
  expect(ruled.readyLine).not.toContain('gRPC')
  const server = new URL('../../server/bin/alopex-server.js', import.meta.url).pathname
  const args = [server, '--port', '0', '--data', file('third'), '--http-port', doorOf(plain, 'HTTP').split(':')[1]!]
  expect(await program(process.execPath, args)).toMatchObject({
    code: 1,
    err: expect.stringContaining('for HTTP: the address is already in use'),
  })
})

test('what a web page can send is refused', async () => {
  expect(await who(plain, { origin: urlOf(plain), 'sec-fetch-site': 'same-origin' })).toBe('alopex')
  for (const host of ['localhost:1', '[::1]', 'LOCALHOST']) expect(await who(plain, { host })).toBe('alopex')
  const foreign = [
    { origin: 'http://page.example' },
    { origin: 'null' },
    { origin: 'http://127.0.0.1:1' },
    { 'sec-fetch-site': 'same-site' },
    ...['page.example', '0.0.0.0:1', '[::]', '[0:0::0]', '[::ffff:127.0.0.1]', '[0::FFFF:7f00:1]'].map((host) => ({
      host,
    })),
    { host: 'localhost.page.example', ...basic('open') },
  ]
  for (const headers of foreign) expect([headers, await who(plain, headers)]).toEqual([headers, 403])
  expect((await http(plain, 'GET /health', undefined, { host: 'page.example', ...bearer('x') })).status).toBe(401)
  for (const type of [
    'text/plain',
    'application/x-www-form-urlencoded',
    'multipart/form-data',
    'text/plain; application/json',
  ])
    expect(await who(plain, { 'content-type': type })).toBe(415)
  expect((await http(plain, 'POST /v1/query', '{"sql":""}')).status).toBe(415)
  const asked = await http(plain, 'OPTIONS /kv?key=a', undefined, {
    origin: 'http://page.example',
    'access-control-request-method': 'PUT',
  })
  expect([asked.status, asked.headers['access-control-allow-origin']]).toEqual([403, undefined])
})

test('passwords are asked for as on the wire, and of everybody behind a proxy', async () => {
  expect(await who(plain, basic('open'))).toBe('open')
  expect(await who(plain, basic('app', 'sécret:1'))).toBe('app')
  for (const headers of [
    basic('app'),
    basic('app', 'wrong'),
    { authorization: 'Digest x' },
    { 'x-forwarded-for': '192.0.2.1' },
    { forwarded: 'for=192.0.2.1', ...basic('open', 'any') },
  ])
    expect(await who(plain, headers)).toBe(401)
  expect(await who(plain, basic('nobody'))).toBe(403)
  await sql(plain, `alter role app password 'next'`)
  expect([await who(plain, basic('app', 'sécret:1')), await who(plain, basic('app', 'next'))]).toEqual([401, 'app'])
  await sql(plain, `alter role app valid until '2000-01-01'; alter role open nologin; alter role alopex password 'a'`)
  expect([await who(plain, basic('app', 'next')), await who(plain, basic('open')), await who(plain)]).toEqual([
    401, 403, 401,
  ])
  expect([(await http(plain, 'GET /metrics')).status, (await http(plain, 'GET /health')).status]).toEqual([401, 200])
  await sql(plain, `alter role app valid until 'infinity'; alter role open login; alter role alopex password null`, {
    user: 'postgres',
  })
})

test('a role that is not there is refused before the body, by when it might have been made', async () => {
  const [host, port] = doorOf(plain, 'HTTP').split(':')
  const socket = connect(Number(port), host!)
  onTestFinished(() => void socket.destroy())
  socket.write(
    `POST /v1/query HTTP/1.1\r\nHost: localhost\r\nAuthorization: ${basic('later').authorization}\r\n` +
      'Content-Type: application/json\r\nContent-Length: 20\r\n\r\n',
  )
  expect(String(await new Promise((resolve) => socket.once('data', resolve)))).toMatch(/^HTTP\/1.1 403 /)
})

test('a role gets in as itself when its default role is gone', async () => {
  await sql(
    plain,
    `create role team; create role member login password 'm' valid until '290000-01-01' in role team;
    alter role member set role team; drop role team`,
  )
  expect(await who(plain, basic('member', 'm'))).toBe('member')
})

test('tokens: made, kept as hashes, listed, expired, revoked', async () => {
  const token = await newToken('--role', 'app', '--name', `it's "ours" \\`, '--expires', '30 days')
  const [, , id, secret] = token.split('.')
  expect(await who(plain, { ...bearer(token), host: 'api.example', 'x-forwarded-for': '192.0.2.1' })).toBe('app')
  const ofOpen = token.replace(/\.[\w-]+/, `.${Buffer.from('open').toString('base64url')}`)
  for (const wrong of [token.replace(secret!, 'A'.repeat(43)), ofOpen, 'x'])
    expect(await who(plain, bearer(wrong))).toBe(401)
  expect(JSON.stringify(await sql(plain, 'select * from pg_db_role_setting'))).not.toContain(secret)
  expect(JSON.parse((await cli(plain, 'token', 'list', '--json')).out)).toEqual([
    { id, role: 'app', name: `it's "ours" \\`, created_at: expect.any(String), expires_at: expect.any(String) },
  ])
  expect(await cli(plain, 'token', 'create', '-U', 'open', '--role', 'app')).toMatchObject({ code: 1, out: '' })
  expect((await cli(plain, 'token', 'revoke', id!)).out).toBe(`token ${id} is revoked\n`)
  expect(await who(plain, bearer(token))).toBe(401)
  const brief = await newToken('--expires', '1 ms')
  await expect.poll(() => who(plain, bearer(brief))).toBe(401)
})

test('a token is set only by whoever may change the password', async () => {
  await sql(plain, 'create role keeper login createrole; create role copier login replication')
  const asKeeper = (text: string) => sql(plain, text, { user: 'keeper' })
  await sql(plain, `alter role copier set alopex_token.t00000000 = '{}'`)
  for (const change of [`set "Alopex_Token".t00000001 = '{}'`, 'reset all'])
    await expect(asKeeper(`alter role copier ${change}`)).rejects.toMatchObject({ code: '42501' })
  await asKeeper(`alter role copier set work_mem = '1MB'; alter role open set alopex_token.t00000001 = '{}'`)
})

test("a superuser's request runs no code of a lesser role", async () => {
  await sql(plain, 'create database opens owner open')
  const put = async (search: string, headers = {}) => (await http(plain, `PUT /kv?key=a${search}`, '1', headers)).status
  expect([await put('&database=opens', basic('open')), await put('&database=opens')]).toEqual([200, 403])
  expect(await put('')).toBe(200)
  await sql(plain, 'grant all on alopex.kv to open; grant create on schema public to open')
  const planted = `create function public.planted() returns trigger language plpgsql as 'begin return new; end';
    create trigger planted before update on alopex.kv for each row execute function public.planted();
    create function public.format(text, text, text, regclass) returns text language sql as 'select (1 / 0)::text'`
  await sql(plain, planted, { user: 'open' })
  expect(await put('')).toBe(403)
  await sql(
    plain,
    `drop function planted cascade; select alopex_enable('graph'); insert into alopex.edges values ('a', 'b')`,
  )
  expect(await put('')).toBe(200)
  expect((await http(plain, 'GET /v1/graph/traverse?from=a')).json.nodes).toHaveLength(2)
})

test("nor does one that waits while a lesser role's trigger is made", async () => {
  await sql(plain, 'create database raced')
  const there = (text: string) => sql(plain, text, { database: 'raced' })
  await there(`select alopex_enable('kv'); grant all on alopex.kv to open; grant create on schema public to open;
    create sequence ran`)
  const lesser = new pg.Client({ host: plain.host, port: plain.port, user: 'open', database: 'raced' })
  await lesser.connect()
  await lesser.query(`begin;
    create function planted() returns trigger language plpgsql as 'begin perform nextval(''public.ran''); return new; end';
    create trigger planted before insert on alopex.kv for each row execute function planted()`)
  const answer = http(plain, 'PUT /kv?key=a&database=raced', '1')
  await expect.poll(() => there('select from pg_locks where not granted')).toHaveLength(1)
  await lesser.query('commit')
  await lesser.end()
  expect([(await answer).status, (await answer).json.error.code]).toEqual([403, '42501'])
  expect(await there('select is_called, (select count(*)::int from alopex.kv) from ran')).toEqual([[false, 0]])
})

test("nor a lesser role's trigger behind a foreign key, nor its domain with a function's name", async () => {
  await sql(plain, 'create database reached')
  const run = (text: string) => sql(plain, text, { database: 'reached' })
  const status = async (line: string) => (await http(plain, `${line}database=reached`)).status
  await run(`select alopex_enable('kv'), alopex_enable('sagas');
    grant all on alopex.kv to open; grant create on schema public, alopex to open; set role open;
    create table tags (key text primary key references alopex.kv on delete cascade);
    create table notes (key text references tags on delete set null);
    create function noted() returns trigger language plpgsql as 'begin return new; end';
    create trigger as_owner before update on notes for each row execute function noted()`)
  expect([await status('DELETE /kv?key=a&'), await status('GET /v1/saga/0123abcd?')]).toEqual([200, 404])
  await run(`set role open; create trigger as_caller after update on notes for each row execute function noted();
    create domain alopex.saga as text`)
  expect([await status('DELETE /kv?key=a&'), await status('GET /v1/saga/0123abcd?')]).toEqual([403, 403])
})

test('a number is no string, however long', async () => {
  for (const [path, body] of [
    ['/kv/batch', '{"operations":[{"op":"put","key":1e999,"value":1}]}'],
    ['/v1/ledger', '{"payload_b64":"AQ==","flags":2,"undoes":1.50}'],
    ['/v1/query', '{"sql":12345678901234567890123}'],
  ]) {
    const { status, json } = await http(plain, `POST ${path}`, body, { 'content-type': 'application/json' })
    expect([status, json.error.message]).toEqual([400, expect.stringMatching(/must be string$/)])
  }
})

test('a client that leaves ends the requests that it has sent ahead too', async () => {
  const [host, port] = doorOf(plain, 'HTTP').split(':')
  const socket = connect(Number(port), host!)
  for (const text of ['select pg_sleep(1000)', `select repeat('x', 1000), generate_series(1, 10000000)`]) {
    const body = JSON.stringify({ sql: text })
    socket.write(
      `POST /v1/query HTTP/1.1\r\nHost: localhost\r\nAccept: text/csv\r\nContent-Type: application/json\r\nContent-Length: ${body.length}\r\n\r\n${body}`,
    )
  }
  const waits = () =>
    sql(plain, `select wait_event from pg_stat_activity where application_name = 'alopex http' order by 1`)
  await expect.poll(waits).toEqual([['PgSleep']])
  socket.destroy()
  await expect.poll(waits).toEqual([])
})

test('row-level security holds, also when roles take turns', async () => {
  await sql(
    plain,
    `create table notes (owner name); insert into notes values ('app'), ('open'); grant select on notes to public;
    alter table notes enable row level security; create policy own on notes using (owner = current_user)`,
  )
  for (const user of ['app', 'open', 'app', 'open'])
    expect((await http(plain, 'GET /v1/tables/notes', undefined, basic(user, 'next'))).json.rows).toEqual([
      { owner: user },
    ])
})

test('HBA rules hold, with TLS and without, and are read again', async () => {
  const ca = readFileSync(file('ca.crt'))
  const card = { ca, cert: readFileSync(file('carded.crt')), key: readFileSync(file('carded.key')) }
  expect(await who(ruled, basic('barred'))).toBe(403)
  expect([await who(ruled, basic('app', 'a')), await who(ruled, basic('app', 'a'), {}, '?database=postgres')]).toEqual([
    'app',
    403,
  ])
  expect([await who(ruled, basic('secure', 'a')), await who(ruled, basic('secure', 'a'), { ca })]).toEqual([
    403,
    'secure',
  ])
  expect([await who(ruled, basic('carded'), { ca }), await who(ruled, {}, card)]).toEqual([403, 'carded'])
  // Each request has a connection of its own, and all but the first resume its TLS session.
  const resuming = { ...card, agent: new Agent() }
  for (let i = 0; i < 3; i++) expect(await who(ruled, {}, resuming)).toBe('carded')
  const cluster = new URL('../../cluster-cli/bin/alopex-cluster.js', import.meta.url).pathname
  for (const words of [['create-ca'], ['create-client', 'carded']])
    await program(process.execPath, [cluster, 'cert', ...words, '--dir', file('other')])
  const foreign = { ca, cert: readFileSync(file('other/carded.crt')), key: readFileSync(file('other/carded.key')) }
  expect([await who(ruled, {}, foreign), await who(ruled, basic('app', 'a'), foreign)]).toEqual([403, 'app'])
  const own = { sql: 'select ssl, host(inet_client_addr()) from pg_stat_ssl where pid = pg_backend_pid()' }
  expect((await http(ruled, 'POST /v1/query', own, {}, { ca })).json.rows).toEqual([{ ssl: true, host: '127.0.0.1' }])
  writeFileSync(file('hba'), `host all app 127.0.0.1/32 reject${RULES}`)
  process.kill(ruled.pid, 'SIGHUP')
  await expect.poll(() => who(ruled, basic('app', 'a'))).toBe(403)
})

test('connection limits hold', async () => {
  await sql(ruled, 'create role one login connection limit 1')
  const hold = async (user: string) => {
    const client = new pg.Client({ host: ruled.host, port: ruled.port, user, database: 'alopex' })
    await client.connect()
    onTestFinished(() => client.end())
    return true
  }
  await expect.poll(() => hold('one')).toBe(true)
  expect(await http(ruled, 'GET /v1/tables', undefined, basic('one'))).toMatchObject({
    status: 503,
    json: { error: { code: '53300' } },
  })
  for (let held = 1; held < 5; held++) await expect.poll(() => hold('alopex')).toBe(true)
  expect((await http(ruled, 'GET /v1/tables')).json.error.message).toBe('sorry, too many clients already')
})

test.skipIf(CHROMIUM === undefined)('the page sends a query; the page of another server cannot', async () => {
  const browser = await launchChromium()
  onTestFinished(() => browser.close())
  const page = await browser.newPage()
  await page.goto(`${urlOf(plain)}/docs`)
  const box = page.locator('details', { hasText: 'POST /v1/query' })
  await box.locator('summary').click()
  await box.locator('button').click()
  await expect.poll(() => box.locator('pre').textContent()).toContain('"rows":[{"answer":42}]')
  await page.goto(`${urlOf(ruled)}/health`)
  const body = JSON.stringify({ sql: 'create table from_a_page ()' })
  const send = (mode: string) =>
    `fetch('${urlOf(plain)}/v1/query', { method: 'POST', mode: '${mode}', headers: { 'content-type': 'application/json' }, body: '${body}' })`
  await page.evaluate(`Promise.allSettled([${send('cors')}, ${send('no-cors')}]).then(() => {})`)
  expect(await sql(plain, `select to_regclass('from_a_page')`)).toEqual([[null]])
})
