/** The viewer in a real browser, over a snapshot on a web server that this file starts. Without Chromium it is left out. */
import { existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { createServer, type IncomingMessage, type Server, type ServerResponse } from 'node:http'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { extname, join } from 'node:path'
import { gzipSync } from 'node:zlib'
import type { Browser, Page } from 'playwright-core'
import { afterAll, afterEach, beforeAll, describe, expect, test } from 'vitest'
import { viewSnapshot } from '../../cluster-cli/snapshot/view.ts'
import { Database } from '../../server/library/alopex.ts'
import { writeSnapshot } from '../../server/snapshot/snapshot.ts'
import { build } from '../../viewer/build.js'
import { CHROMIUM, launchChromium } from '../support/chromium.ts'

const TYPES: Readonly<Record<string, string>> = { '.js': 'text/javascript', '.html': 'text/html' }
const folder = mkdtempSync(join(tmpdir(), 'alopex-viewer-'))
const file = join(folder, 'shop.alopex')
const scripts = join(folder, 'scripts')

/** What was sent, and how it is to be sent. */
const sent = { snapshot: 0, scripts: new Map<string, number>() }
let isCut = false
let isStalled = false
let hasRanges = true
let isDamaged = false
let refusal: number | undefined

function serve(request: IncomingMessage, response: ServerResponse): void {
  const path = new URL(request.url!, 'http://localhost').pathname
  if (path === '/')
    return void response.setHeader('Content-Type', 'text/html').end('<!doctype html><title>shop</title>')
  const script = join(scripts, path)
  if (path.endsWith('.alopex')) serveSnapshot(request, response)
  else if (!existsSync(script)) response.writeHead(404).end()
  else serveScript(path, script, response)
}

function serveScript(path: string, script: string, response: ServerResponse): void {
  const bytes = readFileSync(script)
  sent.scripts.set(path, gzipSync(bytes, { level: 9 }).length)
  response.setHeader('Content-Type', TYPES[extname(path)] ?? 'application/octet-stream').end(bytes)
}

function serveSnapshot(request: IncomingMessage, response: ServerResponse): void {
  if (isStalled && request.method !== 'HEAD') return void response.write('a beginning')
  if (isCut) return void response.destroy()
  response.setHeader('Access-Control-Allow-Origin', '*')
  if (refusal !== undefined) return void response.writeHead(refusal).end()
  const bytes = readFileSync(file)
  if (isDamaged) bytes.fill(0, 0, bytes.length >> 1)
  const range = /^bytes=(\d*)-(\d*)$/.exec(request.headers.range ?? '')
  response.setHeader('ETag', `"${bytes.length}"`)
  response.setHeader('Content-Length', bytes.length)
  if (request.method === 'HEAD') return void response.end()
  if (range === null || !hasRanges) return void response.end(bytes)
  const isEnd = range[1] === ''
  const from = isEnd ? Math.max(0, bytes.length - Number(range[2])) : Number(range[1])
  const to = isEnd ? bytes.length : Math.min(bytes.length, Number(range[2]) + 1)
  sent.snapshot += to - from
  response
    .writeHead(206, { 'Content-Range': `bytes ${from}-${to - 1}/${bytes.length}`, 'Content-Length': to - from })
    .end(bytes.subarray(from, to))
}

describe.skipIf(CHROMIUM === undefined)('in a browser', () => {
  let server: Server
  let browser: Browser
  let page: Page
  let address: string

  beforeAll(async () => {
    const db = await Database.open(join(folder, 'data'))
    await db.execute(`
      create role clerk password 'a secret';
      create table without_columns ();
      create table products (id int primary key, name text, category text, price numeric, tags jsonb, at timestamptz);
      create index on products (category);
      create table documents (id int primary key, embedding vector(4));
      create index on documents using hnsw (embedding vector_cosine_ops);
      alter database alopex set idle_session_timeout = '1h';
      create extension fuzzystrmatch;
      create extension pgcrypto;
      select lo_from_bytea(777, string_agg(sha256(int4send(g)), '')) from generate_series(1, 30000) g;
      create function listed(c refcursor) returns refcursor language plpgsql as $$
        begin open c for select id from products order by id; return c; end $$;
      create function total(c refcursor) returns int language plpgsql as $$ declare n int; total int := 0; begin
        loop fetch c into n; exit when not found; total := total + (select price from products where id = n); end loop;
        return total; end $$;
      create table places as select g as id, point(g, g) as at, chr(65279) || repeat('é', 50) as name from generate_series(1, 2000) g;
      create index on places using gist (at);
      create function double(int) returns int language plpgsql as $$ begin return 2 * $1; end $$`)
    await db.execute(`insert into products select g, 'product ' || md5(g::text), (array['toys', 'electronics', 'books'])[1 + g % 3],
      g % 100, case when g % 2 = 0 then '{"new": true}' else '{}' end::jsonb, '2026-01-02 03:04+00' from generate_series(1, 30000) g`)
    await db.execute('insert into documents select g, array[g, 1, 2, 3]::vector from generate_series(1, 500) g')
    await db.close()
    await writeSnapshot(join(folder, 'data'), file, { database: 'alopex', tables: [] })
    await build(scripts)
    server = createServer(serve)
    await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve))
    address = `http://127.0.0.1:${(server.address() as AddressInfo).port}`
    browser = await launchChromium()
    page = await browser.newPage({ timezoneId: 'Europe/Berlin' })
    await page.goto(address)
  }, 180_000)
  afterAll(async () => {
    await browser?.close()
    server?.close()
    rmSync(folder, { recursive: true, force: true })
  })

  /** Runs in the page, with a viewer of the snapshot there. */
  const inPage = (body: string, snapshot = '/shop.alopex'): Promise<unknown> =>
    page.evaluate(`(async () => {
      const { AlopexViewer } = await import('/viewer.js')
      const viewer = await AlopexViewer.loadSnapshot('${snapshot}')
      const failed = (query) => query.then(() => 'no error', ({ code, message }) => code + ' ' + message)
      try { ${body} } finally { viewer.close() }
    })()`)

  test('a point query loads little of the snapshot and of the engine', async () => {
    const found = await inPage(
      `return await viewer.query('SELECT id, category, price, tags, at FROM products WHERE id = ?', [2345])`,
    )
    expect(found).toEqual([
      { id: 2345, category: 'books', price: '45', tags: {}, at: new Date('2026-01-02T03:04:00Z') },
    ])
    expect(sent.snapshot).toBeLessThan(300_000)
    expect([...sent.scripts.values()].reduce((sum, bytes) => sum + bytes, 0)).toBeLessThan(940_000)
  }, 60_000)

  test('typed arrays are bytes or vectors, as they are wanted', async () => {
    const rows =
      await inPage(`return await viewer.query('SELECT $1::bytea::text AS bytes, $2::vector[]::text AS vectors',
      [new Float32Array([1, 2]), [[1, 2], new Float32Array([3, 4])]])`)
    expect(rows).toEqual([{ bytes: '\\x0000803f00000040', vectors: '{"[1,2]","[3,4]"}' }])
    const nested = await inPage("return await viewer.query('SELECT $1::vector[]::text AS v', [[['[1,2]'], [[3, 4]]]])")
    expect(nested).toEqual([{ v: '{{"[1,2]"},{"[3,4]"}}' }])
  })

  test('queries are those of a server', async () => {
    const rows = await inPage(`return [
      await viewer.query('SELECT category, count(*)::int FROM products WHERE tags ?? ? GROUP BY 1 ORDER BY 1', ['new']),
      await viewer.query('SELECT id FROM products WHERE category = $1 ORDER BY id DESC LIMIT 2', ['toys']),
      await viewer.query('SELECT sum(id) OVER (ORDER BY id)::int FROM products WHERE id < 3'),
      await viewer.query('SELECT double(21), now() > $1 AS later', [new Date(0)]),
      await viewer.query("SELECT to_tsvector('spanish', 'corriendo') AS words"),
      await viewer.query('SELECT id FROM products WHERE id = ANY ($1) ORDER BY 1', [[3, 1]]),
      await viewer.query("SELECT count(*)::int FROM pg_authid WHERE rolpassword IS NOT NULL"),
    ]`)
    expect(rows).toEqual([
      [
        { category: 'books', count: 5000 },
        { category: 'electronics', count: 5000 },
        { category: 'toys', count: 5000 },
      ],
      [{ id: 30000 }, { id: 29997 }],
      [{ sum: 1 }, { sum: 3 }],
      [{ double: 42, later: true }],
      [{ words: "'corr':1" }],
      [{ id: 1 }, { id: 3 }],
      [{ count: 0 }],
    ])
  }, 60_000)

  test.each([
    ["SELECT to_char(date '2026-01-02', 'DD Mon')", '02 Jan'],
    ["SELECT count(*) FROM products WHERE id < 5 AND tags @? '$.new'", '2'],
    ["SELECT format_type(atttypid, atttypmod) FROM pg_attribute WHERE attname = 'embedding' LIMIT 1", 'vector(4)'],
    ['EXPLAIN (COSTS OFF) SELECT 1', 'Result'],
    ["SELECT 'a & b'::tsquery::text", "'a' & 'b'"],
    ['SELECT round(sqrt(2.0), 3)', '1.414'],
    [
      'WITH RECURSIVE r (n) AS (SELECT 1 UNION ALL SELECT n FROM r) CYCLE n SET seen USING way SELECT count(*) FROM r',
      '2',
    ],
    ["SELECT soundex('Robert')", 'R163'],
    ["SELECT id FROM places ORDER BY at <-> '(3,3)' LIMIT 1", '3'],
    ['SELECT ascii(name) FROM places WHERE id = 1', '65279'],
    ['SET work_mem = 64; SELECT count(*) FROM (SELECT DISTINCT md5(id::text) FROM products ORDER BY 1) s', '30000'],
    ['PREPARE p AS SELECT count(*) FROM products; BEGIN; EXECUTE p', '30000'],
    [
      "SET LOCAL app.n = 1; PREPARE p AS SELECT set_config('app.n', current_setting('app.n') || 2, true); EXECUTE p; SELECT current_setting('app.n') || max(price) FROM products",
      '1299',
    ],
    [
      'DECLARE c CURSOR WITH HOLD FOR VALUES (1), (2), (3); COMMIT; FETCH c; SELECT max(price) FROM products; FETCH c',
      '2',
    ],
    [
      "BEGIN; SET TRANSACTION ISOLATION LEVEL REPEATABLE READ; SET LOCAL timezone = 'Asia/Tokyo'; SHOW timezone",
      'Asia/Tokyo',
    ],
    [`SELECT ('{"a": 1}'::jsonb || '{"b": 2}') ->> 'b'`, '2'],
    ["SELECT regexp_replace('abc', 'b+', '-') WHERE 'abc' ~ 'c$'", 'a-c'],
    ['SHOW idle_session_timeout', '0'],
    ["SELECT encode(hmac('a', 'b', 'md5'), 'hex')", '5e69fae25f4b4f3e8cc5de09a8163520'],
    ["SET idle_session_timeout = '1h'; SELECT 1", '1'],
    ["SELECT 'a' INTERSECT SELECT 'a'", 'a'],
    ["SELECT (xpath('/a/@b', xmlelement(name a, xmlattributes(1 AS b))))[1]::text", '1'],
  ])(
    'a first query has the code loaded that it lacks: %s',
    async (text, value) => {
      expect(await inPage(`return (await viewer.table(${JSON.stringify(text)})).rows`)).toEqual([[value]])
    },
    60_000,
  )

  test('a long text', async () => {
    const rows = await inPage(`return await viewer.query("SELECT length('" + 'a'.repeat(100000) + "')")`)
    expect(rows).toEqual([{ length: 100_000 }])
  }, 60_000)

  test('transactions and cursors go on when more has to be loaded', async () => {
    const answers = await inPage(`
      for (const text of ['BEGIN', 'SET LOCAL app.n = 7', 'DECLARE c CURSOR FOR SELECT id FROM products ORDER BY id', 'FETCH c', 'SAVEPOINT s', 'SELECT 1 / 0', 'ROLLBACK TO s', 'MOVE 20000 c'])
        await failed(viewer.query(text))
      return [await viewer.query('FETCH c'), await viewer.query("SELECT to_char(current_setting('app.n')::int, 'FM00') AS n")]`)
    expect(answers).toEqual([[{ id: 20002 }], [{ n: '07' }]])
  }, 60_000)

  test.each([
    ["BEGIN; SET work_mem = 64; SELECT listed('c'); MOVE 20000 c; FETCH c", '20001'],
    ["BEGIN; DECLARE c NO SCROLL CURSOR FOR VALUES (1), (9002), (18004), (27008); MOVE c; SELECT total('c')", '14'],
    ["DECLARE c CURSOR WITH HOLD FOR VALUES (9002), (18004); COMMIT; SELECT total('c')", '6'],
  ])('so do cursors that a function opens or reads: %s', async (text, value) => {
    expect(await inPage(`return (await viewer.table("${text}")).rows`)).toEqual([[value]])
  })

  test('so do large objects', async () => {
    const text = 'BEGIN; SELECT lo_open(777, 262144); SELECT loread(0, 100) || loread(0, 9000000) = lo_get(777)'
    expect(await inPage(`return (await viewer.table("${text}")).rows`)).toEqual([['t']])
  })

  test('the nearest vectors, exactly', async () => {
    const found = await inPage(`return [
      await viewer.vectorSearch({ table: 'documents', queryVector: [1, 1, 2, 3], similarity: 'cosine', limit: 2 }),
      await viewer.vectorSearch({ table: 'documents', queryVector: new Float32Array([70, 1, 2, 3]), similarity: 'euclidean', limit: 1, where: 'id < ?', values: [50] }),
      await viewer.vectorSearch({ table: 'documents', queryVector: [9, 1, 2, 3], limit: 1, approximate: true }),
    ]`)
    expect(found).toEqual([
      [
        { id: 1, embedding: [1, 1, 2, 3], distance: 0 },
        { id: 2, embedding: [2, 1, 2, 3], distance: expect.closeTo(0.0263, 4) },
      ],
      [{ id: 49, embedding: [49, 1, 2, 3], distance: 21 }],
      [{ id: 9, embedding: [9, 1, 2, 3], distance: 0 }],
    ])
  }, 60_000)

  test('nothing is written', async () => {
    const refused = await inPage(`return [
      await failed(viewer.query('INSERT INTO products VALUES (0)')),
      await failed(viewer.query('DROP TABLE products')),
      await failed(viewer.query('SET transaction_read_only = off; DELETE FROM products')),
      await failed(viewer.query('ANALYZE products')),
      await failed(viewer.query('SELECT * FROM product')),
    ]`)
    expect(refused).toEqual([
      '25006 cannot execute INSERT in a read-only transaction',
      '25006 cannot execute DROP TABLE in a read-only transaction',
      '25006 cannot set transaction read-write mode: this is a snapshot',
      '25006 cannot execute ANALYZE: this is a snapshot',
      '42P01 relation "product" does not exist',
    ])
  }, 60_000)

  test('a cipher is not supported', async () => {
    expect(await inPage(`return await failed(viewer.query("SELECT pgp_sym_encrypt('a', 'k')"))`)).toMatch(
      /^0A000 there is no/,
    )
  }, 60_000)

  test('what was loaded once is there without a network', async () => {
    const query = `return await viewer.query('SELECT count(*)::int, sum(price)::int FROM products')`
    const before = await inPage(query)
    isCut = true
    try {
      expect(await inPage(query)).toEqual(before)
    } finally {
      isCut = false
    }
  }, 60_000)

  const TOTAL = 'return (await viewer.table("SELECT sum(price) FROM products")).rows'
  const codeOf = (snapshot: string): Promise<unknown> =>
    page.evaluate(`import('/viewer.js').then(({ AlopexViewer }) => AlopexViewer.loadSnapshot('${snapshot}'))
      .then((viewer) => viewer.query('SELECT sum(price) FROM products').finally(() => viewer.close())).catch(({ code }) => code)`)
  afterEach(() => {
    hasRanges = true
    isCut = false
    isDamaged = false
    refusal = undefined
  })

  test('a server without ranges sends the whole file, which is kept', async () => {
    hasRanges = false
    await inPage('', '/other.alopex')
    isCut = true
    expect(await inPage(TOTAL, '/other.alopex')).toEqual([['1485000']])
    expect(await codeOf('/never.alopex')).toBe('58030')
  }, 60_000)

  test('a file from another origin is kept, and stands in after a 503 but not a 404', async () => {
    const foreign = `${address.replace('127.0.0.1', 'localhost')}/shop.alopex`
    await inPage(TOTAL, foreign)
    await inPage('', foreign)
    refusal = 503
    expect(await inPage(TOTAL, foreign)).toEqual([['1485000']])
    refusal = 404
    expect(await codeOf(foreign)).toBe('58P01')
  }, 60_000)

  test('neither a download that stands still nor a closed viewer is waited for', { tags: 'slow' }, async () => {
    isStalled = true
    expect(await codeOf('/stalled.alopex').finally(() => (isStalled = false))).toBe('58030')
    expect(await inPage(`viewer.close(); return await failed(viewer.query('SELECT'))`)).toMatch(/^08003/)
  })

  test('a date that came back finds its row', async () => {
    const all = "date '2024-03-10', timestamp '2024-07-01 00:30', timestamptz '1850-01-01 00:00Z'"
    const rows = await inPage(`const [row] = await viewer.query("SELECT ${all}")
      return await viewer.query("SELECT (${all}) = (?, ?, ?) AS found", Object.values(row))`)
    expect(rows).toEqual([{ found: true }])
  }, 60_000)

  test('a damaged download is not kept', async () => {
    isDamaged = true
    expect(await codeOf('/damaged.alopex')).toBe('XX001')
    isDamaged = false
    expect(await inPage(TOTAL, '/damaged.alopex')).toEqual([['1485000']])
  }, 60_000)

  test('a ? beside words, comments and dollars, for a day before Christ', async () => {
    const text = "SELECT /* /* ? */ ? */ ?::timestamptz::date::text AS a$1, e'?' AS b LIMIT?"
    const rows = await inPage(`return await viewer.query("${text}", [new Date(Date.UTC(-43, 2, 15, 12)), 1])`)
    expect(rows).toEqual([{ a$1: '0044-03-15 BC', b: '?' }])
  }, 60_000)

  test('a random row does not depend on what is loaded', async () => {
    const [cold, warm] = (await inPage(`const drawn = [[], []]
      for (const ids of drawn) {
        await viewer.query('SELECT setseed(0.5)')
        while (ids.length < 5) ids.push(await viewer.query('SELECT id FROM products WHERE id = (SELECT ceil(random() * 30000)::int)'))
      }
      return drawn`)) as unknown[]
    expect(cold).toEqual(warm)
  }, 60_000)

  test('without values, ? and ?? are both the operator', async () => {
    const text = "SELECT tags ?? 'new', tags ? 'new', '??' FROM products WHERE id = 2"
    expect(await inPage(`return (await viewer.table("${text}")).rows`)).toEqual([['t', 't', '??']])
  }, 60_000)

  test('a page shows the tables, runs SQL and draws the nearest vectors', async () => {
    const { address, close } = await viewSnapshot(file, 0, scripts)
    const shown = await browser.newPage()
    try {
      await shown.goto(address)
      await shown.locator('nav button', { hasText: 'without_columns' }).click()
      await shown.getByText(/^0 rows/).waitFor()
      await shown.locator('nav button', { hasText: 'products' }).click()
      await shown.locator('td', { hasText: 'electronics' }).first().waitFor()
      await shown
        .locator('.cm-content')
        .fill("select '<b>' || category as kind, count(*) from products group by 1 order by 1")
      await shown.locator('.run').click()
      await shown.locator('td', { hasText: '<b>toys' }).waitFor()
      await shown.locator('.cm-content').fill("values (timestamptz '2024-05-01', 7), ('2024-06-01', 7), (null, 8)")
      await shown.locator('.run').click()
      await shown.locator('td', { hasText: '2024-05' }).waitFor()
      await shown.getByText('Plot').click()
      await shown.locator('.u-over').hover()
      await shown.locator('.u-value', { hasText: '2024' }).waitFor()
      await shown.locator('nav button', { hasText: 'documents' }).click()
      await shown.getByText('Nearest vectors').click()
      await shown.locator('svg.picture .near').nth(9).waitFor()
      expect((await shown.request.get(address.replace('/?', '//?'))).status()).toBe(404)
      // As a page whose name was pointed here would ask.
      const foreign = await shown.request.get(address, { headers: { Host: 'example.com' } })
      expect(foreign.status()).toBe(403)
    } finally {
      await shown.close()
      close()
    }
  }, 90_000)
})
