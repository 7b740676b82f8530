/** Keys and values, and graphs: by curl, by a program and by SQL; and what they leave in a database. */
import { existsSync } from 'node:fs'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { basic, http, program, sql, urlOf } from '../support/doors.ts'
import { clientProgram, startAlopex, type TestServer } from '../support/server.ts'

let server: TestServer
beforeAll(async () => {
  server = await startAlopex()
})
afterAll(() => server.dispose())

const get = async (key: string) => (await http(server, `GET /kv?key=${encodeURIComponent(key)}`)).json
const put = (key: string, body: unknown, headers = {}, more = '') =>
  http(server, `PUT /kv?key=${encodeURIComponent(key)}${more}`, body, headers)
const batch = (...operations: object[]) => http(server, 'POST /kv/batch', { operations })

test('reading makes nothing; the first writes, all at once, make the table, and it is not on the path', async () => {
  await sql(server, 'create table before (a int)')
  expect(await http(server, 'GET /kv?key=a')).toMatchObject({ status: 404, text: '{"found":false}' })
  for (const [path, text] of [
    ['/kv/scan', '{"items":[]}'],
    ['/v1/saga', '{"sagas":[]}'],
    ['/v1/ledger', '{"records":[]}'],
    ['/v1/graph/traverse?from=a', '{"nodes":[],"edges":[],"complete":true,"missing":[],"asked":[]}'],
  ])
    expect((await http(server, `GET ${path}`)).text).toBe(text)
  expect((await batch({ op: 'get', key: 'a' })).json).toEqual({ results: [{ found: false }] })
  expect(await sql(server, `select to_regnamespace('alopex')`)).toEqual([[null]])
  const answers = await Promise.all(Array.from({ length: 8 }, (_, i) => put('first', String(i))))
  expect(answers.map(({ json }) => json.error ?? json.ok)).toEqual(Array(8).fill(true))
  expect(new Set(answers.map(({ json }) => json.ts)).size).toBe(8)
  expect(
    await sql(
      server,
      `create table after (a int); select current_schemas(false)::text, to_regclass('kv'), to_regclass('public.after')::text`,
    ),
  ).toEqual([['{public}', null, 'after']])
})

test('ts grows across a delete, also where quick writes have put it ahead of the clock', async () => {
  await put('again', '1')
  const [before] = await sql(server, `update alopex.kv set ts = ts + 500 where key = 'again' returning ts::float8`)
  await http(server, 'DELETE /kv?key=again')
  expect((await put('again', '2')).json.ts).toBeGreaterThan(before![0] as number)
  await http(server, 'DELETE /kv?key=again')
})

test('a schema alopex that a user has made stays on the path', async () => {
  await sql(server, 'create database own')
  expect(
    await sql(server, `create schema alopex; select alopex_enable('kv'); select current_schema()`, { database: 'own' }),
  ).toEqual([['alopex']])
})

test.skipIf(!existsSync('/usr/bin/curl'))('with curl', async () => {
  const curl = async (path: string, ...args: string[]) =>
    (await program('curl', ['-s', '--noproxy', '*', urlOf(server) + path, ...args])).out
  const { ts } = JSON.parse(await curl('/kv?key=mykey', '-X', 'PUT', '-d', 'myvalue'))
  expect(Math.abs(ts - Date.now())).toBeLessThan(600_000)
  expect(await curl('/kv?key=mykey')).toBe(`{"found":true,"value":"myvalue","ts":${ts}}`)
  const alice = '{"name":"Alice","age":30,"tags":["developer","nodejs"]}'
  const written = JSON.parse(
    await curl('/kv?key=user:123', '-X', 'PUT', '-H', 'Content-Type: application/json', '-d', alice),
  )
  expect(await curl('/kv?key=user:123')).toBe(`{"found":true,"value":${alice},"ts":${written.ts}}`)
  expect(await curl('/kv?key=mykey', '-X', 'DELETE')).toBe('{"ok":true,"deleted":true}')
  expect(await curl('/kv?key=mykey', '-X', 'DELETE')).toBe('{"ok":true,"deleted":false}')
  const route = JSON.parse(await curl('/route?key=mykey'))
  expect(route).toEqual({
    key: 'mykey',
    shard: expect.stringMatching(`:${server.port}$`),
    range: 1,
    nodes: [route.shard],
  })
})

test('strings stay strings, and JSON keeps its types', async () => {
  for (const text of ['', '42', '{"a":1}', 'é😀\0\n"', 'x'.repeat(10_000_000)]) {
    expect((await put('text', text, text === '42' ? { 'content-type': 'text/plain' } : {})).status).toBe(200)
    expect((await get('text')).value === text).toBe(true)
  }
  for (const json of ['null', '12345678901234567890', '[1,"a"]']) {
    await put('text', json, { 'content-type': 'application/json; charset=utf-8' })
    expect((await http(server, 'GET /kv?key=text')).text).toContain(`"value":${json},`)
  }
  const refused = [
    put('a', '{', { 'content-type': 'application/json' }),
    put('a', Buffer.from([0xff])),
    put('', 'a'),
    put('k'.repeat(1025), 'a'),
    put('a', 'a', {}, '&tll=1'),
    put('a', 'a', {}, '&ttl=0'),
    http(server, 'GET /kv'),
  ]
  expect((await Promise.all(refused)).map(({ status }) => status)).toEqual(refused.map(() => 400))
})

test('a body is read as its headers say, or refused', async () => {
  const stored = async (body: Buffer, type: string, more = {}) => {
    const { status } = await http(server, 'PUT /kv?key=coded', body, { 'content-type': type, ...more })
    return status === 200 ? (await get('coded')).value : status
  }
  const wide = Buffer.from('\ufeff["é"]', 'utf16le')
  expect(await stored(Buffer.from('café\x80', 'latin1'), 'text/plain; charset=ISO-8859-1')).toBe('café\x80')
  expect(await stored(Buffer.of(0x80, 0x93), 'text/plain; charset=windows-1252')).toBe('€“')
  expect(await stored(wide, 'text/plain;charset="utf-16"')).toBe('["é"]')
  expect(await stored(Buffer.from(wide).swap16(), 'application/json; charset=utf-16')).toEqual(['é'])
  expect(await stored(Buffer.of(0x8c, 0x63), 'text/plain; charset=cp949')).toBe('똠')
  expect(await stored(Buffer.of(0xae), 'text/plain; charset=koi8-u')).toBe('╝')
  expect(await stored(Buffer.from('\ufeff["é"]'), 'application/json; charset=iso-8859-1')).toEqual(['é'])
  expect(await stored(wide.subarray(1), 'text/plain; charset=utf-16')).toBe(400)
  expect(await stored(wide, 'text/plain; charset=runes')).toBe(415)
  expect(await stored(Buffer.from('x'), 'text/plain', { 'content-encoding': 'br' })).toBe(415)
  await http(server, 'DELETE /kv?key=coded')
})

test('conditional writes lose no update', async () => {
  expect((await put('n', '0', { 'if-none-match': '*' })).status).toBe(200)
  expect(await put('n', '0', { 'if-none-match': '*' })).toMatchObject({
    status: 412,
    json: { error: { code: 'AX001' } },
  })
  const add = async (): Promise<void> => {
    const { json, headers } = await http(server, 'GET /kv?key=n')
    if ((await put('n', String(Number(json.value) + 1), { 'if-match': headers.etag })).status === 412) await add()
  }
  await Promise.all(Array.from({ length: 10 }, add))
  expect((await http(server, 'DELETE /kv?key=n', undefined, { 'if-match': '1' })).status).toBe(412)
  const { value, ts } = await get('n')
  expect(value).toBe('10')
  expect((await http(server, 'DELETE /kv?key=n', undefined, { 'if-match': String(ts) })).json.deleted).toBe(true)
})

test('what has run out is gone, and later writes take it away', async () => {
  await put('brief', 'a', {}, '&ttl=1000')
  await put('other', 'a', {}, '&ttl=1000')
  expect((await get('brief')).found).toBe(true)
  await sql(server, `update alopex.kv set expires_at = expires_at - interval '1001 s'`)
  expect((await get('brief')).found).toBe(false)
  expect((await http(server, 'GET /kv/scan?prefix=brief')).json.items).toEqual([])
  expect((await put('brief', 'b', { 'if-none-match': '*' }, '&ttl=1000')).status).toBe(200)
  expect(await sql(server, 'select key from alopex.kv where expires_at is not null')).toEqual([['brief']])
})

test('batches are whole, and scans go by pages', async () => {
  const keys = ['p%', 'p/', 'p/a', 'p/b', 'p/\u{10ffff}z', 'p0']
  expect(
    (await batch(...keys.map((key) => ({ op: 'put', key, value: { key } })), { op: 'get', key: 'p0' })).json.results.at(
      -1,
    ).value,
  ).toEqual({ key: 'p0' })
  expect((await batch({ op: 'delete', key: 'p/a' }, { op: 'put', key: 'p/b', value: 1, if_ts: 1 })).status).toBe(412)
  const scan = async (search: Record<string, string>) =>
    (await http(server, `GET /kv/scan?${new URLSearchParams(search)}`)).json.items.map(
      ({ key }: { key: string }) => key,
    )
  expect(await scan({ prefix: 'p/' })).toEqual(keys.slice(1, 5))
  expect(await scan({ prefix: 'p/', after: 'p/', limit: '2' })).toEqual(['p/a', 'p/b'])
  expect(await scan({ prefix: 'p%' })).toEqual(['p%'])
  expect(await scan({ prefix: 'p/\u{10ffff}' })).toEqual([keys[4]])
  expect(await scan({ after: 'p/b', limit: '2' })).toEqual(keys.slice(4))
})

test('a trace tells five steps, also of a write that is refused', async () => {
  const steps = /^receive;dur=[\d.]+;desc="[^"]+", session;\S+, route;\S+"range 1 at [^"]+", execute;\S+, answer;\S+$/
  for (const [method, condition, status] of [
    ['PUT', {}, 200],
    ['GET', {}, 200],
    ['DELETE', { 'if-match': '1' }, 412],
  ] as const)
    expect(await http(server, `${method} /kv?key=traced&trace=true`, undefined, condition)).toMatchObject({
      status,
      headers: { 'server-timing': expect.stringMatching(steps) },
    })
  expect((await http(server, 'GET /kv?key=traced&trace=1')).status).toBe(400)
  expect((await http(server, 'DELETE /kv?key=traced')).headers).not.toHaveProperty('server-timing')
})

test('a quorum that is not there writes nothing', async () => {
  expect(await put('quorum', 'a', {}, '&quorum=2')).toMatchObject({ status: 503, json: { error: { code: 'AX002' } } })
  expect((await get('quorum')).found).toBe(false)
})

test('SQL has the same keys, and privileges hold', async () => {
  await sql(server, `select alopex.kv_put('from sql', '[1]'); create role app login`)
  expect((await get('from sql')).value).toEqual([1])
  expect(await sql(server, `select value from alopex.kv_get('from sql')`)).toEqual([[[1]]])
  expect((await put('a', 'a', basic('app'))).status).toBe(403)
  await sql(server, 'grant select, insert, update on alopex.kv to app')
  expect((await put('a', 'a', basic('app'), '&ttl=1000')).status).toBe(200)
})

describe('graphs', () => {
  const walk = (search: string) => http(server, `GET /v1/graph/traverse?${search}`)

  test('the usual table', async () => {
    await sql(
      server,
      `select alopex_enable('graph'); insert into alopex.edges values ('agent-a', 'agent-b'), ('agent-b', 'agent-c'), ('agent-c', 'agent-a')`,
    )
    expect((await walk('from=agent-a&depth=2&direction=outbound')).json).toEqual({
      nodes: ['agent-a', 'agent-b', 'agent-c'].map((id, depth) => ({ id, depth })),
      edges: [
        ['agent-a', 'agent-b'],
        ['agent-b', 'agent-c'],
      ].map(([source, target], i) => ({
        source,
        target,
        depth: i + 1,
        row: { source, target, label: '', properties: null },
      })),
      complete: true,
      missing: [],
      asked: [1, 2].map((depth) => ({ depth, direction: 'outbound', ranges: [1], holders: [], node_count: 1 })),
    })
    expect((await walk('from=agent-a&depth=0')).json).toMatchObject({ nodes: [{ id: 'agent-a' }], edges: [] })
    expect((await walk('from=nobody')).json.nodes).toEqual([])
    expect(await sql(server, `select node from alopex_graph_traverse('alopex.edges', 'agent-a')`)).toEqual([
      ['agent-a'],
      ['agent-b'],
    ])
    const refused = {
      '': 400,
      'from=a&direction=up': 400,
      'from=a&depth=x': 400,
      'from=a&require_complete=yes': 400,
      'from=a&source=x%22': 400,
      'from=a&edges=none': 404,
      'from=agent-a&depth=9&max_edges=2': 413,
    }
    for (const [search, status] of Object.entries(refused))
      expect([search, (await walk(search)).status]).toEqual([search, status])
    expect((await http(server, 'GET /v1/graph/traverse?from=agent-a', undefined, basic('app'))).status).toBe(403)
  })

  test.each([
    ['numeric', '1.0', '1.00', '2', '2.0'],
    ['float8', '0', '-0', '2', '2'],
    ['interval', '1 day', '24:00:00', '1 mon', '30 days'],
    ['text collate any_case', 'A', 'a', 'B', 'b'],
  ])('equal values of %s are one node', async (type, first, firstAgain, second, secondAgain) => {
    await sql(
      server,
      `create collation if not exists any_case (provider = icu, locale = 'und-u-ks-level2', deterministic = false);
       drop table if exists spelt; create table spelt (source ${type}, target ${type});
       insert into spelt values ('${firstAgain}', '${secondAgain}'), ('${first}', '${second}'), ('${secondAgain}', '${firstAgain}')`,
    )
    for (const direction of ['outbound', 'inbound', 'both']) {
      const { nodes, edges } = (
        await walk(`edges=spelt&from=${encodeURIComponent(first)}&depth=5&direction=${direction}`)
      ).json
      const [, { id: other }] = nodes
      expect([second, secondAgain]).toContain(other)
      expect(nodes).toEqual([first, other].map((id, depth) => ({ id, depth })))
      expect(edges.map(({ source, target }: Record<string, string>) => [source, target]).sort()).toEqual(
        [
          [first, other],
          [first, other],
          [other, first],
        ].sort(),
      )
    }
  })

  test('a level is asked for range by range, and gives what the whole table gives', async () => {
    const rows = 'select i / 3, i * 7 % 20 from generate_series(0, 59) i'
    await sql(
      server,
      `create table whole (source int, target int8); create table cut (like whole, primary key (source, target));
       create table hashed (like cut including all) partition by hash (source);
       create table h0 partition of hashed for values with (modulus 2, remainder 0);
       create table h1 partition of hashed for values with (modulus 2, remainder 1);
       insert into whole ${rows}; insert into whole values (0, 1e10); insert into cut table whole; insert into hashed table whole`,
    )
    await sql(
      server,
      `select alopex_split('cut', 7), alopex_split('cut', 14, 10), alopex_split('h0', -1), alopex_split('h1', -1)`,
    )
    const sorted = (list: readonly object[]) => list.map((each) => JSON.stringify(each)).sort()
    for (const direction of ['outbound', 'inbound', 'both']) {
      const of = async (table: string) => (await walk(`from=0&depth=9&direction=${direction}&edges=${table}`)).json
      const whole = await of('whole')
      expect(whole.edges.length).toBeGreaterThan(20)
      for (const { nodes, edges, asked } of [await of('cut'), await of('hashed')]) {
        expect([sorted(nodes), sorted(edges)]).toEqual([sorted(whole.nodes), sorted(whole.edges)])
        const queries = asked.map(
          ({ depth, direction, ranges }: Record<string, unknown>) => `${depth} ${direction} ${ranges}`,
        )
        expect(new Set(queries).size).toBe(queries.length)
        expect(queries.length > whole.asked.length).toBe(direction !== 'inbound')
      }
    }
    const [a, b, c] = (await sql(server, `select range::text from alopex_ranges('cut')`)).flat()
    expect(await sql(server, `select keys, ranges from alopex_spread('cut', 'source', '{1,8,2,14,15}')`)).toEqual([
      [['1', '2'], [a]],
      [['8'], [b]],
      [['14'], [b, c]],
      [['15'], [c]],
    ])
    expect(await sql(server, `select ranges from alopex_spread('cut', 'source', '{1,8}')`, { user: 'app' })).toEqual([
      [null],
    ])
    // Cuts are at the keys of rows, which a policy may hide.
    await sql(server, 'grant select on cut to app; alter table cut enable row level security')
    const asApp = (text: string) => sql(server, text, { user: 'app' })
    expect(await asApp(`select keys, ranges from alopex_spread('cut', 'source', '{1,8}')`)).toEqual([
      [
        ['1', '8'],
        [a, b, c],
      ],
    ])
    await expect(asApp(`select alopex_route('cut', 1, 1)`)).rejects.toThrow('denied for the routes')
    await sql(server, 'drop table whole, cut, hashed')
  })

  test('any table gives what a recursive query gives', async () => {
    await sql(
      server,
      `select setseed(0.1); create table "L%s" as select i as id, (random() * 40)::int a, nullif((random() * 40)::int8, 7) b from generate_series(1, 70) i`,
    )
    const steps = {
      outbound: 'select id, a, b from "L%s"',
      inbound: 'select id, b, a from "L%s"',
      both: 'select id, a, b from "L%s" union all select id, b, a from "L%s"',
    }
    for (const [direction, step] of Object.entries(steps))
      for (const depth of [1, 3, 50]) {
        const walked = `with recursive step (id, a, b) as (${step}), walk (node, depth) as (
          select 3::int8, 0 union select b, depth + 1 from walk join step on a = node where depth < ${depth} and b is not null)`
        const { nodes, edges } = (
          await walk(`from=03&depth=${depth}&direction=${direction}&edges=L%25s&source=a&target=b`)
        ).json
        expect(nodes.map(Object.values).sort()).toEqual(
          (await sql(server, `${walked} select node::text, min(depth) from walk group by 1`)).sort(),
        )
        const taken = await sql(
          server,
          `${walked} select distinct id from walk join step on a = node where depth < ${depth} and b is not null`,
        )
        expect(taken.length).toBeGreaterThan(0)
        expect(edges.map(({ row }: { row: { id: number } }) => row.id).sort()).toEqual(taken.flat().sort())
      }
  })
})

test.skipIf(clientProgram('pg_dump') === undefined)('all of it survives a crash, and dump and restore', async () => {
  await put('text', 'kept')
  const steps = [{ target_agent_url: urlOf(server), payload: { x: 1 } }]
  const { id } = (await http(server, 'POST /v1/saga', { steps })).json
  await server.kill()
  await server.start()
  await sql(server, 'create database restored')
  const way = ['-h', server.host, '-p', String(server.port), '-U', 'alopex']
  const dump = await program(clientProgram('pg_dump')!, [...way, '--no-owner', '--no-comments', 'alopex'])
  expect(
    await program(clientProgram('psql')!, [...way, '-Xq', '-v', 'ON_ERROR_STOP=1', 'restored'], dump.out),
  ).toMatchObject({ code: 0, err: '' })
  expect((await http(server, 'GET /kv?key=text&database=restored')).json).toEqual({
    ...(await get('text')),
    value: 'kept',
  })
  expect((await http(server, 'PUT /kv?key=new&database=restored', 'a')).status).toBe(200)
  expect((await http(server, `GET /v1/saga/${id}?database=restored`)).json.state).toBe('committed')
  expect(
    await sql(server, 'select current_schema(), records::int, broken_at from alopex.ledger_verify()', {
      database: 'restored',
    }),
  ).toEqual([['public', 1, null]])
})

test('the condition of a get holds for its whole batch', async () => {
  const { ts } = (await put('lease', 'mine')).json
  const guarded = async (key: string, if_ts: number) =>
    (await batch({ op: 'put', key: 'guarded', value: if_ts }, { op: 'get', key, if_ts })).status
  expect([await guarded('no lease', 0), await guarded('lease', ts)]).toEqual([200, 200])
  expect([await guarded('lease', ts - 1), await guarded('lease', 0), await guarded('no lease', 1)]).toEqual([
    412, 412, 412,
  ])
  expect((await get('guarded')).value).toBe(ts)
  expect((await batch({ op: 'get', key: 'lease', if_ts: ts })).status).toBe(200)
  const operations = [{ op: 'get', key: 'lease', if_ts: 1 }]
  for (const database of ['alopex', 'postgres'])
    expect((await http(server, `POST /kv/batch?database=${database}`, { operations })).status).toBe(412)
})
