/** A request that repeats its socket's last one takes a shorter way, and must get the answer that a first one gets. */
import { once } from 'node:events'
import { connect } from 'node:net'
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest'
import { basic, doorOf, http, sql } from '../support/doors.ts'
import { startAlopex, type TestServer } from '../support/server.ts'

let server: TestServer
beforeAll(async () => {
  server = await startAlopex({ args: ['--http-port', '0', '--grpc-port', 'off'] })
  for (const key of ['a', 'a%20b', '%C3%A4', 'a%2Bb']) await http(server, `PUT /kv?key=${key}`, `${key} ä`)
})
afterAll(() => server.dispose())

/** One socket. `ask` sends its pieces and gives so many answers, without their dates and with their headers in order. */
function client() {
  const socket = connect(Number(doorOf(server, 'HTTP').split(':')[1]), '127.0.0.1').setEncoding('latin1')
  onTestFinished(() => void socket.destroy())
  let text = ''
  socket.on('data', (chunk) => (text += chunk))
  const next = async (): Promise<string> => {
    for (; ; await once(socket, 'data')) {
      const start = text.indexOf('\r\n\r\n') + 4
      const end = start + Number(/content-length: (\d+)/i.exec(text)?.[1])
      if (start < 4 || !(end <= text.length)) continue
      const [status, ...headers] = text.slice(0, start - 4).split('\r\n')
      const answer = [status, ...headers.filter((each) => !each.startsWith('Date')).sort(), text.slice(start, end)]
      text = text.slice(end)
      return answer.join('\n')
    }
  }
  const ask = (request: string): Promise<string> => {
    socket.write(request)
    return next()
  }
  return { socket, next, ask }
}
const get = (key: string, more = '') => `GET /kv?key=${key} HTTP/1.1\r\nHost: localhost\r\n${more}\r\n`
const post = (body: string, more = '') =>
  `POST /v1/query HTTP/1.1\r\nHost: localhost\r\nContent-Length: ${Buffer.byteLength(body)}\r\nContent-Type: application/json\r\n${more}\r\n${body}`
const query = (text: string, ...params: unknown[]) => post(JSON.stringify({ sql: text, params }))

test('a repeat is answered as a first request is', async () => {
  for (const request of [
    ...['a', 'a', 'none', 'a%20b', 'a+b', 'a%2Bb', '%C3%A4', '%C3', '%', '', 'a&key=b', 'a&x=1', 'k'.repeat(1025)].map(
      (key) => get(key),
    ),
    get('a', 'Origin: http://example.com\r\n'),
    get('a&database=none'),
    query('select 1'),
    query('select $1::text as ä, $2::int[]', 'ö', [1]),
    query('select 1 / 0'),
    query('begin'),
    query(`select repeat('x', 100000)`),
    ...['{"sql":1}', '{"sql":1e999}', '{"sql":"select 1","x":1}', '{', '', 'null'].map((body) => post(body)),
    post('{"sql":"select 1"}', 'X-Forwarded-For: 127.0.0.1\r\n'),
    get('a'),
  ]) {
    const steady = client()
    await steady.ask(request.startsWith('GET') ? get('a') : query('select 1'))
    expect(await steady.ask(request)).toBe(await client().ask(request))
  }
})

test('each repeat is admitted anew, and finds a session like new', async () => {
  await sql(server, `create role app login password 'one'`)
  const { ask } = client()
  const asApp = (text: string) =>
    post(JSON.stringify({ sql: text }), `Authorization: ${basic('app', 'one').authorization}\r\n`)
  await ask(asApp('select 1'))
  expect(await ask(asApp(`select set_config('work_mem', '77kB', false)`))).toContain('77kB')
  expect(await ask(asApp('show work_mem'))).not.toContain('77kB')
  await sql(server, `alter role app password 'two'`)
  expect(await ask(asApp('select 1'))).toMatch(/^HTTP\/1.1 401 .*www-authenticate: Bearer/s)
})

test('requests that are sent ahead keep their order, and a body is never taken for a request', async () => {
  const { socket, ask, next } = client()
  await ask(query('select 1'))
  await ask(get('a'))
  const inner = get('a')
  socket.write(`PUT /kv?key=inner HTTP/1.1\r\nHost: localhost\r\nContent-Length: ${inner.length}\r\n\r\n`)
  await http(server, 'GET /health')
  expect(await ask(inner)).toContain('"ok":true')
  const holder = client()
  holder.socket.write(query('select pg_advisory_xact_lock(1), pg_sleep(1000)'))
  const waits = (event: string) => sql(server, `select from pg_stat_activity where wait_event ilike '${event}'`)
  await expect.poll(() => waits('PgSleep')).toHaveLength(1)
  socket.write(query('select pg_advisory_xact_lock(1) as first'))
  await expect.poll(() => sql(server, 'select from pg_locks where not granted')).toHaveLength(1)
  socket.write(query('select 1 as second') + get('none'))
  holder.socket.destroy()
  expect([await next(), await next(), await next()].join()).toMatch(/first.*second.*"found":false/s)
})

test('requests that are sent ahead take effect one after the other', async () => {
  const { socket, next } = client()
  const put = 'PUT /kv?key=ahead HTTP/1.1\r\nHost: localhost\r\nContent-Length: 3\r\n\r\nnew'
  socket.write(put + get('ahead') + get('ahead').replace('GET', 'DELETE') + get('ahead'))
  for (const said of ['"ok":true', '"value":"new"', '"deleted":true', '"found":false'])
    expect(await next()).toContain(said)
})

test('a client that leaves cancels its repeat', async () => {
  const { socket, ask } = client()
  await ask(query('select 1'))
  socket.write(query('select pg_sleep(1000)'))
  const sleeping = () => sql(server, `select from pg_stat_activity where wait_event = 'PgSleep'`)
  await expect.poll(sleeping).toHaveLength(1)
  socket.destroy()
  await expect.poll(sleeping).toHaveLength(0)
})

test('a request for another protocol ends its connection only where more was sent behind it', async () => {
  const upgrade = 'Connection: Upgrade, HTTP2-Settings\r\nUpgrade: h2c\r\nHTTP2-Settings: AAMAAABk\r\n'
  for (const request of [get('a', upgrade), get('%', upgrade), post('{"sql":"select 1"}', upgrade)]) {
    const { socket, ask } = client()
    expect(await ask(request)).toContain('Connection: keep-alive')
    expect(await ask(request + get('a'))).toContain('Connection: close')
    await expect.poll(() => socket.readableEnded).toBe(true)
  }
})
