/** SQL and tables over HTTP, as a program sees them. */
import { once } from 'node:events'
import { existsSync } from 'node:fs'
import { type IncomingMessage, request } from 'node:http'
import { connect } from 'node:net'
import { text as textOf } from 'node:stream/consumers'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { http, program, sendAhead, sql, urlOf } from '../support/doors.ts'
import { startAlopex, type TestServer } from '../support/server.ts'

let server: TestServer
beforeAll(async () => {
  server = await startAlopex()
})
afterAll(() => server.dispose())

const JSON_BODY = { 'content-type': 'application/json' }
const query = (text: string, params: unknown[] = [], headers = {}) =>
  http(server, 'POST /v1/query', { sql: text, params }, headers)
const value = async (text: string, params: unknown[] = []) => {
  const { json } = await query(text, params)
  return json.error ?? Object.values(json.rows[0])[0]
}
const running = (word: string) =>
  sql(
    server,
    `select count(*)::int from pg_stat_activity where application_name = 'alopex http' and query like '%${word}%'`,
  )

describe('POST /v1/query', () => {
  test('rows, columns and the count', async () => {
    expect(
      (await query('select $1::int + 1 as answer, $2 as answer, 3 as "__proto__"', [41, "'; drop table t; --"])).text,
    ).toBe(
      '{"command":"SELECT","row_count":1,"columns":[{"name":"answer","type":"int4"},{"name":"answer_2","type":"text"},{"name":"__proto__","type":"int4"}],' +
        `"rows":[{"answer":42,"answer_2":"'; drop table t; --","__proto__":3}]}`,
    )
    expect((await query('create table counted (a int)')).json).toEqual({
      command: 'CREATE TABLE',
      row_count: 0,
      columns: [],
      rows: [],
    })
    expect((await query('insert into counted select generate_series(1, 12)')).json).toMatchObject({
      command: 'INSERT',
      row_count: 12,
    })
    expect((await query('vacuum counted')).json.command).toBe('VACUUM')
    expect((await query(' ')).json).toMatchObject({ command: '', rows: [] })
  })

  test('values are what to_json makes of them', async () => {
    const values = `true, null::int, 9007199254740993, 1.50, 'NaN'::float8, '-Infinity'::numeric, 1e-7::float8, e'a"\\\\\\n\\u00e9😀', '\\x00ff'::bytea,
      '{"a": [1, 2]}'::jsonb, '2024-01-02'::date, '2024-01-02 03:04:05.6'::timestamp, '2024-01-02 03:04:05+02'::timestamptz, 'infinity'::timestamptz,
      '0044-03-15 12:00+00 BC'::timestamptz, '1 day'::interval, array[[1, null], [3, 4]], array['a b', 'NULL', null, '', e'"\\\\{'], '{}'::int[], '[0:1]={1,2}'::int[],
      array['{"a": 1}'::jsonb], array[now() - now()], array['2024-01-02 03:04'::timestamp], array['(1,1),(0,0)'::box, '(2,2),(0,0)'], '1 2'::int2vector, '3 4'::oidvector, ''::oidvector`
    const names = Array.from({ length: 27 }, (_, i) => `c${i}`)
    const from = `(values (${values})) v (${names})`
    const { text } = await query(`select * from ${from}`)
    expect(JSON.parse(text).rows[0]).toEqual((await sql(server, `select to_json(v) from ${from}`))[0]![0])
    expect(text).toContain('"c2":9007199254740993,"c3":1.50,')
    expect(await value(`select '[1,2.5]'::vector`)).toEqual([1, 2.5])
  })

  test('a small number is not given an exponent', async () => {
    const body = '{"sql":"select $1::text a","params":[0.0000001]}'
    expect((await http(server, 'POST /v1/query', body, JSON_BODY)).json.rows).toEqual([{ a: '0.0000001' }])
  })

  test('parameters keep every digit, and lists become what their type wants', async () => {
    const body =
      '{"sql":"select $1::int8::text a, $2::numeric::text b, $3::jsonb::text c, $4::int8[]::text d, $5 e","params":[9007199254740993,1.10,{"n":0.12345678901234567890},[9007199254740993],"1.10 \\" 1e5"]}'
    expect((await http(server, 'POST /v1/query', body, JSON_BODY)).json.rows).toEqual([
      {
        a: '9007199254740993',
        b: '1.10',
        c: '{"n": 0.12345678901234567890}',
        d: '{9007199254740993}',
        e: '1.10 " 1e5',
      },
    ])
    for (const [type, given] of [
      ['text[]', ['a,b', '"\\', null, 'NULL']],
      ['int[]', [[1], [2]]],
      ['jsonb', [1, 'a']],
      ['jsonb[]', [[1], 'a']],
      ['vector', [1, 0.5]],
      ['bool', false],
      ['text', null],
    ] as const)
      expect(await value(`select $1::${type}`, [given])).toEqual(given)
  })

  test.each([
    ['select nothing', [], 400, '42703'],
    ['select 1; select 2', [], 400, '42601'],
    ['select $1', [], 400, '08P01'],
    ['select 1\0', [], 400, '22021'],
    ['select $1', ['\ud800'], 400, '22021'],
    ['/* /* */ */ ; -- \n BeGiN', [], 501, '0A000'],
    ['copy (select 1) to stdout', [], 501, '0A000'],
    ['insert into pg_temp.none values (1)', [], 400, '42P01'],
  ])('%j is refused', async (text, params, status, code) => {
    expect(await query(text, params)).toMatchObject({ status, json: { error: { code } } })
  })

  test('bad requests say what is wrong', async () => {
    const told = async (...args: [string, unknown?, Record<string, string>?]) => {
      const { status, json } = await http(server, ...args)
      return `${status} ${json.error.code} ${json.error.message}`
    }
    expect(await told('POST /v1/query', {})).toBe("400 22023 body must have required property 'sql'")
    expect(await told('POST /v1/query', { sql: '', parms: [] })).toBe(
      '400 22023 body must NOT have additional properties: parms',
    )
    expect(await told('POST /v1/query', '{', JSON_BODY)).toMatch(/^400 22P02 the body is not JSON/)
    expect(await told('POST /v1/query', Buffer.from([0x22, 0xff, 0x22]), JSON_BODY)).toMatch(/^400 22021/)
    expect(await told('POST /v1/query', `${'['.repeat(9999)}${']'.repeat(9999)}`, JSON_BODY)).toMatch(/^413 54001/)
    expect(await told('POST /v1/query', '', { ...JSON_BODY, 'content-length': String(2 ** 24 + 1) })).toBe(
      '413 54000 a body can have 16 MB at most',
    )
    expect(await told('POST /v1/query?database=none', { sql: '' })).toBe('404 3D000 database "none" does not exist')
    expect(await told('GET /v1/query')).toBe('405 42809 this path takes POST')
    expect(await told('GET /v2')).toMatch(/^404/)
    expect(await told('GET /kv?key=%ff')).toMatch(/^400 22021/)
    expect(await told('GET /kv?key=é')).toMatch(/^400 08P01 the request is not HTTP/)
    expect(await told(`GET /kv?key=${'x'.repeat(20_000)}`)).toBe('431 54000 the URL and the headers are too long')
  })

  test.each([
    ['/v1/query', 413],
    ['/nowhere', 404],
  ])('a client that sends all of a large body to %s before it reads gets its refusal', async (path, status) => {
    const { hostname, port } = new URL(urlOf(server))
    const socket = connect(Number(port), hostname).pause()
    const body = Buffer.alloc(40 << 20, ' ')
    const head = `POST ${path} HTTP/1.1\r\nhost: localhost\r\nconnection: close\r\ncontent-type: application/json`
    socket.write(`${head}\r\ncontent-length: ${body.length}\r\n\r\n`)
    await new Promise((resolve, reject) => socket.on('error', reject).write(body, resolve))
    expect(await textOf(socket)).toMatch(new RegExp(`^HTTP/1.1 ${status} .*\\}$`, 's'))
  })

  test('numbers arrive as they were written, in short bodies and in long ones', async () => {
    const numbers = ['-0', '0', '-7', '10', '-0.5', '1.50', '1e3', '999999999999999', '9007199254740993', '-1E-2']
    for (const written of [...numbers.map((each) => `[${each}]`), `[${Array(2000).fill(numbers).join()}]`]) {
      const body = `{"sql": "select $1::json::text as same", "params": [${written}]}`
      expect((await http(server, 'POST /v1/query', body, JSON_BODY)).json.rows).toEqual([{ same: written }])
    }
  })

  test('a request that has made a temporary table leaves no advisory lock either', async () => {
    const statements = [{ sql: 'create temp table scratch (a int)' }, { sql: 'select pg_advisory_lock(77)' }]
    for (let round = 0; round < 20; round++) {
      expect((await http(server, 'POST /v1/transaction', { statements })).status).toBe(200)
      expect(await value('select pg_try_advisory_xact_lock(77)')).toBe(true)
    }
  })

  test('Accept is weighed, and a byte order mark skipped', async () => {
    const typeFor = async (accept: string) =>
      (await http(server, 'POST /v1/query', '\ufeff{"sql": "select 1"}', { ...JSON_BODY, accept })).headers[
        'content-type'
      ]
    expect(await typeFor('application/json;q=0.5, text/csv')).toMatch(/^text\/csv/)
    expect(await typeFor('text/csv; q=0')).toMatch(/^application\/json/)
  })

  test('an answer past the limit changes nothing; a commit that fails is an error', async () => {
    await query('create table big (a int, unique (a) deferrable initially deferred)')
    await query('create table plain (a int)')
    expect(await query('insert into plain select generate_series(1, 100001) returning a')).toMatchObject({
      status: 413,
      json: { error: { code: '54000' } },
    })
    expect(await query('insert into big values (1), (1) returning a')).toMatchObject({
      status: 409,
      json: { error: { code: '23505' } },
    })
    expect(await value('select (select count(*) from big) + (select count(*) from plain)')).toBe(0)
  })

  test.each([
    [`select set_config('app.tenant', '7', false)`, `select current_setting('app.tenant', true)`, null],
    [`select set_config('app.tenant', '7', true)`, `select current_setting('app.tenant', true)`, null],
    ['set search_path = nowhere', 'show search_path', '"$user", public'],
    ['set role postgres', 'select current_user', 'alopex'],
    ['create temp table mine (a int)', `select to_regclass('mine')`, null],
    ['prepare mine as select 1', 'select count(*) from pg_prepared_statements', 0],
    ['declare mine cursor with hold for select 1', `select count(*) from pg_cursors where name = 'mine'`, 0],
    ['listen mine', 'select count(*) from pg_listening_channels()', 0],
    ['select pg_advisory_lock(1)', `select count(*) from pg_locks where locktype = 'advisory'`, 0],
    [`select nextval('numbers')`, 'select lastval()', expect.objectContaining({ code: '55000' })],
  ])('nothing is left of %s', async (first, second, expected) => {
    await query('create sequence if not exists numbers')
    expect((await query(first)).status).toBe(200)
    expect(await value(second)).toEqual(expected)
  })

  test('nor of a seed; and what a role was given since holds', async () => {
    const drawn = async () => (await query('select setseed(0.5)')) && value('select random()')
    expect(await drawn()).not.toBe(await drawn())
    await sql(server, `alter role alopex set app.fresh = 'yes'`)
    expect(await value(`select current_setting('app.fresh')`)).toBe('yes')
  })

  test('nor, for a pooler on the wire, of a custom setting after RESET ALL', async () => {
    expect(await sql(server, `set app.tenant = '7'; reset all; show app.tenant`)).toEqual([['']])
  })

  test('idle sessions keep no database from being dropped', async () => {
    await query('create database brief')
    await http(server, 'POST /v1/query?database=brief', { sql: 'select 1' })
    expect((await query('drop database brief')).status).toBe(200)
  })
})

describe('streams', () => {
  const open = async (text: string) => {
    const sent = request(`${urlOf(server)}/v1/query`, {
      method: 'POST',
      headers: { ...JSON_BODY, accept: 'application/x-ndjson' },
    })
    return sent.on('error', () => {}).end(JSON.stringify({ sql: text }))
  }

  test('lines of JSON have no limit', async () => {
    const { text, headers } = await query(`select i, e'{\\n}'::json j from generate_series(1, 100001) i`, [], {
      accept: 'application/x-ndjson',
    })
    expect(headers['content-type']).toBe('application/x-ndjson; charset=utf-8')
    const lines = text.split('\n')
    expect([lines.length, lines[0], lines.at(-2)]).toEqual([100_002, '{"i":1,"j":{ }}', '{"i":100001,"j":{ }}'])
  })

  test('CSV has no formulas', async () => {
    const { text } = await query(`select -1 as "=a", '=1+1' b, '' c, null d, e'x,"y"\\n' e, ' @z' f, 'a;=b' g`, [], {
      accept: 'text/csv',
    })
    expect(text).toBe(`'=a,b,c,d,e,f,g\n-1,'=1+1,"",,"x,""y""\n",' @z,"a;=b"\n`)
  })

  test('CSV quotes what would end a COPY', async () => {
    expect((await query("select '\\.' a", [], { accept: 'text/csv' })).text).toBe('a\n"\\."\n')
  })

  test('an early error has its status, a late one breaks the answer off', async () => {
    const accept = { accept: 'application/x-ndjson' }
    expect((await query('select 1 / 0', [], accept)).status).toBe(400)
    const broken = await query('select 1 / (50000 - i) from generate_series(1, 50000) i', [], accept).catch(
      (error) => error,
    )
    expect(broken.code).toBe('ECONNRESET')
    expect(JSON.parse(broken.text.trimEnd().split('\n').at(-1)).error.code).toBe('22012')
  })

  test('a client that does not read holds its statement back, and ends it by leaving', async () => {
    await query('create sequence progress')
    const sent = await open(`select nextval('progress'), repeat('x', 1000), generate_series(1, 10000000) as held`)
    const [response] = (await once(sent, 'response')) as [IncomingMessage]
    response.on('error', () => {})
    await expect
      .poll(() =>
        sql(server, `select wait_event from pg_stat_activity where query like '%as held' and pid <> pg_backend_pid()`),
      )
      .toEqual([['ClientWrite']])
    expect(await value('select last_value from progress')).toBeLessThan(100_000)
    sent.destroy()
    await expect.poll(() => running('held')).toEqual([[0]])
  })

  test('a client that leaves cancels its statement, and its write', async () => {
    await query('create table left_behind (a text)')
    const sent = await open('insert into left_behind select pg_sleep(1000)::text')
    await expect.poll(() => running('pg_sleep')).toEqual([[1]])
    sent.destroy()
    await expect.poll(() => running('pg_sleep')).toEqual([[0]])
    expect(await value('select count(*) from left_behind')).toBe(0)
  })
})

test('POST /v1/transaction: all or nothing', async () => {
  await query('create table accounts (id int primary key)')
  const run = (texts: string[], more = {}) =>
    http(server, 'POST /v1/transaction', { statements: texts.map((text) => ({ sql: text })), ...more })
  const insert = 'insert into accounts values (1)'
  expect(await run([insert, insert])).toMatchObject({
    status: 409,
    json: { error: { code: '23505', statement: 1, constraint: 'accounts_pkey' } },
  })
  expect((await run([insert, 'commit', 'select 1 / 0'])).status).toBe(501)
  expect((await run([insert], { read_only: true })).status).toBe(403)
  expect(await value('select count(*) from accounts')).toBe(0)
  const { json } = await run([insert, 'show transaction_isolation'], { isolation: 'serializable' })
  expect(json.results).toMatchObject([{ row_count: 1 }, { rows: [{ transaction_isolation: 'serializable' }] }])
})

test('a lone DO may commit on its way; one among others may not', async () => {
  await query('create table steps (n int)')
  const text = 'do $$ begin insert into steps values (1); commit; insert into steps values (2); perform 1 / 0; end $$'
  expect((await query(text)).json.error.code).toBe('22012')
  expect((await http(server, 'POST /v1/transaction', { statements: [{ sql: text }] })).json.error.code).toBe('2D000')
  expect(await value('select array_agg(n) from steps')).toEqual([1])
})

test('tables without SQL', async () => {
  await query(
    `create table "Odd ""things" (id serial primary key, name text default 'none', price numeric, tags text[], more jsonb, v vector(2))`,
  )
  const path = `/v1/tables/${encodeURIComponent('public.Odd "things')}`
  const shoe = { name: 'shoe', price: 59.9, tags: ['a'], more: 'text', v: [1, 2] }
  expect(await http(server, `POST ${path}?select=*`, [shoe, { price: 5 }])).toMatchObject({
    status: 201,
    json: {
      rows: [
        { id: 1, ...shoe },
        { id: 2, name: 'none' },
      ],
    },
  })
  expect((await http(server, `POST ${path}`, {})).json.row_count).toBe(1)
  const ids = async (search: string) =>
    (await http(server, `GET ${path}?select=id&${search}`)).json.rows.map(({ id }: { id: number }) => id)
  expect(await ids('price=gt.1&price=lt.60&order=price.asc')).toEqual([2, 1])
  expect(await ids('order=id.desc&limit=1&offset=1')).toEqual([2])
  expect(await ids('price=is.null')).toEqual([3])
  expect(await ids(`name=eq.${encodeURIComponent("' or true --")}`)).toEqual([])
  expect((await http(server, `PATCH ${path}?id=eq.2&select=more`, { more: { a: 1 } })).json.rows).toEqual([
    { more: { a: 1 } },
  ])
  expect((await http(server, `DELETE ${path}?name=like.s%25`)).json.row_count).toBe(1)
  for (const line of [
    `DELETE ${path}`,
    `GET ${path}?id=1`,
    `GET ${path}?limit=-1`,
    `GET ${path}?select=id%22%2C1--`,
    `GET ${path}?select=id&select=id`,
  ])
    expect([line, (await http(server, line)).status]).toEqual([line, 400])
  expect((await http(server, 'GET /v1/tables/none')).status).toBe(404)
  expect((await http(server, `GET ${path}?select=id&order=id`, undefined, { accept: 'text/csv' })).text).toBe(
    'id\n2\n3\n',
  )
  expect((await http(server, 'GET /v1/tables')).json.tables).toContainEqual({
    schema: 'public',
    name: 'accounts',
    columns: [{ name: 'id', type: 'integer' }],
  })
})

test('a domain is read and written as the type beneath it', async () => {
  await sql(
    server,
    `create domain document as jsonb; create domain amount as int; create domain list as amount[];
     create table domains (d document, ds document[], l list, amounts amount[])`,
  )
  const row = { d: '12', ds: [[1], 'x'], l: [1, 2], amounts: [3] }
  expect((await http(server, 'POST /v1/tables/domains?select=*', row)).json.rows).toEqual([row])
  expect(await sql(server, 'select to_json(domains) from domains')).toEqual([[row]])
  expect((await http(server, 'GET /v1/tables/domains?select=none')).json.error).toEqual({
    code: '42703',
    message: 'column "none" does not exist',
  })
})

test('health, figures and the description', async () => {
  expect((await http(server, 'GET /health')).json).toEqual({ status: 'ok' })
  expect((await http(server, 'GET /ready')).json).toEqual({ status: 'ready' })
  expect((await http(server, 'GET /metrics')).text).toContain('alopex_commits_total{database="alopex"}')
  const { paths } = (await http(server, 'GET /openapi.json')).json
  expect(Object.keys(paths['/v1/tables/{table}'])).toEqual(['get', 'post', 'patch', 'delete'])
})

test.skipIf(!existsSync('/usr/bin/curl'))('a stream without chunks does not end in order when it fails', async () => {
  const body = JSON.stringify({ sql: 'select 1 / (100000 - i) from generate_series(1, 100000) i' })
  const headers = ['Content-Type: application/json', 'Accept: text/csv'].flatMap((header) => ['-H', header])
  const { code } = await program('curl', [
    '-s',
    '--noproxy',
    '*',
    '--http1.0',
    ...headers,
    '-d',
    body,
    `${urlOf(server)}/v1/query`,
  ])
  expect(code).toBe(56)
})

test('a negative zero keeps its sign', async () => {
  const body = '{"sql": "select $1::float8::text as a, $2::real[]::text as b, $3::int as c", "params": [-0, [-0], -0]}'
  expect((await http(server, 'POST /v1/query', body, JSON_BODY)).json).toMatchObject({
    rows: [{ a: '-0', b: '{-0}', c: 0 }],
  })
})

test('a request that cannot be read is refused behind the answers that are owed', async () => {
  await sql(server, 'create table owed (n int)')
  const body = JSON.stringify({ sql: 'insert into owed select 1 from pg_sleep(0.05)' })
  const head = 'POST /v1/query HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/json\r\n'
  const insert = `${head}Content-Length: ${body.length}\r\n\r\n${body}`
  for (const broken of ['GET /kv?key=é HTTP/1.1\r\n\r\n', `${head}Transfer-Encoding: chunked\r\n\r\nno length\r\n`]) {
    expect(await sendAhead(server, [insert, insert, broken])).toEqual([200, 200, 400])
    expect(await sendAhead(server, [broken])).toEqual([400])
  }
  expect(await sql(server, 'table owed')).toHaveLength(4)
})

test('404 is for the table of the URL, not for one that its trigger misses', async () => {
  await sql(
    server,
    `create table misled (n int); create function misses() returns trigger language plpgsql as 'begin delete from nowhere; end';
     create trigger misses before insert on misled execute function misses()`,
  )
  const statusOf = async (table: string) => (await http(server, `POST /v1/tables/${table}`, { n: 1 })).status
  expect([await statusOf('misled'), await statusOf('nowhere'), await statusOf('no.where')]).toEqual([400, 404, 404])
})

test('lists become arrays of halfvec, and NULL is where a scan of keys begins', async () => {
  expect(await value('select $1::halfvec[]', [[[1, 2]]])).toEqual([[1, 2]])
  await http(server, 'PUT /kv?key=k1', 'v')
  expect(
    await sql(server, "select key from alopex.kv_scan('k', null) union all select key from alopex.kv_scan(null, null)"),
  ).toEqual([['k1'], ['k1']])
})
